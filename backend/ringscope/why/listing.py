"""Explain why one peer has another in its member list, or why it does not."""

from collections.abc import Iterator
from functools import cached_property
from typing import NamedTuple

import msgspec

from ringscope.events import MembersJoined, MembersRemoved, MessagesSent
from ringscope.history.incidents import ABSENCES, STARTS, Incident
from ringscope.history.message_tracker import MessageTracker
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun
from ringscope.why.causes import CauseTracker, incident_steps, lines_of
from ringscope.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
)
from ringscope.why.facts import AnyFact
from ringscope.why.facts.code import TrailEnded
from ringscope.why.facts.counterfactuals import ListOtherwise
from ringscope.why.facts.membership import ListChanged, ListSeen, ListState
from ringscope.why.minimal_causes import Actions, minimal_causes
from ringscope.why.missing_messages import MissingMessages
from ringscope.why.nodes.handler_calls import HandlerCall, HandlerTracker, changed_members
from ringscope.why.nodes.handler_steps import call_steps, trigger_of, unhandled
from ringscope.why.nodes.node_detection import last_update_step
from ringscope.why.nodes.story import place_of, story_ticks

#: The most list changes that get a step, and the most handler calls in a join attempt's chain.
_CHANGES = 4
_TRAIL = 4
#: A peer's attempt to join is traced for this many ticks after its start.
_JOINING_TICKS = 20


