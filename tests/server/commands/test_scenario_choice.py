"""Every request that takes a scenario takes it in the same ways, as `curl` sends them."""

import json
from io import BytesIO
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from tests.checking.audit.stores import store_variant
from tests.server.conftest import PATIENCE, application

from ringscope.cli import main
from ringscope.server.commands.scenario_choice import has_lost_line_ends
from ringscope.server.commands.table import ROUTES
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config
from ringscope.support.testcases import COURSE_SCENARIOS, shipped

CONF = "MAX_NNB: 3\nTICKS: 40\n# a crash\nAT 20 FAIL 3\n"
CURL = "application/x-www-form-urlencoded"  # what curl calls any body
#: The requests that take a scenario, with what else they need.
TAKERS = {
    "scenarios": {},
    "scenarios/check": {},
    "preview": {"tick": 5},
    "runs": {"paused": True},
    "grade": {"wait": PATIENCE},
    "grade/junit.xml": {},
    "grade/jenkins.xml": {},
    "experiments": {"vary": {"FANOUT": ["2"]}, "seeds": 1},
    "hunts": {"seconds": 0.01},
}
takers = pytest.mark.parametrize(
    "path", [pytest.param(path, marks=[pytest.mark.slow] * (path == "hunts")) for path in TAKERS]
)


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with application(
        Config(tmp_path_factory.mktemp("choice"), limits=ServerLimits(hunts=9))
    ) as client:
        client.post("/api/scenarios", json={"name": "mine", "text": CONF})
        yield client


def file(text, name="mine.conf"):
    return BytesIO(text.encode()), name


def ways(path, text):
    """The arguments of Flask's client for each way to send `text` under the name `mine`."""
    fields = TAKERS[path] | {"name": "mine"}
    texts = {name: value if name == "name" else json.dumps(value) for name, value in fields.items()}
    yield {"json": fields | {"text": text}}
    yield {"data": texts | {"text": text}}
    yield {"data": texts | {"file": file(text, "other.conf")}}
    yield {"data": {"file": file(text, "other.conf")}, "query_string": texts}
    for media in ("text/plain", CURL):
        yield {"data": text, "content_type": media, "query_string": texts}


def test_list_of_routes_that_accept_a_scenario_is_complete():
    taking = {route.path for route in ROUTES if {"scenario", "text"} <= route.in_query}
    assert taking == {f"/api/{path}" for path in TAKERS}


@takers
def test_a_scenario_is_taken_as_text_as_file_and_by_name(api, path):
    texts = {name: json.dumps(value) for name, value in TAKERS[path].items()}
    by_name = [
        {"json": TAKERS[path] | {"scenario": "mine"}},
        {"data": texts | {"scenario": "mine.conf"}},
        {"query_string": texts | {"scenario": "mine"}},
    ]
    for way in (*ways(path, CONF), *by_name):
        answer = api.post(f"/api/{path}", buffered=True, **way)
        assert answer.status_code < 300, (way, answer.text)
        assert '"other' not in answer.text, "the given name wins over that of the file"


@pytest.mark.slow
@takers
def test_scenario_with_stripped_line_ends_is_rejected_with_a_data_binary_hint(api, path):
    for way in ways(path, CONF.replace("\n", "")):
        answer = api.post(f"/api/{path}", buffered=True, **way)
        assert answer.status_code == (200 if path == "scenarios/check" else 422)
        assert "--data-binary" in answer.text


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "is_stripped"),
    [
        ("MAX_NNB: 10CRUD_TEST: READ", True),
        ("# mineMAX_NNB: 10", True),
        ("MAX_NNB: 10 # a crash at 120 fail 3", True),
        ("MAX_NNB: 10", False),
        ("MAX_NNB: 10 CRUD_TEST: READ # as in the course", False),
        ("MAX_NNB: 10 READ_QUORUM: 1", False),
        ("MAX_NNB: 10 # try AT 120 FAIL 3\n", False),
    ],
)
def test_only_lines_that_run_together_count_as_stripped(text, is_stripped):
    assert has_lost_line_ends(text) == is_stripped


