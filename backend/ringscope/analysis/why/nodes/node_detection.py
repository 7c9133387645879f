"""Explain why a user's node suspected or removed a member, from its calls and lost messages."""

from msgspec.structs import replace

from ringscope.analysis.why.causes import blocks_turns, incident_steps
from ringscope.analysis.why.explanation import ExplanationStep, in_order, new_step
from ringscope.analysis.why.facts.membership import LastNews, MemberDetected, NoNews
from ringscope.analysis.why.found_detection import DetectionParts, FoundDetection
from ringscope.analysis.why.missing_messages import MissingMessages
from ringscope.analysis.why.nodes.handler_calls import (
    HandlerCall,
    HandlerTracker,
    SentMessage,
    changed_members,
)
from ringscope.analysis.why.nodes.handler_steps import call_steps, trigger_of, unhandled
from ringscope.analysis.why.nodes.state import show
from ringscope.checking.history.incidents import ABSENCES
from ringscope.events import MembersRemoved

#: How many ticks before a detection are recorded. We cannot know the node's own timeouts.
_WATCHED_TICKS = 60


class NodeDetection(FoundDetection):
    """Explains a suspicion or removal by a user's node that keeps its own member list."""

    def explain(self) -> DetectionParts:
        """Explain why `self._observer` suspected or removed `self._member`, with the causes."""
        tick = self._tick
        incidents = self._incidents
        pair = {self._observer, self._member}
        first = max(0, tick - _WATCHED_TICKS)
        handlers = HandlerTracker(range(first, tick + 1), detailed=[self._observer])
        handlers.run(self._rerun, tick + 1)
        calls = handlers.calls(first, tick)
        decisive = self._find_decisive(calls)
        last_update = last_update_step(
            handlers, self._observer, self._member, range(first, tick + 1), decisive
        )
        sent = [message for call in calls if call.tick >= last_update.tick for message in call.sent]
        missing = MissingMessages(
            unhandled(filter(self._concerns_member, sent), tick), incidents, tick
        )
        stop = incidents.last(self._member, tick, *ABSENCES)
        stops = [stop] if stop and stop.is_active(first, tick) else []
        faults = incidents.faults_during(last_update.tick, tick)
        stalls = [fault for fault in faults if any(blocks_turns(fault, peer) for peer in pair)]
        found = self._needed([*stops, *stalls, *missing.incidents])
        causes = found.roots
        reasons = list(incident_steps(causes))
        if not reasons:
            reasons = list(incident_steps(stops, "cause"))
        chain = call_steps(list(decisive.chain(first))[::-1]) if decisive else []
        plain = MemberDetected(tick, (self._observer,), self._verb, self._member)
        answer = self._how(plain, decisive, handlers), self._verdict(causes or stops, first, causes)
        steps = in_order(reasons, [last_update], missing.steps(), chain)
        return DetectionParts(answer, [*steps, new_step(plain, "effect")], found)

    def _concerns_member(self, message: SentMessage) -> bool:
        """Return whether a message is from `self._member`, or from `self._observer` to it."""
        source = message.traced.source
        target = message.traced.target
        return source == self._member or (source, target) == (self._observer, self._member)

    def _find_decisive(self, calls: list[HandlerCall]) -> HandlerCall | None:
        for call in reversed(calls):
            if call.peer == self._observer and self._decides(call):
                return call
        return None

    def _decides(self, call: HandlerCall) -> bool:
        """Return whether `call` made the suspicion or removal that is being explained."""
        if call.tick != self._tick:
            return False
        if self._verb == "remove":
            return self._member in changed_members(call, MembersRemoved)
        old = call.before.get("suspects") or ()
        new = call.after.get("suspects") or ()
        return self._member in new and self._member not in old

    def _how(
        self, plain: MemberDetected, decisive: HandlerCall | None, handlers: HandlerTracker
    ) -> MemberDetected:
        if decisive:
            location = decisive.locations.get(self._member, "")
            return replace(plain, trigger=trigger_of(decisive).clause, place=location)
        has_suspects = "suspects" in handlers.last_states.get(self._observer, {})
        is_by_age = self._verb == "suspect" and not has_suspects
        return replace(plain, limit=self._scenario.t_fail) if is_by_age else plain


def last_update_step(
    handlers: HandlerTracker,
    observer: int,
    member: int,
    ticks: range,
    end: HandlerCall | None = None,
) -> ExplanationStep:
    """Return a step for the last update about `member` that `observer` received in `ticks`.

    An update is a call that set the member's entry in `members`, or handled a message from the
    member. Calls after `end` are ignored. If there is no update, the step says so.
    """
    calls = handlers.calls(ticks.start, ticks[-1])
    peers = (observer,)
    observer_calls = [
        call
        for call in calls
        if call.peer == observer and (end is None or call.number <= end.number)
    ]
    for call in reversed(observer_calls):
        sender = call.handled[0] if call.handled else 0
        entries = call.after.get("members")
        is_set = any(
            (change.name, change.entry) == ("members", f"[{member}]") for change in call.changes
        )
        if is_set and isinstance(entries, dict) and member in entries:
            fact = LastNews(call.tick, peers, member, sender, entry=show(entries[member]))
        elif call.handled and sender == member:
            fact = LastNews(call.tick, peers, member, sender, message=call.handled[2].text())
        else:
            continue
        return new_step(fact, "cause", [call.cause.traced] if call.cause else [])
    return new_step(NoNews(ticks.start, peers, member, ticks[-1]), "missing")
