"""Report a wrong call of the library as one clear message.

`ScenarioError` and `QueryError` are always shown without a traceback. Mark any other exception that
is the user's mistake with `brief`. Do not mark an exception that may come from a bug.
"""

import reprlib
from collections.abc import Iterator
from contextlib import contextmanager
from types import UnionType

from ringscope.support.tracebacks import brief


@contextmanager
def briefly(*kinds: type[BaseException]) -> Iterator[None]:
    """Apply `brief` to an exception of one of these `kinds` that leaves the `with` block."""
    try:
        yield
    except kinds as error:
        brief(error)
        raise


def wrong_type(name: str, value: object, expected: str) -> TypeError:
    """Return the error for an argument `name` that is `value`, but should be `expected`."""
    # The `repr` of other objects can be slow. That of a `Run` even simulates the run.
    is_plain = isinstance(value, str | bytes | int | float | None)
    found = reprlib.repr(value) if is_plain else f"an object of type {type(value).__name__}"
    return brief(TypeError(f"the argument `{name}` must be {expected}, found {found}"))


def check_types(kind: type | UnionType, expected: str, **arguments: object) -> None:
    """Raise `TypeError` unless all `arguments` are of type `kind`, which `expected` describes."""
    for name, value in arguments.items():
        if not isinstance(value, kind):
            raise wrong_type(name, value, expected)


def check_executor(executor: object) -> None:
    """Raise `TypeError` unless `executor` is None or accepts tasks."""
    if executor is not None and not hasattr(executor, "submit"):
        raise wrong_type("executor", executor, "a concurrent.futures executor or None")
