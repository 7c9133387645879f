"""Log sets in folders, runs of Ringscope, classes and zips, and what cannot be graded."""

import os
import random
import zipfile
from collections.abc import Callable, Sequence
from io import BytesIO
from pathlib import Path

import pytest

from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.log_sets import NO_LOGS, find_log_class, uploaded_log_class
from ringscope.simulation.scenario import load_scenario, parse_scenario, shipped
from ringscope.support.intake.archives import ZipLimits
from ringscope.support.intake.files import IntakeError, UserFile

MP1 = ("singlefailure", "multifailure", "msgdropsinglefailure")
MP2 = ("create", "delete", "read", "update")
InZip = Callable[..., list[LogSet]]
STORE_LOG = b"131\n\n [0] APP\n 1.0.0.0:0 [0] APP MP2\n"


def fill(root: Path, *names: str, content: bytes = b"131\n") -> Path:
    for name in names:
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_bytes(content)
    return root


def logs(names: tuple[str, ...]) -> list[str]:
    return [f"{name}.log" for name in names]


def found(path: Path, conf: str | None = None) -> list[tuple[str, str | None, list[str]]]:
    """Return for each set: path below `path`, assignment, and its tests with a log, or problem."""
    scenario = None if conf is None else load_scenario(shipped()[conf])
    return [
        (
            log_set.path.removeprefix(path.as_posix()).lstrip("/"),
            log_set.kind,
            [log_set.problem] if log_set.problem else list(log_set.logs),
        )
        for log_set in find_log_class(path, scenario).sets
    ]


def content(log: UserFile) -> bytes:
    with log.open() as file:
        return file.read()


def zipped(**members: bytes) -> bytes:
    return zip_of(list(members.items()))


def zip_of(members: Sequence[tuple[str | zipfile.ZipInfo, bytes]]) -> bytes:
    out = BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_DEFLATED) as archive:
        for name, data in members:
            archive.writestr(name, data, zipfile.ZIP_DEFLATED)
    return out.getvalue()


# --- folders -------------------------------------------------------------------------------------


def test_a_folder_of_one_assignment_is_one_set(tmp_path: Path) -> None:
    assert found(fill(tmp_path, *logs(MP2))) == [("", "mp2", list(MP2))]


def test_a_folder_of_both_assignments_is_two_sets(tmp_path: Path) -> None:
    fill(tmp_path, *logs(MP2), *logs(MP1))
    assert found(tmp_path) == [("", "mp1", list(MP1)), ("", "mp2", list(MP2))]


def test_log_set_with_a_missing_log_still_expects_all_scenarios(tmp_path: Path) -> None:
    [log_set] = find_log_class(fill(tmp_path, "read.log")).sets
    assert (list(log_set.logs), (*log_set.evidence,)) == (["read"], MP2)


def test_output_folder_of_ringscope_run_is_recognised_as_log_sets(tmp_path: Path) -> None:
    fill(tmp_path, *(f"{name}/dbg.log" for name in (*MP1, "read")), "own/dbg.log", "read/stats.log")
    assert found(tmp_path) == [("", "mp1", list(MP1)), ("", "mp2", ["read"])]


@pytest.mark.parametrize(
    ("numbers", "log", "kind", "tests"),
    [
        ("012", b"131\n", "mp1", list(MP1)),
        ("0123", b"131\n", "mp2", list(MP2)),
        ("012", STORE_LOG, "mp2", ["create", "delete", "read"]),
        ("2", b" 1.0.0.0:0 [9] READ OPERATION KEY: k at time: 9", "mp2", ["read"]),
        ("13", b"", "mp2", ["delete", "update"]),
    ],
)
def test_numbered_log_names_of_earlier_years_are_recognised(
    numbers: str, log: bytes, kind: str, tests: list[str], tmp_path: Path
) -> None:
    fill(tmp_path, *(f"dbg.{number}.log" for number in numbers), content=log)
    assert found(tmp_path) == [("", kind, tests)]


