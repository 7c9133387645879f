"""Compute the maximum points of each assignment from its tests, independent of any submission."""

from collections.abc import Mapping
from functools import cache
from typing import TYPE_CHECKING

from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.checking.course.official import TESTS, Assignment, evaluate_rules
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.simulation.scenario import load_scenario, shipped

if TYPE_CHECKING:
    from ringscope.grading.submissions.programs.own_tests import OwnTests


@cache
def compute_maxima(
    edition: EditionName = EDITION_OF_LOGS, tests: "OwnTests | None" = None, is_strict: bool = False
) -> Mapping[Assignment, int]:
    """Return the maximum points of each assignment, or 0 for an assignment without tests.

    Args:
        edition: The edition of the course's grading scripts. In older ones, MP1 has 80 or 100
            points.
        tests: Custom tests that the course staff have defined, if any.
        is_strict: Whether to count the points of the strict rubric instead of the official one.
    """

    def max_points_of(test: str) -> int:
        if is_strict:
            return grade_strict(CourseLog(test, [])).max
        results = evaluate_rules(load_scenario(shipped()[test]), [], edition)
        return sum(result.with_explanation.max for result in results)

    maxima = dict.fromkeys(TESTS, 0)
    if tests is None or tests.official:
        for kind, names in TESTS.items():
            maxima[kind] += sum(map(max_points_of, names))
    if tests:
        for kind in TESTS:
            maxima[kind] += sum(test.points for test in tests.test if test.assignment == kind)
    return maxima
