"""Implement TCP with handshakes, retransmission and resets, so that all network faults affect it.

The header of a packet is `(sender's token, receiver's token, sequence number, acknowledgement)`.
Each end picks a random token. Like TCP's initial sequence number, it keeps old packets out of a new
connection.
"""

import errno
from collections import deque
from math import inf
from operator import index

from .journal import user_location
from .network import ANY, ERROR, HANG_UP, LOOPBACK, NETWORK, READ, TCP, WRITE, End, Packet
from .threads import SCHEDULER

#: The seconds without an acknowledgement after which a connection times out, as on Linux.
_SEND_TIMEOUT_SECONDS = 924
#: The maximum sizes of the send buffer and the receive buffer in bytes, as on Linux.
_SEND_BUFFER_BYTES = 4 * 2**20
_UNREAD = 6 * 2**20
#: The seconds for which a port stays reserved on the side that closed the connection first.
_TIME_WAIT = 60
#: The maximum seconds between retransmissions. Linux waits up to 120, so it would recover later.
_MAX_RETRY_SECONDS = 3.2

#: All connections by their local token, and the incoming connections by their remote token.
_STREAMS: dict[int, "Stream"] = {}
_GREETED: dict[int, "Stream"] = {}
#: The connections that need a retransmission, acknowledgement or keep-alive, by local token.
_BUSY: dict[int, "Stream"] = {}
#: The ports in TIME_WAIT, each with its expiry time and its last connection.
_ENDED: dict[int, tuple[float, "Stream"]] = {}


