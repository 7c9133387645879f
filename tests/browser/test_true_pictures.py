"""What the ring draws agrees with the events, in all shipped scenarios, examples and lessons.

The expected picture is computed here from the traced messages and copies of the run. It uses
neither the history nor the snapshots that the page draws.
"""

import re
from collections import defaultdict
from random import Random
from typing import NamedTuple
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect
from tests.browser.workbench import open_step, visit

import ringscope as rs
from ringscope import events
from ringscope.analysis.lessons.resolve import get_lesson, lesson_files
from ringscope.analysis.why.store.rounds import RoundTracker
from ringscope.checking.history.message_tracker import MessageTracker, on_layer
from ringscope.emulnet.effect import CUT
from ringscope.simulation.faults.network import Cut, Flap, Split
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import shipped
from ringscope.support.testcases import shipped_nodes

pytestmark = pytest.mark.slow

#: The ring of a larger group has no labels and no single links.
MAX_PEERS = 50
#: A longer run repeats the same few pictures.
MAX_CHECKED_TICKS = 16

READ_PICTURE = """() => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const peersIn = (side) =>
        [...side.querySelectorAll("[data-peer]:not([data-status=unlisted])")]
            .map(({ dataset }) => +dataset.peer);
    return {
        marks: all("[data-mark=vote]").map(({ dataset }) => [+dataset.of, dataset.legend]),
        lines: all("[data-reply]").map((line) => [+line.dataset.reply, line.dataset.state]),
        heads: all("[data-arrow-head]").map(({ dataset }) => +dataset.arrowHead),
        values: all("[data-copy]").map((tag) =>
            [+tag.dataset.copy, tag.dataset.state, tag.textContent.trim()]),
        chords: all("[data-does=cuts][data-chord]").map(({ dataset }) => dataset.chord),
        sides: all("[data-side], .parts > .world").map(peersIn),
        otherCuts: all("[data-does=cuts]:not([data-chord]), [data-mark=cuts]").length,
        operations: all("[data-operation]").map(({ dataset }) => +dataset.operation),
    };
}"""
#: Select an operation at a tick, as a link does, and wait until the ring shows both.
SHOW = """async ([path, tick]) => {
    history.replaceState(null, "", path);
    dispatchEvent(new PopStateEvent("popstate"));
    do await new Promise(requestAnimationFrame);
    while (!document.querySelector(`[aria-label="Ring at tick ${tick}"]`));
}"""


class Truth(NamedTuple):
    """What the events say at the end of one tick.

    answered: by transaction, the peers whose replies have arrived in time. For the built-in store,
        these are the replies to the current round that *Why?* counts.
    replicas: by transaction, the replicas of the current round.
    values: by key and running peer.
    cut, passed: the links on which a message of this tick was cut, or was not.
    """

    answered: dict[int, set[int]]
    replicas: dict[int, set[int]]
    values: dict[str, dict[int, str]]
    cut: set[tuple[int, int]]
    passed: set[tuple[int, int]]
    has_cut: bool


