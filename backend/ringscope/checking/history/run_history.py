"""Build the history that the dashboard shows: operations, marks, counts, properties and output."""

from collections.abc import Iterable, Mapping, Sequence

import msgspec

from ringscope.actions.action import Action
from ringscope.checking.history.attributes import AttributeChange, AttributeTracker
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.damage import DamageChange, DamageTracker
from ringscope.checking.history.incidents import IncidentTracker
from ringscope.checking.history.marks import FaultPeriod, Mark, MarkBuilder
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.node_output import OutputTracker, PrintedLine
from ringscope.checking.history.operations import OperationTracker, OperationView
from ringscope.checking.properties import PropertyChange, PropertyMonitor
from ringscope.events import AnyEvent, TickEnded
from ringscope.peers.ring import DEFAULT_PLACEMENT, Placement
from ringscope.simulation.observed_run import EventDispatcher


class Series(msgspec.Struct, frozen=True, gc=False):
    """Counts per tick, as lists of equal length. The first entry of each is for tick `start`.

    Attributes:
        sent: The messages sent, including the lost ones.
        live: The members that are up.
        listed: The entries about other members in the lists of all live members.
        suspected: How many of those entries are suspected.
        copies: The copies of keys at live peers.
        missing: The copies that are needed to give each existing key `REPLICAS` copies, or one per
            member if there are fewer members.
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
    """What has happened in a run: its operations, timeline marks, counts and property results.

    A history either covers the whole run so far, or is an update with only what is new or changed.
    An operation in an update replaces the earlier one with the same transaction number, and
    a fault replaces the earlier one with the same number.

    Attributes:
        attributes: The changes of the attributes of users' nodes.
        cut_off: For each attribute that changed too often, the tick at which its recording stopped.
        output: The lines that users' code has printed.
        damage: The changes in the keys whose stored copies contradict the confirmed writes.
        faults: When each fault began and ended.
    """

    operations: Sequence[OperationView]
    marks: Sequence[Mark]
    series: Series
    properties: Sequence[PropertyChange] = ()
    attributes: Sequence[AttributeChange] = ()
    cut_off: Mapping[str, int] = {}
    output: Sequence[PrintedLine] = ()
    damage: Sequence[DamageChange] = ()
    faults: Sequence[FaultPeriod] = ()


_COLUMNS = ("sent", "received", "lost", "live", "listed", "suspected", "copies", "missing")


class HistoryBuilder:
    """Builds the `History` of a run from its events.

    `placement` defines how the run places keys and peers on the ring. `outcome_texts` maps an
    operation's outcome, such as "timeout", to the wording shown on the dashboard's timeline.
    `added_faults` are the lines of the scenario that count as a user's, like injected faults.
    """

    def __init__(
        self,
        placement: Placement = DEFAULT_PLACEMENT,
        outcome_texts: Mapping[str, str] | None = None,
        *,
        added_faults: Iterable[Action] = (),
    ) -> None:
        from ringscope.checking.history.fault_periods import FaultPeriodTracker

        self._membership = MembershipMatrix()
        self._copies = CopyTracker(self._membership, placement)
        self._incidents = IncidentTracker()
        self._marks = MarkBuilder(self._membership, self._incidents, outcome_texts)
        self.monitor = PropertyMonitor(self._membership, self._copies, self._marks.marks)
        self._attributes = AttributeTracker(self._marks.marks)
        self._output = OutputTracker(self._marks.marks)
        self._operations = OperationTracker()
        self._damage = DamageTracker(placement)
        self._faults = FaultPeriodTracker(self._membership, self._incidents, added_faults)
        #: How many marks, ticks, property changes, attribute changes, lines and damage changes
        #: `changes` has returned.
        self._returned = (0, 0, 0, 0, 0, 0)
        self._columns: dict[str, list[int]] = {name: [] for name in _COLUMNS}
        self._start = 0
        self._trackers = EventDispatcher([
            self._membership, self._copies, self._incidents, self._marks, self._attributes,
            self._output, self.monitor, self._operations, self._damage, self._faults,
        ])  # fmt: skip

    def on_event(self, event: AnyEvent) -> None:
        """Pass `event` to the trackers, and record the counts at the end of each tick."""
        for handle in self._trackers[type(event)]:
            handle(event)
        if type(event) is TickEnded:
            self._count(event)

    @property
    def last_mark(self) -> int | None:
        """The tick of the last timeline mark, or None if there is no mark yet."""
        return self._marks.marks[-1].tick if self._marks.marks else None

    @property
    def property_changes(self) -> Sequence[PropertyChange]:
        """All changes of the properties' statuses so far, in chronological order."""
        return self.monitor.changes

    def full(self) -> History:
        """Return the complete history of the run so far."""
        return self._history(self._operations.operations, self._faults.periods, 0, 0, 0, 0, 0, 0)

    def changes(self) -> History:
        """Return the part of the history that is new or changed since the last call."""
        faults = self._faults.take_changed()
        changes = self._history(self._operations.changed, faults, *self._returned)
        self._operations.changed.clear()
        self._returned = (
            len(self._marks.marks),
            len(self._columns["sent"]),
            len(self.monitor.changes),
            len(self._attributes.changes),
            len(self._output.lines),
            len(self._damage.changes),
        )
        return changes

    def _history(
        self,
        transactions: Iterable[int],
        faults: Iterable[FaultPeriod],
        marks: int,
        ticks: int,
        properties: int,
        attributes: int,
        lines: int,
        damage: int,
    ) -> History:
        """Return a partial history, with `faults` and the operations with these `transactions`.

        Each other argument says how many entries to omit from the start of the list of that name.
        """
        known = self._operations.operations
        return History(
            tuple(known[transaction] for transaction in transactions if transaction in known),
            tuple(self._marks.marks[marks:]),
            Series(self._start + ticks, *(tuple(self._columns[c][ticks:]) for c in _COLUMNS)),
            tuple(self.monitor.changes[properties:]),
            tuple(self._attributes.changes[attributes:]),
            dict(self._attributes.cut_off),
            tuple(self._output.lines[lines:]),
            tuple(self._damage.changes[damage:]),
            tuple(faults),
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
