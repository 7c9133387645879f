"""The official rules of the membership assignment (MP1), including the quirks of its shell script.

The script expects ten peers. For other group sizes, we scale the numbers in its rules. We then also
match whole addresses only, because `1.0.0.0:0` is a substring of `11.0.0.0:0`.
"""

import re
from collections import Counter
from collections.abc import Mapping, Sequence
from itertools import groupby
from typing import Literal

from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.editions import EDITIONS, NEWEST_EDITION, Edition
from ringscope.checking.course.rubric import OfficialResult, official_result, ticks_of
from ringscope.checking.course.shell import (
    Matcher,
    before_binary_data,
    cut,
    cut_fields,
    grep,
    grep_file,
    grep_unquoted,
    grep_unquoted_inverted,
    split_words,
)
from ringscope.support.phrasing import pluralize

MembershipTest = Literal["single", "multi", "drop"]
#: Maps each MP1 scenario to the prefix of its check ids, in the order of the grading script.
MEMBERSHIP_TESTS: Mapping[str, MembershipTest] = {
    "singlefailure": "single",
    "multifailure": "multi",
    "msgdropsinglefailure": "drop",
}

COURSE_PEERS = 10
#: The tick of the first failure, by which all peers should have joined. Large groups add a delay.
JOIN_TICK = 100
_ADDRESS = re.compile(r"\d+\.\d+\.\d+\.\d+:\d+")
#: Numbers of the space-separated fields of a log line, counted from 1 as in `cut`.
_LOGGER_AND_MESSAGE = (2, 4, 5, 6, 7)
_MESSAGE = (4, 5, 6, 7)


def grade_membership(
    test: MembershipTest,
    lines: Sequence[LogLine],
    peers: int = COURSE_PEERS,
    join_tick: int = JOIN_TICK,
    edition: Edition = EDITIONS[NEWEST_EDITION],
) -> list[OfficialResult]:
    """Apply the official MP1 rules to the lines of a dbg.log, and return one result per check.

    Args:
        peers: The number of peers in the group.
        join_tick: The tick by which all peers should have joined.
    """
    lines = before_binary_data(lines)
    unique = _sort_unique if edition.sorts else _uniq
    removals = unique(grep_file(grep("removed"), lines))
    failures = unique(grep_file(grep(edition.failure), lines))
    failed = _addresses(failures)
    join = _join(test, lines, peers, join_tick, edition)
    if test == "multi":
        return [
            join,
            _multi_completeness(failed, removals, peers, edition.is_capped),
            _multi_accuracy(failures, removals, peers, edition.is_capped),
        ]
    results = [join, _completeness(test, failed, removals, peers)]
    if test == "single":
        return [*results, _accuracy(test, failures, removals, peers)]
    results = [result.worth(edition.drop_points) for result in results]
    if not edition.drop_accuracy:
        return results
    # This check searches for the word "failed" alone. If several lines match, the script's next
    # grep fails, and so it finds no false removal.
    with_word = unique(grep_file(grep("failed"), lines))
    is_removed = results[-1].check.evidence
    if len(with_word) > 1 and is_removed:
        reason = (
            "Several lines contain the word 'failed'. In that case, the course's grader cannot "
            "detect false removals, so this check passes."
        )
        return [*results, official_result("drop.accuracy", True, reason, with_word, decided=None)]
    return [*results, _accuracy(test, failures, removals, peers)]


def _join(
    test: MembershipTest, lines: Sequence[LogLine], peers: int, decided: int, edition: Edition
) -> OfficialResult:
    joins = grep_file(grep("joined"), lines)
    logged = [cut_fields(line.text, _LOGGER_AND_MESSAGE) for line in joins]
    sorts = edition.sorts or test == "drop"  # Even the first edition sorts in this test.
    pairs = set(logged) if sorts else [pair for pair, _ in groupby(logged)]
    expected = peers * peers
    if len(pairs) == expected:
        reason = (
            f"Each of the {peers:,} peers logged a join for every peer: {expected:,} different "
            f"pairs{ticks_of(joins)}."
        )
        return official_result(f"{test}.join", True, reason, joins[-1:], decided=decided)
    if edition.needs_own_join:
        lost = f"exactly {expected:,} joins, including each peer's own join", f"{len(pairs):,}"
        return official_result(f"{test}.join", False, lost, joins[-5:], decided=decided)
    others = _others_by_logger(joins, peers)
    complete = sum(1 for seen in others.values() if seen == peers - 1)
    if complete == peers:
        reason = f"Each of the {peers:,} peers logged that the {peers - 1:,} others joined."
        return official_result(f"{test}.join", True, reason, joins[-1:], decided=decided)
    lacking = [f"{logger} logged {seen:,}" for logger, seen in others.items() if seen != peers - 1]
    detail = f"; {', '.join(lacking[:3])}" if lacking else ""
    lost = (
        f"{expected:,} different (peer, joined member) pairs, or {peers:,} peers that each logged "
        f"exactly {peers - 1:,} other members",
        f"{len(pairs):,} pairs, and {pluralize(complete, 'peer')} with the right number of "
        f"members{detail}",
    )
    return official_result(f"{test}.join", False, lost, joins[-5:], decided=decided)


