"""Apply the measures of a sweep to one run. A measure is a class, or a function of a `Run`.

The classes observe a single simulation together. Its events are kept for the functions, so that the
tables `series`, `operations`, `members` and `events` of their `Run` need no further simulation.
"""

import json
import reprlib
import sys
from collections.abc import Callable, Sequence
from numbers import Real
from typing import Any

from ringscope.analysis.runs.sweep import (
    MeasureClass,
    list_results,
    measure_run,
    merge_columns,
    without_arguments,
)
from ringscope.checking.history.measures import Measure, Numbers
from ringscope.events import (
    AnyEvent,
    MessagesCounted,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    to_json_value,
)
from ringscope.notebook.run import Run
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.run_id import with_seed
from ringscope.support.tracebacks import brief

type MeasureFunction = Callable[[Run], Any]
type AnyMeasure = MeasureClass | MeasureFunction

#: The attribute of an exception that has the id of the run in which a function raised it.
FAILED_RUN = "_failed_run"
#: The events that a run has only if a measure `needs_messages`.
_OF_MESSAGES = frozenset({MessagesSent, MessagesHeld, MessagesReleased, MessagesCounted})


def get_module(measure: object) -> str:
    """Return the name of the module that defines `measure`, or "" if it is not known."""
    return getattr(without_arguments(measure), "__module__", None) or ""


def get_name(measure: object) -> str:
    """Return the name of the class or function of `measure`."""
    plain = without_arguments(measure)
    return str(getattr(plain, "__name__", type(plain).__name__))


def is_shipped(measure: object) -> bool:
    """Return whether `measure` is one of `rs.measures`, with or without arguments."""
    return get_module(measure) == Measure.__module__


def apply_measures(measures: Sequence[Any], inputs: RunInputs) -> Numbers:
    """Return the columns of all `measures` for the run `inputs`, in the order of the measures."""
    classes = list(filter(_is_class, measures))
    if len(classes) == len(measures):
        return measure_run(classes, inputs)
    simulation = _Simulation(classes, inputs)
    run = _make_run(inputs)
    vars(run)["_shared_events"] = simulation.list_events
    results = []
    if classes or inputs.scenario.code:  # A user's code always has the column `errors`.
        results = simulation.list_results()
    for index, measure in enumerate(measures):
        if not _is_class(measure):
            results.insert(index, _call(measure, run))
    return merge_columns(results)


def _is_class(measure: object) -> bool:
    return isinstance(without_arguments(measure), type)


def _make_run(inputs: RunInputs) -> Run:
    # `Scenario.with_` would parse the text again. That is slow, and finds the node by its name,
    # although a resumed sweep runs a copy of it.
    text = with_seed(inputs.scenario.text, inputs.seed)
    return Run(inputs.scenario._with_attributes(seed=inputs.seed, text=text))


class _Simulation:
    """One simulation of `inputs` with the measures `classes`, which happens when first needed."""

    def __init__(self, classes: Sequence[MeasureClass], inputs: RunInputs) -> None:
        self._classes = classes
        self._inputs = inputs
        self._events: list[AnyEvent] = []
        self._results: list[Numbers] | None = None

    def list_results(self) -> list[Numbers]:
        """Return the result of each class, and then the columns about the run's node."""
        if self._results is None:
            self._events.clear()  # An earlier attempt may have raised an exception.
            self._results = list_results(self._classes, self._inputs, [self])
        return list(self._results)

    def list_events(self) -> list[AnyEvent]:
        """Return the events that any simulation of the run has."""
        self.list_results()
        return self._events

    def on_event(self, event: AnyEvent) -> None:
        if type(event) not in _OF_MESSAGES:
            self._events.append(event)


def _call(function: MeasureFunction, run: Run) -> Numbers:
    """Return the columns of `function`. An exception gets a note with the function's name."""
    try:
        return _read_columns(_call_without_stopping(function, run))
    except Exception as error:
        code = getattr(without_arguments(function), "__code__", None)
        line = f", which is defined in line {code.co_firstlineno}" if code else ""
        error.add_note(f"in the measure {get_name(function)}{line}")
        vars(error)[FAILED_RUN] = run.id
        brief(error)
        raise


def _call_without_stopping(function: MeasureFunction, run: Run) -> object:
    try:
        return function(run)
    except StopIteration as error:  # It would silently end the loop over the runs.
        raise RuntimeError("StopIteration was raised, as by next() with no item left") from error


def _read_columns(result: Any) -> Numbers:
    """Convert a function's result to plain values, which are the same in a file of results."""
    is_table = getattr(result, "ndim", 1) > 1  # A pandas `Series` is as good as a dict.
    if is_table or not hasattr(result, "items"):
        raise TypeError(
            f"a measure must return a dict such as {{'crashes': 3}}, found {_describe(result)}"
        )
    columns = {}
    for name, value in result.items():
        try:
            columns[str(name)] = json.loads(json.dumps(value, default=_to_plain))
        except NotImplementedError, TypeError, ValueError:
            raise TypeError(
                f"the column {name} must be a number, a text, None or a list of these, found "
                f"{_describe(value)}"
            ) from None
    return columns


def _to_plain(value: object) -> object:
    if value is getattr(sys.modules.get("pandas"), "NA", None):
        return None
    if isinstance(value, Real) and not hasattr(value, "tolist"):
        return float(value)
    return to_json_value(value)


def _describe(value: object) -> str:
    if isinstance(value, Real | str | None):
        return reprlib.repr(value)
    return f"an object of type {type(value).__name__}"  # The `repr` of a `Run` would simulate it.
