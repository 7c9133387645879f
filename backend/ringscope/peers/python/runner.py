"""Run one `Node` from its start to its crash: call its handlers, and carry out their requests.

Each message and timer belongs to the client operation that was being handled when it was created.
This shows which peers took part in an operation, whatever the protocol. It is one reason why nodes
have handlers instead of coroutines. Handlers also keep all of a node's state in its attributes.

Start reading at `NodeRunner.turn`, which calls the handlers that are due in a tick. A handler calls
back into the runner through the methods of `Node`. Its messages wait in an `_Outbox` until the turn
ends, and its timers wait in `Timers`.
"""

import pickle
import sys
import warnings
import weakref
from collections import defaultdict
from collections.abc import Callable, Iterable, Mapping, Sequence
from copy import deepcopy
from difflib import get_close_matches
from enum import Enum
from functools import lru_cache, partial
from inspect import CORO_CREATED, GEN_CREATED, getcoroutinestate, getgeneratorstate, signature
from random import Random
from types import AsyncGeneratorType, CodeType, CoroutineType, GeneratorType
from typing import Any, NoReturn, Protocol

import msgspec

from ringscope.actions.request import request_text
from ringscope.emulnet.message import Envelope
from ringscope.events import (
    Interruption,
    NodeChanged,
    NodeFailed,
    NodeSaid,
    OperationStarted,
    Outcome,
    _OperationMessagesSent,
)
from ringscope.peers.python.attributes import AttributeWatcher, attributes_of
from ringscope.peers.python.clients import NodeClients
from ringscope.peers.python.inspection.feature_use import FeatureUse
from ringscope.peers.python.interruption import CrashedRunner, CrashPoint, Cut, Interrupted
from ringscope.peers.python.loading.code import HOW_TO_WAIT, NodeCode
from ringscope.peers.python.loading.loop_guard import is_from_guard
from ringscope.peers.python.node import Node
from ringscope.peers.python.runaway import Allowance, ExcessOutput, Failures
from ringscope.peers.python.store_watcher import StoreWatcher
from ringscope.peers.python.timers import Timer, Timers, timer_key
from ringscope.peers.python.values import (
    SHOWN_CHARACTERS,
    NodeMessage,
    SetText,
    as_text,
    describe,
    describe_error,
    is_plain_container,
    kind_name,
    pack,
    short_text,
    shorten,
    targets_of,
)
from ringscope.peers.ring import ReplicaSet, Ring
from ringscope.peers.store.coordinator import NEVER
from ringscope.peers.store.messages import Copy, QueryRequest
from ringscope.peers.store.node import Emit
from ringscope.support.user_classes import is_deferred, never_runs
from ringscope.workloads.answers import answer_text

#: The maximum number of messages that one peer may send in one tick. More would soon exhaust
#: memory.
MAX_MESSAGES = 50_000
#: The attributes that Ringscope gives to each node, and that the node can modify.
_GIVEN = "disk", "members", "peers", "store"


class NodeEnvironment(Protocol):
    """The services that all runners of a run share, implemented by `NodeHost`."""

    code: NodeCode
    node_class: type[Node]
    features: FeatureUse
    seed: int
    peers: range
    is_watched: bool
    reports_replies: bool
    called: set[object] | None
    clients: NodeClients
    allowance: Allowance | None
    failures: Failures
    emit: Emit
    post: Callable[[Envelope[Any]], None]
    clock: Callable[[int], int]
    crash_points: Mapping[int, CrashPoint]

    def ring_of(self, members: Iterable[int]) -> Ring:
        """Return the ring of these members."""

    def take_members(self, now: int, peer: int, node: Node) -> None:
        """Copy the member list that `node` maintains itself into the simulation's state."""

    def on_interruption(self, peer: int, where: Interruption, remains: Node | None) -> None:
        """Crash a peer in the middle of a handler.

        `remains` is a copy of its node at the crash, or None if the node had not finished `start`.
        """

    def on_error(self, error: NodeFailed, is_endless: bool = False) -> None:
        """Report an exception in the user's code, and crash the peer that raised it."""


class _Request(msgspec.Struct, frozen=True):
    """A handler call for the next turn. `transaction` is its client operation, or 0."""

    transaction: int
    handler: Callable[..., object]
    arguments: tuple[Any, ...]


