"""Numbers and choices of all options are read as in a scenario; see `ringscope.intake.values`."""

from pathlib import Path
from typing import Any

import click

from ringscope.intake.values import UnreadableError, read_choice, read_number, read_whole


class ReadingCommand(click.Command):
    """A command whose parameters, declared with click's types, take every spelling of a value."""

    def __init__(self, *arguments: Any, **named: Any) -> None:
        super().__init__(*arguments, **named)
        for parameter in self.params:
            match kind := parameter.type:
                case click.Choice():
                    parameter.type = _Choice(kind.choices)
                case click.IntRange():
                    parameter.type = _Whole(kind.min, kind.max, kind.min_open, kind.max_open)
                case click.FloatRange():
                    parameter.type = _Number(kind.min, kind.max, kind.min_open, kind.max_open)


class _NotEmpty(click.types.StringParamType):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        if value == "":
            self.fail("it is empty; give it a value, or leave it out", param, ctx)
        return super().convert(value, param, ctx)


#: A text that selects what is run.  An unset variable of the shell must not select the default.
NOT_EMPTY = _NotEmpty()


class NotEmptyPath(click.Path):
    """A path that need not exist.  An empty text would be the current folder, and is refused."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Return the path."""
        return Path(NOT_EMPTY.convert(value, param, ctx))


class _Reading(click.ParamType):  # type: ignore[type-arg]
    """Reads the text, and leaves the bounds to click's type."""

    def read(self, text: str) -> object:
        raise NotImplementedError

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        try:
            return super().convert(
                self.read(value) if isinstance(value, str) else value, param, ctx
            )
        except UnreadableError as error:
            self.fail(f"it {error}", param, ctx)


class _Whole(_Reading, click.IntRange):
    def read(self, text: str) -> int:
        return read_whole(text)


class _Number(_Reading, click.FloatRange):
    def read(self, text: str) -> float:
        return read_number(text)


class _Choice(_Reading, click.Choice):  # type: ignore[type-arg]
    def read(self, text: str) -> str:
        return read_choice(text, map(str, self.choices))
