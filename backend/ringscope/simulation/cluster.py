"""The cluster: all peers of a run and the network between them, computed tick by tick.

`Cluster.step` lists the phases of a tick. The cluster decides when peers start, stop and take
turns. It reaches their code only through a `Host` (see `hosts`), so it works the same way for the
built-in store, Python nodes, C++ solutions and socket programs.

A peer has up to two turns in a tick: a *membership turn* for the membership protocol, and then a
*store turn* for everything else. It gets the store turn only if a message arrives or a turn was
scheduled for it. Peers are numbered from 1, but `group` indexes them from 0.

Where the order of the peers affects the log, it is the order of the course's program. In many
ticks, nothing else affects the membership protocol. Compiled code computes its turns for a *batch*
of such ticks at once; see `Cluster.advance`.
"""

__lazy_modules__ = ["ringscope.simulation.snapshot"]

from collections import defaultdict
from collections.abc import Collection, Iterable, Mapping, Sequence
from itertools import groupby
from typing import TYPE_CHECKING, Any

import msgspec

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
    _StoreMessagesCounted,
)
from ringscope.peers.membership.lists import DOWN, JOINING, LEAVING, MEMBER
from ringscope.peers.ring import Ring
from ringscope.peers.store.messages import QueryRequest, StoreEnvelope
from ringscope.peers.store.node import KeyValueNode
from ringscope.simulation.active_faults import ActiveFaults
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.hosts import host_class
from ringscope.simulation.hosts.host import Host, HostedNode, Inbox, Ports
from ringscope.simulation.member_lists import TickResults
from ringscope.simulation.scenario import Scenario, course_driver
from ringscope.simulation.scenario.rules import engine_name
from ringscope.simulation.scenario.scenario import check_is_scenario
from ringscope.simulation.snapshot import KeyView, KeyViewCache, PeerState, Snapshot, take_snapshot
from ringscope.support.randomness import RandomStream, draw_in_python, stream_key
from ringscope.support.time_limit import check_time

if TYPE_CHECKING:
    from ringscope.simulation.replies import ReplyWatcher

_RUNNING_STATES: dict[int, PeerState] = {JOINING: "joining", MEMBER: "member", LEAVING: "leaving"}
#: One tick in which no membership message is sent, received or lost.
_NO_TURNS = TickResults(counts=[[0, 0, 0]], changes={})
#: The time that a leaving peer gets to pass on its data, as a multiple of `T_CLEANUP`.
_LEAVE_CLEANUP_PERIODS = 2


