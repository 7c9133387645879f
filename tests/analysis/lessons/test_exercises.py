"""The exercises: each step fails until it is solved, and says why."""

from textwrap import indent

import pytest

from ringscope.analysis.lessons.exercise import exercises
from ringscope.analysis.lessons.lesson_file import parse_lesson
from ringscope.analysis.lessons.resolve import resolve_lesson
from ringscope.analysis.lessons.step_check import StepResult, check_step
from ringscope.checking.properties import judge_run
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.testcases import NODES_DIR

STEPS = {exercise.node: exercise.steps for exercise in exercises().values()}
each_exercise = pytest.mark.parametrize("node", STEPS)


def solved(node: str, steps: int | None = None) -> str:
    """The skeleton with the solutions of its first steps."""
    skeleton = (NODES_DIR / "skeletons" / f"{node}.py").read_text(encoding="utf-8")
    return "\n".join([skeleton, *(indent(step.solution, "    ") for step in STEPS[node][:steps])])


def check(node: str, step: int, source: str) -> StepResult:
    return check_step(STEPS[node][step - 1], from_source(node, source))


def reasons_of_failures(node: str, source: str) -> list[str]:
    results = [check_step(step, from_source(node, source)) for step in STEPS[node]]
    return [result.reason for result in results if not result.passed]


@pytest.mark.slow
@each_exercise
def test_the_skeleton_runs_and_fails_each_step(node: str) -> None:
    verdicts = judge_run(scenario_of(from_source(node, solved(node, 0))))
    assert [verdict.kept for verdict in verdicts if verdict.name == "code"] == [True]
    assert len(reasons_of_failures(node, solved(node, 0))) == len(STEPS[node])


@pytest.mark.slow
@each_exercise
def test_the_example_and_the_solution_pass_all_steps(node: str) -> None:
    example = NODES_DIR / f"{node.replace('detector', 'gossip')}.py"
    assert reasons_of_failures(node, example.read_text(encoding="utf-8")) == []
    assert reasons_of_failures(node, solved(node)) == []


@pytest.mark.parametrize(
    ("node", "step"), [(node, step) for node in STEPS for step in range(1, len(STEPS[node]))]
)
@pytest.mark.slow
@pytest.mark.release
def test_a_step_needs_its_own_solution_but_no_later_solution(node: str, step: int) -> None:
    assert not check(node, step, solved(node, step - 1)).passed
    result = check(node, step, solved(node, step))
    assert result.passed, result.reason


@pytest.mark.parametrize(
    ("node", "step", "right", "wrong", "reason"),
    [
        ("detector", 1, "[sender] = self.now", "[sender] = now", "NameError"),
        ("detector", 1, "self.members", "self.heard", "completeness is not checked for this node"),
        ("detector", 2, "> 20", "> 5", "was alive"),
        ("detector", 4, "min(3,", "min(6,", "at most 4 are allowed"),
        ("store", 3, "== 2", "== 1", "returned black, but it should return white"),
        ("store", 3, "results[sender]", "results[len(results)]", "it should get no answer"),
        ("store", 5, "def members_changed", "def unused", "points in read"),
        ("raft", 2, '["voted_for"] = candidate', '["voted_for"] = None', "two leaders"),
        ("raft", 4, "self.apply(committed)", "pass", "not all three peers have applied"),
        (
            "raft",
            6,
            "holders >= self.majority",
            "holders >= 2",
            "The property consistency does not hold",
        ),
    ],
)
@pytest.mark.slow
def test_a_wrong_solution_fails_its_step_with_a_specific_reason(
    node: str, step: int, right: str, wrong: str, reason: str
) -> None:
    result = check(node, step, solved(node, step).replace(right, wrong))
    assert not result.passed
    assert reason in result.reason


def test_an_ordinary_lesson_can_watch_a_node() -> None:
    text = """
        title = "An election"
        summary = ""
        minutes = 1
        seed = 1
        scenario = "MAX_NNB: 3\\nTICKS: 90\\nNODE: raft\\nAT 60 CREATE tea green"
        steps = [
            { wait = "1 peer has role leader and property invariant holds", text = "Elected." },
            { wait = "operation 1 succeeds", text = "Stored.", highlight = ["operation 1"] },
        ]
    """
    lesson = resolve_lesson(parse_lesson(text, "election"))
    assert 10 < lesson.steps[0].tick < 60 < lesson.steps[1].tick
    assert "NODE: raft@" in lesson.conf
