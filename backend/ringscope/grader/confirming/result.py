"""The result of a confirmation, as the command line and the dashboard show it."""

from collections.abc import Sequence
from typing import Literal

import msgspec

ConfirmationState = Literal["pending", "passed", "failed", "unconfirmed"]


class Confirmation(msgspec.Struct, frozen=True):
    """The result of running a C++ solution with the course's own `make` and `Application`.

    Attributes:
        state: "passed" or "failed" is the verdict. "pending" means that the points are still
            provisional. "unconfirmed" means that the official runs were impossible or prove
            nothing, so the points are those from Ringscope's driver.
        summary: The result in sentences. It is empty while pending, or if the advice is enough.
        done: The number of official runs that have finished.
        total: The number of official runs that are planned.
        notes: Sentences that limit or may explain the result.
    """

    state: ConfirmationState
    summary: str = ""
    done: int = 0
    total: int = 0
    notes: Sequence[str] = ()
