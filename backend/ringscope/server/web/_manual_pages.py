"""Serve the built manual below `/manual/`, at the same addresses as on the static site."""

from pathlib import Path, PurePosixPath

from flask import Blueprint, Response, send_from_directory
from werkzeug.exceptions import NotFound

from ringscope.server.web.pages import plotly

_PAGE = """<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Ringscope</title>
<meta name="viewport" content="width=device-width"><meta name="color-scheme" content="light dark">
<body style="font: 16px/1.5 system-ui; max-width: 40em; margin: 4em auto; padding: 0 1em">
"""
_NOT_BUILT = """<h1>The manual has not been built yet</h1>
<p><code>make run</code> builds it in the background, and this page opens it when it is ready. If
that takes more than a few minutes, run <code>make setup</code> in the repository.</p>
<p>In a terminal, <code>ringscope manual</code> shows the same pages as text.</p>
<script>setTimeout(() => location.reload(), 3000)</script>
"""
_NOT_FOUND = """<h1>The manual has no such page</h1>
<p>See the <a href="{root}docs/index.html">list of all pages</a>, where you can also search.</p>
"""
#: Any other file is a source file or a scenario, which the browser should show as text. We do not
#: let Python guess, because on Windows it reads the types from the registry.
_TYPES = {
    ".css": "text/css",
    ".gif": "image/gif",
    ".html": "text/html",
    ".ipynb": "application/x-ipynb+json",
    ".js": "text/javascript",
    ".json": "application/json",
    ".png": "image/png",
    ".svg": "image/svg+xml",
}


def manual_pages(folder: Path) -> Blueprint:
    """Return a blueprint that serves the manual in `folder`, which may be built later."""
    blueprint = Blueprint("manual", __name__)
    # The notebooks' figures need plotly.js, which the plotly package has already.
    blueprint.add_url_rule("/manual/docs/plotly.min.js", view_func=plotly)

    @blueprint.get("/manual")
    def add_slash() -> Response:
        # The address is relative, because a proxy may have removed a prefix that we do not know.
        return Response(status=308, headers={"Location": "manual/"})

    @blueprint.get("/manual/")
    @blueprint.get("/manual/<path:name>")
    def file(name: str = "") -> Response:
        if not (folder / "index.html").is_file():
            return Response(_PAGE + _NOT_BUILT, 503, mimetype="text/html")
        if not name or name.endswith("/"):
            name += "index.html"
        media_type = _TYPES.get(PurePosixPath(name).suffix, "text/plain")
        try:
            return send_from_directory(folder, name, mimetype=media_type)
        except NotFound:
            text = _NOT_FOUND.format(root="../" * name.count("/"))
            return Response(_PAGE + text, 404, mimetype="text/html")

    return blueprint
