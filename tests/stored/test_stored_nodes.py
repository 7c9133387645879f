"""A stored run includes the source of its node, so a node that once ran must still run.

Such a node may use a name that has a meaning today, or make a mistake that changes no result.
"""

from contextlib import closing
from textwrap import dedent

import pytest
from tests.peers.python.test_node import scenario

import ringscope as rs
from ringscope.peers.cpp.folder import read_solution
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node
from ringscope.server.storage.served_files import FileOffer, ServedFiles
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import parse_with_node, scenario_of
from ringscope.support.testcases import NODES_DIR

# --- names that have a meaning today --------------------------------------------------------------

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
    def simulated(line):
        name = line.split()[0]
        source = NODE.format(own=line, mixed_in="pass", name=name)
        scenario = scenario_of(from_source("old", source + handlers)).with_(peers=5)
        run = rs.run(scenario)
        verdicts = run.properties[["name", "standing", "text"]].to_dict()
        return verdicts, scenario.membership, scenario.code.features, scenario.timeline

    assert simulated(line) == simulated("harmless = 1")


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


# --- earlier versions of the examples -------------------------------------------------------------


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


@pytest.mark.slow
def test_public_server_that_offers_the_examples_has_their_old_versions(tmp_path):
    with closing(ServedFiles(FileOffer(folders=[NODES_DIR], is_public=True), tmp_path)):
        assert (tmp_path / "counter@330599759be4.py").is_file()


# --- timers ---------------------------------------------------------------------------------------

RING = "\ndef ring(self, what): self.rung = True"

PHASES = '''
import ringscope as rs
SCENARIO = "MAX_NNB: 3\\nTICKS: 80"
class Phases(rs.Node):
    def start(self):
        self.pending, self.rounds = None, 0
        self.arm(self.ping, 5)
    def arm(self, method, ticks):
        self.cancel(self.pending)  # None at first: there is nothing to cancel
        self.pending = method
        self.after(ticks, method)
    def ping(self):
        self.send(self.peers, "ping")
        self.arm(self.ping, 10)
    def on_ping(self, sender):
        self.rounds += 1
    @staticmethod
    def invariant(nodes):
        """No peer hears too much."""
        return all(node.rounds < 100 for node in nodes)
'''


def passes(simulated, **settings):
    return rs.run(simulated, **settings).properties.kept.all()


@pytest.mark.parametrize("rules", [9, 10, None])
def test_cancel_of_none_gets_one_warning_under_all_rules(rules, caplog):
    code = from_source(f"phases_{rules}", PHASES)
    assert passes(scenario_of(code), **({"rules": rules} if rules else {}))
    assert caplog.text.count(".py:9: this call does not cancel any timer") == 1


@pytest.mark.parametrize(
    ("call", "advice"),
    [
        ("self.cancel(self.after(5, self.ring, 1))", "pass the same method as to after()"),
        ("self.cancel('ring', 1)", "pass the same method as to after()"),
        (
            "self.cancel(self.ring)",
            "give cancel() the same arguments that you gave to after() for the method ring",
        ),
    ],
)
def test_a_cancel_that_names_no_timer_gets_a_warning(call, advice, caplog):
    assert passes(scenario(f"def start(self): {call}{RING}"))
    assert f"mine.py:3: this call does not cancel any timer; {advice}" in caplog.text


@pytest.mark.parametrize("script", ["def script(self): yield", "async def script(self): await"])
def test_a_handler_may_return_a_generator_that_the_node_runs_later(script, caplog):
    body = f"""
        def start(self): self.after(2, self.begin); self.after(4, self.resume)
        def begin(self): self._steps = self.script(); return self._steps
        def resume(self): self._steps.send(None)
        @__import__("types").coroutine
        def step(self): self.is_done = True; yield
        {script}{" from" * script.endswith("yield")} self.step()
    """
    run = rs.run(scenario(body))
    assert run.properties.kept.all()
    assert [*run.attributes.tick] == [4, 4, 4]
    assert caplog.text == ""


@pytest.mark.parametrize(
    "timer",
    [
        "def wait(self): self.rung = True; return self.numbers()\ndef numbers(self): yield self.id",
        "async def wait(self): pass",
    ],
)
def test_a_dropped_generator_that_loses_no_work_gets_a_warning(timer, caplog):
    assert passes(scenario(f"def start(self): self.after(2, self.wait)\n{timer}"))
    assert "must return immediately" in caplog.text


# --- claims and data ------------------------------------------------------------------------------


