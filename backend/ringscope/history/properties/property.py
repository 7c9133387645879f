"""Base classes of properties, their verdicts, and what they can read."""

from collections.abc import Collection
from math import ceil
from typing import Any, ClassVar, Literal, NamedTuple, TypeAlias

from ringscope import phrasing
from ringscope.actions.action import Action
from ringscope.compat import link_method_names
from ringscope.events import (
    AnyEvent,
    Event,
    FaultBegan,
    FaultEnded,
    FaultStruck,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
)
from ringscope.faults.fault import LastingFault
from ringscope.history.copies import CopyTracker
from ringscope.history.incidents import Incident, IncidentTracker
from ringscope.history.membership_matrix import MembershipMatrix
from ringscope.history.presence import Presence
from ringscope.history.properties.obstacles import Obstacle, find_obstacle
from ringscope.history.waits import Cure
from ringscope.protocol.membership.lists import JOIN_RETRY_TICKS, RECONNECT_TICKS
from ringscope.protocol.membership.registry import PROTOCOLS
from ringscope.protocol.store.stabilisation import OFFER_RETRY_TICKS, SWEEP_TICKS, UNDECIDED_TICKS
from ringscope.scenario import Scenario

#: `open`: not decided yet, because recovery has time left.
PropertyStatus: TypeAlias = Literal["holds", "open", "violated"]

#: Events after which recovery starts again.
DISTURBANCES: tuple[type[Any], ...] = (
    PeerStarted, PeerFailed, PeerLeaving, PeerLeft, FaultBegan, FaultStruck, FaultEnded,
)  # fmt: skip


#: What is wrong or undecided; empty if nothing is.  The comments say what `peers` are then.
VerdictKind: TypeAlias = Literal[
    "",
    "outside",  # the run has left the assumptions of the peers
    "unchecked",  # open, because the run has not put the property to the test
    "misplaced",
    "missing-write",  # whose disks have it; none: it may yet come back without them
    "lost-write",
    "wrong-answer",  # who gave it
    "too-hard",
    "workload-error",
    "unlisted",  # an observer, and a live member that it does not list
    "still-listed",  # an observer, and a peer that it lists although that is no member
    "no-group",
    "outsider",  # who has not joined
    "different-lists",  # two whose lists differ
    "removed-alive",  # an observer, and the live member that it removed
    "timeout",  # the coordinator
    "never-answered",  # the coordinator; a timeout in a run in which no client got any answer
    "waiting-client",  # the coordinator
    "wait",  # for whom the store waits
    "exception",  # who raised it
    "false-claim",
    "relapse",  # a condition `eventually_always` was true, and has become false again
    "copies-differ",
]


class Verdict(NamedTuple):
    """The status of a property with a sentence about the reason.

    The sentence is for people.  Programs read the other fields.

    key, transaction: a key and an operation that show it, if any.
    peers: those that it is about; see `VerdictKind`.
    claim: the sentence of the author's claim that is false, as in `Claim.text`.
    place: the `file:line` of an exception.
    brief: a shorter sentence, if `text` quotes an exception or gives `advice`; else empty.
    advice: what ends a wait of the store for peers, or else the `needed_timeout`, in a sentence.
    For *eventually*, the warning about a plain condition that has become false again.
    checked: how many cases, such as answers or lists, it rests on; 0 if it is `unchecked`.
    None: the monitor asks `Property.cases`.
    needed_timeout: the `OPERATION_TIMEOUT` that leaves time for the rounds of operations which
    have timed out for want of it; see `ShortTimeouts`.
    unchanged: the sentences of the invariants that were never at stake.
    deadline: if it is open, the last tick that recovery may take; None if there is no such limit.
    """

    standing: PropertyStatus
    text: str
    key: str | None = None
    kind: VerdictKind = ""
    peers: tuple[int, ...] = ()
    transaction: int | None = None
    claim: str = ""
    place: str = ""
    brief: str = ""
    advice: str = ""
    checked: int | None = None
    needed_timeout: int | None = None
    unchanged: tuple[str, ...] = ()
    deadline: int | None = None

    def with_deadline(self, now: int, deadline: int) -> "Verdict":
        """Return the verdict after tick `now` on this problem, which may last until `deadline`."""
        if now <= deadline:
            text = f"{self.text} Recovery has time until tick {deadline}."
            return self._replace(standing="open", text=text, deadline=deadline)
        text = f"{self.text} Recovery had time until tick {deadline}."
        return self._replace(standing="violated", text=text)


