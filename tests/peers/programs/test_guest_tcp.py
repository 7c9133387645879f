"""Virtual TCP sockets behave as tcp(7) describes those of Linux, also if packets are lost."""

import errno
import os
import select
import socket
import sys
from itertools import permutations
from select import POLLERR, POLLHUP, POLLIN, POLLNVAL, POLLOUT
from socket import MSG_PEEK, MSG_WAITALL, SHUT_RD, SHUT_RDWR, SHUT_WR

import pytest
from tests.peers.programs.virtual import (
    HERE,
    ME,
    OTHER,
    accept,
    connected,
    deliver,
    elapse,
    events,
    exchange,
    finish,
    in_thread,
    listening,
    new_socket,
    notes,
    outcome,
    set_options,
    take_sent,
    udp,
)

from ringscope.peers.programs.guest import signals, sockets, tcp
from ringscope.peers.programs.guest.network import TCP
from ringscope.peers.programs.guest.sockets import Poll, Socket
from ringscope.peers.programs.guest.threads import SCHEDULER

pytestmark = [
    pytest.mark.usefixtures("guest"),
    pytest.mark.skipif(sys.platform != "linux", reason="The constants are those of Linux."),
]
MEBIBYTE = 2**20


def take_error(sock):
    return errno.errorcode.get(sock.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR))


def test_a_handshake_has_three_packets_and_connect_reports_each_stage():
    server, client = listening(SO_KEEPALIVE=1), new_socket(TCP, 7)
    connect = lambda: outcome(client.connect, (OTHER, 80))  # noqa: E731
    assert (events(server), events(client)) == (0, POLLOUT | POLLHUP)
    assert [connect(), connect(), outcome(client.send, b"x")] == [
        "EINPROGRESS",
        "EALREADY",
        "EAGAIN",
    ]
    assert (events(client), outcome(server._accept)) == (0, "EAGAIN")
    assert outcome(client.getpeername) == "ENOTCONN"
    assert exchange() == ["syn", "syn-ack", "ack"]
    assert (events(server), events(client)) == (POLLIN, POLLOUT)
    assert [connect(), connect(), outcome(client.listen)] == [None, "EISCONN", "EINVAL"]
    other = accept(server)
    assert (client.getsockname(), client.getpeername()) == ((ME, 7), (OTHER, 80))
    assert (other.getsockname(), other.getpeername()) == ((ME, 80), (OTHER, 7))
    assert other.getsockopt(socket.SOL_SOCKET, socket.SO_KEEPALIVE) == 1


@pytest.mark.parametrize(
    ("method", "arguments", "result"),
    [
        ("recv", (1,), "ENOTCONN"),
        ("recv", (1, socket.MSG_TRUNC), "UnsupportedError"),
        ("send", (b"x",), "EPIPE"),
        ("sendto", (b"x", (OTHER, 7)), "EPIPE"),
        ("_accept", (), "EINVAL"),
        ("shutdown", (SHUT_RD,), "ENOTCONN"),
    ],
)
def test_a_new_tcp_socket_has_no_connection(method, arguments, result):
    assert outcome(getattr(new_socket(), method), *arguments) == result


@pytest.mark.parametrize("ip", [HERE, OTHER])
def test_a_refused_socket_can_connect_again_with_its_port_and_options(ip):
    client = new_socket(TCP, 7, TCP_NODELAY=1)
    fd = client.fileno()
    client.connect_ex((ip, 80))
    exchange()
    assert events(client) == POLLIN | POLLOUT | POLLERR | POLLHUP
    assert client.connect_ex((ip, 80)) == errno.ECONNREFUSED
    server = listening()
    assert client.connect_ex((ip, 80)) == errno.EINPROGRESS
    exchange()
    assert (accept(server).getpeername(), client.fileno()) == ((ip, 7), fd)
    assert client.getsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY) == 1


def test_reading_the_error_of_a_connection_attempt_clears_it():
    client = new_socket()
    client.connect_ex((HERE, 80))
    assert [take_error(client), take_error(client)] == ["ECONNREFUSED", None]
    assert client.connect_ex((HERE, 80)) == errno.ECONNABORTED


def test_a_listener_at_another_address_of_the_peer_refuses():
    server = new_socket(TCP, 80, ME)
    server.listen()
    assert (new_socket().connect_ex((HERE, 80)), notes()) == (errno.ECONNREFUSED, ["localhost"])


