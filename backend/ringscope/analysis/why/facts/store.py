"""Statements about the built-in store: its requests and replies, and writes it missed or lost."""

from collections.abc import Sequence
from typing import Literal

from ringscope.analysis.why.facts.clients import KeyState
from ringscope.analysis.why.facts.fact import Fact, Fates, name_copy
from ringscope.events import Outcome
from ringscope.simulation.silence import NoReplyReason
from ringscope.support.phrasing import capitalize, join_words, peer_list, peer_set, verb

type RoundKind = Literal["query", "write", "repair"]
type Rejection = Literal["newer-copy", "newer-query", "replica-gone"]
type NextRound = Literal[
    "replicas", "allowed", "unconfirmed", "declined", "newer-write", "too-few-promises"
]

REJECTIONS: dict[Rejection, str] = {
    "newer-copy": "kept a newer copy",
    "newer-query": "rejected the copy: it had already received the query of a newer write",
    "replica-gone": "rejected the copy: another replica had agreed to the write but was now gone",
}


class RoundBegan(Fact, frozen=True):
    """The coordinator began another round of an operation with `replicas`, for this `reason`."""

    transaction: int
    round: RoundKind
    reason: NextRound
    replicas: Sequence[int]

    @property
    def text(self) -> str:
        peer = peer_list(self.peers)
        name = "query" if self.round == "query" else "write"
        again = f"Then {peer} began the {name} round again"
        unconfirmed = (
            f"No quorum had confirmed the newest copy. To repair that copy, {peer} began the "
            f"{name} round again."
        )
        if self.round == "repair":
            sent = f"Then {peer} sent this copy to all replicas"
            unconfirmed = f"Write round: no quorum had confirmed the newest copy. {sent}."
        return {
            "replicas": f"The key's replicas had changed to {peer_list(self.replicas)}. {again}.",
            "allowed": (
                f"Write round: the replicas' replies showed that the write was allowed. Then "
                f"{peer} sent the new copy to all replicas."
            ),
            "unconfirmed": unconfirmed,
            "declined": f"A replica rejected the repair. {again}.",
            "newer-write": (
                f"A replica already knew of a write that was newer than this operation. {again}."
            ),
            "too-few-promises": (
                "The replies showed that the write was allowed, but too few replicas had "
                f"reserved the key for this write. {again}."
            ),
        }[self.reason]


def show_copy(has_copy: bool, value: str | None) -> str:
    """Return the value of a copy, `deleted` for a tombstone, or `no copy`."""
    if not has_copy:
        return "no copy"
    return "deleted" if value is None else value


class ReplicasReplied(Fact, frozen=True):
    """Replicas replied to a query with their copy of `key`, or confirmed a written copy."""

    transaction: int
    key: str
    is_query: bool
    has_copy: bool = False
    value: str | None = None

    @property
    def text(self) -> str:
        if not self.is_query:
            return f"{self.who} confirmed the copy."
        return f"{self.who} replied: {show_copy(self.has_copy, self.value)}."


class ReplicasDown(Fact, frozen=True):
    """The coordinator got no reply from `replicas`, because they were down.

    `went_later` is true if any of them went down after the operation had started.
    """

    transaction: int
    replicas: Sequence[int]
    went_later: bool
    t_cleanup: int

    @property
    def text(self) -> str:
        it = verb(len(self.replicas), "it", "they")
        was = verb(len(self.replicas), "was", "were")
        if self.went_later:
            why = f"{it} went down before {it} could reply"
        else:
            why = (
                f"{it} {was} down, but still in the member list. A peer is removed only after "
                f"more than T_cleanup = {self.t_cleanup} ticks without a new heartbeat"
            )
        return f"{self.who} got no reply from {peer_list(self.replicas)}: {why}."


class RoundHindered(Fact, frozen=True):
    """States that an operation's requests to `replicas`, or their replies, were late or lost."""

    transaction: int
    replicas: Sequence[int]
    what: Literal["query", "copy", "reply"]
    is_late: bool
    fates: Fates

    @property
    def text(self) -> str:
        replicas = peer_list(self.replicas)
        is_resent = set(self.fates.counts) <= {"lost", "cut off"}
        late = "only when it was sent again" if is_resent else "late"
        if self.what == "reply":
            if self.is_late:
                got = f"the reply from {replicas} {late}"
            else:
                got = f"no reply from {replicas}"
            return f"{self.who} got {got}: {self.fates.clause}."
        reached = f"reached {replicas} {late}" if self.is_late else f"did not reach {replicas}"
        return f"The {self.what} {reached}: {self.fates.clause}."


