"""Parse the predictions in the questions of lessons, and report mistakes in their conditions.

A *prediction* says whether or when conditions become true, such as
`operation 3 ends after 5-12 ticks`. The conditions are those of `simulation.scenario.conditions`.
"""

import re
from bisect import bisect_left
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import NamedTuple

from ringscope.checking.expectations.state import ConditionState
from ringscope.simulation.scenario import ScenarioError, conditions
from ringscope.simulation.scenario.conditions import NUMBER, Condition, unquote
from ringscope.support.intake.values import RANGE_SIGN, UnreadableError, read_range


class StepLocation(NamedTuple):
    """The location of a step in a lesson file, for error messages.

    `number` counts the steps from 1. `line` is the step's first line, or None if it is unknown.
    """

    number: int
    line: int | None

    def __str__(self) -> str:
        return f"line {self.line}, step {self.number}" if self.line else f"step {self.number}"


class LessonError(ValueError):
    """A mistake in a lesson file. The message says where it is and how to fix it.

    Attributes:
        reason: The message without the file name and the step.
        step: The step that has the mistake, if any.
        line: The line of the mistake or of its step, if it is known.
    """

    def __init__(
        self, reason: str, step: StepLocation | None = None, line: int | None = None, file: str = ""
    ) -> None:
        super().__init__(": ".join(str(part) for part in (file, step, reason) if part))
        self.reason = reason
        self.step = step
        self.line = step.line if step else line

    def at(self, location: str | StepLocation) -> "LessonError":
        """Return a copy of this error whose message begins with the given file name or step."""
        if isinstance(location, StepLocation):
            return type(self)(self.reason, location)
        return type(self)(self.reason, self.step, self.line, location)


def parse_condition(text: str) -> Condition:
    """Parse a condition of a lesson, or raise `LessonError`."""
    try:
        return conditions.parse_condition(text)
    except ScenarioError as error:
        raise LessonError(error.reason) from None


def missing_subjects(condition: Condition, state: ConditionState, peers: int) -> Iterator[str]:
    """Yield each peer, operation or key that `condition` names but the run lacks, as in "peer 99".

    `state` is the state at the end of the run, and `peers` is the run's highest peer number.
    """
    for fact in condition.facts:
        yield from (f"peer {peer}" for peer in fact.peers if not 1 <= peer <= peers)
        if fact.transaction is not None and fact.transaction not in state.started:
            yield f"operation {fact.transaction}"
        if fact.key is not None and state.keys.isdisjoint((fact.key, unquote(fact.key))):
            yield f"key {fact.key}"


# --- predictions ----------------------------------------------------------------------------------


#: Maps a condition's text to the times at which it is true, in ascending order. A time is a number
#: of completed ticks.
type ConditionTimes = Mapping[str, Sequence[int]]


class TickWindow(NamedTuple):
    """The ticks after `first`, up to and including `last`."""

    first: int
    last: int

    def first_of(self, ticks: Sequence[int]) -> int | None:
        """Return the first of the sorted `ticks` that is in the window, or None."""
        index = bisect_left(ticks, self.first + 1)
        return ticks[index] if index < len(ticks) and ticks[index] <= self.last else None


class Prediction(NamedTuple):
    """A statement about the rest of a run. A quiz choice is right if its prediction comes true.

    Attributes:
        text: The prediction as the author wrote it, in the choice's `when` field.
        conditions: The conditions that occur in it.
        comes_true: Evaluates the prediction. It takes the times at which each condition is true,
            and the range of ticks from the question to the end of the run.
    """

    text: str
    conditions: Sequence[Condition]
    comes_true: Callable[[ConditionTimes, TickWindow], bool]


def parse_prediction(text: str) -> Prediction:
    """Parse a prediction about what happens after a step. Raises `LessonError` if it is invalid.

    With conditions X and Y, the forms are:

    - `X`: X becomes true.
    - `never X`: X does not become true.
    - `X after 5-12 ticks`: X first becomes true 5 to 12 ticks after the step.
    - `X before Y`: X becomes true, and Y becomes true later or never.
    """
    text = text.strip()
    if re.match(r"(?i)never\s", text):
        never = parse_condition(text[len("never") :])
        return Prediction(
            text, (never,), lambda times, window: window.first_of(times[never.text]) is None
        )
    ticks = rf"{NUMBER}(?:\s*{RANGE_SIGN}\s*{NUMBER})?"
    if found := re.fullmatch(rf"(?is)(.+)\safter\s+({ticks})\s*ticks?\.?", text):
        try:
            return _after_prediction(text, parse_condition(found[1]), *read_range(found[2]))
        except UnreadableError as error:
            raise LessonError(f"{text!r} cannot become true: the number of ticks {error}") from None
    if found := re.fullmatch(r"(?s)(.+)\s(?:before|BEFORE)\s(.+)", text):
        return _before_prediction(text, parse_condition(found[1]), parse_condition(found[2]))
    plain = parse_condition(text)
    return Prediction(
        text, (plain,), lambda times, window: window.first_of(times[plain.text]) is not None
    )


def _after_prediction(text: str, condition: Condition, least: int, most: int) -> Prediction:
    def comes_true(times: ConditionTimes, window: TickWindow) -> bool:
        tick = window.first_of(times[condition.text])
        return tick is not None and least <= tick - window.first <= most

    return Prediction(text, (condition,), comes_true)


def _before_prediction(text: str, earlier: Condition, later: Condition) -> Prediction:
    def comes_true(times: ConditionTimes, window: TickWindow) -> bool:
        first = window.first_of(times[earlier.text])
        second = window.first_of(times[later.text])
        return first is not None and (second is None or first < second)

    return Prediction(text, (earlier, later), comes_true)
