"""The tick in which a check gets its result, for a group of five whose events are made up."""

from functools import cache

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import added, events_of, operation, removed, status, timeout

import ringscope as rs
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.live_checks import LiveChecks
from ringscope.checking.course.official import evaluate_rules, sections_after
from ringscope.checking.properties import PropertyChange
from ringscope.events import MembersJoined, PeerStarted, ReplicaAnswered, TickEnded
from ringscope.simulation.observed_run import EventDispatcher

TICKS = 300
PENDING = (None, None)


@cache
def load(name, peers):
    return rs.load(name, peers=peers, ticks=TICKS, keys=1)


class Watched:
    """The checks of the test `name` for a run with the events `parts`."""

    def __init__(self, name, *parts, peers=5):
        self._scenario = load(name, peers)
        self._log = DebugLog(store=self._scenario.crud_test is not None)
        self._live = LiveChecks(self._scenario, self._log)
        story = events_of(*parts, [TickEnded(tick, 0, 0, 0) for tick in range(TICKS)])
        self._changes = [part for part in story if isinstance(part, PropertyChange)]
        events = [part for part in story if not isinstance(part, PropertyChange)]
        EventDispatcher([self._log, *self._live.observers]).dispatch(events)

    def check(self, check_id, tick):
        lines = self._log.lines[: self._log.count_before(tick)]
        results = evaluate_rules(self._scenario, lines)
        sections = sections_after(self._scenario, results, tick)
        mp1, mp2 = self._live.annotate(sections, results, self._changes, tick)
        return {check.id: check for check in (*mp1.checks, *mp2.checks)}[check_id]

    def result(self, check_id, tick):
        """Return the result after `tick` ticks, and the tick in which the check got it."""
        check = self.check(check_id, tick)
        if check.result_at is None:
            return PENDING
        return check.provisional if check.passed is None else check.passed, check.result_at


def answered(tick, kind="read", peers=(2, 3, 4), *, ok=True, key="tea", took=2):
    """Return an operation with the answers of the replicas `peers`, which come in the next tick."""
    start, end = operation(tick, kind, "green", "success" if ok else "failure", key=key, took=took)
    replies = [ReplicaAnswered(tick + 1, tick, kind, key, "green", peer, ok) for peer in peers]
    return [replace(start, value="green"), *replies, end]


@pytest.mark.parametrize(
    ("name", "parts", "passed", "result_at"),
    [
        ("read", [answered(150)], True, 152),
        ("read", [answered(150, took=6)], True, 156),
        ("read", [answered(150, ok=False)], False, 152),
        ("read", [timeout(150)], False, 160),
        ("read", [answered(150, peers=[2])], False, 160),  # A replica may still log its line.
        ("read", ["AT 120 FAIL 3", "AT 120 FAIL 4", answered(150, peers=[2])], False, 152),
        (
            "read",
            ["AT 120 FAIL 3", "AT 130 RESTART 3", "AT 120 FAIL 4", answered(150, peers=[2])],
            False,
            160,
        ),
        ("read", [answered(150)[:1]], False, 174),
        ("read", [answered(150)[:-1]], True, 174),
        ("create", [answered(100, "create")], True, 102),
        ("create", [answered(100, "create", ok=False)], False, 102),
        ("create", [answered(100, "create", [2, 3])], False, 110),
    ],
)
def test_a_store_check_has_its_result_when_no_further_line_is_likely(
    name, parts, passed, result_at
):
    run = Watched(name, *parts)
    assert run.result(f"{name}.1", result_at) == PENDING
    assert run.result(f"{name}.1", result_at + 1) == (passed, result_at)
    assert run.result(f"{name}.1", 175) == (passed, result_at)


def test_provisional_points_become_final_when_the_next_test_starts():
    run = Watched("read", answered(150), answered(175))
    before, after = run.check("read.1", 175), run.check("read.1", 176)
    assert (before.passed, before.points, before.provisional_points) == (None, 3, 3)
    assert (after.passed, after.points, after.provisional_points) == (True, 3, 0)
    assert (after.starts_at, after.closes_at) == (150, 174)


def test_the_lines_of_a_running_test_are_shown_from_its_start():
    run = Watched("read", answered(150, took=6))
    assert [len(run.check("read.1", tick).evidence) for tick in (150, 152)] == [0, 4]


def test_a_check_keeps_its_result_until_an_added_operation_is_over():
    again = added("AT 200 CREATE tea green"), answered(200, "create", ok=False)
    run = Watched("create", answered(100, "create"), *again)
    assert run.result("create.1", 205) == (True, 102)
    assert run.check("create.1", 205).provisional_points == 3
    assert run.result("create.1", 220) == (False, 211)
    assert run.check("create.1", 220).changed_premise


def test_the_operation_without_a_quorum_is_expected_to_fail_once_it_has_started():
    run = Watched("read", answered(150), answered(175), timeout(225))
    assert [run.check("read.3.1", tick).expected_failures for tick in (225, 226)] == [(), (225,)]


FAILED = answered(150, ok=False)
EXCEPTION = status(130, "code", kind="exception")


