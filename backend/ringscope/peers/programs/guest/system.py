"""Replace the real clocks, threads, sockets, randomness and terminal with virtual ones."""

import _socket
import _thread
import builtins
import errno
import gc
import io
import os
import random
import select
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from importlib.machinery import SourceFileLoader
from typing import Any, NoReturn

from greenlet import getcurrent

from . import signals, sockets
from .errors import (
    describe,
    give_up_if_unsupported,
    location_of,
    note_read,
    on_caught,
    watch_futures,
)
from .journal import (
    FIRST_FD,
    RECORDS,
    UnsupportedError,
    describe_limit,
    failure,
    note_limit,
    observe,
    refuse,
    tolerate,
    unsupported,
    unsupported_with_note,
)
from .loops import COMPILER, numbered
from .network import NETWORK, READ, End
from .threads import SCHEDULER, Lock, note_progress, wait

#: The values of the wall clock and the monotonic clock at the start of a run, in seconds.
EPOCH = 1_760_000_000
_UPTIME = 86_400
#: The ids of the clocks. Python has no constants for some, such as Linux's coarse and alarm clocks.
_WALL_CLOCKS = (time.CLOCK_REALTIME, 5, 8, 11)
_STEADY_NAMES = ("CLOCK_MONOTONIC", "CLOCK_MONOTONIC_RAW", "CLOCK_BOOTTIME")
_STEADY_CLOCKS = (*(getattr(time, name, None) for name in _STEADY_NAMES), 6, 9)
#: The name of the threads that Ringscope starts in a peer.
HELPER = "Ringscope"
#: The seeded generator that replaces the system's source of randomness.
CHANCE = random.Random(0)
#: The maximum number of printed characters to keep in one record.
_MAX_PRINTED = 10_000
#: The functions of `os` that would pass the descriptor of a virtual socket to the real system.
_FD_FUNCTIONS = (
    "read", "readv", "write", "writev", "sendfile", "close", "dup", "dup2", "fstat", "get_blocking",
    "set_blocking", "get_inheritable",
)  # fmt: skip


def install() -> None:
    """Patch the standard library of this process to use the virtual system."""
    # Unload these modules, because they hold references to the real functions.
    for name in ("socket", "selectors", "queue", "logging"):
        sys.modules.pop(name, None)
    # Block the C accelerators too, because they would use the real system.
    vars(sys)["modules"].update(_asyncio=None, _queue=None, _uuid=None)
    _guard_times_of_files()
    _install_time()
    _install_threads()
    _install_network()
    _install_process()
    _install_loader()
    signals.install()


def _set(owner: Any, /, **values: Any) -> None:
    for name, value in values.items():
        setattr(owner, name, value)


def _deny(action: str) -> NoReturn:
    """Warn the user that `action` is unsupported, and raise `EPERM` as if it needed root rights."""
    note_limit(describe_limit(action))
    raise failure(errno.EPERM)


def _guard_times_of_files() -> None:
    """Patch `os.stat_result` to warn when the program reads the timestamp of a file it wrote.

    Such a timestamp is in real time, not in simulated time.
    """
    began = time.time() - 1

    def guarded(real: Any, unit: float, status: os.stat_result) -> Any:
        if (value := real.__get__(status)) / unit >= began:
            frame: Any = sys._getframe(1)
            if frame.f_globals.get("__name__") == "genericpath":  # It implements `getmtime`.
                frame = frame.f_back
            if "_is_own_" in frame.f_globals:
                note_limit(
                    describe_limit("get simulated timestamps for a file that it has written")
                )
        return value

    for name in ("st_atime", "st_mtime", "st_ctime"):
        for attribute, unit in ((name, 1), (f"{name}_ns", 1e9)):
            setattr(
                os.stat_result,
                attribute,
                property(partial(guarded, vars(os.stat_result)[attribute], unit)),
            )


def wall() -> float:
    """Return the time of the peer's wall clock, as `time.time` does."""
    return EPOCH + SCHEDULER.skew + SCHEDULER.clock()