def test_log_named_after_its_scenario_is_preferred(tmp_path: Path) -> None:
    fill(tmp_path, "create.log", "create/dbg.log", "dbg.0.log", content=STORE_LOG)
    [log_set] = find_log_class(tmp_path).sets
    assert set(log_set.notes) == {
        "create.log is graded instead of create/dbg.log",
        "create.log is graded instead of dbg.0.log",
    }


def test_each_folder_of_a_class_is_a_submission(tmp_path: Path) -> None:
    fill(tmp_path / "class" / "ann", *logs(MP2))
    fill(tmp_path / "class" / "bob" / "mp1", *logs(MP1))
    fill(tmp_path / "class" / "bob" / "mp2", *logs(MP2))
    fill(tmp_path / "class" / "eve", "notes.txt")
    fill(tmp_path / "class" / "__MACOSX" / "ann", *logs(MP2))
    fill(tmp_path / "class" / ".git", *logs(MP2))
    assert found(tmp_path) == [
        ("class/ann", "mp2", list(MP2)),
        ("class/bob/mp1", "mp1", list(MP1)),
        ("class/bob/mp2", "mp2", list(MP2)),
        ("class/eve", None, [NO_LOGS]),
    ]


def test_zips_in_a_folder_are_submissions(tmp_path: Path) -> None:
    fill(tmp_path, "ann.zip", content=zipped(**{"create.log": STORE_LOG}))
    fill(tmp_path, "bob.zip", content=b"PK no zip")
    fill(tmp_path / "eve", *logs(MP2))
    assert found(tmp_path) == [
        ("ann.zip", "mp2", ["create"]),
        ("bob.zip", None, ["this file cannot be read as a zip file: File is not a zip file"]),
        ("eve", "mp2", list(MP2)),
    ]


@pytest.mark.parametrize(
    ("names", "problem"),
    [
        ([], "it contains no logs of the course's scenarios"),
        (["dbg.log"], "the log's scenario is not known; specify it"),
        (["notes.log"], "it contains no logs of the course's scenarios"),
    ],
)
def test_a_folder_without_logs_is_a_set_with_a_problem(
    names: list[str], problem: str, tmp_path: Path
) -> None:
    [log_set] = find_log_class(fill(tmp_path, *names)).sets
    assert log_set.problem
    assert problem in log_set.problem


@pytest.mark.posix("symbolic links")
def test_a_link_out_of_the_folder_is_not_opened(tmp_path: Path) -> None:
    fill(tmp_path, "secret", "set/read.log")
    (tmp_path / "set" / "create.log").symlink_to(tmp_path / "secret")
    (tmp_path / "set" / "delete.log").symlink_to("read.log")
    (tmp_path / "set" / "update.log").mkdir()
    (tmp_path / "set" / "singlefailure.log").symlink_to("singlefailure.log")
    looping, log_set = find_log_class(tmp_path / "set").sets
    with pytest.raises(OSError, match="symbolic links"):
        looping.logs["singlefailure"].open()
    with pytest.raises(IntakeError, match="link to a file outside the folder"):
        log_set.logs["create"].open()
    with pytest.raises(IntakeError, match=r"update\.log is not a file"):
        log_set.logs["update"].open()
    assert content(log_set.logs["delete"]) == b"131\n"


# --- single files --------------------------------------------------------------------------------


def test_the_user_can_name_the_scenario_of_a_log(tmp_path: Path) -> None:
    fill(tmp_path, "dbg.log")
    assert found(tmp_path / "dbg.log", "read") == [("", "mp2", ["read"])]
    assert found(tmp_path, "multifailure") == [("", "mp1", ["multifailure"])]
    [log_set] = find_log_class(tmp_path / "dbg.log").sets
    assert log_set.problem
    assert (
        "for example with --conf read (it has no line in the format of the course's program)"
        in log_set.problem
    )


