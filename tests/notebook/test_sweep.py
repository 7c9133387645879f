"""Many runs: every combination with the same seeds, on any executor, and never twice."""

import importlib
import json
import os
import subprocess
import sys
from collections import deque
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial
from pathlib import Path
from threading import get_ident
from types import ModuleType, SimpleNamespace
from typing import Any

import numpy as np
import pytest
from click.testing import CliRunner

import ringscope as rs
from ringscope.cli import main
from ringscope.events import AnyEvent, PeerFailed
from ringscope.notebook.sweep import map_on_demand
from ringscope.support.parallel.map import ReleaseError

SMALL = "MAX_NNB: 6\nTICKS: 60\nSTARTS_PER_TICK: 6\nAT 20 CREATE tea hot\nAT 25 FAIL 3\n"


class crashes(rs.Measure):  # noqa: N801
    """Counts crashes, and how many runs were measured."""

    measured = 0

    def __init__(self, scenario: rs.Scenario) -> None:
        type(self).measured += 1
        self.count = 0

    def on_event(self, event: AnyEvent) -> None:
        self.count += isinstance(event, PeerFailed)

    def result(self) -> dict[str, int]:
        return {"crashes": self.count}


def test_every_value_is_tried_with_every_seed() -> None:
    found = rs.sweep(SMALL, crashes, seeds=[1, 5], fanout=[1, 2], t_fail=range(5, 7), keys=3)
    assert [*found.columns] == ["fanout", "t_fail", "seed", "crashes"]
    assert [*zip(found.fanout, found.t_fail, found.seed, strict=True)] == [
        (fanout, t_fail, seed) for fanout in (1, 2) for t_fail in (5, 6) for seed in (1, 5)
    ]
    assert {*found.crashes} == {1}
    with pytest.raises(rs.ScenarioError):
        rs.sweep(SMALL, crashes, t_fail=[5, 99])


def test_built_in_measures_agree_with_the_tables_of_the_run() -> None:
    measures = rs.measures
    all_of_them = [
        measures.detection, measures.false_alarms, measures.messages, measures.balance,
        measures.outcomes, measures.staleness, measures.traffic,
    ]  # fmt: skip
    [row] = rs.sweep(SMALL, *all_of_them, seeds=[7]).to_dict("records")
    run = rs.run(SMALL, seed=7)
    noticed = run.members.query("member == 3 and tick > 25").groupby("change").tick
    assert row["suspected"] == noticed.min()["suspected"] - 25
    assert row["removed"] == noticed.max()["removed"] - 25
    assert row["missed"] == 0
    assert (row["false_suspicions"], row["false_removals"]) == (0, 0)
    assert (row["messages"], row["lost"]) == (run.series.sent.sum(), run.series.lost.sum())
    assert (row["most"], row["least"]) == (5 / 3, 0), "three copies on five peers"
    assert (row["success"], row["unanswered"]) == (1, 0)
    assert row["latency"] == (run.operations.ended - run.operations.started)[0]
    assert (row["reads"], row["stale"]) == (0, 0)


def test_bytes_are_counted_as_in_the_gossip_paper() -> None:
    """Six peers send a list of six to one other in every tick, 8 bytes for each member."""
    group = "MAX_NNB: 6\nSTARTS_PER_TICK: 6\nFANOUT: 1\nAT 20 CREATE tea hot VIA 1\n"
    found = rs.sweep(group, rs.measures.traffic, seeds=[1], ticks=[30, 40])
    assert found.membership_bytes.diff()[1] == 10 * 6 * 6 * 8
    # three replicas are told the key, with a version, and answer; then they are told to store it
    assert {*found.store_bytes} == {6 * (8 + 3 + 8) + 6 * 8}
    # a heartbeat to each of the others
    found = rs.sweep(group, rs.measures.traffic, seeds=[1], ticks=[30, 40], membership="ALL_TO_ALL")
    assert found.membership_bytes.diff()[1] == 10 * 6 * 5 * 8


