"""Track acknowledged writes that no running peer has, and decide when they are lost for good.

A write W is safe if some copy *covers* it: the copy has the value of W or of a later write. Any
write that had not ended when W began counts as later. A write without an answer never ends.

Versions are ignored. A wrong clock can give an earlier write the greater version, and a repair
gives an old value a new version. For each key, we track the acknowledged write that began last,
because a copy that covers it also covers the others.
"""

from collections import defaultdict
from collections.abc import Iterable
from dataclasses import dataclass, field
from functools import cache, partial
from math import inf
from typing import NamedTuple

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history import Tracker
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.obstacles import last_arrival
from ringscope.checking.properties.property import DISTURBANCES, Disturbances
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
from ringscope.peers.store.messages import TRANSACTION
from ringscope.simulation.scenario import Scenario


class AcknowledgedWrite(NamedTuple):
    """A write whose success was reported to its client in tick `ended`."""

    started: int
    ended: int
    transaction: int


@dataclass(slots=True)
class MissingWrite:
    """An acknowledged write that no running peer has.

    Attributes:
        since: The tick in which the write went missing.
        last_transaction: The number of the newest operation in that tick. Later operations cannot
            have seen the write, so they cannot bring it back.
        in_memory_until: The last tick in which a coordinator may hold the value, without delays.
        disks: The crashed peers that have, or may have, the write on their disks.
        gone: The tick since which no disk has had the write, or None while a disk has it.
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
    """The copies and writes of one key. A value of None stands for a tombstone.

    Attributes:
        copies: The value at each peer, whether the peer is running or crashed.
        ends: For each value, the tick in which its last write ended.
        unended: For each stored value, how many of its writes have not ended.
        asked: The last tick in which an operation began or a copy was dropped.
        deleted: The last tick in which a delete took effect.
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


