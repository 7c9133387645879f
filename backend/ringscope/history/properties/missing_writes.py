"""Acknowledged writes that no running peer has: which disks have them, and when they are lost.

A copy *covers* a write if it has the value of that write, or of one that may follow it: one that
had not ended when it began.  A write without an answer never ends.  Versions play no part, because
a wrong clock gives an earlier write the greater one, and a repair gives an old value a new one.

What covers the acknowledged write that began last covers all others of its key.
"""

from collections import defaultdict
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from functools import cache, partial
from math import inf
from typing import Any, NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.history.properties.calm import recovery_ticks
from ringscope.history.properties.obstacles import last_arrival
from ringscope.history.properties.property import DISTURBANCES, Disturbances
from ringscope.protocol.store.messages import TRANSACTION
from ringscope.scenario import Scenario


class AcknowledgedWrite(NamedTuple):
    """A write whose client heard of its success in tick `ended`."""

    started: int
    ended: int
    transaction: int


@dataclass(slots=True)
class MissingWrite:
    """A `write` of `key` that no running peer has had `since` a tick.

    last_transaction: of the operations that had begun by then.  A later one cannot bring it back.
    in_memory_until: the last tick in which a coordinator may hold it, unless a fault delays that.
    disks: the crashed peers that have it; gone: the tick since which there are none.
    """

    key: str
    write: AcknowledgedWrite
    since: int
    last_transaction: int
    in_memory_until: int
    disks: tuple[int, ...] = ()
    gone: int | None = None


@dataclass(slots=True)
class _Key:
    """What is known of a key; a value of None is a tombstone.

    copies: by peer, running or crashed, the value of its copy.
    ends: by value, when its last write ended; unended: how many of its stored writes have not.
    asked, deleted: the last tick in which an operation began, and in which a delete took effect.
    """

    copies: dict[int, str | None] = field(default_factory=dict)
    ends: dict[str | None, int] = field(default_factory=dict)
    unended: dict[str | None, int] = field(default_factory=dict)
    last_write: AcknowledgedWrite | None = None
    asked: int = -1
    deleted: int = -1

    def covers(self, value: str | None, started: int) -> bool:
        return self.ends.get(value, -1) >= started or value in self.unended

    def holders(self, started: int) -> list[int]:
        return [peer for peer, value in self.copies.items() if self.covers(value, started)]


