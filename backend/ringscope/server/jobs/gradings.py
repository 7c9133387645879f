"""Jobs that grade scenarios over a range of seeds in a worker process."""

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.report import Report
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.campaign import grade_seed, needs_confirmation
from ringscope.checking.result.suite import SuiteTable
from ringscope.checking.result.text import list_answers, summary_of
from ringscope.checking.result.verdict import verdict_of
from ringscope.peers.python.loading.code import NodeCode
from ringscope.server.ids import new_id
from ringscope.server.jobs.job import Jobs
from ringscope.server.jobs.suites import (
    PlannedCell,
    confirm_cells,
    grade_cells,
    list_runs,
    merge_by_store_and_seed,
)
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import MAX_WEB_SEED, ServerLimits
from ringscope.server.problems import invalid, not_found
from ringscope.server.runtime import Runtime
from ringscope.server.storage.database import StorageFullError
from ringscope.server.wire.gradings import Grading
from ringscope.simulation.determinism import first_complaint
from ringscope.simulation.scenario import Scenario, parse_scenario
from ringscope.support.intake.values import UnreadableError, read_range
from ringscope.support.yielding import yielding

if TYPE_CHECKING:  # Worker processes import this module, and do not need these.
    from ringscope.server.jobs.worker_process import Worker
    from ringscope.server.storage.library import ScenarioLibrary
    from ringscope.server.storage.served_files import SavedFolder
    from ringscope.server.storage.storage import Storage

#: Seconds that a request waits for a small grading by default.
_DEFAULT_WAIT_SECONDS = 20.0
_STOPPED = "The server stopped before the grading finished. Start the grading again."


class SuiteRequest(NamedTuple):
    """The nodes and the scenarios of a request, as `Grading` describes them."""

    stores: Sequence[str]
    texts: Mapping[str, str]


@task("gradings")
def grade_seeds(
    context: TaskContext, scenarios: Sequence[tuple[str, str]], first: int, last: int
) -> Iterator[Report]:
    """Grade the scenarios with each seed from `first` to `last`, and yield one report per seed.

    `scenarios` holds (name, text) pairs.
    """
    parsed = [parse_scenario(text, name) for name, text in scenarios]
    for scenario in parsed:
        # Check the node for nondeterminism. The result is cached, and appears in the grade.
        first_complaint(scenario)
    for seed in range(first, last + 1):
        yield grade_seed(parsed, seed)


@task("gradings")
def confirm_reports(
    context: TaskContext,
    scenarios: Sequence[tuple[str, str]],
    reports: Sequence[Report],
    folders: Mapping[str, str],
) -> Iterator[list[Report]]:
    """Run the graded C++ solutions with the course's own driver, and yield the final reports.

    Args:
        scenarios: The graded scenarios, as (name, text) pairs.
        reports: The provisional reports, one per seed.
        folders: Maps each solution's id (`name@digest`) to the path of its source code.
    """
    from ringscope.grading.submissions.official_runs.grading import decide_grading

    parsed = [parse_scenario(text, name) for name, text in scenarios]
    paths = {reference: Path(folder) for reference, folder in folders.items()}
    yield decide_grading(parsed, reports, paths, explains=False).reports


