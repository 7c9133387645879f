"""Explain an operation's outcome on the built-in store, from the replicas' messages."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from functools import cached_property
from itertools import pairwise
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.causes import last_memory_loss, merge_facts
from ringscope.analysis.why.explanation import ExplanationStep, Part, in_order, new_step
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import ClientAsked, KeyInTheWay, KeyState, NeverWritten
from ringscope.analysis.why.facts.store import (
    NextRound,
    NoTimeLeft,
    OperationSlow,
    RefusalDecided,
    ReplicasEmpty,
    ReplicasReplied,
    RoundBegan,
    RoundKind,
    RoundTally,
    StoreWaits,
    WriteState,
)
from ringscope.analysis.why.facts.verdicts import OutcomeFact
from ringscope.analysis.why.outcome import ExplainedOutcome
from ringscope.analysis.why.store.missed_write import MissedWrite, find_missed_write
from ringscope.analysis.why.store.missing_replies import (
    missing_replies,
    network_steps,
    possible_causes,
    replica_steps,
)
from ringscope.analysis.why.store.rounds import ROUND_TICKS, Round
from ringscope.analysis.why.traced_operation import TracedOperation
from ringscope.checking.history.incidents import STARTS, Incident
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.peers.store.messages import Copy, QueryRequest, Version, WriteRequest


def running_operation(traced: TracedOperation) -> tuple[OutcomeFact, list[ExplanationStep]]:
    """Return a fact on what an unfinished operation is waiting for, and its steps so far."""
    return tally(traced), round_steps(traced, "root")


class StoreOutcome(ExplainedOutcome):
    """Explains an operation's outcome on the built-in store, from its requests and replies."""

    @cached_property
    def _missed(self) -> MissedWrite | None:
        return find_missed_write(self._traced, self.wrong) if self.wrong else None

    @cached_property
    def _reasons(self) -> list[FailureReason]:
        """The reasons why the store refused the operation, such as a deleted key.

        The list is empty if the store did not refuse it, refused it wrongly, or had no quorum.
        """
        ended = self._ended
        is_refused = ended.outcome == "failure" and ended.answered >= self._traced.started.quorum
        return failure_reasons(self._traced) if is_refused and not self.wrong else []

    @property
    def _delay(self) -> OperationSlow | None:
        ended = self._ended
        took = ended.tick - self._started
        usual = ROUND_TICKS * OPERATIONS[ended.kind].rounds
        if took > usual:
            return OperationSlow(ended.tick, (), ended.transaction, took, usual)
        return None

    @property
    def _is_plain(self) -> bool:
        return super()._is_plain and self._delay is None

    def _suspects(self) -> list[Incident]:
        traced = self._traced
        ended = self._ended
        if self._missed:
            return self._missed.incidents
        if ended.outcome == "lost":
            return self._coordinator_stop()
        long = (round_ for round_ in traced.rounds if round_.is_long)
        missing = [entry for round_ in long for entry in missing_replies(traced, round_)]
        emptied = [reason.incident for reason in self._reasons if reason.incident is not None]
        return emptied + possible_causes(traced, missing)

    def _decided(self) -> list[str]:
        facts = [reason.fact for reason in self._reasons]
        captions = [fact.caption for fact in facts if isinstance(fact, KeyInTheWay | NeverWritten)]
        return list(dict.fromkeys(captions))

    def summary(self) -> OutcomeFact:
        """Return the one fact that best says what decided the operation's outcome.

        For a failure without a quorum, this is the count of the replies.
        """
        ended = self._ended
        if ended.outcome == "failure" and ended.answered < self._traced.started.quorum:
            return tally(self._traced)
        return super().summary()

    def _mechanism(self) -> OutcomeFact:
        traced = self._traced
        ended = self._ended
        last = self._traced.rounds[-1]
        if self._reasons:
            return self._refusal()
        if ended.outcome == "success" and self._delay and not last.is_repair:
            return self._delay
        if ended.outcome == "success" and last.is_query:
            copies = Counter(reply.copy for _, reply in last.counted_replies().values())
            return replace(tally(traced), same=max(copies.values()))
        is_short = last.until - last.since < ROUND_TICKS and len(traced.rounds) > 1
        if ended.outcome == "timeout" and is_short:
            is_first_write = traced.rounds[-2].is_query and not last.is_query
            took = last.since - self._started
            return NoTimeLeft(ended.tick, (), ended.transaction, took, is_first_write)
        return tally(traced)

    def _refusal(self) -> RefusalDecided:
        ended = self._ended
        fact = self._reasons[0].fact
        about = ended.tick, (ended.coordinator,), ended.transaction, ended.key
        if isinstance(fact, KeyInTheWay):
            return RefusalDecided(*about, fact.state, fact.writer)
        return RefusalDecided(*about, "absent")

    def between(self) -> list[ExplanationStep]:
        """Return the middle of the explanation: relevant earlier writes, requests and replies."""
        earlier = self._missed.steps() if self._missed else self._reason_steps()
        return in_order(earlier, round_steps(self._traced, "root" if self._is_plain else "cause"))

    def _reason_steps(self) -> Iterator[ExplanationStep]:
        """Yield a timeline entry for each reason why the operation was refused.

        A key that was never written is marked as the root cause. So is an earlier write, if no
        fault is to blame and the operation succeeds in a rerun without that write.
        """
        for fact in merge_facts(reason.fact for reason in self._reasons):
            is_root = isinstance(fact, NeverWritten)
            if isinstance(fact, KeyInTheWay) and not self._faults and fact.writer:
                line = self._run.calls.actions_of(fact.writer)
                if line:
                    is_root = not self._is_as_bad_without(line)
            yield new_step(fact, "root" if is_root else "cause")

    def notes(self) -> list[AnyFact]:
        """Return the explanation's closing notes, such as caveats and suggested fixes.

        They may also say whether an unsuccessful write can still take effect, or that a value was
        missed because its holders were not in the coordinator's member list.
        """
        return [*self.left_out(), *self._write_state(), *super().notes()]

    def left_out(self) -> list[AnyFact]:
        """For a wrong answer, add a note if the coordinator did not list any peer with the data."""
        return list(self._missed.unlisted_holders()) if self._missed else []

    def suggested_fixes(self) -> list[AnyFact]:
        """Return suggested fixes for a timeout, including how to end a wait for crashed peers."""
        return [*super().suggested_fixes(), *self._wait()]

    def _wait(self) -> Iterator[StoreWaits]:
        last = self._traced.rounds[-1]
        if self._ended.outcome == "timeout" and (wait := last.wait):
            about = wait.statement, wait.advice, wait.ends_at
            yield StoreWaits(self._ended.tick, wait.awaited, *about)

    def _write_state(self) -> Iterator[WriteState]:
        """For a write that did not succeed, report whether it can still take effect."""
        ended = self._ended
        is_undecided = ended.outcome == "failure" and not self._reasons
        if ended.outcome == "success" or is_undecided or not self._traced.started.writes:
            return
        request = self._traced.rounds[-1].message
        if isinstance(request, QueryRequest) or request.does is None:
            yield WriteState(ended.tick, (), ended.transaction, "unsent")
        else:
            yield self._sent_write_state(request.copy.version)

    def _sent_write_state(self, version: Version) -> WriteState:
        """Report what happened to the copy with this `version`, which the last round sent."""
        traced = self._traced
        ended = self._ended
        peers = sorted({event.peer for event in traced.stored if event.version == version})
        if peers:
            copies = traced.copies[traced.last_tick].values()
            exists = any(copy.version == version for copy in copies)
            return WriteState(
                ended.tick, peers, ended.transaction, "stored" if exists else "replaced"
            )
        last = traced.rounds[-1]
        requests = []
        for round_ in traced.rounds:
            if round_.message == last.message:
                for exchange in round_.exchanges.values():
                    requests += exchange.requests
        is_over = all(request.is_lost or last.has_received(request) for request in requests)
        return WriteState(ended.tick, (), ended.transaction, "unstored" if is_over else "in-flight")


