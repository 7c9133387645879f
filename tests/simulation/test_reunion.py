"""Live peers form one group in time, whichever peers have crashed, judged by `models.reunion`."""

from collections import Counter

import pytest

import ringscope as rs
from models import reunion
from models.reunion import RandomRun, allowed_ticks, check_runs, outcome_of
from ringscope.events import MessagesSent, OperationStarted, TickEnded
from ringscope.peers.store.recovery import OutageRecovery
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.store_host import StoreHost
from ringscope.simulation.scenario import parse_scenario
from zoo.planting import Change, planted


def conf(peers, ticks, *lines, seed=1, rules=12):
    settings = f"MAX_NNB: {peers}", f"TICKS: {ticks}", f"SEED: {seed}", f"RULES: {rules}"
    return "\n".join([*settings, *(line if ":" in line else f"AT {line}" for line in lines)])


def crashes(tick, peers):
    return [f"{tick} FAIL {peer}" for peer in peers]


def events_of(text, kind, trace=False):
    cluster, found = Cluster(parse_scenario(text, "reunion"), trace=trace), []
    while not cluster.finished:
        found += [event for event in cluster.step() if type(event) is kind]
    return found


def test_the_deadline_of_the_model_is_that_of_the_manual():
    assert [allowed_ticks(peers, "GOSSIP") for peers in (10, 100)] == [52, 64]


@pytest.mark.parametrize("peers", [10, 30, pytest.param(100, marks=pytest.mark.slow)])
def test_the_group_forms_soon_after_the_last_start_although_the_introducer_has_crashed(peers):
    last_start = (peers - 1) // 4
    assert outcome_of(conf(peers, 150, "1 FAIL 1")).wrong_until < last_start + 15
    assert outcome_of(conf(peers, 150, "1 FAIL 1", rules=11)).wrong_until > 100


@pytest.mark.parametrize("peers", [10, pytest.param(30, marks=pytest.mark.slow)])
def test_two_survivors_find_each_other_within_one_search_after_a_cut(peers):
    lines = *crashes(40, range(3, peers + 1)), "80 CUT BETWEEN 1 AND 2 UNTIL 120"
    for seed in range(30, 40):
        assert 120 <= outcome_of(conf(peers, 180, *lines, seed=seed)).wrong_until <= 132


@pytest.mark.slow
@pytest.mark.parametrize("survivors", [2, 10])
def test_the_survivors_of_a_hundred_peers_do_not_remove_each_other(survivors):
    def removals(rules):
        lines = crashes(50, range(survivors + 1, 101))
        confs = (conf(100, 115, *lines, seed=seed, rules=rules) for seed in range(4))
        return sum(outcome_of(text).removed_alive for text in confs)

    assert removals(12) == 0 < removals(11)


@pytest.mark.parametrize(
    "seeds",
    [
        pytest.param(range(25), marks=pytest.mark.slow),
        pytest.param(range(25, 500), marks=pytest.mark.release),
    ],
)
@pytest.mark.parametrize("membership", ["GOSSIP", "ALL_TO_ALL"])
def test_no_random_run_misses_the_deadline_or_confirms_conflicting_creates(membership, seeds):
    report = check_runs((RandomRun(seed, membership) for seed in seeds), 12)
    assert (report.late, report.conflicting) == ([], [])
    assert report.created > len(seeds)


@pytest.mark.slow
def test_the_model_finds_missed_deadlines_under_rules_11():
    assert reunion.main(["8", "--rules", "11"]) == 1


def test_two_groups_merge_through_the_only_link_between_them():
    lines = "20 CUT BETWEEN 1,3 AND 4,5,6", "20 CUT BETWEEN 2 AND 4,6"
    text = conf(6, 160, *lines, "20 CUT BETWEEN 2 AND 5 UNTIL 60")
    cluster = Cluster(parse_scenario(text, "bridge"), trace=False)
    lists = []
    while not cluster.finished:
        cluster.step()
        lists.append(int((cluster.group.last_seen[0] >= 0).sum()))
    assert (lists[59], max(lists[60:])) == (3, 6)


# --- two groups at the same time ---

#: Peer 3 finds peer 2, and peer 9 finds peer 8. The two pairs meet only at their next attempt.
TWO_GROUPS = conf(
    12, 60, "STARTS_PER_TICK: 12", *crashes(0, (1, 4, 5, 6, 7, 10, 11, 12)),
    *(f"{tick} CREATE k{tick} v{via} VIA {via}" for tick in range(6, 20) for via in (2, 8)),
)  # fmt: skip


def test_of_two_groups_that_form_at_the_same_time_only_one_confirms_a_create():
    rings = {tuple(sorted(start.replicas)) for start in events_of(TWO_GROUPS, OperationStarted)}
    assert {(2, 3), (8, 9)} <= rings
    assert {*outcome_of(TWO_GROUPS).created.values()} == {1}


def test_both_groups_confirm_a_create_if_the_second_does_not_wait_for_the_founders():
    founds_at_once = Change(StoreHost._found, "len(founders) >= expected", "True")
    with planted(founds_at_once):
        assert {*outcome_of(TWO_GROUPS).created.values()} == {1}
    ignores_absent_peers = Change(OutageRecovery._may_have_served, "- ring.listed", "- roster")
    with planted(founds_at_once, ignores_absent_peers):
        assert max(outcome_of(TWO_GROUPS).created.values()) == 2


