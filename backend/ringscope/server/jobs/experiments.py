"""Run an experiment: measure a scenario over many settings and seeds, and stream the results."""

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

import msgspec

from ringscope.analysis.runs.sweep import combinations, measure_run, note_varied
from ringscope.checking.history.measures import COMPARED, hops, staleness
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import invalid
from ringscope.simulation.determinism import check_determinism
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError, parse_scenario
from ringscope.simulation.scenario.framework_limits import check_scenario
from ringscope.support.intake.decoding import NotedText

_MEASURES = (*COMPARED, staleness)
#: Settings that cannot be varied. The seed is varied anyway, and `NODE` would select code to run.
_FIXED_SETTINGS = ("SEED", "NODE")
#: The minimum time between two progress reports, in seconds.
_REPORT_SECONDS = 0.25


class MeasuredRun(msgspec.Struct, frozen=True):
    """One run of an experiment: the `values` of the varied settings, the seed, and the measures."""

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


@task("experiments")
def measure_experiment(
    context: TaskContext,
    text: str,
    name: str,
    vary: Mapping[str, Sequence[str]],
    seeds: int,
    limits: ServerLimits,
) -> Iterator[ExperimentProgress]:
    """Measure every combination of the settings in `vary` with seeds 1 to `seeds`.

    All combinations are validated first. They are then run seed by seed, so that all curves of a
    plot fill in evenly. The results are yielded in batches.
    """
    scenario = parse_scenario(text, name)
    variable = [setting for setting in scenario.settings if setting not in _FIXED_SETTINGS]
    if unknown := [setting for setting in vary if setting not in variable]:
        raise invalid(f"{unknown[0][:40]!r} cannot be varied; choose from {', '.join(variable)}")
    variants = [(values, _varied(scenario, values, limits)) for values in combinations(vary)]
    fields = [scenario.settings[setting].field for setting in vary]
    notes = (
        note
        for _, variant in variants
        for note in (*variant.idle_words, *note_varied(variant, fields))
    )
    if sentences := NotedText(text, tuple(dict.fromkeys(notes))).sentences(name):
        yield ExperimentProgress([], notes=sentences)
    # Counting hops requires tracing every message. That is only worth the cost for a node that
    # defines its own ring layout.
    measures = (*_MEASURES, hops) if getattr(scenario.code, "layout", None) else _MEASURES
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


def _varied(scenario: Scenario, values: Mapping[str, str], limits: ServerLimits) -> Scenario:
    """Return `scenario` with the given settings. Raises `ProblemError` if the result is invalid."""
    try:
        # Parse the values first. If they were inserted as text, they could add extra lines.
        known = scenario.settings
        fields: dict[str, Any] = {known[k].field: known[k].read(v) for k, v in values.items()}
        varied = scenario.with_(**fields)
        limits.check(varied)
        check_scenario(varied)
        check_determinism(varied)
    except ScenarioError as error:
        tried = " and ".join(f"{setting} {value}" for setting, value in values.items())
        raise invalid(f"with {tried}: {error.reason}", "invalid-scenario") from None
    return varied
