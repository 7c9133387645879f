"""Linearizability: whether a single copy of a key could have given all results, one by one.

Checked is what clients see: the operations, when they started and ended, and their results.  Rings,
versions and copies are not used, so that a mistake of the store cannot hide in the check.
The model is `workloads.Store`, and `model_check` hands calls to the checker of all workloads.  Keys
with only the course's four operations take the faster `order_search`, which a test holds to the
same verdicts.  This module checks histories, complete or while they grow, and words contradictions.
"""

from bisect import bisect_left
from collections.abc import Collection, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope import phrasing
from ringscope.history.properties.model_check import Contradiction, ModelCheck
from ringscope.history.properties.order_search import (
    BEAM_WIDTHS,
    UNREAD,
    Linearizations,
    SearchLimitError,
    extend_with,
    history_entries,
)
from ringscope.history.properties.single_copy import CALL_RULES, REFUSED, Call, State, apply_call


class LinearizabilityResult(msgspec.Struct, frozen=True):
    """The calls on a key, and whether they are linearizable.

    order: transactions in an order that explains all results, or as many as possible.
    misplaced: transactions that contradict each other; empty if there is no contradiction.
    text: the verdict in a sentence.
    since: tick of the result that caused the contradiction; if nothing is misplaced, of the one
    that was too hard to check; None: linearizable.
    reason: as in `Contradiction`.
    """

    key: str
    calls: Sequence[Call]
    order: Sequence[int]
    misplaced: Sequence[int]
    text: str
    since: int | None = None
    reason: str = ""


_LINEARIZABLE = "A single copy could have given all these results, one operation after the other."
_TOO_HARD = "There were too many concurrent operations to check whether an order explains them."


# --- histories ------------------------------------------------------------------------------------


def _values_read(calls: Collection[Call]) -> set[str | None]:
    """Return the results of successful reads."""
    return {call.value for call in calls if call.returns}


def _simpler(calls: Iterable[Call], read: Collection[str | None]) -> Iterator[Call]:
    """Yield the calls without those that explain no result: lost writes whose value was not read.

    Creates among them explain that the key exists, so they remain, all with the same value.
    """
    for call in calls:
        if call.answered or call.rule.deletes or call.value in read:
            yield call
        elif not call.rule.exists:
            yield replace(call, value=UNREAD)


class LinearizabilityMonitor:
    """Checks the calls on one key while they happen, each result in its tick.

    It keeps one order that explains everything so far, and most results simply extend it.  If one
    does not, all orders are searched.  Those up to the first running call are final, because their
    results are known; later calls are searched again each time, as if the run ended there.
    """

    def __init__(self) -> None:
        self._calls: dict[int, Call] = {}
        self._value: State = None  # after that order
        self._writes: dict[int, Call] = {}  # without a result
        self._used: set[int] = set()  # those of them in that order
        self._doubtful = False
        self._read: set[str | None] = set()  # as by `_values_read`
        self._model_check: ModelCheck | None = None  # from the first call that is not plain
        self._begin(BEAM_WIDTHS[0])

    def add_call(self, call: Call) -> None:
        """Add a call when it starts, and again when it has ended."""
        rule = CALL_RULES[call.kind]
        if not (rule.is_plain or self._model_check):
            self._model_check = _model_check(self._calls.values())
        if self._model_check:
            self._model_check.add_call(call)
            return
        self._calls[call.transaction] = call
        self._recent[call.transaction] = call
        if not call.answered:
            if not rule.reads:
                self._writes[call.transaction] = call
            return
        self._writes.pop(call.transaction, None)
        if call.returns:
            self._read.add(call.value)
        if not self._doubtful:
            self._doubtful = not self._extends(call)

    def contradiction(self, now: int) -> Contradiction | None:
        """Return the contradiction after tick `now`; None if there is none.

        Raises `SearchLimitError` if that is too hard to check.
        """
        if self._model_check:
            return self._model_check.contradiction()
        if not self._doubtful:
            return None
        failed = self._search(now)
        self._doubtful = failed is not None
        return (
            None if failed is None else smallest_contradiction([*self._calls.values()], failed, now)
        )

    def _extends(self, call: Call) -> bool:
        """Extend the order by a call with a result, if necessary after one more write."""
        if call.transaction in self._used:
            return call.outcome == "success"
        value = apply_call(self._value, call)
        if value is REFUSED:
            for name, write in self._writes.items():
                if name not in self._used:
                    between = apply_call(self._value, write)
                    if between is not REFUSED:
                        value = apply_call(between, call)
                        if value is not REFUSED:
                            self._used.add(name)
                            break
        if value is REFUSED:
            return False
        self._value = value
        return True

    def _begin(self, most: int) -> None:
        """Restart the search with at most `most` orders."""
        self._orders = Linearizations(most=most)
        self._certain = 0  # orders before this tick are final
        self._recent = self._calls.copy()  # calls not completely in final orders
        self._unread: set[str | None] = set()  # values of creates that count as unread

    def _search(self, now: int) -> Call | None:
        """Return the first call whose result no order explains; None: the order is renewed."""
        if not self._unread.isdisjoint(self._read):
            self._begin(self._orders.most)
        recent = list(self._recent.values())
        certain = min((call.started for call in recent if call.outcome is None), default=now + 1)
        entries = [
            entry
            for entry in history_entries(_simpler(recent, self._read))
            if entry.tick >= self._certain or not entry.call.answered
        ]
        self._orders.look_ahead(entries, is_all=False)
        place = next((i for i, entry in enumerate(entries) if entry.tick >= certain), len(entries))
        if failed := extend_with(self._orders, entries[:place]):
            return self._search_more(now) if self._orders.left_out else failed
        self._certain = certain
        for call in recent:
            last = call.ended if call.answered else call.started
            if last is None or last >= certain:
                continue
            if call.answered or not call.rule.stores or call.value in self._read:
                del self._recent[call.transaction]
            elif not call.rule.exists:
                del self._recent[call.transaction]
                self._unread.add(call.value)
        orders = self._orders.copy() if place < len(entries) else self._orders
        orders.look_ahead(entries[place:])
        if failed := extend_with(orders, entries[place:]):
            return self._search_more(now) if orders.left_out else failed
        self._value, self._used = orders.chosen()
        return None

    def _search_more(self, now: int) -> Call | None:
        """Search again with more orders."""
        self._begin(BEAM_WIDTHS[BEAM_WIDTHS.index(self._orders.most) + 1])
        return self._search(now)


