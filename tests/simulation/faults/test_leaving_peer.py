"""A peer runs for some ticks after its LEAVE, and faults can hit it in that time."""

import pytest

import ringscope as rs
from ringscope.actions.action import Action
from ringscope.events import ActionRejected, PeerFailed, PeerLeft, PeerStarted
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.peers import Fail, Join, Leave, Pause
from ringscope.simulation.scenario import Scenario, parse_scenario

#: If nothing disturbs peer 3, it stops in tick 103.
LEAVE = "MAX_NNB: 6\nTICKS: 200\nAT 40 CREATE a 1\nAT 100 LEAVE 3\n"


def changes_of(scenario: Scenario) -> list[tuple[int, object]]:
    """Return the starts, stops and rejected lines from the LEAVE on, each with its tick."""
    cluster = Cluster(scenario, trace=False)
    changes: list[tuple[int, object]] = []
    while not cluster.finished:
        for event in cluster.step():
            if isinstance(event, ActionRejected):
                changes.append((event.tick, event.action.text))
            elif isinstance(event, PeerFailed | PeerLeft | PeerStarted) and event.tick >= 100:
                changes.append((event.tick, type(event)))
    return changes


@pytest.mark.parametrize(
    ("lines", "changes"),
    [
        ("", [(103, PeerLeft)]),
        ("AT 101 FAIL 3", [(101, PeerFailed)]),
        ("AT 103 KILL 3", [(103, PeerFailed)]),
        ("AT 104 FAIL 3", [(103, PeerLeft), (104, "FAIL 3")]),
        ("AT 104 PAUSE 3\nAT 105 PAUSE 3", [(103, PeerLeft), (104, "PAUSE 3"), (105, "PAUSE 3")]),
        ("AT 101 PAUSE 3\nAT 190 FAIL 3", [(190, PeerFailed)]),
        ("AT 101 FAIL 3\nAT 150 RESTART 3 KEEP", [(101, PeerFailed), (150, PeerStarted)]),
        ("AT 101 FAIL 3\nAT 150 JOIN 3", [(101, PeerFailed), (150, PeerStarted)]),
        ("AT 101 FAIL 3\nAT 150 FORGET 3", [(101, PeerFailed)]),
        ("AT 101 JOIN 3\nAT 150 JOIN 3", [(101, "JOIN 3"), (103, PeerLeft), (150, PeerStarted)]),
        (
            "AT 104 PAUSE 3\nAT 150 JOIN 3\nAT 160 PAUSE 3",
            [(103, PeerLeft), (104, "PAUSE 3"), (150, PeerStarted)],
        ),
    ],
)
def test_a_fault_takes_effect_until_the_peer_has_left(lines: str, changes: object) -> None:
    assert changes_of(parse_scenario(LEAVE + lines, "my")) == changes


@pytest.mark.parametrize("paused", [90, 101])
def test_a_paused_peer_leaves_only_after_it_resumes(paused: int) -> None:
    scenario = parse_scenario(f"{LEAVE}AT {paused} PAUSE 3\nAT 115 RESUME 3", "my")
    [(tick, change)] = changes_of(scenario)
    assert change is PeerLeft
    assert tick >= 115


def test_a_node_can_crash_in_the_tick_of_its_leave_and_restart() -> None:
    scenario = parse_scenario(f"NODE: store\n{LEAVE}AT 100 FAIL 3\nAT 150 RESTART 3", "my")
    assert changes_of(scenario) == [(100, PeerFailed), (150, PeerStarted)]


def test_a_leaving_node_may_restart_because_its_code_may_have_crashed_it() -> None:
    scenario = parse_scenario(f"NODE: store\n{LEAVE}AT 150 RESTART 3", "my")
    assert changes_of(scenario)[-1] == (150, PeerStarted)


@pytest.mark.parametrize(("tick", "is_reported"), [(101, False), (104, True)])
def test_the_result_reports_only_a_crash_that_came_too_late(tick: int, is_reported: bool) -> None:
    verdict = rs.run(f"{LEAVE}AT {tick} FAIL 3").verdict
    assert verdict.outcome == "passed"
    assert (f"AT {tick} FAIL 3 never took effect" in verdict.summary) == is_reported


def test_the_search_adds_no_fault_of_a_leaving_peer() -> None:
    """Otherwise the numbered schedules of earlier releases would change."""
    drawn = [Leave(100, 3), Pause(101, 3), Fail(102, 3), Join(150, 3)]
    bare = parse_scenario("MAX_NNB: 6\nTICKS: 200\n", "my")
    assert list(bare.with_actions(drawn).timeline) == [Leave(100, 3), Join(150, 3)]
    assert list(bare.with_actions(drawn, _while_leaving=True).timeline) == drawn


def test_the_search_keeps_the_users_crash_of_a_leaving_peer() -> None:
    scenario = parse_scenario(f"{LEAVE}AT 101 FAIL 3\n", "my")
    added: list[Action] = [Fail(150, 4)]
    assert list(scenario.with_actions(added).timeline) == [*scenario.timeline, *added]
