"""Let a copy of a run continue from the state that an earlier copy has saved.

Every episode needs copies of the run, for its audit and for its control. If each copy began at
tick 0, the time for a result would grow with the square of the number of faults.

Only the built-in store can be saved (`Capabilities.can_be_copied`). Other copies begin at tick 0.
"""

import pickle
from collections.abc import Collection
from contextlib import suppress
from io import BytesIO
from typing import Any, NamedTuple

from ringscope.actions.action import Action
from ringscope.checking.properties import PropertyChange
from ringscope.checking.properties.single_copy import Call
from ringscope.events import Event
from ringscope.simulation.checkpoints import Checkpoint
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.scenario import Scenario

#: An episode saves up to four states, and needs only those of the episode before it.
_MAX_STATES = 8
#: A state has all member lists, which take about 20 MB in a group of this size.
_MAX_SAVED_PEERS = 1_000
#: These never change, and they are most of what an observer holds. So its copies share them.
_SHARED_TYPES = Event, Action, Call, PropertyChange, Scenario


class _Past(NamedTuple):
    """Identifies the first `tick` ticks of a run. Two copies with equal pasts have equal states.

    `without` has the actions before `tick` that the copy has left out.
    """

    tick: int
    without: frozenset[Action]

    @classmethod
    def of(cls, tick: int, without: Collection[Action]) -> "_Past":
        return cls(tick, frozenset(action for action in without if action.tick < tick))


class SavedObservers:
    """The state of any observers of a run."""

    def __init__(self, observers: object) -> None:
        self._shared: list[object] = []
        file = BytesIO()
        pickler = pickle.Pickler(file, pickle.HIGHEST_PROTOCOL)
        pickler.persistent_id = self._share  # type: ignore[method-assign]
        pickler.dump(observers)
        self._state = file.getvalue()

    def _share(self, value: object) -> int | None:
        if not isinstance(value, _SHARED_TYPES):
            return None
        self._shared.append(value)
        return len(self._shared) - 1

    def restore(self) -> Any:
        """Return new observers in the saved state."""
        unpickler = pickle.Unpickler(BytesIO(self._state))
        unpickler.persistent_load = self._shared.__getitem__  # type: ignore[method-assign]
        return unpickler.load()


class SavedState(NamedTuple):
    """A copy of a run between two ticks."""

    cluster: Checkpoint
    observers: SavedObservers


class SavedStates:
    """The most recently used states of copies of one run."""

    def __init__(self) -> None:
        # The last used state comes last.
        self._states: dict[_Past, SavedState] = {}

    def save(self, copy: Cluster, without: Collection[Action], observers: object = None) -> None:
        """Save the state of `copy`, which leaves out the actions `without`, and its `observers`.

        The copy must not be ahead of a live run, whose user can still inject an action.
        """
        if not copy.capabilities.can_be_copied or copy.size > _MAX_SAVED_PEERS:
            return
        past = _Past.of(copy.tick, without)
        if past not in self._states:
            # A very long chain of dependent writes may be nested too deeply for `pickle`.
            with suppress(RecursionError):
                self._states[past] = SavedState(Checkpoint(copy), SavedObservers(observers))
        if len(self._states) > _MAX_STATES:
            del self._states[next(iter(self._states))]

    def find(self, without: Collection[Action], tick: int) -> SavedState | None:
        """Return the latest state up to `tick` that the run without these actions has, if any."""
        earlier = (past for past in self._states if past.tick <= tick)
        fitting = [past for past in earlier if past == _Past.of(past.tick, without)]
        if not fitting:
            return None
        latest = max(fitting, key=lambda past: past.tick)
        self._states[latest] = self._states.pop(latest)
        return self._states[latest]
