"""Explain a wrong answer of the built-in store by the write that it failed to reflect.

For each replica that replied, we find out whether it never got the write or lost it again. If it
copied its value from another peer, we continue with that peer.
"""

from collections.abc import Iterator
from functools import partial
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.causes import merge_facts
from ringscope.analysis.why.explanation import ExplanationStep, Part, new_step
from ringscope.analysis.why.facts.store import (
    CopyObtained,
    CopyRepaired,
    DecidedEarly,
    HoldersUnlisted,
    WriteLost,
    WriteMissed,
    WriteStored,
)
from ringscope.analysis.why.store.key_messages import Window
from ringscope.analysis.why.store.repairs import find_repair
from ringscope.analysis.why.traced_operation import TracedOperation, TracedRun
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.wrong_answers import WrongAnswer
from ringscope.events import CopyStored
from ringscope.peers.store.messages import (
    TRANSACTION,
    Copy,
    HandOverReply,
    LeaveTransfer,
    Relay,
    Transfer,
    Version,
    WriteRequest,
)

#: The message types in which peers transfer copies to each other.
COPY_MESSAGE_TYPES = (Transfer, HandOverReply, Relay, LeaveTransfer)


class _ChainStep(NamedTuple):
    """One statement about why an operation missed an earlier write, with the messages involved."""

    fact: CopyObtained | CopyRepaired | DecidedEarly | WriteLost | WriteMissed
    messages: tuple[TracedMessage, ...] = ()


def find_missed_write(traced: TracedOperation, wrong: WrongAnswer) -> "MissedWrite | None":
    """Return the write that a wrong answer, such as a stale read, has missed, or else None.

    The answer contradicts the operations in `wrong.others`. One of them made or saw this write.
    """
    write = _find_write(traced, wrong)
    return MissedWrite(traced, write) if write else None


def _find_write(traced: TracedOperation, wrong: WrongAnswer) -> CopyStored | None:
    for other in reversed(wrong.others):
        writes = [
            event for event in traced.stored if event.cause == "write" and _shows(other, event)
        ]
        if writes:
            return max(writes, key=lambda event: event.version)
    return None


def _window_of(traced: TracedOperation, write: CopyStored) -> Window:
    """Return the ticks from the start of the missed `write` to the end of the operation."""
    writer = traced.run.operations[write.version[TRANSACTION]]
    return Window(writer.tick, traced.last_tick, writer.key)


def _list_windows(run: TracedRun) -> Iterator[Window]:
    """Yield the window of each traced operation that has missed a write."""
    for traced in run.traced:
        started = traced.started
        wrong = run.calls.checked_answers(started.key).wrong.get(started.transaction)
        if wrong and (write := _find_write(traced, wrong)):
            yield _window_of(traced, write)


def _shows(call: Call, write: CopyStored) -> bool:
    """Return whether the operation `call` is evidence that `write` took effect.

    It is if it made that write, or if its result can come from the written value.
    """
    if not call.observes:
        return write.version[TRANSACTION] == call.transaction
    if write.tick > (call.ended or 0):
        return False
    if call.returns:
        return write.value == call.value
    return not OPERATIONS[call.kind].allows(write.value, call.operands)


