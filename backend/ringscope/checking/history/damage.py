"""Find the keys whose stored copies contradict what clients were told.

A property reports only its first violation, with one key. The dashboard needs all damaged keys at
every tick, so this module compares each key's copies with the writes that were confirmed.

It only sees what peers store. A store that hides or encodes its values shows less damage here, and
an audit (`checking/audit/key_audit.py`) finds the rest by reading the keys.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import Literal, NamedTuple

import msgspec

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history import Tracker
from ringscope.events import (
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.peers.ranges import FULL_CIRCLE
from ringscope.peers.ring import Placement

#: - "unheld": No running peer has a value for the key.
#: - "wrong": All running peers with the key have a value that a confirmed write has replaced.
#: - "returned": After a confirmed delete, the key was copied again, and is on most replicas.
CopyDamage = Literal["unheld", "wrong", "returned"]

#: Some stores drop their copies and send them to the new replicas. So damage that no crash has
#: caused only counts after this many ticks.
_GRACE_TICKS = 5


class DamageChange(msgspec.Struct, frozen=True, gc=False):
    """A change in the keys that have one kind of damage, at the end of `tick`.

    If only `total` has changed, both `added` and `restored` are empty.

    Attributes:
        added: The keys that now have this damage.
        restored: The keys that no longer have it.
        positions: The position of each added key on the ring, from 0 to 1.
        count: The number of keys with this damage after the change.
        total: The number of keys with a confirmed write, including the deleted ones.
        holders: For each added key that is "unheld", the peers that have stopped with a copy since
            the key was last stored.
    """

    tick: int
    kind: CopyDamage
    added: Sequence[str]
    restored: Sequence[str]
    positions: Sequence[float]
    count: int
    total: int
    holders: Sequence[Sequence[int]] = ()


class _Write(NamedTuple):
    tick: int
    value: str | None  # None stands for a delete.


class _Key:
    """The writes and the copies of one key.

    Attributes:
        copies: The value at each running peer, or None for a tombstone.
        unconfirmed: The writes that may or may not take effect, by transaction, with their start.
        confirmed: The last confirmed write and those that overlap with it, with their end.
        replaced: The values of all other confirmed writes.
        stored_at: The last tick in which a peer stored a value, or None if none has.
        stopped: The peers that have stopped with a copy since then.
    """

    __slots__ = ("confirmed", "copies", "replaced", "stopped", "stored_at", "unconfirmed")

    def __init__(self) -> None:
        self.copies: dict[int, str | None] = {}
        self.unconfirmed: dict[int, _Write] = {}
        self.confirmed: list[_Write] = []
        self.replaced: set[str | None] = set()
        self.stored_at: int | None = None
        self.stopped: tuple[int, ...] = ()

    def confirm(self, write: _Write, tick: int) -> None:
        """Record that `write` has succeeded in `tick`."""
        overlapping = []
        for earlier in self.confirmed:
            if earlier.tick < write.tick:
                self.replaced.add(earlier.value)
            else:
                overlapping.append(earlier)
        self.confirmed = [*overlapping, _Write(tick, write.value)]

    def find_damage(self, before: CopyDamage | None, majority: int) -> CopyDamage | None:
        """Return the damage of the key, which was `before` until now."""
        if not self.confirmed or self.stored_at is None:
            return None
        last = self.confirmed[-1]
        values = [value for value in self.copies.values() if value is not None]
        if last.value in values:
            return None
        allowed = {write.value for write in self.confirmed}
        # A delete without an answer explains why copies disappear, but it repairs no damage.
        is_deleted = None in allowed
        allowed.update(write.value for write in self.unconfirmed.values())
        if not values:
            may_be_deleted = None in allowed and before != "unheld"
            return None if is_deleted or may_be_deleted else "unheld"
        if not allowed.isdisjoint(values) or not self.replaced.issuperset(values):
            return None
        if None not in allowed:
            return "wrong"
        # A replica that has missed the delete is normal. The key is back once its copy spreads.
        tombstones = len(self.copies) - len(values)
        has_spread = self.stored_at > last.tick and len(values) >= max(majority, tombstones + 1)
        if last.value is None and (has_spread or before == "returned"):
            return "returned"
        return None


class DamageTracker(Tracker):
    """Follows the damaged keys of a run.

    Attributes:
        changes: All changes so far, in order of time.
    """

    def __init__(self, placement: Placement) -> None:
        self.changes: list[DamageChange] = []
        self._placement = placement
        self._keys: dict[str, _Key] = defaultdict(_Key)
        self._keys_at: dict[int, dict[str, None]] = defaultdict(dict)
        self._damaged: dict[str, CopyDamage] = {}
        self._counts: dict[CopyDamage, int] = {"unheld": 0, "wrong": 0, "returned": 0}
        self._total = 0
        self._reported_total = 0
        self._touched: dict[str, None] = {}  # in this tick
        self._due: dict[str, int] = {}  # The tick from which the new damage of a key counts.
        self.handlers = {
            CopyStored: self._on_stored,
            CopyDropped: self._on_dropped,
            **dict.fromkeys((PeerFailed, PeerLeft, PeerStarted), self._on_emptied),
            OperationStarted: self._on_request,
            OperationEnded: self._on_answer,
            TickEnded: self._on_tick,
        }

    def _on_stored(self, event: CopyStored) -> None:
        key = self._keys[event.key]
        key.copies[event.peer] = event.value
        if event.value is not None:
            key.stored_at = event.tick
            key.stopped = ()
        self._keys_at[event.peer][event.key] = None
        self._touched[event.key] = None

    def _on_dropped(self, event: CopyDropped) -> None:
        self._keys[event.key].copies.pop(event.peer, None)
        self._keys_at[event.peer].pop(event.key, None)
        self._touched[event.key] = None

    def _on_emptied(self, event: PeerFailed | PeerLeft | PeerStarted) -> None:
        for name in self._keys_at.pop(event.peer, ()):
            key = self._keys[name]
            del key.copies[event.peer]
            key.stopped += (event.peer,)
            self._due[name] = event.tick

    def _on_request(self, event: OperationStarted) -> None:
        # Only the workload knows what its own requests do to a value.
        if event.request or not event.writes:
            return
        value = None if OPERATIONS[event.kind].deletes else event.value
        self._keys[event.key].unconfirmed[event.transaction] = _Write(event.tick, value)

    def _on_answer(self, event: OperationEnded) -> None:
        key = self._keys.get(event.key)
        if key is None or event.outcome not in ("success", "failure"):
            return
        write = key.unconfirmed.pop(event.transaction, None)
        if write is None:
            return
        self._touched[event.key] = None
        if event.outcome == "success":
            if not key.confirmed:
                self._total += 1
            key.confirm(write, event.tick)

    def _on_tick(self, event: TickEnded) -> None:
        if not (self._touched or self._due):
            return
        added: dict[CopyDamage, list[str]] = defaultdict(list)
        restored: dict[CopyDamage, list[str]] = defaultdict(list)
        majority = self._placement.replicas // 2 + 1
        for name in self._touched | self._due:
            before = self._damaged.get(name)
            damage = self._keys[name].find_damage(before, majority)
            is_new = damage is not None and before is None
            if is_new and self._due.setdefault(name, event.tick + _GRACE_TICKS) > event.tick:
                continue
            self._due.pop(name, None)
            if damage == before:
                continue
            if before:
                restored[self._damaged.pop(name)].append(name)
            if damage:
                self._damaged[name] = damage
                added[damage].append(name)
        self._touched = {}
        for kind in self._counts:
            self._report(event.tick, kind, sorted(added[kind]), sorted(restored[kind]))
        self._reported_total = self._total

    def _report(self, tick: int, kind: CopyDamage, added: list[str], restored: list[str]) -> None:
        self._counts[kind] += len(added) - len(restored)
        count = self._counts[kind]
        has_new_total = count > 0 and self._total != self._reported_total
        if added or restored or has_new_total:
            positions = [find_position(name, self._placement) for name in added]
            holders = [self._keys[name].stopped for name in added if kind == "unheld"]
            self.changes.append(
                DamageChange(tick, kind, added, restored, positions, count, self._total, holders)
            )


def find_position(key: str, placement: Placement) -> float:
    """Return the position of `key` on the ring, from 0 to 1."""
    return placement.positions.of_key(key) / FULL_CIRCLE


def list_damaged_keys(changes: Sequence[DamageChange], tick: int) -> dict[str, CopyDamage]:
    """Return the damage of each damaged key after `tick` ticks."""
    damaged: dict[str, CopyDamage] = {}
    for change in changes:
        if change.tick >= tick:
            break
        for key in change.restored:
            if damaged[key] == change.kind:
                del damaged[key]
        damaged.update(dict.fromkeys(change.added, change.kind))
    return damaged
