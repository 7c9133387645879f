"""Which of a student's logs are candidates for each scenario, and which are left over."""

import dataclasses

import pytest
from tests.grading.submissions.logs.examples import (
    CREATE,
    DELETE,
    EMPTY,
    MP1,
    MP2,
    MULTI,
    OTHER_READ,
    OTHER_SINGLE,
    PDF,
    READ,
    SINGLE,
    STOPPED,
    UPDATE,
    MemoryFile,
    candidates_of,
    found,
    log_of,
    operation,
    runs_of,
)

from ringscope.grading.submissions.logs.evidence import (
    IDENTICAL_LOGS,
    collect_evidence,
    fits_scenario,
    set_of_scenario,
)
from ringscope.grading.submissions.logs.leftovers import (
    describe_leftover,
    find_source_folders,
    list_leftovers,
)
from ringscope.simulation.scenario import parse_scenario

SERIES = {"a.log": SINGLE, "b.log": MULTI, "c.log": OTHER_SINGLE}
NUMBERED = {"dbg.0.log": CREATE, "dbg.1.log": DELETE, "dbg.2.log": READ, "dbg.3.log": UPDATE}


def collect(files, *, unread=(), scenario=None, is_whole=None, sources=(), wanted=()):
    return collect_evidence("ann", found(files), unread, scenario, is_whole, sources, wanted)


def states_of(log_set):
    return [evidence.state for evidence in log_set.evidence.values()]


def own_work_of(log_set):
    return {file.path: file.is_own_work for file in log_set.files}


def count_notes(log_set, *words):
    return sum(all(word in note for word in words) for note in log_set.notes)


def test_scenario_has_one_log_none_several_or_an_unreadable_log():
    files = {"create.log": CREATE, "a/read.log": READ, "b/read.log": OTHER_READ}
    [log_set] = collect(files | {"update.log": PDF, "a/update.log": UPDATE})
    assert states_of(log_set) == ["present", "missing", "duplicate", "unreadable"]


def test_all_scenarios_are_graded_except_for_a_single_unnamed_file():
    cases = [
        ({"dbg.log": READ}, None, ["read"]),
        ({"dbg.log": READ}, True, MP2),
        ({"dbg.log": runs_of(READ, UPDATE)}, None, ["read", "update"]),
        ({"a.log": READ, "b.log": UPDATE}, None, MP2),
        ({"read.log": READ}, None, MP2),
        ({"read.log": READ, "dbg.log": OTHER_READ}, None, MP2),
        ({"read.log": READ}, False, ["read"]),
    ]
    for files, is_whole, tests in cases:
        [log_set] = collect(files, is_whole=is_whole)
        assert list(log_set.evidence) == tests


def test_more_exact_name_wins_in_its_folder_and_below():
    cases = [
        ("read.log", "read_fixed.log", ["read.log"], ["read_fixed.log"]),
        ("read.log", "dbg.2.log", ["read.log"], []),
        ("read.log", "old/dbg.log", ["read.log"], []),
        ("new/read.log", "dbg.log", ["dbg.log", "new/read.log"], []),
        ("read.log", "old/read.log", ["old/read.log", "read.log"], []),
    ]
    for first, second, candidates, outranked in cases:
        [log_set] = collect({first: READ, second: OTHER_READ})
        assert candidates_of(log_set) == {"read": candidates}
        assert [log.path for log in log_set.evidence["read"].outranked] == outranked
        assert count_notes(log_set, "instead of") == 2 - len(candidates)


def test_last_run_of_a_file_counts():
    [log_set] = collect({"read.log": runs_of(READ, OTHER_READ)})
    assert candidates_of(log_set) == {"read": ["run 2 of read.log"]}


def test_copy_of_a_log_is_not_graded():
    cases = [
        (READ, "dbg.log", "dbg (1).log"),
        (SINGLE, "dbg.log", "dbg (1).log"),
        (READ, "run1.log", "run3.log"),
        (UPDATE, "run1.log", "run3.log"),
        (SINGLE, "dbg.log", "second.log"),
        (READ, "read.log", "a.log"),
        (READ, "read.log", "old/read.log"),
        (SINGLE, "msgdropsinglefailure.log", "dbg.log"),
        (SINGLE, "single1.log", "single2.log"),
    ]
    for log, original, copy in cases:
        [log_set] = collect({copy: log, original: log})
        assert list(candidates_of(log_set).values()) == [[original]]
        assert own_work_of(log_set) == {original: True, copy: False}
        assert not any(file.is_used for file in log_set.files)
        assert count_notes(log_set, copy, "identical to") == 1


def test_identical_logs_with_one_failure_may_be_two_runs_of_a_series():
    [log_set] = collect({"run1.log": SINGLE, "run2.log": MULTI, "run3.log": SINGLE})
    assert list(log_set.logs) == MP1
    assert count_notes(log_set, IDENTICAL_LOGS) == 1


