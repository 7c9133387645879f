"""The shell and the notebook have one term for each kind of harmless event; see the glossary."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main

pytestmark = pytest.mark.slow

#: Other words for "does not apply" and "as the test requires".
RIVAL_TERM = re.compile(
    r"(?i)\b(?:(?:as|is) expected|expected effect|expects \w+ to fail|not promised?|exempt\w*"
    r"|excus\w+|known limits?|no guarantee)\b"
)
READ = Path(__file__).parents[1] / "testcases" / "read.conf"
CREATE = READ.with_name("create.conf")
PAUSE = "AT 350 PAUSE 6 UNTIL 380"
SPLIT = "AT 120 PARTITION HALVES UNTIL 200"
LOST_KEYS = "AT 130 FAIL 5\nAT 130 FAIL 8\nAT 130 FAIL 10"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("COLUMNS", "1000")  # A table must not break a term across lines.


def output_of(*arguments: str) -> str:
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    assert result.exit_code in (0, 1), result.output
    return " ".join(result.output.replace("\n#", " ").split())


@pytest.mark.parametrize(
    ("test", "lines", "term"),
    [
        (READ, PAUSE, "does not apply"),
        (READ, SPLIT, "does not apply"),
        (CREATE, LOST_KEYS, "beyond the limits"),
    ],
    ids=["pause", "split", "lost-keys"],
)
def test_shell_and_notebook_describe_a_run_without_rival_terms(test: Path, lines: str, term: str):
    Path("faulty.conf").write_text(f"{test.read_text()}\n{lines}\n")
    shell = output_of("grade", "faulty.conf") + output_of("run", "faulty.conf", "--properties")
    run = rs.run("faulty.conf")
    tables = run.verdict, run.grade, run.properties, rs.grade(run)
    notebook = "\n".join(map(repr, tables))
    for text in shell, notebook:
        assert term in text
        assert RIVAL_TERM.findall(text) == []
    assert RIVAL_TERM.findall("\n".join(answer.text for answer in run.verdict.answers)) == []


def test_search_says_that_a_finding_is_beyond_the_limits():
    finding, *_ = rs.hunt(faults=["stranded"], promise=["durability"], schedules=20)
    text = " ".join(finding.conf.replace("\n#", " ").split())
    assert "beyond the limits" in finding.verdict.summary
    assert RIVAL_TERM.findall(text + output_of("hunt", "--help")) == []


def test_notebook_counts_a_wrong_answer_that_fails_the_run_although_the_faults_explain_it():
    run = rs.run("create", timeline=f"{LOST_KEYS}\nAT 300 READ banut")
    assert run.verdict.outcome == "failed"
    assert "consistency" in run.verdict.tolerance.exempt
    assert "does not apply" not in repr(run.properties)
