"""Advice starts at the earliest thing that goes wrong, and says only what the run shows."""

from pathlib import Path

import pytest
from tests.grading.advice.cpp.test_advice import mp1
from tests.peers.cpp.conftest import READ, edited, line_of

from ringscope.checking.result.campaign import grade_seed
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import find_crash_text, with_crash_note
from ringscope.grading.submissions.current_grade import Standing, current_grade_in
from ringscope.grading.submissions.official_runs.explanation import _with_crash_report
from ringscope.grading.submissions.programs.crash import CrashReport, FaultyLine, Harm
from ringscope.simulation.scenario import load_scenario, shipped
from ringscope.simulation.scenario.with_node import course_scenarios, node_code

Change = tuple[str, str]

ERASES_IN_LOOP = "it = pending.erase(it);", "pending.erase(it->first);\n    ++it;"
REPLIES_TO_ITSELF = "send(from, id, REPLY", "send(member->addr, id, REPLY"
COORDINATOR_PASSES_FALSE = "report(true, ok,", "report(false, ok,"


def crashes_at(tick: int) -> Change:
    start = "void MP2Node::checkMessages() {"
    return start, f"{start}\n  assert(par->getcurrtime() != {tick});"


def advise(folder: Path, names: str, *changes: Change) -> Standing:
    for old, new in changes:
        edited(folder, old=old, new=new)
    scenarios = [s for s in course_scenarios(node_code(folder)) if s.name in names.split()]
    return current_grade_in(scenarios, grade_seed(scenarios, scenarios[0].seed))


@pytest.mark.slow
def test_broken_step_comes_before_a_crash_three_ticks_later(tmp_path):
    cause = advise(tmp_path / "mp2", "create", REPLIES_TO_ITSELF, crashes_at(104)).next
    assert (cause.id, cause.tick) == ("replies-astray", 101)
    assert "Later the program crashes" in cause.finding


@pytest.mark.slow
def test_timeout_that_a_crash_prevents_is_not_blamed(tmp_path):
    # The read of tick 225 has no quorum, and would time out at tick 235.
    cause = advise(tmp_path / "mp2", "read", crashes_at(235)).next
    assert (cause.id, cause.tick) == ("crashes", 235)


@pytest.mark.slow
def test_crash_in_read_does_not_hide_unhandled_deletes(tmp_path):
    ignores_deletes = "    else serve(", "    else if (type != DELETE) serve("
    throws = READ, "void MP2Node::clientRead(string key) { stoi(key); }"
    current_grade = advise(tmp_path / "mp2", "delete read", ignores_deletes, throws)
    assert (current_grade.scenario, current_grade.next.id) == ("delete", "delete-not-handled")
    assert "also crashes in the scenario read" in current_grade.next.finding


def test_crash_is_still_named_if_it_is_the_note_of_a_later_step():
    step = with_crash_note(defects.NO_REPLIES.cause("No reply."), CRASH.finding)
    assert find_crash_text(step) == find_crash_text(CRASH) == "It throws."
    assert find_crash_text(defects.NO_REPLIES.cause("No reply.")) == ""


@pytest.mark.slow
def test_live_stack_shows_an_iterator_that_is_advanced_after_erase(tmp_path):
    cause = advise(folder := tmp_path / "mp2", "read", ERASES_IN_LOOP).next
    line = line_of(folder, "pending.erase(it->first)") + 1
    assert (cause.id, cause.place) == ("erased-in-loop", f"MP2Node.cpp:{line}")


@pytest.mark.slow
def test_coordinator_that_logs_as_a_server_is_not_taken_for_a_replica(tmp_path):
    logs_twice = "  pending.erase(id);", "  if (open.yes + open.no == 3) pending.erase(id);"
    cause = advise(tmp_path / "mp2", "create", COORDINATOR_PASSES_FALSE, logs_twice).next
    assert (cause.id, cause.peer) == ("repeated-results", 1)


@pytest.mark.slow
def test_result_with_the_wrong_role_does_not_make_the_coordinator_a_replica(tmp_path):
    # The timeout logs with the right role, so the log alone does not show which lines are wrong.
    stays_open = "  pending.erase(id);", ""
    cause = advise(tmp_path / "mp2", "create", COORDINATOR_PASSES_FALSE, stays_open).next
    assert (cause.id, "replica too" in cause.finding) == ("repeated-results", False)


@pytest.mark.slow
def test_heartbeat_that_the_entry_has_is_not_called_unstored(tmp_path):
    # At tick 15 every peer invents the heartbeat 16, so no later message has anything newer.
    invents = (
        "  heartbeat++;",
        "  if (par->getcurrtime() == 15) for (auto &e : list) e.heartbeat = 16;",
    )
    folder = mp1(tmp_path, ("entry = heard;", "{}"), invents)
    cause = advise(folder, "singlefailure").next
    assert (cause.id, cause.tick) == ("old-timestamp", 15)


CRASH = defects.CRASHES.cause("It throws.", shows_at="MP2Node.cpp:48", tick=101, kind="crash")


@pytest.mark.parametrize(
    ("known", "harm", "expected"),
    [
        (CRASH, Harm.LIKELY, ("memory-error", "MP2Node.cpp:8")),
        (CRASH, Harm.UNLIKELY, ("crashes", "")),
        (defects.NO_REPLIES.cause("", tick=101), Harm.LIKELY, ("memory-error", "MP2Node.cpp:8")),
        (defects.NO_REPLIES.cause("", tick=99), Harm.LIKELY, ("no-replies", "")),
    ],
)
def test_memory_error_at_tick_100_leads_only_if_it_is_the_earliest_cause(known, harm, expected):
    error = FaultyLine("MP2Node.cpp", 9, "send", "", "", "MP2Node.cpp:8", harm, tick=100)
    report = CrashReport(FaultyLine("MP2Node.cpp", 48, "checkMessages", "", ""), [error])
    live = Standing("mine", 1, [], known, "create")
    cause = _with_crash_report(live, known, report, load_scenario(shipped()["create"])).next
    assert (cause.id, cause.place) == expected
