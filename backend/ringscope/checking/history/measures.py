"""Measures: classes that compute numbers about a run, such as the time to detect a crash.

A sweep runs many seeds and settings, and puts these numbers in a table. `ringscope manual measure`
shows how to write a measure in a notebook.
"""

__lazy_modules__ = [
    "ringscope.checking.history.answers",
    "ringscope.checking.history.message_chains",
    "ringscope.checking.history.shortages",
    "ringscope.checking.history.write_order",
]

import json
from collections import Counter
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any, ClassVar

import numpy as np

from ringscope.checking.history.answers import AnswerCounter
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.message_chains import ChainTracker
from ringscope.checking.history.shortages import ShortageTracker
from ringscope.checking.history.write_order import IntervalOrder, VersionOrder
from ringscope.events import (
    AnyEvent,
    BytesSent,
    MembersJoined,
    MembersRemoved,
    MembersSuspected,
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    PeerStarted,
    TickEnded,
)
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.python.values import as_text
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.support.intake.values import UnreadableError, read_whole
from ringscope.support.user_classes import is_deferred, never_runs, own_copies, own_members
from ringscope.workloads.shipped import LinKv

type Numbers = Mapping[str, int | float | None]


class Measure:
    """Base class of measures, which receive the events of one run and return numbers at its end.

    Subclasses implement `on_event` and `result`, and may set these class attributes:

    needs_messages: Set this to receive events about individual messages. Runs then take several
    times as long.
    why_empty: Pairs of a column and a reason. A sweep shows the reason if the column is None in all
    runs.
    """

    needs_messages: ClassVar[bool] = False
    why_empty: ClassVar[tuple[tuple[str, str], ...]] = ()

    def __init_subclass__(cls) -> None:
        # We use `__new__` because a subclass need not call `super().__init__`. This also delays the
        # error about an invalid method until the class is used.
        if _find_deferred_method(cls) or own_copies(own_members(cls, Measure)):
            cls.__new__ = staticmethod(_with_own_copies)  # type: ignore[method-assign,assignment]

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario

    def on_event(self, event: AnyEvent) -> None:
        """Process the next event of the run. Subclasses must implement this."""
        raise _missing_method(self, "on_event(self, event)")

    def result(self) -> Numbers:
        """Return the measured numbers by column name, with None if there was nothing to measure."""
        raise _missing_method(self, "result(self)")


def _missing_method(measure: Measure, signature: str) -> NotImplementedError:
    from ringscope.support.tracebacks import brief

    name = type(measure).__name__
    return brief(NotImplementedError(f"the measure {name} needs a method {signature}"))


def _find_deferred_method(cls: type[Measure]) -> str | None:
    names = "__init__", "on_event", "result"
    return next((name for name in names if is_deferred(getattr(cls, name))), None)


def _with_own_copies(cls: type[Measure], *_: object, **__: object) -> Measure:
    """Create a measure that has its own copy of each mutable class attribute, such as a list.

    Raises `TypeError` if `__init__`, `on_event` or `result` uses `async` or `yield`.
    """
    if name := _find_deferred_method(cls):
        from ringscope.support.tracebacks import brief

        raise brief(TypeError(never_runs(f"{cls.__name__}.{name}")))
    measure = object.__new__(cls)
    vars(measure).update(own_copies(own_members(cls, Measure)))
    return measure


def _empty_because(reason: str, *columns: str) -> tuple[tuple[str, str], ...]:
    return tuple((column, reason) for column in columns)


def _lists_another(event: AnyEvent) -> bool:
    return isinstance(event, MembersJoined) and not np.array_equal(event.observers, event.members)


_NO_LISTS = "no peer has listed another peer"


