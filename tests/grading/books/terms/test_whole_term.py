"""After any sequence of a term's commands, the grades follow from the work and the decisions.

Staff also forget options, folders and rosters, pass older downloads, and repeat commands. Each
result is compared with a simple model. At the end of an assignment, it is also compared with a
fresh grading in another folder, and with an upload to the route that the page uses.
"""

import os
import shutil
import tempfile
from contextlib import chdir
from io import BytesIO
from pathlib import Path
from typing import NamedTuple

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
from tests.grading.books.terms import course
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application
from tests.support.intake.forms import written, zipped
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

STUDENTS = st.sampled_from(["ann", "bob", "cyd"])
WRONG_PATHS = st.sampled_from([
    "{stem} (1){suffix}", "mine{suffix}", "src/{stem}{suffix}", "{stem}{suffix}.txt",
    "new/final{suffix}",
])  # fmt: skip
TERMS = int(os.environ.get("RINGSCOPE_TERMS", "5"))
#: Canvas's column is worth less than the assignment, so that a lost roster changes the cells.
WORTH = 45


class Work(NamedTuple):
    files: dict
    earned: int
    is_misplaced: bool = False


class Decision(NamedTuple):
    """A row of the corrections: the cells that staff typed, its points, and the maximum then."""

    assignment: str
    cell: str
    points: object
    maximum: int


