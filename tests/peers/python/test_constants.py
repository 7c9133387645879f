"""The constants of a node's class are settings: a scenario sets them, and a sweep varies them."""

import csv
import pickle
from concurrent.futures import ProcessPoolExecutor
from multiprocessing import get_context
from typing import Literal

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.checking.history.comparison import SettingDifference, changed_settings
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError, parse_scenario
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.stored_text import as_stored
from ringscope.simulation.scenario.with_node import course_scenarios, parse_with_node

PINGER = '''
from typing import Literal
from ringscope import Node

LIMIT = 7

class Pinger(Node):
    COPIES = 1  # pings in each round
    EVERY = 2 * COPIES  # ticks from round to round
    PAIR = EVERY, max(COPIES, 2)
    SHARE = 0.5
    LOUD = False
    MODE: Literal["push", "pull"] = "push"
    ROLE = "calm"
    IDLE = "idle"
    TICKS = 3
    DELAY = 0

    def start(self):
        self.seen = self.COPIES, self.EVERY, self.PAIR, self.SHARE, self.LOUD, self.MODE, self.ROLE
        self.wild, self.rest = self.ROLE == "wild", (self.TICKS, self.DELAY, self.IDLE)
        self.ping()

    def ping(self):
        for _ in range(type(self).COPIES):
            self.send(1, "ping")
        self.after(self.EVERY, self.ping)

    def on_ping(self, sender):
        pass

    @staticmethod
    def invariant(nodes):
        """Nobody is loud and wild."""
        return not any(node.LOUD and node.wild for node in nodes)
'''
HEAD = "MAX_NNB: 2\nTICKS: 12\n"
DETECTOR = """
from ringscope import Node

class Detector(Node):
    T_FAIL = 15
    T_CLEANUP = 2 * T_FAIL

    def start(self):
        self.members, self.suspects = {self.id: self.now}, set()

    def tick(self):
        self.send(self.peers, "beat")
        self.members = {p: t for p, t in self.members.items() if self.now - t <= self.T_CLEANUP}

    def on_beat(self, sender):
        self.members[sender] = self.now
"""
CRASH = "MAX_NNB: 3\nTICKS: 200\nAT 10 FAIL 3\n"


def scenario(lines="", source=PINGER, head=HEAD):
    return parse_with_node(head + lines, "mine", "mine.conf", from_source("pinger", source))


def first_node(lines):
    return RunInputs.of(scenario(lines)).run().hosting.running_nodes()[0]


def seen(lines):
    return first_node(lines).seen


def removed_after(lines):
    found = rs.sweep(scenario(lines, DETECTOR, CRASH), rs.measures.detection, seeds=[1])
    return found.removed[0]


# --- in a scenario --------------------------------------------------------------------------------


def test_a_scenario_sets_numbers_flags_and_words():
    lines = "EVERY: 5\nSHARE: 0.25\nLOUD: yes\nMODE: PULL\nROLE: Wild\n"
    assert seen(lines) == (1, 5, (5, 2), 0.25, True, "pull", "wild")


def test_constants_set_in_a_run_do_not_leak_into_the_next_run():
    assert seen("COPIES: 3\n") != seen("") == (1, 2, (2, 2), 0.5, False, "push", "calm")


def test_derived_constants_are_recomputed_unless_set_explicitly():
    assert seen("COPIES: 3\n")[:3] == (3, 6, (6, 3))
    assert seen("COPIES: 3\nEVERY: 2\n")[:3] == (3, 2, (2, 3))


@pytest.mark.parametrize(
    "typed",
    ["mode = pull", "Mode: Pull", 'MODE: "pull";', "- mode: pull # remark", "MODE:\n  pull",
     "| MODE | pull |", "MODE,pull", "MODE: pull LOUD: 0", "\tMODE\tpull\r"],
)  # fmt: skip
@pytest.mark.parametrize("text", ["{}\nMAX_NNB: 2\nNODE: {}\n", "max_nnb = 2\n{}\nnode = {}\n"])
def test_a_constant_accepts_the_same_spellings_as_a_setting(typed, text):
    found = parse_scenario(text.format(typed, scenario().node), "mine")
    assert (found.changed_constants, found.notes) == ({"MODE": "pull"}, ())
    assert as_stored(found.text) == found.text