class GradingJobs(Jobs[Grading]):
    """Starts and tracks the jobs that grade scenarios.

    A grading is stored when it starts and when it ends. If the server is killed in between, the
    grading is marked as failed at the next start.
    """

    _AT_CLOSE = "failed", _STOPPED

    def __init__(
        self,
        storage: "Storage",
        library: "ScenarioLibrary",
        workers: WorkerPool,
        limits: ServerLimits,
        runtime: Runtime,
        find_folder: Callable[[NodeCode], "SavedFolder | None"] = lambda code: None,
    ) -> None:
        super().__init__(runtime)
        self._storage = storage
        self._library = library
        self._find_folder = find_folder
        self._workers = workers
        self._limits = limits
        for grading in storage.gradings():
            if grading.state == "running":
                storage.save_grading(replace(grading, state="failed", error=_STOPPED))

    def start(
        self,
        columns: Sequence[Sequence[tuple[str, str]]],
        seeds: str | None,
        replaced: Sequence[str] = (),
        request: SuiteRequest | None = None,
    ) -> Grading:
        """Start a grading in the background, and return its initial state.

        The job, not this call, waits for the compilation and for a free worker process. Raises
        `ProblemError` if the request is invalid or exceeds the server's limits.

        Args:
            columns: For each node of the request, its scenarios as (name, text) pairs.
            seeds: A seed or a range such as "1-20". None uses the seed of each scenario.
            replaced: The names of those scenarios that are uploads in place of another scenario.
            request: What to keep of the request if the grading is a suite.
        """
        scenarios = self._parse(columns)
        cells = _plan_cells(scenarios, seeds)
        runs = sum(cell.last_seed - cell.first_seed + 1 for cell in cells)
        if runs > self._limits.grade_cells:
            raise invalid(
                f"this grading needs {runs} runs (scenarios times nodes times seeds), but this "
                f"server allows at most {self._limits.grade_cells}; use `ringscope grade` for "
                "larger gradings",
                "too-large",
            )
        names = list(dict.fromkeys(scenario.name for scenario in scenarios))
        nodes = list(dict.fromkeys(scenario.code.name for scenario in scenarios if scenario.code))
        subjects = list(dict.fromkeys(map(self._library.describe_subject, scenarios)))
        grading = Grading(new_id(), "running", _describe_seeds(cells), names, 0, runs, ())
        grading = replace(grading, nodes=nodes, subjects=subjects, replaced_scenarios=replaced)
        has_expectations = any(scenario.expectations for scenario in scenarios)
        is_suite = has_expectations or len(columns) > 1 or not _has_common_seeds(cells)
        if is_suite and request:
            grading = replace(grading, stores=request.stores, texts=request.texts)
        worker = self._workers.reserve("gradings")
        try:
            self._storage.save_grading(grading)
        except StorageFullError:
            worker.close()
            raise
        follow = self._follow_suite if is_suite else self._follow_seeds
        return self._launch(grading, follow(grading, scenarios, cells, worker), worker.close)

    def _follow_seeds(
        self,
        grading: Grading,
        scenarios: Sequence[Scenario],
        cells: Sequence[PlannedCell],
        worker: "Worker",
    ) -> Iterator[Grading]:
        """Grade all scenarios seed by seed, and yield the state after each seed."""
        texts = [(cell.name, cell.text) for cell in cells]
        subjects = grading.subjects
        steps = grade_seeds(texts, cells[0].first_seed, cells[0].last_seed)
        for report in self._workers.results_in_turn(worker, steps):
            done = grading.done + len(scenarios)
            reports = (*grading.reports, _as_served(report, subjects, grading.replaced_scenarios))
            grading = replace(grading, done=done, reports=reports, subjects=reports[-1].subjects)
            if done < grading.total:
                yield grading
        decided = grading.reports
        if any(map(needs_confirmation, scenarios)):
            decided = worker.run(confirm_reports(texts, decided, self._find_folders(scenarios)))
        yield replace(
            grading,
            reports=tuple(decided),
            verdict=verdict_of(decided),
            summary=summary_of(decided),
            answers=list_answers(decided),
        )

    def _follow_suite(
        self,
        grading: Grading,
        scenarios: Sequence[Scenario],
        cells: Sequence[PlannedCell],
        worker: "Worker",
    ) -> Iterator[Grading]:
        """Grade a suite run by run, and yield the state after each run. The last has the table."""
        reports = []
        for report in self._workers.results_in_turn(worker, grade_cells(cells)):
            reports.append(_as_served(report, grading.subjects, grading.replaced_scenarios))
            grading = replace(grading, done=len(reports))
            yield grading
        if any(map(needs_confirmation, scenarios)):
            reports = worker.run(confirm_cells(cells, reports, self._find_folders(scenarios)))
        runs = list(list_runs(scenarios, cells))
        with yielding(self._runtime.time_slice()):
            table = SuiteTable.of(runs, reports)
        merged = [
            replace(report, replaced_scenarios=grading.replaced_scenarios)
            for report in merge_by_store_and_seed(runs, reports)
        ]
        # These words take the reports for different seeds of the same scenarios and code.
        has_answers = len(table.stores) == 1 and _has_common_seeds(cells)
        yield replace(
            grading,
            reports=merged,
            table=table,
            verdict=table.verdict,
            summary=table.summary,
            answers=list_answers(merged) if has_answers else (),
        )

    def _find_folders(self, scenarios: Sequence[Scenario]) -> dict[str, str]:
        """Return the folders of the C++ solutions that need official runs, by their references."""
        folders = {}
        for scenario in filter(needs_confirmation, scenarios):
            if scenario.code and (saved := self._find_folder(scenario.code)):
                folders[scenario.code.reference] = str(saved.path)
        return folders

    def check_count(self, scenarios: int, nodes: int = 1) -> None:
        """Raise `ProblemError` if there are too many scenarios or nodes for one grading."""
        if scenarios > (limit := self._limits.grade_files):
            raise invalid(f"a grading can have at most {limit} scenarios", "too-large")
        if nodes > (limit := self._limits.grade_nodes):
            raise invalid(f"a grading can have at most {limit} nodes", "too-large")

    def default_wait(self, grading: Grading) -> float:
        """Return the default number of seconds for which a request waits for `grading` to end.

        It is 0 if the grading has many seeds, because the client should then poll.
        """
        cells = len(grading.scenarios) * max(len(grading.stores), 1)
        is_small = grading.total <= cells * self._limits.at_once
        return _DEFAULT_WAIT_SECONDS if is_small else 0.0

    def _store(self, ended: Grading) -> bool:
        try:
            self._storage.save_grading(ended)
        except StorageFullError:
            return False
        return True

    def _load(self, job: str) -> Grading:
        stored = self._storage.grading(job)
        if stored is None:
            raise not_found(f"there is no grading {job[:64]!r}", "unknown-grading")
        return stored

    def _parse(self, columns: Sequence[Sequence[tuple[str, str]]]) -> list[Scenario]:
        """Return the scenarios of all columns. Two names of the same code count only once."""
        for files in columns:
            self.check_count(len(files))
            for name, count in Counter(name for name, _ in files).items():
                if count > 1:
                    raise invalid(
                        f"{count} scenarios have the same name, {name[:64]!r}; rename one"
                    )
        different = dict.fromkeys(file for files in columns for file in files)
        return [self._gradable(name, text) for name, text in different]

    def _gradable(self, name: str, text: str) -> Scenario:
        self._library.check_name(name)
        scenario = self._library.check(text, name)
        if scenario.peers > self._limits.grade_peers:
            raise invalid(
                f"{name}.conf: this server grades groups of at most {self._limits.grade_peers} "
                f"peers, not {scenario.peers}; use `ringscope grade` for larger groups",
                "too-large",
            )
        return scenario


