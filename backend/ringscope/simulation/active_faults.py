"""Track the faults that last for some time, such as a partition or a pause.

This module begins and ends these faults, applies them in each tick, and describes them for the
dashboard.
"""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, NamedTuple

import msgspec
import numpy as np

from ringscope.emulnet.delivery import Column, link_masks
from ringscope.emulnet.effect import Effect, FaultImpact
from ringscope.emulnet.emulnet import EmulNet, MessageTest
from ringscope.emulnet.layer_queue import PeerMask as Mask
from ringscope.events import AnyEvent, FaultBegan, FaultEnded, FaultStruck
from ringscope.peers.store.coordinator import NEVER
from ringscope.simulation.faults.fault import (
    FaultContext,
    LastingFault,
    NetworkFault,
    Peers,
    SpeedFault,
)
from ringscope.simulation.faults.network import find_selective_heal
from ringscope.simulation.faults.peers import Skew
from ringscope.simulation.faults.steps import Countdown, StepCrash
from ringscope.support.randomness import stream_key

if TYPE_CHECKING:
    from ringscope.peers.python.interruption import CrashPoint

#: The links of a fault are not listed if it divides the peers into more locations than this, as it
#: can on the ring of a large cluster.
POSITIONS_SHOWN = 100


class LinkGroup(msgspec.Struct, frozen=True, gc=False):
    """The directed network links from each peer in `sources` to each peer in `targets`.

    An empty list stands for all peers.
    """

    sources: Sequence[int]
    targets: Sequence[int]


