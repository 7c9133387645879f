"""The limits of a scenario's values and errors, and what its modified copies keep."""

import json
import zlib
from base64 import urlsafe_b64decode

import pytest

from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.scenario import ScenarioError, load_scenario, parse_scenario
from ringscope.simulation.scenario.conditions import Fact, parse_condition, unquote
from ringscope.simulation.scenario.conf_syntax import with_timeline, with_value
from ringscope.simulation.scenario.node_settings import find_node_and_rules
from ringscope.simulation.scenario.recorded import load_run
from ringscope.simulation.scenario.run_id import run_id, run_link
from ringscope.simulation.scenario.scenario import find_errors
from simulation.tiny_runs import conf, new_node, tiny


def error_lines(*lines, **options):
    return [error.line for error in find_errors(conf(*lines, **options), "tiny")]


@pytest.mark.parametrize(
    ("lines", "valid", "invalid"),
    [
        (["T_CLEANUP: 5", "T_FAIL: {}"], 4, 5),
        (["READ_QUORUM: 2", "REPLICAS: {}"], 2, 1),
        (["REPLICAS: 2", "WRITE_QUORUM: {}"], 2, 3),
        (["", "VIRTUAL_NODES: {}"], 100, 101),
        (["", "AT {} HEAL"], 39, 40),
        (["", "AT {} FAIL 5"], 1, 0),
        (["", "AT 5 FAIL RANDOM {}"], 100, 101),
        (["", "AT {} READ k EVERY 2"], 29, 30),
        (["", "AT {} EXPECT members 3"], 39, 40),
        (["", "AT 5 EXPECT members 3 WITHIN {}"], 34, 35),
        (["", "AT 5 EXPECT members 3 UNTIL {}"], 40, 41),
        (["", "AT 5 EXPECT members 3 UNTIL {}"], 6, 5),
        (["", "EXPECT peer {} is up"], 1, 0),
        (["AT 5 JOIN 101", "EXPECT peer 1 listed by peer {}"], 101, 102),
        (["AT 5 READ k", "EXPECT operation {} ends"], 1, 2),
        (["AT 5 READ k", "EXPECT operation {} returns v"], 1, 0),
        (["AT 5 READ k", "EXPECT key {} is on its replicas"], "“k”", "j"),
        (["AT 5 PAUSE 1 UNTIL 9", "AT {} PAUSE 1"], 9, 8),
        (["AT 5 PAUSE 1 UNTIL 9", "AT {} RESUME 1"], 8, 9),
    ],
    ids=str,
)
def test_the_last_valid_value_is_accepted_and_the_next_is_refused_at_its_line(
    lines, valid, invalid
):
    found = [
        error_lines(*(line.format(value) for line in lines), peers=100)
        for value in (valid, invalid)
    ]
    assert found == [[], [4]]


@pytest.mark.parametrize(("peers", "delay", "errors"), [(200, 0, []), (201, 1, [2])])
def test_the_course_test_is_delayed_above_200_peers_and_must_then_begin(peers, delay, errors):
    assert tiny(peers=peers).schedule_delay == delay
    assert error_lines("DROP_MSG: 1", peers=peers, ticks=100 + delay) == errors
    assert error_lines("DROP_MSG: 1", peers=peers, ticks=101 + delay) == []


@pytest.mark.parametrize(
    ("count", "last_line"),
    [(20, "line 22:"), (21, "and 1 more"), (99, "and 79 more"), (150, "and at least 80 more")],
)
def test_a_refusal_lists_20_errors_and_counts_the_others(count, last_line):
    with pytest.raises(ScenarioError) as refusal:
        tiny(*["AT 5 FAIL 9"] * count)
    lines = str(refusal.value).splitlines()
    assert (len(lines), last_line in lines[-1]) == (min(count, 21), True)


def test_errors_are_sorted_by_line_and_an_invalid_value_causes_no_second_error():
    assert error_lines("AT 90 FAIL 9", "T_CLEANUP: x", "T_FAIL: 30", "AT 80 HEAL", ticks="x") == [
        2,
        3,
        4,
    ]


@pytest.mark.parametrize(
    ("text", "condition"),
    [
        ("Not  NODE 1,000 is DOWN.", [Fact("peer", ("1000", "down"), True)]),
        ("not not tick 5 and message lost", [Fact("tick", ("5",)), Fact("lost", ())]),
        ('key "A and B" has at most 2 copies', [Fact("copies", ('"A and B"', "at most", "2"))]),
        ("2 nodes have Role Leader", [Fact("attribute", ("2", "Role", "Leader"))]),
    ],
)
def test_a_condition_is_split_into_facts_in_standard_spelling(text, condition):
    assert list(parse_condition(text).facts) == condition


@pytest.mark.parametrize(
    ("text", "subjects"),
    [
        ("peer 3 removed by peer 7", ([3, 7], None, None, None)),
        ("peer 3 removed by 2 peers", ([3], None, None, None)),
        ("operation 2 returns peer 3", ([], 2, None, None)),
        ("key k has 3 copies", ([], None, "k", None)),
        ("all list each other", ([], None, None, "completeness")),
        ("property accuracy holds", ([], None, None, "accuracy")),
    ],
)
def test_a_fact_names_its_peers_operation_key_and_property(text, subjects):
    [fact] = parse_condition(text).facts
    assert (fact.peers, fact.transaction, fact.key, fact.guarantee) == subjects


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("accuracy", "write property accuracy holds$"),
        ("property acuracy holds", "did you mean accuracy"),
        ("property accuracy", "such as property agreement holds"),
        ("tick soon", "such as tick 120$"),
        ("", "tick 120 or members 10"),
    ],
)
def test_an_invalid_condition_gets_the_closest_forms(text, advice):
    with pytest.raises(ScenarioError, match=advice):
        parse_condition(text)


