"""Run a student's C++ solution, calling its functions in the order of the course's `Application`.

MP1 is the course's membership assignment, and MP2 is its key-value store. A tick has these steps,
of which 3 to 6 are skipped until the store starts:

1. The peers receive their MP1 messages.
2. `nodeStart` or `nodeLoop` is called on each peer, from the last peer to the first.
3. `updateRing` is called on each peer.
4. The peers receive their MP2 messages.
5. `checkMessages` is called on each peer, from the last peer to the first.
6. The client operations of this tick start.

`membership_turns` sends steps 1 to 3 to the C++ process in one request, and `turns` sends the rest.
`_execute_calls` turns each reply into messages and events. Each inbox is received in reverse order
(see `CourseNet.as_fetched`).
"""

from array import array
from bisect import bisect_left
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from typing import Any, NamedTuple, cast

import numpy as np

from ringscope.actions.operations import ClientOperation
from ringscope.emulnet.course_net import CourseNet
from ringscope.emulnet.layer_queue import PeerMask
from ringscope.emulnet.message import Envelope
from ringscope.emulnet.traffic import hold_events
from ringscope.events import AnyEvent, NodeFailed
from ringscope.peers.cpp import wire
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.messages import CppMessage
from ringscope.peers.cpp.peer import CppPeer
from ringscope.peers.cpp.process import Launch, Process, ProcessEndedError
from ringscope.peers.cpp.reply import CppCall, find_answer, only_crashes, payloads_of, split_reply
from ringscope.peers.cpp.results import LoggedClients
from ringscope.peers.cpp.runaway import RunawayWatch
from ringscope.peers.cpp.variables import PeerVariables
from ringscope.peers.membership.lists import DOWN
from ringscope.peers.python.runaway import Failures
from ringscope.peers.store.coordinator import NEVER
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Crash
from ringscope.simulation.hosts.host import Host, Inbox, Ports, get_lists_class
from ringscope.simulation.hosts.node_lists import LoggedLists
from ringscope.simulation.member_lists import TickResults
from ringscope.simulation.scenario import Scenario, course_driver
from ringscope.simulation.scenario.rules import COURSE_BUFFER, FINE_CLOCK
from ringscope.simulation.scenario.with_node import limit_scale

#: The course's tests accept a coordinator's "fail" up to this many ticks after the request.
_COURSE_ANSWER_TICKS = course_driver.TEST_TICKS[3] - course_driver.TEST_TICKS[2]


class _Settings(NamedTuple):
    """The facts that a host needs about its run, since it must not keep the scenario itself.

    Attributes:
        first_store_tick: The tick in which the key-value store starts, or `NEVER`.
        lossy_ticks: The ticks in which the student's code sees that `dropmsg` is set.
        is_store_test: Whether the scenario is one of the course's tests of the store.
        has_fine_clock: Whether the clocks of the C++ library advance within a tick.
        limit_scale: The factor for the limits that stop runaway code, or 0 for no limits.
    """

    seed: int
    first_store_tick: int
    last_tick: int
    lossy_ticks: range
    is_store_test: bool
    has_fine_clock: bool
    limit_scale: int

    @classmethod
    def of(cls, scenario: Scenario, code: CppCode, seed: int) -> "_Settings":
        lossy_ticks = range(0)
        if scenario.drop_messages:
            first, end = course_driver.LOSS_TICKS
            lossy_ticks = range(first + scenario.schedule_delay, end + scenario.schedule_delay)
        return cls(
            seed=seed,
            first_store_tick=scenario.first_client_tick if code.operations else NEVER,
            last_tick=scenario.ticks - 1,
            lossy_ticks=lossy_ticks,
            is_store_test=scenario.crud_test is not None,
            has_fine_clock=scenario.rules >= FINE_CLOCK,
            limit_scale=limit_scale(code, scenario),
        )


