"""The rule of `assumptions.md`: a run inside the declared fault model is checked in full."""

from pathlib import Path
from typing import NamedTuple

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import ExhaustiveSchedules, RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.search.survey import survey
from ringscope.checking.audit.lost_state import max_lost_peers
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.faults.peers import Fail, Leave
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import NODES_DIR

NODES = Path(__file__).parent / "fault_model"


class Mistake(NamedTuple):
    """A node that violates `broken`, until each text in `fix` is replaced."""

    broken: str
    fix: dict[str, str]


SYNCHRONOUS_BACKUP = """self.store[key] = value
            self.send(2, "copy", data=dict(self.store))
            self.reply(client)"""
REELECTION = """self.heard = dict.fromkeys(self.peers, 0)
        self.turns = 0

    def tick(self):
        self.turns += 1
        self.send(self.peers, "alive")
        alive = [peer for peer, turn in self.heard.items() if self.turns - turn < 10]
        self.role = "leader" if self.id == max([self.id, *alive]) else "follower"

    def on_alive(self, sender):
        self.heard[sender] = self.turns"""
REMOVAL = """self.send(self.peers, "alive")
        self.members = {p: t for p, t in self.members.items() if self.now - t < 15}
        self.members[self.id] = self.now"""
SAVED_STORE = 'self.store = self.disk.setdefault("store", {})'
MISTAKES = {
    "duel": Mistake("eventually", {"HEARTBEAT = 25": "HEARTBEAT = 3"}),
    "elects_once": Mistake("eventually", {"self.after(3, self.elect)": REELECTION}),
    "ghost": Mistake("completeness", {"self.now % 40 == 0": "self.now == 0"}),
    "hasty": Mistake("accuracy", {"TIMEOUT = 3": "TIMEOUT = 14"}),
    "lazy_backup": Mistake(
        "consistency",
        {
            "self.store[key] = value\n            self.reply(client)": SYNCHRONOUS_BACKUP,
        },
    ),
    "never_removes": Mistake("completeness", {'self.send(self.peers, "alive")': REMOVAL}),
    "refuses": Mistake("progress", {'"started" in self.disk': "False"}),
    "sequencer": Mistake("eventually", {"restarts=False": "restarts=False, reliable=[1]"}),
    "slow": Mistake("eventually", {"TIMEOUT = 28": "TIMEOUT = 10"}),
    "small_group": Mistake("eventually", {">= 4": ">= len(self.peers)"}),
    "unsaved": Mistake(
        "durability",
        {"def start(self):": f"def start(self):\n        {SAVED_STORE}"},
    ),
}
OWN_ATTRIBUTE = {
    "self.store": "self.data",
    "def start(self):": "def start(self):\n        self.data = {}",
}


def source_of(name, edits=()):
    path = NODES / f"{name}.py"
    source = (path if path.exists() else NODES_DIR / f"{name}.py").read_text("utf-8")
    for old, new in dict(edits).items():
        assert old in source, old
        source = source.replace(old, new)
    return source


def load(name, edits=()):
    return scenario_of(from_source(name.replace("-", "_"), source_of(name, edits)))


def searched(scenario, schedules, **options):
    *_, progress = search(RandomSchedules(scenario), 0, schedules, **options)
    return progress


def check_of(progress, name):
    [check] = [check for check in progress.coverage.checks if check.name == name]
    return check


def first_violated(scenario, schedules=100):
    for progress in search(RandomSchedules(scenario), 0, schedules):
        if progress.broken:
            return {name for _, name in progress.broken}
    return set()


@pytest.fixture
def hunt_in_shell(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)

    def hunt(name, *options, edits=()):
        Path("node.py").write_text(source_of(name, edits), "utf-8")
        return CliRunner().invoke(main, ["hunt", "node.py", "--jobs", "1", *options])

    return hunt


# --- wrong nodes are caught, and correct ones pass ---


@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_search_finds_the_mistake_of_each_faulty_node(name):
    assert MISTAKES[name].broken in first_violated(load(name))


@pytest.mark.slow
@pytest.mark.parametrize("name", MISTAKES)
def test_search_checks_the_corrected_node_and_finds_nothing(name):
    progress = searched(load(name, MISTAKES[name].fix), 50)
    assert (progress.broken, progress.coverage.lacking) == ({}, [])
    assert check_of(progress, MISTAKES[name].broken).checked >= 10