@pytest.mark.parametrize(
    ("line", "message"),
    [
        ("MODE: pul", "line 3: MODE must be one of push, pull, found 'pul'; did you mean pull"),
        ("COPIES: 1.5", "COPIES must be a whole number, found '1.5'; write for example COPIES: 1"),
        ("LOUD: 2", "LOUD must be 0 (no) or 1 (yes)"),
        ("COPEIS: 2", "unknown key 'COPEIS'; did you mean COPIES?"),
        ("COPIES: 1\nCOPIES: 2", "COPIES was already given on line 3"),
        ("COPIES:", "COPIES has no value"),
        ("LIMIT: 3", "pinger.py:5 defines its own LIMIT, but a scenario can only set"),
        ("PAIR: 3", "pinger.py:10 defines its own PAIR, but a scenario can only set"),
        ("IDLE: busy", "defines its own IDLE, but a scenario can only set"),
        ('ROLE: "very wild"', "ROLE must be one word"),
        (
            "GONE: 3",
            "unknown key 'GONE'; remove this key, or, if it is a constant of a Python node, "
            "pass that node with --node",
        ),
        ("DELAY 3", "has no tick"),
    ],
)
def test_an_invalid_constant_line_is_refused_with_a_specific_message(line, message):
    with pytest.raises(ScenarioError) as raised:
        scenario(line + "\n")
    assert message in str(raised.value)


def test_a_derived_constant_that_raises_is_reported_with_its_formula():
    with pytest.raises(
        ScenarioError, match="with these values, cannot compute EVERY = `2 // COPIES`"
    ):
        scenario("COPIES: 0\n", PINGER.replace("2 * COPIES", "2 // COPIES"))


def test_a_missing_node_causes_no_further_errors_about_its_constants():
    with pytest.raises(ScenarioError) as raised:
        parse_scenario("MAX_NNB: 2\nMODE: pull\nNODE: elsewhere@0123456789ab\n", "mine")
    assert "\n" not in str(raised.value)
    assert "was not found" in str(raised.value)


def test_the_ticks_setting_does_not_override_a_constant_named_ticks():
    assert first_node("").rest[0] == 3


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        (
            "type(self).COPIES",
            "Pinger.COPIES",
            "but pinger.py:25 still uses the value defined in the class",
        ),
        ("after(self.EVERY", "after(Pinger.EVERY", "but pinger.py:27 still uses the value"),
        ("def ping(self)", "def ping(self, n=COPIES)", "but pinger.py:24 still uses the value"),
        ("DELAY = 0", "DELAY = [COPIES]", "but pinger.py:17 still uses the value"),
    ],
)
def test_code_keeping_the_class_value_of_a_set_constant_gets_a_note(old, new, message):
    [note] = scenario("COPIES: 2\n", PINGER.replace(old, new)).notes
    assert message in note
    assert scenario("COPIES: 2\n").notes == scenario("", PINGER.replace(old, new)).notes == ()


def test_setting_an_unread_constant_gets_a_note():
    unread = PINGER.replace("self.SHARE, ", "")
    assert scenario("SHARE: 1\n", unread).notes == ("sets SHARE, which pinger never reads",)


# --- namesakes of Ringscope's settings ------------------------------------------------------------


@pytest.mark.slow
def test_t_fail_setting_applies_to_both_the_node_and_the_property_checks():
    slow = scenario("T_FAIL: 50\n", DETECTOR, CRASH)
    assert (slow.t_fail, slow.t_cleanup, slow.notes) == (50, 100, ())
    assert removed_after("T_FAIL: 50\n") - removed_after("") == 100 - 30
    assert "violated" not in {*rs.run(slow).properties.standing}


def test_a_setting_at_its_default_value_still_overrides_the_constant():
    assert removed_after("T_CLEANUP: 20\n") - removed_after("") == 20 - 30


def test_t_cleanup_of_a_node_may_equal_t_fail_but_not_be_less():
    assert removed_after("T_CLEANUP: 15\n") - removed_after("") == 15 - 30
    with pytest.raises(ScenarioError, match="T_CLEANUP must be more than T_FAIL"):
        scenario("T_FAIL: 15\nT_CLEANUP: 14\n", DETECTOR)


