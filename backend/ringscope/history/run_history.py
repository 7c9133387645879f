"""The history of a run as the page shows it: operations, marks, counts, properties, attributes."""

from collections.abc import Iterable, Mapping, Sequence

import msgspec

from ringscope.events import AnyEvent, TickEnded
from ringscope.history.attributes import AttributeChange, AttributeTracker
from ringscope.history.copies import CopyTracker
from ringscope.history.incidents import IncidentTracker
from ringscope.history.marks import Mark, MarkBuilder
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.history.node_output import OutputTracker, PrintedLine
from ringscope.history.operations import OperationTracker, OperationView
from ringscope.history.properties import PropertyChange, PropertyMonitor
from ringscope.protocol.ring import DEFAULT_PLACEMENT, Placement
from ringscope.simulation.play import EventDispatcher


class Series(msgspec.Struct, frozen=True, gc=False):
    """Counts per tick, as columns of equal length; the first is for tick `start`.

    sent, received, lost: messages; the sent ones include the lost ones.
    live: members that are up.
    listed: entries about other members in the lists of all live members.
    suspected: how many of these entries are suspected.
    copies: copies of keys at live peers.
    missing: copies that existing keys lack to have `REPLICAS` each, or one per member if there are
    fewer members.
    """

    start: int
    sent: Sequence[int]
    received: Sequence[int]
    lost: Sequence[int]
    live: Sequence[int]
    listed: Sequence[int]
    suspected: Sequence[int]
    copies: Sequence[int]
    missing: Sequence[int]


class History(msgspec.Struct, frozen=True, gc=False):
    """What has happened in a run.

    In a complete frame everything so far, otherwise what is new or changed since the last frame: an
    operation replaces the one with the same transaction number.

    attributes: of users' nodes.  cut_off: for those that change too often, the tick from which on
    their changes are missing.
    output: what users' code has printed.
    """

    operations: Sequence[OperationView]
    marks: Sequence[Mark]
    series: Series
    properties: Sequence[PropertyChange] = ()
    attributes: Sequence[AttributeChange] = ()
    cut_off: Mapping[str, int] = {}
    output: Sequence[PrintedLine] = ()


_COLUMNS = ("sent", "received", "lost", "live", "listed", "suspected", "copies", "missing")


class HistoryBuilder:
    """Builds the history of a run from its events.

    placement: of the run's ring.  outcome_texts: as for `MarkBuilder`.
    """

    def __init__(
        self,
        placement: Placement = DEFAULT_PLACEMENT,
        outcome_texts: Mapping[str, str] | None = None,
    ) -> None:
        self._membership = MembershipMatrix()
        self._copies = CopyTracker(self._membership, placement)
        self._incidents = IncidentTracker()
        self._marks = MarkBuilder(self._membership, self._incidents, outcome_texts)
        self.monitor = PropertyMonitor(self._membership, self._copies, self._marks.marks)
        self._attributes = AttributeTracker(self._marks.marks)
        self._output = OutputTracker(self._marks.marks)
        self._operations = OperationTracker()
        #: How many marks, ticks, properties, attributes and lines `changes` has returned.
        self._returned = (0, 0, 0, 0, 0)
        self._columns: dict[str, list[int]] = {name: [] for name in _COLUMNS}
        self._start = 0
        self._trackers = EventDispatcher([
            self._membership, self._copies, self._incidents, self._marks, self._attributes,
            self._output, self.monitor, self._operations,
        ])  # fmt: skip

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        for handle in self._trackers[type(event)]:
            handle(event)
        if type(event) is TickEnded:
            self._count(event)

    @property
    def last_mark(self) -> int | None:
        """The tick of the last mark; None if there is none."""
        return self._marks.marks[-1].tick if self._marks.marks else None

    @property
    def property_changes(self) -> Sequence[PropertyChange]:
        """The verdicts on the properties so far, in the order of their ticks."""
        return self.monitor.changes

    def full(self) -> History:
        """Return everything so far."""
        return self._history(self._operations.operations, 0, 0, 0, 0, 0)

    def changes(self) -> History:
        """Return what is new or changed since the last call."""
        changes = self._history(self._operations.changed, *self._returned)
        self._operations.changed.clear()
        self._returned = (
            len(self._marks.marks),
            len(self._columns["sent"]),
            len(self.monitor.changes),
            len(self._attributes.changes),
            len(self._output.lines),
        )
        return changes

    def _history(
        self,
        transactions: Iterable[int],
        marks: int,
        ticks: int,
        properties: int,
        attributes: int,
        lines: int,
    ) -> History:
        """Return these operations, and what follows the first `marks`, `ticks`, and so on."""
        known = self._operations.operations
        return History(
            tuple(known[transaction] for transaction in transactions if transaction in known),
            tuple(self._marks.marks[marks:]),
            Series(self._start + ticks, *(tuple(self._columns[c][ticks:]) for c in _COLUMNS)),
            tuple(self.monitor.changes[properties:]),
            tuple(self._attributes.changes[attributes:]),
            dict(self._attributes.cut_off),
            tuple(self._output.lines[lines:]),
        )

    def _count(self, event: TickEnded) -> None:
        if not self._columns["sent"]:
            self._start = event.tick
        live, listed, suspected = self._membership.counts()
        copies, missing = self._copies.counts()
        sent = event.sent + event.lost
        counts = (sent, event.received, event.lost, live, listed, suspected, copies, missing)
        for name, count in zip(_COLUMNS, counts, strict=True):
            self._columns[name].append(count)
