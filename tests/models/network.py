"""A simple model of EmulNet: a list of messages, and what each effect does to them."""

from collections.abc import Sequence
from dataclasses import dataclass

from ringscope.emulnet.effect import Effect
from ringscope.support.randomness import draw, draw_below

ARRIVES, LOST, CUT, HELD = range(4)


@dataclass
class Message:
    source: int
    target: int
    sent: int
    number: int
    original: int
    due: int
    overtaken: bool
    clogged: bool
    reported: int  # arrival according to events; -1: not known


class NetworkModel:
    """One layer of the network between peers 1 to `size`; effects: with their random keys."""

    def __init__(self, size: int, layer: int) -> None:
        self.size, self.layer = size, layer
        self.effects: Sequence[tuple[int, Effect]] = ()
        self.in_flight: list[Message] = []

    def send(self, now: int, links: Sequence[tuple[int, int]]) -> list[tuple[int, int]]:
        """Send messages; return fate and arrival of each, then of the duplicates."""
        answers, copies = [], []
        for number, (source, target) in enumerate(links):
            affecting = self._affecting(now, number, source, target)
            outcome = max((effect.outcome for _, effect in affecting), default=ARRIVES)
            if outcome != ARRIVES:
                answers.append((outcome, 0))
                continue
            answers.append(self._hold(now, number, number, source, target))
            copies += [(number, source, target)] * sum(effect.copies for _, effect in affecting)
        for index, copy in enumerate(copies, start=len(links)):
            answers.append(self._hold(now, index, *copy))
        return answers

    def deliver(
        self, now: int, paused_or_slowed: set[int]
    ) -> tuple[list[Message], list[Message], list[Message]]:
        """Return the messages delivered in this tick in order, those of them that were held, and
        those that begin to wait for a resting peer.
        """
        for message in self.in_flight:
            active = self._active(now, message.source, message.target)
            if message.clogged and not any(effect.clogged for _, effect in active):
                message.clogged = False
                message.due = max(message.due, now)
        arrived = [m for m in self.in_flight if m.due <= now and not m.clogged]
        delivered = [m for m in arrived if m.target not in paused_or_slowed]
        delivered.sort(key=lambda m: (m.due, m.overtaken, m.sent, m.original, m.number))
        waiting = [m for m in arrived if m.target in paused_or_slowed and m.reported == now]
        for message in waiting:
            message.reported = -1
        self.in_flight = [m for m in self.in_flight if m not in delivered]
        return delivered, [m for m in delivered if m.reported != now], waiting

    def crash(self, now: int, peer: int) -> None:
        self.in_flight = [
            m for m in self.in_flight if m.target != peer or m.clogged or m.due >= now
        ]

    def _hold(
        self, now: int, number: int, original: int, source: int, target: int
    ) -> tuple[int, int]:
        affecting = self._affecting(now, original, source, target)
        delay = sum(
            effect.late[0]
            + draw_below(effect.late[1] - effect.late[0] + 1, key, now, number, self.layer)
            for key, effect in affecting
        )
        clogged = any(effect.clogged for _, effect in affecting)
        overtaken = any(effect.overtaken for _, effect in affecting)
        due = now + 1 + delay
        reported = -1 if clogged else due
        self.in_flight.append(
            Message(source, target, now, number, original, due, overtaken, clogged, reported)
        )
        return (HELD if clogged or delay else ARRIVES), reported

    def _affecting(
        self, now: int, number: int, source: int, target: int
    ) -> list[tuple[int, Effect]]:
        """Return the effects that a message draws."""
        return [
            (key, effect)
            for key, effect in self._active(now, source, target)
            if draw(key, now, number, self.layer + 2 * (effect.late[1] > 0))
            < int(effect.probability * 2**32)
        ]

    def _active(self, now: int, source: int, target: int) -> list[tuple[int, Effect]]:
        """Return the active effects of a link."""
        return [
            (key, effect)
            for key, effect in self.effects
            if source != target and effect.is_active(now) and self._concerns(effect, source, target)
        ]

    def _concerns(self, effect: Effect, source: int, target: int) -> bool:
        if effect.positions is not None:
            apart = abs(int(effect.positions[source - 1]) - int(effect.positions[target - 1]))
            return effect.reach < apart < effect.circle - effect.reach
        if effect.links is None:
            return True
        here, there = effect.links.sources, effect.links.targets
        all_peers = set(range(1, self.size + 1))
        ones = all_peers if here is None else set(here)
        others = all_peers if there is None else set(there)
        if effect.links.others == "sources":
            ones = all_peers - others
        if effect.links.others == "targets":
            others = all_peers - ones
        back = effect.links.both and source in others and target in ones
        return (source in ones and target in others) or back
