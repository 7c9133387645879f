"""Keep the faults of a schedule within the assumptions that the peers declare.

The search skips a forbidden fault, or uses a weaker one. For example, with `loss=False` it replaces
a `CUT`, which loses messages, with a `CLOG`, which only delays them.

In four of five schedules, at most *f* peers lose their state. The limit *f* is defined under "Lost
state" in docs/reference/assumptions.md.
"""

from collections.abc import Iterable, Iterator

from ringscope.actions.action import Action
from ringscope.actions.param_types import LinkSet
from ringscope.analysis.search.values import RandBelow
from ringscope.checking.audit.lost_state import max_lost_peers
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.breaches import (
    breached_by,
    effect_of,
    is_steady_delay,
    lateness,
    still_delaying,
)
from ringscope.simulation.faults.fault import Fault, LastingFault, NetworkFault
from ringscope.simulation.faults.network import Clog, Cut
from ringscope.simulation.faults.peers import (
    Churn,
    Crash,
    Fail,
    Join,
    Kill,
    Leave,
    Restart,
    Skew,
    Slow,
    cuts_power,
)
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.scenario import Scenario

#: A forbidden network fault is replaced by at most `_CLOGS` clogs of at most `_CLOG_TICKS` ticks.
_CLOGS = 4
_CLOG_TICKS = 20


