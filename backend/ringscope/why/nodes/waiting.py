"""Describe what a stuck peer is waiting for."""

from collections.abc import Iterator

from ringscope.why.explanation import ExplanationStep, new_step
from ringscope.why.facts.code import PeerWaits
from ringscope.why.nodes.handler_calls import HandlerTracker


def waiting_step(
    handlers: HandlerTracker, peer: int, since: int, last: int
) -> Iterator[ExplanationStep]:
    """Yield one step on what `peer` is waiting for after tick `last`, unless it is down.

    The step lists the peer's timers, and the peers that have not replied to the last message that
    it sent in or after tick `since`.
    """
    if (timers := handlers.timers.get((last, peer))) is None:
        return  # The peer is down.
    own = [one for one in handlers.calls(since, last) if one.peer == peer]
    # A reply takes two ticks, so none can be missing for the newest messages.
    asking = next((one for one in reversed(own) if one.sent and one.tick < last - 1), None)
    if asking is not None:
        heard = {one.handled[0] for one in own if one.handled and one.number > asking.number}
        sent = [one.traced for one in asking.sent if one.traced.kind == asking.sent[-1].traced.kind]
        if awaited := sorted({one.target for one in sent} - heard):
            fact = PeerWaits(last, (peer,), timers, awaited, sent[0].kind, asking.tick)
            yield new_step(fact, "missing", (one for one in sent if one.target in awaited))
            return
    yield new_step(PeerWaits(last, (peer,), timers), "missing")
