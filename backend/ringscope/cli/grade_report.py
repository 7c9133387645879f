"""Print the result of `ringscope grade`: the verdict, advice, and one line per scenario."""

__lazy_modules__ = [
    "rich.markup",
    "rich.table",
    "ringscope.checking.result.campaign",
    "ringscope.grading.submissions.current_grade",
    "ringscope.simulation.scenario",
    "ringscope.simulation.scenario.run_id",
]

import sys
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from typing import NamedTuple

import click
from rich.markup import escape
from rich.table import Table

from ringscope.checking.course.report import Check, Report, Section, wilson_interval
from ringscope.checking.course.subject import subject_of
from ringscope.checking.result.campaign import sections_by_scenario, split_report
from ringscope.checking.result.decision import is_missing_run
from ringscope.checking.result.text import WORDS
from ringscope.checking.result.verdict import all_checks, list_applying_checks, verdict_of, worst_of
from ringscope.cli.group import console_on
from ringscope.cli.parallel import progress
from ringscope.grading.submissions.current_grade import Standing
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.run_id import run_id
from ringscope.support.phrasing import escape_unprintable, join_words

#: The maximum number of reasons to print per scenario. Later checks depend on earlier ones, so more
#: reasons would be repetitive.
_MAX_REASONS = 2
_COLOURS = {"passed": "green", "failed": "red", "undecided": "yellow"}


@contextmanager
def confirmation_progress(
    on_provisional: Callable[[Standing], object] = lambda current_grade: None,
) -> Iterator[Callable[[Standing], None]]:
    """Provide a callback that shows the progress of re-grading C++ with the course's own program.

    Call it with the solution's current grade after each step. Any progress bar is closed when the
    `with` block ends. `on_provisional` is called just before the provisional points are printed.
    """
    with ExitStack() as bars:
        advance: Callable[[], object] | None = None
        total = 0

        def show(current_grade: Standing) -> None:
            nonlocal advance, total
            step = current_grade.confirmation
            if step is None or step.state != "pending":
                bars.close()
            elif not step.total:
                on_provisional(current_grade)
                points = sum(scenario.points for scenario in current_grade.scenarios)
                purpose = f"Provisional points: {points}. To confirm the points"
                if current_grade.next and current_grade.next.kind == "stop":
                    purpose = "To get the points"
                click.echo(
                    f"{purpose} with the course's driver, Ringscope is building "
                    f"{escape_unprintable(current_grade.source)} with make ...",
                    err=True,
                )
                total = 0
            elif advance and step.total == total:
                advance()
            else:
                bars.close()
                total = step.total
                advance = bars.enter_context(progress("official runs", total, done=step.done))

        yield show


def print_scenarios(
    scenarios: Sequence[Scenario],
    reports: Sequence[Report],
    live_report: Report,
    has_advice: bool = False,
) -> None:
    """Print a line for each scenario, followed by the checks that failed for its worst seed.

    Args:
        reports: One report per seed.
        live_report: The provisional report of the first seed. For C++, runs with the course's
            driver may have changed the points since.
        has_advice: Whether advice was printed. If so, errors in the code are not repeated here.
    """
    labels = _label_rows(scenarios)
    width = max(map(len, labels))
    by_seed = [split_report(scenarios, report) for report in reports]
    live_sections = sections_by_scenario(scenarios, live_report)
    printed = set[tuple[str, str]]()
    for index, scenario in enumerate(scenarios):
        scenario_reports = [of_seed[index] for of_seed in by_seed]
        worst = worst_of(scenario_reports)
        section = _graded_section(worst)
        points = f"{section.total}/{section.max}" if section.checks else "-"
        if len(scenario_reports) > 1:
            ending = _describe_seeds(scenario_reports, worst)
        elif missing := list(filter(is_missing_run, worst.properties)):
            is_decided = not any(check.applies for check in missing)
            ending = "with the course's driver" if is_decided else "no complete run"
        elif section != live_sections[index]:
            live_points = live_sections[index].total
            ending = f"with the course's driver; {live_points} with Ringscope's driver"
        else:
            ending = f"seed {worst.seed}, run {run_id(scenario, worst.seed)}"
        outcome = verdict_of(scenario_reports)
        word = click.style(WORDS[outcome].lower(), fg=_COLOURS[outcome])
        click.echo(f"{escape_unprintable(labels[index]):{width}}  {points:>5}  {word}  {ending}")
        for line in _describe_lost_checks(worst, has_advice, printed):
            click.echo(f"  {escape_unprintable(line)}")


