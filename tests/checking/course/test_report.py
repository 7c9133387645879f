"""Intervals for the rate of runs that pass a check."""

import pytest

from ringscope.checking.course.report import wilson_interval


@pytest.mark.parametrize(
    ("passed", "total", "low", "high"),
    [
        (0, 0, 0.0, 1.0),
        (0, 10, 0.0, 0.2775),
        (10, 10, 0.7225, 1.0),
        (81, 263, 0.2553, 0.3662),  # Newcombe (1998), table I, method 3
        (15, 148, 0.0624, 0.1605),
        (0, 20, 0.0, 0.1611),
        (1, 29, 0.0061, 0.1718),
    ],
)
def test_wilson_intervals_equal_published_values(
    passed: int, total: int, low: float, high: float
) -> None:
    assert wilson_interval(passed, total) == pytest.approx((low, high), abs=5e-5)


@pytest.mark.parametrize("total", [1, 2, 7, 100, 10_000])
def test_the_interval_contains_the_rate_of_the_sample(total: int) -> None:
    for passed in 0, 1, total // 2, total - 1, total:
        low, high = wilson_interval(passed, total)
        assert 0 <= low <= passed / total <= high <= 1


@pytest.mark.parametrize(("passed", "total"), [(-1, 5), (6, 5)])
def test_impossible_counts_raise_an_error(passed: int, total: int) -> None:
    with pytest.raises(ValueError, match="number of passed runs must be from 0 to"):
        wilson_interval(passed, total)


def test_an_impossible_confidence_raises_an_error() -> None:
    with pytest.raises(ValueError, match="between 0 and 1"):
        wilson_interval(1, 2, confidence=1.0)
