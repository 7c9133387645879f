"""Hand-over, which decides when a new replica may start to answer requests.

A new replica that answered at once could miss the latest write. So it first fetches the data from
**every member that may have served** its new range of keys. To *serve* a range is to answer
requests for it. An old replica *hands a range over* by agreeing on the new replica set and sending
its data. This one rule covers any number of joins, leaves, crashes and restarts.

Quorums of the old and the new replica set then overlap (see the manual's limits of the protocol).
Replicas that stay keep serving meanwhile. This is the reconfiguration of RAMBO (Lynch and
Shvartsman), but it waits for all old replicas in the member list, not just for a quorum. A key
therefore survives as long as one holder does.

Whom does the new replica ask? A peer that serves the range can name the others that may serve it.
If there is no such peer, the new replica asks every member. That is safe only if its member list
includes all serving peers. We then say that it *knows the group*. A peer that starts late knows the
group after a reply from a peer that does, its *sponsor*. Without a sponsor, `recovery` decides.

The link to a member may be cut, so unanswered requests are also relayed by other members.

The `State` of a peer changes like this:

    from         to           when
    SEEKING      TAKING_OVER  a sponsor has replied
    SEEKING      RECOVERING   all members have replied, and none is a sponsor
    RECOVERING   TAKING_OVER  `recovery` allows it, or a member has become a sponsor
    RECOVERING   SEEKING      the requests start over
    TAKING_OVER  SERVING      the last of its new ranges is handed over
    SERVING      TAKING_OVER  its ring gives it a new range
    any          SEEKING      it hears that the group has left peers behind (see `recovery`)

Invariants:

- Except at the store's start, only `_take_over` begins to serve a range, and it needs to know the
  group.
- A peer hands over a range only if its ring and the requester's agree on the replica set.
- Whenever copies may have moved, the requests start over in a new *round*. Old replies are ignored.
- A peer that hears of a later term (see `recovery`) no longer knows the group.
"""

from collections.abc import Callable, Iterable, Sequence
from enum import Enum, auto

