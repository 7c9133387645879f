"""The virtual system of rules 9 and earlier, written as overrides of today's functions.

Its results often differ from Linux. Do not change them, because a stored run must give the same
events. Most overrides leave out a check, a limit or a note that later rules have.

A peer is forked after the user's libraries were imported, and these keep references to today's
functions. So `choose_system` does not rebind names. It replaces the code inside each function.
"""

import _signal  # type: ignore[import-not-found]
import _socket
import errno
import sys
import threading
from collections.abc import Callable, Iterable
from operator import index
from types import FunctionType
from typing import Any

from . import errors, guard, journal, network, options, peer, signals, sockets, system, threads
from .journal import UnsupportedError, failure, unsupported
from .network import ANY, ERROR, HANG_UP, LOOPBACK, NETWORK, READ, TCP, UDP, WRITE, Address, End
from .sockets import Poll, Socket
from .tcp import Stream
from .threads import SCHEDULER, wait

Function = Callable[..., Any]

_BUFFER_BYTES = 212_992
#: The functions that do nothing under the old rules but return a constant.
_CONSTANT_RESULTS: dict[Function, object] = {
    # Checks and notes that the old rules lack.
    journal.note_limit: None,
    journal.tolerate: None,
    guard._check_opening_virtual: None,
    options.check_flags: None,
    threads._check_timeout: None,
    sockets._check_sending: None,
    Socket._check_after_wait: None,
    network.Network.misses: False,
    # TCP has no limits, and forgets a connection that has ended.
    Stream.free_capacity: sys.maxsize,
    Stream._can_receive: True,
    Stream.is_backlog_full: False,
    Stream.has_finished: False,
    Stream.was_open: False,
    sockets._obeys_wait_all: True,
    # A datagram causes no error at a closed port, and reaches at most one socket.
    sockets._choose_header: (),
    # The process.
    signals._set_handler: _signal.SIG_DFL,
    system._set_async_exception: 0,
    system._can_await_import: False,
    system._input_timeout: None,
    peer._forget_host_name: None,
}
#: The other functions that differ, each with its override.
_OVERRIDES: dict[Function, Function] = {}
#: A copy of each replaced function, for the overrides that call it.
_TODAY: dict[Function, Function] = {}


def choose_system(setup: dict[str, Any]) -> None:
    """Switch this process to the old rules for good, unless a peer's `setup` asks for today's."""
    if "is_faithful" in setup:
        return
    for function, result in _CONSTANT_RESULTS.items():
        _replace_code(function, lambda *_, result=result, **__: result)
    for function, override in _OVERRIDES.items():
        _replace_code(function, override)
    del Stream.bind  # A closed connection does not hold its port, so `End.bind` is enough.


def _replace_code(function: Any, override: Function) -> None:
    def forward(*arguments: Any, _override_: Function, **keywords: Any) -> Any:
        return _override_(*arguments, **keywords)

    _TODAY[function] = FunctionType(
        function.__code__, function.__globals__, function.__name__, function.__defaults__
    )
    override.__qualname__ = function.__qualname__  # The error for a wrong call shows this name.
    function.__code__ = forward.__code__
    function.__defaults__ = None
    function.__kwdefaults__ = {"_override_": override}


def _overrides(*functions: Function) -> Callable[[Function], Function]:
    def register(override: Function) -> Function:
        _OVERRIDES.update(dict.fromkeys(functions, override))
        return override

    return register


# --- sockets --------------------------------------------------------------------------------------


@_overrides(sockets._new_end)
def _new_end(family: int, type: int, proto: int) -> Any:
    if family != _socket.AF_INET:
        raise UnsupportedError(errno.EAFNOSUPPORT, sockets.ONLY_IPV4)
    return _TODAY[sockets._new_end](family, type & 0xF, 0)


@_overrides(sockets.socketpair)
def _socketpair(family: int = 0, type: int = 0, proto: int = 0) -> tuple[Socket, ...]:
    """Return the ends of a TCP connection, whatever the arguments ask for."""
    listener = Socket()
    client = Socket()
    listener.listen()
    client.connect((LOOPBACK, listener.getsockname()[1]))
    return client, Socket(fileno=listener._accept()[0])


@_overrides(Socket.listen)
def _listen(self: Socket, backlog: int = 128) -> None:
    if self._open.type == UDP:
        raise failure(errno.EOPNOTSUPP)
    self._open.listen(backlog)


