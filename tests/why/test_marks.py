"""A step is marked with `?` only for reasons that point at the faulty line more often than not."""

from collections import Counter
from difflib import SequenceMatcher

import pytest
from tests.why.played import Played
from tests.why.random_questions import SHOWN

from ringscope.benchmarks import planted
from ringscope.nodes.loading.code import from_source
from ringscope.scenario.with_node import parse_with_node
from ringscope.simulation.inputs import RunInputs
from ringscope.why.queries import WhyProperty


def faulty_lines(sound, wrong):
    """The numbers of the lines that differ; for a missing one, the line after it."""
    edits = SequenceMatcher(None, sound.splitlines(), wrong.splitlines()).get_opcodes()
    changed = (range(a, max(b, a + 1)) for how, _, _, a, b in edits if how != "equal")
    return {at + 1 for some in changed for at in some}


def marks(source, conf, faulty):
    """Yield the reasons of each mark, and whether its call ran one of the `faulty` lines."""
    run = Played(RunInputs.of(parse_with_node(conf, "", "", from_source("node", source))))
    name = next(verdict.name for verdict in run.verdicts if verdict.standing == "violated")
    for step in WhyProperty(name).answer(run.inputs.rerun()).steps:
        if step.suspect:
            calls = (call for peer in step.peers for call in run.calls[peer])
            own = (c for c in calls if (c.tick, c.name) == (step.tick, step.fact.trigger.handler))
            yield step.fact.unusual.reasons, any(n in faulty for c in own for _, n in c.lines)


def planted_marks(name):
    sound, wrong = planted.planted_source(name.partition("-")[0]), planted.planted_source(name)
    for old, new in (planted._NO_NO_OP | planted._ONE_ENTRY).items():  # these are harmless
        sound = sound.replace(old, new) if old in planted.BUGS[name].edits else sound
    return marks(wrong, (SHOWN / f"{name}.conf").read_text("utf-8"), faulty_lines(sound, wrong))


@pytest.mark.slow
def test_each_reason_for_marking_a_step_finds_the_faulty_line_more_often_than_not():
    found = [mark for name in planted.BUGS for mark in planted_marks(name)]
    count = Counter((reason, is_right) for reasons, is_right in found for reason in reasons)
    assert all(count[reason, True] > count[reason, False] for reason, _ in count), count
    assert sum(is_right for _, is_right in found) >= max(15, 0.75 * len(found))
