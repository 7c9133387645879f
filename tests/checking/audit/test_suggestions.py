"""The fault that "Now make it fail" suggests makes a run fail, also with correct code.

`frontend/tests/challenge.test.ts` checks that the page suggests this line. The milder faults below
do not fail a run.
"""

import pytest
from tests.checking.audit.conftest import report_on

import ringscope as rs
from shortcuts import check_seed

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("name", ["create", "update", "multifailure"])
def test_suggested_crash_of_all_replicas_fails_the_run(name):
    timeline = "AT 400 CREATE tea green\nAT 450 FAIL REPLICAS 3 tea"
    scenario = rs.load(name, timeline)
    verdict = check_seed(scenario, scenario.seed).verdict
    assert (verdict.outcome, verdict.cause) == ("failed", "data")


@pytest.mark.parametrize("scenario", ["multifailure", "msgdropsinglefailure"])
def test_a_split_that_ends_only_removes_live_peers_and_gets_an_answer(scenario):
    report = report_on(scenario, "AT 150 PARTITION HALVES UNTIL 250")
    (answer,) = report.faults
    assert answer.closed is not None
    assert answer.result == report.result == "survived"
    assert "accuracy" in report.exempt


@pytest.mark.parametrize(
    ("scenario", "line"),
    [
        ("create", "AT 95 FAIL REPLICAS 2 banut"),
        ("read", "AT 145 FAIL REPLICAS 2 banut"),
    ],
)
def test_a_crash_of_two_replicas_only_exceeds_the_limits(scenario, line):
    report = report_on(scenario, line)
    assert [answer.result for answer in report.faults] == ["beyond_limits"]
    assert report.result == "beyond_limits"
