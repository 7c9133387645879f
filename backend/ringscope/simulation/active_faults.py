"""The active faults: begin and end, effect in each tick, and view for the page."""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, NamedTuple

import msgspec
import numpy as np

from ringscope.emulnet.effect import Effect, FaultImpact
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.fates import Column, link_masks
from ringscope.emulnet.layer_queue import PeerMask as Mask
from ringscope.events import AnyEvent, FaultBegan, FaultEnded
from ringscope.faults.fault import FaultContext, LastingFault, NetworkFault, Peers, SpeedFault
from ringscope.faults.network import healing_alone
from ringscope.faults.peers import Skew
from ringscope.faults.steps import Countdown, StepCrash
from ringscope.protocol.store.coordinator import NEVER
from ringscope.randomness import stream_key
from ringscope.simulation.strikes import Strikes

if TYPE_CHECKING:
    from ringscope.nodes.interruption import CrashPoint

#: Links between more places than this, as on the ring of a large cluster, are not listed.
PLACES_SHOWN = 100


class LinkGroup(msgspec.Struct, frozen=True, gc=False):
    """All links from one of `sources` to one of `targets`, in that direction; empty: all peers."""

    sources: Sequence[int]
    targets: Sequence[int]


class FaultView(msgspec.Struct, frozen=True, gc=False):
    """An active fault, from tick `since` to `until` - 1 (null: until it is ended).

    line: the timeline line that began it; ends: the line that ends it, without its tick.
    title: its name in the palette; says: what it does; label: its amount, in as few characters as
    possible.
    does: kind of its effect, which decides how it is drawn.
    peers: peers that it affects themselves; links: links whose messages it affects now.
    """

    line: str
    title: str
    says: str
    label: str
    does: FaultImpact
    peers: Sequence[int]
    links: Sequence[LinkGroup]
    since: int
    until: int | None
    ends: str


class _ActiveFault(NamedTuple):
    """A fault, the key of its random stream, the live members when it began, and its effect."""

    fault: LastingFault
    key: int
    live: Column
    effect: Effect | None


