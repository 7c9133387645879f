"""A small course in the current folder: starter code, Canvas downloads, and the grading command.

Nothing is compiled. The starter code's script writes a perfect log for each scenario that the
student's source file names, so the right points follow from the course's table of points.
"""

import base64
import csv
import re
from io import StringIO
from pathlib import Path
from typing import NamedTuple

from click.testing import CliRunner
from tests.intake.forms import golden, written, zipped

from ringscope.cli import main

POINTS = {
    "mp1": {"singlefailure": 30, "multifailure": 30, "msgdropsinglefailure": 30},
    "mp2": {"create": 3, "delete": 7, "read": 40, "update": 40},
}
IDS = {"ann": 101, "bob": 102, "cyd": 103, "dan": 104}
ROSTER = "Student,ID,SIS Login ID,Section,MP1 (500),MP2 (501)\nPoints Possible,,,,90,90\n"
ROSTER += "".join(f"{login},{number},{login},A,,\n" for login, number in IDS.items())
#: The points of the hidden test. Nobody earns them, because no source names its scenario.
EXTRA_POINTS = 30
SCENARIOS = {
    "mp1": "MAX_NNB: 10\nSINGLE_FAILURE: 1\nDROP_MSG: 0\nMSG_DROP_PROB: 0\n",
    "mp2": "MAX_NNB: 10\nCRUD_TEST: DELETE\n",
}
DRIVER = """#!/bin/sh
test=$(basename $1 .conf)
if grep -qw $test solved; then base64 -d < data/$test.b64; fi > dbg.log
"""


def starter(kind):
    node = f"{kind.upper()}Node"
    makefile = (
        f"Application:\n\t! grep -q own {node}.cpp || grep -q own {node}.h\n"
        f"\tcp {node}.cpp solved\n\tinstall driver.sh Application\n"
    )
    logs = {f"data/{t}.b64": base64.encodebytes(golden(t).encode()) for t in POINTS[kind]}
    return logs | {"Makefile": makefile, "driver.sh": DRIVER, f"{node}.cpp": "", f"{node}.h": ""}


def hidden_test(kind):
    return f'[[test]]\nconf = "extra"\npoints = {EXTRA_POINTS}\ntext = """{SCENARIOS[kind]}"""\n'


def solution(kind, solved=4):
    """Return the two files of a student who passes the first `solved` scenarios."""
    node, tests = f"{kind.upper()}Node", " ".join([*POINTS[kind]][:solved])
    return {f"{node}.cpp": f"// own {tests}\n", f"{node}.h": "// own\n"}


def set_up(folder):
    for kind in POINTS:
        written(folder / kind, starter(kind))
        written(folder, {f"{kind}.toml": hidden_test(kind)})
    written(folder, {"roster.csv": ROSTER})


def download(name="submissions.zip", **students):
    """Write a Canvas download with the files of each student, and return its name."""
    files = {f"{s}_{IDS[s]}_700{IDS[s]}_work.zip": zipped(own) for s, own in students.items()}
    Path(name).write_bytes(zipped(files))
    return name


def correct(*rows, table="submissions-grades/corrections.csv"):
    written(Path(), {table: "\n".join(["student,assignment,points,reason", *rows, ""])})


def read_cells(table):
    return {row[0]: row[3] for row in [*csv.reader(StringIO(table))][1:]}


def snapshot(folder):
    return {path: path.read_bytes() for path in Path(folder).rglob("*") if path.is_file()}


class Result(NamedTuple):
    """What a command did. `cells` has the grades for Canvas, and is None if the command stopped."""

    exit_code: int
    cells: dict | None
    book: str | None
    stdout: str
    stderr: str


def grade(*words, roster=("--roster", "roster.csv")):
    line = ["grade-program", *words, *roster, "--runs=1", "--jobs=1"]
    result = CliRunner().invoke(main, line, catch_exceptions=False)
    book = found[1] if (found := re.search("Grade book: (.*)/index.html", result.stderr)) else None
    table = result.stdout if "--format=canvas" in words else ""
    if book and Path(book, "canvas.csv").exists():
        table = Path(book, "canvas.csv").read_text("utf-8")
    cells = read_cells(table) if table or book else None
    return Result(result.exit_code, cells, book, result.stdout, result.stderr)
