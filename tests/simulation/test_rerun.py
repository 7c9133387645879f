"""A `Rerun` recomputes the ticks of a run, or of a variant, from the closest saved state."""

from dataclasses import replace

import pytest

from ringscope.analysis.why.alternatives import Alternatives, CallTracker, WorkLimitError
from ringscope.events import (
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
    PeerLeft,
    TickEnded,
)
from ringscope.simulation.checkpoints import Checkpoint, Checkpoints, state_hash
from ringscope.simulation.faults.peers import Fail
from ringscope.simulation.inputs import RunInputs
from ringscope.simulation.rerun import RerunCache
from simulation.tiny_runs import cluster_at, new_node, only, tiny

CRASH = Fail(60, 3)


def rerun_of(*lines, until=None, ticks=80, actions=(), **options):
    return RunInputs.of(tiny(*lines, ticks=ticks), 1, actions).rerun(until, **options)


def numbers(ticks):
    return [tick.number for tick in ticks]


def events(kind, ticks):
    return only(kind, [event for tick in ticks for event in tick.events])


def saved_tick(rerun, tick):
    """Return the tick of the last checkpoint up to `tick`, or None."""
    rerun.cache.take_cluster(0)  # This discards the last cluster.
    cluster = rerun.cache.take_cluster(tick)
    return cluster and cluster.tick


@pytest.mark.parametrize(
    ("limit", "until", "end"), [(None, None, 9), (6, None, 6), (6, 8, 6), (8, 5, 5), (20, None, 9)]
)
def test_ticks_and_spans_stop_at_the_earliest_limit(limit, until, end):
    rerun = rerun_of(until=limit, ticks=9)
    assert numbers(rerun.ticks(until, since=2)) == list(range(2, end))
    assert [event.tick for event in events(TickEnded, rerun.spans(until))] == list(range(end))


def test_a_span_ends_before_each_checkpoint_tick_and_each_fault():
    assert numbers(rerun_of(str(CRASH)).spans()) == [0, 24, 49, 59, 74, 79]


def test_only_traced_ticks_list_their_messages():
    ticks = list(rerun_of(ticks=6).ticks(traced=[2, 4]))
    assert [tick.number for tick in ticks if tick.traffic] == [2, 4]
    assert ticks[2].traffic == only(MessagesSent, ticks[2].events)


@pytest.mark.parametrize("checkpoints", [True, False])
def test_cluster_at_gives_the_state_of_the_run_in_any_order(checkpoints):
    rerun = rerun_of(str(CRASH), checkpoints=checkpoints)
    for tick in 62, 27, 27, 55, 99:
        with rerun.cluster_at(tick) as cluster:
            expected = cluster_at(rerun.scenario, min(tick, 80), seed=1, trace=False)
            assert state_hash(cluster) == state_hash(expected)


@pytest.mark.parametrize(
    ("kept", "wanted", "tick", "is_reused"),
    [
        (30, 30, 30, True),
        (30, 49, 30, True),
        (25, 26, 25, True),
        (30, 29, 25, False),
        (30, 50, 50, False),
        (10, 24, 10, True),
    ],
)
def test_the_cache_returns_the_closest_state_that_is_not_past_a_tick(kept, wanted, tick, is_reused):
    scenario = tiny(ticks=60)
    checkpoints = Checkpoints()
    for saved in 25, 50:
        checkpoints.save(cluster_at(scenario, saved, trace=False))
    cache = RerunCache(checkpoints)
    cache.keep_cluster(cluster := cluster_at(scenario, kept, trace=False))
    taken = cache.take_cluster(wanted)
    assert (taken.tick, taken is cluster) == (tick, is_reused)
    assert cache.take_cluster(wanted) is not cluster


def test_the_cache_closes_each_cluster_that_it_discards():
    closed = []
    cache = RerunCache()
    for tick in 1, 2, 3:
        cluster = cluster_at(tiny(), tick)
        cluster.close = lambda tick=tick: closed.append(tick)
        cache.keep_cluster(cluster)
        if tick == 2:
            assert (cache.take_cluster(1), closed) == (None, [1, 2])
    del cache
    assert closed == [1, 2, 3]


@pytest.mark.parametrize(
    ("fault", "back_to", "saved"),
    [
        (54, None, [25, 50]),
        (55, None, [None, 50]),
        (50, None, [25, 50]),
        (49, None, [25, 25]),
        (54, 49, [25, 25]),
        (54, 50, [None, 50]),
    ],
)
def test_spans_save_a_checkpoint_only_in_the_30_ticks_before_a_fault(fault, back_to, saved):
    rerun = rerun_of(f"AT {fault} FAIL 3")
    list(rerun.spans(back_to=back_to))
    assert [saved_tick(rerun, tick) for tick in (49, 79)] == saved


def test_going_to_a_tick_saves_every_checkpoint_on_the_way():
    rerun = rerun_of()
    with rerun.cluster_at(60):
        pass
    assert [saved_tick(rerun, tick) for tick in (24, 49, 79)] == [None, 25, 50]


