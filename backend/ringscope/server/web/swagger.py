"""Serve the OpenAPI document of the REST API, and Swagger UI to explore it."""

from functools import cached_property
from typing import Any

import msgspec
from flask import Flask, Response
from flask_swagger_ui import get_swaggerui_blueprint

_OPTIONS = {
    "app_name": "Ringscope REST API",
    "layout": "BaseLayout",  # The default layout adds a bar for loading other documents.
    "defaultModelsExpandDepth": 0,
    "showExtensions": True,
    "showCommonExtensions": True,
    "validatorUrl": None,  # By default, the page would contact a public service.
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
        from ringscope.server.web._swagger_document import adapt_for_swagger

        return adapt_for_swagger(self.api_doc)
