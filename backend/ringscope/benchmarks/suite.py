"""List and run all benchmarks.

To add a benchmark, write a function that takes a `Bench`, and add it to `BENCHMARKS`.
"""

import os
import platform
import sysconfig
from collections.abc import Callable, Iterable, Sequence
from pathlib import Path
from tempfile import TemporaryDirectory

import numpy as np

from ringscope import __version__
from ringscope.benchmarks import (
    abuse,
    browser,
    bugs,
    injection,
    lecture,
    membership,
    results,
    search,
    solutions,
    stored_runs,
    waits,
    whole_runs,
)
from ringscope.benchmarks.measure import DOCUMENTED, FULL, Bench, BenchmarkResults, Machine, Scale
from ringscope.benchmarks.reference import Reference, ReferenceFailedError
from ringscope.support.kernel import uncompiled_notice

#: The function and description of each benchmark, by name, in the order in which they run.
BENCHMARKS: dict[str, tuple[Callable[[Bench], None], str]] = {
    "scenario": (whole_runs.scenario, "whole runs of create.conf"),
    "store": (whole_runs.store, "the store, compared with the reference"),
    "campaign": (whole_runs.campaign, "grading many seeds on all cores"),
    "membership": (membership.membership, "membership, for several group sizes"),
    "operations": (whole_runs.operations, "the store, operations per second"),
    "grading": (whole_runs.grading, "grading with several seeds"),
    "logs": (whole_runs.logs, "grading logs"),
    "results": (results.results, "the results of runs with many faults"),
    "search": (search.search, "the search for failures"),
    "nodes": (search.nodes, "nodes written in Python"),
    "bugs": (bugs.bugs, "the failure search, on known bugs"),
    "mutants": (bugs.mutants, "the failure search, on randomly added bugs"),
    "alarms": (bugs.alarms, "the failure search, on correct nodes"),
    "frames": (browser.frames, "building frames for the dashboard"),
    "viewers": (browser.viewers, "a server with many viewers"),
    "lecture": (lecture.lecture, "a lecture with many phones"),
    "abuse": (abuse.abuse, "a server that is flooded with requests"),
    "stored": (stored_runs.stored_runs, "a server that has stored many large runs"),
    "injection": (injection.injection, "adding many actions to a live run"),
    "rewind": (browser.rewind, "jumping to other ticks"),
    "page": (browser.page, "the dashboard in a browser"),
    "cold": (whole_runs.cold, "the start-up time of commands"),
    "waits": (waits.waits, "whole commands"),
    "solutions": (solutions.solutions, "grading C++, compared with the course's scripts"),
    "stages": (whole_runs.stages, "the time that a run spends in each module"),
}
#: These take several minutes each, or a gigabyte of disk, and run only if they are named.
ON_REQUEST = ("bugs", "mutants", "alarms", "stored")
LEFT_OUT = "left out by --only"
NO_REFERENCE = "no --reference was given; pass the path of your build of the course's Application"


def run_suite(
    names: Iterable[str],
    scale: Scale,
    reference: Reference | None = None,
    reference_9000: Reference | None = None,
    announce: Callable[[str], object] = lambda about: None,
    other: Path | None = None,
    solution_folders: Sequence[Path] = (),
) -> BenchmarkResults:
    """Run the named benchmarks. A benchmark that fails is reported as missing, and the rest go on.

    Args:
        reference: The course's C++ program to compare with, if any.
        reference_9000: The same program, built to perform 9,000 creates.
        announce: Called with the description of each benchmark before it starts.
        other: The `ringscope` command of another installation. The benchmarks `waits`, `rewind` and
            `page` compare with it.
        solution_folders: The C++ solutions that the benchmark `solutions` grades.
    """
    with TemporaryDirectory(prefix="ringscope-bench-") as scratch:
        bench = Bench(scale, Path(scratch), reference, reference_9000, other=other)
        bench.solutions = solution_folders
        chosen = set(names)
        if left_out := [name for name in BENCHMARKS if name not in {*chosen, *ON_REQUEST}]:
            bench.miss(", ".join(left_out), LEFT_OUT)
        if reference is None and chosen & {"scenario", "store", "campaign"}:
            bench.miss("ratios", NO_REFERENCE)
        for name, (measure, description) in BENCHMARKS.items():
            if name in chosen:
                announce(description)
                try:
                    measure(bench)
                except (
                    ReferenceFailedError,
                    browser.CannotMeasureError,
                    waits.WaitFailedError,
                ) as failure:
                    bench.miss(name, str(failure))
                except Exception as failure:  # For example, the browser has crashed.
                    bench.miss(name, f"{type(failure).__name__}: {failure}".splitlines()[0])
    ratios = {
        figure.name.removeprefix("ratio."): figure.median
        for figure in bench.figures
        if figure.name.startswith("ratio.")
    }
    return BenchmarkResults(
        ratios,
        bench.figures,
        machine(),
        bench.missing,
        scale not in (FULL, DOCUMENTED),
        __version__,
    )


def machine() -> Machine:
    """Return a description of this machine."""
    try:
        lines = Path("/proc/cpuinfo").read_text().splitlines()
    except OSError:
        lines = []
    names = (line.partition(":")[2].strip() for line in lines if line.startswith("model name"))
    return Machine(
        cores=os.cpu_count() or 1,
        memory=round(membership.total_memory() / 1e9, 1),
        processor=next(names, platform.processor() or platform.machine()),
        system=platform.system(),
        python=interpreter(),
        numpy=np.__version__,
        compiled=uncompiled_notice() is None,
    )


def interpreter() -> str:
    """Return Python's version, and which optimisations it was built with.

    Profile-guided and link-time optimisation make the store a fifth to a third faster.
    """
    version = platform.python_version()
    arguments = sysconfig.get_config_var("CONFIG_ARGS")
    if arguments is None:  # Windows does not record the build flags.
        return version
    flags = {"PGO": "--enable-optimizations", "LTO": "--with-lto"}
    built = [name for name, flag in flags.items() if flag in arguments]
    # Debian optimises its Python without these flags, so their absence proves nothing.
    return f"{version} with {' and '.join(built)}" if built else version
