"""What really happened in a run, rebuilt from its raw events.

The statements of the product are compared with this. So this module must stay simple, and must not
import `ringscope.checking` or `ringscope.analysis`.

    run = Truth(scenario, clicks)  # the whole run
    run.at(120).up                 # the running peers after 120 ticks, so at the end of tick 119
    run.without(clicks).final      # the final reads of the same run without the clicks
"""

from collections import defaultdict
from contextlib import closing
from dataclasses import dataclass
from functools import cached_property
from itertools import takewhile
from math import inf
from operator import itemgetter

from ringscope import events as e
from ringscope.actions.operations import Read
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.network import Heal

#: More than any store of these tests needs to remove a crashed peer and to repair its keys.
RECOVERY_TICKS = 150
ALLOWED_RECOVERY_TICKS = 50
#: The course's own test starts this many operations in one tick.
READS_PER_TICK = 100


@dataclass
class Operation:
    """A client's operation. `end` is None while it is pending."""

    start: e.OperationStarted
    end: e.OperationEnded | None = None

    @property
    def is_answered(self):
        return self.end is not None and self.end.outcome in ("success", "failure")

    @property
    def has_succeeded(self):
        return self.end is not None and self.end.outcome == "success"

    @property
    def written(self):
        """The value that this write gives to its key. None stands for no key."""
        return None if self.start.kind == "delete" else self.start.value

    @property
    def found(self):
        """The value that this answered read has found. None stands for no key."""
        return self.end.value if self.has_succeeded else None


@dataclass
class Period:
    """A lasting fault. It is active from `began` to just before `ended`."""

    fault: Fault
    began: int
    ended: float = inf


@dataclass
class Removal:
    tick: int
    observer: int
    member: int
    was_up: bool


