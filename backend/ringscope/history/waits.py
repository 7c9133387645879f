"""Waits: for whom the store waits, and what a person can do about it."""

from collections.abc import Callable, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Literal, NamedTuple

import msgspec

from ringscope.events import AnyEvent, PeerFailed, PeerLeaving, WaitChanged, WaitReason
from ringscope.faults.network import Cut, Split
from ringscope.faults.peers import Pause
from ringscope.history.presence import Presence
from ringscope.phrasing import name_peers, peer_set, pronoun, verb
from ringscope.scenario import Scenario

if TYPE_CHECKING:
    from ringscope.history.properties.obstacles import Obstacle

#: In larger groups it takes too long to find out whether cuts have left any peer a quorum.
_MAX_COMPARED = 20


class Cure(msgspec.Struct, frozen=True, gc=False):
    """The actions `lines`, which together end a wait; `line` is the first of them.

    risk: what may be lost by them, if anything.
    """

    title: str
    line: str
    risk: str = ""
    lines: tuple[str, ...] = ()

    @classmethod
    def of(cls, title: str, lines: Sequence[str], risk: str = "") -> "Cure":
        """Return the cure that consists of `lines`."""
        return cls(title, lines[0], risk, tuple(lines))


class Wait(NamedTuple):
    """The store answers some clients only when it hears from the peers `awaited`.

    reason: as in `WaitChanged`, or `quorum` if too few peers run or reach each other.
    down: the crashed peers that have to come back or be forgotten.  After an outage these are all,
    since the disk of an awaited peer may show that another one has served later.
    can_forget: whether the store can go on without them.
    wiped: peers that are back without their disks, and so cannot stand in for the awaited.
    ends_at: the tick in which the store goes on without the awaited; None: it does not by itself.
    paused: peers that have to resume; is_cut: other faults are in the way.
    """

    awaited: Sequence[int]
    reason: WaitReason | Literal["quorum"]
    down: Sequence[int]
    can_forget: bool
    wiped: Sequence[int] = ()
    ends_at: int | None = None
    paused: Sequence[int] = ()
    is_cut: bool = False

    @property
    def statement(self) -> str:
        """Whom it waits for and why, in a sentence."""
        why = {
            "outage": ", which may have newer copies",
            "hand-over": " to hand keys over",
            "quorum": f": too few peers are {'in reach' if self.is_cut else 'left'} for a quorum",
        }
        text = f"The store waits for {peer_set(self.awaited)}{why[self.reason]}"
        if not self.wiped:
            return f"{text}."
        disks = verb(len(self.wiped), "its disk", "their disks")
        return f"{text}, since {peer_set(self.wiped)} came back without {disks}."

    @property
    def cures(self) -> tuple[Cure, ...]:
        """What ends the wait, the harmless first."""
        if self.ends_at is not None:
            return ()
        steps = self._steps(name_peers)
        title = " and ".join(words for words, _ in steps).capitalize()
        harmless = Cure.of(title, [line for _, some in steps for line in some])
        if not (lines := self._forgetting):
            return (harmless,)
        whom = name_peers(self.down)
        risk = f"The writes that only {whom} {verb(len(self.down), 'has', 'have')} are lost."
        return harmless, Cure.of(f"Go on without {whom}", lines, risk)

    @property
    def advice(self) -> str:
        """The `cures` in a sentence."""
        if self.ends_at is not None:
            return f"No cure is needed: the store goes on by itself at tick {self.ends_at}."
        steps = [f"{words} ({_abridge(lines)})" for words, lines in self._steps(self._refer_to)]
        text = " and ".join(steps)
        if lines := self._forgetting:
            lose = f"lose the writes that only {verb(len(lines), 'it has', 'they have')}"
            text += f", or go on without {pronoun(self.down)} ({_abridge(lines)}) and {lose}"
        return f"{text[0].upper()}{text[1:]}."

    def _steps(self, name: Callable[[Sequence[int]], str]) -> list[tuple[str, list[str]]]:
        """Return the parts of the harmless cure, each in words and in lines."""
        steps = []
        if self.is_cut:  # `HEAL` also ends pauses
            steps.append(("heal the network", ["HEAL"]))
        elif self.paused:
            steps.append((f"resume {name(self.paused)}", [f"RESUME {p}" for p in self.paused]))
        if self.down:
            steps.append((f"restart {name(self.down)}", [f"RESTART {p} KEEP" for p in self.down]))
        return steps

    @property
    def _forgetting(self) -> tuple[str, ...]:
        """The lines that go on without the crashed peers; none if that would not end the wait."""
        is_enough = self.can_forget and not (self.paused or self.is_cut)
        return tuple(f"FORGET {peer}" for peer in self.down if is_enough)

    def _refer_to(self, peers: Sequence[int]) -> str:
        return pronoun(peers) if [*peers] == [*self.awaited] and not self.wiped else peer_set(peers)


