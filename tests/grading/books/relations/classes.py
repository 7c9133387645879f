"""Generates small classes, packs them as people and platforms do, and knows their true points."""

import random
from dataclasses import dataclass, replace
from functools import cache

from tests.grading.submissions.programs.conftest import MAKEFILE
from tests.support.intake.forms import golden, zipped

from ringscope.checking.course.official import TESTS

#: Several logins differ only in a number, as a copied folder's name does.
LOGINS = ["ab", "ab2", "cd", "cd2", "efg", "hi1", "hi12", "jk"]
#: What each log earns by the course's scripts: as it should be, and with its results spoiled.
POINTS = {
    "singlefailure": (30, 10), "multifailure": (30, 10), "msgdropsinglefailure": (30, 15),
    "create": (3, 0), "delete": (7, 0), "read": (40, 0), "update": (40, 0),
}  # fmt: skip
FULL_MARKS = 90
#: The worth of each column in Canvas.
WORTH = 100
COLUMNS = {"mp1": "MP1 (501)", "mp2": "MP2 (502)"}
#: Paths for the log of a scenario, with its name or its number in the course's order.
LOG_LAYOUTS = [
    "{test}.log", "{test}/dbg.log", "logs/{test}.log", "test{n}/dbg.log", "dbg{n}.txt",
    "part{n}/{test}.log", "{kind}/results/{test}_output.txt",
]  # fmt: skip
PROGRAM_LAYOUTS = ["", "{kind}/", "{kind}_final/code/"]


@cache
def log_of(test, is_good):
    if is_good:
        return golden(test)
    lines = golden(test).replace("success", "lost").replace(" fail at", " lost at").split("\n")
    return "\n".join(line for line in lines if "removed" not in line)


@dataclass(frozen=True)
class Work:
    """What a student hands in at one time.

    Attributes:
        results: Pairs of a scenario and whether its run is good. Logs may lack a scenario.
        extra: Further pairs of a path and its content, which replace files of that path.
        source: The folder or download that it is in.
        day: When it was handed in. On Blackboard only the last attempt counts.
        folder: The name of the student's folder, if that is not the login.
    """

    login: str
    kind: str
    results: tuple
    layout: str
    is_zipped: bool = False
    extra: tuple = ()
    source: str = "class"
    day: int = 1
    folder: str = ""


@dataclass(frozen=True)
class Course:
    """A class.

    Attributes:
        what: Whether students hand in "logs" or "programs".
        corrections: Triples of a login, an assignment or "", and points.
    """

    what: str
    platform: str
    works: tuple
    corrections: tuple = ()
    options: tuple = ()
    roster: tuple = tuple(LOGINS)
    groups: tuple = ()

    @property
    def kind(self):
        return self.works[0].kind

    @property
    def absent(self):
        return [login for login in LOGINS if all(work.login != login for work in self.works)]

    def plus(self, *works):
        return replace(self, works=(*self.works, *works))

    def with_first(self, **changes):
        return replace(self, works=(replace(self.works[0], **changes), *self.works[1:]))


def id_of(login):
    return str(48_100 + LOGINS.index(login))


def draw_work(chance, what, login, kind):
    tests = TESTS[kind]
    if what == "programs":
        good = chance.choice([len(tests), len(tests), 2, 0])
        results = tuple((test, index < good) for index, test in enumerate(tests))
        layout = chance.choice(PROGRAM_LAYOUTS)
        return Work(login, kind, results, layout, chance.random() < 0.3)
    if chance.random() < 0.3:
        tests = [chance.choice(tests[:2] if kind == "mp1" else tests)]
    share = chance.choice([1, 1, 0.6])
    results = tuple((test, chance.random() < share) for test in tests)
    return Work(login, kind, results, chance.choice(LOG_LAYOUTS), chance.random() < 0.3)


def draw_course(seed, what):
    chance = random.Random(f"{what} {seed}")
    kind = chance.choice(["mp1", "mp2", "mp2"])
    logins = chance.sample(LOGINS, chance.randint(2, 4))
    works = tuple(draw_work(chance, what, login, kind) for login in logins)
    return Course(what, chance.choice(["folders", "folders", "canvas", "blackboard"]), works)


def true_points(work):
    """Return the points of a work; an empty log of `create` has 3 by the course's script."""
    results = dict(work.results)
    missing = 3 * (work.kind == "mp2" and "create" not in results)
    return missing + sum(POINTS[test][not is_good] for test, is_good in results.items())


def files_of(work, what):
    """Return the files of a work by their paths in the student's folder."""
    files = {}
    if what == "logs":
        for test, is_good in work.results:
            number = TESTS[work.kind].index(test) + 1
            files[work.layout.format(test=test, n=number, kind=work.kind)] = log_of(test, is_good)
    elif work.results:
        cases = "".join(
            f"*/{test}.conf) cat > dbg.log <<'END'\n{log_of(test, is_good)}\nEND\n;;\n"
            for test, is_good in work.results
        )
        folder = work.layout.format(kind=work.kind)
        files[f"{folder}program.sh"] = f"#!/bin/sh\ncase $1 in\n{cases}esac\n"
        files[f"{folder}Makefile"] = MAKEFILE
        files[f"{folder}{work.kind.upper()}Node.cpp"] = ""
    return files | dict(work.extra)


def pack(course):
    """Return all files of a course by their paths, which begin with the source."""
    packed = {}
    for number, work in enumerate(course.works):
        files = files_of(work, course.what)
        is_flat = not any("/" in path for path in files)
        if work.is_zipped or not (is_flat or course.platform == "folders"):
            files = {"work.zip": zipped(files)}
        for index, (path, content) in enumerate(files.items()):
            file_id = 7_000_000 + 100 * number + index
            prefix = {
                "folders": f"{work.folder or work.login}/",
                "canvas": f"student{work.login}_{id_of(work.login)}_{file_id}_",
                "blackboard": f"{work.kind}_{work.login}_attempt_2026-10-0{work.day}-10-00-00_",
            }[course.platform]
            packed[f"{work.source}/{prefix}{path}"] = content
    return packed


def roster_of(course):
    """Return Canvas's export of the grades, in which nobody has a grade so far."""
    groups = dict(course.groups)
    rows = [
        f"Student,ID,SIS Login ID,Section,Group,{COLUMNS['mp1']},{COLUMNS['mp2']}",
        f"Points Possible,,,,,{WORTH},{WORTH}",
        *(
            f"Student {login.upper()},{id_of(login)},{login},A,{groups.get(login, '')},,"
            for login in course.roster
        ),
    ]
    return "\n".join(rows)


def corrections_of(course):
    rows = (f"{login},{kind},{points},Seen" for login, kind, points in course.corrections)
    return "\n".join(["student,assignment,points,reason", *rows])
