"""Explain a key: which peers stored or lost its copies, what repair did, and what a read gets."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property

import msgspec
from msgspec.structs import replace

from ringscope.analysis.why.causes import (
    CauseTracker,
    incident_steps,
    is_random_fault,
    lines_of,
    merge_facts,
    notice_facts,
)
from ringscope.analysis.why.damaged_keys import KeyAudits
from ringscope.analysis.why.explanation import (
    Explanation,
    ExplanationStep,
    as_essential,
    in_order,
    new_explanation,
    new_step,
)
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import (
    ClientGot,
    CopiesChanged,
    CopiesNow,
    KeyHolders,
    NoCopySent,
)
from ringscope.analysis.why.facts.keys import (
    DAMAGE_WORDS,
    AuditRead,
    CopiesNotRestored,
    CopiesUnseen,
    KeyDamaged,
    name_key,
)
from ringscope.analysis.why.minimal_causes import Actions, actions_of, all_causes, takes_all
from ringscope.analysis.why.missing_messages import MissingMessages, naming_key, trace_messages
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.nodes.handler_calls import HandlerTracker
from ringscope.analysis.why.nodes.handler_steps import call_steps
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.events import (
    CopyDropped,
    CopyStored,
    MembersRemoved,
    OperationEnded,
    PeerFailed,
    PeerLeft,
)
from ringscope.peers.store.messages import TRANSACTION, Version
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.workloads.answers import shown_answer

#: The most steps about changes of copies, about missing messages, and about handler calls.
_CHANGES = 5
_MISSING = 2
_CALLS = 2


class WhyKey(msgspec.Struct, frozen=True, tag=True):
    """Query: why is `key` damaged, or else why do only some peers have its newest copy?

    The answer describes the end of the run, or the state after tick `before` - 1 if that is given.
    """

    key: str
    before: int | None = None

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain the key. Raises `QueryError` if it is not damaged, and no peer has stored it."""
        until = rerun.until if self.before is None else min(self.before, rerun.until)
        audits = KeyAudits(rerun, until)
        if damage := audits.damaged_keys().get(self.key):
            return _explain_damage(rerun, audits, KeyDamaged(until - 1, (), self.key, damage))
        copies = KeyCopies(rerun, self.key, until - 1)
        now = copies.now
        state = "not repaired" if now.lacking else "stored where it is"
        question = f"Why is key {self.key} {state}?"
        return new_explanation(
            rerun, question, [now], copies.between(), tick=now.tick, key=self.key
        )


def _explain_damage(rerun: Rerun, audits: KeyAudits, damaged: KeyDamaged) -> Explanation:
    key = damaged.key
    history = _KeyHistory(rerun, key, damaged.tick)

    def happens_without(actions: Actions) -> bool:
        return not audits.is_intact_without(key, actions)

    def may_be_coincidence(actions: Actions, found: Sequence[Incident]) -> bool:
        if actions <= set(actions_of(near)):
            return False
        # Without a crash or start, other peers coordinate the operations. And without any action,
        # a random fault hits other messages.
        changes = [incident for incident in every if incident.kind in (*ABSENCES, *STARTS)]
        return not actions.isdisjoint(actions_of(changes)) or any(map(is_random_fault, found))

    missed = history.missed_messages()
    near = [*history.stops, *missed.incidents]
    every = history.incidents.all
    roots = all_causes(happens_without, near, (), every, may_be_coincidence).roots
    others = [incident for incident in history.stops_and_restarts() if incident not in roots]
    steps = in_order(
        incident_steps(roots),
        as_essential(incident_steps(others, "cause")),
        history.copy_steps(),
        history.write_steps(),
        list(missed.steps())[-_MISSING:],
    )
    if damaged.damage in ("lost", "unanswered") and (shortage := history.find_shortage()):
        # The headline states this fact, so the short form does not repeat it.
        steps.append(replace(new_step(shortage, "missing"), importance="detail"))
    steps += as_essential([new_step(history.holders())])
    read = _describe_read(rerun, damaged, audits.checked_keys()[key].read)
    answer: list[AnyFact] = [damaged]
    if roots:
        answer.append(audits.describe_cost([key], lines_of(roots)))
    return new_explanation(
        rerun,
        f"Why is {name_key(key)} {DAMAGE_WORDS[damaged.damage]}?",
        answer,
        [*steps, new_step(read, "effect")],
        key=key,
        without=lines_of(roots),
        takes_all=takes_all(happens_without, actions_of(roots)),
    )


