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
from typing import Literal, NamedTuple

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
type FaultName = Literal[
    "isolate", "mute", "deafen", "stall", "cut", "clog", "lag", "shun", "pause", "crash", "reboot",
    "hush", "strand", "bridge", "heal",
]  # fmt: skip


class Trigger(NamedTuple):
    """An event in a run that can set off a fault. The peer concerned is called its *subject*.

    The values of `sort` are:

    - `role`: The peer takes the role `name`, such as `role = leader`.
    - `sends`, `gets`: The peer sends or is sent a message of the kind `name`, after a silence.
    - `disk`: The peer changes its disk.
    - `answer`: The peer completes a client operation successfully.
    - `wins`: The peer seems about to win an election, because a vote or similar is on its way.
    - `tick`: A tick has passed. The subject is a random peer.

    Three more sorts have no subject:

    - `step`: A reachable peer changes its role or disk, or sends a kind of message that is new
      since the last fault. Heartbeats and similar messages do not count.
    - `served`: The client that was started with the last fault has completed its operations.
    - `settled`: That client is done, no step is recent, and a leader (if needed) is reachable.
    """

    sort: Literal[
        "role", "sends", "gets", "disk", "answer", "wins", "step", "served", "settled", "tick"
    ]
    name: str = ""


class Triggers(NamedTuple):
    """What fault-free trial runs have revealed about a protocol, for use in timing faults.

    Attributes:
        every: The events that can set off a fault, such as a disk write or a change of role.
        prominent: The events that point to a leader, because they occur on few peers.
        rare: The kinds of messages that a stable group does not send, such as those of an election.
            If there are none, it contains all kinds.
        servers: The peers with a fixed job, such as a configuration master. 0 stands for peer 1,
            and -1 for the peer with the highest number.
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
    """Describes when to inject a fault: after an event in the run, or after a time limit.

    Attributes:
        triggers: The events to wait for, such as a peer becoming leader.
        chance: The probability, in percent, of reacting when a peer has such an event.
        delay: The maximum number of ticks from the event to the fault.
        silence: For a message event, the minimum ticks since the peer's last message of that kind.
            For the event `settled`, the minimum ticks since the protocol last made progress.
        patience: The time limit, in ticks after the previous fault. 0 means no limit.
        steps: For the event `step` (any progress of the protocol), react to a random one of the
            first `steps` occurrences.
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
        peer: The main peer. It is the one that triggered the fault ("subject"), or a reachable
            "leader", "follower" or "any" peer. Without a leader, the busiest peer counts as leader.
        company: How many peers are affected in total, from "alone" to "all". "witnesses" is a
            minority, chosen from the main peer and the peers that it has just heard from.
        reboots: Which other peers reboot when the fault begins: "nobody", the "rest", or "pivots"
            (those that the previous fault did not affect either). See also `Tactic.spares_servers`.
    """

    peer: Literal["subject", "leader", "follower", "any"] = "subject"
    company: Literal["alone", "minority", "half", "majority", "all", "witnesses"] = "minority"
    reboots: Literal["nobody", "pivots", "rest"] = "nobody"


class End(NamedTuple):
    """How long an injected fault lasts.

    Attributes:
        ticks: The duration is random, between about `ticks / 2` and `ticks`.
        early: When to end the fault sooner: "never", when the "next" fault begins, or at the next
            fault's "trigger". The last option lets an old and a new leader meet briefly.
    """

    ticks: int = 30
    early: Literal["never", "next", "trigger"] = "never"


class Sides(NamedTuple):
    """The client operations that accompany a fault, on the affected peers and on the others.

    Attributes:
        inside: The number of operations that are sent to one affected peer, such as an old leader.
        burst: Whether those operations are writes in consecutive ticks.
        outside: The number of writes that a client retries on the other peers until they succeed.
        reads_first: Whether that client reads first, to see any lost value before it overwrites it.
    """

    inside: int = 0
    burst: bool = False
    outside: int = 0
    reads_first: bool = False


class Phase(NamedTuple):
    """One step in a plan of faults: a fault, when and whom it hits, and what clients do meanwhile.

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
    """The background faults of a test run, which continue while other faults come and go.

    Attributes:
        late: The percentage of the message kinds that get a delay fault.
        lost: The percentage of the message kinds that get a loss fault.
        twice: The percentage of the message kinds that get a duplication fault.
        stuck: How many message kinds to hinder badly, by long delays or by loss to a majority.
        replays: The percentage of the message kinds for which old messages are delivered again.
            Unusual kinds, such as those of an election, have twice the chance.
        snags: How many unusual kinds of messages to delay, or to drop half of the time.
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
    """The plan for one test run: its faults, when they happen, and what the clients do.

    Attributes:
        length: The number of ticks during which faults are injected.
        phases: The faults to inject one after the other. The list is repeated.
        weather: The background faults, which last the whole time.
        most: The maximum number of faults that the phases inject in total.
        load: How much of the operation budget is sent at random times, from 0 (none) to 8 (all).
        checks: The percentage of confirmed writes that are read back at once through other peers.
        eager: The chance, in percent, of an immediate operation on a restarted peer or new leader.
        own_group: The probability, in percent, of keeping the scenario's group size.
        spares_servers: Whether faults avoid peers with a fixed job, such as a configuration master.
        audits: Whether clients also read keys that seem to be missing from a peer's state.
        fresh_keys: Whether each write uses a new key, so that no later write can hide its loss.
        regroups: The percentage of writes that are replaced by a request to add or remove a member.
        rush: The chance, in percent, that clients contact a peer just as it wins an election.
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
