"""`ringscope sweep`: measure runs over parameters and seeds, and write the results as CSV."""

__lazy_modules__ = [
    "ringscope.checking.history",
    "ringscope.notebook.sweep",
    "ringscope.simulation.run_name",
    "ringscope.simulation.scenario",
    "ringscope.simulation.scenario.settings",
]

import csv
import re
from codecs import getwriter
from collections.abc import Mapping, Sequence
from functools import partial
from pathlib import Path
from typing import Any

import click

from ringscope.checking.history import measures as known
from ringscope.cli.grade import join_seeds, number_range
from ringscope.cli.group import BadInput, jobs_option, main, warn_of_ignored_options
from ringscope.cli.parallel import dask_option, open_executor
from ringscope.cli.scenarios import announce, load, split_assignment, takes_runs
from ringscope.notebook.sweep import (
    DEFAULT_SEEDS,
    SweepStopped,
    map_on_demand,
    map_runs,
    sweep_rows,
)
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.settings import word_of
from ringscope.support.intake.values import RANGE_SIGN, UnreadableError, read_list
from ringscope.support.output import check_output
from ringscope.support.parallel.start import usable_cores

#: The names of the built-in measures. They are repeated here so that `--help` need not import the
#: simulation. A test checks that the list is complete.
MEASURES = (
    "availability", "balance", "detection", "false_alarms", "hops", "messages", "outcomes",
    "recovery", "staleness", "traffic",
)  # fmt: skip
_VARY_USAGE = "--vary needs a name and its values, as in FANOUT=1,2,3"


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
    "--since",
    metavar="TICK",
    type=click.IntRange(min=0),
    help="For availability, count only the operations that start from this tick on.",
)
@click.option(
    "--vary",
    "varied",
    metavar="KEY=A,B",
    multiple=True,
    help=(
        "Try each of these values for a setting, a node's constant or a name such as $loss, as in "
        "FANOUT=1,2,3 or loss=0.1,0.3. You can repeat this option."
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
    since: int | None,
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
    chosen = {measure: getattr(known, measure) for measure in measures}
    if since is not None:
        if "availability" not in chosen:
            raise BadInput("--since applies only to availability; add --measure availability")
        chosen["availability"] = partial(known.availability, since=since)
    if out.name != "-":
        check_output(out.name, "csv")
    lists = list(map(_parse_vary, varied))
    first = name.with_numbers({key: words[0] for key, words in lists})
    [scenario] = load([first])
    jobs = jobs or usable_cores()
    announce([scenario], jobs)
    values = _read_values(lists, first)
    _refuse_if_also_set(values, name, scenario)
    for field in ("node", "membership"):
        if field in values:
            warn_of_ignored_options(f"--vary sets the {field} of each run", field)
    tried = join_seeds(seeds) if seeds else DEFAULT_SEEDS
    share = partial(map_on_demand if dask is None else map_runs, workers=open_executor(jobs, dask))
    source = first if first.numbers else scenario
    try:
        _write(out, *sweep_rows(source, list(chosen.values()), tried, values, share, resume))
    except SweepStopped as stopped:
        if stopped.rows:
            _write(out, stopped.columns, stopped.rows)
        raise


def _write(out: Any, columns: list[str], rows: list[list[object]]) -> None:
    csv.writer(getwriter("utf-8")(out), lineterminator="\n").writerows([columns, *rows])


def _parse_vary(text: str) -> tuple[str, list[str]]:
    """Split a `--vary` value such as "FANOUT=1-3,5" into the key as typed and a word per value."""
    usage = f"{_VARY_USAGE}, but you gave {text!r}"
    key, listed = split_assignment(text)
    try:
        words = read_list(listed)
    except UnreadableError as error:
        raise BadInput(f"{usage}; {error.advice}") from None
    if not key or not all(words):
        raise BadInput(usage)
    values = list[str]()
    for word in words:
        if re.fullmatch(rf"\d+ ?{RANGE_SIGN} ?\d+", word):
            values += map(str, number_range(word, "--vary"))
        else:
            values.append(word)
    return key, values


def _read_values(lists: Sequence[tuple[str, list[str]]], name: RunName) -> dict[str, list[str]]:
    """Return the values of the `lists` of `--vary` by the keywords of `rs.sweep`."""
    values: dict[str, list[str]] = {}
    for key, words in lists:
        if name.has_name(key):
            values.setdefault(key.lower(), []).extend(words)
            continue
        try:
            setting = name.get_setting(key, name.scenario)
        except ScenarioError as error:
            raise BadInput(f"{_VARY_USAGE}, but {error}") from None
        if name.has_name(setting.field):
            raise BadInput(
                f"{setting.name} and ${setting.field} would both have the column {setting.field}; "
                f"write --vary {setting.field}=… for the name, or rename it in the scenario"
            )
        for word in words:
            is_number = re.fullmatch(r"[0-9.e-]+", word)
            # Normalize the spelling, so that the table shows the parsed value.
            value = word if is_number else word_of(setting.read(word))
            values.setdefault(setting.field, []).append(value)
    return values


def _refuse_if_also_set(values: Mapping[str, object], name: RunName, scenario: Scenario) -> None:
    fixed = [key for key, _ in name.numbers]
    fixed += [name.get_setting(key, scenario).field for key, _ in name.settings]
    for keyword in fixed:
        if keyword == "seed":
            raise BadInput("each run of a sweep has its own seed; use --seeds instead of --set")
        if keyword in values:
            raise BadInput(f"both --set and --vary give a value for {keyword}; remove one of them")
