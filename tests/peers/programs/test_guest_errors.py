"""A limit of Ringscope is told apart from a bug in the program, and is reported with its line."""

import os
import select
import socket
from concurrent.futures import Future
from math import inf

import pytest
from tests.peers.programs.virtual import GaveUpError, as_user, finish, notes, outcome

from ringscope.peers.programs.guest import errors, journal, signals
from ringscope.peers.programs.guest.guard import Guard, RefusedLibraryError
from ringscope.peers.programs.guest.journal import PIPE, RECORDS, UnsupportedError
from ringscope.peers.programs.guest.threads import SCHEDULER

pytestmark = pytest.mark.usefixtures("guest")
NAMES = {"os": os, "UnsupportedError": UnsupportedError, "errors": errors}


def raised_by(source):
    with pytest.raises(Exception) as raised:  # noqa: PT011
        as_user(source, **NAMES, select=type(select)("select"), sock=type("socket", (), {})())
    return raised.value


def reason_to_give_up(function, *arguments):
    try:
        function(*arguments)
    except GaveUpError as error:
        return str(error)
    return None


def test_a_note_is_shown_once_for_each_kind_and_line():
    source = (
        "for kind in 'aab': observe(kind, 'Text.')\nobserve('a', 'Text.'); observe('a', '', '')"
    )
    as_user(source, observe=journal.observe)
    journal.note_limit("a peer cannot fly", "x.py:9")
    assert [record[1:] for record in RECORDS] == [
        ("a", "main.py:1", "Text."),
        ("b", "main.py:1", "Text."),
        ("a", "main.py:2", "Text."),
        ("a", "", ""),
        ("limit", "x.py:9", "A peer cannot fly."),
    ]


@pytest.mark.parametrize(
    ("function", "caller", "result", "expected"),
    [
        ("refuse", "library", "ends the run", []),
        ("unsupported", "library", "UnsupportedError", []),
        ("unsupported", "asyncio.tasks", "ends the run", []),
        ("unsupported_with_note", "library", "UnsupportedError", ["limit"]),
        ("unsupported_with_note", "os", "ends the run", ["limit"]),
        ("tolerate", "library", "UnsupportedError", []),
        ("tolerate", "socket", None, ["limit"]),
    ],
)
def test_a_library_may_fall_back_where_the_users_own_call_ends_the_run(
    monkeypatch, function, caller, result, expected
):
    monkeypatch.setattr(PIPE, "fd", 99)
    # In a peer, the guest is a top-level package, and so counts as a module that only forwards.
    monkeypatch.setitem(vars(journal), "__name__", "os")
    call = eval("lambda: limit('fly')", {"__name__": caller, "limit": getattr(journal, function)})
    try:
        found = outcome(as_user("def act(): call()", call=call)["act"])
    except GaveUpError as error:
        found = str(error).startswith("main.py:1: a peer cannot fly") and "ends the run"
    assert (found, notes()) == (result, expected)


def test_the_pipe_frames_each_message_and_the_peer_ends_with_it(monkeypatch, tmp_path):
    exits = []
    monkeypatch.setattr(journal, "real_exit", lambda status: exits.append(status) or 1 / 0)
    sender, receiver = journal.Pipe(), journal.Pipe()
    receiver.home = str(tmp_path)
    ours, theirs = socket.socketpair()
    with ours, theirs:
        sender.fd, receiver.fd = ours.fileno(), theirs.fileno()
        sender.send([1, b"x" * 300])
        sender.send(None)
        ours.close()
        assert [receiver.receive(), receiver.receive()] == [[1, b"x" * 300], None]
        outcome(receiver.receive)
    assert (exits, tmp_path.exists()) == ([0], False)


@pytest.mark.parametrize(
    ("source", "location", "text"),
    [
        ("def f():\n os.stat(None)\nf()", "main.py:2", "TypeError: stat: path"),
        ("pass\nx = = 1", "main.py:2", "SyntaxError: invalid syntax"),
    ],
)
def test_an_error_is_located_at_the_innermost_line_of_the_user(source, location, text):
    error = raised_by(source)
    assert (errors.location_of(error), errors.describe(error)[: len(text)]) == (location, text)


def test_an_error_is_described_in_one_short_line_without_addresses():
    found = map(
        errors.describe,
        [
            KeyError(),
            OSError(
                "a\n b",
            ),
            OSError(object()),
            OSError("x" * 400),
        ],
    )
    assert list(found) == [
        "KeyError", "OSError: a b", "OSError: <object object>", "OSError: " + "x" * 291,
    ]  # fmt: skip


WRAPPED = "try: raise {}\nexcept OSError: raise {}"


