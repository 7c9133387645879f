"""Find out which earlier handler calls produced the values that a call used.

Writes are exact, because they are the differences between two snapshots. Reads are estimated, so
that the user's code runs on its real objects:

1. A call reads the variables that its executed lines name.
2. In a dict or set, it reads only the keys that it received, sent or wrote. If it has no such key,
   or uses the whole container, it reads all entries.

The estimate only selects calls. An explanation never states that a call read a value.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from functools import cache

from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.state import copy_value, stem
from ringscope.analysis.why.nodes.writes import ABSENT, Write, contains, parts_of, writes_of
from ringscope.peers.python.values import describe

#: The last write of each entry of one peer, by variable and path.
type _LastWrites = dict[str, dict[object, Write]]

#: A line with one of these names uses a whole container, and not just one entry.
_AGGREGATES = frozenset({"all", "any", "items", "len", "max", "min", "sorted", "sum", "values"})


def inputs_of(call: HandlerCall) -> dict[str, object]:
    """Return the fields of the message that a call handled, or else the call's arguments."""
    return copy_value(call.handled[2].fields()) if call.handled else dict(call.arguments)


def find_sender(call: HandlerCall) -> HandlerCall | None:
    """Return the call that sent the message which `call` handled, if it was recorded."""
    return call.cause.sender if call.cause else None


def is_first_start(call: HandlerCall) -> bool:
    """Return whether a call only gave the variables their initial values."""
    return call.name in ("__init__", "start") and not (call.is_restart or call.setter)


def is_request(call: HandlerCall) -> bool:
    """Return whether a client made the call. Its first argument is then the client."""
    return bool(call.transaction) and not (call.handled or call.setter)


def named_variables(call: HandlerCall) -> set[str]:
    """Return the variables that the executed lines of a call name, or all if none were recorded."""
    words = {word for line in call.lines for word in line.mentions.words}
    return {name for name in call.after if stem(name) in words or not call.lines}


