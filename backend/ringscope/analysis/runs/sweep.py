"""Helpers for sweeps, which measure many runs with different seeds and settings.

The library, the command line and the server all use them.
"""

import logging
from collections.abc import Collection, Iterable, Mapping, Sequence
from functools import cache
from itertools import product

from ringscope.checking.history.measures import Measure, Numbers
from ringscope.checking.history.node_errors import NodeErrors
from ringscope.peers.python.values import describe
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.observed_run import deferred_gc
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import join_words
from ringscope.support.user_classes import own_members


def combinations[T](values: Mapping[str, Sequence[T]]) -> list[dict[str, T]]:
    """Return every way to choose one value for each name; the last name varies fastest."""
    return [dict(zip(values, chosen, strict=True)) for chosen in product(*values.values())]


def note_varied(variant: Scenario, fields: Collection[str]) -> list[str]:
    """Return a note for each swept setting in `fields` that has no effect in `variant`."""
    settings = variant.settings.values()
    return variant.note_settings([setting.name for setting in settings if setting.field in fields])


def note_empty(measures: Sequence[type[Measure]], runs: Sequence[Numbers]) -> list[str]:
    """Return sentences that explain why a measured column has no value in any of the `runs`.

    Only columns for which one of the `measures` gives a reason in `why_empty` are explained.
    """
    reasons = {name: why for measure in measures for name, why in getattr(measure, "why_empty", ())}
    by_reason: dict[str, list[str]] = {}
    for name, why in reasons.items():
        if {run[name] for run in runs if name in run} == {None}:
            by_reason.setdefault(why, []).append(name)
    return [f"{join_words(names)} cannot be measured: {why}" for why, names in by_reason.items()]


def measure_run(measures: Sequence[type[Measure]], run: RunInputs) -> Numbers:
    """Compute `run`, and return the results of all `measures` by column name.

    For a user's node, the column `errors` counts its exceptions and invariant violations.
    """
    before = _class_state(measures)
    observers = [measure(run.scenario) for measure in measures]
    errors = NodeErrors()
    with deferred_gc():
        run.run([*observers, errors], trace=any(observer.needs_messages for observer in observers))
    for name, value in _class_state(measures).items():
        if before.get(name) != value:
            _warn_of_sharing(name)
    of_node = {"errors": len(errors.events)} if run.scenario.code else {}
    return merge_columns([*map(_result_of, observers), of_node])


def _result_of(measure: Measure) -> Numbers:
    numbers = measure.result()
    if not hasattr(numbers, "items"):
        from ringscope.support.tracebacks import brief

        name = type(measure).__name__
        message = f"{name}.result() must return a dict such as {{'crashes': 3}}, found {numbers!r}"
        raise brief(TypeError(message))
    return numbers


def _class_state(measures: Sequence[type[Measure]]) -> dict[str, str]:
    """Describe the class attributes of `measures`, so that we can detect if a run changes them.

    Such a change would leak into other runs.
    """
    return {
        f"{cls.__name__}.{name}": describe(value)
        for cls in measures
        if isinstance(cls, type)  # A function that makes a measure has no such values.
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
