"""Faults of peers: crashes, pauses, slowness, wrong clocks, joining and leaving."""

from collections.abc import Hashable, Sequence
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
from ringscope.faults.fault import (
    Fault,
    FaultContext,
    FaultVariant,
    LastingFault,
    SpeedFault,
    not_running_reason,
)
from ringscope.faults.steps import StepCrash
from ringscope.faults.validation import TimelineValidator
from ringscope.randomness import draw_below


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
        return None if victims else "No live peer can be crashed for this."

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.random_failures = True


class Fail(Fault):
    """The peer stops and loses its memory; no other peer is notified. It stands for a power cut.
    Watch the others suspect it after T_FAIL ticks, remove it after T_CLEANUP, and copy its keys to
    the next peer on the ring.
    """

    peer: Peer

    title, demo, ended_by = "Crash", "crash", "RESTART {peer}"
    deed, offer = "crashed", "Crash peer {peer}"

    def apply(self, cluster: FaultContext) -> str | None:
        reason = not_running_reason(cluster, self.peer)
        if reason is None:
            cluster.fail(self.peer)
        return reason

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_down(self.peer, "failed")


class Kill(Fail):
    """The process of a peer ends at once, but its machine stays up, closes its connections and
    refuses new ones. It stands for kill -9, or a Ctrl-C that is not handled. Watch a program's
    peers get an end of file or a reset; for peers without sockets it is the same as FAIL.
    """

    title, demo = "Kill", ""
    deed, offer = "killed", "Kill peer {peer}"


def cuts_power(action: Action) -> bool:
    """Return whether `action` crashes a peer's whole machine, and not only its process.

    The result is false for `KILL`, and for a crash in the middle of a handler (`StepCrash`). The
    latter applies only to Python `Node` classes, for which the difference does not matter.
    """
    is_crash = isinstance(action, Fault) and action.on == "peers" and action.does == "crashes"
    return is_crash and not isinstance(action, Kill | StepCrash)


class FailRandom(Crash):
    """A random live member crashes. It stands for an unplanned failure. Watch whether the result
    depends on the peer: try other seeds.
    """

    title, demo = "Crash at random", "singlefailure"
    deed = "crashed a random peer"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        return [live[cluster.randbelow(len(live))]]


