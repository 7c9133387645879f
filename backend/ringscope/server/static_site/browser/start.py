"""Replace the modules that do not work in a browser, and then import the engine."""

import gc
import sys
import threading

from ringscope.server.static_site.browser import kernel, mmh3
from ringscope.server.static_site.browser.threads import GreenLock


def load_engine() -> type:
    """Import and return the class `BrowserEngine`.

    First, this replaces `ringscope.support.kernel`, `mmh3` and `threading.Lock` with browser
    versions.
    """
    sys.modules.update({"ringscope.support.kernel": kernel, "mmh3": mmh3})
    vars(threading)["Lock"] = GreenLock
    gc.disable()  # Imports create only long-lived objects, so collecting garbage would waste time.
    from ringscope.server import runtime

    # There is only one client, so we can use longer time slices, which compute more ticks at once.
    runtime.SLICE_SECONDS = 0.02
    from ringscope.server.static_site.browser.engine import BrowserEngine

    gc.freeze()
    gc.enable()
    return BrowserEngine
