"""Warn a lesson's author about highlighted peers, keys or views that the page would not show.

The page ignores these highlights, so an author could believe that the picture shows something that
it does not. They cause warnings instead of errors, because earlier releases accepted them.

The rules here mirror what `frontend/src/learn/ScenePicture.svelte` draws.

- The ring shows a `peer`, a `key` with its copies, and an `operation` with its answers.
- `view members` shows the row of an `observer`, and the column of a `peer`. If a message has just
  made a node add this peer to the observer's list, an arrow shows who sent the message.
- `view messages` shows an `operation`, and `view history` shows a `key` and an `operation`.
- A `property` or a `panel` works with any picture.

Below the picture, the lesson lists the active faults, and the sentences that the highlighted peers
reported with `say` in that tick.
"""

from collections.abc import Container, Iterator, Sequence
from typing import NamedTuple

from ringscope.analysis.lessons.forms import Highlight, LessonForm

#: The kinds of highlights that each view can mark. `observer` is the ring as one peer sees it.
_MARKED_BY_VIEW = {
    "ring": ("peer", "key", "operation"),
    "observer": ("observer",),
    "members": ("peer", "observer"),
    "messages": ("operation",),
    "history": ("key", "operation"),
    "attributes": (),
    "counts": (),
}
#: This panel shows the details of a highlight whose kind is in `_SELECTABLE`.
_SELECTED_PANEL = Highlight("panel", "selected")
_SELECTABLE = ("peer", "key")


class StepFacts(NamedTuple):
    """The parts of a run that are available for highlighting at one step of a lesson.

    Attributes:
        views: The views that the page offers for this run.
        properties: The names of the properties that the run checks.
        keys: The keys of the operations that have started.
        operations: The number of operations that have started.
    """

    views: Container[str]
    properties: Container[str]
    keys: Container[str]
    operations: int


def find_ineffective_highlights(
    highlights: Sequence[Highlight], form: LessonForm, facts: StepFacts
) -> Iterator[str]:
    """Yield a warning, with the reason, for each highlight that has no visible effect."""
    for highlight in highlights:
        if reason := _find_reason(highlight, highlights, form, facts):
            yield f"The highlight '{highlight.kind} {highlight.what}' has no effect: {reason}."


def _find_reason(
    highlight: Highlight, highlights: Sequence[Highlight], form: LessonForm, facts: StepFacts
) -> str | None:
    """Return why `highlight` has no effect in a step with these `highlights`, or None."""
    kind = highlight.kind
    is_single = kind in ("view", "observer", "key")
    if is_single and highlight.what != _find_first(kind, highlights):
        return f"a step shows only one {kind}. Move the highlight to another step"
    if reason := _find_reason_in_run(highlight, facts):
        return reason
    if form == "story":
        return _find_reason_in_story(highlight)
    if reason := _find_reason_in_page(highlight, highlights, facts):
        return reason
    return _find_reason_in_view(highlight, highlights, facts)


def _find_reason_in_run(highlight: Highlight, facts: StepFacts) -> str | None:
    """Check that the run has the highlighted property, operation or key."""
    kind = highlight.kind
    target = highlight.what
    if kind == "property" and target not in facts.properties:
        return "this run does not check that property. Remove the highlight"
    if kind == "operation" and int(target) > facts.operations:
        return f"the operation has not started yet. Wait for 'operation {target} starts'"
    if kind == "key" and target not in facts.keys:
        return "no client has used the key yet. Wait for an operation on that key"
    return None


def _find_reason_in_story(highlight: Highlight) -> str | None:
    """Check that the highlight needs no other picture than the ring."""
    # A story shows these two highlights as a count in the middle of the ring.
    if highlight in (Highlight("view", "members"), Highlight("panel", "operations")):
        return None
    if highlight.kind in ("view", "panel", "observer") and highlight.what != "ring":
        return (
            'a story shows only the ring. Remove the highlight, or remove the line `form = "story"`'
        )
    return None


def _find_reason_in_page(
    highlight: Highlight, highlights: Sequence[Highlight], facts: StepFacts
) -> str | None:
    """Check that the page has the highlighted view or panel, and something to show in it."""
    if highlight.kind == "view" and highlight.what not in facts.views:
        return "this run does not have that view. Remove the highlight"
    if highlight.kind == "observer" and "members" not in facts.views:
        return "these peers have no member lists. Remove the highlight"
    has_selection = any(other.kind in _SELECTABLE for other in highlights)
    if highlight == _SELECTED_PANEL and not has_selection:
        return "nothing is selected. Also highlight a peer or a key"
    return None


def _find_reason_in_view(
    highlight: Highlight, highlights: Sequence[Highlight], facts: StepFacts
) -> str | None:
    """Check that the step's view can mark the highlighted peer, observer, key or operation."""
    kind = highlight.kind
    if kind not in ("peer", "observer", "key", "operation"):
        return None
    if kind in _SELECTABLE and _SELECTED_PANEL in highlights:
        return None
    view = _shown_view(highlights, facts)
    if kind in _MARKED_BY_VIEW[view]:
        return None
    shown = "an observer's view of the ring" if view == "observer" else f"the view '{view}'"
    return f"{shown} cannot highlight any {kind}. Remove one of the two highlights"


def _shown_view(highlights: Sequence[Highlight], facts: StepFacts) -> str:
    view = _find_first("view", highlights)
    if view is not None and view != "ring" and view in facts.views:
        return view
    has_observer = any(highlight.kind == "observer" for highlight in highlights)
    return "observer" if has_observer and "members" in facts.views else "ring"


def _find_first(kind: str, highlights: Sequence[Highlight]) -> str | None:
    """Return what the first highlight of this `kind` names, or None if there is none."""
    for highlight in highlights:
        if highlight.kind == kind:
            return highlight.what
    return None
