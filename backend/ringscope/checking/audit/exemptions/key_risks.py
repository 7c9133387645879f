"""Find the periods in which no protocol could guarantee correct answers about a key.

The key is then *at risk*, and the peers are not blamed for a wrong answer about it. For example,
all peers that hold the key `tea` are down from tick 46 to 47. A client that waits in those ticks
may get a wrong answer about `tea`. Answers at tick 94, or about other keys, must still be correct.

Each subclass of `KeyRisk` tracks one cause of such periods.
"""

from typing import Any

from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.checking.audit.exemptions.evidence import Group
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
)
from ringscope.peers.store.messages import TIME, Version, get_repair_tick, is_repair_version
from ringscope.simulation.faults.peers import Forget
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.rules import REPAIRS_KEEP_RANK

#: A placeholder that compares as older than every real version.
OLDEST_VERSION: Version = (-1, 0, 0)
KEY_EVENTS = CopyStored, CopyDropped, OperationStarted, OperationEnded


class Copies:
    """Tracks which versions of one key the peers hold, and which the clients have observed.

    Attributes:
        held: The version on each peer that is up.
        disks: The version that each crashed peer held when it crashed.
        seen: The newest version that a client has observed, even if its write was never confirmed.
    """

    def __init__(self) -> None:
        self.held: dict[int, Version] = {}
        self.disks: dict[int, Version] = {}
        # `_crashed` is the newest version that any peer held when it crashed.
        self.seen = self._crashed = OLDEST_VERSION
        self._of_values: dict[str | None, Version] = {}

    @property
    def has_vanished(self) -> bool:
        """Whether the newest version that clients saw is missing because its holders crashed."""
        return max(self.held.values(), default=OLDEST_VERSION) < self.seen <= self._crashed

    def on_event(self, event: AnyEvent) -> None:
        """Update the versions that the peers hold."""
        versions = self._of_values
        match event:
            case CopyStored():
                self.held[event.peer] = event.version
                versions[event.value] = max(event.version, versions.get(event.value, event.version))
            case CopyDropped() | PeerLeft():
                self.held.pop(event.peer, None)
            case PeerFailed() if event.peer in self.held:
                version = self.disks[event.peer] = self.held.pop(event.peer)
                self._crashed = max(self._crashed, version)
            case PeerStarted() if event.peer in self.disks:
                version = self.disks.pop(event.peer)
                if event.keeps_store:
                    self.held[event.peer] = version
            case OperationEnded(outcome="success"):
                self.seen = max(self.seen, versions.get(event.value, OLDEST_VERSION))
            case OperationEnded(outcome="failure"):
                kind = OPERATIONS[event.kind]
                # The operation failed because some value existed.
                if kind.compares or not kind.needs_key:
                    self.seen = max([self.seen, *versions.values()])
                else:  # The operation failed because the key was absent.
                    self.seen = max(self.seen, versions.get(None, OLDEST_VERSION))


