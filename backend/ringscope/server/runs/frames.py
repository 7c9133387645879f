"""Build frames, the messages that carry the state of a run to its viewers."""

import msgspec
from msgspec.structs import replace

from ringscope.analysis.runs.info import RunState
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.server.wire.runs import Frame
from ringscope.simulation.cluster import Cluster

#: The matrix of heartbeat ages grows with the square of the number of peers. If it is larger than
#: this, incremental frames include it only once every `_AGES_SECONDS`.
_MAX_AGES_BYTES = 40_000
_AGES_SECONDS = 1.0


class EncodedFrames(msgspec.Struct, frozen=True):
    """An incremental frame and a full frame of the same moment, as JSON.

    Attributes:
        changes: The incremental frame, or empty bytes if nothing has changed.
        whole: The full frame, or empty bytes if it was not requested.
        seconds: How long it took to build and encode the frames.
    """

    changes: bytes
    whole: bytes
    seconds: float


class FrameBuilder:
    """Builds the frames of one run. It remembers the last frame in order to find the changes."""

    def __init__(self, run: str, cluster: Cluster, history_builder: HistoryBuilder) -> None:
        self._run = run
        self._cluster = cluster
        self._history_builder = history_builder
        self._number = 0
        self._last: tuple[int, RunState] | None = None
        self._keys: object = None
        self._ages_at = float("-inf")

    def changes(self, state: RunState, now: float) -> Frame | None:
        """Return a frame with the changes since the last call, or None if there are none.

        Only a new tick or a new `state` counts as a change. `now` is the current time in seconds.
        """
        current = (self._cluster.tick, state)
        if self._last == current:
            return None
        small = self._cluster.scenario.peers**2 <= _MAX_AGES_BYTES
        with_ages = small or now - self._ages_at >= _AGES_SECONDS
        if with_ages:
            self._ages_at = now
        snapshot = self._cluster.snapshot(with_ages)
        if snapshot.keys == self._keys:
            snapshot = replace(snapshot, keys=None)
        else:
            self._keys = snapshot.keys
        self._last = current
        self._number += 1
        history = self._history_builder.changes()
        return Frame(
            self._run, self._number, complete=False, state=state, snapshot=snapshot, history=history
        )

    def full(self, state: RunState) -> Frame:
        """Return a frame with the complete state and history.

        It has the same sequence number as the latest update, so later updates can be applied to it.
        """
        snapshot = self._cluster.snapshot()
        history = self._history_builder.full()
        return Frame(
            self._run, self._number, complete=True, state=state, snapshot=snapshot, history=history
        )
