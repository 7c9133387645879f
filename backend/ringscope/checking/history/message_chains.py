"""Find the longest chain of messages in each client operation, for the measure `hops`."""

from collections import Counter, defaultdict

from ringscope.events import (
    AnyEvent,
    MessagesHeld,
    MessagesReleased,
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)


class ChainTracker:
    """Follows the messages of client operations. It needs the events of individual messages.

    Attributes:
        lengths: For each answered operation, the number of hops in its longest chain.
        has_lineage: Whether any message has belonged to an operation.
    """

    def __init__(self) -> None:
        #: For each running operation, the length of the longest chain that has reached each peer.
        self._reached: dict[int, Counter[int]] = {}
        #: Maps (send tick, message number) to (operation, target, chain length) while in flight.
        self._sent: dict[tuple[int, int], tuple[int, int, int]] = {}
        self._due: dict[int, set[tuple[int, int]]] = defaultdict(set)
        # These events are processed at the end of the tick, after its arrivals.
        self._events: list[MessagesSent | OperationEnded] = []
        self._down: set[int] = set()
        self.lengths: list[int] = []
        self.has_lineage = False

    def on_event(self, event: AnyEvent) -> None:
        """Track the messages that belong to client operations."""
        match event:
            case OperationStarted():
                self._reached[event.transaction] = Counter()
            case MessagesSent(layer="store") | OperationEnded():
                self._events.append(event)
            case MessagesHeld(layer="store"):
                self._due[event.tick] -= set(zip(event.ticks, event.numbers, strict=True))
            case MessagesReleased(layer="store"):
                self._due[event.tick] |= set(zip(event.ticks, event.numbers, strict=True))
            case PeerStarted():
                self._down.discard(event.peer)
            case PeerFailed() | PeerLeft():
                self._down.add(event.peer)
            case TickEnded():
                self._end_tick(event.tick)
            case _:
                pass

    def _end_tick(self, now: int) -> None:
        for message in self._due.pop(now, set()) & self._sent.keys():
            operation, peer, length = self._sent.pop(message)
            if (reached := self._reached.get(operation)) is not None and peer not in self._down:
                reached[peer] = max(reached[peer], length)
        for event in self._events:
            if isinstance(event, MessagesSent):
                self._send(event)
                continue
            reached = self._reached.pop(event.transaction)
            if event.outcome in ("success", "failure"):
                self.lengths.append(max(reached.values(), default=0))
        self._events.clear()

    def _send(self, event: MessagesSent) -> None:
        self.has_lineage = self.has_lineage or any(event.transactions)
        for number, operation in enumerate(event.transactions):
            if operation in self._reached:
                source = event.sources[number]
                target = event.targets[number]
                length = self._reached[operation][source]
                if source != target:
                    length += 1
                self._sent[event.tick, number] = operation, target, length
                if event.arrivals[number] > 0:
                    self._due[event.arrivals[number]].add((event.tick, number))
