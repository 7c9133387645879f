"""Two runs differ only in what a reader would call a difference."""

import pytest
from msgspec.structs import replace
from tests.checking.history.made_up import (
    answer,
    applied,
    crash,
    feed,
    group,
    request,
    scenario_of,
    with_ticks,
)

from ringscope.checking.history.comparison import (
    CheckDifference,
    ComparedRun,
    NumberDifference,
    SettingDifference,
    changed_settings,
    compare,
    divergence_ticks,
)
from ringscope.checking.history.run_history import HistoryBuilder
from ringscope.events import Hop, ReplicaAnswered, ReplyTally


def actions(*lines):
    return [applied(line).action for line in lines]


def run_with(*events, name="a", lines=(), points=(), numbers=()):
    history = feed([HistoryBuilder()], with_ticks([*group(), *events], 22)).full()
    return ComparedRun(name, actions(*lines), history, dict(points), dict(numbers))


def read(started, ended, value="v", outcome="success", number=1):
    return [request(started, number, "read"), answer(ended, number, "read", outcome, value)]


@pytest.mark.parametrize(
    ("a", "b", "outcomes"),
    [
        (read(10, 12), read(10, 15, number=7), []),
        (read(10, 19), read(10, 19, "w"), [("success", "success")]),
        (read(10, 12), read(10, 12, outcome="timeout"), [("success", "timeout")]),
        (read(10, 19), read(10, 20), [("success", None)]),
        (read(10, 20), read(10, 21, "w", "failure"), []),
        ([request(10, 1, "update", "v")], [request(10, 1, "update", "w")], []),
        (read(10, 12)[:1], read(10, 21), []),
        (read(19, 21), [], [(None, "absent")]),
        (read(20, 21), [], []),
        (read(10, 12), [*read(10, 12), *read(10, 12, number=2)], [("absent", "success")]),
    ],
)
def test_operations_differ_in_their_result_as_known_at_the_last_common_tick(a, b, outcomes):
    pairs = compare(run_with(*a), run_with(*b), until=20, differ_at=10).operations
    found = [tuple(op.outcome if op else "absent" for op in (pair.a, pair.b)) for pair in pairs]
    assert found == outcomes


@pytest.mark.parametrize(("kind", "value"), [("read", None), ("update", "v")])
def test_running_operation_shows_nothing_from_after_the_last_common_tick(kind, value):
    answers = [ReplicaAnswered(tick, 1, kind, "k", "v", 2, True) for tick in (19, 20)]
    run = run_with(request(18, 1, kind, value), *answers, answer(21, 1, kind, value="v"))
    replies = Hop(19, 2, 1), Hop(20, 3, 1)
    tallies = ReplyTally(19, ()), ReplyTally(20, ())
    whole = replace(run.history.operations[0], replies=replies, tallies=tallies)
    run = run._replace(history=replace(run.history, operations=[whole]))
    [pair] = compare(run, run_with(), until=20, differ_at=10).operations
    assert pair.a == replace(
        whole, value=value, answers=[whole.answers[0]], replies=replies[:1], tallies=tallies[:1],
        ended=None, outcome=None,
    )  # fmt: skip


def test_marks_differ_by_what_they_show_before_the_last_common_tick():
    a = run_with(*read(5, 7), crash(19, 2), crash(20, 3))
    b = run_with(*read(5, 7, number=2), crash(10, 3))
    found = compare(a, b, until=20, differ_at=10)
    marks = [[(m.tick, m.peer, m.why) for m in side] for side in (found.marks_a, found.marks_b)]
    assert marks == [[(19, 2, "")], [(10, 3, "")]]


def test_actions_points_and_measures_are_compared_for_the_whole_run():
    a = run_with(
        lines=["5 READ k", "5 READ k", "50 FAIL 2"],
        points={("MP1", "join"): (10, 10), ("MP2", "read"): (9, 9), ("MP2", "delete"): (3, 3)},
        numbers={"lost": 1, "latency": 2},
    )
    b = run_with(
        name="b",
        lines=["5 READ k", "60 FAIL 3"],
        points={("MP1", "join"): (10, 10), ("MP2", "read"): (0, 9)},
        numbers={"lost": 4},
    )
    found = compare(a, b, until=20, differ_at=6)
    assert (found.a, found.b, found.until, found.differ_at) == ("a", "b", 20, 6)
    assert (found.actions_a, found.ticks_a) == (["AT 5 READ k", "AT 50 FAIL 2"], [5, 50])
    assert (found.actions_b, found.ticks_b) == (["AT 60 FAIL 3"], [60])
    assert found.checks == [CheckDifference("MP2", "read", 9, 0, 9)]
    assert found.numbers == [NumberDifference("lost", 1, 4), NumberDifference("latency", 2, None)]


def test_comparison_reads_like_a_diff():
    a = run_with(crash(9, 2), lines=["9 FAIL 2"], points={("MP2", "read"): (9, 9)})
    b = run_with(*read(5, 7), name="b", lines=["5 READ k"], points={("MP2", "read"): (0, 9)})
    settings = [SettingDifference("SEED", "1", "2")]
    heading, *lines = repr(compare(a, b, 20, 6, settings)).splitlines()
    assert "tick 6" in heading
    assert "SEED (1 and 2)" in heading
    assert [line[0] for line in lines] == ["-", "+", " ", " ", "+", "-"]
    assert lines[2].endswith("not started -> success")
    assert lines[3].endswith("9 -> 0 of 9")
    assert "not started -> running" in repr(compare(a, b, 6, 6))
    assert repr(compare(a, a, 20, None)) == "Runs a and a are the same up to tick 20."


@pytest.mark.parametrize(("count", "is_folded"), [(11, False), (12, True)])
def test_notebook_folds_a_comparison_after_twelve_lines(count, is_folded):
    a = run_with(lines=["5 READ k"] * count)
    html = compare(a, run_with(), 20, 6)._repr_html_()
    assert (html.count("READ k"), "<details>" in html) == (count, is_folded)


def test_settings_differ_by_their_values_and_the_seed_is_that_of_the_run():
    a = scenario_of("SEED: 5\nREPLICAS: 3\nSINGLE_FAILURE: 1")
    b = scenario_of("SEED: 6", peers=4)
    differences = {SettingDifference("MAX_NNB", "3", "4")}
    differences.add(SettingDifference("SINGLE_FAILURE", "1", "not set"))
    assert set(changed_settings((a, 1), (b, 1))) == differences
    assert changed_settings((a, 1), (a, 2)) == [SettingDifference("SEED", "1", "2")]


def test_runs_diverge_in_each_tick_with_other_actions_or_another_order():
    a = actions("1 FAIL 1", "2 FAIL 2", "3 READ a", "3 READ b")
    b = actions("1 FAIL 1", "3 READ b", "3 READ a", "4 FAIL 2")
    assert divergence_ticks(a, b) == [2, 3, 4]
