"""A name means one run: a path is the user's, and each field is obeyed or refused."""

import shlex
import shutil
from pathlib import Path

import pytest
from tests.cli.conftest import invoke as invoke

import ringscope as rs
from ringscope.checking.result.campaign import scenarios_to_grade
from ringscope.simulation.run_name import RunName
from ringscope.support.system import IS_WINDOWS
from ringscope.support.testcases import NODES_DIR, look_up, shipped, shipped_scenario

SMALL = "MAX_NNB: 3\nTICKS: 30\n"
EXAMPLE, READ = NODES_DIR / "gossip.py", shipped()["read"]


@pytest.fixture(autouse=True)
def here(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write(*files: str) -> None:
    for file in map(Path, files):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(SMALL)


@pytest.mark.parametrize(
    ("files", "given", "taken", "note"),
    [
        ([], "gossip", EXAMPLE, ""),
        ([], "gossip/", "gossip", ""),
        ([], "./read", "read", ""),
        ([], Path("gossip"), EXAMPLE, "There is no file gossip"),
        (["gossip/dbg.log"], Path("gossip"), "gossip", ""),
        (["gossip/MP1Node.cpp"], "gossip/", "gossip", ""),
        (
            ["gossip/MP1Node.cpp"],
            "gossip",
            "gossip",
            "Using your gossip/ for gossip, not the example",
        ),
        (["gossip.py"], "gossip", "gossip.py", "Using your gossip.py for gossip, not the example"),
        (["read"], "read", "read", "Using your ./read for read, not the scenario"),
        (["read.conf"], "read", READ, "to use your own, pass read.conf"),
        (["gossip/dbg.log"], "gossip", EXAMPLE, "to use your own, pass gossip/"),
    ],
)
def test_look_up_treats_paths_as_user_files_and_notes_ambiguous_names(files, given, taken, note):
    write(*files)
    named = look_up(given)
    assert named.path == Path(taken)
    assert (note in named.note, bool(named.note)) == (True, bool(note))
    assert look_up(named.word).path == named.path


def test_a_shipped_scenario_shadowed_by_a_user_file_is_named_by_its_path():
    assert shipped_scenario("read").word == "read"
    write("read/MP1Node.cpp")
    assert look_up(shipped_scenario("read").word).path == READ


@pytest.mark.parametrize("command", ["run", "verify", "grade", "hunt --schedules 1"])
def test_commands_and_library_report_how_an_ambiguous_name_was_resolved(
    command, invoke, caplog, monkeypatch
):
    monkeypatch.setattr("ringscope.cli.run.first_difference", lambda *_: None)
    monkeypatch.setattr("ringscope.cli.run.run_twice", lambda *_: [])
    write("churn")
    assert invoke(*command.split(), "churn").stderr.count("Using your ./churn for churn") == 1
    assert rs.load("churn").peers == 3
    assert "Using your ./churn for churn" in caplog.text


@pytest.mark.parametrize("words", ["grade gossip/", "grade read --node store/", "run ./read"])
def test_an_unusable_path_is_refused_instead_of_running_the_shipped_example(words, invoke):
    write("gossip/notes.txt", "store/notes.txt")
    result = invoke(*words.split())
    assert (result.exit_code, result.stdout) == (2, "")


def test_the_library_never_takes_a_users_folder_for_a_shipped_node():
    write("store/notes.txt")
    with pytest.raises(rs.ScenarioError, match="is not a node; specify"):
        rs.load("read", node=Path("store"))


@pytest.mark.parametrize("file", ["my run.conf", "-x.conf", "it's.conf"])
def test_the_command_line_of_a_run_name_reproduces_the_run(file, invoke):
    write(file)
    shutil.copy(NODES_DIR / "store.py", "my store.py")
    name = RunName.parse(file, "my store.py", membership="all_to_all", seed=0)
    command = name.command("run")
    if IS_WINDOWS:  # PowerShell doubles a quote within quotes
        command = command.replace("''", r"'\''")
    assert f"run {name.inputs.run_id}" in invoke(*shlex.split(command)[1:]).stdout


@pytest.mark.parametrize(
    "command",
    [
        "run read", "grade", "grade store", "verify read", "hunt", "why read --failed",
        "export read --format conf", "sweep read --measure traffic",
        pytest.param("debug read --debugger none", marks=pytest.mark.posix("C++")),
    ],
)  # fmt: skip
def test_every_command_refuses_an_unknown_membership(command, invoke):
    result = invoke(*command.split(), "--membership", "nonsense")
    assert (result.exit_code, "MEMBERSHIP" in result.stderr) == (2, True)


def test_a_membership_value_cannot_inject_scenario_lines():
    with pytest.raises(rs.ScenarioError, match="MEMBERSHIP"):
        rs.load("read", membership="gossip\nAT 5 FAIL 1")


@pytest.mark.parametrize(
    ("command", "option"),
    [
        ("why read --operation 1", "--before 20"),
        ("export read --format conf", "--from 3"),
        ("export read --format html", "--to 3"),
        ("hunt read --every FAIL", "--operations 2"),
    ],
)
def test_an_option_that_cannot_apply_is_refused(command, option, invoke):
    result = invoke(*command.split(), *option.split())
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr.endswith(f"; leave out {option.split()[0]}\n")


def test_course_tests_inherit_settings_overridden_in_the_scenario_of_a_node():
    varied = {"membership": "all_to_all", "rules": 8, "seed": 3, "fanout": 2}
    tests = scenarios_to_grade([rs.load("store", **varied)])
    assert [scenario.name for scenario in tests] == ["create", "delete", "read", "update", "store"]
    assert rs.run(tests[0]).id == rs.run("create", node="store", **varied).id


def test_a_scenario_with_the_name_of_its_node_is_still_the_users_file(invoke):
    Path("store.conf").write_text(rs.load("store").text)
    assert invoke("grade", "store.conf").stdout.count(", run ") == 1