@pytest.mark.slow
def test_constants_of_a_node_do_not_extend_the_deadlines_of_the_checks():
    lazy = DETECTOR.replace("15", "500")
    assert {loaded.t_cleanup for loaded in course_scenarios(from_source("lazy", lazy))} == {20}
    verdicts = rs.run(scenario("", lazy, CRASH)).properties.set_index("name").standing
    assert verdicts["completeness"] == "violated"


def test_fanout_setting_does_not_reach_a_node_using_the_built_in_gossip():
    source = PINGER.replace("DELAY = 0", "DELAY = FANOUT = 0")
    assert scenario("FANOUT: 2\n", source).changed_constants == {"FANOUT": 2}
    assert scenario("FANOUT: 2\nMEMBERSHIP: GOSSIP\n", source).changed_constants == {}


def test_scenarios_do_not_set_constants_before_rules_10():
    assert removed_after("T_CLEANUP: 20\nRULES: 9\n") == removed_after("")
    with pytest.raises(ScenarioError, match="can only set this constant with RULES: 10 or later"):
        scenario("COPIES: 2\nRULES: 9\n")


# --- identity, sweeps and searches ----------------------------------------------------------------


def test_runs_have_the_same_id_if_their_peers_have_the_same_values():
    ids = [run_id(scenario(lines), 1) for lines in ("", "COPIES: 1\n", "COPIES: 2\n", "LOUD: 1\n")]
    assert ids[0] == ids[1]
    assert len({*ids}) == 3
    assert run_id(scenario("COPIES: 2\nEVERY: 4\n"), 1) == ids[2]
    assert run_id(pickle.loads(pickle.dumps(scenario("COPIES: 2\n"))), 1) == ids[2]


def test_a_comparison_names_the_constants_that_differ():
    found = changed_settings((scenario(), 1), (scenario("MODE: pull\n"), 1))
    assert found == [SettingDifference("MODE", "push", "pull")]


class Chatter(rs.Node):
    COPIES = 1
    EVERY = 2 * COPIES
    MODE: Literal["one", "all"] = "one"

    def tick(self):
        for _ in range(self.COPIES * (self.now % self.EVERY == 0)):
            self.send(self.peers if self.MODE == "all" else 1, "hello")

    def on_hello(self, sender):
        pass


def sweep_chatter(executor=None):
    values = {"copies": [1, 4], "mode": ["one", "all"]}
    found = rs.sweep(HEAD, "messages", seeds=[1], node=Chatter, executor=executor, **values)
    return found[["copies", "mode", "messages"]].to_numpy().tolist()


def test_a_sweep_varies_the_constants_of_a_class():
    assert sweep_chatter() == [[1, "one", 12], [1, "all", 24], [4, "one", 16], [4, "all", 32]]


def test_scenario_text_can_set_constants_of_the_node_argument():
    assert [*rs.sweep(HEAD + "COPIES: 4", "messages", seed=1, node=Chatter).messages] == [16]


@pytest.mark.release
def test_a_sweep_of_constants_gives_the_same_result_in_a_worker_process():
    with ProcessPoolExecutor(1, get_context("spawn")) as executor:
        assert sweep_chatter(executor) == sweep_chatter()


def test_sweep_command_varies_the_constants_of_a_node_file(tmp_path):
    (tmp_path / "pinger.py").write_text(f"{PINGER}\nSCENARIO = {HEAD!r}")
    words = ["--measure", "messages", "--seeds", "1", "--vary", "every=2,4", "--vary", "LOUD=no"]
    result = CliRunner().invoke(main, ["sweep", str(tmp_path / "pinger.py"), *words])
    rows = [*csv.DictReader(result.stdout.splitlines())]
    assert [(row["every"], row["loud"], row["messages"]) for row in rows] == [
        ("2", "0", "12"),
        ("4", "0", "6"),
    ]


@pytest.mark.slow
def test_a_finding_keeps_the_constants_needed_to_reproduce_the_violation():
    assert not [*rs.hunt(scenario("LOUD: 1\n"), schedules=3)]
    [finding] = rs.hunt(scenario("LOUD: 1\nROLE: wild\n"), schedules=3)
    assert "LOUD: 1\nROLE: wild\n" in finding.conf
    assert "violated" in {*rs.run(finding.conf).properties.standing}
