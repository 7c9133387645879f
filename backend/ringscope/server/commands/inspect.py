"""Commands that read runs at any tick up to the live one, explain what happened, and export it."""

from collections.abc import Iterator
from typing import Annotated, Any

from msgspec import Meta
from msgspec.structs import replace

from ringscope.events import Layer
from ringscope.exports.formats import FORMATS
from ringscope.exports.traces import ExportTooLargeError
from ringscope.history.message_tracker import MessageQuery, MessageWindow
from ringscope.history.plots import PLOTS
from ringscope.history.properties.key_histories import KeyHistories
from ringscope.intake.values import UnreadableError, folded, read_choice
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.runs.info import RunState
from ringscope.runs.saved import check_size
from ringscope.server.commands.runs import RunId, TickNumber
from ringscope.server.commands.table import rest
from ringscope.server.jobs.task import Task
from ringscope.server.problems import conflict, invalid, not_found
from ringscope.server.runs import tasks
from ringscope.server.runs.session import Session
from ringscope.server.services import Services
from ringscope.server.storage.log_storage import is_replay
from ringscope.server.wire import History, RunGrade, StateHash
from ringscope.simulation.snapshot import Snapshot
from ringscope.why.explanation import Explanation
from ringscope.why.queries import (
    Query,
    WhyDetection,
    WhyIncident,
    WhyKey,
    WhyListed,
    WhyMessage,
    WhyOperation,
    WhyProperty,
)

#: Messages in one answer, by default and at most.
DEFAULT_MESSAGES, MAX_MESSAGES = 5_000, 50_000

#: Number of a peer or operation.
Number = Annotated[int, Meta(ge=1, le=2**53)]
LastTick = Annotated[TickNumber, Meta(description="the live tick if left out")] | None
TicksPassed = (
    Annotated[TickNumber, Meta(description="number of ticks that have passed, the same as `tick`")]
    | None
)
FileEnd = Annotated[TickNumber, Meta(description="the whole run without a range of ticks")] | None
KindFilter = Annotated[str, Meta(max_length=200, description="gossip, create, reply, ...")] | None
MessageId = Annotated[str, Meta(max_length=40, description="id of a message, as 100m5")] | None
KeyFilter = Annotated[str, Meta(max_length=1000, description="one of the keys it carries")] | None


def _run(server: Services, session: Session, task: Task[bytes]) -> bytes:
    """Return the result of a task about the past of a run, unless the client disconnects."""
    [result] = session.run_query(task, server.caller.is_connected)
    return result


def _ticks(session: Session, first: int, to: int | None) -> tuple[int, int]:
    """Return the requested range of ticks, up to the live one; raises `ProblemError`."""
    if to is not None and first > to:
        raise invalid(f"`from` ({first}) must not be greater than `to` ({to})")
    if first > session.tick:
        raise invalid(f"tick {first} has not been computed yet; the live tick is {session.tick}")
    return first, session.tick if to is None else min(to, session.tick)


def _state(tick: int | None, after: int | None) -> int | None:
    """Return the number of ticks after which a state is asked for; None: the live one.

    `tick` here counts ticks that have passed, and in the page's URLs it names the last of them.
    `after` is the same number in both.
    """
    if tick is not None and after is not None:
        raise invalid("give either tick or after, not both")
    return after if tick is None else tick


# --- states --------------------------------------------------------------------------------------


