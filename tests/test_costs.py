"""Everyday commands stay quick: their imports and calls are bounded, which needs no clock.

A change that has to cost more raises a bound here, where a reviewer sees it.
"""

import json
import os
import subprocess
import sys
from typing import NamedTuple

import pytest

from ringscope.precompile import usual_calls
from ringscope.support.kernel import COMPILED
from ringscope.support.kernel.ahead import not_built

#: Counts only what is Ringscope's: the rest depends on the versions of Python and libraries, and
#: `kernel` depends on what is built. `__annotate__` is how Python evaluates annotations.
COUNTER = """
import cProfile, json, os, sys
before, profile = {*sys.modules}, cProfile.Profile(builtins=False)
profile.run(sys.argv[1])
folder = sys.modules["ringscope"].__path__[0] + os.sep
kernel = os.path.join(folder, "support", "kernel")
def is_ours(file): return file.startswith(folder) and not file.startswith(kernel)
files = {name: getattr(sys.modules[name], "__file__", "") or "" for name in {*sys.modules} - before}
calls = sum(
    one.callcount for one in profile.getstats()
    if not isinstance(one.code, str) and is_ours(one.code.co_filename)
    and one.code.co_name != "__annotate__"
)
with open("cost.json", "w") as file:
    json.dump([sum(map(is_ours, files.values())), calls, [*files]], file)
"""
#: Each of these takes a tenth of a short run to import, or more.
LIBRARIES = {"eventlet", "flask", "jinja2", "loky", "numba", "numpy", "pandas", "plotly", "rich"}


class Bound(NamedTuple):
    modules: int
    calls: int
    libraries: str = "numpy"


def command(words: str) -> str:
    call = f"main({words.split()}, standalone_mode=False)"
    return f"from ringscope.cli import main; assert not {call}"


def slow(program: str, bound: Bound, name: str):
    return pytest.param(program, bound, id=name, marks=pytest.mark.slow)


def quick(words: str, bound: Bound):
    return pytest.param(command(words), bound, id=words.split()[0])


JUMPS = "import ringscope as rs; run = rs.run('read'); [run.at(tick) for tick in (600, 90, 300)]"
LARGE = "import ringscope as rs; rs.run(rs.Scenario('MAX_NNB: 1000\\nTICKS: 300\\n')).history"
SWEEP = "sweep singlefailure --measure detection --seeds 1-4 --jobs 1"
SERVE = "import ringscope.cli.serve, ringscope.server.web.factory"
EVERYDAY = [
    quick("--help", Bound(18, 100, "")),
    quick("run read", Bound(136, 85_000)),
    quick("why read --operation 103", Bound(197, 61_000)),
    pytest.param(command("grade read"), Bound(136, 47_000), id="grade read"),
    quick("grade", Bound(137, 200_000)),
    slow(command("new store mine.py"), Bound(21, 450, ""), "new"),
    # The runs of a node are audited, and its own scenario is run too.
    slow(command("grade gossip --jobs 1"), Bound(322, 750_000), "grade a node"),
    slow(command("hunt --schedules 8 --jobs 1"), Bound(289, 180_000, "numpy rich"), "hunt"),
    slow(command(SWEEP), Bound(252, 111_000), "sweep"),
    slow(command("export read --format html"), Bound(305, 700_000), "saved page"),
    slow(JUMPS, Bound(206, 46_000), "jumps"),
    slow(LARGE, Bound(278, 380_000), "1000 peers"),
    slow(SERVE, Bound(687, 8_200, "flask jinja2 numpy"), "start of the server"),
]


@pytest.mark.skipif(not COMPILED, reason="kernels that are not compiled make calls of their own")
@pytest.mark.parametrize(("program", "bound"), EVERYDAY)
def test_imports_and_calls_are_bounded(program, bound, tmp_path):
    counter = [sys.executable, "-c", COUNTER, program]
    # A node's check is noted in the cache, and would cost only the first time.
    fresh = os.environ | {"XDG_CACHE_HOME": str(tmp_path)}
    fresh.pop("NUMBA_CACHE_DIR", None)
    subprocess.run(counter, cwd=tmp_path, env=fresh, stdout=subprocess.DEVNULL, check=True)
    modules, calls, imported = json.loads((tmp_path / "cost.json").read_text())
    libraries = LIBRARIES.intersection(imported)
    if "numba" in libraries and not_built(usual_calls()):  # as on a machine without a compiler
        libraries.remove("numba")
    assert libraries <= {*bound.libraries.split()}
    assert modules <= bound.modules
    assert calls <= bound.calls


SEARCH_AND_LESSONS = "analysis.search analysis.lessons analysis.stories"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("tasks", "unneeded"),
    [
        ("jobs.worker", "simulation.cluster checking grading analysis"),
        ("runs.engine", f"grading {SEARCH_AND_LESSONS} analysis.why.queries"),
        ("runs.tasks", f"grading {SEARCH_AND_LESSONS} analysis.why.queries"),
        ("runs.exports", f"grading {SEARCH_AND_LESSONS} analysis.why"),
        ("jobs.gradings", f"grading {SEARCH_AND_LESSONS} analysis.why"),
        ("jobs.experiments", f"grading {SEARCH_AND_LESSONS} analysis.why"),
        ("jobs.node_checks", "grading analysis.search analysis.why"),
        ("jobs.hunts", "grading analysis.lessons analysis.stories"),
        ("jobs.log_grader", "analysis.search analysis.why"),
    ],
)
def test_a_worker_imports_only_the_features_of_its_task(tasks, unneeded):
    modules = f"sys, ringscope.server.jobs.worker, ringscope.server.{tasks}"
    program = f"import {modules}; print(*sys.modules)"
    imported = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert not {"flask", *(f"ringscope.{name}" for name in unneeded.split())} & {*imported}
