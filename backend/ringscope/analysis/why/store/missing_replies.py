"""Explain why replicas replied late, did not reply, or rejected a write."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import Literal, NamedTuple

from msgspec.structs import replace

from ringscope.analysis.why.causes import last_memory_loss
from ringscope.analysis.why.explanation import ExplanationStep, new_step
from ringscope.analysis.why.facts.store import (
    Rejection,
    ReplicasDown,
    ReplicasSilent,
    RepliesUseless,
    RoundHindered,
)
from ringscope.analysis.why.store.rounds import ROUND_TICKS, ReplicaExchange, Round
from ringscope.analysis.why.traced_operation import TracedOperation
from ringscope.checking.history.incidents import Incident
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.peers.store.messages import Reply, WriteRequest
from ringscope.simulation.silence import NoReplyReason

type _MessageKind = Literal["query", "copy", "reply"]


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
        found.append(_missing_reply(traced, round_, exchange, reply.message if reply else None))
    return found


def _missing_reply(
    traced: TracedOperation, round_: Round, exchange: ReplicaExchange, counted: TracedMessage | None
) -> MissingReply:
    """Describe a slow or failed exchange. `counted` is its reply that counted, if there is one."""
    replies = [delivered.message for delivered in exchange.replies]
    # Requests after the first reply, and replies after the counted one, made no difference.
    first_reply = replies[0].tick if replies else traced.last_tick + 1
    last_reply = counted.tick if counted else traced.last_tick
    requests = [message for message in exchange.requests if message.tick < first_reply]
    needed_replies = [message for message in replies if message.tick <= last_reply]
    return MissingReply(
        exchange,
        in_time=counted is not None,
        absence=None if replies else _absence(traced, requests),
        requests=[message for message in requests if not round_.was_immediate(message)],
        replies=[message for message in needed_replies if not round_.was_immediate(message)],
    )


def _absence(traced: TracedOperation, requests: Iterable[TracedMessage]) -> Incident | None:
    for message in requests:
        tick = message.arrival if message.arrival is not None else message.tick
        if absence := traced.incidents.absence(message.target, min(tick, traced.last_tick)):
            return absence
    return None


def possible_causes(traced: TracedOperation, missing: Iterable[MissingReply]) -> list[Incident]:
    """Return the incidents that may have caused these replies to be late or missing."""
    found: list[Incident] = []
    incidents = traced.incidents
    last = traced.last_tick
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
        return set(reason.named) ^ set(reason.asked)
    return set() if reason.why == "lease" else {replica, *reason.named}


# --- steps ----------------------------------------------------------------------------------------


def network_steps(traced: TracedOperation, round_: Round) -> Iterator[ExplanationStep]:
    """Describe the replicas that were down, and the requests and replies that were late or lost."""
    missing = missing_replies(traced, round_)
    down = [entry for entry in missing if entry.absence]
    if down:
        yield _down_step(traced, round_, down)
    up = [entry for entry in missing if not entry.absence]
    request: _MessageKind = "query" if round_.is_query else "copy"
    never_reached = [entry for entry in up if not entry.exchange.received]
    reached = [entry for entry in up if entry.exchange.received]
    counted = [entry for entry in up if entry.in_time]
    not_counted = [entry for entry in up if not entry.in_time]
    yield from _hindered_step(traced, never_reached, request, is_late=False)
    yield from _hindered_step(traced, reached, request, is_late=True)
    yield from _hindered_step(traced, counted, "reply", is_late=True)
    yield from _hindered_step(traced, not_counted, "reply", is_late=False)


def _down_step(
    traced: TracedOperation, round_: Round, down: Sequence[MissingReply]
) -> ExplanationStep:
    started = traced.started
    went_later = any(entry.absence and entry.absence.began > started.tick for entry in down)
    fact = ReplicasDown(
        round_.since,
        (started.coordinator,),
        started.transaction,
        _replicas(down),
        went_later,
        traced.run.t_cleanup,
    )
    requests = [message for entry in down for message in entry.exchange.requests]
    return new_step(fact, "missing", requests)


def _hindered_step(
    traced: TracedOperation, missing: Sequence[MissingReply], kind: _MessageKind, *, is_late: bool
) -> Iterator[ExplanationStep]:
    """Yield one step on the delayed or lost messages of this `kind`, if there are any."""
    replicas = []
    sent: list[TracedMessage] = []
    for entry in missing:
        messages = entry.replies if kind == "reply" else entry.requests
        if messages:
            replicas.append(entry.exchange.replica)
            sent += messages
    if sent:
        fact = RoundHindered(
            min(message.tick for message in sent),
            (traced.started.coordinator,),
            traced.started.transaction,
            tuple(replicas),
            kind,
            is_late,
            traced.incidents.delivery_outcomes(sent, traced.last_tick),
        )
        yield new_step(fact, "missing", sent)


def _replicas(missing: Iterable[MissingReply]) -> tuple[int, ...]:
    return tuple(entry.exchange.replica for entry in missing)


def replica_steps(traced: TracedOperation) -> Iterator[ExplanationStep]:
    """Explain why replicas that got a request sent no reply, or a reply that did not count."""
    # Reasons with the same text share one step.
    alike: dict[str, list[ReplicaExchange]] = defaultdict(list)
    facts: dict[str, ReplicasSilent | RepliesUseless] = {}
    for round_ in traced.rounds:
        if not round_.is_long:
            continue
        for entry in missing_replies(traced, round_):
            for fact in _replica_facts(traced, round_, entry):
                facts.setdefault(fact.text, fact)
                alike[fact.text].append(entry.exchange)
    for reason, exchanges in alike.items():
        replicas = tuple(dict.fromkeys(exchange.replica for exchange in exchanges))
        received = [message for exchange in exchanges for message in exchange.received]
        tick = min(message.arrival or message.tick for message in received)
        fact = replace(facts[reason], tick=tick, peers=replicas)
        if isinstance(fact, ReplicasSilent):
            fact = replace(fact, at_first=all(exchange.replies for exchange in exchanges))
        yield new_step(fact, "missing", received)


def _replica_facts(
    traced: TracedOperation, round_: Round, entry: MissingReply
) -> Iterator[ReplicasSilent | RepliesUseless]:
    """Yield why one replica was silent, or its reply did not count. Tick and peers are left out."""
    number = traced.started.transaction
    exchange = entry.exchange
    if exchange.no_replies:
        # A repeated reason keeps its last position.
        reasons = tuple(dict.fromkeys(reversed(exchange.no_replies)))[::-1]
        yield ReplicasSilent(0, (), number, reasons)
    if round_.was_discarded(exchange.replica):
        yield RepliesUseless(0, (), number, "disagreement")
    elif not entry.in_time and isinstance(round_.message, WriteRequest):
        for delivered in exchange.replies:
            if not round_.accepts(delivered.reply):
                yield _rejected(traced, round_.message, delivered.reply)
                return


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
