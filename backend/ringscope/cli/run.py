"""The commands `ringscope run`, which writes a run's logs, and `ringscope verify`."""

__lazy_modules__ = [
    "rich.markup",
    "rich.table",
    "ringscope.analysis.exports.run_folder",
    "ringscope.analysis.search.profiles",
    "ringscope.checking.history.node_errors",
    "ringscope.checking.history.observations",
    "ringscope.checking.properties",
    "ringscope.checking.result",
    "ringscope.checking.result.run_verdict",
    "ringscope.simulation.determinism",
    "ringscope.simulation.faults.fault",
    "ringscope.simulation.inputs",
    "ringscope.simulation.observed_run",
    "ringscope.simulation.run_name",
    "ringscope.simulation.scenario",
    "ringscope.simulation.scenario.course_driver",
    "ringscope.simulation.scenario.settings",
    "ringscope.support.phrasing",
    "tempfile",
]

import os
import sys
from collections import Counter
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from itertools import zip_longest
from pathlib import Path
from tempfile import TemporaryDirectory

import click
import msgspec
from rich.markup import escape
from rich.table import Table

from ringscope.analysis.exports.run_folder import write_run
from ringscope.analysis.search.profiles import profile_of
from ringscope.checking.course.report import Report
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.checking.history.observations import Observations
from ringscope.checking.properties import (
    PropertyChange,
    PropertyMonitor,
    PropertySummary,
    new_monitor,
    summarize_properties,
    violated_liveness,
)
from ringscope.checking.result import run_verdict
from ringscope.checking.result.run_verdict import RunChecker, RunVerdict
from ringscope.checking.result.text import describe_result
from ringscope.checking.result.verdict import GradingVerdict, verdict_of, worst_of, worst_outcome
from ringscope.cli.grade import join_seeds, processes_for
from ringscope.cli.grade_report import Rate, print_result
from ringscope.cli.group import (
    FAILED,
    PASSED,
    BadInput,
    console_on,
    exit_with_result,
    jobs_option,
    main,
)
from ringscope.cli.parallel import late_progress, open_executor, progress
from ringscope.cli.scenarios import announce, load, print_chosen_files, takes_runs
from ringscope.events import AnyEvent, TickEnded
from ringscope.simulation.determinism import THOROUGH_TURNS, check_after_run, find_nondeterminism
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventObserver
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.simulation.scenario.settings import ScenarioSettings
from ringscope.support.parallel.map import map_parallel
from ringscope.support.parallel.start import python_command
from ringscope.support.phrasing import capitalize, name_peers, quoted, with_seconds

#: The number of ticks that a peer needs to join after it starts, in a fault-free run.
_JOIN_TICKS = 3


class CheckedRun(msgspec.Struct, frozen=True):
    """The verdict on a run, and the final status of each checked property, such as accuracy.

    Attributes:
        name: The name of the scenario.
        run: The run id.
    """

    name: str
    seed: int
    run: str
    properties: "Sequence[PropertySummary]"
    verdict: "RunVerdict"


