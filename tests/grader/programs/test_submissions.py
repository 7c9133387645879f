"""Submissions in folders and zips, their assignment, and the files that are copied."""

import os
import zipfile
from pathlib import Path

import pytest

from ringscope.grader.log_sources import CannotGradeError
from ringscope.grader.programs import submissions
from ringscope.grader.programs.submissions import (
    assignment_of,
    copy_submission,
    find_submissions,
    unpack,
)
from ringscope.scenario import COURSE_SCENARIOS, shipped


def put(*files: Path) -> None:
    for file in files:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(f"of {file.parent.name}")


def names(*folders: Path, skeleton: Path | None = None) -> list[str]:
    return [one.name for one in find_submissions(folders, skeleton)]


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
    put(tmp_path / "bob" / "essay.txt", *(tmp_path / one / "mp1" / "Makefile" for one in students))
    assert names(tmp_path) == sorted(["bob", *(f"{one}/mp1" for one in students)])


def test_zips_are_submissions_unless_their_folder_can_be_built(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "Makefile", tmp_path / "ann" / "notes.zip")
    put(tmp_path / "bob.zip", tmp_path / "cid" / "late" / "mp1.ZIP")
    put(tmp_path / "dan" / "mp1" / "Makefile", tmp_path / "dan" / "old.zip")
    assert names(tmp_path) == ["ann", "bob", "cid/late/mp1", "dan/mp1"]
    assert names(tmp_path / "bob.zip") == ["bob"]


def test_equal_names_get_numbers(tmp_path: Path) -> None:
    put(*(tmp_path / name / "mp1" / "Makefile" for name in ("ann", "bob", "cid")))
    assert names(*(tmp_path / one / "mp1" for one in ("ann", "bob", "cid"))) == [
        "mp1",
        "mp1-2",
        "mp1-3",
    ]


def test_a_folder_without_submissions_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "MP1Node.cpp")
    with pytest.raises(CannotGradeError, match=r"has a Makefile; name .*--skeleton"):
        find_submissions([tmp_path], None)


def test_with_a_skeleton_the_students_files_are_enough(tmp_path: Path) -> None:
    put(tmp_path / "skeleton" / "Makefile")
    put(tmp_path / "class" / "ann" / "MP1Node.cpp", tmp_path / "class" / "bob" / "MP2Node.h")
    assert names(tmp_path / "class", skeleton=tmp_path / "skeleton") == ["ann", "bob"]


def test_a_skeleton_needs_a_makefile(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "MP1Node.cpp")
    with pytest.raises(CannotGradeError, match="--skeleton must name"):
        find_submissions([tmp_path / "ann"], tmp_path)


def test_the_sources_decide_the_assignment(tmp_path: Path) -> None:
    put(tmp_path / "MP1Node.h")
    assert assignment_of(tmp_path) == "mp1"
    put(tmp_path / "MP2Node.cpp")
    assert assignment_of(tmp_path) == "mp2"


@pytest.mark.parametrize(("conf", "kind"), [("multifailure", "mp1"), ("delete", "mp2")])
def test_without_sources_the_scenarios_decide_the_assignment(
    tmp_path: Path, conf: str, kind: str
) -> None:
    put(tmp_path / "testcases" / f"{conf}.conf")
    assert assignment_of(tmp_path) == kind


def test_an_ambiguous_assignment_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "testcases" / "read.conf", tmp_path / "testcases" / "multifailure.conf")
    with pytest.raises(CannotGradeError, match="--kind"):
        assignment_of(tmp_path)


def test_scenarios_are_replaced_by_the_courses_own(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "Makefile", tmp_path / "ann" / "testcases" / "read.conf")
    (tmp_path / "copy").mkdir()
    copy_submission(tmp_path / "ann", None, tmp_path / "copy")
    for name in COURSE_SCENARIOS:
        copied = tmp_path / "copy" / "testcases" / f"{name}.conf"
        assert copied.read_bytes() == shipped()[name].read_bytes()


def test_only_submitted_files_replace_those_of_the_skeleton(tmp_path: Path) -> None:
    put(*(tmp_path / "skeleton" / name for name in ("Makefile", "MP1Node.cpp", "Log.cpp")))
    put(*(tmp_path / "ann" / name for name in ("Makefile", "MP1Node.cpp", "Log.cpp")))
    (tmp_path / "copy").mkdir()
    copy_submission(tmp_path / "ann", tmp_path / "skeleton", tmp_path / "copy")
    found = {path.name: path.read_text() for path in (tmp_path / "copy").glob("*[ep]")}
    assert found == {"Makefile": "of skeleton", "MP1Node.cpp": "of ann", "Log.cpp": "of skeleton"}


