"""The module `cli.grading_plan` of release 0.13 still takes the options as a mapping."""

from importlib import import_module

import pytest

from ringscope.cli.group import BadInput
from ringscope.course.editions import NEWEST_EDITION

pytestmark = pytest.mark.posix("the modules of programs and the sandbox")

RULES = {
    "kind": "mp1",
    "skeleton": None,
    "staff_mp1": None,
    "tests": None,
    "edition": NEWEST_EDITION,
    "runs": 3,
    "count": "worst",
    "seconds": 2.0,
    "memory": 0,
    "output": 1,
    "processes": 4,
}


@pytest.fixture
def released():
    return import_module("ringscope.cli.grading_plan")


@pytest.fixture
def mp1(tmp_path):
    folder = tmp_path / "mp1"
    folder.mkdir()
    (folder / "Makefile").write_text("all:\n")
    (folder / "MP1Node.cpp").write_text("// The solution\n")
    return folder


def test_released_batch_options_ignore_unknown_rules(released):
    options = released.make_batch_options({**RULES, "jobs": 2})
    assert (options.kind, options.runs, options.counted) == ("mp1", 3, "worst")
    assert (options.limits.cpu, options.limits.processes) == (2.0, 4)


def test_released_list_of_assignments_raises_bad_input_for_a_conflict(released, mp1):
    assert released.list_assignments("auto", mp1) == ["mp1"]
    with pytest.raises(BadInput, match="--kind both needs a --skeleton"):
        released.list_assignments("both", mp1)


def test_released_grading_plan_takes_and_returns_rules(released, mp1):
    plan = released.GradingPlan([mp1], {**RULES, "student": "ann"}, ["student"])
    assert [work.student.name for work in plan.found.submissions] == ["ann"]
    assert (plan.rules["student"], plan.options.runs, plan.is_class) == ("ann", 3, False)