@_overrides(Socket._accept)
def _accept(self: Socket) -> Any:
    if self._open.type == UDP:
        raise failure(errno.EINVAL)
    return _TODAY[Socket._accept](self)


@_overrides(Socket._connect_stream)
def _connect_stream(self: Socket, end: Stream, ip: str, port: int) -> None:
    end.is_pending = False  # A second `connect` does not report the result of the first.
    _TODAY[Socket._connect_stream](self, end, ip, port)


@_overrides(Socket.sendto)
def _sendto(self: Socket, data: Any, *rest: Any) -> Any:
    if self._open.type == TCP:
        return Socket.send(self, data)
    return _TODAY[Socket.sendto](self, data, *rest)


@_overrides(sockets._check_buffer_size)
def _check_buffer_size(size: int) -> None:
    index(size)  # It must be an integer, but may be negative.


@_overrides(Socket.recv)
def _recv(self: Socket, size: int, flags: int = 0) -> bytes:
    return Socket.recvfrom(self, index(size), flags)[0]


@_overrides(Socket.recvfrom_into)
def _recvfrom_into(self: Socket, buffer: Any, nbytes: int = 0, flags: int = 0) -> Any:
    view = memoryview(buffer).cast("B")
    if view.readonly or not nbytes > len(view):
        return _TODAY[Socket.recvfrom_into](self, buffer, nbytes, flags)
    data, sender = Socket.recvfrom(self, nbytes, flags) if view else (b"", None)
    view[: len(data)] = data
    return len(data), sender


@_overrides(sockets._on_cut_datagram)
def _on_cut_datagram(length: int, size: int, flags: int) -> None:
    _TODAY[sockets._on_cut_datagram](length, size, flags & ~_socket.MSG_TRUNC)


@_overrides(Socket.shutdown)
def _shutdown(self: Socket, how: int) -> None:
    if self._open and index(how) not in (_socket.SHUT_RD, _socket.SHUT_WR):
        how = _socket.SHUT_RDWR
    _TODAY[Socket.shutdown](self, how)


@_overrides(Socket.setsockopt)
def _setsockopt(self: Socket, level: int, number: int, value: Any, *_: int) -> None:
    """Store a socket option unchecked. Port reuse and broadcast work, and multicast is rejected."""
    end = self._open
    if (level, number) == (_socket.IPPROTO_IP, _socket.IP_ADD_MEMBERSHIP):
        unsupported("use multicast")
    end.options[f"{level}/{number}"] = value
    for name in ("SO_REUSEADDR", "SO_REUSEPORT", "SO_BROADCAST"):
        if (level, number) == (_socket.SOL_SOCKET, getattr(_socket, name)):
            end.options[name] = value


@_overrides(Socket.getsockopt)
def _getsockopt(self: Socket, level: int, number: int, size: int = 0) -> Any:
    """Return most options as they were set, or as 0 if they were never set."""
    end = self._open
    default = 0
    if level == _socket.SOL_SOCKET:
        if number == _socket.SO_ERROR:
            return end.take_error()
        if number == _socket.SO_TYPE:
            return end.type
        if number in (_socket.SO_RCVBUF, _socket.SO_SNDBUF):
            default = _BUFFER_BYTES
    return end.options.get(f"{level}/{number}", default)


@_overrides(End.option)
def _option(self: End, name: str) -> Any:
    return options.DEFAULTS[name]


# --- select ---------------------------------------------------------------------------------------


@_overrides(Poll.register)
def _register(self: Poll, file: Any, events: int = READ | WRITE) -> None:
    _TODAY[Poll.register](self, file, events & ~sockets._READ_HANG_UP)


@_overrides(Poll.modify)
def _modify(self: Poll, file: Any, events: int) -> None:
    self.register(file, events)


@_overrides(sockets.select)
def _select(
    readers: Iterable[Any], writers: Iterable[Any], others: Iterable[Any], timeout: Any = None
) -> tuple[list[Any], ...]:
    """Implement `select.select`, for which a closed socket is never ready."""
    to_read = [(file, sockets._fd(file)) for file in readers]
    to_write = [(file, sockets._fd(file)) for file in writers]

    def ready() -> tuple[list[Any], list[Any]]:
        events_of = sockets.events_of
        readable = [file for file, fd in to_read if events_of(fd) & (READ | ERROR | HANG_UP)]
        writable = [file for file, fd in to_write if events_of(fd) & (WRITE | ERROR)]
        return readable, writable

    wait(lambda: any(ready()), timeout)
    return *ready(), []


