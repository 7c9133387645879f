"""Hash the code of a kernel (a compiled function), so that outdated machine code is not used.

The hash covers the bytecode of the kernel and of the functions that it calls, the constants that
they read, and the text of `compiler.py` and `tricks.py`. It ignores comments, line numbers and
file paths. Of libraries such as numpy, it covers only the names that are used.
"""

from collections.abc import Callable, Iterator
from functools import cache
from hashlib import blake2b
from pathlib import Path
from types import CodeType, FunctionType, ModuleType
from typing import Any, NamedTuple

from numpy import ndarray

#: numba has its own implementations of these modules, so only names from them are hashed.
_LIBRARIES = ("builtins", "math", "numba", "numpy")


class KernelDigest(NamedTuple):
    """Identifies the machine code of a kernel.

    `text` is the hash. `kernels` has the names of this kernel and of all kernels that it calls.
    """

    text: str
    kernels: frozenset[str]


def digest_of(function: Callable[..., Any]) -> KernelDigest:
    """Return a hash of `function`, the functions that it calls, and the constants they read."""
    seen: dict[object, int] = {}
    text = hashed(_recipe(), _describe(function, (), seen))
    kernels = (function, *(callee for callee in seen if hasattr(callee, "py_func")))
    return KernelDigest(text, frozenset(map(name_of, kernels)))


def name_of(function: Any) -> str:
    """Return the qualified name of a function, including its module."""
    return f"{function.__module__}.{function.__qualname__}"


def hashed(*parts: object) -> str:
    """Return a short hash of the `repr` of these values."""
    return blake2b(repr(parts).encode(), digest_size=10).hexdigest()


@cache
def _recipe() -> str:
    folder = Path(__file__).parent
    return hashed([(folder / name).read_text("utf-8") for name in ("compiler.py", "tricks.py")])


def _describe(value: Any, names: tuple[str, ...], seen: dict[object, int]) -> object:
    """Return a description of `value` for hashing, with the parts that affect the machine code.

    `names` selects the attributes of a module or an ordinary class. `seen` numbers the functions
    that were already described, which stops recursion.
    """
    is_module = isinstance(value, ModuleType)
    home = value.__name__ if is_module else getattr(value, "__module__", None) or ""
    if (is_module or callable(value)) and home.partition(".")[0] in _LIBRARIES:
        return home, getattr(value, "__name__", None) or repr(value)
    if isinstance(value, type) and hasattr(value, "_fields"):
        return value.__name__, value._fields, getattr(value, "_field_defaults", None)
    if is_module or isinstance(value, type):
        return [
            (name, _describe(getattr(value, name), (*names[:index], *names[index + 1 :]), seen))
            for index, name in enumerate(names)
            if name in vars(value)
        ]
    if isinstance(function := getattr(value, "py_func", value), FunctionType):
        if value in seen:
            return "function", seen[value]
        seen[value] = len(seen)
        return list(_describe_function(function, seen))
    if isinstance(value, tuple):
        return getattr(value, "_fields", ()), [_describe(item, names, seen) for item in value]
    if isinstance(value, ndarray):
        return value.dtype, value.shape, value.tobytes()
    return repr(value)


def _describe_function(function: FunctionType, seen: dict[object, int]) -> Iterator[object]:
    codes = [function.__code__]
    for code in codes:  # The loop appends inner functions and comprehensions to this list.
        codes += [const for const in code.co_consts if isinstance(const, CodeType)]
        constants = [
            None if const is function.__doc__ or isinstance(const, CodeType) else const
            for const in code.co_consts
        ]
        yield code.co_code, code.co_argcount, code.co_names, constants
    names = tuple(dict.fromkeys(name for code in codes for name in code.co_names))
    for name in names:
        if name in function.__globals__:
            yield name, _describe(function.__globals__[name], names, seen)
    enclosed = tuple(cell.cell_contents for cell in function.__closure__ or ())
    yield _describe((enclosed, function.__defaults__), names, seen)
