"""Executors (`--jobs`, `--dask`) and progress bars for commands that take a long time."""

__lazy_modules__ = ["concurrent.futures", "rich.progress", "ringscope.support.parallel.pool"]

import sys
from collections.abc import Callable, Iterator
from concurrent.futures import Executor
from contextlib import ExitStack, contextmanager
from time import monotonic
from typing import Any

import click
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeRemainingColumn

from ringscope import __version__
from ringscope.cli.group import BadInput, console_on
from ringscope.support.parallel.map import Task
from ringscope.support.parallel.pool import ProcessPool

#: Seconds until `late_progress` shows its bar.
_BAR_DELAY_SECONDS = 0.4

dask_option = click.option(
    "--dask",
    metavar="ADDRESS",
    help=(
        "Run on the Dask cluster at this address, such as tcp://scheduler:8786, instead of in "
        "local processes."
    ),
)


@contextmanager
def open_executor(processes: int, dask: str | None = None) -> Iterator[Executor | None]:
    """Provide an executor for a `with` block, or None if the work should stay in this process.

    - If `dask` is an address, the executor uses that Dask cluster.
    - If `processes` is above 1, it is a process pool. Even busy workers end with the block.
    - Otherwise the result is None.
    """
    if dask is not None:
        with _cluster(dask) as executor:
            yield executor
    elif processes > 1:
        with ProcessPool(processes) as pool:
            for _ in range(pool.processes):
                # This dummy task starts a worker while the command is still preparing its work.
                pool.submit(int)
            yield pool
    else:
        yield None


@contextmanager
def _cluster(address: str) -> Iterator[Executor]:
    try:
        from distributed import Client
    except ImportError:
        raise BadInput("--dask needs Dask; install it with: pip install distributed") from None
    try:
        client = Client(address, timeout="10s")
    except (OSError, ValueError) as error:
        raise BadInput(f"no Dask cluster answers at {address} ({error})") from None
    with client:
        executor = client.get_executor()
        # This fails on another release. Release 0.6, or a machine without Ringscope, cannot even
        # unpickle the call.
        if Task(executor, int).future.exception() is not None:
            raise BadInput(
                f"the Dask cluster at {address} cannot run Ringscope {__version__}; "
                "install that release on its scheduler and all its workers"
            )
        yield executor


@contextmanager
def progress(
    title: str, total: int, shown: bool = True, done: int = 0
) -> Iterator[Callable[[], object]]:
    """Show a progress bar during a `with` block, and provide a function that advances it one step.

    The bar starts at `done` of `total` steps. It is drawn only if `shown` is true and stderr is a
    terminal.
    """
    if not shown or sys.stderr is None or not sys.stderr.isatty():
        yield lambda: None
        return
    columns = (
        TextColumn("{task.description}"), BarColumn(), MofNCompleteColumn(), TimeRemainingColumn(),
    )  # fmt: skip
    # If stdout is a file or a pipe, Rich must not redirect it to the terminal above the bar.
    options: dict[str, Any] = {"transient": True, "redirect_stdout": sys.stdout.isatty()}
    with Progress(*columns, console=console_on(sys.stderr), **options) as bar:
        task = bar.add_task(title, total=total, completed=done)
        yield lambda: bar.advance(task)


@contextmanager
def late_progress(title: str, total: int) -> Iterator[Callable[[], object]]:
    """Provide a function that advances a progress bar, which appears only after a short delay.

    The delay spares short commands the import of Rich, which takes as long as a course scenario.
    """
    due = monotonic() + _BAR_DELAY_SECONDS
    steps = 0
    advance_bar: Callable[[], object] | None = None

    def advance() -> None:
        nonlocal advance_bar, steps
        steps += 1
        if advance_bar:
            advance_bar()
        elif monotonic() > due:
            advance_bar = bars.enter_context(progress(title, total, done=steps))

    with ExitStack() as bars:
        yield advance
