"""Check whether the line at which a student's C++ crashes is also the line to change."""

import re

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.crash_notes import HOW_TO_ERASE
from ringscope.grading.advice.live_run import LiveRun
from ringscope.grading.dbg_log.records import RemovedRecord, ResultRecord
from ringscope.peers.cpp.lines import ADVANCES_INVALID_ITERATOR
from ringscope.peers.cpp.statements import Statement, parse_functions
from ringscope.support.phrasing import join_words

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
    text = live.modules.get(file, "")
    statements = [statement for body in parse_functions(file, text) for statement in body.walk()]
    if any(line.location == crash.place for line in live.lines_with(r"^\s*\}\s*$")):
        # A destructor crashes here, unless the function has ended without its `return`.
        if any(warning.startswith(f"{crash.place}:") for warning in live.code.warnings()):
            return crash
        return in_function
    crashed = [
        statement
        for statement in statements
        if statement.covers(crash.place) and statement.kind != "block"
    ]
    if not crashed:
        return in_function
    for loop in (crashed[-1], *crashed[-1].ancestors()):
        if counter := _UNSIGNED_COUNTDOWN.match(loop.code):
            finding = (
                f"{crash.finding} The counter of the loop at {loop.location} is unsigned, so "
                f"`{counter[1]} >= 0` is always true."
            )
            return replace(in_function, finding=finding, place=loop.location)
    if _only_uses_arguments(crashed[0]):
        return replace(in_function, function="")
    return replace(in_function, finding=crash.finding + _suspect_erasure(crash, live, crashed[-1]))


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


def _suspect_erasure(crash: Cause, live: LiveRun, crashed: Statement) -> str:
    """Return a hint if the loop around `crashed` may just have erased an element, or else "".

    The stack does not show this if `++it` has returned garbage, and the crash comes at its use.
    """
    # Loops erase an entry when they log its end, so such a log line is evidence that `erase` ran.
    endings = *live.log.records.of(RemovedRecord), *live.log.records.of(ResultRecord)
    has_logged = any((line.peer, line.tick) == (crash.peer, crash.tick) for line in endings)
    if not (has_logged and "invalid pointer" in crash.finding):
        return ""
    for loop in (crashed, *crashed.ancestors()):
        if loop.kind != "loop":
            continue
        if locations := [
            statement.location for statement in loop.walk() if "erase" in statement.code
        ]:
            return (
                f" Perhaps the loop uses an iterator that the `erase` at "
                f"{join_words(locations, 3, last='or')} has made invalid. If so, continue with the "
                "iterator that `erase` returns."
            )
    return ""


def _only_uses_arguments(crashed: Statement) -> bool:
    """Return whether a function crashes on its first statement, which follows a given pointer."""
    body = crashed.body
    follows_pointer = any(re.search(rf"\b{name}\s*->", crashed.code) for name in body.parameters)
    return follows_pointer and crashed is body.children[0]
