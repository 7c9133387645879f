"""Complete a custom test, so that its scenario alone says what is required.

A `[[test]]` table may state requirements in fields, such as `succeed = [20]`. They become
expectations, such as `AT 20 CREATE a b EXPECT success`, so that every test has the same judge.
"""

from collections.abc import Collection, Mapping

from msgspec.structs import replace

from ringscope.actions.operations import ClientOperation
from ringscope.checking.course.official import Assignment, course_test
from ringscope.checking.properties import NODE_LIVENESS, PROPERTIES, judge_run
from ringscope.grading.submissions.programs.course_framework import find_framework_text
from ringscope.grading.submissions.programs.expectation_results import check_expectations
from ringscope.grading.submissions.programs.own_tests import OwnTest
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.conf_syntax import normalize_text, with_final_newline, with_value
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.values import UnreadableError, read_choice
from ringscope.support.phrasing import join_words

#: The properties that are required if a test has neither expectations nor the field `properties`.
_DEFAULT_PROPERTIES: Mapping[Assignment, tuple[str, ...]] = {
    "mp1": ("completeness", "accuracy", "agreement"),
    "mp2": ("consistency",),
}
#: The properties that the fields `tolerates` and `recovers_within` affect.
_OF_RECOVERY = "progress", "convergence", "durability"
#: If a test does not list the operations that must succeed, we require those that succeed on the
#: built-in store with all of these seeds.
_SEEDS = range(1, 6)


def complete_test(test: OwnTest, scenario: Scenario) -> OwnTest:
    """Return `test` with its assignment, and with the text that the submissions run.

    Raises `IntakeError` if the fields of `test` do not fit its `scenario`.
    """
    if scenario.expectations:
        return _complete_with_expectations(test, scenario)
    kind: Assignment = "mp2" if scenario.single_failure is None else "mp1"
    kind = test.assignment or kind
    if course_test(scenario) is None:
        return _with_fields_as_expectations(replace(test, assignment=kind), scenario)
    if test.properties or test.succeed or test.tolerates or test.recovers_within:
        raise IntakeError(
            f"{test.conf}: a scenario with SINGLE_FAILURE or CRUD_TEST is graded by a rubric, so "
            "its test cannot have the fields `properties`, `succeed`, `tolerates` or "
            "`recovers_within`; remove these fields, or remove that setting from the scenario"
        )
    text = None if test.nodes else find_framework_text(scenario)
    return replace(test, assignment=kind, text=text or scenario.text)


def _complete_with_expectations(test: OwnTest, scenario: Scenario) -> OwnTest:
    if test.properties is not None or test.succeed is not None:
        raise IntakeError(
            f"{test.conf}: the scenario has expectations, so its test cannot have the fields "
            "`properties` or `succeed`; write them in the scenario, as in EXPECT property "
            "consistency holds"
        )
    words = " ".join(expectation.text for expectation in scenario.expectations).split()
    _check_recovery(test, words)
    kind = test.assignment
    # A test without operations is about membership, which a store needs too. So it counts for both.
    if kind is None and (scenario.crud_test or _list_operation_ticks(scenario)):
        kind = "mp2"
    return replace(test, assignment=kind, text=scenario.text)


def _with_fields_as_expectations(test: OwnTest, scenario: Scenario) -> OwnTest:
    properties = _read_properties(test)
    _check_recovery(test, properties)
    ticks = _find_required_ticks(test, scenario)
    _check_is_testable(test, properties, scenario, "the built-in store")
    fits_example = scenario.code is None and scenario.peers >= scenario.replicas
    if "consistency" in properties and fits_example:
        # The built-in store repeats its requests, so it answers more often than a student's must.
        example = scenario.with_(node="store")
        _check_is_testable(test, ["consistency"], example, "Ringscope's example store.py")
    text = _with_successes(scenario, ticks)
    text += "".join(f"EXPECT property {name} holds\n" for name in (*properties, "code"))
    text = with_value(text, "SEED", str(_SEEDS[0]))
    _parse(text, test)
    return replace(test, text=text, properties=None, succeed=None)


