"""Check an operation's first step: the coordinator sends it to the right replicas."""

from collections.abc import Sequence
from functools import partial

from ringscope.course.official_mp2 import STORE_TESTS
from ringscope.grader.causes import defects
from ringscope.grader.causes.links.failed_member import follow_removal
from ringscope.grader.causes.links.joining import not_joined
from ringscope.grader.causes.links.journey import Journey
from ringscope.grader.causes.links.live_member import false_removal
from ringscope.grader.causes.links.messages import refusal
from ringscope.grader.causes.live_run import UNSEEN, LiveRun
from ringscope.grader.causes.lost_check import LossCause
from ringscope.phrasing import join_words, peer_set, pluralize

#: The course's tests give the store this many ticks to notice a failure.
_NOTICE = 49


def sent(way: Journey) -> LossCause | None:
    """Return the cause if the operation is not sent to its key's replicas, or is sent wrongly."""
    live, copies = way.live, way.live.log.copies
    if not way.requests:
        return _unsent(way)
    cause = partial(LossCause, peers=[way.coordinator], tick=way.tick)
    place = live.sender(way.requests[0])
    sends = (
        f"At tick {way.tick} peer {way.coordinator} sends {way.name} to "
        f"{'peers' if len(way.asked) > 1 else 'peer'} {join_words(way.asked, 6)}"
    )
    serving = {one.peer for one in way.request.replies}
    if len({*way.asked}) != copies != len(serving) or len(way.asked) > len({*way.asked}):
        finding = f"{sends}, and a key has {copies} different replicas."
        ring = live.ring(way.tick, way.coordinator)
        if ring and len({*ring}) < len(ring):
            finding += f" Its ring is {_order(ring)}."
            place = live.function("ring").place
        return refusal(live, range(way.tick, way.tick + 1), way.coordinator) or cause(
            defects.WRONG_TARGETS, finding, place=place
        )
    if wrong := _wrong_content(way):
        return cause(defects.WRONG_REQUEST, f"{sends}, but {wrong}.", place=place)
    group = live.log.group
    for failed in (one for one in way.asked if not group.is_alive(one, way.tick - _NOTICE + 1)):
        return stale_ring(live, way.coordinator, failed, way.tick, f"{sends}.")
    return _elsewhere(way, sends)


def _unsent(way: Journey) -> LossCause | None:
    live, peer, tick = way.live, way.coordinator, way.tick
    if refused := refusal(live, range(tick, tick + 1), peer):
        return refused
    if any(one.source == peer and one.tick in (tick, tick + 1) for one in live.of_store):
        return None  # The peer sends from a queue, so we cannot match messages to operations.
    view, ring, function = live.view(tick, peer), live.ring(tick, peer), live.function(way.kind)
    cause = partial(LossCause, peers=[peer], tick=tick)
    others = len({*view.ids} - {peer})
    if view is not UNSEEN and (others < live.log.copies - 1 or not view.in_group):
        finding = (
            f"At tick {tick} peer {peer} has {pluralize(others, 'other peer')} in its memberList"
            f"{'' if view.in_group else ', and inGroup is false'}, so it has no ring."
        )
        found = not_joined(live.with_mp1) or false_removal(live.with_mp1, tick)
        return _of_mp1(
            found or cause(defects.NO_MEMBERS, finding, place=live.function("receive").place)
        )
    is_blank = way.kind == "create" and not (live.of_store or live.copies)
    if ring is not None and len(ring) < live.log.copies:
        is_blank = is_blank and function.is_empty
        return cause(
            defects.FIRST_RING if is_blank else defects.EMPTY_RING,
            f"At tick {tick} peer {peer} has {len(view.ids)} members in its memberList, but "
            f"{len(ring)} in its ring, so {way.name} has no replicas to go to.",
            place=live.function("ring").place,
            kind="start" if is_blank else "",
        )
    return cause(
        defects.FIRST_REQUEST if is_blank else defects.not_sent(way.kind),
        f"Peer {peer} gets {way.name} at tick {tick}, and {function.name} sends nothing.",
        place=function.place,
        kind="start" if is_blank else "",
    )


