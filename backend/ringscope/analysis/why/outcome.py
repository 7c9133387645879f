"""Find the root causes of an operation's outcome, in the same way for every protocol.

`ExplainedOutcome` reruns the scenario without some actions and checks whether the operation then
ends better. Its subclasses in `store` and `nodes` add the protocol's steps between the root causes
and the outcome.
"""

from abc import ABC, abstractmethod
from collections.abc import Iterable, Iterator, Sequence
from functools import cache, cached_property, partial
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.actions.param_types import MAX_TICKS
from ringscope.analysis.why.alternatives import CallTracker, WorkLimitError
from ringscope.analysis.why.causes import (
    doubt_facts,
    incident_steps,
    is_random_fault,
    lines_of,
    lost_disk,
)
from ringscope.analysis.why.explanation import ExplanationStep, in_order, new_step
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import (
    ClientGot,
    CoordinatorLost,
    WrongResult,
    shown_result,
)
from ringscope.analysis.why.facts.counterfactuals import (
    LongOver,
    OperationOtherwise,
    StillInForce,
    WithDisks,
    WithMoreTime,
)
from ringscope.analysis.why.facts.verdicts import OutcomeFact
from ringscope.analysis.why.minimal_causes import (
    Actions,
    Causes,
    actions_of,
    all_causes,
    all_have_impact,
    fewest,
    minimal_causes,
    takes_all,
)
from ringscope.analysis.why.traced_operation import TracedOperation
from ringscope.checking.history.incidents import ABSENCES, Incident
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.obstacles import find_obstacle
from ringscope.checking.properties.single_copy import Call

#: At most this many of the latest restarts without `KEEP` are tried again with `KEEP`.
_MAX_RESTARTS_TRIED = 4


class OutcomeCauses(NamedTuple):
    """The reasons why a client operation ended as it did, for example with a timeout.

    Attributes:
        faults: The faults, crashes and starts without which the operation ends better.
        decided: Sentences on what else decided the outcome: earlier operations, or exceptions.
        otherwise: The same operation in a rerun without `faults`. None if there are no faults, or
            if the operation does not start in that run.
        over: The tick from which all `faults` were over. Only set if the operation started long
            after that and still timed out.
    """

    faults: Sequence[Incident]
    decided: Sequence[str]
    otherwise: Call | None
    over: int | None = None


