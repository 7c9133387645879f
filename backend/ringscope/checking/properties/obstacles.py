"""Work out how faults block or delay messages, so that deadlines can allow for them."""

from collections.abc import Iterable, Sequence
from functools import lru_cache
from math import inf
from typing import Any, NamedTuple

import numpy as np

from ringscope.checking.history.incidents import Incident
from ringscope.emulnet.delivery import applies_to_link, compile_effects
from ringscope.emulnet.effect import LOST, Effect
from ringscope.simulation.faults.fault import NetworkFault, Peers, SpeedFault


class Obstacle(NamedTuple):
    """A fault that blocks, loses or delays messages.

    Deadlines are extended according to `delay` and `loss`. Both are 0 for a complete block, such as
    a partition, because a longer deadline would not get a message through.

    Attributes:
        began: The tick in which it took effect, for example by first affecting a message.
        delay: The maximum number of ticks that it adds to a message.
        loss: The probability that it loses a message.
    """

    incident: Incident
    began: int
    delay: int = 0
    loss: float = 0.0

    @property
    def cleared(self) -> float:
        """The tick by which the fault is over and its delayed messages have arrived.

        It is infinite while the fault is active.
        """
        return inf if self.incident.ended is None else self.incident.ended + self.delay

    def is_between(self, peer: int, other: int) -> bool:
        """Return whether the fault can affect messages between two peers, in either direction."""
        fault = self.incident.fault
        if isinstance(fault, NetworkFault):
            return _is_between(fault, self.incident.live, peer, other)
        return self.incident.peer in (peer, other)


@lru_cache(maxsize=1024)
def _is_between(fault: NetworkFault, live: tuple[int, ...], peer: int, other: int) -> bool:
    rows, ends, tick = _compile(fault, live, max(peer, other, *live))
    links = (peer - 1, other - 1), (other - 1, peer - 1)
    return any(applies_to_link(rows, ends, 0, *link, tick) for link in links)


@lru_cache(maxsize=16)
def _compile(fault: NetworkFault, live: tuple[int, ...], size: int) -> tuple[Any, Any, int]:
    """Return the network's tables for `fault` among `size` peers, and a tick in which it acts."""
    peers = np.arange(1, size + 1)
    effect = fault.effect(Peers(peers, np.array(live)))
    rows, ends, _ = compile_effects([(0, effect)], peers)
    return rows, ends, effect.rhythm[0]


def find_obstacle(incident: Incident, now: int | None = None) -> Obstacle | None:
    """Return how a fault hinders messages, or None if it does not block, lose or delay them.

    `now` is the tick in which the fault first takes effect. It defaults to the fault's start.
    """
    fault = incident.fault
    now = incident.began if now is None else now
    if isinstance(fault, SpeedFault):
        return Obstacle(incident, now, max(fault.pace - 1, 0))
    if not isinstance(fault, NetworkFault):
        return None
    effect = _effect(fault, incident.live)
    if effect.does == "alters":
        return None
    is_lossy = effect.outcome == LOST and effect.probability < 1
    return Obstacle(incident, now, effect.late[1], effect.probability if is_lossy else 0.0)


def last_arrival(faults: Sequence[Incident], sent: float) -> float:
    """Return the tick by which all messages sent up to tick `sent` are handled or lost.

    `faults` must be sorted by their start. The result is infinite if a fault that has not ended yet
    holds the messages back.
    """
    delays: list[tuple[int, float, Effect]] = []
    waits: list[tuple[int, float, float]] = []
    for incident in faults:
        fault = incident.fault
        ended = inf if incident.ended is None else incident.ended
        if isinstance(fault, SpeedFault):
            waits.append((incident.began, ended, fault.pace - 1 if fault.pace else inf))
        elif isinstance(fault, NetworkFault):
            effect = _effect(fault, incident.live)
            if effect.clogged:
                waits.append((incident.began, ended, inf))
            if effect.late[1]:
                delays.append((incident.began, ended, effect))

    def delay_at(tick: float) -> int:
        active = [effect for began, ended, effect in delays if began <= tick < ended]
        of_copy = max((effect.late[1] for effect in active if effect.copies), default=0)
        return of_copy + sum(effect.late[1] for effect in active if not effect.copies)

    # A message sent in the last tick of a delay may arrive after all later messages.
    ticks = [sent, *(min(sent, ended - 1) for _, ended, _ in delays)]
    due = max(tick + 1 + delay_at(tick) for tick in ticks)
    for began, ended, wait in waits:
        if began <= due < ended:
            due = ended if wait == inf else due + wait
    return due


def last_duplicate_arrival(faults: Iterable[Incident]) -> int:
    """Return the tick by which all duplicate messages from ended faults have arrived, or 0."""
    arrivals = (
        incident.ended + effect.late[1]
        for incident in faults
        if incident.ended is not None
        and isinstance(incident.fault, NetworkFault)
        and (effect := _effect(incident.fault, incident.live)).copies
    )
    return max(arrivals, default=0)


@lru_cache(maxsize=1024)
def _effect(fault: NetworkFault, live: tuple[int, ...]) -> Effect:
    peers = np.arange(1, max((1, *fault.peers, *live)) + 1)
    return fault.effect(Peers(peers, np.array(live)))
