"""The search tests what a node tolerates, and says which runs it could not judge."""

from unittest.mock import Mock

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.swarm import Swarm
from ringscope.analysis.why.violation import WhyProperty
from ringscope.cli import main
from ringscope.peers.python.loading.code import from_source
from ringscope.peers.python.loading.files import find_node
from ringscope.simulation.faults.peers import Fail, Restart
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.workloads.checker import TooHardError
from ringscope.workloads.linearizable import Linearizable

#: Peer 2 gives out all ids.
SERVER = """
import ringscope as rs

SCENARIO = "MAX_NNB: 5\\nTICKS: 100"

class Ids(rs.Node):
    workload = "unique-ids"
    tolerates = 0

    def generate(self, client):
        self.send(2, "ask", client=client)

    def on_ask(self, sender, client):
        self.disk["count"] = self.disk.get("count", 0) + 1
        self.send(sender, "id", client=client, number=self.disk["count"])

    def on_id(self, sender, client, number):
        self.reply(client, number)
"""


def plan(source):
    return RandomSchedules(scenario_of(from_source("ids", source)))


def fault_free_swarms(schedules, count):
    """Yield violation, peers that stay down and all peers, of the swarms that end calm."""
    for number in range(0, 9 * count, 9):
        if isinstance(swarm := schedules.draw(number), Swarm):
            broken = first_violation(swarm.scenario, number, (), swarm.run)
            kinds = [type(action) for action in swarm.actions]
            yield broken, kinds.count(Fail) - kinds.count(Restart), swarm.scenario.peers


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("condition", "peers"), [("1", 5), ("'minority'", 3)])
def test_hunt_finds_that_a_single_server_does_not_tolerate_a_crash(condition, peers):
    source = SERVER.replace("tolerates = 0", f"tolerates = {condition}")
    [finding] = hunt(plan(source), schedules=100)
    small = parse_scenario(finding.conf, "finding")
    assert finding.broken.property == "progress"
    assert [action.verb() for action in small.timeline if action.verb() != "REQUEST"] == ["FAIL"]
    assert small.peers == peers  # in a smaller group, it has claimed less or nothing


@pytest.mark.slow
def test_swarm_restarts_all_crashed_peers_if_the_node_tolerates_no_crash():
    assert {simulated[:2] for simulated in fault_free_swarms(plan(SERVER), 8)} == {(None, 0)}


@pytest.mark.slow
def test_an_operation_that_may_wait_is_no_violation_of_progress():
    source = """
import ringscope as rs

class Gate(rs.Workload):
    def wait(self) -> None: ...
    def knock(self) -> None: ...

class Closed(rs.Node):
    workload = Gate
    tolerates = "minority"

    def wait(self, client):
        pass

    def knock(self, client):
        self.reply(client)
"""
    assert {broken for broken, _, _ in fault_free_swarms(plan(source), 12)} == {None}


@pytest.mark.slow
@pytest.mark.parametrize("name", ["abd", "paxos", "raft"])
def test_example_nodes_tolerate_the_crash_of_a_minority(name):
    simulated = [*fault_free_swarms(RandomSchedules(scenario_of(find_node(name))), 6)]
    assert [broken for broken, _, _ in simulated if broken] == []
    assert all(down in (0, (peers - 1) // 2) for _, down, peers in simulated)
    assert any(down for _, down, _ in simulated)


@pytest.mark.slow
def test_runs_that_are_too_hard_to_check_are_counted(monkeypatch, tmp_path):
    source = """
import ringscope as rs

class Register(rs.Node):
    workload = "lin-kv"
    properties = ["consistency"]

    def write(self, client, key, value):
        self.reply(client)
"""
    found = hunt(plan(source), schedules=8)
    assert ([*found], found.coverage.unjudged) == ([], 0)
    assert "too many operations" not in str(found.coverage)
    monkeypatch.setattr(Linearizable, "end", Mock(side_effect=TooHardError))
    monkeypatch.chdir(tmp_path)
    (tmp_path / "hard.py").write_text(source)
    output = CliRunner().invoke(main, "hunt hard.py --schedules 8 --jobs 1").output
    checked = "consistency: checked in 0 of 8 schedules; in 8 schedules, too many operations were"
    assert checked in output


@pytest.mark.slow
def test_finding_prints_a_working_why_command(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "ids.py").write_text(SERVER.replace("self.disk", "self.__dict__"))
    output = CliRunner().invoke(main, "hunt ids.py --jobs 1").output
    [command] = [
        line.partition("ringscope ")[2]
        for line in output.splitlines()
        if "For an explanation" in line
    ]
    assert CliRunner().invoke(main, command).stdout.startswith("Why is the property consistency")


def test_why_consistency_is_violated_shows_the_handlers_behind_the_wrong_answer():
    source = SERVER.replace("self.disk", "self.__dict__")
    lines = "AT 5 GENERATE VIA 1\nAT 10 FAIL 2\nAT 11 RESTART 2\nAT 20 GENERATE VIA 3"
    scenario = rs.load(f"MAX_NNB: 3\nTICKS: 30\n{lines}", node=from_source("ids", source).reference)
    steps = WhyProperty("consistency").answer(RunInputs.of(scenario).rerun()).steps
    assert any(step.text.startswith("Peer 2 handled ask(client=2) from peer 3") for step in steps)
    assert [step.part for step in steps].count("effect") == 1
