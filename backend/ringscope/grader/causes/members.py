"""Detectors for missing, late, repeated or wrong joins and removals in a membership log."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice

from ringscope.course.official_mp1 import COURSE_PEERS
from ringscope.course.report import CauseKind
from ringscope.course.rubric import ticks_of
from ringscope.exports.debug_log import TIME_LINE_INTERVAL, LogLine
from ringscope.grader.causes import defects, wording
from ringscope.grader.causes.lost_check import (
    LossCause,
    LostCheck,
    misread_lines,
)
from ringscope.grader.causes.wording import OfCpp
from ringscope.grader.logs.records import (
    UNNAMED,
    CreatedRecord,
    FailedRecord,
    JoinedRecord,
    RemovedRecord,
    StartedRecord,
    TimeRecord,
    at_lines,
    quote_line,
)
from ringscope.phrasing import capitalize, join_words, peer_set, pluralize, pronoun, verb

#: The peer to which all other peers send their join requests.
INTRODUCER = 1
#: The maximum number of failed peers for which missing removals are reported.
MAX_UNNOTICED = 3


_UNLOGGED_JOIN = OfCpp(
    "your code does not call logNodeAdd when it adds members from a JOINREP or from gossip"
)
_NO_UPDATES = OfCpp("the JOINREP and the gossip are not sent, or do not include all members")
_NOT_ADDED = "the members in the received messages are read incorrectly, or are not added"
_WHY_REMOVED = (wording.SLOW_GOSSIP, wording.NOT_RENEWED, wording.WRONG_AGE)
_NEVER_LISTED = "the failed peer was never in the member lists of these peers"
_COMES_BACK = (
    "other peers still gossip the failed peer's entry, so the entry is added again. Do not gossip "
    "entries that have timed out, and ignore gossip about a removed peer for some time"
)


def other_number_of_peers(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a log that does not have the ten peers that the official grader expects."""
    peers = lost.log.group.peers
    created = lost.log.records.of(CreatedRecord)
    if lost.is_official and created and peers != COURSE_PEERS and lost.log.conditions.peers is None:
        yield LossCause(
            defects.OTHER_SCENARIO,
            f"The log comes from a run with {peers} peers, but the course's grader expects "
            f"{COURSE_PEERS}. Run the scenario with MAX_NNB: 10.",
        )


