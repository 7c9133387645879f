"""Teach numba to compile kernels, through its documented interface. `tricks` has all the rest.

The text of this file is part of every kernel's digest, so any edit here recompiles all kernels.
"""

from collections.abc import Callable
from functools import cache
from typing import Any

import numba
from numba.extending import overload, typeof_impl

from ringscope.support.kernel import tricks
from ringscope.support.kernel.arrays import borrowed


def outer(function: Callable[..., Any], *, is_cached: bool = False) -> Any:
    """Wrap `function` with numba for calls from Python, with numba's own cache if `is_cached`."""
    return numba.njit(nogil=True, cache=is_cached)(function)


def inner_type(function: Callable[..., Any]) -> Any:
    """Wrap `function` for calls from other compiled functions, and return the wrapper's numba type.

    Such calls are inlined, because passing an array often takes longer than the work on it.
    """
    return numba.typeof(_inner(function))


@cache  # This also keeps the wrapper alive, because its type holds only a weak reference.
def _inner(function: Callable[..., Any]) -> Any:
    return numba.njit(forceinline=True, **tricks.options_without_wrappers())(function)


def parse_signature(signature: str) -> tuple[Any, ...]:
    """Return numba's types for a signature of `precompile`, such as "i8, b1[::1]".

    numba accepts such a string too, but its cache would not match it with the equivalent types.
    """
    return tuple(eval(f"({signature},)", dict(vars(numba.types))))


def register_wrapper(wrapper_class: type) -> None:
    """Let compiled code call the instances of a class, each of which wraps its `py_func`."""
    typeof_impl.register(wrapper_class)(lambda wrapper, _context: inner_type(wrapper.py_func))


@overload(borrowed, strict=False)
def _overload_borrowed(_array_type: Any) -> Any:
    """Return the function that numba compiles wherever a kernel calls `borrowed`."""
    borrow = tricks.find_borrow_operation()
    if borrow is None:
        return lambda array: array
    return lambda array: borrow(array)
