"""Interpret the parsed log of one of the course's tests.

A log is only a list of lines. The checks need to know which peers were alive at which tick
(`LoggedGroup`), which result lines belong to which client request (`LoggedRequests`), and whether
the program stopped early. `CourseLog` computes each of these on first use.

Each result in the log belongs to the latest operation with the same kind and key.
"""

from bisect import bisect_left, bisect_right
from collections import defaultdict
from collections.abc import Iterable, Sequence
from functools import cached_property, partial
from typing import NamedTuple

from ringscope.actions.operations import OperationKind
from ringscope.checking.course.debug_log import TIME_KEEPER, TIME_LINE_INTERVAL, LogLine
from ringscope.checking.course.official_mp1 import MEMBERSHIP_TESTS
from ringscope.checking.course.official_mp2 import STORE_TESTS
from ringscope.grading.dbg_log.records import (
    UNNAMED,
    CreatedRecord,
    FailedRecord,
    JoinedRecord,
    LeftRecord,
    OperationRecord,
    Record,
    Records,
    RemovedRecord,
    ResultRecord,
    StartedRecord,
    TimeRecord,
)
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import CRASH_TICK, INVALID_KEY, TEST_TICKS

#: The ticks within which a failed peer must be removed. The assignment gives no number, so this is
#: five times the 20-tick timeout of the course's template. The slowest of the usual protocols needs
#: 40 ticks, and more than 50 would be too late for the store tests.
DETECTION_LIMIT = 100
#: The maximum ticks between an operation and a result line that belongs to it. A later line may,
#: for example, be a copy made by stabilisation. The course's tests allow at most 50 ticks.
ANSWER_LIMIT = 60
#: A coordinator that is still alive this many ticks after an operation must log a result. The steps
#: of the course's tests are at least this far apart.
ANSWER_DUE = 9
#: A result is matched against at most this many of the most recent requests for its key.
MAX_CANDIDATES = 20
#: The steps of the read and update tests, each one operation. Step 1 has no failure, 2 follows the
#: crash of one replica, and 3.1 that of two more. Step 3.2 follows stabilisation, 4 follows the
#: crash of a peer without a copy, and 5 uses a key that does not exist.
STEPS = ("1", "2", "3.1", "3.2", "4", "5")


class RunConditions(NamedTuple):
    """The settings of the run that wrote a log. The defaults are the course's usual settings.

    Attributes:
        peers: The number of peers, or None if it must be inferred from the log.
        crash_tick: The tick of the first failure in the membership tests.
        step_ticks: The ticks of steps 1, 2, 3.1, 3.2 and 4 of the read and update tests.
        detection_limit: The number of ticks within which a failed peer must be removed.
        is_lossless: Whether messages between live peers are assumed to arrive.
    """

    peers: int | None = None
    ticks: int = 700
    crash_tick: int = CRASH_TICK
    step_ticks: tuple[int, ...] = TEST_TICKS
    detection_limit: int = DETECTION_LIMIT
    replicas: int = 3
    read_quorum: int = 2
    write_quorum: int = 2
    is_lossless: bool = True

    @classmethod
    def of(cls, scenario: Scenario) -> "RunConditions":
        """Read the settings that grading needs, such as peers and quorums, from `scenario`."""
        delay = scenario.schedule_delay
        return cls(
            peers=scenario.peers,
            ticks=scenario.ticks,
            crash_tick=CRASH_TICK + delay,
            step_ticks=tuple(tick + delay for tick in TEST_TICKS),
            detection_limit=max(DETECTION_LIMIT, 5 * scenario.t_cleanup),
            replicas=scenario.replicas,
            read_quorum=scenario.read_quorum,
            write_quorum=scenario.write_quorum,
            is_lossless=not scenario.drop_messages and not scenario.timeline,
        )

    def quorum(self, kind: OperationKind) -> int:
        """Return the number of replicas that must respond to an operation."""
        return self.read_quorum if kind == "read" else self.write_quorum


