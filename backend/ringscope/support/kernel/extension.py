"""Load the extension module with prebuilt machine code for kernels. It works without numba.

Each function in it is named after a kernel's digest and argument types. So after a kernel is
edited, its old code is no longer found, while the other kernels keep theirs.
"""

from collections.abc import Callable, Iterable
from contextlib import suppress
from functools import cache
from importlib.machinery import EXTENSION_SUFFIXES, ExtensionFileLoader
from importlib.util import module_from_spec, spec_from_file_location
from pathlib import Path
from types import ModuleType
from typing import Any

import numpy as np

from ringscope.support.kernel.digest import KernelDigest, hashed


def _processor() -> str:
    """Return LLVM's name of the processor type to compile for, or "" for a generic build."""
    vectors = np.show_config("dicts").get("SIMD Extensions", {})
    has = {*vectors.get("baseline", ()), *vectors.get("found", ())}
    return "x86-64-v3" if has & {"AVX2", "X86_V3"} else ""


PROCESSOR = _processor()
#: The file name includes the processor type and the Python version, so that builds never mix.
NAME = f"_built_{PROCESSOR.replace('-', '_') or 'any'}"
FILE = Path(__file__).with_name(NAME + EXTENSION_SUFFIXES[0])


def load(file: Path) -> ModuleType:
    """Import the extension module from `file`. Raise ImportError if it is missing or unusable."""
    loader = ExtensionFileLoader(NAME, str(file))
    # The stubs still ask a loader for `load_module`, which Python 3.15 has removed.
    spec = spec_from_file_location(NAME, file, loader=loader)  # type: ignore[arg-type]
    assert spec is not None
    return module_from_spec(spec)


#: The builds that `reload` has loaded, oldest first.
_reloaded: list[ModuleType] = []


@cache
def installed() -> ModuleType | None:
    """Return this installation's extension module, or None if it has no usable one."""
    with suppress(ImportError):
        return _reloaded[-1] if _reloaded else load(FILE)
    return None


def reload() -> None:
    """Make `installed` return the extension module that another process has just built."""
    if installed() is not None:
        from shutil import copy
        from tempfile import TemporaryDirectory

        # For a path that it has loaded before, the operating system would return the old code.
        with (
            suppress(OSError, ImportError),
            TemporaryDirectory(prefix="_built_", dir=FILE.parent) as scratch,
        ):
            _reloaded.append(load(Path(copy(FILE, scratch))))
    installed.cache_clear()


def symbol(digest: KernelDigest, signature: str) -> str:
    """Return the name, in the extension module, of a kernel compiled for these argument types."""
    return f"kernel_{hashed(digest.text, signature)}"


def find(digest: KernelDigest, signature: str) -> Callable[..., Any] | None:
    """Return the prebuilt function for a kernel and its argument types, or None if missing."""
    return getattr(installed(), symbol(digest, signature), None)


def signature_of(arguments: Iterable[object]) -> str:
    """Return the types of `arguments` in numba's notation, with "?" for an unsupported type."""
    return ", ".join(map(_type_of, arguments))


def _type_of(value: object) -> str:
    if type(value) is np.ndarray and value.flags.behaved and value.dtype.isnative and value.ndim:
        axes = [*[":"] * (value.ndim - 1), "::1" if value.flags.c_contiguous else ":"]
        return f"{value.dtype.kind}{value.itemsize}[{', '.join(axes)}]"
    if isinstance(value, bool | np.bool_):
        return "b1"
    if isinstance(value, int | np.signedinteger):
        return "i8"
    if type(value) is tuple and set(map(_type_of, value)) == {"i8"}:
        return f"UniTuple(i8, {len(value)})"
    return "?"