def _label_rows(scenarios: Sequence[Scenario]) -> list[str]:
    """Return the name of each scenario. If several stores run it, also name the store."""
    counts = Counter(scenario.name for scenario in scenarios)
    if len(counts) == len(scenarios):
        return list(counts)
    subjects = list(map(subject_of, scenarios))
    if len(set(subjects)) == 1:
        return [scenario.name for scenario in scenarios]
    # Two folders in different places may have the same name.
    has_unique_names = len({subject.name for subject in subjects}) == len(set(subjects))
    labels = []
    for scenario, subject in zip(scenarios, subjects, strict=True):
        name = subject.name if has_unique_names else subject.reference
        labels.append(f"{name if subject.reference else 'built-in'} {scenario.name}")
    return labels


def _graded_section(report: Report) -> Section:
    """Return the checks with points of a report on one scenario, which tests one assignment."""
    return report.mp1 if report.mp1.checks else report.mp2


def _describe_seeds(reports: Sequence[Report], worst: Report) -> str:
    passed = sum(verdict_of([report]) == "passed" for report in reports)
    text = f"seeds that pass: {Rate(passed, len(reports))}"
    if verdict_of(reports) != "passed":
        text += f"; worst seed {worst.seed}"
    return text


def _list_lost_checks(report: Report) -> list[Check]:
    """Return the checks that have not passed, without those that follow from another one."""
    lost = [check for check in list_applying_checks(report) if not check.passed]
    # The result says why the official runs have not confirmed the points.
    lost = [check for check in lost if not check.id.endswith(".official")]
    if any(map(is_missing_run, report.properties)):  # The advice and the result give the reason.
        lost = [check for check in lost if check.passed is False]
    if any(check.passed is False for check in lost):
        lost = [check for check in lost if check.passed is False or not check.guarantee]
    if any(check.kind in ("code", "build") for check in lost):
        lost = [check for check in lost if not check.max]  # The others follow from the error.
    lost += (check for check in _graded_section(report).checks if check.changed_premise)
    return lost


def _describe_lost_checks(
    report: Report, has_advice: bool, printed: set[tuple[str, str]]
) -> Iterator[str]:
    """Yield the reasons for the checks that have not passed.

    `printed` has the (owner, reason) of the checks that were shown before. Their reasons are
    not repeated.
    """
    shown = 0
    others = []
    for check in _list_lost_checks(report):
        is_error = check.kind in ("code", "build", "hand-in")
        is_of_code = check.kind == "code" or check.guarantee == "invariant"
        identity = "" if is_of_code else check.owner, check.reason
        is_repeated = identity in printed
        if check.max and (is_repeated or shown == _MAX_REASONS):
            others.append(check.id)
            continue
        if is_repeated or (is_error and has_advice):
            continue
        printed.add(identity)
        if check.max:  # A check without points, such as a property, is always shown.
            shown += 1
        yield _describe_check(check)
    if others and shown:
        yield f"Points were also lost in {join_words(others)}."
    elif others:
        yield f"Points were lost in {join_words(others)}, for a reason that is given above."


def _describe_check(check: Check) -> str:
    points = f" ({check.points}/{check.max})" if check.max else ""
    premise = f" does not apply, as it {check.changed_premise}" if check.changed_premise else ""
    return f"{check.id}{points}{premise}: {check.reason}"


def print_result(text: str) -> None:
    """Print the `text` of a result, with its first line in bold."""
    first, _, rest = text.partition("\n")
    # The text may quote a user's keys and values.
    click.secho(escape_unprintable(first), bold=True)
    if rest:
        click.echo("\n".join(map(escape_unprintable, rest.split("\n"))))


# --- the full tables ------------------------------------------------------------------------------


