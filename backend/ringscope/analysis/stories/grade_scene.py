"""Add the grade to the last scene of a story, if the run is one of the course's tests."""

from collections.abc import Sequence

from ringscope.analysis.stories.scene import Scene
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import GRADED_PEERS, course_test, grade_run
from ringscope.checking.course.report import Check
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import capitalize, count, join_words, pluralize


def log_to_grade(scenario: Scenario) -> DebugLog | None:
    """Return an empty `DebugLog` to collect the run's events, or None if the run is not graded."""
    is_graded = course_test(scenario) is not None and scenario.peers <= GRADED_PEERS
    return DebugLog(store=scenario.crud_test is not None) if is_graded else None


def checks_of(scenario: Scenario, log: DebugLog | None, time: int) -> list[Check]:
    """Grade `log` after `time` ticks, and return all checks. The list is empty if `log` is None."""
    if log is None:
        return []
    sections = grade_run(scenario, log.lines, time if time < scenario.ticks else None)
    return [check for section in sections for check in section.checks]


def with_grade(scenes: Sequence[Scene], checks: Sequence[Check], subject: str) -> list[Scene]:
    """Return the scenes with the grade added to the last scene, unless there are no `checks`.

    `subject` is the caption's word for what was graded: "run" or "log".
    """
    if not checks:
        return list(scenes)
    *before, last = scenes
    earned = sum(check.points for check in checks)
    possible = sum(check.max for check in checks)
    points = f"{earned} of {possible} points"
    title = f"The {subject} gets {points}."
    notes = []
    if lost := [check for check in checks if check.passed is False]:
        costs = (
            f"{pluralize(check.max - check.points, 'point')} in “{check.title}”" for check in lost
        )
        notes.append(f"The {subject} loses {join_words(costs)}.")
    if pending := sum(check.passed is None for check in checks):
        title = f"So far the {subject} has {points}."
        notes.append(f"{capitalize(count(pending, 'check is', 'checks are'))} not decided yet.")
    verdict = " ".join(notes) or "It passes every check of the course."
    summary = f"{last.title} {last.note}".strip()
    return [*before, last._replace(title=title, note=f"{verdict}\n\n{summary}")]
