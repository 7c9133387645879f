"""Properties of the store."""

from collections.abc import Sequence
from typing import Any, NamedTuple

from ringscope import phrasing
from ringscope.actions.operations import OPERATIONS
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    OperationEnded,
    OperationStarted,
)
from ringscope.history.copies import CopyState
from ringscope.history.properties.linearizability import LinearizabilityMonitor
from ringscope.history.properties.order_search import SearchLimitError
from ringscope.history.properties.property import (
    DISTURBANCES,
    LivenessProperty,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.history.properties.single_copy import Call
from ringscope.history.properties.unstored import UnstoredWrites
from ringscope.protocol.store.messages import Version
from ringscope.scenario import Scenario

#: Sentences name at most this many peers or faults.
_NAMED = 6
#: Events that can change the copies or the replica set of a key.
_MOVES: tuple[type[Any], ...] = (CopyStored, CopyDropped, MembersJoined, *DISTURBANCES)


class Replicas(LivenessProperty):
    """Every key has its newest version at exactly its replica set."""

    events = (OperationEnded, *_MOVES)
    unit = "key"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._misplaced: dict[str, int] = {}  # by key, since when, or since its last write
        self._placed: set[str] = set()  # keys whose value has been at its replica set

    def on_event(self, event: AnyEvent) -> None:
        misplaced = self._misplaced
        if (
            isinstance(event, OperationEnded)
            and event.key in misplaced
            and OPERATIONS[event.kind].writes
        ):
            misplaced[event.key] = event.tick

    def cases(self, now: int) -> int:
        return len(self._placed) + sum(key not in self._placed for key in self._misplaced)

    def deadline(self, since: int) -> int:
        context, limits = self.context, self.context.limits
        moved = context.deadline(context.last_disturbance, limits.copies)
        return max(moved, context.deadline(min(self._misplaced.values()), limits.write), since)

    def judge_sound(self) -> Verdict:
        copies, keys = self.context.copies, len(self._placed)
        if not copies.stored() and (copies.lost() or not keys):
            return unchecked("No running peer has a key.")
        if not (keys and self.context.membership.rings().members):
            return unchecked("There is no member, so no key has a replica set.")
        text = "Every key has its newest version at exactly its replica set."
        return holds(keys, f"{text} {phrasing.were_checked(keys, 'key')}")

    def find_problem(self, now: int) -> Verdict | None:
        for key in self.context.changed_keys:
            if self._is_placed(key):
                self._misplaced.pop(key, None)
            else:
                self._misplaced.setdefault(key, now)
        if not self._misplaced:
            return None
        key = min(self._misplaced, key=self._misplaced.__getitem__)
        others = f" ({len(self._misplaced)} keys are misplaced)"
        text = f"{self._misplacement(key)}{others if len(self._misplaced) > 1 else ''}."
        return Verdict("open", text, key, "misplaced")

    def _is_placed(self, key: str) -> bool:
        copies = self.context.copies
        newest, held = copies.newest(key), copies.held.get(key, {})
        if newest is None or not newest[1]:
            return True
        replicas = copies.replica_set(key)
        if not replicas:  # the holders wait to be admitted, so no peer is a member
            return True
        if len(held) != len(replicas) or any(held.get(peer) != newest for peer in replicas):
            return False
        self._placed.add(key)
        return True

    def _misplacement(self, key: str) -> str:
        """Return where `key` belongs, and which peers have it instead."""
        copies = self.context.copies
        newest, held = copies.newest(key), copies.held[key]
        replicas = sorted(copies.replica_set(key))
        holders = sorted(peer for peer, copy in held.items() if copy == newest)
        text = f"Key {key} belongs to {phrasing.peer_list(replicas, _NAMED)}, but "
        if holders != replicas:
            only = "only " if set(holders) < set(replicas) else ""
            have = phrasing.verb(len(holders))
            return f"{text}{only}{phrasing.peer_list(holders, _NAMED)} {have} its newest version"
        stale = sorted(peer for peer, copy in held.items() if copy != newest)
        have = phrasing.verb(len(stale))
        return f"{text}{phrasing.peer_list(stale, _NAMED)} still {have} an old copy"


class _Loss(NamedTuple):
    """A lost write.

    acknowledged: when the client was told that it had succeeded.
    since, until: from when to when no running peer had it; `until` is None while that lasts.
    found: it came back; otherwise it was overwritten by a newer write.
    """

    version: Version
    acknowledged: int
    since: int
    until: int | None = None
    found: bool = False


class Durability(Property):
    """No acknowledged write is ever lost.

    A running peer has that version or a newer one.  A delete is lost only if an older value is
    back: a key without any copy is deleted.
    """

    events = (OperationStarted, OperationEnded, *_MOVES)
    unit = "write"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._writes: dict[int, CopyState] = {}  # not ended yet, by transaction
        self._acknowledged: dict[str, tuple[CopyState, int]] = {}  # newest of each key, and when
        self._fresh: dict[str, None] = {}  # keys of writes acknowledged in this tick
        self._losses: dict[str, _Loss] = {}
        self._count = 0  # of acknowledged writes
        self._unstored = UnstoredWrites()
        self._infers_copies = not context.scenario.capabilities.has_versions

    def on_event(self, event: AnyEvent) -> None:
        if self._infers_copies:
            self._unstored.on_event(event)
        if isinstance(event, CopyStored):
            if event.cause == "write":
                self._writes[event.version[1]] = (event.version, event.value is not None)
        elif isinstance(event, OperationEnded) and event.transaction in self._writes:
            write = self._writes.pop(event.transaction), event.tick
            if event.outcome == "success":
                self._acknowledged[event.key] = max(write, self._acknowledged.get(event.key, write))
                self._fresh[event.key] = None
                self._count += 1

    def judge(self, now: int) -> Verdict:
        for key in dict.fromkeys([*self.context.changed_keys, *self._fresh]):
            if key in self._acknowledged:
                self._check(now, key, *self._acknowledged[key])
        self._fresh = {}
        if (early := self._unstored.first) and not self._losses:
            write = f"A write to key {early.key} was acknowledged at tick {early.tick}"
            return unchecked(f"{write}, when no peer had it in its store, so it may be lost.")
        if not self._count:
            return unchecked("No write has been stored and acknowledged.")
        if not self._losses:
            text = "A running peer has every acknowledged write."
            return holds(self._count, f"{text} {phrasing.were_checked(self._count, 'write')}")
        key, loss = next(iter(self._losses.items()))
        write = f"the write to key {key} that was acknowledged at tick {loss.acknowledged}"
        more = f" {len(self._losses)} keys lost one." if len(self._losses) > 1 else ""
        if loss.until is None:
            text = f"No running peer has had {write} since tick {loss.since}.{more}"
            return Verdict("violated", text, key, "lost-write")
        end = f"{loss.until}, when it was {'found again' if loss.found else 'overwritten'}"
        text = f"No running peer had {write} from tick {loss.since} to {end}.{more}"
        return Verdict("violated", text, key, "lost-write")

    def cases(self, now: int) -> int:
        return self._count

    def _check(self, now: int, key: str, acknowledged: CopyState, tick: int) -> None:
        newest, loss = self.context.copies.newest(key), self._losses.get(key)
        if newest is not None and newest >= acknowledged:
            if loss is not None and loss.until is None:
                self._losses[key] = loss._replace(until=now, found=newest[0] == loss.version)
        elif loss is None and (newest is not None or acknowledged[1]):
            self._losses[key] = _Loss(acknowledged[0], tick, now)


def describe_quorum_gap(scenario: Scenario) -> str:
    """Return why two quorums may have no replica in common; empty if they always have one."""
    read, write, replicas = scenario.read_quorum, scenario.write_quorum, scenario.replicas
    if read + write > replicas and 2 * write > replicas:
        return ""
    return (
        "Quorums overlap only if R + W > N and 2 W > N, "
        f"but R = {read}, W = {write} and N = {replicas}."
    )


def consistent(checked: int, text: str) -> Verdict:
    """Return the verdict on right answers, of which so many followed a confirmed write."""
    if not checked:
        return unchecked("No client has got an answer about a key that was written before.")
    return holds(checked, f"{text} {phrasing.were_checked(checked, 'answer')}")


class Consistency(Property):
    """Operations on a key end as if executed one by one on a single copy.

    Judged by the results that clients got, not by copies; see `linearizability`.  No store can
    guarantee it while the cluster is partitioned and both sides accept writes, or if quorums do not
    overlap.
    """

    events = (OperationStarted, OperationEnded)
    unit = "answer"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._verdict: Verdict | None = None  # a violation, or that a key was too hard
        self._written: set[str] = set()  # keys with a confirmed write
        self._checked = 0  # answers about those keys; any other is right for a store without memory
        self._calls: dict[int, Call] = {}  # not ended yet, by transaction
        self._keys: dict[str, LinearizabilityMonitor | None] = {}  # None: too hard to check
        self._answered: dict[str, None] = {}  # keys of operations that ended in this tick
        self._sent: set[tuple[str, str | None]] = set()  # keys and values, until one is read

    def on_event(self, event: AnyEvent) -> None:
        if not self.context.has_shown_write:
            self._look_for_write(event)
        if self._verdict and self._verdict.standing == "violated":
            return
        if isinstance(event, OperationStarted):
            self._calls[event.transaction] = call = Call.from_event(event)
            if event.key not in self._keys:
                self._keys[event.key] = LinearizabilityMonitor()
            if monitor := self._keys[event.key]:
                monitor.add_call(call)
        elif isinstance(event, OperationEnded) and event.transaction in self._calls:
            call = self._calls.pop(event.transaction).completed(event)
            if monitor := self._keys[event.key]:
                monitor.add_call(call)
                if call.answered:
                    self._answered[event.key] = None
                    self._checked += event.key in self._written
                    if not call.observes:
                        self._written.add(event.key)

    def can_wait(self) -> bool:
        return not (self._answered or self._verdict)

    def judge(self, now: int) -> Verdict:
        for key in self._answered:
            monitor = self._keys[key]
            assert monitor is not None
            try:
                found = monitor.contradiction(now)
            except SearchLimitError:
                text = f"Key {key} had too many concurrent operations to check whether an order "
                self._verdict = Verdict("open", f"{text}explains their results.", kind="too-hard")
                self._keys[key] = None
                continue
            if found is not None:
                text = f"Key {key}: {found.text}{self._active_faults(found.calls)}"
                gap, last = describe_quorum_gap(self.context.scenario), found.calls[-1]
                self._verdict = Verdict(
                    "violated", f"{text} {gap}".rstrip(), key, "wrong-answer", (last.client,),
                    last.transaction,
                )  # fmt: skip
                self.context.has_missed_write = True
                break
        self._answered = {}
        text = "A single copy of each key could have given all results."
        return self._verdict or consistent(self._checked, text)

    def cases(self, now: int) -> int:
        return max(self._checked, 1)

    def _look_for_write(self, event: AnyEvent) -> None:
        """Note whether a read returns a value that a client has sent, be it stale or not."""
        if isinstance(event, OperationStarted) and OPERATIONS[event.kind].stores:
            self._sent.add((event.key, event.value))
        elif isinstance(event, OperationEnded) and not OPERATIONS[event.kind].writes:
            is_known = (event.key, event.value) in self._sent
            self.context.has_shown_write = is_known and event.outcome == "success"

    def _active_faults(self, calls: Sequence[Call]) -> str:
        """Return a sentence about the faults that were active during or between `calls`."""
        first = min(call.started for call in calls)
        last = max(call.ended or call.started for call in calls)
        active = self.context.faults_in_force(first, last)
        faults = list(dict.fromkeys(one.action.text for one in active if one.action))
        if not faults:
            return ""
        were = phrasing.verb(len(faults), "was", "were")
        return f" {phrasing.join_words(faults, _NAMED)} {were} active meanwhile."
