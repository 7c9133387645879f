"""Collect the messages and replies of an operation, so that the dashboard can draw them."""

from collections.abc import Iterable, Iterator, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.nodes import has_handlers
from ringscope.analysis.why.store.rounds import ROUND_TICKS, Round, RoundTracker
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.checking.history.operations import OperationTracker, OperationView, ReplicaAnswer
from ringscope.events import OperationEnded, OperationStarted
from ringscope.peers.store.messages import Reply
from ringscope.simulation.rerun import Rerun


class OperationMessage(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A message that two peers exchanged for an operation.

    Times are snapshot numbers. Snapshot n shows the state after tick n - 1.

    Attributes:
        sent: The first snapshot after the message was sent.
        arrives: The first snapshot after it arrived. Null if it had not arrived when the operation
            ended.
        is_late: Whether it was still on its way when the operation ended.
    """

    sent: int
    arrives: int | None
    source: int
    target: int
    is_late: bool = False


class OperationTrace(msgspec.Struct, frozen=True, gc=False):
    """The messages and replies of one client operation, for the dashboard to draw.

    An operation has one or more rounds of requests and replies. `messages` covers all rounds, and
    the other fields describe the round that decided the outcome. Times are snapshot numbers:
    snapshot n shows the state after tick n - 1.

    Attributes:
        answers: The replies that arrived in time. `ok` is false if the replica's copy did not allow
            the operation.
        since: The first snapshot of the deciding round.
        writes: Whether the deciding round was a write round.
    """

    transaction: int
    replicas: Sequence[int]
    answers: Sequence[ReplicaAnswer]
    since: int
    writes: bool
    messages: Sequence[OperationMessage] = ()


def trace_operations(
    rerun: Rerun, operations: Iterable[OperationStarted]
) -> dict[int, OperationTrace]:
    """Return the trace of each operation by transaction number. One rerun serves them all."""
    wanted = {started.transaction: started for started in operations}
    if not wanted:
        return {}
    if has_handlers(rerun.scenario):
        found = _trace_lineages(rerun, list(wanted.values()), rerun.scenario.operation_timeout)
        return {trace.transaction: trace for trace in found}
    return _trace_rounds(rerun, wanted)


def _trace_rounds(rerun: Rerun, wanted: dict[int, OperationStarted]) -> dict[int, OperationTrace]:
    """Return the traces of the operations in `wanted`, for peers that run the built-in store."""
    traces: dict[int, OperationTrace] = {}
    running: dict[int, RoundTracker] = {}
    # Message events are expensive, so they are recorded only in ticks in which an operation runs.
    traced = {started.tick for started in wanted.values()}
    for tick in rerun.ticks(traced=traced, since=min(traced)):
        for event in tick.events:
            if isinstance(event, OperationStarted) and event.transaction in wanted:
                running[event.transaction] = RoundTracker(event)
        ended = {event.transaction for event in tick.events if isinstance(event, OperationEnded)}
        for transaction, tracker in list(running.items()):
            tracker.on_tick(tick)
            if transaction in ended or tick.number + 1 == rerun.until:
                traces[transaction] = _trace(wanted[transaction], tracker.rounds, tick.number + 1)
                del running[transaction]
        if running:
            traced.add(tick.number + 1)
        elif len(traces) == len(wanted):
            break
    return traces


def _trace_lineages(
    rerun: Rerun, wanted: Sequence[OperationStarted], timeout: int
) -> Iterator[OperationTrace]:
    """Yield a trace of each operation in `wanted`, for peers that run a user's code.

    `timeout` is the operation timeout in ticks, which limits how long handler calls are recorded.
    """
    # Runs of the built-in store do not need this slow import.
    from ringscope.analysis.why.nodes.handler_calls import HandlerTracker, operation_ticks

    watched = operation_ticks(wanted, timeout)
    handlers = HandlerTracker(watched)
    operations = OperationTracker()
    for tick in handlers.ticks(rerun, max(watched) + 1):
        for event in tick.events:
            operations.on_event(event)
    for started in wanted:
        view = operations.operations[started.transaction]
        last = rerun.until - 1 if view.ended is None else view.ended
        sent = (message.traced for message in handlers.lineage(started, last).messages)
        messages = [
            _drawn(message, last + 1) for message in sent if message.source != message.target
        ]
        view = replace(view, answers=[answer for answer in view.answers if answer.tick <= last])
        yield replace(trace_logged_operation(view), messages=messages)


def _trace(started: OperationStarted, rounds: Sequence[Round], end: int) -> OperationTrace:
    last = rounds[-1]
    if len(rounds) > 1 and last.until - last.since < ROUND_TICKS:
        last = rounds[-2]  # The last round was too short for any reply.
    # The dashboard draws the first answers as the quorum, so the order within a tick matters.
    replies = sorted(last.counted_replies().items(), key=lambda item: item[1].message.position)
    answers = [
        ReplicaAnswer((message.arrival or 0) + 1, replica, _allows(last, reply, started))
        for replica, (message, reply) in replies
    ]
    answers.sort(key=lambda answer: answer.tick)
    return OperationTrace(
        started.transaction,
        list(last.exchanges),
        answers,
        last.since + 1,
        not last.is_query,
        list(_messages(rounds, end)),
    )


def trace_logged_operation(operation: OperationView) -> OperationTrace:
    """Return the trace of an operation that is known only from a log: answers, but no messages."""
    last = {answer.peer: answer for answer in reversed(operation.answers)}
    answers = [ReplicaAnswer(answer.tick + 1, answer.peer, answer.ok) for answer in last.values()]
    answers.sort(key=lambda answer: answer.tick)
    writes = operation.writes
    return OperationTrace(
        operation.transaction, operation.replicas, answers, operation.started + 1, writes
    )


def _allows(round_: Round, reply: Reply, started: OperationStarted) -> bool:
    """Return whether a reply lets the operation succeed. For example, a read needs a value."""
    current = reply.copy.value if reply.copy else None
    return not round_.is_query or OPERATIONS[started.kind].allows(current, started.operands)


def _messages(rounds: Sequence[Round], end: int) -> Iterator[OperationMessage]:
    seen = set()
    for exchange in (exchange for round_ in rounds for exchange in round_.exchanges.values()):
        for message in (*exchange.requests, *(reply.message for reply in exchange.replies)):
            if message.position not in seen and message.source != message.target:
                seen.add(message.position)
                yield _drawn(message, end)


def _drawn(message: TracedMessage, end: int) -> OperationMessage:
    arrives = None if message.arrival is None or message.arrival >= end else message.arrival + 1
    is_late = arrives is None and not message.is_lost
    return OperationMessage(message.tick + 1, arrives, message.source, message.target, is_late)
