"""A `.conf` as one frozen value, with its timeline of actions."""

from ringscope.actions.line_parser import ScenarioError
from ringscope.scenario.scenario import (
    MAX_FILE,
    Scenario,
    load_scenario,
    parse_scenario,
)
from ringscope.testcases import COURSE_SCENARIOS, shipped

__all__ = [
    "COURSE_SCENARIOS",
    "MAX_FILE",
    "Scenario",
    "ScenarioError",
    "load_scenario",
    "parse_scenario",
]
__all__ += ["shipped"]
