"""Run the inner loops as machine code if possible, and as plain Python otherwise.

A *kernel* is an ordinary Python function over arrays and integers, decorated with `@kernel`. It
runs in the first of these ways that works, and the results are the same in each:

1. As machine code from the `extension` module, which was built `ahead` of time.
2. As machine code that numba compiles at the first call (`jit`).
3. As plain Python, so no rule needs a second implementation.

Begin with `Kernel.__call__`. The module `digest` makes sure that outdated code is never used, and
`tricks` has every use of numba's private parts.
"""

import os
from collections.abc import Callable
from functools import cache, cached_property, update_wrapper
from importlib import import_module
from importlib.util import find_spec
from inspect import signature
from types import FunctionType
from typing import Any, ClassVar, cast

from numpy import ndarray

from ringscope.support.kernel import extension
from ringscope.support.kernel.arrays import borrowed as borrowed
from ringscope.support.kernel.digest import KernelDigest, digest_of

UNCOMPILED_NOTICE = (
    "numba is missing, switched off or too new, so nothing is compiled: the results are the same, "
    "but runs with many peers take hundreds of times as long"
)


@cache
def load_numba() -> bool:
    """Prepare numba to compile kernels, and return whether it is installed, usable and on."""
    try:
        import_module("ringscope.support.kernel.jit").compiler.register_wrapper(Kernel)
        # If numba is switched off, its decorator returns the function unchanged.
        return not isinstance(import_module("numba").njit(lambda: 0), FunctionType)
    except Exception:  # A numba that does not suit this Python or numpy can raise anything.
        return False


#: Whether kernels are meant to run as machine code. We only look for numba, because importing it
#: takes longer than most commands. `uncompiled_notice` also detects a numba that does not work.
COMPILED = os.environ.get("NUMBA_DISABLE_JIT", "0") == "0" and (
    extension.installed() is not None or find_spec("numba") is not None
)


def uncompiled_notice() -> str | None:
    """Return a warning for the user if the inner loops run as slow plain Python, or else None."""
    if COMPILED and (extension.installed() is not None or load_numba()):
        return None
    return UNCOMPILED_NOTICE


def kernel[**P, R](function: Callable[P, R]) -> Callable[P, R]:
    """Decorate `function` to run as machine code. If that is impossible, return it unchanged."""
    return cast("Callable[P, R]", Kernel(function)) if COMPILED else function


def kernel_with[**P, R](loop: Callable[P, R], **functions: Callable[..., object]) -> Callable[P, R]:
    """Return a copy of the function `loop` that calls `functions` in place of its own helpers.

    Each keyword replaces the global of that name. This lets one loop serve several protocols. The
    copy is compiled if all `functions` are kernels. If we passed them as arguments instead, numba
    would recompile the loop in every process.
    """
    assert isinstance(loop, FunctionType)
    named = FunctionType(loop.__code__, loop.__globals__ | functions, loop.__name__)
    names = [f"{function.__module__}.{function.__name__}" for function in functions.values()]
    named.__qualname__ = "-".join([loop.__name__, *names])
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
        self._parameter_count = function.__code__.co_argcount
        self._by_types: dict[tuple[object, ...], Callable[..., Any]] = {}

    def __call__(self, *arguments: Any, **named: Any) -> Any:
        """Run the kernel in the fastest way that works for the types of these arguments."""
        if named or len(arguments) < self._parameter_count:
            arguments = self._as_positional(arguments, named)
        # Prebuilt code would misread an array of another type, so this check is not optional.
        types = tuple([
            (value.dtype, value.ndim, value.flags.num) if type(value) is ndarray else type(value)
            for value in arguments
        ])  # fmt: skip
        code = self._by_types.get(types)
        if code is None:
            if Kernel.is_deferred:
                return self.py_func(*arguments)
            code = self._choose_code(arguments)
            self._by_types[types] = code
        return code(*arguments)

    def _as_positional(self, arguments: tuple[Any, ...], named: dict[str, Any]) -> tuple[Any, ...]:
        call = signature(self.py_func).bind(*arguments, **named)
        call.apply_defaults()
        return tuple(call.arguments.values())

    def _choose_code(self, arguments: tuple[object, ...]) -> Callable[..., Any]:
        prebuilt = extension.find(self.digest, extension.signature_of(arguments))
        if prebuilt is not None:
            return prebuilt
        if load_numba():
            from ringscope.support.kernel.jit import try_compile

            if try_compile(self, arguments):
                return cast("Callable[..., Any]", self.jitted)
        elif extension.installed() is not None and find_spec("numba") is not None:
            from ringscope.support.kernel.notices import print_once

            # The extension is outdated, which `uncompiled_notice` does not know in advance.
            print_once(UNCOMPILED_NOTICE)
        return self.py_func

    @cached_property
    def digest(self) -> KernelDigest:
        """The hash that identifies this kernel's machine code.

        It is computed on first use, when the kernel's module has defined all its globals.
        """
        return digest_of(self.py_func)

    @cached_property
    def jitted(self) -> Any:
        """The function wrapped by numba's JIT compiler, or the plain function without numba."""
        if not load_numba():
            return self.py_func
        from ringscope.support.kernel.jit import cached

        return cached(self.py_func, self.digest)

    @property
    def _numba_type_(self) -> Any:
        """The type of this kernel in a user's own `njit` function. Our code does not rely on it."""
        from ringscope.support.kernel.compiler import inner_type

        return inner_type(self.py_func)

    def __reduce__(self) -> tuple[object, ...]:
        return kernel, (self.py_func,)
