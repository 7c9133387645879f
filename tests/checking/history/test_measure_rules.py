"""What each measure counts, on made-up events."""

import pytest
from tests.checking.history.made_up import (
    answer,
    applied,
    crash,
    feed,
    group,
    request,
    scenario_of,
    sent,
    start,
    stored,
    with_ticks,
    write,
)

from ringscope.checking.history import measures
from ringscope.events import (
    ActionRejected,
    BytesSent,
    CopyDropped,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MessagesHeld,
    MessagesReleased,
    PeerLeaving,
    PeerLeft,
    TickEnded,
)
from ringscope.simulation.scenario import ScenarioError


def measure(cls, events, text="", peers=3, **capabilities):
    scenario = scenario_of(text, peers, **capabilities)
    return feed([cls(scenario)], with_ticks([*group(peers), *events])).result()


def suspects(tick, observer, member):
    return MembersSuspected(tick, [observer], [member])


def removes(tick, observer, member):
    return MembersRemoved(tick, [observer], [member])


def rejoins(tick, peer):
    return [start(tick, peer), MembersJoined(tick, [peer], [peer])]


DETECTED = [
    crash(10, 3), suspects(14, 1, 3), suspects(16, 2, 3), removes(20, 1, 3), removes(23, 2, 3),
]  # fmt: skip


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([], (None, None, 0)),
        ([suspects(5, 1, 3), removes(6, 1, 3), removes(6, 2, 3)], (None, None, 0)),
        (DETECTED, (4, 13, 0)),
        (DETECTED[:-1], (4, None, 1)),
        ([*DETECTED[:-1], start(22, 3)], (4, None, 1)),
        ([*DETECTED, start(30, 3)], (4, 13, 0)),
        ([*DETECTED[:-1], PeerLeft(30, 2)], (4, 10, 0)),
        ([*DETECTED[:-1], crash(30, 2)], (4, 10, 1)),
        ([*DETECTED, crash(30, 2), suspects(38, 1, 2), removes(47, 1, 2)], (6, 15, 0)),
        # The removal before the restart says nothing about the second crash.
        (
            [*DETECTED[:-1], start(22, 3), crash(25, 3), suspects(27, 2, 3), PeerLeft(30, 2)],
            (3, None, 1),
        ),
    ],
)
def test_detection_times_the_first_suspicion_and_the_last_removal(events, expected):
    suspected, removed, missed = expected
    numbers = {"suspected": suspected, "removed": removed, "missed": missed}
    assert measure(measures.detection, events) == numbers


def test_mean_of_a_measure_keeps_its_fraction():
    events = [request(1, 1, "read"), request(2, 2, "read")]
    events += answer(3, 1, "read"), answer(5, 2, "read")
    assert measure(measures.outcomes, events)["latency"] == 2.5


def test_detection_by_programs_is_also_given_in_seconds():
    numbers = measure(measures.detection, DETECTED, tick_ms=125)
    assert (numbers["first_seconds"], numbers["all_seconds"]) == (1.25, 1.625)
    numbers = measure(measures.detection, [], tick_ms=125)
    assert (numbers["first_seconds"], numbers["all_seconds"]) == (None, None)


@pytest.mark.parametrize("cls", [measures.detection, measures.false_alarms])
def test_peers_without_member_lists_have_no_detection_to_measure(cls):
    numbers = feed([cls(scenario_of())], [*group(has_lists=False), crash(10, 3)]).result()
    assert set(numbers.values()) == {None}


@pytest.mark.parametrize(
    ("events", "suspicions", "removals"),
    [
        ([MembersSuspected(1, [1, 2], [3, 3]), removes(2, 1, 2)], 2, 1),
        (DETECTED, 0, 0),
        ([PeerLeaving(5, 3), suspects(6, 1, 3), removes(7, 1, 3)], 0, 0),
        ([crash(10, 3), *rejoins(20, 3), suspects(26, 1, 3), removes(32, 1, 3)], 0, 0),
        ([crash(10, 3), *rejoins(20, 3), suspects(27, 1, 3), removes(32, 1, 3)], 1, 0),
        ([crash(10, 3), *rejoins(20, 3), suspects(26, 1, 3), removes(33, 1, 3)], 0, 1),
    ],
)
def test_alarm_is_false_if_its_peer_is_live_and_has_not_just_restarted(
    events, suspicions, removals
):
    numbers = measure(measures.false_alarms, events, "T_FAIL: 6\nT_CLEANUP: 12")
    assert numbers == {"false_suspicions": suspicions, "false_removals": removals}


