"""Explain why a run was stopped for exceeding a limit on messages, log lines, time or memory.

`nodes.runaway` enforces the limits. We build the explanation from the stop event alone, because
repeating the run to analyse it would be slow and might stop at another point.
"""

from ringscope.course.report import Cause, LostPoints
from ringscope.events import NodeFailed, RunLimit

#: Maps each limit to the id and the title of the defect.
_DEFECTS: dict[RunLimit | None, tuple[str, str]] = {
    "messages": ("flood", "Too many messages are sent"),
    "log": ("log-flood", "Too many lines are logged"),
    "time": ("too-slow", "The code takes too long"),
    "memory": ("too-much-memory", "The code takes too much memory"),
}
POINTS_SO_FAR = (
    "These are the points earned before the run was stopped. `ringscope grade-program` has higher "
    "limits, and gives the official points."
)


def cause_of_stop(stop: NodeFailed) -> Cause:
    """Return the defect to report for a run that was stopped because it exceeded a limit."""
    name, title = _DEFECTS[stop.limit]
    location = f"{stop.file}:{stop.line}" if stop.line else ""
    finding = f"{stop.text} {POINTS_SO_FAR}"
    # The line that was sampled most often is not the reason why it runs so often.
    place = "" if stop.limit == "time" else location
    return Cause(
        title,
        finding,
        kind="stop",
        place=place,
        shows_at=location,
        tick=stop.tick,
        peer=stop.peer,
        id=name,
    )


def explain_stop(stop: NodeFailed) -> LostPoints:
    """Return the explanation for a check that failed because the run exceeded a limit."""
    rule = "A run must stay within its limits."
    cause = cause_of_stop(stop)
    return LostPoints(rule, "a complete run", f"a stop at tick {stop.tick}", defects=(cause,))
