"""Puts the virtual clock, threads, sockets, chance and terminal in the place of the real ones."""

import _signal  # type: ignore[import-not-found]
import _socket
import _thread
import io
import os
import random
import select
import sys
import time
from collections.abc import Callable
from functools import partial
from importlib.machinery import SourceFileLoader
from typing import Any

from greenlet import getcurrent

from . import sockets
from .errors import describe, give_up_on, note_read, place_of, watch_futures
from .journal import RECORDS, observe, unsupported
from .loops import COMPILER, numbered
from .network import NETWORK, READ, End
from .threads import SCHEDULER, Lock, note_progress, wait

#: What the wall clock and the monotonic one show when the run begins.
_EPOCH, _UPTIME = 1_760_000_000, 86_400
#: Stands for the system's source of randomness.
CHANCE = random.Random(0)
#: Characters that are kept of what one step prints.
_MAX_PRINTED = 10_000


def install() -> None:
    """Replace all of it."""
    for name in ("socket", "selectors", "queue", "logging"):  # they would keep the real things
        sys.modules.pop(name, None)
    vars(sys)["modules"].update(_asyncio=None, _queue=None, _uuid=None)  # so would their C
    _install_time()
    _install_threads()
    _install_network()
    _install_process()
    _install_loader()


def _set(owner: Any, /, **values: Any) -> None:
    for name, value in values.items():
        setattr(owner, name, value)


def _install_time() -> None:
    def wall() -> float:
        return _EPOCH + SCHEDULER.skew + SCHEDULER.clock()

    def monotonic() -> float:
        return _UPTIME + SCHEDULER.clock()

    def sleep(seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        wait(None, seconds)

    def at_now(real: Callable[[float], object], at: float | None = None) -> object:
        return real(wall() if at is None else at)

    clocks = {"time": wall, "monotonic": monotonic, "perf_counter": monotonic}
    clocks |= dict.fromkeys(("process_time", "thread_time"), SCHEDULER.clock)
    for name, clock in clocks.items():  # like a built-in, a static method binds no `self`
        in_ns = staticmethod(lambda clock=clock: int(clock() * 1e9))
        _set(time, **{name: staticmethod(clock), f"{name}_ns": in_ns})
    for name in ("localtime", "gmtime", "ctime"):
        setattr(time, name, staticmethod(partial(at_now, getattr(time, name))))
    strftime, asctime = time.strftime, time.asctime
    _set(
        time,
        sleep=staticmethod(sleep),
        clock_gettime=lambda which: monotonic() if which else wall(),
        clock_gettime_ns=lambda which: int(time.clock_gettime(which) * 1e9),
        strftime=lambda form, at=None: strftime(form, at or time.localtime()),
        asctime=lambda at=None: asctime(at or time.localtime()),
    )
    import datetime

    now = classmethod(lambda cls, tz=None: cls.fromtimestamp(wall(), tz))  # the zone is UTC
    methods = {"__module__": "datetime", "__slots__": (), "now": now, "utcnow": now, "today": now}
    real = datetime.datetime

    def text(self: Any) -> str:  # which programs send, and read with `eval`
        return "datetime." * (type(self) is datetime.datetime) + real.__repr__(self)

    _set(datetime, datetime=type("datetime", (real,), {**methods, "__repr__": text}))


def _install_threads() -> None:
    import threading

    def start(self: Any) -> None:
        if hasattr(self, "_task_"):
            raise RuntimeError("threads can only be started once")
        target = getattr(self, "function", None) or self._target  # the first is that of a timer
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

    def allocate_lock(real: Callable[[], object] = _thread.allocate_lock) -> object:
        return Lock() if "_is_own_" in sys._getframe(1).f_globals else real()  # as for `import`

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
        enumerate=lambda: [task.thread for task in SCHEDULER.tasks],
        active_count=lambda: len(SCHEDULER.tasks),
    )
    _set(_thread, start_new_thread=start_new_thread, start_new=start_new_thread)
    _set(_thread, allocate_lock=allocate_lock, interrupt_main=lambda *_: unsupported("get signals"))
    import _threading_local

    _set(threading, local=_threading_local.local)


def _install_network() -> None:
    _set(
        _socket,
        socket=sockets.Socket,
        SocketType=sockets.Socket,
        socketpair=sockets.socketpair,
        dup=lambda fd: unsupported("duplicate a socket"),
        gethostname=lambda: NETWORK.hosts[NETWORK.me],
        gethostbyname=NETWORK.resolve,
        gethostbyaddr=sockets.gethostbyname_ex,
        gethostbyname_ex=sockets.gethostbyname_ex,
        getaddrinfo=sockets.getaddrinfo,
        getnameinfo=lambda address, _: (sockets.gethostbyname_ex(address[0])[0], str(address[1])),
    )
    _set(select, select=sockets.select, poll=sockets.Poll)
    for name in ("epoll", "kqueue", "devpoll"):
        vars(select).pop(name, None)


