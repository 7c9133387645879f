"""Replace the modules `_socket` and `select` with versions that use the virtual network.

The public functions and methods follow the standard library, so Python's manual describes them.
"""

import _signal  # type: ignore[import-not-found]
import _socket
import errno
import os
import select as real
import sys
from collections.abc import Iterable
from contextlib import suppress
from operator import index
from select import select as real_select
from typing import Any

from greenlet import getcurrent

from . import options
from .errors import mark_exempt
from .journal import (
    FIRST_FD,
    RECORDS,
    UnsupportedError,
    describe_limit,
    failure,
    note_limit,
    observe,
    refuse,
    user_location,
)
from .network import (
    ANY,
    BROADCAST,
    CONNECTED,
    ERROR,
    HANG_UP,
    LOOPBACK,
    NETWORK,
    READ,
    TCP,
    UDP,
    WRITE,
    Address,
    End,
)
from .signals import get_handler
from .tcp import Stream
from .threads import SCHEDULER, note_progress, wait

ONLY_IPV4 = "a peer has only UDP and TCP over IPv4, which is a limit of Ringscope"
_MAX_DATAGRAM = 65_507
#: The bytes that one `send` accepts even if `SO_SNDBUF` is smaller.
_SEGMENT = 65_536
#: The simulated time that one send takes, in seconds.
_SEND_SECONDS = 5e-5
#: A peer causes a storm if it exceeds either limit within one second: the first for repeated
#: datagrams, or the second for all datagrams.
_STORM_REPEATS = 2_000
_STORM_DATAGRAMS = 15_000
_INVALID = 32  # The value of `POLLNVAL`.
_PROTOCOLS = {TCP: _socket.IPPROTO_TCP, UDP: _socket.IPPROTO_UDP}
_MULTIPATH_TCP = 262  # A program cannot distinguish this protocol from TCP.
_READ_HANG_UP = getattr(real, "POLLRDHUP", 0)
_NONBLOCK, _CLOEXEC = (getattr(_socket, name, 0) for name in ("SOCK_NONBLOCK", "SOCK_CLOEXEC"))


class _StormWatch:
    """Stops a peer that floods the network with datagrams, which would stall the run."""

    def __init__(self) -> None:
        self._second = 0
        self._count = 0
        self._different = set[tuple[int, bytes]]()

    def count(self, peer: int, data: bytes) -> None:
        if (second := int(SCHEDULER.now)) != self._second:
            self._second = second
            self._count = 0
            self._different = set()
        self._count += 1
        self._different.add((peer, data))
        if self._count > min(_STORM_DATAGRAMS, len(self._different) + _STORM_REPEATS):
            message = (
                f"a message storm: the peer sent more than {self._count // 1000 * 1000:,} "
                "datagrams in one second"
            )
            RECORDS.append(
                ("error", user_location(), getattr(getcurrent(), "title", ""), message, False)
            )
            os._exit(1)


_STORMS = _StormWatch()


def _address(address: Any) -> Address:
    if not isinstance(address, tuple) or len(address) != 2:
        raise TypeError(f"AF_INET address must be a pair (host, port), not {address!r}")
    if not 0 <= (port := index(address[1])) < 65536:
        raise OverflowError("port must be 0-65535.")
    return NETWORK.resolve(address[0]), port


def _new_end(family: int, type: int, proto: int) -> End:
    if (type, proto) == (TCP, _MULTIPATH_TCP):
        proto = _socket.IPPROTO_TCP
    is_known = type in _PROTOCOLS and proto in (0, *_PROTOCOLS.values())
    if family != _socket.AF_INET or not is_known:
        if family != _socket.AF_INET6:
            raise UnsupportedError(errno.EAFNOSUPPORT, ONLY_IPV4)
        # Many programs fall back to IPv4, as they would on a machine without IPv6.
        NETWORK.lacks = ONLY_IPV4, user_location()
        raise mark_exempt(failure(errno.EAFNOSUPPORT), ONLY_IPV4)
    if proto not in (0, _PROTOCOLS[type]):
        raise failure(errno.EPROTONOSUPPORT)
    end = End() if type == UDP else Stream()
    end.proto = proto
    NETWORK.open[end.fd] = end
    return end