def _describe_read(rerun: Rerun, damaged: KeyDamaged, read: OperationEnded | None) -> AuditRead:
    if read is None:
        return AuditRead(damaged.tick, (), damaged.key, None)
    got = ""
    if read.outcome == "success" and read.value is not None:
        got = shown_answer(read.value) if rerun.scenario.workload else f"'{read.value}'"
    return AuditRead(damaged.tick, (read.coordinator,), damaged.key, read.outcome, got, read.logged)


class _KeyHistory:
    """What happened to all copies of `key`, old or new, up to and including tick `last`.

    Attributes:
        stops: The crashes and leaves of peers while they had a copy.
    """

    def __init__(self, rerun: Rerun, key: str, last: int) -> None:
        self.incidents = CauseTracker()
        self.stops: list[Incident] = []
        self._rerun = rerun
        self._key = key
        self._last = last
        self._changes: list[CopyStored | CopyDropped] = []
        self._held: dict[int, str | None] = {}
        self._held_by_tick: dict[int, dict[int, str | None]] = {}  # After each tick with a change.
        self._last_write: OperationEnded | None = None  # It is the last one that was confirmed.
        for span in rerun.spans(last + 1):
            self.incidents.on_tick(span)
            for event in span.events:
                if isinstance(event, PeerFailed | PeerLeft):
                    self._on_stop(event)
                elif isinstance(event, CopyStored | CopyDropped) and event.key == key:
                    self._on_change(event)
                elif isinstance(event, OperationEnded) and event.key == key:
                    is_write = rerun.cache.operations[event.transaction].writes
                    if is_write and event.outcome == "success":
                        self._last_write = event

    def _on_stop(self, event: PeerFailed | PeerLeft) -> None:
        if event.peer in self._held:
            del self._held[event.peer]
            self._held_by_tick[event.tick] = dict(self._held)
            if stop := self.incidents.last(event.peer, event.tick, *ABSENCES):
                self.stops.append(stop)

    def _on_change(self, event: CopyStored | CopyDropped) -> None:
        self._changes.append(event)
        if isinstance(event, CopyStored):
            self._held[event.peer] = event.value
        else:
            self._held.pop(event.peer, None)
        self._held_by_tick[event.tick] = dict(self._held)

    @property
    def _write_ticks(self) -> range:
        """The ticks from the start to the end of the last confirmed write."""
        if self._last_write is None:
            return range(0)
        started = self._rerun.cache.operations[self._last_write.transaction]
        return range(started.tick, self._last_write.tick + 1)

    def write_steps(self) -> list[ExplanationStep]:
        """Return a step for the last confirmed write, which the audit expects to find."""
        write = self._last_write
        if write is None:
            return []
        name = self._rerun.cache.operations[write.transaction].asked
        got = ClientGot(write.tick, (write.coordinator,), write.transaction, "success", name=name)
        return as_essential([new_step(got)])

    def copy_steps(self) -> list[ExplanationStep]:
        """Return the holders before that write, the write's changes, and the latest changes."""
        ticks = self._write_ticks
        facts = merge_facts(map(CopiesChanged.of, self._changes))
        during = [fact for fact in facts if fact.tick in ticks]
        after = [fact for fact in facts if fact.tick >= ticks.stop]
        steps = [new_step(fact) for fact in (*during[:_CHANGES], *after[-_CHANGES:])]
        if len(after) > _CHANGES:
            skipped = after[:-_CHANGES]
            steps.append(new_step(self._holders_after(skipped[-1].tick)))
        if (before := self._holders_after(ticks.start - 1)).holders:
            steps.append(new_step(before))
        return as_essential(steps)

    def stops_and_restarts(self) -> Iterator[Incident]:
        """Yield the latest `stops`, each with the restart that followed it."""
        for stop in self.stops[-2 * _CHANGES :]:
            yield stop
            if stop.peer and stop.ended is not None:
                yield from filter(None, [self.incidents.last(stop.peer, stop.ended, *STARTS)])

    def missed_messages(self) -> MissingMessages:
        """Return the messages about the key that were sent during that write, but not received."""
        # One more tick shows whether the messages of the write's last tick have arrived.
        ticks = range(self._write_ticks.start, min(self._write_ticks.stop, self._last) + 1)
        sent, received = trace_messages(self._rerun, ticks, naming_key(self._key))
        missed = [message for message in sent if message.id not in received]
        return MissingMessages(missed, self.incidents, ticks[-1])

    def holders(self) -> KeyHolders | CopiesUnseen:
        """State which running peers have which value at the end."""
        if self._rerun.scenario.code and not self._changes:
            return CopiesUnseen(self._last, (), self._key)
        return self._holders_after(self._last)

    def find_shortage(self) -> CopiesNotRestored | None:
        """State since when the same peers, fewer than the replicas, have been the only holders."""
        scenario = self._rerun.scenario
        holders: list[int] = []
        since = 0
        most_holders = 0
        for tick, held in self._held_by_tick.items():
            peers = sorted(peer for peer, value in held.items() if value is not None)
            if peers != holders:
                holders = peers
                since = tick
                most_holders = max(most_holders, len(peers))
        # If we have never seen all copies, the code may keep some where we cannot see them.
        is_short = 0 < len(holders) < scenario.replicas <= most_holders
        if not (scenario.capabilities.uses_ring and is_short and since < self._last):
            return None
        return CopiesNotRestored(self._last, holders, self._key, since)

    def _holders_after(self, tick: int) -> KeyHolders:
        changed = max((other for other in self._held_by_tick if other <= tick), default=None)
        held = {} if changed is None else self._held_by_tick[changed]
        holders: dict[str, list[int]] = defaultdict(list)
        for peer, value in sorted(held.items()):
            if value is not None:
                holders[value].append(peer)
        return KeyHolders(tick, (), self._key, 0, dict(holders))


