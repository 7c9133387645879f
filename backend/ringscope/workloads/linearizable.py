"""Check that a growing history is linearizable, for the built-in store and for users' models.

A history is linearizable (Herlihy and Wing, TOPLAS 12(3), 1990) if a sequential model gives all its
answers in some order, in which each operation takes effect between its start and its end.

The checker keeps one such order from tick to tick. For each new answer, it tries in turn:

1. to insert the operation into the order, which usually works;
2. to rearrange the end of the order with `order_search`, going further back each time;
3. to prove with a relaxed check that no order exists;
4. to search all orders.

An answer is only called wrong with a proof, from step 3 or from a search that has covered the whole
history. All limits count steps, so the result is the same on every machine.
"""

from bisect import bisect_left, bisect_right
from collections.abc import Callable, Collection, Hashable, Sequence
from contextlib import suppress
from copy import copy
from dataclasses import replace
from math import inf

from ringscope.support.phrasing import capitalize
from ringscope.workloads.answers import answer_text, shown_answer
from ringscope.workloads.checker import (
    Checker,
    Conditions,
    Mistake,
    Overlap,
    TooHardError,
    describe_result,
)
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.model_states import IMPOSSIBLE, Effect, ModelStates
from ringscope.workloads.order_guesses import Entry, Guesses
from ringscope.workloads.order_search import OrderSearch
from ringscope.workloads.shipped import OPAQUE_KINDS
from ringscope.workloads.workload import Operation

#: The step limit of a full search for one answer.
MAX_STEPS = 600_000
#: The step limit of a quick search.
_FEW_STEPS = 2_000
#: Extra steps allowed per answer, so that length alone does not make a history too hard to check.
_STEPS_PER_ANSWER = 300
#: Values for `departure_cost`. The low cost is for following the guesses, which may be wrong in
#: many places. The high cost is for following the previous order, which usually needs few changes.
_LOW_COST = 4
_HIGH_COST = 1_000


