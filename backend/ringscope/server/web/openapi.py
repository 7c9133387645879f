"""Generate the OpenAPI document of the REST API from the table of commands."""

from collections.abc import Iterable
from functools import cache
from inspect import cleandoc, signature
from typing import Any

import msgspec

from ringscope import __version__
from ringscope.actions.action import Action
from ringscope.server.commands.guide import INTRODUCTION, get_path, list_routes
from ringscope.server.commands.table import Route
from ringscope.server.wire.common import Problem

_SCHEMAS = "#/components/schemas/"
#: The schemas that the document publishes under another name than that of their class. Generated
#: clients use the published names, so these must not change.
_SCHEMA_NAMES = {
    "ExplanationStep": "Step",
    "LinkGroup": "Links",
    "LogEvidence": "Evidence",
    "MembershipChange": "Moment",
    "MessageRef": "Sent",
    "OperationTrace": "Asked",
    "QuizQuestion": "Question",
    "ReplicaAnswer": "Answer",
    "Violation": "Broken",
}
#: The security requirement. The token is optional, because a server may not have one.
_TOKEN: list[dict[str, list[Any]]] = [{"token": []}, {}]
#: The links are relative to `/openapi/`, because a proxy may add a prefix.
_DESCRIPTION = f"""{INTRODUCTION}

The [manual](../manual/index.html) has [examples for curl and CI](../manual/docs/how-to/rest.html),
and explains [the three results](../manual/docs/reference/fault-tolerance.html).
To generate a client, use [openapi.json](openapi.json)."""


def action_schema(kind: type) -> dict[str, Any]:
    """Return the JSON schema of an `Action`, which is sent as a string in scenario syntax."""
    assert issubclass(kind, Action)
    return {"type": "string"}


def _schemas(kinds: Iterable[Any]) -> tuple[list[dict[str, Any]], dict[str, Any]]:
    """Return the JSON schema of each type in `kinds`, and a dict of the schemas they refer to."""
    schemas, components = msgspec.json.schema_components(
        kinds, schema_hook=action_schema, ref_template=_SCHEMAS + "{name}"
    )
    return list(schemas), components


@cache
def openapi() -> dict[str, Any]:
    """Return the OpenAPI 3.1 document that describes all REST routes."""
    routes = list_routes()
    requests, request_schemas = _schemas(route.command.arguments for route in routes)
    answers, schemas = _schemas([*(route.command.return_type for route in routes), Problem])
    arguments = [request_schemas[_name(request)] for request in requests]
    for request in requests:
        # A request body has only some of the arguments, so `_body` creates a separate schema.
        request_schemas.pop(_name(request), None)
    problem = {
        "description": "What went wrong",
        "content": {"application/problem+json": {"schema": answers.pop()}},
    }
    paths: dict[str, dict[str, Any]] = {}
    for route, fields, answer in zip(routes, arguments, answers, strict=True):
        summary, _, details = cleandoc(fields["description"]).partition("\n")
        operation: dict[str, Any] = {
            "summary": summary,
            "operationId": _operation_id(route),
            "tags": [_tag(route)],
            "parameters": _parameters(route, fields),
            "responses": _responses(route, answer) | {"4XX": problem},
        }
        if details:
            operation["description"] = details.strip()
        if content := _content(route, fields, request_schemas):
            required = set(fields.get("required", ())) - route.in_path - route.in_query != set()
            operation["requestBody"] = {"content": content, "required": required}
        if route.method != "GET":
            operation["security"] = _TOKEN
            operation["responses"]["507"] = problem  # Status 507 means that the disk is full.
        paths.setdefault(get_path(route), {})[route.method.lower()] = operation
    document: dict[str, Any] = {
        "openapi": "3.1.0",
        "info": {"title": "Ringscope", "version": __version__, "description": _DESCRIPTION},
        "tags": [{"name": name} for name in dict.fromkeys(map(_tag, routes))],
        "paths": paths,
        "components": {
            "schemas": {
                _schema_name(name): schema for name, schema in (schemas | request_schemas).items()
            },
            "securitySchemes": {"token": {"type": "http", "scheme": "bearer"}},
        },
    }
    return {name: _portable(part) for name, part in document.items()}


def _schema_name(name: str) -> str:
    return _SCHEMA_NAMES.get(name, name)


def _portable(value: Any) -> Any:
    """Return a copy of a part of the OpenAPI document, adjusted for tools that generate clients.

    Schemas get their published names. `"items": false` is removed from tuples, because some tools
    reject it and the length limits have the same effect.
    """
    if isinstance(value, list):
        return [_portable(part) for part in value]
    if not isinstance(value, dict):
        return value
    adjusted = {k: _portable(v) for k, v in value.items() if (k, v) != ("items", False)}
    if isinstance(adjusted.get("$ref"), str):
        adjusted["$ref"] = _SCHEMAS + _schema_name(_name(adjusted))
    if isinstance(adjusted.get("title"), str):
        adjusted["title"] = _schema_name(adjusted["title"])
    return adjusted


