"""How the logs in folders and uploads are grouped by student and attempt."""

import gzip
from pathlib import Path
from zipfile import ZipFile

import pytest
from tests.grading.books.examples import ANN, roster_of
from tests.grading.submissions.logs.examples import (
    MP2,
    OTHER_READ,
    PDF,
    READ,
    STOPPED,
    TEXT,
    UPDATE,
    FailingFile,
    MemoryFile,
    found,
)

from ringscope.grading.submissions.assignment import AssignmentSettings
from ringscope.grading.submissions.logs import log_sets
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.log_folders import LogFolder, group_attempts
from ringscope.grading.submissions.logs.log_sets import (
    NO_LOGS,
    find_log_class,
    log_sets_among,
    open_log,
    uploaded_log_class,
)
from ringscope.support.intake.files import IntakeError
from ringscope.support.intake.trees import Student

#: The content of a file, by the end of its name. All other files are logs of the read test.
CONTENTS = {
    "update.log": UPDATE,
    "stopped.log": STOPPED,
    "dbg.2.log": STOPPED,
    ".pdf": PDF,
    ".zip": MemoryFile(b"PK\x03\x04 damaged"),
    ".cpp": TEXT,
    ".md": TEXT,
    "": READ,
}
ROSTER = roster_of(Student("ann", "1", ""), Student("bob", "2", ""))
WITHOUT_PLATFORM = Student("ann", "", "")


def ending_of(name):
    return next(ending for ending in CONTENTS if name.endswith(ending))


@pytest.fixture(scope="module")
def upload(tmp_path_factory):
    """Upload the files whose names are separated by spaces."""
    folder = tmp_path_factory.mktemp("upload")
    for ending, file in CONTENTS.items():
        (folder / f"stored{ending}").write_bytes(file.data)

    def upload(names, **options):
        files = {name: folder / f"stored{ending_of(name)}" for name in names.split()}
        return uploaded_log_class(files, **options)

    return upload


@pytest.fixture
def find(tmp_path, monkeypatch):
    """Write the files in `names`, and find the logs in `inputs`."""
    monkeypatch.chdir(tmp_path)

    def find(names, inputs, **options):
        for name in names.split():
            Path(name).parent.mkdir(parents=True, exist_ok=True)
            Path(name).write_bytes(CONTENTS[ending_of(name)].data)
        return find_log_class([Path(name) for name in inputs.split()], **options)

    return find


def rows_of(log_class):
    return [(log_set.path, log_set.owner, list(log_set.logs)) for log_set in log_class.sets]


def paths_of(log_set):
    return [file.path for file in log_set.files]


def hand_in(path, files, student=WITHOUT_PLATFORM, *, is_file=False):
    return LogFolder(Path(path), path, student, found(files), is_file=is_file, files=files)


def test_only_work_of_several_people_is_a_class(upload):
    cases = [
        ("ann/read.log bob/update.log", ["ann", "bob"]),
        ("ann_read.log bob_update.log", ["ann", "bob"]),
        ("101_read.log 102_read.log", ["101", "102"]),
        ("ann/read.log ann/old/read.log bob/read.log", ["ann", "bob"]),
        ("ann/read.log ann/a.cpp bob/read.log bob/a.cpp tool.cpp", ["ann", "bob"]),
        ("ann/read.log bob/read.log tool.cpp", ["", ""]),
        ("old/read.log new/read.log", ["", ""]),
        ("old/read.log new/update.log", [""]),
        ("read.log build/dbg.log", [""]),
        ("read.log old/read.log", ["", ""]),
        ("ann_read.log update.log", [""]),
        ("ann_read.log read.log", [""]),
        ("a1_read.log b2_update.log", ["a1", "b2"]),
        ("read.log ann_read.log bob_read.log", ["upload", "ann", "bob"]),
        ("old/read.log old/update.log new/read.log", ["", ""]),
        ("ann/read.log ann/a.cpp", [""]),
        ("x/ann/read.log x/bob/update.log cy/read.log", ["cy", "x/ann", "x/bob"]),
        ("x/gossip1/multifailure.log x/ring/read.log cy/read.log", ["cy", "x", "x"]),
        ("101_read.log 102_update.log", [""]),
        ("read.log update.log ann_read.log bob_read.log", [""]),
        ("read/dbg.log ann_read.log bob_read.log", [""]),
        ("read_test/out.txt update_test/update.log", [""]),
    ]
    for names, owners in cases:
        assert [log_set.owner for log_set in upload(names).sets] == owners


