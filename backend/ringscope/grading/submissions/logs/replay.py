"""Compute snapshots and the history of a run that was reconstructed from a log."""

from bisect import bisect_right
from collections.abc import Callable, Sequence
from typing import NamedTuple

import numpy as np

from ringscope.checking.history.run_history import History, HistoryBuilder
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
    ReplicaAnswered,
    TickEnded,
)
from ringscope.grading.submissions.logs.logged_run import LoggedRun
from ringscope.peers.ring import Placement
from ringscope.simulation.snapshot import (
    KEYS_SHOWN,
    NOT_LISTED,
    KeyView,
    MessageView,
    PeerState,
    PeerView,
    Snapshot,
    Unknown,
)

#: The number of events between two calls of `yield_now`.
_YIELD_INTERVAL = 100
#: The minimum number of events between two checkpoints. A snapshot starts from the previous one.
_CHECKPOINT_INTERVAL = 4_000
#: The wording of outcomes in the history. A log does not show why an operation failed.
_OUTCOME_TEXTS = {"failure": "fails", "lost": "is lost: its coordinator went down"}
#: The parts of a snapshot that cannot be reconstructed from a log.
UNKNOWN: tuple[Unknown, ...] = ("messages", "ages", "positions", "keys")


class Replay:
    """A run reconstructed from a log, with its history and a snapshot for any tick.

    The constructor processes all events. It calls `yield_now` regularly, so that a server can
    answer other requests in the meantime.
    """

    def __init__(self, run: LoggedRun, yield_now: Callable[[], None] = lambda: None) -> None:
        self.run = run
        history = HistoryBuilder(Placement(run.replicas), outcome_texts=_OUTCOME_TEXTS)
        state = _ClusterState(run.peers)
        self._begins = [0]  # The index of the first event of each tick.
        # Each checkpoint is a number of ticks and the state after that many ticks.
        self._checkpoints = [(0, state.copy())]
        for number, event in enumerate(run.events, start=1):
            history.on_event(event)
            state.on_event(event)
            if type(event) is TickEnded:
                self._begins.append(number)
                if number - self._begins[self._checkpoints[-1][0]] >= _CHECKPOINT_INTERVAL:
                    self._checkpoints.append((event.tick + 1, state.copy()))
            if number % _YIELD_INTERVAL == 0:
                yield_now()
        self.history: History = history.full()

    def snapshot(self, tick: int) -> Snapshot:
        """Return the state after the first `tick` ticks, where 0 <= `tick` <= `run.ticks`."""
        index = bisect_right(self._checkpoints, tick, key=lambda checkpoint: checkpoint[0]) - 1
        begin, state = self._checkpoints[index]
        state = state.copy()
        for event in self.run.events[self._begins[begin] : self._begins[tick]]:
            state.on_event(event)
        return state.snapshot(tick)


class _Key(NamedTuple):
    """The newest value and version of a key, and the version of each peer that holds it."""

    value: str | None = None
    version: tuple[int, int, int] = (0, 0, 0)
    holders: tuple[tuple[int, tuple[int, int, int]], ...] = ()
    replicas: Sequence[int] = ()


class _ClusterState:
    """The state of the peers, member lists and keys, as updated by events.

    All `size` peers begin in the state "waiting".
    """

    def __init__(self, size: int) -> None:
        self.size = size
        # The element at [i, j] is true if peer i + 1 has peer j + 1 in its member list.
        self._listed = np.zeros((size, size), bool)
        self._states: list[PeerState] = ["waiting"] * size
        self._since = [0] * size
        self._keys: dict[str, _Key] = {}
        self._held: list[set[str]] = [set() for _ in range(size)]  # The keys that each peer has.

    def copy(self) -> "_ClusterState":
        other = _ClusterState(self.size)
        other._listed = self._listed.copy()
        other._states = self._states.copy()
        other._since = self._since.copy()
        other._keys = self._keys.copy()
        other._held = [held.copy() for held in self._held]
        return other

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerStarted(tick, peer, starts_group):
                self._set_state(peer, "member" if starts_group else "joining", tick)
            case PeerLeaving(tick, peer):
                self._set_state(peer, "leaving", tick)
            case PeerFailed(tick, peer):
                self._set_state(peer, "failed", tick)
                self._listed[peer - 1] = False
                for key in sorted(self._held[peer - 1]):
                    self._keys[key] = self._without(key, peer)
            case MembersJoined(_, observers, members) | MembersRemoved(_, observers, members):
                for observer, member in zip(observers, members, strict=True):
                    self._listed[observer - 1, member - 1] = type(event) is MembersJoined
                    self._become_member(observer)
            case OperationStarted(key=key, coordinator=coordinator, replicas=replicas):
                self._become_member(coordinator)
                if replicas:
                    known = self._keys.get(key, _Key())
                    self._keys[key] = known._replace(replicas=tuple(replicas))
            case ReplicaAnswered(peer=peer):
                self._become_member(peer)
            case CopyStored():
                self._store_copy(event)
            case CopyDropped(key=key, peer=peer):
                self._keys[key] = self._without(key, peer)

    def _set_state(self, peer: int, state: PeerState, tick: int) -> None:
        self._states[peer - 1] = state
        self._since[peer - 1] = tick

    def _become_member(self, peer: int) -> None:
        """Mark `peer` as a member if it is still joining. Call this when it acts as a member."""
        if self._states[peer - 1] == "joining":
            self._states[peer - 1] = "member"

    def _store_copy(self, event: CopyStored) -> None:
        known = self._without(event.key, event.peer)
        if event.version >= known.version:
            known = known._replace(value=event.value, version=event.version)
        if event.value is not None:
            holders = tuple(sorted((*known.holders, (event.peer, event.version))))
            known = known._replace(holders=holders)
            self._held[event.peer - 1].add(event.key)
        self._keys[event.key] = known

    def _without(self, key: str, peer: int) -> _Key:
        """Record that `peer` no longer holds `key`, and return the key's new state.

        The caller must store the result in `self._keys`.
        """
        self._held[peer - 1].discard(key)
        known = self._keys.get(key, _Key())
        holders = tuple(holder for holder in known.holders if holder[0] != peer)
        return known._replace(holders=holders)

    # --- Snapshots --------------------------------------------------------------------------------

    def snapshot(self, tick: int) -> Snapshot:
        keys = sorted(key for key, known in self._keys.items() if known.value is not None)
        shown = [self._view(key, index / len(keys)) for index, key in enumerate(keys[:KEYS_SHOWN])]
        return Snapshot(
            tick, self._peers(), self._ages(), shown, MessageView((), (), (), ()),
            len(keys), self.size, UNKNOWN,
        )  # fmt: skip

    def _peers(self) -> list[PeerView]:
        known_by = np.add.reduce(self._listed, axis=0, dtype=np.int64).tolist()
        return [
            PeerView(
                index + 1, self._states[index], index / self.size, self._since[index],
                len(self._held[index]), known_by[index], 0,
            )
            for index in range(self.size)
        ]  # fmt: skip

    def _ages(self) -> bytes:
        ages = np.where(self._listed, 0, NOT_LISTED).astype(np.uint8)
        for index, state in enumerate(self._states):
            if state in ("joining", "member", "leaving"):
                ages[index, index] = 0
        return ages.tobytes()

    def _view(self, key: str, position: float) -> KeyView:
        known = self._keys[key]
        holders = [peer for peer, version in known.holders if version == known.version]
        stale = [peer for peer, version in known.holders if version != known.version]
        return KeyView(key, position, known.value or "", known.replicas, holders, stale)