class LoggedGroup:
    """The membership facts in a log: the peers, their failures, and their joins and removals."""

    def __init__(self, records: Records, conditions: RunConditions) -> None:
        self._records = records
        self.peers = conditions.peers or _count_peers(records)
        self.members = range(1, self.peers + 1)
        self.failures = [record for record in records.of(FailedRecord) if record.peer != UNNAMED]
        #: For each peer, the sorted (tick, is_up) pairs at which its state changes. A peer still
        #: counts as up during the tick in which it fails.
        self._changes: dict[int, list[tuple[int, bool]]] = {}
        #: For each peer, the tick in which it first failed or left.
        self._first_ends: dict[int, int] = {}
        for end in (*records.of(FailedRecord), *records.of(LeftRecord)):
            self._changes.setdefault(end.peer, []).append((end.tick + 1, False))
            first = self._first_ends.get(end.peer, end.tick)
            self._first_ends[end.peer] = min(end.tick, first)
        for start in records.of(StartedRecord):
            if start.peer in self._changes:
                self._changes[start.peer].append((start.tick, True))
        for changes in self._changes.values():
            changes.sort()

    @cached_property
    def failed(self) -> dict[int, FailedRecord]:
        """The peers that failed and stayed down, each mapped to the record of its last failure."""
        last = {failure.peer: failure for failure in self.failures}
        return {peer: failure for peer, failure in last.items() if not self.is_alive(peer)}

    @cached_property
    def survivors(self) -> list[int]:
        """The peers that never failed."""
        failed = {failure.peer for failure in self.failures}
        return [peer for peer in self.members if peer not in failed]

    def is_alive(self, peer: int, tick: int | None = None) -> bool:
        """Return whether `peer` was up in `tick`, or at the end of the log if `tick` is None."""
        changes = self._changes.get(peer, [])
        before = len(changes) if tick is None else bisect_right(changes, (tick, True))
        return before == 0 or changes[before - 1][1]

    @cached_property
    def first_failure(self) -> int | None:
        """The tick in which the first peer failed, or None if no peer failed."""
        return min((failure.tick for failure in self.failures), default=None)

    @cached_property
    def joins(self) -> dict[int, dict[int, JoinedRecord]]:
        """`joins[peer][member]` is the first record in which `peer` added `member` to its list."""
        return _by_observer(self._records.of(JoinedRecord))

    @cached_property
    def removals(self) -> dict[int, dict[int, RemovedRecord]]:
        """`removals[peer][member]` is the first record in which `peer` removed `member`."""
        return _by_observer(self._records.of(RemovedRecord))

    @cached_property
    def has_formed(self) -> bool:
        """Whether any peer logged that it added or removed a member other than itself."""
        return any(
            member != peer
            for peer in (*self.joins, *self.removals)
            for member in (*self.joins.get(peer, ()), *self.removals.get(peer, ()))
        )

    @cached_property
    def false_removals(self) -> list[RemovedRecord]:
        """The records in which a peer removed a member that had not yet failed or left."""
        return [
            removed
            for removed in self._records.of(RemovedRecord)
            if self._first_ends.get(removed.member, removed.tick + 1) > removed.tick
        ]

    @cached_property
    def after_failure(self) -> list[Record]:
        """The records that peers logged after they had failed."""
        types = (JoinedRecord, RemovedRecord, OperationRecord, ResultRecord, TimeRecord)
        failed = {failure.peer for failure in self.failures}
        logged = (record for record_type in types for record in self._records.of(record_type))
        return [r for r in logged if r.peer in failed and not self.is_alive(r.peer, r.tick)]


def _count_peers(records: Records) -> int:
    """Infer the number of peers from the highest peer number in the log.

    An implausibly high number probably comes from a garbled address. In that case the distinct
    peers are counted instead.
    """
    created = {record.peer for record in records.of(CreatedRecord)}
    known = created or {record.peer for record in records if record.peer != UNNAMED}
    highest = max(known, default=0)
    return highest if highest <= 2 * len(known) else len(known)


def _by_observer[M: (JoinedRecord, RemovedRecord)](records: list[M]) -> dict[int, dict[int, M]]:
    table: dict[int, dict[int, M]] = {}
    for record in records:
        table.setdefault(record.peer, {}).setdefault(record.member, record)
    return table


