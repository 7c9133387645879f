"""`SmallNet` does to the store's messages exactly what `EmulNet` does."""

from random import Random
from types import SimpleNamespace

import numpy as np
import pytest

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.effect import CUT, LOST, Effect
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.small_net import SmallNet

SIZE, KINDS = 5, ("ping", "pong")
PEERS = np.arange(1, SIZE + 1)


def some_links(random):
    group, other = (tuple(random.sample(range(1, SIZE + 1), random.randint(1, 3))) for _ in "12")
    sides = [(group, other, None), (group, None, None), (None, other, None)]
    sources, targets, others = random.choice(
        [*sides, (group, None, "targets"), (None, group, "sources")]
    )
    return random.choice([None, LinkSet(sources, targets, random.random() < 0.5, others)])


def some_ticks(random):
    return tuple(sorted((random.randrange(3), random.randrange(5))))


def general_effect(random):
    circle = {"positions": np.array(random.sample(range(SIZE), SIZE)), "reach": 1, "circle": SIZE}
    sides = {"positions": np.array(random.choices(range(3), k=SIZE))}
    whom = random.choice([circle, sides, *[{"links": some_links(random)}] * 3])
    whats = [{"outcome": LOST}, {"outcome": CUT}, {"copies": 1}, {"copies": 2}, {"overtaken": True}]
    first, other = random.choices([*whats, {"late": some_ticks(random)}, {}], k=2)
    rhythm = random.choice([(0, 1, 1), (0, 1, 1), (1, 2, 3)])
    if random.random() < 0.2:
        return Effect(**whom, clogged=True, rhythm=rhythm)
    chance = random.choice([0.3, 0.7, 1.0])
    return Effect(**whom, **first | other, probability=chance, rhythm=rhythm)


def effect_on_a_kind(random):
    return Effect(
        random.choice([0, 0, LOST]), random.randrange(2), late=some_ticks(random),
        probability=random.choice([0.5, 1.0]), links=some_links(random), kind=random.choice(KINDS),
        only=random.choice([0, 0, 2]),
    )  # fmt: skip


def simulate(network, seed):
    """Yield for each tick what arrives, the counts, and the effects that have met a message."""
    random, tests = Random(seed), []
    for fault in range(random.randrange(4)):
        network.kind_effects.add(fault, fault, effect_on_a_kind(random))
    for now in range(20):
        if random.random() < 0.3:
            count = random.randrange(5)
            rules = [(random.getrandbits(32), general_effect(random)) for _ in range(count)]
            network.set_effects(rules, PEERS)
            tests = [network.message_test(*rule, PEERS) for rule in rules]
        if random.random() < 0.3:
            network.drop_waiting(now, random.randint(1, SIZE))
        paused_or_slowed = random.choice([None, PEERS == 2, PEERS != 5])
        yield [*network.receive_store(now, paused_or_slowed)[1]]
        for number in range(random.choice([0, 1, 2, 8])):
            message = SimpleNamespace(kind=random.choice(KINDS), name=(now, number))
            network.post((random.randint(1, SIZE), random.randint(1, SIZE), message))
        network.send_store(now)
        yield network.sent, network.lost, network.has_store_traffic, {**network.hits}
        yield [meets(1, now) for meets in tests]


@pytest.mark.parametrize("seeds", [range(60), pytest.param(range(60, 200), marks=pytest.mark.slow)])
def test_small_net_matches_emulnet_under_random_combined_faults(seeds):
    for seed in seeds:
        assert [*simulate(SmallNet(SIZE), seed)] == [*simulate(EmulNet(SIZE, ()), seed)], seed


def test_a_repeated_message_arrives_again_but_only_after_its_original():
    network, envelope = SmallNet(SIZE), (1, 2, "ping")
    for sent, delay in (0, 0), (10, 2):
        network.set_effects([(1, Effect(late=(delay, delay)))] if delay else [], PEERS)
        network.post(envelope)
        network.send_store(sent)
        due = sent + 1 + delay
        assert network.receive_store(due, None)[1] == [envelope]
        [arrived] = network.take_arrived()
        assert network.take_arrived() == []
        assert [network.repeat(arrived, due + later) for later in (-1, 0, 3)] == [0, 0, 3]
        assert network.receive_store(due, None)[1] == []
        assert network.receive_store(due + 3, None)[1] == [envelope]
