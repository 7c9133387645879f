"""The explanation of a violation as the remarks at the head of a finding."""

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError
from ringscope.why.facts.verdicts import PropertyViolated
from ringscope.why.programs import with_output
from ringscope.why.violation import WhyProperty


def violation_remarks(inputs: RunInputs, name: str) -> list[str]:
    """Return why the property `name` is violated, a remark for each step.

    The finding has the verdict and the lines of the root causes, so neither is said again.
    """
    try:
        rerun = inputs.rerun(checkpoints=False)
        told = with_output(WhyProperty(name).answer(rerun), rerun)
    except QueryError:  # the search also judges what no property of the run states
        return []
    steps = [
        f"{one.sign} Tick {one.tick}: {one.text}{one.place}".lstrip()
        for one in told.steps
        if one.part != "root" and not isinstance(one.fact, PropertyViolated)
    ]
    return [*steps, *told.legend(), *told.notes]
