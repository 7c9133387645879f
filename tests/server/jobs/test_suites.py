"""One request grades several tests on several stores, and returns their table."""

import json
from collections.abc import Iterator
from io import BytesIO
from typing import Any
from urllib.request import Request, urlopen
from xml.etree import ElementTree

import msgspec
import pytest
from flask.testing import FlaskClient
from tests.server.conftest import PATIENCE, application, serving
from tests.server.teachers_suite import TESTS, write_stores, zip_of
from werkzeug.datastructures import FileStorage, MultiDict
from werkzeug.test import encode_multipart

from ringscope.server.web.factory import Config
from ringscope.server.wire.gradings import Grading
from ringscope.support.testcases import COURSE_SCENARIOS, SUITE_DIR

GRADE = f"/api/grade?wait={PATIENCE}"
PLAIN = "MAX_NNB: 4\nTICKS: 60\nAT 30 CREATE tea black\n"
RIGHT = PLAIN + "AT 40 READ tea EXPECT value black\n"
TABLE = '[[test]]\nconf = "a.conf"\npoints = 20\n'
WRONG = PLAIN + "AT 40 READ tea EXPECT value purple\n"


@pytest.fixture(scope="module")
def api(tmp_path_factory: pytest.TempPathFactory) -> Iterator[FlaskClient]:
    with application(Config(tmp_path_factory.mktemp("suites"))) as client:
        yield client


def files(**texts: str) -> list[tuple[BytesIO, str]]:
    return [(BytesIO(text.encode()), f"{name}.conf") for name, text in texts.items()]


def archive(members: dict[str, str]) -> tuple[BytesIO, str]:
    return BytesIO(zip_of(members)), "tests.zip"


def grade(api: FlaskClient, **form: object) -> Any:
    answer = api.post(GRADE, data=form)
    assert answer.status_code == 200, answer.text
    return answer.json


def outcomes(grading: Any) -> dict[str, str]:
    return {cell["test"]: cell["outcome"] for cell in grading["table"]["cells"]}


@pytest.mark.slow
def test_six_tests_tell_a_store_with_a_quorum_of_one_from_two_correct_stores(tmp_path):
    form = MultiDict[str, Any]([("node", node) for node in ("built-in", "sound", "hasty")])
    for content, name in files(**TESTS):
        form.add("file", FileStorage(content, name))
    boundary, body = encode_multipart(form)
    headers = {"Content-Type": f'multipart/form-data; boundary="{boundary}"'}
    with serving(tmp_path / "instance", *write_stores(tmp_path)) as server:
        with urlopen(Request(server.url + GRADE, body, headers), timeout=PATIENCE) as answer:
            grading = json.load(answer)
        address = f"{server.url}/api/grade/{grading['job']}"
        with urlopen(address) as stored, urlopen(f"{address}/junit.xml") as junit:
            assert json.load(stored) == grading
            report = ElementTree.parse(junit).getroot()

    table = grading["table"]
    assert [test["name"] for test in table["tests"]] == list(TESTS)
    totals = [(store["points"], store["max"], store["outcome"]) for store in table["stores"]]
    assert totals == [(100, 100, "passed"), (100, 100, "passed"), (80, 100, "failed")]
    [failed] = [cell for cell in table["cells"] if cell["outcome"] != "passed"]
    assert (failed["test"], failed["store"]) == ("t2-must-fail", table["stores"][2]["name"])
    assert failed["check"]["id"] == "t2-must-fail.line-6"
    assert (grading["verdict"], grading["done"], grading["total"]) == ("failed", 18, 18)
    assert len(grading["reports"]) == 3
    assert report.get("verdict") == "failed"


@pytest.mark.parametrize(
    ("text", "verdict"), [(RIGHT, "passed"), (WRONG, "failed")], ids=["right", "wrong"]
)
def test_a_single_test_gets_its_verdict_and_its_checks(api, text, verdict):
    grading = grade(api, file=files(tea=text))
    assert (grading["verdict"], outcomes(grading)) == (verdict, {"tea": verdict})
    [report] = grading["reports"]
    [check] = [check for check in report["properties"] if check["kind"] == "expectation"]
    assert (check["id"], check["passed"]) == ("tea.line-4", verdict == "passed")
    assert grading["answers"][0]["headline"].lower().startswith(verdict)


def test_two_tests_of_the_same_run_have_their_own_results(api):
    grading = grade(api, file=files(right=RIGHT, wrong=WRONG))
    assert outcomes(grading) == {"right": "passed", "wrong": "failed"}
    assert grading["verdict"] == "failed"


def test_a_scenario_without_expectations_on_one_store_has_no_table(api):
    assert grade(api, file=files(plain=PLAIN))["table"] is None


def test_each_test_keeps_its_seed_unless_the_request_has_seeds(api):
    tests = {"a": RIGHT + "SEED: 7\n", "b": RIGHT + "SEED: 9\n"}
    grading = grade(api, file=files(**tests))
    assert [cell["seed"] for cell in grading["table"]["cells"]] == [7, 9]
    assert grading["seeds"] == "7,9"
    grading = grade(api, file=files(**tests), seeds="1-3")
    assert [cell["passed_seeds"] for cell in grading["table"]["cells"]] == [3, 3]
    assert [report["seed"] for report in grading["reports"]] == [1, 2, 3]


def test_a_zip_stands_for_its_conf_files(api):
    members = {"t/t10.conf": WRONG, "t/t2.conf": RIGHT, "t/README": "", "__MACOSX/t/._a.conf": ""}
    grading = grade(api, file=archive(members))
    assert list(outcomes(grading).items()) == [("t2", "passed"), ("t10", "failed")]


