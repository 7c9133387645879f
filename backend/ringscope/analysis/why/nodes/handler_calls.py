"""Record the handler calls of a user's code: what each call handled, changed and sent.

Normal runs do not record this, because it is slow. `HandlerTracker` computes the run again with
instrumented peers, and links each message to the calls that sent and handled it.
"""

from collections import defaultdict, deque
from collections.abc import Callable, Container, Iterator, Mapping, Sequence
from contextlib import nullcontext
from dataclasses import dataclass, field, replace
from functools import cache, partial
from types import CodeType, FrameType
from typing import Any, NamedTuple

from ringscope.analysis.why.facts.code import StateChange
from ringscope.analysis.why.nodes.code_lines import CodeLine
from ringscope.analysis.why.nodes.state import NodeState, copy_value, differences, state_of
from ringscope.checking.history.message_tracker import (
    EventPosition,
    MessageTracker,
    TracedMessage,
    all_message_numbers,
    on_layer,
)
from ringscope.emulnet.message import Envelope
from ringscope.events import (
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    NodeFailed,
    OperationEnded,
    OperationStarted,
)
from ringscope.peers.python.inspection.tracing import tracing
from ringscope.peers.python.runner import NodeEnvironment, NodeRunner
from ringscope.peers.python.timers import timer_key
from ringscope.peers.python.values import NodeMessage
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import ComputedTick, Rerun, RerunCache

#: The most executed lines that are recorded for one call.
_MAX_LINES = 400


@dataclass(eq=False, slots=True)
class HandlerCall:
    """One recorded call of the handler `name` on one peer.

    Attributes:
        transaction: The client operation that the call belongs to, or 0.
        handled: The message that the call handled, if any.
        changes: The changes to the peer's variables. For a restart, they are relative to the state
            before the crash.
        cause: The record of the handled message. None if its sending was not recorded.
        is_repeated: Whether the peer had already handled a duplicate of this message.
        is_complete: Whether `changes` also covers changes inside lists, dicts and sets.
        before: The peer's variables before the call. `after` has them after the call.
        arguments: The arguments from a client or a timer, by parameter name.
        timers: The handlers for which the call set a timer.
        cancelled: The handlers whose timers the call cancelled.
        setter: The call that set the timer which triggered this call.
        lines: The executed lines, if lines were recorded.
        locations: For C++, the location of the line that added or removed a member, by member.
        refused: For C++, the sizes of the messages that the course's network did not accept.
        number: The position of the call among all recorded calls, from 1.
        is_handler: False for a standalone program, where a "call" is a short run of its threads.
        is_routine: Whether such a run did nothing but send or receive TCP acknowledgements.
    """

    tick: int
    peer: int
    name: str
    transaction: int
    handled: Envelope[Any] | None
    changes: list[StateChange]
    events: list[AnyEvent]
    sent: list["SentMessage"] = field(default_factory=list)
    cause: "SentMessage | None" = None
    is_repeated: bool = False
    is_restart: bool = False
    is_complete: bool = False
    before: NodeState = field(default_factory=dict)
    after: NodeState = field(default_factory=dict)
    arguments: Mapping[str, object] = field(default_factory=dict)
    timers: list[str] = field(default_factory=list)
    cancelled: list[str] = field(default_factory=list)
    setter: "HandlerCall | None" = None
    lines: list[CodeLine] = field(default_factory=list)
    locations: Mapping[int, str] = field(default_factory=dict)
    refused: Sequence[int] = ()
    number: int = 0
    is_routine: bool = False
    is_handler: bool = True

    def chain(self, since: int) -> Iterator["HandlerCall"]:
        """Yield this call, then the call that sent its message, and so on back to tick `since`."""
        call: HandlerCall | None = self
        while call and call.tick >= since:
            yield call
            call = call.cause.sender if call.cause else None


@dataclass(eq=False, slots=True)
class SentMessage:
    """A message with the calls that sent and handled it. `receiver` is None until it is handled."""

    traced: TracedMessage
    content: NodeMessage
    sender: HandlerCall
    receiver: HandlerCall | None = None


class Lineage(NamedTuple):
    """The handler calls for one operation, in order, and the call that answered it, if any."""

    calls: Sequence[HandlerCall]
    answer: HandlerCall | None

    @property
    def messages(self) -> list[SentMessage]:
        """All messages that these calls sent."""
        return [message for call in self.calls for message in call.sent]


