"""The property progress for users' nodes, of whose protocol nothing is known.

One timeout proves little: writers may abort each other, and one kind of request may have to wait,
as for a lock.  So it is violated only if a whole key, a whole peer or all writers are starved, or
if a kind of operation that need not wait has never been answered.
"""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from typing import Literal, NamedTuple, TypeAlias

from ringscope.events import AnyEvent, LoggedEnd, OperationEnded, OperationStarted
from ringscope.history.properties.calm import CalmProperty
from ringscope.history.properties.property import (
    DISTURBANCES,
    EMPTY_ANSWERS,
    PropertyContext,
    PropertyStatus,
    Verdict,
    VerdictKind,
    holds,
    unchecked,
)
from ringscope.phrasing import pluralize

#: The operations on one key, those through one peer, all writes, or those of one kind.
_Group: TypeAlias = tuple[Literal["key", "peer", "writes", "kind"], str]
#: So many timeouts, of two kinds of operations or more, starve a peer or the writers.
_MANY = 3


class _Silence(NamedTuple):
    """The overdue operations of a group since its last answer; `alone`: those without a rival."""

    overdue: list[OperationStarted]
    alone: list[OperationStarted]


class Progress(CalmProperty):
    """When faults have been over for long enough, clients get answers."""

    events = (OperationStarted, OperationEnded, *DISTURBANCES)
    unit, needs_sense = "operation", True

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._pending: dict[int, OperationStarted] = {}  # by transaction
        self._writers: dict[str, int] = defaultdict(int)  # pending ones, by key
        self._written: dict[str, int] = {}  # by key, when a writer last ended
        self._answered: dict[_Group, int] = {}  # when each last got an answer
        self._last_answer = -1
        self._answers = self._timeouts = 0
        self._may_block = context.scenario.capabilities.may_block
        self._has_succeeded = False  # refusing everything is no progress
        self._unanswered: dict[str, OperationStarted] = {}  # by key, since its last answer
        self._logged: dict[int, LoggedEnd] = {}  # by transaction
        self._silences: dict[_Group, _Silence] = {}
        self._starved: dict[_Group, Verdict] = {}

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, OperationStarted):
            self._pending[event.transaction] = event
            self._writers[event.key] += event.writes
        elif not isinstance(event, OperationEnded):
            super().on_event(event)
        elif one := self._pending.pop(event.transaction, None):
            writes = one.writes
            self._writers[one.key] -= writes
            if event.outcome == "timeout":
                self._timed_out(event, one)
            elif event.outcome != "lost":
                self._got_answer(event.tick, one)
                self._answers += 1
                self._has_succeeded |= event.outcome == "success"
            if writes:
                self._written[one.key] = event.tick

    def can_wait(self) -> bool:
        return not self._starved

    def judge(self, now: int) -> Verdict:
        last = self.context.scenario.ticks - 1
        self.open_until, self.looks_again = max(now, last - 1), now < last  # who waits in the end?
        if self._starved:
            return next(iter(self._starved.values()))
        waiting = [*self._pending.values()][:1] if now == last else []
        if one := next(iter(self._unanswered.values()), None):
            if self._logged.get(one.transaction) == "unclear":
                text = f"Whether the {_name(one)} got the right result cannot be told from the log."
                return _about(one, "open", "timeout", text)
            text = f"The {self._ended(one)}, and none on this key has been answered since."
            return _about(one, "open", "timeout", f"{text} {self._what_would_tell()}")
        if waiting:
            return _about(
                waiting[0], "open", "waiting-client", f"The {_name(waiting[0])} still waits."
            )
        for (what, kind), silence in self._silences.items():
            if what == "kind":
                text = f"The {self._ended(silence.overdue[0])}, and no {kind} was ever answered."
                return _about(silence.overdue[0], "open", "timeout", text)
        if self._last_answer < self.calm_since():
            since = f" since tick {self.calm_since()}" if self._last_answer >= 0 else " yet"
            text = f"No client has got an answer{since}. {self._what_would_tell()}"
            return unchecked(text)
        if not self._has_succeeded:
            return unchecked("Every answer so far was a refusal.")
        if self.context.answers_are_empty:
            return unchecked(f"Clients have got answers, but {EMPTY_ANSWERS}.")
        text = "Clients have got answers since the last change of faults or peers"
        return holds(self._answers, f"{text}, and {self._answers:,} in all.")

    def cases(self, now: int) -> int:
        return self._answers + self._timeouts

    def _ended(self, one: OperationStarted) -> str:
        has_failed = self._logged.get(one.transaction) == "fail"
        return f"{_name(one)} {'was logged as a fail' if has_failed else 'timed out'}"

    def _what_would_tell(self) -> str:
        due = self.calm_since() + self.patience
        return self.unrest() or f"Answers are due for operations from tick {due} on."

    def _got_answer(self, now: int, one: OperationStarted) -> None:
        self._last_answer = now
        self._unanswered.pop(one.key, None)
        for group in _groups(one):
            self._answered[group] = now
            self._silences.pop(group, None)
            self._starved.pop(group, None)

    def _timed_out(self, end: OperationEnded, one: OperationStarted) -> None:
        now = end.tick
        self._timeouts += 1
        if end.logged:
            self._logged[one.transaction] = end.logged
        if self._answered.get(("key", one.key), -1) < one.tick:
            self._unanswered.setdefault(one.key, one)
        is_due = one.tick >= self.calm_since() + self.patience and end.logged != "unclear"
        if not is_due or self.unrest():
            return
        has_rival = self._writers[one.key] or self._written.get(one.key, -1) >= one.tick
        for group in _groups(one):
            since = 0 if group[0] == "kind" else one.tick  # a kind is starved only from the start
            if self._answered.get(group, -1) < since and group not in self._starved:
                silence = self._silences.setdefault(group, _Silence([], []))
                silence.overdue.append(one)
                if not has_rival:
                    silence.alone.append(one)
                if evidence := self._evidence(group, silence):
                    self._starved[group] = self._violation(now, group, evidence)

    def _evidence(self, group: _Group, silence: _Silence) -> Sequence[OperationStarted]:
        """Return the timeouts that prove the group to be starved; empty if they are too few."""
        overdue, alone = silence
        if group[0] == "kind":  # a peer that answers nothing may leave its clients to a leader
            calm, answered = self.calm_since(), self._answered
            alone = [op for op in alone if answered.get(("peer", str(op.coordinator)), -1) >= calm]
            return alone if len(alone) >= _MANY and not self._may_block else ()
        if group[0] != "key":
            return alone if len(alone) >= _MANY and len({one.kind for one in alone}) > 1 else ()
        return overdue if alone or overdue[-1].tick - overdue[0].tick >= self.patience else ()

    def _violation(self, now: int, group: _Group, evidence: Sequence[OperationStarted]) -> Verdict:
        one, calm = evidence[-1], self.calm_since()
        whom = {
            "key": "operation on this key",
            "peer": f"operation through peer {one.coordinator}",
            "writes": "write",
            "kind": one.kind,
        }[group[0]]
        timeout = self.context.scenario.operation_timeout
        had = "" if one.transaction in self._logged else f" and OPERATION_TIMEOUT is {timeout}"
        text = (
            f"The {self._ended(one)} at tick {now}, though it began "
            f"{pluralize(one.tick - calm, 'tick')} after the last change of faults or peers{had}. "
        )
        if self._last_answer < 0:
            return _about(
                one, "violated", "never-answered", f"{text}No client had ever got an answer."
            )
        since = f" since tick {self._answered[group]}" if group in self._answered else ""
        return _about(one, "violated", "timeout", f"{text}No {whom} had been answered{since}.")


def _about(
    one: OperationStarted, standing: PropertyStatus, kind: VerdictKind, text: str
) -> Verdict:
    return Verdict(standing, text, one.key, kind, (one.coordinator,), one.transaction)


def _groups(one: OperationStarted) -> Iterator[_Group]:
    yield "key", one.key
    yield "peer", str(one.coordinator)
    if one.writes:
        yield "writes", ""
    yield "kind", one.kind


def _name(one: OperationStarted) -> str:
    if one.request:
        return f"request “{one.request}” (operation {one.transaction})"
    return f"{one.kind}{f' of key {one.key}' if one.key else ''} (operation {one.transaction})"
