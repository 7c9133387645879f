"""Export a run in the Trace Event Format, for https://ui.perfetto.dev and `chrome://tracing`.

The run maps to the format as follows:

- A peer is a process with a membership thread and a store thread. A tick lasts one millisecond.
- A peer's turn in a tick is a bar (slice). A client operation is a longer bar at its coordinator.
- A message is an arrow (flow event) from the turn that sent it to the turn that received it.
- Other events are markers (instants) at their peer. Actions and faults are global markers.
"""

import json
from collections.abc import Iterator
from itertools import chain, count
from typing import Any

import msgspec

from ringscope.analysis.exports.traces import ExportTooLargeError, peer_facts
from ringscope.checking.history.message_tracker import MessageTracker, TickMessages, TracedMessage
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    FaultBegan,
    FaultEnded,
    InvariantViolated,
    Layer,
    OperationEnded,
    OperationStarted,
)
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import ComputedTick, Rerun

#: The lengths of a tick and of a turn within it, in microseconds.
TICK = 1000
TURN = 900
#: Offsets from the start of a turn, in microseconds. A loss must come after all arrows have begun,
#: or Perfetto would attach an arrow to it.
RECEIVE = 100
EVENT = 300
SEND = 500
LOSS = 600
THREADS: dict[Layer, int] = {"membership": 1, "store": 2}
#: Viewers cannot open files with more messages.
MAX_MESSAGES = 1_000_000

TraceEvent = dict[str, Any]


def trace_json(rerun: Rerun, span: range) -> Iterator[bytes]:
    """Yield the Perfetto trace of the ticks in `span`, as chunks of a JSON file.

    Raises `ExportTooLargeError` if the trace is expected to have too many messages.
    """
    scenario = rerun.scenario
    is_gossip = PROTOCOLS[scenario.membership].kind.is_list
    per_tick = scenario.peers * (scenario.fanout if is_gossip else scenario.peers)
    expected = per_tick * len(span)
    if expected > MAX_MESSAGES:
        ticks = MAX_MESSAGES // per_tick
        raise ExportTooLargeError(
            f"a trace of these {len(span)} ticks would have about {expected} messages, but trace "
            f"viewers can open at most {MAX_MESSAGES}; choose at most {ticks} ticks"
        )
    with rerun.cluster_at(0) as cluster:
        run = RunInputs.of(scenario, cluster.seed, rerun.injected)
    about = _json({"run_id": run.run_id, "conf": run.conf})
    yield f'{{"displayTimeUnit":"ms","otherData":{about},"traceEvents":[\n'.encode()
    yield _text(_names(scenario.peers)).removeprefix(",\n").encode()
    trace = _Trace(scenario.peers)
    for tick in rerun.ticks(span.stop, traced=span):
        yield _text(trace.events(tick, tick.number in span)).encode()
    yield _text(trace.running_operations()).encode()
    yield b"\n]}\n"


def _text(events: Iterator[TraceEvent]) -> str:
    return "".join([f",\n{_json(event)}" for event in events])


def _json(event: TraceEvent) -> str:
    # msgspec is faster than `json`, but does not escape non-ASCII characters.
    text = msgspec.json.encode(event).decode()
    return text if text.isascii() else json.dumps(event, separators=(",", ":"))


def _names(size: int, first: int = 1) -> Iterator[TraceEvent]:
    """Yield the metadata events that name the processes and threads of peers `first` to `size`."""
    for peer in range(first, size + 1):
        names = [("process_name", 0, f"peer {peer}")]
        names += [("thread_name", thread, layer) for layer, thread in THREADS.items()]
        for kind, thread, name in names:
            yield _event("M", kind, 0, peer, thread) | {"args": {"name": name}}
        order = {"sort_index": peer}
        yield _event("M", "process_sort_index", 0, peer, 0) | {"args": order}