@pytest.mark.slow
@pytest.mark.parametrize("name", ["lazy_backup", "unsaved"])
def test_mistake_is_found_whatever_the_attribute_with_the_data_is_called(name):
    assert MISTAKES[name].broken in first_violated(load(name, OWN_ATTRIBUTE))


@pytest.mark.slow
def test_search_finds_that_two_phase_commit_makes_no_progress_after_a_crash():
    tolerant = load("two-phase-commit", {"    TIMEOUT = 8": "    tolerates = 1\n    TIMEOUT = 8"})
    assert first_violated(tolerant) == {"progress"}


@pytest.mark.slow
def test_promise_does_not_hide_violations_of_other_properties():
    progress = searched(load("hasty"), 8, promise=["completeness"])
    assert {name for _, name in progress.broken} == {"accuracy"}


def test_every_declared_size_is_searched():
    assert {*survey(load("small_group")).sizes} == {3, 4, 5, 6, 7}


# --- accuracy ---


@pytest.mark.parametrize(
    ("assumed", "fault", "counts"),
    [
        ("loss=False, delay=6, skew=0", "PAUSE 2 UNTIL 26", True),
        ("delay=6", "DELAY 6 UNTIL 40", True),
        ("delay=6", "CUT FROM 2 TO 1 UNTIL 40", False),
        ("loss=False", "DELAY 6 UNTIL 40", False),
        ("skew=9", "SKEW 1 BY 9 UNTIL 40", True),
        ("delay=6", "SKEW 1 BY 9 UNTIL 40", False),
    ],
)
def test_false_alarm_counts_if_the_node_has_declared_a_bound_for_the_fault(assumed, fault, counts):
    scenario = load(
        "hasty",
        {
            "loss=False, delay=6, skew=0": assumed,
            "TICKS: 150": f"TICKS: 50\\nAT 20 {fault}",
            '"alive")': '"alive", sent=self.now)',  # so that a wrong clock matters
            "sender):\n        self.members[sender] = self.now": (
                "sender, sent):\n        self.members[sender] = sent"
            ),
        },
    )
    assert first_violation(scenario, 1, ["accuracy"]).property == "accuracy"
    assert bool(first_violation(scenario, 1)) == counts


# --- lost state ---


@pytest.mark.parametrize(
    ("declared", "peers", "most"),
    [
        ("pass", 5, 1),
        ("pass", 1, 0),
        ("tolerates = 'minority'", 5, 2),
        ("assumes = rs.Assumptions(crashes=3)", 5, 3),
        ("assumes = rs.Assumptions(crashes=3)", 3, 2),
        ("assumes = rs.Assumptions(crashes=2); tolerates = 1", 5, 2),
    ],
)
def test_peers_that_may_lose_their_state_follow_from_the_declarations(declared, peers, most):
    scenario = load("three_copies", {"    workload =": f"    {declared}\n    workload ="})
    assert max_lost_peers(scenario, peers) == most


@pytest.mark.parametrize("edits", [{}, OWN_ATTRIBUTE])
def test_store_is_not_blamed_when_all_its_peers_reboot_in_turn(edits):
    reboots = "".join(f"\\nAT {n}0 FAIL {n - 1}\\nAT {n}1 RESTART {n - 1}" for n in (2, 3, 4))
    lines = f"TICKS: 80\\nAT 5 WRITE x 1{reboots}\\nAT 60 READ x"
    scenario = load("three_copies", {"TICKS: 150": lines, **edits})
    assert first_violation(scenario, 1) is None
    assert "By tick 30, too many peers" in first_violation(scenario, 1, ["consistency"]).excuse


@pytest.mark.slow
def test_most_schedules_of_a_store_without_disks_stay_inside_its_model():
    progress = searched(load("three_copies"), 50)
    assert not progress.broken
    assert 0 < check_of(progress, "consistency").skipped["lost-newest"] < 10


# --- reliable peers ---


def reliable_sequencer(reliable="[1]"):
    return load("sequencer", {"restarts=False": f"restarts=False, reliable={reliable}"})


@pytest.mark.slow
def test_schedules_crash_every_peer_except_the_reliable_peer():
    plan = RandomSchedules(reliable_sequencer())
    lines = [line for number in range(40) for line in plan.schedule(number).scenario.timeline]
    assert {line.peer for line in lines if isinstance(line, Fail | Leave)} == {2, 3}


