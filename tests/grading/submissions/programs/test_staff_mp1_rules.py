"""When a store is graded on the staff's MP1, and what the student's report may show of it."""

from pathlib import Path

import pytest
from tests.grading.submissions.programs.submission_examples import (
    BUILT,
    MP1,
    MP2,
    NOT_BUILT,
    STARTER,
    STORE,
    TextFile,
    check_of,
    files_of,
    grade_of,
    run_of,
    submission_of,
    under,
    without,
)
from tests.support.intake.forms import written

from ringscope.checking.course.report import Section
from ringscope.grading.advice import defects
from ringscope.grading.submissions.programs.program_grade import ProgramResults
from ringscope.grading.submissions.programs.staff_mp1 import (
    account_for_mp1,
    better_grade,
    flag_staff_build_error,
    has_blank_mp1,
    home_of_mp1,
    read_staff_mp1,
    with_staff_mp1,
)
from ringscope.grading.submissions.programs.submission import StudentFolder
from ringscope.support.intake.files import IntakeError

BLANK = STARTER["MP1Node.cpp"]


def store_of(texts, **fields):
    files = files_of(texts)
    return submission_of(files, home=StudentFolder(files), **fields)


@pytest.mark.parametrize("path", ["staff", "staff/MP1Node.cpp", "staff/MP1Node.h"])
def test_staff_mp1_may_be_named_by_its_folder_or_its_files(path):
    assert home_of_mp1(Path(path)) == Path("staff")


def test_no_path_means_no_staff_mp1():
    assert read_staff_mp1(None) == {}


def test_staff_mp1_has_its_own_headers_but_not_the_framework_or_the_store(tmp_path):
    header = '#include "Table.h"\n#include "Log.h"\n#include "MP2Node.h"\n'
    texts = STORE | {"MP1Node.h": header, "Table.h": "", "Log.h": "", "Unused.h": ""}
    # The MP1 beside the staff's store is preferred to the MP1 in a folder of its own.
    written(tmp_path, under("mp2", texts) | under("mp1", MP1) | {"MP1Node.h": ""})
    assert set(read_staff_mp1(tmp_path)) == {"MP1Node.cpp", "MP1Node.h", "Table.h"}


@pytest.mark.parametrize(("texts", "complaint"), [
    (under("a", MP1) | under("b", MP1), "both a and b"),
    (under("a", without(MP1, "MP1Node.h")) | {"MP1Node.h": ""}, "no MP1Node.h"),
    (without(MP1, "MP1Node.cpp"), "no MP1Node.cpp"),
    (MP1 | {"MP1Node.cpp": BLANK}, "blank template"),
    ({}, "the staff's MP1: "),
])  # fmt: skip
def test_ambiguous_missing_or_blank_staff_mp1_is_refused(tmp_path, texts, complaint):
    with pytest.raises(IntakeError, match=complaint):
        read_staff_mp1(written(tmp_path / "staff", texts))


@pytest.mark.parametrize(("text", "is_blank"), [
    (BLANK, True),
    (BLANK.replace("{}", "{ return true; }", 1), True),
    (BLANK + "// Call logNodeAdd.\n", True),
    (BLANK + "void MP1Node::join() { log->logNodeAdd(); }\n", False),
    (BLANK.replace("{}", "{ merge(); }", 1), False),
    (BLANK.replace("Ops() {}", "Ops() { gossip(); }"), False),
    (TextFile(BLANK, size=50_000), True),
    (TextFile(BLANK, size=50_001), False),
])  # fmt: skip
def test_mp1_is_blank_if_both_methods_are_empty_and_no_join_is_logged(text, is_blank):
    assert has_blank_mp1(files_of({"MP1Node.cpp": text})) == is_blank


def test_missing_mp1_is_not_blank():
    assert not has_blank_mp1(files_of(MP2))


def test_staff_files_replace_only_the_students_mp1():
    store = store_of(STORE)
    staff = files_of(MP1)
    lent = with_staff_mp1(store, staff)
    assert (lent.name, lent.lent) == ("ann/staff-mp1", tuple(MP1))
    assert lent.files == store.files | staff


def test_report_quotes_no_line_of_the_staffs_code():
    lines = (
        " heading", "./MP1Node.cpp:1: error", " secret", " more secret", "In function:", " public",
        "MP2Node.cpp:2: error", " the student's",
    )  # fmt: skip
    warnings = ("MP1Node.cpp:1: secret", "MP2Node.cpp:2: unused")
    slips = ("MP1Node.h:3: secret", "MP2Node.h:4: typo")
    build = NOT_BUILT._replace(last_lines=lines, warnings=warnings, slips=slips)
    store = store_of(STORE, lent=tuple(MP1))
    shown = account_for_mp1(store, store.files, ProgramResults("mp2", build)).build
    assert list(shown.last_lines) == [line for line in lines if "secret" not in line]
    assert (shown.warnings, shown.slips) == (warnings[1:], slips[1:])