class _DueAction(msgspec.Struct, frozen=True, gc=False):
    """A scheduled action. `is_injected` is False if it comes from the scenario."""

    action: Action
    is_injected: bool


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
        hosting: The `Host` object that runs the code of the peers.
        capabilities: The features that the peers support.
        group: The member lists of all peers.
        nodes: The node that runs on each peer, at index ``peer - 1``.
        events: The events that the current call of `advance` will return.
        down_states: Why each peer is down, at index ``peer - 1``. It is "waiting" until the peer
            first stops. To get the state of a peer that may be running, use `state_of`.
        since: The tick in which each peer last started, began to leave or stopped.
        leaving: The peers that have begun to leave and have not stopped yet, in that order.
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
        self._totals_store = counted == "store" or bool(scenario.expectations)
        self.message_kinds = scenario.message_kinds
        self.has_steps = scenario.capabilities.has_steps
        self.events: list[AnyEvent] = []

        # The network and its faults.
        new_host = host_class(scenario)
        new_network = new_host.new_lean_network if is_lean else new_host.new_network
        self.network: EmulNet = new_network(scenario)
        self.active_faults = ActiveFaults(self, self.network, self.seed, self.events.append)
        self.active_faults.reads_clock = scenario.capabilities.reads_clock
        self._fault_stream = RandomStream(self.seed, "faults")

        # The host, which runs the code of the peers.
        ports = Ports(
            post=self.network.post,
            emit=self.events.append,
            clock=self.active_faults.clock,
            paused_or_slowed=self.active_faults.paused_or_slowed_peers,
            crash_points=self.active_faults.crash_points,
        )
        host: Host[Any] = new_host(scenario, self.seed, ports)
        self.hosting = host
        self.capabilities = host.capabilities
        self.group = host.group
        self.disks = host.disks
        self.nodes: Sequence[HostedNode] = host.nodes

        # The peers.
        self.size = scenario.peers
        self.down_states: list[PeerState] = []
        self.since: list[int] = []
        self.leaving: list[int] = []
        self._wake_ups: dict[int, set[int]] = defaultdict(set)  # The peers to wake up, by tick.
        self._late_crashes: dict[int, list[int]] = {}  # By tick. See `crashed_late`.
        self._grow_lists()

        # The actions.
        test = course_driver.course_timeline(scenario, self.seed)
        due: dict[int, list[_DueAction]] = defaultdict(list)
        for action in [*test, *scenario.timeline]:
            due[action.tick].append(_DueAction(action, is_injected=False))
        for action in actions:
            due[action.tick].append(_DueAction(action, is_injected=True))
        self._due: Mapping[int, Sequence[_DueAction]] = dict(due)  # By tick.
        self._counted_operations = course_driver.list_counted_operations(scenario, test)
        self._clients = _Clients(self, host)

    # --- computing ticks ----------------------------------------------------------------------

    @property
    def finished(self) -> bool:
        """Whether all ticks of the run have been computed."""
        return self.tick >= self.ticks

    def step(self) -> list[AnyEvent]:
        """Compute one tick and return its events in order.

        The phases of a tick are:

        1. Peers start, if this is their start tick.
        2. The actions that are due are applied.
        3. The running peers take their membership turns, with the messages that arrive.
        4. The running peers take their store turns, with the messages that arrive.
        5. Peers stop, if their code has failed or they have finished leaving.

        Sent messages go to the network, which decides whether and when they are delivered.
        """
        return self.advance(self.tick + 1)

    def advance(self, until: int) -> list[AnyEvent]:
        """Compute one or more ticks, stopping before tick `until`, and return the events in order.

        Call this repeatedly as a faster form of `step`, with the same results. When possible, it
        runs the membership protocol for a batch of several ticks, and the store afterwards. That is
        safe because the membership protocol never reads the store.
        """
        if self.tick == 0:
            self._report_start()
        if self.tick < self.scenario.peers:
            self._start_peers(self.tick)
        self._apply_actions(self.tick)
        paused_or_slowed = self.active_faults.paused_or_slowed(self.tick)
        batch = self._membership_turns(paused_or_slowed, until)
        self._finish_ticks(batch, paused_or_slowed)
        events = self.events.copy()
        self.events.clear()
        return events

    def _membership_turns(self, paused_or_slowed: PeerMask | None, until: int) -> TickResults:
        """Run the membership protocol for this tick, and maybe for later ticks before `until`.

        Later ticks are included while nothing else can affect the member lists. `paused_or_slowed`
        marks the peers that skip their turn because they are paused or slowed.
        """
        network = self.network
        group = self.group
        now = self.tick
        if own_turns := self.hosting.own_membership_turns(
            now, network, paused_or_slowed, self.trace
        ):
            return own_turns
        if not group.has_protocol:
            return _NO_TURNS
        group.set_paused_or_slowed(paused_or_slowed)
        if network.membership.needs_delivery(paused_or_slowed):
            arrival = network.deliver_membership(now, paused_or_slowed)
            if self.trace:
                self.events += hold_events(now, "membership", arrival)
            turns = group.turn_with_arrivals(now, arrival.delivered, network.membership.held)
        else:
            in_flight = network.membership.in_flight
            until = self._end_of_batch(until)
            # In a batch, the member lists run ahead of the store turns. Each store turn must still
            # see the rings as they were in its own tick.
            needs_rings = until > now + 1 and self.hosting.follows_rings
            if needs_rings:
                group.cache_rings()
            turns = group.turns(now, in_flight, network.rules, until, needs_rings)
        network.send_membership(now + len(turns.counts) - 1, group.sent)
        # The network has only now counted the messages that were sent and lost in the last tick.
        _, received, _ = turns.counts[-1]
        turns.counts[-1] = [network.membership.sent, received, network.membership.lost]
        return turns

    def _end_of_batch(self, until: int) -> int:
        """Return the first tick that cannot be computed in one batch with the current tick.

        A batch stops before anything else can affect the member lists, and at `until` at the
        latest.
        """
        next_tick = self.tick + 1
        reports_each_tick = self.trace or self.counted == "membership"
        is_starting = self.tick * self.scenario.starts_per_tick < self.scenario.peers
        if reports_each_tick or is_starting or self.leaving:
            return next_tick
        may_crash = self.capabilities.may_crash  # If so, any store turn can change the group.
        if may_crash and self.network.has_store_traffic:
            return next_tick
        until = min(until, self.active_faults.quiet_until(self.tick))
        if may_crash:
            # Stop before any action, and after any store turn.
            for tick in range(next_tick, until):
                if tick in self._due or tick - 1 in self._wake_ups:
                    return tick
        else:
            # Stop before a fault, and before the run's first client operation.
            has_clients = self._clients.count > 0
            for tick in range(next_tick, until):
                if tick in self._due:
                    has_fault = self.has_fault_in(range(tick, tick + 1))
                    if has_fault or not has_clients:
                        return tick
        return until

    def _finish_ticks(self, batch: TickResults, paused_or_slowed: PeerMask | None) -> None:
        """Compute the rest of each tick whose membership turns are in `batch`.

        Meanwhile, `self.tick` is the tick that is being finished, because the peers' clocks and new
        events use it. Afterwards it is the first tick after the batch.

        In most ticks nothing happens, so each phase is called only if it has work to do.
        """
        first = self.tick
        host = self.hosting
        network = self.network
        first_effects = self.active_faults.first_effects
        replies = self._clients.replies
        is_counted = self.trace or self.counted == "membership"
        first_event = 0  # The index of the first event that `replies` has not seen.
        for now, (sent, received, lost) in enumerate(batch.counts, first):
            check_time()
            self.tick = now

            # `advance` has applied the first tick's actions. Later ones are all client operations.
            if now in self._due and now > first:
                self._apply_actions(now)

            # The results of the membership turns.
            if now in batch.changes:
                self._lists_changed(batch.changes[now])
            if is_counted:
                self._report_membership(now)

            # The store turns, and the faults that first affected a message in this tick.
            if self.trace or now in self._wake_ups or network.has_store_traffic:
                received += self._store_turns(now, paused_or_slowed)
                sent += network.store.sent
                lost += network.store.lost
                if self._totals_store:
                    self.events.append(
                        _StoreMessagesCounted(now, network.store.sent + network.store.lost)
                    )
            if network.kind_effects.by_kind or first_effects.awaited:
                first_effects.report_messages(now)

            # The end of the tick.
            failed = host.end_tick(now)
            if failed or host.deferred_crashes or self.leaving:
                self._stop_peers(now, failed)
            if replies and (replies.active or network.store_sent or now in self._due):
                self.events += replies.end_tick(now, self.events[first_event:])
                first_event = len(self.events)
            self.events.append(TickEnded(now, sent, received, lost))
        self.tick += 1

    def close(self) -> None:
        """Stop any child processes that run the peers, which can take no more turns then.

        The last tick of a run normally does this automatically.
        """
        self.hosting.close()

    # --- the phases of a tick -----------------------------------------------------------------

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
        self.active_faults.start_tick(now)
        coordinators: list[int] = []  # This is a cache, because a tick may have many operations.
        for due in self._due.get(now, ()):
            action = due.action
            if isinstance(action, Fault):
                self.hosting.before_fault(action)
                reason = action.apply(self)
                self.hosting.before_fault(None)
                coordinators = []
            else:
                assert isinstance(action, ClientOperation), "there are no other actions"
                if not coordinators:
                    coordinators = self.unpaused_members()
                reason = self._clients.start(action, coordinators)
            if reason is not None:
                self.events.append(ActionRejected(now, action, reason))
            elif due.is_injected or isinstance(action, Fault):
                self.events.append(ActionApplied(now, action, due.is_injected))

    def _lists_changed(self, changes: Sequence[AnyEvent]) -> None:
        self.events += changes
        for event in changes:
            if isinstance(event, MembersJoined | MembersRemoved):
                self._rings_changed(event.observers)

    def _rings_changed(self, peers: Sequence[int]) -> None:
        """Mark the cached rings of `peers` as outdated, and wake them if their code uses rings."""
        for peer, _ in groupby(peers):
            self.group.invalidate_ring(peer - 1)
            if self.hosting.follows_rings:
                self.schedule_turn(peer, self.tick)

    def _report_membership(self, now: int) -> None:
        network = self.network
        sent = network.sent_by_peer(network.membership)
        self.events.append(MessagesCounted(now, "membership", sent, self.group.received()))
        if self.trace:
            self.events.append(MessagesSent(now, "membership", *network.membership_traffic()))

    def schedule_turn(self, peer: int, tick: int) -> None:
        """Make the node of `peer` run in `tick`, even if no message arrives for it."""
        if tick < self.ticks:
            self._wake_ups[tick].add(peer)

    def _store_turns(self, now: int, paused_or_slowed: PeerMask | None) -> int:
        """Run the store turns of tick `now`, and return the number of messages received."""
        network = self.network
        due: Collection[int] = self._wake_ups.pop(now, ())
        if paused_or_slowed is not None:  # The turn of a paused or slowed peer is postponed.
            self._wake_ups[now + 1].update([peer for peer in due if paused_or_slowed[peer - 1]])
            due = [peer for peer in due if not paused_or_slowed[peer - 1]]
        arrival, arriving = network.receive_store(now, paused_or_slowed)
        if self.trace and arrival:
            self.events += hold_events(now, "store", arrival)
        arriving = network.add_same_tick_messages(now, arriving, paused_or_slowed)
        inboxes, received = self._inboxes(due, arriving) if due or arriving else ({}, 0)
        if inboxes:
            for peer, tick in self.hosting.turns(now, inboxes):
                if tick < self.ticks:  # This is `schedule_turn`, inlined for speed.
                    self._wake_ups[tick].add(peer)
        network.send_store(now)
        if replies := self._clients.replies:
            replies.inboxes = now, inboxes
        has_counts = self.counted == "store" and (arriving or len(network.store.in_flight))
        if self.trace or has_counts:
            sent = network.sent_by_peer(network.store)
            by_peer = [len(inboxes.get(peer, ())) for peer in range(1, self.size + 1)]
            self.events.append(MessagesCounted(now, "store", sent, by_peer))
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
            _, target, _ = envelope
            if target in by_target:
                by_target[target].append(envelope)
            else:
                by_target[target] = [envelope]
        inboxes: dict[int, Inbox] = {}
        received = len(arriving)
        state = self.group.state.item
        for peer in sorted({*due, *by_target}):
            if state(peer - 1) != DOWN or peer in self.hosting.exited_peers:
                inboxes[peer] = by_target.get(peer, ())
            else:
                received -= len(by_target.get(peer, ()))
        return inboxes, received

    def _stop_peers(self, now: int, failed: Sequence[int]) -> None:
        """Stop the peers that go down at the end of a tick. `failed` had an error in their code."""
        for peer in failed:
            self.fail(peer)
        if deferred := self.hosting.deferred_crashes:
            self.hosting.deferred_crashes = {}
            self._late_crashes[now] = list(deferred)
            for peer, group_failure in deferred.items():
                if self.group.state[peer - 1] != DOWN:
                    self.fail(peer, group_failure)
        for peer in list(self.leaving):
            self._continue_leaving(now, peer)

    # --- starting and stopping peers ----------------------------------------------------------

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
        # A peer that restarts or is added later has to search for the group, because the introducer
        # may be down. A user's node that keeps its own member list does that by itself.
        seeks_group = is_late and self.group.are_saved
        # If no other peer is left, nobody could admit this one, so it founds the group again.
        is_alone = seeks_group and (
            self.hosting.was_alone(peer, keep) or self.hosting.is_only_peer(peer)
        )
        founder = founder or is_alone
        self.group.start(peer - 1, self.tick, founder, seeks_group)
        self.since[peer - 1] = self.tick
        self.events.append(MembersJoined(self.tick, [peer], [peer]))
        self.events.append(PeerStarted(self.tick, peer, founder, keep))
        # A node that uses no member list has no group to join, so it is a member at once.
        if not founder and self.group.state[peer - 1] == MEMBER:
            self.events.append(MembersJoined(self.tick, [peer], [peer]))
        if is_alone:
            self._rings_changed([peer])
        self.schedule_turn(peer, self.hosting.start(self.tick, peer, keep))

    def grow(self, size: int) -> None:
        """Add peers until there are `size` of them. The new peers are not started."""
        self.size = size
        self.group.grow(size)
        self.network.grow(size)
        self._grow_lists()
        self.active_faults.update_network()

    def _grow_lists(self) -> None:
        self.hosting.grow(self.tick, self.size)
        added = self.size - len(self.since)
        self.down_states += ["waiting"] * added
        self.since += [0] * added

    def fail(self, peer: int, group_failure: bool = False) -> None:
        """Crash a peer. The host may postpone the crash until the end of this tick.

        `group_failure` marks the crash as part of the course's test in which half the group fails.
        """
        if self.hosting.defer_crash(peer, group_failure):
            return
        within = self.hosting.interruptions.pop(peer, None)
        self.events.append(PeerFailed(self.tick, peer, group_failure, within))
        self.hosting.save_disk(peer)
        self.stop(peer, "failed")

    def stop(self, peer: int, condition: PeerState) -> None:
        """Stop `peer` and discard its memory. `condition` is its new state, "failed" or "left"."""
        if self.group.are_saved and self.hosting.knows_group(peer):
            self.group.save(peer - 1, self.tick)
        self.hosting.stop(self.tick, peer)
        if peer in self.hosting.exited_peers:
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
        deadline = self.tick + _LEAVE_CLEANUP_PERIODS * self.scenario.t_cleanup
        self.hosting.leave(self.tick, peer, deadline)
        if self.nodes[peer - 1].may_say_goodbye:
            self.group.leave(peer - 1)
        self.leaving.append(peer)
        self.since[peer - 1] = self.tick
        self._rings_changed([peer])
        self.events.append(PeerLeaving(self.tick, peer))

    def _continue_leaving(self, now: int, peer: int) -> None:
        """Move a leaving peer to the next stage of its departure.

        A peer first passes on its data, and then announces that it leaves. After that, it stops as
        soon as it is idle or its deadline has passed.
        """
        index = peer - 1
        if self.group.state[index] == MEMBER and self.nodes[index].may_say_goodbye:
            self.group.leave(index)
            self.group.invalidate_ring(index)
        said_goodbye = self.group.last_seen[index, index] < 0  # It is no longer in its own list.
        deadline = self.since[index] + _LEAVE_CLEANUP_PERIODS * self.scenario.t_cleanup
        if said_goodbye and (self.nodes[index].is_idle or now >= deadline):
            self.stop(peer, "left")
            self.events.append(PeerLeft(now, peer))
            self._roster_shrank()

    def forget(self, peer: int) -> str | None:
        """Declare that a crashed peer is gone for good, so that other peers stop waiting for it.

        Returns None on success, or an error message for the user.
        """
        reason = self.hosting.forget(self.tick, peer)
        self._roster_shrank()
        return reason

    def _roster_shrank(self) -> None:
        """Unblock the peers that were waiting for a peer that is now gone for good.

        They get a turn in the next tick. If the only remaining peer is still joining, it becomes a
        member, because no other peer can admit it.
        """
        for peer in self.hosting.roster_watchers():
            self.schedule_turn(peer, self.tick + 1)
        for peer in range(1, self.size + 1):
            if self.hosting.is_only_peer(peer) and self.group.state[peer - 1] == JOINING:
                self.group.state[peer - 1] = MEMBER
                self.events.append(MembersJoined(self.tick, [peer], [peer]))
                self._rings_changed([peer])
                self.schedule_turn(peer, self.tick + 1)

    # --- the schedule of actions --------------------------------------------------------------

    def inject(self, action: Action) -> Action:
        """Schedule `action` for the next tick, and return the action with its tick updated."""
        action = action.at(self.tick)
        due = [*self._due.get(self.tick, ()), _DueAction(action, is_injected=True)]
        self._due = {**self._due, self.tick: due}
        return action

    def injected(self) -> list[Action]:
        """Return the injected actions, in order of time."""
        ticks = sorted(self._due)
        return [due.action for tick in ticks for due in self._due[tick] if due.is_injected]

    def cancel_actions(self, actions: Collection[Action]) -> None:
        """Remove `actions` from the schedule. They must not have been applied yet."""
        kept = {
            tick: [due for due in self._due.get(tick, ()) if due.action not in actions]
            for tick in {action.tick for action in actions}
        }
        self._due = {**self._due, **kept}

    def cancel_later_actions(self) -> None:
        """Empty the schedule, so that only newly injected actions are applied."""
        self._due = {}

    def replace_actions(self, others: Mapping[Action, Action]) -> None:
        """Replace each scheduled action that is a key of `others` with the mapped action.

        A replacement must have the same tick as the original, which must not have been applied yet.
        """
        changed = {
            tick: [
                _DueAction(others.get(due.action, due.action), due.is_injected)
                for due in self._due.get(tick, ())
            ]
            for tick in {action.tick for action in others}
        }
        self._due = {**self._due, **changed}

    def has_fault_in(self, ticks: range) -> bool:
        """Return whether a fault is due in one of these ticks."""
        return any(
            isinstance(due.action, Fault) for tick in ticks for due in self._due.get(tick, ())
        )

    # --- reading the state --------------------------------------------------------------------

    def state_of(self, peer: int) -> PeerState:
        """Return the state of a peer."""
        # In `group`, a leaving peer remains a member until it has passed on its data.
        state = LEAVING if peer in self.leaving else self.group.state.item(peer - 1)
        return _RUNNING_STATES.get(state, self.down_states[peer - 1])

    def live_members(self) -> list[int]:
        """Return the peers that are running, have joined, and are not leaving or about to crash."""
        members = self.group.members()
        if self.leaving or self.hosting.deferred_crashes:
            leaving = {*self.leaving, *self.hosting.deferred_crashes}
            return [peer for peer in members if peer not in leaving]
        return members

    def unpaused_members(self) -> list[int]:
        """Return the numbers of the live members that are not paused."""
        paused = self.active_faults.paused()
        return [peer for peer in self.live_members() if peer not in paused]

    @property
    def crashed_late(self) -> Sequence[int]:
        """The peers whose crash in the last tick was postponed until after their turn.

        This imitates the course's own driver, which gives a crashing peer one last turn.
        """
        return self._late_crashes.get(self.tick - 1, ())

    def randbelow(self, bound: int) -> int:
        """Return a random integer in ``range(bound)``, drawn from the random stream for faults."""
        return self._fault_stream.randbelow(bound)

    def replicas(self, key: str) -> Sequence[int]:
        """Return the live peers that are replicas of `key`, primary first.

        The host may provide the answer (see `Host.find_replicas`). Otherwise it comes from the ring
        of the live members.
        """
        live = self.live_members()
        from_host = self.hosting.find_replicas(
            self.tick, key, lambda: live[self.randbelow(len(live))]
        )
        if from_host is not None:
            return [peer for peer in dict.fromkeys(from_host) if peer in live]
        return Ring(live, *self.scenario.placement).replicas(key)

    def snapshot(self, ages: bool = True, keys: KeyViewCache | None = None) -> Snapshot:
        """Return the current state of the cluster for display.

        Args:
            ages: Whether to include the matrix of heartbeat ages.
            keys: A cache to reuse between snapshots, which avoids recomputing unchanged keys.
        """
        peers = [(self.state_of(peer), self.since[peer - 1]) for peer in range(1, self.size + 1)]
        return take_snapshot(
            self.tick, peers, self.hosting, self.network, self.active_faults, ages, keys
        )

    def key_views(self) -> list[KeyView]:
        """Return the value, replicas and holders of every existing key, sorted by key."""
        return KeyViewCache().views(self.hosting)

    def state_for_hash(self) -> object:
        """Return the state to include in `state_hash`.

        Keep the order and the nesting of the parts, or the hashes of stored runs will change.
        """
        alarms = sorted((tick, sorted(peers)) for tick, peers in self._wake_ups.items() if peers)
        disks = self.hosting.disks_for_hash()
        peers: tuple[object, ...] = self.down_states, self.since, self.leaving, disks, alarms
        if self.group.are_saved:
            peers += (self.group.saved,)
        draws = self._clients.count, self._fault_stream, self._clients.stream
        return self.tick, peers, draws, self.group, self.nodes, self.network, self.active_faults

    def store_node(self, peer: int) -> KeyValueNode:
        """Return the node of a peer that runs the built-in store."""
        node = self.nodes[peer - 1]
        assert isinstance(node, KeyValueNode), "this peer runs a user's node"
        return node


