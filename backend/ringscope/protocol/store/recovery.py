"""Recovery: when a peer that has started late may take its member list for that of the group.

The peer knows the roster, its disk and its messages.  Usually it meets a *sponsor*, a peer that
knows the group, and that *admits* it; see `hand_over`.  After an outage there is none, and the
peers that are back go on as soon as the missing ones cannot have served without them.  That is so
in two cases:

- None is missing of the members that failed last (Skeen, 1985, "Determining the Last Process to
  Fail").  See `_may_have_served`.
- The missing ones are too few for a quorum.  Then they have confirmed nothing by themselves, and a
  peer that is back has every write and every promise on its disk.  See `_lacks_no_write`.

A majority, as in Raft, would not be enough: this store goes on with any two peers that survive.

In the second case a missing peer may be alive and out of reach, and notice nothing.  So the others
first begin a new *term*, named by its tick, and **all of them** write it to their disks.  Replies
of different terms form no quorum, and a peer that hears of a later term stops serving until it is
admitted and handed its ranges like a restarted one.

The peers of the earlier term become a quorum again only if they admit a newcomer or an empty disk
while all the others are out of reach.  That is a split group, as after any long partition.  To
prevent it, a last survivor could never go on, since it cannot tell a crash from a partition.

The examples below have quorums of two.
"""

from collections.abc import Collection, Mapping, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.protocol.ring import Ring
from ringscope.protocol.store.messages import GroupView, SavedView
from ringscope.protocol.store.roster import PeerRoster


class OutageWait(NamedTuple):
    """A peer serves nothing, since the `missing` ones may have served without it.

    wiped: the members that have lost their disks.
    ends_at: the tick in which it goes on without the missing; None: it does not by itself.
    """

    missing: Sequence[int] = ()
    wiped: Sequence[int] = ()
    ends_at: int | None = None


class Findings(NamedTuple):
    """What follows from the views of all members; see the methods of the same names."""

    may_have_served: list[int]
    lacks_no_write: bool
    wiped: list[int]


