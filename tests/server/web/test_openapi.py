"""The server behaves as its OpenAPI document describes."""

import importlib
import os
import subprocess
import sys
from collections.abc import Iterator
from io import BytesIO
from pathlib import Path
from typing import get_args

import pytest
import requests
import schemathesis
from flask.testing import FlaskClient
from hypothesis import HealthCheck, Phase, assume, given, settings
from hypothesis import strategies as st
from schemathesis import Case, GenerationMode
from schemathesis.config import SchemathesisConfig
from schemathesis.openapi import from_wsgi
from tests.server.conftest import PATIENCE, SMALL, Server, application
from tests.server.web.test_every_route import DOCUMENT, ROUTES

from ringscope.events import FOR_OBSERVERS, AnyEvent
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.server.web.openapi import openapi

#: Generated requests for each route, half of them invalid.
CASES = int(os.environ.get("RINGSCOPE_CASES", "8"))
#: The document cannot describe whether something exists, is possible, and is possible now.
EXPECTED = ["2xx", "404", "409", "422", "429"]
#: An argument stands in the query or in the body, once.  No schema can say that, nor ask for these.
NEEDED = {
    "POST /api/scenarios": {"name": "mine"},
    "POST /api/preview": {"tick": 30},
    "POST /api/experiments": {"vary": '{"T_FAIL": ["5"]}'},
}
#: A text that is too long for its field may also be too long for a request: 413.
REFUSED = ["400", "404", "409", "413", "415", "422", "429"]
PLAIN = {"Accept-Encoding": "identity"}
CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n"


