"""Progress: a timeout needs a reason."""

import pytest

from ringscope.checking.properties import PropertySummary, judge_run
from ringscope.events import AnyEvent, OperationEnded
from ringscope.peers.store.coordinator import Coordinator
from ringscope.simulation.scenario import parse_scenario

BURST = "AT 20 CREATE tea a VIA 1\n" + "AT 30 UPDATE tea b VIA 1\n" * 6
PAUSED = "AT 99 PAUSE 2\nAT 99 PAUSE 3"
ALONE = "AT 20 FAIL 2\nAT 20 FAIL 3\nAT 9 READ x VIA 1"
#: Each peer has a cut link, so none can relay all hand-overs.
SEVERED = "AT 20 JOIN 4\nAT 25 CUT FROM 2 TO 4\nAT 25 CUT FROM 1 TO 3"
OUTAGE = "AT 20 FAIL 1\nAT 20 FAIL 2\nAT 20 FAIL 3\nAT 22 RESTART 1\nAT 22 RESTART 2\n"


def progress(lines: str) -> PropertySummary:
    """Return the verdict on a run of three peers in which an operation times out."""
    outcomes = []

    class Clients:
        def on_event(self, event: AnyEvent) -> None:
            if isinstance(event, OperationEnded):
                outcomes.append(event.outcome)

    scenario = parse_scenario(f"MAX_NNB: 3\nTICKS: 130\nRULES: 6\n{lines}\n", "progress")
    [found] = [
        verdict
        for verdict in judge_run(scenario, observers=[Clients()])
        if verdict.name == "progress"
    ]
    assert "timeout" in outcomes
    return found


def test_a_writer_may_time_out_while_others_are_served() -> None:
    assert progress(BURST).standing == "holds"


def test_write_timeout_violates_progress_if_no_writer_of_the_key_is_served() -> None:
    found = progress(BURST + "".join(f"AT {at} UPDATE tea c VIA 1\n" for at in range(33, 60, 3)))
    assert (found.violated_at, found.kept) == (52, False)
    assert found.text == (
        "The update of key tea (operation 11) timed out at tick 52. But peer 1 could reach a "
        "quorum (peers 1, 2 and 3), and no other write to the key was answered during that time."
    )


@pytest.mark.parametrize(
    ("reason", "no_reason"),
    [
        ("AT 99 CUT FROM 1 TO 2,3 UNTIL 105", "AT 99 CUT FROM 1 TO 2 UNTIL 105"),
        ("AT 99 DROP 0.1 FROM 2,3 TO 1", "AT 99 DROP 0.1 BETWEEN 2 AND 3"),
        ("AT 90 DELAY 4 UNTIL 98", "AT 90 DELAY 4 UNTIL 95"),
        (PAUSED, "AT 99 PAUSE 2"),
        ("AT 99 SLOW 1 EVERY 2", "AT 99 SKEW 1 BY -20"),
        ("AT 96 FLAP 1 DOWN 3 UP 3", "AT 96 DUPLICATE 0.5"),
        ("AT 95 FAIL 3", "AT 20 FAIL 3"),
        (ALONE, "AT 20 LEAVE 3"),
        (ALONE, "AT 20 LEAVE 3\nAT 20 LEAVE 2"),
        ("AT 90 JOIN 4", "AT 40 JOIN 4"),
        (SEVERED, "AT 20 JOIN 4\nAT 80 CUT FROM 2 TO 4"),
        (SEVERED, "AT 20 JOIN 4\nAT 25 CUT FROM 2 TO 4"),
        (OUTAGE, OUTAGE + "AT 22 RESTART 3"),
        (OUTAGE, OUTAGE.replace("RESTART 1", "RESTART 1 KEEP").replace("T 2\n", "T 2 KEEP\n")),
        ("OPERATION_TIMEOUT: 5", "OPERATION_TIMEOUT: 6"),
        (
            "AT 90 CUT FROM 2 TO 3\nAT 92 DELETE tea VIA 2",
            "AT 90 CUT FROM 2 TO 3\nAT 92 READ tea VIA 2",
        ),
    ],
)
def test_timeout_is_exempt_from_progress_only_in_circumstances_that_explain_the_delay(
    reason: str, no_reason: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    """From tick 100 on coordinators ignore all replies, so only the circumstances differ."""
    on_reply = Coordinator.on_reply
    monkeypatch.setattr(
        Coordinator,
        "on_reply",
        lambda self, source, reply, now: None if now > 100 else on_reply(self, source, reply, now),
    )
    exempt = progress(f"{reason}\nAT 100 CREATE tea a VIA 1")
    assert exempt.violated_at is None
    assert (exempt.kind == "wait") == (reason in (ALONE, PAUSED, OUTAGE))
    assert progress(f"{no_reason}\nAT 100 CREATE tea a VIA 1").standing == "violated"
