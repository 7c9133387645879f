"""Grade uploaded logs, store the results, and read them back."""

import shutil
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from ringscope.checking.course.editions import EDITION_OF_LOGS, EditionName
from ringscope.grading.books.mark_sheet import StaffChoices
from ringscope.grading.books.proposal import Proposal
from ringscope.grading.submissions.assignment import AssignmentSettings, CountedAttempt
from ringscope.grading.submissions.logs.grade import Rubric
from ringscope.server.access import Caller
from ringscope.server.ids import new_id, now
from ringscope.server.jobs.continued_class import JOB_SEPARATOR, continue_class
from ringscope.server.jobs.log_grader import LogUpload, grade_logs
from ringscope.server.jobs.proposals import propose
from ringscope.server.jobs.reports import SMALL_REPORT_BYTES
from ringscope.server.jobs.staff_choices import (
    CHANGED_MEANWHILE_MESSAGE,
    ClassFacts,
    apply_choices,
    list_uncorrected,
    load_class,
)
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker, WorkerDiedError
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, conflict, invalid, not_found, unauthorized
from ringscope.server.runtime import ClientDisconnectedError
from ringscope.server.storage.class_storage import ClassOrigin
from ringscope.server.storage.database import DamagedDataError
from ringscope.server.storage.library import ScenarioLibrary
from ringscope.server.storage.log_storage import (
    ArchivedLog,
    ContinuedClass,
    GradedUpload,
    GzippedGrading,
    KeptBook,
    LogStorage,
)
from ringscope.server.wire.submissions import LogLines
from ringscope.support.phrasing import escape_undecoded

#: Staff are offered to continue one of this many classes.
_RECENT_CLASSES = 20
#: An uploaded file: its name, which may include folders, and a function that saves it to a path.
UploadedFile = tuple[str, Callable[[Path], object]]
_Results = Sequence[ArchivedLog | KeptBook | GradedUpload]


