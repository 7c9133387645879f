"""The settings at the top of a class report."""

import pytest
from msgspec.structs import replace

from ringscope.grading.submissions.assignment import AssignmentSettings, list_common_kinds

PROGRAMS = AssignmentSettings("programs")
STORE = AssignmentSettings(
    "programs", ["mp2"], {"mp2": 90}, "starter", "tests.toml",
    edition="2023", count="median", has_staff_mp1=False,
)  # fmt: skip


def test_description_states_each_setting():
    assert STORE.describe() == (
        "Assignment: MP2 (90 points). Students submit C++ programs. Skeleton: starter. "
        "Tests: tests.toml. Edition: 2023. "
        "The last attempt counts (the best one, if their order is not known)."
    )


def test_description_of_logs_has_no_skeleton():
    assert AssignmentSettings("logs", attempt="best").describe() == (
        "Assignment: not known yet. Students submit logs. Tests: official. The best attempt counts."
    )


@pytest.mark.parametrize(("fields", "words"), [
    ({}, "submit C++ programs or Python nodes. Skeleton: none."),
    ({"language": "python", "logs": True}, "submit Python nodes, or logs."),
    ({"language": "any", "skeleton": "starter"}, "or Python nodes."),
    ({"kinds": ["mp1", "mp2"], "maxima": {"mp1": 80}}, "MP1 (80 points) and MP2."),
])  # fmt: skip
def test_description_says_what_students_submit(fields, words):
    assert words in replace(PROGRAMS, **fields).describe()


def test_description_has_no_control_characters_from_a_file_name():
    assert "\x1b" not in replace(STORE, skeleton="a\x1bb").describe()


@pytest.mark.parametrize(("kinds", "script", "is_same"), [
    (["mp1"], "2015", True), (["mp2"], "2015", True), (["mp1"], "2023", True),
    (["mp2"], "2023", False), (["mp1"], "2014", False), (["mp2"], "2014", True),
    (["mp1", "mp2"], "2014", False), ([], "2014", False), ([], "2023", False), ([], "2015", True),
])  # fmt: skip
def test_edition_agrees_with_the_script_if_the_graded_rules_do(kinds, script, is_same):
    text = replace(PROGRAMS, kinds=kinds, edition="2015", script_edition=script).describe()
    assert ("2015, as in the skeleton's script" in text) == is_same
    assert (f"script is like {script}" in text) != is_same


def test_edition_may_be_stricter_or_older_than_the_script():
    for kind, edition in ("mp2", "2023"), ("mp1", "2014"):
        settings = replace(PROGRAMS, kinds=[kind], edition=edition, script_edition="2015")
        assert "script is like 2015" in settings.describe()


@pytest.mark.parametrize(("submitted", "common"), [
    ([], []),
    ([["mp2"], ["mp1"]], ["mp1", "mp2"]),
    ([["mp2"], ["mp2", "mp1"]], ["mp2"]),
    ([["mp2"], ["mp2"], ["mp1"], [], []], ["mp2"]),
    ([["mp2"], ["mp2", "mp1"], ["mp2", "mp1"]], ["mp1", "mp2"]),
    ([["mp2"], ["mp2"], ["mp2"], ["mp1"], ["mp1"]], ["mp2"]),
])  # fmt: skip
def test_assignment_is_common_if_more_than_half_of_the_submitters_have_it(submitted, common):
    assert list_common_kinds(submitted) == common
