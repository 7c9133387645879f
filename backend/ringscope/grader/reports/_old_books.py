"""Recover from the reports of a grade book what releases up to 0.13 did not record."""

import csv
import html
import re
from pathlib import Path
from typing import get_args

from ringscope.course.editions import EDITIONS
from ringscope.grader.programs.program_grade import CountedRun
from ringscope.grader.reports._memory import GradingMemory
from ringscope.grader.reports._platform_columns import name_column
from ringscope.grader.reports._sent_grade import SentGrade
from ringscope.grader.reports.earlier_grading import EarlierGrading

_RULES = re.compile(
    r'<p class="faint">The grade is based on the (\w+) of .*? are from edition ([\w-]+)'
)
_REPLACED_LINE = re.compile(r">This replaces \d+ grades? in \w+: (.*)")
_REPLACED_GRADE = re.compile(r"\((\d+)\)(?: in [^;]*?)? from ([^;]+?) to ")


def recover_options(folder: Path) -> dict[str, str]:
    """Return the edition and the counted run that the book in `folder` was graded with."""
    rules = _RULES.search(_read(folder / "index.html"))
    if rules and rules[1] in get_args(CountedRun) and rules[2] in EDITIONS:
        return {"count": rules[1], "edition": rules[2]}
    return {}


def recover_memory(folder: Path, grading: EarlierGrading) -> GradingMemory:
    """Return who had submitted work, and what the tables in `folder` send to a platform."""
    # The overview lists the values that the platform had, and that the table was to replace.
    line = _REPLACED_LINE.search(html.unescape(_read(folder / "index.html")))
    found = dict(_REPLACED_GRADE.findall(line[1])) if line else {}
    kinds = sorted(grading.maxima)
    sent: dict[str, dict[str, SentGrade]] = {}

    def add(column: str, student_id: str, cell: str) -> None:
        sent.setdefault(column, {})[student_id] = SentGrade(cell, found=found.get(student_id, ""))

    canvas = _read_table(folder / "canvas.csv")
    for row in canvas[1:]:
        for kind, heading, cell in zip(kinds, canvas[0][3:], row[3:], strict=False):
            add(name_column("canvas", [kind], heading), row[1], cell)
    for row in _read_table(folder / "moodle.csv")[1:]:
        if len(row) > 2:
            add(name_column("moodle", kinds, ""), re.sub(r"\D", "", row[0]), row[2])
    return grading.recall_submitters().merge(GradingMemory(sent=sent))


def _read_table(path: Path) -> list[list[str]]:
    try:
        return list(csv.reader(_read(path).splitlines()))
    except csv.Error:
        return []


def _read(path: Path) -> str:
    try:
        return path.read_text("utf-8", "replace")
    except OSError:
        return ""
