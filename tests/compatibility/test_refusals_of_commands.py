"""Commands and library calls that release 0.10 answered correctly, and release 0.11 refused.

Each gives its result again. An argument is refused only if obeying it would change the answer.
"""

from pathlib import Path
from types import SimpleNamespace

import pytest
from click.testing import CliRunner, Result

import ringscope as rs
from ringscope.cli import main
from ringscope.grader import Correction, read_corrections
from ringscope.hunting import ExhaustiveSchedules, RandomSchedules
from ringscope.hunting.schedules import DEFAULT_CLASSES
from ringscope.server.jobs.node_checks import NodeChecks
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import ProblemError
from ringscope.server.runtime import ClientDisconnectedError

SMALL = "MAX_NNB: 4\nTICKS: 40\nRULES: 9\nAT 10 CREATE a b\nAT 20 READ a\nAT 30 READ nothing\n"
NODE = """\
import ringscope as rs

class Mine(rs.Node):
    PERIOD = 5

    def start(self):
        self.period = self.PERIOD
"""
EVERY = "hunt longer.conf --every FAIL --ticks 25-25 --jobs 1"
SWEEP = "sweep small.conf --measure messages --seeds 1-1 --jobs 1"


@pytest.fixture(autouse=True)
def in_empty_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("small.conf").write_text(SMALL)
    # A search passes only if its runs last until the peers have noticed the crash.
    Path("longer.conf").write_text(SMALL.replace("TICKS: 40", "TICKS: 80"))


def ringscope(command: str) -> Result:
    return CliRunner().invoke(main, command.split())


def without_seconds(output: str) -> list[str]:
    return [line.partition(" schedules in ")[0] for line in output.splitlines()]


# --- options without an effect --------------------------------------------------------------------


@pytest.mark.parametrize(
    ("command", "option", "has_warning"),
    [
        ("export small.conf --format conf", "--from 0", False),
        ("export small.conf --format conf", "--from 0 --to 40", False),
        ("why small.conf --failed", "--before 400", False),
        ("why small.conf --operation 1", "--before 20", True),
        ("why small.conf --operation 2", "--before 23", True),
        ("why small.conf --operation 1", "--by 2", True),
        (EVERY, "--seed 7", True),
        (EVERY, "--operations 0", True),
        (EVERY, "--operations 50", True),
        (f"{SWEEP} --vary MEMBERSHIP=gossip,all_to_all", "--membership gossip", True),
        (f"{SWEEP} --vary NODE=gossip", "--node store", True),
    ],
)
def test_option_that_would_not_change_the_answer_is_ignored(command, option, has_warning):
    plain, result = ringscope(command), ringscope(f"{command} {option}")
    assert (plain.exit_code, result.exit_code) == (0, 0)
    assert without_seconds(result.stdout) == without_seconds(plain.stdout)
    assert (f"Warning: {option.split()[0]} is ignored" in result.stderr) == has_warning


@pytest.mark.parametrize(
    ("command", "option"),
    [
        ("export small.conf --format conf", "--from 1"),
        ("export small.conf --format html", "--to 39"),
        ("why small.conf --operation 2", "--before 22"),
        ("why small.conf --operation 1 --failed", "--before 25"),
        (EVERY, "--operations 9"),
    ],
)
def test_option_that_would_change_the_answer_is_refused_before_any_output(command, option):
    result = ringscope(f"{command} {option}")
    assert (result.exit_code, result.stdout) == (2, "")
    assert result.stderr.endswith(f"; leave out {option.split()[0]}\n")


def test_hunt_accepts_arguments_that_agree_with_its_plan(caplog):
    scenario = rs.load(SMALL)
    plan = RandomSchedules(scenario, 3, ["loss"], 5)
    assert list(rs.hunt(plan, seed=3, faults=["loss"], operations=5, schedules=1)) == []
    assert list(rs.hunt(plan, faults=list(DEFAULT_CLASSES), schedules=1)) == []
    assert list(rs.hunt(scenario, node="", schedules=1)) == []
    assert list(rs.hunt(ExhaustiveSchedules(scenario, "FAIL", 25, 25), seed=3)) == []
    assert "seed= is ignored" in caplog.text


@pytest.mark.parametrize("argument", [{"seed": 4}, {"operations": 0}, {"faults": ["delay"]}])
def test_hunt_refuses_arguments_that_contradict_its_plan(argument):
    with pytest.raises(ValueError, match="a plan has its own"):
        rs.hunt(RandomSchedules(rs.load(SMALL), 3, ["loss"], 5), **argument)


# --- sweeps ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("values", [{"seeds": []}, {"seed": []}, {"seeds": [1], "fanout": []}])
@pytest.mark.slow  # It may be the first to import pandas.
def test_sweep_over_no_values_gives_an_empty_table_and_a_warning(values, caplog):
    assert len(rs.sweep(SMALL, rs.measures.messages, **values)["seed"]) == 0
    assert "the table is empty" in caplog.text


@pytest.mark.slow  # It may be the first to import pandas.
def test_grade_without_seeds_gives_an_empty_table_and_a_warning(caplog):
    assert len(rs.grade(SMALL, seeds=[])["seed"]) == 0
    assert "the table is empty" in caplog.text


