"""The module `cli.grading_plan` of release 0.13, which took the options as a mapping."""

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import asdict, fields
from pathlib import Path
from typing import Any

from ringscope.cli.group import BadInput
from ringscope.course.official import Assignment
from ringscope.grader import _command_options, _grading_plan
from ringscope.grader._command_options import CommandOptions, OptionConflictError
from ringscope.grader.programs.batch import BatchOptions


def make_batch_options(rules: Mapping[str, Any]) -> BatchOptions:
    """Convert the values of the command-line options to `BatchOptions`."""
    with _conflict_as_bad_input():
        return _convert(rules).make_batch_options()


def list_assignments(kind: Any, skeleton: Path | None) -> list[Assignment]:
    """Return the assignments to grade, such as `["mp1"]`, given the option `--kind`."""
    with _conflict_as_bad_input():
        return _command_options.list_assignments(kind, skeleton)


class GradingPlan(_grading_plan.GradingPlan):
    """What one command grades. `rules` are the values of the command's options."""

    def __init__(
        self, folders: Sequence[Path], rules: Mapping[str, Any], given: Collection[str]
    ) -> None:
        with _conflict_as_bad_input():
            super().__init__(folders, _convert(rules), given)
        self.rules: Mapping[str, Any] = {**rules, **asdict(self.command)}


def _convert(rules: Mapping[str, Any]) -> CommandOptions:
    names = {field.name for field in fields(CommandOptions)}
    return CommandOptions(**{name: value for name, value in rules.items() if name in names})


@contextmanager
def _conflict_as_bad_input() -> Iterator[None]:
    try:
        yield
    except OptionConflictError as error:
        raise BadInput(str(error)) from None
