"""Users' nodes on a server: save and see, old versions, and where code may come from."""

import io
from collections.abc import Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from typing import Any

import pytest
import requests
from flask.testing import FlaskClient
from tests.server.conftest import (
    PATIENCE,
    RecordingListener,
    VirtualTime,
    application,
    serving,
    session_of,
    stored,
)

from ringscope.peers.python.loading.code import LOADED
from ringscope.server.limits import MAX_LOCAL_NODES
from ringscope.server.web.auth import parse_site
from ringscope.server.web.factory import Config
from ringscope.support.system.files import move_over
from ringscope.support.testcases import shipped_nodes

SOURCE = '''"""Has a mood."""
from ringscope import Node
SCENARIO = "MAX_NNB: 4\\nTICKS: 60"
class Mood(Node):
    def tick(self):
        self.mood = "calm"
'''
NAMING = "MAX_NNB: 3\nTICKS: 30\nNODE: mood\n"
PUBLIC = parse_site("http://localhost")


@pytest.fixture
def file(tmp_path: Path) -> Path:
    (tmp_path / "mood.py").write_text(SOURCE, encoding="utf-8")
    return tmp_path / "mood.py"


def server_of(file: Path, **options: Any) -> AbstractContextManager[FlaskClient]:
    return application(Config(file.parent / "instance", **options))


@pytest.fixture
def served(file: Path) -> Iterator[FlaskClient]:
    with server_of(file, files=(file,)) as client:
        yield client


def save(file: Path, old: str, new: str) -> None:
    draft = file.with_suffix(".tmp")
    draft.write_text(file.read_text(encoding="utf-8").replace(old, new), encoding="utf-8")
    move_over(draft, file)  # as an editor does: the server may be looking at it just now


def start(client: FlaskClient, **fields: object) -> Any:
    return client.post("/api/runs", json={"tick": 20, "paused": True} | fields).get_json()


def renew(client: FlaskClient, run: Any) -> Any:
    return client.post(f"/api/runs/{run['id']}/renew").get_json()


def past(client: FlaskClient, run: Any) -> str:
    return client.get(f"/api/runs/{run['id']}/snapshot?tick=10").text


def groups(client: FlaskClient) -> dict[str, str]:
    return {
        scenario["name"]: scenario["group"] for scenario in client.get("/api/scenarios").get_json()
    }


# --- save and see --------------------------------------------------------------------------------


@pytest.mark.slow
def test_the_library_has_served_files_and_examples(served: FlaskClient) -> None:
    assert groups(served).items() >= {("mood", "served"), ("raft", "node")}
    assert served.get("/api/scenarios/mood").get_json()["summary"] == "Has a mood."
    served.post("/api/scenarios", json={"name": "raft", "text": "MAX_NNB: 3"})
    assert groups(served)["raft"] == "uploaded", "as before there was this example"


@pytest.mark.slow
def test_renewed_run_uses_the_new_code_and_keeps_its_tick_seed_and_actions(
    served: FlaskClient, file: Path
) -> None:
    old = start(served, scenario="mood", seed=9)
    served.post(f"/api/runs/{old['id']}/actions", json={"line": "FAIL 2"})
    served.post(f"/api/runs/{old['id']}/step", json={"ticks": 5})
    assert renew(served, old)["id"] == old["id"]
    save(file, "calm", "cheerful")
    new = renew(served, old)
    assert (new["tick"], new["seed"], new["actions"]) == (25, 9, ["AT 20 FAIL 2"])
    assert "cheerful" in past(served, new)
    assert "calm" in past(served, old)


@pytest.mark.slow
@pytest.mark.parametrize(("old", "new"), [("NNB: 4", "NNB: 3"), ("TICKS: 60", "TICKS: 15")])
def test_a_new_scenario_drops_actions_that_do_not_fit(
    served: FlaskClient, file: Path, old: str, new: str
) -> None:
    run = start(served, scenario="mood")
    served.post(f"/api/runs/{run['id']}/actions", json={"line": "FAIL 4"})
    save(file, old, new)
    run = renew(served, run)
    assert new in run["scenario"]
    assert run["actions"] == []


