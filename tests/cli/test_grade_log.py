"""``ringscope grade-log``: what it writes in each format, and what it exits with."""

import csv
import io
import json
import zipfile
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

import pytest
from click.testing import CliRunner
from tests.cli.conftest import Invoke
from tests.support.intake.forms import golden, zipped

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import TESTS
from ringscope.checking.course.rubric import RULES
from ringscope.cli import grade_log as grade_submissions
from ringscope.cli import main
from ringscope.cli.formats import FORMATS
from ringscope.simulation.scenario import COURSE_SCENARIOS, load_scenario, shipped
from shortcuts import run

#: A line that every format has to defuse, in a key that the reason quotes.
HOSTILE = '<script>alert(1)</script>|=cmd]]>&amp;"\x1b[31m\u202e'
HOSTILE_LOG = (
    f" 1.0.0.0:0 [100] CREATE OPERATION KEY: {HOSTILE} VALUE: v at time: 100\n"
    f" 1.0.0.0:0 [101] server: create success at time 101, transID=1, key={HOSTILE}, value=v\n"
).encode() + b" 2.0.0.0:0 [102] create success \x9d\x01\x0b\xef\xbf\xbe\n"


@pytest.fixture(scope="session")
def perfect() -> dict[str, str]:
    logs = {}
    for name in COURSE_SCENARIOS:
        scenario = load_scenario(shipped()[name])
        log = DebugLog(store=scenario.crud_test is not None)
        run(scenario, observers=[log], trace=False)
        logs[name] = log.text()
    return logs


@pytest.fixture
def invoke(invoke: Invoke) -> Invoke:
    return partial(invoke, "grade-log")


@pytest.fixture
def folder(tmp_path: Path, perfect: dict[str, str]) -> Path:
    """Perfect logs of both assignments."""
    (tmp_path / "good").mkdir()
    for name, text in perfect.items():
        (tmp_path / "good" / f"{name}.log").write_text(text)
    return tmp_path / "good"


@pytest.fixture
def group(tmp_path: Path, perfect: dict[str, str]) -> Path:
    """A class: perfect logs, a set without delete.log, one with a hostile log, and no set."""
    for student in ("ann", "bob", "eve"):
        (tmp_path / "class" / student).mkdir(parents=True)
        for name in TESTS["mp2"]:
            (tmp_path / "class" / student / f"{name}.log").write_text(perfect[name])
    (tmp_path / "class" / "bob" / "delete.log").unlink()
    (tmp_path / "class" / "eve" / "create.log").write_bytes(HOSTILE_LOG)
    (tmp_path / "class" / "zoe").mkdir()
    return tmp_path / "class"


# --- exit codes and complaints -------------------------------------------------------------------


@pytest.mark.slow
def test_full_marks_exit_with_0(invoke: Invoke, folder: Path) -> None:
    result = invoke("good", "--rubric", "both")
    assert result.exit_code == 0
    assert "MP1 membership, official rubric" in result.stdout
    assert "MP2 key-value store, strict rubric" in result.stdout


def test_lost_points_exit_with_1_and_are_explained(invoke: Invoke, folder: Path) -> None:
    (folder / "delete.log").unlink()
    result = invoke("good")
    assert result.exit_code == 1
    assert "83/90" in result.stdout
    assert "Note: delete: there is no log, so it is graded like an empty log" in result.stdout
    assert "delete.2 (official) Delete a key that does not exist" in result.stdout
    assert "Rule: " in result.stdout


@pytest.mark.parametrize("format", FORMATS)
@pytest.mark.slow
def test_ungradable_submission_exits_with_2_but_the_report_is_written(
    format: str, invoke: Invoke, group: Path
) -> None:
    (group / "ann" / "read.log").unlink()
    (group / "ann" / "read.log").mkdir()
    result = invoke("class", "--format", format, "--out", "out")
    assert result.exit_code == 2
    assert "Error: class/ann: read: read.log is not a file" in result.stderr
    assert "Error: class/zoe: it contains no logs of the course's scenarios" in result.stderr
    assert Path("out").exists()


