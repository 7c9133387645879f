"""Commands that start, control, branch and watch runs."""

from typing import Annotated, Any, Literal

import msgspec
from msgspec import Meta

from ringscope.analysis.runs.info import RunInfo
from ringscope.checking.history.comparison import Comparison
from ringscope.server.access import check_code
from ringscope.server.commands.scenario_choice import (
    ConfName,
    ConfText,
    Membership,
    NodeName,
    Numbers,
    StoredName,
    choose_scenario,
    has_lost_line_ends,
)
from ringscope.server.commands.table import event, rest
from ringscope.server.commands.uploads import ONE_CONF
from ringscope.server.limits import MAX_STEP, MAX_WEB_SEED, is_large
from ringscope.server.problems import invalid, too_many, unauthorized
from ringscope.server.runs.tasks import frame_at
from ringscope.server.runtime import ClientDisconnectedError
from ringscope.server.services import Services
from ringscope.server.storage.stored_run import MAX_LABEL, new_run
from ringscope.server.wire.common import Done
from ringscope.server.wire.runs import Frame

RunId = Annotated[str, Meta(description="id of the run")]
Seed = Annotated[int, Meta(ge=0, le=MAX_WEB_SEED)]
TickNumber = Annotated[int, Meta(ge=0, le=2**53)]
Speed = Annotated[float, Meta(description="ticks per second; 0 means as fast as possible")]
ActionLine = Annotated[
    str,
    Meta(
        max_length=20_000,
        description="a line of the timeline without AT and the tick, for example FAIL 3",
    ),
]
ActionLines = (
    ActionLine
    | Annotated[list[ActionLine], Meta(min_length=1, description="several lines for the same tick")]
)
Label = Annotated[str, Meta(max_length=MAX_LABEL, description="what to call this run")]


# --- all runs ------------------------------------------------------------------------------------


@rest("GET /api/runs")
def list_runs(
    server: Services,
    guests: Annotated[
        bool, Meta(description="list the runs of all guests; needs the token")
    ] = False,
) -> list[RunInfo]:
    """List the runs, newest first. Runs that belong to other guests are left out."""
    if not guests:
        return server.runs.all(server.caller.key)
    if not server.caller.is_staff:
        raise unauthorized("you need the server's token to list the runs of guests")
    return server.runs.list_of_guests()


@rest("POST /api/runs", status=201, location="/api/runs/{0.id}", upload=ONE_CONF, open_to="guests")
def start(
    server: Services,
    scenario: StoredName = None,
    text: ConfText = None,
    name: ConfName = None,
    seed: Annotated[Seed, Meta(description="seed to use instead of the scenario's seed")]
    | None = None,
    speed: Speed = 20.0,
    paused: Annotated[
        bool, Meta(description="stay at `tick` until the run is resumed or stepped")
    ] = False,
    tick: Annotated[
        int, Meta(ge=0, description="compute the run up to this tick before responding")
    ] = 0,
    label: Label = "",
    parent: Annotated[str, Meta(description="id of the run that this run branches from")]
    | None = None,
    forked_at: Annotated[
        TickNumber, Meta(description="first tick that may differ from the `parent` run")
    ]
    | None = None,
    run_id: Annotated[
        str,
        Meta(
            max_length=64,
            description=(
                "id of a run that someone shared; the new run then uses the same version of the "
                "rules"
            ),
        ),
    ] = "",
    node: NodeName = None,
    of_lesson: Annotated[
        bool,
        Meta(description="true if this run belongs to a lesson, which also sets the run's label"),
    ] = False,
    membership: Membership = None,
    numbers: Numbers = None,
) -> RunInfo:
    """Start a run of a stored scenario, or of a .conf given as a file or as text.

    To add a fault, start the run `paused` at some `tick`. The `id` of the response is the `run` of
    the next requests. The dashboard shows the run at `/runs/{id}`.
    """
    if (parent is None) != (forked_at is None):
        raise invalid("pass both of the parameters `parent` and `forked_at`, or neither")
    if run_id and text is not None and has_lost_line_ends(text):
        text += "\n"  # A shared run must still open, so bypass the check for lost line ends.
    conf = choose_scenario(server, scenario, text, name, node, membership, numbers=numbers)
    inputs = server.library.run_inputs(conf.text, conf.name, seed, run_id)
    run = new_run(inputs, tick, speed, parent, forked_at, label, server.caller.owner, of_lesson)
    return server.runs.start(run, paused, server.caller.address).info()


