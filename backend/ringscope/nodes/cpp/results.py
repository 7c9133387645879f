"""Tells which client operation a logged result is about, and what it claims."""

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
from ringscope.nodes.clients import ClientCall, NodeClients
from ringscope.protocol.store.node import Emit

#: Replicas that have to refuse an operation for a "fail" to be about its key.
_QUORUM = 2
#: By kind of operation, whether its key exists after it.
_LEAVES = {"create": True, "delete": False}


class KeyPresence:
    """Whether keys exist, by what their clients were told; None: that does not tell."""

    def __init__(self) -> None:
        self._exists: dict[str, bool | None] = {}
        #: By key and pending operation, whether the key exists apart from that operation.
        self._met: dict[str, dict[int, bool | None]] = defaultdict(dict)
        self._changing: dict[int, bool] = {}  # by pending create or delete, what it would leave
        self._raced: set[int] = set()  # those of them that overlap with an opposite one

    def start(self, one: OperationStarted) -> None:
        """Note that an operation has begun."""
        met, before = self._met[one.key], self._exists.get(one.key, False)
        if (after := _LEAVES.get(one.kind)) is not None:
            self._changing[one.transaction] = after
            if rivals := [other for other in met if self._changing.get(other) is (not after)]:
                self._raced.update(rivals, [one.transaction])
            met.update({other: None for other, exists in met.items() if exists != after})
            self._exists[one.key] = before if before == after else None
        met[one.transaction] = before

    def met_by(self, one: OperationStarted) -> bool | None:
        """Return whether the key has existed all the time since a pending operation began."""
        return self._met[one.key][one.transaction]

    def end(self, one: OperationEnded) -> None:
        """Note an outcome; that of a create which races with a delete tells nothing."""
        number = one.transaction
        before, after = self._met[one.key].pop(number), self._changing.pop(number, None)
        if number in self._raced:
            self._raced.remove(number)
        elif after is not None and one.outcome == "success":
            self._exists[one.key] = after
        elif after is not None and one.outcome == "failure":
            self._exists[one.key] = before


class LoggedClients(NodeClients):
    """Clients that learn their results from the log.

    is_held: returns whether a running peer has a key.
    sees_copies: a key has shown up in a hash table; else the solution may keep them elsewhere.
    """

    def __init__(self, timeout: int, emit: Emit, is_held: Callable[[str], bool]) -> None:
        super().__init__(timeout, self._report)
        self._pass_on, self._presence = emit, KeyPresence()
        self._logged: dict[int, LoggedEnd] = {}  # by pending operation
        self._is_held, self.sees_copies = is_held, False
        self._alike: dict[tuple[str, str], list[int]] = defaultdict(list)  # by kind and key
        self._values: dict[str, list[str]] = defaultdict(list)  # that were written, by key
        self._ids: dict[int, int] = {}  # by operation, the student's `transID`

    def start(self, started: OperationStarted, value: str | None) -> ClientCall:
        """Record and report a new operation."""
        alike = self._alike[started.kind, started.key]
        alike[:] = [*filter(self.recent.__contains__, alike), started.transaction]
        self._presence.start(started)
        if started.writes and value is not None:
            self._values[started.key].append(value)
        return super().start(started, value)

    def learn_id(self, transaction: int, own: int | None) -> None:
        """Note the number that the student's code has for an operation."""
        if own is not None:
            self._ids.setdefault(transaction, own)

    def value_in(self, key: str, entry: str) -> str:
        """Return the client's value in an entry such as `black:61:0`."""
        if (key, entry) in self.writes:
            return entry
        # Entries may grow without end, as when each copy appends its time to the value.
        known = {value for value in self._values[key] if value in entry}
        if beginnings := [value for value in known if entry.startswith(f"{value}:", 0, 4000)]:
            return max(beginnings, key=len)
        return next(filter(known.__contains__, re.split(r"\W+", entry)), entry) if known else entry

    def on_replica(self, answer: ReplicaAnswered, own: int) -> None:
        """Take the result that a replica has logged; its `transaction` is from its lineage."""
        if answer.transaction in self._alike.get((answer.kind, answer.key), ()):
            self.learn_id(answer.transaction, own)
            self.recent[answer.transaction].answers[answer.peer] = answer.ok
            self._emit(answer)

    def on_coordinator(self, answer: ReplicaAnswered, own: int) -> None:
        """Take the result that a coordinator has logged: match by `transID`, lineage, then age.

        Re-replication often logs as a coordinator, too, and then fits no operation.
        """
        alike = filter(self.recent.__contains__, self._alike.get((answer.kind, answer.key), ()))
        fitting = [one for one in alike if self.recent[one].started.coordinator == answer.peer]
        guesses = [
            *(one for one in fitting if self._ids.get(one) == own and one in self.pending),
            *(one for one in fitting if one == answer.transaction or self._ids.get(one) == own),
            *(one for one in fitting if one in self.pending and one not in self._ids),
        ]
        if not guesses:
            self._note_stray(answer, own)
        elif (number := guesses[0]) in self.pending:
            if answer.ok and answer.value != "":
                self.end(answer.tick, number, "success", answer.value)
            else:
                self.end(answer.tick, number, self._outcome_of_fail(self.pending[number]))

    def _note_stray(self, answer: ReplicaAnswered, own: int) -> None:
        """A result with another kind or key may still be meant for an operation of this peer."""
        for number in self.waiting_at(answer.peer):
            if self._ids.get(number) == own:
                self._logged[number] = "unclear"

    def _outcome_of_fail(self, call: ClientCall) -> Outcome:
        """The course logs "fail" both for a missing key and for missing answers.

        It is the right answer for a key that is absent.  Otherwise it is a claim about the key only
        if the replicas refused, and no running peer has the key.
        """
        one = call.started
        exists, needs_key = self._presence.met_by(one), one.kind != "create"
        if needs_key and exists is False:
            return "failure"
        is_refused = len(call.answers) >= _QUORUM and not any(call.answers.values())
        may_be_held = self._is_held(one.key) if self.sees_copies else exists is not False
        if is_refused and not may_be_held:
            return "failure"
        # A create may be refused because its key exists.
        self._logged[one.transaction] = "fail" if exists is needs_key else "unclear"
        return "timeout"

    def _report(self, event: AnyEvent) -> None:
        if isinstance(event, OperationEnded):
            self._presence.end(event)
            logged = self._logged.pop(event.transaction, "")
            event = replace(event, logged=logged) if event.outcome == "timeout" else event
        self._pass_on(event)
