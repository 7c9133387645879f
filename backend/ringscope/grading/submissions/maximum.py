"""Compute the maximum points of each assignment from its tests, independent of any submission."""

from collections.abc import Mapping
from functools import cache
from typing import TYPE_CHECKING

from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.checking.course.official import TESTS, Assignment
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import grade_strict
from ringscope.grading.submissions.logs.official_grade import grade_official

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
        empty = CourseLog(test, [])
        return (grade_strict(empty) if is_strict else grade_official(empty, edition=edition)).max

    maxima = dict.fromkeys(TESTS, 0)
    for kind, names in TESTS.items():
        if tests is None or tests.official:
            maxima[kind] += sum(map(max_points_of, names))
        if tests:
            maxima[kind] += sum(
                test.points for test in tests.test if test.applies_to(kind, is_node=True)
            )
    return maxima
