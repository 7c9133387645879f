"""Facts about operations of clients, and about the copies of their keys."""

from collections.abc import Mapping, Sequence
from typing import Literal, TypeAlias

from ringscope.actions.operations import OPERATIONS
from ringscope.events import LoggedEnd, Outcome
from ringscope.phrasing import OUTCOME_WORDS, join_words, peer_list, peer_set, verb
from ringscope.why.facts.fact import NAMED, Fact, name_copy

KeyState: TypeAlias = Literal["absent", "exists", "differs"]


class ClientAsked(Fact, frozen=True):
    """An operation began; `request`: its line, if it is one of a workload.

    round: the first one of the built-in store, sent to `replicas`, of which it needs `quorum`.
    """

    transaction: int
    operation: str
    key: str
    request: str = ""
    round: Literal["", "query", "write"] = ""
    replicas: Sequence[int] = ()
    quorum: int = 0

    @property
    def text(self) -> str:
        peer, size = peer_list(self.peers), len(self.replicas)
        replicas = f"{verb(size, 'the only replica', 'the replicas')}, {peer_list(self.replicas)}"
        if self.request:
            return f"A client sent “{self.request}” to {peer}."
        if not self.round:
            return f"A client asked {peer} to {self.operation} {self.key}."
        did = f"Query round: it asked {replicas}, for {verb(size, 'its copy', 'their copies')}"
        if self.round == "write":
            did = f"Write round: it sent the new copy to {replicas}"
        asked = f"A client asked {peer} to {self.operation} key {self.key}."
        return f"{asked} {did}; a quorum is {self.quorum}."


class ClientGot(Fact, frozen=True):
    """An operation ended; `got`: its result as it is shown, if that is the point.

    name: what it is called in an explanation that is about something else.
    logged: as in `OperationEnded`.
    """

    transaction: int
    outcome: Outcome
    got: str = ""
    name: str = ""
    logged: LoggedEnd = ""

    @property
    def text(self) -> str:
        if self.name:
            end = f"got {self.got}" if self.got else OUTCOME_WORDS[self.outcome].past
            return f"Operation {self.transaction} ({self.name}) {end}."
        if self.got:
            return f"The client got {self.got}."
        if self.logged:
            what = "a fail where a success was due" if self.logged == "fail" else "no clear result"
            return f"The log has {what}, which counts as timed out."
        return {
            "success": "The client got the answer that it had succeeded.",
            "failure": "The client got the answer that it had failed.",
            "timeout": "The client got no result, so it counts as timed out.",
            "lost": "The client would never get an answer.",
        }[self.outcome]


class WrongResult(Fact, frozen=True):
    """The result of an operation contradicts those of the `others`, as the checker's `reason` says.

    asked, got: the request and the result as they are shown.
    refusal: what a refusal says of the key.
    after: the kind of the last write among the `others` that was confirmed before it began.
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
        """What its peer did."""
        asked = f"“{self.asked}”"
        if self.outcome == "failure":
            return f"answered that the key {self.refusal}" if self.refusal else f"refused {asked}"
        return f"answered {asked} with {self.got}" if self.got else f"confirmed {asked}"

    @property
    def text(self) -> str:
        return f"{self.who} {self.deed} at tick {self.tick}, which is wrong: {self.reason}"


class CoordinatorLost(Fact, frozen=True):
    """The peer that a client had asked stopped before it answered."""

    transaction: int

    @property
    def text(self) -> str:
        return f"{self.who}, which the client had asked, stopped at tick {self.tick}."


class NeverWritten(Fact, frozen=True):
    """No peer had stored a value for `key` by this tick."""

    key: str

    @property
    def text(self) -> str:
        return f"No client had ever written key {self.key}."

    @property
    def caption(self) -> str:
        """The fact for a story."""
        return self.text


class KeyInTheWay(Fact, frozen=True):
    """The `state` of a key did not allow an operation.

    writer, operation: number and kind of the operation that made it so in this tick; 0: unknown.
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
            "exists": "The key existed already",
            "differs": f"The key had the value '{self.value}'",
        }[self.state]

    @property
    def caption(self) -> str:
        """The fact without operation and tick, for a story."""
        is_deleted = self.writer and self.state == "absent"
        return f"{self._state}{', because a client had deleted it' if is_deleted else ''}."

    @property
    def text(self) -> str:
        if not self.writer:
            return f"{self._state}."
        written = OPERATIONS[self.operation].participle
        return f"{self._state}: operation {self.writer} had {written} it at tick {self.tick}."


class KeyHolders(Fact, frozen=True):
    """The running peers that had a value for `key` when an operation began, by that value."""

    key: str
    transaction: int
    holders: Mapping[str, Sequence[int]]

    @property
    def text(self) -> str:
        held = [f"{peer_set(peers)} had '{value}'" for value, peers in self.holders.items()]
        nobody = "no running peer had the key in its store"
        return f"When it began, {join_words(held, NAMED) or nobody}."


class CopiesChanged(Fact, frozen=True):
    """Peers stored `value` for `key`, where None is a tombstone, or they dropped their copies."""

    key: str
    value: str | None
    is_dropped: bool = False

    @property
    def text(self) -> str:
        if self.is_dropped:
            return f"{self.who} dropped key {self.key}."
        if self.value is None:
            return f"{self.who} deleted key {self.key}."
        return f"{self.who} stored '{self.value}' for key {self.key}."


class CopiesNow(Fact, frozen=True):
    """After this tick the running peers `peers` have the newest copy of `key`, which is `value`.

    lacking: the peers that should have it, too.
    """

    key: str
    value: str | None
    lacking: Sequence[int]

    @property
    def text(self) -> str:
        copy = f"{name_copy(self.value)}, the newest copy of key {self.key}"
        if not self.peers:
            return f"No running peer has {copy}."
        do = verb(len(self.lacking), "does", "do")
        others = f", and {peer_set(self.lacking)} {do} not" if self.lacking else ""
        return f"{self.who} {verb(len(self.peers))} {copy}{others}."


class NoCopySent(Fact, frozen=True):
    """From tick `since` up to this one, no message about `key` was sent to these peers."""

    key: str
    since: int

    @property
    def text(self) -> str:
        return (
            f"From tick {self.since} on, no peer sent {peer_set(self.peers)} a message that names "
            f"key {self.key}."
        )


class CopiesRestored(Fact, frozen=True):
    """From this tick to tick `until`, these peers stored `count` copies by stabilisation."""

    until: int
    count: int

    @property
    def text(self) -> str:
        copies = f"{self.count} {verb(self.count, 'copy', 'copies')}"
        return f"Up to tick {self.until}, stabilisation gave {copies} to {peer_set(self.peers)}."