class ActiveFaults:
    """The active faults of a cluster, in the order in which they began.

    reads_clock: whether the code of the peers ever looks at the time that it is given.
    crash_points: see `Ports`.
    """

    reads_clock = True

    def __init__(
        self, cluster: FaultContext, network: EmulNet, seed: int, emit: Callable[[AnyEvent], None]
    ):
        self._cluster, self._network, self._seed, self._emit = cluster, network, seed, emit
        self._faults: list[_ActiveFault] = []
        self._restarts: list[tuple[int, int]] = []  # (tick, peer) of scheduled restarts
        self._begun: dict[str, int] = {}
        self.strikes = Strikes(network, emit)
        self.crash_points: dict[int, CrashPoint] = {}
        self._next_end = NEVER  # first tick in which one of them ends
        self._acts_each_tick = False  # whether a fault does more than affect messages
        self._skews: list[Skew] = []
        self._speeds: list[SpeedFault] = []

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        faults = [(str(fault), key, live) for fault, key, live, _ in self._faults]
        return faults, self._restarts, self._begun

    def quiet_until(self, now: int) -> int:
        """Return the next tick in which a fault does more than stop messages."""
        rules = self._network.rules
        if (
            self._acts_each_tick
            or (rules and rules.may_delay)
            or self._network.kind_effects.by_kind
            or self.strikes.awaited
        ):
            return now + 1
        return min([self._next_end, *(tick for tick, _ in self._restarts)])

    def start_tick(self, now: int) -> None:
        """End the faults that are over, and run the others' part of this tick."""
        if not (self._faults or self._restarts):
            return
        if self._next_end <= now:
            self.end(lambda fault: fault.end_tick is not None and fault.end_tick <= now)
        if self._network.kind_effects.spent:
            self._end_spent()
        if self._restarts:
            due = [peer for tick, peer in self._restarts if tick <= now]
            self._restarts = [(tick, peer) for tick, peer in self._restarts if tick > now]
            for peer in due:
                self._cluster.start_or_join(peer)  # does nothing if it is running already
        if self._acts_each_tick:
            for fault, key, _, _ in self._faults:
                fault.on_tick(self._cluster, key)

    def _end_spent(self) -> None:
        """End the faults whose single message has been sent."""
        spent = {*self._network.kind_effects.spent}
        ticks = {vars(fault)["tick"] for fault in spent}  # quicker to compare than whole faults
        self.end(lambda fault: fault.tick in ticks and fault in spent)

    def begin(self, fault: LastingFault) -> str | None:
        """Begin a fault and end those that it replaces; return why it cannot begin, else None."""
        now, line = self._cluster.tick, str(fault)
        if fault.end_tick is not None and fault.end_tick <= now:
            return f"Tick {fault.end_tick} is over; a fault that begins now ends later than that."
        reason = fault.rejection_reason(self._cluster)
        if reason is not None:
            return reason
        number = self._begun[line] = self._begun.get(line, 0) + 1
        key = stream_key(self._seed, fault.random_stream or f"{line}/{number}")
        live = self._cluster.live_members()
        members = np.array(live, np.int64)
        begun = _ActiveFault(fault, key, members, self._effect(fault, members))
        if fault.exclusion_key is not None:
            self.end(fault.replaces)
        if begun.effect is None or begun.effect.probability > 0:
            self._faults.append(begun)
            self._emit(FaultBegan(now, fault, live))
            fault.on_tick(self._cluster, key)
            if isinstance(fault, StepCrash):
                self.crash_points[fault.sender] = Countdown(fault, self._report_strike)
            if begun.effect and begun.effect.kind:  # thousands may wait, so leave the others alone
                self._network.kind_effects.add(fault, key, begun.effect)
                self._next_end = min(self._next_end, fault.end_tick or NEVER)
                self._acts_each_tick |= _acts_each_tick(fault)
            else:
                self._changed([begun])
                self._expect_strike(begun)
        return None

    def end(self, which: Callable[[LastingFault], bool]) -> bool:
        """End the faults that `which` selects; return whether there were any."""
        ended = [begun for begun in self._faults if which(begun.fault)]
        if ended:
            gone = {*map(id, ended)}
            self._faults = [begun for begun in self._faults if id(begun) not in gone]
            if of_kinds := [one.fault for one in ended if one.effect and one.effect.kind]:
                self._network.kind_effects.remove(of_kinds)
            for begun in ended:
                self.strikes.awaited.pop(begun.fault, None)
                if isinstance(begun.fault, StepCrash):
                    self.crash_points.pop(begun.fault.sender, None)
                self._emit(FaultEnded(self._cluster.tick, begun.fault))
            self._changed(ended)
        return bool(ended)

    def end_for_peer(self, peer: int) -> None:
        """End the faults that slow, pause or wait to crash a peer which has stopped."""
        self.end(lambda one: isinstance(one, SpeedFault | StepCrash) and vars(one)["peer"] == peer)

    def _report_strike(self, fault: StepCrash) -> None:
        self.strikes.report(self._cluster.tick, fault)

    def heal(self) -> None:
        """End all faults; crashed peers stay down."""
        self.end(lambda fault: True)
        self._restarts.clear()

    def schedule_restart(self, peer: int, tick: int) -> None:
        """Restart a crashed peer at `tick`, unless `heal` comes first."""
        self._restarts.append((tick, peer))

    def update_network(self) -> None:
        """Compile the effects for the network anew; call when the number of peers changes."""
        self._faults = [
            one._replace(effect=self._effect(one.fault, one.live)) for one in self._faults
        ]
        self._changed(self._faults)
        for begun in self._faults:
            self._expect_strike(begun)

    def _expect_strike(self, begun: _ActiveFault) -> None:
        if begun.effect:
            self.strikes.expect(begun.fault, begun.key, begun.effect, self._peers())

    def _changed(self, some: Sequence[_ActiveFault]) -> None:
        """Take into account that `some` faults have begun, ended or changed."""
        faults = [begun.fault for begun in self._faults]
        self._next_end = min((f.end_tick for f in faults if f.end_tick is not None), default=NEVER)
        self._skews = [fault for fault in faults if isinstance(fault, Skew)]
        self._speeds = [fault for fault in faults if isinstance(fault, SpeedFault)]
        self._acts_each_tick = any(map(_acts_each_tick, faults))
        if any(one.effect and not one.effect.kind for one in some):
            general = [(key, one) for _, key, _, one in self._faults if one and not one.kind]
            self._network.set_effects(general, self._peers())

    # --- turns ----------------------------------------------------------------------------------

    def resting(self, now: int) -> Mask | None:
        """Return by peer (from 0) whether it skips its turn in this tick; None: no peer does."""
        if not (self._speeds and (resting := self.resting_peers(now))):
            return None
        mask = np.zeros(self._cluster.size, bool)
        mask[[peer - 1 for peer in resting]] = True
        return mask

    def resting_peers(self, now: int) -> list[int]:
        """Return the peers that skip their turn in this tick."""
        return [one.peer for one in self._speeds if one.is_resting(now)] if self._speeds else []

    def pace(self, peer: int) -> int:
        """Return the number of ticks between two turns of a peer: usually 1; 0: it is paused."""
        for one in self._speeds:
            if one.peer == peer:
                return one.pace
        return 1

    def paused(self) -> set[int]:
        """Return the peers that are paused."""
        return {one.peer for one in self._speeds if not one.pace}

    def clock(self, peer: int) -> int:
        """Return the time on the clock of `peer`, including its skew."""
        time = self._cluster.tick
        for fault in self._skews:
            if fault.peer == peer:
                time += fault.by
                if self.reads_clock:
                    self.strikes.report(self._cluster.tick, fault)
        return time if time > 0 else 0

    # --- views ----------------------------------------------------------------------------------

    def views(self, now: int) -> tuple[FaultView, ...]:
        """Return the faults as the page shows them in tick `now`."""
        return tuple(self._view(begun, now) for begun in self._faults)

    def _view(self, begun: _ActiveFault, now: int) -> FaultView:
        fault, effect = begun.fault, begun.effect
        alone = healing_alone(fault, [one.fault for one in self._faults])
        return FaultView(
            line=str(fault),
            title=fault.title,
            says=fault.format_sentence(fault.says),
            label=fault.label,
            does=fault.does if effect is None else effect.does,
            peers=[fault.peer] if hasattr(fault, "peer") else [],
            links=affected_links(effect, self._peers()) if effect and effect.is_active(now) else [],
            since=fault.tick,
            until=fault.end_tick,
            ends=alone or fault.format_sentence(fault.ended_by),
        )

    def _effect(self, fault: LastingFault, live: Column) -> Effect | None:
        if not isinstance(fault, NetworkFault):
            return None
        return fault.effect(Peers(self._peers(), live))

    def _peers(self) -> Column:
        return np.arange(1, self._cluster.size + 1)


