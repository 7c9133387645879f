"""What a run of C++ shows beyond its log: the variables of peers, and the lines that they ran."""

import re
from collections.abc import Mapping, Sequence
from contextlib import closing
from functools import cached_property, partial
from typing import ClassVar

from ringscope.course.report import LogEvidence, Task
from ringscope.events import PeerLogged
from ringscope.exports.debug_log import DebugLog
from ringscope.grader.causes.live_run import (
    Function,
    LiveRun,
    Looks,
    Refused,
    Sent,
    name_of,
    place_of,
)
from ringscope.grader.causes.wording import OF_THE_COURSE
from ringscope.grader.logs.records import StartedRecord
from ringscope.nodes.cpp import wire
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.text import without_comments
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.cpp_host import CppCall, CppHost


class LiveCppRun(LiveRun):
    """A run of a folder of C++."""

    has_introducer = True
    names = OF_THE_COURSE
    code: CppCode
    _FUNCTIONS: ClassVar[Mapping[str, Sequence[str]]] = {
        "join": ("MP1Node::introduceSelfToGroup", "MP1Node::nodeStart"),
        "receive": ("MP1Node::recvCallBack", "MP1Node::checkMessages", "MP1Node::nodeLoop"),
        "tick": ("MP1Node::nodeLoopOps", "MP1Node::nodeLoop"),
        "ring": ("MP2Node::updateRing",),
        "serve": ("MP2Node::checkMessages",),
        "stabilise": ("MP2Node::stabilizationProtocol", "MP2Node::updateRing"),
        **{kind: (f"MP2Node::client{kind.title()}",) for kind in wire.KINDS},
    }

    def _watch(self, cluster: Cluster) -> None:
        host = cluster.hosting
        assert isinstance(host, CppHost)
        self._logged: dict[str, tuple[bytes, str]] = {}
        host.watched, host.watcher = range(self.end + 1), self._on_call

    def _on_call(self, call: CppCall) -> None:
        lines = [one for one in call.events if isinstance(one, PeerLogged)]
        logging = [one for one in call.records if one[0] in (wire.TEXT, wire.MEMBER, wire.RESULT)]
        if lines and len(lines) == len(logging):  # a text for stats.log has no line
            handled = (
                f"{name_of(call.handled[2].kind)} from peer {call.handled[0]}"
                if call.handled
                else ""
            )
            for line, record in zip(lines, logging, strict=True):
                text = f"{line.address} [{line.tick}] {line.text}"
                self._logged.setdefault(text, (record[-1], handled))
        for _, _, size, stack in (one for one in call.records if one[0] == wire.REFUSED):
            place, is_too_large = self._innermost(stack), not 0 <= size <= wire.MAX_PAYLOAD
            self.refused.append(Refused(call.tick, call.peer, size, place, is_too_large))

    def _innermost(self, stack: bytes) -> str:
        return "".join(map(str, self.code.lines.of(stack)[:1]))

    @property
    def of_membership(self) -> Sequence[Sent]:
        """Those of MP1's network."""
        return self.gossip

    def function(self, task: Task | str) -> Function:
        """Return the first of the course's functions for a task that the student has kept."""
        assert self.code.sources is not None
        texts = {file: without_comments(text) for file, text in self.code.sources.modules.items()}
        for name in self._FUNCTIONS[task]:
            for file, text in texts.items():
                if found := re.search(
                    rf"\b{name}\s*\([^;{{]*\{{(\s*(return[^;(]*;\s*)?\}})?", text
                ):
                    place = place_of(file, text, found.start())
                    return Function(name.partition("::")[2], place, bool(found[1]))
        return Function(self._FUNCTIONS[task][0].partition("::")[2])

    def handler(self, task: Task, message: Sent) -> Function:
        """Return the function that gets all messages of its layer."""
        return self.function(task)

    def origin(self, line: LogEvidence) -> tuple[str, str]:
        """Return the place of the call that logged a line, and a sentence on its callers."""
        if any(one.line.number == line.line for one in self.log.records.of(StartedRecord)):
            return "", ""  # the template logs it
        stack, handled = self._logged.get(line.text.strip(), (b"", ""))
        if not (where := self.code.lines.origin(stack)):
            return "", ""
        doing = f", while the peer handles {handled}" if handled else ""
        return self._innermost(stack), f"The line of tick {line.tick} is logged in {where}{doing}."

    @cached_property
    def looks(self) -> Looks:
        """The variables, from a second play; none if looking at them has changed the run."""
        variables, replicas = {}, {}
        asked = {one.tick: one for one in reversed(self.operations)}
        written = DebugLog(store=bool(self.inputs.scenario.crud_test))
        with closing(self.inputs.cluster()) as cluster:
            host = cluster.hosting
            assert isinstance(host, CppHost)
            for tick in range(self.end):
                for event in cluster.step():
                    written.on_event(event)
                if asked and tick not in asked and tick != self.log.conditions.crash_tick - 1:
                    continue
                for peer in self.log.group.members:
                    if self.log.group.is_alive(peer, tick + 1) and (
                        own := host.variables(tick, peer)
                    ):
                        variables[tick, peer] = own
                if (one := asked.get(tick)) and (tick, one.coordinator) in variables:
                    found = host.replicas_by(tick, one.key, partial(int, one.coordinator))
                    replicas[tick] = found or ()
        again = {line.text for line in written.lines}
        is_same = all(line.text in again for line in self.log.lines if line.tick < self.end - 1)
        return Looks(variables, replicas) if is_same else Looks({}, {})
