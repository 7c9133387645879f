"""The course's scenarios from end to end, and the scores stated in the comments of the others.

Each golden log is a complete run of one of the course's scenarios, with few keys to keep the diff
readable.  A difference means that something visible to users has changed.  After an intended change
rewrite the logs with `RINGSCOPE_REWRITE=1 pytest tests/test_course.py`, read the diff, and commit
it only if you understand every line.
"""

import os
import re
from pathlib import Path

import pytest

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import combine, grade_run
from ringscope.events import ActionRejected, AnyEvent
from ringscope.simulation.scenario import (
    COURSE_SCENARIOS,
    Scenario,
    load_scenario,
    parse_scenario,
    shipped,
)
from shortcuts import run

GOLDEN = Path(__file__).parent / "golden"
OTHERS = [name for name in shipped() if name not in COURSE_SCENARIOS]
SEED = 425


def log_of(scenario: Scenario, seed: int) -> DebugLog:
    log = DebugLog(store=scenario.crud_test is not None)
    run(scenario, seed, [log], trace=False)
    return log


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
@pytest.mark.parametrize("rules", [6, 7])
def test_a_log_equals_its_golden_log(name: str, rules: int) -> None:
    scenario = parse_scenario(shipped()[name].read_text() + "\nKEYS: 12\n", name, rules=rules)
    text = log_of(scenario, SEED).text()
    path = GOLDEN / f"{name}.log"
    if os.environ.get("RINGSCOPE_REWRITE"):
        path.write_text(text, newline="\n")
    assert text.split("\n") == path.read_text().split("\n")


@pytest.mark.slow
def test_the_scenarios_of_the_course_get_full_marks_with_the_greatest_seed() -> None:
    seed = 2**63 - 1
    scenarios = [load_scenario(shipped()[name]) for name in COURSE_SCENARIOS]
    report = combine(seed, [grade_run(s, log_of(s, seed).lines) for s in scenarios])
    lost = [check for check in (*report.mp1.checks, *report.mp2.checks) if not check.passed]
    assert lost == []
    assert (report.mp1.total, report.mp2.total) == (90, 90)


class Rejections:
    """Collects rejected actions."""

    def __init__(self) -> None:
        self.reasons: list[str] = []

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, ActionRejected):
            self.reasons.append(f"{event.action}: {event.reason}")


@pytest.mark.slow
@pytest.mark.parametrize("name", OTHERS)
@pytest.mark.parametrize("seed", [SEED, 1])
def test_other_scenarios_get_the_score_stated_in_their_opening_comment(
    name: str, seed: int
) -> None:
    scenario = load_scenario(shipped()[name])
    assert scenario.text.startswith("# ")
    stated = re.search(r"^# Scores: create (\d)/3", scenario.text, re.MULTILINE)
    log, rejections = DebugLog(store=scenario.crud_test is not None), Rejections()
    run(scenario, seed, [log, rejections], trace=False)
    mp1, mp2 = grade_run(scenario, log.lines)
    assert rejections.reasons == []
    assert mp1.checks == ()
    assert [check.points for check in mp2.checks] == ([int(stated[1])] if stated else [])
