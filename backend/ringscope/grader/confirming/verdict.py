"""Decide the verdict on a C++ solution from all the evidence.

1. A proven obstacle to submission fails.
2. An official run that loses points fails.
3. A suspected obstacle, or a save during the grading, gives "Not confirmed", which is no pass.
4. If official runs are impossible, the live runs decide, and the verdict says so.
5. Otherwise the solution has passed.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

from ringscope.grader.confirming.official_runs import OfficialRuns
from ringscope.grader.confirming.result import Confirmation, ConfirmationState
from ringscope.nodes.cpp.review import Review

_SAVED_MESSAGE = "The folder has changed during the grading, so grade it again."


@dataclass
class Evidence:
    """All that is known about how a solution would do in the course.

    Attributes:
        review: The obstacles to submission that the compiler and the official build have shown.
        why_not_run: Why official runs were impossible, or "".
        notes: Hints for the student, which do not affect the verdict.
        _was_saved: Whether the student has changed the folder between the live and official runs.
    """

    review: Review
    official: OfficialRuns = field(default_factory=OfficialRuns)
    why_not_run: str = ""
    notes: Sequence[str] = ()
    _was_saved: bool = False


def decide_verdict(evidence: Evidence) -> Confirmation:
    """Return the final verdict. Its summary does not repeat the advice."""
    state, summary = _decide(evidence)
    count = len(evidence.official)
    is_in_doubt = evidence._was_saved or evidence.review.main_obstacle is not None
    live_runs_decide = state == "unconfirmed" and not is_in_doubt
    return Confirmation(state, summary, count, count, evidence.notes, live_runs_decide)


def _decide(evidence: Evidence) -> tuple[ConfirmationState, str]:
    official = evidence.official
    obstacle = evidence.review.main_obstacle
    if evidence.review.errors:
        return "failed", "`make` fails, so the course gives 0 points."
    if obstacle and obstacle.is_proven:
        return "failed", "The submitted files do not build, so the course gives 0 points."
    if official.failures:
        return "failed", f"With the course's driver, {official.describe_failures()}."
    if evidence._was_saved:
        return "unconfirmed", _SAVED_MESSAGE
    if obstacle:
        return "unconfirmed", "The course may give fewer points than your folder earns here."
    if evidence.why_not_run:
        return "unconfirmed", (
            f"Not confirmed with the course's driver: {evidence.why_not_run}. So Ringscope has "
            "not tried other seeds. It also has not checked whether the network becomes full, or "
            "whether the program crashes after the last tick."
        )
    if not official:
        return "unconfirmed", ""
    return "passed", official._describe_passes()
