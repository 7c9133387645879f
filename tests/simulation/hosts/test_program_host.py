"""The host of programs tells a power cut from an exit. Its runners are fakes without processes."""

import pytest

from ringscope.events import BytesSent, InvariantViolated
from ringscope.simulation.faults.peers import Fail, Kill
from ringscope.simulation.hosts.host import Ports
from ringscope.simulation.hosts.program_host import ProgramHost
from ringscope.simulation.old_rules.program_host9 import ProgramHost9
from ringscope.simulation.scenario import ScenarioError
from simulation.tiny_runs import new_node, only, tiny


class FakeRunner:
    is_running = True
    is_ending = False

    def __init__(self, host, peer):
        self.node = object()
        self.calls = []

    def turn(self, now, inbox, ring):
        self.calls.append("turn")
        return now + 3

    def kill(self):
        self.calls.append("kill")

    def close(self):
        self.calls.append("close")

    def abort_pending(self, now):
        self.calls.append("abort")

    def forget_reads(self):
        pass


def new_host(host_class=ProgramHost, body="pass"):
    """Return a host of two peers for a run of 10 ticks, and the list of its events."""
    events = []
    ports = Ports(post=None, emit=events.append, clock=None, paused_or_slowed=lambda now: [])
    host = host_class(tiny(peers=2, ticks=10, code=new_node(body)), 1, ports)
    host.make_runner = FakeRunner
    host.grow(0, 2)
    return host, events


@pytest.mark.parametrize(
    ("host_class", "fault", "is_ending", "calls"),
    [
        (ProgramHost, Fail(5, 2), False, ["close", "abort"]),
        (ProgramHost, Fail(5, 2), True, ["close", "abort"]),
        (ProgramHost, None, False, ["close", "abort"]),
        (ProgramHost, Kill(5, 2), False, ["kill", "turn", "abort"]),
        (ProgramHost, None, True, ["kill", "abort"]),
        (ProgramHost9, None, True, ["close", "abort"]),
    ],
)
def test_a_machine_stays_up_only_after_a_kill_or_an_exit(host_class, fault, is_ending, calls):
    host, _ = new_host(host_class)
    runner = host.nodes[1]
    runner.is_ending = is_ending
    host.before_fault(fault)
    host.stop(5, 2)
    assert runner.calls == calls
    assert host.exited_peers == ({2: runner} if "kill" in calls else {})


def kill_peer_2(host):
    runner = host.nodes[1]
    host.before_fault(Kill(5, 2))
    host.stop(5, 2)
    runner.calls.clear()
    return runner


def test_the_machine_of_a_killed_program_takes_its_turns():
    host, _ = new_host()
    killed = kill_peer_2(host)
    assert host.turns(6, {1: (), 2: ()}) == [(1, 9), (2, 9)]
    assert [runner.calls for runner in (*host.nodes, killed)] == [["turn"], [], ["turn"]]


def test_a_restart_first_closes_the_connections_of_the_killed_program():
    host, _ = new_host()
    killed = kill_peer_2(host)
    assert host.start(7, 2, keep=False) == 7
    assert (killed.calls, host.exited_peers) == (["turn", "close"], {})


@pytest.mark.parametrize(("tick", "calls"), [(8, []), (9, ["close"])])
def test_all_processes_are_closed_after_the_last_tick(tick, calls):
    host, _ = new_host()
    killed = kill_peer_2(host)
    host.end_tick(tick)
    assert [runner.calls for runner in (*host.nodes, killed)] == [calls] * 3


def test_a_program_that_ends_is_down_after_this_tick():
    host, _ = new_host()
    host.on_end(2)
    assert [list(host.end_tick(tick)) for tick in (3, 4)] == [[2], []]


@pytest.mark.parametrize(
    ("host_class", "is_watched", "reported"),
    [(ProgramHost, True, [BytesSent(3, 70)]), (ProgramHost, False, []), (ProgramHost9, True, [])],
)
def test_the_bytes_of_a_tick_are_reported_once_for_display(host_class, is_watched, reported):
    host, events = new_host(host_class)
    host.is_watched = is_watched
    host.bytes_sent = 70
    host.end_tick(3)
    host.end_tick(4)
    assert events == reported


def host_with_condition(name, expression):
    host, events = new_host(body=f"@staticmethod\ndef {name}(nodes):\n    return {expression}")
    host._vacuity = None
    return host, events


@pytest.mark.parametrize("expression", ["nodes[0].missing > 1", "missing(nodes)"])
def test_a_misspelt_name_in_an_invariant_is_not_blamed_on_the_program(expression):
    host, _ = host_with_condition("invariant", expression)
    with pytest.raises(ScenarioError, match="in your Program class"):
        host.end_tick(3)


@pytest.mark.parametrize(
    ("name", "expression", "violations"),
    [
        ("invariant", "nodes[7] is None", 1),
        ("invariant", "len(nodes) == 7", 1),
        ("invariant", "len(nodes) == 2", 0),
        ("eventually", "nodes[0].missing > 1", 0),
    ],
)
def test_other_results_of_a_condition_count_as_they_do_for_a_node(name, expression, violations):
    host, events = host_with_condition(name, expression)
    host.end_tick(3)
    assert len(only(InvariantViolated, events)) == violations
