"""Turn the explanation of a violation into comments for the `.conf` file that reproduces it."""

from collections.abc import Sequence
from typing import NamedTuple

from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import QueryError


class ViolationNotes(NamedTuple):
    """Text that explains a violation, for the report of the failure search (`ringscope hunt`).

    Attributes:
        headline: The cause and the effect in one sentence. Empty if there is no explanation.
        steps: What led to the violation, line by line. The report's short summary omits them.
        assessment: Sentences on what the violation means for the author of the code.
    """

    headline: str = ""
    steps: Sequence[str] = ()
    assessment: Sequence[str] = ()


def explain_violation(inputs: RunInputs, name: str) -> ViolationNotes:
    """Explain why a run violates the property `name`, as a headline and a timeline in text.

    The timeline omits the violation and the faults to blame, because the caller's report already
    shows them. It keeps a crash inside a handler, to show where the handler stopped. The result is
    empty if the run has no such violation.
    """
    from ringscope.analysis.why.programs import with_output
    from ringscope.analysis.why.violation import WhyProperty

    try:
        rerun = inputs.rerun(checkpoints=False)
        explanation = with_output(WhyProperty(name).answer(rerun), rerun)
    except QueryError:  # The search also checks guarantees that are not properties of the run.
        return ViolationNotes()
    from ringscope.analysis.why.facts.verdicts import PropertyViolated

    steps = [
        f"{step.sign} Tick {step.tick}: {step.text}{step.location_suffix}".lstrip()
        for step in explanation.steps
        if (step.part != "root" or step.is_within_step)
        and step.importance != "detail"
        and not isinstance(step.fact, PropertyViolated)
    ]
    return ViolationNotes(explanation.headline, [*steps, *explanation.legend(), *explanation.notes])
