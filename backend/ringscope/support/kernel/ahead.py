"""Compile kernels before their first call, into the `extension` module or into numba's cache."""

import os
import shutil
import sys
import sysconfig
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import NamedTuple

from ringscope.support.kernel import UNCOMPILED_NOTICE, Kernel, extension, load_numba
from ringscope.support.kernel.digest import hashed
from ringscope.support.kernel.notices import describe_error
from ringscope.support.system.files import cache_folders, holding_lock, is_writable

#: The number of builds that are cached for other checkouts and branches. Each takes about 1 MB.
_MAX_CACHED_BUILDS = 8


class KernelCall(NamedTuple):
    """A function to compile and its argument types in numba's notation, such as "i8, b1"."""

    kernel: Kernel
    signature: str

    @property
    def symbol(self) -> str:
        """The name of the function in the extension module that implements this call."""
        return extension.symbol(self.kernel.digest, self.signature)


class CannotBuildError(Exception):
    """The extension module cannot be built on this machine. The message gives the reason."""


def not_built(calls: Sequence[KernelCall]) -> list[KernelCall]:
    """Return the calls for which the installed extension module has no machine code."""
    return [call for call in calls if not hasattr(extension.installed(), call.symbol)]


def fill_cache(calls: Sequence[KernelCall]) -> None:
    """Compile `calls` with numba now, unless numba's cache already has them.

    A call that numba cannot compile counts as done, because it will run as plain Python.
    """
    if not calls or not load_numba():
        return
    from ringscope.support.kernel import jit, progress

    with progress.shown(_kernels_in(calls)):
        for kernel, signature in calls:
            jit.try_compile(kernel, signature)
    for marker in _cache_markers(calls):
        with suppress(OSError):
            marker.parent.mkdir(parents=True, exist_ok=True)
            marker.touch()
            break


def is_compiled(calls: Sequence[KernelCall]) -> bool:
    """Return whether the extension module, or an earlier `fill_cache`, has covered all `calls`.

    This avoids the slow import of numba, so it does not notice if numba's cache has since changed.
    """
    missing = not_built(calls)
    return not missing or any(map(os.path.exists, _cache_markers(missing)))


def _cache_markers(calls: Sequence[KernelCall]) -> list[Path]:
    name = f"cached-{hashed(sys.version, sorted(call.symbol for call in calls))}"
    return [home / name for home in cache_folders()]


def compile_missing(calls: Sequence[KernelCall], warn: Callable[[str], object]) -> None:
    """Build the extension module, unless it already has all `calls`.

    If it cannot be built, `warn` is called with the reason, and numba's cache is filled instead.
    """
    if missing := not_built(calls):
        try:
            build_extension(calls)
        except CannotBuildError as reason:
            if load_numba():
                warn(f"Commands will take about a second longer to start: {reason}.")
                fill_cache(missing)
            else:
                warn(UNCOMPILED_NOTICE)


def build_extension(calls: Sequence[KernelCall], folder: Path = extension.FILE.parent) -> None:
    """Build the extension module for `calls` in `folder`, or copy an identical cached build there.

    Raises:
        CannotBuildError: If a build tool is missing, the build fails, or `folder` is not writable.
    """
    if not is_writable(folder):
        raise CannotBuildError(f"{folder} is not writable")
    system = sys.version, sysconfig.get_platform(), extension.FILE.name
    name = f"extension-{hashed(system, sorted(call.symbol for call in calls))}"
    copies = [home / name for home in cache_folders(shared=True)]
    try:
        # A running process may have the old file mapped, so replace it instead of overwriting it.
        with _scratch_folder(folder) as scratch:
            new = Path(scratch, extension.FILE.name)
            if not any(_take(copy, new) for copy in copies):
                _compile(calls, new)
                for copy in copies:
                    _keep(new, copy)
            new.replace(folder / new.name)
    except OSError as error:
        raise CannotBuildError(str(error)) from None


@contextmanager
def _scratch_folder(folder: Path) -> Iterator[str]:
    """Wait until no other process builds in `folder`, and yield a temporary folder inside it."""
    with holding_lock(folder, "Waiting for another command, which is compiling the simulation ..."):
        for abandoned in folder.glob(".building-*"):
            shutil.rmtree(abandoned, ignore_errors=True)
        with TemporaryDirectory(prefix=".building-", dir=folder) as scratch:
            yield scratch


def _kernels_in(calls: Sequence[KernelCall]) -> set[str]:
    return {name for call in calls for name in call.kernel.digest.kernels}


def _compile(calls: Sequence[KernelCall], file: Path) -> None:
    # Check this first. Otherwise the build would fail only after numba has done all its work.
    if not Path(sysconfig.get_path("include"), "Python.h").is_file():
        raise CannotBuildError("Python's C headers are not installed")
    if not load_numba():
        raise CannotBuildError("numba is missing, switched off or too new")
    exports = [(call.symbol, call.signature, call.kernel.py_func) for call in calls]
    try:
        from ringscope.support.kernel import progress, tricks

        with progress.shown(_kernels_in(calls)):
            tricks.write_extension(file, extension.PROCESSOR, exports)
        extension.load(file)
    except Exception as error:  # After any error, the caller can fall back to numba's cache.
        reason = describe_error(error)
        lacks_compiler = "without the compiler" in reason
        raise CannotBuildError("there is no C++ compiler" if lacks_compiler else reason) from None


def _take(copy: Path, file: Path) -> bool:
    """Copy the cached build `copy` to `file`. Return whether it exists and can be loaded."""
    with suppress(OSError, ImportError):
        shutil.copy(copy, file)
        extension.load(file)
        return True
    file.unlink(missing_ok=True)
    return False


def _keep(file: Path, copy: Path) -> None:
    """Save the built `file` in the cache, at the path `copy`, and delete the oldest builds there.

    Disk errors are ignored.
    """
    with suppress(OSError):
        copy.parent.mkdir(parents=True, exist_ok=True)
        Path(shutil.copy(file, copy.with_suffix(f".{os.getpid()}"))).replace(copy)
        for old in sorted(copy.parent.glob("extension-*"), key=os.path.getmtime)[
            :-_MAX_CACHED_BUILDS
        ]:
            old.unlink()
