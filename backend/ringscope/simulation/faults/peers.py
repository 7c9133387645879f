"""Faults of peers: crashes, pauses, slowness, wrong clocks, joining and leaving."""

from collections.abc import Hashable, Iterable, Sequence
from typing import Annotated

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.param_types import (
    Count,
    Flag,
    Key,
    Newcomer,
    Offset,
    Peer,
    Ticks,
    TicksFromTwo,
    Until,
)
from ringscope.simulation.faults.fault import (
    Fault,
    FaultContext,
    FaultVariant,
    LastingFault,
    SpeedFault,
    not_running_reason,
)
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.faults.validation import TimelineValidator
from ringscope.support.randomness import draw_below


class Crash(Fault):
    """Base class of crashes that choose their peers at run time, such as `FAIL RANDOM`.

    Subclasses implement the choice in `victims`.
    """

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        """Return the peers to crash, chosen from the `live` members."""
        raise NotImplementedError

    def apply(self, cluster: FaultContext) -> str | None:
        live = cluster.live_members()
        victims = self.victims(live, cluster) if live else ()
        for peer in victims:
            cluster.fail(peer, group_failure=isinstance(self, FailHalf))
        return None if victims else "There is no live peer that this fault can crash."

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.random_failures = True


class Fail(Fault):
    """The peer stops and loses its memory; no other peer is notified. It simulates a power cut.
    Watch how the other peers suspect it after T_FAIL ticks, remove it after T_CLEANUP ticks, and
    copy its keys to the next peer on the ring.
    """

    peer: Peer

    title = "Crash"
    demo = "crash"
    ended_by = "RESTART {peer}"
    deed = "crashed"
    offer = "Crash peer {peer}"

    def apply(self, cluster: FaultContext) -> str | None:
        reason = not_running_reason(cluster, self.peer)
        if reason is None:
            cluster.fail(self.peer)
        return reason

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_down(self.peer, "failed")


class Kill(Fail):
    """The peer's process ends immediately, but its machine stays up, closes the open connections
    and refuses new connections. It simulates kill -9, or a Ctrl-C that is not handled. Watch how
    the other peers of a program get an end of file or a connection reset. For peers without
    sockets, KILL is the same as FAIL.
    """

    title = "Kill"
    demo = ""
    deed = "killed"
    offer = "Kill peer {peer}"


def cuts_power(action: Action) -> bool:
    """Return whether `action` crashes a peer's whole machine, and not only its process.

    The result is false for `KILL`, and for a crash in the middle of a handler (`StepCrash`). The
    latter applies only to Python `Node` classes, for which the difference does not matter.
    """
    is_crash = isinstance(action, Fault) and action.on == "peers" and action.does == "crashes"
    return is_crash and not isinstance(action, Kill | StepCrash)


class FailRandom(Crash):
    """A random live member crashes, or three with FAIL RANDOM 3. It simulates an unplanned failure.
    Watch whether the result depends on which peer crashes, by trying other seeds.
    """

    title = "Crash at random"
    demo = "singlefailure"
    deed = "crashed a random peer"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        return [live[cluster.randbelow(len(live))]]


