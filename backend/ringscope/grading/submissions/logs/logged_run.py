"""Reconstruct the events of a run from a student's log, so that the dashboard can show it.

Some gaps in the log are filled by assumptions, such as these:

- If the log has no start line for a peer, the peer starts at the first line that mentions it.
- If a peer removes a member that it never added, the member is in its list from the start.

A log contains no messages, heartbeats, suspicions or ring positions, so these are missing.
"""

from collections import Counter, defaultdict
from collections.abc import Iterable, Iterator, Sequence
from itertools import groupby, pairwise
from typing import Literal, NamedTuple

import msgspec

from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerStarted,
    ReplicaAnswered,
    RunStarted,
    TickEnded,
)
from ringscope.grading.dbg_log.course_log import (
    CourseLog,
    LoggedRequest,
    LoggedRequests,
    RunConditions,
)
from ringscope.grading.dbg_log.records import (
    UNNAMED,
    CreatedRecord,
    FailedRecord,
    JoinedRecord,
    LeftRecord,
    OperationRecord,
    Record,
    RemovedRecord,
    ResultRecord,
    StartedRecord,
)
from ringscope.grading.submissions.logs.evidence import LogSet
from ringscope.grading.submissions.logs.log_sets import open_log
from ringscope.support.intake.files import IntakeError
from ringscope.support.phrasing import escape_undecoded, pluralize

#: An operation without a result counts as lost if its coordinator fails within this many ticks.
#: After a later failure, the result counts as missing from the log.
_LOST_WITHIN_TICKS = 10
#: The maximum number of replica answers that are shown for one operation.
MAX_ANSWERS = 64
#: The largest integer that browsers represent exactly.
_MAX_INTEGER = 2**53 - 1

#: A peer, and a member of that peer's list.
Pair = tuple[int, int]
#: The version of a copy: the tick, coordinator and number of the operation that wrote it.
type LoggedVersion = tuple[int, int, int]
#: A version that is older than every version written by an operation.
_STALE: LoggedVersion = (0, 0, 0)


class ReplayLimits(NamedTuple):
    """Limits on the size of a log that can be replayed in the dashboard.

    Attributes:
        records: The maximum number of lines about peers and operations.
        work: The maximum estimated time for computing the replay, in units of about 0.1 µs.
    """

    peers: int = 1_000
    ticks: int = 10_000
    records: int = 100_000
    work: int = 20_000_000


LIMITS = ReplayLimits()


class LoggedRun(msgspec.Struct, frozen=True):
    """A run that was reconstructed from a log. It ends with the log's last recognised line.

    Attributes:
        events: The events in order. Each tick ends with a `TickEnded` event.
        notes: What was assumed, reordered or left out. Each note is a phrase to put after the log's
            name, such as "goes back in time 2 times".
        lines: The number of lines in the log.
        unread: The number of non-empty lines that could not be parsed.
        problem: The reason why the run cannot be shown, or "" if it can.
    """

    name: str
    peers: int = 0
    ticks: int = 0
    replicas: int = 0
    read_quorum: int = 0
    write_quorum: int = 0
    events: Sequence[AnyEvent] = ()
    notes: Sequence[str] = ()
    lines: int = 0
    unread: int = 0
    problem: str = ""


def logged_run(log_set: LogSet, test: str) -> LoggedRun:
    """Reconstruct a run from the log of the scenario `test` in `log_set`.

    If the log is missing, unreadable or too large, the reason is in the `problem` of the result.
    """
    name = escape_undecoded(f"{test} of {log_set.path}")
    if test not in log_set.logs:
        return LoggedRun(name, problem="there is no such log")
    try:
        log, excerpt = open_log(log_set, test)
    except IntakeError as error:
        return LoggedRun(name, problem=escape_undecoded(str(error)))
    records = sum(bool(line.text.strip()) for line in excerpt.lines) - log.records.unknown
    unknown = max(0, excerpt.total - excerpt.blank - records)
    try:
        run = reconstruct_run(log, name)
        problem = "" if run.peers else "the log has no line about a peer"
    except IntakeError as error:
        run = LoggedRun(name)
        problem = str(error)
    return msgspec.structs.replace(run, lines=excerpt.total, unread=unknown, problem=problem)


