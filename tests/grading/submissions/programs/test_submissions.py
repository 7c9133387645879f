"""Submissions in folders and zips, their assignment, and the files that are copied."""

import os
import zipfile
from pathlib import Path

import pytest

from ringscope.grading.submissions.programs import workspace
from ringscope.grading.submissions.programs.discovery import read_skeleton
from ringscope.grading.submissions.programs.submission import Submission
from ringscope.grading.submissions.programs.workspace import (
    files_to_build,
    skeleton_notes,
    write_files,
)
from ringscope.support.intake.files import IntakeError
from shortcuts import find_submissions


def put(*files: Path) -> None:
    for file in files:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"of {file.parent.name}")


def names(*folders: Path, skeleton: Path | None = None) -> list[str]:
    return [submission.name for submission in find_submissions(folders, skeleton)]


def only(path: Path, skeleton: Path | None = None) -> Submission:
    [found] = find_submissions([path], skeleton, "ann")
    return found


def copy_submission(folder: Path, skeleton: Path | None, target: Path) -> None:
    write_files(
        files_to_build(only(folder, skeleton).files, "mp1", read_skeleton(skeleton)), target
    )


@pytest.mark.parametrize(("programs", "students"), [
    ("mp1 mp2", "top top"),
    ("ann/mp1 ann/mp2 bob/work/mp2", "ann ann bob"),
    ("download/ann/mp1 download/bob/mp2", "ann bob"),
    ("mp1/ann mp1/bob mp2/ann mp2/bob", "ann bob ann bob"),
    ("mp1-ann mp1-bob", "mp1-ann mp1-bob"),
    ("early/ann early/bob late/ann late/cid", "early/ann early/bob late/ann late/cid"),
    ("Ann_7_assignsubmission_file_/new Ann_7_assignsubmission_file_/old", "Ann Ann"),
    ("ann_LATE_101_555_mp1 ann_LATE_101_556_mp2 bob_102_557_mp1", "ann ann bob"),
])  # fmt: skip
def test_each_program_is_assigned_to_the_right_student(
    tmp_path: Path, programs: str, students: str
) -> None:
    for program in programs.split():
        source = "MP2Node.cpp" if "mp2" in program else "MP1Node.cpp"
        put(tmp_path / "top" / program / "Makefile", tmp_path / "top" / program / source)
    found = find_submissions([tmp_path / "top"], None)
    assert [submission.student.name for submission in found] == students.split()


def test_students_with_the_same_name_and_assignment_stay_separate(tmp_path: Path) -> None:
    folders = [tmp_path / section / "ann" for section in "ab"]
    put(*(folder / "Makefile" for folder in folders))
    assert [submission.student.name for submission in find_submissions(folders, None)] == [
        *map(Path.as_posix, folders)
    ]


def test_one_folder_serves_both_assignments_of_a_skeleton(tmp_path: Path) -> None:
    for kind in "MP1", "MP2":
        put(*(tmp_path / "given" / kind / name for name in ("Makefile", f"{kind}Node.cpp")))
        put(tmp_path / "ann" / f"{kind}Node.cpp")
    found = find_submissions([tmp_path / "ann"], tmp_path / "given")
    assert [(submission.student.name, submission.kind) for submission in found] == [
        ("ann", "mp1"),
        ("ann", "mp2"),
    ]


def test_a_folder_with_a_makefile_is_a_submission(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "Makefile", tmp_path / "ann" / "more" / "Makefile")
    assert names(tmp_path / "ann") == ["ann"]


def test_the_makefile_may_be_in_a_subfolder(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "mp2_assignment" / "Makefile", tmp_path / "ann" / "README.md")
    assert names(tmp_path / "ann") == ["mp2_assignment"]


def test_a_student_may_have_both_assignments(tmp_path: Path) -> None:
    put(*(tmp_path / "ann" / name / "Makefile" for name in ("mp1", "mp2")))
    put(tmp_path / "ann" / "notes" / "diary.txt")
    assert names(tmp_path / "ann") == ["mp1", "mp2"]


