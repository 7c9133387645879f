"""Serves the built page, or a hint if it has not been built, and plotly.js."""

import gzip
import importlib.util
from functools import lru_cache
from pathlib import Path

from flask import Blueprint, Response, request, send_from_directory

from ringscope.saved_run import STATIC_DIR

_HINT = """<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Ringscope</title>
<body style="font: 16px/1.5 system-ui; max-width: 40em; margin: 4em auto; padding: 0 1em">
<h1>The page has not been built yet</h1>
<p>The server is well, but this copy of Ringscope contains no built page. Build it with
<code>make setup</code> in the repository, then load this address again.</p>
<p>The <a href="./openapi/swagger">REST interface</a> works without it.</p>
"""


def pages(static: Path = STATIC_DIR) -> Blueprint:
    """Return the routes of the page that was built to `static`."""
    blueprint = Blueprint("pages", __name__)

    # All these addresses have the same file; the page reads the address itself.
    @blueprint.get("/")
    @blueprint.get("/runs")
    @blueprint.get("/runs/")
    @blueprint.get("/runs/<path:_path>")
    @blueprint.get("/grade")
    @blueprint.get("/grade/<path:_path>")
    @blueprint.get("/learn")
    @blueprint.get("/learn/<path:_path>")
    @blueprint.get("/compare/<path:_path>")
    @blueprint.get("/play")
    @blueprint.get("/play/")  # as the static site writes them
    @blueprint.get("/learn/")
    def index(_path: str = "") -> Response:
        built = static / "index.html"
        page = built.read_text(encoding="utf-8") if built.is_file() else _HINT
        rooted = page.replace('"./', f'"{request.script_root}/')
        response = Response(rooted, 503 if page is _HINT else 200, mimetype="text/html")
        response.headers["Cache-Control"] = "no-cache"
        return response

    @blueprint.get("/assets/<path:name>")
    def asset(name: str) -> Response:
        response = send_from_directory(static / "assets", name)
        response.headers["Cache-Control"] = "public, max-age=31536000, immutable"
        return response

    @blueprint.get("/<name>")
    def beside_index(name: str) -> Response:
        wants_page = "text/html" in request.accept_mimetypes.values()
        if not wants_page or (static / name).is_file():
            return send_from_directory(static, name)
        response = index()
        if response.status_code == 200:
            response.status_code = 404  # the page shows an error, with links
        return response

    return blueprint


vendor = Blueprint("vendor", __name__)


@vendor.get("/vendor/plotly.min.js")
def plotly() -> Response:
    """Return plotly.js."""
    packed = request.accept_encodings["gzip"] > 0
    content = _gzipped_plotly() if packed else _plotly_file().read_bytes()
    response = Response(content, content_type="text/javascript; charset=utf-8")
    if packed:
        response.headers["Content-Encoding"] = "gzip"
    response.headers["Vary"] = "Accept-Encoding"
    response.headers["Cache-Control"] = "public, max-age=86400"
    response.add_etag()
    response.make_conditional(request)
    return response


def _plotly_file() -> Path:
    """Return the path of plotly.js in the Python package, without the slow import."""
    package = importlib.util.find_spec("plotly")
    assert package is not None
    assert package.origin is not None
    return Path(package.origin).parent / "package_data" / "plotly.min.js"


@lru_cache(maxsize=1)
def _gzipped_plotly() -> bytes:
    return gzip.compress(_plotly_file().read_bytes(), compresslevel=6, mtime=0)
