"""Two runs differ only in what a reader would call a difference."""

import pytest

import ringscope as rs
from ringscope.checking.history.comparison import compare

RUN = "MAX_NNB: 6\nTICKS: 120\n"


def test_comparison_ignores_marks_that_differ_only_in_the_operation_number():
    lines = "AT 20 CREATE tea hot VIA 1\nAT 40 READ tea VIA 2\n"
    original = rs.run(RUN + lines)
    found = original.compare(original.branch(30, "READ tea VIA 3"))
    assert (found.marks_a, [mark.tick for mark in found.marks_b]) == ([], [30])


@pytest.mark.slow
def test_comparison_ignores_a_read_still_running_at_the_last_common_tick():
    lines = "AT 20 CREATE tea hot VIA 1\nAT 40 READ tea VIA 2\n"
    short, long = (rs.run(f"MAX_NNB: 6\nTICKS: {ticks}\n{lines}") for ticks in (41, 60))
    runs = short._compared(41), long._compared(60)
    assert compare(*runs, until=41, differ_at=None).operations == []
