"""Explain the first violation of a property: its root causes, and the steps that led to it."""

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import cached_property, partial
from shlex import quote
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.analysis.why.causes import (
    CauseTracker,
    disturbances,
    doubt_facts,
    endings,
    incident_steps,
    lines_of,
    merge_facts,
)
from ringscope.analysis.why.damaged_keys import KeyAudits
from ringscope.analysis.why.detection import WhyDetection
from ringscope.analysis.why.explanation import (
    Explanation,
    ExplanationStep,
    in_order,
    new_explanation,
    new_step,
    without_roots,
)
from ringscope.analysis.why.facts import AnyFact
from ringscope.analysis.why.facts.clients import ClientAsked, CopiesChanged
from ringscope.analysis.why.facts.counterfactuals import PropertyOtherwise, ViolatedAnyway
from ringscope.analysis.why.facts.incidents import NoFaultYet
from ringscope.analysis.why.facts.keys import DAMAGE_WORDS, name_key
from ringscope.analysis.why.facts.store import WriteLost
from ringscope.analysis.why.facts.verdicts import PropertyViolated
from ringscope.analysis.why.key_copies import KeyCopies
from ringscope.analysis.why.listing import Listing
from ringscope.analysis.why.minimal_causes import (
    Actions,
    Causes,
    actions_of,
    all_causes,
    all_have_impact,
    takes_all,
)
from ringscope.analysis.why.nodes.counterexample import Counterexample, find_counterexample
from ringscope.analysis.why.operation import outcome_of
from ringscope.analysis.why.store.repairs import find_repair
from ringscope.analysis.why.traced_operation import TracedRun
from ringscope.checking.history.incidents import ABSENCES, STARTS, Incident
from ringscope.checking.properties import PropertyChange, new_monitor, properties_of
from ringscope.checking.properties.missing_writes import find_lost_write
from ringscope.events import AnyEvent, CopyDropped, CopyStored, OperationEnded, OperationStarted
from ringscope.peers.store.messages import NO_VERSION, TRANSACTION, Version
from ringscope.simulation.faults.fault import Fault
from ringscope.simulation.observed_run import EventDispatcher
from ringscope.simulation.rerun import ComputedTick, QueryError, Rerun
from ringscope.simulation.scenario.course_driver import INTRODUCER
from ringscope.support.phrasing import pluralize

#: The properties that a node's author defines: invariants and liveness conditions.
CONDITION_PROPERTIES = ("invariant", "eventually")
#: The most crashes and leaves that are shown when no root cause was found.
_MAX_STOPS = 6
#: The most steps about the write's copies, not counting the first step.
_CHANGES = 6


class WhyProperty(msgspec.Struct, frozen=True, tag=True):
    """Query: what caused the first violation of the property with this name?"""

    name: str

    def answer(self, rerun: Rerun) -> Explanation:
        """Explain the first violation of the property.

        Raises `QueryError` if the run has no such property, or never violates it.
        """
        try:
            violation = ExplainedViolation(rerun, self.name)
        except QueryError as error:
            # Durability holds while a crashed peer has the key on its disk, but the audit cannot
            # read it there.
            damaged = self.name == "durability" and KeyAudits(rerun, rerun.until).damaged_keys()
            if not damaged:
                raise
            lost = [key for key, damage in damaged.items() if damage == "lost"]
            key = min(lost or damaged)
            raise QueryError(
                f"{error}; but the audit finds {pluralize(len(damaged), 'damaged key')}. To see "
                f"why {name_key(key)} is {DAMAGE_WORDS[damaged[key]]}, ask about that key: --key "
                f"{quote(key)}"
            ) from None
        return violation.explanation()


class _Subject(NamedTuple):
    """The parts of a violation's explanation that depend on the kind of violation.

    Attributes:
        steps: The timeline of what led to the violation.
        summary: Statements to open the explanation with, instead of the checker's message.
        ends: Statements to close the timeline with, such as the final values of the peers.
    """

    steps: Sequence[ExplanationStep] = ()
    summary: Sequence[AnyFact] = ()
    ends: Sequence[AnyFact] = ()
    notes: Sequence[AnyFact] = ()