class LoggedRequest:
    """A client operation in a log, together with the result lines that belong to it.

    Attributes:
        replies: The result lines of the replicas.
        results: The result lines of the coordinator.
        transactions: The transaction numbers in the replicas' lines.
    """

    def __init__(self, operation: OperationRecord) -> None:
        self.operation = operation
        self.coordinator = operation.peer
        self.key = operation.key
        self.tick = operation.tick
        self.replies: list[ResultRecord] = []
        self.results: list[ResultRecord] = []
        self.transactions: set[int | None] = set()

    @property
    def accepted(self) -> set[int]:
        """The replicas that logged that the operation succeeded."""
        return {reply.peer for reply in self.replies if reply.ok}

    @property
    def refused(self) -> set[int]:
        """The replicas that logged that the operation failed."""
        return {reply.peer for reply in self.replies if not reply.ok}

    @property
    def answered(self) -> set[int]:
        """The replicas that logged any outcome of the operation."""
        return {reply.peer for reply in self.replies}

    @property
    def successes(self) -> list[ResultRecord]:
        """The records in which the coordinator logged that the operation succeeded."""
        return [result for result in self.results if result.ok]

    @property
    def failures(self) -> list[ResultRecord]:
        """The records in which the coordinator logged that the operation failed."""
        return [result for result in self.results if not result.ok]

    def accepted_by(self, tick: int) -> set[int]:
        """Return the replicas that had logged success by the end of a tick."""
        return {reply.peer for reply in self.replies if reply.ok and reply.tick <= tick}

    def lines(self) -> list[OperationRecord | ResultRecord]:
        """Return the record of the operation, followed by its replies and results in file order."""
        results: list[OperationRecord | ResultRecord] = [*self.replies, *self.results]
        return [self.operation, *sorted(results, key=_line)]


class LoggedRequests:
    """All client requests in a log, each matched with the lines that report its outcome.

    Transaction numbers are unreliable, because some solutions count them per peer or log -1. So
    lines are matched mainly by operation kind, key and tick. A replica's line goes to the latest
    matching request. A coordinator's line preferably goes to a request that this peer received.

    Attributes:
        unmatched: The lines of replicas and coordinators that belong to no request.
    """

    def __init__(
        self, operations: Iterable[OperationRecord], results: Sequence[ResultRecord]
    ) -> None:
        self.all = [LoggedRequest(operation) for operation in operations]
        self.unmatched: list[ResultRecord] = []
        self._creators: dict[str, set[int]] = {}
        self._by_key: dict[tuple[OperationKind, str], list[LoggedRequest]] = defaultdict(list)
        for request in sorted(self.all, key=_tick):
            self._by_key[request.operation.kind, request.key].append(request)
        for reply in results:
            if reply.role == "server":
                if candidates := self._candidates(reply):
                    candidates[-1].replies.append(reply)
                    candidates[-1].transactions.add(reply.transaction)
                else:
                    self.unmatched.append(reply)
        for result in results:
            if result.role == "coordinator":
                if candidates := self._candidates(result):
                    max(candidates, key=partial(_similarity, result)).results.append(result)
                else:
                    self.unmatched.append(result)

    def of(self, kind: OperationKind) -> list[LoggedRequest]:
        """Return the requests of one kind, sorted by tick."""
        return sorted(
            (request for request in self.all if request.operation.kind == kind), key=_tick
        )

    def for_key(self, kind: OperationKind, key: str) -> list[LoggedRequest]:
        """Return the requests of one kind for one key, sorted by tick."""
        return self._by_key.get((kind, key), [])

    def creators(self, key: str) -> set[int]:
        """Return the peers that stored a key when it was created."""
        if key not in self._creators:
            creates = self.for_key("create", key)
            self._creators[key] = {peer for request in creates for peer in request.accepted}
        return self._creators[key]

    def _candidates(self, result: ResultRecord) -> list[LoggedRequest]:
        """Return the recent requests with the same kind and key as `result`, sorted by tick."""
        requests = self.for_key(result.kind, result.key)
        end = bisect_right(requests, result.tick, key=_tick)
        start = bisect_left(requests, result.tick - ANSWER_LIMIT, key=_tick)
        return requests[max(start, end - MAX_CANDIDATES) : end]

    def redundant_copies(self, group: LoggedGroup, replicas: int) -> tuple[int, list[ResultRecord]]:
        """Measure how much needless copying of keys the store did after peers failed.

        A key is copied when a peer logs `create success` without a client's request. That is
        needless if the peer already has the key, or if at least `replicas` live peers do.

        Returns:
            How many stored keys the failed peers held, and the log lines of the needless copies.
        """
        holders: dict[str, set[int]] = defaultdict(set)
        for request in self.of("create"):
            holders[request.key] |= request.accepted
        held: dict[int, set[str]] = defaultdict(set)
        for key, peers in holders.items():
            for peer in peers:
                held[peer].add(key)
        lost = 0
        redundant = []
        for event in sorted([*group.failures, *filter(is_copy, self.unmatched)], key=_line):
            if isinstance(event, ResultRecord):
                if event.peer in holders[event.key] or len(holders[event.key]) >= replicas:
                    redundant.append(event)
                holders[event.key].add(event.peer)
                held[event.peer].add(event.key)
                continue
            gone = held.pop(event.peer, set())
            lost += len(gone)
            for key in gone:
                holders[key].discard(event.peer)
        return lost, redundant

    def stale_results(self) -> list[tuple[ResultRecord, ResultRecord]]:
        """Find the log lines that read or copy a key's old value after the key was updated.

        Returns:
            Pairs of the line that reports the update's success, and the line with the old value.
        """
        updates = {
            result.line.number: request for request in self.all for result in request.successes
        }
        results = [result for request in self.all for result in request.successes]
        shown = [result for result in results if result.kind in ("read", "update")]
        writes = [
            request.operation
            for request in self.all
            if request.operation.kind in ("create", "update")
        ]
        # For each (key, value), the line number of the last request that wrote it.
        written: dict[tuple[str, str | None], int] = {}
        updated: dict[str, ResultRecord] = {}
        stale = []
        events: list[OperationRecord | ResultRecord] = [
            *writes,
            *shown,
            *filter(is_copy, self.unmatched),
        ]
        for event in sorted(events, key=_line):
            update = updated.get(event.key)
            if isinstance(event, OperationRecord):
                written[event.key, event.value] = event.line.number
            elif event.kind == "update":
                updated[event.key] = event
            elif update is not None and event.value != update.value:
                requested = updates[update.line.number].operation.line.number
                if written.get((event.key, event.value), requested) < requested:
                    stale.append((update, event))
        return stale


