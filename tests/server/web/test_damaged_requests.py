"""Every route reads a request or refuses it; no default takes the place of what it cannot read.

The cases are generated from the OpenAPI document. Each is a valid request of `test_every_route`
with one damage, so a new route or parameter is tested without a change here.
"""

import json
import re
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import urlencode

import msgspec
import pytest
from tests.server.web.test_every_route import (
    CONF,
    DOCUMENT,
    ROUTES,
    ValidRequest,
    has_further_format,
    made,  # noqa: F401  a fixture
    route_case,
    shape_of,
    valid_requests,
)
from tests.stored.store import PHONES

from ringscope.server.commands.table import EVENTS

# ruff: noqa: F811  the tests take the imported fixture

pytestmark = pytest.mark.slow

JSON, URL_ENCODED = "application/json", "application/x-www-form-urlencoded"
MULTIPART = "multipart/form-data"
FORM = f"{MULTIPART}; boundary=edge"
LAST_BOUNDARY = b"--edge--\r\n"
#: Each of these gives a command its scenario, so a request has only one of them.
SOURCES = {"file", "text", "scenario", "scenarios"}
#: Where an empty value is what the caller means, by a pattern of method, path and damage.
MEANT = {
    r".* empty (membership|conf|columns?|faults) in": "the caller's work is still what is checked",
    r"POST /api/(runs|preview|experiments) empty node in": "these routes give no pass",
    r"POST \S+ empty (?!(node|file|log|text|scenarios?) )\w+ in a form": "a file is beside it",
    r".* empty (label|title|run_id|numbers) in": "it means none",
    r"POST /api/hunts empty (promise|allow) in": "the list adds nothing to the search",
    r"POST /api/experiments empty vary in JSON": "the scenario is measured as it is",
    r".*/branches empty line in JSON as ''": "the branch has no further action",
    r".*/choices empty \w+ in JSON as \[\]": "staff have taken their choices back",
    r"GET .* empty key in": "a key may be the empty text",
    r"POST /api/(scenarios/check|recognize) empty (text|file)": "the answer describes the text",
    r".* empty file in corrections": "the table has no corrections",
    r"POST /api/(scenarios/check|experiments) empty name": "it is only a caption",
    r"POST /api/(shared-)?lessons empty name": "it is only a caption",
    r"POST /api/grade-(log|program)\S* empty file in (log|file)": "an empty submission is graded",
    r"POST /api/grade-proposal empty file in file,": "the page needs it to grade an empty log",
}


class Case(NamedTuple):
    """A request as it is sent. `damage` says what is wrong with it."""

    damage: str
    query: bytes
    content_type: str | None = None
    body: bytes = b""


#: The name of a field, the name of its file or None for a text, and its content.
Part = tuple[str, bytes | None, bytes]


def encode_form(parts: list[Part]) -> bytes:
    body = b""
    for field, file_name, content in parts:
        header = b'Content-Disposition: form-data; name="%s"' % field.encode()
        header += b"" if file_name is None else b'; filename="%s"' % file_name
        body += b"--edge\r\n%s\r\n\r\n%s\r\n" % (header, content)
    return body + LAST_BOUNDARY


def parts_of(request: ValidRequest) -> list[Part]:
    parts: list[Part] = []
    for field, value in request.body["data"].items():
        if isinstance(value, str):
            parts.append((field, None, value.encode()))
        else:
            parts += [(field, name.encode(), file.getvalue()) for file, name in value]
    return sorted(parts, key=lambda part: part[1] is None)  # files first


def encode_query(query: dict[str, Any]) -> bytes:
    return urlencode(query).encode()


def undamaged(request: ValidRequest) -> Case:
    query = encode_query(request.query)
    if request.media == MULTIPART:
        return Case("", query, FORM, encode_form(parts_of(request)))
    body = json.dumps(request.body["json"]) if request.media == JSON else request.body.get("data")
    return Case("", query, request.media, (body or "").encode())


def empty_values(schema: dict[str, Any]) -> list[Any]:
    """Return the empty values that have a type of the JSON `schema`."""
    by_type = {"string": [""], "array": [[], [""]], "object": [{}]}
    kinds = schema.get("anyOf", [schema])
    return [value for kind in kinds for value in by_type.get(kind.get("type"), [])] or [""]


def replaced_by(name: str) -> set[str]:
    return SOURCES if name in SOURCES else {name}


