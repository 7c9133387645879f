"""Generate TypeScript types for the messages that the server and the dashboard exchange.

`make types` saves them as `frontend/src/wire.ts`. A test checks that this file is up to date.
msgspec describes the types as a JSON schema, which the npm package `json-schema-to-typescript`
translates. A schema has no constants and no functions, so those are written here.
"""

import json
import subprocess
from pathlib import Path
from typing import Any

import msgspec
from msgspec.inspect import Field, StructType, Type, multi_type_info

from ringscope.actions.operations import OPERATIONS, OperationKind
from ringscope.actions.param_types import FieldKind
from ringscope.analysis.runs.info import RunOrigin, RunState
from ringscope.checking.history.attributes import MAX_ATTRIBUTES, ROLE_ATTRIBUTES, TERM_ATTRIBUTES
from ringscope.checking.history.marks import Lane, MarkKind
from ringscope.checking.history.operations import MAX_PATH
from ringscope.checking.properties import (
    NODE_LIVENESS,
    NODE_PROPERTIES,
    PROPERTIES,
    PropertyStatus,
    assumptions,
    faults,
)
from ringscope.checking.properties.property import VerdictKind
from ringscope.emulnet.effect import FaultImpact
from ringscope.events import Outcome, _ClientEvent
from ringscope.peers.python.look_view import MAX_CELLS, MAX_DETAILED
from ringscope.server.commands.table import EVENTS, ROUTES, Route
from ringscope.server.runs.pacer import MAX_PACE, USUAL_QUIET_TICKS
from ringscope.server.web.openapi import action_schema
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
_JSON2TS = Path(__file__).parents[4] / "frontend" / "node_modules" / "json-schema-to-typescript"
_JSON2TS_OPTIONS = (
    "--bannerComment=",
    "--ignoreMinAndMaxItems",
    "--no-additionalProperties",
    "--readonly",
    "--unreachableDefinitions",
)


def typescript() -> str:
    """Return the source code of `wire.ts`. This needs Node and the dashboard's tools."""
    types = subprocess.check_output(
        ["node", _JSON2TS / "dist/src/cli.js", *_JSON2TS_OPTIONS],
        input=json.dumps(_json_schema()),
        encoding="utf-8",
    )
    return "\n\n".join([*_constants(), types.strip(), _socket_events()]) + "\n"


def _json_schema() -> dict[str, Any]:
    """Return a JSON schema that defines every type of `wire.ts`. Its root is `AnyEvent`."""
    requests = [command.arguments for command in EVENTS.values()]
    commands = [*EVENTS.values(), *(route.command for route in ROUTES)]
    answers = [command.return_type for command in commands]
    bodies = [_body(route) for route in ROUTES if _takes_json(route)]
    kinds = [_ClientEvent, *requests, *answers, *bodies, *SERVER_EVENTS.values(), Problem]
    schemas, definitions = msgspec.json.schema_components(kinds, schema_hook=action_schema)

    # msgspec describes what it accepts. But the server also sends the fields that have defaults.
    for name, struct in _structs_in(multi_type_info(kinds), {}).items():
        omits_defaults = struct.cls.__struct_config__.omit_defaults
        if not omits_defaults and struct.cls not in [*requests, *bodies]:
            for field in filter(_has_default, struct.fields):
                definitions[name]["required"].append(field.encode_name)
                definitions[name]["properties"][field.encode_name].pop("default", None)

    for name, alias in _ALIASES.items():
        definitions[name] = msgspec.json.schema(alias)
    return {
        "title": "AnyEvent",
        "description": "The events of a run that a client can receive.",
        "anyOf": schemas[0]["anyOf"],
        "$defs": definitions,
    }


def _structs_in(part: object, found: dict[str, StructType]) -> dict[str, StructType]:
    """Add the structs in `part`, which is from `msgspec.inspect`, to `found`, and return that."""
    if isinstance(part, StructType):
        if part.cls.__name__ in found:
            return found
        found[part.cls.__name__] = part
    if isinstance(part, Type | Field):
        part = msgspec.structs.astuple(part)
    if isinstance(part, tuple):
        for child in part:
            _structs_in(child, found)
    return found


def _has_default(field: Field) -> bool:
    return field.default is not msgspec.NODEFAULT or field.default_factory is not msgspec.NODEFAULT


def _takes_json(route: Route) -> bool:
    """Return whether a route needs a TypeScript type for its JSON request body."""
    if upload := route.upload:
        return not upload.many and "application/json" in upload.media
    return bool(route.in_body)


def _body(route: Route) -> type[msgspec.Struct]:
    """Return a struct for the JSON body of a route, which lacks the arguments in its path."""
    arguments = route.command.arguments
    fields = [
        (field.encode_name, field.type, msgspec.NODEFAULT if field.required else msgspec.UNSET)
        for field in msgspec.structs.fields(arguments)
        if field.encode_name not in route.in_path
    ]
    namespace = {"__doc__": arguments.__doc__}
    return msgspec.defstruct(f"{arguments.__name__}Body", fields, kw_only=True, namespace=namespace)


def _constants() -> list[str]:
    return [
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
    ]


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
