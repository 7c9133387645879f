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

from ringscope.teaching.lessons.lesson_file import Highlight, LessonForm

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
    kind, target = highlight.kind, highlight.what
    first_by_kind = {other.kind: other.what for other in reversed(highlights)}
    if kind in ("view", "observer", "key") and target != first_by_kind[kind]:
        return f"a step shows only one {kind}. Move the highlight to another step"
    if kind == "property" and target not in facts.properties:
        return "this run does not check that property. Remove the highlight"
    if kind == "operation" and int(target) > facts.operations:
        return f"the operation has not started yet. Wait for 'operation {target} starts'"
    if kind == "key" and target not in facts.keys:
        return "no client has used the key yet. Wait for an operation on that key"
    if form == "story":
        # A story shows these two highlights as a count in the middle of the ring.
        is_counted = (kind, target) in (("view", "members"), ("panel", "operations"))
        if kind in ("view", "panel", "observer") and target != "ring" and not is_counted:
            return (
                "a story shows only the ring. Remove the highlight, or remove the line `form = "
                '"story"`'
            )
        return None
    if kind == "view" and target not in facts.views:
        return "this run does not have that view. Remove the highlight"
    if kind == "observer" and "members" not in facts.views:
        return "these peers have no member lists. Remove the highlight"
    if highlight == Highlight("panel", "selected") and not first_by_kind.keys() & {"peer", "key"}:
        return "nothing is selected. Also highlight a peer or a key"
    if kind not in ("peer", "observer", "key", "operation"):
        return None
    if kind in ("peer", "key") and Highlight("panel", "selected") in highlights:
        return None
    view = first_by_kind["view"] if first_by_kind.get("view", "") in facts.views else "ring"
    if view == "ring" and "observer" in first_by_kind and "members" in facts.views:
        view = "observer"
    if kind not in _MARKED_BY_VIEW[view]:
        shown = "an observer's view of the ring" if view == "observer" else f"the view '{view}'"
        return f"{shown} cannot highlight any {kind}. Remove one of the two highlights"
    return None
