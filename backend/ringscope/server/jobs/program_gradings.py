"""Jobs that grade uploaded programs. A finished job is stored like a grading of logs."""

import gzip
import hashlib
import os
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import ExitStack, suppress
from math import inf
from pathlib import Path

import msgspec
from msgspec.structs import replace

from ringscope.grading.books.grade_book import GradeBook
from ringscope.grading.books.platform_tables import platform_tables
from ringscope.grading.submissions.programs.janitor import remove
from ringscope.server.access import Caller
from ringscope.server.ids import new_id, now
from ringscope.server.jobs.continued_class import JOB_SEPARATOR
from ringscope.server.jobs.job import Jobs
from ringscope.server.jobs.log_gradings import LogGradings, UploadedFile, save_files
from ringscope.server.jobs.program_grader import (
    GradedSoFar,
    ProgramRules,
    ProgramUpload,
    grade_programs,
)
from ringscope.server.jobs.staff_choices import ClassFacts
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, not_found, unauthorized
from ringscope.server.runtime import ClientDisconnectedError, Runtime
from ringscope.server.storage.log_storage import ArchivedLog, GradedUpload, KeptBook, LogStorage
from ringscope.server.wire.submissions import ProgramGrading

_FIELDS = "file", "skeleton", "staff_mp1", "tests", "roster", "corrections"
_Results = Iterator[GradedSoFar | ArchivedLog | KeptBook | GradedUpload]


