"""`ringscope bench`: run the benchmarks and print tables or JSON."""

import shutil
import sys
from collections.abc import Sequence
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from time import perf_counter

import click
import msgspec
from rich.box import SIMPLE_HEAD
from rich.markup import escape
from rich.table import Table

from ringscope.benchmarks.measure import (
    DOCUMENTED,
    FULL,
    QUICK,
    BenchmarkResults,
    Measurement,
    Scale,
    number,
)
from ringscope.benchmarks.reference import INSERTS, Reference, ReferenceFailedError, recognise
from ringscope.cli.group import BadInput, console_on, main
from ringscope.support.system import missing_posix


@main.command()
@click.option(
    "--reference",
    metavar="PATH",
    type=click.Path(path_type=Path),
    help="Compare with your build of the course's C++ program. The two programs run alternately.",
)
@click.option(
    "--reference-9000",
    metavar="PATH",
    type=click.Path(path_type=Path),
    help=(
        "Also compare with a build of the course's C++ program in which NUMBER_OF_INSERTS is "
        "9000. You do not need this option if the folder of the --reference program also contains "
        "its source files."
    ),
)
@click.option(
    "--against",
    metavar="COMMAND",
    help="Compare with another installation of Ringscope. COMMAND is its ringscope executable.",
)
@click.option(
    "--solution",
    "solutions",
    metavar="FOLDER",
    multiple=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help=(
        "Compare the time to grade this C++ solution with that of the course's script in FOLDER. "
        "The script runs in a copy, without a sandbox. You can repeat this option."
    ),
)
@click.option(
    "--only",
    metavar="NAME",
    multiple=True,
    help="Run only this benchmark. You can repeat this option.",
)
@click.option(
    "--quick",
    is_flag=True,
    help="Use small sizes, so that the benchmarks take about a minute. The results are unreliable.",
)
@click.option(
    "--repeat", type=click.IntRange(1, 1000), help="Take this many samples of each measurement."
)
@click.option(
    "--turns",
    type=click.IntRange(1, 1000),
    help="Run each program this many times when comparing Ringscope with another program.",
)
@click.option(
    "--seed",
    type=int,
    help=(
        "Use this seed for the mutants benchmark, which adds random bugs to nodes (default: a new "
        "seed)."
    ),
)
@click.option("--json", "as_json", is_flag=True, help="Print the results as one JSON object.")
@click.option(
    "--plots",
    metavar="FOLDER",
    type=click.Path(file_okay=False, path_type=Path),
    help="Save plots of the results in this folder.",
)
@click.option(
    "--document",
    metavar="FILE",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help=(
        "Rerun the benchmarks whose results appear in FILE, and update the numbers there. FILE is "
        "a page of the manual."
    ),
)
def bench(
    reference: Path | None,
    reference_9000: Path | None,
    against: str | None,
    solutions: tuple[Path, ...],
    only: tuple[str, ...],
    quick: bool,
    repeat: int | None,
    turns: int | None,
    seed: int | None,
    as_json: bool,
    plots: Path | None,
    document: Path | None,
) -> None:
    """Measure how fast Ringscope is, on its own and against the course's program.

    Benchmarks: scenario, store, campaign, membership, operations, grading, logs, results, search,
    nodes, bugs, mutants, alarms, frames, viewers, lecture, abuse, stored, injection, rewind, page,
    cold, waits, solutions, stages.

    By default, all benchmarks run except bugs, mutants, alarms and stored. With --against, the
    default is to run only waits, rewind and page.
    """
    if refusal := missing_posix("bench"):
        raise BadInput(refusal)
    from ringscope.benchmarks.suite import run_suite

    _check_names(only)
    other = None if against is None else _find_installation(against)
    names = _list_default_benchmarks(document, is_comparison=other is not None)
    try:
        programs = references(reference, reference_9000)
    except ReferenceFailedError as failure:
        raise BadInput(str(failure)) from None
    scale = _choose_scale(is_quick=quick, is_documented=document is not None)
    scale = replace(
        scale,
        repeats=repeat or scale.repeats,
        turns=turns or scale.turns,
        waits=turns or scale.waits,
        mutant_seed=seed,
    )
    stderr = console_on(sys.stderr, highlight=False, markup=False)

    def announce(about: str) -> None:
        """Print which benchmark is starting, if stderr is a terminal.

        This is a plain line, because an animated progress bar would disturb the measurement.
        """
        if stderr.is_terminal:
            stderr.print(f"measuring {about} ...", style="dim")

    results = run_suite(only or names, scale, *programs, announce, other, solutions)
    if as_json:
        click.echo(msgspec.json.encode(results))
    else:
        print_results(results)
    if document is not None:
        from ringscope.benchmarks.document import renew

        renew(document, results)
    if plots is not None:
        from ringscope.benchmarks.document import draw

        for path in draw(results, plots):
            stderr.print(str(path), soft_wrap=True)


