"""Recovery, which decides when the store may serve again after all its peers were down.

A peer that starts late must not serve until its member list includes every peer that may have newer
data. Usually a *sponsor*, which has stayed in the group, *admits* it (see `hand_over`). After a
total outage there is no sponsor. A peer can then rely only on its disk, on its messages, and on the
roster, which is the list of peers in service.

The peers that are back resume as soon as the missing ones cannot have served without them. That is
true in two cases:

1. All members that failed last are back (Skeen, 1985, "Determining the Last Process to Fail"). See
   `_may_have_served`.
2. The missing peers are too few for a quorum. Then they have confirmed nothing on their own, and
   every write and promise is on the disk of a peer that is back. See `_lacks_no_write`.

Waiting for a majority, as in Raft, would not be enough, because this store keeps serving with any
two surviving peers.

In the second case, a missing peer may be alive but unreachable, and notice nothing. So the others
first begin a new *term*, which is named after its tick, and **all of them** write it to their
disks. Replies from different terms do not form a quorum. A peer that receives a later term stops
serving until it is admitted and gets its hand-over, like a restarted peer.

The peers of the earlier term can form a quorum again only if they admit a newcomer, or a peer with
an empty disk, while all others are unreachable. The group is then split, as after any long
partition. We accept this. Otherwise a last survivor could never resume, because it cannot
distinguish a crash from a partition.

The examples below assume quorums of two.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.protocol.ring import Ring
from ringscope.protocol.store.messages import GroupView, SavedView
from ringscope.protocol.store.roster import PeerRoster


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
    """What the members' saved views of the group show about resuming after an outage.

    Attributes:
        may_have_served: The absent peers that may have kept serving after the members went down.
        lacks_no_write: Whether every confirmed write is on the disk of a current member.
        wiped: The members that have lost their disks.
    """

    may_have_served: list[int]
    lacks_no_write: bool
    wiped: list[int]


class OutageRecovery:
    """Decides when one peer may serve again after an outage, from what all members last knew.

    `view` is this peer's last knowledge of the group, from its disk. It is None for an initial peer
    that starts for the first time.

    Attributes:
        patience: The number of silent ticks after which a peer is considered crashed.
        term: The latest known tick in which the group resumed without missing peers, or 0.
    """

    def __init__(
        self, peer: int, view: GroupView | None, roster: PeerRoster, patience: int
    ) -> None:
        self.roster, self.patience = roster, patience
        self._peer, self._view = peer, view or SavedView()
        self.term = self._view.term if isinstance(self._view, SavedView) else 0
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
        """Return this peer's view of the group, to be sent to a peer whose ring is `ring`.

        The view's record of hand-overs (`met`) omits the members of `ring`, because the receiver
        contacts those anyway.
        """
        if self._report is None or self._report[0] is not ring:
            met = {peer: self._met[peer] for peer in sorted(self._met.keys() - ring.listed)}
            self._report = ring, replace(self._view, met=met)
        return self._report[1]

    def note_ring(self, now: int, ring: Ring, is_whole: bool) -> None:
        """Record that this peer was in the group with `ring` until tick `now`.

        `is_whole` is true if the peer serves all its ranges.
        """
        view = replace(self._view, tick=now, ring=ring, ring_term=self.term, is_witness=True)
        if is_whole and len(ring.members) >= self.roster.smallest_group:
            # While a forgotten peer is listed, no new replica has taken its place.
            whole_at = now if ring.listed <= self.roster.peers else view.whole_at
            view = replace(view, whole_at=whole_at, is_wiped=False)
        self._view, self._found, self._report, self._idle_term = view, None, None, None

    def note_hand_over(self, now: int, peer: int) -> None:
        """Record that this peer has handed ranges over to `peer` in tick `now`.

        After an outage, this shows that `peer` may have served, even if no saved list includes it.
        """
        self._met[peer] = now
        if self._report is None or peer not in self._report[0].listed:
            self._report = None
        if self._found and peer not in self._found[0].listed:
            self._found = None

    # --- the replies of a round -------------------------------------------------------------

    def begin_round(self) -> None:
        """Discard the views that other peers have sent so far."""
        self._views, self._found = {}, None

    def hear(self, peer: int, view: GroupView | None) -> None:
        """Record the saved `view` of the group that `peer` has sent.

        None means that `peer` is an accepted member, and discards any earlier view from it.
        """
        if view is None:
            self._views.pop(peer, None)
        elif self._views.get(peer) is view:
            return
        else:
            self._views[peer] = view
        self._found = None

    def note_all_replied(self) -> None:
        """Record that all members have replied, and that none of them lets this peer resume."""
        if self._idle_term is None:
            self._idle_term = self.term

    def note_new_members(self) -> None:
        """Record that a member has joined, been removed or restarted."""
        self._idle_term = None

    # --- the decisions ----------------------------------------------------------------------

    def wait(self, ring: Ring, since: int) -> OutageWait:
        """Return which absent peers to wait for. Call this once all members of `ring` have replied.

        Even if it is safe to resume without them, they get `patience` ticks to come back. That time
        counts from the tick `since`, in which the ring or the term last changed.
        """
        found = self._find(ring)
        if not found.may_have_served or (found.lacks_no_write and self._began_term_together):
            return OutageWait()
        ends_at = since + self.patience if found.lacks_no_write else None
        return OutageWait(found.may_have_served, found.wiped, ends_at)

    def looks_lasting(self, ring: Ring) -> bool:
        """Return whether the outage will probably last, judging by the replies so far.

        That is the case if enough peers for a quorum are absent, and some absent peer may have
        served after the members of `ring`.
        """
        if self.roster.count_absent(ring) < self.roster.smallest_group:
            return False
        return bool(self._find(ring).may_have_served)

    @property
    def _began_term_together(self) -> bool:
        """Whether all current members were present when the current term began.

        A new term shuts out the peers that are absent. But a term that only one member brings along
        does not. Suppose peers 1 and 2 begin term 70, and peer 2 then restarts and reaches only
        peer 3. Peer 1 still serves in term 70, so peers 2 and 3 need a later term.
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
        last_term = max(map(_ring_term, views.values()))
        current = {peer: view for peer, view in views.items() if _ring_term(view) == last_term}
        # A list can briefly lack a newcomer or a suspected peer, so we use all recent lists.
        since = max(view.tick for view in current.values()) - self.patience
        last, has_served = self._last_members(views.values(), since)
        wiped = sorted(peer for peer, view in views.items() if view.is_wiped)
        was_forgotten = any(view.ring and not was_admitted(view) for view in views.values())
        is_known = has_served and not (wiped or was_forgotten)
        needed = self._count_needed(views.values())
        lacks_no_write = self._lacks_no_write(ring, len(wiped), last, current, needed)
        return Findings(self._may_have_served(ring, last, is_known), lacks_no_write, wiped)

    def _last_members(self, views: Collection[GroupView], since: int) -> tuple[set[int], bool]:
        """Return the peers that, according to `views`, may have served after the tick `since`.

        These are the peers that were listed or got a hand-over after that tick. The second result
        is true if one of those member lists was long enough for a quorum.
        """
        recent = {id(view.ring): view.ring for view in views if view.ring and view.tick > since}
        lists = recent.values()
        last = {peer for view in views for peer, tick in view.met.items() if tick > since}
        last.update(*(ring.listed for ring in lists))
        return last, any(len(ring.members) >= self.roster.smallest_group for ring in lists)

    def _may_have_served(self, ring: Ring, last: set[int], is_known: bool) -> list[int]:
        """Return the peers outside `ring` that may have kept serving after its members went down.

        `last` are the last members according to the saved views. `is_known` says whether those
        views can be trusted.

        Normally the result is the absent part of `last`, because any later peer was admitted by one
        of them and so appears in a view. If peers 4 and 5 crash at tick 40, and peers 1 to 3 at
        tick 100, these three can resume on their own.

        If `is_known` is false or a `last` member is out of service, the result is every absent peer
        in service. For example:

        - A view is lost. Peer 3 may have outlived peers 1 and 2, continued with peer 4, and then
          lost its disk, left, or been forgotten.
        - A forgotten member is back. Peers 4 and 5 may have resumed because it was forgotten.
        - The last list is too short for a quorum. If peer 1 was left alone, peers 2 and 3 may have
          resumed without it later.
        """
        roster = self.roster.peers
        return sorted((last if is_known and last <= roster else roster) - ring.listed)

    def _count_needed(self, views: Collection[GroupView]) -> int:
        """Return how many members with complete data are needed to resume without absent peers.

        This is a quorum, but at most the number of `views` whose peer has ever been in the group,
        and at least 1. Suppose peers 1 and 2 have long been the only peers, and after an outage
        peer 1 reaches only the newcomer 4. Peer 4 has never served, so peer 1 is enough.
        """
        return max(1, min(self.roster.smallest_group, sum(bool(view.ring) for view in views)))

    def _lacks_no_write(
        self, ring: Ring, wiped: int, last: set[int], views: Mapping[int, GroupView], needed: int
    ) -> bool:
        """Return whether every confirmed write is certain to be on the disk of a member of `ring`.

        This requires all of the following:

        - `ring` has enough members for a quorum.
        - The absent peers and the `wiped` members without disks are together fewer than a quorum. A
          quorum stored each write, so one holder is left.
        - At least `needed` members have served all their ranges since a peer was last taken out of
          service, according to their `views`. So have all present members of the `last` group. A
          removed peer does not count as absent, so its copies must have been replaced.
        """
        roster = self.roster
        unaccounted = roster.count_absent(ring) + wiped
        whole_at = {peer: view.whole_at for peer, view in views.items()}
        whole = {peer for peer in ring.members if whole_at.get(peer, -1) > roster.thinned}
        have_served = len(whole) >= needed and last & ring.listed <= whole
        return have_served and unaccounted < roster.smallest_group <= len(ring.members)


def was_admitted(view: GroupView) -> bool:
    """Return whether the peer that saved `view` has been accepted by the group since it joined."""
    return isinstance(view, SavedView) and view.is_witness


def _ring_term(view: GroupView) -> int:
    return view.ring_term if isinstance(view, SavedView) else 0


#: An alias for code written against release 0.9.
Recovery = OutageRecovery
