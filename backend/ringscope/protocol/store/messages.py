"""The messages between the peers of the store, and the values that they carry.

Messages are immutable. Their `kind`, `keys` and `transaction` implement `emulnet.message.Message`.
Fields that were added after rules 6 have defaults, which are left out of the state hash so that the
hashes of stored runs stay the same.
"""

from collections.abc import Callable, Mapping
from typing import ClassVar, Final, NamedTuple, TypeAlias, cast

import msgspec

from ringscope.actions.operations import OPERATIONS, ClientOperation, OperationKind
from ringscope.emulnet.message import Envelope
from ringscope.protocol.ranges import Ranges
from ringscope.protocol.ring import Ring, listed_peers

#: A tuple (time, transaction, author) that orders all writes of a key. The greatest is the newest.
#: The time comes from the coordinator's clock, unless the coordinator has seen a later time. The
#: author is the coordinator, or the number of a repair (see `make_repair_version`).
Version: TypeAlias = tuple[int, int, int]
#: The indexes of a `Version`. A named tuple would be several times slower to create.
TIME: Final = 0
TRANSACTION: Final = 1
AUTHOR: Final = 2
#: How many repair numbers are reserved for each tick. They are all greater than any peer number.
REPAIRS_PER_TICK: Final = 1 << 28
#: Transactions are numbered from 1, so a version with this number belongs to no writer.
NO_TRANSACTION: Final = 0
#: Older than every version, whatever a clock shows.
NO_VERSION: Version = (-(1 << 62), NO_TRANSACTION, 0)
#: Maps each peer to its incarnation, a number that grows when it restarts. See `HandOver`.
Incarnations: TypeAlias = Mapping[int, int]


def make_repair_version(above: Version, now: int, repairer: int) -> Version:
    """Return a version for a repair: greater than `above`, but less than that of any later write.

    A repair stores an old value again. If its time came from a clock, that value could replace a
    write that the repair cannot see, because it was confirmed on the other side of a partition.

    Args:
        above: The greatest version that the replicas have stored or promised.
        now: The tick, which makes the version differ from those of earlier repairs.
        repairer: The transaction of the operation that repairs, or minus the number of the replica
            that repairs by itself. It makes the version differ from others of this tick.
    """
    return above[TIME], above[TRANSACTION], (now + 2) * REPAIRS_PER_TICK + repairer


def is_repair_version(version: Version) -> bool:
    """Return whether `version` was made by `make_repair_version`."""
    return version[AUTHOR] > REPAIRS_PER_TICK


def get_repair_tick(version: Version) -> int:
    """Return the tick in which `make_repair_version` made `version`."""
    return round(version[AUTHOR] / REPAIRS_PER_TICK) - 2


class Copy(msgspec.Struct, frozen=True, gc=False):
    """One peer's version and value of a key. A `value` of None marks a deleted key (tombstone)."""

    version: Version
    value: str | None


class Promise(msgspec.Struct, frozen=True, gc=False):
    """A replica's promise to writers that it will not confirm older copies of a key.

    Attributes:
        newest: The greatest version promised to any writer. Older tombstones are rejected.
        exclusive: The greatest version promised to an exclusive writer, such as a create, a delete
            or a repair. All older copies are rejected.
    """

    newest: Version = NO_VERSION
    exclusive: Version = NO_VERSION

    def rejects(self, copy: Copy) -> bool:
        """Return whether this promise forbids a replica to confirm `copy`.

        A non-exclusive writer, such as an update, relies only on the existence of the key. So a
        promise to such a writer rejects only tombstones.
        """
        return copy.version < (self.newest if copy.value is None else self.exclusive)


class SavedMembers(NamedTuple):
    """The member list that a peer had when it went down in `tick`.

    `bits` has one bit per peer. It is compact because thousands of peers may crash at once.
    """

    tick: int = -1
    bits: bytes = b""

    @property
    def members(self) -> list[int]:
        """The peers on the list."""
        return listed_peers(self.bits)


class GroupView(msgspec.Struct, frozen=True, gc=False):
    """A peer's last view of the group, which `recovery` uses to decide who served last.

    Attributes:
        tick: The last tick in which the peer had `ring`.
        ring: The last ring that the peer had as an admitted member of the group.
        met: For each other peer, the tick of the last hand-over to that peer.
        whole_at: The last tick in which the peer served all its ranges.
        is_wiped: Whether the peer has lost its disk, and has not served all its ranges since.
    """

    tick: int = -1
    ring: Ring | None = None
    met: Mapping[int, int] = {}
    whole_at: int = -1
    is_wiped: bool = False


class SavedView(GroupView, frozen=True, gc=False):
    """A `GroupView` with terms, as a peer keeps it on its disk. `recovery` explains terms.

    Attributes:
        term: The latest term that the peer has received.
        ring_term: The term in which the peer had `ring`.
        is_witness: Whether the peer has been in the group, with this disk, since it was put on the
            roster. This is true for the initial peers, and for any other peer once it is admitted.
    """

    term: int = 0
    ring_term: int = 0
    is_witness: bool = True


class QueryRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The first message of an operation: the coordinator requests a replica's copy of the key.

    Attributes:
        value: The `result` of the `ClientOperation`, which is the value to write.
        version: The version that the new copy gets if the operation writes.
        replicas: All receivers of this query.
        deadline: The tick in which the operation times out.
        repairs: Whether the newest value will be written again, because no quorum has confirmed it.
        operands: The `operands` of the `ClientOperation`.
        settles: Whether a replica started this repair without a client. `transaction` is then that
            of the write that left the copy.
        insists: Whether the query is repeated to end the leases of older writers.
        needs_promise: Whether the replica must give a promise even if its own copy does not allow
            the write. The coordinator sets this after it has seen a copy that does.
    """

    kind: OperationKind
    transaction: int
    key: str
    value: str | None
    version: Version
    replicas: tuple[int, ...]
    deadline: int = 0
    repairs: bool = False
    operands: tuple[str, ...] = ()
    settles: bool = False
    insists: bool = False
    needs_promise: bool = False

    @classmethod
    def of(cls, action: ClientOperation, version: Version) -> "QueryRequest":
        """Return the query for `action`. The coordinator fills in `replicas` and `deadline`."""
        transaction, value, operands = version[TRANSACTION], action.result, action.operands
        # The kind may also be that of a workload, but only users' nodes receive those.
        kind = cast(OperationKind, action.kind)
        return cls(kind, transaction, action.key, value, version, (), operands=operands)

    @property
    def exclusive(self) -> bool:
        """Whether no other write may come between this query and its write.

        This is true for creates, deletes and repairs, but not for plain updates.
        """
        return self.repairs or OPERATIONS[self.kind].is_exclusive

    @property
    def keys(self) -> tuple[str, ...]:
        return (self.key,)


class WriteRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The second message of an operation: the coordinator sends a replica a copy to store.

    Attributes:
        does: The kind of the client's write, or None for a write-back or a repair.
        voters: The replicas whose promises the write relies on. It is empty for a write-back.
    """

    kind: ClassVar = "write"
    transaction: int
    key: str
    copy: Copy
    does: OperationKind | None
    voters: Incarnations = {}

    @property
    def keys(self) -> tuple[str, ...]:
        return (self.key,)


