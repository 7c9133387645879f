"""Programs for release 0.11 keep their results. Every test here also passes with that release."""

import pickle

import pytest
from msgspec.structs import replace
from tests.intake.forms import golden, written

import ringscope as rs
from ringscope import grader, intake
from ringscope.course.editions import EDITION_OF_LOGS
from ringscope.grader.programs.program_grade import ProgramGrade
from ringscope.grader.reports.grade_book import StudentRow
from ringscope.history.properties.single_copy import Call
from ringscope.scenario import parse_scenario


def test_host_members_can_be_set_and_called():
    host = rs.Cluster(rs.load("raft")).hosting
    host.doomed = doomed = type(host.doomed)()
    assert any(value is doomed for value in vars(host).values())
    assert not host.answering


def test_cluster_calls_an_override_of_with_early():
    cluster, ticks = rs.Cluster(rs.Scenario("MAX_NNB: 3\nTICKS: 20\nAT 10 CREATE a 1\n")), []

    class Network(type(cluster.network)):
        def with_early(self, now, arriving, resting):
            ticks.append(now)
            return super().with_early(now, arriving, resting)

    cluster.network.__class__ = Network
    while not cluster.finished:
        cluster.step()
    assert 11 in ticks


def test_roster_index_finds_a_name():
    roster = intake.Roster([intake.Enrolled("Ann Lee"), intake.Enrolled("Bo Li")])
    assert [*intake.RosterIndex(roster).called("Bo Li")] == [1]


@pytest.fixture
def found(tmp_path):
    folder = written(tmp_path, {f"{test}.log": golden(test) for test in ("create", "delete")})
    [log_set] = grader.find_log_class(path=folder).sets
    return log_set


def test_log_set_is_created_from_logs_and_wanted(found):
    logs, wanted, notes = {"create": found.logs["create"]}, ("create", "read"), ("late",)
    for made in (
        grader.LogSet("ann", "mp2", logs=logs, wanted=wanted, notes=notes, student=None),
        grader.LogSet("ann", "mp2", logs, wanted, notes=notes),
        grader.LogSet("ann", "mp2", logs, wanted, notes, None, None, None, False),
        replace(found, logs=logs, wanted=wanted, notes=notes),
    ):
        assert (made.logs, made.wanted, made.notes) == (logs, wanted, notes)
    section = grader.grade_log_set(pickle.loads(pickle.dumps(made))).section
    assert (section.total, section.max) == (3, 43)
    assert grader.LogSet("ann", "mp2", {}, wanted).wanted == wanted
    assert replace(found, logs=logs).wanted == found.wanted
    assert grader.grade_log_set(replace(found, wanted=("delete",))).section.total == 7


def test_log_set_without_logs_tells_wanted_scenarios_from_notes():
    current = grader.LogSet("ann", "mp2", {}, ("late",))
    assert (current.wanted, current.notes) == ((), ("late",))
    scenario = parse_scenario("MAX_NNB: 10", "own")
    old = grader.LogSet("ann", "mp1", {}, ("own",), (), scenario)
    assert (old.wanted, old.notes, old.scenario) == (("own",), (), scenario)
    current = grader.LogSet("ann", "mp1", {}, (), scenario)
    assert (current.notes, current.scenario) == ((), scenario)


def test_identify_logs_orders_the_logs_of_a_student(tmp_path):
    from ringscope.grader.logs.log_scenarios import identify_logs

    tests = ["singlefailure", "multifailure", "msgdropsinglefailure"]
    written(
        tmp_path, {f"{name}.log": golden(test) for name, test in zip("abc", tests, strict=True)}
    )
    assert [log.test for log in identify_logs(intake.open_tree(tmp_path).files)] == tests


def make_grade(student, kind, points):
    return ProgramGrade(
        f"{student}/{kind}", f"{student}/{kind}", kind, True, "", (), 0.0, False, 90, None, (),
        "fail", (), {}, student, "", False, "", "best", 1, points, (), (),
    )  # fmt: skip


def test_grade_book_has_rows_with_and_without_corrections():
    grades = [
        make_grade("ann", "mp1", 30),
        make_grade("ann", "mp2", 50),
        make_grade("bo", "mp2", 9),
    ]
    correction = grader.Correction("bo", 70, "seen", assignment="mp2")
    choices = grader.StaffChoices(corrections=[correction])
    book = grader.GradeBook(EDITION_OF_LOGS, 1, "best", grades, choices=choices)
    assert [row.points for row in book.graded_rows] == [80, 9]
    assert [row.points for row in book.rows] == [80, 70]
    assert [grade.points for grade in book.of_student(book.rows[1]).grades] == [70]
    assert [grade.points for grade in book.of_one(has_both=True).grades] == [30, 50]
    assert [grade.points for grade in book.of_one(has_both=False).grades] == [50]
    assert book.sheet.full_marks(["mp1", "mp2"]) == 180
    assert book.sheet.correction_of("bo", "mp2") == correction
    assert book.sheet.correction_of("bo", "mp1") is book.sheet.correction_of("ann", None) is None
    row = StudentRow("Bo", {"mp2": grades[2]})
    assert [(graded.path, graded.section.total) for graded in row.sets] == [("Bo", 9)]


@pytest.mark.parametrize(("read_tick", "is_wrong"), [(1, True), (9, False)])
def test_model_check_takes_calls_in_any_order(read_tick, is_wrong):
    from ringscope.history.properties.model_check import ModelCheck

    check = ModelCheck()
    check.add_call(Call(1, 1, "create", "a", 5, 6, "success"))
    check.add_call(Call(2, 1, "read", "a", read_tick, read_tick + 1, "success"))
    assert bool(check.contradiction()) == is_wrong


def test_old_arguments_are_accepted():
    from ringscope.history.properties.order_search import SearchLimitError

    from ringscope.nodes.claims import Claims
    from ringscope.phrasing import count
    from ringscope.server.jobs.job import Jobs

    assert count(2, one="peer") == "two peers"
    assert SearchLimitError(since=7).since == 7
    assert Claims([], [len], {}).eventualities == [len]
    searches = type("Searches", (Jobs,), {"_load": None, "_store": None})
    assert searches("search", runtime := object())._runtime is runtime


@pytest.mark.slow
def test_functions_of_the_grade_command_print_a_report(capsys):
    from ringscope.grader.own_application import compare_with_own

    from ringscope.cli import grade
    from ringscope.course.campaign import grade_seed
    from ringscope.simulation.run_name import RunName
    from ringscope.testcases import look_up

    runs = RunName(look_up("gossip")).course_tests()[:1]
    report = grade_seed([runs[0].scenario], 1)
    assert grade.full_marks(report)
    assert grade.checks_table("MP1", report.mp1).row_count == 3
    [(standing, _)] = standings = grade.print_standing(runs, report)
    assert [scenario.points for scenario in standing.scenarios] == [30]
    grade.print_comparisons(standings, [report])
    grade.print_summary([report], names=runs)
    assert "single.join" in capsys.readouterr().out
    assert [*compare_with_own(runs, [report])] == []
