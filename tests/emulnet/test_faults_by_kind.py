"""Faults that affect one kind of message, and what the network reports about its messages."""

from typing import NamedTuple

import numpy as np
import pytest

from ringscope.actions.param_types import LinkSet
from ringscope.emulnet.by_kind import KindEffects
from ringscope.emulnet.codes import KIND_SHIFT, PEER_BITS
from ringscope.emulnet.delivery import UNKNOWN
from ringscope.emulnet.effect import CUT, HELD, IN_FLIGHT, LOST, Effect
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.small_net import SmallNet
from ringscope.emulnet.traffic import hold_events
from ringscope.events import MessagesHeld, MessagesReleased

PEERS = np.arange(1, 4)


class Note(NamedTuple):
    kind: str
    transaction: int = 0
    keys: tuple[str, ...] = ()


PING, PONG = Note("ping", 7, ("key",)), Note("pong")


def send(network, now, *envelopes):
    for envelope in envelopes:
        network.post(envelope)
    network.send_store(now)


def on_pings(key=1, **effect):
    effects = KindEffects()
    effects.add("fault", key, Effect(kind="ping", **effect))
    return effects


def test_a_fault_hits_only_its_kind_on_its_links_between_different_peers():
    effects = on_pings(links=LinkSet((1,), None))
    assert [*effects.hits_on(0, [(1, 2, PONG), (2, 1, PING), (1, 1, PING), (1, 3, PING)])] == [3]


def test_a_fault_for_the_third_message_counts_across_ticks_and_is_then_spent():
    effects, pings = on_pings(only=3), [(1, 2, PING)] * 2
    assert (effects.hits_on(0, pings), effects.spent) == ({}, [])
    assert ([*effects.hits_on(1, pings)], effects.spent) == ([0], ["fault"])
    effects.add("other", 2, Effect(kind="ping"))
    effects.remove(["fault"])
    assert (effects.counted, effects.spent) == ({}, [])
    assert [hit.fault for hit in effects.hits_on(2, pings)[0]] == ["other"]
    effects.remove(["other"])
    assert effects.by_kind == {}


def test_chance_and_delay_are_drawn_independently_for_each_message_link_and_tick():
    effects, pings = on_pings(probability=0.25, late=(2, 4)), [(1, 2, PING)] * 400
    hits = effects.hits_on(0, pings)
    assert len(hits) == pytest.approx(100, abs=25)
    assert {hit.ticks for [hit] in hits.values()} == {2, 3, 4}
    assert effects.hits_on(1, pings).keys() != hits.keys()
    assert effects.hits_on(0, [(2, 1, PING)] * 400).keys() != hits.keys()
    after_others = effects.hits_on(0, [(1, 3, PING), *pings])
    assert {number - 1: hit for number, hit in after_others.items() if number} == hits


def test_the_draws_of_a_fault_are_those_of_release_0_12():
    hits = on_pings(probability=0.5, late=(1, 9)).hits_on(5, [(1, 2, PING)] * 8)
    assert {number: hit.ticks for number, [hit] in hits.items()} == {0: 6, 3: 5, 4: 9, 7: 1}


@pytest.mark.parametrize(
    ("on_all", "on_kind", "outcomes"),
    [
        ({}, {"outcome": LOST}, [(LOST, 0)]),
        ({}, {"late": (0, 0)}, [(IN_FLIGHT, 11)]),
        ({}, {"late": (2, 2)}, [(HELD, 13)]),
        ({}, {"copies": 1}, [(IN_FLIGHT, 11), (IN_FLIGHT, 11)]),
        ({}, {"copies": 1, "late": (2, 2)}, [(IN_FLIGHT, 11), (HELD, 13)]),
        ({"outcome": CUT}, {"late": (2, 2)}, [(CUT, 0)]),
        ({"late": (1, 1)}, {"copies": 1}, [(HELD, 12), (HELD, 12)]),
        ({"copies": 1}, {"copies": 1}, [(IN_FLIGHT, 11)] * 3),
        ({"clogged": True}, {"late": (2, 2)}, [(HELD, UNKNOWN)]),
    ],
)
def test_a_fault_on_a_kind_adds_to_the_faults_on_all_messages(on_all, on_kind, outcomes):
    network = EmulNet(3, ["pong", "ping"])
    network.set_effects([(1, Effect(**on_all))], PEERS)
    network.kind_effects = on_pings(links=LinkSet((2,), (3,)), **on_kind)
    network.send_membership(10, np.array([1 << KIND_SHIFT | 1 << PEER_BITS | 2], np.int64))
    send(network, 10, (2, 3, PING))
    assert [*network.hits["membership"]] == [*network.hits["store"]] == [0]
    for traffic in network.membership_traffic(), network.store_traffic():
        assert [*zip(traffic.outcomes, traffic.arrivals, strict=True)] == outcomes
        assert {*zip(traffic.kinds, traffic.sources, traffic.targets, strict=True)} == {
            ("ping", 2, 3)
        }
    assert (traffic.keys[-1], traffic.transactions[-1]) == (("key",), 7)
    assert (network.sent_in("store"), network.sent_in("membership")) == ([(2, 3, PING)], [])


def test_events_name_the_messages_and_duplicates_that_wait_for_a_paused_peer():
    network, events = EmulNet(3, ()), []
    network.kind_effects = on_pings(copies=1)
    send(network, 10, (1, 3, PONG), (1, 2, PING))
    for now, paused in (11, PEERS == 2), (12, PEERS == 2), (13, None):
        events += hold_events(now, "store", network.receive_store(now, paused)[0])
        send(network, now)
    assert events == [
        MessagesHeld(11, "store", [10, 10], [1, 2]),
        MessagesReleased(13, "store", [10, 10], [1, 2]),
    ]
    assert network.envelopes == {}


@pytest.mark.parametrize("is_small", [False, True])
def test_a_posted_message_counts_as_traffic_and_passes_the_tap(is_small):
    network, tapped = SmallNet(3) if is_small else EmulNet(3, ()), []
    network.tap = tapped.extend
    assert not network.has_store_traffic
    network.post((1, 2, PING))
    assert network.has_store_traffic
    network.send_store(0)
    assert tapped == [(1, 2, PING)]


def test_a_grown_network_counts_the_messages_of_its_new_peers():
    network = EmulNet(2, ())
    network.grow(4)
    send(network, 0, (3, 1, PING))
    assert network.sent_by_peer(network.store) == [0, 0, 1, 0]


@pytest.mark.parametrize(
    ("effect", "impact"),
    [
        (Effect(CUT), "cuts"),
        (Effect(LOST), "loses"),
        (Effect(late=(0, 1)), "holds"),
        (Effect(clogged=True), "holds"),
        (Effect(overtaken=True), "alters"),
        (Effect(copies=1, late=(1, 1)), "alters"),
    ],
)
def test_each_effect_has_a_category(effect, impact):
    assert effect.does == impact
