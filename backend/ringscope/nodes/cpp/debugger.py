"""Replays a run under gdb or lldb.

The driver's only input is its pipe.  So what Ringscope has sent through that, the *tape*, plays the
run again without Ringscope.  The driver's variables `ringscope_tick`, `ringscope_peer` and
`ringscope_message` let a breakpoint choose its moment.
"""

import json
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from ringscope.system import TOOLCHAIN

#: The files that `write_replay` makes, beside the driver's settings.
PROGRAM, LAUNCH = "peers", "launch.json"
SCRIPTS: Mapping[str, str] = {"gdb": "stop.gdb", "lldb": "stop.lldb"}


class Stop(NamedTuple):
    """Where a debugger stops: at `location`, a function or `FILE:LINE`; empty: at a crash.

    message: the place in the peer's inbox of the message that it must be handling.
    function: of a crash, the student's function in which it happens.
    """

    tick: int
    peer: int
    location: str
    message: int | None = None
    function: str = ""

    @property
    def condition(self) -> str:
        """The condition of its breakpoint."""
        values = {"tick": self.tick, "peer": self.peer, "message": self.message}
        return " && ".join(f"ringscope_{k} == {v}" for k, v in values.items() if v is not None)


class Replay(NamedTuple):
    """All that a run needs to `stop` in a debugger; `conf`: what the student's `Params` reads.

    ends_loops: whether a call that never returns has to be ended, as it was in the run.
    """

    tape: bytes
    seed: int
    conf: str
    stop: Stop
    ends_loops: bool


def write_replay(replay: Replay, program: Path, folder: Path) -> None:
    """Fill `folder` with the program, its input, and the files that make each debugger stop."""
    stop = replay.stop
    (folder / PROGRAM).unlink(missing_ok=True)  # a debugger may still have it open
    shutil.copy(program, folder / PROGRAM)
    if (symbols := program.with_suffix(".dwarf")).exists():
        shutil.copy(symbols, folder / f"{PROGRAM}.dSYM")
    (folder / "tape").write_bytes(replay.tape)
    settings = {"SEED": replay.seed % 2**64, "SHOWN": stop.tick, "PATIENT": not replay.ends_loops}
    texts = {f"RINGSCOPE_{name}": f"{value:d}" for name, value in settings.items()}
    breakpoints: dict[str, list[str]] = {"gdb": [], "lldb": []}
    if stop.location:
        file, _, line = stop.location.rpartition(":")
        where = f"--name '{stop.location}'"
        if line.isdecimal():
            where = f"--file '{file}' --line {line}"
        breakpoints["gdb"] = [f"tbreak {stop.location} if {stop.condition}"]
        breakpoints["lldb"] = [f"breakpoint set {where} --condition '{stop.condition}'"]
    frame = [f"frame function {stop.function}"] if stop.function else []
    scripts = {
        "gdb": ["set startup-with-shell off", *breakpoints["gdb"], "run", *frame],
        "lldb": [*breakpoints["lldb"], "run", "thread backtrace --count 12"],
    }
    texts |= {SCRIPTS[name]: "\n".join([*lines, ""]) for name, lines in scripts.items()}
    texts |= {"course.conf": replay.conf, LAUNCH: _launch(folder.resolve(), breakpoints)}
    for name, text in texts.items():
        (folder / name).write_text(text, "utf-8")


def debugger_command(name: str) -> list[str]:
    """Return the command that starts a debugger in the folder of `write_replay`."""
    script = ["-quiet", "-x"] if name == "gdb" else ["--source"]
    return [name, *script, SCRIPTS[name], f"./{PROGRAM}"]


def installed_debugger() -> str | None:
    """Return the name of the system's own debugger if it is installed, else of the other one."""
    return next(filter(shutil.which, (TOOLCHAIN.debugger, *SCRIPTS)), None)


def _launch(folder: Path, breakpoints: Mapping[str, list[str]]) -> str:
    """Return the configurations for VS Code's extensions C/C++ and CodeLLDB."""
    both = {"request": "launch", "program": str(folder / PROGRAM), "cwd": str(folder)}
    # Setup commands run before the extension loads the program.
    setup = ["-enable-pretty-printing", f'file "{folder / PROGRAM}"', *breakpoints["gdb"]]
    configurations = [
        {"name": "Ringscope (gdb)", "type": "cppdbg", **both, "MIMode": "gdb",
         "unknownBreakpointHandling": "stop",  # else it shows our breakpoint as an exception
         "setupCommands": [{"text": one} for one in setup]},
        {"name": "Ringscope (lldb)", "type": "lldb", **both, "preRunCommands": breakpoints["lldb"]},
    ]  # fmt: skip
    return json.dumps({"version": "0.2.0", "configurations": configurations}, indent=2) + "\n"
