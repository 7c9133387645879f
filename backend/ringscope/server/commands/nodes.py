"""Commands about users' nodes and the served files that define them.

A *served* file is a local file that was passed to `ringscope serve`. No command accepts code.
"""

from contextlib import suppress
from typing import Annotated

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from ringscope.analysis.lessons.exercise import Exercise, exercises
from ringscope.analysis.lessons.step_check import StepResult
from ringscope.analysis.runs.info import RunInfo
from ringscope.grading.submissions.current_grade import Standing
from ringscope.peers.python.loading.files import find_node
from ringscope.server.commands.current_files import check_files_of_run, check_served_node
from ringscope.server.commands.runs import RunId
from ringscope.server.commands.scenario_choice import is_built_in
from ringscope.server.commands.table import event, rest
from ringscope.server.jobs.node_checks import check_exercise_step, check_node_determinism
from ringscope.server.problems import ProblemError, as_invalid, conflict, invalid, not_found
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run
from ringscope.server.wire.scenarios import ServedFileList
from ringscope.simulation.scenario import COURSE_SCENARIOS, ScenarioError

_NodeName = Annotated[str, Meta(max_length=64, description="name of the node, as in `NODE`")]


@rest("GET /api/files")
def list_files(server: Services) -> ServedFileList:
    """List the node and scenario files that were passed to `ringscope serve`."""
    server.files.refresh(may_build=server.caller.trusted)
    return server.files.all()


@event("follow", open_to="anyone")
def follow_files(server: Services) -> ServedFileList:
    """Subscribe to the event `files`, which is sent whenever a served file is saved.

    The response is the current state of the files.
    """
    client = server.caller.client
    server.files.listeners[client] = lambda files: server.sender.send(client, "files", files)
    return server.files.all()


@rest("POST /api/runs/<run>/renew")
def renew(server: Services, run: RunId) -> RunInfo:
    """Repeat a run up to its current tick, with the latest version of its node or scenario file.

    The result is a new run. If the files have not changed, the existing run is returned instead.
    """
    old = server.runs.find(run).stored
    scenario = old.inputs.scenario
    check_files_of_run(server, scenario)
    text = server.files.renew(scenario)
    if text == scenario.text:
        return server.runs.info(run)
    seed = None if old.inputs.seed == scenario.seed else old.inputs.seed
    inputs = server.library.run_inputs(text, scenario.name, seed)
    for action in old.inputs.actions:
        with suppress(ProblemError):  # Skip actions that are not valid in the changed scenario.
            [parsed] = server.limits.parse_actions(inputs, action.text, action.tick)
            inputs = inputs.with_action(parsed)
    new = new_run(
        inputs, min(old.tick, inputs.ticks), old.speed, label=old.label, of_lesson=old.of_lesson
    )
    paused = old.state != "running"
    return server.runs.start(new, paused, server.caller.address).info()


class Determinism(msgspec.Struct, frozen=True):
    """The result of running the same node twice with the same seed.

    `difference` describes the first sign of nondeterminism. It is null if none was found.
    """

    difference: str | None


@rest("GET /api/runs/<run>/determinism")
def check_determinism(server: Services, run: RunId) -> Determinism:
    """Check that the node of a run is deterministic, by computing the run's beginning twice."""
    inputs = server.runs.find(run).inputs
    if (code := inputs.scenario.code) is None:
        return Determinism(None)
    check = check_node_determinism(replace(inputs, lines=()))
    return Determinism(server.checks.result(check, code, trusted=server.caller.trusted))


class NodeScenario(msgspec.Struct, frozen=True):
    """One of the course's scenarios, with its `text` changed so that the peers run a given node."""

    name: str
    text: str


@rest("GET /api/nodes/<node>/course")
def list_course_scenarios(server: Services, node: _NodeName) -> list[NodeScenario]:
    """List the course's scenarios that grade a node. They belong to MP1, to MP2 or to both."""
    if is_built_in(server, node):
        return [NodeScenario(name, server.library.shipped_text(name)) for name in COURSE_SCENARIOS]
    check_served_node(server, node)
    with as_invalid(ScenarioError):
        tests = (run.scenario for run in server.files.name_of(find_node(node)).course_tests())
        return [NodeScenario(test.name, test.text) for test in tests]


@rest("GET /api/nodes/<node>/standing")
def read_standing(server: Services, node: _NodeName) -> Standing:
    """Grade a node with the course's scenarios, and report the next thing to fix.

    The points of C++ code are provisional until the course's own test program confirms them. Repeat
    the request while `confirmation.state` is "pending".
    """
    if is_built_in(server, node):
        return read_course_grade(server)
    server.files.refresh(may_build=False)
    if "@" not in node:
        check_served_node(server, node)
    return server.current_grades.of(node, trusted=server.caller.trusted)


@rest("GET /api/standing")
def read_course_grade(server: Services, node: _NodeName | None = None) -> Standing:
    """Get the grade that the course's page shows, for the built-in store or for any `node`.

    An upload with the name of a course's scenario replaces it for the built-in store.
    """
    trusted = server.caller.trusted
    if node is not None and not is_built_in(server, node):
        server.files.refresh(may_build=False)
        if "@" not in node:
            check_served_node(server, node)
        return server.current_grades.of(node, trusted=trusted, has_any_purpose=True)
    found = [server.library.find(name) for name in COURSE_SCENARIOS]
    # A guest may start the course's own scenarios, which are short and graded only once.
    trusted |= all(scenario.shipped for scenario in found)
    texts = [(scenario.name, scenario.text) for scenario in found]
    return server.current_grades.of_scenarios(texts, trusted=trusted)


@rest("GET /api/exercises")
def list_exercises(server: Services) -> list[Exercise]:
    """List the lessons in which the learner writes a node."""
    return list(exercises().values())


@rest("POST /api/exercises/<name>/check")
def check_exercise(
    server: Services,
    name: Annotated[str, Meta(description="name of the exercise")],
    step: Annotated[int, Meta(ge=1, description="number of the step, counted from 1")],
) -> StepResult:
    """Check whether the learner's node passes one step of an exercise."""
    if (exercise := exercises().get(name)) is None:
        known = ", ".join(exercises())
        raise not_found(
            f"there is no exercise {name[:64]!r}; the exercises are {known}", "unknown-lesson"
        )
    if step > len(exercise.steps):
        raise invalid(f"there is no step {step}; the exercise has only {len(exercise.steps)} steps")
    check_served_node(server, exercise.node)
    if (code := server.files.find_code(exercise.node)) is None:
        raise conflict(
            f"{exercise.node}.py is not loaded in this server; run `ringscope new "
            f"{exercise.node}`, then `ringscope serve {exercise.node}.py`",
            "no-code",
        )
    return server.checks.result(check_exercise_step(exercise.steps[step - 1], code.reference), code)
