"""Check whether the line at which a student's C++ crashes is also the line to change."""

import re

from msgspec.structs import replace

from ringscope.course.report import Cause
from ringscope.grader.causes import defects
from ringscope.grader.causes._crash_notes import HOW_TO_ERASE
from ringscope.grader.causes.live_run import LiveRun
from ringscope.grader.logs.records import RemovedRecord
from ringscope.nodes.cpp.lines import ADVANCES_INVALID_ITERATOR
from ringscope.nodes.cpp.statements import Statement, parse_functions

_UNSIGNED_COUNTDOWN = re.compile(
    r"for\s*\(\s*(?:unsigned|(?:std::)?size_t|uint\d+_t)\b[\w\s]*?(\w+)\s*=[^;]*;\s*\1\s*>=\s*0\s*;"
)


def with_crash_site(crash: Cause, live: LiveRun) -> Cause:
    """Return `crash` with the line to change if the code shows it, or else with its function.

    A program usually stops at correct code, because of a value that was computed elsewhere.
    """
    function = live.function_at(crash.place).name
    if ADVANCES_INVALID_ITERATOR in crash.finding:
        return _erased_in_loop(crash, function)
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
    for loop in (crashed[-1], *crashed[-1].ancestors()):
        if counter := _UNSIGNED_COUNTDOWN.match(loop.code):
            finding = (
                f"{crash.finding} The counter of the loop at {loop.place} is unsigned, so "
                f"`{counter[1]} >= 0` is always true."
            )
            return replace(in_function, finding=finding, place=loop.place)
    if _only_uses_arguments(crashed[0]):
        return replace(in_function, function="")
    return replace(in_function, finding=crash.finding + _describe_removal(crash, live, function))


def _erased_in_loop(crash: Cause, function: str) -> Cause:
    """Explain a crash in the `++` of an iterator. Only a memory checker finds the `erase`."""
    finding = f"{crash.finding} The loop has probably erased the current element. {HOW_TO_ERASE}"
    return defects.ERASED_IN_LOOP.cause(
        finding,
        place=crash.place,
        function=function,
        tick=crash.tick,
        peer=crash.peer,
        kind="crash",
    )


def _describe_removal(crash: Cause, live: LiveRun, function: str) -> str:
    """Return a hint if `function` has just logged a removal, and so may have erased an entry."""
    for removal in live.log.records.of(RemovedRecord):
        if (removal.peer, removal.tick) != (crash.peer, crash.tick):
            continue
        place = live.logger(removal)
        if place and live.function_at(place).name == function:
            return (
                f" In the same tick, the peer logs a removal at {place}. If a loop erases the "
                "entry there, check that the loop does not go past the end of the shorter list."
            )
    return ""


def _only_uses_arguments(crashed: Statement) -> bool:
    """Return whether a function crashes on its first statement, which follows a given pointer."""
    body = crashed.body
    follows_pointer = any(re.search(rf"\b{name}\s*->", crashed.code) for name in body.parameters)
    return follows_pointer and crashed is body.children[0]
