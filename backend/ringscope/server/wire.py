"""The types that the server sends to clients over REST and Socket.IO.

`make types` generates `frontend/src/wire.ts` from these types, and a test checks that the file is
up to date. Bytes, such as `Snapshot.ages`, are sent as base64.

The Socket.IO events that a client may send are in `ringscope.server.commands`. The server sends:

- `frame` (`Frame`): the state of a run, at most 25 times per second. Ticks may be skipped.
- `run` (`RunInfo`): when a run's status, speed, actions or label change.
- `grade` (`RunGrade`): when a run ends, and at most ten times per second before that.
- `gone` (`Problem`): when a run can no longer be watched, with the reason.
- `files` (`ServedFileList`): when a served file is saved, if the client has sent `follow`.
"""

from collections.abc import Sequence
from typing import Literal

import msgspec

from ringscope.course.official import Assignment
from ringscope.course.report import Check, Report, Section
from ringscope.course.verdict import GradingVerdict
from ringscope.faults.palette import ConfWord
from ringscope.grader import (
    AssignmentSettings,
    ChangedGrade,
    Correction,
    FileUse,
    GradeBook,
    MarkSheet,
    PlatformTable,
    ToMend,
)
from ringscope.history.marks import Lane, Mark
from ringscope.history.operations import OperationView, ReplicaAnswer
from ringscope.history.run_history import History, Series
from ringscope.hunting import Finding
from ringscope.intake import FileKind
from ringscope.nodes.branches.gaps import CodeCoverage
from ringscope.runs.engine import RunGrade
from ringscope.runs.info import RunInfo, RunOrigin, RunState
from ringscope.scenario.node_settings import NodeSetting
from ringscope.simulation.snapshot import Snapshot

__all__ = [
    "SERVER_EVENTS",
    "CheckedConf",
    "ConfProblem",
    "ConfWord",
    "Done",
    "Finding",
    "Frame",
    "Grading",
    "GradingState",
    "History",
    "Hunt",
    "Lane",
    "LogGrading",
    "LogLines",
    "LogOf",
    "LogSetGrade",
    "Mark",
    "OperationView",
    "Problem",
    "ReplicaAnswer",
    "RunGrade",
    "RunInfo",
    "RunOrigin",
    "RunState",
    "ScenarioInfo",
    "Series",
]  # fmt: skip

GradingState = Literal["running", "done", "failed", "cancelled"]


class Problem(msgspec.Struct, frozen=True):
    """An error, in the format of RFC 9457 (application/problem+json).

    If the error is in a text that the client sent, `line` is the number of the faulty line.
    """

    title: str
    status: int
    detail: str
    type: str = "about:blank"
    line: int | msgspec.UnsetType = msgspec.UNSET


#: Where a scenario comes from:
#: - `course`: one of the course's seven scenarios.
#: - `fault`: a shipped scenario that demonstrates one kind of fault.
#: - `ours`: any other scenario that ships with Ringscope.
#: - `node`: a shipped example node.
#: - `served`: a file that was passed to `ringscope serve`.
ScenarioGroup = Literal["course", "ours", "fault", "uploaded", "node", "served"]


class ScenarioInfo(msgspec.Struct, frozen=True):
    """A scenario in the server's library.

    Attributes:
        shipped: Whether it comes with Ringscope or from a served file. If so, an upload can hide it
            but not change it.
        summary: The comment at its top, or a sentence generated from its settings.
        notes: Warnings as in `CheckedConf`. They are only set in the response to an upload.
    """

    name: str
    text: str
    shipped: bool
    summary: str
    group: ScenarioGroup
    notes: Sequence[str] = ()


class ServedFile(msgspec.Struct, frozen=True):
    """A node or scenario on the server's disk, which the server reloads whenever it is saved.

    `source` and `tests` are only set for a node that was passed to the server directly, and not as
    part of a folder of nodes.

    Attributes:
        name: The name of its scenario in the library.
        node: For a node, the `NODE` value of the last version that could be loaded.
        version: Identifies the last content that could be loaded.
        error: Why the current content cannot be loaded, or null if it can.
        source: How to refer to the code in messages, such as `my-mp2/`.
        tests: The names of the course's scenarios that grade the node.
        line: The line of this file that caused `error`, if known.
    """

    file: str
    name: str
    node: str | None
    version: str
    error: str | None
    source: str = ""
    tests: Sequence[str] = ()
    line: int | None = None


class ServedFileList(msgspec.Struct, frozen=True):
    """The current state of all files that the server reloads when they are saved."""

    files: Sequence[ServedFile]


class Frame(msgspec.Struct, frozen=True, gc=False):
    """An update of a run's state, which is sent to the clients that watch the run.

    Attributes:
        number: The sequence number of the frame in its run. A client that misses a frame must send
            `watch` again.
        complete: Whether the frame stands alone. If not, `history` has only the changes since the
            previous frame, and `snapshot.keys` is null if the keys are unchanged. In a large group,
            `snapshot.ages` may then be null too.
        history: Null in the response to `seek`.
    """

    run: str
    number: int
    complete: bool
    state: RunState
    snapshot: Snapshot
    history: History | None