@pytest.mark.parametrize("seed", [-1, 2**64 - 1])
@pytest.mark.slow  # It may be the first to import pandas.
def test_sweep_runs_an_out_of_range_seed_with_a_warning(seed, caplog):
    table = rs.sweep(SMALL, rs.measures.messages, seeds=[seed])
    assert (list(table["seed"]), list(table["messages"])) == ([seed], [493])
    assert "cannot repeat" in caplog.text


class Peers:
    """A measure that is not derived from `rs.Measure`."""

    needs_messages = False

    def __init__(self, scenario):
        self.peers = scenario.peers

    def on_event(self, event):
        pass

    def result(self):
        return {"peers": self.peers}


def make_measure(scenario):
    return Peers(scenario)


@pytest.mark.parametrize("measure", [Peers, make_measure])
@pytest.mark.slow  # It may be the first to import pandas.
def test_sweep_takes_any_class_or_function_that_makes_a_measure(measure):
    assert list(rs.sweep(SMALL, measure, seeds=[1])["peers"]) == [4]


# --- names and scenarios --------------------------------------------------------------------------


def test_path_with_a_shipped_name_falls_back_to_the_shipped_file(caplog):
    assert rs.load(Path("read")).text == rs.load("read").text
    assert "There is no file read" in caplog.text
    assert rs.load(SMALL, node=Path("gossip")).node == rs.load(SMALL, node="gossip").node


def test_folder_of_logs_does_not_hide_the_shipped_scenario_from_a_path():
    Path("read").mkdir()
    assert rs.load(Path("read")).crud_test == "READ"


def test_path_prefers_the_users_file_to_a_shipped_scenario():
    Path("read").write_text(SMALL)
    assert rs.load(Path("read")).peers == 4


def test_membership_can_replace_a_node_that_is_removed():
    scenario = rs.load("gossip", node=None, membership="gossip")
    assert (scenario.node, scenario.membership) == (None, "GOSSIP")


@pytest.mark.parametrize(
    ("title", "rules"),
    [("Period 5", 9), ("Period: long", 9), ("Period: long", 10), ("Periods 2", 10)],
)
def test_title_that_resembles_a_constant_of_the_node_stays_a_title(title, rules):
    Path("mine.py").write_text(NODE)
    scenario = rs.load(f"{title}\nMAX_NNB: 3\nTICKS: 10\nRULES: {rules}\n", node="mine.py")
    assert scenario.text.startswith(f"# {title}\n")


@pytest.mark.parametrize("line", ["PERIOD: long", "Period: 5x", "Periods = 2"])
def test_mistyped_constant_of_the_node_is_still_refused(line):
    Path("mine.py").write_text(NODE)
    with pytest.raises(rs.ScenarioError, match="PERIOD"):
        rs.load(f"{line}\nMAX_NNB: 3\nTICKS: 10\n", node="mine.py")


# --- the server -----------------------------------------------------------------------------------


def test_node_check_that_timed_out_on_a_busy_machine_is_tried_again_later():
    machine, limits = SimpleNamespace(time=0.0, is_busy=True), ServerLimits()

    def results(*_, **__):
        if machine.is_busy:
            raise ClientDisconnectedError
        return ["sound"]

    checks = NodeChecks(
        SimpleNamespace(results=results, compilation=SimpleNamespace(wait=lambda: None)),
        limits,
        SimpleNamespace(now=lambda: machine.time),
        SimpleNamespace(find_code=lambda name: None),
    )
    check, code = SimpleNamespace(kind="checks"), SimpleNamespace(name="mine")
    for is_busy in (True, False):  # The second request gets the remembered answer.
        machine.is_busy = is_busy
        with pytest.raises(ProblemError, match="did not finish"):
            checks.result(check, code)
    machine.time += limits.check_seconds
    assert checks.result(check, code) == "sound"


# --- tables for Canvas and Moodle -----------------------------------------------------------------


def grade_for_canvas(maximum: str, options: str = "") -> Result:
    """Grade a class of one student, whose only log earns 3 points."""
    Path("class").mkdir()
    assert ringscope("run create --no-recording").exit_code == 0
    Path("runs/create/dbg.log").rename("class/studenta_101_7001_dbg.log")
    Path("roster.csv").write_text(
        "Student,ID,SIS User ID,SIS Login ID,Section,MP2 (501)\n"
        f'    Points Possible,,,,,{maximum}\n"Student, A",101,,a,A,\n'
    )
    return ringscope(f"grade-log class --roster roster.csv --format canvas --jobs 1 {options}")


def test_column_for_extra_credit_gets_the_unscaled_points():
    result = grade_for_canvas("0.00")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (1, '"Student, A",101,A,3')
    assert "cannot be scaled" in result.stderr


def test_very_high_correction_is_written_with_a_warning():
    Path("corrections.csv").write_text("student,points,reason\n101,200,bonus\n")
    result = grade_for_canvas("", "--corrections corrections.csv")
    assert (result.exit_code, result.stdout.splitlines()[-1]) == (0, '"Student, A",101,A,200')
    assert "Warning: the correction gives" in result.stderr


@pytest.mark.parametrize(
    "table",
    [
        "student,assignment,points,reason\nann,mp2,80,12\n",
        "student,points,reason,assignment\nann,80,12,mp2\n",
    ],
)
def test_number_as_the_reason_of_a_correction_is_not_taken_for_decimals(table, caplog):
    Path("corrections.csv").write_text(table)
    assert read_corrections(Path("corrections.csv")) == [Correction("ann", 80, "12", "mp2")]
    assert "is read as two columns: 80 points, and the reason 12" in caplog.text
