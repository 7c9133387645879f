"""Jobs that grade scenarios over a range of seeds in a worker process."""

from collections.abc import Callable, Iterator, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from msgspec.structs import replace

from ringscope.checking.course.report import Report
from ringscope.checking.course.subject import Subject
from ringscope.checking.result.campaign import grade_seed, needs_confirmation
from ringscope.checking.result.text import list_answers, summary_of
from ringscope.checking.result.verdict import verdict_of
from ringscope.peers.python.loading.code import NodeCode
from ringscope.server.ids import new_id
from ringscope.server.jobs.job import Jobs
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.jobs.worker_pool import WorkerPool
from ringscope.server.limits import MAX_WEB_SEED, ServerLimits
from ringscope.server.problems import invalid, not_found, too_many
from ringscope.server.runtime import Runtime
from ringscope.server.storage.database import StorageFullError
from ringscope.server.wire.gradings import Grading
from ringscope.simulation.determinism import first_complaint
from ringscope.simulation.scenario import COURSE_SCENARIOS, Scenario, parse_scenario
from ringscope.support.intake.values import UnreadableError, read_range

if TYPE_CHECKING:  # Worker processes import this module, and do not need these.
    from ringscope.server.storage.library import ScenarioLibrary
    from ringscope.server.storage.served_files import SavedFolder
    from ringscope.server.storage.storage import Storage

#: Seconds that a request waits for a small grading by default.
_DEFAULT_WAIT_SECONDS = 20.0
_STOPPED = "The server stopped before the grading finished. Start the grading again."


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
        self, files: Sequence[tuple[str, str]], seeds: str | None, replaced: Sequence[str] = ()
    ) -> Grading:
        """Start a grading in the background, and return its initial state.

        The job, not this call, waits for the compilation and for a free worker process. Raises
        `ProblemError` if the request is invalid or exceeds the server's limits.

        Args:
            files: The scenarios as (name, text) pairs. If empty, the course's seven are graded.
            seeds: A seed or a range such as "1-20". None uses the seed in the scenarios.
            replaced: The names of those `files` that are uploads in place of another scenario.
        """
        self.check_count(len(files))
        names = [name for name, _ in files]
        if len(set(names)) != len(names):
            raise invalid("two of the scenarios have the same name")
        files = files or [(name, self._library.shipped_text(name)) for name in COURSE_SCENARIOS]
        scenarios = [self._gradable(name, text) for name, text in files]
        first, last = parse_seeds(seeds) if seeds is not None else _common_seed_range(scenarios)
        runs = (last - first + 1) * len(files)
        if runs > self._limits.grade_cells:
            raise too_many(
                f"this grading needs {runs} runs (scenarios times seeds), but this server allows "
                f"at most {self._limits.grade_cells}; use `ringscope grade` for larger gradings",
                "too-large",
            )
        worker = self._workers.reserve("gradings")
        names = [scenario.name for scenario in scenarios]
        nodes = list(dict.fromkeys(scenario.code.name for scenario in scenarios if scenario.code))
        grading = Grading(new_id(), "running", f"{first}-{last}", names, 0, runs, (), nodes=nodes)
        subjects = list(dict.fromkeys(map(self._library.describe_subject, scenarios)))
        grading = replace(grading, subjects=subjects, replaced_scenarios=replaced)
        try:
            self._storage.save_grading(grading)
        except StorageFullError:
            worker.close()
            raise
        texts = [(scenario.name, scenario.text) for scenario in scenarios]

        def decide(reports: Sequence[Report]) -> Sequence[Report]:
            solutions = {s.code for s in scenarios if s.code and needs_confirmation(s)}
            if not solutions:
                return reports
            saved = {code.reference: self._find_folder(code) for code in solutions}
            folders = {reference: str(found.path) for reference, found in saved.items() if found}
            return worker.run(confirm_reports(texts, reports, folders))

        results = self._workers.results_in_turn(worker, grade_seeds(texts, first, last))
        return self._launch(grading, _states(grading, results, decide), worker.close)

    def check_count(self, scenarios: int) -> None:
        """Raise `ProblemError` if this number of scenarios is too large for one grading."""
        if scenarios > (limit := self._limits.grade_files):
            raise too_many(f"a grading can have at most {limit} scenarios", "too-large")

    def default_wait(self, grading: Grading) -> float:
        """Return the default number of seconds for which a request waits for `grading` to end.

        It is 0 if the grading has many seeds, because the client should then poll.
        """
        is_small = grading.total <= len(grading.scenarios) * self._limits.at_once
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


def _states(
    grading: Grading,
    reports: Iterator[Report],
    decide: Callable[[Sequence[Report]], Sequence[Report]],
) -> Iterator[Grading]:
    # Only this process knows the files that the user's code came from.
    served = {
        (subject.reference, subject.membership): subject
        for subject in grading.subjects
        if subject.kind == "user"
    }

    def as_served(subject: Subject) -> Subject:
        return served.get((subject.reference, subject.membership), subject)

    for report in reports:
        done = grading.done + len(grading.scenarios)
        subjects = list(map(as_served, report.subjects))
        facts = [replace(run, subject=as_served(run.subject)) for run in report.facts]
        report = replace(
            report, subjects=subjects, facts=facts, replaced_scenarios=grading.replaced_scenarios
        )
        reports_so_far = (*grading.reports, report)
        grading = replace(grading, done=done, reports=reports_so_far, subjects=report.subjects)
        if done < grading.total:
            yield grading
    decided = decide(grading.reports)
    yield replace(
        grading,
        reports=tuple(decided),
        verdict=verdict_of(decided),
        summary=summary_of(decided),
        answers=list_answers(decided),
    )


def _common_seed_range(scenarios: Sequence[Scenario]) -> tuple[int, int]:
    seeds = {scenario.seed for scenario in scenarios}
    if len(seeds) > 1:
        raise invalid(
            "the scenarios have different SEED settings; choose one seed, for example with ?seed=7"
        )
    (seed,) = seeds
    return seed, seed


def parse_seeds(seeds: str) -> tuple[int, int]:
    """Return the first and last seed of a text such as "7" or "1-20".

    Raises `ProblemError` if the text is invalid.
    """
    try:
        return read_range(seeds, 0, MAX_WEB_SEED)
    except UnreadableError as error:
        raise invalid(f"the parameter `seeds` {error}") from None
