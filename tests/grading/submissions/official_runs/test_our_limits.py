"""Our limits never fail C++: the official runs decide, or else nothing is decided."""

import json
import math
import platform
from pathlib import Path

import pytest
from tests.cli.conftest import Invoke
from tests.cli.conftest import invoke as invoke
from tests.grading.submissions.official_runs.test_confirmation import (
    mp1_with_framework,
    store_with_framework,
)
from tests.peers.cpp.conftest import edited, line_of
from tests.server.conftest import application
from tests.waiting import wait_until

import ringscope as rs
from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.submissions.current_grade import current_grade_in
from ringscope.grading.submissions.official_runs import confirm
from ringscope.grading.submissions.official_runs import limits as _limits
from ringscope.grading.submissions.programs import seeded_program
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.server.jobs.node_checks import NodeChecks
from ringscope.server.problems import invalid
from ringscope.server.web.factory import Config
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

pytestmark = pytest.mark.slow
needs_memory_limit = pytest.mark.skipif(
    platform.libc_ver()[0] != "glibc", reason="needs a limit on memory, and glibc"
)

EACH_TURN = "void MP2Node::updateRing() {\n"
#: Only Ringscope's driver sets this variable. So the official runs of the tests stay quick.
IS_LIVE = 'getenv("RINGSCOPE_FROM")'
CHATTY = 'for (int i = 0; i < 300; i++) send(member->addr, REPAIR, READ, "x", "");'
BRIEFLY_CHATTY = f"if (par->getcurrtime() < 95) {CHATTY}"
LOGS = 'for (int i = 0; i < 20; i++) log->LOG(&member->addr, "%3000d", i);'
SLOW = "for (volatile int i = 0; i < 9000000; i = i + 1);"
PRINTS = 'for (int i = 0; i < 10; i++) printf("%99d\\n", i);'
#: The call takes one second of processor time, on any machine.
ONE_SLOW_CALL = (
    "static bool is_done; "
    "for (tms used; !is_done; is_done = used.tms_utime + used.tms_stime > 100) times(&used);"
)
LEAKS = "*(volatile char *)malloc(5000000) = 1;"
LOOPS = "while (par->getcurrtime() == 120);"


@pytest.fixture(autouse=True)
def shorten_official_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    options = BatchOptions.of(kind=None, runs=1, skeleton=None, keep=None, seconds=3)
    options = options._replace(build_limits=seeded_program._OPTIONS.build_limits)
    monkeypatch.setattr(seeded_program, "_OPTIONS", options)


def for_release(*values: object, marks=()):
    """Return a case whose rule `test_limited_runs.py` or a neighbouring case also checks."""
    return pytest.param(*values, marks=[pytest.mark.release, *marks])


def store_that(folder: Path, *statements: str) -> Path:
    lines = "".join(f"  {statement}\n" for statement in statements)
    new = f"#include <sys/times.h>\n{EACH_TURN}{lines}"
    return edited(store_with_framework(folder), old=EACH_TURN, new=new)


def with_other_interface(folder: Path) -> Path:
    for file in folder.iterdir():
        file.write_text(file.read_text().replace("checkMessages", "handleMessages"))
    return folder


def with_name_of_library(folder: Path) -> Path:
    new = "struct mt19937 {};\nmt19937 mine;\nconst int TIMEOUT"
    return edited(folder, old="const int TIMEOUT", new=new)


def with_counter_in_application(folder: Path) -> Path:
    edited(folder, "Application.cpp", "int main(", "int nodeCount;\nint main(")
    return edited(folder, old=EACH_TURN, new=f"extern int nodeCount;\n{EACH_TURN}  nodeCount++;\n")


def grade(invoke: Invoke, *words: str) -> tuple[int, dict]:
    result = invoke("grade", "delete", "--node", "mine", "--json", *words)
    return result.exit_code, json.loads(result.stdout)


def confirmed(folder: Path, test: str = "delete"):
    code = node_code(folder)
    scenarios = [scenario for scenario in course_scenarios(code) if scenario.name == test]
    live = current_grade_in(scenarios, grade_seed(scenarios, scenarios[0].seed))
    *_, last = confirm.Confirmer(live, scenarios, [live.seed]).run(folder)
    return last


@pytest.mark.parametrize(
    ("statement", "defect"),
    [
        for_release(f"if (par->getcurrtime() < 80) {LOGS}", "log-flood"),
        for_release(f"if ({IS_LIVE}) {SLOW}", "too-slow"),
        for_release(f"if ({IS_LIVE}) {LEAKS}", "too-much-memory"),
        (f"if ({IS_LIVE}) {LOOPS}", "crashes"),
    ],
    ids=["log", "time", "memory", "call"],
)
def test_code_that_exceeds_a_live_limit_passes_with_a_warning(tmp_path, statement, defect) -> None:
    current_grade = confirmed(store_that(tmp_path / "mine", statement))
    assert (current_grade.confirmation.state, current_grade.next) == ("passed", None)
    assert [warning.id for warning in current_grade.warnings] == [defect]
    assert [scenario.points for scenario in current_grade.scenarios] == [7]
    assert "no complete live run" in current_grade.result.line.text
    assert "has not looked for damaged keys" in current_grade.result.line.text
    assert "a bug" not in current_grade.result.line.text


