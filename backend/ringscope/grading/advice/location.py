"""Decide what the heading of a piece of advice names: a line, a function, or nothing.

A student starts to edit where the heading points. But the line at which a problem shows is usually
correct code. So a heading gets a line only from a detector that has seen a wrong argument there, or
later from the `branches` package. Any other line is only mentioned in the text.
"""

from msgspec.structs import replace

from ringscope.checking.course.report import Cause
from ringscope.grading.advice import defects
from ringscope.grading.advice.live_run import Function, LiveRun

#: Defects whose mistake is often in another function than the one in which they show.
_FUNCTION_UNKNOWN = {
    defect.id
    for defect in (
        defects.AS_IF_SILENT, defects.COMES_BACK, defects.FEW_TARGETS, defects.NOT_EVERYWHERE,
        defects.NOT_REMOVED, defects.REMOVED_LATE, defects.STRANGER, defects.NO_MEMBERS,
        defects.KEY_MISSING, defects.COPY_ERASED, defects.COPY_NOT_KEPT, defects.COPIES_LOGGED,
        defects.REPEATED_REPLIES, defects.SHARED_NUMBER, defects.WRONG_KIND, defects.WRONG_KEY,
        defects.WRONG_VALUE, defects.NOT_CARRIED, defects.LEFT_OUT, defects.REFUSED,
        defects.WRONG_JOINED, defects.WRONG_REMOVED, defects.NO_HEARTBEATS,
    )
}  # fmt: skip
#: Defects that often show in a logging helper. Only a trace shows which function chose the result.
_WRONG_RESULTS = defects.FALSE_FAIL.id, defects.FALSE_SUCCESS.id, defects.REPEATED_RESULTS.id
_ADDS_MEMBER = r"(?i)(?:list|members|table)\w*(?:\.|->)(?:push_back|emplace|insert)"
_MERGES_HEARTBEAT = r"(?i)\bset_?heartbeat\b|heartbeat(?:\(\))?\s*[=<>]"
#: By defect, a pattern for the C++ next to which the mistake is, in a message handler or a helper.
_NEARBY_CODE = {
    defects.JOIN_UNLOGGED.id: _ADDS_MEMBER,
    defects.MEMBER_NOT_STORED.id: _ADDS_MEMBER,
    defects.OVERWRITTEN.id: _ADDS_MEMBER,
    defects.LISTED_TWICE.id: _ADDS_MEMBER,
    defects.WRONG_HEARTBEAT.id: _MERGES_HEARTBEAT,
    defects.NOT_STORED.id: _MERGES_HEARTBEAT,
    defects.OLD_TIMESTAMP.id: _MERGES_HEARTBEAT,
    defects.KEPT_FRESH.id: _MERGES_HEARTBEAT,
    defects.REMOVAL_UNLOGGED.id: r"[.>]\s*(?:erase|pop_back)\b",
    defects.BACKLOG.id: r"\bmp1q\b",
    defects.LATE_REPLIES.id: r"\bmp2q\b",
}
#: A handler that leaves all such statements to its helpers only dispatches messages.
_HANDLES_MESSAGE = r"[.>]\s*log(?:Node|Create|Read|Update|Delete)|\binGroup\s*=(?!=)"


def with_location(cause: Cause, live: LiveRun) -> Cause:
    """Return `cause` with its function if that is known, and a sentence about the related code."""
    if not cause.shows_at:
        return _with_origin_of_log_line(cause, live)
    function = live.function_at(cause.place or cause.shows_at)
    if cause.place:
        return replace(cause, function=function.name)
    is_new = cause.shows_at != function.location and cause.shows_at not in cause.finding
    sentence = describe_related_code(cause, live) if is_new else ""
    name = _choose_function(cause, live, function)
    return replace(cause, finding=cause.finding + sentence, function=name)


def _choose_function(cause: Cause, live: LiveRun, shown: Function) -> str:
    """Return the function to change for a defect that shows in `shown`, or "" if it is unknown."""
    if cause.id in _FUNCTION_UNKNOWN:
        return ""
    if not live.names.is_cpp or cause.kind == "start":
        return shown.name
    is_handler = shown.name in (live.function("receive").name, live.function("serve").name)
    if cause.shows_at != shown.location:
        may_only_log = cause.link == "counted" or cause.id in _WRONG_RESULTS
        return "" if may_only_log and not is_handler else shown.name
    # The detector knows only the entry point, which may leave the work to other functions.
    if cause.id in _NEARBY_CODE:
        names = live.functions_with(_NEARBY_CODE[cause.id], shown)
        return names.pop() if len(names) == 1 else ""
    workers = live.functions_with(_HANDLES_MESSAGE, shown) if is_handler else set()
    return "" if workers and shown.name not in workers else shown.name


def describe_related_code(cause: Cause, live: LiveRun) -> str:
    """Return the sentence about `cause.shows_at` that ends a finding, with a leading space."""
    caller = live.caller(cause.shows_at) if cause.link in ("sent", "answered") else ""
    called = f", and is called from {caller}" if caller else ""
    return f" The related code is at {cause.shows_at}{called}."


def _with_origin_of_log_line(cause: Cause, live: LiveRun) -> Cause:
    origin, sentence = live.origin(cause.line) if cause.line else ("", "")
    shows_at = origin
    if not origin and cause.task:
        shows_at = live.function(cause.task).location
    return replace(
        cause,
        finding=f"{cause.finding} {sentence}".strip(),
        place=origin if cause.id == defects.DEBUG_OUTPUT.id else "",
        shows_at=shows_at,
    )
