"""The host of a student's C++: calls its functions in the order of the course's `Application`.

That order is, in each tick: all peers receive MP1's messages; from the last peer to the first,
`nodeStart` or `nodeLoop`; `updateRing`; all receive MP2's messages; from the last to the first,
`checkMessages`; then the clients.  An inbox is received from its end; see `as_fetched`.
"""

from array import array
from collections.abc import Callable, Container, Iterable, Mapping, Sequence
from typing import Any, NamedTuple, cast

from ringscope.actions.operations import ClientOperation
from ringscope.emulnet.message import Envelope
from ringscope.events import AnyEvent, NodeFailed
from ringscope.nodes.cpp import wire
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.messages import CppMessage
from ringscope.nodes.cpp.peer import CppPeer
from ringscope.nodes.cpp.process import Launch, Process, ProcessEndedError
from ringscope.nodes.cpp.results import LoggedClients
from ringscope.nodes.cpp.runaway import RunawayWatch
from ringscope.nodes.cpp.variables import PeerVariables
from ringscope.nodes.runaway import Failures
from ringscope.protocol.membership.lists import DOWN
from ringscope.protocol.store.coordinator import NEVER
from ringscope.scenario import Scenario, course_driver
from ringscope.scenario.rules import FINE_CLOCK
from ringscope.scenario.with_node import limit_scale
from ringscope.simulation.hosts.course_host import CourseHost
from ringscope.simulation.hosts.host import Host, Inbox, Ports
from ringscope.simulation.hosts.logged_lists import LoggedLists
from ringscope.simulation.member_lists import MemberLists


class CppCall(NamedTuple):
    """A call of the student's function `name`, or its part that `handled` one message.

    transaction: the client operation that it was for; 0: none.
    records: what the driver reported of it; sent, events: what came of these.
    place: of the message in the inbox, in the order of receiving; -1: none.
    """

    tick: int
    peer: int
    name: str
    transaction: int
    handled: Envelope[CppMessage] | None
    records: list[wire.Record]
    sent: list[Envelope[CppMessage]]
    events: list[AnyEvent]
    place: int = -1


