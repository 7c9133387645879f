"""Describe what a stuck peer is waiting for."""

from collections.abc import Iterator

from ringscope.why.explanation import ExplanationStep, new_step
from ringscope.why.facts.code import PeerWaits
from ringscope.why.nodes.handler_calls import HandlerTracker


def waiting_step(
    handlers: HandlerTracker, peer: int, since: int, last: int
) -> Iterator[ExplanationStep]:
    """Yield one step on what `peer` is waiting for after tick `last`, or nothing if it is down.

    The step lists the peer's timers, and the peers that have not replied to its latest request.
    Requests before tick `since`, and those too recent for a reply, are ignored.
    """
    if (timers := handlers.timers.get((last, peer))) is None:
        return  # The peer is down.
    calls = [call for call in handlers.calls(since, last) if call.peer == peer]
    # A reply takes two ticks, so none can be missing for the newest messages.
    asking = next((call for call in reversed(calls) if call.sent and call.tick < last - 1), None)
    if asking is not None:
        heard = {call.handled[0] for call in calls if call.handled and call.number > asking.number}
        sent = [
            message.traced
            for message in asking.sent
            if message.traced.kind == asking.sent[-1].traced.kind
        ]
        if awaited := sorted({message.target for message in sent} - heard):
            fact = PeerWaits(last, (peer,), timers, awaited, sent[0].kind, asking.tick)
            yield new_step(
                fact, "missing", (message for message in sent if message.target in awaited)
            )
            return
    yield new_step(PeerWaits(last, (peer,), timers), "missing")
