"""Commands that build, run and grade uploaded programs, if the server is configured to allow it."""

from collections.abc import Iterator, Mapping
from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from ringscope.checking.course.editions import EditionName
from ringscope.grading.submissions.assignment import Language
from ringscope.grading.submissions.programs.program_grade import CountedRun
from ringscope.server.commands.grading import (
    MAX_WAIT,
    Attempt,
    ClassId,
    Column,
    Exported,
    GradingId,
    Wait,
    add_class_notes,
)
from ringscope.server.commands.table import rest
from ringscope.server.commands.uploads import PROGRAMS
from ringscope.server.jobs.program_grader import ProgramRules
from ringscope.server.jobs.reports import BOOK_REPORTS, SMALL_REPORT_BYTES, BookFormat, book_report
from ringscope.server.services import Services
from ringscope.server.wire.submissions import ProgramGrading

RunsPerScenario = Annotated[
    int,
    Meta(
        ge=1,
        le=20,
        description=(
            "runs per scenario; default: 5, but for a class, runs that cannot change the points "
            "are skipped"
        ),
    ),
]
Edition = Annotated[
    EditionName,
    Meta(
        description=(
            "edition of the course's grading scripts; default: that of the class that is "
            "continued, or else that of the skeleton's script, or else 2023"
        )
    ),
]
CountsLogs = Annotated[
    bool, Meta(description="if a student submitted no program, grade the student's logs")
]
_Count = Annotated[CountedRun, Meta(description="which run counts; default: median")]
_Language = Annotated[Language, Meta(description="what students may submit; default: auto")]
StudentName = Annotated[
    str, Meta(min_length=1, max_length=100, description="student to whom all uploaded files belong")
]


@rest("GET /api/grade-program")
def may_grade_programs(server: Services) -> bool:
    """Return whether this server accepts programs to build and grade."""
    return server.limits.grades_programs


@rest(
    "POST /api/grade-program",
    status=202,
    location="/api/grade-program/{0.job}",
    upload=PROGRAMS,
    open_to="guests",
)
def grade_programs(
    server: Services,
    file: Mapping[str, Any],
    kind: Exported | None = None,
    runs: RunsPerScenario | None = None,
    count: _Count | None = None,
    edition: Edition | None = None,
    student: StudentName | None = None,
    wait: Wait = None,
    language: _Language | None = None,
    logs: CountsLogs | None = None,
    column: Column | None = None,
    attempt: Attempt | None = None,
    class_: ClassId | None = None,
) -> ProgramGrading:
    """Start a job that builds, runs and grades one submission or those of a whole class."""
    jobs = server.program_gradings
    caller = server.caller
    rules = ProgramRules(kind, runs, count, edition, student, language, logs, column, attempt)
    grading = jobs.start(file, rules, caller, class_)
    return jobs.wait(grading.job, wait or 0, caller.is_connected)


@rest("POST /api/grade-program", forms=BOOK_REPORTS, upload=PROGRAMS)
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
    kind: Exported | None = None,
    runs: RunsPerScenario | None = None,
    count: _Count | None = None,
    edition: Edition | None = None,
    student: StudentName | None = None,
    wait: Wait = None,
    language: _Language | None = None,
    logs: CountsLogs | None = None,
    column: Column | None = None,
    attempt: Attempt | None = None,
    class_: ClassId | None = None,
) -> Iterator[bytes]:
    """Grade programs, and return a report in the format that the path names.

    The path `progress.jsonl` streams the state of the job instead, as one JSON object per line.
    """
    rules = kind, runs, count, edition, student, None, language, logs, column, attempt
    job = grade_programs(server, file, *rules, class_).job
    for state in server.program_gradings.progress(
        job, wait or MAX_WAIT, server.caller.is_connected
    ):
        if form == "progress":
            yield msgspec.json.encode(state) + b"\n"
    if form != "progress":
        yield read_program_report(server, job, form).encode()


@rest("GET /api/grade-program/<job>")
def read_program_grading(server: Services, job: GradingId) -> ProgramGrading:
    """Get the progress of a job that grades programs, and the grades once it has finished."""
    return server.program_gradings.find(job)


@rest("GET /api/grade-program/<job>", forms=BOOK_REPORTS)
def read_program_report(server: Services, job: GradingId, form: BookFormat) -> str:
    """Get the grades of programs as a report, in the format that the path names."""
    stored = server.program_gradings.book(job)
    add_class_notes(server.program_gradings.find_content(job), form)
    report = book_report(stored, form)
    return "".join(server.workers.results(report, small=len(stored) < SMALL_REPORT_BYTES))


@rest("DELETE /api/grade-program/<job>", open_to="guests")
def cancel_program_grading(server: Services, job: GradingId) -> None:
    """Cancel a grading of programs."""
    server.program_gradings.cancel(job)
