"""Serve the OpenAPI document of the REST API, and Swagger UI to explore it."""

from copy import deepcopy
from functools import cached_property
from typing import Any

import msgspec
from flask import Flask, Response
from flask_swagger_ui import get_swaggerui_blueprint

from ringscope.server.commands.forms import MULTIPART
from ringscope.server.commands.guide import GROUPS, get_group, get_path, get_request, list_routes
from ringscope.server.commands.table import Route
from ringscope.server.commands.uploads import SCENARIO_FIELDS, Upload

_OPTIONS = {
    "app_name": "Ringscope REST API",
    "layout": "BaseLayout",  # The default layout adds a bar for loading other documents.
    "defaultModelsExpandDepth": 0,
    "defaultModelExpandDepth": 2,  # This shows the type of each field without a click.
    "showExtensions": True,
    "showCommonExtensions": True,
    "validatorUrl": None,  # By default, the page would contact a public service.
}
_JSON = "application/json"
#: The JSON body of each request that takes a scenario and is not in `_BODY_EXAMPLES`.
_STORED_SCENARIO = {"scenario": "read"}
_BODY_EXAMPLES: dict[str, dict[str, Any]] = {
    "POST /api/scenarios": {"name": "example", "text": "MAX_NNB: 10\nCRUD_TEST: READ\n"},
    "POST /api/runs/{run}/actions": {"line": "FAIL 3"},
    "POST /api/runs/{run}/step": {"ticks": 10_000},
}
_QUERY_EXAMPLES: dict[str, dict[str, Any]] = {
    # A new installation still compiles its kernels, which can outlast the default wait.
    "POST /api/grade": {"wait": 600},
    "POST /api/grade-program": {"wait": 600},
    # A run that is not paused would end while the user types the fault. By tick 50, the peers of
    # a small cluster have joined.
    "POST /api/runs": {"paused": True, "tick": 50},
    "POST /api/preview": {"tick": 50},
    "POST /api/experiments": {"vary": {"FANOUT": ["2", "3"]}, "seeds": 2},
}


def _to_json(document: dict[str, Any]) -> Response:
    # Flask's encoder would sort the keys, and so lose the order of the operations.
    return Response(msgspec.json.encode(document), content_type="application/json")


class DocumentedApp(Flask):
    """A Flask application that describes its REST API below `/openapi`.

    `prefix` is the server's path behind a reverse proxy, or "". `options` are passed to Flask.
    """

    def __init__(self, name: str, prefix: str, **options: Any) -> None:
        super().__init__(name, **options)
        self._prefix = prefix
        self.add_url_rule(
            "/openapi/openapi.json", "openapi", lambda: _to_json(self._client_document)
        )
        self.add_url_rule(
            "/openapi/page.json", "page_document", lambda: _to_json(self._page_document)
        )
        # The page's links are relative, because a proxy may have removed an unknown prefix. They
        # work only if the page's own address is directly below `/openapi`.
        blueprint = get_swaggerui_blueprint("swagger/js", "page.json", _OPTIONS)
        self.register_blueprint(blueprint, url_prefix="/openapi/swagger/js")
        for path in "/openapi/", "/openapi/swagger", "/openapi/swagger/css/<path>":
            self.add_url_rule(path, f"{blueprint.name}.show")

    @cached_property
    def api_doc(self) -> dict[str, Any]:
        """The OpenAPI document. It is generated on first use, so that the server starts sooner."""
        from ringscope.server.web.openapi import openapi

        return openapi() | {"servers": [{"url": self._prefix or "/"}]}

    @cached_property
    def _client_document(self) -> dict[str, Any]:
        # Generated clients take positional arguments in the order of the fields, and those have
        # always been sorted. Only the paths keep their order, with the main operations first.
        document: dict[str, Any] = msgspec.to_builtins(self.api_doc, order="sorted")
        document["paths"] = {path: document["paths"][path] for path in self.api_doc["paths"]}
        return document

    @cached_property
    def _page_document(self) -> dict[str, Any]:
        return adapt_for_swagger(self.api_doc)


def adapt_for_swagger(document: dict[str, Any]) -> dict[str, Any]:
    """Return a copy of the OpenAPI `document` for people who use "Try it out" on the Swagger page.

    The full document does not suit that page. Its tags name the modules of generated clients, so
    they cannot be regrouped. It also lists each argument of an upload twice, in the query and in
    the body, and Swagger UI sends "string" for every field of a form. In the copy:

    - The tags are the groups of `commands.guide`.
    - The body of an upload holds only the files or the scenario. All options are in the query,
      where Swagger UI sends only the fields that have a value.
    - Examples make the requests work as they stand.
    - The version is OpenAPI 3.0. For 3.1, Swagger UI converts the whole document again whenever a
      user opens a request, which takes seconds.
    """
    document = deepcopy(document)
    document["openapi"] = "3.0.3"
    _describe_tuples_as_lists(document)
    document["tags"] = [{"name": group.name, "description": group.description} for group in GROUPS]
    for route in list_routes():
        operation = document["paths"][get_path(route)][route.method.lower()]
        operation["tags"] = [get_group(route).name]
        if route.upload:
            _adapt_upload(operation, route, route.upload)
        if example := _BODY_EXAMPLES.get(get_request(route)):
            operation["requestBody"]["content"][_JSON]["example"] = example
    return document


def _describe_tuples_as_lists(part: object) -> None:
    """Replace each `prefixItems` below `part`, because OpenAPI 3.0 lacks that keyword."""
    if isinstance(part, dict):
        if "prefixItems" in part:
            part["items"] = {"anyOf": part.pop("prefixItems")}
        part = list(part.values())
    if isinstance(part, list):
        for child in part:
            _describe_tuples_as_lists(child)


def _adapt_upload(operation: dict[str, Any], route: Route, upload: Upload) -> None:
    examples = _QUERY_EXAMPLES.get(get_request(route), {})
    options = [
        option for option in operation["parameters"] if option["name"] not in SCENARIO_FIELDS
    ]
    for option in options:
        if option["name"] in examples:
            # A parameter whose value is JSON has its example in its `content`.
            described = option["content"][_JSON] if "content" in option else option
            described["example"] = examples[option["name"]]
        elif "content" in option:  # Swagger UI would invent entries, and send them.
            option["content"][_JSON]["example"] = {}
    operation["parameters"] = options

    # Swagger UI selects the first media type.
    content = {MULTIPART: {"schema": _form(route, upload)}}
    if json_body := operation["requestBody"]["content"].get(_JSON):
        content[_JSON] = json_body | {"example": _STORED_SCENARIO}
    operation["requestBody"]["content"] = content


def _form(route: Route, upload: Upload) -> dict[str, Any]:
    # With an empty example, Swagger UI sends an empty field, which the server ignores.
    file = {"type": "string", "format": "binary", "example": ""}
    fields: dict[str, Any] = dict.fromkeys((upload.files, *upload.optional), file)
    if upload.many:
        fields[upload.files] = {"type": "array", "items": file, "example": [""]}
    if "scenario" not in route.in_query:
        return {"type": "object", "properties": fields, "required": [upload.files]}
    description = "name of a stored scenario, to use instead of a file"
    fields["scenario"] = {"type": "string", "example": "", "description": description}
    return {"type": "object", "properties": fields}
