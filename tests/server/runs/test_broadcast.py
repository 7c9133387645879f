"""Frames for viewers: one for many ticks, full when needed, and never more than a client reads."""

from unittest.mock import Mock

import msgspec
import pytest
from msgspec.structs import replace
from tests.server.conftest import RecordingListener, VirtualTime, session_of, stored

from ringscope.analysis.runs.engine import RunGrade
from ringscope.checking.course.report import Section
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict
from ringscope.server.runs.broadcast import Broadcaster
from ringscope.server.runs.frames import EncodedFrames
from ringscope.server.wire.common import Problem
from ringscope.server.wire.runs import Frame


class RecordingSender:
    """Records the messages. `queued`: number of unread ones by client."""

    def __init__(self) -> None:
        self.sent: list[tuple[str, str, bytes]] = []
        self.queued: dict[str, int] = {}

    def send(self, client: str, event: str, payload: object) -> None:
        assert isinstance(payload, msgspec.Raw)
        self.sent.append((client, event, bytes(payload)))

    def unread(self, client: str) -> int:
        return self.queued.get(client, 0)

    def frames(self, client: str) -> list[Frame]:
        return [
            msgspec.json.decode(payload, type=Frame)
            for receiver, event, payload in self.sent
            if (receiver, event) == (client, "frame")
        ]

    def grades(self, client: str) -> list[RunGrade]:
        return [
            msgspec.json.decode(payload, type=RunGrade)
            for receiver, event, payload in self.sent
            if (receiver, event) == (client, "grade")
        ]


class Setup:
    """One run, and a broadcaster with its sender."""

    def __init__(self, time: VirtualTime, scenario: str = "MAX_NNB: 4\n", speed: float = 0) -> None:
        self.sender = RecordingSender()
        self.session = session_of(stored(scenario, speed=speed), time.runtime, RecordingListener())
        self.broadcast = Broadcaster(lambda run: self.session, self.sender, time.runtime)


def frame_of(encoded: msgspec.Raw) -> Frame:
    return msgspec.json.decode(encoded, type=Frame)


@pytest.fixture
def setup(time: VirtualTime) -> Setup:
    return Setup(time)


def test_a_viewer_gets_a_full_frame_and_then_changes(setup: Setup) -> None:
    setup.session.step(5)
    first = frame_of(setup.broadcast.watch("ann", "run"))
    assert (first.complete, first.snapshot.tick) == (True, 5)
    setup.session.step(3)
    setup.broadcast.send_frame("run")
    [frame] = setup.sender.frames("ann")
    assert (frame.complete, frame.number) == (False, first.number + 1)
    assert frame.history is not None
    assert frame.history.series.start == 5


def test_a_second_viewer_sees_the_same_state(setup: Setup) -> None:
    setup.session.step(5)
    setup.broadcast.watch("ann", "run")
    setup.session.step(5)
    first = frame_of(setup.broadcast.watch("bob", "run"))
    setup.session.step(5)
    setup.broadcast.send_frame("run")
    for_ann, for_bob = setup.sender.frames("ann"), setup.sender.frames("bob")
    assert [frame.number for frame in for_ann] == [first.number, first.number + 1]
    assert for_bob == for_ann[1:]


def test_many_ticks_are_combined_into_one_frame(setup: Setup) -> None:
    setup.broadcast.watch("ann", "run")
    setup.session.step(50)
    setup.broadcast.send_frame("run")
    setup.broadcast.send_frame("run")
    [frame] = setup.sender.frames("ann")
    assert frame.history is not None
    assert len(frame.history.series.sent) == 50


def test_there_are_at_most_25_frames_a_second(time: VirtualTime) -> None:
    setup = Setup(time, speed=500.0)
    setup.broadcast.watch("ann", "run")
    time.at(1.0, lambda: setup.broadcast.unwatch("ann", "run"))
    ticking = iter(range(10_000))
    sleep = time.sleep

    def step_during_each_sleep(seconds: float) -> None:
        next(ticking)
        setup.session.step()
        sleep(seconds)

    object.__setattr__(time.runtime, "sleep", step_during_each_sleep)
    time.run()
    assert 20 <= len(setup.sender.frames("ann")) <= 26


