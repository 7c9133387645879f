"""How single messages are followed and selected, on made-up events."""

from types import SimpleNamespace

import pytest
from tests.checking.history.made_up import request, sent

from ringscope.checking.history.message_tracker import (
    MessageQuery,
    MessageSelection,
    MessageTracker,
    on_layer,
    traced_message,
)
from ringscope.emulnet.effect import CUT, HELD, LOST
from ringscope.events import MessagesHeld, MessagesReleased


def tick_of(number, events, peers_up=(True, True, True)):
    now = [event for event in events if event.tick == number]
    return SimpleNamespace(number=number, traffic=now, events=now, peers_up=peers_up)


@pytest.mark.parametrize(
    ("fate", "arrival", "is_lost", "text"),
    [
        (LOST, 0, True, "lost"),
        (CUT, 0, True, "cut off"),
        (HELD, 0, False, "held back"),
        (0, 6, False, "sent too late"),
        (0, 7, False, "held back"),
    ],
)
def test_message_says_why_it_did_not_arrive_in_time(fate, arrival, is_lost, text):
    message = traced_message(sent(5, (1, 2), fates=[fate], arrivals=[arrival]), 0)
    assert (message.is_lost, message.outcome_text) == (is_lost, text)
    assert (message.arrival, message.position) == (arrival or None, ("store", 5, 0))


def test_duplicates_are_numbered_for_each_original():
    event = sent(5, *[(1, 2)] * 5, copies=[1, 0, 1])
    messages = MessageTracker().on_tick(tick_of(5, [event])).sent
    assert [(message.id, message.original, message.is_copy) for message in messages] == [
        ("5s0", 0, False), ("5s1", 1, False),
        ("5s1+1", 1, True), ("5s0+1", 0, True), ("5s1+2", 1, True),
    ]  # fmt: skip


@pytest.mark.parametrize("columns", [{}, {"keys": [["a"], []], "transactions": [0, 4]}])
def test_batch_of_messages_equals_its_single_messages(columns):
    event = sent(0, (1, 2), (2, 3), fates=[0, LOST], arrivals=[1, 0], **columns)
    messages = MessageTracker().on_tick(tick_of(0, [event])).sent
    assert messages == [traced_message(event, number) for number in (0, 1)]


def test_tracker_follows_only_the_selected_messages_of_a_batch():
    event = sent(0, (1, 2), (2, 3))
    messages = MessageTracker(lambda event: [1]).on_tick(tick_of(0, [event])).sent
    assert messages == [traced_message(event, 1)]


def test_each_message_arrives_once_unless_it_is_lost():
    events = [
        sent(1, (1, 2), layer="membership"),
        sent(1, (1, 2), (1, 3), (1, 2), (1, 2), (1, 2), (1, 2), (1, 2),
             fates=[0, 0, LOST, CUT, 0, 0, HELD], arrivals=[1, 2, 0, 0, 3, 2, 0]),
        MessagesHeld(2, "store", [1], [5]),
        MessagesHeld(3, "store", [1], [5]),
        MessagesReleased(4, "store", [1], [5]),
    ]  # fmt: skip
    tracker = MessageTracker(on_layer("store"))
    ticks = [tracker.on_tick(tick_of(tick, events, [True, True, False])) for tick in (1, 2, 3, 4)]
    received = [[(m.number, m.arrival, m.waits_since) for m in tick.received] for tick in ticks]
    assert received == [[(0, 1, None)], [], [(4, 3, None)], [(5, 4, 2)]]
    assert [[m.number for m in tick.undelivered] for tick in ticks] == [[], [1], [], []]
    assert list(tracker.in_flight) == [("store", 1, 6)]


def select(events, first=0, until=9, **filters):
    """Return the window of a query in a run of 6 ticks, and the tick that completed it."""
    cache = SimpleNamespace(operations={7: request(0, 7, "read", key="tea")})
    rerun = SimpleNamespace(until=6, cache=cache)
    selection = MessageSelection(MessageQuery(first, until, **filters), rerun)
    for tick in range(6):
        if selection.on_tick(tick_of(tick, events)):
            break
    return selection.window(), tick


MIXED = [
    sent(1, (1, 2), (2, 3), layer="membership"),
    sent(2, (1, 3), (3, 1), (2, 1), kinds=["read", "reply", "offer"],
         keys=[["tea"], [], list("abcdefghij")], transactions=[7, 7, 0]),
]  # fmt: skip


@pytest.mark.parametrize(
    ("filters", "ids"),
    [
        ({}, "1m0 1m1 2s0 2s1 2s2"),
        ({"first": 2}, "2s0 2s1 2s2"),
        ({"until": 2}, "1m0 1m1"),
        ({"layer": "membership"}, "1m0 1m1"),
        ({"kind": "READ"}, "2s0"),
        ({"peer": 2}, "1m0 1m1 2s2"),
        ({"source": 2}, "1m1 2s2"),
        ({"target": 3}, "1m1 2s0"),
        ({"source": 2, "target": 3}, "1m1"),
        ({"transaction": 7}, "2s0 2s1"),
        ({"transaction": 0}, "1m0 1m1 2s2"),
        ({"key": "tea"}, "2s0 2s1"),
        ({"key": "j"}, "2s2"),
    ],
)
def test_query_selects_the_messages_that_match_all_its_filters(filters, ids):
    assert select(MIXED, **filters)[0].ids == ids.split()


def test_window_lists_eight_keys_of_a_message_and_counts_the_others():
    window, _ = select(MIXED, first=2)
    assert (window.first, window.until, window.counts) == (2, 6, [3, 0, 0, 0])
    assert [list(keys) for keys in window.keys] == [["tea"], ["tea"], list("abcdefgh")]
    assert (window.more_keys, window.transactions) == ([0, 0, 2], [7, 7, 0])


@pytest.mark.parametrize(("limit", "every"), [(15, 1), (14, 2), (7, 4), (2, 8)])
def test_sample_of_too_many_messages_is_evenly_spaced(limit, every):
    window, _ = select([sent(tick, *[(1, 2)] * 5) for tick in (0, 1, 2)], limit=limit)
    all_ids = [f"{tick}s{number}" for tick in (0, 1, 2) for number in range(5)]
    assert (window.total, window.every, window.ids) == (15, every, all_ids[::every])


def test_selection_is_complete_once_its_ticks_are_over_and_its_messages_have_arrived():
    assert select([], until=3)[1] == 2
    window, completed = select([sent(1, (1, 2), arrivals=[4])], until=3)
    assert (window.arrivals, completed) == ([4], 4)
    window, _ = select([sent(1, (1, 2)), MessagesHeld(2, "store", [1], [0])])
    assert window.arrivals == [None]