def test_files_outside_the_students_folders_are_unassigned(upload):
    log_class = upload("ann_read.log bob_read.log cy_read.pdf notes.md")
    assert log_class.inventory.unassigned == ["cy_read.pdf", "notes.md"]


def test_unreadable_log_belongs_to_the_student_in_its_name(upload):
    log_class = upload("ann_read.log ann_update.pdf bob_read.log")
    ann, bob = log_class.sets
    assert not log_class.inventory.unassigned
    assert paths_of(ann) == ["ann_read.log", "ann_update.pdf"]
    assert ann.evidence["update"].state == "unreadable"
    assert bob.evidence["update"].state == "missing"


def test_runs_that_are_compared_keep_their_files_and_the_first_gets_the_rest(upload):
    log_class = upload("new/read.log old/read.log notes.md")
    assert [paths_of(log_set) for log_set in log_class.sets] == [
        ["notes.md", "read.log"],
        ["read.log"],
    ]
    assert log_class.inventory is None
    assert upload("read.log notes.md").sets[0].path == "upload"


def test_roster_makes_a_class_in_which_all_scenarios_are_graded(upload):
    log_class = upload("ann/dbg.log ann/notes.md notes.md", roster=ROSTER)
    assert rows_of(log_class) == [("ann", "ann", ["read"])]
    assert list(log_class.sets[0].evidence) == MP2
    assert log_class.inventory.missing == ["bob (2)"]
    assert log_class.inventory.unassigned == ["notes.md"]
    assert len(upload("new/read.log old/read.log", roster=ROSTER).sets) == 1


def test_single_file_is_graded_only_for_its_scenario_unless_there_is_a_roster(upload):
    [log_set] = upload("ann_read.log").sets
    assert (tuple(log_set.evidence), log_set.student.name) == (("read",), "ann")
    assert paths_of(log_set) == ["ann_read.log"]
    [log_set] = upload("ann_read.log", roster=ROSTER).sets
    assert (list(log_set.evidence), log_set.owner) == (MP2, "ann")
    assert upload("dbg.log").sets[0].student.name == "dbg"


def test_download_of_a_platform_is_a_class_in_which_all_scenarios_are_graded(upload):
    log_class = upload("leeann_101_5001_dbg.log raybob_LATE_102_5002_dbg.log")
    ann, bob = log_class.sets
    assert log_class.inventory.platforms == ["Canvas"]
    assert list(ann.evidence) == MP2
    assert (ann.student.is_late, bob.student.is_late) == (False, True)
    assert ann.notes[0].endswith("(Canvas 101)")
    assert bob.notes[0].endswith("late")


def test_log_among_sources_is_left_over_only_in_a_class_without_a_requested_scenario(
    upload, scenarios
):
    names = "ann/dbg.log ann/a.cpp"
    assert "left over" in upload(names, roster=ROSTER).sets[0].problem
    assert upload(names).sets[0].problem is None
    [log_set] = upload(names, roster=ROSTER, scenario=scenarios["read"]).sets
    assert (log_set.problem, list(log_set.evidence)) == (None, MP2)


def test_archive_that_cannot_be_opened_is_a_further_problem_of_an_enrolled_student(upload):
    names = "ann/read.log ann/rest.zip"
    graded, unopened = upload(names, roster=ROSTER).sets
    assert (graded.problem, unopened.kind) == (None, None)
    assert "rest was not opened" in unopened.problem
    assert len(upload(names).sets) == 1
    assert len(upload("ann/stopped.log ann/rest.zip", roster=ROSTER).sets) == 1
    assert len(upload("ann/read.log ann/update.pdf", roster=ROSTER).sets) == 1


def test_student_without_logs_gets_the_reason(upload):
    sets = upload("ann/read.log bob.zip cy/notes.md dee/read.pdf").sets
    assert [log_set.owner for log_set in sets] == ["ann", "bob", "cy", "dee"]
    assert paths_of(sets[1]) == ["bob"]
    assert sets[1].problem != NO_LOGS
    assert sets[2].problem == NO_LOGS
    assert "read.pdf" in sets[3].problem


