"""Logs of the course's seven scenarios with full marks, for tests to grade and to damage."""

from collections.abc import Callable

import pytest

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run, read_log
from ringscope.checking.course.report import Check
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, load_scenario, shipped
from shortcuts import run

Lines = list[str]
#: Grades the lines of a log by the rules for a scenario: points by check id.
Grade = Callable[[str, Lines], dict[str, int]]
#: Ticks from an operation to its coordinator's success line; the replicas log one tick earlier.
RESULT_TICKS = {"read": 2, "update": 4}


@pytest.fixture(scope="session")
def scenarios() -> dict[str, Scenario]:
    return {name: load_scenario(shipped()[name]) for name in COURSE_SCENARIOS}


@pytest.fixture(scope="session")
def perfect(scenarios: dict[str, Scenario]) -> dict[str, Lines]:
    """The lines of dbg.log by scenario, from runs with full marks."""
    logs = {}
    for name, scenario in scenarios.items():
        log = DebugLog(store=scenario.crud_test is not None)
        run(scenario, observers=[log], trace=False)
        logs[name] = log.text().split("\n")
    return logs


@pytest.fixture(scope="session")
def checks(scenarios: dict[str, Scenario]) -> Callable[[str, Lines], dict[str, Check]]:
    def checks(name: str, lines: Lines) -> dict[str, Check]:
        sections = grade_run(scenarios[name], read_log("\n".join(lines)))
        return {check.id: check for section in sections for check in section.checks}

    return checks


@pytest.fixture(scope="session")
def grade(checks: Callable[[str, Lines], dict[str, Check]]) -> Grade:
    return lambda name, lines: {key: c.points for key, c in checks(name, lines).items()}
