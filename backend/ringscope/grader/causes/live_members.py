"""Defects of a membership protocol that only a live run shows."""

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import pairwise
from statistics import median_low

from ringscope.grader.causes import defects, wording
from ringscope.grader.causes.live_run import LiveRun, Refused, Sent
from ringscope.grader.causes.lost_check import LossCause, LostCheck, nearly_all
from ringscope.grader.causes.members import INTRODUCER
from ringscope.grader.logs.records import JoinedRecord, RemovedRecord
from ringscope.phrasing import capitalize, peer_set

#: No protocol that can notice a failure is silent for this many ticks.
_SILENCE = 50
#: After this many ticks, no news of a failed peer is under way any more.
_LAST_NEWS = 60


def refused_message(one: Refused) -> LossCause:
    """Return the cause of a message that the network did not take."""
    what, reason = (
        "an address that no peer has",
        "the address is not set, or is put together wrongly",
    )
    if one.is_too_large:
        what, reason = f"{one.size:,} bytes", "the size is wrong, or the content grows without end"
    return LossCause(
        defects.REFUSED,
        f"At tick {one.tick} peer {one.source} sent a message with {what}, which ENsend drops.",
        reason,
        peers=[one.source],
        place=one.place,
        tick=one.tick,
    )


def _sent_to_others(live: LiveRun, ticks: range) -> list[Sent]:
    return [one for one in live.of_membership if one.tick in ticks and one.source != one.target]


def _before_crash(lost: LostCheck) -> int:
    return lost.log.conditions.crash_tick - 1


# --- joining --------------------------------------------------------------------------------------


