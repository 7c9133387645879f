"""Hand-over, which decides when a new replica may start to answer requests.

A new replica that answered at once could miss the latest write. So a peer *serves* a range of the
ring only after **every member that may have served it** has handed it over. To hand over a range is
to agree on its new replica set, and to send all copies and promises in it. This one rule covers any
number of joins, leaves, crashes and restarts.

As a result, a key never has more serving replicas than a replica set has members, and each of them
started with everything that the others had stored. So any two quorums overlap, even those of an old
and a new replica set. Replicas that stay continue to serve meanwhile. This is the reconfiguration
of RAMBO (Lynch and Shvartsman), except that it waits for all old replicas that are still listed,
not just for a quorum. A key therefore survives as long as one holder does.

A peer that serves a range can name all others that may serve it, because each later one needed its
hand-over. If no such peer is left, the new replica sends its request to every member. That is safe
only if its member list includes all serving peers. We then say that it *knows the group*. A peer
that starts late knows the group once it has a reply from a *sponsor*, which is a peer that knows
the group itself. If there is no sponsor, `recovery` decides.

The link to a listed peer may be cut, so unanswered requests are also relayed by other members.

The `State` of a peer changes like this:

    from         to           when
    SEEKING      TAKING_OVER  a sponsor has replied
    SEEKING      RECOVERING   all members have replied, and none is a sponsor
    RECOVERING   TAKING_OVER  `recovery` allows it, or a member has become a sponsor
    RECOVERING   SEEKING      a new round begins
    TAKING_OVER  SERVING      the last pending range is handed over
    SERVING      TAKING_OVER  its ring gives it a new range
    any          SEEKING      it receives a later term (see `recovery`)

Invariants:

- A peer serves its ranges of the ring, except `pending`. After the store is founded, only
  `_take_over` starts to serve a range, and only if the peer knows the group.
- A peer hands over a range only if its ring and the requester's agree on the replica set.
- Replies count only within one *round*. A new round begins whenever copies may have moved.
- A peer that knows the group does so in the latest term that it has received.
"""

from collections.abc import Callable, Iterable, Sequence
from enum import Enum, auto

from ringscope.events import WaitChanged, WaitReason
from ringscope.protocol.ranges import NOWHERE, Ranges
from ringscope.protocol.ring import ReplicaSet, Ring, key_position
from ringscope.protocol.store.coordinator import NEVER, RESEND_TICKS
from ringscope.protocol.store.messages import (
    GroupView,
    HandOverReply,
    HandOverRequest,
    Incarnations,
    Relay,
    SavedMembers,
    SendMessage,
    TermNotice,
)
from ringscope.protocol.store.recovery import OutageRecovery, OutageWait

#: The number of members that are asked to relay a request each time it is repeated.
RELAYS = 4
#: In a larger group, only the first member contacts all others during a long outage.
MANY_MEMBERS = 20


class State(Enum):
    """A peer's progress towards serving all its ranges of the ring."""

    #: The peer does not know the group. It serves nothing, and waits for replies.
    SEEKING = auto()
    #: All contacted members have replied, but the peer still does not know the group.
    RECOVERING = auto()
    #: The peer knows the group, and serves the ranges that are not pending.
    TAKING_OVER = auto()
    #: The peer serves all its ranges.
    SERVING = auto()


