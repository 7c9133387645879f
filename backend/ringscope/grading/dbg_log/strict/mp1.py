"""The strict rules of the membership assignment (MP1)."""

from itertools import islice

from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.records import JoinedRecord, Record, RemovedRecord
from ringscope.grading.dbg_log.strict.rule import MAX_NAMED, RuleResult, end, silence, strict_rule
from ringscope.support.phrasing import join_words, peer_set, pluralize

#: The number of false removals at which all accuracy points are lost, without and with message
#: loss. The assignment requires none, or only a few if messages are lost.
FALSE_REMOVALS = 4
FALSE_REMOVALS_UNDER_LOSS = 8


@strict_rule(
    "join",
    10,
    "All peers list each other before the failures",
    "Before the first failure, every peer must log that each other peer has joined. It must not "
    "log a join for any other address. The points depend on the percentage of peers that follow "
    "this rule.",
)
def join(log: CourseLog) -> RuleResult:
    """Score the share of peers that logged the joins of all other peers before the first failure.

    A peer also counts as wrong if it logged the join of an unknown address.
    """
    group = log.group
    first = log.conditions.crash_tick if group.first_failure is None else group.first_failure
    if not group.members:
        expected = f"peers that log the joins of all others by tick {first}"
        return RuleResult(False, expected, "no peers in the log")
    incomplete: list[int] = []
    unknown: list[JoinedRecord] = []
    for peer in group.members:
        known = [joined for joined in group.joins.get(peer, {}).values() if joined.tick <= first]
        invalid = [joined for joined in known if joined.member not in group.members]
        others = sum(1 for joined in known if joined.member != peer) - len(invalid)
        unknown += invalid
        if others < group.peers - 1 or invalid:
            incomplete.append(peer)
    good = group.peers - len(incomplete)
    seen = pluralize(good, "correct peer")
    if incomplete:
        seen += f" (not correct: {peer_set(incomplete)})"
    return RuleResult(
        (good, group.peers),
        f"{pluralize(group.peers, 'peer')} that logged the joins of the {group.peers - 1:,} others "
        f"by tick {first}, and no join of any other address",
        seen,
        unknown or log.records.of(JoinedRecord)[-5:],
        incomplete,
    )


def _valid_removals(log: CourseLog) -> dict[tuple[int, int], RemovedRecord]:
    """Map (survivor, failed peer) to the log record in which the survivor removed that peer.

    Only the first removal since the peer's failure is included.
    """
    failed = log.group.failed
    survivors = set(log.group.survivors)
    found: dict[tuple[int, int], RemovedRecord] = {}
    for removed in log.records.of(RemovedRecord):
        failure = failed.get(removed.member)
        if failure is not None and removed.peer in survivors and removed.tick >= failure.tick:
            found.setdefault((removed.peer, removed.member), removed)
    return found


def _count_failed(log: CourseLog) -> int:
    """Return the number of failed peers in the log, or the test's planned number if higher."""
    expected = log.group.peers // 2 if log.test == "multifailure" else 1
    return max(expected, len(log.group.failed))


@strict_rule(
    "completeness",
    5,
    "Every survivor removes every failed peer",
    "Each surviving peer must remove each failed peer after the failure. The points depend on the "
    "percentage of these removals that are in the log. A repeated removal counts only once.",
)
def completeness(log: CourseLog) -> RuleResult:
    """Score the share of (survivor, failed peer) pairs in which the survivor removed the peer."""
    group = log.group
    found = _valid_removals(log)
    failures = _count_failed(log)
    wanted = failures * len(group.survivors)
    pairs = ((peer, member) for peer in group.survivors for member in sorted(group.failed))
    missing = list(islice((pair for pair in pairs if pair not in found), MAX_NAMED))
    expected = (
        f"each survivor to remove each failed peer after its failure ({pluralize(wanted, 'pair')})"
    )
    seen = f"{len(found):,} of {wanted:,}"
    if not group.failed:
        expected = f"{pluralize(failures, 'failed peer')} to be removed"
        seen = "no failure in the log"
    elif missing:
        names = join_words(
            (f"peer {peer} never removed peer {member}" for peer, member in missing), 4
        )
        seen += f" ({names})"
    return RuleResult(
        (len(found), wanted),
        expected,
        seen,
        [*group.failed.values(), *found.values()],
        sorted({peer for pair in missing for peer in pair}),
    )


