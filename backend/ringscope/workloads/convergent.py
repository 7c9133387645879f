"""Check the answers of a `Convergent` workload, such as a grow-only set or counter.

A read may show only what clients have sent. After enough fault-free time, it must also show the
writes that were confirmed earlier, unless the confirming peer has lost its state.
"""

from collections import Counter, defaultdict
from collections.abc import Mapping
from copy import deepcopy
from typing import Any

from ringscope.support.phrasing import capitalize, join_words
from ringscope.workloads.answers import answer_text, element_order
from ringscope.workloads.checker import Checker, Conditions, Mistake, describe_result
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.shipped import WORKLOADS
from ringscope.workloads.workload import Operation

#: The maximum number of set elements, or of contradicted operations, that a mistake lists.
_MAX_LISTED = 3
#: A user's model is read after each of this many first writes, to verify that it only grows.
_WATCHED_WRITES = 200
#: For targets up to `_LARGEST_IN_BITS`, the reachable sums are stored as the bits of an integer.
#: For larger targets, they are stored in a set of at most `_MOST_SUMS` elements.
_LARGEST_IN_BITS = 1 << 22
_MOST_SUMS = 1 << 16


class Converges(Checker):
    """Checks that a read of an eventually consistent object shows neither too much nor too little.

    A read may show any write that may have happened. It must show the *due* writes: those confirmed
    long enough ago, in fault-free ticks, to have reached all peers. A write is not due if the peer
    that confirmed it has lost its state.

    The attribute `checked` counts the reads that tested replication, because they had to show data
    from another peer. With just one peer running, its own data is enough.
    """

    def __init__(self, workload: DeclaredWorkload) -> None:
        super().__init__(workload)
        self._running: dict[Operation, None] = {}  # Running writes, which may still be refused.
        self._successes: list[Operation] = []  # in the order of their ends
        self._writes: list[Operation] = []  # The writes that have ended without a refusal.
        self._first = workload.new_model()
        self._most: dict[str, Any] = {}  # By request, the last upper bound for a read.
        #: For each read request with a numeric result, how many of `_writes` add each amount.
        self._amounts: dict[str, Counter[Any]] = {}
        self._effects: dict[tuple[str, str], Any] = {}  # By (write request, read request).
        self._begin_fault_free_period(None)

    def _begin_fault_free_period(self, since: int | None) -> None:
        self._fault_free_since = since
        self._looked_at = 0
        self._due: list[Operation] = []
        self._due_writes: list[Operation] = []
        #: The peers that gave due answers, by read request. The key "" stands for all writes.
        self._due_peers: dict[str, set[int]] = defaultdict(set)
        self._due_amounts: dict[str, Counter[Any]] = {}  # Like `_amounts`, for `_due_writes`.
        self._least = self._workload.new_model()
        self._seen: dict[str, Any] = {}  # By request, everything that due reads have shown.

    def begin(self, operation: Operation) -> None:
        """Record the start of an operation. Only writes have to be tracked."""
        if not self._is_read(operation):
            self._running[operation] = None

    def end(self, operation: Operation, conditions: Conditions) -> Mistake | None:
        """Check an operation that has ended, and return its mistake or None.

        A wrong read is a mistake. So is a refusal, if the run has been fault-free for
        `conditions.patience` ticks.
        """
        since = conditions.fault_free_since
        horizon = operation.started - conditions.patience
        is_fault_free = since is not None and since <= horizon
        self._running.pop(operation, None)
        if operation.outcome == "failure":
            self.has_missed_write |= self._is_read(operation) and bool(self._writes)
            fault_free_note = f"No fault has affected this operation since tick {since}."
            return Mistake(fault_free_note) if is_fault_free else None
        if not self._is_read(operation):
            self._add_write(operation)
        elif operation.outcome == "success":
            mistake = self._check_upper_bound(operation) or self._check_duplicates(operation)
            if is_fault_free and not mistake:
                mistake = self._check_lower_bound(operation, conditions)
            if not mistake:
                mistake = self._check_sum(operation, is_fault_free)
            if mistake:
                return mistake
            first = self._read(self._first, operation)
            self.has_shown_write |= _value(operation) != first
            self.has_missed_write |= _value(operation) == first and bool(self._writes)
            if is_fault_free and self._depends_on_other_peer(operation, first, conditions):
                self.checked += 1
        if operation.outcome == "success":
            self._successes.append(operation)
        return None

    def _depends_on_other_peer(self, read: Operation, first: Any, conditions: Conditions) -> bool:
        """Return whether `read` tests replication: its right answer needs data from another peer.

        `first` is its result before any write. If one peer runs alone, its own data is enough.
        """
        if (self._read(self._least, read), self._seen.get(read.request, first)) == (first, first):
            return False
        peers = self._due_peers[""] | self._due_peers[read.request]
        return len(conditions.running) < 2 or bool(peers - {read.peer})

    def _is_read(self, operation: Operation) -> bool:
        return self._workload.operations[operation.kind].reads

    def _add_write(self, write: Operation) -> None:
        """Apply `write` to `self._model`, the reference object with the most that a read may show.

        Raises `WorkloadError` if the write shrinks a set or lowers a number. That is checked only
        for the first `_WATCHED_WRITES` writes of a user's own workload.
        """
        workload = self._workload
        reads = []
        if len(self._writes) < _WATCHED_WRITES and workload.cls not in WORKLOADS.values():
            kinds = [
                kind for kind in workload.operations.values() if kind.reads and not kind.arguments
            ]
            reads = [Operation(0, kind.kind, (), kind.kind, 0, 0) for kind in kinds]
        before = [self._read(self._model, read) for read in reads]
        self._write(self._model, write)
        self._writes.append(write)
        for read, old in zip(reads, before, strict=True):
            self._check_growth(read, old, self._read(self._model, read))

    def _check_growth(self, read: Operation, old: Any, new: Any) -> None:
        if isinstance(old, set) != isinstance(new, set) or not old <= new:
            if type(old) is type(new) is set:
                lost = f"lost {_names(old - new)}"
            else:
                lost = f"fell to {new}"
            raise WorkloadError(
                f"The workload {self._workload.name} is derived from Convergent, so the result of "
                f"“{read.request}” may only grow. But the result {lost}; derive the class from "
                "Workload instead, and add a method judge()"
            )

    def _write(self, model: Any, operation: Operation) -> None:
        with self._workload.running(f"“{operation.request}”"):
            getattr(model, operation.kind)(*operation.arguments)

    def _read(self, model: Any, operation: Operation) -> Any:
        """Run a read on `model`, an instance of the workload, and return the number or set."""
        with self._workload.running(f"“{operation.request}”"):
            value = getattr(model, operation.kind)(*operation.arguments)
            if isinstance(value, set | frozenset):
                return set(map(_element, value))
            if type(value) not in (int, float):
                raise TypeError(f"it returned {value!r}; return a number or a set")
            return value

    def _with_running(self) -> Any:
        """Return a model with all writes applied, including those that are still running."""
        model = deepcopy(self._model) if self._running else self._model
        for write in self._running:
            self._write(model, write)
        return model

    def _check_upper_bound(self, read: Operation) -> Mistake | None:
        most = self._read(self._with_running(), read)
        got = _value(read)
        if not self._running:
            self._check_growth(read, self._most.get(read.request, most), most)
            self._most[read.request] = most
        if isinstance(most, set) != isinstance(got, set) or got is None:
            kind = "a set or a list" if isinstance(most, set) else "a number"
            return Mistake(f"The answer has to be {kind}.")
        if got <= most:
            return None
        if isinstance(got, set):
            return Mistake(f"No client had sent {_names(got - most)}.")
        return Mistake(f"Everything that clients had sent adds up to only {most}.")

    def _check_duplicates(self, read: Operation) -> Mistake | None:
        """Return a mistake if a list has an element more often than clients have sent it."""
        answer = read.answer
        if not isinstance(answer, list) or len(answer) == len(_value(read)):
            return None
        writes = [*self._writes, *self._running]
        sent = Counter(element for write in writes for element in self._effect(write, read))
        for element, times in Counter(map(_element, answer)).items():
            if times > max(1, sent[element]):
                only = "once" if sent[element] < 2 else f"{sent[element]:,} times"
                return Mistake(
                    f"The answer contains {_names({element})} {times:,} times, but clients sent it "
                    f"only {only}."
                )
        return None

    def _check_sum(self, read: Operation, is_fault_free: bool) -> Mistake | None:
        """Return a mistake if a counter's value is not the sum of any subset of the additions.

        If `is_fault_free` (no recent fault), the subset must include the additions that every peer
        should have by now. Nothing is checked if the counter does not simply add, as with a
        maximum.
        """
        got = _value(read)
        first = self._read(self._first, read)
        if type(first) is not int:
            return None
        others = self._tally(self._amounts, self._writes, read).copy()
        others.update(self._effect(write, read) for write in self._running)
        if first + _total(others) != self._read(self._with_running(), read):
            return None  # The model is not a sum. It may keep a maximum, for example.
        due = self._tally(self._due_amounts, self._due_writes, read) if is_fault_free else Counter()
        least = first + _total(due)
        others = others - due
        has_odd_amount = any(type(amount) is not int or amount < 0 for amount in others)
        if has_odd_amount or type(least) is not int:
            return None
        if got < first:
            return Mistake(f"The value was already {first} before any addition.")
        if got == int(got) and is_sum_of_some(int(got) - least, others):
            return None
        amounts = join_words(sorted(filter(None, others.elements())), 2 * _MAX_LISTED)
        if not due:
            return Mistake(f"No combination of the additions ({amounts}) gives this value.")
        return Mistake(
            f"The additions that must be visible by now add up to {least}. No combination of the "
            f"other additions ({amounts}) explains the difference between this sum and the answer.",
            self._due_writes[-_MAX_LISTED:],
        )

    def _tally(
        self, known: dict[str, Counter[Any]], writes: list[Operation], read: Operation
    ) -> Counter[Any]:
        """Count `writes` by how much each adds to the result of `read`: `{5: 2}` for two `add 5`.

        `known` caches these counts by read request, so that only new writes are examined.
        """
        amounts = known.setdefault(read.request, Counter())
        amounts.update(self._effect(write, read) for write in writes[amounts.total() :])
        return amounts

    def _effect(self, write: Operation, read: Operation) -> Any:
        """Return the elements or the amount that `write` alone adds to the result of `read`."""
        if (both := (write.request, read.request)) not in self._effects:
            model = self._workload.new_model()
            self._write(model, write)
            self._effects[both] = self._read(model, read) - self._read(self._first, read)
        return self._effects[both]

    def _check_lower_bound(self, read: Operation, conditions: Conditions) -> Mistake | None:
        horizon = read.started - conditions.patience
        # A slow read may have an earlier horizon than the read that was checked before it.
        is_overtaken = False
        if self._looked_at:
            last_seen = self._successes[self._looked_at - 1]
            is_overtaken = (last_seen.ended or 0) > horizon
        if conditions.fault_free_since != self._fault_free_since or is_overtaken:
            self._begin_fault_free_period(conditions.fault_free_since)
        self._collect_due(read, horizon, conditions)
        least = self._read(self._least, read)
        got = _value(read)
        fault_free_note = f"and no fault has interfered since tick {conditions.fault_free_since}"
        seen = self._seen.get(read.request, least)
        if isinstance(got, set):
            if not (missing := (least | seen) - got):
                return None
            for other in self._due:
                if self._shows(other, read) & missing:
                    though = f"though {describe_result(other, self._workload)}"
                    return Mistake(
                        f"The answer lacks {_names(missing)}, {though}, {fault_free_note}.", [other]
                    )
            # The model may begin with an element, or need several writes for one.
            return Mistake(f"The answer lacks {_names(missing)}, {fault_free_note}.", [])
        if got < least:
            writes = self._due_writes
            others = [write for write in writes if write.peer != read.peer] or writes
            confirmed = f"The operations confirmed by tick {horizon} add up to {least}"
            return Mistake(f"{confirmed}, {fault_free_note}.", others[-_MAX_LISTED:])
        if got < seen:
            other = next(o for o in self._due if o.request == read.request and _value(o) > got)
            return Mistake(
                f"{capitalize(describe_result(other, self._workload))}, {fault_free_note}.",
                [other],
                is_contrast=True,
            )
        return None

    def _collect_due(self, read: Operation, horizon: int, conditions: Conditions) -> None:
        while self._looked_at < len(self._successes):
            operation = self._successes[self._looked_at]
            if (operation.ended or 0) > horizon:
                return
            self._looked_at += 1
            if not conditions.remembers(operation.peer, operation.started):
                continue
            self._due.append(operation)
            if not self._is_read(operation):
                self._write(self._least, operation)
                self._due_writes.append(operation)
                self._due_peers[""].add(operation.peer)
            else:
                new = _value(operation)
                if new != self._read(self._first, operation):
                    self._due_peers[operation.request].add(operation.peer)
                old = self._seen.get(operation.request, new)
                self._seen[operation.request] = old | new if isinstance(new, set) else max(old, new)

    def _shows(self, operation: Operation, read: Operation) -> Any:
        """Return the set elements that `read` must contain because of the earlier `operation`.

        These are the elements that a write added, or that a read with the same request returned.
        """
        if self._is_read(operation):
            return _value(operation) if operation.request == read.request else set()
        return self._effect(operation, read)


