"""The base class and result types of the checkers, which verify the answers about one object."""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from ringscope.support.phrasing import join_words
from ringscope.workloads.answers import shown_answer
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import UniqueIds
from ringscope.workloads.workload import Operation


class Mistake(NamedTuple):
    """The explanation of a wrong answer.

    Attributes:
        reason: A sentence that says why the answer is wrong.
        others: The operations that the answer contradicts.
        is_contrast: Whether `reason` describes another operation, and so needs a leading "But".
    """

    reason: str
    others: Sequence[Operation] = ()
    is_contrast: bool = False

    @property
    def objection(self) -> str:
        """The sentence `reason`, which begins with "But" here if `is_contrast` is set."""
        return f"But {self.reason[0].lower()}{self.reason[1:]}" if self.is_contrast else self.reason


class Conditions(NamedTuple):
    """The state of faults and peers that a checker needs in order to decide what a read must show.

    Attributes:
        fault_free_since: The tick since which all messages arrive and no peer starts or stops. None
            while a fault hinders messages, or more peers are down than the node tolerates.
        remembers: `remembers(peer, tick)` returns whether the peer is running and has lost no state
            since that tick.
        patience: The number of fault-free ticks that peers get to catch up.
        running: The peers that are up and not leaving.
    """

    fault_free_since: int | None
    remembers: Callable[[int, int], bool]
    patience: int
    running: Collection[int] = ()


class Overlap(NamedTuple):
    """Concurrent operations on one object, any of which could take effect in `tick`.

    Attributes:
        requests: Their request texts, such as `write x 3`, in the order of their starts.
        unanswered: How many of them have ended without an answer.
    """

    tick: int
    requests: Sequence[str]
    unanswered: int


class TooHardError(Exception):
    """Raised if the checker gives up, because the operations have too many possible orders.

    Attributes:
        overlap: The largest group of concurrent or unanswered operations, if it is known.
    """

    def __init__(self, overlap: Overlap | None = None) -> None:
        super().__init__(overlap)
        self.overlap = overlap


class Checker:
    """Base class for checking the answers that clients get about one key, counter or other object.

    By default it calls the workload's `judge` method. Methods raise `WorkloadError` if the
    workload's own code fails.

    Attributes:
        checked: The number of correct answers that really tested the node. An answer does not count
            if a node that stores nothing could give it, such as a read before any write.
        has_shown_write: Whether a correct answer has reflected something that a client wrote.
        has_missed_write: Whether a read after a write was refused or returned the initial value.
            Only the checker for eventual consistency sets it.
    """

    def __init__(self, workload: DeclaredWorkload) -> None:
        self.checked = self._checked_by_judge = 0
        self.has_shown_write = self.has_missed_write = False
        self._workload = workload
        self._model = workload.new_model()
        self._history: list[Operation] = []

    def begin(self, operation: Operation) -> None:
        """Record the start of an operation."""
        self._history.append(operation)
        operation.history = self._history

    def end(self, operation: Operation, conditions: Conditions) -> Mistake | None:
        """Check an operation that has ended, and return its mistake, or None if it has none."""
        if not operation.is_answered:
            return None
        with self._workload.running("judge"):
            reason = self._model.judge(operation)
            others = []
            match reason:
                case (str(sentence), Operation() as other):
                    reason = sentence
                    others = [other]
            if reason is not None and not isinstance(reason, str):
                raise TypeError(
                    f"it returned {reason!r}; return a sentence that describes the mistake, or "
                    "None if the answer is correct"
                )
        if reason:
            return Mistake(reason, others)
        self._checked_by_judge += not self._workload.has_idle_judge
        # A single id is always unique, so it proves nothing.
        if self._checked_by_judge > 1 or not issubclass(self._workload.cls, UniqueIds):
            self.checked = self._checked_by_judge
            self.has_shown_write = True
        return None

    def order(self) -> Sequence[int]:
        """Return operation numbers in a sequential order that explains the answers so far.

        Only a linearizability checker has such an order. The base class returns ().
        """
        return ()


def describe_too_hard(key: str, since: int, overlap: Overlap | None) -> str:
    """Return a message that checking of `key` stopped in tick `since`, as it was too expensive.

    If `overlap` is given, the message lists the concurrent operations to blame, and gives advice.
    """
    text = (
        f"From tick {since} on, the answers about {key} are not checked, because the operations "
        "have too many possible orders."
    )
    if overlap is None:
        return text
    tick, requests, unanswered = overlap
    named = join_words((f"“{request}”" for request in requests), 4)
    text += f" At tick {tick}, {len(requests):,} operations overlapped: {named}."
    if 2 * unanswered < len(requests):
        return f"{text} Start fewer operations on one object at the same time."
    return (
        f"{text} {unanswered:,} of them got no answer, so they may take effect at any later time. "
        "Send fewer operations while peers cannot answer, or let the node retry them."
    )


def describe_result(operation: Operation, workload: DeclaredWorkload) -> str:
    """Return a clause about an answered operation, such as `peer 2 refused “pop” at tick 9`."""
    did = f"confirmed “{operation.request}”"
    if operation.outcome == "failure":
        did = f"refused “{operation.request}”"
    elif workload.operations[operation.kind].has_answer and operation.text != "null":
        did = f"answered “{operation.request}” with {shown_answer(operation.text)}"
    return f"peer {operation.peer} {did} at tick {operation.ended}"