from ringscope.events import WaitChanged, WaitReason
from ringscope.peers.ranges import NOWHERE, Ranges
from ringscope.peers.ring import ReplicaSet, Ring, key_position
from ringscope.peers.store.coordinator import NEVER, RESEND_TICKS
from ringscope.peers.store.messages import (
    GroupView,
    HandOverReply,
    HandOverRequest,
    Incarnations,
    Relay,
    SendMessage,
    TermNotice,
)
from ringscope.peers.store.recovery import OutageRecovery, OutageWait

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

    It answers requests for a new range only after the remaining old replicas have sent their data.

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
        self._peer = peer
        self._emit = emit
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
        """Discard the replies so far, and request the data for this peer's new ranges again.

        This is needed when copies may have moved to a peer that has already replied without them.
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
        """Whether the peer is seeking the group, recovering, fetching data, or fully serving."""
        if self.knows_group:
            return State.TAKING_OVER if self.pending else State.SERVING
        have_all_replied = self._awaited is not None and not self._awaited
        return State.RECOVERING if have_all_replied else State.SEEKING

    def state_for_hash(self) -> object:
        """Return the data that represents this object in the hash of a run's state."""
        group = self.ring, self.knows_group, self.recovery, self._incarnations, self._displaced
        replies = self._received, self._vouched, sorted(self._know_more)
        progress = self.pending, group, self._round, self._asked, replies
        waits = self._changed_at, self._silent_since, self._reported, self._poll_at, self._defers
        return progress, waits, self.uninformed

    # --- serving ----------------------------------------------------------------------------

    def replica_set(self, key: str) -> Incarnations:
        """Return the replicas of `key`, each with a number that grows when it restarts.

        The result is empty if this peer may not answer requests for the key.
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

        It also grows when the group leaves missing peers behind after an outage. So replies from
        before and after that event never count towards the same quorum.
        """
        started = self._incarnations.get(peer, 0)
        term = self.recovery.term
        return started if started > term else term  # This is faster than max().

    def keeps_promises(self, voters: Incarnations) -> bool:
        """Return whether this peer may store a write that the replicas `voters` agreed to accept.

        It may if it is a voter itself and has not restarted since. Otherwise each voter must still
        be a member and must not have restarted. A voter that is gone or has lost its disk no longer
        blocks conflicting writes, so two creates of one key could both succeed.
        """
        if self._peer in voters and voters[self._peer] == self._incarnation(self._peer):
            return True
        listed = self.ring.listed if self.ring else ()
        for peer, incarnation in voters.items():  # A generator would take twice as long.
            if peer not in listed or self._incarnation(peer) > incarnation:
                return False
        return True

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

        `founding` is the ring that the store starts with, and `ring` is this peer's own. Keys with
        other replicas on `founding` are served later, because those replicas may accept writes.
        """
        self.ring = ring
        self.knows_group = True
        self._awaited = None
        self.pending = ring.differences(founding, self._peer)

    def set_ring(self, now: int, ring: Ring) -> None:
        """Switch to `ring`. Keys that are new to this peer are not served until it has their data.

        Keys that it is no longer a replica of are not served from now on.
        """
        self._note_ring(now)
        old = self.ring
        self.ring = ring
        self._changed_at = now
        me = self._peer
        owned = ring.ranges(me)
        served = old.ranges(me) - self.pending if old else NOWHERE
        changed = ring.differences(old, me) if old else owned
        if old and self._is_too_small(old):
            served = NOWHERE
            changed = owned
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

        A peer with such a ring may be cut off and miss writes, so it must fetch its data again.
        """
        return len(ring.members) < self.recovery.roster.smallest_group

    def _required_peers(self, old: Ring | None) -> Iterable[int]:
        """Return the peers whose removal would force this peer to restart fetching its data.

        `old` is this peer's previous ring.
        """
        return old.members if old and not self.knows_group else self._awaited or ()

    def _displace(self, ring: Ring, holders: Iterable[tuple[int, Ranges]]) -> None:
        """Remember former replicas, so that this peer also fetches data from them.

        `holders` are (peer, key ranges) pairs. We keep the ranges that each peer has lost on
        `ring`. A peer that has not noticed the change yet may still accept writes for them.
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
        """Record the start tick `incarnation` of `peer`, to detect that it has restarted.

        If it restarted while we were fetching data from it, we start over. It has forgotten which
        replicas we agreed on, and may have lost its disk.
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
        """Adopt the term in `notice` if it is later. Return a reply if `source` wants one.

        A *term* is like an epoch. One begins when the group gives up waiting for missing peers.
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
        self.recovery.term = term
        self._changed_at = now
        self._poll_at = NEVER
        self.knows_group = False
        self.uninformed = {}
        self._replica_sets = {}
        self.pending = self.ring.ranges(self._peer) if self.ring else NOWHERE
        self._begin_round(now)

    def _announce_term(self, now: int, send: SendMessage) -> int:
        """Tell new members the current term (epoch), until they acknowledge it.

        A member with an older term may have stale data. Returns the tick in which to resend.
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
        """Answer a new replica's request for the data in some key ranges.

        A range is sent only if both peers compute the same replicas for it. Otherwise this peer
        could still accept writes that the new replica would miss.

        Returns:
            A `HandOverReply`, to which the caller must add the data. A `TermNotice` if the
            requester's term (epoch) is outdated. None if there is nothing to send yet.
        """
        self._note_incarnation(now, source, request.incarnation)
        self._adopt_term(now, request.term)
        if request.term < self.recovery.term:
            return TermNotice(self.recovery.term)
        ring = self.ring
        their_ring = request.ring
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
            saved=None if self.knows_group else self.recovery.report(their_ring),
        )

    # --- taking over ------------------------------------------------------------------------

    def on_reply(self, now: int, source: int, reply: HandOverReply) -> bool:
        """Record an old replica's reply with data. Return whether the caller must store that data.

        A reply is discarded in two cases:

        - It answers an outdated request.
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
        """Set `knows_group` if `reply` shows that this peer's member list can be trusted.

        If `source` is itself waiting after an outage, record what it remembers of the group.
        """
        if not self.knows_group:
            self.recovery.hear(source, reply.saved)
            self.knows_group = reply.is_of_sponsor

    def run_due(self, now: int, send: SendMessage) -> int:
        """Request the data for this peer's new keys from their old replicas, if that is due.

        Keys whose data has arrived are served from now on. Returns the tick of the next call.
        """
        ring = self.ring
        due = self._announce_term(now, send)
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
            self.knows_group = True
            self._awaited = None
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
        """While waiting after all peers were down, ask a few members whether they serve again.

        Their replies show their state. The interval between these requests grows.
        """
        if now >= self._poll_at:
            request = self._request(self.pending, ring, is_poll=self._defers)
            neighbours = ring.shared_ranges(self._peer) or self._received
            recipients = [ring.first] if self._defers else neighbours
            for peer in recipients:
                send(peer, request)
        elif self._poll_at != NEVER:
            return
        self._poll_at = now + max(RESEND_TICKS, now - self._changed_at)

    def _should_defer(self, ring: Ring) -> bool:
        """Return whether to let the lowest-numbered member decide when a long outage is over.

        This peer then contacts only that member, which saves messages in a large group. If 180
        restarted peers all contacted each other, that would take 32,000 requests.
        """
        is_follower = len(ring.members) > MANY_MEMBERS and self._peer != ring.first
        return is_follower and not self.knows_group and self.recovery.looks_lasting(ring)

    def _report_silence(self, now: int) -> None:
        """Emit an event if peers are very late in sending their data, or if that wait is over."""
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
        """Start serving the key ranges whose data has arrived, and request the missing data.

        Returns the tick in which to resend an unanswered request, or `NEVER`.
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
        """Start serving the key ranges whose data has arrived from the old replicas.

        Returns the peers that have yet to reply, each with the ranges to request from it. If no
        current replica serves a range, any member may have its data, so normally all are asked.
        """
        awaited: dict[int, Ranges] = {}
        waiting = NOWHERE
        self._defers = False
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