class ProgramGradingJobs(Jobs[ProgramGrading]):
    """Starts and tracks the jobs that grade uploaded programs. Only successful jobs are stored.

    `secrets` lists the paths that programs must not read. The first must be the server's folder.
    """

    def __init__(
        self,
        storage: LogStorage,
        logs: LogGradings,
        workers: WorkerPool,
        limits: ServerLimits,
        runtime: Runtime,
        secrets: Sequence[Path],
    ) -> None:
        super().__init__(runtime)
        self._storage = storage
        self._logs = logs
        self._workers = workers
        self._limits = limits
        self._secrets = [str(path.resolve()) for path in secrets]
        self._prefix = f"ringscope-{hashlib.sha256(self._secrets[0].encode()).hexdigest()[:12]}-"
        # Remove temporary folders that were left behind when this server was killed.
        if limits.grades_programs:
            for leftover in Path(tempfile.gettempdir()).glob(f"{self._prefix}*"):
                if not leftover.is_symlink() and leftover.stat().st_uid == os.geteuid():
                    remove(leftover)

    def start(
        self,
        files: Mapping[str, Sequence[UploadedFile]],
        rules: ProgramRules,
        caller: Caller,
        class_id: str | None,
        withdrawn: int = 0,
    ) -> ProgramGrading:
        """Save the uploaded files, start grading them, and return the job's initial state.

        `files` holds the files of each form field. `class_id` is the class to continue, or None.
        `withdrawn` is the number of a hand-in of that class to take back, or 0.

        Raises `ProblemError` if the upload is invalid or not allowed.
        """
        limits = self._limits
        owner = caller.owner
        if owner and not limits.grades_guests:
            raise unauthorized(
                "you need the server's token to grade a program, because the server executes its "
                "code"
            )
        if owner and files["tests"]:
            raise unauthorized("you need the server's token to upload your own tests")
        with ExitStack() as cleanup:
            opened = self._logs.open_class(class_id, caller, withdrawn, has_programs=True)
            continued = cleanup.enter_context(opened)
            target = continued.id if continued else new_id()
            job = f"{target}{JOB_SEPARATOR}{new_id()}" if continued else target
            # Programs run as other users, which cannot access the server's own folder.
            folder = Path(tempfile.mkdtemp(prefix=self._prefix))
            cleanup.callback(remove, folder)
            folder.chmod(0o711)
            worker = self._workers.reserve("programs", for_guest=bool(owner))
            cleanup.callback(worker.close)
            saved = {
                field: save_files(uploads, Path(tempfile.mkdtemp(dir=folder)))
                for field, uploads in files.items()
            }
            max_programs = limits.guest_programs if owner else limits.programs
            can_add_class = self._storage.classes.has_capacity(owner, limits)
            upload = ProgramUpload(
                target, now(), str(folder), saved, rules, max_programs, self._secrets,
                can_add_class, continued,
            )  # fmt: skip
            results = self._workers.results_in_turn(worker, grade_programs(upload, limits))
            grading = ProgramGrading(job, "running", 0, 0, grading=target)
            # The first result shows that the upload is valid. During the compilation it would come
            # too late for the request, so an invalid upload then makes the job fail instead.
            if self._workers.compilation.progress is None:
                first = next(results)
                assert isinstance(first, GradedSoFar)
                grading = replace(grading, total=first.total, warnings=first.warnings)
            release = cleanup.pop_all().close
        states = self._states(grading, results, list(saved["file"]), caller)
        return self._launch(grading, states, release)

    def withdraw(self, class_id: str, number: int, caller: Caller) -> None:
        """Take back a hand-in of a class, and wait until the class is graded without it."""
        if not self._limits.grades_programs:
            raise conflict(
                "earlier programs may have to run again; start the server with --grade-programs",
                "not-computable",
            )
        rules = ProgramRules(None, None, None, None, None)
        job = self.start(dict.fromkeys(_FIELDS, ()), rules, caller, class_id, number).job
        ended = self.wait(job, inf, lambda: True)
        if ended.state != "done":
            reason = ended.error or "the server is stopping"
            raise conflict(f"hand-in {number} is not withdrawn: {reason}", "not-done")

    def book(self, job: str) -> bytes:
        """Return the `GradeBook` of a finished job, as gzipped JSON.

        Raises `ProblemError` if the job is unknown or has not finished successfully.
        """
        if grading := self._find_in_memory(job):
            reason = grading.error or f"it has graded {grading.done} of {grading.total} programs"
            raise conflict(f"grading {job} is {grading.state}: {reason}", "not-done")
        class_id, _, is_continued = job.partition(JOB_SEPARATOR)
        if stored := self._storage.book(class_id):
            # The class has its earlier grades if the server stopped during this job.
            if not is_continued or job in self._read_facts(job).uploads:
                return stored
        raise not_found(
            f"there is no grading {job[:64]!r}; the server may have stopped, or the grading may "
            "have been deleted",
            "unknown-grading",
        )

    def find_content(self, job: str) -> bytes:
        """Return the `LogGrading` of a finished job, as gzipped JSON."""
        class_id, _, _ = job.partition(JOB_SEPARATOR)
        return self._logs.find(class_id).content

    def _read_facts(self, job: str) -> ClassFacts:
        return ClassFacts.read(self.find_content(job))

    def _states(
        self, grading: ProgramGrading, results: _Results, names: Sequence[str], caller: Caller
    ) -> Iterator[ProgramGrading]:
        """Yield `grading` with updated progress, and at the end store the worker's `results`.

        `caller` is the uploader. A full disk makes the job fail.
        """
        graded = []
        for result in results:
            if isinstance(result, GradedSoFar):
                grading = replace(grading, warnings=result.warnings or grading.warnings)
                yield replace(grading, done=result.done, total=result.total)
            else:
                graded.append(result)

        def is_running() -> bool:
            running = self._running.get(grading.job)
            return running is not None and not running.is_ending

        if grading.grading != grading.job:
            with suppress(ClientDisconnectedError):  # The job was cancelled at its very end.
                self._logs.store_continued(graded, grading.job, is_running)
        elif is_running():
            self._logs.store(graded, names, caller)

    def _store(self, ended: ProgramGrading) -> bool:
        return ended.state == "done"  # `_states` has already stored a successful job.

    def _load(self, job: str) -> ProgramGrading:
        book = msgspec.json.decode(gzip.decompress(self.book(job)), type=GradeBook)
        facts = self._read_facts(job)
        is_last_upload = job == [facts.id, *facts.uploads][-1]
        total = len({grade.name for grade in book.grades})
        return ProgramGrading(
            job,
            "done",
            total,
            total,
            book=book,
            exports=platform_tables(book.sheet),
            grading=facts.id,
            hand_in=facts.hand_in if is_last_upload else 0,
            warnings=book.notes,
        )
