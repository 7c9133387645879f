"""Explain a wrong log line by the condition or the argument that chose it."""

import re
from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.branches import conditions
from ringscope.grading.advice.branches.conditions import QUORUM, cite, describe, with_sentence
from ringscope.grading.advice.branches.control import Branch, ControlFlow
from ringscope.grading.advice.branches.questions import WrongStep
from ringscope.grading.advice.branches.trace import CallGraph, Trace, record_trace
from ringscope.grading.advice.branches.values import Origin, trace_value
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.dbg_log.records import Record, ResultRecord
from ringscope.peers.cpp.statements import Span, Statement
from ringscope.peers.cpp.tracing import Instrumented
from ringscope.simulation.scenario.course_driver import INVALID_KEY

_FLAG = r"!?\s*(\w+(?:(?:\.|->)\w+)*(?:\([^()]*\))?)(?:\s*[=!]=\s*(?:true|false))?"
_COMPARES = re.compile(r"[=!]=|(?<![<>-])[<>](?![<>])|^!|\bempty\(")
_KIND = re.compile(r"\b(?:CREATE|READ|UPDATE|DELETE)\b")
#: The name and the index of the wrong argument in a call such as `logReadSuccess`, by defect.
_ARGUMENTS = {defects.WRONG_KEY.id: ("key", 3), defects.WRONG_VALUE.id: ("value", 4)}
_WRONG_TIMES = defects.REPEATED_RESULTS.id, defects.LATE_RESULTS.id
_MAY_BE_CORRECT = "This condition itself may be correct."
_CLOSE_OPERATION = (
    "So this code also runs for an operation that already has a result. Erase the operation after "
    "its first result, or mark it as finished and test that mark."
)


def explain_wrong_step(cause: Cause, live: LiveRun, code: Instrumented, step: WrongStep) -> Cause:
    """Trace the run, and add to `cause` why the code of `step` logged what it did."""
    turns = (turn for turn in live.turns[step.peer] if turn.tick in step.ticks)
    logged = [record for turn in turns for record in turn.logged]
    record = _find_quoted_record(cause, logged)
    calls = _find_log_calls(code, live.logger(record) if record else step.location)
    trace = record_trace(live, code, step.peer, step.ticks) if calls else None
    if trace is None:
        return cause
    # One line of code often logs for several operations in a tick.
    executions = [index for index, (_, ran) in enumerate(trace.order) if ran in calls]
    written = _written_by(calls, logged, live)
    if not executions or len(executions) != len(written):
        return cause
    execution = executions[written.index(record) if record else 0]
    return _LogCall(cause, live, trace, execution).explain(record)


def _find_quoted_record(cause: Cause, logged: Sequence[Record]) -> Record | None:
    if cause.line is None:
        return None
    return next((record for record in logged if record.line.number == cause.line.line), None)


def _find_log_calls(code: Instrumented, location: str) -> list[Statement]:
    return [
        statement
        for statement in code.statements
        if statement.covers(location) and re.search(r"\blog[A-Z]", statement.code)
    ]


def _written_by(
    calls: Sequence[Statement], logged: Sequence[Record], live: LiveRun
) -> list[Record]:
    return [record for record in logged if any(call.covers(live.logger(record)) for call in calls)]