@pytest.mark.slow
def test_node_name_without_a_digest_refers_to_the_latest_code(
    served: FlaskClient, file: Path
) -> None:
    old = start(served, text=NAMING)
    save(file, "calm", "cheerful")
    assert "cheerful" in past(served, start(served, text=NAMING))
    assert "calm" in past(served, old)
    assert renew(served, old)["peers"] == 3


@pytest.mark.slow
def test_a_file_that_does_not_load_keeps_its_last_version(served: FlaskClient, file: Path) -> None:
    run = start(served, scenario="mood")
    save(file, "(self):", "(self)")
    assert "mood.py:5: SyntaxError" in served.get("/api/files").text
    assert "calm" in past(served, run)
    assert renew(served, run)["type"].endswith("not-loaded")
    save(file, "(self)", "(self):")
    assert renew(served, run)["id"] == run["id"]
    assert served.get("/api/files").get_json()["files"][0]["error"] is None


@pytest.mark.slow
@pytest.mark.parametrize("line", ["", "NODE: mood@000000000000"])
def test_served_conf_runs_the_served_node_and_hides_no_shipped_scenario(
    file: Path, line: str
) -> None:
    conf = file.with_name("read.conf")
    conf.write_text(f"MAX_NNB: 5\n{line}", encoding="utf-8")
    with server_of(file, files=(conf, file)) as client:
        assert groups(client)["read"] == "course"
        run = start(client, scenario="read-conf")
        save(conf, "5", "6")
        save(file, "calm", "cheerful")
        run = renew(client, run)
        assert run["peers"] == 6
        assert "cheerful" in past(client, run)


@pytest.mark.slow
def test_served_conf_with_a_shipped_name_is_chosen_by_its_file_name(file: Path) -> None:
    conf = file.with_name("read.conf")
    conf.write_text("MAX_NNB: 5\n", encoding="utf-8")
    with server_of(file, files=(conf, file)) as client:
        assert start(client, scenario="read.conf")["peers"] == 5
        shipped = client.post("/api/runs", json={"scenario": "read", "paused": True})
        assert shipped.get_json()["peers"] == 10
        assert "scenario=read-conf" in shipped.headers["Ringscope-Note"]
        save(conf, "5", "x")
        assert start(client, scenario="read.conf")["type"].endswith("not-loaded")


@pytest.mark.slow
@pytest.mark.parametrize("broken", ["mood.py", "mine.conf"])
def test_renewing_a_run_is_refused_while_one_of_its_files_is_broken(file: Path, broken) -> None:
    conf = file.with_name("mine.conf")
    conf.write_text("MAX_NNB: 5\n", encoding="utf-8")
    with server_of(file, files=(conf, file)) as client:
        run = start(client, scenario="mine")
        save(file.with_name(broken), "MAX_NNB: ", 'MAX_NNB: "(')
        assert renew(client, run)["type"].endswith("not-loaded")


@pytest.mark.slow
@pytest.mark.parametrize("fields", [{"scenario": "store"}, {"scenario": "read", "node": "store"}])
def test_example_does_not_run_in_place_of_an_unfinished_node_in_a_folder(file: Path, fields):
    file.with_name("store.py").write_text("class Store: ...\n", encoding="utf-8")
    with server_of(file, node_folders=(file.parent,)) as client:
        assert start(client, **fields)["type"].endswith("not-loaded")
        save(file, "from ringscope", "import store\nfrom ringscope")  # It is only a helper.
        assert "id" in start(client, **fields)


@pytest.mark.slow
def test_grade_says_that_a_pinned_version_is_not_the_current_one(file: Path, served) -> None:
    def grade(node):
        fields = {"scenario": "singlefailure", "node": node, "wait": PATIENCE}
        return served.post("/api/grade", json=fields).get_json()

    [first] = grade("mood")["subjects"]
    save(file, "calm", "cheerful")
    assert "an earlier version of your file mood.py" in grade(first["reference"])["summary"]
    assert "earlier version" not in grade("mood")["summary"]


@pytest.mark.slow
def test_first_of_two_served_files_with_one_name_keeps_that_name(file: Path) -> None:
    confs = [file.parent / str(peers) / "mine.conf" for peers in (5, 6)]
    for conf in confs:
        conf.parent.mkdir()
        conf.write_text(f"MAX_NNB: {conf.parent.name}\n", encoding="utf-8")
    with server_of(file, files=tuple(confs)) as client:
        names = "mine", "mine.conf", "mine-conf"
        assert [start(client, scenario=name)["peers"] for name in names] == [5, 5, 6]


