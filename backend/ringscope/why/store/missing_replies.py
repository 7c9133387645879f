"""Explain why replicas replied late, did not reply, or rejected a write."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from msgspec.structs import replace

from ringscope.history.incidents import Incident
from ringscope.history.message_tracker import TracedMessage
from ringscope.protocol.store.messages import Reply, WriteRequest
from ringscope.why.causes import last_memory_loss
from ringscope.why.explanation import ExplanationStep, new_step
from ringscope.why.facts.store import (
    NoReplyReason,
    Rejection,
    ReplicasDown,
    ReplicasSilent,
    RepliesUseless,
    RoundHindered,
)
from ringscope.why.store.rounds import (
    ROUND_TICKS,
    ReplicaExchange,
    Round,
)
from ringscope.why.traced_operation import TracedOperation


class MissingReply(NamedTuple):
    """Describes a replica whose reply was slow, never arrived or did not count.

    Attributes:
        in_time: True if the reply was slow, but still arrived in time to count.
        absence: The replica's crash or leave, if it was down when a request was due.
        requests: The requests to the replica that were delayed or lost. A request may be resent.
        replies: The replica's replies that were delayed or lost.
    """

    exchange: ReplicaExchange
    in_time: bool
    absence: Incident | None
    requests: Sequence[TracedMessage]
    replies: Sequence[TracedMessage]


def missing_replies(traced: TracedOperation, round_: Round) -> list[MissingReply]:
    """Return an entry for each replica whose reply in this round was late, missing or unusable."""
    counted = round_.counted_replies()
    found = []
    for replica, exchange in round_.exchanges.items():
        reply = counted.get(replica)
        if reply and (reply.message.arrival or 0) <= round_.since + ROUND_TICKS:
            continue
        first = exchange.replies[0].message.tick if exchange.replies else traced.last_tick + 1
        requests = [message for message in exchange.requests if message.tick < first]
        last = reply.message.tick if reply else traced.last_tick
        replies = [
            delivered.message for delivered in exchange.replies if delivered.message.tick <= last
        ]
        found.append(
            MissingReply(
                exchange,
                reply is not None,
                None if exchange.replies else _absence(traced, requests),
                [message for message in requests if not round_.was_immediate(message)],
                [message for message in replies if not round_.was_immediate(message)],
            )
        )
    return found


def _absence(traced: TracedOperation, requests: Iterable[TracedMessage]) -> Incident | None:
    for message in requests:
        tick = message.arrival if message.arrival is not None else message.tick
        if absence := traced.incidents.absence(message.target, min(tick, traced.last_tick)):
            return absence
    return None


def possible_causes(traced: TracedOperation, missing: Iterable[MissingReply]) -> list[Incident]:
    """Return the incidents that may have caused these replies to be late or missing."""
    found: list[Incident] = []
    incidents, last = traced.incidents, traced.last_tick
    for entry in missing:
        exchange = entry.exchange
        peers = {peer for why in exchange.no_replies for peer in _involved(exchange.replica, why)}
        changes = [last_memory_loss(incidents, peer, last) for peer in sorted(peers)]
        found += filter(None, [entry.absence, *changes])
        found += incidents.faults_blocking([*entry.requests, *entry.replies], last)
    return list(dict.fromkeys(found))


def _involved(replica: int, reason: NoReplyReason) -> set[int]:
    """Return the peers whose crashes and restarts may explain why `replica` did not reply."""
    if reason.why == "not-replica":
        return {*reason.named} ^ {*reason.asked}
    return set() if reason.why == "lease" else {replica, *reason.named}


# --- steps ----------------------------------------------------------------------------------------


def network_steps(traced: TracedOperation, round_: Round) -> Iterator[ExplanationStep]:
    """Describe the replicas that were down, and the requests and replies that were late or lost."""
    started, missing = traced.started, missing_replies(traced, round_)
    about = (started.coordinator,), started.transaction
    if down := [entry for entry in missing if entry.absence]:
        requests = [message for entry in down for message in entry.exchange.requests]
        went_later = any(entry.absence and entry.absence.began > started.tick for entry in down)
        fact = ReplicasDown(round_.since, *about, _replicas(down), went_later, traced.run.t_cleanup)
        yield new_step(fact, "missing", requests)
    up = [entry for entry in missing if not entry.absence]
    request: Literal["query", "copy"] = "query" if round_.is_query else "copy"
    for is_reply, is_late in ((False, False), (False, True), (True, True), (True, False)):
        hindered = {
            entry.exchange.replica: messages
            for entry in up
            if (entry.in_time if is_reply else bool(entry.exchange.received)) == is_late
            if (messages := entry.replies if is_reply else entry.requests)
        }
        if sent := [message for group in hindered.values() for message in group]:
            fates = traced.incidents.fates(sent, traced.last_tick)
            message_kind: Literal["query", "copy", "reply"] = "reply" if is_reply else request
            first = min(message.tick for message in sent)
            yield new_step(
                RoundHindered(first, *about, tuple(hindered), message_kind, is_late, fates),
                "missing",
                sent,
            )


def _replicas(missing: Iterable[MissingReply]) -> tuple[int, ...]:
    return tuple(entry.exchange.replica for entry in missing)


def replica_steps(traced: TracedOperation) -> Iterator[ExplanationStep]:
    """Explain why replicas that got a request sent no reply, or a reply that did not count."""
    number = traced.started.transaction
    # Reasons with the same text share one step.
    alike: dict[str, list[ReplicaExchange]] = defaultdict(list)
    facts: dict[str, ReplicasSilent | RepliesUseless] = {}

    def add(fact: ReplicasSilent | RepliesUseless, exchange: ReplicaExchange) -> None:
        facts.setdefault(fact.text, fact)
        alike[fact.text].append(exchange)

    for round_ in filter(lambda round_: round_.is_long, traced.rounds):
        for exchange, in_time, *_ in missing_replies(traced, round_):
            if exchange.no_replies:
                reasons = tuple(dict.fromkeys(reversed(exchange.no_replies)))[::-1]
                add(ReplicasSilent(0, (), number, reasons), exchange)
            if round_.was_discarded(exchange.replica):
                add(RepliesUseless(0, (), number, "disagreement"), exchange)
            elif not in_time and isinstance(round_.message, WriteRequest):
                rejecting = (
                    delivered.reply
                    for delivered in exchange.replies
                    if not round_.accepts(delivered.reply)
                )
                if reply := next(rejecting, None):
                    add(_rejected(traced, round_.message, reply), exchange)
    for reason, exchanges in alike.items():
        replicas = tuple(dict.fromkeys(exchange.replica for exchange in exchanges))
        received = [message for exchange in exchanges for message in exchange.received]
        tick = min(message.arrival or message.tick for message in received)
        fact = replace(facts[reason], tick=tick, peers=replicas)
        if isinstance(fact, ReplicasSilent):
            fact = replace(fact, at_first=all(exchange.replies for exchange in exchanges))
        yield new_step(fact, "missing", received)


def rejection(write: WriteRequest, reply: Reply) -> Rejection:
    """Return why a replica did not confirm the copy of `write`."""
    if reply.copy is not None and reply.copy.version > write.copy.version:
        return "newer-copy"
    return "newer-query" if reply.asked > write.copy.version else "replica-gone"


def _rejected(traced: TracedOperation, write: WriteRequest, reply: Reply) -> RepliesUseless:
    stored = reply.copy
    writer = traced.writer(stored) if stored and stored.version > write.copy.version else None
    why = rejection(write, reply)
    return RepliesUseless(
        0, (), traced.started.transaction, why, writer.transaction if writer else 0
    )