@pytest.mark.parametrize(
    ("arguments", "complaint"),
    [
        (["nowhere"], "Error: nowhere: there is no such file or folder"),
        (["empty"], "Error: empty: it contains no logs of the course's scenarios"),
        (["dbg.log"], "Error: dbg.log: the log's scenario is not known; specify it"),
        (["dbg.log", "--conf", "nothing"], "Error: nothing"),
        (["class", "--format", "gradescope"], "choose a folder for these files with --out"),
        (["broken.zip"], "Error: broken.zip: this file cannot be read as a zip file"),
        (["good", "--out", "no/where"], f"Error: {Path('no/where')}: No such file or directory"),
    ],
)
def test_bad_input_prints_one_line_and_exits_with_2(
    arguments: list[str], complaint: str, invoke: Invoke, group: Path, folder: Path
) -> None:
    Path("empty").mkdir()
    Path("dbg.log").write_text("131\n")
    Path("broken.zip").write_bytes(b"PK")
    result = invoke(*arguments)
    assert result.exit_code == 2
    assert complaint in result.stderr
    assert result.stderr.count("\n") == 1
    assert result.stdout == ""


def test_one_log_is_graded_by_its_scenario(invoke: Invoke, perfect: dict[str, str]) -> None:
    Path("dbg.log").write_text(perfect["read"])
    result = invoke("dbg.log", "--conf", "read", "--format", "json")
    assert result.exit_code == 0
    assert json.loads(result.stdout)["max"] == 40


# --- one table for many --------------------------------------------------------------------------


