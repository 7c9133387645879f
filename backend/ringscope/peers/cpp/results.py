"""Match the results that a C++ solution logs to client operations, and decide their outcomes.

A solution reports results only through its log. The course's points do not depend on the `transID`
of a line, so it may be constant, encoded or counted separately. A "fail" is also ambiguous: it may
mean that the key is missing, or that too few replicas answered.

The "fail" of a read, update or delete is correct if the key was never created, or was deleted. If a
quorum refused the operation and no running peer has the key, it is the answer "the key is missing",
which the property consistency checks. If the key exists, it is a missing answer, which the property
progress checks.
"""

import re
from collections import defaultdict
from collections.abc import Callable, Iterable

from msgspec.structs import replace

from ringscope.events import (
    AnyEvent,
    LoggedEnd,
    OperationAnsweredLate,
    OperationEnded,
    OperationStarted,
    Outcome,
    ReplicaAnswered,
)
from ringscope.peers.cpp.wire import KINDS
from ringscope.peers.python.clients import ClientCall, NodeClients
from ringscope.peers.store.node import Emit

#: How many of a key's three replicas decide an operation.
_QUORUM = 2
#: Whether the key exists after a successful operation of each kind.
_EXISTS_AFTER = {"create": True, "delete": False}


class KeyPresence:
    """Tracks whether each key exists, judging only by the outcomes that clients have received.

    The state of a key is True, False, or None if the outcomes leave it uncertain.
    """

    def __init__(self) -> None:
        self._exists: dict[str, bool | None] = {}
        #: For each key and pending operation, whether the key exists, ignoring that operation.
        self._met: dict[str, dict[int, bool | None]] = defaultdict(dict)
        # For each pending create or delete, whether the key will exist if it succeeds.
        self._changing: dict[int, bool] = {}
        # The pending creates that overlap with a delete of the same key, and vice versa.
        self._raced: set[int] = set()

    def start(self, started: OperationStarted) -> None:
        """Record that an operation has started."""
        met = self._met[started.key]
        before = self._exists.get(started.key, False)
        if (after := _EXISTS_AFTER.get(started.kind)) is not None:
            self._changing[started.transaction] = after
            if rivals := [other for other in met if self._changing.get(other) is (not after)]:
                self._raced.update(rivals, [started.transaction])
            met.update({other: None for other, exists in met.items() if exists != after})
            self._exists[started.key] = before if before == after else None
        met[started.transaction] = before

    def existed_during(self, started: OperationStarted) -> bool | None:
        """Return whether the key has existed during the pending operation `started`.

        True means all the time, False means never, and None means that it is uncertain.
        """
        return self._met[started.key][started.transaction]

    def end(self, ended: OperationEnded) -> bool | None:
        """Update the key's state from an operation's outcome, and return its `existed_during`.

        If a create and a delete of the same key overlap, their outcomes leave the state uncertain.
        """
        number = ended.transaction
        before = self._met[ended.key].pop(number)
        after = self._changing.pop(number, None)
        if number in self._raced:
            self._raced.remove(number)
        elif after is not None and ended.outcome == "success":
            self._exists[ended.key] = after
        elif after is not None and ended.outcome == "failure":
            self._exists[ended.key] = before
        return before


