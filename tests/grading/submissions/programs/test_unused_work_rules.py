"""Which unused files put a grade in doubt; see "Unused files" in docs/reference/submissions.md."""

import pytest
from tests.grading.submissions.programs.submission_examples import (
    MAKEFILE,
    MP1,
    MP2,
    NODE,
    STARTER,
    STORE,
    TextFile,
    account_of,
    grade_of,
    under,
    without,
)

from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.unused_work import account_for_files, doubt_better_node

OTHER_STORE = "void MP2Node::clientCreate() { sendAgain(); }\n"
OTHER_HEADER = "class MP2Node { int newer; };\n"
OTHER_MP1 = "void MP1Node::nodeLoopOps() { gossipAgain(); }\n"
HELPER = "struct Ring { int size; };\n"
UNWRITTEN_STORE = STORE | {"MP2Node.cpp": STARTER["MP2Node.cpp"]}
PROJECT = STORE | MAKEFILE
UNOPENED = {"unopened": {"work.rar": "unknown format"}}
UNBUILT = {"built": False}
NO_SKELETON = {"starter": None}
AS_NODE = {"graded": "store.py", "starter": None}


def account(texts, *, is_class=True, is_kind_fixed=False, **options):
    files = account_of(texts, **options)
    return account_for_files(files, is_class=is_class, is_kind_fixed=is_kind_fixed)


def rivals_in(texts, **options):
    """Return the files that the doubt names as a possible part of the solution."""
    listed = account(texts, **options).doubt.partition(" not graded")[0]
    return [word for word in listed.replace(",", "").split()[:-1] if word != "and"]


def missing(name):
    return {"built": False, "error": f"fatal error: {name}: No such file or directory"}


def test_lost_points_without_unused_work_get_no_note_and_no_doubt():
    grade = account(STORE | {"README.md": "My store"}, notes=("earlier",))
    assert (grade.doubt, grade.unread, grade.notes) == ("", "", ("earlier",))
    assert [use.path for use in grade.files] == [*STORE, "README.md"]


@pytest.mark.parametrize(("fields", "is_doubt"), [
    ({"points": 90}, False), ({"points": 89}, True), ({"built": False, "max": 0}, True),
])  # fmt: skip
def test_other_version_of_the_solution_is_a_doubt_unless_the_grade_is_perfect(fields, is_doubt):
    grade = account(STORE | {"final.cpp": OTHER_STORE}, **fields)
    assert (bool(grade.doubt), bool(grade.notes), len(grade.files)) == (is_doubt, is_doubt, 5)


def test_earlier_doubt_is_kept():
    assert account(STORE | {"final.cpp": OTHER_STORE}, doubt="killed").doubt == "killed"


def test_unused_and_replaced_files_get_separate_notes_and_no_doubt():
    grade = account(STORE | {"Log.h": "class Log { int mine; };", "scratch.cpp": "int main() {}"})
    unused, replaced = grade.notes
    assert unused.endswith(": scratch.cpp.")
    assert replaced.endswith("versions: Log.h.")
    assert grade.doubt == ""


@pytest.mark.parametrize(("texts", "is_starter_code"), [(STORE, False), (UNWRITTEN_STORE, True)])
def test_solution_that_is_still_the_template_is_flagged(texts, is_starter_code):
    assert account(texts).is_starter_code == is_starter_code


@pytest.mark.parametrize(("texts", "options", "rivals"), [
    (STORE | {"old/MP2Node.cpp": OTHER_STORE}, {}, ["old/MP2Node.cpp"]),
    (STORE | {"answer.txt": OTHER_STORE + "int x = 1;\n"}, {}, ["answer.txt"]),
    (STORE | {"old/MP2Node.cpp": MP2["MP2Node.cpp"]}, {}, []),
    (STORE | {"old/MP2Node.cpp": STARTER["MP2Node.cpp"]}, {}, []),
    (STORE | {"second.cpp": OTHER_MP1}, {}, ["second.cpp"]),
    (MP1 | {"second.cpp": OTHER_MP1}, {"kind": "mp1"}, ["second.cpp"]),
    (MP1 | {"second.cpp": OTHER_STORE}, {"kind": "mp1"}, []),
    (STORE | {"final.cpp": OTHER_STORE}, {"home": {"language": "python"}}, []),
])  # fmt: skip
def test_rival_is_a_different_version_of_a_file_of_this_assignment(texts, options, rivals):
    assert rivals_in(texts, **options) == rivals