def test_settings_without_tables_may_come_with_the_tests(api):
    settings = BytesIO(b"official = false"), "tests.toml"
    assert outcomes(grade(api, file=[*files(a=RIGHT), settings])) == {"a": "passed"}


def test_the_texts_of_a_suite_grade_other_nodes_from_a_json_list(api):
    texts = grade(api, file=files(tea=RIGHT))["texts"]
    scenarios = [{"name": name, "text": text} for name, text in texts.items()]
    grading = api.post(GRADE, json={"scenarios": scenarios, "node": ["built-in", "store"]}).json
    assert [store["points"] for store in grading["table"]["stores"]] == [1, 1]
    assert (grading["stores"], grading["nodes"]) == (["built-in", "store"], ["store"])


def test_the_conf_of_a_cell_repeats_its_run(api):
    [cell] = grade(api, file=files(tea=WRONG), node="store", seed="5")["table"]["cells"]
    run = api.post("/api/runs", json={"text": cell["conf"], "tick": 60, "paused": True}).json
    assert (run["run_id"], run["seed"], run["node"]["name"]) == (cell["run_id"], 5, "store")
    assert api.get(f"/api/runs/{run['id']}/grade").json["verdict"]["outcome"] == "failed"


@pytest.mark.parametrize(("report", "verdict"), [("junit", "failed"), ("jenkins", None)])
def test_the_reports_for_ci_show_a_failed_test(api, report, verdict):
    answer = api.post(f"/api/grade/{report}.xml", data={"file": files(a=RIGHT, b=WRONG)})
    root = ElementTree.fromstring(answer.text)
    assert (root.get("verdict"), root.get("failures")) == (verdict, "1")


@pytest.mark.slow
def test_the_name_suite_grades_the_shipped_suite(api):
    expected = {path.stem: "passed" for path in SUITE_DIR.glob("*.conf")}
    assert outcomes(grade(api, scenario="suite")) == expected


def test_a_stored_scenario_called_suite_keeps_its_name(client):
    client.post("/api/scenarios", json={"name": "suite", "text": WRONG})
    assert outcomes(grade(client, scenario="suite")) == {"suite": "failed"}


def test_built_in_replaces_the_node_of_a_scenario(api):
    body = {"text": PLAIN + "NODE: store\n", "node": "built-in"}
    assert api.post("/api/runs", json=body | {"paused": True}).json["node"] is None
    assert api.post(GRADE, json=body).json["nodes"] == []
    listed = api.get("/api/nodes/built-in/course").json
    assert tuple(test["name"] for test in listed) == COURSE_SCENARIOS


def test_the_built_in_store_does_not_pass_for_a_served_file_of_its_name(tmp_path):
    write_stores(tmp_path)
    served = (tmp_path / "hasty.py").rename(tmp_path / "built-in.py")
    with application(Config(tmp_path / "instance", files=(served,))) as client:
        answer = client.post(GRADE, data={"file": files(tea=RIGHT), "node": "built-in"})
    assert (answer.status_code, "rename" in answer.text) == (422, True)


@pytest.mark.parametrize(
    ("form", "message"),
    [
        ({"file": files(a=RIGHT, b=PLAIN + "AT 40 READ tea EXPECT black\n")}, "b.conf, line 4"),
        ({"file": files(a=RIGHT), "node": ["built-in", ""]}, "empty"),
        ({"file": files(a=RIGHT), "node": ["built-in", "nobody"]}, "nobody"),
        ({"file": archive({"t/a.conf": RIGHT, "t/tests.toml": TABLE})}, "only grade-program"),
        ({"file": [*files(a=RIGHT), (BytesIO(TABLE.encode()), "tests.toml")]}, "grade-program"),
        ({"file": archive({"README": "none"})}, "contains no .conf"),
        ({"file": archive({"a/t.conf": RIGHT, "b/t.conf": WRONG})}, "same name, 't'"),
        ({"file": archive({"t.conf": RIGHT, "MP2Node.cpp": ""})}, "never runs uploaded code"),
        ({"file": archive({"t.conf": "#" * 1_000_001})}, "the limit is 1,000,000"),
        ({"file": (BytesIO(zip_of({"t.conf": RIGHT})[:-30]), "tests.zip")}, "tests.zip"),
    ],
)
def test_a_suite_with_a_mistake_is_refused(api, form, message):
    answer = api.post(GRADE, data=form)
    assert 400 <= answer.status_code < 500
    assert message in answer.json["detail"]


def test_an_empty_list_of_nodes_does_not_mean_the_built_in_store(api):
    assert api.post(GRADE, json={"text": RIGHT, "node": []}).status_code == 400


@pytest.mark.parametrize(
    ("content", "is_test"),
    [
        (RIGHT.encode(), True),
        (f"{PLAIN}# We expect black.\n".encode(), False),
        (zip_of({"a.conf": PLAIN, "b.conf": RIGHT}), True),
        (zip_of({"a.conf": PLAIN}), False),
        (zip_of({"b.conf": RIGHT, "ann/dbg.log": ""}), False),
        (zip_of({"b.conf": RIGHT, "ann/store.py": ""}), False),
    ],
    ids=["test", "comment", "suite", "scenarios", "logs", "code"],
)
def test_files_with_expectations_are_recognised(api, content, is_test):
    answer = api.post("/api/recognize", data={"file": (BytesIO(content), "dropped")})
    assert answer.json["has_expectations"] is is_test


def test_a_grading_of_release_0_15_opens_without_a_table():
    stored = (
        b'{"job":"a","state":"done","seeds":"1-1","scenarios":[],"done":0,"total":0,"reports":[]}'
    )
    assert msgspec.json.decode(stored, type=Grading).table is None
