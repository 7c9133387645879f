"""A program is judged by its own pace and assumptions, explained, and searched."""

import shutil
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.analysis.why.fact_checks import check
from tests.analysis.why.observed import SimulatedRun

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.cli import main
from ringscope.simulation.inputs import RunInputs
from ringscope.support.testcases import TESTCASES_DIR

pytestmark = pytest.mark.slow

BUG = '(known["status"] == "alive" and beat > known["beat"])'


@pytest.fixture
def example(tmp_path, monkeypatch):
    """Returns the file that `new program` writes for the example, after some replacements."""

    def example(*edits, lines=""):
        monkeypatch.chdir(tmp_path)
        shutil.copytree(TESTCASES_DIR / "programs" / "heartbeat", "heartbeat")
        text = (file := tmp_path / "heartbeat" / "member.py").read_text()
        for old, new in (("range(1, 6)", "range(1, 4)"), *edits):
            assert old in text
            text = text.replace(old, new)
        file.write_text(text)
        assert CliRunner().invoke(main, ["new", "program", "heartbeat"]).exit_code == 0
        with open("heartbeat.py", "a") as written:
            written.write(f"    {lines}\n")
        return tmp_path / "heartbeat.py"

    return example


def verdicts(scenario):
    return {verdict.name: verdict.standing for verdict in rs.judge_run(scenario, scenario.seed)}


ALL_HOLD = dict.fromkeys(("code", "completeness", "accuracy", "agreement"), "holds")


@pytest.mark.parametrize("timeout", [3, 25])
@pytest.mark.release
def test_deadlines_adapt_to_the_measured_timeout_of_a_detector(example, timeout):
    scenario = rs.load(example(("0.3, 3.0", f"0.3, {timeout}")))
    pace = scenario.code.pace
    assert (pace.member_list, pace.tick_ms, scenario.peers) == ("members", 100, 3)
    assert 10 * timeout - 4 <= pace.detected <= 10 * timeout + 8
    assert verdicts(scenario) == ALL_HOLD


@pytest.mark.release
def test_timeouts_shorter_than_a_tick_get_shorter_ticks(example):
    scenario = rs.load(example(("0.3, 3.0", "0.02, 0.07")))
    assert (scenario.capabilities.tick_ms, verdicts(scenario)) == (10, ALL_HOLD)


def test_a_guessed_list_keeping_crashed_peers_fails_only_if_named_in_member_list(example):
    file = example(('one["status"] = "failed"', "pass"))
    assert verdicts(guessed := rs.load(file)) == {"code": "holds", "completeness": "open"}
    assert 'member_list = "members"' in guessed.notes[0]
    file.write_text(file.read_text() + '    member_list = "members"\n')
    assert verdicts(rs.load(file))["completeness"] == "violated"


@pytest.mark.parametrize(
    ("line", "timeline", "accuracy"),
    [
        ('types = "0"', "", "holds"),
        ('leaves = "0"', "AT 50 LEAVE 2", "holds"),
        ('types = "3"', "", "violated"),
    ],
)
def test_only_joining_and_leaving_may_empty_a_list(example, line, timeline, accuracy):
    empties_after_seconds = 'input("> ") != "leave"', "time.sleep(int(input())) or True"
    file = example(empties_after_seconds, ("print({", "member.members.clear(), ({"), lines=line)
    assert verdicts(rs.load(file, timeline))["accuracy"] == accuracy


def test_a_variable_of_a_function_may_be_the_member_list(example):
    made = "member = Member()"
    edits = (".members", ".known"), (made, f"{made}; members = member.known"), ("Member", "Node")
    scenario = rs.load(example(*edits))
    assert (scenario.code.pace.member_list, verdicts(scenario)) == ("members (local)", ALL_HOLD)


def test_a_restart_causes_no_violation_unless_restarts_are_allowed(example):
    file, lines = example(), "AT 80 RESTART 3"
    assert verdicts(rs.load(file, lines, ticks=400))["completeness"] == "open"
    assert verdicts(rs.load(file, lines, ticks=400, allow="restarts"))["completeness"] == "violated"


