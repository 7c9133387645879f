"""Nodes and scenarios that were written for release 0.8 play as they did there."""

import pytest

import ringscope as rs
from ringscope.nodes.loading.code import from_source
from ringscope.nodes.loading.files import find_node
from ringscope.scenario import parse_scenario
from ringscope.scenario.with_node import parse_with_node, scenario_of

NODE = """
import ringscope as rs

class Load:
    def read(self): ...
    def start(self): ...

class Settings:
    {mixed_in}

class Old(rs.Node, Settings):
    {own}

    def start(self):
        self.seen = self.{name}
"""
STORE = """
    def create(self, client, key, value):
        self.store[key] = value
        self.finish(client, None)

    def read(self, client, key):
        self.finish(client, self.store.get(key))

    def finish(self, client, value):
        self.reply(client, (value, len(self.members)))
"""
LINES = [
    "workload = 'heavy'", "workload = Load", "workload = 3", "tolerates = 0.25",
    "tolerates = ['loss']", "tolerates = 'crashes'", "recovers_within = 2.5", "say = 'hello'",
    "paused = True", "keeps_members = True", "uses_members = False", "uses_ring = True",
    "uses_disk = True", "eventually_at = 5", "eventually_more = staticmethod(lambda a, b: a > b)",
    "eventually_even = staticmethod(lambda number: number % 2 == 0)",
]  # fmt: skip


def assert_is_only_an_attribute(line, handlers):
    def played(line):
        name = line.split()[0]
        source = NODE.format(own=line, mixed_in="pass", name=name)
        scenario = scenario_of(from_source("old", source + handlers)).with_(peers=5)
        run = rs.run(scenario)
        verdicts = run.properties[["name", "standing", "text"]].to_dict()
        return verdicts, scenario.membership, scenario.code.habits, scenario.timeline

    assert played(line) == played("harmless = 1")


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*the liveness check ignores .* because its value is not")
@pytest.mark.parametrize("line", LINES)
def test_old_node_attribute_with_a_newly_reserved_name_has_no_effect(line):
    assert_is_only_an_attribute(line, STORE)


@pytest.mark.parametrize("name", ["counter", "kv", "set", "lin-kv", "broadcast"])
def test_a_store_may_have_any_text_as_its_workload(name):
    assert_is_only_an_attribute(f"workload = {name!r}", STORE)


@pytest.mark.parametrize("value", ["'heavy'", "Load"])
def test_a_node_without_clients_may_have_an_unrelated_workload(value):
    assert_is_only_an_attribute(f"workload = {value}", "")


@pytest.mark.parametrize("name", ["workload", "tolerates", "recovers_within", "say"])
def test_node_hides_no_attribute_of_a_mixin(name):
    code = from_source("old", NODE.format(own="pass", mixed_in=f"{name} = 7", name=name))
    assert getattr(code.cls, name) == 7


@pytest.mark.parametrize(
    "lines", ["AT 9 UPDATE likes ada\nAT 30 READ likes", "at 9 read likes via 1", "CRUD_TEST: READ"]
)
def test_the_counter_still_takes_the_operations_of_the_store(lines):
    text = f"MAX_NNB: 10\n{lines}\n"
    assert parse_scenario(f"NODE: counter\n{text}", "old").node == "counter@1189b09cc965"
    assert parse_with_node(text, "old", "old", find_node("counter")).node == "counter@1189b09cc965"


def test_scenarios_without_store_operations_get_the_current_counter():
    for lines in "", "AT 9 READ # all", "AT 9 READ VIA 2", "AT 9 ADD 1":
        assert parse_scenario(f"MAX_NNB: 3\nNODE: counter\n{lines}\n", "new").workload
    today = find_node("counter").reference
    for rest in "counter\nAT 5 ADD 1", today:
        with pytest.raises(
            rs.ScenarioError, match="READ has unexpected extra text, starting at 'likes'"
        ):
            parse_scenario(f"MAX_NNB: 3\nNODE: {rest}\nAT 9 READ likes\n", "new")
