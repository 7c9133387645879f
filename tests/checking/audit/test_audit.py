"""The audit finds damage that no client reads, wherever a store keeps its keys."""

from typing import get_args
from xml.etree import ElementTree

import pytest
from tests.checking.audit.conftest import report_on
from tests.checking.audit.stores import WRONG_VALUE, Mirror, OneCopy, edited_node

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.audit.blame import sort_violations
from ringscope.checking.audit.exemptions.evidence import Evidence
from ringscope.checking.audit.exemptions.table import exemptions_of
from ringscope.checking.audit.key_states import KeyState
from ringscope.checking.audit.report import KeyCounts
from ringscope.checking.audit.wording import describe_damage
from ringscope.checking.properties import check_events, judge_run
from ringscope.checking.result.campaign import grade_seed
from ringscope.checking.result.junit import grading_as_junit
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs

TWO_KEYS = "MAX_NNB: 5\nTICKS: 160\nAT 10 CREATE jam red VIA 1\nAT 20 CREATE tea green VIA 2\n"
AMNESIA = "AT 30 FAIL 1\nAT 40 RESTART 1"


class Inventor(Mirror):
    def read(self, client, key):
        if key not in self.data and self.now < 100:
            self.refuse(client)
        else:
            self.reply(client, self.data.get(key, "junk"))


class Raiser(Mirror):
    def read(self, client, key):
        print("reading")
        self.reply(client, self.data[key])


class WriteOnly(rs.Node):
    def create(self, client, key, value):
        self.store[key] = value
        self.reply(client)


class Tally(rs.Node):
    """Counts the updates of each key, and has no workload that says so."""

    def update(self, client, key, value):
        for peer in self.peers:
            self.send(peer, "count", key=key)
        self.reply(client)

    def on_count(self, sender, key):
        self.store[key] = self.store.get(key, 0) + 1

    def read(self, client, key):
        self.reply(client, self.store.get(key, 0))


class Sluggish(Mirror):
    """Handles one read at a time, and drops the others."""

    def start(self):
        super().start()
        self.last_read = -1

    def read(self, client, key):
        if self.last_read < self.now:
            self.last_read = self.now
            super().read(client, key)


@pytest.mark.parametrize(
    ("node", "timeline", "result", "keys"),
    [
        (Mirror, "AT 30 FAIL 1", "survived", KeyCounts(intact=2)),
        (Mirror, AMNESIA, "broken", KeyCounts(wrong=2)),  # Only peer 1 gives wrong answers.
        (OneCopy, AMNESIA, "broken", KeyCounts(lost=2)),
        (OneCopy, "AT 30 FAIL 1", "beyond_limits", KeyCounts(unanswered=2)),
        (WriteOnly, "AT 30 FAIL 1\nAT 100 CREATE a b", "unchecked", KeyCounts(unchecked=3)),
    ],
)
def test_keys_that_no_client_reads_are_counted(node, timeline, result, keys):
    report = report_on(TWO_KEYS + timeline, node=node)
    assert (report.result, report.keys) == (result, keys)


class ByKeyName(Mirror):
    """Leaves each key in the state that is its name."""

    def update(self, client, key, value):
        self.reply(client)  # The old value stays.

    def delete(self, client, key):
        self.reply(client)  # The key stays.

    def read(self, client, key):
        if key == "lost":
            self.refuse(client)
        elif key != "unanswered":
            super().read(client, key)


#: For each state of a key: a node and the writes that lead to it, and the harm that it is.
KEY_STATES = {
    "intact": (ByKeyName, ["CREATE intact old"], []),
    "lost": (ByKeyName, ["CREATE lost old"], ["data"]),
    "wrong": (ByKeyName, ["CREATE wrong old", "UPDATE wrong new"], ["data"]),
    "returned": (ByKeyName, ["CREATE returned old", "DELETE returned"], ["data"]),
    "unanswered": (ByKeyName, ["CREATE unanswered old"], ["unreadable"]),
    "unchecked": (Tally, ["UPDATE unchecked new"], []),
}


