"""Collect the messages, replicas and log lines that belong to one operation in a recorded run."""

from collections.abc import Sequence
from functools import cached_property

from ringscope.events import OperationStarted
from ringscope.grading.advice.live_run import Copy, LiveRun, Sent
from ringscope.grading.dbg_log.course_log import ANSWER_DUE, ANSWER_LIMIT, LoggedRequest
from ringscope.grading.dbg_log.records import ResultRecord
from ringscope.simulation.scenario.course_driver import INVALID_KEY


class OperationTrace:
    """The messages and log lines of one client operation in a recorded run.

    Attributes:
        operation: The event that started the operation.
        request: The same operation as parsed from the log.
        requests: The messages that were sent for the operation in its first tick.
        asked: The targets of `requests`, plus the coordinator if it acts as a replica without
            sending itself a message.
    """

    def __init__(self, run: LiveRun, operation: OperationStarted, request: LoggedRequest) -> None:
        self.live = run
        self.operation = operation
        self.request = request
        self.kind = operation.kind
        self.key = operation.key
        self.tick = operation.tick
        self.coordinator = operation.coordinator
        self.name = f"the {self.kind} of {self.key}"
        self.messages = [
            sent for sent in run.store_messages if sent.transaction == operation.transaction
        ]
        self.requests = [sent for sent in self.messages if sent.tick == self.tick]
        self.asked = [sent.target for sent in self.requests]
        # A peer that needs no message serves the request no later than the other replicas.
        is_served = any(line.tick <= self.tick + 1 for line in self.lines_of(self.coordinator))
        if self.coordinator not in self.asked and is_served:
            self.asked.append(self.coordinator)

    @classmethod
    def of(cls, run: LiveRun, request: LoggedRequest) -> "OperationTrace | None":
        """Find the logged `request` in the run, and return its trace.

        Returns None if the run has no such operation, or ends before the answer is due. If a crash
        ends the run, the caller must check which steps were due.
        """
        logged = request.tick, request.operation.kind, request.key
        needed_ticks = 0 if run.errors else ANSWER_DUE
        for started in run.operations:
            if (started.tick, started.kind, started.key) == logged:
                return cls(run, started, request) if started.tick + needed_ticks < run.end else None
        return None

    @property
    def reached(self) -> Sequence[Sent]:
        """The coordinator's requests whose target replica is alive when they arrive."""
        group = self.live.log.group
        return [sent for sent in self.requests if group.is_alive(sent.target, self.tick + 1)]

    @property
    def should_succeed(self) -> bool:
        """Whether replicas should report success. It is false for the test's nonexistent key."""
        return self.key != INVALID_KEY

    @cached_property
    def creation(self) -> "OperationTrace | None":
        """The trace of the earlier operation that created this key, or None if there is none."""
        creates = self.live.log.requests.for_key("create", self.key)
        if creates and self.kind != "create":
            return OperationTrace.of(self.live, creates[0])
        return None

    def changes_at(self, peer: int) -> list[Copy]:
        """Return the changes to the operation's key in the hash table of `peer`, in order."""
        return [copy for copy in self.live.copies if (copy.peer, copy.key) == (peer, self.key)]

    def value_at(self, peer: int, tick: int) -> str | None:
        """Return the value that `peer` stores for the operation's key after `tick`, or None."""
        values = [copy.value for copy in self.changes_at(peer) if copy.tick <= tick]
        return values[-1] if values else None

    def lines_of(self, replica: int) -> list[ResultRecord]:
        """Return the lines that `replica` logs for this operation.

        This includes lines with a wrong kind, key or address that it logs while handling the
        request.
        """
        turns = [sent.turn for sent in self.requests if sent.target == replica and sent.turn]
        during = (line for turn in turns for line in turn.logged if isinstance(line, ResultRecord))
        replies = (line for line in self.request.replies if self._author(line) == replica)
        others = {id(line) for line in self._all_results}
        return list(dict.fromkeys([*replies, *(line for line in during if id(line) not in others)]))

    @cached_property
    def replies(self) -> Sequence[Sent]:
        """The messages that the replicas send for this operation after its first tick."""
        return [
            sent for sent in self.messages if sent.tick > self.tick and sent.source in self.asked
        ]

    @cached_property
    def results(self) -> Sequence[ResultRecord]:
        """The coordinator's result lines for this operation, even with a wrong kind or key."""
        turns = {
            sent.turn for sent in self.replies if sent.target == self.coordinator and sent.turn
        }
        results = list(self.request.results)
        for line in self.live.log.requests.unmatched:
            is_in_time = 0 < line.tick - self.tick < ANSWER_LIMIT
            if line.role != "coordinator" or not is_in_time:
                continue
            if self._author(line) != self.coordinator:
                continue
            if line.transaction == self.own_id or self.live.turn_of(line) in turns:
                results.append(line)
        return sorted(results, key=lambda line: line.line)

    @cached_property
    def own_id(self) -> int | None:
        """The transaction number that the student's code gave this operation, if known."""
        for sent in self.requests:
            if number := self.live.fields_of(sent).get("transID"):
                return int(number)
        return self.request.replies[0].transaction if self.request.replies else None

    def _author(self, line: ResultRecord) -> int:
        return turn.peer if (turn := self.live.turn_of(line)) else line.peer

    @cached_property
    def _all_results(self) -> list[ResultRecord]:
        """The log lines in which coordinators report the result of any operation in the run.

        A peer can be both coordinator and replica. These lines must not count as a replica's lines.
        """
        requests = self.live.log.requests.all
        return [line for request in requests for line in request.results]
