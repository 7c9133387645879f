"""The state of a run that conditions can test, built from the run's events."""

from collections import defaultdict
from collections.abc import Collection

from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.written_keys import WrittenKeys
from ringscope.checking.properties import PropertyMonitor, PropertyStatus
from ringscope.events import (
    AnyEvent,
    MembersRemoved,
    NodeChanged,
    OperationEnded,
    OperationStarted,
    PeerStarted,
    TickEnded,
    _StoreMessagesCounted,
)
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario


class ConditionState:
    """Follows a run of `scenario`. Pass it every event.

    Args:
        properties: The properties to check, whatever the node lists or assumes. None checks those
            of the node, as the dashboard does.

    Attributes:
        tick: The number of completed ticks.
        lost: The number of messages that were lost in the last completed tick.
        messages: The number of messages that were sent so far, including lost ones.
        store_messages: The part of `messages` that belongs to the store.
        started: The operations that have started, by their transaction numbers.
        keys: The keys of those operations.
        written: The keys that should exist, and the peers that hold their values.
        ever_started: The peers that have started at least once.
        removers: For each peer, the peers that have removed it since they last started.
        attributes: The current attribute values of each peer that runs a user's node.
    """

    def __init__(self, scenario: Scenario, properties: Collection[str] | None = None) -> None:
        self.scenario = scenario
        self._highest_peer = RunInputs.of(scenario).peers
        self.tick = 0
        self.lost = 0
        self.messages = 0
        self.store_messages = 0
        self.started: set[int] = set()
        self.ended: dict[int, OperationEnded] = {}
        self.keys: set[str] = set()
        self.ever_started: set[int] = set()
        self.removers: dict[int, set[int]] = defaultdict(set)
        self.attributes: dict[int, dict[str, object]] = {}
        self.membership = MembershipMatrix()
        self.copies = CopyTracker(self.membership, scenario.placement)
        self.written = WrittenKeys(self.copies, has_versions=scenario.capabilities.has_versions)
        self.properties = PropertyMonitor(
            self.membership, self.copies, [], scenario, required=properties
        )

    def on_event(self, event: AnyEvent) -> None:
        """Update the state with the next event of the run."""
        self.membership.on_event(event)
        self.copies.on_event(event)
        self.written.on_event(event)
        self.properties.on_event(event)
        match event:
            case TickEnded(tick=tick, sent=sent, lost=lost):
                self.tick = tick + 1
                self.lost = lost
                self.messages += sent + lost
            case _StoreMessagesCounted(count=count):
                self.store_messages += count
            case OperationStarted(transaction=number, key=key):
                self.started.add(number)
                self.keys.add(key)
            case OperationEnded(transaction=number):
                self.ended[number] = event
            case PeerStarted(peer=peer):
                self.ever_started.add(peer)
                self.attributes[peer] = {}
                for removers in self.removers.values():
                    removers.discard(peer)
            case MembersRemoved(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.removers[int(member)].add(int(observer))
            case NodeChanged(peer=peer, attributes=attributes):
                self.attributes[peer].update(attributes)

    @property
    def has_copies(self) -> bool:
        """Whether any peer has ever stored a copy that Ringscope can see."""
        return bool(self.written.values)

    def is_yet_to_start(self, peer: int) -> bool:
        """Return whether `peer` belongs to the scenario, but has not started so far."""
        return 1 <= peer <= self._highest_peer and peer not in self.ever_started

    def members(self) -> list[int]:
        """Return the peer numbers of the live members."""
        return [peer + 1 for peer in self.membership.live_members().nonzero()[0].tolist()]

    def status(self, name: str) -> PropertyStatus | None:
        """Return the status of the property `name`, or None if it has none yet."""
        return self.properties.status(name)

    def observers(self, peer: int, suspecting: bool) -> list[int]:
        """Return the other live members that have `peer` in their member list.

        If `suspecting` is True, return those that suspect `peer` instead.
        """
        matrix = self.membership.suspected if suspecting else self.membership.listed
        return [
            other
            for other in self.members()
            if other != peer and 1 <= peer <= len(matrix) and matrix[other - 1, peer - 1]
        ]
