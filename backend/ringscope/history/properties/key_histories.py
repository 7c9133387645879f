"""Histories of keys: whether the operations on each are linearizable, and what disturbed them."""

from bisect import bisect_left
from collections.abc import Callable, Mapping, Sequence
from itertools import dropwhile, takewhile
from typing import Any

import msgspec
import numpy as np

from ringscope.emulnet.effect import FaultImpact
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.faults.fault import NetworkFault, Peers
from ringscope.history.incidents import Incident, IncidentKind, IncidentTracker
from ringscope.history.properties import PropertyStatus
from ringscope.history.properties.answers import AnswerTracker, object_verdict
from ringscope.history.properties.linearizability import calls_as_of, check_history
from ringscope.history.properties.single_copy import Call
from ringscope.history.properties.store import consistent
from ringscope.history.properties.wrong_answers import check_answers
from ringscope.scenario import Scenario

#: Limits of an answer.
KEYS_LISTED = 50
DISTURBANCES_LISTED = 200
#: Of a key with more operations only the first wrong answer is found: each takes another check.
_FULLY_CHECKED = 100


# --- disturbances ---------------------------------------------------------------------------------


class Disturbance(msgspec.Struct, frozen=True, gc=False):
    """A fault, or a peer that was down, leaving or joining, in ticks `since` to `until` - 1.

    until: null while it lasts.
    says: a clause about it.
    title: a shorter one.
    does: kind of its effect, which decides how it is drawn.
    peer: the only peer that it affects; null if it affects messages.
    """

    title: str
    says: str
    does: FaultImpact
    peer: int | None
    since: int
    until: int | None = None


#: Kind of the effect of a peer's incident, and a verb.  Peers that start with the run, and those
#: that have left, are no disturbance.
_DISTURBING: Mapping[IncidentKind, tuple[FaultImpact, str]] = {
    "crashed": ("crashes", "is down"),
    "leaving": ("leaves", "leaves"),
    "joined": ("starts", "joins"),
    "returned": ("starts", "comes back"),
}


def disturbances(incidents: IncidentTracker, tick: int) -> list[Disturbance]:
    """Return the last `DISTURBANCES_LISTED` disturbances as they were known before `tick`."""
    known = [i for i in incidents.until(tick - 1) if i.fault or i.kind in _DISTURBING]
    return [_disturbance(one, tick) for one in known[-DISTURBANCES_LISTED:]]


def _disturbance(incident: Incident, tick: int) -> Disturbance:
    began, ended, peer = incident.began, incident.ended, incident.peer
    ended = None if ended is None or ended >= tick else ended
    fault = incident.fault
    if fault is None:
        does, what = _DISTURBING[incident.kind]
        return Disturbance(f"peer {peer} {what}", f"peer {peer} {what}", does, peer, began, ended)
    does = fault.does
    if isinstance(fault, NetworkFault):
        members = np.array(incident.live, np.int64)
        does, peer = fault.effect(Peers(members, members)).does, None
    return Disturbance(fault.title, fault.format_sentence(fault.says), does, peer, began, ended)


# --- keys -----------------------------------------------------------------------------------------


class KeyVerdict(msgspec.Struct, frozen=True, gc=False):
    """Whether the operations on `key` are linearizable.

    operations: their number.
    standing: `open` if that is too hard to compute, or if no answer could be `checked`.
    since: tick of the first result that no order explains.
    misplaced: transactions whose results contradict each other; the last one does not fit `order`.
    order: transactions in an order that explains all results, or as many as possible.
    wrong: transactions with a wrong answer; at most 25, of over 100 operations only the first.
    checked: if it holds, the answers that this rests on; 0: none; null for any other verdict.
    """

    key: str
    operations: int
    standing: PropertyStatus
    text: str
    since: int | None
    misplaced: Sequence[int]
    order: Sequence[int]
    wrong: Sequence[int] = ()
    checked: int | None = None


class KeyHistories(msgspec.Struct, frozen=True):
    """The histories of keys as they were known before `tick`.

    keys: the requested key; then those with a contradiction, oldest first; then those with the most
    operations. `more_keys` is the number of others.
    disturbances: the last 200 in order of time.
    """

    tick: int
    keys: Sequence[KeyVerdict]
    more_keys: int
    disturbances: Sequence[Disturbance]


