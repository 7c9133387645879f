"""How the name and the content of a log decide its scenario."""

import pytest
from tests.grading.submissions.logs.examples import (
    CREATE,
    DELETE,
    EMPTY,
    MP1,
    MP2,
    MULTI,
    OTHER_SINGLE,
    PDF,
    READ,
    SINGLE,
    STOPPED,
    UPDATE,
    FailingFile,
    failure,
    found,
    line,
    log_of,
    operation,
    runs_of,
)

from ringscope.grading.submissions.logs.log_scenarios import (
    HINTED,
    IN_FOLDER,
    NAMED,
    ONE_FAILURE,
    Guess,
    UnreadableLog,
    guess_scenario,
    has_log_name,
    identify_as,
    identify_folder_logs,
    in_course_order,
    owner_of,
    scenario_hinted_by_folder,
    scenario_of_folder,
    scenarios_in_names,
)
from ringscope.support.intake.files import IntakeError

#: A run of MP1 in the framework of MP2, which adds operations to every log.
SINGLE_WITH_READS = log_of(failure(), operation("read"))


def scenarios_of(logs):
    return [log.test for log in logs]


def test_content_suggests_the_scenario():
    assert guess_scenario(log_of(operation("read"), operation("update"))).tests == ("update",)
    assert guess_scenario(SINGLE_WITH_READS).tests == ("read",)
    assert guess_scenario(SINGLE_WITH_READS, ignore_store=True).tests == ONE_FAILURE
    assert guess_scenario(log_of(failure(), operation("create"))).tests == ONE_FAILURE
    assert guess_scenario(log_of(failure(), failure())).tests == ONE_FAILURE
    assert guess_scenario(MULTI).tests == ("multifailure",)
    assert guess_scenario(log_of(line(100, "Node failed at time = 100"))).tests == ("multifailure",)
    assert guess_scenario(log_of(line(200, "@@time=200"))).tests == ()


def test_log_that_ends_after_the_creates_fits_every_test_of_the_store():
    guess = guess_scenario(log_of(operation("create", tick=150)))
    assert list(guess.tests) == MP2
    assert guess.is_store
    assert guess_scenario(log_of(operation("create", tick=151))).tests == ("create",)


def test_operations_and_the_frameworks_line_show_the_store():
    for log in (CREATE, READ, log_of(line(0, "APP MP2"))):
        assert guess_scenario(log).is_store
    for log in (SINGLE, MULTI, STOPPED, EMPTY):
        assert not guess_scenario(log).is_store


def test_log_without_a_guess_says_what_it_lacks():
    assert "no line" in guess_scenario(EMPTY).why
    assert "operation" in guess_scenario(STOPPED).why
    assert "operation" not in guess_scenario(READ, ignore_store=True).why
    assert guess_scenario(FailingFile(OSError(13, "denied"))) == Guess((), "denied")
    assert guess_scenario(UnreadableLog("damaged")) == Guess((), "damaged")


def test_empty_guess_allows_every_known_scenario():
    assert Guess().allows("read")
    assert not Guess().allows(None)
    assert Guess(("read",)).allows("read")
    assert not Guess(("read",)).allows("update")


def test_exact_name_is_trusted_but_a_hint_must_agree_with_the_content():
    cases = [
        ("Update.log", "update", NAMED),
        ("update/dbg.log", "update", IN_FOLDER),
        ("ann_read.log", "read", HINTED),
        ("ann_update.log", "read", 0),
        ("ReadTest/output.txt", "read", HINTED),
        ("dbg.2.log", "read", HINTED),
        ("dbg.3.log", "read", HINTED),
        ("dbg.0.log", "read", 0),
        ("dbg.log", "read", 0),
    ]
    for path, test, rank in cases:
        [log] = found({path: READ})
        assert (log.test, log.rank, log.run, log.name) == (test, rank, 0, path)


def test_folder_names_can_be_ignored():
    files = {"read/dbg.log": READ, "read_test/output.txt": READ}
    assert [log.rank for log in identify_folder_logs("", files, by_folder=False)] == [0, 0]


def test_name_of_a_file_with_several_runs_is_only_a_hint():
    logs = found({"read.log": runs_of(UPDATE, READ)})
    assert [(log.test, log.rank, log.run) for log in logs] == [("update", 0, 1), ("read", NAMED, 2)]
    assert logs[1].name == "run 2 of read.log"


def test_unreadable_log_keeps_its_scenario_and_fails_when_it_is_opened():
    [log] = found({"read.log": PDF})
    assert log.test == "read"
    with pytest.raises(IntakeError, match="PDF"):
        log.file.open()
    denied = FailingFile(OSError(13, "denied"))
    assert [log.file for log in found({"read.log": denied})] == [denied]


def test_number_is_not_the_name_of_a_scenario():
    logs = found({"ann_read.log": READ, "dbg.2.log": READ, "dbg.log": READ})
    assert [log.is_named for log in logs] == [True, False, False]


def test_numbers_count_from_zero_unless_the_content_disagrees():
    assert scenarios_of(found({"dbg.1.log": STOPPED})) == ["multifailure"]
    assert (
        scenarios_of(found({"dbg.1.log": SINGLE, "dbg.2.log": MULTI, "dbg.3.log": SINGLE})) == MP1
    )


