"""Find the dashboard's *Fix next* for the graded runs of a notebook."""

from collections.abc import Sequence
from contextlib import redirect_stdout

from ringscope.checking.course.official import course_test
from ringscope.checking.course.subject import is_changed_test
from ringscope.checking.result.campaign import grade_seed, needs_confirmation
from ringscope.checking.result.run_verdict import counts_properties
from ringscope.grading.submissions.current_grade import (
    Standing,
    as_pending,
    current_grade_in,
    current_grade_of,
    is_for_the_course,
)
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import ScenarioError
from ringscope.support.testcases import COURSE_SCENARIOS


def advise(losing: Sequence[RunInputs]) -> list[str]:
    """Return lines that say what to fix in each user's code, given the runs that have not passed.

    This repeats some of the runs.
    """
    runs_by_code: dict[str, list[RunInputs]] = {}
    for run in losing:
        code = run.scenario.code
        if code and course_test(run.scenario) and is_for_the_course(code):
            runs_by_code.setdefault(code.reference, []).append(run)
    lines = []
    for runs in runs_by_code.values():
        try:
            current_grade = _find_current_grade(runs)
        except ScenarioError:
            continue  # A run that cannot be repeated has only its points.
        if current_grade.next and len(runs_by_code) > 1:
            lines.append(f"For {current_grade.source}:")
        lines += (line.strip() for line in current_grade.advice())
    return lines


def _is_plain_test(run: RunInputs) -> bool:
    is_changed = is_changed_test(run.scenario) or counts_properties(run)
    return run.scenario.name in COURSE_SCENARIOS and not is_changed


def _find_current_grade(runs: Sequence[RunInputs]) -> Standing:
    plain = [run for run in runs if _is_plain_test(run)]
    if not plain:
        # An added action or a changed setting can cost correct code its points. So, like the
        # dashboard, we take the advice from the course's own scenarios.
        scenario = runs[0].scenario
        assert scenario.code is not None
        membership = None if scenario.membership == "NODE" else scenario.membership
        return current_grade_of(scenario.code, membership)
    seed = plain[0].seed
    tests = {course_test(run.scenario): run.scenario for run in plain if run.seed == seed}
    scenarios = list(tests.values())
    with redirect_stdout(None):  # The code has already printed its lines once.
        current_grade = current_grade_in(scenarios, grade_seed(scenarios, seed))
    if needs_confirmation(scenarios[0]):
        return as_pending(current_grade)
    return current_grade