class Socket:
    """A simulated socket. It replaces `_socket.socket`, so Python's `socket.socket` extends it.

    Its methods call each other as `Socket.method(self)`, to bypass the overrides of a subclass.
    """

    __slots__ = ("_end", "_kind", "timeout")
    family, type, proto = (property(lambda self, at=at: self._kind[at]) for at in range(3))  # type: ignore[misc]

    def __init__(self, family: int = 2, type: int = TCP, proto: int = 0, fileno: Any = None):
        self._end: Any = None
        self._kind = family, type, proto
        self.timeout = 0.0 if type > 0 and type & _NONBLOCK else _socket.getdefaulttimeout()
        if fileno is None:
            end = _new_end(index(family), type & ~(_NONBLOCK | _CLOEXEC), index(proto))
        elif fileno in NETWORK.open and fileno >= FIRST_FD:
            end = NETWORK.open[fileno]
        else:
            raise failure(errno.EBADF)
        self._end = end
        family = _socket.AF_UNIX if end.partner else _socket.AF_INET
        self._kind = family, end.type, end.proto

    @property
    def _open(self) -> Any:
        if self._end is None:
            raise failure(errno.EBADF)
        return self._end

    def _timeout_for(self, event: int, flags: int = 0) -> float | None:
        """Return the seconds that a call may block, or None for no limit.

        `event` is `READ` or `WRITE`. A timeout from `settimeout` takes precedence over `flags` and
        the socket options.
        """
        if self.timeout is not None or flags & _socket.MSG_DONTWAIT:
            return self.timeout or 0
        seconds, micro = self._open.option("SO_RCVTIMEO" if event == READ else "SO_SNDTIMEO")
        return seconds + micro / 1e6 or None

    def _await(self, event: int, flags: int = 0, late: int = errno.EAGAIN) -> Any:
        end = self._open
        is_ready = wait(lambda: end.events() & (event | ERROR), self._timeout_for(event, flags))
        self._check_after_wait()
        if not is_ready:
            raise TimeoutError("timed out") if self.timeout else failure(late)
        if end.error and not (event == READ and end.type == TCP and end.buffer):
            raise failure(end.take_error())
        return end

    def _check_after_wait(self) -> None:
        if self._end is None and self.timeout:  # Another thread has closed the socket.
            raise failure(errno.EBADF)

    def bind(self, address: Any) -> None:
        ip, port = _address(address)
        if NETWORK.peer_at(ip) != NETWORK.me:
            observe(
                "unknown-host",
                f"{ip} is not this peer's address; list the peers' addresses in the setting `ips`.",
            )
            sentence = f"peer {NETWORK.me} binds to {ip}, which is not its address"
            raise mark_exempt(
                failure(errno.EADDRNOTAVAIL),
                f"{sentence}; check the settings `ips`, `hosts` and `command`",
            )
        if self._open.port:
            raise failure(errno.EINVAL)
        self._open.bind(ip, port)

    def listen(self, backlog: int = 128) -> None:
        if (end := self._open).type == UDP:
            raise failure(errno.EOPNOTSUPP)
        if end.state not in ("new", "listening"):
            raise failure(errno.EINVAL)
        end.listen(backlog)

    def _accept(self) -> tuple[int, Address]:
        if (end := self._open).type == UDP:
            raise failure(errno.EOPNOTSUPP)
        if not end.is_listening() or not self._await(READ).queue:
            raise failure(errno.EINVAL)
        stream = end.queue.popleft()
        stream.proto = end.proto
        NETWORK.open[stream.fd] = stream
        note_progress()
        return stream.fd, stream.remote

    def connect(self, address: Any) -> None:
        end = self._open
        ip, port = _address(address)
        if ip == ANY:
            ip = LOOPBACK
        if end.type == TCP:
            Socket._connect_stream(self, end, ip, port)
            return
        if not end.port:
            end.bind()
        end.remote = ip, port

    def _connect_stream(self, end: Stream, ip: str, port: int) -> None:
        if end.state == "connecting":
            raise failure(errno.EALREADY)
        if end.is_pending:
            end.is_pending = False
            if end.state == "open":
                return
            raise failure(end.take_error() or errno.ECONNABORTED)
        if end.state != "new":
            if end.state != "over" or end.was_open():
                raise failure(errno.EISCONN)
            end = self._renew()
        if not end.port:
            end.bind()
        if NETWORK.misses(TCP, ip, port):
            raise failure(errno.ECONNREFUSED)
        end.remote = ip, port
        end.is_pending = self.timeout is not None
        end.begin("connecting", NETWORK.route(TCP, ip, port), ip, port)
        if self.timeout == 0:
            raise failure(errno.EINPROGRESS)
        self._await(WRITE, late=errno.EINPROGRESS)

    def _renew(self) -> Stream:
        """Replace the socket's `Stream` with a new one after a failed connection attempt."""
        old = self._end
        old.close()
        fresh = self._end = NETWORK.open[old.fd] = Stream()
        fresh.fd = old.fd
        fresh.options = old.options
        fresh.proto = old.proto
        if old.chosen_at is None:
            fresh.bind(old.host, old.port)
        return fresh

    def connect_ex(self, address: Any) -> int:
        try:
            Socket.connect(self, address)
        except _socket.gaierror:
            raise
        except OSError as error:
            return error.errno or errno.EAGAIN
        return 0

    def sendto(self, data: Any, *rest: Any) -> int:
        if len(rest) not in (1, 2):
            raise TypeError(f"sendto() takes 2 or 3 arguments ({len(rest) + 1} given)")
        end = self._open
        data = _bytes(data)
        *flags, address = rest  # `flags` has one item or none.
        ip, port = _address(address)
        if end.type == TCP:
            return Socket.send(self, data, *flags)
        if flags:
            options.check_flags(flags[0], is_stream=False)
        if len(data) > _MAX_DATAGRAM:
            raise failure(errno.EMSGSIZE)
        _check_sending(end, port)
        if not end.port:
            end.bind()
        is_broadcast = ip.endswith(".255") and not NETWORK.peer_at(ip)
        if is_broadcast and not end.options.get("SO_BROADCAST"):
            raise failure(errno.EACCES)
        if end.error:
            self._await(WRITE)  # This raises the error that an earlier datagram has caused.

        header = _choose_header(end, (ip, port), is_broadcast)
        if NETWORK.misses(UDP, ip, port):
            end.error = errno.ECONNREFUSED if header else 0
            wait(None, 0)
            return len(data)

        if end.host.startswith("127."):
            source_ip = end.host
        elif ip == ANY or ip.startswith("127."):
            source_ip = LOOPBACK
        else:
            source_ip = NETWORK.ips[NETWORK.me]
        targets = range(1, NETWORK.size + 1) if is_broadcast else [NETWORK.route(UDP, ip, port)]
        for peer in targets:
            _STORMS.count(peer, data)
            NETWORK.transmit(
                peer, ("udp", end.port, port, data, header), source_ip, user_location()
            )
        SCHEDULER.now += _SEND_SECONDS
        note_progress()
        if SCHEDULER.now >= SCHEDULER.until:
            wait(None, 0)
        return len(data)

    def send(self, data: Any, flags: int = 0) -> int:
        end = self._open
        data = _bytes(data)
        if flags:
            options.check_flags(flags, end.type == TCP)
        if end.type == UDP and end.partner:
            return self._pass(data, flags)
        if end.type == UDP:
            if end.remote is None:
                raise failure(errno.EDESTADDRREQ)
            return Socket.sendto(self, data, end.remote)
        sent = self._write(data, flags)
        with suppress(BlockingIOError):
            while sent < len(data) and self.timeout is None:
                sent += self._write(memoryview(data)[sent:], flags)
        return sent

    def _pass(self, data: bytes, flags: int) -> int:
        """Send a datagram to the other end of a `socketpair`, blocking if its buffer is full."""
        partner = self._await(WRITE, flags).partner
        if partner.fd not in NETWORK.open:
            raise failure(errno.ECONNREFUSED)
        if self._open.is_shut:
            raise failure(errno.EPIPE)
        partner.queue.append((data, None))
        note_progress()
        return len(data)

    def _write(self, data: Any, flags: int) -> int:
        end = self._open
        if end.state == "connecting" or end.error or end.free_capacity() <= 0:
            self._await(WRITE, flags)
        has_lost_partner = end.partner and end.partner.fd not in NETWORK.open
        if end.state != "open" or end.is_shut or has_lost_partner:
            handler = _signal.SIG_IGN if flags & options.NO_SIGNAL else get_handler(_signal.SIGPIPE)
            if callable(handler):
                handler(_signal.SIGPIPE, sys._getframe())
            elif handler != _signal.SIG_IGN:  # Linux would kill the process.
                refuse("receive the signal SIGPIPE")
            raise failure(errno.EPIPE)
        capacity = end.free_capacity()
        if self.timeout is not None and "SO_SNDBUF" in end.options:
            capacity = min(capacity, max(_SEGMENT, end.option("SO_SNDBUF")))
        if part := bytes(data[:capacity]):
            end.write(part)
            SCHEDULER.now += _SEND_SECONDS
        return len(part)

    def sendall(self, data: Any, flags: int = 0) -> None:
        data = _bytes(data)
        sent = Socket.send(self, data, flags)
        while sent < len(data):
            sent += self._write(memoryview(data)[sent:], flags)

    def recvfrom(self, size: int, flags: int = 0) -> tuple[bytes, Address | None]:
        end = self._open
        if flags:
            options.check_flags(flags, end.type == TCP)
        _check_buffer_size(size)
        if getattr(end, "state", "") in ("new", "listening"):
            raise failure(errno.ENOTCONN)
        if end.type == TCP and flags & _socket.MSG_WAITALL and _obeys_wait_all(self.timeout):
            end.wanted = size
            wait(lambda: len(end.buffer) >= size or end.at_end, self._timeout_for(READ, flags))
            end.wanted = 0
            flags |= _socket.MSG_DONTWAIT
        self._await(READ, flags)
        peeks = flags & _socket.MSG_PEEK
        data = b""
        sender = None
        if end.type == TCP:
            if len(end.buffer) < min(size, end.option("SO_RCVLOWAT")) and not end.at_end:
                refuse("wait for the minimum number of bytes set by the socket option SO_RCVLOWAT")
            data = bytes(end.buffer[:size])
            if not peeks:
                del end.buffer[:size]
        elif end.queue:
            data, sender = end.queue[0] if peeks else end.queue.popleft()
            if len(data) > size:
                _on_cut_datagram(len(data), size, flags)
        if data:
            note_progress()
        return data[:size], sender

    def recv(self, size: int, flags: int = 0) -> bytes:
        if index(size) == 0:
            return b""
        return Socket.recvfrom(self, size, flags)[0]

    def recvfrom_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> tuple[int, Any]:
        if (view := memoryview(buffer).cast("B")).readonly:
            raise TypeError(f"a read-write bytes-like object is required, not {type(buffer)}")
        if nbytes > len(view):
            raise ValueError("buffer too small for requested bytes")
        data, sender = Socket.recvfrom(self, nbytes or len(view), flags) if view else (b"", None)
        view[: len(data)] = data
        return len(data), sender

    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        return Socket.recvfrom_into(self, buffer, nbytes, flags)[0]

    def shutdown(self, how: int) -> None:
        end = self._open
        if index(how) not in (_socket.SHUT_RD, _socket.SHUT_WR, _socket.SHUT_RDWR):
            raise failure(errno.EINVAL)
        state = getattr(end, "state", "open" if end.remote or end.partner else "new")
        stops_reading = how != _socket.SHUT_WR
        stops_writing = how != _socket.SHUT_RD
        if stops_reading and (end.type == UDP or state != "new"):
            end.at_end = True
        if stops_writing and end.type == UDP:
            end.is_shut = True
        if state not in ("open", "listening") or end.has_finished():
            raise failure(errno.ENOTCONN)
        if stops_writing and end.type == TCP and state == "open" and not end.is_shut:
            end.write(b"")

    def close(self) -> None:
        end = getattr(self, "_end", None)
        Socket.__del__(self)
        if end and end.type == TCP:
            lingers, seconds = end.option("SO_LINGER")
            if lingers and seconds:
                wait(end.is_confirmed, seconds)

    def __del__(self) -> None:
        if end := getattr(self, "_end", None):
            self._end = None
            end.close()

    def detach(self) -> int:
        fd = self.fileno()
        self._end = None
        return fd

    def fileno(self) -> int:
        return self._end.fd if self._end else -1

    def getsockname(self) -> Any:
        if (end := self._open).partner:
            return ""
        if end.remote and end.host == ANY:
            ip = LOOPBACK if end.remote[0] == LOOPBACK else NETWORK.ips[NETWORK.me]
            return ip, end.port
        return end.host, end.port

    def getpeername(self) -> Any:
        if (end := self._open).partner:
            return ""
        if not end.remote or getattr(end, "state", "open") != "open" or end.has_finished():
            raise failure(errno.ENOTCONN)
        return end.remote

    def _option(self, level: int, number: int, error: int) -> str:
        if level == _socket.IPPROTO_TCP and (self._open.type != TCP or self._open.partner):
            raise failure(errno.EOPNOTSUPP if self._open.partner else error)
        return options.name_of(level, number)

    def getsockopt(self, level: int, number: int, size: int = 0) -> Any:
        end = self._open
        name = self._option(level, number, errno.EOPNOTSUPP)
        facts = {
            "SO_TYPE": end.type, "SO_ERROR": end.error, "SO_ACCEPTCONN": end.is_listening(),
            "SO_DOMAIN": self._kind[0], "SO_PROTOCOL": 0 if end.partner else _PROTOCOLS[end.type],
        }  # fmt: skip
        if name == "SO_ERROR":  # Reading the error clears it.
            end.error = 0
        return options.encode(name, (options.DEFAULTS | end.options | facts).get(name), size)

    def setsockopt(self, level: int, number: int, value: Any, *_: int) -> None:
        end = self._open
        name = self._option(level, number, errno.ENOPROTOOPT)
        end.options[name] = options.decode(name, value)
        end.on_option()

    def settimeout(self, timeout: float | None) -> None:
        if timeout is not None and timeout < 0:
            raise ValueError("Timeout value out of range")
        self.timeout = None if timeout is None else float(timeout)

    def gettimeout(self) -> float | None:
        return self.timeout

    def setblocking(self, flag: bool) -> None:
        self.timeout = None if flag else 0.0

    def getblocking(self) -> bool:
        return self.timeout != 0