def test_messages_include_the_lost_ones():
    ticks = [TickEnded(1, sent=5, received=4, lost=2), TickEnded(2, sent=7, received=5, lost=1)]
    assert measure(measures.messages, ticks) == {"messages": 15, "lost": 3}


def test_store_message_has_8_bytes_and_8_more_for_each_key_besides_its_letters():
    messages = sent(5, (1, 2), (2, 1), keys=[["tea", "milk"], []])
    expected = {"membership_bytes": 0, "store_bytes": 8 + (8 + 3) + (8 + 4) + 8}
    assert measure(measures.traffic, [messages]) == expected


def test_gossip_has_8_bytes_for_its_sender_and_for_each_trusted_member():
    gossip = sent(5, (1, 2), (2, 1), (2, 3), layer="membership", kinds=["gossip", "gossip", "x"])
    numbers = measure(measures.traffic, [suspects(4, 1, 3), gossip])
    assert numbers == {"membership_bytes": 8 * (2 + 3 + 1), "store_bytes": 0}


def test_traffic_of_a_program_is_a_rate_per_running_peer_once_the_group_has_formed():
    events = [BytesSent(19, 500), BytesSent(20, 70), BytesSent(50, 30), crash(50, 3)]
    seconds = (3 * 30 + 2 * 10) / 10
    numbers = measure(measures.traffic, events, tick_ms=100, settle_ticks=20)
    assert numbers == {"bytes": 600, "bytes_per_second": round(100 / seconds, 1)}
    numbers = measure(measures.traffic, events, tick_ms=100, settle_ticks=60)
    assert numbers == {"bytes": 600, "bytes_per_second": None}


def test_traffic_is_unknown_without_message_sizes():
    numbers = measure(measures.traffic, [], has_message_sizes=False)
    assert numbers == {"membership_bytes": None, "store_bytes": None}


def test_balance_compares_the_values_at_each_live_member_with_the_mean():
    events = [
        *write(5, 1, "v", (1, 2, 3, 4), "a"), *write(5, 2, "v", (1, 2), "b"),
        *write(5, 3, "v", (1,), "c"), stored(6, 3, None, 0, "c"),
        *write(5, 4, "v", (2, 3), "deleted"), *write(9, 5, None, (2,), "deleted"),
        PeerLeaving(20, 4),
    ]  # fmt: skip
    assert measure(measures.balance, events, peers=4) == {"most": 1.5, "least": 0.5}
    assert measure(measures.balance, []) == {"most": None, "least": None}


def test_outcomes_are_counted_and_only_successes_have_a_latency():
    ends = ["success", "success", "failure", "timeout", "timeout", "timeout", "lost"]
    events = [request(10, number, "read") for number in range(1, 10)]
    events += [answer(10 + 2 * n, n, "read", outcome) for n, outcome in enumerate(ends, 1)]
    expected = {"success": 2, "failure": 1, "timeout": 3, "unanswered": 3, "latency": 3}
    assert measure(measures.outcomes, events) == expected


def hop(tick, source, target, **columns):
    return sent(tick, (source, target), **({"transactions": [1]} | columns))


HELD = MessagesHeld(12, "store", [11], [0])


@pytest.mark.parametrize(
    ("events", "hops"),
    [
        ([hop(10, 1, 2), hop(11, 2, 3), hop(12, 3, 1)], 3),
        ([hop(10, 1, 2), hop(11, 1, 3)], 1),
        ([hop(10, 1, 1), hop(11, 1, 2)], 1),
        ([hop(10, 1, 1)], 0),
        ([hop(10, 1, 2), hop(11, 2, 3), hop(13, 1, 3)], 2),
        ([hop(10, 1, 2), hop(11, 2, 3, arrivals=[0])], 1),
        ([hop(10, 1, 2), hop(19, 2, 3)], 2),
        ([hop(10, 1, 2), hop(20, 2, 3)], 1),
        ([hop(10, 1, 2), hop(11, 2, 3, transactions=[0])], 1),
        ([hop(10, 1, 2), hop(11, 2, 3, layer="membership")], 1),
        ([hop(10, 1, 2), hop(11, 2, 3), crash(5, 3)], 1),
        ([hop(10, 1, 2), hop(11, 2, 3), crash(5, 3), start(6, 3)], 2),
        ([hop(10, 1, 2), hop(11, 2, 3), HELD], 1),
        ([hop(10, 1, 2), hop(11, 2, 3), HELD, MessagesReleased(15, "store", [11], [0])], 2),
        ([hop(10, 1, 2, transactions=[0])], None),
    ],
)
def test_hops_are_the_longest_chain_that_arrived_before_the_answer(events, hops):
    events = [request(10, 1, "read"), *events, answer(20, 1, "read")]
    assert measure(measures.hops, events) == {"hops": hops, "most_hops": hops}


