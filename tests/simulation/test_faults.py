"""Each fault changes exactly what it says: the same run with it and without it, compared.

Every world here has ten peers, a write and a read now and then, and the fault in ticks 60 to 79.
"""

from collections import Counter
from collections.abc import Iterable
from itertools import combinations, pairwise
from typing import NamedTuple

import pytest

from models.scenarios import scenario_of
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    FaultBegan,
    FaultEnded,
    MembersSuspected,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    PeerFailed,
    PeerStarted,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.palette import FaultForm, palette
from ringscope.simulation.faults.registry import VERBS, parse_line
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.snapshot import Snapshot
from shortcuts import fill_form

PEERS = range(1, 11)
BEGIN, END = 60, 80
WINDOW = range(BEGIN, END)
WORK = [
    line
    for tick in range(50, 110, 3)
    for line in (
        f"AT {tick} CREATE key{tick % 7} {tick} VIA {tick % 4 + 4}",
        f"AT {tick} READ key{tick % 5} VIA {tick % 3 + 5}",
    )
]
ARRIVES, LOST, CUT, HELD = range(4)

Link = tuple[int, int]
ALL_LINKS = {(a, b) for a in PEERS for b in PEERS if a != b}


class Sent(NamedTuple):
    """One message, or a copy of it that the network made."""

    tick: int
    layer: str
    number: int
    kind: str
    link: Link
    outcome: int
    arrival: int
    copy: bool


def steps(*lines: str, ticks: int = 120) -> Iterable[tuple[list[AnyEvent], Cluster]]:
    timeline = [parse_line(line, 10) for line in (*WORK, *lines)]
    timeline.sort(key=lambda action: action.tick)
    cluster = Cluster(scenario_of(10, ticks=ticks), actions=timeline, seed=1)
    while not cluster.finished:
        yield cluster.step(), cluster


def run(*lines: str, ticks: int = 120) -> list[AnyEvent]:
    return [event for events, _ in steps(*lines, ticks=ticks) for event in events]


def of[T](kind: type[T], events: Iterable[AnyEvent]) -> list[T]:
    return [event for event in events if isinstance(event, kind)]


def sent(events: Iterable[AnyEvent]) -> list[Sent]:
    found = []
    for event in of(MessagesSent, events):
        originals = len(event.kinds) - len(event.copies)
        links = zip(event.sources, event.targets, strict=True)
        rows = zip(event.kinds, links, event.fates, event.arrivals, strict=True)
        for number, row in enumerate(rows):
            found.append(Sent(event.tick, event.layer, number, *row, number >= originals))
    return found


def on_the_network(events: Iterable[AnyEvent]) -> list[Sent]:
    """What a peer sends to itself never is."""
    return [message for message in sent(events) if message.link[0] != message.link[1]]


def arrives_at_once(message: Sent) -> bool:
    return (message.outcome, message.arrival) == (ARRIVES, message.tick + 1)


@pytest.fixture(scope="module")
def without() -> list[AnyEvent]:
    return run()


def before(tick: int, events: Iterable[AnyEvent]) -> list[AnyEvent]:
    return [event for event in events if event.tick < tick]


# --- every fault of the palette ------------------------------------------------------------------

#: What must have happened before.
NEEDED = {"RESTART": "FAIL 3", "RESUME": "PAUSE 3", "HEAL": "DROP 0.5"}

#: Only classes crash within a step; see `peers/python/test_steps.py`.
OF_STORE = [fault for fault in palette() if not issubclass(VERBS[fault.words], StepCrash)]

every_fault = pytest.mark.parametrize("fault", OF_STORE, ids=lambda fault: fault.name)
lasting = pytest.mark.parametrize(
    "fault",
    [fault for fault in palette() if any(field.kind == "until" for field in fault.fields)],
    ids=lambda fault: fault.name,
)


def needed(fault: FaultForm) -> list[str]:
    return [f"AT {BEGIN - 5} {NEEDED[fault.words]}"] if fault.words in NEEDED else []


def line_of(fault: FaultForm, until: int | None = None) -> str:
    entries = {field.name: field.example for field in fault.fields}
    entries["until"] = "" if until is None else str(until)
    return f"AT {BEGIN} {fill_form(fault, entries)}"


@pytest.mark.slow
@every_fault
def test_a_fault_changes_the_run_deterministically_and_only_from_its_tick(
    fault: FaultForm, without: list[AnyEvent]
) -> None:
    lines = [*needed(fault), line_of(fault)]
    same, other = run(*needed(fault)) if needed(fault) else without, run(*lines)
    assert before(BEGIN, other) == before(BEGIN, same)
    assert same != other == run(*lines)


