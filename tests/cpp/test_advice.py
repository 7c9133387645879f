"""A student's code gets its points and the one thing to mend next, at the right line."""

import shutil
from pathlib import Path

import pytest
from tests.cpp.conftest import SOLUTION, edited, line_of
from tests.grader.causes.conftest import found_in_any_check

from ringscope.course.campaign import grade_seed
from ringscope.grader import causes_of_check, standing_of
from ringscope.grader.at_once import grade_at_once
from ringscope.grader.causes import explain
from ringscope.grader.causes.live_cpp import LiveCppRun
from ringscope.grader.causes.stages import LiveStage
from ringscope.scenario.with_node import course_scenarios, node_code
from ringscope.simulation.inputs import RunInputs

pytestmark = pytest.mark.slow
BLANK, UNFINISHED = SOLUTION.with_name("blank"), SOLUTION.with_name("unfinished")
MENDED = "TFAIL = 99", "TFAIL = 5"


def mp1(tmp_path: Path, *changes: tuple[str, str], source: Path = UNFINISHED) -> Path:
    folder = shutil.copytree(BLANK, tmp_path / "mp1")
    for file in SOLUTION / "Framework.h", source / "MP1Node.cpp":
        shutil.copy(file, folder)
    for old, new in changes:
        edited(folder, "MP1Node.cpp", old, new)
    return folder


def assert_advice(folder: Path, found: str, reason: str, file: str, line: str) -> None:
    cause = standing_of(node_code(folder)).next
    assert f"{cause.detector}: {cause.id}" == found
    assert cause.place == f"{file}:{line_of(folder, line, file)}"
    assert reason in cause.reasons[0]
    assert len(cause.reasons) == (2 if cause.detector == "lists-stay-short" else 1)


def test_the_blank_template_gets_a_first_step(tmp_path):
    standing = standing_of(node_code(folder := mp1(tmp_path, source=BLANK)))
    place = f"MP1Node.cpp:{line_of(folder, 'recvCallBack', 'MP1Node.cpp')}"
    assert (standing.next.kind, standing.next.place, standing.next.peer) == ("start", place, 1)


def test_full_marks_leave_nothing_to_mend(tmp_path):
    standing = standing_of(node_code(mp1(tmp_path, MENDED)))
    assert ([one.points for one in standing.scenarios], standing.next) == ([30, 30, 30], None)


#: Planted mistakes: old and new text, "detector: defect", words of the reason, and of its line.
IN_MP1 = [
    (", tell(message->sender, JOINREP)", "", "not-in-group: not-in-group", "does not answer",
     "::recvCallBack"),
    ("tell(message->sender, JOINREP)", "tell(0, JOINREP)", "not-in-group: refused", "address",
     None),
    ("inGroup = true", "inGroup = false", "not-in-group: not-in-group", "inGroup",
     "::recvCallBack"),
    ("log->logNodeAdd(&memberNode->addr, &address);", "", "unlogged-joins: joins-missing",
     "logNodeAdd", "::recvCallBack"),
    ("  heartbeat++;", "  return;", "no-heartbeats: no-heartbeats", "sends nothing",
     "::nodeLoopOps"),
    ("heartbeat++;", "", "live-removed: live-removed", "no heartbeat is increased",
     "::nodeLoopOps"),
    ("entry = heard;", "entry.heartbeat = heard.heartbeat;", "live-removed: live-removed",
     "without a new timestamp", "::recvCallBack"),
    ("log->logNodeRemove(&memberNode->addr, &address);", "", "failed-stay: not-removed",
     "logNodeRemove is not called", "::nodeLoopOps"),
    ("> TREMOVE", "< -TREMOVE", "failed-stay: not-removed", "overdue", "::nodeLoopOps"),
    ("heard.heartbeat > entry", "heard.heartbeat >= entry", "failed-stay: not-removed",
     "without a higher heartbeat", "::recvCallBack"),
    ("TFAIL = 5", "TFAIL = 99", "added-again: removed-again", "still gossip", "logNodeAdd"),
    ("i < message->count", "i < min(message->count, 1)", "lists-stay-short: joins-missing",
     "leaves out members", "::recvCallBack"),
    ("  send(to, message);", "  static char big[5000]; Address at(to);\n"
     "  if (to == 5 && type == GOSSIP) emulNet->ENsend(&memberNode->addr, &at, big, sizeof big);\n"
     "  else send(to, message);", "oversized: refused", "size", "ENsend"),
]  # fmt: skip
IN_MP2 = [
    ("ring.push_back(Address(entry.id));", ";", "no-ring: empty-ring", "updateRing",
     "::updateRing"),
    ("  send(from, id, REPLY", "  if (0) send(from, id, REPLY", "broken-exchange: no-replies",
     "no reply", "::checkMessages"),
    ("if (type == REPLY) count(id, first == \"1\", second);", "if (type == REPLY) {}",
     "broken-exchange: quorum-ignored", "count", "::checkMessages"),
    ("if (ring.size() == member->memberList.size())", "if (ring.size() == 10)",
     "failed-replica: stale-ring", "updateRing", "::updateRing"),
    ("  stabilizationProtocol();", "", "no-stabilisation: not-replaced", "is not called",
     "::stabilizationProtocol"),
    ("  report(false, ok,", "  if (ok) report(false, ok,", "silent-refusals: no-refusal",
     "logDeleteFail", "::checkMessages"),
]  # fmt: skip
COLUMNS = "old", "new", "found", "reason", "line"