def test_hops_cover_refused_operations_but_not_timeouts():
    events = [request(10, number, "read") for number in (1, 2, 3)]
    events += [hop(10, 1, 2), hop(11, 2, 1), answer(20, 1, "read")]
    events += [answer(20, 2, "read", "failure"), answer(20, 3, "read", "timeout")]
    assert measure(measures.hops, events) == {"hops": 1, "most_hops": 2}


OLD = write(5, 1, "old")


@pytest.mark.parametrize("has_versions", [True, False])
@pytest.mark.parametrize(
    ("writes", "outcome", "value", "expected"),
    [
        ([], "failure", None, (0, 0)),
        (OLD, "success", "old", (1, 0)),
        (OLD, "failure", "old", (1, 1)),
        (OLD, "timeout", None, (0, 0)),
        ([*OLD, *write(10, 2, "new")], "success", "old", (1, 1)),
        ([*OLD, *write(10, 2, "new")], "success", "new", (1, 0)),
        ([*OLD, *write(19, 2, "new")], "success", "old", (1, 0)),
        ([*OLD, *write(10, 2, "new", outcome="timeout")], "success", "old", (1, 0)),
        ([*OLD, *write(10, 2, "new", outcome="timeout")], "success", "new", (1, 0)),
        ([*OLD, *write(10, 2, None)], "success", "old", (1, 1)),
        ([*OLD, *write(10, 2, None)], "failure", None, (1, 0)),
        ([*OLD, *write(10, 2, "new"), *write(15, 3, "old")], "success", "old", (1, 0)),
        # The later write is acknowledged first.
        ([*OLD, *write(8, 2, "slow")[:-1], *write(10, 3, "new"), answer(15, 2, "update")],
         "success", "old", (1, 1)),
    ],
)  # fmt: skip
def test_read_is_stale_if_a_newer_write_was_acknowledged_before_it_began(
    writes, outcome, value, expected, has_versions
):
    events = [*writes, request(20, 9, "read"), answer(25, 9, "read", outcome, value)]
    numbers = measure(measures.staleness, events, has_versions=has_versions)
    assert (numbers["reads"], numbers["stale"]) == expected


@pytest.mark.parametrize(
    ("first", "stale"),
    [
        (OLD, 1),
        (write(9, 1, "old"), 0),
        (write(5, 1, "old", outcome="timeout"), 0),
        (write(5, 1, "old", outcome="failure"), 0),
        ([], 0),
    ],
)
def test_without_versions_only_a_write_that_ended_before_another_began_is_older(first, stale):
    events = [*first, *write(10, 2, "new"), request(20, 3, "read")]
    events.append(answer(22, 3, "read", value="old"))
    assert measure(measures.staleness, events, has_versions=False) == {"reads": 1, "stale": stale}


def rejected(line):
    action = applied(line).action
    return ActionRejected(action.tick, action, "no")


@pytest.mark.parametrize(
    ("events", "share", "undecided"),
    [
        ([], 1, 0),
        ([request(19, 2, "read"), answer(29, 2, "read", "timeout")], 1, 0),
        ([request(19, 2, "read"), answer(21, 2, "read")], 1, 0),
        ([request(20, 2, "read"), answer(30, 2, "read", "timeout")], 0.5, 0),
        ([request(20, 2, "read"), answer(30, 2, "read", "failure")], 1, 0),
        ([request(20, 2, "read"), answer(30, 2, "read", "lost", logged="unclear")], 0.5, 0),
        ([request(20, 2, "read"), answer(30, 2, "read", "timeout", logged="unclear")], 1, 1),
        ([request(89, 2, "read")], 0.5, 0),
        ([request(90, 2, "read")], 1, 1),
        ([rejected("19 READ k")], 1, 0),
        ([rejected("20 READ k")], 0.5, 0),
        ([rejected("20 FAIL 2")], 1, 0),
    ],
)
def test_availability_is_the_answered_share_of_the_decided_operations(events, share, undecided):
    events = [request(25, 1, "read"), answer(27, 1, "read"), *events]
    numbers = measure(measures.availability(since=20), events, "OPERATION_TIMEOUT: 10")
    assert numbers == {"availability": share, "undecided": undecided}


def test_availability_takes_its_first_tick_only_by_name():
    with pytest.raises(ScenarioError):
        measures.availability(100)


def copied(tick, peer, value="old", version=1, cause="stabilisation"):
    return stored(tick, peer, value, version, cause=cause)