@rest("GET /api/runs/<run>/snapshot")
def read_snapshot(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> Annotated[bytes, Snapshot]:
    """Read the state at a tick."""
    return server.runs.get_viewable(run).snapshot(_state(tick, after))


@rest("GET /api/runs/<run>/hash")
def read_hash(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> StateHash:
    """Read a hash of the state at a tick."""
    session = server.runs.find(run)
    tick = _state(tick, after)
    tick = session.tick if tick is None else tick
    return StateHash(tick, session.state_hash(tick))


@rest("GET /api/runs/<run>/history")
def read_history(server: Services, run: RunId) -> History:
    """Read the history: operations, marks, counts and properties."""
    return server.runs.get_viewable(run).history


@rest("GET /api/runs/<run>/consistency")
def read_consistency(
    server: Services,
    run: RunId,
    tick: LastTick = None,
    key: Annotated[str, Meta(max_length=1000, description="key to list first")] | None = None,
    after: TicksPassed = None,
) -> KeyHistories:
    """Check per key whether its operations are linearizable, and in which order."""
    return _computed(server, run).consistency(_state(tick, after), key)


@rest("GET /api/runs/<run>/plots/<name>")
def read_plot(
    server: Services,
    run: RunId,
    name: Annotated[str, Meta(description="traffic, members or copies")],
) -> dict[str, Any]:
    """Read a plotly figure: `traffic`, `members` or `copies`."""
    if name not in PLOTS:
        raise not_found(
            f"there is no plot {name[:64]!r}; there are {', '.join(PLOTS)}", "unknown-plot"
        )
    return PLOTS[name](server.runs.get_viewable(run).history)


@rest("GET /api/runs/<run>/grade")
def read_grade(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> RunGrade:
    """Read the grade at a tick."""
    return server.runs.grade(run, _state(tick, after))


# --- events, messages and causes -----------------------------------------------------------------


@rest("GET /api/runs/<run>/events")
def list_events(
    server: Services,
    run: RunId,
    from_: TickNumber = 0,
    to: LastTick = None,
    trace: Annotated[bool, Meta(description="with the events about single messages")] = True,
) -> Annotated[bytes, tasks.EventsPage]:
    """List the events of ticks `from` to `to - 1`."""
    session = server.runs.find(run)
    until = session.tick if to is None else min(to, session.tick)
    task = tasks.list_events(session.inputs, from_, until, trace, server.limits)
    return _run(server, session, task)


@rest("GET /api/runs/<run>/messages")
def list_messages(
    server: Services,
    run: RunId,
    from_: TickNumber = 0,
    to: LastTick = None,
    layer: Layer | None = None,
    kind: KindFilter = None,
    peer: Annotated[Number, Meta(description="one of its ends")] | None = None,
    source: Number | None = None,
    target: Number | None = None,
    key: KeyFilter = None,
    transaction: Number | None = None,
    limit: Annotated[int, Meta(ge=1, le=MAX_MESSAGES)] = DEFAULT_MESSAGES,
) -> Annotated[bytes, MessageWindow]:
    """List the messages sent in ticks `from` to `to - 1` that match all filters."""
    session = _computed(server, run)
    if kind is not None and (own := session.inputs.scenario.message_kinds) is not None:
        of_any_protocol = (one.name for protocol in PROTOCOLS.values() for one in protocol.kinds)
        try:
            read_choice(kind, {folded(one): one for one in (*own, *of_any_protocol)}.values())
        except UnreadableError as error:
            raise invalid(f"kind {error}") from None
    query = MessageQuery(
        *_ticks(session, from_, to), layer, kind, peer, source, target, key, transaction, limit
    )
    return _run(server, session, tasks.answer_query(session.inputs, query, session.tick))


@rest("GET /api/runs/<run>/why")
def why(
    server: Services,
    run: RunId,
    suspect: Annotated[Number, Meta(description="peer that was suspected, by `by`")] | None = None,
    removed: Annotated[Number, Meta(description="peer that was removed, by `by`")] | None = None,
    by: Annotated[Number, Meta(description="peer that suspected, removed or lists it")]
    | None = None,
    tick: Annotated[TickNumber, Meta(description="the last time before this tick")] | None = None,
    operation: Annotated[Number, Meta(description="transaction number")] | None = None,
    message: MessageId = None,
    incident: Annotated[TickNumber, Meta(description="tick of a crash, a start or a fault")]
    | None = None,
    check: Annotated[str, Meta(max_length=40, description="such as read.2; `tick` ends the run")]
    | None = None,
    violated: Annotated[str, Meta(max_length=40, description="name of a property")] | None = None,
    listed: Annotated[Number, Meta(description="peer that `by` lists, or does not")] | None = None,
    key: Annotated[str, Meta(max_length=1000, description="key whose copies are explained")]
    | None = None,
) -> Annotated[bytes, Explanation]:
    """Explain a member list, an outcome, a message, a key, a fault, a check or a violation."""
    asked_for = suspect, removed, operation, message, incident, check, violated, listed, key
    if sum(one is not None for one in asked_for) != 1:
        raise invalid(
            "give one of suspect (with by), removed (with by), listed (with by), operation, "
            "message, key, incident, check and violated"
        )
    is_of_pair = (suspect, removed, listed) != (None, None, None)
    if not is_of_pair and (by is not None or (tick is not None and not (check or key))):
        raise invalid(
            "by belongs to suspect, removed and listed only, and tick also to check and key"
        )
    if check is not None:
        session = _computed(server, run)
        until = session.tick if tick is None else min(tick, session.tick)
        asked = tasks.answer_about_check(session.inputs, check, until, tick is not None)
        return _run(server, session, asked)
    query: Query
    if violated is not None:
        query = WhyProperty(violated)
    elif key is not None:
        query = WhyKey(key, tick)
    elif incident is not None:
        query = WhyIncident(incident)
    elif operation is not None or message is not None:
        query = WhyMessage(str(message)) if operation is None else WhyOperation(operation)
    elif by is None:
        raise invalid(
            "by is missing: the peer that suspected or removed the other one, for example by=7"
        )
    elif listed is not None:
        query = WhyListed(by, listed, tick)
    elif suspect is not None:
        query = WhyDetection("suspect", by, suspect, tick)
    else:
        query = WhyDetection("remove", by, int(removed or 0), tick)
    session = _computed(server, run)
    return _run(server, session, tasks.answer_query(session.inputs, query, session.tick))


@rest("GET /api/runs/<run>/story", media="application/jsonl")
def read_story(server: Services, run: RunId) -> Iterator[bytes]:
    """Tell the whole run as a story: one `Lesson` per line, each better than the one before."""
    return server.runs.get_viewable(run).story()


def _computed(server: Services, run: str) -> Session:
    """Return the session of a run; raises `ProblemError` for a replay, which has none."""
    if is_replay(run):
        server.runs.get_viewable(run)
        raise conflict(
            f"run {run} is the replay of a log, which does not contain single messages; only runs "
            "that Ringscope computes can answer this",
            "log-replay",
        )
    return server.runs.find(run)


# --- files ---------------------------------------------------------------------------------------


def _file_end(session: Session, to: int | None) -> int:
    """Return the tick at which a file ends. Ticks after the live one are computed for the file."""
    if to is not None:
        return min(to, session.tick)
    return session.tick if session.state == "broken" else session.inputs.ticks


@rest("GET /api/runs/<run>/dbg.log", media="text/plain")
def read_log(server: Services, run: RunId, to: FileEnd = None) -> Iterator[bytes]:
    """Read the log in the course's format."""
    if is_replay(run):
        return server.log_gradings.text(run)
    session = server.runs.find(run)
    return session.run_query(tasks.write_log(session.inputs, _file_end(session, to)))


def export(
    server: Services,
    run: RunId,
    form: str,
    from_: TickNumber | None = None,
    to: FileEnd = None,
) -> Iterator[bytes]:
    """Export the run in the format of another tool."""
    session = server.runs.find(run)
    if from_ is None and to is None:
        end = _file_end(session, None)
        return session.run_query(tasks.export(session.inputs, form, 0, end, end))
    ticks = _ticks(session, from_ or 0, to)
    return session.run_query(tasks.export(session.inputs, form, *ticks, session.tick))


for _name, _format in FORMATS.items():
    _address = f"GET /api/runs/<run>/{_format.file}"
    rest(_address, media=_format.media_type, given={"form": _name})(export)


@rest("GET /api/runs/<run>/run.conf", media="text/plain")
def read_conf(server: Services, run: RunId) -> str:
    """Read the whole run as a .conf."""
    info = server.runs.info(run)
    if not info.conf:
        raise conflict(
            f"run {info.id} is the replay of a log, which does not contain its scenario",
            "log-replay",
        )
    return info.conf


@rest("GET /api/runs/<run>/lesson.toml", media="text/plain")
def read_lesson_file(server: Services, run: RunId) -> Iterator[bytes]:
    """Read the story of the whole run as a lesson file, to be edited."""
    session = _computed(server, run)
    return session.run_query(tasks.write_lesson(session.inputs))


@rest("GET /api/runs/<run>/run.html", media="text/html")
def save_run(server: Services, run: RunId, to: FileEnd = None) -> bytes:
    """Save the run as one HTML file."""
    session = server.runs.find(run)
    end = _file_end(session, to)
    try:
        check_size(session.inputs.peers, end)
    except ExportTooLargeError:
        end = min(end, session.tick)  # this much may fit; the page says where it ends
    state: RunState = "finished" if end == session.inputs.ticks else "paused"
    task = tasks.save_page(replace(session.stored, tick=end, state=state))
    [page] = server.workers.results(task, small=True, wanted=server.caller.is_connected)
    return page
