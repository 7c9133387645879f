"""Recovery, which decides when the store may answer requests again after all its peers were down.

A restarted peer may have stale data. Usually a peer that has stayed in the group *admits* it, and
it fetches the newer data (see `hand_over`). After a total outage there is no such peer. The peers
that are back must then find out whether the missing ones have newer data. They can use only their
disks, their messages, and the *roster*, which is the operator's list of peers in service.

They resume in two cases:

1. The members that failed last are all back (Skeen, 1985, "Determining the Last Process to Fail").
   See `_may_have_served`.
2. The missing peers are too few for a quorum. Every confirmed write is then on the disk of a peer
   that is back. See `_lacks_no_write`.

Waiting for a majority, as in Raft, would not be enough, because with quorums of two, any two
surviving peers keep the store running.

In the second case, a missing peer may be alive but unreachable, and notice nothing. To shut it out,
the others begin a new *term*, like an epoch, and **all of them** write it to their disks. A term is
numbered by its first tick. Replies from different terms do not form a quorum. A peer that hears of
a later term must be admitted again, like a restarted peer.

One risk remains. A peer that was shut out can form a new quorum with a newcomer, or with a peer
that has an empty disk. The group is then split, as after any long partition. We accept this,
because otherwise a last survivor could never resume.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.peers.ring import Ring
from ringscope.peers.store.messages import GroupView
from ringscope.peers.store.roster import PeerRoster


class OutageWait(NamedTuple):
    """Describes why a peer does not serve after an outage. The default value means no wait.

    Attributes:
        missing: The absent peers that may have served without it, and so may have newer copies.
        wiped: The members that have lost their disks.
        ends_at: The tick in which it resumes without the missing peers, or None if it keeps
            waiting.
    """

    missing: Sequence[int] = ()
    wiped: Sequence[int] = ()
    ends_at: int | None = None


class Findings(NamedTuple):
    """What the restarted members can conclude from their disks about resuming after an outage.

    Attributes:
        may_have_served: The peers that are still absent and may have newer data.
        lacks_no_write: Whether every confirmed write is known to be on a current member's disk.
        wiped: The members that have lost their disks.
    """

    may_have_served: list[int]
    lacks_no_write: bool
    wiped: list[int]


class OutageRecovery:
    """Decides when one peer may answer requests again after all peers were down.

    `view` is what this peer's disk says about the group, or None if it has no such history.

    Attributes:
        patience: The number of silent ticks after which a peer is considered crashed.
        term: The latest known tick in which the group gave up waiting for missing peers, or 0.
    """

    def __init__(
        self, peer: int, view: GroupView | None, roster: PeerRoster, patience: int
    ) -> None:
        self.roster = roster
        self.patience = patience
        self._peer = peer
        self._view = view or GroupView()
        self.term = self._view.term
        self._met = dict(self._view.met)
        #: The views of the peers that have replied and are not admitted either.
        self._views: dict[int, GroupView] = {}
        #: The first term in which all current members had replied, and none was admitted.
        self._idle_term: int | None = None
        #: These results are cached, because a waiting peer sends and answers many requests.
        self._found: tuple[Ring, int, Findings] | None = None
        self._report: tuple[Ring, GroupView] | None = None

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        return self.view(), self._views, self._idle_term

    # --- the own view -----------------------------------------------------------------------

    def view(self) -> GroupView:
        """Return this peer's view of the group, as it is stored on its disk."""
        return replace(self._view, met=dict(self._met), term=self.term)

    def report(self, ring: Ring) -> GroupView:
        """Return what this peer remembers of the group, to be sent to a peer with `ring`.

        The result's `met` omits the members of `ring`, because the receiver contacts those anyway.
        """
        if self._report is None or self._report[0] is not ring:
            met = {peer: self._met[peer] for peer in sorted(self._met.keys() - ring.listed)}
            self._report = ring, replace(self._view, met=met)
        return self._report[1]

    def note_ring(self, now: int, ring: Ring, is_whole: bool) -> None:
        """Record `ring` as this peer's last known membership, valid until tick `now`.

        `is_whole` is true if the peer has the data for all its keys.
        """
        view = replace(self._view, tick=now, ring=ring, ring_term=self.term, is_witness=True)
        if is_whole and len(ring.members) >= self.roster.smallest_group:
            # While a forgotten peer is listed, no new replica has taken its place.
            whole_at = now if ring.listed <= self.roster.peers else view.whole_at
            view = replace(view, whole_at=whole_at, is_wiped=False)
        self._view = view
        self._found = None
        self._report = None
        self._idle_term = None

    def note_hand_over(self, now: int, peer: int) -> None:
        """Record that this peer has sent its data to the new replica `peer` in tick `now`.

        After an outage, this shows that `peer` may have accepted newer writes.
        """
        self._met[peer] = now
        if self._report is None or peer not in self._report[0].listed:
            self._report = None
        if self._found and peer not in self._found[0].listed:
            self._found = None

    # --- the replies of a round -------------------------------------------------------------

    def begin_round(self) -> None:
        """Forget what the other peers have reported, because they will be asked again."""
        self._views = {}
        self._found = None

    def hear(self, peer: int, view: GroupView | None) -> None:
        """Record `view`, which is what the restarted `peer` remembers of the group.

        None means that `peer` is no longer recovering, and discards its earlier report.
        """
        if view is None:
            self._views.pop(peer, None)
        elif self._views.get(peer) is view:
            return
        else:
            self._views[peer] = view
        self._found = None

    def note_all_replied(self) -> None:
        """Record that all members have answered after an outage, and that none could admit us."""
        if self._idle_term is None:
            self._idle_term = self.term

    def note_new_members(self) -> None:
        """Record that a member has joined, been removed or restarted."""
        self._idle_term = None

    # --- the decisions ----------------------------------------------------------------------

    def wait(self, ring: Ring, since: int) -> OutageWait:
        """Return which absent peers to wait for after an outage, and until when.

        Call this once all members of `ring` have replied. Even absent peers whose data is not
        needed may get `self.patience` ticks to return, counted from `since`, the group's last
        change.
        """
        found = self._find(ring)
        if not found.may_have_served or (found.lacks_no_write and self._began_term_together):
            return OutageWait()
        ends_at = since + self.patience if found.lacks_no_write else None
        return OutageWait(found.may_have_served, found.wiped, ends_at)

    def looks_lasting(self, ring: Ring) -> bool:
        """Return whether the outage will probably last, judging by the replies so far.

        It will if a quorum's worth of peers is missing from `ring`, and one may have newer data.
        """
        if self.roster.count_absent(ring) < self.roster.smallest_group:
            return False
        return bool(self._find(ring).may_have_served)

    @property
    def _began_term_together(self) -> bool:
        """Whether the current members were all present when the group last gave up on absent peers.

        Only then does that decision shut out everyone who is absent now. Otherwise a peer that took
        part in it may still be accepting writes elsewhere.
        """
        return self._idle_term is not None and self._idle_term < self.term

    def _find(self, ring: Ring) -> Findings:
        if self._found is None or self._found[:2] != (ring, self.roster.changes):
            views = {peer: self._views[peer] for peer in ring.members if peer in self._views}
            views[self._peer] = self.report(ring)
            self._found = ring, self.roster.changes, self._examine(ring, views)
        return self._found[2]

    def _examine(self, ring: Ring, views: Mapping[int, GroupView]) -> Findings:
        # A peer that the group left behind may have the latest tick, but not the latest term.
        last_term = max(view.ring_term for view in views.values())
        current = {peer: view for peer, view in views.items() if view.ring_term == last_term}
        # A list can briefly lack a newcomer or a suspected peer, so we use all recent lists.
        since = max(view.tick for view in current.values()) - self.patience
        last, has_served = self._last_members(views.values(), since)
        wiped = sorted(peer for peer, view in views.items() if view.is_wiped)
        was_forgotten = any(view.ring and not view.is_witness for view in views.values())
        is_known = has_served and not (wiped or was_forgotten)
        needed = self._count_needed(views.values())
        lacks_no_write = self._lacks_no_write(ring, len(wiped), last, current, needed)
        return Findings(self._may_have_served(ring, last, is_known), lacks_no_write, wiped)

    def _last_members(self, views: Collection[GroupView], since: int) -> tuple[set[int], bool]:
        """Return the peers that the saved `views` show as part of the group after tick `since`.

        The second result is true if a view from that time has enough members for a quorum.
        """
        recent = {id(view.ring): view.ring for view in views if view.ring and view.tick > since}
        lists = recent.values()
        last = {peer for view in views for peer, tick in view.met.items() if tick > since}
        last.update(*(ring.listed for ring in lists))
        return last, any(len(ring.members) >= self.roster.smallest_group for ring in lists)

    def _may_have_served(self, ring: Ring, last: set[int], is_known: bool) -> list[int]:
        """Return the peers outside `ring` that may have accepted writes after its members crashed.

        `last` has the group's last members before the outage. Normally only these matter, because
        any later peer would have needed one of them to admit it.

        If `last` may be incomplete (`is_known` is false), or the operator has removed one of its
        peers, the result is every absent peer in service. For example, a member that has lost its
        disk cannot report whom it admitted.
        """
        roster = self.roster.peers
        return sorted((last if is_known and last <= roster else roster) - ring.listed)

    def _count_needed(self, views: Collection[GroupView]) -> int:
        """Return how many members must have complete data before the group can give up on the rest.

        This is a quorum, or fewer if fewer of the peers in `views` have been members before, as
        newcomers cannot have data. It is at least 1.
        """
        return max(1, min(self.roster.smallest_group, sum(bool(view.ring) for view in views)))

    def _lacks_no_write(
        self, ring: Ring, wiped: int, last: set[int], views: Mapping[int, GroupView], needed: int
    ) -> bool:
        """Return whether every confirmed write is certain to be on the disk of a member of `ring`.

        A quorum stored each write. So one holder is left if fewer than a quorum are absent or have
        lost their disks. `wiped` is the number of lost disks. `ring` must have a quorum too.

        Removing a peer or raising the quorum can leave a write with too few holders. So `views`
        must also show that enough members have had complete data since then: at least `needed`,
        including those in `last`, the group before the outage.
        """
        roster = self.roster
        unaccounted = roster.count_absent(ring) + wiped
        whole_at = {peer: view.whole_at for peer, view in views.items()}
        whole = {peer for peer in ring.members if whole_at.get(peer, -1) > roster.thinned}
        have_served = len(whole) >= needed and last & ring.listed <= whole
        return have_served and unaccounted < roster.smallest_group <= len(ring.members)