class Truth:
    """The first `tick` ticks of a run, by default all of them.

    Args:
        clicks: The actions that a user has added to `scenario`.
        dropped: Actions of the scenario or of `clicks` that are left out.
        events: The events of the run, if they are already known.
    """

    def __init__(self, scenario, clicks=(), tick=None, dropped=(), events=None):
        self.scenario = scenario
        self.clicks = tuple(clicks)
        self.tick = scenario.ticks if tick is None else tick
        self.dropped = tuple(dropped)
        self._earlier = {self.tick: self}
        self._controls = {}
        if events is not None:
            self.events = events

    def at(self, tick):
        """Return the same run after `tick` ticks. It has only the events before `tick`."""
        assert tick <= self.tick, f"tick {tick} is in the future"
        if tick not in self._earlier:
            events = list(takewhile(lambda event: event.tick < tick, self.events))
            self._earlier[tick] = Truth(self.scenario, self.clicks, tick, self.dropped, events)
        return self._earlier[tick]

    def without(self, actions):
        """Return the run that is repeated without `actions`."""
        dropped = (*self.dropped, *actions)
        if dropped not in self._controls:
            self._controls[dropped] = Truth(self.scenario, self.clicks, self.tick, dropped)
        return self._controls[dropped]

    def new_cluster(self, extra_ticks=0):
        scenario = self.scenario
        if extra_ticks:
            scenario = scenario.with_(ticks=scenario.ticks + extra_ticks)
        cluster = Cluster(scenario, actions=self.clicks, trace=False)
        cluster.cancel_actions(self.dropped)
        return cluster

    @cached_property
    def events(self):
        with closing(self.new_cluster()) as cluster:
            return advance(cluster, self.tick)

    @cached_property
    def _events_by_type(self):
        by_type = defaultdict(list)
        for event in self.events:
            by_type[type(event)].append(event)
        return by_type

    def of(self, kind, /, **fields):
        """Return the events of the class `kind` that have these values in their fields."""
        return [
            event
            for event in self._events_by_type[kind]
            if all(getattr(event, name) == value for name, value in fields.items())
        ]

    # --- peers and faults ---

    @cached_property
    def up(self):
        """The running peers. A paused peer is running, and so is a peer that is still leaving."""
        up = set()
        for event in self.events:
            if isinstance(event, e.PeerStarted):
                up.add(event.peer)
            elif isinstance(event, e.PeerFailed | e.PeerLeft):
                up.discard(event.peer)
        return up

    @property
    def down(self):
        """The peers that have started, and are not running now."""
        return {event.peer for event in self.of(e.PeerStarted)} - self.up

    def was_down(self, peer, first, last):
        """Return whether `peer` was down at any moment from tick `first` to tick `last`."""
        stops = [*self.of(e.PeerFailed, peer=peer), *self.of(e.PeerLeft, peer=peer)]
        return peer not in self.at(first).up or any(first <= s.tick <= last for s in stops)

    @cached_property
    def applied(self):
        """The faults that were applied: those of the course's test, the scenario and the user."""
        actions = (event.action for event in self.of(e.ActionApplied))
        return [action for action in actions if isinstance(action, Fault)]

    @cached_property
    def periods(self):
        """All lasting faults so far, such as pauses and splits."""
        periods = []
        for event in self.events:
            if isinstance(event, e.FaultBegan):
                periods.append(Period(event.fault, event.tick))
            elif isinstance(event, e.FaultEnded):
                next(
                    p for p in periods if p.fault == event.fault and p.ended == inf
                ).ended = event.tick
        return periods

    @property
    def in_force(self):
        """The lasting faults that were active in the last tick."""
        return [period for period in self.periods if period.ended == inf]

    # --- member lists ---

    @cached_property
    def _membership(self):
        lists = {}
        removals = []
        for event in self.events:
            match event:
                case e.PeerStarted():
                    lists[event.peer] = {event.peer}
                case e.PeerFailed() | e.PeerLeft():
                    lists.pop(event.peer, None)
                case e.MembersJoined():
                    for observer, member in zip(event.observers, event.members, strict=True):
                        lists.get(observer, set()).add(int(member))
                case e.MembersRemoved():
                    for observer, member in zip(event.observers, event.members, strict=True):
                        lists.get(observer, set()).discard(member)
                        removal = Removal(event.tick, int(observer), int(member), member in lists)
                        removals.append(removal)
        return lists, removals

    @property
    def lists(self):
        """The member list of each running peer."""
        return self._membership[0]

    @property
    def removals(self):
        return self._membership[1]

    @property
    def has_correct_lists(self):
        """Whether each running peer lists exactly the running peers."""
        return all(members | {peer} == self.up for peer, members in self.lists.items())

    # --- copies ---

    @cached_property
    def _storage(self):
        copies = defaultdict(dict)
        lost = []
        left = []
        for event in self.events:
            match event:
                case e.CopyStored(value=None) | e.CopyDropped():
                    copies[event.key].pop(event.peer, None)
                case e.CopyStored():
                    copies[event.key][event.peer] = event.value
                case e.PeerFailed() | e.PeerLeft():
                    for key, held in copies.items():
                        if held.pop(event.peer, None) is not None:
                            lost.append((event.tick, event.peer, key))
                            left.append(len(held))
        return dict(copies), lost, left

    @property
    def copies(self):
        """For each key that was ever stored, its value on each running peer that has it."""
        return self._storage[0]

    @cached_property
    def versions(self):
        """For each key, its version on each running peer. A deleted key has a version, too."""
        versions = defaultdict(dict)
        for event in self.events:
            match event:
                case e.CopyStored():
                    versions[event.key][event.peer] = event.version
                case e.CopyDropped():
                    versions[event.key].pop(event.peer, None)
                case e.PeerFailed() | e.PeerLeft():
                    for held in versions.values():
                        held.pop(event.peer, None)
        return dict(versions)

    @property
    def lost_copies(self):
        """(tick, peer, key) for each copy that went down with its peer."""
        return self._storage[1]

    @property
    def copies_left(self):
        """For each of `lost_copies`, how many copies of its key were left."""
        return self._storage[2]

    # --- operations ---

    @cached_property
    def operations(self):
        """The operations by their transaction number, in the order in which they began."""
        return pair_operations(self.events)

    @cached_property
    def histories(self):
        """The operations on each key."""
        histories = defaultdict(list)
        for operation in self.operations.values():
            histories[operation.start.key].append(operation)
        return dict(histories)

    @property
    def unanswered(self):
        """The operations that have ended without an answer."""
        return [op for op in self.operations.values() if op.end and not op.is_answered]

    def allowed_values(self, key, first=inf, last=inf, but=None):
        """Return the values that `key` may have at some moment from tick `first` to tick `last`.

        None stands for no key. The defaults ask about the time after all operations. A write
        without an answer may take effect at any later time, or never. `but` is left out.
        """
        spans = [(-1, -1, None)]
        last_create = -1
        history = self.histories.get(key, ())
        creates = [op for op in history if op.start.kind == "create"]
        has_write = any(
            op.start.writes and op.has_succeeded and op.end.tick < first for op in history
        )
        for operation in history:
            if operation is but or not operation.start.writes or operation.start.tick > last:
                continue
            if operation.has_succeeded:
                spans.append((operation.start.tick, operation.end.tick, operation.written))
            elif not operation.is_answered and creates == [operation] and has_write:
                # Another write can only have succeeded after the key's only create.
                spans.append((operation.start.tick, operation.start.tick, operation.written))
                last_create = operation.start.tick
            elif not operation.is_answered:
                spans.append((operation.start.tick, inf, operation.written))
                if operation.start.kind == "create":
                    last_create = inf
            if operation.start.kind == "create" and operation.has_succeeded:
                last_create = max(last_create, operation.end.tick)
        newest, _, value = max((span for span in spans if span[1] < first), key=itemgetter(0))
        if value is None and last_create < newest:
            return {None}  # No update can bring a deleted key back.
        return {value for _, end, value in spans if end >= newest}

    def written_values(self, key):
        """Return each value that a client has tried to write to `key`."""
        return {op.written for op in self.histories.get(key, ()) if op.start.writes}

    def is_wrong(self, operation):
        """Return whether no order of the writes explains the answer to `operation`."""
        if not operation.is_answered:
            return False
        start = operation.start
        allowed = self.allowed_values(start.key, start.tick, operation.end.tick, but=operation)
        if start.kind == "read":
            return operation.found not in allowed
        needs_key = operation.has_succeeded != (start.kind == "create")
        return not any((value is not None) == needs_key for value in allowed)

    @cached_property
    def wrong_answers(self):
        return [operation for operation in self.operations.values() if self.is_wrong(operation)]

    @cached_property
    def final(self):
        """What clients would read, if all faults ended now and the peers had time to recover."""
        return FinalReads(self, RECOVERY_TICKS)

    @cached_property
    def early_final(self):
        """The same after only the time to recover that the manual allows."""
        return FinalReads(self, ALLOWED_RECOVERY_TICKS)


