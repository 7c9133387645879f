"""Check that membership messages are sent, and that their receivers take them from the queue."""

from ringscope.grader.causes import defects
from ringscope.grader.causes.links.joining import JOINING
from ringscope.grader.causes.links.messages import refusal, to_others
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.causes.lost_check import LossCause
from ringscope.phrasing import pluralize


def backlog(live: LiveRun) -> LossCause | None:
    """Return the cause if a peer handles some membership messages but leaves most in its queue."""
    ticks = range(live.log.conditions.crash_tick - 1)
    for peer in live.log.group.members if live.is_calm else ():
        got = [one for one in live.gossip if one.target == peer and one.tick in ticks[JOINING:]]
        left = [one for one in got if one.turn is None]
        if 2 * len(left) > len(got) and any(one.handled for one in live.turns[peer]):
            finding = (
                f"From tick {JOINING} to {ticks.stop} peer {peer} gets {len(got)} messages, and "
                f"leaves {len(left)} of them in its queue for a later tick."
            )
            place, tick = live.function("take").place, left[0].tick + 1
            return LossCause(defects.BACKLOG, finding, peers=[peer], place=place, tick=tick)
    return None


def silence(live: LiveRun, ticks: range, peer: int | None = None) -> LossCause | None:
    """Return the cause if `peer` sends no membership message to any other peer in `ticks`.

    If `peer` is None, this checks whether the whole group is silent.
    """
    if not ticks or to_others(live, ticks, peer):
        return None
    if refused := refusal(live, ticks, peer):
        return refused
    function, before = live.function("tick"), to_others(live, range(ticks.start), peer)
    since = before[-1].tick + 1 if before else 0
    later = (one for one in live.of_membership if since <= one.tick < ticks.stop)
    own = [one for one in later if peer in (None, one.source)]
    sender = peer or (own[0].source if own else live.log.group.survivors[0])
    who = f"peer {peer} sends no message" if peer else "no peer sends a message"
    finding = f"From tick {since} to {ticks[-1]} {who} to another."
    if live.shows_lists:
        others = {*live.view(since, sender).ids} - {sender}
        finding += f" At tick {since} peer {sender} lists {pluralize(len(others), 'other peer')}."
    if own:
        finding += f" Peer {sender} sends {own[0].name} only to itself."
    if function.is_empty:
        finding += f" {function.name} is empty."
    if (
        before
        and not (own or peer)
        and (last := before[-1]).origin
        and last.origin.handled
        and last.turn
    ):
        finding += f" The last message is {last.name} to peer {last.target}, which then is silent."
    place = (own and live.sender(own[0])) or function.place
    return LossCause(defects.NO_HEARTBEATS, finding, peers=[sender], place=place, tick=since)
