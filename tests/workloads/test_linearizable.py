"""The check against a sequential model agrees with trying all orders, and its reasons are true."""

import re
from collections import deque
from copy import deepcopy
from dataclasses import dataclass, replace
from pathlib import Path
from random import Random

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.checking.properties.linearizability import check_history
from ringscope.checking.properties.single_copy import Call
from ringscope.cli import main
from ringscope.workloads import LinKv, Operation, Store, linearizable
from ringscope.workloads.answers import answer_text
from ringscope.workloads.checker import Conditions, TooHardError, describe_too_hard
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.model_states import ModelStates
from ringscope.workloads.order_search import OrderSearch
from ringscope.workloads.shipped import WORKLOADS, UniqueIds
from ringscope.workloads.workload import RefusedError


class Queue(rs.Workload):
    def start(self):
        self.items = deque()

    def enqueue(self, item):
        self.items.append(item)

    def dequeue(self):
        return self.items.popleft() if self.items else None


class Log(rs.Workload):
    def start(self):
        self.entries = []

    def append(self, entry) -> None:
        self.entries.append(entry)

    def read(self):
        return self.entries


@dataclass(slots=True)
class Hold:
    owner: int
    depth: int


class Reentrant(rs.Workload):
    """Its state is an object, and two attributes share a list."""

    def start(self):
        self.holds = self.alias = []

    def acquire(self, owner):
        if not self.holds:
            self.alias.append(Hold(owner, 0))
        self.holds[0].depth += 1
        if self.holds[0].owner != owner:
            self.refuse()
        return self.holds[0].depth

    def release(self):
        self.holds.clear()


def apply(workload, model, op):
    """Return the model afterwards, and the outcome and the answer that it gives."""
    after, kind = deepcopy(model), workload.operations[op.kind]
    try:
        answer = getattr(after, op.kind)(*op.arguments)
    except RefusedError:
        return model, ("failure", "null")
    return after, ("failure" if kind.reads and answer is None else "success", answer_text(answer))


def history(workload, random, size, wrong=0.0, lost=0.2, values=2, ticks=None):
    """Return what clients of a single copy would see, with some answers swapped for others."""
    planned, results = [], []
    for number in range(1, size + 1):
        kind = random.choice([*workload.operations.values()])
        drawn = (random.randint(1, values) if values else number for _ in kind.arguments)
        arguments = tuple(
            argument.value(str(word)) for argument, word in zip(kind.arguments, drawn, strict=True)
        )
        start, request = (
            random.randrange(ticks or size),
            " ".join(map(str, (kind.kind, *arguments))),
        )
        op = Operation(number, kind.kind, arguments, request, 1, start, start + random.randrange(5))
        op.outcome = "timeout" if random.random() < lost else None
        planned.append((random.uniform(start, op.ended + 1 + 5 * bool(op.outcome)), op))
    model = workload.new_model()
    for _, op in sorted(planned, key=lambda pair: pair[0]):
        if not op.outcome or random.randrange(2):
            model, result = apply(workload, model, op)
            results.append((op.kind, result))
            if random.random() < wrong:
                result = random.choice([r for kind, r in results if kind == op.kind])
            if not op.outcome:
                op.outcome, op.text = result
    return [op for _, op in planned]


def check(workload, operations):
    """Return the checker, and its first wrong operation with the mistake, or None for both."""
    checker, running = Linearizable(workload), {}
    moments = [(op.started, 0, op.number, op) for op in operations]
    moments += [(op.ended, 1, op.number, op) for op in operations if op.ended is not None]
    for _, is_end, number, op in sorted(moments):
        if not is_end:
            running[number] = replace(op, ended=None, outcome=None, text="null")
            checker.begin(running[number])
            continue
        seen = running[number]
        seen.ended, seen.outcome, seen.text = op.ended, op.outcome, op.text
        if mistake := checker.end(seen, Conditions(None, lambda *_: True, 50)):
            return checker, op, mistake
    return checker, None, None


def first_mistake(workload, operations):
    return check(workload, operations)[2]


def known_before(operations, last):
    """Return the other operations as they were known just before the answer to `last`."""
    return [
        op
        if (op.ended, op.number) < (last.ended, last.number)
        else replace(op, ended=None, outcome=None)
        for op in operations
        if op.started <= last.ended and op is not last
    ]


def has_order(workload, model, left):
    """Try every order."""
    if not any(op.is_answered for op in left):
        return True
    for op in left:
        if all(not other.is_answered or other.ended >= op.started for other in left):
            after, result = apply(workload, model, op)
            fits = not op.is_answered or result == (op.outcome, op.text)
            if fits and has_order(workload, after, [other for other in left if other is not op]):
                return True
    return False


def assert_explains(workload, operations, order):
    by_number = {op.number: op for op in operations}
    assert len({*order}) == len(order)
    assert {op.number for op in operations if op.is_answered} <= {*order}
    model, latest_start = workload.new_model(), 0
    for op in map(by_number.get, order):
        model, result = apply(workload, model, op)
        assert not op.is_answered or result == (op.outcome, op.text)
        assert not op.is_answered or op.ended >= latest_start
        latest_start = max(latest_start, op.started)


