"""A fault counts from its first effect on, and one that has none is named."""

from types import SimpleNamespace

import pytest
from tests.checking.history.verdicts import Flood, Forgetful, chatty, status, verdicts

import ringscope as rs
from ringscope.events import FaultStruck, MessagesSent
from ringscope.simulation.inputs import RunInputs

LOST = "20 BROADCAST 7 VIA 1; 20 DROP MESSAGE pass_on FROM 1 TO 2; 180 READ VIA 2"


@pytest.mark.parametrize(
    "idle", ["DROP MESSAGE pass_on", "DROP MESSAGES pass_on", "CUT", "CLOG", "DELAY 9", "DROP 0.9"]
)
@pytest.mark.parametrize("end", ["", "; 170 HEAL"])
def test_fault_without_effect_exempts_no_violation_and_is_reported(idle, end):
    found = verdicts(f"{LOST}; 20 {idle} FROM 3 TO 1{end}", Flood)
    assert found["consistency"].standing == "violated"
    assert found["faults"].is_unchecked
    assert "FROM 3 TO 1" in found["faults"].text
    assert "FROM 1 TO 2" not in found["faults"].text


def test_fault_exempts_violations_only_after_taking_effect():
    found = verdicts(
        "5 DROP MESSAGE pass_on FROM 1 TO 2; 20 BROADCAST 7 VIA 1; 180 READ VIA 2", Flood
    )
    assert "faults" not in found
    lasting = "5 DROP MESSAGES pass_on FROM 1 TO 2; 20 BROADCAST 7 VIA 1; 180 READ VIA 2"
    assert status("consistency", lasting, Flood) == "not checked"


@pytest.mark.slow
def test_fault_without_effect_does_not_extend_the_liveness_deadline():
    class Never(Flood):
        eventually = staticmethod(lambda nodes: False)

    assert status("eventually", "20 DROP MESSAGE pass_on", Never) == "violated"
    assert status("eventually", "20 DROP 0.1; 20 SKEW 1 BY 5", Never) == "violated"
    assert status("eventually", "20 DROP 0.1", chatty(Never)) == "not yet decided"


class Punctual(Flood):
    def read(self, client):
        self.reply(client, self.seen if self.now else [])


SENT = "20 BROADCAST 7 VIA 1"


@pytest.mark.parametrize(
    ("node", "rest", "missing", "effective"),
    [
        (Flood, SENT, "21 CUT FROM 1 TO 2", "20 CUT FROM 1 TO 2"),
        (Flood, SENT, "10 DELAY 3 UNTIL 20", "10 DELAY 3 UNTIL 21"),
        (Flood, SENT, "10 CUT BETWEEN 2 AND 3", "10 CUT BETWEEN 2 AND 1"),
        (Flood, SENT, "10 DROP 0.0001", "10 DROP 0.9999"),
        (Flood, SENT, "10 DUPLICATE 1 FROM 2 TO 1", "10 DUPLICATE 1 FROM 1 TO 2"),
        (Flood, SENT, "21 REORDER 1", "20 REORDER 1"),
        (Flood, SENT, "21 PARTITION HALVES", "20 PARTITION HALVES"),
        (Flood, SENT, "10 FLAP 2 DOWN 10 UP 40", "10 FLAP 2 DOWN 11 UP 40"),
        (  # the second clog keeps the message that the first has held
            Flood, f"{SENT}; 10 CLOG FROM 1 TO 2 UNTIL 30",
            "31 CLOG FROM 1 TO 2", "30 CLOG FROM 1 TO 2",
        ),
        (Punctual, "25 PAUSE 1", "30 SKEW 1 BY 5", "30 SKEW 1 BY 5; 40 RESUME 1; 41 READ VIA 1"),
        (None, "20 READ k VIA 1", "21 SKEW 1 BY 5", "20 SKEW 1 BY 5"),
        (None, "", "20 PAUSE 2; 20 RESUME 2", "20 PAUSE 2; 21 RESUME 2"),
        (None, "20 FAIL RANDOM; 20 FAIL RANDOM; 20 FAIL RANDOM", "30 PAUSE 2", "19 PAUSE 2"),
        (None, "20 FAIL RANDOM; 20 FAIL RANDOM", "30 CHURN EVERY 5", "10 CHURN EVERY 2 UNTIL 11"),
        (None, "20 FAIL 1; 20 FAIL 2", "30 PARTITION HALVES", "10 PARTITION HALVES"),
        (None, "20 FAIL 1; 20 FAIL 2", "30 FAIL REPLICAS 1 k", "30 FAIL RANDOM"),
        (None, "20 FAIL 1; 20 DELAY 1 UNTIL 25", "25 HEAL", "24 HEAL"),
        (None, "20 DELAY 1", "30 HEAL PARTITION", "30 HEAL"),
        (None, "20 DROP 0.1 UNTIL 28", "30 DROP 0", "30 DROP 0.5"),
    ],
)  # fmt: skip
def test_each_kind_of_fault_is_reported_when_without_effect(node, rest, missing, effective):
    found = verdicts(f"{missing}; {rest}", node, ticks=50)["faults"]
    assert found.is_unchecked
    assert f"AT {missing.split(';')[0]} never took effect" in found.text
    assert "faults" not in verdicts(f"{effective}; {rest}", node, ticks=50)


def test_operation_that_no_peer_could_start_is_reported():
    assert "AT 0 READ k VIA 2 never began" in verdicts("0 READ k VIA 2", None)["faults"].text
    assert "faults" not in verdicts("3 READ k VIA 2", None)


def test_clock_skew_takes_effect_only_on_code_that_reads_the_time():
    assert "faults" in verdicts("10 SKEW 1 BY 5; 20 READ VIA 1", Flood, ticks=30)
    assert "faults" not in verdicts("10 SKEW 1 BY 5; 20 READ VIA 1", Punctual, ticks=30)


@pytest.mark.parametrize(("ticks", "is_named"), [(100, True), (101, False)])
def test_course_crash_scheduled_after_the_last_tick_is_reported(ticks, is_named):
    assert ("faults" in verdicts("", ticks=ticks, head="SINGLE_FAILURE: 1\n")) == is_named


def test_fault_without_effect_does_not_break_a_nodes_assumptions():
    node = type("Peer", (Forgetful,), {"assumes": rs.Assumptions(loss=False)})
    timeline = "10 DROP 0.5 UNTIL 30; 20 BROADCAST 1; 150 READ"
    assert status("consistency", timeline, node) == "violated"
    assert verdicts(timeline, chatty(node))["consistency"].kind == "outside"


@pytest.mark.parametrize("fault", ["DROP 0.002", "CUT FROM 3 TO 9", "DELAY 1-4 FROM 3 TO 9"])
@pytest.mark.parametrize("seed", range(3))
def test_fault_takes_effect_with_the_first_message_whose_delivery_changes(fault, seed):
    inputs = RunInputs.of(rs.load(f"MAX_NNB: 10\nTICKS: 120\nAT 30 {fault}"), seed)
    traced, quick = [], []
    observer = SimpleNamespace(handlers=dict.fromkeys((MessagesSent, FaultStruck), traced.append))
    inputs.run([observer], trace=True)
    inputs.run([SimpleNamespace(handlers={FaultStruck: quick.append})])
    first = next(event.tick for event in traced if type(event) is MessagesSent and any(event.fates))
    assert [event.tick for event in quick] == [first]
    assert quick == [event for event in traced if type(event) is FaultStruck]