class KeyHistoryBuilder:
    """Builds the histories of the keys of a run; the workload of `scenario`, if any, judges."""

    def __init__(self, scenario: Scenario | None = None) -> None:
        self._answers = AnswerTracker(scenario) if scenario and scenario.workload else None
        self._incidents = IncidentTracker()
        self._calls: dict[str, dict[int, Call]] = {}  # by key and transaction
        self._changed: dict[str, int] = {}  # tick of the last event about each key
        self._verdicts: dict[str, KeyVerdict] = {}  # on all operations so far
        self.handlers: dict[type[Any], Callable[[Any], None]] = {
            **self._incidents.handlers,
            OperationStarted: self._operation_started,
            OperationEnded: self._operation_ended,
        }
        if self._answers:
            self.handlers |= dict.fromkeys(self._answers.handlers, self._for_workload)

    def _for_workload(self, event: AnyEvent) -> None:
        assert self._answers is not None
        self._incidents.on_event(event)
        self._answers.on_event(event)

    def on_event(self, event: AnyEvent) -> None:
        """Process `event`."""
        if handler := self.handlers.get(type(event)):
            handler(event)

    def _operation_started(self, event: OperationStarted) -> None:
        self._calls.setdefault(event.key, {})[event.transaction] = Call.from_event(event)
        self._on_change(event)

    def _operation_ended(self, event: OperationEnded) -> None:
        calls = self._calls[event.key]
        calls[event.transaction] = calls[event.transaction].completed(event)
        self._on_change(event)

    def _on_change(self, event: OperationStarted | OperationEnded) -> None:
        self._changed[event.key] = event.tick
        self._verdicts.pop(event.key, None)

    def histories(
        self,
        key: str | None,
        tick: int,
        most: int = KEYS_LISTED,
        yield_now: Callable[[], object] = lambda: None,
    ) -> KeyHistories:
        """Return the histories before `tick`.

        key: listed first; None: no key is preferred.
        most: number of keys listed.
        yield_now: called after each key, since thousands of them take long.
        """
        verdicts = []
        for name in list(self._answers.objects if self._answers else self._calls):
            if verdict := self._verdict(name, tick):
                verdicts.append(verdict)
            yield_now()
        verdicts.sort(key=lambda one: (one.key != key, _rank(one)))
        more = max(0, len(verdicts) - most)
        return KeyHistories(tick, verdicts[:most], more, disturbances(self._incidents, tick))

    def _verdict(self, key: str, tick: int) -> KeyVerdict | None:
        """Return the verdict on a key before `tick`; None if it had no operations."""
        if self._answers:
            return _workload_verdict(self._answers, key, tick)
        calls = self._calls[key].values()
        if self._changed[key] >= tick:
            before = calls_as_of(calls, tick - 1)
            return _verdict(key, before) if before else None
        if key not in self._verdicts:
            self._verdicts[key] = _verdict(key, list(calls))
        return self._verdicts[key]


def _rank(verdict: KeyVerdict) -> tuple[bool, int, int, str]:
    """Return the sort key: contradictions first, oldest first, then most operations."""
    return verdict.since is None, verdict.since or 0, -verdict.operations, verdict.key


def _workload_verdict(answers: AnswerTracker, key: str, tick: int) -> KeyVerdict | None:
    history = answers.objects[key]
    known = {number: one for number, one in history.operations.items() if one.started < tick}
    if not known:
        return None
    order = [*takewhile(known.__contains__, history.order())]
    wrong = [
        number for number in history.mistakes if (history.operations[number].ended or 0) < tick
    ]
    if wrong:
        misplaced = [*(one.number for one in history.mistakes[wrong[0]].others), wrong[0]]
        text, since = history.describe(wrong[0]), known[wrong[0]].ended
        return KeyVerdict(key, len(known), "violated", text, since, misplaced, order, wrong)
    if history.unchecked is None or history.unchecked >= tick:
        checked = bisect_left(history.checked_by, tick)
        standing, text, *_ = answers.verdict_on(checked, is_current=False)
        return KeyVerdict(key, len(known), standing, text, None, (), order, checked=checked)
    standing, text, *_ = object_verdict(history, key)
    return KeyVerdict(key, len(known), standing, text, history.unchecked, (), ())


def _verdict(key: str, calls: Sequence[Call]) -> KeyVerdict:
    history = check_history(key, calls)
    since = history.since
    if since is None:
        standing, text, *_ = found = consistent(_count_checked(calls), history.text)
        return KeyVerdict(
            key, len(calls), standing, text, None, (), history.order, (), found.checked
        )
    standing = "violated" if history.misplaced else "open"
    wrong = tuple(history.misplaced[-1:])
    if wrong and len(calls) <= _FULLY_CHECKED:
        wrong = tuple(check_answers(calls).wrong)
    return KeyVerdict(
        key, len(calls), standing, history.text, since, history.misplaced, history.order, wrong
    )


def _count_checked(calls: Sequence[Call]) -> int:
    """Return how many answers came after the first confirmed write, as `Consistency` counts."""
    answered = sorted((call for call in calls if call.answered), key=lambda call: call.ended or 0)
    return len([*dropwhile(lambda call: call.observes, answered)][1:])
