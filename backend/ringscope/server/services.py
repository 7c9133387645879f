"""Create the components of a server and connect them, independently of Flask and sockets."""

import logging
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from ringscope.server.access import Caller
from ringscope.server.jobs.confirmations import Confirmations
from ringscope.server.jobs.current_grades import CurrentGrades
from ringscope.server.jobs.custom_lessons import CustomLessons
from ringscope.server.jobs.gradings import GradingJobs
from ringscope.server.jobs.hunts import HuntJobs
from ringscope.server.jobs.log_gradings import LogGradings
from ringscope.server.jobs.node_checks import NodeChecks
from ringscope.server.jobs.program_gradings import ProgramGradingJobs
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.lectures import Lectures
from ringscope.server.limits import ServerLimits
from ringscope.server.runs.broadcast import Broadcaster, ClientSender
from ringscope.server.runs.comparer import Comparer
from ringscope.server.runs.manager import RunManager
from ringscope.server.runtime import Runtime
from ringscope.server.storage.backups import Backups
from ringscope.server.storage.library import ScenarioLibrary
from ringscope.server.storage.served_files import FileOffer, ServedFiles
from ringscope.server.storage.storage import Storage

_log = logging.getLogger(__name__)

_MAINTENANCE_SECONDS = 5.0
#: The check for damage reads this much at a time, which takes a few milliseconds, and then pauses.
_CHECK_STEP_BYTES = 100_000
_CHECK_PAUSE_SECONDS = 0.02
#: How often the served files are checked for changes, in seconds.
_WATCH_SECONDS = 0.2
#: Grading starts this many seconds after the server, so that the dashboard can appear first.
_GRADING_DELAY_SECONDS = 0.5


#: The caller of commands that the server issues itself. It is trusted.
INTERNAL_CALLER = Caller()


@dataclass(frozen=True, slots=True)
class Services:
    """The components of the server, which every command receives as its first argument.

    Each call of a command gets a copy in which `caller` is the calling client. The Flask
    application keeps the original in `app.extensions["ringscope"]`.
    """

    limits: ServerLimits
    runtime: Runtime
    storage: Storage
    library: ScenarioLibrary
    workers: WorkerPool
    runs: RunManager
    gradings: GradingJobs
    log_gradings: LogGradings
    program_gradings: ProgramGradingJobs
    hunts: HuntJobs
    comparer: Comparer
    broadcast: Broadcaster
    sender: ClientSender
    files: ServedFiles
    checks: NodeChecks
    current_grades: CurrentGrades
    lessons: CustomLessons
    lectures: Lectures
    caller: Caller = INTERNAL_CALLER

    def run_maintenance(self, *more: Callable[[], object]) -> None:
        """Free unused resources and retry failed writes, every few seconds until the server stops.

        The functions in `more` are also called in each round.
        """
        parts = self.runs, self.gradings, self.workers, self.lectures
        cleanups = (part.cleanup for part in parts)
        writes = self.storage.retry_writes, self.storage.database.checkpoint
        self._repeat(_MAINTENANCE_SECONDS, *writes, *cleanups, *more)

    def check_storage(self) -> None:
        """Look for damage in the part of the database that was not checked at the start.

        Then start the regular backups, which must not copy a damaged database.
        """
        try:
            while self.storage.continue_check(_CHECK_STEP_BYTES):
                self.runtime.sleep(_CHECK_PAUSE_SECONDS)
        except Exception:
            if not self.storage.closed:
                raise
        backups = Backups(self.storage, self.runtime)
        self.runtime.spawn(lambda: self._repeat(_MAINTENANCE_SECONDS, backups.write_if_due))

    def watch_files(self) -> None:
        """Reload the served files whenever they are saved, until the server stops."""
        self._repeat(_WATCH_SECONDS, self.files.refresh)

    def report_current_grades(self, output: Callable[[str], object]) -> None:
        """Grade the user's code each time that its file is saved, until the server stops.

        `output` is called with a text that contains the points and the next thing to fix.
        """

        def report_grades() -> None:
            self.current_grades.report(output)

        self.runtime.sleep(_GRADING_DELAY_SECONDS)
        self._repeat(_WATCH_SECONDS, report_grades)

    def _repeat(self, seconds: float, *functions: Callable[[], object]) -> None:
        while not self.storage.closed:
            for function in functions:
                try:
                    function()
                except Exception:  # One failing function must not stop the others.
                    if not self.storage.closed:
                        _log.exception("%s failed", function.__qualname__)
            self.runtime.sleep(seconds)

    def close(self) -> None:
        """Save the progress of all runs, stop all jobs and workers, and close the database."""
        self.runs.close()
        for jobs in self.gradings, self.program_gradings, self.hunts:
            jobs.close()
        self.workers.close()
        self.storage.close()
        self.files.close()


def create_services(
    folder: Path,
    limits: ServerLimits,
    runtime: Runtime,
    sender: ClientSender,
    offer: FileOffer | None = None,
    pool: type[WorkerPool] = WorkerPool,
    secrets: Sequence[Path] = (),
) -> Services:
    """Create the components of a new server that stores its data in `folder`.

    Args:
        offer: The local nodes and scenarios to serve.
        secrets: Additional files that uploaded programs must not be able to read.

    Raises:
        CannotOpenError: If `folder` cannot be used.
        ScenarioError: If two served nodes have the same name.
    """
    storage = Storage(folder)
    offer = offer or FileOffer()
    hidden = folder, *offer.files, *offer.folders, *secrets
    files = ServedFiles(offer, folder / "ringscope.nodes")
    library = ScenarioLibrary(storage, limits, runtime.time_slice, files)
    workers = pool(limits, runtime)
    files.before_build = workers.prepare
    runs = RunManager(storage, workers, limits, runtime)
    runs.publisher = broadcast = Broadcaster(runs.get_viewable, sender, runtime)
    # The uploads folder is emptied at startup, so its name must not match a user's folder.
    logs = LogGradings(storage.logs, library, workers, limits, folder / "ringscope.uploads")
    checks = NodeChecks(workers, limits, runtime, files)
    return Services(
        limits,
        runtime,
        storage,
        library,
        workers,
        runs,
        GradingJobs(storage, library, workers, limits, runtime, files.find_folder),
        logs,
        ProgramGradingJobs(storage.logs, logs, workers, limits, runtime, hidden),
        HuntJobs(workers, limits, runtime),
        Comparer(workers),
        broadcast,
        sender,
        files,
        checks,
        CurrentGrades(checks, Confirmations(workers, runtime, files), files),
        CustomLessons(workers, files, limits),
        Lectures(storage.lectures, limits, runtime),
    )
