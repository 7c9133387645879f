"""Record a run of a student's C++, with the peers' variables and the call stack of each message."""

import re
from collections import defaultdict, deque
from collections.abc import Mapping, Sequence
from functools import cached_property
from itertools import dropwhile, pairwise
from typing import ClassVar

from msgspec.structs import replace

from ringscope.checking.course.official import course_test
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.checking.course.report import Cause, LogEvidence, Task
from ringscope.events import OperationStarted, PeerLogged
from ringscope.grading.advice.live_run import (
    UNSEEN,
    Function,
    Line,
    LiveRun,
    Refused,
    Sent,
    Turn,
    View,
    location_of,
)
from ringscope.grading.advice.wording import CPP_NAMES
from ringscope.grading.dbg_log.course_log import ANSWER_LIMIT, LoggedRequests
from ringscope.grading.dbg_log.records import OperationRecord, Record, ResultRecord, StartedRecord
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.messages import CppMessage, named_parts
from ringscope.peers.cpp.reply import CppCall
from ringscope.peers.cpp.statements import parse_functions
from ringscope.peers.cpp.text import without_comments
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.hosts.cpp_host import CppHost
from ringscope.simulation.inputs import RunInputs

_LOGGING_RECORDS = wire.TEXT, wire.MEMBER, wire.RESULT
#: The maximum number of helper functions between the line that chooses a target and `ENsend`.
_MAX_HELPER_DEPTH = 2
#: The template's functions that call the student's code. They are not worth naming as callers.
_MAIN_LOOP_FUNCTIONS = "nodeStart", "nodeLoop", "checkMessages"
#: The turn and the call stack of a log line that the student's code did not write.
_NO_WRITER = None, b""


