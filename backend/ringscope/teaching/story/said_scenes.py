"""Build scenes from the sentences that users' nodes report with `Node.say`.

Sentences that differ only in their numbers have the same *form*, and count as repetitions.
"""

import re
from bisect import bisect_right
from collections import defaultdict
from collections.abc import Iterator, Sequence

from ringscope.events import NodeSaid
from ringscope.history.node_output import quote
from ringscope.teaching.story.client_scenes import describe_request
from ringscope.teaching.story.scene import Scene, StoryContext, highlight_peers

#: The maximum number of these scenes in a story.
_MAX_SCENES = 12
#: Sentences of the same form within this many ticks are combined into one scene.
_TOGETHER_TICKS = 3
#: How many ticks a scene shows before its sentence.
_LEAD_IN = 2
#: The maximum number of further sentences that a scene's note quotes.
_MAX_QUOTED = 2


def said_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield scenes for the sentences that the nodes reported with `Node.say`.

    Sentences that differ only in their numbers count as the same. Each gets a scene when it first
    occurs. If the limit on scenes allows, it gets another after each change of peers or faults.
    """
    changes = [change.tick for change in story.run.changes]
    # The key is the sentence's form and the number of group changes before it.
    groups: dict[tuple[str, int], list[NodeSaid]] = {}
    for one in story.run.nodes.said:
        group = groups.setdefault((_form(one), bisect_right(changes, one.tick)), [])
        if not group or one.tick - group[0].tick < _TOGETHER_TICKS:
            group.append(one)
    firsts = {form: (form, period) for form, period in reversed(groups)}
    chosen = sorted(groups, key=lambda key: firsts[key[0]] != key)[:_MAX_SCENES]
    told: set[int] = set()
    for group in (group for key, group in groups.items() if key in chosen):
        tick = group[0].tick
        waiting = [o for o in story.operations if o.started <= tick < (o.ended or story.run.tick)]
        # An operation's own scene comes only when it ends, after the peers' sentences about it. So
        # we introduce the request here.
        news = [one for one in waiting if one.transaction not in told][-1:]
        told.update(one.transaction for one in waiting)
        yield _scene(group, [f"A client {describe_request(one)}." for one in news])


def _form(said: NodeSaid) -> str:
    return re.sub(r"\d+", "#", said.text)


def _scene(group: Sequence[NodeSaid], notes: Sequence[str]) -> Scene:
    by_text: dict[str, set[int]] = defaultdict(set)
    for one in group:
        by_text[one.text].add(one.peer)
    title, *others = (_plain(quote(sorted(peers), f"“{text}”")) for text, peers in by_text.items())
    note = " ".join([*notes, *others[:_MAX_QUOTED]])
    since, time = max(0, group[0].tick + 1 - _LEAD_IN), group[-1].tick + 1
    speakers = highlight_peers(sorted({one.peer for one in group}))
    return Scene(since, time, title, note, 3, "", speakers, is_said=True)


def _plain(text: str) -> str:
    """Replace the characters that a caption would read as markup for code or emphasis."""
    return text.replace("`", "'").replace("*", "\N{ASTERISK OPERATOR}")
