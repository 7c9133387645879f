"""Archives within archives are folders, within limits; downloads have a folder for each student."""

import bz2
import gzip
import lzma
import pickle
import random
import struct
import zipfile
import zlib
from collections.abc import Callable, Mapping
from contextlib import suppress
from io import BytesIO
from pathlib import Path

import pytest
from tests.support.intake.forms import tarred, written, zipped

from ringscope.grading.students.folders import by_student
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import FileTree, Student, open_tree

Opened = Callable[..., FileTree]
PACKERS: dict[str, Callable[[Mapping[str, bytes]], bytes]] = {
    "zip": zipped,
    "tar": tarred,
    "tgz": lambda files: gzip.compress(tarred(files), mtime=0),
    "tar.bz2": lambda files: bz2.compress(tarred(files)),
    "tar.xz": lambda files: lzma.compress(tarred(files), preset=0),
}


@pytest.fixture
def opened(tmp_path: Path) -> Opened:
    def opened(data: bytes, **limits: int) -> FileTree:
        name = str(len(list(tmp_path.iterdir())))
        return by_student(open_tree(written(tmp_path, {name: data}) / name, ZipLimits(**limits)))

    return opened


def contents(tree: FileTree) -> dict[str, bytes]:
    read = {}
    for path, file in pickle.loads(pickle.dumps(tree.files)).items():
        with file.open() as stream:
            read[path] = stream.read()
    return read


def test_zip_is_closed_after_reading(tmp_path: Path, monkeypatch) -> None:
    """Windows would refuse to replace it, for as long as a notebook runs."""
    streams = []

    def noted(*arguments, plain=open, **options):
        streams.append(plain(*arguments, **options))
        return streams[-1]

    monkeypatch.setattr("builtins.open", noted)
    monkeypatch.setattr("io.open", noted)
    path = tmp_path / "class.zip"
    for size in 10, 200_000:
        files = {"a.log": random.Random(1).randbytes(size), "b.log": b"131"}
        (written(tmp_path, {"new": zipped(files)}) / "new").replace(path)
        assert contents(open_tree(path)) == files
    assert {stream.closed for stream in streams} == {True}


@pytest.mark.slow
def test_files_in_nested_archives_are_read_unchanged(opened: Opened) -> None:
    chance = random.Random(1)
    for _ in range(30):
        content = chance.randbytes(chance.randrange(3000))
        name, data, path = "é.log", content, "é.log"
        for ending in chance.choices(list(PACKERS), k=chance.randint(1, 4)):
            data = PACKERS[ending]({chance.choice(["", "./"]) + name: data, ".DS_Store": b""})
            name, path = f"in.{ending}", f"in/{path}"
        assert contents(opened(data)) == {path.removeprefix("in/"): content}


@pytest.mark.parametrize("packer", ["zip", "tgz", "tar.bz2", "tar.xz"])
def test_a_damaged_archive_never_gives_other_content(packer: str, opened: Opened) -> None:
    chance = random.Random(2)
    for _ in range(40):
        data = bytearray(PACKERS[packer]({"a.log": b"text\n" * 50}))
        data[chance.randrange(10, len(data))] = chance.randrange(256)
        with suppress(IntakeError):
            assert set(contents(opened(bytes(data))).values()) <= {b"text\n" * 50}


def test_unreadable_inner_archive_does_not_affect_the_other_archives(opened: Opened) -> None:
    inner = {
        "ann.zip": zipped({"a.log.gz": gzip.compress(b"a")}),
        "bob.rar": b"Rar!\x1a\x07\0",
        "cyd.tar": tarred({"../a.log": ""}),
        "eve.gz": gzip.compress(bytes(200_000)),
    }
    tree = opened(zipped(inner), unpacked=100_000)
    assert contents(tree) == {"ann/a.log": b"a"}
    assert "it is a rar archive" in tree.problems["bob"]
    assert "the path '../a.log' in the archive points outside the archive" in tree.problems["cyd"]
    assert "the limit is 100,000" in tree.problems["eve"]


def test_archive_limits_apply_to_all_nesting_levels_together(opened: Opened) -> None:
    inner = zipped({"a": bytes(6000)})
    both = zipped({"1.zip": inner, "2.zip": inner})
    assert list(opened(both, unpacked=10_000).problems) == ["2"]
    assert list(opened(both, members=3).problems) == ["2"]
    assert "archives nested more than" in opened(both, depth=1).problems["1"]


