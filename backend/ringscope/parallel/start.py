"""How a Python process is started, how many to start, and how each of them starts quickly."""

import atexit
import gc
import os
import sys
from importlib import import_module

#: The module that imports nearly all that a run needs.
ENGINE = "ringscope.simulation.inputs"
MAX_JOBS = 256


def python_command(module: str, *arguments: str) -> list[str]:
    """Return the command that runs a module in this Python.

    Without `-P`, a `random.py` in the working folder would be executed in place of the library's.
    """
    return [sys.executable, "-P", "-m", module, *arguments]


def usable_cores() -> int:
    """Return the default number of processes; ask late, as that takes longer than a short run."""
    from loky import cpu_count  # unlike `os`, it knows the share of a container or a batch job

    return min(int(cpu_count()), MAX_JOBS)


def import_and_freeze(module: str) -> None:
    """Import a module and freeze the heap: collecting in it would only slow start and exit."""
    if module not in sys.modules:
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # numpy's would spin and get no work
        gc.disable()
        try:
            import_module(module)
        finally:
            gc.freeze()
            gc.enable()
        atexit.register(gc.freeze)
