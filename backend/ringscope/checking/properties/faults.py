"""Report the faults that never took effect and the operations that never began.

If there are any, the run has not tested what the scenario's author intended.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from ringscope.actions.action import Action
from ringscope.actions.operations import ClientOperation
from ringscope.checking.properties.property import Disturbances, Verdict, unchecked
from ringscope.events import ActionRejected
from ringscope.simulation.faults.fault import Fault, SpeedFault
from ringscope.simulation.faults.messages import MessageFault
from ringscope.simulation.faults.network import Heal, HealOnly
from ringscope.simulation.faults.peers import Churn, Skew
from ringscope.simulation.faults.steps import StepCrash
from ringscope.simulation.scenario import Scenario
from ringscope.simulation.scenario.course_driver import course_timeline
from ringscope.support.phrasing import join_words, pluralize

#: The name of the verdict. It is not a property: it is only added at the end of an affected run.
NAME = "faults"
RULE = "Each fault and operation of the run takes effect."
#: The maximum number of reasons in the verdict, and of scenario lines quoted for each reason.
_MAX_LISTED = 6
_TOO_FEW_TICKS = (
    "This run ends before the tick at which the course's test starts this fault. Increase TICKS."
)
_NOTHING_TO_HEAL = (
    "This line found no active fault to end. To bring back a crashed peer, use RESTART."
)


def check_faults(
    run: Disturbances, rejected: Sequence[ActionRejected], seed: int
) -> Verdict | None:
    """Return a verdict that lists the faults and operations that had no effect, or None.

    `rejected` has the actions that the simulation refused. `seed` is the run's seed.
    """
    by_reason: dict[str, list[Action]] = defaultdict(list)
    for fault, reason in _misses(run, rejected, seed):
        by_reason[reason].append(fault)
    if not by_reason:
        return None
    parts = [f"{_name(actions)}. {why}" for why, actions in by_reason.items()]
    unlisted = list(by_reason.values())[_MAX_LISTED:]
    if unlisted:
        more = sum(len(actions) for actions in unlisted)
        parts[_MAX_LISTED:] = [f"{pluralize(more, 'more fault')} never took effect."]
    return unchecked(" ".join(parts))


def _name(actions: Sequence[Action]) -> str:
    never = "never took effect" if isinstance(actions[0], Fault) else "never began"
    return f"{join_words(actions, _MAX_LISTED)} {never}"


def _misses(
    run: Disturbances, rejected: Sequence[ActionRejected], seed: int
) -> Iterator[tuple[Action, str]]:
    """Yield each fault or operation that had no effect, with a sentence that gives the reason."""
    for fault in run.unstruck:
        yield fault, _explain_unstruck(fault)
    for refusal in rejected:
        if isinstance(refusal.action, Fault):
            yield refusal.action, refusal.reason
    yield from _idle_faults(run)
    scenario = run.scenario
    of_course = course_timeline(scenario, seed) if scenario.has_course_schedule else []
    for action in of_course:
        if isinstance(action, Fault) and action.tick >= scenario.ticks:
            yield action, _TOO_FEW_TICKS
    written = [*scenario.timeline, *(line for line in of_course if line.tick < scenario.ticks)]
    yield from _idle_lines(run, written)
    if rejected:
        yield from _rejected_operations(run.scenario, rejected)


def _explain_unstruck(fault: Action) -> str:
    if isinstance(fault, MessageFault):
        return "No message matched the fault. Check its tick, message kind and direction."
    if isinstance(fault, StepCrash):
        return (
            "The peer never reached the step at which it should crash. Check the fault's tick, "
            "message kind and receivers."
        )
    if isinstance(fault, Skew):
        return "No code read the peer's clock while the fault was active."
    return "The fault affected no message. Check its ticks, peers and probability."


def _idle_faults(run: Disturbances) -> Iterator[tuple[Action, str]]:
    """Yield each pause or slowdown that lasted no tick, and each churn that crashed no peer."""
    causes = {incident.action for incident in run.incidents.all if incident.kind == "crashed"}
    for incident in run.incidents.faults:
        if isinstance(incident.fault, SpeedFault) and incident.ended == incident.began:
            yield incident.fault, "The fault was ended in the same tick in which it began."
        elif isinstance(incident.fault, Churn) and incident.fault not in causes:
            yield incident.fault, "There were fewer than two live members."


def _rejected_operations(
    scenario: Scenario, rejected: Sequence[ActionRejected]
) -> Iterator[tuple[Action, str]]:
    lines = set(scenario.timeline)
    for refusal in rejected:
        line = refusal.action
        if not isinstance(line, ClientOperation) or line not in lines:
            continue
        # Operations without a handler are skipped, because the scenario has a note about them.
        if scenario.capabilities.handles(line.kind):
            yield line, refusal.reason


def _idle_lines(run: Disturbances, written: Sequence[Action]) -> Iterator[tuple[Action, str]]:
    """Yield each `HEAL` that ended no fault and each fault with probability 0, with the reason."""
    faults = run.incidents.faults
    cut_short = {
        incident.ended
        for incident in faults
        if incident.fault and incident.ended != incident.fault.end_tick
    }
    # A HEAL may cancel a restart that CHURN has planned, which also counts as an effect.
    has_churn = any(isinstance(incident.fault, Churn) for incident in faults)
    for action in written:
        if action.tick in cut_short:
            continue
        if isinstance(action, Heal | HealOnly) and not has_churn:
            yield action, _NOTHING_TO_HEAL
        elif 0 in (getattr(action, "probability", 1), getattr(action, "chance", 1)):
            setting = "" if action in run.scenario.timeline else ". Set MSG_DROP_PROB"
            yield action, f"Its probability is 0{setting}."
