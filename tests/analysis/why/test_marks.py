"""A step is marked with `?` only for reasons that point at the faulty line more often than not."""

from collections import Counter
from difflib import SequenceMatcher
from functools import cache

import pytest
from tests.analysis.why.observed import SimulatedRun
from tests.analysis.why.random_questions import SHOWN

from ringscope.analysis.why.facts.code import HandlerRan
from ringscope.analysis.why.violation import WhyProperty
from ringscope.benchmarks import planted
from ringscope.peers.python.loading.code import from_source
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.scenario.with_node import parse_with_node


def faulty_lines(sound, wrong):
    """The numbers of the lines that differ; for a missing one, the line after it."""
    edits = SequenceMatcher(None, sound.splitlines(), wrong.splitlines()).get_opcodes()
    changed = (range(a, max(b, a + 1)) for how, _, _, a, b in edits if how != "equal")
    return {at + 1 for some in changed for at in some}


def faulty_steps(source, conf, faulty):
    """Yield each step about a call, and whether that call ran one of the `faulty` lines."""
    run = SimulatedRun(RunInputs.of(parse_with_node(conf, "", "", from_source("node", source))))
    name = next(verdict.name for verdict in run.verdicts if verdict.standing == "violated")
    for step in WhyProperty(name).answer(run.inputs.rerun()).steps:
        if isinstance(step.fact, HandlerRan):
            calls = (call for peer in step.peers for call in run.calls[peer])
            own = (c for c in calls if (c.tick, c.name) == (step.tick, step.fact.trigger.handler))
            yield step, any(n in faulty for c in own for _, n in c.lines)


@cache
def planted_steps(name):
    sound, wrong = planted.planted_source(name.partition("-")[0]), planted.planted_source(name)
    for old, new in (planted._NO_NO_OP | planted._ONE_ENTRY).items():  # these are harmless
        sound = sound.replace(old, new) if old in planted.BUGS[name].edits else sound
    conf = (SHOWN / f"{name}.conf").read_text("utf-8")
    return [*faulty_steps(wrong, conf, faulty_lines(sound, wrong))]


@pytest.mark.release
def test_each_reason_for_marking_a_step_finds_the_faulty_line_more_often_than_not():
    steps = [pair for name in planted.BUGS for pair in planted_steps(name)]
    found = [(step.fact.unusual.reasons, is_right) for step, is_right in steps if step.suspect]
    count = Counter((reason, is_right) for reasons, is_right in found for reason in reasons)
    assert all(count[reason, True] > count[reason, False] for reason, _ in count), count
    assert sum(is_right for _, is_right in found) >= max(15, 0.75 * len(found))


@pytest.mark.release
def test_essential_steps_include_a_call_of_the_faulty_line_for_most_planted_bugs():
    missed = [
        name
        for name in planted.BUGS
        if not any(hit and step.importance == "essential" for step, hit in planted_steps(name))
    ]
    assert len(missed) <= 3, missed
