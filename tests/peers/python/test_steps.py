"""A crash within a step: what the handler has done until then counts, and nothing else."""

import pytest

import ringscope as rs
from ringscope import hunt
from ringscope.analysis.search.schedules import ExhaustiveSchedules, RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.analysis.search.swarm import Swarm
from ringscope.analysis.why.action_phrases import deed_of
from ringscope.events import Interruption, MessagesSent, NodeSaid, OperationEnded, PeerFailed
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_action
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import ScenarioError

SCENARIO = "MAX_NNB: 4\nTICKS: 30\n"


class Teller(rs.Node):
    """Peer 1 does all that a step can do, at ticks 5 and 10."""

    assumes = rs.Assumptions(loss=False)

    def start(self):
        self.heard = []
        if self.id == 1 and not self.disk:
            self.after(5, self.step, 1)
            self.after(10, self.step, 2)

    def step(self, number):
        self.disk.setdefault("log", []).append(f"before {number}")
        try:
            self.send([2, 3, 4], "all")
            for peer in (4, 2, 3):
                self.send(peer, "each")
        except BaseException:
            self.disk["caught"] = True
        finally:
            self.disk["log"].append(f"after {number}")
        self.say("done")
        print("done")

    def on_all(self, sender):
        self.heard.append("all")

    def on_each(self, sender):
        self.heard.append("each")

    def create(self, client, key, value):
        self.reply(client)
        self.disk[key] = value


def scenario_with(*lines, node=Teller):
    return rs.run(SCENARIO + "\n".join(lines), node=node).scenario


def simulated(*lines, node=Teller):
    cluster = Cluster(scenario_with(*lines, node=node))
    return cluster, [event for _ in range(cluster.ticks) for event in cluster.step()]


def sent(events):
    some = (event for event in events if isinstance(event, MessagesSent) and event.layer == "store")
    return [
        f"{kind}>{to}"
        for event in some
        for kind, to in zip(event.kinds, event.targets, strict=True)
    ]


def crash(events):
    [found] = [event for event in events if isinstance(event, PeerFailed)]
    return found


@pytest.mark.parametrize(
    ("line", "expected"),
    [
        ("BEFORE SENDING all FROM 1", ""),
        ("AFTER SENDING all FROM 1 TO 3", "all>3"),
        ("AFTER SENDING all FROM 1 TO 2,4", "all>2 all>4"),
        ("AFTER SENDING all FROM 1", "all>2 all>3 all>4"),
        ("BEFORE SENDING each FROM 1 NUMBER 2", "all>2 all>3 all>4 each>4"),
        ("AFTER SENDING each FROM 1 TO 2", "all>2 all>3 all>4 each>4 each>2"),
        ("AFTER SENDING each FROM 1 TO 2,4", "all>2 all>3 all>4 each>4 each>2"),
    ],
)
def test_only_sends_and_disk_writes_before_a_mid_step_crash_take_effect(line, expected, capsys):
    cluster, events = simulated(f"AT 2 FAIL {line}")
    assert (sent(events), crash(events).tick) == (expected.split(), 5)
    assert cluster.disks == {1: {"log": ["before 1"]}}
    assert not any(isinstance(event, NodeSaid) for event in events)
    print("after the run")
    assert capsys.readouterr().out == "after the run\n"


def test_a_mid_step_crash_waits_for_its_send_and_reports_the_skipped_work():
    cluster, events = simulated("AT 2 FAIL AFTER SENDING all FROM 1 TO 3 NUMBER 2")
    assert cluster.disks[1] == {"log": ["before 1", "after 1", "before 2"]}
    assert crash(events).tick == 10
    within = crash(events).within
    assert within == Interruption("step", within.place, "all", [3], "all", [2, 4], ["log"])
    assert within.clause == (
        "after sending 'all' to peer 3 and before sending it to peers 2 and 4 or writing log to "
        "its disk"
    )


def test_a_crash_after_a_reply_loses_the_following_disk_write():
    cluster, events = simulated("AT 1 FAIL AFTER REPLY FROM 2", "AT 3 CREATE tea hot VIA 2")
    assert [event.outcome for event in events if isinstance(event, OperationEnded)] == ["success"]
    assert cluster.disks[2] == {}
    assert crash(events).within.clause == (
        "after answering a client and before writing tea to its disk"
    )


@pytest.mark.parametrize("ending", ["AT 3 HEAL", "AT 3 FAIL 1\nAT 4 RESTART 1"])
def test_a_crash_point_ended_before_its_send_is_reported_as_having_no_effect(ending):
    run = rs.run(f"{SCENARIO}AT 2 FAIL BEFORE SENDING all FROM 1\n{ending}", node=Teller)
    assert "never took effect" in run.properties.set_index("name").text["faults"]


class Early(rs.Node):
    def start(self):
        self.send(self.peers, "hello")
        self.ready = True

    def on_hello(self, sender):
        self.send(sender, "bye")
        raise ValueError("only a peer that goes on gets here")

    def on_bye(self, sender): ...

    @staticmethod
    def invariant(nodes, crashed):
        """All have got through their start."""
        return all(node.ready for node in nodes + crashed)


