"""Checks of the facts about what would have happened in another run."""

import re

from tests.analysis.why.fact_checks.common import applied, of, shows, were_done

from ringscope import events as e
from ringscope.analysis.why.facts import counterfactuals


@of(counterfactuals.OperationOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    began = run.started[fact.transaction].tick
    end = run.end_in(run.other(tuple(fact.lines)), fact.transaction)
    assert (end.tick, end.outcome) == (fact.tick, fact.outcome)
    assert fact.took in (None, end.tick - began)
    assert shows(fact.got, end)


@of(counterfactuals.OperationsUnchanged)
def _(fact, run, refs=()):
    without = run.other(tuple(fact.lines))
    for number, end in run.ended.items():
        if end.tick <= fact.tick:
            there = run.end_in(without, number)
            assert (number in fact.others) == (
                there is None or (there.outcome, there.value) != (end.outcome, end.value)
            )


@of(counterfactuals.PropertyOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    found = run.other(tuple(fact.lines)).violation(fact.name)
    assert found is None or found.tick - 1 > fact.tick
    assert not fact.is_end or fact.tick == run.scenario.ticks - 1


@of(counterfactuals.ViolatedAnyway)
def _(fact, run, refs=()):
    assert run.other(tuple(fact.lines)).violation(fact.name)


@of(counterfactuals.ListOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert run.other(tuple(fact.lines)).lists(*fact.peers, fact.member, fact.tick) == fact.is_listed


@of(counterfactuals.CheckOtherwise)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert run.other(tuple(fact.lines)).checks[fact.check].passed


@of(counterfactuals.FailsAnyway)
def _(fact, run, refs=()):
    assert {*fact.lines} == {*map(str, (*run.inputs.actions, *run.scenario.timeline))}
    assert not run.other(tuple(fact.lines)).checks[fact.check].passed


@of(counterfactuals.CauseUnknown)
def _(fact, run, refs=()):
    assert len(run.inputs.actions) + len(run.scenario.timeline) > fact.most


@of(counterfactuals.MaybeLuck)
def _(fact, run, refs=()):
    for line in fact.lines:
        assert applied(run, line)
        without = run.other((line,))
        if fact.name:
            found = without.violation(fact.name)
            assert found is None or found.tick - 1 > fact.tick
        elif fact.peers:
            assert without.lists(*fact.peers, fact.tick)
        else:
            own, other = run.ended[fact.transaction], run.end_in(without, fact.transaction)
            is_waiting = other is None and len(without.started) > len(without.ended)
            assert is_waiting or ends_better(own, other)


def ends_better(own, other):
    if other is None:
        return False
    if own.outcome == "timeout":
        return other.outcome in ("success", "failure")
    return (own.outcome, own.value) != (other.outcome, other.value) or other.tick < own.tick


@of(counterfactuals.WithMoreTime)
def _(fact, run, refs=()):
    end = run.end_in(run.other(timeout=fact.longer), fact.transaction)
    due = run.started[fact.transaction].tick + fact.took
    assert (end.tick, end.outcome) in ((due, "success"), (due, "failure"))


@of(counterfactuals.WithDisks)
def _(fact, run, refs=()):
    end = run.end_in(run.other(keep=tuple(fact.lines)), fact.transaction)
    assert (end.tick, end.outcome) == (fact.tick, fact.outcome)


@of(counterfactuals.StillInForce)
def _(fact, run, refs=()):
    began = run.started[fact.transaction].tick
    for line in fact.lines:
        assert applied(run, line)[0].tick <= fact.tick
        ends = [event.tick for event in run.of(e.FaultEnded) if str(event.fault) == line]
        crashes = re.search("FLAP|CHURN", line)  # whose last victim may stay down
        assert crashes or not ends or max(ends) > began


@of(counterfactuals.LongOver)
def _(fact, run, refs=()):
    for line in fact.lines:
        assert applied(run, line)[0].tick <= fact.tick
        if line in [str(event.fault) for event in run.of(e.FaultBegan)]:
            assert [event for event in run.of(e.FaultEnded) if str(event.fault) == line]
