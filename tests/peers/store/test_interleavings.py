"""Every interleaving of a few operations on one key is linearizable, unless a bug is planted."""

import gc
from itertools import product

import pytest
from msgspec.structs import replace

from models.interleavings import (
    KINDS,
    Action,
    Case,
    Restart,
    Verdict,
    describe,
    explore,
    list_caches,
    main,
)
from models.single_copy import Answer, Call, explain_empty_history, explain_end, explain_start
from ringscope.peers.store.coordinator import Coordinator
from ringscope.peers.store.hand_over import HandOver
from ringscope.peers.store.messages import Promise
from ringscope.peers.store.node import KeyValueNode
from ringscope.peers.store.replica import Replica
from zoo.planting import Change, planted


def without_key(*kinds: str, **bounds) -> Case:
    return Case(kinds, has_key=False, **bounds)


def with_key(*kinds: str, **bounds) -> Case:
    return Case(kinds, has_key=True, **bounds)


def name_case(case: Case) -> str:
    start = "with-key" if case.has_key else "without-key"
    return "-".join(filter(None, [*case.kinds, start, case.restart]))


def each_case(*cases: Case):
    return pytest.mark.parametrize("case", cases, ids=name_case)


def assert_holds(case: Case) -> None:
    result = explore(case)
    assert result.verdict is Verdict.HOLDS, describe(result.steps)


PAIRS = [Case(kinds, has_key) for has_key in (False, True) for kinds in product(KINDS, repeat=2)]
#: With a restart, each of these pairs has over 100,000 states.
LARGE_PAIRS = [
    without_key("create", "update"),
    without_key("create", "delete"),
    with_key("update", "update"),
    with_key("update", "delete"),
    with_key("delete", "create"),
    with_key("delete", "update"),
    with_key("delete", "delete"),
]
DISK_KEPT = {"restart": Restart.WITH_DISK, "max_queries": 1}
DISK_LOST = {"restart": Restart.WITHOUT_DISK, "max_queries": 1}


# --- the correct store --------------------------------------------------------------------------


def test_a_create_and_a_read_are_linearizable():
    assert_holds(without_key("create", "read"))


@pytest.mark.slow
@each_case(*PAIRS)
def test_two_operations_are_linearizable_even_if_repairs_are_declined(case):
    assert_holds(replace(case, can_decline=True))


@pytest.mark.slow
@each_case(
    *(replace(pair, **DISK_LOST) for pair in PAIRS if pair not in LARGE_PAIRS),
    without_key("create", "create", **DISK_KEPT),
    with_key("update", "read", **DISK_KEPT),
)
def test_two_operations_are_linearizable_across_a_restart(case):
    assert_holds(case)


@pytest.mark.slow
@pytest.mark.parametrize("restart", Restart)
@each_case(without_key("create"), with_key("update"), with_key("delete"))
def test_a_write_is_linearizable_across_a_restart_with_a_delayed_reply(case, restart):
    assert_holds(replace(case, restart=restart, max_late_replies=1))


@pytest.mark.release
@each_case(
    *(replace(pair, **DISK_LOST) for pair in LARGE_PAIRS),
    with_key("update", "delete", **DISK_KEPT),
    with_key("delete", "update", **DISK_KEPT),
    with_key("delete", "delete", **DISK_KEPT),
)
def test_two_competing_writes_are_linearizable_across_a_restart(case):
    assert_holds(case)


@pytest.mark.release
@each_case(*PAIRS)
def test_two_operations_are_linearizable_with_a_delayed_reply(case):
    assert_holds(replace(case, max_queries=1, max_late_replies=1))


@pytest.mark.release
@each_case(
    without_key("create", "create"), without_key("create", "delete"), with_key("update", "update")
)
def test_two_writes_with_three_queries_each_are_linearizable(case):
    assert_holds(replace(case, max_queries=3, can_decline=True))


@pytest.mark.release
@each_case(
    without_key("create", "create", "create"),
    without_key("create", "create", "read"),
    without_key("create", "delete", "create"),
    with_key("delete", "update", "create"),
    with_key("update", "update", "delete"),
    with_key("update", "update", "read"),
    with_key("update", "delete", "read"),
)
def test_three_operations_are_linearizable(case):
    assert_holds(replace(case, max_queries=1))


# --- planted bugs -------------------------------------------------------------------------------

