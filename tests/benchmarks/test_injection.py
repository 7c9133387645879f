"""The benchmark of injected actions compares the time for each action."""

from itertools import count

import pytest
from tests.benchmarks.conftest import by_name

from ringscope.benchmarks import injection


@pytest.mark.slow
def test_growth_of_injection_is_relative_to_the_number_of_actions(bench, monkeypatch):
    monkeypatch.setattr(injection, "_FEW_ACTIONS", 2)
    monkeypatch.setattr(injection, "_MANY_ACTIONS", 8)
    bench.clock = count().__next__
    injection.injection(bench)
    # On this clock, each request takes a second.
    figures = by_name(bench)
    assert (figures["injection.8"].median, figures["injection.growth"].median) == (8, 1)
