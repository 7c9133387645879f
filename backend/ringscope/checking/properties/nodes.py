"""Properties of users' nodes: no exceptions, and their own invariants and liveness conditions."""

from collections.abc import Sequence

from ringscope.checking.properties.fault_free import QuietProperty
from ringscope.checking.properties.property import (
    DISTURBANCES,
    EMPTY_ANSWERS,
    IDLE,
    DueRecord,
    Property,
    PropertyContext,
    Verdict,
    VerdictKind,
    holds,
    unchecked,
)
from ringscope.events import (
    AnyEvent,
    EventuallyChanged,
    InvariantsUnchanged,
    InvariantViolated,
    NodeFailed,
    OperationEnded,
    OperationStarted,
)
from ringscope.support.phrasing import quoted, verb, were_checked

#: The advice for a plain `eventually` condition that becomes false again without a fault.
FORMS_ADVICE = (
    "If the condition must stay true, rename the method to eventually_always(). If the condition "
    "may switch between true and false, rename the method to always_eventually()."
)


class _EachTick(Property):
    """A property that is checked after every tick. Its final verdict counts those ticks.

    For example, its text ends with "200 ticks were checked."
    """

    unit = "tick"

    def cases(self, now: int) -> int:
        return now + 1

    def _verdict_if_sound(self, now: int, text: str) -> Verdict:
        last = self.context.scenario.ticks - 1
        self.looks_again = now < last
        self.open_until = last - 1
        if not self.context.have_acted:
            self.open_until = now
            return unchecked(IDLE)
        if self.needs_sense and self.context.answers_are_empty:
            return unchecked(f"{text.removesuffix('.')}, but {EMPTY_ANSWERS}.")
        counted = were_checked(now + 1, "tick") if now >= last else "Each tick so far was checked."
        return holds(now + 1, f"{text} {counted}")


class Code(_EachTick):
    """No handler of a node raises an exception."""

    events = (NodeFailed,)
    needs_sense = True
    _error: NodeFailed | None = None

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, NodeFailed):
            self._error = self._error or event

    def can_wait(self) -> bool:
        return self._error is None

    def check(self, now: int) -> Verdict:
        if error := self._error:
            location = f"{error.file}:{error.line}"
            return Verdict(
                "violated",
                error.text,
                None,
                "exception",
                (error.peer,),
                place=location,
                brief=error.brief,
            )
        return self._verdict_if_sound(now, self.context.scenario.capabilities.words.no_error)


class Invariant(_EachTick):
    """The invariants in the node's code are true after every tick.

    This checks the invariants in the user's code, such as "at most one peer is leader".
    """

    events = (InvariantViolated, InvariantsUnchanged)
    _violation: InvariantViolated | None = None
    _unchanged: Sequence[int] = ()

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, InvariantViolated):
            self._violation = self._violation or event
        elif isinstance(event, InvariantsUnchanged):
            self._unchanged = event.numbers

    def can_wait(self) -> bool:
        return self._violation is None

    def check(self, now: int) -> Verdict:
        if violation := self._violation:
            return Verdict(
                "violated", violation.text, kind="false-claim", claim=violation.invariant
            )
        capabilities = self.context.scenario.capabilities
        if fix := capabilities.flawed_conditions.get(self.name):
            return unchecked(fix)
        verdict = self._verdict_if_sound(now, _sentences(capabilities.invariants))
        if verdict.standing != "holds" or not self._unchanged:
            return verdict
        unchanged = tuple(capabilities.invariants[number] for number in self._unchanged)
        return unchecked(describe_unchanged(unchanged))._replace(unchanged=unchanged)


def describe_unchanged(conditions: Sequence[str], where: str = "") -> str:
    """Say that the given invariants are untested, as their inputs never changed, and what to do.

    `where` is a phrase to insert into the text, such as " in any schedule".
    """
    were = verb(len(conditions), "was", "were")
    they_read = verb(len(conditions), "it reads", "they read")
    return (
        f"{quoted(conditions)} {were} never exercised{where}: {they_read} only values that never "
        "changed in any peer. Use a scenario in which they change. If they never change in correct "
        "code, begin the method's name with invariant_never_happens."
    )