def monotonic() -> float:
    """Return the time of the peer's monotonic clock, as `time.monotonic` does."""
    return _UPTIME + SCHEDULER.clock()


def _read_clock(which: int) -> float:
    if which in (time.CLOCK_PROCESS_CPUTIME_ID, time.CLOCK_THREAD_CPUTIME_ID):
        return SCHEDULER.busy_clock()
    if which not in (*_WALL_CLOCKS, *_STEADY_CLOCKS):
        refuse(f"read the clock {which}")
    return monotonic() if which in _STEADY_CLOCKS else wall()


def _install_time() -> None:
    def sleep(seconds: float) -> None:
        if not seconds >= 0:
            raise ValueError("sleep length must be non-negative")
        wait(None, seconds)

    def at_now(real: Callable[[float], object], at: float | None = None) -> object:
        return real(wall() if at is None else at)

    busy = SCHEDULER.busy_clock
    clocks = {"time": wall, "monotonic": monotonic, "perf_counter": monotonic}
    clocks |= dict.fromkeys(("process_time", "thread_time"), busy)
    # Use static methods, because a built-in that is stored in a class does not bind `self` either.
    for name, clock in clocks.items():
        in_ns = staticmethod(lambda clock=clock: int(clock() * 1e9))
        _set(time, **{name: staticmethod(clock), f"{name}_ns": in_ns})
    for name in ("localtime", "gmtime", "ctime"):
        setattr(time, name, staticmethod(partial(at_now, getattr(time, name))))
    strftime = time.strftime
    asctime = time.asctime
    _set(
        time,
        sleep=staticmethod(sleep),
        clock_gettime=_read_clock,
        clock_settime=lambda *_: _deny("set the clock"),
        clock_settime_ns=lambda *_: _deny("set the clock"),
        clock_gettime_ns=lambda which: int(time.clock_gettime(which) * 1e9),
        strftime=lambda form, at=None: strftime(form, at or time.localtime()),
        asctime=lambda at=None: asctime(at or time.localtime()),
    )
    _set(os, times=lambda: os.times_result((busy(), 0.0, 0.0, 0.0, monotonic())))
    from datetime import UTC, date, datetime

    # A subclass would differ from the type of `datetime.min` and of values created by C libraries.
    # So we write into the dictionaries of the real classes, which `setattr` does not allow.
    date_dict, datetime_dict = (
        gc.get_referents(vars(real_class))[0] for real_class in (date, datetime)
    )
    date_dict["today"] = classmethod(lambda cls: cls.fromtimestamp(wall()))
    datetime_dict["now"] = classmethod(lambda cls, tz=None: cls.fromtimestamp(wall(), tz))
    datetime_dict["utcnow"] = classmethod(
        lambda cls: cls.fromtimestamp(wall(), UTC).replace(tzinfo=None)
    )
    clear_caches = getattr(sys, "_clear_internal_caches", None) or sys._clear_type_cache
    clear_caches()


def _list_threads() -> list[Any]:
    # Threads without a title are Ringscope's own helpers.
    return [task.thread for task in SCHEDULER.tasks if task.title]


