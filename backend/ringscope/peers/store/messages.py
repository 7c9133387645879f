"""The messages between the peers of the store, and the values that they carry.

Messages are immutable. Their `kind`, `keys` and `transaction` implement `emulnet.message.Message`.
A new field needs a default. Defaults are left out when the simulation's state is hashed, so the
hashes of stored runs stay the same.
"""

from collections.abc import Callable, Mapping
from typing import ClassVar, Final, NamedTuple, cast

import msgspec

from ringscope.actions.operations import OPERATIONS, ClientOperation, OperationKind
from ringscope.emulnet.message import Envelope
from ringscope.peers.ranges import Ranges
from ringscope.peers.ring import Ring, listed_peers

#: A tuple (time, transaction, author) that orders all writes of a key. The greatest is the newest.
#: The time comes from the coordinator's clock, unless the coordinator has seen a later time. The
#: author is the coordinator, or the number of a repair (see `make_repair_version`).
type Version = tuple[int, int, int]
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
type Incarnations = Mapping[int, int]


def make_repair_version(above: Version, now: int, repairer: int) -> Version:
    """Return a version just above `above`, for a *repair*, which rewrites an existing value.

    We avoid using the current time as the timestamp. With it, the old value could overwrite a newer
    write from the other side of a partition.

    Args:
        above: The greatest version that the replicas have reported.
        now: The current tick, which keeps repairs of different ticks apart.
        repairer: A number that keeps repairs of the same tick apart. An operation passes its
            transaction, and a replica that repairs by itself passes its negated peer number.
    """
    return above[TIME], above[TRANSACTION], (now + 2) * REPAIRS_PER_TICK + repairer


def is_repair_version(version: Version) -> bool:
    """Return whether `version` belongs to a rewrite of an old value, not to a client's write."""
    return version[AUTHOR] > REPAIRS_PER_TICK


def get_repair_tick(version: Version) -> int:
    """Return the tick in which `make_repair_version` made `version`."""
    return round(version[AUTHOR] / REPAIRS_PER_TICK) - 2


class Copy(msgspec.Struct, frozen=True, gc=False):
    """One peer's version and value of a key. A `value` of None marks a deleted key (tombstone)."""

    version: Version
    value: str | None


class Promise(msgspec.Struct, frozen=True, gc=False):
    """The minimum versions that a replica still accepts for one key, like a promise in Paxos.

    Answering a writer raises them, so that no older write can change what that writer has seen.

    Attributes:
        newest: The minimum for deletions. Any writer raises it, as even an update needs the key.
        exclusive: The minimum for values. Creates, deletes and repairs raise it, but not updates.
    """

    newest: Version = NO_VERSION
    exclusive: Version = NO_VERSION

    def rejects(self, copy: Copy) -> bool:
        """Return whether `copy` is too old for the replica to accept.

        A deletion is compared with `newest`, and a value with `exclusive`.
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
    """What a peer last knew about the group. After an outage, it shows which peers ran last.

    Attributes:
        ring: The peer's last ring while it was a full member of the group, or None.
        tick: The last tick in which that ring was in use.
        met: The last tick in which this peer sent its data to each new replica, by peer.
        whole_at: The last tick in which the peer could answer requests for all its keys.
        is_wiped: Whether the peer has lost its disk, and has not fetched all its data again.
        term: The latest term that the peer has heard of. A *term* is like an epoch. One begins when
            the group gives up waiting for missing peers.
        ring_term: The term in which `ring` was in use.
        is_witness: False for a peer that is newly added or has lost its disk, until the group
            admits it.
    """

    tick: int = -1
    ring: Ring | None = None
    met: Mapping[int, int] = {}
    whole_at: int = -1
    is_wiped: bool = False
    term: int = 0
    ring_term: int = 0
    is_witness: bool = True


class QueryRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The first message of an operation: the coordinator requests a replica's copy of the key.

    For a write, the replica usually also *promises* to reject older writes, and briefly makes other
    writers wait.

    Attributes:
        transaction: The number of the operation.
        value: The value to write, if any.
        version: The version that the new copy gets if the operation writes.
        replicas: All receivers of this query.
        deadline: The tick in which the operation times out.
        repairs: Whether this is a repair, which writes the newest value again with a new version.
        operands: Further arguments of the operation. See `ClientOperation.operands`.
        settles: Whether a replica started this repair without a client. `transaction` then belongs
            to the write that made the copy.
        insists: Whether this writer goes ahead of older writers, instead of waiting for them.
        needs_promise: Whether to promise even if the operation would fail on the replica's copy.
            The coordinator sets this if the newest copy allows the operation.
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
        """Return the first message to the replicas for `action`. A write will get `version`.

        The coordinator fills in `replicas` and `deadline`.
        """
        transaction = version[TRANSACTION]
        value = action.result
        operands = action.operands
        # The kind may also be that of a workload, but only users' nodes receive those.
        kind = cast(OperationKind, action.kind)
        return cls(kind, transaction, action.key, value, version, (), operands=operands)

    @property
    def exclusive(self) -> bool:
        """Whether no other write may happen between reading the key and writing it.

        This holds for creates, deletes and rewrites of the current value, but not for updates.
        """
        return self.repairs or OPERATIONS[self.kind].is_exclusive

    @property
    def keys(self) -> tuple[str, ...]:
        return (self.key,)


class WriteRequest(msgspec.Struct, frozen=True, gc=False, omit_defaults=True):
    """The second message of an operation: the coordinator sends a replica a copy to store.

    Attributes:
        does: The client's operation, such as "update". None if this only spreads an existing value.
        voters: The replicas that agreed to accept this version, each with a number that grows when
            it restarts. It is empty if the version is not new.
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

    A replica may *promise* a writer to reject writes that are older than that writer's.

    Attributes:
        asked: Normally the version of the request. See also `is_preempted` and `declines_repair`.
        copy: The replica's copy, or None if it has none.
        replicas: The key's replicas as the sender sees them, with numbers that reveal restarts.
        is_contested: Whether `copy` arrived after a promise had ruled it out. It then does not
            count towards a quorum.
        is_superseded: Whether the replica was already expecting a write that is newer than `copy`.
        promise: The promise to that expected write. None if there is none, or it is this request's.
        is_promise: Whether the replica gives a new promise with this reply.
        is_preempted: Whether the request was refused because its version is too old. `asked` is
            then the newer version that the replica has stored or promised.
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
        """Whether the replica refused a request to rewrite the key's current value.

        The result is meaningful only if the reply's `asked` is newer than that request's version.
        """
        return self.asked[TRANSACTION] == NO_TRANSACTION