def describe_no_replies(reasons: Sequence[NoReplyReason], was: str) -> str:
    """Combine the reasons why replicas did not reply into one clause, without duplicates."""
    every = [_no_reply_clause(reason, was) for reason in reasons]
    clauses = [clause for clause in dict.fromkeys(every) if clause]
    # The last reason names the peers that were the slowest to hand over.
    if waits := [reason.named for reason in reasons if reason.why == "hand-over"]:
        clauses.append(f"{was} waiting for {peer_set(waits[-1])} to hand the key over")
    if writers := dict.fromkeys(reason.writer for reason in reasons if reason.writer):
        noun = verb(len(writers), "operation", "operations")
        clauses.append(f"{noun} {join_words(writers)} had a lease on the key")
    return join_words(clauses)


def _no_reply_clause(reason: NoReplyReason, was: str) -> str:
    return {
        "leaving": f"{was} leaving the group",
        "outside": f"{was} not in the group yet",
        "not-replica": (
            f"according to the replica's member list, the key belongs to {peer_list(reason.named)}"
        ),
        "incomplete": "a copy of the key might not have reached the replica yet",
        "outage": (
            f"{was} waiting for {peer_set(reason.named)}, which may have newer copies from "
            "earlier client requests"
        ),
        "group": f"{was} waiting for contact with the group that holds the keys",
    }.get(reason.why, "")


class ReplicasSilent(Fact, frozen=True):
    """Replicas received a request but did not reply. If `at_first` is true, they replied later."""

    transaction: int
    reasons: Sequence[NoReplyReason]
    at_first: bool = False

    @property
    def text(self) -> str:
        at_first = " at first" if self.at_first else ""
        why = describe_no_replies(self.reasons, verb(len(self.peers), "it was", "they were"))
        reason = f": {why}" if why else ""
        return f"{self.who} did not reply{at_first}{reason}."


class RepliesUseless(Fact, frozen=True):
    """Replicas replied, but their replies did not count towards the quorum.

    If the reason is that they had a newer copy, `writer` is the operation that wrote that copy. It
    is 0 if it does not apply or is not known.
    """

    transaction: int
    why: Rejection | Literal["disagreement"]
    writer: int = 0

    @property
    def text(self) -> str:
        if self.why == "disagreement":
            return (
                f"{self.who} replied, but the replicas disagreed about which peers store the key. "
                f"{verb(len(self.peers), 'This reply', 'These replies')} did not count towards "
                "the quorum."
            )
        writer = f" (from operation {self.writer})" if self.writer else ""
        return f"{self.who} {REJECTIONS[self.why]}{writer}."


class RoundTally(Fact, frozen=True):
    """How many replicas replied in the last round of an operation, compared with its quorum.

    Attributes:
        replied: The replicas whose replies counted. `peers` holds all replicas of the round.
        outcome: How the operation ended in `tick`, or None if it is still running.
        same: For a successful query round, how many replicas replied with the same copy.
        has_discarded: Whether other replies arrived that did not count.
    """

    transaction: int
    key: str
    round: RoundKind
    replied: Sequence[int]
    quorum: int
    outcome: Outcome | None
    same: int = 0
    has_discarded: bool = False

    @property
    def _clause(self) -> str:
        replied = len(self.replied)
        replicas = len(self.peers)
        has_too_few = self.outcome is not None and replied < min(self.quorum, replicas)
        share = _share(replied, replicas)
        if has_too_few and replied:
            share = f"only {share}"

        did = {
            "query": "replied",
            "write": "confirmed the new copy",
            "repair": "confirmed the newest copy",
        }[self.round]
        if self.has_discarded:
            did = "gave a reply that counted towards the quorum"
        elif self.outcome is None:
            did += " so far"
        elif has_too_few and self.outcome == "success":
            did += " by then"  # The coordinator did not wait, so no replica was late.
        elif has_too_few:
            did += " in time"

        name = "query" if self.round == "query" else "write"
        yet = "but" if replied == replicas and replicas < self.quorum else "and"
        return f"in the {name} round, {share} {did}, {yet} the quorum is {self.quorum}"

    @property
    def text(self) -> str:
        clause = self._clause
        when = f"at tick {self.tick}"
        if self.outcome is None:
            return f"The operation is still running: {clause}."
        if self.outcome == "failure":  # Only a buggy store fails without a quorum.
            return (
                f"The operation had no quorum by tick {self.tick}: {clause}. It should have "
                "timed out, but the store reported that it had failed."
            )
        # Only a buggy store succeeds without a quorum.
        if self.outcome == "success" and len(self.replied) < self.quorum:
            return (
                f"The operation had no quorum by tick {self.tick}: {clause}. But the store "
                "reported that the operation had succeeded."
            )
        if self.same:
            same = _share(self.same, len(self.peers))
            clause = f"{same} replied with the same copy, and the quorum is {self.quorum}"
        if self.outcome == "success":
            repair = "the newest copy needed a repair: " if self.round == "repair" else ""
            return f"{capitalize(repair + clause)}. The operation succeeded {when}."
        return f"{capitalize(clause)}. The operation timed out {when}."


