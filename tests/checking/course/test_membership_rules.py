"""The MP1 rules on made-up events. Counting must give the same points as reading the log."""

import random

import pytest

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.course.counted_mp1 import CountedLog
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.editions import EDITIONS
from ringscope.checking.course.official import read_log
from ringscope.checking.course.official_mp1 import grade_membership
from ringscope.events import MembersJoined, MembersRemoved, PeerFailed, PeerStarted
from ringscope.simulation.inputs import RunInputs


def make_events(peers, failed, removals, started=None):
    """Let all peers join and some fail. `removals` are (observer, member), one for each tick."""
    group = range(1, peers + 1)
    yield from (PeerStarted(0, peer, peer == 1) for peer in started or group)
    yield from (MembersJoined(5, [peer] * peers, group) for peer in group)
    yield from (PeerFailed(100, peer, False) for peer in failed)
    for tick, (observer, member) in enumerate(removals, 120):
        yield MembersRemoved(tick, [observer], [member])


def grade(test, peers, *story, edition="2023"):
    log = DebugLog(store=False)
    for event in make_events(peers, *story):
        log.on_event(event)
    return grade_membership(test, log.lines, peers, edition=EDITIONS[edition])


def removed_by_all(peers, *failed):
    return [
        (peer, member) for member in failed for peer in range(peers, 0, -1) if peer not in failed
    ]


ONE, TWO = removed_by_all(5, 1), removed_by_all(5, 1, 2)


@pytest.mark.parametrize(
    ("test", "story", "points"),
    [
        ("single", ([1], ONE), [10, 10, 10]),
        ("single", ([1], ONE, [1]), [10, 10, 10]),  # Peers need not log their own join.
        ("single", ([1], ONE[1:]), [10, 0, 10]),
        ("single", ([1], [*ONE[1:], (1, 2)]), [10, 10, 10]),
        ("single", ([1], [*ONE, (2, 3)]), [10, 10, 0]),
        ("single", ([1], [*ONE, (2, 2)]), [10, 10, 10]),
        ("single", ([1], []), [10, 0, 0]),
        ("single", ([], ONE), [10, 0, 0]),
        ("single", ([1, 2], ONE), [10, 0, 0]),
        ("drop", ([1], [*ONE, (2, 3)]), [15, 15]),
        ("multi", ([1, 2], TWO), [10, 10, 10]),
        ("multi", ([1, 2], TWO[1:]), [10, 5, 5]),
        ("multi", ([1, 2], [*TWO, (3, 4)]), [10, 10, 0]),
        # The script examines one failed peer too many, and would pay 15 for completeness.
        ("multi", ([1, 2, 3, 4], removed_by_all(5, 1, 2, 3, 4) * 3), [10, 10, 0]),
        ("multi", ([1, 2, 3, 4], removed_by_all(5, 1, 2, 3, 4)), [10, 0, 10]),
    ],
)
def test_five_peers_get_the_same_points_from_their_log_and_from_counting(test, story, points):
    counted = CountedLog(5)
    for event in make_events(5, *story):
        counted.on_event(event)
    for results in grade(test, 5, *story), counted.results(test):
        assert [result.check.points for result in results] == points


@pytest.mark.parametrize(("repeats", "points"), [(3, [10, 10, 0]), (1, [10, 0, 10])])
def test_a_check_has_at_most_its_maximum_although_the_script_of_2014_pays_20(repeats, points):
    results = grade(
        "multi", 5, [1, 2, 3, 4], removed_by_all(5, 1, 2, 3, 4) * repeats, edition="2014"
    )
    assert [result.check.points for result in results] == points