class Grading(msgspec.Struct, frozen=True):
    """The progress and results of a job that grades scenarios.

    Attributes:
        done: How many of the `total` runs are complete.
        reports: One report for each seed that has been graded so far.
        error: The reason, if the state is `failed`.
        nodes: The names of the graded nodes. It is empty if the built-in store is graded.
        verdict: The verdict on all reports together, or null until they are complete.
        summary: The verdict and the points, in words.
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


class Assumption(msgspec.Struct, frozen=True):
    """An assumption that a node declares about its environment, such as that no message is lost.

    `text` describes the assumption. `is_dropped` is true if the failure search may violate it.
    """

    name: str
    text: str
    is_dropped: bool


class Hunt(msgspec.Struct, frozen=True):
    """The progress and results of a search for runs of `scenario` that violate a guarantee.

    Attributes:
        tried: The number of schedules (generated scenarios) that have been run so far.
        broke: How many of them violated a guarantee.
        seconds: How long the search has taken so far.
        shrinking: Whether a failing schedule is being reduced to a smaller one.
        error: Why the search failed, or why the server cancelled it.
        lines: How many lines are left in the schedule that is being shrunk.
        coverage: Sentences that describe what the schedules have exercised and checked.
        assumptions: The assumptions that the node declares.
        node: The `NODE` value of the node under test, or null for the built-in store.
        code: Which parts of the node's code the schedules have executed.
        smallest: The current form of the schedule that is being shrunk. If the search is cancelled,
            it becomes the last of the `findings`.
        lacking: The properties that no schedule has checked yet. The search cannot pass until they
            are checked.
    """

    job: str
    state: GradingState
    scenario: str
    tried: int = 0
    broke: int = 0
    seconds: float = 0.0
    shrinking: bool = False
    findings: Sequence[Finding] = ()
    error: str | None = None
    lines: int = 0
    coverage: Sequence[str] = ()
    assumptions: Sequence[Assumption] = ()
    node: str | None = None
    code: CodeCoverage = CodeCoverage()
    smallest: Finding | None = None
    lacking: Sequence[str] = ()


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


class LogGrading(msgspec.Struct, frozen=True):
    """The grades of an upload. Unless they are of a class, newer uploads may replace them.

    Attributes:
        rules: If programs were uploaded, a description of which run counts for the grade.
        remarks: For a class, notes on what was assumed and on which students are missing.
        problems: Issues that staff must resolve, such as files that belong to no student.
        tables: For a class, the file names of the additional reports that can be downloaded.
        exports: For each learning platform, such as Canvas, what importing the grades would do.
        sheet: For a class, the points of each person, the roster, and the choices of the staff.
        assignment: For a class, the settings that it was graded with. Releases up to 0.12 did not
            store them.
        heading: These settings in words.
        warnings: Sentences about risky settings, hidden corrections and changed grades.
        omitted: Corrections from earlier uploads of this class, which staff must apply or decline.
        declined: Corrections that staff have declined or undone. Later uploads do not need them.
        has_hidden_corrections: Whether the assignment had corrections that the uploader may not
            see. They are not in `omitted`, and may be for other students.
        changed_grades: The points that differ from the last upload of this class and assignment.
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
    has_hidden_corrections: bool = False
    changed_grades: Sequence[ChangedGrade] = ()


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

    When the job has finished, `book` and `exports` hold the grades. The id `job` can then also be
    used to fetch the programs' graded logs. The grades are not final while `omitted` has
    corrections from earlier uploads of the class.
    """

    job: str
    state: GradingState
    done: int
    total: int
    error: str | None = None
    book: GradeBook | None = None
    exports: Sequence[PlatformTable] = ()
    omitted: Sequence[Correction] = ()


class LogLines(msgspec.Struct, frozen=True):
    """Consecutive lines of a log, starting at line number `first`. The log has `total` lines."""

    first: int
    total: int
    lines: Sequence[str]


class RecognizedFile(msgspec.Struct, frozen=True):
    """The kind of an uploaded file, as detected from its content, and its decoded text.

    Attributes:
        name: A valid scenario or lesson name, derived from the file name.
        text: The decoded text. It is empty for logs and archives, and if there is an `error`.
        notes: What was assumed in reading the file.
        error: Why the file could not be decoded, or null.
    """

    kind: FileKind
    name: str
    text: str = ""
    notes: Sequence[str] = ()
    error: str | None = None


class ConfProblem(msgspec.Struct, frozen=True):
    """An error in a `.conf`. `line` counts from 1, and is null if the whole file is affected."""

    line: int | None
    message: str


class StateHash(msgspec.Struct, frozen=True):
    """A hash of the whole state of peers and network after `tick` ticks."""

    tick: int
    hash: str


class CheckedConf(msgspec.Struct, frozen=True):
    """The result of checking a `.conf`: either its errors, or the run that it describes.

    Attributes:
        notes: Warnings about what was assumed in parsing, and about settings that have no effect.
            Each is the rest of a sentence that starts with the file name.
        constants: The constants of the scenario's node that a `.conf` can set.
    """

    problems: Sequence[ConfProblem]
    run_id: str = ""
    peers: int = 0
    ticks: int = 0
    seed: int = 0
    notes: Sequence[str] = ()
    constants: Sequence[NodeSetting] = ()


class Done(msgspec.Struct, frozen=True):
    """An empty response, which only reports success."""


#: Payloads of the events that the server sends, by name.
SERVER_EVENTS: dict[str, type[msgspec.Struct]] = {
    "frame": Frame,
    "run": RunInfo,
    "grade": RunGrade,
    "gone": Problem,
    "files": ServedFileList,
}