def test_an_unanswered_connect_is_repeated_and_then_times_out():
    client = new_socket(TCP_SYNCNT=3)  # Linux gives up after 1 + 2 + 4 + 8 seconds.
    client.setblocking(True)
    ended = in_thread(client.connect, (OTHER, 80))
    times, kinds = zip(*elapse(20), strict=True)
    assert set(kinds) == {"syn"}
    assert times == pytest.approx([0, 1, 3, 6.2, 9.4, 12.6], abs=0.55)  # At most 3.2 s apart.
    assert ended == ["ETIMEDOUT", pytest.approx(16, abs=1)]


def test_a_connect_with_a_timeout_gives_up_in_time():
    client = new_socket()
    client.settimeout(2)
    assert finish(client.connect_ex, (OTHER, 80)) == [errno.EAGAIN, 2]


def test_a_duplicate_syn_opens_one_connection_and_a_lost_answer_is_repeated():
    server, client = listening(), new_socket()
    client.connect_ex((OTHER, 80))
    deliver(take_sent() * 2)
    assert [packet[0] for _, packet in take_sent()] == ["syn-ack"]
    elapse(1.5, has_network=True)
    assert (accept(server).getpeername()[0], outcome(server._accept)) == (OTHER, "EAGAIN")


@pytest.mark.parametrize(("backlog", "opened"), [(-1, 1), (0, 1), (2, 3)])
def test_clients_beyond_the_backlog_wait(backlog, opened):
    _server = listening(backlog=backlog)
    clients = [new_socket() for _ in range(4)]
    for client in clients:
        client.connect_ex((HERE, 80))
    assert [events(client) for client in clients] == [POLLOUT] * opened + [0] * (4 - opened)


@pytest.mark.parametrize("is_established", [True, False])
def test_closing_a_listener_resets_the_connections_that_it_has_not_accepted(is_established):
    server, client = listening(), new_socket()
    client.connect_ex((OTHER, 80))
    deliver(take_sent())
    if is_established:
        exchange()
    server.close()
    exchange()
    assert outcome(client.recv, 1) == "ECONNRESET"


def test_shutdown_of_a_listener_wakes_accept_and_listen_revives_it():
    server = listening()
    server.setblocking(True)
    ended = in_thread(server._accept)
    server.shutdown(SHUT_RDWR)
    elapse(0.1)
    assert (ended[0], outcome(server.recv, 1)) == ("EINVAL", "ENOTCONN")
    server.listen()
    assert server.getsockopt(socket.SOL_SOCKET, socket.SO_ACCEPTCONN) == 1


@pytest.mark.parametrize(
    ("option", "result"), [("SO_REUSEADDR", "EADDRINUSE"), ("SO_REUSEPORT", None)]
)
def test_two_sockets_listen_at_one_port_only_with_reuseport(option, result):
    first, second = (new_socket(TCP, 80, **{option: 1}) for _ in range(2))
    first.listen()
    client = new_socket()
    client.connect_ex((HERE, 80))
    assert (events(first), outcome(second.listen)) == (POLLIN, result)


@pytest.mark.parametrize("ip", [HERE, OTHER])
def test_a_stream_has_no_bounds_and_each_direction_ends_by_itself(ip):
    a, b = connected(ip)
    assert (a.send(b"abc"), a.send(b""), a.sendto(b"def", (ME, 9))) == (3, 0, 3)
    a.shutdown(SHUT_WR)
    exchange()
    assert [b.recv(2, MSG_PEEK), b.recv(4), b.recv(9), b.recv(9)] == [b"ab", b"abcd", b"ef", b""]
    assert (outcome(a.send, b"x"), events(a), events(b)) == ("EPIPE", POLLOUT, POLLIN | POLLOUT)
    assert a.getpeername() == (ip, 80)
    b.sendall(b"answer")
    b.close()
    exchange()
    assert (events(a), a.recv(9), a.recv(9)) == (POLLIN | POLLOUT | POLLHUP, b"answer", b"")
    assert [outcome(a.getpeername), outcome(a.shutdown, SHUT_RD)] == ["ENOTCONN"] * 2
    a.close()
    assert (exchange(), elapse(1), tcp._STREAMS) == ([], [], {})


