"""Run the built-in store under version 8 of the simulation rules, to replay old runs."""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.protocol.old_rules.store8 import PeerRoster8
from ringscope.simulation.hosts.host import Host
from ringscope.simulation.hosts.store_host import StoreHost


class StoreHost8(StoreHost):
    """Runs the built-in store as in version 8 of the simulation rules.

    In that version, a peer remembers the group even if it restarts without its disk.
    """

    make_roster = PeerRoster8

    def _prepare_view(self, peer: int, keep: bool) -> None:
        has_lost_disk = peer in self.disks and not keep
        if has_lost_disk and (view := self._views.get(peer)):
            had_any = bool(view.ring or self.disks[peer])
            self._views[peer] = replace(view, is_wiped=view.is_wiped or had_any)

    def roster_watchers(self) -> Sequence[int]:
        return ()  # Under these rules, the peers poll the roster every few ticks.

    def was_alone(self, peer: int, keep: bool) -> bool:
        return Host.was_alone(self, peer, keep)
