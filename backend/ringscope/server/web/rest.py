"""Serve the commands in `ringscope.server.commands.table.ROUTES` as a REST API.

All errors are returned as problem details (RFC 9457). See `docs/reference/rest.md` for the API.
"""

import gzip
import logging
from collections.abc import Callable, Iterator
from contextlib import nullcontext
from functools import cache, partial
from itertools import chain
from typing import Any

import msgspec
from flask import Flask, Response, request
from werkzeug.exceptions import HTTPException
from werkzeug.routing import Rule

from ringscope.analysis.runs.engine import RunGrade
from ringscope.server.access import Caller
from ringscope.server.commands.forms import StrictRequest, note_empty_field
from ringscope.server.commands.table import ROUTES, Route, execute
from ringscope.server.commands.uploads import content, drop_unused_fields, json_body, text_fields
from ringscope.server.problems import INTERNAL_ERROR, ProblemError, bad_request, invalid
from ringscope.server.services import INTERNAL_CALLER, Services
from ringscope.server.storage.database import DISK_FULL_ERRNOS, StorageFullError
from ringscope.server.storage.log_storage import GzippedGrading
from ringscope.server.web.auth import (
    IS_CONNECTED,
    IS_STAFF,
    IS_TRUSTED,
    AuthMiddleware,
    address_of,
    guest_key_digest,
)
from ringscope.server.web.clients import RateLimiter
from ringscope.server.web.for_visitors import hide_in_message, hide_in_notes, hide_in_response
from ringscope.server.web.payload import parse_payload, parse_texts
from ringscope.server.web.proxies import SCRIPT_SOURCE
from ringscope.server.wire.common import Problem
from ringscope.server.wire.gradings import Grading

_log = logging.getLogger(__name__)

#: Smaller responses are not compressed.
_MIN_COMPRESSED_BYTES = 2000
_COMPRESSIBLE = ("application/json", "text/html", "text/css", "text/javascript", "image/svg+xml")
_POLICY = (
    "default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data: blob:; "
    "connect-src 'self' {sockets}; object-src 'none'; base-uri 'none'; form-action 'self'"
)

#: An empty value of these often comes from an unset variable, so the response has a note.
_IGNORED_IF_EMPTY = ("node", "membership", "conf", "column", "columns", "faults")
_FIRST_FIELDS = ("job", "run", "state", "final", "verdict", "summary")


class _LazyRule(Rule):
    """A route that generates the code for `url_for` only if that is called.

    For all routes together, this code takes almost a tenth of the server's start.
    """

    def _compile_builder(self, *options: Any, **named: Any) -> Callable[..., tuple[str, str]]:
        compile_builder = cache(partial(super()._compile_builder, *options, **named))
        return lambda *arguments, **values: compile_builder()(*arguments, **values)


def serve_rest(app: Flask, server: Services, auth: AuthMiddleware, clients: RateLimiter) -> None:
    """Add the REST routes and error handlers to `app`.

    This also adds security headers to Flask's responses, and compresses large text responses.
    """
    app.request_class = StrictRequest
    app.url_rule_class = _LazyRule
    for route in ROUTES:
        name = f"{route.method} {route.path}"
        handler = _handler(route, server, clients, auth.admits_guests)
        app.add_url_rule(route.path, name, handler, methods=[route.method], strict_slashes=False)
    app.register_error_handler(ProblemError, lambda error: _problem(error.problem))
    app.register_error_handler(HTTPException, _http_problem)
    app.register_error_handler(OSError, _os_error)
    app.register_error_handler(Exception, _internal_error)
    app.after_request(lambda response: _add_headers_and_compress(response, auth))


def _handler(
    route: Route, server: Services, clients: RateLimiter, guests: bool
) -> Callable[..., Response]:
    def handle(**path: str) -> Response:
        caller = _caller(guests)
        caller.check(route.command.open_to)  # Check access before reading an upload.
        with nullcontext() if route.idles else clients.pending_command(caller.address):
            payload = {**_query(route), **path, **route.given}
            for name, value in _body(route, server).items():
                if name in payload:
                    raise invalid(_describe_conflict(name))
                payload[name] = value
            arguments = parse_payload(payload, route.command.arguments)
            answer = execute(route.command, arguments, server, caller)
            for name in _IGNORED_IF_EMPTY:
                if payload.get(name) in ("", [""]):
                    note_empty_field(name)
            return _reply(route, answer, is_staff=caller.is_staff)

    return handle