@pytest.mark.parametrize(("texts", "path", "options", "is_rival"), [
    (STORE, "old/MP2Node.h", {}, False),
    (STORE, "old/MP2Node.h", UNBUILT, True),
    (STORE, "newer.h", {}, True),
    (without(STORE, "MP2Node.h"), "old/MP2Node.h", {}, True),
    (STORE | {"MP2Node.h": STARTER["MP2Node.h"]}, "old/MP2Node.h", {}, True),
    (STORE | {"MP2Node.h": "// See the other file.\n"}, "old/MP2Node.h", {}, False),
    (PROJECT | {"MP2Node.h": "// See the other file.\n"}, "old/MP2Node.h", NO_SKELETON, True),
    (PROJECT, "old/MP2Node.h", NO_SKELETON, False),
    (without(PROJECT, "MP2Node.h"), "old/MP2Node.h", NO_SKELETON, False),
])  # fmt: skip
def test_second_header_in_another_folder_is_no_rival_to_a_complete_program(
    texts, path, options, is_rival
):
    assert (path in rivals_in(texts | {path: OTHER_HEADER}, **options)) == is_rival


@pytest.mark.parametrize(("texts", "options", "rivals"), [
    (MP1, {}, []),
    (MP1 | {"MP2Node.h": MP2["MP2Node.h"]}, {}, []),
    (MP1 | {"MP2Node.h": OTHER_STORE}, {}, ["MP2Node.h"]),
    (MP1 | {"MP2Node.cpp": TextFile("", size=51 << 20)}, {}, ["MP2Node.cpp"]),
    (MP2 | MAKEFILE, {"starter": None, "kind": None}, ["MP2Node.cpp", "MP2Node.h"]),
])  # fmt: skip
def test_well_named_file_of_an_unbuilt_program_is_a_rival_if_it_may_hold_the_solution(
    texts, options, rivals
):
    assert rivals_in(texts, built=False, **options) == rivals


@pytest.mark.parametrize(("texts", "options", "rivals"), [
    (STORE | {"lib/Ring.h": HELPER}, missing("Ring.h"), ["lib/Ring.h"]),
    (STORE | {"lib/Ring.h": HELPER}, UNBUILT, []),
    (STORE | {"Log.h": HELPER}, missing("Ring.h"), []),
    (STORE | {"Ring.txt": "My ring"}, missing("Ring.h"), []),
    (STORE | {"plot.py": "import os\n"}, missing("Ring.h"), []),
])  # fmt: skip
def test_own_source_is_a_rival_if_the_build_cannot_find_a_file(texts, options, rivals):
    assert rivals_in(texts, **options) == rivals


@pytest.mark.parametrize(("path", "is_rival"), [("mine.cpp", True), ("EmulNet.cpp", False)])
def test_any_source_but_the_framework_may_be_the_solution_if_nothing_was_used(path, is_rival):
    assert bool(rivals_in({path: HELPER}, built=False)) == is_rival


def test_file_of_the_skeleton_cannot_be_the_missing_solution():
    starter = STARTER | {"Extra.h": "struct Extra {};\n"}
    assert rivals_in({"Extra.h": HELPER}, starter=starter, built=False) == []


@pytest.mark.parametrize(("template", "path", "options", "is_rival"), [
    (STARTER["MP2Node.cpp"], "mine.cpp", {}, False),
    ("// Write it here.\n", "mine.cpp", {}, True),
    ("// Write it here.\n", "mine.h", {}, False),
    ("// Write it here.\n", "mine.h", UNBUILT, True),
])  # fmt: skip
def test_unrecognised_source_may_replace_only_a_template_without_the_courses_class(
    template, path, options, is_rival
):
    texts = STORE | {"MP2Node.cpp": template, path: HELPER}
    starter = STARTER | {"MP2Node.cpp": template}
    assert bool(rivals_in(texts, starter=starter, **options)) == is_rival


@pytest.mark.parametrize(("starter", "is_rival"), [
    (None, True),
    (STARTER, False),
    (without(STARTER, "MP2Node.h"), False),
    (STARTER | {"MP2Node.h": "// Write it here.\n"}, True),
])  # fmt: skip
def test_unrecognised_source_may_be_the_header_that_an_unbuilt_program_lacks(starter, is_rival):
    texts = without(PROJECT, "MP2Node.h") | {"mine.h": HELPER}
    assert ("mine.h" in rivals_in(texts, starter=starter, built=False)) == is_rival


