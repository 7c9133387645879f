"""A replica that has missed a confirmed write gets it within a few round trips."""

import pytest

from models.third_copy import lags_of, measure, share_within
from ringscope.events import MessagesSent, OperationEnded, ReplicaAnswered
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import parse_scenario

#: The replicas of the key are peers 1, 6 and 9. The write is sent at tick 52 and confirmed at 54.
CREATE = "MAX_NNB: 10\nTICKS: 130\nAT 50 CREATE coffee black VIA 2\n"
ONE_LOSS = "AT 52 DROP MESSAGE write FROM 2 TO 1\n"


def events_of(conf, kind):
    cluster, found = Cluster(parse_scenario(conf, "catch-up")), []
    while not cluster.finished:
        found += [event for event in cluster.step() if type(event) is kind]
    return found


def writes_to(peer, conf):
    return [
        event.tick
        for event in events_of(conf, MessagesSent)
        for kind, target in zip(event.kinds, event.targets, strict=True)
        if (kind, target) == ("write", peer)
    ]


@pytest.mark.parametrize(("rules", "read"), [(11, "failure"), (12, "success")])
def test_a_key_survives_two_crashes_soon_after_a_lost_write(rules, read):
    conf = f"{CREATE}{ONE_LOSS}AT 57 FAIL 6\nAT 57 FAIL 9\nAT 110 READ coffee\nRULES: {rules}"
    ends = events_of(conf, OperationEnded)
    assert [end.outcome for end in ends] == ["success", read]
    assert ends[0].tick == 54  # The client does not wait for the third replica.


@pytest.mark.parametrize(
    ("faults", "lag"),
    [
        ("", 0),
        (ONE_LOSS, 2),
        ("AT 52 CUT FROM 2 TO 1 UNTIL 57", 5),
        ("AT 52 CUT BETWEEN 2 AND 1", 6),  # Another replica forwards the copy.
        ("AT 52 CUT BETWEEN 1 AND OTHERS UNTIL 63", 11),
    ],
)
def test_the_third_copy_follows_the_answer_within_a_few_round_trips(faults, lag):
    assert lags_of(CREATE + faults) == [lag]


def test_the_copy_is_forwarded_to_a_replica_that_declines_the_write():
    refused = "AT 54 CREATE coffee white VIA 3\n"  # Peer 1 promises to reject the older create.
    assert lags_of(CREATE + ONE_LOSS + refused) == [6]


@pytest.mark.parametrize(
    ("faults", "ticks"),
    [
        ("", [52]),
        (ONE_LOSS, [52, 55]),
        ("AT 53 DROP MESSAGE reply FROM 1 TO 2", [52, 55]),
        ("AT 52 FAIL 1", [52, 55, 58, 61, 64, 67, 70]),
        ("AT 40 FAIL 1", [52, 55, 58]),  # Then peer 2 removes the crashed replica.
        ("AT 52 FAIL 1\nAT 52 FAIL 6", [52, 55, 58]),  # The create times out at tick 60.
    ],
)
def test_a_write_is_resent_until_the_replica_confirms_it_but_not_for_ever(faults, ticks):
    assert writes_to(1, CREATE + faults) == ticks


@pytest.mark.parametrize(
    "faults", [ONE_LOSS, "AT 53 DROP MESSAGE reply FROM 1 TO 2", "AT 52 PAUSE 1 UNTIL 66"]
)
def test_each_replica_logs_a_resent_write_once(faults):
    answers = events_of(CREATE + faults, ReplicaAnswered)
    assert sorted(answer.peer for answer in answers) == [1, 6, 9]


def test_a_write_that_is_still_being_resent_is_part_of_the_state():
    cluster = Cluster(parse_scenario(CREATE + ONE_LOSS, "catch-up"))
    while cluster.tick < 55:
        cluster.step()
    before = state_hash(cluster)
    cluster.store_node(2)._catch_up.writes.clear()
    assert state_hash(cluster) != before


@pytest.mark.release
def test_99_percent_of_confirmed_keys_have_three_copies_within_6_ticks_at_10_percent_loss():
    old, new = (measure(range(20), rules) for rules in (11, 12))
    assert len(new) >= len(old) > 950
    assert share_within(new, 6) >= 0.99
    assert share_within(old, 6) < 0.9
