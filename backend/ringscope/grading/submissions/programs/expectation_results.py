"""Carry the results of a test's expectations out of the sandbox, and turn them into points.

The sandbox grades the run like `ringscope grade`, and writes `ExpectationResults`. The student's
code runs there too. So the grader takes the lines of the test from its own copy of the scenario,
and an expectation without a result has failed. The expectations give the points, but the test
passes only if the run's result is a pass.
"""

from collections.abc import Sequence

import msgspec

from ringscope.checking.course.report import Check, LostPoints
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.text import WORDS, describe_result
from ringscope.checking.result.verdict import GradingVerdict, verdict_of
from ringscope.grading.advice import defects
from ringscope.grading.submissions.programs.own_tests import OwnTest
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.expectations import Expectation
from ringscope.support.phrasing import blank_unprintable, clip, pluralize

#: How many failed expectations of one test are described, and the longest text from the sandbox.
_MAX_DESCRIBED = 5
_MAX_CHARACTERS = 500


class ExpectationResult(msgspec.Struct, frozen=True):
    """The check of the expectation in `line`. `passed` is None if it could not be evaluated."""

    line: int
    passed: bool | None
    expected: str
    seen: str
    tick: int | None = None


class ExpectationResults(msgspec.Struct, frozen=True):
    """The results of one run.

    Attributes:
        outcome: The run's result. A crash or a bug fails a run in which all expectations hold.
        cause: The cause of that result, in the words of `ringscope grade`.
        error: A description of the first crash or exception, or "".
    """

    expectations: Sequence[ExpectationResult]
    outcome: GradingVerdict
    cause: str = ""
    error: str = ""


def check_expectations(scenario: Scenario, seed: int) -> ExpectationResults:
    """Run `scenario` with `seed`. This executes the code of its node."""
    results = []
    error = ""
    report = grade_seed([scenario], seed)
    for check in report.properties:
        if facts := check.expectation:
            passed = check.passed if check.applies else None
            results.append(
                ExpectationResult(facts.line, passed, facts.expected, facts.seen, check.tick)
            )
        elif check.kind == "code" and not check.passed:
            error = check.reason
    cause = describe_result([report]).detail
    return ExpectationResults(results, verdict_of([report]), cause, error)


def grade_expectations(test: OwnTest, scenario: Scenario, results: ExpectationResults) -> Check:
    """Return the single check of `test`. It has all points if all expectations hold, or else 0."""
    by_line = {result.line: result for result in results.expectations}
    failed = []
    for expectation in scenario.expectations:
        missing = ExpectationResult(expectation.line, None, "a result", "The run has none.")
        result = by_line.get(expectation.line, missing)
        if not result.passed:
            failed.append((expectation, result))
    if not failed:
        has_passed = results.outcome == "passed"
        reason = "All expectations hold."
        if not has_passed:
            outcome = WORDS[results.outcome]
            reason = f"{outcome}, although all expectations hold. {_clean(results.cause)}"
        return Check(test.check_id, test.title, test.points, test.points, has_passed, reason)

    sentences = [_describe(*pair) for pair in failed[:_MAX_DESCRIBED]]
    if more := len(failed) - len(sentences):
        sentences.append(f"The run also misses {pluralize(more, 'other expectation')}.")
    reason = " ".join(sentences)
    expectation, first = failed[0]
    # Causes with the same id are listed as one, but two tests may fail for different reasons.
    defect = defects.UNMET_EXPECTATION
    causes = [defect._replace(id=f"{defect.id}.{test.name}").cause(reason, tick=first.tick)]
    error = _clean(results.error)
    if error:
        causes = [defects.CRASHES.cause(error, kind="crash")]
    seen = _clean(first.seen)
    if first.tick is not None:
        seen = f"At tick {first.tick}: {seen}"
    why = LostPoints(
        f"This test gives full points or 0. Its line {expectation.line} is: {expectation.text}",
        _clean(first.expected),
        seen,
        causes=[*filter(None, [error]), *sentences[1:]],
        specific=True,
        defects=causes,
    )
    reason = f"{reason} {error}".strip()
    return Check(test.check_id, test.title, 0, test.points, False, reason, (), first.tick, why)


def _describe(expectation: Expectation, result: ExpectationResult) -> str:
    return (
        f"Line {expectation.line}, `{expectation.text}`. Expected: {_clean(result.expected)}. "
        f"{_describe_seen(result)}"
    )


def _describe_seen(result: ExpectationResult) -> str:
    when = "" if result.tick is None else f" at tick {result.tick}"
    return f"Seen{when}: {_clean(result.seen)}"


def _clean(text: str) -> str:
    return blank_unprintable(clip(text, _MAX_CHARACTERS))
