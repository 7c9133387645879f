"""Tasks that answer queries about a run by computing it again from its inputs.

They never touch the live run. Every task is a generator, even if it has only one result.
"""

import dataclasses
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from io import StringIO

import msgspec
from msgspec.structs import replace

from ringscope.events import (
    FOR_OBSERVERS,
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    to_json_value,
)
from ringscope.exports.debug_log import DebugLog
from ringscope.exports.formats import FORMATS
from ringscope.exports.traces import ExportTooLargeError
from ringscope.grader import causes_of_check
from ringscope.history.measures import COMPARED
from ringscope.history.run_history import History
from ringscope.runs.engine import RunEngine, RunGrade
from ringscope.runs.saved import SaveError, save_run, saved_page
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import conflict, invalid
from ringscope.server.storage.stored_run import StoredRun
from ringscope.server.wire import Frame
from ringscope.simulation.checkpoints import state_hash
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError, Rerun
from ringscope.teaching.story.build import build_story, story_to_toml
from ringscope.why.check import explain_check
from ringscope.why.explanation import Explanation
from ringscope.why.other_run import with_other_run
from ringscope.why.programs import with_output
from ringscope.why.queries import Query

_MEMBERSHIP_EVENTS = (MembersJoined, MembersRemoved, MembersSuspected, MembersTrusted)
#: Long texts are split into results of at most this many bytes.
_CHUNK_BYTES = 1 << 18
#: How many ticks are computed before other requests get a chance to run.
_TICKS_AT_ONCE = 4

_json = msgspec.json.Encoder().encode


def _rerun(inputs: RunInputs, until: int, context: TaskContext) -> Rerun:
    """Return a `Rerun` that ends at tick `until` and reuses the checkpoints of earlier tasks."""
    cached = context.cached(inputs, inputs.rerun)
    return dataclasses.replace(cached, until=until, yield_now=context.yield_now)


# --- states --------------------------------------------------------------------------------------


@task("looks")
def snapshot_at(context: TaskContext, inputs: RunInputs, tick: int) -> Iterator[bytes]:
    """Yield a `Snapshot` of the run after `tick` ticks, as JSON."""
    with _rerun(inputs, tick, context).cluster_at(tick) as cluster:
        snapshot = _json(cluster.snapshot())
    yield snapshot


@task("looks")
def hashes_at(context: TaskContext, inputs: RunInputs, ticks: Sequence[int]) -> Iterator[str]:
    """For each number in `ticks`, yield a hash of the run's state after that many ticks."""
    for tick in ticks:
        with _rerun(inputs, tick, context).cluster_at(tick) as cluster:
            digest = state_hash(cluster)
        yield digest


@task("inquiries")
def measure(
    context: TaskContext, inputs: RunInputs, until: int
) -> Iterator[dict[str, float | None]]:
    """Run the first `until` ticks, and yield one dict of statistics for comparing runs."""
    measures = [kind(inputs.scenario) for kind in COMPARED]
    inputs.play(measures, until, yield_now=context.yield_now)
    yield {name: value for meter in measures for name, value in meter.result().items()}


@task("inquiries")
def frame_at(context: TaskContext, inputs: RunInputs, tick: int) -> Iterator[bytes]:
    """Run `tick` ticks and yield a full `Frame` as JSON. The run does not have to be stored."""
    with _engine_at_tick(inputs, tick, context) as engine:
        yield _json(Frame("", 0, True, "paused", engine.cluster.snapshot(), engine.history()))


@task("inquiries")
def outcome_at(
    context: TaskContext, inputs: RunInputs, tick: int
) -> Iterator[tuple[History, RunGrade]]:
    """Run `tick` ticks and yield the history and the grade. The run does not have to be stored."""
    with _engine_at_tick(inputs, tick, context) as engine:
        yield engine.history(), engine.grade(tick, bool(inputs.lines))


@contextmanager
def _engine_at_tick(inputs: RunInputs, until: int, context: TaskContext) -> Iterator[RunEngine]:
    engine = RunEngine(inputs, "")
    with closing(engine.cluster):
        while engine.cluster.tick < until:
            if error := engine.advance(min(until, engine.cluster.tick + _TICKS_AT_ONCE)):
                raise conflict(error, "not-computable")
            context.yield_now()
        yield engine


# --- messages and causes -------------------------------------------------------------------------


@task("inquiries")
def answer_query(
    context: TaskContext, inputs: RunInputs, query: Query, until: int
) -> Iterator[bytes]:
    """Yield the answer to `query` as JSON, considering only the ticks before `until`."""
    try:
        answer = query.answer(rerun := _rerun(inputs, until, context))
        if isinstance(answer, Explanation):
            answer = with_other_run(with_output(answer, rerun), inputs)
        yield _json(answer)
    except QueryError as error:
        raise invalid(str(error)) from None


