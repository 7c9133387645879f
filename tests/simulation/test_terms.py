"""A peer that the group went on without serves nothing old, by what a real peer can know."""

import pytest
from tests.simulation.test_availability import outage, progress
from tests.simulation.test_changes import at, load, results, scenario

from ringscope.analysis.search.guarantees import first_violation
from ringscope.analysis.why.operation import WhyOperation
from ringscope.events import WaitChanged
from ringscope.peers.ring import Ring
from ringscope.peers.store.hand_over import MANY_MEMBERS, State
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs
from shortcuts import run

REBOOT = [f"46 FAIL {peer}" for peer in (2, 3, 4)]
REBOOT += [f"47 RESTART {peer} KEEP" for peer in (2, 3, 4)]


@pytest.mark.parametrize("absence", ["PAUSE 1", "CUT FROM 1 TO OTHERS"])
def test_a_peer_unreachable_while_all_others_rebooted_serves_no_old_value(absence):
    lines = ["30 CREATE coffee old", f"45 {absence} UNTIL 93", *REBOOT]
    lines += ["80 CUT BETWEEN 2 AND 3 UNTIL 105", "80 UPDATE coffee new VIA 3"]
    setup = scenario(4, *lines, "94 READ coffee VIA 1", ticks=130)
    assert results(setup.with_(rules=8)) == ["old", "new", "old"]
    assert results(setup) == ["old", "new", "new"]


def test_a_resumed_peer_adopts_the_new_term_without_a_client_request():
    setup = scenario(4, "30 CREATE k a", "45 PAUSE 1 UNTIL 93", *REBOOT)

    def status(tick):
        cluster = at(setup, tick)
        return [(node.hand_over.recovery.term, node.hand_over.state) for node in cluster.nodes]

    assert status(60) == [(0, State.SERVING), *[(0, State.RECOVERING)] * 3]
    survivor, *others = status(90)
    assert survivor == (0, State.SERVING) != others[0]
    assert status(105) == [(others[0][0], State.SERVING)] * 4


#: The state at the end as release 0.9 computed it.
UNDER_RULES_8 = {
    "paused-survivor": "be6f87e375a3f325",
    "forget-then-outage": "f068bf31a7a7ea30",
    "lost-disk-unnamed": "7cb1d9db61ccb66d",
    "lone-peer-reboots": "120dc96b9622a1a0",
    "leave-while-waiting": "dd71845fbd1d318c",
}


@pytest.mark.parametrize("name", UNDER_RULES_8)
def test_rules_8_keep_their_recorded_state_hashes(name):
    assert state_hash(run(load(name, rules=8), trace=False)) == UNDER_RULES_8[name]


LEFT_ALONE = ["20 CREATE k a", "40 FAIL 2", "40 FAIL 3"]


def test_the_state_of_a_peer_does_not_depend_on_restarts_of_unreachable_peers():
    lines = [*LEFT_ALONE, "40 CUT BETWEEN 2,3 AND OTHERS", "100 JOIN 4"]
    restarts = ["70 RESTART 2 KEEP", "70 RESTART 3 KEEP"]

    def state_of_peer_1(*more):
        node = at(scenario(3, *lines, *more), 150).nodes[0]
        return state_hash([node, node.hand_over.recovery.roster])

    assert state_of_peer_1() == state_of_peer_1(*restarts)


def test_the_state_after_a_lost_disk_does_not_depend_on_earlier_history():
    def state_of_peer_3(*past):
        lines = ["20 CREATE k a", *past, "100 FAIL 3", "100 CUT BETWEEN 3 AND OTHERS"]
        cluster = at(scenario(3, *lines, "101 RESTART 3"), 110)
        return cluster.state_of(3), state_hash(cluster.nodes[2].hand_over)

    assert state_of_peer_3() == state_of_peer_3("40 FAIL 1", "40 FAIL 2")


@pytest.mark.parametrize(("disk", "answer"), [("KEEP", "a"), ("", "timeout")])
def test_peers_that_were_removed_long_ago_are_awaited_only_if_a_disk_is_lost(disk, answer):
    lines = ["20 CREATE k a", "40 FAIL 4", "40 FAIL 5", *(f"100 FAIL {peer}" for peer in (1, 2, 3))]
    lines += ["105 RESTART 1 KEEP", "105 RESTART 2 KEEP", f"105 RESTART 3 {disk}", "180 READ k"]
    assert results(scenario(5, *lines)) == ["a", answer]


def test_a_single_missing_peer_is_not_awaited_after_a_recent_forget():
    assert results(load("forget-then-outage")) == ["green", "green"]
    assert progress(load("forget-then-outage")).standing == "holds"


