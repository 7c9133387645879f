"""Record what a standalone program does, although it has threads instead of handler calls."""

from collections.abc import Callable, Container, Sequence
from typing import Any, NamedTuple

from ringscope.analysis.why.nodes.state import NodeState, state_of
from ringscope.emulnet.message import Envelope
from ringscope.events import AnyEvent
from ringscope.peers.programs.incarnation import Step
from ringscope.peers.programs.packet import BARE_ACK, Packet
from ringscope.peers.programs.runner import ProgramRunner
from ringscope.support.phrasing import join_words


class WatchedStep(NamedTuple):
    """What a standalone program did on one peer, in response to a packet, a client or passing time.

    Attributes:
        name: A label for display, such as the threads that ran or the kind of client operation.
        is_routine: Whether it did nothing but send or receive TCP acknowledgements.
    """

    tick: int
    peer: int
    name: str
    transaction: int
    handled: Envelope[Any] | None
    events: list[AnyEvent]
    sent: Sequence[Envelope[Any]]
    before: NodeState
    after: NodeState
    is_routine: bool


class WatchedProgram(ProgramRunner):
    """Runs a program, and passes `report` a record of each reaction to a packet, client or time.

    Only the `watched` ticks are recorded. `events` must be the cluster's own list of events.
    """

    def __init__(
        self,
        report: Callable[[WatchedStep], None],
        watched: Container[int],
        events: list[AnyEvent],
        host: Any,
        peer: int,
    ) -> None:
        super().__init__(host, peer)
        self._report = report
        self._watched = watched
        self._events = events

    def _take_step(
        self, step: Step, handled: Envelope[Packet] | None, asked: Sequence[Any]
    ) -> list[Envelope[Packet]]:
        if self._now not in self._watched:
            return super()._take_step(step, handled, asked)
        cause, number, threads, _ = step
        before = self._state()
        known = len(self._events)
        sent = super()._take_step(step, handled, asked)
        events = self._events[known:]
        after = self._state()
        if cause == "client":
            name = next(kind for client, kind, _ in asked if client == number)
        else:
            name = join_words(threads, 3)
            if not name:
                name = "only its system" if self._is_killed else "TCP"
        envelopes = [*sent, handled] if handled else sent
        has_only_acks = all(packet.kind == BARE_ACK for _, _, packet in envelopes)
        is_routine = has_only_acks and not events and before == after
        where = self._now, self._peer, name, self._latest.transaction, handled
        self._report(WatchedStep(*where, events, sent, before, after, is_routine))
        return sent

    def _state(self) -> NodeState:
        return state_of(self.node, self._keeps_members, is_whole=True)
