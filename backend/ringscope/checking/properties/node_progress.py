"""The progress property for users' nodes: clients get answers once the faults are over.

A single timeout proves little, because writers may abort each other. So we look for a group of
operations that is *starved* of answers: those on one key, those through one peer, all writes, or
one kind of operation. A request that may wait, for example for a lock, needs an answer only when it
could be granted (see `waiters`).

A refusal counts as an answer. Wrong refusals are normally left to the consistency property. If the
node lacks that property, `_Refusals` looks for peers that refuse a write to an unused key.

Progress is violated when three operations in a row time out at the same peer. The same is true for
three writes in a row at any peers. In both cases, the operations must be of at least two kinds,
such as a create and an update.
"""

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property
from itertools import chain, filterfalse
from typing import Literal, NamedTuple

from ringscope.checking.properties.fault_free import FaultFreeProperty
from ringscope.checking.properties.property import (
    DISTURBANCES,
    EMPTY_ANSWERS,
    PropertyContext,
    PropertyStatus,
    Verdict,
    VerdictKind,
    holds,
    unchecked,
)
from ringscope.checking.properties.waiters import Waiters, waiting_kinds
from ringscope.events import AnyEvent, OperationAnsweredLate, OperationEnded, OperationStarted
from ringscope.support.phrasing import peer_set, pluralize

#: A group of operations: those on one key, those through one peer, all writes, or one kind.
type _Group = tuple[Literal["key", "peer", "writes", "kind"], str]
#: The number of timeouts from which on a peer, all writes or a kind can count as starved.
_STARVING_TIMEOUTS = 3


class _Silence(NamedTuple):
    """The operations that have timed out in one group, such as on one key, since its last answer.

    `overdue` has those that should have got an answer. `alone` has the part of `overdue` that did
    not compete with a write to the same key.
    """

    overdue: list[OperationStarted]
    alone: list[OperationStarted]


class _Refusals:
    """Finds peers that refuse a write to an unused key, although such a write has worked before.

    For example, a create of key "a" has succeeded, but a create of the new key "b" is refused.

    Attributes:
        peers: The peers that did this long after the last fault. A successful write clears the set.
    """

    def __init__(self) -> None:
        self.peers: set[int] = set()
        self._writes = Counter[str]()  # By key, the number of writes that were not refused.
        self._first_writes: set[int] = set()  # transactions
        # The kinds and operands of the first writes that have succeeded.
        self._accepted: set[tuple[str, tuple[str, ...]]] = set()

    def on_started(self, write: OperationStarted) -> None:
        if not self._writes[write.key]:
            self._first_writes.add(write.transaction)
        self._writes[write.key] += 1

    def on_answered(self, write: OperationStarted, is_success: bool, is_due: bool) -> None:
        is_first = write.transaction in self._first_writes
        self._first_writes.discard(write.transaction)
        if is_success:
            self.peers.clear()
            if is_first:
                self._accepted.add((write.kind, write.operands))
            return
        self._writes[write.key] -= 1
        is_unused = is_first and not self._writes[write.key]
        if is_due and is_unused and (write.kind, write.operands) in self._accepted:
            self.peers.add(write.coordinator)