def reconstruct_run(log: CourseLog, name: str = "log", limits: ReplayLimits = LIMITS) -> LoggedRun:
    """Convert the records of a log into events, or raise `IntakeError` if it exceeds `limits`."""
    records = list(log.records)
    plausible = [record for record in records if _is_plausible(record, limits)]
    if len(plausible) > limits.records:
        raise IntakeError(
            f"the log has {len(plausible):,} lines about peers and operations; a replay shows at "
            f"most {limits.records:,}"
        )
    ordered = sorted(plausible, key=lambda record: record.tick)
    peers = _Peers(ordered)
    store = _Store(ordered, log.conditions)
    size = max((max(record.peer, _member(record)) for record in ordered), default=0)
    ticks = ordered[-1].tick + 1 if ordered else 0
    events: list[AnyEvent] = [RunStarted(0, name, "", 0, size, ticks, "log")]
    by_tick = {
        tick: list(group) for tick, group in groupby(ordered, key=lambda record: record.tick)
    }
    for tick in range(ticks):
        events += _merge_neighbours(_events(by_tick.get(tick, ()), peers, store))
        events.append(TickEnded(tick, 0, 0, 0))
    if _estimate_work(events, size) > limits.work:
        raise IntakeError("the log has too many joins, removals and copies for a replay")
    notes = [*_ordering_notes(records, plausible), *_assumption_notes(peers, store, size)]
    quorums = log.conditions.read_quorum, log.conditions.write_quorum
    return LoggedRun(name, size, ticks, log.conditions.replicas, *quorums, events, tuple(notes))


def _is_plausible(record: Record, limits: ReplayLimits) -> bool:
    """Return whether the record's peer numbers and tick are in range, unlike in a garbled line."""
    named = UNNAMED < record.peer <= limits.peers and _member(record) <= limits.peers
    return named and record.tick < limits.ticks and _member(record) != UNNAMED


def _member(record: Record) -> int:
    return record.member if isinstance(record, JoinedRecord | RemovedRecord) else record.peer


def _events(records: Iterable[Record], peers: "_Peers", store: "_Store") -> Iterator[AnyEvent]:
    for record in records:
        was_up = record.peer not in peers.failed
        yield from peers.events(record)
        if was_up and record.peer in peers.failed:
            yield from store.on_failure(record.peer, record.tick)
        if isinstance(record, OperationRecord):
            yield from store.on_operation(record)
        elif isinstance(record, ResultRecord):
            yield from store.on_result(record, was_up)


def _merge_neighbours(events: Iterator[AnyEvent]) -> Iterator[AnyEvent]:
    """Merge consecutive joins, and consecutive removals, into one event as in a simulated run."""
    for event_type, group in groupby(events, key=type):
        if event_type is MembersJoined or event_type is MembersRemoved:
            changes = [
                event for event in group if isinstance(event, MembersJoined | MembersRemoved)
            ]
            yield event_type(
                changes[0].tick,
                tuple(change.observers[0] for change in changes),
                tuple(change.members[0] for change in changes),
            )
        else:
            yield from group


def _estimate_work(events: Sequence[AnyEvent], size: int) -> int:
    """Estimate the cost of replaying `events` for `size` peers, in units of `ReplayLimits.work`."""
    kinds = Counter(map(type, events))
    keys = len({event.key for event in events if isinstance(event, CopyStored)})
    ticks = kinds[TickEnded]
    lists = (ticks + kinds[MembersJoined] + kinds[MembersRemoved]) * size**2 // 100
    return lists + (ticks + kinds[PeerStarted] + kinds[PeerFailed]) * keys


# --- Notes ----------------------------------------------------------------------------------------


def _ordering_notes(records: Sequence[Record], plausible: Sequence[Record]) -> Iterator[str]:
    if len(records) > len(plausible):
        lines = pluralize(len(records) - len(plausible), "line")
        yield (
            f"has {lines} without a peer, or with an impossible peer or tick; the replay skips "
            "such lines"
        )
    early = sum(after.tick < before.tick for before, after in pairwise(plausible))
    if early:
        yield (
            f"jumps back to an earlier tick {pluralize(early, 'time')}; the replay sorts the "
            "lines by tick"
        )


def _assumption_notes(peers: "_Peers", store: "_Store", size: int) -> Iterator[str]:
    if peers.lines_after_failure:
        lines = pluralize(peers.lines_after_failure, "line")
        yield (
            f"has {lines} from peers that had already failed; the replay does not show these "
            "peers as running"
        )
    if peers.assumed_pairs:
        removals = pluralize(peers.assumed_pairs, "removal")
        yield (
            f"has {removals} of members without an earlier join line; the replay shows these "
            "members in the member lists from the start"
        )
    pairs = size * (size - 1)
    known = peers.joined_pairs + peers.assumed_pairs
    if known < pairs:
        yield (
            f"mentions only {known:,} of the {pairs:,} possible entries in the member lists; the "
            "replay shows only these entries"
        )
    if store.unanswered:
        operations = pluralize(store.unanswered, "operation")
        yield f"has no result for {operations}; the replay shows such operations as unfinished"


# --- Peers ----------------------------------------------------------------------------------------


