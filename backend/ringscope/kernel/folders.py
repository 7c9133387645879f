"""The folders in which compiled kernels are cached for later processes."""

import os
from contextlib import suppress
from pathlib import Path

from ringscope.system.files import can_create_in, user_cache


def cache_folders(shared: bool = False) -> list[Path]:
    """Return the folders for caching compiled kernels, in order of preference.

    If `shared` is true, leave out the folder inside this installation. If `NUMBA_CACHE_DIR` is set,
    only a folder below it is returned.
    """
    if chosen := os.environ.get("NUMBA_CACHE_DIR"):
        return [Path(chosen).absolute() / "ringscope"]
    folders = [] if shared else [Path(__file__).parents[1] / "__pycache__" / "kernels"]
    with suppress(RuntimeError):  # The user may have no home directory.
        folders.append(user_cache() / "ringscope")
    return folders


def is_writable(folder: Path) -> bool:
    """Return whether files can be created in `folder`, after creating it if necessary."""
    return can_create_in(next(filter(os.path.exists, (folder, *folder.parents)), folder))