#: Each shipped workload whose methods are a model, and the kinds of models that users write.
MODELS = [*(cls for cls in WORKLOADS.values() if cls is not UniqueIds), Queue, Log, Reentrant]


def small_histories(cls, count):
    workload = DeclaredWorkload(cls, ())
    for seed in range(count):
        values, ticks = (2, 5, 0)[seed % 3], (6, 16)[seed % 2]
        yield workload, history(workload, Random(seed), 7, 0.7, 0.25, values, ticks)


@pytest.mark.slow
@pytest.mark.parametrize("cls", MODELS)
@pytest.mark.parametrize("has_quick_attempts", [True, False])
def test_verdict_and_order_agree_with_trying_every_order(cls, has_quick_attempts, monkeypatch):
    if not has_quick_attempts:  # otherwise small histories never reach the later stages
        monkeypatch.setattr(linearizable, "_FEW_STEPS", 0)
        monkeypatch.setattr(linearizable, "_STEPS_PER_ANSWER", 0)
    violations = 0
    for workload, operations in small_histories(cls, 200):
        checker, wrong, _ = check(workload, operations)
        if wrong:
            violations += 1
            before = known_before(operations, wrong)
            assert_explains(workload, [*before, replace(wrong, outcome=None)], checker.order())
            assert not has_order(workload, workload.new_model(), [*before, wrong])
        else:
            assert_explains(workload, operations, checker.order())
    assert 5 < violations < 195


@pytest.mark.slow
@pytest.mark.parametrize("cls", MODELS)
def test_the_answer_that_an_explanation_demands_passes_the_check(cls):
    workload, substituted = DeclaredWorkload(cls, ()), 0
    for seed in range(150):
        operations = history(workload, Random(seed), 14, wrong=0.5, values=4, ticks=30)
        _, wrong, mistake = check(workload, operations)
        if not wrong:
            continue
        demand = re.search(
            r"the model expects (?:the answer |the operation )(.*)\.$", mistake.reason
        )[1]
        outcome = "failure" if demand == "to be refused" else "success"
        text = "null" if demand in ("to be refused", "to succeed", "None") else demand
        corrected = replace(wrong, outcome=outcome, text=text)
        assert first_mistake(workload, [*known_before(operations, wrong), corrected]) is None, seed
        substituted += 1
    assert substituted > 20


def operations_of(*rows):
    """Return operations from tuples of the start, the end, the request and perhaps the answer."""
    found = []
    for number, (started, ended, request, *answer) in enumerate(rows, 1):
        kind, *words = request.split()
        outcome = None if ended is None else "success"
        text = answer_text(*answer) if answer else "null"
        arguments = tuple(map(int, words))
        found.append(Operation(number, kind, arguments, request, 1, started, ended, outcome, text))
    return found


@pytest.mark.parametrize(
    ("last", "ending"),
    [
        (1, "after that the model expects the answer 1."),
        (2, "after that and “write 2” the model expects the answer 2."),
        (4, "after that and 3 more changes, up to “write 4”, the model expects the answer 4."),
    ],
)
def test_explanation_of_a_stale_read_names_the_newest_value(last, ending):
    writes = [(10 * value, 10 * value + 2, f"write {value}") for value in range(last + 1)]
    mistake = first_mistake(
        DeclaredWorkload(LinKv, ()), operations_of(*writes, (60, 62, "read", 0))
    )
    assert mistake.reason == f"Peer 1 confirmed “write 1” at tick 12, and {ending}"


class Register(LinKv):
    """A user's model, of which the checker knows nothing special."""


@pytest.mark.parametrize("cls", [LinKv, Register])
@pytest.mark.parametrize("first_write_ends", [12, None])
def test_a_stale_read_after_many_overlapping_operations_is_wrong(cls, first_write_ends):
    crowd = [(20, 22, f"write {value}") for value in range(1, 21)]
    crowd += [(20, 22, "read", value) for value in range(1, 21)]
    before = [(10, first_write_ends, "write 0"), (14, 16, "read", 0)]
    operations = operations_of(*before, *crowd, (60, 62, "read", 0))
    assert check(DeclaredWorkload(cls, ()), operations)[1] is operations[-1]


@pytest.mark.parametrize("count", [8, 30])
def test_checker_derives_the_order_of_many_concurrent_appends_from_a_read(count):
    entries = Random(count).sample(range(count), count)
    appends = [(10, 12, f"append {entry}") for entry in range(count)]
    operations = operations_of(*appends, (20, 22, "read", entries))
    checker, wrong, _ = check(DeclaredWorkload(Log, ()), operations)
    assert (wrong, checker.order()) == (None, [*(entry + 1 for entry in entries), count + 1])