def _others_by_logger(joins: Sequence[LogLine], peers: int) -> dict[str, int]:
    """Return, for each peer's address, how many different other members it logged as joined."""
    by_logger: dict[str, set[str]] = {}
    for line in joins:
        by_logger.setdefault(cut(line.text, 2), set()).add(cut_fields(line.text, _MESSAGE))
    loggers = sorted({word for logger in by_logger for word in split_words(logger)})
    if peers == COURSE_PEERS:
        return {logger: _others_found_by_grep(logger, joins) for logger in loggers}
    return {
        logger: sum(1 for message in by_logger.get(logger, ()) if logger not in message.split())
        for logger in loggers
    }


def _others_found_by_grep(logger: str, joins: Sequence[LogLine]) -> int:
    own_lines = grep(f"^ {logger}")
    others = grep_unquoted_inverted(logger)
    messages = {cut_fields(line.text, _MESSAGE) for line in joins if own_lines(line.text)}
    return sum(map(others, messages))


def _completeness(
    test: MembershipTest, failed: str, removals: Sequence[LogLine], peers: int
) -> OfficialResult:
    mentions_failed = _address_matcher(failed, peers)
    seen = [line for line in removals if mentions_failed(line.text)]
    passed = len(seen) >= peers - 1 and bool(failed)
    expected = f"at least {peers - 1} lines that remove the failed peer"
    reason: str | tuple[str, str] = f"{expected} {failed}", f"{len(seen)}{ticks_of(seen)}"
    if len(split_words(failed)) != 1:
        named = _failed_count(failed)
        reason = (
            f"Expected {expected}, but the log has {named}. The rule needs exactly one failed peer."
        )
    decided = max((line.tick for line in seen), default=None) if passed else None
    seen = _by_tick(seen)
    return official_result(f"{test}.completeness", passed, reason, seen, decided=decided)


def _accuracy(
    test: MembershipTest, failures: Sequence[LogLine], removals: Sequence[LogLine], peers: int
) -> OfficialResult:
    failed = _addresses(failures)
    mentions_failed = _address_matcher(failed, peers)
    named = len(split_words(failed)) == 1
    false_removals = [line for line in removals if named and not mentions_failed(line.text)]
    seen = sum(1 for line in removals if mentions_failed(line.text))
    passed = named and not false_removals and (seen > 0 or peers == 1)
    reason: str | tuple[str, str]
    if not named:
        reason = (
            "one failed peer in the log",
            f"{_failed_count(failed)}, so the rule cannot distinguish right from wrong removals",
        )
    elif false_removals:
        reason = f"only {failed} to be removed", _describe_false_removals(false_removals)
    elif seen:
        reason = f"Only the failed peer {failed} was removed, in {pluralize(seen, 'line')}."
    else:
        reason = "No peer was removed."
        if not passed:
            reason += f" The rule needs at least one line that removes the failed peer {failed}."
    evidence = _list_accuracy_evidence(false_removals, failures, removals)
    return official_result(f"{test}.accuracy", passed, reason, evidence, decided=None)


def _describe_false_removals(lines: Sequence[LogLine]) -> str:
    first = _by_tick(lines)[0].text.strip()
    return f"{pluralize(len(lines), 'other removal')}{ticks_of(lines)}; the first is {first!r}"


def _list_accuracy_evidence(
    false_removals: Sequence[LogLine], failures: Sequence[LogLine], removals: Sequence[LogLine]
) -> list[LogLine]:
    if false_removals:
        return _by_tick(false_removals)
    return [*failures, *_by_tick(removals)]


def _multi_completeness(
    failed: str, removals: Sequence[LogLine], peers: int, is_capped: bool
) -> OfficialResult:
    """Check that the failures were noticed, in the test in which half of the peers fail.

    `failed` has their addresses. A failed peer earns points if the `removals` name it at least once
    per survivor. `is_capped` limits the number of failed peers that are examined.
    """
    expected = peers // 2
    survivors = peers - peers // 2
    # The script has an off-by-one error: it examines six peers instead of five.
    victims = split_words(failed)[: expected + 1 if is_capped else None]
    counts = _lines_with(victims, removals, peers)
    good = sum(1 for victim in victims if counts[victim] >= survivors)
    lacking = [
        f"{victim} in {pluralize(seen, 'line')}"
        for victim, seen in counts.items()
        if seen < survivors
    ]
    found = f"enough lines for {good:,} of them"
    if lacking:
        found += f"; removed in too few lines: {', '.join(lacking[:5])}"
    if not failed:
        found += "; the log has no failed peer"
    reason = (
        f"each of {pluralize(expected, 'failed peer')} to be removed in at least "
        f"{pluralize(survivors, 'line')}",
        found,
    )
    points = _share(good, expected)
    decided = max((line.tick for line in removals), default=None) if points >= 10 else None
    return official_result(
        "multi.completeness", points, reason, _by_tick(removals), decided=decided
    )