@pytest.mark.slow
def test_grade_names_each_membership_that_a_served_node_ran_with(file: Path) -> None:
    node = file.with_name("mine.py")
    node.write_text(shipped_nodes()["store"].read_text("utf-8") + "# Mine.\n", encoding="utf-8")
    tests = {"keys": "CRUD_TEST: CREATE\nKEYS: 2", "members": "SINGLE_FAILURE: 1"}
    scenarios = [
        {"name": name, "text": f"MAX_NNB: 4\nNODE: mine\n{test}"} for name, test in tests.items()
    ]
    with server_of(file, files=(node,)) as client:
        grading = client.post("/api/grade", json={"scenarios": scenarios, "wait": PATIENCE}).json
    assert [subject["membership"] for subject in grading["subjects"]] == [None, "GOSSIP"]


def test_second_upload_with_a_shipped_name_says_that_it_replaces_the_first(served) -> None:
    def upload(peers):
        fields = {"name": "read", "text": f"MAX_NNB: {peers}"}
        return " ".join(served.post("/api/scenarios", json=fields).get_json()["notes"])

    assert ["earlier upload" in upload(peers) for peers in (4, 5, 5)] == [False, True, False]


@pytest.mark.slow
@pytest.mark.parametrize("peers", [3, MAX_LOCAL_NODES + 1])
def test_a_run_pauses_at_the_first_exception_only(
    file: Path, time: VirtualTime, listener: RecordingListener, peers: int
) -> None:
    save(file, '"calm"', "1 / (self.now - 10 * self.id)")
    with server_of(file, files=(file,)):
        run = stored(NAMING.replace("NNB: 3", f"NNB: {peers}"), speed=0.0)
        session = session_of(run, time.runtime, listener)
        session.resume()
        time.run()
        assert (session.state, session.tick, session.large) == ("paused", 11, peers > 3)
        assert "mood.py:6: ZeroDivisionError" in str(session.error)
        session.resume()
        time.run()
        assert session.state == "finished"
        session.close()


@pytest.mark.slow
@pytest.mark.usefixtures("all_processes")
def test_workers_check_and_grade_a_node(served: FlaskClient, file: Path) -> None:
    def difference() -> Any:
        run = start(served, scenario="mood")
        return served.get(f"/api/runs/{run['id']}/determinism").get_json()["difference"]

    assert difference() is None
    scenarios = [{"name": "mine", "text": NAMING}]
    assert (
        "Code in mine"
        in served.post(f"/api/grade?wait={PATIENCE}", json={"scenarios": scenarios}).text
    )
    save(file, '"calm"', '__import__("random").random()')
    assert "mood.py:6: this line uses randomness" in difference()


@pytest.mark.slow
def test_an_old_run_keeps_its_code_after_a_restart_and_may_print(file: Path) -> None:
    save(file, '"calm"', '"calm"; print(1000 * "more than a pipe holds")\nprint("loaded")')
    with serving(file.parent / "instance", str(file)) as server:
        assert "/runs/" in server.greeting
        body = {"text": NAMING, "tick": 3, "paused": True}
        run = requests.post(f"{server.url}/api/runs", json=body, timeout=PATIENCE).json()
    file.unlink()
    with serving(file.parent / "instance") as server:
        address = f"{server.url}/api/runs/{run['id']}/snapshot"
        assert "calm" in requests.get(address, timeout=PATIENCE).text


@pytest.mark.slow
def test_checking_an_exercise_without_its_file_suggests_ringscope_new(served: FlaskClient) -> None:
    answer = served.post("/api/exercises/write-store/check", json={"step": 1})
    assert answer.status_code == 409
    assert "ringscope new store" in answer.text
    assert served.post("/api/exercises/write-store/check", json={"step": 9}).status_code == 422


# --- safety --------------------------------------------------------------------------------------


