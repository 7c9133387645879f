"""Run a scenario, node or lesson that a release shipped, as a file of the user's own.

A file that names no rules follows the newest ones, so it must keep its verdict and its points.
With a line that names the rules of its release, it must be the same run, with the same log.
"""

import ast
import json
import re
import shutil
from contextlib import chdir
from hashlib import sha256
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from click.testing import CliRunner
from tests.upgrade.results import Results

from ringscope.cli import main

_PATTERNS = ("**/*.conf", "nodes/**/*.py", "lessons/*.toml")


def list_files(source: Path) -> list[Path]:
    """Return the shipped files of a release.

    A node with "@" in its name is a copy from an earlier release, for stored runs.
    """
    found = (path for pattern in _PATTERNS for path in (source / "testcases").glob(pattern))
    return [path for path in found if "@" not in path.name]


def run_file(path: Path, rules: int, folder: Path) -> Results:
    """Return the results of a shipped file; `rules` are those of its release."""
    name, text = f"mine{path.suffix}", path.read_text("utf-8")
    results = _run_as_written(name, text)
    if path.suffix == ".toml":
        return results

    scenario, options = text, []
    if path.suffix == ".py":
        shutil.copy(path, folder / name)
        scenario, options = _get_scenario(text), ["--node", name]
    (folder / "old.conf").write_text(f"{scenario}\nRULES: {rules}\n", "utf-8")
    with chdir(folder):
        code, output = _ringscope("run", "old.conf", *options, "--properties", "--json")
    step = _describe_run(code, output)
    if code < 2:
        log = (folder / "runs/old/dbg.log").read_bytes()
        step |= {"run id": json.loads(output)[0]["run"], "dbg.log": sha256(log).hexdigest()[:16]}
    return results | {"run with its rules": step}


def _run_as_written(name: str, text: str) -> Results:
    with TemporaryDirectory() as folder, chdir(folder):
        Path(name).write_text(text, "utf-8")
        if name.endswith(".toml"):
            return {"lesson": _describe_lesson(*_ringscope("lesson", name))}
        run = _ringscope("run", name, "--properties", "--json", "--no-recording")
        grade = _ringscope("grade", name, "--json", "--jobs=1")
    return {"run": _describe_run(*run), "grade": _describe_grade(*grade)}


def _get_scenario(node_source: str) -> str:
    for statement in ast.parse(node_source).body:
        if isinstance(statement, ast.Assign) and ast.unparse(statement.targets[0]) == "SCENARIO":
            return ast.literal_eval(statement.value)
    raise ValueError("This node has no SCENARIO.")


def _ringscope(*arguments: str) -> tuple[int, str]:
    """Return the exit code and the standard output of a command."""
    result = CliRunner().invoke(main, arguments, catch_exceptions=False)
    return result.exit_code, result.stdout


def _describe_run(code: int, output: str) -> dict[str, Any]:
    properties = json.loads(output)[0]["properties"] if code < 2 else []
    violated = {entry["name"]: entry["standing"] == "violated" for entry in properties}
    return {"exit code": code} | {f"violates {name}": value for name, value in violated.items()}


def _describe_grade(code: int, output: str) -> dict[str, Any]:
    grades = [json.loads(output)[name] for name in ("mp1", "mp2")] if output else []
    points = [f"{grade['total']}/{grade['max']}" for grade in grades if grade["max"]]
    return {"exit code": code, "total": " ".join(points)}


def _describe_lesson(code: int, output: str) -> dict[str, Any]:
    ticks = re.findall(r"^ *\d+\. tick +(\d+)", output, re.MULTILINE)
    answers = re.findall(r"^ *right: (.*)", output, re.MULTILINE)
    return {"exit code": code, "ticks": " ".join(ticks), "right answers": answers}