class LoggedClients(NodeClients):
    """The clients of a C++ solution, which get the outcomes of their operations from its log.

    `is_held` is a function that returns whether any running peer stores a given key.

    Attributes:
        sees_copies: Whether any key has appeared in a peer's `hashTable`. If not, the solution may
            store its keys elsewhere, and `is_held` cannot be trusted.
    """

    def __init__(self, timeout: int, emit: Emit, is_held: Callable[[str], bool]) -> None:
        super().__init__(timeout, self._report, waiting=KINDS)
        self._pass_on = emit
        self._presence = KeyPresence()
        self._is_held = is_held
        self.sees_copies = False
        self._values: dict[str, list[str]] = defaultdict(list)  # The written values, by key.
        # By coordinator, kind and key, the operations that may still get a line, oldest first.
        self._unlogged: dict[tuple[int, str, str], list[int]] = defaultdict(list)
        self._ids: dict[int, int] = {}  # The student's `transID` for each operation.
        # By kind and key, the ids of all operations, and of the solution's own requests (repairs).
        self._used_ids: dict[tuple[str, str], set[int]] = defaultdict(set)
        self._logs_other_ids = False  # Whether a result had another id than its operation.
        # By pending operation, what to report if it ends as a timeout, and the line in the log.
        self._logged: dict[int, tuple[LoggedEnd, str]] = {}
        # By operation in `late`, whether its key existed until the timeout.
        self._existed: dict[int, bool | None] = {}

    def start(self, started: OperationStarted, value: str | None) -> ClientCall:
        """Emit `started`, and return the new operation's record. `value` is the value to write."""
        self._unlogged[started.coordinator, started.kind, started.key].append(started.transaction)
        self._presence.start(started)
        if started.writes and value is not None:
            self._values[started.key].append(value)
        return super().start(started, value)

    def abort(self, now: int, peer: int) -> None:
        """End the pending operations of `peer` as "lost", and expect no late lines from it."""
        for number in self.waiting_at(peer):
            self.end(now, number, "lost")
        for number, call in list(self.late.items()):
            if call.started.coordinator == peer:
                del self.late[number], self._existed[number]

    def record_student_id(self, transaction: int, student_id: int | None) -> None:
        """Record the student's `transID` for the operation `transaction`, unless one is known."""
        call = self.recent.get(transaction)
        if call and student_id is not None and transaction not in self._ids:
            self._ids[transaction] = student_id
            self._used_ids[call.started.kind, call.started.key].add(student_id)

    def value_in(self, key: str, entry: str) -> str:
        """Extract a client's value from a stored entry, such as `black` from `black:61:0`.

        Returns `entry` unchanged if no value written to `key` is recognised in it.
        """
        if (key, entry) in self.writes:
            return entry
        # Entries may grow without end, as when each copy appends its time to the value.
        known = {value for value in self._values[key] if value in entry}
        if beginnings := [value for value in known if entry.startswith(f"{value}:", 0, 4000)]:
            return max(beginnings, key=len)
        if known:
            for word in re.split(r"\W+", entry):
                if word in known:
                    return word
        return entry

    def on_replica(self, answer: ReplicaAnswered, student_id: int) -> None:
        """Record a result that a replica has logged, and report it as an event.

        There is no event if its kind or key differs from that of the operation
        `answer.transaction`. `student_id` is the `transID` in the log line.
        """
        call = self.recent.get(answer.transaction)
        if call and _is_alike(call, answer):
            self.record_student_id(answer.transaction, student_id)
            call.answers[answer.peer] = answer.ok
            self._emit(answer)
        elif not call:
            self._used_ids[answer.kind, answer.key].add(student_id)

    def on_coordinator(self, answer: ReplicaAnswered, student_id: int, line: str) -> None:
        """Give the result `answer`, which a coordinator has logged as `line`, to its operation.

        The line belongs to an operation of that peer, with the same kind and key, that has no line
        yet. This operation may have timed out already. If we know the line's id, the operation must
        have this id, unless the solution has shown that it logs other ids than it sends.

        Any other operation that the line may be about is marked. If such an operation gets no line
        of its own, it ends as "unclear", and not as unanswered.
        """
        waiting = self._unlogged[answer.peer, answer.kind, answer.key]
        waiting[:] = [number for number in waiting if number in self.pending or number in self.late]
        used_ids = self._used_ids[answer.kind, answer.key]
        is_known = student_id in used_ids
        candidates = possible = waiting
        if is_known and not self._logs_other_ids:
            candidates = [number for number in waiting if self._ids.get(number) == student_id]
            possible = [number for number in waiting if self._may_have_id(number, student_id)]
            # Ids that are counted separately can be equal to ours by chance.
            if answer.ok and answer.transaction in waiting:
                possible.append(answer.transaction)

        chosen = self._choose(candidates, answer, student_id)
        if not waiting:
            possible = list(self._list_resembling(answer, student_id, is_known=is_known))
        for number in possible:
            if number != chosen and number in self.pending:
                self._logged[number] = "unclear", line
        if chosen is not None:
            self._logs_other_ids |= not self._may_have_id(chosen, student_id)
            used_ids.add(student_id)
            self._answer(chosen, answer)

    def _may_have_id(self, number: int, student_id: int) -> bool:
        return self._ids.get(number, student_id) == student_id

    def _choose(
        self, candidates: list[int], answer: ReplicaAnswered, student_id: int
    ) -> int | None:
        """Choose among the operations that a line fits. Return None for a repeated line.

        A success belongs to the message that is being handled. That is no clue for a fail, because
        code may look for timeouts while it handles any message. Otherwise we take the oldest
        operation for which a quorum of replicas has just logged this result, or else the oldest.
        """
        handled = self.recent.get(answer.transaction)
        if answer.ok and handled and _is_alike(handled, answer):
            if answer.transaction in candidates:
                return answer.transaction
            if self._logs_other_ids or self._may_have_id(answer.transaction, student_id):
                return None
        for number in candidates:
            call = self.pending.get(number)
            if call and list(call.answers.values()).count(answer.ok) >= _QUORUM:
                return number
        return candidates[0] if candidates else None

    def _list_resembling(
        self, answer: ReplicaAnswered, student_id: int, *, is_known: bool
    ) -> Iterable[int]:
        """Yield the pending operations that a line with a wrong peer, kind or key may be about.

        A line whose id `is_known` for its kind and key is usually from a repair, or is repeated.
        """
        for number, call in self.pending.items():
            if _is_alike(call, answer):
                if not is_known or self._may_have_id(number, student_id):
                    yield number
            elif call.started.coordinator == answer.peer and not is_known:
                yield number

    def _answer(self, number: int, answer: ReplicaAnswered) -> None:
        """End the operation `number` with its logged result, or report that the result is late."""
        is_late = number in self.late
        if is_late:
            call = self.late.pop(number)
            exists = self._existed.pop(number)
        else:
            call = self.pending[number]
            exists = self._presence.existed_during(call.started)
        outcome: Outcome = "success"
        logged: LoggedEnd = ""
        if not answer.ok:
            outcome, logged = self._classify_fail(call, exists=exists)
        value = answer.value if answer.ok else None

        if is_late:
            self._emit(OperationAnsweredLate(answer.tick, number, outcome, value or "", logged))
        else:
            self._logged[number] = logged, ""
            self.end(answer.tick, number, outcome, value)
            self.late.pop(number, None)  # A "fail" can end as a timeout, but no line will follow.
            self._existed.pop(number, None)

    def _classify_fail(self, call: ClientCall, *, exists: bool | None) -> tuple[Outcome, LoggedEnd]:
        """Decide whether a logged "fail" means a missing key ("failure") or no quorum ("timeout").

        `exists` is whether the key has existed during the operation. The result is "failure" in two
        cases:

        - A read, update or delete is for a key that is known to be absent.
        - At least two replicas have answered, all have refused, and no running peer seems to have
          it.
        """
        started = call.started
        needs_key = started.kind != "create"
        if needs_key and exists is False:
            return "failure", ""
        is_refused = len(call.answers) >= _QUORUM and not any(call.answers.values())
        may_be_held = self._is_held(started.key) if self.sees_copies else exists is not False
        if is_refused and not may_be_held:
            return "failure", ""
        # A create may be refused because its key exists.
        return "timeout", "fail" if exists is needs_key else "unclear"

    def _report(self, event: AnyEvent) -> None:
        if isinstance(event, OperationEnded):
            existed = self._presence.end(event)
            logged, line = self._logged.pop(event.transaction, ("", ""))
            if event.outcome == "timeout":
                self._existed[event.transaction] = existed
                event = replace(event, logged=logged, line=line)
        self._pass_on(event)


def _is_alike(call: ClientCall, answer: ReplicaAnswered) -> bool:
    return call.started.kind == answer.kind and call.started.key == answer.key