@pytest.mark.release
@pytest.mark.slow
def test_client_generated_from_the_openapi_document_grades_a_file(
    server: Server, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    make = [sys.executable, "-m", "openapi_python_client", "generate", "--meta", "none"]
    document = requests.get(f"{server.url}/openapi/openapi.json", timeout=PATIENCE)
    (tmp_path / "openapi.json").write_bytes(document.content)
    where = ["--path", "openapi.json", "--output-path", "ringclient"]
    subprocess.run([*make, *where], cwd=tmp_path, check=True, capture_output=True, timeout=PATIENCE)
    monkeypatch.syspath_prepend(tmp_path)
    ringclient = importlib.import_module("ringclient")
    models = importlib.import_module("ringclient.models")
    types = importlib.import_module("ringclient.types")
    grade = importlib.import_module("ringclient.api.grading.grade_scenarios")

    file = types.File(CREATE.encode(), "mine.conf", "text/plain")
    body = models.GradeScenariosFilesBody([file])
    with ringclient.Client(server.url, timeout=PATIENCE) as client:
        grading = grade.sync(client=client, body=body, seed=7, wait=PATIENCE)
    assert (grading.state, grading.scenarios) == ("done", ["mine"])
    assert grading.reports[0].mp2.total == 3


@pytest.fixture(scope="module")
def document(tmp_path_factory: pytest.TempPathFactory) -> Iterator[schemathesis.BaseSchema]:
    """The document of an application that starts no long work."""
    checks = {
        "positive_data_acceptance": {"expected-statuses": EXPECTED},
        "negative_data_rejection": {"expected-statuses": REFUSED},
    }
    limits = ServerLimits(jobs=0, hunts=0, experiment_runs=0, log_jobs=1)
    with application(Config(tmp_path_factory.mktemp("api"), limits=limits)) as client:
        config = SchemathesisConfig.from_dict({"checks": checks})
        yield from_wsgi("/openapi/openapi.json", client.application, config=config)


def list_routes_with_distinct_arguments() -> list[tuple[str, str]]:
    """Return the first of all routes for which the same requests would be generated."""
    routes: dict[str, tuple[str, str]] = {}
    for method, path in ROUTES:
        operation = DOCUMENT["paths"][path][method.lower()]
        arguments = method, operation["parameters"], operation.get("requestBody")
        routes.setdefault(repr(arguments), (method, path))
    return list(routes.values())


@pytest.mark.slow
@pytest.mark.parametrize(("method", "path"), list_routes_with_distinct_arguments())
def test_generated_requests_are_answered_as_the_document_says(
    document: schemathesis.BaseSchema, method: str, path: str
) -> None:
    body = {"text": SMALL, "paused": True, "tick": 30}
    run = (
        document["/api/runs"]["POST"]
        .Case(body=body, media_type="application/json")
        .call()
        .json()["id"]
    )
    known = {"run": run, "other": run, "text": SMALL, "line": "FAIL 2", "scenario": "read"}
    ask(document[path][method], known, CASES // 2)


def ask(operation: schemathesis.APIOperation, known: dict[str, str], cases: int) -> None:
    """Send `cases` valid requests, half of them with known values, and as many invalid ones.

    All answers have to be as the document describes.
    """
    each = settings(
        max_examples=cases, phases=[Phase.generate], suppress_health_check=list(HealthCheck)
    )

    @each
    @given(operation.as_strategy(GenerationMode.POSITIVE), st.booleans())
    def accepted(case: Case, real: bool) -> None:
        for part in (case.path_parameters, case.body):
            if real and isinstance(part, dict):
                part.update({name: known[name] for name in part.keys() & known.keys()})
        body = case.body if isinstance(case.body, dict) else {}
        needed = NEEDED.get(operation.label, {})
        body |= {name: needed[name] for name in needed.keys() & body.keys() if body[name] is None}
        query = needed | (case.query or {})
        case.query = {name: value for name, value in query.items() if name not in body}
        case.call_and_validate(headers=PLAIN)

    @each
    @given(operation.as_strategy(GenerationMode.NEGATIVE))
    def refused(case: Case) -> None:
        if case.media_type == "multipart/form-data" and isinstance(case.body, dict):
            assume([] not in case.body.values())  # in a form, that is a field left out
            assume("" not in case.body.values())  # Beside a file, an empty field is ignored.
        assume(case.meta.generation.mode.is_negative)  # a request without a body may be valid
        case.call_and_validate(headers=PLAIN)

    accepted()
    if [*operation.query, *operation.body]:
        refused()


def test_an_object_in_the_query_is_described_as_json() -> None:
    parameters = openapi()["paths"]["/api/experiments"]["post"]["parameters"]
    as_json = [
        parameter["name"]
        for parameter in parameters
        if "application/json" in parameter.get("content", ())
    ]
    assert as_json == ["vary", "numbers"]


@pytest.mark.slow
def test_a_form_with_a_file_may_repeat_a_list_but_no_other_field(client: FlaskClient) -> None:
    def grade(**fields: list[str]) -> dict:
        file = BytesIO(CREATE.encode()), "mine.conf"
        return client.post("/api/grade?wait=0", data={"file": file, **fields}).json

    assert grade(scenarios=["create", "delete"])["scenarios"] == ["create", "delete", "mine"]
    assert grade(seed=["1", "2"])["detail"] == "The parameter `seed` is given 2 times."


def test_no_default_is_both_in_the_query_and_in_the_body() -> None:
    operations = [each for path in openapi()["paths"].values() for each in path.values()]
    with_body = [operation for operation in operations if "requestBody" in operation]
    parameters = [parameter for operation in with_body for parameter in operation["parameters"]]
    assert "paused" in [parameter["name"] for parameter in parameters]
    assert [each["name"] for each in parameters if "default" in each.get("schema", {})] == []


def test_openapi_operation_ids_are_unique() -> None:
    ids = [
        operation["operationId"]
        for path in openapi()["paths"].values()
        for operation in path.values()
    ]
    assert sorted(ids) == sorted({*ids})


def test_document_has_only_the_events_that_a_client_can_receive() -> None:
    schemas = openapi()["components"]["schemas"]
    described = {event for event in get_args(AnyEvent) if event.__name__ in schemas}
    assert described == set(get_args(AnyEvent)) - set(FOR_OBSERVERS)
