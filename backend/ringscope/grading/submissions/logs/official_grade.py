"""Grade one parsed log by the course's official rules, whether it is from a file or a run."""

from functools import cache

from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.checking.course.official import evaluate_rules
from ringscope.checking.course.report import Section
from ringscope.grading.dbg_log.course_log import CourseLog
from ringscope.simulation.scenario import Scenario, load_scenario, shipped

#: A log with more than this many relevant lines gets its points, but is not searched for causes.
MAX_EXPLAINED = 250_000


def grade_official(
    log: CourseLog, scenario: Scenario | None = None, edition: EditionName = EDITION_OF_LOGS
) -> Section:
    """Grade a log by the course's official rules.

    If `scenario` is None, the course's scenario for `log.test` is used. The result says which
    points were lost. Call `explain_section` to add the likely mistakes in the student's code.
    """
    results = evaluate_rules(scenario or load_course_scenario(log.test), log.printed, edition)
    return Section.of([result.with_explanation for result in results])


@cache
def load_course_scenario(test: str) -> Scenario:
    """Return the course's scenario with the name `test`, such as "read"."""
    return load_scenario(shipped()[test])
