"""The failure search: schedules a second of Ringscope and of other simulators.

Ringscope runs its usual schedules: mostly ten peers, 200 ticks, 50 operations of contending
clients, some random faults, every message of gossip and store, and all properties judged after
every tick.

Other simulators run asyncio programs, so the store cannot run on them.  Each installed one runs a
small program instead: five clients do fifty operations on two keys among ten peers, in two rounds
like the store (query the three replicas of the key, then send them the newest copy), and its
checker, if it has one, judges the history.  There is no membership, no repair and no fault, so one
of these schedules is much less work; messages a second compare the cost of simulating one message.
"""

import asyncio
import os
import pickle
import time
from collections.abc import Awaitable, Callable, Mapping, Sequence
from concurrent.futures import Executor, ProcessPoolExecutor
from functools import partial
from importlib import import_module
from importlib.util import find_spec
from multiprocessing import get_context
from typing import Any, Protocol, TypeAlias

from ringscope.benchmarks.measure import Bench
from ringscope.events import AnyEvent, TickEnded
from ringscope.hunting import RandomSchedules, hunt, quiet_scenario
from ringscope.nodes.files import find_node
from ringscope.scenario.with_node import scenario_of
from ringscope.simulation.run import run

#: Runs a number of schedules; and what it judges.
Simulator: TypeAlias = tuple[Callable[[int], None], str]


def search(bench: Bench) -> None:
    """Measure Ringscope in one process and on all cores, then the others in one process."""
    count, repeats, cores = bench.scale.schedules, bench.scale.repeats, os.cpu_count() or 1
    sent = _messages(count)
    _searched(count, None)
    seconds = [_processor_time(partial(_searched, count, None)) for _ in range(repeats)]
    _report(bench, "search", count, sent, seconds, "all properties judged; one process")
    with ProcessPoolExecutor(cores, mp_context=get_context("spawn")) as pool:
        _searched(20 * cores, pool)  # so that all have started
        seconds = bench.times(partial(_searched, 4 * count, pool), repeats)
    rates = [4 * count / one for one in seconds]
    bench.add("search.cores", "schedule/s", rates, f"the same in {cores} processes")
    compare(bench, SIMULATORS)


def nodes(bench: Bench) -> None:
    """Measure the examples of users' nodes with ten peers: their own scenarios, and a search."""
    count, repeats = bench.scale.schedules, range(bench.scale.repeats)
    for name in ("store", "raft", "gossip"):
        scenario = scenario_of(find_node(name)).with_(peers=10, ticks=700)
        play = partial(run, scenario, trace=False)
        play()
        rates = [scenario.ticks / _processor_time(play) for _ in repeats]
        bench.add(f"node.{name}", "tick/s", rates, "10 peers, processor time")
    plan = RandomSchedules(quiet_scenario().with_(node="store"))
    rates = [count / _processor_time(partial(_searched, count, None, plan)) for _ in repeats]
    bench.add("node.search", "schedule/s", rates, "in the example store; one process")


def compare(bench: Bench, simulators: Mapping[str, Simulator]) -> None:
    """Measure those of the other simulators that are installed."""
    count, repeats = bench.scale.schedules, bench.scale.repeats
    for name, (simulate, judges) in simulators.items():
        if not find_spec(name):
            bench.miss(f"search.{name}", f"{name} is not installed (it may need a newer Python)")
            continue
        simulate(1)
        seconds = [_processor_time(partial(simulate, count)) for _ in range(repeats)]
        note = f"a replicated register, no faults, {judges}; one process"
        _report(bench, f"search.{name}", count, count * MESSAGES, seconds, note)


def _searched(count: int, executor: Executor | None, plan: RandomSchedules | None = None) -> None:
    for _ in hunt(plan, schedules=count, findings=0, executor=executor):
        pass


def _messages(count: int) -> int:
    """Return how many messages the peers of `count` schedules send."""
    listener, plan = _Listener(), RandomSchedules(quiet_scenario())
    for number in range(count):
        schedule = plan.schedule(number)
        run(schedule.scenario, schedule.seed, [listener], trace=False)
    return listener.sent


class _Listener:
    """Counts the messages of all ticks."""

    def __init__(self) -> None:
        self.sent = 0
        self.handlers = {TickEnded: self.on_event}

    def on_event(self, event: AnyEvent) -> None:
        assert isinstance(event, TickEnded)
        self.sent += event.sent + event.lost


def _processor_time(work: Callable[[], object]) -> float:
    """Return the processor time of `work` in seconds, which does not depend on other processes."""
    began = time.process_time()
    work()
    return time.process_time() - began


def _report(
    bench: Bench, name: str, count: int, messages: int, seconds: Sequence[float], note: str
) -> None:
    note = f"{note}, {messages / count:,.0f} messages each"
    bench.add(name, "schedule/s", [count / one for one in seconds], note)
    bench.add(f"{name}.messages", "message/s", [messages / one for one in seconds])


# --- the program for the others -------------------------------------------------------------------

PEERS, REPLICAS, QUORUM = 10, 3, 2
CLIENTS, OPERATIONS, KEYS = 5, 10, 2
#: Of one schedule: two rounds for each operation, to all replicas and back.
MESSAGES = CLIENTS * OPERATIONS * 2 * 2 * REPLICAS

#: Time, writer and value of a write.
ForeignCopy: TypeAlias = tuple[int, int, int]
ForeignMessage: TypeAlias = tuple[int, int, ForeignCopy | None]


class Port(Protocol):
    """The network as one peer or client uses it."""

    async def send(self, target: int, message: ForeignMessage) -> None:
        """Send a message."""

    async def receive(self) -> tuple[int, ForeignMessage]:
        """Wait for the next message; return who sent it, too."""


