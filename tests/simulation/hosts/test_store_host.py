"""The host of the built-in store founds it, and decides what a restarting peer remembers."""

import pytest

from ringscope.events import ActionRejected, OperationEnded
from ringscope.peers.store.buggy_stores import STORES
from ringscope.peers.store.messages import Promise
from ringscope.simulation.hosts import host_class
from ringscope.simulation.hosts.host import get_lists_class
from simulation.tiny_runs import advance, cluster_at, events_of, tiny

CREATE = "AT 10 CREATE k v VIA 1"


@pytest.mark.parametrize(
    ("rules", "host", "lists"),
    [
        (6, "StoreHost6", "MemberLists6"),
        (7, "StoreHost7", "MemberLists11"),
        (8, "StoreHost8", "MemberLists11"),
        (9, "StoreHost11", "MemberLists11"),
        (11, "StoreHost11", "MemberLists11"),
        (12, "StoreHost", "MemberLists"),
    ],
)
def test_the_rules_choose_the_host_and_the_member_lists(rules, host, lists):
    scenario = tiny(f"RULES: {rules}")
    assert (host_class(scenario).__name__, get_lists_class(scenario).__name__) == (host, lists)


def test_the_setting_store_chooses_the_class_of_the_nodes():
    assert type(cluster_at(tiny("STORE: CASE-1"), 1).store_node(1)) is STORES["CASE-1"]


@pytest.mark.parametrize(
    ("lines", "tick"),
    [
        ([], 10),
        (["AT 0 PAUSE 3"], 10 + 6),
        (["AT 0 PAUSE 3 UNTIL 12"], 12 + 2),
        (["AT 0 FAIL 3"], 10),
        (["AT 0 JOIN 4", "AT 0 PAUSE 4"], 10),
    ],
)
def test_the_store_is_founded_by_three_peers_or_all_that_run_or_after_t_cleanup(lines, tick):
    cluster = cluster_at(tiny("T_FAIL: 3", "T_CLEANUP: 6", CREATE, *lines), tick)
    roster = cluster.hosting._roster
    assert not roster.is_founded
    cluster.step()
    assert roster.is_founded


@pytest.mark.parametrize(
    ("line", "is_kept"),
    [("AT 21 RESTART 2 KEEP", True), ("AT 21 RESTART 2", False)],
)
@pytest.mark.parametrize("rules", [7, 8, 13])
def test_promises_and_contested_keys_are_on_the_disk_from_rules_8(rules, line, is_kept):
    cluster = cluster_at(tiny(f"RULES: {rules}", CREATE, "AT 20 FAIL 2", line), 20)
    replica = cluster.store_node(2).replica
    replica.promises = {"p": Promise((19, 9, 1))}
    replica.contested = {"k"}
    advance(cluster, 22)
    replica = cluster.store_node(2).replica
    assert ("k" in replica.copies, 2 in cluster.group.saved) == (is_kept, is_kept or rules < 9)
    if rules >= 8:
        assert ("p" in replica.promises, "k" in replica.contested) == (is_kept, is_kept)


@pytest.mark.parametrize(
    ("lines", "peer", "is_wiped", "is_witness"),
    [
        (["AT 20 FAIL 2", "AT 30 RESTART 2 KEEP"], 2, False, True),
        (["AT 20 FAIL 2", "AT 30 RESTART 2"], 2, True, False),
        (["AT 20 FAIL 2", "AT 21 FORGET 2", "AT 30 RESTART 2 KEEP"], 2, False, False),
        (["AT 20 LEAVE 3", "AT 30 JOIN 3"], 3, True, False),
        (["AT 30 JOIN 4"], 4, False, False),
    ],
)
def test_a_starting_peer_knows_whether_it_has_lost_its_disk_or_missed_the_group(
    lines, peer, is_wiped, is_witness
):
    view = cluster_at(tiny(CREATE, *lines), 31, trace=False).hosting._views[peer]
    assert (view.is_wiped, view.is_witness) == (is_wiped, is_witness)


def test_a_peer_that_restarts_before_the_founding_has_missed_nothing():
    lines = "AT 3 FAIL 2", "AT 3 FAIL 3", "AT 4 RESTART 2", "AT 4 RESTART 3", CREATE
    assert [end.outcome for end in events_of(tiny(*lines, ticks=20), OperationEnded)] == ["success"]


@pytest.mark.parametrize(("line", "is_only"), [("AT 5 FAIL 2", False), ("AT 5 LEAVE 2", True)])
def test_a_peer_goes_out_of_service_by_leaving_but_not_by_crashing(line, is_only):
    host = cluster_at(tiny(line, peers=2), 12).hosting
    assert [host.is_only_peer(peer) for peer in (1, 2)] == [is_only, False]


@pytest.mark.parametrize(
    ("operations", "rules", "watchers"), [([CREATE], 13, [3]), ([], 13, []), ([CREATE], 8, [])]
)
def test_only_peers_that_have_not_reached_the_group_watch_the_roster(operations, rules, watchers):
    lines = f"RULES: {rules}", *operations, "AT 20 FAIL 3", "AT 21 RESTART 3"
    assert list(cluster_at(tiny(*lines), 22).hosting.roster_watchers()) == watchers


def test_the_store_of_rules_7_cannot_forget_a_peer():
    [rejected] = events_of(
        tiny("RULES: 7", "AT 2 FAIL 2", "AT 3 FORGET 2", ticks=4), ActionRejected
    )
    assert "RULES: 8" in rejected.reason
