"""Equal work earns equal points: seeds are fixed, and equal files run only once."""

import shutil
import subprocess
import tomllib
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.programs.conftest import LIMITS, PERFECT, MakeSubmission

from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.grading.submissions.programs.program_grade import ProgramGrade
from ringscope.grading.submissions.programs.saved_logs import log_path
from shortcuts import find_submissions

pytestmark = pytest.mark.slow
NEEDS_COMPILER = pytest.mark.skipif(not shutil.which("g++"), reason="needs g++")

OPTIONS = BatchOptions.of(None, 1, None, None)._replace(limits=LIMITS)
MAKEFILE = "all:\n\tg++ -o Application MP1Node.cpp\n"
#: Logs a number from each source of randomness, and earns no points.
RANDOM = r"""
#include <chrono>
#include <random>
#include <stdio.h>
#include <sys/time.h>
#include <unistd.h>
int main() {
  FILE *log = fopen("dbg.log", "w");
  timeval day;
  timespec precise;
  srand(time(NULL));
  long seed = gettimeofday(&day, 0) + clock_gettime(CLOCK_MONOTONIC, &precise);
  seed += std::chrono::steady_clock::now().time_since_epoch().count();
  fprintf(log, "%d %ld %ld %ld %u", rand(), (long)day.tv_usec, precise.tv_nsec, seed,
          std::random_device()());
#ifdef __linux__
  fprintf(log, " %d", getpid());
#endif
  fprintf(log, "\n%p %p", &day, malloc(1));
}
"""
#: Copies the perfect log if `CONDITION` holds.
CONDITIONAL = r"""
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
DEFINITION
int main(int, char **words) {
  char command[99];
  sprintf(command, "n=%s; cp golden/${n%%.conf}.log dbg.log", words[1] + 10);
  return CONDITION ? system(command) : 0;
}
"""


def grade(folder: Path, jobs: int = 1, **options) -> list[ProgramGrade]:
    found = find_submissions([folder], None)
    return list(Batch(found, OPTIONS._replace(**options), jobs, wait=lambda _: None).grades())


def cpp_submission(submission: MakeSubmission, name: str, source: str) -> Path:
    folder = submission(name, makefile=MAKEFILE)
    (folder / "MP1Node.cpp").write_text(source)
    return folder


def can_fix_addresses() -> bool:
    """Containers may forbid this."""
    return not subprocess.run("setarch -R true", shell=True, capture_output=True).returncode


@NEEDS_COMPILER
def test_only_the_seed_decides_a_run_of_cpp(submission: MakeSubmission, tmp_path: Path) -> None:
    def list_logs(name: str, first_seed: int, runs: int) -> list[list[str]]:
        folder = cpp_submission(submission, name, RANDOM)
        grade(folder, jobs=runs, seed=first_seed, runs=runs, logs=tmp_path / "logs")
        paths = [log_path(tmp_path / "logs", name, "multifailure", 1 + n) for n in range(runs)]
        return [path.read_text().splitlines() for path in paths]

    seventh, eighth = list_logs("ann", first_seed=7, runs=2)
    [again] = list_logs("somebody-with-a-long-name", first_seed=8, runs=1)
    assert again[0] == eighth[0]
    assert all(map(str.__ne__, seventh[0].split(), eighth[0].split(), strict=True))
    if can_fix_addresses():
        assert again[1] == eighth[1]


@NEEDS_COMPILER
def test_code_that_needs_real_time_is_graded_with_the_real_clock(submission) -> None:
    # Each reading of the seeded clock takes a microsecond, and `system` takes none.
    slow = 'bool is_slow() { long start = clock(); system("true"); return clock() - start > 1; }'
    source = CONDITIONAL.replace("DEFINITION", slow).replace("CONDITION", "is_slow()")
    [found] = grade(cpp_submission(submission, "ann", source))
    assert found.points == 90
    assert any("graded with the real clock" in note for note in found.notes)


@NEEDS_COMPILER
def test_program_that_defines_a_function_of_the_clock_still_builds(submission) -> None:
    own = 'extern "C" int usleep(unsigned) { return 1; }'
    source = CONDITIONAL.replace("DEFINITION", own).replace("CONDITION", "usleep(0)")
    [found] = grade(cpp_submission(submission, "ann", source))
    assert found.points == 90


def test_copies_of_an_unseeded_program_share_their_runs_and_logs(
    submission: MakeSubmission, tmp_path: Path
) -> None:
    names = "ann", "bob", "cy"
    for name in names:
        submission(name, PERFECT + "od -An -N8 -tx8 /dev/urandom >> dbg.log\n")
    kept, logs = tmp_path / "kept", tmp_path / "logs"
    grades = grade(tmp_path / "class", jobs=3, keep=kept, logs=logs)
    assert [found.name for found in grades] == list(names)
    texts = {(kept / name / "multifailure.log").read_text() for name in names}
    texts |= {log_path(logs, name, "multifailure", 1).read_text() for name in names}
    assert len(texts) == 1


def test_book_stores_the_seed_and_runs_again_for_another(
    invoke: Invoke, submission: MakeSubmission, tmp_path: Path
) -> None:
    def grade_class(*options: str) -> tuple[int, int]:
        result = invoke("grade-program", "class", "--book=book", "--runs=1", *options)
        stored = tomllib.loads((tmp_path / "book" / "assignment.toml").read_text("utf-8"))
        return result.exit_code, stored["options"]["seed"]

    for name in "ann", "bob":
        submission(name, 'test "$RINGSCOPE_SEED" = 1 || exit\n' + PERFECT)
    assert grade_class() == (0, 1)
    assert grade_class("--seed=0") == (1, 0)
    assert grade_class("--regrade") == (1, 0)
