"""Search the variables of a running program, and read those that may be its member list."""

import marshal
import re
import sys
from collections import deque
from collections.abc import Iterator, Mapping
from enum import Enum
from functools import lru_cache
from typing import Any

from .journal import FORMAT, LOCAL, OWN_FILES, frames
from .loops import is_own, locals_of
from .network import NETWORK
from .threads import SCHEDULER

#: The peers in a member list, and the subset of them that is suspected.
Listed = tuple[list[int], list[int]]

_LIST_NAME = re.compile("(?i)member|peers|nodes|neighbo|alive|live|active|table|group|ring|^ml$")
_GONE = re.compile("(?i)fail|dead|left|leav|down$|crash|remov|offline|inactive|not (alive|active)")
_SUSPECTED = re.compile("(?i)sus$|suspect|suspici")
_CONTAINERS = (dict, list, tuple, set, frozenset, deque)


def variables() -> Iterator[tuple[object, dict[str, Any]]]:
    """Yield the variables of the user's running program, as `(holder, variables)` pairs.

    `holder` is a module or an object, or None for the local variables of a running function. The
    search is breadth-first, starting at `__main__` and the threads.
    """
    waiting = deque[Any]([sys.modules["__main__"]])
    seen = set[int]()
    for task in SCHEDULER.tasks:
        user_frames = (
            frame for frame in frames(task.gr_frame) if frame.f_code.co_filename in OWN_FILES
        )
        waiting += (locals_of(frame) for frame in user_frames if frame.f_code.co_flags & 1)
        waiting += filter(is_own, [task.thread])
    waiting += map(locals_of, _coroutines())
    kept = []  # Keep the objects alive, so that their ids are not reused.
    while waiting:
        holder = waiting.popleft()
        if id(holder) in seen:
            continue
        seen.add(id(holder))
        kept.append(holder)
        if type(holder) is dict:
            names = holder
            yield None, names
        else:
            names = vars(holder)
            yield holder, names
        waiting += filter(is_own, list(names.values()))


def event_loop() -> Any:
    """Return the asyncio event loop that is running in any thread, or None if there is none."""
    every = (frame for task in SCHEDULER.tasks for frame in frames(task.gr_frame))
    running = (frame for frame in every if frame.f_code.co_qualname == "BaseEventLoop.run_forever")
    return next((locals_of(frame)["self"] for frame in running), None)


def _coroutines() -> list[Any]:
    """Return the frames of the user's coroutines that are running as asyncio tasks."""
    loop = event_loop() if "asyncio" in sys.modules else None
    if not loop:
        return []
    tasks = sorted(sys.modules["asyncio.tasks"].all_tasks(loop), key=hash)
    found = (getattr(task.get_coro(), "cr_frame", None) for task in tasks)
    return [frame for frame in found if frame and frame.f_code.co_filename in OWN_FILES]


def plain(value: Any, depth: int = 8) -> Any:
    """Return a copy of `value` that has only built-in types, so that `marshal` can send it.

    The user's objects become dicts. Other objects, and any deeper than `depth`, become strings.
    """
    if value is None or type(value) in (str, int, float, bool, bytes):
        return value
    if isinstance(value, Enum):
        return value.name
    if depth and isinstance(value, Mapping):
        return {_key(key, depth): plain(item, depth - 1) for key, item in value.items()}
    if depth and isinstance(value, set | frozenset):
        return {_key(item, depth) for item in value}
    if depth and isinstance(value, list | tuple | deque | type({}.keys()) | type({}.values())):
        items = (plain(item, depth - 1) for item in value)
        return tuple(items) if isinstance(value, tuple) else list(items)
    if depth and is_own(value):
        return plain(vars(value), depth - 1)
    return re.sub(" at 0x[0-9a-f]+", "", str(value))


def _key(value: object, depth: int) -> object:
    found = plain(value, depth - 1)
    try:
        hash(found)  # A tuple can be hashed only if its contents can.
    except TypeError:
        return str(found)
    return found


def _words(value: Any, depth: int = 3) -> list[Any]:
    """Return the strings, integers and enum names in `value`, down to `depth` levels of nesting.

    A boolean field gives its name: `{"is_alive": False}` gives "not alive".
    """
    if (kind := type(value)) is str or kind is int:
        return [value]
    if isinstance(value, Enum):
        return [value.name]
    if not depth or kind is float:
        return []
    if not isinstance(value, _CONTAINERS):
        if not is_own(value):
            return []
        value = vars(value)
    if not isinstance(value, dict):
        return [word for item in value for word in _words(item, depth - 1)]
    found = []
    for name, item in value.items():
        if type(item) is bool:
            name = str(name).strip("_").removeprefix("is_")
            found.append(name if item else f"not {name}")
        else:
            found += _words(item, depth - 1)
    return found


