"""Strict grades of damaged logs."""

from collections.abc import Callable

import pytest

from ringscope.checking.course.official import read_log
from ringscope.checking.course.report import Check
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.grading.dbg_log.strict import grade_strict

Lines = list[str]
#: Returns the lost points of a log by the last part of the check's id; checks with full points are
#: left out.
Lost = Callable[[str, Lines], dict[str, int]]


def check_log(name: str, lines: Lines) -> dict[str, Check]:
    section = grade_strict(CourseLog(name, read_log("\n".join(lines))))
    return {check.id.split(".", 2)[2]: check for check in section.checks}


@pytest.fixture(scope="session")
def lost() -> Lost:
    def lost(name: str, lines: Lines) -> dict[str, int]:
        checks = check_log(name, lines)
        return {part: c.max - c.points for part, c in checks.items() if c.points < c.max}

    return lost
