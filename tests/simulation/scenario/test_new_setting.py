"""Adding a setting changes no existing run, and no list of settings can be forgotten."""

import json
import re
import subprocess
import sys
from pathlib import Path

import pytest
from tests.simulation.scenario import with_new_setting
from tests.simulation.scenario.test_unread_settings import OF_THE_RUN, VALUES, WithoutLists

import ringscope as rs
from ringscope.simulation.scenario import settings
from ringscope.simulation.scenario.settings import SETTINGS

ROOT = Path(__file__).parents[3]
HEAD = "MAX_NNB: 3\n"
COURSE_FILE = HEAD + "CRUD_TEST: READ\n"
#: Scenarios that are valid before `NAP_LENGTH` is added, and the constants of their node, if any.
EXISTING = {
    "the store": (HEAD + "AT 8 CREATE a b\nAT 11 LEAVE 2\n", ""),
    "the oldest rules": (HEAD + "RULES: 6\n", ""),
    "a remark with the name": (COURSE_FILE + "Nap length: none\n", ""),
    "a remark with a similar name": (COURSE_FILE + "Nap lengths 5\n", ""),
    "a title with the name": ("A test, with NAP_LENGTH = 5 in my code\n" + HEAD, ""),
    "a constant that is not set": (HEAD, "NAP_LENGTH = 7"),
    "a value that the setting allows": (HEAD + "RULES: 10\nNAP_LENGTH: 5\n", "NAP_LENGTH = 7"),
    "a value that the setting refuses": (HEAD + "nap_length = 1\n", "NAP_LENGTH = 7"),
    "a constant of another type": (HEAD + "NAP_LENGTH: many\n", "NAP_LENGTH = 'few'"),
    "a derived constant": (HEAD + "BASE: 2\n", "BASE = 1; NAP_LENGTH = 2 * BASE"),
    "a constant in another spelling": (HEAD + "naplength = 5\n", "NAPLENGTH = 7"),
}


def test_a_new_setting_changes_only_the_runs_that_give_it_another_value():
    new = [(HEAD + line, "") for line in ("", "NAP_LENGTH: 3\n", "nap length = 4\n")]
    cases = map(json.dumps, [*new, *EXISTING.values()])
    output = subprocess.check_output([sys.executable, with_new_setting.__file__, *cases])
    unset, default, changed, *existing = json.loads(output)

    assert changed["built-in value"] == 4
    assert unset["id"] == default["id"] != changed["id"]
    before = {name: with_new_setting.observe(*case) for name, case in EXISTING.items()}
    assert not [run for run in before.values() if "error" in run]
    assert dict(zip(EXISTING, existing, strict=True)) == before


def test_a_new_setting_is_named_after_its_field():
    """Otherwise it could share a keyword of `rs.run` with a constant of another name."""
    for name in SETTINGS.keys() - settings.RESERVED_SETTINGS.keys():
        assert SETTINGS[name].field == name.lower()


def test_every_setting_is_tried_with_every_kind_of_peer():
    assert {*VALUES, *OF_THE_RUN} == {*SETTINGS}, "add the setting to test_unread_settings.py"


def test_a_node_that_uses_no_feature_gets_a_note_for_every_setting_of_a_protocol():
    scenario = rs.load(HEAD + "TICKS: 2\n", node=WithoutLists)
    unnoted = {name for name in SETTINGS if not scenario.note_settings([name])}
    advice = "add the setting to `_unread` in scenario/node_capabilities.py"
    assert unnoted == {*OF_THE_RUN, "STARTS_PER_TICK"}, advice


#: An experiment cannot vary these settings.
FIXED = {"SEED", "NODE", "POINTS"}
WITHOUT_OBVIOUS_VALUES = {
    "CRUD_TEST",
    "TICKS",
    "STARTS_PER_TICK",
    "STORE",
    "ALLOW",
    "KEYS",
    "RULES",
}


@pytest.mark.parametrize(
    ("file", "left_out"),
    [("settingNames.ts", FIXED), ("values.ts", FIXED | WITHOUT_OBVIOUS_VALUES)],
)
def test_the_experiment_page_has_a_title_and_values_for_every_setting(file, left_out):
    path = Path("frontend/src/experiment", file)
    listed = re.findall(r'(?m)^  ([A-Z0-9_]+): "', (ROOT / path).read_text(encoding="utf-8"))
    assert {*listed} == {*SETTINGS} - left_out, f"update the table in {path}"
