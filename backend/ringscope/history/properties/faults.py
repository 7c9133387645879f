"""Faults that never struck: a run with one has not tested what its author thinks."""

from collections import defaultdict
from collections.abc import Iterator, Sequence

from ringscope.actions.action import Action
from ringscope.events import ActionRejected
from ringscope.faults.fault import Fault, SpeedFault
from ringscope.faults.messages import MessageFault
from ringscope.faults.peers import Churn, Skew
from ringscope.history.properties.property import Disturbances, Verdict, unchecked
from ringscope.phrasing import join_words, pluralize
from ringscope.scenario.course_driver import course_timeline

#: The name of the verdict.  It is no property: only a run with such a fault has it, at its end.
NAME = "faults"
RULE = "Each fault of the run takes effect."
#: The most lines that are quoted for one reason, and the most reasons.
_NAMED = 6


def judge_faults(
    run: Disturbances, rejected: Sequence[ActionRejected], seed: int
) -> Verdict | None:
    """Return the verdict that names the faults which have had no effect; None: all have had one."""
    by_reason: dict[str, list[Action]] = defaultdict(list)
    for fault, reason in _misses(run, rejected, seed):
        by_reason[reason].append(fault)
    if not by_reason:
        return None
    parts = [f"{join_words(some, _NAMED)} never struck. {why}" for why, some in by_reason.items()]
    if more := sum(map(len, [*by_reason.values()][_NAMED:])):
        parts[_NAMED:] = [f"{pluralize(more, 'more fault')} never struck."]
    return unchecked(" ".join(parts))


def _misses(
    run: Disturbances, rejected: Sequence[ActionRejected], seed: int
) -> Iterator[tuple[Action, str]]:
    """Yield each fault without an effect, and a sentence about why it had none."""
    for fault in run.unstruck:
        if isinstance(fault, MessageFault):
            yield fault, "It met no such message; check tick, kind and direction."
        elif isinstance(fault, Skew):
            yield fault, "Nothing read that clock meanwhile."
        else:
            yield fault, "It met no message; check ticks, peers and probability."
    yield from ((one.action, one.reason) for one in rejected if isinstance(one.action, Fault))
    causes = {one.action for one in run.incidents.all if one.kind == "crashed"}
    for one in run.incidents.faults:
        if isinstance(one.fault, SpeedFault) and one.ended == one.began:
            yield one.fault, "It was ended in its first tick."
        elif isinstance(one.fault, Churn) and one.fault not in causes:
            yield one.fault, "There were no two live members."
    scenario = run.scenario
    for action in course_timeline(scenario, seed) if scenario.has_course_schedule else ():
        if isinstance(action, Fault) and action.tick >= scenario.ticks:
            yield action, "The course's test has that fault after the last tick; raise TICKS."
