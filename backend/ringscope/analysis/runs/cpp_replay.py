"""Record a run of a student's C++ for replay in a debugger, and choose where to stop in it."""

import re
from contextlib import closing
from posixpath import basename

from ringscope.checking.history.message_tracker import MessageTracker, parse_id
from ringscope.events import NodeFailed
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.debugger import Replay, Stop
from ringscope.peers.cpp.messages import CppMessage
from ringscope.peers.cpp.process import Launch
from ringscope.peers.cpp.reply import CppCall
from ringscope.peers.cpp.text import without_comments
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import ComputedTick, QueryError

_MP1_FUNCTIONS = ("nodeStart", "nodeLoop", "finishUpThisNode")
_TAKES_MESSAGE = re.compile(r"\bfront\s*\(")


class Recording:
    """Runs a student's C++ to the end and records it for replay in a debugger.

    `crashes` lists the crashes of the student's code, in order.

    Args:
        tick: The tick in which the debugger should stop, or None.
        message: The id of the message at which the debugger should stop, or None.

    Raises:
        QueryError: If the peers do not run C++, or if `message` is not a valid id.
    """

    def __init__(self, inputs: RunInputs, tick: int | None, message: str | None = None) -> None:
        self.crashes: list[NodeFailed] = []
        self._inputs = inputs
        self._tapes = list[list[bytes]]()
        self._calls: list[CppCall] = []
        # The index of each tick's tape. A process that ends is replaced by one with a new tape.
        self._tape_of: dict[int, int] = {}
        self._up: list[bool] = []
        self._content: object = None
        try:
            sent = parse_id(message)[0] if message else None
        except ValueError as error:
            raise QueryError(str(error)) from None
        with closing(inputs.cluster(sent is not None)) as cluster:
            host = cluster.hosting
            if not isinstance(host, CppHost):
                raise QueryError(
                    "this run has no C++ code to debug; pass your C++ folder, or add --node"
                )
            self._host = host
            host.launch = Launch(tapes=self._tapes)
            host.watched = range(inputs.ticks)
            host.watcher = self._calls.append
            while not cluster.finished:
                now = cluster.tick
                cluster.trace = cluster.tick == sent
                kept = len(self._calls)
                computed = ComputedTick(cluster, now, cluster.step())
                self._tape_of[now] = len(self._tapes) - 1
                events = computed.events
                self.crashes += (event for event in events if isinstance(event, NodeFailed))
                if now == sent:
                    self._find(computed, message)
                if now == tick:
                    self._up = computed.peers_up
                else:
                    self._calls[kept:] = filter(self._has_message, self._calls[kept:])

    def _find(self, tick: ComputedTick, message: str | None) -> None:
        for sent in MessageTracker().on_tick(tick).sent:
            # Messages of the built-in membership protocol do not come from the student's code.
            is_own = sent.layer == "store" or self._inputs.scenario.membership == "NODE"
            if sent.id == message and is_own:
                self._content = tick.cluster.network.sent_in(sent.layer)[sent.original][2]

    def _has_message(self, call: CppCall) -> bool:
        return any(
            envelope and envelope[2] is self._content for envelope in (call.handled, *call.sent)
        )

    def replay(self, stop: Stop) -> Replay:
        """Return the recorded input and settings that a debugger needs to replay up to `stop`."""
        tape = b"".join(self._tapes[self._tape_of[stop.tick]])
        has_loop = any(crash.is_endless for crash in self.crashes)
        return Replay(tape, self._inputs.seed, self._host.conf, stop, has_loop)

    def stop_at_crash(self) -> Stop:
        """Return the breakpoint at the first crash. Raises `QueryError` if there is no crash."""
        if not self.crashes:
            raise QueryError(
                "the code does not crash in this run; choose where to stop with --tick and "
                "--peer, or with --message"
            )
        return _at_crash(self.crashes[0])

    def stop_at_turn(self, tick: int, peer: int, location: str | None) -> Stop:
        """Return a breakpoint in the code that `peer` runs in `tick`.

        The breakpoint is at `location`, if given. Otherwise it is where the peer crashes in that
        tick. If there is no crash, it is at the call that does the most relevant work, such as a
        client request. Raises `QueryError` if the peer is not running in that tick.
        """
        if tick >= self._inputs.ticks:
            raise QueryError(
                f"the run has no tick {tick}; choose a tick from 0 to {self._inputs.ticks - 1}"
            )
        if peer > len(self._up) or not self._up[peer - 1]:
            raise QueryError(
                f"peer {peer} is not running at tick {tick}; choose another peer or tick"
            )
        if location:
            return Stop(tick, peer, location)
        crashes = [crash for crash in self.crashes if (crash.tick, crash.peer) == (tick, peer)]
        if crashes:
            return _at_crash(crashes[0])
        calls = [call for call in self._calls if (call.tick, call.peer) == (tick, peer)]
        if calls:
            return Stop(tick, peer, _method(max(calls, key=_interest).name))
        usual = "nodeLoop" if self._inputs.scenario.membership == "NODE" else "checkMessages"
        return Stop(tick, peer, _method(usual))

    def stop_at_message(self) -> Stop:
        """Return a breakpoint where a peer receives the `message` chosen in `Recording(...)`.

        If the message is never received, the breakpoint is where it is sent. Raises `QueryError` if
        the student's code sent no such message.
        """
        content = self._content
        if not isinstance(content, CppMessage):
            raise QueryError(
                "your code sends no message with this id in this run; you can find the message "
                "ids in the dashboard"
            )
        for call in self._calls:
            if call.handled and call.handled[2] is content:
                if line := self._line_after_taking(call.name):
                    return Stop(call.tick, call.peer, line, call.receive_index)
                return Stop(call.tick, call.peer, _method(call.name))
        sender = self._calls[0]
        frames = self._host.code.lines.of(content.stack)
        if not frames:
            return Stop(sender.tick, sender.peer, _method(sender.name), None)
        where = f"{basename(frames[0].file)}:{frames[0].line}"
        return Stop(sender.tick, sender.peer, where, sender.receive_index)

    def _line_after_taking(self, function: str) -> str:
        sources = self._host.code.sources
        assert sources is not None
        layer = 1 if function in _MP1_FUNCTIONS else 2
        file = f"MP{layer}Node.cpp"
        texts = (text for path, text in sources.modules.items() if basename(path) == file)
        code = without_comments(next(texts, ""))
        if layer == 1 and "MP1Node::recvCallBack" in code:
            return "MP1Node::recvCallBack"
        for number, line in enumerate(code.split("\n"), 1):
            if f"mp{layer}q" in line and _TAKES_MESSAGE.search(line):
                return f"{file}:{number + 1}"
        return ""


def _at_crash(crash: NodeFailed) -> Stop:
    if crash.limit and crash.line:  # A stop at a limit raises no signal for the debugger.
        return Stop(crash.tick, crash.peer, f"{basename(crash.file)}:{crash.line}")
    return Stop(crash.tick, crash.peer, "", function=crash.handler if crash.line else "")


def _method(name: str) -> str:
    return f"MP1Node::{name}" if name in _MP1_FUNCTIONS else f"MP2Node::{name}"


def _interest(call: CppCall) -> tuple[bool, ...]:
    """Return a sort key that is higher for calls that are more interesting to debug.

    Client calls rank highest, then calls that log a change, then store work, and then gossip.
    """
    is_named = call.name not in (wire.FUNCTIONS[wire.CONSTRUCT], "recvLoop", "findNodes")
    logs = any(record[0] in (wire.MEMBER, wire.RESULT) for record in call.records)
    works = call.name not in _MP1_FUNCTIONS and bool(call.handled or call.sent)
    return is_named, call.name.startswith("client"), logs, works, call.name in _MP1_FUNCTIONS
