"""Validate the arguments that clients send, and convert them to the types that commands expect."""

import re
from collections.abc import Mapping, Sequence
from functools import cache
from typing import Any

import msgspec
from msgspec import inspect

from ringscope.server.problems import bad_request
from ringscope.support.intake.typed_values import read_as
from ringscope.support.intake.values import UnreadableError

_FIELD_ERROR = re.compile(r"Object (?:(contains unknown)|missing required) field `(.*)`")
_EMPTY_ERROR = re.compile(r"Expected `\w+` of length >= 1")


def parse_payload[S: msgspec.Struct](payload: object, kind: type[S]) -> S:
    """Convert decoded JSON to the struct type `kind`. Raises `ProblemError` if it is invalid."""
    try:
        return msgspec.convert(payload, kind, dec_hook=_unchanged)
    except msgspec.ValidationError as error:
        raise bad_request(_describe(str(error), kind.__struct_encode_fields__)) from None


def parse_texts(texts: Mapping[str, Sequence[str]], kind: type[msgspec.Struct]) -> dict[str, Any]:
    """Parse query or form parameters according to the field types of the struct `kind`.

    `texts` maps each field name to the strings that were sent for it. Raises `ProblemError` if a
    value cannot be parsed. List items stay strings, so pass the result to `parse_payload`.
    """
    kinds = {field.encode_name: field.type for field in msgspec.structs.fields(kind)}
    values = {}
    for name, given in texts.items():
        forms = _forms_of(kinds[name])
        try:
            if inspect.ListType in forms:  # A list is sent as a repeated parameter, or with commas.
                values[name] = [item.strip() for text in given for item in text.split(",")]
            elif len(given) > 1:
                raise bad_request(f"the parameter `{name}` is given {len(given)} times")
            elif inspect.DictType in forms:
                values[name] = msgspec.json.decode(given[0])
            else:
                values[name] = _parse_text(given[0], kinds[name])
        except UnreadableError as error:
            raise bad_request(f"{name}: the value {error}") from None
        except msgspec.ValidationError as error:
            raise bad_request(_describe(f"{error} - at `$.{name}`")) from None
        except RecursionError:
            raise bad_request(f"{name}: the value is nested too deeply") from None
        except msgspec.DecodeError:
            raise bad_request(f"{name}: the value is not valid JSON") from None
    return values


@cache
def _forms_of(kind: Any) -> set[type]:
    """Return the `msgspec.inspect` classes that describe the type `kind`.

    For example, `list[int] | None` gives `{ListType, NoneType}`.
    """

    def forms(info: inspect.Type) -> set[type]:
        if isinstance(info, inspect.Metadata):
            return forms(info.type)
        if isinstance(info, inspect.UnionType):
            return {form for member in info.types for form in forms(member)}
        return {type(info)}

    return forms(inspect.type_info(kind))


def _parse_text(text: str, kind: Any) -> Any:
    if text.lower() == "null" or (text.isascii() and text.isdecimal() and text[0] != "0"):
        # Null and plain integers do not need the lenient parser that is meant for people.
        return msgspec.convert(text, kind, strict=False)
    return msgspec.convert(read_as(text, kind), kind, strict=False)


def _describe(error: str, fields: Sequence[str] = ()) -> str:
    """Rewrite a msgspec validation error as "field: reason".

    `fields` are the valid top-level field names, which are listed if the field is unknown.
    """
    reason, _, location = error.partition(" - at `$")
    field = location.strip(".`")
    if match := _FIELD_ERROR.fullmatch(reason):
        known = f"; choose from {', '.join(fields)}" if fields and not field else ""
        field = f"{field}.{match[2]}".strip(".")
        reason = f"there is no such field{known}" if match[1] else "this field is missing"
    elif _EMPTY_ERROR.fullmatch(reason):
        reason = "this field is empty; give it a value, or leave it out if it is optional"
    return f"{field}: {reason[0].lower()}{reason[1:]}" if field else reason


def _unchanged(kind: type, value: object) -> object:
    """Return `value` unchanged. This hook lets msgspec accept custom types, such as open files."""
    return value
