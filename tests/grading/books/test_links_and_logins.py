"""Links in archives, and submitters whom a roster knows under another name."""

import stat
import zipfile
from collections.abc import Callable, Mapping
from io import BytesIO
from pathlib import Path

import pytest
from tests.support.intake.forms import tarred, written, zipped

from ringscope.grading.books.corrections import Correction
from ringscope.grading.books.mark_sheet import MarkSheet, StaffChoices
from ringscope.grading.books.person_mark import CountedWork, PersonMark
from ringscope.grading.students.roll_call import call_roll
from ringscope.grading.students.roster import Enrolled, Roster, read_roster
from ringscope.grading.submissions.inventory import Inventory
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student, open_tree
from shortcuts import find_matched_class

Pack = Callable[[Mapping[str, str], Mapping[str, str]], bytes]
PROJECT = {"Makefile": "all:", "MP2Node.cpp": "// source", "MP2Node.h": "// header"}
ROSTER = Roster([Enrolled("Ann Lee", "1", ["sa"]), Enrolled("Bob Ray", "2", ["sb", "sb@x.edu"])])


def zip_with_links(files: Mapping[str, str], links: Mapping[str, str]) -> bytes:
    with zipfile.ZipFile(out := BytesIO(zipped(files)), "a") as archive:
        for name, target in links.items():
            entry = zipfile.ZipInfo(name)
            entry.external_attr = (stat.S_IFLNK | 0o777) << 16
            archive.writestr(entry, target)
    return out.getvalue()


@pytest.mark.parametrize("pack", [zip_with_links, tarred])
def test_links_are_followed_only_within_the_archive(tmp_path: Path, pack: Pack) -> None:
    links = {"venv/lib64": "lib", "out": str(tmp_path / "other"), "a/b.h": "../MP2Node.h", "o": "o"}
    tree = open_tree(written(tmp_path, {"w.zip": pack(PROJECT, links), "other": "x"}) / "w.zip")
    assert ({*tree.files}, tree.problems) == ({*PROJECT, "a/b.h"}, {})
    with tree.files["a/b.h"].open() as copy:
        assert copy.read() == b"// header"


def test_copies_made_by_links_count_towards_the_size_limit(tmp_path: Path) -> None:
    written(tmp_path, {"w.zip": zip_with_links({"a": "x" * 600}, {"b": "a"})})
    with pytest.raises(IntakeError, match="the limit is 1,000"):
        open_tree(tmp_path / "w.zip", ZipLimits(unpacked=1000))


@pytest.mark.parametrize("pack", [zip_with_links, tarred])
@pytest.mark.parametrize("link", [*PROJECT, "work", "venv/bin/python"])
def test_a_link_in_place_of_the_solution_is_a_doubt(tmp_path: Path, pack: Pack, link: str) -> None:
    files = {name: text for name, text in PROJECT.items() if link not in (name, "work")}
    written(tmp_path, {"ann.zip": pack(files, {link: "/gone"}), "bob.zip": zipped(PROJECT)})
    ann, bob = find_matched_class([tmp_path], None).submissions
    assert (bool(ann.doubt), bob.doubt) == (not link.startswith("venv"), "")


@pytest.mark.posix("symbolic links")
def test_a_solution_that_links_out_of_the_class_folder_is_a_doubt(tmp_path: Path) -> None:
    written(tmp_path / "bob", PROJECT)
    (written(tmp_path / "ann", {"Makefile": "all:"}) / "MP2Node.cpp").symlink_to("/gone")
    assert [bool(work.doubt) for work in find_matched_class([tmp_path], None).submissions] == [
        True,
        False,
    ]
    assert not find_matched_class([tmp_path / "ann"], None).submissions[0].doubt


@pytest.mark.parametrize("link", ["create.log", "dbg.log", "store.py"])
def test_a_link_in_place_of_a_log_or_node_is_reported(tmp_path: Path, link: str) -> None:
    written(tmp_path, {"w.zip": zip_with_links({"tools/plot.py": ""}, {link: "/gone"})})
    assert [*open_tree(tmp_path / "w.zip").problems] == [link]


@pytest.mark.parametrize(
    ("status", "is_late"),
    [("Submitted for grading - 2 days late", True), ("Submitted for grading", False)],
)
def test_moodle_worksheet_marks_late_work(tmp_path: Path, status: str, is_late: bool) -> None:
    table = "Identifier,Full name,Status,Grade,Maximum Grade,Last modified (grade)\n"
    written(tmp_path, {"r.csv": f"{table}Participant 7,Ann Lee,{status},,90.00,-\n"})
    ann = Student("Ann Lee", "7", "Moodle")
    assert call_roll(read_roster(tmp_path / "r.csv"), [ann]).known[ann].is_late == is_late


@pytest.mark.parametrize(
    ("submitters", "missing", "unknown"),
    [
        ({"Annie": "SA@x.edu"}, ["Bob"], []),
        ({"Bob Ray": "sa@mail.example"}, ["Ann"], []),
        ({"Sam": "sb@mail.example"}, ["Ann", "Bob"], ["Sam"]),
        ({"Ann Lee": "sa@x.edu", "Sam": "sa@mail.example"}, ["Bob"], ["Sam"]),
    ],
)
def test_an_email_address_matches_a_login_unless_it_may_be_another_persons(
    submitters: dict[str, str], missing: list[str], unknown: list[str]
) -> None:
    roll = call_roll(ROSTER, [Student(*who, "Gradescope") for who in submitters.items()])
    assert [name[:3] for name in roll.missing] == missing
    assert [name[:3] for name in roll.unknown] == unknown


def grade_repositories(points: dict[str, int], *corrections: Correction) -> dict[str, object]:
    inventory, known = Inventory().with_roster(ROSTER, [Student(name, "", "") for name in points])
    marks = [
        PersonMark(
            *known[Student(name, "", "")].people[0], {"mp2": earned}, folders=[name],
            counted={"mp2": CountedWork(name, 90)},
        )
        for name, earned in points.items()
    ]  # fmt: skip
    sheet = MarkSheet(marks, {"mp2": 90}, ROSTER, StaffChoices(corrections=corrections), inventory)
    return {who.name: grades["mp2"].points for who, grades in sheet.final_grades.items()}


@pytest.mark.parametrize("second", ["kv-sa-1", "kv-sa (2)", "kv-sa-final"])
@pytest.mark.parametrize(("earned", "expected"), [(90, None), (3, 3)])
def test_a_better_unmatched_repository_puts_its_namesake_in_doubt(
    second: str, earned: int, expected: int | None
) -> None:
    grades = grade_repositories({"kv-sa": 3, "kv-sb": 10, second: earned})
    assert (grades["Ann Lee"], grades["Bob Ray"]) == (expected, 10)


def test_a_correction_can_name_a_login_by_its_email_address() -> None:
    correction = Correction(student="sa@x.edu", points=70, reason="Regraded")
    assert grade_repositories({"kv-sa": 3, "kv-sb": 10, "kv-sa-1": 90}, correction)["Ann Lee"] == 70
