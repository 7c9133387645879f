"""Check that the built-in store is linearizable, and explain a violation in words.

The operations on a key are linearizable if a single copy, executing them one at a time, could have
given all their results. The check uses only what clients see: operations, start and end ticks, and
results. It ignores rings, versions and copies, so that a bug in the store cannot affect it.

The search itself is done by `workloads.linearizable`, with `workloads.Store` as the model.
"""

from collections.abc import Iterable, Sequence
from contextlib import suppress
from functools import lru_cache
from typing import NamedTuple

import msgspec
from msgspec.structs import replace

from ringscope.checking.properties.single_copy import REFUSED, STORE_MODEL, Call, State, apply_call
from ringscope.support import phrasing
from ringscope.workloads.checker import Mistake, TooHardError, describe_result, describe_too_hard
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Operation


class Contradiction(NamedTuple):
    """A set of client calls on one key whose results no sequential order can explain.

    Attributes:
        calls: The calls, with the wrong one last.
        text: A sentence that describes the contradiction.
        reason: Why the last call is wrong. It is "" if the key has had only plain creates, reads,
            updates and deletes.
    """

    calls: tuple[Call, ...]
    text: str
    reason: str = ""


class LinearizabilityResult(msgspec.Struct, frozen=True):
    """The result of checking the calls on one key for linearizability.

    Attributes:
        order: Transactions in a sequential order that explains the results up to any contradiction.
            It is empty if the check gave up.
        misplaced: The transactions that contradict each other, or empty if none were found.
        text: The verdict in a sentence.
        since: The tick in which the check found a contradiction or gave up. Otherwise None.
        reason: Why the last misplaced call is wrong, or "" if `text` is the only explanation.
    """

    key: str
    calls: Sequence[Call]
    order: Sequence[int]
    misplaced: Sequence[int]
    text: str
    since: int | None = None
    reason: str = ""


_LINEARIZABLE = (
    "All these results are the same as if the operations had run one at a time on a single copy."
)


# --- histories ------------------------------------------------------------------------------------


class LinearizabilityMonitor:
    """Checks the calls on one key for linearizability incrementally, as they start and end.

    Attributes:
        tick: The tick in which the calls stopped being linearizable, or became too hard to check.
            It is valid once the method `contradiction` has reported either.
    """

    def __init__(self) -> None:
        self.tick = 0
        self._calls: dict[int, Call] = {}
        self._new: list[tuple[int, bool, int]] = []  # tick, whether it is an end, transaction
        self._is_plain = True
        # For most keys, the order in which the calls end explains all results, so no search is
        # needed.
        self._value: State = None
        self._sequence: list[int] = []
        self._checker: Linearizable | None = None
        self._operations: dict[int, Operation] = {}

    def add_call(self, call: Call) -> None:
        """Add a client operation. If it is still running, add it again when it has ended."""
        if call.transaction not in self._calls:
            self._is_plain &= call.rule.is_plain
            self._new.append((call.started, False, call.transaction))
        self._calls[call.transaction] = call
        if call.ended is not None:
            self._new.append((call.ended, True, call.transaction))
        if self._value is not REFUSED and call.answered:
            self._value = apply_call(self._value, call) if self._is_plain else REFUSED
            self._sequence.append(call.transaction)

    def contradiction(self) -> Contradiction | None:
        """Return the first contradiction among the calls so far, or None. It is returned only once.

        Raises:
            TooHardError: If the checker reaches its limit.
        """
        if self._value is not REFUSED:
            return None
        found = self._find_mistake()
        if found is None:
            return None
        number, mistake = found
        if self._is_plain:
            calls = calls_as_of(map(self._calls.__getitem__, sorted(self._calls)), self.tick)
            failed = self._calls[number]
            if any(c.ended == self.tick and c.outcome == "failure" and not c.reads for c in calls):
                failed = _replay(calls)[1] or failed
            return smallest_contradiction(tuple(calls), failed, self.tick)
        result = phrasing.capitalize(describe_result(self._operations[number], STORE_MODEL))
        others = (self._calls[other.number] for other in mistake.others)
        text = f"{result}. {mistake.objection}"
        return Contradiction((*others, self._calls[number]), text, mistake.reason)

    def order(self) -> tuple[int, ...]:
        """Return transaction numbers in a sequential order that explains the checked results."""
        return tuple(self._checker.order() if self._checker else self._sequence)

    def _find_mistake(self) -> tuple[int, Mistake] | None:
        self._checker = self._checker or Linearizable(STORE_MODEL)
        new = sorted(self._new)
        self._new = []
        for self.tick, is_end, number in new:
            call = self._calls[number]
            if not is_end:
                operation = self._operations[number] = call.as_operation()
                operation.outcome = None  # The outcome is not known yet when the call starts.
                self._checker.begin(operation)
                continue
            operation = self._operations[number]
            operation.ended = call.ended
            operation.outcome = call.outcome
            operation.text = call.answer
            if mistake := self._checker.check(operation):
                return number, mistake
        return None


