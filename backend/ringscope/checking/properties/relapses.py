"""Require that the member lists and copies of a user's node become correct and then stay correct.

After a fault, a node gets some time to recover. But it must not get new time for each new error.
Otherwise it could add a crashed peer to its list every 40 ticks, and still pass. So an error that
appears long after its last possible cause is a permanent violation, called a *relapse*.

No protocol can keep its lists correct across a partition, so there is no deadline while a fault
blocks the peers involved. Message loss and bounded delays just extend the deadline.
"""

from collections.abc import Collection

from ringscope.checking.history.incidents import Incident
from ringscope.checking.properties import membership, store
from ringscope.checking.properties.fault_free import find_fault_free_start, recovery_ticks
from ringscope.checking.properties.obstacles import Obstacle
from ringscope.checking.properties.property import (
    DueRecord,
    LivenessProperty,
    PropertyContext,
    Verdict,
)
from ringscope.events import (
    AnyEvent,
    CopyDropped,
    CopyStored,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
)
from ringscope.simulation.faults.peers import Churn, Skew


def describe_relapse(now: int, since: int) -> str:
    """Return a sentence that says a problem came back in tick `now` without a new fault.

    `since` is the tick of the last fault or other possible cause.
    """
    return (
        f"This problem came back at tick {now}, although there has been no fault "
        f"since tick {since}."
    )


class KeyChanges:
    """Tracks when each key last had a good reason for its copies to differ for a while.

    The reasons are a client operation on the key, a change of a member list, and a new value that a
    peer stores on its own. A value that the key has had before is no reason.
    """

    def __init__(self) -> None:
        self._last_by_key: dict[str, int] = {}
        self._last_list_change = 0
        self._seen: set[tuple[str, str | None]] = set()  # (key, value), with None for no copy

    def on_event(self, event: AnyEvent) -> None:
        """Record the tick of `event` if it can explain a change in the copies of a key.

        Examples are an operation on the key and a change of a member list.
        """
        match event:
            case OperationStarted() | OperationEnded():
                self._last_by_key[event.key] = event.tick
                self._seen.discard((event.key, None))  # A copy may expire after each use.
            case CopyStored() | CopyDropped():
                copy = event.key, event.value if isinstance(event, CopyStored) else None
                if copy not in self._seen:
                    self._seen.add(copy)
                    self._last_by_key[event.key] = event.tick
            case MembersJoined() | MembersRemoved():
                self._last_list_change = event.tick

    def last_change(self, key: str) -> int:
        """Return the last tick with an operation or new value for `key`, or a membership change."""
        return max(self._last_by_key.get(key, 0), self._last_list_change)