class Rate(NamedTuple):
    """A pass rate, which is printed with its 95% Wilson confidence interval."""

    passed: int
    total: int

    def __str__(self) -> str:
        if self.total == 1:  # An interval says nothing about a single run.
            return f"{self.passed}/1"
        low, high = wilson_interval(self.passed, self.total)
        share = self.passed / self.total if self.total else 0.0
        return f"{self.passed}/{self.total} = {share:.1%} ({low:.1%} to {high:.1%})"


def full_marks(report: Report) -> bool:
    """Return whether every MP1 and MP2 check in the report passed."""
    return all(check.passed for check in (*report.mp1.checks, *report.mp2.checks))


def print_report(report: Report) -> None:
    """Print tables of the checks for one seed, with points and reasons."""
    console = console_on(sys.stdout)
    console.print(f"Seed {report.seed}", highlight=False)
    titles = ("MP1 membership", report.mp1), ("MP2 key-value store", report.mp2)
    for title, section in titles:
        if section.checks:
            console.print(checks_table(title, section))
    if report.properties:
        console.print(_properties_table(report))


def _properties_table(report: Report) -> Table:
    words = {True: "[green]holds[/]", False: "[red]violated[/]", None: "[yellow]undecided[/]"}
    table = Table("Property", "Verdict", "Reason", title="Properties", title_justify="left")
    for check in report.properties:
        word = words[check.passed]
        if not check.applies:
            word = "not checked" if check.passed is None else "does not apply"
        table.add_row(escape(check.title), word, escape(check.reason))
    return table


def checks_table(title: str, section: Section, safe: Callable[[str], str] | None = None) -> Table:
    """Return a table of the checks in `section`, with their points and reasons.

    `safe` escapes each reason for the terminal. By default, only Rich markup is escaped.
    """
    safe = safe or escape
    table = Table(title=title, title_justify="left", show_footer=True)
    table.add_column("Check", footer="Total", no_wrap=True)
    table.add_column("Points", footer=f"{section.total}/{section.max}", justify="right")
    table.add_column("Reason")
    for check in section.checks:
        colour = "green" if check.points >= check.max else "red"
        reason = check.reason
        if check.changed_premise:
            colour = "default"
            reason = f"This check does not apply, because it {check.changed_premise}. {reason}"
        table.add_row(check.id, f"[{colour}]{check.points}/{check.max}[/]", safe(reason))
    return table


def print_summary(reports: Sequence[Report]) -> None:
    """Print a table of how often each check passed across the seeds."""
    console = console_on(sys.stdout)
    table = Table(title=f"{len(reports)} seeds", title_justify="left")
    table.add_column("Check", no_wrap=True)
    table.add_column("Max", justify="right")
    table.add_column("Passed (95 % interval)")
    table.add_column("First failure")
    for name, results in by_check(reports).items():
        lost = [(seed, check) for seed, check in results if not check.passed]
        rate = Rate(len(results) - len(lost), len(results))
        colour = "red" if lost else "green"
        loss = ""
        if lost:
            seed, failed = lost[0]
            loss = f"seed {seed}: {failed.reason}"
        _, first = results[0]
        table.add_row(name, str(first.max), f"[{colour}]{rate}[/]", escape(loss))
    console.print(table)
    full = sum(map(full_marks, reports))
    if reports[0].mp1.checks or reports[0].mp2.checks:
        console.print(f"Full marks: {Rate(full, len(reports))}", highlight=False)


def by_check(reports: Sequence[Report]) -> dict[str, list[tuple[int, Check]]]:
    """Group the checks of all reports by check id, as lists of (seed, check).

    If an id occurs again in the same report, it gets a suffix such as " (2)". Properties that a run
    did not check are left out.
    """
    results: dict[str, list[tuple[int, Check]]] = {}
    for report in reports:
        seen: Counter[str] = Counter()
        for check in all_checks(report):
            is_ignored_guarantee = not check.applies and not check.max
            if is_ignored_guarantee or check.id in report.unchecked:
                continue
            seen[check.id] += 1
            name = check.id if seen[check.id] == 1 else f"{check.id} ({seen[check.id]})"
            results.setdefault(name, []).append((report.seed, check))
    return results
