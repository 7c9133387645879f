"""Adapt the failure search to a student's C++ solution."""

import re
from collections.abc import Collection, Iterable, Sequence

from ringscope.actions.action import Action
from ringscope.analysis.search import assignment
from ringscope.analysis.search.aimed import STORE_CLASSES
from ringscope.analysis.search.profiles.profile import SearchProfile
from ringscope.analysis.search.profiles.python import RELIED_ON
from ringscope.analysis.search.values import RandBelow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker
from ringscope.analysis.why.scenario_comments import ViolationNotes
from ringscope.checking.audit.exemptions.table import CPP_EXEMPTIONS
from ringscope.checking.audit.violation import Violation
from ringscope.events import CopyStored, OperationEnded
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.framework_limits import list_errors


class CppProfile(SearchProfile):
    """The failure search's settings for a student's C++. By default they follow the assignment."""

    unfit_classes = (*STORE_CLASSES, "swarm")
    exemptions = CPP_EXEMPTIONS
    # The course's template has no replicas with fewer than three peers, which would be another bug.
    shrinks_group = False
    breaks_on_hyphens = False

    def starting_point(self) -> Scenario:
        """Return the scenario to add faults to. A default example timeline is removed from it."""
        scenario = self.scenario
        assert scenario.code is not None
        lines = re.findall(r"^AT .*", scenario.code.scenario or "", re.MULTILINE)
        is_example = lines == list(map(str, scenario.timeline))
        return scenario.with_(timeline=[]) if is_example else scenario

    def own_classes(self) -> Sequence[str]:
        """Return the fault classes that the course's assignment covers."""
        # The search uses them in turn, so a class that is listed twice is used twice as often.
        if self.offered.has_clients:
            return "none", "crash", "crash", "loss"
        return "crash", "loss"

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
        """Return False if `variant` introduces concurrent operations on the same key.

        Nor may it exceed the framework's limits, as by dropping the delete between two creates.
        """
        if len(list_errors(variant)) > len(list_errors(self.scenario)):
            return False
        if assignment.is_contended(variant) and not assignment.is_contended(self.scenario):
            return False
        return super().may_shrink_to(variant)

    def explain(self, seed: int, broken: Violation) -> ViolationNotes:
        """Explain the violation. For a wrong answer, say what the student's functions did."""
        notes = super().explain(seed, broken)
        if broken.property != "consistency":
            return notes
        tick = broken.tick
        tracker = HandlerTracker(range(self.scenario.first_client_tick, tick + 1))
        rerun = RunInputs.of(self.scenario, seed).rerun(checkpoints=False)
        for _ in tracker.ticks(rerun, tick + 1):
            pass
        calls = tracker.calls(0, tick)
        sentences = [_describe_stale_copy(calls), _describe_answer(calls, tick)]
        return ViolationNotes(notes.headline, (), list(filter(None, sentences)))

    def repeat_advice(self) -> str:
        """Return advice on how to make C++ code deterministic."""
        return "initialise every variable, and do not read the clock or freed memory"


def _describe_stale_copy(calls: Sequence[HandlerCall]) -> str:
    """Describe the last of `calls` in which stabilisation stored an outdated copy, or return ""."""
    stored = [
        (call, event) for call in calls for event in call.events if isinstance(event, CopyStored)
    ]
    newest = {
        copy.key: copy.version for _, copy in sorted(stored, key=lambda pair: pair[1].version)
    }
    for call, copy in reversed(stored):
        if copy.cause == "stabilisation" and copy.version < newest[copy.key] and call.cause:
            sent = call.cause
            return (
                f"At tick {sent.sender.tick}, peer {sent.sender.peer} sent {sent.content.text()} "
                f"to peer {call.peer}. At tick {call.tick}, in {call.name}, peer {call.peer} "
                f"stored the old value '{copy.value}', which the write at tick "
                f"{newest[copy.key][0]} should have replaced."
            )
    return ""


def _describe_answer(calls: Sequence[HandlerCall], tick: int) -> str:
    """Describe which handler call gave the last answer to a client in `tick`, or return ""."""
    for call in reversed(calls):
        if call.tick == tick and any(isinstance(event, OperationEnded) for event in call.events):
            text = f"Peer {call.peer} logged its result in {call.name}"
            if call.handled is None:
                return f"{text}, but not while handling a particular message."
            return f"{text}, while handling {call.handled[2].text()} from peer {call.handled[0]}."
    return ""