class detection(Measure):
    """Measures how many ticks the peers need to detect a crash.

    suspected: The mean time until the first live peer suspects the crashed peer.
    removed: The mean time until the last live peer has removed it.
    missed: The number of crashed peers that were still listed when they restarted or the run ended.
    first_seconds, all_seconds: The mean time in seconds until the first and the last removal. Only
    for peers that are ordinary programs.
    """

    why_empty = (
        _empty_because("no peer has suspected a crashed peer", "suspected")
        + _empty_because("no peer has removed a crashed peer", "first_seconds")
        + _empty_because("no crashed peer was removed from all lists", "removed", "all_seconds")
        + _empty_because(_NO_LISTS, "missed")
    )

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._membership = MembershipMatrix()
        self._crashed: dict[int, int] = {}  # The crash tick of each peer that is still listed.
        # The ticks until the first suspicion, by (peer, crash tick).
        self._suspected: dict[tuple[int, int], int] = {}
        self._last_removal: dict[int, int] = {}  # The ticks from each crash to its latest removal.
        self._removed: list[int] = []
        self._first_removed: list[int] = []
        self._missed = 0
        self._has_lists = False

    def on_event(self, event: AnyEvent) -> None:
        """Track when crashed peers are suspected and removed."""
        if type(event) not in self._membership.handlers:
            return
        self._membership.on_event(event)
        self._has_lists = self._has_lists or _lists_another(event)
        match event:
            case PeerStarted(peer=peer) if self._crashed.pop(peer, None) is not None:
                self._missed += 1  # The peer is back before all others have removed it.
            case PeerFailed(peer=peer):
                self._crashed[peer] = event.tick
                self._last_removal.pop(peer, None)
                # It may have been the last peer that listed another crashed peer.
                self._finish_detected()
            case PeerLeft():
                self._finish_detected()
            case MembersSuspected():
                for peer in map(int, event.members):
                    if (since := self._crashed.get(peer)) is not None:
                        self._suspected.setdefault((peer, since), event.tick - since)
            case MembersRemoved():
                for peer in dict.fromkeys(map(int, event.members)):
                    if peer in self._crashed:
                        took = event.tick - self._crashed[peer]
                        if peer not in self._last_removal:
                            self._first_removed.append(took)
                        self._last_removal[peer] = took
                self._finish_detected()
            case _:
                pass

    def _finish_detected(self) -> None:
        """Finish the measurement of each crashed peer that no live peer lists any more."""
        unlisted = self._membership.unlisted_members()
        for peer in [peer for peer in self._crashed if unlisted[peer - 1]]:
            del self._crashed[peer]
            if peer in self._last_removal:  # Otherwise no peer was left to detect the crash.
                self._removed.append(self._last_removal.pop(peer))

    def result(self) -> Numbers:
        """Return the mean detection times and the number of missed crashes."""
        numbers = {
            "suspected": _mean(self._suspected.values()),
            "removed": _mean(self._removed),
            "missed": self._missed + len(self._crashed) if self._has_lists else None,
        }
        if tick_ms := self.scenario.capabilities.tick_ms:
            for name, times in ("first", self._first_removed), ("all", self._removed):
                mean = _mean(times)
                numbers[f"{name}_seconds"] = mean and round(mean * tick_ms / 1000, 3)
        return numbers


class false_alarms(Measure):
    """Counts how often a live peer is wrongly suspected or removed.

    Alarms shortly after a peer's restart are not counted, because its crash may have caused them.

    false_suspicions: The number of times that a peer suspected a live member.
    false_removals: The number of times that a peer removed a live member.
    """

    why_empty = _empty_because(_NO_LISTS, "false_suspicions", "false_removals")

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._membership = MembershipMatrix()
        self._counts = Counter[type]()
        self._has_lists = False
        self._started: dict[int, float] = {}  # The tick of each peer's last restart.

    def on_event(self, event: AnyEvent) -> None:
        """Count suspicions and removals of live members."""
        if type(event) not in self._membership.handlers:
            return
        self._membership.on_event(event)
        self._has_lists = self._has_lists or _lists_another(event)
        if isinstance(event, PeerStarted):
            self._started[event.peer] = event.tick if event.peer in self._started else -np.inf
        elif isinstance(event, MembersSuspected | MembersRemoved):
            live = self._membership.live_members()
            scenario = self.scenario
            silence = scenario.t_cleanup if isinstance(event, MembersRemoved) else scenario.t_fail
            self._counts[type(event)] += sum(
                bool(live[peer - 1]) and event.tick - self._started[peer] > silence
                for peer in map(int, event.members)
            )

    def result(self) -> Numbers:
        """Return the numbers of false suspicions and removals.

        Both are None if no peer has ever had another peer in its member list.
        """
        counts = {
            "false_suspicions": self._counts[MembersSuspected],
            "false_removals": self._counts[MembersRemoved],
        }
        return counts if self._has_lists else dict.fromkeys(counts)


