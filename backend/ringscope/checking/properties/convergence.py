"""The convergence property for users' nodes: all copies of a key eventually become equal.

Convergence requires a copy on certain peers. If the node calls `replicas`, these are the replicas
of the key. Otherwise, they are the peers that had a copy before, and the peers that answered a
client about the key without asking others. Some nodes use neither `store` nor a workload. Ringscope
then checks that reads at different peers return the same value.
"""

from ast import literal_eval
from collections import defaultdict
from functools import lru_cache

from ringscope.checking.properties.fault_free import QuietProperty
from ringscope.checking.properties.property import (
    DISTURBANCES,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.checking.properties.relapses import KeyChanges, describe_relapse
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
)
from ringscope.peers.python.values import shorten
from ringscope.support.phrasing import join_words, peer_set, verb, were_checked


class Convergence(QuietProperty):
    """After enough time without faults and writes, all copies of a key are equal.

    If the node uses the ring, the key's replicas are compared. Otherwise we compare the running
    peers that once had the key, or that answered a request for it at once.

    With `Recovery.is_strict`, the copies must also stay equal. They may differ for a while when a
    new value appears, because a node may change a key on its own.
    """

    events = (
        OperationStarted, OperationEnded, CopyStored, CopyDropped, MembersJoined, MembersRemoved,
        *DISTURBANCES,
    )  # fmt: skip
    unit = "key"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._values: dict[str, dict[int, str]] = defaultdict(dict)  # by key and running peer
        self._serving: dict[str, set[int]] = defaultdict(set)  # by key
        self._pending: dict[int, OperationStarted] = {}  # by transaction
        self._changed: dict[str, None] = {}  # The keys that changed in this tick.
        # By key, the tick since which its copies differ. A write to the key restarts this time.
        self._differing: dict[str, int] = {}
        self._stored: dict[str, int] = {}  # By key, the tick in which a copy last changed.
        self._partial: dict[str, None] = {}  # The keys that only some of the peers have.
        self._equal: set[str] = set()  # The keys with two or more copies that are all equal.
        self._violation: Verdict | None = None
        self._is_final = False  # The violation stays, even if the copies become equal.
        self._changes = KeyChanges()

    def on_event(self, event: AnyEvent) -> None:
        self._changes.on_event(event)
        match event:
            case MembersRemoved():
                pass
            case OperationStarted():
                self._pending[event.transaction] = event
                if event.writes:
                    self.restart_time(event.tick)
            case OperationEnded():
                started = self._pending.pop(event.transaction)
                if started.tick == event.tick:
                    self._add_serving_peer(event.coordinator, event.key)
                if event.key in self._differing and started.writes:
                    self._differing[event.key] = event.tick
            case CopyStored(value=str(value)):
                self._values[event.key][event.peer] = value
                self._stored[event.key] = event.tick
                self._add_serving_peer(event.peer, event.key)
            case CopyStored() | CopyDropped():
                self._values[event.key].pop(event.peer, None)
                self._stored[event.key] = event.tick
                self._changed[event.key] = None
            case _:
                super().on_event(event)
                if isinstance(event, PeerFailed | PeerLeft):
                    for held in self._values.values():
                        held.pop(event.peer, None)
                self._changed |= dict.fromkeys(self._values)

    def check(self, now: int) -> Verdict:
        for key in self._changed:
            was_equal = key not in self._differing
            self._compare(now, key)
            if was_equal and key in self._differing:
                self._check_relapse(now, key)
        self._changed = {}
        if self._violation and (self._is_final or self._violation.key in self._differing):
            return self._violation
        self._violation = None
        if self._differing:
            key = min(self._differing, key=self._differing.__getitem__)
            since = self._differing[key]
            # The text omits the values, or the verdict would change in most ticks of a recovery.
            problem = Verdict("open", f"The copies of key {key} differ.", key, "copies-differ")
            verdict = self.verdict_on(now, problem, since)
            if verdict.standing == "violated":
                problem = problem._replace(text=self._describe(key))
                verdict = self._violation = self.verdict_on(now, problem, since)
                self._is_final = self.recovery.has_hard_deadline
            return verdict
        self.open_until = self.context.scenario.ticks
        if (partial := next(iter(self._partial), None)) is not None:
            text = (
                f"Some peers do not have key {partial}, and no client has asked those peers for it."
            )
            return unchecked(text)
        if not self._values:
            return unchecked("No peer has had a key in `self.store` yet.")
        if not (keys := len(self._equal)):
            where = " at its replicas" if self.context.scenario.capabilities.uses_ring else ""
            return unchecked(f"No key has two copies{where}.")
        return holds(keys, f"All copies of each key are equal. {were_checked(keys, 'key')}")

    def cases(self, now: int) -> int:
        return len(self._equal) + len(self._differing)

    def _check_relapse(self, now: int, key: str) -> None:
        """Record a violation if the copies of `key` differ again, long after any fault or write.

        Call this when equal copies begin to differ. It has no effect without `Recovery.is_strict`.
        """
        since = max(self._changes.last_change(key), self.fault_free_since())
        if self.recovery.is_strict and not self._is_final and now >= self.due_from(since):
            text = f"{self._describe(key)} {describe_relapse(now, since)}"
            self._violation = Verdict("violated", text, key, "copies-differ")
            self._is_final = True

    def _add_serving_peer(self, peer: int, key: str) -> None:
        self._serving[key].add(peer)
        self._changed[key] = None

    def _compare(self, now: int, key: str) -> None:
        copies = self._copies(key)
        if len(copies) > 1:
            self._differing.setdefault(key, self._stored.get(key, now))
        else:
            self._differing.pop(key, None)
        held = len(self._values.get(key, ()))
        if len(copies) == 1 and copies[0][0] is not None and len(copies[0][1]) > 1:
            self._equal.add(key)
        else:
            self._equal.discard(key)
        if (
            0 < held < len(self.context.presence.up)
            and not self.context.scenario.capabilities.uses_ring
        ):
            self._partial[key] = None
        else:
            self._partial.pop(key, None)

    def _copies(self, key: str) -> list[tuple[str | None, list[int]]]:
        """Group the peers that should have `key` by their value (None for a missing copy)."""
        held = self._values.get(key, {})
        peers = self._serving[key].intersection(self.context.presence.up)
        if self.context.scenario.capabilities.uses_ring:
            peers = set(self.context.copies.replica_set(key))
        found: list[tuple[str | None, list[int]]] = []
        for peer in sorted(peers):
            value = held.get(peer)
            if same := next((group for other, group in found if _are_equal(value, other)), None):
                same.append(peer)
            else:
                found.append((value, [peer]))
        return found

    def _describe(self, key: str) -> str:
        parts = [
            f"{peer_set(peers)} {verb(len(peers))} "
            + ("no value" if value is None else f"'{shorten(value)}'")
            for value, peers in self._copies(key)
        ]
        return f"The copies of key {key} differ: {join_words(parts, 4)}."


def _are_equal(text: str | None, other: str | None) -> bool:
    """Return whether two `repr` strings describe equal values, ignoring the order of dict items."""
    if text == other or text is None or other is None:
        return text == other
    return "{" in text and len(text) == len(other) and _parsed(text) == _parsed(other)


@lru_cache(maxsize=64)
def _parsed(text: str) -> object:
    try:
        return literal_eval(text)
    except ValueError, SyntaxError, TypeError, RecursionError, MemoryError:
        return text
