"""Check that the lines of a timeline do not contradict each other, without running the scenario.

For example, a peer cannot restart unless it has failed. A random crash may hit any peer, so after
such a crash a RESTART is accepted for any peer that has not begun to leave.

A peer runs for some ticks after its LEAVE, and only the run shows for how many. So a crash or a
pause of that peer is accepted at any later tick. The run rejects it if the peer has stopped.

Appending a line never makes a line above it invalid. Suppose that a file has a read through peer 3
at tick 50, and a user appends a crash of peer 3 at tick 40. The file stays valid, and the read is
rejected only when the run reaches it. Actions injected into a running simulation count as appended.
"""

__lazy_modules__ = ["copy"]

from collections.abc import Callable, Hashable, Sequence
from contextlib import nullcontext, suppress
from copy import copy
from math import inf
from typing import Literal, NamedTuple

from ringscope.actions.action import Action
from ringscope.actions.line_parser import ScenarioError
from ringscope.actions.operations import ClientOperation

#: The line number given to injected actions. It is larger than any real line number.
INJECTED_LINE = 1 << 62


class _Window(NamedTuple):
    """The period in which a lasting fault is active.

    Attributes:
        origin: Where the fault comes from, such as "line 7" or "by hand".
        end: The first tick in which the fault is over, or infinity.
        ended_by: The line that would end the fault early, such as "RESUME 3".
        is_certain: False if the fault slows a leaving peer, which may have stopped by now.
    """

    fault: Action
    origin: str
    end: float
    ended_by: str
    is_certain: bool = True

    @property
    def is_fixed(self) -> bool:
        """Whether a conflicting new fault is an error, instead of replacing this one.

        This protects a fault that has an end tick, or its own command to end it, such as `RESUME`.
        """
        return self.is_certain and (self.end < inf or self.ended_by != "HEAL")


def _find_slowed_peer(fault: Action) -> int | None:
    return getattr(fault, "peer", None) if hasattr(fault, "pace") else None