class LogGradings:
    """Grades uploaded logs, and gives access to the stored grades and logs.

    `folder` holds uploads while they are graded. The constructor deletes all its contents.
    """

    def __init__(
        self,
        storage: LogStorage,
        library: ScenarioLibrary,
        workers: WorkerPool,
        limits: ServerLimits,
        folder: Path,
    ) -> None:
        self._storage = storage
        self._library = library
        self._limits = limits
        self._workers = workers
        self._folder = folder
        self._continued: set[str] = set()  # The classes for which an upload is being graded.
        shutil.rmtree(folder, ignore_errors=True)

    def grade(
        self,
        files: Sequence[UploadedFile],
        conf: str | None,
        rubric: Rubric | None,
        edition: EditionName | None,
        tables: Mapping[str, Sequence[UploadedFile]],
        choices: StaffChoices,
        attempt: CountedAttempt | None,
        caller: Caller,
        class_id: str | None,
        withdrawn: int = 0,
    ) -> GzippedGrading:
        """Grade uploaded logs in a worker process, then store and return the grades.

        Raises `ProblemError` if the upload cannot be graded.

        Args:
            conf: The name of the scenario, for logs whose file names do not identify it.
            tables: The files of the form fields `roster` and `corrections`.
            caller: The uploader. Nothing is stored if it disconnects before the end.
            class_id: The class to continue. It supplies the options that are None.
            withdrawn: The number of a hand-in of that class to take back, or 0.
        """
        scenario = None
        is_replaced = False
        if conf is not None:
            stored = self._library.find(conf.removesuffix(".conf"))
            scenario = stored.name, stored.text
            is_replaced = self._library.is_hidden_by_upload(stored.name)
        can_add_class = self._storage.classes.has_capacity(caller.owner, self._limits)
        with self.open_class(class_id, caller, withdrawn, has_programs=False) as continued:
            stored_options = _LogOptions.read(continued)
            with self._receive({"log": files, **tables}, caller.owner) as (worker, folder, saved):
                logs = saved.pop("log")
                upload = LogUpload(
                    id=continued.id if continued else new_id(),
                    created=now(),
                    folder=str(folder),
                    files=logs,
                    conf=scenario,
                    rubric=rubric or stored_options.rubric,
                    edition=edition or stored_options.edition,
                    tables=saved,
                    choices=choices,
                    attempt=attempt or stored_options.attempt,
                    can_add_class=can_add_class,
                    is_conf_replaced=is_replaced,
                    continued=continued,
                )
                results = list(worker.results(grade_logs(upload, self._limits)))
            if continued:
                return self.store_continued(results, new_id(), caller.is_connected)
            if not caller.is_connected():
                raise ClientDisconnectedError
            return self.store(results, list(logs), caller)

    @contextmanager
    def open_class(
        self, class_id: str | None, caller: Caller, withdrawn: int, *, has_programs: bool
    ) -> Iterator[ContinuedClass | None]:
        """Yield the class that an upload continues, and keep other uploads out during the block."""
        if class_id is None:
            yield None
            return
        grading, _, _ = class_id.partition(JOB_SEPARATOR)
        owner = self._storage.owner(grading)
        if owner is None:
            raise _no_grading(grading)
        if not caller.trusted and owner != caller.key:
            raise unauthorized("you need the server's token to continue somebody else's class")
        content = self.find(grading).content
        if ClassFacts.read(content).sheet is None:
            raise invalid(f"grading {grading} cannot be continued; upload all work as a new class")
        book = self._storage.book(grading)
        if bool(book) != has_programs:
            work, route = ("programs", "grade-program") if book else ("logs", "grade-log")
            raise invalid(f"this class has {work}, so send its uploads to /api/{route}")
        if grading in self._continued:
            raise conflict(
                "another upload for this class is being graded; try again when it has finished",
                "busy",
            )
        self._continued.add(grading)
        try:
            files = self._storage.book_files(grading)
            yield ContinuedClass(grading, content, files, book, withdrawn)
        finally:
            self._continued.remove(grading)

    def store_continued(
        self, results: _Results, upload: str, is_wanted: Callable[[], bool]
    ) -> GzippedGrading:
        """Store the `results` of the upload with the id `upload` in the place of their class.

        Raises `ClientDisconnectedError`, and stores nothing, if `is_wanted()` is false by then.
        """
        graded, logs, kept = _split_results(results)
        assert kept is not None
        while True:
            # Staff may correct the class during the grading, and even while this task runs.
            content = self.find(graded.id).content
            [joined] = self._workers.results(continue_class(graded, content, upload), small=True)
            if not is_wanted():
                raise ClientDisconnectedError
            if self.find(graded.id).content == content:
                self._storage.renew(joined, logs, kept)
                return GzippedGrading(joined.id, joined.content)

    def propose(self, files: Mapping[str, Sequence[UploadedFile]], caller: Caller) -> Proposal:
        """Return the settings that an upload suggests. `files` holds the files of each form field.

        Nothing is stored. Raises `ProblemError` if the upload cannot be read.
        """
        classes = []
        for stored in self._storage.classes.list_for(caller)[:_RECENT_CLASSES]:
            with suppress(DamagedDataError):  # A damaged class cannot be continued.
                classes.append(self.find(stored.id).content)
        with self._receive(files, caller.owner) as (worker, _, saved):
            [proposal] = worker.results(propose(saved, self._limits, classes))
        return proposal

    @contextmanager
    def _receive(
        self, files: Mapping[str, Sequence[UploadedFile]], owner: str
    ) -> Iterator[tuple[Worker, Path, dict[str, dict[str, str]]]]:
        """Start a worker and save each form field's files in a new folder, until the block ends."""
        folder = self._folder / new_id()
        saved = {}
        worker = self._workers.start("logs", for_guest=bool(owner))
        try:
            folder.mkdir(mode=0o700, parents=True)
            for field, uploads in files.items():
                (folder / field).mkdir()
                saved[field] = save_files(uploads, folder / field)
            yield worker, folder, saved
        except WorkerDiedError as error:
            raise invalid(f"the logs were not graded: {error.reason}", "not-computable") from None
        finally:
            worker.close()
            shutil.rmtree(folder, ignore_errors=True)

    def store(self, results: _Results, names: Sequence[str], caller: Caller) -> GzippedGrading:
        """Store the logs and grades that a grading task has yielded, and return the grades.

        `names` are the files that `caller` uploaded. Raises `ProblemError` if the grades are of a
        class, and there is no space for another class.
        """
        graded, logs, kept = _split_results(results)
        origin = ClassOrigin.of(names, caller.key)
        limits = self._limits.log_gradings, self._limits.log_capacity
        can_add_class = self._storage.classes.has_capacity(caller.owner, self._limits)
        self._storage.save(
            graded, logs, *limits, caller.owner, origin, can_add_class=can_add_class, kept=kept
        )
        return GzippedGrading(graded.id, graded.content)

    def find(self, grading: str) -> GzippedGrading:
        """Return a stored grading by its id. Raises `ProblemError` if it does not exist."""
        found = self._storage.grading(grading)
        if found is None:
            raise _no_grading(grading)
        return found

    def choose(
        self,
        grading: str,
        choices: StaffChoices,
        previous: StaffChoices | None,
        uploads: int | None,
    ) -> GzippedGrading:
        """Replace the staff's choices, such as corrections, and return the updated grades.

        Raises `ProblemError` if the grading does not exist or is not of a class, if the choices are
        invalid, or if `previous` or the number of `uploads` is given and differs from the class's.
        """
        content = self.find(grading).content
        book = self._storage.book(grading)
        work = apply_choices(content, book, choices, previous, uploads)
        [graded] = self._workers.results(work, small=len(content) < SMALL_REPORT_BYTES)
        # Another request may have changed the class while the task ran.
        if self.find(graded.id).content != content:
            raise conflict(CHANGED_MEANWHILE_MESSAGE, "outdated")
        self._storage.replace(graded)
        return GzippedGrading(graded.id, graded.content)

    def delete(self, grading: str) -> None:
        """Delete a grading with its logs. Raises `ProblemError` if it does not exist."""
        if not self._storage.delete(grading):
            raise _no_grading(grading)

    def lines(self, log: str, first: int, last: int) -> LogLines:
        """Return the lines from `first` to `last` of a stored log, inclusive and counted from 1.

        Raises `ProblemError` if the log does not exist, or if the range is empty or too long.
        """
        if last < first or last - first >= self._limits.log_lines:
            raise invalid(
                f"you can request 1 to {self._limits.log_lines} lines at a time, and the "
                "parameter `to` must not be less than `from`"
            )
        if not self._storage.has(log):
            raise not_found(f"there is no log {log[:64]!r}", "unknown-log")
        lines: list[str] = []
        for number, data in self._storage.chunks(log, first, last):
            chunk = data.removesuffix(b"\n").split(b"\n")
            requested = chunk[max(0, first - number) : last - number + 1]
            lines += (escape_undecoded(line.decode(errors="surrogateescape")) for line in requested)
        return LogLines(first, self._storage.line_count(log), lines)

    def text(self, log: str) -> Iterator[bytes]:
        """Return a whole log in chunks. Raises `ProblemError` if its lines are not stored."""
        if not self._storage.line_count(log):
            raise not_found(f"the lines of log {log[:64]!r} are not stored", "unknown-log")
        # Damage must be found before the response begins, or the download would just end early.
        for _ in self._storage.chunks(log):
            pass
        return (data for _, data in self._storage.chunks(log))


