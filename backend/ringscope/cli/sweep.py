"""`ringscope sweep`: measure runs over parameters and seeds, and write the results as CSV."""

__lazy_modules__ = [
    "ringscope.checking.history",
    "ringscope.checking.history.measures",
    "ringscope.notebook.sweep",
    "ringscope.simulation.run_name",
    "ringscope.simulation.scenario.settings",
]

import csv
import re
from codecs import getwriter
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from typing import Any

import click

from ringscope.checking.history import measures as known
from ringscope.checking.history.measures import Measure
from ringscope.cli.grade import join_seeds, number_range
from ringscope.cli.group import BadInput, jobs_option, main, warn_of_ignored_options
from ringscope.cli.parallel import dask_option, open_executor
from ringscope.cli.scenarios import announce, load, takes_runs
from ringscope.notebook.sweep import (
    DEFAULT_SEEDS,
    SweepStopped,
    map_on_demand,
    map_runs,
    sweep_rows,
)
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario.settings import OTHER_NAMES, Setting, word_of
from ringscope.support.intake.values import RANGE_SIGN, UnreadableError, read_choice, read_list
from ringscope.support.output import check_output
from ringscope.support.parallel.start import usable_cores

#: The names of the built-in measures. They are repeated here so that `--help` need not import the
#: simulation. A test checks that the list is complete.
MEASURES = (
    "balance", "detection", "false_alarms", "hops", "messages", "outcomes", "staleness", "traffic",
)  # fmt: skip


@main.command()
@takes_runs(has_seed=False)
@click.option(
    "--measure",
    "measures",
    type=click.Choice(MEASURES),
    multiple=True,
    required=True,
    help="Choose what to measure. You can repeat this option.",
)
@click.option(
    "--vary",
    "varied",
    metavar="KEY=A,B",
    multiple=True,
    help=(
        "Try each of these values for a setting or a node's constant, as in FANOUT=1,2,3. You can "
        "repeat this option."
    ),
)
@click.option(
    "--seeds",
    metavar="A-B",
    multiple=True,
    help="Run each combination of values with the seeds from A to B (default: 1-100).",
)
@click.option(
    "--out",
    type=click.File("wb", lazy=True),
    default="-",
    help="Write to this file (default: standard output).",
)
@click.option(
    "--resume",
    metavar="FILE",
    type=click.Path(dir_okay=False, path_type=Path),
    help="Save finished runs in FILE, and skip the runs that are already saved there.",
)
@jobs_option
@dask_option
def sweep(
    name: RunName,
    measures: tuple[str, ...],
    varied: tuple[str, ...],
    seeds: tuple[str, ...],
    out: Any,
    resume: Path | None,
    jobs: int | None,
    dask: str | None,
) -> None:
    """Run a scenario with many parameters and seeds, and measure each run.

    Writes the results as CSV, with one row for each run.

    \b
    ringscope sweep singlefailure --measure detection --vary FANOUT=1,2,3 --vary T_FAIL=5,10
    """
    if out.name != "-":
        check_output(out.name, "csv")
    [scenario] = load([name])
    jobs = jobs or usable_cores()
    announce([scenario], jobs)
    chosen: list[type[Measure]] = [getattr(known, measure) for measure in measures]
    values: dict[str, list[str]] = {}
    for field, choices in (_parse_vary(text, scenario.settings) for text in varied):
        values.setdefault(field, []).extend(choices)
    for field in ("node", "membership"):
        if field in values:
            warn_of_ignored_options(f"--vary sets the {field} of each run", field)
    tried = join_seeds(seeds) if seeds else DEFAULT_SEEDS
    share = partial(map_on_demand if dask is None else map_runs, workers=open_executor(jobs, dask))
    try:
        _write(out, *sweep_rows(scenario, chosen, tried, values, share, resume))
    except SweepStopped as stopped:
        if stopped.rows:
            _write(out, stopped.columns, stopped.rows)
        raise


def _write(out: Any, columns: list[str], rows: list[list[object]]) -> None:
    csv.writer(getwriter("utf-8")(out), lineterminator="\n").writerows([columns, *rows])


def _parse_vary(text: str, settings: Mapping[str, Setting]) -> tuple[str, list[str]]:
    """Parse a `--vary` value such as "FANOUT=1,2,3" into a `Scenario` field and its values."""
    usage = f"--vary needs a name and its values, as in FANOUT=1,2,3, but you gave {text!r}"
    name, _, listed = text.replace(":", "=", "=" not in text).partition("=")
    try:
        name = read_choice(name, [*settings, *OTHER_NAMES])
        words = read_list(listed)
    except UnreadableError as error:
        raise BadInput(
            f"{usage}; {error.advice or 'the keys are ' + ', '.join(settings)}"
        ) from None
    if not all(words):
        raise BadInput(usage)
    setting = settings[OTHER_NAMES.get(name, name)]
    values = list[str]()
    for word in words:
        if re.fullmatch(rf"\d+ ?{RANGE_SIGN} ?\d+", word):
            values += map(str, number_range(word, "--vary"))
        elif re.fullmatch(r"[0-9.e-]+", word):
            values.append(word)
        else:  # Normalize the spelling, so that the table shows the parsed value.
            values.append(word_of(setting.read(word)))
    return setting.field, values
