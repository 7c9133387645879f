"""TCP inside the peer, with handshake, retransmission and resets, so that all faults apply to it.

The header of a packet is `(sender's token, receiver's token, number, confirmed)`.  Each end draws a
token, which does the work of the first sequence number: no old packet fits a new connection.
"""

import errno
from collections import deque
from math import inf

from .journal import place
from .network import ERROR, LOOPBACK, NETWORK, READ, TCP, WRITE, End, Packet
from .threads import SCHEDULER

#: As on Linux, the seconds until it gives up connecting, and sending.
_CONNECT_PATIENCE, _SEND_PATIENCE = 127, 924
#: Seconds between two attempts at most.  Linux waits up to 120, and so would recover later.
_LONGEST_PAUSE = 3.2

#: By own token; and those that another peer has begun, by its token.
_STREAMS: dict[int, "Stream"] = {}
_GREETED: dict[int, "Stream"] = {}
#: Those that have something to repeat or to confirm, by own token.
_BUSY: dict[int, "Stream"] = {}


class Stream(End):
    """One end of a connection.

    state: new, listening, connecting, greeted (it has answered a `syn`), open or over.
    is_shut: it has sent its `fin`; at_end: nothing more will arrive.
    """

    type = TCP
    #: Seconds after which a packet is first repeated.
    timeout = 0.2

    def __init__(self) -> None:
        super().__init__()
        self.state, self.buffer = "new", bytearray()
        self.is_shut = self._is_closed = self._owes_ack = False
        self._peer = self._token = self._other = self._written = self._received = 0
        self._unconfirmed: deque[tuple[int, bytes]] = deque()  # no data stands for the `fin`
        self._early: dict[int, bytes] = {}  # by number, what has overtaken other data
        self._retry_at, self._since, self._pause, self._place = inf, 0.0, 0.0, ""

    def events(self) -> int:
        """Return what would not block."""
        readable = READ if self.queue or self.buffer or self.at_end else 0
        writable = WRITE if self.state in ("open", "over") else 0
        return readable | writable | (ERROR if self.error else 0)

    def begin(self, state: str, peer: int, ip: str, port: int) -> None:
        """Begin the handshake with a peer."""
        self.state, self._peer, self.remote, self._place = state, peer, (ip, port), place()
        self._token = SCHEDULER.random.getrandbits(60) + 1
        _STREAMS[self._token] = self
        self._expect(max(1.0, self.timeout))
        self._repeat()

    def write(self, data: bytes) -> None:
        """Send data; none: the `fin`."""
        number, self.is_shut, self._place = self._written, not data, place() or self._place
        self._written += len(data) or 1
        if not self._unconfirmed:
            self._expect(self.timeout)
        self._unconfirmed.append((number, data))
        self._send("data" if data else "fin", number, data)

    def close(self) -> None:
        """Say goodbye, or reset a connection whose data nobody has read."""
        super().close()
        self._is_closed = True
        while self.queue:
            self.queue.pop().abort(0)
        if self.state == "open" and not self.buffer:
            self.write(b"") if not self.is_shut else self._end_if_done()
        elif self._token:
            self.abort(0, tell=self.state == "open")

    def abort(self, error: int, tell: bool = True) -> None:
        """End the connection at once."""
        if _STREAMS.pop(self._token, None):
            _GREETED.pop(self._other, None)
            _BUSY.pop(self._token, None)
            self.state, self.error, self.at_end = "over", 0 if self.at_end else error, True
            if tell:
                self._send("reset")

    def _expect(self, pause: float) -> None:
        self._since, self._pause, self._retry_at = SCHEDULER.now, pause, SCHEDULER.now + pause
        _BUSY[self._token] = self

    def _send(self, kind: str, number: int = 0, data: bytes = b"") -> None:
        assert self.remote
        self._owes_ack, header = False, (self._token, self._other, number, self._received)
        where = "" if kind == "ack" else self._place
        _transmit(self._peer, (kind, self.port, self.remote[1], data, header), where)

    def _repeat(self) -> None:
        if self.state != "open":
            return self._send("syn" if self.state == "connecting" else "syn-ack")
        if data := b"".join(part for _, part in self._unconfirmed):
            self._send("data", self._unconfirmed[0][0], data)
        return self._send("fin", self._written - 1) if self.is_shut else None

    def flush(self) -> float:
        """Repeat and confirm what is due; return when to do that again."""
        now = SCHEDULER.until
        if now > self._retry_at:
            if now - self._since > (_SEND_PATIENCE if self.state == "open" else _CONNECT_PATIENCE):
                self.abort(errno.ETIMEDOUT, tell=False)
                return now
            self._pause = max(self._pause, min(2 * self._pause, _LONGEST_PAUSE))
            self._retry_at = now + self._pause
            self._repeat()
        if self._owes_ack:
            self._send("ack")
        if self._retry_at == inf:
            _BUSY.pop(self._token, None)
        return self._retry_at

    def on_packet(self, kind: str, data: bytes, other: int, number: int, confirmed: int) -> None:
        """Handle a packet that has its token."""
        if kind == "reset":
            is_refused = self.state == "connecting"
            return self.abort(errno.ECONNREFUSED if is_refused else errno.ECONNRESET, tell=False)
        if self.state == "greeted":
            if (listener := _listener(self._peer, self.port)) is None:
                return self.abort(0)
            listener.queue.append(self)
        if self.state != "open":
            self.state, self._other, self._retry_at = "open", other, inf
        self._confirm(confirmed)
        if data and self._is_closed and number + len(data) > self._received:
            return self.abort(0)
        if kind in ("data", "fin"):
            self._take(number, data)
        if kind != "ack":
            self._owes_ack, _BUSY[self._token] = True, self
            if self._peer == NETWORK.me:
                self._send("ack")
        return self._end_if_done()

    def _confirm(self, confirmed: int) -> None:
        waiting = self._unconfirmed
        while waiting and waiting[0][0] + (len(waiting[0][1]) or 1) <= confirmed:
            waiting.popleft()
            self._expect(self.timeout if waiting else inf)

    def _take(self, number: int, data: bytes) -> None:
        self._early[number] = max(data, self._early.get(number, b""), key=len)
        while self._early and (start := min(self._early)) <= self._received:
            part = self._early.pop(start)
            self.buffer += part[self._received - start :]
            self._received = max(self._received, start + (len(part) or 1))
            self.at_end |= not part

    def _end_if_done(self) -> None:
        if self._is_closed and self.at_end and not self._unconfirmed:
            if self._owes_ack:
                self._send("ack")
            self.abort(0, tell=False)


