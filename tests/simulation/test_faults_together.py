"""Whatever faults come together, in whatever order: the network keeps account of every message."""

from collections import Counter
from collections.abc import Sequence

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from models.scenarios import scenario_of
from ringscope.actions.action import Action
from ringscope.actions.param_types import FaultField
from ringscope.events import (
    AnyEvent,
    FaultBegan,
    FaultEnded,
    MessagesCounted,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    TickEnded,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.palette import FaultForm, palette
from ringscope.simulation.faults.registry import parse_action
from shortcuts import fill_form

SIZE, TICKS = 6, 60
ARRIVES, LOST, CUT, HELD = range(4)
peers = st.integers(1, SIZE)
ticks = st.integers(5, TICKS - 10)
sides = st.sampled_from(["1", "2,3", "4-6", "1-3"])
store = st.builds(
    "{} key{} {} VIA {}".format, st.sampled_from(["CREATE", "UPDATE"]), peers, ticks, peers
)


def values(field: FaultField, tick: int) -> st.SearchStrategy[str]:
    match field.kind:
        case "peer":
            return peers.map(str)
        case "newcomer":
            return st.just(str(SIZE + 1))
        case "peers":
            return sides if field.name == "sources" else st.just("OTHERS")
        case "groups":
            return st.sampled_from(["1-3 | 4,5", "1", "1,2 | 3 | 4-6"])
        case "probability":
            return st.sampled_from(["0.2", "0.5", "1"])
        case "ticks":
            return st.integers(2, 12).map(str)
        case "offset":
            return st.sampled_from(["-30", "-1", "1", "30"])
        case "range":
            return st.sampled_from(["0-3", "1-4", "2-20"])
        case "until":
            return st.just("") | st.integers(tick + 1, TICKS).map(str)
        case "key":
            return st.just("key1")
        case "count":
            return st.just("2")
        case "receivers":
            return st.just("1,2")
        case "message":
            return st.sampled_from(["gossip", "reply", "write"])


@st.composite
def timelines(draw: st.DrawFn) -> list[Action]:
    """Some faults of the palette, and clients at work, in order of time."""
    lines = []
    for tick in draw(st.lists(ticks, min_size=1, max_size=8)):
        fault: FaultForm = draw(st.sampled_from(palette()))
        entries = {field.name: draw(values(field, tick)) for field in fault.fields}
        lines.append((tick, fill_form(fault, entries)))
    for tick in draw(st.lists(ticks, max_size=6)):
        lines.append((tick, draw(store)))
    return [parse_action(line, tick, SIZE) for tick, line in sorted(lines)]


def run(timeline: Sequence[Action], trace: bool = True) -> tuple[list[AnyEvent], Cluster]:
    cluster = Cluster(scenario_of(SIZE, ticks=TICKS), actions=timeline, seed=3, trace=trace)
    events: list[AnyEvent] = []
    while not cluster.finished:
        events += cluster.step()
    return events, cluster


def assert_each_message_arrives_once_or_never_and_after_its_tick(events: list[AnyEvent]) -> None:
    """What waits is released at most once; only what gets through is copied."""
    waiting: set[tuple[str, int, int]] = set()
    for event in events:
        if isinstance(event, MessagesSent):
            assert all(event.fates[original] in (ARRIVES, HELD) for original in event.copies)
            for number, (outcome, arrival) in enumerate(
                zip(event.fates, event.arrivals, strict=True)
            ):
                if outcome in (LOST, CUT):
                    assert arrival == 0
                elif outcome == ARRIVES:
                    assert arrival == event.tick + 1
                else:
                    assert arrival == -1 or arrival > event.tick + 1
                    if arrival == -1:
                        waiting.add((event.layer, event.tick, number))
        elif isinstance(event, MessagesHeld):
            for message in zip(event.ticks, event.numbers, strict=True):
                assert (event.layer, *message) not in waiting
                waiting.add((event.layer, *message))
        elif isinstance(event, MessagesReleased):
            for message in zip(event.ticks, event.numbers, strict=True):
                waiting.remove((event.layer, *message))


def assert_what_nobody_watches_happens_all_the_same(
    timeline: list[Action], reported: list[AnyEvent], cluster: Cluster
) -> None:
    """Without a trace the same events come, but for those about single messages."""
    about_messages = (MessagesSent, MessagesHeld, MessagesReleased, MessagesCounted)
    untold, other = run(timeline, trace=False)
    assert [event for event in reported if not isinstance(event, about_messages)] == [
        event for event in untold if not isinstance(event, about_messages)
    ]
    assert cluster.snapshot().keys == other.snapshot().keys


def assert_faults_end_after_they_begin_and_are_shown(
    events: list[AnyEvent], cluster: Cluster
) -> None:
    begun = Counter(str(event.fault) for event in events if isinstance(event, FaultBegan))
    begun.subtract(str(event.fault) for event in events if isinstance(event, FaultEnded))
    assert min(begun.values(), default=0) >= 0
    shown = {fault.line for fault in cluster.snapshot().faults}
    assert set(+begun) == shown
    for fault in cluster.snapshot().faults:
        assert fault.since < TICKS
        assert fault.until is None or fault.until >= TICKS


def assert_the_counts_of_a_tick_add_up(events: list[AnyEvent]) -> None:
    """``sent`` counts what got onto the wire; what was lost or cut did not."""
    sent: Counter[int] = Counter()
    lost: Counter[int] = Counter()
    for event in events:
        if isinstance(event, MessagesSent):
            originals = len(event.kinds) - len(event.copies)
            links = list(zip(event.sources, event.targets, event.fates, strict=True))[:originals]
            sent[event.tick] += sum(outcome in (ARRIVES, HELD) for _, _, outcome in links)
            lost[event.tick] += sum(outcome in (LOST, CUT) for _, _, outcome in links)
        elif isinstance(event, TickEnded):
            assert (event.sent, event.lost) == (sent[event.tick], lost[event.tick])


@pytest.mark.slow
@settings(max_examples=25)
@given(timelines())
def test_every_message_and_fault_is_accounted_for_under_combined_faults(
    timeline: list[Action],
) -> None:
    events, cluster = run(timeline)
    assert_each_message_arrives_once_or_never_and_after_its_tick(events)
    assert_what_nobody_watches_happens_all_the_same(timeline, events, cluster)
    assert_faults_end_after_they_begin_and_are_shown(events, cluster)
    assert_the_counts_of_a_tick_add_up(events)