def _acts_each_tick(fault: LastingFault) -> bool:
    return isinstance(fault, SpeedFault) or type(fault).on_tick is not LastingFault.on_tick


def affected_links(effect: Effect, peers: Column) -> list[LinkGroup]:
    """Return exactly the links that an effect applies to; an empty side means all peers."""
    places = effect.places
    if places is None:
        here, there = link_masks(effect.links, peers)
        if not here.any() or not there.any():
            return []
        one, other = _numbers(here, there), _numbers(there, here)
        back = effect.links is not None and effect.links.both
        return [LinkGroup(one, other), LinkGroup(other, one)] if back else [LinkGroup(one, other)]
    found = []
    every = np.unique(places)
    for place in every if len(every) <= PLACES_SHOWN else []:
        apart = abs(places.astype(int) - int(place))
        beyond = np.minimum(apart, effect.circle - apart) > effect.reach
        if beyond.any():
            found.append(LinkGroup(peers[places == place].tolist(), peers[beyond].tolist()))
    return found


def _numbers(side: Mask, other: Mask) -> list[int]:
    """Return the peers of a side; empty for all, or for all but the only one on the other side."""
    all_peers = side.all() or (other.sum() == 1 and (side | other).all())
    return [] if all_peers else (np.flatnonzero(side) + 1).tolist()
