"""The advice for code that was stopped at a limit of its run; see `nodes.runaway`.

It travels with the run's check, since another play would take as long, and may end elsewhere.
"""

from ringscope.course.report import Cause, LostPoints
from ringscope.events import NodeFailed, RunLimit

#: By limit, the id and the title of the defect.
_DEFECTS: dict[RunLimit | None, tuple[str, str]] = {
    "messages": ("flood", "Messages flood the network"),
    "log": ("log-flood", "Lines flood the log"),
    "time": ("too-slow", "The code takes too long"),
    "memory": ("too-much-memory", "The code takes too much memory"),
}
POINTS_SO_FAR = (
    "The points are those up to the stop; `ringscope grade-program` has wider limits, and gives "
    "the official ones."
)


def cause_of_stop(stop: NodeFailed) -> Cause:
    """Return what was seen when a run was stopped, and what that means for its points."""
    (name, title), place = _DEFECTS[stop.limit], f"{stop.file}:{stop.line}" if stop.line else ""
    finding = f"{stop.text} {POINTS_SO_FAR}"
    return Cause(title, finding, kind="stop", place=place, tick=stop.tick, peer=stop.peer, id=name)


def explain_stop(stop: NodeFailed) -> LostPoints:
    """Return the explanation of the check that a stop has failed."""
    rule, cause = "A run must stay within its limits.", cause_of_stop(stop)
    return LostPoints(rule, "a whole run", f"a stop at tick {stop.tick}", defects=(cause,))
