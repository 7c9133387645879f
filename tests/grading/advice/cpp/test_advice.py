"""A student's code gets its points and the one thing to mend next, at the right line."""

import shutil
from pathlib import Path

import pytest
from tests.grading.advice.conftest import found_in_any_check
from tests.peers.cpp.conftest import SOLUTION, edited, line_of

from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.advice import explain
from ringscope.grading.advice.detectors.stages import LiveStage
from ringscope.grading.advice.live_cpp import LiveCppRun
from ringscope.grading.submissions.current_grade import causes_of_check, current_grade_of
from ringscope.grading.submissions.parallel_grading import grade_at_once
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

pytestmark = pytest.mark.slow
BLANK, UNFINISHED = SOLUTION.with_name("blank"), SOLUTION.with_name("unfinished")
FIXED = "TFAIL = 99", "TFAIL = 5"


def mp1(tmp_path: Path, *changes: tuple[str, str], source: Path = UNFINISHED) -> Path:
    folder = shutil.copytree(BLANK, tmp_path / "mp1")
    for file in SOLUTION / "Framework.h", source / "MP1Node.cpp":
        shutil.copy(file, folder)
    for old, new in changes:
        edited(folder, "MP1Node.cpp", old, new)
    return folder


def test_the_blank_template_gets_a_first_step(tmp_path):
    cause = current_grade_of(node_code(mp1(tmp_path, source=BLANK))).next
    assert (cause.kind, cause.place, cause.function, cause.peer) == ("start", "", "recvCallBack", 1)


def test_a_warning_of_the_compiler_comes_first_if_points_are_lost(tmp_path):
    folder = mp1(tmp_path, FIXED, ("entry.id == heard.id", "entry.id = heard.id"))
    _, warning, advice, *_ = current_grade_of(node_code(folder)).lines()
    line = line_of(folder, "entry.id = heard.id", "MP1Node.cpp")
    assert warning.startswith(
        f"The compiler gives warnings (MP1Node.cpp:{line}): This line assigns"
    )
    assert advice.startswith("Fix next: A new member overwrites another member")


def test_full_marks_leave_nothing_to_fix_and_hide_the_compilers_warnings(tmp_path):
    slip = "  heartbeat++;", "  if (heartbeat = heartbeat + 1) {}"
    code = node_code(mp1(tmp_path, FIXED, slip))
    current_grade = current_grade_of(code)
    assert [scenario.points for scenario in current_grade.scenarios] == [30, 30, 30]
    assert (current_grade.next, len([*current_grade.lines()]), code.warnings()) == (None, 1, [])


@pytest.mark.parametrize(
    ("call", "reported"),
    [("same(1);", 0), pytest.param("if (same(1)) return;", 1, marks=pytest.mark.release)],
)
def test_a_missing_return_is_suspected_only_if_its_result_is_used(tmp_path, call, reported):
    folder = mp1(tmp_path, ("void MP1Node::tell", "bool MP1Node::same(int) {}\nvoid MP1Node::tell"))
    edited(folder, "MP1Node.h", "  void merge(", "  bool same(int);\n  void merge(")
    edited(
        folder, "MP1Node.cpp", "  heartbeat++;", f"  heartbeat++; if (heartbeat < 0) {{ {call} }}"
    )
    assert len(current_grade_of(node_code(folder)).warnings) == reported


@pytest.mark.parametrize("is_mp1", [True, False])
def test_no_defect_is_detected_in_the_correct_solution(tmp_path, is_mp1):
    for scenario in course_scenarios(node_code(mp1(tmp_path, FIXED) if is_mp1 else SOLUTION)):
        live = LiveCppRun(RunInputs.of(scenario))
        assert found_in_any_check(live.log, scenario, live) == set()


def test_observed_run_writes_the_same_log_as_the_graded_run(tmp_path):
    unset = (
        "  heartbeat++;",
        '  long unset[9]; heartbeat++; log->LOG(&memberNode->addr, "%ld", unset[0] % 99);',
    )
    inputs = RunInputs.of(course_scenarios(node_code(mp1(tmp_path, FIXED, unset)))[0])
    inputs.run([graded := DebugLog(store=inputs.scenario.crud_test is not None)])
    assert LiveCppRun(inputs).log.lines == graded.lines


@pytest.mark.release
def test_advice_for_a_store_on_a_blank_mp1_points_to_mp1(tmp_path):
    folder = shutil.copytree(SOLUTION, tmp_path / "mp2")
    for name in "MP1Node.cpp", "MP1Node.h":
        shutil.copy(BLANK / name, folder)
    assert current_grade_of(node_code(folder)).next.shows_at.startswith("MP1Node.cpp:")


