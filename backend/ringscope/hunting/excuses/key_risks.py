"""Track *risks*: periods in which no protocol could guarantee correct answers about a key.

For example, peers 2, 3 and 4 hold the key `tea`. They crash at tick 46, and restart with their
disks at tick 47. That exempts a wrong answer about `tea` to a client that was waiting in those
ticks. It does not exempt one at tick 94, or one about `coffee`, which peer 1 held throughout.

Each subclass of `KeyRisk` tracks one cause of such periods.
"""

from typing import Any

from ringscope.actions.operations import OPERATIONS, ClientOperation
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
)
from ringscope.faults.peers import Forget
from ringscope.hunting.excuses.evidence import Group
from ringscope.protocol.store.messages import TIME, Version, get_repair_tick, is_repair_version
from ringscope.scenario import Scenario
from ringscope.scenario.rules import REPAIRS_KEEP_RANK

#: A placeholder that compares as older than every real version.
OLDEST_VERSION: Version = (-1, 0, 0)
_KEY_EVENTS = CopyStored, CopyDropped, OperationStarted, OperationEnded


class _Copies:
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
            case _:
                pass


class KeyRisk:
    """Base class of observers that find the periods in which `key` cannot be kept consistent.

    Such a period is called a *risk*, and wrong answers during it break no guarantee. It begins when
    `has_cause` becomes true. It ends when the cause is gone and `is_restored` is true.

    If a client used the key during the risk, a new write must also be confirmed before it ends.
    Until then, a read may still contradict an answer that was given during the risk.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        self.scenario, self.key = scenario, key
        self.group, self.copies = Group(scenario), _Copies()
        kinds: list[Any] = [*self.group.handlers, *_KEY_EVENTS]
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
        """Return whether the condition that endangers the key holds after the latest event."""
        raise NotImplementedError

    def is_restored(self) -> bool:
        """Return whether a write quorum of replicas has the newest version that clients saw."""
        replicas, copies = self.group.replicas(self.key or ""), self.copies
        up_to_date = sum(copies.held.get(peer, OLDEST_VERSION) >= copies.seen for peer in replicas)
        return up_to_date >= max(1, min(self.scenario.write_quorum, len(replicas)))

    def since_for(self, asked: int) -> int | None:
        """Return the tick since which the key was at risk for a request made at tick `asked`.

        This is the start of the first risk period that lasted until `asked` or later, or None.
        """
        return next((first for first, last in self._periods if last >= asked), self.since)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`, and begin or end a risk period if necessary."""
        self.group.on_event(event)
        if isinstance(event, _KEY_EVENTS) and self.key not in (event.key, None):
            return
        self.copies.on_event(event)
        self.observe(event)
        now, written = event.tick, self._follow_clients(event)
        if self.has_cause():
            self.since, self._restored_since = now if self.since is None else self.since, None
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
        """Let a subclass update its own state from `event`, before `has_cause` is evaluated."""

    def needs_write(self) -> bool:
        """Return whether the key stays at risk until a new write to it is confirmed."""
        return self._needs_write

    def forget(self) -> None:
        """Discard the current period in which the key is at risk, as if it had never begun."""
        self.since, self._restored_since, self._needs_write = None, None, False

    def _follow_clients(self, event: AnyEvent) -> int:
        """Track pending operations. If `event` confirms a write, return the write's start tick.

        Otherwise return -1. A write that overlapped a create or a delete also gives -1, because
        their order is unknown until a later read. For example, a delete that wrongly succeeds looks
        correct as long as a concurrent create may have come first.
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
    """Return the class of `operation`, such as `Update`, or None if a workload defines it.

    A workload's write may add to the old value, so we cannot assume that it replaces a wrong one.
    """
    return None if operation.request else OPERATIONS[operation.kind]


def _is_exclusive(operation: OperationStarted) -> bool:
    meaning = _store_operation_class(operation)
    return meaning is not None and meaning.is_exclusive


class Split(KeyRisk):
    """Finds the periods in which a live replica or holder of the key is taken for dead.

    The group is then split, because a member has removed that peer from its member list.
    """

    def has_cause(self) -> bool:
        """Return whether a live replica or holder of the key is currently taken for dead."""
        group = self.group
        if not group.is_split:
            return False
        concerned = {*group.replicas(self.key or ""), *self.copies.held}
        return any(map(group.is_taken_for_dead, concerned))

    def observe(self, event: AnyEvent) -> None:
        """Keep the key at risk until the next write, if a repair of it began during the split.

        A repair can give a copy a new version, as a client's write would. A side of the split that
        missed a delete can thus bring the old value back, even after the split has ended.
        """
        if not isinstance(event, CopyStored) or event.cause != "repair":
            return
        if is_repair_version(event.version):
            began = get_repair_tick(event.version)
        elif self.scenario.rules < REPAIRS_KEEP_RANK:
            began = event.version[TIME]
        else:
            return  # The copy was written back with its old version.
        if self.since is None and self._periods and began <= self._periods[-1][1]:
            self.since, self._restored_since = self._periods.pop()
        if self.since is not None and (
            self._restored_since is None or began <= self._restored_since
        ):
            self._needs_write |= began >= self.since

    def since_for(self, asked: int) -> int | None:
        """Return the first tick of the earliest split that lasted until `asked` or later, or None.

        It is always None if a coordinator used too small a quorum, because no split justifies that.
        """
        return None if self.group.has_lowered_quorum else super().since_for(asked)


class SecondQuorum(KeyRisk):
    """Finds the periods in which a cut-off peer forms a second quorum with peers that lack data.

    Suppose that peers 2 and 3 crash, and restart while cut off from peer 1. Peer 1 was right to
    remove them, so this is not a `Split`. If peer 1 then admits the new peer 4, both sides may
    answer clients about the key independently.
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
        """Return whether some peer has a quorum only thanks to new peers or peers with lost disks.

        That peer must be cut off from a peer that holds the key or has answered a client about it.
        """
        group, running = self.group, self.group.presence.running
        holders = running & {*self.copies.held, *self._answerers}
        return any(
            group.were_separated(peer, holder) and self._needs_strangers(peer, holder)
            for peer in running
            for holder in holders - group.listed_by(peer) - {peer}
        )

    def _needs_strangers(self, peer: int, holder: int) -> bool:
        """Return whether `peer` needs empty peers in its member list to reach a quorum.

        A peer is empty if it started no earlier than `holder`, as a new peer or without its disk.
        The result is False if `peer` itself is empty.
        """
        group, lives = self.group, self.group.presence.lives
        side = {peer} | (group.listed_by(peer) & group.presence.running)
        strangers = {
            member
            for member in side
            if (lives[member].origin == "new" or lives[member].has_lost_disk)
            and lives[member].started >= lives[holder].started
        }
        return peer not in strangers and len(side - strangers) < self._quorum <= len(side)


