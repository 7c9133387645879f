"""Failure searches: jobs in a worker process, whose state clients request now and then."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from ringscope.hunting import RandomSchedules, search
from ringscope.hunting.guarantees import check_property_names
from ringscope.hunting.schedules import DEFAULT_CLASSES, check_class_names, with_rules
from ringscope.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.server.ids import new_id
from ringscope.server.jobs.task import Task, TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.jobs.worker_process import Worker
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError, conflict, invalid, not_found
from ringscope.server.runtime import Runtime
from ringscope.server.wire import Hunt

#: Searches in memory, with those that have ended.
_MAX_HUNTS = 20
#: A search ends when it has as many findings.
_MAX_FINDINGS = 5


@task("hunts")
def hunt_failures(
    context: TaskContext,
    hunt: Hunt,
    text: str,
    seed: int,
    faults: Sequence[str],
    promise: Sequence[str],
    seconds: float,
) -> Iterator[Hunt]:
    """Run the new search `hunt`, and yield its state again and again."""
    schedules = RandomSchedules(parse_scenario(text, hunt.scenario), seed, faults)
    for state in search(schedules, _MAX_FINDINGS, None, seconds, promise=promise):
        yield replace(
            hunt,
            tried=state.schedules.total(),
            broke=sum(map(len, state.broken.values())),
            seconds=state.seconds,
            shrinking=state.shrinking,
            findings=state.findings,
        )


class HuntJobs:
    """Starts, finds and cancels searches. One whose state no client requests is cancelled."""

    def __init__(self, workers: WorkerPool, limits: ServerLimits, runtime: Runtime) -> None:
        self._workers = workers
        self._limits, self._runtime = limits, runtime
        self._hunts: dict[str, Hunt] = {}
        self._running: dict[str, Worker] = {}
        self._requested: dict[str, float] = {}  # when a client last requested the state

    def start(
        self,
        scenario: Scenario,
        seed: int,
        faults: Sequence[str],
        promise: Sequence[str],
        seconds: float,
        rules: int | None = None,
    ) -> Hunt:
        """Start a search around a scenario; raises `ProblemError`.

        For the other parameters, see `RandomSchedules` and `search`.
        """
        name = scenario.name
        if scenario.peers > self._limits.hunt_peers:
            raise invalid(
                f"{name}.conf: this server searches groups of at most {self._limits.hunt_peers} "
                f"peers, not {scenario.peers}; `ringscope hunt` takes more",
                "too-large",
            )
        try:
            text = with_rules(scenario, rules).text
            check_class_names(faults)
            check_property_names(promise, scenario)
        except ScenarioError as error:
            raise invalid(error.reason) from None
        worker = self._workers.start("hunts")
        hunt = Hunt(new_id(), "running", name)
        self._running[hunt.job] = worker
        self._save(hunt)
        self._requested[hunt.job] = self._runtime.now()
        seconds = min(seconds, self._limits.hunt_seconds)
        task = hunt_failures(hunt, text, seed, faults or DEFAULT_CLASSES, promise, seconds)
        self._runtime.spawn(lambda: self._follow(hunt, worker, task))
        return hunt

    def find(self, job: str) -> Hunt:
        """Return the state of a search; raises `ProblemError` if it does not exist."""
        if job not in self._hunts:
            raise not_found(f"there is no search {job[:64]!r}", "unknown-search")
        self._requested[job] = self._runtime.now()
        return self._hunts[job]

    def cancel(self, job: str) -> None:
        """Cancel a search; raises `ProblemError` if it has ended."""
        if self.find(job).state != "running":
            raise conflict(f"search {job} has ended already", "ended")
        self._end(replace(self._hunts[job], state="cancelled"))

    def close(self) -> None:
        """Abandon all running searches."""
        self._running.clear()

    def _follow(self, hunt: Hunt, worker: Worker, task: Task[Hunt]) -> None:
        max_silence = self._limits.hunt_alone
        try:
            for hunt in worker.results(task):
                if hunt.job not in self._running:
                    return
                self._save(hunt)
                if self._runtime.now() - self._requested[hunt.job] > max_silence:
                    reason = f"No client requested its state for {max_silence:g} seconds."
                    self._end(replace(hunt, state="cancelled", error=reason))
            hunt = replace(hunt, state="done")
        except ProblemError as error:
            hunt = replace(hunt, state="failed", error=error.problem.detail)
        self._end(hunt)

    def _end(self, hunt: Hunt) -> None:
        """End a search, unless it has ended before."""
        if hunt.job in self._running:
            self._save(replace(hunt, shrinking=False))
            self._running.pop(hunt.job).close()

    def _save(self, hunt: Hunt) -> None:
        self._hunts[hunt.job] = hunt
        while len(self._hunts) > _MAX_HUNTS:
            oldest = next(iter(self._hunts))
            del self._hunts[oldest], self._requested[oldest]
