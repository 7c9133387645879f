"""Virtual UDP sockets behave as udp(7) and socket(7) describe those of Linux."""

import socket
import struct
import sys
from math import inf
from select import POLLERR, POLLIN, POLLOUT
from socket import MSG_DONTWAIT, MSG_PEEK, SHUT_RD, SHUT_RDWR, SHUT_WR
from types import SimpleNamespace

import pytest
from tests.peers.programs.virtual import (
    HERE,
    ME,
    OTHER,
    address_of_option,
    configure,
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

from ringscope.peers.programs.guest import sockets
from ringscope.peers.programs.guest.journal import RECORDS
from ringscope.peers.programs.guest.network import NETWORK, TCP, UDP
from ringscope.peers.programs.guest.sockets import Socket
from ringscope.peers.programs.guest.threads import SCHEDULER

pytestmark = [
    pytest.mark.usefixtures("guest"),
    pytest.mark.skipif(sys.platform != "linux", reason="The constants are those of Linux."),
]


def test_datagrams_keep_their_order_their_bounds_and_their_sender():
    a, b = udp(7), udp(8)
    sizes = [a.sendto(data, (OTHER, 8)) for data in (b"one", b"", bytearray(b"three"))]
    assert (sizes, events(b)) == ([3, 0, 5], POLLOUT)
    exchange()
    assert events(b) == POLLIN | POLLOUT
    assert [b.recvfrom(5) for _ in range(3)] == [(x, (OTHER, 7)) for x in (b"one", b"", b"three")]
    assert (outcome(b.recv, 5), notes()) == ("EAGAIN", [])


def test_a_long_datagram_is_cut_with_a_note_unless_it_is_only_peeked_at():
    a = udp(7)
    a.sendto(b"abcdef", (HERE, 7))
    a.sendto(b"next", (HERE, 7))
    assert (a.recv(2, MSG_PEEK), a.recv(0), notes()) == (b"ab", b"", [])
    assert (a.recv(5), a.recv(9), notes()) == (b"abcde", b"next", ["cut"])


@pytest.mark.parametrize(
    ("size", "result", "filled"),
    [(0, 4, b"abcd"), (2, 2, b"ab.."), (4, 4, b"abcd"), (5, "ValueError", b"....")],
)
def test_recv_into_fills_at_most_the_requested_bytes(size, result, filled):
    a, buffer = udp(7), bytearray(b"....")
    a.sendto(b"abcdef", (HERE, 7))
    assert (outcome(a.recv_into, buffer, size), buffer) == (result, filled)


@pytest.mark.parametrize(
    ("method", "arguments", "result"),
    [
        ("sendto", (bytes(65_507), (OTHER, 65_535)), 65_507),
        ("sendto", (bytes(65_508), (OTHER, 7)), "EMSGSIZE"),
        ("sendto", (b"x", (OTHER, 65_536)), "OverflowError"),
        ("sendto", (b"x", (OTHER, -1)), "OverflowError"),
        ("sendto", (b"x", (OTHER, 0)), "EINVAL"),
        ("sendto", (b"x", (OTHER, "7")), "TypeError"),
        ("sendto", (b"x", [OTHER, 7]), "TypeError"),
        ("sendto", (b"x", (OTHER, 7, 0)), "TypeError"),
        ("sendto", ("x", (OTHER, 7)), "TypeError"),
        ("sendto", (b"x",), "TypeError"),
        ("sendto", (b"x", MSG_DONTWAIT, (OTHER, 7)), 1),
        ("sendto", (b"x", socket.MSG_OOB, (OTHER, 7)), "UnsupportedError"),
        ("sendto", (b"x", 0x8000, (OTHER, 7)), "UnsupportedError"),  # MSG_MORE
        ("sendto", (b"x", ("<broadcast>", 7)), "EACCES"),
        ("sendto", (b"x", ("223.0.0.1", 7)), 1),
        ("sendto", (b"x", ("224.0.0.1", 7)), "UnsupportedError"),
        ("sendto", (b"x", ("239.0.0.1", 7)), "UnsupportedError"),
        ("sendto", (b"x", ("240.0.0.1", 7)), 1),
        ("send", (b"x",), "EDESTADDRREQ"),
        ("send", (b"x", socket.MSG_OOB), "UnsupportedError"),
        ("recv", (-1,), "ValueError"),
        ("recv", (1, socket.MSG_OOB), "UnsupportedError"),
        ("recvfrom", (0,), "EAGAIN"),
        ("recv_into", (b"fixed",), "TypeError"),
        ("recv_into", (bytearray(),), 0),
        ("listen", (), "ENOTSUP"),
        ("_accept", (), "ENOTSUP"),
        ("getpeername", (), "ENOTCONN"),
        ("shutdown", (3,), "EINVAL"),
        ("shutdown", (SHUT_RDWR,), "ENOTCONN"),
        ("settimeout", (-0.5,), "ValueError"),
        ("settimeout", (0,), None),
        ("bind", ((OTHER, 7),), "EADDRNOTAVAIL"),
        ("bind", ((ME, 7),), None),
        ("connect_ex", (("nobody", 7),), "gaierror"),
    ],
    ids=lambda value: repr(value)[:30],
)
def test_calls_on_a_new_udp_socket_check_their_arguments(method, arguments, result):
    assert outcome(getattr(udp(), method), *arguments) == result


@pytest.mark.parametrize(
    ("arguments", "result"),
    [
        ((socket.AF_INET, UDP, 17), (socket.AF_INET, UDP, 17, None)),
        ((socket.AF_INET, TCP, 262), (socket.AF_INET, TCP, 6, None)),
        ((socket.AF_INET, UDP | 0o4000), (socket.AF_INET, UDP, 0, 0.0)),  # SOCK_NONBLOCK
        ((socket.AF_INET, TCP | 0o2000000), (socket.AF_INET, TCP, 0, None)),  # SOCK_CLOEXEC
        ((socket.AF_INET, TCP, 17), "EPROTONOSUPPORT"),
        ((socket.AF_INET, TCP, 1), "UnsupportedError"),
        ((socket.AF_INET, socket.SOCK_RAW), "UnsupportedError"),
        ((socket.AF_UNIX, TCP), "UnsupportedError"),
        ((socket.AF_INET6, TCP), "EAFNOSUPPORT"),
        ((socket.AF_INET, TCP, 0, 999), "EBADF"),
    ],
)
def test_only_udp_and_tcp_over_ipv4_can_be_opened(arguments, result):
    def describe():
        sock = Socket(*arguments)
        return sock.family, sock.type, sock.proto, sock.gettimeout()

    assert outcome(describe) == result


@pytest.mark.parametrize(("falls_back", "expected"), [(True, []), (False, ["limit"])])
def test_ipv6_is_reported_as_missing_unless_the_program_falls_back_to_ipv4(falls_back, expected):
    outcome(Socket, socket.AF_INET6)
    _kept = udp() if falls_back else sockets.socketpair()
    NETWORK.check_missing_ipv6()
    assert (notes(), NETWORK.lacks) == (expected, None)


def test_closing_frees_the_port_and_detaching_does_not():
    first = udp(7)
    assert (outcome(first.bind, ("", 8)), outcome(udp, 7)) == ("EINVAL", "EADDRINUSE")
    second = Socket(fileno=first.detach())
    assert (first.fileno(), second.getsockname()) == (-1, ("0.0.0.0", 7))
    second.close()
    assert (second.fileno(), outcome(second.recv, 1)) == (-1, "EBADF")
    assert udp(7).getsockname() == new_socket(TCP, 7).getsockname()


@pytest.mark.parametrize(
    ("first", "second", "is_shared"),
    [
        ("SO_REUSEADDR", "SO_REUSEADDR", True),
        ("SO_REUSEPORT", "SO_REUSEPORT", True),
        ("SO_REUSEPORT", "SO_REUSEADDR", False),
        ("SO_BROADCAST", "SO_REUSEADDR", False),
        ("SO_REUSEADDR", "SO_BROADCAST", False),
    ],
)
def test_a_port_is_shared_only_if_both_sockets_allow_it(first, second, is_shared):
    _holder = udp(7, **{first: 1})
    result = outcome(udp(**{second: 1}).bind, (ME, 7))
    assert result == (None if is_shared else "EADDRINUSE")


def test_one_port_cannot_be_opened_at_two_addresses():
    _holder = udp(7, ME)
    assert (outcome(udp, 7, HERE), outcome(udp, 7, ME)) == ("UnsupportedError", "EADDRINUSE")


def test_the_newest_open_socket_of_a_shared_port_gets_the_datagram():
    sharers = [udp(7, SO_REUSEPORT=1) for _ in range(4)]
    sharers.pop(1).close()
    while sharers:
        udp().sendto(b"x", (HERE, 7))
        *older, newest = [outcome(sock.recv, 1) for sock in sharers]
        assert (newest, older.count("EAGAIN")) == (b"x", len(older))
        sharers.pop().close()


def test_a_connected_socket_takes_only_its_partner_and_has_precedence():
    picky, general = udp(7, SO_REUSEPORT=1), udp(7, SO_REUSEPORT=1)
    partner = udp(8)
    picky.connect(("", 8))
    udp(9).sendto(b"stranger", (HERE, 7))
    partner.sendto(b"partner", (HERE, 7))
    assert (picky.recv(9), general.recv(9)) == (b"partner", b"stranger")
    assert (picky.getsockname(), picky.getpeername()) == ((HERE, 7), (HERE, 8))
    assert (picky.send(b"x"), partner.recv(9)) == (1, b"x")


def test_connecting_binds_the_socket_to_an_ephemeral_port():
    a = udp()
    a.connect(("vm2", 7))
    ip, port = a.getsockname()
    assert (ip, 32_768 <= port <= 60_999) == (ME, True)


@pytest.mark.parametrize("ip", [HERE, OTHER])
def test_a_closed_port_refuses_only_a_connected_socket_and_only_once(ip):
    a, loose = udp(7), udp(8)
    a.connect((ip, 9))
    loose.sendto(b"x", (ip, 9))
    assert "refused" not in exchange()
    a.send(b"x")
    exchange()
    assert (events(a), events(loose)) == (POLLOUT | POLLERR, POLLOUT)
    assert [outcome(a.recv, 1), outcome(a.recv, 1), a.send(b"x")] == ["ECONNREFUSED", "EAGAIN", 1]
    exchange()
    assert (outcome(a.send, b"x"), take_sent()) == ("ECONNREFUSED", [])


def test_a_refusal_from_another_port_is_ignored():
    a = udp(7)
    a.connect((OTHER, 9))
    deliver([(2, ("refused", 8, 7, b"", ()))])
    assert events(a) == POLLOUT


@pytest.mark.parametrize(
    ("bound", "target", "sender"),
    [
        ("", HERE, HERE), ("", ME, ME), ("", "", HERE), (ME, ME, ME), (HERE, "", HERE),
        (ME, HERE, None), (HERE, ME, None), (ME, OTHER, OTHER), (HERE, OTHER, None),
        ("", "<broadcast>", ME), (ME, "<broadcast>", None),
    ],
)  # fmt: skip
def test_a_port_is_open_only_at_its_address(bound, target, sender):
    server, client = udp(7, bound), udp(8, SO_BROADCAST=1)
    assert client.sendto(b"x", (target, 7)) == 1
    exchange()
    expected = ((b"x", (sender, 8)), []) if sender else ("EAGAIN", ["localhost"])
    assert (outcome(server.recvfrom, 1), notes()) == expected


def test_a_broadcast_reaches_every_peer_and_every_socket_of_a_port():
    sharers = [udp(7, SO_REUSEADDR=1) for _ in range(2)]
    udp(SO_BROADCAST=1).sendto(b"x", ("10.0.0.255", 7))
    assert [peer for peer, _ in take_sent()] == [2, 3]
    assert [sock.recv(1) for sock in sharers] == [b"x", b"x"]


def test_a_full_receive_buffer_loses_datagrams():
    a = udp(7, SO_RCVBUF=1)  # The minimum of 2,304 bytes is the overhead of three datagrams.
    for _ in range(4):
        a.sendto(b"", (HERE, 7))
    assert ([outcome(a.recv, 1) for _ in range(4)], notes()) == (
        [b""] * 3 + ["EAGAIN"],
        ["overflow"],
    )


@pytest.mark.parametrize(
    ("how", "received", "sent"),
    [(SHUT_RD, b"", 1), (SHUT_WR, "EAGAIN", "EPIPE"), (SHUT_RDWR, b"", "EPIPE")],
)
def test_shutdown_ends_only_the_named_direction(how, received, sent):
    a = udp()
    a.connect((OTHER, 7))
    a.shutdown(how)
    assert (outcome(a.recv, 1), outcome(a.send, b"x")) == (received, sent)


@pytest.mark.parametrize(
    ("timeout", "option", "flags", "ended"),
    [
        (None, (0, 0), 0, []),
        (2, (0, 0), 0, ["TimeoutError", 2]),
        (None, (1, 500_000), 0, ["EAGAIN", 1.5]),
        (2, (1, 0), MSG_DONTWAIT, ["TimeoutError", 2]),
        (None, (1, 0), MSG_DONTWAIT, ["EAGAIN", 0]),
        (0, (1, 0), 0, ["EAGAIN", 0]),
    ],
)
def test_a_timeout_of_python_overrides_flags_and_options(timeout, option, flags, ended):
    a = udp(7, SO_RCVTIMEO=option)
    a.settimeout(timeout)
    assert (a.gettimeout(), a.getblocking()) == (timeout, timeout != 0)
    assert finish(a.recv, 1, flags) == ended


def test_a_socket_closed_during_a_timed_wait_is_a_bad_descriptor():
    a = udp(7)
    a.settimeout(1)
    ended = in_thread(a.recv, 1)
    a.close()
    elapse(2)
    assert ended == ["EBADF", 1]


def test_a_datagram_pair_is_a_unix_socket_that_fills_up():
    a, b = sockets.socketpair(type=UDP)
    set_options(b, SO_RCVBUF=1)
    assert (a.family, a.type, a.getsockname(), a.getpeername()) == (socket.AF_UNIX, UDP, "", "")
    assert [outcome(a.send, b"ab", MSG_DONTWAIT) for _ in range(4)] == [2, 2, 2, "EAGAIN"]
    assert b.recvfrom(9) == (b"ab", None)
    b.shutdown(SHUT_WR)
    assert outcome(b.send, b"x") == "EPIPE"
    b.close()
    assert outcome(a.send, b"x") == "ECONNREFUSED"
    assert outcome(sockets.socketpair, socket.AF_INET) == "ENOTSUP"


@pytest.mark.parametrize(
    ("name", "given", "result"),
    [
        ("SO_REUSEADDR", 7, 1), ("SO_BROADCAST", bytes(4), 0), ("SO_BROADCAST", bytes(3), "EINVAL"),
        ("SO_RCVBUF", 4096, 8192), ("SO_RCVBUF", 1, 2304), ("SO_SNDBUF", 1, 4608),
        ("SO_RCVBUF", -1, 8 * 2**20), ("SO_TYPE", 1, "ENOPROTOOPT"), ("SO_RCVTIMEO", 5, "EINVAL"),
        ("SO_RCVTIMEO", (3, 999_999), 3), ("SO_RCVTIMEO", (3, 10**6), "EDOM"),
        ("SO_RCVTIMEO", (3, -1), "EDOM"), ("SO_LINGER", (1, -1), 1), ("IP_TTL", b"\x09", 9),
        ("IP_TTL", 255, 255), ("IP_TTL", 256, "EINVAL"), ("TCP_KEEPIDLE", 0, "EINVAL"),
        ("TCP_KEEPIDLE", 1, 1), ("TCP_KEEPCNT", 128, "EINVAL"), ("SO_RCVLOWAT", 1, 1),
    ],
)  # fmt: skip
def test_options_are_checked_and_read_back(name, given, result):
    def set_and_get():
        return new_socket(**{name: given}).getsockopt(*address_of_option(name))

    assert (outcome(set_and_get), notes()) == (result, [])


@pytest.mark.parametrize("name", ["SO_RCVLOWAT", "SO_PASSCRED"])
def test_an_option_that_is_not_simulated_is_stored_with_a_note(name):
    sock, option = udp(**{name: 5}), address_of_option(name)
    assert (notes(), sock.getsockopt(*option)) == (["option"], 5)
    assert sock.getsockopt(*option, 2) == struct.pack("i", 5)[:2]


def test_read_only_options_describe_the_socket():
    def read(sock):
        names = "SO_TYPE", "SO_ACCEPTCONN", "SO_DOMAIN", "SO_PROTOCOL", "SO_ERROR"
        return [sock.getsockopt(*address_of_option(name)) for name in names]

    assert read(udp()) == [UDP, 0, socket.AF_INET, 17, 0]
    assert read(listening()) == [TCP, 1, socket.AF_INET, 6, 0]
    assert read(sockets.socketpair()[0]) == [TCP, 0, socket.AF_UNIX, 0, 0]


def test_options_of_another_protocol_and_unknown_structures_are_refused():
    no_delay, info = address_of_option("TCP_NODELAY"), address_of_option("TCP_INFO")
    assert outcome(udp().setsockopt, *no_delay, 1) == "ENOPROTOOPT"
    assert outcome(udp().getsockopt, *no_delay) == "ENOTSUP"
    assert outcome(sockets.socketpair()[0].setsockopt, *no_delay, 1) == "ENOTSUP"
    assert new_socket().getsockopt(*info) == 0
    assert outcome(new_socket().getsockopt, *info, 8) == "UnsupportedError"
    assert outcome(lambda: udp(IP_ADD_MEMBERSHIP=bytes(8))) == "UnsupportedError"


@pytest.mark.parametrize(("is_up", "expected"), [(True, ["nobody"]), (False, [])])
@pytest.mark.parametrize("ip", [HERE, OTHER])
def test_a_datagram_for_a_closed_port_gets_a_note_once_the_program_is_up(ip, is_up, expected):
    NETWORK.is_up = is_up
    udp(7).sendto(b"x", (ip, 8))
    exchange()
    assert notes() == expected
    assert any("`ports`" in record[3] for record in RECORDS) == (is_up and ip == HERE)


@pytest.mark.parametrize(("port", "expected"), [(0, ["closed"]), (7, [])])
def test_an_answer_for_a_closed_ephemeral_port_gets_a_note(port, expected):
    address = udp(port).getsockname()
    deliver([(2, ("udp", 8, address[1], b"late", ()))])
    assert notes() == expected


def test_a_datagram_to_an_unknown_address_is_dropped_with_a_note():
    assert udp().sendto(b"x", ("192.0.2.1", 7)) == 1
    assert (take_sent(), notes()) == ([], ["unknown-host"])


def test_ten_silent_seconds_after_the_first_packet_get_one_note():
    assert NETWORK.check_silence() == inf
    for SCHEDULER.now, ip in (2, OTHER), (5, "10.0.0.3"):
        SCHEDULER.until = 12
        udp().sendto(b"x", (ip, 7))
    assert (NETWORK.check_silence(), notes()) == (12, [])
    SCHEDULER.until = 12.1
    assert (NETWORK.check_silence(), notes()) == (inf, ["unanswered"])
    assert "to peer 2" in RECORDS[-1][3]
    udp().sendto(b"x", (OTHER, 7))
    assert NETWORK.check_silence() == inf


def test_a_refusal_expects_no_answer():
    deliver([(2, ("udp", 8, 7, b"x", (1,)))])
    assert (take_sent(), NETWORK.check_silence()) == ([(2, ("refused", 7, 8, b"", ()))], inf)


@pytest.mark.parametrize(
    ("is_repeated", "count", "is_storm"),
    [(True, 2_001, False), (True, 2_002, True), (False, 15_000, False), (False, 15_001, True)],
)
def test_too_many_datagrams_within_a_second_end_the_program(
    monkeypatch, is_repeated, count, is_storm
):
    exits = []
    monkeypatch.setattr(sockets, "os", SimpleNamespace(_exit=exits.append))
    for SCHEDULER.now in (0.9, 1.0):  # Each second is counted anew.
        for number in range(count):
            sockets._STORMS.count(2, b"same" if is_repeated else b"%d" % number)
    assert exits == ([1, 1] if is_storm else [])
    assert [(record[0], record[-1]) for record in RECORDS] == [("error", False)] * len(exits)


def test_a_thread_that_only_sends_lets_the_tick_end():
    SCHEDULER.until = 0.001
    a = udp(7)
    assert in_thread(lambda: [a.sendto(b"x", (OTHER, 7)) for _ in range(100)]) == []
    assert len(take_sent()) == 20  # A send takes 50 microseconds.


@pytest.mark.parametrize(("is_connected", "result"), [(True, "ECONNREFUSED"), (False, "EAGAIN")])
def test_a_port_at_another_address_refuses_only_a_connected_socket(is_connected, result):
    _server, client = udp(7, ME), udp()
    if is_connected:
        client.connect((HERE, 7))
    client.sendto(b"x", (HERE, 7))
    assert outcome(client.recv, 1) == result


def test_a_peer_with_a_higher_number_tells_its_own_packets_from_others():
    configure(me=2)
    server, _local = udp(7), udp(8, HERE)
    for ip in ME, OTHER, "10.0.0.3":
        server.sendto(b"x", (ip, 7))
    assert ([peer for peer, _ in take_sent()], server.recvfrom(1)) == ([1, 3], (b"x", (OTHER, 7)))
    deliver([(1, ("udp", 7, 8, b"x", ()))])
    assert notes() == ["localhost"]
