"""The driver's records and call stacks become messages, events and lines of the student's code.

Nothing is compiled. In these stacks, an address is the number of a line in `MP2Node.cpp`.
"""

from array import array
from pathlib import Path
from subprocess import CompletedProcess
from types import SimpleNamespace
from unittest.mock import Mock

import pytest
from tests.peers.cpp.conftest import sources_of

from ringscope.events import (
    Caller,
    CopyDropped,
    CopyStored,
    NodeFailed,
    NodePrinted,
    NodeSaid,
    OperationEnded,
    OperationStarted,
    PeerLogged,
    ReplicaAnswered,
)
from ringscope.peers.cpp import lines, wire
from ringscope.peers.cpp.layouts import Layout
from ringscope.peers.cpp.lines import Lines
from ringscope.peers.cpp.location import CodeLocation
from ringscope.peers.cpp.messages import CppMessage, named_parts
from ringscope.peers.cpp.peer import CppPeer, logged_members
from ringscope.peers.cpp.results import LoggedClients
from ringscope.peers.cpp.runaway import RunawayWatch
from ringscope.peers.cpp.variables import ListEntry, PeerVariables
from ringscope.peers.python import runaway
from ringscope.support.system import TOOLCHAIN

FILE = "MP2Node.cpp"
TEXT = """struct Entry { // Its methods are generated.
void MP2Node::send() {
  Ack  ack;
  for (;;) {
    b();
    c(); } }
void MP2Node::loop() {
  while (d)
    send();
  e(); }"""
IN_FRAMEWORK = 50
IN_ITERATOR = 51
PEER_3 = bytes([3, 0, 0, 0, 0, 0])
PEER_260 = bytes([4, 1, 0, 0, 255, 255])


def stack(*addresses):
    return array("I", addresses).tobytes()


def look_up(command, *_):
    """Imitate `addr2line` and `atos`."""
    printed = ""
    for word in command:
        if str(word).startswith("0x"):
            line = int(word, 16) % 2**32 + 1
            function = "MP2Node::send(int)" if line < 7 else "void MP2Node::loop<int>()"
            where = f"/build/{FILE}:{line}"
            if line == IN_FRAMEWORK:
                where = "Log.cpp:1"
            elif line == IN_ITERATOR:
                function = "std::_Rb_tree_iterator<int>::operator++(int)"
                where = "tree.h:9"
            if command[0] == "atos":
                printed += f"{function} (in peers) ({where})\n"
            else:
                printed += f"{function}\n{where} (discriminator 1)\n"
    return CompletedProcess(command, 0, printed.encode())


@pytest.fixture
def code(monkeypatch):
    monkeypatch.setattr(lines, "cpp_isolation", lambda: SimpleNamespace(run=look_up))
    byte = Layout("signed", "char", 1)
    return SimpleNamespace(
        name="mine",
        names=[{0: "JOIN", 12: "PING"}, {1: "READ", 3: "DELETE", 4: "REPLY"}],
        logs_members=True,
        lines=Lines(sources_of({FILE: TEXT, "Log.cpp": "log();"}), lambda: Path("peers")),
        layouts=lambda _: [Layout("record", name, 1, [(name, 0, byte)]) for name in ("Ack", "No")],
        missing_return=lambda _: None,
        sources=None,
    )


# --- call stacks ----------------------------------------------------------------------------------


@pytest.mark.parametrize("is_mac", [False, True])
def test_a_stack_has_only_the_lines_that_the_student_wrote(code, monkeypatch, is_mac):
    monkeypatch.setattr(lines, "TOOLCHAIN", TOOLCHAIN._replace(has_dwarf_file=is_mac))
    frames = stack(IN_FRAMEWORK, 1, 5, 6, 9)
    assert code.lines.of(frames) == [(FILE, 5, "send"), (FILE, 6, "send"), (FILE, 9, "loop")]
    assert code.lines.origin(frames) == f"loop → send, {FILE}:5"
    assert code.lines.origin(stack(IN_FRAMEWORK)) == ""


def test_lines_are_found_and_quoted_by_their_number(code):
    assert [line for line in (0, 1, 10, 11) if code.lines.own(FILE, line)] == [1, 10]
    assert code.lines.quote(CodeLocation(FILE, 3, "send")) == "`Ack ack;`"
    assert [code.lines.text("a/Log.cpp", line) for line in (1, 2)] == ["log();", ""]
    assert code.lines.before(CodeLocation(FILE, 8, "loop")) == "::loop() {\n  while (d)"
    assert code.lines.before(CodeLocation(FILE, 1, "other")) == TEXT.partition("\n")[0]


