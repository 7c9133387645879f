"""Check durability and convergence from what clients read, wherever a user's node keeps its data.

Looking at each node's `store` attribute is not always enough. A node may keep its values in another
attribute, and a write that is in no `store` may still be on a disk. But if every peer answers a
read without the write, long after the last fault, then the write is lost. And if two peers then
give different answers, their copies differ.
"""

from collections import defaultdict
from dataclasses import dataclass, field
from math import inf

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.properties import convergence, store
from ringscope.checking.properties.fault_free import FaultFreeProperty
from ringscope.checking.properties.property import PropertyContext, Verdict, holds
from ringscope.events import (
    AnyEvent,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
)
from ringscope.support.phrasing import were_checked


@dataclass
class _Write:
    """A client's write. `value` is None for a delete, and `ended` is infinite until it succeeds."""

    value: str | None
    started: int
    ended: float = inf


@dataclass
class _Key:
    """The writes and reads of one key, as clients have seen them.

    Attributes:
        writes: By transaction, the writes that were not refused.
        newest: The acknowledged write that began last.
        read_at: The start tick of the last read that returned `newest` or a later write.
        lacking: The peers that have returned an outdated result, after that read and after the last
            fault.
    """

    writes: dict[int, _Write] = field(default_factory=dict)
    newest: _Write | None = None
    read_at: int = -1
    lacking: set[int] = field(default_factory=set)


class Durability(store.Durability, FaultFreeProperty):
    """No acknowledged write is ever lost."""

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._keys: dict[str, _Key] = defaultdict(_Key)
        self._started: dict[int, int] = {}  # by transaction, the tick
        self._last_stop = 0  # The last tick in which a peer crashed or left.
        self._reads_fault_free_since = -1  # The start of the fault-free period of `_Key.lacking`.
        self._lost: Verdict | None = None

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        FaultFreeProperty.on_event(self, event)
        if isinstance(event, PeerFailed | PeerLeft):
            self._last_stop = event.tick
        elif isinstance(event, OperationStarted):
            self._on_started(event)
        elif isinstance(event, OperationEnded) and event.transaction in self._started:
            self._on_ended(event, self._started.pop(event.transaction))

    def can_wait(self) -> bool:
        return self._lost is None and super().can_wait()

    def due_record(self, now: int) -> None:  # type: ignore[override]
        """Return None. Unlike a liveness property, durability has no deadline to report on."""

    def check(self, now: int) -> Verdict:
        verdict = super().check(now)
        if self._lost:
            self.suggested_fixes = ()
            return self._lost
        written = [key for key in self._keys.values() if key.newest]
        were_all_read = written and all(key.read_at >= self._last_stop for key in written)
        if verdict.kind == "unchecked" and were_all_read:
            text = "A client has read the last acknowledged write of each key."
            return holds(len(written), f"{text} {were_checked(len(written), 'write')}")
        return verdict

    def _on_started(self, event: OperationStarted) -> None:
        self._started[event.transaction] = event.tick
        if event.writes:
            value = event.value if OPERATIONS[event.kind].stores else None
            self._keys[event.key].writes[event.transaction] = _Write(value, event.tick)

    def _on_ended(self, event: OperationEnded, started: int) -> None:
        key = self._keys[event.key]
        if event.outcome not in ("success", "failure"):
            return
        if (write := key.writes.get(event.transaction)) is None:
            self._on_read(event, started, key)
        elif event.outcome == "failure":
            del key.writes[event.transaction]
        else:
            write.ended = event.tick
            if key.newest is None or started >= key.newest.started:
                key.newest = write
                key.read_at = -1
                key.lacking = set()

    def _on_read(self, event: OperationEnded, started: int, key: _Key) -> None:
        if (newest := key.newest) is None or started < newest.ended:
            return
        value = event.value if event.outcome == "success" else None
        ends = [write.ended for write in key.writes.values() if write.value == value]
        if any(ended >= newest.started for ended in ends):
            key.read_at = started
            key.lacking = set()
        # A value that no client has written may have been computed, so it proves nothing.
        elif (ends or value is None) and started >= self.due_from(int(newest.ended)):
            self._on_missing(event, key, newest)

    def _on_missing(self, event: OperationEnded, key: _Key, newest: _Write) -> None:
        if self._reads_fault_free_since != self.fault_free_since():
            self._reads_fault_free_since = self.fault_free_since()
            for other in self._keys.values():
                other.lacking.clear()
        key.lacking.add(event.coordinator)
        if key.lacking >= set(self.context.presence.up) and not self._writes.has_unread_disks:
            text = (
                f"A write to key {event.key} was acknowledged at tick {newest.ended}, but it is "
                "lost. Every running peer has given a read result that does not show this write, "
                f"although there has been no fault since tick {self.fault_free_since()}."
            )
            self._lost = self._lost or Verdict(
                "violated", text, event.key, "wrong-answer", (event.coordinator,), event.transaction
            )


class Convergence(convergence.Convergence):
    """After enough time without faults and writes, all copies of a key are equal.

    If the node has never put a key into its `store`, the answers to reads are compared instead.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._has_copies = False
        self._reads: dict[int, int] = {}  # by transaction, the tick in which it began
        self._written: dict[str, int] = {}  # by key, the last tick in which a write began or ended
        # By key, the start tick and the end event of the last read after the recovery time.
        self._last_answers: dict[str, tuple[int, OperationEnded]] = {}
        self._agreed: set[str] = set()  # the keys for which two peers have given the same answer
        self._disagreement: Verdict | None = None

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        self._has_copies |= isinstance(event, CopyStored)
        if isinstance(event, OperationStarted) and not event.writes:
            self._reads[event.transaction] = event.tick
        elif isinstance(event, OperationEnded) and event.transaction in self._reads:
            self._on_read(event, self._reads.pop(event.transaction))
        elif isinstance(event, OperationStarted | OperationEnded):
            self._written[event.key] = event.tick

    def check(self, now: int) -> Verdict:
        verdict = super().check(now)
        if self._has_copies or not (self._agreed or self._disagreement):
            return verdict
        text = f"Different peers gave the same answer. {were_checked(len(self._agreed), 'key')}"
        return self._disagreement or holds(len(self._agreed), text)

    def _on_read(self, read: OperationEnded, started: int) -> None:
        if read.outcome not in ("success", "failure") or read.key not in self._written:
            return
        due_from = self.due_from(self._written[read.key])
        if started < due_from:
            return
        other_started, other = self._last_answers.get(read.key, (-1, read))
        self._last_answers[read.key] = started, read
        if other_started < due_from or other.coordinator == read.coordinator:
            return
        self.mark_due(bool(self.context.presence.down))
        if _answer(other) != _answer(read):
            text = (
                f"The copies of key {read.key} differ: peer {other.coordinator} read "
                f"{_answer(other)} at tick {other.tick}, and peer {read.coordinator} read "
                f"{_answer(read)} at tick {read.tick}."
            )
            self._disagreement = self._disagreement or Verdict(
                "violated", text, read.key, "wrong-answer", (read.coordinator,), read.transaction
            )
        elif read.outcome == "success":
            self._agreed.add(read.key)


def _answer(read: OperationEnded) -> str:
    return f"'{read.value}'" if read.outcome == "success" else "no value"
