"""Locate a program's exceptions, and decide whether the program or Ringscope is at fault.

An exception may come from a feature that the virtual system lacks, or from an incomplete setup such
as a missing module. The run then ends with an explanation, and the program is not blamed.
"""

import os
import re
import sys
import traceback
from collections.abc import Iterator
from math import inf
from typing import Any

from .guard import RefusedLibraryError
from .journal import OWN_FILES, UnsupportedError, give_up, note_limit, observe
from .threads import LONG, SCHEDULER

#: The attributes that the virtual version lacks, by the name of the module or class.
_LEFT_OUT = {
    "select": ("epoll", "kqueue"),
    "selectors": ("EpollSelector", "KqueueSelector"),
    "socket": ("sendmsg", "recvmsg", "recvmsg_into", "ioctl", "send_fds", "recv_fds"),
    "Terminal": dir(sys.__stdin__),
}
#: Linux also lacks these, so a program that handles their absence has not hit a limit of Ringscope.
_NOT_ON_LINUX = ("kqueue", "KqueueSelector", "ioctl")
#: The exceptions of futures that nobody has read yet, by the future's hash. Each value has the time
#: to report it, its location, its description, and the missing feature that caused it (or "").
_UNREAD: dict[int, tuple[float, str, str, str]] = {}


def location_of(error: BaseException) -> str:
    """Return the innermost `file:line` of the user's code in the traceback, or "" if none."""
    if isinstance(error, SyntaxError) and error.filename in OWN_FILES:
        return f"{error.filename}:{error.lineno}"
    where = ""
    for frame, line in traceback.walk_tb(error.__traceback__):
        file = frame.f_code.co_filename
        if file in OWN_FILES:
            where = f"{file}:{line}"
    return where


def describe(error: BaseException) -> str:
    """Return an exception's type and message on one line, without memory addresses."""
    text = " ".join(str(error.msg if isinstance(error, SyntaxError) else error).split())
    return f"{type(error).__name__}: {re.sub(' at 0x[0-9a-f]+', '', text)}"[:300].removesuffix(": ")


def mark_exempt(error: OSError, sentence: str) -> OSError:
    """Mark `error` as not the program's fault, and return it.

    If the program does not handle the exception, the run ends with the message `sentence`.
    """
    vars(error)["_excuse_"] = sentence
    return error


def give_up_if_unsupported(error: BaseException) -> None:
    """End the run without blaming the program, if `error` is not the program's fault.

    Examples are a feature that Ringscope lacks, and a module that is not installed.
    """
    if sentence := _describe_missing(error):
        give_up(sentence, location_of(error))


def on_caught(is_probe: bool = False, error: BaseException | None = None) -> None:
    """Called when the program catches an exception. Warn if a limit of Ringscope caused it.

    Args:
        is_probe: Whether the `except` clause names `AttributeError`. The program is then testing
            for an optional feature, so a missing attribute is not reported.
        error: The exception. The default is the one being handled.
    """
    error = error or sys.exception()
    if type(error) is BlockingIOError:  # A polling loop catches thousands of these.
        return
    if isinstance(error, AttributeError) and (is_probe or error.name in _NOT_ON_LINUX):
        return
    if error and (sentence := _limit(error)):
        note_limit(sentence, location_of(error))


def _causes(error: BaseException | None) -> Iterator[BaseException]:
    """Yield `error` and its chain of `__context__`, because libraries often wrap exceptions."""
    while error:
        yield error
        error = error.__context__


def _limit(error: BaseException) -> str:
    """Describe the limit of Ringscope that caused `error`, or return "" if there is none."""
    if isinstance(error, AttributeError):
        kinds = [error.obj] if isinstance(error.obj, type(sys)) else type(error.obj).__mro__
        if any(error.name in _LEFT_OUT.get(getattr(kind, "__name__", ""), ()) for kind in kinds):
            return f"a peer cannot use {error.name}, which is a limit of Ringscope"
    for cause in _causes(error):
        if isinstance(cause, UnsupportedError):
            limit: str = cause.args[-1]
            return limit
    return ""


def _describe_missing(error: BaseException) -> str:
    """Describe the limit or setup problem that caused `error`, or return "" if there is none."""
    return _limit(error) or _describe_lack(error)


def _describe_lack(error: BaseException) -> str:
    """Describe the module, file or setting whose absence caused `error`, or return "" if none."""
    functions = [frame.f_code.co_qualname for frame, _ in traceback.walk_tb(error.__traceback__)]
    match error:
        case BaseExceptionGroup(exceptions=errors):
            for inner in errors:
                if sentence := _describe_missing(inner):
                    return sentence
        case RefusedLibraryError():
            return str(error.args[-1])
        case ModuleNotFoundError(name=name):
            fix = (
                "install it, add its folder to the setting `libraries`, or replace it with a stub "
                "in prepare()"
            )
            return f"the program needs the module {name}; {fix}"
        case ImportError(name=str(module)):
            for name in _LEFT_OUT.get(module, ()):
                if repr(name) in str(error):
                    return f"a peer cannot use {name}, which is a limit of Ringscope"
        case KeyError() if functions[-1:] == ["_Environ.__getitem__"]:
            return (
                f"the program needs the environment variable {error.args[0]}; add it to the "
                "setting `environment`"
            )
        case FileNotFoundError(filename=str(name)) if os.path.basename(name).startswith("."):
            return (
                f"the program needs {name}, but hidden files are not copied; create the file in "
                "prepare()"
            )
        case OSError():
            for cause in _causes(error):
                if exemption := vars(cause).get("_excuse_"):
                    return str(exemption)
    return ""


def watch_futures(cls: Any) -> None:
    """Patch the `Future` class `cls`, so that exceptions which nobody retrieves can be reported.

    Python itself may stay silent about the exception of a future until its result is requested.
    """
    store = cls.set_exception

    def set_exception(self: Any, error: Any) -> None:
        if isinstance(error, Exception) and (where := location_of(error)):
            _UNREAD[hash(self)] = (
                SCHEDULER.now + LONG,
                where,
                describe(error),
                _describe_missing(error),
            )
            if isinstance(error, OSError):
                on_caught(error=error)
        store(self, error)

    def noting(read: Any) -> Any:
        def method(self: Any, *arguments: Any, **options: Any) -> Any:
            try:
                return read(self, *arguments, **options)
            finally:
                note_read(self)
                del self  # Otherwise the exception's traceback would keep the future alive.

        return method

    cls.set_exception = set_exception
    for name in {"result", "exception", "_get_snapshot"} & set(vars(cls)):
        setattr(cls, name, noting(vars(cls)[name]))


def note_read(future: object) -> None:
    """Record that the exception of `future`, if it has one, has been retrieved."""
    if _UNREAD:
        _UNREAD.pop(hash(future), None)


def check_unread() -> float:
    """Report the exceptions of futures that nobody has retrieved for `LONG` seconds.

    Returns the simulated time of the next check, or infinity if none is needed.
    """
    for number, (due, where, text, lack) in list(_UNREAD.items()):
        if SCHEDULER.until <= due:
            return due
        if lack:
            note_limit(lack, where)
        sentence = (
            f"A task ended with {text}, and the program did not read the task's result within "
            f"{LONG} s."
        )
        observe("dead-thread", sentence, where)
        del _UNREAD[number]
    return inf