def check_history(key: str, calls: Sequence[Call]) -> LinearizabilityResult:
    """Return whether `calls` are linearizable, with an order or the first contradiction."""
    try:
        if not all(call.rule.is_plain for call in calls):
            return _check_with_model(key, calls)
        orders, failed = _explained(calls)
        if failed is None:
            return LinearizabilityResult(key, calls, orders.transactions(), (), _LINEARIZABLE)
        # Find the first result with which there was a contradiction.
        ticks = sorted({call.ended or 0 for call in calls if call.answered})
        place = bisect_left(
            ticks, True, key=lambda tick: _explained(calls_as_of(calls, tick))[1] is not None
        )
        then = calls_as_of(calls, ticks[place])
        orders, failed = _explained(then, looks_ahead=False)
        assert failed is not None
    except SearchLimitError as hard:
        return LinearizabilityResult(key, calls, (), (), _TOO_HARD, hard.since)
    found = smallest_contradiction(then, failed, ticks[place])
    misplaced = tuple(call.transaction for call in found.calls)
    if found.calls[-1].observes and misplaced[-1] in orders.transactions():
        # Either of two results of one tick can be explained; the order leaves out the one named.
        others = [call for call in then if call.transaction != misplaced[-1]]
        with suppress(SearchLimitError):
            orders, _ = _explained(others, looks_ahead=False)
    return LinearizabilityResult(
        key, calls, orders.transactions(), misplaced, found.text, ticks[place]
    )


def _model_check(calls: Iterable[Call]) -> ModelCheck:
    check = ModelCheck()
    for call in calls:
        check.add_call(call)
    return check


def _check_with_model(key: str, calls: Sequence[Call]) -> LinearizabilityResult:
    check = _model_check(calls)
    found, order = check.contradiction(), tuple(check.checker.order())
    if found is None:
        return LinearizabilityResult(key, calls, order, (), _LINEARIZABLE)
    misplaced, since = tuple(call.transaction for call in found.calls), found.calls[-1].ended
    return LinearizabilityResult(key, calls, order, misplaced, found.text, since, found.reason)


def calls_as_of(calls: Iterable[Call], tick: int) -> list[Call]:
    """Return `calls` as they were known after `tick`."""
    return [
        call
        if call.ended is None or call.ended <= tick
        else replace(call, ended=None, outcome=None, value=None if call.reads else call.value)
        for call in calls
        if call.started <= tick
    ]


def _explained(
    calls: Sequence[Call], looks_ahead: bool = True
) -> tuple[Linearizations, Call | None]:
    """Return the orders that explain `calls`, and the first call that none explains, if any.

    looks_ahead: False takes longer, but explains more calls before a contradiction.
    """
    entries = history_entries(_simpler(calls, _values_read(calls)))
    for most in BEAM_WIDTHS:
        orders = Linearizations(most=most)
        if looks_ahead:
            orders.look_ahead(entries)
        failed = extend_with(orders, entries)
        if failed is None or not orders.left_out:
            break
    return orders, failed


# --- contradictions -------------------------------------------------------------------------------


