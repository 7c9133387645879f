"""Explain a step that did not happen: its code is missing, is skipped, or changes only a copy."""

import re
from collections.abc import Iterable, Sequence
from typing import NamedTuple

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.branches import conditions
from ringscope.grading.advice.branches.conditions import QUORUM, cite, describe, with_sentence
from ringscope.grading.advice.branches.control import Branch, ControlFlow
from ringscope.grading.advice.branches.questions import MissingStep
from ringscope.grading.advice.branches.trace import CallGraph, Trace, record_trace
from ringscope.grading.advice.branches.values import find_lost_copy
from ringscope.grading.advice.live_run import LiveRun
from ringscope.peers.cpp.statements import Statement
from ringscope.peers.cpp.tracing import Instrumented

#: If more branches than this could be responsible, none is named, since that would not help.
_MAX_BRANCHES = 2
_CALLED_BY_DRIVER = re.compile(
    "MP[12]Node|nodeStart|nodeLoop|recvLoop|finishUpThisNode|updateRing|checkMessages|client[A-Z].*"
)
_LOGS_RESULT = re.compile(r"[.>]\s*log(?:Create|Read|Update|Delete)(?:Success|Fail)\b")
_MAX_LIVE_AGE_TICKS = 40
_MISSING_REMOVALS = defects.NOT_TIMED_OUT.id, defects.NOT_REMOVED.id, defects.NOT_EVERYWHERE.id
_UNREAD_QUEUES = defects.BACKLOG.id, defects.LATE_REPLIES.id
_UNCHANGED_ENTRIES = defects.OWN_ENTRY.id, defects.NOT_STORED.id, defects.NOT_RAISED.id


class _Blocker(NamedTuple):
    """A condition or jump that kept the statement `skipped` from running."""

    branch: Branch
    skipped: Statement


def explain_missing_step(
    cause: Cause, live: LiveRun, code: Instrumented, step: MissingStep
) -> Cause:
    """Trace the run, and add to `cause` why the code of `step` had no effect."""
    step_code = _StepCode(cause, live, code, step)
    # Other steps can be written in many ways, so a failed search proves too little.
    if not step_code.matching and (step.logger or cause.id == defects.NOT_RAISED.id):
        return _explain_absent_code(cause, code, step)
    if not step_code.targets:
        return step_code.explain_uncalled(cause) or cause
    trace = record_trace(
        live, code, step.peer, step.ticks, only_messages=step.is_upon_request, key=step.key
    )
    if trace is None:
        return cause
    return _TracedStep(live, step_code, trace).explain(_without_disproved_reasons(cause, trace))


class _StepCode:
    """The statements in a student's C++ that could do a missing step.

    Attributes:
        root: The function from which the step should be reached, or None for any function.
        functions: The functions in which the step should happen.
        matching: The statements in any function that look like the step.
        targets: The matching statements that are in `functions`.
    """

    def __init__(self, cause: Cause, live: LiveRun, code: Instrumented, step: MissingStep) -> None:
        self.code = code
        self.step = step
        self.calls = CallGraph(code.statements)
        self.root = live.function(step.task).name if step.task else None
        self.functions = self._find_functions()
        self.matching = [
            site
            for statement in code.statements
            if re.search(step.pattern, statement.code)
            for site in _find_sites(statement, step, self.calls)
        ]
        if cause.id == defects.NOT_STORED.id:
            self.matching = _guarded_at(cause.shows_at, code) or self.matching
        self.targets = [site for site in self.matching if site.function in self.functions]

    def _find_functions(self) -> set[str]:
        if self.root:
            functions = self.calls.reachable_from(self.root)
        else:
            functions = {statement.function for statement in self.code.statements}
        if self.step.is_timeout is False:
            # Some solutions evaluate the replies outside the message handler.
            functions |= self.calls.reachable_from("updateRing")
            functions |= self.calls.reachable_from("recvLoop")
        return functions

    def explain_uncalled(self, cause: Cause) -> Cause | None:
        """Report the only function that leads to a matching statement but has no caller, if any."""
        with_step = {statement.function for statement in self.matching}
        uncalled = [
            body
            for body in self.code.statements
            if body.parent is None and not self.calls.callers[body.function]
            if not _CALLED_BY_DRIVER.fullmatch(body.function)
            if with_step & self.calls.reachable_from(body.function)
        ]
        if len(uncalled) != 1:
            return None
        [body] = uncalled
        sentence = f"{body.function} ({body.location}) {self.step.does}, but nothing calls it."
        function = "" if cause.function == body.function else cause.function
        return with_sentence(replace(cause, reasons=(), function=function), sentence)


