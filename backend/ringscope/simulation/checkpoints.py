"""Hash the state of a cluster, and save checkpoints of that state to return to later.

The state is everything that a cluster keeps from one tick to the next. Two clusters with the same
rules, seed and state behave identically from then on, if they get the same actions. Actions are
inputs of a run, and not part of its state.
"""

import pickle
from hashlib import blake2b
from typing import Any

import msgspec
import numpy as np

from ringscope.peers.ring import Ring
from ringscope.simulation.cluster import Cluster


def state_hash(cluster: Cluster) -> str:
    """Return a hash of the cluster's state as 16 hexadecimal digits, the same on every machine."""
    rings: dict[int, bytes] = {}  # Digests are cached by `id`, because most peers share one ring.

    def plain(value: Any) -> object:
        if isinstance(value, np.ndarray):
            little = np.ascontiguousarray(value, value.dtype.newbyteorder("<"))
            return value.dtype.str[1:], value.shape, little.tobytes()
        if isinstance(value, Ring):
            if id(value) not in rings:
                rings[id(value)] = _digest(msgspec.json.encode(value.sets))
            return rings[id(value)]
        return value.state_for_hash()

    return _digest(msgspec.json.encode(cluster, enc_hook=plain)).hex()


def _digest(state: bytes) -> bytes:
    return blake2b(state, digest_size=8).digest()


#: The maximum total size of the checkpoints of one run.
MAX_CHECKPOINT_BYTES = 128_000_000
#: The initial number of ticks between checkpoints. It doubles when they use too much memory.
CHECKPOINT_INTERVAL = 25


class Checkpoint:
    """The saved state of a cluster whose peers can be copied.

    Attributes:
        size: The size of the state in bytes, without the shared `Cluster.INPUTS`.
    """

    def __init__(self, cluster: Cluster) -> None:
        self._inputs = {name: vars(cluster).pop(name) for name in Cluster.INPUTS}
        try:
            self._state = pickle.dumps(cluster, pickle.HIGHEST_PROTOCOL)
        finally:
            vars(cluster).update(self._inputs)
        self.size = len(self._state)

    def restore(self, inputs_of: Cluster | None = None) -> Cluster:
        """Return a new cluster in this state.

        It continues with the actions of the cluster `inputs_of`, or else with its own.
        """
        cluster: Cluster = pickle.loads(self._state)
        inputs = self._inputs if inputs_of is None else vars(inputs_of)
        vars(cluster).update({name: inputs[name] for name in Cluster.INPUTS})
        return cluster


class Checkpoints:
    """Saved states of a cluster, so that rewinding has to recompute only a few ticks.

    When the checkpoints exceed the byte limit, every second one is dropped. A large run therefore
    has few checkpoints or none.
    """

    def __init__(self, max_bytes: int = MAX_CHECKPOINT_BYTES) -> None:
        self._max_bytes = max_bytes
        self._interval = CHECKPOINT_INTERVAL
        self._kept: dict[int, Checkpoint] = {}  # by tick

    def save(self, cluster: Cluster) -> None:
        """Save the state of `cluster` if a checkpoint is due and its peers can be copied."""
        tick = cluster.tick
        if not cluster.capabilities.can_be_copied:
            return
        if tick == 0 or tick % self._interval or tick in self._kept:
            return
        self._kept[tick] = Checkpoint(cluster)
        while sum(state.size for state in self._kept.values()) > self._max_bytes:
            self._interval *= 2
            self._kept = {t: state for t, state in self._kept.items() if t % self._interval == 0}

    def latest_until(self, tick: int) -> int | None:
        """Return the tick of the last checkpoint at or before `tick`, or None if there is none."""
        return max((kept for kept in self._kept if kept <= tick), default=None)

    def restore(self, tick: int) -> Cluster:
        """Return a new cluster in the state saved at `tick`."""
        return self._kept[tick].restore()
