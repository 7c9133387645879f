"""The search profile for a node that a user has written as a Python class."""

from collections.abc import Collection, Iterator, Sequence
from contextlib import AbstractContextManager, suppress
from types import SimpleNamespace
from typing import cast

from ringscope.actions.param_types import MAX_TICKS
from ringscope.analysis.search.aimed import STORE_CLASSES
from ringscope.analysis.search.profiles.profile import SearchProfile
from ringscope.analysis.search.required_faults import Need, needs_of
from ringscope.checking.audit.exemptions.table import (
    LOST_STATE,
    OUTSIDE,
    STORE_PROPERTIES,
    exemptions_of,
)
from ringscope.checking.audit.lost_state import crash_loses_state, max_lost_peers
from ringscope.checking.audit.violation import Violation
from ringscope.checking.properties import judge_run
from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.events import AnyEvent, OperationEnded
from ringscope.peers.python.branches.gaps import CodeCoverage, code_coverage
from ringscope.peers.python.branches.recorder import probing
from ringscope.peers.python.loading.code import NodeCode
from ringscope.simulation.examination import ADVICE
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.peers import Restart
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario, ScenarioError
from ringscope.simulation.scenario.with_node import scenario_of
from ringscope.support.phrasing import join_words
from ringscope.workloads.workload import Convergent

#: The settings that shrinking must keep, because a user's code may depend on their values.
RELIED_ON = (
    "node", "membership", "t_fail", "t_cleanup", "replicas", "read_quorum", "write_quorum",
)  # fmt: skip
#: After a timeout, the run is repeated with this multiple of the timeout, to see if an answer
#: comes.
_TIMEOUT_FACTOR = 20
#: The properties that have to stay true, besides the node's own liveness conditions.
_LASTING = frozenset({"completeness", "agreement", "replicas", "convergence"})
#: The limit on `watch_ticks`, unless twice the recovery time is longer.
_MAX_WATCH_TICKS = 300


