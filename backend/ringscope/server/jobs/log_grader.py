"""The task that grades uploaded logs and prepares them for storage.

The server runs it in a worker process with a time limit. The course's rules use the keys in a log
as regular expressions, so a malicious log could otherwise take forever.

A *log set* is the logs of one student or group for one assignment.
"""

import zlib
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

import msgspec

from ringscope.analysis.runs.engine import RunGrade
from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.checking.course.official import EMPTY, Assignment
from ringscope.checking.course.subject import describe_uploads
from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.kept_logs import KeptLogs
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.students.roster import Roster
from ringscope.grading.submissions.assignment import AssignmentSettings, CountedAttempt
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.grade import GradedLogSet, Rubric, grade_log_set
from ringscope.grading.submissions.logs.log_sets import Finder, LogClass
from ringscope.grading.submissions.logs.logged_run import LoggedRun, logged_run
from ringscope.grading.submissions.maximum import compute_maxima
from ringscope.server.ids import new_id
from ringscope.server.jobs.class_book import ClassBook, Files
from ringscope.server.jobs.continued_class import EarlierRow, match_pages, match_rows
from ringscope.server.jobs.staff_choices import to_store
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import as_invalid, invalid
from ringscope.server.storage.class_storage import no_class_capacity
from ringscope.server.storage.log_storage import (
    ArchivedLog,
    ContinuedClass,
    GradedUpload,
    KeptBook,
    LogChunk,
    StoredReplay,
    log_id,
)
from ringscope.server.wire.submissions import LogGrading, LogOf, LogSetGrade
from ringscope.simulation.scenario import parse_scenario
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.files import IntakeError, UserFile
from ringscope.support.phrasing import escape_undecoded

#: The approximate size of the pieces in which a log is compressed and stored.
_CHUNK_BYTES = 1 << 18
#: The maximum number of files in a zip archive.
_MAX_ZIP_MEMBERS = 20_000
_NOTE = "This is the grade that the course's grader gives for the whole log."
_NOTE_WITHOUT_OFFICIAL = "Grading with the official rubric was not requested."


class LogUpload(msgspec.Struct, frozen=True):
    """Uploaded logs and the options for grading them, as passed to the worker process.

    Attributes:
        folder: The temporary folder of the upload. The server removes it.
        files: For each uploaded file name, the path at which the file was saved. There is none
            if a hand-in is withdrawn.
        conf: The name and text of the logs' scenario, or None to infer it from the file names.
        tables: For the form fields `roster` and `corrections`, the saved paths by file name.
        can_add_class: Whether there is space for a class. If not, it is refused before grading.
        is_conf_replaced: Whether `conf` is an upload in place of another scenario of its name.
        continued: The class that the upload continues, or None.
    """

    id: str
    created: str
    folder: str
    files: Mapping[str, str]
    conf: tuple[str, str] | None
    rubric: Rubric
    edition: EditionName = EDITION_OF_LOGS
    tables: Mapping[str, Mapping[str, str]] = {}
    choices: StaffChoices = StaffChoices()
    attempt: CountedAttempt = "last"
    can_add_class: bool = True
    is_conf_replaced: bool = False
    continued: ContinuedClass | None = None

    @property
    def settings(self) -> AssignmentSettings:
        """The settings of the assignment, as far as the client has chosen them."""
        kinds = self.choices.assignments
        edition = None if self.rubric == "strict" else self.edition
        return AssignmentSettings("logs", kinds, attempt=self.attempt, edition=edition)


@task("logs")
def grade_logs(
    context: TaskContext, upload: LogUpload, limits: ServerLimits
) -> Iterator[ArchivedLog | KeptBook | GradedUpload]:
    """Grade an upload. Yield each log in its stored form, a class's book, and then the grades."""
    with TemporaryDirectory(dir=upload.folder, ignore_cleanup_errors=True) as folder:
        with as_invalid(IntakeError):
            book = ClassBook(Path(folder), upload.continued)
        upload = msgspec.structs.replace(upload, conf=book.keep_text("conf", upload.conf))
        yield from _grade_upload(context, upload, limits, book)


