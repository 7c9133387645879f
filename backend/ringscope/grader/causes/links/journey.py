"""Collect the messages, replicas and log lines that belong to one operation in a recorded run."""

from collections.abc import Sequence
from functools import cached_property

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.events import OperationStarted
from ringscope.grader.causes.live_run import LiveRun, Sent
from ringscope.grader.logs.course_log import ANSWER_DUE, ANSWER_LIMIT, LoggedRequest
from ringscope.grader.logs.records import ResultRecord


class Journey:
    """The messages and log lines of one client operation in a recorded run.

    Attributes:
        operation: The event that started the operation.
        request: The same operation as parsed from the log.
        requests: The messages that were sent for the operation in its first tick.
        asked: The targets of `requests`, plus the coordinator if it acts as a replica without
            sending itself a message.
    """

    def __init__(self, live: LiveRun, operation: OperationStarted, request: LoggedRequest) -> None:
        self.live, self.operation, self.request = live, operation, request
        self.kind, self.key, self.tick = operation.kind, operation.key, operation.tick
        self.coordinator, self.name = operation.coordinator, f"the {self.kind} of {self.key}"
        self.messages = [one for one in live.of_store if one.transaction == operation.transaction]
        self.requests = [one for one in self.messages if one.tick == self.tick]
        self.asked = [one.target for one in self.requests]
        if self.coordinator not in self.asked and self.lines_of(self.coordinator):
            self.asked.append(self.coordinator)

    @classmethod
    def of(cls, live: LiveRun, request: LoggedRequest) -> "Journey | None":
        """Find the logged `request` in the run, and return its trace.

        Returns None if the run has no such operation, or ends before the answer is due.
        """
        logged = request.tick, request.operation.kind, request.key
        found = (one for one in live.operations if (one.tick, one.kind, one.key) == logged)
        one = next(found, None)
        return cls(live, one, request) if one and one.tick + ANSWER_DUE < live.end else None

    @property
    def reached(self) -> Sequence[Sent]:
        """The coordinator's requests whose target replica is alive when they arrive."""
        group = self.live.log.group
        return [one for one in self.requests if group.is_alive(one.target, self.tick + 1)]

    @property
    def should_succeed(self) -> bool:
        """Whether replicas should report success, which is true except for the invalid key."""
        return self.key != INVALID_KEY

    @cached_property
    def creation(self) -> "Journey | None":
        """The trace of the create of this key, or None if it is unknown or is this operation."""
        creates = self.live.log.requests.for_key("create", self.key)
        return Journey.of(self.live, creates[0]) if creates and self.kind != "create" else None

    def value_at(self, peer: int, tick: int) -> str | None:
        """Return the value that `peer` stores for the operation's key after `tick`, or None."""
        copies = (one for one in self.live.copies if (one.peer, one.key) == (peer, self.key))
        return next(reversed([one.value for one in copies if one.tick <= tick]), None)

    def lines_of(self, replica: int) -> list[ResultRecord]:
        """Return the lines that `replica` logs for this operation.

        This includes lines with a wrong kind, key or address that it logs while handling the
        request.
        """
        turns = [one.turn for one in self.requests if one.target == replica and one.turn]
        during = (one for turn in turns for one in turn.logged if isinstance(one, ResultRecord))
        own = (one for one in self.request.replies if self._author(one) == replica)
        others = {id(one) for one in self._of_others}
        return [*dict.fromkeys([*own, *(one for one in during if id(one) not in others)])]

    @cached_property
    def replies(self) -> Sequence[Sent]:
        """The messages that the replicas send for this operation after its first tick."""
        return [one for one in self.messages if one.tick > self.tick and one.source in self.asked]

    @cached_property
    def results(self) -> Sequence[ResultRecord]:
        """The coordinator's result lines for this operation, even with a wrong kind or key."""
        turns = {one.turn for one in self.replies if one.target == self.coordinator}
        strays = (
            one
            for one in self.live.log.requests.unmatched
            if one.role == "coordinator" and 0 < one.tick - self.tick < ANSWER_LIMIT
            if self._author(one) == self.coordinator
            if one.transaction == self.own_id or self.live.turn_of(one) in turns - {None}
        )
        return sorted([*self.request.results, *strays], key=lambda one: one.line)

    @cached_property
    def own_id(self) -> int | None:
        """The transaction number that the student's code gave this operation, if known."""
        sent = (self.live.fields_of(one).get("transID") for one in self.requests)
        logged = (one.transaction for one in self.request.replies)
        return next((int(one) for one in sent if one), next(logged, None))

    def _author(self, line: ResultRecord) -> int:
        return turn.peer if (turn := self.live.turn_of(line)) else line.peer

    @cached_property
    def _of_others(self) -> list[ResultRecord]:
        """The coordinators' result lines of all operations.

        A peer may log these while it handles an unrelated request, so they are not replica lines.
        """
        requests = self.live.log.requests.all
        return [line for one in requests for line in one.results]
