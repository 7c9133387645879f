"""Commands that read the current or past state of a run, explain its events, and export it.

The *live tick* is the number of ticks that a run has computed so far.
"""

from collections.abc import Iterator
from typing import Annotated, Any

from msgspec import Meta
from msgspec.structs import replace

from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.analysis.runs.engine import RunGrade
from ringscope.analysis.runs.info import RunState
from ringscope.analysis.runs.saved_page import check_size, is_saved_page_building
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.incident import WhyIncident
from ringscope.analysis.why.key_copies import WhyKey
from ringscope.analysis.why.listing import WhyListed
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.analysis.why.queries import Query
from ringscope.analysis.why.violation import WhyProperty
from ringscope.checking.history.message_tracker import MessageQuery, MessageWindow
from ringscope.checking.history.plots import PLOTS
from ringscope.checking.history.run_history import History
from ringscope.checking.properties.key_histories import KeyHistories
from ringscope.events import Layer
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.server.commands.runs import RunId, TickNumber
from ringscope.server.commands.table import rest
from ringscope.server.jobs.task import Task
from ringscope.server.problems import conflict, invalid, not_found, unauthorized
from ringscope.server.runs import explanations, exports
from ringscope.server.runs.session import Session
from ringscope.server.services import Services
from ringscope.server.storage.log_storage import is_replay
from ringscope.server.wire.runs import StateHash
from ringscope.simulation.snapshot import Snapshot
from ringscope.support.intake.values import UnreadableError, folded, read_choice

#: The default and the maximum number of messages in one response.
DEFAULT_MESSAGES = 5_000
MAX_MESSAGES = 50_000

#: The number of a peer or of an operation, counted from 1.
Number = Annotated[int, Meta(ge=1, le=2**53)]
LastTick = Annotated[TickNumber, Meta(description="default: the run's latest tick")] | None
TicksPassed = (
    Annotated[TickNumber, Meta(description="number of ticks that have passed, the same as `tick`")]
    | None
)
FileEnd = (
    Annotated[
        TickNumber,
        Meta(
            description="end of the range of ticks; without a range, the file covers the whole run"
        ),
    ]
    | None
)
WithCode = Annotated[
    bool, Meta(description="keep source lines and local paths in messages; only for staff")
]
KindFilter = (
    Annotated[
        str, Meta(max_length=200, description="kind of message, such as gossip, create or reply")
    ]
    | None
)
MessageId = Annotated[str, Meta(max_length=40, description="id of a message, such as 100m5")] | None
KeyFilter = (
    Annotated[str, Meta(max_length=1000, description="list only messages that contain this key")]
    | None
)


def _run(server: Services, session: Session, task: Task[bytes]) -> bytes:
    """Run `task`, a query about a run, and return its result. Abort if the client disconnects."""
    [result] = session.run_query(task, server.caller.is_connected)
    return result


def _tick_range(session: Session, first: int, to: int | None) -> tuple[int, int]:
    """Return the range `(first, to)`, with `to` limited to the ticks that have been computed.

    Raises `ProblemError` if the range is reversed or starts in the future.
    """
    if to is not None and first > to:
        raise invalid(
            f"the parameter `from` ({first}) must not be greater than the parameter `to` ({to})"
        )
    if first > session.tick:
        raise invalid(
            f"tick {first} has not been computed yet; the run has only reached tick {session.tick}"
        )
    return first, session.tick if to is None else min(to, session.tick)


def _ticks_passed(tick: int | None, after: int | None) -> int | None:
    """Return `tick` or its synonym `after`, or None. Raises `ProblemError` if both are given.

    The synonym exists because the dashboard's URLs count differently: their `tick=9` is `after=10`.
    """
    if tick is not None and after is not None:
        raise invalid("pass either the parameter `tick` or the parameter `after`, not both")
    return after if tick is None else tick


# --- states --------------------------------------------------------------------------------------