def _grade_upload(
    context: TaskContext, upload: LogUpload, limits: ServerLimits, book: ClassBook
) -> Iterator[ArchivedLog | KeptBook | GradedUpload]:
    archiver = UploadArchiver(upload.id, upload.created, limits, context.now)

    def grade(log_set: LogSet) -> GradedLogSet:
        left = archiver.deadline - context.now()
        if left <= 0:
            problem = (
                "these logs were not graded, because grading the whole upload took more than "
                f"{limits.log_seconds:g} s"
            )
            return GradedLogSet(escape_undecoded(log_set.path), log_set.kind, problem=problem)
        seconds = min(left, limits.log_patience)
        graded = grade_log_set(log_set, upload.rubric, seconds, upload.edition)
        if upload.conf and upload.is_conf_replaced:
            notes = (*graded.notes, describe_uploads([upload.conf[0]]))
            return msgspec.structs.replace(graded, notes=notes)
        return graded

    with as_invalid(IntakeError):
        roster, choices = book.read_tables(upload.tables, upload.choices)
    upload = msgspec.structs.replace(upload, choices=choices)
    log_class, kept_logs = _find_logs(upload, limits, roster, book)
    is_class = log_class.inventory or choices.corrections or upload.continued
    if is_class and upload.files and not upload.can_add_class:
        raise no_class_capacity()
    grades = list(map(grade, log_class.sets))
    owned = zip((log_set.student for log_set in log_class.sets), grades, strict=True)
    maxima = compute_maxima(upload.edition, is_strict=upload.rubric == "strict")
    sheet = MarkSheet.of_logs(
        owned, roster, choices, log_class.inventory, maxima, upload.settings, book.store.hand_ins
    )
    # Staff may change their choices later, so the mark sheet is stored too.
    if is_class:
        kept_logs.save()
        archiver._keep(book, sheet, upload.tables)
        yield from archiver.results(list(zip(log_class.sets, grades, strict=True)), sheet=sheet)
    else:
        by_grade = {
            id(grade): log_set for log_set, grade in zip(log_class.sets, grades, strict=True)
        }
        pairs = sheet.pair_final_sets(grades)
        yield from archiver.results([(by_grade[id(source)], final) for source, final in pairs])


def zip_limits(limits: ServerLimits) -> ZipLimits:
    """Return the limits for the archives of an upload."""
    return ZipLimits(members=_MAX_ZIP_MEMBERS, unpacked=limits.log_unpacked)


def _find_logs(
    upload: LogUpload, limits: ServerLimits, roster: Roster | None, book: ClassBook
) -> tuple[LogClass, KeptLogs]:
    max_sets = limits.log_sets
    scenario = parse_scenario(upload.conf[1], upload.conf[0]) if upload.conf else None
    files = {name: Path(path) for name, path in upload.files.items()}
    with as_invalid(IntakeError, "invalid-logs"):
        finder = Finder(scenario, roster, upload.settings)
        if files:
            finder.add_upload(files, zip_limits(limits))
        kept_logs = KeptLogs(book.store, finder, list(files), roster)
        log_class = finder.finish()
        book.check_logs(kept_logs.given, log_class)
        book.check_column(upload.choices, roster)
    # Earlier attempts are graded again, but must not use up the limit.
    last = max((log_set.student.hand_ins[-1] for log_set in log_class.sets), default=0)
    uploaded = sum(last in log_set.student.hand_ins for log_set in log_class.sets)
    if uploaded > max_sets:
        raise invalid(
            f"this server grades at most {max_sets} log sets at once, not {uploaded}; "
            "use `ringscope grade-log` to grade more",
            "too-large",
        )
    return log_class, kept_logs


class _ReadLog(NamedTuple):
    """The result of preparing one log for storage.

    Attributes:
        listed: The summary that clients see.
        archived: The data to store, or None if the log is not stored.
        notes: Warnings from parsing the log.
    """

    listed: LogOf
    archived: ArchivedLog | None = None
    notes: Sequence[str] = ()