class HandlerTracker:
    """Computes a run of a user's code, and records the handler calls in the `watched` ticks.

    Attributes:
        detailed: The peers whose lists, dicts and sets are copied to detect changes, which is slow.
            For other peers only the sizes are recorded.
        with_lines: Whether to also record executed lines and `timers` for the `detailed` peers.
        last_states: The variables of each peer after its last recorded call.
        started: The peers that have run `start`.
        timers: The names of the handlers that are scheduled to run, by (tick, peer).
    """

    def __init__(
        self, watched: Container[int], detailed: Container[int] = (), with_lines: bool = False
    ) -> None:
        self.watched = watched
        self.detailed = detailed
        self.with_lines = with_lines
        self.last_states: dict[int, NodeState] = {}
        self.timers: dict[tuple[int, int], Sequence[str]] = {}
        self.started: set[int] = set()
        self._calls: dict[int, list[HandlerCall]] = defaultdict(list)  # by tick
        self._count = 0
        self._handled: set[EventPosition] = set()
        self._senders: dict[NodeMessage, HandlerCall] = {}  # of this tick
        self._messages = MessageTracker(on_layer("store"))
        self._in_flight: dict[str, SentMessage] = {}

    def ticks(self, rerun: Rerun, until: int | None = None) -> Iterator[ComputedTick]:
        """Compute the run from tick 0, record its calls, and yield each tick before `until`.

        If `until` is None, continue to the end of `rerun`.
        """

        def new_cluster() -> Cluster:
            cluster = rerun.new_cluster()
            _WATCHERS[rerun.scenario.capabilities.kind](self, cluster)
            return cluster

        watched_rerun = replace(rerun, new_cluster=new_cluster, cache=RerunCache())
        for tick in watched_rerun.ticks(until, traced=self.watched):
            rerun.cache.on_tick(tick)
            if tick.number in self.watched:
                self._link(tick)
                self._note_timers(tick)
            yield tick

    def _note_timers(self, tick: ComputedTick) -> None:
        if not self.with_lines:
            return
        for runner in tick.cluster.hosting.nodes:
            if not isinstance(runner, _WatchedRunner):
                continue
            if runner.is_running and runner.node.id in self.detailed:
                self.timers[tick.number, runner.node.id] = runner.scheduled_handlers()

    def _watch_python(self, cluster: Cluster) -> None:
        host: Any = cluster.hosting
        host.make_runner = partial(_WatchedRunner, self, cluster.events)

    def _watch_cpp(self, cluster: Cluster) -> None:
        """Set up recording for a student's C++. Of its variables, we see only the member list."""
        from ringscope.peers.cpp import wire
        from ringscope.peers.cpp.peer import logged_members
        from ringscope.peers.cpp.reply import CppCall

        host: Any = cluster.hosting

        def watch(call: CppCall) -> None:
            changes = []
            for event in call.events:
                if type(event) is MembersJoined:
                    changes += [StateChange("added", "members", new=str(m)) for m in event.members]
                elif isinstance(event, MembersRemoved):
                    changes += [
                        StateChange("removed", "members", old=str(m)) for m in event.members
                    ]
            logged = logged_members(call.records) if call.peer in self.detailed else ()
            locations = {member: host.code.lines.origin(stack) for member, _, stack in logged}
            head = call.tick, call.peer, call.name, call.transaction, call.handled
            recorded = HandlerCall(*head, changes, call.events, locations=locations)
            recorded.refused = [record[2] for record in call.records if record[0] == wire.REFUSED]
            self.record(recorded, call.sent)

        host.watched = self.watched
        host.watcher = watch
        # Link membership messages only if the student's code sends them.
        if cluster.scenario.capabilities.gossip:
            self._messages = MessageTracker(all_message_numbers)

    def _watch_program(self, cluster: Cluster) -> None:
        """Set up recording for a standalone program. Each short run of its threads is a "call"."""
        from ringscope.analysis.why.nodes.program_steps import WatchedProgram, WatchedStep

        def watch(step: WatchedStep) -> None:
            call = HandlerCall(*step[:5], [], step.events, before=step.before, after=step.after)
            call.changes = _changes(call)
            call.is_routine = step.is_routine
            call.is_handler = False
            self.last_states[step.peer] = step.after
            self.record(call, step.sent)

        host: Any = cluster.hosting
        host.make_runner = partial(WatchedProgram, watch, self.watched, cluster.events)

    def run(self, rerun: Rerun, until: int) -> Cluster:
        """Compute and record the ticks before `until`, and return the cluster after them."""
        return deque(self.ticks(rerun, until), maxlen=1)[0].cluster

    def record(self, call: HandlerCall, sent: Sequence[Envelope[Any]]) -> None:
        """Store a call together with the messages that it `sent`.

        A periodic call, such as that of the handler `tick`, is skipped if it had no effect.
        """
        is_called_for = call.handled or call.transaction or call.is_restart or call.setter
        if is_called_for or call.changes or call.events or call.timers or sent:
            self._count += 1
            call.number = self._count
            self._calls[call.tick].append(call)
            self._senders |= {content: call for _, _, content in sent}

    def calls(self, first: int, last: int, with_routine: bool = False) -> list[HandlerCall]:
        """Return the recorded calls from tick `first` to tick `last` inclusive, in order.

        Calls that only exchanged TCP acknowledgements are left out unless `with_routine` is set.
        """
        every = (call for tick in range(first, last + 1) for call in self._calls.get(tick, ()))
        return [call for call in every if with_routine or not call.is_routine]

    def lineage(self, started: OperationStarted, last: int) -> Lineage:
        """Return the handler calls that worked on one client operation, up to tick `last`.

        This includes the chain of calls that led to the answer, even if they belong to no
        operation. An example is a timer that sends several clients' writes in one message.
        """
        calls = self.calls(started.tick, last)
        number = started.transaction
        answers = (
            call
            for call in calls
            for event in call.events
            if isinstance(event, OperationEnded) and event.transaction == number
        )
        answer = next(answers, None)
        chain = set(answer.chain(started.tick)) if answer else ()
        return Lineage([c for c in calls if c.transaction == number or c in chain], answer)

    def _link(self, tick: ComputedTick) -> None:
        """Link the handler calls made during `tick` to their messages and exceptions."""
        sent, received, _ = self._messages.on_tick(tick)
        for traced in sent:
            content: Any = tick.cluster.network.sent_in(traced.layer)[traced.original][2]
            message = SentMessage(traced, content, self._senders[content])
            self._in_flight[traced.id] = message
            message.sender.sent.append(message)
        # A message and its duplicates have the same key, so each key has a list.
        arrived: dict[object, list[SentMessage]] = defaultdict(list)
        for traced in received:
            message = self._in_flight.pop(traced.id)
            arrived[traced.source, traced.target, message.content].append(message)
        calls = self._calls[tick.number]
        for call in calls:
            if same := arrived.get(call.handled):
                call.cause = same.pop(0)
                call.cause.receiver = call
                original = (*call.cause.traced.position[:2], call.cause.traced.original)
                call.is_repeated = original in self._handled
                self._handled.add(original)
        self._senders.clear()
        last = {call.peer: call for call in calls}
        for error in tick.events:
            # If the peer goes on, it is a program, whose step already has this event.
            if isinstance(error, NodeFailed) and not error.peer_goes_on and error.peer in last:
                failed = last[error.peer]
                if failed.name == error.handler and error not in failed.events:
                    failed.events.append(error)