@pytest.mark.parametrize(
    ("kinds", "test"), [(["mp2"], "read"), (["mp2", "mp1"], "msgdropsinglefailure")]
)
def test_assignment_identifies_logs_only_if_it_is_the_only_assignment(upload, kinds, test):
    settings = AssignmentSettings("logs", kinds)
    for names in ("dbg.2.log", "dbg.2.log notes.md"):
        assert list(upload(names, settings=settings).sets[0].logs) == [test]


@pytest.mark.parametrize(
    ("names", "test"),
    [
        ("read.log", "update"),
        ("dbg.log notes.md", "update"),
        ("read.log notes.md", "read"),
        ("a/dbg.log notes.md", "read"),
        ("dbg.log out.log", "read"),
    ],
)
def test_requested_scenario_overrules_the_content_only_of_a_single_run(
    find, scenarios, names, test
):
    paths = " ".join(f"work/{name}" for name in names.split())
    inputs = "work" if " " in names else paths
    assert list(find(paths, inputs, scenario=scenarios["update"]).sets[0].logs) == [test]


def test_folders_of_one_student_complete_each_other(find):
    Path("roster.txt").write_text("ann\nbob\n", encoding="utf-8")
    names = "a/ann/read.log b/ann/update.log"
    [log_set] = find(names, "a b", roster=Path("roster.txt")).sets
    assert list(log_set.logs) == ["read", "update"]
    assert paths_of(log_set) == names.split()
    assert ["graded together" in note for note in log_set.notes] == [True]


def test_several_inputs_are_a_class_only_if_they_are_folders_of_several_people(find):
    names = "ann/read.log bob/read.log"
    assert rows_of(find(names, "ann bob")) == [("ann", "ann", ["read"]), ("bob", "bob", ["read"])]
    files = "ann_read.log bob_read.log"
    assert [log_set.owner for log_set in find(files, files).sets] == ["", ""]


def test_input_that_cannot_be_read_gets_a_result(find, monkeypatch):
    def deny(*_):
        raise OSError(13, "denied")

    monkeypatch.setattr(log_sets, "open_input", deny)
    [log_set] = find("", "ann").sets
    assert log_set.problem.endswith(": denied")


def test_file_of_another_kind_is_not_graded_as_a_log(tmp_path):
    path = tmp_path / "read.conf"
    path.write_text("MAX_NNB: 10\nCRUD_TEST: READ\n", encoding="utf-8")
    [log_set] = find_log_class(path).sets
    assert "not the dbg.log" in log_set.problem


def test_folder_with_the_name_of_a_log_is_an_unreadable_log(find):
    Path("ann/update.log").mkdir(parents=True)
    [log_set] = find("ann/read.log ann/create.log/notes.md", "ann").sets
    assert log_set.evidence["update"].state == "unreadable"
    assert log_set.evidence["create"].state == "missing"


def test_log_in_another_format_may_be_any_missing_log():
    cases = [
        ("update.log.pdf", PDF, "unreadable"),
        ("dbg.png", PDF, "unreadable"),
        ("report.pdf", PDF, "missing"),
        ("ann_update.log", PDF, "unreadable"),
        ("ann_update.log", TEXT, "missing"),
        ("ann_update.bin", PDF, "missing"),
        ("build.log", PDF, "missing"),
        ("update.log", PDF, "missing"),
    ]
    for path, file, state in cases:
        [log_set] = log_sets_among({"read.log": READ, path: file})
        assert log_set.evidence["create"].state == state


def test_folder_that_only_wraps_one_log_belongs_to_its_parent():
    cases = [
        ({"a/read/dbg.log": READ}, "a"),
        ({"a/read.log.zip/read.log": READ}, "a"),
        ({"a/read_test/out.txt": READ}, "a"),
        ({"a/read_test/out.txt": READ, "a/read_test/dbg.log": OTHER_READ}, "a/read_test"),
        ({"a/b/read.log": READ}, "a/b"),
    ]
    for files, folder in cases:
        assert log_sets_among(files)[0].path == folder


