"""Why a property is violated: the values that broke a claim, and causes that a replay confirms."""

import re
from pathlib import Path
from random import Random

import pytest
from click.testing import CliRunner
from tests.analysis.why.answer_checker import are_causes, root_lines
from tests.checking.history.runs import with_valid_lines
from tests.peers.python.test_liveness import Leaderless, Mute, Spreading

import ringscope as rs
from ringscope.analysis.stories.build import build_story
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.events import InvariantViolated
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.scenario.with_node import parse_with_node

LEASE = (Path(__file__).with_name("cases") / "lease.py").read_text("utf-8")
#: A restarted server grants the lock at once.
NO_GRACE = LEASE.replace('"server", "unknown"', '"server", None')
#: As for release 0.8, which gave it paused peers, its invariant counts turns in the nodes.
COUNTING = NO_GRACE.replace(
    '        return sum(node.role == "holder" for node in nodes) <= 1',
    """        awake = [n for n in nodes if getattr(n, "_turns", 0) != getattr(n, "_looked", 0)]
        for node in nodes:
            node._looked = getattr(node, "_turns", 0)
        return sum(node.role == "holder" for node in awake) <= 1

    def tick(self):
        self._turns = getattr(self, "_turns", 0) + 1""",
)
REBOOT = "MAX_NNB: 4\nTICKS: 70\nSEED: 2\nAT 58 FAIL 1\nAT 58 RESTART 1 KEEP\n"


def inputs(source, text):
    return RunInputs.of(parse_with_node(text, "lock", "lock.conf", from_source("lock", source)))


def story(rerun):
    return [(step.tick - 1, step.text) for step in [*build_story(rerun)][-1].steps]


def values(explanation):
    return " ".join(step.text for step in explanation.steps if step.part == "effect")


def why(node, *lines, name="invariant", peers=3):
    text = f"MAX_NNB: {peers}\nTICKS: 120\n" + "".join(f"AT {line}\n" for line in lines)
    return rs.run(text, node=node).why(violated=name)


@pytest.mark.slow
@pytest.mark.parametrize("source", [NO_GRACE, COUNTING], ids=["plain", "counting"])
def test_lock_violation_shows_both_holders_and_how_they_acquired_the_lock(source):
    rerun = inputs(source, REBOOT).rerun()
    explanation = WhyProperty("invariant").answer(rerun)
    assert "is false at tick 59. " in explanation.answer
    assert values(explanation) == "Peers 3 and 4 have role = 'holder'."
    assert root_lines(explanation) == {"AT 58 FAIL 1", "AT 58 RESTART 1 KEEP"}
    assert re.search(
        r"52  Peer 4 ran give_up.*changed role from 'holder' to 'waiting'", explanation.in_full()
    )
    assert "changed owner from None to (4, 1, 6) and" in explanation.in_full()
    scenes = story(rerun)
    of_4 = [
        (tick, m[1]) for tick, text in scenes if (m := re.match(r"Peer 4 now has `(.*?)`", text))
    ]
    assert of_4 == [(39, "role = holder"), (52, "role = waiting"), (59, "role = holder")]
    [last] = (text for _, text in scenes if "is violated" in text)
    assert last.endswith("4 have `role = holder`. The reason: peer 1 crashed and came back.")


@pytest.mark.slow
def test_correct_lease_violates_no_property_when_its_holder_is_paused():
    for tick in range(20, 60, 4):
        text = "MAX_NNB: 4\nTICKS: 110\n" + f"AT {tick} PAUSE 2 UNTIL 100\nAT {tick} SLOW 3 EVERY 9"
        assert all(verdict.kept for verdict in rs.judge_run(inputs(LEASE, text).scenario))


class Chooser(rs.Node):
    def start(self):
        self.chosen, self.noise = {}, self.random.random()

    def create(self, client, key, value):
        self.chosen[key] = value

    @staticmethod
    def invariant(nodes):
        """Only one value is chosen for a key."""
        first = {}
        return all(first.setdefault(k, v) == v for node in nodes for k, v in node.chosen.items())


CHOICES = "5 CREATE w z VIA 1", "6 CREATE x a VIA 1", "7 CREATE x a VIA 1", "9 CREATE x b VIA 3"


def test_only_the_key_and_the_peers_that_disagree_are_shown():
    explanation = why(Chooser, "4 CREATE y c VIA 2", *CHOICES)
    assert (explanation.tick, values(explanation)) == (
        9,
        "Peer 1 has chosen['x'] = 'a'. Peer 3 has chosen['x'] = 'b'.",
    )
    assert explanation.answer.endswith("No fault had happened.")
    run = rs.run("MAX_NNB: 3\nTICKS: 20\nAT " + "\nAT ".join(CHOICES), node=Chooser)
    shown = "Peer 1 has `chosen['x'] = a`. Peer 3 has `chosen['x'] = b`."
    assert any(shown in text for _, text in story(RunInputs.of(run.scenario).rerun()))


