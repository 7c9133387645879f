"""The result of checking a C++ solution's provisional points with the course's own main program."""

from collections.abc import Sequence
from typing import Literal

import msgspec

ConfirmationState = Literal["pending", "passed", "failed", "unconfirmed"]
#: The resources of an official run that the sandbox limits, although the course does not.
SandboxLimit = Literal["time", "output", "memory"]


class Confirmation(msgspec.Struct, frozen=True):
    """The result of running a C++ solution with the course's own `make` and `Application`.

    Attributes:
        state: "passed" or "failed" is the verdict. "pending" means that the points are still
            provisional. "unconfirmed" means that the runs were impossible, or that an obstacle to
            submission is suspected. The points are then those from Ringscope's simulator.
        summary: The result in sentences. It is empty while pending, or if there is nothing to add.
        done: The number of runs that have finished.
        total: The number of runs that are planned.
        notes: Further hints, for example that the student has changed a scenario file.
        live_runs_decide: Whether the live runs give the verdict. They do if the state is
            "unconfirmed" only because there were no official runs.
        limit: The limit of the sandbox that has prevented the official runs, if any. The result is
            then "Not decided", whatever the live runs show.
    """

    state: ConfirmationState
    summary: str = ""
    done: int = 0
    total: int = 0
    notes: Sequence[str] = ()
    live_runs_decide: bool = False
    limit: SandboxLimit | None = None
