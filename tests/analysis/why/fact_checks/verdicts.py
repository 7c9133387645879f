"""Checks of the facts about verdicts on properties and grading checks."""

from collections import Counter, defaultdict

from tests.analysis.why.fact_checks.common import check, of

from ringscope import events as e
from ringscope.analysis.why.facts import verdicts


@of(verdicts.PropertyViolated)
def _(fact, run, refs=()):
    found = run.violation(fact.name)
    assert found.tick - 1 == fact.tick
    assert fact.statement in ("", found.text)


@of(verdicts.CheckJudged)
def _(fact, run, refs=()):
    checked = run.checks[fact.check]
    assert fact.reason == checked.reason
    assert fact.lost in (0, checked.max - checked.points)


@of(verdicts.ExpectationJudged)
def _(fact, run, refs=()):
    [stated] = (found for found in run.scenario.expectations if found.line == fact.line)
    assert not fact.seen or stated.first <= fact.tick <= stated.last


@of(verdicts.MessagesByKind)
def _(fact, run, refs=()):
    sent = (message for message in run.messages.values() if not message.is_copy)
    in_time = (message for message in sent if message.tick <= fact.tick)
    assert fact.counts == Counter(found.kind for found in in_time if found.layer == fact.layer)


@of(verdicts.OperationBehind)
def _(fact, run, refs=()):
    assert fact.detail.transaction == fact.transaction
    assert fact.asked == run.started[fact.transaction].asked
    check(fact.detail, run)


@of(verdicts.LogLine)
def _(fact, run, refs=()):
    assert (fact.number, fact.tick) in [
        (evidence.line, evidence.tick) for c in run.checks.values() for evidence in c.evidence
    ]


@of(verdicts.CheckOutgrown)
def _(fact, run, refs=()):
    without = run.other(tuple(fact.lines))
    assert without.checks[fact.check].passed

    def answered(simulated):
        peers = defaultdict(set)
        for event in simulated.of(e.ReplicaAnswered):
            if simulated.started[event.transaction].kind == fact.operation:
                peers[event.transaction].add(event.peer)
        return peers.values()

    if fact.how == "count":
        assert {*fact.peers} in answered(run)
        assert fact.usual in {*map(len, answered(without))} - {len(fact.peers)}
    if fact.how == "quorum":
        assert any({*fact.peers} <= some for some in answered(run))
    assert all(found.tick - 1 > fact.tick for found in map(run.violation, fact.properties) if found)


@of(verdicts.DefectFound)
def _(fact, run, refs=()):
    lines = tuple(map(str, (*run.inputs.actions, *run.scenario.timeline)))
    assert not run.checks[fact.check].passed
    assert not run.other(lines).checks[fact.check].passed
    assert fact.title in run.defects