class DueRecord(NamedTuple):
    """Whether a run has reached the deadline of a liveness property, so that it could have failed.

    Attributes:
        was_due: The run has reached the deadline.
        had_peer_down: It has done so while a peer was down.  None if the property is due however
            many peers are down, so that `tolerates` does not matter.
        has_relapsed: A plain `eventually` condition became false again after the deadline.
    """

    was_due: bool
    had_peer_down: bool | None = None
    has_relapsed: bool = False


def holds(checked: int, text: str) -> Verdict:
    """Return the verdict that a property holds; `text` says that it was `checked` so often."""
    assert checked > 0
    return Verdict("holds", text, checked=checked)


def unchecked(text: str) -> Verdict:
    """Return the verdict that a run has not put a property to the test; `text` says what lacks."""
    return Verdict("open", text, kind="unchecked", checked=0)


#: Why a property of users' code is not checked until they `have_acted`.
IDLE = "No peer has sent a message, answered a client or changed a variable since its start."
#: Why a property that `needs_sense` is not checked.
EMPTY_ANSWERS = "no right answer has shown anything that a client wrote"


class RecoveryLimits(NamedTuple):
    """Ticks that the protocols have to recover.

    members: from the last disturbance until all member lists are right.
    copies: from the last disturbance until all copies are in their places.
    write: from a write until its copies are in their places.
    handover: from the last change of a member list until the new replica sets answer.
    hops: most messages, one after the other, that a recovery needs.
    """

    members: int
    copies: int
    write: int
    handover: int
    hops: int


def recovery_limits(scenario: Scenario) -> RecoveryLimits:
    """Return the limits for the cluster of `scenario`.

    They are generous: a violation should mean that something is wrong, not that a few messages
    were lost.

    Member lists: the last heartbeat of a crashed peer spreads, then `T_CLEANUP` passes.  Or a join
    request is repeated (four attempts), or the sides of a healed partition find each other when a
    peer contacts members that it had removed (two attempts).
    Copies: when all peers have the same ring, an offer is sent and repeated three times; the
    youngest copies follow a little later.
    Writes: a lost copy is found when replicas compare digests, one and three sweeps after the
    write; then it is offered.
    Hand-over: the offers, after waiting up to `T_CLEANUP` for a silent peer.
    Hops: news spread, and joining, digests, offer and transfer take a round trip each.
    """
    spread = PROTOCOLS[scenario.membership].spread(scenario.peers)
    members = scenario.t_cleanup + spread + max(4 * JOIN_RETRY_TICKS, 2 * RECONNECT_TICKS)
    offers = UNDECIDED_TICKS + 4 * OFFER_RETRY_TICKS
    return RecoveryLimits(
        members, members + offers, 3 * SWEEP_TICKS + offers, scenario.t_cleanup + offers, spread + 8
    )


class Disturbances:
    """What faults have done to a run so far, and which peers are up.

    obstacles: all so far, in the order in which they began.
    unstruck: the faults that have met no message, or whose clock nobody has read.  They disturb
    nothing.
    last_disturbance: tick of the last event in `DISTURBANCES`, except for those of such faults.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        self.presence = Presence(scenario)
        self.incidents = IncidentTracker()
        self.obstacles: list[Obstacle] = []
        self.unstruck: dict[Action, Incident] = {}
        self.last_disturbance = 0

    def on_disturbance(self, event: AnyEvent) -> None:
        """Process an event in `DISTURBANCES`."""
        self.presence.on_event(event)
        self.incidents.on_event(event)
        struck = None
        match event:
            case FaultBegan(fault=LastingFault(may_miss=True)):
                self.unstruck[event.fault] = self.incidents.faults[-1]
                return
            case FaultEnded() if event.fault in self.unstruck:
                return
            case FaultBegan():
                struck = self.incidents.faults[-1]
            case FaultStruck():
                struck = self.unstruck.pop(event.fault, None)
        self.last_disturbance = event.tick
        if struck and (found := find_obstacle(struck, event.tick)):
            self.obstacles.append(found)

    def faults_in_force(self, first: int, last: int) -> list[Incident]:
        """Return the faults that were active in these ticks, except those that never struck."""
        active = self.incidents.faults_during(first, last)
        return [one for one in active if one.action not in self.unstruck]

    def too_many_down(self) -> str:
        """Return a clause on the peers that are down, if more than the node `tolerates`."""
        presence, claim = self.presence, self.scenario.capabilities.recovery
        down = sorted(presence.down)
        if len(down) <= claim.may_be_down(len(presence.lives)) or not down:
            return ""
        text = f"{phrasing.peer_list(down, 6)} {phrasing.verb(len(down), 'is', 'are')} down"
        if claim.tolerates or not presence.up:
            return text
        return f"{text}, unless the class sets tolerates = {len(down)}"


class PropertyContext(Disturbances):
    """The state of a run that all properties can read. It has processed an event before they do.

    membership: the member list of each peer.
    have_acted: users' code has done something after its start: it has sent a message, answered a
    client, or changed a variable or a copy.
    has_shown_write: a right answer has shown what a client had written.
    has_missed_write: an answer was wrong, or a read has shown nothing of what was written.
    changed_keys: keys whose copies or replica sets may have changed in this tick.
    """

    def __init__(
        self, scenario: Scenario, membership: MembershipMatrix, copies: CopyTracker
    ) -> None:
        super().__init__(scenario)
        self.membership, self.copies = membership, copies
        self.limits = recovery_limits(scenario)
        self.have_acted = self.has_shown_write = self.has_missed_write = False
        self.changed_keys: Collection[str] = ()

    @property
    def answers_are_empty(self) -> bool:
        """Whether the clients' answers so far may be those of a node that answers nonsense.

        Such a node is prompt and raises nothing, which proves no more than idleness does.  One
        right value is enough, so a store that gives up consistency still shows its progress.
        """
        return self.has_missed_write and not self.has_shown_write

    @property
    def lists_are_idle(self) -> bool:
        """Whether users' code keeps the member lists, and has not acted; see `have_acted`."""
        return self.scenario.membership == "NODE" and not self.have_acted

    def deadline(self, start: int, ticks: int) -> int:
        """Return the last tick of a recovery from `start` that has `ticks` on a sound network.

        It begins when the late messages of past faults have arrived.  Active faults add their delay
        to each hop, and their loss makes round trips need more attempts.
        """
        active = [one for one in self.obstacles if one.incident.ended is None]
        late = [int(one.cleared) for one in self.obstacles if one.delay and one not in active]
        ticks += self.limits.hops * sum(one.delay for one in active)
        arriving = 1 - max((one.loss for one in active), default=0.0)
        return max([start, *late]) + ceil(ticks / arriving**2)


