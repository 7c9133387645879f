"""The building blocks of a swarm schedule, which chooses its faults in reaction to the run.

A `Tactic` is the plan for one schedule. It has background faults that last throughout (`Weather`),
and a list of phases that repeats in a cycle. Each `Phase` injects one fault, and has five parts:

- `Start`: when to inject it, for example as soon as a peer becomes leader.
- `Target`: which peers it affects, for example that peer and others up to a minority.
- `FaultName`: what happens to them, for example that they are isolated.
- `End`: how long it lasts.
- `Sides`: what clients do on each side of the fault.

`tactics` draws a tactic, `nemesis` carries it out, and `swarm` drives the run.
"""

from collections.abc import Sequence
from typing import Literal, NamedTuple, TypeAlias

#: The faults that the `Nemesis` can apply to the target peers:
#:
#: - `isolate`, `mute` and `deafen` cut all their links, the outgoing links, or the incoming links.
#: - `stall` and `hush` clog all their links, or the outgoing links.
#: - `cut` and `clog` affect a random subset of the links of one peer.
#: - `lag` delays their messages so much that they arrive in a later phase.
#: - `shun` cuts one peer off from the servers or, if there are none, from the leader.
#: - `strand` leaves them connected only to the servers, and `bridge` only to one other peer.
#: - `pause` and `crash` stop them until the fault ends, and `reboot` restarts them at once.
#: - `heal` only ends the previous fault.
FaultName: TypeAlias = Literal[
    "isolate", "mute", "deafen", "stall", "cut", "clog", "lag", "shun", "pause", "crash", "reboot",
    "hush", "strand", "bridge", "heal",
]  # fmt: skip


class Trigger(NamedTuple):
    """An observable event that can start a phase. The peer concerned is called its *subject*.

    The values of `sort` are:

    - `role`: The peer takes the role `name`.
    - `sends`, `gets`: The peer sends or is sent a message of the kind `name`, after a silence.
    - `disk`: The peer changes its disk.
    - `answer`: The peer completes a client operation successfully.
    - `wins`: The peer is about to receive a rare kind of message that has made a leader before.
    - `tick`: A tick has passed. The subject is a random peer.

    Three more sorts have no subject, and refer to the peers that are currently reachable:

    - `step`: A peer changes its role or its disk, or a kind of message is sent for the first time
      in this phase. Idle messages, such as heartbeats, do not count.
    - `served`: The retrying client has completed all its operations.
    - `settled`: There is a leader, no client is retrying, and there has been no recent step.
    """

    sort: Literal[
        "role", "sends", "gets", "disk", "answer", "wins", "step", "served", "settled", "tick"
    ]
    name: str = ""


class Triggers(NamedTuple):
    """What fault-free trial runs have revealed about a protocol, for use in timing faults.

    Attributes:
        every: The events that can start a fault: an answer, a disk write, a role or a message.
        prominent: The triggers that only a minority of the peers shows, such as the leader role.
        rare: The kinds of messages that a stable group does not send, such as those of an election.
            If there are none, it contains all kinds.
        servers: The positions (0 for the first, -1 for the last) of peers with a job that no other
            peer takes over, such as a configuration master.
        idle: The kinds of messages that a stable group sends without clients, such as heartbeats.
        regrouping: The kinds of operations that take peer numbers, and so may change the group.
    """

    every: Sequence[Trigger]
    prominent: Sequence[Trigger]
    rare: Sequence[str] = ()
    servers: Sequence[int] = ()
    idle: Sequence[str] = ()
    regrouping: Sequence[str] = ()

    @property
    def kinds(self) -> list[str]:
        """The names of all kinds of messages in the protocol."""
        return [trigger.name for trigger in self.every if trigger.sort == "gets"]

    @property
    def is_led(self) -> bool:
        """Whether the protocol seems to have a leader, or a peer with a fixed special job."""
        return bool(self.prominent or self.servers)


class Start(NamedTuple):
    """The condition under which a phase of a fault plan injects its fault.

    Attributes:
        triggers: The events that can start the phase.
        chance: The probability, in percent, that an event of a particular peer starts the phase.
        delay: The maximum number of ticks from the event to the fault.
        silence: How many quiet ticks must precede a `sends`, `gets` or `settled` trigger.
        patience: The phase starts without a trigger this many ticks after the previous phase. If 0,
            it waits forever.
        steps: A `step` trigger (any progress of the protocol) is first ignored a random number of
            times, which is less than `steps`.
    """

    triggers: Sequence[Trigger] = ()
    chance: int = 100
    delay: int = 0
    silence: int = 1
    patience: int = 0
    steps: int = 1


