"""The role of each submitted file, or the reason why it was not used."""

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
    files_of,
    grade_of,
    submission_of,
    under,
)

from ringscope.grading.submissions.programs.file_account import REPLACED, FileAccount, StarterCode
from ringscope.grading.submissions.programs.workspace import MAX_FILE

HELPER = "struct Ring { int size; };\n"


def test_files_are_listed_in_order_and_only_those_of_the_program_are_used():
    uses = account_of({"notes.txt": "Done"} | MP2 | {"A.txt": "Done"}).uses
    assert [(use.path, use.is_used, use.is_own_work) for use in uses.values()] == [
        ("A.txt", False, False),
        ("MP2Node.cpp", True, False),
        ("MP2Node.h", True, False),
        ("notes.txt", False, False),
    ]


@pytest.mark.parametrize(("path", "text", "reason", "is_own_work"), [
    ("big.cpp", TextFile(HELPER, MAX_FILE + 1), "larger than 50 MB", True),
    ("big.txt", TextFile("Done", MAX_FILE + 1), "larger than 50 MB", False),
    ("big.cpp", TextFile(HELPER, MAX_FILE), "not part of the program", True),
    ("notes.txt", "Done", "not source code", False),
    ("Log.h", "class Log\r\n{\r\n};", "starter code", False),
    ("Makefile", STARTER["Makefile"], "starter code", False),
    ("empty.cpp", "", "starter code", False),
    ("copy.cpp", MP2["MP2Node.cpp"], "a copy", False),
    ("lost.cpp", TextFile("", size=9), "not part of the program", True),
    ("mp1/MP1Node.cpp", "void MP1Node::older() {}", "other assignment", False),
    ("plot.py", "import os\n", "a script", False),
    ("store.py", NODE, "not part of the program", True),
    ("Log.h", HELPER, REPLACED, True),
    ("Makefile", "all:\n", REPLACED, True),
    ("build.sh", "echo mine\n", REPLACED, True),
    ("old/MP2Node.h", HELPER, "not part of the program", True),
])  # fmt: skip
def test_own_work_is_source_code_that_differs_from_the_skeleton_and_the_used_files(
    path, text, reason, is_own_work
):
    use = account_of(STORE | {path: text}).uses[path]
    assert (use.is_used, use.is_own_work) == (False, is_own_work)
    assert reason in use.reason


def test_file_that_cannot_be_read_does_not_equal_an_empty_file():
    texts = STORE | {"MP2Node.h": "", "lost.cpp": TextFile("", size=9)}
    assert account_of(texts, starter=STARTER | {"Log.h": ""}).uses["lost.cpp"].is_own_work


def test_changed_file_of_the_skeleton_is_not_replaced_if_there_is_no_program():
    use = account_of({"Log.h": HELPER}, built=False).uses["Log.h"]
    assert (use.reason, use.is_own_work) == ("no program could be built", True)


def test_source_in_a_language_that_is_not_accepted_is_own_work():
    use = account_of(STORE | {"store.py": NODE}, home={"language": "cpp"}).uses["store.py"]
    assert ("language" in use.reason, use.is_own_work) == (True, True)


def test_any_python_beside_a_node_is_own_work():
    account = account_of({"store.py": NODE, "ring.py": "SIZE = 512\n"}, graded="store.py")
    assert account.uses["ring.py"].is_own_work


def test_source_that_equals_a_copied_text_file_is_still_own_work():
    texts = STORE | MAKEFILE | {"notes.txt": "Done", "mine.cpp": "Done"}
    assert account_of(texts, starter=None).uses["mine.cpp"].is_own_work


@pytest.mark.parametrize(("has_staff_mp1", "used"), [(False, STORE), (True, MP2)])
def test_students_mp1_is_not_used_if_the_staffs_mp1_counts(has_staff_mp1, used):
    uses = account_of(STORE, staff_mp1=has_staff_mp1).uses
    assert [path for path, use in uses.items() if use.is_used] == list(used)
    assert not any(use.is_own_work for use in uses.values())


def test_files_of_another_graded_program_and_their_copies_are_no_unused_work():
    texts = under("first", MP1) | under("second", MP2) | {"second/copy.cpp": MP1["MP1Node.cpp"]}
    uses = account_of(texts, graded="second", others={"first": "mp1"}).uses
    other = uses["first/MP1Node.cpp"]
    assert (other.reason, other.is_used) == ("graded separately, in first", False)
    assert not any(use.is_own_work for use in uses.values())


@pytest.mark.parametrize("is_built", [True, False])
def test_wildcard_in_a_makefile_counts_only_for_a_program_that_builds(is_built):
    project = MP2 | {"Makefile": "all:\n\tg++ *.cpp\n", "ring.cpp": HELPER}
    texts = under("first", project) | under("second", project)
    options = {"graded": "first", "others": {"second": "mp2"}, "starter": None}
    account = account_of(texts, built=is_built, **options)
    assert ("first/ring.cpp" in account.used) == is_built
    assert "second/ring.cpp" in account.used_by_others


@pytest.mark.parametrize(("path", "error", "is_used"), [
    ("lib/Ring.h", "", True),
    ("lib/Ring.h", "Ring.h: No such file", False),
    ("Ring.h", "Ring.h: No such file", True),
])  # fmt: skip
def test_header_in_a_subfolder_is_unused_if_the_compiler_does_not_find_it(path, error, is_used):
    texts = STORE | {"MP2Node.h": f'#include "{path}"\n', path: HELPER}
    assert account_of(texts, error=error).uses[path].is_used == is_used


