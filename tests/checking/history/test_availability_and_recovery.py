"""The measures `availability` and `recovery`, against the run's tables and its expectations."""

import random
from pathlib import Path
from typing import Any

import pandas as pd
import pytest
from tests.peers.cpp.conftest import SOLUTION

import ringscope as rs

SIX = "MAX_NNB: 6\nTICKS: 200\nAT 40 CREATE tea green\n"
STORES = [
    pytest.param({}, id="built-in"),
    pytest.param({"node": "store"}, id="Python"),
    pytest.param({"node": SOLUTION}, id="C++", marks=pytest.mark.posix("C++")),
]


def measured(run: rs.Run, *measures: Any) -> dict[str, Any]:
    row = rs.sweep(run, *measures, seed=run.scenario.seed).iloc[0].drop("seed")
    return {name: None if pd.isna(value) else value for name, value in row.items()}


def replicas_of_tea() -> tuple[int, ...]:
    return rs.run(SIX).operations.replicas[0]


def random_text(seed: int, *, writes_until: int) -> str:
    """Return a scenario with eight keys, random operations, loss, and crashes at tick 100."""
    dice = random.Random(seed)
    lines = ["MAX_NNB: 8", "TICKS: 200", f"SEED: {seed}"]
    lines += [f"AT 60 CREATE k{key} v" for key in range(8)]
    for tick in range(70, 200, 2):
        key = f"k{dice.randrange(8)}"
        writes = [f"UPDATE {key} v{tick}"] * 6 + [f"DELETE {key}"]
        operation = dice.choice([f"READ {key}"] * 6 + (writes if tick < writes_until else []))
        lines.append(f"AT {tick} {operation}")
    lines += [f"AT 100 FAIL {peer}" for peer in dice.sample(range(1, 9), dice.randint(1, 2))]
    lines.append(f"AT 99 DROP {dice.choice([0.01, 0.1, 0.3])}")
    return "\n".join(lines) + "\n"


# --- availability ---------------------------------------------------------------------------------


def test_refusal_is_an_answer_but_timeout_and_lost_coordinator_are_not() -> None:
    timeline = """
        AT 60 READ coffee
        AT 80 READ tea VIA 2
        AT 81 FAIL 2
        AT 150 DROP 1
        AT 160 READ tea
        AT 198 READ tea"""
    run = rs.run(SIX, timeline)
    assert list(run.operations.outcome[:4]) == ["success", "failure", "lost", "timeout"]
    assert measured(run, "availability") == {"availability": 2 / 4, "undecided": 1}
    assert measured(run, rs.measures.availability(since=60))["availability"] == 1 / 3
    assert measured(run, rs.measures.availability(since=61))["availability"] == 0


def test_operation_that_cannot_start_or_hangs_got_no_answer() -> None:
    run = rs.run(SIX, "AT 60 READ tea VIA 2\nAT 61 PAUSE 2\nAT 70 READ tea VIA 2")
    assert len(run.operations) == 2
    assert measured(run, "availability") == {"availability": 1 / 3, "undecided": 0}


def test_availability_without_operations_is_none_with_a_reason(caplog) -> None:
    assert measured(rs.run(SIX), rs.measures.availability(since=41))["availability"] is None
    assert "availability cannot be measured: no counted operation" in caplog.text


@pytest.mark.parametrize("since", [-1, 1.5, "soon", None])
def test_invalid_first_tick_is_refused(since: Any) -> None:
    with pytest.raises(rs.ScenarioError, match="since= must be a whole number"):
        rs.measures.availability(since=since)


@pytest.mark.slow
@pytest.mark.posix("C++")
def test_fail_that_cpp_logs_without_a_quorum_is_no_answer() -> None:
    text = "MAX_NNB: 6\nTICKS: 200\nAT 60 CREATE tea green\n"
    first, second, third = rs.run(text, node=SOLUTION).operations.replicas[0]
    timeline = f"AT 100 FAIL {first}\nAT 100 FAIL {second}\nAT 101 READ tea VIA {third}"
    run = rs.run(text, timeline, node=SOLUTION)
    assert run.history.operations[1].logged == "fail"
    assert measured(run, "availability")["availability"] == 1 / 2


@pytest.mark.slow
@pytest.mark.parametrize("peers", STORES)
def test_availability_agrees_with_the_table_of_operations(peers: dict[str, Any]) -> None:
    for seed in range(2):
        run = rs.run(random_text(seed, writes_until=200), **peers)
        ended = run.history.operations
        outcomes = [
            operation.outcome
            for operation in ended
            if operation.started >= 100 and operation.outcome and operation.logged != "unclear"
        ]
        answered = outcomes.count("success") + outcomes.count("failure")
        row = measured(run, rs.measures.availability(since=100))
        assert row["availability"] == answered / len(outcomes)
        assert row["undecided"] == 50 - len(outcomes)


