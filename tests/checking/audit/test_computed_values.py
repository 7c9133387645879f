"""The audit writes A, B and A to a key, to see whether a node stores or computes its values."""

from types import SimpleNamespace

import pytest
from tests.checking.audit.made_up import finish, operation

from ringscope.checking.audit.computed_values import measure_value_handling
from ringscope.events import OperationEnded


class Copy:
    """Stands in for a cluster whose reads give `answers`. None is a refusal."""

    finished = False

    def __init__(self, answers, kinds=("create", "update"), peers=(4, 5), delay=1):
        capabilities = SimpleNamespace(handles=lambda kind: kind in kinds)
        self.scenario = SimpleNamespace(capabilities=capabilities, operation_timeout=10)
        self.unpaused_members = lambda: peers
        self.tick = 0
        self.ticks = 1000
        self.requests = []
        self._answers = iter(answers)
        self._delay = delay

    def inject(self, request):
        self.requests.append(request)
        self._due = self.tick + self._delay

    def step(self):
        self.tick += 1
        request = self.requests[-1]
        if self.tick < self._due:
            return operation(self.tick, "read", "of another key")
        value = next(self._answers) if request.kind == "read" else request.value
        outcome = "failure" if value is None else "success"
        return [OperationEnded(self.tick, 1, request.kind, request.key, value, 4, outcome, 0, 0)]


def measure(copy, *values):
    """Measure `copy`, which continues a run that has written `values`."""
    events = [event for value in values for event in operation(10, "update", value)]
    return finish(measure_value_handling(copy, SimpleNamespace(operations=events)))


@pytest.mark.parametrize(
    ("answers", "handling"),
    [
        (["a", "b", "a"], "stores"),
        (["x", "a", "y"], "stores"),  # It may keep its first value.
        (["A", "B", "A"], "stores"),
        (["a", "ab", "aba"], "computes"),
        (["x", "x", "x"], "unknown"),
        (["a", "b", None], "unknown"),
    ],
)
def test_a_node_computes_its_values_if_the_same_write_gives_another_answer(answers, handling):
    assert measure(Copy(answers), "a", "b") == handling


@pytest.mark.parametrize(
    ("options", "handling"),
    [
        ({"kinds": ()}, "unknown"),
        ({"peers": ()}, "unknown"),
        ({"delay": 12}, "stores"),
        ({"delay": 13}, "unknown"),
    ],
)
def test_a_node_that_cannot_be_asked_or_does_not_answer_stays_unknown(options, handling):
    assert measure(Copy("aba", **options), "a", "b") == handling


@pytest.mark.parametrize(
    ("kinds", "written", "writes"),
    [
        (("create", "update"), ["a", "a", "b"], ["create a", "update b", "update a"]),
        (("update",), ["0", "", "5"], ["update 5", "update 51", "update 5"]),
        (("create",), [], ["create 1", "create 11", "create 1"]),
    ],
)
def test_the_writes_use_the_nodes_operations_and_two_values_of_the_run(kinds, written, writes):
    copy = Copy("xxx", kinds)
    measure(copy, *written)
    assert [f"{write.kind} {write.value}" for write in copy.requests[::2]] == writes
