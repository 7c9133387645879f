"""The rules under "What a grade book keeps" in docs/reference/submissions.md."""

import json
import zipfile
from pathlib import Path

import msgspec
import pytest
from tests.grading.books.examples import ANN, BOB, program_of, roster_of

from ringscope.grading.books.hand_in_store import HandInStore
from ringscope.grading.submissions.file_use import FileUse
from ringscope.grading.submissions.programs.submission import FoundClass, StudentFolder, Submission
from ringscope.grading.submissions.work_digest import combine_digests
from ringscope.support.intake.files import DiskFile, IntakeError
from ringscope.support.intake.trees import Student

pytestmark = pytest.mark.usefixtures("in_state")

STATE = Path()
WORK = Path("work")
FIRST = ANN._replace(attempt="1")
SECOND = ANN._replace(attempt="2")


@pytest.fixture
def in_state(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def in_folder(name):
    return Student(name, "", "")


def class_of(*works, files=None):
    """Return a class. Each of `works` is a student and a word for the content of the work."""
    files = files or {}
    submissions = []
    for student, content in works:
        name = student.name.lower()
        home = StudentFolder(files)
        submissions.append(
            Submission(name, Path(name), student, files, "mp2", home=home, digest=content)
        )
    return FoundClass(submissions)


def hand_in(*works, kinds=("mp2",), files=None, grades=()):
    """Add `works` to the book as a command does, and return the number of the hand-in, or 0."""
    store = HandInStore(STATE)
    store.add(class_of(*works, files=files), ["class.zip"], kinds)
    store.collect(None)
    store.save_programs(grades)
    return store.added


def withdraw(number):
    store = HandInStore(STATE)
    store.withdraw(number)
    store.save({})


def collect(roster=None, kinds=()):
    """Return the content and the hand-ins of each submission in the book, by its name."""
    submissions = HandInStore(STATE).collect(roster, kinds).submissions
    return {work.name: (work.digest, work.student.hand_ins) for work in submissions}


def test_class_is_the_work_of_all_hand_ins_and_older_attempts_are_named_after_theirs():
    assert hand_in((ANN, "old"), (BOB, "same")) == 1
    assert hand_in((ANN, "new")) == 2
    assert hand_in((BOB, "same")) == 3
    assert collect() == {
        "ann": ("new", (2,)),
        "ann (hand-in 1)": ("old", (1,)),
        "bob": ("same", (1, 3)),
    }


def test_only_a_repetition_of_the_last_hand_in_adds_none():
    added = [hand_in((ANN, content)) for content in ("old", "old", "new", "old", "old")]
    assert added == [1, 0, 2, 3, 0]
    assert collect() == {"ann": ("old", (1, 3)), "ann (hand-in 2)": ("new", (2,))}


@pytest.mark.parametrize(("works", "is_new"), [
    ([(FIRST, "old")], False),
    ([(FIRST, "old"), (BOB, "bob")], False),
    ([(FIRST, "edited")], True),
    ([(SECOND, "old")], True),
    ([(FIRST, "old"), (BOB, "old")], True),
])  # fmt: skip
def test_work_is_new_unless_a_hand_in_has_its_student_its_date_and_its_content(works, is_new):
    hand_in((FIRST, "old"))
    hand_in((BOB, "bob"))
    assert HandInStore(STATE).has_new_work(class_of(*works)) == is_new


def test_nothing_is_written_before_the_store_is_saved():
    store = HandInStore(STATE)
    store.add(class_of((ANN, "ann")), ["class.zip"])
    assert len(store.collect(None).submissions) == 1
    assert list(STATE.iterdir()) == []


def test_withdrawn_hand_in_keeps_its_number_and_its_work_can_be_handed_in_again():
    hand_in((ANN, "old"))
    hand_in((ANN, "new"), (BOB, "bob"))
    withdraw(2)
    assert collect() == {"ann": ("old", (1,))}
    store = HandInStore(STATE)
    assert [entry.is_withdrawn for entry in store.hand_ins] == [False, True]
    assert store.has_new_work(class_of((ANN, "new")))
    assert [hand_in((ANN, "old")), hand_in((ANN, "new"), (BOB, "bob"))] == [0, 3]


@pytest.mark.parametrize(("number", "problem"), [
    (0, "there is no hand-in 0; the grade book has 1 and 2"),
    (3, "there is no hand-in 3"),
    (2, "the only one that counts"),
])  # fmt: skip
def test_unknown_hand_in_and_the_only_one_cannot_be_withdrawn(number, problem):
    hand_in((ANN, "old"))
    hand_in((ANN, "new"))
    withdraw(1)
    with pytest.raises(IntakeError, match=problem):
        withdraw(number)


def test_book_keeps_mp1_while_only_mp2_is_graded():
    hand_in((ANN, "membership"), kinds=["mp1"])
    hand_in((ANN, "store"))
    hand_in((BOB, "any"), kinds=[])
    assert collect(kinds=["mp1"]) == {"ann": ("membership", (1,)), "bob": ("any", (3,))}
    assert collect(kinds=["mp2"]) == {"ann": ("store", (2,)), "bob": ("any", (3,))}
    assert len(collect()) == 3


@pytest.mark.parametrize(("content", "roster", "names"), [
    ("same", roster_of(ANN), {"ann"}),
    ("same", None, {"ann", "nan"}),
    ("other", roster_of(ANN), {"ann", "nan"}),
])  # fmt: skip
def test_renamed_folder_stays_unless_the_roster_rejects_its_old_name(content, roster, names):
    hand_in((in_folder("nan"), "same"))
    hand_in((in_folder("ann"), content))
    assert collect(roster).keys() == names


@pytest.mark.parametrize(("known", "students"), [
    (["class/ann"], {"class/ann"}),
    (["a/ann", "b/ann"], {"a/ann", "b/ann", "ann"}),
    (["joann"], {"joann", "ann"}),
])  # fmt: skip
def test_folder_is_recognised_by_the_end_of_its_path_only_if_that_is_unambiguous(known, students):
    hand_in(*[(in_folder(name), name) for name in known])
    hand_in((in_folder("ann"), "new"))
    submissions = HandInStore(STATE).collect(None).submissions
    assert {work.student.name for work in submissions} == students


@pytest.mark.parametrize(("name", "size", "use", "is_kept"), [
    ("MP2Node.cpp", 65537, None, True),
    ("notes.txt", 65536, None, True),
    ("data.bin", 65537, FileUse("data.bin", True, "included"), True),
    ("data.bin", 65537, FileUse("data.bin", False, "misnamed", is_own_work=True), True),
    ("data.bin", 65537, FileUse("data.bin", False, "no source"), False),
])  # fmt: skip
def test_copy_has_a_file_above_64_kb_only_if_it_may_earn_points(name, size, use, is_kept):
    Path(name).write_bytes(b"x" * size)
    grades = [program_of(ANN, 60, name="ann", files=(use,))] if use else []
    hand_in((ANN, "work"), files={name: DiskFile(Path(name))}, grades=grades)
    Path(name).unlink()
    [work] = HandInStore(STATE).collect(None).submissions
    assert [file.size for file in work.files.values()] == ([size] if is_kept else [])


def test_work_that_is_in_several_hand_ins_is_stored_once():
    for content in "old", "new":
        hand_in((ANN, "same"), (BOB, content))
    assert len(list(WORK.glob("Ann-*.zip"))) == 1


@pytest.mark.parametrize("is_deleted", [False, True])
def test_lost_copy_is_a_doubt_until_the_work_is_handed_in_again(is_deleted):
    hand_in((ANN, "work"))
    [path] = WORK.glob("*.zip")
    path.write_bytes(b"PK")
    if is_deleted:
        path.unlink()
    [work] = HandInStore(STATE).collect(None).submissions
    assert "missing or damaged" in work.doubt
    hand_in((ANN, "work"))
    [work] = HandInStore(STATE).collect(None).submissions
    assert work.doubt == ""


@pytest.mark.parametrize("content", [b"", b"{", b"[]", b'{"entries": [{}]}', b"\xff"])
def test_damaged_list_of_hand_ins_is_an_error(content):
    hand_in((ANN, "work"))
    (WORK / "hand-ins.json").write_bytes(content)
    with pytest.raises(IntakeError, match="restore the grade book"):
        HandInStore(STATE)


# --- Books of releases 0.14 and 0.15 --------------------------------------------------------------


def keep_as_release_0_15(student, content, replaced=()):
    """Write the zip in which that release kept the newest work, and named the `replaced` work."""
    name = student.name.lower()
    program = {
        "name": name, "folder": f"../class/{name}", "files": {"MP2Node.cpp": 0}, "kind": "mp2",
        "is_node": False, "notes": [], "problem": "", "doubt": "", "digest": content,
    }  # fmt: skip
    manifest = {
        "student": msgspec.to_builtins(student)[:8],
        "programs": [program],
        "files": program["files"],
        "sizes": [len(content)],
        "unopened": {},
        "language": "auto",
        "kinds": ["mp2"],
        "replaced": [combine_digests([digest]) for digest in replaced],
    }
    WORK.mkdir(exist_ok=True)
    with zipfile.ZipFile(WORK / f"{name}-0123456789ab.zip", "w") as archive:
        archive.writestr("manifest.json", json.dumps(manifest))
        archive.writestr("0", content)


def test_work_of_an_older_book_is_its_first_hand_in():
    keep_as_release_0_15(ANN, "ann")
    assert hand_in((BOB, "bob")) == 2
    assert collect() == {"ann": ("ann", (1,)), "bob": ("bob", (2,))}
    _, work = HandInStore(STATE).collect(None).submissions
    with work.files["MP2Node.cpp"].open() as source:
        assert (work.folder, source.read()) == (Path("class/ann"), b"ann")


@pytest.mark.parametrize(("student", "hand_ins"), [(ANN, (0, 3)), (SECOND, (3,))])
def test_work_that_an_older_book_has_replaced_is_earlier_unless_it_has_a_date(student, hand_ins):
    keep_as_release_0_15(ANN, "new", replaced=["old"])
    hand_in((BOB, "old"))
    hand_in((student, "old"))
    assert collect() == {
        "ann": ("old", hand_ins),
        "ann (hand-in 1)": ("new", (1,)),
        "bob": ("old", (2,)),
    }


@pytest.mark.parametrize(("student", "is_new"), [(ANN, False), (SECOND, True)])
def test_work_that_an_older_book_has_replaced_is_new_only_with_a_new_date(student, is_new):
    keep_as_release_0_15(ANN, "new", replaced=["old"])
    assert HandInStore(STATE).has_new_work(class_of((student, "old"))) == is_new
