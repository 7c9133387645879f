"""Nodes, workloads and searches that worked in release 0.10.0, and that 0.11.0 refused."""

from decimal import Decimal
from math import inf
from textwrap import dedent

import pytest
from click.testing import CliRunner
from tests.nodes.test_node import scenario

import ringscope as rs
from ringscope.cli import main
from ringscope.hunting import ExhaustiveSchedules, RandomSchedules, quiet_scenario, search
from ringscope.nodes.cpp.folder import read_solution
from ringscope.nodes.loading.code import from_source
from ringscope.scenario.with_node import scenario_of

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


def passes(played, **settings):
    return rs.run(played, **settings).properties.kept.all()


# --- timers ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("rules", [9, 10, None])
def test_cancel_of_none_gets_one_warning_under_all_rules(rules, caplog):
    code = from_source(f"phases_{rules}", PHASES)
    assert passes(scenario_of(code), **({"rules": rules} if rules else {}))
    assert caplog.text.count(".py:9: this call does not cancel any timer") == 1


def test_run_command_passes_a_node_that_cancels_none(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "phases.py").write_text(PHASES)
    done = CliRunner().invoke(main, "run phases.py")
    assert done.exit_code == 0, done.output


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


# --- workloads and measures -----------------------------------------------------------------------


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


def test_a_base_class_of_measures_may_have_a_generator_that_is_overridden():
    class Base(rs.Measure):
        def result(self):
            yield

    class Constant(Base):
        def on_event(self, event): ...

        def result(self):
            return {"number": 7}

    assert [*rs.sweep("MAX_NNB: 2\nTICKS: 9", Constant, seeds=[1]).number] == [7]


# --- the search -----------------------------------------------------------------------------------

SMALL = quiet_scenario().with_(peers=3, ticks=90)


def count_schedules(plan, **limits):
    *_, tried = search(plan, **{"schedules": 1, **limits})
    return tried.schedules.total()


@pytest.mark.parametrize(
    "given", [{"seed": -1}, {"seed": 2**70}, {"seed": "a"}, {"operations": -1}, {"operations": 4.0}]
)
def test_random_schedules_take_the_numbers_of_release_0_10(given):
    assert count_schedules(RandomSchedules(SMALL, faults=["loss"], **given)) == 1


def test_random_schedules_accept_more_than_10000_operations():
    assert RandomSchedules(SMALL, operations=10_001).operations == 10_001


@pytest.mark.parametrize(
    "limits",
    [
        {"findings": inf}, {"findings": 2.0}, {"findings": None}, {"first": -1}, {"seconds": -1},
        {"seconds": Decimal(5)},
    ],
)  # fmt: skip
def test_a_search_takes_the_limits_of_release_0_10(limits):
    assert count_schedules(RandomSchedules(SMALL, faults=["loss"]), **limits) == 1


@pytest.mark.parametrize(
    ("fault", "given"),
    [
        ("FAIL", {"lasting": 0}), ("FAIL", {"first": -1}), ("FAIL", {"last": inf}),
        ("PAUSE", {"last": 50.0}), ("PAUSE", {"lasting": inf}),
    ],
)  # fmt: skip
def test_a_systematic_search_takes_the_numbers_of_release_0_10(fault, given):
    assert count_schedules(ExhaustiveSchedules(SMALL, fault, **given)) == 1


def test_exhaustive_search_still_refuses_a_pause_of_zero_ticks():
    with pytest.raises(rs.ScenarioError, match="`lasting` must be a whole number of at least 1"):
        ExhaustiveSchedules(SMALL, "PAUSE", lasting=0)


# --- C++ ------------------------------------------------------------------------------------------


@pytest.mark.posix("C++")
def test_a_solution_with_its_own_framework_may_keep_an_unused_include(tmp_path):
    (tmp_path / "MP1Node.h").write_text('#if 0\n#include "Log.h"\n#endif\nclass EmulNet {};\n')
    (tmp_path / "MP1Node.cpp").write_text('#include "MP1Node.h"\n')
    assert {*read_solution(tmp_path, set()).modules} == {"MP1Node.h", "MP1Node.cpp"}