@pytest.mark.parametrize(("log", "warnings"), [(READ, 1), (STOPPED, 1), (EMPTY, 0)])
def test_identical_logs_of_two_scenarios_are_both_graded_with_a_warning(log, warnings):
    [log_set] = collect({"read.log": log, "update.log": log})
    assert list(log_set.logs) == ["read", "update"]
    assert count_notes(log_set, IDENTICAL_LOGS) == warnings


def test_log_whose_name_fits_its_content_is_the_original():
    [log_set] = collect({"update.log": READ, "a.log": READ})
    assert candidates_of(log_set) == {"read": ["a.log"], "update": ["update.log"]}


@pytest.mark.parametrize("log", [STOPPED, log_of(operation("create", tick=100))])
def test_identical_logs_of_a_program_that_stops_early_are_not_copies(log):
    [log_set] = collect({"a/read.log": log, "b/read.log": log})
    assert log_set.evidence["read"].state == "duplicate"
    assert log_set.notes == ()


def test_each_folder_may_hold_a_complete_series():
    files = {f"new/{name}": log for name, log in SERIES.items()}
    [log_set] = collect(files | {"z.log": MemoryFile(SINGLE.data + b"\n")})
    assert candidates_of(log_set)["msgdropsinglefailure"] == ["new/c.log"]


@pytest.mark.parametrize(
    ("files", "state"), [(SERIES, "unreadable"), ({"a.log": SINGLE, "b.log": MULTI}, "missing")]
)
def test_order_does_not_identify_logs_from_different_inputs(files, state):
    logs = [log._replace(origin=str(log.path == "a.log")) for log in found(files)]
    [log_set] = collect_evidence("ann", logs, (), None, True)
    assert log_set.evidence["msgdropsinglefailure"].state == state


def test_unreadable_file_may_be_the_log_of_each_missing_scenario():
    expected = ["unreadable", "unreadable", "present", "unreadable"]
    [log_set] = collect({"read.log": READ}, unread=["x.zip is damaged"])
    assert states_of(log_set) == expected
    assert log_set.notes == ("x.zip is damaged",)
    [log_set] = collect({"read.log": READ, "dbg.log": PDF})
    assert states_of(log_set) == expected
    [log_set] = collect({"read.log": READ, "update.log": PDF, "dbg.log": STOPPED})
    assert states_of(log_set) == ["missing", "missing", "present", "unreadable"]


def test_only_a_readable_log_of_an_unknown_scenario_asks_for_the_scenario():
    [unknown] = collect({"dbg.log": STOPPED})
    assert unknown.needs_scenario
    [unreadable] = collect({"dbg.log": PDF})
    assert not unreadable.needs_scenario
    assert "PDF" in unreadable.problem


def test_plain_log_beside_named_logs_adds_no_assignment():
    [log_set] = collect({"read.log": READ, "old/dbg.log": SINGLE})
    assert count_notes(log_set, "old/dbg.log", "not graded") == 1
    assert ["no graded scenario" in file.reason for file in log_set.files] == [False, True]


def test_each_assignment_has_its_own_folder_and_files():
    mp1, mp2 = collect({"x/b/read.log": READ, "x/b/c/update.log": UPDATE, "x/a/dbg.log": SINGLE})
    assert (mp1.path, list(own_work_of(mp1))) == ("x/a", ["x/a/dbg.log"])
    assert (mp2.path, list(own_work_of(mp2))) == ("x/b", ["x/b/read.log", "x/b/c/update.log"])
    assert candidates_of(mp2) == {"read": ["b/read.log"], "update": ["b/c/update.log"]}
    assert mp2.size == READ.size + UPDATE.size
    assert collect({"a/read.log": READ, "b/update.log": UPDATE})[0].path == "ann"


def test_log_with_only_the_first_line_is_not_own_work():
    [log_set] = collect({"read.log": MemoryFile(b"131\r\n"), "update.log": MemoryFile(b"131\r\nx")})
    assert own_work_of(log_set) == {"read.log": False, "update.log": True}


def test_guessed_scenario_gets_a_note():
    [log_set] = collect(
        {"dbg.0.log": CREATE, "ann_delete.log": DELETE, "read.log": READ, "x.log": UPDATE}
    )
    assert [note.split()[0] for note in log_set.notes] == ["ann_delete.log", "x.log"]
    assert collect({"x.log": UPDATE})[0].notes[0].startswith("the log")


def test_requested_scenario_applies_to_the_last_unnamed_log_that_fits(scenarios):
    files = {"a.log": READ, "b.log": STOPPED, "c.log": UPDATE}
    [log_set] = collect(files, scenario=scenarios["read"])
    assert candidates_of(log_set) == {"read": ["b.log"]}
    assert log_set.scenario == scenarios["read"]
    assert [note.split()[0] for note in log_set.notes] == ["a.log", "c.log"]


def test_requested_scenario_only_identifies_a_log_if_all_scenarios_are_graded(scenarios):
    [log_set] = collect(
        {"a.log": STOPPED, "b.log": UPDATE}, scenario=scenarios["read"], is_whole=True
    )
    assert candidates_of(log_set) == {"read": ["a.log"], "update": ["b.log"]}
    assert (list(log_set.evidence), log_set.scenario) == (MP2, None)
    assert count_notes(log_set, "not as read") == count_notes(log_set, "b.log", "not as read") == 1