@pytest.mark.slow
@lasting
@pytest.mark.parametrize("is_healed", [False, True])
def test_a_lasting_fault_is_active_until_its_end_or_a_heal(
    fault: FaultForm, is_healed: bool
) -> None:
    lines = [line_of(fault), f"AT {END} HEAL"] if is_healed else [line_of(fault, until=END)]
    events, active = [], []
    for stepped, cluster in steps(*lines, ticks=END + 5):
        events += stepped
        if cluster.tick >= BEGIN:
            active.append([shown.line for shown in cluster.snapshot().faults])
    assert active == [[], *[lines[:1]] * len(WINDOW), *[[]] * 5]
    assert [event.tick for event in of(FaultBegan, events)] == [BEGIN]
    assert [event.tick for event in of(FaultEnded, events)] == [END]


# --- messages that never arrive ------------------------------------------------------------------


@pytest.mark.parametrize(
    ("words", "links"),
    [
        ("CUT FROM 1 TO 2", {(1, 2)}),
        ("CUT BETWEEN 1 AND 2", {(1, 2), (2, 1)}),
        ("CUT FROM 3 TO OTHERS", {(a, b) for a, b in ALL_LINKS if a == 3}),
        ("CUT FROM OTHERS TO 3", {(a, b) for a, b in ALL_LINKS if b == 3}),
        ("CUT BETWEEN 1,4-5 AND 5-6", {(1, 5), (1, 6), (4, 5), (4, 6), (5, 6)}),
        ("CUT BETWEEN ALL AND ALL", ALL_LINKS),
    ],
)
def test_a_cut_stops_all_messages_on_its_links_and_no_other(words: str, links: set[Link]) -> None:
    if "BETWEEN" in words:
        links = links | {(b, a) for a, b in links}
    messages = sent(run(f"AT {BEGIN} {words} UNTIL {END}"))
    for message in messages:
        if message.tick in WINDOW and message.link in links:
            assert (message.outcome, message.arrival) == (CUT, 0), message
        else:
            assert arrives_at_once(message), message
    tried = {message.link for message in messages if message.tick in WINDOW}
    assert {message.link for message in messages if message.outcome == CUT} == links & tried


def test_loss_everywhere_loses_about_its_share_of_all_messages() -> None:
    messages = on_the_network(run(f"AT {BEGIN} DROP 0.3 UNTIL {END}"))
    inside = [message for message in messages if message.tick in WINDOW]
    assert {message.outcome for message in inside} == {ARRIVES, LOST}
    assert 0.25 < sum(message.outcome == LOST for message in inside) / len(inside) < 0.35
    assert all(arrives_at_once(message) for message in messages if message.tick not in WINDOW)


@pytest.mark.parametrize(
    ("where", "links"),
    [
        ("FROM 3 TO OTHERS", {(a, b) for a, b in ALL_LINKS if a == 3}),
        ("BETWEEN 3 AND OTHERS", {(a, b) for a, b in ALL_LINKS if 3 in (a, b)}),
    ],
)
def test_loss_on_links_loses_about_its_share_there_and_nothing_elsewhere(
    where: str, links: set[Link]
) -> None:
    messages = sent(run(f"AT {BEGIN} DROP 0.5 {where} UNTIL {END}"))
    inside = [m for m in messages if m.tick in WINDOW and m.link in links]
    assert 0.35 < sum(message.outcome == LOST for message in inside) / len(inside) < 0.65
    assert all(arrives_at_once(message) for message in messages if message not in set(inside))


@pytest.mark.slow
def test_drop_1_loses_every_message_and_drop_0_loses_none(
    without: list[AnyEvent],
) -> None:
    lost = on_the_network(run(f"AT {BEGIN} DROP 1 FROM ALL TO ALL UNTIL {END}"))
    assert {m.outcome for m in lost if m.tick in WINDOW} == {LOST}
    assert sent(run(f"AT {BEGIN} DROP 0 FROM ALL TO ALL UNTIL {END}")) == sent(without)


# --- partitions ----------------------------------------------------------------------------------


def reachable(words: str, *lines: str) -> set[Link]:
    """The links on which messages get through, after checking that the others are cut always."""
    inside = [
        message
        for message in on_the_network(run(*lines, f"AT {BEGIN} PARTITION {words} UNTIL {END}"))
        if message.tick in WINDOW
    ]
    through = {message.link for message in inside if message.outcome == ARRIVES}
    cut = {message.link for message in inside if message.outcome == CUT}
    assert not through & cut
    assert len(through | cut) > len(ALL_LINKS) // 2, "most links were tried"
    return through


