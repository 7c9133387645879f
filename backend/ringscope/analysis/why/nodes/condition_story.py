"""Explain how a user's code came to break an invariant or liveness condition, or to raise."""

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Sequence
from itertools import islice
from typing import NamedTuple

from ringscope.analysis.why.causes import CauseTracker
from ringscope.analysis.why.explanation import ExplanationStep, as_essential, in_order
from ringscope.analysis.why.missing_messages import MissingMessages
from ringscope.analysis.why.nodes.counterexample import Counterexample, ValueChange
from ringscope.analysis.why.nodes.data_flow import DataFlow, find_sender, is_first_start
from ringscope.analysis.why.nodes.handler_calls import HandlerCall
from ringscope.analysis.why.nodes.handler_steps import call_steps, waiting_step
from ringscope.analysis.why.nodes.omissions import dropped_input, skipped_writes, stalled_request
from ringscope.analysis.why.nodes.state import show, stem
from ringscope.analysis.why.nodes.story import Story, calls_leading_to, record_story, story_ticks
from ringscope.analysis.why.nodes.writes import ABSENT, Write
from ringscope.checking.history.incidents import Incident
from ringscope.events import NodeFailed
from ringscope.simulation.rerun import Rerun

#: In a large group, the values of at most this many peers are followed.
_FOLLOWED_PEERS = 4
#: A condition that counts may need hundreds of entries. We follow this many of the latest writers.
_FOLLOWED_CALLS = 8
#: The most steps for calls before an exception, for stuck peers, and for missing messages.
_BEFORE = 3
_STUCK = 2
_MISSING = 2


def condition_steps(
    rerun: Rerun,
    found: Counterexample,
    roots: Collection[Incident],
    incidents: CauseTracker,
    is_stuck: bool,
) -> list[ExplanationStep]:
    """Return the steps that explain how an invariant or liveness condition came to be false.

    Args:
        found: The peers and values that make the condition false.
        roots: The proven root causes.
        is_stuck: Whether the problem is that the values did not change. Steps on what the peers are
            waiting for are then added.
    """
    ticks = story_ticks(rerun, found.tick)
    handlers = record_story(rerun, ticks, found.peers[:_FOLLOWED_PEERS])
    flow = DataFlow(handlers.calls(ticks.start, found.tick))
    writes = _latest_writes(flow, found)
    symptoms = list(dict.fromkeys(write.call for write in writes))
    written = {change.new for call in symptoms for change in call.changes if "'" in change.new}
    story = Story(rerun.cache.operations, flow, symptoms, written, is_stuck)
    story.keep_writes(writes)
    story.keep(islice(skipped_writes(flow, writes, found.peers[:_FOLLOWED_PEERS]), 1))
    stuck = list(found.values)[:_STUCK] if is_stuck else ()
    story.keep_new(call for peer in stuck for call in stalled_request(flow, peer))
    # If the run is stuck, the values that did arrive are not the problem.
    if not is_stuck:
        _keep_origins(story, flow, writes)
    story.show_causes(roots, incidents, found.tick)
    if writes and not is_stuck and _is_recognizable(writes[0]):
        story.keep(dropped_input(flow, writes[0]))
    story.show(symptoms)
    steps = story.steps()
    missing = list(MissingMessages(story.missed, incidents, found.tick).steps())[:_MISSING]
    waits = [
        step for peer in stuck for step in waiting_step(handlers, peer, ticks.start, found.tick)
    ]
    return in_order(steps, as_essential([*missing, *waits[:1]]), waits[1:])


def _keep_origins(story: Story, flow: DataFlow, writes: Iterable[Write]) -> None:
    """Keep the calls that the values of `writes` came through."""
    for write in writes:
        if is_first_start(write.call):
            continue
        trail = flow.trail(write.call, write.new) if _is_recognizable(write) else []
        story.keep_trail(trail)
        sender = find_sender(flow.receipt(write.call))
        if sender is None or sender in trail[:-1] or not story.is_short:
            continue
        if sender.changes:
            story.keep_new([flow.receipt(sender)])
        else:
            # A sender that changed nothing only reported its state, perhaps in another form.
            for writer in flow.writers(sender)[:1]:
                story.keep([writer, find_sender(writer)])


def _is_recognizable(write: Write) -> bool:
    """Return whether an equal value elsewhere is probably the source of the written value.

    That is not so for a flag, an empty value, or a counter with one digit.
    """
    old = write.old
    new = write.new
    is_counter = isinstance(old, int) and isinstance(new, int) and abs(new) < 10
    return bool(new) and new is not True and new is not ABSENT and not is_counter


def _latest_writes(flow: DataFlow, found: Counterexample) -> list[Write]:
    """Return the writes that make a condition false, latest first, from the last few calls."""
    writes = sorted(_last_writes(flow, found), key=lambda write: -write.call.number)
    calls = list(dict.fromkeys(write.call for write in writes))[:_FOLLOWED_CALLS]
    return [write for write in writes if write.call in calls]


def _last_writes(flow: DataFlow, found: Counterexample) -> Iterator[Write]:
    """Yield the last write of each value that makes a condition false."""
    holders = list(_holders(flow, found))
    for label in _labels(found):
        histories = []
        for holder in holders:
            history = _writes_to(label, holder.writes, holder.changes)
            histories.append([write for write in history if write.call.tick <= holder.until])
        for history in filter(None, histories):
            yield from _deciding_writes(history, histories)