class CppHost(Host[CppPeer]):
    """Runs all peers of a student's C++ solution in one child process.

    It imitates two details of the course's framework, because a student's points can depend on
    them:

    - In a scenario with the course's schedule, a crashing peer still takes its turn in that tick.
    - A message waits in the network until its receiver has started. Older simulation rules lack
      this.

    The peers use `code`, `clock`, `clients` and `requests` (see `CppEnvironment`). The other public
    attributes are options, which a caller can set before the first tick.

    Attributes:
        launch: The options for starting the process.
        conf: The configuration text that the student's `Params` class reads.
        watched: The ticks in which calls of the student's functions are reported to `watcher`.
        watcher: Called with a `CppCall` for each such call.
        reports_variables: Whether these reports include the peer's variables and ring.
        splits_mp1: Whether each membership message gets its own report, even if it has no effect.
    """

    follows_rings = False
    _runs_mp1 = True

    def __init__(self, scenario: Scenario, seed: int, ports: Ports) -> None:
        code = scenario.code
        assert isinstance(code, CppCode)
        lists = LoggedLists if self._runs_mp1 else get_lists_class(scenario)
        group = lists(scenario.peers, scenario, scenario.ticks, seed)
        super().__init__(scenario.capabilities, group)
        self._settings = _Settings.of(scenario, code, seed)
        self._ports = ports
        self._has_course_schedule = scenario.has_course_schedule
        self._defers_crashes = False
        self._has_course_buffer = scenario.rules >= COURSE_BUFFER
        early = range(1, scenario.peers + 1) if self._has_course_buffer else ()
        self._start_ticks = list(map(scenario.start_tick, early))

        self.code = code
        self.clock = ports.clock
        self.clients = LoggedClients(scenario.operation_timeout, self.emit, self._is_held)
        self.requests: list[tuple[wire.Call, int]] = []

        self.launch = Launch()
        self.conf = course_driver.course_conf(scenario)
        self.watched: Container[int] = ()
        self.watcher: Callable[[CppCall], object] = lambda call: None
        self.reports_variables = False
        self.splits_mp1 = True

        self._process: Process | None = None  # The first request starts it.
        self._is_closed = False
        self._runaway_watch = RunawayWatch(code, self._settings.limit_scale)
        self._failures = Failures(has_limits=self._settings.limit_scale > 0)
        self._crashes: list[wire.Call] = []  # The process has not been told about these yet.
        self._gossip: list[Envelope[Any]] = []  # The network has not received these messages yet.
        self._watched_call: CppCall | None = None  # This collects the current call's effects.

        if code.operations:
            actions = (*course_driver.course_timeline(scenario, seed), *scenario.timeline)
            code.prepare([action.key for action in actions if isinstance(action, ClientOperation)])
        scenario.check_code()
        if not self._runs_mp1:
            code.check_takes_members()

    def _remove_limits(self) -> None:
        """Before the first tick, lift the limits of the run, and give each call more time."""
        self._settings = self._settings._replace(limit_scale=0)
        self.launch = Launch(is_patient=True)

    @staticmethod
    def new_network(scenario: Scenario) -> CourseNet:
        """Create a network that behaves like the course's own."""
        return CourseNet(scenario.peers)

    def _new_node(self, now: int, peer: int) -> CppPeer:
        return CppPeer(self, peer)

    def before_fault(self, fault: Fault | None) -> None:
        """Record whether `fault` is a crash that must be postponed to the end of the tick."""
        self._defers_crashes = self._has_course_schedule and isinstance(fault, Crash)

    def defer_crash(self, peer: int, group_failure: bool) -> bool:
        """Return True and queue the crash of `peer` if it must wait until the end of the tick.

        This happens in the course's tests, for faults that choose their victims (`FAIL RANDOM`).
        """
        if self._defers_crashes:
            self.deferred_crashes[peer] = group_failure
        return self._defers_crashes

    def stop(self, now: int, peer: int) -> None:
        """Stop a peer. Its C++ objects are kept, because messages in flight may point into them."""
        super().stop(now, peer)
        self._crashes.append((wire.CRASH, peer, now, ()))
        self.requests = [
            (call, transaction) for call, transaction in self.requests if _peer_of(call) != peer
        ]

    def close(self) -> None:
        """Stop the child process that runs the peers."""
        self._is_closed = True
        if self._process is not None:
            self._process.close()

    # --- turns ----------------------------------------------------------------------------------

    def own_membership_turns(
        self, now: int, network: CourseNet, paused_or_slowed: PeerMask | None, trace: bool
    ) -> TickResults:
        """Deliver this tick's membership messages, run the peers' turns, and send their output."""
        is_up = self.group.state != DOWN
        arrival, arriving = network.deliver_gossip(now, self._not_fetching(now, paused_or_slowed))
        if trace and arrival:
            for event in hold_events(now, "membership", arrival):
                self.emit(event)
        awake = (
            (is_up if paused_or_slowed is None else is_up & ~paused_or_slowed).nonzero()[0].tolist()
        )
        inboxes: dict[int, list[Any]] = {index + 1: [] for index in awake}
        network.fetching = list(inboxes) if self._has_course_buffer else ()
        for envelope in network.as_fetched(arriving):
            if envelope[1] in inboxes:
                inboxes[envelope[1]].append(envelope)
        network.send_gossip(now, self.membership_turns(now, inboxes))
        queue = network.membership
        received = sum(map(len, inboxes.values()))
        return TickResults([[queue.sent, received, queue.lost]], {})

    def _not_fetching(self, now: int, paused_or_slowed: PeerMask | None) -> PeerMask | None:
        """Return a mask of the peers whose messages wait in the network in this tick, or None.

        These are the `paused_or_slowed` peers. From version 10 of the simulation rules,
        peers that start in this tick or later are included too.
        """
        if not self._start_ticks or now > self._start_ticks[-1]:
            return paused_or_slowed
        mask = (
            np.zeros(len(self.group.state), np.bool_)
            if paused_or_slowed is None
            else paused_or_slowed.copy()
        )
        mask[bisect_left(self._start_ticks, now) : len(self._start_ticks)] = True
        return mask

    def membership_turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[Envelope[Any]]:
        """Run the membership code of each peer in `inboxes`, and return the messages that it sent.

        From the tick in which the key-value store starts, this also calls the student's
        `updateRing`.
        """
        nodes = self.nodes
        clock = self.clock
        calls = self._crashes
        self._crashes = []
        loops: list[wire.Call] = []
        rings: list[wire.Call] = []
        received_counts = [0] * len(nodes)
        for peer, inbox in inboxes.items():
            node = nodes[peer - 1]
            time = clock(peer)
            if node.is_new:
                calls.append(self._construction(peer))
                loops.append((wire.NODE_START, peer, time, ()))
            else:
                step = wire.FINISH if node.is_leaving else wire.NODE_LOOP
                loops.append((step, peer, time, ()))
                rings.append((wire.UPDATE_RING, peer, time, ()))
            received_counts[peer - 1] = len(inbox)
            calls.append((wire.RECEIVE_MP1, peer, time, payloads_of(inbox)))
        cast(LoggedLists, self.group).arrived = received_counts
        calls += reversed(loops)
        if now >= self._settings.first_store_tick:
            calls += rings
        self._execute_calls(now, calls, inboxes, operations={})
        sent = self._gossip
        self._gossip = []
        return sent

    def _construction(self, peer: int) -> wire.Call:
        """Return the call that creates the C++ objects of a new peer, which is then not new."""
        node = self.nodes[peer - 1]
        node.is_new = False
        arguments = [b""] if node.keeps_keys else []  # Any argument keeps the old hash table.
        return wire.CONSTRUCT, peer, self.clock(peer), arguments

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start a peer, and return the first tick in which its key-value store code runs.

        If `keep` is True, the peer gets back the disk that it had when it crashed.
        """
        super().start(now, peer, keep)
        return max(now, self._settings.first_store_tick)

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Call the student's `checkMessages` on each peer, then start queued client operations.

        Returns a (peer, tick of its next turn) pair for each peer in `inboxes`.
        """
        calls: list[wire.Call] = []
        loops: list[wire.Call] = []
        for peer, inbox in inboxes.items():
            time = self.clock(peer)
            calls.append((wire.RECEIVE_MP2, peer, time, payloads_of(inbox)))
            loops.append((wire.CHECK_MESSAGES, peer, time, ()))
        calls += reversed(loops)
        operations = {}
        requests = self.requests
        self.requests = []
        for call, transaction in requests:
            if _peer_of(call) in inboxes:
                operations[len(calls)] = transaction
                calls.append(call)
            else:  # The coordinator has no turn in this tick.
                self.requests.append((call, transaction))
        self._execute_calls(now, calls, inboxes, operations)
        next_turn = max(now + 1, self._settings.first_store_tick)
        return [(peer, next_turn) for peer in inboxes]

    def end_tick(self, now: int) -> Sequence[int]:
        """Time out overdue client operations, and return the peers whose code has crashed."""
        if self.clients.recent:
            self.clients.expire(now)
        if self.reports_prints:
            for node in self.nodes:
                node.end_line()
        if now == self._settings.last_tick and self.ends_with_run:
            self.close()
        self._runaway_watch.end_tick()
        failed = self._failures.end_tick(now, self.running_peers, self.emit)
        return [peer for peer in failed if self.group.state[peer - 1] != DOWN]

    def find_replicas(self, now: int, key: str, choose: Callable[[], int]) -> Sequence[int] | None:
        """Return the replicas of `key` according to the student's `findNodes` on one peer.

        `choose` picks that peer at random, as the course's driver does. Returns None if the
        scenario is not one of the course's store tests, or if the solution has no store.
        """
        if not (self._settings.is_store_test and self.code.operations):
            return None
        peer = choose()
        call = wire.FIND_NODES, peer, self.clock(peer), [wire.argument(key)]
        records = self._execute_calls(now, [call], {peer: ()}, operations={})
        return find_answer(records) or []

    def variables(self, now: int, peer: int) -> PeerVariables | None:
        """Return the C++ variables of `peer`, or None if it is down or the process has ended.

        Reading them allocates memory in the process, which could change the rest of the run. So do
        not use the cluster for anything else afterwards.
        """
        is_there = peer <= len(self.nodes) and not self.nodes[peer - 1].is_new
        if self._process is None or self._is_closed or not is_there:
            return None
        call = wire.SHOW_MEMBER, peer, self.clock(peer), ()
        numbers = find_answer(self._exchange(now, [call], is_watched=False))
        if numbers is None:
            return None
        return PeerVariables.of(numbers, self.nodes[peer - 1].table)

    # --- calls and their records ----------------------------------------------------------------

    def _execute_calls(
        self,
        now: int,
        calls: Sequence[wire.Call],
        inboxes: Mapping[int, Inbox],
        operations: Mapping[int, int],
    ) -> list[wire.Record]:
        """Execute `calls` in the C++ process, send the resulting messages and emit the events.

        Returns the raw records in which the process reported what the peers did. `operations` maps
        the index of each call that starts a client operation to that operation's number.
        """
        is_watched = now in self.watched
        records = self._exchange(now, calls, is_watched=is_watched)
        runaway = None
        if self._settings.limit_scale:
            runaway = self._runaway_watch.find_stop(now, calls, inboxes, records)
        if runaway:
            # The records of the last calls are incomplete, but a crash among them may explain why
            # the process was stopped.
            records = only_crashes(records)

        watched_calls = []
        for call in split_reply(now, records, calls, inboxes, operations):
            # Otherwise an endless exchange of messages would belong to the operation forever.
            if call.transaction not in self.clients.recent:
                call.transaction = 0
            if is_watched:
                self._watched_call = call
                watched_calls.append(call)
            self._apply_call(call)
        self._watched_call = None

        # A crash in these records may have stopped the run already. Its message is then kept.
        self._failures.stop = self._failures.stop or runaway
        if self._failures.stop:
            self.code.has_run_away = True
        for call in watched_calls:
            self.watcher(call)
        return records

    def _apply_call(self, call: CppCall) -> None:
        """Send the messages of one call, and pass its other records to the peer."""
        for record in call.records:
            if record[0] == wire.SENT:
                _, target, channel, payload, stack = record
                message = CppMessage(self.code, channel, payload, stack, call.transaction)
                envelope = call.peer, target, message
                if channel == wire.MP1:
                    self._gossip.append(envelope)
                else:
                    self._ports.post(envelope)
                if call.step >= wire.CLIENT_CREATE:  # A client call shows the student's transID.
                    self.clients.record_student_id(call.transaction, message.own_transaction)
                if self._watched_call:
                    self._watched_call.sent.append(envelope)
            else:
                node = self.nodes[call.peer - 1]
                node.now = call.tick
                node.step = call.step
                node.transaction = call.transaction
                node.handled = call.handled
                node.on_record(record)

    def _exchange(
        self, now: int, calls: Sequence[wire.Call], *, is_watched: bool
    ) -> list[wire.Record]:
        """Send `calls` to the process, which is started if necessary, and return its reply.

        The reply is empty if the run was stopped. It is also empty if the process ends, and then
        all running peers crash.
        """
        if not calls or self._failures.stop:
            return []
        if self._is_closed:
            raise RuntimeError(f"the process of {self.code.name} has ended with its run")
        settings = self._settings
        if self._process is None:
            self._process = Process(self.code.program(), settings.seed, self.conf, self.launch)
        options = self._request_options(now, calls, is_watched=is_watched)
        try:
            return self._process.exchange(
                now, len(self.nodes), options, calls, settings.limit_scale
            )
        except ProcessEndedError as error:
            self._process.close()
            self._process = None  # A peer that starts later gets a new process.
            text = f"the process that runs all peers {error}"
            for peer in self.running_peers():
                self.on_error(NodeFailed(now, peer, self.code.name, 0, "the program", "", text))
            return []

    def _request_options(self, now: int, calls: Sequence[wire.Call], *, is_watched: bool) -> int:
        """Return the option bits in `wire` that apply to a request."""
        options = 0
        if not self._runs_mp1:
            options |= wire.WITHOUT_MP1
        if self._settings.has_fine_clock:
            options |= wire.HAS_FINE_CLOCK
        if now in self._settings.lossy_ticks:
            options |= wire.IS_LOSSY
        if self.reports_prints:
            options |= wire.TELLS_PRINTS
        if not self.code.logs_members:
            options |= wire.TELLS_LISTS
        if is_watched:
            last_step, _, _, _ = calls[-1]
            is_for_store = last_step > wire.UPDATE_RING
            if is_for_store or self.splits_mp1:
                options |= wire.TELLS_ALL
            if self.reports_variables:
                options |= wire.TELLS_VARIABLES
        return options

    def await_slow_answers(self) -> None:
        """Let the clients of later operations wait as long as the course does."""
        self.clients._timeout = max(self.clients._timeout, _COURSE_ANSWER_TICKS)

    def _is_held(self, key: str) -> bool:
        return any(key in node.copies and node.copies[key].value is not None for node in self.nodes)

    # --- for the peers --------------------------------------------------------------------------

    def emit(self, event: AnyEvent) -> None:
        """Report an event."""
        self._ports.emit(event)
        if self._watched_call:
            self._watched_call.events.append(event)

    def take_members(self, now: int, peer: int, members: Iterable[int], has_joined: bool) -> None:
        """Record the current member list of `peer`, and emit events for its changes."""
        for event in cast(LoggedLists, self.group).take_listed(now, peer, members, has_joined):
            self.emit(event)

    def on_error(self, error: NodeFailed) -> None:
        """Report that a peer's code has crashed. The peer stops at the end of the tick."""
        self.code.has_run_away |= error.is_endless
        if error.peer not in self._failures.peers:
            self._failures.add(error, self.emit, error.is_endless)


