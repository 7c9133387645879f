"""Describe what a stuck peer is waiting for."""

from collections.abc import Iterator, Sequence

from ringscope.analysis.why.explanation import ExplanationStep, new_step
from ringscope.analysis.why.facts.code import PeerWaits
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker, SentMessage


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
