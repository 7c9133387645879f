"""A run in virtual time."""

import msgspec
import pytest
from tests.server.conftest import SMALL, RecordingListener, VirtualTime, seen, stored
from tests.server.conftest import session_of as session_of_stored

from ringscope.actions.line_parser import ScenarioError
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runs.pacer import MAX_PACE, USUAL_QUIET_TICKS
from ringscope.server.runs.session import Session
from ringscope.server.wire.runs import Frame

LIMITS = ServerLimits()


def session_of(
    time: VirtualTime, listener: RecordingListener, scenario: str = SMALL, **fields: object
) -> Session:
    return session_of_stored(stored(scenario, **fields), time.runtime, listener)


# --- pacing --------------------------------------------------------------------------------------

#: By this tick the peers have joined, and nothing has happened for a while.
QUIET_TICK = MAX_PACE * USUAL_QUIET_TICKS


def quiet_session(time: VirtualTime, listener: RecordingListener, speed: float) -> Session:
    session = session_of(time, listener, "MAX_NNB: 4\nTICKS: 600\n", speed=speed)
    session.step(QUIET_TICK)
    return session


def test_a_quiet_run_advances_at_seven_times_its_speed(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = quiet_session(time, listener, speed=4.0)
    time.at(2.0, session.pause)
    session.resume()
    time.run()
    assert session.tick == pytest.approx(QUIET_TICK + 56, abs=2)
    assert session.state == "paused"


def test_a_new_speed_applies_at_once(time: VirtualTime, listener: RecordingListener) -> None:
    session = quiet_session(time, listener, speed=2.0)
    time.at(1.0, lambda: session.set_speed(6))
    time.at(2.0, session.pause)
    session.resume()
    time.run()
    assert session.tick == pytest.approx(QUIET_TICK + 14 + 42, abs=2)


def test_at_full_speed_a_run_yields_between_time_slices(listener: RecordingListener) -> None:
    time = VirtualTime(cost=0.0005)
    session = session_of(time, listener, "MAX_NNB: 4\nTICKS: 600\n", speed=0.0)
    session.resume()
    time.run()
    assert (session.state, session.tick) == ("finished", 600)
    assert len(time.sleeps) > 5, "it yields every two milliseconds"


def test_run_stops_at_its_last_tick(time: VirtualTime, listener: RecordingListener) -> None:
    session = session_of(time, listener)
    session.resume()
    time.run()
    assert (session.state, session.tick) == ("finished", 60)
    assert listener.states == ["running", "finished"]


def test_a_run_that_is_paused_and_resumed_has_one_background_task(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = quiet_session(time, listener, speed=2.0)
    session.resume()
    time.at(0.5, session.pause)
    time.at(0.5, session.resume)
    time.at(1.0, session.pause)
    time.run()
    assert session.tick == pytest.approx(QUIET_TICK + 14, abs=2)


def test_an_injected_action_takes_effect_at_once_however_slow_the_run(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = quiet_session(time, listener, speed=0.1)
    time.at(0.2, lambda: session.act("FAIL 2", LIMITS))
    time.at(0.3, session.pause)
    session.resume()
    time.run()
    assert session.tick == QUIET_TICK + 1


def test_progress_is_reported_about_once_a_second(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener, speed=20.0)
    session.resume()
    time.run()
    assert len(listener.progress) == pytest.approx(time.now(), abs=1)


# --- stepping ------------------------------------------------------------------------------------


def test_a_step_advances_and_pauses(time: VirtualTime, listener: RecordingListener) -> None:
    session = session_of(time, listener)
    session.step(7)
    session.step()
    assert (session.tick, session.state) == (8, "paused")


def test_step_beyond_the_end_stops_at_the_last_tick(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(1000)
    assert (session.tick, session.state) == (60, "finished")
    assert listener.states[-1] == "finished"


@pytest.mark.parametrize("what", ["pause", "resume", "step"])
def test_pause_resume_and_another_step_cancel_a_step(
    listener: RecordingListener, what: str
) -> None:
    time = VirtualTime(cost=0.001)
    session = session_of(time, listener)
    advanced: list[bool] = []
    time.at(0.0, lambda: advanced.append(session.advancing))
    time.at(0.0, getattr(session, what))
    session.step(50)
    assert advanced == [True]
    assert session.tick < 10
    assert session.state == ("running" if what == "resume" else "paused")
    assert session.advancing == (what == "resume")


@pytest.mark.parametrize("ticks", [0, -1, 100_001])
def test_the_length_of_a_step_is_limited(
    time: VirtualTime, listener: RecordingListener, ticks: int
) -> None:
    with pytest.raises(ProblemError, match="between 1 and 100000 ticks"):
        session_of(time, listener).step(ticks)


@pytest.mark.parametrize("what", ["resume", "step", "act"])
def test_a_finished_run_cannot_advance(
    time: VirtualTime, listener: RecordingListener, what: str
) -> None:
    session = session_of(time, listener)
    session.step(60)
    with pytest.raises(ProblemError, match="has finished"):
        session.act("FAIL 1", LIMITS) if what == "act" else getattr(session, what)()


@pytest.mark.parametrize("speed", [-1, 0.001, 10_001, float("nan"), float("inf")])
def test_invalid_speeds_are_rejected(
    time: VirtualTime, listener: RecordingListener, speed: float
) -> None:
    with pytest.raises(ProblemError, match="The speed must be"):
        session_of(time, listener).set_speed(speed)


# --- acting --------------------------------------------------------------------------------------


def test_an_action_takes_effect_in_the_next_tick(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(10)
    session.act("fail 3", LIMITS)
    assert listener.lines == [(0, "AT 10 FAIL 3")]
    assert session.info().actions == ["AT 10 FAIL 3"]
    session.step()
    assert seen(session).peers[2].state == "failed"


@pytest.mark.parametrize("line", ["", "FAIL", "FAIL 5", "EXPLODE", "AT 5 FAIL 3", "DROP 2"])
def test_an_invalid_action_is_rejected(
    time: VirtualTime, listener: RecordingListener, line: str
) -> None:
    session = session_of(time, listener)
    with pytest.raises(ProblemError):
        session.act(line, LIMITS)
    assert listener.lines == []


def test_an_action_that_cannot_be_stored_has_no_effect(
    time: VirtualTime, listener: RecordingListener, monkeypatch: pytest.MonkeyPatch
) -> None:
    session = session_of(time, listener)

    def acted(*_: object) -> None:
        raise OSError("the disk is full")

    monkeypatch.setattr(listener, "on_actions", acted)
    with pytest.raises(OSError, match="the disk is full"):
        session.act("FAIL 3", LIMITS)
    session.step()
    assert session.info().actions == []
    assert seen(session).peers[2].state == "joining"


def test_a_peer_that_has_joined_can_be_named_in_later_actions(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(10)
    session.act("JOIN 5", LIMITS)
    session.step(10)
    session.act("FAIL 5", LIMITS)
    session.step()
    assert seen(session).peers[4].state == "failed"


def test_only_a_pending_action_can_be_undone(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(10)
    session.act("FAIL 2", LIMITS)
    session.act("FAIL 3", LIMITS)
    session.undo()
    assert session.info().actions == [line for _, line in listener.lines] == ["AT 10 FAIL 2"]
    session.step()
    assert [peer.state for peer in seen(session).peers[1:3]] == ["failed", "member"]
    with pytest.raises(ProblemError, match="no injected action is waiting to take effect"):
        session.undo()


def test_the_numbers_of_actions_and_peers_are_limited(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    with pytest.raises(ProblemError, match="at most 4 peers"):
        session.act("JOIN 5", ServerLimits(peers=4))
    session.act("FAIL 1", ServerLimits(actions=1))
    with pytest.raises(ProblemError, match="at most 1 injected actions"):
        session.act("FAIL 2", ServerLimits(actions=1))


# --- the past ------------------------------------------------------------------------------------


def test_past_snapshots_do_not_change(time: VirtualTime, listener: RecordingListener) -> None:
    session = session_of(time, listener)
    session.step(20)
    then = session.snapshot()
    session.act("FAIL 3", LIMITS)
    session.step(20)
    assert session.snapshot(20) == then
    assert session.snapshot(5) != then
    assert session.tick == 40, "reading the past does not move the run"


def test_past_snapshots_show_the_injected_actions(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(20)
    session.snapshot(10)  # so there are checkpoints from before the action
    session.act("FAIL 3", LIMITS)
    session.step(20)
    assert seen(session, 30).peers[2].state == "failed"


@pytest.mark.parametrize("tick", [-1, 11])
def test_only_ticks_up_to_the_live_one_have_a_snapshot(
    time: VirtualTime, listener: RecordingListener, tick: int
) -> None:
    session = session_of(time, listener)
    session.step(10)
    with pytest.raises(ProblemError, match="not between 0 and 10, the run's latest tick"):
        session.snapshot(tick)


def test_restored_run_equals_the_original_and_is_paused(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(15)
    session.act("FAIL 2", LIMITS)
    session.step(15)
    again = session_of(time, listener, actions=session.info().actions, state="running")
    again.restore(30)
    assert again.snapshot() == session.snapshot()
    assert again.history == session.history
    assert again.state == "paused"


# --- breaking ------------------------------------------------------------------------------------


def test_scenario_error_in_a_tick_is_reported_with_its_original_message(
    time: VirtualTime, listener: RecordingListener, monkeypatch: pytest.MonkeyPatch
) -> None:
    def advance(*_: object) -> None:
        raise ScenarioError("main.py:3: a peer cannot use multicast")

    session = session_of(time, listener)
    monkeypatch.setattr("ringscope.simulation.cluster.Cluster.advance", advance)
    session.resume()
    time.run()
    assert session.info().error == "main.py:3: a peer cannot use multicast"


def test_a_tick_that_fails_breaks_the_run_with_a_reason(
    time: VirtualTime,
    listener: RecordingListener,
    monkeypatch: pytest.MonkeyPatch,
    caplog: pytest.LogCaptureFixture,
) -> None:
    session = session_of(time, listener)
    session.step(5)

    def advance(*_: object) -> None:
        raise ZeroDivisionError("the dog ate it")

    monkeypatch.setattr("ringscope.simulation.cluster.Cluster.advance", advance)
    session.resume()
    time.run()
    assert session.state == "broken"
    assert session.info().error == "tick 5 failed with ZeroDivisionError: the dog ate it"
    assert "ZeroDivisionError" in caplog.text
    with pytest.raises(ProblemError, match="the dog ate it"):
        session.resume()


# --- drawing -------------------------------------------------------------------------------------


def changes(session: Session) -> Frame | None:
    encoded = session.draw().changes
    return msgspec.json.decode(encoded, type=Frame) if encoded else None


def test_frames_contain_what_changed(time: VirtualTime, listener: RecordingListener) -> None:
    session = session_of(time, listener)
    session.step(3)
    first = changes(session)
    assert first is not None
    assert (first.number, first.complete, first.snapshot.tick) == (1, False, 3)
    assert first.history is not None
    assert len(first.history.series.sent) == 3
    assert changes(session) is None, "nothing has changed"

    session.step(2)
    second = changes(session)
    assert second is not None
    assert second.history is not None
    assert (second.number, second.history.series.start) == (2, 3)
    assert second.snapshot.keys is None, "no key has changed"


def test_full_frame_has_the_whole_history_and_does_not_advance_the_frame_number(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.step(3)
    session.draw()
    frame = msgspec.json.decode(session.draw(whole=True).whole, type=Frame)
    assert (frame.number, frame.complete) == (1, True)
    assert msgspec.json.encode(frame.history) == msgspec.json.encode(session.history)
    assert frame.snapshot.keys == []


def test_a_change_of_the_state_alone_gives_a_frame(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener)
    session.draw()
    session.resume()
    frame = changes(session)
    assert frame is not None
    assert frame.state == "running"


def test_the_heartbeat_ages_of_many_peers_are_sent_once_a_second(
    time: VirtualTime, listener: RecordingListener
) -> None:
    session = session_of(time, listener, "MAX_NNB: 201\nTICKS: 10\n")
    shown = []
    for _ in range(4):
        session.step()
        frame = changes(session)
        assert frame is not None
        shown.append(frame.snapshot.ages is not None)
        time.sleep(0.4)
    assert shown == [True, False, False, True]
