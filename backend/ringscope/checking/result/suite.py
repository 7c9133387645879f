"""Grade a suite of tests on several stores, and arrange the results as one table.

Each run is graded on its own, so the tests may have different seeds. The shell, REST, the page and
the library all show the same `SuiteTable`.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Mapping, Sequence

import msgspec
from msgspec.structs import replace

from ringscope.checking.audit.ending import FinalHarm
from ringscope.checking.course.report import Check, Report, Score, Section
from ringscope.checking.course.subject import (
    Subject,
    describe_subjects,
    is_correct_store,
    subject_of,
)
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.decision import Result
from ringscope.checking.result.text import WORDS, describe_result
from ringscope.checking.result.verdict import (
    GradingVerdict,
    list_applying_checks,
    verdict_of,
    worst_outcome,
)
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.phrasing import pluralize, verb
from ringscope.support.testcases import BUILT_IN


class SuiteTest(msgspec.Struct, frozen=True):
    """A row of the table: a test, and the points that it can give."""

    name: str
    max: int


class SuiteStore(msgspec.Struct, frozen=True):
    """A column of the table: a store, with its total points and its worst outcome."""

    name: str
    subject: Subject
    points: int
    max: int
    outcome: GradingVerdict


class SuiteCell(msgspec.Struct, frozen=True):
    """The result of one test on one store. With several seeds, it describes the worst run.

    Attributes:
        points: The fewest points with any seed.
        conf: The text of a `.conf` that repeats the run, with its node and its seed.
        check: The check that decides a result other than a pass.
        tick: The tick of that check, if it has one.
        checks: All checks that count for the result.
        summary: The result and its cause in one line.
        seeds: The number of seeds that were run.
        harm: The harm that decides the result, if any.
    """

    test: str
    store: str
    outcome: GradingVerdict
    points: int
    max: int
    seed: int
    run_id: str
    conf: str
    tick: int | None
    check: Check | None
    checks: Sequence[Check]
    summary: str
    seeds: int
    passed_seeds: int
    harm: FinalHarm | None = None


class SuiteTable(msgspec.Struct, frozen=True):
    """The results of tests on stores.

    Attributes:
        verdict: The worst outcome of any cell.
        summary: The verdict, the totals and the tested code in one line.
        cells: The results, row by row. A store that has not run a test has no cell for it.
    """

    verdict: GradingVerdict
    summary: str
    tests: Sequence[SuiteTest]
    stores: Sequence[SuiteStore]
    cells: Sequence[SuiteCell]

    @classmethod
    def of(cls, runs: Sequence[RunInputs], reports: Sequence[Report]) -> "SuiteTable":
        """Return the table of `reports`, which has one report for each of the `runs`.

        Rows and columns are in the order of their first runs. Runs with the same name and the same
        code share a cell.
        """
        names = name_stores(report.subjects[0] for report in reports)
        graded: dict[str, dict[str, list[tuple[RunInputs, Report]]]] = defaultdict(dict)
        for run, report in zip(runs, reports, strict=True):
            graded[run.name].setdefault(names[report.subjects[0]], []).append((run, report))
        tests = []
        cells = []
        for test, by_store in graded.items():
            row = [_new_cell(name, by_store[name]) for name in names.values() if name in by_store]
            tests.append(SuiteTest(test, max(cell.max for cell in row)))
            cells += row
        stores = [_new_store(name, subject, cells) for subject, name in names.items()]
        verdict = worst_outcome(cell.outcome for cell in cells)
        return cls(verdict, _summarize(verdict, stores, cells), tests, stores, cells)

    def as_text_rows(self) -> list[list[str]]:
        """Return the table as rows of text: the headings, one row per test, and the totals."""
        cells = {(cell.test, cell.store): cell for cell in self.cells}
        width = len(str(max((store.max for store in self.stores), default=0)))
        rows = [["test", "points", *(store.name for store in self.stores)]]
        for test in self.tests:
            found = (cells.get((test.name, store.name)) for store in self.stores)
            results = [_describe_cell(cell, width) if cell else "-" for cell in found]
            rows.append([test.name, str(test.max or "-"), *results])
        totals = [f"{store.points:{width}} of {store.max}" for store in self.stores]
        return [*rows, ["total", str(sum(test.max for test in self.tests)), *totals]]


def list_runs(scenarios: Sequence[Scenario], seeds: Sequence[int | None]) -> list[RunInputs]:
    """Return a run of each scenario with each seed. None stands for the scenario's own seed.

    Raises `ScenarioError` if two different tests would share a cell of the table.
    """
    distinct: dict[tuple[str, Subject], Scenario] = {}
    for scenario in scenarios:
        first = distinct.setdefault((scenario.name, subject_of(scenario)), scenario)
        if first.text != scenario.text:
            raise ScenarioError(
                f"two different tests are called {scenario.name}, so they would share a row of "
                "the table; rename one of the files"
            )
    return [RunInputs.of(scenario, seed) for scenario in distinct.values() for seed in seeds]


def grade_run(run: RunInputs) -> Report:
    """Grade one run. This may be called in a worker process."""
    report = grade_seed([run.scenario], run.seed)
    # The quoted log lines are not shown, and would take much memory with thousands of seeds.
    return replace(report, mp1=_without_evidence(report.mp1), mp2=_without_evidence(report.mp2))


def score_of(report: Report) -> Score:
    """Return the points of one run: those of its expectations, or else those of the course."""
    for facts in report.facts:
        if facts.score:
            return facts.score
    return Score(int(report.mp1.total + report.mp2.total), report.mp1.max + report.mp2.max)


def name_stores(subjects: Iterable[Subject]) -> Mapping[Subject, str]:
    """Return a short and unique name for each of the `subjects`, in their order."""
    names = {
        subject: BUILT_IN if is_correct_store(subject) else subject.name for subject in subjects
    }
    counts = Counter(names.values())
    seen = Counter[str]()
    for subject, name in names.items():
        seen[name] += 1
        if counts[name] > 1:  # Two students' folders are often both called mp2.
            names[subject] = f"{name} ({seen[name]})"
    return names


def _without_evidence(section: Section) -> Section:
    return Section.of([replace(check, evidence=(), explanation=None) for check in section.checks])


def _new_cell(store: str, graded: Sequence[tuple[RunInputs, Report]]) -> SuiteCell:
    reports = [report for _, report in graded]
    result = Result.of(reports)
    run = next(run for run, report in graded if report is result.report)
    scores = list(map(score_of, reports))
    tick = result.check.tick if result.check else None
    return SuiteCell(
        test=run.name,
        store=store,
        outcome=result.outcome,
        points=min(score.points for score in scores),
        max=scores[0].max,
        seed=run.seed,
        run_id=run.run_id,
        conf=run.conf,
        tick=tick,
        check=result.check,
        checks=list_applying_checks(result.report),
        summary=describe_result(reports).summary,
        seeds=len(reports),
        passed_seeds=sum(verdict_of([report]) == "passed" for report in reports),
        harm=result.harm,
    )


def _describe_cell(cell: SuiteCell, width: int) -> str:
    text = f"{cell.points if cell.max else '-':>{width}} {WORDS[cell.outcome].lower()}"
    if cell.check and cell.check.passed is False and 0 < cell.points == cell.max:
        # Otherwise a failure with all points would look like a mistake in the table.
        text += " (crash)" if cell.check.kind == "code" else " (bug)"
    if 0 < cell.passed_seeds < cell.seeds:
        text += f" ({cell.passed_seeds:,} of {cell.seeds:,} seeds pass)"
    return text


def _new_store(name: str, subject: Subject, cells: Sequence[SuiteCell]) -> SuiteStore:
    column = [cell for cell in cells if cell.store == name]
    points = sum(cell.points for cell in column)
    maximum = sum(cell.max for cell in column)
    return SuiteStore(name, subject, points, maximum, worst_outcome(c.outcome for c in column))


def _summarize(
    verdict: GradingVerdict, stores: Sequence[SuiteStore], cells: Sequence[SuiteCell]
) -> str:
    sentences = [f"{WORDS[verdict]}."]
    if len(stores) == 1:
        passed = sum(cell.outcome == "passed" for cell in cells)
        text = f"{passed:,} of {pluralize(len(cells), 'test')} {verb(passed, 'passes', 'pass')}"
        if stores[0].max:
            text += f", for {stores[0].points:,} of {pluralize(stores[0].max, 'point')}"
        sentences.append(f"{text}.")
    else:
        passed = sum(store.outcome == "passed" for store in stores)
        sentences.append(
            f"{passed} of {len(stores)} stores {verb(passed, 'passes', 'pass')} every test."
        )
    seeds = max((cell.seeds for cell in cells), default=1)
    if seeds > 1:
        sentences.append(f"A test has to pass with all {seeds:,} seeds.")
    sentences.append(describe_subjects([store.subject for store in stores]))
    return " ".join(sentences).strip()
