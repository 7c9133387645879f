"""What a grade says about a run that Ringscope has stopped or refused."""

import pytest
from msgspec.structs import replace

from ringscope.checking.course.report import Cause, Check, LogEvidence, LostPoints, Section
from ringscope.checking.course.stopped_run import (
    POINTS_SO_FAR,
    cause_of_stop,
    explain_refusal,
    explain_stop,
    is_our_limit,
    with_undecided_losses,
)
from ringscope.events import NodeFailed

STOP = NodeFailed(40, 2, "node.py", 7, "tick", "", "Too much", limit="messages")


@pytest.mark.parametrize(
    ("changes", "expected"),
    [
        ({}, ("flood", "stop", "node.py:7", "node.py:7")),
        ({"line": 0}, ("flood", "stop", "", "")),
        ({"limit": "log"}, ("log-flood", "stop", "node.py:7", "node.py:7")),
        ({"limit": "memory"}, ("too-much-memory", "stop", "node.py:7", "node.py:7")),
        ({"limit": "time"}, ("too-slow", "stop", "", "node.py:7")),
        ({"limit": None}, ("crashes", "crash", "node.py:7", "")),
    ],
)
def test_stop_names_its_limit_and_a_line_to_change_unless_the_code_is_only_slow(changes, expected):
    [cause] = explain_stop(replace(STOP, **changes)).defects
    assert (cause.id, cause.kind, cause.place, cause.shows_at) == expected
    assert (cause.tick, cause.peer, is_our_limit(cause)) == (40, 2, True)


def test_stopped_run_has_its_points_so_far_unless_it_is_cpp():
    assert POINTS_SO_FAR in cause_of_stop(STOP).finding
    assert POINTS_SO_FAR in explain_stop(STOP).defects[0].finding
    assert POINTS_SO_FAR not in explain_stop(STOP, is_cpp=True).defects[0].finding


def test_refusal_is_a_limit_of_ringscope_but_a_crash_of_the_code_is_not():
    [refusal] = explain_refusal("It starts threads.").defects
    assert (refusal.finding, is_our_limit(refusal)) == ("It starts threads.", True)
    assert not is_our_limit(Cause("The program crashes", "", kind="crash", id="crashes"))
    assert not is_our_limit(None)


def test_incomplete_run_keeps_its_passes_and_leaves_its_losses_undecided():
    evidence = (LogEvidence(3, 5, "line"),)
    passed = Check("a", "A", 3, 3, True, "Seen.", evidence)
    lost = Check("b", "B", 0, 4, False, "Not seen.", evidence, explanation=LostPoints("", "", ""))
    section = with_undecided_losses(Section.of([passed, lost]))
    kept, undecided = section.checks
    assert (section.total, section.max, kept) == (3, 7, passed)
    assert (undecided.passed, undecided.evidence, undecided.explanation) == (None, (), None)
