"""A session's background task, its reports to the listener, and its worker.

The workers of large runs compute in the test's process. `test_large_runs` has real processes.
"""

from unittest.mock import Mock

import pytest
from tests.server.conftest import SMALL, FewProcesses, seen, stored

import ringscope as rs
from ringscope.server.jobs.worker_process import WorkerDiedError
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs import engine
from ringscope.server.runs.session import Session
from ringscope.simulation.inputs import RunInputs

LIMITS = ServerLimits()


@pytest.fixture
def workers(time):
    return FewProcesses(LIMITS, time.runtime)


@pytest.fixture
def open_session(workers, time, listener):
    return lambda text=SMALL, **fields: Session(
        stored(text, **fields), workers, time.runtime, listener
    )


@pytest.fixture
def session(open_session):
    return open_session()


@pytest.fixture
def large(open_session, monkeypatch):
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_PEERS", 0)
    return open_session()


@pytest.fixture
def batches(monkeypatch):
    """The number of ticks in each task that a session gives to its engine."""
    sizes, advance = [], engine.advance

    def record(ticks, *more):
        sizes.append(ticks)
        return advance(ticks, *more)

    monkeypatch.setattr("ringscope.server.runs.session.engine", Mock(wraps=engine, advance=record))
    return sizes


def test_resume_spawns_a_background_task_only_if_the_last_one_has_ended(session, time):
    session.resume()
    session.pause()
    session.resume()
    assert len(time.tasks) == 1
    session.pause()
    time.run()
    session.resume()
    assert len(time.tasks) == 1


def test_a_resumed_run_does_not_catch_up_on_its_pause(session, time):
    time.seconds += 60
    session.resume()
    time.at(60, session.pause)
    time.run()
    assert session.tick == 0


def test_resuming_a_running_run_keeps_the_ticks_that_are_due(session, time):
    session.resume()
    time.seconds += 0.06
    session.resume()
    time.at(0, session.pause)
    time.run()
    assert session.tick == 1


def test_a_step_pauses_a_running_run(session):
    session.resume()
    session.step(2)
    assert (session.state, session.tick, session.advancing) == ("paused", 2, False)


def test_a_step_over_several_time_slices_has_the_exact_length(session, time, batches):
    time.cost = 0.001
    session.step(17)
    assert session.tick == seen(session).tick == 17
    assert len(time.sleeps) == len(batches) - 1 > 0


def test_pause_does_not_change_a_finished_run(session):
    session.step(100_000)
    session.pause("too many runs")
    assert (session.state, session.error) == ("finished", None)


def test_the_listener_is_notified_once_of_each_change(session, listener):
    session.set_speed(5)
    session.act(["FAIL 2", "FAIL 3"], LIMITS)
    assert listener.lines == [(0, "AT 0 FAIL 2"), (1, "AT 0 FAIL 3")]
    session.undo()
    session.step()
    session.resume()
    session.pause()
    session.pause()
    assert listener.states == ["paused"] * 4 + ["running", "paused"]
    assert (session.info().speed, session.info().scenario) == (5, SMALL)


def test_the_grade_has_a_note_only_while_the_run_has_injected_actions(open_session):
    session = open_session("MAX_NNB: 10\nCRUD_TEST: CREATE\n")
    assert not session.grade().note
    session.act("FAIL 2", LIMITS)
    assert session.grade().note
    session.undo()
    assert not session.grade().note


@pytest.mark.parametrize("query", ["state_hash", "grade", "consistency", "snapshot"])
def test_a_query_about_a_past_tick_has_the_answer_of_that_time(open_session, query):
    session = open_session(f"{SMALL}AT 10 CREATE k v\n")
    ask = getattr(session, query)
    at_start = ask()
    session.step(20)
    assert ask(0) == at_start != ask(20) == ask()
    with pytest.raises(ProblemError):
        ask(21)


def test_the_live_tick_is_not_computed_again(session, workers):
    session.step(3)
    session.resume()
    workers.results = None
    assert seen(session, 3).tick == 3
    assert session.state_hash(3)


def test_restore_stops_when_it_is_no_longer_wanted(session, time):
    time.cost = 0.001
    session.restore(60, wanted=lambda: session.tick == 0)
    assert 0 < session.tick < 10
    session.restore(59)
    assert (session.tick, session.state) == (59, "paused")