NO_WRITE_BACK = Change(Coordinator._decide, " or not operation.is_settled(newest)", "")
#: Each bug, with a case that shows it.
BUGS = {
    "read-skips-the-write-back": (NO_WRITE_BACK, with_key("update", "read")),
    "late-copy-is-not-contested": (
        Change(Replica.store, "self.contested.add(key)", "pass"),
        without_key("create", "create"),
    ),
    "write-ignores-promises": (
        Change(KeyValueNode._on_write, "not replica.rejects(key, copy) and ", ""),
        without_key("create", "create"),
    ),
    "promise-to-an-update-lets-a-delete-pass": (
        Change(Promise.rejects, "self.newest if copy.value is None else ", ""),
        with_key("delete", "update"),
    ),
    "rejected-update-is-confirmed": (
        Change(KeyValueNode._on_write, "allowed and write.does and", "write.does and"),
        with_key("update", "delete"),
    ),
    "newer-copy-does-not-preempt-an-update": (
        Change(Replica.on_request, "stored > version or ", ""),
        with_key("update", "update"),
    ),
    "coordinator-writes-without-promises": (
        Change(Coordinator._write_if_promised, "if not replies[peer].is_promise", "if False"),
        with_key("delete", "create", "create", max_queries=1),
    ),
    "declined-repair-ends-as-a-refusal": (
        Change(
            Coordinator.on_reply,
            "self._give_up_repair(operation, now)",
            "self._end(operation, 'failure', operation.request.value)",
        ),
        without_key("create", "create", can_decline=True),
    ),
    "copy-from-the-disk-gets-a-new-version": (
        Change(
            KeyValueNode.restore_from_disk,
            "store(key, copy)",
            "store(key, Copy((now, 0, 0), copy.value))",
        ),
        with_key("update", **DISK_KEPT),
    ),
    "reply-from-before-a-restart-counts": (
        Change(Coordinator._count, "del operation.held[peer]", "pass"),
        without_key("create", **DISK_LOST),
    ),
    "hand-over-omits-copies": (
        Change(KeyValueNode._inherit, "self._adopt(now, reply.copies)", "pass"),
        without_key("create", **DISK_LOST),
    ),
    "hand-over-omits-promises": (
        Change(Replica.inherit, "self._merge_promise(key, promise)", "pass"),
        without_key("create", "create", **DISK_LOST),
    ),
    "inherited-promise-contests-no-copy": (
        Change(Replica.inherit, "self.contested.add(key)", "pass"),
        without_key("create", "create", **DISK_LOST),
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize(("change", "case"), BUGS.values(), ids=BUGS)
def test_a_planted_bug_violates_linearizability(change, case):
    with planted(change):
        result = explore(case)
    assert result.verdict is Verdict.VIOLATED
    actions, last = [step.action for step in result.steps], result.steps[-1]
    assert Action.START in actions
    assert (Action.RESTART in actions) == bool(case.restart)
    assert last.answer or last.reads


def test_a_violation_has_the_fewest_steps_that_show_it():
    with planted(NO_WRITE_BACK):
        steps = explore(without_key("create")).steps
    assert [step.action for step in steps] == [Action.START, *[Action.ANSWER] * 3]
    assert set(steps[-1].reads) == {Answer("success", "v1"), Answer("failure", None)}


@pytest.mark.slow
def test_the_search_reaches_a_write_that_is_declined_because_its_voter_has_restarted(monkeypatch):
    # No planted bug can show this. While the replica set stays the same, the hand-over alone
    # restores the promises of a restarted voter.
    keeps_promises, results = HandOver.keeps_promises, set()

    def record(hand_over, voters):
        results.add(result := keeps_promises(hand_over, voters))
        return result

    monkeypatch.setattr(HandOver, "keeps_promises", record)
    assert_holds(without_key("create", **DISK_LOST))
    assert results == {True, False}


# --- the search itself --------------------------------------------------------------------------


def test_an_unfinished_search_does_not_pass():
    assert explore(without_key("create"), max_states=5).verdict is Verdict.UNFINISHED
    assert main(["create", "--states", "5"]) == 1


def test_the_command_fails_only_while_a_bug_is_planted():
    assert main(["create"]) == 0
    with planted(NO_WRITE_BACK):
        assert main(["create"]) == 1
    assert main(["create"]) == 0


@pytest.mark.parametrize("words", [["create,raed"], ["create", "--queries", "0"]])
def test_the_command_refuses_a_wrong_case(words):
    with pytest.raises(SystemExit) as refusal:
        main(words)
    assert refusal.value.code == 2


def test_a_search_leaves_empty_caches_and_a_running_garbage_collector():
    explore(without_key("create"))
    assert {cached.cache_info().currsize for cached in list_caches()} == {0}
    assert gc.isenabled()


@pytest.mark.parametrize(
    ("outcomes", "is_linearizable"),
    [
        (("success", "failure"), True),
        (("failure", "success"), True),
        (("success", "success"), False),
        (("failure", "failure"), False),
    ],
)
def test_a_single_copy_allows_exactly_one_of_two_concurrent_creates(outcomes, is_linearizable):
    calls = Call(1, "create", "v1"), Call(2, "create", "v2")
    explanations = explain_empty_history(None)
    for call in calls:
        explanations = explain_start(explanations, call)
    for call, outcome in zip(calls, outcomes, strict=True):
        explanations = explain_end(explanations, call, Answer(outcome, call.value))
    assert bool(explanations) == is_linearizable
