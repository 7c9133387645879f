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
from ringscope.analysis.search.clients import UNUSED_KEY, Clients
from ringscope.analysis.search.confinement import Confinement
from ringscope.analysis.search.coverage import CoverageWatcher, Reached
from ringscope.analysis.search.nemesis import Nemesis
from ringscope.analysis.search.parts import Tactic
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.replays import Replays
from ringscope.analysis.search.step_crashes import RandomCrashPoint, draws_step_crashes
from ringscope.analysis.search.survey import bare_scenario, survey
from ringscope.analysis.search.tactics import draw_loss_tactic, draw_tactic
from ringscope.analysis.search.values import Dice, RandBelow, settle_tick
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.events import OperationEnded
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.messages import DelayMessages, DropMessages, DuplicateMessages
from ringscope.simulation.faults.network import Cut, Delay, Drop, Reorder
from ringscope.simulation.faults.peers import Skew
from ringscope.simulation.observed_run import EventDispatcher, run_with_observers
from ringscope.simulation.scenario import Scenario

#: The final writes, one through each peer, are made only if at most this many peers are running.
_LAST_WRITERS = 7
#: The percentage of the schedules with a limit on lost state that use `draw_loss_tactic`.
_AIMED_LOSS_PERCENT = 55


class Swarm:
    """A test run whose faults and operations are chosen while it runs. Run it only once.

    Args:
        operations: The maximum number of client operations.
        number: The index of this run in the search, which influences its faults and how it ends.
        step_draws: The random source for crashes in the middle of a handler.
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
        step_draws: RandBelow,
        *,
        limits_lost_state: bool,
    ) -> None:
        # The order of the random draws must not change, or a seed would give another schedule.
        profile = profile_of(scenario)
        self._original = scenario
        self._operations = operations
        self._limits_lost_state = limits_lost_state
        self._checks_liveness = number % profile.liveness_interval() == 0
        self._dice = Dice(randbelow, profile.stretches())
        crash_dice = Dice(step_draws, profile.stretches())
        self._crash_dice = crash_dice if draws_step_crashes(scenario, crash_dice) else None
        sizes, self._triggers = survey(scenario)
        self._tactic = self._draw_tactic(number)

        # `_lost` is the number of peers that stay down after the faults end.
        self._peers, self._lost = self._draw_group(sizes)
        self._max_crashed = self._find_crash_limit()

        has_own_actions = not sizes
        self._first = self._draw_first_tick(has_own_actions=has_own_actions)
        self._faults_end = min(self._first + self._tactic.length, MAX_TICKS)
        self._pivot = 1 + randbelow(self._peers)
        self._lasting = [*self._message_faults(), *self._other_faults()]

        self._recovery = 0
        if self._checks_liveness:
            self._recovery = _recovery(scenario, self._lasting) + profile.watch_ticks(number)
        self._ends_with_outage = self._draw_final_outage()
        # The final reads wait for a leader.
        self._rest = self._dice.ending if self._tactic.audits and self._triggers.is_led else 0
        self._writes_from = self._faults_end + self._ticks_for_final_reads()
        self._writes_at_end = self._checks_liveness and profile.writes_after_recovery()

        ticks = min(self._writes_from + self._ticks_for_final_writes(), MAX_TICKS)
        if not has_own_actions:
            self.scenario = bare_scenario(scenario, self._peers, ticks)
        elif ticks > scenario.ticks:
            self.scenario = scenario.with_(ticks=ticks)
        else:
            self.scenario = scenario
        self.actions: list[Action] = []
        self._replays: Replays | None = None

    def _draw_tactic(self, number: int) -> Tactic:
        may_aim_at_loss = self._limits_lost_state and self._original.assumptions.restarts
        if may_aim_at_loss and self._dice.chance(_AIMED_LOSS_PERCENT):
            return draw_loss_tactic(self._dice, self._triggers)
        return draw_tactic(self._dice, self._triggers, number)

    def _draw_group(self, sizes: Sequence[int]) -> tuple[int, int]:
        """Return the number of peers, and how many of them stay down after the faults end."""
        scenario = self._original
        keeps_size = not sizes or self._dice.chance(self._tactic.own_group)
        if self._crash_dice and isinstance(scenario.assumptions.crashes, int):
            # In a smaller group, that many crashes might leave fewer than two peers.
            keeps_size = True
        peers = scenario.peers if keeps_size else self._dice.choose(sizes)

        recovery = scenario.capabilities.recovery
        may_stay_down = self._checks_liveness and recovery.tolerates
        if not may_stay_down or not self._dice.chance(65):
            return peers, 0
        if recovery.is_for_one_size:
            peers = scenario.peers
        return peers, min(recovery.may_be_down(peers), scenario.assumptions.most_crashed(peers))

    def _find_crash_limit(self) -> int | None:
        """Return how many different peers may crash, or None if there is no limit."""
        recovery = self._original.capabilities.recovery
        # Without restarts, liveness would never be due after more crashes than the node tolerates.
        if self._checks_liveness and recovery.tolerates and not self._original.assumptions.restarts:
            return recovery.may_be_down(self._peers)
        return None

    def _draw_first_tick(self, *, has_own_actions: bool) -> int:
        """Return the tick at which the faults begin."""
        scenario = self._original
        if scenario.capabilities.has_member_lists:
            started = settle_tick(scenario)
        else:
            started = scenario.start_tick(self._peers)
        settled = max(started, scenario.capabilities.settle_ticks)
        if not has_own_actions:
            return settled
        # Start at a random tick, so that faults can overlap the user's actions.
        last = max((action.tick for action in scenario.timeline), default=scenario.ticks * 3 // 4)
        return settled + self._dice.randbelow(max(1, last - settled))

    def _draw_final_outage(self) -> bool:
        """Decide whether all peers reboot, so that the final reads reveal data not on disk."""
        has_disks = self._original.capabilities.relies_on_disk
        may_reboot_all = self._checks_liveness and has_disks and not self._lost
        return may_reboot_all and self._dice.chance(35)

    def _ticks_for_final_reads(self) -> int:
        """Return the ticks from the end of the faults until the final reads have ended."""
        if not self._recovery:
            # The reads of an audit need extra time. They wait for a leader, or preempt each other.
            return 2 * self._dice.ending if self._tactic.audits else self._dice.ending
        operations = 1
        workload = self._original.workload
        if workload and not workload.final_read(0, "k0", None):
            # The operations of `Clients.probes` run one after the other.
            operations += len(workload.handled)
        return self._recovery + operations * (self._original.operation_timeout + 2)

    def _ticks_for_final_writes(self) -> int:
        if not self._writes_at_end:
            return 0
        return min(self._peers, _LAST_WRITERS) * (self._original.operation_timeout + 2)

    @property
    def as_scenario(self) -> Scenario:
        """An ordinary scenario that reproduces the run, with all the injected actions."""
        return self.scenario.with_actions([*self.actions, *self.replayed])

    @property
    def replayed(self) -> list[Action]:
        """A duplication fault for each old message that the run delivered a second time.

        These faults are created after the run, so that an ordinary scenario can reproduce it.
        """
        return list(self._replays.faults()) if self._replays else []

    def run(
        self, cluster: Cluster, observers: EventDispatcher, watcher: CoverageWatcher | None = None
    ) -> None:
        """Run `cluster` to the end, injecting faults and client operations along the way.

        `cluster` must be a new cluster for `self.scenario`.
        """
        watcher = watcher or CoverageWatcher(cluster, Reached())
        dice = self._dice
        faults_end = self._faults_end
        tactic = self._tactic
        run_with_observers(cluster, observers, self._first)
        confinement = Confinement(
            self.scenario,
            dice.randbelow,
            limits_lost_state=self._limits_lost_state,
            max_crashed=self._max_crashed,
        )
        due = self._lasting_faults_by_tick(confinement)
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
            events = cluster.step()
            observers.dispatch(events)
            clients.observe(events)
            nemesis.observe(events, watcher.roles)
        if crash_point:
            crash_point.end()
        nemesis.withdraw(self._lost)
        self._run_ending(cluster, observers, clients)

    def _lasting_faults_by_tick(self, confinement: Confinement) -> dict[int, list[Action]]:
        faults: Iterable[Action] = self._lasting
        # With several phases we add no substitute clogs, which would mask the phases' own.
        if len(self._tactic.phases) <= 1:
            faults = confinement.with_substitutes(faults)
        by_tick = defaultdict(list)
        for fault in faults:
            by_tick[fault.tick].append(fault)
        return by_tick

    def _run_ending(self, cluster: Cluster, observers: EventDispatcher, clients: Clients) -> None:
        """Let the peers recover from the faults, and then send the final operations."""
        if self._recovery:
            run_with_observers(cluster, observers, self._faults_end + self._recovery)
            _probe(cluster, observers, clients, clients.probes())
        else:
            pause = self._rest + 1 + self._dice.randbelow(self._dice.ending // 2)
            run_with_observers(cluster, observers, self._faults_end + pause)
        if cluster.finished:
            return
        faults = [action for action in self.actions if isinstance(action, Fault)]
        last_fault_tick = max(
            (getattr(fault, "until", None) or fault.tick for fault in faults), default=0
        )
        clients.close(is_due=cluster.tick >= last_fault_tick + recovery_ticks(self.scenario))
        if self._writes_at_end:
            run_with_observers(cluster, observers, self._writes_from)
            _probe(cluster, observers, clients, clients.last_writes(_LAST_WRITERS))
        run_with_observers(cluster, observers)

    def _message_faults(self) -> Iterator[Action]:
        """Yield background faults that delay, drop or duplicate certain kinds of messages."""
        dice = self._dice
        weather = self._tactic.weather
        now = self._first
        until = self._faults_end
        kinds = profile_of(self._original).message_kinds()
        for kind in dice.sample(kinds, weather.stuck):
            if dice.chance(50):
                chance = dice.choose((0.7, 0.9, 1.0))
                by = (1, dice.ticks(15, 30))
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
                after = dice.choose(((0, 0), dice.span()))
                chance = dice.choose((0.3, 0.5, 1.0))
                yield DuplicateMessages(now, kind, after, chance, None, until)
        for kind in dice.sample(self._triggers.rare, weather.snags):
            if dice.chance(65):
                yield DelayMessages(now, kind, (3, dice.ticks(6, 12, 20)), 1.0, None, until)
            else:
                yield DropMessages(now, kind, 0.5, None, until)

    def _other_faults(self) -> Iterator[Action]:
        dice = self._dice
        weather = self._tactic.weather
        now = self._first
        until = self._faults_end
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
            link = LinkSet(here, there, both=True)
            ticks = dice.ticks(8, 16)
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
            events = cluster.step()
            observers.dispatch(events)
            if any(
                type(event) is OperationEnded and event.outcome not in failures for event in events
            ):
                return


def _recovery(scenario: Scenario, faults: Sequence[Action]) -> int:
    """Return how many ticks the peers get to recover after `faults` end."""
    spans = [span for fault in faults for span in vars(fault).values() if type(span) is tuple]
    return recovery_ticks(scenario) + max((most for _, most in spans), default=0) + 1
