"""The ticks in which a logged peer counts as alive, which the strict checks depend on."""

import pytest

from ringscope.checking.course.debug_log import LogLine
from ringscope.grading.dbg_log.course_log import CourseLog

CRASH = (100, 2, "Node failed at time=100")


def group_of(*records):
    """Return the membership facts in a log with these (tick, peer, message) records."""
    lines = [
        LogLine(number, tick, f" {peer}.0.0.0:0 [{tick}] {message}")
        for number, (tick, peer, message) in enumerate(records, 1)
    ]
    return CourseLog("singlefailure", lines).group


def removal(tick, peer, member):
    return tick, peer, f"Node {member}.0.0.0:0 removed at time {tick}"


@pytest.mark.parametrize(
    ("tick", "member", "is_false"),
    [(99, 2, True), (100, 2, False), (120, 2, False), (120, 3, True)],
)
def test_removal_is_false_unless_the_member_has_failed_by_that_tick(tick, member, is_false):
    assert bool(group_of(CRASH, removal(tick, 1, member)).false_removals) == is_false


@pytest.mark.parametrize(("tick", "is_alive"), [(99, True), (100, True), (101, False)])
def test_peer_may_still_log_in_the_tick_of_its_failure(tick, is_alive):
    group = group_of(CRASH, removal(tick, 2, 3))
    assert group.is_alive(2, tick) == is_alive
    assert (group.after_failure == []) == is_alive