def test_drawing_takes_at_most_a_quarter_of_the_time(time: VirtualTime) -> None:
    setup = Setup(time)
    setup.broadcast.watch("ann", "run")
    time.cost = 0.1  # a slow machine
    time.at(5.0, lambda: setup.broadcast.unwatch("ann", "run"))
    time.run()
    assert all(seconds >= 0.4 for seconds in time.sleeps if seconds)


def test_slow_client_misses_frames_and_then_gets_a_full_frame(setup: Setup) -> None:
    for client in ("ann", "bob"):
        setup.broadcast.watch(client, "run")
    setup.sender.queued["bob"] = 10
    for _ in range(3):
        setup.session.step()
        setup.broadcast.send_frame("run")
    assert len(setup.sender.frames("ann")) == 3
    assert setup.sender.frames("bob") == []

    setup.sender.queued["bob"] = 0
    setup.broadcast.send_frame("run")  # nothing has changed since, and yet
    [frame] = setup.sender.frames("bob")
    assert (frame.complete, frame.snapshot.tick) == (True, 3)
    assert frame.number == setup.sender.frames("ann")[-1].number

    setup.session.step()
    setup.broadcast.send_frame("run")
    assert setup.sender.frames("bob")[-1] == setup.sender.frames("ann")[-1]


def test_large_frame_is_sent_only_after_the_previous_frame_was_read(
    setup: Setup, monkeypatch: pytest.MonkeyPatch
) -> None:
    setup.broadcast.watch("ann", "run")
    setup.sender.queued["ann"] = 1
    setup.session.step()
    setup.broadcast.send_frame("run")
    assert len(setup.sender.frames("ann")) == 1
    monkeypatch.setattr("ringscope.server.runs.broadcast._LARGE_FRAME_BYTES", 100)
    setup.session.step()
    setup.broadcast.send_frame("run")
    assert len(setup.sender.frames("ann")) == 1
    setup.sender.queued["ann"] = 0
    setup.broadcast.send_frame("run")
    assert [frame.complete for frame in setup.sender.frames("ann")] == [False, True]


def test_a_client_that_does_not_read_gets_info_and_grade_later(setup: Setup) -> None:
    setup.broadcast.watch("bob", "run")
    setup.sender.queued["bob"] = 10
    for _ in range(100):
        setup.broadcast.run_changed(setup.session)
    setup.broadcast.send_frame("run")
    assert setup.sender.sent == []
    setup.sender.queued["bob"] = 0
    setup.broadcast.send_frame("run")
    setup.broadcast.send_frame("run")
    assert [event for _, event, _ in setup.sender.sent] == ["frame", "run", "grade"]


def test_a_disconnected_client_gets_no_more_messages(setup: Setup) -> None:
    setup.broadcast.watch("ann", "run")
    setup.broadcast.client_disconnected("ann")
    setup.session.step()
    setup.broadcast.send_frame("run")
    setup.broadcast.run_changed(setup.session)
    assert setup.sender.sent == []
    assert not setup.broadcast.has_viewers("run")


def test_viewers_are_notified_when_their_run_is_deleted(setup: Setup) -> None:
    setup.broadcast.watch("ann", "run")
    setup.broadcast.run_ended("run", Problem("Not found", 404, "It may have been deleted."))
    [(client, event, payload)] = setup.sender.sent
    assert (client, event) == ("ann", "gone")
    assert msgspec.json.decode(payload, type=Problem).status == 404
    assert not setup.broadcast.has_viewers("run")


def test_a_run_without_viewers_gets_no_frames(time: VirtualTime, setup: Setup) -> None:
    setup.broadcast.watch("ann", "run")
    time.at(1.0, lambda: setup.broadcast.unwatch("ann", "run"))
    time.run()
    assert time.seconds == pytest.approx(1.0, abs=0.1)


def test_the_grade_is_sent_when_it_changes_and_at_the_end(time: VirtualTime) -> None:
    setup = Setup(time, "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 150\n")
    setup.broadcast.watch("ann", "run")
    setup.broadcast.send_frame("run")
    [first] = setup.sender.grades("ann")
    assert [check.passed for check in first.mp2.checks] == [None]
    time.seconds += 2
    setup.broadcast.send_frame("run")
    assert len(setup.sender.grades("ann")) == 1, "nothing has changed"
    setup.session.step(150)
    setup.broadcast.run_changed(setup.session)
    setup.broadcast.send_frame("run")
    last = setup.sender.grades("ann")[-1]
    assert (last.final, last.mp2.total, last.mp2.max) == (True, 3, 3)