class CppHost(CourseHost[CppPeer]):
    """Runs all peers in one process of the solution's program, and is their `CppEnvironment`.

    launch: how that process is started; it may be replaced before the first tick.
    conf: what the student's `Params` reads.
    watcher: gets each call in the ticks `watched`, for explanations and checks.
    tells_variables: these calls also have the records `VARIABLES` and `RING`.
    splits_mp1: each message of MP1 is a call of its own there, also one without effect.
    """

    follows_rings = False
    lists: type[MemberLists] = LoggedLists
    _options = 0

    def __init__(self, scenario: Scenario, seed: int, ports: Ports) -> None:
        code = scenario.code
        assert isinstance(code, CppCode)
        group = self.lists(scenario.peers, scenario, scenario.ticks, seed)
        super().__init__(scenario, group)
        self.code, self._seed, self.conf = code, seed, _course_conf(scenario)
        self._post, self._emit, self.clock = ports.post, ports.emit, ports.clock
        self.clients = LoggedClients(scenario.operation_timeout, self.emit, self._is_held)
        self.requests: list[tuple[wire.Call, int]] = []
        self.launch = Launch()
        self.watched: Container[int] = ()
        self.watcher: Callable[[CppCall], object] = lambda call: None
        self.tells_variables, self.splits_mp1 = False, True
        self._store_from = scenario.first_client_tick if code.operations else NEVER
        self._last_tick, self._asks_replicas = scenario.ticks - 1, scenario.crud_test is not None
        first, end = (tick + scenario.schedule_delay for tick in course_driver.LOSS_TICKS)
        self._lossy = range(first, end if scenario.drop_messages else 0)
        self._process: Process | None = None
        self._is_closed, self._has_fine_clock = False, scenario.rules >= FINE_CLOCK
        self._crashes: list[wire.Call] = []  # of peers that the program still takes for running
        self._gossip: list[Envelope[Any]] = []
        self._scale = limit_scale(code, scenario)
        self._watch, self._failures = RunawayWatch(code, self._scale), Failures(bool(self._scale))
        self._events: list[AnyEvent] | None = None  # of the current call, if it is watched
        if code.operations:
            actions = (*course_driver.course_timeline(scenario, seed), *scenario.timeline)
            code.prepare([one.key for one in actions if isinstance(one, ClientOperation)])
        scenario.check_code()
        if self._options & wire.WITHOUT_MP1:
            code.check_takes_members()

    def _new_node(self, now: int, peer: int, had_disk: bool = False) -> CppPeer:
        return CppPeer(self, peer)

    def stop(self, now: int, peer: int) -> None:
        """Stop a peer.  Its objects stay, since messages under way may point into them."""
        super().stop(now, peer)
        self._crashes.append((wire.CRASH, peer, now, ()))
        self.requests = [one for one in self.requests if one[0][1] != peer]

    def close(self) -> None:
        """End the process."""
        self._is_closed = True
        if self._process is not None:
            self._process.close()

    # --- turns ----------------------------------------------------------------------------------

    def membership_turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[Envelope[Any]]:
        """Run MP1 and `updateRing` on the peers of `inboxes`; return MP1's messages."""
        nodes, clock = self.nodes, self.clock
        calls, self._crashes = self._crashes, []
        loops: list[wire.Call] = []
        rings: list[wire.Call] = []
        received = cast(LoggedLists, self.group).arrived = [0] * len(nodes)
        for peer, inbox in inboxes.items():
            node, time = nodes[peer - 1], clock(peer)
            if node.is_new:
                calls.append(self._construction(peer))
                loops.append((wire.NODE_START, peer, time, ()))
            else:
                loops.append((wire.FINISH if node.is_leaving else wire.NODE_LOOP, peer, time, ()))
                rings.append((wire.UPDATE_RING, peer, time, ()))
            if inbox:
                received[peer - 1] = len(inbox)
            calls.append((wire.RECEIVE_MP1, peer, time, [one[2].payload for one in inbox][::-1]))
        calls += reversed(loops)
        self._make(now, calls + rings if now >= self._store_from else calls, inboxes)
        sent, self._gossip = self._gossip, []
        return sent

    def _construction(self, peer: int) -> wire.Call:
        (node := self.nodes[peer - 1]).is_new = False
        return wire.CONSTRUCT, peer, self.clock(peer), [b""] if node.keeps_keys else []

    def start(self, now: int, peer: int, keep: bool) -> int:
        """Start a peer; the store gives it a turn in each tick."""
        super().start(now, peer, keep)
        return max(now, self._store_from)

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Run `checkMessages` on the peers of `inboxes`, then the clients of this tick."""
        calls: list[wire.Call] = []
        loops: list[wire.Call] = []
        for peer, inbox in inboxes.items():
            time = self.clock(peer)
            calls.append((wire.RECEIVE_MP2, peer, time, [one[2].payload for one in inbox][::-1]))
            loops.append((wire.CHECK_MESSAGES, peer, time, ()))
        calls += reversed(loops)
        operations = {}
        requests, self.requests = self.requests, []
        for call, transaction in requests:
            if call[1] in inboxes:
                operations[len(calls)] = transaction
                calls.append(call)
            else:  # its coordinator is slow
                self.requests.append((call, transaction))
        self._make(now, calls, inboxes, operations)
        return [(peer, max(now + 1, self._store_from)) for peer in inboxes]

    def end_tick(self, now: int) -> Sequence[int]:
        """Let clients time out; return the peers whose code has crashed."""
        if self.clients.recent:
            self.clients.expire(now)
        if self.reports_prints:
            for node in self.nodes:
                node.end_line()
        if now == self._last_tick and self.ends_with_run:
            self.close()
        self._watch.end_tick()
        failed = self._failures.end_tick(now, self.running_peers, self.emit)
        return [peer for peer in failed if self.group.state[peer - 1] != DOWN]

    def replicas_by(self, now: int, key: str, choose: Callable[[], int]) -> Sequence[int] | None:
        """Return what `findNodes` of a random member says, as the course's driver asks it.

        So a solution that is slow to remove a peer loses more replicas, as it does there.
        """
        if not (self._asks_replicas and self.code.operations):
            return None
        peer = choose()
        call = wire.FIND_NODES, peer, self.clock(peer), [wire.argument(key)]
        records = self._make(now, [call], {peer: ()})
        return next((record[1] for record in records if record[0] == wire.ANSWER), [])

    def variables(self, now: int, peer: int) -> PeerVariables | None:
        """Return the variables of a peer; None if it does not run, or the process has ended.

        The look uses the heap, so a cluster that is looked at must serve nothing else.
        """
        is_there = peer <= len(self.nodes) and not self.nodes[peer - 1].is_new
        if self._process is None or self._is_closed or not is_there:
            return None
        call = wire.SHOW_MEMBER, peer, self.clock(peer), ()
        answers = (one[1] for one in self._exchange(now, [call], False) if one[0] == wire.ANSWER)
        return next((PeerVariables.of(one, self.nodes[peer - 1].table) for one in answers), None)

    # --- calls and their records ----------------------------------------------------------------

    def _make(
        self,
        now: int,
        calls: Sequence[wire.Call],
        inboxes: Mapping[int, Inbox],
        operations: Mapping[int, int] | None = None,
    ) -> list[wire.Record]:
        """Have `calls` made, and report their effects; operations: by number of the call."""
        is_watched, code, nodes = now in self.watched, self.code, self.nodes
        records = self._exchange(now, calls, is_watched)
        if self._scale and (stop := self._watch.find_stop(now, calls, inboxes, records)):
            # What the last calls did is incomplete, but a crash among them may explain the stop.
            records = [one for one in records if one[0] in (wire.CALL, wire.CRASHED)]
        else:
            stop = None
        recent, posts = self.clients.recent, (self._gossip.append, self._post)
        watched: list[CppCall] = []
        step, peer, transaction, handled = 0, 0, 0, None  # of the current call
        for record in records:
            if record[0] == wire.SENT:
                _, target, channel, payload, stack = record
                message = CppMessage(code, channel, payload, stack, transaction)
                posts[channel](envelope := (peer, target, message))
                if step >= wire.CLIENT_CREATE:
                    self.clients.learn_id(transaction, message.own_transaction)
                if is_watched:
                    watched[-1].sent.append(envelope)
            elif record[0] == wire.CALL:
                _, number, place = record
                step, peer, _, _ = calls[number]
                handled = inboxes[peer][-1 - place] if place >= 0 else None
                transaction = handled[2].transaction if handled else 0
                if operations and not handled:
                    transaction = operations.get(number, 0)
                if transaction not in recent:  # else an endless exchange would belong to it
                    transaction = 0
                if is_watched:
                    self._events, name = [], wire.FUNCTIONS[step]
                    watched.append(
                        CppCall(now, peer, name, transaction, handled, [], [], self._events, place)
                    )
                continue
            else:
                node = nodes[peer - 1]
                node.now, node.step, node.transaction = now, step, transaction
                node.handled = handled
                node.on_record(record)
            if is_watched:
                watched[-1].records.append(record)
        self._events = None
        if stop := self._failures.stop or stop:
            self._failures.stop, code.has_run_away = stop, True
        for call in watched:
            self.watcher(call)
        return records

    def _exchange(
        self, now: int, calls: Sequence[wire.Call], is_watched: bool
    ) -> list[wire.Record]:
        if not calls or self._failures.stop:
            return []
        if self._is_closed:
            raise RuntimeError(f"the process of {self.code.name} has ended with its run")
        if self._process is None:
            self._process = Process(self.code.program(), self._seed, self.conf, self.launch)
        wanted = {
            wire.HAS_FINE_CLOCK: self._has_fine_clock,
            wire.TELLS_ALL: is_watched and (self.splits_mp1 or calls[-1][0] > wire.UPDATE_RING),
            wire.TELLS_VARIABLES: is_watched and self.tells_variables,
            wire.TELLS_PRINTS: self.reports_prints,
            wire.IS_LOSSY: now in self._lossy,
            wire.TELLS_LISTS: not self.code.logs_members,
        }
        options = self._options + sum(option for option, is_on in wanted.items() if is_on)
        try:
            return self._process.exchange(now, len(self.nodes), options, calls, self._scale)
        except ProcessEndedError as error:
            self._process.close()
            self._process = None  # a peer that starts later gets a new one
            text = f"the process of all peers {error}"
            for peer in self.running_peers():
                self.on_error(NodeFailed(now, peer, self.code.name, 0, "the program", "", text))
            return []

    def _is_held(self, key: str) -> bool:
        return any(key in one.copies and one.copies[key].value is not None for one in self.nodes)

    # --- for the peers --------------------------------------------------------------------------

    def emit(self, event: AnyEvent) -> None:
        """Report an event."""
        self._emit(event)
        if self._events is not None:
            self._events.append(event)

    def take_members(self, now: int, peer: int, members: Iterable[int], has_joined: bool) -> None:
        """Take over the member list of a peer."""
        for event in cast(LoggedLists, self.group).take_listed(now, peer, members, has_joined):
            self.emit(event)

    def on_error(self, error: NodeFailed) -> None:
        """Report a crash; its peer stops at the end of the tick."""
        self.code.has_run_away |= error.is_endless
        if error.peer not in self._failures.peers:
            self._failures.add(error, self.emit, error.is_endless)


class CppStoreHost(CppHost):
    """Runs only a solution's MP2: a built-in protocol fills `memberList`, as the staff's MP1 does.

    On the usual network, what `updateRing` sends arrives in the next tick.
    """

    lists, _options = MemberLists, wire.WITHOUT_MP1
    new_network = staticmethod(Host.new_network)  # type: ignore[assignment]

    def own_membership_turns(self, *_: Any) -> None:  # type: ignore[override]
        """They have none."""

    def take_members(self, now: int, peer: int, members: Iterable[int], has_joined: bool) -> None:
        """The lists do not follow what the store logs."""

    def turns(self, now: int, inboxes: Mapping[int, Inbox]) -> list[tuple[int, int]]:
        """Give each peer its members, run `updateRing`, and then the store's turns."""
        calls, self._crashes = self._crashes, []
        for peer in inboxes:
            node, time, ring = self.nodes[peer - 1], self.clock(peer), self.group.ring(peer - 1)
            if node.is_new:
                calls.append(self._construction(peer))
            if ring is not None:
                numbers = array("i", sorted(ring.listed)).tobytes()
                calls.append((wire.TAKE_MEMBERS, peer, time, [numbers]))
                calls.append((wire.UPDATE_RING, peer, time, ()))
        self._make(now, calls, inboxes)
        return super().turns(now, inboxes)


def _course_conf(scenario: Scenario) -> str:
    """Return the settings of a scenario as the course's `Params` reads them."""
    if scenario.capabilities.has_clients:
        return f"MAX_NNB: {scenario.peers}\nCRUD_TEST: {scenario.crud_test or 'CREATE'}\n"
    return (
        f"MAX_NNB: {scenario.peers}\nSINGLE_FAILURE: {scenario.single_failure is not False:d}\n"
        f"DROP_MSG: {scenario.drop_messages:d}\nMSG_DROP_PROB: {scenario.drop_probability}\n"
        "CRUD_TEST: CREATE\n"
    )
