"""What the timeline says of faults: whom they concern, how they begin, how they end."""

import pytest

from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import FaultBegan, FaultEnded, PeerStarted
from ringscope.simulation.faults.registry import parse_action

WORDS = {
    "PAUSE 3": (
        "peer", 3, "From now on, peer 3 is paused, and its incoming messages wait.",
        "Peer 3 resumes.",
    ),
    "SLOW 3 EVERY 4": (
        "peer", 3, "From now on, peer 3 takes a turn only every 4 ticks.",
        "Peer 3 is as fast as the others again.",
    ),
    "FLAP 3 DOWN 12 UP 1": (
        "network", 3,
        "From now on, peer 3 is unreachable for 12 ticks, then reachable for 1 tick, and so on.",
        "The repeated disconnections of peer 3 have ended.",
    ),
    "CHURN EVERY 25": (
        "peer", None, "From now on, a member crashes every 25 ticks and comes back, with empty "
        "memory, 25 ticks later.",
        "The churn is over.",
    ),
    "DROP 0.25 FROM 3 TO ALL": (
        "network", None, "From now on, 25 % of the messages from peer 3 to all peers are lost.",
        "No more messages from peer 3 to all peers are lost.",
    ),
    "CUT BETWEEN 1-3,7 AND OTHERS": (
        "network", None,
        "From now on, no message gets through between peers 1-3 and 7 and all others.",
        "Messages get through between peers 1-3 and 7 and all others again.",
    ),
    "PARTITION 1-3 | 4,5": (
        "network", None, "From now on, the network is split: 1-3 | 4,5.",
        "The network is connected again.",
    ),
    "PARTITION 3": (
        "network", None, "From now on, the network is split: 3 | the others.",
        "The network is connected again.",
    ),
    "PARTITION BRIDGE": (
        "network", None,
        "From now on, the network is split into two halves, and one peer reaches both.",
        "The network is connected again.",
    ),
    "PARTITION RING": (
        "network", None, "From now on, every peer reaches only its nearest neighbours, and has "
        "just enough of them to form a majority.",
        "All peers reach each other again.",
    ),
    "DELAY 3": (
        "network", None, "From now on, messages take 3 ticks longer.",
        "Messages are no longer delayed.",
    ),
    "DELAY 1-4 FROM 2 TO 5": (
        "network", None, "From now on, messages from peer 2 to peer 5 take 1 to 4 ticks longer.",
        "Messages from peer 2 to peer 5 are no longer delayed.",
    ),
    "DUPLICATE 0.5": (
        "network", None, "From now on, 50 % of the messages arrive twice.",
        "No more messages arrive twice.",
    ),
    "REORDER 1": (
        "network", None, "From now on, 100 % of the messages are delivered last in their tick.",
        "Messages arrive in order again.",
    ),
    "CLOG FROM ALL TO 4": (
        "network", None, "From now on, messages from all peers to peer 4 are held back.",
        "Messages from all peers to peer 4 are no longer held back; all of them arrive now.",
    ),
}  # fmt: skip


@pytest.mark.parametrize("words", WORDS)
def test_fault_has_timeline_marks_at_its_beginning_and_end(words: str) -> None:
    fault, historian = parse_action(words, 60), HistoryBuilder()
    historian.on_event(FaultBegan(60, fault, range(1, 11)))
    historian.on_event(FaultEnded(80, fault))
    lane, peer, begins, ends = WORDS[words]
    marks = [(mark.tick, mark.lane, mark.peer, mark.text) for mark in historian.full().marks]
    assert marks == [(60, lane, peer, begins), (80, lane, peer, ends)]


def test_fault_replaced_by_another_of_its_kind_gets_no_end_mark() -> None:
    loss, more, historian = (
        parse_action("DROP 0.1", 60),
        parse_action("DROP 0.2", 80),
        HistoryBuilder(),
    )
    for event in (FaultBegan(60, loss, [1]), FaultEnded(80, loss), FaultBegan(80, more, [1])):
        historian.on_event(event)
    assert [mark.text for mark in historian.full().marks] == [
        "From now on, 10 % of the messages are lost.",
        "From now on, 20 % of the messages are lost.",
    ]


def test_a_restart_says_whether_the_store_has_survived() -> None:
    historian = HistoryBuilder()
    for tick, keeps in [(0, False), (60, False), (90, True)]:
        historian.on_event(PeerStarted(tick, 3, False, keeps))
    assert [mark.text for mark in historian.full().marks][-2:] == [
        "Peer 3 starts again, with empty memory, and joins.",
        "Peer 3 starts again, with the store it had on disk, and joins.",
    ]


@pytest.mark.parametrize(
    ("line", "name"),
    [
        ("CUT FROM 3 TO 4 UNTIL 200", "One-way cut"),
        ("CUT BETWEEN 3 AND 4", "Cut link"),
        ("DROP 0.2", "Loss"),
        ("RESTART 5 KEEP", "Restart"),
        ("RESTART 5", "Restart without disk"),
    ],
)
def test_fault_name_depends_on_its_arguments(line: str, name: str) -> None:
    assert parse_action(line, 60).name == name