def test_an_interrupted_start_or_an_error_after_a_crash_is_no_violation():
    lines = "AT 0 FAIL AFTER SENDING hello FROM 1\nAT 0 FAIL AFTER SENDING bye FROM 2"
    verdicts = rs.run(f"MAX_NNB: 2\nTICKS: 9\n{lines}", node=Early).properties
    assert "violated" not in {*verdicts.standing}
    verdicts = rs.run("MAX_NNB: 2\nTICKS: 9", node=Early).properties.set_index("name")
    assert verdicts.standing["code"] == "violated"


# --- as a line ---


@pytest.mark.parametrize(
    "typed",
    [
        "FAIL AFTER SENDING node2 FROM 1 TO 2,3",
        "fail after sending node2 from peer 1 to peers 3, 2;",
        "Fail after sending “node2” from 1 to 2-3",
    ],
)
def test_fail_after_sending_accepts_informal_spellings(typed):
    assert parse_action(typed, 5, 4).text == "FAIL AFTER SENDING node2 FROM 1 TO 2,3"


def test_the_description_of_a_mid_step_crash_names_only_the_crashing_peer():
    assert deed_of(parse_action("FAIL AFTER SENDING all FROM 1 TO 2", 5)).endswith("of peer 1")


def test_a_crash_point_with_an_unknown_kind_or_without_a_python_node_is_refused():
    with pytest.raises(ScenarioError, match="did you mean each"):
        scenario_with("AT 2 FAIL AFTER SENDING eahc FROM 1")
    with pytest.raises(ScenarioError, match="only if its node is a Python class"):
        rs.run(f"{SCENARIO}AT 2 FAIL AFTER SENDING reply FROM 1")


# --- in the search ---


class Hopeful(Teller):
    @staticmethod
    def invariant(nodes):
        """Peers 2 and 3 hear of a broadcast together, unless it is late."""
        return len({"all" in node.heard for node in nodes if node.id in (2, 3)}) <= 1

    assumes = rs.Assumptions(loss=False, delay=0, restarts=False, peers=4)


class Atomic(Hopeful):
    assumes = rs.Assumptions(loss=False, delay=0, restarts=False, peers=4, partial_steps=False)


@pytest.mark.slow
def test_a_finding_reports_the_mid_step_crash_and_its_location():
    [finding] = rs.hunt(Hopeful)
    assert "partial_steps" in finding.needs
    assert [action.split()[2:6] for action in finding.actions] == [
        ["FAIL", "AFTER", "SENDING", "all"]
    ]
    assert "Peer 1 crashed after sending 'all' to peer" in finding.summary
    assert "Peer 1 crashed at tick 5 in step (Hopeful:" in finding.conf


class Killed(Hopeful):
    assumes = rs.Assumptions(loss=False, delay=0, restarts=False, peers=4, power_cuts=False)


@pytest.mark.slow
@pytest.mark.parametrize(("node", "faults"), [(Killed, "swarm"), (Hopeful, "crash")])
def test_hunt_tries_mid_step_crashes_wherever_crashes_are_allowed(node, faults):
    """Only a crash within the broadcast violates the invariant, as `Atomic` shows."""
    tries = search(RandomSchedules(rs.load(node), faults=[faults]), findings=0)
    assert (faults, "invariant") in next(tried.broken for tried in tries if tried.broken)


def test_a_hunt_for_impossible_crash_points_is_refused():
    with pytest.raises(ScenarioError, match="only if its node is a Python class"):
        rs.hunt(faults=["fail after sending"])
    with pytest.raises(ScenarioError, match="did you mean all"):
        hunt(ExhaustiveSchedules(scenario_with(), "FAIL AFTER SENDING al FROM 1"))


@pytest.mark.slow
def test_a_node_assuming_atomic_steps_is_exempt_from_mid_step_crashes():
    assert not [*rs.hunt(Atomic, schedules=50)]
    run = rs.run(f"{SCENARIO}AT 2 FAIL AFTER SENDING all FROM 1 TO 2", node=Atomic)
    verdicts = run.properties.set_index("name")
    assert verdicts.standing["invariant"] == "open"
    assert "no peer crashes in the middle of a step" in verdicts.text["assumptions"]
    [finding] = rs.hunt(Atomic, allow="partial_steps")
    assert "ALLOW: partial_steps" in finding.conf


class Recorder(list):
    def on_event(self, event):
        if isinstance(event, PeerFailed | OperationEnded):
            self.append(event)


@pytest.mark.slow
@pytest.mark.parametrize("node", [Teller, "paxos"])
def test_random_mid_step_crashes_are_reproduced_by_their_scenario_lines(node):
    plan, crashes = RandomSchedules(scenario_with(node=node), faults=["swarm"]), 0
    for number in range(60):
        swarm, first, second = plan.draw(number), Recorder(), Recorder()
        assert isinstance(swarm, Swarm)
        lean = Cluster(swarm.scenario, seed=number, trace=False, is_lean=True)
        swarm.run(lean, EventDispatcher([first]))
        if count := sum(bool(getattr(event, "within", None)) for event in first):
            again, crashes = Cluster(swarm.as_scenario, seed=number), crashes + count
            while not again.finished:
                EventDispatcher([second]).dispatch(again.step())
            assert first == second
        if crashes >= 3:
            break
    assert crashes >= 3
