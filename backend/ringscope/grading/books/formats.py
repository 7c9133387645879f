"""Write the grades of submissions as JSON, CSV, JUnit XML, Markdown and HTML.

All text that comes from a log is untrusted, and must be escaped for the output format.
"""

import base64
import csv
import hashlib
import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from decimal import ROUND_HALF_UP, Decimal
from functools import cache
from pathlib import Path
from typing import TYPE_CHECKING, TextIO

import msgspec

from ringscope.checking.course.report import Check, Section, check_details
from ringscope.checking.result.junit import Suite, junit
from ringscope.grading.advice.summary import with_unknown_cause
from ringscope.grading.submissions.logs.grade import (
    KIND_TITLES,
    GradedLogSet,
    Rubric,
    summarize_class,
)
from ringscope.support.phrasing import escape_unprintable

if TYPE_CHECKING:
    from jinja2 import Environment


def kind_title(grade: GradedLogSet) -> str:
    """Return the title of the graded assignment, such as "MP1 membership", or "unknown"."""
    return "unknown" if grade.kind is None else KIND_TITLES[grade.kind]


def round_points(points: float) -> float:
    """Round points to two decimals, as learning platforms do. A whole number becomes an int."""
    rounded = Decimal(f"{points:.9f}").quantize(Decimal("0.01"), ROUND_HALF_UP)
    return int(rounded) if rounded == int(rounded) else float(rounded)


def rubrics_of(grades: Iterable[GradedLogSet]) -> list[Rubric]:
    """Return the rubrics that occur in any of the grades, without duplicates."""
    return list(dict.fromkeys(rubric for grade in grades for rubric in grade.sections))


def outcome(grade: GradedLogSet) -> str:
    """Return a short summary of a grade: the ids of the first ten checks that lost points.

    Full marks give an empty string. If the logs were not graded or the student is excused, the
    result is the reason.
    """
    if grade.problem is not None:
        return f"not graded: {grade.problem}"
    if not grade.sections:  # The student is excused or has dropped the course.
        return grade.notes[0] if grade.notes else ""
    check_ids = " ".join(check.id for check in grade.lost[:10])
    return f"{check_ids} and {len(grade.lost) - 10} more" if len(grade.lost) > 10 else check_ids


# --- For machines ---------------------------------------------------------------------------------


def write_json(grades: Iterable[GradedLogSet], out: TextIO) -> None:
    """Write the grades as JSON Lines, with one object for each grade."""
    out.writelines(msgspec.json.encode(_grade_value(grade)).decode() + "\n" for grade in grades)


def _grade_value(grade: GradedLogSet) -> dict[str, object]:
    """Return a grade as a dict for JSON.

    If both rubrics were graded, the official result is at the top level and the other under
    "strict".
    """
    section = grade.section
    fields: dict[str, object] = {"path": grade.path, "kind": grade.kind, **_section_value(section)}
    fields["total"] = section.total if grade.sections else None
    fields["rubric"] = "strict" if grade.strict is section else "official"
    if grade.official is not None and grade.strict is not None:
        fields["strict"] = _section_value(grade.strict)
    fields |= {"missing": grade.missing, "notes": grade.notes, "files": grade.files}
    if grade.problem is not None:
        fields["error"] = grade.problem
    return fields


def _section_value(section: Section) -> dict[str, object]:
    checks = [_check_value(check) for check in section.checks]
    return {"total": section.total, "max": section.max, "checks": checks}


def _check_value(check: Check) -> dict[str, object]:
    fields = {name: getattr(check, name) for name in ("id", "points", "max", "passed", "reason")}
    fields["evidence"] = [{"line": line.line, "text": line.text} for line in check.evidence]
    fields |= {"title": check.title, "tick": check.tick}
    if check.explanation is None:  # A stored grade may lack it.
        check = with_unknown_cause(check, check.title)
    if check.explanation is not None:
        fields["explanation"] = check.explanation
    return fields


def write_csv(grades: Iterable[GradedLogSet], out: TextIO) -> None:
    """Write a CSV table with a row for each grade and a column for each check."""
    rows = list(grades)
    ordered = sorted(rows, key=lambda grade: grade.kind or "")  # MP1's checks come first.
    columns = list(dict.fromkeys(check.id for grade in ordered for check in grade.checks))
    table = csv.writer(out, lineterminator="\n")
    table.writerow(["path", "kind", "total", "max", *columns, "missing", "notes", "error"])
    for grade in rows:
        points = {check.id: check.points for check in grade.checks}
        totals = (grade.section.total, grade.section.max) if grade.sections else ("", "")
        texts = " ".join(grade.missing), "; ".join(grade.notes), grade.problem or ""
        checks = (points.get(name, "") for name in columns)
        table.writerow(
            [
                escape_csv_cell(grade.path),
                grade.kind,
                *totals,
                *checks,
                *map(escape_csv_cell, texts),
            ]
        )


def escape_csv_cell(text: str) -> str:
    """Escape `text` so that a spreadsheet cannot run it as a formula.

    A formula after a semicolon is escaped too, because some spreadsheets split cells there.
    """
    prefix = "'" if text.startswith(("=", "+", "-", "@", "\t", "\r")) else ""
    return prefix + re.sub(r';(?="?[-=+@])', ";'", escape_unprintable(text))


def for_excel[T](write: Callable[[T, TextIO], None]) -> Callable[[T, TextIO], None]:
    """Wrap a CSV writer so that it first writes a byte order mark, which Excel needs for UTF-8."""

    def marked(grades: T, out: TextIO) -> None:
        out.write("\ufeff")
        write(grades, out)

    return marked