class FailureReason(NamedTuple):
    """One reason why the store refused a client operation, such as an earlier delete of the key.

    If a replica had no copy because its memory was empty, `incident` is the crash, leave or start
    that emptied it.
    """

    fact: KeyInTheWay | NeverWritten | ReplicasEmpty
    incident: Incident | None = None


def failure_reasons(traced: TracedOperation) -> list[FailureReason]:
    """Return the reasons why the store refused an operation.

    Usually there is one: an earlier write, such as a delete before a read, or a key that was never
    written. If the key should have existed, there is one for each replica that had no copy.
    """
    started = traced.started
    last = traced.rounds[-1]
    if isinstance(last.message, WriteRequest):
        return [_written_before(traced, last.message.copy)]
    replies = last.counted_replies()
    allows = OPERATIONS[started.kind].allows
    preventing = {
        replica: reply.reply.copy
        for replica, reply in replies.items()
        if not allows(_value(reply.reply.copy), started.operands)
    }
    copies = [copy for copy in preventing.values() if copy is not None]
    if copies:
        return [_written_before(traced, max(copies, key=lambda copy: copy.version))]
    if not any(event.value is not None for event in traced.stored):
        return [FailureReason(NeverWritten(started.tick, (), started.key))]
    newest = max(traced.stored, key=lambda event: event.version)
    if newest.value is None:  # The key was deleted, even if no tombstone is left.
        return [_written_before(traced, Copy(newest.version, None))]
    return [_no_copy(traced, replica, replies[replica].message.tick) for replica in preventing]


def _value(copy: Copy | None) -> str | None:
    return copy.value if copy else None


