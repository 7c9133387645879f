"""No file of a user is written over that is not an output of the same kind."""

import re
import shutil
from collections.abc import Callable
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

import pytest
from click.testing import CliRunner
from tests.server.conftest import application

import ringscope as rs
from ringscope.cli import main
from ringscope.cli.sweep import MEASURES
from ringscope.server.web.factory import Config
from ringscope.support.output import check_output

#: Files of users that resemble an output, by the format that is to be written over them.
ALIKE = {
    "csv": "name,seed,points\nann,7,12\n",
    "html": "<!doctype html><title>CS 425</title><p>We use Ringscope.</p>\n",
    "json": '{"name": "package", "version": 1}\n',
    "markdown": "# 2 log sets\n\nare still missing\n",
    "text": "Ask ann which rubric she means: not graded: ill\n",
}
NOTES = "Dear all, remember\n- the milk\n"
GOLDEN = Path(__file__).parents[1] / "golden"
SMALL = "MAX_NNB: 3\nTICKS: 30\n"

Shell = Callable[..., int]


@pytest.fixture
def shell(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Shell:
    """Run a command in a folder with the notes of a user; return its exit code."""
    monkeypatch.chdir(tmp_path)
    Path("small.conf").write_text(SMALL)
    Path("notes").write_text(NOTES)

    def run(*words: str) -> int:
        done = CliRunner().invoke(main, [*words])
        if done.exit_code == 2:
            assert re.search("notes: already exists, and Ringscope did not write it", done.output)
        return done.exit_code

    return run


@pytest.mark.parametrize(
    "command",
    [
        "sweep small.conf --measure outcomes --seeds 1-2 --jobs 1 --resume {}",
        "sweep small.conf --measure outcomes --seeds 1-2 --jobs 1 --out {}",
        *(
            f"export small.conf --format {form} --out {{}}"
            for form in ("jsonl", "messages-csv", "operations-csv", "series-csv", "shiviz", "trace")
        ),
        "export small.conf --format conf --out {}",
        *(
            f"grade-log {GOLDEN} --format {form} --out {{}}"
            for form in ("text", "json", "csv", "junit", "markdown", "html")
        ),
    ],
)
@pytest.mark.slow
def test_user_file_is_kept_and_an_older_output_is_replaced(shell: Shell, command: str) -> None:
    assert shell(*command.format("notes").split()) == 2
    assert Path("notes").read_text() == NOTES
    again = command.format("result").split()
    assert shell(*again) == shell(*again) == 0
    assert Path("result").stat().st_size > 0


@pytest.mark.parametrize("form", ALIKE)
def test_a_file_that_resembles_an_output_is_kept(shell: Shell, form: str) -> None:
    Path("notes").write_text(ALIKE[form])
    assert shell("grade-log", str(GOLDEN), "--format", form, "--out", "notes") == 2
    assert Path("notes").read_text() == ALIKE[form]


@pytest.mark.parametrize("sets", [1, 4])
@pytest.mark.parametrize("form", ["text", "json", "csv", "junit", "gradescope", "markdown", "html"])
def test_older_report_is_replaced_for_any_number_of_submissions(
    shell: Shell, form: str, sets: int
) -> None:
    for number in range(sets):
        Path(f"class/{number}").mkdir(parents=True)
        shutil.copy(GOLDEN / "create.log", f"class/{number}/dbg.log")
    command = ["grade-log", "class", "--conf", "create", "--format", form, "--out", "result"]
    assert shell(*command) == shell(*command) == 0


def test_gradescope_results_from_another_tool_are_kept(shell: Shell) -> None:
    results = Path("marks/0/results.json")
    results.parent.mkdir(parents=True)
    results.write_text('{"score": 7}')
    for number in range(2):
        Path(f"class/{number}").mkdir(parents=True)
        shutil.copy(GOLDEN / "create.log", f"class/{number}/dbg.log")
    command = "grade-log class --conf create --format gradescope --out marks"
    assert CliRunner().invoke(main, command.split()).exit_code == 2
    assert results.read_text() == '{"score": 7}'


@pytest.mark.slow
def test_the_grade_of_a_program_is_replaced(shell: Shell) -> None:
    Path("ann").mkdir()
    Path("ann/Makefile").write_text("all:\n\tfalse\n")
    Path("ann/MP1Node.cpp").touch()
    for form in ("text", "json"):
        command = ["grade-program", "ann", "--format", form, "--out", form]
        assert shell(*command) == shell(*command) == 1
    assert Path("text").read_text().endswith("[ringscope report]\n")
    Path("text").write_text("Kept apart. No protection from an attacker.\n")  # as 0.11 ended it
    assert shell("grade-program", "ann", "--format", "text", "--out", "text") == 1


def test_run_does_not_overwrite_a_dbg_log_with_unrelated_content(shell: Shell) -> None:
    log = Path("runs/small/dbg.log")
    log.parent.mkdir(parents=True)
    log.write_text(NOTES)
    assert CliRunner().invoke(main, ["run", "small.conf"]).exit_code == 2
    assert log.read_text() == NOTES
    log.unlink()
    assert shell("run", "small.conf") == shell("run", "small.conf") == 0


@pytest.mark.parametrize("beside_a_run", [False, True])
def test_the_log_of_a_students_program_is_kept(shell: Shell, beside_a_run: bool) -> None:
    Path("out").mkdir()
    if beside_a_run:
        rs.run(SMALL).save("out")
    log = Path(shutil.copy(GOLDEN / "create.log", "out/dbg.log"))
    with pytest.raises(FileExistsError):
        rs.run(SMALL).save("out")
    assert log.read_bytes() == (GOLDEN / "create.log").read_bytes()


@pytest.mark.parametrize("is_edited", [False, True])
def test_log_with_a_digest_from_release_0_8_is_replaced_unless_edited(
    shell: Shell, is_edited: bool
) -> None:
    Path("out/.ringscope").mkdir(parents=True)
    log = Path(shutil.copy(GOLDEN / "create.log", "out/dbg.log"))
    Path("out/.ringscope/dbg.log.sha256").write_text(sha256(log.read_bytes()).hexdigest())
    log.write_bytes(before := log.read_bytes() + b"!" * is_edited)
    with suppress(FileExistsError):
        rs.run(SMALL).save("out")
    assert (log.read_bytes() == before) == is_edited


@pytest.mark.parametrize("algorithm", ["mmh3", "sha256"])
def test_log_of_a_killed_run_is_replaced_but_a_later_edit_is_kept(
    shell: Shell, algorithm: str
) -> None:
    Path("out/.ringscope").mkdir(parents=True)
    Path(f"out/.ringscope/dbg.log.{algorithm}").touch()
    Path("out/dbg.log").write_text("131\n\n [0] AP")
    rs.run(SMALL).save("out")
    Path("out/dbg.log").write_text(NOTES)
    with pytest.raises(FileExistsError):
        rs.run(SMALL).save("out")


def test_logs_of_a_release_that_kept_no_digests_are_replaced(shell: Shell) -> None:
    rs.run(SMALL, peers=5).save("out")
    shutil.rmtree("out/.ringscope")
    rs.run(SMALL).save("out")
    assert "5.0.0.0" not in Path("out/dbg.log").read_text()


def test_resuming_a_sweep_removes_no_text_from_a_file(shell: Shell) -> None:
    conf = GOLDEN.parent / "simulation/scenario/typed/resume-destroys.conf"
    shutil.copy(conf, "notes")
    command = "sweep small.conf --measure outcomes --jobs 1 --seeds 1-{} --resume {}"
    assert shell(*command.format(1, "notes").split()) == 2
    assert Path("notes").read_bytes() == conf.read_bytes()
    assert shell(*command.format(1, "own").split()) == 0
    Path("own").write_text(noted := f"# Monday\n{Path('own').read_text()}\n# go on here")
    assert shell(*command.format(2, "own").split()) == 0
    assert Path("own").read_text().startswith(f"{noted}\n[[")


def test_scenario_file_is_overwritten_only_by_a_run_of_the_same_scenario(shell: Shell) -> None:
    """Release 0.6 wrote no rules into it."""
    Path("old.conf").write_text(f"{SMALL}SEED: 3\n")
    rs.run(SMALL, seed=4).save("old.conf")
    assert "SEED: 4" in Path("old.conf").read_text()
    own = f"{SMALL}RULES: 6\n"
    Path("small.conf").write_text(own)
    with pytest.raises(FileExistsError):
        rs.run("MAX_NNB: 4\nTICKS: 30\n").save("small.conf")
    assert Path("small.conf").read_text() == own


@pytest.mark.slow
def test_a_search_replaces_neither_another_finding_nor_a_file_of_the_user(shell: Shell) -> None:
    search = "hunt --promise durability --schedules 20 --jobs 1 --out found --faults stranded"
    command = search.split()
    assert shell(*command) == 1
    [finding] = Path("found").iterdir()
    found = finding.read_text()
    assert shell(*command) == 1
    assert [*Path("found").iterdir()] == [finding]
    others = {finding: NOTES, finding.with_stem(f"{finding.stem}-2"): f"{found}AT 1 FAIL 1\n"}
    for file, text in others.items():
        file.write_text(text)
    assert shell(*command) == 1
    all_files = {file: file.read_text() for file in Path("found").iterdir()}
    assert all_files == others | {finding.with_stem(f"{finding.stem}-3"): found}


@pytest.mark.slow
def test_interrupted_sweep_resumes_from_a_truncated_file(shell: Shell) -> None:
    command = "sweep small.conf --measure outcomes --seeds 1-2 --jobs 1 --resume half"
    assert shell(*command.split()) == 0
    Path("half").write_bytes(Path("half").read_bytes()[:22])
    assert shell(*command.split()) == 0


@pytest.mark.parametrize("measure", MEASURES)
def test_the_table_of_any_sweep_may_be_replaced(tmp_path: Path, measure: str) -> None:
    found = rs.sweep(SMALL, getattr(rs.measures, measure), seed=1, fanout=[1])
    found.to_csv(tmp_path / "found", index=False)
    check_output(tmp_path / "found", "csv")


@pytest.mark.posix("the sandbox")
def test_logs_of_programs_do_not_replace_user_files(shell: Shell) -> None:
    Path("ann").mkdir()
    for name in ("Makefile", "MP2Node.cpp", "read.log"):
        Path("ann", name).write_text(NOTES)
    done = CliRunner().invoke(main, ["grade-program", "ann", "--keep", "."])
    assert (done.exit_code, "read.log: already exists" in done.output) == (2, True)


@pytest.mark.slow
def test_server_keeps_unrelated_files_in_its_folder(tmp_path: Path) -> None:
    (tmp_path / "uploads").mkdir()
    (tmp_path / "uploads/notes").write_text(NOTES)
    with application(Config(tmp_path)):
        assert (tmp_path / "uploads/notes").read_text() == NOTES
