"""Decides when the code of an assignment has run away, and words the evidence.

Messages and lines of the log are counted, so a run stops at the same point on every machine.
Where they come from is noted only beyond the limit, which costs sound code nothing.
"""

import re
from collections import Counter, deque
from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.events import Caller, NodeFailed, RunLimit
from ringscope.nodes.loading.code import NodeCode
from ringscope.protocol.store.node import Emit

#: Ten peers may send so many messages, and log so many lines, within `WINDOW_TICKS`.  They send
#: 32,400 if each passes each new heartbeat on to all others, and 72,000 if each copies all its keys
#: to their replicas in each tick, as some stores with full marks do.  Of 41 public solutions, in
#: `msgdropsinglefailure` or `read`, one sends over 60,000 and the others at most 8,432.  They log
#: at most 7,104 lines, but for one whose values grow without end.
MAX_IN_WINDOW, WINDOW_TICKS = {"messages": 100_000, "log": 60_000}, 40
#: A line counts once more for each so many bytes of its text or value.
LINE_BYTES = 200
#: The course's tests have so many peers and keys.
_PEERS, _KEYS = 10, 100
#: So many beyond the limit are traced, since the first few may be innocent.
_EVIDENCE = 1_000
#: The growth is told if the last tick has this many times the count of an earlier one.
_GROWTH = 1.5
_WORDS = {
    "messages": ("sent", "messages"),
    "log": ("logged", f"lines (a long one counts once for each {LINE_BYTES} bytes)"),
}