class MissingWriteTracker(Tracker):
    """Finds acknowledged writes that no running peer has. Call `update` after each tick.

    Args:
        faults: The record of the run's faults. It must receive each event before this tracker.

    Attributes:
        on_disks: By key, the missing writes that a crashed peer has, or may have, on its disk.
        in_doubt: By key, the missing writes that may still be in a message or in a peer's log.
        lost: By key, the missing writes that cannot come back.
        next_loss: The next tick in which a write in doubt becomes lost, if nothing else happens.
        may_hide: Whether the peers run a user's code, which can keep a write where no event shows
            it, such as in a log or on disk.
        count: The number of acknowledged writes that are tracked.
        unstored: The first write that was acknowledged while no peer had it in its `store`. Such
            writes are not tracked, because a user's code may keep them safe in a log.
    """

    def __init__(self, faults: Disturbances) -> None:
        self.on_disks: dict[str, MissingWrite] = {}
        self.in_doubt: dict[str, MissingWrite] = {}
        self.lost: dict[str, MissingWrite] = {}
        self.next_loss = inf
        self.count = 0
        self.unstored: OperationEnded | None = None
        self._faults = faults
        self._up = faults.presence.up
        capabilities = faults.scenario.capabilities
        self.may_hide = not capabilities.has_versions
        self._has_disks = capabilities.uses_disk
        self._keys: dict[str, _Key] = defaultdict(_Key)
        self._held: dict[int, dict[str, None]] = defaultdict(dict)  # keys by peer
        #: For each unanswered write, by transaction: its start tick and the values stored for it.
        self._unended: dict[int, tuple[int, list[str | None]]] = {}
        self._changed: dict[str, None] = {}
        self._transaction = 0
        self.handlers = {
            **dict.fromkeys(DISTURBANCES, self._on_disturbance),
            OperationStarted: self._on_started,
            OperationEnded: self._on_ended,
            CopyStored: self._on_stored,
            CopyDropped: self._on_dropped,
        }

    @property
    def are_safe(self) -> bool:
        """Whether each acknowledged write is known to be on a running peer, without a new check."""
        return not (self._changed or self.on_disks or self.in_doubt or self.lost)

    @property
    def has_unread_disks(self) -> bool:
        """Whether some crashed peer has a disk, from which a restart may restore a write."""
        return self._has_disks and bool(self._faults.presence.crashed)

    def update(self, now: int) -> None:
        """Find the writes that are missing at the end of tick `now`, and decide which are lost.

        The results are in `on_disks`, `in_doubt` and `lost`.
        """
        for key in self._changed:
            if key not in self.lost and (self.may_hide or key not in self.in_doubt):
                self._locate(now, key)
        self._changed.clear()
        if now >= self.next_loss:
            # One crash gives many keys the same deadline, so it is cached.
            last_chance = cache(partial(self._last_chance, now))
            doubts = self.in_doubt.items()
            ticks = {
                key: last_chance(missing.since, missing.in_memory_until) for key, missing in doubts
            }
            self.lost |= {key: self.in_doubt.pop(key) for key in ticks if ticks[key] <= now}
            self.next_loss = min((tick for tick in ticks.values() if tick > now), default=inf)

    def _locate(self, now: int, key: str) -> None:
        state = self._keys[key]
        up = self._up
        write = state.last_write
        if write is None:
            return
        if self._is_on_running_peer(state, write.started):
            self.on_disks.pop(key, None)
            self.in_doubt.pop(key, None)
            return
        missing = self.on_disks.get(key) or self.in_doubt.get(key)
        if missing is None or missing.write != write:
            # A peer with a different copy may be repairing the key, which no event shows.
            asked = now if any(peer in up for peer in state.copies) else state.asked
            in_memory_until = max(now, asked + self._faults.scenario.operation_timeout)
            missing = MissingWrite(key, write, now, self._transaction, in_memory_until)
        missing.disks = tuple(
            sorted({*state.holders(write.started), *self._possible_holders(missing)})
        )
        if missing.disks:
            self.in_doubt.pop(key, None)
            self.on_disks[key] = missing
            missing.gone = None
        elif missing.gone is None:
            self.on_disks.pop(key, None)
            self.in_doubt[key] = missing
            missing.gone = now
            self.next_loss = now

    def _is_on_running_peer(self, state: _Key, started: int) -> bool:
        """Return whether a running peer has the write that began in tick `started`, or a later one.

        If the key was deleted and no running peer has a copy, the result is True too.
        """
        has_copy = False
        for peer, value in state.copies.items():
            if peer in self._up:
                if state.covers(value, started):
                    return True
                has_copy = True
        return not has_copy and state.deleted >= started and state.covers(None, started)

    def _possible_holders(self, missing: MissingWrite) -> list[int]:
        """Return the crashed peers that may have saved the `missing` write in a log on their disks.

        We cannot see such a log, so any peer that was running at the right time counts.
        """
        if not (self.may_hide and self._has_disks):
            return []
        presence = self._faults.presence
        incarnations = ((peer, presence.incarnations[peer]) for peer in presence.crashed)
        return [
            peer
            for peer, incarnation in incarnations
            if incarnation.remembers_since <= missing.since
            and (incarnation.stopped or 0) >= missing.write.started
        ]

    def _last_chance(self, now: int, since: int, in_memory_until: int) -> float:
        """Return the tick at which a write that no peer stores counts as lost for good.

        Until then, a late message may restore it. The last copy vanished in tick `since`, and a
        coordinator may remember the value until `in_memory_until`. Infinity means "keep waiting".
        """
        faults = self._faults
        incidents = faults.faults_in_force(0, now)
        if not self.may_hide:
            # Allow two more hops: a reply triggers a repair, and a third peer may relay a
            # hand-over.
            return last_arrival(incidents, last_arrival(incidents, in_memory_until) + 1)
        if not self._up:
            return last_arrival(incidents, faults.presence.changed)
        # A Paxos acceptor keeps a value on its disk until a client reads it, however late that is.
        has_old_disk = any(
            incarnation.remembers_since <= since for incarnation in self._up.values()
        )
        if self._has_disks and has_old_disk:
            return inf
        if any(incident.ended is None for incident in incidents):
            return inf
        fault_free_since = max(faults.last_disturbance, in_memory_until)
        return last_arrival(incidents, fault_free_since) + recovery_ticks(faults.scenario)

    # --- events ---------------------------------------------------------------------------------

    def _on_started(self, event: OperationStarted) -> None:
        self._transaction = event.transaction
        self._keys[event.key].asked = event.tick
        if event.writes:
            self._unended[event.transaction] = event.tick, []

    def _on_ended(self, event: OperationEnded) -> None:
        if event.outcome not in ("success", "failure") or event.transaction not in self._unended:
            return
        started, values = self._unended.pop(event.transaction)
        state = self._keys[event.key]
        now = event.tick
        has_succeeded = event.outcome == "success"
        for value in values:
            others = state.unended.pop(value) - 1
            if others:
                state.unended[value] = others
            state.ends[value] = now if has_succeeded else state.ends.get(value, -1)
        self._changed[event.key] = None
        if not has_succeeded:
            return
        if not values and (kind := OPERATIONS.get(event.kind)):
            state.ends[None if kind.deletes else event.value] = now
        if state.ends.get(None) == now:
            state.deleted = now
        if self.may_hide and not values and not self._is_on_running_peer(state, started):
            self.unstored = self.unstored or event
            return
        self.count += 1
        if state.last_write is None or started >= state.last_write.started:
            state.last_write = AcknowledgedWrite(started, now, event.transaction)

    def _on_stored(self, event: CopyStored) -> None:
        key = event.key
        value = event.value
        state = self._keys[event.key]
        state.copies[event.peer] = value
        self._held[event.peer][key] = None
        if value is None:
            state.deleted = event.tick
        if event.cause == "write" or self.may_hide:
            write = self._unended.get(event.version[TRANSACTION])
            if write is not None:
                _, stored_values = write
                if value not in stored_values:
                    stored_values.append(value)
                    state.unended[value] = state.unended.get(value, 0) + 1
            elif self.may_hide:  # A computed value dates from its first copy.
                state.ends.setdefault(value, event.tick)
        if key in self.on_disks or key in self.in_doubt or key in self.lost:
            self._changed[key] = None
            self._on_return(event, state)
        elif state.last_write and not state.covers(value, state.last_write.started):
            self._changed[key] = None

    def _on_return(self, event: CopyStored, state: _Key) -> None:
        """Stop treating a write as missing if the copy that `event` stores brings it back."""
        # A user's code may restore a write from its log at any time, even after it counted as lost.
        recoverable = [self.on_disks, self.in_doubt]
        if self.may_hide:
            recoverable.append(self.lost)
        for by_key in recoverable:
            missing = by_key.get(event.key)
            if missing is None:
                continue
            is_in_time = missing.disks or event.version[TRANSACTION] <= missing.last_transaction
            if is_in_time and state.covers(event.value, missing.write.started):
                del by_key[event.key]

    def _on_dropped(self, event: CopyDropped) -> None:
        state = self._keys[event.key]
        state.copies.pop(event.peer, None)
        state.asked = event.tick  # The peer may still be repairing this copy.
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
        # A peer that restarts with its disk reports its copies again.
        if not (isinstance(event, PeerFailed) and self._has_disks):
            for key in self._held.pop(event.peer, ()):
                del self._keys[key].copies[event.peer]


def find_lost_write(scenario: Scenario, events: Iterable[AnyEvent], key: str) -> MissingWrite:
    """Return the acknowledged write to `key` that is lost after `events`, or raise `KeyError`."""
    faults = Disturbances(scenario)
    tracker = MissingWriteTracker(faults)
    for event in events:
        if type(event) is TickEnded:
            tracker.update(event.tick)
        elif type(event) in DISTURBANCES:
            faults.on_disturbance(event)
        tracker.on_event(event)
    return tracker.lost[key]