class FinalReads:
    """Repeats `run`, ends its faults, waits, and reads each written key through each peer.

    Attributes:
        recovered: The longer run just before the reads.
        reads: The reads of each key.
        lone_reads: By key, one more read for a key whose `reads` got no answer.
        errors: The errors of the user's code after the end of `run`.
    """

    def __init__(self, run, recovery_ticks):
        wait = run.scenario.operation_timeout + 2
        keys = sorted({op.start.key for op in run.operations.values() if op.start.writes})
        with closing(run.new_cluster(extra_ticks=5000)) as cluster:
            events = advance(cluster, run.tick)
            cluster.cancel_later_actions()
            events += advance(cluster, cluster.tick + wait)
            cluster.inject(Heal(0))
            events += advance(cluster, cluster.tick + recovery_ticks)
            self.recovered = Truth(run.scenario, run.clicks, cluster.tick, run.dropped, events)
            cluster.hosting.await_slow_answers()
            later = []
            reads = [Read(0, key, None, peer) for peer in cluster.live_members() for key in keys]
            for first in range(0, len(reads), READS_PER_TICK):
                for read in reads[first : first + READS_PER_TICK]:
                    cluster.inject(read)
                later += advance(cluster, cluster.tick + 3)
            wait = max(wait, 52)  # C++ may take 50 ticks to log a result.
            later += advance(cluster, cluster.tick + wait)
            alone = _read_alone(cluster, pair_operations(later).values(), wait)
        errors = (event for event in [*events, *later] if isinstance(event, e.NodeFailed))
        self.errors = [error for error in errors if error.tick >= run.tick]
        self.reads = {key: [] for key in keys}
        for operation in pair_operations(later).values():
            self.reads[operation.start.key].append(operation)
        self.lone_reads = {operation.start.key: [operation] for operation in alone}

    def is_confirmed(self, key):
        """Return whether a write of `key` has succeeded."""
        history = self.recovered.histories[key]
        return any(operation.start.writes and operation.has_succeeded for operation in history)

    def states_of(self, key):
        """Return the states in which the reads find `key`. They may depend on the peer.

        The states are "intact", "lost", "wrong", "returned" and "unanswered".
        """
        allowed = self.recovered.allowed_values(key)
        if any(op.start.writes and op.has_succeeded for op in self._wrong_answers(key)):
            allowed.add(None)  # The store has confirmed a write to a key that did not exist.
        states = set()
        for read in (*self.reads[key], *self.lone_reads.get(key, ())):
            if not read.is_answered:
                # C++ logs "fail" both for a missing key and for a missing quorum.
                states.add("unanswered")
            elif read.found in allowed:
                states.add("intact")
            elif read.found is None:
                states.add("lost")
            else:
                # An empty value is no sign that a deleted key is stored again.
                states.add("returned" if allowed == {None} and read.found else "wrong")
        return states or {"unanswered"}

    @cached_property
    def states(self):
        """The states of each key that has a confirmed write, or gives a wrong answer."""
        states = {key: self.states_of(key) for key in self.reads}
        return {
            key: found
            for key, found in states.items()
            if self.is_confirmed(key) or found - {"intact", "unanswered"}
        }

    @cached_property
    def possible_states(self):
        """For each key of `states`, the states in which a few reads through any peers find it."""
        possible = {}
        for key, states in self.states.items():
            possible[key] = set(states)
            reads = self.reads[key]
            if len({read.found for read in reads if read.is_answered}) > 1:
                possible[key].add("wrong")  # The peers contradict each other.
            if any(op.start.writes and op.has_succeeded for op in self._wrong_answers(key)):
                possible[key].add("wrong")  # It has a value that the store had to refuse.
            held = set(self.recovered.copies.get(key, {}).values())
            if self.recovered.scenario.code and len(held) > 1:
                possible[key].add("wrong")  # The answer may depend on the order of the replies.
            if self._confuses_reads:
                possible[key] |= {"intact", "wrong"}  # That depends on the order of the reads.
            if not self.recovered.scenario.code:
                possible[key] |= self._list_states_of_first_read(key)
            if any(read.end and read.end.logged == "unclear" for read in reads):
                possible[key].add("unchecked")
        return possible

    @cached_property
    def _confuses_reads(self):
        """Whether a read has returned the value of another key, which no copy of its key has."""
        run = self.recovered
        values = {value for key in self.reads for value in run.written_values(key)} - {None}
        for key, reads in self.reads.items():
            foreign = values - run.written_values(key) - set(run.copies.get(key, {}).values())
            if any(read.found in foreign for read in reads):
                return True
        return False

    def _wrong_answers(self, key):
        return filter(self.recovered.is_wrong, self.recovered.histories[key])

    def _list_states_of_first_read(self, key):
        """In the built-in store, the first read of a key with one copy decides all later ones."""
        values = list(self.recovered.copies.get(key, {}).values())
        is_last_copy = len(values) == 1 and values[0] in self.recovered.allowed_values(key)
        return {"intact", "lost"} if is_last_copy and len(self.recovered.up) > 1 else set()

    @property
    def damaged(self):
        """The keys for which no peer gives the right answer."""
        return {key for key, states in self.states.items() if "intact" not in states}


def _read_alone(cluster, earlier, wait):
    """Read the keys without an answer one by one, since many reads may overload a store."""
    answered = {read.start.key for read in earlier if read.is_answered}
    reads = []
    for key in sorted({read.start.key for read in earlier} - answered):
        cluster.inject(Read(0, key, None, None))
        reads += pair_operations(advance(cluster, cluster.tick + wait)).values()
        if len(reads) >= 3 and not any(read.is_answered for read in reads):
            break
    return reads


def advance(cluster, until):
    events = []
    while cluster.tick < until and not cluster.finished:
        events += cluster.advance(until)
    return events


def pair_operations(events):
    operations = {}
    for event in events:
        if isinstance(event, e.OperationStarted):
            operations[event.transaction] = Operation(event)
        elif isinstance(event, e.OperationEnded) and event.transaction in operations:
            operations[event.transaction].end = event
    return operations
