"""The properties of the key-value store: replica placement, durability and consistency."""

from collections.abc import Sequence
from math import inf
from typing import Any

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history.waits import Cure
from ringscope.checking.properties.linearizability import LinearizabilityMonitor
from ringscope.checking.properties.missing_writes import MissingWrite, MissingWriteTracker
from ringscope.checking.properties.property import (
    DISTURBANCES,
    LivenessProperty,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.checking.properties.single_copy import Call
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    OperationEnded,
    OperationStarted,
)
from ringscope.simulation.scenario import Scenario
from ringscope.support import phrasing
from ringscope.workloads.checker import TooHardError, describe_too_hard

#: The maximum number of peers or faults that a verdict lists.
_MAX_LISTED = 6
#: Events that can change the copies or the replica set of a key.
_PLACEMENT_EVENTS: tuple[type[Any], ...] = (CopyStored, CopyDropped, MembersJoined, *DISTURBANCES)


class Replicas(LivenessProperty):
    """The newest version of each key is stored on all its replicas, and on no other peer."""

    events = (OperationEnded, *_PLACEMENT_EVENTS)
    unit = "key"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        # By key, the tick since which it is misplaced. A write to the key restarts this time.
        self._misplaced: dict[str, int] = {}
        self._placed: set[str] = set()  # The keys that have been at their replica set at some time.
        self._has_versions = context.scenario.capabilities.has_versions
        self._values: dict[str, dict[int, str | None]] = {}  # last stored, by key and peer

    def on_event(self, event: AnyEvent) -> None:
        misplaced = self._misplaced
        if (
            isinstance(event, OperationEnded)
            and event.key in misplaced
            and OPERATIONS[event.kind].writes
        ):
            misplaced[event.key] = event.tick
        elif not self._has_versions and isinstance(event, CopyStored):
            self._values.setdefault(event.key, {})[event.peer] = event.value

    def cases(self, now: int) -> int:
        return len(self._placed) + sum(key not in self._placed for key in self._misplaced)

    def deadline(self, since: int) -> int:
        context = self.context
        limits = self.context.limits
        moved = context.deadline(context.last_disturbance, limits.copies)
        return max(moved, context.deadline(min(self._misplaced.values()), limits.write), since)

    def verdict_if_sound(self) -> Verdict:
        copies = self.context.copies
        keys = len(self._placed)
        if not copies.stored() and (copies.lost() or not keys):
            return unchecked(self._explain_missing_keys())
        if not (keys and self.context.membership.rings().members):
            return unchecked("The group has no members.")
        text = "The newest version of each key is stored on all its replicas, and on no other peer."
        return holds(keys, f"{text} {phrasing.were_checked(keys, 'key')}")

    def _explain_missing_keys(self) -> str:
        kind = self.context.scenario.capabilities.kind
        if kind == "store":
            return "No running peer has a key."
        # A user's code may keep its keys where we cannot see them.
        return f"No running peer has a key in `{'ht' if kind == 'C++' else 'self.store'}`."

    def find_problem(self, now: int) -> Verdict | None:
        for key in self.context.changed_keys:
            if self._is_placed(key):
                self._misplaced.pop(key, None)
            else:
                self._misplaced.setdefault(key, now)
        if not self._misplaced:
            return None
        key = min(self._misplaced, key=self._misplaced.__getitem__)
        others = f" ({len(self._misplaced):,} keys are misplaced)"
        text = f"{self._misplacement(key)}{others if len(self._misplaced) > 1 else ''}."
        return Verdict("open", text, key, "misplaced")

    def _is_placed(self, key: str) -> bool:
        copies = self.context.copies
        newest = copies.newest(key)
        held = copies.held.get(key, {})
        if newest is None or not newest[1]:
            return True
        replicas = copies.replica_set(key)
        if not replicas:  # No peer is a member, because the holders still wait to be admitted.
            return True
        if len(held) != len(replicas) or self._newest_holders(key) != set(replicas):
            return False
        self._placed.add(key)
        return True

    def _newest_holders(self, key: str) -> set[int]:
        copies = self.context.copies
        newest = copies.newest(key)
        holders = {peer for peer, copy in copies.held[key].items() if copy == newest}
        if self._has_versions:
            return holders
        # Inferred versions can differ between equal copies, for example if a client has written the
        # same value twice. So we compare the contents instead.
        values = self._values[key]
        contents = {values[peer] for peer in holders}
        return {peer for peer in copies.held[key] if values[peer] in contents}

    def _misplacement(self, key: str) -> str:
        """Return a sentence on which peers should have `key`, and which peers have it instead."""
        copies = self.context.copies
        replicas = sorted(copies.replica_set(key))
        holders = sorted(self._newest_holders(key))
        text = f"Key {key} belongs to {phrasing.peer_list(replicas, _MAX_LISTED)}, but "
        if holders != replicas:
            only = "only " if set(holders) < set(replicas) else ""
            have = phrasing.verb(len(holders))
            return (
                f"{text}{only}{phrasing.peer_list(holders, _MAX_LISTED)} {have} its newest version"
            )
        stale = sorted(copies.held[key].keys() - holders)
        have = phrasing.verb(len(stale))
        return f"{text}{phrasing.peer_list(stale, _MAX_LISTED)} still {have} an old copy"