class Stream(End):
    """One end of a virtual TCP connection, or a listening socket.

    Attributes:
        state: "new", "listening", "connecting", "greeted" (it has answered a SYN), "open" or
            "over".
        is_pending: Whether a later `connect` call still has to report the result of the handshake.
        backlog: The argument of `listen`. One more connection than this may wait to be accepted.
        wanted: The number of bytes that a `recv` with `MSG_WAITALL` is waiting for.
    """

    type = TCP
    #: The seconds until the first retransmission of a packet.
    timeout = 0.2
    is_pending = False
    backlog = 0
    wanted = 0

    def __init__(self) -> None:
        super().__init__()
        self.state = "new"
        self.buffer = bytearray()
        self._is_closed = self._owes_ack = self._has_fin = False
        self._heard_at = SCHEDULER.now
        self._probes = 0
        self._peer = self._token = self._other = self._written = self._received = 0
        # Each entry is `(sequence number, data)`. Empty data means FIN.
        self._unconfirmed: deque[tuple[int, bytes]] = deque()
        self._early: dict[int, bytes] = {}  # Data that arrived out of order, by sequence number.
        self._retry_at = inf
        self._since = 0.0
        self._pause = 0.0
        self._location = ""

    def events(self) -> int:
        """Return the `poll` event bits that are ready, such as `READ | WRITE`."""
        readable = READ if self.queue or self.buffer or self.at_end else 0
        is_idle = self.state in ("new", "over")
        writable = WRITE if is_idle or (self.state == "open" and self.free_capacity() > 0) else 0
        hung_up = HANG_UP if is_idle or (self.at_end and self.is_shut) else 0
        return readable | writable | hung_up | (ERROR if self.error else 0)

    def free_capacity(self) -> int:
        """Return the free bytes in the send buffer."""
        if not self._unconfirmed:
            return _SEND_BUFFER_BYTES
        first_unconfirmed, _ = self._unconfirmed[0]
        return _SEND_BUFFER_BYTES - (self._written - first_unconfirmed)

    def listen(self, backlog: int) -> None:
        """Start accepting connections. Raises `EADDRINUSE` if another socket listens there."""
        if not self.port:
            self.bind()
        for other in NETWORK.bound[TCP, self.port].sharers():
            if other is not self and other.is_listening():
                self.check_sharing(other)
        self.backlog = max(0, index(backlog))
        self.state = "listening"
        self.at_end = False

    def is_backlog_full(self) -> bool:
        """Return whether so many connections wait to be accepted that new ones are ignored."""
        return len(self.queue) > self.backlog

    def is_listening(self) -> bool:
        """Return whether the socket accepts connections."""
        return self.state == "listening" and not self.at_end

    def has_finished(self) -> bool:
        """Return whether both sides have shut down the connection, and all sent data has arrived.

        This is always False for a `socketpair`.
        """
        is_done = self._has_fin and self.is_shut and not self._unconfirmed
        return is_done and not self.partner

    def bind(self, host: str = ANY, port: int = 0) -> None:
        """Bind the socket to `host` and `port`. Raises `EADDRINUSE` if the port is taken.

        A recently closed connection also holds its port.
        """
        if port:
            holders = list(_STREAMS.values())
            reserved_until, last = _ENDED.get(port, (0, self))
            if SCHEDULER.now < reserved_until:
                holders.append(last)
            for stream in holders:
                if stream.port == port and stream.chosen_at is None:
                    self.check_sharing(stream)
        super().bind(host, port)

    def was_open(self) -> bool:
        """Return whether the connection's handshake has ever succeeded."""
        return bool(self._other)

    def is_confirmed(self) -> bool:
        """Return whether all sent data has been acknowledged.

        This is also True if the connection is not open, because there is nothing to wait for.
        """
        return not self._unconfirmed or self.state != "open"

    def on_option(self) -> None:
        """Start the keep-alive timer if `SO_KEEPALIVE` is set on a connection."""
        if self._token in _STREAMS and self.option("SO_KEEPALIVE"):
            _BUSY[self._token] = self

    def begin(self, state: str, peer: int, ip: str, port: int) -> None:
        """Start the TCP handshake with `peer` at `ip` and `port`.

        `state` is "connecting" on the client, which sends SYN. It is "greeted" on the server, which
        sends SYN-ACK.
        """
        self.state = state
        self._peer = peer
        self.remote = (ip, port)
        self._location = user_location()
        self._token = SCHEDULER.random.getrandbits(60) + 1
        _STREAMS[self._token] = self
        self._start_retry_timer(max(1.0, self.timeout))
        self._repeat()

    def write(self, data: bytes) -> None:
        """Send `data`, or send FIN if `data` is empty."""
        number = self._written
        self.is_shut = not data
        self._location = user_location() or self._location
        self._written += len(data) or 1
        if not self._unconfirmed:
            self._start_retry_timer(self.timeout)
        self._unconfirmed.append((number, data))
        self._send("data" if data else "fin", number, data)

    def close(self) -> None:
        """Close the socket, normally by sending FIN.

        The connection is reset instead if it has unread data, or if `SO_LINGER` is on with 0
        seconds.
        """
        super().close()
        self._is_closed = True
        while self.queue:
            self.queue.pop().abort(error=0)
        lingers, seconds = self.option("SO_LINGER")
        if self.state == "open" and not self.buffer and (seconds or not lingers):
            if self.is_shut:
                self._end_if_done()
            else:
                self.write(b"")
        elif self._token:
            self.abort(0, notify=self.state == "open")

    def abort(self, error: int, notify: bool = True) -> None:
        """End the connection at once, with the `errno` value `error` (0 for none).

        If `notify` is set, also send a reset to the other side.
        """
        if _STREAMS.pop(self._token, None):
            _GREETED.pop(self._other, None)
            _BUSY.pop(self._token, None)
            self.state = "over"
            self.error = 0 if self.at_end else error
            self.at_end = True
            if notify:
                self._send("reset")

    def _start_retry_timer(self, pause: float) -> None:
        self._since = SCHEDULER.now
        self._pause = pause
        self._retry_at = SCHEDULER.now + pause
        _BUSY[self._token] = self

    def _send(self, kind: str, number: int = 0, data: bytes = b"") -> None:
        assert self.remote
        self._owes_ack = False
        header = (self._token, self._other, number, self._received)
        where = "" if kind == "ack" else self._location
        _transmit(self._peer, (kind, self.port, self.remote[1], data, header), where)

    def _repeat(self) -> None:
        if self.state != "open":
            self._send("syn" if self.state == "connecting" else "syn-ack")
            return
        if data := b"".join(part for _, part in self._unconfirmed):
            self._send("data", self._unconfirmed[0][0], data)
        if self.is_shut:
            self._send("fin", self._written - 1)

    def flush(self) -> float:
        """Send the retransmissions, acknowledgements and keep-alive probes that are due.

        Returns the simulated time at which to call this again, or infinity if nothing is pending.
        """
        now = SCHEDULER.until
        if now > self._retry_at:
            if self.state == "open":
                default_timeout = _SEND_TIMEOUT_SECONDS
            else:
                default_timeout = 2 * 2 ** self.option("TCP_SYNCNT") - 1
            if now - self._since > (self.option("TCP_USER_TIMEOUT") / 1000 or default_timeout):
                self.abort(errno.ETIMEDOUT, notify=False)
                return now
            self._pause = max(self._pause, min(2 * self._pause, _MAX_RETRY_SECONDS))
            self._retry_at = now + self._pause
            self._repeat()
        if self._owes_ack:
            self._send("ack")
        wake = self._keep_alive(now) if self._retry_at == inf else self._retry_at
        if wake == inf:
            _BUSY.pop(self._token, None)
        return wake

    def _keep_alive(self, now: float) -> float:
        if self.state != "open" or self._is_closed or not self.option("SO_KEEPALIVE"):
            return inf
        silence = self.option("TCP_KEEPIDLE") + self._probes * self.option("TCP_KEEPINTVL")
        if now <= self._heard_at + silence:
            return float(self._heard_at + silence)
        limit = self.option("TCP_USER_TIMEOUT") / 1000
        is_over_limit = silence >= limit if limit else self._probes >= self.option("TCP_KEEPCNT")
        if self._probes and is_over_limit:
            self.abort(errno.ETIMEDOUT)
        else:
            self._probes += 1
            self._send("probe")
        return now

    def on_packet(self, kind: str, data: bytes, other: int, number: int, confirmed: int) -> None:
        """Handle a packet that is addressed to this connection.

        Args:
            other: The sender's token, which identifies its end of the connection.
            number: The sequence number of `data`.
            confirmed: The acknowledgement number.
        """
        self._heard_at = SCHEDULER.now
        self._probes = 0
        if kind == "reset":
            is_refused = self.state == "connecting"
            return self.abort(errno.ECONNREFUSED if is_refused else errno.ECONNRESET, notify=False)
        if self.state == "greeted":
            if (listener := _listener(self._peer, self.port)) is None:
                return self.abort(0)
            listener.queue.append(self)
        if self.state != "open":
            self.state = "open"
            self._other = other
            self._retry_at = inf
        self._confirm(confirmed)
        if data and self._is_closed and number + len(data) > self._received:
            return self.abort(0)
        if kind in ("data", "fin") and self._can_receive():
            self._take(number, data)
        if kind != "ack":
            self._owes_ack = True
            _BUSY[self._token] = self
            if self._peer == NETWORK.me:
                self._send("ack")
        return self._end_if_done()

    def _can_receive(self) -> bool:
        return len(self.buffer) < max(_UNREAD, self.wanted)

    def _confirm(self, confirmed: int) -> None:
        waiting = self._unconfirmed
        while waiting and waiting[0][0] + (len(waiting[0][1]) or 1) <= confirmed:
            waiting.popleft()
            self._start_retry_timer(self.timeout if waiting else inf)

    def _take(self, number: int, data: bytes) -> None:
        self._early[number] = max(data, self._early.get(number, b""), key=len)
        while self._early and (start := min(self._early)) <= self._received:
            part = self._early.pop(start)
            self.buffer += part[self._received - start :]
            self._received = max(self._received, start + (len(part) or 1))
            if not part and not self._has_fin:
                self.at_end = self._has_fin = True
                if self.is_shut:
                    _ENDED[self.port] = SCHEDULER.now + _TIME_WAIT, self

    def _end_if_done(self) -> None:
        if self._is_closed and self.at_end and not self._unconfirmed:
            if self._owes_ack:
                self._send("ack")
            self.abort(0, notify=False)


