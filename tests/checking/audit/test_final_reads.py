"""When the audit reads the keys, through which peers, and how it decides on the damage."""

from unittest.mock import Mock

import pytest
from msgspec.structs import replace
from tests.checking.audit.made_up import (
    ASSIGNMENT,
    MadeUpRun,
    OffRing,
    OnRing,
    PromisesConsistency,
    finish,
    operation,
    removed,
    scenario_of,
    timeout,
    written,
)
from tests.checking.audit.stores import Mirror

from ringscope.checking.audit import checked_run, final_reads, record
from ringscope.checking.audit.checked_run import CheckedRun, _find_limit
from ringscope.checking.audit.damage_blame import DamageBlame
from ringscope.checking.audit.experiments import Experiments
from ringscope.checking.audit.final_reads import FinalReads, lengthen
from ringscope.checking.audit.key_audit import (
    Audit,
    list_misread_keys,
    list_written_keys,
    run_audit,
)
from ringscope.checking.audit.key_states import CheckedKey
from ringscope.checking.audit.record import RunRecord
from ringscope.checking.audit.report import KeyCounts
from ringscope.events import FaultEnded, NodeFailed, OperationStarted
from ringscope.notebook.run import load_quietly
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.silence import NoReplyReason

CREATE = "AT 20 CREATE tea green VIA 1\n"


class Choosy(Mirror):
    """Only the peers up to `ANSWERING` answer a read."""

    ANSWERING = 0

    def read(self, client, key):
        if self.id <= self.ANSWERING:
            super().read(client, key)


def recorded(lines, node=Mirror, peers=3, **settings):
    """Return the record of a run of 40 ticks, and a cluster that can continue the run."""
    text = f"MAX_NNB: {peers}\nTICKS: 40\n{lines}"
    scenario = load_quietly(text, "", {"node": node, **settings}).scenario
    run = RunRecord(scenario, is_course_test=False)
    cluster = Cluster(lengthen(scenario), trace=False)
    dispatcher = EventDispatcher(run.observers)
    while cluster.tick < 40:
        dispatcher.dispatch(cluster.step())
    return run, cluster


def read_finally(lines, **options):
    run, cluster = recorded(lines, **options)
    final = FinalReads(cluster, run, list_written_keys(run, 40))
    finish(final.run())
    return final


def audit_of(lines, **options):
    run, cluster = recorded(lines, **options)
    return finish(run_audit(run, 40, lambda: cluster))


def coordinators(final):
    return [read.coordinator for read in final.reads["tea"]]


@pytest.mark.parametrize(
    ("line", "healed", "first_read"),
    [
        ("", [], 20 + 10 + 51),  # The last request has its timeout, and the peers have 50 ticks.
        ("AT 35 FAIL 3", [], 35 + 51),
        ("AT 35 PAUSE 3", [40], 40 + 51),
        ("AT 35 PAUSE 3\nAT 39 READ tea VIA 1", [51], 51 + 51),
    ],
)
def test_the_audit_ends_all_faults_and_lets_the_peers_recover(line, healed, first_read):
    events = read_finally(CREATE + line).events
    assert [event.tick for event in events if type(event) is FaultEnded] == healed
    assert min(event.tick for event in events if type(event) is OperationStarted) == first_read


@pytest.mark.parametrize(
    ("node", "line", "expected"),
    [(Mirror, "", [1, 2, 3]), (Mirror, "AT 35 FAIL 2", [1, 3]), (None, "", [1])],
)
def test_one_read_is_enough_only_if_the_copies_are_seen_to_be_equal(node, line, expected):
    assert coordinators(read_finally(CREATE + line, node=node)) == expected


def test_a_key_is_unanswered_after_ten_peers_were_asked():
    final = read_finally(CREATE, node=Choosy, peers=12)
    assert coordinators(final) == [*range(1, 11), 4]  # The last read has the store to itself.
    assert final.ignored is None


