"""Check whether the line at which a student's C++ crashes is also the line to change."""

import re

from msgspec.structs import replace

from ringscope.course.report import Cause
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.logs.records import RemovedRecord, ResultRecord
from ringscope.nodes.cpp.statements import Statement, parse_functions

_UNSIGNED_COUNTDOWN = re.compile(
    r"for\s*\(\s*(?:unsigned|(?:std::)?size_t|uint\d+_t)\b[\w\s]*?(\w+)\s*=[^;]*;\s*\1\s*>=\s*0\s*;"
)


def with_crash_site(crash: Cause, live: LiveRun) -> Cause:
    """Return `crash` with the line to change if the code shows it, or else with its function.

    A program usually stops at correct code, because of a value that was computed elsewhere.
    """
    function = live.function_at(crash.place).name
    in_function = replace(crash, place="", shows_at=crash.place, function=function)
    file = crash.place.rpartition(":")[0]
    text = live.code.sources.modules.get(file, "") if live.code.sources else ""
    statements = [statement for body in parse_functions(file, text) for statement in body.walk()]
    if any(line.place == crash.place for line in live.lines_with(r"^\s*\}\s*$")):
        # A destructor crashes here, unless the function has ended without its `return`.
        if any(warning.startswith(f"{crash.place}:") for warning in live.code.warnings()):
            return crash
        return in_function
    if not (crashed := [s for s in statements if s.covers(crash.place) and s.kind != "block"]):
        return in_function
    # Loops erase an entry when they log its end, so such a log line is evidence that `erase` ran.
    endings = *live.log.records.of(RemovedRecord), *live.log.records.of(ResultRecord)
    has_erased = any((line.peer, line.tick) == (crash.peer, crash.tick) for line in endings)
    if has_erased and (erasure := _find_unsafe_erasure(crashed[-1])):
        finding = (
            f"{crash.finding} The `erase` at {erasure.place} makes the loop's iterator invalid. "
            "Continue with the iterator that `erase` returns."
        )
        return replace(crash, finding=finding, place=erasure.place, shows_at=crash.place)
    for loop in (crashed[-1], *crashed[-1].ancestors()):
        if counter := _UNSIGNED_COUNTDOWN.match(loop.code):
            finding = (
                f"{crash.finding} The counter of the loop at {loop.place} is unsigned, so "
                f"`{counter[1]} >= 0` is always true."
            )
            return replace(in_function, finding=finding, place=loop.place)
    return replace(in_function, function="") if _only_uses_arguments(crashed[0]) else in_function


def _find_unsafe_erasure(crashed: Statement) -> Statement | None:
    """Return an `erase(it);` after which the `for` loop around `crashed` increments `it`."""
    for loop in (crashed, *crashed.ancestors()):
        head = re.fullmatch(r"(?s)for.*\bend\s*\(\)\s*;[\s+]*(\w+)[\s+]*\)", loop.code)
        if head is None:
            continue
        for statement in loop.walk():
            siblings = (statement.parent or statement).children
            is_left = any(re.match(r"break|return", later.code) for later in siblings)
            if re.fullmatch(rf"[^=]*erase\s*\(\s*{head[1]}\s*\);", statement.code) and not is_left:
                return statement
    return None


def _only_uses_arguments(crashed: Statement) -> bool:
    """Return whether a function crashes on its first statement, which follows a given pointer."""
    body = crashed.body
    follows_pointer = any(re.search(rf"\b{name}\s*->", crashed.code) for name in body.parameters)
    return follows_pointer and crashed is body.children[0]