def test_a_broken_run_can_advance_after_it_is_restored(open_session):
    session = open_session(state="broken", error="a reason")
    session.restore(5)
    session.step()
    assert (session.state, session.error, session.tick) == ("paused", None, 6)


def test_an_error_in_the_background_task_breaks_the_run(session, time, listener, caplog):
    listener.on_progress = Mock(side_effect=ZeroDivisionError)
    session.resume()
    time.run()
    assert listener.states == ["running", "broken"]
    assert "ZeroDivisionError" in caplog.text


class FailsInTickFive(rs.Node):
    def tick(self):
        if self.now == 5:
            raise ZeroDivisionError


@pytest.mark.parametrize(("ticks", "state"), [(9, "paused"), (6, "finished")])
def test_an_exception_in_a_node_pauses_a_run_that_has_ticks_left(
    open_session, time, listener, ticks, state
):
    scenario = rs.load(f"MAX_NNB: 1\nTICKS: {ticks}\n", node=FailsInTickFive)
    session = open_session(inputs=RunInputs.of(scenario), speed=0)
    session.resume()
    time.run()
    assert (session.tick, listener.states) == (6, ["running", state])
    assert bool(session.error) == (state == "paused")


# --- large runs ----------------------------------------------------------------------------------


def test_a_large_run_has_the_states_of_a_small_run(session, large):
    assert (session.large, large.large) == (False, True)
    for run in (session, large):
        run.step(10)
        run.act("FAIL 3", LIMITS)
        run.step(10)
    assert (large.tick, large.snapshot(), large.snapshot(11)) == (
        20,
        session.snapshot(),
        session.snapshot(11),
    )


@pytest.mark.parametrize(("seconds", "sizes"), [(0, [1, 2, 4, 3]), (1, [1] * 10)])
def test_batches_of_a_large_run_double_only_while_they_are_quick(
    large, time, batches, seconds, sizes
):
    time.cost = seconds
    large.step(10)
    assert batches == sizes


def test_an_action_injected_while_the_worker_computes_follows_the_batch(large, time, listener):
    time.cost = 1
    time.at(0, lambda: large.act("FAIL 3", LIMITS))
    large.step(2)
    assert listener.lines == [(0, "AT 1 FAIL 3")]
    assert seen(large).peers[2].state == "failed"


def test_closing_a_large_run_ends_its_workers_without_breaking_it(large, workers):
    large.step(2)
    large.snapshot(1)
    live, past = workers._open()
    large.close()
    assert (live.closed, past.closed) == (True, True)
    with pytest.raises(ProblemError):
        large.draw()
    assert large.state == "paused"


def test_a_dead_worker_breaks_its_run_at_the_next_step(large):
    large._engine.close("killed")
    large.step(5)
    assert (large.state, large.error) == ("broken", "killed")


def test_a_dead_worker_breaks_its_run_at_the_next_frame(large, listener):
    large._engine.close("killed")
    for _ in range(2):
        with pytest.raises(ProblemError, match="killed"):
            large.draw()
    assert listener.states == ["broken"]


def test_a_dead_worker_for_past_ticks_does_not_break_the_run(large, workers):
    large.step(2)
    workers.results = Mock(side_effect=WorkerDiedError("killed"))
    with pytest.raises(ProblemError, match="killed"):
        large.snapshot(1)
    assert (large.state, seen(large, 2).tick) == ("paused", 2)


def test_only_large_runs_of_user_code_are_computed_tick_by_tick(open_session, batches, monkeypatch):
    inputs = RunInputs("node", f"{SMALL}NODE: gossip\n", 1)
    open_session(inputs=inputs).step(3)
    monkeypatch.setattr("ringscope.server.limits.MAX_LOCAL_NODES", 0)
    open_session(inputs=inputs).step(3)
    assert batches == [3, 1, 1, 1]


def test_the_latest_tick_of_an_advancing_large_run_is_not_read_from_its_busy_worker(large):
    large.resume()
    large.tick += 2  # These ticks are counted in advance.
    assert seen(large, 2).tick == 2
