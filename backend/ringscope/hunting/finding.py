"""The result of a failure search: a small scenario that states the violation and its cause."""

from collections.abc import Sequence
from functools import partial
from textwrap import wrap

import msgspec

from ringscope.actions.operations import ClientOperation
from ringscope.hunting.guarantees import ALWAYS_COUNTED
from ringscope.hunting.needs import describe_needs
from ringscope.hunting.profiles import profile_of
from ringscope.hunting.violation import Violation
from ringscope.scenario import Scenario
from ringscope.scenario.conf_syntax import with_value
from ringscope.scenario.run_id import run_id
from ringscope.why.remarks import Remarks

#: Columns of a remark.
_WIDTH = 98
_CUT_SHORT = "The shrinking was stopped, so some of these lines may not be needed."


class Finding(msgspec.Struct, frozen=True):
    """A run that violates a guarantee, shrunk as far as possible.

    broken: the violation; conf: the run as a scenario with its seed; run: its id.
    key: the only key that its clients use, else empty.
    schedule, faults: number of the schedule it came from, and its class of faults.
    actions: the lines of its timeline.
    needs: the names of the assumptions that would rule it out, or that the search has dropped.
    advice: sentences on what the peers may not be written for, and lines of code that say so.
    summary: `conf` for one screen; its head begins with the cause, and has no steps.
    """

    broken: Violation
    conf: str
    run: str
    key: str
    schedule: int
    faults: str
    actions: Sequence[str] = ()
    needs: Sequence[str] = ()
    advice: Sequence[str] = ()
    summary: str = ""


def make_finding(
    scenario: Scenario,
    seed: int,
    broken: Violation,
    schedule: int,
    faults: str,
    is_cut_short: bool = False,
) -> Finding:
    """Return the finding for `scenario`, which has no comments, run with `seed`.

    is_cut_short: the user waits for the end, so nothing is played to explain the violation.
    """
    profile = profile_of(scenario)
    needs = [] if is_cut_short else profile.needs(seed, broken)
    advice = [] if is_cut_short else [*profile.advise(seed, broken)]
    advice += describe_needs(scenario, needs)
    violated = f"{broken.property.capitalize()} is violated at tick {broken.tick}."
    verdict = broken.text if broken.property in ALWAYS_COUNTED else f"{violated} {broken.text}"
    excuse = broken.excuse and f"No guarantee covers this: {broken.excuse}"
    told = Remarks(judged=[_CUT_SHORT]) if is_cut_short else profile.explain(seed, broken)
    rules, at, timeline = scenario.text.partition("AT ")
    rules = with_value(with_value(rules, "SEED", str(seed)), "RULES", str(scenario.rules))
    wrapped = partial(wrap, width=_WIDTH, break_on_hyphens=profile.breaks_on_hyphens)

    def with_head(*remarks: str) -> str:
        head = "".join(f"# {line}\n" for text in remarks for line in wrapped(text))
        return f"{head}{rules}\n{at}{timeline}"

    replay = scenario.capabilities.words.replay
    conf = with_head(verdict, excuse, *told.steps, *told.judged, *advice, replay)
    summary = with_head(*dict.fromkeys([told.headline, verdict]), excuse, *told.judged, *advice)
    keys = {action.key for action in scenario.timeline if isinstance(action, ClientOperation)}
    key = keys.pop() if len(keys) == 1 else ""
    actions, names = [*map(str, scenario.timeline)], [one.name for one in needs]
    return Finding(
        broken, conf, run_id(scenario, seed), key, schedule, faults, actions, names, advice, summary
    )