class TimelineValidator:
    """Tracks which peers are down and which faults are active, to find contradictory lines.

    The argument `start` maps each of the initial peers to the tick in which it starts.

    Attributes:
        peers: The highest peer number so far.
        random_failures: Whether any peer may have crashed by now, for example at random.
        message_kinds: The kinds of messages that the peers can send, or None if any is possible.
        has_steps: Whether the peers can be crashed in the middle of a handler.
        may_crash: Whether an error in the peers' code can crash a peer, even a leaving one.
        leaves_at_once: Whether a peer counts as down from the tick of its LEAVE.
    """

    message_kinds: Sequence[str] | None = None
    has_steps = True
    may_crash = False
    leaves_at_once = False

    def __init__(self, peers: int, start: Callable[[int], int], random_failures: bool) -> None:
        self.peers = peers
        self.random_failures = random_failures
        self._first_peers = peers
        self._start = start
        # A peer that has "left" may still be leaving. A later crash makes it "failed or left".
        self._down: dict[int, tuple[Literal["failed", "left", "failed or left"], str]] = {}
        # The JOIN of these peers has had no effect if they were still leaving.
        self._rejoined: set[int] = set()
        self._windows: dict[Hashable, _Window] = {}  # Each slot holds one fault at a time.
        # For each peer or verb, the highest number of a line that changed it.
        self._changed_by: dict[str, int] = {}
        self._tick = 0
        self._origin = ""

    def copy(self) -> "TimelineValidator":
        """Return a validator in the same state, whose later actions do not affect this one."""
        other = copy(self)
        vars(other).update({name: copy(value) for name, value in vars(self).items()})
        return other

    def accept(
        self, action: Action, line: int, expect: Callable[["TimelineValidator"], None]
    ) -> None:
        """Validate and record the next action, by calling `expect(self)`. Call this in tick order.

        Raises `ScenarioError` if the action contradicts one at an earlier tick. The error is
        suppressed if that other action may be further down in the file than `line`, so that
        appending a line does not invalidate the lines above it.
        """
        self._tick = action.tick
        self._origin = f"line {line}" if line < INJECTED_LINE else "by hand"
        peer = getattr(action, "peer", getattr(action, "via", None))
        subject = action.verb().split()[0] if peer is None else f"peer {peer}"
        last_line = max(self._changed_by.get(subject, 0), self._changed_by.get("HEAL", 0))
        with suppress(ScenarioError) if last_line > line else nullcontext():
            expect(self)
        if not isinstance(action, ClientOperation):
            self._changed_by[subject] = max(self._changed_by.get(subject, 0), line)

    # --- peers ----------------------------------------------------------------------------------

    def require_running(self, peer: int) -> None:
        """Raise `ScenarioError` if `peer` is certainly down, or has not started yet."""
        start = self._start(peer) if peer <= self._first_peers else 0
        if self._tick < start:
            raise ScenarioError(
                f"peer {peer} only starts at tick {start}; choose that tick or a later one"
            )
        if peer not in self._down:
            return
        state, since = self._down[peer]
        if state == "left" and not self.leaves_at_once:
            return
        when = "at" if state == "failed" else "by"
        back = "JOIN" if state == "left" else "RESTART"
        raise ScenarioError(
            f"peer {peer} {state} {when} {since} and is still down at tick {self._tick}; add AT "
            f"<tick> {back} {peer} before this line, or choose another peer"
        )

    def require_member(self, peer: int, deed: str) -> None:
        """Raise `ScenarioError` if `peer` is not running, or has begun to leave.

        `deed` is what only a member can do, such as "coordinate an operation".
        """
        self.require_running(peer)
        if peer in self._down:
            _, since = self._down[peer]
            raise ScenarioError(
                f"peer {peer} began to leave at {since}, so it cannot {deed} at tick {self._tick}; "
                f"add AT <tick> JOIN {peer} after it has left, or choose another peer"
            )

    def mark_down(self, peer: int, state: Literal["failed", "left"]) -> None:
        """Record that `peer` fails or leaves. Raises `ScenarioError` if it is not running."""
        if state == "left":
            self.require_member(peer, "leave again")
        else:
            self.require_running(peer)
        since = f"tick {self._tick} ({self._origin})"
        self._down[peer] = "failed or left" if peer in self._down else state, since
        self._rejoined.discard(peer)
        if state == "failed" or self.leaves_at_once:
            self.end_faults(lambda fault: _find_slowed_peer(fault) == peer)
            return
        for slot, window in self._windows.items():
            if _find_slowed_peer(window.fault) == peer:
                self._windows[slot] = window._replace(is_certain=False)

    def mark_restarted(self, peer: int) -> None:
        """Record that `peer` restarts. Raises `ScenarioError` if it cannot have crashed."""
        state, since = self._down.pop(peer, (None, ""))
        if state == "left" and (self.leaves_at_once or not self.may_crash):
            raise ScenarioError(
                f"peer {peer} cannot restart, because it began to leave at {since} and did not "
                f"fail; once it has left, write AT <tick> JOIN {peer} instead"
            )
        if state is None and not self.random_failures:
            raise ScenarioError(
                f"peer {peer} has not failed by tick {self._tick}, so it cannot restart; add AT "
                f"<tick> FAIL {peer} before this line"
            )

    def require_failed(self, peer: int) -> None:
        """Raise `ScenarioError` unless `peer` has crashed, or may have crashed at random."""
        state, _ = self._down.get(peer, (None, ""))
        if state in ("failed", "failed or left") or self.random_failures:
            return
        advice = (
            f"add AT <tick> FAIL {peer} before this line, or use LEAVE {peer} if the peer is "
            "running"
        )
        if state == "left":
            advice = "remove this line, because the store does not wait for a peer that has left"
        raise ScenarioError(
            f"peer {peer} has not failed by tick {self._tick}, so it cannot be forgotten; {advice}"
        )

    def mark_joined(self, peer: int) -> None:
        """Record that `peer` joins.

        Raises `ScenarioError` unless the peer has left before or has the next unused number.
        """
        state = self._down.pop(peer, (None, ""))[0]
        if state == "failed":
            raise ScenarioError(
                f"peer {peer} cannot join, because it failed and did not leave; write AT "
                f"{self._tick} RESTART {peer} instead"
            )
        if state == "left" and not self.leaves_at_once:
            self._rejoined.add(peer)
        is_in_group = state is None and peer not in self._rejoined
        if is_in_group and peer != self.peers + 1:
            raise ScenarioError(
                f"peer {peer} is already in the group at tick {self._tick}; to add a new peer, "
                f"write AT {self._tick} JOIN {self.peers + 1}"
            )
        self.peers = max(self.peers, peer)

    # --- faults that last -----------------------------------------------------------------------

    def begin_fault(self, fault: Action, slot: Hashable, end: int | None, ended_by: str) -> None:
        """Record that a fault with a duration, such as a pause, begins.

        Args:
            slot: A key shared by faults that cannot be active together, or None. The new fault
                replaces an old fault with the same key.
            end: The fault's UNTIL tick, if it has one.
            ended_by: The line that would end the fault early, such as "RESUME 3".

        Raises:
            ScenarioError: If the old fault is still active and cannot be replaced, because it has
                an UNTIL tick or its own ending line, such as RESUME.
        """
        window = self._windows.get(slot)
        if window is not None and window.is_fixed and window.end > self._tick:
            last = "to the end of the run" if window.end == inf else f"until tick {window.end}"
            raise ScenarioError(
                f"the {window.fault.verb()} ({window.origin}) lasts {last}, so {fault.verb()} "
                f"cannot begin at tick {self._tick}; end the earlier fault with UNTIL "
                f"{self._tick}, or add AT {self._tick} {window.ended_by} before this line"
            )
        key = object() if slot is None else slot
        is_certain = _find_slowed_peer(fault) not in self._down
        until = inf if end is None else end
        self._windows[key] = _Window(fault, self._origin, until, ended_by, is_certain)

    def end_faults(self, which: Callable[[Action], bool]) -> bool:
        """End the active faults that match the predicate, and return whether there were any."""
        active = [
            (slot, window) for slot, window in self._windows.items() if window.end > self._tick
        ]
        self._windows = {slot: window for slot, window in active if not which(window.fault)}
        return len(self._windows) < len(active)
