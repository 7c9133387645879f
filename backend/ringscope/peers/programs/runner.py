"""Run one peer of a program: pass it packets and client requests, and emit what it does."""

from collections.abc import Sequence
from typing import Any, cast

from ringscope.emulnet.message import Envelope
from ringscope.events import NodeChanged, NodeFailed, NodePrinted, NodeSaid
from ringscope.peers.programs.code import ProgramCode
from ringscope.peers.programs.incarnation import KILL, Incarnation, StartParameters, Step
from ringscope.peers.programs.packet import Packet
from ringscope.peers.python.node import Node
from ringscope.peers.python.printing import MAX_CHARACTERS
from ringscope.peers.python.runner import NodeRunner
from ringscope.peers.python.values import without_addresses
from ringscope.peers.ring import Ring
from ringscope.peers.store.coordinator import NEVER

#: The seconds that a program gets to leave the group, unless it exits sooner.
_LEAVE_SECONDS = 3


class ProgramRunner(NodeRunner):
    """Runs one peer of a `Program`, whose code executes in a separate process.

    Attributes:
        node: A local object with the peer's member list and the values that `Program.view` returns.
        is_running: Whether `Program.view` has returned its first result.
        files: The files that the peer wrote before its last crash. It gets them back on restart.
    """

    def __init__(self, host: Any, peer: int) -> None:
        super().__init__(host, peer)
        self._program = cast(ProgramCode, host.code)
        self._incarnation = cast(Incarnation | None, None)
        self._environment = host
        self.files = dict[str, Any]()
        self._asked: list[tuple[int, str, list[Any]]] = []
        # `_line` is the unfinished line of output.
        self._wake = NEVER
        self._line = ""
        self._leaves_until: int | None = None
        self._has_ended = self._is_killed = False
        self.node.members = set()
        self.node.peers = list(host.peers)
        self._shown: set[str] = set()

    @property
    def disk(self) -> dict[str, Any]:
        """The files that the program has written, by path. A deleted file maps to None."""
        return dict(self._incarnation.disk()) if self._incarnation else self.files

    @property
    def is_idle(self) -> bool:
        """Whether the peer may be stopped. It is False while the program is still busy leaving."""
        return self._has_ended or self._now >= (self._leaves_until or 0)

    @property
    def is_ending(self) -> bool:
        """Whether the program has exited by itself or has been asked to leave."""
        return self._has_ended or self._leaves_until is not None

    def state_for_hash(self) -> object:
        """Return a digest that identifies the peer's state, or None before its first turn."""
        return self._incarnation and self._incarnation.digest.hex()

    def restore_from_disk(self, now: int, disk: dict[str, Any]) -> None:
        """Give the program the files that it had when the peer last crashed."""
        self.files = disk

    def leave(self, now: int, deadline: int) -> None:
        """Ask the program to leave the group in its next turn."""
        says_goodbye = any(self._program.members.get(name) for name in ("leave", "leaves"))
        self._leaves_until = now + self._program.ticks(_LEAVE_SECONDS if says_goodbye else 0)
        self._request("leave")

    def kill(self) -> None:
        """Kill the program in its next turn. Its simulated machine keeps answering packets."""
        self._is_killed = True
        self._asked = [KILL]
        self._leaves_until = None

    def is_overdue(self, now: int) -> bool:
        """Return whether a timer of the program, such as a `sleep`, expires by tick `now`."""
        return self._wake <= now

    def close(self) -> None:
        """Stop the peer's operating system process."""
        if self._incarnation:
            self._incarnation.close()

    def _request(self, name: str, transaction: int = 0, arguments: tuple[Any, ...] = ()) -> None:
        self._asked.append((transaction, name, list(arguments[1:])))

    def turn(self, now: int, inbox: Sequence[Envelope[Any]], ring: Ring | None) -> int:
        """Run the program for this tick. Return the next tick in which it needs a turn."""
        host = self._environment
        pace = self._program.pace
        self._now = now
        self.node.now = host.clock(self._peer)
        if self._incarnation is None:
            variable = "" if pace.member_list == "view" else pace.member_list
            born = self._peer, len(host.peers), host.seed, now
            birth = StartParameters(*born, pace.tick_ms, variable, self.files)
            self._incarnation = host.make_incarnation(self._program, birth)
        asked = self._asked
        self._asked = []
        packets = [(source, packet.raw) for source, _, packet in inbox]
        wake, steps = self._incarnation.turn(now, self.node.now - now, packets, asked)
        for step in steps:
            cause, number, _, _ = step
            self._take_step(step, inbox[number] if cause == "packet" else None, asked)
        self._wake = NEVER if wake is None else wake
        if self._is_killed:
            return self._wake
        if pace.member_list:
            host.take_members(now, self._peer, self.node)
        if host.is_watched and (changes := self._attributes.changes(self.node)):
            host.emit(NodeChanged(now, self._peer, changes))
        return self._wake if self._leaves_until is None else now + 1

    def _take_step(
        self, step: Step, handled: Envelope[Packet] | None, asked: Sequence[Any]
    ) -> list[Envelope[Packet]]:
        """Send the packets and emit the events that the program produced in one part of its turn.

        `handled` is the incoming packet that caused this `step`, if any. Returns the packets sent.
        """
        cause, number, _, records = step
        host = self._environment
        sent: list[Envelope[Packet]] = []
        if handled:
            transaction = handled[2].transaction
        elif cause == "client":
            transaction = number
        else:
            transaction = 0
        self._latest.transaction = transaction if transaction in host.clients.recent else 0
        for record in records:
            match record:
                case "sent", target, raw, location if target in host.peers:
                    # After a kill, `location` is only the line that opened the connection.
                    line = "" if self._is_killed else location
                    sent.append((self._peer, target, Packet(raw, line, self._latest.transaction)))
                    host.post(sent[-1])
                    host.bytes_sent += len(raw[3])
                case "printed", text if host.reports_prints:
                    self._print(text)
                case "view", view:
                    self._show(view)
                case "lists", lists:
                    listed = lists.get(self._program.pace.member_list, ((), ()))
                    members, suspects = (set(ids) & set(host.peers) for ids in listed)
                    self.node.members = members
                    if lists:
                        vars(self.node)["suspects"] = suspects
                case "answer", client, is_done, value:
                    self.answer(client, "success" if is_done else "failure", value)
                case "unknown", client, location, error if host.reports_prints:
                    self._print(f"Operation {client} ended with an error at {location}: {error}\n")
                case "observed", kind, location, sentence:
                    self._observe(kind, location, sentence)
                case "error", location, thread, error, goes_on:
                    self._report_error(location, thread, error, goes_on=goes_on)
                case ("ended",):
                    self._on_end()
        return sent

    def _report_error(self, location: str, thread: str, error: str, *, goes_on: bool) -> None:
        file, _, line = location.rpartition(":")
        where = file or self._program.name, int(line or 0)
        failed = NodeFailed(self._now, self._peer, *where, thread, "", error, peer_goes_on=goes_on)
        self._environment.emit(failed)

    def _on_end(self) -> None:
        self._has_ended = True
        if self._leaves_until is None:
            self._observe("ended", "", "The program has ended.")
            self._environment.on_end(self._peer)

    def _show(self, view: dict[Any, Any]) -> None:
        """Store a result of `Program.view` as the node's attributes, replacing the last one."""
        shown = {str(name): value for name, value in view.items() if name not in Node.__slots__}
        for name in self._shown - set(shown):
            del vars(self.node)[name]
        vars(self.node).update(shown)
        self._shown = set(shown)
        self.is_running = True

    def _observe(self, kind: str, location: str, sentence: str) -> None:
        if self._environment.is_watched:
            text = f"{location}: {sentence}" if location else sentence
            self._environment.emit(NodeSaid(self._now, self._peer, text, kind, location))

    def _print(self, text: str) -> None:
        *lines, rest = (self._line + without_addresses(text)).split("\n")
        self._line = rest[:MAX_CHARACTERS]
        for line in lines:
            self._environment.emit(NodePrinted(self._now, self._peer, line))
