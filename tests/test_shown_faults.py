"""What the scenarios of ``testcases/faults`` claim in their opening remarks is true.

Each shows one kind of fault. A remark `Breaks:` is optional, and is checked wherever it stands.
"""

import re
from collections import defaultdict
from collections.abc import Mapping
from functools import cache

import pytest

from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.checking.properties import summarize_properties
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesReleased,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    ReplicaAnswered,
)
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.palette import palette
from ringscope.simulation.scenario import load_scenario, parse_scenario, shipped
from shortcuts import run

SHOWN = [name for name, path in shipped().items() if path.parent.name == "faults"]

Beliefs = list[tuple[int, int, int]]


class Story:
    """What happened in a run, as lists of plain values: ticks first, then peers."""

    def __init__(self) -> None:
        self.suspected: Beliefs = []  # (tick, observer, member), as the three below
        self.trusted: Beliefs = []
        self.removed: Beliefs = []
        self.joined: Beliefs = []
        self.crashes: list[tuple[int, int]] = []
        self.copies: list[tuple[int, int, str | None, str]] = []  # with value and cause
        self.drops: list[tuple[int, int]] = []
        self.answers: list[tuple[int, int, str | None]] = []
        self.released: list[tuple[int, int]] = []  # how many messages of the store
        self.ended: dict[tuple[int, str, int], tuple[int, str, str | None]] = {}
        self.fewest: dict[str, int] = {}  # key -> least number of copies since it had three
        self.cluster: Cluster
        self._started: dict[int, tuple[int, str, int]] = {}
        self._holders: dict[str, set[int]] = defaultdict(set)

    def on_event(self, event: AnyEvent) -> None:
        believed: Mapping[type, Beliefs] = {
            MembersSuspected: self.suspected,
            MembersTrusted: self.trusted,
            MembersRemoved: self.removed,
            MembersJoined: self.joined,
        }
        match event:
            case MembersSuspected() | MembersTrusted() | MembersRemoved() | MembersJoined():
                pairs = zip(event.observers, event.members, strict=True)
                believed[type(event)].extend((event.tick, a, b) for a, b in pairs)
            case PeerFailed():
                self.crashes.append((event.tick, event.peer))
                for holders in self._holders.values():
                    holders.discard(event.peer)
            case OperationStarted():
                key = (event.tick, event.kind, event.coordinator)
                self._started[event.transaction] = key
            case OperationEnded():
                end = (event.tick, event.outcome, event.value)
                self.ended[self._started[event.transaction]] = end
            case ReplicaAnswered():
                self.answers.append((event.tick, event.peer, event.value))
            case MessagesReleased(layer="store"):
                self.released.append((event.tick, len(event.numbers)))
            case CopyStored():
                self.copies.append((event.tick, event.peer, event.value, event.cause))
                self._holders[event.key].add(event.peer)
            case CopyDropped():
                self.drops.append((event.tick, event.peer))
                self._holders[event.key].discard(event.peer)
        for key, holders in self._holders.items():
            if key in self.fewest or len(holders) >= 3:
                self.fewest[key] = min(self.fewest.get(key, 3), len(holders))

    @property
    def outcomes(self) -> dict[tuple[int, str, int], str]:
        """How each operation ended, by when, what and through whom."""
        return {asked: outcome for asked, (_, outcome, _) in self.ended.items()}


@cache
def story(name: str, without: str = "") -> Story:
    """Run a scenario, maybe without the lines that have this verb."""
    text = load_scenario(shipped()[name]).text
    if without:
        text = re.sub(rf"^AT \d+ {without}\b.*\n", "", text, flags=re.MULTILINE)
    reported = Story()
    reported.cluster = run(parse_scenario(text, name), observers=[reported])
    return reported


def by_all(beliefs: Beliefs, member: int) -> list[int]:
    """When each of the nine others came to believe this of ``member``, in order."""
    return sorted(tick for tick, observer, other in beliefs if other == member != observer)


# --- all of them ---------------------------------------------------------------------------------


def test_every_fault_scenario_is_a_demo_in_the_palette() -> None:
    assert len(SHOWN) >= 15
    assert {fault.demo for fault in palette()} >= set(SHOWN)


