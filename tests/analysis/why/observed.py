"""What happened in a run, read from its events alone, with none of the code that explains it."""

import sys
from collections import Counter, defaultdict
from contextlib import closing
from copy import deepcopy
from functools import cache, cached_property, partial
from operator import attrgetter
from types import SimpleNamespace

from ringscope import events as e
from ringscope.actions.operations import ClientOperation, Read
from ringscope.checking.course.debug_log import DebugLog
from ringscope.checking.course.official import grade_run
from ringscope.checking.properties import new_monitor
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.peers.python.runner import NodeRunner
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.network import Heal
from ringscope.simulation.observed_run import EventDispatcher

OUTCOMES = {1: "lost", 2: "cut off"}
NEVER = 10**9
_asked = attrgetter("tick", "kind", "key", "operands", "value")


class Spy(NodeRunner):
    """Keeps a deep copy of a node's variables before and after each handler, and its lines."""

    def __init__(self, calls, host, peer):
        super().__init__(host, peer)
        self._calls, self._set = calls, []

    def variables(self):
        node = self.node
        own = {name: value for name, value in vars(node).items() if not callable(value)}
        shared = {"disk": node.disk, "store": dict(dict.items(node.store))}
        return deepcopy(own | shared | {"members": getattr(node, "members", None)})

    def _call(self, transaction, handler, arguments=(), fields=None):
        call = SimpleNamespace(tick=self._now, name=handler.__name__, before=self.variables())
        call.sender, call.timers = self._latest.envelope[0] if self._latest.envelope else 0, []
        call.fields, call.lines = deepcopy(fields or {}), set()
        self._set, tracer = call.timers, sys.gettrace()

        def note_line(frame, event, _):
            if event == "line":
                call.lines.add((frame.f_code, frame.f_lineno))
            return note_line if frame.f_code.co_filename in self.code._files else None

        sys.settrace(note_line)
        try:
            super()._call(transaction, handler, arguments, fields)
        finally:
            sys.settrace(tracer)
            call.after = self.variables()
            call.waiting = {timer.handler.__name__ for timer in self.timers}
            call.waiting |= {"tick"} if self._tick_handler else set()
            self._calls[self._peer].append(call)

    def set_timer(self, ticks, method, arguments):
        super().set_timer(ticks, method, arguments)
        self._set.append(method.__name__)


