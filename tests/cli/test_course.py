"""``ringscope grade``, over one seed or many, and ``ringscope lesson``."""

import json
import sys
from collections.abc import Generator
from pathlib import Path
from types import SimpleNamespace

import pytest
from tests.checking.audit.stores import store_variant
from tests.cli.conftest import Invoke, process

import ringscope as rs
from ringscope.checking.course.report import Check, Report, Section
from ringscope.cli import grade
from ringscope.cli.grade import grade_seeds, number_range, processes_for
from ringscope.cli.grade_report import Rate, by_check, full_marks, print_summary
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import COURSE_SCENARIOS, load_scenario, shipped
from ringscope.simulation.scenario.run_id import run_id


@pytest.mark.slow
def test_grade_prints_the_report_of_all_course_scenarios_as_json(invoke: Invoke) -> None:
    result = invoke("grade", "--json")
    assert result.exit_code == 0
    [line] = result.output.splitlines()
    report = json.loads(line)
    fields = ["seed", "mp1", "mp2", "properties", "unchecked", "unchanged", "runs", "verdict"]
    assert list(report) == [*fields, "cause", "tolerance", "subjects", "changed_scenarios"]
    assert (report["properties"], report["verdict"]) == ([], "passed")
    assert tuple(report["runs"]) == COURSE_SCENARIOS
    assert report["runs"]["read"] == run_id(load_scenario(shipped()["read"]), report["seed"])
    assert (report["mp1"]["total"], report["mp1"]["max"]) == (90, 90)
    assert (report["mp2"]["total"], report["mp2"]["max"]) == (90, 90)
    for section in report["mp1"], report["mp2"]:
        assert list(section) == ["total", "max", "checks"]
        for check in section["checks"]:
            fields = ["id", "points", "max", "passed", "applies", "reason", "changed_premise"]
            assert list(check) == fields
            assert check["passed"] is True


def test_lost_points_exit_with_1_and_say_why(invoke: Invoke, losing: Path) -> None:
    result = invoke("grade", str(losing))
    assert result.exit_code == 1
    assert "create.1" in result.output
    assert "0/3" in result.output
    expected = "Expected 20 create success lines, 4 for each of 5 create operations, saw "
    assert expected in result.output
    assert "\x1b" not in result.output


def test_many_seeds_give_rates_and_the_worst_seed(
    invoke: Invoke, losing: Path, small: Path
) -> None:
    result = invoke("grade", str(small), "--seeds", "1-5")
    assert result.exit_code == 0
    assert "5/5 = 100.0% (56.6% to 100.0%)" in result.output
    assert "worst seed" not in result.output
    result = invoke("grade", str(losing), "--seeds", "3-5")
    assert result.exit_code == 1
    assert "0/3 = 0.0% (0.0% to 56.1%)" in result.output
    assert "seeds that pass: 0/3 = 0.0% (0.0% to 56.1%); worst seed 3" in result.output
    assert f"See it again: ringscope grade {losing} --seed 3" in result.output


def test_report_has_one_line_per_scenario_and_the_verdict_last(invoke: Invoke) -> None:
    *lines, verdict = invoke("grade").output.splitlines()
    assert tuple(line.split()[0] for line in lines) == COURSE_SCENARIOS
    assert verdict == "Passed (90 + 90 of 90 + 90 points). Tested code: the built-in store."
    assert "%" not in "".join(lines)


def test_lost_check_is_explained_once(invoke: Invoke, losing: Path) -> None:
    output = invoke("grade", str(losing)).stdout
    result, _, details = output.partition("\n\n")
    scenario, *_, reason = details.splitlines()
    assert result.startswith("Not decided. ")
    assert "Course points: 0 of 3" in result
    assert scenario.split()[1:4] == ["0/3", "not", "decided"]
    assert reason.startswith("  create.1 (0/3) does not apply")
    assert output.count("Expected 20") == 1