class _Clients:
    """Starts the client operations of a cluster, each on a peer that coordinates it.

    Attributes:
        count: The number of operations started so far, which is also the last transaction number.
        stream: The random stream from which coordinators are drawn.
        replies: Reports the replies to operations for the dashboard. It is None before the first
            operation, and if the host does not report replies.
    """

    def __init__(self, cluster: Cluster, host: Host[Any]) -> None:
        self.count = 0
        self.stream = RandomStream(cluster.seed, "workload")
        self.replies: ReplyWatcher | None = None
        self._cluster = cluster
        self._host = host
        self._first_tick = cluster.scenario.first_client_tick

    def start(self, action: ClientOperation, coordinators: Sequence[int]) -> str | None:
        """Start an operation on one of the `coordinators`, which are the unpaused live members.

        Returns None on success, or a message for the user that says why it cannot start.
        """
        if reason := self._find_rejection(action, coordinators):
            return reason
        cluster = self._cluster
        # In a test of the course, only the test's own operations count for the grade.
        counted = cluster._counted_operations
        is_uncounted = counted is not None and (action.kind, action.key) not in counted
        coordinator = action.via or self._draw_coordinator(coordinators, is_uncounted=is_uncounted)
        if self.count == 0:
            self._admit()
        self.count += 1
        version = (cluster.active_faults.clock(coordinator), self.count, coordinator)
        request = QueryRequest.of(action, version)
        quorum = cluster.scenario.write_quorum if action.writes else cluster.scenario.read_quorum
        first_event = len(cluster.events)
        due = self._host.start_operation(cluster.tick, coordinator, request, action.value, quorum)
        cluster.schedule_turn(coordinator, due)
        if is_uncounted:
            self._mark_as_uncounted(first_event)
        return None

    def _find_rejection(self, action: ClientOperation, coordinators: Sequence[int]) -> str | None:
        capabilities = self._cluster.capabilities
        if isinstance(action, Request) != bool(capabilities.workload):
            return f"{action.text} was written for another workload."
        if not capabilities.handles(action.kind):
            return f"The node {capabilities.name} has no handler for the operation {action.kind}."
        if self._cluster.tick < self._first_tick:
            return f"The course's framework does not start the store until tick {self._first_tick}."
        if action.via is not None and action.via not in coordinators:
            paused = action.via in self._cluster.active_faults.paused()
            why = "it is paused" if paused else "it is not a running member of the group"
            return f"Peer {action.via} cannot coordinate: {why}."
        if not coordinators:
            return "The group has no live member that can coordinate the operation."
        return None

    def _draw_coordinator(self, peers: Sequence[int], *, is_uncounted: bool) -> int:
        if not is_uncounted:
            return peers[self.stream.randbelow(len(peers))]
        # With a stream of its own, this draw leaves the coordinators of the test unchanged.
        bits = draw_in_python(stream_key(self._cluster.seed, "uncounted"), self.count, 0, 0)
        return peers[bits % len(peers)]

    def _admit(self) -> None:
        """Wake the live members before the first client operation, so that the store can start."""
        cluster = self._cluster
        started_at = {peer: cluster.since[peer - 1] for peer in cluster.live_members()}
        self._host.admit_clients(started_at)
        if self._host.reports_replies:
            from ringscope.simulation.replies import ReplyWatcher  # Only pictures need this.

            self.replies = ReplyWatcher(cluster.network, cluster.nodes)
        for peer in started_at:
            cluster.schedule_turn(peer, cluster.tick)

    def _mark_as_uncounted(self, first_event: int) -> None:
        """Mark the start of the operation that the host has reported from `first_event` on."""
        events = self._cluster.events
        for index, event in enumerate(events[first_event:], first_event):
            if type(event) is OperationStarted:
                events[index] = msgspec.structs.replace(event, is_uncounted=True)
