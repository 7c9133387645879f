"""The points in which the editions of the course's scripts differ."""

from pathlib import Path

import pytest

from ringscope.checking.course.editions import EDITIONS
from ringscope.checking.course.official import evaluate_rules, read_log
from ringscope.simulation.scenario import load_scenario, shipped

GOLDEN = Path(__file__).parents[2] / "golden"


@pytest.mark.parametrize(("name", "line", "points"), [
    ("msgdropsinglefailure", "", [30, 30, 40, 20, 30]),
    ("msgdropsinglefailure", "Node 0.0.0.9:0 removed at time 9", [30, 30, 30, 20, 20]),
    ("msgdropsinglefailure", "Node 1.0.0.0:0 joined at time 9", [30, 30, 40, 20, 30]),
    ("msgdropsinglefailure", "removed a failed peer", [30, 30, 40, 10, 10]),
    ("singlefailure", "sending failed", [30, 30, 30, 10, 10]),
    ("singlefailure", "Node 1.0.0.0:0 joined at time 9", [30, 30, 30, 30, 20]),
])  # fmt: skip
def test_extra_log_line_costs_points_depending_on_the_edition(
    name: str, line: str, points: list[int]
) -> None:
    log = read_log(f"{(GOLDEN / f'{name}.log').read_text()}\n 1.0.0.0:0 [9] {line}")
    results = (evaluate_rules(load_scenario(shipped()[name]), log, edition) for edition in EDITIONS)
    assert [sum(result.check.points for result in each) for each in results] == points
