"""A `.py` stands wherever a `.conf` may, and only a file that is named is executed."""

from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main

BROKEN = """from ringscope import Node
class Broken(Node):  # é
    def create(self, client, key, value):
        return 1 / 0
"""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("broken.py").write_text(BROKEN, encoding="utf-8")


def ringscope(line):
    done = CliRunner().invoke(main, line)
    return done.exit_code, done.output


@pytest.mark.slow
@pytest.mark.parametrize("name", ["detector", "store", "raft"])
def test_a_skeleton_runs_and_replaces_no_file(name):
    assert ringscope(f"new {name}")[0] == 0
    assert ringscope(f"run {name}.py")[0] == 0
    code, output = ringscope(f"new {name} broken.py")
    assert (code, Path("broken.py").read_text(encoding="utf-8")) == (2, BROKEN)
    assert "already exists" in output


@pytest.mark.slow
def test_a_store_node_is_graded_on_the_store_scenarios():
    ringscope("new store mine.py --example")
    checks = rs.grade("mine.py")
    assert {*checks["scenario"]} == {"create", "delete", "read", "update", "mine"}
    assert sum(checks["points"]) == 90


@pytest.mark.slow
@pytest.mark.parametrize("line", ["run broken.py", "grade broken.py", "run read --node broken.py"])
def test_run_and_grade_report_an_exception_of_the_node(line):
    code, output = ringscope(line)
    assert code == 1
    assert "broken.py:4: ZeroDivisionError" in output


def test_a_sweep_compares_nodes_and_counts_their_errors():
    text = "MAX_NNB: 4\nTICKS: 30\nAT 10 CREATE tea green"
    rows = rs.sweep(text, rs.measures.outcomes, node=["broken.py", "store"], seeds=[1])
    assert ([*rows["success"]], [*rows["errors"]]) == ([0, 1], [1, 0])


def test_a_local_store_file_takes_precedence_over_the_example():
    Path("broken.py").rename("store.py")
    assert rs.load("store").code.cls.__name__ == "Broken"


@pytest.mark.parametrize("encoding", ["utf-8-sig", "utf-16"])
def test_windows_encodings_and_line_ends_do_not_change_the_run_id(encoding):
    clean = rs.run("broken.py").id
    Path("broken.py").write_text(BROKEN, encoding=encoding, newline="\r\n")
    assert rs.run("broken.py").id == clean


@pytest.mark.parametrize("name", ["other", "other.py", "./other", "other@0123456789ab"])
def test_a_scenario_cannot_have_a_file_executed(name):
    Path("other.py").write_text("open('executed', 'w').close()")
    Path("shared.conf").write_text(f"MAX_NNB: 3\nNODE: {name}\n")
    code, output = ringscope("run shared.conf")
    assert (code, Path("executed").exists()) == (2, False)
    assert "--node" in output


@pytest.mark.slow
def test_verify_finds_a_dependence_on_the_order_of_a_set():
    Path("sets.py").write_text(BROKEN.replace("return 1 / 0", "self.all = ''.join({*'abcdefgh'})"))
    code, output = ringscope("verify sets.py")
    assert code == 1
    assert "NodeChanged at tick 40" in output
    assert "sort sets of strings" in output