def test_an_interrupted_sweep_resumes_with_the_unfinished_runs(tmp_path: Path) -> None:
    kept = tmp_path / "kept.jsonl"
    crashes.measured = 0
    whole = rs.sweep(SMALL, crashes, seeds=range(4), resume=kept)
    lines = kept.read_bytes().splitlines(keepends=True)
    kept.write_bytes(b"".join(lines[:-1]) + lines[-1][:9])  # killed while it wrote
    crashes.measured = 0
    assert rs.sweep(SMALL, crashes, seeds=range(4), resume=kept).equals(whole)
    assert crashes.measured == 1
    assert kept.read_bytes().startswith(b"".join(lines[:-1]))
    assert all(map(json.loads, kept.read_bytes().splitlines()))


class Counting(ThreadPoolExecutor):
    """An executor like any other."""

    tasks = 0

    def submit(self, fn: Callable[..., Any], /, *args: Any, **kwargs: Any) -> Future[Any]:
        self.tasks += 1
        return super().submit(fn, *args, **kwargs)


def test_a_sweep_submits_its_runs_in_batches_to_a_given_executor() -> None:
    """Without one processes do it, see the example of the README."""
    with Counting(1) as threads:
        found = rs.sweep(SMALL, crashes, seeds=range(45), executor=threads)
    assert threads.tasks == 23, "two runs at a time, so that a few long ones are shared, too"
    assert len(found) == 45


@pytest.mark.slow
def test_the_course_is_graded_over_seeds() -> None:
    found = rs.grade("create", "read", seeds=[1, 2])
    assert found.groupby("seed").points.sum().to_dict() == {1: 43, 2: 43}
    properties = rs.grade(SMALL)
    assert (len(properties), properties.points.sum()) == (7, 0)


@pytest.mark.parametrize(
    ("given", "seeds"),
    [
        ({"seed": 7}, [7]),
        ({"seed": [1, 2, 3]}, [1, 2, 3]),
        ({"seeds": [4, 2, 4]}, [4, 2]),
        ({"seeds": np.arange(2)}, [0, 1]),
        ({"seed": np.int64(5), "fanout": np.array([1, 2, 1])}, [5, 5]),
        ({"seed": 5, "fanout": iter([1, 2])}, [5, 5]),
    ],
)
def test_the_given_seeds_and_values_are_tried_once(given: dict[str, Any], seeds: list[int]) -> None:
    assert [*rs.sweep(SMALL, crashes, **given).seed] == seeds


def test_conflicting_seed_arguments_and_duplicate_columns_are_refused() -> None:
    class other(crashes):  # noqa: N801
        def result(self) -> dict[str, int]:
            return {"crashes": 9}

    with pytest.raises(rs.ScenarioError, match="either the argument seed= or the argument seeds="):
        rs.sweep(SMALL, crashes, seed=1, seeds=[2])
    with pytest.raises(ValueError, match="two columns are called crashes"):
        rs.sweep(SMALL, crashes, other, seed=1)


#: A measure whose result is the product of numbers in all kinds of places.
PRODUCT = """
import functools, numpy, ringscope as rs
CONSTANT, ARRAY, WORDS = {0}, numpy.array([{1}]), set("abcdef")
@functools.cache
def helper(default={2}):
    return default * {3}
def enclosing(cell):
    return lambda: cell
closure = enclosing({4})
class base(rs.Measure):
    attribute = {5}
    own = property(lambda self: {6})
    def on_event(self, event): pass
class product(base):
    def result(self):
        print("measured", len(WORDS))
        some = sum(CONSTANT * one for one in ARRAY) * helper() * closure()
        return dict(product=some * self.attribute * self.own * {7}, never=float("inf"))
"""
ONES = [1] * 8


@pytest.mark.parametrize("index", range(8))
def test_a_resumed_sweep_measures_again_only_if_the_measure_changed(
    tmp_path: Path, index: int, capsys: pytest.CaptureFixture[str]
) -> None:
    def resumed(text: str) -> tuple[int, bool]:
        cell: dict[str, Any] = {"__name__": "notebook_cell"}
        exec(text, cell)
        found = rs.sweep(SMALL, cell["product"], seed=1, resume=tmp_path / "kept.jsonl")
        assert found.never[0] == float("inf")
        return found["product"][0], "measured" in capsys.readouterr().out

    assert resumed(PRODUCT.format(*ONES)) == (1, True)
    assert resumed("attribute = 'unrelated'\n" + PRODUCT.format(*ONES)) == (1, False)
    assert resumed(PRODUCT.format(*ONES[:index], 100, *ONES)) == (100, True)


