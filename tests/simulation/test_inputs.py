"""A run is one value: however it is played, and wherever, it is the same run."""

import gc
import pickle

import pytest

import ringscope as rs
from ringscope.events import PeerFailed
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc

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


def test_an_injected_line_may_name_a_peer_that_has_joined():
    inputs = RunInputs("small", TEXT + "AT 30 JOIN 6\n", 7, ("AT 40 JOIN 7", "AT 50 FAIL 7"))
    assert ([action.peer for action in inputs.actions], inputs.peers) == ([7, 7], 7)
    with pytest.raises(rs.ScenarioError):
        RunInputs("small", TEXT, 7, ("AT 50 FAIL 7",)).parse_ahead()


@pytest.mark.parametrize("line", ["AT 10 JOIN 6", "AT 20 READ tea", "AT 40 FAIL 1"])
def test_adding_an_action_gives_the_same_inputs_as_reading_all_lines(line):
    RUN.parse_ahead()
    added = RUN.with_action(parse_line(line))
    read = RunInputs("small", TEXT, 7, (*RUN.lines, line))
    assert (added, added.actions, added.peers) == (read, read.actions, read.peers)
    assert added.run_id == read.run_id != RUN.run_id
    assert added.without_last_action().actions == RUN.actions


@pytest.mark.parametrize(("tick", "lines"), [(30, ()), (31, RUN.lines)])
def test_truncating_keeps_the_injected_actions_before_a_tick(tick, lines):
    assert RUN.truncated(tick).lines == lines


@pytest.mark.parametrize(("ticks", "expected"), [(69, 70), (70, 70), (71, 71)])
def test_lengthening_never_shortens_a_run(ticks, expected):
    assert RUN.lengthened(ticks).ticks == expected


@pytest.mark.parametrize(
    ("lines", "key"),
    [
        ("", None),
        ("AT 5 READ b\nAT 6 READ a\n", "b"),
        ("AT 5 READ b\nAT 6 READ a\nAT 7 DELETE a\nAT 8 FAIL 1\n", "a"),
    ],
)
def test_the_tested_key_is_the_most_used_key_of_the_scenario_and_the_first_in_a_tie(lines, key):
    inputs = RunInputs("small", f"MAX_NNB: 3\n{lines}", 7, ("AT 9 READ c",) * 3)
    assert inputs.tested_key == key


@pytest.mark.parametrize(("seed", "expected"), [(None, 9), (0, 0)])
def test_the_seed_is_that_of_the_scenario_unless_one_is_given(seed, expected):
    scenario = rs.Scenario(TEXT + "SEED: 9\n")
    assert RunInputs.of(scenario, seed).seed == Cluster(scenario, seed=seed).seed == expected


def test_the_conf_of_a_run_has_its_id():
    old = RunInputs("small", TEXT, 7, RUN.lines, rules=9)
    assert RunInputs.of(rs.Scenario(old.conf)).run_id == old.run_id != RUN.run_id


def test_an_observer_with_handlers_gets_only_their_events():
    crashes = Events()
    crashes.handlers = {PeerFailed: lambda event: crashes.append(event.peer)}
    RUN.run([crashes])
    assert crashes == [3]


def test_the_garbage_collector_stays_off_until_the_outermost_block_ends():
    with deferred_gc():
        with deferred_gc():
            pass
        assert not gc.isenabled()
    assert gc.isenabled()
