"""`SearchProfile`: all that the failure search does differently for some kind of peer."""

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
    """The faults, clients, excuses and advice for the peers of `scenario`.

    unfit_classes: the classes of faults that are tried only if they are named.
    excuses: the names of those in `excuses.table` that count for its peers.
    is_unknown_code: it may print, depend on chance or need its own group, so it is tried first.
    draws_timeouts: another seed may show the same violation with fewer faults.
    crashes_within_steps: the swarm also crashes its peers within a step.
    runs_in_any_group: schedules may vary the number of its peers and replicas.
    shrinks_group: a finding may have fewer peers than its schedule.
    breaks_on_hyphens: the comment of a finding may; not if it names commands and files.
    head_start: its runs are so slow that the swarm begins with the tactics of this later schedule.
    run_cost: shrinking plays so many times fewer variants, for the same reason.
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
        """Return the scenario that schedules add their faults and clients to."""
        return self.scenario

    def own_classes(self) -> Sequence[str]:
        """Return the classes of `own_schedule`, which take turns in place of the usual ones."""
        return ()

    def own_schedule(self, faults: str, operations: int, randbelow: RandBelow) -> Scenario:
        """Return the `starting_point` with faults of one of the `own_classes`, and clients."""
        raise NotImplementedError

    def stretches(self) -> Sequence[int]:
        """Return the factors, one for each swarm schedule, for durations that suit the usual pace.

        At that pace a message takes a tick, and a leader is replaced within 30.  The peers of a
        long scenario may have long timeouts.
        """
        return range(1, max(1, self.scenario.ticks // 250) + 1)

    def calm_period(self) -> int:
        """Return of how many swarm schedules one ends with a calm so long that liveness is due.

        That costs many ticks.
        """
        return 9

    def watch_ticks(self, number: int) -> int:
        """Return for how long swarm schedule `number` goes on after liveness is due in its calm.

        Only then can a condition show that it does not stay true.
        """
        return 0

    def writes_after_calm(self) -> bool:
        """Return whether clients also write at the end of a calm, to check progress."""
        return False

    def may_limit_lost_state(self) -> bool:
        """Return whether a schedule checks less if its crashes exceed `max_lost_peers`."""
        return False

    def crash(self, tick: int, peer: int) -> Fail:
        """Return the line with which a schedule crashes a peer."""
        return Fail(tick, peer)

    def fit_clients(self, actions: Iterable[Action]) -> Iterable[Action]:
        """Return `actions` with clients that behave as the peers may expect."""
        return actions

    def handlers(self) -> Sequence[str]:
        """Return the names of the user's functions that a search should reach."""
        return ()

    def message_kinds(self) -> Sequence[str]:
        """Return the kinds of messages that a search should reach."""
        return self.offered.messages or ()

    def source(self) -> str:
        """Return the Python text in which roles are assigned; empty: there is none."""
        return ""

    def probing(self) -> AbstractContextManager[None]:
        """Return a context in which hosts can record the branches of the user's code."""
        return nullcontext()

    def code_coverage(self, taken: frozenset[int]) -> CodeCoverage:
        """Return what the branches `taken` leave out of the user's code."""
        return CodeCoverage()

    # --- the result of a search -----------------------------------------------------------------

    def listed_properties(self) -> Collection[str]:
        """Return the properties that the peers' author has named; a search has to check each."""
        return ()

    def advise_on_skipped(self, reason: str) -> str:
        """Return what to declare so that schedules count which do not for `reason`, or ""."""
        return ""

    def advise_on_unchecked(self, name: str) -> str:
        """Return what to declare for a property that no schedule has checked, or ""."""
        return ""

    def advise_on_tolerance(self) -> str:
        """Return what to declare so that liveness is due while a peer is down, or ""."""
        return ""

    # --- findings -------------------------------------------------------------------------------

    def check_judged(self) -> None:
        """Raise `ScenarioError` if a search without a violation is no pass, since a claim or a
        member list cannot be judged.
        """
        if cures := self.offered.flawed_claims:
            name, cure = self.offered.name, " ".join(cures.values())
            raise ScenarioError(f"nothing was found, but {name} has not passed. {cure}")

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that shrinking must keep, since the peers may rely on them."""
        return ()

    def may_shrink_to(self, variant: Scenario) -> bool:
        """Return whether `variant` asks no more of the peers than the scenario does."""
        return True

    def explain(self, seed: int, broken: Violation) -> Remarks:
        """Return how a run of the scenario came to violate a property."""
        return explain_violation(RunInputs.of(self.scenario, seed), broken.property)

    def needs(self, seed: int, broken: Violation) -> list[Need]:
        """Return what happens in a finding that the peers' author could rule out."""
        return []

    def advise(self, seed: int, broken: Violation) -> Iterator[str]:
        """Yield what in a finding the peers may not be written for."""
        yield from ()

    def repeat_advice(self) -> str:
        """Return how the peers' author makes their runs repeat; empty: they are no user's."""
        return ""
