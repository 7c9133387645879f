"""The API lists its main operations first, and accepts the forms that a browser sends."""

from io import BytesIO

import pytest
from tests.server.conftest import PATIENCE, SMALL

from ringscope.server.commands.guide import MAIN_GROUP, MAIN_REQUESTS
from ringscope.server.commands.table import ROUTES

MULTIPART = "multipart/form-data"


def conf_file():
    return BytesIO(SMALL.encode()), "mine.conf"


def test_api_index_lists_at_most_ten_main_requests_and_then_each_group(shared_client):
    index = shared_client.get("/api", base_url="http://localhost/course").json
    requests = index["requests"]
    main = [entry["request"] for entry in requests if entry["group"] == MAIN_GROUP.name]
    assert main == [entry["request"] for entry in requests[:10]] == list(MAIN_REQUESTS)
    assert len(requests) == len(ROUTES)
    assert list(dict.fromkeys(entry["group"] for entry in requests)) == list(index["groups"])
    assert index["manual"] == "/course/manual/index.html"


def test_only_health_and_the_index_are_left_for_the_last_group(shared_client):
    requests = shared_client.get("/api").json["requests"]
    last = {entry["request"] for entry in requests if entry["group"] == requests[-1]["group"]}
    assert last == {"GET /api", "GET /api/health", "GET /healthz"}


def test_openapi_document_has_the_main_path_first_and_keeps_its_fields_sorted(shared_client):
    document = shared_client.get("/openapi/openapi.json").json
    assert next(iter(document["paths"])) == "/api/scenarios"
    fields = list(document["components"]["schemas"]["StartBody"]["properties"])
    assert fields == sorted(fields)  # This is the order of a generated client's arguments.


def test_empty_fields_beside_a_file_are_ignored_with_a_note(shared_client):
    form = {"file": conf_file(), "text": "", "name": "", "scenario": ""}
    answer = shared_client.post("/api/scenarios", data=form)
    assert (answer.status_code, answer.json["name"]) == (201, "mine")
    assert len(answer.headers.getlist("Ringscope-Note")) == 3


@pytest.mark.slow
def test_grading_ignores_empty_fields_and_has_its_verdict_before_its_reports(shared_client):
    empty = dict.fromkeys(("text", "name", "scenario", "scenarios", "seed", "seeds"), "")
    form = {"file": conf_file(), **empty}
    grading = shared_client.post(f"/api/grade?wait={PATIENCE}", data=form).json
    assert (grading["scenarios"], grading["verdict"]) == (["mine"], "passed")
    assert list(grading).index("verdict") < list(grading).index("reports")


@pytest.mark.parametrize("form", [{}, {"scenario": ""}, {"seeds": "1-2"}, {"node": "gossip"}])
def test_form_with_an_empty_file_field_does_not_grade_the_default_scenarios(shared_client, form):
    answer = shared_client.post("/api/grade", data={"file": "", **form}, content_type=MULTIPART)
    assert answer.status_code == 400


def test_empty_node_beside_a_file_is_still_refused(shared_client):
    answer = shared_client.post("/api/grade", data={"file": conf_file(), "node": ""})
    assert answer.status_code == 400


def test_conflict_of_a_file_and_a_text_names_both(shared_client):
    answer = shared_client.post("/api/scenarios", data={"file": conf_file(), "text": SMALL})
    assert answer.status_code == 422
    assert "mine.conf" in answer.json["detail"]
    assert "`text`" in answer.json["detail"]