class _LogCall:
    """The execution of the call that wrote a wrong log line. `step` is its index in the trace."""

    def __init__(self, cause: Cause, live: LiveRun, trace: Trace, step: int) -> None:
        self._cause = cause
        self._live = live
        self._trace = trace
        self._step = step
        self._code = trace.code
        self._statement = trace.order[step][1]
        self._flow = ControlFlow(trace, CallGraph(trace.code.statements))

    def explain(self, record: Record | None) -> Cause:
        """Explain the wrong line `record`, which is None if the cause quotes no line."""
        if not isinstance(record, ResultRecord):
            return self.explain_time(is_success=False)
        if self._cause.id in _WRONG_TIMES:
            return self.explain_time(is_success=record.ok)
        if self._cause.id in _ARGUMENTS:
            return self.explain_argument(record)
        if self._cause.id == defects.WRONG_KIND.id:
            return self.explain_kind(record)
        return self.explain_outcome(record)

    def explain_time(self, *, is_success: bool) -> Cause:
        """Explain a line that is logged too early, too late or again."""
        cause = self._cause
        guards = self._guards(self._step)
        limits = [guard for guard in guards if conditions.is_threshold(guard)]
        if not limits:
            return cause
        timeout = next((limit for limit in limits if conditions.is_about_time(limit)), None)
        if cause.id == defects.REPEATED_RESULTS.id:
            return self._with_guard(limits[0], is_faulty=False, note=_CLOSE_OPERATION)
        # A late success needs code that logs it before the timeout, so the condition may be right.
        if timeout is None or is_success:
            return self._with_guard(limits[0], is_faulty=False)
        if cause.id == defects.LOGGED_TWICE.id:
            is_only_call = len(self._live.lines_with(r"[.>]\s*logNodeRemove\b")) == 1
            return self._with_guard(timeout, is_faulty=is_only_call)
        first_test = self._trace.evaluations[timeout.statement][0].tick
        if cause.id == defects.LATE_RESULTS.id and first_test == cause.tick:
            note = (
                f"This condition is not tested at tick {first_test - 1}. A timeout must be tested "
                "in every tick, even if no message arrives."
            )
            return self._with_guard(timeout, is_faulty=False, note=note)
        return self._blame_timeout(timeout)

    def _blame_timeout(self, timeout: Branch) -> Cause:
        cause = self._with_guard(timeout, is_faulty=True)
        operands = conditions.operand_ranges(timeout)
        for name in filter(str.isidentifier, operands):
            source = trace_value(self._trace, self._step, name).statement
            if source is not self._statement and source.body is timeout.statement.body:
                cause = with_sentence(cause, f"`{name}` comes from {cite(source, self._code)}.")
        # Once the student sees both the age and the limit, it is clear which of the two is wrong.
        is_settled = cause.id == defects.TOO_SOON.id and len(operands) > 1
        return replace(cause, reasons=()) if is_settled else cause

    def explain_argument(self, record: ResultRecord) -> Cause:
        """Explain a line with the wrong key or value."""
        name, index = _ARGUMENTS[self._cause.id]
        logger = f"log{record.kind.title()}{'Success' if record.ok else 'Fail'}"
        arguments = self._statement.arguments_of(logger)
        if len(arguments) <= index:
            return self._cause
        origin = trace_value(self._trace, self._step, arguments[index])
        is_swapped = origin.expression.lower().endswith("value" if name == "key" else "key")
        # The course's replies contain no key, and a value only for a read.
        is_not_in_reply = (
            record.role == "coordinator"
            and (name == "key" or record.kind != "read")
            and re.fullmatch(rf"(?i)\w*(?:msg|message|reply)(?:\.|->){name}", origin.expression)
        )
        is_faulty = is_swapped or is_not_in_reply or _is_assigned_literal(origin)
        return self._with_origin(f"The logged {name}", origin, is_faulty=bool(is_faulty))

    def explain_kind(self, record: ResultRecord) -> Cause:
        """Explain a line that reports another kind of operation."""
        kind = record.kind.upper()
        call = self._trace.find_call(self._step)
        if call is not None:
            caller = self._trace.order[call][1]
            if caller.kind == "simple" and _KIND.findall(caller.code) == [kind]:
                return self._with_origin("The kind", Origin(call, caller, kind), is_faulty=True)
        outer = set(self._statement.ancestors())
        cases = (s for s in self._statement.predecessors() if s.kind == "label" or s in outer)
        case = next((statement for statement in cases if _KIND.search(statement.code)), None)
        if case is None:
            return self._cause
        expected = self._live.log.test.upper()
        is_faulty = _KIND.findall(case.code) == [expected] and kind != expected
        sentence = f"The call at {self._statement.location} belongs to {cite(case, self._code)}."
        if not is_faulty:
            sentence += " Check where the tested type is set."
        return with_sentence(self._cause, sentence, self._statement if is_faulty else None)

    def explain_outcome(self, record: ResultRecord) -> Cause:
        """Explain a success that should be a failure, or the opposite."""
        guards = self._guards(self._step)
        if flag := self._find_flag(guards):
            # These conditions led to the flag's value, so they come before those that test it.
            guards = [*self._guards(flag.step), *guards]
        if self._cause.link == "counted":
            return self._explain_count(record, guards, flag)
        source = flag.statement if flag else self._statement
        guard = next((guard for guard in guards if _is_choice_of(guard, source)), None)
        if flag and not (guard and _is_assigned_literal(flag)):
            return self._explain_flag(flag)
        if guard is None:
            sentence = f"The result is logged by {cite(source, self._code)}."
            return with_sentence(self._cause, sentence)
        return self._with_guard(guard, is_faulty=bool(_COMPARES.search(guard.statement.code)))

    def _explain_flag(self, flag: Origin) -> Cause:
        """Explain a wrong result by the origin of the variable that selected the log call."""
        is_decision = flag.is_literal or _COMPARES.search(flag.expression) is not None
        cause = self._with_origin("The result", flag, is_faulty=is_decision and not flag.is_initial)
        function = flag.statement.function if is_decision or flag.is_initial else ""
        return replace(cause, function=function)

    def _explain_count(
        self, record: ResultRecord, guards: Sequence[Branch], flag: Origin | None
    ) -> Cause:
        limits = [guard for guard in guards if conditions.is_threshold(guard)]
        if limits and _is_wrong_limit(limits[0], record):
            return replace(self._with_guard(limits[0], is_faulty=True), reasons=())
        if flag and record.ok and _is_assigned_literal(flag) and not _counts_replies(limits):
            return self._with_origin("The result", flag, is_faulty=True)
        if flag and not (flag.is_literal and limits):
            return self._with_origin("The result", flag, is_faulty=False)
        if not guards:
            return self._cause
        return self._with_guard(limits[0] if limits else guards[0], is_faulty=False)

    def _guards(self, step: int) -> list[Branch]:
        guards = self._flow.find_enablers(self._trace.order[step][1], step)
        return [guard for guard in guards if not conditions.is_dispatch(guard, self._live)]

    def _find_flag(self, guards: Sequence[Branch]) -> Origin | None:
        """Return the source of `ok`, if `if (ok)` or `ok ? ... : ...` selected the log call."""
        if flag := re.match(rf"\(?{_FLAG}\)?\s*\?", self._statement.code):
            return trace_value(self._trace, self._step, flag[1])
        if not guards:
            return None
        guard = guards[0]
        tests = [tested for tested in guard.evaluations if not _KIND.search(tested.test.text)]
        if tests and (flag := re.fullmatch(_FLAG, tests[-1].test.text)):
            steps = range(self._step, -1, -1)
            step = next(at for at in steps if self._trace.order[at][1] is guard.statement)
            return trace_value(self._trace, step, flag[1])
        return None

    def _with_guard(self, guard: Branch, *, is_faulty: bool, note: str = _MAY_BE_CORRECT) -> Cause:
        sentence = (
            f"At tick {self._cause.tick}, the code at {self._statement.location} runs because "
            f"{describe(guard, self._code)}."
        )
        if is_faulty:
            return with_sentence(self._cause, sentence, guard.statement)
        # A correct condition only reveals what other code has done wrong, in any function.
        return with_sentence(replace(self._cause, function=""), f"{sentence} {note}")

    def _with_origin(self, subject: str, origin: Origin, *, is_faulty: bool) -> Cause:
        source = cite(origin.statement, self._code)
        if origin.is_initial:
            sentence = f"{subject} comes from {source}. Ringscope saw no later assignment to it."
        elif is_faulty or origin.is_literal:
            sentence = f"{subject} comes from {source}."
        else:
            start = origin.statement.span.start + origin.statement.code.rfind(origin.expression)
            text = self._code.text_of(origin.statement, Span(start, start + len(origin.expression)))
            sentence = (
                f"{subject} comes from {conditions.quote(text)} ({origin.statement.location}). "
                "Check the code that provides this value."
            )
        return with_sentence(self._cause, sentence, origin.statement if is_faulty else None)


def _is_assigned_literal(origin: Origin) -> bool:
    return origin.is_literal and not origin.is_initial


def _counts_replies(limits: Sequence[Branch]) -> bool:
    return any(conditions.find_reply_count(limit) is not None for limit in limits)


def _is_wrong_limit(limit: Branch, record: ResultRecord) -> bool:
    """Return whether the threshold `limit` led to the wrong result from plausible values."""
    count = conditions.find_reply_count(limit)
    if count is None:
        return conditions.is_about_time(limit) and not record.ok
    if record.ok:
        return count == 1 and record.key != INVALID_KEY
    # If the condition is true, it may rightly react to a count of failures.
    return count >= QUORUM and not limit.outcome and _has_else(limit)


def _has_else(guard: Branch) -> bool:
    return len(guard.statement.children) > 1


def _is_choice_of(guard: Branch, statement: Statement) -> bool:
    """Return whether `guard` chooses between `statement` and code for another result."""
    if guard.statement.body is not statement.body:
        return False
    is_inside = guard.statement in statement.ancestors()
    return (is_inside and _has_else(guard)) or statement.kind == "jump"
