"""What must hold between the grades of any class, and those of the same class with one change.

A relation is called with a generated course, its result, a function that grades another course in
the same way, and a source of chance. Leaving a grade to staff is always allowed where the input
is in doubt, but then the result must say that it is incomplete.

Set RINGSCOPE_CLASSES for more classes.
"""

import itertools
import os
import random
import re
import shutil
import zipfile
from dataclasses import replace
from functools import cache
from io import BytesIO

import pytest
from tests.grading.books.relations import classes
from tests.grading.books.relations.classes import (
    FULL_MARKS,
    WORTH,
    draw_course,
    draw_work,
    true_points,
)
from tests.grading.books.relations.graders import InShell, OverRest, WithLibrary
from tests.grading.submissions.programs.conftest import NEEDS_MAKE
from tests.server.conftest import application

from ringscope.checking.course.official import TESTS
from ringscope.grading.dbg_log.log_file import read_log_file
from ringscope.grading.submissions.logs import grade as log_grades
from ringscope.grading.submissions.logs import log_scenarios, log_sets
from ringscope.grading.submissions.programs import batch
from ringscope.server.limits import ServerLimits
from ringscope.server.web.factory import Config

PDF = b"%PDF-1.4\n\0"
RELATIONS = {}
#: The number of generated classes in the release lane, which checks them in hundreds.
CLASSES = int(os.environ.get("RINGSCOPE_CLASSES", "300"))


def relation(*kinds_of_work):
    def register(function):
        RELATIONS[function.__name__] = function, kinds_of_work or ("logs", "programs")
        return function

    return register


def cell_for(points):
    return round(points * WORTH / FULL_MARKS, 2)


def without(cells, login):
    return {key: cell for key, cell in cells.items() if key[0] != login}


def other_kind(course):
    return "mp1" if course.kind == "mp2" else "mp2"


def assert_same_or_left_to_staff(cells, changed):
    for key, cell in cells.items():
        assert changed.cells.get(key) == cell or (
            key not in changed.cells and changed.is_incomplete
        )


def as_folders(course):
    return replace(course, platform="folders")


# --- the maximum ----------------------------------------------------------------------------------


@relation()
def each_cell_is_the_share_of_the_assignments_points(course, result, grade, chance):
    expected = {(work.login, work.kind): cell_for(true_points(work)) for work in course.works}
    assert result.cells == expected
    assert not result.is_incomplete


@relation()
def a_classmate_changes_nobodys_grade(course, result, grade, chance):
    login = chance.choice(course.absent)
    work = draw_work(chance, course.what, login, course.kind)
    if chance.random() < 0.3:
        work = replace(work, results=(), extra=(("report.txt", "Not finished."),))
    assert without(grade(course.plus(work)).cells, login) == result.cells


@relation()
def classmates_with_the_other_assignment_take_no_grade_away_silently(course, result, grade, chance):
    logins = course.absent[: chance.randint(1, 4)]
    others = (draw_work(chance, course.what, login, other_kind(course)) for login in logins)
    assert_same_or_left_to_staff(result.cells, grade(course.plus(*others)))


@relation()
def a_student_alone_has_the_same_grade(course, result, grade, chance):
    login = course.works[0].login
    alone = grade(replace(course, works=course.works[:1]))
    assert alone.cells == {key: cell for key, cell in result.cells.items() if key[0] == login}


# --- the owner ------------------------------------------------------------------------------------


@relation()
def a_copied_folder_gives_nobody_else_points(course, result, grade, chance):
    first = course.works[0]
    mark = chance.choice([" (2)", "-2", " 2", "_2", " copy", " - Copy (2)"])
    better = draw_work(chance, course.what, first.login, first.kind)
    changed = grade(as_folders(course).plus(replace(better, folder=first.login + mark)))
    assert without(changed.cells, first.login) == without(result.cells, first.login)


@relation()
def a_folder_named_after_a_classmate_stays_with_its_owner(course, result, grade, chance):
    name = chance.choice([course.works[1].login, *course.absent])
    changed = grade(as_folders(course).with_first(layout=f"{name}/{course.works[0].layout}"))
    assert changed.cells == result.cells


