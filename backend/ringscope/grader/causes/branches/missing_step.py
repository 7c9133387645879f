"""Explain a step that did not happen: its code is missing, is skipped, or changes only a copy."""

import re
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from ringscope.course.report import Cause
from ringscope.grader.causes import defects
from ringscope.grader.causes.branches import conditions
from ringscope.grader.causes.branches.conditions import QUORUM, cite, describe, with_sentence
from ringscope.grader.causes.branches.control import Branch, ControlFlow
from ringscope.grader.causes.branches.questions import MissingStep
from ringscope.grader.causes.branches.trace import CallGraph, Trace, record_trace
from ringscope.grader.causes.branches.values import find_lost_copy
from ringscope.grader.causes.live_run import LiveRun
from ringscope.nodes.cpp.statements import Statement
from ringscope.nodes.cpp.tracing import Instrumented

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


def explain_missing_step(
    cause: Cause, live: LiveRun, code: Instrumented, step: MissingStep
) -> Cause:
    """Trace the run, and add to `cause` why the code of `step` had no effect."""
    calls = CallGraph(code.statements)
    root = live.function(step.task).name if step.task else None
    functions = calls.reachable_from(root) if root else {s.function for s in code.statements}
    if step.is_timeout is False:  # Some solutions evaluate the replies outside the message handler.
        functions |= calls.reachable_from("updateRing") | calls.reachable_from("recvLoop")
    matching = [
        site
        for statement in code.statements
        if re.search(step.pattern, statement.code)
        for site in _find_sites(statement, step, calls)
    ]
    if cause.id == defects.NOT_STORED.id:
        matching = _guarded_at(cause.shows_at, code) or matching
    # Other steps can be written in many ways, so a failed search proves too little.
    if not matching and (step.logger or cause.id == defects.NOT_RAISED.id):
        loggers = {s.function for s in code.statements if _LOGS_RESULT.search(s.code)}
        if step.logger and len(loggers) == 1:  # One function logs all the other results.
            cause = replace(cause, function=loggers.pop())
        return with_sentence(cause, f"Ringscope found no code that {step.does}.")
    if not (targets := [statement for statement in matching if statement.function in functions]):
        return _explain_uncalled(cause, code, calls, step, matching) or cause
    trace = record_trace(
        live, code, step.peer, step.ticks, only_messages=step.is_upon_request, key=step.key
    )
    if trace is None:
        return cause
    cause, flow = _without_disproved_reasons(cause, trace), ControlFlow(trace, calls)
    if cause.id in _UNREAD_QUEUES:
        return _explain_early_exit(cause, flow, code, targets[0], "over the queue") or cause
    ran = [statement for statement in targets if trace.counts[statement]]
    if cause.id in _UNCHANGED_ENTRIES and (explained := _explain_copy(cause, code, ran)):
        return explained

    if root:  # A branch further up may have skipped the whole task.
        functions |= calls.leading_to(root)
    found = dict(_find_relevant_blockers(flow, calls, live, step, targets, functions))
    blockers = [pair for pair in found.values() if _is_responsible(pair[0], step)]
    if step.is_timeout and not blockers:
        sentence = f"Ringscope saw no test of a timeout that {step.does}. This code may be missing."
        uncalled = _explain_uncalled(cause, code, calls, step, matching)
        return uncalled or with_sentence(cause, sentence)
    if step.logger and not (found or ran) and len(targets) == 1:
        for dispatch in flow.find_blockers(targets[0], functions):
            sentence = (
                f"The code at {targets[0].place} {step.does}, but "
                f"{cite(dispatch.statement, code)} does not select it for this operation."
            )
            return with_sentence(cause, sentence)
    # If the step's code ran in another place, the skipped code may be meant for another case.
    # A helper that sends for several callers says nothing about that.
    suspects = [pair for pair in blockers if not ran or pair[1] not in targets]
    faulty = [pair for pair in suspects if _shows_mistake(pair[0], cause, step)]
    if not 0 < len(blockers := faulty or blockers) <= _MAX_BRANCHES:
        return cause
    cause = with_sentence(cause, _describe_blockers(blockers, code, step))
    if len(blockers) > 1:
        return cause
    return _explain_blocker(cause, trace, flow, blockers[0][0], step, is_faulty=bool(faulty))