@rest("GET /api/runs/<run>/snapshot")
def read_snapshot(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> Annotated[bytes, Snapshot]:
    """Get the state of the cluster after a number of ticks, or its current state."""
    return server.runs.get_viewable(run).snapshot(_ticks_passed(tick, after))


@rest("GET /api/runs/<run>/hash")
def read_hash(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> StateHash:
    """Get a hash of the cluster's state after a number of ticks, or of its current state."""
    session = server.runs.find(run)
    tick = _ticks_passed(tick, after)
    tick = session.tick if tick is None else tick
    return StateHash(tick, session.state_hash(tick))


@rest("GET /api/runs/<run>/history")
def read_history(server: Services, run: RunId) -> History:
    """Get the history of a run: operations, timeline marks, counts and property results."""
    return server.runs.get_viewable(run).history


@rest("GET /api/runs/<run>/consistency")
def read_consistency(
    server: Services,
    run: RunId,
    tick: LastTick = None,
    key: Annotated[str, Meta(max_length=1000, description="key to list first")] | None = None,
    after: TicksPassed = None,
) -> KeyHistories:
    """Check for each key whether its operations are linearizable, and if so in which order.

    If there are many keys, only `key` and those with the worst results are listed.
    """
    return _simulated_session(server, run).consistency(_ticks_passed(tick, after), key)


@rest("GET /api/runs/<run>/plots/<name>")
def read_plot(
    server: Services,
    run: RunId,
    name: Annotated[str, Meta(description="traffic, members or copies")],
) -> dict[str, Any]:
    """Get a Plotly figure of a run: `traffic`, `members` or `copies`."""
    if name not in PLOTS:
        raise not_found(
            f"there is no plot {name[:64]!r}; the plots are {', '.join(PLOTS)}", "unknown-plot"
        )
    return PLOTS[name](server.runs.get_viewable(run).history)


@rest("GET /api/runs/<run>/grade")
def read_grade(
    server: Services, run: RunId, tick: LastTick = None, after: TicksPassed = None
) -> RunGrade:
    """Get the result and the grade of a run, now or after a number of ticks.

    `verdict.outcome` is `passed`, `failed` or `undecided`. `verdict` is null until the run has
    ended, so finish a paused run with `POST /api/runs/{run}/step` first.
    """
    return server.runs.grade(run, _ticks_passed(tick, after))


# --- events, messages and causes -----------------------------------------------------------------


@rest("GET /api/runs/<run>/events")
def list_events(
    server: Services,
    run: RunId,
    from_: TickNumber = 0,
    to: LastTick = None,
    trace: Annotated[bool, Meta(description="include the events of individual messages")] = True,
) -> Annotated[bytes, exports.EventsPage]:
    """List the events of ticks `from` to `to - 1`.

    A long list ends early. `next` in the response is then the tick at which to continue.
    """
    session = server.runs.find(run)
    until = session.tick if to is None else min(to, session.tick)
    task = exports.list_events(session.inputs, from_, until, trace, server.limits)
    return _run(server, session, task)


@rest("GET /api/runs/<run>/messages")
def list_messages(
    server: Services,
    run: RunId,
    from_: TickNumber = 0,
    to: LastTick = None,
    layer: Layer | None = None,
    kind: KindFilter = None,
    peer: Annotated[Number, Meta(description="list only messages from or to this peer")]
    | None = None,
    source: Number | None = None,
    target: Number | None = None,
    key: KeyFilter = None,
    transaction: Number | None = None,
    limit: Annotated[int, Meta(ge=1, le=MAX_MESSAGES)] = DEFAULT_MESSAGES,
) -> Annotated[bytes, MessageWindow]:
    """List the messages sent in ticks `from` to `to - 1` that match all filters.

    If more than `limit` messages match, an evenly spaced sample is listed.
    """
    session = _simulated_session(server, run)
    if kind is not None and (kinds := session.inputs.scenario.message_kinds) is not None:
        of_any_protocol = (
            known.name for protocol in PROTOCOLS.values() for known in protocol.kinds
        )
        try:
            read_choice(kind, {folded(name): name for name in (*kinds, *of_any_protocol)}.values())
        except UnreadableError as error:
            raise invalid(f"the parameter `kind` {error}") from None
    query = MessageQuery(
        *_tick_range(session, from_, to), layer, kind, peer, source, target, key, transaction, limit
    )
    return _run(server, session, explanations.answer_query(session.inputs, query, session.tick))


@rest("GET /api/runs/<run>/why")
def why(
    server: Services,
    run: RunId,
    suspect: Annotated[Number, Meta(description="peer that the observer `by` suspected")]
    | None = None,
    removed: Annotated[Number, Meta(description="peer that the observer `by` removed")]
    | None = None,
    by: Annotated[
        Number,
        Meta(description="observer: the peer that suspected, removed or lists the other peer"),
    ]
    | None = None,
    tick: Annotated[
        TickNumber,
        Meta(
            description=(
                "look only at the ticks before this tick, and explain the last matching event"
            )
        ),
    ]
    | None = None,
    operation: Annotated[Number, Meta(description="transaction number")] | None = None,
    message: MessageId = None,
    incident: Annotated[TickNumber, Meta(description="tick of a crash, a start or a fault")]
    | None = None,
    check: Annotated[
        str,
        Meta(
            max_length=300,
            description=(
                "id of a check, such as read.2, or line-7 for the EXPECT in line 7; if you also "
                "pass `tick`, the run is treated as if it ended at that tick"
            ),
        ),
    ]
    | None = None,
    violated: Annotated[str, Meta(max_length=40, description="name of a property")] | None = None,
    listed: Annotated[
        Number, Meta(description="peer that is, or is not, in the member list of the observer `by`")
    ]
    | None = None,
    key: Annotated[str, Meta(max_length=1000, description="key whose copies are explained")]
    | None = None,
) -> Annotated[bytes, Explanation]:
    """Explain why something happened in a run.

    Give exactly one subject: a suspected, removed or listed peer (together with the observing peer
    `by`), an operation, a message, a key, an incident, a grading check, or a violated property.
    """
    subjects = suspect, removed, operation, message, incident, check, violated, listed, key
    if sum(subject is not None for subject in subjects) != 1:
        raise invalid(
            "pass exactly one of these parameters: `suspect` (with `by`), `removed` (with `by`), "
            "`listed` (with `by`), `operation`, `message`, `key`, `incident`, `check` or "
            "`violated`"
        )
    is_of_pair = (suspect, removed, listed) != (None, None, None)
    if not is_of_pair and (by is not None or (tick is not None and not (check or key))):
        raise invalid(
            "the parameter `by` can only be used with `suspect`, `removed` or `listed`; the "
            "parameter `tick` can only be used with `suspect`, `removed`, `listed`, `check` or "
            "`key`"
        )
    if check is not None:
        session = _simulated_session(server, run)
        until = session.tick if tick is None else min(tick, session.tick)
        task = explanations.answer_about_check(session.inputs, check, until, tick is not None)
        return _run(server, session, task)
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
            "the parameter `by` is missing; pass the peer that suspected or removed the other "
            "peer, for example by=7"
        )
    elif listed is not None:
        query = WhyListed(by, listed, tick)
    elif suspect is not None:
        query = WhyDetection("suspect", by, suspect, tick)
    else:
        query = WhyDetection("remove", by, int(removed or 0), tick)
    session = _simulated_session(server, run)
    return _run(server, session, explanations.answer_query(session.inputs, query, session.tick))


@rest("GET /api/runs/<run>/story", media="application/jsonl")
def read_story(server: Services, run: RunId) -> Iterator[bytes]:
    """Get the whole run as a story, which is a sequence of scenes with captions.

    Each line of the response is the story so far, in the JSON format of a lesson. It replaces the
    previous line.
    """
    return server.runs.get_viewable(run).story()


def _simulated_session(server: Services, run: str) -> Session:
    """Return the session of a run. Raises `ProblemError` if `run` is the replay of a log."""
    if is_replay(run):
        server.runs.get_viewable(run)
        raise conflict(
            f"run {run} is the replay of a log, and a log does not record individual messages; "
            "this request only works for runs that Ringscope computes",
            "log-replay",
        )
    return server.runs.find(run)


# --- files ---------------------------------------------------------------------------------------


def _file_end(session: Session, to: int | None) -> int:
    """Return the tick at which an exported file ends.

    A given `to` is limited to the ticks computed so far. Without it, the file covers the whole run,
    including future ticks. If the run is broken, it ends at the current tick instead.
    """
    if to is not None:
        return min(to, session.tick)
    return session.tick if session.state == "broken" else session.inputs.ticks


def _check_with_code(server: Services, with_code: bool) -> None:
    if with_code and not server.caller.is_staff:
        raise unauthorized("you need the server's token to export source lines with `with_code`")


@rest("GET /api/runs/<run>/dbg.log", media="text/plain")
def read_log(server: Services, run: RunId, to: FileEnd = None) -> Iterator[bytes]:
    """Download the run's `dbg.log`, in the course's format."""
    if is_replay(run):
        return server.log_gradings.text(run)
    session = server.runs.find(run)
    return session.run_query(exports.write_log(session.inputs, _file_end(session, to)))


def export(
    server: Services,
    run: RunId,
    form: str,
    from_: TickNumber | None = None,
    to: FileEnd = None,
    with_code: WithCode = False,
) -> Iterator[bytes]:
    """Export a run, or a range of its ticks, in the file format that the path names."""
    _check_with_code(server, with_code)
    session = server.runs.find(run)
    if from_ is None and to is None:
        end = _file_end(session, None)
        return session.run_query(exports.export(session.inputs, form, 0, end, end, with_code))
    ticks = _tick_range(session, from_ or 0, to)
    return session.run_query(exports.export(session.inputs, form, *ticks, session.tick, with_code))


for _name, _format in FORMATS.items():
    _address = f"GET /api/runs/<run>/{_format.file}"
    rest(_address, media=_format.media_type, given={"form": _name})(export)


@rest("GET /api/runs/<run>/run.conf", media="text/plain")
def read_conf(server: Services, run: RunId) -> str:
    """Download a .conf file that reproduces the run, including its injected actions."""
    info = server.runs.info(run)
    if not info.conf:
        raise conflict(
            f"run {info.id} is the replay of a log, which does not contain its scenario",
            "log-replay",
        )
    return info.conf


@rest("GET /api/runs/<run>/test.conf", media="text/plain")
def read_test(server: Services, run: RunId, to: FileEnd = None) -> str:
    """Download the run as a test: a .conf that expects what every correct store does in this run.

    The test has the actions before the tick `to`, even if the run has not reached that tick yet.
    """
    session = _simulated_session(server, run)
    until = _file_end(session, None)
    task = exports.save_as_test(session.inputs, until if to is None else min(to, until))
    [text] = server.workers.results(task, session.id, wanted=server.caller.is_connected)
    return text


@rest("GET /api/runs/<run>/lesson.toml", media="text/plain")
def read_lesson_file(server: Services, run: RunId) -> Iterator[bytes]:
    """Download the run's story (scenes with captions) as an editable lesson file."""
    session = _simulated_session(server, run)
    return session.run_query(explanations.write_lesson(session.inputs))


@rest("GET /api/runs/<run>/run.html", media="text/html")
def save_run(
    server: Services, run: RunId, to: FileEnd = None, with_code: WithCode = False
) -> bytes:
    """Download the run as a single HTML file that works without a server.

    If the whole run is too large, the file covers only the ticks computed so far.
    """
    _check_with_code(server, with_code)
    session = server.runs.find(run)
    end = _file_end(session, to)
    try:
        check_size(session.inputs.peers, end)
    except ExportTooLargeError:
        # The ticks computed so far may still fit. The saved page shows where it ends.
        end = min(end, session.tick)
    state: RunState = "finished" if end == session.inputs.ticks else "paused"
    server.runtime.wait_while(is_saved_page_building, server.caller.is_connected)
    stored = replace(session.stored, tick=end, state=state)
    task = explanations.save_page(stored, session._given_grade, with_code)
    [page] = server.workers.results(task, small=True, wanted=server.caller.is_connected)
    return page
