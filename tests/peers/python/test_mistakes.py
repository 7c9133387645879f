"""Code that cannot do what its author means is refused with its line; stored runs stay whole."""

import pytest
from tests.peers.python.test_node import scenario

import ringscope as rs
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation import determinism
from ringscope.simulation.scenario.with_node import scenario_of

RING = "\ndef ring(self, what): self.rung = True"

MISSING_CANCEL = "self.after(7, self.ring, a := []); a.append(1); self.cancel(self.ring, a)"


def refusal(scenario):
    with pytest.raises(rs.ScenarioError) as refused:
        _ = rs.run(scenario).history
    return str(refused.value)


@pytest.mark.parametrize(
    "method",
    [
        "def wait(self): yield self.id",
        "async def wait(self): self.rung = True",
        "async def wait(self): yield self.id",
    ],
)
@pytest.mark.parametrize("given", ["self.wait", "lambda: self.wait()"])
def test_an_async_or_generator_timer_callback_is_refused(method, given):
    setup = scenario(f"def start(self): self.after(2, {given})\n{method}")
    assert refusal(setup).startswith(
        "mine.py:4: wait must return immediately, so it cannot use async or yield"
    )


def test_a_timer_callback_may_return_a_generator_expression():
    body = "def start(self): self.after(2, self.some)\ndef some(self): return (n for n in [1])"
    assert rs.run(scenario(body)).properties.kept.all()


@pytest.mark.parametrize(
    "method",
    ["def add(self) -> None: yield", "async def start(self): pass", "def judge(self, _): yield"],
)
def test_an_async_or_generator_workload_method_is_refused(method):
    source = f"import ringscope as rs\nclass W(rs.Workload):\n def add(self): pass\n {method}\n"
    source += "class Mine(rs.Node):\n workload = W\n def add(self, client): self.reply(client)\n"
    scenario = scenario_of(from_source("mine", source + "SCENARIO = 'MAX_NNB: 1'"))
    assert refusal(scenario).startswith("mine.py:4: the workload's ")


def test_cancelling_a_timer_with_a_mutated_argument_is_refused():
    setup = scenario(f"def start(self): {MISSING_CANCEL}{RING}")
    assert refusal(setup).startswith("mine.py:3: this call does not cancel any timer; an argument")


def test_a_timer_that_is_not_set_may_be_cancelled():
    calls = "self.after(5, self.ring, [1]); self.cancel(self.ring, [2]); self.cancel(self.ring, 1)"
    assert [*rs.run(scenario(f"def start(self): {calls}{RING}")).attributes.tick] == [5, 5, 5]


def test_a_mistake_after_the_initially_checked_turns_is_refused(monkeypatch):
    monkeypatch.setattr(determinism, "CHECKED_TURNS", 60)
    body = f"def start(self): self.after(51, self.late)\ndef late(self): {MISSING_CANCEL}{RING}"
    setup = rs.load(scenario(body, ticks=60))
    assert "this call does not cancel any timer" in refusal(setup)


def test_an_ineffective_cancel_only_warns_under_rules_9(caplog):
    setup = scenario(f"def start(self): {MISSING_CANCEL}{RING}")
    assert [*rs.run(setup, rules=9).attributes.tick] == [7, 7, 7]
    assert caplog.text.count("mine.py:3: this call does not cancel any timer") == 1
    assert "this call does not cancel any timer" in refusal(setup)


def with_condition(name, statement):
    return scenario(f"""
        def start(self): self.items = [1, 2]
        def tick(self): self.send(1, "items", items=self.items)
        def on_items(self, sender, items): pass
        @staticmethod
        def invariant_innocent(nodes): return len(nodes) > 0
        @staticmethod
        def {name}(nodes): {statement}; return len(nodes) > 0
    """)


@pytest.mark.parametrize("name", ["invariant", "eventually"])
@pytest.mark.parametrize("change", ["items.reverse()", "send(1, 'items', items=0)"])
def test_an_invariant_or_condition_changing_peer_behaviour_is_refused(name, change):
    output = refusal(with_condition(name, f"nodes[1].{change}"))
    assert output.startswith(
        f"mine.py:8: {name} changes the node of peer 2, but it must only read the nodes"
    )


def test_an_invariant_setting_an_unused_node_attribute_gets_a_warning(caplog):
    assert rs.run(with_condition("invariant", "nodes[1].seen = True")).properties.kept.all()
    assert caplog.text.count("mine.py:8: invariant changes the node of peer 2") == 1


def test_a_read_only_invariant_gets_no_warning(caplog):
    looking = "nodes.reverse(); nodes[0].store.get('tea'); sorted(nodes[0].items)"
    assert rs.run(with_condition("invariant", looking)).properties.kept.all()
    assert caplog.text == ""


@pytest.mark.parametrize("name", ["invariant", "eventually"])
def test_an_invariant_or_condition_with_yield_does_not_hold(name):
    setup = scenario(f"@staticmethod\ndef {name}(nodes): yield True", ticks=120)
    verdict = rs.run(setup).properties.set_index("name").loc[name]
    assert (verdict.kept, "the function returned a generator" in verdict.text) == (False, True)
