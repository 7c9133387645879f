"""Run the built-in store under rules 11 and earlier, to replay old runs."""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Mapping, Sequence
from typing import cast

from msgspec.structs import replace

from ringscope.peers.old_rules.store6 import KeyValueNode6
from ringscope.peers.old_rules.store7 import KeyValueNode7
from ringscope.peers.old_rules.store8 import PeerRoster8
from ringscope.peers.old_rules.stores import OLD_STORES
from ringscope.peers.store.node import KeyValueNode
from ringscope.simulation.hosts.host import Host
from ringscope.simulation.hosts.store_host import StoreHost
from ringscope.simulation.scenario import Scenario


class StoreHost11(StoreHost):
    """Runs the built-in store as in versions 9 to 11 of the simulation rules."""

    def _get_node_class(self, scenario: Scenario) -> type[KeyValueNode]:
        return OLD_STORES[scenario.store][scenario.rules]


class StoreHost8(StoreHost11):
    """Runs the built-in store as in version 8 of the simulation rules.

    In that version, a peer remembers the group even if it restarts without its disk.
    """

    make_roster = PeerRoster8
    _roster: PeerRoster8

    def stop(self, now: int, peer: int) -> None:
        decommission = self.nodes[peer - 1].decommission
        thinned = self._roster.thinned
        super().stop(now, peer)
        if decommission and self._roster.has_enough_heirs(decommission):
            self._roster.thinned = thinned  # The peer's departure has endangered no write.

    def _prepare_view(self, peer: int, keep: bool) -> None:
        has_lost_disk = peer in self.disks and not keep
        if has_lost_disk and (view := self._views.get(peer)):
            had_any = bool(view.ring or self.disks[peer])
            self._views[peer] = replace(view, is_wiped=view.is_wiped or had_any)

    def roster_watchers(self) -> Sequence[int]:
        return ()  # Under these rules, the peers poll the roster every few ticks.

    def was_alone(self, peer: int, keep: bool) -> bool:
        return Host.was_alone(self, peer, keep)


class StoreHost7(StoreHost8):
    """Runs the built-in store as in version 7 of the simulation rules.

    In that version, a crash erases a replica's promises, and `FORGET` is not supported.
    """

    def _new_node(self, now: int, peer: int) -> KeyValueNode:
        node = cast(KeyValueNode7, super()._new_node(now, peer))
        if self._is_in_use and peer in self.group.saved:
            node.restore_members(self.group.saved[peer])
        return node

    def disks_for_hash(self) -> object:
        return self.disks

    def start(self, now: int, peer: int, keep: bool) -> int:
        return Host.start(self, now, peer, keep)

    def stop(self, now: int, peer: int) -> None:
        Host.stop(self, now, peer)

    def forget(self, now: int, peer: int) -> str | None:
        return (
            "This run uses older simulation rules, in which the store cannot forget a peer; write "
            "RULES: 8 in the scenario."
        )

    def is_only_peer(self, peer: int) -> bool:
        return False

    def admit_clients(self, started_at: Mapping[int, int]) -> None:
        """Switch the store on, just before the first client operation.

        The oldest member and the members that have heard from it can answer at once, without
        waiting for copies. `started_at` maps each live member to its start tick.
        """
        super().admit_clients(started_at)
        self._roster.is_founded = True
        group = self.group
        oldest = min(started_at, key=started_at.__getitem__)
        founding = group.ring(oldest - 1)
        if founding is None:
            return
        has_heard = group.heartbeat[:, oldest - 1] >= started_at[oldest]
        has_heard[oldest - 1] = True
        for peer in started_at:
            if (ring := group.ring(peer - 1)) and has_heard[peer - 1]:
                self.nodes[peer - 1].hand_over.found(ring, founding)


class StoreHost6(StoreHost7):
    """Runs the built-in store as in version 6 of the simulation rules, which needs no founding."""

    def start(self, now: int, peer: int, keep: bool) -> int:
        had_copies = bool(self.disks.get(peer))
        due = super().start(now, peer, keep)
        stabiliser = cast(KeyValueNode6, self.nodes[peer - 1]).stabiliser
        stabiliser.was_down = stabiliser.is_late and had_copies
        return due

    def admit_clients(self, started_at: Mapping[int, int]) -> None:
        StoreHost.admit_clients(self, started_at)
        self._roster.is_founded = True


#: The host class for each old rules number.
OLD_STORE_HOSTS: Mapping[int, type[StoreHost]] = {
    6: StoreHost6,
    7: StoreHost7,
    8: StoreHost8,
    9: StoreHost11,
    10: StoreHost11,
    11: StoreHost11,
}
