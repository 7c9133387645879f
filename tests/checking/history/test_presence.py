"""The record of which peers are up, leaving or down."""

from ringscope.checking.history.presence import Presence
from ringscope.events import ActionApplied, PeerFailed, PeerLeaving, PeerLeft, PeerStarted
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.scenario import parse_scenario


def after(*events):
    presence = Presence(parse_scenario("MAX_NNB: 3\n", "test"))
    for event in [*(PeerStarted(0, peer, peer == 1) for peer in (1, 2, 3)), *events]:
        presence.on_event(event)
    return presence


def test_a_leaving_peer_is_up_but_not_running():
    presence = after(PeerLeaving(5, 2))
    assert ([*presence.up], presence.running, presence.roster) == ([1, 2, 3], {1, 3}, {1, 2, 3})
    assert not presence.remembers(2, 3)


def test_a_peer_that_has_left_or_is_forgotten_is_down_but_not_awaited():
    forget = ActionApplied(9, parse_line("AT 9 FORGET 3"), False)
    stops = PeerLeaving(5, 2), PeerLeft(6, 2), PeerFailed(7, 3, False)
    assert after(*stops).crashed == {3}
    presence = after(*stops, forget)
    assert (presence.down, presence.crashed, presence.roster) == ({2, 3}, set(), {1})
    assert after(*stops, forget, PeerStarted(12, 3, False)).incarnations[3].origin == "new"


def test_peer_keeps_its_state_across_a_crash_only_with_its_disk():
    crashes = PeerFailed(5, 1, False), PeerFailed(5, 2, False)
    presence = after(*crashes, PeerStarted(8, 2, False, True), PeerStarted(9, 1, False))
    assert [*presence.up] == [3, 2, 1]
    assert presence.remembers(2, 0)
    assert (presence.remembers(1, 8), presence.remembers(1, 9)) == (False, True)
    assert [presence.incarnations[peer].has_lost_disk for peer in (1, 2, 3)] == [True, False, False]
