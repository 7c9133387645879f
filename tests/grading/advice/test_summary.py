"""What to mend: the distinct causes of a submission, their cost, and how certain they are."""

from io import StringIO
from pathlib import Path

import pytest

from ringscope.checking.course.report import Cause, Check, LostPoints
from ringscope.grading.advice import defects, wording
from ringscope.grading.advice.summary import ToMend, list_defects_to_fix, with_crash
from ringscope.grading.books.formats import write_html
from ringscope.grading.submissions.logs.grade import GradedLogSet, grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class

from .conftest import Explain, Lines, changed, failed, key_of, member_line, survivors, without

LOGS = Path(__file__).parent / "logs"


def graded(name: str) -> GradedLogSet:
    [log_set] = find_log_class(next((LOGS / name).iterdir())).sets
    return grade_log_set(log_set)


def official(checks: dict[str, Check]) -> list[ToMend]:
    return list_defects_to_fix(
        check for check in checks.values() if not check.id.startswith("strict.")
    )


def lost(name: str, points: int, *found: Cause) -> Check:
    return Check(
        name, "", 1, points + 1, False, "Few.", (), 0, LostPoints("", "", "", defects=found)
    )


def test_refusals_counted_as_successes_are_not_diagnosed_as_a_missing_value() -> None:
    [fix] = graded("refusals-counted").defects_to_fix["official"]
    assert (fix.cause.title, fix.points, fix.checks) == (
        defects.KEY_MISSING.title,
        10,
        ("read.3.2",),
    )
    assert "negative replies are sent or counted as successes" in fix.cause.finding
    assert "value" not in fix.cause.text
    assert fix.cause.line is not None
    assert (fix.scenario, fix.cause.line.line) == ("read", 177)


@pytest.mark.parametrize(("name", "line"), [("copies-in-wrong-role", 144), ("copies", 634)])
def test_logged_stabilisation_copies_are_not_diagnosed_as_an_open_transaction(
    name: str, line: int
) -> None:
    [fix] = graded(name).defects_to_fix["official"]
    assert (fix.cause.title, fix.points) == (defects.COPIES_LOGGED.title, 3)
    assert len(fix.cause.reasons) == 1
    assert "peer 3 had removed the live peer 7" in fix.cause.finding
    assert fix.cause.line is not None
    assert fix.cause.line.line == line


def test_cause_of_extra_copies_is_uncertain_if_no_ring_has_changed(explain: Explain) -> None:
    lines = without((LOGS / "copies/create.log").read_text().splitlines(), "removed")
    [fix] = official(explain("create", lines))
    assert "The cause is uncertain. Possible causes include: stabilisation" in fix.cause.text
    assert "or the coordinator sends or logs a finished request again" in fix.cause.text


def test_key_with_only_two_distinct_replicas_is_diagnosed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    first, second, _ = (line for line in lines if "server: create" in line and "transID=1," in line)
    lines = changed(lines, second, first)
    refusals = [line for line in lines if "server: read fail" in line]
    [fix] = official(explain("read", [line for line in lines if line not in refusals[1:]]))
    assert fix.checks == ("read.5",)
    assert "1 key has only 2 different replicas" in fix.cause.finding
    assert "findNodes returns one replica twice" in fix.cause.reasons


def test_causes_are_listed_in_the_order_to_fix_them_regardless_of_points() -> None:
    joins, removals = Cause("Joins", ""), Cause("Removals", "")
    checks = [lost("drop.completeness", 15, removals), lost("single.join", 10, joins)]
    assert [fix.cause for fix in list_defects_to_fix(checks)] == [joins, removals]
    crash = Cause("Crash", "", kind="crash")
    assert list_defects_to_fix([*checks, lost("drop.join", 1, crash)])[0].cause == crash


def test_a_cause_is_listed_once_with_the_points_of_all_its_checks() -> None:
    rare, often = Cause("Rare", "Seen."), Cause("Often", "First.", ["a"])
    again = Cause("Often", "Second.", ["a", "b"])
    passed = Check("read.1", "", 3, 3, True, "")
    checks = [passed, lost("update.4", 6, again, again), lost("read.2", 9, often, rare)]
    assert list_defects_to_fix(checks) == [
        ToMend(Cause("Often", "First.", ("a", "b")), "read", ("read.2", "update.4"), 15, 9),
        ToMend(rare, "read", ("read.2",), 9, 9),
    ]
    assert [fix.cost for fix in list_defects_to_fix(checks)] == [
        "15 points in read.2 and update.4; 9 of these points are also lost for another reason",
        "9 points in read.2; all of these points are also lost for another reason",
    ]


def test_causes_are_merged_by_id_and_not_by_title() -> None:
    original, renamed = Cause("Title", "", id="one"), Cause("New title", "", id="one")
    other = Cause("Title", "", id="other")
    found = list_defects_to_fix([lost("read.1", 1, original), lost("read.2", 2, renamed, other)])
    assert [(each.cause.id, each.points) for each in found] == [("one", 3), ("other", 2)]


def test_every_lost_point_is_listed_even_without_a_cause() -> None:
    hidden = Check("hidden.a", "", 0, 5, False, "This test is hidden.")
    found = list_defects_to_fix([lost("multi.join", 10), hidden])
    assert [(fix.cause.title, fix.scenario, fix.points) for fix in found] == [
        ("The log does not show why points were lost", "multifailure", 10),
        ("Tests whose results Ringscope cannot explain", "", 5),
    ]


