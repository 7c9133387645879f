"""Explain the outcome of an operation on a user's nodes, from the recorded handler calls."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from functools import cached_property

from ringscope.actions.operations import OPERATIONS
from ringscope.analysis.why.causes import incident_steps, merge_facts
from ringscope.analysis.why.explanation import (
    ExplanationStep,
    Part,
    as_essential,
    in_order,
    new_step,
)
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import (
    AnsweredLate,
    ClientAsked,
    CopiesChanged,
    KeyHolders,
    KeyInTheWay,
    KeyState,
    NeverWritten,
)
from ringscope.analysis.why.facts.code import NoResult, PeerAnswered, ReplicasLogged
from ringscope.analysis.why.facts.verdicts import OutcomeFact
from ringscope.analysis.why.missing_messages import MissingMessages
from ringscope.analysis.why.nodes.answer_flow import answer_trail, overlooked_calls
from ringscope.analysis.why.nodes.data_flow import DataFlow
from ringscope.analysis.why.nodes.handler_calls import HandlerCall, Lineage
from ringscope.analysis.why.nodes.handler_steps import (
    call_steps,
    store_changes,
    trigger_of,
    unhandled,
    waiting_step,
)
from ringscope.analysis.why.nodes.story import Story, story_ticks
from ringscope.analysis.why.outcome import ExplainedOutcome
from ringscope.analysis.why.traced_operation import TracedOperation
from ringscope.checking.history.incidents import ABSENCES, Incident
from ringscope.checking.properties.single_copy import Call
from ringscope.events import CopyStored, OperationStarted, ReplicaAnswered
from ringscope.peers.store.messages import TRANSACTION
from ringscope.support.phrasing import capitalize, peer_set

#: The most steps about missing messages in a story, and about the copies of a key.
_MAX_MISSING = 2
_MAX_COPIES = 6
#: Of the operations that a wrong answer contradicts, this many are followed.
_MAX_CONTRADICTED = 2
#: This many calls at the end of an answer's trail are always shown. Typically they are the answer,
#: the lookup of its value, and the last write of that value.
_NEAREST = 3


def running_operation(traced: TracedOperation) -> tuple[OutcomeFact, list[ExplanationStep]]:
    """Return a fact on what an unfinished operation is waiting for, and its steps so far."""
    return _no_result(traced), _lineage_steps(traced, "cause")


def _lineage_steps(traced: TracedOperation, part: Part) -> list[ExplanationStep]:
    """Return an operation's timeline: the request, its handler calls and its missing messages.

    `part` labels the request in the timeline, for example as the root cause ("root").
    """
    asked = ClientAsked.of(traced.started)
    calls = call_steps(traced.lineage.calls)
    return in_order([new_step(asked, part)], calls, _missing(traced).steps())


def _missing(traced: TracedOperation) -> MissingMessages:
    return MissingMessages(
        unhandled(traced.lineage.messages, traced.last_tick), traced.incidents, traced.last_tick
    )


def _no_result(traced: TracedOperation) -> NoResult:
    started = traced.started
    calls = traced.lineage.calls
    words = traced.run.rerun.scenario.capabilities.words
    is_unclear = traced.ended is not None and traced.ended.logged
    no_answer = "No peer logged a valid result" if is_unclear else words.no_answer
    about = started.transaction, no_answer, traced.ended is not None
    if not calls:
        return NoResult(traced.last_tick, (started.coordinator,), *about)
    last = calls[-1]
    return NoResult(
        traced.last_tick,
        (last.peer,),
        *about,
        last.tick,
        trigger_of(last),
        not (last.sent or last.refused),
    )


class NodeOutcome(ExplainedOutcome):
    """Explains the outcome of an operation on a user's nodes by their handler calls."""

    def _suspects(self) -> list[Incident]:
        if self._ended.outcome == "lost":
            return self._coordinator_stop()
        missing = _missing(self._traced), *self._other_messages.values()
        return list(dict.fromkeys(incident for group in missing for incident in group.incidents))

    def _mechanism(self) -> OutcomeFact:
        ended = self._ended
        (calls, answer) = self._traced.lineage
        if ended.outcome != "success" and self._logged:
            return self._logged
        if answer is None:
            return _no_result(self._traced)
        helpers = sorted({call.peer for call in calls})
        about = ended.transaction, ended.outcome, trigger_of(answer), helpers
        return PeerAnswered(ended.tick, (answer.peer,), *about)

    def _answerer(self) -> int:
        answer = self._traced.lineage.answer
        return answer.peer if answer else self._ended.coordinator

    def between(self) -> list[ExplanationStep]:
        """Return the middle of the explanation: the calls and lost messages behind the outcome."""
        others = [
            step
            for number, group in self._other_messages.items()
            for step in group.steps(number, meanwhile=not number)
        ]
        shows_variables = self._run.rerun.scenario.capabilities.shows_variables
        if shows_variables and (self.wrong or self._is_fault_free_timeout or self.is_stuck):
            return self._story_steps(others)
        lineage_steps = _lineage_steps(self._traced, "root" if self._is_plain else "cause")
        copies = self._copy_steps() if self.wrong or self._lacks_copies else ()
        return in_order(copies, self._before, lineage_steps, others, self._errors)

    def suggested_fixes(self) -> list[AnyFact]:
        """Return suggested fixes for a timeout, after the result that came too late, if any."""
        fixes = super().suggested_fixes()
        number = self._ended.transaction
        if self._ended.outcome == "timeout" and (late := self._run.late_answers.get(number)):
            took = late.tick - self._started
            fixes.insert(0, AnsweredLate(late.tick, (), number, late.outcome == "success", took))
        return fixes

    def _decided(self) -> list[str]:
        peers = [peer for step in self._errors for peer in step.peers]
        if not peers:
            return []
        return [f"{capitalize(peer_set(peers))} had crashed because of an error in the code."]

    @cached_property
    def _errors(self) -> list[ExplanationStep]:
        """Timeline entries for exceptions that crashed a peer and may have affected the operation.

        The search for causes cannot find them, because it works by leaving out scenario lines.
        """
        if self._is_plain:
            return []
        events = [event for call in self._traced.lineage.calls for event in call.events]
        near = self._suspects()
        known = self._traced.incidents.until(self._ended.tick)
        crashes = [
            incident
            for incident in known
            if incident.error and (incident in near or incident.error in events)
        ]
        return list(incident_steps(crashes, "cause"))

    @cached_property
    def _logged(self) -> ReplicasLogged | None:
        """Which replicas logged success or failure for this operation in the course's log file.

        None if they logged nothing, or if this kind of peer writes no log.
        """
        traced = self._traced
        started = self._traced.started
        capabilities = self._run.rerun.scenario.capabilities
        events = (event for call in traced.lineage.calls for event in call.events)
        reports = {
            event.peer: event.ok
            for event in events
            if isinstance(event, ReplicaAnswered) and event.transaction == started.transaction
        }
        if not (capabilities.writes_log and reports):
            return None
        refused = sorted(peer for peer, ok in reports.items() if not ok)
        return ReplicasLogged(
            self._ended.tick,
            (started.coordinator,),
            started.transaction,
            started.key,
            sorted(peer for peer, ok in reports.items() if ok),
            refused,
            [peer for peer in refused if traced.stored and not self._holds(peer)],
            sorted(set(started.replicas) - set(reports)),
            started.quorum,
        )

    def _holds(self, peer: int) -> bool:
        ticks = range(self._started - 1, self._ended.tick + 1)
        copies = (self._traced.copies.get(tick, {}).get(peer) for tick in ticks)
        return any(copy and copy.value is not None for copy in copies)

    @property
    def _lacks_copies(self) -> bool:
        """Whether the operation failed or timed out while a replica lacked the written key."""
        started = self._traced.started
        is_wanted = self._ended.outcome in ("timeout", "failure") and self._traced.stored
        return bool(is_wanted) and not all(map(self._holds, started.replicas))

    # --- the story of its origin -----------------------------------------------------------------

    def _story_steps(self, other_missing: Sequence[ExplanationStep]) -> list[ExplanationStep]:
        """Return the story's calls, with a few missing messages, beginning with `other_missing`."""
        story = self._story()
        calls = story.steps()
        missing = [*other_missing, *_missing(self._traced).steps()][:_MAX_MISSING]
        shown = {message.id for step in missing for message in step.messages}
        rest = (message for message in story.missed if message.id not in shown)
        missing += list(MissingMessages(rest, self._run.incidents, self._ended.tick).steps())[:1]
        return in_order(
            as_essential(self._errors),
            calls,
            as_essential(missing[:1]),
            missing[1:],
            as_essential(self._waiting()),
        )

    def _story(self) -> Story:
        run = self._run
        started = self._traced.started
        last = self._ended.tick
        calls = run.story_handlers.calls(story_ticks(run.rerun, last).start, last)
        run.alternatives.spend(len(calls))
        lineage_calls, answer = run.story_handlers.lineage(started, last)
        if answer:
            calls = [call for call in calls if call.number <= answer.number]
            end = [answer]
        else:
            end = [*lineage_calls[-1:], *lineage_calls[:1]]

        contradicted = self._contradicted()
        confirmed = [lineage.answer for _, lineage in contradicted if lineage.answer]
        storing = [call for _, lineage in contradicted for call in lineage.calls if _gained(call)]
        flow = DataFlow(calls)
        story = Story(
            run.operations,
            flow,
            symptoms=[*end, *confirmed],
            written={text for call in storing for text in _gained(call)},
            is_stuck=not self.wrong,
            aside=self._unrelated(calls),
        )
        if answer:
            trail = answer_trail(flow, started, answer)
            story.keep(trail[:_NEAREST])
            story.keep_trail(trail)
            for other, lineage in contradicted[:_MAX_CONTRADICTED]:
                story.keep(overlooked_calls(flow, trail, other, lineage))
                # A fault can change a peer's ring, and with it the receivers of a request.
                if self._faults and _has_other_receivers(lineage.calls, lineage_calls):
                    story.keep(lineage.calls[:1])
        else:
            story.keep(end)
        story.show_causes(self._faults, run.incidents, last)
        story.show(storing, 1)
        return story

    def _contradicted(self) -> list[tuple[OperationStarted, Lineage]]:
        """Return the operations that a wrong answer contradicts, with their calls, last first."""
        if not self.wrong:
            return []
        run = self._run
        found = []
        for other in reversed(self.wrong.others):
            started = run.operations[other.transaction]
            last = min(self._ended.tick, started.tick + run.timeout)
            found.append((started, run.story_handlers.lineage(started, last)))
        return found

    def _unrelated(self, calls: Sequence[HandlerCall]) -> set[HandlerCall]:
        """Return those `calls` that cannot have affected the operation's key."""
        # On a ring each key has its own replicas, so calls for other keys are irrelevant. That is
        # not so for a shared log, which mixes all keys.
        if not self._run.rerun.scenario.capabilities.uses_ring:
            return set()
        key = self._traced.started.key
        return {
            call
            for call in calls
            if call.transaction and self._run.operations[call.transaction].key != key
        }

    def _waiting(self) -> Iterator[ExplanationStep]:
        if not self.wrong and self._traced.lineage.calls:
            handlers = self._run.story_handlers
            peer = self._ended.coordinator
            last = self._ended.tick
            yield from waiting_step(handlers, peer, self._started, last)

    # --- beyond its lineage ----------------------------------------------------------------------

    @cached_property
    def _other_messages(self) -> dict[int, MissingMessages]:
        """Lost or late messages that are not part of the operation, but may have affected it.

        - For a wrong answer, each key is the number of a write that the answer contradicts. The
          value holds that write's messages.
        - For a timeout, the key 0 may hold messages to and from the last peer that worked on it.
        """
        traced = self._traced
        run = self._run
        until = self._ended.tick
        if self.wrong:
            writes = run.contradicted_writes(traced.started)
            return {write.transaction: self._missing_of(write) for write in writes}
        calls = traced.lineage.calls
        if self._ended.outcome != "timeout" or not calls or any(_missing(traced).steps()):
            return {}
        # The last peer that handled the operation may have forwarded it from a timer, as in Raft.
        sent = [
            message for call in run.handlers.calls(calls[-1].tick, until) for message in call.sent
        ]
        near = [
            message
            for message in sent
            if calls[-1].peer in (message.traced.source, message.traced.target)
        ]
        return {0: MissingMessages(unhandled(near, until), traced.incidents, until)}

    def _missing_of(self, write: OperationStarted) -> MissingMessages:
        last = min(self._ended.tick, write.tick + self._run.timeout)
        messages = self._run.write_handlers.lineage(write, last).messages
        return MissingMessages(unhandled(messages, last), self._traced.incidents, last)

    @cached_property
    def _before(self) -> list[ExplanationStep]:
        """A timeline entry that describes the key before the operation, or an empty list.

        After a wrong answer or a missing copy, it shows which peers held which value. If the
        operation was refused, it shows the earlier create or delete, or that the key was never
        written.
        """
        if (self.wrong and self._traced.stored) or self._lacks_copies:
            return [new_step(self._holders())]
        if self.wrong or self._ended.outcome != "failure" or self._traced.started.request:
            return []
        return self._refusal_steps()

    def _refusal_steps(self) -> list[ExplanationStep]:
        """Return a step on why the key's state did not allow the operation, if we can tell."""
        started = self._traced.started
        calls = self._run.calls
        others = [
            other
            for other in calls.calls[started.key].values()
            if other.started <= self._ended.tick and other.transaction != started.transaction
        ]
        needs_key = OPERATIONS[started.kind].needs_key
        if needs_key and not any(OPERATIONS[other.kind].stores for other in others):
            return [new_step(NeverWritten(started.tick, (), started.key))]
        last_change = _find_last_create_or_delete(others, self._ended.tick)
        if last_change is None:
            return []
        tick, writer, kind = last_change
        if OPERATIONS[kind].deletes != needs_key:
            return []  # The last create or delete does not explain the refusal.
        line = None if self._faults else calls.actions_of(writer)
        is_root = line and not self._is_as_bad_without(line)
        state: KeyState = "absent" if needs_key else "exists"
        fact = KeyInTheWay(tick, (), started.key, state, None, writer, kind)
        return [new_step(fact, "root" if is_root else "cause")]

    def _holders(self) -> KeyHolders:
        started = self._traced.started
        holders: dict[str, list[int]] = defaultdict(list)
        for peer, copy in self._traced.copies_at_start.items():
            if copy.value is not None:
                holders[copy.value].append(peer)
        return KeyHolders(started.tick, (), started.key, started.transaction, dict(holders))

    def _copy_steps(self) -> Iterator[ExplanationStep]:
        """Yield timeline entries on peers that stored or dropped the key, or stopped with it.

        They begin with the last write before this operation. If its answer was wrong, they begin
        with the operations that the answer contradicts.
        """
        traced = self._traced
        key = self._traced.started.key
        since = self._copies_since()
        in_lineage = {event for call in traced.lineage.calls for event in call.events}
        stored = [
            event for event in traced.stored if event.tick >= since and event not in in_lineage
        ]
        facts = [CopiesChanged.of(event) for event in stored]
        for event in self._run.dropped[key]:
            if since <= event.tick <= traced.last_tick and event not in in_lineage:
                facts.append(CopiesChanged.of(event))
        yield from map(new_step, merge_facts(facts)[-_MAX_COPIES:])
        yield from incident_steps(self._stops_with(stored), "cause")

    def _copies_since(self) -> int:
        """Return the tick from which the changes of the key's copies are shown."""
        if self.wrong:
            return min((other.started for other in self.wrong.others), default=self._started)
        stored = self._traced.stored
        earlier = [event for event in stored if event.tick < self._started]
        if not earlier:
            return self._started
        last_writer = earlier[-1].version[TRANSACTION]
        return min(event.tick for event in stored if event.version[TRANSACTION] == last_writer)

    def _stops_with(self, copies: Sequence[CopyStored]) -> list[Incident]:
        """Return the crashes and leaves of peers with one of `copies`, except for root causes."""
        return [
            incident
            for incident in self._traced.incidents.until(self._traced.last_tick)
            if incident.kind in ABSENCES and incident not in self._faults
            if any(copy.peer == incident.peer and copy.tick <= incident.began for copy in copies)
        ]


def _find_last_create_or_delete(calls: Sequence[Call], until: int) -> tuple[int, int, str] | None:
    """Return (end tick, transaction, kind) of the last one that succeeded by tick `until`."""
    found = []
    for call in calls:
        if call.outcome == "success" and call.ended is not None and call.ended <= until:
            operation = OPERATIONS[call.kind]
            if operation.deletes or not operation.needs_key:
                found.append((call.ended, call.transaction, call.kind))
    return max(found, default=None)


def _has_other_receivers(calls: Sequence[HandlerCall], others: Sequence[HandlerCall]) -> bool:
    """Return whether the first calls of two operations both sent to several, but other, peers."""
    if not (calls and others):
        return False
    targets = {message.traced.target for message in calls[0].sent}
    other_targets = {message.traced.target for message in others[0].sent}
    return min(len(targets), len(other_targets)) > 1 and targets != other_targets


def _gained(call: HandlerCall) -> list[str]:
    """Return the values with a string in them that a handler call wrote, formatted for display.

    They are used to find where a written value got lost. Numbers are too common to trace like that.
    """
    changes = (*call.changes, *store_changes(call))
    values = [repr(change.new) if change.how == "stored" else change.new for change in changes]
    return [value for value in values if "'" in value]
