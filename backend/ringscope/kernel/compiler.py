"""The numba options and code generation with which all kernels are compiled.

Most private functions here do not do their work themselves. They run at compile time, and emit LLVM
instructions through a `builder`. To *unbox* is to turn a Python object into a native value, and to
*box* is the reverse.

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

#: The offsets of fields in the C structs of CPython and numpy 2, in bytes after the object header.
_TYPE_NAME_OFFSET = 8  # PyTypeObject.tp_name
_ARRAY_NDIM_OFFSET = 8  # PyArrayObject_fields.nd
_ARRAY_DTYPE_OFFSET = 40  # PyArrayObject_fields.descr
_ARRAY_FLAGS_OFFSET = 48  # PyArrayObject_fields.flags
_DTYPE_KIND_OFFSET = 8  # PyArray_Descr.kind
_DTYPE_BYTE_ORDER_OFFSET = 10  # PyArray_Descr.byteorder
_DTYPE_ITEM_SIZE_OFFSET = 24  # PyArray_Descr.elsize

#: numpy's character for the byte order that this machine does not use, such as ">".
_SWAPPED_BYTE_ORDER = np.dtype("i2").newbyteorder().byteorder


def outer(function: Callable[..., Any]) -> Any:
    """Wrap `function` with numba for calls from Python. It releases the GIL while it runs."""
    return njit(nogil=True, no_cfunc_wrapper=True)(function)


def inner_type(function: Callable[..., Any]) -> Any:
    """Wrap `function` for calls from other compiled functions, and return the wrapper's numba type.

    Such calls are inlined, because passing an array often takes longer than the work on it.
    """
    inner = njit(forceinline=True, no_cpython_wrapper=True, no_cfunc_wrapper=True)(function)
    numba_type = typeof(inner)
    numba_type.keep_alive = inner  # The type itself holds only a weak reference.
    return numba_type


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
        # pycc has no options for these three changes, so we replace its parts while it compiles.
        with (
            patch("numba.pycc.compiler.Flags", _flags_that_release_gil),
            patch.dict("numba.core.pythonapi._unboxers.functions", {types.Array: _unbox_checked}),
            patch.dict("numba.core.pythonapi._boxers.functions", {types.Array: _box_quickly}),
        ):
            module.compile()


def _flags_that_release_gil() -> Any:
    flags: Any = Flags()
    flags.release_gil = True
    return flags


def _unbox_checked(array_type: Any, array: Any, c: Any) -> Any:
    """Generate code that unboxes a Python array, or raises BufferError if it is no `array_type`.

    pycc does not check array types, and a check in Python would take longer than a whole tick. So
    the generated code reads the array's C struct directly. `c` is numba's context for unboxing.
    """
    builder = c.builder
    char = ir.IntType(8)
    int32 = ir.IntType(32)
    pointer = cgutils.voidptr_t

    def load_field(python_object: Any, offset: int, field_type: Any) -> Any:
        address = cgutils.pointer_add(
            builder, python_object, object.__basicsize__ + offset, field_type.as_pointer()
        )
        return builder.load(address)

    def equals(value: Any, number: int) -> Any:
        return builder.icmp_signed("==", value, value.type(number))

    # This variable of the generated code is true if all steps so far have succeeded.
    is_ok = cgutils.alloca_once_value(builder, cgutils.false_bit)

    # Step 1: check that the object is a numpy array. Otherwise it does not have the fields below.
    strcmp = cgutils.get_or_insert_function(
        builder.module, ir.FunctionType(int32, [pointer, pointer]), "strcmp"
    )
    class_name = load_field(c.pyapi.get_type(array), _TYPE_NAME_OFFSET, pointer)
    expected_name = c.context.insert_const_string(builder.module, "numpy.ndarray")
    is_ndarray = equals(builder.call(strcmp, (class_name, expected_name)), 0)

    # Step 2: compare its dimensions, memory layout and element type with `array_type`.
    with builder.if_then(is_ndarray):
        dtype = load_field(array, _ARRAY_DTYPE_OFFSET, pointer)
        expected_dtype = as_dtype(array_type.dtype)
        required_flags = _ALIGNED | _WRITEABLE
        if array_type.layout == "C":
            required_flags |= _IN_C_ORDER

        ndim = load_field(array, _ARRAY_NDIM_OFFSET, int32)
        has_ndim = equals(ndim, array_type.ndim)
        flags = load_field(array, _ARRAY_FLAGS_OFFSET, int32)
        has_flags = equals(builder.and_(flags, int32(required_flags)), required_flags)
        kind = load_field(dtype, _DTYPE_KIND_OFFSET, char)  # For example, "i" for integers.
        has_kind = equals(kind, ord(expected_dtype.kind))
        byte_order = load_field(dtype, _DTYPE_BYTE_ORDER_OFFSET, char)
        has_native_byte_order = builder.not_(equals(byte_order, ord(_SWAPPED_BYTE_ORDER)))
        item_size = load_field(dtype, _DTYPE_ITEM_SIZE_OFFSET, cgutils.intp_t)
        has_item_size = equals(item_size, expected_dtype.itemsize)

        checks = (has_ndim, has_flags, has_kind, has_native_byte_order, has_item_size)
        builder.store(reduce(builder.and_, checks), is_ok)

    # Step 3: unbox the array with numba's own code, which can also fail, or set the exception.
    result = cgutils.alloca_once(builder, c.context.get_value_type(array_type), zfill=True)
    with builder.if_else(builder.load(is_ok)) as (if_expected_type, if_other_type):
        with if_expected_type:
            unboxed = unbox_array(array_type, array, c)
            builder.store(unboxed.value, result)
            builder.store(builder.not_(unboxed.is_error), is_ok)
        with if_other_type:
            # Load the exception explicitly. Given only its name, pycc would pass the address of
            # this variable, and crash.
            error = c.context.get_c_value(builder, pointer, "PyExc_BufferError", dllimport=True)
            c.pyapi.err_set_string(builder.load(error), f"expected {array_type}")
    return NativeValue(builder.load(result), is_error=builder.not_(builder.load(is_ok)))


def _box_quickly(array_type: Any, array: Any, c: Any) -> Any:
    """Generate code that returns an array to Python.

    pycc's own version is slower, because it unpickles the `ndarray` class on every call.
    """
    ndarray_class = c.env_manager.read_const(c.env_manager.add_const(np.ndarray))
    with patch.object(c.pyapi, "unserialize", return_value=ndarray_class):
        return box_array(array_type, array, c)


@intrinsic
def _view_without_reference_count(_typing_context: Any, array_type: Any) -> Any:
    """Define an operation for compiled code that returns an array without reference counting.

    As numba requires of an intrinsic, this returns a signature and a function that emits the code.
    """

    def emit(context: Any, builder: Any, _signature: Any, arguments: Any) -> Any:
        view = make_array(array_type)(context, builder, arguments[0])
        # `meminfo` points to the reference count. If it is null, numba does not count references.
        view.meminfo = cgutils.get_null_value(view.meminfo.type)
        return view._getvalue()

    signature = array_type(array_type)  # This is numba's notation: result_type(argument_type).
    return signature, emit


@overload(borrowed, strict=False)
def _overload_borrowed(_: Any) -> Any:
    """Return the function that numba compiles wherever a kernel calls `borrowed`."""
    return lambda array: _view_without_reference_count(array)
