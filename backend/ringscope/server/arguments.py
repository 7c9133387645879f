"""Represent a function's arguments as a struct, so that msgspec can validate and send them.

This is used for commands and tasks. Their first parameter is a local context object. Their other
arguments come from a client or from another process.
"""

from collections.abc import Callable
from functools import cache
from inspect import signature
from typing import Any, get_type_hints

import msgspec


@cache
def arguments_of(function: Callable[..., Any]) -> type[msgspec.Struct]:
    """Return a struct type with a field for each parameter of `function` except the first.

    The struct has the function's name in CamelCase, and the function's docstring. Trailing
    underscores are dropped from encoded field names, so the parameter `from_` is sent as `from`.
    """
    hints = get_type_hints(function, include_extras=True)
    fields = [
        (name, hints[name]) if param.default is param.empty else (name, hints[name], param.default)
        for name, param in list(signature(function).parameters.items())[1:]
    ]
    return msgspec.defstruct(
        "".join(word.capitalize() for word in function.__name__.split("_")),
        fields,
        module=function.__module__,
        namespace={"__doc__": function.__doc__},
        rename=lambda name: name.rstrip("_"),
        frozen=True,
        forbid_unknown_fields=True,
    )


def return_type_of(function: Callable[..., Any]) -> Any:
    """Return the annotated return type of `function`."""
    return get_type_hints(function, include_extras=True)["return"]


def call(function: Callable[..., Any], context: object, arguments: msgspec.Struct) -> Any:
    """Call `function` with `context`, followed by the fields of `arguments`.

    `arguments` must be an instance of `arguments_of(function)`.
    """
    return function(context, *msgspec.structs.astuple(arguments))
