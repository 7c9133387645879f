"""Replicas, durability and convergence, tick by tick."""

import pytest
from tests.checking.properties.scripts import HARD, STRICT, check, events_of, node, store

from ringscope.checking.properties.missing_writes import AcknowledgedWrite, find_lost_write
from ringscope.checking.properties.property import recovery_limits
from ringscope.peers.python.assumptions import Recovery

LIMITS = recovery_limits(store())

# --- replicas -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("script", "deadline"),
    [
        ("", 10 + LIMITS.write),
        ("40-42 update k b timeout", 42 + LIMITS.write),
        ("40-42 read k a", 10 + LIMITS.write),
        ("40-42 update other b", 10 + LIMITS.write),
        ("40 store 1 other b", 10 + LIMITS.write),
        ("40 store 1 k b 1", 10 + LIMITS.write),
        ("60 begin DUPLICATE 0.5", 60 + LIMITS.copies),
    ],
)
def test_misplaced_key_has_time_after_its_last_write_and_after_the_last_fault(script, deadline):
    checked = check("replicas", f"10 store 1,2 k a; {script}")
    assert checked.statuses == {0: "unchecked", 10: "open", deadline + 1: "violated"}
    assert checked.subject == ("misplaced", "k", (), None)


@pytest.mark.parametrize(
    ("script", "scenario", "status"),
    [
        ("", store(), "holds"),
        ("20 store 1 k b 1", store(), "violated"),
        ("20 store 1 k a 1", store(), "violated"),
        ("20 store 1 k a 1", node(), "holds"),
        ("20 store 1 k b 1", node(), "violated"),
        ("20 drop 1 k", store(), "violated"),
        ("20 drop 1 k; 150 store 1 k a", store(), "holds"),
        ("20 store 1 k - 1", store(), "holds"),
        ("20 crash 1", store(), "holds"),
        ("20 crash 1,2,3", store(), "unchecked"),
        ("", store(settings="REPLICAS: 2"), "violated"),
    ],
)
def test_key_is_placed_if_exactly_its_replicas_have_the_newest_version(script, scenario, status):
    assert check("replicas", f"10 store 1,2,3 k a; {script}", scenario).status == status


def test_replicas_counts_each_key_once_and_says_who_has_the_newest_version():
    verdict = check("replicas", "10 store 1,2,3 j a; 10 store 1,2,3 k a; 20 store 2 k b 1").at(20)
    assert verdict.checked == 2
    assert "belongs to peers 1, 2 and 3, but only peer 2 has its newest version. " in verdict.text


@pytest.mark.parametrize(
    ("cause", "violated_at"),
    [
        ("", 100),
        ("90-92 read k a", None),
        ("90-92 read other a", 100),
        ("90 unlist 1 2", None),
        ("90 store 1,2,3 k c 2", None),
    ],
)
def test_old_value_of_a_node_may_return_only_soon_after_a_cause(cause, violated_at):
    writes = "10 store 1,2,3 k a; 12 store 1,2,3 k b 1"
    script = f"{writes}; {cause}; 100 store 1 k a; 101 store 1,2,3 k d 3"
    assert check("replicas", script, node(recovery=STRICT)).violated_at == violated_at


# --- durability -----------------------------------------------------------------------------------

WRITE = "10-12 create k a on 1,2"
NO_DISKS = store(uses_disk=False)