class Deserted(KeyRisk):
    """Finds the periods in which peers leave and cannot hand the key over to any member.

    Either the last members are leaving, or a peer with the key knew no other member when it left.
    Suppose that peers 2 and 3 have removed the paused peer 1, and then leave. They cannot know that
    peer 1 will resume, so they do not wait for it.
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
        """Return whether the key is in use, and peers are leaving with nobody to take it over."""
        return self.is_used and (self.group.is_deserted or self._has_left_without_heir)


class GivenUp(KeyRisk):
    """Finds the periods in which the newest version of a key exists only on crashed peers.

    Only a version that a client has seen counts. An outage of all peers is an exception: the store
    must then wait for the peers that crashed in the last `T_FAIL` ticks, since nobody suspected
    them yet. The key is safe if one of those has the version on its disk.
    """

    def __init__(self, scenario: Scenario, key: str | None) -> None:
        super().__init__(scenario, key)
        self._awaited: set[int] = set()
        self._answered = -1  # The tick of the last answer about the key.
        self._given_up = OLDEST_VERSION

    def has_cause(self) -> bool:
        """Return whether the newest version that clients saw was lost in crashes.

        It is not lost if it is on the disk of a peer that the store must wait for after an outage.
        """
        copies = self.copies
        awaited = (copies.disks.get(peer, OLDEST_VERSION) for peer in self._awaited)
        return copies.has_vanished and all(version < copies.seen for version in awaited)

    def observe(self, event: AnyEvent) -> None:
        """Track which crashed peers the store must wait for, and whether the key was repaired."""
        presence = self.group.presence
        if self.since is None:
            self._given_up = self.copies.seen
        match event:
            case PeerFailed() | PeerLeft() if not presence.up:
                recent = event.tick - self.scenario.t_fail
                stops = {peer: presence.lives[peer].stopped or 0 for peer in presence.crashed}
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
            case _:
                pass


class HoldersCrashed(KeyRisk):
    """Finds the periods after the last peer with the key has crashed, or all peers have stopped.

    It is used for a student's C++, whose quorums are unknown. So only a new write ends a period.
    """

    _is_lost = False
    _holders = 0

    def has_cause(self) -> bool:
        """Return whether the latest event lost the key, as detected by `observe`.

        The key is lost when its last holder crashes, or when clients have used it and no peer is
        up.
        """
        return self._is_lost

    def is_restored(self) -> bool:
        """Return True, because the end of this risk does not depend on the replicas' copies."""
        return True

    def needs_write(self) -> bool:
        """Return True, because only a confirmed write can end this risk."""
        return True

    def observe(self, event: AnyEvent) -> None:
        """Detect whether `event` is the crash of the key's last holder, or leaves no peer up."""
        presence, held = self.group.presence, self.copies.held
        was_last = isinstance(event, PeerFailed) and self._holders > 0 and not held
        self._is_lost = was_last or (self.is_used and not presence.up)
        self._holders = len(held)