class _TracedStep:
    """A trace of the ticks in which the code of a step should have had an effect.

    Each `explain` method returns the cause with what the trace shows. Some return None if their
    explanation does not apply.
    """

    def __init__(self, live: LiveRun, step_code: _StepCode, trace: Trace) -> None:
        self._live = live
        self._step_code = step_code
        self._trace = trace
        self._code = step_code.code
        self._step = step_code.step
        self._targets = step_code.targets
        self._flow = ControlFlow(trace, step_code.calls)
        self._ran = [target for target in self._targets if trace.counts[target]]
        self._functions = set(step_code.functions)
        if step_code.root:  # A branch further up may have skipped the whole task.
            self._functions |= step_code.calls.leading_to(step_code.root)

    def explain(self, cause: Cause) -> Cause:
        """Add to `cause` why the step had no effect, if the trace shows that."""
        step = self._step
        if cause.id in _UNREAD_QUEUES:
            return self._explain_early_exit(cause, self._targets[0], "over the queue") or cause
        if cause.id in _UNCHANGED_ENTRIES and (explained := self._explain_copy(cause, self._ran)):
            return explained
        blockers = self._find_blockers()
        responsible = [blocker for blocker in blockers if _is_responsible(blocker.branch, step)]
        if step.is_timeout and not responsible:
            sentence = (
                f"Ringscope saw no test of a timeout that {step.does}. This code may be missing."
            )
            return self._step_code.explain_uncalled(cause) or with_sentence(cause, sentence)
        if not blockers:
            return self._explain_dispatch(cause) or cause
        return self._explain_blockers(cause, responsible)

    def _find_blockers(self) -> list[_Blocker]:
        """Find the C++ conditions and jumps that kept the step's code from running, each once."""
        by_statement = {}
        for target in self._targets:
            blockers = self._blockers_of([target])
            if self._step.has_shared_helper and not blockers:
                # The line is in a helper that served another purpose, so look at its other callers.
                callers = self._step_code.calls.callers[target.function]
                blockers = self._blockers_of(
                    caller for caller in callers if caller.function in self._functions
                )
            for blocker in blockers:
                by_statement[blocker.branch.statement] = blocker
        return list(by_statement.values())

    def _blockers_of(self, statements: Iterable[Statement]) -> list[_Blocker]:
        """Return what skipped `statements`, except for conditions that just select a handler."""
        blockers = []
        for statement in statements:
            if self._flow.has_run(statement):
                continue
            for branch in self._flow.find_blockers(statement, self._functions):
                if not conditions.is_dispatch(branch, self._live):
                    blockers.append(_Blocker(branch, statement))
        return blockers

    def _explain_dispatch(self, cause: Cause) -> Cause | None:
        """Name the condition that does not select the handler with the only log call."""
        if not self._step.logger or self._ran or len(self._targets) != 1:
            return None
        [target] = self._targets
        dispatch = next(self._flow.find_blockers(target, self._functions), None)
        if dispatch is None:
            return None
        sentence = (
            f"The code at {target.location} {self._step.does}, but "
            f"{cite(dispatch.statement, self._code)} does not select it for this operation."
        )
        return with_sentence(cause, sentence)

    def _explain_blockers(self, cause: Cause, blockers: Sequence[_Blocker]) -> Cause:
        # If the step's code ran in another place, the skipped code may be meant for another case.
        # A helper that sends for several callers says nothing about that.
        suspects = [
            blocker for blocker in blockers if not self._ran or blocker.skipped not in self._targets
        ]
        faulty = [
            suspect for suspect in suspects if _shows_mistake(suspect.branch, cause, self._step)
        ]
        named = faulty or blockers
        if not 0 < len(named) <= _MAX_BRANCHES:
            return cause
        cause = with_sentence(cause, _describe_blockers(named, self._code, self._step))
        if len(named) > 1:
            return cause
        return self._explain_only_blocker(cause, named[0].branch, is_faulty=bool(faulty))

    def _explain_only_blocker(self, cause: Cause, branch: Branch, *, is_faulty: bool) -> Cause:
        """Blame the only `branch` that skipped the step, unless other code explains its outcome."""
        guard = branch.statement
        is_plain_if = branch.jump is None and guard.kind == "if"
        if is_plain_if and (explained := self._explain_by_earlier_code(cause, branch)):
            return explained
        if is_faulty:
            faulty = _find_break(branch) or guard
            return replace(cause, place=faulty.location, function=faulty.function, reasons=())
        tested = self._trace.evaluations[guard]
        if self._step.is_timeout and tested and tested[-1].tick < self._step.ticks[-1]:
            sentence = f"In these ticks, the condition is last tested at tick {tested[-1].tick}."
            return with_sentence(cause, f"{sentence} A timeout must be tested in every tick.")
        return self._explain_plausible_condition(cause, branch)

    def _explain_by_earlier_code(self, cause: Cause, branch: Branch) -> Cause | None:
        """Name the code that keeps the `if` of `branch` from being tested, or sets its variable."""
        guard = branch.statement
        operands = conditions.operand_ranges(branch)
        # A search for one entry rightly ends early, but a search for timeouts does not.
        if conditions.is_about_time(branch):
            if explained := self._explain_early_exit(cause, guard, "around this condition"):
                return explained
        earlier = self._flow.find_filter(guard)
        if earlier and conditions.operand_ranges(earlier).keys() & operands:
            sentence = f"This condition is not even tested when {describe(earlier, self._code)}."
            is_faulty = cause.id in _MISSING_REMOVALS and _has_tested_old_entry(earlier)
            return with_sentence(cause, sentence, earlier.statement if is_faulty else None)
        if not operands and (source := self._flow.find_assignment(guard)):
            sentence = f"The variable in this condition is set in {cite(source, self._code)}."
            # The value may come from any function that this statement calls.
            return with_sentence(replace(cause, function=""), sentence)
        return None

    def _explain_plausible_condition(self, cause: Cause, branch: Branch) -> Cause:
        """Explain a condition that may only have got wrong values.

        Any function could have stored these values, so the heading names none.
        """
        cause = replace(cause, function="")
        increments = self._find_increments(branch)
        sentence = "This condition itself may be correct, and other code may be wrong or missing."
        return self._explain_copy(cause, increments) or with_sentence(cause, sentence)

    def _find_increments(self, branch: Branch) -> list[Statement]:
        """Return the statements that ran and seem to increase an operand of `branch`."""
        # Another function may reach the same counter through another variable.
        operands = conditions.operand_ranges(branch)
        fields = [re.sub(r".*(?:\.|->)(?=\w+$)", "", name) for name in operands]
        return [
            statement
            for statement in self._trace.counts
            if re.search(r"\+[+=]", statement.code)
            and any(field in statement.code for field in fields)
        ]

    def _explain_early_exit(self, cause: Cause, inside: Statement, which: str) -> Cause | None:
        branch = self._flow.find_early_exit(inside)
        if branch is None:
            return None
        sentence = f"The loop {which} ends early: {describe(branch, self._code)}."
        return with_sentence(replace(cause, reasons=()), sentence, branch.jump)

    def _explain_copy(self, cause: Cause, changes: Sequence[Statement]) -> Cause | None:
        for change in changes:
            if declaration := find_lost_copy(change):
                sentence = (
                    f"{cite(change, self._code)} changes only a copy, because "
                    f"{cite(declaration, self._code)} declares no reference (`&`)."
                )
                return with_sentence(replace(cause, reasons=()), sentence, declaration)
        return None