def check_history(key: str, calls: Sequence[Call]) -> LinearizabilityResult:
    """Check `calls` for linearizability, and return a valid order or the first contradiction."""
    monitor = LinearizabilityMonitor()
    for call in sorted(calls, key=lambda call: call.ended or 0):
        monitor.add_call(call)
    try:
        found = monitor.contradiction()
    except TooHardError as error:
        text = describe_too_hard(f"key {key}", monitor.tick, error.overlap)
        return LinearizabilityResult(key, calls, (), (), text, monitor.tick)
    if found is None:
        return LinearizabilityResult(key, calls, monitor.order(), (), _LINEARIZABLE)
    misplaced = tuple(call.transaction for call in found.calls)
    since = monitor.tick
    order = monitor.order()
    if not found.reason:
        then = calls_as_of(calls, since)
        order, _ = _replay(then)
        if found.calls[-1].observes and misplaced[-1] in order:
            # Two results of one tick may each be valid alone, so we omit the one that is reported.
            order, _ = _replay([call for call in then if call.transaction != misplaced[-1]])
    return LinearizabilityResult(key, calls, order, misplaced, found.text, since, found.reason)


def _replay(calls: Sequence[Call]) -> tuple[tuple[int, ...], Call | None]:
    """Order `calls` sequentially, and stop at the first call whose result does not fit.

    Returns the transaction numbers in that order, and the call. The call is None if all fit or the
    check gives up. A failed write cannot explain a read, even one that ended before the failure.
    """
    checker = Linearizable(STORE_MODEL)
    operations = {call: call.as_operation() for call in calls}
    moments = [(call.started, False, call.transaction, call) for call in calls if not call.observes]
    moments += [(call.ended or 0, True, call.transaction, call) for call in calls if call.answered]
    with suppress(TooHardError):
        for _, is_end, _, call in sorted(moments):
            if not is_end:
                checker.begin(operations[call])
            elif checker.check(operations[call]):
                return tuple(checker.order()), call
    return tuple(checker.order()), None


def calls_as_of(calls: Iterable[Call], tick: int) -> list[Call]:
    """Return the calls that had started by `tick`, without any result that arrived later."""
    known = []
    for call in calls:
        if call.started > tick:
            continue
        if call.ended is None or call.ended <= tick:
            known.append(call)
        else:
            value = None if call.reads else call.value
            known.append(replace(call, ended=None, outcome=None, value=value))
    return known


# --- contradictions -------------------------------------------------------------------------------


class _KeyState(NamedTuple):
    """What a call's result implies about a key: whether it exists, and its value if known."""

    exists: bool
    value: str | None = None

    def met_by(self, state: "_KeyState") -> bool:
        """Return whether the two states may be the same. An unknown value matches any value."""
        same = None in (self.value, state.value) or self.value == state.value
        return self.exists == state.exists and same

    def made_by(self, call: Call) -> bool:
        """Return whether `call` is a write that can produce this state."""
        if call.observes:
            return False
        if not self.exists:
            return call.rule.deletes
        if self.value is None:
            return not call.rule.exists
        return call.rule.stores and call.value == self.value


def _before(call: Call) -> _KeyState:
    """Return the state that the key must have had just before an answered call."""
    if call.returns:
        return _KeyState(True, call.value)
    return _KeyState(call.rule.exists != (call.outcome == "failure"))


def _after(call: Call) -> _KeyState:
    """Return the state that the key must have had just after an answered call."""
    if call.observes:
        return _before(call)
    return _KeyState(True, call.value) if call.rule.stores else _KeyState(False)


