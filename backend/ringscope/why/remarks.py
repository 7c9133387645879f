"""The explanation of a violation as the remarks at the head of a finding."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError


class Remarks(NamedTuple):
    """What a finding says about its violation.

    headline: that of its explanation, if it has one.  steps: these are only in its file.
    judged: what follows for the author of the code.
    """

    headline: str = ""
    steps: Sequence[str] = ()
    judged: Sequence[str] = ()


def explain_violation(inputs: RunInputs, name: str) -> Remarks:
    """Return why the property `name` is violated, with a remark for each step.

    The finding has the verdict and the lines of the root causes, so no step says them again.
    But no line says where a crash within a step has struck.
    """
    from ringscope.why.programs import with_output
    from ringscope.why.violation import WhyProperty

    try:
        rerun = inputs.rerun(checkpoints=False)
        told = with_output(WhyProperty(name).answer(rerun), rerun)
    except QueryError:  # the search also judges what no property of the run states
        return Remarks()
    from ringscope.why.facts.verdicts import PropertyViolated

    steps = [
        f"{one.sign} Tick {one.tick}: {one.text}{one.place}".lstrip()
        for one in told.steps
        if (one.part != "root" or one.is_within_step) and not isinstance(one.fact, PropertyViolated)
    ]
    return Remarks(told.headline, [*steps, *told.legend(), *told.notes])
