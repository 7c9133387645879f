"""Every scenario of the course earns full marks, whatever the seed.

Chance matters most where messages are lost.  `ringscope grade --seeds 1-1000` tries more seeds.
"""

from pathlib import Path

import pytest

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.simulation.scenario import load_scenario
from shortcuts import run

TESTCASES = Path(__file__).parent.parent / "testcases"
POINTS = {
    "singlefailure": 30,
    "multifailure": 30,
    "msgdropsinglefailure": 30,
    "create": 3,
    "delete": 7,
    "read": 40,
    "update": 40,
}


def test_the_points_of_the_course_add_up() -> None:
    assert sum(POINTS.values()) == 90 + 90


@pytest.mark.slow
@pytest.mark.parametrize("name", POINTS)
def test_course_scenario_gets_full_marks_with_many_seeds(name: str) -> None:
    scenario = load_scenario(TESTCASES / f"{name}.conf")
    for seed in range(1, 201 if scenario.drop_messages else 31):
        log = DebugLog(store=scenario.crud_test is not None)
        run(scenario, seed, [log], trace=False)
        sections = grade_run(scenario, log.lines)
        checks = [check for section in sections for check in section.checks]
        lost = [(check.id, check.reason) for check in checks if check.points != check.max]
        assert not lost, f"seed {seed}"
        assert sum(section.total for section in sections) == POINTS[name]
