"""An optimised build and a remembered pass save time, and never change a result."""

import math
import sys
from collections import Counter
from concurrent.futures import Future
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.official_runs.test_confirmation import OVERDUE, mp1_with_framework
from tests.peers.cpp.conftest import edited

from ringscope.grading.submissions import parallel_grading
from ringscope.grading.submissions.official_runs import confirm, seed_runner
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.peers.cpp.compiler import find_compiler

pytestmark = pytest.mark.slow
GRADE = "grade", "singlefailure", "--node", "mine", "--seed", "1"
GOSSIP = "  for (int i = 0; i < par->FANOUT"
#: This message changes only `msgcount.log`. No peer has the address 99.
SENDS_EXTRA = "send(99, GOSSIP);\n"
HAS_LAST_SEED = 'getenv("RINGSCOPE_SEED") && atoi(getenv("RINGSCOPE_SEED")) == 4'
IS_OPTIMISED = "\n#ifdef __OPTIMIZE__\ntrue\n#else\nfalse\n#endif\n"


@pytest.fixture
def mp1(tmp_path: Path) -> Path:
    return mp1_with_framework(tmp_path / "mine")


@pytest.fixture
def runs(monkeypatch: pytest.MonkeyPatch) -> Counter[str]:
    """Count the runs of each build, and the live runs."""
    counts = Counter[str]()
    run, grade_seed = SeededProgram.run, parallel_grading.grade_seed

    def count_official(*arguments, build_name="build", **options):
        counts.update([build_name])
        return run(*arguments, build_name=build_name, **options)

    def count_live(*arguments):
        counts.update(["live"])
        return grade_seed(*arguments)

    monkeypatch.setattr(SeededProgram, "run", count_official)
    monkeypatch.setattr(parallel_grading, "grade_seed", count_live)
    monkeypatch.setattr(confirm, "THOROUGH_RUNS", 4)
    monkeypatch.setattr(confirm, "_SLOW_RUN_SECONDS", math.inf)
    monkeypatch.setattr(seed_runner, "_SECONDS_PER_RUN", math.inf)
    monkeypatch.setattr(seed_runner, "_WORTH_OPTIMISING_SECONDS", math.inf)
    return counts


@pytest.fixture
def optimised(runs: Counter[str], monkeypatch: pytest.MonkeyPatch) -> None:
    """Make the optimised build after the first run, and wait for it."""
    if not (sys.platform == "linux" and find_compiler().name.startswith("g++")):
        pytest.skip("needs g++ on Linux")
    start = SeededProgram.start_optimised_build

    def build(program: SeededProgram) -> Future[bool]:
        building = start(program)
        assert building.result()
        return building

    monkeypatch.setattr(SeededProgram, "start_optimised_build", build)
    monkeypatch.setattr(seed_runner, "_WORTH_OPTIMISING_SECONDS", -math.inf)


def never_removes(folder: Path, condition: str) -> None:
    edited(folder, "MP1Node.cpp", OVERDUE, f"if (!({condition})) {OVERDUE}")


@pytest.mark.usefixtures("optimised")
def test_pass_is_recalled_until_the_seed_or_any_file_changes(invoke: Invoke, mp1, runs) -> None:
    first = invoke(*GRADE)
    assert (first.exit_code, runs) == (0, {"live": 1, "build": 1, "optimised": 4})
    runs.clear()
    again = invoke(*GRADE)
    assert (again.exit_code, again.stdout, runs) == (0, first.stdout, {})
    assert ("is building" in first.stderr, "is building" in again.stderr) == (True, False)

    invoke(*GRADE[:-1], "2")
    assert runs == {"live": 1, "build": 1, "optimised": 4}
    # Live runs do not use this file.
    edited(mp1, "Application.cpp", "#include", "#error\n#include")
    assert invoke(*GRADE).exit_code == 1


@pytest.mark.release
def test_code_that_gives_two_logs_for_one_seed_runs_each_time(invoke: Invoke, mp1, runs) -> None:
    # The memory check ends before this tick.
    opens = 'static FILE *noise = fopen("/dev/urandom", "r");'
    by_chance = f"{opens} if (par->getcurrtime() > 600 && fgetc(noise) % 2)"
    edited(mp1, "MP1Node.cpp", GOSSIP, f"{by_chance} {SENDS_EXTRA}{GOSSIP}")
    assert [invoke(*GRADE).exit_code for _ in range(2)] == [0, 0]
    assert runs == {"live": 2, "build": 2 * (4 + 1)}


@pytest.mark.release
@pytest.mark.usefixtures("optimised")
def test_failure_of_only_the_optimised_build_discards_its_runs(invoke: Invoke, mp1, runs) -> None:
    never_removes(mp1, f"{HAS_LAST_SEED} && {IS_OPTIMISED}")
    assert invoke(*GRADE).exit_code == 0
    assert runs["build"] > 4


@pytest.mark.usefixtures("optimised")
def test_rare_overrun_of_a_buffer_is_left_to_the_official_build(invoke: Invoke, mp1, runs) -> None:
    # Optimisation could remove this copy, together with the harm that it does.
    overruns = "char small[4]; memcpy(small, member, 400 + par->FANOUT);"
    edited(mp1, "MP1Node.cpp", GOSSIP, f"if ({HAS_LAST_SEED}) {{ {overruns} }}\n{GOSSIP}")
    result = invoke(*GRADE, "--json")
    assert (result.exit_code, runs["optimised"] > 1) == (1, True)
    assert "in 1 of 4 runs (for example with seed 4)" in result.stderr
