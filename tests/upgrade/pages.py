"""Follow a page of a release's manual as its reader would: first the commands, then the Python.

`docs/tools/examples.py` describes the blocks of a page. The commands in `sh` blocks, which are
shown without their output, run here too. A notebook is a page whose cells are blocks of Python.
"""

import json
import os
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any, Literal, NamedTuple

from tests.upgrade.results import Results, find_points

SERVER = "http://127.0.0.1:5000"
_BLOCK = re.compile(
    r"^(?:<!-- (?P<note>file|append|folder) (?P<words>[^\n]*?) -->\n)?"
    r"```(?P<language>\w*)\n(?P<code>.*?)^```$",
    re.DOTALL | re.MULTILINE,
)
#: A command continues after a backslash, a pipe or "&&". Other lines of a `sh` block install.
_COMMANDS = {
    "console": re.compile(r"^\$ ((?:.*[\\|&]\n)*.*)", re.MULTILINE),
    "sh": re.compile(r"^(?=ringscope |curl |[a-z]+=)((?:.*[\\|&]\n)*.*)", re.MULTILINE),
}
#: These steps never end, need a terminal or another machine, or measure speed.
_CANNOT_RUN = re.compile(
    r"ringscope (serve|debug|bench)|dask|://(?!127\.0\.0\.1:5000)", re.IGNORECASE
)
#: A few seeds or schedules use the same options and code as thousands.
_SHORTENINGS = {
    r"(seeds[ =]1-)\d\d+": r"\g<1>2",
    r"(seeds=range\()\d\d+": r"\g<1>2",
    r"(SEEDS = range\()\d\d+": r"\g<1>2",
    r"(--runs )\d\d+": r"\g<1>2",
    r"(--schedules )\d\d\d+": r"\g<1>30",
    r"(ringscope hunt)(?![^|#\n]*--schedules)": r"\1 --schedules 30",
    r"(ringscope sweep)(?![\s\S]*--seeds)": r"\1 --seeds 1-2",
    r"(rs\.sweep\()(?![^\n]*(?:seed|\*\*))([^\n]+)\)": r"\1\2, seeds=range(2))",
    # Without this, the answer would depend on how soon the grading ends.
    r"(/grade\?seed=\d+)": r"\1&wait=600",
}
#: For each page, the files that it expects its reader to have, and their paths in the release.
_READERS_FILES = {
    "docs/reference/cli.md": {"node.py": "testcases/nodes/store.py"},
    "docs/reference/cpp.md": {"my-mp2": "tests/cpp/solution"},
    "docs/reference/nodes.md": {"store.py": "testcases/nodes/store.py"},
}
#: These functions record what a pipe or a redirection would hide.
_SHELL_FUNCTIONS = """
ringscope() {
    "$PYTHON" -m ringscope "$@" > "$STEP.latest" 2>> "$STEP.output"
    local code=$?
    echo $code >> "$STEP.codes"
    tee -a "$STEP.output" < "$STEP.latest"
    return $code
}
curl() { command curl --no-progress-meter --noproxy '*' --dump-header "$STEP.headers" "$@"; }
end_step() {
    local code=$?
    [ -e "$STEP.codes" ] || echo $code > "$STEP.codes"
    find . -type f > "$STEP.files"
}
"""
_PYTHON_RUNNER = """
import contextlib, json, os, sys, traceback

names = {"__name__": "__main__"}
for step, code in json.loads(sys.argv[1]):
    with open(f"{step}.output", "w") as output, contextlib.redirect_stdout(output):
        try:
            exec(code, names)
            exit_code = 0
        except Exception:
            traceback.print_exc(file=output)
            exit_code = 1
    with open(f"{step}.codes", "w") as codes:
        print(exit_code, file=codes)
    os.system(f"find . -type f > '{step}.files'")
"""


class Step(NamedTuple):
    """A block of Python, a command, or a command that saves a file which the page shows."""

    kind: Literal["python", "command", "save"]
    code: str

    @property
    def title(self) -> str:
        """The first line of code that is no import, without its comment."""
        lines = [line for line in self.code.splitlines() if line]
        first = next((line for line in lines if not re.match("import |from ", line)), lines[0])
        return re.sub(r"\s+# .*", "", first)