class HandOver:
    """Tracks which ranges of the ring one peer may serve, and fetches its new ranges.

    The peer serves a new range only after the previous replicas have sent it their data.

    Args:
        incarnation: The tick in which the peer started, or 0 if the store was not in use yet.
        recovery: Decides when the peer may serve again after an outage.
        emit: Called with an event to report a long wait for other peers, and the end of that wait.
    """

    def __init__(
        self, peer: int, incarnation: int, recovery: OutageRecovery,
        emit: Callable[[WaitChanged], None],
    ) -> None:  # fmt: skip
        self.ring: Ring | None = None
        #: Ranges that `ring` gives to this peer, but that it does not serve yet.
        self.pending = NOWHERE
        #: Whether its member list derives from that of the group that serves in this term.
        self.knows_group = False
        #: Newly listed members that may be in an earlier term, with the tick of the next notice.
        self.uninformed: dict[int, int] = {}
        self.recovery = recovery
        #: The awaited peers and the peers without disks, as of the last `WaitChanged` event.
        self._reported: tuple[Sequence[int], Sequence[int]] = (), ()
        self._peer, self._emit = peer, emit
        #: The tick of the last change of its ring or term.
        self._changed_at = 0
        #: While recovering, the tick of the next check whether a neighbour knows the group.
        self._poll_at = NEVER
        #: The latest known incarnation of each peer. The default is 0.
        self._incarnations = {peer: incarnation}
        self._replica_sets: dict[ReplicaSet, Incarnations] = {}
        #: For each member, the ranges of this peer that it may still serve by an outdated ring.
        self._displaced: dict[int, Ranges] = {}
        self._begin_round(0)

    def _begin_round(self, now: int) -> None:
        """Start requesting the pending ranges from scratch, and discard all replies so far.

        Copies may have moved to a peer that has already replied. Suppose peer 1 replies at tick 50
        without a key. Peer 2 then passes the key to peer 1, and leaves at tick 52. According to the
        old reply, no peer would have the key.
        """
        #: The tick in which the round began. Replies echo it.
        self._round = now
        #: For each peer, the ranges that it has handed over, and the tick of the last request to
        #: it.
        self._received: dict[int, Ranges] = {}
        self._asked: dict[int, int] = {}
        #: For each peer, the tick of the oldest request that it has not answered.
        self._silent_since: dict[int, int] = {}
        #: Ranges for which a peer that serves them has named all peers that may serve them.
        self._vouched = NOWHERE
        #: Peers that have replied, but list members that this one does not.
        self._know_more: set[int] = set()
        #: The ranges that each peer has yet to hand over. None means that `_ask` must recompute it.
        self._awaited: dict[int, Ranges] | None = None
        #: Whether this peer lets the first member contact all others. See `_should_defer`.
        self._defers = False
        self.recovery.begin_round()

    @property
    def state(self) -> State:
        """The peer's progress towards serving all its ranges."""
        if self.knows_group:
            return State.TAKING_OVER if self.pending else State.SERVING
        have_all_replied = self._awaited is not None and not self._awaited
        return State.RECOVERING if have_all_replied else State.SEEKING

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        waits = self._changed_at, self._silent_since, self._reported, self._poll_at, self._defers
        return self._hashed(self.recovery), waits, self.uninformed

    def _hashed(self, memory: object) -> object:
        group = self.ring, self.knows_group, memory, self._incarnations, self._displaced
        replies = self._received, self._vouched, sorted(self._know_more)
        return self.pending, group, self._round, self._asked, replies

    # --- serving ----------------------------------------------------------------------------

    def replica_set(self, key: str) -> Incarnations:
        """Return the replicas of `key` with their incarnations, if this peer serves the key.

        Otherwise the result is empty.
        """
        if self.ring is None or (self.pending.bounds and key_position(key) in self.pending):
            return {}
        replicas = self.ring.replicas(key)
        found = self._replica_sets.get(replicas)
        if found is None:
            found = {peer: self._incarnation(peer) for peer in replicas if self._peer in replicas}
            self._replica_sets[replicas] = found
        return found

    def _incarnation(self, peer: int) -> int:
        """Return a number that grows whenever `peer` is known to have restarted.

        It is the peer's start tick, or the current *term* if that is later. A term is the tick in
        which the group resumed without missing peers, and counts as a restart of all peers. Suppose
        peer 1 is paused while peers 2 and 3 begin term 70. Peer 1 then replies as incarnation 0,
        but peer 2 lists it as 70. So a coordinator never counts their replies together.
        """
        started, term = self._incarnations.get(peer, 0), self.recovery.term
        return started if started > term else term  # This is faster than max().

    def keeps_promises(self, voters: Incarnations) -> bool:
        """Return whether this peer may store a write that the replicas `voters` promised to accept.

        It may if it gave such a promise itself. Otherwise all voters must still be members, and
        must not have restarted.

        Suppose peers 1 and 2 promise a key to a create at tick 40, and peer 2 then loses its disk.
        Peers 2 and 3 could promise the key to a second create, so peer 3 must no longer confirm the
        first one.
        """
        has_promised = voters.get(self._peer) == self._incarnation(self._peer)
        if has_promised:
            return True
        listed = self.ring.listed if self.ring else ()
        return all(peer in listed and self._incarnation(peer) <= voters[peer] for peer in voters)

    def awaited(self, key: str) -> list[int]:
        """Return the peers that have yet to hand over the range with `key` to this peer."""
        position = key_position(key)
        return sorted(peer for peer, ranges in (self._awaited or {}).items() if position in ranges)

    def missing(self) -> list[int]:
        """Return the absent peers that keep this peer from serving after an outage.

        They may have served while this peer was down, and so may have newer copies.
        """
        return list(self.outage_wait().missing)

    def outage_wait(self) -> OutageWait:
        """Return which absent peers this peer waits for after an outage, and until when.

        The result is empty unless the state is `RECOVERING`.
        """
        if self.ring is None or self.state is not State.RECOVERING:
            return OutageWait()
        return self.recovery.wait(self.ring, self._changed_at)

    def view(self, now: int) -> GroupView:
        """Return this peer's knowledge of the group as of tick `now`, to be saved on its disk."""
        self._note_ring(now)
        return self.recovery.view()

    def _note_ring(self, now: int) -> None:
        if self.knows_group and self.ring:
            self.recovery.note_ring(now, self.ring, not self.pending)

    # --- changes of the group ---------------------------------------------------------------

    def found(self, ring: Ring, founding: Ring) -> None:
        """Start serving the new, empty store as one of its first peers (its founders).

        `founding` is the ring that the store starts with, and `ring` is this peer's own. Where they
        differ, this peer must still wait for the other replicas to hand the range over.
        """
        self.ring, self.knows_group, self._awaited = ring, True, None
        self.pending = ring.differences(founding, self._peer)

    def inherit_group(self, members: Iterable[int]) -> bool:
        """Return whether to accept the copies of a leaving peer. This is always true here.

        Older versions of the protocol override this method, and use the leaving peer's member list
        `members` to admit this peer. That is unsafe, because the list may be outdated.
        """
        return True

    def set_ring(self, now: int, ring: Ring) -> None:
        """Switch to `ring`. Lost ranges are no longer served, and new ranges become `pending`."""
        self._note_ring(now)
        old, self.ring, self._changed_at, me = self.ring, ring, now, self._peer
        owned, served = ring.ranges(me), old.ranges(me) - self.pending if old else NOWHERE
        changed = ring.differences(old, me) if old else owned
        if old and self._is_too_small(old):
            served, changed = NOWHERE, owned
        self.recovery.note_new_members()
        self._poll_at = NEVER
        if old and self.knows_group and self.recovery.term:
            # If the group continued without a peer and then lists it again, no member gains a
            # range. So no hand-over request would carry the term to that peer.
            informed = old.listed - self.uninformed.keys()
            self.uninformed = dict.fromkeys(sorted(ring.listed - informed), now)
        self.pending = owned - served
        if changed & self.pending or not ring.listed.issuperset(self._required_peers(old)):
            self._begin_round(now)
        if not self.pending:
            self._report(now, [], "hand-over")
        self._awaited = None
        if old and changed:
            self._displace(ring, ((p, held & changed) for p, held in old.shared_ranges(me).items()))
        self._displaced = {
            peer: kept
            for peer, ranges in self._displaced.items()
            if peer in ring.listed and (kept := ranges & owned)
        }

    def _is_too_small(self, ring: Ring) -> bool:
        """Return whether `ring` has too few members for a quorum.

        Other peers may be serving meanwhile. Suppose peer 3 is cut off, removes all others, and so
        takes over the whole ring without any hand-over. When it lists the others again, all its
        ranges must be handed over to it.
        """
        return len(ring.members) < self.recovery.roster.smallest_group

    def _required_peers(self, old: Ring | None) -> Iterable[int]:
        """Return the peers that must stay members for the replies received so far to remain valid.

        `old` is the ring before the current change.
        """
        return old.members if old and not self.knows_group else self._awaited or ()

    def _displace(self, ring: Ring, holders: Iterable[tuple[int, Ranges]]) -> None:
        """Remember former replicas that may still serve ranges which they have lost on `ring`.

        `holders` are pairs of a peer and the ranges that it may serve.

        Suppose peer 4 joins at tick 40, and the replicas of a key change from 1, 2, 3 to 4, 1, 2.
        Peer 3 may list peer 4 only at tick 45, and until then confirms writes together with peer 1.
        So peer 4 also needs a hand-over from peer 3, which is not a replica on the new ring.
        """
        for peer, ranges in holders:
            if ranges and peer != self._peer and (lost := ranges - ring.ranges(peer)):
                self._displaced[peer] = self._displaced.get(peer, NOWHERE) | lost

    def _holders(self, ring: Ring, ranges: Ranges) -> dict[int, Ranges]:
        """Return the other members that may serve some of `ranges`, each with its part of them."""
        holders: dict[int, Ranges] = {}
        for peer, held in (*ring.shared_ranges(self._peer).items(), *self._displaced.items()):
            if overlap := held & ranges:
                holders[peer] = holders.get(peer, NOWHERE) | overlap
        return holders

    def _note_incarnation(self, now: int, peer: int, incarnation: int) -> None:
        """Record the incarnation of a message's sender, and begin a new round if it has restarted.

        If a peer replied at tick 50 and restarted at tick 52, its reply is no longer valid. It has
        lost the member list on which both peers agreed, and perhaps its disk.
        """
        if incarnation > self._incarnations.get(peer, 0):
            self._incarnations[peer] = incarnation
            self._replica_sets = {}
            self.recovery.note_new_members()
            has_restarted_in_round = incarnation > self._round and peer in self._asked
            if has_restarted_in_round:
                self._begin_round(now)

    # --- terms ------------------------------------------------------------------------------

    def on_term(self, now: int, source: int, notice: TermNotice) -> TermNotice | None:
        """Switch to the term in `notice` if it is later. Return a reply if `source` wants one.

        A new term begins whenever the group resumes without some missing peers.
        """
        self._adopt_term(now, notice.term)
        if notice.term == self.recovery.term:
            self.uninformed.pop(source, None)
        return TermNotice(self.recovery.term) if notice.wants_reply else None

    def _adopt_term(self, now: int, term: int) -> None:
        """Switch to `term` if it is later than this peer's, and treat that like a restart.

        A later term means that the group has resumed without some peers, so local copies may be
        outdated. The peer stops serving, and requests all its ranges again.
        """
        if term <= self.recovery.term:
            return
        self._note_ring(now)
        self.recovery.term, self._changed_at, self._poll_at = term, now, NEVER
        self.knows_group, self.uninformed, self._replica_sets = False, {}, {}
        self.pending = self.ring.ranges(self._peer) if self.ring else NOWHERE
        self._begin_round(now)

    def _announce_term(self, now: int, send: SendMessage) -> int:
        """Send this peer's term to new members that may not have it. Return the next tick to do so.

        The term is the tick in which the group last resumed without some missing peers.
        """
        for peer, due in self.uninformed.items():
            if now >= due:
                self.uninformed[peer] = now + RESEND_TICKS
                send(peer, TermNotice(self.recovery.term, wants_reply=True))
        return min(self.uninformed.values(), default=NEVER)

    # --- handing over -----------------------------------------------------------------------

    def on_request(
        self, now: int, source: int, request: HandOverRequest
    ) -> HandOverReply | TermNotice | None:
        """Answer a new replica's request to hand over some ranges.

        Only ranges on which both rings agree are handed over. Suppose the newcomer 4 requests a key
        at tick 42, while peer 3 still lists itself as its replica. If peer 3 replied, it could
        confirm a write at tick 43 that is missing from its reply.

        Returns:
            A `HandOverReply`, to which the caller must add the copies and promises. A `TermNotice`
            if the requester is in an earlier term. None if there is nothing to hand over yet.
        """
        self._note_incarnation(now, source, request.incarnation)
        self._adopt_term(now, request.term)
        if request.term < self.recovery.term:
            return TermNotice(self.recovery.term)
        ring, their_ring = self.ring, request.ring
        if ring is None or (request.is_poll and not self.knows_group):
            return None
        ranges = request.ranges - their_ring.differences(ring, source)
        for peer, held in self._displaced.items():
            if peer not in their_ring.listed:  # The requester could not contact that peer.
                ranges -= held
        if not ranges:
            return None
        self.recovery.note_hand_over(now, source)
        return HandOverReply(
            request.round,
            self._incarnations[self._peer],
            ranges,
            served=(ranges & ring.ranges(self._peer)) - self.pending,
            displaced={p: part for p, held in self._displaced.items() if (part := held & ranges)},
            knows_more=ring is not their_ring and not ring.listed <= their_ring.listed,
            saved=None if self.knows_group else self._memory(their_ring),
        )

    def _memory(self, their_ring: Ring) -> GroupView | SavedMembers:
        return self.recovery.report(their_ring)

    # --- taking over ------------------------------------------------------------------------

    def on_reply(self, now: int, source: int, reply: HandOverReply) -> bool:
        """Record a reply to a hand-over request. Return whether the caller must store its copies.

        A reply is discarded in two cases:

        - It answers an earlier round of requests.
        - It names a former replica that is missing from this peer's member list. That replica may
          have the newest copy but cannot be contacted, so the requests start over.
        """
        self._note_incarnation(now, source, reply.incarnation)
        ring = self.ring
        is_of_round = reply.round == self._round and source in self._asked
        if ring is None or not is_of_round:
            return False
        can_ask_displaced = ring.listed.issuperset(reply.displaced)
        if not can_ask_displaced:
            self._begin_round(now)
            return False
        self._silent_since.pop(source, None)
        self._received[source] = self._received.get(source, NOWHERE) | reply.ranges
        self._vouched |= reply.served
        self._displace(ring, reply.displaced.items())
        if reply.knows_more:
            self._know_more.add(source)
        else:
            self._know_more.discard(source)
        self._hear(source, reply)
        self._awaited = None
        return True

    def _hear(self, source: int, reply: HandOverReply) -> None:
        """Use `reply` to decide whether this peer's member list is complete enough to serve.

        If `source` is an established member that vouches for the list, this sets `knows_group`. If
        `source` is recovering too, its saved view of the group is passed to `recovery`.
        """
        if not self.knows_group:
            assert not isinstance(reply.saved, SavedMembers)
            self.recovery.hear(source, reply.saved)
            self.knows_group = reply.is_of_sponsor

    def run_due(self, now: int, send: SendMessage) -> int:
        """Start serving the ranges that have been handed over, and request the remaining ones.

        Returns the tick in which this method must be called again.
        """
        ring, due = self.ring, self._announce_term(now, send)
        if ring is None or not self.pending:
            return due
        if not self.recovery.roster.is_founded:
            return now + 1
        if self._defers and not self._should_defer(ring):  # The roster has changed.
            self._awaited = None
        due = min(due, self._ask(now, ring, send))
        if self.state is State.RECOVERING:
            return self._recover(now, ring, send)
        self._poll_at = NEVER
        self._report_silence(now)
        return due

    def _recover(self, now: int, ring: Ring, send: SendMessage) -> int:
        """Resume serving after an outage if `recovery` allows it, or else keep waiting.

        Returns the tick of the next check.
        """
        recovery = self.recovery
        if not self._defers:
            recovery.note_all_replied()
        wait = self.outage_wait()
        if not wait.missing:
            self.knows_group, self._awaited = True, None
            return self.run_due(now, send)
        if wait.ends_at is not None and now >= wait.ends_at:
            self._adopt_term(now, max(now, recovery.term + 1))
            return self.run_due(now, send)
        if now - self._changed_at >= recovery.patience:
            self._report(now, wait.missing, "outage", wait.wiped)
        self._poll(now, ring, send)
        reports_at = self._changed_at + recovery.patience
        return min(self._poll_at, reports_at) if reports_at > now else self._poll_at

    def _poll(self, now: int, ring: Ring, send: SendMessage) -> None:
        """While waiting after an outage, check whether another member has resumed serving.

        The hand-over request is repeated to a few members, at growing intervals.
        """
        if now >= self._poll_at:
            request = self._request(self.pending, ring, is_poll=self._defers)
            neighbours = ring.shared_ranges(self._peer) or self._received
            for peer in [ring.first] if self._defers else neighbours:
                send(peer, request)
        elif self._poll_at != NEVER:
            return
        self._poll_at = now + max(RESEND_TICKS, now - self._changed_at)

    def _should_defer(self, ring: Ring) -> bool:
        """Return whether to contact only the first member, instead of all, during a long outage.

        This saves messages in a large group. If 180 of 300 peers are back and all contact each
        other, that takes 32,000 requests. Instead only the first member contacts all, and decides
        for the others when to resume.
        """
        is_follower = len(ring.members) > MANY_MEMBERS and self._peer != ring.first
        return is_follower and not self.knows_group and self.recovery.looks_lasting(ring)

    def _report_silence(self, now: int) -> None:
        """Emit `WaitChanged` if replies to this peer are long overdue, or have arrived at last."""
        since = now - 2 * self.recovery.patience
        if not self.pending:
            self._report(now, [], "hand-over")
        elif silent := [peer for peer, tick in self._silent_since.items() if tick <= since]:
            self._report(now, sorted(silent), "hand-over")

    def _report(
        self, now: int, awaited: Sequence[int], reason: WaitReason, wiped: Sequence[int] = ()
    ) -> None:
        if (wait := (tuple(awaited), tuple(wiped))) != self._reported:
            self._reported = wait
            self._emit(WaitChanged(now, self._peer, list(awaited), reason, tuple(wiped)))

    def _request(self, ranges: Ranges, ring: Ring, is_poll: bool = False) -> HandOverRequest:
        incarnation = self._incarnations[self._peer]
        return HandOverRequest(self._round, incarnation, ranges, ring, self.recovery.term, is_poll)

    def _ask(self, now: int, ring: Ring, send: SendMessage) -> int:
        """Start serving the ranges whose data has arrived, and request the data of the others.

        Returns the tick in which the next request must be repeated, or `NEVER`.
        """
        if self._awaited is None:
            self._awaited = self._take_over(ring)
            since = self._silent_since
            self._silent_since = {peer: since[peer] for peer in self._awaited if peer in since}
        asked = self._asked
        for peer, ranges in self._awaited.items():
            if peer not in asked or now - asked[peer] >= RESEND_TICKS:
                asked[peer] = now
                request = self._request(ranges, ring)
                send(peer, request)
                for relay in self._relays(now, ring, peer):
                    send(relay, Relay(self._peer, peer, request))
        return min((asked[peer] + RESEND_TICKS for peer in self._awaited), default=NEVER)

    def _relays(self, now: int, ring: Ring, peer: int) -> list[int]:
        """Return the members that should relay a repeated request to `peer`.

        The first request is not relayed. Each repetition uses the next `RELAYS` members.
        """
        late = now - self._silent_since.setdefault(peer, now) - RESEND_TICKS
        if late < 0:
            return []
        members = ring.members
        first = members.index(peer) + 1 + late // RESEND_TICKS * RELAYS
        candidates = (members[index % len(members)] for index in range(first, first + RELAYS))
        return [relay for relay in dict.fromkeys(candidates) if relay not in (peer, self._peer)]

    def _take_over(self, ring: Ring) -> dict[int, Ranges]:
        """Start serving the ranges whose data has arrived from all their previous replicas.

        Returns the peers that have yet to reply, each with the ranges to request from it.

        Usually a remaining replica of a range can name all its holders. But suppose peers 5, 6 and
        7 join at tick 40, and replace peers 1, 2 and 3 as the replicas of a key. None of the new
        replicas has the key, so they must send their requests to every member.
        """
        awaited: dict[int, Ranges] = {}
        waiting, self._defers = NOWHERE, False
        for peer, ranges in self._holders(ring, self.pending).items():
            if missing := ranges - self._received.get(peer, NOWHERE):
                awaited[peer] = missing
                waiting |= missing
        # No replica serves these ranges, so any member may have been the last to serve them. A peer
        # that is not admitted yet treats all its pending ranges in this way.
        if orphaned := self.pending - (self._vouched if self.knows_group else NOWHERE) - waiting:
            self._defers = self._should_defer(ring)
            members = [ring.first] if self._defers else ring.members
            # Replies from all members prove nothing while this peer's list is incomplete. Until it
            # has caught up, contact only the peers that list more members.
            for peer in sorted(self._know_more & ring.listed) or members:
                received = NOWHERE if peer in self._know_more else self._received.get(peer, NOWHERE)
                if peer != self._peer and (missing := orphaned - received):
                    awaited[peer] = awaited.get(peer, NOWHERE) | missing
                    waiting |= missing
            if not awaited and not self.knows_group:
                self.knows_group = self._is_last_group(ring)
        if self.knows_group and (taken := self.pending - waiting):
            self.pending = waiting
            self._displaced = {peer: held - taken for peer, held in self._displaced.items()}
        return awaited

    def _is_last_group(self, ring: Ring) -> bool:
        """Return whether the members of `ring` may resume after an outage without further waiting.

        Call this only after all of them have replied.
        """
        return not self.recovery.wait(ring, self._changed_at).missing
