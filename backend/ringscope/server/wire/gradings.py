"""The response about a job that grades scenarios."""

from collections.abc import Sequence

import msgspec

from ringscope.checking.course.report import Report
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.text import ResultLine
from ringscope.checking.result.verdict import GradingVerdict
from ringscope.server.wire.common import GradingState


class Grading(msgspec.Struct, frozen=True):
    """The progress and results of a job that grades scenarios.

    Attributes:
        done: How many of the `total` runs are complete.
        reports: One report for each seed that has been graded so far.
        error: The reason, if the state is `failed`.
        nodes: The names of the graded nodes. It is empty if the built-in store is graded.
        verdict: The verdict on all reports together, or null until they are complete.
        summary: The verdict and its cause, in one line.
        answers: The result as the shell shows it, and then its details. It is empty until the
            reports are complete.
        subjects: The code that is graded. It is empty in a grading that an older release stored.
        replaced_scenarios: Those of the `scenarios` that are uploads in place of a built-in or
            served scenario of the same name.
    """

    job: str
    state: GradingState
    seeds: str
    scenarios: Sequence[str]
    done: int
    total: int
    reports: Sequence[Report]
    error: str | None = None
    nodes: Sequence[str] = ()
    verdict: GradingVerdict | None = None
    summary: str = ""
    answers: Sequence[ResultLine] = ()
    subjects: Sequence[Subject] = ()
    replaced_scenarios: Sequence[str] = ()