@pytest.mark.parametrize(("peers", "passed"), [(9, False), (10, True), (11, False)])
def test_peer_11_is_mistaken_for_peer_1_only_in_a_group_of_ten(peers, passed):
    assert grade("single", peers, [1], [(2, 11)])[2].check.passed == passed
    failed = range(1, peers // 2 + 1)
    results = grade("multi", peers, failed, [(9, 11), *removed_by_all(peers, *failed)[1:]])
    assert [result.check.passed for result in results] == [True, passed, passed]


@pytest.mark.parametrize(
    ("test", "failed", "removals"), [("single", [1], ONE), ("multi", [1, 2], TWO)]
)
def test_completeness_is_decided_early_only_if_it_passes(test, failed, removals):
    last = 119 + len(removals)
    assert [result.decided_at for result in grade(test, 5, failed, removals)] == [100, last, None]
    assert [result.check.tick for result in grade(test, 5, failed, removals)] == [5, last, last]
    assert grade(test, 5, failed, removals[1:])[1].decided_at is None


@pytest.mark.parametrize("peers", [5, 10])
def test_lost_points_name_the_unnoticed_peer_and_quote_the_false_removal(peers):
    _, completeness, accuracy = grade("multi", peers, [1, 2], [(3, 4), *[(3, 2)] * 5])
    assert [f"{peer}.0.0.0:0" in completeness.seen for peer in (1, 2)] == [True, False]
    [line] = accuracy.check.evidence
    assert line.tick == 120
    assert line.text.strip() in accuracy.seen
    assert "1.0.0.0:0" in accuracy.seen


@pytest.mark.parametrize(("edition", "passed"), [("2014", False), ("2014-first", True)])
def test_only_the_first_script_counts_equal_lines_that_are_not_adjacent(edition, passed):
    removals = "".join(f" {peer}.0.0.0:0 [9] Node 1.0.0.0:0 removed\n" for peer in (2, 3, 2))
    log = read_log(f"{removals} 1.0.0.0:0 [5] Node failed at time=5")
    assert grade_membership("single", log, 4, edition=EDITIONS[edition])[1].check.passed == passed


def test_a_failed_join_check_names_the_peers_with_too_few_members():
    pairs = (1, 2), (1, 3), (2, 1)
    log = read_log(
        "".join(f" {peer}.0.0.0:0 [5] Node {other}.0.0.0:0 joined\n" for peer, other in pairs)
    )
    seen = grade_membership("single", log, 3)[0].seen
    assert [f"{peer}.0.0.0:0" in seen for peer in (1, 2)] == [False, True]


def test_counting_accepts_the_right_total_of_joins_as_the_script_does():
    counted = CountedLog(2)
    for event in *(PeerStarted(0, peer, False) for peer in (1, 2, 3)), MembersJoined(5, [1], [2]):
        counted.on_event(event)
    assert counted.results("single")[0].check.passed


@pytest.mark.parametrize("peers", [4, 5, 10, 13])
def test_no_check_exceeds_its_maximum_whichever_peers_fail(peers):
    generator = random.Random(peers)
    for _ in range(25):
        failed = generator.sample(range(1, peers + 1), generator.randrange(peers))
        removals = removed_by_all(peers, *failed) * generator.randint(1, 3)
        story = failed, removals[generator.choice([0, 0, 1, peers]) :]
        counted = CountedLog(peers)
        for event in make_events(peers, *story):
            counted.on_event(event)
        for test in "single", "multi", "drop":
            results = counted.results(test)
            for edition in EDITIONS:
                results += grade(test, peers, *story, edition=edition)
            for check, *_ in results:
                assert 0 <= check.points <= check.max, (story, check)
                assert check.passed == (check.points == check.max)


@pytest.mark.parametrize(
    ("lines", "points"),
    [
        ("AT 234 FAIL 4\nAT 237 RESTART 4", [10, 10, 10]),
        ("AT 151 FAIL 10", [10, 10, 2]),
    ],
)
def test_a_sixth_crash_earns_no_extra_points_at_any_tick_of_a_run(lines, points):
    engine = RunEngine(RunInputs.of(rs.load("multifailure", timeline=lines)), "run")
    engine.finish()
    for tick in range(100, 701, 30):
        section = engine.grade(tick, injected=False).mp1
        assert section.total == sum(check.points for check in section.checks)
        for check in section.checks:
            assert max(check.points, check.provisional_points) <= check.max
    assert [check.points for check in section.checks] == points


@pytest.mark.parametrize(
    ("test", "edition", "passed"),
    [("single", "2014-first", False), ("drop", "2014-first", True), ("single", "2023", True)],
)
def test_repeated_join_costs_points_only_if_the_script_does_not_sort(test, edition, passed):
    # Peer 2 logs two other members, so only the total of four different pairs can pass.
    pairs = (1, 1), (1, 2), (2, 1), (2, 3), (1, 1)
    log = read_log(
        "".join(f" {peer}.0.0.0:0 [5] Node {other}.0.0.0:0 joined\n" for peer, other in pairs)
    )
    assert grade_membership(test, log, 2, edition=EDITIONS[edition])[0].check.passed == passed