# --- messages ---


def sent_by_tick(text):
    return [event.sent for event in events_of(text, TickEnded)]


@pytest.mark.parametrize("peers", [1, 3, 10, 60])
@pytest.mark.parametrize("lines", [(), ("STARTS_PER_TICK: 60",), ("FANOUT: 1",), ("JOIN",)])
def test_a_group_without_faults_sends_the_same_messages_as_under_rules_11(peers, lines):
    lines = [f"40 JOIN {peers + 1}" if line == "JOIN" else line for line in lines]
    assert sent_by_tick(conf(peers, 80, *lines)) == sent_by_tick(conf(peers, 80, *lines, rules=11))


def test_a_group_without_faults_sends_fewer_all_to_all_messages_than_under_rules_11():
    old, new = (sent_by_tick(conf(20, 80, "MEMBERSHIP: ALL_TO_ALL", rules=n)) for n in (11, 12))
    assert all(now <= before for now, before in zip(new, old, strict=True))
    assert new[-1] == 20 * 19


@pytest.mark.parametrize("crashed", [(7,), (1, 2, 3), (2, 4, 6, 8, 10), (1, 2, 3, 4, 5, 6, 7, 9)])
def test_a_group_contacts_each_missing_peer_once_in_ten_ticks(crashed):
    sent = events_of(conf(10, 120, *crashes(40, crashed)), MessagesSent, trace=True)
    targets = Counter(peer for event in sent if event.tick >= 90 for peer in event.targets)
    assert [targets[peer] for peer in crashed] == [3] * len(crashed)


@pytest.mark.slow
def test_a_peer_contacts_at_most_251_peers_at_once_and_still_reaches_the_last_one():
    lines = "STARTS_PER_TICK: 600", *crashes(30, range(3, 601)), "30 PARTITION 1 | 2 UNTIL 80"
    text = conf(600, 130, *lines)
    sent = events_of(text, MessagesSent, trace=True)
    per_turn = [max(Counter(event.sources).values(), default=0) for event in sent[55:]]
    assert max(per_turn) in (251, 252)
    cluster = Cluster(parse_scenario(text, "large"), trace=False)
    while not cluster.finished:
        cluster.step()
    assert (cluster.group.last_seen[:2, :2] >= 0).all()


def test_a_restarted_peer_is_a_member_after_one_round_trip_although_the_introducer_is_down():
    text = conf(10, 80, *crashes(20, (1, 7)), "60 RESTART 7")
    cluster = Cluster(parse_scenario(text, "return"), trace=False)
    while cluster.tick < 63:
        cluster.step()
    assert cluster.state_of(7) == "member"


# --- a peer that is alone ---


@pytest.mark.parametrize(
    ("lines", "state"),
    [
        (["0 FAIL 1"], "member"),
        (["0 FAIL 1", "0 PAUSE 2 UNTIL 30"], "joining"),
        (["5 FAIL 1", "5 FAIL 2", "6 RESTART 2"], "joining"),
    ],
)
def test_only_a_peer_at_its_first_start_founds_a_group_after_25_unanswered_turns(lines, state):
    cluster = Cluster(parse_scenario(conf(2, 45, *lines), "alone"), trace=False)
    while not cluster.finished:
        cluster.step()
    assert cluster.state_of(2) == state


# --- too few founders ---


def progress_of(text):
    verdicts = rs.judge_run(parse_scenario(text, "founders"))
    return next(verdict.standing for verdict in verdicts if verdict.name == "progress")


@pytest.mark.parametrize("fault", ["0 CUT FROM 3 TO 1,2 UNTIL 11", "0 PAUSE 3 UNTIL 18"])
def test_an_operation_may_time_out_while_the_store_waits_for_its_founders(fault):
    text = conf(3, 60, fault, "3 READ tea VIA 2", "50 READ tea VIA 2")
    assert [op.outcome for op in rs.run(text).history.operations] == ["timeout", "failure"]
    assert progress_of(text) == "holds"


@pytest.mark.parametrize(("tick", "progress"), [(15, "holds"), (30, "violated")])
def test_a_store_that_waits_longer_than_t_cleanup_for_founders_violates_progress(tick, progress):
    waits_for_ever = Change(StoreHost._found, "self._config.t_cleanup", "1000")
    lines = "0 PAUSE 3 UNTIL 60", "3 READ tea VIA 2", f"{tick} READ jam VIA 2", "140 READ tea VIA 2"
    with planted(waits_for_ever):
        assert progress_of(conf(3, 160, *lines)) == progress


@pytest.mark.parametrize(("crash", "progress"), [(31, "open"), (45, "holds")])
def test_the_store_waits_if_its_only_founder_crashes_before_it_admits_a_peer(crash, progress):
    start = "0 CUT FROM 3,4 TO 1,2 UNTIL 21", "8 READ tea VIA 1", "10 FAIL 1"
    assert progress_of(conf(4, 150, *start, f"{crash} FAIL 2", "120 READ tea VIA 3")) == progress
