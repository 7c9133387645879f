"""A node declares what it assumes: search and verdicts stay within that, and say when not."""

import json
from dataclasses import replace
from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.checking.history.breaches import BreachTracker
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs

SNAPSHOT = Path(__file__).parent / "textbook" / "snapshot.py"
RELIABLE = rs.Assumptions(loss=False, duplication=False, reordering=False, crashes=0)


class Numbered(rs.Node):
    """Numbers its messages, and notes what its links and clocks do."""

    SCENARIO = "MAX_NNB: 3\nTICKS: 60"

    def start(self):
        self.sent, self.expected, self.latest, self.is_fifo = 0, {}, 0, True

    def tick(self):
        self.send(self.peers, "odd" if self.sent % 2 else "even", number=self.sent, at=self.now)
        self.sent += 1

    def on_even(self, sender, number, at):
        self.is_fifo &= number == self.expected.get(sender, 0)
        self.expected[sender] = number + 1
        self.latest = max(self.latest, self.now - at - 1)

    def on_odd(self, sender, number, at):
        self.on_even(sender, number, at)


class Fifo(Numbered):
    @staticmethod
    def invariant(nodes, paused):
        """Each link delivers every message once, and in order."""
        return all(node.is_fifo for node in nodes)


class Punctual(Numbered):
    @staticmethod
    def invariant(nodes, paused):
        """No message is more than 3 ticks late."""
        return all(node.latest <= 3 for node in nodes)


def assuming(assumptions, base=Fifo):
    return type(base.__name__, (base,), {"assumes": assumptions})


def scenario_of(node, lines=""):
    return rs.load("MAX_NNB: 5\nTICKS: 45\n" + lines.replace("; ", "\n"), node=node)


def breaches(scenario, seed=1):
    tracker = BreachTracker(scenario.assumptions, scenario.peers)
    RunInputs.of(scenario, seed).run([tracker])
    return [*tracker.breaches]


def verdicts(scenario):
    return {verdict.name: verdict for verdict in rs.judge_run(scenario)}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "value", "inside", "outside"),
    [
        ("loss", False, "CLOG FROM 1 TO 2 UNTIL 30", "CUT FROM 1 TO 2 UNTIL 11"),
        ("loss", False, "FAIL 2", "PARTITION HALVES"),
        ("loss", False, "DUPLICATE 0.5", "DROP MESSAGE odd"),
        ("duplication", False, "DELAY 1-4", "DUPLICATE MESSAGE odd"),
        ("reordering", False, "DELAY 3", "DELAY 3 UNTIL 20"),
        ("reordering", False, "PAUSE 2 UNTIL 30", "DELAY 1-2"),
        ("reordering", False, "DUPLICATE 0.5", "REORDER 0.5"),
        ("delay", 3, "DELAY 1-3", "DELAY 1-4"),
        ("delay", 3, "PAUSE 2 UNTIL 13", "PAUSE 2 UNTIL 14"),
        ("delay", 3, "SLOW 2 EVERY 4", "CLOG FROM 1 TO 2"),
        ("delay", 3, "DELAY 2 FROM 1 TO 2; AT 10 DELAY 2 FROM 2 TO 1",
         "DELAY 2; AT 10 SLOW 2 EVERY 3"),
        ("delay", 3, "CLOG FROM 1 TO 2 UNTIL 13; AT 14 CLOG FROM 1 TO 2 UNTIL 17",
         "CLOG FROM 1 TO 2 UNTIL 13; AT 13 CLOG FROM 1 TO 2 UNTIL 16"),
        ("crashes", 0, "LEAVE 2", "FAIL 2"),
        ("crashes", 1, "FAIL 2; AT 20 RESTART 2; AT 20 FAIL 3", "FAIL 2; AT 20 FAIL 3"),
        ("crashes", "minority", "FAIL HALF", "FAIL HALF; AT 20 FAIL RANDOM"),
        ("restarts", False, "FAIL 2", "FAIL 2; AT 20 RESTART 2 KEEP"),
        ("skew", 2, "SKEW 2 BY -2", "SKEW 2 BY -3"),
        ("peers", (4, 5), "LEAVE 2", "JOIN 6"),
        ("peers", (5, None), "JOIN 6", "LEAVE 2"),
    ],
)  # fmt: skip
def test_each_assumption_is_breached_only_beyond_its_limit(name, value, inside, outside):
    node = assuming(rs.Assumptions(**{name: value}), Numbered)
    assert breaches(scenario_of(node, f"AT 10 {inside}")) == []
    assert breaches(scenario_of(node, f"AT 10 {outside}")) == [name]