@pytest.mark.parametrize(
    ("source", "reason"),
    [
        ("1 / 0", None),
        ("select.epoll", "cannot use epoll"),
        ("select.typo", None),
        ("sock.sendmsg", "cannot use sendmsg"),
        ("[].sendmsg", None),
        ("import absent_module", "needs the module absent_module"),
        ("raise ImportError(\"no 'epoll'\", name='select')", "cannot use epoll"),
        ("from select import typo", None),
        ("os.environ['ABSENT_NAME']", "needs the environment variable ABSENT_NAME"),
        ("{}['ABSENT_NAME']", None),
        ("open('absent/.env')", "needs absent/.env"),
        ("open('./absent')", None),
        ("raise UnsupportedError(1, 'no wings')", "no wings"),
        (WRAPPED.format("UnsupportedError('no wings')", "ValueError"), "no wings"),
        (WRAPPED.format("errors.mark_exempt(OSError(), 'no host')", "OSError"), "no host"),
        (WRAPPED.format("errors.mark_exempt(OSError(), 'no host')", "ValueError"), None),
        ("raise ExceptionGroup('', [OSError(), UnsupportedError('no wings')])", "no wings"),
        ("raise ExceptionGroup('', [OSError()])", None),
    ],
)
def test_only_a_limit_or_an_incomplete_setup_ends_the_run(source, reason):
    found = reason_to_give_up(errors.give_up_if_unsupported, raised_by(source))
    if reason:
        assert (found.startswith("main.py:"), reason in found) == (True, True)
    else:
        assert found is None


@pytest.mark.parametrize(
    ("source", "is_probe", "expected"),
    [
        ("select.epoll", False, ["limit"]),
        ("select.epoll", True, []),
        ("select.kqueue", False, []),
        ("raise UnsupportedError('no wings')", True, ["limit"]),
        ("import absent_module", False, []),
    ],
)
def test_a_caught_limit_gets_a_note_unless_the_program_tests_for_it(source, is_probe, expected):
    errors.on_caught(is_probe, raised_by(source))
    assert notes() == expected


@pytest.mark.parametrize(
    ("source", "reads", "expected"),
    [
        ("1 / 0", "done", ["dead-thread"]),
        ("select.epoll", "done", ["limit", "dead-thread"]),
        ("1 / 0", "result", []),
        ("1 / 0", "exception", []),
    ],
)
def test_an_exception_of_a_future_is_reported_if_unread_for_ten_seconds(source, reads, expected):
    names = "set_exception", "result", "exception"
    watched = type("Watched", (Future,), {name: getattr(Future, name) for name in names})
    errors.watch_futures(watched)
    future = watched()
    SCHEDULER.now = 2
    future.set_exception(raised_by(source))
    assert errors.describe(Future.exception(future)).endswith(("zero", "'epoll'"))
    SCHEDULER.until = 12
    assert (errors.check_unread(), notes()) == (12, [])
    outcome(getattr(future, reads))
    SCHEDULER.until = 12.1
    assert (errors.check_unread(), notes(), errors._UNREAD) == (inf, expected, {})


@pytest.mark.parametrize(
    ("event", "arguments", "is_allowed"),
    [
        ("os.fork", (), False),
        ("socket.connect", (), False),
        ("ctypes.dlsym", (None, "PyThreadState_SetAsyncExc"), False),
        ("ctypes.dlsym", (None, "strlen"), True),
        ("fcntl.fcntl", (999,), True),
        ("fcntl.fcntl", (1000,), False),
        ("open", ("/peer/a", "w", os.O_WRONLY), True),
        ("open", (b"/peers/a", "w", os.O_WRONLY), False),
        ("open", ("/peer/../a", "r+", os.O_RDWR), False),
        ("open", ("/a", "r", os.O_RDONLY), True),
        ("open", (os.devnull, "w", os.O_WRONLY), True),
        ("open", (5, "w", os.O_WRONLY), True),
        ("open", (1000, "r", os.O_RDONLY), False),
        ("open", ("/peer/large", "r", os.O_RDONLY), False),
        ("open", ("/peer/large", "w", os.O_WRONLY), True),
        ("open", (__file__, "r", os.O_RDONLY), True),
        ("os.mkdir", ("/",), True),
        ("os.mkdir", ("/absent",), False),
        ("os.rmdir", ("/",), False),
        ("os.rename", ("/a", "/peer/a"), False),
        ("os.rename", ("/peer/a", "/a"), False),
        ("os.symlink", ("/a", "/peer/a"), True),
        ("os.symlink", ("/peer/a", "/a"), False),
    ],
    ids=lambda value: str(value)[-30:],
)
def test_the_guard_allows_only_audit_events_that_stay_inside_the_peer(event, arguments, is_allowed):
    guard = Guard()  # It only judges the event. Nothing is executed.
    guard.folders, guard.virtual_files = ["/peer"], [1000]
    guard.left_out = ["/peer/large", __file__]
    assert outcome(guard._check, event, arguments) == (None if is_allowed else "UnsupportedError")


def test_a_library_with_its_own_sockets_is_refused_unless_the_user_wrote_it(tmp_path, monkeypatch):
    (tmp_path / "ray.py").touch()
    (tmp_path / "grpc").mkdir()
    monkeypatch.syspath_prepend(tmp_path)
    assert [Guard().find_spec(name) for name in ("ray", "grpc", "json")] == [None] * 3
    with pytest.raises(RefusedLibraryError) as raised:
        Guard().find_spec("zmq")
    assert reason_to_give_up(errors.give_up_if_unsupported, raised.value).startswith("zmq would")


def test_signal_handlers_are_checked_and_kept(monkeypatch):
    monkeypatch.setattr(signals, "_HANDLERS", {})
    change = signals._set_handler
    assert [change(15, print), change(15, 1), signals.get_handler(15)] == [0, print, 1]
    refused = [outcome(change, *call) for call in [(9, print), (15, "x"), (0, print), (999, print)]]
    assert refused == ["EINVAL", "TypeError", "ValueError", "ValueError"]
    assert finish(change, 15, print)[0] == "ValueError"
