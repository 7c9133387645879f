"""`ringscope hunt`: search for runs that violate a guarantee, and save them as scenarios."""

__lazy_modules__ = [
    "ringscope.analysis.search.assignment",
    "ringscope.analysis.search.coverage",
    "ringscope.analysis.search.finding",
    "ringscope.analysis.search.schedules",
    "ringscope.analysis.search.search",
    "ringscope.checking.course.subject",
    "ringscope.checking.properties",
    "ringscope.simulation.run_name",
    "ringscope.simulation.scenario",
    "ringscope.simulation.scenario.run_id",
]

import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from pathlib import Path

import click
import msgspec
from rich.markup import escape
from rich.table import Table

from ringscope.analysis.search.assignment import ASSIGNMENT
from ringscope.analysis.search.coverage import SHORT_REPORT_GAPS
from ringscope.analysis.search.finding import Finding, name_finding
from ringscope.analysis.search.schedules import (
    ExhaustiveSchedules,
    RandomSchedules,
    allowing,
    quiet_scenario,
)
from ringscope.analysis.search.search import SearchProgress, preparing, search
from ringscope.checking.course.subject import describe_subjects, subject_of
from ringscope.checking.properties import properties_of
from ringscope.cli.grade import number_range
from ringscope.cli.group import (
    FAILED,
    MAX_SEED,
    PASSED,
    BadInput,
    Interrupted,
    console_on,
    jobs_option,
    main,
    refuse_options,
    warn_of_ignored_options,
)
from ringscope.cli.option_types import ignore_empty
from ringscope.cli.parallel import open_executor
from ringscope.cli.scenarios import announce, load, takes_runs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.run_id import run_link
from ringscope.support.parallel.start import usable_cores
from ringscope.support.phrasing import verb
from ringscope.support.testcases import look_up

#: The default URL of a local server, which is used for links to findings.
SERVER = "http://127.0.0.1:5000"
NO_PROOF = (
    "None of these schedules violates a guarantee. This is not a proof: other schedules may "
    "violate one."
)
_DEFAULT_OPERATIONS = 50


@main.command()
@takes_runs(default=lambda: [quiet_scenario()], has_seed=False, gives_verdict=True)
@click.option(
    "--faults",
    callback=ignore_empty,
    metavar="A,B,...",
    help=(
        "Use only these faults. Give fault classes (such as loss) or scenario keywords (such as "
        "FAIL)."
    ),
)
@click.option(
    "--every",
    metavar="FAULT",
    help=(
        "Try only this fault, such as FAIL, instead of random faults. The search makes a separate "
        "run for each tick and each choice of affected peers."
    ),
)
@click.option(
    "--ticks",
    callback=ignore_empty,
    metavar="A-B",
    help="Try the fault that you chose with --every only from tick A to tick B.",
)
@click.option(
    "--operations", type=click.IntRange(0, 10_000), default=_DEFAULT_OPERATIONS, show_default=True,
    help="Add this many client operations to each schedule.",
)  # fmt: skip
@click.option(
    "--promise",
    metavar="A,B,...",
    help=(
        "Report all violations of these properties. Normally, the search ignores a property that "
        "does not apply under the faults of a run."
    ),
)
@click.option(
    "--allow",
    metavar="A,B,...",
    help=(
        "Also try these faults, such as loss, even though the node assumes that they never "
        'happen. Use "all" to ignore all the node\'s assumptions.'
    ),
)
@click.option("--seed", type=click.IntRange(0, MAX_SEED), default=1, show_default=True,
              help="Generate the random schedules from this seed.")  # fmt: skip
@click.option(
    "--rules",
    type=click.IntRange(0),
    help="Use this version of the simulation rules instead of the scenario's version.",
)
@click.option(
    "--first", type=click.IntRange(0), default=0, help="Start at the schedule with this number."
)
@click.option("--schedules", type=click.IntRange(1), default=2000, show_default=True,
              help="Stop after this many schedules.")  # fmt: skip
@click.option("--seconds", type=click.FloatRange(0), help="Stop after this many seconds.")
@click.option("--findings", type=click.IntRange(1), default=1, show_default=True,
              help="Stop after this many findings.")  # fmt: skip
@click.option(
    "--count",
    is_flag=True,
    help="Only count the schedules that violate a guarantee, without saving findings.",
)
@click.option("--out", type=click.Path(file_okay=False, path_type=Path), default="findings",
              show_default=True, help="Save the findings in this folder.")  # fmt: skip