def test_requested_scenario_does_not_apply_beside_named_logs(scenarios):
    files = {"a.log": STOPPED, "update.log": UPDATE}
    [log_set] = collect(files, scenario=scenarios["read"], is_whole=True)
    assert list(log_set.logs) == ["update"]


def test_custom_scenario_needs_an_unnamed_log_if_all_scenarios_are_graded(scenarios):
    custom = dataclasses.replace(scenarios["read"], name="mine")
    assert tuple(collect({"dbg.log": READ}, scenario=custom, is_whole=True)[0].evidence) == (
        "mine",
    )
    assert "mine" in collect({"read.log": READ}, scenario=custom, is_whole=True)[0].problem
    assert collect({"read.log": READ}, scenario=custom)[0].problem is None


def test_log_that_looks_like_another_scenario_than_requested_gets_a_note(scenarios):
    [log] = found({"read.log": UPDATE})
    assert count_notes(set_of_scenario("ann", log, scenarios["read"]), "looks like update") == 1
    assert set_of_scenario("ann", log, scenarios["update"]).notes == ()


def test_any_log_fits_a_scenario_with_a_timeline(scenarios):
    [log] = found({"dbg.log": UPDATE})
    assert not fits_scenario(log, scenarios["read"])
    assert fits_scenario(
        log, parse_scenario("MAX_NNB: 10\nCRUD_TEST: READ\nAT 9 DROP 0.2\n", "mine")
    )


def test_source_folders_directly_contain_a_source_file():
    paths = ["a/Makefile", "b/c/x.CPP", "d/x.h", "x.py", "e/x.txt"]
    assert find_source_folders(paths) == {"a", "b/c", "d", ""}


def test_unnamed_log_among_sources_is_left_over_unless_a_series_needs_it():
    cases = [
        ({"logs/a.log": READ}, ["logs/a.log"]),
        ({"ann_read.log": READ}, []),
        (
            {"a.log": READ, "logs/b.log": UPDATE, "build/DBG.log": CREATE},
            ["a.log", "build/DBG.log"],
        ),
        ({"dbg.2.log": READ, "update.log": UPDATE}, ["dbg.2.log"]),
        (NUMBERED, []),
        (NUMBERED | {"a.log": OTHER_READ}, ["a.log"]),
        ({"a.log": CREATE, "b.log": DELETE, "c.log": READ, "dbg.log": UPDATE}, []),
        (
            {
                "a.log": CREATE,
                "b.log": DELETE,
                "c.log": READ,
                "d.log": UPDATE,
                "e.log": SINGLE,
                "dbg.log": READ,
            },
            ["dbg.log", "e.log"],
        ),
        (NUMBERED | {f"{test}.log": STOPPED for test in MP2}, list(NUMBERED)),
    ]
    for files, leftovers in cases:
        logs = found(files)
        assert [log.path for log in list_leftovers(logs, {""})] == leftovers
        assert list_leftovers(logs, ()) == []


def test_leftover_is_a_doubt_if_its_scenario_has_no_other_log():
    [alone] = collect({"dbg.log": UPDATE}, sources={""})
    assert alone.kind is None
    assert "update.log" in alone.problem
    assert "read.log" in describe_leftover(found({"dbg.log": STOPPED})[0])
    assert "dbg.log" in collect({"dbg.log": UPDATE, "logs/a.log": STOPPED}, sources={""})[0].problem
    assert collect({"dbg.log": UPDATE, "read.log": READ}, sources={""})[0].problem
    assert collect({"dbg.log": SINGLE, "singlefailure.log": OTHER_SINGLE}, sources={""})[0].problem


def test_leftover_is_only_noted_if_its_scenario_has_another_log():
    files = {"dbg.log": OTHER_READ, "logs/read.log": READ, "logs/x.log": STOPPED}
    [log_set] = collect(files, sources={""})
    assert log_set.problem is None
    assert candidates_of(log_set) == {"read": ["logs/read.log"]}
    assert count_notes(log_set, "dbg.log", "among source files") == 1
    assert "among source files" in log_set.files[0].reason
    assert (log_set.files[0].is_used, log_set.files[0].is_own_work) == (False, False)


def test_leftover_of_another_assignment_is_a_doubt_only_if_staff_want_that_assignment():
    files = {"dbg.log": SINGLE, "a.log": OTHER_READ, "read.log": READ}
    assert len(collect(files, sources={""}, wanted=["mp2"])) == 1
    sets = collect(files, sources={""}, wanted=["mp1", "mp2"])
    assert [(log_set.kind, bool(log_set.problem)) for log_set in sets] == [
        ("mp2", False),
        ("mp1", True),
    ]


def test_log_is_only_graded_instead_of_logs_of_its_own_scenario():
    files = {"create.log": CREATE, "read.log": READ, "a.log": OTHER_READ, "update.log": UPDATE}
    assert collect(files)[0].notes == ("read.log is graded instead of a.log",)
