"""Where a command does long work (`--jobs`, `--dask`), and its progress bar on stderr."""

import sys
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from time import monotonic
from typing import TYPE_CHECKING, Any

import click

from ringscope import __version__
from ringscope.cli.group import BadInput, console_on
from ringscope.compat import same_release

if TYPE_CHECKING:
    from concurrent.futures import Executor

#: Seconds that nobody needs a progress bar for.
_UNNOTICED = 0.4

dask_option = click.option(
    "--dask",
    metavar="ADDRESS",
    help="Use this Dask cluster instead, such as tcp://scheduler:8786.",
)


@contextmanager
def open_executor(processes: int, dask: str | None = None) -> "Iterator[Executor | None]":
    """Return a context with the executor of `--jobs` and `--dask`; None for this process alone.

    Its processes end with the context, whatever they are doing.
    """
    if dask is not None:
        with _cluster(dask) as executor:
            yield executor
    elif processes > 1:
        from ringscope.parallel.pool import ProcessPool

        with ProcessPool(processes) as pool:
            for _ in range(pool.processes):
                pool.submit(int)  # starts one, while the command still prepares its work
            yield pool
    else:
        yield None


@contextmanager
def _cluster(address: str) -> "Iterator[Executor]":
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
        # Release 0.6, and a machine without Ringscope, cannot even unpack this call.
        if executor.submit(same_release(int)).exception() is not None:
            raise BadInput(
                f"the Dask cluster at {address} cannot run Ringscope {__version__}; "
                "install that release on its scheduler and all its workers"
            )
        yield executor


@contextmanager
def progress(
    title: str, total: int, shown: bool = True, done: int = 0
) -> Iterator[Callable[[], object]]:
    """Return a context with a function to call after each of `total` steps; draws a bar if stderr
    is a terminal.
    """
    if not shown or sys.stderr is None or not sys.stderr.isatty():
        yield lambda: None
        return
    from rich.progress import (
        BarColumn,
        MofNCompleteColumn,
        Progress,
        TextColumn,
        TimeRemainingColumn,
    )

    columns = (
        TextColumn("{task.description}"), BarColumn(), MofNCompleteColumn(), TimeRemainingColumn(),
    )  # fmt: skip
    # Results that go to a file must not be drawn above the bar.
    options: dict[str, Any] = {"transient": True, "redirect_stdout": sys.stdout.isatty()}
    with Progress(*columns, console=console_on(sys.stderr), **options) as bar:
        task = bar.add_task(title, total=total, completed=done)
        yield lambda: bar.advance(task)


@contextmanager
def late_progress(title: str, total: int) -> Iterator[Callable[[], object]]:
    """Like `progress`, for steps that are short: the bar appears once they have taken a while.

    Importing what draws it takes as long as a run of the course.
    """
    due, steps = monotonic() + _UNNOTICED, 0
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
