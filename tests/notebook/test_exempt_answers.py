"""The table of properties does not contradict the verdict."""

import pytest

import ringscope as rs

LOST_KEYS = "AT 130 FAIL 5\nAT 130 FAIL 8\nAT 130 FAIL 10"


@pytest.mark.slow
def test_notebook_counts_a_wrong_answer_that_fails_the_run_although_the_faults_explain_it():
    run = rs.run("create", timeline=f"{LOST_KEYS}\nAT 300 READ banut")
    assert run.verdict.outcome == "failed"
    assert "consistency" in run.verdict.tolerance.exempt
    assert "does not apply" not in repr(run.properties)