class Durability(Property):
    """No acknowledged write is ever lost.

    The property holds while running peers have each write, or a later write to the same key. It is
    undecided while a write may survive elsewhere, such as on a crashed peer's disk. It is violated
    once the write cannot come back. A deleted key needs no copy, but its old value must not return.
    """

    events = (OperationStarted, OperationEnded, CopyStored, CopyDropped, *DISTURBANCES)
    unit = "write"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._writes = MissingWriteTracker(context)

    def on_event(self, event: AnyEvent) -> None:
        self._writes.handlers[type(event)](event)

    def can_wait(self) -> bool:
        return self._writes.are_safe

    def check(self, now: int) -> Verdict:
        writes = self._writes
        self.suggested_fixes = ()
        writes.update(now)
        self.looks_again = bool(writes.in_doubt)
        if writes.in_doubt or writes.on_disks:
            self.open_until = int(min(writes.next_loss - 1, self.context.scenario.ticks))
        if writes.lost:
            return self._verdict_if_lost(next(iter(writes.lost.values())))
        if writes.in_doubt:
            return self._verdict_if_in_doubt(next(iter(writes.in_doubt.values())))
        if writes.on_disks:
            return self._verdict_if_on_disks(next(iter(writes.on_disks.values())))
        if early := writes.unstored:
            write = f"A write to key {early.key} was acknowledged at tick {early.tick}"
            return unchecked(f"{write}, but no peer had it in its store at that time.")
        if not writes.count:
            return unchecked("No write has been stored and acknowledged.")
        text = "Each acknowledged write is stored on a running peer."
        return holds(writes.count, f"{text} {phrasing.were_checked(writes.count, 'write')}")

    def cases(self, now: int) -> int:
        return self._writes.count

    def _verdict_if_lost(self, lost: MissingWrite) -> Verdict:
        keys = len(self._writes.lost)
        text = (
            f"{_describe_write(lost)}, but it is lost. No peer has had it since tick {lost.gone}."
        )
        more = f" In total, {keys:,} keys have lost a write." if keys > 1 else ""
        return Verdict("violated", f"{text}{more}", lost.key, "lost-write")

    def _verdict_if_in_doubt(self, missing: MissingWrite) -> Verdict:
        hope = "a message may still bring it back"
        if self._writes.may_hide:
            hope = "a peer may keep the write outside its store, for example in a log"
        elif self._writes.next_loss == inf:
            hope += " when the faults are over"
        text = (
            f"{_describe_write(missing)}. It has not been in any peer's store since tick "
            f"{missing.gone}, but {hope}."
        )
        return Verdict("open", text, missing.key, "missing-write")

    def _verdict_if_on_disks(self, missing: MissingWrite) -> Verdict:
        peers = missing.disks
        keys = len(self._writes.on_disks)
        self.suggested_fixes = (Cure.of(f"Restart peer {peers[0]}", [f"RESTART {peers[0]} KEEP"]),)
        disks = phrasing.verb(len(peers), "disk", "disks")
        owners = phrasing.peer_list(peers, _MAX_LISTED)
        brief = f"Only the {disks} of crashed {owners} can bring back the "
        brief += f"{_name(missing)}{f' ({keys:,} keys are missing a write)' if keys > 1 else ''}."
        whom = phrasing.verb(len(peers), "that peer", "one of them")
        advice = f"Restart {whom} with its disk ({self.suggested_fixes[0].line})."
        text = f"{brief} {advice}"
        return Verdict(
            "open", text, missing.key, "missing-write", peers, brief=brief, advice=advice
        )


