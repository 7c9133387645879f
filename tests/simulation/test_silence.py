"""Silence is measured like wrong answers: no rules may buy safety with it unnoticed."""

from functools import cache

import pytest

from models.clicks import Story, measure
from ringscope.analysis.search.guarantees import first_violation
from ringscope.simulation.scenario.rules import NEWEST_RULES

SEEDS = range(120)
#: The share of answered operations by which rules may lag: a new term takes some ticks.
TOLERANCE = 0.005


@cache
def measured(rules):
    return measure(SEEDS, rules)


def answered_share(rules):
    sums, _ = measured(rules)
    return sums["answers"] / sums["operations"]


@pytest.mark.slow
def test_no_random_scenario_ends_unanswered_unless_exempt():
    sums, silent = measured(NEWEST_RULES)
    assert silent == []
    assert 0 < sums["exception"] < 0.2 * len(SEEDS)


@pytest.mark.slow
@pytest.mark.parametrize("earlier", [8, pytest.param(NEWEST_RULES - 1, marks=pytest.mark.release)])
def test_the_newest_rules_answer_as_many_operations_as_earlier_rules(earlier):
    assert answered_share(NEWEST_RULES) >= answered_share(earlier) - TOLERANCE


@pytest.mark.slow
def test_availability_measures_detect_the_regression_of_rules_9():
    assert len(measured(9)[1]) > 10
    assert answered_share(9) < answered_share(8) - TOLERANCE


@pytest.mark.release
def test_further_random_scenarios_neither_end_unanswered_nor_break_a_guarantee():
    seeds = range(len(SEEDS), 300)
    assert measure(seeds, NEWEST_RULES)[1] == []
    for scenario in (Story(seed).scenario(NEWEST_RULES) for seed in seeds):
        assert first_violation(scenario, scenario.seed) is None, scenario.text
