"""Converts what clients send to the types that commands expect."""

import re
from collections.abc import Mapping
from typing import Any, TypeVar

import msgspec

from ringscope.server.problems import bad_request

S = TypeVar("S", bound=msgspec.Struct)

_FIELD_ERROR = re.compile(r"Object (?:(contains unknown)|missing required) field `(.*)`")


def parse_payload(payload: object, kind: type[S]) -> S:
    """Return `payload` as a value of `kind`; raises `ProblemError` if it does not fit."""
    try:
        return msgspec.convert(payload, kind, dec_hook=_unchanged)
    except msgspec.ValidationError as error:
        raise bad_request(_describe(str(error))) from None


def parse_texts(texts: Mapping[str, str], kind: type[msgspec.Struct]) -> dict[str, Any]:
    """Return values of some fields of `kind`, parsed from text; raises `ProblemError`."""
    kinds = {field.encode_name: field.type for field in msgspec.structs.fields(kind)}
    values = {}
    for name, text in texts.items():
        try:
            values[name] = msgspec.convert(text, kinds[name], strict=False)
        except msgspec.ValidationError as error:
            raise bad_request(_describe(f"{error} - at `$.{name}`")) from None
    return values


def _describe(error: str) -> str:
    """Return an error of msgspec as "field: reason"."""
    reason, _, place = error.partition(" - at `$")
    field = place.strip(".`")
    if found := _FIELD_ERROR.fullmatch(reason):
        field = f"{field}.{found[2]}".strip(".")
        reason = "there is no such field" if found[1] else "it is missing"
    return f"{field}: {reason[0].lower()}{reason[1:]}" if field else reason


def _unchanged(kind: type, value: object) -> object:
    """Return a value of a type that msgspec does not know, such as an open file, as it is."""
    return value
