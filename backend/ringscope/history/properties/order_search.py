"""The fast path of the check of linearizability, for keys that have only the course's operations.

The search processes results in order of time.  An *order* is one way to place the operations so
far; what matters of it is the value that it leaves, and which running operations it contains.  An
operation is placed only when a result requires it.  Of two orders that leave the same value the
better one is kept: the one that uses fewer writes without a result, since these may never have
happened.  So there are few orders even with many timeouts.

One order is easier to find than all of them, so the search begins with a few (beam search).  It
also looks ahead: an order that overwrites a value which is read later cannot be extended.

Two shortcuts hold only because nothing but a read looks at a value: that unread values are alike,
and that a write is placed only if it helps another call.  So all calls have to be plain ones.
"""

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from copy import copy
from typing import Any, Final, NamedTuple

import msgspec

from ringscope.history.properties.single_copy import CALL_RULES, REFUSED, Call, State, apply_call
from ringscope.workloads.checker import TooHardError

#: Stands for all values that are never read; a scenario cannot contain it.
UNREAD: Final = "\0"


class HistoryEntry(NamedTuple):
    """Start or result of a call.  In one tick all starts sort before all results."""

    tick: int
    answer: bool
    transaction: int
    call: Call


def history_entries(calls: Iterable[Call]) -> list[HistoryEntry]:
    """Return starts and results of `calls` in order of time."""
    found = []
    for call in calls:
        found.append(HistoryEntry(call.started, False, call.transaction, call))
        if call.answered:
            assert call.ended is not None
            found.append(HistoryEntry(call.ended, True, call.transaction, call))
    return sorted(found)


def _overwrites(call: Call) -> bool:
    """Return whether `call` is an update: it replaces any value, so several fit in one place."""
    rule = CALL_RULES[call.kind]
    return rule.exists and rule.stores


def _possible_after(calls: Iterable[Call]) -> Callable[[State], bool]:
    """Return a quick test whether `apply_call` accepts one of these calls after a value."""
    values: set[State] = set()
    any_will_do = False
    for call in calls:
        rule = CALL_RULES[call.kind]
        if rule.reads and call.outcome != "failure":
            values.update(() if call.value is None else (call.value,))
        elif rule.exists != (call.outcome == "failure"):
            any_will_do = True
        else:
            values.add(None)
    return lambda value: value in values or (any_will_do and value is not None)


# --- the search -----------------------------------------------------------------------------------

#: Number of orders that are followed; the next one if none of them explains a result.
BEAM_WIDTHS = (8, 64, 512, 1 << 30)
#: Limit of the search for one result.
MAX_STEPS = 200_000


class SearchLimitError(TooHardError):
    """The search exceeded `MAX_STEPS` at a result of tick `since`."""

    def __init__(self, since: int | None) -> None:
        super().__init__(f"there are too many orders at tick {since}")
        self.since = since


class _Order(NamedTuple):
    """What matters of an order.

    value: the value that it leaves.
    used, free: a bit for each running call that will have a result.  A *used* call is placed, and
    changed the value.  A *free* call has had a place where it changed nothing, or where its value
    was overwritten immediately; a free write can still be used.  The others must still be placed.
    spent: a bit for each write without a result that is placed.
    last: the last transaction and, nested, those before it.
    """

    value: State
    used: int
    free: int
    spent: int
    last: Any


class _Choice(msgspec.Struct, frozen=True, gc=False):
    """A write that can come next: its bit in `used` or in `spent`; the other is 0."""

    used: int
    spent: int
    call: Call


