"""The history says when each fault began and ended, why it ended, and who added it."""

import pytest
from tests.checking.history.runs import HEAD

from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import (
    FaultBegan,
    FaultEnded,
    MembersRemoved,
    MembersSuspected,
    PeerLeft,
    TickEnded,
)
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import parse_scenario


def list_events(text, *injected):
    inputs = RunInputs.of(parse_scenario(text, "test"), None, map(parse_line, injected))
    cluster = inputs.cluster()
    return [event for _ in range(inputs.ticks) for event in cluster.step()]


def list_periods(events):
    builder = HistoryBuilder()
    for event in events:
        builder.on_event(event)
    return builder.full().faults


def summarize(*lines):
    periods = list_periods(list_events(HEAD + "".join(f"AT {line}\n" for line in lines)))
    return [(each.verb or each.kind, each.began, each.ended, each.ending) for each in periods]


def list_subclasses(base):
    return [found for child in base.__subclasses__() for found in (child, *list_subclasses(child))]


#: A line for each lasting fault that the built-in store supports.
LASTING = (
    "PAUSE 3", "SLOW 3 EVERY 4", "SKEW 3 BY 9", "CHURN EVERY 50", "DROP 0.1", "CUT FROM 1 TO 2",
    "PARTITION 1-3 | 4-6", "PARTITION HALVES", "PARTITION MAJORITY", "PARTITION BRIDGE",
    "PARTITION RING", "DELAY 2", "DUPLICATE 0.5", "REORDER 0.5", "CLOG FROM 1 TO 2",
    "FLAP 3 DOWN 2 UP 2", "DROP MESSAGE read FROM 1 TO 2", "DELAY MESSAGE read BY 3 FROM 1 TO 2",
    "DUPLICATE MESSAGE read FROM 1 TO 2", "DROP MESSAGES read", "DELAY MESSAGES read BY 3",
    "DUPLICATE MESSAGES read",
)  # fmt: skip
STEP_CRASHES = (
    "FAIL AFTER SENDING request_vote FROM 2",
    "FAIL BEFORE SENDING request_vote FROM 2",
    "FAIL AFTER REPLY FROM 2",
)


def test_the_lines_of_these_tests_cover_every_lasting_fault():
    covered = {type(parse_line(f"AT 1 {line}")) for line in (*LASTING, *STEP_CRASHES)}
    shipped = [each for each in list_subclasses(LastingFault) if "ringscope." in each.__module__]
    assert covered == {each for each in shipped if "title" in vars(each)}


@pytest.mark.parametrize("line", LASTING)
def test_a_lasting_fault_is_active_until_it_is_healed(line):
    verb = parse_line(f"AT 20 {line}").verb()
    assert summarize(f"20 {line}", "30 HEAL")[0] == (verb, 20, 30, "over")
    assert summarize(f"105 {line}")[0] == (verb, 105, None, "")


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        (["20 DROP 0.1 UNTIL 30"], [("DROP", 20, 30, "over")]),
        (["20 DROP 0.1", "30 DROP 0"], [("DROP", 20, 30, "over")]),
        (["20 DROP 0.1", "30 DROP 0.2"], [("DROP", 20, 30, "replaced"), ("DROP", 30, None, "")]),
        (
            ["20 DROP 0.1 UNTIL 30", "30 DROP 0.2"],
            [("DROP", 20, 30, "over"), ("DROP", 30, None, "")],
        ),
        (
            ["20 DELAY 1 UNTIL 50", "25 DELAY 2 UNTIL 30"],
            [("DELAY", 20, 50, "over"), ("DELAY", 25, 30, "over")],
        ),
        (["20 PAUSE 3", "22 RESUME 3"], [("PAUSE", 20, 22, "over")]),
        (
            ["20 PAUSE 3", "22 FAIL 3", "24 RESTART 3"],
            [
                ("PAUSE", 20, 22, "crashed"),
                ("crash", 22, 24, "restarted"),
                ("restart", 24, 24, "over"),
            ],
        ),
        (["20 JOIN 7"], [("join", 20, 20, "over")]),
        (["105 FAIL 3", "106 FORGET 3"], [("crash", 105, None, ""), ("forget", 106, 106, "over")]),
    ],
)
def test_a_fault_ends_for_the_right_reason(lines, expected):
    assert summarize(*lines)[: len(expected)] == expected


