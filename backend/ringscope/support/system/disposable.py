"""Record that this machine is disposable, so that other people's programs may run unisolated.

This is a fact about the machine and not about an assignment. So it is an environment variable,
which worker processes inherit, and no grade book stores it.
"""

import os

DISPOSABLE_VARIABLE = "RINGSCOPE_DISPOSABLE_MACHINE"


def is_machine_disposable() -> bool:
    """Return whether staff have said that programs can do no harm on this machine."""
    return os.environ.get(DISPOSABLE_VARIABLE) == "1"


def declare_machine_disposable() -> None:
    """Make `is_machine_disposable` true in this process, and in the processes that it starts."""
    os.environ[DISPOSABLE_VARIABLE] = "1"
