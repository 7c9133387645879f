"""Swarm testing: each run gets only a few kinds of faults, injected at critical moments.

If every run had all faults, they would mask each other. For example, nothing is committed in a
network that loses half of its messages. A run has four stages:

1. The group starts without faults.
2. The `Nemesis` injects faults according to a random plan, while `Clients` sends operations.
3. The faults end. Some runs then wait for so long that the peers must have recovered.
4. Final operations check the data and the progress of the peers.

Some schedules end with a period without faults. If the node declares `tolerates = 1`, one peer
stays down in this period. The search then checks that the node's liveness conditions stay true, and
that clients can read and write.
"""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from typing import cast

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation, Create
from ringscope.actions.param_types import MAX_TICKS, LinkSet
from ringscope.events import OperationEnded
from ringscope.faults.fault import Fault
from ringscope.faults.messages import DelayMessages, DropMessages, DuplicateMessages
from ringscope.faults.network import Cut, Delay, Drop, Reorder
from ringscope.faults.peers import Skew
from ringscope.history.properties.calm import recovery_ticks
from ringscope.hunting.clients import UNUSED_KEY, Clients
from ringscope.hunting.confinement import Confinement
from ringscope.hunting.coverage import CoverageWatcher, Reached
from ringscope.hunting.nemesis import Nemesis
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.replays import Replays
from ringscope.hunting.step_crashes import RandomCrashPoint, draws_step_crashes
from ringscope.hunting.survey import bare_scenario, survey
from ringscope.hunting.tactics import draw_loss_tactic, draw_tactic
from ringscope.hunting.values import Dice, RandBelow, settle_tick
from ringscope.scenario import Scenario
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.play import EventDispatcher, play

#: The final writes, one through each peer, are made only if at most this many peers are running.
_LAST_WRITERS = 7
#: The percentage of the schedules with a limit on lost state that use `draw_loss_tactic`.
_AIMED_LOSS_PERCENT = 55