@pytest.mark.parametrize(
    "name", [name for name in SHOWN if "Breaks:" in shipped()[name].read_text()]
)
@pytest.mark.slow
def test_fault_scenario_violates_only_the_property_named_in_its_comment(name: str) -> None:
    scenario = load_scenario(shipped()[name])
    history = HistoryBuilder(scenario.placement)
    run(scenario, observers=[history])
    found = summarize_properties(history.full().properties)
    broken = [
        f"{prop.name} at tick {prop.violated_at}" for prop in found if prop.violated_at is not None
    ]
    unsettled = [
        prop.name for prop in found if prop.violated_at is None and prop.standing != "holds"
    ]
    assert unsettled == (["replicas"] if name == "amnesia" else [])  # its only key is gone
    promised = re.search(r"^# Breaks: (.*)", scenario.text, re.MULTILINE)
    assert promised
    assert broken == re.findall(r"[a-z]+ at tick \d+", promised[1])
    assert broken or promised[1].startswith("nothing")


OUTCOMES = {
    "amnesia": {(110, "read", 1): "failure"},
    "bridge": {(100, "read", 1): "timeout", (100, "read", 6): "success"},
    "clogged-link": {(65, "update", 1): "timeout"},
    "cut-link": {(80, "read", 1): "timeout", (80, "read", 2): "success"},
    "delay": {(100, "read", 1): "timeout"},
    "duplicates": {(100, "read", 2): "failure", (130, "create", 5): "success"},
    "lossy-link": {(70, "read", 1): "timeout", (90, "read", 1): "timeout"},
    "majority-ring": {(100, "read", 2): "timeout"},
    "one-way-cut": {(65, "read", 3): "timeout"},
    "split-halves": {(62, "read", 1): "timeout"},
    "split-majority": {(64, "update", 1): "timeout", (100, "update", 1): "failure"},
}
ALL_SUCCEED = [
    "crash", "endless-churn", "flapping-peer", "jitter", "kept-disk", "leave-and-join",
    "one-way-loss", "paused-peer", "reordering", "slow-peer", "wrong-clock",
]  # fmt: skip


@pytest.mark.parametrize("name", [*OUTCOMES, *ALL_SUCCEED])
@pytest.mark.slow
def test_operations_succeed_unless_another_outcome_is_listed(name: str) -> None:
    reported = story(name).outcomes
    promised = OUTCOMES.get(name, {})
    assert reported == {asked: promised.get(asked, "success") for asked in reported}
    assert set(promised) <= set(reported)


#: Those in which all peers live and nobody is ever suspected.
NOBODY_SUSPECTED = [
    "amnesia", "bridge", "clogged-link", "cut-link", "jitter", "kept-disk", "leave-and-join",
    "lossy-link", "majority-ring", "one-way-loss", "reordering",
]  # fmt: skip


@pytest.mark.parametrize("name", NOBODY_SUSPECTED)
def test_harmless_fault_scenario_causes_no_suspicion(name: str) -> None:
    assert story(name).suspected == []


# --- peers ---------------------------------------------------------------------------------------


def test_crashed_peer_is_suspected_at_71_removed_at_81_and_its_key_copied_at_83() -> None:
    reported = story("crash")
    assert (len(by_all(reported.suspected, 7)), min(by_all(reported.suspected, 7))) == (9, 71)
    assert (len(by_all(reported.removed, 7)), min(by_all(reported.removed, 7))) == (9, 81)
    assert (83, 10, "green", "stabilisation") in reported.copies
    assert {peer for tick, peer, _ in reported.answers if tick == 111} == {4, 8, 10}


def test_amnesia_leaves_no_copy() -> None:
    reported = story("amnesia")
    assert reported.removed == []
    assert reported.fewest == {"tea": 0}
    assert reported.cluster.snapshot().keys == []
    assert [(peer, value) for tick, peer, value in reported.answers if tick == 111] == [
        (4, None), (7, None), (8, None),
    ]  # fmt: skip


def test_a_kept_disk_is_not_trusted_at_first_and_saves_the_key_later() -> None:
    reported = story("kept-disk")
    assert (64, 4, "green", "disk") in reported.copies
    assert [(peer, value) for tick, peer, value in reported.answers if tick == 67] == [
        (4, "black"), (7, "black"), (8, "black"),
    ]  # fmt: skip
    assert reported.ended[66, "read", 1] == (68, "success", "black")
    assert (66, 4, "black", "stabilisation") in reported.copies
    assert {(peer, cause) for tick, peer, _, cause in reported.copies if tick == 114} == {
        (4, "disk"), (7, "disk"), (8, "disk"),
    }  # fmt: skip