def _check_sending(end: End, port: int) -> None:
    if not port:
        raise failure(errno.EINVAL)
    if end.is_shut:
        raise failure(errno.EPIPE)


def _choose_header(end: End, target: Address, is_broadcast: bool) -> tuple[int, ...]:
    if is_broadcast:
        return BROADCAST
    return CONNECTED if end.remote == target else ()


def _check_buffer_size(size: int) -> None:
    if index(size) < 0:
        raise ValueError("negative buffersize in recv")


def _obeys_wait_all(timeout: float | None) -> bool:
    # With a timeout, Python makes the underlying socket non-blocking, so `MSG_WAITALL` is ignored.
    return timeout is None


def _on_cut_datagram(length: int, size: int, flags: int) -> None:
    """Report that a datagram of `length` bytes does not fit into a buffer of `size` bytes."""
    if flags & _socket.MSG_TRUNC:
        refuse("use the flag MSG_TRUNC")
    if not flags & _socket.MSG_PEEK:
        observe(
            "cut",
            f"A datagram of {length:,} bytes was cut to {size:,} bytes, the size of the receive "
            "buffer.",
        )


def _bytes(data: Any) -> bytes:
    if isinstance(data, str):
        raise TypeError("a bytes-like object is required, not 'str'")
    return data if type(data) is bytes else bytes(memoryview(data))