@pytest.mark.release
def test_report_on_a_chatty_store_passes_and_keeps_the_reason(invoke: Invoke, tmp_path) -> None:
    line = line_of(store_that(tmp_path / "mine", BRIEFLY_CHATTY), "i < 300")
    code, report = grade(invoke)
    [check] = report["properties"]
    assert (code, report["verdict"], report["mp2"]["total"]) == (0, "passed", 7)
    assert (check["passed"], check["applies"], report["unchecked"]) == (None, False, [check["id"]])
    assert f"MP2Node.cpp:{line}" in check["reason"]


def test_stopped_run_without_official_runs_is_undecided(invoke: Invoke, tmp_path) -> None:
    folder = store_that(tmp_path / "mine", BRIEFLY_CHATTY)
    (folder / "Application.cpp").unlink()
    Path("crash.conf").write_text("MAX_NNB: 10\nCRUD_TEST: CREATE\nAT 120 FAIL 3\n")
    for words in ["--membership", "gossip"], ["./crash.conf"]:
        code, report = grade(invoke, *words)
        assert (code, report["verdict"], report["cause"]) == (1, "undecided", "unconfirmed")
        assert False not in [check["passed"] for check in report["mp2"]["checks"]]
    verdict = rs.run("delete", node=folder).verdict
    assert verdict.outcome == "undecided"
    assert verdict.check.id == "delete.code"
    assert "Fix next" not in repr(rs.grade(rs.load("delete", node=folder)))


@pytest.mark.parametrize(
    ("statement", "limit"),
    [
        (SLOW, "time"),
        for_release(f"{PRINTS} if (!{IS_LIVE}) {SLOW}", "time"),
        for_release(f"{ONE_SLOW_CALL} {LOGS}", "output"),
        pytest.param(LEAKS, "memory", marks=needs_memory_limit),
        for_release(
            "static char *big = new char[1500000000];", "memory", marks=[needs_memory_limit]
        ),
    ],
    ids=["time", "slow printing", "slow call and output", "leak", "one allocation"],
)
def test_code_that_exceeds_an_official_limit_is_undecided(
    invoke: Invoke, tmp_path: Path, monkeypatch, statement: str, limit: str
) -> None:
    monkeypatch.setattr(_limits, "_SEARCH_SECONDS", 0.5)
    store_that(tmp_path / "mine", statement)
    result = invoke("grade", "delete", "--node", "mine", "--json")
    report = json.loads(result.stdout)
    assert (result.exit_code, report["verdict"]) == (1, "undecided")
    assert False not in [
        check["passed"] for check in report["mp2"]["checks"] + report["properties"]
    ]
    assert f"--{limit}" in result.stderr


@pytest.mark.parametrize(
    ("statements", "faulty"),
    [
        ([LOOPS], LOOPS),
        for_release([BRIEFLY_CHATTY, LOOPS], LOOPS),
        ([BRIEFLY_CHATTY, "if (par->getcurrtime() == 120) *(volatile int *)0 = 1;"], "volatile"),
        for_release([f"while (true) {LEAKS}"], "while (true)", marks=[needs_memory_limit]),
        for_release(["static char *absurd = new char[1ull << 45];"], "absurd"),
    ],
    ids=[
        "loop",
        "loop after a stop",
        "crash after a stop",
        "loop that allocates",
        "absurd allocation",
    ],
)
def test_code_that_crashes_or_never_ends_fails(tmp_path, monkeypatch, statements, faulty) -> None:
    monkeypatch.setattr(_limits, "_SEARCH_SECONDS", math.inf)
    folder = store_that(tmp_path / "mine", *statements)
    current_grade = confirmed(folder)
    assert (current_grade.confirmation.state, current_grade.scenarios[0].points) == ("failed", 0)
    assert f"MP2Node.cpp:{line_of(folder, faulty)}" in current_grade.next.finding


@needs_memory_limit
def test_mp1_that_runs_out_of_memory_after_its_points_is_no_pass(tmp_path: Path) -> None:
    folder = mp1_with_framework(tmp_path / "mine")
    late_leak = f"  if (par->getcurrtime() > 200) {LEAKS}\n  auto &list"
    current_grade = confirmed(
        edited(folder, "MP1Node.cpp", "  auto &list", late_leak), "singlefailure"
    )
    assert (current_grade.confirmation.state, current_grade.confirmation.limit) == (
        "unconfirmed",
        "memory",
    )


@pytest.mark.release
def test_loop_that_only_the_course_driver_reaches_fails(invoke: Invoke, tmp_path: Path) -> None:
    edited(store_that(tmp_path / "mine"), "MP1Node.cpp", "{ return 0; }", "{ for (;;) rand(); }")
    code, report = grade(invoke)
    assert (code, report["verdict"], report["mp2"]["total"]) == (1, "failed", 0)


