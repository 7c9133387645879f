"""The facts of a run, worked out from its events without the code that builds stories."""

import re
from collections import defaultdict
from typing import Any

from tests.checking.history.runs import events_of

from ringscope.analysis.lessons.forms import LessonStep
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    FaultBegan,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MembersTrusted,
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.simulation.rerun import Rerun


class GroupState:
    """Peers, member lists and copies after a tick, as plain sets."""

    def __init__(self, before: "GroupState | None" = None) -> None:
        self.up = set(before.up) if before else set()
        self.members = set(before.members) if before else set()
        self.leaving = set(before.leaving) if before else set()
        self.lists = {o: set(m) for o, m in before.lists.items()} if before else defaultdict(set)
        self.lists = defaultdict(set, self.lists)
        self.suspects = defaultdict(
            set, {o: set(m) for o, m in before.suspects.items()} if before else {}
        )
        self.copies: dict[str, dict[int, str]] = defaultdict(
            dict, {key: dict(held) for key, held in before.copies.items()} if before else {}
        )

    @property
    def live(self) -> set[int]:
        return self.members - self.leaving

    def down(self, peer: int) -> None:
        for some in (self.up, self.members, self.leaving):
            some.discard(peer)
        self.lists.pop(peer, None)
        self.suspects.pop(peer, None)
        for held in self.copies.values():
            held.pop(peer, None)

    def on_event(self, event: AnyEvent) -> None:
        match event:
            case PeerStarted(peer=peer, starts_group=alone):
                self.down(peer)
                self.up.add(peer)
                self.members |= {peer} if alone else set()
            case PeerFailed(peer=peer) | PeerLeft(peer=peer):
                self.down(peer)
            case PeerLeaving(peer=peer):
                self.leaving.add(peer)
            case MembersJoined(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.members.add(observer)
                    self.lists[observer] |= {member} - {observer}
            case MembersRemoved(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.lists[observer].discard(member)
                    self.suspects[observer].discard(member)
            case MembersSuspected(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.suspects[observer].add(member)
            case MembersTrusted(observers=observers, members=members):
                for observer, member in zip(observers, members, strict=True):
                    self.suspects[observer].discard(member)
            case CopyStored(peer=peer, key=key, value=value):
                self.copies[key].pop(peer, None)
                if value is not None:
                    self.copies[key][peer] = value
            case CopyDropped(peer=peer, key=key):
                self.copies[key].pop(peer, None)
            case _:
                pass


class Case:
    """A scene, with all events of the run and the state after each tick."""

    def __init__(self, rerun: Rerun) -> None:
        self.events = list(events_of(rerun))
        self.scenario = rerun.scenario
        self.states = [GroupState()]
        now = GroupState()
        for event in self.events:
            now.on_event(event)
            if isinstance(event, TickEnded):
                self.states.append(now)
                now = GroupState(now)
        self.started = {e.transaction: e for e in self.events if isinstance(e, OperationStarted)}
        self.ended = {e.transaction: e for e in self.events if isinstance(e, OperationEnded)}
        self.step: LessonStep

    @property
    def now(self) -> GroupState:
        return self.states[self.step.tick]

    @property
    def before(self) -> GroupState:
        return self.states[self.step.tick - 1]

    def shown(self, kind: str) -> list[str]:
        return [highlight.what for highlight in self.step.highlights if highlight.kind == kind]

    @property
    def key(self) -> str:
        return self.shown("key")[0]

    @property
    def split(self) -> FaultBegan:
        """The last partition before this scene."""
        begun = [e for e in self.events if isinstance(e, FaultBegan) and "|" in str(e.fault)]
        return [event for event in begun if event.tick < self.step.tick][-1]

    @property
    def sides(self) -> list[set[int]]:
        """The live members of each side when the network was split."""
        parts = str(self.split.fault).partition("PARTITION")[2].split("UNTIL")[0].split("|")
        return [side for part in parts if (side := peers_in(part) & {*self.split.live})]

    @property
    def operations(self) -> list[OperationStarted]:
        return [self.started[int(what)] for what in self.shown("operation")]

    def end(self, operation: OperationStarted) -> OperationEnded:
        """Return the end of an operation, which must come before the end of the scene."""
        ended = self.ended[operation.transaction]
        assert ended.tick < self.step.tick
        return ended

    def of(self, kind: type[Any], tick: int | None = None) -> list[Any]:
        """Return the events of a type in the last tick of the scene, or in `tick`."""
        tick = self.step.tick - 1 if tick is None else tick
        return [event for event in self.events if type(event) is kind and event.tick == tick]

    def last(self, kind: type[Any], peers: set[int]) -> int:
        """Return the tick in which the last event of a type happened to all `peers`."""
        [tick] = {
            max(
                e.tick
                for e in self.events
                if type(e) is kind and e.peer == peer and e.tick < self.step.tick
            )
            for peer in peers
        }
        return tick

    def heard(self, operation: OperationStarted) -> set[int]:
        """Return the peers whose replies have arrived at the coordinator."""
        return {
            source
            for event in self.events
            if isinstance(event, MessagesSent) and event.layer == "store"
            for kind, source, number, arrival in zip(
                event.kinds, event.sources, event.transactions, event.arrivals, strict=True
            )
            if kind == "reply" and number == operation.transaction and 0 < arrival < self.step.tick
        }


def peers_in(text: str) -> set[int]:
    """Return the peers in a text such as `peers 1 to 3 and 5`, or in a line of a scenario."""
    some = re.findall(r"(\d+)(?:(?: to |-)(\d+))?", text)
    return {peer for first, last in some for peer in range(int(first), int(last or first) + 1)}
