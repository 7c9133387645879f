"""The progress of checking a C++ solution's provisional points with the course's main program."""

from collections.abc import Sequence
from typing import Literal

import msgspec

ConfirmationState = Literal["pending", "passed", "failed", "unconfirmed"]
#: The resources of an official run that the sandbox limits, although the course does not.
SandboxLimit = Literal["time", "output", "memory"]


class Confirmation(msgspec.Struct, frozen=True):
    """The state of running a C++ solution with the course's own `make` and `Application`.

    Attributes:
        state: "pending" means that the points are still provisional. Any other value only repeats
            the result of the grading, in which "unconfirmed" stands for "Not decided".
        summary: What the official runs have shown, or why there are none. The result has it too.
        done: The number of runs that have finished.
        total: The number of runs that are planned.
        notes: Further hints, for example that the student has changed a scenario file.
        limit: The limit of the sandbox that has prevented the official runs, if any.
    """

    state: ConfirmationState
    summary: str = ""
    done: int = 0
    total: int = 0
    notes: Sequence[str] = ()
    limit: SandboxLimit | None = None