@pytest.mark.parametrize(("text", "meant"), [(r'"a \"b\""', 'a "b"'), ("“a b”", "a b"), ("a", "a")])
def test_a_key_in_a_condition_may_have_any_quotes(text, meant):
    assert unquote(text) == meant


@pytest.mark.parametrize(
    ("key", "value", "text"),
    [
        ("SEED", "9", "SEED: 9 # why\nAT 5 HEAL\n"),
        ("SEED", None, " # why\nAT 5 HEAL\n"),
        ("KEYS", "9", "SEED: 1 # why\nAT 5 HEAL\nKEYS: 9\n"),
        ("KEYS", None, "SEED: 1 # why\nAT 5 HEAL\n"),
    ],
)
def test_a_setting_is_replaced_in_place_removed_or_appended(key, value, text):
    assert with_value("\ufeffSEED: 1 # why\r\nAT 5 HEAL", key, value) == text


def test_a_setting_added_to_an_empty_text_is_its_first_line():
    assert with_value("", "SEED", "9") == "SEED: 9\n"


@pytest.mark.parametrize(
    ("text", "found"),
    [
        ("MAX_NNB: 3", (None, 11)),
        ("rules = 9", (None, 9)),
        ("NODE:\rraft\r", ("raft", 11)),
        ("RULES: 99\nAT 5 READ node\nNODE: raft", ("raft", 11)),
    ],
)
def test_the_node_and_the_rules_are_found_without_parsing_the_other_lines(text, found):
    assert find_node_and_rules(text, 11) == found


def test_a_new_timeline_keeps_the_settings_and_comments_between_the_old_lines():
    text = "AT 1 HEAL\nSEED: 1\nEXPECT members 3\n# why\nAT 2 HEAL"
    assert with_timeline(text, ["AT 3 HEAL"]) == "SEED: 1\n# why\nAT 3 HEAL\n"


@pytest.mark.parametrize(
    ("lines", "points"),
    [(["AT 5 READ k EVERY 9"], 1), (["POINTS: 0", "AT 5 READ k EXPECT success"], 0)],
)
def test_a_copy_without_expectations_is_the_same_run_with_a_line_for_each_action(lines, points):
    test = tiny(*lines)
    plain = test.without_expectations()
    assert (test.max_points, plain.points, plain.expectations, plain.series) == (
        points,
        None,
        (),
        (),
    )
    assert run_id(plain, 1) == run_id(test, 1)
    assert plain.without_expectations() is plain


def test_a_copy_keeps_the_default_rules_until_they_are_reset():
    old = parse_scenario(conf(), "tiny", rules=9)
    assert [old.with_(seed=1).rules, old.with_(rules=None).rules] == [9, tiny().rules]


@pytest.mark.parametrize(
    ("name", "advice"), [("FANOUT", "write fanout"), ("x", "the settings are")]
)
def test_a_copy_with_an_unknown_setting_is_refused(name, advice):
    with pytest.raises(TypeError, match=advice):
        tiny().with_(**{name: 1})


def test_the_run_id_depends_on_changed_constants_but_not_on_needless_quotes():
    code = new_node("PERIOD = 3\ndef read(self, client, key):\n    self.reply(client, self.PERIOD)")
    plain, same, other = (
        run_id(tiny(*lines, code=code), 1)
        for lines in (["AT 5 READ k"], ['AT 5 READ "k"', "PERIOD: 3"], ["AT 5 READ k", "PERIOD: 4"])
    )
    assert plain == same != other


def test_allow_all_keeps_the_id_that_it_had_under_rules_9():
    then = "ALLOW: loss,duplication,reordering,delay,crashes,restarts,skew,peers"
    ids = {
        (rules, allow): run_id(tiny(f"RULES: {rules}", allow), 1)
        for rules in (9, 10)
        for allow in (then, "ALLOW: all", "ALLOW: loss")
    }
    assert ids[9, "ALLOW: all"] == ids[9, then]
    assert len(set(ids.values())) == 5


def test_a_link_contains_the_whole_run():
    page, _, packed = run_link("tiny", conf(), 7, "abc").partition("#")
    shared = json.loads(zlib.decompress(urlsafe_b64decode(packed + "=="), -zlib.MAX_WBITS))
    assert (page, "=" in packed) == ("/play", False)
    assert shared == {"name": "tiny", "conf": conf(), "view": "tick=7", "run_id": "abc"}


def test_added_actions_that_contradict_the_timeline_are_left_out():
    scenario = tiny("AT 5 FAIL 1").with_actions([Fail(6, 1), Fail(2, 2)])
    assert (scenario.timeline, scenario.lines) == ((Fail(2, 2), Fail(5, 1)), (4, 3))


@pytest.mark.parametrize(
    ("name", "text", "advice"),
    [
        ("tests.toml", "[[test]]\nname = 'a'\n", "this is a TOML file"),
        ("dbg.log", "131\n\n 1.0.0.0:0 [0] APP\n 2.0.0.0:0 [0] APP\n", "ringscope grade-log"),
        ("empty.conf", "\n", "is empty"),
    ],
)
def test_a_file_of_another_kind_is_refused_with_the_command_for_it(tmp_path, name, text, advice):
    (tmp_path / name).write_bytes(text.encode())
    with pytest.raises(ScenarioError, match=advice):
        load_run(tmp_path / name)


def test_a_missing_file_gets_the_path_of_a_similar_one(tmp_path):
    (tmp_path / "my-test.conf").touch()
    with pytest.raises(ScenarioError, match=r"did you mean .*my-test\.conf"):
        load_scenario(tmp_path / "my-tset.conf")
