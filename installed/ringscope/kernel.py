"""Compile inner loops with numba if it is installed, else run them as Python.

A kernel is an ordinary Python function over arrays and integers.  numba compiles it at its first
call and keeps the machine code for other processes.  Without numba it runs unchanged but slower, so
every rule has one implementation.
"""

import os
import re
import sys
from collections.abc import Callable
from contextlib import suppress
from functools import cache
from hashlib import blake2b
from itertools import chain
from pathlib import Path
from shutil import rmtree
from types import FunctionType
from typing import Any, ParamSpec, TypeVar, cast

P = ParamSpec("P")
R = TypeVar("R")
A = TypeVar("A")

try:
    from numba import config, njit
    from numba.core.caching import CompileResultCacheImpl, FunctionCache, UserProvidedCacheLocator
    from numba.core.cgutils import get_null_value
    from numba.extending import intrinsic, overload
    from numba.np.arrayobj import make_array

    COMPILED = not getattr(config, "DISABLE_JIT", 0)
except ImportError:
    COMPILED = False

_IMPORT = re.compile(r"^from (ringscope[\w.]*) import (\([^)]*\)|.*)", re.MULTILINE)


def uncompiled_notice() -> str | None:
    """Return a sentence if kernels run uncompiled, None if they are compiled."""
    if COMPILED:
        return None
    return (
        "numba is missing or switched off, so nothing is compiled: the results are the same, but "
        "large groups take hundreds of times as long"
    )


def kernel(function: Callable[P, R]) -> Callable[P, R]:
    """Return `function`, compiled if possible."""
    return _compiled(function, function.__module__)


def kernel_with(loop: Callable[P, R], **functions: Callable[..., object]) -> Callable[P, R]:
    """Return `loop` with these functions as its globals of the same names, compiled if possible.

    So one loop serves several protocols.  numba also accepts functions as arguments, but would then
    compile the loop in every process again.
    """
    assert isinstance(loop, FunctionType)
    named = FunctionType(loop.__code__, loop.__globals__ | functions, loop.__name__)
    modules = [function.__module__ for function in functions.values()]
    named.__qualname__ = "-".join([loop.__name__, *modules])
    if not all(hasattr(function, "py_func") for function in functions.values()):
        return named
    return _compiled(named, loop.__module__, *modules)


def _compiled(function: Callable[P, R], *modules: str) -> Callable[P, R]:
    if not COMPILED:
        return function
    folder = cache_folder(*modules)
    before, config.CACHE_DIR = config.CACHE_DIR, folder  # type: ignore[attr-defined]
    try:
        # inlined: passing rows from kernel to kernel would take longer than the work on them
        compiled: Any = njit(nogil=True, forceinline=True)(function)
        with suppress(RuntimeError):  # it has no source file
            compiled._cache = _Cache(function)  # type: ignore[no-untyped-call]
    finally:
        config.CACHE_DIR = before  # type: ignore[attr-defined]
    return cast("Callable[P, R]", compiled)


@cache
def cache_folder(*modules: str) -> str:
    """Return the folder for the machine code of `modules`, named after a hash of their sources.

    numba itself compares only the file of the kernel, and would reuse code compiled with older
    kernels and constants of other modules.
    """
    sources: dict[str, str] = {}
    for module in modules:
        _read(module, sources)
    digest = blake2b(repr(sorted(sources.items())).encode(), digest_size=8).hexdigest()
    name = "+".join(modules)
    folders = [home / "__pycache__" / "kernels" / f"{name}-{digest}" for home in _cache_homes()]
    folder = next(chain(filter(_is_writable, folders), filter(os.path.isdir, folders), folders))
    if _is_writable(folder) and not folder.exists():
        for old in folder.parent.glob(f"{name}-*"):
            rmtree(old, ignore_errors=True)
    return str(folder)


def _cache_homes() -> list[Path]:
    """Return where machine code may be kept, the best place first."""
    if chosen := os.environ.get("NUMBA_CACHE_DIR"):
        return [Path(chosen).absolute() / "ringscope"]
    homes = [Path(__file__).parent]
    with suppress(RuntimeError):  # a user without a home
        homes.append(Path.home() / ".cache" / "ringscope")
    return homes


def _is_writable(folder: Path) -> bool:
    """Return whether `folder` can be written, or be made."""
    return os.access(next(filter(os.path.exists, (folder, *folder.parents))), os.W_OK | os.X_OK)


def _read(module: str, sources: dict[str, str]) -> None:
    """Add the source of a module, and of all Ringscope modules that it imports, to `sources`."""
    path = getattr(sys.modules.get(module), "__file__", None)
    if path is None or module in sources:
        return
    source = sources[module] = Path(path).read_text(encoding="utf-8")
    for package, names in _IMPORT.findall(source):
        _read(package, sources)
        for name in re.findall(r"\w+", names):
            _read(f"{package}.{name}", sources)


def borrowed(array: A) -> A:
    """Return an array owned by the caller of a kernel, for use without reference counting.

    numba counts references at every access to a row, which takes longer than many operations on it.
    """
    return array


@cache
def _print_compiling_notice() -> None:
    """Tell who sits and waits why nothing happens; programs that read what we print do not care."""
    if sys.stderr.isatty():
        print("Compiling, for the first run only. This may take a minute.", file=sys.stderr)


if COMPILED:

    class _Folder(UserProvidedCacheLocator):
        def ensure_cache_path(self) -> None:
            with suppress(OSError):  # numba would not even read a folder that it cannot write
                super().ensure_cache_path()  # type: ignore[no-untyped-call]

    class _Files(CompileResultCacheImpl):
        _locator_classes = [_Folder]  # noqa: RUF012  numba's other folders may have stale code

    class _Cache(FunctionCache):
        """Keeps machine code while the disk has room for it."""

        _impl_class = _Files

        def load_overload(self, *what: Any) -> Any:
            found = None
            with suppress(OSError):  # the folder of another user
                found = super().load_overload(*what)  # type: ignore[no-untyped-call]
            if found is None:
                _print_compiling_notice()
            return found

        def save_overload(self, *what: Any) -> None:
            with suppress(OSError):
                super().save_overload(*what)  # type: ignore[no-untyped-call]

    @intrinsic
    def _borrowed(_: Any, array: Any) -> Any:
        def code(context: Any, builder: Any, _: Any, arguments: Any) -> Any:
            view = make_array(array)(context, builder, arguments[0])  # type: ignore[no-untyped-call]
            view.meminfo = get_null_value(view.meminfo.type)  # type: ignore[no-untyped-call]
            return view._getvalue()

        return array(array), code

    @overload(borrowed, strict=False)
    def _borrow(_: Any) -> Any:
        return lambda array: _borrowed(array)  # type: ignore[call-arg]
