"""Commands about users' nodes, and the files that they are served from.  None takes code."""

from contextlib import suppress
from typing import Annotated

import msgspec
from msgspec import Meta
from msgspec.structs import replace

from ringscope.grader import Standing
from ringscope.nodes.loading.files import find_node
from ringscope.scenario import ScenarioError
from ringscope.server.commands.runs import RunId
from ringscope.server.commands.table import event, rest
from ringscope.server.jobs.node_checks import play_step, play_twice
from ringscope.server.problems import ProblemError, conflict, invalid, not_found
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run
from ringscope.server.wire import RunInfo, ServedFileList
from ringscope.teaching.lessons.exercise import Exercise, exercises
from ringscope.teaching.lessons.step_check import StepResult


@rest("GET /api/files")
def list_files(server: Services) -> ServedFileList:
    """List the nodes and scenarios that were named to `ringscope serve`."""
    server.files.refresh()
    return server.files.all()


@event("follow", open_to="anyone")
def follow_files(server: Services) -> ServedFileList:
    """Send `files` whenever a served file is saved; the answer is their state now."""
    client = server.caller.client
    server.files.listeners[client] = lambda files: server.sender.send(client, "files", files)
    return server.files.all()


@rest("POST /api/runs/<run>/renew")
def renew(server: Services, run: RunId) -> RunInfo:
    """Play a run anew with today's files, up to its tick; the same run if they are unchanged."""
    old = server.runs.find(run).stored
    scenario = old.inputs.scenario
    text = server.files.renew(scenario)
    if text == scenario.text:
        return server.runs.info(run)
    seed = None if old.inputs.seed == scenario.seed else old.inputs.seed
    inputs = server.library.run_inputs(text, scenario.name, seed)
    for action in old.inputs.actions:
        with suppress(ProblemError):  # the scenario has changed, and has no place for it
            [again] = server.limits.parse_actions(inputs, action.text, action.tick)
            inputs = inputs.with_action(again)
    new = new_run(
        inputs, min(old.tick, inputs.ticks), old.speed, label=old.label, of_lesson=old.of_lesson
    )
    return server.runs.start(new, old.state != "running", server.caller.address).info()


class Determinism(msgspec.Struct, frozen=True):
    """`difference`: the first one between two plays, in a sentence; null: there is none."""

    difference: str | None


@rest("GET /api/runs/<run>/determinism")
def check_determinism(server: Services, run: RunId) -> Determinism:
    """Play the beginning of a run twice, to find out whether its node has chance of its own."""
    inputs = server.runs.find(run).inputs
    if (code := inputs.scenario.code) is None:
        return Determinism(None)
    return Determinism(server.checks.result(play_twice(replace(inputs, lines=())), code))


class NodeScenario(msgspec.Struct, frozen=True):
    """A scenario of the course as a `text` in which the peers run a node."""

    name: str
    text: str


@rest("GET /api/nodes/<node>/course")
def list_course_scenarios(
    server: Services,
    node: Annotated[str, Meta(max_length=64, description="its name, as in `NODE`")],
) -> list[NodeScenario]:
    """List the course's scenarios that grade a node: MP1, MP2 or both."""
    server.files.refresh()
    try:
        tests = (one.scenario for one in server.files.name_of(find_node(node)).course_tests())
        return [NodeScenario(one.name, one.text) for one in tests]
    except ScenarioError as error:
        raise invalid(str(error)) from None


@rest("GET /api/nodes/<node>/standing")
def read_standing(
    server: Services,
    node: Annotated[str, Meta(max_length=64, description="its name, as in `NODE`")],
) -> Standing:
    """Grade a node by the course's scenarios, and name the one thing to mend next.

    For C++, ask again while the `state` of its `confirmation` is "pending".
    """
    server.files.refresh(may_build=False)
    return server.standings.of(node)


@rest("GET /api/exercises")
def list_exercises(server: Services) -> list[Exercise]:
    """List the lessons in which the learner writes a node."""
    return list(exercises().values())


@rest("POST /api/exercises/<name>/check")
def check_exercise(
    server: Services,
    name: Annotated[str, Meta(description="name of the exercise")],
    step: Annotated[int, Meta(ge=1, description="its number, from 1")],
) -> StepResult:
    """Check the served node of an exercise against one of its steps."""
    if (exercise := exercises().get(name)) is None:
        known = ", ".join(exercises())
        raise not_found(f"there is no exercise {name[:64]!r}; there are {known}", "unknown-lesson")
    if step > len(exercise.steps):
        raise invalid(f"the exercise has {len(exercise.steps)} steps, not {step}")
    server.files.refresh()
    if (code := server.files.find_code(exercise.node)) is None:
        raise conflict(
            f"{exercise.node}.py is not served; run `ringscope new {exercise.node}`, then "
            f"`ringscope serve {exercise.node}.py`",
            "no-code",
        )
    return server.checks.result(play_step(exercise.steps[step - 1], code.reference), code)