@pytest.mark.slow
def test_course_files_are_uploaded_and_graded_by_name(client):
    for name in COURSE_SCENARIOS:
        text = shipped()[name].read_text("utf-8").replace("\n", "\r\n" if "ea" in name else "\n")
        stored = client.post("/api/scenarios", data={"file": file(text, f"{name}.conf")})
        assert (stored.status_code, stored.json["name"]) == (201, name)
    names = ",".join(COURSE_SCENARIOS)
    grading = client.post("/api/grade", data={"scenario": names, "wait": PATIENCE}).json
    assert (grading["verdict"], grading["nodes"]) == ("passed", [])
    assert "90 + 90 of 90 + 90" in grading["summary"]


@pytest.mark.slow
def test_upload_hides_a_shipped_scenario_but_does_not_affect_the_course_grading(client):
    own = client.post("/api/scenarios", data={"file": file(CONF, "read.conf")}).json
    assert client.get("/api/scenarios/read").json == own | {"notes": []}
    [report] = client.post(f"/api/grade?wait={PATIENCE}").json["reports"]
    assert report["mp2"]["total"] == 90
    assert client.delete("/api/scenarios/read").status_code == 204
    assert client.get("/api/scenarios/read").json["shipped"]


CREATE = "MAX_NNB: 10\nCRUD_TEST: CREATE\nKEYS: 20\nTICKS: 200\n"


@pytest.mark.parametrize(
    ("text", "verdict"),
    [
        (CREATE, "passed"),
        (CREATE + "AT 150 FAIL 1\n", "passed"),
        (CREATE + "".join(f"AT 150 FAIL {peer}\n" for peer in range(1, 9)), "failed"),
        (CREATE + "AT 195 FAIL 1\n", "undecided"),
        ("MAX_NNB: 5\nTICKS: 90\nAT 40 CREATE a b\nAT 60 READ a\n", "passed"),
        ("MAX_NNB: 5\nTICKS: 90\nAT 40 CREATE a b\nAT 50 FAIL REPLICAS 3 a\n", "failed"),
        ("MAX_NNB: 1\nTICKS: 90\nAT 40 CREATE a b\nAT 50 FAIL 1\nAT 60 RESTART 1\n", "failed"),
    ],
)
def test_json_junit_and_cli_give_the_same_verdict(api, tmp_path, text, verdict):
    grading = api.post("/api/grade", json={"text": text, "wait": PATIENCE}).json
    root = ElementTree.fromstring(api.get(f"/api/grade/{grading['job']}/junit.xml").text)
    (conf := tmp_path / "mine.conf").write_text(text)
    shell = CliRunner().invoke(main, ["grade", str(conf), "--json"])
    assert (
        grading["verdict"] == root.get("verdict") == json.loads(shell.stdout)["verdict"] == verdict
    )
    assert (root.get("failures") == "0") == (shell.exit_code == 0) == (verdict == "passed")


@pytest.mark.slow
def test_a_node_in_place_of_another_node_gets_the_courses_tests(tmp_path):
    files = tuple(store_variant(tmp_path, name) for name in ("correct", "no-repair"))
    with application(Config(tmp_path / "instance", files=files)) as client:
        body = {"scenario": "correct", "node": "no-repair", "wait": PATIENCE}
        grading = client.post("/api/grade", json=body).json
    assert grading["scenarios"] == ["create", "delete", "read", "update", "no-repair"]
    assert grading["verdict"] == "failed"


def test_api_root_lists_all_requests_and_errors_point_to_the_list(api):
    assert len(api.get("/api").json["requests"]) == len(api.get("/api/").json["requests"])
    fields = {entry["request"]: entry["fields"] for entry in api.get("/api").json["requests"]}
    assert {"file", "scenario", "text"} <= {*fields["POST /api/grade"].split(", ")}
    assert "GET /api lists" in api.get("/api/upload").json["detail"]
    assert "GET /api lists" in api.get("/api/grade").json["detail"]
    for way in ({"json": {"conf": "read"}}, {"data": {"conf": "read"}}):
        assert "scenario" in api.post("/api/grade", **way).json["detail"]
