"""Adapt the failure search to a user's Python program that uses sockets and threads."""

from collections.abc import Collection, Iterable, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import TYPE_CHECKING, cast

from ringscope.actions.action import Action
from ringscope.analysis.search.profiles.python import RELIED_ON, PythonProfile, passes_property
from ringscope.analysis.search.required_faults import POWER_CUT, Need
from ringscope.checking.audit.violation import Violation
from ringscope.simulation.faults.peers import Fail, Join, Kill

if TYPE_CHECKING:
    from ringscope.peers.programs.code import ProgramCode

#: The number of ticks in which typical peers detect a crash. It corresponds to a time scale of 1.
_USUAL_TICKS = 30


class ProgramProfile(PythonProfile):
    """The search profile for an ordinary Python program.

    The search does not try smaller groups, because a program may hard-code all peer addresses.
    """

    shrinks_group = draws_timeouts = crashes_within_steps = False
    head_start = 250
    run_cost = 8

    @property
    def _program(self) -> "ProgramCode":
        return cast("ProgramCode", self.scenario.code)

    @property
    def _can_kill(self) -> bool:
        """Whether the fault `KILL` is available. A client operation named "kill" hides it."""
        return "kill" not in self._program.operations

    def crash(self, tick: int, peer: int) -> Fail:
        """Return either a process kill (`Kill`) or a power cut (`Fail`) of `peer` at `tick`.

        Each occurs about half of the time. If the program has a client operation named "kill",
        `KILL` in a scenario means that operation, so only power cuts are used.
        """
        return Kill(tick, peer) if self._can_kill and (tick + peer) % 2 else Fail(tick, peer)

    def fit_clients(self, actions: Iterable[Action]) -> Iterable[Action]:
        """Return `actions` without joins, and without actions on peers beyond the initial group."""
        size = self.scenario.peers
        known = (action for action in actions if max(action.peers, default=0) <= size)
        return (action for action in known if not isinstance(action, Join))

    def stretches(self) -> Sequence[int]:
        """Return factors for scaling the durations of faults to the program's timeouts.

        They are based on how long the program took to detect a crash in a trial run. A fault has to
        last longer than the timeouts that it is meant to trigger.
        """
        pace = self._program.pace
        usual = max(1, round((pace.detected or pace.settled or 0) / _USUAL_TICKS))
        return usual, 2 * usual, 3 * usual

    def liveness_interval(self) -> int:
        """Return n, so that one in n generated runs checks that the peers recover from faults.

        It is 1 for a program with a member list, since most of its bugs show only in that check.
        """
        return 1 if self.offered.has_member_lists else super().liveness_interval()

    def handlers(self) -> Sequence[str]:
        """Return no handler names, because a program has threads instead of handlers."""
        return ()

    def message_kinds(self) -> Sequence[str]:
        """Return the kinds of packets that the program sent when it was first run, as a test."""
        return self._program.pace.kinds

    def probing(self) -> AbstractContextManager[None]:
        """Return a context manager that records no branches, as programs run in other processes."""
        return nullcontext()

    def needs(self, seed: int, broken: Violation) -> list[Need]:
        """Return the kinds of faults, such as message loss, that the violation `broken` needs.

        They may include a power cut, if the violation disappears when only processes are killed.
        """
        needs = super().needs(seed, broken)
        lines = self.scenario.timeline
        kills = tuple(
            Kill(action.tick, action.peer) if type(action) is Fail else action for action in lines
        )
        may_matter = self._can_kill and kills != lines and self.offered.assumptions.power_cuts
        if may_matter and passes_property(self.scenario.with_(timeline=kills), seed, broken):
            needs.append(Need("power_cuts", value=False, noun=POWER_CUT, is_dropped=False))
        return needs

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that shrinking must keep, including the program's timing settings."""
        return *RELIED_ON, "operation_timeout", "starts_per_tick"

    def repeat_advice(self) -> str:
        """Return advice on how to make a program deterministic."""
        from ringscope.peers.programs.incarnation import (
            REPEAT_ADVICE,  # Only programs need this import.
        )

        return REPEAT_ADVICE