class ExplainedViolation:
    """Finds and explains the first violation of the property `name`.

    `tick` is the tick of that violation. Raises `QueryError` if there is no violation.
    """

    def __init__(self, rerun: Rerun, name: str) -> None:
        known = [prop.name for prop in properties_of(rerun.scenario)]
        if name not in known:
            raise QueryError(
                f"this run has no property {name[:40]!r}; its properties are {', '.join(known)}"
            )
        self._rerun = rerun
        self._name = name
        self._incidents = CauseTracker()
        change, events = self._check_property(rerun.spans(), self._incidents)
        if change is None or change.standing != "violated":
            raise QueryError(f"{name} is not violated in the first {rerun.until} ticks")
        self.tick = change.tick - 1
        self._verdict = change
        self._transaction = change.transaction or 0
        if not self._transaction and name == "progress":
            self._transaction = self._last_timeout(events)

    def _last_timeout(self, events: Sequence[AnyEvent]) -> int:
        """Return the last operation on the verdict's key that timed out in `self.tick`, or 0."""
        for event in reversed(events):
            if isinstance(event, OperationEnded) and event.tick == self.tick:
                if event.outcome == "timeout" and event.key == self._verdict.key:
                    return event.transaction
        return 0

    @cached_property
    def counterexample(self) -> Counterexample | None:
        """The peers and values that falsify the author's invariant or liveness condition.

        None if the violation is of another kind.
        """
        code = self._rerun.scenario.code
        is_invariant = self._name == "invariant"
        if self._verdict.kind not in ("false-claim", "relapse"):
            return None
        assert code is not None
        conditions = code.invariants if is_invariant else code.eventualities
        condition = next(
            condition for condition in conditions if condition.text == self._verdict.claim
        )
        return find_counterexample(self._rerun, condition, self.tick, is_invariant)

    @property
    def causes(self) -> Causes:
        """The causes of the violation, such as crashes. Leaving them out prevents it."""
        causes, _ = self._search
        return causes

    @cached_property
    def _search(self) -> tuple[Causes, int]:
        """The causes of the violation, and the tick up to which a rerun without them was checked.

        Normally that is the end of the run. But a later fault may violate the property again and
        hide the causes. So if none are found, the search repeats with reruns that stop before that
        fault.
        """
        rerun = self._rerun
        every = self._incidents.until(self.tick)
        active = [incident for incident in every if incident.is_active(self.tick, self.tick)]
        actions = [*rerun.scenario.timeline, *rerun.injected]
        later = (
            action.tick
            for action in actions
            if isinstance(action, Fault) and action.tick > self.tick
        )
        for until in dict.fromkeys([rerun.until, min([rerun.until, *later])]):
            happens = partial(self._happens_without, until)
            causes = all_causes(happens, (), active, every, endings=endings(rerun, self.tick))
            if causes.roots:
                break
        return causes, until

    def explanation(self) -> Explanation:
        """Return the full explanation of the violation, as the query `WhyProperty` gives it."""
        roots = self.causes.roots
        verdict = self._verdict
        violated = PropertyViolated(
            self.tick, verdict.peers, self._name, verdict.text,
            verdict.kind, verdict.key or "", verdict.claim, verdict.place,
        )  # fmt: skip
        subject = _Subject()
        with suppress(QueryError):  # The peers or copies in question may be gone.
            subject = self._subject()
        steps = in_order(incident_steps(roots), self._background_steps(), subject.steps)
        # State the verdict only once: in the last step if there is a better summary for the answer,
        # and otherwise in the answer.
        ends: Sequence[AnyFact]
        if subject.ends:
            ends = subject.ends
        elif subject.summary:
            ends = [violated]
        else:
            ends = [replace(violated, statement="")]
        steps += [new_step(fact, "effect") for fact in ends]
        first, *more = subject.summary or [violated]
        why = [*self._otherwise(), *more] if roots else [*more, *self._otherwise()]
        _, checked_until = self._search
        return new_explanation(
            self._rerun,
            f"Why is the property {self._name} violated?",
            [first, *why[:1]],
            steps,
            [*why[1:], *doubt_facts(self.causes, self.tick, name=self._name), *subject.notes],
            tick=self.tick,
            key=self._verdict.key,
            transaction=self._transaction,
            without=lines_of(roots),
            takes_all=takes_all(partial(self._happens_without, checked_until), actions_of(roots)),
        )

    def _background_steps(self) -> Iterable[ExplanationStep]:
        """If there is no root cause, show the last crashes and leaves, which may still help."""
        if self.causes.roots:
            return ()
        so_far = self._incidents.until(self.tick)
        stops = [incident for incident in so_far if incident.kind in ABSENCES]
        return incident_steps(stops[-_MAX_STOPS:], "cause")

    def _subject(self) -> _Subject:
        rerun = self._rerun
        verdict = self._verdict
        tick = self.tick
        if self._transaction:
            return self._operation()
        if found := self.counterexample:
            from ringscope.analysis.why.nodes.condition_story import condition_steps

            is_stuck = self._name == "eventually" and verdict.kind != "relapse"
            steps = condition_steps(rerun, found, self.causes.roots, self._incidents, is_stuck)
            return _Subject(steps, ends=found.held())
        if verdict.kind == "exception":
            from ringscope.analysis.why.nodes.condition_story import error_steps

            roots = self.causes.roots
            return _Subject(error_steps(rerun, verdict.peers[0], tick, roots, self._incidents))
        if verdict.kind == "removed-alive":
            asked = WhyDetection("remove", verdict.peers[0], verdict.peers[1], tick + 1)
            return _Subject(without_roots(asked.answer(rerun, self.causes.roots).steps))
        if pair := self._pair():
            listing = Listing(rerun, *pair, tick)
            return _Subject(listing.between(), [listing.state, *listing.trail_end()])
        if verdict.key and verdict.kind == "lost-write":
            return _Subject(lost_write_steps(rerun, verdict.key, tick, self._incidents))
        if verdict.key:
            copies = KeyCopies(rerun, verdict.key, tick)
            return _Subject(copies.between(), ends=[copies.now])
        return _Subject()

    def _operation(self) -> _Subject:
        [traced] = TracedRun(self._rerun, [self._transaction]).traced
        if self._verdict.kind == "wrong-answer":
            # If two answers in the same tick contradict each other, the monitor and the checker may
            # blame different ones.
            wrong = traced.run.calls.checked_answers(traced.started.key).wrong
            ends = [number for number, answer in wrong.items() if answer.call.ended == self.tick]
            if ends and self._transaction not in ends:
                self._transaction = ends[0]
                [traced] = TracedRun(self._rerun, ends[:1]).traced
        if traced.ended is None:
            return _Subject()
        outcome = outcome_of(traced, self.causes, is_stuck=self._name == "progress")
        steps = without_roots(outcome.between())
        if outcome.wrong:
            return _Subject(steps, [outcome.summary()], [outcome.effect()], outcome.left_out())
        return _Subject(steps, ends=[outcome.summary()], notes=outcome.suggested_fixes())

    def _pair(self) -> tuple[int, int] | None:
        """Return peers (a, b) such that a's member list wrongly has or lacks b, or else None."""
        kind = self._verdict.kind
        peers = self._verdict.peers
        if kind == "still-listed" and self._is_outsider(peers[1]):
            return peers[1], peers[0]
        if kind in ("unlisted", "still-listed"):
            return peers[0], peers[1]
        if kind in ("outsider", "no-group"):
            outsider = peers[0] if peers else INTRODUCER + 1
            member = INTRODUCER + 1 if outsider == INTRODUCER else INTRODUCER
            return outsider, member
        if kind == "different-lists":
            return self._find_lone_mistake(peers)
        return None

    def _find_lone_mistake(self, peers: Sequence[int]) -> tuple[int, int] | None:
        """Return (observer, member) for a member about which exactly one of `peers` is wrong."""
        with self._rerun.cluster_at(self.tick + 1) as cluster:
            lists = cluster.group.last_seen >= 0
        for member in range(1, len(lists) + 1):
            is_up = self._incidents.absence(member, self.tick) is None
            wrong = [
                peer for peer in peers if peer != member and lists[peer - 1, member - 1] != is_up
            ]
            if len(wrong) == 1:
                return wrong[0], member
        return None

    def _is_outsider(self, peer: int) -> bool:
        """Return whether `peer`, which is not a member, is running and so has yet to join."""
        last = self._incidents.last(peer, self.tick, *STARTS, *ABSENCES, "leaving")
        return last is not None and last.kind in STARTS

    def _otherwise(self) -> list[AnyFact]:
        causes, until = self._search
        if lines := lines_of(causes.roots):
            is_end = until >= self._rerun.scenario.ticks
            return [PropertyOtherwise(until - 1, (), lines, self._name, is_end)]
        # A crash from an exception in this tick is the violation itself, not a fault.
        every = [
            incident
            for incident in disturbances(self._incidents, self.tick)
            if not (incident.error and incident.began == self.tick)
        ]
        if not every:
            return [NoFaultYet(self.tick, ())]
        # The search also finds no cause if the property is only undecided without the faults.
        if actions := actions_of(every):
            change, _ = self._check_property(self._rerun.spans_without(actions, 0, until))
            if change and change.standing == "violated":
                return [ViolatedAnyway(self.tick, (), lines_of(every), self._name)]
        return []

    def _check_property(
        self, spans: Iterable[ComputedTick], incidents: CauseTracker | None = None
    ) -> tuple[PropertyChange | None, Sequence[AnyEvent]]:
        """Check the property `self._name` over a run, and stop at its first violation.

        Each item of `spans` covers one or more ticks, and is also passed to `incidents` if given.
        Returns the latest verdict or None, and the events of the span with the violation, if any.
        """
        monitor, needed = new_monitor(self._rerun.scenario, only=self._name)
        dispatcher = EventDispatcher(needed)
        last = None
        for span in spans:
            known = len(monitor.changes)
            dispatcher.dispatch(span.events)
            if incidents:
                incidents.on_tick(span)
            for change in monitor.changes[known:]:
                if change.name == self._name:
                    last = change
                    if change.standing == "violated":
                        return change, span.events
        return last, ()

    def _happens_without(self, until: int, actions: Actions) -> bool:
        """Rerun without `actions`, and return whether the property still fails before `until`.

        An undecided property normally counts as failing. It counts as holding in these cases:

        - There was nothing to check, for example because the read was never answered.
        - A write is missing, but is still on the disk of a crashed peer.
        - Just one action was left out, and it neither starts a peer nor ends a fault. Leaving out a
          restart or `HEAL` proves nothing, because the property can then stay undecided for ever.
        """
        change, _ = self._check_property(self._rerun.spans_without(actions, 0, until))
        if change is None:
            return True
        is_on_disk = change.kind == "missing-write" and change.peers
        if is_on_disk or change.kind == "unchecked":
            return False
        if change.standing == "open" and len(actions) == 1:
            return all_have_impact(actions, "starts", "ends")
        return change.standing != "holds"