class Progress(FaultFreeProperty):
    """After enough time without faults, clients get answers."""

    events = (OperationStarted, OperationEnded, OperationAnsweredLate, *DISTURBANCES)
    unit = "operation"
    needs_sense = True

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._pending: dict[int, OperationStarted] = {}  # by transaction
        self._writers: dict[str, int] = defaultdict(int)  # The number of pending writes, by key.
        self._written: dict[str, int] = {}  # By key, the tick in which a write last ended.
        self._answered: dict[_Group, int] = {}  # The tick of each group's last answer.
        self._last_answer = -1
        self._answers = self._timeouts = 0
        self._may_block = context.scenario.capabilities.may_block
        self._has_succeeded = False  # Refusing everything does not count as progress.
        # By key, the operations that have timed out since the key's last answer.
        self._unanswered: dict[str, list[OperationStarted]] = {}
        self._logged: dict[int, OperationEnded] = {}  # The timeouts with a line, by transaction.
        # By the transaction of a timeout, the replicas that could answer, if they were a quorum.
        self._quorums: dict[int, list[int]] = {}
        self._silences: dict[_Group, _Silence] = {}
        self._starved: dict[_Group, Verdict] = {}
        self._waiting = context.scenario.capabilities.waiting
        self._waiters: dict[str, Waiters] = {}  # By key. Empty unless some requests may wait.
        # By transaction, the requests that may wait and have timed out.
        self._late: dict[int, OperationStarted] = {}
        # For some of the `_late` requests, the tick since which the model could grant them.
        self._grantable: dict[int, int] = {}
        self._unserved: Verdict | None = None  # A permanent violation by a `_grantable` request.
        self._final: Verdict | None = None  # A violation that no later answer can end.
        is_consistent = "consistency" in (context.scenario.capabilities.properties or ())
        self._refusals = _Refusals() if self.recovery.is_strict and not is_consistent else None

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, OperationStarted):
            self._pending[event.transaction] = event
            self._writers[event.key] += event.writes
            if self._refusals and event.writes:
                self._refusals.on_started(event)
            if self._waiting:
                if event.key not in self._waiters:
                    self._waiters[event.key] = Waiters(self.context.scenario, self._may_wait)
                self._waiters[event.key].begin(event)
        elif isinstance(event, OperationAnsweredLate):
            if event.transaction in self._late:  # C++ can be late with any kind of operation.
                self._answered_late(event)
        elif not isinstance(event, OperationEnded):
            super().on_event(event)
            if self._refusals:
                self._refusals.peers.clear()
        elif op := self._pending.pop(event.transaction, None):
            writes = op.writes
            self._writers[op.key] -= writes
            if event.outcome != "lost" and self._is_due(op.tick):
                self.mark_due(bool(self.context.presence.down))
            if event.outcome == "timeout":
                self._timed_out(event, op)
            elif event.outcome != "lost":
                self._got_answer(event.tick, op)
                if self._waiting:
                    self._waiters[op.key].answer(event)
                self._answers += 1
                self._has_succeeded |= event.outcome == "success"
                if self._refusals and writes:
                    self._check_refusals(self._refusals, op, event)
            if writes:
                self._written[op.key] = event.tick

    def can_wait(self) -> bool:
        return not (self._starved or self._grantable or self._unserved or self._final)

    def check(self, now: int) -> Verdict:
        last = self.context.scenario.ticks - 1
        # Check again in the last tick, to report the clients that are still waiting.
        self.open_until = max(now, last - 1)
        self.looks_again = now < last
        unserved = self._check_grantable(now)
        violation = self._final or self._unserved or next(iter(self._starved.values()), None)
        if violation:
            if self.recovery.has_hard_deadline:
                self._final = violation
            return violation
        if unserved:
            return unserved
        pending = list(self._pending.values()) if now == last else []
        return self._check_unanswered(pending) or self._check_answers(pending)

    def _check_unanswered(self, pending: Sequence[OperationStarted]) -> Verdict | None:
        """Return an undecided verdict on the first operation that lacks an answer, or None."""
        timed_out = chain.from_iterable(self._unanswered.values())
        if op := next(filterfalse(self._has_to_wait, timed_out), None):
            end = self._logged.get(op.transaction)
            if end and end.logged == "unclear":
                text = f"The log does not show whether the {_name(op)} got the right result."
                return _verdict_about(op, "open", "timeout", text)
            text = (
                f"The {self._describe_end(op)}, and no operation on this key has been answered "
                "since then."
            )
            return _verdict_about(op, "open", "timeout", f"{text} {self._describe_why_open(op)}")
        if op := next(filterfalse(self._has_to_wait, pending), None):
            return _verdict_about(
                op, "open", "waiting-client", f"The {_name(op)} is still waiting for an answer."
            )
        for (scope, kind), silence in self._silences.items():
            if scope == "kind":
                ending = self._describe_end(silence.overdue[0])
                text = f"The {ending}, and no {kind} was ever answered."
                return _verdict_about(silence.overdue[0], "open", "timeout", text)
        return None

    def _check_answers(self, pending: Sequence[OperationStarted]) -> Verdict:
        """Return whether the answers so far show progress. No operation may be overdue."""
        if self._last_answer < self.fault_free_since():
            since = f" since tick {self.fault_free_since()}" if self._last_answer >= 0 else " yet"
            text = f"No client has received an answer{since}. {self._describe_when_due()}"
            return unchecked(text)
        if not self._has_succeeded:
            return unchecked("Every answer so far was a refusal.")
        if self.context.answers_are_empty:
            return unchecked(f"Clients have received answers, but {EMPTY_ANSWERS}.")
        text = "Clients have received answers since the last start or stop of any fault or peer"
        text = f"{text}. They have received {self._answers:,} in total."
        if op := next(chain(*self._unanswered.values(), pending), None):
            text += (
                f" The {_name(op)} has a valid reason to wait, so it does not need an answer yet."
            )
        return holds(self._answers, text)

    def cases(self, now: int) -> int:
        return self._answers + self._timeouts

    def _describe_end(self, op: OperationStarted) -> str:
        end = self._logged.get(op.transaction)
        has_failed = end is not None and end.logged == "fail"
        return f"{_name(op)} {'was logged as failed' if has_failed else 'timed out'}"

    def _describe_why_open(self, op: OperationStarted) -> str:
        """Say why the timeout of `op` is no violation.

        A crash does not allow a timeout if a quorum is left. The timeout still proves no bug,
        because the coordinator may have been replacing the replica.
        """
        quorum = self._quorums.get(op.transaction)
        down = self.context.too_many_down()
        if not (quorum and down):
            return self._describe_when_due()
        return (
            f"A quorum of its replicas ({peer_set(quorum)}) was up and reachable, "
            f"but Ringscope does not count a missing answer as a violation while {down}."
        )

    def _list_available_replicas(self, op: OperationStarted) -> list[int]:
        """Return the replicas that have been running and reachable since `op` began."""
        presence = self.context.presence
        obstacles = [obstacle for obstacle in self.context.obstacles if obstacle.cleared > op.tick]
        return [
            peer
            for peer in op.replicas
            if peer in presence.running and presence.incarnations[peer].started < op.tick
            if not any(obstacle.is_between(op.coordinator, peer) for obstacle in obstacles)
        ]

    def _describe_when_due(self) -> str:
        due = self.fault_free_since() + self.patience
        return (
            self.why_not_due()
            or f"Operations that begin at tick {due} or later must get an answer."
        )

    def _got_answer(self, now: int, op: OperationStarted) -> None:
        self._last_answer = now
        self._unanswered.pop(op.key, None)
        for group in _groups(op):
            self._answered[group] = now
            self._silences.pop(group, None)
            self._starved.pop(group, None)

    def _timed_out(self, end: OperationEnded, op: OperationStarted) -> None:
        now = end.tick
        self._timeouts += 1
        if end.logged:
            self._logged[op.transaction] = end
        if self._answered.get(("key", op.key), -1) < op.tick:
            self._unanswered.setdefault(op.key, []).append(op)
            available = self._list_available_replicas(op)
            if len(available) >= op.quorum:
                self._quorums[op.transaction] = available
        if op.kind in self._waiting:
            self._late[op.transaction] = op
        if end.logged == "unclear" or not self._is_due(op.tick):
            return
        if self._may_wait(op.kind) and not self._is_plainly_due(now, op):
            return
        has_rival = self._writers[op.key] or self._written.get(op.key, -1) >= op.tick
        for group in _groups(op):
            # A kind of operation counts as starved only if it has never been answered.
            since = 0 if group[0] == "kind" else op.tick
            if self._answered.get(group, -1) < since and group not in self._starved:
                silence = self._silences.setdefault(group, _Silence([], []))
                silence.overdue.append(op)
                if not has_rival:
                    silence.alone.append(op)
                if evidence := self._evidence(group, silence):
                    self._starved[group] = self._violation(now, group, evidence)

    def _is_due(self, started: int) -> bool:
        return started >= self.due_from()

    def _check_refusals(
        self, refusals: _Refusals, write: OperationStarted, end: OperationEnded
    ) -> None:
        refusals.on_answered(write, end.outcome == "success", self._is_due(write.tick))
        if refusals.peers and refusals.peers >= self.context.presence.running and not self._final:
            text = (
                f"The {_name(write)} was refused at tick {end.tick}, although its key was unused. "
                f"Since tick {self.fault_free_since()}, every running peer has refused a write to "
                "an unused key. During that time, no fault began or ended, and no peer started or "
                "stopped."
            )
            self._final = _verdict_about(write, "violated", "wrong-answer", text)

    # --- requests that may wait -----------------------------------------------------------------

    def _may_wait(self, kind: str) -> bool:
        return kind in self._waiting and kind in self._tried

    @cached_property
    def _tried(self) -> frozenset[str]:
        return waiting_kinds(self.context.scenario)

    def _has_to_wait(self, op: OperationStarted) -> bool:
        return self._may_wait(op.kind) and self._waiters[op.key].has_to_wait(op.transaction)

    def _is_plainly_due(self, now: int, op: OperationStarted) -> bool:
        """Return whether the node is clearly to blame for the timeout of `op`, a blocking request.

        An example is a request for a lock that was free all the time, and that nobody else wanted.

        With competitors the result is False, because the node may answer late, or drop a request
        whose client has given up. If the lock was free in the second half of the client's wait, the
        request is added to `_grantable` for a later check.
        """
        waiters = self._waiters[op.key]
        number = op.transaction
        if waiters.is_alone(number):
            return waiters.could_be_granted(number, op.tick, now)
        halfway = (op.tick + now + 1) // 2
        if waiters.could_be_granted(number, halfway, now):
            self._grantable[number] = halfway
        return False

    def _check_grantable(self, now: int) -> Verdict | None:
        """Check the timed-out requests that had no reason to wait, for example for a free lock.

        The node gets extra time for a late answer. After that, a violation may be recorded. Returns
        an undecided verdict on the first request whose extra time is not over, or None.
        """
        verdict = None
        timeout = self.context.scenario.operation_timeout
        for number, since in list(self._grantable.items()):
            op = self._late[number]
            # Each write extends the deadline, since it may serve a request ahead in the queue.
            deadline = max(since + self.patience, self._waiters[op.key].changed + timeout)
            if not self._is_due(op.tick):
                del self._grantable[number]
            elif now >= deadline:
                del self._grantable[number]
                self._blame_if_unserved(now, op, since)
            else:
                self.open_until = min(self.open_until, deadline - 1)
                ending = self._describe_end(op)
                text = (
                    f"The {ending}. But by the workload's rules, it could have succeeded at tick "
                    f"{since} or later."
                )
                if verdict is None:
                    undecided = _verdict_about(op, "open", "timeout", text)
                    verdict = undecided.with_deadline(now, deadline)
        return verdict

    def _answered_late(self, event: OperationAnsweredLate) -> None:
        op = self._late.pop(event.transaction)
        waiters = self._waiters[op.key]
        timeout = self.context.scenario.operation_timeout
        since = event.tick - max(self.patience, timeout)
        # The answer proves that the request was not lost, so it may predate the fault-free period.
        is_due = self._is_due(event.tick - timeout)
        if event.outcome == "success" and is_due and max(op.tick, waiters.changed) < since:
            self._blame_if_unserved(event.tick, op, since)
        waiters.answer(event)
        self._grantable.pop(op.transaction, None)
        timed_out = self._unanswered.get(op.key, [])
        if op in timed_out:
            timed_out.remove(op)

    def _blame_if_unserved(self, now: int, op: OperationStarted, since: int) -> None:
        if self._unserved or self._has_to_wait(op):
            return
        if self._waiters[op.key].could_be_granted(op.transaction, since, now):
            text = (
                f"The {_name(op)} has waited from tick {op.tick} to {now}. But by the workload's "
                f"rules, it could have succeeded at any time since tick {since}, and no fault "
                "prevented that."
            )
            self._unserved = _verdict_about(op, "violated", "waiting-client", text)

    # --- starved groups -------------------------------------------------------------------------

    def _evidence(self, group: _Group, silence: _Silence) -> Sequence[OperationStarted]:
        """Return the timed-out operations that prove that `group` gets no answers, or ().

        A group is, for example, the operations on one key. `silence` has its recent timeouts. The
        result is () if there are too few, or if competing writes may explain them.
        """
        overdue, alone = silence
        scope, _ = group
        if scope == "key":
            has_lasted = overdue[-1].tick - overdue[0].tick >= self.patience
            return overdue if alone or has_lasted else ()
        if scope == "kind":
            # A peer that answers no request at all may expect its clients to go to a leader.
            fault_free_since = self.fault_free_since()
            answered = self._answered
            alone = [
                op
                for op in alone
                if answered.get(("peer", str(op.coordinator)), -1) >= fault_free_since
            ]
            return alone if len(alone) >= _STARVING_TIMEOUTS and not self._may_block else ()
        if len(alone) < _STARVING_TIMEOUTS:
            return ()
        kinds = {op.kind for op in alone}
        return alone if len(kinds) > 1 else ()

    def _violation(self, now: int, group: _Group, evidence: Sequence[OperationStarted]) -> Verdict:
        op = evidence[-1]
        fault_free_since = self.fault_free_since()
        whom = {
            "key": "operation on this key",
            "peer": f"operation through peer {op.coordinator}",
            "writes": "write",
            "kind": op.kind,
        }[group[0]]
        timeout = self.context.scenario.operation_timeout
        had = "" if op.transaction in self._logged else f", and OPERATION_TIMEOUT is {timeout}"
        text = (
            f"The {self._describe_end(op)} at tick {now}. But when it began, the faults and the "
            "running peers had not changed for "
            f"{pluralize(op.tick - fault_free_since, 'tick')}{had}. "
        )
        if self._last_answer < 0:
            return _verdict_about(
                op, "violated", "never-answered", f"{text}No client had ever received an answer."
            )
        since = f" since tick {self._answered[group]}" if group in self._answered else ""
        return _verdict_about(
            op, "violated", "timeout", f"{text}No {whom} had been answered{since}."
        )


def _verdict_about(
    op: OperationStarted, status: PropertyStatus, kind: VerdictKind, text: str
) -> Verdict:
    return Verdict(status, text, op.key, kind, (op.coordinator,), op.transaction)


def _groups(op: OperationStarted) -> Iterator[_Group]:
    yield "key", op.key
    yield "peer", str(op.coordinator)
    if op.writes:
        yield "writes", ""
    yield "kind", op.kind


def _name(op: OperationStarted) -> str:
    if op.request:
        return f"request “{op.request}” (operation {op.transaction})"
    if op.key:
        return f"{op.kind} of key {op.key} (operation {op.transaction})"
    return f"{op.kind} (operation {op.transaction})"