class LiveCppRun(LiveRun):
    """A recorded run of a student's C++ solution.

    In a store test, the messages of the membership layer (MP1) are recorded only if `has_mp1` is
    true.
    """

    has_introducer = True
    names = CPP_NAMES
    code: CppCode
    _FUNCTIONS: ClassVar[Mapping[str, Sequence[str]]] = {
        "join": ("MP1Node::introduceSelfToGroup", "MP1Node::nodeStart"),
        "receive": ("MP1Node::recvCallBack", "MP1Node::checkMessages", "MP1Node::nodeLoop"),
        "take": ("MP1Node::checkMessages", "MP1Node::nodeLoop"),
        "loop": ("MP1Node::nodeLoop",),
        "tick": ("MP1Node::nodeLoopOps", "MP1Node::nodeLoop"),
        "ring": ("MP2Node::updateRing",),
        "place": ("MP2Node::findNodes",),
        "serve": ("MP2Node::checkMessages",),
        "keep": ("MP2Node::createKeyValue", "MP2Node::checkMessages"),
        "stabilise": ("MP2Node::stabilizationProtocol", "MP2Node::updateRing"),
        **{kind: (f"MP2Node::client{kind.title()}",) for kind in wire.KINDS},
    }

    def __init__(self, inputs: RunInputs, has_mp1: bool = False) -> None:
        # Most messages in a store test are gossip, and recording them would double the run time.
        self._has_mp1 = has_mp1 or course_test(inputs.scenario) in MEMBERSHIP_TESTS
        self._messages: dict[CppMessage, Sent] = {}
        self._by_text: dict[str, deque[tuple[Turn, bytes]]] = defaultdict(deque)
        super().__init__(inputs)
        #: Maps the number of a log line to the turn and the call stack that wrote it.
        self._logged = {
            line.number: writers.popleft()
            for line in self.log.lines
            if (writers := self._by_text.get(line.text.strip()))
        }
        for record in self.log.records:
            if turn := self.turn_of(record):
                turn.logged.append(record)
        self._take_roles_from_calls()

    def _take_roles_from_calls(self) -> None:
        """Match the log's result lines with its requests by the roles that their calls show."""
        records = self.log.records
        roles = Roles(self)
        results = {line.line: roles.with_true_role(line) for line in records.of(ResultRecord)}
        for turn in {self.turn_of(line) for line in results.values()}:
            if turn:
                turn.logged = [results.get(record.line, record) for record in turn.logged]
        self.log.requests = LoggedRequests(records.of(OperationRecord), list(results.values()))

    def _watch(self, cluster: Cluster) -> bool:
        host = cluster.hosting
        assert isinstance(host, CppHost)
        host.watched = range(self.end + 1)
        host.watcher = self._on_call
        host.reports_variables = True
        host.splits_mp1 = self._has_mp1
        return False

    def _on_call(self, call: CppCall) -> None:
        tick = call.tick
        peer = call.peer
        turns = self.turns[call.peer]
        handled = self._messages.get(call.handled[2]) if call.handled else None
        view = turns[-1].after if turns else UNSEEN
        turn = Turn(tick, peer, handled, view, view)
        turns.append(turn)
        if handled and handled.turn is None:
            handled.turn = turn
        for _, target, raw in call.sent:
            if not (self._has_mp1 or raw.channel == wire.MP2):
                continue
            sent = Sent(tick, peer, target, raw.kind, raw.transaction, raw.payload, raw.stack, turn)
            if raw.channel == wire.MP2:
                self.store_messages.append(sent)
            else:
                self.gossip.append(sent)
            turn.sent.append(sent)
            self._messages[raw] = sent
        for record in call.records:
            if record[0] == wire.VARIABLES:
                turn.after = View(record[1])
            elif record[0] == wire.RING:
                self.rings[peer].append((tick, record[1]))
            elif record[0] == wire.REFUSED:
                _, target, size, stack = record
                is_too_large = not 0 <= size <= wire.MAX_PAYLOAD
                self.refused.append(Refused(tick, peer, target, size, stack, is_too_large, turn))
        if lines := [event for event in call.events if isinstance(event, PeerLogged)]:
            stacks = [record[-1] for record in call.records if record[0] in _LOGGING_RECORDS]
            if len(stacks) != len(lines):  # Text for stats.log creates no line in dbg.log.
                stacks = [b""] * len(lines)
            for line, stack in zip(lines, stacks, strict=True):
                self._by_text[f"{line.address} [{line.tick}] {line.text}"].append((turn, stack))

    @cached_property
    def membership_messages(self) -> Sequence[Sent]:
        """The messages sent on the network of the membership layer (MP1)."""
        return self.gossip

    @cached_property
    def with_mp1(self) -> LiveRun:
        """A version of this run in which the messages of the membership layer (MP1) are recorded.

        If this run did not record them, it is repeated.
        """
        return self if self._has_mp1 else LiveCppRun(self.inputs, has_mp1=True)

    def turn_of(self, record: Record) -> Turn | None:
        """Return the call into the student's code that logged `record`, or None if none did."""
        turn, _ = self._logged.get(record.line.number, _NO_WRITER)
        return turn

    def fields_of(self, message: Sent) -> dict[str, str]:
        """Parse the payload as the text of the course's `Message` class, and return its fields.

        The result is empty if the payload is binary or has a different format.
        """
        return named_parts(message.payload.rstrip(b"\0").decode(errors="replace"))

    # --- The code ---------------------------------------------------------------------------------

    @cached_property
    def _source_texts(self) -> Mapping[str, str]:
        return {file: without_comments(text) for file, text in self.modules.items()}

    def function(self, task: Task | str) -> Function:
        """Find the student's C++ function for `task`, such as `recvCallBack` for "receive".

        Students may delete functions of the template, so several names are tried in order. If none
        is defined, the result has no source location.
        """
        for name in self._FUNCTIONS[task]:
            # The first group matches if the body is empty, or is a `return` without a call.
            definition = rf"\b{name}\s*\([^;{{]*\{{(\s*(return[^;(]*;\s*)?\}})?"
            for file, text in self._source_texts.items():
                if found := re.search(definition, text):
                    location = location_of(file, text, found.start())
                    return Function(name.partition("::")[2], location, bool(found[1]))
        return Function(self._FUNCTIONS[task][0].partition("::")[2])

    def function_at(self, location: str) -> Function:
        """Return the function that contains `location`, a `file:line`. Its name is "" if none."""
        file, _, line = location.rpartition(":")
        text = self._source_texts.get(file, "")
        for body in parse_functions(file, text):
            if int(line) <= text.count("\n", 0, body.span.end) + 1:
                head = text.rfind(body.function, 0, body.span.start)
                return Function(body.function, location_of(file, text, head))
        return Function("")

    def functions_with(self, pattern: str, root: Function) -> set[str]:
        """Return the names of the functions that have a statement which matches `pattern`.

        Only `root` and the functions of the same file that it calls, also indirectly, are searched.
        """
        from ringscope.grading.advice.branches.trace import CallGraph

        file = root.location.rpartition(":")[0]
        bodies = parse_functions(file, self._source_texts.get(file, ""))
        statements = [statement for body in bodies for statement in body.walk()]
        matching = {s.function for s in statements if re.search(pattern, s.code)}
        return matching & CallGraph(statements).reachable_from(root.name)

    def builder(self, message: Sent, *, of_type: bool) -> str:
        """Return the `file:line` that constructs `message`, or names its type if `of_type`.

        The calls in the message's stack and the statements before them are searched. A helper that
        serves several callers is skipped. Returns "" if nothing matches.
        """
        sender = self.sender(message)
        pattern = rf"(?<![=!]= )\b{message.kind}\b" if of_type else r"\bMessage\b[\s\w]*\([^;]*,"
        for location in dropwhile(lambda at: str(at) != sender, self.code.lines.of(message.stack)):
            bodies = parse_functions(location.file, self._source_texts[location.file])
            calls = [s for body in bodies for s in body.walk() if s.covers(str(location))]
            if not calls:
                continue
            for statement in (calls[-1], *calls[-1].predecessors()):
                if statement.kind == "simple" and re.search(pattern, statement.code):
                    return statement.location
        return ""

    def handler(self, task: Task | str, message: Sent) -> Function:
        """Return the student's function for `task`, such as "receive".

        `message` is ignored, because in C++ one function handles every kind of message.
        """
        return self.function(task)

    def sender(self, message: Sent | Refused) -> str:
        """Return the `file:line` that decided to send `message`, or "" if it is unknown.

        Helper functions that send messages for several callers are skipped.
        """
        stacks = {sent.stack for sent in (*self.gossip, *self.store_messages)} | {message.stack}
        locations = self.code.lines.of(message.stack)
        others = [self.code.lines.of(stack) for stack in stacks]
        for depth, location in enumerate(locations[:_MAX_HELPER_DEPTH], 1):
            through_location = [other for other in others if other[:depth] == locations[:depth]]
            has_one_caller = all(
                other[: depth + 1] == locations[: depth + 1] for other in through_location
            )
            if has_one_caller:
                return str(location)
        candidates = locations[: _MAX_HELPER_DEPTH + 1]
        return str(candidates[-1]) if candidates else ""

    def writer(self, message: Sent) -> str:
        """Return the `file:line` that passed `message` to the network, skipping header files."""
        locations = self.code.lines.of(message.stack)
        written = (str(location) for location in locations if not location.file.endswith(".h"))
        return next(written, "") or self.sender(message)

    def logger(self, record: Record) -> str:
        """Return the student's `file:line` that logged `record`, or "" if it is unknown."""
        _, stack = self._logged.get(record.line.number, _NO_WRITER)
        locations = self.code.lines.of(stack)
        return str(locations[0]) if locations else ""

    def decider(self, record: Record) -> str:
        """Return the `file:line` that decided the result logged in `record`, or "" if unknown.

        If a shared logging helper wrote the record, this is the line that called the helper.
        """
        _, stack = self._logged.get(record.line.number, _NO_WRITER)
        locations = self.code.lines.of(stack)
        if not locations:
            return ""
        if len(locations) > 1 and locations[1].function != self.function("serve").name:
            if self._logs_for_several_callers(locations[0].function):
                return str(locations[1])
        return str(locations[0])

    def _logs_for_several_callers(self, function: str) -> bool:
        callers = set()
        for stack in {stack for _, stack in self._logged.values()}:
            locations = self.code.lines.of(stack)
            if len(locations) > 1 and locations[0].function == function:
                callers.add(locations[1])
        return len(callers) > 1

    def caller(self, location: str) -> str:
        """Return the `file:line` from which the function that sends at `location` was called.

        Returns "" if the run had no such line or several, or if it is in the course's own main
        loop.
        """
        stacks = map(
            self.code.lines.of, {sent.stack for sent in (*self.gossip, *self.store_messages)}
        )
        callers = {
            outer for stack in stacks for inner, outer in pairwise(stack) if str(inner) == location
        }
        if len(callers) != 1:
            return ""
        [caller] = callers
        return "" if caller.function in _MAIN_LOOP_FUNCTIONS else str(caller)

    def lines_with(self, pattern: str) -> Sequence[Line]:
        """Return the student's source lines that match the regular expression `pattern`.

        All files are searched, because a test of MP2 can fail due to a mistake in MP1.
        """
        lines = self.code.lines
        return [
            Line(str(location), lines.quote(location))
            for file, text in self._source_texts.items()
            for number, line in enumerate(text.split("\n"), 1)
            if re.search(pattern, line) and (location := lines.own(file, number))
        ]

    def with_branch(self, cause: Cause) -> Cause:
        """Return `cause` with the C++ condition or jump that explains it, if one is found.

        This repeats the run with instrumented code, which takes several seconds.
        """
        from ringscope.grading.advice.branches.advice import with_branch

        return with_branch(cause, self)

    def origin(self, line: LogEvidence) -> tuple[str, str]:
        """Return the `file:line` that wrote a log line, and a sentence that names its callers.

        Both strings are empty if the location is unknown, or if the line reports a peer's start.
        """
        if any(record.line.number == line.line for record in self.log.records.of(StartedRecord)):
            return "", ""  # The template logs this line, not the student.
        turn, stack = self._logged.get(line.line, _NO_WRITER)
        where = self.code.lines.origin(stack) if turn else ""
        if not turn or not where:
            return "", ""
        sent = turn.handled
        doing = f", while the peer handles {sent.name} from peer {sent.source}" if sent else ""
        location = str(self.code.lines.of(stack)[0])
        return location, f"The log line at tick {line.tick} is written in {where}{doing}."