def read_steps(page: Path, source: Path) -> list[Step]:
    """Return the steps of a page of the release in `source`, or [] if it has nothing to run."""
    if page.suffix == ".ipynb":
        cells = json.loads(page.read_text("utf-8"))["cells"]
        sources = ["".join(cell["source"]) for cell in cells if cell["cell_type"] == "code"]
        return [Step("python", code) for code in sources]

    steps = []
    for block in _BLOCK.finditer(page.read_text("utf-8")):
        if block["note"]:
            steps.append(Step("save", _command_that_saves(block, source)))
        if block["language"] in _COMMANDS:
            commands = _COMMANDS[block["language"]].findall(block["code"])
            steps += [Step("command", command) for command in commands]
        elif block["language"] == "python" and not block["note"]:
            steps.append(Step("python", block["code"]))
    steps = [step for step in steps if step.kind == "save" or not _CANNOT_RUN.search(step.code)]
    steps.sort(key=lambda step: step.kind == "python")
    return steps if any(step.kind != "save" for step in steps) else []


def _command_that_saves(block: re.Match[str], source: Path) -> str:
    if block["note"] == "folder":
        name, *parts = block["words"].split()
        paths = [source / part for part in parts]
        copied = shlex.join(f"{path}/." if path.is_dir() else str(path) for path in paths)
        return f"mkdir -p {name} && cp -R {copied} {name}"
    redirection = ">" if block["note"] == "file" else ">>"
    return f"printf %s {shlex.quote(block['code'])} {redirection} {block['words']}"


def run_page(page: Path, source: Path, folder: Path) -> Results:
    """Return the results of each step of a page. What the steps print stays in `folder`."""
    steps, work = read_steps(page, source), folder / "work"
    work.mkdir()
    for name, shipped in _READERS_FILES.get(page.relative_to(source).as_posix(), {}).items():
        (source / shipped).copy(work / name)
    files_before = {path.relative_to(work).as_posix() for path in work.rglob("*")}
    with ExitStack() as stack:
        needs_server = any(SERVER in step.code for step in steps)
        address = stack.enter_context(_serving(folder)) if needs_server else SERVER
        _run_steps(steps, address, folder)

    results: Results = {}
    for number, step in enumerate(steps):
        listing = (folder / f"{number}.files").read_text("utf-8").splitlines()
        files = {line.removeprefix("./") for line in listing if not re.search(r"/(\.|__)", line)}
        if step.kind != "save":
            title = step.title
            while title in results:
                title += " (again)"
            results[title] = _describe_step(folder / str(number), files - files_before)
        files_before |= files
    return results


@contextmanager
def _serving(folder: Path) -> Iterator[str]:
    """Start a server, and yield its address."""
    command = [sys.executable, "-u", "-m", "ringscope", "serve", "--port=0", "--instance=data"]
    options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
    with subprocess.Popen(command, cwd=folder, stdin=subprocess.DEVNULL, **options) as server:
        try:
            yield next(
                address[0]
                for line in server.stdout
                if (address := re.search(r"http://127\.0\.0\.1:\d+", line))
            )
        finally:
            server.terminate()


def _run_steps(steps: list[Step], address: str, folder: Path) -> None:
    script, blocks = _SHELL_FUNCTIONS, []
    for number, step in enumerate(steps):
        code, prefix = step.code.replace(SERVER, address), str(folder / str(number))
        for pattern, replacement in _SHORTENINGS.items():
            code = code if step.kind == "save" else re.sub(pattern, replacement, code)
        if step.kind == "python":
            blocks.append((prefix, code))
        else:
            script += f"STEP={shlex.quote(prefix)}\n{code}\nend_step\n"
    environment = os.environ | {
        "PATH": f"{Path(sys.executable).parent}{os.pathsep}{os.environ['PATH']}",
        "PYTHON": sys.executable,
        "COLUMNS": "200",
        "NO_COLOR": "1",
    }
    options = {"cwd": folder / "work", "env": environment, "stdin": subprocess.DEVNULL}
    subprocess.run(["bash", "-c", script], stdout=subprocess.DEVNULL, check=True, **options)
    if blocks:
        command = [sys.executable, "-c", _PYTHON_RUNNER, json.dumps(blocks)]
        subprocess.run(command, check=True, **options)


def _describe_step(prefix: Path, new_files: set[str]) -> dict[str, Any]:
    def read(suffix: str) -> str:
        path = prefix.with_suffix(suffix)
        return path.read_text("utf-8", "replace") if path.exists() else ""

    output = read(".output")
    # A traceback ends with exit code 1, like a failed check.
    code = "traceback" if "Traceback (most recent" in output else " ".join(read(".codes").split())
    # Whether a job answers 200 or 202 depends on its speed.
    statuses = re.findall(r"^HTTP/\S+ ([2-5]\d\d)", read(".headers"), re.MULTILINE)
    results = {
        "exit code": code,
        "HTTP status": " ".join("2xx" if status < "300" else status for status in statuses),
        "points": find_points(output),
        "files": sorted(new_files),
    }
    return {name: value for name, value in results.items() if value}
