"""Add printed output and times in seconds to an explanation, if peers run standalone programs."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import replace as other_rerun

from msgspec.structs import replace

from ringscope.analysis.why.explanation import Explanation, ExplanationStep, new_step
from ringscope.analysis.why.facts.programs import PeerPrinted, SystemObserved
from ringscope.checking.history.observations import Observations
from ringscope.events import NodePrinted
from ringscope.peers.python.values import shorten
from ringscope.simulation.cluster import Cluster
from ringscope.simulation.rerun import Rerun, RerunCache
from ringscope.support.phrasing import blank_unprintable, seconds_of, with_seconds

#: The most steps that show printed output, the most lines per step, and the most observations.
_STEPS = 4
_LINES = 2
_OBSERVATIONS = 3


def with_output(explanation: Explanation, rerun: Rerun) -> Explanation:
    """Add the peers' printed output, and times in seconds, to an explanation.

    This applies only if the peers run a standalone program, whose ticks stand for real time. The
    output goes next to the last few steps. Recent observations of the simulated operating system
    are added as notes.
    """
    tick_ms = rerun.scenario.capabilities.tick_ms
    if tick_ms is None or not explanation.steps:
        return explanation
    printed, observations = _output(rerun, max(step.tick for step in explanation.steps) + 1)
    steps = _with_printed_lines(explanation.steps, printed)
    seen = [
        SystemObserved(observation.first.tick, (observation.first.peer,), observation.first.text)
        for observation in observations.all[-_OBSERVATIONS:]
    ]
    notes = [*explanation.notes, *(fact.text for fact in seen)]
    return replace(
        explanation,
        headline=with_seconds(explanation.headline, tick_ms),
        answer=with_seconds(explanation.answer, tick_ms),
        steps=[_timed(step, tick_ms) for step in steps],
        notes=[with_seconds(note, tick_ms) for note in notes],
        facts=(*explanation.facts, *seen),
    )


def _with_printed_lines(
    steps: Sequence[ExplanationStep], printed: dict[tuple[int, int], list[str]]
) -> list[ExplanationStep]:
    """Follow each of the last few steps about one peer with what it printed in that tick.

    The lines that are used are removed from `printed`, so that they appear only once.
    """
    backwards: list[ExplanationStep] = []
    for step in reversed(steps):
        is_code = step.part == "cause" and len(step.peers) == 1
        has_capacity = sum(isinstance(added.fact, PeerPrinted) for added in backwards) < _STEPS
        if is_code and has_capacity:
            lines = printed.pop((step.tick, step.peers[0]), None)
            if lines:
                fact = PeerPrinted(step.tick, step.peers, lines[:_LINES], len(lines[_LINES:]))
                backwards.append(new_step(fact))
        backwards.append(step)
    return backwards[::-1]


def _timed(step: ExplanationStep, tick_ms: int) -> ExplanationStep:
    text = step.text if isinstance(step.fact, PeerPrinted) else with_seconds(step.text, tick_ms)
    when = f"({seconds_of(step.tick, tick_ms)})"
    return replace(step, text=text if f"tick {step.tick} {when}" in text else f"{when} {text}")


def _output(rerun: Rerun, until: int) -> tuple[dict[tuple[int, int], list[str]], Observations]:
    """Rerun up to tick `until`, and return the programs' printed lines by (tick, peer).

    The second result holds what the simulated operating system observed about the programs.
    """

    def new_cluster() -> Cluster:
        cluster = rerun.new_cluster()
        cluster.hosting.reports_prints = True
        return cluster

    printed: dict[tuple[int, int], list[str]] = defaultdict(list)
    observations = Observations()
    for tick in other_rerun(rerun, new_cluster=new_cluster, cache=RerunCache()).ticks(until):
        for event in tick.events:
            observations.on_event(event)
            if type(event) is NodePrinted and (line := event.text.strip()):
                printed[event.tick, event.peer].append(shorten(blank_unprintable(line)))
    return printed, observations
