"""Find the attributes of users' nodes that act as states, such as a role, and track their changes.

Times in this module are snapshot numbers: time t is the state after t ticks.
"""

from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import chain, pairwise
from typing import NamedTuple

from ringscope.checking.history.attributes import ROLE_ATTRIBUTES
from ringscope.events import (
    AnyEvent,
    AttributeValue,
    InvariantViolated,
    NodeChanged,
    NodeFailed,
    NodeSaid,
    PeerStarted,
)

#: An attribute that has more different values than this in a run is not treated as a state.
_MAX_STATE_VALUES = 6
#: A value that lasts fewer ticks than this is transient, like `candidate` before `leader`.
_LASTING_TICKS = 8
#: The maximum number of attributes that are treated as states.
_MAX_STATES = 2


class _Value(NamedTuple):
    """An attribute's new `value`, set at `time`. `started` is the time of the peer's last start."""

    time: int
    value: AttributeValue
    started: int


class StateChange(NamedTuple):
    """A change of a peer's attribute `name`, such as `role` going from "follower" to "leader".

    Values that are replaced within 8 ticks, such as "candidate", are not changes of their own.

    Attributes:
        time: The tick count at which the attribute got the new `value`.
        since: The tick count at which it lost the old value.
        before: The old value, followed by any short-lived values in between.
    """

    time: int
    peer: int
    name: str
    value: AttributeValue
    since: int
    before: Sequence[AttributeValue]


class NodeStateTracker:
    """Records the attribute values and errors of users' nodes, and their calls of `Node.say`.

    Query it only after the run has ended.

    Attributes:
        errors: The nodes' exceptions, by (tick, peer).
        violations: The violations of invariants.
        narrations: The events from calls of `Node.say`.
    """

    def __init__(self) -> None:
        self.errors: dict[tuple[int, int], NodeFailed] = {}
        self.violations: list[InvariantViolated] = []
        self.narrations: list[NodeSaid] = []
        self._values: dict[str, dict[int, list[_Value]]] = defaultdict(lambda: defaultdict(list))
        self._starts: dict[int, list[int]] = defaultdict(list)

    def on_event(self, event: AnyEvent) -> None:
        """Record an attribute change, peer start, `Node.say` call, exception or violation."""
        if isinstance(event, NodeChanged):
            started = self._starts[event.peer][-1]
            for name, value in event.attributes.items():
                if name.isidentifier():  # This skips container sizes such as `len(log)`.
                    self._values[name][event.peer].append(_Value(event.tick + 1, value, started))
        elif isinstance(event, PeerStarted):
            self._starts[event.peer].append(event.tick + 1)
        elif isinstance(event, NodeSaid):
            self.narrations.append(event)
        elif isinstance(event, NodeFailed):
            self.errors[event.tick, event.peer] = event
        elif isinstance(event, InvariantViolated):
            self.violations.append(event)

    @cached_property
    def states(self) -> list[str]:
        """The names of up to two attributes that act as a node's state, such as `role`.

        Such an attribute switches among a few values, preferably strings. If the node describes its
        own progress with `Node.say`, only typical names such as `role` or `phase` are accepted.
        """
        values = self._list_changing_values()
        if self.narrations:  # The node's own sentences describe everything except its role.
            values = {name: values[name] for name in ROLE_ATTRIBUTES if name in values}
        few = [name for name, seen in values.items() if 1 < len(seen) <= _MAX_STATE_VALUES]
        words = [name for name in few if any(isinstance(value, str) for value in values[name])]
        if words:
            return words[:_MAX_STATES]
        return list(filter(self._mostly_lasts, few))[:_MAX_STATES]

    def _list_changing_values(self) -> dict[str, set[AttributeValue]]:
        """Return all values of each attribute that some peer has set after its start."""
        values = {}
        for name, peers in self._values.items():
            entries = list(chain.from_iterable(peers.values()))
            if any(entry.time > entry.started for entry in entries):
                values[name] = {entry.value for entry in entries}
        return values

    def _mostly_lasts(self, name: str) -> bool:
        """Return whether at least half of the attribute's values last `_LASTING_TICKS` or longer.

        This is true for the id of a leader, but not for the id of the next peer to ping.
        """
        peers = self._values[name].values()
        brief = sum(b.time - a.time < _LASTING_TICKS for seen in peers for a, b in pairwise(seen))
        return 2 * brief <= sum(map(len, peers))

    def value(self, name: str, peer: int, time: int) -> AttributeValue:
        """Return the attribute `name` of a running `peer` after `time` ticks, or None if unset."""
        values = self._values[name].get(peer, [])
        index = bisect_right(values, time, key=lambda entry: entry.time) - 1
        if index < 0 or any(values[index].time < start <= time for start in self._starts[peer]):
            return None
        return values[index].value

    def changed_with(self, change: StateChange) -> dict[str, AttributeValue]:
        """Return the new values of the other attributes that changed along with `change`.

        An example is the term that increases when a peer becomes leader. Attributes whose value is
        the peer's own number come last.
        """
        new: dict[str, AttributeValue] = {}
        for name in self._values:
            if name == change.name:
                continue
            value = self.value(name, change.peer, change.time)
            if value not in (None, self.value(name, change.peer, change.since - 1)):
                new[name] = value
        return dict(sorted(new.items(), key=lambda item: item[1] == change.peer))

    def changes(self) -> list[StateChange]:
        """Return the changes of the attributes in `states`, in chronological order.

        Short-lived values, and the first value after a peer's start, do not count as changes.
        """
        found = (
            change
            for name in self.states
            for peer in self._values[name]
            for change in self._changes_of(name, peer)
        )
        return sorted(found, key=lambda change: change[:3])

    def _changes_of(self, name: str, peer: int) -> Iterator[StateChange]:
        values = self._values[name][peer]
        settled = 0
        for index, (new, after) in enumerate(zip(values, [*values[1:], None], strict=True)):
            if new.started != values[settled].started:
                settled = index
            if after and after.started == new.started and after.time - new.time < _LASTING_TICKS:
                continue
            if new.value != values[settled].value:
                before = [old.value for old in values[settled:index]]
                since = values[settled + 1].time
                yield StateChange(new.time, peer, name, new.value, since, before)
            settled = index