def test_an_unanswered_key_gets_three_tries_even_if_no_extra_reads_are_left(monkeypatch):
    monkeypatch.setattr(final_reads, "_MAX_EXTRA_READS", 1)
    assert coordinators(read_finally(CREATE, node=Choosy, peers=6)) == [1, 2, 3, 4, 4]


def test_the_slow_reads_stop_after_three_misses():
    final = read_finally("".join(f"AT 20 CREATE {key} x\n" for key in "abcd"), node=Choosy, peers=1)
    assert [len(reads) for reads in final.reads.values()] == [2, 2, 2, 1]


@pytest.mark.parametrize(("answering", "has_doubt"), [(2, True), (3, False)])
def test_a_peer_that_stays_silent_while_others_answer_is_a_doubt(answering, has_doubt):
    audit = audit_of(CREATE, node=Choosy, answering=answering)
    assert (audit.keys, bool(audit.doubt)) == (KeyCounts(intact=1), has_doubt)


@pytest.mark.parametrize("node", [None, Mirror])
def test_the_copies_of_a_correct_store_do_not_differ_even_if_they_are_hidden(node):
    audit = audit_of(CREATE, node=node)
    assert (audit.differing, audit.damage) == (0, None)


def test_damage_in_a_run_with_too_many_events_is_unchecked(monkeypatch):
    monkeypatch.setattr(record, "MAX_EVENTS", 10)
    damage = audit_of(CREATE, node=Choosy).damage
    assert (damage.result, damage.key) == ("unchecked", "tea")


def test_a_copy_that_gives_other_answers_than_the_run_is_not_read():
    run, _ = recorded(CREATE)
    run.operations.pop()
    audit = finish(run_audit(run, 40, lambda: Cluster(lengthen(run.scenario))))
    assert (audit.keys, bool(audit.doubt)) == (KeyCounts(unchecked=1), True)


def test_the_audit_reads_the_keys_that_clients_have_tried_to_write():
    parts = timeout(10, "create", "x"), operation(30, "read", key="oil"), written(40, key="jam")
    run = MadeUpRun(*parts).record
    assert (list_written_keys(run, 40), list_written_keys(run, 41)) == (["tea"], ["jam", "tea"])


@pytest.mark.parametrize(
    ("state", "is_listed"),
    [("lost", True), ("wrong", True), ("returned", True), ("unanswered", False)],
)
def test_a_key_is_misread_if_it_got_a_wrong_answer(state, is_listed):
    found = list_misread_keys(Audit(50, damaged={"tea": state}), MadeUpRun().record)
    assert [(key.kind, key.tick) for key in found] == ([(state, 49)] if is_listed else [])


# --- is the damage a bug? -------------------------------------------------------------------------

TWO_DOWN = ["AT 40 FAIL 2", "AT 40 FAIL 3"]
ALL_DOWN = [*TWO_DOWN, "AT 40 FAIL 4"]
REFUSED = operation(150, "read", outcome="failure")
LOST = CheckedKey("tea", "lost", REFUSED[1])


def blame(damaged, *parts, **options):
    run = MadeUpRun(*parts, **options)
    later = [event for event in run.events if event.tick >= 100]
    examiner = DamageBlame(run.record, 100, scenario_of(options.get("node")), later)
    worst = finish(examiner.find_worst(damaged))
    return worst.result, worst.limit.name if worst.limit else worst.guarantee, worst.key