class KeyCopies:
    """The history of the copies of `key` up to and including tick `last`.

    The attribute `now` describes the final state: which peers have the newest copy, and which
    should have it but do not. Raises `QueryError` if no peer has stored the key by then.
    """

    def __init__(self, rerun: Rerun, key: str, last: int) -> None:
        self._rerun = rerun
        self._key = key
        self._last = last
        self._incidents = CauseTracker()
        self._events: list[CopyStored | CopyDropped] = []
        self._removals: list[MembersRemoved] = []
        membership = MembershipMatrix()
        copies = CopyTracker(membership, rerun.scenario.placement)
        self._record(EventDispatcher([membership, copies]))

        stored = [event for event in self._events if isinstance(event, CopyStored)]
        if not stored and rerun.scenario.code:
            raise QueryError(
                f"no peer had the key {key[:40]!r} in `ht` (C++) or `self.store` (Python) in the "
                f"first {last + 1} ticks; Ringscope cannot see keys that are kept elsewhere"
            )
        if not stored:
            raise QueryError(f"no peer stored the key {key[:40]!r} in the first {last + 1} ticks")
        self._newest = max(stored, key=lambda event: event.version)
        versions = self._newest_versions(stored)
        # The last tick in which each peer stored the newest copy.
        self._holders = {event.peer: event.tick for event in stored if event.version in versions}
        held = copies.held.get(key, {})
        have = sorted(peer for peer, copy in held.items() if copy[0] in versions)
        due = self._due_peers(membership, copies)
        lacking = sorted(due - set(have)) if self._newest.value is not None else []
        self.now = CopiesNow(last, have, key, self._newest.value, lacking)

    def _record(self, dispatcher: EventDispatcher) -> None:
        for tick in self._rerun.spans(self._last + 1):
            self._incidents.on_tick(tick)
            dispatcher.dispatch(tick.events)
            for event in tick.events:
                if isinstance(event, CopyStored | CopyDropped) and event.key == self._key:
                    self._events.append(event)
                elif isinstance(event, MembersRemoved):
                    self._removals.append(event)

    def _newest_versions(self, stored: Sequence[CopyStored]) -> set[Version]:
        """Return the versions that count as the newest copy."""
        newest = self._newest
        versions = {newest.version}
        if self._rerun.scenario.capabilities.recovery.is_strict:
            # Like the property `replicas`, treat copies with equal values as the same copy,
            # whatever their versions.
            latest = {event.peer: event for event in stored}.values()
            versions |= {event.version for event in latest if event.value == newest.value}
        return versions

    def _due_peers(self, membership: MembershipMatrix, copies: CopyTracker) -> set[int]:
        """Return the peers that should have the key: its replicas, or all running peers."""
        if self._rerun.scenario.capabilities.uses_ring:
            return set(copies.replica_set(self._key))
        return {index + 1 for index, is_up in enumerate(membership.up) if is_up}

    def between(self) -> list[ExplanationStep]:
        """Return explanation steps on how peers stored, lost and repaired the newest copy."""
        facts = [
            CopiesChanged.of(event) for event in self._events if event.tick >= self._newest.tick
        ]
        first, *later = merge_facts(facts)
        changes = map(new_step, [first, *later[1 - _CHANGES :]])
        return in_order(changes, incident_steps(self._stops, "cause"), self.repair_steps())

    @cached_property
    def _stops(self) -> list[Incident]:
        """The crashes and leaves of peers that had the newest copy."""
        return [
            stop
            for stop in self._incidents.all
            if stop.kind in ABSENCES and stop.peer in self._holders
            if self._holders[stop.peer] <= stop.began
        ]

    def repair_steps(self) -> Iterator[ExplanationStep]:
        """Yield explanation steps that show why some peers still lack the newest copy.

        The steps show whether the loss of a copy was noticed, and what happened to the messages
        about the key. There are steps only if some peers have the copy and others are missing it.
        """
        from ringscope.analysis.why.nodes.story import story_ticks

        if not (self.now.lacking and self.now.peers):
            return
        yield from self._removal_steps()
        first = max(story_ticks(self._rerun, self._last).start, self._write_start_tick)
        ticks = range(first, self._last + 1)
        named, received = trace_messages(self._rerun, ticks, naming_key(self._key))
        since = max(self._stops[-1].began, first) if self._stops else first
        sent = [
            message
            for message in named
            if message.tick >= since and message.target in self.now.lacking
        ]
        # If no message names the key at all, a student may use a format that we cannot read. Then
        # we cannot claim that nothing was sent.
        if named and not sent:
            yield new_step(NoCopySent(self._last, self.now.lacking, self._key, since), "missing")
        missed = (message for message in sent if message.id not in received)
        yield from list(MissingMessages(missed, self._incidents, self._last).steps())[-_MISSING:]
        yield from self._handler_steps([message for message in sent if message.id in received])

    def _removal_steps(self) -> Iterator[ExplanationStep]:
        """Show whether the peers with the copy removed the last peers that stopped with it."""
        since = self._stops[-1].began if self._stops else self._newest.tick
        gone = [stop.peer for stop in self._stops if stop.began == since and stop.peer]
        removals = (removal for removal in self._removals if removal.tick >= since)
        return map(new_step, notice_facts("removed", removals, gone, self.now.peers))

    def _handler_steps(self, arrived: Sequence[TracedMessage]) -> list[ExplanationStep]:
        """Show how a user's code handled the last of the `arrived` messages, except for reads."""
        operations = self._rerun.cache.operations
        reads = {number for number, started in operations.items() if not started.writes}
        shown = [message for message in arrived if message.transaction not in reads][-_CALLS:]
        if not (shown and has_handlers(self._rerun.scenario)):
            return []
        ticks = range(shown[0].tick, self._last + 1)
        handlers = HandlerTracker(ticks, self.now.lacking)
        handlers.run(self._rerun, max(message.arrival or 0 for message in shown) + 1)
        ids = {message.id for message in shown}
        calls = handlers.calls(ticks.start, self._last)
        return call_steps(call for call in calls if call.cause and call.cause.traced.id in ids)

    @property
    def _write_start_tick(self) -> int:
        writer = self._rerun.cache.operations.get(self._newest.version[TRANSACTION])
        return min(writer.tick, self._newest.tick) if writer else self._newest.tick