class KeyRisk:
    """Base class of observers that find the periods in which wrong answers about `key` are allowed.

    The key is then *at risk*. A period begins with a cause, such as a crash of all replicas. It
    ends when the cause is gone and enough replicas are up to date again.

    If a client used the key in that time, the period lasts until a new write is confirmed. Before
    that write, a read may still contradict an earlier answer.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        self.scenario = scenario
        self.key = key
        self.group = Group(scenario)
        self.copies = Copies()
        kinds: list[Any] = [*self.group.handlers, *KEY_EVENTS]
        self.handlers = dict.fromkeys(kinds, self.on_event)
        self.is_used = False  # Whether any operation on the key has started.
        self._periods: list[tuple[int, int]] = []  # The first and last tick of each past risk.
        self.since: int | None = None  # The first tick of the current risk, if there is one.
        # The tick since which the current risk only waits for a write.
        self._restored_since: int | None = None
        self._needs_write = False
        self._pending: dict[int, OperationStarted] = {}
        self._overlapped: set[int] = set()  # Transactions that overlapped a create or a delete.

    def has_cause(self) -> bool:
        """Return whether a situation that allows wrong answers, such as lost copies, exists now."""
        raise NotImplementedError

    def is_restored(self) -> bool:
        """Return whether a write quorum of replicas has the newest version that clients saw."""
        replicas = self.group.replicas(self.key or "")
        copies = self.copies
        up_to_date = sum(copies.held.get(peer, OLDEST_VERSION) >= copies.seen for peer in replicas)
        return up_to_date >= max(1, min(self.scenario.write_quorum, len(replicas)))

    def since_for(self, asked: int) -> int | None:
        """Return the tick from which a request made at tick `asked` was allowed a wrong answer.

        This is the start of the first such period that lasted until `asked` or later, or None.
        """
        return next((first for first, last in self._periods if last >= asked), self.since)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`, which may begin or end a period in which wrong answers are allowed."""
        self.group.on_event(event)
        if isinstance(event, KEY_EVENTS) and self.key not in (event.key, None):
            return
        self.copies.on_event(event)
        self.observe(event)
        now = event.tick
        written = self._follow_clients(event)
        if self.has_cause():
            if self.since is None:
                self.since = now
            self._restored_since = None
        elif self.since is not None and self._restored_since is None and self.is_restored():
            self._restored_since = now
        if self.since is None:
            return
        if self._restored_since is None:
            self._needs_write |= bool(self._pending)
        elif not self.needs_write() or written > self._restored_since:
            self._periods.append((self.since, now))
            self.forget()

    def observe(self, event: AnyEvent) -> None:
        """Update a subclass's own state from `event`. The base class does nothing here."""

    def needs_write(self) -> bool:
        """Return whether wrong answers about the key stay allowed until a new write succeeds."""
        return self._needs_write

    def forget(self) -> None:
        """Discard the current period in which the key is at risk, as if it had never begun."""
        self.since = None
        self._restored_since = None
        self._needs_write = False

    def _replicas_and_holders(self) -> set[int]:
        return {*self.group.replicas(self.key or ""), *self.copies.held}

    def _follow_clients(self, event: AnyEvent) -> int:
        """Track pending operations. Return the start tick of a write that `event` confirms, or -1.

        A write that ran at the same time as a create or a delete also gives -1. Only a later read
        shows which of the two operations took effect last.
        """
        if isinstance(event, OperationStarted):
            self.is_used = True
            for other in self._pending.values():
                if _is_exclusive(other):
                    self._overlapped.add(event.transaction)
                if _is_exclusive(event):
                    self._overlapped.add(other.transaction)
            self._pending[event.transaction] = event
        elif isinstance(event, OperationEnded):
            start = self._pending.pop(event.transaction)
            replaces = event.outcome == "success" and start.writes and _store_operation_class(start)
            if replaces and start.transaction not in self._overlapped:
                return start.tick
        return -1


def _store_operation_class(operation: OperationStarted) -> type[ClientOperation] | None:
    """Return the class of a built-in operation, such as `Update`, or None for a user-defined one.

    The effect of a user-defined write is unknown: it may add to the value instead of replacing it.
    """
    return None if operation.request else OPERATIONS[operation.kind]


def _is_exclusive(operation: OperationStarted) -> bool:
    meaning = _store_operation_class(operation)
    return meaning is not None and meaning.is_exclusive


class Split(KeyRisk):
    """Finds the periods in which the group is split, so that answers about the key may be wrong.

    Split means that a member has removed a live peer that stores the key, or should store it.
    """

    def has_cause(self) -> bool:
        """Return whether a member has removed a live peer that stores or should store the key."""
        group = self.group
        if not group.is_split:
            return False
        return any(map(group.is_taken_for_dead, self._replicas_and_holders()))

    def observe(self, event: AnyEvent) -> None:
        """Allow wrong answers until the next write, if `event` is a repair that began in a split.

        In a split, live peers have removed each other. One side may miss a delete. Its repair gives
        the deleted value a new version, which can bring the value back even after the split.
        """
        if not isinstance(event, CopyStored) or event.cause != "repair":
            return
        if is_repair_version(event.version):
            began = get_repair_tick(event.version)
        elif self.scenario.rules < REPAIRS_KEEP_RANK:
            began = event.version[TIME]
        else:
            return  # The copy was written back with its old version.
        if self.since is None and self._periods:
            _, last_end = self._periods[-1]
            if began <= last_end:  # The repair began in the last period, which therefore goes on.
                self.since, self._restored_since = self._periods.pop()
        if self.since is None:
            return
        if self._restored_since is None or began <= self._restored_since:
            self._needs_write |= began >= self.since

    def since_for(self, asked: int) -> int | None:
        """Return when the first split (removal of live peers) that lasted until tick `asked` began.

        Returns None if there was none, or if a coordinator used too small a quorum, which is a bug.
        """
        return None if self.group.has_lowered_quorum else super().since_for(asked)


