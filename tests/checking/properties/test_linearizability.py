"""Linearizability: the search compared with trying all orders, and the texts of contradictions."""

from collections.abc import Collection, Iterator, Sequence
from random import Random
from typing import cast

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from ringscope.actions.operations import OperationKind
from ringscope.checking.properties.linearizability import (
    LinearizabilityMonitor,
    calls_as_of,
    check_history,
)
from ringscope.checking.properties.single_copy import STORE_MODEL, Call
from ringscope.events import Outcome
from ringscope.workloads import Store, linearizable
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import OPAQUE_KINDS

# --- comparison with a simple search --------------------------------------------------------------

IMPOSSIBLE = "impossible"


class Richer(Store):
    """Operations that a contributor could add."""

    def exchange(self, expected: str, value: str) -> None:
        if self.value != expected:
            self.refuse()
        self.value = value

    def put(self, value: str) -> None:
        self.value = value

    def extend(self, value: str) -> None:
        self.value = (self.value or "") + value


@pytest.fixture(scope="module", autouse=True)
def _richer_model() -> Iterator[None]:
    with pytest.MonkeyPatch.context() as patch:
        patch.setitem(OPAQUE_KINDS, Richer, OPAQUE_KINDS[Store])
        for name, value in vars(DeclaredWorkload(Richer, ())).items():
            patch.setattr(STORE_MODEL, name, value)
        yield


def execute(value: str | None, call: Call) -> str | None:
    """The value after a call on a single copy, or IMPOSSIBLE with this result."""
    possible = (value is None) == (call.kind == "create") and call.operands in ((), (value,))
    if call.outcome == "failure":
        return IMPOSSIBLE if possible else value
    if not possible:
        return IMPOSSIBLE
    if call.kind == "read":
        return value if value == call.value else IMPOSSIBLE
    return None if call.kind == "delete" else call.value


def is_linearizable(
    calls: Sequence[Call], must: Collection[int] | None = None, value: str | None = None
) -> bool:
    """Try all orders; must: transactions that happened, other writes may have happened."""
    if must is None:
        must = {call.transaction for call in calls if call.answered}
    if not any(call.transaction in must for call in calls):
        return True
    for call in calls:
        over = [c for c in calls if c.answered and (c.ended or 0) < call.started]
        after = execute(value, call)
        if after != IMPOSSIBLE and not any(c.transaction in must for c in over):
            rest = [c for c in calls if c is not call and c not in over]
            if is_linearizable(rest, must, after):
                return True
    return False


def happened(calls: Sequence[Call]) -> list[Call]:
    return [call for call in calls if call.answered or call.kind != "read"]


KINDS = ["create", "read", "read", "update", "delete"]
OUTCOMES = st.sampled_from(["success", "success", "success", "failure", "timeout", None])


@st.composite
def histories(draw: st.DrawFn) -> list[Call]:
    calls, kinds = [], draw(st.sampled_from([KINDS, KINDS, [*KINDS, *["exchange"] * 3]]))
    starts = draw(st.lists(st.integers(0, 9), min_size=1, max_size=6))
    for number, started in enumerate(sorted(starts), start=1):
        kind, outcome = draw(st.sampled_from(kinds)), draw(OUTCOMES)
        value = None if kind == "delete" else draw(st.sampled_from("ab"))
        ended = None if outcome is None else started + draw(st.integers(0, 5))
        operands = (draw(st.sampled_from("ab")),) if kind == "exchange" else ()
        calls.append(Call(number, number, kind, value, started, ended, outcome, operands))
    return calls


@settings(max_examples=250)
@given(histories())
@pytest.mark.slow
def test_linearizability_search_agrees_with_trying_all_orders(calls: list[Call]) -> None:
    result = check_history("k", calls)
    assert (not result.misplaced) == is_linearizable(happened(calls))
    if result.since is not None:
        calls = calls_as_of(calls, result.since)
    by_number = {call.transaction: call for call in calls}
    value, latest = None, 0
    for call in map(by_number.__getitem__, result.order):
        value = execute(value, call)
        assert value != IMPOSSIBLE
        assert not call.answered or (call.ended or 0) >= latest
        latest = max(latest, call.started)
    if not result.misplaced:
        assert {call.transaction for call in calls if call.answered} <= set(result.order)


@settings(max_examples=250)
@given(histories())
@pytest.mark.slow
def test_a_contradiction_does_not_depend_on_other_operations(calls: list[Call]) -> None:
    result = check_history("k", calls)
    if result.since is not None and not result.reason:  # the model names only the last change
        then = happened(calls_as_of(calls, result.since))
        assert not is_linearizable(then, result.misplaced)
        assert is_linearizable(happened(calls_as_of(calls, result.since - 1)))


@pytest.mark.slow
@settings(max_examples=100)
@given(histories())
def test_monitor_reports_a_contradiction_in_the_tick_of_the_contradicting_result(
    calls: list[Call],
) -> None:
    monitor, since, text = LinearizabilityMonitor(), None, ""
    for now in range(15):
        for call in calls_as_of(calls, now):
            if now in (call.started, call.ended):
                monitor.add_call(call)
        if found := monitor.contradiction():
            since, text = now, found.text
            break
    result = check_history("k", calls)
    assert since == result.since
    assert since is None or result.reason or text == result.text