def test_table_option_also_lists_passed_checks(invoke: Invoke, small: Path) -> None:
    assert "create.1" not in invoke("grade", str(small)).output
    *table, verdict = invoke("grade", str(small), "--table").output.splitlines()
    assert "create.1" in "".join(table)
    assert verdict.startswith("Passed (3 of 3 points).")


def test_one_json_line_per_seed(invoke: Invoke, small: Path) -> None:
    lines = invoke("grade", str(small), "--seeds", "4-6", "--json").output.splitlines()
    assert [json.loads(line)["seed"] for line in lines] == [4, 5, 6]


def test_files_with_different_seeds_need_the_seed_option(
    invoke: Invoke, small: Path, losing: Path
) -> None:
    assert "with --seed" in invoke("grade", str(small), str(losing)).stderr
    assert invoke("grade", str(small), str(losing), "--seed", "1", "--json").exit_code == 1


@pytest.mark.parametrize(
    ("text", "seeds"), [("1-3", [1, 2, 3]), (" 7 - 7 ", [7]), ("5", [5]), ("0-0", [0])]
)
def test_number_range_parses_ranges_and_single_numbers(text: str, seeds: list[int]) -> None:
    assert list(number_range(text)) == seeds


@pytest.mark.slow
def test_parallel_grading_prints_the_same_as_a_single_process(small: Path) -> None:
    arguments = ("grade", str(small), "--json", "--seeds", f"1-{grade.WORTH_PROCESSES}")
    alone, shared = process(*arguments, "--jobs", "1"), process(*arguments, "--jobs", "2")
    assert alone.returncode == shared.returncode == 0
    assert alone.stdout == shared.stdout
    assert alone.stdout.count("\n") == grade.WORTH_PROCESSES
    assert shared.stderr == ""


def test_grade_defaults_to_the_course_scenarios(
    invoke: Invoke, monkeypatch: pytest.MonkeyPatch
) -> None:
    seen: list[str] = []

    def remember(
        scenarios: list[SimpleNamespace], seeds: range, jobs: int, dask: None
    ) -> Generator[Report]:
        seen.extend(scenario.name for scenario in scenarios)
        yield from ()

    monkeypatch.setattr(grade, "grade_seeds", remember)
    invoke("grade", "--json")
    assert tuple(seen) == COURSE_SCENARIOS == tuple(shipped())[:7]


def test_lesson_command_prints_the_right_answers(invoke: Invoke) -> None:
    path = Path(__file__).parents[2] / "testcases" / "lessons" / "quorum-lost.toml"
    result = invoke("lesson", str(path))
    assert result.exit_code == 0
    assert "right: It times out: two answers are needed, but only one arrives." in result.output


HUNT = """
title = "t"
summary = "s"
minutes = 1
seed = 1
scenario = "MAX_NNB: 4"
[[steps]]
hunt = "CASE-1"
text = "t"
question = { ask = "?", rules = ["ask first"] }
"""