def _explain_absent_code(cause: Cause, code: Instrumented, step: MissingStep) -> Cause:
    loggers = {
        statement.function for statement in code.statements if _LOGS_RESULT.search(statement.code)
    }
    if step.logger and len(loggers) == 1:  # One function logs all the other results.
        cause = replace(cause, function=loggers.pop())
    return with_sentence(cause, f"Ringscope found no code that {step.does}.")


def _guarded_at(location: str, code: Instrumented) -> list[Statement]:
    """Return the statements under the `if` at `location`, which may store a whole entry at once."""
    guards = (s for s in code.statements if s.kind == "if" and s.covers(location))
    return [inner for guard in guards for inner in guard.walk() if inner.kind == "simple"]


def _find_sites(statement: Statement, step: MissingStep, calls: CallGraph) -> list[Statement]:
    """Return `statement`, unless it logs a result for the other role (replica or coordinator).

    If it is in a helper that gets the role as a parameter, return the helper's calls for this role.
    """
    arguments = statement.arguments_of(step.logger) if step.logger else []
    if len(arguments) < 2:
        return [statement]
    role = arguments[1]
    parameters = statement.body.parameters
    other_role = "true" if step.is_upon_request else "false"
    if role not in parameters:
        return [] if role == other_role else [statement]
    position = parameters.index(role)
    return [
        caller
        for caller in calls.callers[statement.function]
        if other_role not in caller.arguments_of(statement.function)[position : position + 1]
    ]


