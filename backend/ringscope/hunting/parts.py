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
        every: The triggers for answers and disks, and for each role and kind of message.
        prominent: The triggers that only a minority of the peers shows, such as the leader role.
        rare: The kinds of messages that a stable group does not send, such as those of an election.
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
        """Whether the protocol has a leader or a server, so that a new quorum needs a timeout."""
        return bool(self.prominent or self.servers)


class Start(NamedTuple):
    """The condition under which a phase injects its fault.

    Attributes:
        triggers: The events that can start the phase.
        chance: The probability, in percent, that a trigger with a subject starts the phase.
        delay: The maximum number of ticks from the trigger to the fault.
        silence: How many quiet ticks must precede a `sends`, `gets` or `settled` trigger.
        patience: The phase starts without a trigger this many ticks after the previous phase. If 0,
            it waits forever.
        steps: A `step` trigger fires on a random one of the first `steps` steps. The choice is made
            again each time the phase comes round.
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
        peer: The main peer: the `subject` of the trigger, a `leader` (or else the busiest peer), a
            `follower`, or `any` peer. Only a subject can be a peer that is already unreachable.
        company: The size of the whole target: the main peer `alone`, up to a `minority`, `half` of
            the group, a `majority`, or `all`. `witnesses` is a minority drawn from the main peer
            and the senders of the messages that it has just received.
        reboots: Which peers outside the target reboot in the same tick: all the `rest`, or only the
            `pivots`. The pivots were outside the previous target too, so they are the overlap
            between the old quorum and the new one.
    """

    peer: Literal["subject", "leader", "follower", "any"] = "subject"
    company: Literal["alone", "minority", "half", "majority", "all", "witnesses"] = "minority"
    reboots: Literal["nobody", "pivots", "rest"] = "nobody"


class End(NamedTuple):
    """How long the fault of a phase lasts.

    Attributes:
        ticks: The fault lasts between half of this duration and all of it, unless it ends early.
        early: With `next`, the fault ends when the next lasting fault begins. With `trigger`, it
            already ends at the trigger of that fault. An old leader then meets the new leader
            briefly, before the new one is cut off in turn.
    """

    ticks: int = 30
    early: Literal["never", "next", "trigger"] = "never"


class Sides(NamedTuple):
    """The client operations that are sent to the two sides of a fault.

    Attributes:
        inside: The number of operations that are sent to the main targeted peer.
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
    """The plan for one swarm schedule: its phases, background faults and client behaviour.

    Attributes:
        length: The number of ticks during which faults are injected.
        most: The maximum number of times that a phase injects a fault.
        load: The share of the operations that is spread randomly over those ticks, in eighths.
        checks: The percentage of confirmed writes that are read back at once through other peers.
        eager: The probability, in percent, that a peer gets an operation as soon as it restarts or
            becomes leader.
        own_group: The probability, in percent, of keeping the scenario's group size instead of
            drawing one.
        spares_servers: Whether faults avoid the servers, without which the others may just stall.
        audits: Whether clients also read where `audit` suspects a lost write. The final reads then
            wait for a leader.
        fresh_keys: Whether each write uses a new key, so that no later write can hide its loss.
        regroups: The percentage of writes that name a peer, usually one across the fault.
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