def test_a_run_whose_frames_fail_does_not_affect_others(
    setup: Setup, monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    setup.broadcast.watch("ann", "run")

    def draw(whole: bool) -> None:
        raise ZeroDivisionError

    monkeypatch.setattr(setup.session, "draw", draw)
    setup.broadcast.send_frame("run")
    assert "cannot be drawn" in caplog.text
    assert not setup.broadcast.has_viewers("run")


def test_a_run_has_one_streaming_task_while_it_has_viewers(setup: Setup, time: VirtualTime) -> None:
    for client in ("ann", "bob"):
        setup.broadcast.watch(client, "run")
    assert len(time.tasks) == 1
    setup.broadcast.unwatch("ann", "run")
    assert setup.broadcast.viewers() == {"bob"}
    assert [*map(setup.broadcast.runs_watched_by, ("ann", "bob"))] == [set(), {"run"}]
    setup.broadcast.unwatch("bob", "run")
    setup.broadcast.unwatch("bob", "run")
    time.run()
    setup.broadcast.watch("ann", "run")
    assert len(time.tasks) == 1


@pytest.mark.parametrize(("unread", "events"), [(3, ["run", "frame", "grade"]), (4, []), (5, [])])
def test_a_viewer_with_four_unread_messages_is_skipped(
    setup: Setup, unread: int, events: list[str]
) -> None:
    setup.broadcast.watch("ann", "run")
    setup.sender.queued["ann"] = unread
    setup.session.step()
    setup.broadcast.run_changed(setup.session)
    setup.broadcast.send_frame("run")
    assert [event for _, event, _ in setup.sender.sent] == events


@pytest.mark.parametrize("has_missed", [False, True])
def test_a_slow_viewer_gets_a_full_frame_only_after_missing_one(
    setup: Setup, has_missed: bool
) -> None:
    setup.broadcast.watch("ann", "run")
    setup.broadcast.send_frame("run")
    if has_missed:
        setup.session.step()
    for unread in (4, 4, 0):
        setup.sender.queued["ann"] = unread
        setup.broadcast.send_frame("run")
    assert [frame.complete for frame in setup.sender.frames("ann")] == [True] * has_missed


def test_a_grade_is_sent_if_only_an_expectation_has_changed(time: VirtualTime) -> None:
    setup = Setup(time, "MAX_NNB: 4\nAT 51 EXPECT members 4\nAT 90 EXPECT members 4\n")
    setup.session.step(50)
    setup.broadcast.watch("ann", "run")
    for _ in range(4):
        setup.broadcast.send_frame("run")
        setup.session.step()
        setup.broadcast.run_changed(setup.session)
    sent = setup.sender.grades("ann")
    results = [(grade.tick, grade.expectations.checks[0].passed) for grade in sent]
    assert results == [(50, None), (52, True)]


def test_a_new_viewer_gets_the_unchanged_grade_at_once(setup: Setup) -> None:
    for client in ("ann", "bob"):
        setup.broadcast.watch(client, "run")
        setup.broadcast.send_frame("run")
        assert len(setup.sender.grades(client)) == 1


def test_a_viewer_that_arrives_while_the_grade_is_computed_gets_it(
    setup: Setup, monkeypatch: pytest.MonkeyPatch
) -> None:
    setup.session.step(50)  # The group is complete, so another tick does not change the grade.
    setup.broadcast.watch("ann", "run")
    setup.broadcast.send_frame("run")
    setup.session.step()
    setup.broadcast.run_changed(setup.session)
    grade_so_far = setup.session.grade_so_far

    def grade_in_worker() -> RunGrade:
        # Other requests run while the server waits for the worker process of a large run.
        setup.broadcast.watch("bob", "run")
        return grade_so_far()

    with monkeypatch.context() as patch:
        patch.setattr(setup.session, "grade_so_far", grade_in_worker)
        setup.broadcast.send_frame("run")
    setup.broadcast.send_frame("run")
    assert len(setup.sender.grades("bob")) == 1


def test_a_running_run_sends_a_changed_grade_at_most_once_a_second(
    setup: Setup, time: VirtualTime
) -> None:
    grade, session = setup.session.grade(), setup.session
    session.resume()
    setup.broadcast.watch("ann", "run")
    for tick, (seconds, points) in enumerate([(5, 0), (5.9, 1), (6, 1), (8, 1), (9, 2)]):
        time.seconds, session.tick = seconds, tick
        changed = replace(grade, tick=tick, mp1=Section(points, 2, ()))
        session.grade_so_far = Mock(return_value=changed)
        setup.broadcast.run_changed(session)
        setup.broadcast.send_frame("run")
    assert [grade.tick for grade in setup.sender.grades("ann")] == [0, 2, 4]


@pytest.mark.parametrize(("cost", "ticks"), [(0.001, [0, 1, 2, 3]), (0.015, [0, 3])])
def test_grade_keeps_up_with_a_slow_run_unless_it_is_expensive(
    time: VirtualTime, cost: float, ticks: list[int]
) -> None:
    setup = Setup(time, speed=8)
    grade, session = setup.session.grade(), setup.session

    def compute_grade() -> RunGrade:
        time.seconds += cost
        return replace(grade, tick=session.tick, mp1=Section(session.tick, 9, ()))

    session.grade_so_far = Mock(side_effect=compute_grade)
    setup.broadcast.watch("ann", "run")
    for tick in range(4):
        time.seconds, session.tick = tick / 8, tick
        setup.broadcast.send_frame("run")
    assert [grade.tick for grade in setup.sender.grades("ann")] == ticks


@pytest.mark.parametrize(
    ("runs", "size", "seconds", "pause"), [(1, 1, 0.5, 2), (4, 1, 0.5, 5), (1, 100_000, 0, 0.01)]
)
def test_the_pause_after_a_frame_grows_with_its_cost_and_the_watched_runs(
    setup: Setup, time: VirtualTime, runs: int, size: int, seconds: float, pause: float
) -> None:
    for run in ["run", "second", "third", "fourth"][:runs]:
        setup.broadcast.watch("ann", run)
    setup.broadcast.watch("bob", "run")
    time.seconds = 7
    setup.session.draw = Mock(return_value=EncodedFrames(b"1" * size, b"", seconds))
    assert setup.broadcast.send_frame("run") == pause
    setup.session.draw.assert_called_once_with(whole=False)


def test_viewers_get_the_reason_why_their_run_cannot_be_shown(setup: Setup) -> None:
    setup.broadcast.watch("ann", "run")
    error = conflict("the worker has died", "not-computable")
    setup.session.draw = Mock(side_effect=error)
    for _ in range(2):
        setup.broadcast.send_frame("run")
    assert setup.sender.sent == [("ann", "gone", msgspec.json.encode(error.problem))]


def test_an_incremental_frame_has_the_keys_only_after_they_changed(time: VirtualTime) -> None:
    setup = Setup(time, "MAX_NNB: 4\nAT 10 CREATE k v\n")
    setup.broadcast.watch("ann", "run")
    for ticks in (5, 15, 1):
        setup.session.step(ticks)
        setup.broadcast.send_frame("run")
    snapshots = [frame.snapshot for frame in setup.sender.frames("ann")]
    assert [snapshot.keys is not None for snapshot in snapshots] == [False, True, False]
    assert all(snapshot.ages is not None for snapshot in snapshots)


def test_quick_actions_reach_viewers_in_one_message_before_the_next_frame(time: VirtualTime):
    setup = Setup(time)
    setup.broadcast.watch("anna", "run")
    for peer in 1, 2, 3:
        setup.session.act(f"FAIL {peer}", ServerLimits())
        setup.broadcast.run_changed(setup.session)
    setup.session.step()
    setup.broadcast.send_frame("run")
    (_, _, first), (_, _, second), (_, third_event, _) = setup.sender.sent[:3]
    assert msgspec.json.decode(first)["actions"] == ["AT 0 FAIL 1"]
    assert msgspec.json.decode(second)["actions"] == ["AT 0 FAIL 1", "AT 0 FAIL 2", "AT 0 FAIL 3"]
    assert third_event == "frame"
