"""`CourseNet` delivers messages in the ticks and the order of the course's own program."""

from itertools import product

import pytest
from tests.emulnet.test_faults_by_kind import PEERS, PING, PONG, on_pings

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.course_net import CourseNet
from ringscope.emulnet.effect import LOST, Effect


def run_store_tick(network, now, *envelopes, paused=None):
    for envelope in envelopes:
        network.post(envelope)
    arriving = network.add_same_tick_messages(now, network.receive_store(now, paused)[1], paused)
    network.send_store(now)
    return arriving


def test_a_store_message_arrives_in_the_same_tick_unless_its_target_has_had_its_turn():
    network = CourseNet(3)
    down, to_itself, up = sent = [(2, target, PING) for target in (1, 2, 3)]
    assert run_store_tick(network, 5, *sent) == [to_itself, up]
    assert network.store_traffic().arrivals == [6, 5, 5]
    assert network.sent_in("store") == sent
    assert run_store_tick(network, 6) == [down]
    assert network.store_traffic().arrivals == []


def test_a_store_message_waits_for_a_paused_peer():
    network = CourseNet(3)
    assert run_store_tick(network, 5, (1, 2, PING), (1, 3, PING), paused=PEERS == 2) == [
        (1, 3, PING)
    ]
    assert run_store_tick(network, 6) == [(1, 2, PING)]


@pytest.mark.parametrize(
    ("effect", "counts"),
    [({"outcome": LOST}, [0, 0, 0]), ({"late": (1, 1)}, [0, 0, 1]), ({"copies": 1}, [1, 1, 0])],
)
def test_faults_apply_to_a_message_that_would_arrive_in_the_same_tick(effect, counts):
    network = CourseNet(3)
    network.kind_effects = on_pings(only=1, **effect)
    arrived = (
        run_store_tick(network, 5, (1, 2, PING)),
        run_store_tick(network, 6),
        run_store_tick(network, 7),
    )
    assert [*map(len, arrived)] == counts
    assert network.kind_effects.spent == ["fault"]


def test_exactly_the_messages_that_survive_random_loss_arrive_in_the_same_tick():
    network, sent = (
        CourseNet(3),
        [(1, 2, PING._replace(transaction=number)) for number in range(20)],
    )
    network.set_effects([(1, Effect(LOST, probability=0.5))], PEERS)
    assert run_store_tick(network, 5, *sent) == network.store_in_flight != sent


@pytest.mark.parametrize("is_by_kind", [False, True])
@pytest.mark.parametrize(
    ("effect", "arrival"), [({}, 6), ({"outcome": LOST}, 0), ({"late": (2, 2)}, 8)]
)
def test_gossip_arrives_in_the_next_tick_unless_a_fault_affects_it(effect, arrival, is_by_kind):
    network, sent, tapped = CourseNet(3), [(1, 2, PONG), (2, 3, PING)], []
    network.tap = tapped.extend
    if is_by_kind:
        network.kind_effects = on_pings(**effect)
    else:
        network.set_effects([(1, Effect(links=LinkSet((2,), (3,)), **effect))], PEERS)
    network.send_gossip(5, sent)
    assert network.sent_in("membership") == tapped == sent
    assert network.membership_traffic().arrivals == [6, arrival]
    arrived = []
    for now in range(6, 10):
        arrived += [(now, message) for *_, message in network.deliver_gossip(now, None)[1]]
        network.send_gossip(now, [])
    assert arrived == ([(6, PONG), (arrival, PING)] if arrival else [(6, PONG)])


@pytest.mark.parametrize("count", [3, 5])
def test_peers_fetch_from_the_back_of_one_array_and_fill_each_gap_with_its_last_message(count):
    network = CourseNet(3)
    network.fetching = 1, 2
    for targets in product((1, 2, 3), repeat=count):
        sent = [(1, target, number) for number, target in enumerate(targets)]
        array, fetched = sent.copy(), []
        for peer in network.fetching:
            for index in reversed(range(len(array))):
                if array[index][1] == peer:
                    fetched.append(array[index])
                    array[index] = array[-1]
                    array.pop()
        assert network.as_fetched(sent)[::-1] == fetched + array