class SecondQuorum(KeyRisk):
    """Finds the periods in which two sides of a cut network can both answer about the key.

    For example, peers 2 and 3 crash, and peer 1 correctly removes them. They restart, but cannot
    reach peer 1. Then the new peer 4 joins peer 1. Now 1 and 4 form one quorum, and 2 and 3 form
    another.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._quorum = min(scenario.read_quorum, scenario.write_quorum)
        self._answerers: set[int] = set()

    def observe(self, event: AnyEvent) -> None:
        """Remember each coordinator that has answered a client about the key."""
        if isinstance(event, OperationEnded) and event.outcome in ("success", "failure"):
            self._answerers.add(event.coordinator)

    def has_cause(self) -> bool:
        """Return whether a cut-off peer can form a second quorum with peers that started empty.

        Cut off means separated from a peer that holds the key or has answered a client about it.
        """
        group = self.group
        running = self.group.presence.running
        holders = running & {*self.copies.held, *self._answerers}
        return any(
            group.were_separated(peer, holder) and self._needs_strangers(peer, holder)
            for peer in running
            for holder in holders - group.listed_by(peer) - {peer}
        )

    def _needs_strangers(self, peer: int, holder: int) -> bool:
        """Return whether `peer` has a quorum only by counting members that started without data.

        Such a member is new or has lost its disk. It started no earlier than `holder`, a peer that
        knows the key. The result is False if `peer` itself is such a member.
        """
        group = self.group
        incarnations = self.group.presence.incarnations
        side = {peer} | (group.listed_by(peer) & group.presence.running)
        strangers = {
            member
            for member in side
            if (incarnations[member].origin == "new" or incarnations[member].has_lost_disk)
            and incarnations[member].started >= incarnations[holder].started
        }
        return peer not in strangers and len(side - strangers) < self._quorum <= len(side)


class Deserted(KeyRisk):
    """Finds the periods in which the key may be lost because its peers leave with no successor.

    For example, peers 2 and 3 hold the key, and have removed the paused peer 1. Then both leave.
    They cannot know that peer 1 will resume, so they have nobody to give the key to.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._without_heir: set[int] = set()  # The leaving holders that list no member.
        self._has_left_without_heir = False

    def observe(self, event: AnyEvent) -> None:
        """Track the peers that are leaving with the key and know no member to give it to."""
        group = self.group
        self._has_left_without_heir = (
            isinstance(event, PeerLeft) and event.peer in self._without_heir
        )
        leaving = self.copies.held.keys() - group.presence.running
        self._without_heir = {peer for peer in leaving if not group.listed_by(peer) & group.members}

    def has_cause(self) -> bool:
        """Return whether clients have used the key, and a leaving peer has no one to pass it to."""
        return self.is_used and (self.group.is_deserted or self._has_left_without_heir)


class GivenUp(KeyRisk):
    """Finds the periods in which the newest version that clients saw is only on crashed peers.

    There is one exception. After all peers were down, the store must wait for those that crashed
    last (within `T_FAIL` ticks), since nobody suspected them yet. A version on their disks is
    therefore not lost.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._awaited: set[int] = set()
        self._answered = -1  # The tick of the last answer about the key.
        self._given_up = OLDEST_VERSION

    def has_cause(self) -> bool:
        """Return whether the newest version of the key that clients saw was lost in crashes.

        If all peers went down, a version on the disks of the last ones to crash is not lost.
        """
        copies = self.copies
        awaited = (copies.disks.get(peer, OLDEST_VERSION) for peer in self._awaited)
        return copies.has_vanished and all(version < copies.seen for version in awaited)

    def observe(self, event: AnyEvent) -> None:
        """Note repairs, and which peers crashed last when all went down (their disks count)."""
        presence = self.group.presence
        if self.since is None:
            self._given_up = self.copies.seen
        match event:
            case PeerFailed() | PeerLeft() if not presence.up:
                recent = event.tick - self.scenario.t_fail
                stops = {
                    peer: presence.incarnations[peer].stopped or 0 for peer in presence.crashed
                }
                self._awaited |= {peer for peer, tick in stops.items() if tick >= recent}
                if self.since is not None and self.since >= max(recent, self._answered + 1):
                    self.forget()  # The holders were just the first to crash in a full outage.
            case PeerStarted(peer=peer) | ActionApplied(action=Forget(peer=peer)):
                self._awaited.discard(peer)
            case OperationEnded(outcome="success" | "failure"):
                self._answered = event.tick
            case CopyStored(cause="repair") if (
                self.since is not None and self._restored_since is None
            ):
                # The repair may have given an old value a higher version than the lost one.
                self._needs_write |= event.version > self._given_up


class LastHolderCrashed(KeyRisk):
    """Finds the periods in which crashes have lost the key, so that answers about it may be wrong.

    This is for a student's C++. Its quorums are unknown, so the key is lost until a write succeeds.
    """

    _is_lost = False
    _holders = 0

    def has_cause(self) -> bool:
        """Return whether the last peer with the key has just crashed, or all peers are down.

        The second case counts only if clients have used the key.
        """
        return self._is_lost

    def is_restored(self) -> bool:
        """Return True, because this class waits for a new write instead of checking the copies."""
        return True

    def needs_write(self) -> bool:
        """Return True, because a key that was lost in a crash stays lost until it is rewritten."""
        return True

    def observe(self, event: AnyEvent) -> None:
        """Detect whether `event` is the crash of the key's last holder, or leaves no peer up."""
        presence = self.group.presence
        held = self.copies.held
        was_last = isinstance(event, PeerFailed) and self._holders > 0 and not held
        self._is_lost = was_last or (self.is_used and not presence.up)
        self._holders = len(held)


