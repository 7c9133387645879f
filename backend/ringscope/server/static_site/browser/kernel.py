"""Replaces `ringscope.support.kernel` in the browser, where kernels run as JavaScript.

The JavaScript code works directly on the memory of the numpy arrays, without copying them.
"""

from collections.abc import Callable
from typing import Any

import bridge
import msgspec
import numpy as np


def kernel(function: Callable[..., Any]) -> Callable[..., Any]:
    """Return a wrapper that calls the JavaScript translation of `function`.

    If there is no translation, `function` itself is returned.
    """
    return _translated(function, function.__qualname__) or function


def kernel_with(loop: Callable[..., Any], **functions: Callable[..., Any]) -> Callable[..., Any]:
    """Return a Python wrapper that calls a prebuilt JavaScript version of `loop`.

    `functions` select the version. With `turn=f`, it calls `f` wherever `loop` calls `turn`.
    """
    names = [f"{function.__module__}.{function.__name__}" for function in functions.values()]
    name = "-".join([loop.__name__, *names])
    found = _translated(loop, name)
    assert found, f"{name} has not been translated"
    return found


def borrowed(array: object) -> object:
    """Return `array` unchanged. The real `borrowed` only matters for code that numba compiles."""
    return array


def _translated(function: Callable[..., Any], name: str) -> Callable[..., Any] | None:
    call = bridge.findKernel(f"{function.__module__}.{name}")

    def translated(*arguments: object) -> object:
        return _result(msgspec.json.decode(call(_encode(arguments).decode())), arguments)

    translated.__module__ = function.__module__
    translated.__name__ = function.__name__
    return translated if call else None


def _describe(value: Any) -> object:
    return {"address": id(value)} if isinstance(value, np.ndarray) else value.item()


_encode = msgspec.json.Encoder(enc_hook=_describe).encode


def _result(value: Any, arguments: tuple[object, ...]) -> object:
    if isinstance(value, list):
        return tuple([_result(item, arguments) for item in value])
    if not isinstance(value, dict):
        return value
    if "argument" in value:
        return arguments[value["argument"]]
    array = np.empty(value["shape"], value["dtype"])
    bridge.takeResult(id(array))
    return array
