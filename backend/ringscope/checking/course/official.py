"""Compute the official grade: apply the course's rules to a run's log, and combine the grades."""

__lazy_modules__ = ["ringscope.simulation.determinism"]

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Literal, cast

from ringscope.actions.operations import OperationKind
from ringscope.checking.course.debug_log import LogLine
from ringscope.checking.course.editions import EDITIONS, NEWEST_EDITION, EditionName
from ringscope.checking.course.official_mp1 import JOIN_TICK, MEMBERSHIP_TESTS, grade_membership
from ringscope.checking.course.official_mp2 import STORE_TESTS, grade_store
from ringscope.checking.course.report import Check, Report, Section
from ringscope.checking.course.rubric import RULES, OfficialResult
from ringscope.simulation.determinism import complaint_after
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import CRASH_TICK, TEST_TICKS
from ringscope.simulation.scenario.scenario import INSERT_TICK
from ringscope.simulation.scenario.settings import ScenarioSettings

Assignment = Literal["mp1", "mp2"]

#: The names of the course's tests for each assignment, in the order of its grading scripts.
TESTS: Mapping[Assignment, tuple[str, ...]] = {"mp1": tuple(MEMBERSHIP_TESTS), "mp2": STORE_TESTS}
#: The section of an assignment that does not apply.
EMPTY = Section.of(())
#: The most peers for which a live run keeps its whole log, which grows with the square of the
#: peers. Above this, joins and removals are left out, and the MP1 tests, which need them, are
#: graded only at the end.
GRADED_PEERS = 64
#: Above this number of peers, the log for the MP1 tests would take more than half a gigabyte, so a
#: live run only counts its lines.
MAX_MEMBERSHIP_PEERS = 1000


def course_test(scenario: Scenario) -> str | None:
    """Return the name of the course test that grades `scenario`, or None if no test applies."""
    if scenario.single_failure is None:
        return None if scenario.crud_test is None else scenario.crud_test.lower()
    if not scenario.single_failure:
        return "multifailure"
    return "msgdropsinglefailure" if scenario.drop_messages else "singlefailure"


def grading_note(scenario: Scenario) -> str:
    """Return a warning, or "" if `scenario` has one course test and the usual ten peers."""
    if course_test(scenario) is None:
        return (
            "The course's rules do not cover this scenario: it has neither SINGLE_FAILURE nor "
            "CRUD_TEST."
        )
    if scenario.single_failure is not None and scenario.crud_test is not None:
        return (
            "This scenario has both a failure test and a CRUD test. The course grades only the "
            "membership part."
        )
    if scenario.peers != 10:
        return (
            "The course's rules are made for 10 peers. Ringscope adapts them to the number of "
            "peers in this scenario."
        )
    return ""


def grade_run(
    scenario: Scenario, lines: Sequence[LogLine], tick: int | None = None
) -> tuple[Section, Section]:
    """Grade a run's dbg.log by the course's rules, and return the sections (MP1, MP2).

    A section that does not apply to `scenario` has no checks.

    Args:
        tick: The number of ticks computed so far, or None if the run has ended. Checks that depend
            on later ticks are pending: their `passed` is None, and they have no points.
    """
    return sections_after(scenario, evaluate_rules(scenario, lines), tick)


def sections_after(
    scenario: Scenario, results: Sequence[OfficialResult], tick: int | None
) -> tuple[Section, Section]:
    """Group the check `results` into the sections (MP1, MP2), as known after `tick` ticks.

    Checks that depend on later ticks are marked as pending. If `tick` is None, the run has ended,
    and only the checks that it was too short for are undecided.
    """
    section = Section.of([_check_after(tick, result, scenario) for result in results])
    return (EMPTY, section) if scenario.single_failure is None else (section, EMPTY)


def evaluate_rules(
    scenario: Scenario, lines: Sequence[LogLine], edition: EditionName = NEWEST_EDITION
) -> list[OfficialResult]:
    """Return the results of the course's rules for the dbg.log of a finished run."""
    test = course_test(scenario)
    if test is None:
        return []
    if test in MEMBERSHIP_TESTS:
        join_tick = JOIN_TICK + scenario.schedule_delay
        results = grade_membership(
            MEMBERSHIP_TESTS[test], lines, scenario.peers, join_tick, EDITIONS[edition]
        )
    else:
        results = grade_store(cast(OperationKind, test), lines, scenario.operation_timeout)
    return void_if_not_repeatable(scenario, results)


def void_if_not_repeatable(
    scenario: Scenario, results: list[OfficialResult]
) -> list[OfficialResult]:
    """Set all `results` to zero points if the scenario's node code is not valid for grading.

    The code is invalid if, for example, its peers share state or behave nondeterministically. For
    valid code, `results` is returned unchanged.
    """
    if scenario.code is not None and (complaint := complaint_after(scenario)):
        return [_without_points(result.check, complaint) for result in results]
    return results