def _operation_id(route: Route) -> str:
    """Return the command's name, followed by the route's fixed arguments that are not defaults."""
    function = route.command.function
    parameters = signature(function).parameters
    suffixes = [value for name, value in route.given.items() if value != parameters[name].default]
    return "_".join([function.__name__, *suffixes])


def _tag(route: Route) -> str:
    return route.command.function.__module__.rpartition(".")[2]


def _name(reference: dict[str, str]) -> str:
    return reference["$ref"].removeprefix(_SCHEMAS)


def _text_schema(schema: dict[str, Any]) -> dict[str, Any]:
    """Adapt a field's JSON schema for use as a URL parameter or form field.

    A nullable type loses its null alternative, and the items of a list become strings.
    """
    kinds = [kind for kind in schema.get("anyOf", ()) if kind != {"type": "null"}]
    schema = kinds[0] if len(kinds) == 1 else schema
    return schema | {"items": {"type": "string"}} if schema.get("type") == "array" else schema


def _parameters(route: Route, fields: dict[str, Any]) -> list[dict[str, Any]]:
    return [
        _parameter(route, name, _text_schema(schema), name in fields.get("required", ()))
        for name, schema in fields["properties"].items()
        if name in route.in_path | route.in_query
    ]


def _parameter(route: Route, name: str, schema: dict[str, Any], required: bool) -> dict[str, Any]:
    location = "path" if name in route.in_path else "query"
    parameter = {"name": name, "in": location, "required": required or location == "path"}
    # Swagger UI shows the description of a parameter, but not that of its schema.
    notes = [schema["description"]] if "description" in schema else []
    if required and route.upload and "application/json" in route.upload.media:
        parameter["required"] = False
        notes.append("required, either here or in the body")
    if route.upload and "default" in schema:
        # The body has this field too, and a client that sent both defaults would be refused.
        schema = dict(schema)
        default = schema.pop("default")
        if default not in (None, "", (), []):
            notes.append(f"default: {msgspec.json.encode(default).decode()}")
    if notes:
        parameter["description"] = "; ".join(notes)
    # With a plain `schema`, clients would send each key of an object as a separate parameter.
    if schema.get("type") == "object":
        return parameter | {"content": {"application/json": {"schema": schema}}}
    return parameter | {"schema": schema}


def _content(route: Route, fields: dict[str, Any], schemas: dict[str, Any]) -> dict[str, Any]:
    """Return the schema of a route's request body for each media type that the route accepts.

    `fields` is the schema of the route's arguments. The schema of a JSON body is added to
    `schemas`, and the result contains a `$ref` to it.
    """
    of_body = ("application/json",) if route.in_body else ()
    media = route.upload.media if route.upload else of_body
    return {
        media_type: {"schema": _body(media_type, route, fields, schemas)} for media_type in media
    }


def _body(
    media: str, route: Route, fields: dict[str, Any], schemas: dict[str, Any]
) -> dict[str, Any]:
    if media == "text/plain":
        return {"type": "string"}
    if route.upload and media == "multipart/form-data":
        file = {"type": "string", "format": "binary"}
        files = {"type": "array", "items": file, "minItems": 1} if route.upload.many else file
        takes_all = route.upload.query is None
        accepted = route.in_query if takes_all else route.upload.texts
        names = [name for name in fields["properties"] if name in accepted]
        texts = {name: _text_schema(fields["properties"][name]) for name in names}
        return {
            "type": "object",
            "properties": dict.fromkeys((route.upload.files, *route.upload.optional), files)
            | texts,
            "required": [] if takes_all else [route.upload.files],
            "additionalProperties": False,
        }
    name = f"{route.command.arguments.__name__}Body"
    in_address = route.in_path | route.given.keys()
    properties = {k: v for k, v in fields["properties"].items() if k not in in_address}
    required = [field for field in fields.get("required", ()) if field in properties]
    schemas[name] = fields | {"title": name, "properties": properties, "required": required}
    return {"$ref": _SCHEMAS + name}


def _responses(route: Route, schema: dict[str, Any]) -> dict[str, Any]:
    if schema == {"type": "null"}:
        return {"204": {"description": "Done"}}
    if route.media != "application/json":
        schema = {"type": "string"}
    elif schema == {"type": "string"}:
        schema = {}  # The string is JSON in the format of another tool, so any value is allowed.
    answer = {"description": "The answer", "content": {route.media: {"schema": schema}}}
    statuses = (200, 202) if route.status == 202 else (route.status,)
    return {str(status): answer for status in statuses}
