"""The progress property of the built-in store: clients get answers unless faults prevent that."""

from collections import defaultdict, deque
from collections.abc import Collection

from ringscope.actions.operations import OPERATIONS
from ringscope.checking.history.waits import Wait, WaitTracker
from ringscope.checking.properties.outages import Outages
from ringscope.checking.properties.property import (
    DISTURBANCES,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.checking.properties.short_timeouts import ShortTimeouts
from ringscope.events import (
    ActionApplied,
    AnyEvent,
    MembersJoined,
    MembersRemoved,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeaving,
    PeerLeft,
    PeerStarted,
    WaitChanged,
)
from ringscope.peers.store.replica import LEASE_TICKS
from ringscope.simulation.scenario.rules import ROSTER
from ringscope.support import phrasing

#: The ticks for three rounds: a query, a second query if the version was too old, and the write.
ROUNDS_TICKS = 6
#: The ticks for a query and a read repair, which suffice to read a key without recent changes.
QUIET_READ_TICKS = 4
#: The largest group in which we look for a peer that can relay all hand-overs, since that is slow.
_MAX_RELAY_GROUP_SIZE = 50


class Progress(Property):
    """An operation gets an answer in time if a quorum of its replicas can be reached.

    An operation is allowed to time out in these cases:

    - Member lists are wrong, or keys are being moved to new replicas.
    - The group is so young that the store still waits for its founders.
    - The timeout is too short for the operation's rounds of messages.
    - Another write to the key was answered meanwhile, or is held up by a fault.
    - Too few replicas are reachable, or the store has to wait for crashed peers to return.

    While the store waits for peers, the property is undecided.
    """

    events = (
        OperationStarted, OperationEnded, MembersJoined, MembersRemoved, ActionApplied, WaitChanged,
        *DISTURBANCES,
    )  # fmt: skip
    unit = "operation"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._violation: Verdict | None = None
        self._pending: dict[int, OperationStarted] = {}  # by transaction
        self._timed_out: list[OperationStarted] = []  # in this tick
        self._writers: dict[str, deque[OperationStarted]] = defaultdict(deque)  # recent, by key
        self._served: dict[str, int] = {}  # By key, the tick in which a write was last answered.
        self._written: dict[str, int] = {}  # By key, the tick in which a write last began.
        self._changed: int | None = None  # The tick of the last membership change.
        self._is_founding = True  # So far, only the initial peers have started.
        self._is_in_use = False
        self._peers = WaitTracker(context.scenario, context.presence)
        self._roster_size = len(context.presence.roster)
        self._outages = Outages(context, self._had_time)
        self._short = ShortTimeouts(context, self._is_served)
        self._wait: Wait | None = None
        self._is_silent = False  # The last operation timed out after an outage.
        self._answers = self._timeouts = 0
        self._is_wait_stale = False  # Whether `_wait` has to be computed again.

    def on_event(self, event: AnyEvent) -> None:
        if type(event) is OperationStarted:
            if not self._is_in_use:
                self._is_founding = False
                self._is_in_use = True
                self._is_wait_stale = True
                self._outages.on_founding(event.tick)
            self._pending[event.transaction] = event
            if OPERATIONS[event.kind].writes:
                self._recent_writers(event.key, event.tick).append(event)
                self._written[event.key] = event.tick
                self._short.on_writer(event)
        elif type(event) is OperationEnded:
            self._on_end(event)
        else:
            self._on_group(event)

    def _on_end(self, event: OperationEnded) -> None:
        started = self._pending.pop(event.transaction, None)
        if started and event.outcome == "timeout":
            self._timed_out.append(started)
            self._short.on_timeout(started)
            self._timeouts += 1
        elif event.outcome != "lost":
            self._answers += 1
            if OPERATIONS[event.kind].writes:
                self._served[event.key] = event.tick
            if self._is_silent:
                self._is_silent = False
                self._is_wait_stale = True
            if started and self._outages.has_doubts and self._is_settled(started.tick):
                self._outages.on_recovery()

    def _on_group(self, event: AnyEvent) -> None:
        self._outages.on_event(event)
        self._peers.on_event(event)
        self._is_wait_stale = True
        is_resized = len(self._peers.roster) != self._roster_size
        self._roster_size = len(self._peers.roster)
        if is_resized or isinstance(event, PeerFailed | PeerLeaving | PeerLeft | MembersRemoved):
            self._is_founding = False
            self._changed = event.tick
        elif isinstance(event, MembersJoined | PeerStarted) and not self._is_founding:
            self._changed = event.tick

    def can_wait(self) -> bool:
        has_update = self._is_wait_stale and self._is_in_use
        return not (has_update or self._timed_out or self._wait or self._short.due is not None)

    def check(self, now: int) -> Verdict:
        self._outages.follow_founding(now)
        for operation in self._timed_out:
            if self._violation is None and not self._may_time_out(operation, now):
                self._violation = Verdict(
                    "violated",
                    self._describe(operation, now),
                    operation.key,
                    "timeout",
                    (operation.coordinator,),
                    operation.transaction,
                )
        self._timed_out.clear()
        if self._is_wait_stale and self._is_in_use:
            self._is_wait_stale, self._wait = False, self._find_wait()
        wait = self._wait
        self.suggested_fixes = wait.suggested_fixes if wait else ()
        self._short.update(now)
        due = self._short.due
        self.looks_again = due is not None
        self.open_until = self.context.scenario.ticks if due is None else due - 1
        if wait is None:
            return self._violation or self._with_needed_timeout(self._verdict_if_sound())
        text = f"{wait.statement} {wait.advice}"
        verdict = Verdict("open", text, kind="wait", peers=tuple(wait.awaited))
        if broken := self._violation:
            verdict = broken._replace(text=f"{text} {broken.text}")
        return verdict._replace(brief=wait.statement, advice=wait.advice)

    def cases(self, now: int) -> int:
        return self._answers + self._timeouts

    def _verdict_if_sound(self) -> Verdict:
        operations = phrasing.verb(self._timeouts, "operation", "operations")
        exempt_note = f"{self._timeouts:,} {operations} timed out for a valid reason"
        timeouts = f", and {exempt_note}" if self._timeouts else ""
        if not self._answers:
            return unchecked(f"No operation has received an answer{timeouts}.")
        answered = f"{self._answers:,} {phrasing.verb(self._answers, 'was', 'were')} answered"
        counts = answered + timeouts
        return holds(self._answers, f"No operation has timed out without a valid reason. {counts}.")

    def _with_needed_timeout(self, verdict: Verdict) -> Verdict:
        if not (advice := self._short.advice):
            return verdict
        text = f"{verdict.text} {advice}"
        return verdict._replace(
            text=text, brief=verdict.text, advice=advice, needed_timeout=self._short.needed
        )

    def _find_wait(self) -> Wait | None:
        peers = self._peers
        wait = peers.wait(self.context.obstacles)
        # Under rules 7 the store reports no waits.
        if wait is None and self._is_silent and peers.crashed:
            return peers.wait_for(sorted(peers.crashed), "outage")
        return wait

    def _describe(self, operation: OperationStarted, now: int) -> str:
        return (
            f"The {operation.kind} of key {operation.key} (operation {operation.transaction}) "
            f"timed out at tick {now}. But peer {operation.coordinator} could reach a quorum "
            f"({phrasing.peer_list(self._reachable(operation), 6)}), and no other write to the "
            "key was answered during that time."
        )

    def _may_time_out(self, operation: OperationStarted, now: int) -> bool:
        if self._served.get(operation.key, -1) >= operation.tick:
            return True
        if not self._is_settled(operation.tick) or self._outages.awaited_founders(operation.tick):
            return True
        if len(self._reachable(operation)) < self._peers.quorum(operation.quorum):
            return True
        rivals = [
            writer for writer in self._recent_writers(operation.key, now) if writer is not operation
        ]
        if now - operation.tick < self._ticks_needed(operation) + (LEASE_TICKS if rivals else 0):
            return True
        if any(len(self._reachable(writer)) < len(writer.replicas) for writer in rivals):
            return True
        if self._outages.has_happened and self.context.scenario.rules < ROSTER:
            self._is_silent = self._is_wait_stale = True
        return self._outages.may_wait

    def _ticks_needed(self, operation: OperationStarted) -> int:
        """Return how many ticks `operation` may need if no other write competes with it."""
        context = self.context
        ends = (obstacle.cleared for obstacle in context.obstacles)
        busy = max(self._written.get(operation.key, 0), self._changed or 0, *ends)
        is_quiet = busy + context.limits.write <= operation.tick
        return QUIET_READ_TICKS if is_quiet else ROUNDS_TICKS

    def _recent_writers(self, key: str, now: int) -> deque[OperationStarted]:
        """Return the writes to `key` that may have held up an operation that times out at `now`.

        Older writes are discarded.
        """
        context = self.context
        writers = self._writers[key]
        first = now - 2 * context.scenario.operation_timeout - LEASE_TICKS
        if writers and writers[0].tick < first:
            # A fault may have held the query of an older writer until now.
            held_since = [
                obstacle.began - context.scenario.operation_timeout
                for obstacle in context.obstacles
                if obstacle.cleared > first
            ]
            first = min([first, *held_since])
        while writers and writers[0].tick < first:
            writers.popleft()
        return writers

    def _reachable(self, operation: OperationStarted) -> list[int]:
        """Return the replicas with a fault-free link to the coordinator since `operation` began."""
        obstacles = [
            obstacle for obstacle in self.context.obstacles if obstacle.cleared > operation.tick
        ]
        return [
            replica
            for replica in sorted(operation.replicas)
            if not any(
                obstacle.is_between(operation.coordinator, replica) for obstacle in obstacles
            )
        ]

    def _is_settled(self, tick: int) -> bool:
        """Return whether the member lists are right, no peer is leaving, and keys are in place.

        Keys count as in place if they had time, by `tick`, to move after the last change of peers.
        """
        running = self.context.presence.running
        return self._are_lists_right() and self._had_time(self._changed, tick, running)

    def _are_lists_right(self) -> bool:
        membership = self.context.membership
        rings = self.context.membership.rings()
        return not membership.leaving.any() and set(rings.numbers) == {rings.expected}

    def _is_served(self, tick: int) -> bool:
        """Return whether the store was ready to answer an operation that began in `tick`.

        It is not ready if it is waiting for a peer, or if a member list is wrong. It is also not
        ready if keys were still moving to new replicas in that tick.
        """
        if self._wait or self._outages.may_wait or not self._are_lists_right():
            return False
        context = self.context
        since = self._changed
        if len(context.membership.rings().members) < len(context.presence.running):
            return False
        if since is None:
            return True
        last = max(
            [since, *(obstacle.cleared for obstacle in context.obstacles if not obstacle.delay)]
        )
        return last < tick and context.deadline(int(last), context.limits.handover) <= tick

    def _had_time(self, since: int | None, tick: int, running: Collection[int]) -> bool:
        """Return whether keys had time to move to their new replicas between `since` and `tick`.

        Keys can move while there is no fault, or through a `running` peer whose links all work. If
        `since` is None, no keys had to move and the result is True.
        """
        if since is None:
            return True
        context = self.context
        undisturbed = float(since)
        for obstacle in context.obstacles:
            if obstacle.began < undisturbed + context.limits.handover:
                undisturbed = max(undisturbed, obstacle.cleared)
        if undisturbed + context.limits.handover <= tick:
            return True
        # The members take turns as relays, one for each tick.
        relayed_at = since + context.limits.handover + len(running)
        return relayed_at <= tick and self._has_relay(since, running)

    def _has_relay(self, since: int, running: Collection[int]) -> bool:
        """Return whether some peer's links to all others have been fault-free from tick `since`.

        The result is False for fewer than three peers, and for groups that are too large to search.
        """
        obstacles = [obstacle for obstacle in self.context.obstacles if obstacle.cleared > since]
        peers = sorted(running)
        if not 2 < len(peers) <= _MAX_RELAY_GROUP_SIZE:
            return False
        for relay in peers:
            others = (peer for peer in peers if peer != relay)
            if not any(entry.is_between(relay, peer) for peer in others for entry in obstacles):
                return True
        return False
