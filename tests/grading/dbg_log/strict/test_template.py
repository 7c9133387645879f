"""Doing nothing breaks few rules, and still earns no points."""

import re

import pytest

from ringscope.simulation.scenario import COURSE_SCENARIOS

from .conftest import Lines, check_log


@pytest.mark.parametrize("name", COURSE_SCENARIOS)
def test_the_untouched_template_gets_no_points(name: str, perfect: dict[str, Lines]) -> None:
    lines = [line for line in perfect[name] if not re.search("joined|removed|transID", line)]
    assert {check.points for check in check_log(name, lines).values()} == {0}


def test_a_detector_that_removes_nobody_is_not_accurate(perfect: dict[str, Lines]) -> None:
    checks = check_log("multifailure", [x for x in perfect["multifailure"] if "removed" not in x])
    assert (checks["join"].points, checks["accuracy"].points) == (10, 0)