def socketpair(
    family: int = _socket.AF_UNIX, type: int = TCP, proto: int = 0
) -> tuple[Socket, ...]:
    if family != _socket.AF_UNIX:
        raise failure(errno.EOPNOTSUPP)
    other = Socket(type=type, proto=proto)
    first = Socket(type=type, proto=proto)
    if first.type == TCP:
        other.timeout = first.timeout = None
        other.listen()
        first.connect((LOOPBACK, other.getsockname()[1]))
        other = Socket(fileno=other._accept()[0])
    first._end.partner = other._end
    other._end.partner = first._end
    return tuple(Socket(type=type, fileno=each.detach()) for each in (first, other))


# --- names ----------------------------------------------------------------------------------------


def getaddrinfo(
    host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
) -> list[Any]:
    if family not in (_socket.AF_UNSPEC, _socket.AF_INET):
        error = _socket.gaierror(_socket.EAI_FAMILY, "ai_family not supported")
        raise mark_exempt(error, describe_limit("use IPv6", "use IPv4 addresses"))
    other_protocols = "look up addresses for protocols other than UDP and TCP"
    if type not in (0, *_PROTOCOLS):
        refuse(other_protocols)
    if proto not in (0, *_PROTOCOLS.values()):  # The address is the same for all protocols.
        note_limit(describe_limit(other_protocols))
        proto = 0
    host, port = (part.decode() if isinstance(part, bytes) else part for part in (host, port))
    if host and flags & _socket.AI_NUMERICHOST and not host.replace(".", "").isdecimal():
        error = _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
        raise error
    if not isinstance(port, int | str | None):
        raise OSError("Int or String expected")
    if isinstance(port, str) and port and not port.strip().isdecimal():
        port = _port_of_service(port, flags)
    default_host = ANY if flags & _socket.AI_PASSIVE else LOOPBACK
    ip = NETWORK.resolve(host or default_host)
    name = gethostbyname_ex(host)[0] if host and flags & _socket.AI_CANONNAME else ""
    return _address_entries(type, proto, name, (ip, int(port or 0)))