class _LatestCall:
    """The handler call that is running, or else the one that ran last.

    An error that is found between two calls, such as a `disk` that is not a dict, is reported for
    the earlier call. A runner reuses one instance, because a new one for each call would be slow.

    Attributes:
        handler: The handler, or None before the first call.
        transaction: The client operation that the call belongs to, or 0.
        envelope: The message that is being handled, or None if the runner is not reading its inbox.
        first_sent: The index in the outbox of the call's first message. It is None unless the call
            is running and a crash may interrupt it.
        crashed: The runner that took over when a crash interrupted the call, or None.
    """

    def __init__(self) -> None:
        self.handler: Callable[..., object] | None = None
        self.transaction = 0
        self.envelope: Envelope[NodeMessage] | None = None
        self.first_sent: int | None = None
        self.crashed: CrashedRunner | None = None


class _Outbox:
    """The messages that one peer has sent in its current turn, and the two limits on them.

    1. All peers together may exceed the run's `Allowance` only briefly, or the run is stopped.
    2. One peer may send `MAX_MESSAGES` in a turn, or it crashes.

    Attributes:
        envelopes: The messages. The runner appends to this list directly, for speed.
        capacity: The number of messages that is within both limits. The runner sets it before each
            turn, and calls `enforce_limits` if there are more.
    """

    def __init__(self, host: NodeEnvironment, peer: int) -> None:
        self.envelopes: list[Envelope[NodeMessage]] = []
        self.capacity = MAX_MESSAGES
        self._host = host
        self._peer = peer

    def enforce_limits(
        self, now: int, kind: str, count: int, handled: Envelope[NodeMessage] | None
    ) -> None:
        """Raise an exception if the run or this peer has sent far too many messages.

        The last `count` messages, which are of this `kind`, have just been added. `handled` is the
        message that the node is handling, if any.
        """
        allowance = self._host.allowance
        if allowance and len(self.envelopes) > allowance.remaining:
            handled_kind = ""
            if handled:
                _, _, message = handled
                handled_kind = f'"{message.kind}"'
            callers = self._host.code.callers(sys._getframe())
            call = now, id(handled)
            excess = ExcessOutput(self._peer, f'"{kind}"', callers, call, handled_kind)
            allowance.deeds += [excess] * count
            if allowance.is_spent:
                self._charge(now, allowance)
                raise SystemExit  # This ends the turn even if the node catches `Exception`.
        if len(self.envelopes) > MAX_MESSAGES:
            if allowance:
                self._charge(now, allowance)
            self.envelopes.clear()
            raise RuntimeError(
                f"the node sent more than {MAX_MESSAGES:,} messages in one tick; is there an "
                "endless loop, or does each message cause several more?"
            )

    def flush(self, now: int) -> None:
        """Pass the messages to the network, unless they use up the run's allowance."""
        host = self._host
        if allowance := host.allowance:
            self._charge(now, allowance)
        for envelope in self.envelopes:
            host.post(envelope)
        self.envelopes.clear()

    def _charge(self, now: int, allowance: Allowance) -> None:
        """Count the messages against the allowance. If it is spent, drop them and stop the run."""
        allowance.remaining -= len(self.envelopes)
        if allowance.is_spent:
            failures = self._host.failures
            failures.stop = failures.stop or allowance.failure(now, self._host.code)
            self.envelopes.clear()


class _ReadOnlyMembers(list[int]):
    """A `members` list that Ringscope maintains. It rejects changes, because they would be lost."""

    def _refuse(self, *_: Any) -> NoReturn:
        raise TypeError(
            "Ringscope manages self.members, so you cannot change it; change a copy, or manage "
            "the list yourself by setting self.members = {} in start()"
        )

    __setitem__ = __delitem__ = add = append = extend = pop = remove = update = _refuse

    def __reduce__(self) -> tuple[Any, ...]:
        return list, (list(self),)