class UploadArchiver:
    """Converts the graded logs of one upload into the compressed form in which they are stored.

    `grading` is the id of the upload, and `now` returns the processor time in seconds. Once the
    upload has exceeded its time or size limit, the remaining logs are not stored.
    """

    def __init__(
        self, grading: str, created: str, limits: ServerLimits, now: Callable[[], float]
    ) -> None:
        self._id = grading
        self._created = created
        self._limits = limits
        self._now = now
        self.deadline = now() + limits.log_seconds
        self._archived_logs = 0
        self._archived_bytes = 0
        self._class_book: ClassBook | None = None
        self._earlier: Mapping[tuple[str, Assignment | None], EarlierRow] = {}
        self._earlier_pages: Mapping[str, str] = {}
        self._notes: Sequence[str] = ()

    def _keep(self, class_book: ClassBook, sheet: MarkSheet, files: Files) -> None:
        """Let `results` yield `class_book`, and reuse the pages and logs of a continued class."""
        self._class_book = class_book
        self._notes = list(class_book.list_notes(files))
        if class_book.earlier:
            self._earlier = match_rows(class_book.earlier, sheet)
            self._earlier_pages = match_pages(class_book.earlier, sheet, self._earlier)

    def results(
        self,
        sets: Sequence[tuple[LogSet, GradedLogSet]],
        book: GradeBook | None = None,
        sheet: MarkSheet | None = None,
    ) -> Iterator[ArchivedLog | KeptBook | GradedUpload]:
        """Yield the logs that can be stored, compressed, and finally the upload's grades.

        `sets` pairs each submission's logs with their grade. `book` holds the grades of uploaded
        programs, and `sheet` the points of a whole class.

        Each student of a class gets a separate result page with a random id. That page does not
        reveal the id of the class, which gives access to all grades.
        """
        ids = {graded.path: new_id() + new_id() for _, graded in sets}
        # A single log set needs no separate page, unless a book or sheet is stored with it. Those
        # may contain hidden tests or a roster.
        if len(ids) == 1 and not (book or sheet):
            ids = dict.fromkeys(ids, self._id)
        ids |= self._earlier_pages
        grades = []
        kept_logs = []
        uncounted = set[str]()
        if sheet and not book:
            uncounted.update(path for mark in sheet.marks for path in mark.paths)
            uncounted -= {work.path for mark in sheet.marks for work in mark.counted.values()}
        for log_set, graded in sets:
            page = ids[graded.path]
            counted = log_set.with_logs(graded.counted)
            # A program that was run again has new logs, even if its points are the same.
            has_new_logs = book and counted.logs
            if graded.path in uncounted:  # No page shows these logs.
                logs = []
            elif not has_new_logs and (listed := self._find_stored_logs(graded, page)):
                logs = list(map(_ReadLog, listed))
                kept_logs += [log.replay for log in listed if log.replay]
            else:
                logs = [self._read(counted, test, graded, page) for test in counted.evidence]
            yield from (log.archived for log in logs if log.archived is not None)
            grades.append(_log_set_grade(graded, logs, page, log_set.needs_scenario))
        rules, problems = (book.rules, book.problems) if book else (None, [])
        whole = LogGrading(self._id, self._created, grades, rules, problems=problems, sheet=sheet)
        if self._class_book:
            whole = msgspec.structs.replace(whole, hand_in=self._class_book.store.added)
            yield self._class_book.pack(kept_logs)
        notes = [*book.notes, *self._notes] if book else self._notes
        # For a class, `to_store` adds more remarks.
        yield to_store(msgspec.structs.replace(whole, notes=notes, remarks=notes), book)

    def _find_stored_logs(self, graded: GradedLogSet, page: str) -> Sequence[LogOf]:
        row = self._earlier.get((graded.path, graded.kind))
        return row.find_logs(graded) if row and row.grade.page == page else ()

    def _read(self, log_set: LogSet, test: str, graded: GradedLogSet, page: str) -> _ReadLog:
        if self._now() > self.deadline or self._archived_bytes > self._limits.log_kept:
            return _ReadLog(
                LogOf(test, None, why="this log was not stored, because the upload was too large")
            )
        run = logged_run(log_set, test)
        if run.problem:
            return _ReadLog(LogOf(test, None, run.lines, run.unread, run.problem))
        chunks = self._chunks(log_set.logs[test])
        self._archived_logs += 1
        # A page outlives its logs, and a client may still have an earlier log of the page.
        log = log_id(new_id() + new_id() if self._earlier_pages else page, self._archived_logs)
        replay = self._replay(log, log_set, test, run, graded, page).compress()
        self._archived_bytes += len(replay) + sum(len(chunk.data) for chunk in chunks)
        why = "" if chunks or not run.lines else "this log has too many lines to store"
        listed = LogOf(test, log, run.lines, run.unread, why)
        return _ReadLog(listed, ArchivedLog(log, replay, chunks), run.notes)

    def _replay(
        self, log: str, log_set: LogSet, test: str, run: LoggedRun, graded: GradedLogSet, page: str
    ) -> StoredReplay:
        section = EMPTY if graded.official is None else graded.official_of(test)
        mp1, mp2 = (section, EMPTY) if log_set.kind == "mp1" else (EMPTY, section)
        note = _NOTE_WITHOUT_OFFICIAL if graded.official is None else _NOTE
        if graded.problem is not None:
            note = graded.problem
        grade = RunGrade(log, run.ticks, True, mp1, mp2, note)
        return StoredReplay(self._created, page, run, grade)

    def _chunks(self, log: UserFile) -> list[LogChunk]:
        """Split a log into compressed chunks of whole lines. Return [] if it is too large."""
        chunks: list[LogChunk] = []
        first = 1
        rest = b""
        if log.size > self._limits.log_bytes:
            return []
        with log.open() as file:
            while data := file.read(_CHUNK_BYTES):
                rest += data
                end = rest.rfind(b"\n") + 1
                if end:
                    chunks.append(_chunk(first, rest[:end]))
                    first = first + chunks[-1].lines
                    rest = rest[end:]
        if rest:
            chunks.append(_chunk(first, rest))
        return chunks


def _chunk(first: int, data: bytes) -> LogChunk:
    lines = data.count(b"\n") + (not data.endswith(b"\n"))
    return LogChunk(first, lines, zlib.compress(data, 6))


def _log_set_grade(
    graded: GradedLogSet, logs: Sequence[_ReadLog], page: str, needs_scenario: bool
) -> LogSetGrade:
    notes = [f"{log.listed.test}: the log {note}" for log in logs for note in log.notes]
    return LogSetGrade(
        graded.path,
        graded.kind,
        graded.official,
        graded.strict,
        [*graded.notes, *notes],
        graded.problem,
        [log.listed for log in logs],
        page,
        graded.missing,
        dict(graded.defects_to_fix.items()),
        needs_scenario=needs_scenario,
        maximum=graded.maximum,
        files=graded.files,
    )