def no_message(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """No peer ever sends anything to another."""
    if _sent_to_others(live, range(live.end + 1)):
        return
    if live.refused:
        yield refused_message(live.refused[0])
    elif live.has_introducer:
        function = live.function("join")
        reason = f"{function.name} does not send a JOINREQ to the introducer"
        finding = "No peer sends a message to another."
        yield LossCause(defects.NO_JOIN_REQUEST, finding, reason, place=function.place, tick=1)
    else:
        function = live.function("tick")
        yield LossCause(
            defects.FIRST_MESSAGE,
            "No peer sends a message yet, so each knows only itself. Call self.send in tick, and "
            "keep those whom a peer hears of in self.members.",
            place=function.place,
            tick=1,
            kind="start",
        )


def no_answer(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """The first messages arrive, and nothing comes of them."""
    first, *_ = sent = _sent_to_others(live, range(live.end + 1))
    function, tick = live.handler("receive", first), first.tick + 1
    got = f"Peer {first.target} gets {first.name} from peer {first.source} at tick {tick}"
    cause = partial(LossCause, peers=[first.target], place=function.place, tick=tick)
    if not live.has_introducer:
        if not lost.log.group.has_formed:
            reason = f"{function.name} does not put the peers that it hears of into self.members"
            finding = f"{got}, but no peer ever lists another."
            yield cause(defects.JOINS_MISSING, finding, reason)
    elif first.target == INTRODUCER and not any(one.source == INTRODUCER for one in sent):
        if refused := [one for one in live.refused if one.source == INTRODUCER]:
            yield refused_message(refused[0])
        elif function.is_empty:
            yield cause(
                defects.FIRST_ANSWER,
                f"{got}, and {function.name} is still empty. Let the introducer add the sender to "
                "its memberList, call logNodeAdd, and answer with a JOINREP.",
                kind="start",
            )
        else:
            reason = f"{function.name} does not answer a {first.kind} with a JOINREP"
            if any(one.source == INTRODUCER for one in live.of_membership):
                reason = "its messages go to its own address, and not to that of the sender"
            finding = f"{got}, and never sends a message to another peer."
            yield cause(defects.SILENT_INTRODUCER, finding, reason)


def not_in_group(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Peers get the introducer's answer, but never set `inGroup`, and so never take a turn."""
    tick, others = _before_crash(lost), {*lost.log.group.members} - {INTRODUCER}
    sent = _sent_to_others(live, range(tick))
    silent = others - {one.source for one in sent if one.tick > tick - _SILENCE}
    outside = {
        p for p in silent if (own := live.looks.variables.get((tick, p))) and not own.in_group
    }
    if not nearly_all(outside, others):
        return
    function, peer = live.function("receive"), min(outside)
    got = [one for one in sent if one.target in outside]
    unrecognised = f"{function.name} does not recognise the JOINREP, or does not set inGroup then"
    if answer := next((one for one in got if one.kind == "JOINREP"), None):
        peer, tick, reasons = answer.target, answer.tick + 1, [unrecognised]
        finding = f"Peer {peer} gets a JOINREP at tick {tick}, but its inGroup stays false"
    elif refused := [one for one in live.refused if one.source == INTRODUCER]:
        yield refused_message(refused[0])
        return
    else:
        reasons = [f"{function.name} does not answer a JOINREQ with a JOINREP to its sender"]
        finding = f"Peer {peer} gets no JOINREP, and its inGroup stays false"
        if not all(one.kind in live.code.kinds[0][:-1] for one in got):  # the last is any other
            finding, reasons = f"The inGroup of peer {peer} stays false", [*reasons, unrecognised]
    yield LossCause(
        defects.NOT_IN_GROUP,
        f"{finding}, so it never takes its turn.",
        reasons,
        peers=[peer],
        place=function.place,
        tick=tick,
    )


def unlogged_joins(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Members enter a `memberList`, and the peer never logs that they joined."""
    group, end = lost.log.group, _before_crash(lost)
    joins = lost.log.records.of(JoinedRecord)
    if lost.part != "join" or any(one.member not in group.members for one in joins):
        return
    for tick in range(end):
        for peer in group.members:
            if new := live.looks.members(tick, peer) & {*group.members} - {
                *group.joins.get(peer, ())
            }:
                function = live.function("receive")
                yield LossCause(
                    defects.JOINS_MISSING,
                    f"At tick {tick} peer {peer} put {peer_set(new)} into its memberList, and "
                    "never logged that.",
                    "logNodeAdd is not called, with the peer's address and the member's, wherever "
                    "a member is added",
                    peers=[peer],
                    place=function.place,
                    tick=tick,
                )
                return


def no_heartbeats(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Once they have joined, peers are silent."""
    end = _before_crash(lost)
    ticks = range(end - _SILENCE, live.end + 1)
    if _sent_to_others(live, ticks):
        return
    function, last = live.function("tick"), _sent_to_others(live, range(end))[-1]
    if refused := [one for one in live.refused if one.tick in ticks]:
        yield refused_message(refused[0])
    elif not lost.log.group.false_removals:  # else they may have no one left to send to
        reason = f"{function.name} is still empty; it must tell members that the peer is alive"
        if any(one.tick in ticks for one in live.of_membership):
            reason = f"{function.name} sends only to the peer's own address"
        elif not function.is_empty:
            reason = f"{function.name} sends nothing, or has no members to send to"
        yield LossCause(
            defects.NO_HEARTBEATS,
            f"After tick {last.tick} no peer sends a message to another, so no peer hears of "
            "later members or can notice a failure.",
            reason,
            peers=[last.source],
            place=function.place,
            tick=last.tick + 1,
        )


def oversized(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """Messages are larger than the network allows."""
    yield from [refused_message(one) for one in live.refused if one.is_too_large][:1]


def lists_stay_short(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """A peer hears from one that knows a member, and does not learn of that member."""
    group, end = lost.log.group, _before_crash(lost)
    if lost.part != "join" or not live.looks.members(end, INTRODUCER):
        return
    if any(one.member not in group.members for one in lost.log.records.of(JoinedRecord)):
        return
    first_removal = min((one.tick for one in lost.log.records.of(RemovedRecord)), default=end)
    for one in reversed(_sent_to_others(live, range(min(end, first_removal) - 1))):
        known = live.looks.members(one.tick - 1, one.source) | {one.source}
        known &= {*group.members} - {one.target, *group.joins.get(one.target, ())}
        if lacking := known - live.looks.members(one.tick + 1, one.target):
            function = live.function("receive")
            yield LossCause(
                defects.JOINS_MISSING,
                f"Peer {one.target} never lists {peer_set(lacking, 4)}, although it gets "
                f"{one.name} at tick {one.tick + 1} from peer {one.source}.",
                [
                    "the message leaves out members that its sender knows, or the sender itself",
                    f"{function.name} does not read all of them, or does not add the unknown ones",
                ],
                peers=[one.target],
                place=function.place,
                tick=one.tick + 1,
            )
            return


# --- removing -------------------------------------------------------------------------------------


def live_removed(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """The entries of live members time out; their history tells why."""
    group = lost.log.group
    false = [one for one in group.false_removals if 0 < one.tick < live.end]
    if not false or not lost.log.conditions.is_lossless:
        return
    first = false[0]
    if lost.part != "accuracy" and first.tick > _before_crash(lost):
        return
    peer, member = first.peer, first.member
    if peer == member or member not in group.members:
        return
    looks = live.looks
    removed = f"Peer {peer} removed the live peer {member} at tick {first.tick}"
    if len(looks.entries(first.tick - 1, peer, member)) > 1:
        joins = [one for one in lost.log.records.of(JoinedRecord) if one.peer == peer]
        yield LossCause(
            defects.LISTED_TWICE,
            f"{removed}, when its memberList had that member twice.",
            "a member is added without a look whether it is listed, and the spare entry times out",
            [*[one for one in joins if one.member == member][1:2], first],
        )
        return
    history = looks.history(range(first.tick), peer, member)
    if first.tick - 1 not in history or not _expire_by_timestamp(live, false):
        return
    last, entries = history[first.tick - 1], [*history.values()]
    since = [one for one in entries if one.timestamp == last.timestamp]
    own = [one.heartbeat for one in looks.history(range(first.tick), member, member).values()]
    own_counts = [one.heartbeat for (_, who), one in looks.variables.items() if who == member]
    reasons: Sequence[str]
    if since[0].heartbeat < last.heartbeat and len({one.heartbeat for one in since}) > 2:
        seen = f"its heartbeat rose to {last.heartbeat}, but its timestamp stayed {last.timestamp}"
        reasons, task = ["a newer heartbeat is stored without a new timestamp"], "receive"
    elif len({*entries}) > 1:
        seen = f"it was last renewed with timestamp {last.timestamp}"
        reasons, task = [wording.SLOW_GOSSIP, "newer heartbeats are ignored at times"], "tick"
    elif len({*own}) > 1 or len({*own_counts}) > 1:
        seen = f"it never changed from heartbeat {last.heartbeat}, although peer {member} counts on"
        reasons = ["the heartbeat that is sent is not the one that is increased, or is not sent"]
        reasons, task = [*reasons, wording.NOT_RENEWED], "receive"
    else:
        seen = f"it never changed, and neither did the heartbeat of peer {member} itself"
        reasons, task = ["no heartbeat is increased, so nothing renews an entry"], "tick"
    finding = f"{removed}. Its entry timed out: {seen}."
    yield LossCause(
        defects.LIVE_REMOVED, finding, reasons, [first], place=live.function(task).place
    )


def _expire_by_timestamp(live: LiveRun, removals: Sequence[RemovedRecord]) -> bool:
    """Return whether the entries were about equally old, so that their timestamps decide."""
    entries = ((one, live.looks.entries(one.tick - 1, one.peer, one.member)) for one in removals)
    ages = [one.tick - own[0].timestamp for one, own in entries if own]
    usual = median_low(ages or [0])
    return usual > 2 and nearly_all([age for age in ages if abs(age - usual) <= 1], ages)


def failed_stay(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """A survivor logs no removal of a failed peer; the history of its entry tells why."""
    group, end = lost.log.group, live.end - 1
    removals = lost.log.records.of(RemovedRecord)
    if lost.part == "join" or group.false_removals or lost.log.stopped_at is not None:
        return  # a removal may be logged with another address
    pairs = (
        (peer, failure)
        for failure in group.failed.values()
        for peer in group.survivors
        if not any(one.peer == peer and one.member == failure.peer for one in removals)
        if live.looks.entries(failure.tick - 1, peer, failure.peer)
    )
    for peer, failure in [*pairs][:1]:
        member, function = failure.peer, live.function("tick")
        history = live.looks.history(range(failure.tick - 1, end + 1), peer, member)
        gone = next((tick for tick in range(failure.tick, end + 1) if tick not in history), None)
        late = [entry for tick, entry in history.items() if tick > failure.tick + _LAST_NEWS]
        renewals = sum(a.timestamp < b.timestamp for a, b in pairwise(late))
        about = f"peer {member}, which failed at tick {failure.tick}"
        tick = gone or end
        if gone is not None:
            finding = f"At tick {gone} peer {peer} erased {about}, and logged nothing."
            reasons = ["logNodeRemove is not called where an entry is erased"]
        elif renewals > 2:
            finding = (
                f"peer {peer} still renews the entry of {about}: at tick {end} it has heartbeat "
                f"{late[-1].heartbeat} and timestamp {late[-1].timestamp}."
            )
            function = live.function("receive")
            reasons = [f"{wording.STAYS_FRESH}, or it is erased unlogged and comes back at once"]
            if late[-1].heartbeat > late[0].heartbeat:
                reasons = ["the heartbeat of an entry is set or increased by others than its peer"]
        else:
            entry = history[end]
            finding = (
                f"At tick {end} peer {peer} still lists {about}, with heartbeat {entry.heartbeat} "
                f"and timestamp {entry.timestamp}."
            )
            reasons = [f"{function.name} does not find that entry overdue, and log and erase it"]
            if removals:
                reasons += ["only some peers watch a member, and the news is not passed on"]
        yield LossCause(
            defects.NOT_REMOVED,
            capitalize(finding),
            reasons,
            peers=[peer],
            place=function.place,
            tick=tick,
        )


def none_removed(lost: LostCheck, live: LiveRun) -> Iterator[LossCause]:
    """A node in Python, whose log follows its list, never takes a member out."""
    group = lost.log.group
    if live.has_introducer or lost.part == "join" or group.removals or not group.failures:
        return
    failure, function = group.failures[0], live.function("tick")
    yield LossCause(
        defects.NOT_REMOVED,
        f"Peer {failure.peer} fails at tick {failure.tick}, and stays in self.members of the "
        "others to the end.",
        [
            "nothing deletes the members that have been silent for too long",
            "old news of the failed peer counts as a sign of life",
        ],
        peers=group.survivors[:1],
        place=function.place,
        tick=live.end,
    )