def _port_of_service(service: str, flags: int) -> int:
    if flags & _socket.AI_NUMERICSERV:
        error = _socket.gaierror(_socket.EAI_NONAME, "Name or service not known")
        raise error
    try:
        return _socket.getservbyname(service)
    except OSError:
        raise _socket.gaierror(_socket.EAI_SERVICE, "Servname not supported") from None


def _address_entries(type: int, proto: int, name: str, address: Address) -> list[Any]:
    """Return the result of `getaddrinfo`. A `type` or `proto` of 0 matches both UDP and TCP."""
    entries = []
    for socket_type, protocol in _PROTOCOLS.items():
        if type in (0, socket_type) and proto in (0, protocol):
            entries.append((_socket.AF_INET, socket_type, protocol, name, address))
            name = ""  # Only the first entry has the canonical name.
    return entries


def gethostbyaddr(name: str) -> tuple[str, list[str], list[str]]:
    ip = NETWORK.resolve(name)
    peer = NETWORK.peer_at(ip)
    if not peer:
        raise mark_exempt(
            _socket.herror(1, "Unknown host"),
            f"no peer has the address {ip}; check the setting `ips`",
        )
    host = "localhost" if ip == LOOPBACK else NETWORK.hosts[peer]
    return host, [], [ip]


def gethostbyname_ex(name: str) -> tuple[str, list[str], list[str]]:
    ip = NETWORK.resolve(name)
    return (name, [], [ip]) if name == ip or not NETWORK.peer_at(ip) else gethostbyaddr(ip)


