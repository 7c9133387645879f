"""Puts stand-ins in place of what a browser lacks, and only then imports the engine."""

import signal
import sys
import threading
from types import ModuleType

from ringscope.site.browser import kernel, mmh3
from ringscope.site.browser.threads import GreenLock


def load_engine() -> type:
    """Return the class of the engine."""
    sys.modules.update({"ringscope.kernel": kernel, "mmh3": mmh3})
    for name in ("fcntl", "resource"):  # imported for child processes, of which there are none
        sys.modules[name] = ModuleType(name)
    vars(threading)["Lock"] = GreenLock
    vars(signal).pop("SIGPROF", None)  # no timer sends it
    from ringscope.site.browser.engine import BrowserEngine

    return BrowserEngine
