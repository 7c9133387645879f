"""Report when a fault first takes effect.

Some faults do nothing until a matching message is sent or a peer reads its clock. Until then the
run is the same as without the fault, so the fault cannot be the reason for a violated property.
"""

from collections.abc import Callable

from ringscope.emulnet.effect import Effect
from ringscope.emulnet.emulnet import EmulNet, MessageTest
from ringscope.emulnet.fates import Column
from ringscope.events import AnyEvent, FaultStruck
from ringscope.faults.fault import LastingFault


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