class Reply(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A replica's reply to a `QueryRequest` or a `WriteRequest`.

    Attributes:
        asked: The version of the request. If the request came too late, it is the newer version
            that the replica has stored or promised. See also `declining`.
        copy: The replica's copy, or None if it has none.
        replicas: The replicas of the key according to the sender, with their incarnations.
        is_contested: Whether the copy was stored although a promise rejects it. It then does not
            count towards a quorum.
        is_superseded: Whether the replica had promised a version newer than its copy.
        promise: That promise, unless it was given to this same query.
        is_promise: Whether the replica has given a promise to this query.
        is_preempted: Whether `asked` is a newer version that the replica has stored or promised, as
            opposed to the echo of a request from another round.
    """

    kind: ClassVar = "reply"
    keys: ClassVar[tuple[str, ...]] = ()
    transaction: int
    asked: Version
    copy: Copy | None
    replicas: Incarnations = {}
    is_contested: bool = False
    is_superseded: bool = False
    promise: Promise | None = None
    is_promise: bool = False
    is_preempted: bool = False

    @property
    def declines_repair(self) -> bool:
        """Whether the replica declined a repair, which it signals with a special `asked` version.

        This is meaningful only if `asked` is newer than the request. See `declining`.
        """
        return self.asked[TRANSACTION] == NO_TRANSACTION


def declining(repair: Version) -> Version:
    """Return the special version that a replica puts in `Reply.asked` to decline `repair`.

    It is newer than the repair, so the coordinator does not mistake it for a promise. It belongs to
    no writer, so the coordinator does not treat it as a preemption, and continues without
    repairing.
    """
    return repair[TIME] + 1, NO_TRANSACTION, 0


class Digest(msgspec.Struct, frozen=True, gc=False):
    """A hash of the sender's copies for one replica set, which the receiver compares with its own.

    Attributes:
        until: The last tick whose writes are included.
        is_reply: Whether the digests are already known to differ. The receiver then offers its
            copies without comparing.
        confirm: Whether the receiver must reply even if the digests are equal (rules 6 only).
    """

    kind: ClassVar = "digest"
    keys: ClassVar[tuple[str, ...]] = ()
    transaction: ClassVar = 0
    replicas: tuple[int, ...]
    value: int
    until: int
    is_reply: bool = False
    confirm: bool = False


class Offer(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The sender's versions of some keys, so that the receiver can request the copies it lacks.

    `round` is the sender's `Stabiliser.round`, which the reply echoes.
    """

    kind: ClassVar = "offer"
    transaction: ClassVar = 0
    versions: tuple[tuple[str, Version], ...]
    round: int = 0

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple(key for key, _ in self.versions)


class OfferReply(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The reply to an `Offer` or a `Transfer`.

    Attributes:
        held: The keys that the sender has in at least the offered version, with its versions.
        wanted: The keys whose copies the sender requests.
    """

    kind: ClassVar = "answer"
    transaction: ClassVar = 0
    held: tuple[tuple[str, Version], ...]
    wanted: tuple[str, ...]
    round: int = 0

    @property
    def keys(self) -> tuple[str, ...]:
        return (*(key for key, _ in self.held), *self.wanted)


class Transfer(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The copies that the receiver has requested in an `OfferReply`."""

    kind: ClassVar = "transfer"
    transaction: ClassVar = 0
    copies: tuple[tuple[str, Copy], ...]
    round: int = 0

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple(key for key, _ in self.copies)


class HandOverRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """A new replica's request for all data in `ranges`, sent to a peer that may have served them.

    Attributes:
        round: The tick in which the sender's round of requests began. The reply echoes it.
        ring: The sender's ring.
        term: The sender's term. A receiver in a later term sends a `TermNotice` instead.
        is_poll: Whether only a receiver that is admitted to the group should reply. The sender
            already has an earlier reply.
    """

    kind: ClassVar = "hand-over-request"
    keys: ClassVar[tuple[str, ...]] = ()
    transaction: ClassVar = 0
    round: int
    incarnation: int
    ranges: Ranges
    ring: Ring
    term: int = 0
    is_poll: bool = False


class HandOverReply(msgspec.Struct, frozen=True, gc=False):
    """All copies and promises that an old replica has in the ranges that it hands over.

    Attributes:
        ranges: The requested ranges on whose replica sets both peers agree.
        served: The part of `ranges` that the sender serves.
        displaced: Former replicas that may still serve a part of `ranges`, with that part.
        knows_more: Whether the sender lists members that the receiver does not.
        saved: The sender's last view of the group, or None if it is admitted to the group.
        contested: The keys whose copies are contested at the sender. It is unset before rules 11.
    """

    kind: ClassVar = "hand-over"
    transaction: ClassVar = 0
    round: int
    incarnation: int
    ranges: Ranges
    served: Ranges
    displaced: Mapping[int, Ranges]
    knows_more: bool
    saved: GroupView | SavedMembers | None
    copies: tuple[tuple[str, Copy], ...] = ()
    promises: tuple[tuple[str, Promise], ...] = ()
    contested: tuple[str, ...] | msgspec.UnsetType = msgspec.UNSET

    @property
    def is_of_sponsor(self) -> bool:
        """Whether this reply admits the receiver to the group.

        The sender must be admitted itself. It must also serve some of the ranges, or list no member
        that the receiver lacks. Otherwise the receiver could miss a holder of the data.
        """
        return self.saved is None and (bool(self.served) or not self.knows_more)

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple(key for key, _ in self.copies)


class TermNotice(msgspec.Struct, frozen=True, gc=False):
    """Announces the sender's term to a peer that may be in an earlier one.

    A new term begins when the group resumes without some missing peers. See `recovery`.
    """

    kind: ClassVar = "term"
    keys: ClassVar[tuple[str, ...]] = ()
    transaction: ClassVar = 0
    term: int
    wants_reply: bool = False


class Relay(msgspec.Struct, frozen=True, gc=False):
    """A hand-over message that a third peer forwards from `source` to `target`."""

    kind: ClassVar = "relay"
    transaction: ClassVar = 0
    source: int
    target: int
    message: HandOverRequest | HandOverReply | TermNotice

    @property
    def keys(self) -> tuple[str, ...]:
        return self.message.keys

    @property
    def copies(self) -> tuple[tuple[str, Copy], ...]:
        return self.message.copies if isinstance(self.message, HandOverReply) else ()


class LeaveTransfer(msgspec.Struct, frozen=True, gc=False):
    """Copies that a leaving peer sends to a replica that stays.

    Attributes:
        since: The tick in which the sender began to leave. The reply echoes it.
        group: The sender's member list. It is empty if the sender is not admitted to the group.
    """

    kind: ClassVar = "leave-transfer"
    transaction: ClassVar = 0
    since: int
    group: tuple[int, ...]
    copies: tuple[tuple[str, Copy], ...]

    @property
    def keys(self) -> tuple[str, ...]:
        return tuple(key for key, _ in self.copies)


class LeaveReply(msgspec.Struct, frozen=True, gc=False):
    """Confirms the `keys` of a `LeaveTransfer`. They are empty if the sender is leaving too."""

    kind: ClassVar = "leave-reply"
    transaction: ClassVar = 0
    since: int
    keys: tuple[str, ...]
    is_leaving: bool = False


StoreMessage: TypeAlias = (
    QueryRequest | WriteRequest | Reply | Digest | Offer | OfferReply | Transfer
    | HandOverRequest | HandOverReply | TermNotice | Relay | LeaveTransfer | LeaveReply
)  # fmt: skip
StoreEnvelope: TypeAlias = Envelope[StoreMessage]
#: Sends a message to the peer with this number.
SendMessage: TypeAlias = Callable[[int, StoreMessage], None]
#: An alias for code written against release 0.9.
Logbook = GroupView
