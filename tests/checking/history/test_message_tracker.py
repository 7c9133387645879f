"""Queries for the messages of a run."""

from collections import Counter
from dataclasses import replace

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.history.runs import events_of, run_of, scenarios

from ringscope.checking.history.message_tracker import (
    MembershipChange,
    MessageQuery,
    MessageWindow,
    parse_id,
)
from ringscope.events import MessagesSent
from ringscope.simulation.rerun import Rerun, RerunCache

STORE = (
    "MAX_NNB: 5\nTICKS: 60\nSTARTS_PER_TICK: 5\nAT 20 CREATE tea hot\nAT 20 CREATE milk cold\n"
    "AT 24 READ tea\n"
)


def run_again(rerun: Rerun) -> Rerun:
    """The same run with an empty cache."""
    return replace(rerun, cache=RerunCache())


def window(rerun: Rerun, **query: object) -> MessageWindow:
    fields = {"first": 0, "until": rerun.until} | query
    return MessageQuery(**fields).answer(run_again(rerun))


def rows(found: MessageWindow) -> list[tuple[object, ...]]:
    columns = (
        found.ids, found.kinds, found.sources, found.targets, found.fates, found.arrivals,
        found.keys, found.transactions,
    )  # fmt: skip
    return list(zip(*columns, strict=True))


def test_a_window_has_every_message_of_its_ticks() -> None:
    rerun = run_of(STORE)
    found = window(rerun, first=20, until=26)
    expected = [
        (event.tick, *row)
        for event in events_of(rerun)
        if isinstance(event, MessagesSent) and 20 <= event.tick < 26
        for row in zip(event.kinds, event.sources, event.targets, event.fates, strict=True)
    ]
    ticks = [parse_id(message_id)[0] for message_id in found.ids]
    seen = zip(ticks, found.kinds, found.sources, found.targets, found.fates, strict=True)
    assert list(seen) == expected
    assert found.total == len(expected) == sum(found.counts)
    assert found.every == 1


def test_a_window_is_empty_in_ticks_that_have_not_run() -> None:
    rerun = run_of(STORE, until=10)
    assert rows(window(rerun, first=10, until=10)) == []
    later = window(rerun, first=30, until=40)
    assert (later.first, later.until, later.total) == (10, 10, 0)


@pytest.mark.parametrize(
    ("query", "holds"),
    [
        ({"layer": "store"}, lambda row: "s" in row[0]),
        ({"kind": "gossip"}, lambda row: row[1] == "gossip"),
        ({"peer": 3}, lambda row: 3 in row[2:4]),
        ({"source": 3}, lambda row: row[2] == 3),
        ({"target": 3, "kind": "gossip"}, lambda row: row[3] == 3 and row[1] == "gossip"),
        ({"transaction": 2}, lambda row: row[7] == 2),
        ({"key": "tea"}, lambda row: "tea" in row[6]),
    ],
)
def test_a_window_has_only_matching_messages(query: dict[str, object], holds: object) -> None:
    rerun = run_of(STORE)
    everything = rows(window(rerun, limit=50_000))
    found = rows(window(rerun, limit=50_000, **query))
    assert found == [row for row in everything if holds(row)]  # type: ignore[operator]
    assert found


def test_a_reply_has_the_key_of_its_operation() -> None:
    found = window(run_of(STORE), key="tea", kind="reply")
    assert set(found.keys) == {("tea",)}
    assert set(found.transactions) == {1, 3}


def test_a_key_may_have_a_comma() -> None:
    text = 'MAX_NNB: 4\nTICKS: 40\nSTARTS_PER_TICK: 4\nAT 20 CREATE "a, b" v\nAT 20 CREATE a w\n'
    rerun = run_of(text)
    found = window(rerun, key="a, b")
    assert set(found.keys) == {("a, b",)}
    assert set(found.kinds) == {"create", "write", "reply"}
    assert set(found.transactions) == {1}


