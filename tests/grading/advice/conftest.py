"""Explains the lost checks of logs, and edits logs so that checks are lost."""

from collections.abc import Callable

import pytest
from tests.checking.conftest import RESULT_TICKS

from ringscope.checking.course.official import read_log
from ringscope.checking.course.report import Check
from ringscope.grading.advice.detectors.registry import STAGES
from ringscope.grading.advice.explain import explain_section
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.official_grade import grade_official
from ringscope.simulation.scenario import Scenario

Lines = list[str]
#: Returns the lost checks of a log with their causes, by id.
Explain = Callable[[str, Lines], dict[str, Check]]


@pytest.fixture(scope="session")
def explain(scenarios: dict[str, Scenario]) -> Explain:
    def explain(name: str, text: Lines) -> dict[str, Check]:
        log = CourseLog(name, read_log("\n".join(text)))
        sections = (grade_official(log, scenarios[name]), grade_strict(log))
        checks = [c for section in sections for c in explain_section(section, log).checks]
        return {check.id: check for check in checks if not check.passed}

    return explain


def found_in_any_check(log: CourseLog, scenario: Scenario, live: LiveRun | None = None) -> set[str]:
    """Return the ids of the detectors that speak if they are asked about checks that are won."""
    checks = [*grade_official(log, scenario).checks, *(() if live else grade_strict(log).checks)]
    asked = [LostCheck.of(log, check) for check in checks]
    return {
        found.detector for lost in asked for stage in STAGES for found in stage.causes(lost, live)
    }


def causes(check: Check) -> str:
    """Return all causes of a lost check in one text."""
    assert check.explanation is not None
    assert check.explanation.specific
    return "\n".join(check.explanation.causes)


# --- editing logs ---------------------------------------------------------------------------------

#: Tests with six steps.
STEP_TESTS = ["read", "update"]


def without(lines: Lines, *words: str) -> Lines:
    return [line for line in lines if not all(word in line for word in words)]


def changed(lines: Lines, old: str, new: str, *words: str) -> Lines:
    return [line.replace(old, new) if all(w in line for w in words) else line for line in lines]


def failed(lines: Lines) -> list[int]:
    return [int(line.split(".")[0]) for line in lines if "Node failed" in line]


def survivors(lines: Lines) -> list[int]:
    return [peer for peer in range(1, 11) if peer not in failed(lines)]


def member_line(peer: int, tick: int, other: int, what: str) -> str:
    return f" {peer}.0.0.0:0 [{tick}] Node {other}.0.0.0:0 {what} at time {tick}"


def key_of(name: str, lines: Lines) -> str:
    return next(line for line in lines if f"{name.upper()} OPERATION" in line).split()[5]


def peers_logging(lines: Lines, tick: int, words: str) -> list[int]:
    return [int(x.split(".")[0]) for x in lines if f"[{tick}]" in x and words in x]


def copy_line(peer: int, key: str, value: str) -> str:
    message = "[200] server: create success at time 200, transID=9"
    return f" {peer}.0.0.0:0 {message}, key={key}, value={value}"


def outsiders(name: str, lines: Lines) -> list[int]:
    """Return peers that never fail and do not answer steps 1 and 3.2."""
    gone = {int(line.split(".")[0]) for line in lines if "Node failed" in line}
    first, later = (
        peers_logging(lines, tick + RESULT_TICKS[name] - 1, "server") for tick in (150, 275)
    )
    taken = gone | {*first, *later}
    return [peer for peer in range(1, 11) if peer not in taken]