class _Trace:
    """Converts the ticks of a run, one after another, into events of a Perfetto trace."""

    def __init__(self, size: int) -> None:
        self._size = size
        self._messages = MessageTracker()
        self._started: dict[int, OperationStarted] = {}
        self._arrows = count(1)

    def events(self, tick: ComputedTick, shown: bool) -> Iterator[TraceEvent]:
        """Yield the trace events of `tick`.

        If `shown` is false, nothing is yielded, but the tick's messages and operations are still
        tracked for later ticks.
        """
        messages = self._messages.on_tick(tick)
        operations = list(chain.from_iterable(map(self._operation, tick.events)))
        if not shown:
            return
        if tick.cluster.size > self._size:
            yield from _names(tick.cluster.size, self._size + 1)
            self._size = tick.cluster.size
        yield from _turns(tick.number, messages)
        for message in messages.received:
            yield from _arrow(next(self._arrows), message, tick.number)
        yield from (_loss(message) for message in messages.sent if message.is_lost)
        yield from operations
        for event in tick.events:
            yield from _instants(event)

    def running_operations(self) -> Iterator[TraceEvent]:
        """Yield a begin event for each client operation that has not ended."""
        yield from map(_beginning, self._started.values())

    def _operation(self, event: AnyEvent) -> Iterator[TraceEvent]:
        """Yield both the begin and the end trace event of a client operation, if `event` ends it.

        A start is only remembered, because it may lie before the ticks that are exported.
        """
        if isinstance(event, OperationStarted):
            self._started[event.transaction] = event
        elif isinstance(event, OperationEnded):
            started = self._started.pop(event.transaction)
            args = {"outcome": event.outcome, "yes": event.accepted, "answers": event.answered}
            yield _beginning(started)
            yield _slice("e", event.tick, started) | {"args": args}


def _beginning(started: OperationStarted) -> TraceEvent:
    return _slice("b", started.tick, started) | {"args": {"replicas": list(started.replicas)}}


def _slice(phase: str, tick: int, started: OperationStarted) -> TraceEvent:
    """Return the trace event that begins (`phase` "b") or ends ("e") the operation `started`.

    We use the format's async events, because operations can overlap.
    """
    name = started.asked
    at = tick * TICK + EVENT
    event = _event(phase, name, at, started.coordinator, THREADS["store"], "operation")
    return event | {"id": started.transaction}


def _turns(tick: int, messages: TickMessages) -> Iterator[TraceEvent]:
    """Yield trace events that draw a bar for each peer that sends or receives in `tick`.

    Membership and store messages get separate bars.
    """
    counts: dict[tuple[int, Layer], list[int]] = {}
    for message in messages.received:
        counts.setdefault((message.target, message.layer), [0, 0])[0] += 1
    for message in messages.sent:
        if not message.is_copy:
            counts.setdefault((message.source, message.layer), [0, 0])[1] += 1
    for (peer, layer), (received, sent) in sorted(counts.items()):
        args = {"received": received, "sent": sent}
        event = _event("X", "turn", tick * TICK, peer, THREADS[layer], layer)
        yield event | {"dur": TURN, "args": args}


def _arrow(number: int, message: TracedMessage, tick: int) -> Iterator[TraceEvent]:
    """Yield the two flow events that draw an arrow for a message that arrived in `tick`.

    `number` is the arrow's id, because Perfetto needs a numeric one.
    """
    for phase, at, peer in (
        ("s", message.tick * TICK + SEND, message.source),
        ("f", tick * TICK + RECEIVE, message.target),
    ):
        end = _event(phase, message.kind, at, peer, THREADS[message.layer], "message")
        yield end | {"id": number, "bp": "e"}


def _loss(message: TracedMessage) -> TraceEvent:
    name = f"{message.kind} lost"
    at = message.tick * TICK + LOSS
    args = {"to": message.target, "message": message.id}
    return _instant(name, at, message.source, THREADS[message.layer], "t") | {"args": args}


def _instants(event: AnyEvent) -> Iterator[TraceEvent]:
    """Yield the trace events that draw `event` as a marker, at its peers or for the whole run."""
    at = event.tick * TICK + EVENT
    match event:
        case ActionApplied(action=action):
            yield _instant(str(action), at - EVENT, 1, 0, "g")
        case ActionRejected(action=action, reason=reason):
            yield _instant(f"rejected: {action}", at - EVENT, 1, 0, "g") | {"args": {"why": reason}}
        case FaultBegan(fault=fault) | FaultEnded(fault=fault):
            verb = "begins" if isinstance(event, FaultBegan) else "ends"
            yield _instant(f"{verb}: {fault}", at - EVENT, 1, 0, "g")
        case InvariantViolated():
            yield _instant(event.text, at, 1, 0, "g")
        case _:
            for peer, text in peer_facts(event):
                yield _instant(text, at, peer, THREADS["membership"], "p")


def _instant(name: str, at: int, peer: int, thread: int, scope: str) -> TraceEvent:
    return _event("i", name, at, peer, thread, "fact") | {"s": scope}


def _event(
    phase: str, name: str, at: int, peer: int, thread: int, category: str = ""
) -> TraceEvent:
    return {"ph": phase, "name": name, "cat": category, "ts": at, "pid": peer, "tid": thread}
