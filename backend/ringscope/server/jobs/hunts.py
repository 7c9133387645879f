"""Jobs that run a failure search (`hunt`) in a worker process, while a client polls them."""

from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from ringscope.analysis.search.coverage import initial_coverage
from ringscope.analysis.search.guarantees import read_promise
from ringscope.analysis.search.schedules import RandomSchedules, allowing, check_assumptions
from ringscope.analysis.search.search import search
from ringscope.checking.course.subject import subject_of
from ringscope.server.ids import new_id
from ringscope.server.jobs.job import Jobs
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import invalid, not_found
from ringscope.server.runtime import Runtime
from ringscope.server.wire.hunts import Assumption, Hunt
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario

#: A search stops when it has this many findings.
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
    """Search for runs that violate a property, and keep yielding `hunt` with the latest progress.

    Args:
        text: The base scenario, to which random faults and operations are added.
        faults: The classes of faults to use. If empty, the default classes are used.
        promise: Properties that must hold even under faults where they normally do not apply.
        seconds: The time limit of the search.
    """
    schedules = RandomSchedules(parse_scenario(text, hunt.scenario), seed, faults)
    for state in search(schedules, _MAX_FINDINGS, None, seconds, promise=promise):
        yield replace(
            hunt,
            tried=state.schedules.total(),
            broke=sum(map(len, state.broken.values())),
            seconds=state.seconds,
            shrinking=state.shrinking,
            findings=state.list_findings(),
            assignment=state.describe_assignment(),
            lines=state.lines,
            variants=state.variants,
            coverage=[*(check.text for check in state.coverage.checks), *state.coverage.lines],
            lacking=state.coverage.lacking,
            code=state.coverage.code,
            # Cancelling kills this process, so the server needs the smallest run in advance.
            smallest=state.smallest() if state.smallest else None,
        )


class HuntJobs(Jobs[Hunt]):
    """Starts and tracks failure searches.

    Searches are only kept in memory. A search is cancelled if no client polls it for a while.
    """

    def __init__(self, workers: WorkerPool, limits: ServerLimits, runtime: Runtime) -> None:
        super().__init__(runtime, limits.hunt_alone)
        self._workers = workers
        self._limits = limits

    def start(
        self,
        scenario: Scenario,
        seed: int,
        faults: Sequence[str],
        promise: Sequence[str],
        seconds: float,
        rules: int | None = None,
        for_guest: bool = False,
        allow: Sequence[str] | None = None,
    ) -> Hunt:
        """Start a failure search that adds random faults and operations to `scenario`.

        Returns the initial state. Raises `ProblemError` if the request is invalid or exceeds a
        limit.

        Args:
            faults: The classes of faults to use. If empty, the default classes are used.
            promise: Properties that must hold even under faults where they normally do not apply.
            seconds: The time limit. It is reduced to the server's maximum.
            rules: The version of the simulation rules, or None for the scenario's version.
            allow: The node's assumptions that may be violated, or None to use `ALLOW`.
        """
        name = scenario.name
        if scenario.peers > self._limits.hunt_peers:
            raise invalid(
                f"{name}.conf: this server runs a failure search with at most "
                f"{self._limits.hunt_peers} peers, not {scenario.peers}; use `ringscope hunt` for "
                "larger groups",
                "too-large",
            )
        try:
            scenario = allowing(RunName(scenario, rules=rules).scenario, allow)
            check_assumptions(RandomSchedules(scenario, seed, faults))
            promise = read_promise(promise, scenario)
        except ScenarioError as error:
            raise invalid(error.reason) from None
        worker = self._workers.reserve("hunts", for_guest=for_guest)
        declared = scenario.capabilities.assumptions
        kept = scenario.assumptions.declared
        assumptions = [
            Assumption(key, declared.describe(key), key not in kept) for key in declared.declared
        ]
        node = scenario.code.reference if scenario.code else None
        text = scenario.text
        lacking = initial_coverage(scenario).lacking
        hunt = Hunt(new_id(), "running", name, assumptions=assumptions, node=node, lacking=lacking)
        hunt = replace(hunt, subject=subject_of(scenario))
        seconds = min(seconds, self._limits.hunt_seconds)
        task = hunt_failures(hunt, text, seed, faults, promise, seconds)
        return self._launch(hunt, self._workers.results_in_turn(worker, task), worker.close)

    def find(self, job: str) -> Hunt:
        """Return the current state of a search. Raises `ProblemError` if it does not exist.

        If the search was cancelled while it was shrinking a failing run, the smallest version so
        far is added to the findings.
        """
        hunt = super().find(job)
        if hunt.state == "running":
            return hunt
        findings = list(hunt.findings)
        last = hunt.smallest
        if (
            hunt.state == "cancelled"
            and last
            and all(finding.run != last.run for finding in findings)
        ):
            findings.append(last)
        return replace(hunt, shrinking=False, findings=findings, smallest=None)

    def _store(self, ended: Hunt) -> bool:
        return False

    def _load(self, job: str) -> Hunt:
        raise not_found(f"there is no search {job[:64]!r}", "unknown-search")
