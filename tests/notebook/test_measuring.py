"""Any function from a run to a dict is a measure."""

import json
import subprocess
import sys
from dataclasses import dataclass
from fractions import Fraction
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import pytest

import ringscope as rs
from ringscope.simulation.cluster import Cluster

SMALL = "MAX_NNB: 5\nTICKS: 60\nAT 20 CREATE tea hot\nAT 25 FAIL RANDOM\nAT 27 READ tea\n"
TABLES = "series", "operations", "members", "events"


def test_functions_and_classes_are_mixed_in_their_order() -> None:
    @dataclass
    class Total:  # Its instances have no hash.
        column: str

        def __call__(self, run: rs.Run) -> dict[str, Any]:
            return {self.column: run.series[self.column].sum()}

    def seed_times(run: rs.Run, factor: int) -> dict[str, int]:
        return {"product": run.scenario.seed * factor}

    measures = Total("sent"), "messages", partial(seed_times, factor=10)
    found = rs.sweep(SMALL, *measures, seeds=[3, 4])
    assert list(found.columns) == ["seed", "sent", "messages", "lost", "product"]
    assert list(found.sent) == list(found.messages)
    assert list(found["product"]) == [30, 40]


@pytest.mark.slow
@pytest.mark.parametrize("measure", ["outcomes", "hops"])
@pytest.mark.parametrize("node", [None, "store"])
def test_function_gets_the_run_that_its_row_names(measure: str, node: str | None) -> None:
    runs: list[rs.Run] = []
    rs.sweep(SMALL, measure, lambda run: runs.append(run) or {}, seed=7, node=node)
    repeated = rs.run(SMALL, seed=7, node=node)
    assert (runs[0], runs[0].id, runs[0].verdict) == (repeated, repeated.id, repeated.verdict)
    for name in TABLES:
        assert getattr(runs[0], name).equals(getattr(repeated, name))


def test_classes_and_tables_share_one_simulation(monkeypatch: pytest.MonkeyPatch) -> None:
    clusters = []
    original = Cluster.__init__

    def counted(self: Cluster, *arguments: Any, **options: Any) -> None:
        clusters.append(self)
        original(self, *arguments, **options)

    monkeypatch.setattr(Cluster, "__init__", counted)
    sizes = [lambda run, name=name: {name: len(getattr(run, name))} for name in TABLES]
    marks = [lambda run: {"marks": len(run.history.marks)}]
    for measures in ["recovery", *sizes], sizes, marks:
        clusters.clear()
        rs.sweep(SMALL, *measures, seed=1)
        assert len(clusters) == 1


def test_results_of_numpy_and_pandas_are_the_same_after_resuming(tmp_path: Path) -> None:
    def several(run: rs.Run) -> dict[Any, Any]:
        return {
            "whole": np.int64(3), "flag": np.True_, "array": np.arange(2), "pair": (1, "a"),
            "none": pd.NA, "half": Fraction(1, 2), np.int64(7): "seven",
        }  # fmt: skip

    expected = [1, 3, True, [0, 1], [1, "a"], None, 0.5, "seven"]
    for resume in None, tmp_path / "kept", tmp_path / "kept":
        row = rs.sweep(SMALL, several, seed=1, resume=resume).iloc[0]
        assert [None if value is pd.NA else value for value in row] == expected
        assert row.index[-1] == "7"


@pytest.mark.parametrize(
    ("result", "error", "message"),
    [
        (lambda run: 3, TypeError, "must return a dict such as .*, found 3"),
        (lambda run: run.series, TypeError, "must return a dict such as .*DataFrame"),
        (lambda run: {"all": run.series}, TypeError, "column all must be a number.*DataFrame"),
        (lambda run: {}["absent"], KeyError, "absent"),
        (lambda run: next(iter([])), RuntimeError, "StopIteration"),
    ],
)
def test_error_names_the_measure_and_the_run(result: Any, error: Any, message: str) -> None:
    def picky(run: rs.Run) -> Any:
        return result(run) if (run.scenario.fanout, run.scenario.seed) == (2, 5) else {}

    with pytest.raises(error, match=message) as raised:
        rs.sweep(SMALL, picky, seeds=[4, 5], fanout=[1, 2])
    measure, run = raised.value.__notes__
    assert measure.startswith("in the measure picky")
    assert run == "in the run with fanout=2, seed=5"


def test_changed_function_or_first_tick_does_not_reuse_results(tmp_path: Path, capsys) -> None:
    def resumed(text: str) -> tuple[float, bool]:
        cell: dict[str, Any] = {"__name__": "notebook_cell", "rs": rs, "partial": partial}
        exec("def f(run, n=1): print('measured'); return {'n': n * FACTOR}\n" + text, cell)
        found = rs.sweep(SMALL, cell["measure"], seed=1, resume=tmp_path / "kept")
        return found.iloc[0, 1], "measured" in capsys.readouterr().out

    assert resumed("FACTOR = 2; measure = f") == (2, True)
    assert resumed("FACTOR = 2; measure = f") == (2, False)
    assert resumed("FACTOR = 3; measure = f") == (3, True)
    assert resumed("FACTOR = 3; measure = partial(f, n=2)") == (6, True)
    assert resumed("FACTOR = 3; measure = partial(f, n=2)") == (6, False)
    assert resumed("FACTOR = 3; measure = partial(f, n=3)") == (9, True)
    assert resumed("FACTOR = 3; measure = lambda run: f(run, 4)") == (12, True)
    assert resumed("FACTOR = 3; measure = lambda run: f(run, 5)") == (15, True)
    assert resumed("measure = rs.measures.availability(since=20)")[0] > 0
    assert pd.isna(resumed("measure = rs.measures.availability(since=50)")[0])


@pytest.mark.slow
def test_input_of_a_function_is_what_it_reads_but_not_what_its_run_reads(tmp_path: Path) -> None:
    def judged(run: rs.Run) -> dict[str, Any]:
        return {"outcome": run.verdict.outcome, "peers": rs.load(other).peers}

    other = tmp_path / "other.conf"
    other.write_text("MAX_NNB: 4\n")
    rs.sweep(SMALL, judged, seed=1, node="store", resume=tmp_path / "kept")
    _, _, inputs = json.loads((tmp_path / "kept").read_text("utf-8").splitlines()[0])
    assert [key for key in inputs if key.startswith("file:")] == [f"file:{other}"]


SCRIPT = f"""
import multiprocessing, ringscope as rs
from concurrent.futures import ProcessPoolExecutor

def worst(column):
    return lambda run: {{"worst": run.series[column].max()}}

measures = rs.measures.availability(since=25), worst("missing"), "recovery"
with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as executor:
    found = rs.sweep({SMALL!r}, *measures, seeds=[1, 2], executor=executor)
    print(found.equals(rs.sweep({SMALL!r}, *measures, seeds=[1, 2])))
    try:
        rs.sweep({SMALL!r}, worst("absent"), seed=9, executor=executor)
    except KeyError as error:
        print(error.__notes__[-1])
"""


@pytest.mark.slow
def test_function_of_a_script_runs_in_a_standard_process_pool() -> None:
    printed = subprocess.check_output([sys.executable, "-c", SCRIPT], text=True)
    assert printed.splitlines() == ["True", "in the run with seed=9"]
