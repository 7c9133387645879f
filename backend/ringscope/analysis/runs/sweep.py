"""Helpers for sweeps, which measure many runs with different seeds and settings.

The library, the command line and the server all use them.
"""

import logging
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from functools import cache, partial
from itertools import product
from typing import Any

from ringscope.checking.history.measures import Measure, Numbers
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.peers.python.values import describe
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import EventObserver, deferred_gc
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words
from ringscope.support.user_classes import own_members

#: A subclass of `Measure`, or a `partial` of one, such as `availability(since=100)`.
type MeasureClass = Callable[[Scenario], Measure]


def without_arguments(measure: object) -> Any:
    """Return the class or function of a `partial`, and any other `measure` unchanged."""
    while isinstance(measure, partial):
        measure = measure.func
    return measure


def combinations[T](values: Mapping[str, Sequence[T]]) -> list[dict[str, T]]:
    """Return every way to choose one value for each name; the last name varies fastest."""
    return [dict(zip(values, chosen, strict=True)) for chosen in product(*values.values())]


def note_varied(variant: Scenario, fields: Collection[str]) -> list[str]:
    """Return a note for each swept setting in `fields` that has no effect in `variant`."""
    settings = variant.settings.values()
    return variant.note_settings([setting.name for setting in settings if setting.field in fields])


def note_empty(measures: Sequence[object], runs: Sequence[Numbers]) -> list[str]:
    """Return sentences that explain why a measured column has no value in any of the `runs`.

    Only columns for which one of the `measures` gives a reason in `why_empty` are explained.
    """
    classes = map(without_arguments, measures)
    reasons = {name: why for cls in classes for name, why in getattr(cls, "why_empty", ())}
    by_reason: dict[str, list[str]] = {}
    for name, why in reasons.items():
        values = [run[name] for run in runs if name in run]
        if values and all(value is None for value in values):
            by_reason.setdefault(why, []).append(name)
    return [f"{join_words(names)} cannot be measured: {why}" for why, names in by_reason.items()]


def measure_run(measures: Sequence[MeasureClass], run: RunInputs) -> Numbers:
    """Compute `run`, and return the results of all `measures` by column name.

    For a user's node, the column `errors` counts its exceptions and invariant violations.
    """
    return merge_columns(list_results(measures, run))


def list_results(
    measures: Sequence[MeasureClass], run: RunInputs, also: Sequence[EventObserver] = ()
) -> list[Numbers]:
    """Compute `run`, and return the result of each measure, and then the columns about its node.

    The observers in `also` receive the same events as the measures.
    """
    before = _class_state(measures)
    observers = [measure(run.scenario) for measure in measures]
    errors = NodeErrors()
    needs_messages = any(observer.needs_messages for observer in observers)
    with deferred_gc():
        run.run([*observers, errors, *also], trace=needs_messages)
    for name, value in _class_state(measures).items():
        if before.get(name) != value:
            _warn_of_sharing(name)
    of_node = {"errors": len(errors.events)} if run.scenario.code else {}
    return [*map(_result_of, observers), of_node]


def _result_of(measure: Measure) -> Numbers:
    numbers = measure.result()
    if not hasattr(numbers, "items"):
        from ringscope.support.tracebacks import brief

        name = type(measure).__name__
        message = f"{name}.result() must return a dict such as {{'crashes': 3}}, found {numbers!r}"
        raise brief(TypeError(message))
    return numbers


def _class_state(measures: Sequence[MeasureClass]) -> dict[str, str]:
    """Describe the class attributes of `measures`, so that we can detect if a run changes them.

    Such a change would leak into other runs.
    """
    return {
        f"{cls.__name__}.{name}": describe(value)
        for cls in map(without_arguments, measures)
        for name, value in own_members(cls, Measure).items()
        if not callable(value)
    }


@cache  # The cache limits the warning to once per name.
def _warn_of_sharing(name: str) -> None:
    sentence = (
        f"the measure changes {name}, but all runs share this value; create the value in "
        "__init__() instead, as an attribute of self"
    )
    logging.getLogger("ringscope").warning("%s", sentence)


def merge_columns[T](parts: Iterable[Mapping[str, T]]) -> dict[str, T]:
    """Merge mappings of columns into one row.

    Raises `ValueError` if two of them have different values for the same column name.
    """
    row: dict[str, T] = {}
    for part in parts:
        for name, value in part.items():
            if name in row and row[name] != value:
                from ringscope.support.tracebacks import brief

                raise brief(
                    ValueError(f"two columns are called {name}; rename the column in your measure")
                )
            row[name] = value
    return row