class FaultView(msgspec.Struct, frozen=True, gc=False):
    """An active fault, as the dashboard shows it.

    Attributes:
        line: The timeline line that began the fault.
        title: The name of the fault in the dashboard's palette.
        says: A sentence that describes what the fault does.
        label: A very short text for the size of the fault, such as "30 %".
        does: The kind of effect, which decides how the fault is drawn.
        peers: The peers that the fault affects directly.
        links: The network links whose messages the fault affects in this tick.
        since: The tick in which the fault began.
        until: The first tick in which the fault is over, or null if it has no scheduled end.
        ends: The timeline line that would end the fault, without its tick.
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
    """A fault that has begun and has not ended yet.

    Attributes:
        key: The key of the fault's random stream.
        live: The peers that were live members when the fault began.
        effect: What the fault does to messages, or None if it is not a network fault.
    """

    fault: LastingFault
    key: int
    live: Column
    effect: Effect | None


class ActiveFaults:
    """The active faults of a cluster, in the order in which they began.

    Attributes:
        reads_clock: Whether the peers' code may read its clock. If not, a clock skew is never
            reported as taking effect.
        crash_points: Maps a peer to a callback that decides whether it crashes at a send.
    """

    reads_clock = True

    def __init__(
        self, cluster: FaultContext, network: EmulNet, seed: int, emit: Callable[[AnyEvent], None]
    ):
        self._cluster = cluster
        self._network = network
        self._seed = seed
        self._emit = emit
        self._faults: list[_ActiveFault] = []
        self._restarts: list[tuple[int, int]] = []  # The scheduled restarts, as (tick, peer).
        self._begun: dict[str, int] = {}
        self.first_effects = FirstEffects(network, emit)
        self.crash_points: dict[int, CrashPoint] = {}
        self._next_end = NEVER  # The earliest tick in which an active fault ends.
        self._acts_each_tick = False  # Whether a fault does more than affect messages.
        self._skews: list[Skew] = []
        self._speeds: list[SpeedFault] = []

    def state_for_hash(self) -> object:
        """Return the state to include in `state_hash`."""
        faults = [(str(fault), key, live) for fault, key, live, _ in self._faults]
        return faults, self._restarts, self._begun

    def quiet_until(self, now: int) -> int:
        """Return the next tick after `now` in which a fault may do more than drop messages.

        For example, it may delay a message, restart a peer, or end. The cluster can compute the
        ticks before that one together, which is faster.
        """
        rules = self._network.rules
        if (
            self._acts_each_tick
            or (rules and rules.may_delay)
            or self._network.kind_effects.by_kind
            or self.first_effects.awaited
        ):
            return now + 1
        return min([self._next_end, *(tick for tick, _ in self._restarts)])

    def start_tick(self, now: int) -> None:
        """End expired faults, perform due restarts, and call `on_tick` of the other faults."""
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
                self._cluster.start_or_join(peer)  # This does nothing if the peer is running.
        if self._acts_each_tick:
            for fault, key, _, _ in self._faults:
                fault.on_tick(self._cluster, key)

    def _end_spent(self) -> None:
        """End each fault that targets a single message, if that message has been sent."""
        spent = set(self._network.kind_effects.spent)
        ticks = {vars(fault)["tick"] for fault in spent}  # Ticks are faster to compare than faults.
        self.end(lambda fault: fault.tick in ticks and fault in spent)

    def begin(self, fault: LastingFault) -> str | None:
        """Begin `fault`, and end the active faults that it replaces.

        Returns None on success, or a message for the user that says why the fault cannot begin.
        """
        now = self._cluster.tick
        line = str(fault)
        if fault.end_tick is not None and fault.end_tick <= now:
            return (
                f"Tick {fault.end_tick} has already passed; a fault that begins now must end at a "
                "later tick."
            )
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
            self._activate(begun, live)
        return None

    def _activate(self, begun: _ActiveFault, live: Sequence[int]) -> None:
        fault, key, _, effect = begun
        self._faults.append(begun)
        self._emit(FaultBegan(self._cluster.tick, fault, live))
        fault.on_tick(self._cluster, key)
        if isinstance(fault, StepCrash):
            self.crash_points[fault.sender] = Countdown(fault, self._report_first_effect)
        # Thousands of faults may each be waiting for one kind of message, so we avoid `_changed`,
        # which visits all faults.
        if effect and effect.kind:
            self._network.kind_effects.add(fault, key, effect)
            self._next_end = min(self._next_end, fault.end_tick or NEVER)
            self._acts_each_tick |= _acts_each_tick(fault)
        else:
            self._changed([begun])
            self._expect_first_effect(begun)

    def end(self, which: Callable[[LastingFault], bool]) -> bool:
        """End every active fault for which `which` is true. Return whether any ended."""
        ended = [begun for begun in self._faults if which(begun.fault)]
        if not ended:
            return False
        gone = set(map(id, ended))
        self._faults = [begun for begun in self._faults if id(begun) not in gone]
        of_kinds = [begun.fault for begun in ended if begun.effect and begun.effect.kind]
        if of_kinds:
            self._network.kind_effects.remove(of_kinds)
        for begun in ended:
            self.first_effects.awaited.pop(begun.fault, None)
            if isinstance(begun.fault, StepCrash):
                self.crash_points.pop(begun.fault.sender, None)
            self._emit(FaultEnded(self._cluster.tick, begun.fault))
        self._changed(ended)
        return True

    def end_for_peer(self, peer: int) -> None:
        """End any pause, slowdown or pending crash of `peer`. Call this when the peer stops."""
        self.end(
            lambda fault: isinstance(fault, SpeedFault | StepCrash) and vars(fault)["peer"] == peer
        )

    def _report_first_effect(self, fault: StepCrash) -> None:
        self.first_effects.report(self._cluster.tick, fault)

    def heal(self) -> None:
        """End all faults and cancel scheduled restarts. Crashed peers stay down."""
        self.end(lambda fault: True)
        self._restarts.clear()

    def schedule_restart(self, peer: int, tick: int) -> None:
        """Restart a crashed peer at `tick`, unless `heal` is called before then."""
        self._restarts.append((tick, peer))

    def update_network(self) -> None:
        """Recompute the faults' network effects. Call this when the number of peers changes."""
        self._faults = [
            active._replace(effect=self._effect(active.fault, active.live))
            for active in self._faults
        ]
        self._changed(self._faults)
        for begun in self._faults:
            self._expect_first_effect(begun)

    def _expect_first_effect(self, begun: _ActiveFault) -> None:
        if begun.effect:
            self.first_effects.expect(begun.fault, begun.key, begun.effect, self._peers())

    def _changed(self, changed: Sequence[_ActiveFault]) -> None:
        """Update cached values and the network after the given faults began, ended or changed."""
        faults = [begun.fault for begun in self._faults]
        self._next_end = min((f.end_tick for f in faults if f.end_tick is not None), default=NEVER)
        self._skews = [fault for fault in faults if isinstance(fault, Skew)]
        self._speeds = [fault for fault in faults if isinstance(fault, SpeedFault)]
        self._acts_each_tick = any(map(_acts_each_tick, faults))
        if any(active.effect and not active.effect.kind for active in changed):
            general = [
                (key, effect) for _, key, _, effect in self._faults if effect and not effect.kind
            ]
            self._network.set_effects(general, self._peers())

    # --- turns ----------------------------------------------------------------------------------

    def paused_or_slowed(self, now: int) -> Mask | None:
        """Return a mask of the peers that skip tick `now` because they are paused or slowed.

        Peer 1 is at index 0. Returns None if no peer skips the tick.
        """
        if not self._speeds:
            return None
        paused_or_slowed = self.paused_or_slowed_peers(now)
        if not paused_or_slowed:
            return None
        mask = np.zeros(self._cluster.size, bool)
        mask[[peer - 1 for peer in paused_or_slowed]] = True
        return mask

    def paused_or_slowed_peers(self, now: int) -> list[int]:
        """Return the peers that skip tick `now` because they are paused or slowed."""
        if not self._speeds:
            return []
        return [fault.peer for fault in self._speeds if fault.skips_turn(now)]

    def pace(self, peer: int) -> int:
        """Return the number of ticks between two turns of `peer`: normally 1, and 0 if paused."""
        for fault in self._speeds:
            if fault.peer == peer:
                return fault.pace
        return 1

    def paused(self) -> set[int]:
        """Return the peers that are paused."""
        return {fault.peer for fault in self._speeds if not fault.pace}

    def clock(self, peer: int) -> int:
        """Return the time on the clock of `peer`, including its skew."""
        time = self._cluster.tick
        for fault in self._skews:
            if fault.peer == peer:
                time += fault.by
                if self.reads_clock:
                    self.first_effects.report(self._cluster.tick, fault)
        return time if time > 0 else 0

    # --- views ----------------------------------------------------------------------------------

    def views(self, now: int) -> tuple[FaultView, ...]:
        """Describe the active faults as the dashboard shows them in tick `now`."""
        return tuple(self._view(begun, now) for begun in self._faults)

    def _view(self, begun: _ActiveFault, now: int) -> FaultView:
        fault = begun.fault
        effect = begun.effect
        alone = find_selective_heal(fault, [active.fault for active in self._faults])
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
    """Return the network links that `effect` applies to, in groups for display.

    Some effects depend on the distance between the peers' positions. With too many different
    positions to draw, the result is empty.
    """
    positions = effect.positions
    if positions is None:
        here, there = link_masks(effect.links, peers)
        if not here.any() or not there.any():
            return []
        first = _peers_of_side(here, there)
        second = _peers_of_side(there, here)
        groups = [LinkGroup(first, second)]
        if effect.links is not None and effect.links.both:
            groups.append(LinkGroup(second, first))
        return groups
    locations = np.unique(positions)
    if len(locations) > POSITIONS_SHOWN:
        return []
    groups = []
    for location in locations:
        apart = abs(positions.astype(int) - int(location))
        beyond = np.minimum(apart, effect.circle - apart) > effect.reach
        if beyond.any():
            groups.append(LinkGroup(peers[positions == location].tolist(), peers[beyond].tolist()))
    return groups