@task("inquiries")
def answer_about_check(
    context: TaskContext, inputs: RunInputs, check: str, until: int, is_final: bool
) -> Iterator[bytes]:
    """Yield an explanation, as JSON, of why a grading check passes or fails after `until` ticks.

    If `is_final` is true, the run is graded as if it ended at that tick.
    """
    try:
        answer = explain_check(inputs, check, until, is_final, context.yield_now, causes_of_check)
        yield _json(with_other_run(answer, inputs))
    except QueryError as error:
        raise invalid(str(error)) from None


@task("inquiries")
def stream_story(context: TaskContext, inputs: RunInputs) -> Iterator[bytes]:
    """Yield the run's story (scenes with captions) in increasingly complete versions.

    Each version is a `Lesson`, encoded as one line of JSON.
    """
    for lesson in build_story(_rerun(inputs, inputs.ticks, context)):
        yield _json(lesson) + b"\n"


@task("inquiries")
def write_lesson(context: TaskContext, inputs: RunInputs) -> Iterator[bytes]:
    """Yield the run's story (scenes with captions) as a lesson file in TOML."""
    *_, lesson = build_story(_rerun(inputs, inputs.ticks, context))
    yield story_to_toml(replace(lesson, conf=inputs.conf)).encode()


# --- files ---------------------------------------------------------------------------------------


@task("texts")
def write_log(context: TaskContext, inputs: RunInputs, until: int) -> Iterator[bytes]:
    """Yield the course's `dbg.log` for the ticks before `until`, in chunks."""
    text = StringIO()
    log = DebugLog(store=inputs.scenario.crud_test is not None, file=text)
    for tick in inputs.rerun(until, context.yield_now, checkpoints=False).ticks():
        for event in tick.events:
            log.on_event(event)
        yield from _chunks(text.getvalue().encode())
        text.seek(0)
        text.truncate()


@task("texts")
def export(
    context: TaskContext, inputs: RunInputs, form: str, first: int, until: int, live: int
) -> Iterator[bytes]:
    """Compute the run again, and yield an export of ticks `first` to `until - 1` in chunks.

    Args:
        form: The name of the file format, a key of `FORMATS`.
        live: How many ticks may be computed. Ticks after `until` show whether the exported messages
            arrive.
    """
    rerun = inputs.rerun(live, context.yield_now, checkpoints=False)
    try:
        for text in FORMATS[form].write(rerun, range(first, until)):
            yield from _chunks(text)
    except ExportTooLargeError as error:
        raise invalid(str(error), "too-large") from None


@task()
def save_page(context: TaskContext, run: StoredRun) -> Iterator[bytes]:
    """Yield a single HTML file that shows the run without a server."""
    try:
        yield saved_page(save_run(run.inputs, run.info(), context.yield_now)).encode()
    except ExportTooLargeError as error:
        raise invalid(str(error), "too-large") from None
    except SaveError as error:
        raise conflict(str(error), "not-computable") from None


def _chunks(text: bytes) -> Iterator[bytes]:
    for first in range(0, len(text), _CHUNK_BYTES):
        yield text[first : first + _CHUNK_BYTES]


# --- events --------------------------------------------------------------------------------------


class EventsPage(msgspec.Struct, frozen=True):
    """One page of a run's events, covering the ticks from `from` to `to - 1`.

    `next` is the first tick of the next page, or null if this is the last page.
    """

    first: int = msgspec.field(name="from")
    to: int
    next: int | None
    events: list[AnyEvent]


@task("texts")
def list_events(
    context: TaskContext,
    inputs: RunInputs,
    first: int,
    until: int,
    trace: bool,
    limits: ServerLimits,
) -> Iterator[bytes]:
    """Yield the events of the ticks from `first` to `until - 1`, as one `EventsPage` in JSON.

    The page ends early, at the end of a tick, if it would exceed `limits`. If `trace` is true, the
    events about individual messages are included.
    """
    collected: list[AnyEvent] = []
    changes = 0  # Changes of member lists. A single event can contain many.
    page = None
    rerun = inputs.rerun(until, context.yield_now, checkpoints=False)
    for _, tick, events in rerun.ticks(
        traced=range(until if trace else 0), since=min(first, until)
    ):
        added = sum(len(event.members) for event in events if isinstance(event, _MEMBERSHIP_EVENTS))
        if collected and (
            len(collected) + len(events) > limits.events or changes + added > limits.facts
        ):
            page = EventsPage(first, tick, tick, collected)
            break
        if added > limits.facts:
            raise invalid(
                f"tick {tick} has {added} changes to member lists, but a response can contain at "
                f"most {limits.facts}; download events.jsonl to get all of them",
                "too-large",
            )
        collected += (event for event in events if not isinstance(event, FOR_OBSERVERS))
        changes += added
    yield msgspec.json.encode(
        page or EventsPage(first, until, None, collected), enc_hook=to_json_value
    )
