"""Show which values violated a user's invariant or liveness condition, and how they arose."""

import re
from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from ringscope.analysis.stories.facts import StoryFacts
from ringscope.analysis.stories.node_scenes import as_code
from ringscope.analysis.stories.scene import MAJOR, Scene, highlight_peers
from ringscope.analysis.why.facts.code import ValuesHeld
from ringscope.analysis.why.facts.fact import NAMED
from ringscope.checking.history.incidents import Incident
from ringscope.checking.properties import summarize_properties
from ringscope.simulation.rerun import Rerun
from ringscope.support.phrasing import join_words

if TYPE_CHECKING:
    from ringscope.analysis.why.nodes.counterexample import Counterexample
    from ringscope.analysis.why.violation import ExplainedViolation

#: How many of the last changes before a violation get a scene: for each peer, and in total.
_CHANGES_PER_PEER = 3
_MAX_CHANGES = 6


def find_violations(rerun: Rerun, run: StoryFacts) -> dict[str, "ExplainedViolation"]:
    """Explain which of a user's invariants and liveness conditions are violated at the run's end.

    The result has at most two keys: "invariant", and "eventually" for the liveness conditions.
    """
    if rerun.scenario.code is None:
        return {}  # This saves the slow import.
    from ringscope.analysis.why.violation import CONDITION_PROPERTIES, ExplainedViolation

    verdicts = summarize_properties(run.properties.changes if run.properties else ())
    return {
        verdict.name: ExplainedViolation(rerun, verdict.name)
        for verdict in verdicts
        if verdict.name in CONDITION_PROPERTIES and not verdict.kept
    }


def with_counterexamples(
    scenes: Sequence[Scene], violations: Mapping[str, "ExplainedViolation"]
) -> list[Scene]:
    """Return `scenes`, where the caption about a violation also shows the variables that caused it.

    `violations` are the violated invariants and liveness conditions. For an invariant, further
    captions show the last changes of those variables.
    """
    result = list(scenes)
    for name, violation in violations.items():
        index = _find_scene_index(result, name, violation)
        found = violation.counterexample
        if index is None or found is None:
            continue
        if values := " ".join(map(_caption, found.held())):
            shown = highlight_peers(found.peers)
            result[index] = result[index]._replace(note=values, highlights=shown)
        if name == "invariant":
            for scene in _change_scenes(found):
                _keep_or_add(result, scene)
    return result


def _keep_or_add(scenes: list[Scene], change: Scene) -> None:
    """Add the scene `change` to `scenes`. If another one already shows it, make that one major."""
    for index, scene in enumerate(scenes):
        if _already_shows(scene, change):
            scenes[index] = scene._replace(weight=MAJOR)
            return
    scenes.insert(0, change)


def violation_causes(
    scenes: Sequence[Scene], violations: Mapping[str, "ExplainedViolation"]
) -> dict[int, Sequence[Incident]]:
    """Map the index of each caption in `scenes` that reports a violation to its root causes.

    `violations` are the violated invariants and liveness conditions of a user's node.
    """
    found = {
        _find_scene_index(scenes, name, violation): violation
        for name, violation in violations.items()
    }
    return {
        index: violation.causes.roots for index, violation in found.items() if index is not None
    }


def _find_scene_index(
    scenes: Sequence[Scene], name: str, violation: "ExplainedViolation"
) -> int | None:
    for index, scene in enumerate(scenes):
        if scene.violates == name and violation.tick <= scene.tick <= violation.tick + 1:
            return index
    return None


def _change_scenes(found: "Counterexample") -> Iterator[Scene]:
    changes = [change for change in found.last_changes(_CHANGES_PER_PEER) if change.old is not None]
    for change in reversed(changes[-_MAX_CHANGES:]):
        new_values = change.as_fact()
        title = f"Peer {change.peer} now has {join_words(_format_values(new_values), NAMED)}."
        highlights = highlight_peers([change.peer])
        states = tuple(_format_values(new_values))
        yield Scene(change.tick, change.tick + 1, title, "", MAJOR, "", highlights, states=states)


def _caption(held: ValuesHeld) -> str:
    return f"{held.opening} {join_words(_format_values(held), NAMED)}."


def _format_values(held: ValuesHeld) -> Iterator[str]:
    """Yield a node's variables for a caption, each as code such as `role = leader`.

    A value that is a single word is shown without quotes.
    """
    for location, value in held.values.items():
        if not value:
            yield as_code(location)
        elif word := re.fullmatch(r"'([A-Za-z]\w*)'", value):
            yield as_code(f"{location} = {word[1]}")
        else:
            yield as_code(f"{location} = {value}")
    yield from (f"no {as_code(location)}" for location in held.missing)


def _already_shows(scene: Scene, change: Scene) -> bool:
    """Return whether `scene` already shows the same tick, peer and values as the scene `change`."""
    is_there = scene.tick == change.tick and change.highlights[0] in scene.highlights
    return is_there and not scene.violates and set(change.states) <= set(scene.states)
