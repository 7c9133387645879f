"""Record the grade books of some classes, and of one class through a term.

    python -m tests.stored.golden_books

This renews `tests/golden/books`. Commit a new record only if you can explain every changed line.
The record shows that a grade has changed, not that it is right.
"""

import contextlib
import csv
import tempfile
from collections.abc import Iterator
from dataclasses import replace
from io import StringIO
from pathlib import Path

from click.testing import CliRunner
from tests.grading.books.relations import classes
from tests.grading.books.terms import course
from tests.support.intake.forms import written

from ringscope.cli import main

RECORDS = Path(__file__).parents[1] / "golden" / "books"
#: The record says only whether these columns have a text, so that their wording may change.
WORDED_COLUMNS = "error", "notes"


def without_wording(table: str) -> Iterator[str]:
    """Yield the lines of a `grades.csv`."""
    reader = csv.DictReader(StringIO(table))
    yield ",".join(reader.fieldnames)
    for row in reader:
        for column in WORDED_COLUMNS:
            if row[column]:
                row[column] = "TEXT"
        yield ",".join(row.values())


def grade_logs(seed: int) -> Iterator[str]:
    """Grade a random class, with a second attempt of one student and a correction for another."""
    group = classes.draw_course(seed, "logs")
    first, second = group.works[:2]
    if group.platform == "blackboard":
        failed = tuple((test, False) for test, _ in first.results)
        group = group.plus(replace(first, results=failed, day=2))
    points = ["41.5", "excused", "0"][seed % 3]
    group = replace(group, corrections=((second.login, "", points),))
    tables = {"roster.csv": classes.roster_of(group), "fixes.csv": classes.corrections_of(group)}
    written(Path(), classes.pack(group) | tables)

    line = ["grade-log", "class", "--roster=roster.csv", "--corrections=fixes.csv", "--jobs=1"]
    grades = CliRunner().invoke(main, [*line, "--format=csv"], catch_exceptions=False)
    yield f"# {group.platform}: exit code {grades.exit_code}"
    yield from without_wording(grades.stdout)
    canvas = CliRunner().invoke(main, [*line, "--format=canvas"], catch_exceptions=False)
    yield from canvas.stdout.splitlines()


def grade_term() -> Iterator[str]:
    """Grade the same class of programs again and again, as staff do."""
    course.set_up(Path())
    perfect = course.solution("mp2")
    weak = course.solution("mp2", 2)
    no_program = {"notes.txt": "Sorry"}

    def grade(step, *words, **work):
        result = course.grade(
            course.download(**work), "--skeleton=mp2", "--book=submissions-grades", *words
        )
        yield f"# {step}: exit code {result.exit_code}, {len(result.warnings)} warnings"
        yield from without_wording(Path(result.book, "grades.csv").read_text("utf-8"))
        yield from Path(result.book, "canvas.csv").read_text("utf-8").splitlines()

    first = {"ann": perfect, "bob": weak, "cyd": no_program}
    yield from grade("first grading", **first)
    course.correct("bob,,45,Appeal", "dan,,excused,Ill")
    yield from grade("corrections", **first)
    second = {"ann": weak, "bob": perfect, "cyd": perfect, "uploads": dict.fromkeys(first, 1)}
    yield from grade("resubmissions", **second)
    table = Path("submissions-grades/corrections.csv")
    table.write_text(table.read_text("utf-8").replace("45,Appeal", "80,Late"), "utf-8")
    yield from grade("new correction", **second)
    yield from grade("older download", **first)
    course.export_roster(worth=100, cyd=77)
    yield from grade("grade changed in Canvas", **second)
    yield from grade("hidden test", "--tests=mp2.toml", **second)


BOOKS = {f"logs-{seed}": (grade_logs, seed) for seed in range(8)} | {"term": (grade_term,)}


def describe_book(name: str) -> list[str]:
    """Grade the class `name` in a new folder, and return the lines of its record."""
    function, *arguments = BOOKS[name]
    with tempfile.TemporaryDirectory() as folder, contextlib.chdir(folder):
        return list(function(*arguments))


if __name__ == "__main__":
    for name in BOOKS:
        text = "\n".join(describe_book(name)) + "\n"
        (RECORDS / f"{name}.txt").write_text(text, "utf-8", newline="\n")
