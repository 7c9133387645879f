"""Turn the explanation of a violation into comments for the `.conf` file that reproduces it."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError


class Remarks(NamedTuple):
    """The notes that the failure search reports with a violation.

    Attributes:
        headline: The headline of the explanation, or empty if there is no explanation.
        steps: The steps as text. They go into the finding's file, but not into its summary.
        judged: Sentences on what the violation means for the author of the code.
    """

    headline: str = ""
    steps: Sequence[str] = ()
    judged: Sequence[str] = ()


def explain_violation(inputs: RunInputs, name: str) -> Remarks:
    """Explain why the property `name` is violated, as a headline and a line for each step.

    The text is for a report of the failure search, which already shows the verdict and the root
    causes. So those steps are left out, except for a crash in the middle of a handler. The result
    is empty if the run has no such violation.
    """
    from ringscope.why.programs import with_output
    from ringscope.why.violation import WhyProperty

    try:
        rerun = inputs.rerun(checkpoints=False)
        explanation = with_output(WhyProperty(name).answer(rerun), rerun)
    except QueryError:  # The search also checks guarantees that are not properties of the run.
        return Remarks()
    from ringscope.why.facts.verdicts import PropertyViolated

    steps = [
        f"{step.sign} Tick {step.tick}: {step.text}{step.place}".lstrip()
        for step in explanation.steps
        if (step.part != "root" or step.is_within_step)
        and not isinstance(step.fact, PropertyViolated)
    ]
    return Remarks(explanation.headline, [*steps, *explanation.legend(), *explanation.notes])