class QuorumsMissed(KeyRisk):
    """Finds the periods in which clients use a key while its replicas may differ.

    This matters only if read and write quorums do not overlap. With R = 1 and N = 3, a read right
    after a write may go to a replica that the write has not reached yet. Once all three replicas
    have the copy, every quorum gives the same answer.
    """

    def has_cause(self) -> bool:
        """Return whether clients use the key during another write, or while its copies differ."""
        pending = self._pending
        held = self.copies.held
        if len(pending) > 1 and any(operation.writes for operation in pending.values()):
            return True
        peers = self._replicas_and_holders().union(
            *(operation.replicas for operation in pending.values())
        )
        versions = {held.get(peer, OLDEST_VERSION) for peer in peers}
        # Versions created by the pending write do not count, since they cannot mislead that write.
        writers = [transaction for _, transaction, _ in versions if transaction not in pending]
        return bool(pending) and len(writers) > 1


class Turnover(KeyRisk):
    """Finds the periods from when a replica of the key leaves or returns until the group adapts.

    The group has adapted when the member lists and the copies of the key are up to date.

    Attributes:
        moved: The tick at which each peer left or returned. An entry is removed once all member
            lists are correct about the peer.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self.moved: dict[int, int] = {}
        self._serving: set[int] = set()  # The peers that have ever been replicas or holders.

    def observe(self, event: AnyEvent) -> None:
        """Update the record of peers that left or returned from `event`."""
        incarnations = self.group.presence.incarnations
        moved = self.moved
        match event:
            case MembersRemoved():
                for member in event.members:
                    # A returned peer may restart its heartbeat at 0, and so appear silent.
                    if member in incarnations and incarnations[member].origin != "first":
                        moved.setdefault(member, incarnations[member].started)
            case OperationStarted():  # A returned coordinator may have an outdated ring.
                self._serving |= {*event.replicas, *(moved.keys() & {event.coordinator})}
        if self.is_used or isinstance(event, OperationStarted):
            self._serving |= self._replicas_and_holders()
        self.moved = {peer: tick for peer, tick in moved.items() if not self._has_settled(peer)}
        match event:
            case PeerLeaving():
                self.moved.setdefault(event.peer, event.tick)
            case PeerStarted() if incarnations[event.peer].origin != "first":
                self.moved.setdefault(event.peer, event.tick)

    def has_cause(self) -> bool:
        """Return whether a replica has left or returned, and some member list is still outdated."""
        return not self._serving.isdisjoint(self.moved)

    def is_restored(self) -> bool:
        """Return whether only the replicas hold the key, and they all have the same version."""
        held = self.copies.held
        replicas = self.group.replicas(self.key or "")
        return set(held) == set(replicas) and len(set(held.values())) == 1

    def needs_write(self) -> bool:
        """Return False, because answers must be correct again as soon as the copies agree."""
        return False

    def _has_settled(self, peer: int) -> bool:
        """Return whether the member lists are correct about `peer`.

        If it is running, it and all other running peers must list each other. Otherwise no running
        peer may list it.
        """
        others = self.group.presence.running - {peer}
        listed_by = self.group.listed_by
        if peer not in self.group.presence.running:
            return not any(peer in listed_by(other) for other in others)
        return all(peer in listed_by(other) and other in listed_by(peer) for other in others)
