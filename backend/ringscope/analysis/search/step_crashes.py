"""Crash peers in the middle of a handler (a *step*), for example halfway through a broadcast.

Some bugs need a chain of such crashes, in which each peer passes a message to just one other peer
and then crashes. Crashes that are chosen in advance rarely do that. So the search decides during
each send whether to crash, and adds the matching fault to the scenario afterwards.
"""

from collections import defaultdict
from collections.abc import Callable, Sequence

from ringscope.actions.action import Action
from ringscope.analysis.search.confinement import Confinement
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.values import Dice
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.peers import Restart
from ringscope.simulation.faults.steps import (
    REPLY,
    FailAfterReply,
    FailAfterSending,
    FailBeforeSending,
    SendCount,
    StepCrash,
)
from ringscope.simulation.scenario import Scenario

#: The percentage of schedules with crashes within a step. If messages may be lost anyway, a partial
#: broadcast is nothing new, and these crashes only test the order of sends and disk writes.
_SHARE_IF_RELIABLE = 50
_SHARE_IF_LOSSY = 15


def draws_step_crashes(scenario: Scenario, dice: Dice) -> bool:
    """Decide at random whether a test run should crash peers in the middle of their handlers.

    The result is False if the peers do not support such crashes or assume that none happen. It is
    also False if `scenario` already contains such a crash.
    """
    assumed = scenario.assumptions
    is_allowed = assumed.partial_steps and assumed.crashes != 0
    if not profile_of(scenario).crashes_within_steps or not is_allowed:
        return False
    if any(isinstance(action, StepCrash) for action in scenario.timeline):
        return False  # A peer can have only one crash point at a time.
    return dice.chance(_SHARE_IF_LOSSY if assumed.loss else _SHARE_IF_RELIABLE)


class RandomCrashPoint:
    """A `CrashPoint` callback that crashes peers at randomly chosen sends.

    Call `begin` to activate it. It stops after a few crashes, or when `end` is called.

    Args:
        kinds: The kinds of messages at which a peer may crash.
        admit: Called with a proposed crash and the tick of its restart. Returns whether the crash
            may happen.
    """

    def __init__(
        self,
        cluster: Cluster,
        dice: Dice,
        kinds: Sequence[str],
        admit: Callable[[StepCrash, int], bool],
    ) -> None:
        self._cluster = cluster
        self._dice = dice
        self._admit = admit
        self._kinds = list(kinds)
        if cluster.capabilities.has_clients:
            self._kinds.append(REPLY)
        # In a chain, each victim's message reaches only the next victim, as in the proof that f
        # rounds are too few to survive f crashes.
        self._is_chain = dice.chance(40)
        crash_counts = (6,) if self._is_chain else (1, 2, 3, 6)
        self._left = dice.choose(crash_counts) if self._kinds else 0
        # Each peer's sends in that tick.
        self._tick = -1
        self._sent = dict[int, SendCount]()
        self._kind: str | None = None  # The message kind to wait for, or None for any kind.
        self._victims: Sequence[int] = ()  # The peers that may crash next. Empty means all.
        self._since = 0  # The first tick in which they can have received the last victim's message.
        self._skipped = 0  # The number of matching sends to skip before the crash.

    def begin(self) -> None:
        """Start crashing peers at random sends, from the next tick on."""
        if self._left:
            peers = range(1, self._cluster.size + 1)
            self._cluster.active_faults.crash_points.update(dict.fromkeys(peers, self))
            self._aim(())

    def end(self) -> None:
        """Stop crashing peers, by removing all `CrashPoint` callbacks from the cluster."""
        self._cluster.active_faults.crash_points.clear()

    def _aim(self, recipients: Sequence[int]) -> None:
        """Choose at random how many more sends, and of which kind, happen before the next crash.

        `recipients` are the peers that got a message from the last crashed peer. They often crash
        next.
        """
        dice = self._dice
        size = self._cluster.size
        if recipients and (self._is_chain or dice.chance(40)):
            self._kind = None
            self._victims = recipients
            most = dice.choose((1, 1, size))
        else:
            self._kind = dice.choose(self._kinds)
            self._victims = ()
            most = dice.choose((1, size, size, size * size, 4 * size * size))
        self._skipped = dice.randbelow(most)
        self._since = self._tick + 1 if self._victims else self._tick

    def __call__(self, peer: int, kind: str, targets: Sequence[int]) -> Sequence[int] | None:
        """Decide whether `peer` crashes during this send.

        Returns the targets that the message reaches before the crash, or None for no crash.
        """
        now = self._cluster.tick
        if now != self._tick:
            self._tick = now
            self._sent = defaultdict(SendCount)
        self._sent[peer].add(kind, targets)
        is_victim = now >= self._since and (not self._victims or peer in self._victims)
        if not is_victim or self._kind not in (None, kind):
            return None
        if self._skipped:
            self._skipped -= 1
            return None
        dice = self._dice
        crash = self._draw_crash(peer, kind, targets)
        down_ticks = dice.choose((1, 1, 1, 2, dice.ticks(10), dice.ticks(30)))
        if not self._admit(crash, now + down_ticks):
            return None
        receivers: Sequence[int] = ()
        if not crash.is_before:
            receivers = vars(crash).get("to") or targets
        self._left -= 1
        if self._left:
            self._aim([receiver for receiver in receivers if receiver != peer])
        else:
            self.end()
        return receivers

    def _draw_crash(self, peer: int, kind: str, targets: Sequence[int]) -> StepCrash:
        """Return a fault that crashes `peer` before, after or in the middle of this send."""
        dice = self._dice
        now = self._tick
        sent = self._sent[peer]
        if kind == REPLY:
            return FailAfterReply(now, peer, sent.of(kind, None))
        if dice.chance(40 if self._victims else 15):
            return FailBeforeSending(now, kind, peer, sent.of(kind, None))
        live_targets = set(targets) & set(self._cluster.live_members())
        others = sorted(live_targets - {peer})
        can_be_partial = others and len(targets) > 1
        if not can_be_partial or (not self._is_chain and dice.chance(35)):
            return FailAfterSending(now, kind, peer, None, sent.of(kind, None))
        count = 1 if self._is_chain else 1 + dice.randbelow(max(1, len(others) - 1))
        to = tuple(sorted(dice.sample(others, count)))
        return FailAfterSending(now, kind, peer, to, sent.of(kind, to))


def with_step_crashes(scenario: Scenario, seed: int, dice: Dice, fault_free_from: int) -> Scenario:
    """Return `scenario` with random crashes in the middle of peers' turns, and later restarts.

    The scenario is run with `seed` to choose the crashes, which all happen before tick
    `fault_free_from`.
    """
    cluster = Cluster(scenario, seed=seed, trace=False, is_lean=True)
    confinement = Confinement(scenario, dice.randbelow)
    lines = list[Action]()
    restarts: dict[int, list[Restart]] = defaultdict(list)  # by tick

    def admit(fault: StepCrash, back: int) -> bool:
        is_allowed = bool(confinement.admit(fault))
        if is_allowed:
            lines.append(fault)
            restarts[back].append(Restart(back, fault.sender, keep=True))
        return is_allowed

    crash_point = RandomCrashPoint(cluster, dice, profile_of(scenario).message_kinds(), admit)
    crash_point.begin()
    while not cluster.finished:
        if cluster.tick == fault_free_from:
            crash_point.end()
        for restart in restarts.pop(cluster.tick, ()):
            if confinement.admit(restart):
                lines.append(cluster.inject(restart))
        cluster.step()
    return scenario.with_actions(lines)