def _describe_conflict(name: str) -> str:
    """Say what is wrong with a request that has two values for the argument `name`."""
    if name in ("text", "scenarios") and (file := request.files.get("file")) is not None:
        return (
            f"the request has both the file {(file.filename or '')[:80]!r} and the parameter "
            f"`{name}`; send only one of them"
        )
    return f"the parameter `{name[:40]}` is given twice, in the URL and in the body"


def _caller(guests: bool) -> Caller:
    environ = request.environ
    return Caller(
        address=address_of(environ),
        trusted=environ[IS_TRUSTED],
        is_connected=environ.get(IS_CONNECTED, INTERNAL_CALLER.is_connected),
        key=(key := guest_key_digest(environ)),
        is_guest=guests and bool(key),
        is_staff=environ.get(IS_STAFF, False),
    )


def _query(route: Route) -> dict[str, Any]:
    """Parse the arguments in the query string, and in the form fields if the route accepts them."""
    try:
        texts = request.args.copy()
    except UnicodeDecodeError:
        raise bad_request("the query is not UTF-8; send its values as UTF-8") from None
    if route.upload is not None and route.upload.query is None:
        drop_unused_fields(request, route.in_query)
        texts.update(text_fields(request))
        if texts.poplist("file"):
            raise bad_request(
                "the field `file` contains text instead of a file; to send a file with curl, use "
                "-F file=@NAME"
            )
    for name in texts:
        if name not in route.in_query:
            known = f"choose from {', '.join(sorted(route.in_query))}" if route.in_query else ""
            hint = "send it in the JSON body" if name in route.in_body else known
            raise bad_request(f"{name[:40]}: there is no such parameter; {hint}".rstrip("; "))
    return parse_texts(texts.to_dict(flat=False), route.command.arguments)


def _body(route: Route, server: Services) -> dict[str, Any]:
    """Return the arguments in the request body.

    Raises `ProblemError` if the body is invalid, or if a GET or DELETE request has a body.
    """
    if route.upload is not None:
        # This comes first, because it sets the size limits and rejects unknown fields.
        arguments = route.upload.read(request, server.limits)
        if route.upload.texts:
            arguments |= parse_texts(request.form.to_dict(flat=False), route.command.arguments)
        return arguments
    if not content(request):
        return {}
    if route.method in ("GET", "DELETE"):
        raise bad_request("this request must not have a body")
    return json_body(request)


# --- answers -------------------------------------------------------------------------------------


def _reply(route: Route, answer: Any, *, is_staff: bool) -> Response:
    if answer is None:
        return Response(status=204)
    status = 200 if route.status == 202 and answer.state != "running" else route.status
    body = _result_first(answer)
    if not is_staff:
        body = hide_in_response(route, body)
    response = _gzipped(body) if isinstance(body, GzippedGrading) else _plain(route, body)
    response.status_code = status
    if route.location:
        path = route.location.format(answer)
        response.headers["Location"] = request.script_root + path
    # The page contains text from users, so browsers must not open it under this server's origin.
    if route.media == "text/html":
        response.headers["Content-Disposition"] = "attachment"
    return response


def _result_first(answer: Any) -> Any:
    """A person who reads a response should find the result before the long list of checks."""
    if not isinstance(answer, Grading | RunGrade):
        return answer
    fields = msgspec.structs.asdict(answer)
    return {name: fields[name] for name in _FIRST_FIELDS if name in fields} | fields


def _plain(route: Route, answer: Any) -> Response:
    if isinstance(answer, Iterator):
        first = next(answer, b"")  # Raise any early error before the status is sent.
        response = Response(chain([first], answer))
        response.headers["X-Accel-Buffering"] = "no"  # Otherwise nginx buffers the stream.
        response.call_on_close(getattr(answer, "close", lambda: None))
    else:
        response = Response(
            answer if isinstance(answer, bytes | str) else msgspec.json.encode(answer)
        )
    text = route.media.startswith("text/") or isinstance(answer, Iterator)
    response.content_type = f"{route.media}; charset=utf-8" if text else route.media
    return response


