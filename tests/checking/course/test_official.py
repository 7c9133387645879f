"""Which rules apply to a scenario, when a check is decided, and how the grades of runs add up."""

import pytest
from tests.checking.conftest import Lines

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.official import combine, grade_run, grading_note, read_log
from ringscope.checking.course.report import Check
from ringscope.checking.course.rubric import RULES
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, parse_scenario


def lines_before(lines: Lines, tick: int) -> list[LogLine]:
    """Return the log as it is after `tick` ticks."""
    return [line for line in read_log("\n".join(lines)) if line.tick < tick]


def test_the_seven_scenarios_add_up_to_ninety_and_ninety(
    scenarios: dict[str, Scenario], perfect: dict[str, Lines]
) -> None:
    sections = [
        grade_run(scenarios[name], read_log("\n".join(perfect[name])))
        for name in reversed(COURSE_SCENARIOS)
    ]
    report = combine(425, sections)
    assert (report.mp1.total, report.mp1.max) == (90, 90)
    assert (report.mp2.total, report.mp2.max) == (90, 90)
    checks = (*report.mp1.checks, *report.mp2.checks)
    assert tuple(check.id for check in checks) == tuple(RULES)


@pytest.mark.parametrize(
    ("name", "check", "decided"),
    [
        ("singlefailure", "single.join", 100),
        ("singlefailure", "single.accuracy", 699),
        ("create", "create.1", 111),
        ("delete", "delete.1", 161),
        ("delete", "delete.2", 161),
        ("read", "read.1", 175),
        ("read", "read.2", 225),
        ("read", "read.3.1", 275),
        ("read", "read.3.2", 285),
        ("read", "read.4", 296),
        ("update", "update.5", 296),
    ],
)
def test_check_is_pending_until_its_deciding_tick_is_over(
    name: str, check: str, decided: int, scenarios: dict[str, Scenario], perfect: dict[str, Lines]
) -> None:
    def check_at(tick: int) -> Check:
        sections = grade_run(scenarios[name], lines_before(perfect[name], tick), tick)
        [found] = [c for section in sections for c in section.checks if c.id == check]
        return found

    for tick in (1, decided):
        waiting = check_at(tick)
        assert (waiting.passed, waiting.points, waiting.tick) == (None, 0, decided)
        assert waiting.reason == f"Not decided before tick {decided}."
    assert check_at(decided + 1).passed is True
    assert check_at(decided + 1).points > 0


@pytest.mark.parametrize(("tick", "passed"), [(316, None), (317, True)])
def test_last_check_waits_for_the_timeout_of_its_scenario(tick, passed, scenarios, perfect):
    patient = scenarios["read"].with_(operation_timeout=30)  # The last reads start at tick 285.
    _, mp2 = grade_run(patient, lines_before(perfect["read"], tick), tick)
    assert mp2.checks[-1].passed is passed


def test_completeness_is_decided_by_the_last_required_removal(
    scenarios: dict[str, Scenario], perfect: dict[str, Lines]
) -> None:
    removed = max(
        line.tick for line in lines_before(perfect["multifailure"], 700) if "rem" in line.text
    )
    for tick, verdict in (removed, None), (removed + 1, True):
        mp1, _ = grade_run(
            scenarios["multifailure"], lines_before(perfect["multifailure"], tick), tick
        )
        assert mp1.checks[1].passed is verdict


def test_at_the_end_of_the_run_no_check_is_pending(scenarios: dict[str, Scenario]) -> None:
    mp1, _ = grade_run(scenarios["singlefailure"], [], 700)
    assert [check.passed for check in mp1.checks] == [False, False, False]
    mp1, _ = grade_run(scenarios["singlefailure"], [], 699)
    assert [check.passed for check in mp1.checks] == [False, None, None]


def test_the_note_explains_how_the_rules_apply(scenarios: dict[str, Scenario]) -> None:
    assert "grades only the membership part" in grading_note(scenarios["singlefailure"])
    assert grading_note(scenarios["read"]) == ""
    assert "do not cover" in grading_note(parse_scenario("MAX_NNB: 10", "own"))
    large = parse_scenario("MAX_NNB: 20\nCRUD_TEST: READ", "own")
    assert "made for 10 peers" in grading_note(large)
    assert grade_run(parse_scenario("MAX_NNB: 10", "own"), [])[0].checks == ()


def test_each_log_line_has_a_number_and_a_tick() -> None:
    lines = read_log("131\n\n [0] APP\n 1.0.0.0:0 [7] two\nlines [x]\n 2.0.0.0:0 [9] end\n")
    assert [(line.number, line.tick) for line in lines] == [
        (1, 0), (2, 0), (3, 0), (4, 7), (5, 7), (6, 9),
    ]  # fmt: skip
    assert lines[3].text == " 1.0.0.0:0 [7] two"
    assert read_log("") == []


@pytest.mark.parametrize(
    ("test", "due"),
    [("CRUD_TEST: CREATE", 111), ("CRUD_TEST: READ", 175), ("SINGLE_FAILURE: 1", 100)],
)
def test_checks_are_decided_later_in_a_group_that_starts_slowly(test: str, due: int) -> None:
    scenario = parse_scenario(f"MAX_NNB: 200\nSTARTS_PER_TICK: 1\n{test}", "large")
    mp1, mp2 = grade_run(scenario, [], 1)
    assert [*mp1.checks, *mp2.checks][0].tick == due + scenario.schedule_delay > due


def test_a_single_test_with_ten_peers_needs_no_note() -> None:
    texts = (f"MAX_NNB: {peers}\nSINGLE_FAILURE: 1" for peers in (9, 10))
    assert [bool(grading_note(parse_scenario(text, "own"))) for text in texts] == [True, False]


def test_a_check_whose_operations_are_overdue_waits_for_the_end_of_the_run(
    scenarios: dict[str, Scenario],
) -> None:
    assert [grade_run(scenarios["create"], [], tick)[1].checks[0].tick for tick in (111, 112)] == [
        111,
        699,
    ]