class CppStoreHost(CppHost):
    """Runs only the key-value store of a C++ solution, on top of a built-in membership protocol.

    That protocol fills the student's `memberList`. Unlike in the course's network, a message never
    arrives in the tick in which it was sent.
    """

    _runs_mp1 = False
    new_network = staticmethod(Host.new_network)  # type: ignore[assignment]

    def own_membership_turns(self, *_: Any) -> None:  # type: ignore[override]
        """Return None, so that the cluster runs the built-in membership protocol."""

    def take_members(self, now: int, peer: int, members: Iterable[int], has_joined: bool) -> None:
        """Do nothing, because the built-in protocol maintains the member lists."""

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Update each peer's member list and ring, and run the student's store code on its inbox.

        Returns a (peer, tick of its next turn) pair for each peer in `inboxes`.
        """
        calls = self._crashes
        self._crashes = []
        for peer in inboxes:
            node = self.nodes[peer - 1]
            time = self.clock(peer)
            ring = self.group.ring(peer - 1)
            if node.is_new:
                calls.append(self._construction(peer))
            if ring is not None:
                numbers = array("i", sorted(ring.listed)).tobytes()
                calls.append((wire.TAKE_MEMBERS, peer, time, [numbers]))
                calls.append((wire.UPDATE_RING, peer, time, ()))
        self._execute_calls(now, calls, inboxes, operations={})
        return super().turns(now, inboxes)


def _peer_of(call: wire.Call) -> int:
    _, peer, _, _ = call
    return peer