class FailHalf(Crash):
    """Half of the live members, with consecutive numbers and never the last one, crash together.
    It stands for a lost rack or data centre. Watch the keys whose replicas were all in that half:
    they are lost.
    """

    title, demo = "Crash of half the group", "multifailure"
    deed = "crashed half of the group"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        first = cluster.randbelow(len(live)) // 2
        return live[first : first + len(live) // 2]


class FailReplicas(Crash):
    """Some live replicas of a key crash together, the last ones first, but never the last live
    peer. It is the worst case that three copies survive. Watch operations on the key time out until
    the crashed peers are removed and the last copy is replicated.
    """

    count: Count
    key: Key

    title, demo = "Crash of replicas", "read"
    deed = "crashed {count} of the replicas of {key}"

    def button_label(self) -> str:
        return f"Crash {'a replica' if self.count == 1 else f'{self.count} replicas'} of {self.key}"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        replicas = cluster.replicas(self.key)
        return replicas[::-1][: min(self.count, len(live) - 1)]


class FailBystander(Crash):
    """The live peer with the lowest number that is no replica of a key crashes. It is the control
    of an experiment. Watch operations on the key continue.
    """

    key: Key

    title, demo = "Crash of a bystander", "read"
    deed = "crashed a peer that is no replica of {key}"

    def victims(self, live: Sequence[int], cluster: FaultContext) -> Sequence[int]:
        replicas = cluster.replicas(self.key)
        return [peer for peer in live if peer not in replicas][:1]


class Restart(Fault):
    """A crashed peer starts again with an empty store, and has to join. It stands for a process
    that keeps data in memory, or a replaced machine. Watch its keys being copied back, if another
    peer still has them.
    """

    peer: Peer
    keep: Annotated[Flag, "The store of the crashed peer survived."] = False

    title, demo, does = "Restart without disk", "amnesia", "starts"
    deed = "restarted"
    variants = (
        FaultVariant(
            "Restart", "RESTART 3 KEEP", "kept-disk",
            "A crashed peer starts again with the store that it had, and has to join. It stands "
            "for a process whose disk survived. Watch stale copies being replaced by newer "
            "versions, and keys that only this peer still had coming back.",
        ),
    )  # fmt: skip

    def button_label(self) -> str:
        return f"Restart peer {self.peer}{'' if self.keep else ' without disk'}"

    def apply(self, cluster: FaultContext) -> str | None:
        return cluster.start_or_join(self.peer, self.keep)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_restarted(self.peer)


class Leave(Fault):
    """The peer passes on its copies, says goodbye and stops. It stands for a planned shutdown.
    Watch the others close the ring without suspecting it. Any number of peers may leave together.
    """

    peer: Peer

    title, demo, ended_by, does = "Leave", "leave-and-join", "JOIN {peer}", "leaves"
    deed, offer = "sent away", "Let peer {peer} leave"

    def apply(self, cluster: FaultContext) -> str | None:
        if self.peer not in cluster.live_members():
            return f"Peer {self.peer} cannot leave: it is not a running member of the group."
        cluster.leave(self.peer)
        return None

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_down(self.peer, "left")


class Join(Fault):
    """A new peer joins, with the next free number, or one that has left comes back. It stands for a
    growing cluster. Watch it take over its part of the ring: no other keys move, which is the
    purpose of consistent hashing.
    """

    peer: Newcomer

    title, demo, ended_by, does = "Join", "leave-and-join", "LEAVE {peer}", "starts"
    deed, offer = "added", "Let peer {peer} join"

    def apply(self, cluster: FaultContext) -> str | None:
        return cluster.start_or_join(self.peer)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.mark_joined(self.peer)


class Forget(Fault):
    """The store stops waiting for a crashed peer, and loses the writes that no other peer has. It
    stands for an operator who gives up a machine, as with Cassandra's removenode. Watch the store
    answer again after an outage, or a last peer serve alone.
    """

    peer: Peer

    title, demo, ended_by, does = "Forget a peer", "gone-for-good", "RESTART {peer}", "ends"
    deed, undone = "gave up", "given up"

    def apply(self, cluster: FaultContext) -> str | None:
        if not 1 <= self.peer <= cluster.size or cluster.state_of(self.peer) != "failed":
            return f"Peer {self.peer} cannot be forgotten: it has not crashed."
        return cluster.forget(self.peer)

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.require_failed(self.peer)


class Pause(SpeedFault):
    """The process stops but keeps its memory, and handles all waiting messages in order when it
    resumes. It stands for a long garbage collection or a suspended virtual machine. Watch the
    others, which cannot tell it from a crash, remove it without its knowledge.
    """

    until: Until = None

    title, demo, does = "Pause", "paused-peer", "stops"
    deed, offer = "paused", "Pause peer {peer}"
    says, ended = "peer {peer} stands still, and messages to it wait", "Peer {peer} goes on."


class Slow(SpeedFault):
    """The peer takes a turn only every few ticks, and messages wait for it. It stands for an
    overloaded machine. Watch its heartbeat fall behind and its replies come too late: at the right
    speed it is suspected again and again, and never removed.
    """

    every: Annotated[TicksFromTwo, "Ticks between two turns of a slow peer, or two crashes."]
    until: Until = None

    title, demo, does = "Slow peer", "slow-peer", "slows"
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
    once, oldest first. It is the moment when a process meets a world that has moved on. Watch it
    receive heartbeats so old that all other peers seem dead.
    """

    peer: Peer

    title, demo, does = "Resume", "paused-peer", "ends"
    deed, offer = "resumed", "Resume peer {peer}"

    def apply(self, cluster: FaultContext) -> str | None:
        if cluster.active_faults.end(self._slows_peer):
            return None
        return f"Peer {self.peer} cannot go on: it is neither paused nor slow."

    def validate(self, timeline: TimelineValidator) -> None:
        timeline.require_running(self.peer)
        if not timeline.end_faults(self._slows_peer):
            raise ScenarioError(
                f"peer {self.peer} is neither paused nor slow at tick {self.tick}, so it cannot go "
                f"on; write AT <tick> PAUSE {self.peer} before"
            )

    def _slows_peer(self, fault: Action) -> bool:
        return isinstance(fault, SpeedFault) and fault.peer == self.peer


class Skew(LastingFault):
    """The clock of a peer is ahead by some ticks, or behind if the number is negative. It stands
    for a machine without time synchronisation. Watch its writes: their versions are still newer
    than the copies found. After a partition, though, the clock that is ahead wins, not the last
    write.
    """

    peer: Peer
    by: Annotated[Offset, "So many ticks ahead; behind if negative."]
    until: Until = None

    title, demo, does, may_miss = "Wrong clock", "wrong-clock", "skews", True
    deed = "set a wrong clock at"
    says, ended = "the clock of peer {peer} is {by}", "The clock of peer {peer} is right again."

    @property
    def exclusion_key(self) -> Hashable:
        return "clock", self.peer


class Churn(LastingFault):
    """At regular intervals a random live member crashes, but never the last one, and restarts with
    empty memory one interval later, unless HEAL has ended the churn. It stands for a large cluster,
    in which something always fails. Watch whether repair keeps up.
    """

    every: Ticks
    until: Until = None

    title, demo, example = "Churn", "endless-churn", "CHURN EVERY 25"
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
