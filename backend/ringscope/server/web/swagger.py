"""Serve the OpenAPI document of the REST API, and Swagger UI to explore it."""

from functools import cached_property
from typing import Any

from flask import Flask
from flask_swagger_ui import get_swaggerui_blueprint

from ringscope.server.web.openapi import openapi

_OPTIONS = {
    "showExtensions": True,
    "showCommonExtensions": True,
    "validatorUrl": None,  # By default, the page would contact a public service.
}


class DocumentedApp(Flask):
    """A Flask application that describes its REST API below `/openapi`.

    `prefix` is the server's path behind a reverse proxy, or "". `options` are passed to Flask.
    """

    def __init__(self, name: str, prefix: str, **options: Any) -> None:
        super().__init__(name, **options)
        self._prefix = prefix
        self.add_url_rule("/openapi/openapi.json", "openapi", lambda: self.api_doc)
        # The page's links are relative, because a proxy may have removed an unknown prefix. They
        # work only if the page's own address is directly below `/openapi`.
        blueprint = get_swaggerui_blueprint("swagger/js", "openapi.json", _OPTIONS)
        self.register_blueprint(blueprint, url_prefix="/openapi/swagger/js")
        for path in "/openapi/", "/openapi/swagger", "/openapi/swagger/css/<path>":
            self.add_url_rule(path, f"{blueprint.name}.show")

    @cached_property
    def api_doc(self) -> dict[str, Any]:
        """The OpenAPI document. It is generated on first use, so that the server starts sooner."""
        return openapi() | {"servers": [{"url": self._prefix or "/"}]}