def test_link_in_a_tar_is_followed_only_within_the_archive(opened: Opened, tmp_path: Path) -> None:
    outside = written(tmp_path, {"other": "x"}) / "other"
    tree = opened(tarred({"d/a": "a"}, links={"d/b": "a", "d/c": str(outside)}))
    assert contents(tree) == {"d/a": b"a", "d/b": b"a"}


def zip_without_flag(name: bytes, extra: bytes = b"") -> bytes:
    """Return a zip with one file, whose name is not marked as UTF-8."""
    entry = zipfile.ZipInfo("X" * len(name))
    entry.extra = extra
    content = BytesIO()
    with zipfile.ZipFile(content, "w") as archive:
        archive.writestr(entry, "a")
    return content.getvalue().replace(b"X" * len(name), name)


@pytest.mark.parametrize(
    ("name", "encoding"), [("José Müller", "cp437"), ("Iñaki", "cp437"), ("Søren João", "cp850")]
)
def test_names_from_windows_explorer_are_read_with_a_note(
    name: str, encoding: str, opened: Opened
) -> None:
    tree = opened(zip_without_flag(f"{name}/a".encode(encoding)))
    assert contents(tree) == {f"{name}/a": b"a"}
    assert tree.notes_on(name)[0].endswith("read as CP850")


def test_names_from_the_finder_are_read_as_utf_8(opened: Opened) -> None:
    tree = opened(zip_without_flag("Zoe\u0308 张伟/a".encode()))
    assert (contents(tree), tree.notes) == ({"Zoë 张伟/a": b"a"}, {})


def test_unicode_name_in_an_extra_field_is_used(opened: Opened) -> None:
    name = "张伟/a".encode("gbk")
    field = struct.pack("<BL", 1, zlib.crc32(name)) + "张伟/a".encode()
    tree = opened(zip_without_flag(name, struct.pack("<HH", 0x7075, len(field)) + field))
    assert (contents(tree), tree.notes) == ({"张伟/a": b"a"}, {})


def test_canvas_download_separates_equal_student_names_and_restores_file_names(
    opened: Opened,
) -> None:
    names = ["ann_LATE_101_901_MP1Node-2.cpp", "bob_102_902_a.log", "bob_103_903_a.log"]
    tree = opened(zipped({**dict.fromkeys(names, ""), "e2e_104_904_mp.zip": zipped({"a": ""})}))
    assert set(tree.files) == {"ann/MP1Node.cpp", "bob_102/a.log", "bob_103/a.log", "e2e/mp/a"}
    assert tree.students["ann"] == Student("ann", "101", "Canvas", is_late=True)


def test_last_blackboard_attempt_counts(opened: Opened) -> None:
    name = "MP_2_{}_attempt_2025-03-0{}-10-00-00_a.log".format
    tree = opened(zipped({name("a_n", 2): "new", name("a_n", 1): "old", name("bob", 1): ""}))
    assert contents(tree) == {"a_n/a.log": b"new", "bob/a.log": b""}
    assert tree.notes_on("a_n") == [
        "there are 2 attempts, and the last one counts (2025-03-02-10-00-00)"
    ]


@pytest.mark.parametrize("slash", ["/", ""])
def test_moodle_download_is_read_the_same_with_and_without_folders(
    slash: str, opened: Opened
) -> None:
    folder = "Ann B_17_assignsubmission_file_"
    tree = opened(zipped({f"{folder}{slash}a.log": ""}))
    assert list(tree.files) == [f"{folder}/a.log"]
    assert tree.students == {folder: Student("Ann B", "17", "Moodle")}


def test_gradescope_students_are_read_from_the_metadata_file(opened: Opened) -> None:
    names = "---\nsubmission_7:\n  :submitters:\n  - :name: Ann B\n    :sid: '17'\n  :score: 0\n"
    tree = opened(zipped({"x/submission_metadata.yml": names, "x/submission_7/a.log": ""}))
    assert tree.students == {"x/submission_7": Student("Ann B", "17", "Gradescope")}


def test_gradescope_name_may_have_an_escape_of_eight_digits(opened: Opened) -> None:
    names = '---\nsubmission_7:\n  :submitters:\n  - :name: "\\U00020BB7 Zo\\u00eb"\n'
    tree = opened(zipped({"x/submission_metadata.yml": names, "x/submission_7/a.log": ""}))
    assert tree.students["x/submission_7"].name == "\U00020bb7 Zoë"
