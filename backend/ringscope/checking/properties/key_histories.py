"""Report for each key whether its operations are linearizable, and which faults were active."""

from bisect import bisect_left
from collections.abc import Callable, Mapping, Sequence
from itertools import dropwhile, takewhile

import msgspec
import numpy as np

from ringscope.checking.history import Tracker
from ringscope.checking.history.incidents import Incident, IncidentKind, IncidentTracker
from ringscope.checking.properties import PropertyStatus
from ringscope.checking.properties.answers import AnswerTracker, object_verdict
from ringscope.checking.properties.linearizability import calls_as_of, check_history
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.store import consistent
from ringscope.checking.properties.wrong_answers import check_answers
from ringscope.emulnet.effect import FaultImpact
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.faults.fault import NetworkFault, Peers
from ringscope.simulation.scenario import Scenario

#: The maximum numbers of keys and of disturbances in a `KeyHistories` result.
KEYS_LISTED = 50
DISTURBANCES_LISTED = 200
#: For a key with more operations, only the first wrong answer is found, since each needs a check.
_MAX_FULLY_CHECKED_CALLS = 100


# --- disturbances ---------------------------------------------------------------------------------


class Disturbance(msgspec.Struct, frozen=True, gc=False):
    """A period in which a fault was active, or a peer was down, leaving or joining.

    Attributes:
        title: A short label, such as "peer 3 is down".
        says: A longer description, as a clause.
        does: The kind of effect, which decides how the period is drawn.
        peer: The affected peer, if any. It is null for a network fault.
        since: The first tick of the period.
        until: The tick after the last one, or null while the period lasts.
    """

    title: str
    says: str
    does: FaultImpact
    peer: int | None
    since: int
    until: int | None = None


#: The effect and the verb for each kind of peer incident. A peer that starts with the run, or that
#: has left, is not a disturbance.
_DISTURBING: Mapping[IncidentKind, tuple[FaultImpact, str]] = {
    "crashed": ("crashes", "is down"),
    "leaving": ("leaves", "leaves"),
    "joined": ("starts", "joins"),
    "returned": ("starts", "comes back"),
}


def disturbances(incidents: IncidentTracker, tick: int) -> list[Disturbance]:
    """Return the latest faults and peer changes before `tick`, at most `DISTURBANCES_LISTED`."""
    known = [i for i in incidents.until(tick - 1) if i.fault or i.kind in _DISTURBING]
    return [_disturbance(incident, tick) for incident in known[-DISTURBANCES_LISTED:]]


def _disturbance(incident: Incident, tick: int) -> Disturbance:
    began = incident.began
    ended = incident.ended
    peer = incident.peer
    ended = None if ended is None or ended >= tick else ended
    fault = incident.fault
    if fault is None:
        does, verb = _DISTURBING[incident.kind]
        return Disturbance(f"peer {peer} {verb}", f"peer {peer} {verb}", does, peer, began, ended)
    does = fault.does
    if isinstance(fault, NetworkFault):
        members = np.array(incident.live, np.int64)
        does = fault.effect(Peers(members, members)).does
        peer = None
    return Disturbance(fault.title, fault.format_sentence(fault.says), does, peer, began, ended)


# --- keys -----------------------------------------------------------------------------------------


