"""Helpers for starting Python worker processes: the command, their number, and fast imports."""

import atexit
import gc
import os
import sys
from importlib import import_module
from pathlib import Path

#: Importing this module loads nearly everything that a run needs.
ENGINE = "ringscope.simulation.inputs"
MAX_JOBS = 256
_CHILD_SCRIPT = Path(__file__).absolute().with_name("child.py")


def python_command(module: str, *arguments: str) -> list[str]:
    """Return the command line that runs `module` with the current Python interpreter.

    The child finds Ringscope and other installed packages where this process does, for example
    after `sys.path.append`. The command includes `-P`, so that a `random.py` in the working folder
    cannot shadow the standard library.
    """
    return [sys.executable, "-P", str(_CHILD_SCRIPT), *package_folders(), "-m", module, *arguments]


def package_folders() -> list[str]:
    """Return the folders of `sys.path` that hold Ringscope or installed packages, in its order.

    Other folders, such as that of a script or a node, may have modules with any name. So may the
    working folder, which is only included if Ringscope itself is there.
    """
    home = str(_CHILD_SCRIPT.parents[3])
    folders = []
    for entry in sys.path:
        # The finder of a relative entry keeps its folder if the working folder changes.
        folder = os.path.abspath(getattr(sys.path_importer_cache.get(entry), "path", entry))
        if folder == home or _is_installation_folder(folder):
            folders.append(folder)
    if home not in folders:
        folders.insert(0, home)
    return folders


def _is_installation_folder(folder: str) -> bool:
    try:
        if os.path.samefile(folder, os.curdir):
            return False
        return any(name.endswith(".dist-info") for name in os.listdir(folder))
    except OSError:
        return False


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
