"""In which tick an expectation gets its result, on made-up events."""

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import events_of, operation, stored, timeout, written

from ringscope.checking.course.report import ExpectationFacts
from ringscope.checking.expectations.tracker import ExpectationTracker
from ringscope.events import ActionRejected, NodeFailed, TickEnded
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario

TICKS = 40


def tracked(lines, *parts):
    scenario = parse_scenario(f"MAX_NNB: 5\nTICKS: {TICKS}\nPOINTS: 7\n{lines}", "mine")
    tracker = ExpectationTracker(RunInputs.of(scenario))
    for event in events_of(*parts, [TickEnded(tick, 0, 0, 0) for tick in range(TICKS)]):
        tracker.on_event(event)
    return tracker


def checks_of(lines, *parts):
    return tracked(lines, *parts).section(TICKS, "run").checks


def results(lines, *parts):
    return [(check.passed, check.tick) for check in checks_of(lines, *parts)]


@pytest.mark.parametrize(
    ("line", "result", "expected"),
    [
        ("AT 19 EXPECT members 4", (False, 19), "members 4, at tick 19"),
        ("AT 20 EXPECT members 4", (True, 20), "members 4, at tick 20"),
        ("EXPECT members 5", (False, 39), "members 5, at the end of the run"),
        ("AT 10 EXPECT members 4 WITHIN 9", (False, 19), "members 4, by tick 19"),
        ("AT 10 EXPECT members 4 WITHIN 15", (True, 20), "members 4, by tick 25"),
        ("AT 10 EXPECT members 5 UNTIL 20", (True, 19), "members 5, in ticks 10 to 19"),
        ("AT 10 EXPECT members 5 UNTIL 30", (False, 20), "members 5, in ticks 10 to 29"),
    ],
)
def test_a_condition_is_decided_as_early_as_its_timing_allows(line, result, expected):
    [check] = checks_of(line, "AT 20 FAIL 5")
    assert ((check.passed, check.tick), check.expectation.expected) == (result, expected)


@pytest.mark.parametrize(
    ("condition", "parts", "passed"),
    [
        ("key tea has at most 3 copies", [written(10)], True),
        ("key tea has at most 3 copies", [], None),
        ("key tea has 3 copies", [written(10), stored(10, "green")], None),
        ("key tea has 3 copies", [written(10)], False),
    ],
)
def test_a_tick_without_evidence_spoils_a_range_unless_the_condition_was_true_in_it(
    condition, parts, passed
):
    [check] = checks_of(f"AT 5 EXPECT {condition} UNTIL 30\nAT 10 CREATE tea green", *parts)
    assert check.passed is passed


def crash(tick, **fields):
    return [NodeFailed(tick, 2, "node.py", 4, "tick", "", "error", **fields)]


@pytest.mark.parametrize(
    ("crashes", "passed"),
    [
        ([crash(21)], [True, False]),
        ([crash(20)], [None, False]),
        ([crash(20, limit="time")], [None, None]),
        ([crash(19), crash(20, limit="time")], [None, False]),
    ],
)
def test_nothing_passes_after_a_crash_and_nothing_fails_after_a_stop(crashes, passed):
    checks = checks_of("AT 20 EXPECT tick 1\nAT 20 EXPECT tick 30", *crashes)
    assert [check.passed for check in checks] == passed


def test_the_points_are_given_once_all_expectations_hold():
    tracker = tracked("AT 10 EXPECT members 5\nAT 20 EXPECT members 5")
    sections = [tracker.section(ticks, "run") for ticks in (20, 21)]
    assert [(section.total, section.max) for section in sections] == [(0, 7), (7, 7)]
    assert sections[0].checks[1].expectation == ExpectationFacts(5, "members 5, at tick 20")


def test_a_check_has_its_line_its_ticks_and_what_was_seen():
    [check] = checks_of("AT 10 READ tea EXPECT failure or value red", operation(10, "read", "blue"))
    assert (check.id, check.owner, check.starts_at, check.result_at) == (
        "mine.line-4",
        "run",
        10,
        12,
    )
    seen = "The read of “tea” returned “blue”."
    assert check.expectation == ExpectationFacts(4, "failure or value red", seen, 10, "tea")
    assert check.reason == f"Expected: failure or value red. Seen at tick 12: {seen}"


def unclear(tick):
    start, end = timeout(tick)
    return [start, replace(end, logged="unclear")]


@pytest.mark.parametrize(
    ("answers", "events", "result"),
    [
        ("failure or success", operation(10, "read"), (True, 12)),
        ("failure or timeout", operation(10, "read"), (False, 12)),
        ("success or failure", unclear(10), (None, 20)),
        ("failure or no success", unclear(10), (True, 20)),
        ("success", operation(10, "read", took=29), (True, 39)),
        ("no success", operation(10, "read")[:1], (None, 39)),
        ("no success", [ActionRejected(10, parse_line("AT 10 READ tea"), "")], (None, 10)),
    ],
)
def test_one_right_answer_is_enough_and_one_that_may_be_right_is_no_failure(
    answers, events, result
):
    assert results(f"AT 10 READ tea EXPECT {answers}", events) == [result]


REFUSED = {"outcome": "failure"}


@pytest.mark.parametrize(
    ("first", "second", "result", "ending"),
    [
        (
            operation(5, "read", **REFUSED),
            operation(20, "read", **REFUSED),
            (True, 22),
            "All 2 operations ended as expected.",
        ),
        (operation(5, "read"), operation(20, "read"), (False, 7), "sent at tick 5."),
        (unclear(5), operation(20, "read"), (False, 22), "sent at tick 20."),
        (unclear(5), operation(20, "read", **REFUSED), (None, 22), "sent at tick 5."),
        (operation(5, "read", **REFUSED), unclear(20), (None, 30), "sent at tick 20."),
    ],
)
def test_a_repeated_operation_has_the_worst_of_its_results(first, second, result, ending):
    [check] = checks_of("AT 5 READ tea EVERY 15 UNTIL 21 EXPECT failure", first, second)
    assert (check.passed, check.tick) == result
    assert check.expectation.seen.endswith(ending)


def test_an_answer_belongs_to_its_place_among_the_operations_of_its_tick():
    lines = "AT 10 FAIL 5\nAT 10 READ jam\nAT 10 READ tea EXPECT value green"
    rejected = [ActionRejected(10, parse_line("AT 10 FAIL 5"), "")]
    jam = [replace(event, transaction=9) for event in operation(10, "read", "red", key="jam")]
    parts = operation(3, "read"), rejected, jam, operation(10, "read", "green")
    assert results(lines, *parts) == [(True, 12)]


def test_the_operations_of_a_course_test_come_first_in_their_tick():
    text = "MAX_NNB: 5\nTICKS: 110\nCRUD_TEST: CREATE\nKEYS: 2\nAT 100 READ tea EXPECT failure"
    run = RunInputs.of(parse_scenario(text, "mine"))
    run.run([tracker := ExpectationTracker(run)], trace=False)
    [check] = tracker.section(110, "run").checks
    assert (check.passed, check.expectation.transaction) == (True, 3)
