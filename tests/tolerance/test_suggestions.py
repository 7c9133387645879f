"""The faults that "Now make it fail" suggests do some harm, and get an answer.

`frontend/tests/challenge.test.ts` checks that the page suggests these lines.
"""

import pytest
from tests.tolerance.conftest import report_on

pytestmark = pytest.mark.slow


@pytest.mark.parametrize("scenario", ["singlefailure", "multifailure", "msgdropsinglefailure"])
def test_suggested_split_removes_live_peers_and_gets_an_answer(scenario):
    report = report_on(scenario, "AT 150 PARTITION HALVES UNTIL 250")
    (answer,) = report.faults
    assert answer.closed is not None
    assert answer.result == report.result == "survived"
    assert "accuracy" in report.exempt


@pytest.mark.parametrize(
    ("scenario", "line"),
    [
        ("create", "AT 95 FAIL REPLICAS 2 banut"),
        ("delete", "AT 145 FAIL REPLICAS 2 batuv"),
        ("read", "AT 145 FAIL REPLICAS 2 banut"),
        ("update", "AT 145 FAIL REPLICAS 2 batuv"),
    ],
)
def test_suggested_crash_of_replicas_exceeds_the_limits(scenario, line):
    report = report_on(scenario, line)
    assert [answer.result for answer in report.faults] == ["beyond_limits"]
    assert report.result == "beyond_limits"
