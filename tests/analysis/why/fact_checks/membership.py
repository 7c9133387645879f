"""Checks of the facts about member lists."""

from tests.analysis.why.fact_checks.common import (
    LISTS,
    applied,
    arrived,
    check,
    have_outcomes,
    of,
    were_done,
)

from ringscope import events as e
from ringscope.analysis.why.facts import membership
from ringscope.peers.python.values import describe


@of(membership.LastHeartbeat)
def _(fact, run, refs=()):
    if refs:
        assert [message.source for message in refs][1:] == [*fact.via]
        assert (refs[-1].target, refs[-1].arrival <= fact.tick) == (fact.peers[0], True)


@of(membership.NoHeartbeat)
def _(fact, run, refs=()):
    if fact.fates:
        have_outcomes(fact.fates, run, refs)
    assert fact.why != "hindered" or {message.target for message in refs} == {fact.observer}
    assert fact.why != "chance" or fact.fanout == run.scenario.fanout


@of(membership.MemberSilent)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    assert fact.tick - fact.since > run.scenario.t_fail
    for kind in (e.MembersTrusted, e.MembersJoined):
        assert not [
            t for t in run.ticks_of(kind, *fact.peers, fact.member) if fact.since < t < fact.tick
        ]
    assert all(applied(run, line) for line in fact.lines)


@of(membership.MemberDetected)
def _(fact, run, refs=()):
    assert fact.tick in run.ticks_of(LISTS[fact.verb], *fact.peers, fact.member)
    assert fact.since is None or fact.tick - fact.since > fact.limit
    assert not fact.by_goodbye or arrived(
        run, *fact.peers, fact.tick, kind="goodbye", source=fact.member
    )


@of(membership.DetectionJudged)
def _(fact, run, refs=()):
    were_done(fact, run, fact.lines)
    if fact.down:
        check(fact.down, run)
        assert run.may_be_down(fact.member, fact.tick)
    else:
        assert run.is_up(fact.member, fact.tick) or run.is_up(fact.member, fact.tick - 1)
    assert fact.back is None or run.of(e.PeerStarted, peer=fact.member, tick=fact.back)


@of(membership.LastNews)
def _(fact, run, refs=()):
    assert not fact.sender or arrived(run, *fact.peers, fact.tick, source=fact.sender)
    if fact.entry:
        calls = [call for call in run.calls[fact.peers[0]] if call.tick == fact.tick]
        assert fact.entry in [describe(call.after["members"].get(fact.member)) for call in calls]


@of(membership.NoNews)
def _(fact, run, refs=()):
    for message in run.sent(source=fact.member, target=fact.peers[0]):
        is_there = fact.tick <= message.arrival < fact.until
        assert not is_there or run.may_be_down(fact.peers[0], message.arrival)


@of(membership.ListChanged)
def _(fact, run, refs=()):
    ticks = run.ticks_of(LISTS["added" if fact.is_added else "removed"], *fact.peers, fact.member)
    assert fact.tick in ticks
    assert not fact.again or len([tick for tick in ticks if tick <= fact.tick]) > 1


@of(membership.ListSeen)
def _(fact, run, refs=()):
    assert run.lists(*fact.peers, fact.member, fact.tick) == fact.is_listed


@of(membership.ListState)
def _(fact, run, refs=()):
    assert run.lists(*fact.peers, fact.member, fact.tick) == fact.is_listed
    assert run.is_up(fact.member, fact.tick) == fact.is_up
    assert run.of(e.PeerStarted, peer=fact.peers[0], tick=fact.started)
    added, removed = (
        [t for t in run.ticks_of(kind, *fact.peers, fact.member) if fact.started <= t <= fact.tick]
        for kind in (e.MembersJoined, e.MembersRemoved)
    )
    last, before = (added, removed) if fact.is_listed else (removed, added)
    assert fact.since == max(last, default=None)
    assert fact.undid is None or fact.undid in before


@of(membership.MembersNoticed)
def _(fact, run, refs=()):
    ticks = [
        [t for m in fact.members for t in run.ticks_of(LISTS[fact.how], p, m)] for p in fact.peers
    ]
    assert all(any(fact.tick <= tick <= fact.until for tick in some) for some in ticks)
    assert {fact.tick, fact.until} <= {tick for some in ticks for tick in some}