class Swarm:
    """A test run whose faults and operations are chosen while it runs. Run it only once.

    Args:
        operations: The maximum number of client operations.
        number: The index of this run in the search, which influences its faults and how it ends.
        step_draws: The random source for crashes in the middle of a handler. None disables them.
        limits_lost_state: Whether to crash only a few different peers, so that some data survives.

    Attributes:
        scenario: The scenario from which to create the cluster, with the chosen size and length.
        actions: The actions that have been injected so far.
    """

    def __init__(
        self,
        scenario: Scenario,
        operations: int,
        randbelow: RandBelow,
        number: int,
        step_draws: RandBelow | None = None,
        *,
        limits_lost_state: bool = False,
    ) -> None:
        profile = profile_of(scenario)
        self._limits_lost_state = limits_lost_state
        checks_liveness = number % profile.liveness_interval() == 0
        dice = self._dice = Dice(randbelow, profile.stretches())
        step_dice = step_draws and Dice(step_draws, profile.stretches())
        self._crash_dice = (
            step_dice if step_dice and draws_step_crashes(scenario, step_dice) else None
        )
        self._original, self._operations = scenario, operations
        sizes, self._triggers = survey(scenario)
        if limits_lost_state and scenario.assumptions.restarts and dice.chance(_AIMED_LOSS_PERCENT):
            self._tactic = draw_loss_tactic(dice, self._triggers)
        else:
            self._tactic = draw_tactic(dice, self._triggers, number)
        keeps_size = not sizes or dice.chance(self._tactic.own_group)
        if self._crash_dice and isinstance(scenario.assumptions.crashes, int):
            keeps_size = (
                True  # In a smaller group, that many crashes might leave fewer than two peers.
            )
        self._peers = peers = scenario.peers if keeps_size else dice.choose(sizes)
        # `_lost` is the number of peers that stay down after the faults end.
        recovery, self._lost = scenario.capabilities.recovery, 0
        if checks_liveness and recovery.tolerates and dice.chance(65):
            self._peers = peers = scenario.peers if recovery.is_for_one_size else peers
            self._lost = min(recovery.may_be_down(peers), scenario.assumptions.most_crashed(peers))
        # Without restarts, liveness would never be due after more crashes than the node tolerates.
        has_final_crashes = (
            checks_liveness and recovery.tolerates and not scenario.assumptions.restarts
        )
        self._max_crashed = recovery.may_be_down(peers) if has_final_crashes else None
        has_lists = scenario.capabilities.has_member_lists
        self._first = settle_tick(scenario) if has_lists else scenario.start_tick(peers)
        self._first = max(self._first, scenario.capabilities.settle_ticks)
        last = max((action.tick for action in scenario.timeline), default=scenario.ticks * 3 // 4)
        if not sizes:  # Start at a random tick, so that faults can overlap the user's actions.
            self._first += randbelow(max(1, last - self._first))
        self._faults_end = min(self._first + self._tactic.length, MAX_TICKS)
        self._pivot = 1 + randbelow(peers)
        self._lasting = [*self._message_faults(), *self._other_faults()]
        self._recovery = _recovery(scenario, self._lasting) if checks_liveness else 0
        self._recovery += profile.watch_ticks(number) if checks_liveness else 0
        # Rebooting all peers at the end lets the final reads reveal data that was not on disk.
        has_disks = scenario.capabilities.relies_on_disk
        self._ends_with_outage = (
            checks_liveness and has_disks and not self._lost and dice.chance(35)
        )
        ending = self._recovery + scenario.operation_timeout + 2 if self._recovery else dice.ending
        # The final reads wait for a leader. Without leaders, they need the extra time because they
        # preempt each other.
        self._rest = dice.ending if self._tactic.audits and self._triggers.is_led else 0
        ending += dice.ending if self._tactic.audits and not self._recovery else 0
        workload = scenario.workload
        if self._recovery and workload and not workload.final_read(0, "k0", None):
            # The operations of `Clients.probes` run one after the other.
            ending += len(workload.handled) * (scenario.operation_timeout + 2)
        self._writes_from = self._faults_end + ending
        self._writes_at_end = checks_liveness and profile.writes_after_recovery()
        if self._writes_at_end:
            ending += min(peers, _LAST_WRITERS) * (scenario.operation_timeout + 2)
        ticks = min(self._faults_end + ending, MAX_TICKS)
        if sizes:
            self.scenario = bare_scenario(scenario, peers, ticks)
        else:
            self.scenario = scenario.with_(ticks=ticks) if ticks > scenario.ticks else scenario
        self.actions: list[Action] = []
        self._replays: Replays | None = None

    @property
    def played(self) -> Scenario:
        """An ordinary scenario that reproduces the run, with all the injected actions."""
        return self.scenario.with_actions([*self.actions, *self.replayed])

    @property
    def replayed(self) -> list[Action]:
        """A duplication fault for each old message that the run delivered a second time.

        These faults are created after the run, so that an ordinary scenario can reproduce it.
        """
        return [*self._replays.faults()] if self._replays else []

    def play(
        self, cluster: Cluster, observers: EventDispatcher, watcher: CoverageWatcher | None = None
    ) -> None:
        """Run `cluster` to the end, injecting faults and client operations along the way.

        `cluster` must be a new cluster for `self.scenario`.
        """
        watcher = watcher or CoverageWatcher(cluster, Reached())
        dice, faults_end, tactic = self._dice, self._faults_end, self._tactic
        play(cluster, observers, self._first)
        confinement = Confinement(
            self.scenario,
            dice.randbelow,
            limits_lost_state=self._limits_lost_state,
            max_crashed=self._max_crashed,
        )
        due = defaultdict(list)
        # With several phases we add no substitute clogs, which would mask the phases' own.
        is_varied = len(tactic.phases) > 1
        for fault in self._lasting if is_varied else confinement.with_substitutes(self._lasting):
            due[fault.tick].append(fault)
        clients = Clients(self._original, cluster, self.actions, dice, self._operations)
        clients.apply_tactic(tactic, self._triggers, faults_end)
        nemesis = Nemesis(
            cluster,
            self.actions,
            dice,
            tactic,
            self._triggers,
            clients,
            faults_end,
            confinement,
            self._pivot,
        )
        self._replays = nemesis.replays
        crash_point = None
        if crash_dice := self._crash_dice:
            crash_point = RandomCrashPoint(
                cluster, crash_dice, self._triggers.kinds, nemesis.admit_crash
            )
            crash_point.begin()
        while cluster.tick < faults_end:
            for fault in due.pop(cluster.tick, ()):
                nemesis.inject(cast(Fault, fault))
            if cluster.tick == faults_end - 1 and self._ends_with_outage:
                nemesis.reboot(range(1, cluster.size + 1))
            nemesis.inject_due()
            clients.inject_due()
            observers.dispatch(events := cluster.step())
            clients.observe(events)
            nemesis.observe(events, watcher.roles)
        if crash_point:
            crash_point.end()
        nemesis.withdraw(self._lost)
        play(
            cluster,
            observers,
            faults_end + (self._recovery or self._rest + 1 + dice.randbelow(dice.ending // 2)),
        )
        if self._recovery:
            _probe(cluster, observers, clients, clients.probes())
        if not cluster.finished:
            faults = [action for action in self.actions if isinstance(action, Fault)]
            last_fault_tick = max(
                (getattr(fault, "until", None) or fault.tick for fault in faults), default=0
            )
            clients.close(is_due=cluster.tick >= last_fault_tick + recovery_ticks(self.scenario))
            if self._writes_at_end:
                play(cluster, observers, self._writes_from)
                _probe(cluster, observers, clients, clients.last_writes(_LAST_WRITERS))
            play(cluster, observers)

    def _message_faults(self) -> Iterator[Action]:
        """Yield background faults that delay, drop or duplicate certain kinds of messages."""
        dice, weather, now, until = self._dice, self._tactic.weather, self._first, self._faults_end
        kinds = profile_of(self._original).message_kinds()
        for kind in dice.sample(kinds, weather.stuck):
            if dice.chance(50):
                chance, by = dice.choose((0.7, 0.9, 1.0)), (1, dice.ticks(15, 30))
                yield DelayMessages(now, kind, by, chance, self._links(), until)
            else:
                majority = sorted(dice.sample(range(1, self._peers + 1), self._peers // 2 + 1))
                yield DropMessages(now, kind, 1.0, LinkSet(None, tuple(majority)), until)
        for kind in kinds:
            if dice.chance(weather.late):
                yield DelayMessages(now, kind, dice.span(), self._chance(), self._links(), until)
            if dice.chance(weather.lost):
                yield DropMessages(now, kind, self._chance(), self._links(), until)
            if dice.chance(weather.twice):
                after, chance = dice.choose(((0, 0), dice.span())), dice.choose((0.3, 0.5, 1.0))
                yield DuplicateMessages(now, kind, after, chance, None, until)
        for kind in dice.sample(self._triggers.rare, weather.snags):
            if dice.chance(65):
                yield DelayMessages(now, kind, (3, dice.ticks(6, 12, 20)), 1.0, None, until)
            else:
                yield DropMessages(now, kind, 0.5, None, until)

    def _other_faults(self) -> Iterator[Action]:
        dice, weather, now, until = self._dice, self._tactic.weather, self._first, self._faults_end
        if weather.jitter:
            yield Delay(now, (0, weather.jitter), None, until)
        # Without reordering, the lowest-numbered peers always form the quorum.
        elif dice.chance(70):
            yield Reorder(now, 0.5, None, until)
        if weather.loss:
            yield Drop(now, weather.loss / 100, None, until)
        if weather.has_gap and self._peers > 2:
            others = [peer for peer in range(1, self._peers + 1) if peer != self._pivot]
            here = tuple(sorted(dice.sample(others, len(others) // 2)))
            there = tuple(peer for peer in others if peer not in here)
            link, ticks = LinkSet(here, there, both=True), dice.ticks(8, 16)
            yield dice.choose((Cut(now, link, until), Delay(now, (ticks, ticks), link, until)))
        if dice.chance(10):
            by = dice.choose((1, -1)) * dice.ticks(5, 20, 50)
            yield Skew(now, 1 + dice.randbelow(self._peers), by, until)

    def _chance(self) -> float:
        return self._dice.choose((0.1, 0.3, 0.5, 0.5, 0.8, 0.8, 1.0))

    def _links(self) -> LinkSet | None:
        dice = self._dice
        if self._peers < 2 or dice.chance(80):
            return None
        peer = (1 + dice.randbelow(self._peers),)
        return dice.choose(
            (LinkSet(peer, None, others="targets"), LinkSet(None, peer, others="sources"))
        )


def _probe(
    cluster: Cluster,
    observers: EventDispatcher,
    clients: Clients,
    operations: Iterable[ClientOperation],
) -> None:
    """Check that the peers respond: inject `operations` one at a time until one is answered.

    Some may rightly get no answer, because they block or are sent to a peer that is not the leader.
    """
    for operation in operations:
        # There is no valid reason to refuse a new key, so after a refusal we try the next peer.
        is_new_key = isinstance(operation, Create) and operation.key == UNUSED_KEY
        failures = ("timeout", "failure") if is_new_key else ("timeout",)
        until = min(cluster.tick + cluster.scenario.operation_timeout + 2, cluster.scenario.ticks)
        if cluster.tick < until:
            clients.probe(operation)
        while cluster.tick < until:
            observers.dispatch(events := cluster.step())
            if any(
                type(event) is OperationEnded and event.outcome not in failures for event in events
            ):
                return


def _recovery(scenario: Scenario, faults: Sequence[Action]) -> int:
    """Return how many ticks the peers get to recover after `faults` end."""
    spans = [span for fault in faults for span in vars(fault).values() if type(span) is tuple]
    return recovery_ticks(scenario) + max((most for _, most in spans), default=0) + 1
