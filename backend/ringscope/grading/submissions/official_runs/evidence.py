"""What the build and the runs with the course's driver have shown about a C++ solution."""

from collections.abc import Collection
from dataclasses import dataclass, field

from ringscope.checking.course.report import Cause
from ringscope.checking.course.stopped_run import REFUSED
from ringscope.grading.submissions.official_runs.limits import LimitedRun
from ringscope.grading.submissions.official_runs.runs import OfficialRuns
from ringscope.peers.cpp.review import Review


@dataclass
class Evidence:
    """All that is known about how a solution would do in the course.

    Attributes:
        review: The obstacles to submission that the compiler and the official build have shown.
        official: The official runs that count.
        why_not_run: Why no official run counts, as the end of a sentence, or "".
        limited: The official run that has reached a limit of the sandbox, if any.
        live_limit: Why Ringscope has stopped or refused a live run, or None if it has not.
        has_own_crash: Whether a crash of an official run was traced to the submitted files.
        unlike_live: The tests whose live runs differ from the official runs in more than the seed,
            for example because the code reads a clock that live runs only simulate.
    """

    review: Review
    official: OfficialRuns = field(default_factory=OfficialRuns)
    why_not_run: str = ""
    limited: LimitedRun | None = None
    live_limit: Cause | None = None
    has_own_crash: bool = False
    unlike_live: Collection[str] = ()

    @property
    def is_complete(self) -> bool:
        """Whether the official runs give the points: all have ended, or one has lost points."""
        return bool(self.official.failures or (self.official and not self.limited))

    def describe(self) -> str:
        """Say what the official runs have shown. It is "" if an obstacle says everything."""
        if self.review.errors:
            return ""
        if self.official.failures:
            text = f"With the course's driver, {self.official.describe_failures()}."
        elif self.limited:
            scenario, limit = self.limited
            text = (
                f"With the course's driver, {scenario} has reached Ringscope's limit on {limit}, "
                "which the course does not have. To grade with a higher limit, run `ringscope "
                f"grade-program` on the folder, with the option --{limit}."
            )
        elif self.official:
            text = self.official.describe_passes()
        else:
            return describe_missing_runs(self.why_not_run) if self.why_not_run else ""
        if self.live_limit:
            return f"{_describe_missing_live_run(self.live_limit)} {text}"
        return text


def describe_missing_runs(reason: str) -> str:
    """Say that no official run counts. `reason` is the end of the sentence."""
    return f"The points are not confirmed with the course's driver: {reason.removesuffix('.')}."


def _describe_missing_live_run(cause: Cause) -> str:
    if cause.id == REFUSED:
        return f"There is no live run, because Ringscope cannot simulate this code. {cause.finding}"
    reason = "a call did not return in time" if cause.kind == "crash" else cause.title.lower()
    return f"There is no complete live run, because {reason}."