def test_class_report_has_a_row_per_submission_and_a_summary(
    invoke: Invoke, group: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    result = invoke("class")
    rows = [line for line in result.stdout.splitlines() if "class/" in line]
    assert [row.split()[1] for row in rows] == [f"class/{n}" for n in ("ann", "bob", "eve", "zoe")]
    assert "90/90" in rows[0]
    assert "83/90" in rows[1]
    assert "delete.1 delete.2" in rows[1]
    assert "not graded" in rows[3]
    assert (
        "3 log sets, 1 with full marks; mean 86.7 of 90, median 87, range 83 to 90" in result.stdout
    )
    lost = "create.1 lost points in 1 of 3 log sets: Create three replicas of every key"
    assert lost in result.stdout


@pytest.mark.slow
def test_parallel_grading_gives_the_same_report(
    invoke: Invoke, group: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    alone = invoke("class", "--format", "json", "--jobs", "1")
    monkeypatch.setattr(grade_submissions, "WORTH_PROCESSES", 2)
    together = invoke("class", "--format", "json", "--jobs", "2")
    assert together.stdout == alone.stdout
    assert together.exit_code == alone.exit_code == 2


@pytest.mark.slow
def test_a_zip_is_graded_like_its_folder(invoke: Invoke, group: Path) -> None:
    with zipfile.ZipFile("class.zip", "w") as archive:
        for path in sorted(group.rglob("*")):
            archive.write(path, path.relative_to(group.parent))
    folder, packed = invoke("class", "--format", "csv"), invoke("class.zip", "--format", "csv")
    assert packed.stdout.replace("class.zip/", "") == folder.stdout
    assert packed.exit_code == 2


# --- formats -------------------------------------------------------------------------------------


def test_json_has_one_line_per_log_set(invoke: Invoke, folder: Path) -> None:
    (folder / "read.log").write_text("131\n")
    result = invoke("good", "--format", "json", "--rubric", "both")
    mp1, mp2 = map(json.loads, result.stdout.splitlines())
    assert (mp1["path"], mp1["kind"], mp1["total"], mp1["max"]) == ("good", "mp1", 90, 90)
    assert (mp2["path"], mp2["kind"], mp2["total"], mp2["max"]) == ("good", "mp2", 50, 90)
    ids = [check["id"] for grade in (mp1, mp2) for check in grade["checks"]]
    assert tuple(ids) == tuple(RULES)
    check = mp2["checks"][0]
    assert {"id", "points", "max", "passed", "reason", "evidence"} <= check.keys()
    assert (check["points"], check["max"], check["passed"]) == (3, 3, True)
    assert all(line.keys() == {"line", "text"} for line in check["evidence"])
    assert mp2["checks"][3]["explanation"]["rule"]
    assert mp2["strict"]["checks"][0]["id"] == "strict.create.replicas"


def test_json_of_the_strict_rubric_has_its_checks(invoke: Invoke, folder: Path) -> None:
    result = invoke("good", "--format", "json", "--rubric", "strict")
    grade = json.loads(result.stdout.splitlines()[0])
    assert grade["rubric"] == "strict"
    assert all(check["id"].startswith("strict.single") for check in grade["checks"][:7])


def test_json_quotes_the_log_line_verbatim(invoke: Invoke, group: Path) -> None:
    result = invoke("class/eve", "--format", "json")
    [check] = [entry for entry in json.loads(result.stdout)["checks"] if entry["id"] == "create.1"]
    line = HOSTILE_LOG.decode(errors="replace").split("\n")[0]
    assert check["evidence"][0] == {"line": 1, "text": line}


@pytest.mark.slow
def test_csv_has_a_column_per_check(invoke: Invoke, group: Path) -> None:
    (group / "=HYPERLINK(1)").mkdir()
    (group / "=HYPERLINK(1)" / "create.log").write_text("131\n")
    result = invoke("class", "--format", "csv")
    rows = list(csv.DictReader(io.StringIO(result.stdout)))
    assert [row["path"] for row in rows][1:] == [f"class/{n}" for n in ("ann", "bob", "eve", "zoe")]
    assert [row["total"] for row in rows] == ["3", "90", "83", "87", ""]
    assert rows[2]["missing"] == "delete"
    assert rows[4]["error"].startswith("it contains no logs")
    assert [name for name in rows[0] if "." in name] == list(RULES)[8:]


def test_csv_escapes_spreadsheet_formulas(invoke: Invoke, folder: Path) -> None:
    folder.rename("@SUM(1)")
    rows = list(csv.DictReader(io.StringIO(invoke("@SUM(1)", "--format", "csv").stdout)))
    assert rows[0]["path"] == "'@SUM(1)"


def test_junit_is_well_formed_whatever_the_log_has(invoke: Invoke, group: Path) -> None:
    result = invoke("class", "--format", "junit")
    suites = ElementTree.fromstring(result.stdout)
    assert [suite.get("name") for suite in suites] == [
        "class/ann (mp2)", "class/bob (mp2)", "class/eve (mp2)", "class/zoe (unknown)", "class",
    ]  # fmt: skip
    assert [suite.get("failures") for suite in suites] == ["0", "2", "1", "0", "0"]
    assert [len(suite.findall("testcase")) for suite in suites] == [15, 15, 15, 1, 1]
    assert suites.get("tests") == "47"
    failure = suites[2].find("testcase/failure")
    assert failure is not None
    assert "<script>alert(1)</script>" in str(failure.text)
    assert "\\x1b[31m\\u202e" in str(failure.text)
    assert suites[3].find("testcase/error") is not None


def test_gradescope_results_have_scores_statuses_and_explanations(
    invoke: Invoke, folder: Path
) -> None:
    (folder / "delete.log").unlink()
    result = invoke("good", "--format", "gradescope", "--rubric", "both")
    results = json.loads(result.stdout)
    assert results["score"] == 90 + 83
    assert results["score"] == sum(test["score"] for test in results["tests"])
    assert sum(test["max_score"] for test in results["tests"]) == 180
    lost = next(test for test in results["tests"] if test["number"] == "delete.1")
    assert (lost["score"], lost["max_score"], lost["status"]) == (0, 3, "failed")
    assert (lost["visibility"], lost["output_format"]) == ("visible", "text")
    assert "Rule: " in lost["output"]
    strict = next(test for test in results["tests"] if test["number"] == "strict.delete.replicas")
    assert (strict["max_score"], strict["status"]) == (0, "failed")
    assert "delete: there is no log" in results["output"]


@pytest.mark.parametrize("out", ["results", "results/results.json"])
def test_single_submission_is_written_to_results_json_for_gradescope(
    out: str, invoke: Invoke, folder: Path
) -> None:
    Path("results").mkdir()
    invoke("good", "--format", "gradescope", "--out", out)
    assert json.loads(Path("results/results.json").read_text())["score"] == 180


def test_gradescope_folders_have_names_that_windows_allows(invoke: Invoke) -> None:
    names = {"Aux": "Aux_", "con.1": "con_.1", "Conny": "Conny", "Jr.": "Jr_", '"a:b"?': "_a_b__"}
    Path("all.zip").write_bytes(zipped({f"{name}/read.log": golden("read") for name in names}))
    invoke("all.zip", "--format", "gradescope", "--out", "results")
    assert {path.parent.name for path in Path("results").rglob("results.json")} == {*names.values()}


def test_a_report_names_paths_with_slashes_on_each_system(invoke: Invoke, group: Path) -> None:
    students = str(Path("class/ann")), str(Path("class/bob"))
    lines = invoke(*students, "--format", "json").stdout.splitlines()
    assert [json.loads(line)["path"] for line in lines] == ["class/ann", "class/bob"]
    invoke(*students, "--format", "gradescope", "--out", "results")
    assert {path.name for path in Path("results").iterdir()} == {"ann", "bob"}


@pytest.mark.slow
def test_gradescope_results_of_a_class_have_a_folder_each(invoke: Invoke, group: Path) -> None:
    invoke("class", "--format", "gradescope", "--out", "results")
    scores = {
        path.parent.name: json.loads(path.read_text()).get("score")
        for path in Path("results").rglob("results.json")
    }
    assert scores == {"ann": 90, "bob": 83, "eve": 87, "zoe": None}


def test_markdown_escapes_markup_and_control_characters_from_logs(
    invoke: Invoke, group: Path
) -> None:
    result = invoke("class", "--format", "markdown")
    assert "| class/bob | mp2 | 83/90 official | delete.1 delete.2 |" in result.stdout
    assert "&lt;script&gt;" in result.stdout
    assert "<script>" not in result.stdout
    assert "\x1b" not in result.stdout


@pytest.mark.slow
def test_html_report_is_self_contained_and_escapes_log_content(invoke: Invoke, group: Path) -> None:
    result = invoke("class", "--format", "html", "--rubric", "both")
    assert result.stdout.count("<script>") == 1
    assert "&lt;script&gt;alert(1)&lt;/script&gt;" in result.stdout
    assert "default-src 'none'" in result.stdout
    assert "http://" not in result.stdout
    assert "https://" not in result.stdout
    assert result.stdout.count("<details id=") == 4
    assert "\x1b" not in result.stdout


def test_text_report_escapes_terminal_control_characters(invoke: Invoke, group: Path) -> None:
    result = invoke("class/eve")
    assert "\x1b" not in result.stdout
    assert "\u202e" not in result.stdout
    assert "\\x1b[31m" in result.stdout


def test_report_never_overwrites_the_graded_log(
    tmp_path: Path, perfect: dict[str, str], invoke: Invoke
) -> None:
    log = tmp_path / "dbg.log"
    log.write_text(perfect["create"])
    result = invoke("dbg.log", "--conf", "create", "--format", "json", "--out", "dbg.log")
    assert result.exit_code == 2
    assert log.read_text() == perfect["create"]
    assert list(tmp_path.iterdir()) == [log]


@pytest.mark.parametrize("encoding", ["utf-8", "cp437"])
def test_names_in_a_zip_without_an_encoding_flag_are_decoded(invoke: Invoke, encoding: str) -> None:
    name, packed = "Müller".encode(encoding), io.BytesIO()
    with zipfile.ZipFile(packed, "w") as archive:
        archive.writestr("X" * len(name) + "/create.log", "131\n")
    Path("class.zip").write_bytes(packed.getvalue().replace(b"X" * len(name), name))
    assert "Müller" in invoke("grade-log", "class.zip", "--format", "csv").stdout


def test_redirected_output_is_utf_8_whatever_the_code_page(tmp_path: Path) -> None:
    (tmp_path / "Łukasz").mkdir()
    (tmp_path / "Łukasz/create.log").write_text("131\n")
    done = CliRunner("cp1252").invoke(main, ["grade-log", str(tmp_path), "--format", "junit"])
    assert "Łukasz" in ElementTree.fromstring(done.stdout_bytes)[0].attrib["name"]
