"""Tasks that compute a run again, and write its log, its events or a file for another tool."""

from collections.abc import Iterator
from io import StringIO

import msgspec

from ringscope.analysis.exports.formats import FORMATS
from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.checking.course.debug_log import DebugLog
from ringscope.events import (
    FOR_OBSERVERS,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    _ClientEvent,
    to_json_value,
)
from ringscope.server.jobs.task import TaskContext, task
from ringscope.server.limits import ServerLimits
from ringscope.server.problems import as_invalid, invalid
from ringscope.simulation.inputs import RunInputs

_MEMBERSHIP_EVENTS = (MembersJoined, MembersRemoved, MembersSuspected, MembersTrusted)
#: Long texts are split into results of at most this many bytes.
_CHUNK_BYTES = 1 << 18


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
    context: TaskContext,
    inputs: RunInputs,
    form: str,
    first: int,
    until: int,
    live: int,
    with_code: bool = False,
) -> Iterator[bytes]:
    """Compute the run again, and yield an export of ticks `first` to `until - 1` in chunks.

    Args:
        form: The name of the file format, a key of `FORMATS`.
        live: How many ticks may be computed. Ticks after `until` show whether the exported messages
            arrive.
        with_code: Whether messages keep their source lines and local paths.
    """
    rerun = inputs.rerun(live, context.yield_now, checkpoints=False)
    with as_invalid(ExportTooLargeError, "too-large"):
        for text in FORMATS[form].write(rerun, range(first, until), with_code=with_code):
            yield from _chunks(text)


@task("inquiries")
def save_as_test(context: TaskContext, inputs: RunInputs, until: int) -> Iterator[str]:
    """Yield a `.conf` that expects what happened in the ticks before `until`."""
    from ringscope.analysis.exports.as_test.writer import NoTestError, write_test

    with as_invalid(NoTestError):
        yield write_test(inputs, until, context.yield_now)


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
    events: list[_ClientEvent]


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
    collected: list[_ClientEvent] = []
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
