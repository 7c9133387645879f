"""Expectations decide a run. The expected values come from the run's raw events."""

import random
import shutil
from collections import defaultdict

import pytest
from tests.peers.cpp.conftest import SOLUTION, compiler  # noqa: F401
from tests.test_matrix import PROGRAM

import ringscope as rs
from ringscope import events
from ringscope.analysis.runs.engine import RunEngine
from ringscope.checking.result.decision import Result
from ringscope.checking.result.suite import grade_run, score_of
from ringscope.checking.result.text import describe_result
from ringscope.simulation.inputs import RunInputs
from ringscope.support.testcases import NODES_DIR, TESTCASES_DIR

HEAD = "MAX_NNB: 10\nTICKS: 220\nPOINTS: 20\n"
TEA = HEAD + "AT 60 CREATE tea black\n"
STORES = ["built-in", "store", pytest.param(SOLUTION, id="C++", marks=pytest.mark.slow)]


def grade(text, node="built-in"):
    return grade_run(RunInputs.of(rs.load(text, node=node)))


def results(report):
    return [(check.passed, check.tick) for check in report.properties if check.expectation]


def outcome(report):
    result = Result.of([report])
    return result.outcome, result.cause, score_of(report).points


def edited_store(tmp_path, old, new):
    text = (NODES_DIR / "store.py").read_text("utf-8")
    assert old in text
    (tmp_path / "mine.py").write_text(text.replace(old, new), "utf-8")
    return tmp_path / "mine.py"


class RawRun:
    """What the events of a run say after each tick, without any of Ringscope's trackers."""

    def __init__(self, scenario):
        self.events = []
        RunInputs.of(scenario).run([self], trace=True)
        self.copies = []
        self.listers_of_3 = []
        self.messages = defaultdict(int)
        holders = set()
        listers = set()
        for event in self.events:
            match event:
                case events.CopyStored(peer=peer):
                    holders.add(peer)
                case events.CopyDropped(peer=peer):
                    holders.discard(peer)
                case events.PeerFailed(peer=peer):
                    holders.discard(peer)
                    listers.discard(peer)
                case events.MembersJoined() | events.MembersRemoved():
                    pairs = zip(event.observers, event.members, strict=True)
                    changed = {observer for observer, member in pairs if member == 3 != observer}
                    is_join = isinstance(event, events.MembersJoined)
                    listers = listers | changed if is_join else listers - changed
                case events.MessagesSent(layer=layer):
                    self.messages[layer] += len(event.sources) - len(event.copies)
                case events.TickEnded():
                    self.copies.append(len(holders))
                    self.listers_of_3.append(len(listers))

    def on_event(self, event):
        self.events.append(event)


def within(truth, first, last):
    true_ticks = [tick for tick in range(first, last + 1) if truth[tick]]
    return (True, true_ticks[0]) if true_ticks else (False, last)


def until(truth, first, end):
    false_ticks = [tick for tick in range(first, end) if not truth[tick]]
    return (False, false_ticks[0]) if false_ticks else (True, end - 1)


@pytest.mark.parametrize("node", STORES)
@pytest.mark.parametrize("seed", [1, 2])
def test_random_expectations_agree_with_the_raw_events(node, seed):
    draw = random.Random(seed)
    text = TEA + (
        f"SEED: {seed}\nAT {draw.randint(70, 90)} FAIL 3\nAT 95 FAIL REPLICAS 2 tea\n"
        "AT 96 READ tea\nAT 100 DROP 0.1 UNTIL 150\n"
        "AT 150 DUPLICATE 0.3 UNTIL 170\nAT 160 READ tea\n"
    )
    raw = RawRun(rs.load(text, node=node))
    lines = []
    expected = []
    for _ in range(60):
        count = draw.randint(1, 3)
        condition, truth = draw.choice(
            [
                (f"key tea has {count} copies", [found == count for found in raw.copies]),
                (f"not key tea has at least {count} copies", [n < count for n in raw.copies]),
                ("peer 3 removed by all", [found == 0 for found in raw.listers_of_3]),
                (f"peer 3 listed by {count} peers", [n >= count for n in raw.listers_of_3]),
            ]
        )
        first = draw.randint(66, 150)
        length = draw.randint(1, 60)
        lines += (f"AT {first} EXPECT {condition} {end}" for end in
                  ("", f"WITHIN {length}", f"UNTIL {first + length}"))  # fmt: skip
        expected += (truth[first], first), within(truth, first, first + length)
        expected.append(until(truth, first, first + length))
    raw.messages[""] = sum(raw.messages.values())
    for layer, count in raw.messages.items():
        lines += (f"EXPECT at most {most} {layer} messages" for most in (count, count - 1))
        expected += (True, 219), (False, 219)
    assert results(grade(text + "\n".join(lines), node)) == expected
    assert {passed for passed, _ in expected[:180]} == {True, False}


