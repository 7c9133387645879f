"""The protocol between the server and its worker processes.

The server sends `LIMITS` once, and then one `TASK` at a time. The worker replies with any number of
`RESULT` messages, followed by `END` on success or `PROBLEM` on failure. Payloads are MessagePack,
except that a result of type `bytes` is sent unchanged.
"""

import socket
from collections.abc import Callable, Iterator
from functools import cache
from pkgutil import resolve_name
from typing import Any, get_args

import msgspec

from ringscope.server.arguments import arguments_of, return_type_of
from ringscope.server.jobs.task import Task

#: Its payload is the processor time in seconds and the memory in bytes, where 0 is unlimited.
LIMITS = b"#"
TASK = b"?"
RESULT = b"+"
END = b"."
PROBLEM = b"!"
#: The size of a message header: one byte for the type, and the rest for the payload length.
_HEADER_BYTES = 9
#: Seconds between two calls of `waiting` while no message arrives.
_POLL_SECONDS = 0.5

encode = msgspec.msgpack.Encoder().encode


class Channel:
    """Sends and receives messages, each with a type and a payload, over a stream socket.

    After the other end has closed the socket, `receive` raises `EOFError` and `send` `OSError`.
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
        """Block until the next message arrives, and return its type and payload.

        While no data arrives, `waiting` is called twice a second. It may raise to abort the wait.
        """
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


def encode_task(task: Task[Any]) -> bytes:
    """Encode a task as the qualified name of its function and its arguments."""
    function = task.function
    return encode((f"{function.__module__}:{function.__qualname__}", task.arguments))


def decode_task(content: bytes | bytearray) -> Task[Any]:
    """Decode a task that was encoded by `encode_task`. Its `kind` is not sent, and is empty."""
    name, arguments = msgspec.msgpack.decode(content, type=tuple[str, msgspec.Raw])
    function = resolve_name(name).__wrapped__
    return Task(function, msgspec.msgpack.decode(arguments, type=arguments_of(function)), "")


def encode_result(result: object) -> bytes:
    """Encode one result of a task as MessagePack. Bytes are returned unchanged."""
    return result if isinstance(result, bytes) else encode(result)


def decode_result[T](task: Task[T], content: bytearray) -> T:
    """Decode one result of `task`, using the return annotation of the task's function."""
    result: T = _decoder(task.function)(content)
    return result


@cache
def _decoder(function: Callable[..., Iterator[Any]]) -> Callable[[bytearray], Any]:
    (result,) = get_args(return_type_of(function))
    return bytes if result is bytes else msgspec.msgpack.Decoder(result).decode
