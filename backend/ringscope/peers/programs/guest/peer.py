"""Run one incarnation of a peer: start the user's program, and advance it one tick per request."""

import atexit
import gc
import os
import random
import shlex
import shutil
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from importlib.util import find_spec
from math import inf
from types import CoroutineType, ModuleType
from typing import Any, NoReturn

from greenlet import getcurrent

from . import tcp
from .adapter import Program, RefusedError, hide_ringscope
from .errors import check_unread, describe, give_up_if_unsupported, location_of
from .guard import GUARD
from .inspection import MemberLists, event_loop, plain
from .journal import OWN_FILES, PIPE, RECORDS, give_up, observe, user_location
from .loops import COMPILER
from .network import NETWORK, Packet
from .system import CHANCE, EPOCH, HELPER
from .threads import SCHEDULER, wait

#: The maximum simulated time between two packets of the same tick, in seconds.
_MAX_PACKET_GAP_SECONDS = 1e-4
#: The seconds to wait after starting a program or typing a line, before the next one follows.
_STARTUP_SECONDS = 0.5
#: How many thread switches per tick are reported as separate steps. Inspecting the program after
#: every switch would be slow.
_SEPARATE_STEPS = 3
#: The turns between two garbage collections. Automatic collection is off, because its timing would
#: depend on what is cached.
_COLLECT_EVERY = 50
_SYSTEM_HOOK = sys.excepthook


