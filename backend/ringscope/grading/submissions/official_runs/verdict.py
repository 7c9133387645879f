"""Decide the verdict on a C++ solution from all the evidence.

1. A proven obstacle to submission fails.
2. An official run that loses points fails. A run with a changed framework does not count as one.
3. A suspected obstacle, a save during the grading, or an official run that has reached a limit of
   the sandbox gives "Not confirmed", which is no pass.
4. If official runs are impossible, the live runs decide, and the verdict says so.
5. Otherwise the solution has passed.
"""

from collections.abc import Sequence
from dataclasses import dataclass, field

from ringscope.checking.course.report import Cause
from ringscope.checking.course.stopped_run import REFUSED
from ringscope.grading.submissions.official_runs.limits import LimitedRun
from ringscope.grading.submissions.official_runs.result import Confirmation, ConfirmationState
from ringscope.grading.submissions.official_runs.runs import OfficialRuns
from ringscope.peers.cpp.review import Review

SAVED_MESSAGE = "The folder has changed during the grading, so grade it again."


@dataclass
class Evidence:
    """All that is known about how a solution would do in the course.

    Attributes:
        review: The obstacles to submission that the compiler and the official build have shown.
        why_not_run: Why official runs were impossible, or "".
        notes: Hints for the student, which do not affect the verdict.
        was_saved: Whether the student has changed the folder between the live and official runs.
        live_limit: Why Ringscope has stopped or refused a live run, or None if it has not.
        _limited: The official run that has reached a limit of the sandbox, if any.
        _uncounted: The description of failed runs that do not count, because their framework is
            not the course's. It is "" if there are none.
    """

    review: Review
    official: OfficialRuns = field(default_factory=OfficialRuns)
    why_not_run: str = ""
    notes: Sequence[str] = ()
    was_saved: bool = False
    live_limit: Cause | None = None
    _limited: LimitedRun | None = None
    _uncounted: str = ""


def decide_verdict(evidence: Evidence) -> Confirmation:
    """Return the final verdict. Its summary does not repeat the advice."""
    state, summary = _decide(evidence)
    count = len(evidence.official)
    is_in_doubt = evidence.was_saved or evidence.review.main_obstacle is not None
    limit = evidence._limited.limit if evidence._limited and state == "unconfirmed" else None
    live_runs_decide = state == "unconfirmed" and not (is_in_doubt or limit)
    if evidence.live_limit and (count or limit):
        summary = f"{_describe_missing_live_run(evidence.live_limit)} {summary}"
    return Confirmation(state, summary, count, count, evidence.notes, live_runs_decide, limit)


def _describe_missing_live_run(cause: Cause) -> str:
    if cause.id == REFUSED:
        return f"There is no live run, because Ringscope cannot simulate this code. {cause.finding}"
    reason = "a call did not return in time" if cause.kind == "crash" else cause.title.lower()
    return f"There is no complete live run, because {reason}."


def _describe_limit(run: LimitedRun) -> str:
    return (
        f"With the course's driver, {run.scenario} has reached Ringscope's limit on {run.limit}, "
        "which the course does not have. To grade with a higher limit, run `ringscope "
        f"grade-program` on the folder, with the option --{run.limit}."
    )


def _decide(evidence: Evidence) -> tuple[ConfirmationState, str]:
    official = evidence.official
    obstacle = evidence.review.main_obstacle
    if evidence.review.errors:
        return "failed", "`make` fails, so the course gives 0 points."
    if obstacle and obstacle.is_proven:
        return "failed", "The submitted files do not build, so the course gives 0 points."
    if official.failures:
        return "failed", f"With the course's driver, {official.describe_failures()}."
    if evidence.was_saved:
        return "unconfirmed", SAVED_MESSAGE
    if evidence._uncounted:
        return "unconfirmed", (
            f"With your changed framework and the course's .conf files, {evidence._uncounted}. "
            "These runs do not count, because your changes may be the cause."
        )
    if evidence._limited:
        return "unconfirmed", _describe_limit(evidence._limited)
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
    return "passed", official.describe_passes()
