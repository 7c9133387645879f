"""Show a run as a *still*: the ring and the answer at one tick, as HTML that needs no server.

A saved notebook shows the still wherever it cannot show the dashboard. An untrusted notebook and
GitHub remove scripts, frames and inline SVG, so a still has only text and an `<img>` element.
"""

from ringscope.checking.audit.report import ToleranceReport
from ringscope.checking.history.run_history import History
from ringscope.checking.result.run_verdict import RunVerdict
from ringscope.checking.result.text import describe_faults
from ringscope.notebook.damaged_keys import find_damage
from ringscope.notebook.ring_svg import ring
from ringscope.simulation.snapshot import Snapshot
from ringscope.support.summary import Summary

#: The content of a notebook's output, by MIME type.
type Still = dict[str, str]


def draw_still(
    name: str,
    snapshot: Snapshot,
    history: History,
    verdict: RunVerdict | None,
    tolerance: ToleranceReport | None,
) -> Still:
    """Return the still of the run called `name` at the tick of `snapshot`.

    Args:
        verdict: The result of the run, or None before its end.
        tolerance: The answer on faults at that tick, if there is one.
    """
    # Like the dashboard, we name the last tick that has run.
    when = f"at tick {snapshot.tick - 1}" if snapshot.tick else "before tick 0"
    if verdict is not None:
        when += ", its last tick"
    damage = find_damage(history, snapshot.tick, tolerance)
    answer = _summarize_answer(verdict, tolerance)
    harm = [f"{clause}." for clause in damage.describe()]
    caption = f'This is the run "{name}" {when}.'
    summary = answer._replace(paragraphs=[*answer.paragraphs, *harm, caption])
    picture = ring(snapshot, f"{name} {when}", damage=damage)
    return {"text/plain": summary.as_text(), "text/html": summary.as_html() + picture._repr_html_()}


def _summarize_answer(verdict: RunVerdict | None, tolerance: ToleranceReport | None) -> Summary:
    if verdict is not None:
        return verdict._summarize()
    if tolerance is None:
        return Summary("No result yet")
    answer = describe_faults(tolerance)
    return Summary(answer.title, [answer.detail, *answer.parts])
