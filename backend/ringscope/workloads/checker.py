"""What all checks of answers share: they get the operations on one object as they begin and end."""

from collections.abc import Callable, Collection, Sequence
from typing import NamedTuple

from ringscope.phrasing import join_words
from ringscope.workloads.answers import shown_answer
from ringscope.workloads.declared import DeclaredWorkload
from ringscope.workloads.shipped import UniqueIds
from ringscope.workloads.workload import Operation


class Mistake(NamedTuple):
    """Why an answer is wrong, in a sentence, and the `others` that it contradicts.

    is_contrast: the reason tells of another operation, so that "but" has to lead to it.
    """

    reason: str
    others: Sequence[Operation] = ()
    is_contrast: bool = False

    @property
    def objection(self) -> str:
        """The reason as it follows a sentence about the answer."""
        return f"But {self.reason[0].lower()}{self.reason[1:]}" if self.is_contrast else self.reason


class Conditions(NamedTuple):
    """What faults have done to a run so far.

    calm_since: the tick since which all messages arrive, no peer comes or goes, and no more are
    down than the node tolerates; None: not now.
    remembers(peer, tick): whether the peer is running, and has lost nothing since that tick.
    patience: the calm ticks that peers get to catch up.
    running: the peers that are up and do not leave.
    """

    calm_since: int | None
    remembers: Callable[[int, int], bool]
    patience: int
    running: Collection[int] = ()


class Overlap(NamedTuple):
    """The operations on one object that could all take effect in one tick.

    Attributes:
        requests: Their lines, in the order of their starts.
        unanswered: How many of them have ended without an answer.
    """

    tick: int
    requests: Sequence[str]
    unanswered: int


class TooHardError(Exception):
    """Too many operations were concurrent, or had no answer, to check an answer.

    Attributes:
        overlap: The largest group of such operations, if it is known.
    """

    def __init__(self, overlap: Overlap | None = None) -> None:
        super().__init__(overlap)
        self.overlap = overlap


class Checker:
    """Checks the answers about one object by the workload's own `judge`.

    checked: the right answers that a node without memory, or without sense, could have got wrong.
    For linearizability these are the reads and refusals after a confirmed write, and the other
    operations that return a value or could then have been refused.  One id alone is no evidence.
    has_shown_write: a right answer has shown what a client had written, even if it was not due.
    has_missed_write: a read has shown nothing after a write, which it may if it is not due.
    Any method may raise `WorkloadError`.
    """

    def __init__(self, workload: DeclaredWorkload) -> None:
        self.checked = self._judged = 0
        self.has_shown_write = self.has_missed_write = False
        self._workload = workload
        self._model = workload.new_model()
        self._history: list[Operation] = []

    def begin(self, operation: Operation) -> None:
        """Note an operation that has started."""
        self._history.append(operation)
        operation.history = self._history

    def end(self, operation: Operation, conditions: Conditions) -> Mistake | None:
        """Return what is wrong with an operation that has ended; it then counts as unanswered."""
        if not operation.is_answered:
            return None
        with self._workload.running("judge"):
            reason, others = self._model.judge(operation), []
            match reason:
                case (str(sentence), Operation() as other):
                    reason, others = sentence, [other]
            if reason is not None and not isinstance(reason, str):
                raise TypeError(
                    f"it returned {reason!r}; return a sentence, or None if all is well"
                )
        if reason:
            return Mistake(reason, others)
        self._judged += not self._workload.has_idle_judge
        if self._judged > 1 or not issubclass(self._workload.cls, UniqueIds):  # one id is unique
            self.checked, self.has_shown_write = self._judged, True
        return None

    def order(self) -> Sequence[int]:
        """Return the numbers of operations in an order that explains them, if it looks for one."""
        return ()


def describe_too_hard(key: str, since: int, overlap: Overlap | None) -> str:
    """Return why the answers about `key` are not checked from tick `since` on, and what to do."""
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
    """Return a clause about an answered operation, as `peer 2 refused “pop” at tick 9`."""
    did = f"confirmed “{operation.request}”"
    if operation.outcome == "failure":
        did = f"refused “{operation.request}”"
    elif workload.operations[operation.kind].has_answer and operation.text != "null":
        did = f"answered “{operation.request}” with {shown_answer(operation.text)}"
    return f"peer {operation.peer} {did} at tick {operation.ended}"
