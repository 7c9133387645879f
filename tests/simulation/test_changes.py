"""The store keeps its guarantees while many peers come and go at once, and writers crowd."""

from pathlib import Path

import pytest

from ringscope.analysis.search.guarantees import first_violation
from ringscope.checking.properties import judge_run
from ringscope.events import OperationEnded
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import load_scenario, parse_scenario
from shortcuts import run


def load(name, **settings):
    return load_scenario(Path(__file__).parent / "changes" / f"{name}.conf").with_(**settings)


def scenario(peers, *lines, ticks=200, **settings):
    text = f"MAX_NNB: {peers}\nTICKS: {ticks}\n" + "".join(f"AT {line}\n" for line in lines)
    return parse_scenario(text, "changes").with_(**settings)


def results(scenario):
    """Return by transaction the value of each operation, or its outcome unless it succeeded."""
    cluster, ended = Cluster(scenario, trace=False), []
    while not cluster.finished:
        ended += [event for event in cluster.step() if isinstance(event, OperationEnded)]
    ended.sort(key=lambda event: event.transaction)
    return [event.value if event.outcome == "success" else event.outcome for event in ended]


def at(scenario, tick):
    cluster = Cluster(scenario, trace=False)
    while cluster.tick <= tick:
        cluster.step()
    return cluster


#: The state at the end of each scenario, as release 0.6 computed it.
BROKE_RULES_6 = {
    "stale-read-after-rejoin": "bb6620b86d8e86b4",
    "growth-one-copy": "3278d481dd08d6ed",
    "growth-slow-network": "44c39fc558efbefe",
    "leave-together": "ce72b4396cedf507",
    "lonely-restart": "12f0bed2777b66f8",
}


@pytest.mark.parametrize("name", BROKE_RULES_6)
def test_scenarios_failing_under_rules_6_violate_no_property_under_the_newest_rules(name):
    assert [verdict.name for verdict in judge_run(load(name)) if not verdict.kept] == []


@pytest.mark.parametrize("name", BROKE_RULES_6)
def test_rules_6_keep_their_recorded_state_hashes_and_violate_consistency(name):
    old = load(name, rules=6)
    assert first_violation(old, old.seed).property == "consistency"
    assert state_hash(run(old, trace=False)) == BROKE_RULES_6[name]


@pytest.mark.slow
def test_a_rejoin_under_loss_is_consistent_with_every_seed():
    seeds, lossy = range(150), load("rejoin-under-loss")
    assert any(first_violation(lossy.with_(rules=6), seed) for seed in seeds)
    assert [seed for seed in seeds if first_violation(lossy, seed)] == []


# --- hand-over ---


def test_the_store_survives_the_replacement_of_all_peers():
    joins, leaves = [f"40 JOIN {p}" for p in (4, 5, 6)], [f"42 LEAVE {p}" for p in (1, 2, 3)]
    lines = ["20 CREATE tea old", *joins, *leaves, "70 READ tea", "70 CREATE oak new"]
    assert results(scenario(3, *lines)) == ["old", "old", "new"]


def test_the_last_member_hands_over_an_empty_store_to_newcomers():
    lines = ["20 READ tea", "40 JOIN 2", "40 JOIN 3", "42 LEAVE 1", "70 CREATE tea new"]
    assert results(scenario(1, *lines)) == ["failure", "new"]


def test_a_leaving_peer_stays_until_its_only_copy_is_handed_over():
    holder, successor, _ = at(scenario(10), 30).replicas("tea")
    lines = [f"30 CUT BETWEEN {holder} AND {successor} UNTIL 150", f"40 LEAVE {holder}"]
    cut = scenario(10, "20 CREATE tea old", *lines, "180 READ tea", replicas=1)
    assert at(cut, 149).state_of(holder) == "leaving"
    assert results(cut) == ["old", "old"]


def test_a_late_confirmation_from_a_leaving_peer_does_not_lose_the_only_copy():
    lines = ["18 LEAVE 2", "20 CREATE tea old VIA 3", "29 JOIN 2"]
    lines += ["31 DELAY 4 BETWEEN 3 AND 2 UNTIL 41", "42 LEAVE 2", "60 READ tea"]
    assert results(scenario(3, *lines, replicas=1)) == ["old", "old"]


@pytest.mark.parametrize("lost_goodbye", [[], ["32 CUT FROM 3 TO 2 UNTIL 37"]])
def test_a_rejoined_peer_takes_over_the_copies_of_a_leaving_peer(lost_goodbye):
    lines = ["20 CREATE tea old", "30 CUT FROM 2 TO 1 UNTIL 46", "30 LEAVE 2", "30 LEAVE 3"]
    lines += [*lost_goodbye, "38 JOIN 3", "45 LEAVE 1", "100 READ tea"]
    assert results(scenario(3, *lines, replicas=1)) == ["old", "old"]


