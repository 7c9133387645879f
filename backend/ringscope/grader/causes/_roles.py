"""Decide whether a replica or the coordinator wrote a result line of a recorded C++ run.

A student may pass a wrong `isCoordinator`. The course's grader ignores that argument, so it must
not mislead the advice. The call that wrote a line shows the true role: a replica logs while it
handles the request, and the coordinator logs while it handles a reply or checks its timeouts.
"""

from msgspec.structs import replace

from ringscope.course.official_mp2 import STORE_TESTS
from ringscope.events import OperationStarted
from ringscope.grader.causes.live_run import LiveRun, Sent, Turn
from ringscope.grader.logs.course_log import ANSWER_LIMIT
from ringscope.grader.logs.records import ResultRecord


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