class _KeyState(NamedTuple):
    """The state that a result requires; value: None for any value, or if the key must not exist."""

    exists: bool
    value: str | None = None

    def met_by(self, state: "_KeyState") -> bool:
        """Return whether `state` can be this one."""
        same = None in (self.value, state.value) or self.value == state.value
        return self.exists == state.exists and same

    def made_by(self, call: Call) -> bool:
        """Return whether `call` can lead to this state."""
        if call.observes:
            return False
        if not self.exists:
            return call.rule.deletes
        if self.value is None:
            return not call.rule.exists
        return call.rule.stores and call.value == self.value


def _before(call: Call) -> _KeyState:
    """Return the state before a call with a result."""
    if call.returns:
        return _KeyState(True, call.value)
    return _KeyState(call.rule.exists != (call.outcome == "failure"))


def _after(call: Call) -> _KeyState:
    """Return the state after a call with a result."""
    if call.observes:
        return _before(call)
    return _KeyState(True, call.value) if call.rule.stores else _KeyState(False)


def smallest_contradiction(calls: Sequence[Call], failed: Call, tick: int) -> Contradiction:
    """Return as few calls as possible that contradict each other since the results of `tick`.

    failed: a call that no order explains; it need not be among them.
    """
    for last in (failed, *(call for call in calls if call.answered and call.ended == tick)):
        undone = replace(last, outcome=None)
        others = (one for one in calls if one.answered and _before(one).made_by(undone))
        for call in (last, *others):
            if found := _alone(calls, call) or _pair(calls, call):
                return found
    few = sorted(_fewest(calls), key=lambda call: call.ended or 0)
    return Contradiction(
        tuple(few), f"No order explains that {phrasing.join_words([*map(_describe, few)])}."
    )


def _alone(calls: Sequence[Call], call: Call) -> Contradiction | None:
    """Return a contradiction if no call can have led to the state that `call` found."""
    required = _before(call)
    if not required.exists or any(
        required.made_by(other) and _may_precede(other, call)
        for other in calls
        if other is not call
    ):
        return None
    result = phrasing.capitalize(_describe(call))
    if required.value is None:
        return Contradiction((call,), f"{result}, though no client had created the key.")
    for other in calls:
        if other.outcome == "failure" and required.made_by(replace(other, outcome=None)):
            text = f"{result}, though the {other.kind} that wrote it failed at {other.ended}."
            return Contradiction((other, call), text)
    return Contradiction((call,), f"{result}, though no client had written that.")


def _pair(calls: Sequence[Call], call: Call) -> Contradiction | None:
    """Return a contradiction if `call` can come neither before nor after another one."""
    others = [other for other in calls if other.answered and other is not call]
    for other in sorted(others, key=lambda one: (one.observes, -(one.ended or 0))):
        if _blocked(calls, other, call) and _blocked(calls, call, other):
            first, then = sorted((call, other), key=lambda one: one.ended or 0)
            required = _before(then)
            since = ""
            if not required.exists:
                since = " and no client deleted the key since"
            elif required.value is None:
                since = " and no client created the key since"
            elif first.observes:
                since = f" and no client wrote '{required.value}' since"
            text = f"{phrasing.capitalize(_describe(then))}, though {_describe(first)}{since}."
            return Contradiction((first, then), text)
    return None


def _may_precede(one: Call, other: Call) -> bool:
    return other.ended is None or one.started <= other.ended


def _blocked(calls: Sequence[Call], first: Call, then: Call) -> bool:
    """Return whether `then` cannot come after `first`.

    Either it ended earlier, or no call between them can lead to the state that it found.
    """
    if not _may_precede(first, then):
        return True
    required = _before(then)
    return not required.met_by(_after(first)) and not any(
        required.made_by(call)
        and _may_precede(call, then)
        and (not call.answered or _may_precede(first, call))
        for call in calls
        if call is not first and call is not then
    )


def _fewest(calls: Sequence[Call]) -> list[Call]:
    """Return as few calls as possible that contradict each other whether or not others happened."""
    entries = history_entries(_simpler(calls, _values_read(calls)))
    must = {call.transaction: call for call in calls if call.answered}
    size = len(must) // 2
    while size:
        names = list(must)
        for start in range(0, len(names), size):
            without = names[start : start + size]
            fewer = {name: call for name, call in must.items() if name not in without}
            with suppress(SearchLimitError):
                if extend_with(Linearizations(), entries, fewer) is not None:
                    must = fewer
        size //= 2
    return list(must.values())


def _describe(call: Call) -> str:
    """Return a clause about the result of a call."""
    rule, client, when = call.rule, f"peer {call.client}", f"at {call.ended}"
    if call.returns:
        return f"{client} read '{call.value}' {when}"
    if call.outcome == "failure":
        if rule.exists:
            return f"{client} did not find the key {when}"
        return f"{client} found the key {when} and did not {call.kind} it"
    if rule.deletes:
        return f"a {call.kind} was confirmed {when}"
    return f"the {call.kind} {'to' if rule.exists else 'of'} '{call.value}' was confirmed {when}"
