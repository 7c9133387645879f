"""A finding has the result of its run, and those within the assignment come first."""

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.search.assignment import covers, is_course_store
from ringscope.analysis.search.finding import Finding
from ringscope.analysis.search.search import SearchProgress
from ringscope.checking.audit.violation import Violation
from ringscope.cli import main

EXAMPLE = (Path(__file__).parents[3] / "testcases/nodes/store.py").read_text("utf-8")
REPAIR = "in self.store.items():"
NOTHING_WITHIN = "No bug was found within the assignment, in 24 schedules."


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def write_store(old: str = "", new: str = "") -> str:
    assert old in EXAMPLE
    Path("mine.py").write_text(EXAMPLE.replace(old, new), "utf-8")
    return "mine.py"


def shell(*words: str):
    return CliRunner().invoke(main, words, catch_exceptions=False)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("old", "new", "cause"), [
    pytest.param(REPAIR, "in list(self.store.items())[:2]:", "bug", marks=pytest.mark.release),
    ("QUORUM = 2", "QUORUM = 1", "points"),
], ids=["repair of two keys", "quorum of one"])  # fmt: skip
def test_first_finding_of_a_wrong_store_is_a_bug_within_the_assignment(old, new, cause):
    [finding] = rs.hunt(write_store(old, new))
    assert finding.is_within_assignment
    assert (finding.verdict.outcome, finding.verdict.cause) == ("failed", cause)
    assert finding.verdict.answers == rs.run(finding.conf, node="mine.py").verdict.answers
    assert rs.run(finding.conf, node=write_store()).verdict.outcome != "failed"


@pytest.mark.slow
@pytest.mark.release
def test_correct_store_has_only_findings_beyond_the_assignment():
    result = shell("hunt", write_store(), "--jobs", "1", "--json")
    found = json.loads(result.stdout)
    assert f"{NOTHING_WITHIN} The following finding goes beyond the assignment." in result.stderr
    assert (result.exit_code, found["is_within_assignment"]) == (1, False)
    verdict = rs.run(found["file"], node="mine.py").verdict
    assert (found["verdict"]["cause"], found["verdict"]["summary"]) == ("data", verdict.summary)


@pytest.mark.slow
def test_correct_store_passes_the_search_within_the_assignment():
    options = "--faults", "assignment", "--schedules", "8", "--jobs", "1"
    result = shell("hunt", write_store(), *options)
    assert (result.exit_code, result.stdout.splitlines()[0]) == (
        0,
        NOTHING_WITHIN.replace("24", "8"),
    )


@pytest.mark.slow
def test_shrinking_keeps_a_bug_a_bug():
    """With two peers, any store would lose the key after one crash."""
    timeline = "AT 30 CREATE tea old\nAT 40 FAIL REPLICAS 1 tea\nAT 150 READ tea"
    node = write_store("for key, value in self.store.items():", "for key, value in self.forget():")
    with Path(node).open("a", encoding="utf-8") as file:
        file.write("\n    def forget(self):\n        self.store.clear()\n        return ()\n")
    text = f"MAX_NNB: 10\nTICKS: 250\n{timeline}"
    assert rs.run(text, node=node).verdict.cause == "bug"
    [finding] = rs.hunt(text, node=node, faults="none", operations=0)
    assert rs.run(finding.conf, node=node).verdict.cause == "bug"
    assert rs.load(finding.conf, node=node).peers >= 4


@pytest.mark.parametrize(("lines", "expected"), [
    ("MAX_NNB: 4; AT 30 CREATE a 1; AT 34 READ a; AT 40 FAIL 1; AT 200 FAIL 2", True),
    ("MAX_NNB: 3; AT 30 CREATE a 1", False),
    ("MAX_NNB: 4; AT 30 CREATE a 1; AT 33 READ a", False),
    ("MAX_NNB: 4; AT 40 FAIL 1; AT 45 FAIL 2", False),
    ("MAX_NNB: 4; AT 40 LEAVE 1", False),
])  # fmt: skip
def test_assignment_covers_only_spaced_crashes_and_clients_in_a_large_group(lines, expected):
    text = "TICKS: 300\nNODE: store\n" + lines.replace("; ", "\n")
    assert covers(rs.load(text)) == expected


@pytest.mark.parametrize("name", ["read", "raft", "cassandra", "gossip"])
def test_only_a_store_for_the_course_has_an_assignment(name):
    assert not is_course_store(rs.load(name))
    with pytest.raises(rs.ScenarioError, match="needs your own store for MP2"):
        rs.hunt(name, faults="assignment")


def test_class_assignment_cannot_be_combined():
    with pytest.raises(rs.ScenarioError, match="give it alone"):
        rs.hunt("store", faults=["assignment", "loss"])


def test_later_finding_within_the_assignment_is_listed_first():
    broken = Violation("code", 1, "")
    beyond = Finding(broken, "", "a", "", 0, "swarm")
    within = Finding(broken, "", "b", "", 1, "swarm", is_within_assignment=True)
    progress = SearchProgress(findings=[beyond, within])
    progress.schedules["assignment"] = 24
    assert progress.list_findings(has_ended=False) == [within]
    assert progress.list_findings() == [within, beyond]
    assert progress.describe_assignment() == "The following finding goes beyond the assignment."