@main.command()
@takes_runs(several=True)
@click.option(
    "--out",
    type=click.Path(file_okay=False, path_type=Path),
    default="runs",
    show_default=True,
    help="Write the results to this folder, with a subfolder for each scenario.",
)
@click.option(
    "--recording/--no-recording",
    "recorded",
    default=True,
    help=(
        "Choose whether to write events.jsonl (default: write it). Large clusters run much faster "
        "without this file."
    ),
)
@click.option(
    "--properties",
    is_flag=True,
    help=(
        "Give the run a result, for which every property must hold, even under faults that explain "
        "its violation. Exit with code 1 unless the result is Passed."
    ),
)
@click.option("--json", "in_json", is_flag=True, help="Print the results of --properties as JSON.")
@click.option(
    "--seeds",
    metavar="A-B",
    multiple=True,
    help=(
        "Check the properties with each seed from A to B, and write no logs. Use it with "
        "--properties."
    ),
)
@jobs_option
@click.pass_context
def run(
    context: click.Context,
    names: list[RunName],
    out: Path,
    recorded: bool,
    properties: bool,
    in_json: bool,
    seeds: tuple[str, ...],
    jobs: int | None,
) -> None:
    """Run scenarios and write their logs.

    Writes dbg.log, stats.log and msgcount.log to the folder OUT/SCENARIO, in the same format as the
    course's program. Also writes events.jsonl, which is a complete recording of the run.
    """
    if in_json and not properties:
        raise BadInput("--json only works with --properties; add --properties")
    if seeds:
        if not properties:
            raise BadInput("--seeds only works with --properties; add --properties")
        if names[0].seed is not None:
            raise BadInput("give either --seed or --seeds, not both")
        exit_with_result(context, check_seeds(names, join_seeds(seeds), jobs, in_json))
    scenarios = load(names)
    _check_folders_differ(scenarios, out)
    announce(scenarios)
    checked = []
    has_errors = False
    for name in names:
        inputs = name.inputs
        folder = out / inputs.scenario.name
        click.echo(
            f"{inputs.scenario.name}: seed {inputs.seed}, run {inputs.run_id}, writing to "
            f"{folder}{os.sep}",
            err=in_json,
        )
        observed = _ObservedRun(inputs, requires_all=properties)
        observed.write(folder, is_recorded=recorded)
        observed.print_warnings()
        has_errors |= observed.has_errors
        if result := observed.check():
            checked.append(result)
    _print_checked(checked, in_json=in_json, has_table=properties)
    if has_errors:
        context.exit(FAILED)
    if checked:
        exit_with_result(context, worst_outcome(run.verdict.outcome for run in checked))


def _check_folders_differ(scenarios: Sequence[Scenario], out: Path) -> None:
    for folder, times in Counter(out / scenario.name for scenario in scenarios).items():
        if times > 1:  # On Windows, paths that differ only in case are equal too.
            raise BadInput(
                f"{times} of the files are called {folder.name}.conf, so their logs would be "
                "written to the same folder; rename one, or run them separately with different "
                "--out folders"
            )


class _ObservedRun:
    """A run that writes its logs, with the observers that find its errors and check its properties.

    Args:
        requires_all: Whether every property has to hold. Otherwise, only a run with expectations
            gets a verdict, and the properties of other runs only cause warnings.

    Attributes:
        has_errors: Whether `print_warnings` has printed an error that fails the command.
    """

    def __init__(self, inputs: RunInputs, *, requires_all: bool) -> None:
        is_checked = requires_all or bool(inputs.scenario.expectations)
        self._requires_all = requires_all
        self.has_errors = False
        self._inputs = inputs
        self._errors = NodeErrors()
        self._seen = Observations()
        self._observers: list[EventObserver] = [self._errors, self._seen]
        self._monitor: PropertyMonitor | None = None
        self._checker: RunChecker | None = None
        # Import the properties only if needed, because that takes a tenth of the time of a short
        # run.
        scenario = inputs.scenario
        if is_checked or scenario.code or _may_need_warning(scenario, inputs.seed):
            self._monitor, observers = new_monitor(scenario)
            self._observers += observers
        if self._monitor and is_checked:
            self._checker = run_verdict.RunChecker(inputs)
            self._observers += self._checker.observers
            self._checker.follow(self._monitor.changes)

    def write(self, folder: Path, *, is_recorded: bool) -> None:
        """Run the scenario, and write its logs into `folder`."""
        scenario = self._inputs.scenario
        with late_progress(scenario.name, scenario.ticks) as advance:
            observers: list[EventObserver] = [TickCounter(advance), *self._observers]
            write_run(scenario, self._inputs.seed, folder, observers, is_recorded)
        check_after_run(scenario, self._inputs.seed)

    def print_warnings(self) -> None:
        """Print the errors and warnings of the finished run to stderr."""
        self._print_node_problems()
        if not self._monitor:
            return
        changes = self._monitor.changes
        # The table of a checked run shows the violations, the notes and the timeout.
        if not self._checker:
            self._print_property_problems(changes)
        for change in changes:
            if change.name == "eventually" and change.advice:
                _print_warning(f"Warning: {change.advice}")
                break
        short_timeouts = [change for change in changes if change.needed_timeout]
        if short_timeouts and not self._checker:
            _print_warning(short_timeouts[-1].advice)

    def _print_node_problems(self) -> None:
        tick_ms = self._inputs.scenario.capabilities.tick_ms
        for first, peers in self._seen.all:
            who = f"{capitalize(name_peers(sorted(peers)))}, from tick {first.tick}"
            _print_warning(f"{with_seconds(who, tick_ms)}: {first.text}")
        if self._errors.events:
            self.has_errors = True
            click.secho(with_seconds(self._errors.text, tick_ms), fg="red", err=True)

    def _print_property_problems(self, changes: Sequence[PropertyChange]) -> None:
        for violation in violated_liveness(changes):
            # Other liveness conditions do not fail the command, as an unfinished skeleton violates
            # them.
            if violation.name == "eventually":
                self.has_errors = True
            click.secho(
                f"{violation.name.capitalize()} is violated. {violation.text}", fg="red", err=True
            )
        for note in summarize_properties(changes):
            if note.name in ("assumptions", "faults"):
                _print_warning(note.text)

    def check(self) -> CheckedRun | None:
        """Return the verdict on the finished run, or None if it is not checked."""
        if not (self._monitor and self._checker):
            return None
        found = summarize_properties(self._monitor.changes)
        checked, _ = _check_run(self._inputs, self._checker, found, requires_all=self._requires_all)
        return checked


