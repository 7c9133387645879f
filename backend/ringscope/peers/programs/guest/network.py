"""Simulate host names, IP addresses, ports and UDP on top of EmulNet, the emulated network.

A packet is `(kind, source port, destination port, data, header)`, and may be lost, delayed or
duplicated. If a connected socket sends to a closed port, the reply is a "refused" packet, like an
ICMP error. Linux sends this error for all datagrams, but only a connected socket notices it.
"""

import _socket
import errno
import re
from collections import deque
from contextlib import suppress
from itertools import count
from math import inf
from typing import Any, cast

from .errors import mark_exempt
from .journal import (
    FIRST_FD,
    RECORDS,
    describe_limit,
    failure,
    note_limit,
    observe,
    unsupported_with_note,
    user_location,
)
from .options import DEFAULTS
from .threads import LONG, SCHEDULER

Address = tuple[str, int]
Packet = tuple[str, int, int, bytes, tuple[int, ...]]

UDP = _socket.SOCK_DGRAM
TCP = _socket.SOCK_STREAM
#: The event bits, with the same values as in `select.poll`.
READ = 1
WRITE = 4
ERROR = 8
HANG_UP = 16
ANY = "0.0.0.0"
LOOPBACK = "127.0.0.1"
#: The headers of a datagram from a connected socket, and of a broadcast.
CONNECTED = (1,)
BROADCAST = (2,)
_KNOWN = {"": ANY, "localhost": LOOPBACK, "<broadcast>": "255.255.255.255"}
#: The extra bytes that each datagram uses in a receive buffer, as on Linux.
_DATAGRAM_OVERHEAD_BYTES = 768
#: If all peers share a host, an automatically chosen port modulo this number is the peer's number.
_PORT_MODULUS = 64


class End:
    """The system's state for one socket. This class is for UDP, and `Stream` extends it for TCP.

    Attributes:
        host, port: The local address. The port is 0 until the socket is bound.
        chosen_at: If the system chose the port, the `file:line` that caused it. Otherwise None.
        queue: The received `(data, sender)` pairs, or the connections waiting to be accepted.
        is_shut: Whether the socket has been shut down for sending.
        at_end: Whether no more data will arrive.
        options: The socket options that have been set, by name.
        partner: The other end, if this socket belongs to a `socketpair`.
    """

    type: int = UDP
    proto = 0
    partner = cast("End | None", None)
    _fds = count(FIRST_FD)

    def __init__(self) -> None:
        self.host = ANY
        self.port = 0
        self.fd = next(self._fds)
        self.chosen_at: str | None = None
        self.remote: Address | None = None
        self.queue: deque[Any] = deque()
        self.options: dict[str, Any] = {}
        self.error = 0
        self.at_end = False
        self.is_shut = False
        # The sockets that were bound to the same port before. The newest open socket owns the port.
        self._earlier: list[End] = []

    def events(self) -> int:
        """Return the `poll` event bits that are ready, such as `READ | WRITE`."""
        found = (READ if self.queue or self.at_end else 0) | (ERROR if self.error else 0)
        return found | (0 if self.partner and self.partner.is_full() else WRITE)

    def option(self, name: str) -> Any:
        """Return the value of the socket option `name`."""
        return self.options.get(name, DEFAULTS[name])

    def on_option(self) -> None:
        """React to a changed socket option. This does nothing for UDP, and TCP overrides it."""

    def take_error(self) -> int:
        """Return and clear the socket's pending `errno` value, which is 0 if there is no error."""
        error = self.error
        self.error = 0
        return error

    def has_finished(self) -> bool:
        """Return whether both sides have shut down the connection. This is always False for UDP."""
        return False

    def is_full(self) -> bool:
        """Return whether the receive buffer is full."""
        return bool(
            sum(len(data) + _DATAGRAM_OVERHEAD_BYTES for data, _ in self.queue)
            >= self.option("SO_RCVBUF")
        )

    def is_listening(self) -> bool:
        """Return whether the socket accepts connections. This is always False for UDP."""
        return False

    def sharers(self) -> list["End"]:
        """Return this socket and the older open sockets that share its port, newest first."""
        return [self, *(end for end in reversed(self._earlier) if end.fd in NETWORK.open)]

    def check_sharing(self, other: "End") -> None:
        """Check that this socket may use the same port as `other`, or raise `EADDRINUSE`.

        Both must have `SO_REUSEPORT`. If `other` is not listening, `SO_REUSEADDR` on both is
        enough.
        """
        names = ["SO_REUSEPORT"] if other.is_listening() else ["SO_REUSEPORT", "SO_REUSEADDR"]
        if not any(self.options.get(name) and other.options.get(name) for name in names):
            raise failure(errno.EADDRINUSE)

    def bind(self, host: str = ANY, port: int = 0) -> None:
        """Bind the socket to `host` and `port`. If `port` is 0, choose a free port."""
        if not port:
            port = NETWORK.free_port(self.type)
            self.chosen_at = user_location()
        if other := NETWORK.bound.get((self.type, port)):
            if host != other.host and ANY not in (host, other.host):
                unsupported_with_note("open one port at two of its addresses")
            for sharer in other.sharers():
                self.check_sharing(sharer)
            self._earlier = other.sharers()[::-1]
        self.host = host
        self.port = port
        NETWORK.bound[self.type, port] = self

    def close(self) -> None:
        """Close the socket, and release its port or pass it to an earlier socket that shares it."""
        NETWORK.open.pop(self.fd, None)
        if NETWORK.bound.get((self.type, self.port)) is self:
            del NETWORK.bound[self.type, self.port]
            if heirs := [end for end in self._earlier if end.fd in NETWORK.open]:
                NETWORK.bound[self.type, self.port] = heirs[-1]
            elif self.chosen_at is not None and self.type == UDP:
                NETWORK.closed_at[self.port] = self.chosen_at