def scale_of(peers: int, keys: int) -> int:
    """Return by how much the limits grow; each peer may pass each heartbeat on to each other."""
    return -(-(peers**3) // _PEERS**3) * max(1, keys // _KEYS)


class Deed(NamedTuple):
    """A message that a `peer` has sent, or a line that it has logged.

    kind: of the message.  places: the student's lines that did it, innermost first.
    call: differs for each message that a peer handles; handled: its kind, or "" if there is none.
    """

    peer: int
    kind: str
    places: tuple[Caller, ...]
    call: Hashable
    handled: str


class Allowance:
    """What all peers together may still send or log, according to `limit`.

    room: how many more fit into this tick; negative beyond the limit.
    deeds: those beyond the limit, which the caller adds.
    """

    def __init__(self, limit: RunLimit, scale: int) -> None:
        self._limit = limit
        self.room = self._most = MAX_IN_WINDOW[limit] * scale
        self.deeds: list[Deed] = []
        self._counts: deque[int] = deque()  # of the ticks that have ended
        self._room_before = self.room

    @property
    def is_spent(self) -> bool:
        """Whether the run has to stop."""
        return len(self.deeds) >= _EVIDENCE

    def end_tick(self) -> None:
        """Give back what the oldest tick of the window has taken."""
        self._counts.append(self._room_before - self.room)
        if self.room >= 0 and self.deeds:
            self.deeds = []
        if len(self._counts) == WINDOW_TICKS:
            self.room += self._counts.popleft()
        self._room_before = self.room

    def failure(self, now: int, code: NodeCode, excess: str = "") -> NodeFailed:
        """Return the stop, at the line of `code` with the most `deeds`.

        excess: says what was too much, if it is not the count in the window.
        """
        [(kind, _)] = Counter(one.kind for one in self.deeds).most_common(1)
        alike = [one for one in self.deeds if one.kind == kind]
        places = busiest([one.places for one in alike])
        own = [one for one in alike if one.places[len(one.places) - len(places) :] == places]
        count = len(own)
        first = next((n for n, one in enumerate(places) if not _is_helper(code, one)), 0)
        place = places[first] if places else Caller(code.name, 0, "the program")
        through = "".join(f", through {one.file}:{one.line}" for one in places[:first][:1])
        verb, things = _WORDS[self._limit]
        excess = excess or (
            f"The peers {verb} {self._most - self.room:,} {things} within "
            f"{len(self._counts) + 1} ticks, and the limit is {self._most:,}."
        )
        share = f"all of the last {count:,}"
        if count < len(self.deeds):
            share = f"{count:,} of the last {len(self.deeds):,}"
        sentences = [
            excess,
            self._growth(now),
            f"This line {verb} {share}{f', as {kind}' if kind else ''}{through}.",
            _lineage(own),
        ]
        text, callers = " ".join(filter(None, sentences)), places[first + 1 :]
        return NodeFailed(
            now, own[-1].peer, place.file, place.line, place.function, "", text, callers,
            limit=self._limit,
        )  # fmt: skip

    def _growth(self, now: int) -> str:
        counts = [*self._counts, self._room_before - self.room]
        last = max(range(len(counts)), key=counts.__getitem__)
        first = min((n for n in range(last + 1) if counts[n]), key=lambda n: (counts[n], -n))
        if counts[last] < _GROWTH * counts[first]:
            return f"The busiest tick had {counts[last]:,}."
        start = now + 1 - len(counts)
        return (
            f"Their number grew from {counts[first]:,} in tick {start + first} to "
            f"{counts[last]:,} in tick {start + last}."
        )


def busiest(stacks: Sequence[tuple[Caller, ...]]) -> tuple[Caller, ...]:
    """Return the innermost line that over half of these stacks are in, and then its callers.

    If there is no such line, the most frequent one stands for it.
    """
    counts = Counter[tuple[Caller, ...]]()
    for stack, count in Counter(stacks).items():
        counts.update({stack[depth:]: count for depth in range(len(stack))})
    most = [one for one, count in counts.items() if 2 * count > len(stacks)]
    return max(most, key=len) if most else max(counts, key=counts.__getitem__, default=())


def _lineage(deeds: Sequence[Deed]) -> str:
    """Return which arriving message has caused most of them, if any has."""
    [(handled, count)] = Counter(one.handled for one in deeds).most_common(1)
    if not handled:
        return "It did so without handling a message."
    calls = Counter((one.peer, one.call) for one in deeds if one.handled == handled)
    [(usual, _)] = Counter(calls.values()).most_common(1)
    each = (
        f"{usual:,}" if round(count / len(calls)) == usual else f"about {count / len(calls):,.1f}"
    )
    return f"It did so for {len(calls):,} arriving {handled}, each of which caused {each}."


def _is_helper(code: NodeCode, place: Caller) -> bool:
    """Return whether its function has several callers, of which one is rather to blame."""
    text = code.sources.modules.get(place.file, "") if code.sources else ""
    calls = re.findall(rf"(?m)^(?![ \t]*(?:#|//|/?\*)).*\b{re.escape(place.function)}\s*\(", text)
    return len(calls) - 1 > 1  # one of these lines defines it


class Failures:
    """The failures of the code in one run; `has_limits`: whether two endless loops stop it.

    peers: those that crash when this tick ends.
    stop: why the run is stopped; from then on no code is called.
    """

    def __init__(self, has_limits: bool) -> None:
        self.peers: list[int] = []
        self.stop: NodeFailed | None = None
        self._has_limits, self._has_looped = has_limits, False

    def add(self, error: NodeFailed, emit: Emit, is_endless: bool) -> None:
        """Report the crash of a peer."""
        if self.stop:
            return
        if is_endless and self._has_looped:  # each further peer would take as long
            text = "A second peer is in an endless loop."
            self.stop = replace(error, error=text, handled="", limit="time")
            return
        self._has_looped |= is_endless and self._has_limits
        emit(error)
        self.peers.append(error.peer)

    def end_tick(self, now: int, running: Callable[[], list[int]], emit: Emit) -> Sequence[int]:
        """Return the peers that crash now; after the stop, all that are `running`."""
        if stop := self.stop:
            for peer in sorted(running(), key=lambda peer: peer != stop.peer):
                if peer not in self.peers:
                    emit(replace(stop, tick=now, peer=peer))
                    self.peers.append(peer)
        if not self.peers:
            return ()
        failed, self.peers = self.peers, []
        return failed
