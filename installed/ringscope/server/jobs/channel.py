"""The protocol between the server and its worker processes.

The server sends `LIMITS` once, then one `TASK` at a time. The worker replies with any number of
`RESULT`, then `END`, or `PROBLEM` if there are no more results. Contents are MessagePack, but for
results that are bytes.
"""

import socket
from collections.abc import Callable, Iterator
from functools import cache
from pkgutil import resolve_name
from typing import Any, TypeVar, get_args

import msgspec

from ringscope.server.arguments import arguments_of, return_type_of
from ringscope.server.jobs.task import Task

T = TypeVar("T")

LIMITS, TASK, RESULT, END, PROBLEM = b"#", b"?", b"+", b".", b"!"
#: Bytes before the content of a message: its type and its length.
_HEADER_BYTES = 9
#: Seconds between two calls of `waiting` while no message arrives.
_POLL_SECONDS = 0.5

encode = msgspec.msgpack.Encoder().encode


class Channel:
    """Typed messages over the stream socket `connection`.

    When the other end has closed it, `receive` raises EOFError and `send` OSError.
    """

    def __init__(self, connection: socket.socket) -> None:
        self._socket = connection

    def send(self, kind: bytes, content: bytes = b"") -> None:
        """Send one message."""
        self._socket.settimeout(None)
        self._socket.sendall(kind + len(content).to_bytes(_HEADER_BYTES - 1, "big"))
        if content:
            self._socket.sendall(content)

    def receive(self, waiting: Callable[[], object] | None = None) -> tuple[bytes, bytearray]:
        """Return type and content of the next message; calls `waiting` twice a second till then."""
        self._socket.settimeout(None if waiting is None else _POLL_SECONDS)
        header = self._receive_exactly(_HEADER_BYTES, waiting)
        length = int.from_bytes(header[1:], "big")
        return bytes(header[:1]), self._receive_exactly(length, waiting)

    def close(self) -> None:
        """Close the socket."""
        self._socket.close()

    def _receive_exactly(self, length: int, waiting: Callable[[], object] | None) -> bytearray:
        content = bytearray(length)
        missing = memoryview(content)
        while missing:
            try:
                received = self._socket.recv_into(missing)
            except TimeoutError:
                if waiting is not None:
                    waiting()
                continue
            if not received:
                raise EOFError
            missing = missing[received:]
        return content


def encode_limits(seconds: int, memory: int) -> bytes:
    """Return the limits of a process: processor time and bytes of memory; 0: unlimited."""
    return encode((seconds, memory))


def decode_limits(content: bytes | bytearray) -> tuple[int, int]:
    """Return processor time in seconds and bytes of memory; 0: unlimited."""
    return msgspec.msgpack.decode(content, type=tuple[int, int])


def encode_task(task: Task[Any]) -> bytes:
    """Return a task as bytes: the name of its function, and its arguments."""
    function = task.function
    return encode((f"{function.__module__}:{function.__qualname__}", task.arguments))


def decode_task(content: bytes | bytearray) -> Task[Any]:
    """Return the task that `encode_task` encoded, without its kind."""
    name, arguments = msgspec.msgpack.decode(content, type=tuple[str, msgspec.Raw])
    function = resolve_name(name).__wrapped__
    return Task(function, msgspec.msgpack.decode(arguments, type=arguments_of(function)), "")


def encode_result(result: object) -> bytes:
    """Return a result of a task as bytes."""
    return result if isinstance(result, bytes) else encode(result)


def decode_result(task: Task[T], content: bytearray) -> T:
    """Return a result of `task`."""
    result: T = _decoder(task.function)(content)
    return result


@cache
def _decoder(function: Callable[..., Iterator[Any]]) -> Callable[[bytearray], Any]:
    (result,) = get_args(return_type_of(function))
    return bytes if result is bytes else msgspec.msgpack.Decoder(result).decode
