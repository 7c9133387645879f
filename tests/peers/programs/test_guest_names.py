"""A peer resolves host names, and finds the peer behind an address and a port."""

import socket
from socket import AF_INET, AI_CANONNAME, AI_NUMERICHOST, AI_NUMERICSERV, AI_PASSIVE

import pytest
from tests.peers.programs.virtual import (
    HERE,
    OTHER,
    GaveUpError,
    configure,
    deliver,
    notes,
    outcome,
    udp,
)

from ringscope.peers.programs.guest import sockets
from ringscope.peers.programs.guest.errors import give_up_if_unsupported
from ringscope.peers.programs.guest.network import NETWORK, TCP, UDP

pytestmark = pytest.mark.usefixtures("guest")
SECOND = "vm2.example.org"
PORTS = [[5001], [5002], [5003, 7000]]


@pytest.mark.parametrize(
    ("name", "ip"),
    [
        ("vm2", OTHER), ("VM2.other.edu", OTHER), (b"vm2", OTHER), (OTHER, OTHER), ("", "0.0.0.0"),
        ("LocalHost", HERE), ("127.1", HERE), ("192.0.2.1", "192.0.2.1"), ("vm4", "gaierror"),
        ("999.0.0.1", "gaierror"), (7, "TypeError"),
    ],
)  # fmt: skip
def test_a_name_resolves_whatever_its_case_and_domain(name, ip):
    assert outcome(NETWORK.resolve, name) == ip


@pytest.mark.parametrize(
    ("name", "advice"), [("vm4", "`hosts`"), ("::1", "IPv6"), ("vm2:80", ""), ("999.0.0.1", "")]
)
def test_an_unknown_name_is_the_programs_fault_only_if_no_network_could_resolve_it(name, advice):
    with pytest.raises(socket.gaierror) as raised:
        NETWORK.resolve(name)
    assert notes() == ([] if name == "::1" else ["unknown-host"])
    if advice:
        with pytest.raises(GaveUpError, match=advice):
            give_up_if_unsupported(raised.value)
    else:
        give_up_if_unsupported(raised.value)


def entries(ip, port, kinds=(TCP, UDP)):
    return [(AF_INET, kind, 6 if kind == TCP else 17, "", (ip, port)) for kind in kinds]


@pytest.mark.parametrize(
    ("arguments", "result"),
    [
        (("vm2", 80), entries(OTHER, 80)),
        ((b"vm2", b"80", AF_INET, UDP), entries(OTHER, 80, [UDP])),
        (("vm2", None, 0, 0, 6), entries(OTHER, 0, [TCP])),
        (("vm2", 80, 0, 0, 1), entries(OTHER, 80)),
        ((None, 80), entries(HERE, 80)),
        ((None, 80, 0, 0, 0, AI_PASSIVE), entries("0.0.0.0", 80)),
        ((OTHER, "80", 0, 0, 0, AI_NUMERICHOST | AI_NUMERICSERV), entries(OTHER, 80)),
        (("vm2", 80, 0, 0, 0, AI_NUMERICHOST), "gaierror"),
        (("vm2", "http", 0, 0, 0, AI_NUMERICSERV), "gaierror"),
        (("vm2", "no-such-service"), "gaierror"),
        (("vm2", 1.5), "OSError"),
        (("vm2", 80, socket.AF_INET6), "gaierror"),
        (("vm2", 80, 0, socket.SOCK_RAW), "UnsupportedError"),
    ],
)
def test_getaddrinfo_obeys_its_filters_and_flags(arguments, result):
    assert outcome(sockets.getaddrinfo, *arguments) == result


def test_only_the_first_entry_of_getaddrinfo_has_the_canonical_name():
    assert [entry[3] for entry in sockets.getaddrinfo("vm2", 80, flags=AI_CANONNAME)] == [
        SECOND,
        "",
    ]


@pytest.mark.parametrize(
    ("function", "name", "result"),
    [
        (sockets.gethostbyaddr, OTHER, (SECOND, [], [OTHER])),
        (sockets.gethostbyaddr, HERE, ("localhost", [], [HERE])),
        (sockets.gethostbyaddr, "192.0.2.1", "herror"),
        (sockets.gethostbyname_ex, "vm2", (SECOND, [], [OTHER])),
        (sockets.gethostbyname_ex, OTHER, (OTHER, [], [OTHER])),
        (sockets.gethostbyname_ex, "192.1", ("192.1", [], ["192.0.0.1"])),
    ],
)
def test_a_host_entry_has_the_full_name_and_the_address(function, name, result):
    assert outcome(function, name) == result


@pytest.mark.parametrize(
    ("ip", "flags", "result"),
    [
        (OTHER, 0, (SECOND, "tcp")),
        (OTHER, socket.NI_NOFQDN | socket.NI_DGRAM, ("vm2", "udp")),
        (OTHER, socket.NI_NUMERICHOST | socket.NI_NUMERICSERV, (OTHER, "80")),
        ("192.0.2.1", 0, ("192.0.2.1", "tcp")),
        ("192.0.2.1", socket.NI_NAMEREQD, "herror"),
    ],
)
def test_getnameinfo_obeys_its_flags(monkeypatch, ip, flags, result):
    monkeypatch.setattr("_socket.getservbyport", lambda port, protocol: protocol)
    assert outcome(sockets.getnameinfo, (ip, 80), flags) == result


@pytest.mark.parametrize(
    ("port", "peer"),
    [(5001, 1), (5002, 2), (7000, 3), (6001, 1), (6003, 3), (9, 2), (32_767, 2), (32_769, 1)],
)
def test_on_a_shared_host_the_port_identifies_the_peer(port, peer):
    configure(me=2, ports=PORTS)
    _extra = udp(6002)  # So each peer is taken to have a port 1,000 above its declared one.
    assert NETWORK.route(UDP, HERE, port) == peer


def test_on_a_shared_host_an_ephemeral_port_leads_back_to_its_peer():
    configure(me=3, ports=PORTS)
    ports = {udp(0).getsockname()[1] for _ in range(9)}
    configure(me=1, ports=PORTS)
    assert {NETWORK.route(UDP, HERE, port) for port in ports} == {3}


def test_on_a_shared_host_a_port_at_localhost_is_open_to_other_peers():
    configure(ports=PORTS)
    server = udp(5001, HERE)
    deliver([(2, ("udp", 5002, 5001, b"x", ()))])
    assert server.recvfrom(1) == (b"x", (HERE, 5002))


def test_ephemeral_ports_differ_from_each_other():
    configure(ports=PORTS)  # Each peer then has only 440 of them.
    opened = [udp(0) for _ in range(99)]
    assert len({sock.getsockname() for sock in opened}) == 99
