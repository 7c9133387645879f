"""How the answers about a key give its state. See "The audit" in fault-tolerance.md."""

from operator import attrgetter

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import events_of, operation, scenario_of, timeout
from tests.checking.audit.stores import Broadcaster

from ringscope.checking.audit.invented import list_invented_reads
from ringscope.checking.audit.key_audit import Audit, _suspect_corrupt_copy
from ringscope.checking.audit.key_states import _is_plainly_right, check_key
from ringscope.checking.audit.known_answers import KnownAnswers
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.properties.property import DISTURBANCES
from ringscope.events import OperationEnded

CREATED = operation(10, "create", "green")
UPDATED = CREATED + operation(20, "update", "black")
DELETED = CREATED + operation(20, "delete")
MAYBE_UPDATED = CREATED + timeout(20, "update", "black")


def gives(value, tick=100):
    return operation(tick, "read", value)


def refused(tick=100):
    return operation(tick, "read", outcome="failure")


def check(history, final):
    reads = [event for event in final if isinstance(event, OperationEnded)]
    events = sorted(history + final, key=attrgetter("tick"))
    return check_key(scenario_of(), events, reads, [], KnownAnswers(), 150)


@pytest.mark.parametrize(
    ("history", "final", "state"),
    [
        (CREATED, gives("green"), "intact"),
        (UPDATED, gives("black"), "intact"),
        (DELETED, refused(), "intact"),
        (MAYBE_UPDATED, gives("green"), "intact"),
        (MAYBE_UPDATED, gives("black"), "intact"),
        (CREATED, timeout(80) + gives("green"), "intact"),
        (MAYBE_UPDATED + operation(40, "delete"), refused(), "intact"),
        (CREATED, refused(), "lost"),
        (CREATED, timeout(80) + refused(), "lost"),
        (DELETED + operation(30, "create", "red"), refused(), "lost"),
        (CREATED + operation(30, "delete", outcome="failure"), refused(), "lost"),
        (UPDATED, gives("green"), "wrong"),
        (CREATED, gives("green") + refused(110), "wrong"),
        (CREATED, gives("junk"), "wrong"),
        (DELETED, gives("junk"), "wrong"),
        (DELETED, gives("green"), "returned"),
        (timeout(10, "create", "green") + operation(20, "delete"), gives("green"), "returned"),
        (DELETED + operation(30, "read", outcome="failure"), gives("green"), "returned"),
        (DELETED + operation(30, "update", "red", "failure"), gives("green"), "returned"),
        (CREATED, timeout(100), "unanswered"),
        (CREATED, [], "unanswered"),
    ],
)
def test_the_final_reads_give_the_state_of_a_key(history, final, state):
    assert check(history, final).state == state


@pytest.mark.parametrize("history", [timeout(10, "create", "green"), refused(10)])
def test_a_key_without_a_confirmed_write_is_not_counted(history):
    assert check(history, refused()) is None


def test_a_failure_that_may_be_a_refusal_or_a_timeout_leaves_the_key_unchecked():
    start, end = timeout(100)
    assert check(CREATED, [start, replace(end, logged="unclear")]).state == "unchecked"


@pytest.mark.parametrize(
    ("final", "transaction", "is_invented"),
    [
        (gives("black") + gives("green", 110), 110, False),
        (gives("green") + gives("junk", 110), 110, True),
        (timeout(100) + timeout(120), 120, False),
    ],
)
def test_a_damaged_key_names_the_read_that_shows_it(final, transaction, is_invented):
    checked = check(UPDATED, final)
    assert (checked.read.transaction, checked.is_invented) == (transaction, is_invented)
    assert not checked.is_allowed
    assert not checked.wrong_answers


def test_a_key_can_be_intact_after_a_client_got_a_wrong_answer():
    checked = check(UPDATED + gives("green", 30), gives("black"))
    assert checked.state == "intact"
    assert [answer.transaction for answer in checked.wrong_answers] == [30]


@pytest.mark.parametrize(
    ("events", "is_invented"),
    [
        (CREATED + gives("green"), False),
        (CREATED + gives("junk"), True),
        (CREATED + gives(""), False),
        (CREATED + operation(100, "read", "junk", "failure"), False),
        (MAYBE_UPDATED + gives("black"), False),
        (CREATED + operation(20, "create", "red", key="jam") + gives("red"), True),
        (gives("green", 5) + CREATED, True),
    ],
)
def test_a_value_is_invented_if_no_client_had_sent_it_for_that_key(events, is_invented):
    found = [(read.kind, read.key) for read in list_invented_reads(scenario_of(), events)]
    assert found == ([("wrong-answer", "tea")] if is_invented else [])


@pytest.mark.parametrize(
    ("history", "copies", "is_suspect"),
    [
        (UPDATED, {2: "green", 3: "black"}, False),
        (UPDATED, {2: "black", 3: "junk"}, True),
        (UPDATED, {2: "black", 3: "blacker"}, True),
        (UPDATED, {2: "black:2", 3: "green:1"}, False),
        (UPDATED, {2: "YmxhY2s=", 3: "Z3JlZW4="}, False),  # The store encodes its values.
        (DELETED, {2: "green", 3: "tombstone"}, False),
        (CREATED + gives("green"), {2: "green", 3: "junk"}, True),
    ],
)
def test_a_copy_is_suspect_if_only_the_others_show_a_written_value(history, copies, is_suspect):
    assert bool(_suspect_corrupt_copy({"tea": copies}, {"tea": history})) == is_suspect


@pytest.mark.parametrize(
    ("keys", "is_clean"),
    [(KeyCounts(), False), (KeyCounts(intact=1), True), (KeyCounts(intact=1, unchecked=1), False)],
)
def test_an_audit_is_clean_if_it_has_keys_and_all_are_intact(keys, is_clean):
    assert Audit(100, keys).is_clean == is_clean


def request(tick, kind, operands=(), answer=None):
    start, end = operation(tick, kind, answer, key="", via=2 if operands else 1)
    return [replace(start, operands=operands, request=kind, reads=not operands), end]


@pytest.mark.parametrize(
    ("answer", "crashes", "state", "is_allowed"),
    [
        ("5", [], "intact", False),
        ("0", [], "wrong", False),
        ("0", ["AT 20 FAIL 2"], "lost", True),
        ("5", ["AT 20 FAIL 2"], "intact", False),
    ],
)
def test_a_counter_may_lose_an_addition_only_with_the_peer_that_confirmed_it(
    answer, crashes, state, is_allowed
):
    final = request(150, "read", answer=answer)
    faults = [event for event in events_of(*crashes) if type(event) in DISTURBANCES]
    history = request(10, "add", ("5",), "null") + final
    checked = check_key(scenario_of("counter"), history, final[1:], faults, KnownAnswers(), 150)
    assert (checked.state, checked.is_allowed) == (state, is_allowed)


@pytest.mark.parametrize(("answer", "count"), [("[5]", 0), ("[]", 0), ("null", 0), ("[5,6]", 1)])
def test_a_broadcast_cannot_invent_a_message(answer, count):
    events = request(10, "broadcast", ("5",)) + request(150, "read", answer=answer)
    scenario = scenario_of(Broadcaster)
    assert len(list(list_invented_reads(scenario, events))) == count


@pytest.mark.parametrize(
    "history", [DELETED + gives("green"), CREATED + refused(), UPDATED + gives("green")]
)
def test_the_shortcut_for_plain_histories_accepts_no_wrong_answer(history):
    assert not _is_plainly_right(history)
    assert _is_plainly_right(DELETED + refused())
