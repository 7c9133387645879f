"""Check that a user's node answers its clients as its workload (a reference model) requires.

The search for a linearizable order has a limit. The limit counts steps, so the verdict is the same
on every machine. A *wrong* answer from a queue or a log takes more steps, because Ringscope must
try every order of the earlier writes.
"""

from collections.abc import Callable, Mapping, Sequence
from typing import Any

from ringscope.checking.properties.fault_free import recovery_ticks
from ringscope.checking.properties.property import (
    DISTURBANCES,
    Disturbances,
    Property,
    PropertyContext,
    Verdict,
    holds,
    unchecked,
)
from ringscope.checking.properties.single_copy import Call
from ringscope.checking.properties.wrong_answers import MAX_WRONG_ANSWERS, KeyAnswers, WrongAnswer
from ringscope.events import AnyEvent, OperationEnded, OperationStarted
from ringscope.simulation.scenario import Scenario
from ringscope.support.phrasing import capitalize, join_words, verb, were_checked
from ringscope.workloads.checker import (
    Checker,
    Conditions,
    Mistake,
    Overlap,
    TooHardError,
    describe_result,
    describe_too_hard,
)
from ringscope.workloads.convergent import Converges
from ringscope.workloads.declared import DeclaredWorkload, WorkloadError
from ringscope.workloads.linearizable import Linearizable
from ringscope.workloads.workload import Convergent, Operation, Workload


class ObjectHistory:
    """The operations on one object (key) of a workload, and the wrong answers among them.

    Attributes:
        mistakes: The wrong answers by operation number, in order of time.
        unchecked: The tick in which checking stopped, or None if it has not stopped.
        checked_by: The ticks of the correct answers that really tested the node, in order.
        error: The message of the error in the workload's own code that stopped the check, if any.
        overlap: The concurrent operations that made the check too expensive, or None.
    """

    def __init__(self, workload: DeclaredWorkload) -> None:
        self.operations: dict[int, Operation] = {}
        self.mistakes: dict[int, Mistake] = {}
        self.unchecked: int | None = None
        self.checked_by: list[int] = []
        self.error = ""
        self.overlap: Overlap | None = None
        self._workload = workload
        self._checker: Checker | None = None

    def begin(self, operation: Operation) -> None:
        """Add an operation that has started."""
        self.operations[operation.number] = operation
        self._check(operation.started, lambda checker: checker.begin(operation))

    def end(self, event: OperationEnded, conditions: Conditions) -> None:
        """Add the end of an operation, and check its answer."""
        operation = self.operations[event.transaction]
        operation.ended = event.tick
        operation.outcome = event.outcome
        operation.text = event.value or "null"
        if mistake := self._check(event.tick, lambda checker: checker.end(operation, conditions)):
            self.mistakes[operation.number] = mistake
            if len(self.mistakes) == MAX_WRONG_ANSWERS:
                self.unchecked = event.tick
        elif self._checker:
            self.checked_by += [event.tick] * (self._checker.checked - len(self.checked_by))

    @property
    def has_shown_write(self) -> bool:
        """Whether a correct answer has reflected something that a client wrote."""
        return self._checker is not None and self._checker.has_shown_write

    @property
    def has_missed_write(self) -> bool:
        """Whether the node may be ignoring writes: an answer was wrong, or lacked written data."""
        return bool(self.mistakes or (self._checker and self._checker.has_missed_write))

    def order(self) -> Sequence[int]:
        """Return operation numbers in a sequential order that explains the answers checked so far.

        The result is empty unless the workload is checked for linearizability.
        """
        return self._checker.order() if self._checker else ()

    def describe(self, number: int) -> str:
        """Return a text that states the wrong answer to operation `number` and why it is wrong."""
        result = describe_result(self.operations[number], self._workload)
        return f"{capitalize(result)}. {self.mistakes[number].objection}"

    def answers(self, calls: Mapping[int, Call]) -> KeyAnswers:
        """Return this object's wrong answers as `KeyAnswers`, the form used for the built-in store.

        `calls` must contain this object's operations as `Call` objects, by operation number.
        """
        wrong = {
            number: WrongAnswer(calls[number], [calls[other.number] for other in others], reason)
            for number, (reason, others, _) in self.mistakes.items()
        }
        return KeyAnswers(wrong, self.unchecked)

    def _check(self, now: int, step: Callable[[Checker], Mistake | None]) -> Mistake | None:
        if self.unchecked is not None:
            return None
        try:
            self._checker = self._checker or _new_checker(self._workload)
            return step(self._checker)
        except TooHardError as error:
            self.unchecked = now
            self.overlap = error.overlap
        except WorkloadError as error:
            self.unchecked = now
            self.error = f"{error}."
        return None


def _new_checker(workload: DeclaredWorkload) -> Checker:
    if workload.cls.judge is not Workload.judge:
        return Checker(workload)
    return Converges(workload) if issubclass(workload.cls, Convergent) else Linearizable(workload)