class FailHalf(Crash):
    """Half of the live members crash at the same time. They have consecutive numbers, and the last
    member is never among them. It simulates the failure of a rack or a data centre. Watch the keys
    whose replicas were all in that half: they are lost.
    """

    title = "Crash of half the group"
    demo = "multifailure"
    deed = "crashed half of the group"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        first = cluster.randbelow(len(live)) // 2
        return live[first : first + len(live) // 2]


class FailReplicas(Crash):
    """Some live replicas of a key crash at the same time. They are chosen from the end of the key's
    replica set, and the last live peer never crashes. Losing two replicas is the worst case that a
    key with three copies can survive. Watch how operations on the key time out until the crashed
    peers are removed and the last copy is replicated.
    """

    count: Count
    key: Key

    title = "Crash of replicas"
    demo = "read"
    deed = "crashed {count} of the replicas of {key}"

    def button_label(self) -> str:
        return f"Crash {'a replica' if self.count == 1 else f'{self.count} replicas'} of {self.key}"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        replicas = cluster.replicas(self.key)
        return replicas[::-1][: min(self.count, len(live) - 1)]


class FailBystander(Crash):
    """A live peer that is not a replica of the key crashes. The peer with the lowest number is
    chosen. Use this fault as a comparison for a crash of replicas. Watch how operations on the key
    continue.
    """

    key: Key

    title = "Crash of a bystander"
    demo = "read"
    deed = "crashed a peer that is not a replica of {key}"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        replicas = cluster.replicas(self.key)
        return [peer for peer in live if peer not in replicas][:1]


class Restart(Fault):
    """A crashed peer starts again with an empty store, and has to join. It simulates a process that
    keeps its data only in memory, or a replaced machine. Watch how its keys are copied back, if
    another peer still has them.
    """

    peer: Peer
    keep: Annotated[Flag, "The crashed peer keeps its stored data."] = False

    title = "Restart without disk"
    demo = "amnesia"
    does = "starts"
    deed = "restarted"
    variants = (
        FaultVariant(
            "Restart", "RESTART 3 KEEP", "kept-disk",
            "A crashed peer starts again with the data that it had stored, and has to join. It "
            "simulates a process whose disk survived. Watch how its outdated copies are replaced "
            "by newer versions. Keys that only this peer still had become available again.",
        ),
    )  # fmt: skip

    def button_label(self) -> str:
        return f"Restart peer {self.peer}{'' if self.keep else ' without disk'}"

    def apply(self, cluster: FaultContext) -> str | None:
        return cluster.start_or_join(self.peer, self.keep)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_restarted(self.peer)


class Leave(Fault):
    """The peer hands over its copies, tells the others that it is leaving, and stops. It simulates
    a planned shutdown. Watch how the other peers remove it from the ring without suspecting it. Any
    number of peers may leave together.
    """

    peer: Peer

    title = "Leave"
    demo = "leave-and-join"
    ended_by = "JOIN {peer}"
    does = "leaves"
    deed = "shut down"
    offer = "Let peer {peer} leave"

    def apply(self, cluster: FaultContext) -> str | None:
        if self.peer not in cluster.live_members():
            return f"Peer {self.peer} cannot leave: it is not a running member of the group."
        cluster.leave(self.peer)
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_down(self.peer, "left")


class Join(Fault):
    """A new peer joins with the next free number, or a peer that has left comes back. It simulates
    a growing cluster. Watch how the peer takes over its part of the ring. No other keys move, which
    is the purpose of consistent hashing.
    """

    peer: Newcomer

    title = "Join"
    demo = "leave-and-join"
    ended_by = "LEAVE {peer}"
    does = "starts"
    deed = "added"
    offer = "Let peer {peer} join"

    def apply(self, cluster: FaultContext) -> str | None:
        return cluster.start_or_join(self.peer)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_joined(self.peer)


class Forget(Fault):
    """The store stops waiting for a crashed peer, and loses the writes that no other peer has. It
    simulates an operator who removes a machine permanently, as with Cassandra's removenode. Watch
    how the store answers again after an outage, or how the last remaining peer serves clients
    alone.
    """

    peer: Peer

    title = "Forget a peer"
    demo = "gone-for-good"
    ended_by = "RESTART {peer}"
    does = "ends"
    deed = "gave up on"
    undone = "given up on"

    def apply(self, cluster: FaultContext) -> str | None:
        if not 1 <= self.peer <= cluster.size or cluster.state_of(self.peer) != "failed":
            return f"Peer {self.peer} cannot be forgotten: it has not crashed."
        return cluster.forget(self.peer)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.require_failed(self.peer)


class Pause(SpeedFault):
    """The process stops but keeps its memory, and handles all waiting messages in order when it
    resumes. It simulates a long garbage collection or a suspended virtual machine. Watch how the
    other peers remove the paused peer, because a pause looks like a crash to them. The paused peer
    does not know that it was removed.
    """

    until: Until = None

    title = "Pause"
    demo = "paused-peer"
    does = "stops"
    deed = "paused"
    offer = "Pause peer {peer}"
    says = "peer {peer} is paused, and its incoming messages wait"
    ended = "Peer {peer} resumes."


class Slow(SpeedFault):
    """The peer takes a turn only every few ticks, and its incoming messages wait until then. It
    simulates an overloaded machine. Watch how its heartbeat falls behind and its replies come too
    late. At certain speeds, the peer is suspected again and again, but never removed.
    """

    every: Annotated[
        TicksFromTwo,
        "The number of ticks between repeated operations, a slow peer's turns (SLOW), or crashes "
        "(CHURN).",
    ]
    until: Until = None

    title = "Slow peer"
    demo = "slow-peer"
    does = "slows"
    deed = "slowed down"
    says = "peer {peer} takes a turn only every {every}"
    ended = "Peer {peer} is as fast as the others again."

    @property
    def pace(self) -> int:
        return self.every

    @property
    def label(self) -> str:
        return f"1/{self.every}"


class Resume(Fault):
    """A paused or slow peer takes a turn every tick again, and handles all waiting messages at
    once, oldest first. The rest of the group may have changed in the meantime. Watch how the peer
    receives heartbeats that are so old that all other peers seem dead.
    """

    peer: Peer

    title = "Resume"
    demo = "paused-peer"
    does = "ends"
    deed = "resumed"
    offer = "Resume peer {peer}"

    def apply(self, cluster: FaultContext) -> str | None:
        if cluster.active_faults.end(self._slows_peer):
            return None
        return f"Peer {self.peer} cannot resume: it is neither paused nor slow."

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.require_running(self.peer)
        if not timeline.end_faults(self._slows_peer):
            raise ScenarioError(
                f"peer {self.peer} is neither paused nor slow at tick {self.tick}, so it cannot "
                f"resume; add AT <tick> PAUSE {self.peer} before this line"
            )

    def _slows_peer(self, fault: Action) -> bool:
        return isinstance(fault, SpeedFault) and fault.peer == self.peer


class Skew(LastingFault):
    """The clock of a peer is ahead by some ticks, or behind if the number is negative. It simulates
    a machine without time synchronisation. Watch the peer's writes: they still get newer versions
    than the copies that they replace. But after a partition, the write from the clock that is ahead
    wins, even if it was not the last write.
    """

    peer: Peer
    by: Annotated[
        Offset, "How many ticks the clock is ahead. A negative number means that it is behind."
    ]
    until: Until = None

    title = "Wrong clock"
    demo = "wrong-clock"
    does = "skews"
    may_miss = True
    deed = "set a wrong clock on"
    says = "the clock of peer {peer} is {by}"
    ended = "The clock of peer {peer} is right again."

    @property
    def exclusion_key(self) -> Hashable:
        return "clock", self.peer


class Churn(LastingFault):
    """At regular intervals, a random live member crashes and restarts with empty memory one
    interval later. The last live member never crashes. If HEAL ends the churn first, the crashed
    member does not restart. It simulates a large cluster, in which something always fails. Watch
    whether the store repairs lost copies fast enough.
    """

    every: Ticks
    until: Until = None

    title = "Churn"
    demo = "endless-churn"
    example = "CHURN EVERY 25"
    deed = "started the churn"
    says = "a member crashes every {every} and comes back, with empty memory, {every} later"
    ended = "The churn is over."

    def validate(self, timeline: TimelineValidator) -> None:
        super().validate(timeline)
        timeline.random_failures = True

    @property
    def exclusion_key(self) -> Hashable:
        return "churn"

    @property
    def label(self) -> str:
        return f"crash every {self.every}"

    def on_tick(self, cluster: FaultContext, key: int) -> None:
        """Crash a random live member once per interval, and schedule its restart.

        The last live member is never crashed.
        """
        if (cluster.tick - self.tick) % self.every:
            return
        live = cluster.live_members()
        if len(live) > 1:
            victim = live[draw_below(len(live), key, cluster.tick, 0, 0)]
            cluster.fail(victim)
            cluster.active_faults.schedule_restart(victim, cluster.tick + self.every)


def disturbs_leaving_peer(timeline: Iterable[Action]) -> bool:
    """Return whether a line needs a peer to run, or to have crashed, after the peer's `LEAVE`.

    `timeline` must be in order of time.
    """
    leaving: set[int] = set()
    rejoined: set[int] = set()
    for action in timeline:
        match action:
            case Leave(peer=peer):
                leaving.add(peer)
            case Join(peer=peer) if peer in leaving:
                leaving.remove(peer)
                rejoined.add(peer)
            case Join(peer=peer) if peer in rejoined:  # The first JOIN may have come too early.
                return True
            case Fail() | Restart() | Resume() | SpeedFault() if action.peer in leaving:
                return True
            case StepCrash() if action.sender in leaving:
                return True
    return False