def _without_points(check: Check, complaint: str) -> OfficialResult:
    lost = Check(check.id, check.title, 0, check.max, False, f"{complaint}.")
    return OfficialResult(
        lost, 0, "peers that share no state and behave the same in every run", complaint
    )


def combine(seed: int, sections: Iterable[tuple[Section, Section]]) -> Report:
    """Merge the grades of several runs into one report. Each grade is (MP1 checks, MP2 checks).

    The checks are sorted as in the course's grading scripts.
    """
    pairs = list(sections)
    return Report(seed, _merge(mp1 for mp1, _ in pairs), _merge(mp2 for _, mp2 in pairs))


def _merge(sections: Iterable[Section]) -> Section:
    checks = [check for section in sections for check in section.checks]
    order = list(RULES)
    return Section.of(sorted(checks, key=lambda check: order.index(check.id)))


def _check_after(tick: int | None, result: OfficialResult, scenario: Scenario) -> Check:
    """Return the check of `result`, or a "pending" placeholder if `tick` is too early to decide it.

    `tick` is the number of ticks that have run, or None if the run has ended.
    """
    check = result.check
    last_tick = scenario.ticks - 1
    due = last_tick if result.decided_at is None else min(result.decided_at, last_tick)
    if tick is None or tick > last_tick:
        return _check_at_end(result, scenario)
    if tick > due:
        return check
    scheduled = _scheduled_tick(check.id, scenario)
    if result.decided_at is None and scheduled is not None and tick <= scheduled:
        due = min(scheduled, last_tick)
    reason = f"Not decided before tick {due}."
    return Check(check.id, check.title, 0, check.max, None, reason, (), due)


def _check_at_end(result: OfficialResult, scenario: Scenario) -> Check:
    # A run of the course's length is never too short, however slow the peers are.
    usual_ticks = ScenarioSettings.ticks + scenario.schedule_delay
    if scenario.ticks >= usual_ticks or not _ends_before_result(result, scenario):
        return result.check
    check = result.check
    reason = (
        f"The run has ended before the test, after {scenario.ticks:,} of the usual {usual_ticks:,} "
        "ticks."
    )
    return Check(check.id, check.title, 0, check.max, None, reason, tick=scenario.ticks - 1)


def _ends_before_result(result: OfficialResult, scenario: Scenario) -> bool:
    """Return whether the run is too short for the check of `result`.

    The course's rules expect the log of a whole test. They would fail correct code for a part of
    it, or pass the create test for a log without any operation.
    """
    if result.decided_at is not None and result.decided_at < scenario.ticks:
        return False
    if scenario.single_failure is None:
        starts = {"CREATE": INSERT_TICK, "DELETE": TEST_TICKS[0]}
        last_step = starts.get(scenario.crud_test or "", TEST_TICKS[-1])
        duration = scenario.operation_timeout + 1
    else:
        from ringscope.checking.properties.property import recovery_limits

        last_step = CRASH_TICK
        duration = recovery_limits(scenario).members
    # A pass needs every crash and operation of the test. A failure needs the time after them, too.
    last_needed = last_step if result.check.passed else last_step + duration
    return scenario.ticks <= last_needed + scenario.schedule_delay


def _scheduled_tick(check_id: str, scenario: Scenario) -> int | None:
    """Predict the tick at which a check will be decided, from the timetable of the course's test.

    None means at the end of the run. The prediction is needed while the test's operations are not
    yet in the log.
    """
    test, _, step = check_id.partition(".")
    delay = scenario.schedule_delay
    first, second, third, repaired, last = (tick + delay for tick in TEST_TICKS)
    end = last + scenario.operation_timeout + 1
    if test in ("read", "update"):
        return {"1": second, "2": third, "3.1": repaired, "3.2": last, "4": end, "5": end}[step]
    tested = {"create": INSERT_TICK + delay, "delete": first}.get(test)
    if tested is None:
        return None
    return tested + scenario.operation_timeout + 1


_TICK = re.compile(r"\[(\d{1,9})\]")


def read_log(text: str) -> list[LogLine]:
    """Split the text of a dbg.log into lines, each with its number (from 1) and its tick.

    The tick is the number in brackets. A line without brackets gets the previous line's tick. As in
    grep, only a newline character ends a line.

    Decode files with `data.decode(errors="surrogateescape")`, which keeps bytes that are not UTF-8.
    """
    lines: list[LogLine] = []
    tick = 0
    for number, line in enumerate(text.split("\n"), start=1):
        line_tick = tick_in(line)
        if line_tick is not None:
            tick = line_tick
        lines.append(LogLine(number, tick, line))
    return lines[:-1] if lines and not lines[-1].text else lines


def tick_in(line: str) -> int | None:
    """Return the first number in brackets, such as `[42]`, near the start of `line`, or None."""
    found = _TICK.search(line[:200])
    return int(found[1]) if found else None