# --- names ----------------------------------------------------------------------------------------


@_overrides(network.Network.resolve)
def _resolve(self: network.Network, name: Any) -> Any:
    """Return the IP address of the host `name`. Any digits and dots count as an address."""
    name = name.decode() if isinstance(name, bytes | bytearray) else name
    if not name:
        return ANY
    if isinstance(name, str) and name not in self._peers and name.replace(".", "").isdecimal():
        return name
    return _TODAY[network.Network.resolve](self, name)


@_overrides(network._unknown_host_error)
def _unknown_host_error(name: str) -> OSError:
    error: OSError = _TODAY[network._unknown_host_error](name)
    if ":" in name:  # An IPv6 address counts as the program's fault.
        vars(error).pop("_excuse_", None)
    return error


@_overrides(sockets.getaddrinfo)
def _getaddrinfo(
    host: Any, port: Any, family: int = 0, type: int = 0, proto: int = 0, flags: int = 0
) -> list[Any]:
    """Implement `socket.getaddrinfo` for IPv4, ignoring all flags except `AI_PASSIVE`."""
    if family == _socket.AF_INET6:
        raise _socket.gaierror(_socket.EAI_FAMILY, "a peer has no IPv6")
    ip = NETWORK.resolve(host or (ANY if flags & _socket.AI_PASSIVE else LOOPBACK))
    kinds = (TCP, _socket.IPPROTO_TCP), (UDP, _socket.IPPROTO_UDP)
    address = ip, int(port or 0)
    return [(_socket.AF_INET, *kind, "", address) for kind in kinds if type in (0, kind[0])]


@_overrides(sockets.gethostbyaddr, sockets.gethostbyname_ex)
def _find_host(name: str) -> tuple[str, list[str], list[str]]:
    """Look up a host name or IP address. An unknown IP is its own name."""
    ip = NETWORK.resolve(name)
    host = "localhost" if ip == LOOPBACK else NETWORK.hosts.get(NETWORK.peer_at(ip), name)
    return host, [], [ip]


@_overrides(sockets.getnameinfo)
def _getnameinfo(address: Address, flags: int) -> tuple[str, str]:
    return _find_host(address[0])[0], str(address[1])


# --- the process ----------------------------------------------------------------------------------


@_overrides(threads.Scheduler.busy_clock)
def _busy_clock(self: threads.Scheduler) -> float:
    return self.clock()


@_overrides(system._read_clock)
def _read_clock(which: int) -> float:
    return system.monotonic() if which else system.wall()


@_overrides(system._list_threads)
def _list_threads() -> list[Any]:
    return [task.thread for task in SCHEDULER.tasks]


@_overrides(system._call_without_sockets)
def _call_unchecked(name: str, real: Any, /, *given: Any, **keywords: Any) -> Any:
    return real(*given, **keywords)


@_overrides(guard.Guard._check)
def _check_audit_event(self: guard.Guard, event: str, arguments: tuple[Any, ...]) -> None:
    if event != "ctypes.dlsym":
        _TODAY[guard.Guard._check](self, event, arguments)


@_overrides(peer._spawn)
def _spawn(function: Callable[[], object], title: str, daemon: bool = True) -> None:
    """Start a helper thread, which uses up one of Python's default names, such as "Thread-1"."""
    thread: Any = threading.Thread(target=function, daemon=daemon)
    thread.start()
    thread._task_.title = title


@_overrides(peer.Peer._await_start)
def _await_start(self: peer.Peer) -> None:
    wait(lambda: hasattr(self, "_adapter"))


@_overrides(errors._describe_missing)
def _describe_missing(error: BaseException) -> str:
    """Describe why `error` is not the program's fault. Wrapped errors are not examined."""
    match error:
        case UnsupportedError():
            return str(error.args[-1])
        case AttributeError(name=name):
            return "" if name in ("send_fds", "recv_fds") else errors._limit(error)
        case ModuleNotFoundError() | guard.RefusedLibraryError() | KeyError() | OSError():
            return errors._describe_lack(error)
    return ""
