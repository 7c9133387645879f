"""Extend the advice for a student with the C++ condition or jump that explains a defect.

The advice reports what the code did in a traced run. The student has to decide whether the
condition itself is wrong, or only gets wrong values.
"""

import re
from collections import defaultdict
from collections.abc import Iterator, Sequence
from textwrap import shorten
from typing import cast

from msgspec.structs import replace

from ringscope.course.report import Cause
from ringscope.grader.causes import defects
from ringscope.grader.causes.branches.control import Branch, ControlFlow
from ringscope.grader.causes.branches.questions import MissingStep, WrongStep, find_question
from ringscope.grader.causes.branches.trace import CallGraph, instrument, record_trace
from ringscope.grader.causes.live_run import LiveRun
from ringscope.nodes.cpp.code import CppCode
from ringscope.nodes.cpp.statements import Span, Statement
from ringscope.nodes.cpp.tracing import Instrumented
from ringscope.phrasing import blank_unprintable, join_words

#: If more branches than this could be responsible, none is named, since that would not help.
_MAX_BRANCHES = 2
_MAX_VALUES = 3
_MAX_QUOTED_CHARACTERS = 160
_TIME = re.compile("time|tick|expir|elapsed|deadline", re.IGNORECASE)
_THRESHOLD = re.compile(r"(?<![<>-])[<>](?![<>])|[=!]=\s*(?:[1-9]\d*|[A-Z_]{3,})\s*$")
#: Defects in which a step is repeated. Their condition is often right and some later code is
#: missing, so the cause keeps its location.
_REPETITIONS = defects.COMES_BACK.id, defects.LOGGED_TWICE.id, defects.REPEATED_RESULTS.id
_CALLED_BY_DRIVER = re.compile(
    "MP[12]Node|nodeStart|nodeLoop|recvLoop|finishUpThisNode|updateRing|checkMessages|client[A-Z].*"
)


def with_branch(cause: Cause, live: LiveRun) -> Cause:
    """Return `cause` extended by the C++ condition or jump that explains it, if one is found.

    This compiles the student's files once more and repeats the run, which takes some seconds.
    """
    question = find_question(cause, live)
    if question is None or not cause.place or not live.is_plain:
        return cause
    code = instrument(live, cause.place.rpartition(":")[0])
    if isinstance(question, WrongStep):
        return _explain_wrong_step(cause, live, code, question)
    return _explain_missing_step(cause, live, code, question)


def _explain_wrong_step(cause: Cause, live: LiveRun, code: Instrumented, step: WrongStep) -> Cause:
    at_place = [s for s in code.statements if s.place == step.place and s.kind != "block"]
    trace = record_trace(live, code, step.peer, step.ticks) if at_place else None
    if trace is None:
        return cause
    flow = ControlFlow(trace, CallGraph(code.statements))
    ran = [statement for statement in at_place if trace.counts[statement]]
    enablers = flow.find_enablers(ran[-1]) if ran else ()
    branch = next((b for b in enablers if _is_threshold(b) and not _is_dispatch(b, live)), None)
    if branch is None:
        return cause
    sentence = (
        f"In that tick, the code at {step.place} runs because {_describe_condition(branch, code)}."
    )
    # Once the student sees both the age and the limit, it is clear which of the two is wrong.
    is_settled = cause.id == defects.TOO_SOON.id and len(_operand_ranges(branch)) > 1
    return replace(
        cause,
        finding=f"{cause.finding} {sentence}",
        place=cause.place if cause.id in _REPETITIONS else branch.statement.place,
        reasons=() if is_settled else cause.reasons,
    )


def _explain_missing_step(
    cause: Cause, live: LiveRun, code: Instrumented, step: MissingStep
) -> Cause:
    calls = CallGraph(code.statements)
    root = live.function(step.task).name if step.task else None
    functions = calls.reachable_from(root) if root else {s.function for s in code.statements}
    reachable = (statement for statement in code.statements if statement.function in functions)
    targets = [statement for statement in reachable if re.search(step.pattern, statement.code)]
    if not targets:
        return _explain_uncalled(cause, code, calls, step)
    trace = record_trace(live, code, step.peer, step.ticks, only_messages=step.is_upon_request)
    if trace is None:
        return cause
    called = tuple(f"{statement.function} is not called" for statement in trace.counts)
    possible = [reason for reason in cause.reasons if not reason.startswith(called)]
    if len(possible) == 1 < len(cause.reasons):  # The last remaining reason is still unproven.
        cause = replace(cause, finding=f"{cause.finding} Perhaps {possible.pop()}.")
    cause = replace(cause, reasons=possible)

    flow = ControlFlow(trace, calls)
    if root:  # A branch further up may have skipped the whole task.
        functions |= calls.leading_to(root)
    found = dict(_find_relevant_blockers(flow, calls, live, step, targets, functions))
    fitting = [found[s] for s in found if bool(_TIME.search(s.code)) == step.is_timeout]
    blockers = fitting or [*found.values()]
    if not 0 < len(blockers) <= _MAX_BRANCHES:
        return cause

    first, last = step.ticks[0], step.ticks[-1]
    when = f"At tick {first}" if first == last else f"From tick {first} to {last}"
    (branch, target), *others = blockers
    sentences = [
        f"{cause.finding} {when}, the code at {target.place} does not run on peer {step.peer}, "
        f"because {_describe(branch, code)}.",
        *(
            f"The code at {skipped.place} is also skipped, because {_describe(other, code)}."
            for other, skipped in others
        ),
    ]
    place = (branch.jump or branch.statement).place
    if others:
        return replace(cause, finding=" ".join(sentences), place=place)
    is_settled = _shows_mistake(branch)
    if branch.jump is None and branch.statement.kind == "if":
        guard = branch.statement
        if early_exit := flow.find_early_exit(guard):
            sentences.append(
                f"The loop around this condition ends early: {_describe(early_exit, code)}."
            )
            place, is_settled = (early_exit.jump or guard).place, True
        elif (filtered := flow.find_filter(guard)) and _operand_ranges(
            filtered
        ).keys() & _operand_ranges(branch):
            sentences.append(f"This condition is not even tested when {_describe(filtered, code)}.")
        elif not _operand_ranges(branch) and (source := flow.find_assignment(guard)):
            sentences.append(
                "The variable in this condition is set in "
                f"{_quote(code.text_of(source, source.span))}."
            )
            place = source.place
    is_settled = is_settled and not any(trace.counts[statement] for statement in targets)
    reasons = () if is_settled else cause.reasons
    return replace(cause, finding=" ".join(sentences), place=place, reasons=reasons)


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
        relevant = [(branch, target) for branch in found if not _is_dispatch(branch, live)]
        if step.has_shared_helper and not relevant:
            # The line is in a helper that served another purpose, so look at its other callers.
            callers = (c for c in calls.callers[target.function] if c.function in functions)
            relevant = [
                (branch, caller)
                for caller in callers
                if not flow.has_run(caller)
                for branch in flow.find_blockers(caller, functions)
                if not _is_dispatch(branch, live)
            ]
        for branch, skipped in relevant:
            yield branch.statement, (branch, skipped)


