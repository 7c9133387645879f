"""Searches for schedules that violate a guarantee, and shrinks them."""

from ringscope.hunting.coverage import Coverage
from ringscope.hunting.finding import Finding
from ringscope.hunting.schedules import (
    ExhaustiveSchedules,
    RandomSchedules,
    Schedule,
    SchedulePlan,
    quiet_scenario,
)
from ringscope.hunting.search import Findings, SearchProgress, hunt, search
from ringscope.hunting.violation import Violation

__all__ = [
    "Coverage", "ExhaustiveSchedules", "Finding", "Findings", "RandomSchedules", "Schedule",
    "SchedulePlan", "SearchProgress", "Violation", "hunt", "quiet_scenario", "search",
]  # fmt: skip

#: Names of release 0.6.
Random, Every, Plan, nothing = RandomSchedules, ExhaustiveSchedules, SchedulePlan, quiet_scenario
Tried, Broken = SearchProgress, Violation
