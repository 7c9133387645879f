"""Runs, gradings and searches need the same evidence in order to pass."""

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import ExhaustiveSchedules, RandomSchedules
from ringscope.checking.course.official import EMPTY
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.result.run_verdict import RunChecker, run_report
from ringscope.checking.result.verdict import verdict_of
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from shortcuts import check_seed, shrink

pytestmark = pytest.mark.slow

NODE = """
import ringscope as rs

class Peer(rs.Node):
    def start(self):
        self.term, self.role, self.rows = 0, "follower", {}
        self.after(10, self.timeout)

    def timeout(self):
        self.term += 1
        self.send(self.peers, "term", term=self.term)
        self.after(10, self.timeout)

    def on_term(self, sender, term):
        self.term = max(self.term, term)
"""
INVARIANT = """
    @staticmethod
    def invariant(nodes):
        return all(node.term >= 0 for node in nodes)
"""
NEVER_TRUE = """
    @staticmethod
    def eventually(nodes):
        return any(node.role == "leader" for node in nodes)
"""
SOON_TRUE = NEVER_TRUE.replace('role == "leader"', "term > 0")
MISNAMED = INVARIANT.replace("invariant", "one_leader")
ASSERTS = "        assert term > 0\n"
UNUSED_ASSERT = "\n    def check(self):\n        assert self.term < 0\n"
IDLE = "\n    def timeout(self):\n        pass\n"
SILENT = "\n    def timeout(self):\n        self.term += 1\n"
DISCARDS = """
    workload = "lin-kv"

    def write(self, client, key, value):
        self.reply(client, None)
"""
NEVER_ANSWERS = "\n    def create(self, client, key, value):\n        pass\n"
LISTS_REPLICAS = '\n    properties = ["replicas"]\n'
GROUP = "MAX_NNB: 3\nTICKS: 100\n"
WRITE, CRASH = "AT 20 WRITE a 1", "AT 20 FAIL 2"

#: Additions to `NODE`, a scenario line, and the properties that keep the node from passing.
CASES = {
    "no leader, peer down": (INVARIANT + NEVER_TRUE, CRASH, ["eventually"]),
    "no leader, lasting delay": (INVARIANT + NEVER_TRUE, "AT 0 DELAY 1-2", ["eventually"]),
    "writes are discarded": (INVARIANT + DISCARDS, WRITE, ["consistency"]),
    "no answer, peer down": (INVARIANT + NEVER_ANSWERS, f"{CRASH}\nAT 30 CREATE a 1", ["progress"]),
    "no property": ("", "", ["invariant"]),
    "misnamed invariant": (MISNAMED, "", ["invariant"]),
    "misnamed invariant and assert": (ASSERTS + MISNAMED, "", ["invariant"]),
    "assert is never called": (UNUSED_ASSERT, "", ["invariant"]),
    "listed property": (INVARIANT + LISTS_REPLICAS, "", ["replicas"]),
    "idle peers": (INVARIANT + IDLE, "", ["code", "invariant"]),
    "only variables change": (INVARIANT + SILENT, "", []),
    "true before it is due": (INVARIANT + SOON_TRUE, CRASH, []),
    "only assert": (ASSERTS, "", []),
    "only exceptions": ("\n    properties = []\n", "", []),
}
COMMANDS = [
    ["run", "--properties"],
    ["run", "--properties", "--seeds", "1-2", "--jobs", "1"],
    ["grade", "--jobs", "1"],
    ["hunt", "--schedules", "6", "--jobs", "1"],
    ["hunt", "--every", "PAUSE", "--ticks", "22-23", "--jobs", "1"],
]


def load(additions, lines=""):
    return rs.load(GROUP + lines, node=from_source("peer", NODE + additions))


@pytest.fixture
def shell(tmp_path, monkeypatch):
    def invoke(command, additions, lines=""):
        (tmp_path / "peer.py").write_text(NODE + additions)
        (tmp_path / "test.conf").write_text(GROUP + lines)
        return CliRunner().invoke(main, [*command, "test.conf", "--node", "peer.py"])

    monkeypatch.chdir(tmp_path)
    return invoke


@pytest.mark.parametrize(("additions", "lines", "lacking"), CASES.values(), ids=CASES)
def test_all_commands_and_the_library_agree_on_a_pass(shell, additions, lines, lacking):
    exit_codes = [shell(command, additions, lines).exit_code for command in COMMANDS]
    assert exit_codes == [1 if lacking else 0] * len(COMMANDS)
    scenario = load(additions, lines)
    assert rs.run(scenario).verdict.outcome == ("undecided" if lacking else "passed")
    search = rs.hunt(scenario, schedules=6)
    assert ([*search], search.coverage.lacking) == ([], lacking)