class Target(NamedTuple):
    """Describes which peers a fault affects: one main peer, and possibly some others.

    Attributes:
        peer: How to choose the main peer. `subject` is the peer that triggered the fault. The other
            values choose among the reachable peers. If there is no leader, the busiest peer counts
            as `leader`.
        company: How many peers are affected in total, from the main peer `alone` to `all`.
            `witnesses` is a minority, drawn from the main peer and the peers that it has just
            received messages from.
        reboots: Which unaffected peers reboot when the fault begins. `rest` means all of them.
            `pivots` means those that the previous fault did not affect either.
    """

    peer: Literal["subject", "leader", "follower", "any"] = "subject"
    company: Literal["alone", "minority", "half", "majority", "all", "witnesses"] = "minority"
    reboots: Literal["nobody", "pivots", "rest"] = "nobody"


class End(NamedTuple):
    """How long the fault of a phase lasts.

    Attributes:
        ticks: The approximate maximum duration. The actual one is random, from half of this up.
        early: Whether the next lasting fault ends this one. With `next`, this fault ends when the
            next one begins. With `trigger`, it ends as soon as the next one is triggered, so that
            an old and a new leader can meet briefly.
    """

    ticks: int = 30
    early: Literal["never", "next", "trigger"] = "never"


class Sides(NamedTuple):
    """The client operations that accompany a fault, on the affected peers and on the others.

    Attributes:
        inside: The number of operations that are sent to the main affected peer.
        burst: Whether those operations are writes in consecutive ticks.
        outside: The number of writes that a client retries on the other peers until they succeed.
        reads_first: Whether that client first retries a read until it is answered. A write would
            hide the loss of the previous write.
    """

    inside: int = 0
    burst: bool = False
    outside: int = 0
    reads_first: bool = False


class Phase(NamedTuple):
    """One stage of a tactic: a fault with its start condition, target, duration and clients.

    Attributes:
        jam: A kind of message that is dropped everywhere during the fault, so that the protocol
            gets stuck halfway. It is empty for none.
    """

    start: Start
    target: Target
    fault: FaultName
    end: End = End()
    clients: Sides = Sides()
    jam: str = ""


class Weather(NamedTuple):
    """The background faults of a tactic, which last through all its phases.

    Attributes:
        late: The percentage of the message kinds that get a delay fault.
        lost: The percentage of the message kinds that get a loss fault.
        twice: The percentage of the message kinds that get a duplication fault.
        stuck: The number of message kinds that are mostly very late, or never reach a majority.
        replays: The percentage of the message kinds for which old messages are delivered again. It
            is doubled for rare kinds.
        snags: The number of rare message kinds that are always late or often lost.
        jitter: The maximum random delay of every message, in ticks.
        loss: The percentage of all messages that are lost.
        has_gap: Whether the links between two halves of the group are cut or very slow. One peer,
            the pivot, stays connected to both halves.
        reboot_chance: The probability, in percent, that the pivot reboots after a turn in which it
            sent a message. If this is set, clients avoid the pivot.
        resets_clocks: Whether a restarted peer's clock starts from 0, until the faults end.
    """

    late: int = 0
    lost: int = 0
    twice: int = 0
    stuck: int = 0
    replays: int = 0
    snags: int = 0
    jitter: int = 0
    loss: int = 0
    has_gap: bool = False
    reboot_chance: int = 0
    resets_clocks: bool = False


class Tactic(NamedTuple):
    """The plan for one swarm schedule: its faults, when they happen, and what the clients do.

    Attributes:
        length: The number of ticks during which faults are injected.
        weather: The background faults, which last through all phases.
        most: The maximum number of faults that the phases inject in total.
        load: The share of the operations that is sent at random times, in eighths.
        checks: The percentage of confirmed writes that are read back at once through other peers.
        eager: The probability, in percent, that a peer gets an operation as soon as it restarts or
            becomes leader.
        own_group: The probability, in percent, of keeping the scenario's group size.
        spares_servers: Whether faults avoid peers with a fixed job, such as a configuration master.
        audits: Whether clients also read keys that seem to be missing from a peer's state.
        fresh_keys: Whether each write uses a new key, so that no later write can hide its loss.
        regroups: The percentage of writes that try to change the group's membership.
        rush: The probability, in percent, that clients contact a peer in the same tick in which it
            wins an election.
    """

    length: int
    phases: Sequence[Phase]
    weather: Weather = Weather()
    most: int = 30
    load: int = 0
    checks: int = 0
    eager: int = 0
    own_group: int = 0
    spares_servers: bool = False
    audits: bool = False
    fresh_keys: bool = False
    regroups: int = 0
    rush: int = 0
