"""Find and list stored runs without reading their scenarios, which can have a megabyte each.

A list shows settings that come from the scenario. So each run has a stored *summary*: its `RunInfo`
without the long fields. The summary is only a cache. It is missing after the run's actions have
changed, and it is ignored if another release has written it.
"""

from collections.abc import Iterable
from contextlib import suppress

import msgspec
from msgspec.structs import replace

from ringscope import __version__
from ringscope.actions.action import Action
from ringscope.analysis.runs.info import RunInfo, action_info
from ringscope.server.storage.database import Database
from ringscope.server.storage.stored_run import RunEntry, StoredRun

#: The columns of `runs` that can change while a summary stays valid.
_CHANGING = "tick", "state", "speed", "error", "parent", "forked_at", "label"
_SELECT_SUMMARY = (
    f"SELECT info, of_lesson, {', '.join(_CHANGING)} FROM runs JOIN run_summaries ON run = id "
    "WHERE id = ? AND version = ?"
)
#: Selects the ancestors of a run, and then all their descendants.
_RELATIVES = """id IN (
    WITH RECURSIVE
        up (id) AS (VALUES (?) UNION SELECT parent FROM runs JOIN up USING (id)),
        down (id) AS (
            SELECT id FROM up UNION SELECT runs.id FROM runs JOIN down ON parent = down.id
        )
    SELECT id FROM down
)"""
#: Selects the runs that hold no work of a user. The label of a lesson's run is not the user's.
_PLAIN = """parent IS NULL AND (label = '' OR of_lesson)
    AND NOT EXISTS (SELECT 1 FROM actions WHERE run = runs.id)
    AND NOT EXISTS (SELECT 1 FROM runs AS branches WHERE branches.parent = runs.id)"""
_OF_GUESTS = "owner > ''"

_decode = msgspec.json.Decoder(RunInfo).decode


def size_of(run: StoredRun) -> int:
    """Return the bytes of a run's scenario and summary. The summary includes the actions."""
    return len(run.inputs.text.encode()) + len(msgspec.json.encode(run.info(with_text=False)))


def size_of_actions(actions: Iterable[Action]) -> int:
    """Return the bytes that injected `actions` add to the summary of a run."""
    # Each action is an entry in two lists, and each entry has a comma.
    entries = (entry for action in actions for entry in (str(action), action_info(action)))
    return sum(len(msgspec.json.encode(entry)) + len(",") for entry in entries)


class RunIndex:
    """Queries the stored runs. Every list is sorted oldest first."""

    def __init__(self, database: Database) -> None:
        self._database = database

    def find(self, run: str) -> RunEntry | None:
        """Return the entry of a run, or None if the run does not exist."""
        return next(iter(self._select("id = ?", run)), None)

    def list_visible(self, guest: str) -> list[RunEntry]:
        """Return the runs that were started with the token, or by the guest with this key."""
        return self._select("owner IN ('', ?)", guest)

    def list_of_guests(self) -> list[RunEntry]:
        """Return the runs of all guests."""
        return self._select(_OF_GUESTS)

    def list_plain(self, *, of_guests: bool) -> list[RunEntry]:
        """Return the runs without a label, action, branch or parent: of guests, or all others."""
        owners = _OF_GUESTS if of_guests else "owner = ''"
        return self._select(f"{owners} AND {_PLAIN}")

    def is_plain(self, run: str) -> bool:
        """Return whether a run exists, and has no label, action, branch or parent."""
        return bool(self._select(f"id = ? AND {_PLAIN}", run))

    def count_bytes(self, owner: str | None) -> int:
        """Return the total size of the runs of `owner`, or of all guests if it is None."""
        query = "SELECT total(size) FROM runs WHERE "
        if owner is None:
            return int(self._database.value(query + _OF_GUESTS))
        return int(self._database.value(query + "owner = ?", owner))

    def list_branches(self, run: str) -> list[RunEntry]:
        """Return the runs whose parent is `run`."""
        return self._select("parent = ?", run)

    def list_relatives(self, run: str) -> list[RunEntry]:
        """Return the whole tree of branches that `run` belongs to."""
        return self._select(_RELATIVES, run)

    def list_paused(self, name: str) -> list[RunEntry]:
        """Return the paused runs of the scenario `name`, except branches and guests' runs."""
        return self._select("name = ? AND owner = '' AND parent IS NULL AND state = 'paused'", name)

    def _select(self, condition: str, *values: object) -> list[RunEntry]:
        query = f"SELECT id, owner, parent, size FROM runs WHERE {condition} ORDER BY number"
        return list(map(RunEntry._make, self._database.rows(query, *values)))

    def find_summary(self, run: str) -> RunInfo | None:
        """Return the summary of a run with its stored progress, or None if there is none."""
        for info, of_lesson, *values in self._database.rows(_SELECT_SUMMARY, run, __version__):
            with suppress(ValueError, TypeError):  # The caller computes the summary again.
                changing = dict(zip(_CHANGING, values, strict=True))
                return replace(_decode(info), of_lesson=bool(of_lesson), **changing)
        return None

    def has_summary(self, run: str) -> bool:
        """Return whether the summary of a run is up to date."""
        query = "SELECT 1 FROM run_summaries WHERE run = ? AND version = ?"
        return bool(self._database.value(query, run, __version__))

    def enlarge(self, run: str, actions: Iterable[Action]) -> None:
        """Add newly injected `actions` to the size of a run, without writing its summary again."""
        growth = size_of_actions(actions)
        self._database.write("UPDATE runs SET size = size + ? WHERE id = ?", growth, run)

    def summarize(self, run: StoredRun) -> None:
        """Store the summary and the size of a run.

        `run` must have the same actions as in the database. Call this inside a transaction.
        """
        database = self._database
        summary = msgspec.json.encode(info := run.info(with_text=False))
        size = len(run.inputs.text.encode()) + len(summary)
        exists = database.write("UPDATE runs SET size = ? WHERE id = ?", size, run.id)
        # Without an id, the scenario is invalid now, perhaps only because its node is missing.
        if exists and info.run_id:
            database.write(
                "REPLACE INTO run_summaries VALUES (?, ?, ?)", run.id, __version__, summary
            )