class Property:
    """A rule that every run is checked against; the first line of the docstring states it.

    events: types that it receives.  It is judged after each tick with such an event, and also after
    tick `open_until` if it `looks_again`, or is open for another reason than being unchecked.
    unit: what its `cases` are.  needs_sense: it is not checked while `answers_are_empty`.
    cures: if its last verdict waits for peers, what ends that.
    """

    name: ClassVar[str]
    rule: ClassVar[str]
    events: ClassVar[tuple[type[Any], ...]] = (Event,)
    unit: ClassVar[str] = "case"
    needs_sense: ClassVar[bool] = False
    open_until = 0
    looks_again = False
    cures: tuple[Cure, ...] = ()

    def __init_subclass__(cls) -> None:
        cls.name = cls.__name__.lower()
        cls.rule = (cls.__doc__ or "").partition("\n")[0]
        link_method_names(cls, old="see", new="on_event")
        if "judge" in vars(cls) and "can_wait" not in vars(cls):  # that was said of another `judge`
            cls.can_wait = Property.can_wait  # type: ignore[method-assign]

    def __init__(self, context: PropertyContext) -> None:
        self.context = self.evidence = context  # `evidence`: its name in release 0.6

    def cases(self, now: int) -> int | None:
        """Return how many cases it has looked at up to tick `now`, right or wrong, if it counts."""
        return None

    def due_record(self, now: int) -> DueRecord | None:
        """Return whether the property was due up to tick `now`; None if it does not track that."""
        return None

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""

    def judge(self, now: int) -> Verdict:
        """Return the verdict after tick `now`."""
        raise NotImplementedError

    def can_wait(self) -> bool:
        """Return whether `judge` would find no violation now, and would remember nothing.

        Where only the end of a run and its violations matter, the property is then not judged.
        """
        return False


link_method_names(Property, old="see", new="on_event")


class LivenessProperty(Property):
    """A property that may not hold for a while, until a deadline.

    since: the tick since which it has not held; None if it holds.
    """

    events = DISTURBANCES
    since: int | None = None

    def find_problem(self, now: int) -> Verdict | None:
        """Return an open verdict about what is wrong now; None if nothing is."""
        raise NotImplementedError

    def judge_sound(self) -> Verdict:
        """Return the verdict for when nothing is wrong."""
        raise NotImplementedError

    def deadline(self, since: int) -> int:
        """Return the last tick in which a problem that began in `since` counts as open."""
        context = self.context
        return context.deadline(max(context.last_disturbance, since), context.limits.members)

    def judge(self, now: int) -> Verdict:
        problem = self.find_problem(now)
        if problem is None:
            self.since = None
            return self.judge_sound()
        if self.since is None:
            self.since = now
        self.open_until = self.deadline(self.since)
        return problem.with_deadline(now, self.open_until)
