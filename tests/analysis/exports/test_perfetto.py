"""Traces for Perfetto: format and content."""

import json
from collections import Counter, defaultdict
from itertools import pairwise
from typing import Any

import pytest
from tests.checking.history.runs import events_of, run_of

from ringscope.analysis.exports.perfetto import TICK, trace_json
from ringscope.analysis.exports.traces import ExportTooLargeError
from ringscope.events import ActionApplied, OperationEnded, OperationStarted

TEXT = (
    "MAX_NNB: 5\nTICKS: 60\nSTARTS_PER_TICK: 5\nAT 20 CREATE tea hot\nAT 20 CREATE milk cold\n"
    "AT 24 FAIL 2\nAT 26 DELAY 2 UNTIL 30\nAT 26 DROP 0.2 UNTIL 40\nAT 30 READ tea\nAT 40 JOIN 6\n"
)
#: What each phase must have besides name, ts, pid and tid.
NEEDS = {"X": {"dur"}, "s": {"id", "cat"}, "f": {"id", "cat", "bp"}, "b": {"id", "cat"}}
NEEDS |= {"e": {"id", "cat"}, "i": {"s"}, "M": {"args"}}


def trace(text: str = TEXT, span: range | None = None) -> list[dict[str, Any]]:
    rerun = run_of(text)
    written = b"".join(trace_json(rerun, span or range(rerun.until)))
    document = json.loads(written)
    assert set(document) == {"displayTimeUnit", "otherData", "traceEvents"}
    events: list[dict[str, Any]] = document["traceEvents"]
    return events


@pytest.mark.slow
def test_every_event_has_the_fields_required_by_its_phase() -> None:
    for event in trace():
        assert {"ph", "name", "ts", "pid", "tid"} <= set(event), event
        assert NEEDS[event["ph"]] <= set(event), event
        assert event["ts"] >= 0
    scopes = {event["s"] for event in trace() if event["ph"] == "i"}
    assert scopes == {"g", "p", "t"}


def test_every_peer_is_a_named_process() -> None:
    names = {e["pid"]: e["args"]["name"] for e in trace() if e["name"] == "process_name"}
    assert names == {peer: f"peer {peer}" for peer in range(1, 7)}


def test_both_ends_of_an_arrow_lie_in_a_slice() -> None:
    slices: dict[tuple[int, int], list[tuple[int, int]]] = defaultdict(list)
    flows: dict[int, dict[str, dict[str, Any]]] = defaultdict(dict)
    events = trace()
    for event in events:
        if event["ph"] == "X":
            slices[event["pid"], event["tid"]].append((event["ts"], event["ts"] + event["dur"]))
        elif event["ph"] in "sf":
            flows[event["id"]][event["ph"]] = event
    assert flows
    marks = {(e["pid"], e["tid"], e["ts"]) for e in events if e.get("s") == "t"}
    assert marks
    for number, ends in flows.items():
        assert isinstance(number, int), "Perfetto draws no others"
        assert set(ends) == {"s", "f"}
        assert ends["s"]["ts"] < ends["f"]["ts"]
        for end in ends.values():
            around = slices[end["pid"], end["tid"]]
            assert any(first <= end["ts"] <= last for first, last in around), end
            assert (end["pid"], end["tid"], end["ts"]) not in marks, "an arrow would begin there"
    delayed = [e for e in flows.values() if e["f"]["ts"] - e["s"]["ts"] > TICK]
    assert delayed, "a delayed message has a longer arrow"
    for spans in slices.values():
        assert all(earlier[1] <= later[0] for earlier, later in pairwise(spans))


def test_all_operations_and_actions_are_shown() -> None:
    shown, events = trace(), list(events_of(run_of(TEXT)))
    phases = Counter(event["ph"] for event in shown if event["cat"] == "operation")
    assert phases["b"] == sum(isinstance(event, OperationStarted) for event in events)
    assert phases["e"] == sum(isinstance(event, OperationEnded) for event in events)
    lines = {event["name"] for event in shown if event.get("s") == "g"}
    assert {str(event.action) for event in events if isinstance(event, ActionApplied)} <= lines


def test_only_the_requested_ticks_are_shown() -> None:
    events = [event for event in trace(span=range(20, 25)) if event["ph"] in "Xi"]
    assert {event["ts"] // TICK for event in events} == set(range(20, 25))


def test_an_operation_that_began_before_the_trace_has_both_ends() -> None:
    ends = [event for event in trace(span=range(21, 25)) if event["cat"] == "operation"]
    assert Counter((event["name"], event["ph"]) for event in ends) == {
        (name, phase): 1 for name in ("create tea", "create milk") for phase in "be"
    }


@pytest.mark.slow
def test_too_many_messages_raise_an_error_before_any_output() -> None:
    rerun = run_of("MAX_NNB: 1000\nTICKS: 5000\n")
    with pytest.raises(ExportTooLargeError, match=r"choose at most [0-9]+ ticks"):
        next(trace_json(rerun, range(rerun.until)))
