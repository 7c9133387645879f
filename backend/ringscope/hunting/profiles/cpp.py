"""Adapt the failure search to a student's C++ solution."""

from collections.abc import Collection, Iterable, Sequence

from ringscope.actions.action import Action
from ringscope.hunting import assignment
from ringscope.hunting.aimed import STORE_CLASSES
from ringscope.hunting.cpp_requirements import assess_finding
from ringscope.hunting.profiles.profile import SearchProfile
from ringscope.hunting.profiles.python import RELIED_ON
from ringscope.hunting.values import RandBelow
from ringscope.scenario import Scenario
from ringscope.tolerance.excuses.table import CPP_EXEMPTIONS
from ringscope.tolerance.violation import Violation
from ringscope.why.remarks import ViolationNotes


class CppProfile(SearchProfile):
    """The failure search's settings for a student's C++. By default they follow the assignment."""

    unfit_classes = (*STORE_CLASSES, "swarm")
    exemptions = CPP_EXEMPTIONS
    # The course's template has no replicas with fewer than three peers, which would be another bug.
    shrinks_group = False
    breaks_on_hyphens = False

    def starting_point(self) -> Scenario:
        """Return the scenario to add faults to. A default example timeline is removed from it."""
        return assignment.without_example(self.scenario)

    def own_classes(self) -> Sequence[str]:
        """Return the fault classes that the course's assignment covers."""
        return assignment.course_classes(self.scenario)

    def own_schedule(self, faults: str, operations: int, randbelow: RandBelow) -> Scenario:
        """Return a random scenario like the course's tests, with the kind of faults `faults`."""
        return assignment.course_schedule(self.starting_point(), faults, operations, randbelow)

    def fit_clients(self, actions: Iterable[Action]) -> Iterable[Action]:
        """Drop operations on a key that is still busy, and turn repeated creates into updates."""
        return assignment.one_at_a_time(actions, self.scenario)

    def message_kinds(self) -> Sequence[str]:
        """Return the kinds of messages that the membership protocol and the store can send.

        The placeholder kinds that stand for unrecognised messages are left out.
        """
        return [*self.offered.gossip[:-1], *super().message_kinds()[:-1]]

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that the student's code may rely on, which shrinking must keep."""
        return (*RELIED_ON, "operation_timeout")

    def may_shrink_to(self, variant: Scenario) -> bool:
        """Return False if `variant` introduces concurrent operations on the same key."""
        return not assignment.is_contended(variant) or assignment.is_contended(self.scenario)

    def explain(self, seed: int, broken: Violation) -> ViolationNotes:
        """Explain what the student's functions did, and whether that breaks the assignment."""
        assessment = assess_finding(
            self.scenario, seed, broken.property, broken.tick, broken.excuse
        )
        notes = super().explain(seed, broken)
        # For a wrong answer, `assess_finding` names the functions itself.
        steps = () if broken.property == "consistency" else notes.steps
        return ViolationNotes(notes.headline, steps, list(assessment))

    def repeat_advice(self) -> str:
        """Return advice on how to make C++ code deterministic."""
        return "initialise every variable, and do not read the clock or freed memory"
