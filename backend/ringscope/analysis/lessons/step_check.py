"""Test a learner's node against one step of an exercise, and explain the first failure."""

from collections.abc import Iterator
from typing import NamedTuple

import msgspec

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.lessons.conditions import parse_condition
from ringscope.analysis.lessons.exercise import ExerciseStep, StepTest
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.checking.expectations.facts import is_true
from ringscope.checking.expectations.state import ConditionState
from ringscope.checking.properties import summarize_properties
from ringscope.events import AnyEvent, InvariantViolated, NodeFailed, OperationEnded, TickEnded
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.determinism import complaint_after, first_complaint
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, shipped
from ringscope.simulation.scenario.with_node import parse_with_node
from ringscope.support.phrasing import pluralize


class _Wording(NamedTuple):
    """The words for an outcome, as in "the operation succeeded" and "it should succeed"."""

    did: str
    should: str


_OUTCOMES = {
    "success": _Wording("succeeded", "succeed"),
    "failure": _Wording("was refused", "be refused"),
    "timeout": _Wording("got no answer", "get no answer"),
    "lost": _Wording("was lost because its peer stopped", "be lost"),
}


class StepResult(msgspec.Struct, frozen=True):
    """The result of testing a learner's node against one step of an exercise.

    Attributes:
        reason: Why the step failed or, if it passed, how many runs were checked.
        conf: The scenario of the run that failed, or of the first run if the step passed.
        tick: The number of completed ticks at which that run shows the result.
        key: The key of the operation that got a wrong answer, if any.
        operation: The number of that operation.
        brief: A shorter form of `reason` if it quotes an exception, otherwise "".
    """

    passed: bool
    reason: str
    conf: str
    tick: int
    key: str | None = None
    operation: int | None = None
    brief: str = ""


class _Failure(NamedTuple):
    tick: int
    reason: str
    key: str | None = None
    operation: int | None = None
    brief: str = ""


def check_step(step: ExerciseStep, code: NodeCode) -> StepResult:
    """Run the step's tests with the learner's `code`, and stop at the first failure.

    Raises `ScenarioError` if a test's scenario cannot be used with this code.
    """
    runs = [(test, scenario) for test in step.tests for scenario in _scenarios(test, code)]
    for test, scenario in runs:
        failure = next(_TestRun(test, scenario).failures(), None)
        if complaint := first_complaint(scenario) or complaint_after(scenario):
            failure = _Failure(0, f"{complaint}.")
        if failure:
            tick, reason, key, operation, brief = failure
            end = min(tick + 1, scenario.ticks)
            return StepResult(
                passed=False, reason=reason, conf=scenario.text, tick=end,
                key=key, operation=operation, brief=brief,
            )  # fmt: skip
    _, first = runs[0]
    reason = f"Checked in {pluralize(len(runs), 'run')}."
    return StepResult(passed=True, reason=reason, conf=first.text, tick=first.ticks)


def _scenarios(test: StepTest, code: NodeCode) -> list[Scenario]:
    file = shipped().get(test.scenario)
    text = file.read_text(encoding="utf-8") if file else test.scenario
    scenario = parse_with_node(text, code.name, "the scenario of this step", code)
    return [scenario.with_(seed=seed) for seed in range(1, test.seeds + 1)]


class _TestRun:
    """Runs one test of an exercise with one seed, and checks the results."""

    def __init__(self, test: StepTest, scenario: Scenario) -> None:
        self._test = test
        self._scenario = scenario
        self._state = ConditionState(scenario)
        self._log = DebugLog(store=scenario.crud_test is not None)
        self._expected = {expected: parse_condition(expected.condition) for expected in test.expect}
        self._sent = 0

    def failures(self) -> Iterator[_Failure]:
        """Run the test, and yield each way in which the learner's node fails it.

        The run advances only as far as the caller iterates.
        """
        for tick in RunInputs.of(self._scenario).rerun(checkpoints=False).ticks():
            for event in tick.events:
                self._state.on_event(event)
                self._log.on_event(event)
                yield from self._check_event(event)
        yield from self._check_end(self._scenario.ticks - 1)

    def _check_event(self, event: AnyEvent) -> Iterator[_Failure]:
        match event:
            case NodeFailed():
                yield _Failure(event.tick, event.text, brief=event.brief)
            case InvariantViolated():
                yield _Failure(event.tick, event.text)
            case OperationEnded() if self._test.answers:
                yield from _check_answer(event, self._test.answers[event.transaction - 1])
            case TickEnded():
                self._sent += event.sent
                yield from self._check_expectations(event.tick)

    def _check_expectations(self, tick: int) -> Iterator[_Failure]:
        for expectation, condition in list(self._expected.items()):
            if expectation.first <= tick <= expectation.last:
                holds = is_true(condition, self._state)
                if holds and expectation.once:
                    del self._expected[expectation]
                elif not holds and (tick == expectation.last or not expectation.once):
                    yield _Failure(tick, f"Tick {tick}: {expectation.otherwise}")

    def _check_end(self, last: int) -> Iterator[_Failure]:
        if len(self._state.ended) < len(self._test.answers):
            yield _Failure(last, "The node did not handle every operation. Is a handler missing?")
        yield from self._check_properties(last)
        yield from self._check_message_rate(last)
        yield from self._check_grade(last)

    def _check_properties(self, last: int) -> Iterator[_Failure]:
        verdicts = {
            verdict.name: verdict
            for verdict in summarize_properties(self._state.properties.changes)
        }
        for name in self._test.properties:
            verdict = verdicts.get(name)
            if verdict is None:
                yield _Failure(
                    last,
                    f"The property {name} is not checked for this node. Keep the handlers and "
                    "attributes of the starter file, and do not set `properties`.",
                )
            elif verdict.standing != "holds" and not verdict.unchanged:
                yield _Failure(
                    verdict.violated_at or last,
                    f"The property {name} does not hold. {verdict.text}",
                )

    def _check_message_rate(self, last: int) -> Iterator[_Failure]:
        rate = self._sent / self._scenario.peers / self._scenario.ticks
        limit = self._test.max_messages
        if limit is not None and rate > limit:
            most = f"at most {limit} are allowed"
            yield _Failure(
                last, f"On average, a peer sends {rate:.1f} messages per tick, but {most}."
            )

    def _check_grade(self, last: int) -> Iterator[_Failure]:
        for section in grade_run(self._scenario, self._log.lines):
            for check in section.checks:
                if not check.passed:
                    points = f"{section.total} of {section.max} points in {self._test.scenario}"
                    yield _Failure(check.tick or last, f"{points}. {check.title}: {check.reason}")


def _check_answer(end: OperationEnded, expected: str) -> Iterator[_Failure]:
    has_value = not OPERATIONS[end.kind].writes and end.outcome == "success"
    allowed = expected.split("|")
    if (end.value if has_value else end.outcome) not in allowed:
        did = f"returned {end.value}" if has_value else _OUTCOMES[end.outcome].did
        should = (
            _OUTCOMES[answer].should if answer in _OUTCOMES else f"return {answer}"
            for answer in allowed
        )
        subject = (
            f"Operation {end.transaction}, the {end.kind} of {end.key} through peer "
            f"{end.coordinator}"
        )
        reason = f"{subject}, {did}, but it should {' or '.join(should)}."
        yield _Failure(end.tick, reason, end.key, end.transaction)
