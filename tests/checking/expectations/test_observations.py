"""What each condition says about made-up events. None means that the run cannot show it."""

from functools import cache

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import (
    CPP,
    OffRing,
    OnRing,
    WithOwnLists,
    events_of,
    listed,
    operation,
    removed,
    scenario_of,
    stored,
    timeout,
    written,
)
from tests.checking.audit.stores import Broadcaster

from ringscope.checking.expectations.facts import is_true, observe
from ringscope.checking.expectations.state import ConditionState
from ringscope.checking.properties.property import Verdict
from ringscope.events import (
    MembersSuspected,
    NodeChanged,
    PeerLeaving,
    PeerStarted,
    TickEnded,
    _StoreMessagesCounted,
)
from ringscope.simulation.scenario.conditions import parse_condition


def state_after(*parts, node=None, settings="", tick=99):
    """Return the state when `tick` has ended."""
    state = ConditionState(scenario_of(node, settings), ["completeness"])
    for event in events_of(*parts, [TickEnded(tick, 0, 0, 0)]):
        state.on_event(event)
    return state


def value_in(state, text):
    observation = observe(parse_condition(text), state)
    return observation.is_true if observation.is_known else None


def value_of(text, *parts, **options):
    return value_in(state_after(*parts, **options), text)


def observation_of(text, *parts, **options):
    return observe(parse_condition(text), state_after(*parts, **options))


# --- peers and member lists -----------------------------------------------------------------------


@cache
def mixed_group():
    """Peer 3 is leaving, 4 is down, 6 has not joined, and 7 has not started."""
    parts = [PeerLeaving(40, 3), PeerStarted(50, 6, False)], "AT 40 FAIL 4"
    return state_after(*parts, settings="AT 50 JOIN 6\nAT 150 JOIN 7")


@pytest.mark.parametrize(
    ("peer", "states"),
    [(1, ["up", "member"]), (3, ["up", "leaving"]), (4, ["down"]), (6, ["up"]), (7, []), (0, [])],
)
def test_a_peer_is_down_only_after_a_start_and_a_member_only_until_it_leaves(peer, states):
    names = "up", "down", "member", "leaving"
    assert [name for name in names if value_in(mixed_group(), f"peer {peer} is {name}")] == states


@pytest.mark.parametrize(
    ("text", "value"),
    [
        ("tick 100", True),
        ("tick 101", False),
        ("members 2", False),
        ("members 3", True),
        ("members 4", False),
        ("not members 3", False),
        ("members 3 and tick 100", True),
        ("members 3 and tick 101", False),
        ("members 3 and operation 1 ends", None),
        ("not operation 1 ends and tick 101", False),
        ("peer 7 removed by any", False),
        ("peer 6 removed by any", False),
    ],
)
def test_a_condition_is_false_if_a_fact_is_and_otherwise_unknown_if_a_fact_is(text, value):
    assert value_in(mixed_group(), text) == value


def test_a_lesson_accepts_a_condition_that_is_true_without_evidence():
    conditions = "tick 1 and not operation 1 ends", "tick 1 and operation 1 ends"
    assert [is_true(parse_condition(text), mixed_group()) for text in conditions] == [True, False]


def test_the_evidence_for_a_true_condition_has_each_sentence_once():
    seen = observe(parse_condition("members 3 and tick 1 and tick 2"), mixed_group()).seen
    assert seen == "The group has 3 live members. The run has completed tick 99."


def test_only_the_peers_of_the_scenario_are_yet_to_start():
    state = ConditionState(scenario_of())
    assert list(filter(state.is_yet_to_start, range(8))) == [1, 2, 3, 4, 5]
    assert list(filter(mixed_group().is_yet_to_start, range(9))) == [7]


