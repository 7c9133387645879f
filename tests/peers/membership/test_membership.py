"""The rules that membership protocols have in common, and those of each, one by one."""

from dataclasses import replace
from itertools import permutations
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from ringscope.emulnet.codes import Codes, decode
from ringscope.peers.membership import all_to_all, gossip, joining
from ringscope.peers.membership import lists as m
from ringscope.peers.old_rules import membership11
from ringscope.simulation import member_lists


@pytest.fixture(autouse=True)
def uncompiled(monkeypatch: pytest.MonkeyPatch) -> None:
    """Run the kernels as plain Python, because compiling one for a direct call takes seconds.

    `test_gossip_model` and `test_protocols` run the machine code.
    """
    for module in (m, gossip, all_to_all, joining, membership11, member_lists):
        for name, value in [*vars(module).items()]:
            if hasattr(value, "py_func") and name != "draw_below":
                monkeypatch.setattr(module, name, value.py_func)


def row(*values: int) -> np.ndarray:
    return np.array(values, np.int16)


def a_peer(number: int = 0, state: int = m.MEMBER, **rows: np.ndarray) -> m.LocalView:
    size = len(next(iter(rows.values())))
    own = np.array([state, 0, 0, 0, 0], np.int64)
    cells: dict[str, Any] = {
        name: rows.get(name, row(*[0] * size)) for name in ("heartbeat", "last_seen", "report")
    }
    return m.LocalView(number, size, own, **cells)


def box() -> Codes:
    """An empty outbox, or an empty list of facts."""
    return np.zeros(64, np.int64)


def content(codes: Codes) -> list[tuple[int, int, int]]:
    kinds, first, second = decode(codes[1 : codes[0] + 1])
    return list(zip(kinds.tolist(), first.tolist(), second.tolist(), strict=True))


# --- what a peer learns --------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("known", "seen", "update", "then"),
    [
        ((5, 5, 5), (9, 9, 9), (-1, 5, 6), ((5, 5, 6), (9, 9, 12))),
        ((5, -1, -1), (9, m.ABSENT, m.ABSENT), (-1, 3, -1), ((5, 3, -1), (9, 12, m.ABSENT))),
        ((5, 7), (9, m.REMOVED), (-1, 7), ((5, 7), (9, m.REMOVED))),
        ((5, 7), (9, m.REMOVED), (-1, 8), ((5, 8), (9, 12))),
    ],
    ids=["newer only", "unknown members, too", "old news revive nobody", "newer ones do"],
)
def test_merge_takes_newer_heartbeats(
    known: tuple[int, ...], seen: tuple[int, ...], update: tuple[int, ...], then: object
) -> None:
    heartbeat, last_seen = row(*known), row(*seen)
    m.merge(heartbeat, last_seen, row(*update), 12)
    assert (tuple(heartbeat.tolist()), tuple(last_seen.tolist())) == then


@pytest.mark.parametrize(
    ("kind", "before", "after", "counts"),
    [
        (m.JOIN_REQUEST, m.JOINING, m.JOINING, False),  # two who are both outside know no group
        (m.JOIN_REQUEST, m.MEMBER, m.MEMBER, True),
        (m.JOIN_REQUEST, m.LEAVING, m.LEAVING, False),
        (m.JOIN_REPLY, m.JOINING, m.MEMBER, True),
        (m.REGULAR, m.JOINING, m.MEMBER, True),
        (m.REGULAR, m.LEAVING, m.LEAVING, True),
    ],
)
def test_under_old_rules_only_a_member_makes_a_joining_peer_a_member(
    kind: int, before: int, after: int, counts: bool
) -> None:
    me, outbox = a_peer(state=before, heartbeat=row(5, -1)), box()
    assert membership11.handle_old_membership(me, kind, 1, row(-1, 3), outbox) == counts
    assert me.own[m.STATE] == after
    answered = kind == m.JOIN_REQUEST and before == m.MEMBER
    assert content(outbox) == ([(m.JOIN_REPLY, 0, 1)] if answered else [])


def test_under_old_rules_a_late_peer_answers_a_join_request_while_it_joins() -> None:
    me, outbox = a_peer(state=m.JOINING, heartbeat=row(5, -1)), box()
    me.own[m.SEEKS] = membership11.SEEKS_ONCE
    assert membership11.handle_old_membership(me, m.JOIN_REQUEST, 1, row(-1, 3), outbox)
    assert (me.own[m.STATE], content(outbox)) == (m.MEMBER, [(m.JOIN_REPLY, 0, 1)])