def _as_served(report: Report, subjects: Sequence[Subject], replaced: Sequence[str]) -> Report:
    """Return a worker's report with the `subjects` and `replaced` scenarios of its grading.

    Only the server's process knows the files that the user's code came from.
    """
    served = {
        (subject.reference, subject.membership): subject
        for subject in subjects
        if subject.kind == "user"
    }

    def as_served(subject: Subject) -> Subject:
        return served.get((subject.reference, subject.membership), subject)

    return replace(
        report,
        subjects=list(map(as_served, report.subjects)),
        facts=[replace(run, subject=as_served(run.subject)) for run in report.facts],
        replaced_scenarios=replaced,
    )


def _plan_cells(scenarios: Sequence[Scenario], seeds: str | None) -> list[PlannedCell]:
    if seeds is None:
        return [PlannedCell(test.name, test.text, test.seed, test.seed) for test in scenarios]
    first, last = parse_seeds(seeds)
    return [PlannedCell(test.name, test.text, first, last) for test in scenarios]


def _has_common_seeds(cells: Sequence[PlannedCell]) -> bool:
    return len({cell.first_seed for cell in cells}) == 1


def _describe_seeds(cells: Sequence[PlannedCell]) -> str:
    if _has_common_seeds(cells):
        return f"{cells[0].first_seed}-{cells[0].last_seed}"
    return ",".join(map(str, sorted({cell.first_seed for cell in cells})))


def parse_seeds(seeds: str) -> tuple[int, int]:
    """Return the first and last seed of a text such as "7" or "1-20".

    Raises `ProblemError` if the text is invalid.
    """
    try:
        return read_range(seeds, 0, MAX_WEB_SEED)
    except UnreadableError as error:
        raise invalid(f"the parameter `seeds` {error}") from None
