"""Helpers for starting Python worker processes: the command, their number, and fast imports."""

import atexit
import gc
import os
import sys
from importlib import import_module

#: Importing this module loads nearly everything that a run needs.
ENGINE = "ringscope.simulation.inputs"
MAX_JOBS = 256


def python_command(module: str, *arguments: str) -> list[str]:
    """Return the command line that runs `module` with the current Python interpreter.

    It includes `-P`, so that a `random.py` in the working folder cannot shadow the standard
    library.
    """
    return [sys.executable, "-P", "-m", module, *arguments]


def usable_cores() -> int:
    """Return the number of available CPU cores, up to `MAX_JOBS`.

    Call this only when needed, because it takes longer than a short simulation run.
    """
    from loky import cpu_count  # Unlike `os`, it respects the limits of containers and batch jobs.

    return min(int(cpu_count()), MAX_JOBS)


def import_and_freeze(module: str) -> None:
    """Import `module` with garbage collection off, then exempt the existing objects from it.

    This speeds up the start and exit of a process. It does nothing if `module` is already imported.
    """
    if module not in sys.modules:
        os.environ.setdefault("OPENBLAS_NUM_THREADS", "1")  # NumPy's extra threads would only spin.
        gc.disable()
        try:
            import_module(module)
        finally:
            gc.freeze()
            gc.enable()
        atexit.register(gc.freeze)
