"""Composes a tactic of two to four phases, each drawn part by part.

The weights follow what replication rests on: any two quorums share a peer, and that peer remembers.
So most phases let a bare quorum confirm something, and then change the quorum at a telling moment,
while the shared peers reboot or old messages return.
"""

from collections.abc import Mapping
from typing import TypeVar

from ringscope.hunting.parts import (
    End,
    FaultName,
    Phase,
    Sides,
    Start,
    Tactic,
    Target,
    Trigger,
    Triggers,
    Weather,
)
from ringscope.hunting.values import Dice

T = TypeVar("T")

#: The ways in which a target is put out of reach, with their weights.
_WAYS: Mapping[FaultName, int] = {
    "isolate": 10, "crash": 4, "lag": 3, "stall": 2, "cut": 2, "shun": 1, "pause": 1, "mute": 1,
    "deafen": 1, "clog": 1,
}  # fmt: skip
#: A tactic has at most one of these, since each masks more bugs than it shows.
_TWISTS: Mapping[str, int] = {"none": 7, "stale": 1, "snag": 1, "load": 1, "heal": 1}
_SERVED = Trigger("served")


def composed(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic of two to four phases."""
    composer = _Composer(dice, triggers)
    phases = [composer.phase(None)]
    for _ in range(dice.choose((1, 2, 2, 3, 3))):
        phases.append(composer.phase(phases[-1]))
    return Tactic(
        dice.ticks(100, 130) if composer.is_patient else dice.ticks(30, 50),
        phases,
        composer.weather(),
        load=composer.load(),
        eager=dice.choose((0, 0, 100)),
        own_group=45,
        spares_servers=composer.spares_servers,
    )


class _Composer:
    """Draws the parts of one tactic from a few that it has chosen first.

    If each phase drew among all parts, nearly every tactic would have one that spoils the others.
    is_patient: phases leave time to replace a leader, which the survey may also have overlooked.
    """

    def __init__(self, dice: Dice, triggers: Triggers) -> None:
        self._dice = dice
        self.is_patient = bool(triggers.prominent) or dice.chance(20)
        self.spares_servers = bool(triggers.servers) and dice.chance(70)
        ways = {**_WAYS, "shun": 5} if triggers.servers else _WAYS
        self._ways = [self._weighted(ways) for _ in range(dice.choose((1, 2)))]
        self._twist = self._weighted(_TWISTS)
        self._heals = 50 if self._twist == "heal" else 30 * self.spares_servers  # percent
        self._reboots = dice.choose((0, 0, 60, 100))  # percent of the phases
        self._oddity = dice.choose((0, 0, 30))
        self._moment = self._weighted({
            _SERVED: 7, Trigger("gets"): 6, Trigger("write"): 2, Trigger("tick"): 2,
            Trigger("sends"): 1, Trigger("role"): 1, Trigger("loss"): 1,
            dice.choose(triggers.prominent or triggers.every): 2,
        })  # fmt: skip

    def _weighted(self, weights: Mapping[T, int]) -> T:
        return self._dice.choose([one for one, weight in weights.items() for _ in range(weight)])

    def _is_odd(self) -> bool:
        """Return whether a part departs from the plain change of quorums."""
        return self._dice.chance(self._oddity)

    def phase(self, before: Phase | None) -> Phase:
        """Return the phase that follows `before`."""
        dice = self._dice
        # Rare messages and new roles mostly follow the loss of a leader, or the return of a peer.
        is_changing = before and (before.target.peer != "follower" or before.fault == "heal")
        start = self._start(self._moment if dice.chance(70 if is_changing else 35) else _SERVED)
        fault = dice.choose(self._ways)
        if before and self._is_odd():
            fault = "reboot" if self._reboots and dice.chance(60) else "heal"
        elif before and before.fault != "heal" and dice.chance(self._heals):
            fault = "heal"  # the next fault meets a peer that catches up, or is taken back in
        target = self._target(start, fault)
        end = End(dice.ticks(4, 12, 30, 60)) if self._is_odd() else End(dice.ticks(120), "next")
        return Phase(start, target, fault, end, self._sides(target))

    def _start(self, trigger: Trigger) -> Start:
        dice = self._dice
        patience = dice.ticks(45 if self.is_patient else 20)
        if trigger.sort == "tick":
            return Start(patience=dice.ticks(3, 8, 20, 30))
        if trigger.sort == "write":
            return Start([trigger], 100, dice.ticks(2, 4), patience=patience)
        if trigger == _SERVED:
            return Start([trigger], 100, dice.ticks(4, 10) * self._is_odd(), patience=patience)
        chance = 100 if trigger.name or trigger.sort == "loss" else 50
        either = [trigger] if trigger.sort == "loss" or self._is_odd() else [trigger, _SERVED]
        return Start(either, chance, dice.ticks(2) * self._is_odd(), dice.ticks(8), patience)

    def _target(self, start: Start, fault: FaultName) -> Target:
        dice = self._dice
        target = Target(dice.choose(("leader", "leader", "follower", "follower", "any")))
        has_subject = any(one.sort in ("gets", "sends", "role", "disk") for one in start.triggers)
        if has_subject and dice.chance(75):
            target = Target("subject")
        if fault == "reboot":
            return target._replace(company=dice.choose(("alone", "majority", "all")))
        if self.spares_servers:
            is_even = dice.chance(30)
        else:  # the other half could do nothing, with a leader or without
            is_even = target.peer != "follower" and dice.chance(60)
        target = target._replace(company="half" if is_even else "minority")
        if dice.chance(self._reboots):
            return target._replace(reboots="pivots" if dice.chance(70) else "rest")
        return target

    def _sides(self, target: Target) -> Sides:
        dice = self._dice
        if target.peer == "follower":  # it falls behind by little or much, or not at all
            writes = dice.choose((0, 0, 1, 1, 1, 1, 1, 3, 3, 4, 4, 8))
            return Sides(int(self._is_odd()), True, writes, not writes or dice.chance(40))
        inside = dice.choose(
            (0, 0, 1, 1, 2, 7) if target.company == "minority" else (0, 1, 2, 7, 7)
        )
        return Sides(inside, not self._is_odd(), dice.choose((0, 1, 1, 1, 2)), dice.chance(80))

    def load(self) -> int:
        """Return the `Tactic.load`."""
        if self.is_patient:
            return self._dice.choose((1, 2)) if self._twist == "load" else 0
        return self._dice.choose((0, 0, 2, 4))

    def weather(self) -> Weather:
        """Return the faults that last."""
        return Weather(
            late=30 * self._is_odd(),
            twice=50 * self._is_odd(),
            echo=self._dice.choose((0, 100)),
            stale=2 * (self._twist == "stale"),
            snags=int(self._twist == "snag"),
            jitter=self._dice.ticks(2) * self._is_odd(),
            has_gap=self._is_odd(),
        )