@pytest.mark.parametrize(
    ("log", "hint"),
    [
        (b" 1.0.0.0:0 [9] READ OPERATION KEY: k VALUE: v at time: 9", "graded as read"),
        (b" 1.0.0.0:0 [9] CREATE OPERATION KEY: k VALUE: v at time: 9", "graded as create"),
        (b" 1.0.0.0:0 [9] Node failed at time = 9", "graded as multifailure"),
        (
            b" 1.0.0.0:0 [9] Node failed at time=9",
            "graded as singlefailure, because one peer failed (a log does not show whether",
        ),
    ],
)
def test_an_unnamed_log_is_graded_as_its_likeliest_scenario(
    log: bytes, hint: str, tmp_path: Path
) -> None:
    fill(tmp_path, "dbg.log", content=log)
    for path in (tmp_path, tmp_path / "dbg.log"):
        [log_set] = find_log_class(path).sets
        assert hint in log_set.notes[0]


def test_the_name_of_a_file_can_be_its_scenario(tmp_path: Path) -> None:
    fill(tmp_path, "update.log")
    [log_set] = find_log_class(tmp_path / "update.log").sets
    assert [*log_set.evidence] == ["update"]


def test_the_named_scenario_applies_to_every_dbg_log_of_a_class(tmp_path: Path) -> None:
    fill(tmp_path, "ann/dbg.log", "bob/dbg.log")
    assert found(tmp_path, "read") == [("ann", "mp2", ["read"]), ("bob", "mp2", ["read"])]


def test_a_scenario_that_no_rule_covers_cannot_be_graded(tmp_path: Path) -> None:
    fill(tmp_path, "dbg.log")
    [log_set] = find_log_class(tmp_path / "dbg.log", parse_scenario("MAX_NNB: 10", "own")).sets
    assert log_set.problem
    assert "neither SINGLE_FAILURE nor CRUD_TEST" in log_set.problem


def test_missing_path_is_reported_as_a_problem(tmp_path: Path) -> None:
    assert found(tmp_path / "no") == [("", None, ["there is no such file or folder"])]


@pytest.mark.posix("the modes of files")
def test_a_file_without_permission_to_read_is_a_problem(tmp_path: Path) -> None:
    if os.geteuid() == 0:
        pytest.skip("nothing is forbidden to root")
    fill(tmp_path, "read.log")
    (tmp_path / "read.log").chmod(0)
    assert "cannot be read" in found(tmp_path / "read.log")[0][2][0]


# --- zips ----------------------------------------------------------------------------------------


@pytest.fixture
def in_zip(tmp_path: Path) -> InZip:
    def in_zip(data: bytes, limits: ZipLimits | None = None) -> list[LogSet]:
        (tmp_path / "class.zip").write_bytes(data)
        return uploaded_log_class({"class.zip": tmp_path / "class.zip"}, limits=limits).sets

    return in_zip


def test_a_zip_is_read_like_a_folder(in_zip: InZip) -> None:
    sets = in_zip(
        zipped(
            **{
                "class/ann/create.log": b"ann's",
                "class/bob/dbg.0.log": STORE_LOG,
                "class/eve/": b"",
                "__MACOSX/class/ann/._create.log": b"",
                "class/.DS_Store": b"",
            },
        )
    )
    assert [(log_set.path, log_set.kind) for log_set in sets] == [
        ("class/ann", "mp2"),
        ("class/bob", "mp2"),
        ("class/eve", None),
    ]
    assert content(sets[0].logs["create"]) == b"ann's"
    assert sets[0].size == 5


def test_zip_is_read_without_being_unpacked(tmp_path: Path) -> None:
    fill(tmp_path, "a.zip", content=zipped(**{"create.log": b"one"}))
    [log_set] = find_log_class(tmp_path / "a.zip").sets
    assert content(log_set.logs["create"]) == b"one"


def test_backslashes_in_a_zip_separate_folders(in_zip: InZip) -> None:
    member = zipfile.ZipInfo("x")
    member.filename = "ann\\create.log"
    [log_set] = in_zip(zip_of([(member, b"one")]))
    assert (log_set.path, content(log_set.logs["create"])) == ("ann", b"one")