def _listener(peer: int, port: int) -> Stream | None:
    if newest := NETWORK.listener(TCP, peer, port):
        for end in newest.sharers():
            if isinstance(end, Stream) and end.is_listening():
                return end
    return None


def _transmit(peer: int, packet: Packet, where: str) -> None:
    if peer == NETWORK.me:
        receive(peer, packet)
    else:
        NETWORK.send(peer, packet, where)


def receive(peer: int, packet: Packet) -> None:
    """Handle a TCP packet from `peer`, normally by passing it to its connection.

    A SYN for a listening port starts a new connection. Most other unexpected packets get a reset.
    """
    kind, source, port, data, (other, token, number, confirmed) = packet
    stream = _STREAMS.get(token)
    if stream and stream._other in (0, other):
        stream.on_packet(kind, data, other, number, confirmed)
    elif kind == "syn" and other in _GREETED:
        pass  # This is a duplicate. The SYN-ACK is retransmitted until it is acknowledged.
    elif kind == "syn" and (listener := _listener(peer, port)):
        if listener.is_backlog_full():
            return  # The other side will try again.
        stream = _GREETED[other] = Stream()
        stream.port = port
        stream._other = other
        stream.options = {**listener.options}
        stream.begin("greeted", peer, LOOPBACK if peer == NETWORK.me else NETWORK.ips[peer], source)
    elif kind not in ("reset", "ack"):
        _transmit(peer, ("reset", port, source, b"", (token, other, 0, 0)), "")


def flush() -> float:
    """Send the packets that are due on all connections at the end of a tick.

    Returns the earliest simulated time at which a connection has to act again, or infinity.
    """
    return min([stream.flush() for stream in list(_BUSY.values())], default=inf)
