"""Facts about client operations, and about the copies of their keys."""

from collections.abc import Mapping, Sequence
from typing import Literal

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.facts.fact import NAMED, Fact, name_copy
from ringscope.events import CopyDropped, CopyStored, LoggedEnd, OperationStarted, Outcome
from ringscope.support.phrasing import (
    OUTCOME_WORDS,
    capitalize,
    join_words,
    peer_list,
    peer_set,
    verb,
)
from ringscope.workloads.answers import shown_answer

type KeyState = Literal["absent", "exists", "differs"]


class ClientAsked(Fact, frozen=True):
    """States that a client sent an operation to a peer.

    Attributes:
        request: The request as text, if the user defined this kind of operation.
        round: What the built-in store did first: "query" the `replicas` for their values, or
            "write" to them. It needed `quorum` replies. Empty for a user's code.
    """

    transaction: int
    operation: str
    key: str
    request: str = ""
    round: Literal["", "query", "write"] = ""
    replicas: Sequence[int] = ()
    quorum: int = 0

    @classmethod
    def of(cls, started: OperationStarted) -> "ClientAsked":
        """Describe the request of an operation, without the rounds of the built-in store."""
        about = started.transaction, started.kind, started.key, started.request
        return cls(started.tick, (started.coordinator,), *about)

    @property
    def text(self) -> str:
        peer = peer_list(self.peers)
        size = len(self.replicas)
        replicas = f"{verb(size, 'the only replica', 'the replicas')} ({peer_list(self.replicas)})"
        if self.request:
            return f"A client sent “{self.request}” to {peer}."
        if not self.round:
            return f"A client asked {peer} to {self.operation} {self.key}."
        did = (
            f"In the query round, {peer} asked {replicas} for "
            f"{verb(size, 'its copy', 'their copies')}"
        )
        if self.round == "write":
            did = f"In the write round, {peer} sent the new copy to {replicas}"
        asked = f"A client asked {peer} to {self.operation} key {self.key}."
        return f"{asked} {did}. The quorum is {self.quorum}."


class ClientGot(Fact, frozen=True):
    """States that a client's operation ended with this `outcome`.

    Attributes:
        got: The result as displayed, if it matters for the explanation.
        name: The request, such as `read x`. If it is set, the text names the operation.
        logged: For a timeout, what a student's C++ logged instead of a valid result.
        line: A logged result that may be about this operation, but could not be matched to it.
    """

    transaction: int
    outcome: Outcome
    got: str = ""
    name: str = ""
    logged: LoggedEnd = ""
    line: str = ""

    @property
    def text(self) -> str:
        if self.name:
            end = f"got {self.got}" if self.got else OUTCOME_WORDS[self.outcome].past
            return f"Operation {self.transaction} ({self.name}) {end}."
        if self.got:
            return f"The client got {self.got}."
        if self.logged == "fail":
            return "The log has a failure, although the state of the key allowed the operation."
        if self.line:
            return f"The log has “{self.line}”. This line may be about another operation."
        if self.logged:
            return "The log has no clear result."
        return {
            "success": "The client was told that the operation had succeeded.",
            "failure": "The client was told that the operation had failed.",
            "timeout": "The client got no result in time.",
            "lost": "The client got no answer, and will never get one.",
        }[self.outcome]


class AnsweredLate(Fact, frozen=True):
    """States that the code reported a result in `tick`, `took` ticks after the operation began.

    By then, the operation had timed out.
    """

    transaction: int
    is_success: bool
    took: int

    @property
    def text(self) -> str:
        return (
            f"The code reported {'a success' if self.is_success else 'a failure'} at tick "
            f"{self.tick}, {self.took} ticks after the request."
        )


class WrongResult(Fact, frozen=True):
    """States that an operation returned a result that contradicts other operations.

    Attributes:
        asked: The request, as displayed.
        got: The result, as displayed.
        refusal: What a refusal of this operation says about the key, such as "does not exist".
        others: The transaction numbers of the contradicted operations.
        reason: The checker's description of the contradiction.
        after: The kind of a contradicted write, such as "update". It is the last one that was
            confirmed before this operation began. Empty if there is none.
    """

    transaction: int
    asked: str
    outcome: Outcome
    got: str
    refusal: str
    others: Sequence[int]
    reason: str
    after: str = ""

    @property
    def deed(self) -> str:
        """Words for the peer's wrong answer, to follow "Peer 3", such as `confirmed “delete x”`."""
        asked = f"“{self.asked}”"
        if self.outcome == "failure":
            return f"answered that the key {self.refusal}" if self.refusal else f"refused {asked}"
        return f"answered {asked} with {self.got}" if self.got else f"confirmed {asked}"

    @property
    def text(self) -> str:
        return f"{self.who} {self.deed} at tick {self.tick}. This answer is wrong: {self.reason}"


