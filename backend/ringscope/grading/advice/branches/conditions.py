"""Classify and describe the conditions in a traced run of a student's C++."""

import re
from collections import defaultdict
from textwrap import shorten
from typing import cast

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice.branches.control import Branch
from ringscope.grading.advice.live_run import LiveRun
from ringscope.peers.cpp.code import CppCode
from ringscope.peers.cpp.statements import Span, Statement
from ringscope.peers.cpp.tracing import Instrumented
from ringscope.support.phrasing import join_words
from ringscope.support.private_code import quote_code

#: The number of equal replies that decide an operation in the course's tests.
QUORUM = 2
_MAX_VALUES = 3
_MAX_QUOTED_CHARACTERS = 160
_TIME = re.compile(r"(?i)time|tick|expir|elapsed|deadline|ttl|tfail|tremove|\b(?:age|now)\b")
_THRESHOLD = re.compile(r"(?<![<>-])[<>](?![<>])|[=!]=\s*(?:[1-9]\d*|[A-Z_]{3,})\s*$")
_LOOKUP = re.compile(r"[.>]\s*(?:c?end|count|find)\s*\(|\b(?:NULL|nullptr)\b")
_LIMIT = re.compile(r"[^a-z]*|(?i:[\w>-]*quorum(?:_?size)?)")


def is_dispatch(branch: Branch, live: LiveRun) -> bool:
    """Return whether `branch` only selects the handler for a kind of message."""
    kinds = {name for names in cast(CppCode, live.code).names for name in names.values()}
    is_about_kind = all(kinds.intersection(re.findall(r"\w+", test)) for test in _tests(branch))
    return branch.statement.kind == "switch" or (is_about_kind and branch.statement.kind == "if")


def is_lookup(branch: Branch) -> bool:
    """Return whether `branch` only tests whether a search has found something."""
    return all(map(_LOOKUP.search, _tests(branch)))


def is_threshold(branch: Branch) -> bool:
    """Return whether `branch` seems to compare a number with a limit, rather than two ids."""
    tests = (tested.test.text for tested in branch.evaluations if tested.operands)
    return any(map(_THRESHOLD.search, tests)) and not is_lookup(branch)


def is_about_time(branch: Branch) -> bool:
    """Return whether the names in the condition suggest that it tests a timeout."""
    return any(map(_TIME.search, _tests(branch)))


def has_changing_operand(branch: Branch) -> bool:
    """Return whether the condition was tested with different numbers."""
    return any(low < high for low, high in operand_ranges(branch).values())


def find_reply_count(branch: Branch) -> float | None:
    """Return the highest count that `branch` compares with a limit, or None if it compares none.

    A comparison of two variables is ignored, because either of them could be the limit.
    """
    counts: list[float] = []
    for tested in branch.evaluations:
        text = tested.test.text
        values = [value for name, value in tested.operands.items() if not _LIMIT.fullmatch(name)]
        is_other = _TIME.search(text) or _LOOKUP.search(text) or re.search("(?i)type|id\\b", text)
        if len(values) == 1 and _THRESHOLD.search(text) and not is_other:
            counts += values
    return max(counts, default=None)


def operand_ranges(branch: Branch) -> dict[str, tuple[float, float]]:
    """Return the lowest and the highest value of each operand, by its source text."""
    seen: dict[str, list[float]] = defaultdict(list)
    for tested in branch.evaluations:
        for text, value in tested.operands.items():
            seen[text].append(value)
    return {text: (min(values), max(values)) for text, values in seen.items()}


def _tests(branch: Branch) -> list[str]:
    return [tested.test.text for tested in branch.evaluations] or [branch.statement.code]


def with_sentence(cause: Cause, sentence: str, faulty: Statement | None = None) -> Cause:
    """Add `sentence` to the advice, and put the `faulty` statement, if any, in its heading."""
    cause = replace(cause, finding=f"{cause.finding} {sentence}")
    return replace(cause, place=faulty.location, function=faulty.function) if faulty else cause


def cite(statement: Statement, code: Instrumented) -> str:
    """Return the quoted text of `statement`, without nested statements, and its location."""
    start = statement.span.start
    text = code.text_of(statement, Span(start, start + len(statement.code)))
    return f"{quote(text)} ({statement.location})"


def describe(branch: Branch, code: Instrumented) -> str:
    """Return a clause such as "`n < 2` (MP2Node.cpp:74) is true, with `n` = 1"."""
    statement = branch.statement
    jump = branch.jump
    if jump is None:
        if statement.kind == "loop":
            return f"the loop {cite(statement, code)} runs zero times{_describe_values(branch)}"
        return _describe_condition(branch, code)
    keyword = re.split(r"\W", jump.code)[0]
    taken = f"the `{keyword}` at {jump.location} is executed"
    return taken if jump is statement else f"{_describe_condition(branch, code)}, so {taken}"


def _describe_condition(branch: Branch, code: Instrumented) -> str:
    statement = branch.statement
    text = code.text_of(statement, statement.condition) if statement.condition else statement.code
    outcome = "true" if branch.outcome else "false"
    return f"{quote(text)} ({statement.location}) is {outcome}{_describe_values(branch)}"


def _describe_values(branch: Branch) -> str:
    described = []
    for text, (low, high) in list(operand_ranges(branch).items())[-_MAX_VALUES:]:
        if low == high:
            described.append(f"{quote(text)} = {low:.15g}")
        else:
            described.append(f"{quote(text)} ranging from {low:.15g} to {high:.15g}")
    return f", with {join_words(described)}" if described else ""


def quote(text: str) -> str:
    """Return C++ code in backticks, shortened for use in a sentence."""
    return quote_code(shorten(text, _MAX_QUOTED_CHARACTERS, placeholder=" …"))
