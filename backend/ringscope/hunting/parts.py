"""The parts of which a swarm schedule is composed.

A `Tactic` is some `Weather`, which lasts all along, and some phases, which follow each other in a
circle.  A `Phase` has five parts: its start, a target, a fault, the fault's end, and clients.
"""

from collections.abc import Sequence
from typing import Literal, NamedTuple, TypeAlias

#: What the `Nemesis` does to a target.  `isolate`, `mute`, `deafen` and `stall` cut all its links,
#: those out, those in, or clog all; `cut` and `clog` take some links of one peer.  `lag` makes its
#: messages so late that they arrive in a later phase.  `shun` cuts only its links to the servers,
#: or else to the leader.  `heal` only ends the fault before.
FaultName: TypeAlias = Literal[
    "isolate", "mute", "deafen", "stall", "cut", "clog", "lag", "shun", "pause", "crash", "reboot",
    "heal",
]  # fmt: skip


class Trigger(NamedTuple):
    """Something that happens to a peer, which is then the *subject* of the next fault.

    sort: the peer takes a `role`, `sends` or `gets` a kind of message after a silence, writes to
    its `disk`, has less on its disk than before (`loss`), or gives an `answer` to a client.  The
    client outside the last target asks it to `write`, or has been `served` all that it wanted.
    `tick`: a tick has passed, and the subject is any peer.
    name: the role or the kind; empty: any role, or any rare kind.
    """

    sort: Literal["role", "sends", "gets", "disk", "loss", "answer", "write", "served", "tick"]
    name: str = ""


class Triggers(NamedTuple):
    """The triggers that the peers of a scenario can show.

    prominent: triggers that only a minority of the peers shows, such as the role of a leader.
    rare: the kinds of messages that a settled group does without, such as those of an election.
    servers: the places (0: the first, -1: the last) of peers whose job no other peer takes over,
    such as a configuration master.
    """

    every: Sequence[Trigger]
    prominent: Sequence[Trigger]
    rare: Sequence[str] = ()
    servers: Sequence[int] = ()


class Start(NamedTuple):
    """A phase starts upon one of its `triggers`, with this `chance` in percent.

    delay: the most ticks from the trigger to the fault.
    silence: ticks without a kind of message before the next such message is a trigger.
    patience: so many ticks after the phase before, it starts without a trigger; 0: never.
    """

    triggers: Sequence[Trigger] = ()
    chance: int = 100
    delay: int = 0
    silence: int = 1
    patience: int = 0


class Target(NamedTuple):
    """The peers that a fault strikes: one, and its company.

    peer: the `subject` of the trigger, a `leader` (a prominent peer, or else the busiest), a
    `follower` (another one), or `any`.  Only a subject can be in the last target, too.
    company: nobody, mostly the rest of a `minority`, of `half` the group, of a `majority`, or
    `all`.  `witnesses`: a minority among the peer and those that it has just heard from.
    reboots: which other peers reboot in the same tick: all the `rest`, or the `pivots`.  These were
    not in the last target either, so they alone connect the last quorum with the next.
    """

    peer: Literal["subject", "leader", "follower", "any"] = "subject"
    company: Literal["alone", "minority", "half", "majority", "all", "witnesses"] = "minority"
    reboots: Literal["nobody", "pivots", "rest"] = "nobody"


class End(NamedTuple):
    """A fault lasts at least half of these `ticks`, unless it ends `early`.

    early: with the `next` fault that lasts, or already with the `trigger` of that fault, so that an
    old leader meets the new one for a moment before that is cut off in turn.
    """

    ticks: int = 30
    early: Literal["never", "next", "trigger"] = "never"


class Sides(NamedTuple):
    """The clients on the two sides of a fault.

    inside: operations asked of the target; in a `burst` they are writes in consecutive ticks.
    outside: writes that a client of the other peers repeats until they are confirmed.
    reads_first: that client first repeats a read until it is answered, since a write would cover up
    the loss of the one before.
    """

    inside: int = 0
    burst: bool = False
    outside: int = 0
    reads_first: bool = False


class Phase(NamedTuple):
    """One step of a tactic."""

    start: Start
    target: Target
    fault: FaultName
    end: End = End()
    clients: Sides = Sides()


class Weather(NamedTuple):
    """The faults that last through all phases.

    late, lost, twice: percentages of the kinds of messages that have such a fault.
    stuck: number of kinds of which nearly all messages are very late, or never reach a majority.
    echo: percentage of the rare kinds whose messages return several times, much later.
    stale: number of any kinds of which half the messages return once, up to much later.
    snags: number of rare kinds whose messages are all late, or often lost.
    jitter: most ticks by which any message is late; loss: percentage of all messages.
    has_gap: the link between two peers is cut or very slow.
    reboot_chance: one peer, which clients avoid, reboots after this percentage of the turns in
    which it has sent something.
    """

    late: int = 0
    lost: int = 0
    twice: int = 0
    stuck: int = 0
    echo: int = 0
    stale: int = 0
    snags: int = 0
    jitter: int = 0
    loss: int = 0
    has_gap: bool = False
    reboot_chance: int = 0


class Tactic(NamedTuple):
    """The features of one schedule.

    length: the number of ticks in which faults are injected; most: how many phases inject one.
    load: the eighths of the operations that are spread over those ticks.
    checks: percentage of the confirmed writes that a client reads at once through another peer.
    eager: percentage of the peers that are asked as soon as they are back or prominent.
    own_group: percentage of such schedules that have the group of the scenario in any case.
    spares_servers: no fault strikes them, since without them the others may just stand still.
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