def test_only_numbered_logs_of_the_store_make_a_series_of_the_store():
    store = log_of(line(0, "APP MP2"))
    assert found({"dbg.0.log": store, "dbg.1.log": STOPPED})[1].test == "delete"
    assert scenarios_of(found({"dbg.1.log": STOPPED, "x.log": store})) == ["multifailure", None]


def test_paths_that_name_a_scenario():
    assert all(map(has_log_name, ["a/READ.log.txt", "dbg.log.log", "dbg_4.log"]))
    assert not any(map(has_log_name, ["ann_read.log", "dbg.5.log", "read.txt"]))
    assert scenario_of_folder("ann/read/dbg.log") == "read"
    assert scenario_of_folder("ann/dbg.log") is None
    assert scenario_of_folder("read/output.log") is None
    paths = ["a/dbg.2.log", "read.log", "update/dbg.log", "dbg.log", "thread.log"]
    assert scenarios_in_names(paths) == {"dbg.2.log", "read", "update"}


def test_folder_is_a_hint_unless_the_path_names_something_else():
    assert scenario_hinted_by_folder("read_test/output.txt") == "read"
    assert scenario_hinted_by_folder("read_test/read.log") == "read"
    for path in ("read_test/update.log", "ann_read/dbg.log", "read_test/ann.log", "out/read.log"):
        assert scenario_hinted_by_folder(path) is None


def test_owner_is_what_remains_of_a_name_without_scenarios_and_common_words():
    assert owner_of("class/AnnLee_read (2).log") == "ann_lee"
    assert owner_of("dbg.2.log") == ""


def test_last_unnamed_log_of_a_complete_series_is_the_test_with_message_loss():
    cases = [
        ({"c.log": SINGLE, "b.log": MULTI, "a.log": OTHER_SINGLE}, MP1),
        ({"a/3.log": SINGLE, "b/2.log": MULTI, "c/1.log": SINGLE}, MP1),
        ({"a.log": SINGLE, "b.log": SINGLE}, ["singlefailure", "singlefailure"]),
        ({"a.log": SINGLE, "b.log": MULTI}, MP1[:2]),
        ({"a_single.log": SINGLE, "b.log": MULTI, "c.log": SINGLE}, [*MP1[:2], "singlefailure"]),
    ]
    for files, expected in cases:
        logs = in_course_order(found(files))
        assert scenarios_of(logs) == expected
        assert scenarios_of(in_course_order(logs)) == expected


def test_order_does_not_add_a_second_test_with_message_loss():
    logs = in_course_order(found({"a.log": SINGLE, "b.log": MULTI, "c.log": SINGLE}))
    assert in_course_order(logs + found({"d.log": SINGLE}))[-1].test == "singlefailure"


def test_logs_of_the_store_count_as_mp1_unless_they_clearly_belong_to_mp2():
    cases = [
        ({"dbg.log": SINGLE_WITH_READS}, ["singlefailure"]),
        ({"dbg.log": CREATE}, [None]),
        ({"dbg.1.log": CREATE}, ["multifailure"]),
        ({"ann_drop.log": SINGLE_WITH_READS}, ["msgdropsinglefailure"]),
        ({"drop_test/out.txt": SINGLE_WITH_READS}, ["msgdropsinglefailure"]),
        ({"ann_multi.log": SINGLE_WITH_READS}, ["singlefailure"]),
        ({"a.log": SINGLE_WITH_READS, "b.log": DELETE}, ["read", "delete"]),
        ({"a.log": SINGLE_WITH_READS, "b.log": STOPPED}, ["singlefailure", None]),
        (
            {"a.log": SINGLE_WITH_READS, "b.log": log_of(operation("create", tick=9))},
            ["singlefailure", None],
        ),
        ({"a.log": SINGLE_WITH_READS, "read.log": READ}, ["read", "read"]),
        ({"dbg.log": SINGLE_WITH_READS, "multifailure.log": MULTI}, ["read", "multifailure"]),
        ({"a_single.log": CREATE, "multifailure.log": MULTI}, MP1[:2]),
        ({"dbg.0.log": CREATE, "multifailure.log": MULTI}, MP1[:2]),
        ({"b/dbg.0.log": CREATE, "a/multifailure.log": MULTI}, ["create", "multifailure"]),
        ({"a/a_single.log": CREATE, "b/multifailure.log": MULTI}, ["create", "multifailure"]),
    ]
    for files, expected in cases:
        assert scenarios_of(identify_as("mp1", found(files))) == expected


def test_known_assignment_decides_what_the_number_of_a_log_means():
    assert scenarios_of(identify_as("mp2", found({"dbg.2.log": STOPPED}))) == ["read"]
    logs = found({"a/dbg.2.log": STOPPED, "b/read.log": READ})
    assert identify_as("mp2", logs) == logs


def test_hint_that_the_content_contradicts_has_no_rank_in_a_known_assignment():
    logs = found({"a_multi.log": SINGLE_WITH_READS, "a_single.log": SINGLE_WITH_READS})
    assert [log.rank for log in identify_as("mp1", logs)] == [0, HINTED]
