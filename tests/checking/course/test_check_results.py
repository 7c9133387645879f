"""How a check gets its points, evidence and explanation, and what a report derives from them."""

import pytest

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.report import (
    Cause,
    Check,
    LogEvidence,
    LostPoints,
    Report,
    RunFacts,
    Score,
    Section,
    check_details,
)
from ringscope.checking.course.rubric import RULES, official_result, ticks_of
from ringscope.checking.course.subject import Subject

LINES = [LogLine(number, 100 + number, f" line {number}") for number in range(21)]


@pytest.mark.parametrize(
    ("earned", "points", "passed"),
    [(True, 10, True), (False, 0, False), (1, 1, False), (9, 9, False), (12, 10, True)],
)
def test_check_passes_only_with_its_maximum(earned, points, passed):
    result = official_result("multi.accuracy", earned, ("25 lines", "3"), decided=130)
    check = result.with_explanation
    assert (check.points, check.max, check.passed, check.tick) == (points, 10, passed, 130)
    lost = LostPoints(RULES["multi.accuracy"].text, "25 lines", "3")
    assert check.explanation == (None if passed else lost)
    scaled = result.worth(15).check
    assert (scaled.points, scaled.max) == (points * 3 // 2, 15)


def test_check_keeps_twenty_lines_and_refers_to_the_tick_of_the_last():
    result = official_result("delete.2", False, "Nothing.", LINES, decided=130)
    assert result.check.evidence == tuple(LogEvidence(*line) for line in LINES[:20])
    assert (result.check.tick, result.decided_at) == (119, 130)
    assert (result.expected, result.seen) == (RULES["delete.2"].wants, "Nothing.")
    assert official_result("read.1", False, "No.", decided=None).expected == RULES["read.1"].text


def test_ticks_of_lines_are_one_tick_or_a_range():
    texts = [ticks_of(lines) for lines in ([], LINES[:1] * 2, LINES[::-1])]
    assert texts == ["", " at tick 100", " at ticks 100 to 120"]


@pytest.mark.parametrize(
    ("explanation", "labels"),
    [
        (None, ["Lost.", "dbg.log, line 3"]),
        (LostPoints("", "", "", causes=["a"]),
         ["Lost.", "Rule", "Where to look", "dbg.log, line 3"]),
        (LostPoints("", "", "", causes=["a", "b"], specific=True, more=2),
         ["Lost.", "Rule", "Why", "Why", "dbg.log, line 3", "and 2 more lines"]),
    ],
)  # fmt: skip
def test_details_of_a_check_tell_a_proven_cause_from_a_hint(explanation, labels):
    check = Check("a", "A", 0, 3, False, "Lost.", [LogEvidence(3, 5, "x")], 5, explanation)
    assert [line.partition(":")[0] for line in check_details(check)] == labels


def test_heading_of_a_cause_prefers_the_line_to_the_function():
    places = {}, {"function": "f"}, {"function": "f", "place": "a.cpp:3"}
    headings = [Cause("Bug", "", **place).heading for place in places]
    assert headings == ["Bug", "Bug (in f)", "Bug (a.cpp:3)"]


def test_cause_is_uncertain_only_with_several_reasons():
    bare, certain, uncertain = (
        Cause("", "Seen.", list(reasons)).text for reasons in ("", "x", "xyz")
    )
    assert (bare, certain) == ("Seen.", "Seen. Cause: x.")
    assert "uncertain" in uncertain
    assert uncertain.endswith("x; y; or z.")


def facts(is_course_test=True, **fields):
    return RunFacts("id", "read", Subject("built-in", "SOUND", None, ""), is_course_test, **fields)


def test_expectations_say_what_is_right_unless_the_user_asks_for_every_guarantee():
    runs = facts(), facts(score=Score(1, 1)), facts(score=Score(1, 1), requires_all=True)
    assert [run.is_stated_test for run in runs] == [False, True, False]
    assert facts().ending == type(facts().ending)("")


GRADED = Section.of([Check("a", "A", 3, 3, True, "")])
EMPTY = Section.of([])


@pytest.mark.parametrize(
    ("mp1", "mp2", "runs", "expected"),
    [
        (EMPTY, EMPTY, [], False),
        (GRADED, EMPTY, [], True),
        (EMPTY, GRADED, [facts(), facts(False, has_points=False)], True),
        (EMPTY, GRADED, [facts(), facts(False)], False),
        (EMPTY, GRADED, [facts(requires_all=True)], False),
    ],
)
def test_course_grade_has_points_and_all_are_from_unchanged_tests(mp1, mp2, runs, expected):
    assert Report(1, mp1, mp2, facts=runs).is_course_grade == expected
