"""Commands to inspect a student's C++: read its variables, list build problems, and debug it."""

from typing import Annotated

import msgspec
from msgspec import Meta

from ringscope.server.commands.runs import RunId
from ringscope.server.commands.table import rest
from ringscope.server.jobs.cpp_inspection import (
    Remarks,
    Variables,
    read_peer_variables,
    review_node,
)
from ringscope.server.problems import invalid
from ringscope.server.services import Services
from ringscope.simulation.run_name import RunName
from ringscope.support.output import replace_file

#: How many earlier `.conf` files are kept for `ringscope debug`.
_KEPT_CONFS = 20


@rest("GET /api/runs/<run>/variables")
def read_variables(
    server: Services,
    run: RunId,
    peer: Annotated[int, Meta(ge=1, description="number of the peer")],
    after: Annotated[int, Meta(ge=0, description="the number of ticks that have passed")],
) -> Variables:
    """Get `memberList` and the hash table of a peer that runs C++, after `after` ticks."""
    session = server.runs.find(run)
    if after > session.tick:
        raise invalid(
            f"cannot show the state after {after} ticks, because only {session.tick} ticks have "
            "been computed so far"
        )
    [variables] = session.run_query(
        read_peer_variables(session.inputs, peer, after), server.caller.is_connected
    )
    return variables


@rest("GET /api/runs/<run>/review")
def read_review(server: Services, run: RunId) -> Remarks:
    """List the build problems and compiler warnings of the C++ code that a run uses.

    The problems are those that would occur with `make` or with the course's grading script.
    """
    if (code := server.runs.find(run).inputs.scenario.code) is None:
        return Remarks("", (), ())
    return server.checks.result(review_node(code.reference), code, trusted=server.caller.trusted)


class DebugCommand(msgspec.Struct, frozen=True):
    """A shell command that debugs a run on the server's machine.

    Add `--tick` and `--peer` to it, or `--message`. `command` is null if the run has no C++ code.
    """

    command: str | None


@rest("POST /api/runs/<run>/debug")
def prepare_debugger(server: Services, run: RunId) -> DebugCommand:
    """Save a C++ run as a file, and return the `ringscope debug` command that replays it."""
    info = server.runs.info(run)
    scenario = server.runs.find(run).inputs.scenario
    if scenario.code is None or not scenario.capabilities.writes_log:
        return DebugCommand(None)
    files = server.files
    reference = scenario.code.reference
    served = [path for path, loaded in files.scenarios.items() if loaded.node == reference]
    solutions = [path for path in served if path.is_dir()]
    node = solutions[0] if solutions else files.folder / f"{reference}.py"

    folder = files.folder.with_name("debug")
    folder.mkdir(exist_ok=True)
    newest_first = sorted(folder.glob("*.conf"), key=lambda file: -file.stat().st_mtime)
    for old in newest_first[_KEPT_CONFS:]:
        old.unlink()
    conf = folder / f"{info.run_id}.conf"
    replace_file(conf, info.conf.encode())
    return DebugCommand(RunName.parse(conf, node.resolve()).command("debug"))
