"""Measure many runs, over parameters and seeds, on all local cores or on a cluster."""

__lazy_modules__ = [
    "ringscope.notebook.resuming",
    "ringscope.peers.python.loading.code",
    "ringscope.support.parallel.pool",
]

import logging
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import AbstractContextManager, closing, nullcontext, suppress
from functools import partial
from itertools import groupby
from numbers import Integral
from os import PathLike, urandom
from time import process_time
from typing import Any

from ringscope.analysis.runs.sweep import combinations, merge_columns, note_empty, note_varied
from ringscope.checking.history.measures import Measure, Numbers
from ringscope.notebook.errors import briefly, check_executor, check_types
from ringscope.notebook.fingerprint import fingerprint
from ringscope.notebook.loading import Loaded
from ringscope.notebook.measuring import FAILED_RUN, AnyMeasure, apply_measures, is_shipped
from ringscope.notebook.progress import ProgressLine
from ringscope.notebook.resuming import RecordedMeasuring, ResumeFile
from ringscope.notebook.run import ScenarioSource, load_quietly
from ringscope.notebook.tables import table
from ringscope.peers.python.loading.code import in_place_of_loaded
from ringscope.simulation.determinism import check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import RunName
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.simulation.scenario.rules import OLDEST_RULES
from ringscope.simulation.scenario.run_id import run_id
from ringscope.simulation.scenario.settings import MAX_SEED, ScenarioSettings
from ringscope.support.intake.decoding import NotedText
from ringscope.support.intake.values import UnreadableError, read_choice, read_range, read_whole
from ringscope.support.parallel.map import map_parallel
from ringscope.support.parallel.pool import reused_pool
from ringscope.support.tracebacks import brief

#: A context manager that provides an executor, or None to work in this process. It is entered only
#: when the work begins.
Workers = AbstractContextManager[Executor | None]
#: A function of `work` and `runs` that yields `work(run)` for each run in order.
type Mapper = Callable[..., Generator[Any]]

#: The maximum number of runs that a worker gets at once. A sweep with at most this many runs stays
#: in this process.
BATCH = 20
#: The minimum number of batches. With fewer, a few long runs could leave most workers idle.
_MIN_BATCHES = 16
#: `map_on_demand` first times runs in this process for `_TRIAL_SECONDS` CPU seconds. It starts
#: workers only if the remaining runs would take more than `_MIN_PARALLEL_SECONDS` CPU seconds.
_TRIAL_SECONDS = 0.3
_MIN_PARALLEL_SECONDS = 1.5
DEFAULT_SEEDS = range(1, 101)


def sweep(
    scenario: ScenarioSource,
    *measures: AnyMeasure | str,
    seeds: Iterable[int] | str = DEFAULT_SEEDS,
    executor: Executor | None = None,
    resume: PathLike[str] | str | None = None,
    **values: object,
) -> Any:
    """Run a scenario with every combination of `values` and every seed, and measure each run.

    All combinations use the same seeds, so their results can be compared pairwise. To repeat the
    run of a row, pass its values and seed to `run`.

    Args:
        scenario: The scenario or node to run, in any form that `load` accepts.
        *measures: What to measure: `Measure` classes, names from `rs.measures`, or functions from
            a `Run` to a dict of columns, as in `lambda run: {"worst": run.series.missing.max()}`.
        seeds: The seeds, as numbers or as a string such as `"1-20"`. The default is 1 to 100.
            Alternatively, pass one or several seeds as `seed`, like any other setting.
        executor: A `concurrent.futures` executor, such as `client.get_executor()` for a Dask
            cluster. None uses all cores of this machine, unless the sweep is very small.
        resume: A file that stores the results of each finished run, so that an interrupted sweep
            can continue. A run is repeated if its code has changed, or a file, an environment
            variable or a package that this code uses. None stores nothing.
        **values: Settings and numbers for names such as `$loss`, as for `load`. For a list or
            array, as in `fanout=[1, 2, 3]`, each value is tried. `node=` runs your own code.

    Returns:
        A table with one row per run. Its columns are the keywords that were given as lists, then
        `seed`, then the numbers from the measures.

    Raises:
        ScenarioError: If a combination, a seed or a measure's name is invalid. This is checked
            before anything runs. With `resume`, also if an input has changed during the sweep.
        TypeError: If no measure is given, or if a keyword is neither a setting nor a name.
        KeyboardInterrupt: After Ctrl-C. Its `table` attribute has the rows of the finished runs.
    """
    if not measures:
        raise brief(TypeError("pass at least one measure, such as rs.measures.detection"))
    chosen = list(map(_read_measure, measures))
    check_executor(executor)
    check_types(str | bytes | PathLike | None, "the path of a file", resume=resume)
    try:
        with briefly(KeyboardInterrupt):
            mapper = _make_mapper(executor, chosen, is_resumed=resume is not None)
            return table(*sweep_rows(scenario, chosen, seeds, values, mapper, resume))
    except SweepStopped as stopped:
        raise interrupt_with_table(stopped.columns, stopped.rows) from None