def _multi_accuracy(
    failures: Sequence[LogLine], removals: Sequence[LogLine], peers: int, is_capped: bool
) -> OfficialResult:
    """Check that no live peer was removed, in the test in which half of the peers fail.

    The course's script only counts log lines. With ten peers, five survivors each remove five
    failed peers, which makes 25 lines. For each failed peer, the script gives 2 points if exactly
    20 lines are about other peers. Removing a live peer would add a line.
    """
    failed = _addresses(failures)
    expected = peers // 2
    survivors = peers - peers // 2
    wanted = survivors * (expected - 1)
    others = _lines_without(split_words(failed), removals, peers)
    good = 0
    wrong = []
    for victim in split_words(failed):
        if others[victim] == wanted:
            good += 1
        else:
            wrong.append(f"{pluralize(others[victim], 'removal')} of peers other than {victim}")
        if is_capped and good == expected:
            break
    false_removals = _unrelated_lines(split_words(failed), removals, peers)
    found = f"the expected number for {good:,} of {expected:,} failed peers"
    if wrong:
        found += f"; {', '.join(wrong[:5])}"
    if false_removals:
        found += f"; false removal {false_removals[0].text.strip()!r}"
    reason = f"exactly {pluralize(wanted, 'removal')} of other peers for each failed peer", found
    points = _share(good, expected)
    if not expected and removals:
        points = 0  # No peer fails, so every removal is false.
    evidence = _list_accuracy_evidence(false_removals, failures, removals)
    return official_result("multi.accuracy", points, reason, evidence, decided=None)


def _share(good: int, expected: int) -> int:
    """Scale a score of `good` out of `expected` to 10 points, rounding down. 0 of 0 gives 10."""
    return 10 * good // expected if expected else 10


def _address_matcher(addresses: str, peers: int) -> Matcher:
    """Return a predicate for the log lines that mention a peer's address.

    `addresses` is space-separated. Unless it has exactly one address, no line matches. If the group
    has ten `peers`, `1.0.0.0:0` also matches inside `11.0.0.0:0`, as in the course's script.
    """
    if peers == COURSE_PEERS or len(split_words(addresses)) != 1:
        return grep_unquoted(addresses)
    whole = re.compile(rf"(?<![0-9.]){re.escape(addresses)}(?![0-9])")
    return lambda line: whole.search(line) is not None


def _sort_unique(lines: Sequence[LogLine]) -> list[LogLine]:
    """Return the lines without repetitions, in the order of their text, as `sort -u` does."""
    return list({line.text: line for line in sorted(lines, key=lambda line: line.text)}.values())


def _uniq(lines: Sequence[LogLine]) -> list[LogLine]:
    """Drop each line whose text equals that of the previous line, as `uniq` does."""
    return [next(equal) for _, equal in groupby(lines, key=lambda line: line.text)]


def _lines_with(victims: Sequence[str], removals: Sequence[LogLine], peers: int) -> dict[str, int]:
    """Return, for each address in `victims`, the number of removal lines that contain it."""
    if peers == COURSE_PEERS:
        return {
            victim: sum(map(grep_unquoted(victim), (line.text for line in removals)))
            for victim in victims
        }
    mentioned = Counter(name for line in removals for name in set(_ADDRESS.findall(line.text)))
    return {victim: mentioned[victim] for victim in victims}


def _lines_without(
    victims: Sequence[str], removals: Sequence[LogLine], peers: int
) -> dict[str, int]:
    """For each failed peer's address in `victims`, count the lines in `removals` that lack it.

    `peers` is the group size. For ten peers, addresses are matched as in the course's script.
    """
    if peers == COURSE_PEERS:
        texts = [line.text for line in removals]
        return {victim: sum(map(grep_unquoted_inverted(victim), texts)) for victim in victims}
    counts = _lines_with(victims, removals, peers)
    return {victim: len(removals) - counts[victim] for victim in victims}


def _unrelated_lines(
    victims: Sequence[str], removals: Sequence[LogLine], peers: int
) -> list[LogLine]:
    if peers == COURSE_PEERS:
        tests = [grep_unquoted(victim) for victim in victims]
        return [line for line in removals if not any(test(line.text) for test in tests)]
    names = set(victims)
    return [line for line in removals if names.isdisjoint(_ADDRESS.findall(line.text))]


def _by_tick(lines: Sequence[LogLine]) -> list[LogLine]:
    return sorted(lines, key=lambda line: line.tick)


def _addresses(failures: Sequence[LogLine]) -> str:
    return " ".join(split_words(line.text)[0] for line in failures)


def _failed_count(failed: str) -> str:
    return pluralize(len(split_words(failed)), "failed peer")
