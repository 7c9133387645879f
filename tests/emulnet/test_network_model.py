"""EmulNet under all faults at once, against a model that is a list of messages."""

from typing import NamedTuple

import numpy as np
from hypothesis import given, settings
from hypothesis import strategies as st

from models.network import Message, NetworkModel
from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.codes import encode
from ringscope.emulnet.delivery import compile_effects
from ringscope.emulnet.effect import CUT, LOST, Effect
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.layer_queue import NUMBER, SENT, Messages
from ringscope.peers.store.messages import Reply, StoreEnvelope

SIZE = 5

peers = st.integers(1, SIZE)
some = st.lists(peers, min_size=1, max_size=3, unique=True).map(tuple)
links = st.one_of(
    st.none(),
    st.builds(LinkSet, st.none() | some, st.none() | some, st.booleans()),
    st.builds(LinkSet, some, st.none(), st.booleans(), st.just("targets")),
    st.builds(LinkSet, st.none(), some, st.booleans(), st.just("sources")),
)
whom = st.one_of(
    links.map(lambda links: {"links": links}),
    st.permutations(range(SIZE)).map(
        lambda positions: {"positions": np.array(positions), "reach": 1, "circle": SIZE}
    ),
    st.lists(st.integers(0, 2), min_size=SIZE, max_size=SIZE).map(
        lambda groups: {"positions": np.array(groups)}
    ),
)
late = st.tuples(st.integers(0, 3), st.integers(0, 3)).map(lambda two: (two[0], sum(two)))
what = st.one_of(
    st.sampled_from([LOST, CUT]).map(lambda outcome: {"outcome": outcome}),
    st.sampled_from([{"copies": 1}, {"copies": 2}, {"overtaken": True}, {"clogged": True}]),
    late.map(lambda late: {"late": late}),
)
effects = st.builds(
    lambda whom, what, more, probability, rhythm: Effect(
        **whom, **{**what, **more}, probability=probability, rhythm=rhythm
    ),
    whom,
    what,
    st.just({}) | what,
    st.sampled_from([0.0, 0.3, 0.7, 1.0, 1.0]),
    st.sampled_from([(0, 1, 1), (0, 1, 1), (1, 2, 3)]),
)
rules = st.lists(st.tuples(st.integers(0, 2**32 - 1), effects), max_size=4)


class Tick(NamedTuple):
    """What is done to the network in a tick: rules of None stay as they are."""

    rules: list[tuple[int, Effect]] | None
    crash: int | None
    paused_or_slowed: set[int]
    messages: list[tuple[int, int]]


ticks = st.builds(
    Tick,
    st.none() | rules,
    st.none() | peers,
    st.sampled_from([set(), set(), {2}, {1, 3, 4}]),
    st.lists(st.tuples(peers, peers), max_size=8),
)


def pairs(messages: Messages) -> list[tuple[int, int]]:
    return list(zip(messages[SENT].tolist(), messages[NUMBER].tolist(), strict=True))


def named(messages: list[Message]) -> list[tuple[int, int]]:
    return [(message.sent, message.number) for message in messages]


@settings(max_examples=150)
@given(world=st.lists(ticks, min_size=2, max_size=12))
def test_deliveries_and_their_ticks_match_the_model(world: list[Tick]) -> None:
    network = EmulNet(SIZE, ["gossip"])
    models = [NetworkModel(SIZE, layer) for layer in (0, 1)]
    for now, tick in enumerate(world):
        if tick.rules is not None:
            network.rules = (
                compile_effects(tick.rules, np.arange(1, SIZE + 1)) if tick.rules else None
            )
        if tick.crash is not None:
            network.drop_waiting(now, tick.crash)
            for wire in (network.membership, network.store):
                assert wire.held.flags.c_contiguous, "kernels would be compiled once more for it"
        for model in models:
            model.effects = model.effects if tick.rules is None else tick.rules
            if tick.crash is not None:
                model.crash(now, tick.crash)
        deliver(network, models, now, tick.paused_or_slowed)
        send(network, models, now, tick.messages)


def deliver(
    network: EmulNet, models: list[NetworkModel], now: int, paused_or_slowed: set[int]
) -> None:
    mask = (
        np.array([peer in paused_or_slowed for peer in range(1, SIZE + 1)])
        if paused_or_slowed
        else None
    )
    taken, released, waiting = models[0].deliver(now, paused_or_slowed)
    if network.membership.needs_delivery(mask):
        arrival = network.deliver_membership(now, mask)
        parts = arrival.delivered, arrival.released(now), arrival.waiting
        assert [pairs(part) for part in parts] == [named(taken), named(released), named(waiting)]
    else:
        under_way = network.membership.in_flight.tolist()
        assert under_way == [encode(0, m.source - 1, m.target - 1) for m in taken]
        assert not released
        assert not waiting
    taken, released, waiting = models[1].deliver(now, paused_or_slowed)
    envelopes = network.store_in_flight
    if network.store.needs_delivery(mask):
        arrival, envelopes = network.deliver_store(now, mask)
        parts = arrival.delivered, arrival.released(now), arrival.waiting
        assert [pairs(part) for part in parts] == [named(taken), named(released), named(waiting)]
    assert envelopes == [letter(m.source, m.target, m.sent, m.original) for m in taken]


def send(
    network: EmulNet, models: list[NetworkModel], now: int, messages: list[tuple[int, int]]
) -> None:
    gossip = [(source, target) for source, target in messages if source != target]
    codes = [encode(0, source - 1, target - 1) for source, target in gossip]
    network.send_membership(now, np.array(codes, np.int64))
    for number, (source, target) in enumerate(messages):
        network.post(letter(source, target, now, number))
    network.send_store(now)
    reported = models[0].send(now, gossip), models[1].send(now, messages)
    reported_traffic = network.membership_traffic(), network.store_traffic()
    for answers, traffic in zip(reported, reported_traffic, strict=True):
        assert list(zip(traffic.outcomes, traffic.arrivals, strict=True)) == answers
        for column in (traffic.kinds, traffic.sources, traffic.targets):
            first = len(answers) - len(traffic.copies)
            assert column[first:] == [column[original] for original in traffic.copies]
    originals = [
        outcome
        for answers, count in zip(reported, (len(gossip), len(messages)), strict=True)
        for outcome, _ in answers[:count]
    ]
    assert network.sent == sum(outcome in (0, 3) for outcome in originals)
    assert network.lost == sum(outcome in (1, 2) for outcome in originals)
    assert network.sent_by_peer(network.membership) == senders(gossip, reported[0])
    assert network.sent_by_peer(network.store) == senders(messages, reported[1])


def senders(links: list[tuple[int, int]], answers: list[tuple[int, int]]) -> list[int]:
    passed = [
        link[0] for link, (outcome, _) in zip(links, answers, strict=False) if outcome in (0, 3)
    ]
    return [passed.count(peer) for peer in range(1, SIZE + 1)]


def letter(source: int, target: int, sent: int, number: int) -> StoreEnvelope:
    return source, target, Reply(100 * sent + number, True, None)