def test_a_window_with_too_many_messages_lists_some_and_counts_all() -> None:
    rerun = run_of(STORE)
    whole = window(rerun, limit=50_000)
    for limit in (1, 7, 100):
        thin = window(rerun, limit=limit)
        assert thin.total == whole.total
        assert list(thin.counts) == list(whole.counts)
        assert len(thin.ids) <= limit
        assert rows(thin) == rows(whole)[:: thin.every]


def test_held_message_arrives_when_the_clog_ends() -> None:
    text = "MAX_NNB: 4\nTICKS: 60\nSTARTS_PER_TICK: 4\nAT 20 CLOG FROM 1 TO 2 UNTIL 27\n"
    held = window(run_of(text), first=20, until=24, source=1, target=2)
    assert held.total > 0
    assert set(held.fates) == {3}
    assert set(held.arrivals) == {27}
    early = window(run_of(text, until=25), first=20, until=24, source=1, target=2)
    assert set(early.arrivals) == {None}, "not known yet"


def test_message_to_a_paused_peer_arrives_when_the_peer_resumes() -> None:
    text = "MAX_NNB: 4\nTICKS: 60\nSTARTS_PER_TICK: 4\nAT 20 PAUSE 2 UNTIL 27\n"
    found = window(run_of(text), first=20, until=24, target=2)
    assert found.total > 0
    assert set(found.arrivals) == {27}


def test_a_duplicate_has_the_id_of_its_original() -> None:
    text = "MAX_NNB: 4\nTICKS: 30\nSTARTS_PER_TICK: 4\nAT 20 DUPLICATE 1 UNTIL 22\n"
    found = window(run_of(text), first=20, until=22)
    copies = [message_id for message_id in found.ids if "+" in message_id]
    assert copies
    originals = Counter(message_id.split("+")[0] for message_id in found.ids)
    assert {originals[message_id.removesuffix("+1")] for message_id in copies} == {2}


@pytest.mark.slow
@settings(max_examples=8)
@given(text=scenarios, firsts=st.lists(st.integers(0, 100), min_size=2, max_size=4))
def test_an_answer_does_not_depend_on_earlier_queries(text: str, firsts: list[int]) -> None:
    rerun = run_of(text)
    for first in firsts:
        query = MessageQuery(first, first + 8, key="k1" if first % 2 else None)
        again = window(rerun, first=first, until=first + 8, key=query.key)
        assert query.answer(rerun) == again


@pytest.mark.parametrize("text", ["", "5", "5x3", "m5", "5m", "5m3+", "5m3+0", "-1m2"])
def test_an_invalid_id_is_an_error(text: str) -> None:
    with pytest.raises(ValueError, match="is not a message id"):
        parse_id(text)


def test_suspicions_and_removals_are_listed() -> None:
    rerun = run_of(
        "MAX_NNB: 4\nTICKS: 70\nSTARTS_PER_TICK: 4\nAT 20 PAUSE 3 UNTIL 35\nAT 40 FAIL 2\n"
    )
    changes = window(rerun).moments
    assert {change.how for change in changes} == {"suspects", "trusts", "removes"}
    assert [change.tick for change in changes] == sorted(change.tick for change in changes)
    assert MembershipChange(changes[-1].tick, changes[-1].observer, 2, "removes") == changes[-1]
    of_three = [change for change in changes if 3 in (change.observer, change.member)]
    assert list(window(rerun, peer=3).moments) == of_three != changes


def test_suspicions_and_removals_beyond_the_limit_are_only_counted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    rerun = run_of("MAX_NNB: 6\nTICKS: 60\nSTARTS_PER_TICK: 6\nAT 20 FAIL 2\n")
    everything = window(rerun).moments
    monkeypatch.setattr("ringscope.checking.history.message_tracker.CHANGES_LISTED", 3)
    found = window(rerun)
    assert (found.moments, found.more_moments) == (everything[:3], len(everything) - 3)
