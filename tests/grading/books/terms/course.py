"""A small course in the current folder: starter code, Canvas downloads, and the grading command.

Nothing is compiled. The starter code's script writes a perfect log for each scenario that the
student's source file names, so the right points follow from the course's table of points.
"""

import base64
import csv
import hashlib
import json
import re
import shutil
from io import StringIO
from pathlib import Path
from typing import NamedTuple

from click.testing import CliRunner
from tests.support.intake.forms import golden, written, zipped

from ringscope.cli import main

POINTS = {
    "mp1": {"singlefailure": 30, "multifailure": 30, "msgdropsinglefailure": 30},
    "mp2": {"create": 3, "delete": 7, "read": 40, "update": 40},
}
IDS = {"ann": 101, "bob": 102, "cyd": 103, "dan": 104}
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
        f"\tcp {node}.cpp solved\n\t! grep -qs broken MP1Node.cpp || : > solved\n"
        "\tinstall driver.sh Application\n"
    )
    logs = {f"data/{t}.b64": base64.encodebytes(golden(t).encode()) for t in POINTS[kind]}
    return logs | {"Makefile": makefile, "driver.sh": DRIVER, f"{node}.cpp": "", f"{node}.h": ""}


def hidden_test(kind):
    return f'[[test]]\nconf = "extra"\npoints = {EXTRA_POINTS}\ntext = """{SCENARIOS[kind]}"""\n'


def solution(kind, solved=4):
    """Return the two files of a student who passes the first `solved` scenarios."""
    node, tests = f"{kind.upper()}Node", " ".join([*POINTS[kind]][:solved])
    return {f"{node}.cpp": f"// own {tests}\n", f"{node}.h": "// own\n"}


#: With this file, a store earns only the 3 points that the course gives for an empty log.
BROKEN_MP1 = {"MP1Node.cpp": "// broken\n", "MP1Node.h": "// own\n"}


def set_up(folder):
    for kind in POINTS:
        written(folder / kind, starter(kind))
        written(folder, {f"{kind}.toml": hidden_test(kind)})
    written(folder / "staff", {"MP1Node.cpp": "// the staff's\n", "MP1Node.h": "// members\n"})
    export_roster(folder / "roster.csv")


def export_roster(path="roster.csv", worth=90, titles=("MP1 (500)", "MP2 (501)"), **grades):
    """Write Canvas's export. `grades` has each student's grade, which is put into both columns."""
    rows = [
        f"Student,ID,SIS Login ID,Section,{','.join(titles)}",
        f"Points Possible,,,,{worth},{worth}",
    ]
    for login, number in IDS.items():
        existing = grades.get(login, "")
        rows.append(f"{login},{number},{login},A,{existing},{existing}")
    Path(path).write_text("\n".join([*rows, ""]), "utf-8")


def download(name="submissions.zip", uploads=(), **students):
    """Write a Canvas download with the files of each student, and return its name.

    `uploads` has the number of a student's upload, which is higher for later ones.
    """
    files = {
        f"{login}_{IDS[login]}_{700 + dict(uploads).get(login, 0)}{IDS[login]}_work.zip": zipped(
            own
        )
        for login, own in students.items()
    }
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

    @property
    def confirmations(self):
        """For each student in doubt, the points cell that confirms the correction."""
        return dict(re.findall(r"Error: (\w+) .*write `(.*?)` as its points", self.stderr))

    @property
    def warnings(self):
        return [line for line in self.stderr.splitlines() if line.startswith(("Warning", "Error"))]


def grade(*words, roster=("--roster", "roster.csv")):
    line = ["grade-program", *words, *roster, "--runs=1", "--jobs=1"]
    result = CliRunner().invoke(main, line, catch_exceptions=False)
    book = found[1] if (found := re.search("Grade book: (.*)/index.html", result.stderr)) else None
    table = result.stdout if "--format=canvas" in words else ""
    if book and Path(book, "canvas.csv").exists():
        table = Path(book, "canvas.csv").read_text("utf-8")
    cells = read_cells(table) if table or book else None
    return Result(result.exit_code, cells, book, result.stdout, result.stderr)


def make_book_old(release, book=Path("submissions-grades")):
    """Leave only what a book of `release`, "0.12", "0.13" or "0.14", has recorded."""
    state = book / ".ringscope-book"
    table = book / "corrections.csv"
    table.write_text(re.sub(r",seen: .*", "", table.read_text("utf-8")), "utf-8")
    if release == "0.14":
        text = (state / "grading.json").read_text("utf-8")
        text = re.sub(r',"stamps":\[.*?]', "", re.sub(r'("\w{8}):[\d.]+"', r'\1"', text))
        text = re.sub(r',"(roster|former)_names":\{.*?}', "", text)
        (state / "grading.json").write_text(text, "utf-8")
        return
    shutil.rmtree(state / "work")
    (state / "roster").unlink()
    index = (book / "index.html").read_text("utf-8")
    index = index.replace("As you have decided, this replaces", "This replaces")
    # These releases named the counted run even if there was only one.
    count = re.search(r'(?m)^count = "(\w+)"', (book / "assignment.toml").read_text("utf-8"))
    index = index.replace(
        "based on 1 run", f"based on the {count[1] if count else 'median'} of 1 run"
    )
    (book / "index.html").write_bytes(index.encode())
    with open(state / "written", "a", encoding="utf-8") as journal:
        journal.write(f"{hashlib.sha256(index.encode()).hexdigest()} index.html\n")
    if release == "0.12":
        for path in book / "assignment.toml", book / "files.csv", state / "grading.json":
            path.unlink()
        return
    record = json.loads((state / "grading.json").read_bytes())
    del record["memory"], record["grading"]["digests"]
    (state / "grading.json").write_text(json.dumps(record), "utf-8")
    options = (book / "assignment.toml").read_text("utf-8")
    (book / "assignment.toml").write_text(re.sub(r"(?m)^(roster|runs) = .*", "", options), "utf-8")
