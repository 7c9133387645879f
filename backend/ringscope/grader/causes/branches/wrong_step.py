"""Explain a wrong log line by the condition or the argument that chose it."""

import re
from collections.abc import Sequence

from msgspec.structs import replace

from ringscope.course.official_mp2 import INVALID_KEY
from ringscope.course.report import Cause
from ringscope.grader.causes import defects
from ringscope.grader.causes.branches import conditions
from ringscope.grader.causes.branches.conditions import QUORUM, cite, describe, with_sentence
from ringscope.grader.causes.branches.control import Branch, ControlFlow
from ringscope.grader.causes.branches.questions import WrongStep
from ringscope.grader.causes.branches.trace import CallGraph, Trace, record_trace
from ringscope.grader.causes.branches.values import Origin, trace_value
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.logs.records import ResultRecord
from ringscope.nodes.cpp.statements import Span, Statement
from ringscope.nodes.cpp.tracing import Instrumented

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
    record = next((r for r in logged if cause.line and r.line.number == cause.line.line), None)
    place = live.logger(record) if record else step.place
    calls = [s for s in code.statements if s.covers(place) and re.search(r"\blog[A-Z]", s.code)]
    trace = record_trace(live, code, step.peer, step.ticks) if calls else None
    if trace is None:
        return cause
    # One line of code often logs for several operations in a tick.
    executions = [index for index, (_, ran) in enumerate(trace.order) if ran in calls]
    written = [r for r in logged if any(call.covers(live.logger(r)) for call in calls)]
    if not executions or len(executions) != len(written):
        return cause
    call = _LogCall(cause, live, trace, executions[written.index(record) if record else 0])
    if not isinstance(record, ResultRecord) or cause.id in _WRONG_TIMES:
        return call.explain_time(is_success=isinstance(record, ResultRecord) and record.ok)
    if cause.id in _ARGUMENTS:
        return call.explain_argument(record)
    if cause.id == defects.WRONG_KIND.id:
        return call.explain_kind(record)
    return call.explain_outcome(record)