def test_every_folder_of_a_class_is_listed_by_name(tmp_path: Path) -> None:
    put(tmp_path / "cid" / "Makefile", tmp_path / "ann" / "mp1" / "Makefile")
    put(tmp_path / "ann" / "mp2" / "Makefile", tmp_path / "bob" / "essay.txt")
    put(tmp_path / ".git" / "Makefile", tmp_path / "__MACOSX" / "Makefile")
    assert names(tmp_path) == ["ann/mp1", "ann/mp2", "bob", "cid"]


@pytest.mark.parametrize("students", [["ann"], ["ann", "cid"]])
def test_a_student_with_nothing_to_build_is_listed_too(tmp_path: Path, students: list[str]) -> None:
    put(
        tmp_path / "bob" / "essay.txt", *(tmp_path / name / "mp1" / "Makefile" for name in students)
    )
    assert names(tmp_path) == sorted(["bob", *(f"{name}/mp1" for name in students)])


def test_zips_are_submissions_unless_their_folder_can_be_built(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "Makefile", tmp_path / "ann" / "notes.zip")
    put(tmp_path / "bob.zip", tmp_path / "cid" / "late" / "mp1.ZIP")
    put(tmp_path / "dan" / "mp1" / "Makefile", tmp_path / "dan" / "old.zip")
    assert names(tmp_path) == ["ann", "bob", "cid", "dan/mp1"]
    assert names(tmp_path / "bob.zip") == ["bob"]


def test_submissions_with_equal_names_are_numbered(tmp_path: Path) -> None:
    put(*(tmp_path / name / "mp1" / "Makefile" for name in ("ann", "bob", "cid")))
    assert names(*(tmp_path / name / "mp1" for name in ("ann", "bob", "cid"))) == [
        "mp1",
        "mp1-2",
        "mp1-3",
    ]


def test_a_folder_without_submissions_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "MP1Node.cpp")
    with pytest.raises(IntakeError, match=r"cannot find a Makefile .*; pass .*--skeleton"):
        find_submissions([tmp_path], None)


def test_with_a_skeleton_the_students_files_are_enough(tmp_path: Path) -> None:
    put(tmp_path / "skeleton" / "Makefile")
    put(tmp_path / "class" / "ann" / "MP1Node.cpp", tmp_path / "class" / "bob" / "MP2Node.h")
    assert names(tmp_path / "class", skeleton=tmp_path / "skeleton") == ["ann", "bob"]


def test_a_skeleton_needs_a_makefile(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "MP1Node.cpp")
    with pytest.raises(IntakeError, match="original folder to --skeleton"):
        find_submissions([tmp_path / "ann"], tmp_path)


def test_the_sources_decide_the_assignment(tmp_path: Path) -> None:
    put(tmp_path / "MP1Node.h")
    assert only(tmp_path).kind == "mp1"
    put(tmp_path / "MP2Node.cpp")
    assert only(tmp_path).kind == "mp2"


@pytest.mark.parametrize(("conf", "kind"), [("multifailure", "mp1"), ("delete", "mp2")])
def test_without_sources_the_scenarios_decide_the_assignment(
    tmp_path: Path, conf: str, kind: str
) -> None:
    put(tmp_path / "testcases" / f"{conf}.conf")
    assert only(tmp_path).kind == kind


def test_an_ambiguous_assignment_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "testcases" / "read.conf", tmp_path / "testcases" / "multifailure.conf")
    put(tmp_path / "Makefile")
    with pytest.raises(IntakeError, match="--kind"):
        files_to_build(only(tmp_path).files, only(tmp_path).kind, {})


def test_only_solution_files_replace_the_skeletons_files(tmp_path: Path) -> None:
    put(*(tmp_path / "skeleton" / name for name in ("Makefile", "MP1Node.cpp", "Log.cpp")))
    put(*(tmp_path / "ann" / name for name in ("Makefile", "MP1Node.cpp", "Log.cpp")))
    (tmp_path / "copy").mkdir()
    copy_submission(tmp_path / "ann", tmp_path / "skeleton", tmp_path / "copy")
    found = {path.name: path.read_text() for path in (tmp_path / "copy").glob("*[ep]")}
    assert found == {"Makefile": "of skeleton", "MP1Node.cpp": "of ann", "Log.cpp": "of skeleton"}