def test_exhaustive_search_crashes_only_peers_that_are_not_reliable():
    plan = ExhaustiveSchedules(reliable_sequencer(), "FAIL", 5, 5)
    lines = [str(plan.schedule(number).scenario.timeline[0]) for number in range(plan.count)]
    assert lines == ["AT 5 FAIL 2", "AT 5 FAIL 3"]


def test_crash_of_a_reliable_peer_is_outside_the_assumptions():
    verdicts = rs.judge_run(reliable_sequencer().with_actions([Fail(1, 1)]))
    assert {verdict.name: verdict.kind for verdict in verdicts}["eventually"] == "outside"
    assert "that peer 1 never crashes or leaves. But at tick 1" in verdicts[-1].text


def test_default_scenario_crashes_no_reliable_peer():
    edits = {"SCENARIO =": "OTHER =", "restarts=False": "restarts=False, reliable=[4]"}
    assert [*map(str, load("sequencer", edits).timeline)] == ["AT 100 FAIL 5"]


def test_search_refuses_a_reliable_peer_that_is_not_in_the_group():
    with pytest.raises(rs.ScenarioError, match="peer 7 never crashes or leaves, but MAX_NNB is 3"):
        searched(reliable_sequencer("[7]"), 1)


@pytest.mark.parametrize("value", [True, 1, "1", [0], [1.0], None])
def test_reliable_has_to_be_a_list_of_peers(value):
    with pytest.raises(
        ValueError,
        match=r"such as \[1\] \(for a network that loses no messages, write loss=False\)",
    ):
        rs.Assumptions(reliable=value)


def test_repr_of_assumptions_shows_reliable_peers_as_a_sorted_list():
    assert repr(rs.Assumptions(reliable={2, 1})) == "rs.Assumptions(reliable=[1, 2])"
    assert rs.Assumptions(reliable=[]) == rs.Assumptions()


# --- what the search says in the end ---


@pytest.mark.slow
def test_search_that_has_checked_nothing_does_not_pass(hunt_in_shell):
    result = hunt_in_shell("mute", "--schedules", "16")
    assert result.exit_code == 1
    assert "consistency: checked in 0 of 16 schedules" in result.stdout
    assert "No client has received an answer about a key that was written" in result.stdout
    assert result.stdout.endswith("Not passed: consistency was not checked in any schedule.\n")


@pytest.mark.slow
def test_library_warns_about_a_search_that_has_checked_nothing(caplog):
    findings = rs.hunt(load("mute"), schedules=4)
    assert ([*findings], findings.coverage.lacking) == ([], ["consistency"])
    assert "Not passed: consistency" in caplog.text


@pytest.mark.slow
def test_search_around_a_scenario_outside_the_assumptions_does_not_pass():
    progress = searched(rs.load(load("hasty"), "AT 0 DROP 0.1"), 8)
    assert check_of(progress, "accuracy").skipped == {"outside": 8}
    assert "accuracy" in progress.coverage.lacking


@pytest.mark.slow
def test_search_warns_if_liveness_was_never_checked_with_a_peer_down(hunt_in_shell):
    result = hunt_in_shell("elects_once", "--schedules", "16", edits={"tolerates = 1": ""})
    assert result.exit_code == 0
    assert (
        "(0 with a peer down). If this property has to hold while a peer is down, declare"
        in result.stdout
    )
    assert "Tried" not in result.stdout


@pytest.mark.slow
def test_search_warns_if_an_eventually_condition_becomes_false_again(hunt_in_shell):
    result = hunt_in_shell("duel", "--schedules", "8", edits={"eventually_always": "eventually"})
    assert result.exit_code == 0
    assert (
        "a liveness condition became true and then false again, without a fault. If the condition "
        "must stay" in result.stdout
    )


@pytest.mark.slow
def test_search_warns_about_an_invariant_that_is_false_only_for_a_paused_peer():
    progress = searched(load("paused"), 64)
    assert not progress.broken
    assert "false only because of a paused peer" in check_of(progress, "invariant").text
    strict = load("paused", {"invariant(nodes)": "invariant(nodes, paused)"})
    assert first_violated(strict, 64) == {"invariant"}


@pytest.mark.slow
def test_finding_recommends_no_assumption():
    [finding] = rs.hunt(load("unsaved"))
    assert finding.needs == ["crashes", "restarts"]
    assert "Assumptions(" not in finding.conf