class NodeRunner:
    """Runs a user's node as one peer. It implements the `HostedNode` protocol.

    `is_running` is True from the node's first turn until it raises an exception or is interrupted.
    """

    may_say_goodbye = True

    def __init__(self, host: NodeEnvironment, peer: int) -> None:
        self._host = host
        self._peer = peer
        self.code = host.code
        self._keeps_members = host.features.keeps_members

        # These report the node's state.
        self._store = StoreWatcher(peer, host.clients, host.emit)
        self._attributes = AttributeWatcher()
        self._sets: dict[str, SetText] = defaultdict(SetText)  # Keyed by attribute name.

        # The node and its handlers.
        self.node = node = object.__new__(self._own_class())
        node._runner = self
        node.id = peer
        node.store = self._store.store
        node.disk = {}
        self.is_running = False
        self._has_started = False  # Whether the `start` handler has returned.
        self._tick_handler = self._handler("tick")
        self._receivers: dict[str, Callable[..., object]] = {}  # Handlers by message kind.
        self._checked_kinds: set[str] = set()  # `send` checks each kind only once, for speed.

        # The current or most recent turn.
        self._now = 0
        self._ring: Ring | None = None
        self._latest = _LatestCall()
        self._outbox = _Outbox(host, peer)

        # The work for later turns.
        self._requests: list[_Request] = []
        self._timers = Timers()

    # --- for the host -------------------------------------------------------------------------

    @property
    def copies(self) -> dict[str, Copy]:
        """The contents of the node's `store`, as last reported in events."""
        return self._store.copies

    @property
    def disk(self) -> dict[str, Any]:
        """The node's `disk`, which survives a crash."""
        return self.node.disk

    @property
    def is_idle(self) -> bool:
        """Whether no request is queued and no client is waiting for this peer."""
        return not self._requests and not self._host.clients.waiting_at(self._peer)

    @property
    def timers(self) -> Iterable[Timer]:
        """The pending timers."""
        return self._timers.pending.values()

    @property
    def last_turn(self) -> int:
        """The tick of this peer's most recent turn."""
        return self._now

    def attributes(self) -> dict[str, str]:
        """Return the name and the shortened value of each attribute."""
        return {
            name: self._sets[name].of(value) if _is_large_set(value) else short_text(value)
            for name, value in attributes_of(self.node).items()
        }

    def state_for_hash(self) -> object:
        """Return the node's state as text, for the hash with which two runs are compared."""
        timers = [(timer.due, timer.arguments) for timer in self.timers]
        random_state = _position_of(self.node.random) if self.is_running else ()
        return describe((vars(self.node), self.disk, self._store.store, timers, random_state))

    def fingerprint(self) -> object:
        """Return a summary of the node's state. Compare two of them to detect a change.

        It is fast to compute, but only comparable within one process.
        """
        node = self.node
        class_state = [vars(type(node)).get(name) for name in self.code.class_state]
        given = [getattr(node, name) for name in _GIVEN if name not in self.code.members]
        random_state = _position_of(node.random) if isinstance(node.random, Random) else ()
        due_ticks = [timer.due for timer in self.timers]
        effects = due_ticks, len(self._outbox.envelopes), len(self._host.clients.pending)
        state = vars(node), class_state, given, random_state, effects
        try:
            return pickle.dumps(state)
        except Exception:  # A node may hold values that cannot be pickled.
            return describe(state)

    def restore_from_disk(self, now: int, disk: dict[str, Any]) -> None:
        """Give the node the disk contents that were saved when the peer last crashed."""
        self.node.disk = disk

    def start_operation(
        self, now: int, request: QueryRequest, shown: str | None, ring: Ring, quorum: int
    ) -> int:
        """Start a client operation and queue its handler. Return the tick in which that runs.

        The result is always `now`. `shown` is the value to put in the operation's start event.
        """
        client = request.transaction
        kind = request.kind
        key = request.key
        value = request.value
        replicas: ReplicaSet = ()
        if self._host.features.uses_ring:
            replicas = ring.replicas(key)
        else:
            quorum = 0
        operands = request.operands
        started = OperationStarted(
            now, client, kind, key, shown, self._peer, replicas, quorum, operands
        )
        given = (client, key, *operands)
        if workload := self.code.workload:
            keys = (key,) if workload.has_keys else ()
            reads = workload.operations[kind].reads
            text = request_text(kind, (*keys, *operands))
            started = msgspec.structs.replace(started, request=text, reads=reads)
            given = (client, *keys, *workload.arguments(kind, operands))
        self._host.clients.start(started, value)
        self._request(kind, client, given if value is None else (*given, value))
        return now

    def leave(self, now: int, deadline: int) -> None:
        """Queue a call of the node's `leave` handler for its next turn."""
        self._request("leave")

    def is_overdue(self, now: int) -> bool:
        """Return whether the peer has work due by tick `now`: a timer or its `tick` handler."""
        return bool(self._tick_handler) or any(timer.due <= now for timer in self.timers)

    def forget_reads(self) -> None:
        """Forget which keys of the node's `store` were read since the last handler ended.

        Otherwise the reads of an invariant would be reported as reads of the next handler.
        """
        self._store.store.touched.clear()

    def abort_pending(self, now: int) -> None:
        """End this peer's pending operations with the outcome `lost`, because it is going down."""
        for transaction in self._host.clients.waiting_at(self._peer):
            self._host.clients.end(now, transaction, "lost")

    def turn(self, now: int, inbox: Sequence[Envelope[Any]], ring: Ring | None) -> int:
        """Call the handlers that are due in this tick, and send their messages.

        Returns the next tick in which the peer needs a turn even if no message arrives, or `NEVER`.
        """
        host = self._host
        node = self.node
        timers = self._timers
        self._now = now
        node.now = host.clock(self._peer)
        if allowance := host.allowance:
            if host.failures.stop:
                return NEVER
            self._outbox.capacity = min(allowance.remaining, MAX_MESSAGES)
        try:
            # Call the handlers.
            if ring is not self._ring or not self.is_running:
                self._start_or_update(ring)
            if inbox:
                self._receive(inbox)
            if self._requests:
                self._serve()
            if timers.earliest <= now:
                for timer in timers.take_due(now):
                    self._call(timer.transaction, timer.handler, timer.arguments)
            if self._tick_handler:
                self._call(0, self._tick_handler)

            # Check and report the state that they have left.
            if self._keeps_members:
                host.take_members(now, self._peer, node)
            elif type(node.members) is not _ReadOnlyMembers and host.features.are_observed:
                raise TypeError(
                    "the node sets self.members during the run, but did not set self.members at "
                    "the start; write keeps_members = True in the node's class"
                )
            if not isinstance(node.disk, dict):
                node.disk = {}
                raise TypeError("self.disk must be a dict; write self.disk[name] = value")
            if host.is_watched and (changes := self._attributes.changes(node)):
                host.emit(NodeChanged(now, self._peer, changes))
        except Interrupted:
            self.is_running = False
        except (Exception, SystemExit) as error:
            self._fail(error)
        if self._outbox.envelopes:
            self._outbox.flush(now)
        if timers.earliest != NEVER:  # That timer may have fired or been cancelled.
            timers.update_earliest()
        return now + 1 if self._tick_handler else timers.earliest

    # --- handlers -----------------------------------------------------------------------------

    def _own_class(self) -> type[Node]:
        """Return the node's class, or a subclass with this peer's own copies of class attributes.

        Mutable values are copied, except lists, dicts and sets, which `_start` copies to the
        instance. Doing that for all values would change the hashes of stored runs. Runs from the
        oldest releases get no subclass.
        """
        cls = self._host.node_class
        state = self.code.class_state
        if state and self._host.features.are_observed:
            cls = type(cls)(cls.__name__, (cls,), deepcopy(state))  # type: ignore[misc]
        return cls

    def _handler(self, name: str) -> Any:
        """Return the bound method `name`, or None. An instance attribute cannot shadow it."""
        member = self.code.members.get(name)
        return member.__get__(self.node) if callable(member) else None

    def _request(self, name: str, transaction: int = 0, arguments: tuple[Any, ...] = ()) -> None:
        if handler := self._handler(name):
            self._requests.append(_Request(transaction, handler, arguments))

    def _start_or_update(self, ring: Ring | None) -> None:
        node = self.node
        old = self._ring
        self._ring = ring
        if not self._keeps_members:
            node.members = _ReadOnlyMembers(sorted(ring.members) if ring else [self._peer])
        if not self.is_running:
            self._start()
        elif ring != old and (handler := self._handler("members_changed")):
            self._call(0, handler)

    def _start(self) -> None:
        node = self.node
        self.is_running = True
        node.peers = list(self._host.peers)
        node.random = Random(f"{self._host.seed}/{self._peer}/{self._now}")
        if self._keeps_members and "members" not in self.code.members:
            node.members = {}
        for name, value in self.code.members.items():
            if is_plain_container(value) and not (name == "disk" and node.disk):
                # Without a copy, all peers and all runs would share the container.
                setattr(node, name, deepcopy(value))
        for name in ("__init__", "start"):
            if handler := self._handler(name):
                self._call(0, handler)
        self._has_started = True

    def _receive(self, inbox: Sequence[Envelope[NodeMessage]]) -> None:
        latest = self._latest
        for envelope in inbox:
            latest.envelope = envelope
            sender, _, message = envelope
            if (handler := self._receivers.get(message.kind)) is None:
                handler = self._receivers[message.kind] = self._handler("on_" + message.kind)
            self._call(message.transaction, handler, (sender,), message.fields())
        latest.envelope = None

    def _serve(self) -> None:
        requests = self._requests
        self._requests = []
        for request in requests:
            self._call(request.transaction, request.handler, request.arguments)

    def _call(
        self,
        transaction: int,
        handler: Callable[..., object],
        arguments: tuple[Any, ...] = (),
        fields: dict[str, Any] | None = None,
    ) -> None:
        """Call a handler for the client operation `transaction`, and report its use of `store`."""
        host = self._host
        latest = self._latest
        if transaction and transaction not in host.clients.recent:
            transaction = 0  # Otherwise a repeating timer would belong to the operation forever.
        if handler is not latest.handler and host.called is not None:
            host.called.add(getattr(handler, "__func__", None))
        latest.transaction = transaction
        latest.handler = handler
        if host.crash_points:
            result = self._call_interruptibly(partial(handler, *arguments, **(fields or {})))
        else:
            result = handler(*arguments, **fields) if fields else handler(*arguments)
        if result is not None:
            results = [result]
            del result
            self._check_has_run(handler, results)
        store = self._store.store
        if store.touched or self.node.store is not store:
            self._report_store()

    def _check_has_run(self, handler: Callable[..., object], results: list[Any]) -> None:
        """Report a handler that returned a generator or coroutine which will never run.

        There is no report if the node has kept the result to run it later. To find that out, we
        drop our reference to it. That is why the result is passed as the only item of `results`.
        """
        compiled = _find_unstarted_code(results[0])
        if compiled is None:
            return
        kept = weakref.ref(results[0])
        with warnings.catch_warnings(action="ignore"):  # Python warns about a dropped coroutine.
            results.clear()
        if kept() is not None:
            return
        function = getattr(handler, "__func__", handler)
        is_whole_call = (
            is_deferred(handler)
            or self.code.members.get(compiled.co_name) is function  # The handler is decorated.
            or getattr(function, "__name__", "") == "<lambda>"
        )
        # Only warn if the handler did run and returned a helper's generator, or if the body is
        # empty, which shows in that it uses no names.
        report = self.code.blame if is_whole_call and compiled.co_names else self.code._doubt
        report(compiled, f"{never_runs(compiled.co_name)}; {HOW_TO_WAIT}")

    def _report_store(self) -> None:
        if self.node.store is not self._store.store:
            content = self.node.store
            self.node.store = self._store.store
            self._store.replace(content)
            # The user's dict may also be on the disk or in an attribute. Those must remain aliases
            # of `store`.
            for namespace in (self.node.disk, vars(self.node)):
                namespace.update(
                    {name: self.node.store for name in namespace if namespace[name] is content}
                )
        self._store.report(self._now, self._latest.transaction)

    def _fail(self, error: BaseException) -> None:
        """Report an exception as an error of the latest call. The host then crashes the peer."""
        self.is_running = False
        handler = self._latest.handler
        cause = self._host.clients.describe_cause(self._latest.envelope, self._latest.transaction)
        file, line = self.code.locate(error, handler)
        name = getattr(handler, "__name__", "start")
        failed = NodeFailed(self._now, self._peer, file, line, name, cause, describe_error(error))
        self._host.on_error(failed, is_from_guard(error))

    # --- crashes in the middle of a handler ---------------------------------------------------

    def _call_interruptibly(self, call: Callable[[], object]) -> object:
        """Call a handler during which the peer may crash. Raise `Interrupted` if it does.

        Such a crash has three steps. `peers.python.interruption` explains why it is not an
        exception.

        1. At a send or a reply, `_crash_if_due` replaces the node's runner with a `CrashedRunner`.
        2. The handler runs to its end without any effect. This method then reports the crash.
        3. `turn` catches `Interrupted`, and flushes the messages that were sent before the crash.
        """
        latest = self._latest
        latest.first_sent = len(self._outbox.envelopes)
        try:
            result = call()
        except Exception, SystemExit:
            if not latest.crashed:  # After the crash, the handler's errors do not count.
                raise
        finally:
            latest.first_sent = None
            if crashed := latest.crashed:
                self.node = crashed.remains
                name = getattr(latest.handler, "__name__", "a timer")
                remains = self.node if self._has_started else None
                self._host.on_interruption(self._peer, crashed.end(name), remains)
        if latest.crashed:
            raise Interrupted
        return result

    def _crash_if_due(self, kind: str, count: int) -> None:
        """Crash the peer in the middle of the current send, if a fault asks for that.

        The send consists of the last `count` messages in the outbox. For a reply to a client,
        `kind` is "" and `count` is 0.
        """
        point = self._host.crash_points.get(self._peer)
        first_sent = self._latest.first_sent
        if point is None or first_sent is None:
            return
        envelopes = self._outbox.envelopes
        start = len(envelopes) - count
        last = envelopes[start:]
        targets = [to for _, to, _ in last]
        reached = point(self._peer, kind, targets)
        if reached is None:
            return
        envelopes[start:] = [(sender, to, message) for sender, to, message in last if to in reached]
        recipients = sorted(
            {to for _, to, message in envelopes[first_sent:] if message.kind == kind}
        )
        missed_recipients = [to for to in targets if to not in reached]
        callers = self.code.callers(sys._getframe())
        location = f"{callers[0].file}:{callers[0].line}" if callers else self.code.name
        self._report_store()
        self._latest.crashed = CrashedRunner(
            self.node, Cut(location, kind, recipients, missed_recipients)
        )

    # --- for the node -------------------------------------------------------------------------

    def send(self, to: Any, kind: str, fields: dict[str, Any]) -> None:
        """Implement `Node.send`: check the kind and the targets, and add messages to the outbox."""
        if type(kind) is not str or kind not in self._checked_kinds:
            kind = self._check_kind(kind)
        key = fields.get("key")
        keys = (key,) if type(key) is str else ()
        latest = self._latest
        message = NodeMessage(kind, keys, latest.transaction, pack(kind, fields))
        host = self._host
        outbox = self._outbox
        envelopes = outbox.envelopes
        if type(to) is int and to in host.peers:  # This is the usual case.
            envelopes.append((self._peer, to, message))
            count = 1
        else:
            before = len(envelopes)
            targets = to if type(to) is list else targets_of(to)
            for peer in targets:
                if peer not in host.peers:
                    raise ValueError(
                        f"cannot send {kind!r} to {peer!r}; the peers are numbered 1 to "
                        f"{len(host.peers)}"
                    )
                envelopes.append((self._peer, int(peer), message))
            count = len(envelopes) - before
        if host.crash_points and count > 0:
            self._crash_if_due(kind, count)
        if len(envelopes) > outbox.capacity and not latest.crashed:
            outbox.enforce_limits(self._now, kind, count, latest.envelope)

    def _check_kind(self, kind: str) -> str:
        """Return the name of a kind of message, or raise `ValueError` if it has no handler."""
        if isinstance(kind, Enum):
            kind = kind_name(kind, self.code.members)
        if f"on_{kind}" in self.code.members:
            self._checked_kinds.add(f"{kind}")
            return kind
        kinds = [name.removeprefix("on_") for name in self.code.members if name.startswith("on_")]
        close = get_close_matches(str(kind), kinds, n=1)
        advice = f"did you mean {close[0]!r}?" if close else f"add on_{kind}(self, sender, ...)"
        raise ValueError(f"there is no handler for the message {kind!r}; {advice}")

    def set_timer(self, ticks: int, method: Any, arguments: tuple[Any, ...]) -> None:
        """Implement `Node.after`: schedule `method(*arguments)` to be called in `ticks` ticks."""
        if not callable(method):
            raise TypeError(
                "after() needs a method without parentheses, as in self.after(5, self.retry)"
            )
        if ticks < 1 or (whole_ticks := int(ticks)) != ticks:
            raise ValueError(f"after() needs a whole number of ticks (1 or more), found {ticks!r}")
        key = timer_key(method, arguments)
        due = self._now + whole_ticks
        self._timers.add(Timer(key, self._now, due, self._latest.transaction, method, arguments))

    def cancel_timer(self, method: Any, arguments: tuple[Any, ...]) -> None:
        """Implement `Node.cancel`: remove the timer, and report a call that is used wrongly."""
        if self._timers.pending.pop(timer_key(method, arguments), None) is not None:
            return
        function = getattr(method, "__func__", None)
        report = self.code._doubt
        # For example, `self.cancel(self.pending)` while `pending` is still None.
        if not callable(method):
            advice = "pass the same method as to after(), as in self.cancel(self.retry)"
        elif function and not _accepts_argument_count(function, 1 + len(arguments)):
            advice = (
                "give cancel() the same arguments that you gave to after() for the method "
                f"{function.__name__}"
            )
        elif self._timers.has_changed_arguments(method, arguments):
            # Only in this case does the intended timer still fire, so it is an error.
            advice = (
                "an argument has changed since the call to after(); pass a value that cannot "
                "change, such as a tuple"
            )
            report = self.code.blame
        else:
            return
        caller = sys._getframe(2)  # The caller of `Node.cancel`.
        report(caller.f_code, f"this call does not cancel any timer; {advice}", caller.f_lineno)

    def answer(self, client: Any, outcome: Outcome, value: Any) -> None:
        """Implement `Node.reply` and `Node.refuse`: end the client's operation with `outcome`."""
        clients = self._host.clients
        if type(client) is not int or not 0 < client <= clients.count:
            raise ValueError(
                f"{client!r} is not a client; use the client that was passed to the handler"
            )
        if client in clients.late:
            clients.answer_late(self._now, client, outcome, value)
        call = clients.pending.get(client)
        if call is None and not self._store.store.touched:  # The operation has already ended.
            return
        if call and not call.started.writes and value is None:
            # For example, `reply(client, self.store.get(key))` for a missing key.
            outcome = "failure"
        self._store.report(self._now, client)
        if call and self._host.reports_replies and self._peer != call.started.coordinator:
            self._host.emit(_OperationMessagesSent(self._now, [(client, "", self._peer, 0)]))
        text = answer_text if self.code.workload else as_text
        clients.end(self._now, client, outcome, None if value is None else text(value))
        if call and self._host.crash_points:
            self._crash_if_due("", 0)

    def say(self, sentence: object) -> None:
        """Emit the node's sentence for the dashboard, unless this run is not being displayed."""
        if self._host.is_watched and (text := " ".join(as_text(sentence).split())):
            self._host.emit(NodeSaid(self._now, self._peer, shorten(text)))

    def replicas(self, key: str) -> ReplicaSet:
        """Implement `Node.replicas`: return the replicas of `key` on this peer's ring."""
        if self._ring is None or self._keeps_members:
            return self._host.ring_of({self._peer, *self.node.members}).replicas(key)
        return self._ring.replicas(key)


def _is_large_set(value: object) -> bool:
    return type(value) is set and len(value) > SHOWN_CHARACTERS


def _position_of(random: Random) -> tuple[int, ...]:
    """Return two numbers that change with each draw from `random`.

    They are the last word of the generator's table, and the index of the next word to use. That is
    much shorter than the whole table of 624 words.
    """
    table_and_index: tuple[int, ...] = random.getstate()[1]
    return table_and_index[-2:]


def _find_unstarted_code(result: object) -> CodeType | None:
    """Return the code object of `result` if it is a coroutine or generator that has not started."""
    match result:
        case CoroutineType() if getcoroutinestate(result) == CORO_CREATED:
            return result.cr_code
        case GeneratorType() if getgeneratorstate(result) == GEN_CREATED:
            return None if result.gi_code.co_name == "<genexpr>" else result.gi_code
        case AsyncGeneratorType():
            return result.ag_code
    return None


@lru_cache(maxsize=256)  # Many nodes cancel an unset timer on every message.
def _accepts_argument_count(function: Callable[..., object], count: int) -> bool:
    try:
        signature(function, follow_wrapped=False).bind(*range(count))
    except TypeError:
        return False
    return True
