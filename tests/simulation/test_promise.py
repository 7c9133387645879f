"""The store keeps its word: the smallest runs in which an older protocol of ours broke it."""

import pytest

from ringscope import hunt
from ringscope.analysis.search.schedules import RandomSchedules
from ringscope.checking.properties import judge_run
from ringscope.events import OperationEnded, OperationStarted
from ringscope.simulation.scenario import parse_scenario
from shortcuts import run

#: What happened, the scenario, and what clients are told: an operation by its tick, and its end.
BROKEN = {
    "two peers join, and a create replaces a confirmed key": (
        """MAX_NNB: 3
           TICKS: 200
           AT 50 CREATE coffee precious VIA 1
           AT 100 JOIN 4
           AT 100 JOIN 5
           AT 102 CREATE coffee oops VIA 1
           AT 190 READ coffee VIA 1""",
        {(50, "success"), (102, "failure"), (190, "precious")},
    ),
    "taking back one write uncovers an older one, and a confirmed write is gone": (
        """MAX_NNB: 12
           TICKS: 260
           AT 50 CUT FROM 3 TO 8,11 UNTIL 61
           AT 50 CREATE k510 v0 VIA 3
           AT 61 DELAY 4 FROM 12 TO 8,11 UNTIL 62
           AT 61 CUT FROM 12 TO 10 UNTIL 70
           AT 61 UPDATE k510 w1 VIA 12
           AT 63 DELAY 1 FROM 1 TO 11 UNTIL 64
           AT 63 DELAY 1 FROM 2 TO 8 UNTIL 64
           AT 63 CREATE k510 w2 VIA 1
           AT 63 CREATE k510 w3 VIA 2
           AT 72 READ k510 VIA 1
           AT 250 READ k510 VIA 2""",
        {
            (50, "timeout"),
            (61, "timeout"),  # delayed, and behind the creates
            (63, "success"),
            (63, "failure"),
            (72, "w2"),
            (250, "w2"),
        },
    ),
    "a write that was reported as failed is read for ever": (
        """MAX_NNB: 10
           TICKS: 250
           AT 50 CUT FROM 1 TO 4,7 UNTIL 61
           AT 50 CREATE k421 v0 VIA 1
           AT 62 UPDATE k421 bad1 VIA 2
           AT 64 UPDATE k421 bad2 VIA 2
           AT 240 READ k421 VIA 3""",
        {(50, "timeout"), (62, "failure"), (64, "failure"), (240, "failure")},
    ),
    "a peer that has removed all others answers alone": (
        """MAX_NNB: 5
           TICKS: 200
           AT 124 FLAP 1 DOWN 14 UP 7 UNTIL 154
           AT 133 CREATE k567 v42 VIA 2
           AT 138 READ k567 VIA 2
           AT 146 UPDATE k567 v67 VIA 5
           AT 156 READ k567 VIA 1""",
        {(133, "success"), (138, "v42"), (146, "success"), (156, "v67")},
    ),
    "two replicas restart right after a write, and a create replaces it": (
        """MAX_NNB: 3
           TICKS: 60
           AT 12 CREATE coffee first VIA 1
           AT 16 FAIL 3
           AT 16 RESTART 3
           AT 16 FAIL 2
           AT 16 RESTART 2
           AT 23 UPDATE coffee second VIA 1
           AT 23 CREATE coffee third VIA 1
           AT 50 READ coffee VIA 2""",
        {(12, "success"), (23, "success"), (23, "failure"), (50, "second")},
    ),
    "one of two who hold the newest copy restarts, and is sent an old one": (
        """MAX_NNB: 3
           TICKS: 70
           SEED: 425
           AT 12 CREATE coffee old VIA 3
           AT 44 CLOG FROM 3 TO 2 UNTIL 57
           AT 44 UPDATE coffee new VIA 3
           AT 53 FAIL 1
           AT 54 RESTART 1
           AT 55 READ coffee VIA 1""",
        {(12, "success"), (44, "success"), (55, "new")},
    ),
}


class Told:
    """What clients were told: by the tick of the question how it ended, or what was read."""

    def __init__(self) -> None:
        self.ends: set[tuple[int, str | None]] = set()
        self._started: dict[int, int] = {}
        self.handlers = {OperationStarted: self._start, OperationEnded: self._end}

    def on_event(self, event: object) -> None: ...

    def _start(self, event: OperationStarted) -> None:
        self._started[event.transaction] = event.tick

    def _end(self, event: OperationEnded) -> None:
        found = event.kind == "read" and event.outcome == "success"
        end = event.value if found else event.outcome
        self.ends.add((self._started[event.transaction], end))


@pytest.mark.parametrize("name", BROKEN)
def test_confirmed_writes_persist_and_failed_writes_are_never_read(name: str) -> None:
    text, reported = BROKEN[name][0], Told()
    scenario = parse_scenario(text, "promise")
    run(scenario, observers=[reported], trace=False)
    assert reported.ends == BROKEN[name][1]
    status = {verdict.name: verdict.violated_at for verdict in judge_run(scenario, scenario.seed)}
    assert status["consistency"] is status["durability"] is None


@pytest.mark.slow
def test_hunt_finds_no_violation_with_virtual_nodes() -> None:
    spread = parse_scenario("MAX_NNB: 10\nTICKS: 200\nVIRTUAL_NODES: 4\n", "spread")
    assert [*hunt(RandomSchedules(spread), schedules=28)] == []
