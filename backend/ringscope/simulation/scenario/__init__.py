"""Parse a `.conf` file into a `Scenario`: the immutable settings and timeline of a run.

Start reading with `scenario`, which has `Scenario`, `load_scenario` and `parse_scenario`. A text is
first normalised by `spelling` and then split into entries by `conf_syntax`. `settings` lists the
settings, `capabilities` describes what each kind of peer supports, and `rules` numbers the versions
of the simulation's behaviour. Before all that, `template` fills names such as `$loss`.
"""

from ringscope.actions.line_parser import ScenarioError
from ringscope.simulation.scenario.scenario import MAX_FILE, Scenario, load_scenario, parse_scenario
from ringscope.support.testcases import COURSE_SCENARIOS, shipped

__all__ = [
    "COURSE_SCENARIOS",
    "MAX_FILE",
    "Scenario",
    "ScenarioError",
    "load_scenario",
    "parse_scenario",
    "shipped",
]
