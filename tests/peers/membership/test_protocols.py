"""Any membership protocol carries the store: a stranger's, and heartbeats from all to all."""

import pytest

from ringscope.checking.result.campaign import grade_seed
from ringscope.emulnet.codes import Codes
from ringscope.events import MembersRemoved, MembersSuspected, MessagesSent
from ringscope.peers.membership.lists import (
    JOINING,
    MEMBER,
    REGULAR,
    STATE,
    Inbox,
    LocalView,
    MembershipConfig,
    MembershipProtocol,
    MessageKind,
    advance_heartbeat,
    send,
    unpack_message,
)
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import COURSE_SCENARIOS, parse_scenario, shipped


def roll_call(
    me: LocalView, now: int, rules: MembershipConfig, inbox: Inbox, outbox: Codes
) -> None:
    """Everybody calls all numbers there are, and lists who calls.  It is not even compiled."""
    if me.own[STATE] == JOINING:
        me.own[STATE] = MEMBER
    for message in inbox.messages:
        _, index = unpack_message(message)
        me.last_seen[inbox.senders[index]] = now
    advance_heartbeat(me, now, rules)
    for peer in range(me.size):
        if peer != me.number:
            send(outbox, REGULAR, me.number, peer)


ROLL_CALL = MembershipProtocol(
    "ROLL_CALL",
    "everybody calls all numbers",
    roll_call,
    MessageKind("call", "a call", False),
    lambda _: 1,
)


@pytest.mark.slow
@pytest.mark.release
def test_a_third_party_membership_protocol_gets_full_marks_in_the_read_scenario(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(PROTOCOLS, "ROLL_CALL", ROLL_CALL)
    text = shipped()["read"].read_text() + "MEMBERSHIP: ROLL_CALL\n"
    report = grade_seed([parse_scenario(text, "read")], seed=1)
    assert report.mp2.total == report.mp2.max == 40


@pytest.mark.slow
def test_all_to_all_heartbeats_get_full_marks() -> None:
    texts = ((name, shipped()[name].read_text()) for name in COURSE_SCENARIOS)
    scenarios = [parse_scenario(f"{text}\nMEMBERSHIP: ALL_TO_ALL\n", name) for name, text in texts]
    report = grade_seed(scenarios, seed=1)
    assert (report.mp1.total, report.mp2.total) == (90, 90)


def simulated(*lines: str) -> tuple[Cluster, list[object]]:
    text = "\n".join(["MAX_NNB: 10", "MEMBERSHIP: ALL_TO_ALL", "TICKS: 200", *lines])
    cluster = Cluster(parse_scenario(text, "all"))
    events: list[object] = []
    while not cluster.finished:
        events += cluster.step()
    return cluster, events


def test_all_to_all_peers_detect_a_crash_in_the_same_tick() -> None:
    """One heartbeat later than T_FAIL and T_CLEANUP, as no news come by way of others."""
    _, events = simulated("AT 50 FAIL 3")
    ticks = {type(e): e.tick for e in events if isinstance(e, MembersSuspected | MembersRemoved)}
    assert ticks == {MembersSuspected: 61, MembersRemoved: 71}
    sent = [e for e in events if isinstance(e, MessagesSent) and e.layer == "membership"]
    assert sent[45].kinds.count("heartbeat") + sent[45].kinds.count("join-request") == 90


@pytest.mark.parametrize(
    "lines",
    [
        ["AT 40 PARTITION 1-5 | 6-10 UNTIL 90"],
        ["AT 40 PARTITION 1-5 | 6-10 UNTIL 150", "AT 90 JOIN 11"],  # whom the others never heard of
        ["AT 40 DROP 0.5 UNTIL 150"],
        ["AT 40 FAIL 1", "AT 45 RESTART 1", "AT 46 FAIL 2", "AT 90 RESTART 2"],
        ["AT 40 LEAVE 4", "AT 90 JOIN 4"],
        ["AT 40 PAUSE 4 UNTIL 90", "AT 60 SLOW 5 EVERY 7 UNTIL 160"],
        ["AT 0 PAUSE 1 UNTIL 12"],  # the introducer: others answer in its place
    ],
    ids=" ".join,
)
def test_all_to_all_member_lists_recover_after_faults(lines: list[str]) -> None:
    cluster, _ = simulated(*lines)
    assert [peer.known_by for peer in cluster.snapshot().peers] == [cluster.size - 1] * cluster.size