class _LogCall:
    """The execution of the call that wrote a wrong log line. `step` is its index in the trace."""

    def __init__(self, cause: Cause, live: LiveRun, trace: Trace, step: int) -> None:
        self._cause, self._live, self._trace, self._step = cause, live, trace, step
        self._code, self._statement = trace.code, trace.order[step][1]
        self._flow = ControlFlow(trace, CallGraph(trace.code.statements))

    def explain_time(self, *, is_success: bool) -> Cause:
        """Explain a line that is logged too early, too late or again."""
        cause, guards = self._cause, self._guards(self._step)
        limits = [guard for guard in guards if conditions.is_threshold(guard)]
        if not limits:
            return cause
        timeout = next(filter(conditions.is_about_time, limits), None)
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
        cause = self._with_guard(timeout, is_faulty=True)
        for name in filter(str.isidentifier, conditions.operand_ranges(timeout)):
            source = trace_value(self._trace, self._step, name).statement
            if source is not self._statement and source.body is timeout.statement.body:
                cause = with_sentence(cause, f"`{name}` comes from {cite(source, self._code)}.")
        # Once the student sees both the age and the limit, it is clear which of the two is wrong.
        is_settled = cause.id == defects.TOO_SOON.id and len(conditions.operand_ranges(timeout)) > 1
        return replace(cause, reasons=()) if is_settled else cause

    def explain_argument(self, record: ResultRecord) -> Cause:
        """Explain a line with the wrong key or value."""
        name, index = _ARGUMENTS[self._cause.id]
        logger = f"log{record.kind.title()}{'Success' if record.ok else 'Fail'}"
        if len(arguments := self._statement.arguments_of(logger)) <= index:
            return self._cause
        origin = trace_value(self._trace, self._step, arguments[index])
        is_swapped = origin.expression.lower().endswith("value" if name == "key" else "key")
        # The course's replies contain no key, and a value only for a read.
        is_not_in_reply = (
            record.role == "coordinator"
            and (name == "key" or record.kind != "read")
            and re.fullmatch(rf"(?i)\w*(?:msg|message|reply)(?:\.|->){name}", origin.expression)
        )
        is_faulty = is_swapped or is_not_in_reply or (origin.is_literal and not origin.is_initial)
        return self._with_origin(f"The logged {name}", origin, is_faulty=bool(is_faulty))

    def explain_kind(self, record: ResultRecord) -> Cause:
        """Explain a line that reports another kind of operation."""
        kind, call = record.kind.upper(), self._trace.find_call(self._step)
        if call is not None:
            caller = self._trace.order[call][1]
            if caller.kind == "simple" and _KIND.findall(caller.code) == [kind]:
                return self._with_origin("The kind", Origin(call, caller, kind), is_faulty=True)
        outer = {*self._statement.ancestors()}
        cases = (s for s in self._statement.predecessors() if s.kind == "label" or s in outer)
        case = next((statement for statement in cases if _KIND.search(statement.code)), None)
        if case is None:
            return self._cause
        is_faulty = _KIND.findall(case.code) == [self._live.log.test.upper()] != [kind]
        sentence = f"The call at {self._statement.place} belongs to {cite(case, self._code)}."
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
        if flag and not (guard and flag.is_literal and not flag.is_initial):
            is_faulty = _COMPARES.search(flag.expression) or flag.is_literal
            cause = self._with_origin(
                "The result", flag, is_faulty=bool(is_faulty) and not flag.is_initial
            )
            return replace(cause, function=source.function if is_faulty or flag.is_initial else "")
        if guard is None:
            sentence = f"The result is logged by {cite(source, self._code)}."
            return with_sentence(self._cause, sentence)
        return self._with_guard(guard, is_faulty=bool(_COMPARES.search(guard.statement.code)))

    def _explain_count(
        self, record: ResultRecord, guards: Sequence[Branch], flag: Origin | None
    ) -> Cause:
        limits = [guard for guard in guards if conditions.is_threshold(guard)]
        for guard in limits[:1]:
            if (count := conditions.find_reply_count(guard)) is None:
                is_faulty = conditions.is_about_time(guard) and not record.ok
            elif record.ok:
                is_faulty = count == 1 and record.key != INVALID_KEY
            else:  # If the condition is true, it may rightly react to a count of failures.
                is_faulty = count >= QUORUM and not guard.outcome and _has_else(guard)
            if is_faulty:
                return replace(self._with_guard(guard, is_faulty=True), reasons=())
        if flag and flag.is_literal and not flag.is_initial and record.ok:
            is_counted = any(conditions.find_reply_count(guard) is not None for guard in limits)
            if not is_counted:
                return self._with_origin("The result", flag, is_faulty=True)
        if flag and not (flag.is_literal and limits):
            return self._with_origin("The result", flag, is_faulty=False)
        return self._with_guard((limits or guards)[0], is_faulty=False) if guards else self._cause

    def _guards(self, step: int) -> list[Branch]:
        guards = self._flow.find_enablers(self._trace.order[step][1], step)
        return [guard for guard in guards if not conditions.is_dispatch(guard, self._live)]

    def _find_flag(self, guards: Sequence[Branch]) -> Origin | None:
        """Return the source of `ok`, if `if (ok)` or `ok ? ... : ...` selected the log call."""
        if flag := re.match(rf"\(?{_FLAG}\)?\s*\?", self._statement.code):
            return trace_value(self._trace, self._step, flag[1])
        for guard in guards[:1]:
            tests = [tested for tested in guard.evaluations if not _KIND.search(tested.test.text)]
            if tests and (flag := re.fullmatch(_FLAG, tests[-1].test.text)):
                steps = range(self._step, -1, -1)
                step = next(at for at in steps if self._trace.order[at][1] is guard.statement)
                return trace_value(self._trace, step, flag[1])
        return None

    def _with_guard(self, guard: Branch, *, is_faulty: bool, note: str = _MAY_BE_CORRECT) -> Cause:
        sentence = (
            f"At tick {self._cause.tick}, the code at {self._statement.place} runs because "
            f"{describe(guard, self._code)}."
        )
        if is_faulty:
            return with_sentence(self._cause, sentence, guard.statement)
        # A correct timeout only reveals what other code has left undone.
        function = "" if conditions.is_about_time(guard) else guard.statement.function
        return with_sentence(replace(self._cause, function=function), f"{sentence} {note}")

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
                f"{subject} comes from {conditions.quote(text)} ({origin.statement.place}). "
                "Check the code that provides this value."
            )
        return with_sentence(self._cause, sentence, origin.statement if is_faulty else None)


def _has_else(guard: Branch) -> bool:
    return len(guard.statement.children) > 1


def _is_choice_of(guard: Branch, statement: Statement) -> bool:
    """Return whether `guard` chooses between `statement` and code for another result."""
    if guard.statement.body is not statement.body:
        return False
    is_inside = guard.statement in statement.ancestors()
    return (is_inside and _has_else(guard)) or statement.kind == "jump"