@pytest.mark.parametrize("state", get_args(KeyState))
def test_every_state_of_a_key_is_harm_except_intact_and_unchecked(state):
    node, writes, harms = KEY_STATES[state]
    timeline = [f"AT {10 + 5 * index} {write} VIA 1" for index, write in enumerate(writes)]
    report = report_on("MAX_NNB: 3\nTICKS: 120\nAT 20 FAIL 3\n", "\n".join(timeline), node=node)
    assert report.keys == KeyCounts(**{state: 1})
    assert [harm.kind for harm in report.ending.harms] == harms
    assert report.key == (state if harms else None)


@pytest.mark.parametrize(
    ("node", "misread"), [(Mirror, {"jam": "wrong", "tea": "wrong"}), (OneCopy, {})]
)
def test_damaged_keys_are_named_unless_their_copies_show_the_damage(node, misread):
    report = report_on(TWO_KEYS + AMNESIA, node=node)
    assert {found.key: found.kind for found in report.misread} == misread


def test_keys_that_went_down_with_their_peers_are_counted_before_the_audit():
    crashes = "AT 120 FAIL 10\nAT 120 FAIL 5\nAT 120 FAIL 2"
    engine = RunEngine(RunInputs.of(rs.load("read", crashes)), "run")
    for tick in range(1, 123):
        engine.advance(tick)
    report = engine.grade(122, False).tolerance
    assert (report.keys, report.misread) == (None, ())
    assert "13 of 100 keys" in report.evidence


def test_the_answer_claims_nothing_about_copies_that_it_has_not_seen():
    assert "copies not checked" in report_on(TWO_KEYS, "AT 30 FAIL 1", node=Mirror).evidence


def test_the_load_of_the_audit_is_not_mistaken_for_damage():
    report = report_on("create", "AT 120 FAIL 1", node=Sluggish, ticks=200)
    assert (report.result, report.keys) == ("survived", KeyCounts(intact=100))


def test_an_exception_in_a_final_read_is_a_bug_and_the_copy_prints_nothing(capsys):
    report = report_on(TWO_KEYS, AMNESIA, node=Raiser)
    assert (report.result, report.guarantee) == ("broken", "code")
    assert "reading" not in "".join(capsys.readouterr())


def test_an_invented_value_is_a_bug_even_behind_an_exempt_answer():
    crashes = f"{AMNESIA}\nAT 41 FAIL 2\nAT 50 READ jam VIA 1\n"
    assert report_on(TWO_KEYS + crashes, node=Mirror).result == "beyond_limits"
    assert report_on(TWO_KEYS + crashes, node=Inventor).result == "broken"
    for node, bugs in (Mirror, []), (Inventor, [120]):
        scenario = rs.load(f"{TWO_KEYS}{crashes}AT 120 READ jam VIA 1", node=node)
        cluster = RunInputs.of(scenario).cluster()
        events = [event for _ in range(scenario.ticks) for event in cluster.step()]
        verdicts = check_events(scenario, events)
        counted, _ = sort_violations(Evidence(scenario, events), verdicts, exemptions_of(scenario))
        assert [violation.tick for violation in counted] == bugs


@pytest.mark.parametrize(
    ("promised", "result", "keys"),
    [
        (None, "survived", KeyCounts(unchecked=1)),
        (["convergence"], "survived", KeyCounts(unchecked=1)),
        (["consistency"], "broken", KeyCounts(wrong=1)),
        (["durability"], "broken", KeyCounts(wrong=1)),
    ],
)
def test_a_computed_value_is_a_bug_only_if_written_values_were_promised(promised, result, keys):
    class Promising(Tally):
        properties = promised

    text = "MAX_NNB: 5\nTICKS: 160\nAT 10 UPDATE likes ada VIA 1\nAT 30 FAIL 1"
    report = report_on(text, node=Promising)
    assert (report.result, report.keys) == (result, keys)