class HistoryRecorder(Protocol):
    """Records the operations of clients; `begin` returns a function to call with the result."""

    def begin(self, client: int, key: int, written: int | None) -> Callable[[int | None], object]:
        """Note that a client begins to write a value, or to read (None)."""


async def replica(port: Port) -> None:
    """Hold the newest copy of each key, and say which that is."""
    held: dict[int, ForeignCopy] = {}
    while True:
        source, (number, key, copy) = await port.receive()
        if copy is not None:
            held[key] = max(copy, held.get(key, copy))
        await port.send(source, (number, key, held.get(key)))


async def client(port: Port, me: int, history: HistoryRecorder) -> None:
    """Read and write in turn."""
    for number in range(OPERATIONS):
        key = (me + number) % KEYS
        written = me * OPERATIONS + number if number % 2 else None
        end = history.begin(me, key, written)
        newest = await ask(port, (2 * number, key, None))
        if written is not None:
            newest = (newest[0] + 1 if newest else 1, me, written)
        await ask(port, (2 * number + 1, key, newest))
        end(newest[2] if newest else None)


async def ask(port: Port, message: ForeignMessage) -> ForeignCopy | None:
    """Send to all replicas of the key; return the newest copy that a quorum has."""
    number, key, _ = message
    for place in range(REPLICAS):
        await port.send((key + place) % PEERS, message)
    copies: list[ForeignCopy | None] = []
    while len(copies) < QUORUM:
        _, (answered, _, copy) = await port.receive()
        if answered == number:
            copies.append(copy)
    return max((copy for copy in copies if copy is not None), default=None)


async def run_clients(
    open_port: Callable[[int], Awaitable[Port]], history: HistoryRecorder
) -> None:
    """Run all peers and clients until the clients are done."""
    ports = [await open_port(number) for number in range(PEERS + CLIENTS)]
    peers = [asyncio.ensure_future(replica(port)) for port in ports[:PEERS]]
    await asyncio.gather(*(client(ports[me], me, history) for me in range(PEERS, PEERS + CLIENTS)))
    for peer in peers:
        peer.cancel()


# --- the simulators -------------------------------------------------------------------------------


class Unjudged:
    """For simulators without a checker."""

    def begin(self, client: int, key: int, written: int | None) -> Callable[[int | None], object]:
        """Forget it."""
        return lambda result: None


def seedloop(schedules: int) -> None:
    """Run `schedules` schedules with seedloop, which judges no histories."""
    package: Any = import_module("seedloop")

    async def scenario(world: Any) -> None:
        async def open_port(number: int) -> Port:
            endpoint = world.net.bind(number)
            endpoint.receive = endpoint.recv
            port: Port = endpoint
            return port

        await run_clients(open_port, Unjudged())

    package.check(scenario, seeds=schedules)


def detangle(schedules: int) -> None:
    """Run `schedules` schedules with detangle, and judge their histories."""
    package: Any = import_module("detangle")
    judging: Any = import_module("detangle.lin")

    class Mailbox:
        def __init__(self, number: int) -> None:
            self._box = package.network().mailbox(1 + number, host=str(number))

        async def send(self, target: int, message: ForeignMessage) -> None:
            self._box.send((str(target), 1 + target), message)

        async def receive(self) -> tuple[int, ForeignMessage]:
            message, (host, _) = await self._box.recv()
            return int(host), message

    class Judged:
        def __init__(self) -> None:
            self.history = judging.History()

        def begin(self, client: int, key: int, written: int | None) -> Callable[[Any], object]:
            does = ("get", key) if written is None else ("put", (key, written))
            operation = self.history.invoke(client, *does)
            return lambda result: self.history.ok(operation, result)

    async def open_port(number: int) -> Port:
        return Mailbox(number)

    async def main() -> None:
        judged = Judged()
        await run_clients(open_port, judged)
        judged.history.assert_linearizable(judging.KV())

    package.explore(main, runs=schedules, seed=1, shrink=False, database=False)


def simloom(schedules: int) -> None:
    """Run `schedules` schedules with simloom, and judge their histories."""
    package: Any = import_module("simloom")

    class Socket(asyncio.DatagramProtocol):
        def __init__(self) -> None:
            self._received: asyncio.Queue[tuple[int, ForeignMessage]] = asyncio.Queue()
            self.transport: Any = None

        def datagram_received(self, data: bytes, address: tuple[str, int]) -> None:
            self._received.put_nowait((address[1] - 1, pickle.loads(data)))

        async def send(self, target: int, message: ForeignMessage) -> None:
            self.transport.sendto(pickle.dumps(message), ("127.0.0.1", 1 + target))

        async def receive(self) -> tuple[int, ForeignMessage]:
            return await self._received.get()

    class Judged:
        def __init__(self) -> None:
            self.history = package.RegisterHistory()

        def begin(self, client: int, key: int, written: int | None) -> Callable[[Any], object]:
            does: Sequence[Any] = ("read",) if written is None else ("write", written)
            call = self.history.invoke(str(key), *does, process=client)
            return lambda result: call.complete(result if written is None else None)

    async def open_port(number: int) -> Port:
        here = ("127.0.0.1", 1 + number)
        loop = asyncio.get_running_loop()
        transport, socket = await loop.create_datagram_endpoint(Socket, local_addr=here)
        socket.transport = transport
        return socket

    async def main() -> None:
        judged = Judged()
        await run_clients(open_port, judged)
        assert package.check_linearizable(judged.history)

    found = package.explore(main, runs=schedules)
    assert not found.failed, found.summary()


#: By the name of the package.
SIMULATORS: dict[str, Simulator] = {
    "seedloop": (seedloop, "nothing judged"),
    "detangle": (detangle, "histories judged"),
    "simloom": (simloom, "histories judged"),
}
