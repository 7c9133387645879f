"""Replace the modules that do not work in a browser, and then import the engine."""

import gc
import sys
import threading

from ringscope.site.browser import kernel, mmh3
from ringscope.site.browser.threads import GreenLock


def load_engine() -> type:
    """Install the browser's kernels, mmh3 and lock, and then import and return `BrowserEngine`."""
    sys.modules.update({"ringscope.kernel": kernel, "mmh3": mmh3})
    vars(threading)["Lock"] = GreenLock
    gc.disable()  # Imports create only long-lived objects, so collecting garbage would waste time.
    from ringscope.server import runtime

    # There is only one client, so we can use longer time slices, which compute more ticks at once.
    runtime.SLICE_SECONDS = 0.02
    from ringscope.site.browser.engine import BrowserEngine

    gc.freeze()
    gc.enable()
    return BrowserEngine