@pytest.mark.posix("symbolic links and named pipes")
def test_only_plain_files_within_the_folder_are_copied(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(workspace, "MAX_FILE", 1000)
    ann, copy = tmp_path / "ann", tmp_path / "copy"
    put(ann / "Makefile", ann / "sub" / "data", ann / ".git" / "HEAD", tmp_path / "secret")
    (ann / "huge").write_bytes(bytes(2000))
    os.mkfifo(ann / "fifo")
    (ann / "inside").symlink_to("sub/data")
    (ann / "outside").symlink_to(tmp_path / "secret")
    (ann / "round").symlink_to(ann)
    (ann / "nowhere").symlink_to("missing")
    copy.mkdir()
    copy_submission(ann, None, copy)
    assert {path.name for path in copy.iterdir()} == {"Makefile", "sub", "inside"}
    assert not (copy / "inside").is_symlink()
    assert (copy / "sub" / "data").read_text() == "of sub"


def test_a_submission_that_is_too_large_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(workspace, "MAX_FILES", 2)
    put(*(tmp_path / "ann" / name for name in ("Makefile", "a", "b")))
    (tmp_path / "copy").mkdir()
    with pytest.raises(IntakeError, match="too much for a submission"):
        copy_submission(tmp_path / "ann", None, tmp_path / "copy")


def test_a_submission_without_a_makefile_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "essay.txt")
    (tmp_path / "copy").mkdir()
    with pytest.raises(IntakeError, match="there is no Makefile"):
        copy_submission(tmp_path / "ann", None, tmp_path / "copy")


# --- zips -----------------------------------------------------------------------------------------


def packed(folder: Path, *members: str) -> Path:
    with zipfile.ZipFile(folder / "ann.zip", "w") as archive:
        for member in members:
            archive.writestr(member, f"this is {member}")
    return folder / "ann.zip"


def test_the_folder_with_the_makefile_is_found_in_a_zip(tmp_path: Path) -> None:
    archive = packed(tmp_path, "ann/mp1/Makefile", "ann/mp1/MP1Node.cpp", "ann/README")
    found = only(archive)
    assert (found.name, [*found.files]) == ("ann", ["Makefile", "MP1Node.cpp"])


def test_a_zip_may_have_both_assignments(tmp_path: Path) -> None:
    assert names(packed(tmp_path, "mp1/Makefile", "mp2/Makefile")) == ["mp1", "mp2"]


@pytest.mark.parametrize("member", ["../Makefile", "/etc/Makefile"])
def test_unreadable_zip_is_reported_only_for_its_student(tmp_path: Path, member: str) -> None:
    put(tmp_path / "bob" / "Makefile")
    archive = packed(tmp_path, member)
    for found in (
        find_submissions([tmp_path], None),
        find_submissions([archive, tmp_path / "bob"], None),
    ):
        ann, bob = found
        assert (ann.name, "points outside the archive" in ann.problem, bob.problem) == (
            "ann",
            True,
            "",
        )


def test_headers_included_by_the_students_files_are_added_to_the_skeleton(tmp_path: Path) -> None:
    given = {"Makefile": "all:", "Log.h": "the course's", "MP1Node.cpp": ""}
    own = {
        "MP1Node.cpp": '#include "Pending.h"\n#include "Log.h"\n#include "GNUmakefile"',
        "Pending.h": '#include "util/More.hpp"',
        "util/More.hpp": "",
        "Pending.cpp": "",
        "Log.h": "forged",
        "GNUmakefile": "forged",
    }
    for folder, texts in ("skeleton", given), ("ann", own):
        for name, text in texts.items():
            (path := tmp_path / folder / name).parent.mkdir(exist_ok=True)
            path.write_text(text)
    handed_in = only(tmp_path / "ann", tmp_path / "skeleton").files
    files = files_to_build(handed_in, "mp1", read_skeleton(tmp_path / "skeleton"))
    assert {*files} == {*given, "Pending.h", "util/More.hpp"}
    assert files["Log.h"] != handed_in["Log.h"]
    assert skeleton_notes(handed_in, files) == []
