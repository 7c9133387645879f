"""Show a user's mistake in a notebook as one message, without Ringscope's traceback."""

from functools import partial
from typing import TypeVar

E = TypeVar("E", bound=BaseException)


def brief(error: E) -> E:
    """Mark `error` so that a notebook shows only its message, and return it."""
    vars(error)["_render_traceback_"] = partial(list, [f"{type(error).__name__}: {error}"])
    return error
