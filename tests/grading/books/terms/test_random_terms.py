"""Random terms give the grades of a small model, in the shell and on the server.

A term has downloads under changing names, mailed work, resubmissions, returns to an old version,
old downloads, cancelled uploads, withdrawals, corrections, a skeleton that breaks and is fixed, and
a colleague who corrects grades in a copy of the book. Set RINGSCOPE_TERMS for more terms.
"""

import csv
import os
import shutil
from contextlib import chdir
from io import BytesIO, StringIO
from itertools import count
from pathlib import Path
from random import Random
from typing import NamedTuple
from unittest.mock import patch

import pytest
from tests.grading.books.terms import course
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application
from tests.support.intake.forms import golden, written, zipped
from tests.waiting import PATIENCE

from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

TERMS = int(os.environ.get("RINGSCOPE_TERMS", "4"))
GRADINGS = 8
#: Each upload of programs starts a process, so only a short term of them is in the slow lane.
FEW_GRADINGS = 3
BOOK = "submissions-grades"
#: With this driver, nobody earns the points of `update`.
BROKEN_DRIVER = course.DRIVER.replace("if grep", "if [ $test != update ] && grep")


class Work(NamedTuple):
    """One version of a student's work, which passes the first `solved` scenarios."""

    version: int
    solved: int


class Attempt(NamedTuple):
    """A student's work with the number of its upload to Canvas, or with 0 if it has no date."""

    student: str
    work: Work
    date: int = 0


class Model:
    """The grades that the manual promises."""

    def __init__(self):
        #: The attempts of each hand-in that counts, by its number.
        self.hand_ins = {}
        self.numbers = count(1)
        self.is_skeleton_broken = False
        #: For each student, the new points and the results that they were confirmed for.
        self.corrections = {}

    def receive(self, attempts):
        if not self.hand_ins or set(attempts) != self.hand_ins[max(self.hand_ins)]:
            self.hand_ins[next(self.numbers)] = set(attempts)

    def score(self, works):
        points = [3, 7, 40, 0 if self.is_skeleton_broken else 40]
        return max((sum(points[: work.solved]) for work in works), default=None)

    def find_works(self, student):
        """Return the works that may count, and those that a return with other points has undone."""
        hand_ins = [
            {attempt for attempt in attempts if attempt.student == student}
            for attempts in self.hand_ins.values()
        ]
        last_date = max((attempt.date for own in hand_ins for attempt in own), default=0)
        current, undone, earlier = set(), set(), set()
        for own in hand_ins:
            given = {attempt for attempt in own if attempt.date in (0, last_date)}
            works = {attempt.work for attempt in given}
            is_return = works <= {attempt.work for attempt in earlier} and not works & current
            is_same_upload = given <= earlier and all(attempt.date for attempt in given)
            if not (works <= current or is_same_upload):
                undone = current if is_return else set()
                current = works
            earlier |= own
        return current, set() if self.score(undone) == self.score(current) else undone

    def find_result(self, student):
        """Return what staff see when they correct a grade: the works, and their points."""
        current, undone = self.find_works(student)
        return current | undone, self.score(current)

    def list_unconfirmed(self):
        return [
            student
            for student, (_, seen) in self.corrections.items()
            if self.find_result(student) not in [*seen, (set(), None)]
        ]

    def list_cells(self):
        cells = {}
        for student in course.IDS:
            current, undone = self.find_works(student)
            cells[student] = None if undone else self.score(current)
        cells |= {student: points for student, (points, _) in self.corrections.items()}
        cells |= dict.fromkeys(self.list_unconfirmed())
        return {student: str(cell) for student, cell in cells.items() if cell is not None}


def list_sources(work):
    return course.solution("mp2", work.solved) | {"MP2Node.h": f"// own {work.version}\n"}


def list_logs(work):
    solved = list(course.POINTS["mp2"])[: work.solved]
    own_line = f"\n 1.0.0.0:0 [699] version {work.version}\n"
    return {
        f"{test}.log": (golden(test) if test in solved else "131") + own_line
        for test in course.POINTS["mp2"]
    }


def write_archive(name, attempts, list_files):
    """Write a Canvas download, or a zip of folders if the attempts have no dates."""
    if attempts[0].date:
        dates = {attempt.student: attempt.date for attempt in attempts}
        return course.download(name, dates, **{a.student: list_files(a.work) for a in attempts})
    files = {
        f"{attempt.student}/{path}": text
        for attempt in attempts
        for path, text in list_files(attempt.work).items()
    }
    Path(name).write_bytes(zipped(files))
    return name


