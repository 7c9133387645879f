"""The parts of which a swarm schedule is composed.

A `Tactic` is some `Weather`, which lasts all along, and some phases, which follow each other in a
circle.  A `Phase` has five parts: its start, a target, a fault, the fault's end, and clients.
"""

from collections.abc import Sequence
from typing import Literal, NamedTuple, TypeAlias

#: What the `Nemesis` does to a target.  `isolate`, `mute` and `deafen` cut all its links, those out
#: or those in; `stall` and `hush` clog all or those out; `cut` and `clog` take some links of one
#: peer.  `lag` makes its messages so late that they arrive in a later phase.  `shun` cuts only its
#: links to the servers, or else to the leader.  `strand` leaves it only the servers, and `bridge`
#: only one peer.  `heal` only ends the fault before.
FaultName: TypeAlias = Literal[
    "isolate", "mute", "deafen", "stall", "cut", "clog", "lag", "shun", "pause", "crash", "reboot",
    "hush", "strand", "bridge", "heal",
]  # fmt: skip


class Trigger(NamedTuple):
    """Something that happens to a peer, which is then the *subject* of the next fault.

    sort: the peer takes a `role`, `sends` or `gets` a kind of message after a silence, writes to
    its `disk`, or gives an `answer` to a client.  It `wins` if it is about to get a rare kind of
    message that has made a leader before.  `tick`: a tick has passed, and the subject is any peer.
    Three sorts are about the peers outside the last target, and have no subject.  They take a
    `step` when one changes its role or its disk, or a kind of message that is not idle first passes
    between them.  Their client has been `served` all that it wanted.  They have `settled` when they
    have a leader, no such client, and no step during a silence.
    name: the role or the kind.
    """

    sort: Literal[
        "role", "sends", "gets", "disk", "answer", "wins", "step", "served", "settled", "tick"
    ]
    name: str = ""


class Triggers(NamedTuple):
    """The triggers that the peers of a scenario can show.

    prominent: triggers that only a minority of the peers shows, such as the role of a leader.
    rare: the kinds of messages that a settled group does without, such as those of an election.
    servers: the places (0: the first, -1: the last) of peers whose job no other peer takes over,
    such as a configuration master.
    idle: the kinds of messages that a settled group sends without any client, such as heartbeats.
    regrouping: the kinds of operations that name peers, and so may change the group.
    """

    every: Sequence[Trigger]
    prominent: Sequence[Trigger]
    rare: Sequence[str] = ()
    servers: Sequence[int] = ()
    idle: Sequence[str] = ()
    regrouping: Sequence[str] = ()

    @property
    def kinds(self) -> list[str]:
        """All kinds of messages."""
        return [one.name for one in self.every if one.sort == "gets"]

    @property
    def is_led(self) -> bool:
        """Whether some peer stands out, so that a change of the quorum takes a timeout."""
        return bool(self.prominent or self.servers)


class Start(NamedTuple):
    """A phase starts upon one of its `triggers`, with this `chance` in percent.

    delay: the most ticks from the trigger to the fault.
    silence: ticks without a kind of message before the next such message is a trigger.
    patience: so many ticks after the phase before, it starts without a trigger; 0: never.
    steps: of so many first steps, a random one is the trigger `step`; another one in each round.
    """

    triggers: Sequence[Trigger] = ()
    chance: int = 100
    delay: int = 0
    silence: int = 1
    patience: int = 0
    steps: int = 1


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
    """One fault of a tactic, and what goes with it.

    jam: a kind of message that is lost meanwhile, so that the peers are stuck halfway.
    """

    start: Start
    target: Target
    fault: FaultName
    end: End = End()
    clients: Sides = Sides()
    jam: str = ""


class Weather(NamedTuple):
    """The faults that last through all phases.

    late, lost, twice: percentages of the kinds of messages that have such a fault.
    stuck: number of kinds of which nearly all messages are very late, or never reach a majority.
    replays: percentage of the kinds that have `replays`; twice as many of the rare ones.
    snags: number of rare kinds whose messages are all late, or often lost.
    jitter: most ticks by which any message is late; loss: percentage of all messages.
    has_gap: the links between two halves of the group are cut or very slow; one peer is in both.
    reboot_chance: that peer, which clients avoid, reboots after this percentage of the turns in
    which it has sent something.
    resets_clocks: the clock of a peer that restarts begins at 0 again, until the faults end.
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
    """The features of one schedule.

    length: the number of ticks in which faults are injected; most: how many phases inject one.
    load: the eighths of the operations that are spread over those ticks.
    checks: percentage of the confirmed writes that a client reads at once through another peer.
    eager: percentage of the peers that are asked as soon as they are back or prominent.
    own_group: percentage of such schedules that have the group of the scenario in any case.
    spares_servers: no fault strikes them, since without them the others may just stand still.
    audits: clients also read where the `audit` has doubts, and the last ones wait for a leader.
    fresh_keys: each write has a key of its own, so that no later one covers up its loss.
    regroups: percentage of the writes that name a peer, mostly one beyond the fault.
    rush: percentage of such schedules in which a peer is asked in the very tick in which it wins.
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