@pytest.mark.slow
def test_lesson_command_finds_the_failure_of_a_hunt_step(invoke: Invoke, tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text(HUNT, encoding="utf-8")
    assert "hunt: a failure is found within 1 schedule\n" in invoke("lesson", str(path)).output


def test_invalid_lesson_exits_with_2_and_an_error_message(invoke: Invoke, tmp_path: Path) -> None:
    path = tmp_path / "mine.toml"
    path.write_text('title = "t"\nsummary = "s"\nminutes = 1\nscenario = "raed"\nsteps = []\n')
    result = invoke("lesson", str(path))
    assert result.exit_code == 2
    assert "mine.toml: the lesson has no steps" in result.output


# --- Summing up -----------------------------------------------------------------------------------


def report(seed: int, *points: int) -> Report:
    checks = [
        Check(f"read.{n}", "", p, 3, p == 3, f"saw {p}") for n, p in enumerate(points, start=1)
    ]
    return Report(seed, Section.of(()), Section.of(checks))


@pytest.mark.parametrize(
    ("passed", "total", "text"),
    [
        (0, 10, "0/10 = 0.0% (0.0% to 27.8%)"),
        (188, 200, "188/200 = 94.0% (89.8% to 96.5%)"),
        (1, 1, "1/1"),
        (0, 0, "0/0 = 0.0% (0.0% to 100.0%)"),
    ],
)
def test_a_rate_has_wilsons_interval(passed: int, total: int, text: str) -> None:
    assert str(Rate(passed, total)) == text


def test_summary_shows_pass_rates_and_the_first_failing_seeds(
    capsys: pytest.CaptureFixture[str],
) -> None:
    reports = [report(1, 3, 3), report(2, 3, 0), report(3, 0, 0), report(4, 0, 0)]
    print_summary(reports)
    output = capsys.readouterr().out
    assert "2/4 = 50.0%" in output
    assert "seed 3: saw 0" in output
    assert "1/4 = 25.0%" in output
    assert "seed 2: saw 0" in output


def test_checks_with_the_same_id_get_distinct_labels() -> None:
    check = Check("read.1", "", 3, 3, True, "")
    assert list(by_check([Report(1, Section.of(()), Section.of([check, check]))])) == [
        "read.1",
        "read.1 (2)",
    ]


def test_reports_come_in_the_order_of_the_seeds() -> None:
    scenarios = [load_scenario(shipped()["create"])]
    reports = list(grade_seeds(scenarios, range(7, 10), jobs=1))
    assert [graded.seed for graded in reports] == [7, 8, 9]
    assert all(map(full_marks, reports))
    assert not full_marks(report(1, 3, 2))


def test_worker_processes_are_used_only_for_many_runs() -> None:
    [scenario] = [load_scenario(shipped()["create"])]
    assert processes_for([scenario], range(39), jobs=8) == 1
    assert processes_for([scenario], range(40), jobs=8) == 8
    assert processes_for([scenario] * 20, range(2), jobs=8) == 2


def test_ctrl_c_keeps_the_seeds_that_are_done(
    invoke: Invoke, small: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def until_ctrl_c(cluster: Cluster, until: int, advance=Cluster.advance):
        if cluster.seed == 3:
            raise KeyboardInterrupt
        return advance(cluster, until)

    monkeypatch.setattr(Cluster, "advance", until_ctrl_c)
    for command in ["grade"], ["run", "--properties"]:
        result = invoke(*command, str(small), "--seeds", "1-5")
        assert (result.exit_code, "2 seeds" in result.stdout) == (130, True)
    with pytest.raises(KeyboardInterrupt) as stop:
        rs.grade(small, seeds="1-5")
    assert {*stop.value.table.seed} == {1, 2}


def test_a_repeated_seeds_option_grades_all_its_seeds(invoke: Invoke, small: Path) -> None:
    output = invoke("grade", str(small), "--seeds", "1-2", "--seeds", "7", "--json").stdout
    assert [json.loads(line)["seed"] for line in output.splitlines()] == [1, 2, 7]


@pytest.mark.slow
def test_a_node_in_place_of_another_node_gets_the_courses_tests(
    invoke: Invoke, tmp_path: Path
) -> None:
    named, tested = (store_variant(tmp_path, name) for name in ("correct", "no-repair"))
    result = invoke("grade", str(named), "--node", str(tested), "--json")
    report = json.loads(result.stdout)
    assert result.exit_code == 1
    assert list(report["runs"]) == ["create", "delete", "read", "update"]
    assert [subject["name"] for subject in report["subjects"]] == [tested.name]


def test_a_seed_that_is_given_twice_counts_once_for_the_limit(
    invoke: Invoke, small: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(sys.modules["ringscope.cli.grade"], "MAX_SEEDS", 2)
    grade = "grade", str(small), "--seeds", "1-2"
    assert invoke(*grade, "--seeds", "1-2").exit_code == 0
    assert invoke(*grade, "--seeds", "3").exit_code == 2
