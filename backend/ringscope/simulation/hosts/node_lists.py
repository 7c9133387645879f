"""Member lists for `MEMBERSHIP: NODE`, where no built-in membership protocol runs."""

from collections.abc import Iterable, Iterator, Mapping, Sequence
from functools import lru_cache
from typing import Any

from ringscope.events import (
    MembershipEvent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
)
from ringscope.peers.membership.lists import ABSENT, JOINING, MEMBER, REMOVED
from ringscope.peers.python.node import Node
from ringscope.peers.ring import Ring
from ringscope.simulation.member_lists import MemberLists
from ringscope.simulation.scenario import Scenario

#: A cached `Ring` constructor. Rings are immutable, so runs can share them.
known_ring = lru_cache(maxsize=256)(Ring)


class NodeLists(MemberLists):
    """Member lists that are copied from the `members` attribute of the nodes that users write.

    If the nodes keep no member lists, each peer lists only itself, and `ring` contains all peers.
    """

    has_protocol = False
    are_saved = False

    def __init__(self, size: int, scenario: Scenario, ticks: int, seed: int) -> None:
        self._are_kept = scenario.capabilities.has_member_lists
        #: Maps each peer to the other members that it lists and those that it suspects. All peers
        #: are numbered from 1 here.
        self._views: dict[int, tuple[set[int], set[int]]] = {}
        super().__init__(size, scenario, ticks, seed)

    def grow(self, size: int) -> None:
        """Add peers until there are `size` of them."""
        super().grow(size)
        self._all = known_ring(frozenset(range(1, size + 1)), *self.placement)

    def start(self, peer: int, now: int, founder: bool, seeks: bool = False) -> None:
        """Start a peer, which is a member at once if it is the first (`founder`) or keeps no list.

        `seeks` is ignored, because joining is up to the user's node.
        """
        super().start(peer, now, founder or not self._are_kept)
        self._views[peer + 1] = set(), set()

    def _choose_search(self, peer: int, *, is_late: bool) -> int:
        return 0  # No built-in protocol searches for the group.

    def leave(self, peer: int) -> None:
        """Mark `peer` as leaving. Notifying the other peers is up to the user's node."""
        super().leave(peer)
        self.last_seen[peer, peer] = REMOVED

    def ring(self, peer: int) -> Ring | None:
        """Return the ring of `peer`'s member list, or of all peers if the nodes keep no lists."""
        return super().ring(peer) if self._are_kept else self._all

    def take(self, now: int, peer: int, node: Node) -> Iterable[MembershipEvent]:
        """Copy `node.members` into the list of `peer` (from 1), and return events for the changes.

        Raises `ValueError` if an entry is not the number of a peer.
        """
        if node.now == now and self._take_unchanged(now, peer, node):
            return ()
        heard = self._heard(now, node)
        heard.pop(peer, None)
        listed = set(heard)
        if strangers := listed - self._all.listed:
            raise ValueError(
                f"self.members contains {min(map(repr, strangers))}, but the peers are numbered 1 "
                f"to {self.size}"
            )
        suspects = getattr(node, "suspects", None)
        if suspects is None:
            suspects = [member for member, tick in heard.items() if now - tick > self.t_fail]
        suspected = listed.intersection(suspects)
        row = [ABSENT] * self.size
        # A snapshot derives suspicion from an entry's age, so we adjust the ages to match
        # `suspected`.
        trusted_from = now - self.t_fail
        for member, tick in heard.items():
            shown = min(tick, trusted_from - 1) if member in suspected else max(tick, trusted_from)
            row[member - 1] = max(shown, 0)
        self._write(now, peer, row)
        if (listed, suspected) == self._views[peer]:
            return ()
        return self._changes(now, peer, listed, suspected)

    def _take_unchanged(self, now: int, peer: int, node: Node) -> bool:
        """Try a fast update of `peer`'s member list from `node`, and return whether it worked.

        It works in most turns: when the members are the same as before, and none is suspected.
        """
        members = node.members
        listed, suspected = self._views[peer]
        suspects = getattr(node, "suspects", None)
        names_no_suspect = suspects is None or (type(suspects) is set and not suspects)
        if suspected or not names_no_suspect:
            return False
        if type(members) is not dict:
            return False
        other_members = len(members) - 1 if peer in members else len(members)
        if other_members != len(listed):
            return False
        row = [ABSENT] * self.size
        first = now - self.t_fail if now > self.t_fail else 0
        for member in listed:
            tick = members.get(member)
            if type(tick) is not int or not first <= tick <= now:
                return False
            row[member - 1] = tick
        self._write(now, peer, row)
        return True

    def _write(self, now: int, peer: int, row: list[int]) -> None:
        row[peer - 1] = now if self.last_seen.item(peer - 1, peer - 1) >= 0 else REMOVED
        self.last_seen[peer - 1] = row
        self.last_turn[peer - 1] = now

    def _heard(self, now: int, node: Node) -> dict[Any, int]:
        """Map each member to the tick in which the node last heard of it, corrected for clock skew.

        The tick is `now` if the node stores no tick for the member.
        """
        if not isinstance(node.members, Mapping):
            return dict.fromkeys(node.members, now)
        skew = node.now - now
        members = node.members.items()
        return {
            member: min(tick - skew, now) if type(tick) is int else now for member, tick in members
        }

    def _changes(
        self, now: int, peer: int, listed: set[int], suspected: set[int]
    ) -> Iterator[MembershipEvent]:
        was_listed, was_suspected = self._views[peer]
        self._views[peer] = listed, suspected
        if listed and self.state[peer - 1] == JOINING:
            self.state[peer - 1] = MEMBER
        self.invalidate_ring(peer - 1)
        for kind, members in (
            (MembersJoined, listed - was_listed),
            (MembersTrusted, (was_suspected - suspected) & listed),
            (MembersSuspected, suspected - was_suspected),
            (MembersRemoved, was_listed - listed),
        ):
            if members:
                yield kind(now, [peer] * len(members), sorted(map(int, members)))


class LoggedLists(NodeLists):
    """The member lists of C++, without heartbeats: nobody is suspected, and each entry has age 0.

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
