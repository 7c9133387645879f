"""Wait for a condition instead of for a time, so that a test passes on a machine of any speed."""

import os
import time
from collections.abc import Callable

#: Seconds after which a test is considered to hang.  Correct work never comes close to it.  Set
#: `RINGSCOPE_TEST_TIMEOUT` to a few seconds while you debug a test that fails by waiting.
PATIENCE = int(os.environ.get("RINGSCOPE_TEST_TIMEOUT", 180))
#: Seconds for work that must not end by itself, such as a program that has to be killed.  A test
#: that waits for such work fails before the work ends.
ENDLESS_SECONDS = 10 * PATIENCE
_POLL_SECONDS = 0.02


def wait_until[T](condition: Callable[[], T | None], description: str) -> T:
    """Call `condition` until it returns a true value, and return that value.

    Raises `AssertionError` after `PATIENCE` seconds.  `description` completes the sentence "Waited
    in vain until ...".
    """
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        assert time.monotonic() < deadline, f"Waited in vain until {description}."
        time.sleep(_POLL_SECONDS)
    return result