def lost_beginning(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a log whose beginning is missing, usually because the file was opened again."""
    records = lost.log.records
    first = next(iter(records), None)
    if first is not None and not records.of(CreatedRecord) and first.tick > 0:
        yield LossCause(
            defects.REOPENED,
            f"The log begins at tick {first.tick} (line {first.line.number}). The APP lines from "
            "the start of the run are missing.",
            [
                "a second Log object opens the file again, which deletes all earlier lines",
                OfCpp(
                    "a long line overflows the logger's buffer, which makes old versions of the "
                    "framework open the file again"
                ),
                "the beginning of the log file was deleted after it was written",
            ],
            [first.line],
        )


def no_joins(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that no peer logs any join."""
    log = lost.log
    if log.group.peers > 1 and not log.records.of(JoinedRecord) and log.records.last is not None:
        yield LossCause(
            defects.JOINS_MISSING,
            "No peer ever logged that another peer joined.",
            OfCpp("logNodeAdd is not called when a member is added to the list"),
        )


def unnamed_observers(lost: LostCheck) -> Iterator[LossCause]:
    """Detect join lines that lack the address of the peer that logged them.

    This usually happens when the program opens the log file a second time.
    """
    unnamed = [joined for joined in lost.log.records.of(JoinedRecord) if joined.peer == UNNAMED]
    if unnamed:
        yield LossCause(
            defects.REOPENED,
            f"{pluralize(len(unnamed), 'join line')}{at_lines(unnamed)} "
            f"{verb(len(unnamed), 'does', 'do')} not start with the address of the peer that "
            "wrote the line. Normally, only the first record of a log has no address.",
            [
                "the log file is opened again",
                OfCpp("the logger gets 0.0.0.0 as the peer's own address"),
            ],
            unnamed,
        )


def peers_without_members(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that some peers never log adding another peer, although the rest do."""
    group = lost.log.group
    joins = group.joins
    lonely = [peer for peer in group.members if not set(joins.get(peer, {})) - {peer}]
    if not lonely or len(lonely) == group.peers:
        return
    added = {m for observer, members in joins.items() for m in members if m != observer}
    known = [peer for peer in lonely if peer in added]
    starts = [s for s in lost.log.records.of(StartedRecord) if s.peer in lonely]
    text = f"{capitalize(peer_set(lonely))} never logged that another peer joined"
    reasons = [_NO_UPDATES, _NOT_ADDED, _UNLOGGED_JOIN]
    if lonely == [INTRODUCER]:
        reasons = [OfCpp("the introducer does not call logNodeAdd when it handles a JOINREQ")]
    elif known == lonely:
        text += f", although other peers added {pronoun(lonely)}"
        if set(lonely) == set(group.members) - {INTRODUCER}:
            text = f"Only the introducer, peer {INTRODUCER}, logged that other peers joined"
        if any(set(group.removals.get(peer, ())) - {peer} for peer in lonely):
            text += (
                ". The other peers do add members to their lists, because at least one of them "
                "logged a removal"
            )
            reasons = [_UNLOGGED_JOIN]
    elif not known:
        text += f", and no other peer added {pronoun(lonely)}"
        reasons = [OfCpp("the JOINREQ does not arrive or is not understood"), _UNLOGGED_JOIN]
    if any(peer in joins and len(_self_joins(lost, peer)) > 1 for peer in lonely):
        reasons.append(
            OfCpp("logNodeAdd gets the same address twice, or its addresses are swapped")
        )
    yield LossCause(defects.JOINS_MISSING, f"{text}.", reasons, starts, lonely)


def _self_joins(lost: LostCheck, peer: int) -> list[JoinedRecord]:
    return [join for join in lost.log.records.of(JoinedRecord) if join.peer == join.member == peer]


def missing_pairs(lost: LostCheck) -> Iterator[LossCause]:
    """Detect peers that log the joins of some other peers, but not of all."""
    group = lost.log.group
    known = {
        peer: {member for member in added if member in group.members} | {peer}
        for peer, added in sorted(group.joins.items())
        if peer in group.members and set(added) - {peer}
    }
    incomplete = {peer: added for peer, added in known.items() if len(added) < group.peers}
    if not incomplete:
        return
    all_peers = set(group.members)
    examples = list(incomplete)[:4]
    pairs = join_words(
        f"peer {p} did not log the join of {peer_set(all_peers - incomplete[p], 4)}"
        for p in examples
    )
    text = f"Some joins were never logged: {pairs}"
    text += (
        f". In total, {len(incomplete)} peers have missing joins." if len(incomplete) > 4 else "."
    )
    absent = all_peers.difference(*incomplete.values())
    if absent and len(incomplete) > 1:
        text += f" None of these peers logged the join of {peer_set(absent)}."
    reasons = [_NO_UPDATES, _NOT_ADDED, _UNLOGGED_JOIN]
    if any(set(group.removals.get(peer, ())) & (all_peers - known[peer]) for peer in incomplete):
        text += (
            " Some of these members are removed later in the run. So they were in the member "
            "list, although their joins were not logged."
        )
        reasons = [_UNLOGGED_JOIN]
    elif absent == {INTRODUCER} and len(incomplete) == group.peers - 1:
        text += f" Peer {INTRODUCER} is the introducer."
        reasons = [
            "the introducer does not include itself in the member lists that it sends",
            _UNLOGGED_JOIN,
        ]
    last = _last_joins(lost, list(incomplete))
    yield LossCause(defects.JOINS_MISSING, text, reasons, last, list(incomplete))


def _last_joins(lost: LostCheck, observers: list[int]) -> list[LogLine]:
    wanted = set(observers)
    last = {r.peer: r for r in lost.log.records.of(JoinedRecord) if r.peer in wanted}
    return [record.line for record in last.values()]


def late_joins(lost: LostCheck) -> Iterator[LossCause]:
    """Detect joins logged after the test's first crash, unless the check is an official one."""
    group = lost.log.group
    first = min(
        (failure.tick for failure in group.failures), default=lost.log.conditions.crash_tick
    )
    late = [
        joined
        for added in group.joins.values()
        for member, joined in added.items()
        if joined.tick > first and member in group.members and joined.peer != UNNAMED
    ]
    if late and not lost.is_official:
        yield LossCause(
            defects.LATE_JOINS,
            f"{pluralize(len(late), 'join')} {verb(len(late), 'was', 'were')} logged only after "
            f"the failure at tick {first}{at_lines(late)}.",
            [
                "updates about new members spread too slowly",
                OfCpp("logNodeAdd is called some time after the member is added"),
            ],
            late,
        )


def debug_joins(lost: LostCheck) -> Iterator[LossCause]:
    """Detect debug output with the word "joined", which the official grader counts as a join."""
    return misread_lines(lost, "joined", "join", JoinedRecord)


def no_failure(lost: LostCheck) -> Iterator[LossCause]:
    """Detect a log in which no peer fails, although the test should have crashed one."""
    log = lost.log
    if not log.records.of(FailedRecord) and log.records.last_tick >= log.conditions.crash_tick:
        yield LossCause(
            defects.OTHER_SCENARIO,
            "No peer failed in this run (there is no line 'Node failed at time').",
            [
                "the log comes from a different scenario than this test uses",
                "the failures were switched off",
            ],
        )


def many_failures(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that several peers fail in a test where the official grader expects one failure."""
    failed = lost.log.records.of(FailedRecord)
    if lost.is_official and lost.log.test != "multifailure" and len(failed) > 1:
        yield LossCause(
            defects.OTHER_SCENARIO,
            f"{pluralize(len(failed), 'peer')} failed{at_lines(failed)}, but the grader for this "
            "scenario can count the removals of only one failed peer.",
            (),
            failed,
        )


def no_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that no removal is logged at all, although a peer failed."""
    log = lost.log
    if log.group.failures and not log.records.of(RemovedRecord):
        end = log.conditions.ticks - 1 if log.stopped_at is None else log.stopped_at
        lasted = end - log.group.failures[0].tick
        yield LossCause(
            defects.NOT_REMOVED,
            f"No peer logged a removal in the {lasted} ticks after the failure.",
            _why_not_removed(
                lost, f"{lost.names.tick} does not find the entries that have timed out"
            ),
            log.group.failures,
            kind=_kind_of_silence(lost),
        )


def _why_not_removed(lost: LostCheck, *likely: str) -> list[str]:
    """List the mistakes that could keep a failed peer from being removed, including `likely`."""
    log = lost.log
    reasons = [*likely, wording.STAYS_FRESH, wording.UNLOGGED_REMOVAL]
    if not any(len(added) > 1 for peer, added in log.group.joins.items() if peer != INTRODUCER):
        reasons.insert(0, _NEVER_LISTED)
    if _kind_of_silence(lost):
        reasons.append(wording.MAY_HAVE_STOPPED)
    return reasons


def _kind_of_silence(lost: LostCheck) -> CauseKind:
    """Return "unseen-stop" if the log has no line from late in the run, and otherwise "".

    Without such a line, we cannot tell a program that had nothing to log from one that crashed.
    """
    records = lost.log.records
    may_have_stopped = not records.of(TimeRecord) and records.last_tick < TIME_LINE_INTERVAL
    return "unseen-stop" if may_have_stopped else ""


def late_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect failed peers that are removed later than the test allows."""
    log = lost.log
    failed = log.group.failed
    late = [
        r
        for removals in log.group.removals.values()
        for r in removals.values()
        if r.member in failed and r.tick - failed[r.member].tick > log.conditions.detection_limit
    ]
    if late:
        slowest = max(late, key=lambda r: r.tick)
        delay = slowest.tick - failed[slowest.member].tick
        yield LossCause(
            defects.REMOVED_LATE,
            f"Peer {slowest.peer} did not remove peer {slowest.member} until {delay} ticks after "
            f"peer {slowest.member} failed{at_lines([slowest])} "
            f"({pluralize(len(late), 'late removal')} in total).",
            [
                "the timeout is too long",
                "updates about the failure spread too slowly",
                wording.STAYS_FRESH,
            ],
            late,
            telling=[slowest],
        )


def counts_repetitions(lost: LostCheck) -> bool:
    """Return whether this check deducts points if a peer removes a failed member twice."""
    return lost.check.id == "multi.accuracy" or lost.part == "once"


def counts_false_removals(lost: LostCheck) -> bool:
    """Return whether this check can deduct points if a peer removes a live member."""
    return lost.part == "accuracy" or not lost.is_official


def added_again(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a failed peer is removed and then added again."""
    group = lost.log.group
    removals = group.removals
    back = [
        joined
        for joined in lost.log.records.of(JoinedRecord)
        if (removed := removals.get(joined.peer, {}).get(joined.member)) is not None
        and removed.line < joined.line
        and not group.is_alive(joined.member, removed.tick)
    ]
    if not back or not counts_repetitions(lost):
        return
    first = back[0]
    removed = removals[first.peer][first.member]
    yield LossCause(
        defects.REMOVED_AGAIN,
        f"Peer {first.peer} removed the failed peer {first.member} at tick {removed.tick} and "
        f"added it again at tick {first.tick}{at_lines([removed, first])}"
        + (f" ({pluralize(len(back), 'time')} in total)" if len(back) > 1 else "")
        + ".",
        _COMES_BACK,
        [r for j in back for r in (removals[j.peer][j.member], j)],
        sorted({joined.peer for joined in back} | {joined.member for joined in back}),
        telling=[first],
    )


def early_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a peer which fails later is removed while it is still alive."""
    failed = lost.log.group.failed
    early = [
        r
        for r in lost.log.records.of(RemovedRecord)
        if r.member in failed and r.tick < failed[r.member].tick
    ]
    # The official rules count an early removal as the removal of the failed peer. So it costs
    # points only if the removal is logged again.
    if early and (
        not lost.is_official or (counts_repetitions(lost) and _is_any_repeated(lost, early))
    ):
        yield LossCause(
            defects.LIVE_REMOVED,
            f"{capitalize(peer_set(r.peer for r in early))} removed "
            f"{peer_set(r.member for r in early)}{ticks_of([r.line for r in early])}"
            f"{at_lines(early)}. "
            "This was before the failure at tick "
            f"{failed[early[0].member].tick}, so the removed peer was "
            "still alive.",
            _WHY_REMOVED,
            early,
            sorted({r.peer for r in early} | {r.member for r in early}),
        )


def _is_any_repeated(lost: LostCheck, removals: list[RemovedRecord]) -> bool:
    times = Counter(
        (removal.peer, removal.member) for removal in lost.log.records.of(RemovedRecord)
    )
    return any(times[removal.peer, removal.member] > 1 for removal in removals)


def false_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect removals of members that never failed."""
    group = lost.log.group
    failed = group.failed
    false = [r for r in group.false_removals if r.member not in failed]
    if not false:
        return
    first = min(false, key=lambda r: (r.tick, r.line))
    pairs = {(r.peer, r.member) for r in false}
    text = (
        f"Peer {first.peer} removed peer {first.member} at tick {first.tick}{at_lines([first])}, "
        f"although peer {first.member} never failed"
    )
    if len(pairs) > 1:
        text = (
            f"There were {pluralize(len(false), 'removal')} of members that never failed. First, "
            f"{text[0].lower()}{text[1:]}"
        )
    logged = [r.tick for r in lost.log.records if r.peer == first.member and r.tick > first.tick]
    if len(pairs) == 1 and logged:
        text += f". Peer {first.member} still logged a line at tick {max(logged)}"
    pattern, reasons = _describe_pattern(lost, pairs)
    if _is_listed_twice(lost, first):
        pattern += f" Peer {first.peer} had logged the join of peer {first.member} twice."
        reasons = ["the member is in the list twice, and the extra entry times out", *reasons]
    victims = sorted({r.member for r in false})
    yield LossCause(defects.LIVE_REMOVED, f"{text}.{pattern}", reasons, false, victims)


def _is_listed_twice(lost: LostCheck, removed: RemovedRecord) -> bool:
    """Return whether the member in `removed` seems to have been in the peer's list twice.

    The sign is that the peer logged its join twice before the removal. This is ignored if repeated
    joins are common in the log.
    """
    joins = (join for join in lost.log.records.of(JoinedRecord) if join.line < removed.line)
    times = Counter((join.peer, join.member) for join in joins)
    return times[removed.peer, removed.member] > 1 and 2 * times.total() < 3 * len(times)


def _describe_pattern(lost: LostCheck, pairs: set[tuple[int, int]]) -> tuple[str, Sequence[str]]:
    """Look for a pattern in wrong removals, such as one peer making them all.

    `pairs` has (removing peer, removed member). Returns (a sentence or "", possible mistakes).
    """
    group = lost.log.group
    observers, victims = ({pair[side] for pair in pairs} for side in (0, 1))
    unnoticed = all(group.failed.keys() - group.removals[peer].keys() for peer in observers)
    if unnoticed and all(
        removal.tick > (group.first_failure or 0) for removal in group.false_removals
    ):
        reasons = wording.OTHER_ADDRESS, *_WHY_REMOVED
        return (
            " Each peer that removes a live member also does not log the removal of at least one "
            "failed peer.",
            reasons,
        )
    many = len(pairs) >= max(2, (group.peers - 1) // 2)
    if many and len(observers) == 1:
        return (
            f" Peer {min(observers)} made all these removals, as if no gossip reached it.",
            _WHY_REMOVED,
        )
    if many and len(victims) == 1:
        return (
            f" The removed member is always peer {min(victims)}, as if its messages reached no "
            "peer."
        ), _WHY_REMOVED
    if not any(removal.member in group.failed for removal in lost.log.records.of(RemovedRecord)):
        return " No failed peer is ever removed.", (wording.OTHER_ADDRESS, *_WHY_REMOVED)
    mutual = {peer for peer, member in pairs if peer != member and (member, peer) in pairs}
    is_general = len(pairs) > 2 * (group.peers - 1) and 2 * len(mutual) > group.peers
    return " Most peers remove each other." if is_general else "", _WHY_REMOVED


def debug_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect debug output with the word "removed", which the grader counts as a removal."""
    return misread_lines(lost, "removed", "removal", RemovedRecord)


def removed_twice(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a peer removes the same failed member in several different ticks."""
    seen: dict[tuple[int, int], list[RemovedRecord]] = {}
    for removed in lost.log.records.of(RemovedRecord):
        seen.setdefault((removed.peer, removed.member), []).append(removed)
    group = lost.log.group
    # Removing a live peer twice is a different defect.
    seen = {
        pair: [removal for removal in records if not group.is_alive(removal.member, removal.tick)]
        for pair, records in seen.items()
    }
    twice = [records for records in seen.values() if len({r.tick for r in records}) > 1]
    if twice and counts_repetitions(lost):
        first = twice[0]
        reasons = [
            OfCpp("gossip adds the failed peer's entry again, without a call to logNodeAdd"),
            "the entry is not erased when its removal is logged",
            "the member is in the list twice",
        ]
        yield LossCause(
            defects.REMARK if any(added_again(lost)) else defects.REMOVED_AGAIN,
            f"Peer {first[0].peer} removed peer {first[0].member} more than once"
            f"{ticks_of([r.line for r in first])}{at_lines(first)}"
            + (
                f". In total, this happened for {pluralize(len(twice), 'pair')} of peers"
                if len(twice) > 1
                else ""
            )
            + (". The grader counts each of these lines." if lost.is_official else "."),
            () if any(added_again(lost)) else reasons,
            [record for records in twice for record in records],
            telling=first[1:],
        )


def added_twice(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a peer logs a member's join again, after that member has failed.

    Joins that come after the peer has logged the member's removal are not reported here.
    """
    group = lost.log.group
    again = [
        joined
        for joined in lost.log.records.of(JoinedRecord)
        if group.joins[joined.peer][joined.member] is not joined
        and not group.is_alive(joined.member, joined.tick)
        and joined.line <= group.removals.get(joined.peer, {}).get(joined.member, joined).line
    ]
    if again:
        yield LossCause(
            defects.JOINED_AGAIN,
            f"Peer {again[0].peer} logged the join of peer {again[0].member} more than "
            f"once{at_lines(again)}.",
            [
                OfCpp("logNodeAdd is also called for members that are already in the list"),
                OfCpp(f"{wording.UNLOGGED_REMOVAL}, and are then added again"),
            ],
            again,
        )


def uneven_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Yield a note on how the official grader counts removals when several peers fail.

    If one failed peer is not removed everywhere, the points for the other failed peers are lost
    too.
    """
    log = lost.log
    removed = {(r.peer, r.member) for r in log.records.of(RemovedRecord)}
    failed, survivors = sorted(log.group.failed), log.group.survivors
    about = {member: sum(1 for _, m in removed if m == member) for member in failed}
    short = {member: seen for member, seen in about.items() if seen < len(survivors)}
    if lost.is_official and log.test == "multifailure" and short and removed:
        counts = join_words(
            (f"peer {m} was removed by {pluralize(n, 'peer')}" for m, n in short.items()), 6
        )
        wanted = len(survivors) * (len(failed) - 1)
        yield LossCause(
            defects.REMARK,
            "The grader does one check for each failed peer. In each check, it counts the "
            f"removals of all the other failed peers, and expects exactly {wanted}. So each "
            f"failed peer must be removed by {pluralize(len(survivors), 'surviving peer')}. In "
            f"this run, {counts}.",
            (),
            log.records.of(RemovedRecord),
            sorted(short),
        )


def lines_after_failure(lost: LostCheck) -> Iterator[LossCause]:
    """Detect lines that are logged with the address of a peer that has already failed."""
    lines = lost.log.group.after_failure
    if lines:
        first = lines[0]
        yield LossCause(
            defects.FAILED_LOG,
            f"Peer {first.peer} logged {quote_line(first.line)}{at_lines([first])} after it had "
            "failed.",
            ["another peer logs with the failed peer's address", "a failed peer still runs"],
            lines,
        )


def unnoticed(lost: LostCheck) -> Iterator[LossCause]:
    """Detect surviving peers that never remove a failed peer."""
    group = lost.log.group
    removals = lost.log.records.of(RemovedRecord)
    if not removals:
        return
    # With one failure, a single removal is enough for accuracy.
    if lost.check.id == "single.accuracy" and any(
        removal.member in group.failed for removal in removals
    ):
        return
    found = (
        (failure, [p for p in group.survivors if failure.peer not in group.removals.get(p, {})])
        for failure in group.failed.values()
    )
    for failure, missing in islice((pair for pair in found if pair[1]), MAX_UNNOTICED):
        yield _missing_removal_cause(lost, failure, missing)


def _missing_removal_cause(lost: LostCheck, failure: FailedRecord, missing: list[int]) -> LossCause:
    group = lost.log.group
    joins, removals = group.joins, group.removals
    done = [r for table in removals.values() for m, r in table.items() if m == failure.peer]
    text = (
        f"{capitalize(peer_set(missing))} never removed peer {failure.peer}, which failed at tick "
        f"{failure.tick}{at_lines([failure])}. "
    )
    text += (
        f"{pluralize(len(done), 'other peer')} removed peer "
        f"{failure.peer}{ticks_of([r.line for r in done])}"
        if done
        else f"No other peer removed peer {failure.peer} either"
    )
    unknown = [peer for peer in missing if failure.peer not in joins.get(peer, {})]
    likely = ["the search for timed-out entries skips an entry, or erases the wrong entry"]
    if unknown:
        text += (
            f". {capitalize(peer_set(unknown))} had never logged that peer {failure.peer} joined"
        )
        likely.insert(0, _NEVER_LISTED)
    elif not any(peer in removals for peer in missing):
        text += f". {capitalize(peer_set(missing))} logged no removal in the whole run"
    elif not done and any(
        member in group.failed for table in removals.values() for member in table
    ):
        text += ". Other failed peers were removed"
    if done:
        likely.append(
            "only the peers that monitor a member remove it, and the other peers are not told"
        )
    reasons = list(dict.fromkeys(_why_not_removed(lost, *likely)))
    involved = [failure.peer, *missing]
    lines, kind = [failure, *done], _kind_of_silence(lost)
    return LossCause(defects.NOT_REMOVED, f"{text}.", reasons, lines, involved, kind=kind)
