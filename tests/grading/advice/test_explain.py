"""Causes that any check can have, and hints for checks without causes."""

from ringscope.checking.course.report import Check
from ringscope.grading.advice.explain import hint_for
from ringscope.grading.advice.lost_check import LostCheck
from ringscope.grading.dbg_log.course_log import CourseLog

from .conftest import Explain, Lines, causes, without

CHECK = Check("read.2", "Read it", 0, 9, False, "Expected much, saw little.")


def test_empty_log_is_the_cause_of_every_lost_check(explain: Explain) -> None:
    for lines in [], [""], ["131"]:
        checks = explain("singlefailure", lines)
        assert len(checks) == 10
        for check in checks.values():
            assert "stopped" in causes(check) or "empty or missing" in causes(check)


def test_file_that_is_not_a_log_is_diagnosed(explain: Explain) -> None:
    check = explain("singlefailure", ["hello", "world"])["single.join"]
    assert (
        "No line of the log has the format of the course's logger. The log begins with 'hello'"
        in causes(check)
    )


def test_membership_program_that_stops_early_is_diagnosed_with_its_last_line(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = perfect["singlefailure"][:60]
    last = lines[-1].split("] ")[1]
    for check in explain("singlefailure", lines).values():
        assert causes(check).startswith("Your program stopped at tick")
        assert f"the log ends there with '{last}' (dbg.log, line 60), before the" in causes(check)
        assert check.evidence[-1].line == 60


def test_stopping_after_the_last_removal_loses_only_the_strict_end_check(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    checks = explain("singlefailure", without(perfect["singlefailure"], "@@time"))
    assert list(checks) == ["strict.single.end"]
    assert "The log has no line that reports the time at tick 500" in causes(
        checks["strict.single.end"]
    )


def test_missing_time_line_is_not_diagnosed_as_a_stop_if_peer_1_has_failed(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    before = [line for line in perfect["singlefailure"] if "[100]" not in line]
    lines = without(without(before, "removed"), "@@time")
    checks = explain("singlefailure", [*lines, " 1.0.0.0:0 [100] Node failed at time=100"])
    assert "strict.single.end" not in checks
    assert not any("stopped" in causes(check) for check in checks.values())
    text = causes(checks["single.completeness"])
    assert "No peer logged a removal in the 599 ticks after the failure" in text


def test_abort_is_diagnosed_with_its_message_and_line(
    perfect: dict[str, Lines], explain: Explain
) -> None:
    lines = [
        *perfect["singlefailure"][:60],
        " 1.0.0.0:0 [9] Unable to join self to group. Exiting.",
    ]
    check = explain("singlefailure", lines)["single.completeness"]
    assert causes(check) == (
        "At tick 9 the program aborted: 'Unable to join self to group. Exiting.' "
        "(dbg.log, line 61)."
    )


def test_lines_with_binary_bytes_are_diagnosed(perfect: dict[str, Lines], explain: Explain) -> None:
    lines = [f"{x}\udc9d" if "[276]" in x and "server" in x else x for x in perfect["read"]]
    text = causes(explain("read", lines)["read.3.2"])
    assert "3 lines" in text
    assert "contain bytes that are not text" in text


def test_lost_check_without_a_cause_gets_a_hint() -> None:
    lost = LostCheck.of(CourseLog("read", []), CHECK)
    assert hint_for(lost) == (
        "Look at the log lines about this step's key, between this operation and the next "
        "operation. Three replicas and the coordinator should each log one line."
    )
