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