def test_graders_counting_method_is_not_listed_as_a_second_cause(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["multifailure"]
    lines = without(lines, f"Node {failed(lines)[0]}.0.0.0:0 removed")
    [fix] = official(explain("multifailure", lines))
    assert (fix.cause.title, fix.points, fix.shared) == (defects.NOT_REMOVED.title, 10, 0)


def test_lines_that_the_grader_does_not_count_are_not_blamed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(perfect["read"], "[235]")
    reply = next(line for line in lines if "[226] server" in line)
    [fix] = official(explain("read", [*lines, reply]))
    assert fix.cause.title == defects.NO_FAIL.title


def test_a_fail_with_a_remark_in_its_key_is_not_blamed_for_missing_successes(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines, key = perfect["read"], key_of("read", perfect["read"])
    for reply in [line for line in lines if "[286] server: read success" in line][:2]:
        lines = changed(lines, "success", "fail", reply)
    [result] = (line for line in lines if "[287] coordinator: read success" in line)
    timeout = f"{result.replace('success', 'fail').partition(key)[0]}{key} TIMEOUT"
    [fix] = official(explain("read", changed(lines, result, timeout)))
    assert (fix.cause.title, fix.checks) == (defects.KEY_MISSING.title, ("read.4",))


def test_own_reply_logged_as_a_result_is_not_diagnosed_as_a_missing_replica(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["read"]
    for operation in (line.split() for line in perfect["read"] if "CREATE OPERATION" in line):
        own = f" {operation[0]} [", f"key={operation[5]},"
        lines = changed(lines, "server: create", "coordinator: create", *own)
    first = next(line for line in lines if "[151] server" in line)
    [fix] = official(explain("read", without(without(lines, first), "[235]")))
    assert (fix.cause.title, fix.checks) == (defects.NO_FAIL.title, ("read.3.1",))


def test_replicas_that_log_nothing_are_not_blamed_for_a_missing_timeout(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(without(perfect["read"], "server: read"), "[235]")
    found = {fix.cause.title: fix.checks for fix in official(explain("read", lines))}
    assert found[defects.NO_FAIL.title] == ("read.3.1",)
    assert "read.3.1" not in found["Replicas do not log reads"]


def test_reworded_operation_lines_are_diagnosed_as_a_changed_driver(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(perfect["read"], "READ OPERATION", "test3 READ OPERATION", "[225]")
    [fix] = official(explain("read", lines))
    assert fix.cause.reasons == (
        "the driver was changed; run the test with the original Application.cpp",
    )


def test_success_after_three_refusals_suggests_an_uninitialised_counter(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = changed(perfect["delete"], "coordinator: delete fail", "coordinator: delete success")
    [fix] = official(explain("delete", lines))
    assert fix.cause.reasons == (wording.NEGATIVE_COUNTED, wording.BAD_COUNTER)


def test_joins_after_the_operations_do_not_count_as_working_membership(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = without(without(perfect["create"], "joined"), "create success")
    [fix] = official(explain("create", [*lines, member_line(1, 500, 2, "joined")]))
    assert (
        "Application.cpp was changed, and does not run the membership protocol" in fix.cause.reasons
    )


def test_repeated_results_without_a_value_are_diagnosed_only_as_a_wrong_value(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    [result] = (line for line in perfect["read"] if "[177] coordinator" in line)
    empty = [
        result.rpartition("value=")[0].replace("177", f"{tick}") + "value=" for tick in (177, 178)
    ]
    [fix] = official(explain("read", [*without(perfect["read"], result), *empty]))
    assert (fix.cause.title, fix.checks) == (defects.WRONG_VALUE.title, ("read.2",))


def test_reply_with_the_key_of_another_message_suggests_raw_message_bytes(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    replies = [line for line in perfect["delete"] if "server: delete success" in line]
    key = replies[0].partition("key=")[2]
    other = next(line for line in replies if key not in line).partition("key=")[2]
    [fix] = official(explain("delete", changed(perfect["delete"], key, other, replies[0])))
    assert wording.RAW_MESSAGE in fix.cause.reasons


def test_late_result_is_blamed_for_the_points_lost_in_the_next_step(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    [fix] = official(explain("read", changed(perfect["read"], "[277]", "[285]", "coordinator")))
    assert (fix.cause.title, fix.checks) == ("Coordinators answer late", ("read.4",))


def test_crash_is_blamed_only_for_checks_that_the_cut_off_log_could_lose(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    def titles(lines: Lines) -> dict[str, list[str]]:
        checks = explain("singlefailure", lines)
        crashed = {name: with_crash(check, "SIGSEGV", "Line 7.") for name, check in checks.items()}
        return {fix.cause.title: [*fix.checks] for fix in official(crashed)}

    lines = perfect["singlefailure"]
    peer, other, *_ = survivors(lines)
    complete = [*lines, member_line(peer, 600, other, "removed")]
    assert titles(complete) == {defects.LIVE_REMOVED.title: ["single.accuracy"]}
    cut_off = without(without(without(lines, "removed"), "@@"), f" {peer}.0.0.0:0 [", "joined")
    assert titles(cut_off) == {
        defects.CRASHES.title: ["single.completeness", "single.accuracy"],
        defects.JOINS_MISSING.title: ["single.join"],
    }


def test_student_page_begins_with_the_list_of_fixes() -> None:
    write_html([graded("refusals-counted")], out := StringIO())
    start, _, checks = out.getvalue().partition("<body>")[2].partition("Check by check")
    assert "read.1" in checks
    for words in "What to fix", "10 points in read.3.2", "The cause is uncertain", "<b>177</b>":
        assert words in start
