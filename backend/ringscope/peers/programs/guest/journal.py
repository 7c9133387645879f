"""Collect what a peer's program does, and send it to Ringscope through a pipe.

Each thing that happens is a *record*, a tuple such as `("printed", "hello")`. After each tick, the
peer sends its records, grouped by their cause: a packet, a client request or the passing of time.
A message in the pipe is a four-byte length, followed by a value in `marshal` format.

This module also has the functions that report features which Ringscope cannot simulate.
"""

import marshal
import os
import shutil
import sys
from collections.abc import Iterator
from types import FrameType
from typing import Any, NoReturn

#: The newest `marshal` version in which equal values always give equal bytes.
FORMAT = 2
#: The first virtual file descriptor. Smaller numbers are left to real files.
FIRST_FD = 1000
#: The suffix for the name of a member list that is a local variable.
LOCAL = " (local)"
#: The kind of the notes that `note_limit` reports.
LIMIT = "limit"
#: The records of the current step.
RECORDS: list[tuple[Any, ...]] = []
#: The names under which the user's files were compiled.
OWN_FILES: set[str] = set()
#: Modules that only forward calls to the system. Their calls are attributed to their caller.
_WRAPPERS = (
    "subprocess", "os", "socket", "ssl", "multiprocessing", "asyncio", "concurrent", "logging",
    "pathlib", "shutil", __package__,
)  # fmt: skip
_DEFAULT_FIX = "replace that call in the method prepare() of your Program class"

real_exit = os._exit
_read = os.read
_write = os.write
_noted: set[tuple[str, str]] = set()


class UnsupportedError(OSError):
    """Raised when a program uses a feature that Ringscope's virtual system lacks."""


class Pipe:
    """The peer's end of the pipe to Ringscope.

    When Ringscope closes its end, the peer deletes its folder and exits without running more user
    code.
    """

    fd = -1
    home = ""

    def receive(self) -> Any:
        """Wait for the next request from Ringscope, and return it."""
        return marshal.loads(self._read(int.from_bytes(self._read(4), "big")))

    def send(self, reply: Any) -> None:
        """Send the reply to the last request."""
        data = marshal.dumps(reply, FORMAT)
        rest = memoryview(len(data).to_bytes(4, "big") + data)
        try:
            while rest:
                rest = rest[_write(self.fd, rest) :]
        except OSError:
            self._end()

    def _read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            try:
                data += _read(self.fd, size - len(data)) or self._end()
            except OSError:
                self._end()
        return data

    def _end(self) -> NoReturn:
        shutil.rmtree(self.home, ignore_errors=True)
        real_exit(0)


PIPE = Pipe()


def frames(frame: FrameType | None) -> Iterator[FrameType]:
    """Yield a frame and its callers."""
    while frame:
        yield frame
        frame = frame.f_back


def user_location(frame: FrameType | None = None) -> str:
    """Return `file:line` of the innermost call in the user's code, or "" if there is none."""
    frame = frame or sys._getframe(1)
    # Check the globals first. Reading `f_code` is slow, because it calls the audit hook.
    while frame:
        if "_is_own_" in frame.f_globals and (file := frame.f_code.co_filename) in OWN_FILES:
            return f"{file}:{frame.f_lineno}"
        frame = frame.f_back
    return ""


def observe(kind: str, sentence: str, where: str | None = None) -> None:
    """Show `sentence` to the user as a note. `kind` is its category, such as "polling".

    A peer reports only one note for each `kind` and location. `where` is the location as
    `file:line`, and defaults to the current line of the user's code.
    """
    where = user_location() if where is None else where
    if (kind, where) not in _noted:
        _noted.add((kind, where))
        RECORDS.append(("observed", kind, where, sentence))


def give_up(sentence: str, where: str) -> NoReturn:
    """End the run with the message `sentence`, for a reason that is not the program's fault."""
    reply = f"{where}: {sentence}" if where else sentence
    while True:
        PIPE.send(reply)
        PIPE.receive()


def failure(number: int) -> OSError:
    """Return the `OSError` for the `errno` value `number`, with the system's usual message."""
    return OSError(number, os.strerror(number))


def describe_limit(action: str, fix: str = _DEFAULT_FIX) -> str:
    """Return the message that a peer cannot do `action`, followed by the suggested `fix`."""
    return (
        f"a peer cannot {action}, which is a limit of Ringscope and not a bug in the program; {fix}"
    )


def note_limit(sentence: str, where: str | None = None) -> None:
    """Tell the user that the program needs a feature that Ringscope lacks, but let it continue.

    `sentence` is the message, and `where` is its `file:line`.
    """
    observe(LIMIT, f"{sentence[0].upper()}{sentence[1:]}.", where)


def is_called_by_user() -> bool:
    """Return whether the current call comes from the user's own code, and not from a library.

    Standard modules that only forward calls, such as `socket` and `os`, do not count as libraries.
    """
    for frame in frames(sys._getframe(1)):
        if frame.f_code.co_filename in OWN_FILES:
            return True
        if str(frame.f_globals.get("__name__")).partition(".")[0] not in _WRAPPERS:
            break
    return False


def refuse(action: str, fix: str = _DEFAULT_FIX) -> NoReturn:
    """End the run because Ringscope does not support `action`. `fix` is advice for the user.

    Unlike `unsupported`, this also ends the run if a library attempted the action. Use it where
    continuing would give a wrong result. While libraries are preloaded, there is no run yet, so
    `UnsupportedError` is raised instead.
    """
    # The template process is preloading a library. Each peer will import it again later.
    if PIPE.fd < 0:
        raise UnsupportedError(describe_limit(action, fix))
    give_up(describe_limit(action, fix), user_location())


def unsupported(action: str, fix: str = _DEFAULT_FIX) -> NoReturn:
    """Reject an `action` that Ringscope does not support. `fix` is advice for the user.

    If the user's own code attempted it, the run ends. A library gets an `UnsupportedError` instead,
    because it may have a fallback.
    """
    if is_called_by_user():
        refuse(action, fix)
    raise UnsupportedError(describe_limit(action, fix))


def unsupported_with_note(action: str, fix: str = _DEFAULT_FIX) -> NoReturn:
    """Reject `action` like `unsupported`, and also show the user a note about it.

    The note is useful if a library catches the resulting `UnsupportedError`.
    """
    note_limit(describe_limit(action, fix))
    unsupported(action, fix)


def tolerate(action: str) -> None:
    """Allow `action`, which Ringscope cannot simulate, for the user's code but not for libraries.

    The user gets a warning, and a library gets `UnsupportedError`.
    """
    if not is_called_by_user():
        raise UnsupportedError(describe_limit(action))
    note_limit(describe_limit(action))
