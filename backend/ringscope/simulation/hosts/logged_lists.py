"""Member lists that are reconstructed from outside, such as from the log of a C++ solution."""

from collections.abc import Iterable, Sequence

from ringscope.events import MembershipEvent, MembersJoined
from ringscope.protocol.membership.lists import ABSENT, JOINING, MEMBER
from ringscope.simulation.hosts.node_lists import NodeLists


class LoggedLists(NodeLists):
    """Member lists without heartbeats: no member is ever suspected, and all entries have age 0.

    Attributes:
        arrived: The number of membership messages that each peer received in the last tick.
    """

    arrived: Sequence[int] = ()

    def received(self) -> list[int]:
        """Return how many messages each peer received in the last tick."""
        return list(self.arrived)

    def take_listed(
        self, now: int, peer: int, members: Iterable[int], has_joined: bool
    ) -> list[MembershipEvent]:
        """Set the member list of `peer` (numbered from 1), and return events for the changes.

        Numbers in `members` that belong to no peer are ignored. If `has_joined` is True, a joining
        peer becomes a member even if its list is empty.
        """
        listed = {member for member in members if 0 < member <= self.size and member != peer}
        self._write(
            now, peer, [now if member in listed else ABSENT for member in range(1, self.size + 1)]
        )
        events = list(self._changes(now, peer, listed, set()))
        if has_joined and self.state[peer - 1] == JOINING:  # Its list is still empty.
            self.state[peer - 1] = MEMBER
            self.invalidate_ring(peer - 1)
            events.append(MembersJoined(now, [peer], [peer]))
        return events