def interrupt_with_table(
    columns: Sequence[str], rows: Sequence[Sequence[object]]
) -> KeyboardInterrupt:
    """Return the `KeyboardInterrupt` to raise after Ctrl-C, with the `rows` so far in its `table`.

    No subclass is used, because Python exits with the status of Ctrl-C only for this exact class.
    """
    stop = KeyboardInterrupt(f"the {len(rows)} finished rows are in sys.last_value.table")
    vars(stop)["table"] = table(columns, rows)
    return brief(stop)


class SweepStopped(KeyboardInterrupt):
    """Raised by `sweep_rows` on Ctrl-C, with the `columns` and `rows` of the finished runs."""

    def __init__(self, columns: list[str], rows: list[list[object]]) -> None:
        self.columns = columns
        self.rows = rows


def _read_measure(given: object) -> AnyMeasure:
    if callable(given):  # A class need not derive from `Measure`, if it has the same methods.
        return given
    if not isinstance(given, str):
        expected = "a subclass of rs.Measure, or a function from a run to a dict"
        raise brief(TypeError(f"a measure must be {expected}, found {given!r}"))
    known = {cls.__name__: cls for cls in Measure.__subclasses__() if is_shipped(cls)}
    try:
        return known[read_choice(given, sorted(known))]
    except UnreadableError as error:
        raise ScenarioError(f"a measure {error}") from None


def read_seeds(seeds: Iterable[int] | str) -> list[int]:
    """Convert numbers, or a range such as "1-20", to a list of seeds without duplicates.

    Raises `ScenarioError` if a seed or the range is invalid. An empty list, or a list with an `int`
    that is too large or negative for a `.conf`, only causes a warning.
    """
    try:
        if isinstance(seeds, str):
            first, last = read_range(seeds, 0, MAX_SEED)
            return list(range(first, last + 1))
        if isinstance(seeds, Iterable):
            numbers: list[int] = _distinct(map(_read_seed, _distinct(seeds)))
            _warn_of_unusual_seeds(numbers)
            return numbers
    except UnreadableError as error:
        raise ScenarioError(f"a seed {error}") from None
    raise ScenarioError(
        "the argument seeds= must be a collection of numbers, such as range(1, 21), found "
        f"{seeds!r}"
    )


def _read_seed(seed: object) -> int:
    return int(seed) if isinstance(seed, Integral) else read_whole(str(seed), 0, MAX_SEED)


def _warn_of_unusual_seeds(seeds: Sequence[int]) -> None:
    warn = logging.getLogger("ringscope").warning
    if not seeds:
        warn("there are no seeds, so nothing is run and the table is empty")
    elif outside := [seed for seed in seeds if not 0 <= seed <= MAX_SEED]:
        warn(
            "seed %d is outside the range 0 to %d, so you cannot repeat the run for this seed "
            "with rs.run",
            outside[0],
            MAX_SEED,
        )


def sweep_rows(
    scenario: ScenarioSource | RunName,
    measures: Sequence[AnyMeasure],
    seeds: Iterable[int] | str,
    values: Mapping[str, object],
    share: Mapper | None = None,
    resume: PathLike[str] | str | None = None,
) -> tuple[list[str], list[list[object]]]:
    """Run a sweep like `sweep`, but return the column names and a list with one row per run.

    `share` may work in parallel. With None, this machine is used. Raises `SweepStopped` on Ctrl-C.
    """
    share = share or _make_mapper(None, measures, is_resumed=resume is not None)
    measures = list({id(measure): measure for measure in measures}.values())  # Not all have a hash.
    measuring = None if resume is None else RecordedMeasuring.of(measures)
    plan = _Plan(scenario, seeds, values, measuring)
    runs = {run.run_id: run for run in plan.runs}
    if resume is None or measuring is None:
        measured = _measure_all(runs, share, measures)
    else:
        with briefly(OSError):
            file = ResumeFile(resume, measuring)
        measured = _measure_missing(runs, share, file)
    results: dict[str, Numbers] = {}
    try:
        with closing(measured):
            for run, numbers in measured:
                plan.check_columns(numbers)
                results[run] = numbers
    except KeyboardInterrupt:
        raise SweepStopped(*plan.tabulate(results)) from None
    except Exception as error:
        if failed := getattr(error, FAILED_RUN, None):
            names, rows = plan.tabulate({failed: {}})
            arguments = (f"{name}={value!r}" for name, value in zip(names, rows[0], strict=True))
            error.add_note(f"in the run with {', '.join(arguments)}")
        raise
    for note in note_empty(measures, [results[run.run_id] for run in plan.runs]):
        logging.getLogger("ringscope").warning("%s", note)
    return plan.tabulate(results)


