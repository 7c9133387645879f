"""Random terms give the grades of a small model, in the shell and on the server.

A term has downloads, mailed work, resubmissions, corrections, a skeleton that breaks and is fixed,
and a colleague who corrects grades in a copy of the book. Set RINGSCOPE_TERMS for more terms.
"""

import os
import shutil
from contextlib import chdir
from io import BytesIO
from itertools import count
from pathlib import Path
from random import Random

import pytest
from tests.grading.books.terms import course
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application
from tests.support.intake.forms import written, zipped
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

TERMS = int(os.environ.get("RINGSCOPE_TERMS", "4"))
GRADINGS = 7
BOOK = "submissions-grades"
#: With this driver, nobody earns the points of `update`.
BROKEN_DRIVER = course.DRIVER.replace("if grep", "if [ $test != update ] && grep")


class Model:
    """The grades that staff expect. A work is a pair: its number, and the scenarios it solves."""

    def __init__(self):
        self.downloaded = {}
        self.mailed = {}
        self.is_skeleton_broken = False
        #: For each student, the new points and the results that they were confirmed for.
        self.corrections = {}

    def receive(self, downloaded, mailed):
        for student, work in downloaded.items():
            self.downloaded[student] = max(work, self.downloaded.get(student, work))
        self.mailed |= mailed

    def find_result(self, student):
        """Return the student's works, and the points of the best one."""
        works = [part[student] for part in (self.downloaded, self.mailed) if student in part]
        points = [3, 7, 40, 0 if self.is_skeleton_broken else 40]
        return works, max((sum(points[:solved]) for _, solved in works), default=None)

    def list_doubts(self):
        return [
            student
            for student, (_, seen) in self.corrections.items()
            if self.find_result(student) not in seen
        ]

    def list_cells(self):
        cells = {student: self.find_result(student)[1] for student in course.IDS}
        cells |= {student: points for student, (points, _) in self.corrections.items()}
        cells |= dict.fromkeys(self.list_doubts())
        return {student: str(cell) for student, cell in cells.items() if cell is not None}


def files_of(work):
    number, solved = work
    return course.solution("mp2", solved) | {"MP2Node.h": f"// own {number}\n"}


def type_row(table, student, points):
    """Add a row to a book's table, or change the points of the student's row, as staff do."""
    rows = [line.split(",") for line in Path(table).read_text("utf-8").splitlines()]
    for row in rows:
        if row[0] == student:
            row[2] = str(points)
            break
    else:
        rows.append([student, "", str(points), "Decided"])
    Path(table).write_text("".join(",".join(row) + "\n" for row in rows), "utf-8")


class Shell:
    """Staff repeat their command, with the book if the download has another name."""

    def grade(self, download, mailed, is_skeleton_new, table):
        for student, work in mailed.items():
            written(Path("mailed", student), files_of(work))
        if table:
            shutil.copyfile(table, f"{BOOK}/corrections.csv")
        words = [download, *(["mailed"] if mailed else []), "--skeleton=mp2"]
        if download != "submissions.zip":
            words.append(f"--book={BOOK}")
        self.result = course.grade(*words)
        assert self.result.book == BOOK, self.result.stderr

    def correct(self, student, points):
        type_row(f"{BOOK}/corrections.csv", student, points)

    def confirm(self, student):
        self.correct(student, self.result.confirmations[student])

    def delete(self, student):
        table = Path(BOOK, "corrections.csv")
        lines = table.read_text("utf-8").splitlines(keepends=True)
        table.write_text("".join(line for line in lines if not line.startswith(student)), "utf-8")

    def read(self):
        return self.result.cells, sorted(self.result.confirmations)


class Server:
    """Staff upload only what is new, and name the class."""

    def __init__(self, client):
        self.client = client
        self.id = None

    def grade(self, download, mailed, is_skeleton_new, table):
        def upload(path):
            return BytesIO(Path(path).read_bytes()), Path(path).name

        form = {"file": [upload(download)], "wait": PATIENCE}
        if mailed:
            files = {
                f"{student}/{name}": text
                for student, work in mailed.items()
                for name, text in files_of(work).items()
            }
            form["file"].append((BytesIO(zipped(files)), "mailed.zip"))
        if is_skeleton_new:
            skeleton = course.starter("mp2") | {"driver.sh": Path("mp2/driver.sh").read_bytes()}
            form["skeleton"] = BytesIO(zipped(skeleton)), "mp2.zip"
        if table:
            form["corrections"] = upload(table)
        form |= {"class": self.id} if self.id else {"roster": upload("roster.csv"), "runs": 1}
        job = self.client.post("/api/grade-program", data=form).json
        assert job.get("state") == "done", job
        self.id = job["grading"]

    def fetch(self):
        return self.client.get(f"/api/grade-log/{self.id}").json

    def replace_rows(self, student, change):
        previous = self.fetch()["sheet"]["choices"]
        rows = previous["corrections"]
        others = [row for row in rows if row["student"] != student]
        own = [row for row in rows if row["student"] == student]
        body = {"corrections": others + change(own), "previous": previous}
        assert self.client.post(f"/api/grade-log/{self.id}/choices", json=body).status_code == 200

    def correct(self, student, points):
        self.replace_rows(
            student, lambda _: [{"student": student, "points": points, "reason": "x"}]
        )

    def confirm(self, student):
        self.replace_rows(student, lambda own: [own[-1] | {"work": ["current"]}])

    def delete(self, student):
        self.replace_rows(student, lambda _: [])

    def read(self):
        grading = self.fetch()
        rows = zip(
            grading["sheet"]["choices"]["corrections"], grading["corrected_work"], strict=True
        )
        doubts = sorted(row["student"] for row, work in rows if work["is_unconfirmed"])
        table = self.client.get(f"/api/grade-program/{self.id}/canvas.csv").text
        return course.read_cells(table), doubts


