"""Detectors for missing, late, repeated or wrong joins and removals in a membership log."""

from collections import Counter
from collections.abc import Iterator, Sequence
from itertools import islice

from ringscope.checking.course.debug_log import TIME_LINE_INTERVAL, LogLine
from ringscope.checking.course.official_mp1 import COURSE_PEERS
from ringscope.checking.course.report import CauseKind
from ringscope.checking.course.rubric import ticks_of
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.lost_check import LossCause, LostCheck, misread_lines
from ringscope.grading.advice.wording import OfCpp
from ringscope.grading.dbg_log.records import (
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
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import capitalize, join_words, peer_set, pluralize, pronoun, verb

#: The maximum number of failed peers for which missing removals are reported.
MAX_UNNOTICED = 3
#: The maximum number of peers whose missing joins are listed.
_MAX_EXAMPLES = 4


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
            f"The log begins at tick {first.tick}{at_lines([first])}. The APP lines from "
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
    lonely = [peer for peer in group.members if not set(group.joins.get(peer, {})) - {peer}]
    if not lonely or len(lonely) == group.peers:
        return
    text, reasons = _explain_lonely_peers(lost, lonely)
    if any(peer in group.joins and len(_self_joins(lost, peer)) > 1 for peer in lonely):
        reasons.append(
            OfCpp("logNodeAdd gets the same address twice, or its addresses are swapped")
        )
    starts = [start for start in lost.log.records.of(StartedRecord) if start.peer in lonely]
    yield LossCause(defects.JOINS_MISSING, f"{text}.", reasons, starts, lonely)


def _explain_lonely_peers(lost: LostCheck, lonely: list[int]) -> tuple[str, list[str]]:
    """Return the finding and the possible reasons for peers that never log another peer's join."""
    group = lost.log.group
    text = f"{capitalize(peer_set(lonely))} never logged that another peer joined"
    if lonely == [INTRODUCER]:
        return text, [OfCpp("the introducer does not call logNodeAdd when it handles a JOINREQ")]
    added = {member for peer, joins in group.joins.items() for member in joins if member != peer}
    if added.isdisjoint(lonely):
        text += f", and no other peer added {pronoun(lonely)}"
        return text, [OfCpp("the JOINREQ does not arrive or is not understood"), _UNLOGGED_JOIN]
    if added.issuperset(lonely):
        if set(lonely) == set(group.members) - {INTRODUCER}:
            text = f"Only the introducer, peer {INTRODUCER}, logged that other peers joined"
        else:
            text += f", although other peers added {pronoun(lonely)}"
        if any(set(group.removals.get(peer, ())) - {peer} for peer in lonely):
            text += (
                ". The other peers do add members to their lists, because at least one of them "
                "logged a removal"
            )
            return text, [_UNLOGGED_JOIN]
    return text, [_NO_UPDATES, _NOT_ADDED, _UNLOGGED_JOIN]


def _self_joins(lost: LostCheck, peer: int) -> list[JoinedRecord]:
    return [join for join in lost.log.records.of(JoinedRecord) if join.peer == join.member == peer]


def missing_pairs(lost: LostCheck) -> Iterator[LossCause]:
    """Detect peers that log the joins of some other peers, but not of all."""
    group = lost.log.group
    all_peers = set(group.members)
    unlogged = _unlogged_joins(lost)
    if not unlogged:
        return
    examples = join_words(
        f"peer {peer} did not log the join of {peer_set(members, 4)}"
        for peer, members in islice(unlogged.items(), _MAX_EXAMPLES)
    )
    text = f"Some joins were never logged: {examples}."
    if len(unlogged) > _MAX_EXAMPLES:
        text += f" In total, {len(unlogged)} peers have missing joins."
    absent = all_peers.intersection(*unlogged.values())
    if absent and len(unlogged) > 1:
        text += f" None of these peers logged the join of {peer_set(absent)}."
    reasons = [_NO_UPDATES, _NOT_ADDED, _UNLOGGED_JOIN]
    if any(members & set(group.removals.get(peer, ())) for peer, members in unlogged.items()):
        text += (
            " Some of these members are removed later in the run. So they were in the member "
            "list, although their joins were not logged."
        )
        reasons = [_UNLOGGED_JOIN]
    elif absent == {INTRODUCER} and len(unlogged) == group.peers - 1:
        text += f" Peer {INTRODUCER} is the introducer."
        reasons = [
            "the introducer does not include itself in the member lists that it sends",
            _UNLOGGED_JOIN,
        ]
    last = _last_joins(lost, list(unlogged))
    yield LossCause(defects.JOINS_MISSING, text, reasons, last, list(unlogged))


def _unlogged_joins(lost: LostCheck) -> dict[int, set[int]]:
    """Map each peer that logs the joins of some other peers, but not all, to the missing ones."""
    group = lost.log.group
    unlogged = {}
    for peer, added in sorted(group.joins.items()):
        logs_others = peer in group.members and set(added) - {peer}
        if logs_others and (missing := set(group.members) - set(added) - {peer}):
            unlogged[peer] = missing
    return unlogged


def _last_joins(lost: LostCheck, observers: list[int]) -> list[LogLine]:
    wanted = set(observers)
    last = {join.peer: join for join in lost.log.records.of(JoinedRecord) if join.peer in wanted}
    return [record.line for record in last.values()]


def late_joins(lost: LostCheck) -> Iterator[LossCause]:
    """Detect joins logged after the test's first crash, unless the check is an official one."""
    group = lost.log.group
    first = lost.log.conditions.crash_tick if group.first_failure is None else group.first_failure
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
    limit = log.conditions.detection_limit
    late = [
        removal
        for removals in log.group.removals.values()
        for removal in removals.values()
        if removal.member in failed and removal.tick - failed[removal.member].tick > limit
    ]
    if late:
        slowest = max(late, key=lambda removal: removal.tick)
        delay = slowest.tick - failed[slowest.member].tick
        yield LossCause(
            defects.REMOVED_LATE,
            f"Peer {slowest.peer} did not remove peer {slowest.member} until {delay:,} ticks after "
            f"peer {slowest.member} failed{at_lines([slowest])} "
            f"({pluralize(len(late), 'late removal')} in total).",
            [
                "the timeout is too long",
                "updates about the failure spread too slowly",
                wording.STAYS_FRESH,
            ],
            late,
            key_lines=[slowest],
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
    total = f" ({pluralize(len(back), 'time')} in total)" if len(back) > 1 else ""
    yield LossCause(
        defects.REMOVED_AGAIN,
        f"Peer {first.peer} removed the failed peer {first.member} at tick {removed.tick} and "
        f"added it again at tick {first.tick}{at_lines([removed, first])}{total}.",
        _COMES_BACK,
        [record for join in back for record in (removals[join.peer][join.member], join)],
        sorted({joined.peer for joined in back} | {joined.member for joined in back}),
        key_lines=[first],
    )


def early_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a peer which fails later is removed while it is still alive."""
    failed = lost.log.group.failed
    early = [
        removal
        for removal in lost.log.records.of(RemovedRecord)
        if removal.member in failed and removal.tick < failed[removal.member].tick
    ]
    if not early:
        return
    # The official rules count an early removal as the removal of the failed peer. So it costs
    # points only if the removal is logged again.
    if lost.is_official and not (counts_repetitions(lost) and _is_any_repeated(lost, early)):
        return
    peers = {removal.peer for removal in early}
    members = {removal.member for removal in early}
    yield LossCause(
        defects.LIVE_REMOVED,
        f"{capitalize(peer_set(peers))} removed {peer_set(members)}"
        f"{ticks_of([removal.line for removal in early])}{at_lines(early)}. This was before the "
        f"failure at tick {failed[early[0].member].tick}, so the removed peer was still alive.",
        _WHY_REMOVED,
        early,
        sorted(peers | members),
    )


def _is_any_repeated(lost: LostCheck, removals: list[RemovedRecord]) -> bool:
    times = Counter(
        (removal.peer, removal.member) for removal in lost.log.records.of(RemovedRecord)
    )
    return any(times[removal.peer, removal.member] > 1 for removal in removals)


def false_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect removals of members that never failed."""
    group = lost.log.group
    false = [removal for removal in group.false_removals if removal.member not in group.failed]
    if not false:
        return
    first = min(false, key=lambda removal: (removal.tick, removal.line))
    pairs = {(removal.peer, removal.member) for removal in false}
    removed = (
        f"removed peer {first.member} at tick {first.tick}{at_lines([first])}, although peer "
        f"{first.member} never failed"
    )
    if len(pairs) > 1:
        text = (
            f"There were {pluralize(len(false), 'removal')} of members that never failed. First, "
            f"peer {first.peer} {removed}"
        )
    else:
        text = f"Peer {first.peer} {removed}"
        ticks = [record.tick for record in lost.log.records if record.peer == first.member]
        if ticks and max(ticks) > first.tick:
            text += f". Peer {first.member} still logged a line at tick {max(ticks)}"
    pattern, reasons = _describe_pattern(lost, pairs)
    if _is_listed_twice(lost, first):
        pattern += f" Peer {first.peer} had logged the join of peer {first.member} twice."
        reasons = ["the member is in the list twice, and the extra entry times out", *reasons]
    victims = sorted({removal.member for removal in false})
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
    removers = {peer for peer, _ in pairs}
    victims = {member for _, member in pairs}
    if _removes_instead_of_failed(lost, removers):
        pattern = (
            " Each peer that removes a live member also does not log the removal of at least one "
            "failed peer."
        )
        return pattern, (wording.OTHER_ADDRESS, *_WHY_REMOVED)
    are_many = len(pairs) >= max(2, (group.peers - 1) // 2)
    if are_many and len(removers) == 1:
        pattern = f" Peer {min(removers)} made all these removals, as if no gossip reached it."
        return pattern, _WHY_REMOVED
    if are_many and len(victims) == 1:
        pattern = (
            f" The removed member is always peer {min(victims)}, as if its messages reached no "
            "peer."
        )
        return pattern, _WHY_REMOVED
    if not any(removal.member in group.failed for removal in lost.log.records.of(RemovedRecord)):
        return " No failed peer is ever removed.", (wording.OTHER_ADDRESS, *_WHY_REMOVED)
    mutual = {peer for peer, member in pairs if peer != member and (member, peer) in pairs}
    if len(pairs) > 2 * (group.peers - 1) and 2 * len(mutual) > group.peers:
        return " Most peers remove each other.", _WHY_REMOVED
    return "", _WHY_REMOVED


def _removes_instead_of_failed(lost: LostCheck, removers: set[int]) -> bool:
    """Return whether all `removers` miss a failed peer, and all wrong removals follow a failure."""
    group = lost.log.group
    if not all(group.failed.keys() - group.removals[peer].keys() for peer in removers):
        return False
    return all(removal.tick > (group.first_failure or 0) for removal in group.false_removals)


def debug_removals(lost: LostCheck) -> Iterator[LossCause]:
    """Detect debug output with the word "removed", which the grader counts as a removal."""
    return misread_lines(lost, "removed", "removal", RemovedRecord)


def removed_twice(lost: LostCheck) -> Iterator[LossCause]:
    """Detect that a peer removes the same failed member in several different ticks."""
    twice = _repeated_removals(lost)
    if not twice or not counts_repetitions(lost):
        return
    first = twice[0]
    finding = (
        f"Peer {first[0].peer} removed peer {first[0].member} more than once"
        f"{ticks_of([removal.line for removal in first])}{at_lines(first)}."
    )
    if len(twice) > 1:
        finding += f" In total, this happened for {pluralize(len(twice), 'pair')} of peers."
    if lost.is_official:
        finding += " The grader counts each of these lines."
    evidence = [removal for removals in twice for removal in removals]
    if any(added_again(lost)):  # That detector gives the reason.
        yield LossCause(defects.NOTE, finding, (), evidence, key_lines=first[1:])
        return
    reasons = [
        OfCpp("gossip adds the failed peer's entry again, without a call to logNodeAdd"),
        "the entry is not erased when its removal is logged",
        "the member is in the list twice",
    ]
    yield LossCause(defects.REMOVED_AGAIN, finding, reasons, evidence, key_lines=first[1:])


def _repeated_removals(lost: LostCheck) -> list[list[RemovedRecord]]:
    """Return the lines of each peer that removes the same failed member in several ticks."""
    by_pair: dict[tuple[int, int], list[RemovedRecord]] = {}
    for removal in lost.log.records.of(RemovedRecord):
        of_pair = by_pair.setdefault((removal.peer, removal.member), [])
        # Removing a live peer twice is a different defect.
        if not lost.log.group.is_alive(removal.member, removal.tick):
            of_pair.append(removal)
    return [lines for lines in by_pair.values() if len({line.tick for line in lines}) > 1]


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
    removed = {(removal.peer, removal.member) for removal in log.records.of(RemovedRecord)}
    failed = sorted(log.group.failed)
    survivors = log.group.survivors
    removers = Counter(member for _, member in removed)
    short = [member for member in failed if removers[member] < len(survivors)]
    if lost.is_official and log.test == "multifailure" and short and removed:
        phrases = [
            f"peer {member} was removed by {pluralize(removers[member], 'peer')}"
            for member in short
        ]
        wanted = len(survivors) * (len(failed) - 1)
        yield LossCause(
            defects.NOTE,
            "The grader does one check for each failed peer. In each check, it counts the "
            f"removals of all the other failed peers, and expects exactly {wanted:,}. So each "
            f"failed peer must be removed by {pluralize(len(survivors), 'surviving peer')}. In "
            f"this run, {join_words(phrases, 6)}.",
            (),
            log.records.of(RemovedRecord),
            short,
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
    reported = 0
    for failure in group.failed.values():
        missing = [
            peer for peer in group.survivors if failure.peer not in group.removals.get(peer, {})
        ]
        if missing:
            yield _missing_removal_cause(lost, failure, missing)
            reported += 1
            if reported == MAX_UNNOTICED:
                return


def _missing_removal_cause(lost: LostCheck, failure: FailedRecord, missing: list[int]) -> LossCause:
    group = lost.log.group
    joins = group.joins
    removals = group.removals
    done = [removed[failure.peer] for removed in removals.values() if failure.peer in removed]
    text = (
        f"{capitalize(peer_set(missing))} never removed peer {failure.peer}, which failed at tick "
        f"{failure.tick}{at_lines([failure])}. "
    )
    if done:
        ticks = ticks_of([removal.line for removal in done])
        text += f"{pluralize(len(done), 'other peer')} removed peer {failure.peer}{ticks}"
    else:
        text += f"No other peer removed peer {failure.peer} either"
    unknown = [peer for peer in missing if failure.peer not in joins.get(peer, {})]
    likely = ["the search for timed-out entries skips an entry, or erases the wrong entry"]
    if unknown:
        text += (
            f". {capitalize(peer_set(unknown))} had never logged that peer {failure.peer} joined"
        )
        likely.insert(0, _NEVER_LISTED)
    elif not any(peer in removals for peer in missing):
        text += f". {capitalize(peer_set(missing))} logged no removal in the whole run"
    elif not done and any(removed.keys() & group.failed.keys() for removed in removals.values()):
        text += ". Other failed peers were removed"
    if done:
        likely.append(
            "only the peers that monitor a member remove it, and the other peers are not told"
        )
    reasons = list(dict.fromkeys(_why_not_removed(lost, *likely)))
    involved = [failure.peer, *missing]
    lines = [failure, *done]
    kind = _kind_of_silence(lost)
    return LossCause(defects.NOT_REMOVED, f"{text}.", reasons, lines, involved, kind=kind)
