"""Tell the memory errors that crash a program from those that correct solutions have too."""

from enum import IntEnum


class Harm(IntEnum):
    """How likely a memory error is to be the reason for a crash, the most likely first."""

    #: A loop goes on with its iterator after an `erase`.
    AFTER_ERASE = 0
    #: The error first happens just before the crash.
    LIKELY = 1
    POSSIBLE = 2
    #: Many solutions with full points have such errors.
    UNLIKELY = 3