def test_leaving_peer_is_removed_at_once_and_keys_move_on_leave_and_join() -> None:
    reported = story("leave-and-join")
    assert by_all(reported.removed, 7) == [64] * 9
    assert (61, 10, "green", "stabilisation") in reported.copies
    assert reported.fewest == {"tea": 3}
    assert (103, 11, "green", "stabilisation") in reported.copies
    assert (104, 10) in reported.drops
    assert (143, 7, "green", "stabilisation") in reported.copies


def test_paused_peer_is_removed_only_after_a_long_pause() -> None:
    reported = story("paused-peer")
    assert min(by_all(reported.suspected, 4)) == 71
    assert set(by_all(reported.trusted, 4)) <= {77, 78}
    assert (76, 4, "black", "write") in reported.copies
    assert reported.ended[65, "update", 1][0] == 69
    assert min(by_all(reported.removed, 4)) == 121
    assert (124, 10, "white", "stabilisation") in reported.copies
    assert (150, 4, "white", "write") in reported.copies
    assert {tick for tick, _, member in reported.joined if member == 4 and tick > 60} <= {
        151,
        152,
        153,
    }
    assert not [member for _, observer, member in reported.suspected if observer == 4]


def test_a_slow_peer_is_suspected_again_and_again_and_never_removed() -> None:
    reported = story("slow-peer")
    assert min(tick for tick, _, _ in reported.suspected) > 100
    assert reported.removed == []
    per_observer = [sum(a == peer for _, a, _ in reported.suspected) for peer in (1, 2, 3)]
    assert all(times >= 3 for times in per_observer)
    assert reported.ended[80, "read", 4][:2] == (84, "success")
    assert reported.ended[120, "read", 4][:2] == (126, "success")
    assert reported.ended[122, "read", 1][:2] == (124, "success")


def test_write_with_a_fast_clock_wins_after_the_partition_heals() -> None:
    reported, right = story("wrong-clock"), story("wrong-clock", without="SKEW")
    assert reported.ended[125, "update", 2][1] == reported.ended[155, "update", 9][1] == "success"
    assert reported.ended[240, "read", 1][2] == "red"
    assert right.ended[240, "read", 1][2] == "black"


@pytest.mark.slow
def test_churn_leaves_every_key_at_least_two_copies() -> None:
    reported = story("endless-churn")
    assert [tick for tick, _ in reported.crashes] == list(range(60, 260, 25))
    assert reported.fewest == {"tea": 2, "oak": 2, "apple": 2}
    for ticks, left in ((2, 3), (1, 0)):
        text = load_scenario(shipped()["endless-churn"]).text
        faster = parse_scenario(text.replace("EVERY 25", f"EVERY {ticks}"), "faster")
        assert len(run(faster, trace=False).snapshot().keys) == left


# --- messages ------------------------------------------------------------------------------------


def test_a_lossy_link_gives_one_answer_in_time_where_two_are_needed() -> None:
    reported = story("lossy-link")
    assert [peer for tick, peer, _ in reported.answers if 70 < tick <= 80] == [8]


def test_one_way_loss_only_makes_operations_late() -> None:
    reported = story("one-way-loss")
    assert [reported.ended[tick, "read", 3][0] - tick for tick in (80, 100, 130)] == [8, 5, 2]


def test_peer_that_cannot_send_is_removed_by_all_but_removes_nobody() -> None:
    reported = story("one-way-cut")
    assert min(by_all(reported.suspected, 3)) == 71
    assert (len(by_all(reported.removed, 3)), max(by_all(reported.removed, 3))) == (9, 83)
    assert not [member for _, observer, member in reported.removed if observer == 3]
    doubts = sorted(
        (tick, member) for tick, observer, member in reported.suspected if observer == 3
    )
    assert {tick for tick, _ in doubts} <= {82, 83}
    assert {tick for tick, observer, _ in reported.trusted if observer == 3} == {91}
    back = [tick for tick, _, member in reported.joined if member == 3 and tick > 60]
    assert (len(back), min(back), max(back)) == (9, 111, 113)