def test_shutting_down_for_reading_sends_nothing():
    a, _b = connected()
    a.shutdown(SHUT_RD)
    assert (take_sent(), a.recv(1), a.send(b"x")) == ([], b"", 1)


@pytest.mark.parametrize("order", list(permutations(range(4)))[::3])
def test_reordered_and_duplicated_packets_give_each_byte_once_and_in_order(order):
    a, b = connected()
    parts = [b"ab", b"c", b"def"]
    for part in parts:
        a.send(part)
    a.shutdown(SHUT_WR)
    sent = take_sent()
    for count, index in enumerate(order, 1):
        deliver([sent[index]] * 2)
        first_missing = min(set(range(5)) - set(order[:count]))
        assert outcome(b.recv, 9, MSG_PEEK) == (b"".join(parts[:first_missing]) or "EAGAIN")
    assert (b.recv(9), b.recv(9)) == (b"abcdef", b"")


def test_a_retransmission_has_only_unacknowledged_data_and_may_overlap():
    a, b = connected()
    a.send(b"one")
    exchange()
    a.send(b"two")
    deliver(take_sent())  # The acknowledgement is only sent at the end of the tick.
    a.send(b"three")
    a.shutdown(SHUT_WR)
    elapse(0.1)
    SCHEDULER.until = 0.3
    tcp.flush()
    sent = take_sent()
    assert [(packet[0], packet[3]) for _, packet in sent] == [("data", b"twothree"), ("fin", b"")]
    deliver(sent)
    assert (b.recv(99), b.recv(99), exchange(), elapse(5)) == (b"onetwothree", b"", ["ack"], [])


def test_retransmissions_back_off_until_the_user_timeout():
    a, _b = connected()
    set_options(a, TCP_USER_TIMEOUT=4000).send(b"x")
    times = [time for time, _ in elapse(9)]
    pauses = [later - earlier for earlier, later in zip(times, times[1:], strict=False)]  # noqa: RUF007
    assert pauses == pytest.approx([0.2, 0.4, 0.8, 1.6], abs=0.11)
    assert [outcome(a.send, b"x"), outcome(a.send, b"x")] == ["ETIMEDOUT", "EPIPE"]
    assert a.connect_ex((OTHER, 80)) == errno.EISCONN


@pytest.mark.parametrize(("seconds", "error"), [(924, None), (925, "ETIMEDOUT")])
def test_unacknowledged_data_times_out_after_924_seconds(seconds, error):
    a, _b = connected()
    a.send(b"x")
    SCHEDULER.until = seconds
    tcp.flush()
    assert take_error(a) == error


@pytest.mark.parametrize(
    ("unread", "linger", "first"),
    [
        (b"", (0, 0), b""),
        (b"x", (0, 0), "ECONNRESET"),
        (b"", (1, 0), "ECONNRESET"),
        (b"", (1, 5), b""),
    ],
)
def test_closing_resets_only_with_unread_data_or_without_lingering(unread, linger, first):
    a, b = connected(HERE)
    a.send(unread)
    set_options(b, SO_LINGER=linger).close()
    assert [outcome(a.recv, 1), a.recv(1)] == [first, b""]


@pytest.mark.parametrize(("linger", "seconds"), [((1, 3), 3), ((0, 3), 0)])
def test_a_lingering_close_waits_for_the_acknowledgement(linger, seconds):
    a, _b = connected()
    assert finish(set_options(a, SO_LINGER=linger).close) == [None, seconds]


def test_data_that_arrived_before_a_reset_is_read_first():
    a, b = connected()
    b.send(b"last")
    set_options(b, SO_LINGER=(1, 0)).close()
    assert exchange()[:2] == ["data", "reset"]
    assert [outcome(a.recv, 9) for _ in range(3)] == [b"last", "ECONNRESET", b""]


def test_the_second_write_to_a_closed_socket_breaks_the_pipe():
    a, b = connected()
    b.close()
    exchange()
    assert (a.send(b"x"), exchange(), outcome(a.send, b"x")) == (1, ["data", "reset"], "EPIPE")


def test_a_duplicate_of_old_data_does_not_reset_a_closed_socket():
    a, b = connected()
    a.send(b"x")
    sent = take_sent()
    deliver(sent)
    b.recv(1)
    b.close()
    deliver(sent)
    assert "reset" not in exchange()