def _guarded_at(place: str, code: Instrumented) -> list[Statement]:
    """Return the statements under the `if` at `place`, which may store a whole entry at once."""
    guards = (s for s in code.statements if s.kind == "if" and s.covers(place))
    return [inner for guard in guards for inner in guard.walk() if inner.kind == "simple"]


def _find_sites(statement: Statement, step: MissingStep, calls: CallGraph) -> list[Statement]:
    """Return `statement`, unless it logs a result for the other role (replica or coordinator).

    If it is in a helper that gets the role as a parameter, return the helper's calls for this role.
    """
    arguments = statement.arguments_of(step.logger) if step.logger else []
    if len(arguments) < 2:
        return [statement]
    role, parameters = arguments[1], statement.body.parameters
    other_role = "true" if step.is_upon_request else "false"
    if role not in parameters:
        return [] if role == other_role else [statement]
    return [
        caller
        for caller in calls.callers[statement.function]
        if caller.arguments_of(statement.function)[parameters.index(role) :][:1] != [other_role]
    ]


def _without_disproved_reasons(cause: Cause, trace: Trace) -> Cause:
    called = tuple(f"{statement.function} is not called when" for statement in trace.counts)
    possible = [reason for reason in cause.reasons if not reason.startswith(called)]
    if len(possible) == 1 < len(cause.reasons):  # The last remaining reason is still unproven.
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
        if (count := conditions.find_reply_count(branch)) is not None:
            return count >= QUORUM
        # The replies were checked before, so a test of their fields should let them through.
        field = r"\bkey\b" if cause.id == defects.QUORUM_IGNORED.id else r"\b(?:key|success|ok)\b"
        drops_reply = branch.jump or len(branch.statement.children) == 1
        return bool(drops_reply) and any(re.search(field, e.test.text) for e in branch.evaluations)
    if not conditions.is_threshold(branch):
        return False
    if cause.id == defects.NOT_STORED.id:
        # The ignored heartbeat leads by two or more. With a smaller difference, it was misread.
        pairs = (tested.operands.values() for tested in branch.evaluations if tested.operands)
        return any(max(pair) - min(pair) > 1 for pair in pairs)
    if cause.id in _MISSING_REMOVALS:
        is_break = branch.jump is not None and branch.jump.code.startswith("break")
        return is_break or _has_tested_old_entry(branch)
    # A ring must be repaired at any time, and whenever its size changes.
    is_size = sum("size" in name.lower() for name in conditions.operand_ranges(branch)) > 1
    is_change = is_size and conditions.has_changing_operand(branch)
    return step.task == "ring" and (is_change or conditions.is_about_time(branch))


def _has_tested_old_entry(branch: Branch) -> bool:
    """Return whether the ages in a timeout's condition differ by more than live peers' ages do.

    If not, the failed peer's entry was skipped or kept fresh, and the condition was right.
    """
    compared = ([*tested.operands.values()] for tested in branch.evaluations if tested.operands)
    margins = [left - sum(right) for left, *right in compared]
    return bool(margins) and max(margins) - min(margins) > _MAX_LIVE_AGE_TICKS


def _describe_blockers(
    blockers: Sequence[tuple[Branch, Statement]], code: Instrumented, step: MissingStep
) -> str:
    first, last = step.ticks[0], step.ticks[-1]
    when = f"At tick {first}" if first == last else f"From tick {first} to {last}"
    (branch, target), *others = blockers
    return (
        f"{when}, the code at {target.place} does not run on peer {step.peer}"
        f"{' for this key' if step.key else ''}, because {describe(branch, code)}."
    ) + "".join(
        f" The code at {skipped.place} is also skipped, because {describe(other, code)}."
        for other, skipped in others
    )


