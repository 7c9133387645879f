"""The limits on messages, log lines and endless loops, and the line that is blamed for them."""

from types import SimpleNamespace

import pytest
from msgspec.structs import replace

from ringscope.events import Caller, NodeFailed
from ringscope.peers.python.loading import loop_guard
from ringscope.peers.python.loading.sources import NodeSources
from ringscope.peers.python.runaway import (
    Allowance,
    ExcessOutput,
    Failures,
    dominant_stack,
    scale_of,
)

SOURCE = """
def tell(): ...
def spread(): tell()
def tick():
    # spread()
    spread()
    tell()
"""
CODE = SimpleNamespace(name="mine", sources=NodeSources.of("mine.py", SOURCE))
TELL = Caller("mine.py", 2, "tell")
SPREAD = Caller("mine.py", 3, "spread")
TICK = Caller("mine.py", 6, "tick")


@pytest.mark.parametrize(
    ("peers", "keys", "scale"), [(1, 0, 1), (10, 199, 1), (11, 100, 2), (10, 200, 2), (20, 300, 24)]
)
def test_limits_grow_with_the_cube_of_the_peers_and_with_the_keys(peers, keys, scale):
    assert scale_of(peers, keys) == scale


def test_output_counts_against_the_allowance_for_40_ticks():
    allowance = Allowance("log", 2)
    remaining = []
    for count in [7, 3] + [0] * 40:
        allowance.remaining -= count
        remaining.append(allowance.remaining)
        allowance.end_tick()
    assert [120_000 - left for left in remaining] == [7] + [10] * 39 + [3, 0]


def deed(*locations, kind="", call=0, handled="", peer=1):
    return ExcessOutput(peer, kind, locations, call, handled)


@pytest.mark.parametrize(("remaining", "is_spent"), [(0, False), (-1, True)])
def test_allowance_is_spent_by_1000_excess_messages_in_a_row(remaining, is_spent):
    allowance = Allowance("messages", 1)
    allowance.deeds += [deed()] * 999
    allowance.remaining = remaining
    assert not allowance.is_spent
    allowance.end_tick()
    allowance.deeds.append(deed())
    assert allowance.is_spent == is_spent


def failure(deeds, counts=(100_001,), limit="messages", excess=""):
    """Return the failure in tick 50, after `counts` messages in the last ticks."""
    allowance = Allowance(limit, 1)
    for count in counts[:-1]:
        allowance.remaining -= count
        allowance.end_tick()
    allowance.remaining -= counts[-1]
    allowance.deeds += deeds
    return allowance.failure(50, CODE, excess)


def test_flood_is_blamed_on_the_caller_of_a_helper_that_sent_the_most_frequent_kind():
    flood = [deed(TELL, SPREAD, TICK, kind="ping", peer=peer) for peer in (1, 2, 3)]
    found = failure([deed(TICK, kind="pong"), *flood, deed(TICK, kind="ping", peer=5)])
    assert replace(found, error="") == NodeFailed(
        50, 3, "mine.py", 3, "spread", "", "", (TICK,), limit="messages"
    )
    assert "sent 3 of the last 5 messages, as ping, through mine.py:2." in found.error
    assert "not handling an incoming message" in found.error


def test_flood_without_a_known_line_is_blamed_on_the_program():
    found = failure([deed(), deed()], limit="log", excess="Too much.")
    assert (found.file, found.line, found.handler, found.limit) == ("mine", 0, "the program", "log")
    assert found.error.startswith("Too much. ")
    assert "logged all of the last 2 log lines." in found.error


def test_flood_through_a_function_with_one_caller_is_blamed_on_that_function():
    found = failure([deed(SPREAD, TICK)])
    assert (found.line, found.callers) == (3, (TICK,))
    assert "through" not in found.error


@pytest.mark.parametrize(
    ("counts", "figures"),
    [
        ((60_000, 0, 50_000), "110,000 messages within 3 ticks, and the limit is 100,000."),
        ((100, 149, 1), "busiest tick had 149 messages"),
        ((100, 150, 1), "from 100 in tick 48 to 150 in tick 49"),
        ((20, 10, 10, 0, 90), "from 10 in tick 48 to 90 in tick 50"),
    ],
)
def test_flood_is_reported_with_its_size_and_growth(counts, figures):
    assert figures in failure([deed(TICK)], counts).error


