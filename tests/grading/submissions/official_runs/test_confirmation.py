"""C++ passes only if it earns its points with its own `make` and `Application`, too."""

import json
import math
import re
import shutil
import subprocess
import sys
from itertools import pairwise
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.peers.cpp.conftest import SOLUTION, edited, line_of
from tests.server.conftest import application
from tests.waiting import PATIENCE, wait_until

import ringscope as rs
from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.submissions.current_grade import current_grade_of
from ringscope.grading.submissions.official_runs import confirm, runs, seed_runner
from ringscope.grading.submissions.programs.seeded_program import SeededProgram
from ringscope.peers.cpp.build import DRIVER
from ringscope.peers.cpp.compiler import find_compiler
from ringscope.peers.cpp.folder import files_of
from ringscope.server.jobs.confirmations import _NO_FOLDER
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

pytestmark = pytest.mark.slow
OVERDUE = "if (par->getcurrtime() - list"
FREES_MEMBER = "MP1Node.cpp", "{ return 0; }", "{ delete member; return 0; }"
MISSES_EVEN_PEERS = "MP1Node.cpp", OVERDUE, OVERDUE.replace("(", "(list[i].id % 2 && ", 1)
#: Peers go on sending small messages to all that they have ever known.
FILLS_NETWORK = (
    "MP1Node.cpp",
    "  for (int i = 0; i < par->FANOUT",
    "  Gossip empty = {GOSSIP};\n"
    "  for (auto &known : heartbeats) for (int copy = 0; copy < 4; copy++) {\n"
    "    Address to(known.first); net->ENsend(&member->addr, &to, (char *)&empty, 12); }\n"
    "  for (int i = 0; i < par->FANOUT",
)


@pytest.fixture(autouse=True)
def make_all_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(seed_runner, "_SECONDS_PER_RUN", math.inf)
    monkeypatch.setattr(confirm, "_SLOW_RUN_SECONDS", math.inf)