class Peer:
    """One peer that runs the user's program, from its start until it stops.

    `setup` has the location of the program and the peer's settings. `peers.programs.incarnation`
    creates it.
    """

    def __init__(self, setup: dict[str, Any]) -> None:
        self._setup = setup
        self._length = setup["tick_ms"] / 1000
        self._home = PIPE.home
        self._steps: list[tuple[Any, ...]] = []
        # The last reported view and member lists, by record tag.
        self._seen: dict[str, object] = {}
        self._has_ended = self._is_leaving = self._has_view = self._has_joined = False
        self._turns = 0
        self._has_begun = False
        for name, generator in {"own": random, "os": CHANCE, "threads": SCHEDULER.random}.items():
            generator.seed(f"{setup['seed']}/{name}")  # type: ignore[attr-defined]
        SCHEDULER.now = (setup["tick"] + SCHEDULER.random.random() / 2) * self._length
        SCHEDULER.on_error = self._on_error
        tcp.Stream.timeout = max(tcp.Stream.timeout, 3 * self._length)
        NETWORK.configure(setup)
        _forget_host_name()
        self._lists = MemberLists(setup["member_list"])
        self._make_home()
        vars(os)["_exit"] = self._exit
        main: Any = threading.main_thread()
        main._task_ = SCHEDULER.spawn(self._start, main, "main")

    # --- files ----------------------------------------------------------------------------------

    def _make_home(self) -> None:
        home = self._home
        setup = self._setup
        GUARD.folders = (home, COMPILER.cache)
        GUARD.virtual_files = NETWORK.open
        GUARD.left_out = {os.path.join(home, path) for path in setup["left_out"]}
        shutil.copytree(setup["folder"], home, copy_function=_copy)
        os.chdir(home)
        for path, content in setup["disk"].items():
            os.makedirs(os.path.dirname(path) or ".", exist_ok=True)
            if content is None:
                os.remove(path)
            elif not path.endswith("/"):
                with open(path, "wb") as file:
                    file.write(content)
        os.environ.update(HOME=home, TMPDIR=home, HOSTNAME=NETWORK.hosts[NETWORK.me])
        COMPILER.roots.insert(0, home)

    def disk(self) -> dict[str, bytes | None]:
        """Return the contents of the files that the program created or changed, by path.

        A deleted file maps to None. A new folder has a trailing slash and empty contents.
        """
        now, before = (dict(_contents(folder)) for folder in (self._home, self._setup["folder"]))
        gone = dict.fromkeys(path for path in before if path not in now and not path.endswith("/"))
        return {path: data for path, data in now.items() if before.get(path) != data} | gone

    # --- the program ----------------------------------------------------------------------------

    def _start(self) -> None:
        setup = self._setup
        hide_ringscope()
        OWN_FILES.add(setup["file"])
        module = sys.modules["ringscope_settings"] = ModuleType("ringscope_settings")
        # Report lines of this module in locations, but do not search its objects for member lists.
        vars(module)["_is_own_"] = False
        try:
            exec(compile(setup["source"], setup["file"], "exec"), vars(module))
            adapter = self._adapter = object.__new__(vars(module)[setup["class"]])
            Program.__init__(adapter, setup)
            sys.modules["__main__"] = adapter.main
            settings = (adapter.environment or {}).items()
            os.environ.update({name: adapter._text(str(value)) for name, value in settings})
            wait(None, max(0, setup["starts_at"] - SCHEDULER.now))
            *helpers, command = map(shlex.split, adapter._text(adapter.command).split(" & "))
            typed = adapter._text(adapter.types)
            for words in (*helpers, command):  # `prepare` may import the program's modules
                self._enter(words)
            adapter.prepare()
        except Exception as error:
            give_up_if_unsupported(error)
            where = location_of(error) or setup["file"]
            give_up(
                f"{describe(error)}; this error is in your Program class, not in the program "
                "itself",
                where,
            )
        for words in helpers:
            _spawn(partial(self._run, words, ModuleType("__main__")), "main")
            wait(None, _STARTUP_SECONDS)
        self._has_begun = True
        self._has_joined = not typed
        _spawn(partial(self._type, typed), "")
        try:
            self._run(command, adapter.main)
        except SystemExit as error:
            if not isinstance(error.code, int | None):
                print(error.code, file=sys.stderr)
        finally:
            _spawn(_shut_down, "", daemon=False)

    def _type(self, text: str) -> None:
        wait(None, _STARTUP_SECONDS)
        NETWORK.is_up = True
        for line in text.splitlines():
            self._adapter.type(line or "\n")
            wait(None, _STARTUP_SECONDS)
        self._has_joined = True

    def _enter(self, words: list[str]) -> list[str]:
        """Set `sys.path` and `sys.argv` as Python would for a command, and return its arguments.

        A leading `python` or `-u` is removed from `words`.
        """
        while words and (words[0] == "-u" or os.path.basename(words[0]).startswith("python")):
            if words[0].endswith(".py"):
                break
            words = words[1:]
        is_module = words[:1] == ["-m"]
        is_script = words and not is_module
        sys.path.insert(0, os.path.dirname(os.path.abspath(words[0])) if is_script else self._home)
        sys.argv = words[1:] if is_module else words[:]
        return list(words)

    def _run(self, words: list[str], module: ModuleType) -> None:
        command = shlex.join(words)
        words = self._enter(words)
        if words[:1] == ["-m"] and words[1:]:
            words[:2] = [_locate_module(words[1], module)]
        if not (words and os.path.isfile(words[0]) and COMPILER.name_of(words[0])):
            sentence = f"the command {command!r} does not start a file in the program's folder"
            give_up(
                f"{sentence}; set `command` to the text that you type after `python`",
                self._setup["file"],
            )
        sys.argv = words
        vars(module).update(__file__=os.path.abspath(words[0]), _is_own_=True)
        exec(COMPILER.code_of(words[0]), vars(module))

    def _exit(self, status: int = 0) -> NoReturn:
        """Replace `os._exit`: stop all threads of the program, but keep the process alive."""
        SCHEDULER.tasks.clear()
        while True:
            wait()

    def _on_error(self, error: BaseException, thread: str) -> None:
        """Report an uncaught exception in `thread`. The other threads keep running."""
        give_up_if_unsupported(error)
        where = location_of(error)
        text = describe(error)
        if where.rpartition(":")[0] == self._setup["file"]:
            give_up(
                f"{text}; this error is in your Program class, not in the program itself", where
            )
        # The call of a thread's function or of a callback may fail before any of its lines runs.
        where = where or user_location() or getattr(getcurrent(), "started_at", "")
        print(f"Exception in thread {thread}, at {where}: {text}", file=sys.stderr)
        # It is normal for a thread that serves one connection to die when the connection breaks.
        is_cut_off = isinstance(error, ConnectionError | TimeoutError) and thread != "main"
        if is_cut_off or self._is_leaving:
            observe("dead-thread", f"The thread {thread} has ended with {text}.", where)
        else:
            RECORDS.append(("error", where, thread, text, True))
        if thread != "asyncio":
            _call_hook(error)

    def _serve(self, client: int, name: str, arguments: list[Any]) -> None:
        """Run a client operation by calling the user's method `name`, and record the result.

        This runs in its own thread, because the method may block.
        """
        self._await_start()
        try:
            answer = getattr(self._adapter, name)(*arguments)
            if isinstance(answer, CoroutineType):
                import asyncio

                wait(event_loop)
                answer = asyncio.run_coroutine_threadsafe(answer, event_loop()).result()
            RECORDS.append(("answer", client, True, plain(answer)))
        except RefusedError:
            RECORDS.append(("answer", client, False, None))
        except Exception as error:  # The outcome of the operation is unknown.
            give_up_if_unsupported(error)
            RECORDS.append(("unknown", client, location_of(error), describe(error)))

    def _await_start(self) -> None:
        wait(lambda: self._has_begun)

    def _leave(self) -> None:
        self._is_leaving = wait(lambda: hasattr(self, "_adapter"))
        self._adapter.leave()

    # --- turns ----------------------------------------------------------------------------------

    def turn(
        self, tick: int, skew: int, packets: list[tuple[int, Packet]], requests: list[Any]
    ) -> tuple[int | None, list[tuple[Any, ...]]]:
        """Run the program for one tick. Return its next wake-up tick (or None) and what it did.

        Args:
            skew: The offset of the peer's wall clock, in ticks.
            packets: The `(sender, packet)` pairs that arrive in this tick.
            requests: `(client, operation, arguments)` triples. `(0, "leave", [])` makes the peer
                leave the group, and `(0, "kill", [])` kills its program.
        """
        length = self._length
        scheduler = SCHEDULER
        scheduler.now = max(scheduler.now, tick * length)
        scheduler.skew = skew * length
        until = scheduler.until = (tick + 1) * length
        gap = min(_MAX_PACKET_GAP_SECONDS, length / (2 * len(packets) + 2))
        self._steps = []
        if self._has_ended or (0, "kill", []) in requests:
            return self._tick_of(self._answer(packets), tick), self._steps
        # Let the program run after each packet, as if it were fast enough to keep up.
        for number, (peer, packet) in enumerate(packets):
            _receive(peer, packet)
            scheduler.updates += 1
            self._step("packet", number, min(until, scheduler.now + gap))
        for client, name, arguments in requests:
            _spawn(partial(self._serve, client, name, arguments) if client else self._leave, name)
            self._step("client", client, min(until, scheduler.now + gap))
        self._turns += 1
        if self._turns % _COLLECT_EVERY == 0:
            gc.collect()
        wake = -inf
        for number in range(_SEPARATE_STEPS + 1):
            if wake < until:
                wake = self._step("time", 0, until, once=number < _SEPARATE_STEPS)
        NETWORK.check_missing_ipv6()
        wake = min(wake, tcp.flush(), NETWORK.check_silence(), check_unread())
        if all(task.thread.daemon for task in scheduler.tasks):
            self._end()
            RECORDS.append(("ended",))
        self._end_step("system", 0)
        return self._tick_of(wake, tick), self._steps

    def _tick_of(self, wake: float, tick: int) -> int | None:
        return None if wake == inf else max(tick + 1, int(wake / self._length))

    def _end(self) -> None:
        """Stop all threads and close all sockets, as the system does when a process exits."""
        self._has_ended = True
        NETWORK.is_up = False
        SCHEDULER.tasks.clear()
        for end in list(NETWORK.open.values()):
            end.close()

    def _answer(self, packets: list[tuple[int, Packet]]) -> float:
        """End the program if it still runs, and reply to `packets` as its operating system would.

        For example, TCP packets get a reset. Returns the simulated time at which TCP has to act
        again.
        """
        self._end()
        NETWORK.closed_at.clear()  # A reply to a program that has ended needs no note.
        self._end_step("system", 0)
        for number, (peer, packet) in enumerate(packets):
            _receive(peer, packet)
            self._end_step("packet", number)
        wake = tcp.flush()
        self._end_step("system", 0)
        return wake

    def _step(self, cause: str, number: int, until: float, once: bool = False) -> float:
        wake = SCHEDULER.run(until, once)
        if SCHEDULER.ran and hasattr(self, "_adapter"):
            self._look()
        self._end_step(cause, number)
        return wake

    def _end_step(self, cause: str, number: int) -> None:
        if RECORDS or cause == "packet":
            records = list(RECORDS)
            for index, record in enumerate(records):
                if record[0] == "printed":
                    records[index] = "printed", record[1].replace(self._home, "~")
            self._steps.append((cause, number, list(filter(None, SCHEDULER.ran)), records))
            RECORDS.clear()
        SCHEDULER.ran.clear()

    def _look(self) -> None:
        """Send Ringscope the member lists and the dashboard's values, if they have changed."""
        lists = self._lists.read() if self._setup["member_list"] else {}
        try:
            view = dict(self._adapter.view())
            if "members" in view:
                named = (view.pop(name, ()) for name in ("members", "suspects"))
                members, suspects = map(self._lists.peers_in, named)
                lists = {"view": (members, suspects)}
            self._report("view", plain(view))
            self._has_view = True
        except Exception as error:  # `view` often fails while the program starts or leaves.
            self._report(
                "no view", f"{location_of(error) or self._setup['file']}: {describe(error)}"
            )
            if self._has_view and not self._is_leaving:
                sentence = f"The method view() of your class raised {describe(error)}."
                observe(
                    "view",
                    f"{sentence} The page shows the last result that view() returned.",
                    location_of(error),
                )
            lists = lists or self._seen.get("lists", {})  # type: ignore[assignment]
        # The commands for joining and leaving may empty a member list.
        if self._has_joined and not self._is_leaving:
            self._report("lists", lists)

    def _report(self, tag: str, value: object) -> None:
        if tag not in self._seen or self._seen[tag] != value:
            self._seen[tag] = value
            RECORDS.append((tag, value))