def test_the_audit_does_not_change_the_run():
    inputs = RunInputs.of(rs.load(TWO_KEYS, "AT 30 FAIL 1"))
    audited, plain = RunEngine(inputs, ""), RunEngine(inputs, "")
    for tick in range(1, 161):
        audited.advance(tick)
        plain.advance(tick)
        grade = audited.grade(tick, False)
    assert grade.tolerance.keys == KeyCounts(intact=2)
    assert state_hash(audited.cluster) == state_hash(plain.cluster)
    assert audited.history().operations == plain.history().operations


@pytest.mark.slow
def test_deleted_keys_that_return_are_harm():
    report = report_on("delete", "AT 129 FAIL 7", node="store")
    assert (report.result, report.keys) == ("beyond_limits", KeyCounts(intact=50, returned=50))


@pytest.mark.slow
def test_corrupt_copies_do_not_survive_while_a_quorum_hides_them(tmp_path):
    node = edited_node(tmp_path, "store", *WRONG_VALUE)
    report = report_on("create", "AT 200 FAIL 7\nAT 260 FAIL 8\nAT 320 FAIL 4", node=node)
    assert [fault.result for fault in report.faults] == ["unchecked", "broken", "broken"]
    assert report.faults[0].keys == KeyCounts(intact=100)


@pytest.mark.slow
@pytest.mark.parametrize(("tick", "keys"), [(15, KeyCounts(lost=1)), (90, KeyCounts(intact=1))])
def test_a_counter_is_intact_only_with_every_confirmed_addition(tick, keys):
    text = "MAX_NNB: 5\nTICKS: 200\nNODE: counter\nAT 5 CUT FROM 1 TO OTHERS UNTIL 20\n"
    report = report_on(f"{text}AT 10 ADD 3 VIA 1\nAT {tick} FAIL 1")
    assert report.keys == keys
    assert report.result == ("beyond_limits" if keys.lost else "survived")


class Deaf(Mirror):
    """Peer 3 stops answering once peer 1 has restarted."""

    def start(self):
        super().start()
        self.is_deaf = False
        if self.now:
            self.send(3, "hello")

    def on_hello(self, sender):
        self.is_deaf = self.now > 20

    def read(self, client, key):
        if not self.is_deaf:
            super().read(client, key)


def test_a_store_has_not_survived_if_one_peer_no_longer_answers():
    early = "MAX_NNB: 5\nTICKS: 200\nAT 30 FAIL 1\nAT 35 RESTART 1\nAT 100 CREATE jam red VIA 2"
    assert report_on(early, node=Mirror).result == "survived"
    report = report_on(early, node=Deaf)
    assert (report.result, report.keys) == ("unchecked", KeyCounts(intact=1))


def test_the_example_key_is_named_beside_its_own_state():
    text = describe_damage(KeyCounts(lost=1, returned=2, intact=3), "tea", "lost")
    assert text.startswith("1 of 6 keys is lost (see key tea), 2 are back")


@pytest.mark.parametrize(("timeline", "outcome"), [(AMNESIA, "failed"), ("AT 30 FAIL 1", "passed")])
def test_damage_that_only_the_audit_finds_fails_the_verdict_and_junit(timeline, outcome):
    run = rs.run(f"{TWO_KEYS}AT 25 READ jam VIA 3\n{timeline}", node=Mirror)
    assert not [
        summary for summary in judge_run(run.scenario, run.scenario.seed) if not summary.kept
    ]
    assert run.verdict.outcome == outcome
    report = grade_seed([run.scenario], run.scenario.seed)
    junit = ElementTree.fromstring(grading_as_junit([report]))
    assert (junit.get("verdict"), junit.get("failures")) == (outcome, str(int(outcome == "failed")))
