"""A key that no client reads again has an explanation, and so has the crash that cost it."""

from collections import Counter

import pytest
from click.testing import CliRunner
from msgspec.structs import replace
from tests.analysis.why.fact_checks import check, check_headline
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import SOLUTION, edited_node, false_facts

from ringscope import events as e
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import node_code, parse_with_node

HEAD = "MAX_NNB: 8\nTICKS: 220\nAT 70 CREATE tea hot\nAT 71 CREATE milk cold\n"
CRASH = "AT 120 FAIL REPLICAS 3 tea"
CODES = {
    "built-in": lambda: None,
    "Python": lambda: edited_node("store.py", "", ""),
    "C++": lambda: node_code(SOLUTION),
}
#: Peer 1 keeps all keys where Ringscope cannot see them.
HIDDEN = """
import ringscope as rs

class Hidden(rs.Node):
    def start(self):
        self.values = {}

    def create(self, op, key, value):
        self.values[key] = value
        self.reply(op)

    def read(self, op, key):
        self.reply(op, self.values[key]) if key in self.values else self.refuse(op)
"""


def simulated(text, code=None):
    if code is None:
        return SimulatedRun(RunInputs.of(parse_scenario(text, "test")))
    return SimulatedRun(RunInputs.of(parse_with_node(text, "test", "test", code)))


def explain(run, query):
    explanation = query.answer(run.inputs.rerun())
    assert list(false_facts(explanation, run, Counter())) == []
    return explanation


@pytest.mark.parametrize(
    "kind",
    ["built-in", "Python", pytest.param("C++", marks=[pytest.mark.slow, pytest.mark.posix("C++")])],
)
def test_lost_key_is_explained_by_its_holders_their_crash_and_the_read_of_the_audit(kind):
    run = simulated(f"{HEAD}{CRASH}\n", CODES[kind]())
    a, b, c = sorted(event.peer for event in run.of(e.PeerFailed))
    explanation = explain(run, WhyKey("tea"))
    assert explanation.question == "Why is key tea lost?"
    assert explanation.headline == f"Peers {a}, {b} and {c} crashed, so key tea is lost."
    assert explanation.without == (CRASH,)
    assert f"Peers {a}, {b} and {c} stored 'hot' for key tea." in repr(explanation)
    assert repr(explanation).endswith("reported that the read had failed.")

    crash = explain(run, WhyIncident(120))
    assert "tea" in crash.headline
    assert "same result" not in crash.in_full()


def test_key_is_explained_as_of_the_tick_in_the_question():
    run = simulated(f"{HEAD}{CRASH}\n")
    assert explain(run, WhyKey("tea", 120)).question == "Why is key tea stored where it is?"
    assert explain(run, WhyKey("tea", 121)).question == "Why is key tea lost?"


def test_crash_names_its_keys_although_a_later_crash_would_have_lost_them_too():
    holders = {event.peer for event in simulated(HEAD).of(e.CopyStored, key="tea")}
    ticks = {peer: 120 if peer in holders else 210 for peer in range(1, 9)}
    lines = "".join(sorted(f"AT {tick} FAIL {peer}\n" for peer, tick in ticks.items()))
    assert "tea" in explain(simulated(HEAD + lines), WhyIncident(120)).headline


def test_harmless_crash_after_the_last_operation_says_nothing_about_operations_or_keys():
    explanation = explain(simulated(f"{HEAD}AT 120 FAIL 3\n"), WhyIncident(120))
    assert explanation.answer == explanation.headline == "The scenario has AT 120 FAIL 3."


@pytest.mark.parametrize(
    ("write", "question"),
    [("DELETE tea", "back after a delete"), ("UPDATE tea iced", "wrong")],
)
def test_old_value_that_spreads_again_is_explained(write, question):
    # Two replicas get the write and then crash. The third has missed it, and repairs the key.
    code = CODES["Python"]()
    first, second, third = (
        event.peer for event in simulated(HEAD, code).of(e.CopyStored, key="tea")
    )
    lines = (
        f"AT 100 CUT FROM {first} TO {third} UNTIL 103\nAT 100 {write} VIA {first}\n"
        f"AT 110 FAIL {first}\nAT 110 FAIL {second}\n"
    )
    explanation = explain(simulated(HEAD + lines, code), WhyKey("tea"))
    assert explanation.headline.endswith(f", so key tea is {question}.")
    shown = repr(explanation)
    assert f"from peer {first} to peer {third} (request) was cut off" in shown
    assert "After tick 99, peers " in shown
    assert shown.endswith("answered with 'hot'.")


def test_wrong_key_names_a_needed_fault_that_has_hit_none_of_its_messages():
    # The wrong clock gives the earlier update the higher version. The pause does no harm.
    needed = "AT 90 SKEW 1 BY 50 UNTIL 200", "AT 100 PARTITION HALVES UNTIL 200"
    lines = (
        "AT 60 CREATE cart full",
        "AT 70 PAUSE 3 UNTIL 72",
        *needed,
        "AT 170 UPDATE cart old VIA 1",
        "AT 180 UPDATE cart new VIA 9",
    )
    run = simulated("\n".join(["MAX_NNB: 9", "TICKS: 230", *lines]))
    assert explain(run, WhyKey("cart")).without == needed


def test_key_that_is_unreadable_without_repair_names_its_last_holder():
    code = edited_node("store.py", "def members_changed(", "def unused(")
    run = simulated(f"{HEAD}AT 120 FAIL REPLICAS 2 tea\n", code)
    [holder] = run.copies("tea", 219)
    explanation = explain(run, WhyKey("tea"))
    assert f"After tick 219, peer {holder} had 'hot'." in repr(explanation)
    assert explanation.without == ("AT 120 FAIL REPLICAS 2 tea",)
    # The last tick of the run is 219.
    assert explanation.headline.endswith(
        f". From tick 120 on, only peer {holder} had key tea, and no other peer got a copy in "
        "99 ticks."
    )


def test_lost_key_of_a_store_that_hides_its_copies_is_explained():
    text = "MAX_NNB: 1\nTICKS: 60\nAT 10 CREATE tea hot\nAT 20 FAIL 1\nAT 25 RESTART 1\n"
    explanation = explain(simulated(text, from_source("hidden", HIDDEN)), WhyKey("tea"))
    assert explanation.headline.endswith("so key tea is lost.")
    assert "Ringscope cannot see copies" in repr(explanation)


def test_question_about_durability_points_to_a_lost_key(tmp_path):
    conf = tmp_path / "lost.conf"
    conf.write_text(f"{HEAD}{CRASH}\n")
    result = CliRunner().invoke(main, ["why", str(conf), "--violated", "durability"])
    key = result.output.split("--key ")[1].strip()
    result = CliRunner().invoke(main, ["why", str(conf), "--key", key])
    assert f"Why is key {key} lost?" in result.output


def test_checks_reject_an_intact_key_and_a_crash_that_did_not_matter():
    run = simulated(f"{HEAD}AT 90 PAUSE 2 UNTIL 92\n{CRASH}\n")
    explanation = explain(run, WhyKey("tea"))
    with pytest.raises(AssertionError):
        check(replace(explanation.facts[0], tick=100), run)
    headline = "The scenario paused peer 2, so key tea is lost."
    false = replace(explanation, headline=headline, without=("AT 90 PAUSE 2 UNTIL 92",))
    with pytest.raises(AssertionError, match="The effect stays"):
        check_headline(false, run)