def _read_properties(test: OwnTest) -> list[str]:
    assert test.assignment is not None
    known = dict.fromkeys(prop.name for prop in (*PROPERTIES, *NODE_LIVENESS))
    named = _DEFAULT_PROPERTIES[test.assignment] if test.properties is None else test.properties
    try:
        return [read_choice(name, known) for name in named]
    except UnreadableError as error:
        raise IntakeError(f"{test.conf}: each item in the field `properties` {error}") from None


def _check_recovery(test: OwnTest, required: Collection[str]) -> None:
    """Raise `IntakeError` if a field about recovery affects none of the `required` properties."""
    has_recovery = test.tolerates or test.recovers_within
    if has_recovery and set(required).isdisjoint(_OF_RECOVERY):
        field = "recovers_within" if test.recovers_within else "tolerates"
        raise IntakeError(
            f"{test.conf}: the field `{field}` applies only to the properties "
            f"{join_words(_OF_RECOVERY)}; require one of them, or remove the field. For another "
            "deadline, write a line such as AT 121 EXPECT key tea has 3 copies WITHIN 40"
        )


def _check_is_testable(
    test: OwnTest, properties: Collection[str], scenario: Scenario, code: str
) -> None:
    """Raise `IntakeError` if `scenario` leaves a required property of correct `code` unchecked.

    Students lose the points for such a property. A store that answers when it must not would get
    them, because only its answer can be checked.
    """
    for seed in _SEEDS:
        for summary in judge_run(scenario, seed):
            if summary.name in properties and summary.is_unchecked:
                raise IntakeError(
                    f"{test.conf}: this test requires {summary.name}, but its scenario does not "
                    f"check that property of {code}. {summary.text} Correct code could get 0 "
                    "points. State the right answers in the scenario, as in AT 121 READ tea EXPECT "
                    "no success, or change the field `properties`"
                )


def _find_required_ticks(test: OwnTest, scenario: Scenario) -> set[int]:
    """Return the ticks at which the operations begin that must succeed."""
    ticks = _list_operation_ticks(scenario)
    if test.succeed == "all":
        return ticks
    if test.succeed is not None:
        if unused := set(test.succeed) - ticks:
            raise IntakeError(
                f"{test.conf}: the field `succeed` lists tick {min(unused)}, but no operation "
                "begins at that tick"
            )
        return set(test.succeed)
    if test.assignment == "mp1":
        return set()
    if ticks:
        ticks -= _find_unsuccessful_ticks(_parse(_with_successes(scenario, ticks), test))
    if not ticks and test.properties is None:
        raise IntakeError(
            f"{test.conf}: this test does not require any operation to succeed, so a node that "
            "does nothing would pass; add expectations or operations, list the properties to "
            'check, or write assignment = "mp1"'
        )
    return ticks


def _find_unsuccessful_ticks(scenario: Scenario) -> set[int]:
    """Return the ticks of the expectations of `scenario` that fail with one of `_SEEDS`."""
    failed_lines: set[int] = set()
    for seed in _SEEDS:
        results = check_expectations(scenario, seed).expectations
        failed_lines.update(result.line for result in results if not result.passed)
    actions = zip(scenario.timeline, scenario.lines, strict=True)
    return {action.tick for action, line in actions if line in failed_lines}


def _list_operation_ticks(scenario: Scenario) -> set[int]:
    return {action.tick for action in scenario.timeline if isinstance(action, ClientOperation)}


def _with_successes(scenario: Scenario, ticks: Collection[int]) -> str:
    """Return the text of `scenario`, in which each operation in `ticks` is expected to succeed."""
    scenario = scenario.without_expectations()  # A series becomes one line for each operation.
    lines = normalize_text(scenario.text).split("\n")
    for action, line in zip(scenario.timeline, scenario.lines, strict=True):
        if isinstance(action, ClientOperation) and action.tick in ticks:
            lines[line - 1] = f"AT {action.tick} {action.text} EXPECT success"
    return with_final_newline("\n".join(lines))


def _parse(text: str, test: OwnTest) -> Scenario:
    try:
        return parse_scenario(text, test.name)
    except ScenarioError as error:
        raise IntakeError(f"{test.conf}: {error.reason}") from None
