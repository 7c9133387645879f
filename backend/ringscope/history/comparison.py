"""Differences between two runs, and since when they exist."""

from collections import Counter
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from itertools import groupby
from typing import NamedTuple, TypeVar

import msgspec
from msgspec.structs import replace

from ringscope import phrasing
from ringscope.actions.action import Action
from ringscope.history.marks import Mark
from ringscope.history.operations import OperationView
from ringscope.history.run_history import History
from ringscope.scenario import Scenario


class OperationDifference(msgspec.Struct, frozen=True):
    """An operation that ended otherwise, or that only one run has (the other is None)."""

    a: OperationView | None
    b: OperationView | None


class CheckDifference(msgspec.Struct, frozen=True):
    """A graded check with different points in run a and run b."""

    section: str
    check: str
    a: int
    b: int
    most: int


class SettingDifference(msgspec.Struct, frozen=True):
    """A rule of the scenario, or the seed, by its name in a `.conf`, with its value in each run."""

    name: str
    a: str
    b: str


class NumberDifference(msgspec.Struct, frozen=True):
    """A measure of both runs; None: there was nothing to measure."""

    name: str
    a: float | None
    b: float | None


class Comparison(msgspec.Struct, frozen=True):
    """How run `b` differs from run `a`, up to the last tick that both have reached.

    differ_at: the first snapshot, after that many ticks, in which their states differ; None: never.
    They may be equal again later.
    actions_a, actions_b: lines that only one of them has; marks_a, marks_b: marks that only one
    has.
    settings: settings and seed that differ; numbers: measures of both, also equal ones.
    ticks_a, ticks_b: the ticks of `actions_a` and `actions_b`.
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
        """Return it as lines: what only a (-) or only b (+) has, and what ended otherwise."""
        rules = ", ".join(f"{rule.name} ({rule.a} and {rule.b})" for rule in self.settings)
        note = rules and f" The runs are not alike in: {rules}."
        if self.differ_at is None:
            return f"Runs {self.a} and {self.b} are the same up to tick {self.until}.{note}"
        lines = [f"Run {self.b} differs from run {self.a} from tick {self.differ_at} on.{note}"]
        lines += [f"- {line}" for line in self.actions_a] + [f"+ {line}" for line in self.actions_b]
        for pair in self.operations:
            one = pair.a or pair.b
            assert one is not None
            ends = (_outcome_text(operation) for operation in (pair.a, pair.b))
            lines.append(f"  {one.asked} at tick {one.started}: {' -> '.join(ends)}")
        lines += [f"  {c.section} {c.check}: {c.a} -> {c.b} of {c.most}" for c in self.checks]
        marks = [*(("-", mark) for mark in self.marks_a), *(("+", mark) for mark in self.marks_b)]
        for sign, mark in sorted(marks, key=lambda pair: pair[1].tick):
            lines.append(f"{sign} tick {mark.tick:>4}  {mark.text}")
        return "\n".join(lines)

    def _repr_html_(self) -> str:
        return phrasing.pre_html(repr(self))


class ComparedRun(NamedTuple):
    """A run to compare: its id, all its actions, its history and its points.

    points: (section, check) -> points and maximum; numbers: results of `measures`.
    """

    run: str
    actions: Sequence[Action]
    history: History
    points: Mapping[tuple[str, str], tuple[int, int]]
    numbers: Mapping[str, float | None] = {}


HashableValue = TypeVar("HashableValue", bound=Hashable)


def compare(
    a: ComparedRun,
    b: ComparedRun,
    until: int,
    differ_at: int | None,
    settings: Sequence[SettingDifference] = (),
) -> Comparison:
    """Compare two runs as they were after `until` ticks; `differ_at`: their first difference.

    settings: as returned by `changed_settings`.
    """
    lines_a, lines_b = ([(one.tick, str(one)) for one in side.actions] for side in (a, b))
    only_a, only_b = _only(lines_a, lines_b), _only(lines_b, lines_a)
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
        _only(marks_a, marks_b, _as_shown),
        _only(marks_b, marks_a, _as_shown),
        settings,
        [NumberDifference(name, value, b.numbers.get(name)) for name, value in a.numbers.items()],
        [tick for tick, _ in only_a],
        [tick for tick, _ in only_b],
    )


def changed_settings(a: tuple[Scenario, int], b: tuple[Scenario, int]) -> list[SettingDifference]:
    """Return the settings, and the seed, that differ between two runs."""
    names = {**a[0].settings, **b[0].settings}
    rules = [(name, a[0].value_of(name), b[0].value_of(name)) for name in names]
    values = [rule for rule in rules if rule[0] != "SEED"] + [("SEED", a[1], b[1])]
    return [SettingDifference(name, f"{a}", f"{b}") for name, a, b in values if a != b]


def divergence_ticks(a: Sequence[Action], b: Sequence[Action]) -> list[int]:
    """Return the ticks in which the actions differ; `a` and `b` are in order of tick."""
    by_tick_a, by_tick_b = _by_tick(a), _by_tick(b)
    ticks = sorted(by_tick_a.keys() | by_tick_b.keys())
    return [tick for tick in ticks if by_tick_a.get(tick) != by_tick_b.get(tick)]


def _by_tick(actions: Sequence[Action]) -> dict[int, list[str]]:
    grouped = groupby(actions, key=lambda action: action.tick)
    return {tick: [str(action) for action in some] for tick, some in grouped}


def _only(
    here: Sequence[HashableValue],
    there: Sequence[HashableValue],
    key: Callable[[HashableValue], Hashable] = lambda value: value,
) -> list[HashableValue]:
    """Return what is here and not there, in order; what is here twice must be there twice."""
    left = Counter(map(key, there))
    found = []
    for value in here:
        if left[key(value)] > 0:
            left[key(value)] -= 1
        else:
            found.append(value)
    return found


def _as_shown(mark: Mark) -> Hashable:
    """Marks that look the same are no difference, whichever observer or transaction they have."""
    return mark.tick, mark.lane, mark.peer, mark.text


def _operations(
    a: Iterable[OperationView], b: Iterable[OperationView], until: int
) -> list[OperationDifference]:
    by_name_a, by_name_b = _by_name(a, until), _by_name(b, until)
    names = sorted(by_name_a.keys() | by_name_b.keys())
    pairs = [(by_name_a.get(name), by_name_b.get(name)) for name in names]
    return [OperationDifference(one, two) for one, two in pairs if _end(one) != _end(two)]


Name = tuple[int, str, str, int]


def _by_name(operations: Iterable[OperationView], until: int) -> dict[Name, OperationView]:
    """Return operations by kind, key and time: transaction numbers shift with every other
    operation.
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
    if operation.ended is None or operation.ended < until:
        return operation
    answers = [answer for answer in operation.answers if answer.tick < until]
    replies = operation.replies and tuple(hop for hop in operation.replies if hop.tick < until)
    return replace(operation, answers=answers, replies=replies, ended=None, outcome=None)


def _end(operation: OperationView | None) -> object:
    return operation and (operation.outcome, operation.value)


def _outcome_text(operation: OperationView | None) -> str:
    return "not started" if operation is None else operation.outcome or "running"