@pytest.mark.parametrize(
    ("text", "value", "peers"),
    [
        ("peer 5 listed by all", False, (1, 5)),
        ("peer 4 listed by all", True, (1, 4)),
        ("peer 5 listed by 3 peers", True, (2, 5)),
        ("peer 5 listed by 4 peers", False, (1, 5)),
        ("peer 5 listed by peer 1", False, (1, 5)),
        ("peer 5 listed by peer 3", True, (3, 5)),
        ("peer 5 removed by any", True, (1, 5)),
        ("peer 5 removed by 2 peers", False, (2, 5)),
        ("peer 4 removed by any", False, (1, 4)),
        ("peer 4 removed by nobody", True, (1, 4)),
        ("peer 5 suspected by nobody", False, (3, 5)),
        ("peer 5 suspected by peer 2", False, (2, 5)),
        ("peer 1 listed by all", True, (2, 1)),
        ("peer 99 listed by nobody", True, (1, 99)),
        ("peer 0 listed by nobody", True, (1, 0)),
    ],
)
def test_a_condition_on_member_lists_names_an_observer_that_shows_it(text, value, peers):
    found = observation_of(text, removed(40, 5, by=[1]), [MembersSuspected(40, [3], [5])])
    assert (found.is_true, found.is_known, found.peers) == (value, True, peers)


@pytest.mark.parametrize(
    ("removers", "ending"),
    [
        ([], "0 of 4 other live members."),
        ([1, 2], "2 of 4 other live members: peers 1 and 2."),
        ([1, 2, 3], "3 of 4 other live members, but not by peer 4."),
        ([1, 2, 3, 4], "4 of 4 other live members."),
    ],
)
def test_the_evidence_names_the_smaller_side(removers, ending):
    parts = [removed(40, 5, by=removers)] if removers else []
    assert observation_of("peer 5 removed by all", *parts).seen == f"Peer 5 is removed by {ending}"


RESTART_OF_1 = ["AT 50 FAIL 1", "AT 60 RESTART 1", listed(61, 2, by=[1])]


@pytest.mark.parametrize(("parts", "value"), [([], False), (["AT 70 FAIL 5"], True)])
def test_a_restarted_member_that_has_not_heard_of_a_running_peer_has_not_removed_it(parts, value):
    text = "peer 5 removed by peer 1"
    assert value_of(text, removed(40, 5, by=[1]), *RESTART_OF_1, *parts) == value


def crashes(*peers):
    return [f"AT 40 FAIL {peer}" for peer in peers]


NO_ENTRIES = [removed(50, peer) for peer in range(1, 6)]


@pytest.mark.parametrize(
    ("parts", "value"),
    [(crashes(1, 2, 3, 4), None), (NO_ENTRIES, None), ([*NO_ENTRIES, *crashes(1, 2, 3)], True)],
)
def test_a_removal_is_no_evidence_if_no_member_lists_anybody(parts, value):
    assert value_of("peer 5 removed by all", *parts) == value


@pytest.mark.parametrize(("by", "is_met"), [("all", False), ("0 peers", True)])
def test_a_peer_that_is_alone_is_not_listed_by_all(by, is_met):
    assert observation_of(f"peer 5 listed by {by}", *crashes(1, 2, 3, 4)).is_true == is_met


@pytest.mark.parametrize(
    ("deed", "node", "settings", "value"),
    [
        ("suspected", CPP, "", None),
        ("removed", CPP, "", True),
        ("suspected", CPP, "MEMBERSHIP: GOSSIP", True),
        ("suspected", WithOwnLists, "", True),
    ],
)
def test_the_suspicions_of_cpp_cannot_be_seen(deed, node, settings, value):
    assert value_of(f"peer 5 {deed} by nobody", node=node, settings=settings) == value


@pytest.mark.parametrize(("down", "value"), [((3, 4, 5), True), ((2, 3, 4, 5), False)])
def test_all_list_each_other_only_in_a_group_of_two_or_more(down, value):
    removals = [removed(60, peer) for peer in down]
    assert observation_of("all list each other", *crashes(*down), *removals).is_true == value
    assert value_of("all list each other", *crashes(5)) is False


ROLES = [NodeChanged(10, peer, {"role": "big boss"}) for peer in (2, 3)]


@pytest.mark.parametrize(
    ("text", "parts", "value"),
    [
        ('2 peers have role "big boss"', [], True),
        ("1 peer has role big boss", [], False),
        ("3 peers have role big boss", [], False),
        ("1 peer has role big boss", crashes(2), True),
        ("1 peer has role big boss", [*crashes(2), "AT 50 RESTART 2"], True),
        ("2 peers have role big boss", [[NodeChanged(20, 2, {"term": 3})]], True),
        ("1 peer has term 3", [[NodeChanged(20, 2, {"term": 3})]], True),
        ("0 peers have role clerk", [], True),
        ("0 peers have rank clerk", [], None),
    ],
)
def test_attributes_are_counted_on_running_peers(text, parts, value):
    assert value_of(text, ROLES, *parts) == value