def test_under_rules_7_a_new_replica_awaits_a_cut_off_replica_while_reads_succeed():
    lines = ["20 CREATE tea old", "30 FAIL 7", "30 CUT BETWEEN 10 AND 4", "90 READ tea VIA 1"]
    cut = scenario(10, *lines, rules=7)
    assert at(cut, 90).nodes[10 - 1].hand_over.awaited("tea") == [4]
    assert results(cut) == ["old", "old"]


def test_a_join_sends_hand_over_requests_only_to_ring_neighbours():
    cluster, asked = at(scenario(100, "50 CREATE tea old", "60 JOIN 101"), 59), set()
    while cluster.tick < 90:
        cluster.step()
        asked |= {
            to
            for _, to, message in cluster.network.store_sent
            if message.kind == "hand-over-request"
        }
    assert len(asked) == 5
    assert not cluster.nodes[-1].hand_over.pending


# --- founding ---


@pytest.mark.parametrize("cut_off", [(3,), (1, 2), (1, 2, 3)])
@pytest.mark.parametrize("disk", ["", " KEEP"])
def test_peers_that_restart_cut_off_give_no_answer(cut_off, disk):
    lines = ["20 CREATE tea old", f"41 PARTITION {','.join(map(str, cut_off))} UNTIL 150"]
    lines += [line for p in cut_off for line in (f"40 FAIL {p}", f"45 RESTART {p}{disk}")]
    via = f"VIA {cut_off[0]}"
    lines += [f"110 READ tea {via}", f"120 CREATE oak new {via}", f"190 READ tea {via}"]
    silence = ["timeout"] * 2 if len(cut_off) > 1 else []  # one alone is no member
    assert results(scenario(5, *lines)) == ["old", *silence, "old"]


def test_a_restarted_isolated_introducer_does_not_start_a_second_store():
    lines = ["1 FAIL 1", "100 CREATE tea old", "119 PARTITION 1 UNTIL 150", "120 RESTART 1"]
    assert results(scenario(4, *lines, "130 CREATE tea new VIA 1")) == ["old"]


def test_gossip_of_a_dead_peer_does_not_end_the_search_for_the_group():
    cluster = at(load("ghost-group"), 79 + 52)
    rings = {cluster.group.ring(peer - 1).listed for peer in cluster.live_members()}
    assert rings == {frozenset({2, 3, 5, 6, 9})}


def power_failure(peers, last=120):
    lines = ["60 CREATE k v", *(f"100 FAIL {peer}" for peer in range(1, peers + 1))]
    lines += [f"120 RESTART {peer} KEEP" for peer in range(1, peers)]
    lines += [f"{last} RESTART {peers} KEEP", "150 READ k", "220 READ k"]
    return scenario(peers, *lines, ticks=240)


@pytest.mark.parametrize("peers", [1, 2, 60])
def test_the_group_is_complete_20_ticks_after_restarting_from_a_power_failure(peers):
    cluster = at(power_failure(peers), 140)
    assert {len(cluster.group.ring(peer).members) for peer in range(peers)} == {peers}
    assert results(power_failure(peers)) == ["v", "v", "v"]


def test_after_a_power_failure_only_rules_7_wait_for_a_single_peer():
    assert results(power_failure(5, last=180)) == ["v", "v", "v"]
    assert results(power_failure(5, last=180).with_(rules=7)) == ["v", "timeout", "v"]


# --- crowds ---


@pytest.mark.parametrize("burst", [6, 100])
def test_a_burst_of_updates_and_all_later_updates_succeed_in_order(burst):
    ticks = [30] * burst + [*range(33, 151, 3)]
    lines = [f"{tick} UPDATE tea v{number}" for number, tick in enumerate(ticks)]
    values = [f"v{number}" for number in range(len(ticks))]
    crowded = scenario(3, "20 CREATE tea old", *lines, "160 READ tea")
    assert results(crowded) == ["old", *values, values[-1]]


def test_a_burst_of_creates_and_deletes_causes_no_later_timeouts():
    ticks = [30] * 12 + [*range(42, 151, 3)]
    lines = [f"{t} {'DELETE tea' if n % 2 else 'CREATE tea v'}" for n, t in enumerate(ticks)]
    ended = results(scenario(3, *lines))
    assert ended[:4] == ["v", None, "v", None]
    assert "timeout" not in ended[12:]


@pytest.mark.parametrize("gap", [0, 1, 3])
@pytest.mark.parametrize("asked", ["READ tea", "UPDATE tea new", "DELETE tea"])
def test_clients_do_not_preempt_each_other_when_repairing_a_contested_copy(asked, gap):
    lines = ["8 CREATE tea old VIA 2", "10 DELAY 3 BETWEEN 1 AND OTHERS UNTIL 15"]
    lines += ["10 DELETE tea VIA 2", "10 UPDATE tea other VIA 2"]
    crowded = scenario(2, *lines, *(f"{40 + n * gap} {asked}" for n in range(8)))
    assert at(crowded, 39).store_node(2).replica.is_contested("tea")
    assert results(crowded)[3:] == ["failure"] * 8


