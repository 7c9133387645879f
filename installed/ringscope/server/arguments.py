"""The arguments of a function as one value, which can be parsed, checked, sent and documented.

For commands and tasks: functions whose first parameter is their context, and whose other arguments
come from a client or from another process.
"""

from collections.abc import Callable
from functools import cache
from inspect import signature
from typing import Any, get_type_hints

import msgspec


@cache
def arguments_of(function: Callable[..., Any]) -> type[msgspec.Struct]:
    """Return a struct type with a field for each parameter of `function` but the first.

    It has the function's name in CamelCase, and its docstring. An underscore at the end of a
    parameter, which avoids a keyword of Python, is not part of the field's name.
    """
    hints = get_type_hints(function, include_extras=True)
    fields = [
        (name, hints[name]) if one.default is one.empty else (name, hints[name], one.default)
        for name, one in list(signature(function).parameters.items())[1:]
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
    """Call `function` with its context and `arguments`, of the type `arguments_of(function)`."""
    names = arguments.__struct_fields__
    return function(context, *(getattr(arguments, name) for name in names))