@pytest.mark.parametrize(
    ("checked", "faults", "options", "result", "reason"),
    [
        (LOST, TWO_DOWN, {}, "broken", "durability"),
        (LOST._replace(state="wrong"), TWO_DOWN, {}, "broken", "consistency"),
        (LOST, ALL_DOWN, {}, "beyond_limits", "lost-replicas"),
        (LOST._replace(is_invented=True), ALL_DOWN, {}, "broken", "durability"),
        (LOST._replace(is_allowed=True), [], {}, "beyond_limits", "lost-holders"),
        (LOST._replace(read=None), [], {}, "beyond_limits", "coordinator-down"),
        (LOST, ["AT 40 FAIL 2"], {"node": OnRing}, "broken", "consistency"),
        (LOST, TWO_DOWN, {"node": OnRing}, "broken", "consistency"),  # It had time for repair.
        (LOST, ALL_DOWN, {"node": OnRing}, "beyond_limits", "lost-holders"),
        (LOST, TWO_DOWN, ASSIGNMENT, "broken", "consistency"),
        (LOST, ["AT 9 DROP 0.5 UNTIL 12"], ASSIGNMENT, "beyond_limits", "missed-write"),
        (LOST, ["AT 9 DROP 0.5 UNTIL 12"], {"node": PromisesConsistency}, "broken", "consistency"),
    ],
)
def test_a_final_read_has_the_exemptions_of_a_clients_read(
    checked, faults, options, result, reason
):
    assert blame([checked], written(10), *faults, REFUSED, **options) == (result, reason, "tea")


def test_a_bug_in_one_key_outweighs_the_exemption_of_another():
    jam = operation(160, "read", outcome="failure", key="jam")
    parts = written(10), written(12, peers=[1, 5], key="jam"), *ALL_DOWN, REFUSED, jam
    damaged = [LOST, CheckedKey("jam", "lost", jam[1])]
    assert blame(damaged, *parts) == ("broken", "durability", "jam")


HIDDEN = operation(10, "create", "green")


@pytest.mark.parametrize(
    ("parts", "replicas", "options", "result", "reason"),
    [
        ([written(10), *TWO_DOWN], (2, 3, 4), {}, "beyond_limits", "no-quorum"),
        ([written(10), *ALL_DOWN], (1, 5), {}, "beyond_limits", "lost-replicas"),
        ([HIDDEN], (), {"node": OffRing}, "broken", "progress"),
        ([written(10), removed(140, 5)], (2, 3, 4), {"node": OnRing}, "broken", "progress"),
        ([written(10), "AT 40 FAIL 2"], (3, 4, 5), {"node": OnRing}, "broken", "progress"),
    ],
)
def test_a_key_without_an_answer_is_a_bug_if_its_quorum_was_reachable(
    parts, replicas, options, result, reason
):
    read = timeout(150, replicas=replicas)
    damaged = [CheckedKey("tea", "unanswered", read[1])]
    assert blame(damaged, *parts, read, **options) == (result, reason, "tea")


@pytest.mark.parametrize(
    ("why", "limit"),
    [
        ("outage", "awaited-peers"),
        ("group", "awaited-peers"),
        ("hand-over", "hand-over"),
        ("not-replica", "hand-over"),
        ("", None),
    ],
)
def test_the_silence_of_a_replica_names_the_limit_of_a_timeout(why, limit):
    found = _find_limit({2: NoReplyReason(why, (3,))})
    assert (found and found.name) == limit


def test_a_key_whose_copies_show_its_loss_is_not_misread():
    run = MadeUpRun(written(10), *ALL_DOWN).record
    assert list(list_misread_keys(Audit(50, damaged={"tea": "lost"}), run)) == []


def test_a_run_that_was_stopped_is_not_read():
    stop = NodeFailed(50, 1, "node.py", 4, "tick", "", "Error", limit="time")
    audit = finish(run_audit(MadeUpRun(written(10), [stop]).record, 60, new_copy=None))
    assert audit.keys == KeyCounts(unchecked=1)


def test_reads_that_outlast_the_copy_prove_nothing():
    run, _ = recorded(CREATE)
    audit = finish(run_audit(run, 40, lambda: Cluster(run.scenario)))
    assert (audit.keys, audit.damage, bool(audit.doubt)) == (KeyCounts(unchecked=1), None, True)


def test_the_timeout_of_another_read_does_not_explain_a_silent_key():
    earlier = "AT 40 PAUSE 1 UNTIL 55", timeout(50)
    read = timeout(150)
    damaged = [CheckedKey("tea", "unanswered", read[1])]
    assert blame(damaged, written(10), *earlier, read, node=OnRing)[0] == "broken"


