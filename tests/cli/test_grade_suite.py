"""A folder of tests grades several stores, with the same table in the shell and in the library."""

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import msgspec
import pytest
from tests.peers.cpp.conftest import compiler, edited  # noqa: F401

import ringscope as rs
from ringscope.simulation.inputs import RunInputs
from ringscope.support.testcases import NODES_DIR

HEAD = "MAX_NNB: 10\nTICKS: 220\nAT 100 CREATE tea green EXPECT success\n"
TESTS = {
    "t1-new-value": "POINTS: 10\nAT 120 UPDATE tea black\nAT 140 READ tea EXPECT value black",
    "t2-must-fail": "POINTS: 20\nAT 120 FAIL REPLICAS 2 tea\nAT 121 READ tea EXPECT no success",
    "t10-repair": (
        "SEED: 7\nPOINTS: 30\nAT 120 FAIL REPLICAS 1 tea\n"
        "AT 120 EXPECT key tea has 3 copies WITHIN 40"
    ),
}
NODES = "--node", "built-in", "--node", "hasty.py", "--node", "lazy.py"
#: One bug for each of several promises. Each keeps the course's points, or needs no course's test.
BUGS = {
    "hasty": ("QUORUM = 2", "QUORUM = 1"),
    "lazy": ('self.send(self.replicas(key), "copy", key=key, value=value)', "pass"),
    "upserts": (
        'if kind == "create" else key in',
        'if kind == "create" else kind == "update" or key in',
    ),
    "spills": (
        'self.send(self.replicas(key), "request"',
        'self.send({*self.replicas(key), 1}, "request"',
    ),
}


@pytest.fixture(autouse=True)
def files(invoke):
    Path("tests").mkdir()
    for name, lines in TESTS.items():
        Path("tests", f"{name}.conf").write_text(f"{HEAD}{lines}\n")
    Path("tests", "._t1-new-value.conf").write_bytes(b"\0\5\26\7")  # macOS adds such files.
    example = (NODES_DIR / "store.py").read_text("utf-8")
    for name, (old, new) in BUGS.items():
        assert old in example
        Path(f"{name}.py").write_text(example.replace(old, new), "utf-8")


def rows_of(output):
    return [re.split(r"\s{2,}", line) for line in output.partition("\n\n")[0].splitlines()]


def test_the_table_has_a_row_for_each_test_and_a_column_for_each_store(invoke):
    result = invoke("grade", "tests/", *NODES)
    assert rows_of(result.stdout) == [
        ["test", "points", "built-in", "hasty.py", "lazy.py"],
        ["t1-new-value", "10", "10 passed", "10 passed", "10 passed"],
        ["t2-must-fail", "20", "20 passed", "0 failed", "20 failed (bug)"],
        ["t10-repair", "30", "30 passed", "30 passed", "0 failed"],
        ["total", "60", "60 of 60", "40 of 60", "30 of 60"],
    ]
    assert "line 6: AT 121 READ tea EXPECT no success" in result.stdout
    assert "Failed. 1 of 3 stores passes every test." in result.stdout
    assert result.exit_code == 1


def test_each_failed_cell_names_a_command_that_explains_it(invoke):
    [command] = re.findall(
        "Why: ringscope (.*)", invoke("grade", "tests/", "--node", "hasty.py").stdout
    )
    explained = invoke(*command.split())
    assert explained.exit_code == 0
    assert "no success" in explained.stdout


@pytest.mark.parametrize(
    ("node", "option", "subject"),
    [("lazy.py", "--key", "key tea"), ("raises.py", "--violated", "KeyError")],
)
def test_cell_that_fails_with_all_points_names_a_command_that_works(invoke, node, option, subject):
    tick = "\n    def tick(self):\n        assert {}[self.now] if self.now == 130 else True\n"
    Path("raises.py").write_text((NODES_DIR / "store.py").read_text("utf-8") + tick, "utf-8")
    graded = invoke("grade", "tests/t2-must-fail.conf", "--node", node)
    [command] = re.findall("Why: ringscope (.*)", graded.stdout)
    assert option in command.split()
    explained = invoke(*command.split())
    assert explained.exit_code == 0
    assert subject in explained.stdout


def test_json_and_the_library_have_the_same_table(invoke):
    table = json.loads(invoke("grade", "tests/", *NODES, "--json").stdout)
    graded = rs.grade("tests/", node=["built-in", "hasty.py", Path("lazy.py")])
    assert json.loads(msgspec.json.encode(graded.suite)) == table
    assert [store["points"] for store in table["stores"]] == [60, 40, 30]
    assert sum(graded["points"]) == 130
    assert not graded.has_passed
    assert "60 of 60" in repr(graded)


