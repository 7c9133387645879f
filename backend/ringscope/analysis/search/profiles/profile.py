"""The base class of the search profiles, and the profile of the built-in store."""

from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import AbstractContextManager, nullcontext
from typing import ClassVar

from ringscope.actions.action import Action
from ringscope.analysis.search.assignment import covers, is_course_store
from ringscope.analysis.search.required_faults import Need
from ringscope.analysis.search.values import RandBelow
from ringscope.analysis.why.scenario_comments import ViolationNotes, explain_violation
from ringscope.checking.audit.exemptions.table import STORE_EXEMPTIONS
from ringscope.checking.audit.violation import Violation
from ringscope.peers.python.branches.gaps import CodeCoverage
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError


class SearchProfile:
    """The failure search's settings for one kind of peer, such as Python nodes or C++.

    The search runs many generated scenarios, called *schedules*. A *swarm* schedule chooses its
    faults while it runs.

    Attributes:
        offered: The capabilities of the peers of `scenario`.
        unfit_classes: The kinds of faults that are tried only if the user names them.
        exemptions: The names of the situations in which these peers are not blamed for a violation.
        reports_late_lists: Whether member lists that recover after their deadline are a finding.
        is_unknown_code: Whether the peers run a user's code, which is examined in trial runs first.
        draws_timeouts: Whether timeouts are random, so that another seed may need fewer faults.
        crashes_within_steps: Whether a swarm schedule may crash a peer in the middle of a step.
        runs_in_any_group: Whether schedules may vary the number of peers and replicas.
        shrinks_group: Whether the search also tries smaller groups.
        breaks_on_hyphens: Whether comments in the result may wrap at hyphens, which splits names.
        head_start: How many swarm schedules to skip, so that a short search gets to later ones.
        run_cost: The relative cost of one run. Batch sizes and shrinking budgets are divided by it.
    """

    unfit_classes: ClassVar[Collection[str]] = ()
    exemptions: Collection[str] = ()
    reports_late_lists: ClassVar[bool] = False
    is_unknown_code: ClassVar[bool] = True
    draws_timeouts: ClassVar[bool] = False
    crashes_within_steps: ClassVar[bool] = False
    runs_in_any_group: ClassVar[bool] = False
    shrinks_group: ClassVar[bool] = True
    breaks_on_hyphens: ClassVar[bool] = True
    head_start: ClassVar[int] = 0
    run_cost: ClassVar[int] = 1

    def __init__(self, scenario: Scenario) -> None:
        self.scenario = scenario
        self.offered = scenario.capabilities

    # --- schedules ------------------------------------------------------------------------------

    def starting_point(self) -> Scenario:
        """Return the base scenario, to which the search adds random faults and clients."""
        return self.scenario

    def own_classes(self) -> Sequence[str]:
        """Return the names of the kinds of faults that this profile generates itself.

        If there are any, a search uses them instead of the default kinds.
        """
        return ()

    def own_schedule(self, faults: str, operations: int, randbelow: RandBelow) -> Scenario:
        """Generate a random scenario with the kind of faults `faults`. Subclasses implement it."""
        raise NotImplementedError

    def stretches(self) -> Sequence[int]:
        """Return the factors from which the search picks one to make faults last longer.

        A factor of 1 suits peers whose messages take one tick, and that replace a leader within 30
        ticks. The longer the scenario, the larger the factors, since its timeouts may be long too.
        """
        return range(1, max(1, self.scenario.ticks // 250) + 1)

    def liveness_interval(self) -> int:
        """Return n, so that one in n generated runs checks that the peers recover from faults.

        Such a run is expensive, because it must end with a long fault-free period.
        """
        return 9

    def watch_ticks(self, number: int) -> int:
        """Return how many ticks to keep checking the peers after they should have recovered.

        This catches peers that recover only briefly. `number` is the index of the generated run.
        """
        return 0

    def writes_after_recovery(self) -> bool:
        """Return whether a schedule ends with writes that check that the peers have recovered."""
        return False

    def may_limit_lost_state(self) -> bool:
        """Return whether most generated runs should crash only a few of the peers.

        This keeps the data checkable: no store can keep it if too many peers lose their state.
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
        """Return the node's Python source, or "" if the peers have none or it is unavailable."""
        return ""

    def probing(self) -> AbstractContextManager[None]:
        """Return a context manager that enables branch recording in the user's code."""
        return nullcontext()

    def code_coverage(self, taken: frozenset[int]) -> CodeCoverage:
        """Return the coverage of the user's code, given the branches `taken`. Empty by default."""
        return CodeCoverage()

    # --- the result of a search -----------------------------------------------------------------

    def advise_on_skipped(self, reason: str) -> str:
        """Return advice for the user if a check was skipped in some runs, or "" if there is none.

        `reason` says why it was skipped. For example, "outside" means that the run had a fault that
        the node is not written for.
        """
        return ""

    def advise_on_unchecked(self, name: str) -> str:
        """Return advice for the user if no run checked the property `name`. The default is ""."""
        return ""

    def advise_on_tolerance(self) -> str:
        """Return advice for the user if no run checked recovery with a peer down. Default: ""."""
        return ""

    # --- findings -------------------------------------------------------------------------------

    def require_checkable(self) -> None:
        """Raise `ScenarioError` if a mistake in the node's code prevents some check.

        An example is a misnamed invariant. A search calls this if it found no violation, so that
        such a node does not pass.
        """
        if fixes := self.offered.flawed_conditions:
            name = self.offered.name
            fix = " ".join(fixes.values())
            raise ScenarioError(f"no violation was found, but {name} has not passed. {fix}")

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that shrinking must keep, since the peers may rely on them."""
        return ()

    def may_shrink_to(self, variant: Scenario) -> bool:
        """Return whether `variant` may replace the scenario when a failing run is shrunk.

        A variant is refused if it demands something that the peers are not designed for. So a
        run of a student's store that is within the assignment has to stay within it.
        """
        is_within = is_course_store(self.scenario) and covers(self.scenario)
        return not is_within or covers(variant)

    def explain(self, seed: int, broken: Violation) -> ViolationNotes:
        """Rerun the scenario with `seed`, and explain how the violation `broken` came about."""
        return explain_violation(RunInputs.of(self.scenario, seed), broken.property)

    def needs(self, seed: int, broken: Violation) -> list[Need]:
        """Return the kinds of faults, such as message loss, that the violation `broken` needs.

        Each is paired with the assumption that the node could declare to forbid it.
        """
        return []

    def advise(self, seed: int, broken: Violation) -> Iterator[str]:
        """Yield notes on what variants of the run with `seed` show about its violation `broken`."""
        yield from ()

    def repeat_advice(self) -> str:
        """Return advice on how to make the user's code deterministic, or "" for built-in peers."""
        return ""


class StoreProfile(SearchProfile):
    """The failure search's settings for the built-in store.

    The generic fault generator ("swarm") is off by default, because the generators that were
    written for this store test it better.
    """

    unfit_classes = ("swarm",)
    exemptions = STORE_EXEMPTIONS
    reports_late_lists = True
    is_unknown_code = False
    runs_in_any_group = True