class OutageRecovery:
    """One peer's view of the group, and what the replies of a round have told it.

    view: from its disk; None: it is one of the first peers, and starts for the first time.
    patience: ticks of silence after which a peer counts as crashed.
    term: the latest one that it has heard of.
    """

    def __init__(
        self, peer: int, view: GroupView | None, roster: PeerRoster, patience: int
    ) -> None:
        self.roster, self.patience = roster, patience
        self._peer, self._view = peer, view or SavedView()
        self.term = self._view.term if isinstance(self._view, SavedView) else 0
        self._met = dict(self._view.met)
        #: By peer that has replied and does not know the group either: its view.
        self._views: dict[int, GroupView] = {}
        #: The term in which the present members first had all replied without knowing the group.
        self._idle_term: int | None = None
        #: Caches, since a peer that waits asks and is asked again and again.
        self._found: tuple[Ring, int, Findings] | None = None
        self._report: tuple[Ring, GroupView] | None = None

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        return self.view(), self._views, self._idle_term

    # --- the own view -----------------------------------------------------------------------

    def view(self) -> GroupView:
        """Return the view of this peer, as it is on its disk."""
        return replace(self._view, met=dict(self._met), term=self.term)

    def report(self, ring: Ring) -> GroupView:
        """Return the view for a peer with this `ring`, which asks its own members anyway."""
        if self._report is None or self._report[0] is not ring:
            met = {peer: self._met[peer] for peer in sorted(self._met.keys() - ring.listed)}
            self._report = ring, replace(self._view, met=met)
        return self._report[1]

    def note_ring(self, now: int, ring: Ring, is_whole: bool) -> None:
        """Note that this peer is in the group until `now`; is_whole: it serves all its ranges."""
        view = replace(self._view, tick=now, ring=ring, ring_term=self.term, is_witness=True)
        if is_whole and len(ring.members) >= self.roster.smallest_group:
            # While a forgotten peer is listed, no new replica has taken its place.
            whole_at = now if ring.listed <= self.roster.peers else view.whole_at
            view = replace(view, whole_at=whole_at, is_wiped=False)
        self._view, self._found, self._report, self._idle_term = view, None, None, None

    def note_hand_over(self, now: int, peer: int) -> None:
        """Note that `peer` may serve from now on, though it may not be on the last lists."""
        self._met[peer] = now
        if self._report is None or peer not in self._report[0].listed:
            self._report = None
        if self._found and peer not in self._found[0].listed:
            self._found = None

    # --- the replies of a round -------------------------------------------------------------

    def begin_round(self) -> None:
        """Forget the replies so far."""
        self._views, self._found = {}, None

    def hear(self, peer: int, view: GroupView | None) -> None:
        """Record the `view` in a reply of `peer`; None if `peer` knows the group."""
        if view is None:
            self._views.pop(peer, None)
        elif self._views.get(peer) is view:
            return
        else:
            self._views[peer] = view
        self._found = None

    def note_all_replied(self) -> None:
        """Note that all members have replied in the present term, and none has admitted it."""
        if self._idle_term is None:
            self._idle_term = self.term

    def note_new_members(self) -> None:
        """Note that a member has come, gone or restarted."""
        self._idle_term = None

    # --- the decisions ----------------------------------------------------------------------

    def wait(self, ring: Ring, since: int) -> OutageWait:
        """Return for whom to wait, now that all members of `ring` have replied.

        since: the tick of the last change of ring or term.  A missing peer that runs gets as much
        time from then on as a member gets before it is removed.
        """
        found = self._find(ring)
        if not found.may_have_served or (found.lacks_no_write and self._has_left_nobody_behind):
            return OutageWait()
        ends_at = since + self.patience if found.lacks_no_write else None
        return OutageWait(found.may_have_served, found.wiped, ends_at)

    def looks_lasting(self, ring: Ring) -> bool:
        """Return whether the replies so far show missing peers that are enough for a quorum."""
        if self.roster.count_absent(ring) < self.roster.smallest_group:
            return False
        return bool(self._find(ring).may_have_served)

    @property
    def _has_left_nobody_behind(self) -> bool:
        """Whether no missing peer can serve in the present term apart from the members.

        The members must have begun it together.  A term that one of them merely brings along is
        not enough.  Say peers 1 and 2 begin term 70, peer 2 restarts, and meets only peer 3.  Peer
        1 serves in term 70, so these two need a later one.
        """
        return self._idle_term is not None and self._idle_term < self.term

    def _find(self, ring: Ring) -> Findings:
        if self._found is None or self._found[:2] != (ring, self.roster.changes):
            views = {peer: self._views[peer] for peer in ring.members if peer in self._views}
            views[self._peer] = self.report(ring)
            self._found = ring, self.roster.changes, self._examine(ring, views)
        return self._found[2]

    def _examine(self, ring: Ring, views: Mapping[int, GroupView]) -> Findings:
        # A peer that the group went on without may have the latest tick, but not the latest term.
        last_term = max(map(_ring_term, views.values()))
        current = {peer: view for peer, view in views.items() if _ring_term(view) == last_term}
        # A list lacks a newcomer or a suspect for a while, so all the last ones count.
        since = max(view.tick for view in current.values()) - self.patience
        last, has_served = self._last_members(views.values(), since)
        wiped = sorted(peer for peer, view in views.items() if view.is_wiped)
        was_forgotten = any(view.ring and not was_admitted(view) for view in views.values())
        is_known = has_served and not (wiped or was_forgotten)
        needed = self._count_needed(views.values())
        lacks_no_write = self._lacks_no_write(ring, len(wiped), last, current, needed)
        return Findings(self._may_have_served(ring, last, is_known), lacks_no_write, wiped)

    def _last_members(self, views: Collection[GroupView], since: int) -> tuple[set[int], bool]:
        """Return the peers that were listed or handed a range after the tick `since`, and whether
        one of those lists was long enough for a quorum.
        """
        lists = {id(one.ring): one.ring for one in views if one.ring and one.tick > since}.values()
        last = {peer for one in views for peer, tick in one.met.items() if tick > since}
        last.update(*(one.listed for one in lists))
        return last, any(len(one.members) >= self.roster.smallest_group for one in lists)

    def _may_have_served(self, ring: Ring, last: set[int], is_known: bool) -> list[int]:
        """Return the peers outside `ring` that may have served after its members.

        Whoever served later was admitted by one of the `last` members, whose view would show it.
        So if peers 4 and 5 crash at tick 40 and peers 1 to 3 at tick 100, these three need nobody.

        Else the whole roster counts, since the last members are not known (`is_known`):

        - A view is lost.  Peer 3 may have outlived peers 1 and 2, gone on with peer 4, and then
          lost its disk.  Or it has left, or is forgotten.
        - A member was forgotten, and is back.  Peers 4 and 5 may have gone on for that very reason.
        - The last list is too short to have served.  If peer 1 was left alone, peers 2 and 3 may
          have gone on without it later.
        """
        roster = self.roster.peers
        return sorted((last if is_known and last <= roster else roster) - ring.listed)

    def _count_needed(self, views: Collection[GroupView]) -> int:
        """Return how many members must have served: a quorum, or all that have been in the group.

        Say peers 1 and 2 have long been the whole roster, and after an outage peer 1 meets the
        newcomer 4.  Peer 4 has never served, and need not have.
        """
        return max(1, min(self.roster.smallest_group, sum(bool(view.ring) for view in views)))

    def _lacks_no_write(
        self, ring: Ring, wiped: int, last: set[int], views: Mapping[int, GroupView], needed: int
    ) -> bool:
        """Return whether every confirmed write is on the disk of a member of `ring`.

        A quorum has stored such a write.  So it is enough that fewer peers are missing or `wiped`:
        if peers 1 and 2 confirm a write and peer 1 is missing, peer 2 must have kept its disk.

        A holder that is struck off the roster is not counted as missing.  If peer 2 is forgotten at
        tick 50, only peer 1 has that write until a new replica is handed the key.  So the `last`
        members must have served all their ranges since tick 50, and so must `needed` members.
        """
        roster = self.roster
        unaccounted = roster.count_absent(ring) + wiped
        whole_at = {peer: view.whole_at for peer, view in views.items()}
        whole = {peer for peer in ring.members if whole_at.get(peer, -1) > roster.thinned}
        have_served = len(whole) >= needed and last & ring.listed <= whole
        return have_served and unaccounted < roster.smallest_group <= len(ring.members)


def was_admitted(view: GroupView) -> bool:
    """Return whether the peer of `view` has been in the group since it was put on the roster."""
    return isinstance(view, SavedView) and view.is_witness


def _ring_term(view: GroupView) -> int:
    return view.ring_term if isinstance(view, SavedView) else 0


#: The name in release 0.9.
Recovery = OutageRecovery
