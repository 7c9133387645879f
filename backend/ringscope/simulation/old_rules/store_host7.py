"""Run the built-in store under versions 6 and 7 of the simulation rules, to replay old runs."""
# ruff: noqa: D102 (the base classes say what these methods do)

from collections.abc import Mapping

from ringscope.simulation.hosts.host import Host
from ringscope.simulation.old_rules.store_host8 import StoreHost8


class StoreHost7(StoreHost8):
    """Runs the built-in store as in versions 6 and 7 of the simulation rules.

    In those versions, a crash erases a replica's promises, and `FORGET` is not supported.
    """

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

        Under version 7, the oldest member and the members that have heard from it can answer at
        once, without waiting for copies. `started_at` maps each live member to its start tick.
        """
        super().admit_clients(started_at)
        self._roster.is_founded = True
        group = self.group
        oldest = min(started_at, key=started_at.__getitem__)
        # Under rules 6, lists are not saved and the store needs no founding.
        founding = group.ring(oldest - 1) if group.are_saved else None
        if founding is None:
            return
        has_heard = group.heartbeat[:, oldest - 1] >= started_at[oldest]
        has_heard[oldest - 1] = True
        for peer in started_at:
            if (ring := group.ring(peer - 1)) and has_heard[peer - 1]:
                self.nodes[peer - 1].hand_over.found(ring, founding)
