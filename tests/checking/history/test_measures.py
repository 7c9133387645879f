"""Measures, against values that follow from the scenario or from other tables of the run."""

import subprocess
import sys
from typing import Any

import pytest

import ringscope as rs
from ringscope.checking.history.write_order import VersionOrder
from ringscope.events import CopyStored, OperationEnded
from ringscope.peers.store.messages import make_repair_version

SIX = "MAX_NNB: 6\nTICKS: 200\n"


def measured(run: rs.Run, measure: type[rs.Measure]) -> Any:
    return rs.sweep(run.scenario, measure, seed=run.scenario.seed).iloc[0]


@pytest.mark.slow
def test_help_on_measures_works_in_a_fresh_interpreter() -> None:
    program = "import ringscope as rs; help(rs.measures)"
    assert b"false_removals" in subprocess.check_output([sys.executable, "-c", program])


def test_every_alarm_in_a_silent_network_is_false() -> None:
    row = measured(rs.run(SIX, "AT 100 DROP 1"), rs.measures.false_alarms)
    assert (row.false_suspicions, row.false_removals) == (6 * 5, 6 * 5)


def test_detection_measure_ignores_crashes_that_leave_no_observer() -> None:
    run = rs.run("MAX_NNB: 3\nTICKS: 200\nAT 50 FAIL 3\nAT 150 FAIL 1\nAT 150 FAIL 2\n")
    last = run.members.query("change == 'removed'").tick.max()
    assert [*measured(run, rs.measures.detection)[["removed", "missed"]]] == [last - 50, 0]


def test_no_read_is_stale_after_updates_that_overtake_each_other() -> None:
    crowd = "".join(f"AT 60 UPDATE tea v{peer} VIA {peer}\n" for peer in range(1, 7))
    run = rs.run(
        SIX,
        f"AT 40 CREATE tea hot\nAT 62 DELAY 2 FROM 1 TO OTHERS UNTIL 63\n{crowd}AT 100 READ tea",
    )
    assert {*run.operations.outcome} == {"success"}
    assert run.events.query("event == 'CopyStored'").value.nunique() < 7, "one was never stored"
    assert [*measured(run, rs.measures.staleness)[["reads", "stale"]]] == [1, 0]


class Local(rs.Node):
    """Each peer answers from an attribute of its own, and writes take two ticks."""

    workload = "lin-kv"
    value = None

    def write(self, client: int, key: str, value: str) -> None:
        self.value = value
        self.after(2, self.reply, client)

    def read(self, client: int, key: str) -> None:
        self.reply(client, self.value)


@pytest.mark.parametrize(
    ("lines", "reads", "stale"),
    [
        (["10 WRITE tea old VIA 2", "20 WRITE tea new VIA 1"], 1, 1),
        (["10 WRITE tea old VIA 1", "20 WRITE tea new VIA 2"], 1, 0),
        (["10 WRITE tea old VIA 2", "11 WRITE tea new VIA 1"], 1, 0),  # at the same time
        (["10 WRITE tea old VIA 2", "29 WRITE tea new VIA 1"], 1, 0),  # not acknowledged yet
        (["10 WRITE tea new VIA 1"], 1, 1),  # the key is missing
        (["29 WRITE tea new VIA 1"], 0, 0),
    ],
)
def test_staleness_of_a_node_is_measured_from_its_answers(
    lines: list[str], reads: int, stale: int
) -> None:
    timeline = "".join(f"AT {line}\n" for line in [*lines, "30 READ tea VIA 2"])
    row = measured(rs.run("MAX_NNB: 2\nTICKS: 40", timeline, node=Local), rs.measures.staleness)
    assert (row.reads, row.stale) == (reads, stale)


def test_a_counter_has_no_stale_reads_to_count() -> None:
    assert rs.measures.staleness(rs.load("counter")).result() == {"reads": None, "stale": None}


class Relay(rs.Node):
    """A read goes from peer 1 to peer 4, and from peer 1 to a dead end beside that."""

    def read(self, client, key):
        self.send([self.id, 5], "aside")
        self.on_relay(self.id, client)

    def on_aside(self, sender):
        pass

    def on_relay(self, sender, client):
        if self.id == 4:
            self.reply(client, "here")
        self.send(self.id % 5 + 1, "relay", client=client)


@pytest.mark.parametrize(
    ("fault", "hops"),
    [
        ("", 3),
        ("AT 1 DELAY 2", 3),
        ("AT 1 DUPLICATE 1 UNTIL 13", 3),
        ("AT 1 PAUSE 3 UNTIL 15", 3),
        ("AT 1 CLOG FROM 2 TO 3 UNTIL 15", 3),
        ("AT 1 FAIL 3", None),
    ],
)
def test_hops_count_the_message_chain_to_the_answer_regardless_of_delays(fault, hops) -> None:
    text = f"MAX_NNB: 5\nTICKS: 50\nOPERATION_TIMEOUT: 20\nAT 10 READ k VIA 1\n{fault}"
    cluster = rs.Cluster(rs.load(text, node=Relay))
    measure = rs.measures.hops(cluster.scenario)
    while not cluster.finished:
        for event in cluster.step():
            measure.on_event(event)
    assert measure.result() == {"hops": hops, "most_hops": hops}


@pytest.mark.parametrize(("node", "hops"), [("", 2), ("NODE: abd\n", 4)])
def test_a_round_trip_to_many_peers_is_two_hops(node, hops) -> None:
    assert measured(rs.run(f"{SIX}{node}AT 50 READ tea"), rs.measures.hops).hops == hops


def test_value_of_a_late_repair_counts_as_older_than_the_confirmed_write() -> None:
    versions, repair = VersionOrder(), make_repair_version((30, 2, 1), 34, 3)
    versions.on_event(CopyStored(40, 1, "tea", "new", (37, 2, 1), "write"))
    versions.on_event(CopyStored(40, 3, "tea", "old", repair, "repair"))
    versions.on_event(OperationEnded(41, 2, "update", "tea", "new", 1, "success", 2, 2))
    assert versions.is_older("tea", "old", versions.confirmed["tea"])