@pytest.mark.slow
def test_another_process_resumes_an_unchanged_measure(tmp_path: Path) -> None:
    program = PRODUCT.format(*ONES) + f"rs.sweep({SMALL!r}, product, seed=1, resume='kept')"
    printed = [
        subprocess.check_output(
            [sys.executable, "-c", program], cwd=tmp_path, env=os.environ | {"PYTHONHASHSEED": seed}
        )
        for seed in "12"
    ]
    assert [output.splitlines() for output in printed] == [[b"measured 6"], []]


@pytest.mark.slow
def test_worker_processes_use_the_edited_version_of_a_module(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.setenv("LOKY_MAX_CPU_COUNT", "1")
    for weight in (1, 100):
        (tmp_path / "edited.py").write_text(PRODUCT.format(weight, *ONES))
        module = importlib.reload(importlib.import_module("edited"))
        assert {*rs.sweep(SMALL, module.product, seeds=range(21))["product"]} == {weight}


def test_stored_numbers_of_a_measure_that_was_corrected_are_not_used(tmp_path: Path) -> None:
    run, kept = rs.run(SMALL, seed=1), tmp_path / "kept.jsonl"
    kept.write_text(f'[["messages"],"{run.id}",{{"messages":1,"lost":0}}]\ndamaged\n')
    found = rs.sweep(SMALL, rs.measures.messages, seed=1, resume=kept)
    assert found.messages[0] == len(run.messages)


@pytest.mark.parametrize("work", [partial(rs.sweep, SMALL, crashes), rs.grade, rs.hunt])
def test_a_worker_with_another_release_refuses(work: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    other = ThreadPoolExecutor(1, "", monkeypatch.setattr, (rs, "__version__", "9.9"))
    with other, pytest.raises(ReleaseError, match=r"a worker has Ringscope 9\.9 and its client"):
        list(work(executor=other))


def test_a_resumed_sweep_notices_a_changed_value_in_another_module(tmp_path: Path) -> None:
    cell: dict[str, Any] = {"__name__": "notebook_cell", "own": ModuleType("own")}
    exec(PRODUCT.format(*ONES[:7], "own.WEIGHT"), cell)
    for weight in (1, 100):
        cell["own"].WEIGHT = weight
        assert (
            rs.sweep(SMALL, cell["product"], seed=1, resume=tmp_path / "kept")["product"][0]
            == weight
        )


@pytest.mark.release
def test_a_sweep_works_in_a_script_with_ipykernel_imported(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setitem(sys.modules, "ipykernel", SimpleNamespace())
    monkeypatch.setitem(sys.modules, "IPython", SimpleNamespace(get_ipython=lambda: None))
    with ThreadPoolExecutor(1) as executor:
        found = rs.sweep(
            "MAX_NNB: 2\nTICKS: 5", rs.measures.traffic, seeds=range(99), executor=executor
        )
    assert len(found) == 99


@pytest.mark.parametrize(("seconds", "here"), [(1 / 64, 60), (1 / 16, 5), (8, 1)])
def test_processes_are_started_only_for_work_that_outlasts_their_start(monkeypatch, seconds, here):
    threads = []

    def work(item):
        threads.append(get_ident())
        return -item

    monkeypatch.setattr("ringscope.notebook.sweep.process_time", lambda: seconds * len(threads))
    assert [*map_on_demand(work, range(60), ThreadPoolExecutor(1))] == [-item for item in range(60)]
    assert threads.count(get_ident()) == here


class Listing(rs.Measure):
    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, PeerFailed):
            self.ticks.append(event.tick)

    def result(self) -> dict[str, int]:
        return {"crashes": len(self.ticks)}


@pytest.mark.parametrize("kind", [list, deque, bytearray])
def test_each_run_has_its_own_copy_of_a_value_in_a_measure(kind, caplog) -> None:
    class Own(Listing):
        ticks = kind()

    assert [*rs.sweep(SMALL, Own, seeds=range(3)).crashes] == [1, 1, 1]
    assert caplog.text == ""


def test_a_measure_value_shared_by_all_runs_gets_a_single_warning(caplog) -> None:
    class Shared(Listing):
        log = []  # noqa: RUF012
        ticks = property(lambda self: type(self).log)

    rs.sweep(SMALL, Shared, seeds=range(3))
    assert caplog.text.count("changes Shared.log, but all runs share this value") == 1


def test_a_measure_with_async_or_generator_on_event_is_refused() -> None:
    def with_yield(self, event):
        yield

    async def with_async(self, event): ...

    for method in with_yield, with_async:
        with pytest.raises(TypeError, match=r"Lazy\.on_event must return immediately"):
            rs.sweep(SMALL, type("Lazy", (rs.Measure,), {"on_event": method}), seeds=[1])


def test_nodes_with_the_same_name_are_numbered_in_a_sweep() -> None:
    nodes = [type(name, (rs.Node,), {"n": n}) for n, name in enumerate(["A", "B", "A"])]
    found = rs.sweep("MAX_NNB: 2\nTICKS: 5", crashes, seeds=[1], node=nodes)
    assert [*found.node] == ["A 1", "B", "A 2"]


def test_nodes_differing_only_in_a_closure_each_run_their_own_code() -> None:
    def sending(count: Callable[[], int]) -> type[rs.Node]:
        class Sender(rs.Node):
            def start(self) -> None:
                self.send([2] * count(), "hello")

            def on_hello(self, sender: int) -> None: ...

        return Sender

    nodes = [sending(lambda: 1), sending(lambda: 2), sending(lambda: 1)]
    found = rs.sweep("MAX_NNB: 2\nTICKS: 9", "messages", seeds=[1], node=nodes)
    assert [*found.messages] == [2, 4, 2]


def test_measures_and_seeds_may_be_written_as_in_the_shell() -> None:
    found = rs.sweep(SMALL, "False-Alarms", seeds="3-4")
    assert found.equals(rs.sweep(SMALL, rs.measures.false_alarms, seeds=[3, 4]))


@pytest.mark.parametrize(
    ("measure", "given", "message"),
    [
        ("detecton", {}, "did you mean detection"),
        ([crashes], {}, "a measure must be a subclass of rs.Measure"),
        (crashes, {"seeds": [1.5]}, "a seed must be a whole number from 0"),
        (crashes, {"seeds": "9-1"}, "did you mean 1-9"),
        (crashes, {"seeds": 20}, "seeds= must be a collection of numbers"),
    ],
)
def test_invalid_measures_and_seeds_are_refused(
    measure: Any, given: dict[str, Any], message: str
) -> None:
    with pytest.raises((rs.ScenarioError, TypeError), match=message):
        rs.sweep(SMALL, measure, **given)


def test_ctrl_c_keeps_the_finished_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    def until_ctrl_c(measures: object, run: Any) -> dict[str, int]:
        if run.seed == 3:
            raise KeyboardInterrupt
        return {"twice": 2 * run.seed}

    monkeypatch.setattr(sys.modules[map_on_demand.__module__], "apply_measures", until_ctrl_c)
    with pytest.raises(KeyboardInterrupt) as stop:
        rs.sweep(SMALL, crashes, seeds=range(1, 6))
    assert [*stop.value.table.twice] == [2, 4]
    done = CliRunner().invoke(main, "sweep singlefailure --measure detection --seeds 1-5 --jobs 1")
    assert (done.exit_code, done.stdout) == (130, "seed,twice\n1,2\n2,4\n")


def test_sweep_names_the_rules_of_stored_results_that_it_cannot_use(tmp_path, caplog):
    small, file = "MAX_NNB: 3\nTICKS: 10", tmp_path / "results"
    for seed in 1, 2:
        rs.sweep(small, "traffic", seeds=[seed], rules=10, resume=file)
    assert "RULES" not in caplog.text
    rs.sweep(small, "traffic", seeds=[2, 3], resume=file)
    assert "RULES: 10" in caplog.text