def lost_write_steps(
    rerun: Rerun, key: str, last: int, incidents: CauseTracker
) -> list[ExplanationStep]:
    """Return the steps that show how a write of `key` came to be lost by tick `last`."""
    events = [event for span in rerun.spans(last + 1) for event in span.events]
    lost = find_lost_write(rerun.scenario, events, key)
    number = lost.write.transaction
    started = next(e for e in events if isinstance(e, OperationStarted) and e.transaction == number)
    asked = ClientAsked.of(started)
    changes = [e for e in events if isinstance(e, CopyStored | CopyDropped) and e.key == key]
    history = _WriteHistory(started, changes, lost.gone or last, incidents)
    facts = sorted(merge_facts(history.facts), key=lambda fact: fact.tick)
    steps = [new_step(fact) for fact in (asked, *facts[:1], *facts[1:][-_CHANGES:])]
    repairs = [find_repair(rerun, copy) for copy in history.winning_repairs()]
    repair_steps = [new_step(repair) for repair in repairs if repair]
    return in_order(steps, repair_steps, incident_steps(history.stops, "cause"))


class _WriteHistory:
    """The history of each copy of the write `started`, up to tick `until`.

    `changes` holds all events in which a peer stored or dropped the write's key.

    Attributes:
        facts: The statements that a peer stored, dropped or replaced a copy.
        stops: The crashes and leaves of peers while they had a copy, and their restarts.
    """

    def __init__(
        self,
        started: OperationStarted,
        changes: Sequence[CopyStored | CopyDropped],
        until: int,
        incidents: CauseTracker,
    ) -> None:
        self.facts: list[CopiesChanged | WriteLost] = []
        self.stops: list[Incident] = []
        self._changes = changes
        self._stored = [event for event in changes if isinstance(event, CopyStored)]
        self._until = until
        self._incidents = incidents
        # The versions that took the place of the write.
        self._winners: set[Version] = set()

        copies = self._copies_of(started)
        for copy in copies:
            self._follow(copy)
        if not copies:  # The write was confirmed only because a higher version already existed.
            versions = (event.version for event in self._stored if event.tick <= until)
            self._winners.add(max(versions, default=NO_VERSION))

    def winning_repairs(self) -> list[CopyStored]:
        """Return the last copy of each version that replaced the write, if a repair created it."""
        written = {event.version for event in self._stored if event.cause == "write"}
        versions = self._winners - written
        last_by_version = {
            event.version: event
            for event in self._stored
            if event.cause == "repair" and event.version in versions
        }
        return list(last_by_version.values())

    def _copies_of(self, write: OperationStarted) -> list[CopyStored]:
        # Copies are matched by value, because a repair may give a copy a new version.
        values = {
            event.value
            for event in self._stored
            if event.cause == "write" and event.version[TRANSACTION] == write.transaction
        }
        return [
            event
            for event in self._stored
            if event.value in values and write.tick <= event.tick <= self._until
        ]

    def _follow(self, copy: CopyStored) -> None:
        """Record that a peer stored `copy`, and how the peer lost it."""
        self.facts.append(CopiesChanged.of(copy))
        change = self._find_next_change(copy)
        held_until = change.tick if change else self._until
        absence = list(_absence(copy, held_until, self._incidents))
        if absence:
            self.stops += absence
        elif change and (loss := _loss(copy, change)):
            self.facts.append(loss)
            if isinstance(change, CopyStored):
                self._winners.add(change.version)

    def _find_next_change(self, copy: CopyStored) -> CopyStored | CopyDropped | None:
        for change in self._changes[self._changes.index(copy) + 1 :]:
            if change.peer == copy.peer and change.tick <= self._until:
                return change
        return None


def _absence(copy: CopyStored, until: int, incidents: CauseTracker) -> Iterator[Incident]:
    """Yield the last crash or leave of the peer that stored `copy`, and then its restart, if any.

    Only the time from the storing of the copy to tick `until` is searched.
    """
    stop = incidents.last(copy.peer, until, *ABSENCES)
    # A peer loads a copy from its disk after a restart, so a stop in that tick came before it.
    first = copy.tick + 1 if copy.cause == "disk" else copy.tick
    if stop and stop.began >= first:
        yield stop
        back = incidents.last(copy.peer, until, *STARTS)
        if back and back.began == stop.ended:
            yield back


def _loss(copy: CopyStored, change: CopyStored | CopyDropped) -> WriteLost | None:
    """Return a fact on how `change` dropped or replaced `copy`, or None if the value stayed."""
    subject = change.tick, (copy.peer,), copy.key, copy.value
    if isinstance(change, CopyDropped):
        return WriteLost(*subject, "dropped")
    if change.value == copy.value:
        return None
    return WriteLost(*subject, "higher" if change.version > copy.version else "lower", change.value)