def _abridge(lines: Sequence[str]) -> str:
    return verb(len(lines), lines[0], f"{lines[0]} and so on")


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

    def wait(self, obstacles: Sequence["Obstacle"]) -> Wait | None:
        """Return the wait of the store; `obstacles`: those of the run so far."""
        scenario, active = self._scenario, [one for one in obstacles if one.incident.ended is None]
        # A fault with an end needs no cure.
        endless = [
            one for one in active if one.incident.fault and one.incident.fault.end_tick is None
        ]
        paused = {one.incident.peer for one in endless if isinstance(one.incident.fault, Pause)}
        cuts = [one for one in endless if isinstance(one.incident.fault, Cut | Split)]
        needed = self.quorum(max(scenario.read_quorum, scenario.write_quorum))
        side = _largest_side(self.roster - self.crashed - paused, cuts, needed)
        if len(side) < needed:
            return self.wait_for(sorted(self.roster - side), "quorum", active)
        reports = (one for one in self._reported.values() if one.peer not in paused)
        # A peer that waits after an outage hands nothing over, so it knows the deeper reason.
        for one in sorted(reports, key=lambda one: one.reason != "outage"):
            # A peer that has just restarted, or been forgotten, is awaited only for a few ticks.
            awaited = [p for p in one.awaited if p in (self.roster if active else self.crashed)]
            if awaited:
                return self.wait_for(awaited, one.reason, active)._replace(wiped=one.wiped)
        return None

    def wait_for(
        self,
        awaited: Sequence[int],
        reason: WaitReason | Literal["quorum"],
        obstacles: Sequence["Obstacle"] = (),
    ) -> Wait:
        """Return the wait for these peers, among active `obstacles`."""
        down = self.crashed.intersection(awaited) if reason == "hand-over" else self.crashed
        faults = [one.incident.fault for one in obstacles]
        paused = {one.peer for one in faults if isinstance(one, Pause)}
        # Loss and delay are in the way only if they have kept a running peer from being heard.
        is_unheard = not (self.crashed | paused).issuperset(awaited)
        is_cut = any(
            not isinstance(fault, Pause) and (is_unheard or not (one.loss or one.delay))
            for one, fault in zip(obstacles, faults, strict=True)
        )
        can_forget = self._scenario.rules > 7 and bool(self.running)
        return Wait(awaited, reason, sorted(down), can_forget, paused=sorted(paused), is_cut=is_cut)


def _largest_side(peers: set[int], cuts: Sequence["Obstacle"], enough: int) -> set[int]:
    """Return the most `peers` that one of them can reach, itself included, or `enough` of them."""
    if not cuts or len(peers) > _MAX_COMPARED:
        return peers
    largest: set[int] = set()
    for one in sorted(peers):
        reached = (p for p in peers if p == one or not any(c.is_between(one, p) for c in cuts))
        largest = max(largest, set(islice(reached, enough)), key=len)
        if len(largest) == enough:
            break
    return largest