def _check_names(names: Sequence[str]) -> None:
    from ringscope.benchmarks.suite import BENCHMARKS

    for name in names:
        if name not in BENCHMARKS:
            known = ", ".join(BENCHMARKS)
            raise click.UsageError(f"there is no benchmark {name}; choose from {known}")


def _find_installation(command: str) -> Path:
    found = shutil.which(command) if command else None
    if not found:
        raise BadInput(
            f"cannot run {command}; pass the path of the other installation's .venv/bin/ringscope"
        )
    return Path(found).absolute()


def _list_default_benchmarks(document: Path | None, *, is_comparison: bool) -> Sequence[str]:
    """Return the benchmarks to run without --only. Raises `BadInput` for an unmarked `document`."""
    from ringscope.benchmarks.suite import BENCHMARKS, ON_REQUEST

    if document is not None:
        from ringscope.benchmarks.document import NEEDED, has_marks

        if not has_marks(document.read_text("utf-8", "replace")):
            raise BadInput(
                f"{document} has no <!-- figures --> marker; pass performance.md from a clone"
            )
        return NEEDED
    if is_comparison:
        return ("waits", "rewind", "page")
    return tuple(name for name in BENCHMARKS if name not in ON_REQUEST)


def _choose_scale(*, is_quick: bool, is_documented: bool) -> Scale:
    if is_quick:
        return QUICK
    return DOCUMENTED if is_documented else FULL


def references(
    program: Path | None, with_9000: Path | None
) -> tuple[Reference | None, Reference | None]:
    """Try out the two builds of the course's C++ program that benchmarks compare Ringscope with.

    `program` performs the usual 100 creates, and `with_9000` performs 9,000. Returns a runnable
    wrapper for each path, or None for None. Raises `ReferenceFailedError` if a build does not work.
    """
    with TemporaryDirectory(prefix="ringscope-bench-") as scratch:
        folder = Path(scratch)
        known = None if program is None else recognise(program, folder / "100", perf_counter)
        if with_9000 is None:
            return known, None
        large = recognise(with_9000, folder / "9000", perf_counter)
        done = large.created(folder / "9000")
        if done <= INSERTS:
            raise ReferenceFailedError(
                f"{with_9000} has logged only {done} creates, so it was not built with "
                f"NUMBER_OF_INSERTS set to {FULL.inserts}"
            )
        return known, replace(large, inserts=FULL.inserts)


def print_results(results: BenchmarkResults) -> None:
    """Print the benchmark tables, a description of the machine, and what was not measured."""
    console = console_on(sys.stdout, highlight=False)
    if not console.is_terminal:
        console.width = 150  # This is wide enough for the notes.
    titles = {
        "ratio": "Speed-up compared with the reference program",
        "against": "Speed-up compared with the other installation",
    }
    tables: dict[str, list[Measurement]] = {title: [] for title in (*titles.values(), "Figures")}
    for figure in results.figures:
        prefix = figure.name.partition(".")[0]
        tables[titles.get(prefix, "Figures")].append(figure)
    for title, figures in tables.items():
        if figures:
            console.print(_table(title, figures))
    machine = results.machine
    kernels = "compiled kernels" if machine.compiled else "kernels not compiled"
    console.print(
        f"{machine.cores} cores, {machine.memory:g} GB, {machine.processor}; "
        f"Python {machine.python}, numpy {machine.numpy}, {kernels}",
        markup=False,
    )
    for skipped in results.missing:
        console.print(f"Not measured: {skipped.name}: {skipped.why}", markup=False)


def _table(title: str, figures: Sequence[Measurement]) -> Table:
    table = Table(title=title, title_justify="left", box=SIMPLE_HEAD, pad_edge=False)
    table.add_column("Name", no_wrap=True)
    table.add_column("Median", justify="right", no_wrap=True)
    table.add_column("Lowest to highest", no_wrap=True)
    table.add_column("Target", no_wrap=True)
    table.add_column("Note")
    for figure in figures:
        colour = {True: "green", False: "red", None: "default"}[figure.met]
        median = f"[{colour}]{number(figure.median)} {figure.unit}[/]"
        if figure.repeats > 1:
            spread = f"{number(figure.low, 3)} to {number(figure.high, 3)}"
        else:
            spread = "once"
        target = f"[{colour}]{figure.target or ''}[/]"
        table.add_row(figure.name, median, spread, target, escape(figure.note))
    return table