def _measure_all(
    runs: Mapping[str, RunInputs], share: Mapper, measures: Sequence[AnyMeasure]
) -> Generator[tuple[str, Numbers]]:
    with closing(share(partial(apply_measures, measures), list(runs.values()))) as measured:
        yield from zip(runs, measured, strict=True)


def _measure_missing(
    runs: Mapping[str, RunInputs], share: Mapper, file: ResumeFile
) -> Generator[tuple[str, Numbers]]:
    """Yield the id and the numbers of each run, measuring those that `file` lacks. Close `file`."""
    with closing(file):
        missing = []
        for run in runs.values():
            if (numbers := file.find(run)) is None:
                missing.append(run)
            else:
                yield run.run_id, numbers
        if missing and (unused := file.list_run_ids() - runs.keys()):
            _warn_of_other_rules(missing, unused)
        with closing(share(file.measuring, missing)) as measured:
            for run, (numbers, inputs) in zip(missing, measured, strict=True):
                file.add(run, numbers, inputs)
                yield run.run_id, numbers
        file.check_same_inputs()


class _Plan:
    """The runs of a sweep: one for each combination of `values` and each seed.

    Creating the plan loads and checks all combinations, and logs each warning once. `measuring` is
    None unless the results are stored.
    """

    def __init__(
        self,
        scenario: ScenarioSource | RunName,
        seeds: Iterable[int] | str,
        values: Mapping[str, object],
        measuring: RecordedMeasuring | None,
    ) -> None:
        self._measuring = measuring
        settings = dict(values)
        seeds = _choose_seeds(seeds, settings.pop("seed", None))
        self._varied = _find_varied(settings)
        known = scenario.scenario if isinstance(scenario, RunName) else scenario
        self._logged_notes = set(known.notes) if isinstance(known, Scenario) else set()
        self._varied_names: set[str] = set()
        self.runs: list[RunInputs] = []
        self._parameters: list[dict[str, object]] = []  # The first cells of each run's row.
        labels = _labels([node for node in self._varied.get("node", ()) if isinstance(node, type)])
        numbers = read_seeds(seeds)
        for tried in combinations(self._varied):
            loaded, _, filled = self._load(scenario, settings | tried)
            for name in tried.keys() & filled.keys():
                tried[name] = filled[name]  # The table shows "10%" as 0.1.
                self._varied_names.add(name)
            node = tried.get("node")
            if isinstance(node, type):
                tried["node"] = labels[node]
            self.runs += [RunInputs.of(loaded, seed) for seed in numbers]
            self._parameters += [tried | {"seed": seed} for seed in numbers]

    def _load(self, scenario: ScenarioSource | RunName, settings: dict[str, Any]) -> Loaded:
        timeline = settings.pop("timeline", "")
        loaded, parser_notes, numbers = load_quietly(scenario, timeline, settings)
        if self._measuring and loaded.code:
            copy = self._measuring.renew(loaded.code)
            if copy.scenario != loaded.code.scenario:  # It comes from a file that has changed.
                with in_place_of_loaded(copy):
                    loaded, parser_notes, numbers = load_quietly(scenario, timeline, settings)
        check_scenario(loaded)  # A saved run is not exempt, because a table has no room for this.
        fields = self._varied.keys() - numbers.keys()
        notes = dict.fromkeys([*parser_notes, *note_varied(loaded, fields)])
        new_notes = tuple(note for note in notes if note not in self._logged_notes)
        NotedText(loaded.text, new_notes).log_notes(loaded.name)
        self._logged_notes.update(new_notes)
        check_determinism(loaded)
        return Loaded(loaded, new_notes, numbers)

    def check_columns(self, measured: Numbers) -> None:
        """Raise `ScenarioError` if a varied name is also a column that a measure has returned."""
        if shared := self._varied_names.intersection(measured):
            name = min(shared)
            raise ScenarioError(
                f"the name ${name} and a measure would both have the column {name}; rename "
                f"${name} in the scenario, for example to $my_{name}"
            )

    def tabulate(self, results: Mapping[str, Numbers]) -> tuple[list[str], list[list[object]]]:
        """Return the column names, and a row for each run whose id is in `results`."""
        rows = [
            merge_columns([parameters, results[run.run_id]])
            for parameters, run in zip(self._parameters, self.runs, strict=True)
            if run.run_id in results
        ]
        measured = [name for row in rows for name in row]
        names = _distinct([*self._varied, "seed", *measured])
        return names, [list(map(row.get, names)) for row in rows]


