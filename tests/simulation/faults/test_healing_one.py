"""The line that the page offers to end one fault leaves the others alone."""

import pytest

from ringscope.simulation.inputs import RunInputs

BOTH = "MAX_NNB: 4\nTICKS: 30\nAT 10 DROP 0.1\nAT 10 PARTITION HALVES\n"


def active(text):
    return {
        fault.line: fault.ends for fault in RunInputs("x", text, 1).run(until=25).snapshot().faults
    }


@pytest.mark.parametrize("ended", ["AT 10 DROP 0.1", "AT 10 PARTITION HALVES"])
def test_ending_one_of_two_faults_leaves_the_other_active(ended):
    before = active(BOTH)
    [other] = before.keys() - {ended}
    assert active(f"{BOTH}AT 20 {before[ended]}\n") == {other: "HEAL"}


def test_two_simultaneous_losses_can_only_be_ended_by_a_general_heal():
    assert active(BOTH + "AT 12 DROP 0.5 FROM 1 TO 2\n")["AT 10 DROP 0.1"] == "HEAL"