def damaged_forms(request: ValidRequest, fields: dict[str, Any]) -> Iterator[Case]:
    query, parts = encode_query(request.query), parts_of(request)
    body = encode_form(parts)
    yield Case("no boundary in the header", query, MULTIPART, body)
    yield Case("wrong boundary in the header", query, f"{MULTIPART}; boundary=other", body)
    yield Case("boundary is not ASCII", query, f"{MULTIPART}; boundary=\xeb", body)
    for media in JSON, URL_ENCODED, "text/plain", "multipart/mixed; boundary=edge":
        yield Case(f"form is called {media}", query, media, body)
    for damage, damaged in {
        "no first boundary": body.removeprefix(b"--edge\r\n"),
        "no last boundary": body.removesuffix(LAST_BOUNDARY),
        "last boundary comes first": LAST_BOUNDARY + body,
        "last boundary is an inner one": body.removesuffix(b"--\r\n") + b"\r\n",
        "cut in a header": body[:30],
        "cut in the middle": body[: len(body) // 2],
        "part without a header": body.replace(b"Content-Disposition", b"Other", 1),
        "part without a name": re.sub(rb' name="\w+";?', b"", body, count=1),
        "form without parts": LAST_BOUNDARY,
        "form without bytes": b"",
    }.items():
        yield Case(damage, query, FORM, damaged)
    for name, schema in fields.items():
        others = [part for part in parts if part[0] not in replaced_by(name)]
        as_text = encode_form([*others, (name, None, b"")])
        yield Case(f"empty {name} in a form", query, FORM, as_text)
        if "binary" in str(schema):
            for file_name in b"", b"empty.txt":
                as_file = encode_form([*others, (name, file_name, b"")])
                yield Case(f"empty file in {name}, called {file_name!r}", query, FORM, as_file)
        elif "text" in fields:  # such a route also takes the form of `curl -d`
            texts = {field: value for field, file_name, value in others if file_name is None}
            texts |= {} if name in SOURCES else {"text": CONF.encode()}
            encoded = encode_query(texts | {name: ""})
            yield Case(f"empty {name} in curl -d", query, URL_ENCODED, encoded)
    if "text" in fields:
        yield Case("curl -d is not UTF-8", query, URL_ENCODED, b"scenario=Zo\xeb")


def damaged_json(request: ValidRequest, fields: dict[str, Any]) -> Iterator[Case]:
    _, query, _, body = undamaged(request)
    yield Case("JSON is cut", query, JSON, body[:-1])
    yield Case("JSON is sent twice", query, JSON, body + body)
    yield Case("JSON is called a form", query, FORM, body)
    for other in b"[]", b"null", b'""', b" ", b'{"unknown": 1}':
        yield Case(f"JSON is {other!r}", query, JSON, other)
    for name, schema in fields.items():
        given = request.body["json"]
        others = {field: given[field] for field in given.keys() - replaced_by(name)}
        for value in empty_values(schema):
            encoded = json.dumps(others | {name: value}).encode()
            yield Case(f"empty {name} in JSON as {value!r}", query, JSON, encoded)


def damaged_requests(request: ValidRequest, operation: dict[str, Any]) -> Iterator[Case]:
    valid = undamaged(request)
    yield valid._replace(damage="query is not UTF-8", query=valid.query + b"&scenario=Zo\xeb")
    if request.media is None:
        for media, body in (JSON, b'{"text": "a"}'), (MULTIPART, LAST_BOUNDARY), (None, b"a"):
            yield Case(f"unexpected body of {media}", valid.query, media, body)
    elif request.media == "text/plain":
        for media in "text/plain", "application/octet-stream", URL_ENCODED:
            yield Case(f"empty body of {media}", valid.query, media)
        yield Case("text is called a form", valid.query, FORM, valid.body)
    else:
        fields = shape_of(operation["requestBody"]["content"][request.media])["properties"]
        yield from (damaged_json if request.media == JSON else damaged_forms)(request, fields)
    # With a plain text, no argument but the scenario is in the body already.
    media_types = operation.get("requestBody", {}).get("content", ())
    if request.media == "text/plain" or len(media_types) < 2:
        for parameter in operation["parameters"]:
            if parameter["in"] == "query":
                name = parameter["name"]
                damage, query = f"empty {name} in the query", request.query | {name: ""}
                kept = Case("", b"") if name in SOURCES else valid
                yield kept._replace(damage=damage, query=encode_query(query))


def send(client: Any, method: str, path: str, case: Case) -> Any:
    return client.open(
        path,
        method=method,
        headers=PHONES[0],
        data=case.body,
        content_type=case.content_type,
        environ_overrides={"QUERY_STRING": case.query.decode("latin-1")},
        buffered=True,
    )


@pytest.mark.parametrize(
    ("method", "path"),
    [route_case(method, path) for method, path in ROUTES if not has_further_format(path)],
)
def test_damaged_request_is_refused(made: Any, method: str, path: str) -> None:
    operation, wrong = DOCUMENT["paths"][path][method.lower()], []
    is_report = path.startswith(("/api/grade-log/", "/api/grade-program/"))
    for request in valid_requests(made, method, path):
        address = path.format(**request.path_parameters)
        for case in damaged_requests(request, operation):
            if any(re.match(pattern, f"{method} {path} {case.damage}") for pattern in MEANT):
                continue
            if is_report and case.damage.startswith("empty file"):
                continue  # Each starts a process, and the route without a format has the same case.
            answer = send(made.client, method, address, case)
            if answer.status_code not in (400, 404, 415, 422):
                wrong.append(f"{case.damage}: {answer.status_code}")
        if method == "DELETE":  # this ends the job that was started for the request
            assert send(made.client, method, address, undamaged(request)).status_code < 300
    assert wrong == []


@pytest.mark.parametrize(
    "path", ["/api/scenarios", "/api/recognize", "/api/runs", "/api/grade", "/api/grade-log"]
)
def test_file_name_that_is_not_utf8_is_read(made: Any, path: str) -> None:
    [request] = [valid for valid in valid_requests(made, "POST", path) if valid.media == MULTIPART]
    parts = [(field, name and b"Zo\xeb-" + name, data) for field, name, data in parts_of(request)]
    answer = send(made.client, "POST", path, undamaged(request)._replace(body=encode_form(parts)))
    assert answer.status_code < 300, answer.text
    assert "read as Windows-1252" in answer.headers["Ringscope-Note"]


@pytest.mark.parametrize("body", [{}, {"json": {}}, {"content_type": JSON}])
def test_grading_without_a_scenario_uses_the_seven_course_scenarios(made: Any, body: Any) -> None:
    answer = made.client.post("/api/grade?wait=0", **body)
    made.client.delete(answer.headers["Location"])
    assert len(answer.json["scenarios"]) == 7


@pytest.mark.parametrize(
    ("path", "field"),
    [("runs", "node"), ("preview", "membership"), ("grade", "membership"), ("grade-log", "conf")],
)
def test_empty_field_that_cannot_pass_the_wrong_work_gets_a_note(
    made: Any, path: str, field: str
) -> None:
    path = f"/api/{path}"
    [request] = [valid for valid in valid_requests(made, "POST", path) if valid.media == MULTIPART]
    parts = [part for part in parts_of(request) if part[0] != field] + [(field, None, b"")]
    answer = send(made.client, "POST", path, undamaged(request)._replace(body=encode_form(parts)))
    assert answer.status_code < 300, answer.text
    assert field in answer.headers["Ringscope-Note"]


@pytest.mark.parametrize(
    ("query", "body"),
    [
        ("node=gossip", {"content_type": URL_ENCODED}),
        ("node=gossip", {"json": {"scenarios": []}}),
        ("scenario=gossip", {"json": {"node": ""}}),
    ],
)
def test_grading_that_names_its_node_accepts_empty_values(made: Any, query: str, body: Any) -> None:
    answer = made.client.post(f"/api/grade?wait=0&{query}", **body)
    made.client.delete(answer.headers["Location"])
    assert len(answer.json["scenarios"]) == 4  # The tests of MP1, and its own scenario.


@pytest.mark.parametrize("event", EVENTS)
def test_damaged_event_is_refused(made: Any, event: str) -> None:
    app = made.client.application
    socket = app.extensions["socketio"].test_client(app)
    values = {"run": made.new_run(), "command": "pause", "line": "FAIL 3", "tick": 1}
    schemas = msgspec.json.schema(EVENTS[event].arguments)["$defs"]
    shape = schemas[EVENTS[event].arguments.__name__]
    valid = {name: values[name] for name in shape["required"]}
    damaged = ["", [], valid | {"unknown": 1}] + [
        valid | {name: value}
        for name, schema in shape["properties"].items()
        for value in empty_values(schema)
        if event != "unwatch"  # to leave a run that is not watched does nothing
    ]
    for payload in damaged:
        assert socket.emit(event, payload, callback=True)["status"] in (400, 404, 422), payload
    assert "status" not in socket.emit(event, valid, callback=True)
    socket.disconnect()