def _written_before(traced: TracedOperation, copy: Copy) -> FailureReason:
    """Blame a refused operation on the earlier write, such as a delete, that produced `copy`."""
    started = traced.started
    value = copy.value
    state: KeyState = "absent" if value is None else "differs"
    if value is not None and not OPERATIONS[started.kind].compares:
        state = "exists"
        created = traced.stored_by_end(traced.run.created[started.key])
        creates = (
            Copy(event.version, event.value) for event in created if event.version <= copy.version
        )
        copy = max(creates, key=lambda create: create.version, default=copy)
    transaction, kind, tick = traced.writer(copy) or (0, "", started.tick)
    return FailureReason(KeyInTheWay(tick, (), started.key, state, value, transaction, kind))


def _no_copy(traced: TracedOperation, replica: int, tick: int) -> FailureReason:
    """Return why a replica that replied in `tick` had no copy, although the key was written."""
    copies = traced.copies[tick - 1].items()
    holders = tuple(sorted(peer for peer, copy in copies if copy.value is not None))
    about = tick, (replica,), traced.started.key, holders
    restart = traced.incidents.last(replica, tick, *STARTS)
    if restart is not None and restart.began >= min(event.tick for event in traced.stored):
        loss = last_memory_loss(traced.incidents, replica, restart.began)
        return FailureReason(ReplicasEmpty(*about, restart.began), loss)
    return FailureReason(ReplicasEmpty(*about))


def round_steps(traced: TracedOperation, part: Part) -> list[ExplanationStep]:
    """Return an operation's timeline: the requests to the replicas, and their replies or silence.

    It begins with the client's request. `part` labels that entry, for example as the "root" cause.
    """
    rounds = traced.rounds
    started = traced.started
    peers = (started.coordinator,)
    number = started.transaction
    asked = ClientAsked(
        started.tick, peers, number, started.kind, started.key,
        replicas=started.replicas, quorum=started.quorum,
        round="query" if rounds[0].is_query else "write",  # Only a buggy store writes first.
    )  # fmt: skip
    steps = [new_step(asked, part, _received(rounds[0]))]
    for before, round_ in pairwise(rounds):
        why = _kind(round_), _reason(before, round_), tuple(round_.exchanges)
        began = RoundBegan(round_.since, peers, number, *why)
        steps.append(new_step(began, "cause", _received(round_)))
    for round_ in rounds:
        steps += _reply_steps(traced, round_)
        if round_.is_long:
            steps += network_steps(traced, round_)
    steps += replica_steps(traced)
    return sorted(steps, key=lambda step: step.tick)


def tally(traced: TracedOperation) -> RoundTally:
    """Report how many replicas answered the operation's last request, and how many were needed."""
    last = traced.rounds[-1]
    started = traced.started
    return RoundTally(
        traced.last_tick,
        tuple(last.exchanges),
        started.transaction,
        started.key,
        _kind(last),
        tuple(last.counted_replies()),
        last.quorum,
        traced.ended.outcome if traced.ended else None,
        has_discarded=any(map(last.was_discarded, last.exchanges)),
    )


def _kind(round_: Round) -> RoundKind:
    if round_.is_query:
        return "query"
    return "repair" if round_.is_repair else "write"


def _received(round_: Round) -> list[TracedMessage]:
    return [message for exchange in round_.exchanges.values() for message in exchange.received]


def _reason(before: Round, round_: Round) -> NextRound:
    """Return the reason why the coordinator began `round_` after the round `before`."""
    if list(round_.exchanges) != list(before.exchanges):
        return "replicas"
    if not round_.is_query:
        return "unconfirmed" if round_.is_repair else "allowed"
    if before.is_query and isinstance(round_.message, QueryRequest):
        if round_.message.repairs:
            return "unconfirmed"
        if round_.message.needs_promise and _has_willing_quorum(before):
            return "too-few-promises"
    if isinstance(before.message, QueryRequest) and before.message.repairs:
        return "declined"
    return "newer-write"


def _has_willing_quorum(round_: Round) -> bool:
    """Return whether a quorum replied, and no replica declined a repair."""
    replies = [delivered.reply for delivered in round_.counted_replies().values()]
    return len(replies) >= round_.quorum and not any(reply.declines_repair for reply in replies)


def _reply_steps(traced: TracedOperation, round_: Round) -> Iterator[ExplanationStep]:
    """Describe the replies that counted towards the quorum, merging equal replies of one tick."""
    alike: dict[ReplicasReplied, list[TracedMessage]] = defaultdict(list)
    number = traced.started.transaction
    key = traced.started.key
    for message, reply in round_.counted_replies().values():
        copy = reply.copy if round_.is_query else None
        about = round_.is_query, copy is not None, copy.value if copy else None
        if message.tick >= round_.since:
            alike[ReplicasReplied(message.tick, (), number, key, *about)].append(message)
    for fact, replies in alike.items():
        yield new_step(
            replace(fact, peers=tuple(message.source for message in replies)), "cause", replies
        )