@pytest.mark.parametrize(
    ("samples", "line"),
    [
        ([(5, 9), (6, 9), (IN_FRAMEWORK,)], 4),
        ([(3, 9), (5, 9)], 8),
        ([(5, 9), (6, 10)], 9),
        ([(3, 10)], 10),
        ([(9,), (5,)], 9),
        ([(IN_FRAMEWORK,)], None),
    ],
)
def test_an_endless_loop_is_the_innermost_loop_around_all_samples(code, samples, line):
    found = code.lines.endless_loop([stack(*sample) for sample in samples])
    assert (found and found.line) == line


# --- messages -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("channel", "payload", "kind", "keys", "transaction"),
    [
        (wire.MP1, b"\x0c\0\0\0\xff", "PING", (), None),
        (wire.MP1, b"\x0c\0\0\1", "MP1", (), None),
        (wire.MP1, b"12 hello", "PING", (), None),
        (wire.MP1, b"12::2:0::1::k", "PING", (), 12),
        (wire.MP2, b"7::2:0::1::k", "READ", ("k",), 7),
        (wire.MP2, b"-1::2:0::3::k", "DELETE", ("k",), -1),
        (wire.MP2, b"7::2:0::4::1", "REPLY", (), 7),
        (wire.MP2, b"\4\0\0\0", "REPLY", (), None),
        (wire.MP2, b"4 hello", "MP2", (), None),
    ],
)
def test_kind_key_and_id_are_read_from_the_payload(code, channel, payload, kind, keys, transaction):
    message = CppMessage(code, channel, payload, b"", 0)
    assert (message.kind, message.keys, message.own_transaction) == (kind, keys, transaction)


@pytest.mark.parametrize(
    ("text", "fields"),
    [
        ("7::2:0::1::k", {"transID": "7", "fromAddr": "2:0", "type": "1", "key": "k"}),
        ("7::2:0::0::k", {}),
        ("x::2:0::1::k", {}),
        ("7::2:0", {}),
    ],
)
def test_only_the_format_of_the_course_is_split_into_fields(text, fields):
    assert named_parts(text) == fields


def test_a_printable_message_is_shown_as_text(code):
    message = CppMessage(code, wire.MP2, b"hi\0", b"", 9)
    assert message.state_for_hash() == ("MP2", 9, {"text": "hi"})
    assert (message.text(), message.details()) == ("MP2 ('hi')", "MP2 (3 bytes; text=hi)")
    assert CppMessage(code, wire.MP2, b"hi", b"", 0).fields() == {"text": "hi"}
    assert CppMessage(code, wire.MP2, b"7::2:0::5::v", b"", 0).contents()["value"] == "v"


def test_a_binary_message_is_decoded_with_the_struct_that_its_sender_names(code):
    message = CppMessage(code, wire.MP1, b"A", stack(5), 0)
    assert message.text() == f"MP1 (1 bytes; send, {FILE}:5)"
    assert message.details() == f"MP1 (1 bytes; Ack=65; send, {FILE}:5)"


def test_the_variables_of_a_peer_have_the_first_200_rows_and_the_totals():
    table = {f"{number:03}": "v" for number in reversed(range(202))}
    shown = PeerVariables.of([1, 0, *range(3 * 201)], table)
    assert (shown.in_group, shown.heartbeat) == (True, 0)
    assert (shown.member_count, shown.key_count) == (201, 202)
    assert shown.members == [ListEntry(3 * n, 3 * n + 1, 3 * n + 2) for n in range(200)]
    assert shown.table == [(f"{number:03}", "v") for number in range(200)]


# --- records of a peer ----------------------------------------------------------------------------


class Host:
    """The surroundings of peer 3 at tick 60. Its clock is 100 plus its number."""

    is_watched = reports_prints = True

    def __init__(self, code):
        self.code = code
        self.events = []
        self.requests = []
        self.emit = self.on_error = self.events.append
        self.clients = LoggedClients(30, self.emit, lambda key: False)
        self.take_members = Mock()
        self.peer = CppPeer(self, 3)
        self.peer.now = 60

    def clock(self, peer):
        return 100 + peer

    def report(self, *record):
        self.events.clear()
        self.peer.on_record(list(record))
        return list(self.events)

    def start(self, kind, value=None, number=1):
        request = SimpleNamespace(transaction=number, kind=kind, key="k", value=value)
        ring = SimpleNamespace(replicas=lambda key: (4, 5, 6))
        return self.peer.start_operation(60, request, value, ring, 2)


