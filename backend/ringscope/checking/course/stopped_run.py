"""Explain why a run was stopped for exceeding a limit on messages, log lines, time or memory.

`peers.python.runaway` enforces the limits. We build the explanation from the stop event alone,
because repeating the run to analyse it would be slow and might stop at another point.

The course does not have these limits. So a stopped run of C++ is undecided, and the runs with the
course's driver give the grade. The same holds for C++ that does not fit Ringscope's driver at all.
"""

from msgspec.structs import replace

from ringscope.checking.course.report import Cause, LostPoints, Section
from ringscope.events import NodeFailed, RunLimit

FLOOD = "flood"
#: Maps each limit to the id and the title of the defect.
_DEFECTS: dict[RunLimit, tuple[str, str]] = {
    "messages": (FLOOD, "Too many messages are sent"),
    "log": ("log-flood", "Too many lines are logged"),
    "time": ("too-slow", "The code takes too long"),
    "memory": ("too-much-memory", "The code takes too much memory"),
}
POINTS_SO_FAR = (
    "These are the points earned before the run was stopped. `ringscope grade-program` has higher "
    "limits, and gives the official points."
)
_COURSE_GOES_ON = "The course does not stop a run for this reason."
#: The id of the cause for C++ that Ringscope cannot simulate.
REFUSED = "not-simulated"
#: The `detector` of a crash that is only a call of C++ which has not returned in time.
CALL_TIMER = "call-timer"


def cause_of_stop(stop: NodeFailed, *, is_cpp: bool = False) -> Cause:
    """Return the defect to report for a run that was stopped because it exceeded a limit."""
    location = f"{stop.file}:{stop.line}" if stop.line else ""
    if stop.limit is None:
        return Cause(
            "A call does not return in time", stop.text, kind="crash", place=location,
            tick=stop.tick, peer=stop.peer, id="crashes", detector=CALL_TIMER,
        )  # fmt: skip
    name, title = _DEFECTS[stop.limit]
    finding = f"{stop.text} {_COURSE_GOES_ON if is_cpp else POINTS_SO_FAR}"
    # The line that was sampled most often is not the reason why it runs so often.
    code_location = "" if stop.limit == "time" else location
    return Cause(
        title,
        finding,
        kind="stop",
        place=code_location,
        shows_at=location,
        tick=stop.tick,
        peer=stop.peer,
        id=name,
    )


def explain_stop(stop: NodeFailed, *, is_cpp: bool = False) -> LostPoints:
    """Return the explanation for a check that has not passed because the run exceeded a limit."""
    rule = "A run must stay within its limits."
    cause = cause_of_stop(stop, is_cpp=is_cpp)
    return LostPoints(rule, "a complete run", f"a stop at tick {stop.tick}", defects=(cause,))


def explain_refusal(reason: str) -> LostPoints:
    """Return the explanation for the missing run of code that Ringscope cannot simulate."""
    cause = Cause("Ringscope cannot simulate this code", reason, kind="stop", id=REFUSED)
    return LostPoints("The code must be run.", "a complete run", "no run", defects=(cause,))


def is_our_limit(cause: Cause | None) -> bool:
    """Return whether `cause` is only that Ringscope has stopped or refused a run."""
    if cause is None:
        return False
    ids = [REFUSED, *(name for name, _ in _DEFECTS.values())]
    return cause.id in ids or cause.detector == CALL_TIMER


def with_undecided_losses(section: Section) -> Section:
    """Return the `section` of an incomplete run, in which a lost check proves no mistake."""
    checks = []
    for check in section.checks:
        if not check.passed:
            reason = "Not decided, because Ringscope has no complete run."
            check = replace(check, passed=None, reason=reason, evidence=(), explanation=None)
        checks.append(check)
    return Section.of(checks)