def test_invariant_that_changes_a_node_harmlessly_gets_a_warning(caplog):
    body = """
        def start(self): self.is_seen = False
        @staticmethod
        def invariant(nodes):
            if not nodes[0].is_seen:
                nodes[0].is_seen = True
                nodes[0].say("I was checked.")
            return len(nodes) > 0
    """
    assert passes(scenario(body))
    assert "invariant changes the node of peer 1" in caplog.text


@pytest.mark.parametrize(("saved_as", "settings"), [("cp1252", {}), ("utf-8", {"rules": 9})])
def test_data_file_opened_without_an_encoding_gets_a_warning(
    saved_as, settings, tmp_path, monkeypatch, caplog
):
    monkeypatch.setattr("locale.getpreferredencoding", lambda _: "cp1252")
    monkeypatch.setattr("io.text_encoding", lambda given: given or "locale")  # not in UTF-8 mode
    (tmp_path / "greeting.txt").write_text("Grüße", saved_as)
    source = """
        from pathlib import Path
        import ringscope as rs
        SCENARIO = "MAX_NNB: 1\\nTICKS: 9"
        TEXT = Path(__file__).with_name("greeting.txt").read_text(errors="replace")
        class Greeter(rs.Node):
            def start(self): self.text = TEXT
    """
    (tmp_path / "greeter.py").write_text(dedent(source))
    assert passes(tmp_path / "greeter.py", **settings)
    assert "greeting.txt: is opened without an encoding" in caplog.text


# --- workloads ------------------------------------------------------------------------------------


def with_workload(methods, line="ADD 1"):
    source = (
        f"from typing import Literal\nimport ringscope as rs\n"
        f"class Model(rs.Workload):\n {methods}\n"
        "class Mine(rs.Node):\n workload = Model\n"
        " def add(self, client, amount): self.reply(client, amount)\n"
        f"SCENARIO = 'MAX_NNB: 1\\nTICKS: 30\\nAT 5 {line}'"
    )
    return scenario_of(from_source("mine", source))


@pytest.mark.parametrize(
    "methods",
    [
        "def add(self, amount): return amount\n def items(self): yield 1",
        "def add(self, amount): return amount\n def draw(self, random, number): yield 'add', 1",
        "async def add(self, amount): ...\n"
        " def judge(self, operation): return None if operation.answer == 1 else 'wrong'",
    ],
)
def test_a_generator_in_a_workload_that_no_verdict_needs_gets_a_warning(methods, caplog):
    assert passes(with_workload(methods))
    assert "must return immediately" in caplog.text


def test_argument_outside_its_literal_type_gets_a_warning(caplog):
    run = rs.run(with_workload("def add(self, amount: Literal[1, 2]): return amount", "ADD 77"))
    assert (run.properties.kept.all(), run.history.operations[0].value) == (True, "77")
    assert caplog.text.count("expects 1 or 2 as its amount, but got '77'") == 1


# --- constants ------------------------------------------------------------------------------------

WITH_CONSTANT = """\
import ringscope as rs

class Mine(rs.Node):
    PERIOD = 5

    def start(self):
        self.period = self.PERIOD
"""


@pytest.mark.parametrize(
    ("title", "rules"),
    [("Period 5", 9), ("Period: long", 9), ("Period: long", 10), ("Periods 2", 10)],
)
def test_title_that_resembles_a_constant_of_the_node_stays_a_title(title, rules, tmp_path):
    node = tmp_path / "mine.py"
    node.write_text(WITH_CONSTANT)
    scenario = rs.load(f"{title}\nMAX_NNB: 3\nTICKS: 10\nRULES: {rules}\n", node=node)
    assert scenario.text.startswith(f"# {title}\n")


@pytest.mark.parametrize("line", ["PERIOD: long", "Period: 5x", "Periods = 2"])
def test_mistyped_constant_of_the_node_is_still_refused(line, tmp_path):
    node = tmp_path / "mine.py"
    node.write_text(WITH_CONSTANT)
    with pytest.raises(rs.ScenarioError, match="PERIOD"):
        rs.load(f"{line}\nMAX_NNB: 3\nTICKS: 10\n", node=node)


# --- C++ ------------------------------------------------------------------------------------------


@pytest.mark.posix("C++")
def test_a_solution_with_its_own_framework_may_keep_an_unused_include(tmp_path):
    (tmp_path / "MP1Node.h").write_text('#if 0\n#include "Log.h"\n#endif\nclass EmulNet {};\n')
    (tmp_path / "MP1Node.cpp").write_text('#include "MP1Node.h"\n')
    assert {*read_solution(tmp_path, set()).modules} == {"MP1Node.h", "MP1Node.cpp"}
