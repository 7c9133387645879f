"""Compare how long a new user waits for the first live frame, in HEAD and in another commit.

    python -m ringscope.benchmarks.first_start COMMIT [ROUNDS]

Run this in a clone, after `make test`, which installs the Socket.IO client. Each round clones both
commits, with an empty cache of kernels, and times:

- `first`: from `git clone`, through `make run`, until the page and a frame have arrived.
- `result`: from `git clone`, until the course's READ test has run to its end and is graded.
- `later`: like `first`, for a second `make run`, when everything is built.
- `worker`: the first run that needs a worker process, until its request is answered.

The caches of pip, uv and npm are left as they are. PYTHON and PATH choose the tools, as for make.
"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections import defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from ringscope.benchmarks.browser import CannotMeasureError, Viewer, ask, start_run
from ringscope.server.limits import MAX_LOCAL_PEERS

_LATER_STARTS = 5


@contextmanager
def _make_run(clone: Path, environment: dict[str, str]) -> Iterator[str]:
    """Run `make run`, and yield the server's URL once the page and a live frame have arrived."""
    with subprocess.Popen(
        ["make", "run", "PORT=0"], cwd=clone, env=environment, text=True, start_new_session=True,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
    ) as make:  # fmt: skip
        assert make.stdout is not None
        try:
            output = ""
            while not (found := re.search(r"is at (http://[^/]+)/runs/(\w+)", output)):
                if not (line := make.stdout.readline()):
                    raise CannotMeasureError(f"make run has failed:\n{output}")
                output += line
            ask(found[1])
            viewer = Viewer(found[1])
            viewer.send("watch", run=found[2])
            viewer.receive('42["frame"')
            viewer.socket.close()
            yield found[1]
        finally:
            os.killpg(make.pid, signal.SIGINT)
            make.communicate()


class _Checkout:
    """A new clone of `commit` in `folder`, with the measured `seconds` of each kind of start."""

    def __init__(self, commit: str, folder: Path) -> None:
        self._clone = folder / "clone"
        self._environment = {**os.environ, "NUMBA_CACHE_DIR": str(folder / "kernels")}
        run = partial(subprocess.run, check=True, capture_output=True, env=self._environment)
        began = time.perf_counter()
        run(["git", "clone", "--no-checkout", ".", self._clone])
        run(["git", "checkout", commit], cwd=self._clone)
        self.seconds: dict[str, list[float]] = defaultdict(list)
        with _make_run(self._clone, self._environment) as address:
            self.seconds["first"].append(time.perf_counter() - began)
            finished = start_run(address, 10, 700, tick=700)
            if not json.loads(ask(f"{address}/api/runs/{finished}/grade"))["final"]:
                raise CannotMeasureError("the finished run has no final grade")
            self.seconds["result"].append(time.perf_counter() - began)
        run(["make", "setup"], cwd=self._clone)

    def start_again(self) -> None:
        began = time.perf_counter()
        with _make_run(self._clone, self._environment) as address:
            ready = time.perf_counter()
            start_run(address, MAX_LOCAL_PEERS + 1, 700, paused=True)
            self.seconds["worker"].append(time.perf_counter() - ready)
            self.seconds["later"].append(ready - began)


def _main(commit: str, rounds: str = "3") -> None:
    for _ in range(int(rounds)):
        with TemporaryDirectory() as here, TemporaryDirectory() as there:
            sides = _Checkout("HEAD", Path(here)), _Checkout(commit, Path(there))
            for side in sides * _LATER_STARTS:
                side.start_again()
        for name in sides[0].seconds:
            ours, theirs = (median(side.seconds[name]) for side in sides)
            print(
                f"{name:7}{ours:7.2f} s, {ours / theirs:.2f} times the {theirs:.2f} s of {commit}"
            )


if __name__ == "__main__":
    if len(sys.argv) not in (2, 3):
        sys.exit(__doc__)
    try:
        _main(*sys.argv[1:])
    except (CannotMeasureError, subprocess.CalledProcessError) as error:
        print(f"Not measured: {error}", file=sys.stderr)
        sys.exit(2)