def test_the_cache_records_the_start_and_the_end_of_each_operation():
    rerun = rerun_of("AT 10 CREATE k v", ticks=20)
    ticks = list(rerun.ticks())
    assert list(rerun.cache.operations.items()) == [(1, *events(OperationStarted, ticks))]
    assert list(rerun.cache.ends.items()) == [(1, *events(OperationEnded, ticks))]


def test_a_query_profits_from_the_variants_of_an_earlier_one_only_if_they_are_shared():
    rerun = rerun_of("AT 10 CREATE k v", ticks=20)
    calls = CallTracker(rerun.scenario)
    for tick in rerun.ticks():
        calls.on_tick(tick)

    def query(max_work):
        return Alternatives(rerun, calls, [], max_work).with_timeout(4, calls.ids[1])

    query(100)
    with pytest.raises(WorkLimitError):
        query(0)
    rerun.cache.alternatives = {}
    assert query(100) is query(0)


def test_a_run_without_an_action_begins_before_it_and_leaves_the_original_unchanged():
    rerun = rerun_of(str(CRASH), "AT 76 FAIL 2")
    with rerun.cluster_at(70):
        pass
    ticks = list(rerun.ticks_without([CRASH], since=70))
    assert numbers(ticks) == list(range(50, 80))
    assert [event.peer for event in events(PeerFailed, ticks)] == [2]
    spans = list(rerun.spans_without([CRASH], since=30, until=70))
    assert (spans[0].number, spans[-1].number, events(PeerFailed, spans)) == (49, 69, [])
    assert numbers(rerun.spans_without([CRASH], since=60, until=99))[-1] == 79
    assert [event.peer for event in events(PeerFailed, rerun.ticks())] == [3, 2]


def test_a_run_with_a_replaced_action_keeps_the_others():
    rerun = rerun_of("AT 5 FAIL 1", "AT 5 FAIL 2", ticks=8)
    ticks = rerun.ticks_with({Fail(5, 1): Fail(5, 3)})
    assert [event.peer for event in events(PeerFailed, ticks)] == [3, 2]


def test_a_run_with_another_timeout_keeps_the_seed_and_the_injected_actions():
    crashes = [Fail(18, 2), Fail(18, 3)]
    rerun = rerun_of("AT 10 CREATE k v", "AT 20 READ k VIA 1", ticks=32, actions=crashes)
    ticks = list(rerun.ticks_with_timeout(4))
    end = events(OperationEnded, ticks)[-1]
    assert (end.tick, end.outcome, ticks[0].cluster.seed) == (24, "timeout", 1)


@pytest.mark.parametrize(
    "compute",
    [
        lambda rerun: list(rerun.ticks()),
        lambda rerun: list(rerun.spans()),
        lambda rerun: list(rerun.ticks_with({})),
        lambda rerun: list(rerun.spans_without([], 0, 2)),
        lambda rerun: list(rerun.ticks(since=2)),
    ],
)
def test_a_rerun_yields_to_the_server_after_each_tick_or_span(compute):
    yields = []
    compute(replace(rerun_of(ticks=2), yield_now=lambda: yields.append(1)))
    assert len(yields) == 2


def test_a_peer_is_up_in_the_tick_in_which_it_leaves_but_not_in_that_of_its_crash():
    ticks = rerun_of("AT 10 FAIL 1", "AT 10 LEAVE 3", ticks=14).ticks(since=9)
    states = {tick.number: (tick.peers_up, only(PeerLeft, tick.events)) for tick in ticks}
    [left] = [number for number, (_, leaves) in states.items() if leaves]
    assert states[9][0] == [True, True, True]
    assert states[left][0] == [False, True, True]
    assert states[left + 1][0] == [False, True, False]


def test_a_peer_is_up_in_the_tick_in_which_its_code_fails():
    code = new_node("def tick(self):\n    assert (self.id, self.now) != (2, 1)")
    ticks = RunInputs.of(tiny(peers=2, ticks=3, code=code)).rerun().ticks()
    assert [tick.peers_up for tick in ticks] == [[True, True], [True, True], [True, False]]


def test_every_second_checkpoint_is_dropped_when_they_exceed_their_capacity():
    clusters = [cluster_at(tiny(ticks=101), tick, trace=False) for tick in (25, 50, 75, 100)]
    checkpoints = Checkpoints(sum(Checkpoint(cluster).size for cluster in clusters[:2]))
    kept = []
    for cluster in clusters:
        checkpoints.save(cluster)
        kept.append([checkpoints.latest_until(tick) for tick in (49, 99)])
    assert kept[:3] == [[25, 25], [25, 50], [None, 50]]
    assert checkpoints.latest_until(100) == 100


def test_a_checkpoint_can_continue_with_the_actions_of_another_cluster():
    cluster = cluster_at(tiny(), 5)
    checkpoint = Checkpoint(cluster)
    crash = cluster.inject(CRASH)
    assert checkpoint.restore().injected() == []
    assert checkpoint.restore(cluster).injected() == [crash]