class Linearizations:
    """The orders that explain all results so far, without those that are no better than another.

    most: how many of them are kept; `left_out`: whether there were more.
    """

    def __init__(self, most: int = BEAM_WIDTHS[-1]) -> None:
        self.most = most
        self.left_out = False
        self.found = [_Order(None, 0, 0, 0, None)]
        self._bits: dict[int, int] = {}  # of calls with a result, by transaction
        self._taken = 0  # all of these
        self._writes: dict[int, Call] = {}  # calls that change the value, by bit
        self._observing: dict[int, Call] = {}  # calls that do not, by bit
        self._unanswered: list[Call] = []  # writes without a result
        # Bits of equal writes without a result; the first one is used first.
        self._alike: dict[tuple[str, str | None], int] = {}
        self._storing: dict[str | None, int] = {}  # bits of writes without a result, by value
        # Calls that start later: reads that return a value, and writes of it.
        self._to_read: Counter[str | None] = Counter()
        self._to_write: Counter[str | None] = Counter()
        self._is_all = False

    def look_ahead(self, entries: Iterable[HistoryEntry], is_all: bool = True) -> None:
        """Use later entries to drop orders that cannot be extended.

        is_all: no others follow, so values that are not read in them are equivalent.
        """
        coming = [entry.call for entry in entries if not entry.answer]
        self._to_read = Counter(call.value for call in coming if call.returns)
        self._to_write = Counter(call.value for call in coming if not call.observes)
        self._is_all = is_all

    def copy(self) -> "Linearizations":
        """Return an independent copy."""
        other = copy(self)
        for name, part in vars(self).items():
            if isinstance(part, dict | list):
                setattr(other, name, part.copy())
        return other

    def start(self, call: Call) -> None:
        """Add a call that can be placed from now on."""
        rule, observes = CALL_RULES[call.kind], call.observes
        if call.returns:
            self._to_read[call.value] -= 1
        elif not observes:
            self._to_write[call.value] -= 1
        if not call.answered:
            if not rule.reads:
                alike, bit = (call.kind, call.value), 1 << len(self._unanswered)
                self._alike[alike] = self._alike.get(alike, 0) | bit
                if rule.stores:
                    self._storing[call.value] = self._storing.get(call.value, 0) | bit
                self._unanswered.append(call)
            return
        bit = ~self._taken & (self._taken + 1)  # the lowest that is not taken
        self._taken |= bit
        self._bits[call.transaction] = bit
        if observes:
            self._observing[bit] = call
            self.found = [_with_observing(*order, {bit: call}) for order in self.found]
        else:
            self._writes[bit] = call

    def end(self, call: Call, must: bool = True) -> bool:
        """Keep the orders that contain `call`, extended if necessary; return whether there are any.

        If there are none, nothing changes.
        must: False if the call may also never have happened.
        """
        bit = self._bits[call.transaction]
        found = self._placing(bit, call) + ([] if must else self.found)
        if not found:
            return False
        self._taken ^= self._bits.pop(call.transaction)
        self._observing.pop(bit, None)
        self._writes.pop(bit, None)
        best = _Best(self._worth)
        self.found = [
            order
            for value, used, free, spent, last in found
            if best.add(order := _Order(value, used & ~bit, free & ~bit, spent, last))
        ]
        self.left_out = self.left_out or len(self.found) > self.most
        del self.found[self.most :]
        return True

    def chosen(self) -> tuple[State, set[int]]:
        """Return the value after one of the orders, and the writes without a result in it."""
        order = self.found[0]
        spent = (call for n, call in enumerate(self._unanswered) if order.spent >> n & 1)
        return order.value, {call.transaction for call in spent}

    def transactions(self) -> tuple[int, ...]:
        """Return the transactions of one of the orders.

        In `_Order.last` a negative one was free at that place; it counts unless it is used later.
        """
        found, last = [], self.found[0].last
        while last is not None:
            transaction, last = last
            found.append(transaction)
        used = {transaction for transaction in found if transaction > 0}
        return tuple(abs(one) for one in reversed(found) if one > 0 or -one not in used)

    def _placing(self, bit: int, ending: Call) -> list[_Order]:
        """Return the orders that contain the `ending` call (with `bit`), extended if necessary.

        An optional write is placed only if a call is impossible without it.
        """
        found = [order for order in self.found if (order.used | order.free) & bit]
        if ending.observes and len(found) == len(self.found):
            return found
        todo: list[tuple[_Order, Sequence[_Choice] | None]]
        todo = [(order, None) for order in self.found if not order.used & bit]
        best = _Best(self._worth)
        steps, writes = 0, [_Choice(other, 0, call) for other, call in self._writes.items()]
        for order, detour in todo:  # grows
            if len(found) >= self.most:
                self.left_out = True
                break
            value, used, free, spent, _ = order
            if self._must_stay(value, used, spent):
                continue
            possible, refused = [], []
            blocked = [call for other, call in self._observing.items() if not other & free]
            needed = bool(blocked)
            for choice in self._choices(order, writes) if detour is None else detour:
                steps += 1
                if choice.used & used or choice.spent & spent:
                    continue
                after = apply_call(value, choice.call)
                if after is REFUSED:
                    refused.append(choice)
                    needed = needed or choice.used & ~free > 0 or choice.used == bit
                else:
                    possible.append((choice, after))
            if steps > MAX_STEPS:
                raise SearchLimitError(ending.ended)
            helps = _possible_after([*blocked, *(choice.call for choice in refused)])
            for choice, after in possible:
                # A spare write need not be placed here: it has no result, has had a free place, or
                # gets one before the next write.
                spare = choice.used != bit and (
                    choice.spent or choice.used & free or _overwrites(choice.call)
                )
                if spare and detour is None and not (needed and helps(after)):
                    continue  # no call that is refused now is possible after it
                longer = self._placed(order, choice, after)
                if not best.add(longer):
                    continue
                if longer.used & bit or (longer.free & bit and ending.observes):
                    found.append(longer)
                elif spare and longer.free & ~free == 0:
                    todo.append((longer, refused if detour is None else detour))
                else:
                    todo.append((longer, None))
        return found

    def _choices(self, order: _Order, writes: Iterable[_Choice]) -> list[_Choice]:
        """Return the writes that can come next: of these `writes`, and of those without result."""
        choices = [choice for choice in writes if not order.used & choice.used]
        left = ((1 << len(self._unanswered)) - 1) & ~order.spent
        firsts = {}  # in the order of `_alike`, which is that of their lowest bits
        while left:  # most are spent, and those cost nothing
            first = left & -left
            call = self._unanswered[first.bit_length() - 1]
            alike = self._alike[call.kind, call.value]
            firsts[alike & -alike] = _Choice(0, first, call)
            left &= ~alike
        return choices + [firsts[place] for place in sorted(firsts)]

    def _worth(self, value: State) -> State:
        """Return `value`, or `UNREAD` if no later call depends on it."""
        is_read = value is None or not self._is_all or self._to_read[value] > 0
        return value if is_read else UNREAD

    def _must_stay(self, value: State, used: int, spent: int) -> bool:
        """Return whether a later read returns `value`, and no call can write it again."""
        if self._to_read[value] <= 0 or self._to_write[value] > 0:
            return False
        return not self._storing.get(value, 0) & ~spent and all(
            used & bit or call.value != value for bit, call in self._writes.items()
        )

    def _placed(self, order: _Order, choice: _Choice, after: State) -> _Order:
        """Append a write.  Updates that it could have overwritten immediately become free."""
        value, used, free, spent, last = order
        placed = used | free | choice.used
        for other, update in self._writes.items():
            if not placed & other and _overwrites(update):
                between = apply_call(value, update)
                if between is not REFUSED and apply_call(between, choice.call) == after:
                    free |= other
                    last = (-update.transaction, last)
        last = (choice.call.transaction, last)
        used, free, spent = used | choice.used, free & ~choice.used, spent | choice.spent
        return _with_observing(after, used, free, spent, last, self._observing)


