"""Click parameter types that parse numbers and choices as leniently as a scenario file does.

The parsers themselves are in `ringscope.support.intake.values`.
"""

from collections import Counter
from pathlib import Path
from typing import Any

import click

from ringscope.support.intake.values import UnreadableError, read_choice, read_number, read_whole

#: The key in `Context.meta` of a command's arguments, as the user has typed them.
TYPED_ARGUMENTS = "ringscope.arguments"


class ReadingCommand(click.Command):
    """A Click command that parses choices and numbers as leniently as a scenario file does.

    Declare options with Click's `Choice`, `IntRange` and `FloatRange` as usual. This class replaces
    those types with lenient ones.
    """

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

    def parse_args(self, ctx: click.Context, args: list[str]) -> list[str]:
        """Parse `args`, with a note if an option is repeated and only its last value counts."""
        ctx.meta[TYPED_ARGUMENTS] = tuple(args)
        if not ctx.resilient_parsing:
            _, _, given = self.make_parser(ctx).parse_args(list(args))
            for parameter, times in Counter(given).items():
                is_single = isinstance(parameter, click.Option) and not parameter.multiple
                if times > 1 and is_single and not getattr(parameter, "is_flag", False):
                    name = parameter.opts[0]
                    click.echo(f"{name} is repeated, so only its last value counts.", err=True)
        return super().parse_args(ctx, args)


def ignore_empty(_: click.Context, option: click.Parameter, value: Any) -> Any:
    """A Click callback that treats an empty value as if the option were left out, with a note."""
    if "" not in (value if option.multiple else [value]):
        return value
    click.echo(f"{option.opts[0]} is empty, so it is ignored.", err=True)
    return tuple(filter(None, value)) if option.multiple else None


class NotEmptyPath(click.Path):
    """A path that need not exist. It rejects "", which would mean the current folder."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        """Return `value` as a `Path`, or fail with a usage error if it is empty."""
        if value == "":
            self.fail("the value is empty; give a value, or leave out this argument", param, ctx)
        return Path(click.STRING.convert(value, param, ctx))


class _Reading(click.ParamType):  # type: ignore[type-arg]
    """A mixin that parses a string with `read` before Click's own type validates the value."""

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