def test_a_goodbye_removes_at_once_unless_the_peer_has_come_back() -> None:
    me = a_peer(heartbeat=row(5, 7), last_seen=row(11, 11))
    assert not m.handle_membership(me, m.GOODBYE, 1, row(-1, 9), box())
    assert (me.heartbeat[1], me.last_seen[1]) == (9, m.REMOVED)
    me = a_peer(heartbeat=row(5, 7), last_seen=row(11, 11))
    m.handle_membership(me, m.GOODBYE, 1, row(-1, 6), box())
    assert (me.heartbeat[1], me.last_seen[1]) == (7, 11)


# --- what it reports -----------------------------------------------------------------------------


def reported(seen: np.ndarray, now: int) -> list[int]:
    """What peer 0 reports with T_FAIL 10 and T_CLEANUP 20, where all heartbeats are 99."""
    report = row(*[0] * len(seen))
    m.write_report(np.full_like(seen, 99), seen, report, now, 10, 20)
    return report.tolist()


@pytest.mark.parametrize(
    ("age", "expected"), [(10, 99), (11, m.SUSPECT), (20, m.SUSPECT), (21, m.UNLISTED)]
)
def test_members_are_suspected_then_removed(age: int, expected: int) -> None:
    seen = row(100, 100 - age, m.ABSENT, m.REMOVED)
    assert reported(seen, 100) == [99, expected, m.UNLISTED, m.UNLISTED]
    assert seen[1:].tolist() == [m.REMOVED if age > 20 else 100 - age, m.ABSENT, m.REMOVED]


@pytest.mark.parametrize(
    ("before", "report", "facts"),
    [
        (98, 99, []),
        (m.UNLISTED, 99, [member_lists.JOINED]),
        (m.SUSPECT, 99, [member_lists.TRUSTED]),
        (99, m.SUSPECT, [member_lists.SUSPECTED]),
        (m.SUSPECT, m.SUSPECT, []),
        (m.SUSPECT, m.UNLISTED, [member_lists.WAS_REMOVED]),
        (99, m.UNLISTED, [member_lists.WAS_REMOVED]),
    ],
)
def test_diff_reports_returns_the_membership_changes_between_two_reports(
    before: int, report: int, facts: list[int]
) -> None:
    reported, found = (row(99, report), row(98, before)), box()
    member_lists.diff_reports(0, False, *reported, found)
    assert content(found) == [(fact, 0, 1) for fact in facts]
    assert member_lists.reports_differ(*reported) == bool(facts)


def test_diff_reports_ignores_the_previous_report_of_a_starting_peer() -> None:
    found = box()
    member_lists.diff_reports(0, True, row(99, m.UNLISTED, 7), row(80, 80, 80), found)
    assert content(found) == [(member_lists.JOINED, 0, 2)]


# --- joining -------------------------------------------------------------------------------------


def test_join_requests_go_to_the_introducer_and_sometimes_to_other_peers() -> None:
    assert [membership11.join_target(3, attempt, 5) for attempt in range(8)] == [
        0,
        4,
        0,
        0,
        0,
        1,
        0,
        2,
    ]


@pytest.mark.parametrize(("ticks_since_turn", "sent"), [(1, []), (2, [(m.JOIN_REQUEST, 1, 2)])])
def test_a_slow_peer_sends_the_join_request_that_fell_due_between_its_turns(ticks_since_turn, sent):
    me, now = a_peer(1, m.JOINING, heartbeat=row(-1, 0, -1)), m.JOIN_RETRY_TICKS + 1
    me.own[m.LAST_TURN] = now - ticks_since_turn
    membership11.send_join_request(me, now, outbox := box())
    assert content(outbox) == sent


def test_a_peer_starts_a_new_group_after_all_join_requests_fail() -> None:
    assert membership11.join_target(3, 9, 5) == membership11.join_target(3, 20, 5) == -1
    assert [membership11.join_target(0, attempt, 3) for attempt in range(3)] == [1, 2, -1]
    assert membership11.join_target(0, 0, 1) == -1


# --- gossip --------------------------------------------------------------------------------------


@pytest.mark.slow
@given(
    size=st.integers(2, 40), fanout=st.integers(1, 5), key=st.integers(0, 2**32 - 1), data=st.data()
)
def test_gossip_goes_to_distinct_trusted_others(
    size: int, fanout: int, key: int, data: st.DataObject
) -> None:
    alive = data.draw(st.lists(st.booleans(), min_size=size, max_size=size))
    report = row(*(1 if up or peer == 0 else -1 for peer, up in enumerate(alive)))
    me, outbox = a_peer(report=report, last_seen=report.copy()), box()
    me.own[m.LAST_TURN] = 6
    gossip.gossip(me, 7, m.MembershipConfig(10, 20, fanout, key), outbox)
    targets = [target for _, _, target in content(outbox)]
    assert len(set(targets)) == len(targets) == min(fanout, int((report >= 0).sum()) - 1)
    assert all(target != 0 and report[target] >= 0 for target in targets)