@pytest.mark.parametrize(("kind", "answers"), [("data", 1), ("probe", 1), ("ack", 0), ("reset", 0)])
def test_a_packet_of_an_unknown_connection_gets_a_reset(kind, answers):
    deliver([(3, (kind, 7, 80, b"", (11, 22, 0, 0)))])
    assert take_sent() == [(3, ("reset", 80, 7, b"", (22, 11, 0, 0)))] * answers


def test_sigpipe_reaches_its_handler_unless_the_flag_suppresses_it(monkeypatch):
    caught = []
    monkeypatch.setitem(signals._HANDLERS, 13, lambda number, _: caught.append(number))
    assert (outcome(new_socket().send, b"x", socket.MSG_NOSIGNAL), caught) == ("EPIPE", [])
    assert (outcome(new_socket().send, b"x"), caught) == ("EPIPE", [13])
    monkeypatch.delitem(signals._HANDLERS, 13)
    assert outcome(new_socket().send, b"x") == "UnsupportedError"


@pytest.mark.parametrize(
    ("options", "probes", "error"),
    [
        ({"SO_KEEPALIVE": 1}, [2, 3, 4], "ETIMEDOUT"),
        ({"SO_KEEPALIVE": 1, "TCP_USER_TIMEOUT": 4000}, [2, 3], "ETIMEDOUT"),
        ({"SO_KEEPALIVE": 1, "TCP_USER_TIMEOUT": 1000}, [2], "ETIMEDOUT"),
        ({"SO_KEEPALIVE": 0}, [], None),
    ],
)
def test_keepalive_probes_a_silent_connection_and_gives_up(options, probes, error):
    a, _b = connected()
    set_options(a, TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_KEEPCNT=3, **options)
    sent = [round(time) for time, kind in elapse(6) if kind == "probe"]
    assert (sent, take_error(a)) == (probes, error)


def test_an_answered_probe_restarts_the_idle_time():
    a, _b = connected()
    set_options(a, SO_KEEPALIVE=1, TCP_KEEPIDLE=2, TCP_KEEPINTVL=1, TCP_KEEPCNT=1)
    elapse(3, has_network=True)
    assert [(round(time), kind) for time, kind in elapse(1.5)] == [(4, "probe")]


def test_the_end_that_closes_first_keeps_its_port_for_a_minute():
    a, b = connected()
    assert outcome(new_socket, TCP, 80) == "EADDRINUSE"
    for sock in (b, a):
        sock.close()
        exchange()
    SCHEDULER.now = 59.9
    assert outcome(new_socket, TCP, 80) == "EADDRINUSE"
    SCHEDULER.now = 60.1
    assert new_socket(TCP, 80).getsockname()[1] == 80


def test_the_end_that_closes_last_frees_its_port_at_once():
    for sock in connected():
        sock.close()
        exchange()
    assert new_socket(TCP, 80).getsockname()[1] == 80


def test_reuseaddr_takes_the_port_of_a_connection():
    _ends = connected(SO_REUSEADDR=1)
    assert listening(SO_REUSEADDR=1).getsockname()[1] == 80


def test_the_send_buffer_holds_four_mebibytes_until_they_are_acknowledged():
    a, _b = connected()
    a.send(b"acknowledged")
    exchange()
    sizes = [outcome(a.send, bytes(3 * MEBIBYTE)) for _ in range(3)]
    assert (sizes, events(a)) == ([3 * MEBIBYTE, MEBIBYTE, "EAGAIN"], 0)
    exchange()
    assert events(a) == POLLOUT


@pytest.mark.parametrize(("size", "sent"), [(4096, 65_536), (40_000, 80_000)])
def test_a_small_send_buffer_takes_part_of_a_send(size, sent):
    a, b = connected(HERE)
    assert set_options(a, SO_SNDBUF=size).send(bytes(100_000)) == sent
    data = bytes(range(250)) * 400
    a.sendall(data)
    assert b.recv(MEBIBYTE) == bytes(sent) + data


def test_a_blocking_send_waits_for_a_slow_reader():
    a, b = connected(HERE)
    a.setblocking(True)
    ended = in_thread(a.send, bytes(13 * MEBIBYTE))
    elapse(0.1)
    assert ended == []
    first = len(b.recv(13 * MEBIBYTE))
    elapse(0.5)
    assert (ended[0], first + len(b.recv(13 * MEBIBYTE))) == (13 * MEBIBYTE, 13 * MEBIBYTE)


