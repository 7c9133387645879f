"""Reads what a search is told, alike for the shell, the server and the library."""

from collections.abc import Iterable
from numbers import Integral, Real

from ringscope.scenario import ScenarioError

#: One name, several in one text with commas between them, or several texts.
Names = Iterable[str] | str


def read_names(parameter: str, given: Names) -> tuple[str, ...]:
    """Return the names in small letters; raises `ScenarioError` for anything but texts."""
    texts = [*given] if isinstance(given, Iterable) and not isinstance(given, str) else [given]
    if others := [one for one in texts if not isinstance(one, str)]:
        raise ScenarioError(f"{parameter} takes a name or a list of names, found {others[0]!r}")
    names = (name.strip().lower() for text in texts for name in text.split(","))
    return tuple(filter(None, names))


def check_whole(parameter: str, given: object, low: int, high: int | None = None) -> None:
    """Raise `ScenarioError` unless `given` is a whole number within the bounds."""
    if (
        not isinstance(given, Integral)
        or int(given) < low
        or (high is not None and int(given) > high)
    ):
        bounds = f"from {low} up" if high is None else f"from {low} to {high}"
        raise ScenarioError(f"{parameter} must be a whole number {bounds}, found {given!r}")


def check_seconds(given: object) -> None:
    """Raise `ScenarioError` unless `given` is a duration."""
    if not (isinstance(given, Real) and float(given) >= 0):
        raise ScenarioError(f"seconds must be a number from 0 up, found {given!r}")