def _choose_seeds(seeds: Iterable[int] | str, setting: Any) -> Iterable[int] | str:
    """Return the argument `seeds`, or the values of the `setting` that is passed as `seed=`."""
    if setting is None:
        return seeds
    if seeds is not DEFAULT_SEEDS:
        raise ScenarioError("pass either the argument seed= or the argument seeds=, not both")
    given = _distinct(setting) if _is_several(setting) else [setting]
    return [ScenarioSettings.seed if seed is None else seed for seed in given]


def _find_varied(settings: Mapping[str, object]) -> dict[str, list[Any]]:
    """Return the values to try for each setting that is given as a list. Warn if one is empty."""
    varied = {name: _distinct(value) for name, value in settings.items() if _is_several(value)}
    empty = [name for name, choices in varied.items() if not choices]
    if empty:
        warning = (
            f"the argument {empty[0]}= has no value to try, so nothing is run and the table is "
            "empty"
        )
        logging.getLogger("ringscope").warning("%s", warning)
    return varied


def _warn_of_other_rules(missing: Sequence[RunInputs], stored_ids: set[str]) -> None:
    """Warn if runs are about to be repeated only because their stored results have older rules."""
    for rules in reversed(range(OLDEST_RULES, missing[0].scenario.rules)):
        for scenario, runs in groupby(missing, lambda run: run.scenario):
            with suppress(ScenarioError):  # The scenario may need the newer rules.
                older = scenario.with_(rules=rules)
                if any(run_id(older, run.seed) in stored_ids for run in runs):
                    warning = (
                        f"the stored results follow rules {rules}, but this sweep follows rules "
                        f"{scenario.rules}, so these runs start again; to use the stored results, "
                        f"add the line `RULES: {rules}` to the scenario, or pass `--vary "
                        f"RULES={rules}` (in Python, rules={rules})"
                    )
                    logging.getLogger("ringscope").warning("%s", warning)
                    return


def _labels(nodes: Sequence[type]) -> dict[type, str]:
    """Return each node class's name, with a number added if several classes share that name."""
    labels = {}
    for node in nodes:
        alike = [other for other in nodes if other.__name__ == node.__name__]
        labels[node] = node.__name__
        if len(alike) > 1:
            labels[node] += f" {alike.index(node) + 1}"
    return labels


def _is_several(value: object) -> bool:
    return isinstance(value, Iterable) and not isinstance(value, str | bytes)


def _distinct(values: Any) -> list[Any]:
    """Return `values` without duplicates, converting numpy and pandas values to Python types."""
    return list(dict.fromkeys(values.tolist() if hasattr(values, "tolist") else values))


# --- sharing the work -----------------------------------------------------------------------------


def map_runs[Item, Result](
    work: Callable[[Item], Result], runs: Sequence[Item], workers: Workers
) -> Generator[Result]:
    """Yield `work(run)` for each run in order, computed by `workers`, and show the progress."""
    batch = min(BATCH, max(1, len(runs) // _MIN_BATCHES))
    with (
        ProgressLine() as line,
        workers as executor,
        closing(map_parallel(work, runs, executor, batch)) as results,
    ):
        for done, result in enumerate(results, 1):
            yield result
            # The results of a batch arrive together, and only its last count is up to date.
            if done % batch == 0 and done < len(runs):
                line.show(f"{done:,} of {len(runs):,} runs")


def map_on_demand[Item, Result](
    work: Callable[[Item], Result], runs: Sequence[Item], workers: Workers
) -> Generator[Result]:
    """Yield `work(run)` for each run in order, and start `workers` only if that seems worthwhile.

    The first runs are done in this process, to estimate how long the others will take.
    """
    begun = process_time()
    for done, run in enumerate(runs):
        seconds = process_time() - begun
        would_take_long = seconds * (len(runs) - done) > _MIN_PARALLEL_SECONDS * done
        if seconds >= _TRIAL_SECONDS and would_take_long:
            yield from map_runs(work, runs[done:], workers)
            return
        yield work(run)


def _make_mapper(
    executor: Executor | None, measures: Sequence[AnyMeasure], *, is_resumed: bool
) -> Mapper:
    if is_resumed:
        # Earlier workers may have other modules, variables and cached files than new ones.
        return partial(map_on, executor, code=urandom(8).hex())
    fingerprints = [fingerprint(measure) for measure in measures if not is_shipped(measure)]
    return partial(map_on, executor, code=" ".join(fingerprints))


def map_on[Item, Result](
    executor: Executor | None, work: Callable[[Item], Result], runs: Sequence[Item], code: str = ""
) -> Generator[Result]:
    """Map `work` over `runs` on `executor`, or on a local process pool if there are many runs.

    `code` is a fingerprint of the user's code. A pool is reused only for the same fingerprint.
    """
    if executor is not None or len(runs) <= BATCH:
        return map_runs(work, runs, nullcontext(executor))
    return map_runs(work, runs, reused_pool(code))
