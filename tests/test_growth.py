"""Time grows no faster than the work.  Calls are counted, as a clock is too noisy for a test."""

import sys
from collections.abc import Callable
from pathlib import Path
from unittest.mock import patch

import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.analysis.runs.info import run_info
from ringscope.analysis.runs.saved_page import save_run
from ringscope.checking.properties.linearizability import check_history
from ringscope.checking.properties.single_copy import Call
from ringscope.cli import main
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.inputs import RunInputs

#: The larger case is this many times the smaller one.  It may take a quarter more than that, since
#: few operations overlap at the beginning of a run.
TIMES = 6


def calls(work: Callable[[int], object], size: int) -> int:
    count = 0

    def count_call(frame, event, argument):
        nonlocal count
        count += event in ("call", "c_call")

    before = sys.getprofile()
    sys.setprofile(count_call)
    try:
        work(size)
    finally:
        sys.setprofile(before)
    return count


def assert_linear(work: Callable[[int], object], size: int) -> None:
    work(size)  # imports and kernels
    assert calls(work, TIMES * size) < 1.25 * TIMES * calls(work, size)


def conf(lines: list[str], per_tick: int = 1, before: str = "") -> str:
    timeline = "".join(f"AT {20 + n // per_tick} {line}\n" for n, line in enumerate(lines))
    return f"MAX_NNB: 3\nTICKS: {32 + len(lines) // per_tick}\nAT 12 CREATE k v\n{before}{timeline}"


def save(text: str) -> None:
    inputs = RunInputs("long", text, 1)
    save_run(inputs, run_info(inputs, "run", inputs.ticks, "finished"))


def why_failed(folder: Path, text: str) -> str:
    (folder / "long.conf").write_text(text)
    return CliRunner().invoke(main, ["why", str(folder / "long.conf"), "--failed"]).stdout


@pytest.mark.slow
@pytest.mark.parametrize(
    ("empty", "grow"),
    [
        (list, list.append),
        (set, set.add),
        (dict, dict.setdefault),
        (lambda: {"log": []}, lambda state, entry: state["log"].append(entry)),
    ],
)
def test_snapshots_of_a_growing_node_attribute_take_linear_time(empty, grow):
    class Hoarder(rs.Node):
        def start(self):
            self.state = empty()

        def tick(self):
            for number in range(20):
                grow(self.state, (self.now, number))

    def simulate(ticks):
        cluster = Cluster(rs.load(f"MAX_NNB: 1\nTICKS: {ticks}", node=Hoarder), trace=False)
        while not cluster.finished:
            cluster.step()
            cluster.snapshot()

    assert_linear(simulate, 20)


@pytest.mark.slow
def test_saving_a_run_with_many_writes_to_one_key_takes_linear_time():
    def crowds(count):
        save(conf([f"UPDATE k v{number}" for number in range(count)], per_tick=9))

    with patch(
        "ringscope.analysis.runs.saved_page.MAX_EXPLAINED", 0
    ):  # a limit would hide what grows
        assert_linear(crowds, 100)


def test_checking_many_concurrent_reads_takes_linear_time():
    def check(count):
        reads = [Call(number, 1, "read", "v", 10, 12, "success") for number in range(1, count)]
        create = Call(count, 1, "create", "v", 11, 14, "success")
        assert len(check_history("k", [*reads, create]).order) == count

    assert_linear(check, 100)


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(
    ("lines", "before"), [(["UPDATE k w"], "AT 18 DROP 1\n"), (["UPDATE k w", "CREATE k x"], "")]
)
def test_explaining_many_failed_operations_takes_linear_time(tmp_path, lines, before):
    def explain(count):
        spread = [
            line for action in lines * count for line in (action, *["READ k"] * 2 * (not before))
        ]
        assert why_failed(tmp_path, conf(spread, before=before)).count("Why did") >= count // 2

    assert_linear(explain, 30)


def test_a_saved_run_without_operations_is_computed_once():
    with patch.object(Cluster, "advance", autospec=True, side_effect=Cluster.advance) as advance:
        save("MAX_NNB: 3\nTICKS: 40\nAT 20 FAIL 2")
    assert advance.call_count < 2 * 40


@pytest.mark.slow
def test_many_faults_on_single_messages_take_linear_time():
    seeds = iter(range(3))  # a text that was parsed before would come from the cache

    def simulate(count: int) -> None:
        lines = (
            f"AT {20 + n % 20} DROP MESSAGE {('read', 'gossip')[n % 2]} NUMBER {1 + n // 20}\n"
            for n in range(count)
        )
        rs.judge_run(rs.load(f"MAX_NNB: 5\nTICKS: 60\nSEED: {next(seeds)}\n" + "".join(lines)))

    assert_linear(simulate, 100)
