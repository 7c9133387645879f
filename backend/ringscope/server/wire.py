"""The contract between server and page: all values that travel over Socket.IO or REST.

`make types` generates `frontend/src/wire.ts` from these types; a test compares them.

The events that a page may send are commands, see `ringscope.server.commands`. The server sends:
    `frame`  `Frame`      at most 25 per second and run; only the latest one counts
    `run`    `RunInfo`    when something about the run as a whole has changed
    `grade`  `RunGrade`   when the run ends, and at most once a second before
    `gone`   `Problem`    why a run cannot be watched any more
    `files`  `ServedFileList`  after `follow`, when a served file was saved

Bytes, such as `Snapshot.ages`, travel as base64.
"""

from collections.abc import Sequence
from typing import Literal

import msgspec

from ringscope.course.official import Assignment
from ringscope.course.report import Check, Report, Section
from ringscope.course.verdict import GradingVerdict
from ringscope.faults.palette import ConfWord
from ringscope.grader import GradeBook, MarkSheet, PlatformTable, ToMend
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
    """An error, in the form of RFC 9457 (application/problem+json).

    `line`: of the text that was sent, if one is to blame.
    """

    title: str
    status: int
    detail: str
    type: str = "about:blank"
    line: int | msgspec.UnsetType = msgspec.UNSET


#: `course`: the course's seven scenarios. `fault`: each shows one kind of fault. `ours`: all others
#: that ship with Ringscope. `node`: the examples of nodes. `served`: files that the operator named.
ScenarioGroup = Literal["course", "ours", "fault", "uploaded", "node", "served"]


class ScenarioInfo(msgspec.Struct, frozen=True):
    """A scenario. `shipped`: it comes with Ringscope or from a served file, so no client can
    change it. `summary`: its first comment, or a sentence made from its settings. `notes`: as in
    `CheckedConf`, and only in the answer to an upload."""

    name: str
    text: str
    shipped: bool
    summary: str
    group: ScenarioGroup
    notes: Sequence[str] = ()


class ServedFile(msgspec.Struct, frozen=True):
    """A `file` that the server reads again when it is saved, and the `name` of its scenario.

    `version` and, for a `.py`, `node` (as in `NODE`) are of the last content that could be loaded.
    `error`: why today's cannot, and `line`: the one of this file's code that is to blame, if any.

    Of a node that was named to the server itself, and not by its folder: `source` is what to call
    it, such as `my-mp2/`, and `tests` are the course's scenarios that grade it.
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
    """All files that are served."""

    files: Sequence[ServedFile]


class Frame(msgspec.Struct, frozen=True, gc=False):
    """What viewers of a run are sent. `number` counts the frames of a run; a page that misses one
    has to watch the run again.

    `complete`: it has everything. Otherwise `history` has what changed since frame `number - 1`,
    and `snapshot.keys` is null if they are unchanged. The frame of a seek has no history.
    """

    run: str
    number: int
    complete: bool
    state: RunState
    snapshot: Snapshot
    history: History | None


class Grading(msgspec.Struct, frozen=True):
    """A grading of scenarios, of which `done` of `total` runs are complete.

    `reports`: one per seed, as far as they are known. `error`: why it `failed`.
    `nodes`: whose code is graded; none: the built-in store. `verdict`: on all reports together,
    null until they are complete. `summary`: the same in words, with the points.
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
    """Something that a node assumes, as a clause in `text`; `is_dropped`: in this search."""

    name: str
    text: str
    is_dropped: bool


class Hunt(msgspec.Struct, frozen=True):
    """A search for runs of `scenario` that violate a guarantee.

    `tried`: schedules so far; `broke`: those that violated a guarantee; `seconds`: how long it has
    taken; `shrinking`: one of them is being made smaller, and has `lines` left. `error`: why it
    `failed` or was ended. `coverage`: what the schedules have reached and checked, in sentences.
    `assumptions`: those that its node declares. `code`: what they have reached of the code of the
    `node`, which is named as in `NODE`. `smallest`: the run that is `shrinking`, as it is now; if
    the search is cancelled, that is the last of its `findings`. `lacking`: the properties that no
    schedule has checked so far, and without which the search does not pass.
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
    """The log of one of the course's scenarios, `test`, in a log set.

    `replay`: id of the run that shows it, and of its lines; null: there is none, for the reason
    `why`. `lines`: how many it has; `unread`: those that are neither blank nor understood.
    """

    test: str
    replay: str | None
    lines: int = 0
    unread: int = 0
    why: str = ""


class LogSetGrade(msgspec.Struct, frozen=True):
    """The grade of the logs of one submission, called `path`.

    `official` and `strict`: null if that rubric was not requested. `error`: a sentence, if the logs
    could not be graded; then `kind` may be null. `notes`: what else is worth knowing.
    `page`: id of a grading with only this student's grades. `missing`: scenarios without a log.
    `to_mend`: the distinct causes of lost points, by rubric.
    `uncorrected`: the grade as it was, if the final grade differs; the first note says why.
    `needs_scenario`: the error is that the log does not tell its scenario.
    `maximum`: the full marks of the whole assignment; 0 if unknown.
    `verdict`: what decides about passing beside the checks, such as a correction.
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


class LogGrading(msgspec.Struct, frozen=True):
    """The grades of an upload; stored until newer ones need the room.

    `rules`: which run counts, if programs were uploaded. Of a class: `remarks` say what was assumed
    and who is missing, `problems` what staff have to settle, such as files of no student, and
    `tables` are its further reports. `exports`: what the platforms' tables would do there.
    `sheet`: the points of each person, the roster, and the choices of staff.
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


class ProgramGrading(msgspec.Struct, frozen=True):
    """A job that has graded `done` of `total` programs.

    Once it is done it has a `book` and `exports`, and `job` is also the id of a `LogGrading`.
    """

    job: str
    state: GradingState
    done: int
    total: int
    error: str | None = None
    book: GradeBook | None = None
    exports: Sequence[PlatformTable] = ()


class LogLines(msgspec.Struct, frozen=True):
    """Lines of a log, which has `total` lines; `first`: number of the first one."""

    first: int
    total: int
    lines: Sequence[str]


class RecognizedFile(msgspec.Struct, frozen=True):
    """What a file is, by its content. `name`: a valid one for its scenario or lesson.

    `text`: empty for logs and archives, and if `error` says why it has none. `notes`: what was
    assumed.
    """

    kind: FileKind
    name: str
    text: str = ""
    notes: Sequence[str] = ()
    error: str | None = None


class ConfProblem(msgspec.Struct, frozen=True):
    """An error on `line` (from 1) of a `.conf`; null: it concerns the whole file."""

    line: int | None
    message: str


class StateHash(msgspec.Struct, frozen=True):
    """A hash of the whole state of peers and network after `tick` ticks."""

    tick: int
    hash: str


class CheckedConf(msgspec.Struct, frozen=True):
    """The result of checking a `.conf`: its errors, or else the run that it describes.

    `notes`: what was assumed in reading it, and its words that have no effect. Each continues the
    name of the file. `constants`: those of its node.
    """

    problems: Sequence[ConfProblem]
    run_id: str = ""
    peers: int = 0
    ticks: int = 0
    seed: int = 0
    notes: Sequence[str] = ()
    constants: Sequence[NodeSetting] = ()


class Done(msgspec.Struct, frozen=True):
    """An answer without content."""


#: Payloads of the events that the server sends, by name.
SERVER_EVENTS: dict[str, type[msgspec.Struct]] = {
    "frame": Frame,
    "run": RunInfo,
    "grade": RunGrade,
    "gone": Problem,
    "files": ServedFileList,
}
