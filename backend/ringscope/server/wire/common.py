"""Types that many kinds of responses share."""

from typing import Literal

import msgspec

GradingState = Literal["running", "done", "failed", "cancelled"]


class Problem(msgspec.Struct, frozen=True):
    """An error, in the format of RFC 9457 (application/problem+json).

    If the error is in a text that the client sent, `line` is the number of the faulty line.
    """

    title: str
    status: int
    detail: str
    type: str = "about:blank"
    line: int | msgspec.UnsetType = msgspec.UNSET


class Done(msgspec.Struct, frozen=True):
    """An empty response, which only reports success."""