class MemberLists:
    """Reads member lists from the program's variables.

    `name` is the variable to read. With "*", likely variables such as `members` are searched for.
    """

    def __init__(self, name: str) -> None:
        self._name = name
        self._searched = -1.0
        self._holders: dict[str, tuple[dict[str, Any], str]] = {}
        self._last: dict[str, tuple[bytes, Listed]] = {}
        self._peers = {str(port): peer for port, peer in NETWORK.owners.items()}
        if not self._peers:
            self._peers = {host.partition(".")[0]: peer for peer, host in NETWORK.hosts.items()}
            self._peers |= {ip: peer for peer, ip in NETWORK.ips.items()}
        names = "|".join(map(re.escape, self._peers))
        self._pattern = re.compile(rf"(?<![\d.])({names})(?!\d)")
        self._meaning = lru_cache(4096)(self._meaning_of)

    def _meaning_of(self, word: str) -> tuple[int, bool, bool]:
        """Interpret a string in a member list, such as "vm3" or "failed".

        Returns `(the peer that it names or 0, whether it means gone, whether it means suspected)`.
        """
        found = self._pattern.search(word)
        is_gone = bool(_GONE.match(word))
        is_suspected = bool(_SUSPECTED.match(word))
        return self._peers[found[1]] if found else 0, is_gone, is_suspected

    def peers_in(self, values: Any) -> list[int]:
        """Return the sorted peers that `values` refer to by number, host, IP address or port."""
        numbers = {item for item in values if type(item) is int and 0 < item <= len(NETWORK.hosts)}
        named, _ = self._read(list(values)) or ([], [])
        return sorted({*numbers, *named})

    def _read(self, value: Any) -> Listed | None:
        """Return the members and suspects listed in `value`, or None if it mentions no peer."""
        if not isinstance(value, _CONTAINERS):
            return None
        members = set()
        suspects = set()
        names_peers = False
        entries = value.items() if isinstance(value, dict) else value
        for entry in entries:
            peer = 0  # The first peer that the entry names.
            is_gone = is_suspected = False
            for word in _words(entry, 4):
                if type(word) is str:
                    named, means_gone, means_suspected = self._meaning(word)
                    peer = peer or named
                    is_gone |= means_gone
                    is_suspected |= means_suspected
                elif not peer:
                    peer = NETWORK.owners.get(word, 0)
            if not peer:
                continue
            names_peers = True
            if not is_gone:
                members.add(peer)
                if is_suspected:
                    suspects.add(peer)
        return (sorted(members), sorted(suspects)) if names_peers else None

    def read(self) -> dict[str, Listed]:
        """Return `(members, suspects)` for each variable that holds a member list, by its name."""
        if SCHEDULER.now - self._searched >= (1 if self._holders else 0.1):
            self._searched, self._holders = SCHEDULER.now, dict(self._search())
        found = {label: names.get(name) for label, (names, name) in self._holders.items()}
        return {label: self._read_cached(label, value) for label, value in found.items()}

    def _read_cached(self, label: str, value: Any) -> Listed:
        """Return the members and suspects in `value`, the content of the variable `label`.

        The result is cached until the content changes.
        """
        try:
            content = marshal.dumps(value, FORMAT)
        except ValueError:  # The value contains objects that cannot be marshalled.
            return self._read(value) or ([], [])
        if label not in self._last or self._last[label][0] != content:
            self._last[label] = content, self._read(value) or ([], [])
        return self._last[label][1]

    def _search(self) -> Iterator[tuple[str, tuple[dict[str, Any], str]]]:
        """Find the variables that seem to hold a member list. Yield `(label, (namespace, name))`.

        `namespace[name]` is the variable's value, and `label` is its name in reports. If the class
        name is more informative, the label includes it, as in `Members.table`.
        """
        labels = set()
        for holder, names in variables():
            owner = type(holder).__name__
            for name, value in list(names.items()):
                is_vague = "member" in owner.lower() and "member" not in name.lower()
                label = f"{owner}.{name}" if is_vague else name
                is_likely = self._name == "*" and _LIST_NAME.search(label)
                if holder is None:
                    label += LOCAL
                is_wanted = is_likely or self._name in (name, f"{owner}.{name}", label)
                if is_wanted and label not in labels and self._read(value):
                    labels.add(label)
                    # Copy only this local variable, so that the function's other locals can be
                    # freed.
                    namespace = {name: value} if holder is None else names
                    yield label, (namespace, name)
