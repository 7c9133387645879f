"""A resumed sweep repeats exactly the runs whose inputs have changed."""

import importlib
import json
import os
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import pytest

import ringscope as rs
from ringscope.support.parallel.pool import ProcessPool

pytestmark = pytest.mark.slow

TINY = "MAX_NNB: 2\nTICKS: 5"
#: A node whose first peer sends `count()` messages.
NODE = """
import functools, glob, os, subprocess
from pathlib import Path
import ringscope as rs

def read():
    return {}

{}

class Sender(rs.Node):
    def start(self):
        if self.id == 1:
            self.send([2] * count(), "hello")

    def on_hello(self, sender): ...
"""
AT_IMPORT = "COUNT = read()\ncount = lambda: COUNT"
IN_RUN = "count = read"
FROM_FILE = "int(Path('count.txt').read_text())"
MEASURE = """
import functools
from pathlib import Path
import ringscope as rs

@functools.cache
def read():
    {}

class weight(rs.Measure):
    def on_event(self, event): ...
    def result(self):
        return dict(messages=read())
"""


@pytest.fixture(autouse=True)
def folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    write("count.txt", "1")


def write(name: str, text: str) -> None:
    Path(name).write_text(text, "utf-8")


def write_node(reading: str, timing: str) -> None:
    # Loaded nodes are shared by all tests, so each gets its own text.
    write("node.py", NODE.format(reading, timing) + f"# {Path.cwd().name}")


def define_measure(body: str) -> Any:
    cell: dict[str, Any] = {"__name__": "notebook_cell"}
    exec(MEASURE.format(body), cell)
    return cell["weight"]


def count_results() -> int:
    lines = Path("kept").read_text("utf-8").splitlines() if Path("kept").exists() else []
    return sum(json.loads(line)[0] != ["inputs"] for line in lines)


def resume(seeds: str, measure: Any = "messages", **options: Any) -> tuple[set[int], int]:
    """Return the values in the sweep's table, and the number of runs that it has computed."""
    before = count_results()
    if measure == "messages":
        options["node"] = "node.py"
    found = rs.sweep(TINY, measure, seeds=seeds, resume="kept", **options)
    return set(found.messages), count_results() - before


@pytest.mark.parametrize("timing", [AT_IMPORT, IN_RUN], ids=["import", "run"])
@pytest.mark.parametrize(
    ("reading", "change"),
    [
        (FROM_FILE, lambda: write("count.txt", "2")),
        ("int(Path.cwd().joinpath('count.txt').read_bytes())", lambda: write("count.txt", "2")),
        ("2 if Path('more.txt').exists() else 1", lambda: write("more.txt", "")),
        ("len(glob.glob('*.txt'))", lambda: write("more.txt", "")),
        ("int(os.getenv('COUNT', 1))", lambda: os.environ.update(COUNT="2")),
    ],
    ids=["relative", "absolute", "appears", "listed", "variable"],
)
def test_runs_are_repeated_after_a_change_of_what_the_node_reads(
    reading, change, timing, monkeypatch
):
    monkeypatch.setenv("COUNT", "1")
    write("kept", "")
    write_node(reading, timing)
    assert resume("1-1") == ({1}, 1)
    assert resume("1-2") == ({1}, 1)
    change()
    assert resume("1-3") == ({2}, 3)


def test_a_scenario_from_a_file_is_read_again():
    write_node("1", f"{IN_RUN}\nSCENARIO = Path('own.txt').read_text()")
    for peers in 2, 3:
        write("own.txt", f"MAX_NNB: {peers}\nTICKS: 5")
        peer_count = define_measure("pass")
        peer_count.__init__ = lambda self, scenario: setattr(self, "peers", scenario.peers)
        peer_count.result = lambda self: {"peers": self.peers}
        assert list(rs.sweep("node.py", peer_count, seed=1, resume="kept").peers) == [peers]


def test_a_file_that_a_measure_has_cached_before_the_sweep_is_an_input():
    measure = define_measure(f"return {FROM_FILE}")
    rs.sweep(TINY, measure, seed=1)
    assert resume("1-2", measure) == ({1}, 2)
    write("count.txt", "2")
    assert resume("1-3", measure) == ({2}, 3)


def test_a_module_that_a_measure_imports_in_a_run_is_an_input(monkeypatch):
    monkeypatch.syspath_prepend(Path.cwd())
    measure = define_measure("import late_helper; return late_helper.COUNT")
    for count in 1, 20:
        write("late_helper.py", f"COUNT = {count}")
        importlib.invalidate_caches()
        assert resume("1-2", measure) == ({count}, 2)
        del sys.modules["late_helper"]
        assert resume("1-2", measure) == ({count}, 0)


def test_results_of_an_outdated_module_in_memory_are_not_reused(monkeypatch):
    monkeypatch.syspath_prepend(Path.cwd())
    write("reading_helper.py", f"from pathlib import Path\nCOUNT = {FROM_FILE}")
    measure = define_measure("import reading_helper; return reading_helper.COUNT")
    assert resume("1-1", measure) == ({1}, 1)
    write("count.txt", "2")
    assert resume("1-2", measure) == ({1}, 2)
    del sys.modules["reading_helper"]
    assert resume("1-3", measure) == ({2}, 3)


def test_runs_are_repeated_after_an_upgrade_of_ringscope_or_a_package(monkeypatch):
    write_node("1", IN_RUN)
    assert resume("1-1") == ({1}, 1)
    monkeypatch.setattr(rs, "__version__", "99")
    assert resume("1-1") == ({1}, 1)
    assert resume("1-1") == ({1}, 0)
    monkeypatch.setattr("importlib.metadata.version", lambda package: "99")
    assert resume("1-1") == ({1}, 1)


def test_what_the_code_writes_is_no_input():
    measure = define_measure("Path('log').exists(); Path('log').write_text('x'); return 1")
    assert resume("1-2", measure) == ({1}, 2)
    assert resume("1-3", measure) == ({1}, 1)


def test_results_that_come_from_another_process_are_never_reused():
    measure = define_measure("import os; return os.system('exit 0')")
    assert resume("1-1", measure) == resume("1-1", measure) == ({0}, 1)


def test_a_file_that_changes_during_the_sweep_is_an_error():
    class Editing(ThreadPoolExecutor):
        def submit(self, work, /):
            future = super().submit(work)
            future.result()
            write("count.txt", "22")
            return future

    measure = define_measure("pass")
    measure.result = lambda self: {"messages": int(Path("count.txt").read_text("utf-8"))}
    with Editing(1) as executor, pytest.raises(rs.ScenarioError, match=r"count\.txt was not the"):
        resume("1-2", measure, executor=executor)
    assert resume("1-2", measure) == ({22}, 2)


def test_workers_report_their_inputs_and_forget_those_of_an_earlier_sweep():
    write_node(FROM_FILE, AT_IMPORT)
    with ProcessPool(1) as pool:
        assert resume("1-2", executor=pool) == ({1}, 2)
        assert resume("1-3", executor=pool) == ({1}, 1)
        write("count.txt", "2")
        assert resume("1-4", executor=pool) == ({2}, 4)
