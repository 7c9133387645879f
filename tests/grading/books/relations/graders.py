"""Grades a generated class in the shell, over REST or with the library, with one kind of result."""

import csv
import json
import shutil
from functools import cached_property, partial
from io import BytesIO, StringIO
from pathlib import Path
from xml.etree import ElementTree

from click.testing import CliRunner
from tests.grading.books.relations.classes import (
    COLUMNS,
    LOGINS,
    corrections_of,
    id_of,
    pack,
    roster_of,
)
from tests.support.intake.forms import written, zipped
from tests.waiting import PATIENCE

from ringscope.cli import main
from ringscope.grading.books.corrections import read_corrections
from ringscope.grading.books.formats import write_csv, write_junit
from ringscope.grading.books.grade_book import BOOK_FORMATS, GradeBook
from ringscope.grading.books.logs_in_book import counting_logs
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.platform_tables import platform_tables, write_platform_table
from ringscope.grading.submissions.logs.grade import grade_log_set
from ringscope.grading.submissions.logs.log_sets import find_log_class
from ringscope.grading.submissions.programs.batch import Batch
from ringscope.grading.submissions.programs.batch_options import BatchOptions
from ringscope.support.intake.files import IntakeError
from shortcuts import find_matched_class


class Graded:
    """The result of grading a course. A subclass provides `report` and `is_incomplete`.

    Attributes:
        output: What staff are told beside the reports.
    """

    output = ""

    @cached_property
    def cells(self):
        """The cells that change a grade in Canvas, by login and assignment."""
        logins = {id_of(login): login for login in LOGINS}
        return {
            (logins[row["ID"]], kind): float(row[title])
            for row in csv.DictReader(StringIO(self.report("canvas")))
            for kind, title in COLUMNS.items()
            if row.get(title)
        }

    @cached_property
    def totals(self):
        """The points in the CSV, without the rows that have none."""
        rows = csv.DictReader(StringIO(self.report("csv")))
        return sorted(float(row["total"]) for row in rows if row["total"])

    @cached_property
    def is_green(self):
        """Whether a system for continuous integration would take the JUnit report for a pass."""
        text = self.report("junit")
        root = ElementTree.fromstring(text) if text else None
        return root is not None and root.get("failures") == root.get("errors") == "0"


class InShell(Graded):
    """Runs `grade-log` or `grade-program` in `folder`; `arrange` may change the arguments."""

    def __init__(self, folder, course, arrange=list):
        tables = {"roster.csv": roster_of(course), "corrections.csv": corrections_of(course)}
        self._folder = written(folder, pack(course) | tables)
        sources = dict.fromkeys(folder / work.source for work in course.works)
        command = ["grade-log"] if course.what == "logs" else ["grade-program", "--runs=1"]
        self._command = [*command, *map(str, arrange(sources)), *course.options, "--jobs=1"]
        self._command += ["--roster", str(folder / "roster.csv")]
        if course.corrections:
            self._command += ["--corrections", str(folder / "corrections.csv")]
        self._canvas = self._invoke("--format=canvas")
        self.output = self._canvas.stderr
        self.exit_code = self._canvas.exit_code
        self.is_incomplete = self.exit_code == 2

    def _invoke(self, *options):
        return CliRunner().invoke(main, [*self._command, *options], catch_exceptions=False)

    def report(self, form):
        return (self._canvas if form == "canvas" else self._invoke(f"--format={form}")).stdout

    @property
    def scores(self):
        """The scores in the files for Gradescope."""
        out = self._folder / "out"
        if self._command[0] == "grade-log":
            self._invoke("--format=gradescope", f"--out={out}")
        else:
            self._invoke(f"--book={out}")
        results = [json.loads(path.read_text("utf-8")) for path in out.rglob("results.json")]
        shutil.rmtree(out, ignore_errors=True)
        return sorted(result["score"] for result in results if "score" in result)


