"""For any log: grading raises nothing, lost points are explained, and fewer lines earn no more."""

from collections.abc import Callable

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.official import read_log
from ringscope.checking.course.report import MAX_EVIDENCE
from ringscope.grading.advice.explain import explain_section
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.records import (
    FailedRecord,
    JoinedRecord,
    RemovedRecord,
    ResultRecord,
    TimeRecord,
    parse_line,
)
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario

from .conftest import Lines

MOVES = ("drop", "double", "swap", "cut", "garble", "peer", "tick", "word", "stop")
Move = tuple[str, int, int]
WORDS = [("success", "fail"), ("fail", "success"), ("server", "coordinator"), ("joined", "removed")]
WORDS += [("removed", "joined"), ("value", "valve"), ("Node", "node  "), ("coordinator", "server")]


def mutated(lines: Lines, moves: list[Move]) -> Lines:
    """Return the lines after a few random changes."""
    lines = list(lines)
    for move, where, what in moves:
        if not lines:
            break
        i, j = where % len(lines), what % len(lines)
        line = lines[i]
        match move:
            case "drop":
                del lines[i : i + 1 + what % 7]
            case "double":
                lines.insert(j, line)
            case "swap":
                lines[i], lines[j] = lines[j], line
            case "cut":
                lines[i] = line[: what % (len(line) + 1)]
            case "garble":
                lines[i] = line[: what % (len(line) + 1)] + "\udc9d\x00:=[" + line[:3]
            case "peer":
                lines[i] = line.replace(f"{what % 10 + 1}.0.0.0:0", f"{where % 12}.0.0.0:0")
            case "tick":
                lines[i] = line.replace("[", f"[{what % 5}")
            case "word":
                lines[i] = line.replace(*WORDS[what % len(WORDS)])
            case "stop":
                del lines[max(3, i) :]
    return lines


moves = st.lists(
    st.tuples(st.sampled_from(MOVES), st.integers(0, 10**6), st.integers(0, 10**6)), max_size=12
)


@pytest.mark.slow
@settings(max_examples=40)
@given(name=st.sampled_from(COURSE_SCENARIOS), moves=moves)
@example(name="create", moves=[("garble", 30, 9)])  # A NUL byte hides the creates from grep.
def test_every_lost_point_is_explained(
    name: str, moves: list[Move], scenarios: dict[str, Scenario], perfect: dict[str, Lines]
) -> None:
    lines = read_log("\n".join(mutated(perfect[name], moves)))
    log = CourseLog(name, lines)
    strict, official = grade_strict(log), grade_official(log, scenarios[name])
    for section in strict, official:
        explained = explain_section(section, log)
        assert [(c.id, c.points, c.passed) for c in explained.checks] == [
            (c.id, c.points, c.passed) for c in section.checks
        ]
        for unexplained, check in zip(section.checks, explained.checks, strict=True):
            assert 0 <= check.points <= check.max
            if check.id == "create.1" and check.points and not unexplained.evidence:
                # The course's rule gives its points to a log without creates, which is no pass.
                assert (check.passed, "no create operations" in check.reason) == (False, True)
                continue
            assert check.passed == (check.points == check.max)
            assert len(check.evidence) <= MAX_EVIDENCE
            if check.passed:
                assert check.explanation is None
                continue
            assert check.explanation is not None
            explanation = check.explanation
            assert all(
                [explanation.rule, explanation.expected, explanation.seen, explanation.causes]
            )
            assert all(cause.endswith((".", "?")) for cause in explanation.causes)
            texts = {line.number: line.text for line in lines}
            assert all(texts[line.line] == line.text for line in check.evidence)


def required(part: str) -> Callable[[LogLine], bool]:
    """Return the test for lines that earn points in a check; removals cost points in `accuracy`."""
    always = (ResultRecord, FailedRecord, JoinedRecord, TimeRecord)
    kinds = always if part == "accuracy" else (*always, RemovedRecord)
    return lambda line: isinstance(parse_line(line), kinds)


@pytest.mark.slow
@settings(max_examples=15)
@given(data=st.data(), name=st.sampled_from(COURSE_SCENARIOS))
def test_removing_needed_lines_never_earns_points(
    data: st.DataObject, name: str, perfect: dict[str, Lines]
) -> None:
    lines = read_log("\n".join(perfect[name]))
    parts = {check.id: check.points for check in grade_strict(CourseLog(name, lines)).checks}
    check_id = data.draw(st.sampled_from(sorted(parts)))
    wanted = [line for line in lines if required(check_id.split(".", 2)[2])(line)]
    wanted = [line for line in wanted if line.tick > 100] or wanted
    gone = data.draw(st.lists(st.sampled_from(wanted), max_size=8, unique=True))
    points = parts[check_id]
    for line in gone:
        lines.remove(line)
        left = {check.id: check.points for check in grade_strict(CourseLog(name, lines)).checks}
        assert left[check_id] <= points
        points = left[check_id]