class Network:
    """The simulated network as one peer sees it. `me` is the number of that peer.

    Attributes:
        hosts, ips: The host name and the IP address of each peer.
        owners: If all peers share one host, the peer for each declared port. Otherwise empty.
        open: The open sockets, by file descriptor.
        bound: The bound sockets, by `(socket type, port)`.
        closed_at: For warnings about late replies: the `file:line` that used each closed UDP port.
        is_up: Whether the program has started, so that its ports are expected to be open.
        lacks: The message and location of a failed attempt to open an IPv6 socket, if any.
    """

    def __init__(self) -> None:
        self.me = 0
        self.size = 0
        self.is_up = False
        self.hosts: dict[int, str] = {0: "localhost"}
        self.ips: dict[int, str] = {0: LOOPBACK}
        self.owners: dict[int, int] = {}
        self.open: dict[int, End] = {}
        self.bound: dict[tuple[int, int], End] = {}
        self.closed_at: dict[int, str] = {}
        self._peers: dict[str, int] = {}  # The peers by IP address and by short host name.
        # The time, destination and source line of the first packet sent, until any packet arrives.
        self._unanswered: tuple[float, int, str] | None = None
        self._has_heard = False
        self.lacks: tuple[str, str] | None = None

    def configure(self, setup: dict[str, Any]) -> None:
        """Read this peer's number and the names, addresses and ports of the peers from `setup`."""
        self.me = setup["id"]
        self.size = len(setup["peers"])
        self.hosts, self.ips = (dict(enumerate(setup[name], 1)) for name in ("hosts", "ips"))
        self.owners = {port: peer for peer, ports in enumerate(setup["ports"], 1) for port in ports}
        self._peers = {host.partition(".")[0].lower(): peer for peer, host in self.hosts.items()}
        self._peers |= {ip: peer for peer, ip in self.ips.items()}

    def resolve(self, name: Any) -> str:
        """Return the IP address of the host `name`. Raises `socket.gaierror` if it is unknown."""
        name = name.decode() if isinstance(name, bytes | bytearray) else name
        if not isinstance(name, str):
            raise TypeError(f"str, bytes or bytearray expected, not {type(name).__name__}")
        if name in self._peers and name[0].isdecimal():
            return self.ips[self._peers[name]]
        if name.replace(".", "").isdecimal():
            with suppress(OSError):
                return _socket.inet_ntoa(_socket.inet_aton(name))
        if known := _KNOWN.get(name.lower()):
            return known
        if peer := self._peers.get(name.partition(".")[0].lower()):
            return self.ips[peer]
        error = _unknown_host_error(name)
        raise error

    def peer_at(self, ip: str) -> int:
        """Return the number of the peer with the address `ip`, or 0 if there is none."""
        is_local = ip in (ANY, self.ips[self.me]) or ip.startswith("127.")
        return self.me if is_local else self._peers.get(ip, 0)

    def route(self, type: int, ip: str, port: int) -> int:
        """Return the peer that receives packets sent to `ip` and `port`, or 0 if there is none."""
        if 224 <= int(ip.partition(".")[0]) < 240:
            unsupported_with_note("use multicast")
        if not (peer := self.peer_at(ip)):
            observe(
                "unknown-host",
                f"No peer has the address {ip}; list the peers' addresses in the setting `ips`.",
            )
        if not (peer and self.owners) or (type, port) in self.bound:
            return peer
        if port in self.owners:
            return self.owners[port]
        # Assume that each peer's extra ports have the same offsets from its declared port as ours.
        my_port = next(declared for declared, peer in self.owners.items() if peer == self.me)
        for end in self.bound.values():
            if end.chosen_at is None and (owner := self.owners.get(port - end.port + my_port)):
                return owner
        return port % _PORT_MODULUS if port >= 32768 else self.me

    def misses(self, type: int, ip: str, port: int) -> bool:
        """Return whether `ip` is local, but this peer's `port` is bound to a different address.

        A packet then does not arrive, and the user gets a warning.
        """
        end = self.bound.get((type, port))
        if not end or end.host in (ANY, LOOPBACK if ip == ANY else ip):
            return False
        if is_local := self.peer_at(ip) == self.me:
            observe(
                "localhost",
                f"Port {port} is bound to the address {end.host}, so it cannot be reached at the "
                f"address {ip}.",
            )
        return is_local

    def free_port(self, type: int) -> int:
        """Return a random unused port for a socket of the given `type`."""
        for _ in range(1000):
            port = SCHEDULER.random.randrange(32768, 60928)
            if self.owners:
                port += self.me - port % _PORT_MODULUS
            if (type, port) not in self.bound and port not in self.owners:
                return port
        raise failure(errno.EADDRINUSE)

    def send(self, peer: int, packet: Packet, where: str) -> None:
        """Send `packet` to another `peer`, or drop it if `peer` is 0.

        `where` is the `file:line` of the user's code that sends it.
        """
        if peer:
            RECORDS.append(("sent", peer, packet, where))
            if not (self._has_heard or self._unanswered or packet[0] == "refused"):
                self._unanswered = SCHEDULER.now, peer, where

    def listener(self, type: int, peer: int, port: int) -> End | None:
        """Return the socket at `port` that receives packets from `peer`, or None if there is none.

        This also reports likely mistakes, such as a port that is bound to localhost.
        """
        end = self.bound.get((type, port))
        if end and end.host == LOOPBACK and peer != self.me and not self.owners:
            sentence = f"Port {port} is bound to localhost, so no other peer can reach it."
            observe("localhost", sentence, "")
            return None
        if not end and type == UDP:
            if (where := self.closed_at.get(port)) is not None:
                observe(
                    "closed",
                    "An answer arrived for this socket, but the socket is already closed.",
                    where,
                )
            elif peer == self.me and self.is_up:
                sentence = (
                    f"This datagram was sent to the peer's own host, where port {port} is not open."
                )
                observe(
                    "nobody",
                    f"{sentence} If the peers share one host, list their ports in the setting "
                    "`ports`.",
                )
            elif self.is_up:
                observe("nobody", f"A datagram arrived for port {port}, which is not open.", "")
        return end

    def transmit(self, peer: int, packet: Packet, ip: str, where: str) -> None:
        """Send a UDP packet to `peer`, from the user's code at `where` (a `file:line`).

        If the peer sends to itself, the packet arrives at once, with `ip` as its source address.
        """
        if peer == self.me:
            self.receive(peer, packet, ip)
        else:
            self.send(peer, packet, where)

    def receive(self, peer: int, packet: Packet, ip: str) -> None:
        """Deliver a UDP packet that `peer` sent from the address `ip` to the matching sockets."""
        kind, source, port, data, header = packet
        if kind == "refused":
            if newest := self.bound.get((UDP, port)):
                for sharer in newest.sharers():
                    if sharer.remote and sharer.remote[1] == source:
                        sharer.error = errno.ECONNREFUSED
            return
        newest = self.listener(UDP, peer, port)
        sharers = newest.sharers() if newest else []
        # A socket that is connected to the sender takes precedence over an unconnected socket.
        ends = [end for remote in ((ip, source), None) for end in sharers if end.remote == remote]
        if header != BROADCAST:
            ends = ends[:1]
        if not ends and header == CONNECTED:
            self.transmit(peer, ("refused", port, source, b"", ()), ip, "")
        for end in ends:
            if header == BROADCAST and end.host != ANY:
                observe(
                    "localhost",
                    f"Port {port} is bound to a specific address, so it does not receive "
                    "broadcasts.",
                    "",
                )
            elif not end.is_full():
                end.queue.append((data, (ip, source)))
            else:
                observe("overflow", f"Port {port} is read too slowly, so datagrams are lost.", "")

    def note_packet(self) -> None:
        """Record that a packet has arrived from another peer."""
        self._has_heard = True
        self._unanswered = None

    def check_missing_ipv6(self) -> None:
        """Warn the user if the program seems to need IPv6, which Ringscope does not simulate.

        That is assumed if it failed to open an IPv6 socket, and has no IPv4 socket open.
        """
        lack = self.lacks
        self.lacks = None
        if lack and all(end.partner or not fd for fd, end in self.open.items()):
            note_limit(*lack)

    def check_silence(self) -> float:
        """Warn the user if this peer has sent a packet, but has received none for `LONG` seconds.

        This applies only until its first packet arrives. Returns the simulated time of the next
        check, or infinity if none is needed.
        """
        if self._unanswered is None:
            return inf
        since, peer, where = self._unanswered
        if SCHEDULER.until <= since + LONG:
            return since + LONG
        sentence = (
            f"This peer sent its first packet to peer {peer}. In the next {LONG} s, it received "
            "no packet from any peer."
        )
        observe("unanswered", sentence, where)
        self.note_packet()
        return inf


def _unknown_host_error(name: str) -> OSError:
    """Warn that no peer is called `name`, and return the exception for the program."""
    if name.count(":") <= 1:  # With more colons, a library is trying IPv6.
        observe(
            "unknown-host",
            f"No peer is called {name!r}; list the peers' host names in the setting `hosts`.",
        )
    error = _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
    if re.fullmatch(r"[\da-f]*(:[\da-f]*){2,}", name):
        return mark_exempt(error, describe_limit("use IPv6", "use IPv4 addresses"))
    is_number = name.replace(".", "").isdecimal()
    if re.fullmatch(r"[\w.-]+", name) and not is_number:
        sentence = f"the program needs the host {name}; add it to the setting `hosts`"
        return mark_exempt(error, sentence)
    return error  # This name would also fail on a real network.


NETWORK = Network()
