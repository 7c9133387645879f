"""Validate the arguments of a search, in the same way for the shell, the server and the library."""

import logging
import sys
from collections.abc import Iterable
from decimal import Decimal
from math import inf, isnan
from numbers import Integral, Real
from typing import Any

from ringscope.simulation.scenario import ScenarioError

#: One name, a string of comma-separated names, or an iterable of such strings.
Names = Iterable[str] | str


def read_names(parameter: str, given: Names) -> tuple[str, ...]:
    """Split `given` at commas, and return the names in lower case.

    Raises `ScenarioError`, which names `parameter`, if `given` contains anything but strings.
    """
    texts = list(given) if isinstance(given, Iterable) and not isinstance(given, str) else [given]
    if non_strings := [text for text in texts if not isinstance(text, str)]:
        raise ScenarioError(
            f"the argument `{parameter}` must be a name or a list of names, found "
            f"{non_strings[0]!r}"
        )
    names = (name.strip().lower() for text in texts for name in text.split(","))
    return tuple(filter(None, names))


def check_whole(parameter: str, given: object, low: int, high: int | None = None) -> None:
    """Raise `ScenarioError` unless `given` is an integer from `low` to `high`, inclusive.

    `parameter` is the name to show in the message. If `high` is None, there is no upper limit.
    """
    upper = inf if high is None else high
    if not isinstance(given, Integral) or not low <= int(given) <= upper:
        bounds = f"of at least {low}" if high is None else f"from {low} to {high}"
        raise ScenarioError(
            f"the argument `{parameter}` must be a whole number {bounds}, found {given!r}"
        )


def as_whole(given: Any) -> Any:
    """Convert a whole float such as `1e3` to `int`, and infinity to `sys.maxsize`.

    Any other value is returned unchanged.
    """
    if isinstance(given, Real) and float(given) == inf:
        return sys.maxsize
    is_whole_float = isinstance(given, float) and given.is_integer()
    return int(given) if is_whole_float else given


def read_non_negative(parameter: str, given: Any, high: int | None = None) -> int:
    """Return `given` as an integer from 0 to `high`, or raise `ScenarioError` about `parameter`.

    A negative integer becomes 0, with a warning.
    """
    if isinstance(given, Integral) and int(given) < 0:
        logging.getLogger("ringscope").warning(
            "the argument `%s` is %s, so 0 is used instead", parameter, given
        )
        return 0
    check_whole(parameter, given, 0, high)
    return int(given)


def check_seconds(given: object) -> None:
    """Raise `ScenarioError` unless `given` is a number other than NaN. It may be negative."""
    if not isinstance(given, Real | Decimal) or isnan(given):
        raise ScenarioError(f"the argument `seconds` must be a number, found {given!r}")
