"""The replies of a C++ solution are recorded with their delivery outcomes."""

import pytest
from tests.checking.history.test_reply_states import FAULTS, check_against_messages
from tests.peers.cpp.conftest import SOLUTION, scenario_of

from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("fault", [fault for fault in FAULTS if "LEAVE" not in fault])
def test_replies_of_cpp_agree_with_the_traced_messages(fault: str) -> None:
    for via in (1, 2):
        lines = f"AT 60 CREATE tea hot VIA {via}\nAT 61 {fault.format(via=via, reply='REPLY')}"
        scenario = scenario_of(SOLUTION, lines, ticks=100, peers=6)
        check_against_messages(RunInputs.of(scenario).rerun(), "REPLY")