def test_a_key_with_too_few_copies_is_read_through_all_peers():
    run, cluster = recorded(CREATE, node=None)
    final = FinalReads(cluster, run, ["tea"])
    for copies, may_depend in ("aaa", False), ("aa", True), ("aab", True):
        final.copies["tea"] = dict(enumerate(copies))
        assert final._may_depend_on_peer("tea", peers=3) == may_depend


@pytest.mark.parametrize(
    ("node", "keys", "may_depend"), [(OnRing, 30, True), (OnRing, 31, False), (OffRing, 31, True)]
)
def test_a_node_is_read_through_one_peer_only_if_it_shows_many_keys_on_the_ring(
    node, keys, may_depend
):
    run = MadeUpRun(written(10), node=node).record
    cluster = Mock(scenario=run.scenario, tick=40)
    final = FinalReads(cluster, run, [f"key{number}" for number in range(keys)])
    final.copies["key0"] = {2: "a", 3: "a", 4: "a"}
    assert final._may_depend_on_peer("key0", peers=5) == may_depend


def test_a_tombstone_is_no_copy():
    assert not read_finally(CREATE + "AT 30 DELETE tea", node=None).copies


def test_a_bug_in_the_fourth_damaged_key_is_found():
    exempt = [CheckedKey(key, "lost", is_allowed=True, read=REFUSED[1]) for key in "abc"]
    assert blame([*exempt, LOST], written(10), REFUSED) == ("broken", "durability", "tea")


@pytest.mark.parametrize(("lists", "differ"), [([(1, 2), (2, 1)], False), ([(1, 2), (2,)], True)])
def test_the_members_of_a_node_may_have_different_rings(lists, differ):
    run = MadeUpRun(written(10), node=OnRing).record
    cluster = Mock(scenario=run.scenario, tick=40, unpaused_members=lambda: [1, 2])
    cluster.group.ring = lambda index: Mock(listed=lists[index])
    assert FinalReads(cluster, run, ["tea"])._has_different_rings() == differ


def test_the_audit_reports_the_wrong_answers_of_the_runs_own_clients():
    lines = "AT 25 FAIL 2\nAT 26 RESTART 2\nAT 30 READ tea VIA 2"
    [answer] = audit_of(CREATE + lines).wrong_answers
    assert (answer.tick, answer.excuse) == (30, "")


def damage_of(checked, *parts, **options):
    run = MadeUpRun(*parts, **options)
    later = [event for event in run.events if event.tick >= 100]
    return finish(DamageBlame(run.record, 100, run.record.scenario, later).find_worst([checked]))


def read_of_jam(tick, via):
    return [replace(event, transaction=1) for event in operation(tick, "read", key="jam", via=via)]


@pytest.mark.parametrize(
    ("value", "other_read", "is_named"),
    [
        ("red", read_of_jam(150, 1), True),
        ("blue", read_of_jam(150, 1), False),
        ("red", read_of_jam(150, 2), False),
        ("red", read_of_jam(149, 1), False),
    ],
)
def test_an_invented_value_names_a_key_with_that_value_that_was_read_at_the_same_time(
    value, other_read, is_named
):
    read = operation(150, "read", value)
    checked = CheckedKey("tea", "wrong", read[1], is_invented=True)
    damage = damage_of(checked, written(10), written(20, "red", key="jam"), other_read, read)
    assert (damage.is_invented, "key jam" in damage.text) == (True, is_named)


@pytest.mark.parametrize(
    ("state", "read", "start"),
    [
        ("lost", REFUSED, ""),
        ("wrong", REFUSED, "Peer 1 does not find this key"),
        ("wrong", operation(150, "read", "green"), ""),
        ("unanswered", timeout(150), "A read of key tea through peer"),
    ],
)
def test_the_note_on_damage_describes_a_read_that_the_counts_do_not_explain(state, read, start):
    damage = damage_of(CheckedKey("tea", state, read[1]), written(10), read)
    assert damage.text[: len(start) or None] == start


class PromisesConvergence(Mirror):
    properties = ("convergence",)