def _share(replicas: int, of: int) -> str:
    if replicas == of:
        return {1: "the only replica", 2: "both replicas"}.get(of, f"all {of} replicas")
    return f"{replicas} of {of} replicas" if replicas else "no replica"


class RefusalDecided(Fact, frozen=True):
    """States that the store refused an operation, such as a read of a key that does not exist.

    `state` is what the replicas reported: the key is "absent", "exists" already, or "differs" from
    the expected value. `writer` is the operation that caused this, or 0 if none is known.
    """

    transaction: int
    key: str
    state: KeyState
    writer: int = 0

    @property
    def text(self) -> str:
        state = {"absent": "did not exist", "exists": "existed", "differs": "had another value"}
        if not self.writer:
            why = f"a quorum of replies showed that key {self.key} {state[self.state]}"
        elif self.state == "absent":
            why = f"operation {self.writer} had deleted key {self.key}"
        else:
            why = f"key {self.key} {state[self.state]} after operation {self.writer}"
        return f"The operation failed at tick {self.tick}: {why}."


class NoTimeLeft(Fact, frozen=True):
    """States that an operation timed out because its last request to the replicas began too late.

    That was `took` ticks after the operation's start. `is_first_write` is true if the request was
    the write that follows reading the replicas' values. Otherwise it was a retry.
    """

    transaction: int
    took: int
    is_first_write: bool

    @property
    def text(self) -> str:
        late = (
            f"After {self.took} ticks, a round had to begin again. There was not enough time left "
            "to finish it within OPERATION_TIMEOUT"
        )
        if self.is_first_write:
            late = f"The query round took {self.took} ticks, which left no time for the write round"
        return f"{late}. The operation timed out at tick {self.tick}."


class OperationSlow(Fact, frozen=True):
    """An operation needed `took` ticks, which is more than the `usual` number."""

    transaction: int
    took: int
    usual: int

    @property
    def text(self) -> str:
        return f"The operation took {self.took} ticks instead of the usual {self.usual}."


class WriteState(Fact, frozen=True):
    """Whether a write that did not succeed can still take effect, as of the tick it ended.

    `peers` are the peers that stored it.
    """

    transaction: int
    state: Literal["unsent", "stored", "replaced", "in-flight", "unstored"]

    @property
    def text(self) -> str:
        return {
            "unsent": "Nothing was written.",
            "stored": f"{self.who} stored the write. It may still take effect.",
            "replaced": f"{self.who} stored the write, but no peer has it any more.",
            "in-flight": (
                "No peer had stored the write yet, but it was on its way. It may still take effect."
            ),
            "unstored": "No peer had stored the write.",
        }[self.state]


class ReplicasEmpty(Fact, frozen=True):
    """Replicas had no copy of `key`, although it had been written.

    `holders` are the peers that did have a value. `started` is the tick in which the replicas
    started with empty memory, if that was after the key was first stored.
    """

    key: str
    holders: tuple[int, ...]
    started: int | None = None

    @property
    def text(self) -> str:
        why = "no live peer had the key any more"
        if self.holders:
            why = f"{peer_list(self.holders)} had not sent a copy of the key yet"
        if self.started is not None:
            it = verb(len(self.peers), "it", "they")
            why = f"{it} had started with empty memory at tick {self.started}, and {why}"
        return f"{self.who} had no copy: {why}."


class StoreWaits(Fact, frozen=True):
    """States that the store does not answer because it is waiting for `peers`.

    `statement` describes the wait, and `advice` says how to end it. `goes_on` is the tick in which
    the store stops waiting by itself, or None if it never does.
    """

    statement: str
    advice: str
    goes_on: int | None = None

    @property
    def text(self) -> str:
        return f"{self.statement} {self.advice}"


class WriteStored(Fact, frozen=True):
    """States that `peers` stored the value that the operation `transaction` wrote.

    `quorums` is empty unless a later operation could miss the write because the quorums are too
    small to overlap. It then holds the quorum sizes of the write and of that operation.
    """

    transaction: int
    key: str
    value: str | None
    quorums: Sequence[int] = ()

    @property
    def text(self) -> str:
        text = f"Operation {self.transaction} wrote {name_copy(self.value)} to "
        text += f"{peer_list(self.peers)}."
        if self.quorums:
            text += (
                f" The quorum sizes are {join_words(self.quorums)}. Two such quorums do not "
                "always have a replica in common."
            )
        return text