@relation()
def a_second_submission_counts_only_for_its_student(course, result, grade, chance):
    first = course.works[0]
    good = tuple((test, True) for test in TESTS[first.kind])
    changed = grade(course.plus(replace(first, results=good, source="late", day=2)))
    assert changed.cells == result.cells | {(first.login, first.kind): WORTH}


@relation()
def the_last_attempt_counts_in_whichever_download_it_is(course, result, grade, chance):
    first = course.works[0]
    again = replace(draw_work(chance, course.what, first.login, first.kind), day=2)
    again = replace(again, source=chance.choice(["class", "late"]))
    changed = grade(replace(course, platform="blackboard").plus(again))
    assert changed.cells == result.cells | {(first.login, first.kind): cell_for(true_points(again))}


@relation()
def the_other_assignments_download_replaces_no_attempt(course, result, grade, chance):
    kind = other_kind(course)
    works = [draw_work(chance, course.what, work.login, kind) for work in course.works]
    later = (replace(work, source="later", day=2) for work in works)
    changed = grade(replace(course, platform="blackboard").plus(*later))
    added = {(work.login, kind): cell_for(true_points(work)) for work in works}
    assert changed.cells == result.cells | added


@relation()
def sections_change_nothing(course, result, grade, chance):
    sections = ["A", "Wed", "extensions", "AL1", course.kind]
    works = (replace(w, folder=f"{chance.choice(sections)}/{w.login}") for w in course.works)
    assert grade(replace(course, works=tuple(works), platform="folders")).cells == result.cells


@relation()
def splitting_the_class_changes_nothing(course, result, grade, chance):
    works = tuple(replace(work, source=chance.choice(["class", "late"])) for work in course.works)
    changed = grade(replace(course, works=works))
    # Folders with one name of Canvas each are too little evidence of a download.
    is_one_per_folder = len({work.source for work in works}) == len(works)
    assert changed.cells == result.cells or (course.platform == "canvas" and is_one_per_folder)
    assert changed.cells.keys() <= result.cells.keys()
    assert_same_or_left_to_staff(result.cells, changed)


@relation()
def the_order_of_files_and_of_the_roster_changes_nothing(course, result, grade, chance):
    roster = tuple(chance.sample(course.roster, len(course.roster)))
    assert grade(replace(course, works=course.works[::-1], roster=roster)).cells == result.cells


# --- the evidence ---------------------------------------------------------------------------------


@relation()
def packaging_changes_nothing(course, result, grade, chance):
    layouts = classes.LOG_LAYOUTS if course.what == "logs" else classes.PROGRAM_LAYOUTS
    works = tuple(
        replace(work, layout=chance.choice(layouts), is_zipped=chance.random() < 0.5)
        for work in course.works
    )
    platform = chance.choice(["folders", "canvas", "blackboard"])
    assert grade(replace(course, works=works, platform=platform)).cells == result.cells


@relation("logs")
def copying_a_log_adds_no_points_without_a_warning(course, result, grade, chance):
    course = course.with_first(layout=chance.choice(["dbg{n}.txt", course.works[0].layout]))
    first = course.works[0]
    kept = first.results[:2]
    before = grade(course.with_first(results=kept))
    copied = classes.log_of(*chance.choice(kept))
    names = ["dbg (1).log", "zz/dbg.log"]
    if "{test}" in first.layout:  # else the copy's name would say which scenario the log is of
        names.append(f"{TESTS[first.kind][-1]}.log")
    name = chance.choice(names)
    after = grade(course.with_first(results=kept, extra=((name, copied),)))
    gains = {key[0] for key, cell in after.cells.items() if cell > before.cells[key]}
    if gains:  # As the manual says, a program can write the same log in two scenarios.
        assert gains == {first.login}
        assert name != "dbg (1).log", "this name suggests no separate run"
        assert re.search(rf"warning: .*{first.login}.* has identical logs", after.output.lower())


@relation("logs")
def deleting_a_log_does_not_lead_to_a_pass(course, result, grade, chance):
    good = [(test, True) for test in TESTS[course.kind]]
    kept = tuple(chance.sample(good, chance.randrange(1, len(good))))
    works = tuple(replace(work, results=kept) for work in course.works)
    assert not grade(replace(course, works=works)).is_green


