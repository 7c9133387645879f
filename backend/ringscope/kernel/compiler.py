"""The numba options and code generation with which all kernels are compiled.

The text of this file is part of every kernel's digest, so any edit here recompiles all kernels.
"""

import warnings
from collections.abc import Callable, Iterable
from functools import reduce
from pathlib import Path
from typing import Any
from unittest.mock import patch

import numpy as np
from llvmlite import ir
from numba import njit, typeof
from numba.core import cgutils, types
from numba.core.boxing import box_array, unbox_array
from numba.core.compiler import Flags
from numba.core.pythonapi import NativeValue
from numba.extending import intrinsic, overload
from numba.np.arrayobj import make_array
from numba.np.numpy_support import as_dtype

from ringscope.kernel.arrays import borrowed

#: The bits of a numpy array's `flags` field.
_IN_C_ORDER = 0x1
_ALIGNED = 0x100
_WRITEABLE = 0x400


def outer(function: Callable[..., Any]) -> Any:
    """Wrap `function` with numba for calls from Python. It releases the GIL while it runs."""
    return njit(nogil=True, no_cfunc_wrapper=True)(function)


def inner_type(function: Callable[..., Any]) -> Any:
    """Wrap `function` for calls from other compiled functions, and return the wrapper's numba type.

    Such calls are inlined, because passing an array often takes longer than the work on it.
    """
    inner = njit(forceinline=True, no_cpython_wrapper=True, no_cfunc_wrapper=True)(function)
    found = typeof(inner)
    found.keep_alive = inner  # The type itself holds only a weak reference.
    return found


def write_extension(
    file: Path, processor: str, exports: Iterable[tuple[str, str, Callable[..., Any]]]
) -> None:
    """Compile `exports`, given as (name, signature, function), into the extension module `file`.

    This needs a C and a C++ compiler, Python's headers, and `numba.pycc`, which numba plans to
    remove. The type of the exception depends on which of them is missing.
    """
    with warnings.catch_warnings(action="ignore"):
        from numba import pycc

        module: Any = pycc.CC(file.name.partition(".")[0], __name__)
        module.output_dir = str(file.parent)
        module.output_file = file.name
        module.target_cpu = processor
        for name, signature, function in exports:
            module.export(name, f"({signature},)")(function)
        # These flags make numba's C helpers compile faster.
        module._extra_cflags = {"posix": ["-O2", "-g0"]}
        with (
            patch("numba.pycc.compiler.Flags", _without_the_gil),
            patch.dict("numba.core.pythonapi._unboxers.functions", {types.Array: _unbox_checked}),
            patch.dict("numba.core.pythonapi._boxers.functions", {types.Array: _box_quickly}),
        ):
            module.compile()


def _without_the_gil() -> Any:
    flags: Any = Flags()
    flags.release_gil = True
    return flags


def _unbox_checked(kind: Any, array: Any, c: Any) -> Any:
    """Generate code that unboxes a Python array, and raises BufferError if its type is not `kind`.

    pycc does not check array types, and a check in Python would take longer than a whole tick. The
    offsets are those of `PyTypeObject`, `PyArrayObject_fields` and `PyArray_Descr` in numpy 2.
    """
    builder = c.builder
    byte = ir.IntType(8)
    word = ir.IntType(32)
    text = cgutils.voidptr_t

    def field(owner: Any, offset: int, of_type: Any) -> Any:
        address = cgutils.pointer_add(
            builder, owner, object.__basicsize__ + offset, of_type.as_pointer()
        )
        return builder.load(address)

    def equals(value: Any, number: int) -> Any:
        return builder.icmp_signed("==", value, value.type(number))

    fits = cgutils.alloca_once_value(builder, cgutils.false_bit)
    strcmp = cgutils.get_or_insert_function(
        builder.module, ir.FunctionType(word, [text, text]), "strcmp"
    )
    names = (
        field(c.pyapi.get_type(array), 8, text),
        c.context.insert_const_string(builder.module, "numpy.ndarray"),
    )
    with builder.if_then(equals(builder.call(strcmp, names), 0)):
        cell = field(array, 40, text)
        dtype = as_dtype(kind.dtype)
        flags = _ALIGNED | _WRITEABLE | (_IN_C_ORDER if kind.layout == "C" else 0)
        checks = (
            equals(field(array, 8, word), kind.ndim),
            equals(builder.and_(field(array, 48, word), word(flags)), flags),
            equals(field(cell, 8, byte), ord(dtype.kind)),
            builder.not_(
                equals(field(cell, 10, byte), ord(np.dtype("i2").newbyteorder().byteorder))
            ),
            equals(field(cell, 24, cgutils.intp_t), dtype.itemsize),
        )
        builder.store(reduce(builder.and_, checks), fits)
    value = cgutils.alloca_once(builder, c.context.get_value_type(kind), zfill=True)
    with builder.if_else(builder.load(fits)) as (then, otherwise):
        with then:
            taken = unbox_array(kind, array, c)
            builder.store(taken.value, value)
            builder.store(builder.not_(taken.is_error), fits)
        with otherwise:
            # Load the exception explicitly. Given only its name, pycc would pass the address of
            # this variable, and crash.
            error = c.context.get_c_value(builder, text, "PyExc_BufferError", dllimport=True)
            c.pyapi.err_set_string(builder.load(error), f"expected {kind}")
    return NativeValue(builder.load(value), is_error=builder.not_(builder.load(fits)))


def _box_quickly(kind: Any, array: Any, c: Any) -> Any:
    """Generate code that returns an array to Python.

    pycc's own version is slower, because it unpickles the `ndarray` class on every call.
    """
    ndarray = c.env_manager.read_const(c.env_manager.add_const(np.ndarray))
    with patch.object(c.pyapi, "unserialize", return_value=ndarray):
        return box_array(kind, array, c)


@intrinsic
def _borrowed(_: Any, array: Any) -> Any:
    def code(context: Any, builder: Any, _: Any, arguments: Any) -> Any:
        view = make_array(array)(context, builder, arguments[0])
        view.meminfo = cgutils.get_null_value(view.meminfo.type)
        return view._getvalue()

    return array(array), code


@overload(borrowed, strict=False)
def _borrow(_: Any) -> Any:
    return lambda array: _borrowed(array)
