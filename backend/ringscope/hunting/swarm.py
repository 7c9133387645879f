"""Swarm schedules: each switches on only a few features, and draws how strong each is.

If every schedule had all faults, they would mask each other: nothing is committed in a network that
loses half of its messages.  A `Swarm` draws its group, one of the `tactics`, and the faults of its
weather.  Its `nemesis` and `clients` act while it is played.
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

#: At the end of a calm, a write is tried through at most this many peers.
_LAST_WRITERS = 7
#: Of the schedules with a limit on lost state, the share that uses `draw_loss_tactic`.
_AIMED_LOSS_PERCENT = 55


class Swarm:
    """One schedule, which comes about while it is played; it can be played once.

    scenario: what it starts from; actions: those that were added on the way.
    step_draws: draws its crashes within a step, if it is to have any.
    limits_lost_state: see `Confinement`.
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
        ends_calm = number % profile.calm_period() == 0
        dice = self._dice = Dice(randbelow, profile.stretches())
        own_dice = step_draws and Dice(step_draws, profile.stretches())
        self._crash_dice = own_dice if own_dice and draws_step_crashes(scenario, own_dice) else None
        self._original, self._operations = scenario, operations
        sizes, self._triggers = survey(scenario)
        if limits_lost_state and scenario.assumptions.restarts and dice.chance(_AIMED_LOSS_PERCENT):
            self._tactic = draw_loss_tactic(dice, self._triggers)
        else:
            self._tactic = draw_tactic(dice, self._triggers, number)
        is_own = not sizes or dice.chance(self._tactic.own_group)
        if self._crash_dice and isinstance(scenario.assumptions.crashes, int):
            is_own = True  # so many crashes may leave no two peers of a smaller group
        self._peers = peers = scenario.peers if is_own else dice.choose(sizes)
        claim, self._lost = scenario.capabilities.recovery, 0  # peers that stay down in the end
        if ends_calm and claim.tolerates and dice.chance(65):
            self._peers = peers = scenario.peers if claim.is_for_one_size else peers
            self._lost = min(claim.may_be_down(peers), scenario.assumptions.most_crashed(peers))
        # Without restarts, one crash too many means that liveness is never due in the calm.
        has_final_crashes = ends_calm and claim.tolerates and not scenario.assumptions.restarts
        self._max_crashed = claim.may_be_down(peers) if has_final_crashes else None
        has_lists = scenario.capabilities.has_member_lists
        self._first = settle_tick(scenario) if has_lists else scenario.start_tick(peers)
        self._first = max(self._first, scenario.capabilities.settle_ticks)
        last = max((one.tick for one in scenario.timeline), default=scenario.ticks * 3 // 4)
        if not sizes:  # the faults should also meet the scenario's own lines
            self._first += randbelow(max(1, last - self._first))
        self._calm = min(self._first + self._tactic.length, MAX_TICKS)
        self._pivot = 1 + randbelow(peers)
        self._lasting = [*self._message_faults(), *self._other_faults()]
        self._recovery = _recovery(scenario, self._lasting) if ends_calm else 0
        self._recovery += profile.watch_ticks(number) if ends_calm else 0
        # What a peer has promised must be on its disk by then, and the last reads will tell.
        has_disks = scenario.capabilities.relies_on_disk
        self._ends_with_outage = ends_calm and has_disks and not self._lost and dice.chance(35)
        ending = self._recovery + scenario.operation_timeout + 2 if self._recovery else dice.ending
        # The last reads wait for a leader; without one they need the time to outbid each other.
        self._rest = dice.ending if self._tactic.audits and self._triggers.is_led else 0
        ending += dice.ending if self._tactic.audits and not self._recovery else 0
        workload = scenario.workload
        if self._recovery and workload and not workload.final_read(0, "k0", None):
            ending += len(workload.handled) * (scenario.operation_timeout + 2)  # see `_probe`
        self._writes_from = self._calm + ending
        self._writes_at_end = ends_calm and profile.writes_after_calm()
        if self._writes_at_end:
            ending += min(peers, _LAST_WRITERS) * (scenario.operation_timeout + 2)
        ticks = min(self._calm + ending, MAX_TICKS)
        if sizes:
            self.scenario = bare_scenario(scenario, peers, ticks)
        else:
            self.scenario = scenario.with_(ticks=ticks) if ticks > scenario.ticks else scenario
        self.actions: list[Action] = []
        self._replays: Replays | None = None

    @property
    def played(self) -> Scenario:
        """The scenario that does what has happened."""
        return self.scenario.with_actions([*self.actions, *self.replayed])

    @property
    def replayed(self) -> list[Action]:
        """The lines of its `replays`, of which the properties have not heard in the played run."""
        return [*self._replays.faults()] if self._replays else []

    def play(
        self, cluster: Cluster, observers: EventDispatcher, watcher: CoverageWatcher | None = None
    ) -> None:
        """Play the `cluster` of its scenario to the end."""
        watcher = watcher or CoverageWatcher(cluster, Reached())
        dice, calm, tactic = self._dice, self._calm, self._tactic
        play(cluster, observers, self._first)
        confinement = Confinement(
            self.scenario,
            dice.randbelow,
            limits_lost_state=self._limits_lost_state,
            max_crashed=self._max_crashed,
        )
        due = defaultdict(list)
        is_varied = len(tactic.phases) > 1  # its phases clog links, and more clogs would mask them
        for fault in self._lasting if is_varied else confinement.with_substitutes(self._lasting):
            due[fault.tick].append(fault)
        clients = Clients(self._original, cluster, self.actions, dice, self._operations)
        clients.follow(tactic, self._triggers, calm)
        nemesis = Nemesis(
            cluster,
            self.actions,
            dice,
            tactic,
            self._triggers,
            clients,
            calm,
            confinement,
            self._pivot,
        )
        self._replays = nemesis.replays
        crash_point = None
        if own := self._crash_dice:
            crash_point = RandomCrashPoint(cluster, own, self._triggers.kinds, nemesis.admit_crash)
            crash_point.begin()
        while cluster.tick < calm:
            for fault in due.pop(cluster.tick, ()):
                nemesis.inject(cast(Fault, fault))
            if cluster.tick == calm - 1 and self._ends_with_outage:
                nemesis.reboot(range(1, cluster.size + 1))
            nemesis.strike()
            clients.ask()
            observers.dispatch(events := cluster.step())
            clients.observe(events)
            nemesis.observe(events, watcher.roles)
        if crash_point:
            crash_point.end()
        nemesis.withdraw(self._lost)
        play(
            cluster,
            observers,
            calm + (self._recovery or self._rest + 1 + dice.randbelow(dice.ending // 2)),
        )
        if self._recovery:
            _probe(cluster, observers, clients, clients.probes())
        if not cluster.finished:
            faults = [one for one in self.actions if isinstance(one, Fault)]
            over = max((getattr(one, "until", None) or one.tick for one in faults), default=0)
            clients.close(is_due=cluster.tick >= over + recovery_ticks(self.scenario))
            if self._writes_at_end:
                play(cluster, observers, self._writes_from)
                _probe(cluster, observers, clients, clients.last_writes(_LAST_WRITERS))
            play(cluster, observers)

    def _message_faults(self) -> Iterator[Action]:
        """Yield the faults of some kinds of messages, which last all along."""
        dice, weather, now, until = self._dice, self._tactic.weather, self._first, self._calm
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
        dice, weather, now, until = self._dice, self._tactic.weather, self._first, self._calm
        if weather.jitter:
            yield Delay(now, (0, weather.jitter), None, until)
        elif dice.chance(70):  # else the peers with the lowest numbers always make the quorum
            yield Reorder(now, 0.5, None, until)
        if weather.loss:
            yield Drop(now, weather.loss / 100, None, until)
        if weather.has_gap and self._peers > 2:
            others = [peer for peer in range(1, self._peers + 1) if peer != self._pivot]
            here = tuple(sorted(dice.sample(others, len(others) // 2)))
            there = tuple(peer for peer in others if peer not in here)
            link, ticks = LinkSet(here, there, True), dice.ticks(8, 16)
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
            (LinkSet(peer, None, False, "targets"), LinkSet(None, peer, False, "sources"))
        )


def _probe(
    cluster: Cluster,
    observers: EventDispatcher,
    clients: Clients,
    operations: Iterable[ClientOperation],
) -> None:
    """Let `operations` follow each other, one at a time, until one is answered.

    Some kinds may have to wait, and perhaps only one peer answers.
    """
    for operation in operations:
        # Nothing justifies the refusal of a new key, so we see whether all peers refuse it.
        is_new_key = isinstance(operation, Create) and operation.key == UNUSED_KEY
        failures = ("timeout", "failure") if is_new_key else ("timeout",)
        until = min(cluster.tick + cluster.scenario.operation_timeout + 2, cluster.scenario.ticks)
        if cluster.tick < until:
            clients.probe(operation)
        while cluster.tick < until:
            observers.dispatch(events := cluster.step())
            if any(type(one) is OperationEnded and one.outcome not in failures for one in events):
                return


def _recovery(scenario: Scenario, faults: Sequence[Action]) -> int:
    """Return the ticks from the end of `faults` until liveness is due."""
    spans = [span for one in faults for span in vars(one).values() if type(span) is tuple]
    return recovery_ticks(scenario) + max((most for _, most in spans), default=0) + 1