def _check_run(
    inputs: RunInputs,
    checker: RunChecker,
    properties: Sequence[PropertySummary],
    *,
    requires_all: bool,
) -> tuple[CheckedRun, Report]:
    report = checker.report(properties, checker.results(), requires_all=requires_all)
    verdict = RunVerdict.of(inputs, report, properties)
    return CheckedRun(inputs.scenario.name, inputs.seed, inputs.run_id, properties, verdict), report


def _print_warning(text: str) -> None:
    click.secho(text, fg="yellow", err=True)


def _print_checked(checked: Sequence[CheckedRun], *, in_json: bool, has_table: bool) -> None:
    if in_json:
        click.echo(msgspec.json.format(msgspec.json.encode(checked)))
    elif checked:
        for result in checked:
            if has_table:
                console_on(sys.stdout).print(_properties_table(result))
            print_result(result.verdict.answers[0].text)


def _may_need_warning(scenario: Scenario, seed: int) -> bool:
    """Return whether the run should be monitored for mistakes in its scenario, to warn the user.

    It should if a line of the scenario may have no effect, or the operation timeout may be too
    short.
    """
    joined = scenario.start_tick(scenario.peers) + _JOIN_TICKS
    return (
        any(isinstance(action, Fault) or action.tick < joined for action in scenario.timeline)
        or (scenario.has_course_schedule and bool(scenario.timeline))
        or (scenario.drop_messages and not scenario.drop_probability)
        or any(action.tick >= scenario.ticks for action in course_timeline(scenario, seed))
        or scenario.operation_timeout < ScenarioSettings.operation_timeout
    )


# --- Many runs ------------------------------------------------------------------------------------


def check_seeds(
    names: Sequence[RunName], seeds: Sequence[int], jobs: int | None, in_json: bool
) -> GradingVerdict:
    """Run each scenario with each seed, check the properties, and print the results.

    Returns the worst outcome of all runs. With `in_json`, one line of JSON per run is printed
    instead of a summary.
    """
    scenarios = load(names)
    processes = processes_for(scenarios, seeds, jobs)
    announce(scenarios, processes)
    outcomes: list[GradingVerdict] = []
    with open_executor(processes) as executor:
        for name, scenario in zip(names, scenarios, strict=True):
            runs: list[CheckedRun] = []
            reports: list[Report] = []
            try:
                with progress(scenario.name, len(seeds)) as advance:
                    check_one = partial(_check_and_report, scenario)
                    for result, report in map_parallel(check_one, seeds, executor, 4):
                        advance()
                        runs.append(result)
                        reports.append(report)
                        if in_json:
                            click.echo(msgspec.json.encode(result))
            finally:  # Print the finished runs even after Ctrl-C.
                if runs and not in_json:
                    _print_summary(scenario.name, runs)
                    _print_result_of_seeds(name, reports)
            outcomes.append(verdict_of(reports))
    return worst_outcome(outcomes)


