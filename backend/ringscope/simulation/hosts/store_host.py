"""Run the built-in key-value store on the peers of a cluster."""

from collections.abc import Mapping, Sequence

from msgspec.structs import replace

from ringscope.peers.store.coordinator import StoreConfig
from ringscope.peers.store.messages import GroupView, Promise
from ringscope.peers.store.node import KeyValueNode, LateStart
from ringscope.peers.store.roster import PeerRoster
from ringscope.simulation.hosts.host import Inbox, LocalHost, Ports, get_lists_class
from ringscope.simulation.scenario import Scenario

#: The number of peers needed to initialise the store, so that it can survive two crashes from its
#: first tick on.
FOUNDERS = 3


class StoreHost(LocalHost[KeyValueNode]):
    """Runs the built-in key-value store on each peer, and keeps the peers' disks.

    It also keeps the *roster*: the peers that are in service, whether they are running or not. The
    store's nodes take no turns before the first client operation, so runs without clients are fast.
    """

    make_roster = PeerRoster

    def __init__(self, scenario: Scenario, seed: int, ports: Ports) -> None:
        group = get_lists_class(scenario)(scenario.peers, scenario, scenario.ticks, seed)
        super().__init__(scenario.capabilities, group)
        self.follows_rings = self._is_in_use = False
        self._ports = ports
        self._node_class = self._get_node_class(scenario)
        self._config = StoreConfig(
            scenario.operation_timeout,
            scenario.replicas,
            scenario.read_quorum,
            scenario.write_quorum,
            scenario.t_cleanup,
        )
        self._roster = self.make_roster(scenario.peers, self._config)
        # Maps each running peer to its start tick, oldest first.
        self._running: dict[int, int] = {}
        #: The view of the group on the disk of each peer that has stopped or that started late.
        self._views: dict[int, GroupView] = {}
        #: The rest of each crashed peer's disk: its promises, and the keys of its contested copies.
        self._promises: dict[int, tuple[dict[str, Promise], list[str]]] = {}
        self._first_founding_attempt: int | None = (
            None  # The tick of the first attempt to found the store.
        )

    def _get_node_class(self, scenario: Scenario) -> type[KeyValueNode]:
        if scenario.store == Scenario.store:
            return KeyValueNode
        from ringscope.peers.store.buggy_stores import STORES  # Few runs need these.

        return STORES[scenario.store]

    def _new_node(self, now: int, peer: int) -> KeyValueNode:
        ports = self._ports
        late = LateStart(now, self._views.get(peer)) if self._is_in_use else None
        return self._node_class(peer, self._config, self._roster, ports.post, ports.emit, late)

    def disks_for_hash(self) -> object:
        """Return the disks and the rest of this host's state, for hashing the state of the run."""
        disks = self.disks, self._promises, self._views
        return disks, self._roster, self._running, self._first_founding_attempt

    # --- starting and stopping peers ------------------------------------------------------------

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start `peer`, put it into service, and return the first tick in which it needs a turn.

        If `keep` is True, the peer gets back the disk that it had when it crashed.
        """
        self._prepare_view(peer, keep)
        self._roster.add(now, peer)
        self._running[peer] = now
        promises, contested = self._promises.pop(peer, ({}, []))
        due = super().start(now, peer, keep)
        if keep:
            replica = self.nodes[peer - 1].replica
            replica.promises = promises
            replica.contested = set(contested)
        return due

    def _prepare_view(self, peer: int, keep: bool) -> None:
        """Update the saved member list and ring that `peer` will load when it starts.

        They are discarded if the peer restarts without its old disk (`keep` is False).
        """
        roster = self._roster
        has_disk = keep and peer in self.disks
        if not has_disk:
            self.group.saved.pop(peer, None)
        if not roster.is_founded:  # Nothing has happened yet that the peer could have missed.
            self._views.pop(peer, None)
        elif peer not in roster.peers:  # The operator is putting the peer into service.
            is_new = peer > roster.highest
            if has_disk:
                view = self._views.get(peer, GroupView())
            else:
                view = GroupView(is_wiped=not is_new)
            self._views[peer] = replace(view, is_witness=False)
        elif peer in self.disks and not keep:
            self._views[peer] = GroupView(is_wiped=True, is_witness=False)

    def was_alone(self, peer: int, keep: bool) -> bool:
        """Return whether the disk of a restarting peer says that it was the only member.

        This is False if the peer does not get its disk back (`keep` is False).
        """
        return keep and peer in self.disks and super().was_alone(peer, keep)

    def stop(self, now: int, peer: int) -> None:
        """Stop `peer` and discard its memory.

        A crashed peer keeps its promises to reject older writes, because they are on its disk. A
        peer that has left gracefully is no longer expected to come back.
        """
        node = self.nodes[peer - 1]
        del self._running[peer]
        if self._is_in_use:
            self._views[peer] = node.hand_over.view(now)
        if peer in self.disks:
            self._promises[peer] = node.replica.promises, sorted(node.replica.contested)
        elif node.decommission:
            self._roster.remove(now, peer)
        super().stop(now, peer)

    def forget(self, now: int, peer: int) -> str | None:
        """Take a crashed peer out of service for good. Return an error message, or None."""
        if peer not in self._roster.peers:
            return f"Peer {peer} has already been forgotten."
        self._roster.remove(now, peer)
        return None

    def roster_watchers(self) -> Sequence[int]:
        """Return the running peers that need a turn when another peer is gone for good.

        These peers have not reached the group yet, so they may be waiting for that peer to answer.
        """
        return [peer for peer in self._running if self._is_in_use and not self.knows_group(peer)]

    def is_only_peer(self, peer: int) -> bool:
        """Return whether no peer other than `peer` is still in service."""
        return len(self._roster.peers) < 2 and self._roster.peers <= {peer}

    def knows_group(self, peer: int) -> bool:
        """Return whether `peer` has made contact with the group."""
        if self._is_in_use:
            return self.nodes[peer - 1].hand_over.knows_group
        return super().knows_group(peer)

    # --- founding -------------------------------------------------------------------------------

    def admit_clients(self, started_at: Mapping[int, int]) -> None:
        """Switch the store on. It does no work until the first client operation, which is next."""
        self.follows_rings = self._is_in_use = True

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Initialise the store if that is still needed, and give each peer in `inboxes` a turn."""
        if not self._roster.is_founded:
            self._found(now)
        return super().turns(now, inboxes)

    def _found(self, now: int) -> None:
        """Start the empty store, once enough peers are ready to be its founders.

        A peer is ready if it and the oldest member list each other. We wait for `FOUNDERS` ready
        peers, or fewer in a small group. After `T_CLEANUP` ticks, any number is enough.
        """
        if self._first_founding_attempt is None:
            self._first_founding_attempt = now
        rings = {
            peer: ring
            for peer in self._running
            if (ring := self.group.ring(peer - 1)) and not self.nodes[peer - 1].decommission
        }
        for oldest, founding in list(rings.items())[:1]:
            founders = [p for p in founding.members if p in rings and oldest in rings[p].listed]
            expected = min(FOUNDERS, len(self._roster.peers - self.disks.keys()))
            if (
                len(founders) >= expected
                or now - self._first_founding_attempt >= self._config.t_cleanup
            ):
                self._roster.is_founded = True
                for peer in founders:
                    self.nodes[peer - 1].hand_over.found(rings[peer], founding)
