"""Detectors for membership defects that affect the whole log, rather than single members."""

import re
from collections.abc import Iterable, Iterator
from statistics import median_low

from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.detectors.members import counts_false_removals, counts_repetitions
from ringscope.grading.advice.lost_check import LossCause, LostCheck, nearly_all
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.records import (
    JoinedRecord,
    Record,
    RemovedRecord,
    StartedRecord,
    at_lines,
    quote_line,
)
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import capitalize, peer_set

#: The number of silent ticks after which the course's template removes a member.
TREMOVE = 20
#: Entries that are never refreshed all expire at the same age, give or take this many ticks.
JITTER_TICKS = 2
_SHORT_ADDRESS = re.compile(r"Node -?\d+:")


def no_group(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that no peer ever logs adding or removing another peer."""
    if lost.log.is_idle:
        yield LossCause(
            defects.NO_GROUP,
            "No peer, not even the introducer, ever logged that it added or removed another peer.",
            [
                OfCpp("recvCallBack does not handle the JOINREQ (it is empty in the template)"),
                OfCpp(
                    "the JOINREQ is not sent, or the sender and the receiver use different "
                    "message layouts"
                ),
                OfCpp(
                    "the member lists change, but logNodeAdd and logNodeRemove are not called "
                    "with the member's address"
                ),
            ],
            lost.log.records.of(StartedRecord),
        )


def short_addresses(lost: LostCheck) -> Iterator[LossCause]:
    """Detect removals logged with short addresses (`1:0`), which the official grader misses."""
    removals = lost.log.records.of(RemovedRecord)
    short = [removal for removal in removals if _SHORT_ADDRESS.search(removal.line.text)]
    if lost.is_official and nearly_all(short, removals):
        yield LossCause(
            defects.WRONG_REMOVED,
            f"Removals are logged as {quote_line(short[0].line)}{at_lines(short)}, but the grader "
            "looks for addresses such as 1.0.0.0:0.",
            OfCpp("logNodeRemove is not used; call it instead of writing the line yourself"),
            short,
        )


def unknown_members(lost: LostCheck) -> Iterator[LossCause]:
    """Detect joins or removals of an address that belongs to no peer."""
    records = lost.log.records
    peers = lost.log.group.members
    is_join = lost.part == "join"
    changes = records.of(JoinedRecord) if is_join else records.of(RemovedRecord)
    unknown = [record for record in changes if record.member not in peers]
    if not unknown:
        return
    after_failure = any(record.tick > (lost.log.group.first_failure or 0) for record in unknown)
    if lost.part in ("completeness", "latency") and not after_failure:
        return  # These lines came before the failure, so they are not the missing removals.
    reasons = [
        "an address or an entry is uninitialised or freed, for example when a loop continues "
        "after erase(it)",
        "the sender and the receiver use a different message layout or length",
        "an address is built incorrectly (the id takes four bytes, and the port takes two)",
    ]
    if all(int.from_bytes(record.member.to_bytes(4), "little") in peers for record in unknown):
        reasons = [
            (
                "the bytes of the address are in reverse order; the lowest byte of the id must "
                "come first"
            )
        ]
    yield LossCause(
        defects.UNKNOWN_MEMBERS,
        f"{capitalize(peer_set(record.peer for record in unknown))} "
        f"{'added' if is_join else 'removed'} an address that does not belong to any peer: "
        f"{quote_line(unknown[0].line)}{at_lines(unknown)}.",
        reasons,
        unknown,
    )


def swapped_addresses(lost: LostCheck) -> Iterator[LossCause]:
    """Detect removal lines in which the addresses of the remover and the removed peer are swapped.

    In such a log, failed peers seem to remove live ones.
    """
    group = lost.log.group
    removals = lost.log.records.of(RemovedRecord)
    swapped = [
        removal
        for removal in removals
        if not group.is_alive(removal.peer, removal.tick) and removal.member != removal.peer
    ]
    if nearly_all(swapped, removals):
        yield LossCause(
            defects.WRONG_REMOVED,
            "The removal lines start with the addresses of failed peers, as if the failed peers "
            f"had logged these lines{at_lines(swapped)}.",
            OfCpp(
                "the arguments of logNodeRemove are swapped; the peer's own address must come first"
            ),
            swapped,
        )


def self_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect peers that log their own removal."""
    group = lost.log.group
    removals = lost.log.records.of(RemovedRecord)
    of_self = [removal for removal in removals if removal.member == removal.peer]
    if not of_self:
        return
    finding = f"Peer {of_self[0].peer} removed itself{at_lines(of_self)}."
    if of_self == removals and of_self[0].tick > (group.first_failure or 0):
        reasons: list[str] = [
            OfCpp(
                "logNodeRemove gets the same address twice; pass the peer's own address first, "
                "then the removed member's address"
            ),
            wording.OTHER_ADDRESS,
        ]
        yield LossCause(defects.WRONG_REMOVED, finding, reasons, of_self)
    elif lost.part == "accuracy" and nearly_all(of_self, group.false_removals):
        reasons = [
            "the peer does not update its own entry, and does not skip that entry when it checks "
            "for timeouts",
            wording.OTHER_ADDRESS,
        ]
        yield LossCause(defects.LIVE_REMOVED, finding, reasons, of_self)


def never_in_group(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that only the introducer removes members, and that it removes nearly all live ones.

    This suggests that the other peers never entered the group.
    """
    group = lost.log.group
    removed = {removal.member for removal in group.false_removals}
    if set(group.removals) == {INTRODUCER} and nearly_all(removed, group.members):
        removed.discard(INTRODUCER)
        yield LossCause(
            defects.ONLY_INTRODUCER,
            f"The introducer removed {peer_set(removed)}{at_lines(group.false_removals)}. These "
            "peers were alive, and never logged a removal themselves.",
            [
                OfCpp("the JOINREP is not sent, is not understood, or does not set inGroup"),
                "the member lists of the other peers stay empty, so they have nobody to send "
                "gossip to",
            ],
            group.false_removals,
        )


def only_first_members(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that peers add members in a single tick only, probably from the join reply."""
    group = lost.log.group
    joins_by_peer = [_joins_of_others(lost, peer) for peer in group.members if peer != INTRODUCER]
    incomplete = [joins[-1] for joins in joins_by_peer if 0 < len(joins) < group.peers - 1]
    are_most_incomplete = 2 * len(incomplete) > len(joins_by_peer)
    if are_most_incomplete and all(_is_single_tick(joins) for joins in joins_by_peer):
        yield LossCause(
            defects.JOINS_MISSING,
            f"{capitalize(peer_set(join.peer for join in incomplete))} logged joins in a single "
            f"tick, and never again{at_lines(incomplete)}.",
            [
                "member lists are not gossiped after the join, or the gossip does not arrive",
                "new members in the gossiped lists are not added",
                OfCpp("new members are added without a call to logNodeAdd"),
            ],
            incomplete,
        )


def _joins_of_others(lost: LostCheck, peer: int) -> list[JoinedRecord]:
    joins = lost.log.group.joins.get(peer, {})
    return [joined for member, joined in joins.items() if member != peer]


def _is_single_tick(records: Iterable[Record]) -> bool:
    return len({record.tick for record in records}) == 1


def short_timeout(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a live member is removed so early in the run that the timeout seems too short."""
    false = lost.log.group.false_removals
    if false and false[0].tick < TREMOVE - JITTER_TICKS and counts_false_removals(lost):
        reasons = [
            "the timeout is too short compared with the time between two heartbeats",
            wording.WRONG_AGE,
            wording.NOT_RENEWED,
        ]
        if not _is_heard_again(lost, false[0]):  # A longer timeout may not help then.
            reasons.append(
                "no heartbeats reach the peer, for example because it is never chosen as a gossip "
                "target"
            )
        yield LossCause(
            defects.LIVE_REMOVED,
            f"Peer {false[0].peer} removed the live peer {false[0].member} at tick "
            f"{false[0].tick}{at_lines(false)}. The run had only just started, so peer "
            f"{false[0].member} cannot have been silent for TREMOVE ({TREMOVE}) ticks.",
            reasons,
            false,
        )


def _is_heard_again(lost: LostCheck, removed: RemovedRecord) -> bool:
    """Return whether the peer that logged `removed` later adds the same member again.

    That shows that the member's heartbeats do reach the peer.
    """
    return any(
        (join.peer, join.member) == (removed.peer, removed.member) and join.line > removed.line
        for join in lost.log.records.of(JoinedRecord)
    )


def never_renewed(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that heartbeats seem to have no effect, so that live members time out.

    The sign is that nearly all members are removed about equally long after they were added.
    """
    group = lost.log.group
    entries = [joined for added in group.joins.values() for joined in added.values()]
    entries = [joined for joined in entries if joined.member != joined.peer]
    false = set(group.false_removals)
    ages = {
        removed: removed.tick - joined.tick
        for joined in entries
        if (removed := group.removals.get(joined.peer, {}).get(joined.member)) and removed in false
    }
    usual = median_low(ages.values() or [0])
    expired = [removed for removed, age in ages.items() if abs(age - usual) <= JITTER_TICKS]
    if not nearly_all(expired, entries):
        return
    # Entries of different ages do not time out together.
    if _is_single_tick(ages) and len(set(ages.values())) > 1:
        yield LossCause(
            defects.LIVE_REMOVED,
            f"Peers remove live members all at once, at tick {expired[0].tick}{at_lines(expired)}.",
            [
                "members are logged as removed when a peer shuts down at the end of the run",
                wording.NOT_RENEWED,
                wording.WRONG_AGE,
            ],
            expired,
        )
    else:
        yield LossCause(
            defects.LIVE_REMOVED,
            f"Peers remove live members about {usual} ticks after adding them{at_lines(expired)}. "
            "It looks as if the entries are never updated.",
            [
                f"{lost.names.tick} does not increase the heartbeat that the peer sends",
                wording.SLOW_GOSSIP,
                wording.NOT_RENEWED,
                wording.WRONG_AGE,
            ],
            expired,
        )


def never_erased(lost: LostCheck) -> Iterator[LossCause]:
    """Detect peers that log the same removal in consecutive ticks, with no join in between."""
    again = _repeated_in_next_tick(lost)
    group = lost.log.group
    stuck = {(removal.peer, removal.member) for removal in again if removal.member in group.failed}
    if not stuck or 2 * len(stuck) < len(group.survivors):
        return
    false = group.false_removals
    if counts_repetitions(lost) or (false and false[0].tick > again[0].tick):
        of_failed = [
            removal for removal in again if not group.is_alive(removal.member, removal.tick)
        ]
        again = of_failed or again
        yield LossCause(
            defects.REMOVED_AGAIN,
            f"Peer {again[0].peer} logs the removal of peer {again[0].member} again in the next "
            f"tick{at_lines(again)}.",
            [
                "the entry is not erased from the list when its removal is logged",
                "a different entry is erased instead",
                "gossip immediately adds the entry again, with its old timestamp",
            ],
            again,
        )


def _repeated_in_next_tick(lost: LostCheck) -> list[RemovedRecord]:
    """Return the removals that the same peer also logged in the tick before, without a new join."""
    removals = lost.log.records.of(RemovedRecord)
    gone = {(removal.peer, removal.member, removal.tick) for removal in removals}
    for join in lost.log.records.of(JoinedRecord):
        gone -= {(join.peer, join.member, join.tick), (join.peer, join.member, join.tick - 1)}
    return [
        removal for removal in removals if (removal.peer, removal.member, removal.tick - 1) in gone
    ]