class _LogOptions(NamedTuple):
    """The options for an upload of logs that has none of its own."""

    rubric: Rubric = "both"
    edition: EditionName = EDITION_OF_LOGS
    attempt: CountedAttempt = "last"

    @classmethod
    def read(cls, continued: ContinuedClass | None) -> "_LogOptions":
        if continued is None:
            return cls()
        grading, _ = load_class(continued.content, b"")
        settings = grading.assignment or AssignmentSettings("logs")
        grades = list_uncorrected(grading)
        has_official = any(grade.official for grade in grades)
        has_strict = any(grade.strict for grade in grades)
        rubric: Rubric = "both"
        if has_official != has_strict:
            rubric = "official" if has_official else "strict"
        return cls(rubric, settings.edition or EDITION_OF_LOGS, settings.attempt)


def _split_results(results: _Results) -> tuple[GradedUpload, list[ArchivedLog], KeptBook | None]:
    [graded] = [result for result in results if isinstance(result, GradedUpload)]
    logs = [result for result in results if isinstance(result, ArchivedLog)]
    books = [result for result in results if isinstance(result, KeptBook)]
    return graded, logs, books[0] if books else None


def save_files(files: Sequence[UploadedFile], folder: Path) -> dict[str, str]:
    """Save the files in `folder` under numbers, and return the path for each original name."""
    paths: dict[str, str] = {}
    for name, save in files:
        if name in paths:
            raise invalid(f"two files are called {name[:100]}")
        paths[name] = str(folder / str(len(paths)))
        save(Path(paths[name]))
    return paths


def _no_grading(grading: str) -> ProblemError:
    return not_found(
        f"there is no grading {grading[:64]!r}; it may have been deleted. A class stays until "
        "staff delete it, but other uploads are deleted when newer ones need the space",
        "unknown-grading",
    )
