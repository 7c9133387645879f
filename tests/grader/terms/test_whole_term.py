"""After any sequence of a term's commands, the grades follow from the work and the decisions.

Each result is compared with a simple model. At the end of an assignment, it is also compared with
a fresh grading in another folder, and with an upload to the route that the page uses.
"""

import os
import tempfile
from contextlib import chdir
from io import BytesIO
from pathlib import Path

import pytest
from hypothesis import settings
from hypothesis import strategies as st
from hypothesis.stateful import (
    RuleBasedStateMachine,
    initialize,
    precondition,
    rule,
    run_state_machine_as_test,
)
from tests.grader.programs.conftest import NEEDS_MAKE
from tests.grader.terms import course
from tests.intake.forms import zipped
from tests.server.conftest import application
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

STUDENTS = st.sampled_from(["ann", "bob", "cyd"])
WRONG_PATHS = st.sampled_from([
    "{stem} (1){suffix}", "mine{suffix}", "src/{stem}{suffix}", "{stem}{suffix}.txt",
    "new/final{suffix}",
])  # fmt: skip
TERMS = int(os.environ.get("RINGSCOPE_TERMS", "5"))


class Term(RuleBasedStateMachine):
    def __init__(self, base, client):
        super().__init__()
        self.base, self.client, self.closed_books = base, client, {}
        os.chdir(self.new_folder())

    def new_folder(self):
        course.set_up(folder := Path(tempfile.mkdtemp(dir=self.base)))
        return folder

    @initialize(kind=st.sampled_from(["mp1", "mp2"]))
    def begin_assignment(self, kind):
        self.kind, self.name, self.maximum = kind, "submissions.zip", 90
        self.files, self.earned, self.misplaced = {}, {}, set()
        #: For each student: the row that staff typed, its points, and the maximum at that time.
        self.corrections = {}
        self.submit("ann", 4)
        self.submit("bob", 2)
        self.grade(has_options=True)

    def submit(self, student, solved):
        self.files[student] = course.solution(self.kind, solved)
        self.earned[student] = sum([*course.POINTS[self.kind].values()][:solved])
        self.misplaced.discard(student)

    @property
    def options(self):
        return [f"--skeleton={self.kind}", *[f"--tests={self.kind}.toml"] * (self.maximum > 90)]

    def run(self, *words):
        result = course.grade(course.download(self.name, **self.files), *words)
        if result.cells is None:  # A command may only stop to ask for the book with corrections.
            assert (result.exit_code, f'--book "{self.book}"' in result.stderr) == (2, True)
            assert self.corrections
            result = course.grade(self.name, *words, f"--book={self.book}")
        self.check(result)
        return result

    def check(self, result):
        for student in course.IDS:
            _, points, maximum = self.corrections.get(student, ("", self.earned.get(student), None))
            cell = result.cells.get(student)
            if points in (None, "excused"):
                assert cell == (points and "EX")
            elif points and maximum not in (None, self.maximum):
                assert (cell, result.exit_code) == (None, 2)
            elif cell is None:
                assert (student in self.misplaced, maximum, result.exit_code) == (True, None, 2)
            else:
                assert float(cell) == round(points * 90 / self.maximum, 2)
        assert {book: course.snapshot(book) for book in self.closed_books} == self.closed_books

    def choose_options(self, has_options):
        is_stored = not has_options and self.book.startswith(f"{Path(self.name).stem}-")
        return [] if is_stored else self.options

    @rule(has_options=st.booleans())
    def grade(self, has_options):
        self.book = self.run(*self.choose_options(has_options)).book

    @rule(has_options=st.booleans())
    def export(self, has_options):
        self.run(*self.choose_options(has_options), "--format=canvas")

    @rule(name=st.sampled_from(["submissions.zip", "submissions (1).zip"]))
    def download(self, name):
        self.name = name

    @rule(student=STUDENTS, solved=st.integers(1, 4))
    def resubmit(self, student, solved):
        self.submit(student, solved)

    @rule(student=STUDENTS, index=st.integers(0, 1), path=WRONG_PATHS, has_starter=st.booleans())
    def misplace_a_source(self, student, index, path, has_starter):
        self.submit(student, 4)
        files = self.files[student]
        old = Path([*files][index])
        files[path.format(stem=old.stem, suffix=old.suffix)] = files.pop(old.name)
        self.files[student] = (course.starter(self.kind) if has_starter else {}) | files
        self.misplaced.add(student)

    @rule(student=STUDENTS, points=st.sampled_from([40, 90, 0, "excused"]), has_kind=st.booleans())
    def correct(self, student, points, has_kind):
        # A row that is typed again unchanged would still refer to its old maximum.
        is_repeated = student in self.corrections and points != "excused"
        cell = f"{points} of {self.maximum}" if is_repeated else points
        row = f"{student},{self.kind * has_kind},{cell},Decided"
        self.corrections[student] = row, points, self.maximum
        rows = (row for row, _, _ in self.corrections.values())
        course.correct(*rows, table=f"{self.book}/corrections.csv")

    @precondition(lambda self: self.maximum == 90)
    @rule()
    def add_a_test(self):
        self.maximum += course.EXTRA_POINTS
        self.grade(has_options=True)

    @precondition(lambda self: self.kind == "mp1")
    @rule()
    def next_assignment(self):
        self.compare_with_fresh_gradings()
        self.closed_books = {book: course.snapshot(book) for book in Path().glob("*-grades")}
        self.begin_assignment("mp2")

    def teardown(self):
        if hasattr(self, "book"):
            self.compare_with_fresh_gradings()

    def compare_with_fresh_gradings(self):
        result = self.run(*self.options)
        rows = [
            f"{student},{self.kind},{points}{f' of {maximum}' * (points != 'excused')},Decided"
            for student, (_, points, maximum) in self.corrections.items()
        ]
        with chdir(self.new_folder()):
            course.correct(*rows, table="fixes.csv")
            name = course.download(**self.files)
            assert course.grade(name, *self.options, "--corrections=fixes.csv")[:2] == result[:2]
            assert self.upload(name) == result.cells

    def upload(self, download):
        names = {"file": download, "roster": "roster.csv", "corrections": "fixes.csv"}
        names |= {"tests": f"{self.kind}.toml"} if self.maximum > 90 else {}
        form = {field: (BytesIO(Path(name).read_bytes()), name) for field, name in names.items()}
        form["skeleton"] = BytesIO(zipped(course.starter(self.kind))), "skeleton.zip"
        job = self.client.post(f"/api/grade-program?runs=1&wait={PATIENCE}", data=form).json["job"]
        table = self.client.get(f"/api/grade-program/{job}/canvas.csv").text
        self.client.delete(f"/api/grade-log/{job}")
        return course.read_cells(table)


@NEEDS_MAKE
@pytest.mark.slow
def test_grades_stay_right_through_a_term(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    config = Config(
        instance=tmp_path / "server",
        limits=ServerLimits(grades_programs=True, program_isolation=False),
    )
    with application(config) as client:
        run_state_machine_as_test(
            lambda: Term(tmp_path, client),
            settings=settings(max_examples=TERMS, stateful_step_count=15),
        )