@pytest.mark.parametrize(
    ("script", "scenario", "changes"),
    [
        ("30 crash 1", store(), {}),
        ("30 crash 1,2", store(), {30: "open"}),
        ("30 crash 1,2; 40 restart 1; 40 store 1 k a 1", store(), {30: "open", 40: "holds"}),
        ("30 crash 1,2; 40 start 1; 50 start 2", store(), {30: "open", 50: "violated"}),
        # A message may still be underway for three hops.
        ("30 crash 1,2", NO_DISKS, {30: "open", 33: "violated"}),
        ("30 left 1; 30 left 2", store(), {30: "open", 33: "violated"}),
        ("20 begin DELAY 2; 30 crash 1,2", NO_DISKS, {30: "open", 37: "violated"}),
        ("20 begin PAUSE 3; 30 crash 1,2; 60 end", NO_DISKS, {30: "open", 62: "violated"}),
        # A coordinator may remember the value for OPERATION_TIMEOUT, which is 10.
        ("25-27 read k a; 30 crash 1,2", NO_DISKS, {30: "open", 38: "violated"}),
        ("30 drop 1,2 k", store(), {30: "open", 43: "violated"}),
        ("30 store 1,2 k other", store(), {30: "open", 43: "violated"}),
        ("30 drop 1,2 k; 43 store 3 k a 1", store(), {30: "open", 43: "holds"}),
        ("30 drop 1,2 k; 44 store 3 k a 1", store(), {30: "open", 43: "violated"}),
        ("30 drop 1,2 k; 35 store 3 k a 2", store(), {30: "open", 43: "violated"}),
        ("30 drop 1,2 k; 35 store 3 k other 1", store(), {30: "open", 43: "violated"}),
        # A node has its recovery time in addition, and may restore the write even later.
        ("30 crash 1,2", node(), {30: "open", 51: "violated"}),
        ("30 crash 1,2; 40 start 1", node(), {30: "open", 61: "violated"}),
        ("30 crash 1,2,3", node(), {30: "open", 31: "violated"}),
        ("20 begin DROP 0.1; 30 crash 1,2", node(), {30: "open"}),
        ("30 crash 1,2; 70 store 3 k a 1", node(), {30: "open", 51: "violated", 70: "holds"}),
        ("30 crash 1,2; 35 start 1,2", node(uses_disk=True), {30: "open"}),
        ("30 crash 1,2,3; 35 start 1,2,3", node(uses_disk=True), {30: "open", 56: "violated"}),
    ],
)
def test_write_is_lost_when_no_disk_message_or_log_can_bring_it_back(script, scenario, changes):
    checked = check("durability", f"{WRITE}; {script}", scenario)
    assert checked.statuses == {0: "unchecked", 12: "holds", **changes}


@pytest.mark.parametrize(
    ("writes", "status"),
    [
        ("10-12 create k a on 2; 20-22 update k b on 1", "holds"),
        ("10-19 create k a on 1; 20-22 update k b on 2", "open"),
        ("10-20 create k a on 1; 20-22 update k b on 2", "holds"),
        ("10-25 create k a on 2; 20-22 update k b on 1", "holds"),
        ("5-15 create k a on 1 timeout; 20-22 update k b on 2", "holds"),
        ("5-21 create k a on 1 failure; 20-22 update k b on 2", "open"),
        ("5-8 create k a on 1; 6-25 update k b on 2; 20-22 update k c on 2", "open"),
        ("10-12 create k a on 2; 20-22 delete k on 2", "holds"),
        ("10-12 create k a on 1; 20-22 delete k on 2", "open"),
        ("5-7 delete k on 2; 20-22 create k a on 2", "open"),
        ("10-12 create k a; 11 store 1 k a", "holds"),
        ("10-12 create k a on 2 timeout", "unchecked"),
        ("10-12 create k a on 2 failure", "unchecked"),
    ],
)
def test_copy_covers_a_write_unless_its_own_write_had_ended_before(writes, status):
    assert check("durability", f"{writes}; 30 crash 2").status == status


@pytest.mark.parametrize(
    ("script", "scenario", "disks"),
    [
        ("30 crash 1,2,3", store(), (1, 2)),
        ("30 crash 1,2,3; 40 start 1", store(), (2,)),
        ("10 crash 3; 30 crash 1,2", node(uses_disk=True), (1, 2, 3)),
        ("9 crash 3; 30 crash 1,2", node(uses_disk=True), (1, 2)),
        ("9 crash 3; 30 crash 1,2; 31 start 3; 32 crash 3", node(uses_disk=True), (1, 2)),
    ],
)
def test_missing_write_names_the_disks_that_may_have_it(script, scenario, disks):
    checked = check("durability", f"{WRITE}; {script}", scenario)
    assert checked.subject == ("missing-write", "k", disks, None)
    assert [fix.line for fix in checked.last.cures] == [f"RESTART {disks[0]} KEEP"]
    assert {mark.kind for mark in checked.marks} == {"wait"}