def _explain_uncalled(
    cause: Cause, code: Instrumented, calls: CallGraph, step: MissingStep
) -> Cause:
    """Add "this function does the missing `step`, but nothing calls it" to the diagnosis `cause`.

    `cause` is returned unchanged unless the student's code has exactly one such function.
    """
    with_step = {s.function for s in code.statements if re.search(step.pattern, s.code)}
    uncalled = [
        body
        for body in code.statements
        if body.parent is None and not calls.callers[body.function]
        if not _CALLED_BY_DRIVER.fullmatch(body.function)
        if with_step & calls.reachable_from(body.function)
    ]
    if len(uncalled) != 1:
        return cause
    [body] = uncalled
    sentence = f"{body.function} ({body.place}) {step.does}, but nothing calls it."
    return replace(cause, finding=f"{cause.finding} {sentence}", reasons=())


def _is_dispatch(branch: Branch, live: LiveRun) -> bool:
    """Return whether `branch` only selects the handler for a kind of message."""
    kinds = {name for names in cast(CppCode, live.code).names for name in names.values()}
    tests = [tested.test.text for tested in branch.evaluations] or [branch.statement.code]
    is_about_kind = all(kinds.intersection(re.findall(r"\w+", test)) for test in tests)
    return branch.statement.kind == "switch" or (is_about_kind and branch.statement.kind == "if")


def _is_threshold(branch: Branch) -> bool:
    """Return whether `branch` seems to compare a number with a limit, rather than two ids."""
    tests = (tested.test.text for tested in branch.evaluations if tested.operands)
    return any(map(_THRESHOLD.search, tests))


def _shows_mistake(branch: Branch) -> bool:
    """Guess whether the student's mistake is in the condition `branch`, and not in other code.

    The guess is yes if the condition leads to a `break`, `continue` or `return`, or if one of its
    operands changes during the run. If none changes, the mistake may be a missing update elsewhere.
    """
    return branch.jump is not None or any(
        low < high for low, high in _operand_ranges(branch).values()
    )


def _operand_ranges(branch: Branch) -> dict[str, tuple[float, float]]:
    seen: dict[str, list[float]] = defaultdict(list)
    for tested in branch.evaluations:
        for text, value in tested.operands.items():
            seen[text].append(value)
    return {text: (min(values), max(values)) for text, values in seen.items()}


def _describe(branch: Branch, code: Instrumented) -> str:
    statement, jump = branch.statement, branch.jump
    if jump is None:
        if statement.kind == "loop":
            start = statement.span.start
            head = _quote(code.text_of(statement, Span(start, start + len(statement.code))))
            return f"the loop {head} ({statement.place}) runs zero times{_describe_values(branch)}"
        return _describe_condition(branch, code)
    keyword = re.split(r"\W", jump.code)[0]
    taken = f"the `{keyword}` at {jump.place} is executed"
    return taken if jump is statement else f"{_describe_condition(branch, code)}, so {taken}"


def _describe_condition(branch: Branch, code: Instrumented) -> str:
    statement = branch.statement
    text = code.text_of(statement, statement.condition) if statement.condition else statement.code
    outcome = "true" if branch.outcome else "false"
    return f"{_quote(text)} ({statement.place}) is {outcome}{_describe_values(branch)}"


def _describe_values(branch: Branch) -> str:
    described = [
        f"{_quote(text)} = {low:.15g}"
        if low == high
        else f"{_quote(text)} ranging from {low:.15g} to {high:.15g}"
        for text, (low, high) in [*_operand_ranges(branch).items()][-_MAX_VALUES:]
    ]
    return f", with {join_words(described)}" if described else ""


def _quote(text: str) -> str:
    return f"`{blank_unprintable(shorten(text, _MAX_QUOTED_CHARACTERS, placeholder=' …'))}`"