def write_junit(
    grades: Iterable[GradedLogSet],
    out: TextIO,
    command: str = "grade-log",
    problems: Sequence[str] = (),
    heading: Sequence[str] = (),
    *,
    for_jenkins: bool = False,
) -> None:
    """Write JUnit XML with a test suite for each grade.

    The report is named "ringscope `command`". `problems` are messages about the whole class, and
    are written as the error of an extra suite. `heading` states the assignment of a class.
    `for_jenkins` makes the report valid for Jenkins's xUnit plugin.
    """
    suites = [
        Suite(
            f"{grade.path} ({grade.kind or 'unknown'})",
            () if grade.problem else grade.deciding_checks,
            grade.notes,
            grade.problem,
        )
        for grade in grades
    ]
    if problems:
        suites.append(Suite("class", (), error=" ".join(problems)))
    out.write(
        junit(f"ringscope {command}", suites, heading=" ".join(heading), for_jenkins=for_jenkins)
    )


# --- For people elsewhere -------------------------------------------------------------------------

#: Escapes for the characters that are special in Markdown or in embedded HTML.
_MARKDOWN_ESCAPES = {ord(sign): "\\" + sign for sign in r"\`*_{}[]()#|~!@"}
_MARKDOWN_ESCAPES |= {ord("<"): "&lt;", ord(">"): "&gt;", ord("&"): "&amp;"}


def write_markdown(
    grades: Iterable[GradedLogSet], out: TextIO, heading: Sequence[str] = ()
) -> None:
    """Write the checks of each grade as Markdown. Several grades get an overview table first.

    `heading` states the assignment of a class.
    """
    all_grades = list(grades)
    lines: list[str] = []
    if len(all_grades) > 1 or heading:
        lines += _class_lines(all_grades, heading)
    for grade in all_grades:
        lines += _set_lines(grade)
    out.writelines(f"{line}\n" for line in lines)


def _class_lines(grades: Sequence[GradedLogSet], heading: Sequence[str]) -> Iterator[str]:
    yield f"# {len(grades)} log sets\n"
    yield from (f"{_escape_markdown(line)}\n" for line in heading)
    yield "| submission | kind | points | lost points in |"
    yield "|---|---|---|---|"
    for grade in grades:
        points = ", ".join(f"{s.total}/{s.max} {name}" for name, s in grade.sections.items())
        first = f"| {_escape_markdown(grade.path)} | {grade.kind or '?'} | {points or '–'}"
        yield f"{first} | {_escape_markdown(outcome(grade))} |"
    for points_of_kind in summarize_class(grades):
        yield f"\n**{points_of_kind.title}**: {points_of_kind.statistics}.\n"
        for lost in points_of_kind.lost:
            check_label = f"{_escape_markdown(lost.check)} {_escape_markdown(lost.title)}"
            yield f"- {check_label}: points lost in {lost.sets} of {lost.of}"
    yield ""


def _set_lines(grade: GradedLogSet) -> Iterator[str]:
    yield f"## {_escape_markdown(grade.path)}\n"
    if grade.problem is not None:
        yield f"Not graded: {_escape_markdown(grade.problem)}\n"
    for rubric, section in grade.sections.items():
        yield f"{kind_title(grade)}, {rubric} rubric: **{section.total}/{section.max}**\n"
        yield "| check | points | reason |"
        yield "|---|---|---|"
        for check in section.checks:
            reason = _escape_markdown(check.reason)
            yield f"| {_escape_markdown(check.id)} | {check.points}/{check.max} | {reason} |"
        yield ""
        for check in section.checks:
            if check.points < check.max:
                yield f"**{_escape_markdown(check.id)}** {_escape_markdown(check.title)}\n"
                yield from (f"- {_escape_markdown(line)}" for line in check_details(check))
                yield ""
    yield from (f"- Note: {_escape_markdown(note)}" for note in grade.notes)
    yield ""


def _escape_markdown(plain: str) -> str:
    """Escape text so that Markdown shows it literally, and does not turn URLs into links."""
    return escape_unprintable(plain).translate(_MARKDOWN_ESCAPES).replace("://", ":\\//")


def write_html(
    grades: Iterable[GradedLogSet], out: TextIO, template: str = "report.html", **more: object
) -> None:
    """Write a self-contained HTML page with a class overview and each submission's checks.

    Extra keyword arguments are passed to the Jinja template. `sheet`, a `MarkSheet`, supplies the
    heading for a class.
    """
    page = _templates().get_template(template)
    all_grades = list(grades)
    values = {
        "grades": all_grades,
        "summaries": summarize_class(all_grades),
        "rubrics": rubrics_of(all_grades),
    }
    alone = len({grade.path for grade in all_grades}) == 1
    out.writelines(
        page.generate(values, alone=alone, kind_title=kind_title, outcome=outcome, **more)
    )


@cache
def _templates() -> "Environment":
    from jinja2 import Environment, FileSystemLoader

    environment = Environment(
        loader=FileSystemLoader(Path(__file__).parent),
        autoescape=True,
        trim_blocks=True,
        lstrip_blocks=True,
        finalize=lambda value: escape_unprintable(value) if type(value) is str else value,
    )
    environment.filters["digest"] = lambda text: base64.b64encode(
        hashlib.sha256(text.encode()).digest()
    ).decode()
    return environment