def test_lost_write_is_the_acknowledged_write_that_began_last():
    script = f"{WRITE}; 14-20 update k b on 1,2; 15-17 update k c on 1,2; 30 crash 1,2"
    lost = find_lost_write(NO_DISKS, events_of(script, NO_DISKS), "k")
    assert (lost.write, lost.since, lost.gone) == (AcknowledgedWrite(15, 17, 3), 30, 30)
    checked = check("durability", script, NO_DISKS)
    assert (checked.subject, checked.last.checked) == (("lost-write", "k", (), None), 3)


def test_write_that_was_never_stored_is_lost_only_for_the_built_in_store():
    assert check("durability", "10-12 create k a").status == "violated"
    assert check("durability", f"5-7 create j a; {WRITE}", node()).status == "unchecked"


def misses(first, result="failure", peers=(1, 2, 3)):
    """Return a read of key k at each peer. The first begins in tick `first`."""
    return "; ".join(
        f"{first + index}-{first + index + 1} read k {result} via {peer}"
        for index, peer in enumerate(peers)
    )


@pytest.mark.parametrize(
    ("reads", "status"),
    [
        ("", "unchecked"),
        ("12-13 read k b", "holds"),
        ("11-13 read k b", "unchecked"),
        ("12-13 read k b timeout", "unchecked"),
        ("12-13 read k b; 20 crash 3", "unchecked"),
        ("20 crash 3; 20-21 read k b", "holds"),
        ("12-13 read k b; 20-22 update k c", "unchecked"),
        ("12-13 read k b; 20-22 create j c", "unchecked"),
        (misses(32), "violated"),
        (misses(31), "unchecked"),
        (misses(32, "a"), "violated"),
        (misses(32, "computed"), "unchecked"),
        (misses(32, peers=(1, 2, 2)), "unchecked"),
        (f"6-9 update k c timeout; {misses(32, 'c')}", "holds"),
        (f"14-15 update k c failure; {misses(32, 'c')}", "unchecked"),
        (f"14-15 delete k; {misses(40)}", "holds"),
        (f"{misses(32, peers=(1, 2))}; 40-41 read k b; {misses(50, peers=[3])}", "holds"),
        (f"{misses(32, peers=(1, 2))}; 40-41 update k c; {misses(70, peers=[3])}", "unchecked"),
        (
            f"{misses(32, peers=(1, 2))}; 40 begin PAUSE 1; 41 end; {misses(70, peers=[3])}",
            "unchecked",
        ),
    ],
)
def test_write_outside_the_store_is_lost_if_every_peer_misses_it_after_recovery(reads, status):
    script = f"3-5 create k a; 10-12 update k b; {reads}"
    assert check("durability", script, node(recovery=STRICT)).status == status


@pytest.mark.parametrize(("uses_disk", "status"), [(False, "violated"), (True, "unchecked")])
def test_missed_write_is_not_lost_while_a_crashed_peer_has_a_disk(uses_disk, status):
    scenario = node(recovery=STRICT._replace(tolerates=1), uses_disk=uses_disk)
    script = f"10-12 create k a; 15 crash 3; {misses(40, peers=(1, 2))}"
    assert check("durability", script, scenario).status == status


# --- convergence ----------------------------------------------------------------------------------

DIFFERENT = "10 store 1,3 k a; 10 store 2 k b"
TOLERANT = node(recovery=Recovery(tolerates=1, ticks=20))


@pytest.mark.parametrize(
    ("script", "scenario", "changes"),
    [
        ("", node(), {30: "violated"}),
        ("30 store 2 k a", node(), {30: "holds"}),
        ("31 store 2 k a", node(), {30: "violated", 31: "holds"}),
        ("31 store 2 k a", node(recovery=HARD), {30: "violated"}),
        ("20 store 2 k c", node(), {30: "violated"}),
        ("20 drop 2 k", node(), {30: "violated"}),
        ("20-22 update k c", node(), {42: "violated"}),
        ("20-22 read k a", node(), {30: "violated"}),
        ("20 store 1 j a; 20 store 2 j b", node(), {30: "violated"}),
        ("20 begin PAUSE 1; 50 end", node(), {70: "violated"}),
        ("20 crash 3", node(), {}),
        ("20 crash 3", TOLERANT, {40: "violated"}),
        ("20 crash 2", node(), {20: "holds"}),
        ("20 crash 2; 20 start 2", node(), {40: "violated"}),
    ],
)
def test_copies_must_be_equal_after_the_recovery_time(script, scenario, changes):
    checked = check("convergence", f"{DIFFERENT}; {script}", scenario)
    assert checked.statuses == {0: "unchecked", 10: "open", **changes}


