"""Where machine code is kept for later processes."""

import os
from contextlib import suppress
from pathlib import Path

from ringscope.system.files import can_create_in, user_cache


def cache_folders(shared: bool = False) -> list[Path]:
    """Return the folders, the best first; shared: only those that other installations use, too."""
    if chosen := os.environ.get("NUMBA_CACHE_DIR"):
        return [Path(chosen).absolute() / "ringscope"]
    folders = [] if shared else [Path(__file__).parents[1] / "__pycache__" / "kernels"]
    with suppress(RuntimeError):  # a user without a home
        folders.append(user_cache() / "ringscope")
    return folders


def is_writable(folder: Path) -> bool:
    """Return whether `folder` can be written, or be made."""
    return can_create_in(next(filter(os.path.exists, (folder, *folder.parents)), folder))
