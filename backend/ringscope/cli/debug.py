"""`ringscope debug`: replay a run of a student's C++ in a debugger, up to a chosen point."""

__lazy_modules__ = [
    "ringscope.analysis.runs.cpp_replay",
    "ringscope.peers.cpp.build",
    "ringscope.peers.cpp.code",
    "ringscope.peers.cpp.debugger",
    "ringscope.peers.cpp.folder",
    "ringscope.peers.python.loading.sources",
    "ringscope.simulation.rerun",
    "ringscope.simulation.run_name",
]

import os
import shlex
import shutil
from pathlib import Path
from typing import NamedTuple, cast

import click

from ringscope.analysis.runs.cpp_replay import Recording
from ringscope.cli.group import BadInput, main
from ringscope.cli.scenarios import load, takes_runs
from ringscope.peers.cpp.build import build
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.debugger import (
    LAUNCH,
    Stop,
    debugger_command,
    installed_debugger,
    write_replay,
)
from ringscope.peers.cpp.folder import folder_of
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.simulation.rerun import QueryError
from ringscope.simulation.run_name import RunName
from ringscope.support.system import missing_posix

#: This file marks an output folder as written by Ringscope, so it may be overwritten.
_MARKER_FILE = "RINGSCOPE_SEED"


@main.command()
@takes_runs()
@click.option(
    "--tick",
    type=click.IntRange(0),
    help="Stop at this tick, during the turn of the peer given by --peer.",
)
@click.option(
    "--peer", type=click.IntRange(1), help="Stop in this peer's code. Use it with --tick."
)
@click.option(
    "--at", metavar="PLACE", help="Stop at this function, or at FILE:LINE. Use it with --tick."
)
@click.option(
    "--message",
    metavar="ID",
    help="Stop where your code handles the message with this id, such as 100m5.",
)
@click.option(
    "--debugger",
    type=click.Choice(["gdb", "lldb", "none"]),
    help=(
        'Start this debugger (default: whichever is installed). With "none", Ringscope only '
        "writes the files that replay the run. You can then debug in VS Code, for example."
    ),
)
@click.option(
    "--out",
    type=click.Path(file_okay=False, path_type=Path),
    default="runs/debug",
    show_default=True,
    help="Write the compiled program and its replay to this folder.",
)
def debug(
    name: RunName,
    tick: int | None,
    peer: int | None,
    at: str | None,
    message: str | None,
    debugger: str | None,
    out: Path,
) -> None:
    """Debug your C++ code in gdb or lldb.

    The debugger stops in a peer's turn, at a message, or at the first crash.

    \b
    ringscope debug my-mp2/ --tick 122 --peer 3
    ringscope debug read --node my-mp2/ --message 150s2
    ringscope debug update --node my-mp2/
    """
    target = _Target(tick, peer, at, message)
    target.check()
    if refusal := missing_posix("debugging C++"):
        raise BadInput(refusal)
    debugger = _choose_debugger(debugger)
    _check_output_folder(out)
    [scenario] = load([name], examined=False)
    try:
        recording = Recording(name.inputs, tick, message)
        stop = target.find_stop(recording)
    except QueryError as error:
        raise BadInput(str(error)) from None
    code = cast(CppCode, scenario.code)
    sources = cast("NodeSources", code.sources)
    out.mkdir(parents=True, exist_ok=True)
    (out / _MARKER_FILE).touch()
    home = _source_folder(sources, name.files[-1].path, out)
    write_replay(recording.replay(stop), build(code.name, sources, home).program, out)
    click.echo(_describe(stop))
    if at:
        click.echo(f"If the peer does not reach {at} in that turn, the run continues to the end.")
    if earlier := [crash for crash in recording.crashes if crash.tick < stop.tick]:
        click.echo(
            f"There is an earlier crash at tick {earlier[0].tick}, so the debugger stops there "
            "first. Type `continue` to go on."
        )
    if debugger == "none":
        click.echo(f"For VS Code, copy {shlex.quote(str(out / LAUNCH))} into the folder .vscode.")
        return
    os.chdir(out)
    # Replace this process, so that Ctrl-C reaches only the debugger.
    os.execvp(debugger, debugger_command(debugger))


class _Target(NamedTuple):
    """The options that say where the debugger stops. Without any, it stops at the first crash."""

    tick: int | None
    peer: int | None
    at: str | None
    message: str | None

    def check(self) -> None:
        """Raise `UsageError` if the options do not fit together, or `at` is malformed."""
        has_tick = self.tick is not None
        has_peer = self.peer is not None
        if has_tick != has_peer or (self.at and not has_tick) or (self.message and has_peer):
            raise click.UsageError(
                "these options cannot be used like this; use --tick with --peer (--at is "
                "optional), or --message alone, or none of these options"
            )
        if self.at and (not self.at.isprintable() or "'" in self.at or '"' in self.at):
            raise click.UsageError(
                "--at must be a function name or a source line, such as MP1Node.cpp:120"
            )

    def find_stop(self, recording: Recording) -> Stop:
        if self.tick is not None and self.peer is not None:
            return recording.stop_at_turn(self.tick, self.peer, self.at)
        if self.message:
            return recording.stop_at_message()
        return recording.stop_at_crash()


def _choose_debugger(named: str | None) -> str:
    debugger = named or installed_debugger()
    if debugger is None or not (debugger == "none" or shutil.which(debugger)):
        raise BadInput(f"{debugger or 'gdb or lldb'} is not installed on this machine; install it")
    return debugger


def _check_output_folder(out: Path) -> None:
    has_files = out.exists() and any(out.iterdir())
    if has_files and not (out / _MARKER_FILE).exists():
        raise BadInput(
            f"{out} contains files that Ringscope did not write; choose another folder with --out"
        )


def _describe(stop: Stop) -> str:
    where = f"at {stop.location}" if stop.location else "at the crash"
    return (
        f"The debugger stops {where}, in the turn of peer {stop.peer} at tick {stop.tick}. You "
        "can use the variables ringscope_tick and ringscope_peer in the conditions of your own "
        "breakpoints."
    )


def _source_folder(sources: NodeSources, named: Path, out: Path) -> Path:
    """Return a folder in which the debugger can find the files of `sources`.

    `named` is the path that the user gave, and normally leads to the student's own folder. For a
    zip file or an older version of the code, the files are copied into `out` instead.
    """
    if home := folder_of(sources, named):
        return home.resolve()
    copy = out.resolve() / "sources"
    sources.write(copy)
    return copy