class CoordinatorLost(Fact, frozen=True):
    """The peer that received a client's operation crashed or left before it answered."""

    transaction: int

    @property
    def text(self) -> str:
        return f"{self.who} had received the client's request, but stopped at tick {self.tick}."


class NeverWritten(Fact, frozen=True):
    """No peer had stored a value for `key` by this tick."""

    key: str

    @property
    def text(self) -> str:
        return f"No client had ever written key {self.key}."

    @property
    def caption(self) -> str:
        """A short sentence for the user, which says that no client had written the key."""
        return self.text


class KeyInTheWay(Fact, frozen=True):
    """An operation was refused because of the `state` of its key, for example "absent".

    `writer` and `operation` are the number and the kind of the operation that put the key into that
    state, in `tick`. `writer` is 0 if that operation is not known.
    """

    key: str
    state: KeyState
    value: str | None
    writer: int = 0
    operation: str = ""

    @property
    def _state(self) -> str:
        return {
            "absent": "The key did not exist",
            "exists": "The key already existed",
            "differs": f"The key had the value '{self.value}'",
        }[self.state]

    @property
    def caption(self) -> str:
        """A short sentence for the user on the key's state, such as "The key existed already." """
        is_deleted = self.writer and self.state == "absent"
        return f"{self._state}{': a client had deleted it' if is_deleted else ''}."

    @property
    def text(self) -> str:
        if not self.writer:
            return f"{self._state}."
        written = OPERATIONS[self.operation].participle
        return f"{self._state}: operation {self.writer} had {written} it at tick {self.tick}."


class KeyHolders(Fact, frozen=True):
    """The running peers that had a value for `key` when an operation began, grouped by value.

    If `transaction` is 0, the fact is about the end of `tick`.
    """

    key: str
    transaction: int
    holders: Mapping[str, Sequence[int]]

    @property
    def text(self) -> str:
        held = [f"{peer_set(peers)} had '{value}'" for value, peers in self.holders.items()]
        nobody = "no running peer had the key in its store"
        when = "When the operation began" if self.transaction else f"After tick {self.tick}"
        return f"{when}, {join_words(held, NAMED) or nobody}."


class CopiesChanged(Fact, frozen=True):
    """Peers stored `value` for `key`, or dropped their copies. A None value is a tombstone."""

    key: str
    value: str | None
    is_dropped: bool = False

    @classmethod
    def of(cls, event: CopyStored | CopyDropped) -> "CopiesChanged":
        """Describe the change that `event` made to one peer's copy."""
        if isinstance(event, CopyStored):
            return cls(event.tick, (event.peer,), event.key, event.value)
        return cls(event.tick, (event.peer,), event.key, None, is_dropped=True)

    @property
    def text(self) -> str:
        if self.is_dropped:
            return f"{self.who} dropped key {self.key}."
        if self.value is None:
            return f"{self.who} deleted key {self.key}."
        return f"{self.who} stored '{self.value}' for key {self.key}."


class CopiesNow(Fact, frozen=True):
    """After this tick, `peers` are the running peers that have the newest copy of `key`.

    `value` is the value of that copy. `lacking` lists the peers that should have it but do not.
    """

    key: str
    value: str | None
    lacking: Sequence[int]

    @property
    def text(self) -> str:
        copy = f"{name_copy(self.value)}, the newest copy of key {self.key}"
        if not self.peers:
            return f"No running peer has {copy}."
        text = f"{self.who} {verb(len(self.peers))} {copy}."
        if self.lacking:
            do = verb(len(self.lacking), "does", "do")
            text += f" {capitalize(peer_set(self.lacking))} {do} not have this copy."
        return text


class NoCopySent(Fact, frozen=True):
    """States that no message about `key` was sent to `peers` from tick `since` to `tick`."""

    key: str
    since: int

    @property
    def text(self) -> str:
        return (
            f"Since tick {self.since}, no peer has sent {peer_set(self.peers)} a message about "
            f"key {self.key}."
        )


class CopiesRestored(Fact, frozen=True):
    """From `tick` to `until`, stabilisation gave these peers a total of `count` copies."""

    until: int
    count: int

    @property
    def text(self) -> str:
        copies = f"{self.count} {verb(self.count, 'copy', 'copies')}"
        return f"Up to tick {self.until}, stabilisation gave {copies} to {peer_set(self.peers)}."


def shown_result(started: OperationStarted, outcome: Outcome | None, value: str | None) -> str:
    """Return the value that a client received, formatted for display. Empty if there is none."""
    if outcome != "success" or value is None:
        return ""
    if started.request:
        return shown_answer(value)
    return "" if started.writes else f"'{value}'"