def inside_of(*groups: Iterable[int]) -> set[Link]:
    return {(a, b) for group in groups for a, b in ALL_LINKS if {a, b} <= set(group)}


def test_a_partition_isolates_its_groups_and_unnamed_peers_form_another_group() -> None:
    assert reachable("1-3 | 4,5") == inside_of([1, 2, 3], [4, 5], [6, 7, 8, 9, 10])


def test_partition_halves_splits_the_live_members_by_number() -> None:
    assert reachable("HALVES") == inside_of(range(1, 6), range(6, 11))
    left = reachable("HALVES", "AT 20 FAIL 1", "AT 20 FAIL 2")  # ten less two: 3-6 and 7-10
    assert left <= inside_of([1, 2, 3, 4, 5, 6], [1, 2, 7, 8, 9, 10])
    assert inside_of([3, 4, 5, 6], [7, 8, 9, 10]) <= left


@pytest.mark.slow
def test_partition_majority_splits_ten_peers_into_six_and_four() -> None:
    assert reachable("MAJORITY") == inside_of(range(1, 7), range(7, 11))


def test_partition_bridge_leaves_a_single_peer_connected_to_both_halves() -> None:
    through = reachable("BRIDGE")
    bridges = [p for p in PEERS if {(p, other) for other in PEERS if other != p} <= through]
    assert len(bridges) == 1
    rest = [peer for peer in PEERS if peer != bridges[0]]
    first, second = rest[: len(rest) // 2], rest[len(rest) // 2 :]
    ends = inside_of([*first, *bridges], [*second, *bridges])
    other = inside_of([*rest[:5], *bridges], [*rest[5:], *bridges])
    assert through in (ends, other)


def test_partition_ring_gives_each_peer_a_different_majority() -> None:
    through = reachable("RING")
    reach = {peer: {peer} | {b for a, b in through if a == peer} for peer in PEERS}
    assert all((b, a) in through for a, b in through)
    assert all(len(seen) >= 6 for seen in reach.values())
    assert all(len(seen) < 10 for seen in reach.values())
    assert all(first != other for first, other in combinations(reach.values(), 2))


# --- messages that arrive later, twice, or in another order --------------------------------------


@pytest.mark.slow
def test_a_delay_shifts_arrivals_and_nothing_else(without: list[AnyEvent]) -> None:
    messages = sent(run(f"AT {BEGIN} DELAY 3 FROM 3 TO OTHERS UNTIL {END}"))
    for message in messages:
        if message.tick in WINDOW and message.link[0] == 3 != message.link[1]:
            assert (message.outcome, message.arrival) == (HELD, message.tick + 4)
        else:
            assert arrives_at_once(message)
    assert what(messages, BEGIN) == what(sent(without), BEGIN)


def what(messages: Iterable[Sent], tick: int) -> list[tuple[str, Link]]:
    """What was sent in a tick, whatever became of it."""
    return [(m.kind, m.link) for m in messages if m.tick == tick and not m.copy]


def test_delays_add_up() -> None:
    messages = on_the_network(
        run(f"AT {BEGIN} DELAY 3 UNTIL {END}", f"AT {BEGIN} DELAY 2 FROM 3 TO OTHERS UNTIL {END}")
    )
    later = {message.arrival - message.tick - 1 for message in messages if message.link[0] == 3}
    assert later == {0, 5}


def test_jitter_draws_a_delay_for_each_message() -> None:
    messages = on_the_network(run(f"AT {BEGIN} DELAY 1-4 UNTIL {END}"))
    later = Counter(m.arrival - m.tick - 1 for m in messages if m.tick in WINDOW)
    assert set(later) == {1, 2, 3, 4}
    assert all(0.2 < count / later.total() < 0.3 for count in later.values())


def test_duplication_adds_copies_and_changes_nothing_else(without: list[AnyEvent]) -> None:
    events = run(f"AT {BEGIN} DUPLICATE 1 UNTIL {END}")
    for event in of(MessagesSent, events):
        originals = len(event.kinds) - len(event.copies)
        links = list(zip(event.sources, event.targets, strict=True))
        doubled = [i for i in range(originals) if links[i][0] != links[i][1]]
        assert list(event.copies) == (doubled if event.tick in WINDOW else [])
        for copy, original in enumerate(event.copies, start=originals):
            assert links[copy] == links[original]
            assert event.kinds[copy] == event.kinds[original]
    messages = sent(events)
    assert all(arrives_at_once(message) for message in messages)
    assert [m for m in messages if not m.copy and m.layer == "membership"] == [
        m for m in sent(without) if m.layer == "membership"
    ]


def test_duplicated_messages_change_neither_suspicions_nor_copies(without: list[AnyEvent]) -> None:
    """Beliefs, operations and copies are those of a run without duplicates."""
    reported = (MessagesSent, FaultBegan, FaultEnded)
    facts = [MembersSuspected, CopyStored, CopyDropped]
    events = run(f"AT {BEGIN} DUPLICATE 1 UNTIL {END}")
    for kind in facts:
        assert of(kind, events) == of(kind, without), reported


def test_duplicate_copies_about_the_given_share_of_messages() -> None:
    messages = on_the_network(run(f"AT {BEGIN} DUPLICATE 0.3 FROM 3 TO OTHERS UNTIL {END}"))
    copies = [message for message in messages if message.copy]
    originals = [m for m in messages if not m.copy and m.link[0] == 3 and m.tick in WINDOW]
    assert {message.link[0] for message in copies} == {3}
    assert 0.15 < len(copies) / len(originals) < 0.45


def test_reordering_lets_the_same_messages_arrive_in_the_same_ticks(
    without: list[AnyEvent],
) -> None:
    messages = sent(run(f"AT {BEGIN} REORDER 0.5 UNTIL {END}"))
    assert all(arrives_at_once(message) for message in messages)
    assert what(messages, BEGIN) == what(sent(without), BEGIN)


def test_a_clogged_link_holds_all_messages_and_releases_them_together() -> None:
    events = run(f"AT {BEGIN} CLOG FROM 3 TO OTHERS UNTIL {END}")
    clogged = [m for m in sent(events) if m.tick in WINDOW and m.link[0] == 3 != m.link[1]]
    assert {(message.outcome, message.arrival) for message in clogged} == {(HELD, -1)}
    assert all(arrives_at_once(m) for m in sent(events) if m not in set(clogged))
    for layer in ("membership", "store"):
        released = [event for event in of(MessagesReleased, events) if event.layer == layer]
        assert [event.tick for event in released] == [END]
        assert list(zip(released[0].ticks, released[0].numbers, strict=True)) == [
            (message.tick, message.number) for message in clogged if message.layer == layer
        ]


def test_a_flapping_peer_is_cut_off_and_back_in_turn() -> None:
    events = run(f"AT {BEGIN} FLAP 3 DOWN 4 UP 6 UNTIL {END}")
    for message in on_the_network(events):
        down = message.tick in WINDOW and (message.tick - BEGIN) % 10 < 4
        assert message.outcome == (CUT if down and 3 in message.link else ARRIVES), message


# --- peers ---------------------------------------------------------------------------------------


@pytest.mark.slow
def test_a_paused_peer_sends_nothing_and_receives_held_messages_on_resuming() -> None:
    events = run(f"AT {BEGIN} PAUSE 3 UNTIL {END}")
    messages = sent(events)
    assert not [m for m in messages if m.link[0] == 3 and m.tick in WINDOW]
    assert [m for m in messages if m.link[0] == 3 and m.tick == END]
    waiting = [
        (m.tick, m.number)
        for m in messages
        if m.link[1] == 3 and m.layer == "membership" and m.tick + 1 in WINDOW
    ]
    held = [e for e in of(MessagesHeld, events) if e.layer == "membership"]
    assert _numbers(held) == waiting
    released = [e for e in of(MessagesReleased, events) if e.layer == "membership"]
    assert [event.tick for event in released] == [END]
    assert _numbers(released) == waiting


def _numbers(events: Iterable[MessagesHeld | MessagesReleased]) -> list[tuple[int, int]]:
    return [pair for e in events for pair in zip(e.ticks, e.numbers, strict=True)]


def test_resume_ends_a_pause() -> None:
    paused = run(f"AT {BEGIN} PAUSE 3", f"AT {END} RESUME 3")
    until = run(f"AT {BEGIN} PAUSE 3 UNTIL {END}")
    assert sent(paused) == sent(until)


def test_a_slow_peer_takes_a_turn_only_at_the_given_interval() -> None:
    messages = sent(run(f"AT {BEGIN} SLOW 3 EVERY 4 UNTIL {END}"))
    turns = {m.tick for m in messages if m.link[0] == 3 and m.layer == "membership"}
    inside = sorted(turns & set(WINDOW))
    assert len(inside) == len(WINDOW) // 4
    assert {later - earlier for earlier, later in pairwise(inside)} == {4}
    assert set(range(END, 120)) <= turns


def test_churn_crashes_a_peer_each_period_and_restarts_the_peer_a_period_later() -> None:
    events = run(f"AT {BEGIN} CHURN EVERY 5 UNTIL {END}")
    failed = [(event.tick, event.peer) for event in of(PeerFailed, events)]
    assert [tick for tick, _ in failed] == [60, 65, 70, 75]
    assert len({peer for _, peer in failed}) > 1
    started = [(event.tick, event.peer) for event in of(PeerStarted, events) if event.tick >= BEGIN]
    assert started == [(tick + 5, peer) for tick, peer in failed]


@pytest.mark.parametrize("keep", [True, False])
def test_a_restart_keeps_the_store_only_with_keep(keep: bool) -> None:
    def held_by_4(events: Iterable[AnyEvent]) -> dict[str, object]:
        copies: dict[str, object] = {}
        for event in events:
            if isinstance(event, CopyStored) and event.peer == 4:
                copies[event.key] = event.version
            elif isinstance(event, CopyDropped) and event.peer == 4:
                del copies[event.key]
        return copies

    events = run(f"AT {BEGIN} FAIL 4", f"AT {BEGIN + 2} RESTART 4" + (" KEEP" if keep else ""))
    kept = held_by_4(before(BEGIN, events))
    restarted = [event for event in events if event.tick == BEGIN + 2]
    from_disk = [event for event in of(CopyStored, restarted) if event.cause == "disk"]
    assert kept
    assert held_by_4(from_disk) == (kept if keep else {})
    assert [event.keeps_store for event in of(PeerStarted, restarted)] == [keep]


# --- together ------------------------------------------------------------------------------------


def test_heal_ends_all_active_faults_but_restarts_no_crashed_peer() -> None:
    lines = [f"AT {BEGIN} {words}" for words in (
        "FAIL 2", "PAUSE 3", "SLOW 4 EVERY 3", "FLAP 5 DOWN 3 UP 3", "CHURN EVERY 50", "DROP 0.2",
        "DROP 0.5 FROM 6 TO 7", "CUT FROM 6 TO 8", "PARTITION 9", "DELAY 2", "DUPLICATE 0.5",
        "REORDER 0.5", "CLOG FROM 10 TO 9",
    )]  # fmt: skip
    snapshots: dict[int, Snapshot] = {}
    events: list[AnyEvent] = []
    for stepped, cluster in steps(*lines, f"AT {END} HEAL"):
        events += stepped
        snapshots[cluster.tick] = cluster.snapshot()
    assert len(snapshots[END].faults) == len(lines) - 1
    assert snapshots[END + 1].faults == ()
    assert snapshots[END + 1].peers[1].state == "failed"
    assert all(arrives_at_once(message) for message in sent(events) if message.tick >= END)


def test_a_cut_message_is_neither_delayed_nor_duplicated() -> None:
    messages = on_the_network(
        run(
            f"AT {BEGIN} CUT FROM 3 TO OTHERS UNTIL {END}",
            f"AT {BEGIN} DELAY 3 UNTIL {END}",
            f"AT {BEGIN} DUPLICATE 1 UNTIL {END}",
        )
    )
    inside = [message for message in messages if message.tick in WINDOW]
    assert {(m.outcome, m.copy) for m in inside if m.link[0] == 3} == {(CUT, False)}
    assert {(m.outcome, m.copy) for m in inside if m.link[0] != 3} == {(HELD, False), (HELD, True)}


@pytest.mark.slow
def test_a_fault_on_another_link_does_not_change_which_messages_are_lost() -> None:
    """Loss draws by message, so what is sent in the first tick fares the same."""
    alone = on_the_network(run(f"AT {BEGIN} DROP 0.5 FROM 3 TO OTHERS UNTIL {END}"))
    both = on_the_network(
        run(
            f"AT {BEGIN} DROP 0.5 FROM 3 TO OTHERS UNTIL {END}",
            f"AT {BEGIN} DELAY 1-4 FROM 5 TO 6 UNTIL {END}",
        )
    )

    def of_3(messages: list[Sent]) -> list[Sent]:
        return [m for m in messages if m.tick == BEGIN and m.link[0] == 3]

    assert of_3(alone) == of_3(both) != []