def _explain_blocker(
    cause: Cause,
    trace: Trace,
    flow: ControlFlow,
    branch: Branch,
    step: MissingStep,
    *,
    is_faulty: bool,
) -> Cause:
    """Blame the only `branch` that skipped the step, unless other code explains its outcome."""
    guard, code, operands = branch.statement, trace.code, conditions.operand_ranges(branch)
    if branch.jump is None and guard.kind == "if":
        # A search for one entry rightly ends early, but a search for timeouts does not.
        if conditions.is_about_time(branch) and (
            explained := _explain_early_exit(cause, flow, code, guard, "around this condition")
        ):
            return explained
        earlier = flow.find_filter(guard)
        if earlier and conditions.operand_ranges(earlier).keys() & operands:
            sentence = f"This condition is not even tested when {describe(earlier, code)}."
            is_faulty = cause.id in _MISSING_REMOVALS and _has_tested_old_entry(earlier)
            return with_sentence(cause, sentence, earlier.statement if is_faulty else None)
        if not operands and (source := flow.find_assignment(guard)):
            sentence = f"The variable in this condition is set in {cite(source, code)}."
            if step.logger and not conditions.is_lookup(branch):
                cause = replace(cause, function=guard.function)
            return with_sentence(cause, sentence)
    if is_faulty:
        faulty = branch.jump if branch.jump and branch.jump.code.startswith("break") else guard
        return replace(cause, place=faulty.place, function=faulty.function, reasons=())
    tested = trace.evaluations[guard]
    if step.is_timeout and tested and tested[-1].tick < step.ticks[-1]:
        sentence = f"In these ticks, the condition is last tested at tick {tested[-1].tick}."
        return with_sentence(cause, f"{sentence} A timeout must be tested in every tick.")
    # Another function may reach the same counter through another variable.
    fields = [re.sub(r".*(?:\.|->)(?=\w+$)", "", name) for name in operands]
    counting = [
        statement
        for statement in trace.counts
        if re.search(r"\+[+=]", statement.code) and any(name in statement.code for name in fields)
    ]
    if conditions.is_lookup(branch):  # Any function could have stored what the search misses.
        cause = replace(cause, function="")
    elif cause.function or step.logger:
        updaters = {s.function for s in counting} if cause.link == "counted" else {guard.function}
        cause = replace(cause, function=guard.function if updaters == {guard.function} else "")
    return _explain_copy(cause, code, counting) or with_sentence(
        cause, "This condition itself may be correct, and other code may be wrong or missing."
    )


def _explain_early_exit(
    cause: Cause, flow: ControlFlow, code: Instrumented, inside: Statement, which: str
) -> Cause | None:
    if (branch := flow.find_early_exit(inside)) is None:
        return None
    sentence = f"The loop {which} ends early: {describe(branch, code)}."
    return with_sentence(replace(cause, reasons=()), sentence, branch.jump)


def _explain_copy(cause: Cause, code: Instrumented, changes: Sequence[Statement]) -> Cause | None:
    for change in changes:
        if declaration := find_lost_copy(change):
            sentence = (
                f"{cite(change, code)} changes only a copy, because {cite(declaration, code)} "
                "declares no reference (`&`)."
            )
            return with_sentence(replace(cause, reasons=()), sentence, declaration)
    return None


def _explain_uncalled(
    cause: Cause,
    code: Instrumented,
    calls: CallGraph,
    step: MissingStep,
    matching: Sequence[Statement],
) -> Cause | None:
    """Report the only function that leads to a `matching` statement but has no caller, if any."""
    with_step = {statement.function for statement in matching}
    uncalled = [
        body
        for body in code.statements
        if body.parent is None and not calls.callers[body.function]
        if not _CALLED_BY_DRIVER.fullmatch(body.function)
        if with_step & calls.reachable_from(body.function)
    ]
    if len(uncalled) != 1:
        return None
    [body] = uncalled
    sentence = f"{body.function} ({body.place}) {step.does}, but nothing calls it."
    function = "" if cause.function == body.function else cause.function
    return with_sentence(replace(cause, reasons=(), function=function), sentence)


def _find_relevant_blockers(
    flow: ControlFlow,
    calls: CallGraph,
    live: LiveRun,
    step: MissingStep,
    targets: Sequence[Statement],
    functions: set[str],
) -> Iterator[tuple[Statement, tuple[Branch, Statement]]]:
    """Find the C++ conditions and jumps that kept the statements in `targets` from running.

    Each item is `(branch.statement, (branch, skipped statement))`, so that `dict()` removes
    duplicates. Conditions that just select the handler for a message are left out.
    """
    for target in targets:
        found = [] if flow.has_run(target) else [*flow.find_blockers(target, functions)]
        relevant = [
            (branch, target) for branch in found if not conditions.is_dispatch(branch, live)
        ]
        if step.has_shared_helper and not relevant:
            # The line is in a helper that served another purpose, so look at its other callers.
            callers = (c for c in calls.callers[target.function] if c.function in functions)
            relevant = [
                (branch, caller)
                for caller in callers
                if not flow.has_run(caller)
                for branch in flow.find_blockers(caller, functions)
                if not conditions.is_dispatch(branch, live)
            ]
        for branch, skipped in relevant:
            yield branch.statement, (branch, skipped)
