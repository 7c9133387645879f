"""Implement socket calls as release 0.10 did, for runs under rules before version 10.

The results sometimes differ from Linux. They are kept so that a stored run gives the same events.
"""

import _socket
from typing import Any

from .journal import unsupported
from .network import ANY, LOOPBACK, NETWORK, TCP, UDP, End

_BUFFER_BYTES = 212_992


def set_option(end: End, level: int, number: int, value: Any) -> None:
    """Store a socket option unchecked. Port reuse and broadcast work, and multicast is rejected."""
    if (level, number) == (_socket.IPPROTO_IP, _socket.IP_ADD_MEMBERSHIP):
        unsupported("use multicast")
    end.options[f"{level}/{number}"] = value
    for name in ("SO_REUSEADDR", "SO_REUSEPORT", "SO_BROADCAST"):
        if (level, number) == (_socket.SOL_SOCKET, getattr(_socket, name)):
            end.options[name] = value


def get_option(end: End, level: int, number: int) -> Any:
    """Implement `getsockopt` as release 0.10 did, for the socket `end`.

    Most options are returned as they were set, or as 0 if they were never set.
    """
    default = 0
    if level == _socket.SOL_SOCKET:
        if number == _socket.SO_ERROR:
            return end.take_error()
        if number == _socket.SO_TYPE:
            return end.type
        if number in (_socket.SO_RCVBUF, _socket.SO_SNDBUF):
            default = _BUFFER_BYTES
    return end.options.get(f"{level}/{number}", default)


def getaddrinfo(host: Any, port: Any, family: int, type: int, flags: int) -> list[Any]:
    """Implement `socket.getaddrinfo` for IPv4, ignoring all flags except `AI_PASSIVE`."""
    if family == _socket.AF_INET6:
        raise _socket.gaierror(_socket.EAI_FAMILY, "a peer has no IPv6")
    ip = NETWORK.resolve(host or (ANY if flags & _socket.AI_PASSIVE else LOOPBACK))
    kinds = (TCP, _socket.IPPROTO_TCP), (UDP, _socket.IPPROTO_UDP)
    address = ip, int(port or 0)
    return [(_socket.AF_INET, *kind, "", address) for kind in kinds if type in (0, kind[0])]


def find_host(name: str) -> tuple[str, list[str], list[str]]:
    """Look up a host name or IP address like `gethostbyaddr`. An unknown IP is its own name."""
    ip = NETWORK.resolve(name)
    peer = NETWORK.peer_at(ip)
    host = "localhost" if ip == LOOPBACK else NETWORK.hosts.get(peer, name)
    return host, [], [ip]
