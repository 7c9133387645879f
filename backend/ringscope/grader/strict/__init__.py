"""The strict rubric, which catches what the official graders miss and accepts what they misread.

It checks parsed records instead of text. So debug output, other spellings, and keys or ticks that
confuse the official graders cost no points. It also checks which peer logged what about which
member and when, so a line count that is right by chance earns nothing. Strict points are never
added to the official points.

`grade_strict` is the entry point. Begin reading with `StrictRule` in `rule`. The rules themselves
are in `mp1` and `mp2`.
"""

from collections.abc import Mapping

from ringscope.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.course.report import Section
from ringscope.grader.logs.course_log import CourseLog
from ringscope.grader.strict import mp1, mp2
from ringscope.grader.strict.rule import StrictRule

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
