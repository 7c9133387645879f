"""Measure a program's timing on a fault-free network, so that its deadlines fit its own speed.

This *trial* also identifies the variable that holds the member list, and reveals mistakes in the
user's class before any real run.
"""

from collections import Counter, defaultdict
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing, suppress
from itertools import filterfalse
from math import ceil
from typing import Any, NamedTuple

import msgspec

from ringscope.actions.line_parser import ScenarioError
from ringscope.peers.programs.guest.journal import LIMIT, LOCAL
from ringscope.peers.programs.incarnation import (
    KILL,
    Incarnation,
    RawPacket,
    StartParameters,
    Version,
    starts_at,
)
from ringscope.peers.programs.machine import Machine
from ringscope.peers.programs.old_rules import Incarnation9
from ringscope.peers.programs.packet import kind_of
from ringscope.support.phrasing import clause_of
from ringscope.support.time_limit import check_time

#: A stream of client operations, as (name, arguments) pairs.
type Calls = Iterator[tuple[str, list[Any]]]

#: The length of a tick in milliseconds: by default, and for a program with short timeouts.
USUAL_TICK = 100
SHORT_TICK = 10
#: In seconds: the time allowed to form a group or answer clients, the time allowed to detect a
#: crash, and the time without changes after which the group counts as settled.
_SETTLE_SECONDS = 30
_DETECT_SECONDS = 60
_QUIET_SECONDS = 4
#: The default seed of scenarios. Using it puts the first ticks of their runs on the tape.
_SEED = 425


class Pace(msgspec.Struct, frozen=True):
    """The timing of a user's program, as measured in a trial run on a fault-free network.

    A duration is in ticks, or None if the event did not happen.

    Attributes:
        settled: The start-up time. With clients, it ends when each peer has answered one. Without
            clients, it ends when the member lists are complete.
        detected: The time from a crash until the other peers had all removed the crashed peer.
        answered: The longest wait of a client. Waits during start-up are normally left out.
        member_list: The name of the variable that holds the member list. It is "view" if the method
            `view` returns the list, and "" if there is none.
        is_steady: Whether the member lists kept their live members after all peers had started.
        kinds: The kinds of packet that were sent.
        error: The location and text of the first exception that ended a thread. It is only set if
            some kind of operation was never answered.
        has_connections: Whether the program used a socket that would notice a killed peer.
        needs_kill: Whether the lists dropped a killed peer, but kept a peer that lost power.
        refusal: A message if Ringscope cannot simulate the program properly, and otherwise "".
    """

    tick_ms: int
    settled: int | None = None
    detected: int | None = None
    answered: int | None = None
    member_list: str = ""
    is_steady: bool = True
    kinds: Sequence[str] = ()
    error: str = ""
    has_connections: bool = False
    needs_kill: bool = False
    refusal: str = ""


def measure(
    version: Version, size: int, member_list: str, calls: Callable[[], Calls], kills: bool
) -> Pace:
    """Measure the timing of the program `version` in a trial run with `size` peers.

    Raises `ScenarioError` if the program cannot run.

    Args:
        member_list: The variable that holds the member list, "*" to guess it, or "" for none.
        calls: Returns a stream of client operations to try, as (name, arguments) pairs.
        kills: If True, crash a peer by killing its process instead of cutting its power.
    """
    try:
        return _measure(version, size, member_list, calls(), kills, Incarnation)
    except ScenarioError as refusal:
        # Rules before 10 have fewer limits, and their stored runs cannot be opened without a
        # `Pace`.
        with suppress(ScenarioError):
            pace = _measure(version, size, member_list, calls(), kills, Incarnation9)
            return msgspec.structs.replace(pace, refusal=str(refusal))
        raise


def _measure(
    version: Version,
    size: int,
    member_list: str,
    calls: Calls,
    kills: bool,
    make_incarnation: type[Incarnation],
) -> Pace:
    def new_trial(tick_ms: int) -> closing[_Trial]:
        return closing(_Trial(version, size, tick_ms, member_list, calls, make_incarnation))

    given = version.settings.tick_ms
    with new_trial(given or USUAL_TICK) as trial:
        pace = trial.run(kills)
        trial.repeat()
    has_job = version.operations or pace.member_list
    if given is None and has_job and not _goes_well(pace):
        with new_trial(SHORT_TICK) as quicker:
            quicker_pace = quicker.run(kills, gives_up=True)
            if _goes_well(quicker_pace):
                return quicker_pace
    trial.check_operations()
    return msgspec.structs.replace(pace, refusal=trial.find_harmful_limit(pace))