def test_read_across_a_cut_link_is_answered_by_only_one_replica() -> None:
    asked_at_80 = [peer for tick, peer, _ in story("cut-link").answers if tick == 81]
    assert sorted(asked_at_80) == [4, 7, 8, 8]


def test_partitioned_halves_continue_separately_and_the_newer_write_wins() -> None:
    reported = story("split-halves")
    assert min(tick for tick, _, _ in reported.removed) == 80
    assert reported.ended[110, "read", 1][2] == "black"
    assert reported.ended[110, "read", 10][2] == "white"
    assert reported.ended[180, "read", 1][2] == "white"
    assert max(tick for tick, _, _ in reported.joined) <= 125


def test_the_minority_that_has_the_replicas_goes_on_writing() -> None:
    reported = story("split-majority")
    assert reported.ended[64, "update", 10][1] == "success"
    assert {peer for tick, peer, _ in reported.answers if tick == 101} == {5, 2, 3}
    assert reported.ended[180, "read", 1][2] == "newer"


@pytest.mark.parametrize(
    ("name", "replicas"),
    [("bridge", [4, 4, 7, 7, 8, 8]), ("majority-ring", [4, 4, 4, 7, 7, 8, 8, 8])],
)
def test_coordinator_gets_answers_only_from_reachable_replicas(
    name: str, replicas: list[int]
) -> None:
    assert sorted(peer for tick, peer, _ in story(name).answers if tick == 101) == replicas


def test_growing_delay_slows_operations_then_causes_timeouts_then_false_suspicions() -> None:
    reported = story("delay")
    assert reported.ended[70, "read", 1][0] == 76
    assert {peer for tick, peer, _ in reported.answers if tick == 106} == {4, 7, 8}
    assert min(tick for tick, _, _ in reported.suspected) == 129
    assert reported.removed == []


def test_jitter_lets_a_newer_write_run_between_the_rounds_of_an_older_write() -> None:
    reported = story("jitter")
    raced = [(tick, peer, value) for tick, peer, value, _ in reported.copies if tick > 70]
    assert raced[:3] == [(80, 8, "black"), (82, 4, "black"), (82, 7, "black")]
    assert raced[3:] == [(82, 7, "white"), (85, 4, "white"), (85, 8, "white")]
    assert [reported.ended[70, "update", 1][0], reported.ended[72, "update", 2][0]] == [84, 87]


def test_duplicated_messages_do_not_change_the_results() -> None:
    reported, plain = story("duplicates"), story("duplicates", without="DUPLICATE")
    for what in ("suspected", "removed", "joined", "copies", "drops", "answers", "ended"):
        assert getattr(reported, what) == getattr(plain, what), what


def test_replicas_apply_writes_in_the_same_order_despite_reordered_queries() -> None:
    reported = story("reordering")
    written = [(tick, peer, value) for tick, peer, value, _ in reported.copies if tick > 70]
    turns = ["black", "white", "red"]
    assert written == [(73, peer, value) for peer in (4, 7, 8) for value in turns]
    assert [reported.ended[70, "update", peer][0] for peer in (1, 2, 3)] == [74, 74, 74]
    assert reported.cluster.snapshot().keys[0].stale == []


def test_a_clogged_write_is_carried_out_long_after_its_timeout() -> None:
    reported = story("clogged-link")
    assert reported.ended[65, "update", 1][:2] == (75, "timeout")
    assert reported.released == [(100, 3 * 3)]
    assert reported.ended[90, "read", 2][2] == "green"
    assert [(tick, peer) for tick, peer, value, _ in reported.copies if value == "black"] == [
        (100, 4), (100, 7), (100, 8),
    ]  # fmt: skip
    assert reported.ended[110, "read", 2][2] == "black"


def test_flapping_peer_is_suspected_when_away_for_longer_than_t_fail_but_not_removed() -> None:
    reported = story("flapping-peer")
    assert min(tick for tick, _, _ in reported.suspected) > 150
    assert len(by_all(reported.suspected, 4)) == len(by_all(reported.trusted, 4)) == 3 * 9
    assert len([1 for _, observer, _ in reported.suspected if observer == 4]) == 3 * 9
    assert reported.removed == []
