"""The parts of a server, wired together; they know neither Flask nor sockets."""

import logging
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from ringscope.server.access import Caller
from ringscope.server.jobs.confirmations import Confirmations
from ringscope.server.jobs.custom_lessons import CustomLessons
from ringscope.server.jobs.gradings import GradingJobs
from ringscope.server.jobs.hunts import HuntJobs
from ringscope.server.jobs.log_gradings import LogGradings
from ringscope.server.jobs.node_checks import NodeChecks
from ringscope.server.jobs.program_gradings import ProgramGradingJobs
from ringscope.server.jobs.standings import Standings
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.lectures import Lectures
from ringscope.server.limits import ServerLimits
from ringscope.server.runs.broadcast import Broadcaster, ClientSender
from ringscope.server.runs.comparer import Comparer
from ringscope.server.runs.manager import RunManager
from ringscope.server.runtime import Runtime
from ringscope.server.storage.library import ScenarioLibrary
from ringscope.server.storage.served_files import FileOffer, ServedFiles
from ringscope.server.storage.storage import Storage

_log = logging.getLogger(__name__)

_MAINTENANCE_SECONDS = 5.0
#: Between two looks at the served files.
_WATCH_SECONDS = 0.2
#: For this long after the start, the first picture has the processor to itself.
_PICTURE_SECONDS = 0.5


#: The server itself.
INTERNAL_CALLER = Caller()


@dataclass(frozen=True, slots=True)
class Services:
    """What a command can use, and its caller; the application has it as
    `app.extensions["ringscope"]`."""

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
    standings: Standings
    lessons: CustomLessons
    lectures: Lectures
    caller: Caller = INTERNAL_CALLER

    def run_maintenance(self, *more: Callable[[], object]) -> None:
        """Free what is not used any more, every few seconds until the server stops.

        more: functions that are called as well.
        """
        parts = self.runs, self.gradings, self.workers, self.lectures
        cleanups = (part.cleanup for part in parts)
        self._repeat(_MAINTENANCE_SECONDS, self.storage.retry_writes, *cleanups, *more)

    def watch_files(self) -> None:
        """Load the served files whenever they are saved, until the server stops."""
        self._repeat(_WATCH_SECONDS, self.files.refresh)

    def tell_standings(self, say: Callable[[str], object]) -> None:
        """Say the points of served code and what to mend next at each save, until the end."""

        def tell() -> None:
            self.standings.tell(say)

        self.runtime.sleep(_PICTURE_SECONDS)
        self._repeat(_WATCH_SECONDS, tell)

    def _repeat(self, seconds: float, *functions: Callable[[], object]) -> None:
        while not self.storage.closed:
            for function in functions:
                try:
                    function()
                except Exception:  # an error in one must not end the others
                    if not self.storage.closed:
                        _log.exception("%s failed", function.__qualname__)
            self.runtime.sleep(seconds)

    def close(self) -> None:
        """Store the progress of everything, and stop."""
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
    """Return the services of a new server that stores its data in `folder`.

    secrets: further files that uploaded programs must not see.
    Raises `CannotOpenError` if the folder cannot be used, and `ScenarioError`.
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
    # This folder is emptied, so it has a name that no folder of the user has.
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
        Standings(checks, Confirmations(workers, runtime, files), files),
        CustomLessons(workers, files, limits),
        Lectures(storage.lectures, limits, runtime),
    )
