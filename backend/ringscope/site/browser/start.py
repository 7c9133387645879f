"""Puts stand-ins in place of what a browser lacks, and only then imports the engine."""

import gc
import sys
import threading

from ringscope.site.browser import kernel, mmh3
from ringscope.site.browser.threads import GreenLock


def load_engine() -> type:
    """Return the class of the engine."""
    sys.modules.update({"ringscope.kernel": kernel, "mmh3": mmh3})
    vars(threading)["Lock"] = GreenLock
    gc.disable()  # modules are no garbage, neither now nor later
    from ringscope.server import runtime

    runtime.SLICE_SECONDS = 0.02  # there is one client, and short slices compute few ticks at once
    from ringscope.site.browser.engine import BrowserEngine

    gc.freeze()
    gc.enable()
    return BrowserEngine