class _StaysTrue(LivenessProperty):
    """A property of the built-in store that must stay true once it has recovered.

    If the property becomes false again long after the last fault, it is violated for good.
    """

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._patience = recovery_ticks(context.scenario)
        self._settled_at = -1  # The last tick in which the nodes were found to have recovered.
        self._subject: object = None  # The kind, key and peers of the last problem.
        self._relapse: Verdict | None = None

    def is_settled(self) -> bool:
        """Return whether the nodes have fully recovered, so that a new problem would be a relapse.

        This is called only in ticks in which `find_problem` finds nothing.
        """
        return True

    def quiet_since(self, problem: Verdict) -> int:
        """Return the last tick in which something, such as a fault, may have caused `problem`."""
        return find_fault_free_start(self.context)

    def peers_of(self, problem: Verdict) -> Collection[int]:
        """Return the peers that must communicate to fix `problem`, or () if that is unknown."""
        return problem.peers if problem.kind in ("unlisted", "still-listed") else ()

    def due_record(self, now: int) -> DueRecord:
        context = self.context
        is_blocked = self._find_blocking_fault(Verdict("open", "")) is not None
        deadline = context.deadline(context.last_disturbance, context.limits.members)
        return DueRecord(now > deadline and not is_blocked)

    def check(self, now: int) -> Verdict:
        if self._relapse:
            return self._relapse
        problem = self.find_problem(now)
        if problem is None:
            self.since = None
            if self.is_settled():
                self._settled_at = now
            return self.verdict_if_sound()
        subject = problem.kind, problem.key, problem.peers
        # Under a fault, brief errors may follow each other, so each gets its own deadline.
        if self.since is None or (subject != self._subject and self.context.active_obstacles()):
            self.since = now
        self._subject = subject
        if fault := self._find_blocking_fault(problem):
            self.open_until = self.context.scenario.ticks
            text = (
                f"{problem.text} The property does not have to hold while {fault.action} is active."
            )
            return problem._replace(text=text)
        if self._is_relapse(now, problem):
            text = f"{problem.text} {describe_relapse(now, self.quiet_since(problem))}"
            self._relapse = problem._replace(standing="violated", text=text)
            return self._relapse
        self.open_until = self.deadline(self.since)
        return problem.with_deadline(now, self.open_until)

    def _is_relapse(self, now: int, problem: Verdict) -> bool:
        context = self.context
        if self.since != now or self._settled_at < context.last_disturbance:
            return False
        if self.context.active_obstacles() and not self._lists_stopped_peer(problem):
            return False  # A lost or late message can make any live peer seem dead.
        ticks = max(self._patience, context.limits.members)
        return now > context.deadline(self.quiet_since(problem), ticks)

    def _lists_stopped_peer(self, problem: Verdict) -> bool:
        return problem.kind == "still-listed" and problem.peers[1] in self.context.presence.down

    def _find_blocking_fault(self, problem: Verdict) -> Incident | None:
        """Return an active fault that keeps the peers from fixing `problem`, or None.

        An example is a partition between two peers that should list each other.
        """
        context = self.context
        assumed = self.context.scenario.assumptions
        for incident in context.incidents.faults:
            is_active = incident.ended is None and incident.action not in context.unstruck
            is_unbounded_skew = isinstance(incident.fault, Skew) and assumed.skew is None
            if is_active and (is_unbounded_skew or isinstance(incident.fault, Churn)):
                return incident
        # An unbounded delay may exceed any timeout, but it cannot make a crashed peer seem alive.
        may_be_late = assumed.delay is not None or self._lists_stopped_peer(problem)
        for obstacle in self.context.active_obstacles():
            lets_messages_pass = may_be_late if obstacle.delay else obstacle.loss
            if not lets_messages_pass and self._is_in_the_way(obstacle, problem):
                return obstacle.incident
        return None

    def _is_in_the_way(self, obstacle: Obstacle, problem: Verdict) -> bool:
        peers = self.peers_of(problem)
        running = self.context.presence.up
        return not peers or any(obstacle.is_between(a, b) for a in peers for b in running)


class _ListsStayTrue(_StaysTrue):
    def is_settled(self) -> bool:
        # The built-in gossip is random, and the node is not to blame for its errors. Lists that all
        # still contain a crashed peer have not recovered, since they will differ while they remove
        # it.
        rings = self.context.membership.rings()
        are_complete = all(number == rings.expected for number in rings.numbers)
        return are_complete and self.context.scenario.membership == "NODE"


class Completeness(membership.Completeness, _ListsStayTrue):
    """The running peers form one group, and each peer lists exactly the other running peers."""


class Agreement(membership.Agreement, _ListsStayTrue):
    """All live members have the same ring."""


class Replicas(store.Replicas, _StaysTrue):
    """The newest version of each key is stored on all its replicas, and on no other peer."""

    events = (OperationStarted, MembersRemoved, *store.Replicas.events)

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._changes = KeyChanges()

    def on_event(self, event: AnyEvent) -> None:
        super().on_event(event)
        self._changes.on_event(event)

    def quiet_since(self, problem: Verdict) -> int:
        return max(super().quiet_since(problem), self._changes.last_change(problem.key or ""))

    def peers_of(self, problem: Verdict) -> Collection[int]:
        if problem.key is None:
            return ()
        copies = self.context.copies
        return {*copies.held.get(problem.key, ()), *copies.replica_set(problem.key)}
