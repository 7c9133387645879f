"""A series that a user types during a run becomes a line of the scenario."""

import pytest

from ringscope.simulation.faults.peers import Fail, FailRandom
from ringscope.simulation.scenario import ScenarioError
from ringscope.simulation.scenario.injection import InjectionParser
from ringscope.simulation.scenario.series_edits import NeedsBranchError, add_series, list_loads
from simulation.scripted_cpp import UnbuiltCode
from simulation.tiny_runs import tiny

LOADS = "AT 5 LOAD KEYS 1", "AT 20 LOAD KEYS 2", "AT 25 LOAD KEYS 3", "AT 25 READ k EVERY 2"


def test_several_random_crashes_can_be_injected():
    assert InjectionParser(tiny()).parse(["fail random 2"], 9) == [FailRandom(9)] * 2


@pytest.mark.parametrize("line", ["LOAD", "read k every 2"])
def test_a_series_that_lasts_needs_a_branch(line):
    with pytest.raises(NeedsBranchError):
        InjectionParser(tiny()).parse([line], 9)


def test_a_parsed_action_affects_later_lines_only_once_it_is_added():
    parser = InjectionParser(tiny())
    assert parser.parse(["FAIL 1"], 9) == parser.parse(["FAIL 1"], 9) == [Fail(9, 1)]
    parser.add(Fail(9, 1))
    with pytest.raises(ScenarioError, match="by hand"):
        parser.parse(["FAIL 1"], 9)


def test_lines_without_a_lasting_series_leave_the_scenario_as_it_is():
    scenario = tiny(*LOADS)
    lines = ["FAIL RANDOM 2", "READ k", "READ k EVERY 2 EXPECT success"]
    assert add_series(scenario, lines, 20, 3) == (scenario, lines)


@pytest.mark.parametrize(
    ("line", "loads", "count"),
    [("LOAD KEYS 4", [(5, 1), (20, 4)], 3), ("READ j EVERY 3", [(5, 1), (20, 2), (25, 3)], 5)],
)
def test_only_a_load_replaces_the_loads_from_its_tick_on(line, loads, count):
    extended, others = add_series(tiny(*LOADS), ["FAIL 1", line], 20, 3)
    assert [(entry.series.tick, entry.series.keys) for entry in list_loads(extended)] == loads
    assert (len(extended.series), others) == (count, ["FAIL 1"])


@pytest.mark.parametrize(("tick", "reason"), [(10, "C++ cannot run"), (85, "tick 85 is so close")])
def test_a_series_that_cannot_run_is_refused_without_a_line_number(tick, reason):
    scenario = tiny(ticks=90, code=UnbuiltCode("MP1", "MP2"))
    with pytest.raises(ScenarioError) as refusal:
        add_series(scenario, ["READ k EVERY 2"], tick, 3)
    assert str(refusal.value).startswith(reason)


@pytest.mark.parametrize(
    "line", ["AT 5 LOAD", "AT 5 LOAD 0.5 PER TICK KEYS 2 READS 0.9 UNTIL 20", "AT 5 FAIL RANDOM 2"]
)
def test_a_series_is_written_as_it_is_read(line):
    assert str(tiny(line).series[0].series) == line
