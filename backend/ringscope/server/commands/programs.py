"""Commands that grade uploaded programs, where the operator allows that."""

from collections.abc import Iterator, Mapping
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from ringscope.course.editions import NEWEST_EDITION, EditionName
from ringscope.course.official import Assignment
from ringscope.grader import CountedRun, Language
from ringscope.server.commands.grading import MAX_WAIT, Column, GradingId, Wait, reports
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import PROGRAMS
from ringscope.server.jobs.program_grader import ProgramRules
from ringscope.server.jobs.reports import BOOK_REPORTS, SMALL_REPORT, BookFormat, book_report
from ringscope.server.services import Services
from ringscope.server.wire import ProgramGrading

RunsPerScenario = Annotated[
    int, Meta(ge=1, le=20, description="default: 5; in a class only those that decide the points")
]
CountsLogs = Annotated[bool, Meta(description="grade students without a program by their logs")]
StudentName = Annotated[str, Meta(min_length=1, max_length=100, description="who made all of it")]


@rest("GET /api/grade-program")
def may_grade_programs(server: Services) -> bool:
    """Ask whether this server builds and runs programs."""
    return server.limits.grades_programs


@rest(
    "POST /api/grade-program",
    status=202,
    location="/api/grade-program/{job}",
    upload=PROGRAMS,
    open_to="guests",
)
def grade_programs(
    server: Services,
    file: Mapping[str, Any],
    kind: Assignment | None = None,
    runs: RunsPerScenario | None = None,
    count: CountedRun = "median",
    edition: EditionName = NEWEST_EDITION,
    student: StudentName | None = None,
    wait: Wait = None,
    language: Language = "auto",
    logs: CountsLogs | None = None,
    column: Column | None = None,
) -> ProgramGrading:
    """Build, run and grade a submission or a class, as a job."""
    jobs, caller = server.program_gradings, server.caller
    rules = ProgramRules(kind, runs, count, edition, student, language, logs, column)
    grading = jobs.start(file, rules, caller.owner)
    return jobs.wait(grading.job, wait or 0, caller.is_connected)


@reports("POST /api/grade-program", BOOK_REPORTS, upload=PROGRAMS)
@rest(
    "POST /api/grade-program/progress.jsonl",
    media="application/x-ndjson",
    upload=PROGRAMS,
    given={"form": "progress"},
)
def report_programs(
    server: Services,
    form: BookFormat | Literal["progress"],
    file: Mapping[str, Any],
    kind: Assignment | None = None,
    runs: RunsPerScenario | None = None,
    count: CountedRun = "median",
    edition: EditionName = NEWEST_EDITION,
    student: StudentName | None = None,
    wait: Wait = None,
    language: Language = "auto",
    logs: CountsLogs | None = None,
    column: Column | None = None,
) -> Iterator[bytes]:
    """Grade programs, and answer in this format."""
    rules = kind, runs, count, edition, student, None, language, logs, column
    job = grade_programs(server, file, *rules).job
    for state in server.program_gradings.progress(
        job, wait or MAX_WAIT, server.caller.is_connected
    ):
        if form == "progress":
            yield msgspec.json.encode(state) + b"\n"
    if form != "progress":
        yield read_program_report(server, job, form).encode()


@rest("GET /api/grade-program/<job>")
def read_program_grading(server: Services, job: GradingId) -> ProgramGrading:
    """Read the progress of a grading of programs, or its grades."""
    return server.program_gradings.find(job)


@reports("GET /api/grade-program/<job>", BOOK_REPORTS)
def read_program_report(server: Services, job: GradingId, form: BookFormat) -> str:
    """Read the grades of programs in this format."""
    stored = server.program_gradings.book(job)
    report = book_report(stored, form)
    return "".join(server.workers.results(report, small=len(stored) < SMALL_REPORT))


@rest("DELETE /api/grade-program/<job>", open_to="guests")
def cancel_program_grading(server: Services, job: GradingId) -> None:
    """Cancel a grading of programs."""
    server.program_gradings.cancel(job)