def _without_disproved_reasons(cause: Cause, trace: Trace) -> Cause:
    called = tuple(f"{statement.function} is not called when" for statement in trace.counts)
    possible = [reason for reason in cause.reasons if not reason.startswith(called)]
    if len(possible) == 1 and len(cause.reasons) > 1:
        # The last remaining reason is still unproven.
        cause = with_sentence(cause, f"Perhaps {possible.pop()}.")
    return replace(cause, reasons=tuple(possible))


def _is_responsible(branch: Branch, step: MissingStep) -> bool:
    """Return whether `branch` is meant for the case in which the coordinator's result is missing.

    Code that counts refusals is right to log nothing when replies are missing. Likewise, a timeout
    is right to wait while replies arrive.
    """
    if step.is_timeout is None:
        return True
    if step.is_timeout:
        # After the last reply, only a clock changes, whatever its name is.
        later = [tested for tested in branch.evaluations if tested.tick > step.ticks[0]]
        is_clock = conditions.has_changing_operand(branch._replace(evaluations=later))
        return conditions.is_about_time(branch) or (is_clock and conditions.is_threshold(branch))
    return not conditions.is_about_time(branch) or conditions.find_reply_count(branch) is not None


def _shows_mistake(branch: Branch, cause: Cause, step: MissingStep) -> bool:
    """Return whether `branch` skipped the step although the values that it tested look right.

    If a search finds nothing, or a counter or a flag never changes, then the mistake is more likely
    a missing update elsewhere.
    """
    if branch.jump is branch.statement:
        return True
    if branch.statement.kind != "if" or conditions.is_lookup(branch):
        return False
    if step.is_timeout:
        is_repeated = branch.evaluations and branch.evaluations[-1].tick == step.ticks[-1]
        return bool(is_repeated) and conditions.has_changing_operand(branch)
    if cause.link == "counted":
        return _ignores_replies(branch, cause)
    if not conditions.is_threshold(branch):
        return False
    if cause.id == defects.NOT_STORED.id:
        return _ignores_newer_heartbeat(branch)
    if cause.id in _MISSING_REMOVALS:
        return _find_break(branch) is not None or _has_tested_old_entry(branch)
    return step.task == "ring" and _delays_ring_repair(branch)


def _ignores_replies(branch: Branch, cause: Cause) -> bool:
    count = conditions.find_reply_count(branch)
    if count is not None:
        return count >= QUORUM
    drops_reply = branch.jump is not None or len(branch.statement.children) == 1
    # The replies were checked before, so a test of their fields should let them through.
    field = r"\bkey\b" if cause.id == defects.QUORUM_IGNORED.id else r"\b(?:key|success|ok)\b"
    return drops_reply and any(re.search(field, tested.test.text) for tested in branch.evaluations)


def _ignores_newer_heartbeat(branch: Branch) -> bool:
    # The ignored heartbeat leads by two or more. With a smaller difference, it was misread.
    pairs = (tested.operands.values() for tested in branch.evaluations if tested.operands)
    return any(max(pair) - min(pair) > 1 for pair in pairs)


def _delays_ring_repair(branch: Branch) -> bool:
    # A ring must be repaired at any time, and whenever its size changes.
    sizes = [name for name in conditions.operand_ranges(branch) if "size" in name.lower()]
    is_size_change = len(sizes) > 1 and conditions.has_changing_operand(branch)
    return is_size_change or conditions.is_about_time(branch)


def _find_break(branch: Branch) -> Statement | None:
    if branch.jump and branch.jump.code.startswith("break"):
        return branch.jump
    return None


def _has_tested_old_entry(branch: Branch) -> bool:
    """Return whether the ages in a timeout's condition differ by more than live peers' ages do.

    If not, the failed peer's entry was skipped or kept fresh, and the condition was right.
    """
    compared = (list(tested.operands.values()) for tested in branch.evaluations if tested.operands)
    margins = [left - sum(right) for left, *right in compared]
    return bool(margins) and max(margins) - min(margins) > _MAX_LIVE_AGE_TICKS


def _describe_blockers(blockers: Sequence[_Blocker], code: Instrumented, step: MissingStep) -> str:
    start = step.ticks[0]
    end = step.ticks[-1]
    when = f"At tick {start}" if start == end else f"From tick {start} to {end}"
    first, *others = blockers
    text = (
        f"{when}, the code at {first.skipped.location} does not run on peer {step.peer}"
        f"{' for this key' if step.key else ''}, because {describe(first.branch, code)}."
    )
    for branch, skipped in others:
        text += (
            f" The code at {skipped.location} is also skipped, because {describe(branch, code)}."
        )
    return text