def half_created(peers, *lines, ticks=90, **settings):
    """Only peer 1 stores coffee.  The others have promised the key to a create that gives up.

    Of two peers, the second gets a contested copy at tick 49, and would repair it at tick 76.
    """
    creates = ["24 CREATE coffee first VIA 1", "26 CREATE coffee second VIA 1"]
    delay = "26 DELAY 4-8 BETWEEN 1 AND OTHERS UNTIL 34"
    return scenario(peers, delay, *creates, *lines, ticks=ticks, seed=425, **settings)


@pytest.mark.parametrize(
    ("write", "result"), [("UPDATE coffee third", "third"), ("DELETE coffee", None)]
)
def test_a_repair_does_not_block_a_write_in_flight(write, result):
    race = half_created(2, "57 READ coffee VIA 1", f"58 {write} VIA 1")
    assert results(race)[2:] == [result or "failure", result]
    assert results(race.with_(rules=8))[2:] == ["first", "timeout"]


def test_a_repair_is_not_starved_by_refused_creates():
    creates = [f"{tick} CREATE coffee v{tick} VIA 2" for tick in range(58, 70)]
    assert results(half_created(2, "57 READ coffee VIA 1", *creates))[2:] == [
        "first",
        *["failure"] * 12,
    ]


@pytest.mark.parametrize(
    ("peers", "lines"),
    [
        (2, ["58 READ coffee VIA 1", "59 READ coffee VIA 2"]),  # behind the repair of a client
        (2, ["74 READ coffee VIA 2"]),  # behind that of a replica
        (3, ["40 CUT BETWEEN 2 AND 1", "64 READ coffee VIA 2"]),  # peer 2 rejects the write-back
    ],
)
def test_a_read_meeting_an_abandoned_promise_succeeds_within_three_rounds(peers, lines):
    hasty = half_created(peers, *lines, operation_timeout=6)
    assert results(hasty)[-1] == "first"
    assert results(hasty.with_(rules=8))[-1] == "timeout"


@pytest.mark.parametrize(
    ("timeout", "expected"),
    [(5, ["timeout", "timeout", "timeout", "third"]), (6, ["first", "first", "third", "third"])],
)
def test_with_no_time_for_three_rounds_a_key_behind_a_cut_is_unreadable_until_written(
    timeout, expected
):
    lines = ["30 CUT BETWEEN 1 AND 2", "300 READ coffee VIA 2", "320 READ coffee VIA 2"]
    lines += ["340 UPDATE coffee third VIA 2", "350 READ coffee VIA 2"]
    hasty = half_created(3, *lines, ticks=360, operation_timeout=timeout)
    assert results(hasty)[2:] == expected
    healed = ["30 CUT BETWEEN 1 AND 2 UNTIL 250", lines[1]]
    assert results(half_created(3, *healed, ticks=310, operation_timeout=timeout))[-1] == "first"


def test_reads_with_overlapping_repairs_do_not_time_out():
    assert results(load("repairs-out-of-step"))[-2:] == ["failure", "failure"]


def test_replicas_with_leases_for_different_writers_cause_no_lasting_timeouts():
    crowded = load("leases-out-of-step")
    assert "timeout" not in results(crowded)[-15:]
    assert results(crowded.with_(rules=8))[-15:].count("timeout") > 10


def test_updates_stop_timing_out_after_a_waiting_delete_expires():
    lines = ["8 CREATE tea old", "11 UPDATE tea new", "11 DELETE tea", "14 DELETE tea"]
    lines += [f"{tick} UPDATE tea v{tick}" for tick in range(17, 60, 3)]
    crowded = scenario(2, "11 CUT FROM 1 TO 2 UNTIL 18", *(f"{line} VIA 1" for line in lines))
    assert "timeout" not in results(crowded)[-10:]


def test_reads_with_a_read_quorum_of_1_do_not_go_back_in_time():
    lines = ["20 CREATE tea old", "30 UPDATE tea new VIA 1", "32 CUT FROM 1 TO 3 UNTIL 60"]
    lines += ["34 READ tea VIA 1", "39 CUT FROM 2 TO 3 UNTIL 60", "40 READ tea VIA 3"]
    weak = scenario(3, *lines, read_quorum=1, write_quorum=3)
    assert results(weak.with_(rules=6))[2:] == ["new", "old"]
    assert "old" not in results(weak)[2:]


def test_a_copy_is_not_dropped_on_confirmation_by_former_replicas():
    assert results(load("dropped-in-a-crowd")) == ["old", "old"]
    assert results(load("dropped-in-a-crowd", rules=9)) == ["old", "failure"]
