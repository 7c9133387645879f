"""Compare two runs by their actions, operations, points, timeline marks and measures."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.checking.history.marks import Mark
from ringscope.checking.history.operations import OperationView
from ringscope.checking.history.run_history import History
from ringscope.simulation.scenario import Scenario
from ringscope.support import phrasing

#: A notebook shows this many lines of a comparison. The others appear after a click.
_UNFOLDED_LINES = 12


class OperationDifference(msgspec.Struct, frozen=True):
    """An operation whose outcome or value differs between runs `a` and `b`.

    If only one run has the operation, the other field is None.
    """

    a: OperationView | None
    b: OperationView | None


class CheckDifference(msgspec.Struct, frozen=True):
    """A graded check whose points differ between runs `a` and `b`. `most` is its maximum."""

    section: str
    check: str
    a: int
    b: int
    most: int


class SettingDifference(msgspec.Struct, frozen=True):
    """A scenario setting, or the seed, that differs between runs `a` and `b`.

    `name` is spelled as in a `.conf` file.
    """

    name: str
    a: str
    b: str


class NumberDifference(msgspec.Struct, frozen=True):
    """The value of a measure in runs `a` and `b`. None means that there was nothing to measure."""

    name: str
    a: float | None
    b: float | None


class Comparison(msgspec.Struct, frozen=True):
    """The differences between the runs with the ids `a` and `b`.

    Operations and marks are compared for the first `until` ticks, and action lines for all ticks.

    Attributes:
        differ_at: The number of ticks after which their states first differ, or None if they never
            do. The states may become equal again later.
        actions_a: The action lines that only run `a` has. `actions_b` is the same for run `b`.
        ticks_a: The tick of each line in `actions_a`. `ticks_b` is the same for `actions_b`.
        marks_a: The timeline marks that only run `a` has. `marks_b` is the same for run `b`.
        settings: The settings that differ, and the seed if it differs.
        numbers: The measures of both runs, including those that are equal.
    """

    a: str
    b: str
    until: int
    differ_at: int | None
    actions_a: Sequence[str]
    actions_b: Sequence[str]
    operations: Sequence[OperationDifference]
    checks: Sequence[CheckDifference]
    marks_a: Sequence[Mark]
    marks_b: Sequence[Mark]
    settings: Sequence[SettingDifference] = ()
    numbers: Sequence[NumberDifference] = ()
    ticks_a: Sequence[int] = ()
    ticks_b: Sequence[int] = ()

    def __repr__(self) -> str:
        """Format the comparison like a diff: `-` lines are only in run a, `+` lines only in b."""
        rules = ", ".join(f"{rule.name} ({rule.a} and {rule.b})" for rule in self.settings)
        note = f" These settings differ between the runs: {rules}." if rules else ""
        if self.differ_at is None:
            return f"Runs {self.a} and {self.b} are the same up to tick {self.until}.{note}"
        lines = [
            f"Run {self.b} differs from run {self.a}, starting at tick {self.differ_at}.{note}"
        ]
        lines += [f"- {line}" for line in self.actions_a] + [f"+ {line}" for line in self.actions_b]
        for pair in self.operations:
            shown = pair.a or pair.b
            assert shown is not None
            ends = (_outcome_text(operation) for operation in (pair.a, pair.b))
            lines.append(f"  {shown.asked} at tick {shown.started}: {' -> '.join(ends)}")
        lines += [f"  {c.section} {c.check}: {c.a} -> {c.b} of {c.most}" for c in self.checks]
        marks = [*(("-", mark) for mark in self.marks_a), *(("+", mark) for mark in self.marks_b)]
        for sign, mark in sorted(marks, key=lambda pair: pair[1].tick):
            lines.append(f"{sign} tick {mark.tick:>4}  {mark.text}")
        return "\n".join(lines)

    def _repr_html_(self) -> str:
        lines = repr(self).split("\n")
        shown = phrasing.pre_html("\n".join(lines[:_UNFOLDED_LINES]))
        rest = lines[_UNFOLDED_LINES:]
        if not rest:
            return shown
        more = phrasing.pluralize(len(rest), "more line")
        folded = phrasing.pre_html("\n".join(rest))
        return f"{shown}<details><summary>{more}</summary>{folded}</details>"


class ComparedRun(NamedTuple):
    """The data of one run that `compare` needs.

    Attributes:
        run: The run's id.
        points: Maps (section, check) to (points earned, maximum).
        numbers: The results of the run's measures, by name.
    """

    run: str
    actions: Sequence[Action]
    history: History
    points: Mapping[tuple[str, str], tuple[int, int]]
    numbers: Mapping[str, float | None] = {}


def compare(
    a: ComparedRun,
    b: ComparedRun,
    until: int,
    differ_at: int | None,
    settings: Sequence[SettingDifference] = (),
) -> Comparison:
    """Return the differences between two runs.

    Args:
        until: Operations and timeline marks are compared for this many ticks. Actions, points and
            measures are compared in full, as `a` and `b` hold them.
        differ_at: The number of ticks after which their states first differ, or None.
        settings: The differing settings, as returned by `changed_settings`.
    """
    lines_a, lines_b = ([(action.tick, str(action)) for action in side.actions] for side in (a, b))
    only_a = _multiset_difference(lines_a, lines_b)
    only_b = _multiset_difference(lines_b, lines_a)
    marks_a, marks_b = (
        [replace(mark, why="") for mark in side.history.marks if mark.tick < until]
        for side in (a, b)
    )
    return Comparison(
        a.run,
        b.run,
        until,
        differ_at,
        [line for _, line in only_a],
        [line for _, line in only_b],
        _operations(a.history.operations, b.history.operations, until),
        [
            CheckDifference(*check, points, b.points[check][0], most)
            for check, (points, most) in a.points.items()
            if check in b.points and b.points[check][0] != points
        ],
        _multiset_difference(marks_a, marks_b, _as_shown),
        _multiset_difference(marks_b, marks_a, _as_shown),
        settings,
        [NumberDifference(name, value, b.numbers.get(name)) for name, value in a.numbers.items()],
        [tick for tick, _ in only_a],
        [tick for tick, _ in only_b],
    )


def changed_settings(a: tuple[Scenario, int], b: tuple[Scenario, int]) -> list[SettingDifference]:
    """Return the settings that differ between two (scenario, seed) pairs, including the seed."""
    scenario_a, seed_a = a
    scenario_b, seed_b = b
    names = {**scenario_a.settings, **scenario_b.settings}
    values = [
        (name, scenario_a.value_of(name), scenario_b.value_of(name))
        for name in names
        if name != "SEED"
    ]
    values.append(("SEED", seed_a, seed_b))
    return [
        SettingDifference(name, _as_in_conf(value_a), _as_in_conf(value_b))
        for name, value_a, value_b in values
        if value_a != value_b
    ]


def _as_in_conf(value: object) -> str:
    if value is None:
        return "not set"
    return str(int(value) if isinstance(value, bool) else value)


def divergence_ticks(a: Sequence[Action], b: Sequence[Action]) -> list[int]:
    """Return the ticks in which `a` and `b` have different actions. Both must be sorted by tick."""
    by_tick_a = _by_tick(a)
    by_tick_b = _by_tick(b)
    ticks = sorted(by_tick_a.keys() | by_tick_b.keys())
    return [tick for tick in ticks if by_tick_a.get(tick) != by_tick_b.get(tick)]


def _by_tick(actions: Sequence[Action]) -> dict[int, list[str]]:
    grouped = groupby(actions, key=lambda action: action.tick)
    return {tick: [str(action) for action in group] for tick, group in grouped}


def _multiset_difference[HashableValue: Hashable](
    here: Sequence[HashableValue],
    there: Sequence[HashableValue],
    key: Callable[[HashableValue], Hashable] = lambda value: value,
) -> list[HashableValue]:
    """Return the items of `here` that are not in `there`, keeping their order.

    Duplicates are counted: an item that is twice in `here` and once in `there` is returned once.
    """
    left = Counter(map(key, there))
    found = []
    for value in here:
        if left[key(value)] > 0:
            left[key(value)] -= 1
        else:
            found.append(value)
    return found


def _as_shown(mark: Mark) -> Hashable:
    """Return the visible parts of `mark`, so that marks that look the same compare as equal."""
    return mark.tick, mark.lane, mark.peer, mark.text


def _operations(
    a: Iterable[OperationView], b: Iterable[OperationView], until: int
) -> list[OperationDifference]:
    by_name_a = _by_name(a, until)
    by_name_b = _by_name(b, until)
    names = sorted(by_name_a.keys() | by_name_b.keys())
    pairs = [(by_name_a.get(name), by_name_b.get(name)) for name in names]
    return [
        OperationDifference(first, other) for first, other in pairs if _end(first) != _end(other)
    ]


type Name = tuple[int, str, str, int]


def _by_name(operations: Iterable[OperationView], until: int) -> dict[Name, OperationView]:
    """Index the operations that start before `until` by (start tick, kind, key, occurrence).

    Transaction numbers cannot match operations across runs, because one extra operation shifts all
    later numbers.
    """
    named: dict[Name, OperationView] = {}
    times: Counter[tuple[int, str, str]] = Counter()
    for operation in operations:
        if operation.started < until:
            name = (operation.started, operation.request or operation.kind, operation.key)
            named[*name, times[name]] = _as_of(operation, until)
            times[name] += 1
    return named


def _as_of(operation: OperationView, until: int) -> OperationView:
    """Return an operation as it was known after `until` ticks."""
    if operation.ended is not None and operation.ended < until:
        return operation
    if not operation.writes:  # The value of a read is its answer, which is not known yet.
        operation = replace(operation, value=None)
    answers = [answer for answer in operation.answers if answer.tick < until]
    replies = operation.replies and tuple(hop for hop in operation.replies if hop.tick < until)
    tallies = operation.tallies and tuple(t for t in operation.tallies if t.tick < until)
    return replace(
        operation, answers=answers, replies=replies, tallies=tallies, ended=None, outcome=None
    )


def _end(operation: OperationView | None) -> object:
    """Return the outcome and the final value. An operation that is still running has neither."""
    if operation is None:
        return None
    return operation.outcome, operation.value if operation.outcome else None


def _outcome_text(operation: OperationView | None) -> str:
    return "not started" if operation is None else operation.outcome or "running"