def check_sums(table):
    """The checks in each row of a `grades.csv` add up to its total, unless staff corrected it."""
    for row in csv.DictReader(StringIO(table)):
        if row["total"] and "Corrected by staff" not in row["notes"]:
            checks = [points for column, points in row.items() if "." in column and points]
            assert sum(map(float, checks)) == float(row["total"]), table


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
    """Staff name the book in each command but the first."""

    def __init__(self):
        self.book_option = []

    def grade(self, archives, is_skeleton_new, table):
        if table:
            shutil.copyfile(table, f"{BOOK}/corrections.csv")
        self.run(*archives, "--skeleton=mp2")
        self.book_option = [f"--book={BOOK}"]

    def run(self, *words):
        self.result = course.grade(*words, *self.book_option)
        assert self.result.book == BOOK, self.result.stderr

    def cancel(self, archive):
        with patch("ringscope.cli.grade_program.print_grade", side_effect=KeyboardInterrupt):
            assert course.grade(archive, *self.book_option).book is None
        self.run()

    def withdraw(self, number):
        self.run(f"--withdraw={number}")

    def correct(self, student, points):
        type_row(f"{BOOK}/corrections.csv", student, points)

    def confirm(self, student):
        self.correct(student, self.result.confirmations[student])

    def delete(self, student):
        table = Path(BOOK, "corrections.csv")
        lines = table.read_text("utf-8").splitlines(keepends=True)
        table.write_text("".join(line for line in lines if not line.startswith(student)), "utf-8")

    def read(self):
        check_sums(Path(BOOK, "grades.csv").read_text("utf-8"))
        return self.result.cells, sorted(self.result.confirmations)


def upload(path):
    return BytesIO(Path(path).read_bytes()), Path(path).name


class Server:
    """Staff upload only what is new, and name the class."""

    def __init__(self, client):
        self.client = client
        self.id = None
        #: The numbers of the hand-ins that were stored before *Cancel* arrived.
        self.cancelled = []

    def grade(self, archives, is_skeleton_new, table):
        form = {"corrections": upload(table)} if table else {}
        form |= {"class": self.id} if self.id else {"roster": upload("roster.csv")}
        self.id = self.send(archives, form, is_skeleton_new)

    def send(self, archives, form, is_skeleton_new):
        form |= {"file": list(map(upload, archives)), "runs": 1, "wait": PATIENCE}
        if is_skeleton_new:
            skeleton = course.starter("mp2") | {"driver.sh": Path("mp2/driver.sh").read_bytes()}
            form["skeleton"] = BytesIO(zipped(skeleton)), "mp2.zip"
        job = self.client.post("/api/grade-program", data=form).json
        assert job.get("state") == "done", job
        return job["grading"]

    def cancel(self, archive):
        """Do what the page does."""
        form = {"file": upload(archive), "class": self.id}
        job = self.client.post("/api/grade-program", data=form).json["job"]
        self.client.delete(f"/api/grade-program/{job}")
        self.withdraw_cancelled(self.client.get(f"/api/grade-program/{job}").json["hand_in"])

    def withdraw_cancelled(self, number):
        if number:
            self.post_withdrawal(number)
            self.cancelled.append(number)

    def withdraw(self, number):
        numbers = [hand_in["number"] for hand_in in self.fetch()["sheet"]["hand_ins"]]
        self.post_withdrawal([n for n in numbers if n not in self.cancelled][number - 1])

    def post_withdrawal(self, number):
        response = self.client.post(f"/api/grade-log/{self.id}/withdraw", json={"hand_in": number})
        assert response.status_code == 200, response.json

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
        check_sums(self.client.get(f"/api/grade-log/{self.id}/grades.csv").text)
        table = self.client.get(f"/api/grade-log/{self.id}/canvas.csv").text
        return course.read_cells(table), doubts


class ServerOfLogs(Server):
    def send(self, archives, form, is_skeleton_new):
        form |= {"log": list(map(upload, archives)), "rubric": "official"}
        response = self.client.post("/api/grade-log", data=form)
        assert response.status_code == 200, response.json
        return response.json["id"]

    def cancel(self, archive):
        self.send([archive], {"class": self.id}, is_skeleton_new=False)
        self.withdraw_cancelled(self.fetch()["hand_in"])


