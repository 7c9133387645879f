"""Turn each expectation of a scenario into a check, while the run is computed.

An expectation fails if the run shows that it is false, and no fault excuses that. It is not decided
if the run cannot show it. After the user's code has crashed, the run is no longer the one that the
author has written, so nothing passes any more: a dead store sends no message and removes no peer.
"""

from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple

from ringscope.actions.line_parser import in_quotes
from ringscope.actions.operations import ClientOperation
from ringscope.checking.course.report import Check, ExpectationFacts, Section
from ringscope.checking.expectations.facts import Observation, observe, observe_fact
from ringscope.checking.expectations.state import ConditionState
from ringscope.events import ActionRejected, AnyEvent, NodeFailed, OperationStarted, TickEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.conditions import Fact
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.expectations import Answer, Expectation

_DEEDS = {"success": "succeeds", "failure": "fails", "timeout": "times out"}


class _Decision(NamedTuple):
    """The result of an expectation, which is final after `tick`. None means "not decided"."""

    passed: bool | None
    tick: int
    observation: Observation


class ExpectationTracker:
    """Evaluates the expectations of a run. Pass it every event of the run."""

    def __init__(self, run: RunInputs) -> None:
        scenario = run.scenario
        self._scenario = scenario
        self._state = ConditionState(scenario, _list_properties(scenario.expectations))
        self._starting: dict[int, list[Expectation]] = defaultdict(list)  # By their first tick.
        for expectation in scenario.expectations:
            self._starting[expectation.first].append(expectation)
        self._active: list[Expectation] = []
        self._crash: NodeFailed | None = None
        # The following dictionaries use the line of an expectation as its key.
        self._decisions: dict[int, _Decision] = {}
        self._gaps: dict[int, _Decision] = {}  # The first tick that could not show an UNTIL.
        self._positions = _find_positions(scenario, run.seed)
        self._starts: dict[int, OperationStarted | ActionRejected] = {}
        self._starts_in_tick: list[OperationStarted | ActionRejected] = []

    def on_event(self, event: AnyEvent) -> None:
        """Update the state, and evaluate the active expectations if a tick ends."""
        self._state.on_event(event)
        match event:
            case TickEnded(tick=tick):
                self._active += self._starting.pop(tick, ())
                self._active = [found for found in self._active if not self._decide(found, tick)]
                self._starts_in_tick = []
            case OperationStarted() | ActionRejected(action=ClientOperation()):
                self._starts_in_tick.append(event)
            case NodeFailed():
                self._crash = self._crash or event

    def section(self, ticks: int, run_id: str) -> Section:
        """Return the checks after `ticks` ticks. They earn all points once all of them hold."""
        checks = [self._as_check(found, ticks, run_id) for found in self._scenario.expectations]
        points = self._scenario.max_points
        has_passed = all(check.passed for check in checks)
        return Section(points if has_passed else 0, points, tuple(checks))

    def _decide(self, expectation: Expectation, tick: int) -> bool:
        """Record the result of `expectation` if it is final after `tick`. Return whether it is."""
        if expectation.condition:
            decision = self._check_condition(expectation, tick)
        else:
            decision = self._check_answer(expectation, tick)
        if decision is None:
            return False
        crash = self._crash
        # A stop at one of Ringscope's limits ends all peers, so a failure is no evidence either.
        if crash and (decision.passed or crash.limit):
            seen = f"{crash.brief} What follows is no evidence."
            decision = _Decision(None, tick, decision.observation._replace(seen=seen))
        self._decisions[expectation.line] = decision
        return True

    def _check_condition(self, expectation: Expectation, tick: int) -> _Decision | None:
        assert expectation.condition is not None
        observation = observe(expectation.condition, self._state)
        decision = _as_decision(observation, tick)
        is_last = tick == expectation.last
        if expectation.timing != "until":
            return decision if decision.passed or is_last else None
        if decision.passed is False:
            return decision
        # Before the group or a key exists, "nobody has removed peer 3" is true but unknown. The
        # last tick then has to give the evidence.
        if decision.passed is None and not observation.is_true:
            self._gaps.setdefault(expectation.line, decision)
        if is_last and (gap := self._gaps.get(expectation.line)):
            seen = f"Tick {gap.tick} could not be checked. {gap.observation.seen}"
            return _Decision(None, tick, gap.observation._replace(seen=seen))
        return decision if is_last else None

    def _check_answer(self, expectation: Expectation, tick: int) -> _Decision | None:
        line = expectation.line
        if tick == expectation.first:
            self._starts[line] = self._starts_in_tick[self._positions[line]]
        start = self._starts[line]
        if isinstance(start, ActionRejected):
            seen = f"The operation did not start. {start.reason}"
            return _Decision(None, tick, Observation(False, seen))
        if start.transaction in self._state.ended:
            facts = (_as_fact(answer, start.transaction) for answer in expectation.answers)
            observations = [observe_fact(fact, self._state) for fact in facts]
            return _as_decision(max(observations, key=_rank), tick)
        if tick < expectation.last:
            return None
        seen = "The run ended before the operation did. Raise TICKS."
        return _Decision(None, tick, Observation(False, seen, False, start.transaction, start.key))

    def _as_check(self, expectation: Expectation, ticks: int, run_id: str) -> Check:
        expected = _describe(expectation)
        decision = self._decisions.get(expectation.line)
        passed = tick = None
        reason = f"Expected: {expected}."
        facts = ExpectationFacts(expectation.line, expected)
        if decision and decision.tick < ticks:
            passed, tick, found = decision
            reason += f" Seen at tick {tick}: {found.seen}"
            facts = ExpectationFacts(
                expectation.line, expected, found.seen, found.transaction, found.key, found.peers,
                found.guarantee,
            )  # fmt: skip
        return Check(
            f"{self._scenario.name}.line-{expectation.line}", expectation.text, 0, 0, passed,
            reason, tick=tick, starts_at=expectation.first, result_at=tick, kind="expectation",
            owner=run_id, expectation=facts,
        )  # fmt: skip