def simulate(scenario):
    """Return the truth by tick, the operations by transaction, and one operation for each tick."""
    truths, operations, shown, rounds, replicas, messages = (
        {},
        {},
        {},
        {},
        {},
        MessageTracker(on_layer("store")),
    )
    answered, values, cuts, pending = defaultdict(set), defaultdict(dict), [], []
    for computed in RunInputs.of(scenario).rerun().ticks(traced=range(scenario.ticks)):
        tick, links, ended = computed.number, defaultdict(set), []
        for event in (*computed.events, *computed.traffic):
            match event:
                case events.OperationStarted():
                    operations[event.transaction] = event
                    rounds[event.transaction] = RoundTracker(event)
                    replicas[event.transaction] = {*event.replicas}
                    pending.append(event.transaction)
                case events.OperationEnded():
                    ended.append(event.transaction)
                case events.MessagesSent():
                    for i, source in enumerate(event.sources):
                        links[event.fates[i] == CUT].add((source, event.targets[i]))
                case events.CopyStored():
                    values[event.key][event.peer] = event.value
                case events.CopyDropped():
                    values[event.key].pop(event.peer, None)
                case events.PeerFailed() | events.PeerLeft():
                    for by_peer in values.values():
                        by_peer.pop(event.peer, None)
                case events.FaultBegan() if isinstance(event.fault, Cut | Split | Flap):
                    cuts.append(event.fault)
                case events.FaultEnded() if event.fault in cuts:
                    cuts.remove(event.fault)
        if scenario.code:
            # The examples' replicas send nothing for an operation but their answers.
            traffic = messages.on_tick(computed)
            for message in traffic.received:
                number = message.transaction
                if number in pending and message.source in replicas[number]:
                    answered[number].add(message.source)
            # Cassandra's read waits for a second reply from each stale replica that it repairs.
            for message in traffic.sent:
                if message.kind == "put" and message.transaction in {*pending} - {*ended}:
                    answered[message.transaction].discard(message.target)
        else:
            for number in pending:
                rounds[number].on_tick(computed)
                last = rounds[number].rounds[-1]
                answered[number], replicas[number] = {*last.counted_replies()}, {*last.exchanges}
        if pending:
            shown[tick] = operations[pending[-1]]
        truths[tick] = Truth(
            {number: {*peers} for number, peers in answered.items()},
            {**replicas},
            {key: {**by_peer} for key, by_peer in values.items()},
            links[True],
            links[False],
            bool(cuts),
        )
        pending = [number for number in pending if number not in ended]
    return truths, operations, shown


def check_replies(picture, truth, operation, is_node):
    answered = truth.answered.get(operation.transaction, set())
    for peer, state in picture["marks"] + picture["lines"]:
        assert peer in truth.replicas[operation.transaction]
        # A node's coordinator also sends requests, and may use its own copy without a message.
        if not (is_node and peer == operation.coordinator):
            is_counted = state in ("yes", "no", "replied")
            assert is_counted == (peer in answered), f"peer {peer} is drawn as {state}"
    own = {operation.coordinator} if is_node else set()
    assert {*picture["heads"]} - own == answered - own


def check_values(picture, truth, key):
    held = truth.values.get(key, {})
    for peer, state, text in picture["values"]:
        if state == "missing":
            assert held.get(peer) is None, f"peer {peer} has a copy"
        elif state != "gone":
            drawn = text.removeprefix("old").removeprefix(": ") if state == "stale" else text
            assert peer in held
            assert (held[peer] or "").startswith(drawn.removesuffix("…")), f"at peer {peer}"


def check_cuts(picture, truth):
    side_of = {peer: number for number, peers in enumerate(picture["sides"]) for peer in peers}
    drawn = {(a, b) for a in side_of for b in side_of if side_of[a] != side_of[b]}
    isolated = set()
    for chord in picture["chords"]:
        match [*map(int, re.findall(r"\d+", chord))]:
            case [source, target]:
                drawn |= {(source, target), *([] if "one-way" in chord else [(target, source)])}
            case [peer]:
                isolated.add(peer)
    assert truth.has_cut == bool(drawn or isolated or picture["otherCuts"])
    if not picture["otherCuts"] or picture["sides"]:
        assert {link for link in truth.cut if isolated.isdisjoint(link)} <= drawn
        assert not truth.passed & drawn


def has_operations(scenario):
    return scenario.crud_test or any(hasattr(action, "key") for action in scenario.timeline)


SOURCES = [
    name
    for name in (*shipped(), *shipped_nodes())
    if has_operations(scenario := rs.load(name)) and scenario.peers <= MAX_PEERS
]
LESSONS_WITH_OPERATIONS = [
    name
    for name, path in lesson_files().items()
    if re.search(r"^AT \d+ (CREATE|WRITE) ", path.read_text("utf-8"), re.MULTILINE)
]


