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

type _Start = OperationStarted | ActionRejected


class _Decision(NamedTuple):
    """The result of an expectation, which is final after `tick`. None means "not decided"."""

    passed: bool | None
    tick: int
    observation: Observation


class _Operations:
    """The operations of one line that expects an answer. With `EVERY` or `LOAD`, there are many.

    Attributes:
        count: The number of all operations of the line.
        planned: For each tick to come, the indexes of these operations among those of the tick.
        running: The operations that have begun, and have no result yet.
        worst: The first result that is not decided, or else the latest one, which has passed.
    """

    def __init__(self) -> None:
        self.count = 0
        self.planned: dict[int, list[int]] = {}
        self.running: list[_Start] = []
        self.worst: _Decision | None = None

    def describe(self, decision: _Decision, start: _Start) -> _Decision:
        """Return the `decision` about one operation, with words for which one it is about."""
        if self.count == 1:
            return decision
        observation = decision.observation
        seen = f"{observation.seen} It was sent at tick {start.tick}."
        if decision.passed:
            seen = f"All {self.count:,} operations ended as expected."
        return decision._replace(observation=observation._replace(seen=seen))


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
        self._operations = _plan_operations(scenario, run.seed)
        self._starts_in_tick: list[_Start] = []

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
            decision = self._check_answers(expectation, tick)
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

    def _check_answers(self, expectation: Expectation, tick: int) -> _Decision | None:
        """Fail at the first wrong answer. Pass when each operation of the line has a right one."""
        operations = self._operations[expectation.line]
        running = operations.running
        running += (self._starts_in_tick[index] for index in operations.planned.pop(tick, ()))
        operations.running = []
        for start in running:
            decision = self._check_answer(expectation, start, tick)
            if decision is None:
                operations.running.append(start)
            elif decision.passed is False:
                return operations.describe(decision, start)
            elif operations.worst is None or operations.worst.passed:
                operations.worst = operations.describe(decision, start)
        if operations.planned or operations.running:
            return None
        assert operations.worst is not None
        return operations.worst._replace(tick=tick)

    def _check_answer(self, expectation: Expectation, start: _Start, tick: int) -> _Decision | None:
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


def _plan_operations(scenario: Scenario, seed: int) -> dict[int, _Operations]:
    """Return the operations of each line that expects an answer.

    The cluster applies the operations of the course's test first, and injected ones last.
    """
    by_line = {found.line: _Operations() for found in scenario.expectations if found.operation}
    counts: dict[int, int] = defaultdict(int)
    for action in course_timeline(scenario, seed):
        if isinstance(action, ClientOperation):
            counts[action.tick] += 1
    for action, line in zip(scenario.timeline, scenario.lines, strict=True):
        if isinstance(action, ClientOperation):
            if operations := by_line.get(line):
                operations.planned.setdefault(action.tick, []).append(counts[action.tick])
                operations.count += 1
            counts[action.tick] += 1
    return by_line
