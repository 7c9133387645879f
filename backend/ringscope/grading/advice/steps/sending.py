"""Check that membership messages are sent, and that their receivers take them from the queue."""

from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import LiveRun, Sent
from ringscope.grading.advice.lost_check import LossCause, peer_cause
from ringscope.grading.advice.steps.joining import JOIN_END_TICK
from ringscope.grading.advice.steps.messages import find_refusal, sent_to_others
from ringscope.support.phrasing import pluralize


def find_backlog(run: LiveRun) -> LossCause | None:
    """Diagnose a peer that handles some of its membership messages, but leaves most in its queue.

    Returns None if there is no such peer, or if the run has message loss or injected faults.
    """
    if not run.is_lossless:
        return None
    ticks = range(run.log.conditions.crash_tick - 1)
    for peer in run.log.group.members:
        received = [
            message
            for message in run.gossip
            if message.target == peer and message.tick in ticks[JOIN_END_TICK:]
        ]
        left = [message for message in received if message.turn is None]
        if 2 * len(left) > len(received) and any(turn.handled for turn in run.turns[peer]):
            finding = (
                f"From tick {JOIN_END_TICK} to {ticks.stop}, peer {peer} gets {len(received)} "
                f"messages, but leaves {len(left)} of them in its queue when they arrive."
            )
            location = run.function("take").location
            tick = left[0].tick + 1
            return peer_cause(defects.BACKLOG, finding, peer, tick, location)
    return None


def find_silence(run: LiveRun, ticks: range, peer: int | None = None) -> LossCause | None:
    """Diagnose why `peer` sends no membership messages to other peers during `ticks`.

    Returns None if it does send some. If `peer` is None, the whole group is examined.
    """
    if not ticks or sent_to_others(run, ticks, peer):
        return None
    if refused := find_refusal(run, ticks, peer):
        return refused
    return _diagnose_silence(run, ticks, peer)


def _diagnose_silence(run: LiveRun, ticks: range, peer: int | None) -> LossCause:
    function = run.function("tick")
    before = sent_to_others(run, range(ticks.start), peer)
    since = before[-1].tick + 1 if before else 0
    to_self = _find_first_message(run, range(since, ticks.stop), peer)
    if peer:
        sender = peer
        who = f"peer {peer} sends no message"
    else:
        sender = to_self.source if to_self else run.log.group.survivors[0]
        who = "no peer sends a message"

    finding = f"From tick {since} to {ticks[-1]}, {who} to another peer."
    if run.shows_lists:
        others = set(run.view(since, sender).ids) - {sender}
        finding += (
            f" At tick {since} peer {sender} has {pluralize(len(others), 'other peer')} in its "
            "member list."
        )
    if to_self:
        finding += f" Peer {sender} sends {to_self.name} only to itself."
    if function.is_empty:
        finding += f" {function.name} is empty."
    if before and not to_self and not peer:
        finding += _describe_last_message(before[-1])
    sent_at = run.sender(to_self) if to_self else ""
    location = sent_at or function.location
    return peer_cause(defects.NO_HEARTBEATS, finding, sender, since, location)


def _find_first_message(run: LiveRun, ticks: range, source: int | None) -> Sent | None:
    for message in run.membership_messages:
        if message.tick in ticks and source in (None, message.source):
            return message
    return None


def _describe_last_message(last: Sent) -> str:
    """Return a sentence if the group's `last` message ends a chain of responses, and else ""."""
    is_response = last.origin is not None and last.origin.handled is not None
    if not is_response or last.turn is None:
        return ""
    return (
        f" The last message is {last.name} to peer {last.target}, and peer {last.target} "
        "sends nothing in response."
    )