@pytest.mark.release
def test_mistake_of_a_chatty_store_is_the_advice(tmp_path: Path) -> None:
    folder = store_that(tmp_path / "mine", BRIEFLY_CHATTY)
    current_grade = confirmed(edited(folder, old="  stabilizationProtocol();\n"), "read")
    assert (current_grade.confirmation.state, current_grade.next.kind) == ("failed", "")
    assert [warning.id for warning in current_grade.warnings] == ["flood"]


@pytest.mark.release
def test_flood_that_fills_the_course_network_stays_the_advice(tmp_path: Path, monkeypatch) -> None:
    flood = "if (par->getcurrtime() < 60) for (int i = 0; i < 4000; i++) send(1 + i % 10, JOINREQ);"
    monkeypatch.undo()
    monkeypatch.setattr(confirm, "MIN_RUNS", 1)
    folder = mp1_with_framework(tmp_path / "mine")
    edited(
        folder,
        "MP1Node.cpp",
        "  for (int i = 0; i < par->FANOUT",
        f"{flood}\n  for (int i = 0; i < par->FANOUT",
    )
    current_grade = confirmed(folder, "singlefailure")
    assert (current_grade.confirmation.state, current_grade.next.id) == ("failed", "flood")


@pytest.mark.parametrize(
    "edit",
    [
        with_other_interface,
        for_release(with_name_of_library),
        for_release(with_counter_in_application),
    ],
    ids=["interface", "name of the library", "variable of the driver"],
)
def test_code_that_cannot_be_simulated_is_graded_but_not_run(invoke, tmp_path: Path, edit) -> None:
    edit(store_that(tmp_path / "mine"))
    code, report = grade(invoke)
    assert (code, report["verdict"], report["mp2"]["total"]) == (0, "passed", 7)
    assert [check["applies"] for check in report["properties"]] == [False]
    assert invoke("run", "delete", "--node", "mine").exit_code == 2
    assert invoke("grade", "mine", "--membership", "gossip").exit_code == 2


@pytest.mark.release
def test_code_that_cannot_be_simulated_can_fail_or_be_undecided(invoke, tmp_path: Path) -> None:
    folder = with_other_interface(store_that(tmp_path / "mine"))
    current_grade = confirmed(edited(folder, old="  stabilizationProtocol();\n"), "read")
    assert (current_grade.confirmation.state, current_grade.next.kind) == ("failed", "")
    (folder / "Application.cpp").unlink()
    code, report = grade(invoke)
    assert (code, report["verdict"]) == (1, "undecided")
    result = invoke("grade", "mine", "--json")
    assert json.loads(result.stdout)["mp2"]["total"] == 0


def test_compiler_error_near_our_headers_stays_an_error(invoke: Invoke, tmp_path: Path) -> None:
    store_that(tmp_path / "mine", "q_elt wrong = 1;")
    assert invoke("grade", "mine").exit_code == 2


def read_final_grade(client) -> dict:
    def read() -> dict:
        return client.get("/api/nodes/mine/standing").json

    client.get("/api/files")
    wait_until(lambda: read()["confirmation"]["state"] != "pending", "it was confirmed")
    return read()


@pytest.mark.release
@pytest.mark.parametrize("is_refused", [False, True], ids=["stopped", "refused"])
def test_server_passes_code_without_a_live_run(tmp_path: Path, is_refused: bool) -> None:
    folder = store_that(tmp_path / "mine", f"if ({IS_LIVE}) {CHATTY}")
    if is_refused:
        with_other_interface(folder)
    with application(Config(tmp_path / "instance", files=(folder,))) as client:
        current_grade = read_final_grade(client)
        assert (current_grade["confirmation"]["state"], current_grade["next"]) == ("passed", None)
        assert sum(scenario["points"] for scenario in current_grade["scenarios"]) == 90
        [file] = client.get("/api/files").json["files"]
        assert (file["error"], bool(file["refusal"])) == (None, is_refused)

        request = {"scenario": "delete", "node": "mine"}
        job = f"/api/grade/{client.post('/api/grade', json=request).json['job']}"
        wait_until(lambda: client.get(job).json["verdict"], "it was graded")
        grading = client.get(job).json
        assert (grading["verdict"], "live run, because" in grading["summary"]) == ("passed", True)
        assert "<failure" not in client.get(f"{job}/junit.xml").text
        assert client.post("/api/runs", json=request).status_code == (422 if is_refused else 201)


@pytest.mark.release
def test_server_confirms_code_whose_live_runs_time_out(tmp_path: Path, monkeypatch) -> None:
    def time_out(*arguments: object) -> None:
        raise invalid("the check of the node did not finish", "too-large")

    monkeypatch.setattr(NodeChecks, "_run", time_out)
    folder = store_that(tmp_path / "mine")
    with application(Config(tmp_path / "instance", files=(folder,))) as client:
        current_grade = read_final_grade(client)
    assert current_grade["confirmation"]["state"] == "passed"
    assert sum(scenario["points"] for scenario in current_grade["scenarios"]) == 90