def test_the_conf_of_a_cell_repeats_its_run(invoke):
    cell = rs.grade("tests/t10-repair.conf", node="lazy.py").suite.cells[0]
    run = rs.run(cell.conf)
    assert (run.scenario.seed, run.verdict.check.tick, cell.tick) == (7, 160, 160)
    assert list(run.grade["passed"]) == [True, False, False]


def test_junit_has_a_suite_for_each_store_and_fails_a_test_that_is_not_decided(invoke):
    result = invoke(
        "grade", "tests/", "--node", "hasty.py", "--node", "gossip", "--format", "junit"
    )
    root = ElementTree.fromstring(result.stdout_bytes)
    failed = {
        suite.get("name"): [case.get("name") for case in suite.iter("testcase") if len(case)]
        for suite in root.iter("testsuite")
    }
    assert failed == {"hasty.py": ["t2-must-fail"], "gossip.py": list(TESTS)}
    assert (root.get("tests"), root.get("verdict"), result.exit_code) == ("6", "failed", 1)


def test_junit_also_works_for_the_courses_tests(invoke):
    root = ElementTree.fromstring(invoke("grade", "create", "--format", "junit").stdout_bytes)
    assert (root.get("verdict"), root.get("failures")) == ("passed", "0")


def test_a_test_has_to_pass_with_every_seed(invoke):
    Path("luck.conf").write_text("MAX_NNB: 2\nTICKS: 30\nAT 10 FAIL RANDOM\nEXPECT peer 1 is up\n")
    scenario = rs.load("luck.conf")
    lucky = [RunInputs.of(scenario, seed).run().state_of(1) != "failed" for seed in range(8)]
    [cell] = json.loads(invoke("grade", "luck.conf", "--seeds", "0-7", "--json").stdout)["cells"]
    assert (cell["seeds"], cell["passed_seeds"], cell["points"]) == (8, sum(lucky), 0)
    assert not lucky[cell["seed"]]


def test_built_in_replaces_the_node_that_a_test_names(invoke):
    Path("own.conf").write_text(f"NODE: store\n{HEAD}")
    assert "the built-in store" in invoke("grade", "own.conf", "--node", "built-in").stdout
    assert "example store.py" in invoke("grade", "own.conf").stdout


def test_run_gives_the_result_of_a_test_too(invoke):
    result = invoke("run", "tests/t2-must-fail.conf", "--node", "hasty.py")
    assert "Failed (0 of 20 points). Line 6" in result.stdout
    assert result.exit_code == 1


def test_a_search_ignores_the_expectations_of_its_scenario(invoke):
    Path("wrong.conf").write_text(f"{HEAD}EXPECT members 1\n")
    assert invoke("hunt", "wrong.conf", "--faults", "delay", "--schedules", "2").exit_code == 0


def test_mistakes_in_the_command_are_refused(invoke):
    Path("t1-new-value.conf").write_text(HEAD)
    twice = invoke("grade", "tests/", "t1-new-value.conf")
    assert (twice.exit_code, "two different tests are called" in twice.stderr) == (2, True)
    assert invoke("run", "tests/", *NODES).exit_code == 2
    Path("empty").mkdir()
    assert invoke("grade", "empty/").exit_code == 2


def test_a_file_without_expectations_gets_a_note_and_no_points(invoke):
    Path("tests/plain.conf").write_text("MAX_NNB: 5\nTICKS: 100\n")
    result = invoke("grade", "tests/")
    assert ["plain", "-", "- passed"] in rows_of(result.stdout)
    assert "plain has no EXPECT" in result.stderr


@pytest.mark.slow
def test_the_shipped_suite_passes_correct_stores_and_fails_each_planted_bug(invoke):
    assert invoke("new", "suite", "copy").exit_code == 0
    # Our solution returns the value of the second reply. A correct one waits for two equal values.
    cpp = edited(Path("mp2"), old="ok ? open.yes", new="ok ? open.votes[value]")
    edited(cpp, "MP2Node.h", "int began, yes, no;", "int began, yes, no; map<string, int> votes;")
    correct = rs.grade("suite", node=["built-in", "store", cpp]).suite
    assert [(store.outcome, store.points) for store in correct.stores] == [("passed", 100)] * 3
    buggy = rs.grade("copy", node=[f"{name}.py" for name in BUGS]).suite
    assert all(store.points < 100 for store in buggy.stores)


@pytest.mark.release
@pytest.mark.parametrize("node", ["built-in", "store"])
def test_the_shipped_suite_passes_correct_stores_with_many_seeds(node):
    assert rs.grade("suite", node=node, seeds="1-25").has_passed
