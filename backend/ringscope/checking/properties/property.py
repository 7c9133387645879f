"""The base classes of properties, their `Verdict`, and the run state that they can read."""

import re
from collections.abc import Collection
from math import ceil
from typing import Any, ClassVar, Literal, NamedTuple

from ringscope.actions.action import Action
from ringscope.checking.history.copies import CopyTracker
from ringscope.checking.history.incidents import Incident, IncidentTracker
from ringscope.checking.history.membership_matrix import MembershipMatrix
from ringscope.checking.history.presence import Presence
from ringscope.checking.history.waits import Cure
from ringscope.checking.properties.obstacles import Obstacle, find_obstacle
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
from ringscope.peers.membership.lists import JOIN_RETRY_TICKS, RECONNECT_TICKS
from ringscope.peers.membership.registry import PROTOCOLS
from ringscope.peers.store.stabilisation import OFFER_RETRY_TICKS, SWEEP_TICKS, UNDECIDED_TICKS
from ringscope.simulation.faults.fault import LastingFault
from ringscope.simulation.scenario import Scenario
from ringscope.support import phrasing

#: "open" means undecided, for example because the peers still have time to recover.
type PropertyStatus = Literal["holds", "open", "violated"]

#: The events that restart the recovery time: changes of peers and of faults.
DISTURBANCES: tuple[type[Any], ...] = (
    PeerStarted, PeerFailed, PeerLeaving, PeerLeft, FaultBegan, FaultStruck, FaultEnded,
)  # fmt: skip


#: The type of problem that a verdict reports, or "" for none. Most comments say what
#: `Verdict.peers` contains for that type.
VerdictKind = Literal[
    "",
    "outside",  # the run has broken the node's declared assumptions
    "unchecked",  # no peers; nothing in the run has tested the property
    "misplaced",
    "missing-write",  # the peers whose disks have the write, if any
    "lost-write",
    "wrong-answer",  # the peer that answered
    "too-hard",
    "workload-error",
    "unlisted",  # an observer, and a live member that it does not list
    "still-listed",  # an observer, and a peer that it lists although that is no member
    "no-group",
    "outsider",  # the peer that has not joined
    "different-lists",  # two peers whose lists differ
    "removed-alive",  # an observer, and the live member that it removed
    "timeout",  # the coordinator
    "never-answered",  # the coordinator; a timeout in a run in which no client got any answer
    "waiting-client",  # the coordinator
    "wait",  # the peers that the store waits for
    "exception",  # the peer that raised it
    "false-claim",
    "relapse",  # no peers; an `eventually_always` condition has become false again
    "copies-differ",
]


