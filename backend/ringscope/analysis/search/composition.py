"""Compose a random plan of faults (a `Tactic`) from two to four phases, each with one fault.

Replication relies on two facts: any two quorums share a peer, and that peer remembers what it
stored. These plans test both. Each fault typically cuts off other peers than the last one, so that
a different quorum has to take over. Meanwhile the peers in both quorums may reboot, and old
messages may arrive again.
"""

from collections.abc import Mapping

from ringscope.analysis.search.parts import (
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
from ringscope.analysis.search.values import Dice

#: The faults other than `isolate` that make a target unreachable, with their weights.
_FAULT_WEIGHTS: Mapping[FaultName, int] = {
    "lag": 5, "bridge": 4, "stall": 3, "crash": 3, "hush": 2, "shun": 2, "mute": 1, "deafen": 1,
    "cut": 1, "pause": 1,
}  # fmt: skip
_SERVER_FAULT_WEIGHTS: Mapping[FaultName, int] = {
    **_FAULT_WEIGHTS,
    "hush": 8,
    "strand": 6,
    "shun": 4,
}
#: Optional features and their weights. A tactic gets at most one, because each hides more bugs than
#: it reveals.
_TWISTS: Mapping[str, int] = {"none": 11, "jam": 2, "heal": 2, "wait": 2, "snag": 1, "gap": 1}
_SERVED = Trigger("served")
_SETTLED = Trigger("settled")
_STEP = Trigger("step")
_WINS = Trigger("wins")
#: The approximate number of `step` triggers that it takes to replace a leader and confirm a write.
_STEPS = 9


def compose_tactic(dice: Dice, triggers: Triggers, *, always_reboots: bool = False) -> Tactic:
    """Return a random plan of faults with two to four phases, each of which has one fault.

    Args:
        triggers: What trial runs have revealed about the protocol, such as whether it has a leader.
        always_reboots: Whether to reboot other peers each time that some are cut off or stopped.
            This tests whether the remaining quorum remembers its data.
    """
    return _Composer(dice, triggers, always_reboots).tactic()


class _Composer:
    """Builds one random `Tactic`, which is a plan of faults.

    The constructor restricts the plan to a few random options, such as one kind of network fault.
    If a plan mixed all options, its faults would often hide each other's effects.
    """

    def __init__(self, dice: Dice, triggers: Triggers, always_reboots: bool) -> None:
        self._dice = dice
        self._triggers = triggers
        # Peers that send messages while idle may have a leader that the survey did not detect.
        self._is_led = triggers.is_led or (bool(triggers.idle) and dice.chance(50))
        self._spares_servers = bool(triggers.servers) and dice.chance(80)
        self._other_fault = self._weighted(
            _SERVER_FAULT_WEIGHTS if triggers.servers else _FAULT_WEIGHTS
        )
        self._twist = self._weighted(_TWISTS)
        self._patience = dice.ticks(35, 45, 55) if self._is_led else dice.ticks(10, 25)
        self._draw_fault_percentages(always_reboots=always_reboots)
        self._draw_client_percentages()

    def _draw_fault_percentages(self, *, always_reboots: bool) -> None:
        """Choose the percentage of the phases that get each special kind of fault."""
        dice = self._dice
        if self._triggers.servers:
            self._other_fault_percent = dice.choose((0, 50, 50, 100))
        else:
            self._other_fault_percent = dice.choose((0, 0, 0, 50, 100))
        if self._twist == "heal":
            self._heal_percent = 50
        elif self._spares_servers:
            self._heal_percent = 35
        else:
            self._heal_percent = 0
        self._winner_percent = dice.choose((0, 0, 50))
        self._reboot_percent = 100 if always_reboots else dice.choose((0, 0, 60, 100))

    def _draw_client_percentages(self) -> None:
        """Choose the percentage of the phases that get each pattern of client operations."""
        dice = self._dice
        self._without_writes_percent = dice.choose((0, 25, 50))
        self._read_percent = dice.choose((0, 30, 80) if self._is_led else (50, 100))
        self._inside_percent = dice.choose((20, 60, 100) if self._is_led else (0, 0, 50))
        self._regroups = dice.choose((0, 60, 90, 90)) if self._triggers.regrouping else 0
        if self._regroups:
            self._many_writes_percent = 70
            self._inside_percent = 100
        else:
            # We draw even without a leader, so that the later draws of a seed stay the same.
            percent = dice.choose((0, 15, 50))
            self._many_writes_percent = percent if self._is_led else 0

    def _weighted[T](self, weights: Mapping[T, int]) -> T:
        return self._dice.choose([item for item, weight in weights.items() for _ in range(weight)])

    def tactic(self) -> Tactic:
        dice = self._dice
        phases = [self._phase(None)]
        for _ in range(dice.choose((1, 2, 3, 3))):
            phases.append(self._phase(phases[-1]))
        weather = Weather(
            replays=dice.choose((0, 25, 50)),
            snags=1 if self._twist == "snag" else 0,
            has_gap=self._twist == "gap",
        )
        return Tactic(
            dice.ticks(110, 150) if self._is_led else dice.ticks(50, 80),
            phases,
            weather,
            load=0 if self._is_led else dice.choose((0, 0, 0, 2)),
            eager=dice.choose((0, 0, 0, 0, 100)),
            own_group=85 if self._regroups else 30,
            spares_servers=self._spares_servers,
            audits=True,
            fresh_keys=self._is_led and dice.chance(70),
            regroups=self._regroups,
            rush=25,
        )

    def _phase(self, before: Phase | None) -> Phase:
        dice = self._dice
        kinds = self._triggers.kinds
        fault = self._other_fault if dice.chance(self._other_fault_percent) else "isolate"
        if before and before.fault != "heal" and dice.chance(self._heal_percent):
            fault = "heal"  # The next fault then hits while a peer is catching up or rejoining.
        elif before and dice.chance(self._reboot_percent // 8):
            fault = "reboot"
        target = self._target(fault)
        end = End(dice.ticks(200), "next")
        may_jam = kinds and self._twist == "jam"
        jam = dice.choose(kinds) if may_jam and dice.chance(50) else ""
        start = self._start()
        sides = self._sides(target)
        if target.peer == "leader" and dice.chance(self._winner_percent):
            # Cut off the peer as it wins an election, so that no other peer sees what it does.
            start = start._replace(triggers=[_WINS, _SETTLED, _SERVED])
            target = target._replace(peer="subject")
        return Phase(start, target, fault, end, sides, jam)

    def _start(self) -> Start:
        dice = self._dice
        if self._twist == "wait" and dice.chance(50):
            return Start(patience=dice.ticks(8, 20, 30))
        count = self._weighted({1: 1, 2: 4, 3: 5})
        triggers = [_SETTLED, _SERVED, _STEP][:count]
        return Start(triggers, silence=dice.ticks(4), patience=self._patience, steps=_STEPS)

    def _target(self, fault: FaultName) -> Target:
        dice = self._dice
        target = Target("leader" if dice.chance(self._leader_percent()) else "follower")
        if fault == "reboot":
            return target._replace(company=dice.choose(("alone", "alone", "majority", "all")))
        is_even = dice.chance(self._even_split_percent(target))
        target = target._replace(company="half" if is_even else "minority")
        if dice.chance(self._reboot_percent):
            return target._replace(reboots="pivots" if dice.chance(80) else "rest")
        return target

    def _leader_percent(self) -> int:
        if not self._spares_servers:
            return 80
        return 65 if self._triggers.prominent else 40

    def _even_split_percent(self, target: Target) -> int:
        # An even split is mainly useful around a leader or with servers. Otherwise neither half
        # could make progress.
        if self._spares_servers:
            return 20
        return 60 if target.peer == "leader" else 0

    def _sides(self, target: Target) -> Sides:
        dice = self._dice
        may_serve = target.peer == "leader" or not self._triggers.prominent
        inside = self._writes() if may_serve and dice.chance(self._inside_percent) else 0
        outside = 0 if dice.chance(self._without_writes_percent) else self._writes()
        return Sides(
            inside, burst=True, outside=outside, reads_first=dice.chance(self._read_percent)
        )

    def _writes(self) -> int:
        dice = self._dice
        return dice.choose((3, 4, 6) if dice.chance(self._many_writes_percent) else (1, 1, 1, 2))