def _check_and_report(scenario: Scenario, seed: int) -> tuple[CheckedRun, Report]:
    inputs = RunInputs.of(scenario, seed)
    checker = RunChecker(inputs)
    return _check_run(inputs, checker, checker.run(), requires_all=True)


def _print_summary(name: str, runs: Sequence[CheckedRun]) -> None:
    """Print a table of how many runs satisfied each property."""
    console = console_on(sys.stdout)
    table = Table(title=f"{name}, {len(runs)} seeds", title_justify="left")
    table.add_column("Property", no_wrap=True)
    table.add_column("Kept (95 % interval)")
    table.add_column("First violation")
    columns: dict[str, list[tuple[int, PropertySummary]]] = {}
    for run in runs:
        for prop in run.properties:
            columns.setdefault(prop.name, []).append((run.seed, prop))
    for title, column in columns.items():
        kept, detail = _summarize_property(column)
        table.add_row(title, kept, escape(detail))
    console.print(table)


def _summarize_property(results: Sequence[tuple[int, PropertySummary]]) -> tuple[str, str]:
    """Return how often a property was kept, in Rich markup, and details. `results` are by seed."""
    checked = [prop for _, prop in results if not prop.is_unchecked]
    if not checked:
        seed, prop = results[0]
        return f"{prop.status} in {len(results)}", f"seed {seed}: {prop.text}"
    colour, detail = _describe_worst_status(results, checked)
    if unchecked := len(results) - len(checked):
        detail = f"{detail or 'none'} (not checked in {unchecked} of the runs)"
    if unexercised := _list_never_exercised(checked):
        detail = f"{detail or 'none'} (never exercised: {quoted(unexercised)})"
    rate = Rate(sum(prop.standing == "holds" for prop in checked), len(checked))
    return f"[{colour}]{rate}[/]", detail


def _describe_worst_status(
    results: Sequence[tuple[int, PropertySummary]], checked: Sequence[PropertySummary]
) -> tuple[str, str]:
    """Return a colour and a text for a property's first violation, or for its undecided runs."""
    undecided = sum(prop.standing == "open" for prop in checked)
    for seed, prop in results:
        if not prop.kept:
            ending = f" (still undecided in {undecided} of the runs)" if undecided else ""
            return "red", f"seed {seed}: {prop.text}{ending}"
    if undecided:
        return "yellow", (
            f"no violation, but the property is still undecided at the end of {undecided} of "
            "the runs"
        )
    return "green", ""


def _list_never_exercised(checked: Sequence[PropertySummary]) -> list[str]:
    names = list(checked[0].unchanged)
    for prop in checked[1:]:
        names = [name for name in names if name in prop.unchanged]
    return names


def _print_result_of_seeds(name: RunName, reports: Sequence[Report]) -> None:
    print_result(describe_result(reports).text)
    if verdict_of(reports) != "passed":
        worst = replace(name, seed=worst_of(reports).seed)
        click.echo(f"See it again: {worst.command('run', '--properties')}")


# --- One run --------------------------------------------------------------------------------------


class TickCounter:
    """An event observer that calls `advance` after every tick, to move a progress bar."""

    def __init__(self, advance: Callable[[], object]) -> None:
        self.handlers = {TickEnded: self.on_event}
        self._advance = advance

    def on_event(self, event: AnyEvent) -> None:
        """Call `advance` for a `TickEnded` event."""
        self._advance()


def _properties_table(checked: CheckedRun) -> Table:
    table = Table(title=f"{checked.name}, seed {checked.seed}", title_justify="left", expand=False)
    table.add_column("Property", no_wrap=True)
    table.add_column("At the end", no_wrap=True)
    table.add_column("First violated", justify="right", no_wrap=True)
    table.add_column("Details")
    colours = {"holds": "green", "open": "yellow", "violated": "red"}
    for prop in checked.properties:
        tick = "never" if prop.violated_at is None else f"tick {prop.violated_at}"
        colour = "default" if prop.is_unchecked else colours[prop.standing]
        table.add_row(prop.name, f"[{colour}]{prop.status}[/]", tick, escape(prop.text_with_count))
    return table


