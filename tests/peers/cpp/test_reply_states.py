"""The replies of a C++ solution are recorded with their delivery outcomes."""

import pytest
from tests.checking.history.test_reply_states import check_against_messages
from tests.peers.cpp.conftest import SOLUTION, scenario_of

from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow

#: A fault for each delivery outcome.
FAULTS = [
    "DROP 0.4", "CUT FROM 4,5 TO {via}", "DELAY 1-7", "DUPLICATE 0.7", "PAUSE {via} UNTIL 75",
    "FAIL {via}",
]  # fmt: skip


@pytest.mark.parametrize("fault", FAULTS)
def test_replies_of_cpp_agree_with_the_traced_messages(fault: str) -> None:
    for via in (1, 2):
        lines = f"AT 60 CREATE tea hot VIA {via}\nAT 61 {fault.format(via=via)}"
        scenario = scenario_of(SOLUTION, lines, ticks=100, peers=6)
        check_against_messages(RunInputs.of(scenario).rerun(), "REPLY")
