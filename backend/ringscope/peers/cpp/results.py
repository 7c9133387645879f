"""Match the results that a C++ solution logs to client operations, and decide their outcomes.

A solution reports results only through its log, with its own transaction ids. Its "fail" is also
ambiguous: it may mean that the key is missing, or that too few replicas answered.

The "fail" of a read, update or delete is correct if the key was never created, or was deleted. If a
quorum refused the operation and no running peer has the key, it is the answer "the key is missing",
which the property consistency checks. If the key exists, it is a missing answer, which the property
progress checks.
"""

import re
from collections import defaultdict
from collections.abc import Callable

from msgspec.structs import replace

from ringscope.events import (
    AnyEvent,
    LoggedEnd,
    OperationEnded,
    OperationStarted,
    Outcome,
    ReplicaAnswered,
)
from ringscope.peers.python.clients import ClientCall, NodeClients
from ringscope.peers.store.node import Emit

#: How many replicas must refuse an operation before its "fail" counts as "the key is missing".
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

    def end(self, ended: OperationEnded) -> None:
        """Update the key's state from an operation's outcome.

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


class LoggedClients(NodeClients):
    """The clients of a C++ solution, which get the outcomes of their operations from its log.

    `is_held` is a function that returns whether any running peer stores a given key.

    Attributes:
        sees_copies: Whether any key has appeared in a peer's `hashTable`. If not, the solution may
            store its keys elsewhere, and `is_held` cannot be trusted.
    """

    def __init__(self, timeout: int, emit: Emit, is_held: Callable[[str], bool]) -> None:
        super().__init__(timeout, self._report)
        self._pass_on = emit
        self._presence = KeyPresence()
        self._logged: dict[int, LoggedEnd] = {}  # What was logged, by pending operation.
        self._is_held = is_held
        self.sees_copies = False
        # The recent operations for each kind and key.
        self._by_kind_and_key: dict[tuple[str, str], list[int]] = defaultdict(list)
        self._values: dict[str, list[str]] = defaultdict(list)  # The written values, by key.
        self._ids: dict[int, int] = {}  # The student's `transID` for each operation.

    def start(self, started: OperationStarted, value: str | None) -> ClientCall:
        """Emit `started`, and return the new operation's record. `value` is the value to write."""
        alike = self._by_kind_and_key[started.kind, started.key]
        alike[:] = [*filter(self.recent.__contains__, alike), started.transaction]
        self._presence.start(started)
        if started.writes and value is not None:
            self._values[started.key].append(value)
        return super().start(started, value)

    def record_student_id(self, transaction: int, student_id: int | None) -> None:
        """Record the student's `transID` for the operation `transaction`, unless one is known."""
        if student_id is not None:
            self._ids.setdefault(transaction, student_id)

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

        The result is ignored if its kind or key differs from that of the operation
        `answer.transaction`. `student_id` is the `transID` in the log line.
        """
        if answer.transaction in self._by_kind_and_key.get((answer.kind, answer.key), ()):
            self.record_student_id(answer.transaction, student_id)
            self.recent[answer.transaction].answers[answer.peer] = answer.ok
            self._emit(answer)

    def on_coordinator(self, answer: ReplicaAnswered, student_id: int) -> None:
        """End the client operation for which a coordinator has logged the result `answer`.

        The candidates are that coordinator's operations with the same kind and key. In order of
        preference, choose:

        1. The one whose `transID` is `student_id`.
        2. The one that the peer was handling when it logged the result.
        3. The oldest pending one whose `transID` is unknown.

        There may be no match, because re-replication often logs as a coordinator too.
        """
        same_request = self._by_kind_and_key.get((answer.kind, answer.key), ())
        alike = filter(self.recent.__contains__, same_request)
        fitting = [op for op in alike if self.recent[op].started.coordinator == answer.peer]
        guesses = [
            *(op for op in fitting if self._ids.get(op) == student_id and op in self.pending),
            *(op for op in fitting if op == answer.transaction or self._ids.get(op) == student_id),
            *(op for op in fitting if op in self.pending and op not in self._ids),
        ]
        if not guesses:
            self._note_stray(answer, student_id)
        elif (number := guesses[0]) in self.pending:
            if answer.ok and answer.value != "":
                self.end(answer.tick, number, "success", answer.value)
            else:
                self.end(answer.tick, number, self._outcome_of_fail(self.pending[number]))

    def _note_stray(self, answer: ReplicaAnswered, student_id: int) -> None:
        """Handle a logged result that matches no operation.

        The student may have logged the wrong kind or key. So the peer's pending operations whose
        `transID` is `student_id` are marked as "unclear".
        """
        for number in self.waiting_at(answer.peer):
            if self._ids.get(number) == student_id:
                self._logged[number] = "unclear"

    def _outcome_of_fail(self, call: ClientCall) -> Outcome:
        """Decide whether a logged "fail" means a missing key ("failure") or no quorum ("timeout").

        The result is "failure" in two cases:

        - A read, update or delete is for a key that is known to be absent.
        - At least two replicas have answered, all have refused, and no running peer seems to have
          it.
        """
        started = call.started
        exists = self._presence.existed_during(started)
        needs_key = started.kind != "create"
        if needs_key and exists is False:
            return "failure"
        is_refused = len(call.answers) >= _QUORUM and not any(call.answers.values())
        may_be_held = self._is_held(started.key) if self.sees_copies else exists is not False
        if is_refused and not may_be_held:
            return "failure"
        # A create may be refused because its key exists.
        self._logged[started.transaction] = "fail" if exists is needs_key else "unclear"
        return "timeout"

    def _report(self, event: AnyEvent) -> None:
        if isinstance(event, OperationEnded):
            self._presence.end(event)
            logged = self._logged.pop(event.transaction, "")
            if event.outcome == "timeout":
                event = replace(event, logged=logged)
        self._pass_on(event)