@relation("logs")
def an_empty_log_does_not_pass(course, result, grade, chance):
    empty, *good = chance.sample(TESTS[course.kind], len(TESTS[course.kind]))
    changes = {"results": tuple((test, True) for test in good), "extra": ((f"{empty}.log", ""),)}
    works = tuple(replace(work, layout="{test}.log", **changes) for work in course.works)
    assert not grade(replace(course, works=works)).is_green


@relation()
def unreadable_work_replaces_no_grade(course, result, grade, chance):
    login, tests = chance.choice(course.absent), TESTS[course.kind]
    with zipfile.ZipFile(packed := BytesIO(), "w", zipfile.ZIP_BZIP2) as archive:
        archive.writestr(f"{tests[0]}.log", classes.log_of(tests[0], True))
    unreadable = chance.choice([
        (f"{tests[0]}.log", PDF), ("rest.zip", packed.getvalue()), ("rest.rar", b"Rar!\x1a\x07\0"),
        (f"{tests[0]}.log.pdf", PDF),
    ])  # fmt: skip
    logs = [(f"{test}.log", classes.log_of(test, True)) for test in tests[1:]]
    extra = unreadable, *chance.choice([logs, logs, []])
    work = classes.Work(login, course.kind, (), "", extra=extra)
    changed = grade(course.plus(work))
    assert (changed.cells, changed.is_incomplete) == (result.cells, True)
    assert login in changed.output.lower()
    assert not changed.is_green


# --- the final grade ------------------------------------------------------------------------------


@relation()
def a_correction_changes_only_its_own_grade(course, result, grade, chance):
    login, points = chance.choice(classes.LOGINS), chance.choice([0, 45, 90, 99])
    corrections = ((login, chance.choice(["", course.kind]), points),)
    changed = grade(replace(course, corrections=corrections))
    assert changed.cells == result.cells | {(login, course.kind): cell_for(points)}


@relation()
def a_correction_that_may_mean_either_assignment_writes_no_cell(course, result, grade, chance):
    login = course.works[0].login
    others = (draw_work(chance, course.what, name, other_kind(course)) for name in course.absent)
    mixed = course.plus(*itertools.islice(others, chance.randint(1, 4)))
    changed = grade(replace(mixed, corrections=((login, "", 20),)))
    assert (without(changed.cells, login), changed.is_incomplete) == (changed.cells, True)


def assert_formats_agree(result, members_of_group=0):
    points = sorted(round(cell * FULL_MARKS / WORTH) for cell in result.cells.values())
    for numbers in result.totals, getattr(result, "scores", result.totals):
        assert {*numbers} == {*points}
        assert len(points) - members_of_group <= len(numbers) <= len(points)
    has_passed = not result.is_incomplete and min(points) >= FULL_MARKS
    if not has_passed:
        assert not result.is_green
    assert result.is_green == (getattr(result, "exit_code", not result.is_green) == 0)


@relation()
def all_formats_have_the_corrected_grade(course, result, grade, chance):
    points = chance.choice([0, 70, 90, 95])
    logins = [work.login for work in course.works] + course.absent[: chance.randrange(2)]
    changed = grade(replace(course, corrections=tuple((login, "", points) for login in logins)))
    assert_formats_agree(changed)
    assert changed.is_green == (points >= FULL_MARKS)


@relation()
def all_formats_have_the_grade_of_each_member_of_a_group(course, result, grade, chance):
    first, partner = course.works[0], course.absent[0]
    corrections = ((first.login, "", 0), (partner, "", chance.choice([0, 45])))
    grouped = replace(
        as_folders(course).with_first(folder="Team Red"),
        groups=((first.login, "Team Red"), (partner, "Team Red")),
        corrections=corrections[: chance.randrange(3)],
    )
    changed = grade(grouped)
    assert (partner, course.kind) in changed.cells
    assert_formats_agree(changed, members_of_group=1)


@relation()
def all_formats_have_the_better_of_two_submissions(course, result, grade, chance):
    good, bad = (tuple((test, flag) for test in TESTS[course.kind]) for flag in (True, False))
    perfect = as_folders(
        replace(course, works=tuple(replace(w, results=good) for w in course.works))
    )
    changed = grade(perfect.plus(replace(perfect.works[0], results=bad, source="late")))
    assert_formats_agree(changed)
    assert changed.is_green