def _goes_well(pace: Pace) -> bool:
    return pace.settled is not None and pace.is_steady


class _Client(NamedTuple):
    """A client that sent an operation of this `kind` to `peer` in `tick`."""

    tick: int
    peer: int
    kind: str


class _Trial:
    """Runs the peers of a program on a network that delivers every packet in the next tick."""

    def __init__(
        self,
        version: Version,
        size: int,
        tick_ms: int,
        member_list: str,
        calls: Calls,
        make_incarnation: type[Incarnation],
    ) -> None:
        self._version = version
        self._tick_ms = tick_ms
        self._calls = calls
        self._member_list = member_list
        self._has_clients = bool(version.operations)
        self._peers = range(1, size + 1)
        self._now = 0
        self._incarnations = {
            peer: make_incarnation(
                version, StartParameters(peer, size, _SEED, 0, tick_ms, member_list, {})
            )
            for peer in self._peers
        }
        # The next wake-up tick of each running peer.
        self._wakes: dict[int, int | None] = dict.fromkeys(self._peers, 0)
        self._inboxes: dict[int, list[tuple[int, RawPacket]]] = {}
        self._kinds: dict[str, None] = {}
        self._last_output: dict[int, str] = defaultdict(str)  # Each peer's most recent output.
        self._view_error: str | None = ""  # None once `view` has succeeded.
        self._lists: dict[str, dict[int, set[int]]] = defaultdict(dict)  # By variable and peer.
        # For each variable, the first tick in which every peer listed all peers.
        self._complete: dict[str, int] = {}
        self._unsteady: set[str] = set()
        # How often each variable dropped a member, even during start-up.
        self._losses = Counter[str]()
        self._growing: set[str] = set()  # Variables that grew, and so are not constants.
        self._grown = 0  # The last tick in which an incomplete list gained a member.
        self._clients: list[_Client] = []  # The first client has the number 1.
        self._waited: dict[int, int] = {}  # The ticks that each answered client waited.
        self._mistakes: dict[str, str] = {}  # Exceptions in the user's class, by operation.
        self._error = ""
        self._has_connections = False
        # The first limit of Ringscope that a peer hit and survived, with its line.
        self._limit = ""

    def close(self) -> None:
        for incarnation in self._incarnations.values():
            incarnation.close()

    def _ticks(self, seconds: float) -> int:
        return ceil(seconds * 1000 / self._tick_ms)

    def run(self, kills: bool, gives_up: bool = False) -> Pace:
        """Start the peers and crash one. Return how long start-up and detecting the crash took.

        Args:
            kills: Kill the peer's process instead of cutting its power.
            gives_up: Stop early if a program without clients forms no complete, stable member list.
        """
        self._run_until_settled()
        self._check_start()
        settled, answered = self._answer_times()
        names = sorted(filterfalse(self._is_copy, self._lists), key=self._rank)
        has_steady_list = any(var not in self._unsteady for var in self._complete)
        if gives_up and not self._has_clients and not has_steady_list:
            return Pace(self._tick_ms)
        complete = [var for var in names if var in self._complete]
        detected = self._crash(complete, len(self._peers) // 2 + 1, kills)
        name = self._choose_member_list(names, detected)
        if name and not self._has_clients:
            settled = self._complete.get(name)
        pace = Pace(
            self._tick_ms,
            settled=settled,
            detected=detected.get(name),
            answered=answered,
            member_list=name,
            is_steady=name not in self._unsteady,
            kinds=list(self._kinds),
            error=self._error if self._unanswered() else "",
            has_connections=self._has_connections,
        )
        has_missed_power_cut = not kills and name in complete and name not in detected
        if has_missed_power_cut and self._detects_kill(name):
            return msgspec.structs.replace(pace, needs_kill=True)
        return pace

    def _run_until_settled(self) -> None:
        started = self._ticks(starts_at(self._version, len(self._peers)))
        quiet = self._ticks(_QUIET_SECONDS)
        limit = started + self._ticks(_SETTLE_SECONDS)
        while self._now < limit and not self._has_settled(started, quiet):
            self._step(list(self._requests()))

    def _choose_member_list(self, names: list[str], detected: dict[str, int]) -> str:
        """Return the variable that most likely holds the member list, or "" if none is likely.

        `names` has the candidates, the best first. `detected` has those that dropped a crashed
        peer.
        """
        likely = [var for var in names if var in detected]
        likely += (var for var in names if self._is_named(var))
        likely += (var for var in names if var in self._growing and var in self._complete)
        return likely[0] if likely else ""

    def _detects_kill(self, name: str) -> bool:
        """Kill the last peer if that could be noticed. Return whether the list `name` drops it."""
        size = len(self._peers)
        if not self._has_connections or size <= 2:
            return False
        return bool(self._crash([name], size, kills=True))

    def find_harmful_limit(self, pace: Pace) -> str:
        """Return a message if an unsupported call, such as multicast, seems to break the program.

        We assume so if the program made such a call, and then sent nothing or never finished
        starting up, according to the measurements in `pace`. Otherwise return "".
        """
        has_job = self._has_clients or pace.member_list or self._member_list not in ("", "*")
        is_silent = len(self._peers) > 1 and not pace.kinds
        return self._limit if is_silent or (has_job and pace.settled is None) else ""

    def repeat(self) -> None:
        """Check that the program is deterministic, by replaying peers 1 and 5 in new processes.

        Raises `ScenarioError` if a peer behaves differently.
        """
        version = self._version
        with closing(Machine(version.reference, version.files, version.settings)) as machine:
            for peer in self._peers[:5:4]:
                self._incarnations[peer].repeat(machine)

    def _has_settled(self, started: int, quiet: int) -> bool:
        if not self._wakes:  # The program has ended on all peers.
            return True
        if self._now < started + quiet:
            return False
        if self._has_clients:
            settled, _ = self._answer_times()
            return settled is not None and not self._unanswered() and self._now > settled + quiet
        named = list(filter(self._is_named, self._lists))
        is_formed = any(var in self._complete for var in named or self._lists)
        expects_list = self._lists or self._member_list or self._view_error
        return (is_formed or not expects_list) and self._now > self._grown + quiet

    def _is_named(self, name: str) -> bool:
        """Return whether the user chose the member list explicitly, or `name` contains "member"."""
        return (
            name == "view" or "member" in name.lower() or bool(self._version.settings.member_list)
        )

    def _is_copy(self, name: str) -> bool:
        """Return whether the variable `name` is probably a temporary copy of a member list."""
        has_better = any(self._is_named(var) and not var.endswith(LOCAL) for var in self._complete)
        is_doubtful = name in self._losses and not self._version.settings.member_list
        return name.endswith(LOCAL) and (has_better or is_doubtful)

    def _rank(self, name: str) -> tuple[int, ...]:
        """Return a sort key that puts the variable first which is most likely the member list."""
        return (
            name != "view",
            name not in self._complete,
            name.endswith(LOCAL),
            not self._is_named(name),
            name in self._unsteady,
            self._losses[name],
        )

    def _crash(self, names: list[str], victim: int, kills: bool) -> dict[str, int]:
        """Crash the peer `victim`. Return the ticks until the others removed it, for each variable.

        `names` lists the program's variables to watch. The measurement ends once the first of them
        has dropped `victim`. `kills` kills the process instead of cutting the power.
        """
        since = self._now
        detected: dict[str, int] = {}
        requests = []
        if kills:
            requests.append((victim, KILL))
        else:
            self._wakes.pop(victim, None)
        names = [var for var in names if var not in self._unsteady or self._is_named(var)]
        unsteady = set(self._unsteady)
        # Wait less for other variables, because they may be constants.
        seconds = _DETECT_SECONDS if any(map(self._is_named, names)) else _SETTLE_SECONDS
        end = since + self._ticks(seconds)
        while names and names[0] not in detected and self._now < end:
            self._step(requests if self._now == since else [])
            for name in names:
                others = (self._lists[name].get(peer, ()) for peer in self._wakes if peer != victim)
                if not any(victim in members for members in others):
                    detected.setdefault(name, self._now - since)
        self._unsteady = unsteady
        return detected

    # --- clients --------------------------------------------------------------------------------

    def _requests(self) -> Iterator[tuple[int, tuple[int, str, list[Any]]]]:
        """Yield the client requests to send in this tick, as (peer, request) pairs.

        If the program serves clients, each running peer gets one request per simulated second.
        """
        if not self._has_clients or self._now % self._ticks(1) != 0:
            return
        for peer in self._wakes:
            kind, arguments = next(self._calls)
            self._clients.append(_Client(self._now, peer, kind))
            yield peer, (len(self._clients), kind, arguments)

    def _answer_times(self) -> tuple[int | None, int | None]:
        """Return (the tick by which each peer had answered a client, the longest wait in ticks).

        The first is None if a peer has never answered. Waits during start-up count only if there
        are no others.
        """
        first: dict[int, int] = {}
        for client, waited in self._waited.items():
            tick, peer, _ = self._clients[client - 1]
            first.setdefault(peer, tick + waited)
        since = max(first.values(), default=0)
        later = [
            wait for client, wait in self._waited.items() if self._clients[client - 1].tick >= since
        ]
        longest = max(later or self._waited.values(), default=None)
        settled = since if len(first) == len(self._peers) else None
        return settled, longest

    def _unanswered(self) -> set[str]:
        """Return the kinds of operation that have never been answered."""
        answered = {self._clients[client - 1].kind for client in self._waited}
        return set(self._version.operations) - answered

    def check_operations(self) -> None:
        """Raise `ScenarioError` if an operation method of the user's class seems to be broken.

        That is a method that has raised an exception and has never returned an answer. The check is
        skipped if a thread of the program has died, since that is the more likely cause.
        """
        for kind, mistake in self._mistakes.items():
            if kind in self._unanswered() and not self._error:
                raise ScenarioError(
                    f"{mistake}; no {kind} operation has succeeded, even in a run without faults"
                )

    def _check_start(self) -> None:
        ended = set(self._peers) - set(self._wakes)
        if 2 * len(ended) > len(self._peers) and not self._kinds:
            words = " ".join(self._last_output[min(ended)].split())[-300:]
            output = f"Peer {min(ended)} has printed: {words}" if words else "It prints nothing."
            raise ScenarioError(
                f"{self._version.files.main}: the program ends before it has sent anything; check "
                f"the settings `command` and `types`. {output}"
            )
        if self._view_error:
            raise ScenarioError(
                f"{self._view_error}; the method view() failed every time it was called"
            )

    # --- ticks ----------------------------------------------------------------------------------

    def _step(self, requests: list[tuple[int, Any]]) -> None:
        check_time()
        inboxes = self._inboxes
        self._inboxes = defaultdict(list)
        for peer, wake in list(self._wakes.items()):
            asked = [request for at, request in requests if at == peer]
            packets = inboxes.get(peer, [])
            if asked or packets or (wake is not None and wake <= self._now):
                self._wakes[peer], steps = self._incarnations[peer].turn(
                    self._now, 0, packets, asked
                )
                for *_, records in steps:
                    for record in records:
                        self._take(peer, record)
        self._now += 1

    def _take(self, peer: int, record: tuple[Any, ...]) -> None:
        match record:
            case "sent", target, raw, _:
                self._inboxes[target].append((peer, raw))
                self._kinds[kind_of(raw)] = None
                self._has_connections |= bool(raw[4])  # Only packets of connections have a header.
            case "printed", text:
                self._last_output[peer] = (self._last_output[peer] + text)[-400:]
            case "observed", kind, where, sentence:
                if kind == LIMIT and not self._limit:
                    clause = clause_of(sentence)
                    self._limit = f"{where}: {clause}" if where else clause
                if where:
                    self._last_output[peer] += f" ({where}: {sentence})"
            case "lists", lists:
                for name, (members, _) in lists.items():
                    self._take_list(name, peer, {peer, *members} & set(self._peers))
            case "view", _:
                self._view_error = None
            case "no view", error if self._view_error is not None:
                self._view_error = error
            case "answer", client, _, _:
                self._waited[client] = self._now - self._clients[client - 1].tick
            case "unknown", client, where, error:
                if where.startswith(self._version.files.main.rpartition("/")[2] + ":"):
                    self._mistakes[self._clients[client - 1].kind] = f"{where}: {error}"
            case "error", where, _, error, _:
                self._error = self._error or f"{where}: {error}"
            case ("ended",):
                del self._wakes[peer]

    def _take_list(self, name: str, peer: int, members: set[int]) -> None:
        lists = self._lists[name]
        before = lists.get(peer, set())
        lists[peer] = members
        has_begun = self._now > self._ticks(starts_at(self._version, len(self._peers)) + 1)
        if before - members:
            self._losses[name] += 1
            if has_begun:
                self._unsteady.add(name)
        if before and members - before:
            self._growing.add(name)
        if members - before and name not in self._complete and name not in self._unsteady:
            self._grown = self._now
        if all(len(lists.get(other, ())) == len(self._peers) for other in self._peers):
            self._complete.setdefault(name, self._now)
