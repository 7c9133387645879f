"""The detection property: a user's failure detector meets the time bounds that it declares."""

from dataclasses import dataclass, field

from ringscope.checking.properties.property import (
    DISTURBANCES,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.events import AnyEvent, MembersJoined, MembersRemoved, PeerFailed, PeerStarted
from ringscope.support.phrasing import seconds_of, were_checked


@dataclass
class _Crash:
    """A crash that the other peers have to detect.

    Attributes:
        observers: The peers that were live members at the crash and have not restarted since.
        removals: For each removal from a member list, how many ticks after the crash it happened.
    """

    peer: int
    tick: int
    observers: set[int]
    removals: list[int] = field(default_factory=list)


class Detection(Property):
    """A crashed peer is removed from one list, and then from all lists, within the time limits.

    The user's code declares two time limits. For example, some peer must remove a crashed peer from
    its member list within 10 ticks, and all peers must do so within 30. A missed limit stays a
    violation. A limit does not apply if the crashed peer restarts before it.
    """

    events = (MembersJoined, MembersRemoved, *DISTURBANCES)
    unit = "detection"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._first, self._all = context.scenario.capabilities.detects_within or (0, 0)
        self._pending: dict[int, _Crash] = {}  # By peer, until the bound for all lists has passed.
        self._detected: list[_Crash] = []
        self._violation: Verdict | None = None

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerFailed(peer=peer):
                live = self.context.membership.live_members().nonzero()[0] + 1
                self._pending[peer] = _Crash(peer, event.tick, set(live.tolist()))
            case PeerStarted(peer=peer):
                if crash := self._pending.pop(peer, None):
                    self._close(crash)
                for crash in self._pending.values():
                    crash.observers.discard(peer)
            case MembersRemoved():
                for member in map(int, event.members):
                    if crash := self._pending.get(member):
                        crash.removals.append(event.tick - crash.tick)

    def cases(self, now: int) -> int:
        return len(self._detected) + len(self._pending)

    def check(self, now: int) -> Verdict:
        listed = [crash for crash in self._pending.values() if self._observers_listing(crash)]
        urgent = min(listed, key=self._deadline, default=None)
        if urgent and self._deadline(urgent) <= now and not self._violation:
            self._violation = self._verdict_on(urgent, is_missed=True)
        if self._violation:
            return self._violation
        for crash in list(self._pending.values()):
            if crash.tick + self._all <= now:
                self._close(self._pending.pop(crash.peer))
        # Until the second bound, a late message may bring a crashed peer back into a list.
        self.looks_again = bool(self._pending)
        if urgent:
            self.open_until = self._deadline(urgent) - 1
            return self._verdict_on(urgent, is_missed=False)
        ends = [crash.tick + self._all for crash in self._pending.values()]
        self.open_until = min(ends, default=now) - 1
        return self._verdict_if_sound()

    def _seconds(self, ticks: int) -> str:
        return seconds_of(ticks, self.context.scenario.capabilities.tick_ms or 0)

    def _deadline(self, crash: _Crash) -> int:
        return crash.tick + (self._all if crash.removals else self._first)

    def _observers_listing(self, crash: _Crash) -> list[int]:
        """Return the peers that were live members at `crash`, and still list the crashed peer.

        Peers that have stopped or restarted since then are left out.
        """
        lists = self.context.membership
        listing = (lists.listed[:, crash.peer - 1] & lists.live_members()).nonzero()[0] + 1
        return [peer for peer in listing.tolist() if peer in crash.observers]

    def _close(self, crash: _Crash) -> None:
        if crash.removals and not self._observers_listing(crash):
            self._detected.append(crash)

    def _verdict_on(self, crash: _Crash, is_missed: bool) -> Verdict:
        observer = self._observers_listing(crash)[0]
        bound = self._seconds(self._deadline(crash) - crash.tick)
        if crash.removals:
            state = f"peer {observer} still lists peer {crash.peer}"
            step = "removing it from all lists"
        else:
            state = "no member has removed it yet"
            step = "the first removal"
        text = (
            f"Peer {crash.peer} crashed at tick {crash.tick}, and {state}. "
            f"The time limit for {step} is {bound}."
        )
        peers = observer, crash.peer
        return Verdict("violated" if is_missed else "open", text, None, "still-listed", peers)

    def _verdict_if_sound(self) -> Verdict:
        every = (*self._detected, *self._pending.values())
        times = [crash.removals for crash in every if crash.removals]
        if not times:
            return unchecked("No peer that was in a member list has crashed and stayed down.")
        first = self._seconds(max(removals[0] for removals in times))
        last = self._seconds(max(removals[-1] for removals in times))
        text = (
            f"In each checked crash, the peer was removed from at least one list within {first}, "
            f"and from all lists within {last}."
        )
        return holds(len(times), f"{text} {were_checked(len(times), self.unit)}")