class OverRest(Graded):
    """Uploads the course as one zip."""

    def __init__(self, client, course):
        def file(content, name):
            return BytesIO(content if isinstance(content, bytes) else content.encode()), name

        form = {
            "log" if course.what == "logs" else "file": file(zipped(pack(course)), "all.zip"),
            "roster": file(roster_of(course), "roster.csv"),
            "corrections": file(corrections_of(course), "corrections.csv"),
        }
        query = dict(option[2:].split("=") for option in course.options)
        # Behind a proxy, uploads are not compared, so no course sees another's corrections.
        post = partial(client.post, data=form, headers={"Via": "proxy"})
        if course.what == "logs":
            form["rubric"] = "official"
            answer = post("/api/grade-log", query_string=query)
            job, self._address = answer.json["id"], "grade-log"
        else:
            query |= {"runs": 1, "wait": PATIENCE}
            answer = post("/api/grade-program", query_string=query)
            job, self._address = answer.json["job"], "grade-program"
        self._client, self._job = client, job
        grading = client.get(f"/api/grade-log/{job}").json
        notes = [note for table in grading["exports"] for note in table["remarks"]]
        self.output = " ".join([*grading["problems"], *grading["remarks"], *notes])
        self.is_incomplete = bool(grading["problems"])

    def report(self, form):
        file = {"canvas": "canvas.csv", "csv": "grades.csv", "junit": "junit.xml"}[form]
        answer = self._client.get(f"/api/{self._address}/{self._job}/{file}")
        return answer.text if answer.status_code == 200 else ""


class WithLibrary(Graded):
    """Calls `ringscope.grading` on one folder with all sources."""

    def __init__(self, folder, course):
        root = written(folder / "all", pack(course))
        written(folder, {"r.csv": roster_of(course), "c.csv": corrections_of(course)})
        kinds = [option.removeprefix("--kind=") for option in course.options]
        choices = StaffChoices(kinds, (), read_corrections(folder / "c.csv"))
        grade = self._grade_logs if course.what == "logs" else self._grade_programs
        try:
            grade(root, folder / "r.csv", choices)
        except IntakeError as error:
            self.cells, self.output, self.is_incomplete = {}, str(error), True
            return
        tables = platform_tables(self._sheet)
        problems = [*self._sheet.problems, *(line for table in tables for line in table.problems)]
        notes = [*self._sheet.staff_notes, *(line for table in tables for line in table.remarks)]
        self.output = " ".join([*problems, *notes])
        self.is_incomplete = bool(problems)

    def _grade_logs(self, root: Path, roster_file: Path, choices):
        found = find_log_class(root, None, roster_file)
        graded = [grade_log_set(log_set) for log_set in found.sets]
        owned = zip((log_set.student for log_set in found.sets), graded, strict=True)
        self._sheet = MarkSheet.of_logs(owned, found.roster, choices, found.inventory)
        sets = self._sheet.list_final_sets(graded)
        self._writers = {
            "csv": lambda out: write_csv(sets, out),
            "junit": lambda out: write_junit(sets, out, problems=self._sheet.problems),
        }

    def _grade_programs(self, root: Path, roster_file: Path, choices):
        found = find_matched_class([root], None, roster=roster_file)
        options = BatchOptions.of(next(iter(choices.assignments), None), 1, None, None)
        coming = Batch(found.submissions, options, 1).grades()
        grades = [*counting_logs(coming, found.submissions, options)]
        book = GradeBook.of(grades, found.submissions, options).of_class(found, choices)
        self._sheet = book.sheet
        self._writers = {
            form: lambda out, form=form: BOOK_FORMATS[form](book, out) for form in ("csv", "junit")
        }

    def report(self, form):
        out = StringIO()
        try:
            if form == "canvas":
                write_platform_table(self._sheet, form, out)
            else:
                self._writers[form](out)
        except IntakeError:
            return ""
        return out.getvalue()