# Decide whether a replica or the coordinator wrote a result line of a recorded C++ run. A student
# may pass a wrong `isCoordinator`. The course's grader ignores that argument, so it must not
# mislead the advice. The call that wrote a line shows the true role: a replica logs while it
# handles the request, and the coordinator logs while it handles a reply or checks its timeouts.


class Roles:
    """Corrects the roles of the result lines in `run`, whose turns must have their log lines."""

    def __init__(self, run: LiveRun) -> None:
        self._run = run
        self._operations: dict[tuple[str, str], list[OperationStarted]] = {}
        for operation in run.operations:
            self._operations.setdefault((operation.kind, operation.key), []).append(operation)
        self._messages: dict[int, list[Sent]] = {}
        for message in run.store_messages:
            self._messages.setdefault(message.transaction, []).append(message)

    def with_true_role(self, line: ResultRecord) -> ResultRecord:
        """Return `line` with the role of the call that wrote it. In doubt, it is unchanged."""
        turn = self._run.turn_of(line)
        operations = self._operations.get((line.kind, line.key), ())
        recent = [started for started in operations if 0 <= line.tick - started.tick < ANSWER_LIMIT]
        if turn is None or not recent:
            return line
        if line.role == "coordinator" and self._is_serving(line, turn, recent[-1]):
            return replace(line, role="server")
        if line.role == "server" and self._is_concluding(turn, recent[-1]):
            return replace(line, role="coordinator")
        return line

    def _is_serving(self, line: ResultRecord, turn: Turn, operation: OperationStarted) -> bool:
        messages = self._messages.get(operation.transaction, ())
        requests = [message for message in messages if message.tick == operation.tick]
        targets = {request.target for request in requests}
        if turn.peer != operation.coordinator:
            # Code that empties its queue first has no current message when it logs.
            is_due = turn.handled is None and turn.tick == operation.tick + 1
            return turn.handled in requests or (is_due and turn.peer in targets)
        # A coordinator that is also a replica has two lines, and the replica's comes first.
        if self._has_replica_line(operation) or line is not self._lines(turn, operation)[0]:
            return False
        if turn.peer in targets:
            return turn.handled in requests
        needs_own_copy = len(targets) == self._run.log.copies - 1
        return needs_own_copy and turn.tick == operation.tick

    def _is_concluding(self, turn: Turn, operation: OperationStarted) -> bool:
        # A replica answers in the call that logs, and no reply arrives within one tick.
        if turn.peer != operation.coordinator or turn.sent or turn.tick <= operation.tick + 1:
            return False
        if message := turn.handled:
            is_request = message.kind.lower() in STORE_TESTS or message.source == turn.peer
            return bool(message.transaction) and not is_request
        changes = ((copy.tick, copy.peer, copy.key) for copy in self._run.copies)
        return (turn.tick, turn.peer, operation.key) not in changes

    def _has_replica_line(self, operation: OperationStarted) -> bool:
        ticks = operation.tick, operation.tick + 1
        turns = (turn for turn in self._run.turns[operation.coordinator] if turn.tick in ticks)
        return any(line.role == "server" for turn in turns for line in self._lines(turn, operation))

    @staticmethod
    def _lines(turn: Turn, operation: OperationStarted) -> list[ResultRecord]:
        results = (line for line in turn.logged if isinstance(line, ResultRecord))
        return [
            line for line in results if (line.kind, line.key) == (operation.kind, operation.key)
        ]