@click.option(
    "--coverage",
    is_flag=True,
    help=(
        "Show what the search covered: the number of schedules for each fault class, the lines of "
        "your node that never ran, and the conditions that were always true or always false. With "
        '--json, this is printed as a final object, {"coverage": ...}.'
    ),
)
@click.option(
    "--json",
    "as_json",
    is_flag=True,
    help="Print each finding as JSON, with a link to the dashboard.",
)
@jobs_option
@click.pass_context
def hunt(
    context: click.Context,
    name: RunName,
    faults: str | None,
    every: str | None,
    ticks: str | None,
    operations: int,
    promise: str | None,
    allow: str | None,
    seed: int,
    first: int,
    schedules: int,
    seconds: float | None,
    findings: int,
    count: bool,
    out: Path,
    coverage: bool,
    as_json: bool,
    jobs: int | None,
) -> None:
    """Search for a run that violates a guarantee, and simplify it.

    The search adds random faults and competing clients to CONF. Without CONF, it starts from an
    idle cluster of up to 10 peers. Each generated scenario is called a schedule. When a schedule
    violates a guarantee, it is shrunk to the smallest .conf file that still shows the violation,
    and saved as a finding. It is shown with the result of its run. Your store for the course is
    first searched within the assignment.

    The exit code is 0 if nothing was found and enough was checked, and otherwise 1.

    \b
    ringscope hunt --faults loss,crash         # only these classes of faults
    ringscope hunt read --every FAIL           # try crashing each peer at each tick
    ringscope hunt raft.py                     # your own node
    ringscope hunt my.py --faults assignment   # only what the course requires
    ringscope hunt bully.py --allow delay      # ignore one of the node's assumptions
    ringscope hunt --schedules 20000 --count   # count the schedules with a violation
    """
    with preparing(seconds) as seconds_left:
        plan = _plan(name, faults, every, ticks, operations, seed, allow)
    tried = SearchProgress()
    reported = 0
    is_stopped = False
    report = partial(_report, out=out, as_json=as_json, searched=name, scenario=plan.scenario)
    with open_executor(jobs or usable_cores()) as executor, _progress() as show:
        try:
            max_findings = 0 if count else findings
            limits = (max_findings, schedules, seconds_left())
            for tried in search(plan, *limits, first, promise or (), executor):
                show(tried)
                for finding in tried.list_findings(has_ended=False)[reported:]:
                    report(finding)
                    reported += 1
        except KeyboardInterrupt:
            is_stopped = True
            click.echo("stopped by Ctrl-C", err=True)
        except ScenarioError:
            if tried.broken:  # Show the violations found so far, despite the error.
                console_on(sys.stderr).print(_violations_by_fault_class(tried))
            raise
        finally:
            if on_assignment := tried.describe_assignment():
                click.echo(f"{on_assignment}\n", err=as_json)
            for finding in tried.list_findings()[reported:]:
                report(finding)
    if tried.schedules[ASSIGNMENT] and not all(f.is_within_assignment for f in tried.findings):
        click.echo(f"To search only within the assignment, add --faults {ASSIGNMENT}", err=as_json)
    schedule_count = tried.schedules.total()
    noun = verb(schedule_count, "schedule", "schedules")
    click.echo(f"{schedule_count:,} {noun} in {tried.seconds:.0f} s", err=as_json)
    click.echo(describe_subjects([subject_of(plan.scenario)]), err=as_json)
    if count or coverage:
        console_on(sys.stderr if as_json else sys.stdout).print(_violations_by_fault_class(tried))
    _report_coverage(tried, coverage, as_json)
    has_failed = tried.broken or tried.coverage.lacking
    if is_stopped:
        context.exit(Interrupted.exit_code)
    context.exit(FAILED if has_failed else PASSED)


def _plan(
    name: RunName,
    faults: str | None,
    every: str | None,
    ticks: str | None,
    operations: int,
    seed: int,
    allow: str | None,
) -> RandomSchedules | ExhaustiveSchedules:
    scenario = allowing(load([name])[0], allow or None)
    announce([scenario])
    if every is None:
        if ticks is not None:
            raise BadInput("--ticks only works with --every; add for example --every FAIL")
        return RandomSchedules(scenario, seed, faults or (), operations)
    if faults is not None:
        raise BadInput("give either --faults or --every, not both")
    reason = "--every adds a single fault and makes no random choices"
    if operations not in (0, _DEFAULT_OPERATIONS):
        refuse_options(reason, "operations")
    warn_of_ignored_options(reason, "seed", "operations")
    within = number_range(ticks, "--ticks") if ticks else range(scenario.ticks)
    return ExhaustiveSchedules(scenario, every, within[0], within[-1])


