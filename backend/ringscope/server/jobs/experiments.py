"""Run an experiment: measure a scenario over many settings and seeds, and stream the results."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

import msgspec

from ringscope.analysis.runs.sweep import MeasureClass, combinations, measure_run, note_varied
from ringscope.checking.history.measures import COMPARED, availability, hops, recovery, staleness
from ringscope.peers.python.loading.files import find_node
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import as_invalid, invalid
from ringscope.simulation.determinism import check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.run_name import ConfText, RunName
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.support.intake.decoding import NotedText
from ringscope.support.testcases import BUILT_IN

#: Settings that cannot be varied. The seed is varied anyway, and `NODE` would select code to run.
_FIXED_SETTINGS = ("SEED", "NODE")
#: The minimum time between two progress reports, in seconds.
_REPORT_SECONDS = 0.25


class MeasuredRun(msgspec.Struct, frozen=True):
    """One run of an experiment: the `values` that were varied, the seed, and the measures."""

    values: Mapping[str, str]
    seed: int
    numbers: Mapping[str, int | float | None]


class ExperimentProgress(msgspec.Struct, frozen=True):
    """A progress report of an experiment.

    Attributes:
        runs: The runs that were measured since the previous report.
        error: Why the experiment stopped early, or null.
        notes: Warnings about scenario lines and varied settings that have no effect. A report with
            notes is sent before any runs.
    """

    runs: Sequence[MeasuredRun]
    error: str | None = None
    notes: Sequence[str] = ()


class NamedText(msgspec.Struct, frozen=True):
    """A scenario with names such as `$loss`, which must be filled again for each combination.

    Attributes:
        node: The reference of the node that replaces the text's own, `built-in`, or None.
        membership: The protocol that replaces the text's own, or None.
        varied: The keys of `vary` that are names, with or without `$`.
        numbers: The values of the other names.
    """

    text: str
    node: str | None
    membership: str | None
    varied: Sequence[str]
    numbers: Mapping[str, int | float | str]

    def fill(self, name: str, values: Mapping[str, str]) -> RunName:
        """Return the run of the scenario `name` with those `values` that are for its names."""
        is_built_in = self.node == BUILT_IN
        code = find_node(self.node) if self.node and not is_built_in else None
        run = RunName(ConfText(name, self.text), code, self.membership, is_built_in=is_built_in)
        numbers = dict(self.numbers) | {key: values[key] for key in self.varied}
        return run.with_numbers({key.removeprefix("$"): value for key, value in numbers.items()})


@task("experiments")
def measure_experiment(
    context: TaskContext,
    text: str,
    name: str,
    vary: Mapping[str, Sequence[str]],
    seeds: int,
    limits: ServerLimits,
    named: NamedText | None = None,
    since: int = 0,
) -> Iterator[ExperimentProgress]:
    """Measure every combination of the values in `vary` with seeds 1 to `seeds`.

    All combinations are validated first. They are then run seed by seed, so that all curves of a
    plot fill in evenly. The results are yielded in batches. If the scenario has names, `named` is
    their source, and `text` is the result of filling them with the first values. The availability
    counts the operations from the tick `since` on.
    """
    scenario = parse_scenario(text, name)
    settings = _list_settings(scenario, vary, named)
    fields = [scenario.settings[setting].field for setting in settings]
    variants = []
    for values in combinations(vary):
        filled = scenario
        if named:
            with as_invalid(ScenarioError, "invalid-scenario"):
                run = named.fill(name, values)
                run.check_keeps_names(fields)
                limits.check_text(run.filled_text, name)
                filled = run.scenario
        variants.append((values, _varied(filled, values, settings, limits)))
        context.yield_now()
    notes = (
        note
        for _, variant in variants
        for note in (*variant.idle_words, *note_varied(variant, fields))
    )
    if sentences := NotedText(text, tuple(dict.fromkeys(notes))).sentences(name):
        yield ExperimentProgress([], notes=sentences)
    later_availability = partial(availability, since=since)
    measures: list[MeasureClass] = [*COMPARED, staleness, later_availability, recovery]
    # Counting hops requires tracing every message. That is only worth the cost for a node that
    # defines its own ring layout.
    if getattr(scenario.code, "layout", None):
        measures.append(hops)
    runs = list[MeasuredRun]()
    reported = context.now()
    for seed in range(1, seeds + 1):
        for values, variant in variants:
            numbers = measure_run(measures, RunInputs.of(variant, seed))
            runs.append(MeasuredRun(values, seed, numbers))
            context.yield_now()
            if context.now() - reported >= _REPORT_SECONDS:
                yield ExperimentProgress(runs)
                runs = []
                reported = context.now()
    yield ExperimentProgress(runs)


def _list_settings(scenario: Scenario, keys: Iterable[str], named: NamedText | None) -> list[str]:
    """Return the `keys` that are not names. Raises `ProblemError` if one cannot be varied."""
    names = [*named.varied, *named.numbers] if named else []
    settings = [key for key in keys if key not in names]
    variable = [setting for setting in scenario.settings if setting not in _FIXED_SETTINGS]
    if unknown := [setting for setting in settings if setting not in variable]:
        choices = [f"${key.removeprefix('$')}" for key in names] + variable
        raise invalid(f"{unknown[0][:40]!r} cannot be varied; choose from {', '.join(choices)}")
    return settings


def _varied(
    scenario: Scenario, values: Mapping[str, str], settings: Sequence[str], limits: ServerLimits
) -> Scenario:
    """Return `scenario` with the `values` of `settings`. Raises `ProblemError` if it is invalid."""
    try:
        # Parse the values first. If they were inserted as text, they could add extra lines.
        known = scenario.settings
        fields: dict[str, Any] = {known[k].field: known[k].read(values[k]) for k in settings}
        varied = scenario.with_(**fields)
        limits.check(varied)
        check_scenario(varied)
        check_determinism(varied)
    except ScenarioError as error:
        tried = " and ".join(f"{setting} {value}" for setting, value in values.items())
        raise invalid(f"with {tried}: {error.reason}", "invalid-scenario") from None
    return varied