def test_store_that_does_not_build_without_an_mp1_is_told_so():
    store = store_of(MP2)
    build = NOT_BUILT._replace(error="MP1Node.h: No such file")
    results = ProgramResults("mp2", build, unbuilt=[check_of(0)])
    results = account_for_mp1(store, store.files, results)
    assert (results.lacks_mp1, results.build.error) == (True, "")
    assert results.build.reason.startswith("MP1Node.cpp was not submitted")
    assert results.unbuilt[0].explanation.expected == defects.AN_MP1.words


@pytest.mark.parametrize(("texts", "error"), [
    (MP2, "MP2Node.cpp:1: error"), (STORE, "MP1Node.cpp:1: error"),
])  # fmt: skip
def test_other_build_errors_are_not_blamed_on_a_missing_mp1(texts, error):
    store = store_of(texts)
    results = ProgramResults("mp2", NOT_BUILT._replace(error=error))
    assert account_for_mp1(store, store.files, results) == results


@pytest.mark.parametrize(("texts", "seen"), [
    (MP2, "MP1Node.cpp was not submitted"),
    (MP2 | under("mp1", MP1), "MP1Node.cpp is not in the graded folder"),
    (STARTER | MP2, "the MP1 is the blank template"),
])  # fmt: skip
def test_blank_mp1_explains_the_lost_points_and_does_not_change_them(texts, seen):
    run = run_of(0, section=Section.of([check_of(10), check_of(4)]), last_lines=("output",))
    build = BUILT._replace(warnings=("MP1Node.cpp:1: no return",))
    results = ProgramResults("mp2", build, {"read": [run]}, notes=["earlier"])
    results = account_for_mp1(store_of(texts), files_of(STARTER | MP2), results)
    [blamed] = results.runs["read"]
    passed, lost = blamed.section.checks
    assert (passed, lost.points, lost.explanation.seen) == (check_of(10), 4, seen)
    assert (results.lacks_mp1, results.build.warnings, blamed.last_lines) == (True, (), ())
    assert (seen in results.notes[0], results.notes[1:]) == (True, ["earlier"])


@pytest.mark.parametrize(("submitted", "lent", "is_lent", "note"), [
    ({"points": 30}, {"points": 31}, True, "earns 30 points"),
    ({"points": 30}, {"points": 30}, False, "graded as submitted"),
    ({"points": 30}, {"points": 29}, False, "graded as submitted"),
    ({"points": 30, "lacks_mp1": True}, {"points": 30}, True, "no MP1 of its own"),
    ({"points": 30, "lacks_mp1": True}, {"points": 29}, False, "graded as submitted"),
    ({"built": False}, {"points": 0}, True, "does not build with the submitted"),
    ({"points": 0}, {"built": False, "error": "typo", "reason": "slow"}, False, "(typo)"),
    ({"points": 0}, {"built": False, "reason": "slow"}, False, "(slow)"),
    ({"checks": (check_of(0), check_of(0, name="hidden.a"))}, {"points": 31}, True, "fewer points"),
])  # fmt: skip
def test_better_grade_counts_and_a_tie_goes_to_the_students_mp1(submitted, lent, is_lent, note):
    with_submitted = grade_of(notes=("submitted",), **submitted)
    with_lent = grade_of(name="ann/staff-mp1", staff_mp1=True, notes=("lent",), **lent)
    grade = better_grade(with_submitted, with_lent)
    expected = with_lent if is_lent else with_submitted
    assert (grade.name, grade.staff_mp1, grade.points) == ("ann", is_lent, expected.points)
    assert (note in grade.notes[0], grade.notes[1:]) == (True, expected.notes)


def test_store_that_builds_with_neither_mp1_keeps_its_grade_without_a_note():
    submitted = grade_of(built=False)
    assert better_grade(submitted, grade_of(built=False, staff_mp1=True)) == submitted


@pytest.mark.parametrize(("error", "is_doubt"), [
    ("MP1Node.cpp:1: error", True), ("MP2Node.cpp:1: error", False), ("", False),
])  # fmt: skip
def test_error_in_the_staffs_code_puts_the_grade_in_doubt(error, is_doubt):
    grade = flag_staff_build_error(grade_of(), grade_of(built=False, error=error), files_of(MP1))
    assert (grade.points, bool(grade.doubt)) == (30, is_doubt)


def test_error_in_the_staffs_code_does_not_hide_an_earlier_doubt():
    lent = grade_of(built=False, error="MP1Node.cpp:1: error")
    assert flag_staff_build_error(grade_of(doubt="killed"), lent, files_of(MP1)).doubt == "killed"
