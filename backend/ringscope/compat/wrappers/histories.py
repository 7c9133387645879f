"""The names with which release 0.11 checked the history of a key."""

from collections.abc import Iterable
from typing import NamedTuple

from ringscope.events import AnyEvent, PeerStarted
from ringscope.history.properties.linearizability import LinearizabilityMonitor
from ringscope.history.properties.single_copy import STORE_MODEL, Call
from ringscope.tolerance.excuses.key_risks import LastHolderCrashed
from ringscope.workloads.checker import Overlap, TooHardError
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Operation

#: Constants of the search in release 0.11. Today's search does not read them.
BEAM_WIDTHS = (8, 64, 512, 1 << 30)
UNREAD = "\0"


class ModelCheck(LinearizabilityMonitor):
    """Checks the calls on one key, which may be added in any order."""

    def __init__(self) -> None:
        super().__init__()
        self.checker = self._checker = Linearizable(STORE_MODEL)
        self._is_plain = False  # The shortcut for plain calls needs them in the order of time.


class HistoryEntry(NamedTuple):
    """The start or the result of a call. Within a tick, starts sort before results."""

    tick: int
    answer: bool
    transaction: int
    call: Call


def history_entries(calls: Iterable[Call]) -> list[HistoryEntry]:
    """Return the starts and results of `calls` in the order of time."""
    entries = []
    for call in calls:
        entries.append(HistoryEntry(call.started, False, call.transaction, call))
        if call.answered and call.ended is not None:
            entries.append(HistoryEntry(call.ended, True, call.transaction, call))
    return sorted(entries)


class Alike(NamedTuple):
    """Gives the same number to states, or to operations, that a history cannot distinguish."""

    states: dict[int, int]
    operations: dict[Operation, int]


def _find_tick(error: TooHardError) -> int | None:
    # A program for release 0.11 creates the error with a tick instead of an overlap.
    return error.overlap.tick if isinstance(error.overlap, Overlap) else error.overlap


since = property(_find_tick)


class HoldersCrashed(LastHolderCrashed):
    """Also records whether a peer has restarted without its disk since the key was first used."""

    has_lost_disk = False

    def observe(self, event: AnyEvent) -> None:
        """Update `has_lost_disk`, too."""
        super().observe(event)
        if isinstance(event, PeerStarted) and self.is_used and not event.keeps_store:
            self.has_lost_disk |= self.group.presence.lives[event.peer].origin != "first"


class NewestCrashed(HoldersCrashed):
    """Also counts a key as lost if all its copies are older than one that a client has seen."""

    def has_cause(self) -> bool:
        """Return whether the key, or its newest copy, is lost."""
        return super().has_cause() or self.copies.has_vanished