def _total(amounts: Counter[Any]) -> Any:
    return sum(amount * times for amount, times in amounts.items())


def _element(value: object) -> object:
    """Return a hashable form of a set element that is the same after a round trip through JSON."""
    return value if type(value) in (int, str) else (answer_text(value),)


def _value(read: Operation) -> Any:
    """Return the answer to `read` as a number or a set, or None if it is neither."""
    answer = read.answer
    if isinstance(answer, list):
        return set(map(_element, answer))
    return answer if type(answer) in (int, float) else None


def _names(elements: set[Any]) -> str:
    order = sorted(elements, key=element_order)
    return join_words(
        [element[0] if type(element) is tuple else answer_text(element) for element in order],
        _MAX_LISTED,
    )


def is_sum_of_some(wanted: int, amounts: Mapping[int, int]) -> bool:
    """Return whether some of the amounts add up to `wanted`, or True if that is too hard to decide.

    `amounts` maps each amount, which must not be negative, to how often it may be used.
    """
    total = sum(amount * times for amount, times in amounts.items())
    wanted = min(wanted, total - wanted)  # The unused amounts add up to the remainder.
    if wanted <= 0:
        return wanted == 0
    # Equal amounts are bundled. For example, 5 become bundles of 1, 2 and 2, which give any count
    # to 5.
    parts = []
    for amount, times in amounts.items():
        size = 1
        while times > 0 and amount <= wanted:
            parts.append(amount * min(size, times))
            times = times - size
            size = 2 * size
    if wanted <= _LARGEST_IN_BITS:
        bits = 1
        mask = (2 << wanted) - 1
        for part in parts:
            bits = (bits | bits << min(part, wanted + 1)) & mask
        return bool(bits >> wanted)
    sums = {0}
    for part in parts:
        sums |= {subtotal + part for subtotal in sums if subtotal + part <= wanted}
        if len(sums) > _MOST_SUMS:
            return True
    return wanted in sums
