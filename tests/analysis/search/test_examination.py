"""A finding reports the smallest run so far, wherever shrinking runs and however it ends."""

import pickle
from concurrent.futures import Executor, Future
from contextlib import nullcontext

import pytest

import ringscope as rs
from ringscope.analysis.search import examination as _examination
from ringscope.analysis.search.attempts import Violated
from ringscope.analysis.search.examination import EXAMINATION_ERRORS, Examination
from ringscope.analysis.search.finding import CUT_SHORT
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search_job import SearchJob
from ringscope.checking.audit.violation import Violation
from ringscope.support.time_limit import OutOfTimeError

SEEN = Violation("consistency", 30, "A stub reports this.")
NEEDED = "AT 0 FAIL 1"
NEEDLESS = "AT 25 PAUSE 2 UNTIL 28"


class CopyingExecutor(Executor):
    """Runs a task at once. Like a worker process, it shares no objects with its caller."""

    def submit(self, task):
        result = pickle.loads(pickle.dumps(task))()
        future = Future()
        future.set_result(pickle.loads(pickle.dumps(result)))
        return future


def find_violation(scenario, seed, promise, is_lean=False):
    return SEEN if NEEDED in map(str, scenario.timeline) else None


@pytest.fixture(params=[None, CopyingExecutor()], ids=["in this process", "in a worker"])
def examination(request, monkeypatch):
    """The examination of schedule 7, which has one needed fault and one needless fault."""
    monkeypatch.setattr(_examination, "find_violation", find_violation)
    scenario = rs.load(f"MAX_NNB: 3\nTICKS: 90\n{NEEDED}\n{NEEDLESS}\n")
    job = SearchJob(RandomSchedules(scenario), scenario, (), nullcontext, 0, None)
    return Examination(job, Violated(7, "crash", SEEN, scenario, 1), request.param)


def shrink_until_one_fault_is_left(examination):
    for state in examination.shrink():
        if len(state.actions) == 1:
            return


def test_finding_has_only_the_needed_fault(examination):
    list(examination.shrink())
    finding = examination.explain()
    assert list(finding.actions) == [NEEDED]
    assert (finding.broken, finding.schedule, finding.faults) == (SEEN, 7, "crash")
    assert finding.is_repeatable
    assert CUT_SHORT not in finding.advice


def test_finding_that_is_cut_short_before_shrinking_has_all_faults(examination):
    finding = examination.cut_short()
    assert (list(finding.actions), list(finding.advice)) == ([NEEDED, NEEDLESS], [CUT_SHORT])


@pytest.mark.parametrize(("error", "caveat"), [
    (OutOfTimeError(), CUT_SHORT),
    (rs.ScenarioError("a peer has died"), f"{CUT_SHORT} The reason: a peer has died"),
], ids=["timeout", "error"])  # fmt: skip
def test_interrupted_examination_reports_the_smallest_run_so_far(examination, error, caveat):
    shrink_until_one_fault_is_left(examination)
    finding = examination.report_despite(error)
    assert (list(finding.actions), list(finding.advice)) == ([NEEDED], [caveat])
    assert finding.is_repeatable


def test_original_run_is_reported_if_the_shrunk_run_does_not_repeat(examination, monkeypatch):
    shrink_until_one_fault_is_left(examination)
    monkeypatch.setattr(_examination, "find_violation", lambda *_, **__: None)
    with pytest.raises(EXAMINATION_ERRORS) as raised:
        examination.explain()
    finding = examination.report_despite(raised.value)
    assert (list(finding.actions), finding.is_repeatable) == ([NEEDED, NEEDLESS], False)