class Term:
    def __init__(self, chance, client):
        self.chance = chance
        self.model = Model()
        self.books = Shell(), Server(client)
        # Each upload has a higher number, and each correction has other points.
        self.numbers = count(1)
        self.points = iter(chance.sample(range(91), 91))
        self.uploads = {student: self.write_work() for student in ("ann", "bob")}
        self.downloads = []
        #: The corrections in the colleague's copy, or None if there is no copy.
        self.colleague = None

    def write_work(self):
        return next(self.numbers), self.chance.randint(2, 4)

    def happens(self, probability):
        return self.chance.random() < probability

    def run(self):
        self.grade(self.uploads, {}, is_skeleton_new=True, table=None)
        for _ in range(GRADINGS):
            self.decide()
            self.receive_work()

    def decide(self):
        student = self.chance.choice([*course.IDS])
        points = next(self.points)
        correction = points, [self.model.find_result(student)]
        if self.colleague is not None:
            return  # Staff leave the table to their colleague.
        for doubted in self.model.list_doubts():
            if self.happens(0.4):
                self.model.corrections[doubted][1].append(self.model.find_result(doubted))
                self.update_books("confirm", doubted)
            elif self.happens(0.5):
                del self.model.corrections[doubted]
                self.update_books("delete", doubted)
        if self.happens(0.4):
            self.colleague = {student: correction}
            self.correct_in_copy(student, points)
        elif self.happens(0.8):
            self.model.corrections[student] = correction
            self.update_books("correct", student, points)

    def update_books(self, action, *arguments):
        for book in self.books:
            getattr(book, action)(*arguments)

    def correct_in_copy(self, student, points):
        shutil.rmtree("../colleague", ignore_errors=True)
        shutil.copytree(".", "../colleague")
        with chdir("../colleague"):
            type_row(f"{BOOK}/corrections.csv", student, points)
            if self.happens(0.5):
                course.grade(self.download, f"--book={BOOK}")

    def receive_work(self):
        students = self.chance.sample(["ann", "bob", "cyd"], self.chance.randint(0, 2))
        if self.colleague and self.happens(0.6):
            students = [*self.colleague]  # The colleague's row becomes outdated.
        for student in students:
            self.uploads = self.uploads | {student: self.write_work()}
        mailed = {}
        if self.happens(0.3):
            mailed[self.chance.choice([*course.IDS])] = self.write_work()
        is_skeleton_new = self.happens(0.25)
        if is_skeleton_new:
            self.model.is_skeleton_broken = not self.model.is_skeleton_broken
            driver = BROKEN_DRIVER if self.model.is_skeleton_broken else course.DRIVER
            written(Path("mp2"), {"driver.sh": driver})
        table = None
        if self.colleague and self.happens(0.4):
            table = f"../colleague/{BOOK}/corrections.csv"
            self.model.corrections |= self.colleague
            self.colleague = None
        is_old = self.happens(0.15)
        uploads = self.chance.choice(self.downloads) if is_old else self.uploads
        self.grade(uploads, mailed, is_skeleton_new, table, is_old=is_old)

    def grade(self, uploads, mailed, is_skeleton_new, table, is_old=False):
        name = "submissions.zip"
        if is_old or (self.downloads and self.happens(0.3)):
            name = f"submissions ({len(self.downloads)}).zip"
        self.downloads.append(uploads)
        numbers = {student: number for student, (number, _) in uploads.items()}
        files = {student: files_of(work) for student, work in uploads.items()}
        self.download = course.download(name, numbers, **files)
        self.model.receive(uploads, mailed)
        self.update_books("grade", name, mailed, is_skeleton_new, table)
        for book in self.books:
            assert book.read() == (self.model.list_cells(), sorted(self.model.list_doubts())), book


@NEEDS_MAKE
@pytest.mark.slow
@pytest.mark.parametrize("seed", range(TERMS))
def test_each_grade_is_that_of_the_model_and_only_its_doubts_need_a_decision(seed, tmp_path):
    course.set_up(tmp_path / "course")
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    config = Config(instance=tmp_path / "server", limits=limits)
    with application(config) as client, chdir(tmp_path / "course"):
        Term(Random(seed), client).run()