class messages(Measure):
    """Counts the messages of a run.

    messages: The number of messages sent, including lost ones.
    lost: The number of messages that were lost at random or on a cut link.
    """

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._sent = self._lost = 0

    def on_event(self, event: AnyEvent) -> None:
        """Add the message counts at the end of each tick."""
        if isinstance(event, TickEnded):
            self._sent += event.sent + event.lost
            self._lost += event.lost

    def result(self) -> Numbers:
        """Return the numbers of sent and lost messages."""
        return {"messages": self._sent, "lost": self._lost}


class traffic(Measure):
    """Measures the bytes sent, including those of lost messages.

    The built-in store's traffic is estimated. That of a user's executable program is counted.

    membership_bytes: For the built-in store, 8 bytes per heartbeat, as in the gossip paper.
    store_bytes: For the built-in store, 8 bytes per message, plus 8 bytes and the key's length for
    each key in it. Values are not counted.
    bytes: For a program, the payload of all packets, without headers.
    bytes_per_second: For a program, the mean rate of one running peer, once the group has formed.
    """

    needs_messages = True
    why_empty = _empty_because(
        "message sizes are known only for the built-in store, and for programs under rules 10 or "
        "later", "membership_bytes", "store_bytes",
    ) + _empty_because("the run ends before its group has formed", "bytes_per_second")  # fmt: skip

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._membership = MembershipMatrix()
        self._lists = {kind.name for kind in PROTOCOLS[scenario.membership].kinds if kind.is_list}
        self._membership_bytes = self._store_bytes = self._bytes = 0
        self._steady_bytes = self._steady_turns = 0  # Counted from `settle_ticks` on.

    def on_event(self, event: AnyEvent) -> None:
        """Add the sizes of the messages in `event` to the byte counts."""
        self._membership.on_event(event)
        is_steady = event.tick >= self.scenario.capabilities.settle_ticks
        if isinstance(event, BytesSent):
            self._bytes += event.count
            if is_steady:
                self._steady_bytes += event.count
        elif isinstance(event, TickEnded) and is_steady:
            self._steady_turns += int(np.count_nonzero(self._membership.up))
        if not isinstance(event, MessagesSent):
            return
        if event.layer == "store":
            self._store_bytes += sum(8 + sum(8 + len(key) for key in keys) for keys in event.keys)
            return
        trusted = self._membership.listed & ~self._membership.suspected
        entries = 1 + np.count_nonzero(trusted, axis=1)
        self._membership_bytes += 8 * sum(
            int(entries[source - 1]) if kind in self._lists else 1
            for kind, source in zip(event.kinds, event.sources, strict=True)
        )

    def result(self) -> Numbers:
        """Return the byte counts, which are None if the size of the messages is unknown."""
        if not self.scenario.capabilities.has_message_sizes:
            return {"membership_bytes": None, "store_bytes": None}
        if tick_ms := self.scenario.capabilities.tick_ms:
            seconds = self._steady_turns * tick_ms / 1000
            rate = round(self._steady_bytes / seconds, 1) if seconds else None
            return {"bytes": self._bytes, "bytes_per_second": rate}
        return {"membership_bytes": self._membership_bytes, "store_bytes": self._store_bytes}