class Linearizable(Checker):
    """Checks that the operations on one object are linearizable, as they begin and end.

    `begin` and `check` must be called in order of time.
    """

    def __init__(self, workload: DeclaredWorkload) -> None:
        super().__init__(workload)
        self._states = ModelStates(workload, self._model)
        self._guesses = Guesses()
        self._order: list[Entry] = []
        self._state_before = [0]  # The state before each entry of the order, and after the last.
        self._indexes: dict[Entry, int] = {}  # in the order
        self._unanswered: dict[Operation, Entry] = {}  # writes, in the order of their starts
        self._observed: set[object] = set()  # The values compared so far, and answers as JSON.
        self._opaque_kinds = OPAQUE_KINDS.get(workload.cls, ())
        self._is_written = False  # Whether any write has succeeded.

    def begin(self, operation: Operation) -> None:
        """Record the start of an operation. From now on, a write may take effect at any time."""
        if operation.kind not in self._opaque_kinds:
            self._opaque_kinds = ()
        if not self._workload.operations[operation.kind].reads:
            entry = Entry(operation, Effect(self._states, operation), is_read=False)
            self._unanswered[operation] = entry
            self._guesses.add_write(entry)
            self._observed.update(operation.arguments[:-1])

    def end(self, operation: Operation, conditions: Conditions) -> Mistake | None:
        """Check an ended operation, and return its mistake or None. `conditions` is ignored."""
        return self.check(operation)

    def check(self, operation: Operation) -> Mistake | None:
        """Check that an operation's answer is linearizable, and return a mistake if it is not.

        An operation without an answer always passes. An operation with a wrong answer is treated as
        unanswered in later checks.

        Raises:
            TooHardError: If the search reaches its step limit.
        """
        if not operation.is_answered:
            return None
        if not self._place(operation, self._unanswered.get(operation)):
            return self._explain(operation)
        self._unanswered.pop(operation, None)
        self._count(operation)
        return None

    def order(self) -> Sequence[int]:
        """Return operation numbers in the sequential order that explains the answers so far."""
        return [entry.operation.number for entry in self._order]

    def refuses(self, operation: Operation) -> bool:
        """Return whether the model would refuse `operation` after the operations checked so far."""
        return self._states.apply(self._state_before[-1], operation)[0] is None

    def holds_up(self, first: Operation, second: Operation) -> bool:
        """Return whether `second` may rightly be waiting in a node's queue behind `first`.

        That is so if `first` cannot succeed now, as with a request for a lock that is taken. But if
        running `second` would unblock `first`, as an unlock does, then `second` must not wait.
        """
        _, after = self._states.apply(self._state_before[-1], second)
        return self.refuses(first) and self._states.apply(after, first)[0] is None

    def could_refuse(
        self, operation: Operation, since: int, now: int, idle: Collection[Operation]
    ) -> bool:
        """Return whether a refusal of `operation` between ticks `since` and `now` would be correct.

        It is correct if some valid order of the operations explains it. The unanswered writes in
        `idle` are assumed not to have happened, unless the checker's order already contains them.
        """
        trial = copy(self)
        trial._order = self._order.copy()
        trial._state_before = self._state_before.copy()
        trial._indexes = self._indexes.copy()
        trial._unanswered = {
            write: entry
            for write, entry in self._unanswered.items()
            if entry in self._indexes or write not in idle
        }
        return trial._place(replace(operation, started=since, ended=now, outcome="failure"), None)

    def is_contradiction(self, history: Sequence[Operation], required: Collection[int]) -> bool:
        """Return whether no sequential order can explain the answers of the `required` operations.

        Call this on a new checker, instead of `begin` and `check`. May raise `TooHardError`.

        Args:
            history: All operations, in the order of their starts.
            required: The numbers of the operations whose answers must be explained. Other writes
                may or may not have taken effect.
        """
        answered = []
        for operation in history:
            self.begin(operation)
        for operation in sorted(history, key=lambda operation: operation.ended or 0):
            write = self._unanswered.get(operation)
            if operation.number in required or (write and operation.outcome == "success"):
                answered.append(self._set_answer(operation, write))
                answered[-1].is_required = operation.number in required
            elif write and operation.is_answered:
                del self._unanswered[operation]
        return self._search_all(answered) is None

    def _count(self, operation: Operation) -> None:
        """Count a correct answer in `checked` if it really tests the node.

        For example, a read before the first write does not, since it needs no stored data.
        """
        kind = self._workload.operations[operation.kind]
        has_value = operation.outcome == "success" and kind.has_answer and operation.text != "null"
        is_refused = operation.outcome == "failure"
        if self._is_written:
            if has_value or (is_refused and not kind.reads):
                self.has_shown_write = True
            if has_value or is_refused or kind.may_refuse or kind.reads:
                self.checked += 1
        else:
            if has_value and not kind.reads:
                self.checked += 1
            if self.checked > 0:
                self.has_shown_write = True
        if operation.outcome == "success" and not kind.reads:
            self._is_written = True

    # --- keeping the order ------------------------------------------------------------------------

    def _effect_with_answer(self, operation: Operation) -> Effect:
        answer = operation.text if self._workload.operations[operation.kind].has_answer else "null"
        return Effect(self._states, operation, None if operation.outcome == "failure" else answer)

    def _set_answer(self, operation: Operation, entry: Entry | None) -> Entry:
        effect = self._effect_with_answer(operation)
        entry = entry or Entry(operation, effect, is_read=True)
        entry.effect = effect
        entry.ended = operation.ended or 0
        entry.is_read |= operation.outcome == "failure"
        if self._opaque_kinds:
            self._observed.add(effect.answer)
        return entry

    def _place(self, operation: Operation, write: Entry | None) -> bool:
        """Try to fit an answered operation into the sequential order. Return whether it fits.

        `write` is the operation's existing entry, or None for a read. On failure the order is
        unchanged.
        """
        without_answer = write.effect if write else None
        entry = self._set_answer(operation, write)
        answer = entry.effect.answer
        hints = {} if answer is None else self._guesses.add_answer(entry, answer)
        if self._insert(entry):
            return True
        first_shown = [source for source, hint in hints.items() if hint.shown[0] == inf]
        try:
            if self._rearrange(entry, first_shown):
                return True
        except TooHardError:
            raise TooHardError(self._busiest_tick(entry)) from None
        for source, hint in hints.items():
            source.hint = hint
        if without_answer is not None:
            entry.effect = without_answer
            entry.ended = inf
            entry.is_read = False
        return False

    def _insert(self, entry: Entry) -> bool:
        """Try to fit `entry` into `self._order` without reordering it. Return whether it fits."""
        order = self._order
        states = self._state_before
        if entry in self._indexes:
            return entry.effect[states[self._indexes[entry]]] != IMPOSSIBLE
        index = len(order)
        while entry.effect[states[index]] == IMPOSSIBLE:
            # Only a read can move back, and only past operations that overlap with it.
            can_move_back = entry.is_read and index > 0 and order[index - 1].ended >= entry.started
            if not can_move_back:
                return False
            index -= 1
        self._replace_end(index, [entry, *order[index:]])
        return True

    def _rearrange(self, new: Entry, first_shown: Sequence[Entry]) -> bool:
        """Try to fit `new` into `self._order` by reordering its end. Return whether that succeeds.

        Each attempt goes further back. `first_shown` lists the writes whose values `new` is the
        first to return. Their positions were only guessed, so every attempt may move them.
        """
        order = self._order
        since = min(entry.started for entry in (new, *first_shown))
        valid = kept = self._indexes.get(new, len(order))
        while kept and order[kept - 1].ended >= since:
            kept -= 1
        while True:
            answered = [entry for entry in order[kept:] if entry.ended < inf and entry is not new]
            answered = [*sorted(answered, key=lambda entry: entry.ended), new]
            if not kept:
                found = self._search_all(answered)
                break
            search = self._new_search(kept, answered, self._group_of)
            with suppress(TooHardError):
                steps = _FEW_STEPS + _STEPS_PER_ANSWER * len(answered)
                if found := search.find_order(steps, self._guesses.rank, _LOW_COST):
                    break
            length = 4 * (valid - kept + 1)
            # Only the search of the whole history can prove a mistake, so we start it early.
            kept = valid - length if 3 * length < valid else 0
        if found:
            self._replace_end(kept, found)
        return bool(found)

    def _search_all(self, answered: Sequence[Entry]) -> list[Entry] | None:
        """Return an order of the whole history, or None if it is proven that there is none."""
        search = self._new_search(0, answered, self._group_of)
        extra = _STEPS_PER_ANSWER * len(answered)
        with suppress(TooHardError):
            return search.find_order(_FEW_STEPS + extra, self._guesses.rank, _LOW_COST)
        # The relaxed check reaches states that no order reaches, where the model may well raise.
        with suppress(TooHardError, WorkloadError):
            if search.is_impossible(MAX_STEPS + 10 * extra):
                return None
        with suppress(TooHardError):
            # This smaller search can miss an order, so it proves nothing if it finds none.
            smaller = self._new_search(0, answered, self._likely_group_of)
            if found := smaller.find_order(MAX_STEPS // 4 + extra, self._guesses.rank, _LOW_COST):
                return found
        with suppress(TooHardError):
            return search.find_order(MAX_STEPS // 4 + extra, self._rank_as_before, _HIGH_COST)
        return search.find_order(MAX_STEPS + extra, self._guesses.rank, _LOW_COST)

    def _rank_as_before(self, writes: list[Entry], due: Entry, state: int) -> list[Entry]:
        return sorted(writes, key=lambda entry: (self._indexes.get(entry, inf), entry.ended))

    def _new_search(
        self, kept: int, answered: Sequence[Entry], group_of: Callable[[Entry], Hashable]
    ) -> OrderSearch:
        """Return a search for an order that keeps the first `kept` entries of the current order.

        `answered` are the answered operations to arrange after them. `group_of` returns equal keys
        for interchangeable writes.
        """
        unanswered = [
            entry
            for entry in self._unanswered.values()
            if entry.ended == inf and self._indexes.get(entry, kept) >= kept
        ]
        groups = {e: group_of(e) for e in (*answered, *unanswered) if not e.is_read}
        state = self._state_before[kept]
        return OrderSearch(self._states, state, answered, unanswered, groups)

    def _group_of(self, entry: Entry) -> Hashable:
        """Return a key that is equal for interchangeable writes."""
        arguments = entry.operation.arguments
        if self._opaque_kinds and arguments and not self._is_observed(arguments[-1]):
            arguments = arguments[:-1]
        return entry.operation.kind, arguments, entry.effect.answer, entry.is_required

    def _likely_group_of(self, entry: Entry) -> Hashable:
        """Return a key that is equal for writes which are probably interchangeable.

        For example, `write 1` and `write 2` get the same key while no client has read 1 or 2.
        """
        if entry.hint.shown[0] < inf:
            return self._group_of(entry)
        operation = entry.operation
        return operation.kind, operation.arguments[:-1], entry.effect.answer, entry.is_required

    def _is_observed(self, value: str | int) -> bool:
        return value in self._observed or answer_text(value) in self._observed

    def _replace_end(self, kept: int, entries: Sequence[Entry]) -> None:
        for entry in self._order[kept:]:
            del self._indexes[entry]
        del self._order[kept:], self._state_before[kept + 1 :]
        for entry in entries:
            self._indexes[entry] = len(self._order)
            self._order.append(entry)
            self._state_before.append(entry.effect[self._state_before[-1]])

    def _busiest_tick(self, new: Entry) -> Overlap:
        """Return the largest group of concurrent operations among all known ones and `new`."""
        entries = dict.fromkeys([*self._order, *self._unanswered.values(), new])
        starts = sorted(e.started for e in entries)
        ends = sorted(e.ended for e in entries)
        tick = max(starts, key=lambda at: bisect_right(starts, at) - bisect_left(ends, at))
        running = [entry for entry in entries if entry.started <= tick <= entry.ended]
        running.sort(key=lambda entry: entry.operation.number)
        requests = [entry.operation.request for entry in running]
        timed_out = sum(e.ended == inf and e.operation.outcome is not None for e in running)
        return Overlap(tick, requests, timed_out)

    # --- explaining a wrong answer ----------------------------------------------------------------

    def _explain(self, operation: Operation) -> Mistake:
        """Return a `Mistake` that states an answer which would have been right for `operation`.

        To get that answer, the model is run at the operation's position in the sequential order. If
        it has no position yet, the end of the order is used.
        """
        states = self._state_before
        write = self._unanswered.get(operation)
        end = self._indexes.get(write, len(self._order)) if write else len(self._order)
        expected = self._describe_expected(operation, states[end])
        changes = [index for index in range(end) if states[index] != states[index + 1]]
        if not changes:
            return Mistake(f"No earlier operation had changed the state, so the model {expected}.")
        # We name the last write before which the answer would have been right, if there is one.
        effect = self._effect_with_answer(operation)
        spoilers = (index for index in reversed(changes) if effect[states[index]] != IMPOSSIBLE)
        spoiler = next(spoilers, changes[-1])
        other = self._order[spoiler].operation
        later = len(changes) - changes.index(spoiler) - 1
        if other in self._unanswered:
            cause = (
                f"Other answers show that “{other.request}”, which peer {other.peer} received at "
                f"tick {other.started}, had taken effect"
            )
        else:
            cause = capitalize(describe_result(other, self._workload))
        after = "after that"
        last = f"“{self._order[changes[-1]].operation.request}”"
        if self._describe_expected(operation, states[spoiler + 1]) != expected:
            after += f" and {last}" if later == 1 else f" and {later} more changes, up to {last},"
        return Mistake(f"{cause}, and {after} the model {expected}.", [other], is_contrast=True)

    def _describe_expected(self, operation: Operation, state: int) -> str:
        answer, _ = self._states.apply(state, operation)
        if answer is None:
            return "expects the operation to be refused"
        has_answer = self._workload.operations[operation.kind].has_answer
        if answer == "null" and (operation.outcome == "failure" or not has_answer):
            return "expects the operation to succeed"
        return f"expects the answer {shown_answer(answer)}"
