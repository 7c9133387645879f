"""Explain how a user's code came to break an invariant or liveness condition, or to raise."""

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from itertools import islice

from ringscope.events import NodeFailed
from ringscope.history.incidents import Incident
from ringscope.simulation.rerun import Rerun
from ringscope.why.causes import CauseTracker
from ringscope.why.explanation import ExplanationStep, as_essential, in_order
from ringscope.why.missing_messages import MissingMessages
from ringscope.why.nodes.counterexample import Counterexample, ValueChange
from ringscope.why.nodes.data_flow import DataFlow, find_sender, is_first_start
from ringscope.why.nodes.handler_steps import call_steps
from ringscope.why.nodes.omissions import dropped_input, skipped_writes, stalled_request
from ringscope.why.nodes.state import show, stem
from ringscope.why.nodes.story import Story, calls_leading_to, record_story, story_ticks
from ringscope.why.nodes.waiting import waiting_step
from ringscope.why.nodes.writes import ABSENT, Write

#: In a large group, the values of at most this many peers are followed.
_FOLLOWED_PEERS = 4
#: A condition that counts may need hundreds of entries. We follow this many of the latest writers.
_FOLLOWED_CALLS = 8
#: The most steps for calls before an exception, for stuck peers, and for missing messages.
_BEFORE, _STUCK, _MISSING = 3, 2, 2