def _install_threads() -> None:
    import threading

    def start(self: Any) -> None:
        if hasattr(self, "_task_"):
            raise RuntimeError("threads can only be started once")
        # A `Timer` stores its target in `function`.
        target = getattr(self, "function", None) or self._target
        title = getattr(target, "__name__", type(self).__name__)
        self._task_ = SCHEDULER.spawn(self.run, self, title)
        self._ident = self._native_id = hash(self)
        self._started._flag = True

    def join(self: Any, timeout: float | None = None) -> None:
        if self is threading.current_thread() or not hasattr(self, "_task_"):
            what = "current thread" if self.is_alive() else "thread before it is started"
            raise RuntimeError(f"cannot join {what}")
        wait(lambda: self._task_.dead, timeout)

    def start_new_thread(function: Any, args: Any, kwargs: Any = None) -> int | None:
        thread = threading.Thread(target=function, args=args, kwargs=kwargs, daemon=True)
        thread.start()
        return thread.ident

    def for_the_user(real: Callable[[], object], virtual: Callable[[], object]) -> object:
        """Return a function that calls `virtual` for the user's code, and `real` for other callers.

        Python itself needs the real functions, for example during an import.
        """
        return lambda: (virtual if "_is_own_" in sys._getframe(1).f_globals else real)()

    def set_hook(real: Callable[[Any], None], func: Any) -> None:
        if func:  # The hook is stored, but virtual threads never call it.
            note_limit(describe_limit("trace its threads"))
        real(func)

    main: Any = threading.main_thread()
    _set(numbered(threading.Thread), start=start, join=join)
    _set(threading.Thread, is_alive=lambda self: hasattr(self, "_task_") and not self._task_.dead)
    _set(main, _ident=hash(main), _native_id=hash(main))
    _set(vars(threading)["_after_fork"], __code__=(lambda: None).__code__)
    _set(
        threading,
        Lock=Lock,
        _allocate_lock=Lock,
        RLock=vars(threading)["_PyRLock"],
        _time=time.monotonic,
        current_thread=lambda: getattr(getcurrent(), "thread", main),
        get_ident=lambda: getattr(getcurrent(), "thread", main)._ident,
        get_native_id=lambda: threading.get_ident(),
        enumerate=_list_threads,
        active_count=lambda: len(_list_threads()),
        settrace=partial(set_hook, threading.settrace),
        setprofile=partial(set_hook, threading.setprofile),
    )
    _set(_thread, start_new_thread=start_new_thread, start_new=start_new_thread)
    _set(_thread, interrupt_main=signals.send)
    virtual: dict[str, Any] = {"allocate_lock": Lock, "allocate": Lock, "RLock": threading.RLock}
    virtual |= dict.fromkeys(("get_ident", "get_native_id"), threading.get_ident)
    _set(
        _thread,
        **{name: for_the_user(getattr(_thread, name), fake) for name, fake in virtual.items()},
    )
    import _threading_local

    _set(threading, local=_threading_local.local)
    _set(_thread, _local=_threading_local.local)


def _install_network() -> None:
    def ask_real_system(real: Callable[..., object], *arguments: object) -> object:
        tolerate("list its network interfaces")
        return real(*arguments)

    _set(
        _socket,
        socket=sockets.Socket,
        SocketType=sockets.Socket,
        socketpair=sockets.socketpair,
        dup=lambda fd: unsupported("duplicate a socket"),
        gethostname=lambda: NETWORK.hosts[NETWORK.me],
        gethostbyname=NETWORK.resolve,
        gethostbyaddr=sockets.gethostbyaddr,
        gethostbyname_ex=sockets.gethostbyname_ex,
        getaddrinfo=sockets.getaddrinfo,
        getnameinfo=sockets.getnameinfo,
        close=lambda fd: sockets.Socket(fileno=fd).close(),
        has_ipv6=False,
        sethostname=lambda _: _deny("change its host name"),
        **{
            name: partial(ask_real_system, getattr(_socket, name))
            for name in ("if_nameindex", "if_nametoindex", "if_indextoname")
        },
    )
    _set(select, select=sockets.select, poll=sockets.Poll)
    for name in ("epoll", "kqueue", "devpoll"):
        vars(select).pop(name, None)


def _call_without_sockets(name: str, real: Any, /, *given: Any, **options: Any) -> Any:
    is_socket = given and given[0] in NETWORK.open and given[0] >= FIRST_FD
    if is_socket:  # asyncio catches this error and uses a fallback.
        raise UnsupportedError(describe_limit(f"call os.{name} on a socket"))
    return real(*given, **options)