class Verdict(NamedTuple):
    """The status of a property, with the reason.

    Attributes:
        standing: The status: "holds", "open" (undecided) or "violated".
        text: The reason, for people. Programs should read the other fields.
        key: A key that shows the problem, if any.
        peers: The peers that the verdict is about. Their roles depend on `kind`.
        transaction: The number of an operation that shows the problem, if any.
        claim: The text of the user's invariant or liveness condition that is false.
        place: The `file:line` of an exception.
        brief: A shorter `text`, if there is one. Otherwise empty.
        advice: What the user can do, such as restarting a peer or raising the timeout, or "".
        checked: How many cases, such as answers or lists, were checked. If it is None, the monitor
            fills it in from `Property.cases`.
        needed_timeout: The `OPERATION_TIMEOUT` to set, if operations had too little time.
        unchanged: The texts of the invariants that were not exercised: their inputs never changed.
        deadline: The last tick that recovery may take, if `with_deadline` has set it.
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
        """Return a copy that is "open" if `now <= deadline` and "violated" otherwise.

        A sentence about the deadline is appended to its text.
        """
        if now <= deadline:
            text = f"{self.text} The peers have until tick {deadline} to recover."
            return self._replace(standing="open", text=text, deadline=deadline)
        text = f"{self.text} The peers had to recover by tick {deadline}."
        return self._replace(standing="violated", text=text)

    @property
    def text_without_deadline(self) -> str:
        """The reason without the sentence from `with_deadline`, for a test that sets its own."""
        return re.sub(r" The peers (have until|had to recover by) tick [^.]*\.", "", self.text)


class DueRecord(NamedTuple):
    """Whether a run stayed free of faults for long enough to test a liveness property.

    Attributes:
        was_due: True if the run reached the deadline by which the property must hold.
        had_peer_down: True if a peer was down at that time. None if the property ignores this.
        has_relapsed: True if a user's condition named `eventually` became false after the deadline.
    """

    was_due: bool
    had_peer_down: bool | None = None
    has_relapsed: bool = False


def holds(checked: int, text: str) -> Verdict:
    """Return a verdict that the property holds in all `checked` cases, with `text` as reason."""
    assert checked > 0
    return Verdict("holds", text, checked=checked)


def unchecked(text: str) -> Verdict:
    """Return an undecided verdict for a property that the run has not tested. `text` says why."""
    return Verdict("open", text, kind="unchecked", checked=0)


#: The reason why a property is unchecked while the user's code has done nothing.
IDLE = "No peer has sent a message, answered a client or changed a variable since its start."
#: The reason why a property is unchecked while `answers_are_empty` is true.
EMPTY_ANSWERS = "no correct answer contained data that a client had written"


class RecoveryLimits(NamedTuple):
    """How many ticks the protocols may take to recover.

    Attributes:
        members: From the last fault or change of peers until all member lists are correct.
        copies: From the last fault or change of peers until all copies are at their replicas.
        write: From a write until its copies are at their replicas.
        handover: From the last change of a member list until the new replicas can answer.
        hops: The length of the longest chain of messages that a recovery needs (not in ticks).
    """

    members: int
    copies: int
    write: int
    handover: int
    hops: int


def recovery_limits(scenario: Scenario) -> RecoveryLimits:
    """Return how many ticks the built-in protocols may take to recover in `scenario`.

    The limits are generous, so that a violation points to a bug and not to a few lost messages.
    Each field of the result allows for these steps:

    - `members`: A crashed peer's last heartbeat spreads, and `T_CLEANUP` passes. In addition, a
      join request is sent four times, or peers try twice to reconnect after a partition.
    - `copies`: The member lists recover. Then peers offer copies to new replicas, up to four times.
    - `write`: Replicas compare their keys in three periodic sweeps, and offer any lost copy.
    - `handover`: The peers wait up to `T_CLEANUP` for a silent peer, and then offer their copies.
    - `hops`: Gossip spreads. Joining, comparing, offering and copying take one round trip each.
    """
    spread = PROTOCOLS[scenario.membership].spread(scenario.peers)
    members = scenario.t_cleanup + spread + max(4 * JOIN_RETRY_TICKS, 2 * RECONNECT_TICKS)
    offers = UNDECIDED_TICKS + 4 * OFFER_RETRY_TICKS
    return RecoveryLimits(
        members, members + offers, 3 * SWEEP_TICKS + offers, scenario.t_cleanup + offers, spread + 8
    )


class Disturbances:
    """Records the faults of a run so far, and which peers are up.

    Attributes:
        obstacles: The faults that have blocked, lost or delayed messages, in the order in which
            they took effect.
        unstruck: The faults that have had no effect so far, for example because they have matched
            no message.
        last_disturbance: The last tick in which a peer or a fault started or stopped. Faults
            without effect are ignored.
    """

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        self.presence = Presence(scenario)
        self.incidents = IncidentTracker()
        self.obstacles: list[Obstacle] = []
        self.unstruck: dict[Action, Incident] = {}
        self.last_disturbance = 0

    def on_disturbance(self, event: AnyEvent) -> None:
        """Record that a peer started or stopped, or that a fault began, took effect or ended."""
        self.presence.on_event(event)
        self.incidents.on_event(event)
        effective = None
        match event:
            case FaultBegan(fault=LastingFault(may_miss=True)):
                self.unstruck[event.fault] = self.incidents.faults[-1]
                return
            case FaultEnded() if event.fault in self.unstruck:
                return
            case FaultBegan():
                effective = self.incidents.faults[-1]
            case FaultStruck():
                effective = self.unstruck.pop(event.fault, None)
        self.last_disturbance = event.tick
        if effective and (found := find_obstacle(effective, event.tick)):
            self.obstacles.append(found)

    def active_obstacles(self) -> list[Obstacle]:
        """Return those of `obstacles` whose fault has not ended."""
        return [obstacle for obstacle in self.obstacles if obstacle.incident.ended is None]

    def faults_in_force(self, first: int, last: int) -> list[Incident]:
        """Return the faults active in ticks `first` to `last`, except those without any effect."""
        active = self.incidents.faults_during(first, last)
        return [incident for incident in active if incident.action not in self.unstruck]

    def too_many_down(self) -> str:
        """Return a clause like "peer 2 is down" if more peers are down than the node tolerates.

        Otherwise return "".
        """
        presence = self.presence
        recovery = self.scenario.capabilities.recovery
        down = sorted(presence.down)
        if len(down) <= recovery.may_be_down(len(presence.incarnations)) or not down:
            return ""
        text = f"{phrasing.peer_list(down, 6)} {phrasing.verb(len(down), 'is', 'are')} down"
        if recovery.tolerates or not presence.up or self.scenario.capabilities.kind == "C++":
            return text
        return f"{text}, unless the node's class sets tolerates = {len(down)}"


class PropertyContext(Disturbances):
    """The state of a run that all properties share. The monitor keeps it up to date.

    Attributes:
        membership: The member list of each peer.
        have_acted: Whether the user's code has done anything after its start, such as a send.
        has_shown_write: Whether a client has read back some data that a client wrote.
        has_missed_write: Whether an answer was wrong, or a read showed none of the written data.
        changed_keys: The keys whose copies or replica sets may have changed since the last check.
    """

    def __init__(
        self, scenario: Scenario, membership: MembershipMatrix, copies: CopyTracker
    ) -> None:
        super().__init__(scenario)
        self.membership = membership
        self.copies = copies
        self.limits = recovery_limits(scenario)
        self.have_acted = self.has_shown_write = self.has_missed_write = False
        self.changed_keys: Collection[str] = ()

    @property
    def answers_are_empty(self) -> bool:
        """Whether the node seems to answer without storing anything, which is no real progress.

        This is true if an answer was wrong or missed a write, and no client has ever read back
        written data.
        """
        return self.has_missed_write and not self.has_shown_write

    @property
    def lists_are_idle(self) -> bool:
        """Whether the user's code is responsible for the member lists, but has done nothing yet."""
        return self.scenario.membership == "NODE" and not self.have_acted

    def deadline(self, start: int, ticks: int) -> int:
        """Return the last tick allowed for a recovery that takes `ticks` on a fault-free network.

        Counting begins in tick `start`, or later if ended faults still have messages in flight.
        Active faults that delay or lose messages extend the time.
        """
        active = self.active_obstacles()
        late = [
            int(obstacle.cleared)
            for obstacle in self.obstacles
            if obstacle.delay and obstacle not in active
        ]
        ticks += self.limits.hops * sum(obstacle.delay for obstacle in active)
        arriving = 1 - max((obstacle.loss for obstacle in active), default=0.0)
        return max([start, *late]) + ceil(ticks / arriving**2)


