"""Build the scenes of users' nodes: state changes, exceptions and violated invariants."""

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence

from ringscope.analysis.stories.facts import GroupChange, StoryFacts
from ringscope.analysis.stories.narration_scenes import narration_scenes
from ringscope.analysis.stories.scene import MAJOR, MINOR, Scene, StoryContext, highlight_peers
from ringscope.checking.history.node_states import StateChange
from ringscope.support.phrasing import capitalize, count, join_words, name_peers, verb

#: The number of state change scenes that are always kept, and the maximum number.
_MAIN_CHANGES = 6
_MAX_CHANGES = 12
#: Changes to the same value within this many ticks are combined into one scene.
_TOGETHER_TICKS = 8


def node_scenes(story: StoryContext) -> Iterator[Scene]:
    """Yield captioned steps about a user's nodes: what they report, and violated invariants.

    A node reports a sentence by calling `Node.say`. If none does, state changes are shown instead.
    """
    run = story.run
    yield from narration_scenes(story)
    if not run.nodes.narrations:
        groups = _group_changes(run.nodes.changes())
        for number, group in enumerate(groups[:_MAX_CHANGES]):
            yield _state_change_scene(run, group, MAJOR if number < _MAIN_CHANGES else MINOR)
    for violation in run.nodes.violations:
        time = violation.tick + 1
        invariant = violation.invariant.removesuffix(".")
        outcome = f"fails: {as_code(violation.error)}" if violation.error else "is violated"
        title = f"Something has gone wrong. The invariant “{invariant}” {outcome}."
        note = " ".join(describe_states(run, run.members(time), time))
        yield Scene(violation.tick, time, title, note, MAJOR, is_wrong=True, violates="invariant")


def _group_changes(changes: Iterable[StateChange]) -> list[list[StateChange]]:
    """Group the changes in which peers get the same value at about the same time."""
    groups: list[list[StateChange]] = []
    latest: dict[object, list[StateChange]] = {}  # The newest group for each name and value.
    for change in changes:
        group = latest.get((change.name, change.value))
        if group is None or change.time - group[0].time >= _TOGETHER_TICKS:
            group = []
            latest[change.name, change.value] = group
            groups.append(group)
        group.append(change)
    return groups


def _shared_assignments(run: StoryFacts, group: Sequence[StateChange]) -> list[str]:
    """Return the other assignments that each peer in `group` made together with its change."""
    first, *others = (run.nodes.changed_with(change).items() for change in group)
    shared = []
    for name, value in first:
        if all((name, value) in other for other in others):
            shared.append(_format_assignment(name, value))
    return shared


def _state_change_scene(run: StoryFacts, group: Sequence[StateChange], weight: int) -> Scene:
    first = group[0]
    time = group[-1].time
    peers = sorted({change.peer for change in group})
    assignment = _format_assignment(first.name, first.value)
    title = f"{capitalize(name_peers(peers))} now {verb(len(peers))} {assignment}."
    notes = []
    if all(change.before == first.before for change in group):
        notes.append(f"Before, the value was {', then '.join(map(as_code, first.before[-3:]))}.")
    shared = _shared_assignments(run, group)
    if shared:
        notes.append(
            f"{verb(len(shared), 'Another change', 'Other changes')} at the same time: "
            f"{join_words(shared[:3])}."
        )
    same = [
        peer
        for peer in run.members(time)
        if peer not in peers and run.nodes.value(first.name, peer, time) == first.value
    ]
    if len(same) == 1:
        notes.append(f"Peer {same[0]} has {assignment}, too.")
    shown = (assignment, *shared[:3])
    note = " ".join(notes)
    highlights = highlight_peers(peers)
    return Scene(first.since - 1, time, title, note, weight, "", highlights, states=shown)


def describe_states(
    run: StoryFacts, peers: Sequence[int], time: int, had: str = ""
) -> Iterator[str]:
    """Yield up to three sentences such as "Peer 2 has `role = leader`." about `peers` at `time`.

    They describe one attribute that acts as the node's state, with its rarest values first. Pass
    `had="had"` for the past tense.
    """
    for name in run.nodes.states[:1]:
        by_value: dict[object, list[int]] = defaultdict(list)
        for peer in peers:
            by_value[run.nodes.value(name, peer, time)].append(peer)
        by_value.pop(None, None)
        for value, group in sorted(by_value.items(), key=lambda item: len(item[1]))[:3]:
            assignment = _format_assignment(name, value)
            yield f"{capitalize(name_peers(group))} {had or verb(len(group))} {assignment}."


def describe_failures(run: StoryFacts) -> Iterator[str]:
    """Yield sentences that say how many exceptions and invariant violations the nodes had."""
    stops = [error for error in run.nodes.errors.values() if error.limit]
    if errors := len(run.nodes.errors) - len(stops):
        yield f"Handlers raised {count(errors, 'exception')}."
    if stops:
        yield stops[0].brief
    if violations := len(run.nodes.violations):
        yield f"{capitalize(count(violations, 'invariant was', 'invariants were'))} violated."


def with_error(story: StoryContext, scene: Scene, crash: GroupChange) -> Scene:
    """Return `scene`, the caption of `crash`, with details added if an exception caused it."""
    errors = story.run.nodes.errors
    raising = [peer for peer in crash.peers if (crash.tick, peer) in errors]
    if not raising:
        return scene
    error = errors[crash.tick, raising[0]]
    location = f"{error.file}:{error.line}"
    if story.run.offered.is_remote or error.limit:  # These errors already have a full sentence.
        note = error.text
    else:
        handled = f", while it handled {as_code(error.handled)}" if error.handled else ""
        note = (
            f"The handler {as_code(error.handler)} of peer {error.peer} raised "
            f"{as_code(error.error)} in {as_code(location)}{handled}."
        )
    weight = MAJOR if story.is_new(location) else scene.weight
    return scene._replace(note=note, weight=weight, is_wrong=True)


def _format_assignment(name: str, value: object) -> str:
    return as_code(f"{name} = {value}")


def as_code(value: object) -> str:
    """Format `value` as inline code for a caption, on one line and without backticks inside."""
    return "`" + " ".join(str(value).replace("`", "'").split()) + "`"
