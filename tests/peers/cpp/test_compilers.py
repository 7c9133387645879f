"""Every compiler gives the same result, live and in `grade-program`.

Further compilers are found as g++-NUMBER on the PATH, or named in RINGSCOPE_TEST_COMPILERS.
"""

import os
import shutil
import subprocess
from pathlib import Path

import pytest
from tests.grading.submissions.programs.conftest import GOLDEN
from tests.peers.cpp.conftest import READ, edited, events_of, scenario_of

from ringscope.events import NodeFailed, OperationEnded
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.peers.cpp.compiler import Compiler, find_compiler
from shortcuts import find_submissions

NUMBERED = [f"g++-{number}" for number in range(7, 30) if shutil.which(f"g++-{number}")]
NAMED = [*filter(None, os.environ.get("RINGSCOPE_TEST_COMPILERS", "").split(os.pathsep))]
OTHERS = dict.fromkeys([*NUMBERED[:1], *NUMBERED[-1:], "clang++ -stdlib=libc++", *NAMED])
COMPILERS = ["g++", *(pytest.param(name, marks=pytest.mark.release) for name in OTHERS)]
#: What the course's g++ lets pass, and some other compiler does not.
SLOPPY = """
static int no_return(int *count) { ++*count; }
static void sloppy() {
  int count = 0;
  no_return(&count);
  std::vector<uint32_t> reserved;
  reserved.reserve(4), reserved[0] = 1;
  char narrowed[] = {count, 200};
}
"""
PROGRAM = """#include <stdlib.h>
#include <string>
#include <vector>
%s
int main(int, char **words) {
  sloppy();
  std::string conf = words[1];
  return system(("cp " + conf.substr(10, conf.size() - 15) + ".golden dbg.log").c_str());
}
"""
pytestmark = pytest.mark.slow


@pytest.fixture(params=COMPILERS)
def chosen(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> Compiler:
    probe = f"echo '#include <vector>' | {request.param} -fsyntax-only -x c++ -"
    if subprocess.run(probe, shell=True, capture_output=True).returncode:
        pytest.skip(f"needs {request.param}")
    monkeypatch.setenv("CXX", request.param)
    return find_compiler()


def sloppy_submission(folder: Path) -> Path:
    folder.mkdir()
    (folder / "MP1Node.cpp").write_text(PROGRAM % SLOPPY)
    (folder / "Makefile").write_text("all:\n\tg++ -o Application MP1Node.cpp -Wall -Werror -O2\n")
    for log in GOLDEN.glob("*failure.log"):
        shutil.copy(log, folder / f"{log.stem}.golden")
    return folder


def graded(folder: Path, results: Path | None = None):
    options = BatchOptions.of("mp1", 1, None, None)._replace(results=results)
    batch = Batch(find_submissions([folder], None), options, 1)
    return *batch.grades(), batch.unchanged


def test_sloppy_code_runs_with_every_compiler(chosen: Compiler, tmp_path: Path) -> None:
    folder = edited(tmp_path / "sloppy", old=READ, new=SLOPPY + READ.replace("{", "{ sloppy();"))
    scenario = scenario_of(folder, "AT 55 CREATE a 1\nAT 58 LEAVE 2\nAT 60 READ a")
    ends = events_of(scenario, OperationEnded, NodeFailed)
    assert [(ended.tick, ended.outcome) for ended in ends] == [(57, "success"), (62, "success")]
    built = scenario.code.built()
    assert {warning.file for warning in built.warnings if warning.kind == "return-type"} == {
        "MP1Node.h",
        "MP2Node.cpp",
    }


@pytest.mark.skipif(not shutil.which("make"), reason="needs make")
def test_sloppy_code_earns_its_points_and_gets_a_note(chosen: Compiler, tmp_path: Path) -> None:
    grade, _ = graded(sloppy_submission(tmp_path / "ann"))
    assert (grade.points, grade.built_with) == (90, chosen.name)
    assert any(note.startswith("MP1Node.cpp:5: ") and "`return`" in note for note in grade.notes)


@pytest.mark.release
@pytest.mark.skipif(not (shutil.which("make") and shutil.which("g++")), reason="needs make, g++")
def test_changing_the_compiler_causes_regrading(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    folder, results = sloppy_submission(tmp_path / "ann"), tmp_path / "results"
    results.mkdir()
    assert [graded(folder, results)[1] for _ in range(2)] == [[], ["ann"]]
    monkeypatch.setenv("CXX", "g++ -pipe")
    assert graded(folder, results)[1] == []