@lru_cache(maxsize=4)  # The same run is often checked several times.
def smallest_contradiction(calls: tuple[Call, ...], failed: Call, tick: int) -> Contradiction:
    """Return a small subset of `calls` that contradict each other, with an explanation.

    It tries single calls first, then pairs, and then shrinks the whole history.

    Args:
        failed: The call at which the linearizability check failed. The search starts there.
        tick: The tick in which the history stopped being linearizable.
    """
    for last in (failed, *(call for call in calls if call.answered and call.ended == tick)):
        undone = replace(last, outcome=None)
        others = (other for other in calls if other.answered and _before(other).made_by(undone))
        for call in (last, *others):
            found = _find_lone_contradiction(calls, call) or _find_pair_contradiction(calls, call)
            if found:
                return found
    few = sorted(_shrink_calls(calls), key=lambda call: call.ended or 0)
    return Contradiction(
        tuple(few),
        "No order of the operations can explain these results: "
        f"{phrasing.join_words(list(map(_describe, few)))}.",
    )


def _find_lone_contradiction(calls: Sequence[Call], call: Call) -> Contradiction | None:
    """Return a contradiction if `call` saw a key or value that no other call can have written."""
    required = _before(call)
    if not required.exists:
        return None
    for other in calls:
        if other is not call and required.made_by(other) and _may_precede(other, call):
            return None
    result = phrasing.capitalize(_describe(call))
    if required.value is None:
        return Contradiction((call,), f"{result}, although no client had created the key.")
    for other in calls:
        if other.outcome == "failure" and required.made_by(replace(other, outcome=None)):
            text = (
                f"{result}, although the {other.kind} that wrote this value failed at tick "
                f"{other.ended}."
            )
            return Contradiction((other, call), text)
    return Contradiction((call,), f"{result}, although no client had written this value.")


def _find_pair_contradiction(calls: Sequence[Call], call: Call) -> Contradiction | None:
    """Return a contradiction if `call` can be ordered neither before nor after some other call."""
    others = [other for other in calls if other.answered and other is not call]
    for other in sorted(others, key=lambda answered: (answered.observes, -(answered.ended or 0))):
        if _cannot_follow(calls, other, call) and _cannot_follow(calls, call, other):
            first, then = sorted((call, other), key=lambda answered: answered.ended or 0)
            required = _before(then)
            since = ""
            if not required.exists:
                since = " and no client deleted the key after that"
            elif required.value is None:
                since = " and no client created the key after that"
            elif first.observes:
                since = f" and no client wrote '{required.value}' after that"
            text = f"{phrasing.capitalize(_describe(then))}, although {_describe(first)}{since}."
            return Contradiction((first, then), text)
    return None


def _may_precede(call: Call, other: Call) -> bool:
    return other.ended is None or call.started <= other.ended


def _cannot_follow(calls: Sequence[Call], first: Call, then: Call) -> bool:
    """Return whether the call `then` cannot come after the call `first` in a valid order.

    One reason is that `then` ended before `first` started. The other is that `then` saw a state
    which differs from the one after `first`, and no call between them can explain the change.
    """
    if not _may_precede(first, then):
        return True
    required = _before(then)
    if required.met_by(_after(first)):
        return False
    for call in calls:
        if call is first or call is then or not required.made_by(call):
            continue
        # A write without an answer may take effect at any later time.
        if _may_precede(call, then) and (not call.answered or _may_precede(first, call)):
            return False
    return True


def _shrink_calls(calls: Sequence[Call]) -> list[Call]:
    """Reduce `calls`, which are not linearizable, to a few whose results contradict each other.

    The other calls cannot resolve that contradiction, whether they took effect or not.
    """
    history = [call.as_operation() for call in sorted(calls, key=lambda call: call.started)]
    must = {call.transaction: call for call in calls if call.answered}
    size = len(must) // 2
    while size:
        names = list(must)
        for start in range(0, len(names), size):
            without = names[start : start + size]
            fewer = {name: call for name, call in must.items() if name not in without}
            last = max((call.ended or 0 for call in fewer.values()), default=-1)
            earlier = [operation for operation in history if operation.started <= last]
            with suppress(TooHardError):
                if Linearizable(STORE_MODEL).is_contradiction(earlier, fewer):
                    must = fewer
        size //= 2
    return list(must.values())


def _describe(call: Call) -> str:
    """Return a clause about the result of a call, such as "peer 2 read 'a' at 40"."""
    rule = call.rule
    client = f"peer {call.client}"
    when = f"at tick {call.ended}"
    if call.returns:
        return f"{client} read '{call.value}' {when}"
    if call.outcome == "failure":
        if rule.exists:
            return f"{client} did not find the key {when}"
        return f"{client} found the key {when} and did not {call.kind} it"
    if rule.deletes:
        return f"a {call.kind} was confirmed {when}"
    return f"the {call.kind} {'to' if rule.exists else 'of'} '{call.value}' was confirmed {when}"
