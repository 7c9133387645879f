"""Responses about students' logs and programs, and about classes."""

from collections.abc import Mapping, Sequence

import msgspec

from ringscope.checking.course.official import Assignment
from ringscope.checking.course.report import Check, Section
from ringscope.grading.advice.summary import ToMend
from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.mark_sheet import MarkSheet
from ringscope.grading.books.platform_tables import PlatformTable
from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.file_use import FileUse
from ringscope.server.wire.common import GradingState


class LogOf(msgspec.Struct, frozen=True):
    """A summary of one uploaded log.

    Attributes:
        test: The course's scenario that produced the log.
        replay: The id of the log, and of the run that replays it. Null if there is no replay.
        lines: The number of lines in the log.
        unread: The number of non-blank lines that could not be parsed.
        why: Why there is no replay, or why the lines are not stored.
    """

    test: str
    replay: str | None
    lines: int = 0
    unread: int = 0
    why: str = ""


class LogSetGrade(msgspec.Struct, frozen=True):
    """The grade for the logs of one submission.

    Attributes:
        path: The name of the submission.
        kind: The assignment. It may be null if there is an `error`.
        official, strict: The result under each rubric, or null if that rubric was not requested.
        notes: Additional information for the reader.
        error: Why the logs could not be graded, or null.
        page: The id of a result page that shows only this student's grades.
        missing: The scenarios for which there is no log.
        to_mend: For each rubric, the distinct causes of lost points.
        uncorrected: The original grade, if the final grade differs. The first note says why.
        needs_scenario: Whether the error is that the log's scenario is unknown.
        maximum: The full marks of the whole assignment, or 0 if unknown.
        verdict: An extra pass or fail result, such as a correction by staff, or null.
        files: Each submitted file, with its role or the reason why it was not used.
    """

    path: str
    kind: Assignment | None
    official: Section | None
    strict: Section | None
    notes: Sequence[str]
    error: str | None
    logs: Sequence[LogOf]
    page: str | None = None
    missing: Sequence[str] = ()
    to_mend: dict[str, Sequence[ToMend]] = {}
    uncorrected: "LogSetGrade | None" = None
    needs_scenario: bool = False
    maximum: int = 0
    verdict: Check | None = None
    files: Sequence[FileUse] = ()


class CorrectedWork(msgspec.Struct, frozen=True):
    """The work that a correction is for.

    Attributes:
        digests: Identify that work and the points that it earned. "none" means no submission. It
            is empty if nothing is known.
        is_unconfirmed: Whether the work or its points differ now, so that the grade is in doubt.
            To confirm the correction, send it again with `work` set to `["current"]`.
        is_replaced: Whether later corrections count for all of its grades.
    """

    digests: Sequence[str]
    is_unconfirmed: bool
    is_replaced: bool = False


class LogGrading(msgspec.Struct, frozen=True):
    """The grades of an upload. Unless they are of a class, newer uploads may replace them.

    Attributes:
        rules: If programs were uploaded, a description of which run counts for the grade.
        remarks: For a class, notes on what was assumed and on which students are missing.
        problems: Issues that staff must resolve, such as files that belong to no student.
        tables: For a class, the file names of the additional reports that can be downloaded.
        exports: For each learning platform, such as Canvas, what importing the grades would do.
        sheet: For a class, the points of each person, the roster, the choices of the staff, and the
            hand-ins.
        assignment: For a class, the settings that it was graded with. Releases up to 0.12 did not
            store them.
        heading: These settings in words.
        warnings: Sentences about the points that the last upload or withdrawal has changed, apart
            from the changes of its own hand-in.
        omitted: Corrections of another class, which a release up to 0.15 had offered to this one.
            They are not applied, and `remarks` names them.
        declined: Corrections that staff have undone. An uploaded table does not bring them back.
        corrected_work: An entry for each of the corrections in `sheet`, in the same order.
        uploads: The ids of the uploads that have continued this class, and of its withdrawals.
        hand_in: The number of the hand-in that the last upload has added, or 0 if it added none.
        notes: Those of the `remarks` that are about the last of these uploads.
        links: For each result page that the class has ever had, the people whose grades it shows.
            Each has a name, an id and a platform.
    """

    id: str
    created: str
    sets: Sequence[LogSetGrade]
    rules: str | None = None
    remarks: Sequence[str] = ()
    problems: Sequence[str] = ()
    tables: Sequence[str] = ()
    exports: Sequence[PlatformTable] = ()
    sheet: MarkSheet | None = None
    assignment: AssignmentSettings | None = None
    heading: str = ""
    warnings: Sequence[str] = ()
    omitted: Sequence[Correction] = ()
    declined: Sequence[Correction] = ()
    corrected_work: Sequence[CorrectedWork] = ()
    uploads: Sequence[str] = ()
    hand_in: int = 0
    notes: Sequence[str] = ()
    links: Mapping[str, Sequence[tuple[str, str, str]]] = {}


class StoredClass(msgspec.Struct, frozen=True):
    """A class whose grades the server keeps until they are deleted.

    Attributes:
        id: The id of its `LogGrading`. Anyone who knows it can read all the grades.
        name: The name of the uploaded file or folder, or "" if it is not known.
        students: The number of students who submitted work.
        bytes: The space that its grades and logs take on the server.
    """

    id: str
    created: str
    name: str
    assignments: Sequence[Assignment]
    students: int
    corrections: int
    bytes: int


class ClassList(msgspec.Struct, frozen=True):
    """The stored classes that a client may see, newest first.

    Attributes:
        is_staff: Whether the client is known to be staff. If not, only its own uploads are listed.
        needs_token: Whether the server has a token with which the client would be staff.
    """

    classes: Sequence[StoredClass]
    is_staff: bool
    needs_token: bool


class ProgramGrading(msgspec.Struct, frozen=True):
    """The progress of a job that grades programs: `done` of `total` programs are graded.

    When the job has finished, `book` and `exports` hold the grades, and `grading` is the id of
    their `LogGrading`. That equals `job`, unless the upload continues a class. `hand_in` is the
    number of the hand-in that the job has added, or 0. `warnings` are about the uploaded tests,
    such as one that the built-in store fails. They precede the first grade.
    """

    job: str
    state: GradingState
    done: int
    total: int
    error: str | None = None
    book: GradeBook | None = None
    exports: Sequence[PlatformTable] = ()
    grading: str = ""
    hand_in: int = 0
    warnings: Sequence[str] = ()


class LogLines(msgspec.Struct, frozen=True):
    """Consecutive lines of a log, starting at line number `first`. The log has `total` lines."""

    first: int
    total: int
    lines: Sequence[str]