def getnameinfo(address: Address, flags: int) -> tuple[str, str]:
    host, port = _address(address)
    wants_name = not flags & _socket.NI_NUMERICHOST
    if wants_name and (NETWORK.peer_at(host) or flags & _socket.NI_NAMEREQD):
        host = gethostbyaddr(host)[0]
        if flags & _socket.NI_NOFQDN:
            host = host.partition(".")[0]
    with suppress(OSError):
        if not flags & _socket.NI_NUMERICSERV:
            return host, _socket.getservbyport(port, "udp" if flags & _socket.NI_DGRAM else "tcp")
    return host, str(port)


# --- select ---------------------------------------------------------------------------------------


def _fd(file: Any) -> int:
    if not isinstance(file, int) and not hasattr(file, "fileno"):
        raise TypeError("argument must be an int, or have a fileno() method.")
    fd: int = file if isinstance(file, int) else file.fileno()
    if fd < 0:
        raise ValueError(f"file descriptor cannot be a negative integer ({fd})")
    return fd


def events_of(fd: int) -> int:
    """Return the `poll` event bits that are ready for the virtual or real file descriptor `fd`."""
    if end := NETWORK.open.get(fd):
        return end.events()
    if fd >= FIRST_FD:
        return _INVALID
    # A real descriptor is typically a pipe between the peer's own threads.
    readable, writable, _ = real_select([fd], [fd], [], 0)
    return (READ if readable else 0) | (WRITE if writable else 0)


