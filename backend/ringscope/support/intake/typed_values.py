"""Convert text that a user has entered to the type that an annotation asks for."""

from contextlib import suppress
from typing import Any

from msgspec import inspect

from ringscope.support.intake.values import (
    UnreadableError,
    read_choice,
    read_flag,
    read_number,
    read_whole,
)


def read_as(value: object, annotation: Any) -> object:
    """Convert the strings in `value` to the numbers, booleans or choices that `annotation` expects.

    For example, `["1,000"]` becomes `[1000]` for `list[int]`. A dict is converted if `annotation`
    is a msgspec struct.

    An invalid string raises `UnreadableError`. Inside a dict it is left unchanged instead, so that
    msgspec can later report the error with its location.
    """
    return _read(value, inspect.type_info(annotation))


def _read(value: object, kind: inspect.Type) -> object:
    match kind, value:
        case inspect.Metadata(type=inner) | inspect.UnionType(types=(inner, inspect.NoneType())), _:
            return _read(value, inner)
        case inspect.IntType(), str(text):
            return read_whole(text)
        case inspect.IntType(), float(number) if number.is_integer():
            return int(number)
        case inspect.FloatType(), str(text):
            return read_number(text)
        case inspect.BoolType(), str(text):
            return read_flag(text)
        case inspect.LiteralType(values=choices), str(text):
            return read_choice(text, map(str, choices))
        case inspect.CollectionType(item_type=inspect.StrType()), str():
            return [value]
        case inspect.CollectionType(item_type=inner), list(items):
            return [_read(item, inner) for item in items]
        case inspect.StructType(fields=fields), dict(table):
            return _read_table(table, {field.encode_name: field.type for field in fields})
    return value


def _read_table(table: dict[str, object], kinds: dict[str, inspect.Type]) -> dict[str, object]:
    result = dict(table)
    for key, value in table.items():
        with suppress(UnreadableError):
            name = read_choice(key, kinds)
            if name == key or name not in result:
                result[name] = result.pop(key)
                result[name] = _read(value, kinds[name])
    return result