# --- single turns --------------------------------------------------------------------------------

CONFIG = m.MembershipConfig(t_fail=10, t_cleanup=20, fanout=2, key=1)


@pytest.mark.parametrize(
    ("kind", "heartbeat", "heartbeats", "seen"),
    [
        (m.REGULAR, 6, [6, 6, 5], [12, 12, 9]),
        (m.REGULAR, 5, [6, 5, 5], [12, 9, 9]),
        (m.JOIN_REQUEST, 6, [6, 6, 5], [12, 12, 9]),
        (m.JOIN_REPLY, 6, [6, 6, 8], [12, 12, 12]),
        (m.GOODBYE, 5, [6, 5, 5], [12, m.REMOVED, 9]),
    ],
)
@pytest.mark.parametrize("is_old", [False, True])
def test_all_to_all_takes_heartbeats_of_third_peers_only_from_a_join_reply(
    kind, heartbeat, heartbeats, seen, is_old
) -> None:
    me = a_peer(heartbeat=row(5, 5, 5), last_seen=row(9, 9, 9))
    inbox = m.Inbox(
        np.array([m.encode(kind, 0, 0)]), np.array([row(0, heartbeat, 8)]), np.array([1])
    )
    turn = membership11._all_to_all_turn if is_old else all_to_all.turn
    turn(me, 12, CONFIG, inbox, box())
    assert (me.heartbeat.tolist(), me.last_seen.tolist()) == (heartbeats, seen)


def test_old_all_to_all_contacts_removed_peers_and_requests_a_list_only_every_ten_ticks() -> None:
    me, requests = a_peer(1, last_seen=row(0, 5, m.REMOVED, m.ABSENT, 5)), set()
    for now in range(1, 200):
        me.own[m.LAST_TURN], outbox = now - 1, box()
        membership11.send_heartbeats_and_reconnect(me, now, CONFIG, outbox)
        sent = content(outbox)
        assert [target for *_, target in sent] == ([0, 2, 4] if now % 10 == 9 else [0, 4])
        if asked := [target for kind, _, target in sent if kind == m.JOIN_REQUEST]:
            requests.add((now % 10, *asked))
    assert requests == {(9, 0), (9, 4)}


@pytest.mark.parametrize(("state", "sent"), [(m.JOINING, []), (m.LEAVING, [(m.GOODBYE, 1, 0)])])
def test_all_to_all_sends_no_heartbeat_while_joining_or_leaving(state, sent) -> None:
    me, outbox = a_peer(1, state, last_seen=row(0, 0, m.REMOVED)), box()
    me.own[m.LAST_TURN] = -1
    all_to_all.turn(me, 0, CONFIG, m.Inbox([], [], []), outbox)
    assert content(outbox) == sent


@pytest.mark.parametrize(
    ("state", "sent"), [(m.JOINING, [(m.JOIN_REQUEST, 1, 0)]), (m.MEMBER, []), (m.LEAVING, [])]
)
def test_under_old_rules_an_initial_peer_asks_the_introducer_only_while_joining(state, sent):
    me, outbox = a_peer(1, state, last_seen=row(0, 0, m.REMOVED)), box()
    me.own[m.LAST_TURN] = -1
    membership11.seek_group(me, 0, CONFIG, outbox)
    assert content(outbox) == sent


@pytest.mark.parametrize(
    ("module", "name", "heartbeats"),
    [(gossip, "turn", [6, 6, 5]), (membership11, "_gossip_turn", [6, 6, 8])],
)
def test_only_old_gossip_takes_heartbeats_of_third_peers_from_a_join_request(
    module, name, heartbeats
) -> None:
    me = a_peer(heartbeat=row(5, 5, 5), last_seen=row(9, 9, 9))
    request = m.encode(m.JOIN_REQUEST, 0, 0)
    inbox = m.Inbox(np.array([request]), np.array([row(0, 6, 8)]), np.array([1]))
    getattr(module, name)(me, 12, CONFIG, inbox, box())
    assert me.heartbeat.tolist() == heartbeats


@pytest.mark.parametrize("name", ["_gossip_turn", "_all_to_all_turn"])
@pytest.mark.parametrize(
    ("state", "now", "sent"),
    [
        (m.MEMBER, 8, [(m.REGULAR, 1, 0)]),
        (m.MEMBER, 9, [(m.REGULAR, 1, 0), (m.REGULAR, 1, 3)]),
        (m.JOINING, 9, []),
        (m.LEAVING, 9, [(m.GOODBYE, 1, 0)]),
    ],
)
def test_under_old_rules_only_a_member_contacts_a_removed_peer_every_ten_ticks(
    name, state, now, sent
) -> None:
    me, outbox = a_peer(1, state, last_seen=row(5, 5, m.ABSENT, m.REMOVED)), box()
    me.own[m.LAST_TURN] = now - 1
    getattr(membership11, name)(me, now, CONFIG, m.Inbox([], [], []), outbox)
    # A heartbeat of the all-to-all protocol may be sent as a join request.
    as_regular = [(m.REGULAR if k == m.JOIN_REQUEST else k, *link) for k, *link in content(outbox)]
    assert (as_regular, me.heartbeat[1]) == (sent, 1)