class balance(Measure):
    """Measures how evenly the copies of keys are spread over the live members at the end.

    Deleted keys are not counted.

    most: The largest number of copies at one member, divided by the mean.
    least: The smallest number of copies at one member, divided by the mean.
    """

    why_empty = _empty_because("no live member has a copy of a key", "most", "least")

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._membership = MembershipMatrix()
        self._copies = CopyTracker(self._membership, scenario.placement)

    def on_event(self, event: AnyEvent) -> None:
        """Track the live members and the copies that they hold."""
        self._membership.on_event(event)
        self._copies.on_event(event)

    def result(self) -> Numbers:
        """Return the highest and the lowest number of copies per member, relative to the mean."""
        peers = self._membership.live_members().nonzero()[0] + 1
        held = Counter(
            peer
            for copies in self._copies.held.values()
            if max(copies.values())[1]
            for peer, (_, has_value) in copies.items()
            if has_value
        )
        counts = [held[peer] for peer in peers.tolist()]
        mean = _mean(counts)
        if not mean:
            return {"most": None, "least": None}
        return {"most": max(counts) / mean, "least": min(counts) / mean}


class outcomes(Measure):
    """Counts client operations by outcome, and measures their latency.

    success, failure, timeout: The number of operations with that outcome.
    unanswered: The number of operations whose coordinator went down, or that were still running at
    the end.
    latency: The mean duration of successful operations, in ticks.
    """

    why_empty = _empty_because("no operation has succeeded", "latency")

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._started: dict[int, int] = {}
        self._ended = Counter[str]()
        self._latencies: list[int] = []

    def on_event(self, event: AnyEvent) -> None:
        """Record the start or the end of a client operation."""
        if isinstance(event, OperationStarted):
            self._started[event.transaction] = event.tick
        elif isinstance(event, OperationEnded):
            self._ended[event.outcome] += 1
            begun = self._started.pop(event.transaction)
            if event.outcome == "success":
                self._latencies.append(event.tick - begun)

    def result(self) -> Numbers:
        """Return the number of operations per outcome, and the mean latency in ticks."""
        ends = {end: self._ended[end] for end in ("success", "failure", "timeout")}
        unanswered = self._ended["lost"] + len(self._started)
        return ends | {"unanswered": unanswered, "latency": _mean(self._latencies)}


class hops(Measure):
    """Measures how many network hops client operations need.

    The hops of an operation are the length of its longest chain of messages that arrived before the
    answer. In a chain, each message is sent by the receiver of the previous one. Messages from a
    peer to itself do not count. Neither do messages that belong to no operation, such as
    heartbeats.

    hops: The mean over all answered operations.
    most_hops: The maximum over all answered operations.
    """

    needs_messages = True
    why_empty = _empty_because(
        "no operation was answered, or no message belonged to an operation", "hops", "most_hops"
    )

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._chains = ChainTracker()

    def on_event(self, event: AnyEvent) -> None:
        """Track the messages that belong to client operations."""
        self._chains.on_event(event)

    def result(self) -> Numbers:
        """Return the mean and the maximum number of hops per answered operation."""
        lengths = self._chains.lengths if self._chains.has_lineage else []
        return {"hops": _mean(lengths), "most_hops": max(lengths, default=None)}


class staleness(Measure):
    """Counts reads that return an older value than the newest acknowledged write.

    The built-in store orders writes by version. With a user's code, a write is older than another
    if it ended before the other began. Only key-value operations (also as `lin-kv`) are measured.

    reads: The number of answered reads of keys that had an acknowledged write.
    stale: The number of those reads that returned an older value.
    """

    why_empty = _empty_because("the workload is not lin-kv", "reads", "stale")

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        has_versions = scenario.capabilities.has_versions
        self._writes = VersionOrder() if has_versions else IntervalOrder(scenario)
        self._applies = scenario.workload is None or issubclass(scenario.workload.cls, LinKv)
        self._expected: dict[int, Any] = {}  # The newest acknowledged write when each read began.
        self._reads = self._stale = 0

    def on_event(self, event: AnyEvent) -> None:
        """Compare each read's result with the newest write acknowledged before the read began."""
        self._writes.on_event(event)
        match event:
            case OperationStarted(key=key) if not event.writes and key in self._writes.confirmed:
                self._expected[event.transaction] = self._writes.confirmed[key]
            case OperationEnded(outcome="success" | "failure", transaction=read) if (
                read in self._expected
            ):
                found = event.value if event.outcome == "success" else None
                # A workload's answers are JSON, but the values in its requests are plain text.
                if found and self.scenario.workload:
                    found = as_text(json.loads(found))
                self._reads += 1
                if self._writes.is_older(event.key, found, self._expected.pop(read)):
                    self._stale += 1
            case _:
                pass

    def result(self) -> Numbers:
        """Return the numbers of reads and of stale reads.

        Both are None if the scenario has a workload other than the key-value workload `lin-kv`.
        """
        counts = {"reads": self._reads, "stale": self._stale}
        return counts if self._applies else dict.fromkeys(counts)


