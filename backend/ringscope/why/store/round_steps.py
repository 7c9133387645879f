"""Turn the rounds of an operation into the steps of an explanation."""

from collections import defaultdict
from collections.abc import Iterator
from itertools import pairwise

from msgspec.structs import replace

from ringscope.history.message_tracker import TracedMessage
from ringscope.protocol.store.messages import QueryRequest
from ringscope.why.explanation import ExplanationStep, Part, new_step
from ringscope.why.facts.clients import ClientAsked
from ringscope.why.facts.store import NextRound, ReplicasReplied, RoundBegan, RoundKind, RoundTally
from ringscope.why.store.missing_replies import network_steps, replica_steps
from ringscope.why.store.rounds import Round
from ringscope.why.traced_operation import TracedOperation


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
