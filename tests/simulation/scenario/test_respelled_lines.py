"""The exact text that each typed line is stored as, and the error for text that stays unclear."""

import pytest

from ringscope.simulation.scenario.conf_syntax import ErrorCollector, parse_entries
from ringscope.simulation.scenario.settings import SETTINGS, Setting
from ringscope.simulation.scenario.spelling import respell
from ringscope.support.intake.values import read_whole

BEGUN = "MAX_NNB: 3\n"
COURSE = BEGUN + "CRUD_TEST: READ\n"
WITH_CONSTANTS = SETTINGS | {
    name: Setting(name, name.lower(), read_whole, "1", "") for name in ("PERIOD", "DELAY")
}


def respelled(above, typed):
    """Return the stored form of `typed` below the lines `above`, and the errors and notes."""
    complaints = ErrorCollector("my.conf", keep=True)
    return respell(above + typed, complaints, WITH_CONSTANTS).removeprefix(above), complaints


@pytest.mark.parametrize(
    ("typed", "stored"),
    [
        ("  seed = 7;ticks=9", "  SEED: 7 TICKS: 9"),
        ("seed=7   ticks=9", "SEED: 7   TICKS: 9"),
        ("SEED:7 # why", "SEED:7 # why"),
        ("seed=7// why", "SEED: 7 # // why"),
        ("seed=7 (lucky)", "SEED: 7 # (lucky)"),
        ("seed 7 # why", "SEED: 7 # why"),
        ("SEED=7 at 5 fail peer 1", "SEED: 7 at 5 fail 1"),
        ("SEED = # why\n7\nticks 9", "SEED: # why\n7\nTICKS: 9"),
        ("SEED =\nticks = 9", "SEED: \nTICKS: 9"),
        ("SEED: TICKS: 9", "SEED: TICKS: 9"),
        ("SEED = x y", "SEED: x y"),
        ("seed = x", "SEED: x"),
        ("seed 7x", "SEED: 7x"),
        ("seed=1\nseed=2", "SEED: 1\nSEED: 2"),
        ("peers 3", "peers 3"),
        ("msg drop probability 0.1", "MSG_DROP_PROB: 0.1"),
        ("node = raft", "NODE: raft"),
        ("NODE raft", "NODE: raft"),
        ("node failure", "node failure"),
        ("node: 3", "node: 3"),
        ("seed - unknown", "seed - unknown"),
        ("seed 7 is lucky", "seed 7 is lucky"),
        ("points: many", "points: many"),
        ("period 4", "PERIOD: 4"),
        ("delay = 4", "DELAY: 4"),
        ("allow = loss and delay", "ALLOW: loss,delay"),
        ('"SEED: ""7""",', "SEED: 7"),
        ('"# a comment"', "# a comment"),
        ("\u200b# a comment", "# a comment"),
        ("pause 1 at 5 until 9", "AT 5 pause 1 until 9"),
        ("READ k @5", "AT 5 READ k"),
        ("read k at 5", "read k at 5"),
        ("t=1,200: read k", "AT 1,200 read k"),
        ("5 partition halves", "AT 5 partition halves"),
        ("5 partition of racks", "5 partition of racks"),
        ("5 READ", "5 READ"),
        ("t=5 reboot", "AT 5 reboot"),
        ("5 reboot", "5 reboot"),
        ("AT noon", "AT noon"),
        ("t=5 expect: members 3 // why", "AT 5 EXPECT members 3 # why"),
        ("expect members 3", "EXPECT members 3"),
        ("expect a crash here", "expect a crash here"),
        ("EXPECT a crash here", "EXPECT a crash here"),
        ('EXPECT key "a // b" has 1 copy', 'EXPECT key "a // b" has 1 copy'),
        ("AT 5 read k,  EXPECT: success", "AT 5 read k  EXPECT success"),
        ("AT 5 READ k expect: success", "AT 5 READ k expect: success"),
        ("READ test of replicas", "READ test of replicas"),
        ("AT 5 CREATE k ‘ v ’", 'AT 5 CREATE k " v "'),
        ("AT 5 CREATE k ' v '", 'AT 5 CREATE k " v "'),
        ("AT 5 CREATE k -> v # why", "AT 5 CREATE k v # why"),
        ("AT 5 CREATE k = # why", "AT 5 CREATE k = # why"),
        ("AT 5 CREATE k, v", "AT 5 CREATE k v"),
        ("AT 5 CREATE k, v,", "AT 5 CREATE k v"),
        ("AT 5 CREATE k via=2", "AT 5 CREATE k via=2"),
        ("AT 5 READ k -> v", "AT 5 READ k -> v"),
        ("AT 5 READ k //", "AT 5 READ k //"),
        ("AT 5 READ k // why", "AT 5 READ k # why"),
        ('AT 5 READ a"b,', 'AT 5 READ a"b,'),
        ('AT 5 FAIL peer "1"', 'AT 5 FAIL peer "1"'),
    ],
)
def test_a_typed_line_is_stored_in_the_strict_syntax_and_prose_stays(typed, stored):
    text, complaints = respelled(BEGUN, typed)
    assert (text, complaints.errors) == (stored, [])