# --- running them ---------------------------------------------------------------------------------


@pytest.fixture
def remembered(monkeypatch):
    """Grade each distinct log, and build and run each distinct program, only once."""

    def remember(owner, name, key_of):
        real = getattr(owner, name)

        def lookup(*arguments):
            key = name, key_of(*arguments)
            if key not in _REMEMBERED:
                _REMEMBERED[key] = real(*arguments)
            return _REMEMBERED[key]

        monkeypatch.setattr(owner, name, lookup)

    def script_of(_, submission, files, folder):
        with files["program.sh"].open() as script:
            return submission.kind, script.read()

    def read_content(stream):
        return read_once(stream.read())

    monkeypatch.setattr(log_sets, "read_log_file", read_content)
    monkeypatch.setattr(log_scenarios, "read_log_file", read_content)
    # What is remembered stays alive, so its identity can be a key.
    remember(log_scenarios, "Records", id)
    remember(log_grades, "grade_official", lambda log, *rest: (log.test, id(log.lines), *rest))
    remember(log_grades, "with_causes", lambda section, log: (id(section), log.test))
    remember(batch.Batch, "_try_program", script_of)
    remember(batch, "compiler_in", lambda *_: ())


_REMEMBERED = {}


@cache
def read_once(content):
    return read_log_file(BytesIO(content))


@pytest.fixture
def graders(tmp_path, remembered):
    folders = (tmp_path / f"course-{number}" for number in itertools.count())
    limits = ServerLimits(grades_programs=True, program_isolation=False)
    with application(Config(tmp_path / "server", limits=limits)) as client:
        yield {
            "shell": lambda course, *more: InShell(next(folders), course, *more),
            "REST": lambda course: OverRest(client, course),
            "library": lambda course: WithLibrary(next(folders), course),
        }


def check(names, grade, what, seed):
    course = draw_course(seed, what)
    result = grade(course)
    for name in names:
        function, kinds_of_work = RELATIONS[name]
        if what in kinds_of_work:
            try:
                function(course, result, grade, random.Random(f"{name} {seed}"))
            except AssertionError as error:
                error.add_note(f"{name}, seed {seed}: {course}")
                raise


WHAT = ["logs", pytest.param("programs", marks=NEEDS_MAKE)]


@pytest.mark.slow
@pytest.mark.release
@pytest.mark.parametrize(("what", "way", "seeds"), [
    ("logs", "shell", range(10)), ("logs", "library", range(10, 20)), ("logs", "REST", [20, 21]),
    pytest.param("programs", "shell", range(3), marks=NEEDS_MAKE),
    pytest.param("programs", "library", [3, 4], marks=NEEDS_MAKE),
    pytest.param("programs", "REST", [5], marks=NEEDS_MAKE),
])  # fmt: skip
def test_grading_relations_hold_in_shell_library_and_rest(graders, what, way, seeds):
    for seed in seeds:
        check(RELATIONS, graders[way], what, seed)


@pytest.mark.release
@pytest.mark.slow
@pytest.mark.parametrize("first", range(100, 100 + CLASSES, 100))
def test_grading_relations_hold_on_many_generated_classes(graders, tmp_path, first):
    for seed in range(first, first + 100):
        what = "programs" if seed % 15 == 0 and shutil.which("make") else "logs"
        check(RELATIONS, graders["library" if seed % 2 else "shell"], what, seed)
        for folder in tmp_path.glob("course-*"):
            shutil.rmtree(folder)


@pytest.mark.slow
@pytest.mark.parametrize("what", WHAT)
@pytest.mark.parametrize("arrange", [
    lambda sources: [*sources][::-1],
    lambda sources: [path for source in sources for path in sorted(source.iterdir())],
], ids=["reversed", "each entry"])  # fmt: skip
def test_grades_do_not_depend_on_argument_order_or_on_listing_each_entry(graders, what, arrange):
    for seed in range(5):
        course = draw_course(seed, what)
        again = draw_work(random.Random(seed), what, course.works[0].login, course.kind)
        course = course.plus(replace(again, source="late", day=2))
        assert graders["shell"](course, arrange).cells == graders["shell"](course).cells, seed