@pytest.mark.parametrize(("graded", "fields", "not_found"), [
    ("", {"reason": "No rule to make a.o"}, "No rule to make a.o"),
    ("", {"error": "a.h: No such file"}, "a.h: No such file"),
    ("", {"compiler": ("a syntax error", "'a.h' file not found")}, "'a.h' file not found"),
    ("", {"notes": ("No module named a",)}, ""),
    ("store.py", {"notes": ("No module named a",)}, "No module named a"),
    ("store.py", {"error": "ImportError", "notes": ("fine",)}, "ImportError"),
])  # fmt: skip
def test_missing_files_are_read_from_the_build_and_from_the_notes_of_a_node(
    graded, fields, not_found
):
    assert account_of(STORE | {"store.py": NODE}, graded=graded, **fields).not_found == not_found


@pytest.mark.parametrize(("paths", "entries"), [
    (["venv/a.py", "venv/lib/site-packages/b.py"], {"venv/": "a tool's folder with 2 files"}),
    (["env/pyvenv.cfg", "env/lib/b.py"], {"env/": "a tool's folder with 2 files"}),
    (["my/mp2-regen-data/MP2Node.cpp"], {"my/mp2-regen-data/": "a tool's folder with 1 file"}),
    (["venv/MP1Node.h"], {"venv/MP1Node.h": "not part of the program"}),
    (["venv2/ring.h"], {"venv2/ring.h": "not part of the program"}),
])  # fmt: skip
def test_tools_folder_has_one_entry_unless_it_holds_a_missing_solution_file(paths, entries):
    uses = account_of(MP2 | dict.fromkeys(paths, HELPER)).uses
    assert {path: use.reason for path, use in uses.items() if path not in MP2} == entries


def test_graded_solution_in_a_tools_folder_is_listed():
    assert list(account_of(under("venv", MP2), graded="venv").uses) == list(under("venv", MP2))


def test_unopened_archive_is_own_work_unless_it_belongs_to_a_tool():
    home = {"unopened": {"work.rar": "encrypted", "venv/lib/a.zip": "damaged"}}
    uses = account_of({"venv/a.py": ""}, home=home).uses
    own_work = [(path, use.is_own_work) for path, use in uses.items()]
    assert own_work == [("venv/", False), ("work.rar", True)]
    assert "encrypted" in uses["work.rar"].reason


@pytest.mark.parametrize(("texts", "path", "is_starter_code"), [
    (STORE | {"old/MP2Node.cpp": STARTER["MP2Node.cpp"]}, "old/MP2Node.h", True),
    (STORE | {"old/MP2Node.cpp": MP2["MP2Node.cpp"]}, "old/MP2Node.h", False),
    (STORE, "old/MP2Node.h", False),
    (MP1 | {"old/MP2Node.cpp": STARTER["MP2Node.cpp"]}, "old/MP2Node.h", False),
    ({"MP2Node.cpp": STARTER["MP2Node.cpp"]}, "MP2Node.h", False),
    ({"Ring.h": HELPER, "old/Ring.cpp": ""}, "old/Ring.h", False),
])  # fmt: skip
def test_spare_header_beside_a_blank_template_is_starter_code(texts, path, is_starter_code):
    account = account_of(texts | {path: HELPER})
    assert account.is_starter_code(account.sources[path]) == is_starter_code


@pytest.mark.parametrize(("kind", "folder", "text", "is_for_other"), [
    ("mp2", MP1, HELPER, True),
    ("mp2", MP1, MP1["MP1Node.h"], True),
    ("mp2", MP1, MP1["MP1Node.h"] + MP2["MP2Node.h"], False),
    ("mp2", STORE, HELPER, False),
    ("mp2", {}, HELPER, False),
    ("mp1", STORE, MP2["MP2Node.h"], True),
    ("mp1", MP1, HELPER, False),
    (None, MP1, HELPER, False),
])  # fmt: skip
def test_file_belongs_to_the_assignment_of_its_folder_unless_it_is_part_of_the_store(
    kind, folder, text, is_for_other
):
    account = account_of(under("other", folder | {"a.h": text}), kind=kind)
    assert account.is_for_other_assignment(account.sources["other/a.h"]) == is_for_other


@pytest.mark.parametrize(("graded", "is_for_other"), [("", False), ("mp2", True)])
def test_file_in_the_graded_folder_never_belongs_to_the_other_assignment(graded, is_for_other):
    account = account_of(MP1 | under("mp2", MP2), graded=graded)
    assert account.is_for_other_assignment(account.sources["MP1Node.h"]) == is_for_other


@pytest.mark.parametrize(("kind", "given"), [("mp1", MP1), ("mp2", MP2), (None, MP1)])
def test_account_has_the_skeleton_of_its_assignment_or_else_the_first(kind, given):
    starter = StarterCode({"mp1": files_of(MP1), "mp2": files_of(MP2)})
    account = FileAccount(grade_of(), submission_of(files_of(STORE), kind=kind), [], starter)
    assert (list(account.given), list(account.sources)) == (list(given), list(STORE))


def test_starter_code_is_the_sources_and_the_scripts_that_the_makefile_runs():
    texts = {"Makefile": "a.sh b.txt c.sh", "a.sh": "A", "b.txt": "B", "d.sh": "D", "e.h": "E"}
    starter = StarterCode({"mp1": files_of(texts), "mp2": files_of({"f.h": "F"})})
    assert starter.build_files == {"Makefile", "a.sh"}
    assert starter.contents == {"a.shb.txtc.sh", "A", "E", "F"}
