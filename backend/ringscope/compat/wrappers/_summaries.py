"""The notebook's own summary of a verdict in release 0.13. Today the verdict has its words."""

from collections.abc import Sequence

from ringscope.course.report import Check
from ringscope.course.run_verdict import RunVerdict
from ringscope.scenario import Scenario
from ringscope.summary import Summary


def summarize_verdict(scenario: Scenario, verdict: RunVerdict, checks: Sequence[Check]) -> Summary:
    """Return `verdict` as a notebook shows it."""
    return verdict._summarize()
