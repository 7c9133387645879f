"""The cluster: all peers of a run and the network between them, computed tick by tick.

It knows its peers only through their host (see `hosts`), whatever code they run.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import groupby
from typing import TYPE_CHECKING, Any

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
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    RunStarted,
    TickEnded,
    _OperationMessagesSent,
)
from ringscope.faults.fault import Fault
from ringscope.protocol.membership.lists import DOWN, JOINING, LEAVING, MEMBER
from ringscope.protocol.ring import Ring
from ringscope.protocol.store.messages import QueryRequest, StoreEnvelope
from ringscope.protocol.store.node import KeyValueNode
from ringscope.randomness import RandomStream
from ringscope.scenario import Scenario, course_driver
from ringscope.scenario.rules import engine_name
from ringscope.simulation.active_faults import ActiveFaults
from ringscope.simulation.hosts import host_class
from ringscope.simulation.hosts.host import Host, HostedNode, Inbox, Ports
from ringscope.simulation.member_lists import TickResults
from ringscope.simulation.snapshot import KeyView, KeyViewCache, PeerState, Snapshot, take_snapshot
from ringscope.time_limit import check_time

if TYPE_CHECKING:
    from ringscope.simulation.hosts.node_host import NodeHost

_RUNNING_STATES: dict[int, PeerState] = {JOINING: "joining", MEMBER: "member", LEAVING: "leaving"}
_NO_TURNS = TickResults([[0, 0, 0]], {})


class Cluster:
    """All peers of one run in one deterministic, single-threaded simulation.

    tick: number of ticks computed, which is also the tick that `step` computes next.
    capabilities: what its peers offer; nodes: what runs on them, by peer at its number - 1.
    seed: replaces the scenario's own.
    actions: injected ones, each at its tick.
    trace: whether to emit events about single messages; this changes nothing else.
    counted: layer whose messages are counted per peer even without `trace`, in ticks that have any.
    is_lean: only its events are needed, without `trace` and `counted`: no snapshot and no hash.
    """

    #: Attributes that may be replaced but never change, so checkpoints share them.
    INPUTS = ("scenario", "_due")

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
        self.message_kinds, self.has_steps = scenario.message_kinds, scenario.capabilities.has_steps
        self.down_states: list[PeerState] = []  # by peer; it counts only while the peer is down
        self.since: list[int] = []  # by peer, the tick in which its state last changed
        self._alarms: dict[int, set[int]] = defaultdict(set)  # by tick, peers that need a turn
        self.leaving: list[int] = []
        self.events: list[AnyEvent] = []
        self._transactions = 0  # client operations so far
        self.active_faults = ActiveFaults(self, self.network, self.seed, self.events.append)
        self._fault_stream = RandomStream(self.seed, "faults")
        self._client_stream = RandomStream(self.seed, "workload")
        self._coordinators: list[int] = []  # peers that can coordinate; empty: to be computed
        faults = self.active_faults
        faults.reads_clock = scenario.capabilities.reads_clock
        of_faults = faults.clock, faults.resting_peers, faults.crash_points
        ports = Ports(self.network.post, self.events.append, *of_faults)
        host: Host[Any] = new_host(scenario, self.seed, ports)
        self._host = host
        self.capabilities, self.group, self.disks = host.capabilities, host.group, host.disks
        self.nodes: Sequence[HostedNode] = host.nodes
        self._grow_lists()
        due: dict[int, list[tuple[Action, bool]]] = defaultdict(list)
        for action in [*course_driver.course_timeline(scenario, self.seed), *scenario.timeline]:
            due[action.tick].append((action, False))
        for action in actions:
            due[action.tick].append((action, True))
        #: By tick: its actions, each with whether it is injected.
        self._due: Mapping[int, Sequence[tuple[Action, bool]]] = dict(due)

    @property
    def finished(self) -> bool:
        """Whether all ticks of the run have been computed."""
        return self.tick >= self.ticks

    @property
    def crashed_late(self) -> Sequence[int]:
        """The peers that the course's driver has crashed after their turn in the last tick."""
        tick, peers = self._crashed_late
        return peers if tick == self.tick - 1 else ()

    def inject(self, action: Action) -> Action:
        """Schedule `action` for the next tick as an injected one; return it with that tick."""
        action = action.at(self.tick)
        self._due = {**self._due, self.tick: [*self._due.get(self.tick, ()), (action, True)]}
        return action

    def injected(self) -> list[Action]:
        """Return the injected actions, in order of time."""
        return [one for tick in sorted(self._due) for one, injected in self._due[tick] if injected]

    def cancel_actions(self, actions: Collection[Action]) -> None:
        """Cancel these actions; none of them may have taken effect."""
        kept = {
            tick: [due for due in self._due.get(tick, ()) if due[0] not in actions]
            for tick in {action.tick for action in actions}
        }
        self._due = {**self._due, **kept}

    def replace_actions(self, others: Mapping[Action, Action]) -> None:
        """Put other actions of the same ticks in the places of some that have not taken effect."""
        changed = {
            tick: [(others.get(one, one), injected) for one, injected in self._due.get(tick, ())]
            for tick in {action.tick for action in others}
        }
        self._due = {**self._due, **changed}

    def has_fault_in(self, ticks: range) -> bool:
        """Return whether a fault is due in one of these ticks."""
        return any(isinstance(one, Fault) for tick in ticks for one, _ in self._due.get(tick, ()))

    def step(self) -> list[AnyEvent]:
        """Compute one tick and return its events in order.

        The order is fixed: peers start; due actions take effect; every live peer takes its
        membership turn, then its store turn, with the messages that arrive in this tick; what they
        sent goes to the network, which decides its fate.
        """
        return self.advance(self.tick + 1)

    def advance(self, until: int) -> list[AnyEvent]:
        """Compute the next tick like `step`, or several, all of them before `until`.

        While no action is due and no member list changes, the membership turns of all these ticks
        are computed first, in one call of the kernel.  The store reads only the member lists and
        gossip never reads the store, so the result is the same.
        """
        if self.tick == 0:
            self._report_start()
        if self.tick < self.scenario.peers:
            self._start_peers(self.tick)
        self._apply_actions(self.tick)
        resting = self.active_faults.resting(self.tick)
        turns = self._membership_turns(resting, until)
        first, network, end_tick = self.tick, self.network, self._host.end_tick
        changes, is_watched = turns.changes, self.trace or self.counted == "membership"
        strikes = self.active_faults.strikes
        for now, (sent, received, lost) in enumerate(turns.counts, first):
            check_time()
            self.tick = now
            if now in self._due and now > first:
                self._apply_actions(now)
            if now in changes:
                self._lists_changed(changes[now])
            if is_watched:
                self._report_membership(now)
            if self.trace or now in self._alarms or network.has_store_traffic:
                received += self._store_turns(now, resting)
                sent += network.store.sent
                lost += network.store.lost
            if network.kind_effects.by_kind or strikes.awaited:
                strikes.report_messages(now)
            if crashed := end_tick(now):
                for peer in crashed:
                    self.fail(peer)
            if doomed := self._host.doomed:
                self._host.doomed = {}
                self._crashed_late = now, [*doomed]
                for peer, group_failure in doomed.items():
                    if self.group.state[peer - 1] != DOWN:
                        self.fail(peer, group_failure)
            if self.leaving:
                self._finish_leaving(now)
            self.events.append(TickEnded(now, sent, received, lost))
        self.tick += 1
        events = self.events.copy()
        self.events.clear()
        return events

    def close(self) -> None:
        """End any process of its peers, which cannot go on then; the last tick does it, too."""
        self._host.close()

    def snapshot(self, ages: bool = True, keys: KeyViewCache | None = None) -> Snapshot:
        """Return the state after the ticks computed so far; `ages`: with heartbeat ages."""
        peers = [(self.state_of(peer), self.since[peer - 1]) for peer in range(1, self.size + 1)]
        parts = self._host, self.network, self.active_faults
        return take_snapshot(self.tick, peers, *parts, ages, keys)

    def key_views(self) -> list[KeyView]:
        """Return all keys that exist, in byte order; a snapshot has only the first ones."""
        return KeyViewCache().views(self._host)

    def state_for_hash(self) -> object:
        """Return the state that `state_hash` covers."""
        alarms = sorted((tick, sorted(peers)) for tick, peers in self._alarms.items() if peers)
        saved = [self.group.saved] if self.group.are_saved else []
        disks = self._host.disks_for_hash()
        peers = self.down_states, self.since, self.leaving, disks, alarms, *saved
        draws = self._transactions, self._fault_stream, self._client_stream
        return self.tick, peers, draws, self.group, self.nodes, self.network, self.active_faults

    def live_members(self) -> list[int]:
        """Return the numbers of the peers that are running members."""
        members = self.group.members()
        if self.leaving or self._host.doomed:
            leaving = {*self.leaving, *self._host.doomed}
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
        """Return a random number below `bound` from the stream of the faults."""
        return self._fault_stream.randbelow(bound)

    def replicas(self, key: str) -> Sequence[int]:
        """Return the replica set of `key` over the live members, primary first."""
        live = self.live_members()
        asked = self._host.replicas_by(self.tick, key, lambda: live[self.randbelow(len(live))])
        if asked is not None:
            return [peer for peer in dict.fromkeys(asked) if peer in live]
        return Ring(live, *self.scenario.placement).replicas(key)

    def start_or_join(self, peer: int, keep: bool = False) -> str | None:
        """Start a peer that is down, or add the next new one; return why it cannot start, else
        None.
        """
        if not 1 <= peer <= self.size + 1:
            return f"Peer {peer} cannot join: the next new peer is number {self.size + 1}."
        if peer > self.size:
            self.grow(peer)
        if self.group.state[peer - 1] != DOWN:
            return f"Peer {peer} is already running."
        if peer <= self.scenario.peers and self.down_states[peer - 1] == "waiting":
            return f"Peer {peer} starts by itself at tick {self.scenario.start_tick(peer)}."
        self.start(peer, keep=keep)
        return None

    def start(self, peer: int, founder: bool = False, keep: bool = False) -> None:
        """Start a peer with empty memory.

        founder: it is the first member and need not join; keep: it has the copies from its disk.
        """
        is_late = peer > self.scenario.peers or self.down_states[peer - 1] != "waiting"
        seeks = is_late and self.group.are_saved
        was_alone = seeks and (self._host.was_alone(peer, keep) or self._host.is_only_peer(peer))
        founder = founder or was_alone
        self.group.start(peer - 1, self.tick, founder, seeks)
        self.since[peer - 1] = self.tick
        self.events.append(MembersJoined(self.tick, [peer], [peer]))
        self.events.append(PeerStarted(self.tick, peer, founder, keep))
        if not founder and self.group.state[peer - 1] == MEMBER:  # there is no group to join
            self.events.append(MembersJoined(self.tick, [peer], [peer]))
        if was_alone:
            self._rings_changed([peer])
        self.schedule_turn(peer, self._host.start(self.tick, peer, keep))

    def fail(self, peer: int, group_failure: bool = False) -> None:
        """Crash a peer.  group_failure: as one of the course's "half the group"."""
        if self._host.defer_crash(peer, group_failure):
            return
        within = self._host.interruptions.pop(peer, None)
        self.events.append(PeerFailed(self.tick, peer, group_failure, within))
        self._host.save_disk(peer)
        self.stop(peer, "failed")

    def stop(self, peer: int, condition: PeerState) -> None:
        """Stop a peer, which loses its memory; `condition`: failed or left."""
        if self.group.are_saved and self._host.knows_group(peer):
            self.group.save(peer - 1, self.tick)
        self._host.stop(self.tick, peer)
        if peer in self._host.answering:
            self.schedule_turn(peer, self.tick + 1)
        self.group.stop(peer - 1)
        self.network.drop_waiting(self.tick, peer)
        self.active_faults.end_for_peer(peer)
        self.down_states[peer - 1] = condition
        self.since[peer - 1] = self.tick
        if peer in self.leaving:
            self.leaving.remove(peer)

    def leave(self, peer: int) -> None:
        """Make a member leave: it passes on its copies, says goodbye, and stops."""
        self._host.leave(self.tick, peer, self.tick + 2 * self.scenario.t_cleanup)
        if self.nodes[peer - 1].may_say_goodbye:
            self.group.leave(peer - 1)
        self.leaving.append(peer)
        self.since[peer - 1] = self.tick
        self._rings_changed([peer])
        self.events.append(PeerLeaving(self.tick, peer))

    def forget(self, peer: int) -> str | None:
        """Go on without a crashed peer; return why that cannot be done, else None."""
        reason = self._host.forget(self.tick, peer)
        self._roster_shrank()
        return reason

    def _roster_shrank(self) -> None:
        """Wake the peers that wait, and make a joining one a member if no other can admit it."""
        for peer in self._host.roster_watchers():
            self.schedule_turn(peer, self.tick + 1)
        for peer in range(1, self.size + 1):
            if self._host.is_only_peer(peer) and self.group.state[peer - 1] == JOINING:
                self.group.state[peer - 1] = MEMBER
                self.events.append(MembersJoined(self.tick, [peer], [peer]))
                self._rings_changed([peer])
                self.schedule_turn(peer, self.tick + 1)

    def grow(self, size: int) -> None:
        """Make room for peers up to number `size`."""
        self.size = size
        self.group.grow(size)
        self.network.grow(size)
        self._grow_lists()
        self.active_faults.update_network()

    def schedule_turn(self, peer: int, tick: int) -> None:
        """Give `peer` a store turn in `tick`, even if no message arrives."""
        if tick < self.ticks:
            self._alarms[tick].add(peer)

    def _rings_changed(self, peers: Sequence[int]) -> None:
        """Record that the rings of these peers (in order, with repetitions) have changed."""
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
        """The host of its peers, whatever they run."""
        return self._host

    @property
    def host(self) -> "NodeHost | None":
        """The name of release 0.8 for `hosting`, but None unless the peers run Python."""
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
                reason = self._operate(action)
            if reason is not None:
                self.events.append(ActionRejected(now, action, reason))
            elif injected or isinstance(action, Fault):
                self.events.append(ActionApplied(now, action, injected))

    def _operate(self, action: ClientOperation) -> str | None:
        """Start a client operation at its coordinator; return why it cannot start, else None."""
        if isinstance(action, Request) != bool(self.capabilities.workload):
            return f"{action.text} was written for another workload."
        if not self.capabilities.handles(action.kind):
            return f"The node {self.capabilities.name} has no handler {action.kind}."
        if self.tick < self._first_client_tick:
            return f"The course starts the store at tick {self._first_client_tick}."
        live = self._coordinators = self._coordinators or self.unpaused_members()
        if action.via is not None and action.via not in live:
            paused = action.via in self.active_faults.paused()
            why = "it is paused" if paused else "it is not a running member of the group"
            return f"Peer {action.via} cannot coordinate: {why}."
        if not live:
            return "No live member of the group is there to coordinate."
        coordinator = action.via or live[self._client_stream.randbelow(len(live))]
        if not self._transactions:
            self._admit_clients()
        transaction = self._transactions = self._transactions + 1
        version = (self.active_faults.clock(coordinator), transaction, coordinator)
        request = QueryRequest.of(action, version)
        quorum = self.scenario.write_quorum if action.writes else self.scenario.read_quorum
        due = self._host.start_operation(self.tick, coordinator, request, action.value, quorum)
        self.schedule_turn(coordinator, due)
        return None

    def _admit_clients(self) -> None:
        """Tell the host that the first operation follows, and give all members a turn."""
        started_at = {peer: self.since[peer - 1] for peer in self.live_members()}
        self._host.admit_clients(started_at)
        for peer in started_at:
            self.schedule_turn(peer, self.tick)

    def _membership_turns(self, resting: PeerMask | None, until: int) -> TickResults:
        """Run the membership turns of this tick, or of all ticks before `until` that nothing
        disturbs.
        """
        network, group, now = self.network, self.group, self.tick
        if own := self._host.own_membership_turns(now, network, resting, self.trace):
            return own
        if not group.has_protocol:
            return _NO_TURNS
        group.set_resting(resting)
        if network.membership.needs_delivery(resting):
            arrival = network.deliver_membership(now, resting)
            if self.trace:
                self.events += hold_events(now, "membership", arrival)
            turns = group.turn_with_arrivals(now, arrival.delivered, network.membership.held)
        else:
            in_flight, until = network.membership.in_flight, self._undisturbed_until(until)
            # The lists run ahead of the store turns, which have to see the rings of their tick.
            needs_rings = until > now + 1 and self._host.follows_rings
            if needs_rings:
                group.cache_rings()
            turns = group.turns(now, in_flight, network.rules, until, needs_rings)
        network.send_membership(now + len(turns.counts) - 1, group.sent)
        turns.counts[-1][0::2] = network.membership.sent, network.membership.lost
        return turns

    def _undisturbed_until(self, until: int) -> int:
        """Return the tick, at most `until`, before which the membership turns can run in one go."""
        is_starting = self.tick * self.scenario.starts_per_tick < self.scenario.peers
        if self.trace or self.counted == "membership" or is_starting or self.leaving:
            return self.tick + 1
        may_crash = self.capabilities.may_crash  # then any store turn can change the group
        if may_crash and self.network.has_store_traffic:
            return self.tick + 1
        until = min(until, self.active_faults.quiet_until(self.tick))
        ticks = range(self.tick + 1, until)
        if may_crash:
            return next((t for t in ticks if t in self._due or t - 1 in self._alarms), until)
        return next(filter(self._disturbs, filter(self._due.__contains__, ticks)), until)

    def _disturbs(self, tick: int) -> bool:
        """Return whether a fault or the first client operation is due in `tick`."""
        return self.has_fault_in(range(tick, tick + 1)) or self._transactions == 0

    def _lists_changed(self, changes: Sequence[AnyEvent]) -> None:
        self.events += changes
        for event in changes:
            if isinstance(event, MembersJoined | MembersRemoved):
                self._rings_changed(event.observers)

    def _report_membership(self, now: int) -> None:
        network = self.network
        self._count(
            now, "membership", network.sent_by_peer(network.membership), self.group.received()
        )
        if self.trace:
            self.events.append(MessagesSent(now, "membership", *network.membership_traffic()))

    def _store_turns(self, now: int, resting: PeerMask | None) -> int:
        network = self.network
        due: Collection[int] = self._alarms.pop(now, ())
        if resting is not None:
            self._alarms[now + 1].update([peer for peer in due if resting[peer - 1]])
            due = [peer for peer in due if not resting[peer - 1]]
        arrival, arriving = network.receive_store(now, resting)
        if self.trace and arrival:
            self.events += hold_events(now, "store", arrival)
        arriving = network.with_early(now, arriving, resting)
        inboxes, received = self._inboxes(due, arriving) if due or arriving else ({}, 0)
        if inboxes:
            for peer, tick in self._host.turns(now, inboxes):
                if tick < self.ticks:  # `schedule_turn`, without a call for each turn
                    self._alarms[tick].add(peer)
        network.send_store(now)
        if self._host.reports_replies:
            sent = [
                (message.transaction, message.kind, source, target)
                for source, target, message in network.store_sent
                if message.transaction
            ]
            if sent:
                self.events.append(_OperationMessagesSent(now, sent))
        if self.trace or (self.counted == "store" and (arriving or len(network.store.in_flight))):
            by_peer = [len(inboxes.get(peer, ())) for peer in range(1, self.size + 1)]
            self._count(now, "store", network.sent_by_peer(network.store), by_peer)
        if self.trace:
            self.events.append(MessagesSent(now, "store", *network.store_traffic()))
        return received

    def _inboxes(
        self, due: Iterable[int], arriving: Sequence[StoreEnvelope]
    ) -> tuple[dict[int, Inbox], int]:
        """Return the messages by running peer that takes a turn, in order, and their number."""
        by_target: dict[int, list[StoreEnvelope]] = {}
        for envelope in arriving:
            if (target := envelope[1]) in by_target:
                by_target[target].append(envelope)
            else:
                by_target[target] = [envelope]
        inboxes: dict[int, Inbox] = {}
        received, state = len(arriving), self.group.state.item
        for peer in sorted({*due, *by_target}):
            if state(peer - 1) != DOWN or peer in self._host.answering:
                inboxes[peer] = by_target.get(peer, ())
            else:
                received -= len(by_target.get(peer, ()))
        return inboxes, received

    def _count(self, now: int, layer: Layer, sent: Sequence[int], received: Sequence[int]) -> None:
        self.events.append(MessagesCounted(now, layer, sent, received))

    def _finish_leaving(self, now: int) -> None:
        """Let leaving peers say goodbye when they may, and then stop when idle or out of time."""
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
