"""Each route does its work for a valid request, and answers as the OpenAPI document says.

A request has what the document requires of it, from `VALUES`; so a new route is tried by itself.
"""

import io
import json
import re
import shutil
from functools import cached_property
from itertools import count
from typing import NamedTuple

import pytest
import schemathesis
from schemathesis.specs.openapi import checks
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import PATIENCE, application
from tests.stored.store import OWN, PHONES, QUESTION, ROOT

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.server.web.openapi import openapi
from ringscope.support.system import IS_WINDOWS
from ringscope.support.testcases import TESTCASES_DIR

pytestmark = pytest.mark.slow

DOCUMENT = openapi()
ROUTES = [
    (method.upper(), path) for path, methods in DOCUMENT["paths"].items() for method in methods
]
CONFORMS = [
    checks.status_code_conformance,
    checks.content_type_conformance,
    checks.response_headers_conformance,
    checks.response_schema_conformance,
]
#: With a failed peer, an operation of each outcome but a timeout, and checks of the course.
CONF = OWN + "AT 125 READ tea\nCRUD_TEST: CREATE\nKEYS: 3\n"
LESSON = (TESTCASES_DIR / "lessons/joining.toml").read_text("utf-8")
NAMES = (f"mine-{number}" for number in count())
SCENARIOS = [{"name": "mine.conf", "text": CONF}]
#: With students from both platforms that import grades.
PROGRAM = {
    "canvas/ann_101_501_Makefile": "all:\n\tfalse\n",
    "canvas/ann_101_502_MP2Node.cpp": "",
    "canvas/bob_102_link.html": "",
    "moodle/Cy_7_assignsubmission_file_essay.txt": "",
}

LOG = (ROOT / "tests/golden/create.log").read_text()
LOGS = {
    "canvas/ann_101_501_create.log": LOG,
    "canvas/bob_102_502_create.log": LOG,
    "moodle/Cy_7_assignsubmission_file_create.log": LOG,
}

#: By the name of a parameter or a field; a dictionary of files where the route takes a form.
VALUES = {
    "after": 20,
    "choice": 1,
    "file": {"mine.conf": CONF},
    "label": "mine",
    "line": "FAIL 3",
    "log": LOGS,
    "name": "read",
    "peer": 2,
    "poll": 0,
    "since": 100,
    "speed": 5,
    "step": 1,
    "text": CONF,
    "tick": 100,
    "title": "Quorums",
    "to": 20,
    "vary": {"FANOUT": ["2"]},
}
#: What routes are sent besides, or instead, by a pattern of method and path.
SPECIAL = {
    "POST /api/(scenarios.*|experiments|preview|runs|grade(/.*)?|hunts)$": lambda made: {
        "text": CONF,
        "file": VALUES["file"],
    },
    "POST /api/scenarios$": lambda made: {"name": next(NAMES)},
    "DELETE /api/scenarios/": lambda made: {"name": made.scenario},
    "POST /api/(shared-)?lessons$": lambda made: {"text": LESSON},
    ".* /api/lessons/.+": lambda made: {"name": "joining"},
    ".* /api/lectures/": lambda made: {"code": made.lecture, "question": QUESTION},
    ".* /api/shared-lessons/": lambda made: {"code": made.lesson},
    ".* /api/experiments": lambda made: {"seeds": 1, "vary": VALUES["vary"]},
    "POST /api/runs$": lambda made: {"paused": True},
    "GET /api/runs/": lambda made: {"run": made.run, "other": made.run},
    "(?!GET).* /api/runs/": lambda made: {"run": made.new_run()},
    "POST /api/preview": lambda made: {"tick": 100},
    ".*/plots/": lambda made: {"name": "traffic"},
    ".*/why": lambda made: {"operation": 1},
    "POST /api/grade(/|$)": lambda made: {"wait": PATIENCE},
    ".* /api/grade/{": lambda made: {"job": made.grading},
    ".* /api/grade-log/{": lambda made: {"grading": made.logs["id"]},
    ".*/withdraw": lambda made: {"grading": made.continued_class, "hand_in": 2},
    ".* /api/logs/": lambda made: {"log": made.logs["sets"][0]["logs"][0]["replay"]},
    "POST /api/grade-program": lambda made: {"file": PROGRAM, "wait": PATIENCE},
    ".* /api/grade-program/{": lambda made: {"job": made.programs},
    "POST /api/hunts": lambda made: {"seconds": 0.1},
    ".* /api/hunts/": lambda made: {"job": made.hunt},
    "GET /api/nodes/": lambda made: {"node": "gossip"},
    ".* /api/exercises/": lambda made: {"name": "write-detector"},
}


def form(files):
    return [(io.BytesIO(text.encode()), name) for name, text in files.items()]


