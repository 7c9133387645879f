"""A group too large for its log gets the points that the log would give."""

import pytest

import ringscope as rs
from ringscope.analysis.runs import engine as engine_module
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.simulation.inputs import RunInputs

TESTS = "singlefailure", "multifailure", "msgdropsinglefailure"
#: Each with the checks that lose points in at least one of the tests.
DISTURBANCES = [
    ("", set()),
    ("AT 0 CUT BETWEEN 3 AND OTHERS", {"join", "completeness"}),
    ("AT 30 PARTITION HALVES UNTIL 80", {"accuracy"}),
    ("AT 130 FAIL RANDOM", {"completeness", "accuracy"}),
    ("AT 30 JOIN 14", {"join"}),
    ("AT 30 LEAVE 2", {"accuracy"}),
]


def points(*sections):
    return [
        (check.id, check.points, check.max, check.passed)
        for part in sections
        for check in part.checks
    ]


@pytest.mark.parametrize(("line", "lost"), DISTURBANCES)
def test_grading_by_counting_gives_the_same_points_as_grading_the_log(monkeypatch, line, lost):
    monkeypatch.setattr(engine_module, "MAX_MEMBERSHIP_PEERS", 12)
    monkeypatch.setattr(engine_module, "GRADED_PEERS", 12)
    monkeypatch.setattr("ringscope.checking.result.run_verdict.GRADED_PEERS", 12)
    failed = set()
    for name in TESTS:
        text = f"{rs.load(name, peers=13, ticks=180).text}\n{line}"
        inputs, log = RunInputs(name, text, 1), DebugLog(store=False)
        engine = RunEngine(inputs, "run", also=[log])
        engine.finish()
        counted = engine.grade(180, injected=False).mp1
        assert points(counted) == points(*grade_run(inputs.scenario, log.lines))
        assert not any(check.evidence for check in counted.checks)
        assert {check.passed for check in engine.grade(179, injected=False).mp1.checks} == {None}
        failed |= {check.id.partition(".")[2] for check in counted.checks if not check.passed}
    assert failed >= lost
    assert bool(failed) == bool(lost)