# --- The same run twice ---------------------------------------------------------------------------

FILES = ("events.jsonl", "dbg.log", "msgcount.log")
_MAX_SHOWN_CHARACTERS = 160


@main.command()
@takes_runs(gives_verdict=True)
@click.pass_context
def verify(context: click.Context, name: RunName) -> None:
    """Check that two runs of a scenario are identical.

    Runs the scenario in two processes with different Python hash seeds. Then compares the
    recordings and logs byte by byte, and reports the first event that differs.
    """
    print_chosen_files(name.files)
    scenario = name.scenario
    seed = name.inputs.seed
    announce([scenario], at_once=2)
    difference = find_nondeterminism(scenario, THOROUGH_TURNS)
    if difference is None:
        # If the peers cannot run the scenario, fail once here instead of in both child processes.
        name.inputs.cluster().close()
        with TemporaryDirectory(prefix="ringscope-") as scratch:
            folders = run_twice(name, Path(scratch))
            difference = first_difference(*(folder / scenario.name for folder in folders))
        if difference and scenario.code:
            difference += f"; {profile_of(scenario).repeat_advice()}"
    if difference is None:
        click.echo(f"{scenario.name}, seed {seed}: both runs are the same, byte by byte")
        return
    click.secho(f"{scenario.name}, seed {seed}: {difference}", fg="red")
    context.exit(FAILED)


def run_twice(name: RunName, scratch: Path) -> list[Path]:
    """Execute the same run in two parallel processes, and return their two output folders.

    The folders are created in `scratch`. The processes have different hash seeds, so comparing
    their output can reveal nondeterminism, such as a dependence on set order. Raises `BadInput` if
    a process fails without writing its logs.
    """
    import subprocess

    folders = [scratch / "1", scratch / "2"]
    command = python_command("ringscope.cli", "run", *name.words())
    children = [
        subprocess.Popen(
            [*command, "--out", str(folder)],
            env={**os.environ, "PYTHONHASHSEED": folder.name},
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
        )
        for folder in folders
    ]
    try:
        for child, folder in zip(children, folders, strict=True):
            _, stderr = child.communicate()
            # The logs are written even if a node raised an error.
            is_complete = any(folder.glob("*/msgcount.log"))
            if child.returncode != PASSED and not is_complete:
                message = stderr.decode(errors="replace").strip() or "no reason given"
                raise BadInput(f"{name.scenario.name} could not be run: {message.splitlines()[-1]}")
    finally:
        for child in children:
            with child:  # This closes the child's pipe and waits for it to exit.
                child.kill()
    return folders


def first_difference(left: Path, right: Path) -> str | None:
    """Describe the first line in which the output folders of two runs differ, or return None.

    The files events.jsonl, dbg.log and msgcount.log are compared, in this order.
    """
    for name in FILES:
        contents = [(folder / name).read_bytes() for folder in (left, right)]
        if contents[0] == contents[1]:
            continue
        lines = zip_longest(*(text.split(b"\n") for text in contents), fillvalue=b"")
        for number, (first, second) in enumerate(lines, start=1):
            if first != second:
                event = _event(first or second) if name == "events.jsonl" else ""
                return (
                    f"the first difference in {name} is on line {number}{event}: {_shown(first)} "
                    f"in one run, {_shown(second)} in the other"
                )
    return None


def _event(line: bytes) -> str:
    """Describe a line of `events.jsonl`, as in " (ReplicaAnswered at tick 151)", or return ""."""
    try:
        event = msgspec.json.decode(line, type=dict[str, object])
    except msgspec.DecodeError, UnicodeDecodeError:
        return ""
    return f" ({event.get('event')} at tick {event.get('tick')})"


def _shown(line: bytes) -> str:
    text = line.decode(errors="replace")
    if not text:
        return "nothing"
    if len(text) > _MAX_SHOWN_CHARACTERS:
        text = text[:_MAX_SHOWN_CHARACTERS] + "…"
    return repr(text)
