"""Write one student's grade in the formats of Gradescope, PrairieLearn and GitHub Actions."""

import logging
import re
from collections import Counter
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path
from posixpath import commonpath
from typing import TextIO

import msgspec

from ringscope.checking.course.report import Check, Section, check_details
from ringscope.grading.books.formats import kind_title, round_points
from ringscope.grading.submissions.logs.grade import GradedLogSet
from ringscope.grading.submissions.programs.own_tests import HIDDEN
from ringscope.grading.submissions.programs.submission import unique_name
from ringscope.support.output import check_output
from ringscope.support.phrasing import escape_unprintable

GRADESCOPE_FILE = "results.json"
#: File names that Windows reserves for devices, whatever their extension.
_DEVICE = re.compile(r"^(con|prn|aux|nul|(com|lpt)[\d¹²³])(?=\.|$)", re.IGNORECASE)


def write_gradescope(
    grades: Iterable[GradedLogSet],
    out: TextIO,
    *notes: str,
    extra: Mapping[str, object] | None = None,
) -> None:
    """Write Gradescope's `results.json` for the grades of a single submission.

    If both rubrics were graded, the official points count and the strict checks have no weight. If
    any grade has no final points, the file has no total score and no checks. Gradescope needs some
    score, so one failed test stands in their place, and its name says that this is no grade.

    Args:
        notes: Lines to show before the notes on the grades.
        extra: Additional fields for Gradescope's `extra_data`.
    """
    sets = list(grades)
    tests = [test for grade in sets for test in _list_gradescope_tests(grade)]
    is_final = all(grade.sections for grade in sets)
    results: dict[str, object] = {}
    if is_final:
        results["score"] = _combine_sections(sets).total
    results |= {
        "output": "\n".join([*notes, *_notes(sets)]),
        "output_format": "text",
        "visibility": "visible",
        "stdout_visibility": "hidden",
        "tests": tests if is_final else [_describe_missing_grade(sets)],
        "extra_data": {
            "path": [escape_unprintable(grade.path) for grade in sets],
            "max_score": sum(grade.section.max for grade in sets),
            **(extra or {}),
        },
    }
    _write_results(results, out)


def _describe_missing_grade(sets: Sequence[GradedLogSet]) -> dict[str, object]:
    is_in_doubt = any(grade.problem for grade in sets if not grade.sections)
    name = "NOT GRADED: this 0 is not your grade"
    if is_in_doubt:
        name += ". Submit again if you can fix the problem, or ask the course staff"
    return {
        "name": name,
        "score": 0,
        "status": "failed",
        "output": "\n".join(_notes(sets)),
        "output_format": "text",
        "visibility": "visible",
        "tags": ["in doubt" if is_in_doubt else "no grade"],
    }


def _list_gradescope_tests(grade: GradedLogSet) -> Iterator[dict[str, object]]:
    for rubric, section in grade.sections.items():
        for check in section.checks:
            yield _gradescope_test(grade, rubric, check, weighs=section is grade.section)


def _gradescope_test(
    grade: GradedLogSet, rubric: str, check: Check, weighs: bool
) -> dict[str, object]:
    passed = check.points >= check.max and check.passed is not False
    points = "" if weighs else f" ({check.points}/{check.max})"
    return {
        "name": f"{kind_title(grade)}, {rubric}: {check.id} {check.title}{points}",
        "number": check.id,
        "score": check.points if weighs else 0,
        "max_score": check.max if weighs else 0,
        "status": "passed" if passed else "failed",
        "output": _details(check),
        "output_format": "text",
        "visibility": "after_published" if check.id.startswith(HIDDEN) else "visible",
        "tags": [str(grade.kind), rubric],
    }


def write_gradescope_folders(grades: Iterable[GradedLogSet], folder: Path) -> None:
    """Write `folder/<submission>/results.json`. In a class, folders are named by student."""
    submissions: dict[str, list[GradedLogSet]] = {}
    for grade in grades:
        submissions.setdefault(grade.path, []).append(grade)
    taken: set[str] = set()
    for path, title in _name_submissions(submissions).items():
        name = unique_name(folder_name(title), taken)
        (folder / name).mkdir(parents=True, exist_ok=True)
        results = folder / name / GRADESCOPE_FILE
        check_output(results, "gradescope")
        with open(results, "w", encoding="utf-8", newline="\n") as file:
            write_gradescope(submissions[path], file)
    older = (path.parent.name for path in sorted(folder.glob(f"*/{GRADESCOPE_FILE}")))
    if stale := [name for name in older if name.casefold() not in taken]:
        logging.getLogger("ringscope.grading").warning(
            "%s also contains results from an earlier grading; delete these folders: %s",
            folder,
            "; ".join(stale),
        )