class WriteMissed(Fact, frozen=True):
    """States that the replicas in `peers` had not stored the write `transaction` by tick `until`.

    `tick` is the tick in which the write was sent. If `why` is "not-sent", `replicas` are the other
    peers to which `coordinator` sent it instead.
    """

    transaction: int
    key: str
    value: str | None
    until: int
    why: Literal["not-sent", "not-yet", "network", "down", "ignored"]
    coordinator: int = 0
    replicas: tuple[int, ...] = ()
    fates: Fates | None = None

    @property
    def text(self) -> str:
        name = name_copy(self.value)
        if self.why == "not-sent":
            return (
                f"Peer {self.coordinator} did not send {name} to {peer_set(self.peers)}. According "
                f"to its member list, the key belonged to {peer_set(self.replicas)}."
            )
        did = {
            "not-yet": f"did not have {name} yet at tick {self.until}",
            "network": f"missed {name}: {self.fates.clause if self.fates else ''}",
            "down": f"{verb(len(self.peers), 'was', 'were')} down, and missed {name}",
            "ignored": f"received {name}, but did not store it",
        }
        return f"{self.who} {did[self.why]}."


class WriteLost(Fact, frozen=True):
    """States that `peers` lost their copy of `key`, which had this `value`.

    If `how` is "higher" or "lower", a newer or older version overwrote it with the value `by`.
    """

    key: str
    value: str | None
    how: Literal["crashed", "left", "dropped", "higher", "lower"]
    by: str | None = None

    @property
    def text(self) -> str:
        name = name_copy(self.value)
        did = {
            "crashed": f"crashed while holding {name}",
            "left": f"left the group while holding {name}",
            "dropped": f"handed the key over and dropped {name}",
        }.get(
            self.how, f"replaced {name} with {name_copy(self.by)}, which had a {self.how} version,"
        )
        return f"{self.who} {did} at tick {self.tick}."


class HoldersUnlisted(Fact, frozen=True):
    """The coordinator's member list had none of the `holders`, the peers that had `value`.

    `down` lists the holders that had crashed and had the value only on their disks.
    """

    key: str
    value: str | None
    holders: Sequence[int]
    down: Sequence[int]

    @property
    def text(self) -> str:
        disks = verb(len(self.down), " on its disk", " on their disks")
        where = disks if self.down == self.holders else ""
        return (
            f"Only {peer_set(self.holders)} had {name_copy(self.value)}{where}. But "
            f"{peer_list(self.peers)} had continued without {peer_set(self.holders)}. The "
            "store does not wait for peers that it considers dead."
        )


class CopyObtained(Fact, frozen=True):
    """Peers got `value` for `key` by a write, a repair or stabilisation, or from their disks.

    `source` is the peer that they copied it from, and `writer` is the operation that wrote it. Each
    is 0 if it does not apply or is not known.
    """

    key: str
    value: str | None
    cause: Literal["write", "repair", "stabilisation", "disk"]
    source: int = 0
    writer: int = 0

    @property
    def text(self) -> str:
        name = name_copy(self.value)
        how = {
            "disk": "from disk",
            "write": f"from operation {self.writer}",
            "repair": "through a repair",
            "stabilisation": "through stabilisation",
        }[self.cause]
        did = f"copied {name} from peer {self.source}" if self.source else f"got {name} {how}"
        return f"{self.who} {did} at tick {self.tick}."


class CopyRepaired(Fact, frozen=True):
    """States that a peer wrote an existing `value` of `key` again, with a new version (a repair).

    A repair makes a quorum hold the value. It can override a write that had reserved the key.

    Attributes:
        repairer: The number of the operation that needed the repair. None if a replica began it.
        promised_to: The number of the overridden write, or None if it is not known.
        promised_outcome: How that write had ended by then, or None if it had not ended.
    """

    key: str
    value: str | None
    repairer: int | None = None
    repairer_kind: str = ""
    promised_to: int | None = None
    promised_kind: str = ""
    promised_outcome: Outcome | None = None

    @property
    def text(self) -> str:
        repair = "a repair that no client asked for"
        if self.repairer:
            repair = f"a repair for operation {self.repairer} ({self.repairer_kind} {self.key})"
        text = f"{self.who} gave {name_copy(self.value)} a new version, in {repair}."
        if not self.promised_to:
            return text
        ends = {"failure": ", refused", "timeout": ", timed out"}
        end = ends.get(self.promised_outcome or "", "")
        return (
            f"{text} Operation {self.promised_to} ({self.promised_kind} {self.key}{end}) had "
            "reserved the key. The repair overrode that reservation."
        )


class DecidedEarly(Fact, frozen=True):
    """The coordinator decided with fewer replies than a quorum. Only a buggy store does that."""

    transaction: int
    replies: int
    quorum: int

    @property
    def text(self) -> str:
        return (
            f"{self.who} decided the outcome with only {self.replies} of the {self.quorum} "
            "replies that it needed."
        )
