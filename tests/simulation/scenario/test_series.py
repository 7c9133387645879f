"""A line with EVERY, LOAD or a number after FAIL RANDOM stands for ordinary lines."""

from collections import Counter
from hashlib import sha256

import pytest

import ringscope as rs
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.scenario import find_errors

HEAD = "MAX_NNB: 5\nTICKS: 120\n"


def lines_of(text, **settings):
    return list(map(str, rs.load(HEAD + text, **settings).timeline))


def ticks_of(text):
    return [action.tick for action in Scenario(HEAD + text).timeline]


# --- EVERY ----------------------------------------------------------------------------------------


def test_repeated_operation_is_the_same_run_as_its_written_lines():
    short = "AT 40 FAIL 2\nAT 30 READ tea EVERY 10 UNTIL 60\nAT 40 CREATE tea black\n"
    written = "AT 30 READ tea\nAT 40 FAIL 2\nAT 40 READ tea\nAT 40 CREATE tea black\nAT 50 READ tea"
    assert lines_of(short) == written.split("\n")
    assert (
        RunInputs.of(Scenario(HEAD + short)).run_id == RunInputs.of(rs.load(HEAD + written)).run_id
    )


def test_repetition_without_until_leaves_time_for_the_last_operation():
    assert ticks_of("AT 100 READ tea EVERY 3") == [100, 103, 106, 109]
    assert ticks_of("OPERATION_TIMEOUT: 15\nAT 100 READ tea EVERY 3") == [100, 103]


@pytest.mark.parametrize(
    "typed",
    [
        "AT 30 READ tea VIA 2 EVERY 10 UNTIL 50 EXPECT value black",
        "AT 30 READ tea EVERY 10 UNTIL 50 VIA 2 EXPECT value black",
        "AT 30 READ tea UNTIL 50 EVERY 10 VIA 2 EXPECT value black # comment",
        "AT 30 READ tea VIA 2 EXPECT value black EVERY 10 UNTIL 50",
        "AT 30 READ tea VIA 2 EVERY 10 EXPECT value black UNTIL 50",
        "at tick 30: read tea via peer 2, every 10 ticks, until tick 50 expect value black",
    ],
)
def test_options_of_a_repetition_may_come_in_any_order(typed):
    scenario = Scenario(HEAD + typed)
    assert list(map(str, scenario.timeline)) == ["AT 30 READ tea VIA 2", "AT 40 READ tea VIA 2"]
    [expectation] = scenario.expectations
    assert expectation.text == "AT 30 READ tea VIA 2 EVERY 10 UNTIL 50 EXPECT value black"


@pytest.mark.parametrize(
    "line",
    ["AT 30 CREATE every 2", "AT 30 CREATE load EVERY", "AT 30 SLOW 2 EVERY 3 UNTIL 50",
     "AT 30 UPDATE random until VIA 2", "AT 30 CHURN EVERY 25", "AT 30 FAIL RANDOM",
     "AT 30 CREATE every EXPECT"],
)  # fmt: skip
def test_words_of_a_series_keep_their_meaning_in_other_lines(line):
    assert lines_of(line) == [line]


def test_operation_of_a_workload_can_be_repeated():
    assert lines_of("AT 30 ADD 2 EVERY 5 UNTIL 40", node="counter") == [
        "AT 30 ADD 2", "AT 35 ADD 2",
    ]  # fmt: skip


# --- LOAD -----------------------------------------------------------------------------------------


def test_load_creates_each_key_once_and_then_uses_the_keys_in_turn():
    timeline = Scenario(HEAD + "AT 10 LOAD").timeline
    assert [operation.tick for operation in timeline] == [10] * 20 + list(range(20, 110))
    assert [operation.key for operation in timeline] == [
        f"key{n}" for n in ([*range(1, 21)] * 6)[:110]
    ]
    assert {operation.kind for operation in timeline[:20]} == {"create"}
    assert {operation.kind for operation in timeline[20:]} == {"read", "update"}
    values = [operation.value for operation in timeline if operation.kind == "update"]
    assert len(set(values)) == len(values)


def test_operations_of_a_load_never_change_because_stored_runs_depend_on_them():
    lines = lines_of("AT 10 LOAD 3 KEYS 7 READS 0.8\nAT 50 LOAD 0.7 KEYS 9")
    assert sha256("\n".join(lines).encode()).hexdigest()[:16] == "491871c65c93c6e0"


@pytest.mark.parametrize(
    ("rate", "ticks"),
    [("2", [30, 30, 31, 31, 32, 32]), ("0.5 PER TICK", [30, 32]), ("1.5", [30, 30, 31, 32, 32]),
     ("0", [])],
)  # fmt: skip
def test_load_spreads_its_rate_evenly(rate, ticks):
    assert ticks_of(f"AT 20 LOAD {rate} KEYS 1 UNTIL 33")[1:] == ticks


