"""Control the process in which one peer runs a user's program, from its start to its crash."""

import marshal
from collections.abc import Mapping
from hashlib import blake2b
from typing import Any, NamedTuple, Protocol

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.programs.machine import (
    Machine,
    Process,
    encode,
    folders_of_siblings,
    machine_of,
)
from ringscope.peers.programs.settings import Settings
from ringscope.peers.programs.tape import Tape
from ringscope.peers.python.loading.sources import NodeSources

#: The files that differ from the program's own, by path. None marks a deleted file.
type Disk = Mapping[str, bytes | None]
#: (kind, source port, destination port, data, TCP header).
type RawPacket = tuple[str, int, int, bytes, tuple[int, ...]]
#: (cause, number of the packet or client, threads that ran, records). See `guest.journal`.
type Step = tuple[str, int, list[str], list[tuple[Any, ...]]]

#: The request that kills the program but leaves its simulated machine running.
KILL: tuple[int, str, list[Any]] = 0, "kill", []

REPEAT_ADVICE = (
    "make sure that the program does not depend on any of these: id(), file paths, file times, "
    "the order of library objects in a set, or a C library with its own clock or randomness"
)
#: If peers start one by one: the seconds until the second peer starts, and between later peers.
_HEAD_START = 1.0
_STAGGER = 0.2


class Version(Protocol):
    """The parts of `ProgramCode` that `Incarnation` needs.

    Attributes:
        files: All files of the program, including the one with the user's class.
        operations: The kinds of client operation that the program handles.
    """

    reference: str
    settings: Settings
    files: NodeSources
    class_name: str
    operations: tuple[str, ...]


class StartParameters(NamedTuple):
    """The parameters with which a peer of a program starts or restarts.

    `member_list` names the variable that holds the member list. With "*", the peer reports every
    variable that looks like a member list.
    """

    peer: int
    size: int
    seed: int
    tick: int
    tick_ms: int
    member_list: str
    disk: Disk


_TAPE = Tape()


def starts_at(version: Version, peer: int) -> float:
    """Return the earliest time, in seconds, at which the program starts on `peer`.

    If the program serves clients, all peers start at 0. Otherwise they start one by one, beginning
    with peer 1, as if a person started them.
    """
    return 0.0 if version.operations or peer == 1 else _HEAD_START + _STAGGER * (peer - 2)