@pytest.mark.parametrize(("crash", "answer"), [(25, "a"), (40, "timeout")])
def test_a_missing_peer_is_awaited_if_the_forgotten_peer_was_still_listed(crash, answer):
    lines = ["15 CREATE k a", f"{crash} FAIL 5", "55 FORGET 5"]
    lines += [f"60 FAIL {peer}" for peer in (1, 2, 3, 4)]
    lines += [f"70 RESTART {peer} KEEP" for peer in (1, 2, 3)]
    setup = scenario(5, *lines, "180 READ k")
    assert results(setup) == ["a", answer]
    assert first_violation(setup, setup.seed) is None


def explanation(name):
    found = WhyOperation(2).answer(RunInputs.of(load(name)).rerun())
    return " ".join([found.answer, *found.notes])


def test_a_wait_with_a_known_end_gets_no_suggested_fix():
    text, scenario = explanation("needless-cure"), load("needless-cure")
    wait = at(scenario, 66).store_node(3).hand_over.outage_wait()
    assert "FORGET" not in text
    assert f"continues by itself at tick {wait.ends_at}" in text
    assert at(scenario, wait.ends_at + 3).store_node(1).hand_over.state is State.SERVING


def test_the_explanation_of_a_wait_names_the_lost_disk():
    for text in (explanation("lost-disk-unnamed"), progress(load("lost-disk-unnamed")).text):
        assert "peer 1 came back without its disk" in text


MANY = 2 * MANY_MEMBERS
BACK = range(1, MANY - 4)


@pytest.mark.slow
def test_a_long_wait_of_many_peers_needs_few_requests_and_the_first_member_answers_no_polls():
    cluster, waits, sent = Cluster(outage(MANY, BACK, ticks=400)), [], []
    while not cluster.finished:
        waits += [event for event in cluster.step() if isinstance(event, WaitChanged)]
        for source, to, message in cluster.network.store_sent:
            sent.append((cluster.tick, source, to, message.kind))
    assert sum(kind == "hand-over-request" for *_, kind in sent) < len(BACK) ** 2
    assert {tuple(wait.awaited) for wait in waits} == {tuple(range(MANY - 4, MANY + 1))}

    late = {(source, to, kind) for tick, source, to, kind in sent if tick > 150}
    polling = {source for source, to, kind in late if (to, kind) == (1, "hand-over-request")}
    assert polling == {*BACK[1:]}
    assert {to for _, to, kind in late if kind == "hand-over"} == {1}


@pytest.mark.slow
@pytest.mark.parametrize(
    "fix",
    [
        [f"130 FORGET {peer}" for peer in range(MANY - 4, MANY + 1)],
        [f"110 RESTART {peer} KEEP" for peer in range(MANY - 4, MANY)],
    ],
)
def test_a_long_wait_of_many_peers_ends_after_forget_or_restart(fix):
    assert results(outage(MANY, BACK, *fix)) == ["a", "a"]


@pytest.mark.slow
def test_a_single_survivor_admits_many_restarted_peers():
    lines = ["30 CREATE k a", *(f"60 FAIL {peer}" for peer in range(1, MANY))]
    setup = scenario(MANY, *lines, *(f"100 RESTART {peer} KEEP" for peer in BACK))
    cluster = at(setup, 150)
    assert {cluster.store_node(peer).hand_over.state for peer in BACK} == {State.SERVING}


def test_forgotten_peers_do_not_serve_old_values_after_restarting():
    lines = ["20 CREATE k a", "30 FAIL 3", "30 FAIL 4", "90 FAIL 1", "90 FAIL 2", "91 FORGET 1"]
    lines += ["91 FORGET 2", "95 RESTART 3 KEEP", "95 RESTART 4 KEEP", "120 UPDATE k b"]
    lines += ["130 FAIL 3", "130 FAIL 4", "135 RESTART 1 KEEP", "135 RESTART 2 KEEP", "180 READ k"]
    assert results(scenario(4, *lines)) == ["a", "b", "timeout"]


def test_a_peer_adopts_the_new_term_even_if_cut_off_from_its_fellow_replicas():
    neighbours, others = ",".join(map(str, Ring(range(1, 9), 3).shared_ranges(8))), range(1, 8)
    lines = ["30 CREATE k a", "45 CUT FROM 8 TO OTHERS UNTIL 93", f"80 CUT FROM {neighbours} TO 8"]
    lines += [f"46 FAIL {peer}" for peer in others] + [f"47 RESTART {peer} KEEP" for peer in others]
    hand_overs = [node.hand_over for node in at(scenario(8, *lines), 130).nodes]
    assert len({hand_over.recovery.term for hand_over in hand_overs}) == 1
    assert hand_overs[7].state is State.SERVING


@pytest.mark.slow
@pytest.mark.parametrize("reboot", [90, 93])
def test_all_peers_serve_again_despite_a_reboot_at_the_start_of_a_term(reboot):
    lines = f"{reboot} FAIL 9", f"{reboot} RESTART 9 KEEP"
    cluster = at(outage(MANY, range(1, MANY), *lines), 130)
    assert {cluster.store_node(peer).hand_over.state for peer in range(1, MANY)} == {State.SERVING}