@pytest.fixture
def few_seeds(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let all runs count as slow, so that a scenario of MP1 gets only `MIN_RUNS` seeds."""
    monkeypatch.setattr(confirm, "_SLOW_RUN_SECONDS", -1)


def store_with_framework(folder: Path) -> Path:
    # Without this `return`, the program would always crash with clang, and with g++ from 13 on.
    edited(folder, "MP1Node.h", "ThisNode() {}", "ThisNode();")
    finish = "int MP1Node::finishUpThisNode() { return 0; }\n"
    edited(folder, "MP1Node.cpp", "void MP1Node::send", f"{finish}void MP1Node::send")
    return shutil.copytree(SOLUTION.with_name("own"), folder, dirs_exist_ok=True)


def mp1_with_framework(folder: Path) -> Path:
    for file in store_with_framework(folder).glob("MP2Node.*"):
        file.unlink()
    return edited(folder, "Makefile", " MP2Node.o", "")


@pytest.fixture
def store(tmp_path: Path) -> Path:
    return store_with_framework(tmp_path / "mine")


@pytest.fixture
def mp1(tmp_path: Path) -> Path:
    return mp1_with_framework(tmp_path / "mine")


def grade(invoke: Invoke, *words: str) -> tuple[int, list[str]]:
    result = invoke("grade", *words, "--node", "mine")
    return result.exit_code, result.stdout.splitlines()


def grade_as_json(invoke: Invoke, *words: str) -> tuple[str, str, int]:
    report = json.loads(invoke("grade", *words, "--json").stdout)
    return report["verdict"], report["cause"], report["mp1"]["total"] + report["mp2"]["total"]


def test_finished_solution_is_confirmed_in_one_line_per_scenario(invoke: Invoke, mp1: Path) -> None:
    result = invoke("grade", "mine")
    *scenarios, verdict = result.stdout.splitlines()
    assert [line.split()[1:3] for line in scenarios] == [["30/30", "passed"]] * 3
    assert verdict.startswith("Passed (90 of 90 points).")
    assert "All 9 runs with the course's driver earn full points (3 seeds for each" in verdict
    assert (result.exit_code, "Provisional points: 90" in result.stderr) == (0, True)
    assert not [*mp1.glob("*.o")]  # The student's folder does not change.


def test_store_that_crashes_after_the_last_tick_gets_no_points(invoke: Invoke, store: Path) -> None:
    line = line_of(edited(store, *FREES_MEMBER), "delete member", "MP1Node.cpp")
    code, lines = grade(invoke, "create")
    assert code == 1
    assert lines[0] == f"Fix next: A memory checker finds an error (MP1Node.cpp:{line})"
    assert lines[-1].startswith("Failed (0 of 3 points).")
    assert lines[-1].endswith("create crashes in every run.")


@pytest.mark.release
def test_json_keeps_its_fields_and_has_the_official_points(invoke: Invoke, store: Path) -> None:
    [passed] = map(json.loads, grade(invoke, "create", "--json")[1])
    edited(store, *FREES_MEMBER)
    code, lines = grade(invoke, "create", "--json", "--seeds", "1-2")
    reports = [*map(json.loads, lines)]
    assert (passed["verdict"], passed["mp2"]["total"], passed["properties"]) == ("passed", 3, [])
    assert [(r["seed"], r["verdict"], r["mp2"]["total"]) for r in reports] == [
        (1, "failed", 0),
        (2, "failed", 0),
    ]
    assert (code, list(reports[0])) == (1, list(passed))


@pytest.mark.usefixtures("few_seeds")
def test_mp1_that_crashes_after_the_last_tick_fails_with_full_points(invoke, mp1: Path) -> None:
    line = line_of(edited(mp1, *FREES_MEMBER), "delete member", "MP1Node.cpp")
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[0]) == (
        1,
        f"Fix next: A memory checker finds an error (MP1Node.cpp:{line})",
    )
    assert "the MP2 script gives no points" in lines[1]
    assert lines[-1].startswith("Failed, although the tests give 30 of 30 points.")
    # The result must not depend on the search for advice, which `--json` skips.
    assert grade_as_json(invoke, "singlefailure", "--node", "mine") == ("failed", "code", 30)


@pytest.mark.usefixtures("few_seeds")
def test_crash_of_the_framework_at_its_exit_is_no_accusation(invoke: Invoke, mp1: Path) -> None:
    crash = "struct Exit { ~Exit() { abort(); } } at_exit;\nint main("
    edited(mp1, "Application.cpp", "int main(", crash)
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].startswith("Passed (30 of 30 points).")) == (0, True)
    assert "the program crashes in 2 of them" in lines[-1]
    assert "Fix next" not in "".join(lines)


def test_late_crash_in_only_the_live_run_fails_with_full_points(invoke: Invoke, mp1: Path) -> None:
    crash = 'if (par->getcurrtime() == 600 && getenv("RINGSCOPE_FROM")) *(volatile int *)0 = 1;'
    edited(mp1, "MP1Node.cpp", "  auto &list", f"  {crash}\n  auto &list")
    assert grade_as_json(invoke, "singlefailure", "--node", "mine") == ("failed", "code", 30)


@pytest.mark.release
def test_solution_that_fills_the_network_fails_and_the_sending_line_is_named(
    invoke: Invoke, mp1: Path, monkeypatch
) -> None:
    monkeypatch.setattr(seed_runner, "_SECONDS_PER_RUN", 0)  # These runs are slow.
    line = line_of(edited(mp1, *FILLS_NETWORK), "(char *)&empty", "MP1Node.cpp")
    code, lines = grade(invoke, "multifailure", "--jobs", "2")
    assert code == 1
    assert lines[0] == f"Fix next: Messages to failed peers fill the network (MP1Node.cpp:{line})"
    assert "% of them are GOSSIP messages" in lines[1]
    assert lines[-1].startswith("Failed (20 of 30 points).")
    assert "some were skipped" in lines[-1]


@pytest.mark.release
def test_grade_book_blames_the_full_network_and_not_slow_gossip(invoke: Invoke, mp1: Path) -> None:
    edited(mp1, *FILLS_NETWORK)
    output = " ".join(invoke("grade-program", "mine", "--runs", "1").stdout.split())
    assert "Messages to failed peers fill the network" in output
    assert "more often" not in output
    assert "% to " not in output  # A single run has no confidence interval.


@pytest.mark.release
def test_unreliable_solution_fails_with_a_seed_that_reproduces_the_failure(
    invoke: Invoke, mp1: Path, monkeypatch
) -> None:
    monkeypatch.setattr(confirm, "MIN_RUNS", runs.MIN_RUNS)
    edited(mp1, *MISSES_EVEN_PEERS)
    single = course_scenarios(node_code(mp1))[:1]
    lucky = next(str(seed) for seed in range(30) if grade_seed(single, seed).mp1.total == 30)
    code, lines = grade(invoke, "singlefailure", "--seed", lucky)
    found = re.search(
        r"singlefailure fails in [1-7] of 8 runs \(for example with seed (\d+)\)", lines[-1]
    )
    assert (code, bool(found)) == (1, True), lines
    # The trace cannot tell this filter from a correct one, so only the text names the condition.
    assert "(in nodeLoop)" in lines[0]
    assert f"(MP1Node.cpp:{line_of(mp1, 'id % 2', 'MP1Node.cpp')}) is false" in " ".join(lines)
    [command] = re.findall("See the run: ringscope (.*)", "\n".join(lines))
    assert grade_seed(single, int(command.split()[-1])).mp1.total < 30
    assert (
        f"(for example with seed {found[1]})"
        in grade(invoke, "singlefailure", "--seed", found[1])[1][-1]
    )


def test_mp1_that_fails_only_with_its_29th_seed_fails(invoke, mp1: Path, monkeypatch) -> None:
    monkeypatch.setattr(confirm, "THOROUGH_RUNS", runs.THOROUGH_RUNS)
    is_unlucky = 'getenv("RINGSCOPE_SEED") && atoi(getenv("RINGSCOPE_SEED")) == 29'
    edited(mp1, "MP1Node.cpp", OVERDUE, f"if (!({is_unlucky})) {OVERDUE}")
    code, [line] = grade(invoke, "singlefailure", "--seed", "1", "--json")
    assert (code, json.loads(line)["verdict"]) == (1, "failed")


@pytest.mark.release
@pytest.mark.usefixtures("few_seeds")
def test_check_that_only_an_official_run_loses_points_to_its_log(invoke: Invoke, mp1: Path) -> None:
    is_unlucky = 'getenv("RINGSCOPE_SEED") && atoi(getenv("RINGSCOPE_SEED")) == 20'
    edited(mp1, "MP1Node.cpp", OVERDUE, f"if (!({is_unlucky})) {OVERDUE}")
    code, lines = grade(invoke, "singlefailure", "--seed", "19")
    [path] = re.findall("with seed 20 is (.*)", "\n".join(lines))
    log = Path(path).read_text()
    assert (code, "ringscope why" in lines[-1]) == (1, False)
    assert ("joined" in log, "removed" in log) == (True, False)


def test_solution_beside_one_that_does_not_build_is_named(invoke: Invoke, tmp_path: Path) -> None:
    mp1_with_framework(tmp_path / "both/mp1")
    edited(store_with_framework(tmp_path / "both/mp2"), "MP2Node.cpp", "void ", "no C++ ")
    result = invoke("grade", "both")
    assert (result.exit_code, re.findall("run: (.*)", result.stderr)) == (
        2,
        ["ringscope grade both/mp1/"],
    )


@pytest.mark.release
def test_warnings_and_lost_checks_of_two_solutions_can_be_told_apart(invoke: Invoke) -> None:
    for name in "ada", "bob":
        folder = edited(Path(name), "MP1Node.cpp", OVERDUE, f"if (false) {OVERDUE}")
        edited(folder, "MP1Node.cpp", "const int TREMOVE", "int unfinished() {}\nconst int TREMOVE")
        for file in folder.glob("MP2Node.*"):
            file.unlink()
    result = invoke("grade", "ada", "bob")
    warned = {line.split()[0] for line in result.stderr.splitlines() if "without `return`" in line}
    assert warned == {"ada/:", "bob/:"}
    lines = result.stdout.splitlines()
    after_rows = [after for row, after in pairwise(lines) if "/30  failed" in row]
    assert [line.startswith("  ") for line in after_rows] == [True] * 6


@pytest.mark.usefixtures("few_seeds")
def test_official_runs_overrule_points_lost_only_in_live_runs(invoke, mp1: Path) -> None:
    edited(mp1, "MP1Node.cpp", "  net->ENsend", "  has_seen_loss |= !net->ENsend")
    edited(mp1, "MP1Node.cpp", "const int TREMOVE", "bool has_seen_loss;\nconst int TREMOVE")
    edited(mp1, "MP1Node.cpp", OVERDUE, "if (has_seen_loss) " + OVERDUE)
    code, lines = grade(invoke, "msgdropsinglefailure")
    output = "\n".join(lines)
    assert (code, lines[-1].startswith("Passed (30 of 30 points).")) == (0, True)
    assert "(4 seeds)" in lines[-1]
    assert "With Ringscope's driver and seed 425, msgdropsinglefailure loses points" in output
    assert "Fix next" not in output
    assert f"MP1Node.cpp:{line_of(mp1, 'ENsend', 'MP1Node.cpp')} uses the result" in output


def test_easier_scenario_in_the_folder_is_not_used(invoke: Invoke, mp1: Path) -> None:
    edited(mp1, "MP1Node.cpp", "  auto &list", "  assert(!par->dropmsg);\n  auto &list")
    (mp1 / "testcases").mkdir()
    conf = "MAX_NNB: 10\r\nSINGLE_FAILURE:1\r\nDROP_MSG: 0\r\nMSG_DROP_PROB: 0.1"
    (mp1 / "testcases/msgdropsinglefailure.conf").write_text(conf)
    code, lines = grade(invoke, "msgdropsinglefailure")
    assert (code, "testcases/msgdropsinglefailure.conf:3 differs" in "\n".join(lines)) == (1, True)
    assert "\n".join(lines[:-1]).count("fails the assertion") == 1


def test_application_that_does_not_build_fails(invoke: Invoke, mp1: Path) -> None:
    edited(mp1, "Application.cpp", "srand", "no C++\n  srand")
    code, lines = grade(invoke, "singlefailure")
    location = f"Application.cpp:{line_of(mp1, 'no C++', 'Application.cpp')}"
    assert (code, lines[0]) == (1, f"Fix next: `make` fails ({location})")
    assert lines[-1].startswith("Failed (0 of 30 points).")


def test_folder_without_the_course_driver_is_not_decided(invoke: Invoke, store: Path) -> None:
    (store / "Application.cpp").unlink()
    code, lines = grade(invoke, "create")
    assert (code, lines[-1].startswith("Not decided (3 of 3 points).")) == (1, True)
    assert "".join(lines).count("the folder has no Application.cpp") == 1
    assert not rs.grade(rs.load("create", node=store)).has_passed


def test_folder_without_its_store_names_the_missing_file(invoke: Invoke, store: Path) -> None:
    for name in "MP2Node.cpp", "Makefile":
        (store / name).unlink()
    code, lines = grade(invoke, "singlefailure")
    assert (code, lines[-1].startswith("Not decided")) == (1, True)
    assert "no MP2Node.cpp" in lines[-1]


@pytest.mark.parametrize("name", ["mine", pytest.param("mine.zip", marks=pytest.mark.release)])
def test_folder_without_a_makefile_gets_a_standard_one(invoke: Invoke, store: Path, name) -> None:
    (edited(store, *FREES_MEMBER) / "Makefile").unlink()
    shutil.make_archive("mine", "zip", store)
    assert grade_as_json(invoke, "create", "--node", name) == ("failed", "code", 0)
    assert not (store / "Makefile").exists()


@pytest.mark.parametrize(
    "words", [["create", "--membership", "gossip"], ["./six.conf"], ["./crash.conf"]], ids=" ".join
)
def test_scenario_that_the_course_would_not_grade_is_judged_by_itself(invoke, store, words) -> None:
    Path("six.conf").write_text("MAX_NNB: 6\nCRUD_TEST: CREATE")
    Path("crash.conf").write_text("MAX_NNB: 10\nCRUD_TEST: CREATE\nAT 300 FAIL 3")
    edited(store, *FREES_MEMBER)  # Only the course's driver reaches this crash.
    code, lines = grade(invoke, *words)
    assert code == 0
    assert not re.search("confirmed|course's driver|earns", "\n".join(lines))


def test_added_scenario_does_not_remove_the_official_runs(invoke: Invoke, store: Path) -> None:
    Path("extra.conf").write_text("MAX_NNB: 10\nCRUD_TEST: CREATE\nAT 300 FAIL 3")
    edited(store, *FREES_MEMBER)
    # The added scenario keeps the 3 points of its live run.
    assert grade_as_json(invoke, "extra.conf", "create", "--node", "mine") == ("failed", "code", 3)
    table = rs.grade(*(rs.load(name, node=store) for name in ("extra.conf", "create")), seeds="1-2")
    points = table.groupby("scenario")["points"].sum().to_dict()
    assert (table.has_passed, points) == (False, {"extra": 6, "create": 0})


@pytest.mark.parametrize(
    ("method", "word", "text"),
    [("build", "Not decided", "the disk is full"), ("find_crash", "Failed", "create crashes in")],
)
def test_machine_failure_during_confirmation_is_no_pass(
    invoke, store, monkeypatch, method, word, text
):
    def fail(*arguments: object) -> None:
        raise OSError("the disk is full")

    monkeypatch.setattr(SeededProgram, method, fail)
    edited(store, *FREES_MEMBER)
    code, lines = grade(invoke, "create")
    assert (code, lines[-1].startswith(word), text in lines[-1]) == (1, True, True)


def test_save_during_the_grading_is_no_pass(invoke: Invoke, mp1: Path, monkeypatch) -> None:
    def save_and_read(*arguments):
        with (mp1 / "MP1Node.cpp").open("a") as source:
            source.write("// A new comment.\n")
        return files_of(*arguments)

    monkeypatch.setattr(confirm, "files_of", save_and_read)
    code, [line] = grade(invoke, "singlefailure", "--json")
    assert (code, json.loads(line)["verdict"]) == (1, "undecided")
    assert "during the grading" in " ".join(grade(invoke, "singlefailure")[1])


@pytest.mark.parametrize("name", ["mine.zip", "my mp1 (2)/"])
def test_result_names_the_zip_or_folder_that_was_passed(invoke, mp1: Path, name: str) -> None:
    (mp1 / "Application.cpp").unlink()  # This saves the time of official runs.
    shutil.make_archive("mine", "zip", mp1)
    shutil.copytree(mp1, "my mp1 (2)")
    report = json.loads(invoke("grade", "singlefailure", "--node", name, "--json").stdout)
    assert [subject["name"] for subject in report["subjects"]] == [name]


def test_folder_with_the_same_name_does_not_hide_a_failure(invoke: Invoke, mp1: Path) -> None:
    other = edited(shutil.copytree(mp1, Path("other/mine")), "MP1Node.cpp", "void ", "void  ")
    (other / "Application.cpp").unlink()  # This saves the time of official runs.
    edited(mp1, "Application.cpp", "srand", "no C++\n  srand")
    report = json.loads(invoke("grade", "mine", "other/mine", "--json").stdout)
    assert [check["id"] for check in report["properties"]] == ["mine.official", "mine.make"]
    text = invoke("grade", "mine", "other/mine").stdout
    assert text.count("Fix next: `make` fails") == 1


def test_interrupted_confirmation_is_no_pass(invoke: Invoke, mp1: Path, monkeypatch) -> None:
    def interrupt(program: SeededProgram) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(SeededProgram, "build", interrupt)
    code, [line] = grade(invoke, "singlefailure", "--json")
    assert (code, json.loads(line)["verdict"]) == (130, "undecided")


@pytest.mark.release
def test_server_confirms_in_the_background_and_follows_saves(tmp_path: Path, store: Path) -> None:
    with application(Config(tmp_path / "instance", files=(store,))) as client:

        def current_grade(node: str = "mine") -> dict:
            client.get("/api/files")  # It waits for the build of a save.
            return client.get(f"/api/nodes/{node}/standing").json

        def total(found: dict) -> int:
            return sum(scenario["points"] for scenario in found["scenarios"])

        first, old = current_grade(), client.get("/api/files").json["files"][0]["node"]
        assert (total(first), first["confirmation"]["state"]) == (90, "pending")
        edited(store, *FREES_MEMBER)
        replaced = current_grade(old)["confirmation"]
        assert (replaced["state"], _NO_FOLDER in replaced["summary"]) == ("unconfirmed", True)
        wait_until(
            lambda: current_grade()["confirmation"]["state"] != "pending", "it was confirmed"
        )
        last = current_grade()
        assert (total(last), last["confirmation"]["state"]) == (0, "failed")
        assert (last["result"]["outcome"], last["result"]["cause"]) == ("failed", "code")
        assert client.get("/api/standing?node=mine").json == last
        assert last["next"]["place"].startswith("MP1Node.cpp:")

        job = client.post("/api/grade", json={"scenario": "create", "node": "mine"}).json["job"]
        wait_until(lambda: client.get(f"/api/grade/{job}").json["verdict"], "it was graded")
        grading = client.get(f"/api/grade/{job}").json
        assert (grading["verdict"], grading["reports"][0]["mp2"]["total"]) == ("failed", 0)
        assert 'verdict="failed"' in client.get(f"/api/grade/{job}/junit.xml").text

        suite = {"scenario": "create", "node": ["built-in", "mine"], "wait": 600}
        cells = client.post("/api/grade", json=suite).json["table"]["cells"]
        assert [(cell["outcome"], cell["points"]) for cell in cells] == [
            ("passed", 3),
            ("failed", 0),
        ]


@pytest.mark.release
def test_official_crash_is_added_to_the_cause_of_the_live_run(invoke: Invoke, mp1: Path) -> None:
    edited(mp1, "MP1Node.cpp", OVERDUE, "if (false) " + OVERDUE)
    live = current_grade_of(node_code(edited(mp1, *FREES_MEMBER)))
    output = "\n".join(grade(invoke, "singlefailure")[1])
    assert f"Fix next: {live.next.title}" in output
    assert (output.count("program also crashes"), output.count("See the run")) == (1, 1)


def test_seeded_clocks_ignore_real_time_and_let_waits_end(tmp_path: Path) -> None:
    (tmp_path / "main.cpp").write_text("""
        #include <stdio.h>
        #include <unistd.h>
        #include <chrono>
        #include <random>
        int main() {
          long start = time(0);
          while (time(0) < start + 2);
          sleep(1000);
          long fine = std::chrono::steady_clock::now().time_since_epoch().count();
          printf("%ld %ld %u", time(0) - start, fine, std::random_device()());
        }""")
    command = [*find_compiler().command, "main.cpp", DRIVER / "clock.cpp"]
    subprocess.run(command, cwd=tmp_path, check=True)
    first, again, other = (
        subprocess.check_output(
            tmp_path / "a.out", env={"RINGSCOPE_SEED": seed}, timeout=PATIENCE
        ).split()
        for seed in "112"
    )
    assert (first, first[0]) == (again, b"1002")
    assert first[2] != other[2]


@pytest.mark.skipif(sys.platform != "linux", reason="needs the linker's symbols `edata` and `end`")
def test_seeded_clock_leaves_little_room_for_an_overrun_of_static_data(tmp_path: Path) -> None:
    (tmp_path / "main.cpp").write_text("""
        #include <stdio.h>
        extern char edata, end;
        int main() { printf("%ld", (long)(&end - &edata)); }""")
    command = [*find_compiler().command, "main.cpp", DRIVER / "clock.cpp"]
    subprocess.run(command, cwd=tmp_path, check=True)
    assert int(subprocess.check_output(tmp_path / "a.out", timeout=PATIENCE)) < 200


@pytest.mark.usefixtures("few_seeds")
def test_code_that_measures_time_is_graded_by_the_real_clock(invoke: Invoke, mp1: Path) -> None:
    # With the seeded clock, the loop would take a single microsecond. Under a limit on processor
    # time, the real clock advances in steps of up to 10 ms, so the loop has to take longer.
    measure = (
        "static long took = [] { long start = clock(); for (volatile int i = 0; i < 90000000; i++);"
        ' return clock() - start; }(); assert(took > 9 || getenv("RINGSCOPE_FROM"));'
    )
    edited(mp1, "MP1Node.cpp", "  auto &list", f"  {measure}\n  auto &list")
    assert grade(invoke, "singlefailure")[0] == 0


def test_two_folders_with_one_name_do_not_share_a_failure(
    invoke: Invoke, tmp_path: Path, few_seeds: None
) -> None:
    mp1_with_framework(tmp_path / "ada" / "mp1")
    broken = mp1_with_framework(tmp_path / "bob" / "mp1")
    edited(broken, "Makefile", "Log.o", "Missing.o Log.o")
    result = invoke("grade", "ada/mp1", "bob/mp1")
    rows = [line.split() for line in result.stdout.splitlines() if "/30 " in line]
    assert len({(row[0], row[1]) for row in rows}) == 6
    words = [row[3] for row in rows]
    assert (result.exit_code, words) == (1, ["passed"] * 3 + ["failed"] * 3)