@pytest.mark.slow
def test_no_request_executes_code(file: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(file.parent)
    code = f"{SOURCE}open('executed', 'w').close()\n"
    file.write_text(code, encoding="utf-8")
    with server_of(file) as client:
        for path, field in (("scenarios", "file"), ("grade", "file"), ("grade-log", "log")):
            upload = {field: (io.BytesIO(code.encode()), "mood.py")}
            problem = client.post(f"/api/{path}", data=upload).get_json()
            assert (problem["status"], problem["type"].split(":")[-1]) == (422, "no-code")
        for path in ("runs", "hunts", "scenarios", "scenarios/check"):
            answer = client.post(f"/api/{path}", json={"name": "mine", "text": code})
            assert "never accepts code" in answer.text
        for name in ("mood", "mood.py", "../../mood", str(file), str(file.with_suffix(""))):
            assert start(client, text=f"MAX_NNB: 3\nNODE: {name}")["status"] == 422
            assert start(client, scenario=name)["status"] == 404
    assert not Path("executed").exists()


@pytest.mark.slow
@pytest.mark.parametrize("how", [{"public": PUBLIC}, {"host": "0.0.0.0", "token": "secret"}])
def test_public_server_offers_no_nodes_even_for_earlier_runs(file: Path, how: Any) -> None:
    with server_of(file, files=(file,)) as client:
        old = start(client, scenario="mood")
    with server_of(file, **how) as client:
        client.environ_base["HTTP_AUTHORIZATION"] = "Bearer secret"
        assert not {"node", "served"} & {*groups(client).values()}
        for text in (NAMING, old["conf"], NAMING.replace("mood", "raft")):
            assert "does not offer the node" in start(client, text=text)["detail"]
        assert "does not offer the node" in past(client, old)


@pytest.mark.slow
@pytest.mark.usefixtures("all_processes")
def test_a_public_server_and_its_workers_offer_just_the_nodes_of_a_folder(file: Path) -> None:
    marker = file.with_name("executed")
    file.with_name("script.py").write_text(f"open({str(marker)!r}, 'w')", encoding="utf-8")
    lesson = """
        title = ""
        summary = ""
        minutes = 1
        scenario = "MAX_NNB: 3\\nSEED: 1\\nNODE: raft"
        steps = [{ wait = "tick 3", text = "" }]
    """
    with server_of(file, public=PUBLIC, node_folders=(file.parent,)) as client:
        assert "calm" in past(client, start(client, text=NAMING))
        assert start(client, text=NAMING.replace("mood", "script"))["status"] == 422
        assert (
            "does not offer the node raft"
            in client.post("/api/lessons", json={"text": lesson}).text
        )
    assert not marker.exists()


@pytest.mark.slow
def test_saving_a_helper_module_reloads_its_node_and_old_runs_keep_their_code(file: Path) -> None:
    save(file, '"calm"', "__import__('words').MOOD")
    save(file, "class", "import words\nclass")
    helper = file.with_name("words.py")
    with server_of(file, files=(file,)) as served:
        assert "No module named 'words'" in served.get("/api/files").text
        helper.write_text("MOOD = 'calm'")
        first = start(served, scenario="mood")
        save(helper, "'calm'", "'calm")
        assert "words.py:1: SyntaxError" in served.get("/api/files").text
        save(helper, "'calm", "'wild'")
        second = renew(served, first)
        assert ("calm" in past(served, first), "wild" in past(served, second)) == (True, True)
    helper.unlink()
    del LOADED[first["node"]["reference"]]
    with server_of(file) as served:
        assert "calm" in past(served, first)


@pytest.mark.slow
def test_a_scenario_saved_from_a_run_runs_the_file_as_it_is_now(file: Path) -> None:
    def start(client: FlaskClient, scenario: str) -> Any:
        return client.post("/api/runs", json={"scenario": scenario, "paused": True}).json

    with server_of(file, files=(file,)) as client:
        old = start(client, "mood")
        client.post("/api/scenarios", json={"name": "saved", "text": old["conf"]})
        file.write_text(SOURCE.replace("calm", "cheerful"), encoding="utf-8")
        assert start(client, "saved")["node"] == start(client, "mood")["node"] != old["node"]
        file.write_text("class Mood(", encoding="utf-8")
        assert start(client, "saved")["type"].endswith(":not-loaded")
    with server_of(file) as client:
        assert start(client, "saved")["node"]["reference"] == old["node"]["reference"]