@pytest.mark.parametrize(
    ("script", "scenario", "status"),
    [
        ("10 store 1,2,3 k a", node(), "holds"),
        ("10 store 1,2,3 k a; 20 drop 1,2,3 k", node(), "unchecked"),
        ("10 store 1,2,3 k a; 20 crash 2,3", node(), "unchecked"),
        ("10 store 1,2,3 k a; 10 store 1 j a", node(), "unchecked"),
        ("10 store 1,2 k a; 15-16 read k failure via 3", node(), "unchecked"),
        ("10 store 1,2 k a; 15-15 read k failure via 3", node(), "violated"),
        ("10 store 1,2 k a", node(uses_ring=True), "violated"),
        ("10 store 1,2 k {1:2,3:4}; 10 store 3 k {3:4,1:2}", node(), "holds"),
        ("10 store 1,2 k {1:2,3:4}; 10 store 3 k {3:2,1:4}", node(), "violated"),
        ("10 store 1,2 k {a}; 10 store 3 k {b}", node(), "violated"),
        ("10 store 1,2 k 1.0; 10 store 3 k 1e0", node(), "violated"),
    ],
)
def test_convergence_compares_the_peers_that_are_responsible_for_a_key(script, scenario, status):
    assert check("convergence", script, scenario).status == status


def test_convergence_names_the_key_and_groups_the_peers_by_value():
    checked = check("convergence", f"5 store 1,2,3 j a; {DIFFERENT}", node())
    assert (checked.subject, checked.last.checked) == (("copies-differ", "k", (), None), 2)
    assert "peers 1 and 3 have 'a' and peer 2 has 'b'" in checked.last.text


@pytest.mark.parametrize(
    ("tick", "change", "recovery", "status"),
    [
        (32, "store 1 k a", STRICT, "violated"),
        (31, "store 1 k a", STRICT, "holds"),
        (32, "store 1 k new", STRICT, "holds"),
        (32, "drop 1 k", STRICT, "holds"),
        (32, "store 1 k a", Recovery(ticks=20), "holds"),
    ],
)
def test_equal_copies_may_differ_again_only_for_a_new_value(tick, change, recovery, status):
    script = f"10 store 1,2,3 k a; 12 store 1,2,3 k b; {tick} {change}; 33 store 1 k b"
    assert check("convergence", script, node(recovery=recovery)).status == status


@pytest.mark.parametrize(
    ("reads", "status"),
    [
        ("32-33 read k a; 40-41 read k a via 2", "holds"),
        ("32-33 read k a; 40-41 read k b via 2", "violated"),
        ("32-33 read k a; 40-41 read k failure via 2", "violated"),
        ("32-33 read k a; 40-41 read k timeout via 2", "unchecked"),
        ("32-33 read k failure; 40-41 read k failure via 2", "unchecked"),
        ("31-33 read k a; 40-41 read k b via 2", "unchecked"),
        ("32-33 read k a; 40-41 read k b", "unchecked"),
        ("32-33 read j a; 40-41 read j b via 2", "unchecked"),
        ("32-33 read k a; 35-36 update k b; 70-71 read k b via 2", "unchecked"),
        ("5 store 1,2,3 k a; 32-33 read k a; 40-41 read k b via 2", "holds"),
    ],
)
def test_node_without_a_store_converges_if_late_reads_at_different_peers_agree(reads, status):
    checked = check("convergence", f"10-12 create k a; {reads}", node(recovery=STRICT))
    assert checked.status == status
    if status == "violated":
        assert checked.subject == ("wrong-answer", "k", (2,), 3)