def _install_process() -> None:
    seed = random.Random.seed
    listdir = os.listdir
    read = os.read
    uname = os.uname()

    def seeded(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, CHANCE.random() if a is None else a, version)

    def waiting_read(fd: int, size: int, is_blocking: Any = os.get_blocking) -> bytes:
        if fd == 0:
            text = TERMINAL.readline(size)
            if size and not text:
                raise failure(errno.EAGAIN)
            return text.encode()
        if is_blocking(fd):  # Let other threads run, because one may write to this pipe.
            wait(lambda: sockets.events_of(fd) & READ)
        return read(fd, size)

    _set(random.Random, seed=seeded)
    _set(random, _urandom=CHANCE.randbytes, seed=vars(random)["_inst"].seed)
    _set(
        os,
        urandom=CHANCE.randbytes,
        getpid=lambda: 4200 + NETWORK.me,
        getlogin=lambda: "peer",
        cpu_count=lambda: 2,
        uname=lambda: type(uname)((uname[0], NETWORK.hosts[NETWORK.me], *uname[2:])),
        listdir=lambda path=".": sorted(listdir(path)),
        read=waiting_read,
        getrandom=lambda size, flags=0: CHANCE.randbytes(size),
        getppid=lambda: 4200,
        abort=signals.send,
        set_inheritable=lambda *_: None,
        fsync=lambda fd: None,  # A simulated crash never loses written data.
    )
    for name in _FD_FUNCTIONS:
        setattr(os, name, staticmethod(partial(_call_without_sockets, name, getattr(os, name))))
    _set(sys, stdin=TERMINAL, stdout=Terminal(1), stderr=Terminal(2))
    _set(sys, __stdin__=sys.stdin, __stdout__=sys.stdout, __stderr__=sys.stderr)


def _report_lost_error(loop: Any, context: dict[str, Any]) -> None:
    """Report an exception from an asyncio callback or task, which asyncio would only log."""
    if isinstance(error := context.get("exception"), Exception):
        note_read(context.get("future"))
        SCHEDULER.on_error(error, "asyncio")


def _report_failed_request(*_: object) -> None:
    """Report an exception from a `socketserver` request handler, which would only be printed."""
    if error := sys.exception():
        give_up_if_unsupported(error)
        observe(
            "dead-thread", f"A request handler ended with {describe(error)}.", location_of(error)
        )


def _share_semaphores(module: Any) -> None:
    """Patch the real locks of `multiprocessing`, so that waiting for one lets other threads run."""

    class SemLock(module._multiprocessing.SemLock):  # type: ignore[misc]
        owner = None

        def acquire(self, block: bool = True, timeout: float | None = None) -> bool:
            def is_free() -> bool:
                is_again = self.kind == module.RECURSIVE_MUTEX and self.owner is getcurrent()
                return is_again or not self._is_zero()

            if is_taken := wait(is_free, timeout if block else 0):
                self.owner = getcurrent()
            return is_taken and super().acquire(False)

        __enter__ = acquire

    module._multiprocessing.SemLock = SemLock


def _set_async_exception(*_: object) -> int:
    unsupported("raise an exception in another thread")


def _guard_async_exceptions(module: Any) -> None:
    """Patch `ctypes` so that `PyThreadState_SetAsyncExc` can be looked up, but not called."""
    _set(module.pythonapi, PyThreadState_SetAsyncExc=_set_async_exception)


#: The patch to apply to each module after it has been imported.
_AFTER_IMPORT: dict[str, Callable[[Any], object]] = {
    "asyncio.base_events": lambda module: _set(
        module.BaseEventLoop, default_exception_handler=_report_lost_error
    ),
    "asyncio.futures": lambda module: watch_futures(numbered(module.Future)),
    "concurrent.futures._base": lambda module: watch_futures(numbered(module.Future)),
    "ctypes": _guard_async_exceptions,
    "multiprocessing.synchronize": _share_semaphores,
    "socket": lambda module: _set(
        numbered(module.socket), sendfile=module.socket._sendfile_use_send
    ),
    "socketserver": lambda module: _set(module.BaseServer, handle_error=_report_failed_request),
    "ssl": lambda module: _set(
        module.SSLContext,
        wrap_socket=lambda *_, **__: unsupported_with_note("use TLS", "switch TLS off"),
    ),
}