@pytest.mark.parametrize(
    ("member", "message"),
    [
        ("../create.log", "points outside the archive"),
        ("a/../../create.log", "points outside the archive"),
        ("/etc/create.log", "points outside the archive"),
        ("\\\\host\\create.log", "points outside the archive"),
        ("C:/create.log", "points outside the archive"),
        ("c:create.log", "points outside the archive"),
    ],
)
def test_paths_that_lead_out_of_a_zip_are_errors(member: str, message: str, in_zip: InZip) -> None:
    with pytest.raises(IntakeError, match=message):
        in_zip(zip_of([(member, b"x"), ("read.log", b"x")]))


@pytest.mark.filterwarnings("ignore:Duplicate name")
@pytest.mark.parametrize("other", ["create.log", "./create.log", "create.log/"])
def test_a_zip_with_the_same_name_twice_is_an_error(other: str, in_zip: InZip) -> None:
    with pytest.raises(IntakeError, match=r"2 entries called 'create\.log'"):
        in_zip(zip_of([("create.log", b"1"), (other, b"")]))


@pytest.mark.parametrize(
    ("limits", "message"),
    [
        (ZipLimits(members=1), "it has 2 files and folders, but the limit is 1"),
        (ZipLimits(unpacked=1000), "it unpacks to 100,001 bytes, but the limit is 1,000"),
        (ZipLimits(harmless=10, ratio=20), "so it may be a zip bomb"),
    ],
)
def test_zip_bombs_are_errors(limits: ZipLimits, message: str, in_zip: InZip) -> None:
    bomb = zipped(**{"create.log": b"0" * 100_000, "read.log": b"1"})
    with pytest.raises(IntakeError, match=message):
        in_zip(bomb, limits)


def test_encrypted_zips_are_errors(in_zip: InZip) -> None:
    data = bytearray(zipped(**{"create.log": b"secret"}))
    data[6] |= 1
    data[data.index(b"PK\1\2") + 8] |= 1
    with pytest.raises(IntakeError, match="is encrypted"):
        in_zip(bytes(data))


def test_unsupported_compression_is_an_error(in_zip: InZip) -> None:
    out = BytesIO()
    with zipfile.ZipFile(out, "w", zipfile.ZIP_LZMA) as archive:
        archive.writestr("create.log", b"x" * 100)
    with pytest.raises(IntakeError, match="uses a compression method that is not supported"):
        in_zip(out.getvalue())


@pytest.mark.parametrize(
    "data",
    [b"", b"PK\3\4", b"no zip at all", zipped(a=b"x")[:-5]],
    ids=["nothing", "beginning", "words", "cut off"],  # a zip holds the time of its making
)
def test_a_file_that_is_not_a_zip_is_an_error(data: bytes, in_zip: InZip) -> None:
    with pytest.raises(IntakeError, match="cannot be read as a zip file"):
        in_zip(data)


def test_reading_a_damaged_zip_member_is_an_error(in_zip: InZip) -> None:
    data = bytearray(zipped(**{"create.log": random.Random(1).randbytes(300), "read.log": b"fine"}))
    data[60:90] = bytes(30)
    [log_set] = in_zip(bytes(data))
    assert content(log_set.logs["read"]) == b"fine"
    with pytest.raises(IntakeError, match=r"create\.log cannot be unpacked"):
        content(log_set.logs["create"])


def test_no_more_bytes_are_read_than_the_zips_directory_states(in_zip: InZip) -> None:
    data = bytearray(zipped(**{"create.log": b"0" * 1_000_000}))
    directory = data.index(b"PK\1\2")
    data[directory + 24 : directory + 28] = (1000).to_bytes(4, "little")
    [log_set] = in_zip(bytes(data))
    with pytest.raises(IntakeError, match="cannot be unpacked: Bad CRC"):
        content(log_set.logs["create"])