class DataFlow:
    """The writes and reads of `calls`, which must be in order of time.

    Attributes:
        writes: The entries that each call changed.
        reads: Returns the last write of each entry that a call read, the latest first.
    """

    def __init__(self, calls: Sequence[HandlerCall]) -> None:
        self.calls = calls
        self.writes = {call: writes_of(call) for call in calls}
        self.reads = cache(self._reads)
        self._message_keys = cache(lambda message: _keys_in(list(message.fields().values())))
        # For each call, the last writes of its peer before it.
        self._visible: dict[HandlerCall, _LastWrites] = {}
        # All keys that any peer has written, by variable and depth.
        self._keys: dict[tuple[str, int], set[object]] = defaultdict(set)
        latest: dict[int, _LastWrites] = defaultdict(dict)
        for call, writes in self.writes.items():
            self._visible[call] = latest[call.peer]
            if writes:
                latest[call.peer] = self._apply(writes, latest[call.peer])

    def _apply(self, writes: Sequence[Write], known: _LastWrites) -> _LastWrites:
        """Return the last writes of a peer after it made `writes`, and record their keys.

        `known` is not changed, because earlier calls refer to it.
        """
        changed: _LastWrites = {}
        for write in writes:
            if write.name not in changed:
                changed[write.name] = dict(known.get(write.name, {}))
            entries = changed[write.name]
            depth = len(write.path)
            if self._keys[write.name, depth]:
                # A write to a container replaces all earlier writes to its entries.
                for inner in list(entries.values()):
                    if inner.path[:depth] == write.path:
                        del entries[inner.path]
            entries[write.path] = write
            for level, (_, key) in enumerate(write.path):
                self._keys[write.name, level].add(key)
        return known | changed

    def all_writes(self) -> Iterator[Write]:
        """Yield the writes of all peers, in order of time."""
        return (write for writes in self.writes.values() for write in writes)

    def writers(self, call: HandlerCall) -> list[HandlerCall]:
        """Return the calls whose writes `call` read, the latest first, except for first starts."""
        calls = dict.fromkeys(write.call for write in self.reads(call))
        return [writer for writer in calls if not is_first_start(writer)]

    def find_trigger(self, call: HandlerCall) -> HandlerCall | None:
        """Return the sender of a call's message, the setter of its timer, or its last writer."""
        if call.handled:
            return find_sender(call)
        earlier = [call.setter, *self.writers(call)]
        # A periodic call depends on its own previous round, which explains nothing.
        others = (other for other in earlier if other and other.name != call.name)
        return next((other for other in others if not is_first_start(other)), None)

    def receipt(self, call: HandlerCall) -> HandlerCall:
        """Return the call that received the message which `call` acted on, or else `call`.

        A handler often only stores a message, and `tick` or a timer acts on it later.
        """
        trigger = None if call.handled else self.find_trigger(call)
        return trigger if trigger and trigger.handled else call

    def distances(self, ends: Iterable[HandlerCall]) -> dict[HandlerCall, int]:
        """Return the calls that `ends` depend on, each with the number of links in between.

        A link is a message, a timer, or an entry that one call wrote and another read.
        """
        distances = dict.fromkeys(ends, 0)
        queue = list(distances)
        for call in queue:
            for earlier in (*self.writers(call), find_sender(call) or call.setter):
                if earlier and earlier not in distances:
                    distances[earlier] = distances[call] + 1
                    queue.append(earlier)
        return distances

    def trail(self, call: HandlerCall, value: object) -> list[HandlerCall]:
        """Return `call` and the calls through which `value` was copied to it, the latest first.

        The last call computed the value, or got it from a client. The value None also stands for a
        deleted entry.
        """
        # A small number may equal an id or a counter by chance. So we search, depth first, for a
        # trail that begins at a client. If there is none, we take the most direct trail.
        waiting = [[call]]
        seen = set()
        direct: list[HandlerCall] = []
        while waiting:
            trail = waiting.pop()
            last = trail[-1]
            if last in seen:
                continue
            seen.add(last)
            if is_request(last) and contains(list(last.arguments.values())[1:], value):
                return trail
            sources = self._sources(last, value)
            waiting += [[*trail, source] for source in reversed(sources)]
            if not sources and not direct:
                direct = trail
        return direct

    def _sources(self, call: HandlerCall, value: object) -> list[HandlerCall]:
        carrier = None
        if contains(list(inputs_of(call).values()), value):
            carrier = find_sender(call) or call.setter
        holders = [
            write.call
            for write in self.reads(call)
            if contains(write.new, value) or (value is None and write.new is ABSENT)
        ]
        return [
            source
            for source in (carrier, *holders)
            if source and not is_first_start(source)
            # In a request, None is only a placeholder, such as the value of a read.
            if not (value is None and is_request(source) and source is carrier)
        ]

    def _reads(self, call: HandlerCall) -> list[Write]:
        lines = {line.mentions for line in call.lines}
        words = {word for line in lines for word in line.words}
        loaded = {name for line in lines for name in line.loads}
        whole = {word for line in lines if line.names & _AGGREGATES for word in line.words}
        keys = self._keys_of(call, loaded) | words
        on_disk = {f"disk[{describe(key)}]" for key in keys} if "disk" in words else ()

        @cache
        def is_looked_up(name: str, level: int) -> bool:
            return not keys.isdisjoint(self._keys[name, level])

        def is_read(write: Write) -> bool:
            # An inner container is often counted through a local variable, which we cannot name.
            is_whole = stem(write.name) in whole or (whole and len(write.path) > 1)
            is_innermost = not self._keys[write.name, len(write.path)]
            path = write.path[:-1] if is_whole and is_innermost else write.path
            return all(
                key in keys or kind == "index" or not is_looked_up(write.name, level)
                for level, (kind, key) in enumerate(path)
            )

        found = [
            write
            for name, entries in self._visible.get(call, {}).items()
            # Without recorded lines, as for a program, any variable may have been read.
            if not lines or name in loaded or name in on_disk
            if name.startswith("disk[") or not call.is_restart
            for write in entries.values()
            if is_read(write)
        ]
        return sorted(found, key=lambda write: -write.call.number)

    def _keys_of(self, call: HandlerCall, loaded: Iterable[str]) -> set[object]:
        """Return the values that a call may have used as keys."""
        messages = {sent.content for sent in call.sent}
        if call.handled:
            messages.add(call.handled[2])
        values = list(call.arguments.values())
        for name in loaded:
            value = call.before.get(name)
            if isinstance(value, str | tuple):
                values.append(value)
        written = {key for w in self.writes.get(call, ()) for kind, key in w.path if kind == "key"}
        return written.union(_keys_in(values), *map(self._message_keys, messages))


def _keys_in(values: list[object]) -> set[object]:
    return {part for part in parts_of(copy_value(values)) if _is_key(part)}


def _is_key(value: object) -> bool:
    return all(map(_is_key, value)) if type(value) is tuple else type(value) in (str, int)
