"""The cluster: all peers of a run and the network between them, computed tick by tick.

`Cluster.step` lists the phases of a tick. The cluster decides when peers start, stop and take
turns. It reaches their code only through a `Host` (see `hosts`), so it works the same way for the
built-in store, Python nodes, C++ solutions and socket programs.

A peer has up to two turns in a tick: a *membership turn* for the membership protocol, and then a
*store turn* for everything else. It gets the store turn only if a message arrives or a turn was
scheduled for it. Peers are numbered from 1, but `group` indexes them from 0.

Where the order of the peers affects the log, it is the order of the course's program. In many
ticks, only the membership protocol is active. Compiled code computes several such ticks at once.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import groupby
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.actions.request import Request
from ringscope.emulnet.emulnet import EmulNet
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.traffic import hold_events
from ringscope.events import (
    ActionApplied,
    ActionRejected,
    AnyEvent,
    Layer,
    MembersJoined,
    MembersRemoved,
    MessagesCounted,
    MessagesSent,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
    TickEnded,
)
from ringscope.faults.fault import Fault
from ringscope.protocol.membership.lists import DOWN, JOINING, LEAVING, MEMBER
from ringscope.protocol.ring import Ring
from ringscope.protocol.store.messages import QueryRequest, StoreEnvelope
from ringscope.protocol.store.node import KeyValueNode
from ringscope.randomness import RandomStream, draw_in_python, stream_key
from ringscope.scenario import Scenario, course_driver
from ringscope.scenario.rules import engine_name
from ringscope.scenario.scenario import check_is_scenario
from ringscope.simulation.active_faults import ActiveFaults
from ringscope.simulation.hosts import host_class
from ringscope.simulation.hosts.host import Host, HostedNode, Inbox, Ports
from ringscope.simulation.member_lists import TickResults
from ringscope.simulation.snapshot import KeyView, KeyViewCache, PeerState, Snapshot, take_snapshot
from ringscope.time_limit import check_time

if TYPE_CHECKING:
    from ringscope.simulation.hosts.node_host import NodeHost
    from ringscope.simulation.replies import ReplyWatcher

_RUNNING_STATES: dict[int, PeerState] = {JOINING: "joining", MEMBER: "member", LEAVING: "leaving"}
_NO_TURNS = TickResults([[0, 0, 0]], {})


class Cluster:
    """A deterministic, single-threaded simulation of all peers of one run.

    Args:
        scenario: The settings and the timeline of the run.
        seed: The random seed, or None to use the scenario's seed.
        actions: Actions to inject in addition to the timeline, each at its own tick.
        trace: Whether to emit events for individual messages. This does not change the run.
        counted: A network layer whose messages are counted per peer even without `trace`. Ticks
            without messages may be left out.
        is_lean: Whether the cluster may use a faster network. Set it only if you need nothing but
            the events: no `trace`, `counted`, snapshots or state hashes.

    Attributes:
        tick: The number of ticks computed so far, which is also the tick that `step` computes next.
        capabilities: The features that the peers support.
        group: The member lists of all peers.
        nodes: The node that runs on each peer, at index ``peer - 1``.
    """

    #: Attributes that may be replaced but are never modified in place, so checkpoints share them.
    INPUTS = ("scenario", "_due", "_counted_operations")

    def __init__(
        self,
        scenario: Scenario,
        *,
        seed: int | None = None,
        actions: Iterable[Action] = (),
        trace: bool = True,
        counted: Layer | None = None,
        is_lean: bool = False,
    ) -> None:
        check_is_scenario(scenario)
        self.scenario = scenario
        self.seed = scenario.seed if seed is None else seed
        self.tick = 0
        self.ticks = scenario.ticks
        self.trace = trace
        self.counted = counted
        self.size = scenario.peers
        new_host = host_class(scenario)
        new_network = new_host.new_lean_network if is_lean else new_host.new_network
        self.network: EmulNet = new_network(scenario)
        self._crashed_late: tuple[int, Sequence[int]] = -1, ()
        self._first_client_tick = scenario.first_client_tick
        self.message_kinds = scenario.message_kinds
        self.has_steps = scenario.capabilities.has_steps
        self.down_states: list[PeerState] = []  # Per peer; only valid while the peer is down.
        self.since: list[int] = []  # Per peer, the tick in which its state last changed.
        self._wake_ups: dict[int, set[int]] = defaultdict(set)  # The peers to wake up, by tick.
        self.leaving: list[int] = []
        self.events: list[AnyEvent] = []
        self._transactions = 0  # The number of client operations started so far.
        self._replies: ReplyWatcher | None = None
        self.active_faults = ActiveFaults(self, self.network, self.seed, self.events.append)
        self._fault_stream = RandomStream(self.seed, "faults")
        self._client_stream = RandomStream(self.seed, "workload")
        # Caches the peers that can coordinate an operation. It is recomputed when it is empty.
        self._coordinators: list[int] = []
        faults = self.active_faults
        faults.reads_clock = scenario.capabilities.reads_clock
        fault_ports = faults.clock, faults.resting_peers, faults.crash_points
        ports = Ports(self.network.post, self.events.append, *fault_ports)
        host: Host[Any] = new_host(scenario, self.seed, ports)
        self._host = host
        self.capabilities = host.capabilities
        self.group = host.group
        self.disks = host.disks
        self.nodes: Sequence[HostedNode] = host.nodes
        self._grow_lists()
        due: dict[int, list[tuple[Action, bool]]] = defaultdict(list)
        test = course_driver.course_timeline(scenario, self.seed)
        self._counted_operations = course_driver.list_counted_operations(scenario, test)
        for action in [*test, *scenario.timeline]:
            due[action.tick].append((action, False))
        for action in actions:
            due[action.tick].append((action, True))
        #: Maps each tick to its actions, as (action, is_injected) pairs.
        self._due: Mapping[int, Sequence[tuple[Action, bool]]] = dict(due)

    @property
    def finished(self) -> bool:
        """Whether all ticks of the run have been computed."""
        return self.tick >= self.ticks

    @property
    def crashed_late(self) -> Sequence[int]:
        """The peers whose crash in the last tick was postponed until after their turn.

        This imitates the course's own driver, which gives a crashing peer one last turn.
        """
        tick, peers = self._crashed_late
        return peers if tick == self.tick - 1 else ()

    def inject(self, action: Action) -> Action:
        """Schedule `action` for the next tick, and return the action with its tick updated."""
        action = action.at(self.tick)
        self._due = {**self._due, self.tick: [*self._due.get(self.tick, ()), (action, True)]}
        return action

    def injected(self) -> list[Action]:
        """Return the injected actions, in order of time."""
        return [
            action for tick in sorted(self._due) for action, injected in self._due[tick] if injected
        ]

    def cancel_actions(self, actions: Collection[Action]) -> None:
        """Remove `actions` from the schedule. They must not have been applied yet."""
        kept = {
            tick: [due for due in self._due.get(tick, ()) if due[0] not in actions]
            for tick in {action.tick for action in actions}
        }
        self._due = {**self._due, **kept}

    def _cancel_later_actions(self) -> None:
        """Empty the schedule, so that only newly injected actions are applied."""
        self._due = {}

    def replace_actions(self, others: Mapping[Action, Action]) -> None:
        """Replace each scheduled action that is a key of `others` with the mapped action.

        A replacement must have the same tick as the original, which must not have been applied yet.
        """
        changed = {
            tick: [
                (others.get(action, action), injected)
                for action, injected in self._due.get(tick, ())
            ]
            for tick in {action.tick for action in others}
        }
        self._due = {**self._due, **changed}

    def has_fault_in(self, ticks: range) -> bool:
        """Return whether a fault is due in one of these ticks."""
        return any(
            isinstance(action, Fault) for tick in ticks for action, _ in self._due.get(tick, ())
        )

    def step(self) -> list[AnyEvent]:
        """Compute one tick and return its events in order.

        The phases of a tick are:

        1. Peers start, if this is their start tick.
        2. The actions that are due are applied.
        3. The running peers take their membership turns, with the messages that arrive.
        4. The running peers take their store turns, with the messages that arrive.

        Sent messages go to the network, which decides whether and when they are delivered.
        """
        return self.advance(self.tick + 1)

    def advance(self, until: int) -> list[AnyEvent]:
        """Compute one or more ticks, stopping before tick `until`, and return the events in order.

        Call this repeatedly as a faster form of `step`, with the same results. When possible, it
        runs the membership protocol for several ticks at once, and the store afterwards. That is
        safe because the membership protocol never reads the store.
        """
        if self.tick == 0:
            self._report_start()
        if self.tick < self.scenario.peers:
            self._start_peers(self.tick)
        self._apply_actions(self.tick)
        resting = self.active_faults.resting(self.tick)
        turns = self._membership_turns(resting, until)
        first = self.tick
        network = self.network
        end_tick = self._host.end_tick
        changes = turns.changes
        is_counted = self.trace or self.counted == "membership"
        strikes = self.active_faults.strikes
        first_event = 0  # The index of the first event that `_replies` has not seen.
        for now, (sent, received, lost) in enumerate(turns.counts, first):
            check_time()
            self.tick = now
            if now in self._due and now > first:
                self._apply_actions(now)
            if now in changes:
                self._lists_changed(changes[now])
            if is_counted:
                self._report_membership(now)
            if self.trace or now in self._wake_ups or network.has_store_traffic:
                received += self._store_turns(now, resting)
                sent += network.store.sent
                lost += network.store.lost
            if network.kind_effects.by_kind or strikes.awaited:
                strikes.report_messages(now)
            if crashed := end_tick(now):
                for peer in crashed:
                    self.fail(peer)
            if self._host.deferred_crashes:
                self._apply_deferred_crashes(now)
            if self.leaving:
                self._finish_leaving(now)
            if self._replies and (self._replies.active or network.store_sent or now in self._due):
                self.events += self._replies.end_tick(now, self.events[first_event:])
                first_event = len(self.events)
            self.events.append(TickEnded(now, sent, received, lost))
        self.tick += 1
        events = self.events.copy()
        self.events.clear()
        return events

    def close(self) -> None:
        """Stop any child processes that run the peers, which can take no more turns then.

        The last tick of a run normally does this automatically.
        """
        self._host.close()

    def snapshot(self, ages: bool = True, keys: KeyViewCache | None = None) -> Snapshot:
        """Return the current state of the cluster for display.

        Args:
            ages: Whether to include the matrix of heartbeat ages.
            keys: A cache to reuse between snapshots, which avoids recomputing unchanged keys.
        """
        peers = [(self.state_of(peer), self.since[peer - 1]) for peer in range(1, self.size + 1)]
        parts = self._host, self.network, self.active_faults
        return take_snapshot(self.tick, peers, *parts, ages, keys)

    def key_views(self) -> list[KeyView]:
        """Return the value, replicas and holders of every existing key, sorted by key."""
        return KeyViewCache().views(self._host)

    def state_for_hash(self) -> object:
        """Return the state to include in `state_hash`."""
        alarms = sorted((tick, sorted(peers)) for tick, peers in self._wake_ups.items() if peers)
        saved = [self.group.saved] if self.group.are_saved else []
        disks = self._host.disks_for_hash()
        peers = self.down_states, self.since, self.leaving, disks, alarms, *saved
        draws = self._transactions, self._fault_stream, self._client_stream
        return self.tick, peers, draws, self.group, self.nodes, self.network, self.active_faults

    def live_members(self) -> list[int]:
        """Return the peers that are running, have joined, and are not leaving or about to crash."""
        members = self.group.members()
        if self.leaving or self._host.deferred_crashes:
            leaving = {*self.leaving, *self._host.deferred_crashes}
            return [peer for peer in members if peer not in leaving]
        return members

    def unpaused_members(self) -> list[int]:
        """Return the numbers of the live members that are not paused."""
        paused = self.active_faults.paused()
        return [peer for peer in self.live_members() if peer not in paused]

    def state_of(self, peer: int) -> PeerState:
        """Return the state of a peer."""
        state = LEAVING if peer in self.leaving else self.group.state.item(peer - 1)
        return _RUNNING_STATES.get(state, self.down_states[peer - 1])

    def randbelow(self, bound: int) -> int:
        """Return a random integer in ``range(bound)``, drawn from the random stream for faults."""
        return self._fault_stream.randbelow(bound)

    def replicas(self, key: str) -> Sequence[int]:
        """Return the live peers that are replicas of `key`, primary first.

        The host may provide the answer (see `Host.find_replicas`). Otherwise it comes from the ring
        of the live members.
        """
        live = self.live_members()
        from_host = self._host.find_replicas(
            self.tick, key, lambda: live[self.randbelow(len(live))]
        )
        if from_host is not None:
            return [peer for peer in dict.fromkeys(from_host) if peer in live]
        return Ring(live, *self.scenario.placement).replicas(key)

    def start_or_join(self, peer: int, keep: bool = False) -> str | None:
        """Restart a peer that is down, or add a new peer if `peer` is the next unused number.

        If `keep` is True, the peer gets back the disk that it had when it crashed. Returns None on
        success, or a message for the user that says why the peer cannot start.
        """
        if not 1 <= peer <= self.size + 1:
            return f"Peer {peer} cannot join: the next new peer is number {self.size + 1}."
        if peer > self.size:
            self.grow(peer)
        if self.group.state[peer - 1] != DOWN:
            return f"Peer {peer} is already running."
        if peer <= self.scenario.peers and self.down_states[peer - 1] == "waiting":
            return f"Peer {peer} will start automatically at tick {self.scenario.start_tick(peer)}."
        self.start(peer, keep=keep)
        return None

    def start(self, peer: int, founder: bool = False, keep: bool = False) -> None:
        """Start a peer with empty memory.

        Args:
            peer: The number of the peer.
            founder: Whether the peer is the first member of the group, and so does not have to
                join.
            keep: Whether the peer gets back the disk that it had when it crashed.
        """
        is_late = peer > self.scenario.peers or self.down_states[peer - 1] != "waiting"
        seeks = is_late and self.group.are_saved
        was_alone = seeks and (self._host.was_alone(peer, keep) or self._host.is_only_peer(peer))
        founder = founder or was_alone
        self.group.start(peer - 1, self.tick, founder, seeks)
        self.since[peer - 1] = self.tick
        self.events.append(MembersJoined(self.tick, [peer], [peer]))
        self.events.append(PeerStarted(self.tick, peer, founder, keep))
        # These peers have no group to join, so they are members at once.
        if not founder and self.group.state[peer - 1] == MEMBER:
            self.events.append(MembersJoined(self.tick, [peer], [peer]))
        if was_alone:
            self._rings_changed([peer])
        self.schedule_turn(peer, self._host.start(self.tick, peer, keep))

    def fail(self, peer: int, group_failure: bool = False) -> None:
        """Crash a peer. The host may postpone the crash until the end of this tick.

        `group_failure` marks the crash as part of the course's test in which half the group fails.
        """
        if self._host.defer_crash(peer, group_failure):
            return
        within = self._host.interruptions.pop(peer, None)
        self.events.append(PeerFailed(self.tick, peer, group_failure, within))
        self._host.save_disk(peer)
        self.stop(peer, "failed")

    def stop(self, peer: int, condition: PeerState) -> None:
        """Stop `peer` and discard its memory. `condition` is its new state, "failed" or "left"."""
        if self.group.are_saved and self._host.knows_group(peer):
            self.group.save(peer - 1, self.tick)
        self._host.stop(self.tick, peer)
        if peer in self._host.exited_peers:
            self.schedule_turn(peer, self.tick + 1)
        self.group.stop(peer - 1)
        self.network.drop_waiting(self.tick, peer)
        self.active_faults.end_for_peer(peer)
        self.down_states[peer - 1] = condition
        self.since[peer - 1] = self.tick
        if peer in self.leaving:
            self.leaving.remove(peer)

    def leave(self, peer: int) -> None:
        """Start the graceful departure of a member.

        Over the next ticks, the peer passes its data to other peers, announces that it leaves, and
        stops.
        """
        self._host.leave(self.tick, peer, self.tick + 2 * self.scenario.t_cleanup)
        if self.nodes[peer - 1].may_say_goodbye:
            self.group.leave(peer - 1)
        self.leaving.append(peer)
        self.since[peer - 1] = self.tick
        self._rings_changed([peer])
        self.events.append(PeerLeaving(self.tick, peer))

    def forget(self, peer: int) -> str | None:
        """Declare that a crashed peer is gone for good, so that other peers stop waiting for it.

        Returns None on success, or an error message for the user.
        """
        reason = self._host.forget(self.tick, peer)
        self._roster_shrank()
        return reason

    def _roster_shrank(self) -> None:
        """Unblock the peers that were waiting for a peer that is now gone for good.

        They get a turn in the next tick. If the only remaining peer is still joining, it becomes a
        member, because no other peer can admit it.
        """
        for peer in self._host.roster_watchers():
            self.schedule_turn(peer, self.tick + 1)
        for peer in range(1, self.size + 1):
            if self._host.is_only_peer(peer) and self.group.state[peer - 1] == JOINING:
                self.group.state[peer - 1] = MEMBER
                self.events.append(MembersJoined(self.tick, [peer], [peer]))
                self._rings_changed([peer])
                self.schedule_turn(peer, self.tick + 1)

    def grow(self, size: int) -> None:
        """Add peers until there are `size` of them. The new peers are not started."""
        self.size = size
        self.group.grow(size)
        self.network.grow(size)
        self._grow_lists()
        self.active_faults.update_network()

    def schedule_turn(self, peer: int, tick: int) -> None:
        """Make the node of `peer` run in `tick`, even if no message arrives for it."""
        if tick < self.ticks:
            self._wake_ups[tick].add(peer)

    def _rings_changed(self, peers: Sequence[int]) -> None:
        """Mark the cached rings of `peers` as outdated, and wake them if their code uses rings."""
        for peer, _ in groupby(peers):
            self.group.invalidate_ring(peer - 1)
            if self._host.follows_rings:
                self.schedule_turn(peer, self.tick)

    def _grow_lists(self) -> None:
        self._host.grow(self.tick, self.size)
        added = self.size - len(self.since)
        self.down_states += ["waiting"] * added
        self.since += [0] * added

    # --- for code that is written for one kind of peer --------------------------------------

    @property
    def hosting(self) -> Host[Any]:
        """The `Host` object that runs the code of the peers."""
        return self._host

    @property
    def host(self) -> "NodeHost | None":
        """The old name of `hosting`, from release 0.8. It is None unless the peers run Python."""
        from ringscope.simulation.hosts.node_host import NodeHost

        return self._host if isinstance(self._host, NodeHost) else None

    def store_node(self, peer: int) -> KeyValueNode:
        """Return the node of a peer that runs the built-in store."""
        node = self.nodes[peer - 1]
        assert isinstance(node, KeyValueNode), "this peer runs a user's node"
        return node

    # --- the phases of a tick ---------------------------------------------------------------

    def _report_start(self) -> None:
        scenario = self.scenario
        self.events.append(
            RunStarted(
                0,
                scenario.name,
                scenario.text,
                self.seed,
                scenario.peers,
                self.ticks,
                engine_name(scenario.rules),
                self.capabilities.writes_log,
            )
        )

    def _start_peers(self, now: int) -> None:
        starts = self.scenario.starts_per_tick
        first = now * starts + 1
        for peer in range(first, min(first + starts, self.scenario.peers + 1)):
            if self.down_states[peer - 1] == "waiting":
                self.start(peer, founder=peer == 1)

    def _apply_actions(self, now: int) -> None:
        self._coordinators = []
        self.active_faults.start_tick(now)
        for action, injected in self._due.get(now, ()):
            if isinstance(action, Fault):
                self._coordinators = []
                self._host.before_fault(action)
                reason = action.apply(self)
                self._host.before_fault(None)
            else:
                assert isinstance(action, ClientOperation), "there are no other actions"
                reason = self._start_client_operation(action)
            if reason is not None:
                self.events.append(ActionRejected(now, action, reason))
            elif injected or isinstance(action, Fault):
                self.events.append(ActionApplied(now, action, injected))

    def _start_client_operation(self, action: ClientOperation) -> str | None:
        """Start a client operation. Return an error message, or None on success."""
        if isinstance(action, Request) != bool(self.capabilities.workload):
            return f"{action.text} was written for another workload."
        if not self.capabilities.handles(action.kind):
            return (
                f"The node {self.capabilities.name} has no handler for the operation {action.kind}."
            )
        if self.tick < self._first_client_tick:
            return (
                "The course's framework does not start the store until tick "
                f"{self._first_client_tick}."
            )
        if not self._coordinators:
            self._coordinators = self.unpaused_members()
        live = self._coordinators
        if action.via is not None and action.via not in live:
            paused = action.via in self.active_faults.paused()
            why = "it is paused" if paused else "it is not a running member of the group"
            return f"Peer {action.via} cannot coordinate: {why}."
        if not live:
            return "The group has no live member that can coordinate the operation."
        counted = self._counted_operations
        is_uncounted = counted is not None and (action.kind, action.key) not in counted
        coordinator = action.via or self._draw_coordinator(live, is_uncounted=is_uncounted)
        if not self._transactions:
            self._admit_clients()
        self._transactions += 1
        version = (self.active_faults.clock(coordinator), self._transactions, coordinator)
        request = QueryRequest.of(action, version)
        quorum = self.scenario.write_quorum if action.writes else self.scenario.read_quorum
        first_event = len(self.events)
        due = self._host.start_operation(self.tick, coordinator, request, action.value, quorum)
        self.schedule_turn(coordinator, due)
        if is_uncounted:
            self._mark_as_uncounted(first_event)
        return None

    def _draw_coordinator(self, peers: Sequence[int], *, is_uncounted: bool) -> int:
        if not is_uncounted:
            return peers[self._client_stream.randbelow(len(peers))]
        # With a stream of its own, this draw leaves the coordinators of the test unchanged.
        bits = draw_in_python(stream_key(self.seed, "uncounted"), self._transactions, 0, 0)
        return peers[bits % len(peers)]

    def _mark_as_uncounted(self, first_event: int) -> None:
        """Mark the start of the operation that the host has reported from `first_event` on."""
        for index, event in enumerate(self.events[first_event:], first_event):
            if type(event) is OperationStarted:
                self.events[index] = replace(event, is_uncounted=True)

    def _admit_clients(self) -> None:
        """Wake the live members before the first client operation, so that the store can start."""
        started_at = {peer: self.since[peer - 1] for peer in self.live_members()}
        self._host.admit_clients(started_at)
        if self._host.reports_replies:
            from ringscope.simulation.replies import ReplyWatcher  # Only pictures need this.

            self._replies = ReplyWatcher(self.network, self.nodes)
        for peer in started_at:
            self.schedule_turn(peer, self.tick)

    def _membership_turns(self, resting: PeerMask | None, until: int) -> TickResults:
        """Run the membership protocol for this tick, and maybe for later ticks before `until`.

        Later ticks are included while nothing else can affect the member lists. `resting` marks the
        peers that skip their turn because they are paused or slowed.
        """
        network = self.network
        group = self.group
        now = self.tick
        if own_turns := self._host.own_membership_turns(now, network, resting, self.trace):
            return own_turns
        if not group.has_protocol:
            return _NO_TURNS
        group.set_resting(resting)
        if network.membership.needs_delivery(resting):
            arrival = network.deliver_membership(now, resting)
            if self.trace:
                self.events += hold_events(now, "membership", arrival)
            turns = group.turn_with_arrivals(now, arrival.delivered, network.membership.held)
        else:
            in_flight = network.membership.in_flight
            until = self._undisturbed_until(until)
            # In a batch, the member lists run ahead of the store turns. Each store turn must still
            # see the rings as they were in its own tick.
            needs_rings = until > now + 1 and self._host.follows_rings
            if needs_rings:
                group.cache_rings()
            turns = group.turns(now, in_flight, network.rules, until, needs_rings)
        network.send_membership(now + len(turns.counts) - 1, group.sent)
        _, received, _ = turns.counts[-1]
        turns.counts[-1] = [network.membership.sent, received, network.membership.lost]
        return turns

    def _undisturbed_until(self, until: int) -> int:
        """Return the first tick that cannot be computed in one batch with the current tick.

        A batch stops before anything else can affect the member lists, and at `until` at the
        latest.
        """
        is_starting = self.tick * self.scenario.starts_per_tick < self.scenario.peers
        if self.trace or self.counted == "membership" or is_starting or self.leaving:
            return self.tick + 1
        may_crash = self.capabilities.may_crash  # If so, any store turn can change the group.
        if may_crash and self.network.has_store_traffic:
            return self.tick + 1
        until = min(until, self.active_faults.quiet_until(self.tick))
        ticks = range(self.tick + 1, until)
        if may_crash:
            for tick in ticks:
                if tick in self._due or tick - 1 in self._wake_ups:
                    return tick
        else:
            for tick in ticks:
                if tick in self._due and self._disturbs(tick):
                    return tick
        return until

    def _disturbs(self, tick: int) -> bool:
        """Return whether a batch of ticks must stop before `tick`, which has scheduled actions.

        It must stop before a fault, and before the run's first client operation.
        """
        return self.has_fault_in(range(tick, tick + 1)) or self._transactions == 0

    def _lists_changed(self, changes: Sequence[AnyEvent]) -> None:
        self.events += changes
        for event in changes:
            if isinstance(event, MembersJoined | MembersRemoved):
                self._rings_changed(event.observers)

    def _report_membership(self, now: int) -> None:
        network = self.network
        self._emit_counts(
            now, "membership", network.sent_by_peer(network.membership), self.group.received()
        )
        if self.trace:
            self.events.append(MessagesSent(now, "membership", *network.membership_traffic()))

    def _store_turns(self, now: int, resting: PeerMask | None) -> int:
        network = self.network
        due: Collection[int] = self._wake_ups.pop(now, ())
        if resting is not None:
            self._wake_ups[now + 1].update([peer for peer in due if resting[peer - 1]])
            due = [peer for peer in due if not resting[peer - 1]]
        arrival, arriving = network.receive_store(now, resting)
        if self.trace and arrival:
            self.events += hold_events(now, "store", arrival)
        arriving = network.add_same_tick_messages(now, arriving, resting)
        inboxes, received = self._inboxes(due, arriving) if due or arriving else ({}, 0)
        if inboxes:
            for peer, tick in self._host.turns(now, inboxes):
                if tick < self.ticks:  # This is `schedule_turn`, inlined for speed.
                    self._wake_ups[tick].add(peer)
        network.send_store(now)
        if self._replies:
            self._replies.inboxes = now, inboxes
        if self.trace or (self.counted == "store" and (arriving or len(network.store.in_flight))):
            by_peer = [len(inboxes.get(peer, ())) for peer in range(1, self.size + 1)]
            self._emit_counts(now, "store", network.sent_by_peer(network.store), by_peer)
        if self.trace:
            self.events.append(MessagesSent(now, "store", *network.store_traffic()))
        return received

    def _inboxes(
        self, due: Iterable[int], arriving: Sequence[StoreEnvelope]
    ) -> tuple[dict[int, Inbox], int]:
        """Return the inbox of each peer that runs in this tick, and the total number of messages.

        A peer runs if it has `arriving` messages or is in `due`. The inboxes are in peer order.
        Peers that are down are left out, except for `Host.exited_peers`.
        """
        by_target: dict[int, list[StoreEnvelope]] = {}
        for envelope in arriving:
            target = envelope[1]
            if target in by_target:
                by_target[target].append(envelope)
            else:
                by_target[target] = [envelope]
        inboxes: dict[int, Inbox] = {}
        received = len(arriving)
        state = self.group.state.item
        for peer in sorted({*due, *by_target}):
            if state(peer - 1) != DOWN or peer in self._host.exited_peers:
                inboxes[peer] = by_target.get(peer, ())
            else:
                received -= len(by_target.get(peer, ()))
        return inboxes, received

    def _emit_counts(
        self, now: int, layer: Layer, sent: Sequence[int], received: Sequence[int]
    ) -> None:
        self.events.append(MessagesCounted(now, layer, sent, received))

    def _apply_deferred_crashes(self, now: int) -> None:
        deferred = self._host.deferred_crashes
        self._host.deferred_crashes = {}
        self._crashed_late = now, list(deferred)
        for peer, group_failure in deferred.items():
            if self.group.state[peer - 1] != DOWN:
                self.fail(peer, group_failure)

    def _finish_leaving(self, now: int) -> None:
        """Move each leaving peer to the next stage of its departure.

        A peer first passes on its data, and then announces that it leaves. After that, it stops as
        soon as it is idle or its deadline has passed.
        """
        for peer in list(self.leaving):
            if self.group.state[peer - 1] == MEMBER and self.nodes[peer - 1].may_say_goodbye:
                self.group.leave(peer - 1)
                self.group.invalidate_ring(peer - 1)
            said_goodbye = self.group.last_seen[peer - 1, peer - 1] < 0
            is_overdue = now - self.since[peer - 1] >= 2 * self.scenario.t_cleanup
            if said_goodbye and (self.nodes[peer - 1].is_idle or is_overdue):
                self.stop(peer, "left")
                self.events.append(PeerLeft(now, peer))
                self._roster_shrank()
