"""No verdict changes by accident. `golden_verdicts.py` says how to renew the record."""

from pathlib import Path

import pytest
from tests.stored.golden_verdicts import QUICK_RUNS, SLOW_RUNS, describe_verdict

RECORD = Path(__file__).parents[1] / "golden" / "verdicts.txt"
RUNS = [*QUICK_RUNS, *(pytest.param(run, marks=pytest.mark.slow) for run in SLOW_RUNS)]


@pytest.mark.parametrize("run", RUNS, ids=str)
def test_verdict_equals_its_record(run):
    recorded = dict(line.split(" => ") for line in RECORD.read_text("utf-8").splitlines())
    assert describe_verdict(run).split() == recorded[str(run)].split()
