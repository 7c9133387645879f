"""Every result names the code that ran, and code that does not load gets no result.

The tests cross each way to name code with each interface. `tests/browser/test_served_code.py` shows
that the page displays the result of a run.
"""

import json
import re
import shutil
from hashlib import sha256
from pathlib import Path
from typing import NamedTuple
from xml.etree import ElementTree

import msgspec
import pytest
from click.testing import CliRunner
from tests.grading.submissions.official_runs.test_confirmation import store_with_framework
from tests.peers.cpp.conftest import READ, edited
from tests.server.conftest import application

import ringscope as rs
from ringscope.cli import main
from ringscope.server.web.factory import Config
from ringscope.support.testcases import NODES_DIR, TESTCASES_DIR

EXAMPLE = (NODES_DIR / "store.py").read_text("utf-8")
OWN = EXAMPLE + "\n# My own store.\n"
EDITED = EXAMPLE + "\n# My second version.\n"
BROKEN = "class Store(:\n"
CREATE_TEST = (TESTCASES_DIR / "create.conf").read_text("utf-8")
#: A text that names code, with the word for its owner and its reference.
NAMED = re.compile(r"(built-in) store|(your|example) (?:file |folder )?\S+ \((\w+@[0-9a-f]{12})\)")
KINDS = {"built-in": "built-in", "your": "user", "example": "example"}


class Named(NamedTuple):
    kind: str
    reference: str | None = None


class Result(NamedTuple):
    passed: bool
    field: Named
    sentence: str


class RefusedError(Exception):
    pass


def reference_of(text, name="store"):
    return f"{name}@{sha256(text.encode()).hexdigest()[:12]}"


def named_in(text):
    [(built_in, owner, reference)] = NAMED.findall(text)
    return Named(KINDS[built_in or owner], reference or None)


def named_by(subject):
    return Named(subject["kind"], subject["reference"])


def shell(*words):
    result = CliRunner().invoke(main, words)
    if result.exit_code == 2:
        raise RefusedError(result.stderr)
    return result


def post(client, path, **fields):
    response = client.post(path, json={name: value for name, value in fields.items() if value})
    if response.status_code >= 400:
        problem = response.get_json()
        assert (response.status_code, problem["type"].split(":")[-1]) == (422, "not-loaded")
        raise RefusedError(problem["detail"])
    return response


# --- The interfaces. `path` names the code on this machine, and `node` names it on the server. ---


def in_shell(client, path, node):
    words = "grade", "create", *(("--node", path) if path else ())
    text, report = shell(*words), json.loads(shell(*words, "--json").stdout)
    [subject] = report["subjects"]
    [verdict] = [line for line in text.stdout.splitlines() if line.startswith("Passed")]
    return Result(text.exit_code == 0, named_by(subject), verdict)


def in_rest(client, path, node):
    grading = post(client, "/api/grade", scenario="create", node=node, wait=600).get_json()
    assert grading["subjects"] == grading["reports"][0]["subjects"]
    assert named_in(grading["answers"][0]["detail"]) == named_in(grading["summary"])
    [subject] = grading["subjects"]
    return Result(grading["verdict"] == "passed", named_by(subject), grading["summary"])


def in_junit(client, path, node):
    root = ElementTree.XML(post(client, "/api/grade/junit.xml", scenario="create", node=node).data)
    fields = {element.get("name"): element.get("value") for element in root.iter("property")}
    named = Named(fields["subject.kind"], fields.get("subject.reference"))
    return Result(root.get("verdict") == "passed", named, root.findtext("*/system-out"))


def in_run_of_page(client, path, node):
    run = post(client, "/api/runs", scenario="create", node=node, paused=True).get_json()
    post(client, f"/api/runs/{run['id']}/step", ticks=run["ticks"])
    verdict = client.get(f"/api/runs/{run['id']}/grade").get_json()["verdict"]
    assert run["subject"] == verdict["subject"]
    sentence = verdict["answers"][0]["detail"]
    return Result(verdict["outcome"] == "passed", named_by(verdict["subject"]), sentence)


def in_notebook(client, path, node):
    try:
        run = rs.run("create", node=path)
        table = rs.grade(run)
    except rs.ScenarioError as error:
        raise RefusedError(str(error)) from None
    named = named_by(msgspec.to_builtins(run.verdict.subject))
    assert {named_in(text) for text in (repr(table), repr(run.grade), *table["subject"])} == {named}
    return Result(run.verdict.outcome == "passed", named, repr(run.verdict))


INTERFACES = [in_shell, in_rest, in_junit, in_run_of_page, in_notebook]
each_interface = pytest.mark.parametrize("grade", INTERFACES)


def assert_passes_as(result, expected):
    assert (result.passed, result.field, named_in(result.sentence)) == (True, expected, expected)


def assert_refused(grade, client, path, node, naming):
    with pytest.raises(RefusedError, match=naming):
        grade(client, path, node)


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def serving(*files):
    paths = [Path(file).absolute() for file in files]
    return application(Config(Path("instance").absolute(), files=paths))


def save(name, text):
    Path(name).write_text(text, "utf-8")