@pytest.mark.parametrize(COLUMNS, IN_MP1, ids=range(len(IN_MP1)))
def test_a_live_run_settles_the_cause_in_mp1(tmp_path, old, new, found, reason, line):
    folder = mp1(tmp_path, MENDED, (old, new))
    assert_advice(
        folder, found, reason, *(("MP1Node.cpp", line) if line else ("MP1Node.h", "ENsend"))
    )


@pytest.mark.parametrize(COLUMNS, IN_MP2, ids=range(len(IN_MP2)))
def test_a_live_run_settles_the_cause_in_mp2(tmp_path, old, new, found, reason, line):
    assert_advice(edited(tmp_path / "mp2", old=old, new=new), found, reason, "MP2Node.cpp", line)


@pytest.mark.parametrize("is_mp1", [True, False])
def test_no_detector_speaks_about_the_sound_solution(tmp_path, is_mp1):
    for scenario in course_scenarios(node_code(mp1(tmp_path, MENDED) if is_mp1 else SOLUTION)):
        live = LiveCppRun(RunInputs.of(scenario))
        assert found_in_any_check(live.log, scenario, live) == set()


def test_a_store_on_a_blank_mp1_is_sent_to_mp1(tmp_path):
    folder = shutil.copytree(SOLUTION, tmp_path / "mp2")
    for name in "MP1Node.cpp", "MP1Node.h":
        shutil.copy(BLANK / name, folder)
    assert standing_of(node_code(folder)).next.place.startswith("MP1Node.cpp:")


def test_a_crash_comes_before_other_lost_points(tmp_path):
    crash = "heartbeat++;", "heartbeat++; assert(par->getcurrtime() < 300);"
    folder = mp1(tmp_path, crash, ("log->logNodeAdd(&memberNode->addr, &address);", ""))
    cause, line = standing_of(node_code(folder)).next, line_of(folder, "assert", "MP1Node.cpp")
    assert (cause.kind, cause.tick, cause.place) == ("crash", 300, f"MP1Node.cpp:{line}")


def test_a_run_is_graded_only_up_to_its_first_crash(tmp_path):
    crash = "heartbeat++;", "heartbeat++; assert(par->getcurrtime() < 300 + memberNode->addr.id());"
    scenarios = course_scenarios(node_code(mp1(tmp_path, MENDED, crash)))
    report = grade_seed(scenarios, 1)
    assert [check.reason.count("more error") for check in report.properties] == [0, 0, 0]
    assert grade_at_once(scenarios, 1) == report


def test_a_missing_line_is_placed_at_the_function_that_has_to_log_it(tmp_path, monkeypatch):
    of_logs = [stage for stage in explain.STAGES if not isinstance(stage, LiveStage)]
    monkeypatch.setattr(explain, "STAGES", of_logs)
    folder = mp1(tmp_path, MENDED, ("> TREMOVE", "< -TREMOVE"))
    line = line_of(folder, "::nodeLoopOps", "MP1Node.cpp")
    assert standing_of(node_code(folder)).next.place == f"MP1Node.cpp:{line}"


def test_a_version_is_played_once_if_that_is_remembered(tmp_path, monkeypatch):
    first = standing_of(code := node_code(folder := mp1(tmp_path)), remembers=True)
    with monkeypatch.context() as patch:
        patch.delattr(RunInputs, "cluster")
        assert [*standing_of(code, remembers=True).lines()] == [*first.lines()]
    assert first.next is not None
    edited(folder, "MP1Node.cpp", *MENDED)
    assert standing_of(node_code(folder), remembers=True).next is None


def test_what_make_refuses_comes_first(tmp_path):
    folder = mp1(tmp_path, ("const int TFAIL", "mt19937 dice;\nconst int TFAIL"))
    standing = standing_of(node_code(folder))
    assert (standing.next.kind, standing.next.place, standing.scenario) == (
        "build", "MP1Node.cpp:4", "",
    )  # fmt: skip


def test_only_a_lost_check_has_causes(tmp_path):
    inputs = RunInputs.of(course_scenarios(node_code(mp1(tmp_path)))[1])
    assert causes_of_check(inputs, "multi.join") == []
    assert causes_of_check(inputs, "multi.accuracy")[0].id == "removed-again"