def _peers_of_side(side: Mask, other: Mask) -> list[int]:
    """Return the peers at one end of some network links, or an empty list to mean all peers.

    `side` and `other` are masks of the two ends. If `other` is a single peer, `side` counts as all
    peers even without that peer.
    """
    all_peers = side.all() or (other.sum() == 1 and (side | other).all())
    return [] if all_peers else (np.flatnonzero(side) + 1).tolist()


# Report when a fault first takes effect. Some faults do nothing until a matching message is sent or
# a peer reads its clock. Until then the run is the same as without the fault, so the fault cannot
# be the reason for a violated property.


class FirstEffects:
    """Emits a `FaultStruck` event when a fault that needs a trigger first takes effect.

    For example, message loss takes effect only when it first drops a message.

    Attributes:
        awaited: The network faults that have not affected a message yet, each with a function that
            detects when it does. Faults that target one kind of message are tracked by the network.
    """

    def __init__(self, network: EmulNet, emit: Callable[[AnyEvent], None]) -> None:
        self.awaited: dict[LastingFault, MessageTest] = {}
        self._network = network
        self._emit = emit
        self._effective: set[LastingFault] = set()

    def expect(self, fault: LastingFault, key: int, effect: Effect, peers: Column) -> None:
        """Start watching for the first message that `fault` affects with its network `effect`.

        `key` identifies the fault's random stream, and `peers` are the numbers of all peers.
        """
        # The network itself records the hits of faults that target one kind of message.
        if not (effect.kind or fault in self._effective):
            self.awaited[fault] = self._network.message_test(key, effect, peers)

    def report(self, now: int, fault: LastingFault) -> None:
        """Emit `FaultStruck` if this is the first time that `fault` has taken effect."""
        if fault not in self._effective:
            self._effective.add(fault)
            self.awaited.pop(fault, None)
            self._emit(FaultStruck(now, fault))

    def report_messages(self, now: int) -> None:
        """Report each fault that affected a message for the first time in tick `now`."""
        for of_layer in self._network.hits.values():
            for hits in of_layer.values():
                for hit in hits:
                    if hit.fault not in self._effective and isinstance(hit.fault, LastingFault):
                        self.report(now, hit.fault)
        if not self.awaited:
            return
        for layer in self._network.layers:
            for fault, meets in list(self.awaited.items()):
                if meets(layer, now):
                    self.report(now, fault)
