"""The server behaves as its OpenAPI document describes."""

import importlib
import os
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import requests
import schemathesis
from hypothesis import HealthCheck, Phase, assume, given, settings
from hypothesis import strategies as st
from schemathesis import Case, GenerationMode
from schemathesis.config import SchemathesisConfig
from schemathesis.openapi import from_wsgi
from tests.server.conftest import PATIENCE, SMALL, Server, application
from tests.server.web.test_every_route import ROUTES

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.server.web.openapi import openapi

#: Generated requests for each route, half of them invalid.
CASES = int(os.environ.get("RINGSCOPE_CASES", "8"))
#: The document cannot describe whether something exists, is possible, and is possible now.
EXPECTED = ["2xx", "404", "409", "422", "429"]
PLAIN = {"Accept-Encoding": "identity"}
CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\nTICKS: 120\n"


@pytest.mark.release
def test_a_client_made_from_the_document_grades_a_file(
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
    checks = {"positive_data_acceptance": {"expected-statuses": EXPECTED}}
    limits = ServerLimits(jobs=0, hunts=0, experiment_runs=0, log_jobs=1)
    with application(Config(tmp_path_factory.mktemp("api"), limits=limits)) as client:
        config = SchemathesisConfig.from_dict({"checks": checks})
        yield from_wsgi("/openapi/openapi.json", client.application, config=config)


@pytest.mark.release
@pytest.mark.parametrize(("method", "path"), ROUTES)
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
        if case.media_type == "text/plain":  # only a description can say that it needs a name
            case.query = {"name": "mine", **(case.query or {})}
        if case.media_type in ("text/plain", "multipart/form-data"):
            # An argument stands in the query or in the form, once: OpenAPI cannot say that.
            form = case.body if isinstance(case.body, dict) else {}
            case.query = {name: one for name, one in (case.query or {}).items() if name not in form}
            assume(operation.path != "/api/experiments" or "vary" in {*case.query, *form})
            if operation.path == "/api/preview" and "tick" not in form:
                case.query = {"tick": 30, **case.query}
        case.call_and_validate(headers=PLAIN)

    @each
    @given(operation.as_strategy(GenerationMode.NEGATIVE))
    def refused(case: Case) -> None:
        if case.media_type == "multipart/form-data" and isinstance(case.body, dict):
            assume([] not in case.body.values())  # in a form, that is a field left out
        case.call_and_validate(headers=PLAIN)

    accepted()
    if [*operation.query, *operation.body]:
        refused()


def test_each_operation_has_its_own_id() -> None:
    ids = [one["operationId"] for path in openapi()["paths"].values() for one in path.values()]
    assert sorted(ids) == sorted({*ids})
