"""The result of a confirmation, as the shell and the page show it."""

from collections.abc import Sequence
from typing import Literal

import msgspec

ConfirmationState = Literal["pending", "passed", "failed", "unconfirmed"]


class Confirmation(msgspec.Struct, frozen=True):
    """What the official runs of a C++ solution say: those of its own `make` and `Application`.

    state: "pending": the points are provisional. "unconfirmed": the official runs were impossible
    or prove nothing, so the points are those of Ringscope's driver.
    summary: the result in sentences; empty while it is pending, or if the advice says it all.
    done, total: the number of official runs so far, and of all that are planned.
    notes: sentences on what limits the result, or may explain it.
    """

    state: ConfirmationState
    summary: str = ""
    done: int = 0
    total: int = 0
    notes: Sequence[str] = ()
