"""A folder of C++ in the shell, in the library and on a server."""

import io
import json
import re
import shutil
import sys
from contextlib import closing
from pathlib import Path
from unittest.mock import Mock

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import SOLUTION, edited, line_of
from tests.server.conftest import application
from tests.waiting import wait_until

import ringscope as rs
from ringscope.peers.python.loading.code import LOADED
from ringscope.server.storage.served_files import FileOffer, ServedFiles
from ringscope.server.web.factory import Config

pytestmark = pytest.mark.slow


def test_scenario_that_sets_a_constant_gets_advice_for_cpp(invoke: Invoke, tmp_path: Path) -> None:
    scenario = tmp_path / "constant.conf"
    scenario.write_text("MAX_NNB: 5\nTREMOVE: 30\n")
    result = invoke("run", str(scenario), "--node", str(SOLUTION))
    assert "change the value in the code" in result.output
    assert "class" not in result.output


def test_verify_gives_advice_for_cpp(invoke: Invoke, monkeypatch) -> None:
    monkeypatch.setattr("ringscope.cli.run.run_twice", lambda _, folder: [folder, folder])
    monkeypatch.setattr("ringscope.cli.run.first_difference", lambda *_: "the runs differ")
    result = invoke("verify", str(SOLUTION))
    assert "the runs differ; initialise every variable" in result.output


def test_run_accepts_the_current_folder_as_a_solution(
    invoke: Invoke, tmp_path: Path, monkeypatch
) -> None:
    monkeypatch.chdir(edited(tmp_path / "my mp2"))
    result = invoke("run", ".", "--properties", "--out", str(tmp_path))
    assert result.exit_code == 0
    assert "The code has not crashed." in result.output
    log = (tmp_path / "my-mp2/dbg.log").read_text("utf-8")
    assert "[112] coordinator: read success at time 112, transID=2, key=coffee, value=black" in log


def test_an_error_of_the_compiler_is_one_line(invoke: Invoke, tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine", "MP1Node.cpp", "free(gossip);", "free(gosip);")
    result = invoke("grade", "mine/")
    assert result.exit_code == 2
    line = line_of(folder, "gosip", "MP1Node.cpp")
    assert re.fullmatch(rf"(Error: )?MP1Node.cpp:{line}: .*`free.gosip.;`.\n", result.stderr)
    heading, advice = result.stdout.splitlines()[:2]
    assert heading.startswith("mine/ does not build")
    assert re.fullmatch(rf"Fix next: .*MP1Node.cpp:{line}\)", advice)
    assert invoke("grade", "mine/", "--json").stdout == ""


@pytest.mark.parametrize("form", ["jsonl", "messages-csv", "shiviz", "trace"])
def test_exports_include_messages_that_arrive_in_the_same_tick(invoke: Invoke, form: str) -> None:
    Path("x.conf").write_text("MAX_NNB: 4\nTICKS: 90\nAT 55 CREATE a 1\nAT 56 FAIL 2", "utf-8")
    result = invoke("export", "x.conf", "--node", str(SOLUTION), "--format", form, "--out", "x")
    assert result.exit_code == 0, result.output
    assert all(kind in Path("x").read_text("utf-8") for kind in ("GOSSIP", "CREATE"))


def test_the_library_takes_a_folder_as_its_node() -> None:
    run = rs.run("MAX_NNB: 4\nTICKS: 60\nAT 55 CREATE tea green", node=SOLUTION)
    assert [*run.operations["outcome"]] == ["success"]


def test_library_warns_of_uninitialised_memory_after_the_run(faulty: Path, monkeypatch) -> None:
    monkeypatch.setattr(shutil, "which", lambda name, which=shutil.which: (
        None if name == "valgrind" else which(name)
    ))  # fmt: skip
    scenario = rs.load("MAX_NNB: 5\nTICKS: 60\nAT 55 READ garbage VIA 2", node=faulty)
    with pytest.warns(UserWarning, match="may give different results"):
        repr(rs.run(scenario))
    monkeypatch.setitem(sys.modules, "IPython", notebook := Mock())
    repr(rs.run(scenario))  # a warning would be an error here
    events = notebook.get_ipython().events
    event, after_cell = events.register.call_args.args
    with pytest.warns(UserWarning, match="may give different results"):
        after_cell(None)
    events.unregister.assert_called_once_with(event, after_cell)


@pytest.mark.parametrize("line", ["REPLICAS: 5", "VIRTUAL_NODES: 2"])
def test_settings_that_the_solution_would_ignore_are_refused(line: str) -> None:
    setting = line.partition(":")[0]
    message = f"solution .*({setting}.*; remove|; remove .*{setting})"
    with pytest.raises(rs.ScenarioError, match=message):
        rs.run(f"MAX_NNB: 6\n{line}", node=SOLUTION)


def test_a_source_file_stands_for_its_folder(invoke: Invoke, tmp_path: Path, monkeypatch) -> None:
    monkeypatch.chdir(edited(tmp_path / "mine"))
    assert invoke("run", "MP2Node.h").exit_code == 0
    assert Path("runs/mine/dbg.log").is_file()


@pytest.mark.release
def test_a_repository_gets_the_points_of_both_assignments(invoke: Invoke, tmp_path: Path) -> None:
    edited(tmp_path / "repo/part2/mp2")
    edited(tmp_path / "repo/part2/mp2/backup")
    for file in edited(tmp_path / "repo/mp1").glob("MP2Node.*"):
        file.unlink()
    report = json.loads(invoke("grade", str(tmp_path / "repo"), "--json", "--jobs", "1").stdout)
    assert (report["mp1"]["total"], report["mp2"]["total"]) == (90, 90)
    result = invoke("why", str(tmp_path / "repo"), "--operation", "1")
    assert (result.exit_code, f"To use MP1 instead, pass {tmp_path}/repo/mp1" in result.stderr) == (
        0,
        True,
    )


@pytest.mark.parametrize(
    ("file", "fix"), [("MP2Node.cpp", "but no MP1Node.cpp"), ("mp1_node.c", "grade-program")]
)
def test_folder_that_cannot_run_is_refused_with_advice(
    invoke: Invoke, tmp_path: Path, file, fix
) -> None:
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / file).write_text("int x;")
    result = invoke("grade", str(tmp_path / "mine"))
    assert (result.exit_code, fix in result.output) == (2, True)