@pytest.mark.parametrize(("name", "kind", "is_rival"), [
    ("MP2Node.cpp", "mp2", True), ("MP1Node.cpp", "mp2", False), ("MP1Node.cpp", None, True),
])  # fmt: skip
def test_misnamed_template_is_a_rival_because_even_a_template_earns_points(name, kind, is_rival):
    grade = account({"mine.cpp": STARTER[name]}, kind=kind, built=False)
    assert (bool(grade.doubt), bool(grade.notes)) == (is_rival, is_rival)


@pytest.mark.parametrize(("texts", "options", "rivals"), [
    (STORE, {}, []),
    (UNWRITTEN_STORE, {}, ["work.rar"]),
    (MP1, UNBUILT, ["work.rar"]),
    (without(PROJECT, "MP2Node.cpp"), NO_SKELETON, ["work.rar"]),
    ({"store.py": NODE}, AS_NODE, []),
])  # fmt: skip
def test_unopened_archive_is_a_rival_unless_a_written_solution_was_graded(texts, options, rivals):
    assert rivals_in(texts, home=UNOPENED, **options) == rivals


@pytest.mark.parametrize(("name", "text", "is_rival"), [
    ("store.py", NODE, True), ("plot.py", "class Plot(Figure):\n    pass\n", False),
])  # fmt: skip
def test_python_beside_cpp_is_a_rival_only_if_it_uses_ringscope(name, text, is_rival):
    assert bool(rivals_in(STORE | {name: text})) == is_rival


@pytest.mark.parametrize(("name", "text", "note", "is_rival"), [
    ("newer.py", NODE + "SIZE = 1\n", "", True),
    ("test_store.py", NODE + "SIZE = 1\n", "", False),
    ("store.ipynb", NODE + "SIZE = 1\n", "", False),
    ("ring.py", "import ringscope\n", "", False),
    ("ring.py", "SIZE = 512\n", "No module named 'ring'", True),
    ("copy.py", NODE, "", False),
    ("copy.py", NODE, "No module named 'ring'", True),
    ("ring.h", HELPER, "", False),
])  # fmt: skip
def test_rival_of_a_node_is_another_node_or_a_missing_module(name, text, note, is_rival):
    texts = {"store.py": NODE, name: text}
    assert bool(rivals_in(texts, notes=(note,), **AS_NODE)) == is_rival


def test_without_a_skeleton_the_students_template_shows_what_a_solution_must_define():
    assert rivals_in(UNWRITTEN_STORE | MAKEFILE | {"mine.cpp": HELPER}, starter=None) == []


def test_written_solution_that_could_not_be_used_does_not_outweigh_an_unopened_archive():
    texts = {"MP2Node.cpp": TextFile(OTHER_STORE, size=51 << 20)}
    assert "work.rar" in rivals_in(texts, home=UNOPENED, built=False)


def test_node_that_does_not_load_needs_no_cpp_files():
    assert rivals_in({"store.py": NODE, "ring.h": HELPER}, built=False, **AS_NODE) == []


@pytest.mark.parametrize("others", [{"mp1": "mp1"}, {}], ids=["graded", "not graded"])
@pytest.mark.parametrize(("store", "options", "rivals"), [
    (MP2, {}, ["mp1/MP1Node.cpp", "mp1/MP1Node.h"]),
    (MP2, {"staff_mp1": True}, []),
    (MP2 | {"MP1Node.cpp": OTHER_MP1}, {}, []),
    (MP2 | {"MP1Node.cpp": OTHER_MP1}, UNBUILT, ["mp1/MP1Node.h"]),
    (STORE, UNBUILT, []),
    ({"MP2Node.cpp": STARTER["MP2Node.cpp"]}, {}, []),
])  # fmt: skip
def test_mp1_in_its_own_folder_is_a_rival_if_a_written_store_lacks_it(
    store, options, rivals, others
):
    texts = under("mp1", MP1) | under("mp2", store)
    assert rivals_in(texts, graded="mp2", others=others, **options) == rivals