class WhyListed(msgspec.Struct, frozen=True, tag=True):
    """Query: why does peer `observer` have peer `member` in its member list, or why not?

    The answer describes the end of the run, or the state after tick `before` - 1 if that is given.
    """

    observer: int
    member: int
    before: int | None = None

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain why `self.observer` has `self.member` in its member list, or why not.

        Raises `QueryError` if the peers have no member lists, both peers are the same, the observer
        is not running, or the member has not started yet.
        """
        until = rerun.until if self.before is None else min(self.before, rerun.until)
        listing = Listing(rerun, self.observer, self.member, until - 1)
        state = listing.state
        roots = listing.roots()
        lists = "list" if state.is_listed else "not list"
        question = f"Why does peer {self.observer} {lists} peer {self.member}?"
        steps = in_order(incident_steps(roots), listing.between())
        about = state.tick, state.peers, self.member
        answer: list[AnyFact] = [state]
        if roots:
            answer.append(ListOtherwise(*about, not state.is_listed, lines_of(roots)))
        else:
            answer += listing.trail_end()
        effect = new_step(ListSeen(*about, state.is_listed), "effect")
        return new_explanation(rerun, question, answer, [*steps, effect], without=lines_of(roots))


def list_changes(tick: ComputedTick, observer: int, member: int) -> Iterator[bool]:
    """Yield True each time `observer` added `member` in `tick`, and False for each removal."""
    for event in tick.events:
        if isinstance(event, MembersJoined | MembersRemoved):
            for pair in zip(event.observers, event.members, strict=True):
                if pair == (observer, member):
                    yield type(event) is MembersJoined


class _ListChange(NamedTuple):
    tick: int
    is_added: bool


class Listing:
    """The history of `member` in the member list of `observer`, up to and including tick `last`.

    `state` is a fact that says whether the member is listed at the end, and since when.
    """

    def __init__(self, rerun: Rerun, observer: int, member: int, last: int) -> None:
        if not rerun.scenario.capabilities.has_member_lists:
            raise QueryError("the peers of this run have no member lists")
        if observer == member:
            raise QueryError("choose two different peers")
        self._rerun = rerun
        self._observer = observer
        self._member = member
        self._last = last
        self._incidents = CauseTracker()
        changes = []
        for tick in rerun.ticks(last + 1):
            self._incidents.on_tick(tick)
            for is_added in list_changes(tick, observer, member):
                changes.append(_ListChange(tick.number, is_added))
        start = self._incidents.last(observer, last, *STARTS)
        if start is None or self._is_down(observer):
            raise QueryError(f"peer {observer} is not running after {max(0, last + 1)} ticks")
        if self._incidents.last(member, last, *STARTS) is None:
            raise QueryError(f"peer {member} has not started in the first {last + 1} ticks")
        self._changes = [change for change in changes if change.tick >= start.began]
        since, is_listed = self._changes[-1] if self._changes else (None, False)
        is_up = not self._is_down(member)
        undid = self._find_undone_change() if is_listed != is_up else None
        self.state = ListState(
            last, (observer,), member, is_listed, is_up, since, undid, start.began
        )

    def _find_undone_change(self) -> int | None:
        """Return the tick of the last change but one, if the member has kept its state since.

        If the list is wrong at the end, that change was right, and the last change reversed it.
        """
        start_or_stop = self._incidents.last(self._member, self._last, *STARTS, *ABSENCES)
        if len(self._changes) < 2 or start_or_stop is None:
            return None
        tick = self._changes[-2].tick
        return tick if tick >= start_or_stop.began else None

    def _is_down(self, peer: int) -> bool:
        down = self._incidents.last(peer, self._last, *ABSENCES)
        return down is not None and down.ended is None

    def roots(self) -> list[Incident]:
        """Return the root causes of the observer's wrong view of the member, or [] if it is right.

        The view is wrong if the member is listed while it is down, or not listed while it is up.
        The list is also empty if the search finds no cause.
        """
        state = self.state
        every = [
            incident
            for incident in self._incidents.all
            if state.is_up or incident.peer != self._member
        ]
        if state.is_listed == state.is_up:
            return []
        return minimal_causes(self._is_so_without, self._missing.incidents, every)

    def _is_so_without(self, actions: Actions) -> bool:
        for tick in self._rerun.spans_without(actions, self._last, self._last + 1):
            if tick.number == self._last:
                cluster = tick.cluster
                pair = (self._observer - 1, self._member - 1)
                if max(pair) >= cluster.size or cluster.state_of(self._observer) == "failed":
                    break
                return bool(cluster.group.last_seen[pair] >= 0) == self.state.is_listed
        return True

    def between(self) -> list[ExplanationStep]:
        """Return the middle part of the explanation of why one peer lists another, or does not.

        It comes between the root causes and the final state. It shows when the other peer last
        started or stopped, when it was added or removed, and any failed attempt to join.
        """
        last_change = self._incidents.last(self._member, self._last, *STARTS, *ABSENCES)
        steps = list(incident_steps([last_change] if last_change else [], "cause"))
        first = max(0, len(self._changes) - _CHANGES)
        steps += [self._change_step(index) for index in range(first, len(self._changes))]
        if self._handlers and self.state.is_listed and self.state.undid is None:
            ticks = story_ticks(self._rerun, self._last)
            steps.append(last_update_step(self._handlers, self._observer, self._member, ticks))
        return in_order(steps, call_steps(self._trail), self._missing.steps())

    def trail_end(self) -> list[AnyFact]:
        """Return a fact that names the handler call at which a peer's attempt to join got stuck.

        The list has one fact if a user's code sent a message to join and a peer handled it, but the
        member is still not listed. Otherwise it is empty.
        """
        if len(self._trail) < 2:
            return []
        call = self._trail[-1]
        return [TrailEnded(call.tick, (call.peer,), self._member, trigger_of(call), not call.sent)]

    @cached_property
    def _handlers(self) -> HandlerTracker | None:
        """The recorded handler calls, or None if a built-in protocol keeps the member lists."""
        if self._rerun.scenario.membership != "NODE":
            return None
        ticks = {*story_ticks(self._rerun, self._last), *self._joining}
        ticks.update(tick - back for tick, _ in self._changes[-_CHANGES:] for back in (0, 1))
        handlers = HandlerTracker(ticks, [self._observer], with_lines=True)
        handlers.play(self._rerun, self._last + 1)
        return handlers

    @property
    def _joining(self) -> range:
        """The first `_JOINING_TICKS` ticks after both peers have started, in which one should join.

        The range ends early at `self._last`. It is empty unless the join failed: `self._member` is
        running, but `self._observer` has not added it to its member list.
        """
        first = max(start.began for start in self._last_starts())
        is_missing = self.state.is_up and not self.state.is_listed
        if not is_missing or (self.state.since or 0) > first:
            return range(first, first)
        return range(first, min(self._last + 1, first + _JOINING_TICKS))

    def _last_starts(self) -> list[Incident]:
        """Return the last start of the observer, and that of the member."""
        peers = self._observer, self._member
        starts = [self._incidents.last(peer, self._last, *STARTS) for peer in peers]
        return [start for start in starts if start]

    def _change_step(self, index: int) -> ExplanationStep:
        tick, is_added = self._changes[index]
        again = any(change.is_added == is_added for change in self._changes[:index])
        about = tick, (self._observer,), self._member, is_added, again
        call = self._find_call(self._changes[index])
        if call is None:
            return new_step(ListChanged(*about))
        place = call.places.get(self._member) or place_of(call, "members")
        fact = ListChanged(*about, trigger_of(call).clause, place)
        return new_step(fact, "cause", [call.cause.traced] if call.cause else [])

    def _find_call(self, change: _ListChange) -> HandlerCall | None:
        """Return the observer's handler call that made `change`, if a user's code made it."""
        if not self._handlers:
            return None
        kind = MembersJoined if change.is_added else MembersRemoved
        for call in self._handlers.calls(change.tick, change.tick):
            if call.peer == self._observer and self._member in changed_members(call, kind):
                return call
        return None

    @cached_property
    def _trail(self) -> list[HandlerCall]:
        """The chain of handler calls of a join attempt, starting at the newcomer's first send."""
        ticks = self._joining
        calls = self._handlers.calls(ticks.start, ticks.stop - 1) if self._handlers else []
        trail = [call for call in calls if call.peer == self._newcomer and call.sent][:1]
        while trail and len(trail) < _TRAIL:
            receivers = [message.receiver for message in trail[-1].sent if message.receiver]
            if not receivers:
                break
            involved = [call for call in receivers if call.peer in (self._observer, self._member)]
            trail.append(involved[0] if involved else receivers[0])
        return trail

    @property
    def _newcomer(self) -> int:
        """The one of the two peers that started later."""
        _, peer = max((start.began, start.peer or 0) for start in self._last_starts())
        return peer

    @cached_property
    def _missing(self) -> MissingMessages:
        """The messages of an attempt to join that did not arrive."""
        ticks = self._joining
        peer = self._newcomer
        if self._handlers or not ticks:
            sent = [
                message
                for call in self._trail
                for message in call.sent
                if message.traced.tick < ticks[-1]
            ]
            last = ticks[-1] if ticks else self._last
            return MissingMessages(unhandled(sent, last), self._incidents, last)

        def select(event: MessagesSent) -> list[int]:
            if event.layer != "membership":
                return []
            links = zip(event.sources, event.targets, strict=True)
            return [number for number, link in enumerate(links) if peer in link]

        tracker = MessageTracker(select)
        tracked = []
        received = set()
        for tick in self._rerun.ticks(ticks.stop, traced=ticks, since=ticks.start):
            messages = tracker.on_tick(tick)
            tracked += messages.sent
            received |= {message.id for message in messages.received}
        missed = [message for message in tracked if message.id not in received]
        return MissingMessages(missed, self._incidents, ticks[-1])
