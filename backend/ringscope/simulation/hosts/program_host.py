"""The host for ordinary Python programs that use sockets. Each peer is a separate process."""

from collections.abc import Collection, Mapping, Sequence
from typing import cast

from ringscope.actions.line_parser import ScenarioError
from ringscope.events import BytesSent
from ringscope.peers.programs.incarnation import Incarnation
from ringscope.peers.programs.runner import ProgramRunner
from ringscope.peers.python.conditions import NodeCondition
from ringscope.peers.python.node import Node
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Kill
from ringscope.simulation.hosts.host import Inbox, Ports
from ringscope.simulation.hosts.node_conditions import ConditionChecker
from ringscope.simulation.hosts.node_host import NodeHost
from ringscope.simulation.scenario import Scenario


class _ViewConditionChecker(ConditionChecker):
    """Checks the invariants of a socket program, and rejects an invariant that is itself broken.

    If an invariant raises `AttributeError` or `NameError`, the bug is in the invariant and not in
    the program. This raises `ScenarioError` instead of counting as a violation.
    """

    def _refute(
        self,
        condition: NodeCondition,
        nodes: list[Node],
        paused: Collection[int],
        is_invariant: bool,
    ) -> str | None:
        if (error := super()._refute(condition, nodes, paused, is_invariant)) and is_invariant:
            try:
                condition.function(list(nodes), **condition.extras(paused, self.crashed))
            except AttributeError, NameError:
                raise ScenarioError(
                    f"{error}; this error is in your Program class, not in the program itself"
                ) from None
            except Exception, SystemExit:
                return error
        return error


class ProgramHost(NodeHost):
    """Runs a user's Python program that uses ordinary sockets, with one process for each peer.

    Attributes:
        bytes_sent: The number of bytes that all peers have sent in the current tick.
    """

    make_incarnation = Incarnation
    bytes_sent = 0

    def __init__(self, scenario: Scenario, seed: int, ports: Ports) -> None:
        super().__init__(scenario, seed, ports)
        self.make_runner = ProgramRunner
        self.condition_checker = _ViewConditionChecker(self.code)
        self._last_tick = scenario.ticks - 1
        self.exited_peers: dict[int, ProgramRunner] = {}
        self._fault: Fault | None = None

    def before_fault(self, fault: Fault | None) -> None:
        """Remember the fault that is being applied, so that `stop` can recognise a `KILL`."""
        self._fault = fault

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start a peer, with its old disk if `keep`. Return the tick of its first turn, `now`."""
        if earlier := self.exited_peers.pop(peer, None):
            earlier.turn(now, (), None)  # It may not have closed its connections yet.
            earlier.close()
        return super().start(now, peer, keep)

    def stop(self, now: int, peer: int) -> None:
        """Stop `peer`, simulating either a power cut or the exit of its process.

        After an exit, the machine stays up to close and refuse connections. A `KILL` fault is such
        an exit. So is a program that ends by itself.
        """
        runner = cast(ProgramRunner, self.nodes[peer - 1])
        ends = self._exits_by_itself(runner)
        if ends or isinstance(self._fault, Kill):
            runner.kill()
            self.exited_peers[peer] = runner
            # If the program exited by itself, this tick's messages have already been sent.
            if not ends:
                runner.turn(now, (), None)
        else:
            runner.close()
        super().stop(now, peer)

    def _exits_by_itself(self, runner: ProgramRunner) -> bool:
        return self._fault is None and runner.is_ending

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Give each peer in `inboxes` a turn, and return (peer, tick of its next turn) pairs.

        If a peer's program has exited, its simulated operating system takes the turn.
        """
        wake_ups = []
        for peer, inbox in inboxes.items():
            runner = self.exited_peers.get(peer) or self.nodes[peer - 1]
            wake_ups.append((peer, runner.turn(now, inbox, None)))
        return wake_ups

    def end_tick(self, now: int) -> Sequence[int]:
        """Finish the tick, and return the peers whose program has failed or exited.

        This may also report the bytes sent in the tick. After the last tick, it stops all
        processes.
        """
        if self.bytes_sent and self.is_watched:
            self.emit(BytesSent(now, self.bytes_sent))
        self.bytes_sent = 0
        if now == self._last_tick:
            self.close()
        return super().end_tick(now)

    def close(self) -> None:
        """Stop the processes of all peers."""
        for runner in (*self.nodes, *self.exited_peers.values()):
            cast(ProgramRunner, runner).close()

    def on_end(self, peer: int) -> None:
        """Record that the program of `peer` has exited. The peer is down after this tick."""
        self.failures.peers.append(peer)
