"""A check gets its result when its test ends, and is grey only if an added action is to blame."""

from itertools import groupby

import pytest

import ringscope as rs
from ringscope.analysis.runs.engine import RunEngine
from ringscope.analysis.why.check import explain_check
from ringscope.checking.course.official import TESTS
from ringscope.checking.course.premises import list_premises
from ringscope.simulation.faults.registry import parse_line
from ringscope.simulation.inputs import RunInputs

TICKS = 330
SCENARIOS = [*TESTS["mp1"], *TESTS["mp2"]]


def inputs_of(name, *lines, **settings):
    return RunInputs.of(
        rs.load(name, ticks=TICKS, **settings), 425, [parse_line(line, 10) for line in lines]
    )


def finished(name, *lines, **settings):
    engine = RunEngine(inputs_of(name, *lines, **settings), "run")
    engine.finish()
    return engine


def checks_at(engine, tick=TICKS):
    grade = engine.grade(tick, injected=False)
    return {check.id: check for check in (*grade.mp1.checks, *grade.mp2.checks)}


def colour(check):
    if check.result_at is None:
        return "pending"
    if check.passed or check.provisional:
        return "green"
    return "grey" if check.changed_premise else "red"


def colours_over_time(engine):
    grades = [checks_at(engine, tick) for tick in range(TICKS + 1)]
    return {
        name: [shown for shown, _ in groupby(colour(checks[name]) for checks in grades)]
        for name in grades[0]
    }


@pytest.mark.slow
def test_checks_stay_red_if_the_code_had_crashed_before_the_added_fault():
    class Crashing(rs.Node):
        def create(self, client, key, value):
            raise KeyError(key)

        def read(self, client, key):
            self.refuse(client)

    engine = finished("read", "AT 120 DROP 0.5", node=Crashing, keys=2)
    assert colour(checks_at(engine)["read.1"]) == "red"


def test_a_read_check_has_its_result_when_the_read_ends():
    engine = finished("read", keys=4)
    checks = checks_at(engine).values()
    reads = [(op.started, op.ended) for op in engine.history().operations if op.kind == "read"]
    assert [(check.starts_at, check.result_at) for check in checks] == reads
    assert [check.closes_at for check in checks] == [174, 224, 274, 284, 329, 329]
    before, after = (checks_at(engine, tick)["read.2"] for tick in (177, 178))
    assert (before.provisional, after.provisional, after.passed) == (None, True, None)
    assert (after.points, after.provisional_points) == (9, 9)
    assert [engine.grade(tick, injected=False).mp2.total for tick in (177, 178)] == [3, 12]
    assert after.evidence == checks_at(engine)["read.2"].evidence


@pytest.mark.slow
@pytest.mark.parametrize("name", SCENARIOS)
def test_each_check_of_an_untouched_run_turns_green_once(name):
    assert {*map(tuple, colours_over_time(finished(name)).values())} == {("pending", "green")}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "line"),
    [
        ("read", "AT 145 FAIL REPLICAS 2 banut"),
        ("read", "AT 96 READ banut"),
        ("create", "AT 200 CREATE banut again"),
        ("delete", "AT 111 DELETE banut"),
        ("update", "AT 170 DROP 0.6 UNTIL 240"),
        ("singlefailure", "AT 130 FAIL RANDOM"),
        ("multifailure", "AT 47 JOIN 11"),
    ],
)
def test_a_result_does_not_vanish_and_is_the_same_after_a_rewind(name, line):
    live, rewound = RunEngine(inputs_of(name), "run"), finished(name, line)
    past = {tick: checks_at(rewound, tick) for tick in range(TICKS, 0, -1)}
    for tick in range(1, TICKS + 1):
        if line.startswith(f"AT {tick - 1} "):
            live.inject(line)
        live.advance(tick)
        assert checks_at(live, tick) == past[tick]
    for shown in colours_over_time(rewound).values():
        assert shown[1:] in (["green"], ["grey"], ["green", "grey"])


@pytest.mark.slow
@pytest.mark.parametrize("name", SCENARIOS)
def test_one_added_fault_makes_no_check_of_the_built_in_store_red(name):
    for tick, peer in (3, 2), (90, 6), (140, 8), (210, 9):
        lasting = f"PAUSE {peer}", "PARTITION HALVES", "DROP 0.3"
        faults = [f"{fault} UNTIL {tick + 30}" for fault in lasting]
        for fault in f"FAIL {peer}", f"LEAVE {peer}", "JOIN 11", *faults:
            checks = checks_at(finished(name, f"AT {tick} {fault}")).values()
            assert {*map(colour, checks)} <= {"green", "grey"}, (tick, fault)


@pytest.mark.slow
def test_a_jump_of_a_clock_does_not_count_against_a_correct_detector():
    checks = checks_at(finished("singlefailure", "AT 150 SKEW 9 BY -20 UNTIL 210", node="gossip"))
    accuracy = checks["single.accuracy"]
    assert (accuracy.points, accuracy.changed_premise) == (0, "expects correct clocks")


@pytest.mark.parametrize("is_injected", [True, False])
def test_a_second_crash_changes_the_premise_that_the_warning_named(is_injected):
    line = "AT 130 FAIL RANDOM"
    engine = (
        finished("singlefailure", line) if is_injected else finished("singlefailure", timeline=line)
    )
    premises = list_premises(rs.load("singlefailure"))
    [warning] = [premise for premise in premises if premise.is_certain and "FAIL" in premise.verbs]
    grey = [check for check in checks_at(engine).values() if check.changed_premise]
    assert (
        [check.id for check in grey] == warning.checks == ["single.completeness", "single.accuracy"]
    )
    assert warning.text == "expects exactly one crash"
    assert {(c.changed_premise, c.result_at, c.points) for c in grey} == {(warning.text, 130, 0)}


@pytest.mark.slow
@pytest.mark.parametrize(
    "lines",
    [
        (),
        ("AT 190 FAIL 5",),  # After the failure.
        ("AT 30 DROP 0.3 UNTIL 40",),  # Long before the test.
        ("AT 170 FAIL 4",),  # Not a replica of the key.
        ("AT 160 CREATE tea green",),  # Another key.
        ("AT 170 DROP MESSAGE reply NUMBER 999",),  # It affects no message.
    ],
)
def test_a_failure_that_the_added_action_did_not_touch_stays_red(lines):
    # A read that needs all three replicas fails when one of them is down.
    assert colour(checks_at(finished("read", *lines, read_quorum=3))["read.2"]) == "red"


@pytest.mark.slow
@pytest.mark.parametrize("tick", [110, 200])
def test_a_slow_but_correct_detector_is_not_red_after_an_added_crash(tick):
    engine = finished("singlefailure", f"AT {tick} FAIL RANDOM", node="swim")
    assert "red" not in colours_over_time(engine)["single.completeness"]


@pytest.mark.slow
def test_why_explains_a_provisional_result_under_the_name_of_its_row():
    assert explain_check(inputs_of("read"), "read.2", 180).question == (
        "Why did “Read, 1 replica down” pass?"
    )
    line = "AT 105 FAIL RANDOM"
    found = explain_check(inputs_of("singlefailure", line), "single.completeness", 110)
    assert found.question.endswith("crashed peers are removed” fail?")
    assert found.without == (line,)
