"""The planted bugs of the benchmark are real, the search finds them, and blames no sound node."""

import re
from dataclasses import replace
from pathlib import Path

import pytest

from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.analysis.search.search import search
from ringscope.benchmarks.measure import QUICK
from ringscope.benchmarks.planted import BUGS, SOUND, planted_scenario
from ringscope.simulation.scenario.with_node import parse_with_node

SHOWN = Path(__file__).parent / "shown"


def violation(bug, node):
    text = (SHOWN / f"{bug}.conf").read_text(encoding="utf-8")
    scenario = parse_with_node(text, bug, bug, planted_scenario(node).code)
    return first_violation(scenario, scenario.seed)


@pytest.mark.slow
@pytest.mark.parametrize("bug", BUGS)
def test_scenario_of_a_planted_bug_fails_the_buggy_node_and_passes_the_correct_node(bug):
    assert violation(bug, bug) is not None
    assert violation(bug, bug.partition("-")[0]) is None


def test_planted_bugs_match_their_scenarios_and_the_manual():
    assert {path.stem for path in SHOWN.iterdir()} == {*BUGS}
    page = (SHOWN.parents[3] / "docs/explanation/why-and-search.md").read_text(encoding="utf-8")
    figures = (SHOWN.parents[3] / "docs/reference/search.md").read_text(encoding="utf-8")
    assert f"| {len(BUGS)} bugs that" in figures
    assert sum(bool(bug.source) for bug in BUGS.values()) == 10
    assert "Ten of them are based on published bugs" in figures
    figure_8 = re.findall("AT .*\n", (SHOWN / "raft-figure-8.conf").read_text(encoding="utf-8"))
    assert "".join(figure_8) in page


@pytest.mark.slow
@pytest.mark.parametrize("bug", ["raft-figure-8", "abd-no-write-back", "backup-local-read"])
def test_search_finds_the_planted_bug(bug):
    assert any(tried.broken for tried in search(RandomSchedules(planted_scenario(bug)), 0, 600))


@pytest.mark.slow
@pytest.mark.parametrize("node", SOUND)
def test_search_finds_nothing_in_the_correct_nodes(node):
    *_, tried = search(RandomSchedules(planted_scenario(node), seed=20), 0, 24)
    assert (tried.schedules.total(), tried.broken) == (24, {})


@pytest.mark.slow
@pytest.mark.posix("the benchmarks")
def test_benchmark_counts_a_timed_out_search_as_a_missed_bug():
    from ringscope.benchmarks.suite import run_suite

    results = run_suite(["bugs"], replace(QUICK, repeats=1, bugs=1, bug_seconds=0))
    assert [(figure.name, figure.median, figure.met) for figure in results.figures] == [
        ("bug.raft-figure-8", 0, None),
        ("bugs.found", 0, False),
    ]
    assert "1 of 1 searches found nothing" in results.figures[0].note