@pytest.mark.parametrize(
    ("timeout", "rest", "data"), [(None, b"cd", b"abcd"), (None, b"", b"ab"), (9, b"cd", b"ab")]
)
def test_waitall_waits_for_all_bytes_or_the_end_unless_there_is_a_timeout(timeout, rest, data):
    a, b = connected(HERE)
    a.send(b"ab")
    b.settimeout(timeout)
    ended = in_thread(b.recv, 4, MSG_WAITALL)
    assert bool(ended) == bool(timeout)
    if not a.send(rest):
        a.close()
    elapse(0.1)
    assert ended[0] == data


def test_waitall_may_wait_for_more_than_the_receive_buffer_holds(monkeypatch):
    monkeypatch.setattr(tcp, "_UNREAD", 2)
    a, b = connected(HERE)
    b.setblocking(True)
    ended = in_thread(b.recv, 4, MSG_WAITALL)
    for part in b"ab", b"cd":
        a.send(part)
    elapse(0.1)
    assert ended[0] == b"abcd"


def test_fewer_bytes_than_the_low_water_mark_are_refused():
    a, b = connected(HERE, SO_RCVLOWAT=3)
    a.send(b"ab")
    assert (outcome(b.recv, 3), b.recv(2)) == ("UnsupportedError", b"ab")


def test_a_stream_pair_breaks_as_soon_as_its_partner_closes():
    a, b = sockets.socketpair()
    a.send(b"a")
    a.send(b"b")
    assert b.recvfrom(9) == (b"ab", None)
    b.close()
    assert (a.recv(1), outcome(a.send, b"c")) == (b"", "EPIPE")


def test_select_returns_the_ready_sockets_of_each_list():
    a, b = connected(HERE)
    a.send(b"x")
    unconnected, connecting = new_socket(), new_socket()
    connecting.connect_ex((OTHER, 80))
    every = [a, b.fileno(), unconnected, connecting]
    assert sockets.select(every, every, every, 0) == (every[1:3], every[:3], [])
    assert finish(sockets.select, [a], [connecting], [], 2) == [([], [], []), 2]


def test_select_checks_its_arguments():
    closed = Socket()
    fd = closed.fileno()
    closed.close()
    calls = [([], [], [], -1), ([closed], [], [], 0), ([], ["x"], [], 0), ([], [], [fd], 0)]
    results = [outcome(sockets.select, *arguments) for arguments in calls]
    assert results == ["ValueError", "ValueError", "TypeError", "EBADF"]


def test_select_reports_a_socket_that_was_closed_during_the_wait():
    a = udp(7)
    ended = in_thread(sockets.select, [a], [], [], 1)
    a.close()
    elapse(2)
    assert ended[0] == ([a], [], [])


def test_select_also_watches_a_real_pipe():
    ends = os.pipe()
    try:
        assert sockets.select(ends, ends, [], 0) == ([], [ends[1]], [])
        os.write(ends[1], b"x")
        assert sockets.select(ends, [], [], 0) == ([ends[0]], [], [])
    finally:
        for end in ends:
            os.close(end)


def test_poll_reports_the_wanted_events_and_always_errors():
    a, b = connected(HERE)
    fd, poll = a.fileno(), Poll()
    assert outcome(poll.modify, a, POLLIN) == "ENOENT"
    poll.register(a)
    assert poll.poll(0) == [(fd, POLLOUT)]
    normal = select.POLLRDNORM | select.POLLWRNORM
    poll.modify(a, normal | select.POLLRDHUP)
    assert poll.poll(0) == [(fd, select.POLLWRNORM)]
    set_options(b, SO_LINGER=(1, 0)).close()
    assert poll.poll(0) == [(fd, normal | select.POLLRDHUP | POLLERR | POLLHUP)]
    a.close()
    assert poll.poll(0) == [(fd, POLLNVAL)]
    poll.unregister(fd)
    assert poll.poll(0) == []


@pytest.mark.parametrize(("ms", "ended"), [(1500, [[], 1.5]), (0, [[], 0]), (-1, []), (None, [])])
def test_poll_waits_for_milliseconds_or_forever(ms, ended):
    assert finish(Poll().poll, ms) == ended
