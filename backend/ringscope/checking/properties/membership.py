"""The properties of the membership protocol: completeness, agreement and accuracy.

Member lists are compared by their hashes (`MembershipMatrix.rings`). So the cost of a tick depends
on the number of changes in it, and a tick without changes costs nothing.
"""

from operator import ne

import numpy as np

from ringscope.checking.history.membership_matrix import RingViews
from ringscope.checking.properties.property import (
    DISTURBANCES,
    IDLE,
    LivenessProperty,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.emulnet.effect import CUT
from ringscope.events import AnyEvent, MembersJoined, MembersRemoved, PeerStarted
from ringscope.simulation.faults.fault import NetworkFault


class _ListProperty(LivenessProperty):
    """A property of all member lists, checked when any of them has changed."""

    events = (MembersJoined, MembersRemoved, *DISTURBANCES)
    unit = "list"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._rings: RingViews | None = None
        self._problem: Verdict | None = None

    def cases(self, now: int) -> int:
        return len(self.context.presence.running)

    def find_problem(self, now: int) -> Verdict | None:
        rings = self.context.membership.rings()
        if rings is not self._rings:
            self._rings, self._problem = rings, self._compare(rings)
        return self._problem

    def _compare(self, rings: RingViews) -> Verdict | None:
        raise NotImplementedError


class Completeness(_ListProperty):
    """The running peers form one group, and each peer lists exactly the other running peers."""

    def check(self, now: int) -> Verdict:
        fix = self.context.scenario.capabilities.flawed_conditions.get(self.name)
        return unchecked(fix) if fix else super().check(now)

    def verdict_if_sound(self) -> Verdict:
        count = len(self.context.membership.rings().members)
        if self.context.lists_are_idle:
            return unchecked(IDLE)
        if count > 1:
            lists = f"lists exactly the other {count - 1:,}"
            return holds(count, f"Each of the {count:,} live members {lists}.")
        if count and self.context.presence.down:
            return holds(1, "The only live member lists no other peer.")
        return unchecked("There is only one peer." if count else "The group has no members.")

    def _compare(self, rings: RingViews) -> Verdict | None:
        pairs = zip(rings.members, rings.numbers, strict=True)
        wrong = [member for member, number in pairs if number != rings.expected]
        if not wrong:
            return self._find_outsider(rings)
        membership = self.context.membership
        observer = int(wrong[0])
        live = membership.live_members()
        listed = membership.listed[observer].copy()
        listed[observer] = True
        member = int(np.argmax(listed != live))
        if live[member]:
            text = f"does not list peer {member + 1}, a live member"
        elif not membership.up[member]:
            text = f"lists peer {member + 1}, which is down"
        else:
            state = "is leaving" if membership.leaving[member] else "has not joined yet"
            text = f"lists peer {member + 1}, which {state}"
        others = f" ({len(wrong):,} lists are wrong)" if len(wrong) > 1 else ""
        text = f"Peer {observer + 1} {text}{others}."
        peers = observer + 1, member + 1
        return Verdict("open", text, None, "unlisted" if live[member] else "still-listed", peers)

    def _find_outsider(self, rings: RingViews) -> Verdict | None:
        membership = self.context.membership
        running = membership.up & ~membership.leaving
        count = int(np.count_nonzero(running))
        if count < 2 or count == len(rings.members):
            return None
        if not rings.members:
            text = f"{count:,} peers are running, but they have formed no group."
            return Verdict("open", text, kind="no-group")
        outsider = int(np.argmax(running & ~membership.live_members()))
        text = f"Peer {outsider + 1} is running, but has not joined the group."
        return Verdict("open", text, kind="outsider", peers=(outsider + 1,))


class Agreement(_ListProperty):
    """All live members have the same ring."""

    def verdict_if_sound(self) -> Verdict:
        count = len(self.context.membership.rings().members)
        if count < 2:
            return unchecked("There are fewer than two live members.")
        if self.context.lists_are_idle:
            return unchecked(IDLE)
        return holds(count, f"All {count:,} live members have the same {self._noun}.")

    @property
    def _noun(self) -> str:
        return self.context.scenario.capabilities.words.member_list

    def _compare(self, rings: RingViews) -> Verdict | None:
        members, numbers, _ = rings
        different = dict.fromkeys(numbers)
        if len(different) < 2:
            return None
        pair = [members[numbers.index(number)] for number in list(different)[:2]]
        listed = self.context.membership.listed
        size, other_size = (int(np.count_nonzero(listed[peer])) + 1 for peer in pair)
        text = (
            f"There are {len(different):,} different {self._noun}s among {len(members):,} live "
            f"members. Peer {pair[0] + 1}'s {self._noun} has {size:,} members, and peer "
            f"{pair[1] + 1}'s {self._noun} has {other_size:,}."
        )
        return Verdict("open", text, None, "different-lists", (int(pair[0]) + 1, int(pair[1]) + 1))


class Accuracy(Property):
    """No live member is ever removed from a list.

    If the network loses or delays messages, a failure detector can only make such removals rare.
    Paused and unreachable peers count as alive, although no observer can distinguish them from
    crashed peers. A removal is allowed if the peer is leaving, or if it restarted within the last
    `T_CLEANUP` ticks, because the removal then refers to its previous incarnation.
    """

    events = (PeerStarted, MembersJoined, MembersRemoved)
    unit = "list"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._violation: Verdict | None = None
        self._has_entries = False  # Whether any peer has listed another peer.
        self._has_removals = False
        self._lists = 0  # The largest number of live members so far.
        self._started: dict[int, float] = {}  # The tick of each peer's last restart.

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerStarted(tick=tick, peer=peer):
                self._started[peer] = tick if peer in self._started else -np.inf
            case MembersJoined() if not self._has_entries:
                self._has_entries = any(map(ne, event.observers, event.members, strict=False))
            case MembersRemoved() if self._violation is None:
                self._has_removals = True
                self._check(event)

    def check(self, now: int) -> Verdict:
        if self._violation:
            return self._violation
        self._lists = max(self._lists, len(self.context.membership.rings().members))
        if not self._has_entries or self._lists < 2:
            return unchecked("No live member has listed another member.")
        if self.context.lists_are_idle and not self._has_removals:
            return unchecked(IDLE)
        return holds(
            self._lists,
            f"No live member was ever removed from any of the {self._lists:,} member lists.",
        )

    def cases(self, now: int) -> int:
        return max(self._lists, len(self.context.membership.rings().members))

    def _check(self, event: MembersRemoved) -> None:
        members = np.asarray(event.members, np.intp)
        alive = self.context.membership.live_members()[members - 1]
        pairs = [
            (int(event.observers[index]), int(members[index]))
            for index in np.flatnonzero(alive).tolist()
            if event.tick - self._started[int(members[index])] > self.context.scenario.t_cleanup
        ]
        if pairs:
            observer, member = pairs[0]
            text = (
                f"Peer {observer} removed peer {member} at tick {event.tick}, although peer "
                f"{member} was alive"
            )
            more = (
                f" There were {len(pairs):,} such removals in that tick." if len(pairs) > 1 else ""
            )
            why = self._reason(observer, member, event.tick)
            self._violation = Verdict(
                "violated", f"{text}{why}.{more}", None, "removed-alive", pairs[0]
            )

    def _reason(self, observer: int, member: int, tick: int) -> str:
        links = ((observer, member), (member, observer))
        active = self.context.faults_in_force(tick, tick)
        for incident in active:
            if isinstance(incident.action, NetworkFault) and all(
                incident.action.can_explain(CUT, *link, tick, incident.live) for link in links
            ):
                return ". The two peers were cut off from each other"
        faults = [incident.action.text for incident in active if incident.action]
        if not faults:
            return ""
        were = "was" if len(faults) == 1 else "were"
        return f". At that time, {' and '.join(faults)} {were} active"