@pytest.mark.parametrize(("others", "rivals"), [({"mp1": "mp1"}, []), ({}, ["mp1/MP1Node.cpp"])])
def test_blank_mp1_in_a_store_is_a_doubt_only_if_the_written_mp1_is_not_graded(others, rivals):
    store = STORE | {"MP1Node.cpp": STARTER["MP1Node.cpp"]}
    texts = under("mp1", MP1) | under("mp2", store)
    assert rivals_in(texts, graded="mp2", others=others) == rivals


def test_header_of_the_other_assignment_is_a_rival_if_the_build_misses_it():
    texts = under("mp1", MP1 | {"Ring.h": HELPER}) | under("mp2", STORE)
    assert rivals_in(texts, graded="mp2", **missing("Ring.h")) == ["mp1/Ring.h"]


@pytest.mark.parametrize(("name", "is_rival"), [("MP2Node.h", True), ("MP1Node.h", False)])
def test_copy_of_a_used_file_is_a_rival_only_if_it_stands_for_a_missing_file(name, is_rival):
    both = MP2["MP2Node.h"] + MP2["MP2Node.cpp"]
    texts = without(STORE, name) | {"MP2Node.cpp": both, "copy.h": both}
    assert bool(rivals_in(texts)) == is_rival


@pytest.mark.parametrize(("kind", "other", "other_kind", "is_doubt"), [
    ("mp2", STORE, "mp2", False),
    (None, STORE, "mp2", False),
    ("mp2", MP1, "mp1", True),
    ("mp2", MP1, "mp2", True),
    (None, MP1, None, True),
])  # fmt: skip
def test_folder_without_a_solution_has_no_rivals_if_another_folder_solves_the_assignment(
    kind, other, other_kind, is_doubt
):
    texts = {"empty/final.cpp": OTHER_STORE} | under("other", other)
    grade = account(texts, graded="empty", others={"other": other_kind}, kind=kind, built=False)
    assert bool(grade.doubt) == is_doubt


@pytest.mark.parametrize("graded", ["first", "store.py"])
def test_each_of_two_solutions_is_checked_for_rivals(graded):
    texts = under("first", STORE) | under("second", STORE)
    texts |= {"store.py": NODE, "newer.py": NODE + "SIZE = 1\n"}
    assert "newer.py" in rivals_in(texts, graded=graded, others={"second": "mp2"})


@pytest.mark.parametrize(("texts", "is_named", "is_doubt"), [
    ({"MP2Node (1).cpp": OTHER_STORE, "mine.cpp": HELPER}, False, True),
    ({"MP2Node (1).cpp": OTHER_STORE}, True, False),
    ({"mp2node/mine.cpp": OTHER_STORE}, False, False),
    (STORE | {"MP2Node (1).cpp": OTHER_STORE}, False, False),
    (MP2 | {"MP1Node (1).cpp": OTHER_MP1}, False, True),
    (MP1 | {"MP1Node (1).cpp": OTHER_MP1}, False, True),
])  # fmt: skip
def test_outside_a_class_only_a_misnamed_solution_is_a_doubt_and_the_rest_is_a_note(
    texts, is_named, is_doubt
):
    home = {"is_named": is_named}
    in_class = account(texts, home=home)
    alone = account(texts, home=home, is_class=False)
    assert in_class.doubt
    assert bool(alone.doubt) == is_doubt
    assert (f"{in_class.doubt}." in alone.notes) != is_doubt


def test_student_without_unused_work_gets_no_note_outside_a_class():
    assert account(STORE, is_class=False).notes == ()


@pytest.mark.parametrize(("text", "options", "is_reported"), [
    (OTHER_STORE, {}, True),
    (OTHER_STORE, NO_SKELETON, True),
    (OTHER_STORE, {"is_class": False}, False),
    (OTHER_STORE, {"is_kind_fixed": True}, False),
    (OTHER_STORE, {"others": {"store": "mp2"}}, False),
    (OTHER_STORE, {"kind": "mp2"}, False),
    (OTHER_STORE, {"home": {"language": "python"}}, False),
    (STARTER["MP2Node.cpp"], {}, False),
    (OTHER_MP1, {}, False),
])  # fmt: skip
def test_staff_are_told_of_a_store_without_any_grade(text, options, is_reported):
    texts = MP1 | MAKEFILE | {"final.cpp": text}
    grade = account(texts, points=90, **({"kind": "mp1"} | options))
    assert (grade.unread.startswith("final.cpp "), bool(grade.unread)) == (is_reported, is_reported)
    assert grade.doubt == ""