def _as_decision(observation: Observation, tick: int) -> _Decision:
    return _Decision(observation.is_true if observation.is_known else None, tick, observation)


def _rank(observation: Observation) -> int:
    """Order the alternatives of `or`: one that holds is best, and then one that might hold."""
    if not observation.is_known:
        return 1
    return 2 if observation.is_true else 0


def _as_fact(answer: Answer, transaction: int) -> Fact:
    number = str(transaction)
    if answer.kind == "value":
        return Fact("answer", (number, in_quotes(answer.value)))
    if answer.kind == "no success":
        return Fact("operation", (number, "succeeds"), is_negated=True)
    return Fact("operation", (number, _DEEDS[answer.kind]))


def _describe(expectation: Expectation) -> str:
    if expectation.condition is None:
        return " or ".join(map(str, expectation.answers))
    when = {
        "at": f"at tick {expectation.first}",
        "end": "at the end of the run",
        "within": f"by tick {expectation.last}",
        "until": f"in ticks {expectation.first} to {expectation.last}",
    }
    return f"{expectation.condition.text.rstrip('.,;')}, {when[expectation.timing]}"


def _list_properties(expectations: Sequence[Expectation]) -> set[str]:
    conditions = (found.condition for found in expectations if found.condition)
    return {name for found in conditions for fact in found.facts if (name := fact.guarantee)}


def _find_positions(scenario: Scenario, seed: int) -> dict[int, int]:
    """Map the line of each operation to the number of operations before it in the same tick.

    The cluster applies the operations of the course's test first, and injected ones last.
    """
    counts: dict[int, int] = defaultdict(int)
    for action in course_timeline(scenario, seed):
        if isinstance(action, ClientOperation):
            counts[action.tick] += 1
    positions = {}
    for action, line in zip(scenario.timeline, scenario.lines, strict=True):
        if isinstance(action, ClientOperation):
            positions[line] = counts[action.tick]
            counts[action.tick] += 1
    return positions
