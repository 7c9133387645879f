"""Check the repair step: after a replica fails, its keys are copied to a new replica."""

from functools import partial

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.journey import Journey
from ringscope.grader.causes.links.messages import is_readable, refusal
from ringscope.grader.causes.links.placement import stale_ring
from ringscope.grader.causes.lost_check import LossCause
from ringscope.phrasing import peer_set


def repaired(way: Journey, peer: int, lacks: str) -> LossCause | None:
    """Return why the replica `peer` does not have the operation's key, or None if unknown.

    `lacks` is a sentence about the missing key, with which the finding starts.
    """
    live, group, function = way.live, way.live.log.group, way.live.function("stabilise")
    cause = partial(LossCause, peers=[peer], place=function.place, tick=way.tick + 1)
    own = [one for one in live.copies if (one.peer, one.key) == (peer, way.key)]
    if own := [one for one in own if one.tick <= way.tick]:
        finding = f"{lacks} It has had it, and has erased it at tick {own[-1].tick}."
        return cause(defects.COPY_ERASED, finding, tick=own[-1].tick)
    if (since := group.first_failure) is None or since >= way.tick:
        return cause(defects.KEY_MISSING, lacks, place=live.function("serve").place)
    ticks, alive = (
        range(since + 1, way.tick),
        (p for p in group.members if group.is_alive(p, way.tick)),
    )
    holders = [one for one in alive if way.value_at(one, way.tick) is not None]
    of_clients = {one.transaction for one in live.operations}
    sent = [one for one in live.of_store if one.tick in ticks and one.transaction not in of_clients]
    if refused := refusal(live, ticks):
        return refused
    copies = [one for one in sent if way.key.encode() in one.payload]
    if given := next((one for one in copies if one.target == peer), None):
        finding = (
            f"{lacks} It has got {given.name} with that key from peer {given.source} at tick "
            f"{given.arrival} (sent in {live.sender(given)}), and has not stored it."
        )
        place = live.function("serve").place
        return cause(defects.COPY_NOT_KEPT, finding, place=place, tick=given.arrival)
    if copies:
        finding = (
            f"{lacks} Since the failure at tick {since}, the key has been sent only to "
            f"{peer_set(one.target for one in copies)}."
        )
        return cause(defects.COPIES_ASTRAY, finding, place=live.sender(copies[-1]))
    for holder in holders:
        ring = live.ring(way.tick - 1, holder) or ()
        if failed := [
            one for one in ring if one in group.failed and not group.is_alive(one, way.tick - 40)
        ]:
            return stale_ring(live, holder, failed[0], way.tick, f"{lacks} Peer {holder} has it.")
    if not all(map(is_readable, sent)):
        return cause(
            defects.KEY_MISSING, f"{lacks} It has stored no copy since the failure at tick {since}."
        )
    what = "the store has sent nothing but for clients"
    if sent:
        what = "no message but for clients has had that key in its bytes"
    has = f" Only {peer_set(holders)} still {'has' if len(holders) == 1 else 'have'} it." * bool(
        holders
    )
    when = "for every change of the ring" if sent else "when the ring changes"
    reasons = [
        f"{function.name} is not called {when}",
        "it does not find that this key needs a new replica",
    ]
    finding = f"{lacks}{has} Since the failure at tick {since}, {what}."
    if function.is_empty:
        finding, reasons = f"{finding} {function.name} is empty.", []
    return cause(defects.NOT_REPLACED, finding, reasons, peers=holders or [peer])