@pytest.mark.parametrize(
    ("share", "least", "most"), [("0", 0, 0), ("90%", 860, 940), ("1", 1000, 1000)]
)
def test_load_has_the_given_share_of_reads(share, least, most):
    timeline = Scenario(HEAD + f"AT 0 LOAD 10 KEYS 10 READS {share}").timeline
    assert len(timeline) == 1010
    assert least <= Counter(operation.kind for operation in timeline)["read"] <= most


def test_later_load_replaces_the_earlier_one_and_creates_only_new_keys():
    text = "AT 60 LOAD KEYS 3 UNTIL 72\nAT 30 LOAD KEYS 2\nAT 41 LOAD 0"
    timeline = Scenario(HEAD + text).timeline
    assert [(found.tick, found.key, found.kind == "create") for found in timeline] == [
        (30, "key1", True), (30, "key2", True), (40, "key1", False),
        (60, "key3", True), (70, "key2", False), (71, "key3", False),
    ]  # fmt: skip


def test_load_sends_the_operations_of_a_nodes_workload():
    assert {line.split()[2] for line in lines_of("AT 30 LOAD", node="counter")} == {"ADD", "READ"}


def test_longer_run_has_the_same_operations_and_expectations():
    text = HEAD + "AT 30 LOAD 0.5 EXPECT success # why\nAT 90 READ key1 EVERY 7\nAT 5 LOAD 0\n"
    inputs = RunInputs.of(Scenario(text))
    longer = inputs.lengthened(500).scenario
    assert (longer.ticks, longer.timeline) == (500, inputs.scenario.timeline)
    assert [found.text for found in longer.expectations] == [
        "AT 30 LOAD 0.5 PER TICK UNTIL 110 EXPECT success"
    ]


# --- FAIL RANDOM ----------------------------------------------------------------------------------


@pytest.mark.parametrize("count", [0, 1, 3])
def test_fail_random_crashes_as_many_peers_as_it_says(count):
    assert lines_of(f"AT 30 FAIL RANDOM {count}") == ["AT 30 FAIL RANDOM"] * count


def test_any_peer_may_restart_after_random_crashes_but_not_after_none():
    assert find_errors(HEAD + "AT 30 FAIL RANDOM 2\nAT 40 RESTART 3", "x") == []
    assert find_errors(HEAD + "AT 30 FAIL RANDOM 0\nAT 40 RESTART 3", "x")[0].line == 4


# --- mistakes -------------------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("line", "cause"),
    [
        ("AT 30 READ tea EVERY 0", "ticks from 1 to 100000 after EVERY, found '0'"),
        ("AT 30 READ tea EVERY 2 UNTIL 30", "later than its first tick"),
        ("AT 30 READ tea EVERY 2 UNTIL 121", "at most 120"),
        ("AT 30 READ tea EVERY 2 EVERY 3", "extra text, starting at 'EVERY'"),
        ("AT 30 READ tea UNTIL 50", "needs EVERY"),
        ("AT 30 UPDATE tea EVERY 5 UNTIL 50", "UPDATE needs a value"),
        ("AT 30 LAOD", "did you mean LOAD?"),
        ("AT 110 READ tea EVERY 2", "close to the end of the run"),
        ("AT 120 LOAD", "tick 120 is not in this run"),
        ("AT 30 LOAD many", "operations per tick"),
        ("AT 30 LOAD -1", "operations per tick"),
        ("AT 30 LOAD 5 PER SECOND", "TICK after PER"),
        ("AT 30 LOAD KEYS 0", "a number of keys from 1"),
        ("AT 30 LOAD READS 1.5", "a probability"),
        ("AT 30 LOAD 100000", "7,000,020 operations, but at most 100,000"),
        pytest.param(
            f"TICKS: 9999\nAT 30 UPDATE tea {'x' * 4000} EVERY 1",
            "characters, but at most",
            id="long",
        ),
        ("AT 30 FAIL RANDOM 6", "from 0 to 5"),
        ("AT 50 FAIL 2\nAT 30 READ tea VIA 2 EVERY 2", "still down at tick 50"),
    ],
)
def test_invalid_series_gets_one_error_at_its_line(line, cause):
    text = ("MAX_NNB: 5\n" if "TICKS" in line else HEAD) + line
    [error] = find_errors(text, "x")
    assert (error.line, cause in error.reason) == (text.count("\n") + 1, True), error


def test_valid_series_is_no_second_error_of_a_file_without_peers():
    with pytest.raises(ScenarioError, match=r"\A[^\n]*MAX_NNB is missing[^\n]*\Z"):
        Scenario("TICKS: 99\nAT 30 LOAD\nAT 30 READ tea EVERY 2\n")