@pytest.mark.parametrize("node", STORES)
def test_each_answer_is_compared_with_the_operation_on_its_own_line(node):
    answers = ["success", "failure", "timeout", "no success", "value black", "value Black"]
    reads = [(80, "tea"), (80, "milk"), (101, "tea")]
    lines = [f"AT {tick} READ {key} EXPECT {answer}" for tick, key in reads for answer in answers]
    report = grade(TEA + "AT 100 FAIL REPLICAS 2 tea\n" + "\n".join(lines), node)
    assert [passed for passed, _ in results(report)] == [
        *(True, False, False, False, True, False),
        *(False, True, False, True, False, False),
        *(False, False, True, True, False, False),
    ]


@pytest.mark.parametrize("node", STORES)
def test_expectations_do_not_change_the_run(node):
    plain = TEA + "AT 100 FAIL 3\nAT 120 READ tea"
    test = plain + " EXPECT success\nEXPECT at most 5 messages"

    def recorded(text):
        found = RawRun(rs.load(text, node=node)).events[1:]  # The first event has the text.
        return [repr(event) for event in found if not isinstance(event, events.FOR_OBSERVERS)]

    assert recorded(test) == recorded(plain)


def test_a_failure_names_the_line_the_expected_and_the_seen_value_and_the_tick():
    report = grade(TEA + "AT 140 READ tea EXPECT value purple\n", "store")
    assert outcome(report) == ("failed", "expectation", 0)
    assert describe_result([report]).text.startswith(
        "Failed (0 of 20 points). Line 5, `AT 140 READ tea EXPECT value purple`. "
        "Expected: value purple. Seen at tick 142: The read of “tea” returned “black”."
    )


def test_no_fault_excuses_an_expectation_and_explained_damage_fails_nothing():
    lost = TEA + "AT 100 FAIL REPLICAS 3 tea\n"
    assert outcome(grade(lost + "AT 180 READ tea EXPECT value black")) == (
        "failed",
        "expectation",
        0,
    )
    report = grade(lost + "AT 180 READ tea EXPECT no success")
    assert outcome(report) == ("passed", "expected", 20)
    assert "lost" in describe_result([report]).detail
    assert "This fails nothing" in describe_result([report]).detail


def test_a_bug_fails_a_test_whose_expectations_hold_but_the_points_stay(tmp_path):
    node = edited_store(tmp_path, "value = self.store[key]", "value = 'black'")
    report = grade(TEA + "AT 80 UPDATE tea green EXPECT success\nAT 100 READ tea\n", node)
    assert outcome(report) == ("failed", "bug", 20)
    assert describe_result([report]).headline == (
        "Failed, although the expectations give 20 of 20 points"
    )


def test_nothing_passes_after_the_code_has_crashed(tmp_path):
    node = edited_store(tmp_path, "= self.store[key]", "= {}[key]")
    lines = "AT 70 EXPECT members 10\nAT 100 READ tea EXPECT no success\n"
    lines += "EXPECT at most 99 store messages"
    report = grade(TEA + lines, node)
    assert [passed for passed, _ in results(report)] == [True, None, None]
    assert outcome(report) == ("failed", "code", 0)


@pytest.mark.parametrize(
    ("node", "lines", "seen"),
    [
        ("built-in", "AT 219 READ tea EXPECT no success", "The run ended before the operation"),
        ("built-in", "AT 0 READ tea VIA 4 EXPECT no success", "The operation did not start"),
        ("built-in", "EXPECT property consistency holds", "No client has received an answer"),
        ("built-in", "EXPECT not property invariant is violated", "does not exist for this code"),
        ("built-in", "EXPECT 0 peers have role leader", "No running peer has an attribute"),
        ("built-in", "AT 50 EXPECT property durability holds UNTIL 90", "Tick 50 could not be"),
        ("built-in", "AT 50 EXPECT every key is on its replicas", "No key was written"),
        ("gossip", "EXPECT at most 5 membership messages", "layers cannot be told apart"),
        ("gossip", "EXPECT not operation 1 fails", "Operation 1 has not started"),
        ("built-in", "AT 219 READ tea\nEXPECT not operation 2 fails", "Operation 2 has not ended"),
        ("gossip", "AT 90 READ tea EXPECT no success", "has no handler"),
    ],
)
def test_an_expectation_without_evidence_is_not_decided_and_earns_nothing(node, lines, seen):
    report = grade(TEA + lines, node)
    assert outcome(report) == ("undecided", "unevaluated", 0)
    assert seen in report.properties[0].expectation.seen