@pytest.mark.parametrize(("sizes", "each"), [((3, 3, 2), "3"), ((1, 1, 5), "about 2.3")])
def test_flood_is_reported_with_the_messages_that_each_incoming_message_causes(sizes, each):
    deeds = [deed(TICK, handled="pong", call=9)]
    for call, size in enumerate(sizes):
        deeds += [deed(TICK, handled="ping", call=call)] * size
    error = failure(deeds).error
    assert "handled 3 incoming ping." in error
    assert error.endswith(f"was {each}.")


@pytest.mark.parametrize(
    ("stacks", "dominant"),
    [
        ([], ""),
        (["abm", "cbm"], "bm"),
        (["abm", "abm", "cm"], "abm"),
        (["abm", "abm", "cm", "dm"], "m"),
        (["x", "y", "y", "z"], "y"),
    ],
)
def test_dominant_stack_is_the_longest_chain_of_outer_calls_with_a_majority(stacks, dominant):
    assert dominant_stack([tuple(stack) for stack in stacks]) == tuple(dominant)


def error_at(peer):
    return NodeFailed(5, peer, "mine.py", 3, "tick", "a message", "RuntimeError")


@pytest.mark.parametrize(
    ("has_limits", "are_endless"),
    [(True, [True, False]), (True, [False, True]), (False, [True, True])],
)
def test_error_crashes_only_its_peer_and_only_once(has_limits, are_endless):
    events = []
    failures = Failures(has_limits)
    for peer, is_endless in enumerate(are_endless, 1):
        failures.add(error_at(peer), events.append, is_endless)
    assert failures.end_tick(5, lambda: [1, 2, 3], events.append) == [1, 2]
    assert not failures.end_tick(6, lambda: [3], events.append)
    assert events == [error_at(1), error_at(2)]


def test_second_endless_loop_crashes_all_peers_beginning_with_its_own():
    events = []
    failures = Failures(has_limits=True)
    for peer, is_endless in (2, True), (5, False), (3, True), (4, False):
        failures.add(error_at(peer), events.append, is_endless)
    assert failures.end_tick(6, lambda: [1, 2, 3, 4], events.append) == [2, 5, 3, 1, 4]
    assert [(event.peer, event.tick, event.limit) for event in events] == [
        (2, 5, None), (5, 5, None), (3, 6, "time"), (1, 6, "time"), (4, 6, "time"),
    ]  # fmt: skip


@pytest.mark.parametrize(
    ("source", "line"),
    [
        ("for a in range(10): pass", None),
        ("for a in range(11): pass", 1),
        ("for a in range(9): pass\nfor a in range(9): pass", None),
        ("for a in range(2):\n for b in range(4): pass", None),
        ("for a in range(2):\n for b in range(5): pass", 1),
        ("for a in range(2):\n while (a := a + 1) < 99: pass", 2),
        ("for a in range(2):\n def f():\n  for b in range(9): pass\n f()", None),
        ("if True:\n def f():\n  for b in range(11): pass\n f()", 3),
    ],
)
def test_loop_with_its_nested_loops_is_stopped_after_the_allowed_rounds(source, line, monkeypatch):
    counting = loop_guard._COUNT.replace(f"> {loop_guard.MAX_ROUNDS}:", "> 10:")
    monkeypatch.setattr(loop_guard, "_COUNT", counting)
    monkeypatch.setattr(loop_guard, "MAX_ROUNDS", 10)
    code = loop_guard.compile_guarded(source, "mine.py")
    if line is None:
        exec(code, {})
        return
    with pytest.raises(RuntimeError) as caught:
        exec(code, {})
    assert caught.traceback[-1].lineno + 1 == line
    assert loop_guard.is_from_guard(caught.value)


def test_exception_in_the_last_allowed_round_is_not_an_endless_loop(monkeypatch):
    monkeypatch.setattr(loop_guard, "MAX_ROUNDS", 10)
    with pytest.raises(ZeroDivisionError) as caught:
        exec(loop_guard.compile_guarded("for a in range(10): 1 / (9 - a)", "mine.py"), {})
    assert not loop_guard.is_from_guard(caught.value)
