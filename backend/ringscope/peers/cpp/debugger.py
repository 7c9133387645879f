"""Replay a run of a C++ solution under gdb or lldb.

The C++ process receives all its requests through one pipe. A recording of these requests, called
the *tape*, therefore repeats the run without Ringscope. Breakpoint conditions use the C++ variables
`ringscope_tick`, `ringscope_peer` and `ringscope_message`.
"""

import json
import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import NamedTuple

from ringscope.support.system import TOOLCHAIN

#: The names of the executable, the VS Code configuration and the scripts of a replay.
PROGRAM = "peers"
LAUNCH = "launch.json"
SCRIPTS: Mapping[str, str] = {"gdb": "stop.gdb", "lldb": "stop.lldb"}


class Stop(NamedTuple):
    """The tick, peer and code location at which the debugger should stop.

    Attributes:
        location: A function name or `FILE:LINE`. If it is empty, the debugger stops at a crash.
        message: If given, stop only while the peer handles the message with this inbox index.
        function: For a crash, the student's function in which it happens.
    """

    tick: int
    peer: int
    location: str
    message: int | None = None
    function: str = ""

    @property
    def condition(self) -> str:
        """The breakpoint condition, such as `ringscope_tick == 122 && ringscope_peer == 3`."""
        values = {"tick": self.tick, "peer": self.peer, "message": self.message}
        return " && ".join(f"ringscope_{k} == {v}" for k, v in values.items() if v is not None)


class Replay(NamedTuple):
    """The data needed to repeat a run in a debugger, up to the point `stop`.

    Attributes:
        tape: All requests that Ringscope sent to the C++ process during the run.
        conf: The configuration text that the student's `Params` class reads.
        ends_loops: Whether the driver must abort endless loops, as it did in the original run.
    """

    tape: bytes
    seed: int
    conf: str
    stop: Stop
    ends_loops: bool


def write_replay(replay: Replay, program: Path, folder: Path) -> None:
    """Write the executable, its recorded input and the debugger scripts into `folder`."""
    stop = replay.stop
    (folder / PROGRAM).unlink(missing_ok=True)  # A debugger may still have the file open.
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
    """Return the command line that replays a run in the debugger `name`, "gdb" or "lldb".

    Run it in the folder that `write_replay` has filled.
    """
    script = ["-quiet", "-x"] if name == "gdb" else ["--source"]
    return [name, *script, SCRIPTS[name], f"./{PROGRAM}"]


def installed_debugger() -> str | None:
    """Return "gdb" or "lldb", preferring the platform's default, or None if both are missing."""
    for name in (TOOLCHAIN.debugger, *SCRIPTS):
        if shutil.which(name):
            return name
    return None


def _launch(folder: Path, breakpoints: Mapping[str, list[str]]) -> str:
    """Return the text of `launch.json` for the VS Code extensions C/C++ and CodeLLDB."""
    both = {"request": "launch", "program": str(folder / PROGRAM), "cwd": str(folder)}
    # Setup commands run before the extension loads the program.
    setup = ["-enable-pretty-printing", f'file "{folder / PROGRAM}"', *breakpoints["gdb"]]
    configurations = [
        {"name": "Ringscope (gdb)", "type": "cppdbg", **both, "MIMode": "gdb",
         "unknownBreakpointHandling": "stop",  # Otherwise it looks like an exception.
         "setupCommands": [{"text": command} for command in setup]},
        {"name": "Ringscope (lldb)", "type": "lldb", **both, "preRunCommands": breakpoints["lldb"]},
    ]  # fmt: skip
    return json.dumps({"version": "0.2.0", "configurations": configurations}, indent=2) + "\n"