@rest("GET /api/runs/<run>")
def read_run(server: Services, run: RunId) -> RunInfo:
    """Get the settings and the progress of a run."""
    return server.runs.info(run)


@rest("PATCH /api/runs/<run>", open_to="owner")
def relabel(
    server: Services,
    run: RunId,
    label: Annotated[
        str, Meta(max_length=MAX_LABEL, description="new label; an empty text removes the label")
    ],
) -> RunInfo:
    """Change the label of a run."""
    return server.runs.relabel(run, label)


@rest("DELETE /api/runs/<run>", open_to="owner")
def delete(server: Services, run: RunId) -> None:
    """Delete a run."""
    server.runs.delete(run)


# --- driving -------------------------------------------------------------------------------------


@rest("POST /api/runs/<run>/pause", open_to="owner")
def pause(server: Services, run: RunId) -> RunInfo:
    """Pause a run."""
    session = server.runs.find(run)
    session.pause()
    return session.info()


@rest("POST /api/runs/<run>/resume", open_to="owner")
def resume(server: Services, run: RunId) -> RunInfo:
    """Resume a run."""
    session = server.runs.find(run)
    server.runs.resume(session)
    return session.info()


@rest("POST /api/runs/<run>/step", open_to="owner")
def step(
    server: Services, run: RunId, ticks: Annotated[int, Meta(ge=1, le=MAX_STEP)] = 1
) -> RunInfo:
    """Advance a run by a number of ticks, and leave it paused.

    The run stops at its last tick, so a large number finishes it. Its `state` is then `finished`.
    """
    session = server.runs.find(run)
    server.runs.step(session, ticks)
    return session.info()


@rest("POST /api/runs/<run>/speed", open_to="owner")
def set_speed(server: Services, run: RunId, speed: Speed) -> RunInfo:
    """Set the speed of a run in ticks per second, where 0 means as fast as possible."""
    session = server.runs.find(run)
    session.set_speed(speed)
    return session.info()


@event("control", open_to="owner")
def control(
    server: Services,
    run: str,
    command: Literal["pause", "resume", "step", "speed"],
    value: float | None = None,
) -> RunInfo:
    """Pause, resume or step a run, or set its speed.

    `value` is the number of ticks for `step`, and the ticks per second for `speed`.
    """
    if command == "pause":
        return pause(server, run)
    if command == "resume":
        return resume(server, run)
    if command == "step":
        return step(server, run, _whole_ticks(1 if value is None else value))
    if value is None:
        raise invalid(
            "the speed command needs a value in ticks per second; 0 means as fast as possible"
        )
    return set_speed(server, run, value)


def _whole_ticks(value: float) -> int:
    if value != value // 1:
        raise invalid(f"a step must be a whole number of ticks, not {value:g}")
    return int(value)


@event("act", open_to="owner")
@rest("POST /api/runs/<run>/actions", open_to="owner")
def act(server: Services, run: RunId, line: ActionLines) -> RunInfo:
    """Add a fault such as `FAIL 3`, or any other actions, to the next tick of a run.

    If any action is invalid, none is added.
    """
    session = server.runs.find(run)
    server.runs.act(session, line)
    return session.info()


@event("undo", open_to="owner")
@rest("POST /api/runs/<run>/undo", open_to="owner")
def undo(server: Services, run: RunId) -> RunInfo:
    """Undo the last injected action. Fails with 409 if no action is waiting to take effect."""
    session = server.runs.find(run)
    session.undo()
    return session.info()


# --- branches ------------------------------------------------------------------------------------


@rest("POST /api/runs/<run>/branches", status=201, location="/api/runs/{0.id}", open_to="guests")
def branch(
    server: Services,
    run: RunId,
    tick: Annotated[int, Meta(ge=0, description="number of ticks that both runs share")],
    line: ActionLines = "",
    label: Label = "",
    ticks: Annotated[
        int,
        Meta(
            ge=0,
            description=(
                "minimum length of the new run, so that it can continue past the original end"
            ),
        ),
    ] = 0,
    without: Annotated[
        tuple[str, ...],
        Meta(min_length=1, description="`AT` lines to leave out, as in the answer for a fault"),
    ] = (),
) -> RunInfo:
    """Create a paused run that shares its first `tick` ticks with an existing run.

    If `line` is given, these actions are injected into the new run at that tick. The new run lacks
    all actions that were injected from that tick on, or only the actions in `without`. A line
    with `EVERY` or `LOAD` becomes part of the new run's scenario.
    """
    caller = server.caller
    session = server.runs.branch(
        run, tick, line, label, caller.address, caller.owner, ticks, without
    )
    return session.info()


