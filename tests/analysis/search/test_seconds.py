"""A search keeps to its time.  Here the clock advances whenever it is read, as before each tick."""

from concurrent.futures import ThreadPoolExecutor
from itertools import count

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search.examination import Examination
from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules, quiet_scenario
from ringscope.analysis.search.search import search
from ringscope.analysis.search.search_job import GRACE_SECONDS
from ringscope.cli import main
from ringscope.support import time_limit

LOSSES = RandomSchedules(quiet_scenario(), faults=["stranded"])


@pytest.fixture
def clock(monkeypatch):
    def set_pace(seconds):
        monkeypatch.setattr(time_limit, "time", count(0, seconds).__next__)

    return set_pace


@pytest.mark.slow
@pytest.mark.parametrize("jobs", [0, 2])
def test_time_limit_stops_the_search_in_the_middle_of_a_batch_or_run(clock, jobs):
    clock(0.001)
    with ThreadPoolExecutor(2) as threads:
        *_, tried = search(LOSSES, schedules=None, seconds=0.5, executor=threads if jobs else None)
    assert 1 <= tried.schedules.total() == tried.coverage.schedules <= 3
    assert time_limit.now() < 0.5 + 0.3


def test_search_with_zero_seconds_still_checks_a_single_schedule(clock):
    clock(0.001)
    [tried] = search(LOSSES, seconds=0)
    assert tried.schedules.total() == 1


def test_a_first_schedule_that_takes_too_long_is_still_finished(clock):
    clock(1)
    [tried] = search(LOSSES, seconds=5)
    assert tried.schedules.total() == 1
    done = CliRunner().invoke(main, "hunt --seconds 5 --jobs 1")
    assert done.exit_code == 0, done.output


@pytest.mark.slow
def test_shrinking_is_cut_short_and_keeps_the_violation(clock):
    clock(0.002)
    [finding] = rs.hunt(LOSSES, promise="durability", seconds=4, findings=3)
    assert time_limit.now() < 4 + GRACE_SECONDS + 0.3
    assert finding.advice[0].startswith("Ringscope stopped shrinking this scenario early")
    scenario = rs.load(finding.conf)
    assert first_violation(scenario, scenario.seed, ["durability"]) == finding.broken


@pytest.mark.slow
def test_ctrl_c_after_the_time_is_over_keeps_the_violation(clock, monkeypatch):
    def interrupt(self, error):
        raise KeyboardInterrupt

    clock(0.002)
    monkeypatch.setattr(Examination, "report_despite", interrupt)
    reports = []
    with pytest.raises(KeyboardInterrupt):
        reports.extend(search(LOSSES, promise=["durability"], seconds=4))
    assert [finding.broken.property for finding in reports[-1].findings] == ["durability"]