def test_a_leave_lasts_until_the_peer_has_stopped():
    events = list_events(f"{HEAD}AT 15 CREATE k v\nAT 20 LEAVE 3\n")
    [left] = [event.tick for event in events if isinstance(event, PeerLeft)]
    [leave] = list_periods(events)
    assert (leave.kind, leave.began, leave.ended, leave.ending) == ("leave", 20, left, "over")


def test_a_crash_ends_a_leave():
    leave, _ = list_periods(list_events(f"{HEAD}AT 20 LEAVE 3\n", "AT 20 FAIL 3"))
    assert (leave.kind, leave.ended, leave.ending) == ("leave", 20, "crashed")


def test_a_fault_for_one_message_ends_with_its_event():
    events = list_events(f"{HEAD}AT 20 DROP MESSAGE gossip FROM 1 TO ALL\n")
    ticks = [event.tick for event in events if isinstance(event, FaultBegan | FaultEnded)]
    assert [[period.began, period.ended] for period in list_periods(events)] == [ticks]


def test_a_crash_lasts_from_before_the_first_suspicion_to_the_last_removal():
    events = list_events(f"{HEAD}AT 20 FAIL 3\n")
    suspected = min(event.tick for event in events if isinstance(event, MembersSuspected))
    removed = max(event.tick for event in events if isinstance(event, MembersRemoved))
    [crash] = list_periods(events)
    assert (crash.peer, crash.began, crash.suspected) == (3, 20, suspected)
    assert (crash.ended, crash.ending) == (removed, "removed")


def test_the_crash_of_a_peer_that_is_already_removed_ends_at_once():
    assert summarize("20 PAUSE 3", "90 FAIL 3")[1] == ("crash", 90, 90, "removed")


def test_crashes_stay_active_if_no_peer_is_left_to_remove_them():
    periods = summarize(*(f"{20 + peer} FAIL {peer}" for peer in range(1, 7)))
    assert periods == [("crash", 20 + peer, None, "") for peer in range(1, 7)]


@pytest.mark.parametrize("line", STEP_CRASHES)
def test_a_planned_crash_ends_with_the_crash_which_lasts_without_member_lists(line):
    text = "MAX_NNB: 3\nTICKS: 120\nNODE: raft\nAT 60 CREATE k v VIA 2\n"
    planned, crash = list_periods(list_events(text, f"AT 2 {line}"))
    assert (planned.began, planned.ended, planned.ending) == (2, crash.began, "crashed")
    assert (crash.kind, crash.ended, crash.is_added) == ("crash", None, True)


def test_the_crashes_of_a_churn_belong_to_whoever_added_the_churn():
    churn = "AT 20 CHURN EVERY 10 UNTIL 35"
    periods = list_periods(list_events(HEAD, churn))
    assert [(each.kind, each.is_added) for each in periods] == [
        ("lasting", True), ("crash", True), ("crash", True),
    ]  # fmt: skip
    other_peer = min({1, 2, 3} - {each.peer for each in periods})
    periods = list_periods(list_events(f"{HEAD}{churn}\n", f"AT 30 FAIL {other_peer}"))
    assert [each.peer for each in periods if each.is_added] == [other_peer]


def test_lines_in_a_course_test_are_added_and_the_crashes_of_the_test_are_not():
    scenario = parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ\nAT 175 FAIL 1\n", "read")
    engine = RunEngine(RunInputs.of(scenario, None, [parse_line("AT 170 DELAY 1")]), "run")
    engine.finish()
    periods = engine.history().faults
    assert [(each.began, each.peer) for each in periods if each.is_added] == [(170, None), (175, 1)]
    assert [each.began for each in periods if not each.is_added][:2] == [175, 225]


def test_the_updates_of_a_history_add_up_to_its_periods():
    builder = HistoryBuilder()
    known = {}
    for event in list_events(f"{HEAD}AT 20 CHURN EVERY 30\nAT 30 DROP 0.1 UNTIL 60\n"):
        builder.on_event(event)
        if isinstance(event, TickEnded):
            known.update((period.number, period) for period in builder.changes().faults)
    assert tuple(known.values()) == builder.full().faults
    assert builder.changes().faults == ()