class _Peers:
    """Converts log records into events about member lists, and about peers that start or stop."""

    def __init__(self, records: Iterable[Record]) -> None:
        self.lines_after_failure = 0
        self.failed: set[int] = set()
        self._running: set[int] = set()
        self._starts_group: dict[tuple[int, int], bool] = {}  # The key is (peer, tick).
        # For each peer, the joins involving it that are assumed because only a removal is logged.
        self._assumed: dict[int, list[Pair]] = defaultdict(list)
        joined: set[Pair] = set()
        assumed: dict[Pair, None] = {}
        for record in records:
            if isinstance(record, StartedRecord):
                self._starts_group[record.peer, record.tick] = record.starts_group
            elif isinstance(record, JoinedRecord | RemovedRecord) and record.member != record.peer:
                pair = record.peer, record.member
                if isinstance(record, RemovedRecord) and pair not in joined:
                    assumed[pair] = None
                joined.add(pair)
        self.assumed_pairs = len(assumed)
        self.joined_pairs = len(joined) - self.assumed_pairs
        for pair in assumed:
            for peer in pair:
                self._assumed[peer].append(pair)

    def events(self, record: Record) -> Iterator[AnyEvent]:
        """Yield the membership events that `record` implies, and update which peers are running."""
        if isinstance(record, CreatedRecord):
            return
        yield from self._start_mentioned_peers(record)
        if record.peer in self.failed:
            self.lines_after_failure += 1
        elif isinstance(record, JoinedRecord | RemovedRecord):
            if record.member != record.peer:
                event_type = MembersJoined if isinstance(record, JoinedRecord) else MembersRemoved
                yield event_type(record.tick, (record.peer,), (record.member,))
        elif isinstance(record, FailedRecord):
            self._running.discard(record.peer)
            self.failed.add(record.peer)
            yield PeerFailed(record.tick, record.peer, record.group)
        elif isinstance(record, LeftRecord):
            yield PeerLeaving(record.tick, record.peer)

    def _start_mentioned_peers(self, record: Record) -> Iterator[AnyEvent]:
        """Yield a `PeerStarted` event for each peer in `record` that is not yet marked as running.

        A failed peer only restarts if it logs a start or adds itself to its member list.
        """
        peer = record.peer
        member = _member(record)
        is_restart = isinstance(record, StartedRecord) or (
            isinstance(record, JoinedRecord) and member == peer
        )
        if peer not in self._running and (is_restart or peer not in self.failed):
            yield from self._start(peer, record.tick)
        if member not in self._running and not self.failed & {peer, member}:
            yield from self._start(member, record.tick)

    def _start(self, peer: int, tick: int) -> Iterator[AnyEvent]:
        self._running.add(peer)
        self.failed.discard(peer)
        yield PeerStarted(tick, peer, self._starts_group.get((peer, tick), False))
        for observer, member in self._assumed.pop(peer, ()):
            if {observer, member} <= self._running:
                yield MembersJoined(tick, (observer,), (member,))


# --- Operations and copies ------------------------------------------------------------------------


class _RequestState:
    """The progress of one client request while a log is converted into events.

    `number` is the unique transaction number that the request has in the events.
    """

    def __init__(self, request: LoggedRequest) -> None:
        self.operation = request.operation
        self.number = 0
        #: The replies with the same transaction number or tick as the first reply. Any others are
        #: copies made by stabilisation.
        self.replies = [
            reply
            for reply in request.replies
            if reply.transaction == request.replies[0].transaction
            or reply.tick == request.replies[0].tick
        ]
        results = (result for result in request.results if result.peer == request.coordinator)
        self.result = next(results, None)
        self.answer_count = self.success_count = 0

    @property
    def transaction(self) -> int:
        """The transaction number logged for this request, or 0 if it is missing or out of range."""
        first = [*self.replies, *filter(None, [self.result])][:1]
        logged = first[0].transaction if first else None
        return logged if logged is not None and 0 < logged <= _MAX_INTEGER else 0