def _with_observing(
    value: State, used: int, free: int, spent: int, last: Any, observing: dict[int, Call]
) -> _Order:
    """Place those of these observing calls that are possible now; a later place is no better."""
    for bit, call in observing.items():
        if not free & bit and apply_call(value, call) is not REFUSED:
            free |= bit
            last = (call.transaction, last)
    return _Order(value, used, free, spent, last)


class _Best:
    """Finds orders that are no better than an earlier one.

    An order is at least as good as another one if it leaves an equivalent value (`worth`), if each
    call is free in it or has the same bits as in the other, and if it has spent no more writes.
    """

    def __init__(self, worth: Callable[[State], State]) -> None:
        self._worth = worth
        self._seen: dict[State, list[tuple[int, int, int]]] = {}

    def add(self, order: _Order) -> bool:
        """Add `order`; return whether it is better than each earlier one in some respect."""
        value, used, free, spent, _ = order
        seen = self._seen.setdefault(self._worth(value), [])
        for other, freer, less in seen:
            if not ((free | used ^ other) & ~freer or less & ~spent):
                return False
        seen.append((used, free, spent))
        return True


def extend_with(
    orders: Linearizations, entries: Iterable[HistoryEntry], must: Iterable[int] | None = None
) -> Call | None:
    """Process `entries`; return the first call whose result no order explains, or None.

    must: transactions that must be in the order; None: all.
    """
    for entry in entries:
        if not entry.answer:
            orders.start(entry.call)
        elif not orders.end(entry.call, must is None or entry.call.transaction in must):
            return entry.call
    return None
