"""Determine which peers the store is waiting for, and suggest how a user can end the wait.

For example, after all peers have crashed, the store waits for those that may have newer copies. The
user can restart them, or go on without them and lose some writes.
"""

from collections.abc import Callable, Sequence
from itertools import islice
from typing import TYPE_CHECKING, Literal, NamedTuple

import msgspec

from ringscope.checking.history.presence import Presence
from ringscope.events import AnyEvent, PeerFailed, PeerLeaving, WaitChanged, WaitReason
from ringscope.simulation.faults.network import Cut, Split
from ringscope.simulation.faults.peers import Pause
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import ROSTER
from ringscope.support.phrasing import name_peers, peer_set, pronoun, verb

if TYPE_CHECKING:
    from ringscope.checking.properties.obstacles import Obstacle

#: Above this number of peers, it takes too long to check whether any peer can reach a quorum.
_MAX_PEERS_FOR_CUT_CHECK = 20


class Cure(msgspec.Struct, frozen=True, gc=False):
    """A suggested fix for a store that cannot answer because it is waiting for some peers.

    Attributes:
        line: The first of `lines`.
        risk: What the fix may lose, or an empty string if it is harmless.
        lines: The actions to inject, such as `RESTART 3 KEEP`.
    """

    title: str
    line: str
    risk: str = ""
    lines: tuple[str, ...] = ()

    @classmethod
    def of(cls, title: str, lines: Sequence[str], risk: str = "") -> "Cure":
        """Create a suggested fix from its action `lines`, which must not be empty."""
        return cls(title, lines[0], risk, tuple(lines))


