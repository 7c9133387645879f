"""Detect when a run violates the `Assumptions` of a user's node, such as "no message is lost"."""

from typing import Any, NamedTuple

from ringscope.events import (
    ActionApplied,
    AnyEvent,
    FaultBegan,
    FaultEnded,
    FaultStruck,
    NodeFailed,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
)
from ringscope.peers.python.assumptions import Assumptions
from ringscope.simulation.faults.breaches import breached_by, is_steady_delay, still_delaying
from ringscope.simulation.faults.fault import Fault, LastingFault
from ringscope.simulation.faults.peers import cuts_power
from ringscope.support.phrasing import peer_set, pluralize, verb


class Breach(NamedTuple):
    """The first time that a run violates one of a node's assumptions, such as "no peer crashes".

    `name` identifies the assumption, and `cause` is a phrase such as "peer 1 crashes".
    """

    name: str
    tick: int
    cause: str


class BreachTracker:
    """Records the first violation of each assumption in a run that starts with `peers` peers.

    Attributes:
        breaches: The violations by name of the assumption, in chronological order.
        most_crashed: The largest number of crashed peers at one time. Crashes caused by an
            exception in the node's own code are not counted.
    """

    def __init__(self, assumed: Assumptions, peers: int) -> None:
        kinds: list[Any] = [
            ActionApplied,
            FaultBegan,
            FaultEnded,
            FaultStruck,
            NodeFailed,
            PeerFailed,
            PeerLeaving,
            PeerStarted,
        ]
        self.handlers = dict.fromkeys(kinds, self.on_event)
        self.assumed = assumed
        self.most_crashed = 0
        self.breaches: dict[str, Breach] = {}
        self._group = set(range(1, peers + 1))
        self._crashed: set[int] = set()
        self._raised: set[int] = set()
        self._faults: dict[Fault, int | None] = {}  # End ticks, or None while active.
        self._check_size(0)

    def on_event(self, event: AnyEvent) -> None:
        """Record if `event` is a fault that the user's code assumes cannot happen, like a crash."""
        assumed = self.assumed
        now = event.tick
        match event:
            case FaultBegan(fault=LastingFault(may_miss=True)):
                pass  # Until the fault takes effect, the run is the same as without it.
            case FaultBegan(fault=Fault() as fault) | FaultStruck(fault=Fault() as fault):
                self._begin_fault(now, fault)
            case FaultEnded(fault=Fault() as fault) if fault in self._faults:
                self._end_fault(now, fault)
            case ActionApplied(action=action) if not assumed.power_cuts and cuts_power(action):
                self._breach(
                    "power_cuts",
                    now,
                    f"{action.text} cuts the power of the whole machine (KILL stops only the "
                    "process)",
                )
            case NodeFailed(peer_goes_on=False):
                self._raised.add(event.peer)
            case PeerFailed() if event.peer not in self._raised:
                self._crash(now, event.peer)
                if event.within and not assumed.partial_steps:
                    self._breach(
                        "partial_steps", now, f"peer {event.peer} crashes in the middle of a step"
                    )
            case PeerLeaving():
                self._leave(now, event.peer)
            case PeerStarted():
                self._start(now, event.peer)

    def _begin_fault(self, now: int, fault: Fault) -> None:
        others = still_delaying(self._faults.items(), now) if self.assumed.delay else ()
        does = "begins" if now == fault.tick else "takes effect"
        for name in breached_by(fault, self.assumed, others):
            self._breach(name, now, f"{fault.text} {does}")
        self._faults[fault] = None

    def _end_fault(self, now: int, fault: Fault) -> None:
        self._faults[fault] = now
        if not self.assumed.reordering and is_steady_delay(fault):
            cause = f"{fault.text} ends, so newer messages can arrive before older ones"
            self._breach("reordering", now, cause)

    def _leave(self, now: int, peer: int) -> None:
        if peer in self.assumed.reliable:
            self._breach("reliable", now, f"peer {peer} leaves")
        self._group.discard(peer)
        self._check_size(now)

    def _start(self, now: int, peer: int) -> None:
        if peer in self._crashed | self._raised and not self.assumed.restarts:
            self._breach("restarts", now, f"peer {peer} starts again")
        self._crashed.discard(peer)
        self._raised.discard(peer)
        self._group.add(peer)
        self._check_size(now)

    def _crash(self, now: int, peer: int) -> None:
        crashed = self._crashed
        crashed.add(peer)
        if peer in self.assumed.reliable:
            self._breach("reliable", now, f"peer {peer} crashes")
        self.most_crashed = max(self.most_crashed, len(crashed))
        if self.assumed.crashes is None:
            return
        if len(crashed) > self.assumed.most_crashed(len(self._group)):
            self._breach(
                "crashes", now, f"{peer_set(crashed)} {verb(len(crashed), 'is', 'are')} down"
            )

    def _check_size(self, now: int) -> None:
        size = len(self._group)
        if self.assumed.peers and self.assumed.nearest_size(size) != size:
            self._breach("peers", now, f"the group has {pluralize(size, 'peer')}")

    def _breach(self, name: str, tick: int, cause: str) -> None:
        self.breaches.setdefault(name, Breach(name, tick, cause))