@pytest.fixture
def host(code):
    return Host(code)


def test_an_operation_queues_its_call_and_is_lost_with_its_coordinator(host):
    assert host.start("update", "v") == 60
    assert host.events == [OperationStarted(60, 1, "update", "k", "v", 3, (4, 5, 6), 2)]
    assert host.requests == [((wire.CLIENT_UPDATE, 3, 103, (b"k\0", b"v\0")), 1)]
    host.peer.abort_pending(61)
    assert (host.events[-1].tick, host.events[-1].outcome) == (61, "lost")


def test_a_new_peer_neither_leaves_nor_keeps_keys_until_it_is_told_to(host):
    peer = host.peer
    assert (peer.is_new, peer.is_idle) == (True, True)
    assert (peer.is_leaving, peer.keeps_keys, peer.transaction) == (False, False, 0)
    peer.leave(60, 70)
    peer.restore_from_disk(60, {})
    assert (peer.is_leaving, peer.keeps_keys) == (True, True)


def test_a_log_line_is_also_printed_and_statistics_are_not_logged(host):
    logged = PeerLogged(60, 3, "4.1.0.0:-1", "a  b c")
    record = wire.TEXT, PEER_260, b"a  b\nc\0junk", b""
    assert host.report(*record) == [logged, NodePrinted(60, 3, "a b c")]
    host.reports_prints = False
    assert host.report(*record) == [logged]
    assert host.report(wire.TEXT, PEER_3, b"#STATSLOG# a", b"") == []


def test_printed_text_is_reported_in_whole_lines_that_are_not_blank(host):
    assert host.report(wire.PRINTED, b"a") == []
    assert host.report(wire.PRINTED, b"b \n \nc") == [NodePrinted(60, 3, "ab")]
    host.peer.end_line()
    assert host.events[1:] == [NodePrinted(60, 3, "c")]


def test_logged_joins_and_removals_define_the_member_list(host):
    host.report(wire.LISTED, [1])
    [line] = host.report(wire.MEMBER, PEER_3, PEER_260, 1, b"")
    assert line == PeerLogged(60, 3, "3.0.0.0:0", "Node 4.1.0.0:-1 joined at time 103")
    host.take_members.assert_called_with(60, 3, {1, 260}, False)
    host.report(wire.JOINED)
    host.take_members.assert_called_with(60, 3, {1, 260}, True)
    [line] = host.report(wire.MEMBER, PEER_3, PEER_260, 0, b"")
    assert (line.text, host.peer.members) == ("Node 4.1.0.0:-1 removed at time 103", {1})
    host.code.logs_members = False
    host.report(wire.MEMBER, PEER_3, PEER_260, 1, b"")
    assert host.peer.members == {1}


def test_logged_members_are_picked_from_the_records():
    records = [[wire.JOINED], [wire.MEMBER, PEER_3, PEER_260, 0, b"stack"]]
    assert logged_members(records) == [(260, False, b"stack")]


@pytest.mark.parametrize(
    ("kind", "ok", "value"),
    [
        ("create", 1, "v"),
        ("update", 0, "v"),
        ("read", 1, "v"),
        ("read", 0, None),
        ("delete", 1, None),
    ],
)
def test_the_result_of_a_replica_is_logged_in_the_format_of_the_course(host, kind, ok, value):
    host.start(kind, value)
    host.peer.transaction = 1
    line, answer = host.report(
        wire.RESULT, PEER_3, wire.KINDS.index(kind), ok, 0, 8, b"k", b"v", b""
    )
    text = f"server: {kind} {'success' if ok else 'fail'} at time 103, transID=8, key=k"
    assert line.text == text + (", value=v" if value else "")
    assert answer == ReplicaAnswered(60, 1, kind, "k", value, 3, bool(ok))