@pytest.mark.parametrize(
    ("parts", "is_changed"),
    [
        ([FAILED, added("AT 152 FAIL 2")], True),
        ([FAILED, added("AT 153 FAIL 2")], False),
        ([answered(150), added("AT 140 FAIL 2")], False),
        ([FAILED, added("AT 140 FAIL 2"), status(139, "code", kind="exception")], False),
        ([FAILED, added("AT 140 FAIL 2"), status(140, "code", kind="exception")], True),
        ([FAILED, added("AT 140 FAIL 2"), status(130, "progress")], True),
        ([FAILED, added("AT 120 FAIL 2"), added("AT 140 FAIL 3"), EXCEPTION], True),
        ([answered(150), added("AT 140 FAIL 2"), answered(155, "update")], False),
    ],
)
def test_only_a_check_that_failed_after_the_action_can_have_a_changed_premise(parts, is_changed):
    run = Watched("read", *parts)
    assert bool(run.check("read.1", 160).changed_premise) == is_changed


@pytest.mark.parametrize(("first", "is_changed"), [(answered(150), False), (FAILED, True)])
def test_an_old_fault_explains_a_failure_only_if_no_test_has_passed_since(first, is_changed):
    parts = answered(100, "create"), added("AT 90 DROP 0.5 UNTIL 105"), first
    run = Watched("read", *parts, answered(175, ok=False))
    assert bool(run.check("read.2", 180).changed_premise) == is_changed


CRASH = "AT 100 FAIL 5"
REPAIRED = status(130, "completeness", "holds")
FALSE_REMOVAL = removed(110, 2, by=[1]) + status(110, "accuracy")


@pytest.mark.parametrize(
    ("parts", "completeness", "accuracy"),
    [
        ([], PENDING, PENDING),
        ([removed(120, 5, by=[1, 2, 3])], PENDING, PENDING),
        ([removed(120, 5, by=[1, 2, 3]), removed(125, 5, by=[4])], (True, 125), (True, 125)),
        ([removed(120, 5, by=[1, 2, 3]), REPAIRED], (False, 130), (True, 130)),
        ([status(100, "completeness", "holds")], PENDING, PENDING),
        ([status(101, "completeness", "holds")], (False, 101), (False, 101)),
        ([status(130, "agreement", "holds"), status(130, "completeness")], PENDING, PENDING),
        ([FALSE_REMOVAL], PENDING, (False, 110)),
        ([added("AT 110 FAIL 4")], (False, 110), (False, 110)),
    ],
)
def test_a_membership_check_fails_early_only_if_that_cannot_be_undone(
    parts, completeness, accuracy
):
    run = Watched("singlefailure", CRASH, *parts)
    assert run.result("single.completeness", 100) == PENDING
    assert run.result("single.completeness", 200) == completeness
    assert run.result("single.accuracy", 200) == accuracy


def test_several_crashes_are_normal_in_the_test_of_multiple_failures():
    run = Watched("multifailure", CRASH, "AT 100 FAIL 4")
    assert run.result("multi.completeness", 200) == PENDING
    assert run.result("multi.completeness", TICKS) == (False, TICKS - 1)


def test_the_join_check_passes_when_all_have_joined_and_fails_with_a_newcomer():
    newcomer = [PeerStarted(50, 6, False), MembersJoined(50, [1, 2], [6, 6])]
    run = Watched("singlefailure", newcomer)
    assert run.result("single.join", 0) == PENDING
    assert run.result("single.join", 50) == (True, 0)
    assert run.result("single.join", 51) == (False, 50)


def test_a_detector_that_never_removes_a_crashed_peer_fails_its_check_at_the_end():
    late = status(160, "completeness", kind="still-listed")
    run = Watched("singlefailure", CRASH, added("AT 110 FAIL 4"), late)
    premises = [run.check("single.completeness", tick).changed_premise for tick in (299, 300)]
    assert premises == ["expects exactly one crash", ""]


def test_a_check_that_has_passed_has_no_changed_premise():
    run = Watched("read", added("AT 140 FAIL 2"), answered(150), answered(175))
    check = run.check("read.1", 180)
    assert (check.passed, check.changed_premise) == (True, "")


@pytest.mark.parametrize(("joined_at", "expected"), [(49, (False, 49)), (50, PENDING)])
def test_a_group_that_is_still_forming_fails_the_join_check_only_with_a_newcomer(
    joined_at, expected
):
    newcomer = [PeerStarted(joined_at, 7, False), MembersJoined(joined_at, [1], [7])]
    assert Watched("singlefailure", newcomer, peers=6).result("single.join", 50) == expected


@pytest.mark.parametrize("second", [205, 210, 211])
def test_a_check_keeps_its_result_during_a_series_of_added_operations(second):
    refused = [answered(tick, "create", ok=False) for tick in (200, second)]
    run = Watched("create", answered(100, "create"), *refused)
    assert run.result("create.1", second + 11) == (True, 102)
    assert run.result("create.1", second + 12) == (False, second + 11)


def test_a_later_added_operation_does_not_reopen_a_check_that_has_failed():
    refused = [answered(tick, "create", ok=False) for tick in (200, 212)]
    run = Watched("create", answered(100, "create"), *refused)
    assert run.result("create.1", 215) == (False, 211)


def test_a_result_is_open_if_the_next_operation_of_the_test_can_still_reverse_it():
    # The script sorts ticks as text, so it takes the read at tick 96 for the last one.
    run = Watched("read", answered(96), answered(150))
    assert run.result("read.1", 151) == PENDING


def test_a_large_group_has_its_results_only_at_the_end():
    run = Watched("singlefailure", CRASH, added("AT 110 FAIL 4"), peers=65)
    assert run.result("single.accuracy", 200) == PENDING
    assert run.result("single.accuracy", TICKS) == (False, TICKS - 1)
