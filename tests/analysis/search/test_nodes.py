"""The failure search on users' nodes."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules, Schedule
from ringscope.cli import main
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.recorded import load_run
from ringscope.support.testcases import NODES_DIR


class Register(rs.Node):
    """Peer 1 has the only copy."""

    SCENARIO = "MAX_NNB: 3\nTICKS: 60\nAT 10 CREATE tea 5 VIA 2"

    def create(self, client, key, value):
        self.send(1, "create", client=client, key=key, value=value)

    def read(self, client, key):
        self.send(1, "read", client=client, key=key)

    def on_create(self, sender, client, key, value):
        if self.store.setdefault(key, value) == value:
            self.reply(client)

    def on_read(self, sender, client, key):
        self.reply(client, self.store.get(key))


class Unsaved(Register):
    def start(self):
        self.disk["store"] = dict(self.store)


class Careless(Register):
    def on_read(self, sender, client, key):
        print("reading")
        self.reply(client, self.store[key])


def lines(node, **plan):
    plan = RandomSchedules(rs.load(node), **plan)
    # A swarm schedule has to be played to be known, so a few must do.
    numbers = [n for n in range(80) if n < 3 or isinstance(plan.draw(n), Schedule)]
    return [line.text for number in numbers for line in plan.schedule(number).scenario.timeline]


def verbs(node, **plan):
    return {line.split()[0] for line in lines(node, **plan)}


@pytest.mark.slow
def test_search_uses_only_handled_operations_and_numeric_values_like_the_scenario():
    assert verbs(Register, faults=["none"]) == {"CREATE", "READ"}
    assert all(line.split()[2].isdecimal() for line in lines(Register) if "CREATE" in line)


@pytest.mark.slow
def test_search_keeps_the_group_of_a_node_without_member_lists_and_keeps_used_disks():
    assert verbs("store") - verbs("raft") >= {"JOIN", "LEAVE", "CHURN"}
    assert {line.split()[-1] for line in lines("raft") if "RESTART" in line} == {"KEEP"}
    assert {"JOIN", "CHURN"} <= verbs("raft", faults=["members", "churn"])


@pytest.mark.parametrize(
    ("node", "peers", "keep", "counts"),
    [
        (Register, [1], "", True),
        (Register, [1, 2], "", False),
        (Unsaved, [1, 2], "KEEP", True),
        (Unsaved, [1], "", True),
        (Unsaved, [1, 2], "", False),
    ],
)
def test_a_lost_write_counts_until_two_peers_have_lost_their_state(node, peers, keep, counts):
    reboots = "".join(f"AT 20 FAIL {peer}\nAT 22 RESTART {peer} {keep}\n" for peer in peers)
    scenario = rs.load(node, f"{reboots}AT 30 READ tea")
    assert first_violation(scenario, 1, ["consistency"])
    assert bool(first_violation(scenario, 1)) == counts


def test_partition_exempts_a_false_removal_but_not_a_wrong_answer():
    text = "MAX_NNB: 6\nTICKS: 80\nAT 20 PARTITION 1-3 | 4-6\n"
    detector = rs.load(text, node="gossip")
    assert first_violation(detector, 1, ["accuracy"]).excuse
    text += "AT 60 CREATE tea a VIA 1\nAT 70 CREATE tea b VIA 4"
    assert first_violation(rs.load(text, node="store"), 1).property == "consistency"


def test_a_false_removal_without_a_fault_counts():
    class Hasty(rs.Node):
        def tick(self):
            self.members = {self.id} if self.now == 30 else set(self.peers)

    assert first_violation(rs.load(Hasty, peers=4), 1).property == "accuracy"


@pytest.mark.slow
def test_an_exception_is_a_finding_whatever_is_promised(capsys):
    [found] = rs.hunt(Careless, promise=["progress"], schedules=20)
    assert "KeyError" in found.broken.text
    assert [line.verb() for line in rs.load(found.conf).timeline] == ["READ"]
    assert "reading" not in capsys.readouterr().out


def test_property_that_does_not_apply_to_the_node_cannot_be_promised():
    with pytest.raises(ScenarioError, match="no property 'accuracy' of Register"):
        next(rs.hunt(Register, promise=["accuracy"]))


def test_node_that_depends_on_earlier_runs_is_refused_with_an_explanation(tmp_path):
    (tmp_path / "moody.py").write_text(
        'from ringscope import Node\nSCENARIO = "MAX_NNB: 1\\nTICKS: 40"\nimport logging\n'
        "class Moody(Node):\n  def start(self):\n"
        # The inside of a library is not watched.
        "    runs = vars(logging.getLogger('moody')).setdefault('runs', [])\n"
        "    runs += [1] * (len(self.peers) == 1)\n    assert len(runs) != 1"
    )
    with pytest.raises(ScenarioError, match="behaves differently when the same run is repeated"):
        next(hunt(RandomSchedules(load_run(tmp_path / "moody.py"), faults=["none"]), schedules=1))


@pytest.mark.slow
def test_a_raft_that_forgets_its_votes_is_caught_and_shrunk(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    raft = (NODES_DIR / "raft.py").read_text(encoding="utf-8")
    Path("mine.py").write_text(raft.replace('self.disk["voted_for"] = sender', "pass"), "utf-8")
    done = CliRunner().invoke(main, "hunt mine.py --jobs 2 --schedules 60")
    assert done.exit_code == 1
    [command] = re.findall(
        "To see this result again, run ringscope (grade .* --node mine.py.*)", done.output
    )
    small = load_run(command.split()[1])
    assert small.peers <= 5
    assert small.ticks <= 30
    graded = " ".join(CliRunner().invoke(main, command).output.split())
    assert "“No term has two leaders” is false" in graded