def test_heading_of_a_failed_assertion_names_only_the_function(tmp_path):
    folder = mp1(tmp_path, ("heartbeat++;", "heartbeat++; assert(par->getcurrtime() < 300);"))
    cause, line = current_grade_of(node_code(folder)).next, line_of(folder, "assert", "MP1Node.cpp")
    assert (cause.kind, cause.tick, cause.shows_at) == ("crash", 300, f"MP1Node.cpp:{line}")
    assert (cause.place, cause.function) == ("", "nodeLoopOps")


def test_check_that_was_lost_before_a_crash_comes_first(tmp_path):
    crash = "heartbeat++;", "heartbeat++; assert(par->getcurrtime() < 300);"
    folder = mp1(tmp_path, crash, ("log->logNodeAdd(&memberNode->addr, &address);", ""))
    cause = current_grade_of(node_code(folder)).next
    assert (cause.id, "Later the program crashes" in cause.finding) == ("join-unlogged", True)


@pytest.mark.release
def test_unsigned_countdown_is_blamed_for_a_crash_in_its_loop(tmp_path):
    loop = "i = list.size(); i--;", "i = list.size() - 1; i >= 0; i--"
    folder = mp1(tmp_path, loop, ("list[i].timestamp", "list.at(i).timestamp"))
    line = line_of(folder, "i >= 0", "MP1Node.cpp")
    assert current_grade_of(node_code(folder)).next.place == f"MP1Node.cpp:{line}"


def test_advice_names_an_earlier_defect_before_a_later_crash(tmp_path):
    folder = mp1(tmp_path, FIXED, ("heartbeat++;", ""), (" && !list.empty()", ""))
    cause = current_grade_of(node_code(folder)).next
    assert cause.link == "raised"
    assert "Later the program crashes. MP1Node.cpp:42: " in cause.finding


def test_helper_that_crashes_on_a_given_pointer_is_not_blamed(tmp_path):
    helper = "const int TFAIL", "int id_of(MemberListEntry *e) { return e->id; }\nconst int TFAIL"
    folder = mp1(tmp_path, FIXED, helper, ("heartbeat++;", "heartbeat += id_of(nullptr);"))
    cause = current_grade_of(node_code(folder)).next
    assert (cause.kind, cause.place, cause.shows_at) == ("crash", "", "MP1Node.cpp:4")


def test_a_run_is_graded_only_up_to_its_first_crash(tmp_path):
    crash = "heartbeat++;", "heartbeat++; assert(par->getcurrtime() < 300 + memberNode->addr.id());"
    scenarios = course_scenarios(node_code(mp1(tmp_path, FIXED, crash)))
    report = grade_seed(scenarios, 1)
    assert [check.reason.count("more error") for check in report.properties] == [0, 0, 0]
    assert grade_at_once(scenarios, 1) == report


def test_advice_from_the_log_alone_guesses_no_location_in_its_heading(tmp_path, monkeypatch):
    of_logs = [stage for stage in explain.STAGES if not isinstance(stage, LiveStage)]
    monkeypatch.setattr(explain, "STAGES", of_logs)
    folder = mp1(tmp_path, FIXED, ("> TREMOVE", "< -TREMOVE"))
    line = line_of(folder, "::nodeLoopOps", "MP1Node.cpp")
    cause = current_grade_of(node_code(folder)).next
    assert (cause.heading, cause.shows_at) == (cause.title, f"MP1Node.cpp:{line}")


def test_a_cause_that_only_fits_the_log_is_not_called_certain(tmp_path, monkeypatch):
    of_logs = [stage for stage in explain.STAGES if not isinstance(stage, LiveStage)]
    monkeypatch.setattr(explain, "STAGES", of_logs)
    cause = current_grade_of(node_code(mp1(tmp_path))).next
    assert (cause.reasons, "Perhaps other peers still gossip" in cause.finding) == ((), True)


def test_advice_names_a_make_error_first(tmp_path):
    folder = mp1(tmp_path, ("const int TFAIL", "mt19937 dice;\nconst int TFAIL"))
    current_grade = current_grade_of(node_code(folder))
    assert (current_grade.next.kind, current_grade.next.place, current_grade.scenario) == (
        "build", "MP1Node.cpp:4", "",
    )  # fmt: skip


def test_only_a_lost_check_has_causes(tmp_path):
    inputs = RunInputs.of(course_scenarios(node_code(mp1(tmp_path)))[1])
    assert causes_of_check(inputs, "multi.join") == []
    assert causes_of_check(inputs, "multi.accuracy")[0].id == "comes-back"
