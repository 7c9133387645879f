"""Strikes: when a fault that waits for a message, or for a look at a clock, first has an effect.

Until then the run is the same as without that fault, so the fault can excuse nothing.
"""

from collections.abc import Callable

from ringscope.emulnet.effect import Effect
from ringscope.emulnet.emulnet import EmulNet, MessageTest
from ringscope.emulnet.fates import Column
from ringscope.events import AnyEvent, FaultStruck
from ringscope.faults.fault import LastingFault


class Strikes:
    """Emits a `FaultStruck` for each fault that `may_miss`, in the tick of its first effect.

    awaited: the active faults of messages of any kind that have met none yet.
    """

    def __init__(self, network: EmulNet, emit: Callable[[AnyEvent], None]) -> None:
        self.awaited: dict[LastingFault, MessageTest] = {}
        self._network, self._emit = network, emit
        self._struck: set[LastingFault] = set()

    def expect(self, fault: LastingFault, key: int, effect: Effect, peers: Column) -> None:
        """Look out for the first message that `fault` meets; `key`: of its random stream."""
        if not (effect.kind or fault in self._struck):  # the network reports those of one kind
            self.awaited[fault] = self._network.message_test(key, effect, peers)

    def report(self, now: int, fault: LastingFault) -> None:
        """Record that `fault` has had an effect."""
        if fault not in self._struck:
            self._struck.add(fault)
            self.awaited.pop(fault, None)
            self._emit(FaultStruck(now, fault))

    def report_messages(self, now: int) -> None:
        """Record which faults the messages of this tick have met."""
        for of_layer in self._network.hits.values():
            for hits in of_layer.values():
                for hit in hits:
                    if hit.fault not in self._struck and isinstance(hit.fault, LastingFault):
                        self.report(now, hit.fault)
        for layer in self._network.layers if self.awaited else ():
            for fault, meets in [*self.awaited.items()]:
                if meets(layer, now):
                    self.report(now, fault)