#: How the calls of each kind of peer are recorded.
_WATCHERS = {
    "Python": HandlerTracker._watch_python,
    "C++": HandlerTracker._watch_cpp,
    "program": HandlerTracker._watch_program,
}


def changed_members(call: HandlerCall, kind: type[MembersJoined | MembersRemoved]) -> list[int]:
    """Return the members that a call added to its peer's list or removed, depending on `kind`."""
    old = set(call.before.get("members") or ())
    new = set(call.after.get("members") or ())
    changed = new - old if kind is MembersJoined else old - new
    logged = {
        int(member) for event in call.events if isinstance(event, kind) for member in event.members
    }
    return sorted(logged | changed)


def operation_ticks(operations: Sequence[OperationStarted], timeout: int) -> set[int]:
    """Return all ticks from the start of each operation to its timeout, inclusive."""
    starts = {started.tick for started in operations}
    return {tick for start in starts for tick in range(start, start + timeout + 1)}


class _WatchedRunner(NodeRunner):
    """A runner that reports each handler call to a `HandlerTracker`.

    This is a subclass so that normal runs have no overhead.
    """

    def __init__(
        self, tracker: HandlerTracker, events: list[AnyEvent], host: NodeEnvironment, peer: int
    ) -> None:
        super().__init__(host, peer)
        self._tracker = tracker
        self._events = events
        self._before_crash = tracker.last_states.get(peer, {})
        self._file_name = cache(self.code.file_name)
        self._is_back = peer in tracker.started
        self._current_call: HandlerCall | None = None  # The current call, if it is recorded.
        self._setters: dict[object, HandlerCall] = {}  # by timer
        # The tick of the last recorded call, and the state after that call.
        self._seen: tuple[int, NodeState] = -1, {}

    def _call(
        self,
        transaction: int,
        handler: Callable[..., object],
        arguments: tuple[Any, ...] = (),
        fields: dict[str, Any] | None = None,
    ) -> None:
        tracker = self._tracker
        name = getattr(handler, "__name__", "a timer")
        is_restart = name == "start" and self._is_back and self._latest.envelope is None
        if name == "start":
            self._is_back = False  # A timer may call `start` again, which is no restart.
            tracker.started.add(self._peer)
        if self._now not in tracker.watched:
            super()._call(transaction, handler, arguments, fields)
            return
        # Between two ticks, invariants may have changed the node.
        old = self._seen[1] if self._seen[0] == self._now else self._state()
        call = HandlerCall(self._now, self._peer, name, 0, self._latest.envelope, [], [])
        self._current_call = call
        call.is_restart = is_restart
        call.is_complete = self._peer in tracker.detailed
        call.before = self._before_crash if is_restart else old
        if not self._latest.envelope:
            call.arguments = _arguments_by_name(handler, arguments)
            call.setter = self._setters.pop(timer_key(handler, arguments), None)
        sent = len(self._outbox.envelopes)
        events = len(self._events)
        has_lines = tracker.with_lines and call.is_complete
        try:
            with tracing(self._is_user_code, self._on_line) if has_lines else nullcontext():
                super()._call(transaction, handler, arguments, fields)
        finally:
            new = self._state()
            call.after = old if new == old else new
            tracker.last_states[self._peer] = call.after
            self._seen = (self._now, call.after)
            self._current_call = None
            call.transaction = self._latest.transaction
            call.events = self._events[events:]
            if call.after is not call.before:
                call.changes = _changes(call)
            tracker.record(call, self._outbox.envelopes[sent:])

    def set_timer(self, ticks: int, method: Any, arguments: tuple[Any, ...]) -> None:
        super().set_timer(ticks, method, arguments)
        if self._current_call:
            self._setters[timer_key(method, arguments)] = self._current_call
            self._current_call.timers.append(getattr(method, "__name__", "a function"))

    def cancel_timer(self, method: Any, arguments: tuple[Any, ...]) -> None:
        if self._current_call and timer_key(method, arguments) in self._timers.pending:
            self._current_call.cancelled.append(getattr(method, "__name__", "a function"))
        super().cancel_timer(method, arguments)

    def scheduled_handlers(self) -> list[str]:
        """Return the names of the handlers that will run by themselves: timers, and `tick`."""
        names = [getattr(timer.handler, "__name__", "a function") for timer in self.timers]
        if self._tick_handler:
            names.append("tick")
        return list(dict.fromkeys(names))

    def _is_user_code(self, code: CodeType) -> bool:
        return code.co_filename in self.code._files

    def _on_line(self, frame: FrameType) -> None:
        if self._current_call and len(self._current_call.lines) < _MAX_LINES:
            file = self._file_name(frame.f_code.co_filename)
            self._current_call.lines.append(CodeLine(frame.f_code, frame.f_lineno, file))

    def _state(self) -> NodeState:
        try:
            return state_of(self.node, self._keeps_members, self._peer in self._tracker.detailed)
        # The user's `__repr__` or `__len__` may raise. Recording must not crash the peer.
        except Exception:
            return {}


def _changes(call: HandlerCall) -> list[StateChange]:
    """Return the changes that a call made to its peer's variables.

    Changes to the store are left out, because events report them. The exception is a restart, since
    no event reports what the crash erased.
    """
    try:
        changes = differences(call.before, call.after)
        return [change for change in changes if change.name != "store" or call.is_restart]
    except Exception:  # The user's `__eq__` or `__repr__` may raise.
        call.is_complete = False
        return []


def _arguments_by_name(
    handler: Callable[..., object], arguments: Sequence[object]
) -> dict[str, object]:
    body = getattr(handler, "__code__", None)
    if not body:
        return {}
    first = 1 if hasattr(handler, "__self__") else 0  # A method's first parameter is `self`.
    names = body.co_varnames[first : body.co_argcount]
    return {name: copy_value(argument) for name, argument in zip(names, arguments, strict=False)}