def _report(
    finding: Finding, out: Path, as_json: bool, searched: RunName, scenario: Scenario
) -> None:
    """Save a violation that the search found as a `.conf` file in the folder `out`, and print it.

    `searched` is the run that the user named, and `scenario` is its scenario. They are used
    to suggest follow-up commands.
    """
    name = name_finding(finding.broken, finding.schedule)
    out.mkdir(parents=True, exist_ok=True)
    path = _finding_path(out, name, finding.conf)
    path.write_text(finding.conf, encoding="utf-8", newline="\n")
    if as_json:
        link = SERVER + run_link(name, finding.conf, finding.broken.tick, finding.run)
        fields = msgspec.to_builtins(finding) | {"file": str(path), "link": link}
        click.echo(msgspec.json.encode(fields))
        return
    click.echo(repr(finding))
    # The saved file includes all settings, so the command only needs the node.
    found = replace(searched.with_source(look_up(path)), membership=None, rules=None, settings=())
    click.echo(f"Written to {path}. To see this result again, run {found.command('grade')}")
    violated = finding.broken.property
    if any(known.name == violated for known in properties_of(scenario)):
        click.echo(f"For an explanation, run {found.command('why', '--violated', violated)}")
    click.echo()


def _report_coverage(tried: SearchProgress, is_asked: bool, as_json: bool) -> None:
    """Print what the search has checked.

    If `is_asked` (--coverage) or if nothing was violated, also print which situations and code the
    search has reached.
    """
    coverage = tried.coverage
    is_clean = bool(tried.schedules) and not tried.broken
    lines = []
    if is_asked or is_clean:
        every_gap = list(coverage.code.describe(None))
        gaps = every_gap if is_asked else list(coverage.code.describe(SHORT_REPORT_GAPS))
        if gaps != every_gap:
            gaps[-1] += "; use --coverage to see the full list"
        lines += [*coverage.lines, *gaps]
    lines += [check.text for check in coverage.checks]
    # A search that stayed within the assignment has said what it found.
    if is_clean and (coverage.schedules or coverage.lacking):
        lines.append(coverage.lacking_text or NO_PROOF)
    for line in lines:
        click.echo(line, err=as_json)
    if is_asked and as_json:
        click.echo(msgspec.json.encode({"coverage": coverage}))


def _finding_path(folder: Path, name: str, conf: str) -> Path:
    """Return the path for a finding, adding a number if `name.conf` exists with other content."""
    path = folder / f"{name}.conf"
    number = 1
    while path.exists():
        if path.is_file() and path.read_text("utf-8", "replace") == conf:
            break
        number += 1
        path = folder / f"{name}-{number}.conf"
    return path


@contextmanager
def _progress() -> Iterator[Callable[[SearchProgress], None]]:
    """Provide a callback that shows the progress of the search, if stderr is a terminal."""
    console = console_on(sys.stderr)
    if not console.is_terminal:
        yield lambda tried: None
        return
    with console.status("starting") as status:
        yield lambda tried: status.update(_describe_progress(tried))


def _describe_progress(tried: SearchProgress) -> str:
    count = tried.schedules.total()
    broken = sum(len(numbers) for numbers in tried.broken.values())
    rate = f", {count / tried.seconds:,.0f} a second" if tried.seconds else ""
    text = f"{count:,} schedules tried{rate}, {broken:,} violated a guarantee"
    if tried.shrinking:
        text += f"; simplifying a finding: {tried.variants:,} variants tried"
        text += f", {tried.lines:,} lines left"
    return text


def _violations_by_fault_class(tried: SearchProgress) -> Table:
    properties = dict.fromkeys(name for _, name in tried.broken)
    table = Table(expand=False, show_footer=True)
    table.add_column("Faults", footer="all", no_wrap=True)
    table.add_column("Tried", footer=f"{tried.schedules.total():,}", justify="right")
    for name in properties:
        total = sum(
            len(schedule_numbers)
            for (_, prop), schedule_numbers in tried.broken.items()
            if prop == name
        )
        table.add_column(f"Violated {name}", footer=f"{total:,}", justify="right")
    if properties:
        table.add_column("First")
    for faults, count in tried.schedules.items():
        schedule_numbers = [tried.broken.get((faults, name), ()) for name in properties]
        cells = [escape(faults), f"{count:,}"]
        cells += [str(len(numbers)) if numbers else "" for numbers in schedule_numbers]
        if properties:
            firsts = [numbers[0] for numbers in schedule_numbers if numbers]
            cells.append(str(min(firsts)) if firsts else "")
        table.add_row(*cells)
    return table