def _listener(peer: int, port: int) -> End | None:
    end = NETWORK.listener(TCP, peer, port)
    return end if isinstance(end, Stream) and end.state == "listening" else None


def _transmit(peer: int, packet: Packet, where: str) -> None:
    receive(peer, packet) if peer == NETWORK.me else NETWORK.send(peer, packet, where)


def receive(peer: int, packet: Packet) -> None:
    """Handle a packet of TCP from `peer`."""
    kind, source, port, data, (other, token, number, confirmed) = packet
    stream = _STREAMS.get(token)
    if stream and stream._other in (0, other):
        stream.on_packet(kind, data, other, number, confirmed)
    elif kind == "syn" and other in _GREETED:
        pass  # its answer is repeated until it is confirmed
    elif kind == "syn" and _listener(peer, port):
        stream = _GREETED[other] = Stream()
        stream.port, stream._other = port, other
        stream.begin("greeted", peer, LOOPBACK if peer == NETWORK.me else NETWORK.ips[peer], source)
    elif kind not in ("reset", "ack"):
        _transmit(peer, ("reset", port, source, b"", (token, other, 0, 0)), "")


def flush() -> float:
    """Do what all connections owe at the end of a tick; return when one has to act again."""
    return min([one.flush() for one in [*_BUSY.values()]], default=inf)