class Wait(NamedTuple):
    """A state in which the store cannot answer some clients until the `awaited` peers respond.

    Attributes:
        reason: "outage" if the awaited peers may have newer data, "hand-over" if they must pass
            keys to new replicas, or "quorum" if too few peers are running or connected.
        down: The crashed peers that the user should restart. For a hand-over, these are the
            crashed ones in `awaited`. Otherwise they are all crashed peers.
        can_forget: Whether the user may instead drop the peers in `down` from the group.
        wiped: The peers that restarted without their disks, and so cannot replace the awaited ones.
        ends_at: The tick in which the store stops waiting by itself, or None if it never does.
        paused: The paused peers that must resume.
        is_cut: Whether a fault other than a pause, such as a partition, must be healed.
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
        """A sentence that says which peers the store waits for, and why."""
        why = {
            "outage": ", which may have newer copies",
            "hand-over": " to hand over keys",
            "quorum": f": too few peers are {'reachable' if self.is_cut else 'left'} for a quorum",
        }
        text = f"The store waits for {peer_set(self.awaited)}{why[self.reason]}"
        if not self.wiped:
            return f"{text}."
        disks = verb(len(self.wiped), "its disk", "their disks")
        return f"{text}, because {peer_set(self.wiped)} came back without {disks}."

    @property
    def suggested_fixes(self) -> tuple[Cure, ...]:
        """The suggested ways to end this wait, starting with the one that loses no data.

        The tuple is empty if the wait ends by itself.
        """
        if self.ends_at is not None:
            return ()
        steps = self._steps(name_peers)
        title = " and ".join(words for words, _ in steps).capitalize()
        harmless = Cure.of(title, [line for _, step_lines in steps for line in step_lines])
        if not (lines := self._forget_lines):
            return (harmless,)
        whom = name_peers(self.down)
        risk = f"Any write that is stored only on {whom} is lost."
        return harmless, Cure.of(f"Continue without {whom}", lines, risk)

    @property
    def advice(self) -> str:
        """A sentence that tells the user how to end this wait, or that it will end by itself."""
        if self.ends_at is not None:
            return (
                "You do not need to do anything: the store continues by itself at tick "
                f"{self.ends_at}."
            )
        steps = [f"{words} ({_abridge(lines)})" for words, lines in self._steps(self._refer_to)]
        text = " and ".join(steps)
        if lines := self._forget_lines:
            lose = (
                "lose any write that is stored only on "
                f"{verb(len(lines), 'this peer', 'these peers')}"
            )
            text += f", or continue without {pronoun(self.down)} ({_abridge(lines)}) and {lose}"
        return f"{text[0].upper()}{text[1:]}."

    def _steps(self, name: Callable[[Sequence[int]], str]) -> list[tuple[str, list[str]]]:
        """Return the steps that end this wait without data loss, as (description, action lines).

        `name` formats a list of peers for the description.
        """
        steps = []
        if self.is_cut:  # `HEAL` also ends pauses
            steps.append(("heal the network", ["HEAL"]))
        elif self.paused:
            steps.append((f"resume {name(self.paused)}", [f"RESUME {p}" for p in self.paused]))
        if self.down:
            steps.append((f"restart {name(self.down)}", [f"RESTART {p} KEEP" for p in self.down]))
        return steps

    @property
    def _forget_lines(self) -> tuple[str, ...]:
        """The actions that end this wait by dropping the crashed peers, or () if none can."""
        is_enough = self.can_forget and not (self.paused or self.is_cut)
        return tuple(f"FORGET {peer}" for peer in self.down if is_enough)

    def _refer_to(self, peers: Sequence[int]) -> str:
        if list(peers) == list(self.awaited) and not self.wiped:
            return pronoun(peers)
        return peer_set(peers)


def _abridge(lines: Sequence[str]) -> str:
    return verb(len(lines), lines[0], f"{lines[0]} and so on")


class WaitTracker:
    """Determines which peers the store needs before it can answer clients again.

    Each blocked peer names the peers that it needs in a `WaitChanged` event. This class combines
    those events with crashes and faults. `presence` must receive each event first.
    """

    def __init__(self, scenario: Scenario, presence: Presence) -> None:
        self.roster = presence.roster
        self.running = presence.running
        self.crashed = presence.crashed
        self._scenario = scenario
        self._reported: dict[int, WaitChanged] = {}

    def on_event(self, event: AnyEvent) -> None:
        """Update the record of which peers are blocked, and which other peers they need."""
        if isinstance(event, WaitChanged | PeerFailed | PeerLeaving):
            self._reported.pop(event.peer, None)
        if isinstance(event, WaitChanged) and event.awaited:
            self._reported[event.peer] = event

    def quorum(self, wanted: int) -> int:
        """Return the quorum size `wanted`, or the size of the group if that is smaller.

        Crashed peers count as part of the group.
        """
        return min(wanted, len(self.roster))

    def wait(self, obstacles: Sequence["Obstacle"]) -> Wait | None:
        """Return what the store is currently waiting for, or None if it is not waiting.

        `obstacles` are the faults of the run so far that can hinder communication.
        """
        scenario = self._scenario
        active = [obstacle for obstacle in obstacles if obstacle.incident.ended is None]
        paused, cuts = _list_endless(active)
        needed = self.quorum(max(scenario.read_quorum, scenario.write_quorum))
        side = _largest_side(self.roster - self.crashed - paused, cuts, needed)
        if len(side) < needed:
            return self.wait_for(sorted(self.roster - side), "quorum", active)
        reports = (report for report in self._reported.values() if report.peer not in paused)
        # We ignore peers that were just restarted or forgotten, because that wait ends soon.
        may_be_missing = self.roster if active else self.crashed
        # A peer that waits after an outage hands no keys over, so its report is the root cause.
        for report in sorted(reports, key=lambda report: report.reason != "outage"):
            awaited = [peer for peer in report.awaited if peer in may_be_missing]
            if awaited:
                return self.wait_for(awaited, report.reason, active)._replace(wiped=report.wiped)
        return None

    def wait_for(
        self,
        awaited: Sequence[int],
        reason: WaitReason | Literal["quorum"],
        obstacles: Sequence["Obstacle"] = (),
    ) -> Wait:
        """Describe how to unblock a store that cannot answer until the `awaited` peers respond.

        The result names the peers to restart or resume. `obstacles` are the active faults.
        """
        down = self.crashed.intersection(awaited) if reason == "hand-over" else self.crashed
        faults = [obstacle.incident.fault for obstacle in obstacles]
        paused = {fault.peer for fault in faults if isinstance(fault, Pause)}
        # Loss and delay count only if an awaited peer is running, so that its messages must be lost
        # or late.
        is_unheard = not (self.crashed | paused).issuperset(awaited)
        is_cut = any(
            not isinstance(fault, Pause) and (is_unheard or not (obstacle.loss or obstacle.delay))
            for obstacle, fault in zip(obstacles, faults, strict=True)
        )
        can_forget = self._scenario.rules >= ROSTER and bool(self.running)
        return Wait(awaited, reason, sorted(down), can_forget, paused=sorted(paused), is_cut=is_cut)


def _list_endless(active: Sequence["Obstacle"]) -> tuple[set[int], list["Obstacle"]]:
    """Return the paused peers and the cuts, except for faults that will end without a fix."""
    paused = set()
    cuts = []
    for obstacle in active:
        fault = obstacle.incident.fault
        if fault is None or fault.end_tick is not None:
            continue
        if isinstance(fault, Pause):
            paused.add(fault.peer)
        elif isinstance(fault, Cut | Split):
            cuts.append(obstacle)
    return paused, cuts


def _largest_side(peers: set[int], cuts: Sequence["Obstacle"], enough: int) -> set[int]:
    """Return the largest set of `peers` that a single peer can still reach, counting itself.

    `cuts` are the broken links and partitions. The search stops at `enough` peers. It is skipped,
    and all `peers` are returned, if there are no cuts or too many peers.
    """
    if not cuts or len(peers) > _MAX_PEERS_FOR_CUT_CHECK:
        return peers
    largest: set[int] = set()
    for peer in sorted(peers):
        reached = (p for p in peers if p == peer or not any(c.is_between(peer, p) for c in cuts))
        largest = max(largest, set(islice(reached, enough)), key=len)
        if len(largest) == enough:
            break
    return largest