def claim_steps(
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
    writes = sorted(_last_writes(flow, found), key=lambda write: -write.call.number)
    symptoms = [*dict.fromkeys(write.call for write in writes)][:_FOLLOWED_CALLS]
    writes = [write for write in writes if write.call in symptoms]
    written = {change.new for call in symptoms for change in call.changes if "'" in change.new}
    story = Story(rerun.cache.operations, flow.calls, symptoms, written, is_stuck, flow=flow)
    story.keep_writes(writes)
    story.keep(islice(skipped_writes(flow, writes, found.peers[:_FOLLOWED_PEERS]), 1))
    stuck = [*found.values][:_STUCK] if is_stuck else ()
    story.keep_new(call for peer in stuck for call in stalled_request(flow, peer))
    # If the run is stuck, the values that did arrive are not the problem.
    if not is_stuck:
        _keep_origins(story, flow, writes)
    story.show_causes(roots, incidents, found.tick)
    if writes and not is_stuck and _is_recognizable(writes[0]):
        story.keep(dropped_input(flow, writes[0]))
    story.show(symptoms)
    steps = story.steps()
    missing = [*MissingMessages(story.missed, incidents, found.tick).steps()][:_MISSING]
    waits = [
        step for peer in stuck for step in waiting_step(handlers, peer, ticks.start, found.tick)
    ]
    return in_order(steps, as_essential([*missing, *waits[:1]]), waits[1:])


def _keep_origins(story: Story, flow: DataFlow, writes: Iterable[Write]) -> None:
    """Keep the calls that the values of `writes` came through."""
    for write in (write for write in writes if not is_first_start(write.call)):
        trail = flow.trail(write.call, write.new) if _is_recognizable(write) else []
        story.keep_trail(trail)
        sender = find_sender(flow.receipt(write.call))
        if sender and sender not in trail[:-1] and story.is_short:
            # A sender that changed nothing only reported its state, perhaps in another form.
            if not sender.changes:
                for writer in flow.writers(sender)[:1]:
                    story.keep([writer, find_sender(writer)])
            else:
                story.keep_new([flow.receipt(sender)])


def _is_recognizable(write: Write) -> bool:
    """Return whether an equal value elsewhere is probably the source of the written value.

    That is not so for a flag, an empty value, or a counter with one digit.
    """
    old, new = write.old, write.new
    is_counter = isinstance(old, int) and isinstance(new, int) and abs(new) < 10
    return bool(new) and new is not True and new is not ABSENT and not is_counter


def _last_writes(flow: DataFlow, found: Counterexample) -> Iterator[Write]:
    """Yield the last write of each value that makes a condition false."""
    held = [*found.remains, *found.values.items()]
    labels = dict.fromkeys(label for _, values in held for label in values)
    # An entry that no peer has any more can matter too.
    labels |= {label: None for change in found.last_changes(1) for label in change.old or ()}
    peers = found.peers[:_FOLLOWED_PEERS]
    writes = {peer: [w for w in flow.all_writes() if w.call.peer == peer] for peer in peers}
    for label in labels:
        histories = []
        for index, (peer, values) in enumerate(held):
            changes = [change for change in found.changes if change.peer == peer]
            until = found.tick
            if index < len(found.remains):
                until = max((c.tick for c in changes if c.new == values), default=until)
            if peer in peers:
                history = _writes_to(label, writes[peer], changes)
                histories.append([write for write in history if write.call.tick <= until])
        for history in filter(None, histories):
            yield from _deciding_writes(history, histories)


def _writes_to(label: str, writes: Sequence[Write], changes: Sequence[ValueChange]) -> list[Write]:
    """Return those `writes` of one peer that changed the value which is displayed as `label`."""
    place = re.sub(r"\[\d+:\]$", "", label)
    if direct := [write for write in writes if write.overlaps(place)]:
        return direct
    # The value is computed by a property, so only the ticks in which it changed are known.
    found = []
    for change in changes:
        if (change.old or {}).get(label) != change.new.get(label):
            in_tick = [write for write in writes if write.call.tick == change.tick]
            named = [write for write in in_tick if stem(write.name) == stem(label)] or in_tick
            keyed = [w for w in named if w.path and show(w.path[0][1]) in label] or named
            found += ([w for w in keyed if show(w.new) == change.new.get(label)] or keyed)[-1:]
    return found


def _deciding_writes(history: list[Write], histories: list[list[Write]]) -> Iterator[Write]:
    """Yield the last write in the `history` of a value, and for a list also that of one item.

    Items cannot be hidden from a condition without moving the others. So we take the first item in
    which the `histories` of the peers disagree, or else an item that the last write repeats.
    """
    last = history[-1]
    items = {w.path: w for w in history if w.path and w.path[-1][0] == "index"}
    present = [write for write in items.values() if write.new is not ABSENT]
    others = [{write.path: write.new for write in other} for other in histories]
    differing = [w for w in present if any(o.get(w.path, w.new) != w.new for o in others)]
    yield from (last, *(differing or [write for write in present if write.new == last.new])[:1])


def error_steps(
    rerun: Rerun,
    peer: int,
    tick: int,
    roots: Collection[Incident] = (),
    incidents: CauseTracker | None = None,
) -> list[ExplanationStep]:
    """Explain an exception of `peer` in `tick`: show the failed handler call and earlier calls.

    `roots` are the proven root causes among the `incidents`.
    The list is empty if no call of `peer` failed in `tick`.
    """
    ticks, scenario = story_ticks(rerun, tick), rerun.scenario
    handlers = record_story(rerun, ticks, [peer])
    calls = handlers.calls(ticks.start, tick)
    peer_calls = [call for call in calls if (call.peer, call.tick) == (peer, tick)]
    failed = [
        call for call in peer_calls if any(isinstance(event, NodeFailed) for event in call.events)
    ]
    if not failed:
        return []
    if not (scenario.capabilities.shows_variables and failed[0].is_handler):
        steps = call_steps([failed[0], *calls_leading_to(failed[0], _BEFORE)][::-1])
        return [*steps[:-2], *as_essential(steps[-2:])]
    flow = DataFlow(calls[: calls.index(failed[0]) + 1])
    story = Story(rerun.cache.operations, flow.calls, failed, flow=flow)
    story.keep([failed[0], flow.find_trigger(failed[0])])
    # The failed line matters most. If it names no variable, it got its values from earlier lines.
    reads = flow.reads(failed[0])
    words = {word for line in failed[0].lines[-1:] for word in line.mentions.words}
    named = [write for write in reads if stem(write.name) in words] or reads
    writes = {write.name: write for write in reversed(named)}.values()
    story.keep_writes(writes)
    _keep_origins(story, flow, writes)
    story.show_causes(roots, incidents or CauseTracker(), tick)
    story.show(calls_leading_to(failed[0], _BEFORE))
    return story.steps()
