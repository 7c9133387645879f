"""Compile a function with numba at its first call, and cache the machine code on disk.

numba's cache checks only a function's own source file, so it would miss changes to constants and
functions in other modules. We therefore put the kernel's digest into the path of the cached code.
"""

import os
import sys
from collections.abc import Callable, Iterable
from pathlib import Path
from shutil import rmtree
from types import FunctionType
from typing import Any

import numba

from ringscope.support.kernel import compiler, notices, progress, tricks
from ringscope.support.kernel.digest import KernelDigest, hashed, name_of
from ringscope.support.system.files import cache_folders, is_writable


def cached(function: Callable[..., Any], digest: KernelDigest) -> Any:
    """Wrap `function` with numba's JIT compiler, and with the best disk cache that works."""
    # Caching needs a real file, because numba imports the kernel's module by name.
    if not os.path.isfile(function.__code__.co_filename):
        return compiler.outer(function)
    jitted = tricks.find_cached_in(_folder_of(function, digest), function, nogil=True)
    if jitted is not None:
        return jitted
    try:
        return compiler.outer(_named_after_digest(function, digest), is_cached=True)
    except RuntimeError:  # numba has found no folder that it can write to.
        return compiler.outer(function)


def try_compile(kernel: Any, arguments: Iterable[object] | str) -> bool:
    """Compile `kernel.jitted`, or load it from the cache, and return whether that has succeeded.

    The kernel is not run. The first failure in a process is reported to the user.

    Args:
        kernel: A `Kernel`.
        arguments: The arguments of a call, or their types in numba's notation, such as "i8, b1".
    """
    try:
        if isinstance(arguments, str):
            types = compiler.parse_signature(arguments)
        else:
            types = tuple(map(numba.typeof, arguments))
        with progress.shown(kernel.digest.kernels):
            kernel.jitted.compile(types)
    except Exception as error:  # We cannot know how a later numba will fail.
        notices.print_once(
            f"numba {numba.__version__} cannot compile a part of the simulation, so that part runs "
            "as plain Python. The results are the same, but runs with many peers can take hundreds "
            "of times as long.",
            error,
        )
        return False
    return True


def _folder_of(function: Callable[..., Any], digest: KernelDigest) -> Path:
    """Return the cache folder for this version of `function`, and delete those of older ones."""
    name = f"{function.__name__.strip('<>')}-{hashed(name_of(function), sys.version)}"
    folders = [home / f"{name}-{digest.text}" for home in cache_folders()]
    # Without a writable folder, one that another user has filled is still useful.
    usable = list(filter(is_writable, folders)) or list(filter(os.path.isdir, folders)) or folders
    folder = usable[0]
    if is_writable(folder) and not folder.exists():
        for old in folder.parent.glob(f"{name}-*"):
            rmtree(old, ignore_errors=True)
    return folder


def _named_after_digest(function: Any, digest: KernelDigest) -> FunctionType:
    """Return a copy of `function` whose name has the digest. numba names its files after that."""
    name = f"{function.__name__}_{digest.text}"
    code = function.__code__.replace(co_name=name, co_qualname=name)
    return FunctionType(
        code, function.__globals__, name, function.__defaults__, function.__closure__
    )