@pytest.mark.parametrize(("fault", "passed"), [("", True), ("AT 10 PAUSE 6 UNTIL 50", False)])
def test_a_peer_that_is_still_joining_has_not_been_removed(fault, passed):
    report = grade(f"{HEAD}AT 0 EXPECT peer 6 removed by nobody UNTIL 220\n{fault}")
    assert report.properties[0].passed is passed


@pytest.mark.parametrize("node", STORES)
def test_copies_of_a_value_that_was_written_twice_are_all_counted(node):
    lines = "AT 110 UPDATE tea green\nAT 120 FAIL REPLICAS 1 tea\nAT 120 UPDATE tea green\n"
    report = grade(TEA + lines + "EXPECT key tea has 3 copies", node)
    assert results(report) == [(True, 219)]


def test_copies_that_ringscope_cannot_see_are_not_counted_as_zero(tmp_path):
    node = edited_store(tmp_path, "self.store", "self.table")
    node.write_text(
        node.read_text().replace("self.answers = {}", "self.table = {}; self.answers = {}")
    )
    report = grade(TEA + "AT 80 DELETE tea\nEXPECT key tea has 0 copies", node)
    assert outcome(report) == ("undecided", "unevaluated", 0)


def test_a_node_cannot_opt_out_of_a_property_that_the_test_names(tmp_path):
    node = edited_store(tmp_path, "QUORUM = 2\n", "QUORUM = 2\n    properties = []\n")
    paused = (
        HEAD + "AT 60 PAUSE 3 UNTIL 120\nEXPECT property accuracy holds\nEXPECT property code holds"
    )
    assert [passed for passed, _ in results(grade(paused + "\nAT 50 CREATE a b", node))] == [
        False,
        True,
    ]


def test_a_live_run_shows_each_check_from_its_tick_on():
    text = TEA + "AT 100 READ tea EXPECT value black\nAT 150 EXPECT members 9"
    engine = RunEngine(RunInputs.of(rs.load(text)), "live")
    engine.finish()

    def shown(tick):
        return [check.passed for check in engine.grade(tick, False).expectations.checks]

    assert [shown(tick) for tick in (102, 103, 150, 151)] == [
        [None, None], [True, None], [True, None], [True, False],
    ]  # fmt: skip


def test_a_workloads_operations_take_expectations():
    lines = (
        "AT 60 WRITE x 3 EXPECT success\nAT 80 READ x EXPECT value 3\nAT 90 READ x EXPECT value 4"
    )
    report = grade("MAX_NNB: 5\nTICKS: 120\n" + lines, "abd")
    assert [passed for passed, _ in results(report)] == [True, True, False]


@pytest.mark.slow
def test_a_program_with_sockets_takes_expectations(tmp_path):
    shutil.copytree(TESTCASES_DIR / "programs", tmp_path, dirs_exist_ok=True)
    (tmp_path / "heartbeat.py").write_text(PROGRAM)
    text = (
        "MAX_NNB: 5\nTICKS: 250\nAT 90 EXPECT all list each other\nAT 100 FAIL 4\n"
        "AT 100 EXPECT peer 4 removed by all WITHIN 1\n"
        "AT 100 EXPECT peer 4 removed by all WITHIN 140\n"
    )
    report = grade(text, tmp_path / "heartbeat.py")
    assert [passed for passed, _ in results(report)] == [True, False, True]


# --- lines with many operations -------------------------------------------------------------------


@pytest.mark.parametrize("node", STORES)
def test_repeated_expectation_fails_at_the_first_wrong_answer_of_its_line(node):
    text = TEA + (
        "AT 70 LOAD 0.5 KEYS 5 UNTIL 120 EXPECT success\n"
        "AT 70 READ tea EVERY 10 UNTIL 100 EXPECT value black\n"
        "AT 70 READ tea EVERY 10 UNTIL 130 EXPECT value black\n"
        "AT 101 UPDATE tea green\n"
    )
    checks = [check for check in grade(text, node).properties if check.expectation]
    assert [check.passed for check in checks] == [True, True, False]
    assert checks[0].expectation.seen == "All 25 operations ended as expected."
    assert checks[2].expectation.seen.endswith("returned “green”. It was sent at tick 110.")


def test_repeated_expectation_is_not_decided_if_one_operation_does_not_start_or_end():
    paused = "AT 80 PAUSE 3 UNTIL 85\nAT 70 READ tea VIA 3 EVERY 10 UNTIL 100 EXPECT success\n"
    late = "AT 199 READ tea EVERY 10 UNTIL 220 EXPECT success\n"
    assert [passed for passed, _ in results(grade(TEA + paused + late))] == [None, None]
