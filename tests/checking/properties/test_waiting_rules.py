"""Which kinds of requests a node may keep waiting, and when a request has a reason to wait."""

import pytest
from tests.checking.properties.scripts import events_of, node
from tests.simulation.tiny_runs import new_node, tiny

import ringscope as rs
from ringscope.checking.properties import waiters
from ringscope.checking.properties.waiters import Waiters, waiting_kinds
from ringscope.events import OperationEnded, OperationStarted
from ringscope.workloads.checker import TooHardError
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.linearizable import Linearizable

LOCK = """
class Lock(rs.Workload):
    is_taken = False
    def take(self):
        if self.is_taken:
            self.refuse()
        self.is_taken = True
    def give(self):
        self.is_taken = False
"""
LOCK_SERVER = """
    workload = Lock
    requests = 0
    def give(self, client):
        self.reply(client)
    def take(self, client):
        self.requests += 1
        {}
"""


@pytest.mark.parametrize(
    ("statement", "kinds"),
    [
        ("self.reply(client)", {"take"}),
        ("pass", {"take"}),
        ("self.refuse(client)", set()),
        ("if self.requests % 2: self.refuse(client)", {"take"}),
    ],
)
def test_kind_may_wait_unless_the_node_refuses_it_and_always_answers(statement, kinds, monkeypatch):
    monkeypatch.setattr(waiters, "_TRIAL_OPERATIONS", 12)
    code = new_node(LOCK_SERVER.format(statement), above=LOCK)
    assert waiting_kinds(tiny("AT 1 FAIL 1", peers=1, ticks=2, code=code)) == kinds


class Lock(rs.Workload):
    """One client at a time holds the lock."""

    is_taken = False

    def take(self):
        if self.is_taken:
            self.refuse()
        self.is_taken = True

    def give(self):
        self.is_taken = False

    def read(self) -> bool:
        return self.is_taken


def waiters_after(script):
    scenario = node(workload=DeclaredWorkload(Lock, ["take", "give", "read"]))
    found = Waiters(scenario, lambda kind: kind == "take")
    for event in events_of(script, scenario):
        if isinstance(event, OperationStarted):
            found.begin(event)
        elif isinstance(event, OperationEnded):
            found.answer(event)
    return found


@pytest.mark.parametrize(
    ("others", "has_to_wait", "could_be_granted", "is_alone"),
    [
        ("", False, True, True),
        ("5-6 take", True, False, True),
        ("5-6 take; 7-8 give", False, True, True),
        ("5-6 take; 19-20 give", False, True, False),
        ("5-6 take; 25-26 take failure; 27-28 read = true", True, False, True),
        ("5-6 take; 35-36 give", False, False, False),
        ("25- take", False, True, False),
        ("25- read", False, True, True),
    ],
)
def test_request_has_to_wait_while_the_lock_is_taken(
    others, has_to_wait, could_be_granted, is_alone
):
    found = waiters_after(f"20- take; {others}")
    assert found.could_be_granted(1, 30, 40) == could_be_granted
    assert (found.has_to_wait(1), found.is_alone(1)) == (has_to_wait, is_alone)


def test_earlier_request_without_an_answer_may_have_taken_the_lock():
    assert not waiters_after("10- take; 20- take").could_be_granted(2, 30, 40)


@pytest.mark.parametrize("last", ["", "9-10 give"])
def test_nothing_is_known_about_the_lock_after_a_wrong_answer(last):
    found = waiters_after(f"20- take; 5-6 take; 7-8 read = false; {last}")
    assert (found.has_to_wait(1), found.could_be_granted(1, 30, 40)) == (False, False)


def test_nothing_is_known_about_the_lock_once_its_check_has_been_too_hard(monkeypatch):
    def give_up(*_):
        raise TooHardError

    found = waiters_after("20- take; 5-6 take")
    with monkeypatch.context() as patch:
        patch.setattr(Linearizable, "refuses", give_up)
        assert not found.has_to_wait(1)
    assert not found.has_to_wait(1)