@pytest.mark.slow
def test_violation_outside_the_assumptions_counts_only_with_allow():
    node, lost = assuming(RELIABLE), "AT 10 DROP 0.5"
    assert "assumptions" not in verdicts(scenario_of(node))
    outside = verdicts(scenario_of(node, lost))
    assert (outside["assumptions"].standing, outside["assumptions"].kind) == ("open", "outside")
    assert (outside["invariant"].standing, outside["invariant"].kind) == ("open", "outside")
    assert "ALLOW: loss" in outside["assumptions"].text
    dropped = verdicts(scenario_of(node, f"ALLOW: loss; {lost}"))
    assert (dropped["invariant"].standing, "assumptions" in dropped) == ("violated", False)


def test_violation_before_an_assumption_is_breached_counts():
    node = assuming(rs.Assumptions(crashes=0))
    assert first_violation(scenario_of(node, "AT 10 DROP 0.5; AT 30 FAIL 2"), 1).tick < 30
    assert first_violation(scenario_of(node, "AT 10 DROP 0.5; AT 10 FAIL 2"), 1) is None


def test_crash_by_an_exception_violates_code_even_if_no_crashes_are_assumed():
    class Careless(rs.Node):
        assumes = rs.Assumptions(crashes=0)

        def tick(self):
            assert self.now < 9

    assert verdicts(scenario_of(Careless))["code"].standing == "violated"


def test_peers_start_together_if_the_node_assumes_reliable_links():
    assert verdicts(rs.load("MAX_NNB: 12\nTICKS: 9", node=assuming(RELIABLE)))["invariant"].kept
    assert not verdicts(rs.load("MAX_NNB: 12\nTICKS: 9", node=Fifo))["invariant"].kept


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    ("base", "assumptions"),
    [
        (Fifo, RELIABLE),
        (Fifo, replace(RELIABLE, crashes=2, restarts=False, peers=5)),
        (Punctual, rs.Assumptions(delay=3, skew=0, crashes="minority")),
    ],
)
def test_search_draws_only_schedules_within_the_assumptions(base, assumptions):
    scenario, verbs = rs.load(assuming(assumptions, base), peers=5), set()
    plans = [RandomSchedules(scenario), RandomSchedules(scenario, faults=["mixed", "blackout"])]
    for drawn, seed, _ in (plan.schedule(number) for plan in plans for number in range(20)):
        assert (breaches(drawn, seed), first_violation(drawn, seed)) == ([], None), drawn.text
        verbs |= {action.verb() for action in drawn.timeline}
    assert {"CLOG", "PAUSE"} <= verbs
    assert ("FAIL" in verbs) == bool(assumptions.crashes)


@pytest.mark.slow
def test_allow_list_may_contain_spaces():
    assert [*rs.hunt(assuming(RELIABLE, Numbered), allow="loss, duplication", schedules=1)] == []


@pytest.mark.slow
@pytest.mark.release
def test_finding_names_the_required_fault_that_the_node_allows():
    [found] = rs.hunt(assuming(replace(RELIABLE, duplication=True)), schedules=40)
    assert found.needs[0] == "duplication"
    assert found.advice[0].startswith("This violation needs")