# --- operations -----------------------------------------------------------------------------------

DEEDS = "starts", "ends", "succeeds", "fails", "times out", "is lost"


def read(outcome, value=None, **fields):
    start, end = operation(10, "read", value, outcome)
    return [start, replace(end, **fields)]


@pytest.mark.parametrize(
    ("events", "tick", "values"),
    [
        ([], 99, [False, None, None, None, None, None]),
        (read("success")[:1], 198, [True, False, False, False, False, False]),
        (read("success")[:1], 199, [True, None, None, None, None, None]),
        (read("success"), 99, [True, True, True, False, False, False]),
        (read("failure"), 99, [True, True, False, True, False, False]),
        (read("timeout", logged="fail"), 99, [True, True, False, False, True, False]),
        (read("lost"), 99, [True, True, False, False, False, True]),
        (read("timeout", logged="unclear"), 99, [True, True, False, None, None, False]),
        (read("timeout", line="unmatched"), 99, [True, True, None, None, None, None]),
    ],
)
def test_an_operation_shows_its_outcome_unless_it_never_ends_or_its_log_is_unclear(
    events, tick, values
):
    state = state_after(events, tick=tick)
    assert [value_in(state, f"operation 10 {deed}") for deed in DEEDS] == values


@pytest.mark.parametrize(
    ("events", "node", "seen"),
    [
        (read("success", "green"), None, "The read of “tea” returned “green”."),
        (read("success"), None, "The read of “tea” succeeded."),
        (read("failure", "green"), None, "The read of “tea” was refused."),
        (operation(10, "create", "green"), None, "The create of “tea” succeeded."),
        (operation(10, "add", "5", key=""), "counter", "The add returned “5”."),
        (read("timeout"), None, "The read of “tea” timed out."),
        (read("timeout", logged="fail"), None, "counts as a timeout here."),
        (read("timeout", logged="unclear"), None, "a refusal or a timeout."),
    ],
)
def test_the_evidence_on_an_operation_has_its_value_only_if_it_has_returned_one(events, node, seen):
    found = observation_of("operation 10 ends", events, node=node)
    assert found.seen.endswith(seen)
    assert (found.transaction, found.key) == (10, events[0].key or None)


@pytest.mark.parametrize(
    ("wanted", "events", "node", "value"),
    [
        ("green", read("success", "green"), None, True),
        ("green", read("failure", "green"), None, False),
        ("green", [], None, None),
        ('"green"', read("success", "green"), None, True),
        ('"green"', read("success", '"green"'), None, False),
        ("“green”", read("success", "green"), None, True),
        ("“green”", read("success", "“green”"), None, True),
        ("green", read("success", '"green"'), None, False),
        ("green", read("success", '"green"'), Broadcaster, True),  # A workload answers in JSON.
    ],
)
def test_an_operation_returns_a_value_if_it_has_succeeded_with_it(wanted, events, node, value):
    assert value_of(f"operation 10 returns {wanted}", events, node=node) == value


# --- copies ---------------------------------------------------------------------------------------

TEA = written(10)
NEWER = written(20, "red", [2, 5], kind="update")
JAM = written(30, "red", [1, 4], key="jam")


@pytest.mark.parametrize(
    ("text", "parts", "value"),
    [
        ("key tea has 3 copies", [TEA], True),
        ('key "tea" has 2 copies', [TEA], False),
        ("key tea has 4 copies", [TEA], False),
        ("key tea has at least 3 copies", [TEA], True),
        ("key tea has at least 4 copies", [TEA], False),
        ("key tea has at most 3 copies", [TEA], True),
        ("key tea has at most 2 copies", [TEA], False),
        ("key tea has 2 copies", [TEA, NEWER], True),
        ('key "a" has 3 copies', [written(10, key='"a"')], True),
        ("key jam has 0 copies", [TEA], None),
        ("key tea has 0 copies", [timeout(10, "create", "green")], True),
        ("key tea has 0 copies", [written(10, peers=[])], None),
        ("key tea is on its replicas", [written(10, peers=[1, 2, 3, 4])], True),
        ("key tea is on its replicas", [TEA, NEWER], False),
        ("key tea is on its replicas", [TEA, *crashes(1, 2, 3, 4, 5)], None),
        ("every key has 3 copies", [TEA], True),
        ("every key has 3 copies", [TEA, JAM], False),
        ("every key has at least 2 copies", [TEA, JAM], True),
        ("every key has 0 copies", [written(10, peers=[])], None),
        ("every key has 3 copies", [written(10, peers=[])], None),
        ("every key has 0 copies", [], None),
        ("every key is on its replicas", [TEA], True),
        ("every key is on its replicas", [TEA, JAM], False),
    ],
)
def test_the_copies_of_a_key_are_the_running_peers_with_its_newest_value(text, parts, value):
    assert value_of(text, *parts) == value