# --- Each way to name code ---


@pytest.mark.slow
@each_interface
def test_without_code_the_result_names_the_built_in_store_even_beside_a_solution(grade):
    save("store.py", OWN)
    with serving("store.py") as client:
        assert_passes_as(grade(client, None, None), Named("built-in"))


@pytest.mark.slow
@each_interface
def test_an_example_is_told_from_the_users_unchanged_copy(grade):
    with serving() as client:
        assert_passes_as(grade(client, "store", "store"), Named("example", reference_of(EXAMPLE)))
    save("store.py", EXAMPLE)
    with serving("store.py") as client:
        assert_passes_as(grade(client, "store.py", "store"), Named("user", reference_of(EXAMPLE)))


@pytest.mark.slow
@each_interface
def test_a_file_is_graded_as_it_is_now_or_not_at_all(grade):
    save("store.py", OWN)
    with serving("store.py") as client:
        assert_passes_as(grade(client, "store.py", "store"), Named("user", reference_of(OWN)))
        save("store.py", EDITED)
        assert_passes_as(grade(client, "store.py", "store"), Named("user", reference_of(EDITED)))
        save("store.py", BROKEN)
        assert_refused(grade, client, "store.py", "store", naming="store.py.*1")
        Path("store.py").unlink()
        assert_refused(grade, client, "store.py", "store", naming="store.py: cannot be read")


@pytest.mark.slow
@pytest.mark.posix("C++")
@pytest.mark.skipif(not shutil.which("g++"), reason="needs a C++ compiler")
def test_a_cpp_folder_is_graded_as_it_is_now_or_not_at_all():
    folder = store_with_framework(Path("solution"))
    with serving(folder) as client:
        results = [grade(client, "solution", "solution") for grade in INTERFACES]
        [served] = client.get("/api/files").get_json()["files"]
        for result in results:
            assert_passes_as(result, Named("user", served["node"]))
        edited(folder, new="// My second version.\n")
        second = in_rest(client, "solution", "solution")
        assert (second.passed, second.field.kind) == (True, "user")
        assert second.field.reference != served["node"]
        edited(folder, old=READ, new=f"{READ} int unfinished = ;")
        for grade in INTERFACES:
            assert_refused(grade, client, "solution", "solution", naming="MP2Node.cpp")
        shutil.rmtree(folder)
        for grade in INTERFACES:
            assert_refused(grade, client, "./solution", "solution", naming="solution")


# --- Each way to reach a served file that no longer loads ---


@pytest.mark.parametrize("has_loaded", [True, False], ids=["broken later", "never loaded"])
def test_no_request_reaches_an_old_version_or_the_example_without_a_digest(has_loaded):
    save("store.py", OWN if has_loaded else BROKEN)
    save("mine.conf", CREATE_TEST)
    with serving("store.py", "mine.conf") as client:
        named = CREATE_TEST + "\nNODE: store\n"
        assert client.post("/api/scenarios", json={"name": "up", "text": named}).status_code == 201
        save("store.py", BROKEN)
        choices = [{"scenario": name} for name in ("store", "mine", "up")]
        choices += [{"text": named}, {"scenario": "create", "node": "store"}]
        for path in "/api/grade", "/api/grade/junit.xml", "/api/runs", "/api/hunts":
            for fields in choices:
                with pytest.raises(RefusedError, match=r"store\.py"):
                    post(client, path, **fields)
        for topic in "standing", "course":
            assert client.get(f"/api/nodes/store/{topic}").status_code == 422


def test_a_served_scenario_that_no_longer_loads_is_not_graded():
    save("mine.conf", CREATE_TEST)
    with serving("mine.conf") as client:
        save("mine.conf", "MAX_NNB: many\n")
        with pytest.raises(RefusedError, match=r"mine\.conf"):
            post(client, "/api/grade", scenario="mine")


def test_the_last_good_version_is_graded_if_the_request_has_its_digest():
    save("store.py", OWN)
    with serving("store.py") as client:
        save("store.py", BROKEN)
        assert_refused(in_rest, client, None, "store", naming=f"node={reference_of(OWN)}")
        assert_passes_as(in_rest(client, None, reference_of(OWN)), Named("user", reference_of(OWN)))
        assert (
            post(client, "/api/runs", scenario="store", node=reference_of(OWN)).status_code == 201
        )


# --- Other code and other scenarios than the user may think ---


def test_points_of_the_built_in_membership_protocol_are_not_given_to_a_store():
    def membership_in(scenario):
        [subject] = json.loads(shell("grade", scenario, "--node", "store", "--json").stdout)[
            "subjects"
        ]
        return subject["membership"]

    assert (membership_in("singlefailure"), membership_in("create")) == ("GOSSIP", None)


