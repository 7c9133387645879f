"""Replace the module `_signal`. Handlers can be set, but a program cannot send signals."""

import _signal  # type: ignore[import-not-found]
import errno
import sys
from typing import Any

from greenlet import getcurrent

from .journal import failure, unsupported_with_note
from .threads import wait

_HANDLERS = {_signal.SIGINT: _signal.default_int_handler, _signal.SIGPIPE: _signal.SIG_IGN}


def get_handler(number: int) -> Any:
    """Return the handler that is set for the signal `number`, like `signal.getsignal`."""
    if not 0 < number < _signal.NSIG:
        raise ValueError("signal number out of range")
    return _HANDLERS.get(number, _signal.SIG_DFL)


def _set_handler(number: int, handler: Any) -> Any:
    if getattr(getcurrent(), "title", "main") != "main":
        raise ValueError("signal only works in main thread of the main interpreter")
    if not callable(handler) and handler not in (_signal.SIG_IGN, _signal.SIG_DFL):
        raise TypeError(
            "signal handler must be signal.SIG_IGN, signal.SIG_DFL, or a callable object"
        )
    if number in (_signal.SIGKILL, _signal.SIGSTOP):
        raise failure(errno.EINVAL)
    before = get_handler(number)
    _HANDLERS[number] = handler
    return before


def send(*_: object) -> None:
    """Reject the call as unsupported. This replaces functions such as `signal.raise_signal`."""
    unsupported_with_note("receive signals")


def install() -> None:
    """Replace the functions of `_signal` with the virtual ones."""
    vars(_signal).update(
        dict.fromkeys(("raise_signal", "pthread_kill", "pidfd_send_signal"), send),
        signal=_set_handler,
        getsignal=get_handler,
        set_wakeup_fd=lambda *_, **__: -1,
        alarm=lambda seconds: send() if seconds else 0,
        setitimer=lambda _, seconds, interval=0: send() if seconds else (0.0, 0.0),
        getitimer=lambda _: (0.0, 0.0),
        pause=wait,
        sigwait=lambda _: wait(),
        sigwaitinfo=lambda _: wait(),
        sigtimedwait=lambda _, seconds: wait(None, seconds) or None,
    )
    sys.modules.pop("signal", None)
