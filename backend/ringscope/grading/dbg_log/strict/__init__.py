"""The strict rubric: a more accurate way to grade a log than the course's official scripts.

The official scripts count matching lines of text. They can pass a wrong solution by chance, or fail
a correct one because of debug output or spelling. The strict rules parse the lines instead, and
check the peers and ticks in them. A log's strict and official points are reported separately.

`grade_strict` is the entry point. Begin reading with `StrictRule` in `rule`. The rules themselves
are in `mp1` and `mp2`.
"""

from collections.abc import Mapping

from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.report import Section
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import mp1, mp2
from ringscope.grading.dbg_log.strict.rule import StrictRule

#: The rules for each of the course's seven tests. Each test has the same maximum points as in the
#: official rubric.
RULES: Mapping[str, tuple[StrictRule, ...]] = {
    **dict.fromkeys(MEMBERSHIP_TESTS, mp1.RULES),
    "create": mp2.CREATE_RULES,
    "delete": mp2.DELETE_RULES,
    "read": mp2.READ_RULES,
    "update": mp2.UPDATE_RULES,
}


def grade_strict(log: CourseLog) -> Section:
    """Grade one log by the strict rubric, and return the checks of its test.

    The checks say what went wrong, but not why. `causes.explain.explain_section` adds the causes.
    """
    return Section.of([rule.check(log) for rule in RULES[log.test]])