@pytest.mark.parametrize(
    ("attempt", "state", "seen"), [(1, m.JOINING, m.ABSENT), (2, m.MEMBER, m.REMOVED)]
)
def test_under_old_rules_a_peer_founds_a_group_after_asking_all_others(attempt, state, seen):
    me = a_peer(0, m.JOINING, last_seen=row(0, m.ABSENT, m.ABSENT))
    now = 3 + attempt * m.JOIN_RETRY_TICKS
    me.own[[m.SINCE, m.LAST_TURN]] = 3, now - 1
    membership11.seek_group(me, now, CONFIG, box())
    assert (me.own[m.STATE], me.last_seen.tolist()) == (state, [0, seen, seen])


@pytest.mark.parametrize(
    ("number", "state", "attempt", "asked", "seeks"),
    [
        (0, m.JOINING, 0, [1], True),
        (1, m.JOINING, 0, [0], True),
        (1, m.JOINING, 1, [0, 2, 3], True),
        (1, m.MEMBER, 1, [0, 2, 3], False),
        (1, m.LEAVING, 1, [], True),
    ],
)
def test_under_old_rules_a_late_peer_searches_until_it_is_a_member_and_has_asked_all(
    number, state, attempt, asked, seeks
) -> None:
    me, outbox = a_peer(number, state, last_seen=row(*[m.ABSENT] * 4)), box()
    me.last_seen[number] = 0
    now = 3 + attempt * m.JOIN_RETRY_TICKS
    me.own[[m.SINCE, m.LAST_TURN, m.SEEKS]] = 3, now - 1, membership11.SEEKS_ONCE
    membership11.seek_group(me, now, CONFIG, outbox)
    assert content(outbox) == [(m.JOIN_REQUEST, number, peer) for peer in asked]
    assert (me.own[m.SEEKS] == membership11.SEEKS_ONCE) == seeks


def test_a_users_protocol_keeps_its_own_turn_under_old_rules() -> None:
    protocol = replace(gossip.PROTOCOL, turn=lambda *arguments: None)
    assert membership11.get_old_turn(protocol) is protocol.turn


def test_a_late_peer_asks_the_introducer_and_then_four_times_as_many_peers_each_time() -> None:
    me, asked = a_peer(1, last_seen=row(m.ABSENT, 0, *[m.ABSENT] * 18)), {}
    me.own[m.SEEKS] = True
    for now in range(16):
        assert me.own[m.SEEKS]
        me.own[m.LAST_TURN], outbox = now - 1, box()
        membership11.seek_group_once(me, now, outbox)
        if outbox[0]:
            asked[now] = len(content(outbox))
    assert asked == {0: 1, 5: 1 + 4, 10: 1 + 16, 15: 19}
    assert not me.own[m.SEEKS]
    assert me.last_seen.tolist() == [m.REMOVED, 0, *[m.REMOVED] * 18]


def test_a_change_spreads_in_logarithmic_time_by_gossip_and_in_constant_time_otherwise() -> None:
    assert [*map(gossip.spread, (1, 2, 10, 1000))] == [1, 4, 12, 34]
    assert [*map(all_to_all.spread, (1, 2, 10, 1000))] == [1, 20, 20, 20]


@pytest.mark.parametrize(("before", "after"), [(m.JOINING, m.MEMBER), (m.LEAVING, m.LEAVING)])
def test_a_join_request_makes_a_peer_a_member_unless_it_is_leaving(before, after) -> None:
    me = a_peer(state=before, heartbeat=row(5, -1))
    m.handle_membership(me, m.JOIN_REQUEST, 1, row(-1, 3), box())
    assert me.own[m.STATE] == after


@pytest.mark.parametrize(
    ("fanout", "choices"), [(2, {*permutations((0, 3, 4), 2)}), (3, {(0, 3, 4)})]
)
def test_gossip_picks_trusted_members_at_random_only_if_they_exceed_the_fanout(
    fanout, choices
) -> None:
    me, picked = a_peer(1, report=row(0, 5, m.SUSPECT, 5, 5)), set()
    for now in range(50):
        gossip.gossip(me, now, CONFIG._replace(fanout=fanout), outbox := box())
        picked.add(tuple(target for *_, target in content(outbox)))
    assert picked == choices
