"""Every detection, operation and message can be explained, by true events of the run."""

import re

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from tests.checking.history.runs import events_of, run_of, scenarios

from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import Explanation
from ringscope.analysis.why.facts.membership import DetectionVerb
from ringscope.analysis.why.message import WhyMessage
from ringscope.analysis.why.operation import WhyOperation
from ringscope.checking.history.message_tracker import traced_message
from ringscope.events import (
    AnyEvent,
    CopyStored,
    MembersRemoved,
    MembersSuspected,
    MessagesSent,
    OperationEnded,
    OperationStarted,
    PeerFailed,
)
from ringscope.simulation.inputs import RunInputs

_CRASHED = re.compile(r"[Pp]eers? ([0-9, and]+?) crashed at tick ([0-9]+)")
_LINE = re.compile(r"\((AT [^)]*)\)")


def check(explanation: Explanation, events: list[AnyEvent], text: str) -> None:
    """Check that all crashes, lines and messages in an explanation exist."""
    crashes = {(event.peer, event.tick) for event in events if isinstance(event, PeerFailed)}
    sent = {
        traced_message(event, number).id: traced_message(event, number)
        for event in events
        if isinstance(event, MessagesSent)
        for number in range(len(event.kinds))
    }
    assert explanation.answer.endswith(".")
    assert explanation.steps[-1].part in ("effect", "missing")
    assert [step.tick for step in explanation.steps] == sorted(
        step.tick for step in explanation.steps
    )
    for sentence in [explanation.answer, *(step.text for step in explanation.steps)]:
        for peers, tick in _CRASHED.findall(sentence):
            for peer in re.findall("[0-9]+", peers):
                assert (int(peer), int(tick)) in crashes, sentence
        for lines in _LINE.findall(sentence):
            for line in re.split(r", (?=AT )| and (?=AT )", lines):
                assert line in text, sentence
    for step in explanation.steps:
        for ref in step.messages:
            message = sent[ref.id]
            assert (message.source, message.target) == (ref.source, ref.target)


@pytest.mark.slow
@settings(max_examples=10)
@given(text=scenarios, seed=st.integers(0, 99), start=st.integers(0, 50))
def test_every_suspicion_and_removal_can_be_explained(text: str, seed: int, start: int) -> None:
    rerun = run_of(text, seed)
    events = list(events_of(rerun))
    facts: list[tuple[DetectionVerb, int, int, int]] = []
    for event in events:
        if isinstance(event, MembersSuspected | MembersRemoved):
            verb: DetectionVerb = "suspect" if isinstance(event, MembersSuspected) else "remove"
            pairs = zip(event.observers, event.members, strict=True)
            facts += [(verb, by, of, event.tick) for by, of in pairs]
    for verb, by, of, tick in facts[start::17][:5]:
        explanation = WhyDetection(verb, by, of, tick + 1).answer(rerun)
        assert explanation.steps[-1].tick == tick
        check(explanation, events, text)


@pytest.mark.slow
@settings(max_examples=10)
@given(text=scenarios, seed=st.integers(0, 99))
def test_every_operation_can_be_explained(text: str, seed: int) -> None:
    rerun = run_of(text, seed)
    events = list(events_of(rerun))
    started = [event for event in events if isinstance(event, OperationStarted)]
    ended = {event.transaction: event for event in events if isinstance(event, OperationEnded)}
    written = {
        event.version[1]
        for event in events
        if isinstance(event, CopyStored) and event.cause == "write"
    }
    for event in started:
        explanation = WhyOperation(event.transaction).answer(rerun)
        check(explanation, events, text)
        if end := ended.get(event.transaction):
            assert explanation.steps[-1].tick == end.tick
            wrote = event.transaction in written
            if (
                end.outcome == "failure"
                and event.kind != "read"
                and "wrong" not in explanation.question
            ):
                assert "Nothing was written." in explanation.notes
            if re.search(r"Nothing was written|No peer had stored the write\.", repr(explanation)):
                assert not wrote, text
            if re.search("stored the write, (so it may|but no peer)", repr(explanation)):
                assert wrote, text
            if (
                end.outcome == "timeout"
                and end.answered
                and "left no time" not in explanation.answer
            ):
                assert f"only {end.answered} of" in explanation.answer


@pytest.mark.slow
@settings(max_examples=8)
@given(text=scenarios, seed=st.integers(0, 99), fraction=st.floats(0, 1, exclude_max=True))
def test_every_message_can_be_explained(text: str, seed: int, fraction: float) -> None:
    rerun = run_of(text, seed)
    events = list(events_of(rerun))
    messages = [
        traced_message(event, number).id
        for event in events
        if isinstance(event, MessagesSent)
        for number in range(len(event.kinds))
    ]
    check(WhyMessage(messages[int(fraction * len(messages))]).answer(rerun), events, text)


def test_rerun_in_spans_gives_the_same_events_as_single_ticks_even_without_a_fault():
    text = "MAX_NNB: 5\nTICKS: 120\nAT 20 CREATE k v\nAT 40 DROP 0.3 UNTIL 70\nAT 61 FAIL 2\n"
    inputs = RunInputs("spans", text, 1)
    rerun, crash = inputs.rerun(), inputs.scenario.timeline[-1:]

    def events(ticks):
        return [repr(event) for tick in ticks for event in tick.events]

    assert len([*rerun.spans()]) < 60
    assert events(rerun.spans()) == events(inputs.rerun().ticks())
    later = events(rerun.spans_without(crash, 120, 120))
    every = events(inputs.rerun().ticks_without(crash, 0))
    assert len(later) < len(every)  # it began at a checkpoint
    assert later == every[-len(later) :]
