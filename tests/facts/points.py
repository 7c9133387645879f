"""The course's rules for points, written again as simply as possible, for groups of ten peers.

They read the lines of dbg.log, as the course's scripts do.
"""

import re

from ringscope.checking.course.debug_log import DebugLog
from ringscope.simulation.observed_run import EventDispatcher

STEPS = {"1": 3, "2": 9, "3.1": 9, "3.2": 10, "4": 6, "5": 3}


def write_log(run):
    """Return the lines of the run's dbg.log."""
    log = DebugLog(store=run.scenario.crud_test is not None)
    EventDispatcher([log]).dispatch(run.events)
    return [line.text for line in log.lines]


def tick_of(line):
    return int(re.search(r"\[(\d+)]", line)[1])


def grep(lines, *words):
    return [line for line in lines if all(word.lower() in line.lower() for word in words)]


def count_points(run):
    """Return (points, maximum) by the id of each check. It is empty if the run is no test."""
    scenario = run.scenario
    if scenario.single_failure is not None:
        return _count_membership_points(scenario, write_log(run))
    if scenario.crud_test is None:
        return {}
    test = scenario.crud_test.lower()
    lines = write_log(run)
    if test in ("read", "update"):
        return _count_steps(test, lines)
    keys = [line.split()[5] for line in grep(lines, f"{test} operation")]
    keys = [key for key in keys if key != "invalidKey"]
    successes = grep(lines, f"{test} success")
    has_all = len(successes) == 4 * len(keys) and all(len(grep(successes, k)) == 4 for k in keys)
    # If all peers have crashed at once, no operation is logged.
    points = {f"{test}.1": _award(3, bool(keys) and has_all)}
    if test == "delete":
        points["delete.2"] = _award(4, len(grep(lines, "delete fail", "invalidKey")) == 4)
    return points


def _award(maximum, is_earned):
    return maximum if is_earned else 0, maximum


def _count_membership_points(scenario, lines):
    joins = {(line.split()[0], line.split()[3]) for line in grep(lines, "joined")}
    others = {(logger, member) for logger, member in joins if logger != member}
    has_joined = len(joins) == 100 or (len(others) == 90 and len(dict(others)) == 10)
    removals = set(grep(lines, "removed"))
    failed = [line.split()[0] for line in sorted(set(grep(lines, "Node failed at time")))]
    counts = [len(grep(removals, address)) for address in failed]
    is_complete = len(counts) == 1 and counts[0] >= 9
    if scenario.drop_messages:
        return {"drop.join": _award(15, has_joined), "drop.completeness": _award(15, is_complete)}
    if scenario.single_failure:
        return {
            "single.join": _award(10, has_joined),
            "single.completeness": _award(10, is_complete),
            "single.accuracy": _award(10, len(counts) == 1 and 0 < counts[0] == len(removals)),
        }
    # The script examines six crashed peers at most.
    complete = sum(count >= 5 for count in counts[:6])
    accurate = sum(len(removals) - count == 20 for count in counts)
    return {
        "multi.join": _award(10, has_joined),
        "multi.completeness": (min(10, 2 * complete), 10),
        "multi.accuracy": (min(10, 2 * accurate), 10),
    }


def _count_steps(test, lines):
    operations = grep(lines, f"{test} operation")
    # Without a live coordinator, an operation is not logged. A window without an end is empty.
    ticks = [*map(tick_of, operations), *[None] * 6]
    words = operations[0].split() if operations else [""] * 8
    successes = grep(lines, f"{test} success", words[5], words[7])
    failures = grep(lines, f"{test} fail")
    third_key = operations[2].split()[5] if len(operations) > 2 else ""

    def count(found, first, end):
        return 0 if None in (first, end) else sum(first <= tick_of(line) < end for line in found)

    last = 10**9
    is_earned = {
        "1": count(successes, ticks[0], ticks[1]) in (3, 4),
        "2": count(successes, ticks[1], ticks[2]) == 3,
        "3.1": count(grep(failures, third_key), ticks[2], ticks[3]) == 1,
        "3.2": count(successes, ticks[3], ticks[4]) in (3, 4),
        "4": count(successes, ticks[4], last) in (3, 4),
        "5": count(grep(failures, "invalidKey"), ticks[5], last) in (3, 4),
    }
    return {f"{test}.{step}": _award(STEPS[step], is_earned[step]) for step in STEPS}