def _can_await_import(task: Any) -> bool:
    # Helper threads do not wait, because a client operation may import a module that runs forever.
    return task is not SCHEDULER.hub and task.thread.name != HELPER


def _install_loader() -> None:
    execute = SourceFileLoader.exec_module
    # The thread that is currently importing each of the user's modules.
    importers: dict[str, object] = {}
    awaiting: set[object] = set()

    def await_import(name: str) -> None:
        """Wait until another thread has finished importing the user's module `name`.

        This replaces Python's import lock, which sees all virtual threads as one real thread.
        """
        task = getcurrent()
        if _can_await_import(task) and importers.get(name, task) not in (task, *awaiting):
            awaiting.add(task)
            wait(lambda: name not in importers)
            awaiting.remove(task)

    def exec_module(self: SourceFileLoader, module: Any) -> None:
        if COMPILER.name_of(self.path):
            module._is_own_ = True
            importers[self.name] = getcurrent()
            try:
                exec(COMPILER.code_of(self.path), vars(module))
            finally:
                importers.pop(self.name, None)
        else:
            execute(self, module)
            if patch := _AFTER_IMPORT.get(module.__name__):
                patch(module)

    def leave(self: Any, kind: Any, error: Any, *rest: Any, real: Any = suppress.__exit__) -> Any:
        if "_is_own_" in sys._getframe(1).f_globals:
            on_caught(AttributeError in self._exceptions, error)
        return real(self, kind, error, *rest)

    _set(SourceFileLoader, exec_module=exec_module)
    _set(sys.modules["_frozen_importlib"], _lock_unlock_module=await_import)
    _set(suppress, __exit__=leave)
    _set(builtins, _on_caught_=on_caught)


def _input_timeout() -> float | None:
    return None if os.get_blocking(0) else 0


class _Keyboard(End):
    def events(self) -> int:
        return READ if self.queue else 0


class Terminal(io.TextIOBase):
    """A virtual stdin, stdout or stderr, for `fd` 0, 1 or 2. The input never ends."""

    encoding = "utf-8"
    errors = "strict"
    line_buffering = True

    def __init__(self, fd: int) -> None:
        self._fd = fd
        self._typed = NETWORK.open.setdefault(0, _Keyboard())
        self.name = ("<stdin>", "<stdout>", "<stderr>")[fd]

    def type(self, text: str) -> None:
        """Add the lines of `text` to standard input, as if a user had typed them."""
        self._typed.queue.extend(f"{line}\n" for line in text.splitlines())
        SCHEDULER.updates += 1

    def readline(self, size: int = -1) -> str:  # type: ignore[override]
        """Wait for the next input line. Return "" if the input is non-blocking and has no line."""
        if not wait(self._typed.events, _input_timeout()):
            return ""
        note_progress()
        line: str = self._typed.queue.popleft()
        if 0 <= size < len(line):
            self._typed.queue.appendleft(line[size:])
            return line[:size]
        return line

    def read(self, size: int | None = -1) -> str:
        """Wait for `size` characters, or forever if `size` is negative or None.

        If the input is non-blocking, return only the characters that are available.
        """
        text = ""
        while len(text) != size and (more := self.readline(1)):
            text += more
        return text

    def write(self, text: str) -> int:
        """Record `text` as the program's output, and return its length. Long output is cut."""
        if not isinstance(text, str):
            raise TypeError(f"write() argument must be str, not {type(text).__name__}")
        before = RECORDS.pop()[1] if RECORDS and RECORDS[-1][0] == "printed" else ""
        RECORDS.append(("printed", (before + text)[:_MAX_PRINTED]))
        return len(text)

    def fileno(self) -> int:
        """Return the file descriptor, which can be passed to `select`."""
        return self._fd

    def readable(self) -> bool:
        """Return whether this stream is standard input."""
        return self._fd == 0

    def writable(self) -> bool:
        """Return whether this stream is standard output or standard error."""
        return self._fd != 0

    def reconfigure(self, **options: object) -> None:
        """Do nothing. This method exists because real text streams have it."""


TERMINAL = Terminal(0)