class Term(RuleBasedStateMachine):
    def __init__(self, base, client):
        super().__init__()
        self.base = base
        self.client = client
        self.closed_books = {}
        os.chdir(self.new_folder())

    def new_folder(self):
        course.set_up(folder := Path(tempfile.mkdtemp(dir=self.base)))
        course.export_roster(folder / "roster.csv", worth=WORTH)
        return folder

    @initialize(kind=st.sampled_from(["mp1", "mp2"]))
    def begin_assignment(self, kind):
        self.kind = kind
        self.book = None
        self.mails = 0
        self.name = "submissions.zip"
        self.maximum = 90
        #: Each student's work in Canvas, and the number of that upload.
        self.uploaded, self.numbers = {}, {}
        #: The work of the book's last grading, and that of the last command.
        self.kept, self.seen = {}, {}
        self.history = []
        self.decisions = {}
        #: For a student and the points of a correction, the work that these points are for.
        self.accepted = {}
        self.graded_downloads = []
        self.mail(1)
        self.resubmit("ann", 4, has_broken_mp1=True)
        self.resubmit("bob", 2, has_broken_mp1=False)
        self.grade(has_options=True)

    def solve(self, solved):
        earned = sum([*course.POINTS[self.kind].values()][:solved])
        return Work(course.solution(self.kind, solved), earned)

    def submit(self, student, work):
        self.uploaded[student] = work
        self.numbers[student] = self.numbers.get(student, 0) + 1

    @property
    def options(self):
        options = [f"--skeleton={self.kind}"]
        if self.kind == "mp2":
            options.append("--staff-mp1=staff")
        if self.maximum > 90:
            options.append(f"--tests={self.kind}.toml")
        return options

    def write_download(self):
        files = {student: work.files for student, work in self.uploaded.items()}
        return course.download(self.name, self.numbers, **files)

    def run(self, works, *words, **roster):
        """Run a command twice, and check that both results are the grades of `works`."""
        if self.book:
            words = *words, f"--book={self.book}"
        result = course.grade(*words, **roster)
        for student, decision in self.decisions.items():
            is_doubted = self.may_lower_risen_grade(student) and student in result.confirmations
            seen = [] if is_doubted else [self.seen.get(student)]
            self.accepted.setdefault((student, decision.points), seen)
        self.history.append(self.seen)
        self.seen = works
        self.check(result)
        repeated = course.grade(*words, **roster)
        assert (repeated[:2], repeated.warnings) == (result[:2], result.warnings)
        self.book = result.book
        self.kept = works
        return result

    def may_lower_risen_grade(self, student):
        """These staff write their table anew, so it does not show which grading they have seen."""
        work = self.seen.get(student)
        points = self.decisions[student].points
        if work is None or (points != "excused" and points >= work.earned):
            return False
        earlier = [works.get(student) for works in self.history[1:]]
        return any(old is None or old.is_misplaced or old.earned < work.earned for old in earlier)

    def run_newest(self, *words):
        works = self.uploaded | {"dan": self.mailed}
        return self.run(works, self.write_download(), "mailed", *words)

    def is_unconfirmed(self, student):
        if student not in self.decisions or student not in self.seen:
            return False
        return self.seen[student] not in self.accepted[student, self.decisions[student].points]

    def check(self, result):
        for student in course.IDS:
            work = self.seen.get(student)
            decision = self.decisions.get(student)
            cell = result.cells.get(student)
            points = decision.points if decision else work and work.earned
            if self.is_unconfirmed(student):
                assert (cell, result.exit_code) == (None, 2)
            elif points in (None, "excused"):
                assert cell == (points and "EX")
            elif decision and points and decision.maximum != self.maximum:
                assert (cell, result.exit_code) == (None, 2)
            elif cell is None:
                assert (work.is_misplaced, decision, result.exit_code) == (True, None, 2)
            else:
                assert float(cell) == pytest.approx(points * WORTH / self.maximum, abs=0.006)
        assert {book: course.snapshot(book) for book in self.closed_books} == self.closed_books

    def choose_options(self, has_options):
        return self.options if has_options else []

    @rule(has_options=st.booleans())
    def grade(self, has_options):
        self.run_newest(*self.choose_options(has_options))
        self.graded_downloads.append(Path(self.name).read_bytes())

    @rule(has_options=st.booleans())
    def export(self, has_options):
        self.run_newest(*self.choose_options(has_options), "--format=canvas")

    @rule()
    def forget_the_options_the_roster_and_the_mailed_work(self):
        works = self.uploaded | {"dan": self.kept["dan"]}
        self.run(works, self.write_download(), roster=())

    @rule(age=st.integers(0, 5))
    def grade_an_older_download(self, age):
        Path("older.zip").write_bytes(self.graded_downloads[age % len(self.graded_downloads)])
        self.run(self.kept, "older.zip")

    @rule(name=st.sampled_from(["submissions.zip", "submissions (1).zip"]))
    def download(self, name):
        self.name = name

    @rule(solved=st.integers(1, 4))
    def mail(self, solved):
        # Each mail is other work. `test_random_terms` covers the return to an earlier version.
        self.mails += 1
        self.mailed = self.solve(solved)
        self.mailed.files[f"{self.kind.upper()}Node.h"] += f"// mail {self.mails}\n"
        shutil.rmtree("mailed", ignore_errors=True)
        written(Path("mailed/dan"), self.mailed.files)

    @rule(student=STUDENTS, solved=st.integers(1, 4), has_broken_mp1=st.booleans())
    def resubmit(self, student, solved, has_broken_mp1):
        work = self.solve(solved)
        if has_broken_mp1 and self.kind == "mp2":
            work.files.update(course.BROKEN_MP1)
        self.submit(student, work)

    @rule(student=STUDENTS, index=st.integers(0, 1), path=WRONG_PATHS, has_starter=st.booleans())
    def misplace_a_source(self, student, index, path, has_starter):
        files, earned, _ = self.solve(4)
        old = Path([*files][index])
        files[path.format(stem=old.stem, suffix=old.suffix)] = files.pop(old.name)
        starter = course.starter(self.kind) if has_starter else {}
        self.submit(student, Work(starter | files, earned, is_misplaced=True))

    @rule(student=STUDENTS, points=st.sampled_from([40, 90, 0, "excused"]), has_kind=st.booleans())
    def correct(self, student, points, has_kind):
        # A row that is typed again unchanged would still refer to its old maximum.
        is_repeated = student in self.decisions and points != "excused"
        cell = f"{points} of {self.maximum}" if is_repeated else points
        self.decide(student, Decision(self.kind if has_kind else "", cell, points, self.maximum))

    @rule(student=STUDENTS, points=st.sampled_from([40, 0]), solved=st.integers(1, 4))
    def resubmit_after_a_correction(self, student, points, solved):
        self.correct(student, points, has_kind=False)
        self.resubmit(student, solved, has_broken_mp1=False)
        self.grade(has_options=False)

    def decide(self, student, decision):
        self.decisions[student] = decision
        rows = (
            f"{name},{row.assignment},{row.cell},Decided" for name, row in self.decisions.items()
        )
        course.correct(*rows, table=f"{self.book}/corrections.csv")

    @precondition(lambda self: self.decisions)
    @rule()
    def confirm_the_corrections(self):
        self.grade_and_confirm()

    def grade_and_confirm(self):
        result = self.run_newest(*self.options)
        unconfirmed = [*filter(self.is_unconfirmed, course.IDS)]
        assert sorted(result.confirmations) == unconfirmed
        for student in unconfirmed:
            decision = self.decisions[student]
            digest = result.confirmations[student].split()[-1]
            cell = str(decision.cell).partition(" for ")[0]
            self.decide(student, decision._replace(cell=f"{cell} for {digest}"))
            self.accepted[student, decision.points].append(self.seen[student])
        return self.run_newest(*self.options) if unconfirmed else result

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
        if getattr(self, "book", None):
            self.compare_with_fresh_gradings()

    def compare_with_fresh_gradings(self):
        result = self.grade_and_confirm()
        rows = []
        for student, row in self.decisions.items():
            cell = row.points if row.points == "excused" else f"{row.points} of {row.maximum}"
            rows.append(f"{student},{self.kind},{cell},Decided")
        with chdir(self.new_folder()):
            course.correct(*rows, table="fixes.csv")
            self.uploaded["dan"] = self.mailed
            name = self.write_download()
            assert course.grade(name, *self.options, "--corrections=fixes.csv")[:2] == result[:2]
            assert self.upload(name) == result.cells

    def upload(self, download):
        names = {"file": download, "roster": "roster.csv", "corrections": "fixes.csv"}
        names |= {"tests": f"{self.kind}.toml"} if self.maximum > 90 else {}
        form = {field: (BytesIO(Path(name).read_bytes()), name) for field, name in names.items()}
        form["skeleton"] = BytesIO(zipped(course.starter(self.kind))), "skeleton.zip"
        if self.kind == "mp2":
            staff = {path.name: path.read_bytes() for path in Path("staff").iterdir()}
            form["staff_mp1"] = BytesIO(zipped(staff)), "staff.zip"
        job = self.client.post(f"/api/grade-program?runs=1&wait={PATIENCE}", data=form).json["job"]
        table = self.client.get(f"/api/grade-program/{job}/canvas.csv").text
        self.client.delete(f"/api/grade-log/{job}")
        return course.read_cells(table)


@NEEDS_MAKE
@pytest.mark.release
def test_grades_stay_right_through_a_term(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    config = Config(
        instance=tmp_path / "server",
        limits=ServerLimits(grades_programs=True, program_isolation=False),
    )
    with application(config) as client:
        run_state_machine_as_test(
            lambda: Term(tmp_path, client),
            settings=settings(max_examples=TERMS, stateful_step_count=15, phases=["generate"]),
        )