class Poll:
    def __init__(self) -> None:
        self._wanted: dict[int, int] = {}

    def register(self, file: Any, events: int = READ | WRITE) -> None:
        self._wanted[_fd(file)] = events | ERROR | HANG_UP | _INVALID

    def modify(self, file: Any, events: int) -> None:
        if _fd(file) not in self._wanted:
            raise failure(errno.ENOENT)
        self.register(file, events)

    def unregister(self, file: Any) -> None:
        del self._wanted[_fd(file)]

    def _ready(self) -> list[tuple[int, int]]:
        ready = []
        for fd, mask in self._wanted.items():
            found = events_of(fd)
            if not found:
                continue
            if found & READ:
                found |= real.POLLRDNORM
            if found & WRITE:
                found |= real.POLLWRNORM
            end = NETWORK.open.get(fd)
            if end and end.at_end:
                found |= _READ_HANG_UP
            if found & mask:
                ready.append((fd, found & mask))
        return ready

    def poll(self, ms: float | None = None) -> list[tuple[int, int]]:
        seconds = None if ms is None or ms < 0 else ms / 1e3
        return self._ready() if wait(self._ready, seconds) else []


def select(
    readers: Iterable[Any], writers: Iterable[Any], others: Iterable[Any], timeout: Any = None
) -> tuple[list[Any], ...]:
    """Implement `select.select`. The third result is always empty, as there is no urgent data."""
    to_read = [(file, _fd(file)) for file in readers]
    to_write = [(file, _fd(file)) for file in writers]
    to_ignore = [(file, _fd(file)) for file in others]
    if timeout is not None and timeout < 0:
        raise ValueError("timeout must be non-negative")
    for _, fd in to_read + to_write + to_ignore:
        if fd >= FIRST_FD and fd not in NETWORK.open:
            raise failure(errno.EBADF)

    def ready(also: int = 0) -> tuple[list[Any], list[Any]]:
        readable = [file for file, fd in to_read if events_of(fd) & (READ | ERROR | HANG_UP | also)]
        writable = [file for file, fd in to_write if events_of(fd) & (WRITE | ERROR | also)]
        return readable, writable

    wait(lambda: any(ready()), timeout)
    # Another thread may have closed a socket during the wait, which also counts as ready.
    readable, writable = ready(_INVALID)
    return readable, writable, []
