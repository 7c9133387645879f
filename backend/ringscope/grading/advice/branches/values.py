"""Follow a value in a traced run back to the C++ statement that computed it.

A logging helper only writes the result that it is given. To find the code that chose the result,
the search goes from a parameter to the caller's argument, from a variable to its last assignment,
and from a call to the `return` that ran.
"""

import re
from typing import NamedTuple

from ringscope.grading.advice.branches.trace import Trace
from ringscope.peers.cpp.statements import Statement

_MAX_STEPS = 8
_VARIABLE = re.compile(r"\w+(?:(?:\.|->)\w+)*")


class Origin(NamedTuple):
    """The statement from which a value comes.

    Attributes:
        step: The index of the statement's execution in `Trace.order`.
        expression: The code of the value. It is empty for a declaration without a value.
    """

    step: int
    statement: Statement
    expression: str

    @property
    def is_literal(self) -> bool:
        """Whether the value is fixed. A quoted text counts too, since it is masked with zeros."""
        return bool(re.fullmatch(r"true|false|\d+", self.expression))

    @property
    def is_initial(self) -> bool:
        """Whether the value is only the default with which a variable is declared."""
        is_declared = re.match(r"(?:bool|int|auto|(?:std::)?string)\b", self.statement.code)
        return bool(is_declared) and (self.is_literal or not self.expression)


def trace_value(trace: Trace, step: int, expression: str) -> Origin:
    """Return the earliest known source of `expression`, as evaluated at `trace.order[step]`."""
    origin = Origin(step, trace.order[step][1], expression)
    for _ in range(_MAX_STEPS):
        if origin.is_literal:
            break
        follow = _find_assigned if _VARIABLE.fullmatch(origin.expression) else _find_returned
        if (earlier := follow(trace, origin)) is None:
            break
        origin = earlier
    return origin


def _find_assigned(trace: Trace, use: Origin) -> Origin | None:
    name = re.escape(use.expression)
    body = use.statement.body
    for step in trace.earlier_steps(use.step):
        statement = trace.order[step][1]
        if statement.kind != "simple":
            continue
        if found := re.search(rf"(?<![\w.>]){name}\s*=(?!=)(.*);", statement.code, re.DOTALL):
            return Origin(step, statement, found[1].strip())
        if re.fullmatch(rf"(?:bool|int|(?:std::)?string)\s+{name}\s*;", statement.code):
            return Origin(step, statement, "")
        if _may_change(statement, use.expression, trace):
            return None
    if (call := trace.find_call(use.step)) is None:
        return None
    caller = trace.order[call][1]
    passed = dict(zip(body.parameters, caller.arguments_of(body.function), strict=False))
    return Origin(call, caller, passed[use.expression]) if use.expression in passed else None


def _may_change(statement: Statement, variable: str, trace: Trace) -> bool:
    """Return whether `statement` may change `variable` in another way than by assigning it."""
    name = re.escape(variable)
    if re.search(rf"(?:&|\+\+|--|>>)\s*{name}\b|\b{name}\s*(?:[-+|&]=|\+\+|--|\.)", statement.code):
        return True
    # The variable may be a reference parameter, if the called function assigns that parameter.
    return any(
        re.search(rf"(?<![\w.>]){parameter}\s*=(?!=)", inner.code)
        for body in trace.code.statements
        if body.parameters and body.function in statement.code
        for parameter, passed in zip(
            body.parameters, statement.arguments_of(body.function), strict=False
        )
        if passed == variable
        for inner in body.walk()
    )


def _find_returned(trace: Trace, use: Origin) -> Origin | None:
    call = re.fullmatch(r"(?:\w+(?:\.|->))*(\w+)\s*\((?:[^()]|\([^()]*\))*\)", use.expression)
    if call is None:
        return None
    for step in range(use.step + 1, len(trace.order)):
        statement = trace.order[step][1]
        if statement.body is use.statement.body:
            break
        returned = re.fullmatch(r"return\b(.*);", statement.code, re.DOTALL)
        if returned and statement.function == call[1]:
            is_this_call = trace.find_call(step) == use.step
            return Origin(step, statement, returned[1].strip()) if is_this_call else None
    return None


def find_lost_copy(change: Statement) -> Statement | None:
    """Return the declaration of the variable that `change` modifies, if it is only a copy.

    An example is `for (auto entry : list)`. Returns None if the variable is passed on or assigned
    to something, because that may store the copy.
    """
    if not (variable := re.match(r"(?:\+\+)?(\w+)\.", change.code)):
        return None
    name = variable[1]
    element = r"(?::(?!:)|=\s*\*|=[^;]*(?:\]|\bat\(.*\)|second)\s*;)"
    declares = re.compile(rf"(?:for\s*\(\s*)?\w+\s+{name}\s*{element}").match
    later = (other for other in change.body.walk() if other.span.start > change.span.start)
    if any(re.search(rf"(?:[=(,&]|return)\s*{name}\s*[;,)]", other.code) for other in later):
        return None
    return next((earlier for earlier in change.predecessors() if declares(earlier.code)), None)