class _Store:
    """Converts log records into events about client operations and the replicas' copies.

    A log does not show when stabilisation drops a copy, so there is no event at that moment.
    """

    def __init__(self, records: Sequence[Record], conditions: RunConditions) -> None:
        self._conditions = conditions
        requests = LoggedRequests(
            [record for record in records if isinstance(record, OperationRecord)],
            [record for record in records if isinstance(record, ResultRecord)],
        )
        self._all = [_RequestState(request) for request in requests.all]
        # The request that each line number belongs to.
        self._by_line: dict[int, _RequestState] = {}
        for state in self._all:
            for record in (state.operation, *state.replies, *filter(None, [state.result])):
                self._by_line[record.line.number] = state
        self._assign_numbers()
        # For each coordinator, the started requests that have no result in the log.
        self._open: dict[int, list[_RequestState]] = defaultdict(list)
        self._lost = 0
        # The newest version and value of each key.
        self._newest: dict[str, tuple[LoggedVersion, str | None]] = {}
        # `_held[peer][key]` is the version of the copy that the peer has.
        self._held: dict[int, dict[str, LoggedVersion]] = defaultdict(dict)

    def _assign_numbers(self) -> None:
        """Give each request a unique transaction number, keeping the logged number if possible."""
        taken: set[int] = set()
        for state in self._all:
            if state.transaction not in taken:
                state.number = state.transaction
                taken.add(state.number)
        free = 1
        for state in self._all:
            if not state.number:
                while free in taken:
                    free += 1
                state.number = free
                taken.add(free)

    @property
    def unanswered(self) -> int:
        """The number of operations without a logged result.

        Operations whose coordinator failed soon after they began are not counted.
        """
        return sum(state.result is None for state in self._all) - self._lost

    def on_operation(self, record: OperationRecord) -> Iterator[AnyEvent]:
        state = self._by_line[record.line.number]
        if state.result is None:
            self._open[record.peer].append(state)
        replicas = tuple(dict.fromkeys(reply.peer for reply in state.replies))[:MAX_ANSWERS]
        yield OperationStarted(
            record.tick, state.number, record.kind, escape_undecoded(record.key),
            _escape(record.value), record.peer, replicas, self._conditions.quorum(record.kind),
        )  # fmt: skip

    def on_result(self, record: ResultRecord, was_up: bool) -> Iterator[AnyEvent]:
        """Yield the events for the result line of a replica or a coordinator.

        `was_up` is false if the peer had already failed. No events about stored keys follow then.
        """
        state = self._by_line.get(record.line.number)
        if state is not None and record.role == "server":
            state.answer_count += 1
            state.success_count += record.ok
            if state.answer_count <= MAX_ANSWERS:
                yield ReplicaAnswered(
                    record.tick, state.number, record.kind, escape_undecoded(record.key),
                    _escape(record.value), record.peer, record.ok,
                )  # fmt: skip
        elif state is not None:
            outcome: Literal["success", "failure"] = "success" if record.ok else "failure"
            yield self._ended(state, record.tick, record.value, outcome)
        if record.role == "server" and was_up:
            yield from self._copy_events(record, state)

    def on_failure(self, peer: int, tick: int) -> Iterator[AnyEvent]:
        """Forget the copies of a failed peer, and end its recent unanswered operations as lost."""
        self._held.pop(peer, None)
        for state in self._open.pop(peer, ()):
            if tick - state.operation.tick <= _LOST_WITHIN_TICKS:
                self._lost += 1
                yield self._ended(state, tick, state.operation.value, "lost")

    def _ended(
        self, state: _RequestState, tick: int, value: str | None,
        outcome: Literal["success", "failure", "lost"],
    ) -> OperationEnded:  # fmt: skip
        operation = state.operation
        return OperationEnded(
            tick, state.number, operation.kind, escape_undecoded(operation.key), _escape(value),
            operation.peer, outcome, state.success_count, state.answer_count,
        )  # fmt: skip

    def _copy_events(self, reply: ResultRecord, state: _RequestState | None) -> Iterator[AnyEvent]:
        """Yield an event if `reply` shows that the replica stored, changed or dropped a copy."""
        held = self._held[reply.peer]
        if reply.ok and reply.kind != "read":
            value = None if reply.kind == "delete" else reply.value or ""
            version = self._version_of(reply.key, value)
            if state is not None:
                version = state.operation.tick + 1, state.operation.peer, state.number
            if version >= self._newest.get(reply.key, (_STALE, None))[0]:
                self._newest[reply.key] = version, value
            yield self._stored(reply, value, version, "stabilisation" if state is None else "write")
        # A successful read proves that the replica has the key, even if no line stored it.
        elif reply.ok:
            value = reply.value or ""
            version = self._version_of(reply.key, value)
            self._newest.setdefault(reply.key, (version, value))
            if held.get(reply.key) != version:
                yield self._stored(reply, value, version, "stabilisation")
        elif reply.kind == "read" and reply.key in held:
            del held[reply.key]
            yield CopyDropped(reply.tick, reply.peer, escape_undecoded(reply.key))

    def _version_of(self, key: str, value: str | None) -> LoggedVersion:
        version, newest = self._newest.get(key, (_STALE, value))
        return version if value == newest else _STALE

    def _stored(
        self, reply: ResultRecord, value: str | None, version: LoggedVersion,
        cause: Literal["write", "stabilisation"],
    ) -> CopyStored:  # fmt: skip
        if value is None:
            self._held[reply.peer].pop(reply.key, None)
        else:
            self._held[reply.peer][reply.key] = version
        key = escape_undecoded(reply.key)
        return CopyStored(reply.tick, reply.peer, key, _escape(value), version, cause)


def _escape(value: str | None) -> str | None:
    return None if value is None else escape_undecoded(value)
