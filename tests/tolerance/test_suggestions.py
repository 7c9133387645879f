"""The fault that "Now make it fail" suggests makes a run fail, also with correct code.

`frontend/tests/challenge.test.ts` checks that the page suggests this line.
"""

import pytest

import ringscope as rs
from ringscope.cli.run import judge_seed

pytestmark = pytest.mark.slow

STORE_TESTS = ["create", "delete", "read", "update"]
MEMBERSHIP_TESTS = ["singlefailure", "multifailure", "msgdropsinglefailure"]


@pytest.mark.parametrize("name", STORE_TESTS + MEMBERSHIP_TESTS)
def test_suggested_crash_of_all_replicas_fails_the_run(name):
    timeline = "AT 400 CREATE tea green\nAT 450 FAIL REPLICAS 3 tea"
    scenario = rs.load(name, timeline)
    verdict = judge_seed(scenario, scenario.seed).verdict
    assert (verdict.outcome, verdict.cause) == ("failed", "data")
