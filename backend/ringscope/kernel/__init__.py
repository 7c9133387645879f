"""Run the inner loops as machine code if possible, and as plain Python otherwise.

A *kernel* is an ordinary Python function over arrays and integers, decorated with `@kernel`. Its
machine code comes from an `extension` module that was built `ahead` of time. If it is not there,
numba compiles it at the first call (`jit`). Without either, the same function runs uncompiled, so
no rule needs a second implementation.

Begin with `Kernel.__call__`. The module `digest` makes sure that outdated code is never used.
"""

import os
from collections.abc import Callable
from contextlib import suppress
from functools import cached_property, update_wrapper
from importlib import import_module
from importlib.util import find_spec
from types import FunctionType
from typing import Any, ClassVar, ParamSpec, TypeVar, cast

from numpy import ndarray

from ringscope.kernel import extension
from ringscope.kernel.arrays import borrowed as borrowed
from ringscope.kernel.digest import KernelDigest, digest_of

P = ParamSpec("P")
R = TypeVar("R")


def _has_numba() -> bool:
    with suppress(ImportError):
        return not import_module("numba").config.DISABLE_JIT
    return False


#: Whether kernels are meant to run as machine code. We only look for numba, because importing it
#: takes longer than most commands. `uncompiled_notice` also detects a numba that does not work.
COMPILED = os.environ.get("NUMBA_DISABLE_JIT", "0") == "0" and (
    extension.installed() is not None or find_spec("numba") is not None
)


def uncompiled_notice() -> str | None:
    """Return a warning for the user if the inner loops run as slow plain Python, or else None."""
    if COMPILED and (extension.installed() is not None or _has_numba()):
        return None
    return (
        "numba is missing or switched off, so nothing is compiled: the results are the same, but "
        "runs with many peers take hundreds of times as long"
    )


def kernel(function: Callable[P, R]) -> Callable[P, R]:
    """Decorate `function` to run as machine code. If that is impossible, return it unchanged."""
    return cast("Callable[P, R]", Kernel(function)) if COMPILED else function


def kernel_with(loop: Callable[P, R], **functions: Callable[..., object]) -> Callable[P, R]:
    """Return a copy of the function `loop` that calls `functions` in place of its own helpers.

    Each keyword replaces the global of that name. This lets one loop serve several protocols. The
    copy is compiled if all `functions` are kernels. If we passed them as arguments instead, numba
    would recompile the loop in every process.
    """
    assert isinstance(loop, FunctionType)
    named = FunctionType(loop.__code__, loop.__globals__ | functions, loop.__name__)
    modules = [function.__module__ for function in functions.values()]
    named.__qualname__ = "-".join([loop.__name__, *modules])
    if not all(hasattr(function, "py_func") for function in functions.values()):
        return named
    return kernel(named)


class Kernel:
    """Wraps a function, and dispatches each call to the machine code for its argument types."""

    #: While this is true, a kernel that has no machine code yet runs as plain Python, instead of
    #: waiting for the compiler. A server sets it while another process compiles.
    is_deferred: ClassVar[bool] = False

    def __init__(self, function: Callable[..., Any]) -> None:
        update_wrapper(self, function)
        self.py_func = function
        self._by_types: dict[tuple[object, ...], Callable[..., Any]] = {}
        self._usual: Callable[..., Any] | None = None

    def __call__(self, *arguments: Any, **named: Any) -> Any:
        """Call the prebuilt machine code if it fits the arguments, or else compile with numba."""
        if self._usual is None and Kernel.is_deferred:
            return self.py_func(*arguments, **named)
        if named:
            return self.jitted(*arguments, **named)
        if self._usual is not None:
            try:
                return self._usual(*arguments)
            except BufferError:  # The code was built for other array types, and has not run.
                pass
        types = tuple([
            (value.dtype, value.ndim, value.flags.num) if type(value) is ndarray else type(value)
            for value in arguments
        ])  # fmt: skip
        code = self._by_types.get(types)
        if code is None:
            built = extension.find(self.digest, extension.signature_of(arguments))
            code = self._by_types[types] = built or self.jitted
            if built or extension.installed() is None:
                self._usual = code
        return code(*arguments)

    @cached_property
    def digest(self) -> KernelDigest:
        """The hash that identifies this kernel's machine code.

        It is computed on first use, when the kernel's module has defined all its globals.
        """
        return digest_of(self.py_func)

    @cached_property
    def jitted(self) -> Any:
        """The function wrapped by numba's JIT compiler, or the plain function without numba."""
        if not _has_numba():
            return self.py_func
        from ringscope.kernel.jit import cached

        return cached(self.py_func, self.digest)

    @cached_property
    def _numba_type_(self) -> Any:
        """The type that numba uses for this object when it compiles a kernel that calls it."""
        from ringscope.kernel.compiler import inner_type

        return inner_type(self.py_func)

    def __reduce__(self) -> tuple[object, ...]:
        return kernel, (self.py_func,)