@pytest.mark.parametrize("name", SOURCES)
def test_the_ring_agrees_with_the_events_at_ticks_with_an_operation(page, run_at, name):
    scenario = rs.load(name)
    truths, _, shown = simulate(scenario)
    path = run_at(scenario.ticks, RunInputs.of(scenario).conf)
    visit(page, path)
    expect(page.locator("[data-picture=ring]")).to_be_visible()
    assert shown
    for tick in sorted(Random(name).sample([*shown], min(len(shown), MAX_CHECKED_TICKS))):
        operation = shown[tick]
        query = urlencode({"tick": tick, "key": operation.key, "operation": operation.transaction})
        page.evaluate(SHOW, [f"{path}?{query}", tick])
        picture = page.evaluate(READ_PICTURE)
        print(f"tick {tick}, operation {operation.transaction}: {picture}")
        # During a split, each side shows the last operation that it has served.
        if picture["operations"] == [operation.transaction]:
            check_replies(picture, truths[tick], operation, scenario.code is not None)
            drawn = {peer for peer, _ in picture["marks"] + picture["lines"]}
            asked = truths[tick].replicas[operation.transaction]
            assert picture["sides"] or drawn >= asked - {operation.coordinator}
        else:
            assert picture["sides"] or not operation.replicas
        check_values(picture, truths[tick], operation.key)
        check_cuts(picture, truths[tick])


@pytest.mark.parametrize(
    ("lines", "stop"),
    [
        ("AT 60 READ tea VIA 1\nAT 60 CUT FROM 4,5 TO 1", "lost"),
        ("AT 60 UPDATE tea cold VIA 2\nAT 63 CUT FROM 4,5 TO 2", "lost"),
        ("AT 60 DELETE tea VIA 1\nAT 61 PARTITION 1-3 | 4-6", "lost"),
        ("AT 60 READ tea VIA 2\nAT 60 CLOG FROM 4,5 TO 2", "underway"),
    ],
)
def test_arrows_and_quorum_circles_equal_the_number_in_why(page, run_at, lines, stop):
    # The replicas of "tea" are peers 4, 5 and 2.
    path = run_at(80, f"MAX_NNB: 6\nTICKS: 80\nAT 30 CREATE tea hot\n{lines}")
    visit(page, f"{path}?{urlencode({'why': 'operation=2'})}")
    expect(page.get_by_text(re.compile(r"got 1 \w+ and needed 2")).first).to_be_visible()
    picture = page.locator("[data-what-happened] [data-operation='2']")
    expect(picture.locator("[data-arrow-head]")).to_have_count(1)
    expect(picture.locator(f"[data-stop={stop}]")).to_have_count(2)
    expect(picture.locator("[data-legend=seats]")).to_have_count(2)
    expect(picture.locator("[data-legend=seats] .taken")).to_have_count(1)


@pytest.mark.parametrize("name", LESSONS_WITH_OPERATIONS)
def test_each_step_of_a_lesson_agrees_with_the_events(open_page, name):
    lesson = get_lesson(name)
    truths, operations, _ = simulate(rs.load(lesson.conf))
    page = open_page(f"/learn/{name}", reduced_motion="reduce")
    for index, step in enumerate(lesson.steps):
        named = {highlight.kind: highlight.what for highlight in reversed(step.highlights)}
        if step.hunt or "view" in named:
            continue
        open_step(page, name, index)
        picture, truth = page.evaluate(READ_PICTURE), truths[step.tick - 1]
        print(f"step {index + 1}: {picture}")
        operation = operations.get(int(named.get("operation", 0)))
        check_values(picture, truth, operation.key if operation else named.get("key"))
        check_cuts(picture, truth)
        if operation and not picture["sides"]:
            answered = truth.answered.get(operation.transaction, set())
            for peer, state in picture["lines"]:
                assert state not in ("yes", "no") or peer in answered
            silent = page.get_by_role("button", name=re.compile(r"^Peer \d+, \w+, silent")).all()
            assert answered.isdisjoint(int(peer.get_attribute("data-peer")) for peer in silent)