class availability(Measure):
    """Measures the share of client operations that get an answer.

    `availability(since=100)` counts only the operations that start from tick 100 on.

    availability: The share of operations that succeeded or were refused, from 0 to 1. The others
    timed out, lost their coordinator, or could not start. A "fail" that C++ logs for missing
    replicas is a timeout.
    undecided: The number of operations that the share leaves out. Either the run ended before
    their timeout, or the log of C++ does not show whether they were refused.
    """

    why_empty = _empty_because("no counted operation was answered or timed out", "availability")

    def __new__(cls, scenario: Scenario | None = None, *, since: int = 0) -> Any:
        """Without a `scenario`, return a measure for `rs.sweep` that begins at the tick `since`."""
        if isinstance(scenario, Scenario):
            return super().__new__(cls)
        if scenario is not None:
            raise ScenarioError("pass the first tick by name, as in availability(since=100)")
        try:
            return partial(cls, since=read_whole(str(since), 0))
        except UnreadableError as error:
            raise ScenarioError(f"the tick since= {error}") from None

    def __init__(self, scenario: Scenario, *, since: int = 0) -> None:
        super().__init__(scenario)
        self._counter = AnswerCounter(scenario, since)

    def on_event(self, event: AnyEvent) -> None:
        """Count the operations and their answers."""
        self._counter.on_event(event)

    def result(self) -> Numbers:
        """Return the share of answered operations, and the number of undecided ones."""
        decided = self._counter.count_decided()
        share = self._counter.answered / decided if decided else None
        return {"availability": share, "undecided": self._counter.count_undecided()}


class recovery(Measure):
    """Measures how many ticks the store needs to replace the copies of peers that crash or leave.

    A key needs `REPLICAS` copies of the value that was newest at the crash, or of a later one.
    Deleted keys need none. With too few peers left, the keys do not recover.

    recovery: The ticks from a crash until every key has its copies again. Further crashes in that
    time prolong it, and of several such times the longest counts. It is None if no peer went down
    after the first write, or if a key has not recovered. A mean skips those runs, so show
    `unrecovered` beside it.
    unrecovered: The number of keys that did not get their copies back, including the lost ones.
    lost_keys: The number of keys whose confirmed value disappeared from all running peers. A
    restart with the disk can bring the value back, but a client's new write cannot.
    """

    why_empty = _empty_because(
        "in no run did a peer go down and all keys get their copies back", "recovery"
    ) + _empty_because(
        "no key was written, or the peers keep their copies where Ringscope cannot see them",
        "unrecovered", "lost_keys",
    )  # fmt: skip

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self._shortages = ShortageTracker(scenario)

    def on_event(self, event: AnyEvent) -> None:
        """Track the copies of the written keys."""
        self._shortages.on_event(event)

    def result(self) -> Numbers:
        """Return the time to recover, and the numbers of unrecovered and lost keys."""
        shortages = self._shortages
        unrecovered = len(shortages.list_unrecovered())
        numbers = {
            "recovery": None if unrecovered else shortages.longest,
            "unrecovered": unrecovered,
            "lost_keys": len(shortages.list_lost()),
        }
        return numbers if shortages.can_count else dict.fromkeys(numbers)


def _mean(values: Iterable[int]) -> float | None:
    found = list(values)
    return sum(found) / len(found) if found else None


#: Increase a measure's revision when its results change. Otherwise resumed sweeps keep old results.
REVISIONS: dict[type, int] = {
    balance: 2, detection: 3, false_alarms: 3, messages: 2, staleness: 2, traffic: 2,
}  # fmt: skip
#: The measures that are shown when two runs are compared.
COMPARED = (detection, false_alarms, messages, outcomes)
