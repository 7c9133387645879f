"""EmulNet: what is sent in a tick arrives in the next, unless its fate is another."""

import numpy as np
import pytest

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.codes import encode
from ringscope.emulnet.delivery import compile_effects
from ringscope.emulnet.effect import CUT, IN_FLIGHT, LOST, Effect
from ringscope.emulnet.emulnet import EmulNet
from ringscope.peers.store.messages import Reply
from ringscope.support.randomness import stream_key

MESSAGE = Reply(1, True, None)


def network_with(size: int, *effects: Effect) -> EmulNet:
    network = EmulNet(size, ["gossip"])
    some = [(stream_key(1, str(number)), effect) for number, effect in enumerate(effects)]
    network.rules = compile_effects(some, np.arange(1, size + 1)) if some else None
    return network


def codes(*pairs: tuple[int, int]) -> np.ndarray:
    return np.array([encode(0, a - 1, b - 1) for a, b in pairs], np.int64)


def lost_share(probability: float, layer: str, count: int = 20_000) -> float:
    network = network_with(3, Effect(LOST, probability=probability))
    if layer == "store":
        for _ in range(count):
            network.post((1, 2, MESSAGE))
        network.send_store(7)
    else:
        network.send_membership(7, codes(*[(1, 2)] * count))
    assert network.sent + network.lost == count
    return network.lost / count


@pytest.mark.slow
@pytest.mark.parametrize("layer", ["membership", "store"])
@pytest.mark.parametrize("probability", [0.0, 0.005, 0.29, 1.0])
def test_messages_are_lost_with_the_given_probability(probability: float, layer: str) -> None:
    # not rounded down to a whole percent, as the course's 0.29 -> 28 % and 0.005 -> 0 %
    share = lost_share(probability, layer)
    assert share == pytest.approx(probability, abs=0.01)
    assert (share == 0.0) == (probability == 0.0)


def test_a_partition_cuts_between_groups_and_nothing_else() -> None:
    network = network_with(6, Effect(CUT, positions=np.array([0, 0, 1, 2, 2, 2])))
    pairs = [(1, 2), (1, 3), (3, 1), (2, 4), (4, 5), (3, 3)]
    expected = [IN_FLIGHT, CUT, CUT, CUT, IN_FLIGHT, IN_FLIGHT]
    for pair in pairs:
        network.post((*pair, MESSAGE))
    network.send_store(1)
    network.send_membership(1, codes(*pairs))
    assert network.store_traffic().outcomes == expected
    assert network.membership_traffic().outcomes == expected
    network.rules = None
    network.send_membership(2, codes(*pairs))
    assert network.membership_traffic().outcomes == [IN_FLIGHT] * len(pairs)


def test_messages_arrive_in_sending_order() -> None:
    network = EmulNet(3, ["gossip"])
    sent = [(1, 2, Reply(number, True, None)) for number in range(50)]
    for envelope in sent:
        network.post(envelope)
    network.send_store(0)
    assert network.store_in_flight == sent


def test_network_does_not_limit_the_number_or_size_of_messages() -> None:
    # the course's network silently refuses the 30,001st message and anything over 4,000 bytes
    network = EmulNet(2, ["gossip"])
    long = Reply(1, True, ((1, 1, 1), "x" * 100_000))  # type: ignore[arg-type]
    for _ in range(40_000):
        network.post((1, 2, long))
    network.send_store(0)
    assert len(network.store_in_flight) == 40_000


def test_a_peer_s_message_to_itself_cannot_be_lost() -> None:
    network = network_with(2, Effect(LOST))
    network.post((1, 1, MESSAGE))
    network.post((1, 2, MESSAGE))
    network.send_store(0)
    assert network.store_traffic().outcomes == [IN_FLIGHT, LOST]


def test_loss_is_drawn_independently_for_each_message() -> None:
    network = network_with(2, Effect(LOST, probability=0.5))
    histories = set()
    for tick in range(20):
        network.send_membership(tick, codes(*[(1, 2)] * 16))
        histories.add(tuple(network.membership_traffic().outcomes))
    assert len(histories) == 20


def test_a_tenth_of_the_messages_is_lost_at_a_probability_of_a_tenth() -> None:
    assert lost_share(0.1, "store", count=2000) == pytest.approx(0.1, abs=0.02)


def test_a_reordered_message_arrives_after_the_others_of_its_tick() -> None:
    network = network_with(3, Effect(overtaken=True, links=LinkSet((1,), None)))
    for source in (1, 2):
        network.post((source, 3, MESSAGE))
    network.send_store(0)
    assert network.receive_store(1, None)[1] == [(2, 3, MESSAGE), (1, 3, MESSAGE)]


def test_loss_alone_needs_no_queue_and_is_detected_on_its_own_layer() -> None:
    network = network_with(2, Effect(LOST))
    network.send_membership(0, codes((1, 2)))
    assert not network.membership.needs_delivery(None)
    is_hit = network.message_test(1, Effect(LOST), np.arange(1, 3))
    assert (is_hit(0, 0), is_hit(1, 0)) == (True, False)