def _describe_write(missing: MissingWrite) -> str:
    return f"A write to key {missing.key} was acknowledged at tick {missing.write.ended}"


def _name(missing: MissingWrite) -> str:
    return f"write to key {missing.key} that was acknowledged at tick {missing.write.ended}"


def describe_quorum_gap(scenario: Scenario) -> str:
    """Return a sentence on why the scenario's quorums may not overlap, or "" if they always do."""
    read = scenario.read_quorum
    write = scenario.write_quorum
    replicas = scenario.replicas
    if read + write > replicas and 2 * write > replicas:
        return ""
    return (
        "Quorums are sure to overlap only if R + W > N and 2 W > N. Here the read quorum is R = "
        f"{read}, the write quorum is W = {write}, and the number of replicas is N = {replicas}."
    )


def consistent(checked: int, text: str) -> Verdict:
    """Return the consistency verdict for a run without wrong answers.

    `checked` is the number of answers that followed a successful write. If it is 0, the property is
    untested. Otherwise it holds, with `text` as the reason.
    """
    if not checked:
        return unchecked("No client has received an answer about a key that was written before.")
    return holds(checked, f"{text} {phrasing.were_checked(checked, 'answer')}")


class Consistency(Property):
    """Operations on a key give the same results as if they ran one at a time on a single copy.

    The check uses the results that clients got, not the stored copies (see `linearizability`). No
    store can guarantee this if both sides of a partition accept writes, or if quorums do not
    overlap.
    """

    events = (OperationStarted, OperationEnded)
    unit = "answer"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._verdict: Verdict | None = None  # A violation, or a check that was too expensive.
        self._written: set[str] = set()  # keys with a confirmed write
        # Only answers about written keys count, since a store without memory gets the others right.
        self._checked = 0
        self._calls: dict[int, Call] = {}  # not ended yet, by transaction
        self._keys: dict[str, LinearizabilityMonitor | None] = {}  # None if the check gave up.
        self._answered: dict[str, None] = {}  # keys of operations that ended in this tick
        # The keys and values that clients have written. They are collected until a read returns
        # one.
        self._sent: set[tuple[str, str | None]] = set()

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

    def check(self, now: int) -> Verdict:
        for key in self._answered:
            monitor = self._keys[key]
            assert monitor is not None
            try:
                found = monitor.contradiction()
            except TooHardError as error:
                text = describe_too_hard(f"key {key}", now, error.overlap)
                self._verdict = Verdict("open", text, kind="too-hard")
                self._keys[key] = None
                continue
            if found is not None:
                text = f"Key {key}: {found.text}{self._active_faults(found.calls)}"
                gap = describe_quorum_gap(self.context.scenario)
                last = found.calls[-1]
                self._verdict = Verdict(
                    "violated", f"{text} {gap}".rstrip(), key, "wrong-answer", (last.client,),
                    last.transaction,
                )  # fmt: skip
                self.context.has_missed_write = True
                break
        self._answered = {}
        text = "All results are the same as if each key had only one copy."
        return self._verdict or consistent(self._checked, text)

    def cases(self, now: int) -> int:
        return max(self._checked, 1)

    def _look_for_write(self, event: AnyEvent) -> None:
        """Set `context.has_shown_write` if `event` is a read that returns what a client wrote.

        An outdated value counts too.
        """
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
        faults = list(dict.fromkeys(incident.action.text for incident in active if incident.action))
        if not faults:
            return ""
        were = phrasing.verb(len(faults), "was", "were")
        return f" {phrasing.join_words(faults, _MAX_LISTED)} {were} active during that time."
