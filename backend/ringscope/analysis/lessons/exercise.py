"""Load exercises: lessons in which the learner writes a node, and test runs check each step."""

import tomllib
from collections.abc import Sequence
from functools import cache

import msgspec

from ringscope.support.testcases import TESTCASES_DIR

#: The names of the exercises, in the order in which the dashboard lists them.
_NAMES = ("write-detector", "write-store", "write-raft")


class Expectation(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A condition that must be true during a range of ticks in an exercise's test run.

    Attributes:
        condition: A lesson condition, such as `peer 3 removed by all`.
        first: The first tick of the range.
        last: The last tick of the range, inclusive.
        otherwise: The sentence that the learner sees if the expectation is not met.
        once: Whether it is enough that the condition is true in one tick, instead of in all.
    """

    condition: str
    first: int
    last: int
    otherwise: str
    once: bool = False


class StepTest(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A scenario that tests the learner's node, and the results that its runs must have.

    In every test, no handler may raise an exception and no invariant may be violated. A scenario
    that is one of the course's tests must also get full marks.

    Attributes:
        scenario: The text of a scenario, or the name of a shipped scenario.
        seeds: The scenario is run once with each seed from 1 to this number.
        properties: The properties that must hold at the end.
        answers: For each operation, the expected outcome, or the expected value for a read.
            `|` separates alternatives.
        expect: Conditions that must be true in certain ticks.
        max_messages: The limit on the average number of messages per peer and tick.
    """

    scenario: str
    seeds: int = 3
    properties: Sequence[str] = ()
    answers: Sequence[str] = ()
    expect: Sequence[Expectation] = ()
    max_messages: int | None = None


class ExerciseStep(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """One step of an exercise, with the tests that the learner's node must pass.

    Attributes:
        goal: A description of what the tests require.
        solution: The source of the methods to add or replace in order to pass the step.
    """

    title: str
    text: str
    goal: str
    hint: str
    tests: Sequence[StepTest]
    solution: str = ""


class Exercise(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A lesson in which the learner writes a node in several steps.

    Attributes:
        node: The name of the skeleton node, and of the learner's file without `.py`.
        outlook: Suggestions for what to try after the last step.
    """

    name: str
    title: str
    summary: str
    minutes: int
    node: str
    outlook: str
    steps: Sequence[ExerciseStep]


@cache
def exercises() -> dict[str, Exercise]:
    """Return all exercises by name."""
    return {name: _read(name) for name in _NAMES}


def _read(name: str) -> Exercise:
    text = (TESTCASES_DIR / "exercises" / f"{name}.toml").read_text(encoding="utf-8")
    return msgspec.convert(tomllib.loads(text) | {"name": name}, Exercise)
