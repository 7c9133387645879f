"""Explain where a key is: which peers stored or lost its newest copy, and what repair did."""

from collections.abc import Iterator
from functools import cached_property

import msgspec

from ringscope.events import CopyDropped, CopyStored, MembersRemoved, MessagesSent
from ringscope.history.copies import CopyTracker
from ringscope.history.incidents import ABSENCES, Incident
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.history.message_tracker import MessageTracker, TracedMessage
from ringscope.simulation.play import EventDispatcher
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.why.causes import CauseTracker, incident_steps, merge_facts, notice_facts
from ringscope.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
)
from ringscope.why.facts.clients import CopiesChanged, CopiesNow, NoCopySent
from ringscope.why.missing_messages import MissingMessages
from ringscope.why.nodes import has_handlers
from ringscope.why.nodes.handler_calls import HandlerTracker
from ringscope.why.nodes.handler_steps import call_steps
from ringscope.why.nodes.story import story_ticks

#: The most steps about changes of copies, about missing messages, and about handler calls.
_CHANGES, _MISSING, _CALLS = 5, 2, 2


class WhyKey(msgspec.Struct, frozen=True, tag=True):
    """Query: why do some peers have the newest copy of `key`, while others do not?

    The answer describes the end of the run, or the state after tick `before` - 1 if that is given.
    """

    key: str
    before: int | None = None

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain which peers have the key. Raises `QueryError` if no peer has stored it yet."""
        until = rerun.until if self.before is None else min(self.before, rerun.until)
        copies = KeyCopies(rerun, self.key, until - 1)
        now = copies.now
        question = (
            f"Why is key {self.key} {'not repaired' if now.lacking else 'stored where it is'}?"
        )
        return new_explanation(
            rerun, question, [now], copies.between(), tick=now.tick, key=self.key
        )


class KeyCopies:
    """The history of the copies of `key` up to and including tick `last`.

    The attribute `now` describes the final state: which peers have the newest copy, and which
    should have it but do not. Raises `QueryError` if no peer has stored the key by then.
    """

    def __init__(self, rerun: Rerun, key: str, last: int) -> None:
        self._rerun, self._key, self._last = rerun, key, last
        self._incidents, membership = CauseTracker(), MembershipMatrix()
        copies = CopyTracker(membership, rerun.scenario.placement)
        dispatcher = EventDispatcher([membership, copies])
        self._events: list[CopyStored | CopyDropped] = []
        self._removals: list[MembersRemoved] = []
        for tick in rerun.spans(last + 1):
            self._incidents.on_tick(tick)
            dispatcher.dispatch(tick.events)
            for event in tick.events:
                if isinstance(event, CopyStored | CopyDropped) and event.key == key:
                    self._events.append(event)
                elif isinstance(event, MembersRemoved):
                    self._removals.append(event)
        stored = [event for event in self._events if isinstance(event, CopyStored)]
        if not stored:
            raise QueryError(f"no peer stored the key {key[:40]!r} in the first {last + 1} ticks")
        self._newest = newest = max(stored, key=lambda event: event.version)
        versions = {newest.version}
        if rerun.scenario.capabilities.recovery.is_strict:
            # Like the property `replicas`, treat copies with equal values as the same copy,
            # whatever their versions.
            latest = {event.peer: event for event in stored}.values()
            versions |= {event.version for event in latest if event.value == newest.value}
        self._holders = {event.peer: event.tick for event in stored if event.version in versions}
        held = copies.held.get(key, {})
        have = sorted(peer for peer, copy in held.items() if copy[0] in versions)
        running = [index + 1 for index, is_up in enumerate(membership.up) if is_up]
        due = copies.replica_set(key) if rerun.scenario.capabilities.uses_ring else running
        lacking = sorted({*due} - {*have}) if newest.value is not None else []
        self.now = CopiesNow(last, have, key, newest.value, lacking)

    def between(self) -> list[ExplanationStep]:
        """Return explanation steps on how peers stored, lost and repaired the newest copy."""
        facts = [
            CopiesChanged(event.tick, (event.peer,), event.key, event.value)
            if isinstance(event, CopyStored)
            else CopiesChanged(event.tick, (event.peer,), event.key, None, is_dropped=True)
            for event in self._events
            if event.tick >= self._newest.tick
        ]
        first, *later = merge_facts(facts)
        changes = map(new_step, [first, *later[1 - _CHANGES :]])
        return in_order(changes, incident_steps(self._stops, "cause"), self.repair_steps())

    @cached_property
    def _stops(self) -> list[Incident]:
        """The crashes and leaves of peers that had the newest copy."""
        stops = (incident for incident in self._incidents.all if incident.kind in ABSENCES)
        return [
            stop
            for stop in stops
            if self._holders.get(stop.peer or 0, stop.began + 1) <= stop.began
        ]

    def repair_steps(self) -> Iterator[ExplanationStep]:
        """Yield explanation steps that show why some peers still lack the newest copy.

        The steps show whether the loss of a copy was noticed, and what happened to the messages
        about the key. There are steps only if some peers have the copy and others are missing it.
        """
        if not (self.now.lacking and self.now.peers):
            return
        since = self._stops[-1].began if self._stops else self._newest.tick
        gone = [stop.peer for stop in self._stops if stop.began == since and stop.peer]
        removals = (removal for removal in self._removals if removal.tick >= since)
        yield from map(new_step, notice_facts("removed", removals, gone, self.now.peers))
        first = max(story_ticks(self._rerun, self._last).start, self._write_start_tick)
        named, received = self._messages(range(first, self._last + 1))
        since = max(since, first) if self._stops else first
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
        yield from [*MissingMessages(missed, self._incidents, self._last).steps()][-_MISSING:]
        reads = {
            number for number, started in self._rerun.cache.operations.items() if not started.writes
        }
        arrived = [
            message
            for message in sent
            if message.id in received and message.transaction not in reads
        ]
        arrived = arrived[-_CALLS:]
        if arrived and has_handlers(self._rerun.scenario):
            ticks = range(arrived[0].tick, self._last + 1)
            handlers = HandlerTracker(ticks, self.now.lacking)
            ids = {message.id for message in arrived}
            handlers.play(self._rerun, max(message.arrival or 0 for message in arrived) + 1)
            calls = handlers.calls(ticks.start, self._last)
            yield from call_steps(
                call for call in calls if call.cause and call.cause.traced.id in ids
            )

    @property
    def _write_start_tick(self) -> int:
        writer = self._rerun.cache.operations.get(self._newest.version[1])
        return min(writer.tick, self._newest.tick) if writer else self._newest.tick

    def _messages(self, ticks: range) -> tuple[list[TracedMessage], set[str]]:
        """Return the messages sent in `ticks` that name the key, and the ids of those received."""

        def select(event: MessagesSent) -> list[int]:
            return [number for number, keys in enumerate(event.keys) if self._key in keys]

        tracker, sent, received = MessageTracker(select), [], set()
        for tick in self._rerun.ticks(ticks.stop, traced=ticks, since=ticks.start):
            messages = tracker.on_tick(tick)
            sent += messages.sent
            received |= {message.id for message in messages.received}
        return sent, received