@pytest.mark.parametrize(
    ("above", "typed", "error"),
    [
        (BEGUN, "DELAY 3", "has no tick"),
        (BEGUN, "READ k", "has no tick"),
        (BEGUN, "crash 3", "has no tick"),
        ("", "crash 3", None),
        (BEGUN, "seed=7 FAIL 3", "in the middle of other text"),
        (BEGUN, "SEED=7 FAIL 3", "has no tick"),
        (BEGUN, "we EXPECT success", "is not an expectation"),
        (COURSE, "we EXPECT success", None),
        ("", "we EXPECT success", None),
        (BEGUN, "sede 7", "did you mean SEED"),
        (BEGUN, "sede: lucky", None),
        (BEGUN + "SEED: 1\n", "sede 7", None),
        (BEGUN, "ponits 7", None),
        (BEGUN, "AUTHOR: me", "unknown key"),
        (BEGUN, "perido 7", "did you mean PERIOD"),
        ("", "perido 7", None),
        ("", "perido = 7", "did you mean PERIOD"),
        (BEGUN, "period: long", "whole number"),
        ("", "period: long", None),
        (BEGUN, "NODES: 4", None),
        ("", "NODES: raft", None),
    ],
)
def test_unclear_text_is_an_error_only_where_it_is_probably_no_prose(above, typed, error):
    _, complaints = respelled(above, typed)
    assert [error in found.reason for found in complaints.errors] == ([True] if error else [])


@pytest.mark.parametrize(
    ("typed", "note"),
    [
        ("AT 5 READ k,", "read as 'READ k'"),
        ("AT 5 push k,", "read as 'push k'"),
        ("AT 5 FAIL peer 1,", None),
        ("AT 5 CREATE k @2", "write VIA 2"),
        ("AT 5 push k @2", None),
        ("SEED=1 AT 5 READ k,", "read as 'READ k'"),
    ],
)
def test_a_key_or_value_that_may_be_misread_gets_a_note(typed, note):
    _, complaints = respelled(BEGUN, typed)
    assert [note in found for found in complaints.notes.values()] == ([True] if note else [])


@pytest.mark.parametrize(
    ("count", "below", "is_title"),
    [
        (12, BEGUN, True),
        (12, "at 5 heal", True),
        (12, "SEED\n", True),
        (13, BEGUN, False),
        (1, "", False),
    ],
)
def test_up_to_twelve_lines_of_prose_above_a_scenario_are_its_title(count, below, is_title):
    text, complaints = respelled("", "My test\n" * count + below)
    assert text.count("# My test") == len(complaints.notes) == (count if is_title else 0)


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("SEED 7", "SEED has no colon; write a key and its value as in SEED: 425"),
        ("SEED 7 then:", "SEED has no colon"),
        ("hello", "expected KEY: value"),
        ("hello SEED: 7", "found 'hello' before SEED"),
        ("seed: 7", "seed needs exactly one value"),
        ("SEED:", "SEED has no value; write it after the colon, as in SEED: 425"),
        ("SEED: TICKS: 9", "SEED has no value"),
        ("SEED: 1\nSEED: 2", "already given on line 1"),
        ("N: 3", "did you mean MAX_NNB or REPLICAS"),
        ("XYZZY: 3", "pass that node with --node; the keys are"),
        ("xyzzy: 3", "'xyzzy'; the keys are"),
        (COURSE + "my notes: none", None),
        (COURSE + "points: many", None),
        (COURSE + "ticks: many", "needs exactly one value"),
        (COURSE + "ticks", "expected KEY: value"),
        (COURSE + "NOTES: none", "unknown key"),
        (COURSE + "SEED: 1\nhello", "expected KEY: value"),
        (COURSE + "AT 5 HEAL\nhello", "expected KEY: value"),
        (COURSE + "DROP_MSG: 1\nhello", "expected KEY: value"),
        (BEGUN + "hello", "expected KEY: value"),
    ],
)
def test_the_strict_syntax_refuses_stray_text_except_below_a_file_of_the_course(text, error):
    complaints = ErrorCollector("my.conf", keep=True)
    list(parse_entries(text, complaints, SETTINGS))
    assert [error in found.reason for found in complaints.errors] == ([True] if error else [])


def test_prose_before_a_strict_setting_on_its_line_is_no_title():
    text = "hello SEED: 7\n" + BEGUN
    assert respelled("", text)[0] == text
