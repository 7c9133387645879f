"""The result of a failure search: a small scenario that states the violation and its cause."""

from collections.abc import Sequence
from functools import partial
from textwrap import wrap

import msgspec

from ringscope.actions.operations import ClientOperation
from ringscope.analysis.search.attempts import Violated
from ringscope.analysis.search.profiles import profile_of
from ringscope.analysis.search.required_faults import Need, describe_needs
from ringscope.analysis.why.scenario_comments import ViolationNotes
from ringscope.checking.audit.blame import ALWAYS_COUNTED
from ringscope.checking.audit.violation import Violation
from ringscope.simulation.scenario.conf_syntax import with_value
from ringscope.simulation.scenario.run_id import run_id
from ringscope.support.phrasing import pre_html

#: The width at which the comments at the top of a finding are wrapped.
_WIDTH = 98
CUT_SHORT = (
    "Ringscope stopped shrinking this scenario early, so some of these lines may not be needed."
)


class Finding(msgspec.Struct, frozen=True):
    """A bug found by the failure search: a violation, and a small scenario that reproduces it.

    Attributes:
        broken: The violation.
        conf: The text of the scenario, with an explanation in comments.
        run: The run id.
        key: The key that the clients use, or "" unless they use exactly one.
        schedule: The number of the generated scenario in which the bug first appeared.
        faults: The kind of faults that this scenario was generated with, such as "crash".
        actions: The lines of the timeline.
        needs: The faults that the bug seems to need, as names of assumptions such as "loss".
        advice: Notes on what the peers may not be designed for, and how to declare that. If the
            scenario is not fully simplified, the reason is given instead.
        summary: A shorter form of `conf`. It names the cause without the steps that led to it.
        is_repeatable: False if the violation did not occur again when the run was repeated.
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
    is_repeatable: bool = True

    def __repr__(self) -> str:
        """Return the scenario, with the violation and its cause in the opening comment."""
        return self.summary or self.conf

    def _repr_html_(self) -> str:
        return pre_html(repr(self))


def make_finding(run: Violated, needs: Sequence[Need] = (), caveat: str = "") -> Finding:
    """Build the report on the violation in `run`.

    Args:
        needs: The kinds of faults that the violation needs, from `tried_needs`.
        caveat: Why the run is not fully simplified. If given, it replaces the explanation of the
            violation, which would take another run to work out.
    """
    schedule, faults, broken, scenario, seed = run
    profile = profile_of(scenario)
    advice = [caveat] if caveat else list(profile.advise(seed, broken))
    advice += describe_needs(scenario, needs)
    violated = f"{broken.property.capitalize()} is violated at tick {broken.tick}."
    verdict = broken.text if broken.property in ALWAYS_COUNTED else f"{violated} {broken.text}"
    exemption = ""
    if broken.excuse:
        name = broken.property.capitalize()
        exemption = f"{name} does not apply under these faults. {broken.excuse}"
    notes = ViolationNotes() if caveat else profile.explain(seed, broken)
    lines = scenario.text.splitlines()
    settings = "".join(f"{line}\n" for line in lines if not line.startswith("AT "))
    timeline = "".join(f"{line}\n" for line in lines if line.startswith("AT "))
    settings = with_value(with_value(settings, "SEED", str(seed)), "RULES", str(scenario.rules))
    wrapped = partial(wrap, width=_WIDTH, break_on_hyphens=profile.breaks_on_hyphens)

    def with_head(*paragraphs: str) -> str:
        head = "".join(f"# {line}\n" for text in paragraphs for line in wrapped(text))
        return f"{head}{settings}\n{timeline}"

    replay = scenario.capabilities.words.replay
    conf = with_head(verdict, exemption, *notes.steps, *notes.assessment, *advice, replay)
    summary = with_head(
        *dict.fromkeys([notes.headline, verdict]), exemption, *notes.assessment, *advice
    )
    keys = {action.key for action in scenario.timeline if isinstance(action, ClientOperation)}
    key = keys.pop() if len(keys) == 1 else ""
    actions = list(map(str, scenario.timeline))
    names = [need.name for need in needs if not need.is_refuted]
    return Finding(
        broken, conf, run_id(scenario, seed), key, schedule, faults, actions, names, advice, summary
    )