def is_copy(result: ResultRecord) -> bool:
    """Return whether `result` is a `create success` line, logged by a replica that stored a key."""
    return result.kind == "create" and result.role == "server" and result.ok


def _similarity(result: ResultRecord, request: LoggedRequest) -> tuple[bool, bool, bool, int]:
    """Return a sort key that is higher the better a coordinator's result matches `request`."""
    waiting = not request.results
    return (
        request.coordinator == result.peer,
        result.transaction in request.transactions,
        waiting,
        -request.tick if waiting else request.tick,
    )


def _tick(request: LoggedRequest) -> int:
    return request.tick


def _line(record: Record) -> LogLine:
    return record.line


class CourseLog:
    """The log of one of the course's tests, parsed once and shared by all checks.

    Args:
        test: The name of the test, such as "read" or "singlefailure".
        printed: How many of `lines` come before the first binary data, or None for all. The
            official rules see only these lines, because `grep` prints no others.
    """

    def __init__(
        self,
        test: str,
        lines: Sequence[LogLine],
        conditions: RunConditions | None = None,
        printed: int | None = None,
    ) -> None:
        self.test = test
        self.lines = lines
        self.printed = lines[:printed]
        self.conditions = conditions or RunConditions()

    @cached_property
    def records(self) -> Records:
        """The records parsed from the lines of the log."""
        return Records(self.lines)

    @cached_property
    def group(self) -> LoggedGroup:
        """The peers in the log, with their failures, joins and removals."""
        return LoggedGroup(self.records, self.conditions)

    @cached_property
    def requests(self) -> LoggedRequests:
        """The client operations with their results."""
        return LoggedRequests(self.records.of(OperationRecord), self.records.of(ResultRecord))

    @cached_property
    def is_idle(self) -> bool:
        """Whether the program did none of the tested work, like the unmodified template.

        In a membership test, no peer added or removed another peer. In a store test, no peer logged
        the result of an operation.
        """
        if self.test not in MEMBERSHIP_TESTS:
            return not self.records.of(ResultRecord)
        return self.group.peers > 1 and not self.group.has_formed

    @property
    def copies(self) -> int:
        """The number of replicas that a key should have."""
        return min(self.conditions.replicas, self.group.peers)

    @property
    def tested(self) -> list[LoggedRequest]:
        """The requests that a store test is about, such as the reads of a read test, by tick."""
        return self.requests.of(next((kind for kind in STORE_TESTS if kind == self.test), "create"))

    @property
    def tested_valid(self) -> list[LoggedRequest]:
        """The requests in `tested`, except those for the key that does not exist."""
        return [request for request in self.tested if request.key != INVALID_KEY]

    @cached_property
    def steps(self) -> dict[str, LoggedRequest | None]:
        """The request of each step of a read or update test, by the step's name, such as "3.1".

        The value is None if the log does not contain that step.
        """
        requests = self.requests.of("update" if self.test == "update" else "read")
        valid = [request for request in requests if request.key != INVALID_KEY]
        invalid = [request for request in requests if request.key == INVALID_KEY]
        ticks = self.conditions.step_ticks
        on_time = {request.tick: request for request in reversed(valid) if request.tick in ticks}
        steps = [on_time.get(tick) for tick in ticks]
        # If most requests are not at the expected ticks, assign them to the steps in order.
        if 2 * sum(request.tick in ticks for request in valid) < len(valid):
            steps = [*valid[: len(ticks)], *[None] * (len(ticks) - len(valid))]
        return dict(zip(STEPS, [*steps, invalid[-1] if invalid else None], strict=True))

    # --- The end of the log -----------------------------------------------------------------------

    @cached_property
    def stopped_at(self) -> int | None:
        """The last tick of the log if the program seems to have stopped early, or else None.

        One sign is that an expected line of the course's framework is missing. Another is that the
        log ends in the same tick as a peer's failure or a client's request.
        """
        records = self.records
        last = self.records.last_tick
        if records.of(TimeRecord) or last >= self.conditions.ticks - 1:
            return None
        events = [*self.group.failures, *records.of(OperationRecord)]
        ends_with_event = last <= max((event.tick for event in events), default=last)
        cut_off = ends_with_event and self._is_time_keeper_alive
        return last if cut_off or self.next_event or self.time_is_due else None

    def stopped_before(self, tick: int) -> bool:
        """Return whether the program stopped early, and logged nothing from `tick` on."""
        return self.stopped_at is not None and self.stopped_at < tick

    @property
    def time_is_due(self) -> bool:
        """Whether a complete run would have written the line `@@time=500` to this log.

        The course's framework makes peer 1 log that line, so its absence suggests an early stop.
        """
        long_enough = self.conditions.ticks > TIME_LINE_INTERVAL
        # A program that is compiled without DEBUGLOG logs neither starts nor the time. MP1 does not
        # work without that flag, so we assume that it is set there.
        has_debug_log = self.test in MEMBERSHIP_TESTS or bool(self.records.of(StartedRecord))
        return self.records.magic and has_debug_log and self._is_time_keeper_alive and long_enough

    @property
    def _is_time_keeper_alive(self) -> bool:
        return self.group.is_alive(TIME_KEEPER, TIME_LINE_INTERVAL)

    @property
    def next_event(self) -> str | None:
        """The next event that the course's driver should have logged, or None if none is missing.

        The event is described in words, such as "the failure at tick 100".
        """
        operations = self.records.of(OperationRecord)
        last = self.records.last_tick
        if self.test in MEMBERSHIP_TESTS:
            missing = not self.records.of(FailedRecord) and last < self.conditions.crash_tick
            return f"the failure at tick {self.conditions.crash_tick}" if missing else None
        if not operations and last < self.conditions.crash_tick:
            return f"the create operations at tick {self.conditions.crash_tick}"
        seen = {operation.tick for operation in operations if operation.kind == self.test}
        steps = self.conditions.step_ticks
        ticks = {"create": (), "delete": steps[:1]}.get(self.test, steps)
        due = [tick for tick in ticks if tick > last and tick not in seen]
        # A log with enough operations is complete, even if their ticks are not the course's.
        if due and len(seen) < len(ticks):
            return f"the {self.test} operation at tick {due[0]}"
        return None
