"""Serve the dashboard, the manual and plotly.js, or build instructions if files are missing."""

import gzip
import importlib.util
from functools import lru_cache
from pathlib import Path

from flask import Blueprint, Response, request, send_from_directory

from ringscope.analysis.runs.saved_page import STATIC_DIR
from ringscope.server.web.proxies import address_script

_HINT = """<!doctype html>
<html lang="en"><meta charset="utf-8"><title>Ringscope</title>
<body style="font: 16px/1.5 system-ui; max-width: 40em; margin: 4em auto; padding: 0 1em">
<h1>The page has not been built yet</h1>
<p>The server is running, but this copy of Ringscope does not include the dashboard. Build it with
<code>make setup</code> in the repository, then load this address again.</p>
<p>The <a href="./openapi/swagger">REST interface</a> works without it.</p>
"""
#: On Windows, Python reads media types from the registry, which may list scripts as text/plain.
#: Browsers refuse to run such scripts.
_TYPES = {".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml"}


def pages(static: Path = STATIC_DIR, public: str = "") -> Blueprint:
    """Return a blueprint that serves the dashboard and the manual.

    Args:
        static: The folder with the built dashboard.
        public: The server's URL behind a reverse proxy, or "" without a proxy.
    """
    blueprint = Blueprint("pages", __name__)

    # All these paths return the same file. The dashboard does its own routing in the browser.
    @blueprint.get("/")
    @blueprint.get("/runs")
    @blueprint.get("/runs/")
    @blueprint.get("/runs/<path:_path>")
    @blueprint.get("/grade")
    @blueprint.get("/grade/<path:_path>")
    @blueprint.get("/learn")
    @blueprint.get("/learn/<path:_path>")
    @blueprint.get("/compare/<path:_path>")
    @blueprint.get("/course")
    @blueprint.get("/suite")
    @blueprint.get("/suite/<path:_path>")
    @blueprint.get("/experiment")
    @blueprint.get("/play")
    @blueprint.get("/play/")  # The static site's links end with a slash.
    @blueprint.get("/learn/")
    def index(_path: str = "", file: str = "index.html") -> Response:
        built = static / file
        page = built.read_text(encoding="utf-8") if built.is_file() else _HINT
        # A proxy may have removed a path prefix that we do not know, so links are relative by
        # default.
        upward = "../" * (request.path.count("/") - 1) or "./"
        root = f"{request.script_root}/" if request.script_root else upward
        script = address_script(request.path, public or request.host_url.rstrip("/"))
        rooted = page.replace('"./', f'"{root}').replace("</body>", f"{script}</body>")
        response = Response(rooted, 503 if page is _HINT else 200, mimetype="text/html")
        response.headers["Cache-Control"] = "no-cache"
        return response

    @blueprint.get("/join")
    @blueprint.get("/join/")
    @blueprint.get("/join/<_code>", strict_slashes=False)
    def phone(_code: str = "") -> Response:
        return index(file="join.html")

    @blueprint.get("/assets/<path:name>")
    def asset(name: str) -> Response:
        response = _send_compressed(static / "assets", name)
        response.headers["Cache-Control"] = "public, max-age=31536000, immutable"
        return response

    @blueprint.get("/manual")
    def add_slash() -> Response:
        return Response(status=308, headers={"Location": "manual/"})

    @blueprint.get("/manual/")
    @blueprint.get("/manual/<path:name>")
    def manual(name: str = "") -> Response:
        from ringscope.server.web.manual_pages import send_manual_file

        return send_manual_file(name)

    @blueprint.get("/<name>")
    def beside_index(name: str) -> Response:
        wants_page = "text/html" in request.accept_mimetypes.values()
        if not wants_page or (static / name).is_file():
            return _send(static, name)
        response = index()
        if response.status_code == 200:
            response.status_code = 404  # The dashboard then shows an error page with links.
        return response

    return blueprint


vendor = Blueprint("vendor", __name__)


@vendor.get("/vendor/plotly.min.js")
@vendor.get("/manual/docs/plotly.min.js")
def plotly() -> Response:
    """Return plotly.js, for the manual's figures and for those that the REST API returns."""
    response = _send_compressed(_plotly_folder(), "plotly.min.js")
    response.headers["Cache-Control"] = "public, max-age=86400"
    return response


def _plotly_folder() -> Path:
    """Return the folder of plotly.js in the plotly package, without the slow import of plotly."""
    package = importlib.util.find_spec("plotly")
    assert package is not None
    assert package.origin is not None
    return Path(package.origin).parent / "package_data"


def _send(folder: Path, name: str) -> Response:
    return send_from_directory(folder, name, mimetype=_TYPES.get(Path(name).suffix))


def _send_compressed(folder: Path, name: str) -> Response:
    response = _send(folder, name)
    response.vary.add("Accept-Encoding")
    if response.status_code == 200 and request.accept_encodings["gzip"] > 0:
        version = str(response.get_etag()[0])
        response.close()
        response.set_data(_gzipped((folder / name).resolve(), version))
        response.set_etag(version, weak=True)
        response.content_encoding = "gzip"
    return response


@lru_cache(maxsize=128)
def _gzipped(file: Path, _version: str) -> bytes:
    return gzip.compress(file.read_bytes(), compresslevel=6, mtime=0)
