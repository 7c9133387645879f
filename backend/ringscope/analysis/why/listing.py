"""Explain why one peer has another in its member list, or why it does not."""

from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.analysis.why.causes import CauseTracker, incident_steps, lines_of
from ringscope.analysis.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
)
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.code import TrailEnded
from ringscope.analysis.why.facts.counterfactuals import ListOtherwise
from ringscope.analysis.why.facts.membership import ListChanged, ListSeen, ListState
from ringscope.analysis.why.minimal_causes import Actions, minimal_causes
from ringscope.analysis.why.missing_messages import MissingMessages, trace_messages
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, HandlerTracker, changed_members
from ringscope.analysis.why.nodes.handler_steps import call_steps, trigger_of, unhandled
from ringscope.analysis.why.nodes.node_detection import last_update_step
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.events import MembersJoined, MembersRemoved, MessagesSent
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun

#: The most list changes that get a step in the explanation.
_MAX_CHANGES = 4
#: The most handler calls in the trail of an attempt to join.
_MAX_TRAIL_CALLS = 4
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
        answer: list[AnyFact] = [state]
        if roots:
            without_roots = ListOtherwise(
                state.tick,
                state.peers,
                member=self.member,
                is_listed=not state.is_listed,
                lines=lines_of(roots),
            )
            answer.append(without_roots)
        else:
            answer += listing.trail_end()
        seen = ListSeen(state.tick, state.peers, member=self.member, is_listed=state.is_listed)
        effect = new_step(seen, "effect")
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
        is_list_wrong = is_listed != is_up
        self.state = ListState(
            tick=last,
            peers=(observer,),
            member=member,
            is_listed=is_listed,
            is_up=is_up,
            since=since,
            undid=self._find_undone_change() if is_list_wrong else None,
            started=start.began,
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
        if state.is_listed == state.is_up:
            return []
        candidates = list(self._incidents.all)
        if not state.is_up:
            # The question is why the member is listed although it is down, not why it is down.
            candidates = [incident for incident in candidates if incident.peer != self._member]
        likely_causes = self._join_attempt.missing_messages.incidents
        return minimal_causes(self._has_same_result_without, likely_causes, candidates)

    def _has_same_result_without(self, actions: Actions) -> bool:
        """Rerun without `actions`, and return whether the member is listed, or not, as before.

        The result is also true if the rerun cannot show a difference, because a peer is missing.
        """
        for tick in self._rerun.spans_without(actions, self._last, self._last + 1):
            if tick.number != self._last:
                continue
            cluster = tick.cluster
            has_both_peers = max(self._observer, self._member) <= cluster.size
            if not has_both_peers or cluster.state_of(self._observer) == "failed":
                return True
            last_seen = cluster.group.last_seen[self._observer - 1, self._member - 1]
            is_listed = bool(last_seen >= 0)
            return is_listed == self.state.is_listed
        return True

    def between(self) -> list[ExplanationStep]:
        """Return the middle part of the explanation of why one peer lists another, or does not.

        It comes between the root causes and the final state. It shows when the other peer last
        started or stopped, when it was added or removed, and any failed attempt to join.
        """
        last_change = self._incidents.last(self._member, self._last, *STARTS, *ABSENCES)
        steps = list(incident_steps([last_change] if last_change else [], "cause"))
        first = max(0, len(self._changes) - _MAX_CHANGES)
        steps += [self._change_step(index) for index in range(first, len(self._changes))]
        if self._handlers and self.state.is_listed and self.state.undid is None:
            from ringscope.analysis.why.nodes.story import story_ticks

            ticks = story_ticks(self._rerun, self._last)
            steps.append(last_update_step(self._handlers, self._observer, self._member, ticks))
        attempt = self._join_attempt
        return in_order(steps, call_steps(attempt.trail), attempt.missing_messages.steps())

    def trail_end(self) -> list[AnyFact]:
        """Return a fact that names the handler call at which a peer's attempt to join got stuck.

        The list has one fact if a user's code sent a message to join and a peer handled it, but the
        member is still not listed. Otherwise it is empty.
        """
        trail = self._join_attempt.trail
        if len(trail) < 2:
            return []
        call = trail[-1]
        fact = TrailEnded(
            call.tick,
            (call.peer,),
            member=self._member,
            trigger=trigger_of(call),
            sent_nothing=not (call.sent or call.refused),
        )
        return [fact]

    @cached_property
    def _handlers(self) -> HandlerTracker | None:
        """The recorded handler calls, or None if a built-in protocol keeps the member lists."""
        if self._rerun.scenario.membership != "NODE":
            return None
        from ringscope.analysis.why.nodes.story import story_ticks

        ticks = {*story_ticks(self._rerun, self._last), *self._joining_ticks}
        for change in self._changes[-_MAX_CHANGES:]:
            ticks.update((change.tick, change.tick - 1))
        handlers = HandlerTracker(ticks, [self._observer], with_lines=True)
        handlers.run(self._rerun, self._last + 1)
        return handlers

    @cached_property
    def _join_attempt(self) -> "_JoinAttempt":
        _, newcomer = max((start.began, start.peer or 0) for start in self._last_starts())
        ticks = self._joining_ticks
        return _JoinAttempt(
            rerun=self._rerun,
            incidents=self._incidents,
            handlers=self._handlers,
            peers=(self._observer, self._member),
            newcomer=newcomer,
            ticks=ticks,
            last_tick=ticks[-1] if ticks else self._last,
        )

    @property
    def _joining_ticks(self) -> range:
        """The first `_JOINING_TICKS` ticks after both peers have started, in which one should join.

        The range ends early at `self._last`. It is empty unless the join failed: `self._member` is
        running, but `self._observer` has not added it to its member list.
        """
        first = max(start.began for start in self._last_starts())
        is_missing = self.state.is_up and not self.state.is_listed
        was_removed_later = (self.state.since or 0) > first
        if not is_missing or was_removed_later:
            return range(first, first)
        return range(first, min(self._last + 1, first + _JOINING_TICKS))

    def _last_starts(self) -> list[Incident]:
        """Return the last start of the observer, and that of the member."""
        peers = self._observer, self._member
        starts = [self._incidents.last(peer, self._last, *STARTS) for peer in peers]
        return [start for start in starts if start]

    def _change_step(self, index: int) -> ExplanationStep:
        change = self._changes[index]
        is_repeated = any(earlier.is_added == change.is_added for earlier in self._changes[:index])
        fact = ListChanged(
            change.tick,
            (self._observer,),
            member=self._member,
            is_added=change.is_added,
            again=is_repeated,
        )
        call = self._find_call(change)
        if call is None:
            return new_step(fact)
        from ringscope.analysis.why.nodes.story_steps import location_of

        location = call.locations.get(self._member) or location_of(call, "members")
        fact = replace(fact, trigger=trigger_of(call).clause, place=location)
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


@dataclass
class _JoinAttempt:
    """The handler calls and the messages with which a peer tried in vain to join the group.

    Attributes:
        handlers: The recorded handler calls, or None if a built-in protocol keeps the member lists.
        peers: The observer and the member.
        newcomer: The one of the two `peers` that started later.
        ticks: The ticks of the attempt. If no attempt has failed, it is empty, as are all results.
        last_tick: The tick by which the messages of the attempt should have arrived.
    """

    rerun: Rerun
    incidents: CauseTracker
    handlers: HandlerTracker | None
    peers: tuple[int, int]
    newcomer: int
    ticks: range
    last_tick: int

    @cached_property
    def trail(self) -> list[HandlerCall]:
        """The newcomer's first call that sends a message, and the chain of calls that it causes."""
        if not self.handlers:
            return []
        calls = self.handlers.calls(self.ticks.start, self.ticks.stop - 1)
        sending_calls = [call for call in calls if call.peer == self.newcomer and call.sent]
        if not sending_calls:
            return []
        trail = [sending_calls[0]]
        while len(trail) < _MAX_TRAIL_CALLS:
            next_calls = [message.receiver for message in trail[-1].sent if message.receiver]
            if not next_calls:
                break
            # Where the chain branches, we prefer the two peers that the question is about.
            preferred = [call for call in next_calls if call.peer in self.peers]
            trail.append(preferred[0] if preferred else next_calls[0])
        return trail

    @cached_property
    def missing_messages(self) -> MissingMessages:
        """The messages of the attempt that did not arrive."""
        if not self.ticks:
            messages = []
        elif self.handlers:
            on_trail = [message for call in self.trail for message in call.sent]
            messages = unhandled(on_trail, self.last_tick)
        else:
            sent, received = trace_messages(self.rerun, self.ticks, self._select_messages)
            messages = [message for message in sent if message.id not in received]
        return MissingMessages(messages, self.incidents, self.last_tick)

    def _select_messages(self, event: MessagesSent) -> list[int]:
        """Return the indexes of the membership messages from or to the newcomer."""
        if event.layer != "membership":
            return []
        links = zip(event.sources, event.targets, strict=True)
        return [index for index, link in enumerate(links) if self.newcomer in link]
