"""Track the keys that should exist, and the peers that hold their values.

The condition `every key has 3 copies` and the measure `recovery` both count copies with this.
"""

from typing import NamedTuple

from ringscope.checking.history import Tracker
from ringscope.checking.history.copies import CopyTracker
from ringscope.events import CopyStored, OperationEnded, OperationStarted
from ringscope.peers.store.messages import Version


class VersionedValue(NamedTuple):
    """A value of a key, with the version of a copy that has it."""

    version: Version
    value: str | None


class WrittenKeys(Tracker):
    """Tracks the keys that clients have written, and the values of their `copies`.

    Args:
        has_versions: Whether the versions are the store's own, and not inferred from its writes.

    Attributes:
        keys: The keys that were written successfully, and that no client has tried to delete
            since. It is an ordered set.
        values: By key and peer, the value that the peer has stored last, even if it is gone.
    """

    def __init__(self, copies: CopyTracker, *, has_versions: bool) -> None:
        self.keys: dict[str, None] = {}
        self.values: dict[str, dict[int, str | None]] = {}
        self._copies = copies
        self._has_versions = has_versions
        self.handlers = {
            CopyStored: self._on_stored,
            OperationStarted: self._on_request,
            OperationEnded: self._on_answer,
        }

    def find_newest(self, key: str) -> VersionedValue | None:
        """Return the newest value of `key` at a running peer. None means deleted, or no copy."""
        held = self._copies.held.get(key)
        if not held:
            return None
        peer = max(held, key=held.__getitem__)
        version, has_value = held[peer]
        return VersionedValue(version, self.values[key][peer]) if has_value else None

    def list_holders(self, key: str, oldest: VersionedValue | None = None) -> list[int]:
        """Return the running peers whose value of `key` is `oldest`, or a newer one.

        If `oldest` is None, only the newest value counts, and a deleted key has no holders.
        """
        oldest = oldest or self.find_newest(key)
        if oldest is None:
            return []
        holders = []
        for peer, (version, has_value) in self._copies.held.get(key, {}).items():
            if self._has_versions:
                is_current = version >= oldest.version
            else:
                # Inferred versions differ if a client writes the same value twice.
                is_current = version > oldest.version or self.values[key][peer] == oldest.value
            if has_value and is_current:
                holders.append(peer)
        return sorted(holders)

    def _on_stored(self, event: CopyStored) -> None:
        self.values.setdefault(event.key, {})[event.peer] = event.value

    def _on_request(self, event: OperationStarted) -> None:
        if event.kind == "delete":
            self.keys.pop(event.key, None)

    def _on_answer(self, event: OperationEnded) -> None:
        if event.outcome == "success" and event.kind in ("create", "update"):
            self.keys[event.key] = None