def test_course_points_do_not_apply_to_a_program(example):
    result = CliRunner().invoke(main, ["grade", "singlefailure", "--node", str(example())])
    assert (
        result.exit_code,
        "heartbeat has its own timing, so it cannot run the course's scenarios or earn their "
        "points" in result.output,
    ) == (2, True)


def test_why_of_an_expectation_gives_each_step_its_seconds_once(example):
    node = example()
    Path("test.conf").write_text(
        "MAX_NNB: 3\nTICKS: 60\nAT 40 FAIL 3\nAT 41 EXPECT all list each other\n"
    )
    arguments = ["why", "test.conf", "--node", str(node), "--check", "line-4"]
    in_shell = CliRunner().invoke(main, arguments).output
    in_python = repr(rs.run("test.conf", node=node).why(check="line-4"))
    for text in in_shell, in_python:
        assert "tick   41  (4.1 s) Peer 1 lists peer 3." in text


def test_why_shows_the_sending_line_the_output_and_seconds(example):
    run = rs.run(example())
    result = run.why(removed=3, by=1)
    simulated = SimulatedRun(RunInputs.of(run.scenario))
    for step in result.steps:
        check(step.fact, simulated, [simulated.messages[message.id] for message in step.messages])
        assert f"({step.tick / 10:g} s)" in step.text
    assert "sent by member.py:37" in repr(result)
    assert "vm03.example.org has failed" in repr(result)


@pytest.mark.release
def test_the_search_finds_the_bug_of_the_example(example):
    scenario = rs.load(example(), allow="restarts")
    [finding] = hunt(RandomSchedules(scenario, faults=["crash", "rejoin", "swarm"]), schedules=60)
    verbs = [action.verb() for action in rs.Scenario(finding.conf).timeline]
    assert (finding.broken.property, verbs) == ("completeness", ["FAIL", "RESTART"])


@pytest.mark.release
def test_the_search_finds_nothing_in_the_fixed_example(example):
    scenario = rs.load(example((BUG, 'beat > known["beat"]')), allow="all")
    assert [*hunt(RandomSchedules(scenario), schedules=24)] == []


STORE = """
    data = {}
    class Handler(__import__("socketserver").StreamRequestHandler):
        def handle(self):
            key, *value = json.loads(self.rfile.readline())
            data.update({key: value[0]} if value else {})
            self.wfile.write(json.dumps(data.get(key)).encode())
    def ask(*request):
        with socket.create_connection(("vm1", 80), timeout=5) as connection:
            connection.sendall(json.dumps(request).encode() + b"\\n")
            return json.load(connection.makefile())
    __import__("socketserver").ThreadingTCPServer(("", 80), Handler).serve_forever()
"""
CLIENTS = """
    workload, assumes = "lin-kv", rs.Assumptions()
    def write(self, key, value): self.main.ask(key, value)
    def read(self, key): return self.main.ask(key)
    def cas(self, key, old, new): self.refuse()
    def view(self): return {"keys": len(self.main.data)}
    @staticmethod
    def invariant_never_happens(nodes): return all(one.keys == 0 for one in nodes if one.id > 1)
"""


def test_client_operations_of_a_program_are_run_and_checked_for_consistency(write):
    lines = "AT 20 WRITE x 1 VIA 2\nAT 40 READ x VIA 2\nAT 45 CAS x 5 6 VIA 1\nAT 70 READ x VIA 2"
    run = rs.run(file := write(STORE, CLIENTS, peers=2), lines)
    ends = [(op.outcome, op.value) for op in run.history.operations]
    assert ends == [("success", None), ("success", "1"), ("failure", None), ("success", "1")]
    assert run.verdict.has_passed
    assert "tcp-ack" not in repr(run.why(2))
    lost = rs.run(file, f"{lines}\nAT 50 FAIL 1\nAT 51 RESTART 1")
    assert verdicts(lost.scenario)["consistency"] == "violated"
    assert lost.why(violated="consistency").without