def test_the_result_of_a_coordinator_ends_its_operation_with_the_clients_value(host):
    host.start("create", "v")
    host.start("read", number=2)
    line, ended = host.report(wire.RESULT, PEER_3, 1, 1, 1, 8, b"k", b"v:61:0", b"")
    assert line.text == "coordinator: read success at time 103, transID=8, key=k, value=v:61:0"
    assert ended == OperationEnded(60, 2, "read", "k", "v", 3, "success", 0, 0)


@pytest.mark.parametrize(
    ("entry", "value"),
    [("a", "a"), ("a:b", "a:b"), ("a:b:61", "a:b"), ("a:61", "a"), ("61|a|0", "a"), ("ab", "ab")],
)
def test_a_written_value_is_recognised_in_a_stored_entry(host, entry, value):
    host.start("create", "a")
    host.start("update", "a:b", number=2)
    assert host.clients.value_in("k", entry) == value


@pytest.mark.parametrize(
    ("transaction", "step", "handled", "tick", "cause"),
    [
        (1, wire.CHECK_MESSAGES, "a message", 60, "write"),
        (0, wire.CHECK_MESSAGES, "a message", 60, "stabilisation"),
        (0, wire.CHECK_MESSAGES, None, 60, "write"),
        (0, wire.CHECK_MESSAGES, None, 90, "stabilisation"),
        (0, wire.UPDATE_RING, None, 60, "stabilisation"),
    ],
)
def test_a_stored_copy_is_a_write_only_during_its_operation(
    host, transaction, step, handled, tick, cause
):
    host.start("create", "v")
    host.clients.expire(tick)
    vars(host.peer).update(transaction=transaction, step=step, handled=handled)
    [stored] = host.report(wire.STORED, b"k", b"v:60:0")
    assert (type(stored), stored.value, stored.cause) == (CopyStored, "v", cause)


def test_the_table_follows_each_entry_but_only_new_values_are_events(host):
    host.start("create", "v")
    host.report(wire.LISTED, [9, 2])
    host.report(wire.STORED, b"k", b"v:60:0")
    assert host.report(wire.STORED, b"k", b"v:61:1") == []
    assert (host.peer.table, host.clients.sees_copies) == ({"k": "v:61:1"}, True)
    assert host.peer.state_for_hash() == ([2, 9], {"k": "v"})
    assert host.report(wire.STORED, b"k") == [CopyDropped(60, 3, "k")]
    assert host.peer.table == host.peer.disk == {}


@pytest.mark.parametrize(
    ("size", "why"), [(-1, "-1 bytes"), (0, "address"), (3983, "address"), (3984, "3,984 bytes")]
)
def test_a_refused_message_is_explained_once_for_each_stack_in_a_watched_run(host, size, why):
    [said] = host.report(wire.REFUSED, 2, size, stack(5, 9))
    assert (type(said), why in said.text, f"{FILE}:5" in said.text) == (NodeSaid, True, True)
    assert host.report(wire.REFUSED, 2, size, stack(5, 9)) == []
    assert "sent at" not in host.report(wire.REFUSED, 2, size, b"")[0].text
    host.is_watched = False
    assert host.report(wire.REFUSED, 2, size, stack(6)) == []


@pytest.mark.parametrize(
    ("reason", "frames", "line", "error"),
    [
        (b"aborts", (5, 9), 5, "`b();` aborts"),
        (b"aborts", (5, IN_ITERATOR, 9, 9), 5, "`b();` aborts"),
        (b"aborts", (IN_ITERATOR, 5, 9), 5, "`b();` advances an invalid iterator"),
        (b"fails the assertion a", (5, 9), 5, "`b();` fails the assertion `a`"),
        (b"", (5, 9), 4, "`for (;;) {` never ends, or takes far too long"),
    ],
)
def test_a_crash_has_its_line_its_reason_and_its_callers(host, reason, frames, line, error):
    callers = [Caller(FILE, 9, "loop")]
    assert host.report(wire.CRASHED, reason, [stack(*frames)]) == [
        NodeFailed(60, 3, FILE, line, "send", "", error, callers, is_endless=not reason)
    ]


def test_a_crash_without_a_stack_names_the_call_after_the_last_printed_text(host):
    host.start("read")
    host.report(wire.PRINTED, b"last")
    vars(host.peer).update(transaction=1, step=wire.CLIENT_READ)
    cause = "operation 1, a read of k"
    assert host.report(wire.CRASHED, b"aborts", []) == [
        NodePrinted(60, 3, "last"),
        NodeFailed(60, 3, "mine", 0, "clientRead", cause, "clientRead aborts", []),
    ]