def random_history(random: Random) -> list[Call]:
    """Return up to six calls of the store's own kinds. This is much faster than Hypothesis."""
    calls = []
    starts = random.choices(range(10), k=random.randint(1, 6))
    for number, started in enumerate(sorted(starts), start=1):
        kind = random.choice(KINDS)
        outcome = random.choice(["success", "success", "success", "failure", "timeout", None])
        value = None if kind == "delete" else random.choice("ab")
        ended = None if outcome is None else started + random.randint(0, 5)
        calls.append(Call(number, number, kind, value, started, ended, outcome))
    return calls


@pytest.mark.parametrize(
    "test",
    [
        test_linearizability_search_agrees_with_trying_all_orders,
        test_a_contradiction_does_not_depend_on_other_operations,
        test_monitor_reports_a_contradiction_in_the_tick_of_the_contradicting_result,
    ],
)
def test_histories_of_the_store_agree_with_the_simple_search(test) -> None:
    random = Random(1)
    for _ in range(150):
        test.hypothesis.inner_test(random_history(random))


# --- texts ----------------------------------------------------------------------------------------


def history(text: str) -> list[Call]:
    """Parse calls such as `12-14 VIA 3 update new`; with `!` at the end it failed, `?`: timeout."""
    calls = []
    for number, line in enumerate(text.strip().splitlines(), start=1):
        ticks, _, peer, kind, *rest = line.split()
        started, ended = map(int, ticks.split("-"))
        outcome: Outcome = "success"
        if rest and rest[-1] in "!?":
            outcome = "failure" if rest.pop() == "!" else "timeout"
        request = number, int(peer), cast(OperationKind, kind), rest[-1] if rest else None
        calls.append(Call(*request, started, ended, outcome, tuple(rest[:-1])))
    return calls


ANOMALIES: dict[str, tuple[str, str]] = {
    "stale read": (
        """
        133-135 VIA 2 create old
        146-148 VIA 5 update new
        156-158 VIA 1 read old
        """,
        "Peer 1 read 'old' at tick 158, although the update to 'new' was confirmed at tick 148.",
    ),
    "reads that go back": (
        """
        10-12 VIA 1 create old
        20-40 VIA 1 update new
        22-24 VIA 2 read new
        26-28 VIA 3 read old
        """,
        "Peer 3 read 'old' at tick 28, although peer 2 read 'new' at tick 24 and no client wrote "
        "'old' after that.",
    ),
    "dirty read": (
        """
        50-52 VIA 1 create good
        62-64 VIA 2 create bad !
        240-242 VIA 3 read bad
        """,
        "Peer 3 read 'bad' at tick 242, although the create that wrote this value failed at tick "
        "64.",
    ),
    "a write that was read and fails": (
        """
        60-70 VIA 2 create bad !
        62-64 VIA 3 read bad
        """,
        "Peer 3 read 'bad' at tick 64, although the create that wrote this value failed at tick "
        "70.",
    ),
    "a value from nowhere": (
        """
        50-52 VIA 1 create good
        62-64 VIA 2 read bad
        """,
        "Peer 2 read 'bad' at tick 64, although no client had written this value.",
    ),
    "a lost write": (
        """
        61-66 VIA 12 create w1
        72-74 VIA 1 read !
        """,
        "Peer 1 did not find the key at tick 74, although the create of 'w1' was confirmed at "
        "tick 66 and no client deleted the key after that.",
    ),
    "a key replaced": (
        """
        50-52 VIA 1 create precious
        102-104 VIA 1 create oops
        """,
        "The create of 'oops' was confirmed at tick 104, although the create of 'precious' was "
        "confirmed at tick 52 and no client deleted the key after that.",
    ),
    "two creates at once": (
        """
        50-52 VIA 1 create one
        51-53 VIA 2 create other
        """,
        "The create of 'other' was confirmed at tick 53, although the create of 'one' was "
        "confirmed at tick 52 and no client deleted the key after that.",
    ),
    "an update of what was deleted": (
        """
        50-52 VIA 1 create one
        60-62 VIA 1 delete
        70-72 VIA 2 update other
        """,
        "The update to 'other' was confirmed at tick 72, although a delete was confirmed at tick "
        "62 and no client created the key after that.",
    ),
    "a delete of what was never there": (
        "50-52 VIA 1 delete",
        "A delete was confirmed at tick 52, although no client had created the key.",
    ),
    "a key that is there again": (
        """
        50-52 VIA 1 create one
        60-62 VIA 1 delete
        70-72 VIA 2 create other !
        """,
        "Peer 2 found the key at tick 72 and did not create it, although a delete was confirmed "
        "at tick 62 and no client created the key after that.",
    ),
    "three that contradict each other": (
        """
        10-12 VIA 1 create a
        20-22 VIA 1 create b
        21-23 VIA 1 create c
        15-30 VIA 1 delete
        """,
        "No order of the operations can explain these results: the create of 'a' was confirmed at "
        "tick 12, the create of 'b' was confirmed at tick 22 and the create of 'c' was confirmed "
        "at tick 23.",
    ),
}