class Made:
    """What routes are asked about; each is made when the first one needs it.

    to_delete: jobs go on, so that they can be cancelled.
    """

    def __init__(self, client, to_delete=False):
        self.client, self.to_delete = client, to_delete

    def post(self, path, **body):
        answer = self.client.post(f"/api{path}", **body if "data" in body else {"json": body})
        assert answer.status_code < 300, answer.text
        return answer.json

    def new_run(self):
        run = self.post("/runs", text=CONF, tick=150, paused=True)["id"]
        self.post(f"/runs/{run}/actions", line="FAIL 4")
        return run

    run = cached_property(new_run)

    @cached_property
    def scenario(self):
        return self.post("/scenarios", name=next(NAMES), text=CONF)["name"]

    @cached_property
    def lecture(self):
        code = self.post("/lectures", title="Quorums")["code"]
        self.post(f"/lectures/{code}/show", question=QUESTION)
        return code

    @cached_property
    def lesson(self):
        return self.post("/shared-lessons", text=LESSON)["code"]

    @cached_property
    def grading(self):
        how = {"seeds": "1-1000"} if self.to_delete else {"wait": PATIENCE}
        return self.post("/grade", scenarios=SCENARIOS, **how)["job"]

    @cached_property
    def logs(self):
        return self.post("/grade-log", data={"log": form(VALUES["log"])})

    @cached_property
    def continued_class(self):
        grading = self.post("/grade-log", data={"log": form(LOGS)})["id"]
        late = {"canvas/dee_104_504_create.log": LOG}
        return self.post("/grade-log", data={"log": form(late), "class": grading})["id"]

    @cached_property
    def programs(self):
        if self.to_delete:
            endless = PROGRAM | {"canvas/ann_101_501_Makefile": f"all:\n\tsleep {PATIENCE}\n"}
            return self.post("/grade-program", data={"file": form(endless)})["job"]
        return self.post(f"/grade-program?wait={PATIENCE}", data={"file": form(PROGRAM)})["job"]

    @cached_property
    def hunt(self):
        return self.post("/hunts", text=CONF, seconds=PATIENCE if self.to_delete else 0.1)["job"]


@pytest.fixture(scope="module")
def made(tmp_path_factory):
    folder = tmp_path_factory.mktemp("routes")
    node = shutil.copy(TESTCASES_DIR / "nodes/skeletons/detector.py", folder / "detector.py")
    limits = ServerLimits(grades_programs=not IS_WINDOWS, program_isolation=False, hunts=9)
    with application(Config(folder / "instance", limits=limits, files=(node,))) as client:
        yield Made(client)


@pytest.fixture(scope="module")
def schema():
    return schemathesis.openapi.from_dict(DOCUMENT)


def shape_of(content):
    """Return the schema of a body."""
    shape = content["schema"]
    if "$ref" in shape:
        return DOCUMENT["components"]["schemas"][shape["$ref"].rpartition("/")[2]]
    return shape


def arguments(media, content, special):
    """Return the arguments of Flask's client for a body."""
    if media == "text/plain":
        return {"data": CONF, "content_type": media}
    shape = shape_of(content)
    fields = chosen(shape["properties"], shape.get("required", ()), special)
    if media == "application/json":
        return {"json": fields}
    fields.pop("text", None)  # the file stands for it
    files = {name for name in fields if "binary" in str(shape["properties"][name])}
    return {"data": {name: (form if name in files else as_text)(fields[name]) for name in fields}}


def as_text(value):
    return value if isinstance(value, str) else json.dumps(value)


def chosen(names, required, special):
    """Return a value for each name that is required or `special`."""
    unknown = {*required} - special.keys() - VALUES.keys()
    assert not unknown, f"add an example of {unknown} to VALUES or SPECIAL"
    return {name: (VALUES | special)[name] for name in names if name in {*required, *special}}


class ValidRequest(NamedTuple):
    """A request that succeeds.

    Attributes:
        media: The type of the body, or None if there is no body.
        body: The arguments of Flask's client for the body.
    """

    path_parameters: dict
    query: dict
    media: str | None
    body: dict


def valid_requests(made, method, path, is_refused=False):
    """Yield a request for each type of body that the route takes.

    A DELETE gets an object of its own, unless it `is_refused` anyway.
    """
    operation = DOCUMENT["paths"][path][method.lower()]
    bodies = operation.get("requestBody", {}).get("content", {})
    for media in bodies or [None]:
        deletes = method == "DELETE" and not is_refused
        about, special = Made(made.client, True) if deletes else made, {}
        for pattern, values in SPECIAL.items():
            special |= values(about) if re.match(pattern, f"{method} {path}") else {}
        parameters = operation["parameters"]
        required = [parameter["name"] for parameter in parameters if parameter.get("required")]
        names = [parameter["name"] for parameter in parameters]
        query = chosen(names, required, special)
        within = {
            parameter["name"]: query.pop(parameter["name"])
            for parameter in parameters
            if parameter["in"] == "path"
        }
        body = arguments(media, bodies[media], special) if media else {}
        # Nothing is given twice: a file or plain text stands for `text`.
        given = {"text", *body.get("json", ()), *(body["data"] if "form" in str(media) else ())}
        query = {name: as_text(query[name]) for name in query if name not in given}
        yield ValidRequest(within, query, media, body)


def has_further_format(path):
    """Return whether a route differs only in its report's format from the route for JUnit."""
    return path.startswith("/api/grade") and path.endswith(("/jenkins.xml", ".html", ".csv"))


def route_case(method, path):
    marks = [NEEDS_MAKE] if "grade-program" in path else []
    # Each of these starts a process, and the GET routes have the same formats.
    if method == "POST" and "grade-program" in path and has_further_format(path):
        marks.append(pytest.mark.release)
    return pytest.param(method, path, marks=marks)


@pytest.mark.parametrize(("method", "path"), [route_case(*route) for route in ROUTES])
def test_a_valid_request_succeeds_as_documented(made, schema, method, path):
    for request in valid_requests(made, method, path):
        answer = made.client.open(
            path.format(**request.path_parameters),
            method=method,
            query_string=request.query,
            headers=PHONES[0],
            buffered=True,
            **request.body,
        )
        assert answer.status_code < 300, answer.text
        case = schema[path][method].Case(path_parameters=request.path_parameters)
        case.validate_response(answer, checks=CONFORMS)