class Term:
    def __init__(self, chance, client, *, has_dates, has_programs):
        self.chance = chance
        self.has_dates = has_dates
        self.has_programs = has_programs
        self.model = Model()
        self.books = [Shell(), Server(client)] if has_programs else [ServerOfLogs(client)]
        # Each version and each upload has a higher number, and each correction has other points.
        self.numbers = count(1)
        self.points = iter(chance.sample(range(91), 91))
        self.versions = {student: [] for student in course.IDS}
        #: What the platform has at present, and what it had at each download.
        self.uploads = {}
        self.downloads = []
        #: The corrections in the colleague's copy, or None if there is no copy.
        self.colleague = None

    def write_work(self, student):
        """Return a new version of the student's work, or sometimes an earlier one."""
        versions = self.versions[student]
        if len(versions) > 1 and self.happens(0.4):
            return self.chance.choice(versions[:-1])
        versions.append(Work(next(self.numbers), self.chance.randint(2, 4)))
        return versions[-1]

    def submit(self, student):
        date = next(self.numbers) if self.has_dates else 0
        self.uploads[student] = Attempt(student, self.write_work(student), date)

    def pack(self, name, attempts):
        return write_archive(name, attempts, list_sources if self.has_programs else list_logs)

    def happens(self, probability):
        return self.chance.random() < probability

    def run(self, gradings):
        self.submit("ann")
        self.submit("bob")
        self.grade(list(self.uploads.values()), [], is_skeleton_new=True, table=None)
        for _ in range(gradings):
            self.decide()
            if len(self.model.hand_ins) > 1 and self.happens(0.25):
                number = self.chance.choice(list(self.model.hand_ins))
                del self.model.hand_ins[number]
                self.update_books("withdraw", number)
            elif self.happens(0.15):
                unwanted = [Attempt(name, Work(next(self.numbers), 2)) for name in ("ann", "dan")]
                self.update_books("cancel", self.pack("wrong.zip", unwanted))
            else:
                self.receive_work()
            self.check()

    def decide(self):
        student = self.chance.choice([*course.IDS])
        points = next(self.points)
        correction = points, [self.model.find_result(student)]
        if self.colleague is not None:
            return  # Staff leave the table to their colleague.
        for doubted in self.model.list_unconfirmed():
            if self.happens(0.4):
                self.model.corrections[doubted][1].append(self.model.find_result(doubted))
                self.update_books("confirm", doubted)
            elif self.happens(0.5):
                del self.model.corrections[doubted]
                self.update_books("delete", doubted)
        if self.has_programs and self.happens(0.4):
            self.colleague = {student: correction}
            self.correct_in_copy(student, points)
        elif self.happens(0.5):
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
                course.grade(f"--book={BOOK}")

    def receive_work(self):
        students = self.chance.sample(["ann", "bob", "cyd"], self.chance.randint(0, 2))
        if self.colleague and self.happens(0.6):
            students = [*self.colleague]  # The colleague's row becomes outdated.
        for student in students:
            self.submit(student)
        mailed = []
        if self.happens(0.3):
            student = self.chance.choice([*course.IDS])
            mailed.append(Attempt(student, self.write_work(student)))
        is_skeleton_new = self.has_programs and self.happens(0.25)
        if is_skeleton_new:
            self.model.is_skeleton_broken = not self.model.is_skeleton_broken
            driver = BROKEN_DRIVER if self.model.is_skeleton_broken else course.DRIVER
            written(Path("mp2"), {"driver.sh": driver})
        table = None
        if self.colleague and self.happens(0.4):
            table = f"../colleague/{BOOK}/corrections.csv"
            self.model.corrections |= self.colleague
            self.colleague = None
        downloaded = list(self.uploads.values())
        if self.happens(0.15):
            downloaded = self.chance.choice(self.downloads)
        if mailed and (self.happens(0.5) or not self.has_dates):
            downloaded = []
        self.grade(downloaded, mailed, is_skeleton_new, table)

    def grade(self, downloaded, mailed, is_skeleton_new, table):
        archives = [self.pack("mailed.zip", mailed)] if mailed else []
        if downloaded:
            name = "submissions.zip"
            if self.downloads and self.happens(0.5):
                name = f"submissions ({len(self.downloads)}).zip"
            self.downloads.append(downloaded)
            archives.insert(0, self.pack(name, downloaded))
        self.model.receive(downloaded + mailed)
        self.update_books("grade", archives, is_skeleton_new, table)

    def check(self):
        expected = self.model.list_cells(), sorted(self.model.list_unconfirmed())
        for book in self.books:
            assert book.read() == expected, (book, self.model.hand_ins)


def has_programs(seed):
    return seed % 4 < 2


def list_terms():
    yield pytest.param(0, FEW_GRADINGS)
    for seed in range(TERMS):
        yield pytest.param(seed, GRADINGS, marks=pytest.mark.release if has_programs(seed) else ())


@NEEDS_MAKE
@pytest.mark.slow
@pytest.mark.parametrize(("seed", "gradings"), [*list_terms()])
def test_each_grade_and_each_doubt_is_that_of_the_model(seed, gradings, tmp_path):
    course.set_up(tmp_path / "course")
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    config = Config(instance=tmp_path / "server", limits=limits)
    with application(config) as client, chdir(tmp_path / "course"):
        term = Term(Random(seed), client, has_dates=seed % 2 == 0, has_programs=has_programs(seed))
        term.run(gradings)