def _forget_host_name() -> None:
    """Clear the cache of the module `platform`, which may hold the template's host name."""
    if platform := sys.modules.get("platform"):
        vars(platform)["_uname_cache"] = None


def _receive(peer: int, packet: Packet) -> None:
    if packet[0] != "refused":
        NETWORK.note_packet()
    if packet[0] in ("udp", "refused"):
        NETWORK.receive(peer, packet, NETWORK.ips[peer])
    else:
        tcp.receive(peer, packet)


def _spawn(function: Callable[[], object], title: str, daemon: bool = True) -> None:
    thread: Any = threading.Thread(target=function, name=HELPER, daemon=daemon)
    thread.start()
    thread._task_.title = title


def _call_hook(error: BaseException) -> None:
    """Pass an exception that ends a thread to the program's own `excepthook`, if it has set one."""
    thread = threading.current_thread()
    parts = (type(error), error, error.__traceback__)
    with suppress(Exception, SystemExit):
        if thread is threading.main_thread():
            if sys.excepthook is not _SYSTEM_HOOK:
                sys.excepthook(*parts)
        elif threading.excepthook is not threading.__excepthook__:
            threading.excepthook(threading.ExceptHookArgs((*parts, thread)))


def _locate_module(name: str, main: ModuleType) -> str:
    """Prepare the module `main` as `python -m name` would. Return the file to run, or `name`."""
    spec = find_spec(name)
    if spec and spec.submodule_search_locations:
        spec = find_spec(f"{name}.__main__")
    main.__spec__ = spec
    main.__package__ = spec.parent if spec else None
    return spec.origin if spec and spec.origin else name


def _shut_down() -> None:
    """Imitate Python's exit: stop thread pools, wait for non-daemon threads, run `atexit`."""
    for function in reversed(vars(threading)["_threading_atexits"]):
        function()
    wait(lambda: sum(not task.thread.daemon for task in SCHEDULER.tasks) == 1)
    atexit._run_exitfuncs()


def _copy(source: str, target: str) -> None:
    os.utime(shutil.copyfile(source, target), (EPOCH, EPOCH))


def _contents(folder: str) -> Iterator[tuple[str, bytes]]:
    """Yield `(relative path, contents)` for each file, and `("path/", b"")` for each folder."""
    for inner, _, names in sorted(os.walk(folder)):
        prefix = f"{inner}/"[len(folder) + 1 :]
        yield from [(prefix, b"")] if prefix else []
        for name in sorted(names):
            if os.path.isfile(path := os.path.join(inner, name)):
                with open(path, "rb") as file:
                    yield prefix + name, file.read()