class AnswerTracker:
    """Checks the answers of a user's node against its workload, a model of the correct behaviour.

    Args:
        disturbances: A shared record of faults, which must receive each event before this tracker.
            By default the tracker keeps its own record.

    Attributes:
        objects: The history of each key.
    """

    events: tuple[type[Any], ...] = (OperationStarted, OperationEnded, *DISTURBANCES)

    def __init__(self, scenario: Scenario, disturbances: Disturbances | None = None) -> None:
        capabilities = scenario.capabilities
        assert capabilities.workload is not None
        self.workload = capabilities.workload
        self.objects: dict[str, ObjectHistory] = {}
        self.handlers = dict.fromkeys(self.events, self.on_event)
        self._has_own_record = disturbances is None
        self._run = disturbances or Disturbances(scenario)
        presence = self._run.presence
        self._conditions = Conditions(
            0, presence.remembers, recovery_ticks(scenario), presence.running
        )

    def on_event(self, event: AnyEvent) -> None:
        """Record the start or end of an operation, a fault, or a change of peers."""
        if isinstance(event, OperationStarted):
            if event.key not in self.objects:
                self.objects[event.key] = ObjectHistory(self.workload)
            arguments = self.workload.arguments(event.kind, event.operands)
            asked = event.transaction, event.kind, arguments, event.request
            self.objects[event.key].begin(Operation(*asked, event.coordinator, event.tick))
        elif isinstance(event, OperationEnded):
            self.objects[event.key].end(event, self._conditions)
        elif isinstance(event, DISTURBANCES):
            self._on_disturbance(event)

    def verdict_on(self, checked: int, is_current: bool = True) -> Verdict:
        """Return the consistency verdict for a run in which no answer was wrong.

        It is "holds", or undecided if the run has not really tested consistency.

        Args:
            checked: How many answers count as checked.
            is_current: Whether the verdict is about the current tick. Only then may it name active
                faults.
        """
        workload = self.workload
        if workload.judge_fix:
            return unchecked(workload.judge_fix)
        if workload.cls.judge is not Workload.judge:
            lacking = "Too few clients have received an answer."
        elif not issubclass(workload.cls, Convergent):
            lacking = "No client has received an answer that depends on an earlier write."
        elif checked:
            due = verb(
                checked,
                "1 read had to show an earlier write, and its answer was",
                f"{checked:,} reads had to show an earlier write, and all their answers were",
            )
            return holds(checked, f"{workload.rule} {due} right.")
        else:
            lacking = (
                "No read was required to show an earlier write. "
                f"{self._explain_no_read_due(is_current)}"
            )
        if not checked:
            return unchecked(lacking)
        return holds(checked, f"{workload.rule} {were_checked(checked, 'answer')}")

    def _explain_no_read_due(self, is_current: bool) -> str:
        run = self._run
        faults = [obstacle.incident.action for obstacle in run.active_obstacles()]
        if is_current and faults:
            are = verb(len(faults), "is", "are")
            return f"Reads may miss a write while {join_words(faults, 3)} {are} active."
        if is_current and (down := run.too_many_down()):
            return f"Reads may miss a write while {down}."
        ticks = self._conditions.patience
        other = " at another peer" if len(run.presence.running) > 1 else ""
        return (
            f"A read is required to show a write only after a delay: at least {ticks:,} fault-free "
            f"ticks must pass after the write was confirmed{other}."
        )

    def _on_disturbance(self, event: AnyEvent) -> None:
        run = self._run
        if self._has_own_record:
            run.on_disturbance(event)
        since = max([run.presence.changed, *(obstacle.cleared for obstacle in run.obstacles)])
        is_fault_free = not (run.active_obstacles() or run.too_many_down())
        self._conditions = self._conditions._replace(
            fault_free_since=int(since) if is_fault_free else None
        )


class WorkloadConsistency(Property):
    """Clients get the answers that the node's workload allows."""

    events = AnswerTracker.events
    unit = "answer"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._answers = AnswerTracker(context.scenario, context)
        workload = self._answers.workload
        others = join_words(kind for kind in workload.operations if kind not in workload.handled)
        self._untried = f" The node has no handler for {others}." if others else ""
        self._problem: Verdict | None = None  # A violation, or the reason why a check stopped.
        self._checked = 0

    def cases(self, now: int) -> int:
        return self._checked + sum(
            len(history.mistakes) for history in self._answers.objects.values()
        )

    def on_event(self, event: AnyEvent) -> None:
        context = self.context
        is_violated = self._problem and self._problem.standing == "violated"
        if is_violated and not context.answers_are_empty:
            return
        if not isinstance(event, OperationStarted | OperationEnded):
            self._answers.on_event(event)
            return
        known = self._answers.objects.get(event.key)
        if known:
            self._checked -= len(known.checked_by)
        self._answers.on_event(event)
        history = self._answers.objects[event.key]
        self._checked += len(history.checked_by)
        context.has_shown_write |= history.has_shown_write
        context.has_missed_write |= history.has_missed_write
        if not is_violated and (history.mistakes or history.unchecked is not None):
            self._problem = object_verdict(history, event.key)

    def can_wait(self) -> bool:
        return self._problem is None

    def check(self, now: int) -> Verdict:
        if self._problem:
            return self._problem
        verdict = self._answers.verdict_on(self._checked)
        return verdict._replace(text=verdict.text + self._untried)


# It replaces the store's property, so scripts, the search and the dashboard use the same name.
WorkloadConsistency.name = "consistency"


def object_verdict(history: ObjectHistory, key: str) -> Verdict:
    """Return the verdict on `key` after a wrong answer, a checker error or a too costly check."""
    if history.mistakes:
        operation = history.operations[next(iter(history.mistakes))]
        text = history.describe(operation.number)
        return Verdict("violated", text, key, "wrong-answer", (operation.peer,), operation.number)
    if history.error:
        return Verdict("violated", history.error, key, "workload-error")
    text = describe_too_hard(key, history.unchecked or 0, history.overlap)
    return Verdict("open", text, key, "too-hard")
