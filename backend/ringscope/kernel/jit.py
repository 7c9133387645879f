"""Compiles a kernel at its first call, and keeps the machine code for other processes."""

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
from ringscope.kernel.folders import cache_folders, is_writable


def cached(function: Callable[..., Any], digest: KernelDigest) -> Any:
    """Return numba's form of `function`, which looks for its machine code before it compiles."""
    jitted = compiler.outer(function)
    compile_silently = jitted.compile

    def compile_(signature: object) -> object:
        with progress.shown(digest.kernels):
            # The cache would take a text and the types that it names for different signatures.
            return compile_silently(normalize_signature(signature)[0])

    jitted.compile = compile_
    if os.path.isfile(function.__code__.co_filename):  # numba imports its module by name
        jitted._cache = _Cache(function)
    return jitted


def _folder_of(function: Callable[..., Any]) -> Path:
    """Return a folder named after the digest, and delete those of earlier digests.

    numba itself compares only the file of the kernel, and would reuse code compiled with older
    kernels and constants of other modules.
    """
    name = f"{function.__name__.strip('<>')}-{hashed(name_of(function), sys.version)}"
    folders = [home / f"{name}-{digest_of(function).text}" for home in cache_folders()]
    folder = next(chain(filter(is_writable, folders), filter(os.path.isdir, folders), folders))
    if is_writable(folder) and not folder.exists():
        for old in folder.parent.glob(f"{name}-*"):
            rmtree(old, ignore_errors=True)
    return folder


class _Folder(UserProvidedCacheLocator):
    """The name of the folder says all: it does not matter what else the source file holds."""

    def __init__(self, function: Callable[..., Any], file: str) -> None:
        self._py_file, self._lineno, self._cache_path = file, 0, str(_folder_of(function))

    @classmethod
    def from_function(cls, py_func: Callable[..., Any], py_file: str) -> "_Folder":
        return cls(py_func, py_file)

    def get_source_stamp(self) -> None:
        return None


class _Files(CompileResultCacheImpl):
    _locator_classes = [_Folder]  # noqa: RUF012  numba's other folders may have stale code

    def get_filename_base(self, fullname: str, abiflags: str) -> str:
        return "code"  # the folder names the kernel, and Windows limits a path to 260 characters


class _Cache(FunctionCache):
    """Keeps machine code while the disk has room for it."""

    _impl_class = _Files

    def load_overload(self, *what: Any) -> Any:
        with suppress(OSError):  # the folder of another user
            return super().load_overload(*what)
        return None

    def save_overload(self, *what: Any) -> None:
        with suppress(OSError):
            super().save_overload(*what)
