"""The lines that dbg.log leaves out, takes from a student's C++, or marks as added."""

from io import StringIO

import pytest
from tests.checking.history.made_up import answer, exception, feed, request, start, with_ticks

from ringscope.checking.course.debug_log import DebugLog
from ringscope.events import (
    MembersJoined,
    MembersRemoved,
    PeerLeft,
    PeerLogged,
    ReplicaAnswered,
    RunStarted,
    TickEnded,
)


def log_of(events, *, peers_log=False, **options):
    started = RunStarted(0, "test", "", 1, 1, 100, "", peers_log)
    return feed([DebugLog(store=False, **options)], with_ticks([started, *events], 6))


def messages(log):
    """Return the lines after the first, `APP`, without their addresses and ticks."""
    return [line.text.partition("] ")[2] for line in log.lines[1:]]


def logged(tick, text):
    return PeerLogged(tick, 1, "1.0.0.0:0", text)


def test_log_without_members_keeps_the_numbers_of_its_other_lines():
    events = [MembersJoined(1, [1, 1, 2], [1, 2, 1]), MembersRemoved(1, [2], [1])]
    events += [request(2, 1, "read"), MembersRemoved(3, [1], [2]), answer(4, 1, "read")]
    expected = [line for line in log_of(events).lines if " Node " not in line.text]
    short = log_of(events, members=False)
    assert short.lines == expected
    assert [line.number for line in expected] == [3, 7, 9]
    assert short.find_lines("read ", 0, 3) == expected[1:]
    assert short.find_lines("", 1, 2) == expected[1:2]
    assert [short.count_before(tick) for tick in (2, 3)] == [1, 2]


def test_cpp_writes_its_own_lines_about_members_and_results():
    events = [start(1, 2), MembersJoined(1, [1], [2]), request(2, 1, "read"), logged(3, "mine")]
    events += [ReplicaAnswered(3, 1, "read", "k", "v", 2, True), answer(4, 1, "read")]
    assert messages(log_of(events, peers_log=True)) == ["READ OPERATION KEY: k at time: 2", "mine"]


@pytest.mark.parametrize(
    ("peers_log", "limit", "kept"), [(True, None, "a"), (False, "log", "a"), (False, None, "abc")]
)
def test_log_ends_at_the_first_crash_of_cpp_or_at_a_stop(peers_log, limit, kept):
    failure = exception(2, 1, limit=limit)
    events = [logged(2, "a"), failure, logged(2, "b"), failure, logged(3, "c")]
    log = log_of(events, peers_log=peers_log)
    assert (messages(log), log.has_ended) == (list(kept), kept == "a")
    file = StringIO()
    log_of(events, peers_log=peers_log, file=file)
    assert file.getvalue() == log.text()


@pytest.mark.parametrize(
    ("result", "expected"),
    [
        ("read success at time 3, transID=1, key=k, value=v", "read (added) success"),
        ("read fail at time 3, transID=1, key=k", "read (added) fail"),
        ("read fail at time 3, transID=1, key=other", "read fail"),
        ("update fail at time 3, transID=1, key=k", "update fail"),
        ("read success at time 3, transID=1, key=k, value=joined", None),
    ],
)
def test_result_that_cpp_logs_for_an_added_operation_is_hidden_from_the_graders(result, expected):
    events = [request(2, 1, "read", is_uncounted=True), logged(3, f"server: {result}")]
    _, *results = messages(log_of(events, peers_log=True))
    shown = [text.removeprefix("server: ").partition(" at time")[0] for text in results]
    assert shown == ([expected] if expected else [])


def test_request_of_a_workload_is_logged_with_its_operands():
    event = request(2, 1, "cas", request="cas k 1 2", operands=("1", "2"))
    assert messages(log_of([event])) == ["CAS OPERATION KEY: k VALUE: 1 2 at time: 2"]


@pytest.mark.parametrize(
    "event",
    [
        request(500, 1, "read"),
        ReplicaAnswered(500, 1, "read", "k", "v", 2, True),
        answer(500, 1, "read"),
    ],
)
@pytest.mark.parametrize("leaver", [1, 2])
def test_time_is_logged_before_any_line_of_the_store_unless_peer_1_has_left(event, leaver):
    log = log_of([start(1, 1), PeerLeft(2, leaver), event, TickEnded(500, 0, 0, 0)])
    is_time = [text == "@@time=500" for text in messages(log)[2:]]
    assert is_time == ([False] if leaver == 1 else [True, False])


def test_every_line_of_an_added_operation_of_the_built_in_store_is_marked():
    events = [request(2, 1, "read", is_uncounted=True), request(2, 2, "read", key="tested")]
    events += [ReplicaAnswered(3, 1, "read", "k", "v", 2, True), answer(4, 1, "read")]
    events.append(answer(4, 2, "read", key="tested"))
    is_marked = ["(added)" in text for text in messages(log_of(events))]
    assert is_marked == [True, False, True, True, False]