@pytest.mark.parametrize("keys", ["key tea", "every key"])
def test_a_store_off_the_ring_has_no_replicas(keys):
    assert value_of(f"{keys} is on its replicas", TEA, node=OffRing) is None


def test_the_evidence_on_a_misplaced_key_names_it_and_the_first_replica_without_it():
    found = observation_of("every key is on its replicas", TEA, NEWER)
    assert (found.key, found.peers) == ("tea", (3,))
    assert found.seen.startswith("Peers 2 and 5 hold the newest value")


@pytest.mark.parametrize(
    ("parts", "word"), [([stored(20, None)], "deletion"), (crashes(2, 3, 4), "No running peer")]
)
def test_the_evidence_tells_a_deleted_key_from_a_lost_one(parts, word):
    assert word in observation_of("key tea has 0 copies", TEA, *parts).seen


# --- properties and messages ----------------------------------------------------------------------


def with_verdict(verdict):
    state = ConditionState(scenario_of())
    state.properties.find_verdict = lambda name: verdict
    state.properties.status = lambda name: verdict and verdict.standing
    return state


@pytest.mark.parametrize(
    ("name", "verdict", "values"),
    [
        ("progress", None, [None, None, None]),
        ("progress", Verdict("holds", ""), [True, False, False]),
        ("progress", Verdict("violated", ""), [False, False, True]),
        ("progress", Verdict("open", ""), [None, True, None]),
        ("replicas", Verdict("open", ""), [False, True, False]),
        ("replicas", Verdict("open", "", kind="unchecked"), [None, None, None]),
        ("replicas", Verdict("open", "", kind="outside"), [None, None, None]),
        ("invariant", Verdict("holds", "", unchanged=("a",)), [None, None, None]),
    ],
)
def test_a_property_is_evidence_only_if_the_run_has_tested_it(name, verdict, values):
    state = with_verdict(verdict)
    statuses = "holds", "is open", "is violated"
    assert [value_in(state, f"property {name} {status}") for status in statuses] == values


def test_the_evidence_on_a_property_has_its_deadline_unless_the_test_sets_its_own():
    text = "Late. The peers have until tick 9 to recover."
    state = with_verdict(Verdict("open", text, "tea", peers=(2,), transaction=4))
    found = observe(parse_condition("property replicas holds"), state)
    assert found == (False, "Late.", True, 4, "tea", (2,), "replicas")
    assert observe(parse_condition("property replicas is open"), state).seen == text


TRAFFIC = [_StoreMessagesCounted(1, 2), TickEnded(1, 6, 0, 1), _StoreMessagesCounted(2, 1)]


@pytest.mark.parametrize(("layer", "count"), [("", 7), ("store", 3), ("membership", 4)])
def test_messages_are_counted_by_layer_and_include_the_lost_ones(layer, count):
    state = state_after(TRAFFIC)
    values = [value_in(state, f"at least {n} {layer} messages") for n in (count, count + 1)]
    assert values == [True, False]


@pytest.mark.parametrize(
    ("layer", "node", "value"),
    [
        ("store", WithOwnLists, None),
        ("", WithOwnLists, True),
        ("store", OnRing, True),
        ("store", CPP, True),
    ],
)
def test_the_layers_of_a_python_node_with_its_own_lists_cannot_be_told_apart(layer, node, value):
    assert value_of(f"at most 9 {layer} messages", node=node) == value


def test_a_message_counts_as_lost_only_in_its_own_tick():
    state = state_after()
    for tick, lost in (100, 1), (101, 0):
        state.on_event(TickEnded(tick, 5, 5, lost))
        assert value_in(state, "message lost") == bool(lost)