class Incarnation:
    """One peer of a user's program, from its start to its crash.

    The peer runs in its own process, which replies to requests such as "run one tick". Replies are
    cached, so the process starts only when a reply is missing from the cache. The methods raise
    `ScenarioError` if the program cannot be run. `digest` is a hash of all requests so far, and so
    identifies the state of the peer.
    """

    #: Names the version of the virtual system in the peer's setup, and so in `digest`.
    system: Mapping[str, bool] = {"is_faithful": True}

    def __init__(self, version: Version, birth: StartParameters) -> None:
        self._version = version
        self._peer = birth.peer
        self._process: Process | None = None
        self._history: list[tuple[bytes, bytes]] = []  # (request, reply) pairs.
        self._done = 0  # How many of these requests the current process has handled.
        settings = version.settings
        files = version.files
        if birth.size > len(settings.hosts):
            raise ScenarioError(
                f"{files.main}: the class has addresses for {len(settings.hosts)} peers, but the "
                f"run has {birth.size}; lower MAX_NNB, or add more addresses"
            )
        top = f"{files.folders[settings.folders[0]]}/".removeprefix("./")
        self._setup = {
            "id": birth.peer, "peers": list(range(1, birth.size + 1)), "tick": birth.tick,
            "seed": f"{birth.seed}/{birth.peer}/{birth.tick}", "tick_ms": birth.tick_ms,
            "starts_at": starts_at(version, birth.peer), "disk": dict(birth.disk),
            "hosts": settings.hosts, "ips": settings.ips, "ports": settings.ports,
            "member_list": birth.member_list, "class": version.class_name,
            "file": files.main.rpartition("/")[2], "source": files.modules[files.main],
            "left_out": [path.removeprefix(top) for path in files.listed if not path.endswith("/")],
            **self.system,
        }  # fmt: skip
        self.digest = blake2b(encode((version.reference, self._setup)), digest_size=16).digest()

    def turn(
        self, tick: int, skew: int, packets: list[tuple[int, RawPacket]], requests: list[Any]
    ) -> tuple[int | None, list[Step]]:
        """Run the peer for one tick. Return its next wake-up tick (or None) and a log of its work.

        Args:
            skew: The offset of the peer's wall clock, in ticks.
            packets: The `(sender, packet)` pairs that arrive in this tick.
            requests: `(client, operation, arguments)` triples. `(0, "leave", [])` makes the peer
                leave the group, and `KILL` kills its program.
        """
        wake, steps = self._ask((tick, skew, packets, requests))
        return wake, steps

    def disk(self) -> Disk:
        """Return the files that the program has written or deleted."""
        disk: Disk = self._ask(None)
        return disk

    def close(self) -> None:
        """Stop the peer's process. A new one is started automatically if it is needed again."""
        if self._process:
            self._process.close()
        self._process = None
        self._done = 0

    def repeat(self, machine: Machine) -> None:
        """Check that the peer is deterministic, by replaying its inputs in a new process.

        `machine` starts that process. It should be a new one, so that objects get other memory
        addresses. Raises `ScenarioError` if the peer behaves differently.
        """
        self.close()
        self._catch_up(machine)
        self.close()

    def _ask(self, value: object) -> Any:
        request = encode(value)
        self.digest = blake2b(self.digest + request, digest_size=16).digest()
        if self._process is None and self.digest not in _TAPE.replies:
            _TAPE.read(folders_of_siblings(self._version.reference))
        if (reply := _TAPE.replies.get(self.digest)) is None:
            reply = (process := self._catch_up()).ask(request)
            self._done += 1
            if type(answer := marshal.loads(reply)) is str:
                raise ScenarioError(answer)
            _TAPE.add(self.digest, reply)
            process.machine.tape.add(self.digest, reply)
        else:
            answer = marshal.loads(reply)
        self._history.append((request, reply))
        return answer

    def _catch_up(self, machine: Machine | None = None) -> Process:
        """Return the peer's process, after replaying any earlier inputs that it has not received.

        If there is no process yet, one is started on `machine`, or else on the default machine.
        """
        if self._process is None:
            version = self._version
            machine = machine or machine_of(version.reference, version.files, version.settings)
            self._process = machine.start(self._peer)
            setup = encode({**self._setup, "folder": machine.folder})
            if problem := marshal.loads(self._process.ask(setup)):
                raise ScenarioError(problem)
        for request, reply in self._history[self._done :]:
            again = self._process.ask(request)
            if again != reply and marshal.loads(request):
                self._compare(*map(marshal.loads, (request, reply, again)))
        self._done = len(self._history)
        return self._process

    def _compare(self, request: Any, *replies: Any) -> None:
        """Raise `ScenarioError` if a replayed tick differs from the original, except in prints."""
        if type(replies[1]) is str:
            raise ScenarioError(replies[1])
        first: list[Any]
        second: list[Any]
        first, second = (
            [
                *(rec for *_, records in steps for rec in records if rec[0] != "printed"),
                ("wake", wake),
            ]
            for wake, steps in replies
        )
        if first != second:
            pair = next(pair for pair in zip(first, second, strict=False) if pair[0] != pair[1])
            verb = next(
                (f"sends at {rec[3]}" for rec in pair if rec[0] == "sent" and rec[3]), "does"
            )
            raise ScenarioError(
                f"{self._version.files.main}: the program behaves differently when the same run "
                f"is repeated: after {request[0] * self._setup['tick_ms'] / 1000:g} s, there is a "
                f"difference in what peer {self._peer} {verb}; {REPEAT_ADVICE}"
            )
