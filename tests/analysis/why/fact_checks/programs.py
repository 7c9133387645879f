"""Checks of the facts about ordinary programs."""

from tests.analysis.why.fact_checks.common import of

from ringscope import events as e
from ringscope.analysis.why.facts import programs


@of(programs.PeerPrinted)
def _(fact, run, refs=()):
    [peer] = fact.peers
    lines = [event.text.strip() for event in run.of(e.NodePrinted, tick=fact.tick, peer=peer)]
    lines = [*filter(None, lines)]
    assert len(lines) == len(fact.lines) + fact.more
    assert all(
        map(str.startswith, lines, (line.removesuffix("…") for line in fact.lines), strict=False)
    )


@of(programs.SystemObserved)
def _(fact, run, refs=()):
    for peer in fact.peers:
        assert run.of(e.NodeSaid, tick=fact.tick, peer=peer, text=fact.sentence)