@pytest.mark.parametrize("name", ANOMALIES)
def test_anomaly_text_names_the_contradicting_calls(name: str) -> None:
    lines, text = ANOMALIES[name]
    result = check_history("k", history(lines))
    assert result.text == text
    for call in result.calls:
        named = f"at tick {call.ended}" in text
        assert named == (call.transaction in result.misplaced)


@pytest.mark.parametrize("outcome", ["", "!", "?"])
def test_unknown_operation_kind_is_refused(outcome: str) -> None:
    calls = history(f"10-12 VIA 1 create old\n20-22 VIA 1 append new {outcome}")
    with pytest.raises(ValueError, match="does not know the operation 'append'"):
        check_history("k", calls)
    with pytest.raises(ValueError, match="does not know the operation 'append'"):
        LinearizabilityMonitor().add_call(calls[1])


def test_failed_exchange_can_be_explained_by_a_value_that_is_never_read() -> None:
    lost_update, refused = "15-25 VIA 2 update unread ?\n", "30-32 VIA 3 exchange old new !"
    create = "10-12 VIA 1 create old\n"
    assert check_history("k", history(create + lost_update + refused)).order == (1, 2, 3)
    assert check_history("k", history(create + refused)).misplaced == (1, 2)


def test_model_supports_unconditional_writes_and_writes_that_extend_the_value() -> None:
    calls = "10-12 VIA 1 put a\n20-24 VIA 1 put b\n30-34 VIA 1 extend c\n30-34 VIA 2 extend d\n"
    assert check_history("k", history(f"{calls}40-42 VIA 1 read bdc")).order == (1, 2, 4, 3, 5)
    assert check_history("k", history(f"{calls}40-42 VIA 1 read bd")).since == 42


def test_two_exchanges_of_the_same_old_value_cannot_both_succeed() -> None:
    calls = """
    10-12 VIA 1 create a
    20-30 VIA 2 exchange a b
    20-30 VIA 3 exchange a c
    20-24 VIA 4 update d
    """
    assert check_history("k", history(calls)).since == 30


def test_exchange_may_be_ordered_after_writes_that_restore_the_expected_value() -> None:
    calls = """
    10-12 VIA 1 create a
    20-40 VIA 2 update b
    20-30 VIA 3 update a ?
    20-24 VIA 4 exchange a c
    50-52 VIA 1 read c
    """
    assert check_history("k", history(calls)).order == (1, 2, 3, 4, 5)


def test_a_write_that_timed_out_may_take_effect_much_later() -> None:
    calls = """
    10-12 VIA 1 create old
    20-30 VIA 1 update new ?
    40-42 VIA 1 read old
    50-52 VIA 1 read new
    """
    assert check_history("k", history(calls)).order == (1, 3, 2, 4)
    again = check_history("k", history(f"{calls}    60-62 VIA 1 read old"))
    assert again.text == (
        "Peer 1 read 'old' at tick 62, although peer 1 read 'new' at tick 52 and no client wrote "
        "'old' after that."
    )


def test_order_omits_the_wrong_read_when_two_reads_end_together() -> None:
    calls = """
    10-12 VIA 1 create tea
    20-24 VIA 1 update milk
    22-26 VIA 2 update juice
    40-42 VIA 1 read milk
    40-42 VIA 2 read juice
    """
    result = check_history("k", history(calls))
    assert (result.misplaced, result.order) == ((5, 4), (1, 2, 3, 5))


def test_many_timeouts_do_not_multiply_the_orders(monkeypatch: pytest.MonkeyPatch) -> None:
    """Each of 200 writes may take effect at any later time, or never; every fifth does."""
    lines = ["1-2 VIA 1 create v0"]
    for number in range(1, 201):
        tick, kind = 10 * number, ("update", "create", "delete")[number % 3]
        lines.append(f"{tick}-{tick + 10} VIA 1 {kind} {'' if number % 3 == 2 else number} ?")
        lines.append(
            f"{tick + 5}-{tick + 7} VIA 2 read {number - number % 15 if number > 14 else 'v0'}"
        )
    monkeypatch.setattr(linearizable, "MAX_STEPS", 3000)
    assert check_history("k", history("\n".join(lines))).since is None


def test_a_history_that_is_too_hard_to_check_is_reported(monkeypatch: pytest.MonkeyPatch) -> None:
    for limit in ("MAX_STEPS", "_FEW_STEPS", "_STEPS_PER_ANSWER"):
        monkeypatch.setattr(linearizable, limit, 0)
    calls = "\n".join(f"10-{20 + peer} VIA {peer} create {peer}" for peer in range(1, 6))
    result = check_history("k", history(calls))
    assert (result.order, result.misplaced, result.since) == ((), (), 22)
    assert result.text == (
        "From tick 22 on, the answers about key k are not checked, because the operations have too "
        "many possible orders. At tick 10, 5 operations overlapped: “create 1”, “create 2”, "
        "“create 3” and 2 more. Start fewer operations on one object at the same time."
    )