OUTAGE = [crash(10, 1), crash(10, 2), crash(10, 3)]
BACK = [event for peer in (1, 2, 3) for event in (start(20, peer), copied(20, peer, cause="disk"))]


@pytest.mark.parametrize(
    ("events", "expected"),
    [
        ([], (None, 0, 0)),
        ([crash(2, 5)], (None, 0, 0)),
        ([crash(10, 5)], (0, 0, 0)),
        ([crash(10, 3)], (None, 1, 0)),
        ([crash(10, 3), copied(17, 4)], (7, 0, 0)),
        ([PeerLeft(10, 3), copied(17, 4)], (7, 0, 0)),
        ([crash(10, 3), copied(17, 4, "older", 0)], (None, 1, 0)),
        ([crash(10, 3), copied(17, 4, "new", 2)], (7, 0, 0)),
        ([crash(10, 3), crash(15, 2), copied(17, 4), copied(19, 5)], (9, 0, 0)),
        ([crash(10, 3), copied(17, 4), crash(20, 2), copied(22, 5)], (7, 0, 0)),
        ([crash(10, 3), copied(12, 4), crash(20, 2), copied(25, 5)], (5, 0, 0)),
        ([crash(10, 3), request(14, 2, "delete")], (4, 0, 0)),
        ([crash(10, 3), request(14, 2, "read")], (None, 1, 0)),
        ([crash(10, 3), copied(14, 1, None, 2)], (4, 0, 0)),
        ([copied(8, 1, None, 2), copied(9, 1, "new", 3), crash(10, 3)], (None, 1, 0)),
        ([CopyDropped(10, 3, "k")], (None, 1, 0)),
        ([CopyDropped(10, 3, "k"), copied(12, 4)], (None, 0, 0)),
        ([crash(10, 3), copied(12, 4), *write(20, 2, "new", (1, 2))], (None, 1, 0)),
        ([crash(10, 5), *write(20, 2, "new", (1, 2))], (0, 0, 0)),
        ([crash(10, 3), copied(12, 4), *write(20, 2, "new", (1,), outcome="timeout")], (2, 0, 0)),
        (OUTAGE, (None, 1, 1)),
        ([*OUTAGE, *BACK], (10, 0, 0)),
        ([*OUTAGE, request(15, 2, "read"), *BACK], (10, 0, 0)),
        ([*OUTAGE, *BACK[:2]], (None, 1, 0)),
        ([*OUTAGE, start(15, 1), *write(20, 2, "new", (1, 4, 5))], (None, 1, 1)),
        ([*OUTAGE, request(20, 2, "delete")], (None, 1, 1)),
    ],
)
def test_recovery_lasts_until_each_key_has_three_current_copies(events, expected):
    ticks, unrecovered, lost = expected
    numbers = measure(measures.recovery, [*OLD, *events], peers=5)
    assert numbers == {"recovery": ticks, "unrecovered": unrecovered, "lost_keys": lost}


@pytest.mark.parametrize(
    ("has_versions", "value", "version", "unrecovered"),
    [(True, "old", 0, 1), (False, "old", 0, 0), (False, "new", 2, 0), (False, "any", 0, 1)],
)
def test_equal_value_with_an_older_version_is_a_copy_only_if_versions_are_inferred(
    has_versions, value, version, unrecovered
):
    events = [*OLD, crash(10, 3), copied(12, 4, value, version)]
    numbers = measure(measures.recovery, events, peers=4, has_versions=has_versions)
    assert numbers["unrecovered"] == unrecovered


@pytest.mark.parametrize(
    ("kind", "holders", "is_counted"),
    [("store", (), False), ("store", (1,), True), ("C++", (1,), False), ("C++", (1, 2), True)],
)
def test_recovery_is_measured_only_if_the_accepted_copies_are_visible(kind, holders, is_counted):
    numbers = measure(measures.recovery, write(5, 1, "v", holders), kind=kind)
    assert numbers["lost_keys"] == (0 if is_counted else None)


def test_each_measure_has_its_own_copy_of_a_list_in_its_class():
    class Ticks(measures.Measure):
        seen = []  # noqa: RUF012

    first, second = Ticks(scenario_of()), Ticks(scenario_of())
    first.seen.append(1)
    assert (first.seen, second.seen) == ([1], [])


def test_measure_without_its_methods_or_with_a_generator_is_an_error():
    class Lazy(measures.Measure):
        def on_event(self, event):
            yield event

    with pytest.raises(TypeError):
        Lazy(scenario_of())
    empty = measures.Measure(scenario_of())
    with pytest.raises(NotImplementedError):
        empty.result()
    with pytest.raises(NotImplementedError):
        empty.on_event(crash(1, 1))