def test_logs_among_files_are_identified_with_the_known_assignment():
    [log_set] = log_sets_among({"dbg.2.log": STOPPED}, "ann", "mp2")
    assert (list(log_set.logs), log_set.owner) == (["read"], "ann")
    assert list(log_sets_among({"dbg.log": READ})[0].evidence) == MP2


def test_error_in_opening_a_log_names_the_scenario():
    for error in (OSError(13, "denied"), IntakeError("denied")):
        with pytest.raises(IntakeError, match=r"^read.*: denied$"):
            open_log(LogSet("ann", "mp2").with_logs({"read": FailingFile(error)}), "read")


def test_log_that_is_too_large_to_split_gets_a_note(monkeypatch):
    log_set = LogSet("ann", "mp2").with_logs({"read": READ})
    for limit, notes in ((READ.size, 0), (READ.size - 1, 1)):
        monkeypatch.setattr(log_sets, "MAX_RESTORED", limit)
        _, excerpt = open_log(log_set, "read")
        assert len(excerpt.notes) == notes


def test_folders_are_separate_attempts_if_they_share_a_scenario_or_come_from_a_platform():
    first = hand_in("a", {"read.log": READ, "old/read.log": READ, "dbg.log": STOPPED})
    completion = hand_in("b", {"update.log": UPDATE, "dbg.log": STOPPED}, ANN)
    rival = hand_in("c", {"read.log": READ})
    assert group_attempts([first, completion]) == [[first, completion]]
    assert group_attempts([first, completion, rival]) == [[first], [completion], [rival]]
    assert len(group_attempts([first._replace(student=ANN), completion])) == 2


def test_single_files_from_one_folder_are_one_attempt():
    paths = ("a/1.log", "a/2.log", "b/1.log")
    parts = [hand_in(path, {path: READ}, is_file=True) for path in paths]
    assert group_attempts(parts) == [parts[:2], parts[2:]]
    assert list(parts[0].with_full_paths().files) == ["a/1.log"]


def test_unused_logs_and_unreadable_files_are_own_work():
    others = dict.fromkeys(["a.cpp", "a.md", "x/node_modules/y/a.js"], TEXT)
    part = hand_in("ann", {"read.log": READ})
    part = part._replace(files=part.files | others, unread={"a.zip": "damaged"})
    uses = {file.path: file for file in part.list_unused()}
    assert list(uses) == ["read.log", "a.cpp", "a.md", "x/node_modules/", "a.zip"]
    assert [path for path, file in uses.items() if file.is_own_work] == ["read.log", "a.zip"]
    assert [path for path, file in uses.items() if "source" in file.reason] == ["a.cpp"]
    assert not any(file.is_used for file in uses.values())


def test_each_attempt_on_a_platform_gets_a_set_with_the_same_owner(upload):
    first = "MP2_ann_attempt_2024-01-02-10-00-00_read.log"
    second = "MP2_ann_attempt_2024-01-03-10-00-00_update.log"
    log_class = upload(f"{first} {second}")
    assert sorted(rows_of(log_class)) == [
        ("ann", "ann", ["update"]),
        ("ann (attempt 1)", "ann", ["read"]),
    ]
    assert log_class.inventory.platforms == ["Blackboard"]


def test_compressed_log_is_a_single_file_but_an_archive_with_a_log_is_a_folder(find):
    Path("read.log.gz").write_bytes(gzip.compress(READ.data))
    assert tuple(find("", "read.log.gz").sets[0].evidence) == ("read",)
    for name in ("ann.zip", "zoe.zip"):
        with ZipFile(name, "w") as archive:
            archive.writestr("read.log", READ.data)
        assert list(find("", name).sets[0].evidence) == MP2


def test_empty_file_is_graded_as_the_scenario_in_its_name(tmp_path):
    (tmp_path / "read.log").touch()
    assert list(find_log_class(tmp_path / "read.log").sets[0].logs) == ["read"]


def test_folder_names_identify_no_scenario_if_a_scenario_is_requested(upload, scenarios):
    sets = upload("read/stopped.log update/stopped.log", scenario=scenarios["create"]).sets
    assert [tuple(log_set.evidence) for log_set in sets] == [("create",), ("create",)]
