"""A run is one value: however it is played, and wherever, it is the same run."""

import pickle

import pytest

import ringscope as rs
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs

TEXT = "MAX_NNB: 5\nTICKS: 70\nAT 20 CREATE tea hot\n"
CRASH = parse_line("AT 30 FAIL 3")
RUN = RunInputs("small", TEXT, 7, (str(CRASH),))


class Events(list):
    on_event = list.append


def test_a_parsed_scenario_gives_the_run_of_its_text():
    parsed = RunInputs.of(rs.Scenario(TEXT, "small"), 7, [CRASH])
    assert parsed == RUN == pickle.loads(pickle.dumps(parsed))
    assert state_hash(parsed.run()) == state_hash(RUN.run())


@pytest.mark.parametrize(("until", "ticks"), [(None, 70), (33, 33), (99, 70)])
def test_playing_and_rerunning_give_the_same_events(until, ticks):
    together, singly, yields = Events(), Events(), []
    assert RUN.run([together], until).tick == ticks
    RUN.run([singly], until, yield_now=lambda: yields.append(1))
    again = [event for tick in RUN.rerun(until).ticks() for event in tick.events]
    assert repr(together) == repr(singly) == repr(again)
    assert len(yields) == ticks


def test_an_injected_action_can_be_left_out_of_a_run():
    without = state_hash(RUN.run(without=[CRASH]))
    assert without == state_hash(RUN.without_last_action().run()) != state_hash(RUN.run())
