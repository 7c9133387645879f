"""Find the damaged keys that a picture of the ring shows.

A snapshot lists only the keys that running peers hold, so a ring with lost keys would look healthy.
The words and rules here match those of the dashboard, in frontend/src/run/damage.ts.
"""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.history.damage import list_damaged_keys
from ringscope.checking.history.run_history import History
from ringscope.support.phrasing import pluralize, verb

#: For each kind of damage, the words for one key and for several keys.
_WORDS = {
    "unheld": ("is on no running peer", "are on no running peer"),
    "lost": ("is lost", "are lost"),
    "wrong": ("has a wrong value", "have a wrong value"),
    "returned": ("is back after a delete", "are back after a delete"),
}


class DamagedKey(NamedTuple):
    """The kind of a key's damage, and its position on the ring from 0 to 1, if that is known."""

    kind: str
    position: float | None

    def describe(self, key: str) -> str:
        """Return a clause such as "apple is on no running peer"."""
        return f"{key} {_WORDS[self.kind][0]}"


class Damage(NamedTuple):
    """The damaged keys at one tick, by name, and the number of keys that clients have written."""

    keys: Mapping[str, DamagedKey]
    total: int

    def describe(self) -> list[str]:
        """Return a clause for each kind, such as "13 of 100 keys are on no running peer"."""
        counts = Counter(key.kind for key in self.keys.values())
        return [
            f"{count:,} of {pluralize(self.total, 'key')} {verb(count, *_WORDS[kind])}"
            for kind, count in counts.items()
        ]


NO_DAMAGE = Damage({}, 0)


def find_damage(history: History, ticks: int, report: ToleranceReport | None = None) -> Damage:
    """Return the damage after `ticks` ticks.

    `report` is the answer on faults at that time. Its audit finds damage that the copies hide.
    """
    positions: dict[str, float] = {}
    total = 0
    for change in history.damage:
        if change.tick < ticks:
            positions.update(zip(change.added, change.positions, strict=True))
            total = change.total
    kinds = list_damaged_keys(history.damage, ticks)
    keys = {key: DamagedKey(kind, positions[key]) for key, kind in kinds.items()}
    if report is None or report.keys is None:
        return Damage(keys, total)
    last_writes = _find_last_writes(history, ticks)
    for misread in report.misread:
        if last_writes.get(misread.key, 0) <= misread.tick:
            keys.setdefault(misread.key, DamagedKey(misread.kind, misread.position))
    return Damage(keys, max(total, report.keys.total))


def _find_last_writes(history: History, ticks: int) -> dict[str, int]:
    ends: dict[str, int] = {}
    for operation in history.operations:
        is_write = operation.outcome == "success" and operation.writes
        if is_write and operation.ended is not None and operation.ended < ticks:
            ends[operation.key] = max(operation.ended, ends.get(operation.key, 0))
    return ends
