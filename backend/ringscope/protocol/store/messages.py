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
    """Return the version for a *repair*, which writes an existing value again.

    The version is just greater than `above`, and so less than that of any later write. If it came
    from a clock, the old value could replace a write made on the other side of a partition.

    Args:
        above: The greatest version that the replicas have stored or promised.
        now: The current tick, which keeps repairs of different ticks apart.
        repairer: A number that keeps repairs of the same tick apart. An operation passes its
            transaction, and a replica that repairs by itself passes its negated peer number.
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
        newest: The greatest version promised to any writer. Deletions older than this are rejected.
        exclusive: The greatest version promised to a writer that allows no concurrent write, such
            as a create or a delete. All copies older than this are rejected.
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
    """What a peer last knew about the group. After an outage, it shows which peers served last.

    Attributes:
        tick: The last tick in which the peer had `ring`.
        ring: The last ring that the peer had as an accepted member of the group.
        met: For each other peer, the last tick in which this peer handed ranges over to it.
        whole_at: The last tick in which the peer served all its ranges of the ring.
        is_wiped: Whether the peer has lost its disk, and has not served all its ranges since.
    """

    tick: int = -1
    ring: Ring | None = None
    met: Mapping[int, int] = {}
    whole_at: int = -1
    is_wiped: bool = False


class SavedView(GroupView, frozen=True, gc=False):
    """A `GroupView` with terms, as a peer keeps it on its disk.

    A new *term* begins whenever the group resumes without some missing peers.

    Attributes:
        term: The latest term that the peer has received.
        ring_term: The term in which the peer had `ring`.
        is_witness: Whether the group has accepted the peer since it was put into service or lost
            its disk. The initial peers count as accepted from the start.
    """

    term: int = 0
    ring_term: int = 0
    is_witness: bool = True


class QueryRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The first message of an operation: the coordinator requests a replica's copy of the key.

    Attributes:
        value: The value to write, if any.
        version: The version that the new copy gets if the operation writes.
        replicas: All receivers of this query.
        deadline: The tick in which the operation times out.
        repairs: Whether this is a repair, which writes the newest value again with a new version.
        operands: Further arguments of the operation. See `ClientOperation.operands`.
        settles: Whether a replica started this repair without a client. `transaction` then belongs
            to the write that made the copy.
        insists: Whether the replica must stop reserving the key for older writers.
        needs_promise: Whether the replica must promise to accept the write even if its own copy
            forbids it. The coordinator sets this after it has seen a copy that allows the write.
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
        does: The kind of the client's write, or None if an existing value is written again.
        voters: The replicas that promised to accept this version, with their incarnations. It is
            empty if an existing copy is written back with its old version.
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

    A replica may *promise* a writer to reject all copies that are older than the writer's version.

    Attributes:
        asked: The version of the request. If the request came too late, it is the newer version
            that the replica has stored or promised. See also `declining`.
        copy: The replica's copy, or None if it has none.
        replicas: The replicas of the key according to the sender, with their incarnations.
        is_contested: Whether `copy` was stored despite a promise to reject it. It then does not
            count towards a quorum.
        is_superseded: Whether the replica had already promised a version newer than `copy`.
        promise: That earlier promise, or None if there is none or it was given to this same query.
        is_promise: Whether this reply gives a promise to the query.
        is_preempted: Whether the request came too late, so that `asked` is a newer version.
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
        """Whether the replica refused to let the coordinator write the newest value again.

        The replica signals this with a special version in `asked` (see `declining`). The result is
        meaningful only if `asked` is newer than the version of the request.
        """
        return self.asked[TRANSACTION] == NO_TRANSACTION


def declining(repair: Version) -> Version:
    """Return the version for `Reply.asked` that means "I decline the repair with this version".

    A repair writes an existing value again. The result is newer than `repair`, so it cannot be
    mistaken for consent. It has no transaction, so it cannot be mistaken for a rival writer.
    """
    return repair[TIME] + 1, NO_TRANSACTION, 0


class Digest(msgspec.Struct, frozen=True, gc=False):
    """A hash of the sender's copies for one replica set, which the receiver compares with its own.

    Attributes:
        until: The last tick whose writes are included.
        is_reply: Whether the digests are already known to differ. The receiver then offers its
            copies without comparing.
        confirm: Whether the receiver must reply even if the digests are equal. Only version 6 of
            the protocol sets this.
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

    The reply echoes `round`, so that the sender can ignore replies to outdated offers.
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
        term: The tick in which the sender's group last resumed without missing peers, or 0. A
            receiver with a later term replies with a `TermNotice`.
        is_poll: Whether a receiver that is still recovering from an outage should stay silent. The
            sender already has its earlier reply.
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
    """An old replica's data (copies and promises) for the ranges that a new replica requested.

    Attributes:
        ranges: The requested ranges for which both peers compute the same replicas.
        served: The part of `ranges` that the sender serves.
        displaced: Former replicas that may still serve some of `ranges`, each with its part.
        knows_more: Whether the sender lists members that the receiver does not.
        saved: The sender's last view of the group, or None if it is an accepted member.
        contested: The keys whose copies the sender stored despite a promise to reject them.
            Protocol versions before 11 leave it unset.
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
        """Whether this reply lets a peer that has joined or restarted become an accepted member.

        The sender must be an accepted member itself. In addition, one of these must hold, so that
        the receiver misses no holder of the data:

        - The sender serves some of the ranges.
        - The receiver lists every member that the sender lists.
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