class Property:
    """Base class of the rules that a run is checked against.

    The first line of a subclass's docstring states the rule and is shown to users. The monitor
    calls `check` after each tick in which the property has received an event.

    Attributes:
        events: The event types that `on_event` receives.
        unit: The noun for the cases that `cases` counts, such as "key".
        needs_sense: Whether the property counts as untested while the node may be answering
            nonsense (see `PropertyContext.answers_are_empty`).
        open_until: The tick after which `check` is called again, even without an event. By default
            this happens only while a problem is undecided.
        looks_again: Set this to True to get that call whatever the last verdict was.
        suggested_fixes: Suggested fixes, if the last verdict says that the store is waiting for
            peers.
    """

    name: ClassVar[str]
    rule: ClassVar[str]
    events: ClassVar[tuple[type[Any], ...]] = (Event,)
    unit: ClassVar[str] = "case"
    needs_sense: ClassVar[bool] = False
    open_until = 0
    looks_again = False
    suggested_fixes: tuple[Cure, ...] = ()

    def __init_subclass__(cls) -> None:
        cls.name = cls.__name__.lower()
        cls.rule = (cls.__doc__ or "").partition("\n")[0]
        # An inherited `can_wait` describes the parent's `check`, so it is reset.
        if "check" in vars(cls) and "can_wait" not in vars(cls):
            cls.can_wait = Property.can_wait  # type: ignore[method-assign]

    def __init__(self, context: PropertyContext) -> None:
        self.context = context

    def cases(self, now: int) -> int | None:
        """Return how many cases were checked up to tick `now`, or None if they are not counted."""
        return None

    def due_record(self, now: int) -> DueRecord | None:
        """Return whether the run, up to tick `now`, was fault-free for long enough to test this.

        The result is a `DueRecord`, or None if the property does not keep track of that.
        """
        return None

    def on_event(self, event: AnyEvent) -> None:
        """Update the property's state with an event of one of the types in `events`."""

    def check(self, now: int) -> Verdict:
        """Return the verdict after tick `now`."""
        raise NotImplementedError

    def can_wait(self) -> bool:
        """Return whether the call of `check` for this tick can safely be postponed.

        Return True only if `check` would find no violation and change no state. The monitor uses
        this to save time when only violations and the final verdict matter.
        """
        return False


class LivenessProperty(Property):
    """A property that may not hold for a while, until a deadline.

    Being false is no violation at first. It becomes one if the property is still false afterwards.

    Attributes:
        since: The tick in which the property became false, or None while it holds.
    """

    events = DISTURBANCES
    since: int | None = None

    def find_problem(self, now: int) -> Verdict | None:
        """Return a verdict that says why the property is false now, or None if it is true."""
        raise NotImplementedError

    def verdict_if_sound(self) -> Verdict:
        """Return the verdict for the case that `find_problem` has found no problem."""
        raise NotImplementedError

    def deadline(self, since: int) -> int:
        """Return the last tick in which a problem that began in tick `since` is not a violation."""
        context = self.context
        return context.deadline(max(context.last_disturbance, since), context.limits.members)

    def check(self, now: int) -> Verdict:
        problem = self.find_problem(now)
        if problem is None:
            self.since = None
            return self.verdict_if_sound()
        if self.since is None:
            self.since = now
        self.open_until = self.deadline(self.since)
        return problem.with_deadline(now, self.open_until)
