"""Send the files of the built manual, which has the same addresses as on the static site."""

from pathlib import PurePosixPath

from flask import Response, send_from_directory
from werkzeug.exceptions import NotFound

from ringscope.support.manual import MANUAL_DIR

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


def send_manual_file(name: str) -> Response:
    """Return the file `name` of the manual, or a page that says why it is missing."""
    if not (MANUAL_DIR / "index.html").is_file():
        return Response(_PAGE + _NOT_BUILT, 503, mimetype="text/html")
    if not name or name.endswith("/"):
        name += "index.html"
    media_type = _TYPES.get(PurePosixPath(name).suffix, "text/plain")
    try:
        return send_from_directory(MANUAL_DIR, name, mimetype=media_type)
    except NotFound:
        text = _NOT_FOUND.format(root="../" * name.count("/"))
        return Response(_PAGE + text, 404, mimetype="text/html")