class PythonProfile(SearchProfile):
    """The failure search's settings for a node that a user has written as a Python class.

    The protocol is unknown, so most faults are timed during the run, from what the nodes do.
    """

    unfit_classes = STORE_CLASSES
    draws_timeouts = crashes_within_steps = True

    def __init__(self, scenario: Scenario) -> None:
        super().__init__(scenario)
        self.exemptions = exemptions_of(scenario)

    @property
    def _code(self) -> NodeCode:
        return cast(NodeCode, self.scenario.code)

    def liveness_interval(self) -> int:
        """Return n, so that one in n generated runs checks that the peers recover from faults.

        It is smaller for nodes with liveness conditions or a `Convergent` workload.
        """
        if (workload := self.offered.workload) and issubclass(workload.cls, Convergent):
            return 1
        return 3 if self.offered.eventualities else super().liveness_interval()

    def watch_ticks(self, number: int) -> int:
        """Return how many ticks to keep checking the peers after they should have recovered.

        This catches peers that recover only briefly. `number` is the index of the generated run.
        One in three runs that check recovery gets more ticks. It is 0 if nothing has to stay true.
        """
        scenario = self.scenario
        has_conditions = bool(self.offered.eventualities)
        if not has_conditions and _LASTING.isdisjoint(self.offered.properties or ()):
            return 0
        # The recovery time starts only after the last operation has timed out.
        least = recovery_ticks(scenario) + scenario.operation_timeout + 2
        if number % (3 * self.liveness_interval()) == 0:
            return max(2 * least, min(scenario.ticks, _MAX_WATCH_TICKS))
        return least if has_conditions else 0

    def writes_after_recovery(self) -> bool:
        """Return whether generated runs end with writes that check that the peers have recovered.

        This is True if the node has the property "progress" and its operations do not block. The
        timeout of a blocking operation would prove nothing.
        """
        may_wait = self.offered.may_block or self.offered.waiting
        return "progress" in (self.offered.properties or ()) and not may_wait

    def may_limit_lost_state(self) -> bool:
        """Return whether most generated runs should crash only a few of the peers.

        This is True if the node promises consistency or durability, but keeps its data in memory.
        """
        has_data = not set(STORE_PROPERTIES).isdisjoint(self.offered.properties or ())
        return has_data and crash_loses_state(self.scenario)

    def advise_on_skipped(self, reason: str) -> str:
        """Return advice on how to get more schedules checked, or "".

        `reason` names why a property was not checked in some schedules, such as "outside" for a run
        outside the node's assumptions.
        """
        scenario = self.scenario
        assumed = self.scenario.assumptions
        if reason == OUTSIDE:
            return (
                "Remove the scenario lines that break the assumption, or switch off the "
                "assumption with ALLOW."
            )
        if reason == LOST_STATE:
            most = max_lost_peers(scenario, scenario.peers)
            setting = "tolerates" if assumed.crashes is None else "crashes"
            if most < scenario.peers - 1:
                more = f"; to raise the limit, increase the value of `{setting}`"
            else:
                more = ""
            return f"The limit is {most} of {scenario.peers} peers{more}."
        missing = [name for name in ("loss", "delay", "skew") if name not in assumed.declared]
        if reason == "silence" and missing and scenario.membership == "NODE":
            names = join_words(["loss=False" if name == "loss" else name for name in missing])
            return f"To check every removal, declare {names} in the node's attribute `assumes`."
        return ""

    def advise_on_unchecked(self, name: str) -> str:
        """Return advice to stop declaring the property `name`, which no schedule has checked.

        Returns "" if `name` is not one of the node's properties.
        """
        if name not in (self.offered.properties or ()):
            return ""
        advice = (
            "If the node does not guarantee this property, write properties = [...] in the node's "
            "class, and list only the other properties."
        )
        if name in ("replicas", "durability", "convergence"):
            return f"Ringscope sees only the copies in self.store. {advice}"
        return advice

    def advise_on_tolerance(self) -> str:
        """Return advice to set `Node.tolerates`, the number of peers that may stay down.

        Returns "" if the node already sets it, or if no peer may crash.
        """
        scenario = self.scenario
        may_crash = scenario.assumptions.most_crashed(scenario.peers) and scenario.peers > 1
        if self.offered.recovery.tolerates or not may_crash:
            return ""
        return "If this property has to hold while a peer is down, declare tolerates = 1."

    def may_shrink_to(self, variant: Scenario) -> bool:
        """Return False if `variant` removes a peer that the node assumes to be `reliable`.

        The node's code may refer to that peer by its number.
        """
        needed = max(variant.assumptions.reliable, default=0)
        return variant.peers >= min(needed, self.scenario.peers) and super().may_shrink_to(variant)

    def handlers(self) -> Sequence[str]:
        """Return the names of the node's handlers for messages, operations and group changes."""
        optional = [name for name in ("leave", "members_changed") if name in self._code.members]
        of_messages = [f"on_{kind}" for kind in self.message_kinds()]
        return [*of_messages, *self._code.operations, *optional]

    def source(self) -> str:
        """Return the node's source code, or "" if it is not available."""
        return self._code.source or ""

    def probing(self) -> AbstractContextManager[None]:
        """Return a context manager that enables branch recording in the node's code."""
        return probing(self._code)

    def code_coverage(self, taken: frozenset[int]) -> CodeCoverage:
        """Return the node's line and condition coverage, given the ids of the branches taken."""
        return code_coverage(self._code, taken) if taken else CodeCoverage()

    def kept_settings(self, broken: Violation) -> Collection[str]:
        """Return the settings that must not change when a failing scenario is simplified.

        The node may rely on them. If `broken` is about "progress", the operation timeout is kept.
        """
        return (*RELIED_ON, "operation_timeout") if broken.property == "progress" else RELIED_ON

    def needs(self, seed: int, broken: Violation) -> list[Need]:
        """Return what the violation `broken` needs in order to occur, such as message loss.

        Besides kinds of faults, this can be a small group, such as "a group of fewer than 3".
        """
        return needs_of(self.scenario, seed, broken.tick) or list(self._needs_size(seed, broken))

    def advise(self, seed: int, broken: Violation) -> Iterator[str]:
        """Yield notes if the violation may be due to a lost disk or to a short client timeout."""
        if self.offered.relies_on_disk:
            yield from self._advise_on_disk(seed, broken)
        if broken.property == "progress" and broken.kind not in ("waiting-client", "wrong-answer"):
            yield from self._advise_on_timeout(seed, broken)

    def repeat_advice(self) -> str:
        """Return advice on how to make a Python node deterministic."""
        return ADVICE

    def _advise_on_disk(self, seed: int, broken: Violation) -> Iterator[str]:
        timeline = self.scenario.timeline
        kept = tuple(
            action.replace(keep=True) if type(action) is Restart else action for action in timeline
        )
        if kept != timeline and passes_property(self.scenario.with_(timeline=kept), seed, broken):
            yield (
                "In this run, a peer restarts without its disk. If the peer restarts with KEEP, "
                "the violation does not occur."
            )

    def _advise_on_timeout(self, seed: int, broken: Violation) -> Iterator[str]:
        scenario = self.scenario
        timeout = self.scenario.operation_timeout
        longer = min(_TIMEOUT_FACTOR * timeout, MAX_TICKS)
        patient = scenario.with_(
            operation_timeout=longer, ticks=min(scenario.ticks + longer, MAX_TICKS)
        )
        events: list[AnyEvent] = []
        RunInputs.of(patient, seed).run([SimpleNamespace(on_event=events.append)])
        related = [
            event for event in events if getattr(event, "transaction", None) == broken.transaction
        ]
        ends = [event for event in related if isinstance(event, OperationEnded)]
        if ends and ends[0].outcome in ("success", "failure"):
            took = ends[0].tick - related[0].tick
            yield (
                f"The answer would have come after {took} ticks, but a client waits only "
                f"{timeout} ticks. If the protocol needs that much time, add this line to its "
                "scenario:"
            )
            yield f"OPERATION_TIMEOUT: {2 * took}"
        elif any(isinstance(action, Fault) for action in scenario.timeline):
            others = [name for name in self.offered.properties or () if name != "progress"]
            yield (
                f"If the node does not have to recover from this, write properties = {others} in "
                "its class."
            )

    def _needs_size(self, seed: int, broken: Violation) -> Iterator[Need]:
        """Yield "a group of fewer than n" as the cause, if `broken` goes away with n peers.

        This is tested only for a run that has no faults and at most two peers.
        """
        scenario = self.scenario
        has_faults = any(isinstance(action, Fault) for action in scenario.timeline)
        if has_faults or "peers" in self.offered.assumptions.declared:
            return
        with suppress(ScenarioError):
            current = scenario.peers
            usual = scenario_of(self._code).peers
            if current >= min(usual, 3):
                return
            for size in (*range(current + 1, min(usual, 6)), usual):
                if passes_property(scenario.with_(peers=size), seed, broken):
                    noun = f"a group of fewer than {size} peers"
                    yield Need("peers", (size, None), noun, is_dropped=False)
                    return


def passes_property(scenario: Scenario, seed: int, broken: Violation) -> bool:
    """Return whether the property that `broken` is about holds in a run of `scenario`.

    A property that had nothing to check counts as holding. An undecided one does not.
    """
    verdicts = (verdict for verdict in judge_run(scenario, seed) if verdict.name == broken.property)
    return any(verdict.standing == "holds" or verdict.is_unchecked for verdict in verdicts)
