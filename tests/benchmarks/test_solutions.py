"""The benchmark that compares `ringscope grade` with the course's scripts."""

import subprocess
from pathlib import Path

import pytest

from ringscope.benchmarks import solutions
from ringscope.benchmarks.measure import QUICK, Bench

pytestmark = pytest.mark.posix("bench")


@pytest.fixture
def folder(tmp_path: Path) -> Path:
    (tmp_path / "mine").mkdir()
    (tmp_path / "mine" / "MP2Node.cpp").write_text("// mine\n")
    (tmp_path / "mine" / "KVStoreGrader.sh").touch()
    return tmp_path / "mine"


def measure(folder: Path, monkeypatch: pytest.MonkeyPatch, exit_code: int = 0) -> Bench:
    """Let the script take 40 seconds, and a grading 2 for new code and 0.5 for known code."""
    spent: list[float] = []
    graded = set()

    def run(command: list[str], copy: Path) -> subprocess.CompletedProcess[str]:
        if command[0] == "bash":
            spent.append(40)
            return subprocess.CompletedProcess(command, 0, "TOTAL GRADE: 90 / 90", "")
        text = (copy / "MP2Node.cpp").read_text()
        spent.append(0.5 if text in graded else 2)
        graded.add(text)
        return subprocess.CompletedProcess(command, exit_code, "Failed.", "")

    monkeypatch.setattr(solutions, "_run", run)
    bench = Bench(QUICK, folder.with_name("scratch"), clock=lambda: sum(spent), solutions=[folder])
    solutions.solutions(bench)
    return bench


def test_gradings_of_a_copy_are_compared_with_the_script_and_each_other(folder, monkeypatch):
    bench = measure(folder, monkeypatch)
    figures = {figure.name: (figure.median, figure.met) for figure in bench.figures}
    assert figures["solution.mp2.edited.share"] == (0.05, True)
    assert figures["solution.mp2.unchanged.share"] == (0.25, False)
    [missing] = bench.missing
    assert "pass a folder with MP1Node.cpp and Grader.sh as --solution" in missing.why
    assert (folder / "MP2Node.cpp").read_text() == "// mine\n"


def test_solution_that_does_not_pass_gives_no_figures(folder, monkeypatch) -> None:
    bench = measure(folder, monkeypatch, exit_code=1)
    assert not bench.figures
    assert bench.missing[0].why == "the solution must pass, but ringscope grade says: Failed."


def test_folder_without_the_script_is_named(folder, monkeypatch) -> None:
    (folder / "KVStoreGrader.sh").unlink()
    missing = measure(folder, monkeypatch).missing[0]
    assert (missing.name, "KVStoreGrader.sh" in missing.why) == (str(folder), True)
