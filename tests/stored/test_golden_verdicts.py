"""No verdict changes by accident. `golden_verdicts.py` says how to renew the record."""

from pathlib import Path

import pytest
from tests.stored.golden_verdicts import QUICK_RUNS, SLOW_RUNS, GoldenRun, describe_verdict

RECORD = Path(__file__).parents[1] / "golden" / "verdicts.txt"


def with_lane(run):
    """The generated runs are alike, so the slow lane has a fifth of them."""
    is_left_out = isinstance(run, GoldenRun) and run.seed % 5 != 0
    return pytest.param(run, marks=pytest.mark.release if is_left_out else pytest.mark.slow)


@pytest.mark.parametrize("run", [*QUICK_RUNS, *map(with_lane, SLOW_RUNS)], ids=str)
def test_verdict_equals_its_record(run):
    recorded = dict(line.split(" => ") for line in RECORD.read_text("utf-8").splitlines())
    assert describe_verdict(run).split() == recorded[str(run)].split()