def _name_submissions(submissions: Mapping[str, Sequence[GradedLogSet]]) -> dict[str, str]:
    """Name each path after its student, and if necessary the assignment. Else shorten the path."""
    first_sets = {path: sets[0] for path, sets in submissions.items()}
    per_owner = Counter(grade.owner for grade in first_sets.values())
    per_assignment = Counter((grade.owner, grade.kind) for grade in first_sets.values())
    common_parent = _find_common_parent(submissions)
    names = {}
    for path, grade in first_sets.items():
        if not grade.owner or per_assignment[grade.owner, grade.kind] > 1:
            names[path] = path.removeprefix(common_parent)
        elif grade.kind and per_owner[grade.owner] > 1:
            names[path] = f"{grade.owner}_{grade.kind}"
        else:
            names[path] = grade.owner
    return names


def _find_common_parent(paths: Iterable[str]) -> str:
    try:
        return commonpath({path.rpartition("/")[0] for path in paths if "/" in path}) + "/"
    except ValueError:  # Absolute and relative paths are mixed, or no path has a folder.
        return ""


def folder_name(path: str) -> str:
    """Turn a path into a single folder name that is valid on Linux, macOS and Windows."""
    parts = [part for part in path.replace("\\", "/").split("/") if part not in ("", ".", "..")]
    name = re.sub(r"[^\w.-]|\.$", "_", "_".join(parts)[-150:])  # Windows drops a final dot.
    return _DEVICE.sub(r"\g<0>_", name) or "submission"


def write_prairielearn(sets: Sequence[GradedLogSet], out: TextIO, message: str) -> None:
    """Write the results file of a PrairieLearn external grader.

    A program that fails to build is reported as not gradable, so the student loses no attempt.
    """
    combined = _combine_sections(sets)
    tests = [
        {
            "name": check.id,
            "description": check.title,
            "points": check.points,
            "max_points": check.max,
            "output": _details(check),
        }
        for check in combined.checks
    ]
    is_final = all(grade.sections for grade in sets)
    is_gradable = is_final and not all(grade.problem for grade in sets)
    results: dict[str, object] = {
        "grader": "ringscope",
        "gradable": is_gradable,
        "score": min(1.0, combined.total / (combined.max or 1)),
        "message": message,
        "output": "\n".join(_notes(sets)),
        "tests": tests,
    }
    if not is_gradable:
        results["format_errors"] = [grade.problem for grade in sets if grade.problem]
    _write_results(results, out)


def write_github(sets: Sequence[GradedLogSet], out: TextIO) -> None:
    """Write a student's grade as GitHub Actions annotations.

    The points are written last, and only if they are final. Text from a student is escaped, so that
    it cannot inject a workflow command.
    """
    combined = _combine_sections(sets)
    points = {"totalPoints": combined.total, "maxPoints": combined.max}
    lost = [check for grade in sets if not grade.problem for check in grade.lost]
    annotations = [
        ("warning", "Ringscope", "\n".join(_notes(sets))),
        *(("error", f"{check.id} ({check.points}/{check.max})", _details(check)) for check in lost),
    ]
    if all(grade.sections for grade in sets):
        annotations.append(
            ("notice", "Autograding complete", f"Points {combined.total}/{combined.max}")
        )
        annotations.append(("notice", "Autograding report", msgspec.json.encode(points).decode()))
    for level, title, text in annotations:
        if message := text.replace("%", "%25").replace("\n", "%0A"):
            out.write(f"::{level} title={title}::{message}\n")


def _combine_sections(sets: Sequence[GradedLogSet]) -> Section:
    parts = [grade.section for grade in sets]
    checks = [check for part in parts for check in part.checks]
    return Section(
        round_points(sum(part.total for part in parts)), sum(part.max for part in parts), checks
    )


def _notes(sets: Sequence[GradedLogSet]) -> list[str]:
    notes = [note for grade in sets for note in grade.notes]
    notes += (grade.problem for grade in sets if grade.problem and grade.problem not in grade.notes)
    return list(map(escape_unprintable, notes))


def _details(check: Check) -> str:
    lines = [check.reason] if check.points >= check.max else check_details(check)
    return "\n".join(map(escape_unprintable, lines))


def _write_results(results: object, out: TextIO) -> None:
    out.write(msgspec.json.format(msgspec.json.encode(results), indent=2).decode() + "\n")
