"""Waits: for whom the store waits, and what a person can do about it."""

from collections.abc import Sequence
from typing import Literal, NamedTuple

import msgspec

from ringscope.events import AnyEvent, PeerFailed, PeerLeaving, WaitChanged, WaitReason
from ringscope.history.presence import Presence
from ringscope.phrasing import peer_set, pronoun, verb
from ringscope.scenario import Scenario


class Cure(msgspec.Struct, frozen=True, gc=False):
    """An action that ends a wait or shortens it; `risk`: what may be lost by it, if anything."""

    title: str
    line: str
    risk: str = ""


class Wait(NamedTuple):
    """The store answers some clients only when it hears from the peers `awaited`.

    reason: as in `WaitChanged`, or `quorum` if too few peers run.
    down: those of them that have crashed; can_forget: whether the rules have `FORGET`.
    wiped: peers that are back without their disks, and so cannot stand in for the awaited.
    ends_at: the tick in which the store goes on without the awaited; None: it does not by itself.
    """

    awaited: Sequence[int]
    reason: WaitReason | Literal["quorum"]
    down: Sequence[int]
    can_forget: bool
    wiped: Sequence[int] = ()
    ends_at: int | None = None

    @property
    def statement(self) -> str:
        """Whom it waits for and why, in a sentence."""
        why = {
            "outage": ", which may have newer copies",
            "hand-over": " to hand keys over",
            "quorum": ": too few peers are left for a quorum",
        }
        text = f"The store waits for {peer_set(self.awaited)}{why[self.reason]}"
        if not self.wiped:
            return f"{text}."
        disks = verb(len(self.wiped), "its disk", "their disks")
        return f"{text}, since {peer_set(self.wiped)} came back without {disks}."

    @property
    def cures(self) -> tuple[Cure, ...]:
        """What helps, the harmless first; for one peer at a time."""
        if self.ends_at is not None:
            return ()
        if not self.down:
            return (Cure("Heal the network", "HEAL"),)
        peer = self.down[0]
        restart = Cure(f"Restart peer {peer}", f"RESTART {peer} KEEP")
        risk = f"The writes that only peer {peer} has are lost."
        forget = Cure(f"Go on without peer {peer}", f"FORGET {peer}", risk)
        return (restart, forget) if self.can_forget else (restart,)

    @property
    def advice(self) -> str:
        """The `cures` in a sentence."""
        lines, down = [one.line for one in self.cures], self.down
        if self.ends_at is not None:
            return f"No cure is needed: the store goes on by itself at tick {self.ends_at}."
        if not down:
            return f"Heal the network ({lines[0]}), so that the messages get through."
        them, more = pronoun(down), verb(len(down), "", " and so on")
        whom = peer_set(down) if len(down) < len(self.awaited) or self.wiped else them
        text = f"Restart {whom} ({lines[0]}{more})"
        if not self.can_forget:
            return f"{text}."
        lose = f"lose the writes that only {verb(len(down), 'it has', 'they have')}"
        return f"{text}, or go on without {them} ({lines[1]}{more}) and {lose}."


class WaitTracker:
    """Follows the waits that peers report.

    presence: must receive each event first; by default the tracker keeps one of its own.
    roster, running, crashed: as in `Presence`.
    """

    def __init__(self, scenario: Scenario, presence: Presence | None = None) -> None:
        self._has_own_presence = presence is None
        self._presence = peers = presence or Presence(scenario)
        self.roster, self.running, self.crashed = peers.roster, peers.running, peers.crashed
        self._scenario = scenario
        self._reported: dict[int, WaitChanged] = {}

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        if self._has_own_presence:
            self._presence.on_event(event)
        if isinstance(event, WaitChanged | PeerFailed | PeerLeaving):
            self._reported.pop(event.peer, None)
        if isinstance(event, WaitChanged) and event.awaited:
            self._reported[event.peer] = event

    def quorum(self, wanted: int) -> int:
        """Return a quorum of the scenario, or the size of the roster if that is less."""
        return min(wanted, len(self.roster))

    def wait(self, is_hindered: bool) -> Wait | None:
        """Return the wait of the store; `is_hindered`: whether a fault stops messages."""
        scenario, staying = self._scenario, len(self.roster - self.crashed)
        if self.crashed and staying < self.quorum(max(scenario.read_quorum, scenario.write_quorum)):
            return self.wait_for(sorted(self.crashed), "quorum")
        # A peer that waits after an outage hands nothing over, so it knows the deeper reason.
        for one in sorted(self._reported.values(), key=lambda one: one.reason != "outage"):
            # A peer that has just restarted, or been forgotten, is awaited only for a few ticks.
            awaited = [
                p for p in one.awaited if p in (self.roster if is_hindered else self.crashed)
            ]
            if awaited:
                return self.wait_for(awaited, one.reason)._replace(wiped=one.wiped)
        return None

    def wait_for(self, awaited: Sequence[int], reason: WaitReason | Literal["quorum"]) -> Wait:
        """Return the wait for these peers."""
        down = [peer for peer in awaited if peer in self.crashed]
        return Wait(awaited, reason, down, self._scenario.rules > 7)
