"""Choose a random plan of faults (a `parts.Tactic`) for one run of the failure search.

A plan is either built from random parts by the module `composition`, or is one of the fixed
patterns here. A pattern repeats one or a few faults, with background faults that suit them. Many
bugs need just that: the same fault several times, and nothing else that would mask it.
"""

from collections.abc import Callable, Sequence

from ringscope.analysis.search.composition import compose_tactic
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

#: The percentage of tactics that are composed at random: at the start of a search, and later for
#: protocols with and without a leader.
_FIRST_SHARE = 30
_LED_SHARE = 80
_UNLED_SHARE = 45
_ALONE = Target(company="alone")


def _now_and_then(ticks: int) -> Start:
    """Return a condition that starts a fault at a random peer, about once in `ticks` ticks."""
    return Start([Trigger("tick")], max(1, 100 // ticks))


def _target_of(fault: FaultName) -> Target:
    return Target() if fault in ("isolate", "stall") else _ALONE


def _stragglers(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that delays, drops or duplicates some kinds of messages.

    It may also isolate or reboot a leader.
    """
    stuck = dice.choose((0, 0, 1, 1, 2))
    leaders = triggers.prominent
    fault: FaultName = dice.choose(("isolate", "reboot"))
    start_triggers = dice.sample(leaders, 1 if dice.chance(60) else 0)
    start = Start(start_triggers, 100, dice.ticks(20, 40), dice.ticks(8))
    return Tactic(
        dice.ticks(40, 60) if leaders else dice.ticks(25, 40),
        [Phase(start, _target_of(fault), fault, clients=Sides(dice.choose((0, 2))))],
        Weather(
            late=0 if stuck else dice.choose((30, 50, 80)),
            lost=0 if stuck else dice.choose((0, 25)),
            twice=dice.choose((0, 0, 50, 100)),
            stuck=stuck,
            has_gap=dice.chance(25),
        ),
        load=dice.choose((1, 2, 4)),
        checks=dice.choose((0, 100, 100)),
    )


def _depose_leaders(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a plan of faults that cuts off or stops new leaders, while clients still use them."""
    weather = Weather(late=dice.choose((0, 0, 0, 30)), twice=dice.choose((0, 0, 0, 100)))
    fault: FaultName = dice.choose((*("isolate",) * 5, "stall", "cut", "pause", "crash"))
    becomes_leader = [dice.choose(triggers.prominent)]
    target = _target_of(fault)
    if dice.chance(45):  # This variant has only one or two faults, but more client load.
        start = Start(becomes_leader, 100, dice.ticks(12, 30), dice.ticks(8))
        phase = Phase(start, target, fault, End(dice.ticks(80)), Sides(dice.choose((0, 2))))
        most = dice.choose((1, 2))
        load = dice.choose((1, 2, 3))
        return Tactic(dice.ticks(55, 70), [phase], weather, most, load, checks=100)
    start = Start(becomes_leader, 100, dice.ticks(3, 12, 12), dice.ticks(8))
    end = End(dice.ticks(80), "trigger" if dice.chance(35) else "next")
    phase = Phase(start, target, fault, end, Sides(dice.choose((1, 1, 2, 4))))
    load = dice.choose((0, 0, 1))
    checks = dice.choose((0, 50))
    return Tactic(dice.ticks(70, 130), [phase], weather, load=load, checks=checks)


def _rival(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that cuts a follower off from the leader, and then isolates the leader.

    The second fault comes when the follower starts an election. The other peers have just been in
    contact with the leader, so this tests whether they keep their promises to it, such as a lease.
    """
    election = [Trigger("gets", kind) for kind in triggers.rare]
    shunned = Phase(
        Start([Trigger("served")], 100, dice.ticks(14), patience=dice.ticks(45)),
        Target("follower", "alone"),
        "shun",
        End(dice.ticks(120), "next"),
    )
    deposed = Phase(
        Start(election, 100, dice.ticks(0, 0, 2), patience=dice.ticks(30)),
        Target("leader", reboots="pivots" if dice.chance(65) else "nobody"),
        "isolate",
        End(dice.ticks(120), "next"),
        Sides(outside=1),
    )
    return Tactic(dice.ticks(60, 75), [shunned, deposed], most=2, rush=75)


def _competing_leaders(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a plan of faults that delays messages until peers time out and compete to lead."""
    late, twice, reboot_chance = dice.choose(((50, 0, 0), (30, 100, 0), (0, 0, 100), (0, 0, 100)))
    start = Start([dice.choose(triggers.prominent)], 100, dice.ticks(8, 16), dice.ticks(8))
    return Tactic(
        dice.ticks(50, 90),
        [Phase(start, _ALONE, "reboot")],
        Weather(
            late=late,
            twice=twice,
            jitter=dice.ticks(3, 5, 8),
            has_gap=dice.chance(50),
            reboot_chance=reboot_chance,
        ),
    )


def _contention(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a plan with many concurrent clients, and random message delays and losses."""
    return Tactic(
        dice.ticks(25, 40),
        [Phase(Start(), _ALONE, "heal")],
        Weather(
            jitter=dice.ticks(2, 2, 2, 4),
            loss=dice.choose((0, 25, 30, 35)),
            replays=dice.choose((0, 40)),
        ),
        load=dice.choose((4, 8, 8)),
    )


def _shifting_majority(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that cuts off different peers every few ticks, so the majority changes."""
    every = dice.ticks(8, 15, 25) if triggers.prominent else dice.ticks(2, 3, 5, 8)
    blocks: Sequence[FaultName] = "isolate", "stall", "cut", "clog"
    start = _now_and_then(every)
    end = End(6 * every, "next")
    clients = Sides(dice.choose((0, 1, 2)))
    length = dice.ticks(60, 90) if triggers.prominent else dice.ticks(25, 40)
    shuffled = dice.sample(blocks, 4)
    faults = dice.choose((blocks[:1], blocks[1:2], shuffled))
    return Tactic(
        length,
        [Phase(start, _target_of(fault), fault, end, clients) for fault in faults],
        Weather(late=dice.choose((0, 0, 40)), twice=dice.choose((0, 0, 100))),
        load=dice.choose((1, 2) if triggers.prominent else (2, 4)),
        checks=dice.choose((0, 100)),
    )


def _repeated_reboots(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that reboots peers repeatedly, while older messages are still in flight."""
    if reboot_chance := dice.choose((0, 0, 50, 100, 100)):
        start = Start()
    elif dice.chance(70):
        trigger = Trigger("disk") if dice.chance(30) else dice.choose(triggers.every)
        start = Start([trigger], dice.choose((20, 50, 100)), dice.ticks(0, 0, 2))
    else:
        start = _now_and_then(dice.ticks(2, 4, 8))
    return Tactic(
        dice.ticks(40, 60) if triggers.prominent else dice.ticks(25, 40),
        [Phase(start, _ALONE, "reboot")],
        Weather(
            late=dice.choose((30, 50, 80, 100)),
            jitter=dice.ticks(0, 0, 3),
            has_gap=dice.chance(35),
            reboot_chance=reboot_chance,
        ),
        load=dice.choose((1, 2) if triggers.prominent else (2, 4)),
        checks=dice.choose((0, 100)),
        eager=0 if reboot_chance else dice.choose((0, 50)),
    )


def _isolate_witnesses(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that isolates peers involved in an operation as soon as it succeeds.

    The targets are drawn from the coordinator and the peers whose messages it has just received.
    """
    start = Start([Trigger("answer")], dice.choose((20, 50)) if triggers.prominent else 100)
    end = End(dice.ticks(50 if triggers.prominent else 4), "next")
    twice = dice.choose((0, 100))
    return Tactic(
        dice.ticks(50, 70) if triggers.prominent else dice.ticks(30, 50),
        [Phase(start, Target(company="witnesses"), "isolate", end)],
        Weather(twice=twice, stuck=dice.choose((0, 1, 1) if triggers.prominent else (1, 1, 1, 2))),
        load=dice.choose((1, 2) if triggers.prominent else (2, 3)),
        checks=100,
        # Keep the larger group when messages are duplicated. Among three peers, one reply already
        # makes a majority, so counting it twice would not show.
        own_group=twice,
    )


def _outage(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a tactic that reboots most or all peers at once, soon after an operation succeeds."""
    start = Start([Trigger("answer")], dice.choose((30, 100)), dice.ticks(0, 4))
    return Tactic(
        dice.ticks(45, 60) if triggers.prominent else dice.ticks(25, 40),
        [Phase(start, Target(company="all" if dice.chance(50) else "majority"), "reboot")],
        dice.choose((Weather(), Weather(resets_clocks=True), Weather(late=50))),
        most=dice.choose((1, 1, 2)),
        load=dice.choose((1, 2)),
        checks=dice.choose((0, 100)),
        eager=dice.choose((0, 100)),
    )


def draw_loss_tactic(dice: Dice, triggers: Triggers) -> Tactic:
    """Return a random plan of faults for a run in which only a few peers are allowed to crash.

    It crashes the busiest peers, or the peers that must pass data on to the next quorum.
    """
    if dice.chance(70 if triggers.servers else 20):
        return _outage(dice, triggers)  # `Nemesis.reboot` begins with the busiest peer.
    return compose_tactic(dice, triggers, always_reboots=True)


def draw_tactic(dice: Dice, triggers: Triggers, number: int) -> Tactic:
    """Return a random plan of faults for run `number` of a search.

    `triggers` describes the protocol, such as whether it has a leader. The plan is a fixed pattern
    or is composed of random parts. Later runs use fewer patterns, which soon stop finding new bugs.
    """
    # A pattern is repeated in this list to weight the random choice.
    tactics: list[Callable[[Dice, Triggers], Tactic]] = [
        _outage,
        _shifting_majority,
        _isolate_witnesses,
    ]
    if triggers.prominent:
        tactics += [_stragglers, _repeated_reboots, _depose_leaders] * 2
        tactics += [_competing_leaders, _rival] * 5
    else:
        tactics += [_stragglers, _repeated_reboots] * 3
        tactics += [_shifting_majority, _isolate_witnesses] * 2
        tactics += [_contention] * 5
    share = min(_FIRST_SHARE + number // 2, _LED_SHARE if triggers.is_led else _UNLED_SHARE)
    if dice.chance(share):
        return compose_tactic(dice, triggers)
    make_tactic = dice.choose(tactics)
    return make_tactic(dice, triggers)
