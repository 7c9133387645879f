"""Generate TypeScript types for the messages that the server and the dashboard exchange.

`make types` saves them as `frontend/src/wire.ts`. A test checks that this file is up to date.
"""

import inspect
import json
from collections.abc import Iterator, Sequence
from typing import Any, get_args

import msgspec
import msgspec.inspect as schema

from ringscope.actions.action import Action
from ringscope.actions.operations import OPERATIONS, OperationKind
from ringscope.actions.param_types import FieldKind
from ringscope.emulnet.effect import FaultImpact
from ringscope.events import Outcome, _ClientEvent
from ringscope.history.attributes import MAX_ATTRIBUTES, ROLE_ATTRIBUTES, TERM_ATTRIBUTES
from ringscope.history.mark_words import Lane, MarkKind
from ringscope.history.operations import MAX_PATH
from ringscope.history.properties import (
    NODE_LIVENESS,
    NODE_PROPERTIES,
    PROPERTIES,
    PropertyStatus,
    assumptions,
    faults,
)
from ringscope.history.properties.property import VerdictKind
from ringscope.nodes.look_view import MAX_CELLS, MAX_DETAILED
from ringscope.runs.info import RunOrigin, RunState
from ringscope.server.commands import EVENTS, ROUTES, Route
from ringscope.server.runs.pacer import MAX_PACE, USUAL_QUIET_TICKS
from ringscope.server.wire.common import GradingState, Problem
from ringscope.server.wire.runs import SERVER_EVENTS
from ringscope.server.wire.scenarios import ScenarioGroup
from ringscope.simulation.snapshot import NOT_LISTED, PeerState, Unknown

_ALIASES = {
    "OperationKind": OperationKind,
    "Outcome": Outcome,
    "PeerState": PeerState,
    "Unknown": Unknown,
    "RunState": RunState,
    "RunOrigin": RunOrigin,
    "GradingState": GradingState,
    "ScenarioGroup": ScenarioGroup,
    "Lane": Lane,
    "MarkKind": MarkKind,
    "VerdictKind": VerdictKind,
    "PropertyStatus": PropertyStatus,
    "FaultImpact": FaultImpact,
    "FieldKind": FieldKind,
}
_NAMED = {frozenset(get_args(alias)): name for name, alias in _ALIASES.items()}
_PLAIN: dict[type[schema.Type], str] = {
    schema.IntType: "number",
    schema.FloatType: "number",
    schema.StrType: "string",
    schema.BoolType: "boolean",
    schema.NoneType: "null",
    schema.BytesType: "string",  # base64
}


def typescript() -> str:
    """Return the source code of `wire.ts`."""
    requests = [command.arguments for command in EVENTS.values()]
    commands = [*EVENTS.values(), *(route.command for route in ROUTES)]
    answers = [schema.type_info(command.return_type) for command in commands]
    roots: list[type[msgspec.Struct]] = [*requests, *SERVER_EVENTS.values(), Problem]
    roots += [struct for answer in answers for struct in _structs_in(answer)]
    events = get_args(_ClientEvent)
    structs = list(_reachable([*roots, *events]))
    parts = [
        "// Made from the types of the server by `make types`. Do not edit.",
        "/** In `Snapshot.ages`: the observer does not list the member. */\n"
        f"export const NOT_LISTED = {NOT_LISTED};",
        "/** The set speed is reached this many ticks after a mark, and varies by this factor. */\n"
        f"export const USUAL_QUIET_TICKS = {USUAL_QUIET_TICKS};\n"
        f"export const MAX_PACE = {MAX_PACE};",
        "/** Attributes of nodes: those with a meaning, and how many the history has at most. */\n"
        f"export const ROLE_ATTRIBUTES = {json.dumps(ROLE_ATTRIBUTES)};\n"
        f"export const TERM_ATTRIBUTES = {json.dumps(TERM_ATTRIBUTES)};\n"
        f"export const MAX_ATTRIBUTES = {MAX_ATTRIBUTES};",
        "/** The most peers that have timers and cells, and the most cells of a row. */\n"
        f"export const MAX_DETAILED = {MAX_DETAILED};\n"
        f"export const MAX_CELLS = {MAX_CELLS};",
        f"/** The most messages in the path of an operation. */\n"
        f"export const MAX_PATH = {MAX_PATH};",
        "/** The properties that runs are checked against, with their rules. */\n"
        "export const PROPERTIES: readonly (readonly [string, string])[] = [\n"
        + "".join(
            f"  {json.dumps([prop.name, prop.rule])},\n" for prop in NODE_PROPERTIES + PROPERTIES
        )
        + "".join(f"  {json.dumps([check.NAME, check.RULE])},\n" for check in (assumptions, faults))
        + "];",
        "/** Those that users' nodes have besides, or instead of one with the same name. */\n"
        "export const NODE_LIVENESS: readonly (readonly [string, string])[] = "
        f"{json.dumps([[prop.name, prop.rule] for prop in NODE_LIVENESS])};",
        _operations(),
        *(_alias(name, get_args(alias)) for name, alias in _ALIASES.items()),
        *map(_interface, structs),
        *map(_body, [route for route in ROUTES if _takes_json(route)]),
        "/** The events of a run that a client can receive. */\nexport type AnyEvent =\n"
        + "\n".join(f"  | {event.__name__}" for event in events)
        + ";",
        _socket_events(),
    ]
    return "\n\n".join(parts) + "\n"


