"""Ringscope: a fault-tolerant key-value store on an emulated network, to watch, break and grade.

Use the library with `import ringscope as rs`:

- `load` reads a scenario that you can vary, and `run` runs it so that you can examine the result.
- `serve` opens the live dashboard, and `grade` applies the course's grading.
- `sweep` runs many settings and seeds, and `hunt` searches for a run that violates a guarantee.
- `Cluster` is a run that you advance tick by tick, and `events` lists what can happen in a run.

To write your own peer, subclass `Node`. A `Workload` defines its operations, a `Look` draws it, a
`RingLayout` places it on the ring, and `Assumptions` state which faults it is written for. Subclass
`Program` to run an ordinary program with sockets and threads on each peer.

Each name imports its module on first use.
"""

from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ringscope import events as events
    from ringscope import workloads as workloads
    from ringscope.checking.history import measures as measures
    from ringscope.checking.history import plots as plots
    from ringscope.checking.history.measures import Measure as Measure
    from ringscope.checking.properties import judge_run as judge_run
    from ringscope.notebook.dashboard import serve as serve
    from ringscope.notebook.grading import grade as grade
    from ringscope.notebook.hunt import hunt as hunt
    from ringscope.notebook.run import Run as Run
    from ringscope.notebook.run import load as load
    from ringscope.notebook.run import run as run
    from ringscope.notebook.sweep import sweep as sweep
    from ringscope.peers import ring as ring
    from ringscope.peers.programs.program import Program as Program
    from ringscope.peers.python.assumptions import Assumptions as Assumptions
    from ringscope.peers.python.layout import RingLayout as RingLayout
    from ringscope.peers.python.look import Cell as Cell
    from ringscope.peers.python.look import Look as Look
    from ringscope.peers.python.node import Node as Node
    from ringscope.simulation.cluster import Cluster as Cluster
    from ringscope.simulation.faults.registry import parse_action as parse_action
    from ringscope.simulation.scenario import Scenario as Scenario
    from ringscope.simulation.scenario import ScenarioError as ScenarioError
    from ringscope.workloads.workload import Workload as Workload

#: The release number. Runs do not depend on it, but on `ringscope.simulation.scenario.rules`.
__version__ = "0.15.0"

#: The module that defines each public class and function.
_HOMES = {
    "Assumptions": "peers.python.assumptions",
    "Cell": "peers.python.look",
    "Cluster": "simulation.cluster",
    "Look": "peers.python.look",
    "Measure": "checking.history.measures",
    "Node": "peers.python.node",
    "Program": "peers.programs.program",
    "RingLayout": "peers.python.layout",
    "Run": "notebook.run",
    "Scenario": "simulation.scenario",
    "ScenarioError": "simulation.scenario",
    "Workload": "workloads.workload",
    "grade": "notebook.grading",
    "hunt": "notebook.hunt",
    "judge_run": "checking.properties",
    "load": "notebook.run",
    "parse_action": "simulation.faults.registry",
    "run": "notebook.run",
    "serve": "notebook.dashboard",
    "sweep": "notebook.sweep",
}

#: The modules that are public under a short name.
_MODULES = {
    "events": "events",
    "measures": "checking.history.measures",
    "plots": "checking.history.plots",
    "ring": "peers.ring",
    "workloads": "workloads",
}

__all__ = [
    "Assumptions",
    "Cell",
    "Cluster",
    "Look",
    "Measure",
    "Node",
    "Program",
    "RingLayout",
    "Run",
    "Scenario",
    "ScenarioError",
    "Workload",
    "events",
    "grade",
    "hunt",
    "judge_run",
    "load",
    "measures",
    "parse_action",
    "plots",
    "ring",
    "run",
    "serve",
    "sweep",
    "workloads",
]


def __getattr__(name: str) -> Any:
    if name in _MODULES:
        found = import_module(f"ringscope.{_MODULES[name]}")
    elif name in _HOMES:
        found = getattr(import_module(f"ringscope.{_HOMES[name]}"), name)
    else:
        raise AttributeError(f"module 'ringscope' has no attribute {name!r}")
    globals()[name] = found
    return found


def __dir__() -> list[str]:
    return sorted([*_HOMES, *_MODULES, "__version__"])