@pytest.mark.slow
def test_interchanging_unread_values_changes_no_verdict_of_the_store():
    class Unknown(Store):
        """The same model, but the checker does not know that unread values are interchangeable."""

    workload, verdicts = DeclaredWorkload(Unknown, ()), []
    for seed in range(120):
        operations = history(workload, Random(seed), 25, wrong=0.2, values=9, ticks=60)
        calls = [
            Call(
                op.number, 1, op.kind, op.arguments[0] if op.arguments else op.answer,
                op.started, op.ended, op.outcome,
            )
            for op in sorted(operations, key=lambda op: op.started)
        ]  # fmt: skip
        verdicts.append(check_history("k", calls).since is None)
        assert (first_mistake(workload, operations) is None) == verdicts[-1], seed
    assert 10 < sum(verdicts) < 110


@pytest.mark.slow
@pytest.mark.parametrize("cls", [LinKv, Queue])
def test_typical_histories_with_lost_operations_stay_within_the_step_limit(cls):
    workload = DeclaredWorkload(cls, ())
    for seed in range(10):
        operations = history(workload, Random(seed), 50, values=0, ticks=150)
        assert first_mistake(workload, operations) is None


def test_checker_work_is_linear_in_the_length_of_a_history():
    workload = DeclaredWorkload(LinKv, ())
    operations = history(workload, Random(1), 2000, lost=0, values=0, ticks=4000)
    checker, wrong, _ = check(workload, operations)
    assert wrong is None
    assert checker._states.runs < 3 * len(operations)


def test_too_hard_message_names_the_overlapping_operations_and_gives_advice(monkeypatch):
    monkeypatch.setattr(linearizable, "MAX_STEPS", 2000)
    operations = operations_of(
        *((n, 40, f"enqueue {n}") for n in range(1, 30)), (50, 52, "dequeue", 99)
    )
    for lost in operations[:-1]:
        lost.outcome = "timeout"
    with pytest.raises(TooHardError) as raised:
        check(DeclaredWorkload(Queue, ()), operations)
    assert describe_too_hard("the queue", 52, raised.value.overlap) == (
        "From tick 52 on, the answers about the queue are not checked, because the operations have "
        "too many possible orders. At tick 50, 30 operations overlapped: “enqueue 1”, “enqueue 2”, "
        "“enqueue 3” and 27 more. 29 of them got no answer, so they may take effect at any later "
        "time. Send fewer operations while peers cannot answer, or let the node retry them."
    )


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize("ended", [3, None])
def test_a_wrong_answer_of_a_queue_is_found_after_seven_overlapping_writes(ended):
    operations = operations_of(
        *((1, ended, f"enqueue {n}") for n in range(7)), (9, 9, "dequeue", 99)
    )
    assert check(DeclaredWorkload(Queue, ()), operations)[1] is operations[-1]


def test_writes_of_unread_values_do_not_exhaust_the_step_limit(monkeypatch):
    """Without grouping them, a million sets of these writes would have to be ruled out."""
    monkeypatch.setattr(linearizable, "MAX_STEPS", 20_000)
    monkeypatch.setattr(OrderSearch, "is_impossible", lambda *_: False)
    writes = [(0, 4, f"write {value}") for value in range(1, 21)]
    reads = [(9 * value, 9 * value, "read", value) for value in (1, 2)]
    workload = DeclaredWorkload(LinKv, ())
    assert first_mistake(workload, operations_of(*writes, reads[0])) is None
    assert first_mistake(workload, operations_of(*writes, *reads)) is not None


def test_wrong_answer_is_treated_as_unanswered_in_later_checks():
    rows = (0, 2, "enqueue 1"), (4, 6, "enqueue 2"), (8, 10, "dequeue", 7), (12, 14, "dequeue", 2)
    *before, last = operations_of(*rows)
    checker, wrong, _ = check(DeclaredWorkload(Queue, ()), before)
    checker.begin(last)
    assert (wrong.number, checker.check(last), checker.order()) == (3, None, [1, 2, 3, 4])


def test_few_model_states_are_cached_and_the_rest_are_recomputed():
    workload = DeclaredWorkload(Queue, ())
    states, passed = ModelStates(workload, workload.new_model()), [0]
    for n in range(1, 1001):
        passed.append(states.apply(passed[-1], Operation(n, "enqueue", (n,), f"{n}", 1, n))[1])
    assert len(states._kept) + len(states._recent) < 320
    assert (
        states.apply(passed[300], Operation(0, "enqueue", (301,), "again", 1, 0))[1] == passed[301]
    )
    assert states.apply(passed[300], Operation(0, "dequeue", (), "dequeue", 1, 0))[0] == "1"


@pytest.mark.slow
@pytest.mark.release
def test_a_search_of_a_correct_queue_decides_every_history():
    node = str(Path(__file__).with_name("one_queue.py"))
    result = CliRunner().invoke(
        main, ["hunt", node, "--schedules", "300", "--count", "--jobs", "1"]
    )
    assert result.exit_code == 0
    assert re.search(r"consistency: checked in 2\d\d of 300 schedules\.", result.stdout)