def _operations() -> str:
    """Return TypeScript code for a table of the client operations and their flags."""
    flags = ("needs_key", "writes", "stores", "deletes", "compares")
    rows = (
        f"  {name}: {json.dumps({flag: getattr(kind, flag) for flag in flags})},"
        for name, kind in OPERATIONS.items()
    )
    meaning = f"Record<{' | '.join(map(json.dumps, flags))}, boolean>"
    return "\n".join(
        [
            "/** What each kind of client operation means; see `actions/operations.py`. */",
            f"export const OPERATIONS: Readonly<Record<OperationKind, {meaning}>> = {{",
            *rows,
            "};",
        ]
    )


def _alias(name: str, values: Sequence[str]) -> str:
    return f"export type {name} = " + " | ".join(f'"{value}"' for value in values) + ";"


def _reachable(structs: Sequence[type[msgspec.Struct]]) -> Iterator[type[msgspec.Struct]]:
    """Yield `structs` and all structs nested in their fields, once each, in breadth-first order."""
    seen: set[type[msgspec.Struct]] = set()
    todo = list(structs)
    while todo:
        struct = todo.pop(0)
        if struct in seen:
            continue
        seen.add(struct)
        yield struct
        info = schema.type_info(struct)
        assert isinstance(info, schema.StructType)
        todo.extend(found for field in info.fields for found in _structs_in(field.type))


def _structs_in(kind: schema.Type) -> Iterator[type[msgspec.Struct]]:
    if isinstance(kind, schema.StructType):
        yield kind.cls
    for part in _parts(kind):
        yield from _structs_in(part)


def _parts(kind: schema.Type) -> Sequence[schema.Type]:
    if isinstance(kind, schema.UnionType):
        return kind.types
    if isinstance(kind, schema.DictType):
        return [kind.value_type]
    if isinstance(kind, schema.TupleType):
        return kind.item_types
    if isinstance(kind, schema.CollectionType):
        return [kind.item_type]
    return []


def _interface(struct: type[msgspec.Struct]) -> str:
    is_request = struct in [command.arguments for command in EVENTS.values()]
    return _fields(struct, _name(struct), is_request, set())


def _takes_json(route: Route) -> bool:
    """Return whether a route needs a TypeScript type for its JSON request body."""
    if upload := route.upload:
        return not upload.many and "application/json" in upload.media
    return bool(route.in_body)


def _body(route: Route) -> str:
    """Return a TypeScript interface for the JSON body of a route."""
    arguments = route.command.arguments
    return _fields(arguments, f"{arguments.__name__}Body", is_request=True, without=route.in_path)


def _fields(struct: type[msgspec.Struct], name: str, is_request: bool, without: set[str]) -> str:
    """Return a TypeScript interface called `name` for `struct`, without the fields in `without`.

    Fields that the sender may omit are optional. If clients send the struct (`is_request`), this
    includes every field with a default.
    """
    info = schema.type_info(struct)
    assert isinstance(info, schema.StructType)
    lines = [_comment(inspect.getdoc(struct) or ""), f"export interface {name} {{"]
    if info.tag is not None:
        lines.append(f'  {info.tag_field}: "{info.tag}";')
    omits_defaults = is_request or struct.__struct_config__.omit_defaults
    for field in info.fields:
        if field.encode_name not in without:
            is_unset = field.default is field.default_factory is msgspec.NODEFAULT
            optional = "?" if (omits_defaults or is_unset) and not field.required else ""
            lines.append(f"  {field.encode_name}{optional}: {_type(field.type)};")
    return "\n".join([*lines, "}"])


def _name(struct: type[msgspec.Struct]) -> str:
    return struct.__name__


def _comment(text: str) -> str:
    lines = text.replace("``", "`").splitlines()
    if len(lines) == 1:
        return f"/** {lines[0]} */"
    return "\n".join(["/**", *(f" * {line}".rstrip() for line in lines), " */"])


def _type(kind: schema.Type) -> str:
    if type(kind) in _PLAIN:
        return _PLAIN[type(kind)]
    if isinstance(kind, schema.Metadata):
        return _type(kind.type)
    if isinstance(kind, schema.StructType):
        return _name(kind.cls)
    if isinstance(kind, schema.LiteralType):
        values: Any = kind.values
        return _NAMED.get(frozenset(values)) or " | ".join(f'"{value}"' for value in values)
    if isinstance(kind, schema.UnionType):
        return " | ".join(dict.fromkeys(map(_type, kind.types)))
    if isinstance(kind, schema.TupleType):
        return "readonly [" + ", ".join(map(_type, kind.item_types)) + "]"
    if isinstance(kind, schema.DictType):
        return f"Readonly<Record<string, {_type(kind.value_type)}>>"
    if isinstance(kind, schema.CollectionType):
        item = _type(kind.item_type)
        return f"readonly ({item})[]" if " " in item else f"readonly {item}[]"
    if isinstance(kind, schema.CustomType) and issubclass(kind.cls, Action):
        return "string"  # An action is sent as its scenario line.
    raise TypeError(f"no TypeScript for {kind}")


def _key(name: str) -> str:
    return name if name.isidentifier() else json.dumps(name)


def _socket_events() -> str:
    client_events = [
        f"  {_key(name)}: (payload: {command.arguments.__name__}, answer: "
        f"(value: {command.return_type.__name__} | Problem) => void) => void;"
        for name, command in EVENTS.items()
    ]
    server_events = [
        f"  {_key(name)}: (payload: {payload.__name__}) => void;"
        for name, payload in SERVER_EVENTS.items()
    ]
    return "\n".join(
        [
            "/** The events that the page may send over Socket.IO, with their acknowledgements. */",
            "export interface ClientEvents {", *client_events, "}", "",
            "/** The events that the server sends over Socket.IO. */",
            "export interface ServerEvents {", *server_events, "}",
        ]
    )  # fmt: skip


if __name__ == "__main__":
    print(typescript(), end="")