@strict_rule(
    "latency",
    2,
    "Failed peers are removed in time",
    "Each survivor must remove each failed peer within 100 ticks of the failure, or within five "
    "times T_CLEANUP if that is longer.",
)
def latency(log: CourseLog) -> RuleResult:
    """Check that every survivor removed every failed peer within the detection limit."""
    found = _valid_removals(log)
    wanted = _count_failed(log) * len(log.group.survivors)
    failed = log.group.failed
    limit = log.conditions.detection_limit
    delays = {pair: removed.tick - failed[removed.member].tick for pair, removed in found.items()}
    late = [pair for pair, delay in delays.items() if delay > limit]
    good = len(found) - len(late)
    seen = f"{good} of {wanted} in time"
    if delays:
        seen += f", the slowest after {max(delays.values())} ticks"
    return RuleResult(
        good > 0 and good == wanted,
        f"every survivor to remove every failed peer within {limit} ticks",
        seen,
        [found[pair] for pair in late],
        sorted({peer for pair in late for peer in pair}),
    )


@strict_rule(
    "once",
    2,
    "Failed peers are removed once, and not added again",
    "No peer removes a failed member twice, or adds it again after its failure.",
)
def once(log: CourseLog) -> RuleResult:
    """Check that no failed peer was removed twice by the same survivor, or added again.

    A log in which no failed peer is removed earns nothing.
    """
    first = _valid_removals(log)
    failed = log.group.failed
    again: list[Record] = []
    changes: list[RemovedRecord | JoinedRecord] = [
        *log.records.of(RemovedRecord),
        *log.records.of(JoinedRecord),
    ]
    for record in sorted(changes, key=lambda record: record.line):
        failure = failed.get(record.member)
        if failure is None or record.tick <= failure.tick:
            continue
        first_removal = first.get((record.peer, record.member), record)
        if isinstance(record, JoinedRecord) or record != first_removal:
            again.append(record)
    seen = f"{pluralize(len(again), 'line')} in which a failed peer is removed again or added again"
    return RuleResult(
        bool(first) and not again,
        "each survivor to remove each failed peer once, and no peer to add it again",
        seen if first else "no removal",
        again,
        sorted({record.peer for record in again}),
    )


@strict_rule(
    "accuracy",
    8,
    "No live peer is removed",
    "No peer may remove a member that has not failed. This rule applies to the whole run, even to "
    "a peer that fails after the removal. Each wrong removal costs two points, or one point if "
    "the scenario loses messages. If a peer removes the same member several times, this counts as "
    "one removal. A log without any removal earns no points.",
)
def accuracy(log: CourseLog) -> RuleResult:
    """Deduct points for each (peer, member) pair in which the peer removed a live member."""
    expected = "no removal of a member that has not failed"
    if not log.group.failures:
        seen = "no failure in the log, so no removal could be right"
        return RuleResult(False, expected, seen)
    if not log.group.removals:
        return RuleResult(False, "removals, but only of members that have failed", "no removal")
    false_removals = log.group.false_removals
    pairs = {(removed.peer, removed.member) for removed in false_removals}
    limit = FALSE_REMOVALS_UNDER_LOSS if log.test == "msgdropsinglefailure" else FALSE_REMOVALS
    seen = "none"
    if false_removals:
        first = false_removals[0]
        seen = (
            f"{pluralize(len(pairs), 'different wrong removal')} (the first: peer {first.peer} "
            f"removed peer {first.member} at tick {first.tick})"
        )
    victims = sorted({member for _, member in pairs})
    return RuleResult((max(0, limit - len(pairs)), limit), expected, seen, false_removals, victims)


RULES = (join, completeness, latency, once, accuracy, silence, end)