class KeyVerdict(msgspec.Struct, frozen=True, gc=False):
    """The verdict on whether the operations on one key are linearizable.

    Attributes:
        operations: The number of operations.
        standing: The status. It is "open" if the check is too expensive, or no answer was checked.
        since: The tick in which the check found the first wrong answer, or gave up. Otherwise null.
        misplaced: The operations that the first wrong answer contradicts, then its own operation.
        order: Operation numbers in a sequential order that explains the correct answers.
        wrong: The numbers of the operations with a wrong answer, at most 25. For a key of the
            built-in store with more than 100 operations, only the first is listed.
        checked: The number of checked answers, or null after a wrong answer or a stopped check.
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
    """The consistency verdicts on the keys of a run, based on the events before `tick`.

    Attributes:
        keys: The requested key comes first. Then come the keys with a wrong answer or a stopped
            check, oldest first, and then the keys with the most operations.
        more_keys: The number of keys that are not listed.
        disturbances: The last 200 faults and peer changes, in order of time.
    """

    tick: int
    keys: Sequence[KeyVerdict]
    more_keys: int
    disturbances: Sequence[Disturbance]


class KeyHistoryBuilder(Tracker):
    """Collects the operations on each key of a run, and checks their consistency on request.

    The right answers are defined by the workload of `scenario`, or by a plain key-value store if
    there is no workload.
    """

    def __init__(self, scenario: Scenario | None = None) -> None:
        self._answers = AnswerTracker(scenario) if scenario and scenario.workload else None
        self._incidents = IncidentTracker()
        self._calls: dict[str, dict[int, Call]] = {}  # by key and transaction
        self._changed: dict[str, int] = {}  # The tick of the last event about each key.
        self._verdicts: dict[str, KeyVerdict] = {}  # A cache, valid until the key's next event.
        self.handlers = {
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
        """Return the verdicts on the keys, based on the events before `tick`.

        Args:
            key: The key to list first, if any.
            most: The maximum number of keys to list.
            yield_now: Called after each key, so that other work can run during a long check.
        """
        verdicts = []
        for name in list(self._answers.objects if self._answers else self._calls):
            if verdict := self._verdict(name, tick):
                verdicts.append(verdict)
            yield_now()
        verdicts.sort(key=lambda verdict: (verdict.key != key, _rank(verdict)))
        more = max(0, len(verdicts) - most)
        return KeyHistories(tick, verdicts[:most], more, disturbances(self._incidents, tick))

    def _verdict(self, key: str, tick: int) -> KeyVerdict | None:
        """Check the operations on `key` before `tick` for consistency. Return None without any."""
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
    """Return a sort key that puts keys with a problem first, oldest problem first.

    The other keys follow, starting with the one that has the most operations.
    """
    return verdict.since is None, verdict.since or 0, -verdict.operations, verdict.key


def _workload_verdict(answers: AnswerTracker, key: str, tick: int) -> KeyVerdict | None:
    history = answers.objects[key]
    known = {
        number: operation
        for number, operation in history.operations.items()
        if operation.started < tick
    }
    if not known:
        return None
    order = list(takewhile(known.__contains__, history.order()))
    wrong = [
        number for number in history.mistakes if (history.operations[number].ended or 0) < tick
    ]
    if wrong:
        misplaced = [*(other.number for other in history.mistakes[wrong[0]].others), wrong[0]]
        text = history.describe(wrong[0])
        since = known[wrong[0]].ended
        return KeyVerdict(key, len(known), "violated", text, since, misplaced, order, wrong)
    if history.unchecked is None or history.unchecked >= tick:
        checked = bisect_left(history.checked_by, tick)
        status, text, *_ = answers.verdict_on(checked, is_current=False)
        return KeyVerdict(key, len(known), status, text, None, (), order, checked=checked)
    status, text, *_ = object_verdict(history, key)
    return KeyVerdict(key, len(known), status, text, history.unchecked, (), ())


def _verdict(key: str, calls: Sequence[Call]) -> KeyVerdict:
    history = check_history(key, calls)
    since = history.since
    if since is None:
        status, text, *_ = found = consistent(_count_checked(calls), history.text)
        return KeyVerdict(key, len(calls), status, text, None, (), history.order, (), found.checked)
    status = "violated" if history.misplaced else "open"
    wrong = tuple(history.misplaced[-1:])
    if wrong and len(calls) <= _MAX_FULLY_CHECKED_CALLS:
        wrong = tuple(check_answers(calls).wrong)
    return KeyVerdict(
        key, len(calls), status, history.text, since, history.misplaced, history.order, wrong
    )


def _count_checked(calls: Sequence[Call]) -> int:
    """Count the answered calls after the first successful write. Earlier ones test nothing."""
    answered = sorted((call for call in calls if call.answered), key=lambda call: call.ended or 0)
    return len(list(dropwhile(lambda call: call.observes, answered))[1:])