@pytest.mark.parametrize("reason", [b"aborts", b""])
def test_a_missing_return_can_explain_a_crash_but_no_endless_loop(host, reason):
    host.code.missing_return = lambda _: CodeLocation(FILE, 6, "readKey")
    [failed] = host.report(wire.CRASHED, reason, [stack(9)])
    assert ("readKey" in failed.error) == bool(reason)


# --- resource limits ------------------------------------------------------------------------------

CALLS = [(wire.NODE_LOOP, 2, 60, ()), (wire.CHECK_MESSAGES, 3, 60, ())]
SENT = [wire.SENT, 1, wire.MP1, b"\x0c\0\0\0", stack(9)]
REFUSED = [wire.REFUSED, 1, 4, stack(9)]
MEMBER = [wire.MEMBER, PEER_3, PEER_3, 1, stack(9)]


def logged(size):
    return [wire.TEXT, PEER_3, bytes(size), stack(9)]


@pytest.fixture
def watch(code, monkeypatch):
    """A watch that stops a run at the third message or log line in its window."""
    monkeypatch.setattr(runaway, "MAX_IN_WINDOW", {"messages": 1, "log": 1})
    monkeypatch.setattr(runaway, "_TRACED_EXCESS", 1)
    return RunawayWatch(code, scale=2)


def find_stop(watch, *records):
    return watch.find_stop(60, CALLS, {}, [[wire.CALL, 0, -1], [wire.CALL, 1, -1], *records])


@pytest.mark.parametrize(
    ("records", "limit"),
    [
        ([SENT, REFUSED, MEMBER, logged(199)], None),
        ([SENT, SENT, REFUSED], "messages"),
        ([MEMBER, logged(200)], "log"),
        ([[wire.RESULT, PEER_3, 0, 1, 1, 8, b"k", bytes(400), stack(9)]], "log"),
        ([SENT, [wire.STOPPED, wire.NETWORK_FULL, 0, []]], "messages"),
        ([MEMBER, [wire.STOPPED, wire.LOG_FULL, 0, []]], "log"),
        ([MEMBER, [wire.STOPPED, wire.NETWORK_FULL, 0, []]], None),
    ],
)
def test_too_many_messages_or_log_lines_stop_the_run_at_their_line(watch, records, limit):
    stop = find_stop(watch, *records)
    assert (stop and (stop.limit, stop.peer, stop.line)) == (limit and (limit, 3, 9))


def test_the_counts_are_forgotten_after_their_window(watch):
    assert watch.find_stop(60, [], {}, []) is None
    for _ in range(2):
        assert find_stop(watch, SENT, SENT, MEMBER, MEMBER) is None
        for _ in range(runaway.WINDOW_TICKS):
            watch.end_tick()


def test_a_flood_names_the_sent_and_the_handled_kind(watch, code):
    inbox = [(1, 3, CppMessage(code, wire.MP1, bytes(4), b"", 0))]
    stop = watch.find_stop(60, CALLS, {3: inbox}, [[wire.CALL, 1, 0], SENT, SENT, SENT])
    assert ("PING" in stop.error, "JOIN" in stop.error) == (True, True)


@pytest.mark.parametrize(
    ("exceeded", "megabytes", "limit", "words"),
    [
        (wire.NO_TIME, 299, "time", "In 2 of the last 3 checks, it was `b();`"),
        (wire.NO_TIME, 300, "memory", "300 MB"),
        (wire.NO_MEMORY, 1, "memory", "`b();` failed"),
    ],
)
def test_lack_of_time_or_memory_names_the_most_sampled_line(
    watch, exceeded, megabytes, limit, words
):
    stop = find_stop(watch, [wire.STOPPED, exceeded, megabytes, [stack(5, 9)] * 2 + [stack(10)]])
    assert (stop.limit, stop.peer, stop.line, stop.handler) == (limit, 3, 5, "send")
    assert list(stop.callers) == [Caller(FILE, 9, "loop")]
    assert words in stop.error


def test_lack_of_memory_outside_the_students_code_names_the_call(watch):
    stop = find_stop(watch, [wire.STOPPED, wire.NO_MEMORY, 1, [stack(IN_FRAMEWORK)]])
    assert (stop.file, stop.line, stop.handler) == ("mine", 0, "checkMessages")
