"""The base class for everything that the failure search does differently for each kind of peer."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import ClassVar

from ringscope.actions.action import Action
from ringscope.faults.peers import Fail
from ringscope.hunting.needs import Need
from ringscope.hunting.values import RandBelow
from ringscope.hunting.violation import Violation
from ringscope.nodes.branches.gaps import CodeCoverage
from ringscope.scenario import Scenario, ScenarioError
from ringscope.simulation.inputs import RunInputs
from ringscope.why.remarks import Remarks, explain_violation


class SearchProfile:
    """Chooses the faults, clients, exemptions and advice of a search for one kind of peer.

    Attributes:
        offered: The capabilities of the peers of `scenario`.
        unfit_classes: The fault classes that are tried only if the user names them.
        excuses: The names of the exemptions in `excuses.table` that apply to these peers.
        is_unknown_code: Whether the peers run a user's code. Such code may print, be
            nondeterministic or need a certain group size, so the search makes trial runs first.
        draws_timeouts: Whether the peers draw random timeouts, so that another seed may show the
            same violation with fewer faults.
        crashes_within_steps: Whether the swarm may crash a peer in the middle of a step.
        runs_in_any_group: Whether schedules may vary the number of peers and replicas.
        shrinks_group: Whether the search tries smaller groups, in the swarm and in shrinking.
        breaks_on_hyphens: Whether a finding's comments may wrap at hyphens. It is False if they
            contain names of commands and files.
        head_start: An offset for the numbers of swarm schedules. Slow peers get few schedules, so
            they start with the tactics that normally come later.
        run_cost: The relative cost of one run. Batch sizes and shrinking budgets are divided by it.
    """

    unfit_classes: ClassVar[Collection[str]] = ()
    excuses: Collection[str] = ()
    is_unknown_code: ClassVar[bool] = True
    draws_timeouts: ClassVar[bool] = False
    crashes_within_steps: ClassVar[bool] = False
    runs_in_any_group: ClassVar[bool] = False
    shrinks_group: ClassVar[bool] = True
    breaks_on_hyphens: ClassVar[bool] = True
    head_start: ClassVar[int] = 0
    run_cost: ClassVar[int] = 1

    def __init__(self, scenario: Scenario) -> None:
        self.scenario, self.offered = scenario, scenario.capabilities

    # --- schedules ------------------------------------------------------------------------------

    def starting_point(self) -> Scenario:
        """Return the base scenario, to which each schedule adds its faults and clients."""
        return self.scenario

    def own_classes(self) -> Sequence[str]:
        """Return the names of the fault classes that `own_schedule` generates for these peers.

        If there are any, a search uses them instead of the default fault classes.
        """
        return ()

    def own_schedule(self, faults: str, operations: int, randbelow: RandBelow) -> Scenario:
        """Generate a random scenario for `faults`, which is one of the classes in `own_classes`."""
        raise NotImplementedError

    def stretches(self) -> Sequence[int]:
        """Return factors for scaling the durations of faults. Each swarm schedule picks one.

        A factor of 1 suits peers whose messages take one tick, and that replace a leader within 30
        ticks. A long scenario gets larger factors too, because its peers may have long timeouts.
        """
        return range(1, max(1, self.scenario.ticks // 250) + 1)

    def liveness_interval(self) -> int:
        """Return how often a swarm schedule checks liveness. For example, 9 means every ninth.

        Such a schedule must end with a long fault-free period, which costs many ticks.
        """
        return 9

    def watch_ticks(self, number: int) -> int:
        """Return how many extra ticks schedule `number` runs after the deadline for recovery.

        These ticks can reveal a liveness condition that becomes true but does not stay true.
        """
        return 0

    def writes_after_recovery(self) -> bool:
        """Return whether a schedule ends with writes that check that the peers have recovered."""
        return False

    def may_limit_lost_state(self) -> bool:
        """Return whether most schedules should crash only a few different peers.

        Consistency and durability are not checked once too many peers have lost their state.
        `max_lost_peers` gives the limit.
        """
        return False

    def crash(self, tick: int, peer: int) -> Fail:
        """Return the fault that schedules use to crash `peer` at `tick`."""
        return Fail(tick, peer)

    def fit_clients(self, actions: Iterable[Action]) -> Iterable[Action]:
        """Return `actions`, with client operations adjusted to what these peers can handle."""
        return actions

    def handlers(self) -> Sequence[str]:
        """Return the names of the user's handlers that the coverage report expects to be called."""
        return ()

    def message_kinds(self) -> Sequence[str]:
        """Return the kinds of messages that the peers can send, for faults and for coverage."""
        return self.offered.messages or ()

    def source(self) -> str:
        """Return the node's Python source, or "". Coverage scans it for roles such as "leader"."""
        return ""

    def probing(self) -> AbstractContextManager[None]:
        """Return a context manager that enables branch recording in the user's code."""
        return nullcontext()

    def code_coverage(self, taken: frozenset[int]) -> CodeCoverage:
        """Return the line and condition coverage of the user's code, given the branches `taken`."""
        return CodeCoverage()

    # --- the result of a search -----------------------------------------------------------------

    def listed_properties(self) -> Collection[str]:
        """Return the properties that the node's author declared. A search must check them all."""
        return ()

    def advise_on_skipped(self, reason: str) -> str:
        """Return advice on how to get more schedules checked, or "".

        `reason` names why a property was not checked in some schedules, such as "outside" for a run
        outside the node's assumptions.
        """
        return ""

    def advise_on_unchecked(self, name: str) -> str:
        """Return advice for the author if no schedule has checked the property `name`, or ""."""
        return ""

    def advise_on_tolerance(self) -> str:
        """Return advice on how to get liveness checked while a peer is down, or ""."""
        return ""

    # --- findings -------------------------------------------------------------------------------

    def check_judged(self) -> None:
        """Raise `ScenarioError` if a mistake in the node's code prevents some check.

        An example is a misnamed invariant. A search calls this if it found no violation, so that
        such a node does not pass.
        """
        if fixes := self.offered.flawed_claims:
            name, fix = self.offered.name, " ".join(fixes.values())
            raise ScenarioError(f"nothing was found, but {name} has not passed. {fix}")

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that shrinking must keep, since the peers may rely on them."""
        return ()

    def may_shrink_to(self, variant: Scenario) -> bool:
        """Return whether `variant` may replace the scenario when a failing run is shrunk.

        A variant is refused if it demands something that the peers are not designed for.
        """
        return True

    def explain(self, seed: int, broken: Violation) -> Remarks:
        """Rerun the scenario with `seed`, and explain how the violation `broken` came about."""
        return explain_violation(RunInputs.of(self.scenario, seed), broken.property)

    def needs(self, seed: int, broken: Violation) -> list[Need]:
        """Return the kinds of faults, such as message loss, that the violation `broken` needs.

        Each is paired with the assumption that the node could declare to forbid it.
        """
        return []

    def advise(self, seed: int, broken: Violation) -> Iterator[str]:
        """Yield notes for the user if `broken` may stem from a case the peers need not handle."""
        yield from ()

    def repeat_advice(self) -> str:
        """Return advice on how to make the user's code deterministic, or "" for built-in peers."""
        return ""