def test_only_plain_files_within_the_folder_are_copied(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(submissions, "MAX_FILE", 1000)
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
    assert {path.name for path in copy.iterdir()} == {"Makefile", "sub", "inside", "testcases"}
    assert not (copy / "inside").is_symlink()
    assert (copy / "sub" / "data").read_text() == "of sub"


def test_a_submission_that_is_too_large_is_an_error(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(submissions, "MAX_FILES", 2)
    put(*(tmp_path / "ann" / name for name in ("Makefile", "a", "b")))
    (tmp_path / "copy").mkdir()
    with pytest.raises(CannotGradeError, match="too much for a submission"):
        copy_submission(tmp_path / "ann", None, tmp_path / "copy")


def test_a_submission_without_a_makefile_is_an_error(tmp_path: Path) -> None:
    put(tmp_path / "ann" / "essay.txt")
    (tmp_path / "copy").mkdir()
    with pytest.raises(CannotGradeError, match="there is no Makefile"):
        copy_submission(tmp_path / "ann", None, tmp_path / "copy")


# --- zips -----------------------------------------------------------------------------------------


def packed(folder: Path, *members: str) -> Path:
    with zipfile.ZipFile(folder / "ann.zip", "w") as archive:
        for member in members:
            archive.writestr(member, f"this is {member}")
    return folder / "ann.zip"


def test_the_folder_with_the_makefile_is_found_in_a_zip(tmp_path: Path) -> None:
    archive = packed(tmp_path, "ann/mp1/Makefile", "ann/mp1/MP1Node.cpp", "ann/README")
    found = unpack(archive, tmp_path / "new", None)
    assert found == tmp_path / "new" / "ann" / "mp1"
    assert (found / "MP1Node.cpp").read_text() == "this is ann/mp1/MP1Node.cpp"


def test_a_zip_of_the_courses_submit_script_has_no_folders(tmp_path: Path) -> None:
    archive = packed(tmp_path, "MP1Node.cpp", "MP1Node.h")
    assert unpack(archive, tmp_path / "new", tmp_path / "skeleton") == tmp_path / "new"


def test_a_zip_without_a_makefile_is_one_submission(tmp_path: Path) -> None:
    assert unpack(packed(tmp_path, "essay.txt"), tmp_path / "new", None) == tmp_path / "new"


def test_a_zip_with_several_submissions_is_an_error(tmp_path: Path) -> None:
    with pytest.raises(CannotGradeError, match="holds 2 submissions"):
        unpack(packed(tmp_path, "mp1/Makefile", "mp2/Makefile"), tmp_path / "new", None)


@pytest.mark.parametrize("member", ["../Makefile", "/etc/Makefile"])
def test_a_path_that_leads_out_of_a_zip_is_an_error(tmp_path: Path, member: str) -> None:
    with pytest.raises(CannotGradeError, match="leads out of it"):
        unpack(packed(tmp_path, member), tmp_path / "new", None)
    assert not (tmp_path / "new").exists()


@pytest.mark.slow
def test_a_zip_bomb_is_an_error(tmp_path: Path) -> None:
    with zipfile.ZipFile(tmp_path / "ann.zip", "w", zipfile.ZIP_DEFLATED) as archive:
        archive.writestr("MP1Node.cpp", bytes(100 << 20))
    with pytest.raises(CannotGradeError, match="as a zip bomb does"):
        unpack(tmp_path / "ann.zip", tmp_path / "new", None)


@pytest.mark.parametrize("damage", ["no zip", "cut", "altered"])
def test_a_damaged_zip_is_an_error(tmp_path: Path, damage: str) -> None:
    archive = packed(tmp_path, "Makefile")
    whole = archive.read_bytes()
    broken = {
        "no zip": b"text",
        "cut": whole[: len(whole) // 2],
        "altered": whole.replace(b"this is", b"that is", 1),
    }
    archive.write_bytes(broken[damage])
    with pytest.raises(CannotGradeError, match="cannot be unpacked"):
        unpack(archive, tmp_path / "new", None)