def test_an_upload_in_place_of_a_built_in_scenario_is_named_until_it_is_deleted():
    def grade_read():
        grading = post(client, "/api/grade", scenario="read", wait=600).get_json()
        junit = ElementTree.XML(client.get(f"/api/grade/{grading['job']}/junit.xml").data)
        in_junit = [e.get("value") for e in junit.iterfind(".//*[@name='replaced_scenario']")]
        assert in_junit == grading["replaced_scenarios"]
        assert ("upload" in grading["summary"]) == bool(in_junit)
        return in_junit

    with serving() as client:
        post(client, "/api/scenarios", name="read", text=CREATE_TEST)
        assert grade_read() == ["read"]
        client.delete("/api/scenarios/read")
        assert grade_read() == []


def test_the_grade_of_a_log_says_if_an_upload_has_replaced_its_scenario():
    def list_notes():
        with Path("runs/create/dbg.log").open("rb") as log:
            grading = client.post("/api/grade-log", data={"log": log, "conf": "read"}).get_json()
        return [note for note in grading["sets"][0]["notes"] if "upload has replaced" in note]

    shell("run", "create")
    with serving() as client:
        assert list_notes() == []
        post(client, "/api/scenarios", name="read", text=CREATE_TEST)
        assert len(list_notes()) == 1


@pytest.mark.slow
def test_a_search_names_its_code():
    example = Named("example", reference_of(EXAMPLE))
    assert named_in(shell("hunt", "store", "--schedules", "1", "--jobs", "1").stdout) == example
    assert list(findings := rs.hunt("store", schedules=1)) == []
    assert named_in(repr(findings)) == example
    with serving() as client:
        assert named_by(post(client, "/api/hunts", node="store").get_json()["subject"]) == example


def test_a_course_scenario_with_other_settings_is_named_in_every_interface():
    save("read.conf", CREATE_TEST)
    save("create.conf", "# Saved by hand\r\n" + CREATE_TEST + "\nSEED: 425\n")
    report = json.loads(shell("grade", "read.conf", "create.conf", "--json").stdout)
    assert report["changed_scenarios"] == ["read"]
    with serving() as client:
        run = post(client, "/api/runs", name="read", text=CREATE_TEST, tick=700).get_json()
        summary = client.get(f"/api/runs/{run['id']}/grade").get_json()["verdict"]["summary"]
    texts = summary, shell("grade", "read.conf").stdout, repr(rs.grade("read.conf"))
    assert all("read are not the course's" in text for text in texts)


def test_an_upload_says_when_it_replaces_another_scenario():
    def count_notes(name, text):
        notes = post(client, "/api/scenarios", name=name, text=text).get_json()["notes"]
        return sum(note.startswith("replaces") for note in notes)

    other = CREATE_TEST + "\nKEYS: 5\n"
    with serving() as client:
        assert count_notes("mine", CREATE_TEST) == 0
        assert count_notes("mine", CREATE_TEST) == 0
        assert count_notes("mine", other) == 1
        assert count_notes("read", other) == 1
        assert count_notes("raft", other) == 1


@pytest.mark.parametrize(
    ("files", "argument"),
    [
        ({"MP1Node.cpp": "", "MP2Node.cpp": ""}, "."),
        ({"mp1/MP1Node.cpp": "", "mp2/MP1Node.cpp": "", "mp2/MP2Node.cpp": ""}, "."),
        ({"course/mp1/MP1Node.cpp": ""}, "./course/mp1"),
        ({"plot.py": "import ringscope\nraise SystemExit(3)", "store.py": OWN}, "store.py"),
        ({"store.py": OWN + BROKEN}, "store.py"),
        ({"plot.py": "import ringscope as rs\nprint(rs.Node)"}, None),
    ],
)
def test_the_last_line_says_how_to_grade_a_solution_that_was_not_graded(files, argument):
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        save(name, text)
    assert "was not graded" not in shell("grade", "create").stdout
    result = shell("grade")
    _, has_hint, found = result.stdout.splitlines()[-1].partition("ringscope grade ")
    assert (result.exit_code, found if has_hint else None) == (0, argument)


def test_titles_identify_the_checks_of_the_course():
    table = rs.grade()
    assert sum(dict(zip(table["title"], table["points"], strict=True)).values()) == 180


@pytest.mark.slow
def test_a_scenario_beside_a_users_node_runs_that_node_in_every_interface():
    save("store.py", OWN)
    text = "MAX_NNB: 5\nTICKS: 60\nAT 10 CREATE tea green\nAT 30 READ tea\n"
    save("tea.conf", text)
    names = ["create", "delete", "read", "update", "store", "tea"]
    printed = json.loads(shell("grade", "store.py", "tea.conf", "create", "--json").stdout)
    assert list(printed["runs"]) == names
    table = rs.grade("store.py", "tea.conf", "create")
    assert list(dict.fromkeys(table.scenario)) == names
    with serving("store.py") as client:
        post(client, "/api/scenarios", name="tea", text=text)
        graded = post(client, "/api/grade?wait=60", scenarios=["store", "tea", "create"]).get_json()
    [report] = graded["reports"]
    for subjects in printed["subjects"], report["subjects"]:
        assert [subject["text"] for subject in subjects] == list(set(table.subject))
        assert subjects[0]["kind"] == "user"
    assert printed["mp2"]["max"] == report["mp2"]["max"] == table["max"].sum() == 90