def test_a_server_builds_at_each_save_and_keeps_old_versions(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine")
    with application(Config(tmp_path / "instance", files=(folder,))) as client:
        run = client.post("/api/runs", json={"scenario": "mine", "tick": 115, "paused": True}).json
        assert (run["node"]["language"], run["node"]["gossip"][:2]) == (
            "C++",
            ["JOINREQ", "GOSSIP"],
        )
        before = client.get(f"/api/runs/{run['id']}/snapshot?tick=110").json
        assert [(key["key"], len(key["holders"])) for key in before["keys"]] == [("coffee", 3)]

        # The server's watcher may see a save first, and the last version counts while it compiles.
        def error():
            [file] = client.get("/api/files").json["files"]
            return file["error"]

        edited(folder, "MP1Node.cpp", "TREMOVE = 20;", "TREMOVE = 200")
        assert re.match(r"MP1Node.cpp:\d: expected", wait_until(error, "the build has failed"))
        assert client.post(f"/api/runs/{run['id']}/renew").json["type"].endswith("not-loaded")

        edited(folder, "MP1Node.cpp", "TREMOVE = 200", "TREMOVE = 200;")
        wait_until(lambda: not error(), "the build has succeeded")
        new = client.post(f"/api/runs/{run['id']}/renew").json
        assert new["node"]["reference"] != run["node"]["reference"]
    del LOADED[run["node"]["reference"]]
    with application(Config(tmp_path / "instance")) as client:
        assert client.get(f"/api/runs/{run['id']}/snapshot?tick=110").json == before


@pytest.mark.release
def test_server_runs_and_grades_a_store_on_a_built_in_membership(tmp_path: Path) -> None:
    folder = _without_mp1(tmp_path / "mine")
    with application(Config(tmp_path / "instance", files=(folder,), membership="gossip")) as client:
        files = client.application.extensions["ringscope"].files
        assert files.scenarios[folder].membership == "GOSSIP"
        current_grade = client.get("/api/nodes/mine/standing").json
        assert (
            sum(scenario["points"] for scenario in current_grade["scenarios"]),
            current_grade["next"],
        ) == (90, None)
        course = client.get("/api/nodes/mine/course").json
        assert [scenario["text"] for scenario in course] == [
            scenario["text"] for scenario in current_grade["scenarios"]
        ]


def test_server_keeps_serving_the_previous_version_while_compiling(tmp_path: Path) -> None:
    folder = edited(tmp_path / "mine")
    with closing(ServedFiles(FileOffer([folder]), tmp_path / "kept")) as files:
        first, served = files.find_code("mine"), []
        files.before_build = lambda: served.append(files.find_code("mine"))
        edited(folder, old="ring.clear();", new="ring.clear(); // saved")
        files.refresh()
        assert served == [first] != [files.find_code("mine")]


def _without_mp1(folder: Path) -> Path:
    for file in edited(folder).glob("MP1Node.*"):
        file.unlink()
    return folder


@pytest.mark.release
def test_a_store_needs_no_mp1_on_a_built_in_membership(invoke: Invoke, tmp_path: Path) -> None:
    store = _without_mp1(tmp_path / "repo/mp2")
    for file in edited(tmp_path / "repo/mp1").glob("MP2Node.*"):
        file.unlink()
    result = invoke("grade", str(store.parent), "--membership", "gossip")
    assert result.exit_code == 0
    assert "Passed (90 of 90 points)." in result.stdout
    assert "with the built-in membership protocol." in result.stdout
    assert "confirmed" not in result.stdout
    assert "Fix next" not in result.stdout
    run = rs.run("MAX_NNB: 4\nTICKS: 60\nMEMBERSHIP: GOSSIP\nAT 55 CREATE tea green", node=store)
    assert [*run.operations["outcome"]] == ["success"]
    report = json.loads(invoke("grade", str(store.parent), "--json", "--jobs", "1").stdout)
    assert (report["mp1"]["total"], report["mp2"]["max"]) == (90, 0)


@pytest.mark.parametrize("command", ["run", "grade", "hunt"])
def test_store_without_an_mp1_is_refused_with_advice(invoke: Invoke, tmp_path, command) -> None:
    result = invoke(command, str(_without_mp1(tmp_path / "mine")))
    assert result.exit_code == 2
    assert re.search(r"no MP1Node.cpp\. Copy .* pass --membership gossip", result.stderr)


@pytest.mark.parametrize("node", ["MP1Node", "MP2Node"])
def test_lone_source_file_is_refused_with_a_list_of_missing_files(
    invoke: Invoke, node: str
) -> None:
    Path("mine").mkdir()
    shutil.copy(SOLUTION / f"{node}.cpp", "mine")
    for named in "mine", f"mine/{node}.cpp":
        result = invoke("run", named)
        assert result.exit_code == 2
        assert f"only {node}.cpp; add {node}.h and the course's framework" in result.stderr


def test_a_server_runs_no_folder_that_a_client_names(tmp_path: Path, monkeypatch) -> None:
    edited(tmp_path / "private", old="TIMEOUT = 10", new="TIMEOUT = 11")
    monkeypatch.chdir(tmp_path)
    with application(Config(tmp_path / "instance", node_folders=(tmp_path,))) as client:
        assert client.post("/api/runs", json={"scenario": "private"}).status_code == 404
        assert (
            client.post("/api/runs", json={"text": "MAX_NNB: 4\nNODE: private"}).status_code == 422
        )
        upload = {"file": (io.BytesIO(b"MAX_NNB: 4"), "private")}  # a name, not the folder
        assert client.post("/api/scenarios", data=upload).status_code < 300
    assert not any(name.startswith("private@") for name in LOADED)


def test_a_folder_with_the_name_of_an_example_and_one_file_is_compiled(invoke: Invoke) -> None:
    Path("gossip").mkdir()
    Path("gossip/MP1Node.cpp").write_text("This is no C++.\n")
    result = invoke("grade", "gossip/")
    assert result.exit_code == 2
    assert result.stdout.startswith("gossip/ does not build")
    assert "MP1Node.cpp:1" in result.stderr


def test_advice_for_a_folder_without_its_store_names_the_missing_file(invoke: Invoke) -> None:
    shutil.copytree(SOLUTION, "mine", ignore=shutil.ignore_patterns("MP2Node.cpp"))
    result = invoke("grade", "create", "--node", "mine/")
    assert result.exit_code == 1
    assert "has no MP2Node.cpp" in result.stdout