class Confinement:
    """Weakens or rejects the faults of one run that the peers' declared assumptions forbid.

    For example, if the peers assume that no message is lost, a cut link only holds messages back.
    Faults must be passed in order of time. Without assumptions or limits, nothing is changed and no
    random numbers are drawn. The two limits below ignore faults that name no peer, such as `CHURN`.

    Args:
        limits_lost_state: Whether to crash at most `max_lost_peers` different peers. This is meant
            for peers without a disk.
        max_crashed: The maximum number of different peers to crash, or None for no limit.
    """

    def __init__(
        self,
        scenario: Scenario,
        randbelow: RandBelow,
        *,
        limits_lost_state: bool = False,
        max_crashed: int | None = None,
    ) -> None:
        self._scenario = scenario
        self._assumed = scenario.assumptions
        self._randbelow = randbelow
        self.limits_lost_state = limits_lost_state
        self._max_crashed = max_crashed
        self._is_unrestricted = (
            not (self._assumed.declared or limits_lost_state) and max_crashed is None
        )
        self._ever_crashed: set[int] = set()
        self._peers = scenario.peers
        self._ticks = scenario.ticks
        self._group = set(range(1, scenario.peers + 1))
        self._crashed: set[int] = set()
        self._lasting: list[tuple[Fault, int | None]] = []  # Each fault with its end tick.
        self._scenario_faults = [
            action for action in scenario.timeline if isinstance(action, Fault)
        ]

    def confine(self, actions: Iterable[Action]) -> list[Action]:
        """Return `actions` with each forbidden fault weakened, replaced or removed.

        `actions` must be sorted by tick.
        """
        if self._is_unrestricted:
            return list(actions)
        planned = sorted(self.with_substitutes(actions), key=lambda action: action.tick)
        admitted = (
            self.admit(action) if isinstance(action, Fault) else action for action in planned
        )
        return [action for action in admitted if action]

    def with_substitutes(self, actions: Iterable[Action]) -> Iterator[Action]:
        """Yield `actions`, with random `Clog` faults in place of forbidden network faults.

        A fault is replaced only if it has no weaker form that the assumptions allow. A clog holds
        the messages of a link back without losing or reordering them. Without clogs, a node that
        assumes reliable channels would get hardly any faults.
        """
        for action in actions:
            if self._is_unrestricted or not isinstance(action, NetworkFault):
                yield action
            elif self._weaken(action):
                yield action  # `admit` weakens it later.
            else:
                yield from self._random_clogs(action)

    def _random_clogs(self, fault: NetworkFault) -> Iterator[Clog]:
        """Yield short clogs of single links, in the ticks in which `fault` would be active."""
        end = min(fault.end_tick or self._ticks, self._ticks - 1)
        if self._peers <= 1 or fault.tick >= end:
            return
        for _ in range(1 + self._randbelow(_CLOGS)):
            tick = fault.tick + self._randbelow(end - fault.tick)
            source = 1 + self._randbelow(self._peers)
            target = 1 + (source + self._randbelow(self._peers - 1)) % self._peers
            until = min(tick + 1 + self._randbelow(_CLOG_TICKS), end)
            yield Clog(tick, LinkSet((source,), (target,)), until)

    def admit(self, fault: Fault) -> Fault | None:
        """Return `fault` if the peers are designed for it. Otherwise weaken it, or return None.

        The result is recorded, since it affects later faults. For example, crashes may be limited.
        """
        if self._is_unrestricted:
            return fault
        if not self._assumed.power_cuts and cuts_power(fault):
            return self.admit(Kill(fault.tick, fault.peer)) if type(fault) is Fail else None
        while self._scenario_faults and self._scenario_faults[0].tick <= fault.tick:
            self._record(self._scenario_faults.pop(0))
        if isinstance(fault, LastingFault) and not isinstance(fault, Churn | StepCrash):
            weaker = self._weaken(fault)
            others = still_delaying(self._lasting, fault.tick)
            if weaker is None or any(breached_by(weaker, self._assumed, others)):
                return None
            fault = weaker
        elif not self._may_change_peers(fault):
            return None
        self._record(fault)
        return fault

    def may_ever_crash(self, peer: int) -> bool:
        """Return whether `peer` may crash in this run, ignoring how many peers are down now."""
        count = len(self._ever_crashed | {peer})
        if self.limits_lost_state and count > max_lost_peers(self._scenario, len(self._group)):
            return False
        is_too_many = self._max_crashed is not None and count > self._max_crashed
        return not is_too_many and peer not in self._assumed.reliable

    def _weaken(self, fault: LastingFault) -> LastingFault | None:
        """Return a form of `fault` that the peers are designed for, or None if there is none.

        For example, a long delay is shortened. Other active faults are not considered.
        """
        assumed = self._assumed
        if isinstance(fault, Cut) and not assumed.loss:
            fault = Clog(fault.tick, fault.links, fault.until)
        if effect_of(fault).copies and "after" in vars(fault) and not assumed.reordering:
            fault = fault.replace(after=(0, 0))
        if isinstance(fault, Skew) and assumed.skew:
            fault = fault.replace(by=max(-assumed.skew, min(fault.by, assumed.skew)))
        if assumed.delay and lateness(fault) > assumed.delay:
            fault = _shortened(fault, assumed.delay, self._ticks)
        overtakes = is_steady_delay(fault) and not assumed.reordering
        return None if overtakes or any(breached_by(fault, assumed)) else fault

    def _may_change_peers(self, fault: Fault) -> bool:
        assumed = self._assumed
        size = len(self._group)
        match fault:
            case Fail():
                is_within_limit = len(self._crashed | {fault.peer}) <= assumed.most_crashed(size)
                return is_within_limit and self.may_ever_crash(fault.peer)
            case StepCrash():
                return assumed.partial_steps and self._may_change_peers(Fail(0, fault.sender))
            case Restart():
                may_be_down = assumed.crashes is None and self.may_ever_crash(fault.peer)
                return assumed.restarts and (may_be_down or fault.peer in self._crashed)
            case Crash() | Churn():  # These choose their peers at run time.
                is_unbounded = assumed.crashes is None and not assumed.reliable
                return is_unbounded and (assumed.restarts or isinstance(fault, Crash))
            case Leave() if fault.peer in assumed.reliable:
                return False
            case Join() if fault.peer in self._crashed:
                return assumed.restarts
            case Join() | Leave():
                size = len(self._group ^ {fault.peer})
                is_within_limit = len(self._crashed) <= assumed.most_crashed(size)
                return is_within_limit and assumed.nearest_size(size) == size
        return True

    def _record(self, fault: Fault) -> None:
        match fault:
            case StepCrash():
                self._crashed.add(fault.sender)
                self._ever_crashed.add(fault.sender)
            case LastingFault():
                self._lasting.append((fault, fault.end_tick))
            case Fail():
                self._crashed.add(fault.peer)
                self._ever_crashed.add(fault.peer)
            case Restart() | Join():
                self._crashed.discard(fault.peer)
                self._group.add(fault.peer)
            case Leave():
                self._group.discard(fault.peer)
            case _:
                pass


def _shortened(fault: LastingFault, most: int, run_ticks: int) -> LastingFault:
    """Return a copy of `fault` that delays messages and peers by at most `most` ticks."""
    if isinstance(fault, Slow):
        return fault.replace(every=most + 1)
    for name in ("ticks", "by", "after"):
        if span := vars(fault).get(name):
            return fault.replace(**{name: (min(span[0], most), most)})
    return fault.replace(until=min(fault.tick + most, run_ticks))


def ruled_out_by(fault: Fault, assumed: Assumptions) -> str:
    """Return the name of an assumption that forbids even the weakest form of `fault`, or ""."""
    if isinstance(fault, Fail | Crash | Churn | Restart | StepCrash) and assumed.crashes == 0:
        return "crashes"
    if isinstance(fault, StepCrash) and not assumed.partial_steps:
        return "partial_steps"
    if isinstance(fault, Churn | Restart) and not assumed.restarts:
        return "restarts"
    if isinstance(fault, Crash | Churn) and assumed.crashes is not None:
        return "crashes"
    if isinstance(fault, Crash | Churn) and assumed.reliable:
        return "reliable"
    bounds = [name for name in ("delay", "skew") if getattr(assumed, name)]
    return next(breached_by(fault, assumed.without(bounds)), "")