def _gzipped(answer: GzippedGrading) -> Response:
    """Return a response with a gzipped grading, decompressed if the client does not accept gzip."""
    response = Response(answer.content, content_type="application/json")
    if request.accept_encodings["gzip"] > 0:
        response.headers["Content-Encoding"] = "gzip"
    else:
        response.set_data(gzip.decompress(answer.content))
    response.headers.add("Vary", "Accept-Encoding")
    return response


# --- problems ------------------------------------------------------------------------------------


def _problem(value: Problem) -> Response:
    headers = {"WWW-Authenticate": "Bearer"} if value.status == 401 else {}
    body = value if request.environ.get(IS_STAFF) else hide_in_message(value)
    return Response(
        msgspec.json.encode(body), value.status, headers, content_type="application/problem+json"
    )


def _http_problem(error: HTTPException) -> Response:
    detail = error.description or error.name
    if error.code == 413:
        detail = (
            f"The request is too large. This server accepts at most {request.max_content_length} "
            "bytes."
        )
    elif error.code in (404, 405) and request.path.startswith("/api/"):
        detail = (
            f"There is no endpoint {request.method} {request.path[:80]}; GET /api lists all "
            "endpoints."
        )
    response = _problem(Problem(error.name, error.code or 500, detail.strip()))
    for name, text in error.get_headers():
        if name != "Content-Type":
            response.headers.add(name, text)
    return response


def _os_error(error: OSError) -> Response:
    """Return the error response for an `OSError`: 507 if the disk is full, and otherwise 500."""
    if error.errno in DISK_FULL_ERRNOS:
        return _problem(StorageFullError("the disk is full").problem)
    return _internal_error(error)


def _internal_error(error: Exception) -> Response:
    _log.error("%s %s failed", request.method, request.path, exc_info=error)
    return _problem(INTERNAL_ERROR)


# --- headers -------------------------------------------------------------------------------------


def _add_headers_and_compress(response: Response, auth: AuthMiddleware) -> Response:
    headers = response.headers
    if not request.environ.get(IS_STAFF):
        hide_in_notes(headers)
    headers.setdefault("X-Content-Type-Options", "nosniff")
    if not auth.embedders:
        headers.setdefault("X-Frame-Options", "DENY")  # This header cannot allow specific origins.
    headers.setdefault("Referrer-Policy", "no-referrer")
    headers.setdefault("Cross-Origin-Opener-Policy", "same-origin")
    headers.setdefault("Cross-Origin-Resource-Policy", "same-origin")
    host = auth.public.host if auth.public else request.host
    policy = _POLICY.format(sockets=f"ws://{host} wss://{host}")
    # Even "frame-ancestors *" would block the webviews of editors, so "*" omits the directive.
    if "*" not in auth.embedders:
        policy += "; frame-ancestors " + (" ".join(auth.embedders) or "'none'")
    # Swagger UI and the manual have inline scripts. Neither page contains text from users.
    if request.path.startswith(("/openapi", "/manual/")):
        policy = policy.replace("default-src 'self';", "default-src 'self' 'unsafe-inline';")
    else:
        policy = policy.replace("; style-src", f"; script-src 'self' {SCRIPT_SOURCE}; style-src")
    headers.setdefault("Content-Security-Policy", policy)
    if request.path.startswith("/api"):
        headers.setdefault("Cache-Control", "no-store")
    return _compress(response)


def _compress(response: Response) -> Response:
    if (
        response.mimetype not in _COMPRESSIBLE
        or response.is_streamed
        or response.direct_passthrough
        or "Content-Encoding" in response.headers
        or (response.content_length or 0) < _MIN_COMPRESSED_BYTES
    ):
        return response
    response.headers.add("Vary", "Accept-Encoding")
    if request.accept_encodings["gzip"] > 0:
        response.set_data(gzip.compress(response.get_data(), compresslevel=1, mtime=0))
        response.headers["Content-Encoding"] = "gzip"
    return response
