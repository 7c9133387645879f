"""Adapt the failure search to a student's C++ solution."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.analysis.search import assignment
from ringscope.analysis.search.aimed import STORE_CLASSES
from ringscope.analysis.search.assignment import is_contended
from ringscope.analysis.search.profiles.profile import SearchProfile
from ringscope.analysis.search.profiles.python import RELIED_ON
from ringscope.analysis.search.values import RandBelow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker
from ringscope.analysis.why.scenario_comments import ViolationNotes
from ringscope.checking.audit.exemptions.course import CourseLimits
from ringscope.checking.audit.exemptions.table import CPP_EXEMPTIONS
from ringscope.checking.audit.violation import Violation
from ringscope.events import CopyStored, OperationEnded
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.faults.messages import (
    DropMessage,
    DropMessages,
    DuplicateMessage,
    DuplicateMessages,
)
from ringscope.simulation.faults.network import Cut, Drop, Duplicate
from ringscope.simulation.faults.peers import Crash, Fail
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.framework_limits import list_errors
from ringscope.support.phrasing import join_words

_LOSSES = (Drop, Cut, DropMessage, DropMessages)
_DUPLICATES = (Duplicate, DuplicateMessage, DuplicateMessages)
_BROKEN = "This breaks a requirement of the assignment"
_DEMANDS = {
    "code": "a crash ends the course's whole program",
    "replicas": "after a crash, stabilizationProtocol has to restore three replicas of each key",
    "consistency": "an operation's result has to match the data on a quorum of replicas",
    "progress": "an operation has to succeed while a quorum of its replicas is alive",
    "completeness": "each peer has to list all others, and to remove those that have crashed",
    "agreement": "each peer has to list all others, and to remove those that have crashed",
    "accuracy": "while no message is lost, no live peer may be removed",
}
_ALLOWED = (
    "The assignment allows this behaviour, and its tests do not notice it. In the assignment's "
    "design, values have no version numbers, so {}. To prevent this, store a version number with "
    "each value, keep the value with the higher version, and remember which keys were deleted."
)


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


# Decide whether a violation found in a student's C++ breaks a requirement of the assignment. The
# assignment's design stores values without version numbers. A replica cannot tell an old value from
# a new one, so the assignment permits some wrong answers.


def assess_finding(
    scenario: Scenario, seed: int, name: str, tick: int, exemption: str
) -> Iterator[str]:
    """Yield sentences that say whether a violation breaks a requirement of the assignment.

    For a wrong answer, the first sentences describe what the student's functions did.

    Args:
        name: The property that was violated at `tick`.
        exemption: A sentence that says why the student is not to blame, if that is already known.
    """
    calls, limits = _replay(scenario, seed, tick)
    faults = [action for action in scenario.timeline if isinstance(action, Fault)]
    if name == "consistency":
        yield from filter(None, [_describe_stale_copy(calls), _describe_answer(calls, tick)])

    untested = [fault for fault in faults if not isinstance(fault, (Fail, Crash, *_LOSSES))]
    if untested:
        yield from _describe_untested(untested)
    elif name != "consistency":
        yield exemption or f"{_BROKEN}: {_DEMANDS[name]}."
        if name in ("replicas", "completeness", "agreement"):
            yield (
                "If your code only needs more time, run the search on a scenario with a larger "
                "T_CLEANUP."
            )
    elif _is_mixed_up(scenario, calls):
        demand = "a read has to return a value that belongs to the requested key"
        yield exemption or f"{_BROKEN}: {demand}."
    else:
        yield _assess_wrong_answer(scenario, faults, limits)


def _replay(scenario: Scenario, seed: int, tick: int) -> tuple[Sequence[HandlerCall], CourseLimits]:
    """Run `scenario` up to `tick`, and return the handler calls and the limits that it reached."""
    tracker = HandlerTracker(range(scenario.first_client_tick, tick + 1))
    limits = CourseLimits(scenario)
    for computed in tracker.ticks(RunInputs.of(scenario, seed).rerun(checkpoints=False), tick + 1):
        for event in computed.events:
            limits.on_event(event)
    return tracker.calls(0, tick), limits


def _describe_untested(faults: Sequence[Fault]) -> Iterator[str]:
    """Yield sentences that say that the course's tests do not use these `faults`."""
    verbs = join_words(dict.fromkeys(fault.verb() for fault in faults))
    yield f"The assignment does not require your code to handle this: its tests do not use {verbs}."
    if any(isinstance(fault, _DUPLICATES) for fault in faults):
        yield (
            "If a message contains a pointer, a duplicate of the message may use memory that "
            "was already freed."
        )


def _assess_wrong_answer(scenario: Scenario, faults: Sequence[Fault], limits: CourseLimits) -> str:
    """Return sentences on whether the assignment's design permits a wrong answer in this run."""
    if any(isinstance(fault, _LOSSES) for fault in faults):
        return _ALLOWED.format("there is no way to recognise a replica that has missed a message")
    if limits.racing():
        return _ALLOWED.format(
            "re-replication can undo or miss an operation that runs at the same time"
        )
    if is_contended(scenario):
        return _ALLOWED.format("replicas may apply two concurrent operations in different orders")
    return f"{_BROKEN}: {_DEMANDS['consistency']}."


def _is_mixed_up(scenario: Scenario, calls: Sequence[HandlerCall]) -> bool:
    """Return whether an operation succeeded with a value that no client wrote to its key."""
    written = {
        (action.key, action.value)
        for action in scenario.timeline
        if isinstance(action, ClientOperation)
    }
    ends = (event for call in calls for event in call.events if isinstance(event, OperationEnded))
    return any(end.outcome == "success" and (end.key, end.value) not in written for end in ends)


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