@pytest.mark.slow
def test_finding_with_allow_all_keeps_only_the_required_allowance():
    [lesson] = rs.hunt(assuming(RELIABLE), allow="all", schedules=40)
    assert rs.load(lesson.conf).allow == ",".join(lesson.needs[:1])
    assert not verdicts(rs.load(lesson.conf))["invariant"].kept


def test_search_counts_runs_whose_base_scenario_breaches_the_assumptions():
    plan = RandomSchedules(scenario_of(assuming(RELIABLE), "AT 10 DROP 0.5"), faults=["none"])
    *_, tried = search(plan, schedules=2)
    assert (tried.broken, tried.coverage.excuses) == ({}, {"outside": 2})


@pytest.mark.slow
def test_finding_for_a_slow_protocol_suggests_a_longer_operation_timeout():
    class Slow(rs.Node):
        SCENARIO = "MAX_NNB: 3\nTICKS: 120"

        def read(self, client, key):
            self.after(15, self.refuse, client)

    [found] = rs.hunt(Slow, schedules=20)
    assert "OPERATION_TIMEOUT: 30" in found.advice


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"faults": ["loss"]}, "--allow loss"),
        ({"faults": ["crash"]}, "--allow crashes"),
        ({"allow": "skew"}, "choose from loss, duplication, reordering, crashes"),
    ],
)
def test_a_search_that_contradicts_the_assumptions_is_refused(options, message):
    with pytest.raises(rs.ScenarioError, match=message):
        next(rs.hunt(assuming(RELIABLE), **options))


@pytest.mark.parametrize(
    "typed", ["loss,crashes", "Crashes, LOSS", "loss and crashes", "loss crashes"]
)
def test_allow_list_accepts_common_separators_and_any_case(typed):
    scenario = scenario_of(assuming(RELIABLE), f"ALLOW: {typed}  # why not; SEED: 3")
    assert (scenario.assumptions.declared, scenario.seed) == (["duplication", "reordering"], 3)


@pytest.mark.parametrize(
    "wrong", [{"loss": 0}, {"crashes": False}, {"delay": -1}, {"peers": (5, 3)}, {"peers": 0}]
)
def test_invalid_assumption_value_is_refused(wrong):
    with pytest.raises(ValueError, match=f"the assumption {next(iter(wrong))} must be"):
        rs.Assumptions(**wrong)


def test_unrelated_attribute_named_assumes_declares_no_assumptions():
    class Older(rs.Node):
        assumes = "no loss"

        def start(self):
            self.motto = self.assumes

    assert (rs.load(Older).assumptions.declared, rs.load(Older).notes) == ([], ())
    [note] = rs.load(assuming("no loss")).notes
    assert "rs.Assumptions(" in note


@pytest.mark.parametrize("before", ["", "    def start(self): self."])
def test_misplaced_assumes_declaration_gets_a_note_with_a_fix(tmp_path, before):
    node = "import ringscope as rs\nclass Peer(rs.Node):\n    def tick(self): pass\n"
    (path := tmp_path / "peer.py").write_text(f"{node}{before}assumes = rs.Assumptions(crashes=0)")
    [note] = rs.load(path).notes
    assert "in the class, outside its methods" in note


def test_the_default_scenario_is_within_the_assumptions():
    class Trio(rs.Node):
        assumes = rs.Assumptions(peers=3, crashes=0)

    assert (rs.load(Trio).peers, rs.load(Trio).timeline) == (3, ())


@pytest.mark.slow
def test_chandy_lamport_snapshot_fails_if_reordering_is_allowed(tmp_path):
    options = "--allow", "reordering", "--jobs", "1", "--schedules", "40", "--out", str(tmp_path)
    result = CliRunner().invoke(main, ["hunt", str(SNAPSHOT), *options, "--json"])
    assert (result.exit_code, json.loads(result.stdout)["needs"][0]) == (1, "reordering")