class Eventually(QuietProperty):
    """The node's liveness conditions become true after faults and operations have ended.

    This checks the user's liveness conditions, such as "a leader is elected". Each must become true
    by a deadline. Its form decides what happens if it becomes false again after that:

    - `eventually_always`: The property is violated.
    - `always_eventually`: The property still holds, and the condition gets a new deadline.
    - `eventually`: The property is undecided until a new deadline, and the user may get a warning.
    """

    events = (EventuallyChanged, OperationStarted, OperationEnded, *DISTURBANCES)
    unit = "claim"

    def __init__(self, context: PropertyContext) -> None:
        super().__init__(context)
        self._conditions = context.scenario.capabilities.eventualities
        self._forms = context.scenario.capabilities.liveness_forms
        self._false: dict[int, EventuallyChanged] = {}  # By condition number, oldest first.
        self._true_since: int | None = None  # None until a false condition has become true.
        self._recovered: dict[int, int] = {}  # The tick in which each condition last became true.
        self._violations: dict[int, Verdict] = {}  # by number
        self._warning = ""  # The warning about the first relapse of a plain condition.

    def on_event(self, event: AnyEvent) -> None:
        if isinstance(event, OperationStarted | OperationEnded):
            self.restart_time(event.tick)
        elif not isinstance(event, EventuallyChanged):
            super().on_event(event)
        elif event.is_true:
            if self._false.pop(event.number, None):
                self._true_since = self._recovered[event.number] = event.tick
            if self._forms[event.number] == "eventually" and not self.recovery.has_hard_deadline:
                self._violations.pop(event.number, None)
        else:
            self._false[event.number] = event

    def can_wait(self) -> bool:
        return not (self._false or self._violations)

    def due_record(self, now: int) -> DueRecord:
        return super().due_record(now)._replace(has_relapsed=bool(self._warning))

    def check(self, now: int) -> Verdict:
        self.looks_again = False
        if self._violations:
            return next(iter(self._violations.values()))
        verdict = self._verdict_if_false(now) if self._false else self._verdict_if_true(now)
        if self._warning and verdict.standing != "violated":
            text = f"{verdict.text} {self._warning}"
            return verdict._replace(text=text, advice=self._warning)
        return verdict

    def _verdict_if_false(self, now: int) -> Verdict:
        """Return the verdict for a tick in which some of the user's liveness conditions are false.

        The condition with the earliest deadline decides.
        """
        for relapse in self._false.values():
            is_plain = self.recovery.is_strict and self._forms[relapse.number] == "eventually"
            if is_plain and relapse.tick == now and self.is_due(now) and not self._warning:
                self._warning = f"{self._describe_relapse(relapse)} {FORMS_ADVICE}"
        change = min(self._false.values(), key=self._time_runs_from)
        condition = self._conditions[change.number]
        kind: VerdictKind = "false-claim"
        if self._forms[change.number] == "eventually_always" and self._is_relapse(change):
            text = self._describe_relapse(change)
            kind = "relapse"
        else:
            error = f" ({change.error})" if change.error else ""
            text = (
                f"“{condition.removesuffix('.')}” has been false since tick {change.tick}{error}."
            )
        problem = Verdict("open", text, kind=kind, claim=condition)
        verdict = self.verdict_on(now, problem, self._time_runs_from(change))
        if verdict.standing == "violated":
            self._violations[change.number] = verdict
        elif all(map(self._is_allowed_relapse, self._false.values())):
            self.looks_again = True  # Check again at the deadline.
            text = (
                f"{_sentences(self._conditions)} This has become true again and again, as required."
            )
            return holds(len(self._conditions), text)
        return verdict

    def _is_allowed_relapse(self, change: EventuallyChanged) -> bool:
        """Return whether `change` makes an `always_eventually` condition false again, as allowed.

        It may even be false when the run ends, because two such conditions can exclude each other.
        """
        return self._forms[change.number] == "always_eventually" and self._is_relapse(change)

    def _is_relapse(self, change: EventuallyChanged) -> bool:
        """Return whether `change` makes a liveness condition false that should have stayed true.

        Either its deadline had passed, or it had become true with no fault or operation after that.
        """
        quiet_since = max(self.fault_free_since(), self.last_operation)
        has_recovered = self._recovered.get(change.number, -1) >= quiet_since
        return self.is_due(change.tick) or (has_recovered and not self.why_not_due())

    def _time_runs_from(self, change: EventuallyChanged) -> int:
        if self._forms[change.number] == "eventually_always":
            return self.last_operation
        return max(change.tick, self.last_operation)

    def _describe_relapse(self, change: EventuallyChanged) -> str:
        condition = self._conditions[change.number].removesuffix(".")
        error = f" ({change.error})" if change.error else ""
        return (
            f"“{condition}” became false again at tick {change.tick}{error}, although there has "
            "been no fault or operation since tick "
            f"{max(self.fault_free_since(), self.last_operation)}."
        )

    def cases(self, now: int) -> int:
        return len(self._conditions)

    def _verdict_if_true(self, now: int) -> Verdict:
        if fix := self.context.scenario.capabilities.flawed_conditions.get(self.name):
            return unchecked(fix)
        if self._true_since is None and not self.context.have_acted:
            self.looks_again = True
            self.open_until = now
            return unchecked(IDLE)
        since = "from the start" if self._true_since is None else f"since tick {self._true_since}"
        return holds(
            len(self._conditions), f"{_sentences(self._conditions)} That has been true {since}."
        )


def _sentences(conditions: Sequence[str]) -> str:
    return " ".join(
        condition if condition.endswith((".", "!", "?")) else f"{condition}."
        for condition in conditions
    )