class SimulatedRun:
    """The run `inputs`, without the actions whose lines are given, or with another change.

    spies: whether to keep the `calls` of a Python node, which takes longer than its run.
    """

    def __init__(self, inputs, without=(), keep=(), timeout=None, spies=True):
        self.inputs, self.scenario, self.calls = inputs, inputs.scenario, defaultdict(list)
        self._without = without
        self._reads = {}
        is_itself = not (without or keep or timeout)
        scenario = inputs.scenario.with_(operation_timeout=timeout) if timeout else inputs.scenario
        with closing(Cluster(scenario, seed=inputs.seed, actions=inputs.actions)) as cluster:
            due = [entry.action for entries in cluster._due.values() for entry in entries]
            cluster.cancel_actions([action for action in due if str(action) in without])
            cluster.replace_actions({a: a.replace(keep=True) for a in due if str(a) in keep})
            cluster.hosting.reports_prints = scenario.capabilities.kind == "program"
            if is_itself and spies and scenario.capabilities.kind == "Python":
                cluster.hosting.make_runner = partial(Spy, self.calls)
            cluster.trace = is_itself
            self.events = []
            while not cluster.finished:
                self.events += cluster.step() if is_itself else cluster.advance(cluster.ticks)
        self._by_kind = defaultdict(list)
        for event in self.events:
            self._by_kind[type(event)].append(event)
        self.defects = ()  # the titles that fit the bugs which were planted in its code
        self.other = cache(partial(SimulatedRun, inputs))
        self.started = {event.transaction: event for event in self.of(e.OperationStarted)}
        self.ended = {event.transaction: event for event in self.of(e.OperationEnded)}

    def of(self, kind, **fields):
        """The events of a kind that have these fields."""
        wanted = fields.items()
        return [
            event for event in self._by_kind[kind] if all(getattr(event, n) == v for n, v in wanted)
        ]

    @cached_property
    def messages(self):
        """All messages by id; `arrival` is `NEVER` for one that does not arrive."""
        found, by_position = {}, {}
        for event in self.events:
            if isinstance(event, e.MessagesSent):
                originals, copies = len(event.kinds) - len(event.copies), Counter()
                for at, kind in enumerate(event.kinds):
                    name = original = at if at < originals else event.copies[at - originals]
                    if at >= originals:
                        copies[original] += 1
                        name = f"{original}+{copies[original]}"
                    message = by_position[event.layer, event.tick, at] = SimpleNamespace(
                        tick=event.tick, layer=event.layer, kind=kind, source=event.sources[at],
                        target=event.targets[at], lost=OUTCOMES.get(event.fates[at]),
                        arrival=event.arrivals[at] if event.arrivals[at] > 0 else NEVER,
                        keys=event.keys[at] if event.keys else (), is_copy=at >= originals,
                        transaction=event.transactions[at] if event.transactions else 0,
                        original=(event.layer, event.tick, original),
                    )  # fmt: skip
                    found[f"{event.tick}{event.layer[0]}{name}"] = message
            elif isinstance(event, e.MessagesHeld | e.MessagesReleased):
                for sent, at in zip(event.ticks, event.numbers, strict=True):
                    is_held = isinstance(event, e.MessagesHeld)
                    by_position[event.layer, sent, at].arrival = NEVER if is_held else event.tick
        return found

    def sent(self, **fields):
        """The messages that have these fields."""
        wanted = fields.items()
        return [m for m in self.messages.values() if all(getattr(m, n) == v for n, v in wanted)]

    def is_up(self, peer, tick):
        """Whether a peer runs after a tick."""
        return self._incarnation(peer, tick) is e.PeerStarted

    def _incarnation(self, peer, tick):
        changes = (
            event for event in self._incarnations if event.peer == peer and event.tick <= tick
        )
        return next((type(event) for event in changes), None)

    @cached_property
    def _incarnations(self):
        kinds = e.PeerStarted, e.PeerFailed, e.PeerLeft
        return [event for event in reversed(self.events) if isinstance(event, kinds)]

    def may_be_down(self, peer, tick):
        """Whether a peer was down in some part of a tick."""
        return not self.is_up(peer, tick) or bool(self.of(e.PeerFailed, peer=peer, tick=tick))

    def copies(self, key, tick, before=None):
        """By running peer, its copy of a key after a tick, or just `before` an event."""
        held = {}
        for event in self.events:
            if event.tick > tick or event is before:
                break
            if isinstance(event, e.CopyStored) and event.key == key:
                held[event.peer] = event
            elif isinstance(event, e.PeerFailed | e.PeerLeft) or (
                isinstance(event, e.CopyDropped) and event.key == key
            ):
                held.pop(event.peer, None)
        return held

    def final_reads(self, key, tick):
        """The ends of reads of a key through each peer, once the faults up to a tick are over."""
        if (key, tick) not in self._reads:
            self._reads[key, tick] = list(self._read_after_recovery(key, tick))
        return self._reads[key, tick]

    def _read_after_recovery(self, key, tick):
        scenario, inputs = self.scenario, self.inputs
        longer = scenario._with_attributes(ticks=scenario.ticks + 5_000)
        with closing(Cluster(longer, seed=inputs.seed, actions=inputs.actions)) as cluster:

            def wait(ticks):
                until, events = cluster.tick + ticks, []
                while cluster.tick < until:
                    events += cluster.advance(until)
                return events

            cluster.trace = False
            due = [entry.action for entries in cluster._due.values() for entry in entries]
            cluster.cancel_actions([action for action in due if str(action) in self._without])
            wait(tick + 1)
            cluster.cancel_later_actions()
            last_request = max(op.tick for op in self.started.values() if op.tick <= tick)
            wait(last_request + scenario.operation_timeout + 2 - cluster.tick)
            cluster.inject(Heal(cluster.tick))
            wait(recovery_ticks(scenario) + scenario.operation_timeout + 2)
            cluster.hosting.await_slow_answers()
            for peer in cluster.unpaused_members():
                workload = scenario.workload
                read = workload.final_read(0, key, peer) if workload else Read(0, key, None, peer)
                cluster.inject(read)
                ends = []
                for _ in range(10 * scenario.operation_timeout):
                    if not ends:
                        ends = [event for event in wait(1) if type(event) is e.OperationEnded]
                yield from ends

    def is_wrong(self, end):
        """Whether the property "consistency" is violated by the time an operation has ended."""
        found = self.violation("consistency")
        if found is None or found.tick - 1 > end.tick:
            return False
        if self.scenario.workload:
            return found.transaction == end.transaction
        from tests.analysis.why.answer_checker import Result, is_wrong

        results = {}
        for number, op in self.started.items():
            if op.key == end.key:
                results[number] = Result(number, op.kind, op.value, op.tick)
                if other := self.ended.get(number):
                    about = {"ended": other.tick, "outcome": other.outcome, "value": other.value}
                    results[number] = results[number]._replace(**about)
        return bool(is_wrong(results[end.transaction], results.values()))

    def lines_of(self, started):
        """The scenario lines that ask for an operation."""
        with closing(self.inputs.cluster()) as cluster:
            actions = [entry.action for entry in cluster._due.get(started.tick, ())]
        requests = (action for action in actions if isinstance(action, ClientOperation))
        return tuple(str(request) for request in requests if _asked(request) == _asked(started))

    def ticks_of(self, kind, observer, member):
        """The ticks of the changes of one entry of a list."""
        pairs = (
            (event.tick, zip(event.observers, event.members, strict=True))
            for event in self.of(kind)
        )
        return [tick for tick, some in pairs if (observer, member) in some]

    def lists(self, observer, member, tick):
        """Whether a peer lists another one after a tick."""
        is_listed = False
        for event in self.events:
            if event.tick > tick:
                break
            if isinstance(event, e.PeerStarted) and event.peer == observer:
                is_listed = False
            elif isinstance(event, e.MembersJoined | e.MembersRemoved):
                pairs = zip(event.observers, event.members, strict=True)
                is_listed = (
                    type(event) is e.MembersJoined if (observer, member) in pairs else is_listed
                )
        return is_listed

    def end_in(self, other, transaction):
        """The end of one of its operations in an `other` run; None if it has none there.

        Of equal requests in one tick, each keeps its place, whether it starts or is rejected.
        """
        own = self.started[transaction]
        mine, theirs = self._requests_like(own), other._requests_like(own)
        assert len(mine) == len(theirs)
        twin = theirs[mine.index(own)]
        return other.ended.get(twin.transaction) if type(twin) is e.OperationStarted else None

    def _requests_like(self, started):
        every = (
            event.action if type(event) is e.ActionRejected else event for event in self.events
        )
        requests = (
            item for item in every if isinstance(item, e.OperationStarted | ClientOperation)
        )
        return [request for request in requests if _asked(request) == _asked(started)]

    @cached_property
    def verdicts(self):
        """All changes of properties."""
        monitor, observers = new_monitor(self.scenario)
        EventDispatcher(observers).dispatch(self.events)
        return monitor.changes

    def violation(self, name):
        """The first violation of a property; None if there is none."""
        return next((v for v in self.verdicts if (v.name, v.standing) == (name, "violated")), None)

    @cached_property
    def log(self):
        log = DebugLog(store=self.scenario.crud_test is not None)
        EventDispatcher([log]).dispatch(self.events)
        return log.lines

    @cached_property
    def checks(self):
        """The course's checks at the end, by id."""
        sections = grade_run(self.scenario, self.log)
        return {check.id: check for section in sections for check in section.checks}