@pytest.mark.parametrize("name", [*CASES, "raft", "two-phase-commit", "built-in"])
def test_search_does_not_pass_if_every_schedule_is_undecided_as_a_run(name):
    if name in CASES:
        scenario = load(*CASES[name][:2])
    else:
        scenario = rs.load(GROUP) if name == "built-in" else rs.load(GROUP, node=name)
    for plan in RandomSchedules(scenario, operations=8), ExhaustiveSchedules(scenario, "FAIL", 95):
        for number in range(2):
            # A search has no audit. So it cannot know what a late fault would still have done.
            run = RunInputs.of(*plan.schedule(number)[:2])
            properties = RunChecker(run).run()
            report = run_report(run, (EMPTY, EMPTY), properties, NodeErrors(), requires_all=True)
            outcome = verdict_of([report])
            search = rs.hunt(plan, first=number, schedules=1)
            has_passed = not [*search] and not search.coverage.lacking
            assert has_passed == (outcome == "passed") or outcome == "failed", (plan, number)


def test_condition_that_is_never_due_and_rarely_true_does_not_pass_a_search():
    rarely_true = NEVER_TRUE.replace("any", "all").replace('role == "leader"', "id != 1")
    search = rs.hunt(ExhaustiveSchedules(load(INVARIANT + rarely_true), "FAIL", 20, 20))
    assert ([*search], search.coverage.lacking) == ([], ["eventually"])


def test_checked_answers_before_the_last_fault_count_for_listed_progress():
    checked = check_seed(rs.load("cassandra"), 425)
    assert [prop.name for prop in checked.properties if prop.is_unchecked] == ["progress"]
    assert checked.verdict.outcome == "passed"


def test_search_that_has_not_started_lacks_every_property():
    assert rs.hunt(load(INVARIANT)).coverage.lacking == ["code", "invariant"]


def test_listed_property_of_clients_is_not_required_without_clients():
    scenario = load(INVARIANT + DISCARDS + '\n    properties = ["consistency"]\n')
    search = rs.hunt(ExhaustiveSchedules(scenario, "FAIL", 20, 20))
    assert ([*search], search.coverage.lacking) == ([], [])
    assert rs.run(scenario).verdict.outcome == "passed"


@pytest.mark.parametrize("command", COMMANDS, ids=" ".join)
def test_node_with_only_asserts_is_told_that_nothing_else_was_checked(shell, command):
    assert "Nothing else was checked" in " ".join(shell(command, ASSERTS).output.split())
    assert "Nothing else" not in shell(command, ASSERTS + INVARIANT).output


def test_condition_with_another_name_causes_a_warning():
    code = load(INVARIANT + MISNAMED).code
    assert code.ignored_conditions == ["one_leader"]
    assert any("invariant_one_leader" in note for note in code.notes)


def test_seeds_do_not_count_an_undecided_property_as_kept(shell):
    rows = shell(COMMANDS[1], INVARIANT + NEVER_TRUE, CRASH).output.splitlines()
    assert "0/2" in next(row for row in rows if "eventually" in row)


@pytest.mark.parametrize(("condition", "size"), [("invariant", 7), ("eventually_always", 2)])
def test_first_schedule_finds_a_declared_size_that_fails_without_faults(condition, size):
    wrong = INVARIANT.replace("node.term >= 0", f"node.term < 8 or len(node.peers) != {size}")
    wrong = wrong.replace("invariant", condition)
    (finding,) = rs.hunt(load(f"{wrong}\n    assumes = rs.Assumptions(peers=(2, 7))"), schedules=1)
    found = rs.load(finding.conf)
    assert (found.peers, found.timeline) == (size, ())


@pytest.mark.parametrize(
    ("spans", "expected"),
    [([(5, 15), (15, 25), (25, 35)], 1), ([(5, 22), (18, 35)], 1), ([(5, 15), (18, 35)], 2)],
)
def test_shrinker_merges_equal_faults_only_if_they_are_adjacent(spans, expected):
    def find_violation(scenario, seed):
        cuts = [(cut.tick, cut.until or scenario.ticks) for cut in scenario.timeline]
        covered = {tick for first, end in cuts for tick in range(first, end)}
        return violation if covered >= needed else None

    needed = {tick for first, end in spans for tick in range(first, end)}
    lines = "".join(f"AT {first} CLOG FROM 1 TO 2 UNTIL {end}\n" for first, end in spans)
    scenario = load(INVARIANT.replace(">= 0", "< 5"), lines)
    violation = first_violation(scenario, 1)
    assert len(shrink(scenario, 1, violation, find_violation).actions) == expected