@rest("GET /api/runs/<run>/family")
def list_family(server: Services, run: RunId) -> list[RunInfo]:
    """List the runs that are related to a run by branching, including itself, oldest first.

    Branches that other users made without the token are left out, unless those users also own this
    run or a run that it descends from.
    """
    return server.runs.family(run, server.caller.key)


@rest("GET /api/runs/<run>/compare/<other>")
def compare(
    server: Services,
    run: RunId,
    other: Annotated[str, Meta(description="id of the run to compare with")],
) -> Comparison:
    """Compare two runs, up to the last tick that both have reached."""
    runs = server.runs.find(run), server.runs.find(other)
    return server.comparer.compare(*runs, server.caller.is_connected)


@rest("GET /api/runs/<run>/without")
def compare_without(
    server: Services,
    run: RunId,
    since: Annotated[
        TickNumber,
        Meta(description="leave out the actions that were injected in this tick or later"),
    ],
    tick: Annotated[TickNumber, Meta(description="default: the run's latest tick")] | None = None,
) -> Comparison:
    """Show the effect of the actions that were injected in tick `since` or later.

    In the comparison, `a` is the run without these actions, and `b` is the actual run.
    """
    session = server.runs.find(run)
    until = session.tick if tick is None else tick
    return server.comparer.without_actions(session, since, until, server.caller.is_connected)


@rest("POST /api/preview", upload=ONE_CONF, open_to="guests")
def preview(
    server: Services,
    tick: Annotated[TickNumber, Meta(description="number of ticks that have passed")],
    scenario: StoredName = None,
    text: ConfText = None,
    name: ConfName = None,
    node: NodeName = None,
    membership: Membership = None,
) -> Annotated[bytes, Frame]:
    """Get the state and history of a scenario after `tick` ticks, without storing a run."""
    conf = choose_scenario(server, scenario, text, name, node, membership)
    inputs = server.library.run_inputs(conf.text, conf.name)
    check_code(inputs.scenario, server.caller.trusted)
    if tick > inputs.ticks:
        raise invalid(
            f"tick {tick} is after the end of the scenario, which has {inputs.ticks} ticks"
        )
    server.workers.compilation.wait(server.caller.is_connected, inputs.peers)
    [frame] = server.workers.results(
        frame_at(inputs, tick), inputs.run_id, small=not is_large(inputs),
        wanted=server.caller.is_connected, for_guest=not server.caller.trusted,
    )  # fmt: skip
    return frame


# --- watching ------------------------------------------------------------------------------------


@event("watch", open_to="anyone")
def watch(server: Services, run: str) -> Annotated[bytes, Frame]:
    """Subscribe to the state updates (frames) of `run`. The response has its complete state."""
    _check_client_keeps_up(server)
    # This may have to compute the run again, and the client may disconnect in the meantime.
    server.runs.get_viewable(run)
    if not server.caller.is_connected():
        raise ClientDisconnectedError
    if len(server.broadcast.runs_watched_by(server.caller.client) | {run}) > server.limits.watched:
        raise too_many(
            f"you are already watching {server.limits.watched} runs; stop watching one of them "
            "first"
        )
    return server.broadcast.watch(server.caller.client, run)


@event("unwatch", open_to="anyone")
def unwatch(server: Services, run: str) -> Done:
    """Unsubscribe from the state updates of `run`."""
    server.broadcast.unwatch(server.caller.client, run)
    return Done()


@event("seek", open_to="anyone")
def seek(server: Services, run: str, tick: int) -> Frame:
    """Get the state of `run` after `tick` ticks. The field `history` of the response is null."""
    _check_client_keeps_up(server)
    viewable = server.runs.get_viewable(run)
    snapshot: Any = msgspec.Raw(viewable.snapshot(tick))
    return Frame(run, 0, complete=True, state=viewable.state, snapshot=snapshot, history=None)


def _check_client_keeps_up(server: Services) -> None:
    if server.broadcast.is_late(server.caller.client):
        raise too_many(
            "your client has not read the server's earlier messages; read them, then try again"
        )