def _wrong_content(way: Journey) -> str:
    """Describe how the first request's kind, key or value differs from the client's operation.

    Returns "" if no difference is found. Key and value are checked only in the course's format.
    """
    message, fields = way.requests[0], way.live.fields_of(way.requests[0])
    if message.kind in {one.upper() for one in STORE_TESTS if one != way.kind}:
        return f"as {message.kind}"
    if way.key not in fields.get("key", way.key):
        return f"with the key {fields['key']!r}"
    if (value := way.operation.value or "") not in fields.get("value", value):
        return f"with the value {fields['value']!r}, and not {value!r}"
    return ""


def _elsewhere(way: Journey, sends: str) -> LossCause | None:
    """Return the cause if the operation goes to different peers than the create of its key did.

    `sends` is the start of the finding, which says where the operation went.
    """
    live, creation, group = way.live, way.creation, way.live.log.group
    if creation is None:
        return None
    # The create test may have missed this, because it only counts lines.
    if len({*creation.asked}) != live.log.copies:
        return sent(creation) if {*way.asked} - {*creation.asked} else None
    if {one for one in creation.asked if group.is_alive(one, way.tick)} <= {*way.asked}:
        return None
    if removed := group.false_removals and false_removal(live.with_mp1, way.tick):
        return _of_mp1(removed)
    finding = (
        f"{sends}, but peer {creation.coordinator} has sent its create to "
        f"{peer_set(creation.asked)} at tick {creation.tick}."
    )
    own, other = (live.ring(one.tick, one.coordinator) for one in (way, creation))
    place = live.sender(way.requests[0])
    if own and other:
        mine, its = (
            [one for one in ring if group.is_alive(one, way.tick)] for ring in (own, other)
        )
        if mine == its:
            finding += " Their rings have the same order."
        else:
            finding += f" Their rings are {_order(own)}, and {_order(other)}."
            finding += f" Peer {way.coordinator} is not in its own." * (way.coordinator not in own)
            place = live.function("ring").place
    return LossCause(
        defects.DIFFERENT_RINGS, finding, peers=[way.coordinator], place=place, tick=way.tick
    )


def stale_ring(live: LiveRun, peer: int, failed: int, tick: int, seen: str) -> LossCause | None:
    """Return why `peer` still treats the crashed peer `failed` as a replica at `tick`.

    `symptom` is a sentence for the start of the finding. Returns None if member lists are not
    visible in this run.
    """
    since = f"{seen} Peer {failed} has failed at tick {live.log.group.failed[failed].tick}"
    cause = partial(LossCause, peers=[peer], tick=tick)
    if failed in live.view(tick - 1, peer).ids:
        finding = f"{since}, and is still in the memberList of peer {peer}."
        if failed in live.view(live.end, peer).ids and (
            found := follow_removal(live.with_mp1, peer, failed)
        ):
            return _of_mp1(found)
        return _of_mp1(cause(defects.REMOVED_LATE, finding, place=live.function("tick").place))
    if not live.shows_lists:
        return None
    task, finding = "ring", f"{since}. The memberList of peer {peer} no longer has it"
    if (ring := live.ring(tick, peer)) is not None:
        finding += ", but its ring does" if failed in ring else ", nor has its ring"
        task = "ring" if failed in ring else "place"
    return cause(defects.STALE_RING, f"{finding}.", place=live.function(task).place)


def _of_mp1(cause: LossCause) -> LossCause:
    cause.finding += (
        " MP2 runs on this MP1, so mend that first; add `--membership gossip` to grade the "
        "store without it."
    )
    return cause


def _order(ring: Sequence[int]) -> str:
    return " ".join(map(str, ring[:14])) + " …" * (len(ring) > 14)
