"""Stop a run in which a student's code sends or logs far too much, and explain the cause.

The limits count messages and log lines instead of time, so a run stops at the same point on every
machine. Call stacks are examined only once a limit is exceeded, so correct code is not slowed down.
"""

import re
from collections import Counter, deque
from collections.abc import Callable, Hashable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.events import Caller, NodeFailed, RunLimit
from ringscope.peers.python.loading.code import NodeCode
from ringscope.peers.store.node import Emit

#: How many messages ten peers may send, and how many lines they may log, within `WINDOW_TICKS`.
#: They send 32,400 messages if every peer forwards every new heartbeat to all others. They send
#: 72,000 if every peer copies all its keys to their replicas in every tick, as some stores with
#: full marks do. Of 41 public solutions, in `msgdropsinglefailure` or `read`, one sends over 60,000
#: and the others at most 8,432. They log at most 7,104 lines, except for one whose values keep
#: growing.
MAX_IN_WINDOW = {"messages": 100_000, "log": 60_000}
WINDOW_TICKS = 40
#: A log line counts as one extra line for every this many bytes of its text or value.
LINE_BYTES = 200
#: The number of peers and keys in the course's tests.
_PEERS = 10
_KEYS = 100
#: How many messages or lines over the limit are traced. The first few may come from correct code.
_TRACED_EXCESS = 1_000
#: Growth is reported if the busiest tick has this many times the count of an earlier tick.
_GROWTH = 1.5
_WORDS = {
    "messages": ("sent", "messages"),
    "log": ("logged", f"lines (a long line counts as one extra line for every {LINE_BYTES} bytes)"),
}


