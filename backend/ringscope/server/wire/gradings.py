"""The response about a job that grades scenarios."""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.checking.course.report import Report
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.suite import SuiteTable
from ringscope.checking.result.text import ResultLine
from ringscope.checking.result.verdict import GradingVerdict
from ringscope.server.wire.common import GradingState


class Grading(msgspec.Struct, frozen=True):
    """The progress and results of a job that grades scenarios.

    Attributes:
        seeds: The range of the seeds, such as `1-20`. If each test has run with its own seed, it
            is a list such as `7,425`.
        done: How many of the `total` runs are complete.
        reports: One report for each seed that has been graded so far. A suite has one for each
            store and seed, and none until all runs are complete.
        error: The reason, if the state is `failed`.
        nodes: The names of the graded nodes. It is empty if the built-in store is graded.
        verdict: The verdict on all reports together, or null until they are complete.
        summary: The verdict and its cause, in one line.
        answers: The result as the shell shows it, and then its details. It is empty until the
            reports are complete, and if `table` has several stores or tests with different seeds.
        subjects: The code that is graded. It is empty in a grading that an older release stored.
        replaced_scenarios: Those of the `scenarios` that are uploads in place of a built-in or
            served scenario of the same name.
        table: The tests by stores, once a suite is graded. A grading is a suite if a scenario has
            expectations, if there are several nodes, or if the scenarios have different seeds.
        stores: For a suite, the values of `node` in the request.
        texts: For a suite, the text of each of the request's scenarios by name, without the nodes
            of the request. Send them again to grade other nodes.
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
    table: SuiteTable | None = None
    stores: Sequence[str] = ()
    texts: Mapping[str, str] = {}