class ExplainedOutcome(ABC):
    """Base class that explains why a finished client operation ended as it did.

    The attribute `wrong` describes how the operation's result contradicts other operations. It is
    None if the result is not wrong.

    Args:
        found: The faults to blame, if they are already known. Otherwise they are searched for.
        is_stuck: Whether the operation timed out although it should have been answered.
    """

    def __init__(
        self, traced: TracedOperation, found: Causes | None = None, is_stuck: bool = False
    ) -> None:
        ended = traced.ended
        run = traced.run
        assert ended is not None
        self._traced = traced
        self._ended = ended
        self._run = run
        self._id = run.calls.ids[ended.transaction]
        wrong = run.calls.checked_answers(ended.key).wrong if run.is_linearizable else {}
        self.wrong = wrong.get(ended.transaction)
        self.is_stuck = is_stuck
        self._given = None
        if found is not None:
            self._given = found._replace(roots=run.incidents.find_equivalents(found.roots))

    @abstractmethod
    def between(self) -> list[ExplanationStep]:
        """Return the middle of the explanation: what led from the faults to the client's result."""

    @abstractmethod
    def _mechanism(self) -> OutcomeFact:
        """Return a fact that says how the protocol arrived at the operation's outcome.

        Not called if the answer was wrong, or if the coordinator stopped before it answered.
        """

    @abstractmethod
    def _suspects(self) -> list[Incident]:
        """Return the incidents that visibly affected the operation, as candidate root causes."""

    @abstractmethod
    def _decided(self) -> list[str]:
        """Return sentences about causes other than faults: earlier operations or exceptions."""

    def _answerer(self) -> int:
        return self._ended.coordinator

    # --- what is told ----------------------------------------------------------------------------

    def summary(self) -> OutcomeFact:
        """Return the one fact that best says what decided the operation's outcome."""
        ended = self._ended
        wrong = self.wrong
        if ended.outcome == "lost":
            return CoordinatorLost(ended.tick, (ended.coordinator,), ended.transaction)
        if wrong is None:
            return self._mechanism()
        confirmed = [
            other.kind
            for other in wrong.others
            if other.outcome == "success"
            and not other.observes
            and (other.ended or 0) < self._started
        ]
        return WrongResult(
            ended.tick,
            (self._answerer(),),
            ended.transaction,
            self._traced.started.asked,
            ended.outcome,
            shown_result(self._traced.started, ended.outcome, ended.value),
            "" if wrong.call.of_workload else OPERATIONS[ended.kind].refusal,
            [other.transaction for other in wrong.others],
            wrong.contradiction("'"),
            confirmed[-1] if confirmed else "",
        )

    def answer(self) -> list[AnyFact]:
        """Return the facts for the short answer of the explanation.

        The first says what decided the outcome. A second may say how the operation would have ended
        without the root causes.
        """
        return [self.summary(), *self._without_faults()]

    def steps(self) -> list[ExplanationStep]:
        """Return all steps in order of time, from the root causes to the client's result."""
        roots = list(incident_steps(self._faults))
        if self._ended.outcome == "lost" and not roots:
            roots = list(incident_steps(self._suspects(), "cause"))
        restarts, _ = self._needed_disks
        disks = incident_steps(restarts, "cause")
        return [*in_order(roots, disks, self.between()), new_step(self.effect(), "effect")]

    def effect(self) -> ClientGot:
        """Return the fact that states which result the client got."""
        ended = self._ended
        started = self._traced.started
        got = shown_result(started, ended.outcome, ended.value) if self.wrong else ""
        about = ended.transaction, ended.outcome, got
        return ClientGot(
            ended.tick, (ended.coordinator,), *about, logged=ended.logged, line=ended.line
        )

    def notes(self) -> list[AnyFact]:
        """Return the explanation's closing notes: caveats, and fixes such as a longer timeout."""
        doubts = doubt_facts(self._found, self._ended.tick, self._ended.transaction)
        lasting = list(self._lasting())
        _, disk_notes = self._needed_disks
        return [*lasting, *doubts, *disk_notes, *self.suggested_fixes()]

    def left_out(self) -> list[AnyFact]:
        """If the client got a wrong result, describe the peers whose data the store overlooked.

        The base class returns an empty list.
        """
        return []

    def suggested_fixes(self) -> list[AnyFact]:
        """Return suggested fixes for an operation that timed out, such as a longer timeout."""
        is_delayed = self._ended.outcome == "timeout" and _delay_of(self._faults) > 0
        return list(self._with_more_time()) if self._is_fault_free_timeout or is_delayed else []

    # --- root causes -----------------------------------------------------------------------------

    @property
    def _is_plain(self) -> bool:
        """Whether the operation succeeded normally, so that there is no cause to search for."""
        return self._ended.outcome == "success" and not self.wrong

    @cached_property
    def _found(self) -> Causes:
        if self._given is not None:
            return self._given
        if self._is_plain:
            return Causes([], [])
        first = self._started
        last = self._ended.tick
        near = self._suspects()
        every = self._traced.incidents.until(last)
        # Most refusals are not caused by a fault, and the full search costs one rerun per action.
        # So if the work budget is limited, try the cheap search first.
        happens = cache(self._is_as_bad_without)
        is_refusal = self._ended.outcome == "failure" and not self.wrong
        is_rushed = is_refusal and self._run.alternatives.is_limited
        if is_rushed and not minimal_causes(happens, near, every):
            return Causes([], [])
        active = [incident for incident in every if incident.is_active(first, last)]
        ends = [action for action in self._run.endings if action.tick <= last]
        return all_causes(
            happens, near, active, every, partial(self._may_be_coincidence, near), ends
        )

    @property
    def _faults(self) -> list[Incident]:
        return self._found.roots

    def _may_be_coincidence(
        self, near: Sequence[Incident], actions: Actions, roots: Sequence[Incident]
    ) -> bool:
        """Return whether leaving out `actions` may improve the outcome only by coincidence.

        `near` holds the faults that visibly affected the operation. If each action caused one of
        them, it is no coincidence. Otherwise it may be one in these cases:

        - Without the actions, the operation gets a different coordinator.
        - The only action is the restart of a peer whose crash did not affect the outcome.
        - One of the known causes, `roots`, loses or delays messages at random.
        """
        if actions <= set(actions_of(near)):
            return False
        other = self._run.alternatives.without(actions, self._id).find(self._id)
        if other is not None and other.client != self._ended.coordinator:
            return True
        return self._is_restart_after_harmless_stop(actions) or any(map(is_random_fault, roots))

    def _is_restart_after_harmless_stop(self, actions: Actions) -> bool:
        incidents = self._traced.incidents
        for incident in incidents.all:
            if incident.kind == "returned" and incident.peer and actions == {incident.action}:
                down = incidents.last(incident.peer, incident.began, *ABSENCES)
                if down and down.action and self._is_as_bad_without(frozenset([down.action])):
                    return True
        return False

    def _coordinator_stop(self) -> list[Incident]:
        stop = self._traced.incidents.last(self._ended.coordinator, self._ended.tick, *ABSENCES)
        return [stop] if stop else []

    def _is_as_bad_without(self, actions: Actions) -> bool:
        """Return whether the operation still fails, is slow or is wrong without `actions`."""
        # Getting no answer is better than getting a wrong answer. So a fault also counts as a cause
        # if, without it, the operation times out or is still waiting at the end. Restarts are the
        # exception: a peer that stays down cannot answer, but that is no reason to blame its
        # restart.
        calls = self._run.alternatives.without(actions, self._id)
        return self._is_as_bad(calls, silence_is_better=not all_have_impact(actions, "starts"))

    def _is_as_bad(self, calls: CallTracker, silence_is_better: bool = False) -> bool:
        other = calls.find(self._id)
        ended = self._ended
        if other is None:
            return True
        if self.wrong:
            is_silent = silence_is_better and not other.answered
            return not (is_silent or calls.checked_answers(ended.key).is_right(other))
        if ended.outcome == "lost":
            return other.outcome == "lost"
        if ended.outcome == "timeout":
            return not other.answered
        is_as_slow = ended.outcome == "success" and (other.ended or 0) >= ended.tick
        return other.outcome != "success" or is_as_slow

    @cached_property
    def causes(self) -> OutcomeCauses:
        """The root causes of the outcome, and how the operation ends without them."""
        other = None
        if actions := frozenset(actions_of(self._faults)):
            other = self._run.alternatives.without(actions, self._id).find(self._id)
        return OutcomeCauses(self._faults, self._decided(), other, self._long_over)

    @property
    def takes_all(self) -> bool:
        """Whether the bad outcome has two to six causes and needs all of them together."""
        return takes_all(self._is_as_bad_without, actions_of(self._faults))

    @cached_property
    def _long_over(self) -> int | None:
        """For a timeout whose causes had ended long before, the tick in which the last one ended.

        None unless the peers had time to recover between that tick and the operation's start.
        """
        ends = [incident.ended for incident in self._faults]
        if self._ended.outcome != "timeout" or not ends or None in ends:
            return None
        over = max(filter(None, ends))
        return over if over + recovery_ticks(self._run.rerun.scenario) <= self._started else None

    @property
    def _is_fault_free_timeout(self) -> bool:
        """Whether the operation timed out with no recent fault to blame."""
        return self._ended.outcome == "timeout" and (
            self._long_over is not None or not self._faults
        )

    @property
    def _started(self) -> int:
        return self._traced.started.tick

    # --- other runs ------------------------------------------------------------------------------

    def _lasting(self) -> Iterator[AnyFact]:
        """For a timeout, yield at most one note on when the faults to blame were active.

        It says that all had ended long before the operation, or that only some were still active.
        """
        if self._ended.outcome != "timeout":
            return
        lasting = [
            incident
            for incident in self._faults
            if incident.is_active(self._started, self._ended.tick)
        ]
        if self._long_over is not None:
            yield LongOver(self._long_over, (), lines_of(self._faults))
            return
        lines = lines_of(lasting)
        if 0 < len(lines) < len(actions_of(self._faults)):
            yield StillInForce(self._ended.tick, (), lines, self._ended.transaction)

    @cached_property
    def _needed_disks(self) -> tuple[list[Incident], list[AnyFact]]:
        """The restarts that spoiled the operation by wiping a disk, and a note that tells the user.

        They are found by rerunning with the disks kept (`KEEP`) in the last few restarts. Both
        lists are empty if that does not help, or if no crash is to blame.
        """
        last = self._ended.tick
        capabilities = self._run.rerun.scenario.capabilities
        is_by_crash = any(incident.kind == "crashed" for incident in self._faults)
        is_good = self._ended.outcome == "success" and not self.wrong
        restarts = list(filter(lost_disk, self._traced.incidents.until(last)))
        if is_good or not (restarts and is_by_crash and capabilities.uses_disk):
            return [], []

        def run_with(subset: Sequence[Incident]) -> CallTracker:
            return self._run.alternatives.with_disks(frozenset(actions_of(subset)), self._id)

        def ends_well(subset: Sequence[Incident]) -> bool:
            other = run_with(subset).find(self._id) if subset else None
            return bool(other and other.answered) and not self._is_as_bad(run_with(subset))

        needed = fewest(ends_well, restarts[-_MAX_RESTARTS_TRIED:])
        other = run_with(needed).find(self._id) if needed else None
        if other is None or other.ended is None or other.outcome is None:
            return [], []
        fact = WithDisks(other.ended, (), lines_of(needed), self._ended.transaction, other.outcome)
        return needed, [fact]

    def _with_more_time(self) -> Iterator[AnyFact]:
        """Suggest a longer `OPERATION_TIMEOUT`, if the operation is answered in a rerun with it.

        The first rerun uses a generous timeout. A second checks whether the number of ticks that
        the operation then took is enough as a timeout.
        """
        timeout = self._run.timeout
        active = self._traced.incidents.faults_during(self._started, self._ended.tick)
        longer = min(timeout * (2 + _delay_of({*active, *self._faults})), MAX_TICKS)
        took = self._ticks_with(longer)
        if took <= timeout:
            return
        if took < longer and self._ticks_with(took) == took:
            longer = took
        yield WithMoreTime(self._ended.tick, (), self._ended.transaction, timeout, longer, took)

    def _ticks_with(self, timeout: int) -> int:
        """Return how many ticks the operation needs to get an answer with this `timeout`.

        Returns 0 if it gets no answer, or if the work budget is used up.
        """
        try:
            other = self._run.alternatives.with_timeout(timeout, self._id).find(self._id)
        except WorkLimitError:
            return 0
        if other is None or not other.answered:
            return 0
        return (other.ended or 0) - other.started

    def _without_faults(self) -> Iterator[AnyFact]:
        """Describe how the operation ends in a rerun without the faults blamed for its outcome."""
        other = self.causes.otherwise
        ended = self._ended
        if other is None or other.outcome is None or other.ended is None:
            return
        about = other.ended, (), lines_of(self._faults), ended.transaction, other.outcome
        if self.wrong:
            got = shown_result(self._traced.started, other.outcome, other.value)
            yield OperationOtherwise(*about, got, is_right=other.answered)
        else:
            took = other.ended - other.started if ended.outcome == "success" else None
            yield OperationOtherwise(*about, took=took)


def _delay_of(incidents: Iterable[Incident]) -> int:
    """Return the longest total delay, in ticks, that these faults can add to a message."""
    return sum(found.delay for incident in incidents if (found := find_obstacle(incident)))
