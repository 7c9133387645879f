"""Keep the grade that an earlier release gave to a run, even if today's rule gives another."""

from msgspec.structs import replace

from ringscope.analysis.runs.engine import RunGrade
from ringscope.checking.course.report import Section
from ringscope.checking.result.decision import REVISION
from ringscope.checking.result.text import WORDS


def is_from_earlier_release(stored: RunGrade) -> bool:
    """Return whether the grade of a finished run was `stored` under an earlier rule."""
    return stored.verdict is None or stored.verdict.revision < REVISION


def complete_given_grade(stored: RunGrade, computed: RunGrade) -> RunGrade:
    """Return the grade that an earlier release has `stored`, with the fields that it lacks."""
    given = stored.verdict
    verdict = computed.verdict
    if verdict is None:
        return stored
    is_repeated = (stored.mp1.total, stored.mp2.total) == (computed.mp1.total, computed.mp2.total)
    if given is None or (is_repeated and given.outcome == verdict.outcome):
        mp1 = _with_todays_rule(stored.mp1)
        mp2 = _with_todays_rule(stored.mp2)
        return replace(stored, mp1=mp1, mp2=mp2, verdict=verdict, tolerance=computed.tolerance)
    given = replace(
        given,
        fault_tolerance=verdict.fault_tolerance,
        tolerance=verdict.tolerance,
        subject=verdict.subject,
    )
    note = (
        "An earlier release gave this grade. If you run the scenario again, its result is "
        f"“{WORDS[verdict.outcome]}”."
    )
    if given.cause is not None:  # Its advice, such as "No code has to change", no longer holds.
        first, *details = given.answers
        given = replace(given, answers=(replace(first, advice=note), *details))
    return replace(stored, verdict=given, tolerance=computed.tolerance, note=note)


def _with_todays_rule(section: Section) -> Section:
    """Mark the checks whose premise has changed. The earlier release counted them as failed."""
    checks = [replace(check, applies=not check.changed_premise) for check in section.checks]
    return replace(section, checks=tuple(checks))
