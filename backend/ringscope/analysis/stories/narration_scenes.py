"""Build scenes from the sentences that users' nodes report with `Node.say`.

Sentences that differ only in their numbers have the same *form*, and count as repetitions.
"""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence

from ringscope.analysis.stories.client_scenes import describe_request
from ringscope.analysis.stories.scene import MAJOR, Scene, StoryContext, highlight_peers
from ringscope.checking.history.node_output import quote
from ringscope.events import NodeSaid

#: The maximum number of these scenes in a story.
_MAX_SCENES = 12
#: Sentences of the same form within this many ticks are combined into one scene.
_TOGETHER_TICKS = 3
#: How many ticks a scene shows before its sentence.
_LEAD_IN_TICKS = 2
#: The maximum number of further sentences that a scene's note quotes.
_MAX_QUOTED = 2


def narration_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield up to 12 captions that quote the sentences that users' nodes passed to `Node.say`.

    New sentences are preferred to repeated ones. Sentences that differ only in their numbers count
    as repeats.
    """
    changes = [change.tick for change in story.run.changes]
    # The key is the sentence's form and the number of group changes before it (its *period*).
    groups: dict[tuple[str, int], list[NodeSaid]] = {}
    for narration in story.run.nodes.narrations:
        group = groups.setdefault((_form(narration), bisect_right(changes, narration.tick)), [])
        if not group or narration.tick - group[0].tick < _TOGETHER_TICKS:
            group.append(narration)
    first_periods: dict[str, int] = {}
    for form, period in groups:
        first_periods.setdefault(form, period)
    new = list(first_periods.items())
    repeated = [(form, period) for form, period in groups if period != first_periods[form]]
    chosen = (new + repeated)[:_MAX_SCENES]
    introduced: set[int] = set()
    for key, group in groups.items():
        if key not in chosen:
            continue
        tick = group[0].tick
        waiting = [
            operation
            for operation in story.operations
            if operation.started <= tick < (operation.ended or story.run.tick)
        ]
        # An operation's own scene comes only when it ends, after the peers' sentences about it. So
        # we introduce the request here.
        to_introduce = [op for op in waiting if op.transaction not in introduced][-1:]
        introduced.update(operation.transaction for operation in waiting)
        yield _scene(
            group, [f"A client {describe_request(operation)}." for operation in to_introduce]
        )


def _form(narration: NodeSaid) -> str:
    return re.sub(r"\d+", "#", narration.text)


def _scene(group: Sequence[NodeSaid], notes: Sequence[str]) -> Scene:
    by_text: dict[str, set[int]] = defaultdict(set)
    for narration in group:
        by_text[narration.text].add(narration.peer)
    title, *others = (
        _escape_markup(quote(sorted(peers), f"“{text}”")) for text, peers in by_text.items()
    )
    note = " ".join([*notes, *others[:_MAX_QUOTED]])
    since = max(0, group[0].tick + 1 - _LEAD_IN_TICKS)
    time = group[-1].tick + 1
    speakers = highlight_peers(sorted({narration.peer for narration in group}))
    return Scene(since, time, title, note, MAJOR, "", speakers, is_narration=True)


def _escape_markup(text: str) -> str:
    """Replace the characters that a caption would read as markup for code or emphasis."""
    return text.replace("`", "'").replace("*", "\N{ASTERISK OPERATOR}")