def declining(repair: Version) -> Version:
    """Return the marker that a replica puts in `Reply.asked` to refuse to rewrite a value.

    `repair` is the version of the refused request. The marker is newer, but no real write has it.
    """
    return repair[TIME] + 1, NO_TRANSACTION, 0


class Digest(msgspec.Struct, frozen=True, gc=False):
    """A hash of the sender's copies for one replica set, which the receiver compares with its own.

    If the hashes differ, the two peers exchange their versions of these keys.

    Attributes:
        until: The last tick whose writes are included.
        is_reply: True in the answer to a digest that differed. The receiver does not compare again.
        confirm: Always False. It stays because the state hashes of stored runs include it.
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
        held: The keys that are up to date on the replying peer, as (key, its version) pairs.
        wanted: The keys whose copies the replying peer requests.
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
    """A new replica's request for the data in the key `ranges`, sent to a peer that may have it.

    Attributes:
        round: The tick in which the sender's round of requests began. The reply echoes it.
        ring: The sender's ring.
        term: The tick in which the sender's group last gave up waiting for missing peers, or 0. A
            receiver with a later term replies with a `TermNotice`.
        is_poll: Whether the sender only checks if an outage is over. If the receiver is still
            waiting too, it sends no data.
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
    """An old replica's data for the key ranges that a new replica requested.

    Attributes:
        ranges: The requested ranges for which both peers compute the same replicas.
        served: The part of `ranges` for which the sender answers requests.
        displaced: Former replicas that may still answer for some of `ranges`, each with its part.
        knows_more: Whether the sender lists members that the receiver does not.
        saved: If the sender is still waiting to be admitted, what it remembers of the group.
        promises: For each key, the minimum versions that the sender still accepts.
        contested: The keys whose copies arrived with too old a version.
    """

    kind: ClassVar = "hand-over"
    transaction: ClassVar = 0
    round: int
    incarnation: int
    ranges: Ranges
    served: Ranges
    displaced: Mapping[int, Ranges]
    knows_more: bool
    saved: GroupView | None
    copies: tuple[tuple[str, Copy], ...] = ()
    promises: tuple[tuple[str, Promise], ...] = ()
    contested: tuple[str, ...] = ()

    @property
    def is_of_sponsor(self) -> bool:
        """Whether this reply admits a joining or restarted receiver to the group.

        The sender must be admitted itself. The receiver must also be able to find all holders of
        its data. It can if the sender is a working replica of some of that data, and so can name
        the holders, or if the receiver lists every member that the sender lists.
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
    """A message that a third peer forwards from `source` to `target`, to bypass a cut link."""

    kind: ClassVar = "relay"
    transaction: ClassVar = 0
    source: int
    target: int
    message: HandOverRequest | HandOverReply | TermNotice | Transfer

    @property
    def keys(self) -> tuple[str, ...]:
        return self.message.keys

    @property
    def copies(self) -> tuple[tuple[str, Copy], ...]:
        return self.message.copies if isinstance(self.message, HandOverReply | Transfer) else ()


class LeaveTransfer(msgspec.Struct, frozen=True, gc=False):
    """Copies that a leaving peer sends to a replica that stays.

    Attributes:
        since: The tick in which the sender began to leave. The reply echoes it.
        group: The sender's member list. It is empty if the sender is not admitted to the group. The
            receiver ignores it, but the state hashes of stored runs include it.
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
    """Tells a leaving peer which `keys` were received. A peer that is leaving too takes none."""

    kind: ClassVar = "leave-reply"
    transaction: ClassVar = 0
    since: int
    keys: tuple[str, ...]
    is_leaving: bool = False


StoreMessage = (
    QueryRequest | WriteRequest | Reply | Digest | Offer | OfferReply | Transfer
    | HandOverRequest | HandOverReply | TermNotice | Relay | LeaveTransfer | LeaveReply
)  # fmt: skip
type StoreEnvelope = Envelope[StoreMessage]
#: Sends a message to the peer with this number.
type SendMessage = Callable[[int, StoreMessage], None]