@pytest.mark.parametrize("path", ["MP2Node.cpp", "venv/final.cpp"])
def test_store_that_was_used_or_belongs_to_a_tool_is_not_reported_as_ungraded(path):
    assert account(MP1 | {path: OTHER_STORE}, kind="mp1").unread == ""


def test_ungraded_solution_is_reported_only_for_an_assignment_of_the_skeleton():
    files = account_of(STORE | {"second.cpp": OTHER_MP1}, points=90)
    files.skeleton = dict.fromkeys(("mp1", "mp2"), files.skeleton["mp2"])
    assert "second.cpp" in account_for_files(files, is_class=True, is_kind_fixed=False).unread


def test_earlier_report_of_unread_files_is_kept():
    assert account(MP1 | {"final.cpp": OTHER_STORE}, kind="mp1", unread="a.zip").unread == "a.zip"


@pytest.mark.parametrize(("texts", "options", "advice"), [
    ({}, {"home": UNOPENED}, "unpack"),
    ({"store.py": NODE}, {}, "a .py file"),
    ({"store.py": NODE, "final.cpp": OTHER_STORE}, {}, "as MP2Node.cpp,"),
    ({"final.cpp": OTHER_MP1}, {}, "as MP1Node.cpp,"),
    ({"final.cpp": OTHER_STORE}, NO_SKELETON, "no Makefile"),
    (MAKEFILE | {"final.cpp": OTHER_STORE}, NO_SKELETON, "as MP2Node.cpp,"),
    ({"mine.cpp": HELPER}, {"kind": "mp1"}, "as MP1Node.cpp or an included header"),
    ({"mine.cpp": HELPER}, {"kind": None}, "as MP2Node.cpp or an included header"),
])  # fmt: skip
def test_advice_in_a_doubt_fits_the_unused_files(texts, options, advice):
    assert advice in account(texts, built=False, **options).doubt


@pytest.mark.parametrize(("name", "is_doubt"), [
    ("mp2node.h", True), ("log.h", True), ("MP2Node.h", False), ("Absent.h", False),
    ("makefile", False),
])  # fmt: skip
def test_missing_file_is_a_doubt_if_only_its_capital_letters_differ(name, is_doubt):
    assert bool(account(STORE, **missing(name)).doubt) == is_doubt


@pytest.mark.parametrize(("texts", "options", "is_doubt"), [
    ({"mine/onlinetext.html": "See my repository"}, {}, True),
    ({"Store.URL": "See my repository"}, {}, True),
    ({"essay.html": "I had no time"}, {}, False),
    (STORE | {"link.html": "Sorry"}, {}, False),
    (under("mp1", MP1) | {"link.html": "Sorry"}, {"others": {"mp1": "mp1"}}, False),
])  # fmt: skip
def test_link_is_a_doubt_only_in_place_of_a_program(texts, options, is_doubt):
    assert bool(account(texts, built=False, **options).doubt) == is_doubt


@pytest.mark.parametrize(("programs", "is_doubt"), [
    ([], False),
    ([("mp2", 29)], True),
    ([("mp2", 30)], False),
    ([("mp2", 0), ("mp2", 31)], False),
    ([("mp1", 0)], False),
])  # fmt: skip
def test_node_is_in_doubt_if_it_beats_every_cpp_program_of_its_assignment(programs, is_doubt):
    grades = [grade_of(kind=kind, points=points) for kind, points in programs]
    node = doubt_better_node(grade_of(points=30), grades)
    assert (node.points, bool(node.doubt)) == (30, is_doubt)


def test_node_for_mp1_is_not_compared_with_a_store():
    assert doubt_better_node(grade_of(kind="mp1"), [grade_of(points=0)]).doubt == ""


@pytest.mark.parametrize(("path", "kind", "points", "is_doubt"), [
    ("cpp/MP2Node.cpp", "mp2", 1, True),
    ("cpp/MP2Node.cpp", "mp2", 0, False),
    ("cpp/MP1Node.cpp", "mp2", 1, False),
    ("cpp/MP2Node.cpp", None, 1, False),
])  # fmt: skip
def test_ungraded_cpp_solution_beside_a_node_counts_as_zero_points(path, kind, points, is_doubt):
    files = (FileUse("store.py", True, ""), FileUse(path, False, ""))
    node = grade_of(kind=kind, points=points, files=files)
    assert bool(doubt_better_node(node, []).doubt) == is_doubt