class MissingWriteTracker:
    """Follows the copies of running and of crashed peers; `update` it after each tick.

    faults: must receive each event before the `handlers`.
    on_disks, in_doubt, lost: by key, a missing write that crashed peers have, one that may still
    come back without them, and one that cannot.
    next_loss: the tick in which a write in doubt is lost if nothing else happens.
    may_hide: the peers run a user's code, which can have a write where no event shows it: in a log,
    or on its disk.
    count: of the acknowledged writes.
    unstored: the first write that a user's code acknowledged before it was in a `store`.  It may be
    lost, or be safe in a log, so it is not followed.
    """

    def __init__(self, faults: Disturbances) -> None:
        self.on_disks: dict[str, MissingWrite] = {}
        self.in_doubt: dict[str, MissingWrite] = {}
        self.lost: dict[str, MissingWrite] = {}
        self.next_loss = inf
        self.count = 0
        self.unstored: OperationEnded | None = None
        self._faults, self._up = faults, faults.presence.up
        offered = faults.scenario.capabilities
        self.may_hide, self._has_disks = not offered.has_versions, offered.uses_disk
        self._keys: dict[str, _Key] = defaultdict(_Key)
        self._held: dict[int, dict[str, None]] = defaultdict(dict)  # keys by peer
        #: By transaction of a write without an answer: its start, and the values stored for it.
        self._unended: dict[int, tuple[int, list[str | None]]] = {}
        self._changed: dict[str, None] = {}
        self._transaction = 0
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            **dict.fromkeys(DISTURBANCES, self._on_disturbance),
            OperationStarted: self._on_started,
            OperationEnded: self._on_ended,
            CopyStored: self._on_stored,
            CopyDropped: self._on_dropped,
        }

    @property
    def are_safe(self) -> bool:
        """Whether no write is missing, and `update` would not have to look for one."""
        return not (self._changed or self.on_disks or self.in_doubt or self.lost)

    @property
    def has_unread_disks(self) -> bool:
        """Whether a crashed peer has a disk, from which it may bring back a write."""
        return self._has_disks and bool(self._faults.presence.crashed)

    def update(self, now: int) -> None:
        """Sort the missing writes as of the end of tick `now`."""
        for key in self._changed:
            if key not in self.lost and (self.may_hide or key not in self.in_doubt):
                self._locate(now, key)
        self._changed.clear()
        if now >= self.next_loss:
            last_chance = cache(partial(self._last_chance, now))  # a crash takes many keys alike
            doubts = self.in_doubt.items()
            ticks = {key: last_chance(one.since, one.in_memory_until) for key, one in doubts}
            self.lost |= {key: self.in_doubt.pop(key) for key in ticks if ticks[key] <= now}
            self.next_loss = min((tick for tick in ticks.values() if tick > now), default=inf)

    def _locate(self, now: int, key: str) -> None:
        state, up = self._keys[key], self._up
        if (write := state.last_write) is None:
            return
        if self._is_running(state, write.started):
            self.on_disks.pop(key, None)
            self.in_doubt.pop(key, None)
            return
        missing = self.on_disks.get(key) or self.in_doubt.get(key)
        if missing is None or missing.write != write:
            # A peer that has another copy may be repairing it, which no event shows.
            asked = now if any(peer in up for peer in state.copies) else state.asked
            in_memory_until = max(now, asked + self._faults.scenario.operation_timeout)
            missing = MissingWrite(key, write, now, self._transaction, in_memory_until)
        missing.disks = tuple(sorted({*state.holders(write.started), *self._hiding(missing)}))
        if missing.disks:
            self.in_doubt.pop(key, None)
            self.on_disks[key], missing.gone = missing, None
        elif missing.gone is None:
            self.on_disks.pop(key, None)
            self.in_doubt[key], missing.gone, self.next_loss = missing, now, now

    def _is_running(self, state: _Key, started: int) -> bool:
        """Return whether a running peer has a write; a deleted key needs no copy."""
        has_copy = False
        for peer, value in state.copies.items():
            if peer in self._up:
                if state.covers(value, started):
                    return True
                has_copy = True
        return not has_copy and state.deleted >= started and state.covers(None, started)

    def _hiding(self, missing: MissingWrite) -> list[int]:
        """Return the crashed peers whose disks may have a write that was not in their stores."""
        if not (self.may_hide and self._has_disks):
            return []
        presence = self._faults.presence
        lives = ((peer, presence.lives[peer]) for peer in presence.crashed)
        return [
            peer
            for peer, life in lives
            if life.remembers_since <= missing.since
            and (life.stopped or 0) >= missing.write.started
        ]

    def _last_chance(self, now: int, since: int, in_memory_until: int) -> float:
        """Return the last tick in which a write that is on no disk can come back."""
        faults = self._faults
        incidents = faults.faults_in_force(0, now)
        if not self.may_hide:
            # A reply leads to a repair, and a hand-over may go by way of a third peer.
            return last_arrival(incidents, last_arrival(incidents, in_memory_until) + 1)
        if not self._up:
            return last_arrival(incidents, faults.presence.changed)
        # An acceptor of Paxos keeps a value on its disk until a client asks, however late that is.
        has_old_disk = any(life.remembers_since <= since for life in self._up.values())
        if (self._has_disks and has_old_disk) or any(one.ended is None for one in incidents):
            return inf
        calm = max(faults.last_disturbance, in_memory_until)
        return last_arrival(incidents, calm) + recovery_ticks(faults.scenario)

    # --- events ---------------------------------------------------------------------------------

    def _on_started(self, event: OperationStarted) -> None:
        self._transaction, self._keys[event.key].asked = event.transaction, event.tick
        if event.writes:
            self._unended[event.transaction] = event.tick, []

    def _on_ended(self, event: OperationEnded) -> None:
        if event.outcome not in ("success", "failure") or event.transaction not in self._unended:
            return
        started, values = self._unended.pop(event.transaction)
        state, now, has_succeeded = self._keys[event.key], event.tick, event.outcome == "success"
        for value in values:
            if others := state.unended.pop(value) - 1:
                state.unended[value] = others
            state.ends[value] = now if has_succeeded else state.ends.get(value, -1)
        self._changed[event.key] = None
        if not has_succeeded:
            return
        if not values and (kind := OPERATIONS.get(event.kind)):
            state.ends[None if kind.deletes else event.value] = now
        if state.ends.get(None) == now:
            state.deleted = now
        if self.may_hide and not values and not self._is_running(state, started):
            self.unstored = self.unstored or event
            return
        self.count += 1
        if state.last_write is None or started >= state.last_write.started:
            state.last_write = AcknowledgedWrite(started, now, event.transaction)

    def _on_stored(self, event: CopyStored) -> None:
        key, value, state = event.key, event.value, self._keys[event.key]
        state.copies[event.peer], self._held[event.peer][key] = value, None
        if value is None:
            state.deleted = event.tick
        if event.cause == "write" or self.may_hide:
            if (write := self._unended.get(event.version[TRANSACTION])) is None:
                if self.may_hide:  # a value that the code has computed is as new as its first copy
                    state.ends.setdefault(value, event.tick)
            elif value not in write[1]:
                write[1].append(value)
                state.unended[value] = state.unended.get(value, 0) + 1
        if key in self.on_disks or key in self.in_doubt or key in self.lost:
            self._changed[key] = None
            self._on_return(event, state)
        elif state.last_write and not state.covers(value, state.last_write.started):
            self._changed[key] = None

    def _on_return(self, event: CopyStored, state: _Key) -> None:
        """Drop a missing write that is back, though it may be replaced within the tick."""
        # A user's code may take a write from its log at any time, even after it was given up.
        for some in (self.on_disks, self.in_doubt, *([self.lost] if self.may_hide else ())):
            one = some.get(event.key)
            is_in_time = one and (one.disks or event.version[TRANSACTION] <= one.last_transaction)
            if one and is_in_time and state.covers(event.value, one.write.started):
                del some[event.key]

    def _on_dropped(self, event: CopyDropped) -> None:
        state = self._keys[event.key]
        state.copies.pop(event.peer, None)
        state.asked = event.tick  # its repair of the copy may be under way
        self._held[event.peer].pop(event.key, None)
        self._changed[event.key] = None

    def _on_disturbance(self, event: AnyEvent) -> None:
        if self.in_doubt:
            self.next_loss = event.tick
        if not isinstance(event, PeerStarted | PeerFailed | PeerLeft):
            return
        if self.on_disks or not isinstance(event, PeerStarted):
            self._changed |= self._held[event.peer]
        if self.may_hide:
            self._changed |= dict.fromkeys([*self.on_disks, *self.in_doubt])
        # A peer that restarts with its disk reports those copies anew.
        if not (isinstance(event, PeerFailed) and self._has_disks):
            for key in self._held.pop(event.peer, ()):
                del self._keys[key].copies[event.peer]


def find_lost_write(scenario: Scenario, events: Iterable[AnyEvent], key: str) -> MissingWrite:
    """Return the write of `key` that is lost after these `events`; raises `KeyError` if none is."""
    faults = Disturbances(scenario)
    tracker = MissingWriteTracker(faults)
    for event in events:
        if type(event) is TickEnded:
            tracker.update(event.tick)
        elif type(event) in DISTURBANCES:
            faults.on_disturbance(event)
        if handler := tracker.handlers.get(type(event)):
            handler(event)
    return tracker.lost[key]
