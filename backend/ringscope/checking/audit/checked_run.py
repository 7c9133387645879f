"""A recorded run that can be examined at any past tick, audited, and repeated without some faults.

The repetition without the user's faults is called the *control*. It is a `CheckedRun`, too, so the
same code finds the harm in both runs.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Sequence
from contextlib import closing
from functools import partial
from typing import NamedTuple

from ringscope.actions.action import Action
from ringscope.checking.audit.experiments import Experiments, Steps, advance, as_part
from ringscope.checking.audit.final_reads import lengthen
from ringscope.checking.audit.key_audit import Audit, run_audit
from ringscope.checking.audit.record import RunRecord, count_before
from ringscope.checking.audit.run_blame import RunBlame
from ringscope.checking.audit.saved_states import SavedStates
from ringscope.checking.audit.unanswered import Limit, Unanswered
from ringscope.checking.properties import (
    PropertyChange,
    PropertySummary,
    new_monitor,
    summarize_properties,
)
from ringscope.events import AnyEvent, OperationEnded
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.observed_run import EventDispatcher, EventObserver
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.silence import NoReplyReason, explain_silence
from ringscope.support.phrasing import peer_set

#: Each control keeps the events of a whole run, so only the latest ones stay in memory.
_MAX_KEPT_CONTROLS = 12
_MIN_CONTROL_TICKS = 64


class _Watchers(NamedTuple):
    """The `observers` of a control, with the `record` and the property `changes` that they fill."""

    observers: Sequence[EventObserver]
    record: RunRecord
    changes: Sequence[PropertyChange]


class CheckedRun:
    """The record of a run, with its properties, its audits and its controls.

    Args:
        without: The faults of the scenario that this run leaves out, if it is a control.
        original: The run that has those faults, if this is a control.

    Attributes:
        changes: The changes of the run's properties so far. If this is None, they are computed by
            repeating the run.
    """

    def __init__(
        self,
        record: RunRecord,
        experiments: Experiments,
        without: frozenset[Action] = frozenset(),
        original: "CheckedRun | None" = None,
    ) -> None:
        self.record = record
        self.scenario = record.scenario
        self.blame = RunBlame(record)
        self.changes: Sequence[PropertyChange] | None = None
        self._experiments = experiments
        self._without = without
        self._original = original
        # A control's copies have the same past as the original's, up to its first missing fault.
        self._copies: SavedStates = original._copies if original else SavedStates()
        self._control_states = SavedStates()
        # A cluster that only lends its actions to copies, by the number of injected actions.
        self._unstarted: dict[int, Cluster] = {}
        self._controls: dict[Hashable, None] = {}  # The last used name comes last.
        self._changes_by_name: dict[str, list[PropertyChange]] = defaultdict(list)
        self._first_violations: dict[str, PropertyChange] = {}
        self._indexed_changes = 0

    def list_changes(self, tick: int) -> Sequence[PropertyChange]:
        """Return the changes of the properties in at least the first `tick` ticks."""
        if self.changes is None:
            return self.control((), tick).list_changes(tick)
        return self.changes

    def properties_at(self, tick: int) -> list[PropertySummary]:
        """Return the state of the properties after `tick` ticks."""
        if self.changes is None:
            return self.control((), tick).properties_at(tick)
        for change in self.changes[self._indexed_changes :]:
            self._changes_by_name[change.name].append(change)
            if change.standing == "violated":
                self._first_violations.setdefault(change.name, change)
        self._indexed_changes = len(self.changes)
        relevant = []
        for name, changes in self._changes_by_name.items():
            first = self._first_violations.get(name)
            if first and first.tick <= tick:
                relevant.append(first)
            if known := bisect_right(changes, tick, key=lambda change: change.tick):
                relevant.append(changes[known - 1])
        return summarize_properties(relevant)

    def audit(self, tick: int, spare: Cluster | None = None) -> Audit:
        """Return the state of the keys after `tick` ticks.

        `spare` is a lengthened cluster at that tick that may be used up, which saves a replay.
        """
        save = partial(self._copies.save, without=self._without)
        start = partial(run_audit, self.record, tick, lambda: spare or self._new_copy(tick), save)
        return self._experiments.get(("audit", tick, self._without), start)

    def measure_limit(self, timeout: Unanswered) -> Limit | None:
        """Return why the built-in store's replicas did not reply, or None if that is not known."""
        start = partial(measure_limit, timeout, partial(self._new_copy, timeout.operation.tick))
        return self._experiments.get(("limit", timeout.operation.transaction, self._without), start)

    def find_late_answer(self, transaction: int, tick: int) -> OperationEnded | None:
        """Return how C++ ends an operation that timed out in `tick`, if the result may be right.

        This looks ahead, in a copy whose clients wait as long as the course does.
        """
        start = partial(self._await_answer, transaction, tick)
        return self._experiments.get(("late", transaction, self._without), start)

    def _await_answer(self, transaction: int, tick: int) -> Steps[OperationEnded | None]:
        ends: list[OperationEnded] = []

        def collect(events: Sequence[AnyEvent]) -> None:
            all_ends = (event for event in events if type(event) is OperationEnded)
            ends.extend(end for end in all_ends if end.transaction == transaction)

        with closing(self._new_copy(0)) as copy:
            copy.hosting.await_slow_answers()
            yield from advance(copy, tick, collect)
            while not (ends or copy.finished):
                yield from advance(copy, copy.tick + 1, collect)
        for end in ends:
            if end.outcome in ("success", "failure") or end.logged == "unclear":
                return end
        return None

    def list_removable_faults(self, tick: int) -> list[Fault]:
        """Return the faults before `tick` to remove for the next simpler run, if there is one.

        The user's faults go first, and then the scenario's. A course test keeps its own crashes.
        """
        added = self.record.added[: count_before(self.record.added, tick)]
        if added or self.record.is_course_test:
            return added
        faults = (line for line in self.scenario.timeline if isinstance(line, Fault))
        return [fault for fault in faults if fault.tick < tick and fault not in self._without]

    def control(self, faults: Collection[Action], tick: int) -> "CheckedRun":
        """Return this run without `faults`, computed for at least `tick` ticks."""
        if self._original:
            return self._original.control(self._without.union(faults), tick)
        without = frozenset(faults)
        new_ticks = tick
        if self.scenario.capabilities.can_be_copied:
            new_ticks -= max((fault.tick for fault in without if fault.tick < tick), default=0)
        # The page asks at every tick, so a control computes up to a quarter more than needed.
        stride = max(_MIN_CONTROL_TICKS, 2 ** new_ticks.bit_length() // 8)
        until = min(tick + -tick % stride, self.scenario.ticks)
        name = "control", without, until, count_before(self.record.injected, until)
        self._controls.pop(name, None)
        self._controls[name] = None
        if len(self._controls) > _MAX_KEPT_CONTROLS:
            oldest = next(iter(self._controls))
            del self._controls[oldest]
            self._experiments.forget(oldest)
        return self._experiments.get(name, partial(self._run_control, without, until))

    def _run_control(self, without: frozenset[Action], until: int) -> "Steps[CheckedRun]":
        # The control of the next episode has our past up to our first missing fault. A control that
        # also leaves out a later fault has it up to our last one.
        ticks = [fault.tick for fault in without if fault.tick < until]
        stops = sorted({min(ticks, default=0), max(ticks, default=0)})
        cluster = self._new_cluster(self.scenario, without)
        if saved := self._control_states.find(without, stops[-1]):
            cluster = saved.cluster.restore(inputs_of=cluster)
            watchers: _Watchers = saved.observers.restore()
        else:
            watchers = self._new_watchers()
        dispatcher = EventDispatcher(watchers.observers)
        with closing(cluster):
            for stop in stops:
                if cluster.tick < stop:
                    steps = advance(cluster, stop, dispatcher.dispatch)
                    yield from as_part(steps, 0.0, stop / until)
                    self._control_states.save(cluster, without, watchers)
            yield from advance(cluster, until, dispatcher.dispatch)
        control = CheckedRun(watchers.record, self._experiments, without, self)
        control.changes = watchers.changes
        if self.scenario.capabilities.can_be_copied:  # Other code may not repeat its first ticks.
            control.blame.adopt(self.blame, stops[0])
            control.record.known_answers = self.record.known_answers.copy_before(stops[0])
        return control

    def _new_watchers(self) -> _Watchers:
        record = RunRecord(self.scenario, is_course_test=self.record.is_course_test)
        monitor, observers = new_monitor(self.scenario)
        return _Watchers([*observers, *record.observers], record, monitor.changes)

    def _new_copy(self, tick: int) -> Cluster:
        """Return a lengthened cluster of this run, at `tick` or earlier."""
        saved = self._copies.find(self._without, tick)
        if saved is None:
            return self._new_cluster(lengthen(self.scenario), self._without)
        injected = len(self.record.injected)
        if injected not in self._unstarted:
            self._unstarted = {injected: self._new_cluster(lengthen(self.scenario), self._without)}
        return saved.cluster.restore(inputs_of=self._unstarted[injected])

    def _new_cluster(self, scenario: Scenario, without: frozenset[Action]) -> Cluster:
        injected = self.record.injected
        kept = [action for action in injected if action not in without]
        cluster = Cluster(scenario, seed=self.record.seed, actions=kept, trace=False)
        cluster.cancel_actions(without.intersection(scenario.timeline))
        return cluster


def measure_limit(timeout: Unanswered, new_copy: Callable[[], Cluster]) -> Steps[Limit | None]:
    """Return the limit that kept an operation's replicas silent, or None if none is seen."""
    operation = timeout.operation
    asked = tuple(operation.replicas)
    with closing(new_copy()) as copy:
        # A shorter silence would have left enough time for the answer.
        halfway = (operation.tick + timeout.tick) // 2
        yield from advance(copy, halfway + 1, lambda events: None)
        running = [peer for peer in asked if copy.state_of(peer) != "failed"]
        return _find_limit({p: explain_silence(copy, p, operation.key, asked) for p in running})


def _find_limit(silences: dict[int, NoReplyReason]) -> Limit | None:
    for peer, silence in silences.items():
        if silence.why == "outage":
            awaited = peer_set(silence.named)
            return Limit("awaited-peers", f"peer {peer} waited for {awaited}, which may have data")
        if silence.why == "group":
            return Limit("awaited-peers", f"peer {peer} waited for contact with the group")
        if silence.why == "hand-over":
            awaited = peer_set(silence.named)
            return Limit("hand-over", f"peer {peer} waited for a hand-over from {awaited}")
        if silence.why == "not-replica":
            return Limit("hand-over", f"peer {peer} did not count itself as a replica of the key")
    return None
