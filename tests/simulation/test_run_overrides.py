"""A `RunName` applies a user's overrides to a scenario, and writes them as a command line."""

import pytest

from ringscope.simulation.run_name import ConfText, RunName
from ringscope.simulation.scenario import ScenarioError
from simulation.tiny_runs import conf, new_node, tiny

PLAIN = ConfText("tiny", conf("SEED: 4"))
TEMPLATE = ConfText("tiny", conf("FANOUT: $spread", "AT 5 DROP $loss", "AT 6 READ $keys"))
PERIODIC = "PERIOD = 3\ndef start(self):\n    self.members = {self.id: self.PERIOD}"


def test_overrides_replace_the_values_of_the_scenario():
    name = RunName(PLAIN, membership="all_to_all", seed=0, rules=9, settings=(("peers", "5"),))
    scenario = name.scenario
    assert (scenario.membership, scenario.rules, scenario.peers) == ("ALL_TO_ALL", 9, 5)
    assert (scenario.seed, name.inputs.seed) == (4, 0)


@pytest.mark.parametrize("make_source", [lambda: PLAIN, lambda: tiny("SEED: 4")])
def test_a_node_runs_in_the_given_scenario(make_source):
    code = new_node(PERIODIC)
    scenario = RunName(make_source(), code).with_settings({"period": "5"}).scenario
    assert (scenario.code, scenario.seed, scenario.changed_constants) == (code, 4, {"PERIOD": 5})


def test_the_built_in_store_replaces_a_node_and_its_constants():
    source = tiny("PERIOD: 5", "SEED: 4", code=new_node(PERIODIC))
    scenario = RunName.parse(source, "built-in").scenario
    assert (scenario.code, scenario.membership, scenario.seed) == (None, "GOSSIP", 4)


def test_a_node_keeps_running_in_another_scenario():
    name = RunName(new_node(PERIODIC), seed=7)
    other = name.with_source(PLAIN)
    assert (name.is_node, other.is_node) == (True, False)
    assert (other.scenario.code, other.inputs.seed) == (name.source, 7)


def test_numbers_fill_their_names_and_other_keywords_are_left_alone():
    name = RunName(TEMPLATE).with_numbers({"LOSS": "10%", "spread": 1, "ticks": 9, "keys": 3})
    name = name.with_numbers({"spread": 2})
    assert name.numbers == (("loss", 0.1), ("spread", 2))
    assert (name.scenario.fanout, name.scenario.timeline[1].key) == (2, "$keys")


@pytest.mark.parametrize(
    ("settings", "reason"),
    [
        ({"fanout": "1"}, r"sets FANOUT to \$spread"),
        ({"nothing": "1"}, r"its names are \$loss, \$spread"),
        ({"t_fail": "99"}, "^T_CLEANUP must be more"),
    ],
)
def test_an_override_that_cannot_apply_is_refused(settings, reason):
    name = RunName(TEMPLATE).with_numbers({"loss": 0.1, "spread": 1}).with_settings(settings)
    with pytest.raises(ScenarioError, match=reason):
        _ = name.scenario


def test_a_command_has_all_scenarios_and_their_numbers_but_only_the_first_runs_options():
    first = RunName.parse("create", "built-in", seed=0, settings=(("fanout", "2"),))
    second = RunName.parse("read", rules=9, numbers=(("loss", 0.1),))
    assert first.command("run", "--json", others=[second]).split() == [
        "ringscope", "run", "create", "read", "--node", "built-in", "--seed", "0",
        "--set", "loss=0.1", "--set", "fanout=2", "--json",
    ]  # fmt: skip
    assert first.files == [first.source]


def test_an_empty_name_is_refused(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    with pytest.raises(ScenarioError, match="name of the scenario is empty"):
        RunName.parse("")


def test_a_value_after_the_key_of_a_read_is_refused_in_a_text_but_not_in_a_parsed_scenario():
    parsed = tiny("AT 5 READ k v")
    assert RunName(parsed).scenario is parsed
    with pytest.raises(ScenarioError):
        _ = RunName(ConfText("tiny", parsed.text), rules=13).scenario


def test_a_name_can_fill_a_constant_of_the_given_node():
    source = ConfText("tiny", conf("PERIOD: $period"))
    name = RunName(source, new_node(PERIODIC)).with_numbers({"period": 5})
    assert name.scenario.changed_constants == {"PERIOD": 5}


def test_a_name_can_be_in_the_scenario_of_a_node():
    code = new_node(PERIODIC, "SCENARIO = 'MAX_NNB: $size'\n")
    scenario = RunName(code).with_numbers({"size": 4}).scenario
    assert (scenario.code, scenario.peers) == (code, 4)


@pytest.mark.parametrize(
    ("source", "keyword", "timeline", "has_name"),
    [
        (PLAIN, "ticks", "AT $ticks HEAL", True),
        (PLAIN, "ticks", "AT 5 READ $ticks", False),
        (PLAIN, "peers", "AT 5 READ $peers", False),
        (PLAIN, "nodes", "AT 5 READ $nodes", False),
        (PLAIN, "key", "AT 5 READ $key", True),
        (PLAIN, "other", "AT $ticks HEAL", False),
        (ConfText("tiny", conf("AT $ticks HEAL")), "TICKS", "", True),
    ],
)
def test_only_a_name_that_needs_a_number_hides_a_setting(source, keyword, timeline, has_name):
    assert RunName(source).has_name(keyword, timeline) == has_name


def test_a_file_is_read_only_once(tmp_path):
    (path := tmp_path / "tiny.conf").write_bytes(TEMPLATE.text.encode())
    name = RunName.parse(path).with_numbers({"loss": 0.1, "spread": 1})
    path.unlink()
    assert name.with_numbers({"spread": 2}).with_settings({"ticks": "9"}).scenario.fanout == 2


def test_another_scenario_runs_the_code_that_was_loaded_from_a_changed_file(tmp_path):
    (path := tmp_path / "mine.py").write_bytes(new_node(PERIODIC).source.encode())
    name = RunName.parse(path, rules=10)
    code = name.scenario.code
    path.write_bytes(new_node("pass").source.encode())
    assert {test.scenario.code for test in name.course_tests()} == {code}


def test_older_rules_run_an_example_that_has_only_one_version(monkeypatch):
    monkeypatch.setattr("ringscope.peers.python.loading.old_rules.find_versions", lambda code: None)
    assert RunName.parse("counter", rules=12).scenario.rules == 12
