"""Frames for viewers: one for many ticks, full when needed, and never more than a client reads."""

import msgspec
import pytest
from tests.server.conftest import RecordingListener, VirtualTime, session_of, stored

from ringscope.server.runs.broadcast import Broadcaster
from ringscope.server.wire import Frame, Problem, RunGrade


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
