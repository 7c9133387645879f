"""Turn recorded handler calls into the facts and steps of an explanation."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence

from msgspec.structs import replace

from ringscope.analysis.why.explanation import ExplanationStep, new_step
from ringscope.analysis.why.facts.clients import shown_result
from ringscope.analysis.why.facts.code import (
    Answering,
    HandlerRan,
    PeerWaits,
    Sending,
    StateChange,
    StepsOmitted,
    Trigger,
)
from ringscope.analysis.why.facts.long_values import Fields
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker, SentMessage
from ringscope.analysis.why.nodes.state import show
from ringscope.checking.history.message_tracker import TracedMessage
from ringscope.events import CopyDropped, CopyStored, NodeFailed, OperationEnded, OperationStarted
from ringscope.peers.python.values import NodeMessage

#: The most steps about calls. If there are more, a count replaces the steps in the middle.
_MAX_STEPS = 16


def trigger_of(call: HandlerCall) -> Trigger:
    """Describe what triggered a handler call: a message, a client, a timer or a restart."""
    if call.handled is None:
        shown = tuple(
            (name, show(value)) for name, value in call.arguments.items() if name != "client"
        )
        return Trigger(call.name, is_restart=call.is_restart, name=call.name, fields=shown)
    sender, _, message = call.handled
    is_copy = False
    sent = None
    if call.cause:
        is_copy = call.is_repeated
        if is_copy or call.tick > call.cause.traced.tick + 1:
            sent = call.cause.traced.tick
    return Trigger(
        call.name, sender, message.text(), sent, is_copy, name=message.kind, fields=_fields(message)
    )


def _fields(message: object) -> Fields:
    named = message.fields() if type(message) is NodeMessage else {}
    return tuple((name, show(value)) for name, value in named.items())


def call_fact(
    call: HandlerCall, operations: Mapping[int, OperationStarted] | None = None
) -> HandlerRan:
    """Return the fact that describes what a handler call changed, sent and answered.

    If the run's `operations` are given, each answer also shows its request and its result.
    """
    alike: dict[tuple[str, str], list[SentMessage]] = defaultdict(list)
    for message in call.sent:
        if not message.traced.is_copy:
            alike[message.content.kind, message.content.text()].append(message)
    sendings = []
    for (kind, text), group in alike.items():
        targets = tuple(message.traced.target for message in group)
        sendings.append(Sending(kind, text, targets, _fields(group[0].content)))
    operations = operations or {}
    ends = [event for event in call.events if isinstance(event, OperationEnded)]
    errors = [event for event in call.events if isinstance(event, NodeFailed)]
    error = errors[0] if errors else None
    return HandlerRan(
        call.tick,
        (call.peer,),
        trigger_of(call),
        (*call.changes, *store_changes(call)),
        tuple(sendings),
        tuple(_answering(ended, operations.get(ended.transaction)) for ended in ends),
        error=f"{error.file}:{error.line}: {error.error}" if error else "",
        is_complete=call.is_complete,
        refused=tuple(call.refused),
        goes_on=bool(error and error.peer_goes_on),
    )


def store_changes(call: HandlerCall) -> Iterator[StateChange]:
    """Yield the changes that a call made to its peer's key-value store.

    A restart yields nothing, because the copies that it loads are not new.
    """
    if call.is_restart:
        return
    for event in call.events:
        if isinstance(event, CopyStored) and event.value is not None:
            yield StateChange("stored", "store", event.key, new=event.value)
        elif isinstance(event, CopyStored | CopyDropped):
            yield StateChange("dropped", "store", event.key)


def _answering(ended: OperationEnded, started: OperationStarted | None) -> Answering:
    if started is None:
        return Answering(ended.transaction, ended.outcome, logged=ended.logged)
    got = shown_result(started, ended.outcome, ended.value)
    return Answering(ended.transaction, ended.outcome, started.asked, got, ended.logged)


def group_step(
    calls: Sequence[HandlerCall], fact: HandlerRan, suspect: str = ""
) -> ExplanationStep:
    """Return one entry of an explanation for several handler calls that did the same thing.

    `fact` says what they did. `suspect` is a code location to point the user to, or "".
    """
    fact = replace(fact, peers=tuple(sorted({call.peer for call in calls})))
    return new_step(fact, "cause", (call.cause.traced for call in calls if call.cause), suspect)


def call_steps(calls: Iterable[HandlerCall]) -> list[ExplanationStep]:
    """Return the steps that describe these calls.

    Peers that did the same in the same tick share a step. If there are too many steps, those in the
    middle are replaced by a count.
    """
    alike: dict[HandlerRan, list[HandlerCall]] = defaultdict(list)
    for call in calls:
        alike[replace(call_fact(call), peers=())].append(call)
    steps = [group_step(group, fact) for fact, group in alike.items()]
    if len(steps) > _MAX_STEPS + 1:
        middle = slice(_MAX_STEPS // 2, -_MAX_STEPS // 2)
        first, *_, last = steps[middle]
        steps[middle] = [new_step(StepsOmitted(first.tick, (), len(steps[middle]), last.tick))]
    return steps


def unhandled(messages: Iterable[SentMessage], until: int) -> list[TracedMessage]:
    """Return the messages that no handler had received by tick `until`."""
    return [
        message.traced
        for message in messages
        if message.receiver is None or message.receiver.tick > until
    ]


def waiting_step(
    handlers: HandlerTracker, peer: int, since: int, last: int
) -> Iterator[ExplanationStep]:
    """Yield one step on what `peer` is waiting for after tick `last`, or nothing if it is down.

    The step lists the peer's timers, and the peers that have not replied to its latest request.
    Requests before tick `since`, and those too recent for a reply, are ignored.
    """
    timers = handlers.timers.get((last, peer))
    if timers is None:
        return  # The peer is down.
    calls = [call for call in handlers.calls(since, last) if call.peer == peer]
    unanswered = _unanswered_requests(calls, last)
    if unanswered:
        awaited = sorted({request.traced.target for request in unanswered})
        first = unanswered[0]
        fact = PeerWaits(last, (peer,), timers, awaited, first.traced.kind, first.sender.tick)
        yield new_step(fact, "missing", [request.traced for request in unanswered])
    else:
        yield new_step(PeerWaits(last, (peer,), timers), "missing")


def _unanswered_requests(calls: Sequence[HandlerCall], last: int) -> list[SentMessage]:
    """Return the latest requests in one peer's `calls` whose receivers have been silent since."""
    # A reply takes two ticks, so none can be missing for the newest messages.
    senders = [call for call in calls if call.sent and call.tick < last - 1]
    if not senders:
        return []
    asking = senders[-1]
    heard = {call.handled[0] for call in calls if call.handled and call.number > asking.number}
    kind = asking.sent[-1].traced.kind
    return [
        message
        for message in asking.sent
        if message.traced.kind == kind and message.traced.target not in heard
    ]