def test_invariant_with_any_shows_the_last_peer_that_satisfied_it():
    class Abdicating(rs.Node):
        def tick(self):
            self.leads = self.id == 2 and self.now < 9

        @staticmethod
        def invariant(nodes):
            return any(node.leads for node in nodes)

    assert values(why(Abdicating)) == "Peer 2 has leads = False."
    assert values(why(Abdicating, "5 FAIL 2")) == "Peers 1 and 3 have leads = False."


def test_long_lists_are_shown_from_their_first_difference():
    class Logger(rs.Node):
        def tick(self):
            self.log = [
                *getattr(self, "log", []),
                "odd" if (self.id, self.now) == (2, 50) else "ok",
            ]

        @staticmethod
        def invariant(nodes):
            assert all(node.log == nodes[0].log for node in nodes)

    shown = values(why(Logger, peers=2))
    assert shown == "Peer 1 has log[50:] = ['ok']. Peer 2 has log[50:] = ['odd']."


def test_invariant_that_bypasses_the_proxies_is_shown_with_all_attributes():
    class Prying(rs.Node):
        def tick(self):
            self.late = self.now > 3

        @staticmethod
        def invariant(nodes):
            return not any(vars(node).get("late") for node in nodes)

    assert values(why(Prying)) == "Peers 1, 2 and 3 have late = True."


def test_later_fault_that_violates_a_property_again_does_not_hide_the_first_cause():
    lines = "10 UPDATE k a", "12 FAIL 1", "13 RESTART 1", "66 FAIL 2", "67 RESTART 2"
    explanation = why(Spreading, *lines, name="convergence")
    assert "peer 1 has no value" in explanation.answer
    assert root_lines(explanation) == {"AT 12 FAIL 1", "AT 13 RESTART 1"}
    assert explanation.answer.endswith("would not have been violated up to tick 65.")


@pytest.mark.slow
def test_liveness_violations_are_explained():
    explanation = why(Leaderless, "40 FAIL 1", "50 RESTART 1", name="eventually")
    assert (values(explanation), explanation.without) == (
        "Peers 1, 2 and 3 have leads = False.",
        ("AT 40 FAIL 1",),
    )
    assert "peer 2 ran read(key='mute') and sent nothing" in values(
        why(Mute, "60 READ mute VIA 2", name="progress")
    )


def test_why_property_raises_for_an_unviolated_or_unknown_property():
    with pytest.raises(QueryError, match="invariant is not violated in the first 120 ticks"):
        why(Chooser)
    with pytest.raises(
        QueryError, match="no property 'accuracy'; its properties are code, invariant"
    ):
        why(Chooser, name="accuracy")


def test_why_command_explains_a_violated_invariant(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("lock.py").write_text(NO_GRACE, "utf-8")
    Path("reboot.conf").write_text(REBOOT, "utf-8")
    done = CliRunner().invoke(main, "why reboot.conf --node lock.py --violated invariant")
    assert (done.exit_code, "Peers 3 and 4 have role = 'holder'" in done.output) == (0, True)


@pytest.mark.slow
def test_reruns_confirm_that_root_causes_of_random_violations_are_true_and_complete():
    checked = 0
    for seed in range(16):
        random, lines = Random(seed), []
        for peer in (1, 1, random.randint(2, 4)):
            tick = random.randint(10, 50)
            lines += [(tick, f"FAIL {peer}"), (tick + random.randint(1, 3), f"RESTART {peer} KEEP")]
        lines.append((random.randint(5, 40), f"PAUSE {random.randint(2, 4)} UNTIL 55"))
        run = inputs(NO_GRACE, with_valid_lines(f"MAX_NNB: 4\nTICKS: 70\nSEED: {seed}\n", lines))
        if (tick := violated_at(run, ())) is None:
            continue
        explanation = WhyProperty("invariant").answer(run.rerun())
        until = (
            int(m[1]) if (m := re.search(r"violated up to tick (\d+)", explanation.answer)) else 70
        )

        def holds_without(lines, run=run, until=until):
            return (violated_at(run, lines) or 99) > until

        assert are_causes(root_lines(explanation), holds_without), explanation
        for line in (str(action) for action in run.scenario.timeline if action.tick <= tick):
            assert line in explanation.in_full() or not holds_without({line}), (line, explanation)
        checked += 1
    assert checked >= 4


def violated_at(run, lines):
    cluster = run.cluster()
    cluster.cancel_actions([action for action in run.scenario.timeline if str(action) in lines])
    events = (event for _ in range(cluster.ticks) for event in cluster.step())
    return next((event.tick for event in events if isinstance(event, InvariantViolated)), None)


class Fragile(rs.Node):
    SCENARIO = "MAX_NNB: 3\nTICKS: 30"
    assumes = rs.Assumptions(crashes=0)

    def start(self):
        self.age = 0

    def tick(self):
        self.age += 1
        if self.id == 2 and self.age == 5:
            raise ValueError("of its own")

    @staticmethod
    def invariant(nodes):
        """No peer grows old."""
        return all(node.age < 10 for node in nodes)


def test_exception_does_not_count_as_a_crash_that_exempts_a_later_violation():
    [verdict] = (
        verdict for verdict in rs.judge_run(rs.load(Fragile)) if verdict.name == "invariant"
    )
    assert rs.run(Fragile).why(violated="invariant").tick == verdict.violated_at
