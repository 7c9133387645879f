"""Compare a server that is full of the largest allowed runs with one that is full of small runs."""

import re
from collections.abc import Callable
from contextlib import ExitStack, closing
from functools import partial
from pathlib import Path

from ringscope.benchmarks.browser import ask, start_run, started
from ringscope.benchmarks.measure import Bench, in_turns
from ringscope.server.limits import ServerLimits
from ringscope.server.storage.storage import Storage
from ringscope.server.storage.stored_run import new_run
from ringscope.simulation.inputs import RunInputs

_SMALL = "MAX_NNB: 10\nTICKS: 10000\n"
_REQUESTS = 15


def stored_runs(bench: Bench) -> None:
    """Measure how much more a list, a new run and the server's memory cost with large stored runs.

    Each new run also deletes the oldest one, because the server is at its limit.
    """
    limits = ServerLimits()
    width = limits.upload // limits.timeline - 1
    lines = (f"AT {tick} CREATE k{tick} ".ljust(width, "v") for tick in range(1, limits.timeline))
    texts = {"large": _SMALL + "\n".join(lines), "small": _SMALL}
    with ExitStack() as stack:
        folders = [_fill(bench.folder(name), text, limits) for name, text in texts.items()]
        servers = [stack.enter_context(started(folder)) for folder in folders]
        requests: dict[str, list[Callable[[], object]]] = {
            "list": [partial(ask, f"{address}/api/runs") for address, _ in servers],
            "start": [partial(start_run, address, 10, 700, paused=True) for address, _ in servers],
        }
        note = f"with {limits.stored_runs:,} runs of the largest size, relative to small runs"
        for name, sides in requests.items():
            seconds = in_turns([partial(bench.time, side) for side in sides], _REQUESTS)
            ratios = [large / small for large, small in zip(*seconds, strict=True)]
            bench.add(f"stored.{name}", "times", ratios, f"time {note}")
        large, small = (_peak_kilobytes(process) for _, process in servers)
        bench.add("stored.memory", "times", [large / small], f"peak memory {note}")


def _fill(folder: Path, text: str, limits: ServerLimits) -> Path:
    inputs = RunInputs("stored", text, 1)
    with closing(Storage(folder)) as storage:
        for _ in range(limits.stored_runs):
            storage.add_run(new_run(inputs))
    return folder


def _peak_kilobytes(process: int) -> int:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[0])