@pytest.mark.slow
@pytest.mark.posix("programs")
def test_program_has_an_availability_but_no_visible_copies(tmp_path: Path, caplog) -> None:
    (tmp_path / "idle.py").write_text("import time\nvalues = {}\ntime.sleep(1e6)\n")
    (tmp_path / "local.py").write_text(
        "import ringscope as rs\n"
        "class Local(rs.Program):\n"
        "    command, workload = 'idle.py', 'lin-kv'\n"
        "    def write(self, key, value): self.main.values[key] = value\n"
        "    def read(self, key): return 1 / 0 if key == 'broken' else self.main.values.get(key)\n"
    )
    text = "MAX_NNB: 3\nTICKS: 400\nAT 100 WRITE x 1\nAT 110 READ broken\nAT 200 FAIL 2\n"
    run = rs.run(text, node=tmp_path / "local.py")
    row = measured(run, "availability", "recovery", lambda run: {"asked": len(run.operations)})
    assert (row["availability"], row["asked"]) == (1 / 2, 2)
    assert (row["recovery"], row["unrecovered"]) == (None, None)
    assert "where Ringscope cannot see them" in caplog.text


# --- recovery -------------------------------------------------------------------------------------


def ticks_until_expected(text: str, since: int, **peers: Any) -> int | None:
    """Return how many ticks after `since` the EXPECT about three copies first holds."""
    expectation = f"AT {since} EXPECT every key has at least 3 copies WITHIN {199 - since}\n"
    check = rs.run(text + expectation, **peers).grade.iloc[0]
    return check.tick - since if check.passed else None


@pytest.mark.slow
@pytest.mark.parametrize("peers", STORES)
def test_recovery_agrees_with_the_expectation_about_copies(peers: dict[str, Any]) -> None:
    texts = [random_text(seed, writes_until=90) for seed in range(2)]
    expected = [ticks_until_expected(text, 100, **peers) for text in texts]
    assert [measured(rs.run(text, **peers), "recovery")["recovery"] for text in texts] == expected
    assert any(expected)


def test_overlapping_crashes_count_together_and_of_separate_ones_the_longest() -> None:
    first, second, _ = replicas_of_tea()
    overlapping = f"{SIX}AT 60 FAIL {first}\nAT 70 FAIL {second}\n"
    missing = rs.run(overlapping).series.query("missing > 0").tick
    assert measured(rs.run(overlapping), "recovery")["recovery"] == len(missing) > 30
    separate = rs.run(SIX, f"AT 60 FAIL {first}\nAT 65 RESTART {first}\nAT 130 FAIL {second}")
    missing = separate.series.query("missing > 0 and tick >= 130").tick
    assert measured(separate, "recovery")["recovery"] == len(missing)


@pytest.mark.slow
def test_writes_in_flight_do_not_prolong_the_recovery() -> None:
    writes = "".join(f"AT {tick} UPDATE tea v{tick}\n" for tick in range(50, 200))
    run = rs.run(SIX + writes, f"AT 50 DROP 0.2\nAT 100 FAIL {replicas_of_tea()[0]}")
    copied_at = run.series.query("missing > 0").tick.max() + 1
    assert measured(run, "recovery") == {
        "recovery": copied_at - 100, "unrecovered": 0, "lost_keys": 0,
    }  # fmt: skip


@pytest.mark.parametrize("later", ["", "AT 150 CREATE tea black", "AT 150 DELETE tea"])
def test_lost_key_never_recovers_through_a_client(later: str) -> None:
    crashes = "".join(f"AT 60 FAIL {peer}\n" for peer in replicas_of_tea())
    row = measured(rs.run(SIX + crashes, later), "recovery")
    assert row == {"recovery": None, "unrecovered": 1, "lost_keys": 1}


def test_key_that_returns_from_disks_is_not_lost() -> None:
    lines = [f"AT 60 FAIL {peer}\nAT 70 RESTART {peer} KEEP\n" for peer in replicas_of_tea()]
    row = measured(rs.run(SIX, "".join(lines)), "recovery")
    assert row == {"recovery": 10, "unrecovered": 0, "lost_keys": 0}


def test_keys_wait_for_a_third_peer_unless_the_group_never_had_one() -> None:
    row = measured(rs.run(SIX, "AT 60 FAIL 2", peers=3), "recovery")
    assert row == {"recovery": None, "unrecovered": 1, "lost_keys": 0}
    assert (
        measured(rs.run(SIX, "AT 60 FAIL 2\nAT 120 JOIN 4", peers=3), "recovery")["recovery"] > 60
    )
    pair = rs.run(SIX, "AT 60 FAIL 2\nAT 70 RESTART 2", peers=2)
    assert measured(pair, "recovery")["recovery"] > 10


def test_deleted_key_needs_no_copies() -> None:
    crash = f"AT 40 CREATE tea green\nAT 60 FAIL {replicas_of_tea()[0]}\nAT 65 DELETE tea"
    row = measured(rs.run("MAX_NNB: 6\nTICKS: 70", crash), "recovery")
    assert row == {"recovery": 5, "unrecovered": 0, "lost_keys": 0}


def test_recovery_is_none_without_a_crash_and_zero_if_no_copy_was_lost() -> None:
    assert measured(rs.run(SIX), "recovery") == {"recovery": None, "unrecovered": 0, "lost_keys": 0}
    other = min(set(range(1, 7)).difference(replicas_of_tea()))
    assert measured(rs.run(SIX, f"AT 60 FAIL {other}"), "recovery")["recovery"] == 0
