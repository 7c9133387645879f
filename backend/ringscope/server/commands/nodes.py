"""Commands about users' nodes, and the files that they are served from.  None takes code."""

from contextlib import suppress

import msgspec
from msgspec.structs import replace

from ringscope.server.commands.runs import RunId
from ringscope.server.commands.table import event, rest
from ringscope.server.jobs.node_checks import play_twice
from ringscope.server.problems import ProblemError
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import new_run
from ringscope.server.wire import RunInfo, ServedFileList


@rest("GET /api/files")
def list_files(server: Services) -> ServedFileList:
    """List the nodes and scenarios that were named to `ringscope serve`."""
    server.files.refresh()
    return server.files.all()


@event("follow", changes=False)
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
            inputs = inputs.with_action(
                server.limits.parse_action(inputs, action.text, action.tick)
            )
    new = new_run(inputs, min(old.tick, inputs.ticks), old.speed, label=old.label)
    return server.runs.start(new, old.state != "running", server.caller.address).info()


class Determinism(msgspec.Struct, frozen=True):
    """`difference`: the first one between two plays, in a sentence; null: there is none."""

    difference: str | None


@rest("GET /api/runs/<run>/determinism")
def check_determinism(server: Services, run: RunId) -> Determinism:
    """Play the beginning of a run twice, to find out whether its node has chance of its own."""
    inputs = server.runs.find(run).inputs
    if inputs.scenario.code is None:
        return Determinism(None)
    return Determinism(server.checks.result(play_twice(replace(inputs, lines=()))))