@pytest.mark.parametrize(("state", "read"), [("lost", REFUSED), ("unanswered", timeout(150))])
def test_damage_is_no_proven_bug_if_the_node_does_not_promise_its_answers(state, read):
    checked = CheckedKey("tea", state, read[1])
    assert damage_of(checked, HIDDEN, read, node=PromisesConvergence).result == "unchecked"


# --- values that nobody wrote ---------------------------------------------------------------------


class Constant(PromisesConvergence):
    """Always gives the same answer, so it is not known whether it computes its values."""

    def read(self, client, key):
        self.reply(client, "same")


def test_a_constant_answer_is_a_doubt_about_only_the_keys_that_it_does_not_fit():
    audit = audit_of(f"{CREATE}AT 21 CREATE oil red\nAT 22 CREATE jam same", node=Constant)
    assert (audit.keys, audit.doubt.kind) == (KeyCounts(intact=1, unchecked=2), "values")


class WrongAtFirst(PromisesConvergence):
    def read(self, client, key):
        self.reply(client, "junk" if self.now == 30 else self.data.get(key))


def test_an_invented_answer_to_a_client_is_a_bug_in_any_node_that_stores_its_values():
    audit = audit_of(f"{CREATE}AT 25 READ tea\nAT 30 READ tea", node=WrongAtFirst)
    assert (audit.is_clean, [answer.tick for answer in audit.wrong_answers]) == (True, [30])


def test_the_slow_reads_wait_until_an_overloaded_store_has_recovered():
    first, slow = read_finally(CREATE, node=Choosy, peers=1).reads["tea"]
    assert slow.tick - first.tick > 50 + 10


# --- looking at a timeout again -------------------------------------------------------------------


class ScriptedCopy(Mock):
    """A cluster of 30 ticks in which nothing happens but `events`."""

    @classmethod
    def of(cls, events):
        return cls(tick=0, ticks=30, finished=False, events=events)

    def _get_child_mock(self, **options):
        return Mock(**options)

    def advance(self, until):
        first = self.tick
        self.tick = until
        self.finished = until >= self.ticks
        return [event for event in self.events if first <= event.tick < until]


def late_read(outcome, **fields):
    start, end = operation(5, "read", outcome=outcome, took=15)
    return [start, replace(end, **fields)]


@pytest.mark.parametrize(
    ("events", "is_found"),
    [
        (late_read("failure"), True),
        (late_read("timeout", logged="unclear"), True),
        (late_read("timeout"), False),
        (late_read("success", transaction=6) + late_read("success", transaction=4), False),
    ],
)
def test_a_late_answer_is_the_end_of_the_same_operation_if_it_may_be_right(events, is_found):
    run = CheckedRun(MadeUpRun().record, Experiments(scenario_of()))
    copy = ScriptedCopy.of(events)
    run._new_copy = lambda tick: copy
    assert run.find_late_answer(5, 15) == (events[1] if is_found else None)
    copy.hosting.await_slow_answers.assert_called_once()


def test_the_running_replicas_are_asked_for_their_silence_halfway_through_the_timeout(monkeypatch):
    asked = []

    def explain_silence(copy, peer, key, replicas):
        asked.append((copy.tick, peer, key, replicas))
        return NoReplyReason("hand-over", (5,))

    monkeypatch.setattr(checked_run, "explain_silence", explain_silence)
    copy = ScriptedCopy.of([])
    copy.state_of = lambda peer: "failed" if peer == 2 else "up"
    [unanswered] = MadeUpRun(timeout(10)).record.unanswered
    assert finish(checked_run.measure_limit(unanswered, lambda: copy)).name == "hand-over"
    assert asked == [(16, peer, "tea", (2, 3, 4)) for peer in (3, 4)]


def test_a_copy_that_runs_away_does_not_mark_the_users_cpp():
    scenario = Mock(code=Mock(has_run_away=False), capabilities=Mock(kind="C++"))
    steps = (setattr(scenario.code, "has_run_away", True) for _ in range(1))
    Experiments(scenario).get("name", lambda: steps)
    assert scenario.code.has_run_away is False