def scale_of(peers: int, keys: int) -> int:
    """Return the factor by which to raise the limits on messages and log lines for a large run.

    It is cubic in `peers`, because every peer may forward every heartbeat to every other peer.
    """
    peer_factor = -(-(peers**3) // _PEERS**3)  # This division rounds up.
    return peer_factor * max(1, keys // _KEYS)


class ExcessOutput(NamedTuple):
    """A message or log line of `peer`, after the peers had already sent or logged too much.

    Attributes:
        kind: The kind of the message, or "" for a log line.
        locations: The call stack in the student's code, innermost first.
        call: A value that is the same for all output caused by one incoming message.
        handled: The kind of that incoming message, or "" if there was none.
    """

    peer: int
    kind: str
    locations: tuple[Caller, ...]
    call: Hashable
    handled: str


class Allowance:
    """Limits how much all peers together may send or log within a sliding window of ticks.

    Attributes:
        remaining: How many more messages or lines are allowed in this tick. The caller decreases
            it. It is negative once the limit is exceeded.
        deeds: The messages or lines over the limit. The caller appends them.
    """

    def __init__(self, limit: RunLimit, scale: int) -> None:
        self._limit = limit
        self._noun = "log lines" if limit == "log" else "messages"
        self.remaining = self._maximum = MAX_IN_WINDOW[limit] * scale
        self.deeds: list[ExcessOutput] = []
        self._counts: deque[int] = deque()  # One count per finished tick in the window.
        self._remaining_before = self.remaining

    @property
    def is_spent(self) -> bool:
        """Whether the run must stop, because 1,000 messages or lines too many were recorded."""
        return len(self.deeds) >= _TRACED_EXCESS

    def end_tick(self) -> None:
        """Advance the window by one tick, which frees the capacity that its oldest tick used."""
        self._counts.append(self._remaining_before - self.remaining)
        if self.remaining >= 0 and self.deeds:
            self.deeds = []
        if len(self._counts) == WINDOW_TICKS:
            self.remaining += self._counts.popleft()
        self._remaining_before = self.remaining

    def failure(self, now: int, code: NodeCode, excess: str = "") -> NodeFailed:
        """Return the event that stops the run, blaming the line that sent or logged the most.

        If `excess` is given, it replaces the default sentence about which limit was exceeded.
        """
        [(kind, _)] = Counter(deed.kind for deed in self.deeds).most_common(1)
        same_kind = [deed for deed in self.deeds if deed.kind == kind]
        locations = dominant_stack([deed.locations for deed in same_kind])
        blamed = [
            deed
            for deed in same_kind
            if deed.locations[len(deed.locations) - len(locations) :] == locations
        ]
        # Blame the innermost function that is not a helper, such as a wrapper around `send`.
        depth = next((n for n, caller in enumerate(locations) if not _is_helper(code, caller)), 0)
        caller = locations[depth] if locations else Caller(code.name, 0, "the program")
        helper = locations[0] if depth else None
        sentences = [
            excess or self._describe_excess(),
            self._describe_growth(now),
            self._describe_share(len(blamed), kind, helper),
            _describe_trigger(blamed, self._noun),
        ]
        text = " ".join(sentences)
        callers = locations[depth + 1 :]
        return NodeFailed(
            now, blamed[-1].peer, caller.file, caller.line, caller.function, "", text, callers,
            limit=self._limit,
        )  # fmt: skip

    def _describe_excess(self) -> str:
        verb, things = _WORDS[self._limit]
        return (
            f"The peers {verb} {self._maximum - self.remaining:,} {things} within "
            f"{len(self._counts) + 1:,} ticks, and the limit is {self._maximum:,}."
        )

    def _describe_share(self, count: int, kind: str, helper: Caller | None) -> str:
        """Return a sentence saying that the blamed line caused `count` of the `deeds`."""
        verb, _ = _WORDS[self._limit]
        share = f"all of the last {count:,}"
        if count < len(self.deeds):
            share = f"{count:,} of the last {len(self.deeds):,}"
        sentence = f"This line of code {verb} {share} {self._noun}"
        if kind:
            sentence += f", as {kind}"
        if helper:
            sentence += f", through {helper.file}:{helper.line}"
        return f"{sentence}."

    def _describe_growth(self, now: int) -> str:
        counts = [*self._counts, self._remaining_before - self.remaining]
        # Compare the busiest tick with the quietest one before it, ignoring silent ticks.
        last = max(range(len(counts)), key=counts.__getitem__)
        first = min((n for n in range(last + 1) if counts[n]), key=lambda n: (counts[n], -n))
        if counts[last] < _GROWTH * counts[first]:
            return f"The busiest tick had {counts[last]:,} {self._noun}."
        start = now + 1 - len(counts)
        return (
            f"The number of {self._noun} per tick grew from {counts[first]:,} in tick "
            f"{start + first} to {counts[last]:,} in tick {start + last}."
        )


def dominant_stack(stacks: Sequence[tuple[Caller, ...]]) -> tuple[Caller, ...]:
    """Return the longest chain of outer calls that more than half of `stacks` have in common.

    For example, `(a, b, main)` and `(c, b, main)` give `(b, main)`: the innermost call comes first.
    If no chain has a majority, the most frequent one is returned.
    """
    counts = Counter[tuple[Caller, ...]]()
    for stack, count in Counter(stacks).items():
        counts.update({stack[depth:]: count for depth in range(len(stack))})
    majority = [tail for tail, count in counts.items() if 2 * count > len(stacks)]
    return max(majority, key=len) if majority else max(counts, key=counts.__getitem__, default=())


def _describe_trigger(deeds: Sequence[ExcessOutput], noun: str) -> str:
    """Return a sentence on which incoming messages caused the excess output in `deeds`."""
    [(handled, count)] = Counter(deed.handled for deed in deeds).most_common(1)
    if not handled:
        return "The peers were not handling an incoming message when this line ran."
    calls = Counter((deed.peer, deed.call) for deed in deeds if deed.handled == handled)
    [(usual, _)] = Counter(calls.values()).most_common(1)
    if round(count / len(calls)) == usual:
        each = f"{usual:,}"
    else:
        each = f"about {count / len(calls):,.1f}"
    return (
        f"The line ran while the peers handled {len(calls):,} incoming {handled}. The number of "
        f"new {noun} for each incoming message was {each}."
    )


def _is_helper(code: NodeCode, caller: Caller) -> bool:
    """Return whether the function at `caller` seems to be called from several source lines.

    Excess output of such a helper is blamed on its caller instead.
    """
    text = code.sources.modules.get(caller.file, "") if code.sources else ""
    calls = re.findall(rf"(?m)^(?![ \t]*(?:#|//|/?\*)).*\b{re.escape(caller.function)}\s*\(", text)
    return len(calls) - 1 > 1  # One of the matches is the definition.


class Failures:
    """Collects the errors in the user's code during one run. Each error crashes its peer.

    Endless loops waste time, so if `has_limits` is True, the second one stops the whole run.

    Attributes:
        peers: The peers that crash at the end of this tick.
        stop: The failure that stopped the run, or None. Once it is set, no more code is called.
    """

    def __init__(self, has_limits: bool) -> None:
        self.peers: list[int] = []
        self.stop: NodeFailed | None = None
        self._has_limits = has_limits
        self._has_looped = False

    def add(self, error: NodeFailed, emit: Emit, is_endless: bool) -> None:
        """Emit `error`, and mark its peer to crash at the end of the tick.

        `is_endless` means that the error is an endless loop. A second one may stop the whole run
        instead, to save time. After a stop, errors are ignored.
        """
        if self.stop:
            return
        if is_endless and self._has_looped:  # Every further peer would waste as much time.
            text = "A second peer is in an endless loop."
            self.stop = replace(error, error=text, handled="", limit="time")
            return
        self._has_looped |= is_endless and self._has_limits
        emit(error)
        self.peers.append(error.peer)

    def end_tick(self, now: int, running: Callable[[], list[int]], emit: Emit) -> Sequence[int]:
        """Return the peers that crash in this tick because their code failed.

        If the code sent, logged or looped too much, the run is ended by crashing all running peers.
        """
        if stop := self.stop:
            for peer in sorted(running(), key=lambda peer: peer != stop.peer):
                if peer not in self.peers:
                    emit(replace(stop, tick=now, peer=peer))
                    self.peers.append(peer)
        if not self.peers:
            return ()
        failed = self.peers
        self.peers = []
        return failed