class MissedWrite:
    """Explains why the replicas that answered an operation did not have an earlier `write`.

    The attribute `incidents` lists the crashes, starts and faults involved, as possible causes.
    """

    def __init__(self, traced: TracedOperation, write: CopyStored) -> None:
        self.incidents: list[Incident] = []
        self._traced = traced
        self._causes = traced.incidents
        self._copy = Copy(write.version, write.value)
        self._writer = traced.run.operations[write.version[TRANSACTION]]
        key_messages = traced.run.key_messages
        if not key_messages.expected:
            key_messages.expected = set(_list_windows(traced.run))
        self._messages = key_messages.list_messages(_window_of(traced, write))
        # Cached, because each lookup costs a rerun.
        self._repairs: dict[Version, CopyRepaired | None] = {}
        self._links = list(self._chain())

    def steps(self) -> Iterator[ExplanationStep]:
        """Yield the missed write's timeline: who stored it, and how peers missed or lost it."""
        stored = [event for event in self._traced.stored if self._is_write(event)]
        peers = sorted({event.peer for event in stored if event.cause == "write"})
        writer = self._writer
        copy = self._copy
        quorums = writer.quorum, self._traced.started.quorum
        small = quorums if sum(quorums) <= len(writer.replicas) else ()
        about = writer.transaction, writer.key, copy.value, small
        yield new_step(WriteStored(stored[0].tick, peers, *about))
        links = sorted(self._links, key=lambda link: (link.fact.tick, link.fact.peers))
        # Several replies can lead back to the same fact, which should appear only once.
        links = list({link.fact.text: link for link in links}.values())
        for fact in merge_facts(link.fact for link in links):
            alike = (link for link in links if replace(link.fact, peers=fact.peers) == fact)
            messages = {message.id: message for link in alike for message in link.messages}
            # A peer that was no replica at that time was not meant to get the write.
            was_no_replica = isinstance(fact, WriteMissed) and fact.why == "not-sent"
            is_usual = was_no_replica or isinstance(fact, CopyObtained | CopyRepaired)
            part: Part = "cause" if is_usual else "missing"
            yield new_step(fact, part, messages.values())

    def unlisted_holders(self) -> Iterator[HoldersUnlisted]:
        """Yield a note if no peer with the missed value was in the coordinator's member list."""
        traced = self._traced
        started = self._traced.started
        copies = {**traced.copies[started.tick], **traced.disks_at_start}
        holders = sorted(peer for peer, copy in copies.items() if copy == self._copy)
        if holders and traced.listed and traced.listed.isdisjoint(holders):
            down = [peer for peer in holders if peer in traced.disks_at_start]
            about = started.key, self._copy.value, holders, down
            yield HoldersUnlisted(started.tick, (started.coordinator,), *about)

    def _chain(self) -> Iterator[_ChainStep]:
        """Explain why the replicas that replied lacked the missed value, and who else lost it."""
        traced = self._traced
        started = self._traced.started
        query = next((round_ for round_ in reversed(traced.rounds) if round_.is_query), None)
        replies = query.counted_replies() if query else {}
        tick = query.until if query else started.tick
        if len(replies) < started.quorum:  # Only a buggy store decides without a quorum.
            about = started.transaction, len(replies), started.quorum
            yield _ChainStep(DecidedEarly(tick, (started.coordinator,), *about))
        for replica, (message, reply) in replies.items():
            yield from self._follow(replica, reply.copy, message.tick)
        for event in traced.stored:
            is_holder = self._is_write(event) and event.cause == "write" and event.tick <= tick
            if is_holder and event.peer not in replies:
                yield from self._follow(event.peer, None, tick)

    def _is_write(self, event: CopyStored) -> bool:
        return event.version == self._copy.version

    def _follow(self, peer: int, copy: Copy | None, tick: int) -> Iterator[_ChainStep]:
        """Explain why `peer` had `copy` in `tick`, and not the value of the missed write.

        The peer's last stop and start are added to the possible causes, `self.incidents`.
        """
        if copy is not None and copy.value == self._copy.value:
            return
        stored = [
            event for event in self._traced.stored if event.peer == peer and event.tick <= tick
        ]
        if had := [event for event in stored if self._is_write(event)]:
            yield from self._lost(had[-1], stored, tick)
        else:
            yield from self._missed(peer, tick)
        for kinds in (("crashed", "leaving"), STARTS):
            self.incidents += filter(None, [self._causes.last(peer, tick, *kinds)])
        if copy and (got := [event for event in stored if event.version == copy.version]):
            yield from self._copied(got[-1], copy)

    def _lost(self, had: CopyStored, stored: list[CopyStored], until: int) -> Iterator[_ChainStep]:
        """Describe how a peer lost the value that it stored in the event `had`, up to `until`.

        Yields the first crash, leave, drop or overwrite after that event, if any. `stored` lists
        the events in which this peer stored any value of the key.
        """
        lost = partial(WriteLost, peers=(had.peer,), key=had.key, value=had.value)
        ends = []
        for incident in self._causes.all:
            if incident.peer == had.peer and incident.kind in ABSENCES:
                if incident.began > had.tick:
                    has_crashed = incident.kind == "crashed"
                    ends.append(lost(incident.began, how="crashed" if has_crashed else "left"))
        for drop in self._traced.run.dropped[had.key]:
            if drop.peer == had.peer and drop.tick >= had.tick:
                ends.append(lost(drop.tick, how="dropped"))
        for event in stored[stored.index(had) + 1 :]:
            is_higher = event.version > had.version
            ends.append(lost(event.tick, how="higher" if is_higher else "lower", by=event.value))
        first = min(ends, key=lambda end: end.tick, default=None)
        if first and first.tick <= until:
            yield _ChainStep(first)

    def _missed(self, peer: int, until: int) -> Iterator[_ChainStep]:
        """Yield why the write had not been stored at `peer` by tick `until`."""
        sent = [
            message
            for message, content in self._messages
            if isinstance(content, WriteRequest) and content.does and content.copy == self._copy
        ]
        if not sent or not self._causes.last(peer, sent[0].tick, *STARTS):
            return
        first = sent[0].tick
        writer = self._writer
        missed = partial(
            WriteMissed, first, (peer,), writer.transaction, writer.key, self._copy.value
        )
        to_peer = tuple(
            message
            for message in sent
            if message.target == peer and message.tick <= max(first, until)
        )
        arrivals = [
            message.arrival
            for message in to_peer
            if message.arrival is not None and message.arrival <= until
        ]
        if not to_peer:
            replicas = tuple(sorted({message.target for message in sent}))
            fact = missed(first, "not-sent", writer.coordinator, replicas)
        elif until <= first and not to_peer[0].is_lost:
            fact = missed(until, "not-yet")
        elif not arrivals:
            self.incidents += self._causes.faults_blocking(to_peer, until)
            fact = missed(until, "network", fates=self._causes.delivery_outcomes(to_peer, until))
        elif all(self._causes.absence(peer, tick) for tick in arrivals):
            fact = missed(until, "down")
        else:
            fact = missed(until, "ignored")
        yield _ChainStep(fact, to_peer)

    def _copied(self, got: CopyStored, copy: Copy) -> Iterator[_ChainStep]:
        """Explain where a peer got the wrong value `copy`, which it stored in the event `got`.

        If another peer sent it, continue with how the sender got it. Nothing is yielded for a value
        that is simply older than the write which the operation should have seen.
        """
        is_earlier_write = (
            got.cause == "write" and copy.version[TRANSACTION] < self._writer.transaction
        )
        if got.tick < self._writer.tick or is_earlier_write:
            return
        obtained = partial(CopyObtained, got.tick, (got.peer,), got.key, copy.value, got.cause)
        if got.cause == "stabilisation" and (transfer := self._find_transfer(got, copy)):
            yield _ChainStep(obtained(source=transfer.source), (transfer,))
            yield from self._follow(transfer.source, copy, transfer.tick)
            return
        yield _ChainStep(obtained(writer=copy.version[TRANSACTION] if got.cause == "write" else 0))
        if got.cause == "repair" and (repair := self._find_repair(got)):
            yield _ChainStep(repair)

    def _find_transfer(self, got: CopyStored, copy: Copy) -> TracedMessage | None:
        """Return the message that brought `copy` to the peer which stored it in the event `got`."""
        for message, content in self._messages:
            has_arrived = message.target == got.peer and message.arrival == got.tick
            if has_arrived and isinstance(content, COPY_MESSAGE_TYPES):
                if (got.key, copy) in content.copies:
                    return message
        return None

    def _find_repair(self, got: CopyStored) -> CopyRepaired | None:
        run = self._traced.run
        if run.by_version.get((got.key, got.version)):
            return None  # The repair only wrote a client's copy back, with its original version.
        if got.version not in self._repairs:
            self._repairs[got.version] = find_repair(run.rerun, got, run.alternatives.count_work)
        return self._repairs[got.version]
