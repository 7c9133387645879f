"""Run the examples of a page, and write what they print beneath them.

The examples of a page run in order, in one empty folder: first the commands, then the Python.

- In a `console` block, lines that begin with `$ ` are commands, and all others their output.
- A `python` block runs if an `output` block follows it.
- Other blocks, such as `sh`, do not run: they install, serve, or need the reader's own files.

A comment on the line above a block says more about it:

- `<!-- file NAME -->`, `<!-- append NAME -->`: the reader saves the block in that file.
- `<!-- folder NAME PATH... -->`: the reader has a folder with the files at these PATHs.
- `<!-- lines :6 -2: -->`: show only these slices of the last command's output.
- `<!-- refused -->`: the commands are meant to end with exit code 2.
"""

import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from textwrap import fill

from ringscope.benchmarks.browser import serving

#: A page whose examples name this address gets a server.
SERVER = "http://127.0.0.1:5000"
WIDTH = 100
_BLOCK = re.compile(
    r"^(?:<!-- (?P<note>file|folder|append|lines|refused) ?(?P<words>[^\n]*?) ?-->\n)?"
    r"```(?P<language>\w*)\n(?P<code>.*?)^```\n(?:\n```output\n(?P<output>.*?)^```\n)?",
    re.DOTALL | re.MULTILINE,
)
#: A command goes on after a backslash or a pipe.
_COMMAND = re.compile(r"^\$ ((?:.*[\\|]\n)*.*)", re.MULTILINE)
#: Durations, and the names that a server draws, differ each time and make no output stale.
_VARYING = re.compile(r'\b[\d.]+ s\b|"(?:id|run|job|parent)": ?"[\w-]+"|"seconds": ?[\d.]+')
_END = "\x1e"


class ExampleError(Exception):
    """An example has failed."""


def with_outputs(page: str) -> str:
    """Return a page with the outputs that its examples have now."""
    blocks = list(_BLOCK.finditer(page))
    shell = "".join(map(_as_shell, blocks))
    python = "".join(
        f"{block['code']}\nprint(end='{_END}0{_END}')\n"
        for block in blocks
        if block["output"] is not None
    )
    with ExitStack() as stack:
        folder = Path(stack.enter_context(TemporaryDirectory()))
        address = SERVER
        if SERVER in shell + python:
            address = stack.enter_context(serving(folder / "instance"))
        commands = _run("bash", shell, folder, address)
        scripts = _run(sys.executable, python, folder, address)
        return _BLOCK.sub(lambda block: _renewed(block, commands, scripts), page)


def _as_shell(block: re.Match[str]) -> str:
    """Return what the reader does with a block in the shell."""
    if block["note"] in ("file", "append"):
        into = ">" if block["note"] == "file" else ">>"
        folder = f"mkdir -p {Path(block['words']).parent}"
        return f"{folder} && printf %s {shlex.quote(block['code'])} {into} {block['words']}\n"
    if block["note"] == "folder":
        name, *parts = block["words"].split()
        paths = (Path(__file__).parents[2] / part for part in parts)
        sources = shlex.join(f"{path}/." if path.is_dir() else str(path) for path in paths)
        return f"mkdir -p {name} && cp -R {sources} {name}\n"
    if block["language"] != "console":
        return ""
    # `echo $?` is an example, too, so the mark hands the exit code on.
    mark = f"code=$?; printf '{_END}%s{_END}' $code; (exit $code)"
    return "".join(f"{command}\n{mark}\n" for command in _COMMAND.findall(block["code"]))


def _run(program: str, script: str, folder: Path, address: str) -> Iterator[tuple[str, int]]:
    """Yield the output and the exit code of each part of a script."""
    (folder / "script").write_text(script.replace(SERVER, address), encoding="utf-8")
    (folder / "work").mkdir(exist_ok=True)
    settings = {
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
        "COLUMNS": str(WIDTH),
        "NO_COLOR": "1",
        "PYTHONUNBUFFERED": "1",
    }
    printed = subprocess.run(
        [program, folder / "script"],
        cwd=folder / "work",
        env=os.environ | settings,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        check=False,
    ).stdout
    *parts, rest = printed.replace(address, SERVER).split(_END)
    yield from zip(parts[::2], map(int, parts[1::2]), strict=True)
    raise ExampleError(f"an example ended its script:\n{rest}")


def _renewed(
    block: re.Match[str], commands: Iterator[tuple[str, int]], scripts: Iterator[tuple[str, int]]
) -> str:
    """Return a block with its new output, or as it is if only `_VARYING` text differs."""
    slices = block["words"].split() if block["note"] == "lines" else [":"]
    if block["output"] is not None:
        part = "output"
        new = _shown(next(scripts)[0], slices)
    elif block["language"] == "console":
        part = "code"
        new = ""
        typed = _COMMAND.findall(block["code"])
        for number, command in enumerate(typed, 1):
            output, code = next(commands)
            if (code > 1) != (block["note"] == "refused"):
                raise ExampleError(f"`{command}` ended with exit code {code}:\n{output}")
            new += f"$ {command}\n{_shown(output, slices if number == len(typed) else [':'])}"
    else:
        return block[0]
    if _VARYING.sub("", new) == _VARYING.sub("", block[part]):
        return block[0]
    start, end = (offset - block.start() for offset in block.span(part))
    return block[0][:start] + new + block[0][end:]


def _shown(output: str, slices: list[str]) -> str:
    """Return slices of an output with `...` for the rest, and its prose wrapped."""
    lines = [line.rstrip() for line in output.rstrip().splitlines()]
    kept: set[int] = set()
    for span in slices:
        start, stop = (int(end) if end else None for end in span.split(":"))
        kept.update(range(len(lines))[start:stop])
    shown = ""
    for number, line in enumerate(lines):
        if number in kept:
            shown += f"{_wrapped(line)}\n"
        elif number == 0 or number - 1 in kept:
            shown += "...\n"
    return shown


def _wrapped(line: str) -> str:
    if len(line) <= WIDTH or line[0] in "┏┃┡│├└":
        return line
    head = re.match(r"[*x> ?] tick +\d+  | *", line)  # a step of `why` hangs behind its tick
    indent = " " * len(head[0]) if head else ""
    return fill(
        line, WIDTH, subsequent_indent=indent, break_long_words=False, break_on_hyphens=False
    )