def _install_process() -> None:
    seed, listdir, read, uname = random.Random.seed, os.listdir, os.read, os.uname()

    def seeded(self: random.Random, a: Any = None, version: int = 2) -> None:
        seed(self, CHANCE.random() if a is None else a, version)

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
        read=lambda fd, size: read(fd, size) if fd else TERMINAL.readline(size).encode(),
        set_inheritable=lambda *_: None,
        fsync=lambda fd: None,  # no crash loses what was written
    )
    _set(
        _signal,
        signal=lambda number, handler: _signal.SIG_DFL,
        set_wakeup_fd=lambda *_, **__: -1,
        alarm=lambda _: unsupported("get signals"),
        setitimer=lambda *_: unsupported("get signals"),
        raise_signal=lambda _: unsupported("get signals"),
        pause=wait,
    )
    sys.modules.pop("signal", None)
    _set(sys, stdin=TERMINAL, stdout=Terminal(1), stderr=Terminal(2))


def _report_lost_error(loop: Any, context: dict[str, Any]) -> None:
    """Stands for the handler of asyncio, which would only log what a callback or task raises."""
    if isinstance(error := context.get("exception"), Exception):
        note_read(context.get("future"))
        SCHEDULER.on_error(error, "asyncio")


def _report_failed_request(*_: object) -> None:
    """Stands for the handler of `socketserver`, which would only print the exception."""
    if error := sys.exception():
        give_up_on(error)
        observe("dead-thread", f"A request has ended with {describe(error)}.", place_of(error))


#: By module, what is done to it once it has been imported.
_AFTER_IMPORT: dict[str, Callable[[Any], object]] = {
    "asyncio.base_events": lambda module: _set(
        module.BaseEventLoop, default_exception_handler=_report_lost_error
    ),
    "asyncio.futures": lambda module: watch_futures(numbered(module.Future)),
    "concurrent.futures._base": lambda module: watch_futures(numbered(module.Future)),
    "socket": lambda module: _set(
        numbered(module.socket), sendfile=module.socket._sendfile_use_send
    ),
    "socketserver": lambda module: _set(module.BaseServer, handle_error=_report_failed_request),
    "ssl": lambda module: _set(
        module.SSLContext, wrap_socket=lambda *_, **__: unsupported("use TLS", "switch it off")
    ),
}


def _install_loader() -> None:
    execute = SourceFileLoader.exec_module

    def exec_module(self: SourceFileLoader, module: Any) -> None:
        if COMPILER.name_of(self.path):
            module._is_own_ = True
            exec(COMPILER.code_of(self.path), vars(module))
        else:
            execute(self, module)
            _AFTER_IMPORT.get(module.__name__, id)(module)

    _set(SourceFileLoader, exec_module=exec_module)


class _Keyboard(End):
    def events(self) -> int:
        return READ if self.queue else 0


class Terminal(io.TextIOBase):
    """Standard input, output or error, by its number.  The input never ends."""

    encoding, errors, line_buffering = "utf-8", "strict", True

    def __init__(self, fd: int) -> None:
        self._fd, self._typed = fd, NETWORK.open.setdefault(0, _Keyboard())
        self.name = ("<stdin>", "<stdout>", "<stderr>")[fd]

    def type(self, text: str) -> None:
        """Type these lines."""
        self._typed.queue.extend(f"{line}\n" for line in text.splitlines())
        SCHEDULER.news += 1

    def readline(self, size: int = -1) -> str:  # type: ignore[override]
        """Wait for a line."""
        wait(self._typed.events)
        note_progress()
        line: str = self._typed.queue.popleft()
        if 0 <= size < len(line):
            self._typed.queue.appendleft(line[size:])
            return line[:size]
        return line

    def read(self, size: int | None = -1) -> str:
        """Wait for so many characters, or for ever."""
        text = ""
        while len(text) != size:
            text += self.readline(1)
        return text

    def write(self, text: str) -> int:
        """Report what is printed."""
        before = RECORDS.pop()[1] if RECORDS and RECORDS[-1][0] == "printed" else ""
        RECORDS.append(("printed", (before + text)[:_MAX_PRINTED]))
        return len(text)

    def fileno(self) -> int:
        """Return its number, which `select` understands."""
        return self._fd

    def reconfigure(self, **options: object) -> None:
        """Change nothing."""


TERMINAL = Terminal(0)
