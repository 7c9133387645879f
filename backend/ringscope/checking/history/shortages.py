"""Time how long keys lack copies after peers go down, for the measure `recovery`.

While clients write, the newest value of some key is nearly always on its way to a replica. So we do
not wait for a tick in which all keys are complete at once, but follow each key by itself:

1. All keys are examined when a peer goes down. A single key is examined when a peer drops it, and
   after a write that was sent to a replica that is down.
2. The key is *short* if too few running peers hold its newest value.
3. It is complete again once enough peers hold that value, or a newer one.

A *shortage* begins when a peer goes down, and lasts until no key is short. A key that becomes short
at another time is not timed, but counts as unrecovered if it stays short.
"""

from ringscope.checking.history import Tracker
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.damage import DamageTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.written_keys import VersionedValue, WrittenKeys
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.scenario import Scenario


class ShortageTracker(Tracker):
    """Follows the keys that lack copies in a run of `scenario`.

    Attributes:
        longest: The ticks of the longest shortage that has ended, or None if none has.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.longest: int | None = None
        self._replicas = scenario.replicas
        self._is_cpp = scenario.capabilities.kind == "C++"
        # We only count copies and never ask where they belong, so the member lists stay empty.
        self._copies = CopyTracker(MembershipMatrix(), scenario.placement)
        self._written = WrittenKeys(self._copies, has_versions=scenario.capabilities.has_versions)
        self._damage = DamageTracker(scenario.placement)
        self._read_changes = 0  # An index in `_damage.changes`.
        self._running: set[int] = set()
        self._needed_copies = 0
        self._replicas_of: dict[int, tuple[int, ...]] = {}  # By the transaction of a running write.
        #: For each short key, the oldest value that counts. It is None if no peer had a copy.
        self._short: dict[str, VersionedValue | None] = {}
        self._to_examine: set[str] = set()
        self._deleted: set[str] = set()  # Their newest copy was a tombstone.
        self._unheld: set[str] = set()  # No running peer has their confirmed value now.
        self._overwritten: set[str] = set()  # A client wrote to them while they were unheld.
        self._began: int | None = None  # The tick in which the current shortage began.
        self._has_seen_write = False
        self._has_other_tables = False
        self.handlers = {
            PeerStarted: self._on_started,
            PeerFailed: self._on_down,
            PeerLeft: self._on_down,
            CopyStored: self._on_stored,
            CopyDropped: self._on_dropped,
            OperationStarted: self._on_request,
            OperationEnded: self._on_answer,
            TickEnded: self._on_tick,
        }
        self._trackers = EventDispatcher([self._copies, self._written, self._damage, self])

    def on_event(self, event: AnyEvent) -> None:
        """Process the next event of the run."""
        for handle in self._trackers[type(event)]:
            handle(event)

    @property
    def can_count(self) -> bool:
        """Whether a client has written a key, and the peers keep their copies where we see them."""
        return self._has_seen_write and not self._has_other_tables

    def list_lost(self) -> set[str]:
        """Return the keys whose confirmed value has disappeared from all running peers."""
        return self._overwritten | (self._unheld & self._short.keys())

    def list_unrecovered(self) -> set[str]:
        """Return the keys that are short or lost."""
        return self._overwritten | self._short.keys()

    def _on_started(self, event: PeerStarted) -> None:
        self._running.add(event.peer)
        # A group that never had a peer for each replica can only get back the copies that it had.
        possible = min(self._replicas, len(self._running))
        self._needed_copies = max(self._needed_copies, possible)

    def _on_down(self, event: PeerFailed | PeerLeft) -> None:
        self._running.discard(event.peer)
        self._to_examine.update(self._written.keys)
        if self._began is None and self._written.keys:
            self._began = event.tick

    def _on_stored(self, event: CopyStored) -> None:
        key = event.key
        if event.cause == "write" and key in self._unheld and key in self._short:
            self._overwritten.add(key)
        # A write that races with a delete can succeed last, although the key ends up deleted.
        if event.value is None or key in self._deleted:
            if self._written.find_newest(key):
                self._deleted.discard(key)
            else:
                self._deleted.add(key)

    def _on_dropped(self, event: CopyDropped) -> None:
        self._to_examine.add(event.key)

    def _on_request(self, event: OperationStarted) -> None:
        if event.writes:
            self._replicas_of[event.transaction] = tuple(event.replicas)
        if event.key in self._short and event.key not in self._written.keys:  # It is a delete.
            self._to_examine.add(event.key)
            if event.key in self._unheld:
                self._overwritten.add(event.key)

    def _on_answer(self, event: OperationEnded) -> None:
        replicas = self._replicas_of.pop(event.transaction, None)
        if replicas is None or event.outcome != "success" or event.key not in self._written.keys:
            return
        seen = len(self._written.values.get(event.key, ()))
        self._has_seen_write |= seen > 0
        # A solution may keep only its primary copies in `ht`, and the others elsewhere.
        self._has_other_tables |= self._is_cpp and 0 < seen < event.accepted
        if not self._running.issuperset(replicas):
            self._to_examine.add(event.key)

    def _on_tick(self, event: TickEnded) -> None:
        if self._read_changes < len(self._damage.changes):
            self._follow_damage()
        if self._short or self._to_examine:
            self._update_short_keys()
        if self._began is not None and not self._short:
            self.longest = max(self.longest or 0, event.tick - self._began)
            self._began = None

    def _update_short_keys(self) -> None:
        for key in self._to_examine:
            self._short[key] = self._written.find_newest(key)
        for key in self._to_examine.union(self._copies.changes()):
            if key in self._short and self._is_complete(key):
                del self._short[key]
        self._to_examine.clear()

    def _follow_damage(self) -> None:
        """Update `_unheld`. A key may change its kind of damage, so the removals come first."""
        changes = self._damage.changes[self._read_changes :]
        self._read_changes += len(changes)
        for change in changes:
            self._unheld.difference_update(change.restored)
            self._to_examine.update(self._short.keys() & change.restored)
        for change in changes:
            if change.kind != "returned":
                self._unheld.update(change.added)

    def _is_complete(self, key: str) -> bool:
        if key not in self._written.keys or key in self._deleted:
            return True
        holders = self._written.list_holders(key, self._short[key])
        return len(holders) >= self._needed_copies and key not in self._unheld
