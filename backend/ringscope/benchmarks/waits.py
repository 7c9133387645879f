"""Measure how long users wait for whole commands, including the start of Python.

The commands can be compared with another installation, or with the course's C++ program. We measure
CPU time, including child processes, because other load on the machine hardly affects it.
Comparisons with the C++ program use wall-clock time instead.
"""

import os
import random
import resource
import subprocess
import sys
from functools import partial
from pathlib import Path
from typing import NamedTuple

from ringscope.benchmarks.measure import Bench, in_turns
from ringscope.benchmarks.reference import Reference, ReferenceFailedError, conf
from ringscope.support.parallel.start import python_command


class Wait(NamedTuple):
    """A command to time: either `arguments` for `ringscope`, or the source of a Python `program`.

    `note` describes the command in the results, and `exit_code` is the expected exit code.
    """

    note: str
    arguments: str = ""
    program: str = ""
    exit_code: int = 0


_JUMPS = """
import ringscope as rs
run = rs.run("busy.conf")
for tick in (390, 40, 310, 120, 260, 70, 360, 190, 330, 20):
    run.at(tick)
"""
_TICKS = """
from ringscope.benchmarks.membership import settled_cluster
cluster = settled_cluster(1_000, 3)
for _ in range(1_000):
    cluster.step()
"""
WAITS = {
    "run": Wait("run read", "run read"),
    "grade": Wait("grade", "grade --jobs 1"),
    "grade.read": Wait("grade read", "grade read"),
    "grade.node": Wait("grade a node", "grade gossip --jobs 1"),
    "why": Wait("explain 32 failed operations", "why lossy-writes --failed"),
    "finding": Wait("hunt until a finding is shrunk", "hunt store --jobs 2", exit_code=1),
    "hunt": Wait("hunt through 84 schedules", "hunt --schedules 84 --count --jobs 1"),
    "hunt.node": Wait(
        "hunt through 84 schedules of store.py",
        "hunt store --schedules 84 --count --jobs 1",
        exit_code=1,
    ),
    "export": Wait("export read as HTML", "export read --format html"),
    "export.busy": Wait("export 1,000 operations as HTML", "export busy.conf --format html"),
    "sweep": Wait("sweep 40 runs", "sweep singlefailure --measure detection --seeds 1-40 --jobs 2"),
    "jumps": Wait("jump to ten ticks in a run of 1,000 operations, from Python", program=_JUMPS),
    "large": Wait("run 1,000 peers", "run large.conf --no-recording"),
    "ticks": Wait("1,000 ticks of 1,000 peers, from Python", program=_TICKS),
}
#: Compiles the bytecode in advance. Otherwise an installation might compile it at every start, and
#: seem slower than it is.
BYTECODE = Wait(
    "compile the modules",
    program="import compileall, ringscope; compileall.compile_dir(ringscope.__path__[0], quiet=2)",
)
#: Triggers every kind of fault once, so that no kernel is compiled during a measured command.
WARM_UP = Wait("warm up", "hunt --schedules 16 --count --jobs 1")


class WaitFailedError(Exception):
    """A timed command could not start or ended unexpectedly, so its time is meaningless."""


class Installation(NamedTuple):
    """A Ringscope installation to measure: its command, its Python, and a working folder."""

    name: str
    command: list[str]
    python: str
    folder: Path

    def seconds(self, wait: Wait) -> float:
        """Run a command and return its CPU time in seconds. Raises `WaitFailedError` on failure."""
        command = [self.python, "-c", wait.program] if wait.program else self.command
        before = _time_of_children()
        try:
            done = subprocess.run(
                [*command, *wait.arguments.split()], cwd=self.folder, env=timed_environment(),
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                text=True, errors="replace",
            )  # fmt: skip
        except OSError as error:
            raise WaitFailedError(f"{command[0]} cannot be started: {error.strerror}") from None
        # An uncaught exception also exits with 1, so the exit code alone is not enough.
        if done.returncode != wait.exit_code or "Traceback (most recent" in done.stderr:
            reason = (done.stderr.strip() or "it gave no reason").splitlines()[-1]
            raise WaitFailedError(f"{self.name} ended with exit code {done.returncode}: {reason}")
        return _time_of_children() - before


def _time_of_children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


def timed_environment() -> dict[str, str]:
    """Return the environment for timed commands.

    It omits the thread limit that Ringscope sets at start-up, and allows bytecode to be cached.
    """
    left_out = ("OPENBLAS_NUM_THREADS", "PYTHONDONTWRITEBYTECODE")
    return {name: value for name, value in os.environ.items() if name not in left_out}


def waits(bench: Bench) -> None:
    """Measure the CPU time of typical `ringscope` commands and scripts, as listed in `WAITS`.

    If `bench` has another installation or the course's C++ program, compare with it too.
    """
    ours = python_command("ringscope.cli")
    sides = [Installation("this installation", ours, sys.executable, bench.folder("waits"))]
    if other := bench.other:
        python = str(other.resolve().with_name("python"))
        sides.append(Installation(str(other), [str(other)], python, bench.folder("waits-other")))
    for side in sides:
        (side.folder / "busy.conf").write_text(busy())
        (side.folder / "large.conf").write_text(conf(1_000))
        side.seconds(BYTECODE)
        side.seconds(WARM_UP)
    for name, wait in WAITS.items():
        try:
            seconds = in_turns([partial(side.seconds, wait) for side in sides], bench.scale.waits)
        except WaitFailedError as failure:
            bench.miss(f"wait.{name}", str(failure))
        else:
            bench.add_sides(f"wait.{name}", "s", seconds, f"{wait.note}; processor time")
    if bench.reference is not None:
        for peers in bench.scale.versus:
            _compare_with_reference(bench, sides[0], bench.reference, peers)


def _compare_with_reference(
    bench: Bench, ours: Installation, reference: Reference, peers: int
) -> None:
    """Compare `ringscope run create.conf` with the course's C++ program, as whole processes."""
    (ours.folder / "create.conf").write_text(f"{conf(peers)}FANOUT: 1\n")
    run = partial(ours.seconds, Wait("", "run create.conf --no-recording"))
    folder = bench.folder(f"waits-reference-{peers}")
    try:
        pairs = [
            (bench.time(run), reference.run(peers, folder, bench.clock))
            for _ in range(bench.scale.waits)
        ]
    except (ReferenceFailedError, WaitFailedError) as failure:
        bench.miss(f"ratio.command.{peers}", str(failure))
        return
    bench.add(
        f"command.{peers}", "s", [our_time for our_time, _ in pairs], "ringscope run, whole process"
    )
    ratios = [reference_time / our_time for our_time, reference_time in pairs]
    bench.add(f"ratio.command.{peers}", "times", ratios, "both as whole processes")


def busy() -> str:
    """Return a scenario with 1,000 operations on 100 keys, and three crashes."""
    rng = random.Random(1)
    lines = [(30 + key // 5, f"CREATE k{key} v0") for key in range(100)]
    for number in range(1, 901):
        key = rng.randrange(100)
        action = f"READ k{key}" if rng.random() < 0.5 else f"UPDATE k{key} v{number}"
        lines.append((rng.randrange(55, 385), action))
    lines += [(133, "FAIL 3"), (133, "FAIL 4"), (200, "RESTART 3"), (266, "FAIL 7")]
    lines.sort(key=lambda line: line[0])
    return "MAX_NNB: 10\nTICKS: 400\n" + "".join(
        f"AT {tick} {action_text}\n" for tick, action_text in lines
    )
