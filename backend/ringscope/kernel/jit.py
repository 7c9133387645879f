"""Compile a function with numba at its first call, and cache the machine code on disk."""

import os
import sys
from collections.abc import Callable
from contextlib import suppress
from itertools import chain
from pathlib import Path
from shutil import rmtree
from typing import Any

from numba.core.caching import CompileResultCacheImpl, FunctionCache, UserProvidedCacheLocator
from numba.core.sigutils import normalize_signature

from ringscope.kernel import compiler, progress
from ringscope.kernel.digest import KernelDigest, digest_of, hashed, name_of
from ringscope.system.files import cache_folders, is_writable


def cached(function: Callable[..., Any], digest: KernelDigest) -> Any:
    """Wrap `function` with numba's JIT compiler, using our disk cache and progress display."""
    jitted = compiler.outer(function)
    compile_silently = jitted.compile

    def compile_(signature: object) -> object:
        with progress.shown(digest.kernels):
            # The cache would treat a signature string and the equivalent types as different keys.
            return compile_silently(normalize_signature(signature)[0])

    jitted.compile = compile_
    # Caching needs a real file, because numba imports the kernel's module by name.
    if os.path.isfile(function.__code__.co_filename):
        jitted._cache = _Cache(function)
    return jitted


def _folder_of(function: Callable[..., Any]) -> Path:
    """Return the cache folder for this version of `function`, and delete those of older versions.

    The folder's name includes a hash of everything that `function` uses. numba itself checks only
    one source file, so it would miss changes to constants and functions in other modules.
    """
    name = f"{function.__name__.strip('<>')}-{hashed(name_of(function), sys.version)}"
    folders = [home / f"{name}-{digest_of(function).text}" for home in cache_folders()]
    folder = next(chain(filter(is_writable, folders), filter(os.path.isdir, folders), folders))
    if is_writable(folder) and not folder.exists():
        for old in folder.parent.glob(f"{name}-*"):
            rmtree(old, ignore_errors=True)
    return folder


class _Folder(UserProvidedCacheLocator):
    """Makes numba cache a kernel in a folder named after its digest, ignoring source timestamps."""

    def __init__(self, function: Callable[..., Any], file: str) -> None:
        self._py_file = file
        self._lineno = 0
        self._cache_path = str(_folder_of(function))

    @classmethod
    def from_function(cls, py_func: Callable[..., Any], py_file: str) -> "_Folder":
        return cls(py_func, py_file)

    def get_source_stamp(self) -> None:
        return None


class _Files(CompileResultCacheImpl):
    _locator_classes = [_Folder]  # noqa: RUF012  numba's other folders may have stale code

    def get_filename_base(self, fullname: str, abiflags: str) -> str:
        # The folder already names the kernel, and Windows limits paths to 260 characters.
        return "code"


class _Cache(FunctionCache):
    """numba's function cache, except that it ignores disk errors such as a full disk."""

    _impl_class = _Files

    def load_overload(self, *arguments: Any) -> Any:
        with suppress(OSError):  # The folder may belong to another user.
            return super().load_overload(*arguments)
        return None

    def save_overload(self, *arguments: Any) -> None:
        with suppress(OSError):
            super().save_overload(*arguments)