def _labels(found: Counterexample) -> list[str]:
    """Return the displayed names of the values that make a condition false."""
    held = [*found.remains, *found.values.items()]
    labels = [label for _, values in held for label in values]
    # An entry that no peer has any more can matter too.
    for change in found.last_changes(1):
        labels += change.old or ()
    return list(dict.fromkeys(labels))


class _Holder(NamedTuple):
    """The history of a peer whose values after tick `until` make a condition false."""

    writes: Sequence[Write]
    changes: Sequence[ValueChange]
    until: int


def _holders(flow: DataFlow, found: Counterexample) -> Iterator[_Holder]:
    """Yield the followed peers: first those with values from before a crash, then the others."""
    followed = found.peers[:_FOLLOWED_PEERS]

    def holder(peer: int, until: int) -> _Holder:
        writes = [write for write in flow.all_writes() if write.call.peer == peer]
        changes = [change for change in found.changes if change.peer == peer]
        return _Holder(writes, changes, until)

    for peer, values in found.remains:
        if peer in followed:
            ticks = [c.tick for c in found.changes if c.peer == peer and c.new == values]
            yield holder(peer, max(ticks, default=found.tick))
    for peer in found.values:
        if peer in followed:
            yield holder(peer, found.tick)


def _writes_to(label: str, writes: Sequence[Write], changes: Sequence[ValueChange]) -> list[Write]:
    """Return those `writes` of one peer that changed the value which is displayed as `label`."""
    variable = re.sub(r"\[\d+:\]$", "", label)
    if direct := [write for write in writes if write.overlaps(variable)]:
        return direct
    # The value is computed by a property, so only the ticks in which it changed are known.
    found = []
    for change in changes:
        if (change.old or {}).get(label) != change.new.get(label):
            in_tick = [write for write in writes if write.call.tick == change.tick]
            found += _likely_writes(label, change.new.get(label), in_tick)[-1:]
    return found


def _likely_writes(label: str, shown: str | None, writes: list[Write]) -> list[Write]:
    """Narrow `writes` down to those that look most like setting `label` to the value `shown`."""
    clues: list[Callable[[Write], bool]] = [
        lambda write: stem(write.name) == stem(label),
        lambda write: bool(write.path) and show(write.path[0][1]) in label,
        lambda write: show(write.new) == shown,
    ]
    for clue in clues:
        if matching := list(filter(clue, writes)):
            writes = matching
    return writes


def _deciding_writes(history: list[Write], histories: list[list[Write]]) -> Iterator[Write]:
    """Yield the last write in the `history` of a value, and for a list also that of one item.

    Items cannot be hidden from a condition without moving the others. So we take the first item in
    which the `histories` of the peers disagree, or else an item that the last write repeats.
    """
    last = history[-1]
    items = {w.path: w for w in history if w.path and w.path[-1][0] == "index"}
    present = [write for write in items.values() if write.new is not ABSENT]
    final_values = [{write.path: write.new for write in other} for other in histories]

    def is_disputed(write: Write) -> bool:
        return any(values.get(write.path, write.new) != write.new for values in final_values)

    candidates = [write for write in present if is_disputed(write)]
    if not candidates:
        candidates = [write for write in present if write.new == last.new]
    yield last
    yield from candidates[:1]


def error_steps(
    rerun: Rerun, peer: int, tick: int, roots: Collection[Incident], incidents: CauseTracker
) -> list[ExplanationStep]:
    """Explain an exception of `peer` in `tick`: show the failed handler call and earlier calls.

    `roots` are the proven root causes among the `incidents`.
    The list is empty if no call of `peer` failed in `tick`.
    """
    ticks = story_ticks(rerun, tick)
    scenario = rerun.scenario
    handlers = record_story(rerun, ticks, [peer])
    calls = handlers.calls(ticks.start, tick)
    failed = [call for call in calls if call.peer == peer and call.tick == tick and _raised(call)]
    if not failed:
        return []
    if not (scenario.capabilities.shows_variables and failed[0].is_handler):
        steps = call_steps([failed[0], *calls_leading_to(failed[0], _BEFORE)][::-1])
        return [*steps[:-2], *as_essential(steps[-2:])]
    flow = DataFlow(calls[: calls.index(failed[0]) + 1])
    story = Story(rerun.cache.operations, flow, failed)
    story.keep([failed[0], flow.find_trigger(failed[0])])
    writes = _writes_behind_error(flow, failed[0])
    story.keep_writes(writes)
    _keep_origins(story, flow, writes)
    story.show_causes(roots, incidents, tick)
    story.show(calls_leading_to(failed[0], _BEFORE))
    return story.steps()


def _raised(call: HandlerCall) -> bool:
    return any(isinstance(event, NodeFailed) for event in call.events)


def _writes_behind_error(flow: DataFlow, failed: HandlerCall) -> list[Write]:
    """Return the last write of each variable that the failed line of a call used."""
    reads = flow.reads(failed)
    words = failed.lines[-1].mentions.words if failed.lines else frozenset()
    named = [write for write in reads if stem(write.name) in words]
    # If the failed line names no variable, it got its values from earlier lines.
    last_by_name = {write.name: write for write in reversed(named or reads)}
    return list(last_by_name.values())
